//! Compares the calls that a handler got with the facts: each is told once, under one key.

use std::collections::BTreeMap;

use crate::checker::operations::{decisions, facts};
use crate::checker::{Violation, violation};
use crate::ledger;
use crate::replicas::Replica;
use crate::third_party::Call;

/// Every violation, once no dispatch is open. The handler must be one that [`ledger`] can check.
#[must_use]
pub fn check(calls: &[Call], replica: &Replica) -> Vec<Violation> {
    let instances = &replica.instances;
    let mut wrong = ledger::violations(calls, |_| true);
    let effects = ledger::effects(calls);
    for (event, happened) in [
        ("process.started", facts(instances, "process.started").count()),
        ("task.submitted", instances.values().flat_map(decisions).count()),
        ("task.returned", facts(instances, "task.returned").count()),
        ("process.finished", facts(instances, "process.finished").count()),
    ] {
        let told = effects.iter().filter(|call| call.text("event") == event).count();
        if told != happened {
            wrong.push(format!("{event} happened {happened} times and was told {told} times"));
        }
    }
    let mut violations = one_key(&effects);
    violations.extend(wrong.into_iter().map(|what| violation("acts-once", what)));
    violations
}

/// Two calls that differ only in their attempts are one dispatch, so they must have one key.
fn one_key(effects: &[&Call]) -> Vec<Violation> {
    let mut keys = BTreeMap::new();
    let twice = effects.iter().filter_map(|call| {
        let mut data = call.data.clone();
        data["attempt"].take();
        let other = keys.insert(data.to_string(), call.key())?;
        let what = format!("one {} came under {other} and {}", call.text("event"), call.key());
        Some(violation("one-key", what))
    });
    twice.collect()
}
