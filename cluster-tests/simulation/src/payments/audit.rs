//! Gives a third party for each order what the endpoint and the workers got, in its order, and the
//! warnings that people heard. Its books and its copy are then compared with the stored instance.

use std::collections::{BTreeMap, BTreeSet};

use engine::search::{Breach, Copied, Law, ThirdParty, copy_of};
use engine::{DispatchEvent, Event, Instance, InstanceEvent, Key, Model, OutcomeClass};
use serde_json::Value as Json;

use super::{COPIES, REFUNDS};
use crate::check::Histories;
use crate::ledger::{Call, Ledger, Purchase, Warned};
use crate::report::Violation;
use crate::world::Inner;

/// The nodes that pay.
const DUE: [&str; 4] = ["pay_goods", "pay_fee", "pay_tax", "pay_freight"];

pub(super) fn all(world: &mut Inner, histories: &Histories, model: &Model) {
    let (ledger, mut found) = (&world.ledger, two_contents(&world.ledger.calls));
    let (mut refunds, mut copies, mut evidence) = (0, 0, Vec::new());
    let calls = ledger.calls.iter().filter(|it| !it.is_forgotten);
    let calls: Vec<_> = calls.map(|it| (it, parse(&it.body))).collect();
    for order in ledger.purchases.iter().filter(|_| histories.is_whole) {
        let own = calls.iter().filter(|(_, request)| request["business_id"] == order.name.as_str());
        let course = Course::of(order, ledger, histories, model);
        match judge(&course, own, &ledger.warnings) {
            Ok(party) => refunds += party.ledger.refunds(),
            Err(breach) => {
                found.push(violation(order, &breach));
                evidence.extend(facts_of_family(order.instance, histories));
            }
        }
        copies += course.seen.len() + 1;
    }
    world.count(REFUNDS, refunds as u64);
    world.count(COPIES, copies as u64);
    for line in evidence {
        world.note(&line);
    }
    for (violation, text) in found {
        world.violate(violation, text);
    }
}

/// A receiver also remembers the keys that a restore has made the cluster forget. The key of a job does
/// not depend on its data, so the manual promises nothing for a job that was forgotten.
fn two_contents(calls: &[Call]) -> Vec<(Violation, String)> {
    let mut contents = BTreeMap::new();
    let calls = calls.iter().filter(|it| !(it.is_job && it.is_forgotten));
    let differs = calls.filter_map(|Call { key, body, .. }| {
        let first = *contents.entry(key).or_insert(body);
        (first != body).then(|| format!("{key} came with {first}, and then with {body}"))
    });
    differs.map(|text| (Violation::WrongKey, text)).collect()
}

/// What the history of an order says.
struct Course {
    end: Instance,
    /// What a copy must say at the end.
    last: Copied,
    /// The same for each state that somebody has read. `events` counts the events until then.
    seen: Vec<Copied>,
}

impl Course {
    fn of(order: &Purchase, ledger: &Ledger, histories: &Histories, model: &Model) -> Self {
        let reads = ledger.seen.iter().filter(|(key, ..)| *key == order.instance);
        let revisions = BTreeSet::from_iter(reads.map(|(_, revision, _)| *revision));
        let (mut state, mut seen, mut events) = (Instance::unborn(order.instance), Vec::new(), 0);
        for row in histories.of(order.instance) {
            state.apply(&row.event);
            if let Event::Dispatch(DispatchEvent::Opened(it)) = &row.event {
                events = sequence(&parse(&it.request)).unwrap_or(events);
            }
            if revisions.contains(&row.revision) {
                seen.push(Copied { events, ..copy_of(model, &state) });
            }
        }
        Self { last: copy_of(model, &state), end: state, seen }
    }
}

fn judge<'a>(
    course: &Course,
    calls: impl Iterator<Item = &'a (&'a Call, Json)>,
    warnings: &[Warned],
) -> Result<ThirdParty, Breach> {
    let (mut party, instance) = (ThirdParty::default(), course.end.key());
    for (call, request) in calls {
        let key = call.key.to_string();
        let news = sequence(request).filter(|_| !party.knows(&key));
        party.receive(&key, &call.body)?;
        for real in course.seen.iter().filter(|it| Some(it.events) == news) {
            party.compare(&instance.to_string(), real)?;
        }
    }
    party.compare(&instance.to_string(), &course.last)?;
    for Warned { warning, .. } in warnings.iter().filter(|it| it.instance == instance) {
        // Nobody reopens an order, so it does not matter whether the command has ended it.
        let node = warning.node.as_deref().unwrap_or_default();
        party.ledger.warn(&warning.code, node, &warning.message, false);
    }
    let is_approved = course.end.outcome().is_some_and(|it| it.class == OutcomeClass::Completed);
    party.audit(is_approved.then_some(&course.last.amount), &DUE)?;
    Ok(party)
}

/// The histories of an order and of its shipments, as lines for the diary.
fn facts_of_family(order: Key, histories: &Histories) -> Vec<String> {
    let called = histories.facts().filter_map(|(key, fact)| match fact {
        Event::Instance(InstanceEvent::Started(it)) if it.parent?.instance == order => Some(key),
        _ => None,
    });
    let lines = |key| histories.of(key).iter().map(move |row| format!("fact of {key}: {row:?}"));
    std::iter::once(order).chain(called).flat_map(lines).collect()
}

fn parse(request: &str) -> Json {
    serde_json::from_str(request).expect("a request is JSON")
}

/// The number of a post-event. None for other requests.
fn sequence(request: &Json) -> Option<u64> {
    request["sequence"].as_u64().filter(|_| request["phase"] == "notify")
}

fn violation(order: &Purchase, Breach { law, message, .. }: &Breach) -> (Violation, String) {
    let violation = match law {
        Law::OneKeyOneContent => Violation::WrongKey,
        Law::CopyEqualsEngine => Violation::WrongCopy,
        _ => Violation::WrongLedger,
    };
    (violation, format!("{} ({}): {law:?}: {message}", order.name, order.instance))
}
