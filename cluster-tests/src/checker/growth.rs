//! Checks what a growing cluster must keep: one instance for each name, and feeds that tell every fact once.

use std::collections::BTreeMap;

use super::{End, Violation, losses, operations, operations_of, violation};
use crate::history::Line;
use crate::placement::partition_of;
use crate::replicas::View;

/// The kind of the first fact that a feed must have.
const STARTED: &str = "process.started";

/// An entry of a feed, as its reader got it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FeedFact {
    /// The partition whose feed it was in.
    pub partition: u32,
    /// Its instance.
    pub instance: i64,
    /// Its number in the instance.
    pub sequence: u64,
    /// Its kind.
    pub kind: String,
}

/// Each name has one instance, and no start is refused. A name is a business key or a request id. It stands in
/// the variable `name`, and all its starts have the same payload.
#[must_use]
pub fn check_names(history: &[Line], mut instances: BTreeMap<i64, View>) -> Vec<Violation> {
    for view in instances.values_mut() {
        let variables: serde_json::Value =
            serde_json::from_str(&view.variables).unwrap_or_default();
        view.business_key = Some(variables["name"].as_str().unwrap_or_default().to_owned());
    }
    let done = losses::kept(operations_of(history), history);
    let refused = done.iter().filter(|it| matches!(it.end, End::Refused));
    let refused = refused.map(|it| violation("start-served", format!("{:?} was refused", it.op)));
    refused.chain(operations::starts(&done, &instances)).collect()
}

/// The feeds have told exactly the facts of each instance, in their order, and in its own partition. They
/// begin with the step that starts it, and leave out what was only proposed before.
#[must_use]
pub fn check_feeds(told: &[FeedFact], instances: &BTreeMap<i64, View>) -> Vec<Violation> {
    let mut by_instance = BTreeMap::from_iter(instances.keys().map(|key| (*key, Vec::new())));
    for fact in told {
        let entry = (fact.partition, fact.sequence, fact.kind.as_str());
        by_instance.entry(fact.instance).or_default().push(entry);
    }
    let wrong = by_instance.into_iter().filter_map(|(key, told)| {
        let facts = instances.get(&key).into_iter().flat_map(|it| &it.facts);
        let facts = Vec::from_iter(facts.map(|it| (partition_of(key), it.sequence, &*it.kind)));
        let started = facts.iter().position(|it| it.2 == STARTED).unwrap_or(facts.len());
        let before = facts[..started].iter().take_while(|it| told.first() != Some(*it)).count();
        let facts = &facts[before..];
        let at = (0..told.len().max(facts.len())).find(|at| told.get(*at) != facts.get(*at))?;
        let what =
            format!("instance {key} has {:?}, and the feed {:?}", facts.get(at), told.get(at));
        Some(violation("feed-whole", what))
    });
    wrong.collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::{Op, Recorder, Res};
    use crate::replicas::Fact;

    fn view(name: &str) -> View {
        let fact = |sequence| Fact { sequence, kind: STARTED.into(), ..Fact::default() };
        View {
            business_key: None,
            version: 2,
            outcome: None,
            waits: Vec::new(),
            incidents: Vec::new(),
            variables: format!(r#"{{"name":"{name}","amount":1}}"#),
            facts: vec![fact(1), fact(2)],
        }
    }

    #[test]
    fn a_request_id_with_a_second_instance_or_with_none_is_found() {
        let folder = tempfile::tempdir().unwrap();
        let recorder = Recorder::new(&folder.path().join("history"));
        let of = recorder.invoke("p", "n", Op::Start { key: "a".into(), amount: 1 });
        recorder.answer("p", of, &Ok(Res { instance: Some(7), ..Res::default() }));
        let rules = |keys: &[i64]| {
            let instances = keys.iter().map(|it| (*it, view("a"))).collect();
            Vec::from_iter(check_names(&recorder.lines(), instances).iter().map(|it| it.rule))
        };
        assert_eq!(rules(&[7]), [""; 0]);
        assert_eq!(rules(&[6, 7]), ["one-instance-per-key"]);
        assert_eq!(rules(&[]), ["start-kept"]);
    }

    #[test]
    fn a_feed_that_skips_repeats_turns_or_invents_facts_is_found() {
        let found = |told: &[(u32, i64, u64)]| {
            let fact = |&(partition, instance, sequence)| FeedFact {
                partition,
                instance,
                sequence,
                kind: STARTED.into(),
            };
            check_feeds(&Vec::from_iter(told.iter().map(fact)), &[(7, view("a"))].into()).len()
        };
        let [one, two] = [(0, 7, 1), (0, 7, 2)];
        assert_eq!(found(&[one, two]), 0);
        for told in [
            &[][..],
            &[two],
            &[two, one],
            &[one, two, two],
            &[one, (1, 7, 2)],
            &[one, two, (0, 8, 1)],
        ] {
            assert_eq!(found(told), 1, "{told:?}");
        }
    }
}
