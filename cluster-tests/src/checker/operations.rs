//! Checks that everything acknowledged has happened exactly once, and that nothing else has
//! happened.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;

use crate::checker::{Done, End, Violation, violation};
use crate::history::Op;
use crate::replicas::{Fact, View};

type Instances = BTreeMap<i64, View>;

/// Each business key has one instance, which is always the same.
pub(super) fn starts(done: &[Done<'_>], instances: &Instances) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut held: BTreeMap<&str, i64> = BTreeMap::new();
    for (key, view) in instances {
        let Some(business_key) = view.business_key.as_deref() else { continue };
        if let Some(other) = held.insert(business_key, *key) {
            let what = format!("business key {business_key} has the instances {other} and {key}");
            violations.push(violation("one-instance-per-key", what));
        }
    }
    let mut sent: BTreeSet<&str> = BTreeSet::new();
    let mut created: BTreeSet<&str> = BTreeSet::new();
    for operation in done {
        let Op::Start { key, amount } = operation.op else { continue };
        if !matches!(operation.end, End::Refused) {
            sent.insert(key);
        }
        let End::Ok(res, _) = operation.end else { continue };
        if res.created == Some(true) && !created.insert(key) {
            violations
                .push(violation("created-once", format!("business key {key} was created twice")));
        }
        let Some(found) = held.get(key.as_str()) else {
            violations
                .push(violation("start-kept", format!("the acknowledged start of {key} is lost")));
            continue;
        };
        if Some(*found) != res.instance {
            let what = format!("{key} was acknowledged as {:?}, and is {found}", res.instance);
            violations.push(violation("same-instance-for-ever", what));
        }
        let variables: serde_json::Value =
            serde_json::from_str(&instances[found].variables).unwrap_or_default();
        if variables["amount"] != serde_json::json!(amount) {
            let what = format!(
                "{key} was acknowledged with amount {amount}, and has {}",
                variables["amount"]
            );
            violations.push(violation("same-payload", what));
        }
    }
    for business_key in held.keys().filter(|key| !sent.contains(**key)) {
        violations.push(violation(
            "no-phantom",
            format!("nobody started {business_key}, but it is there"),
        ));
    }
    violations
}

/// Claims, decisions and returns: each acknowledged one is in the trace once, and each in the trace
/// was sent.
pub(super) fn tasks(done: &[Done<'_>], instances: &Instances) -> Vec<Violation> {
    let who = |fact: &Fact| fact.operator.clone().unwrap_or_default();
    let claims = done.iter().filter_map(|operation| match operation.op {
        Op::ClaimTask { task, user } => Some((*task, user.clone(), &operation.end)),
        _ => None,
    });
    let completions = done.iter().filter_map(|operation| match operation.op {
        Op::CompleteTask { task, user, decision } | Op::Vote { item: task, user, decision } => {
            Some((*task, format!("{user} {decision}"), &operation.end))
        }
        _ => None,
    });
    let returns = done.iter().filter_map(|operation| match operation.op {
        Op::Return { item, user } => Some((*item, user.clone(), &operation.end)),
        _ => None,
    });
    let completed = by_activity(instances.values().flat_map(decisions), |fact| {
        format!("{} {}", who(fact), fact.decision.as_deref().unwrap_or_default())
    });
    let mut violations = once("claim", claims, &by_activity(facts(instances, "task.claimed"), who));
    violations.extend(once("completion", completions, &completed));
    violations.extend(once(
        "return",
        returns,
        &by_activity(facts(instances, "task.returned"), who),
    ));
    violations
}

/// The same for jobs.
pub(super) fn jobs(done: &[Done<'_>], instances: &Instances) -> Vec<Violation> {
    let completions = done.iter().filter_map(|operation| match operation.op {
        Op::CompleteJob { job, .. } => Some((*job, String::new(), &operation.end)),
        _ => None,
    });
    let completed = by_activity(facts(instances, "job.completed"), |_| String::new());
    once("job completion", completions, &completed)
}

/// The same for comments, which are told apart by their texts.
pub(super) fn comments(done: &[Done<'_>], instances: &Instances) -> Vec<Violation> {
    let sent = done.iter().filter_map(|operation| match operation.op {
        Op::Comment { instance, text } => {
            Some((text.clone(), instance.to_string(), &operation.end))
        }
        _ => None,
    });
    let mut added: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for (key, view) in instances {
        for fact in view.facts.iter().filter(|fact| fact.kind == "comment.added") {
            added
                .entry(fact.message.clone().unwrap_or_default())
                .or_default()
                .push(key.to_string());
        }
    }
    once("comment", sent, &added)
}

/// A repeat of an acknowledged request gets the first reply, or none.
pub(super) fn repeats(repeats: &[Done<'_>], done: &[Done<'_>]) -> Vec<Violation> {
    let version = |end: &End<'_>| match end {
        End::Ok(res, _) => res.version,
        End::Refused | End::Open => None,
    };
    let wrong = repeats.iter().filter_map(|repeat| {
        let Op::Repeat { first } = repeat.op else { return None };
        let at = done.binary_search_by_key(first, |operation| operation.line).ok()?;
        let (was, is) = (version(&done[at].end), version(&repeat.end));
        let what = format!("line {first} got the version {was:?}, and its repeat {is:?}");
        (!matches!(repeat.end, End::Open) && was != is).then(|| violation("first-reply", what))
    });
    wrong.collect()
}

/// The decisions that people sent. If a task has work items, its completion only follows from theirs.
pub(super) fn decisions(view: &View) -> impl Iterator<Item = &Fact> {
    let is_vote = |fact: &Fact| fact.kind == "task.decided";
    let has_items = move |of: &Fact| view.facts.iter().any(|it| is_vote(it) && it.node == of.node);
    view.facts
        .iter()
        .filter(move |it| is_vote(it) || (it.kind == "task.completed" && !has_items(it)))
}

/// The facts of a kind in all instances.
pub(super) fn facts<'a>(instances: &'a Instances, kind: &'a str) -> impl Iterator<Item = &'a Fact> {
    instances.values().flat_map(|view| &view.facts).filter(move |fact| fact.kind == kind)
}

/// For each activity, the people or workers who did it according to the traces.
fn by_activity<'a>(
    facts: impl Iterator<Item = &'a Fact>,
    who: impl Fn(&Fact) -> String,
) -> BTreeMap<i64, Vec<String>> {
    let mut found: BTreeMap<i64, Vec<String>> = BTreeMap::new();
    for fact in facts {
        if let Some(activity) = fact.activity {
            found.entry(activity).or_default().push(who(fact));
        }
    }
    found
}

fn once<'a, K: Ord + Clone + Display>(
    what: &str,
    operations: impl Iterator<Item = (K, String, &'a End<'a>)>,
    facts: &BTreeMap<K, Vec<String>>,
) -> Vec<Violation> {
    let mut violations = Vec::new();
    let mut acknowledged: BTreeSet<K> = BTreeSet::new();
    let mut possible: BTreeSet<(K, String)> = BTreeSet::new();
    for (activity, who, end) in operations {
        if matches!(end, End::Ok(..)) {
            let found =
                facts.get(&activity).map_or(0, |all| all.iter().filter(|by| **by == who).count());
            if found == 0 {
                let what = format!("the acknowledged {what} of {activity} by `{who}` is lost");
                violations.push(violation("acknowledged-kept", what));
            }
            if !acknowledged.insert(activity.clone()) {
                let what = format!("{activity}: a second {what} was acknowledged, by `{who}`");
                violations.push(violation("acknowledged-once", what));
            }
        }
        if !matches!(end, End::Refused) {
            possible.insert((activity, who));
        }
    }
    for (activity, all) in facts {
        if all.len() > 1 {
            violations.push(violation("happened-once", format!("{activity}: {what} by {all:?}")));
        }
        for who in all.iter().filter(|who| !possible.contains(&(activity.clone(), (*who).clone())))
        {
            let what =
                format!("{activity}: {what} by `{who}`, which nobody sent or which was refused");
            violations.push(violation("no-phantom", what));
        }
    }
    violations
}
