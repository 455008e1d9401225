//! Checks the ledger of a third party at rest. It knows the calls, and nothing of the engine.
//!
//! Every handler must have `confirm` and `cancel`, and the post-event of each of its pre-events.

use std::collections::{BTreeMap, BTreeSet};

use crate::third_party::Call;

/// The pre-events with their post-events.
pub const EVENTS: [(&str, &str); 7] = [
    ("process.before_start", "process.started"),
    ("process.before_terminate", "process.terminated"),
    ("process.before_finish", "process.finished"),
    ("process.before_withdraw", "process.withdrawn"),
    ("task.before_submit", "task.submitted"),
    ("task.before_return", "task.returned"),
    ("task.before_retract", "task.retracted"),
];

/// The calls that act: the first one of each key.
#[must_use]
pub fn effects(calls: &[Call]) -> Vec<&Call> {
    let mut keys = BTreeSet::new();
    calls.iter().filter(|call| keys.insert(call.key())).collect()
}

/// Everything that is wrong. `has_reserved` is false for a try that was answered with a strong block.
pub fn violations(calls: &[Call], has_reserved: impl Fn(&Call) -> bool) -> Vec<String> {
    let mut wrong = Vec::new();
    let mut ends: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    let mut sequences: BTreeMap<_, u64> = BTreeMap::new();
    // Confirms less post-events, by place.
    let mut balance: BTreeMap<_, i64> = BTreeMap::new();
    for call in effects(calls) {
        let (phase, event) = (call.text("phase"), call.text("event"));
        if matches!(phase, "confirm" | "cancel") {
            ends.entry(call.text("event_key")).or_default().push(phase);
        }
        if phase == "notify" {
            let last =
                sequences.entry((call.text("instance_id"), call.text("handler"))).or_default();
            *last += 1;
            if call.data["sequence"] != *last {
                wrong.push(format!("this came as number {last}: {}", call.body));
            }
        }
        if let Some(pair) = EVENTS
            .iter()
            .find(|(pre, post)| (phase == "confirm" && event == *pre) || event == *post)
        {
            let place = ["handler", "instance_id", "node_id", "visit", "task_id", "decision"]
                .map(|name| call.data[name].to_string());
            *balance.entry((pair, place)).or_default() += if phase == "confirm" { 1 } else { -1 };
        }
    }
    let tries = calls.iter().filter(|call| call.text("phase") == "try" && has_reserved(call));
    let reserved: BTreeSet<&str> = tries.map(Call::key).collect();
    wrong.extend(
        reserved
            .iter()
            .filter(|key| !ends.contains_key(*key))
            .map(|key| format!("{key} stays reserved")),
    );
    for (key, ends) in ends {
        if ends.len() > 1 || (ends == ["confirm"] && !reserved.contains(key)) {
            wrong.push(format!("{key} got {ends:?}; it had reserved: {}", reserved.contains(key)));
        }
    }
    let uneven = balance.iter().filter(|(_, more)| **more != 0);
    wrong.extend(
        uneven.map(|(place, more)| format!("{place:?} has {more} more confirms than operations")),
    );
    wrong
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Calls as `phase:key`, all about the try `a`.
    fn wrong(calls: &str) -> usize {
        let call = |word: &str| {
            let (phase, key) = word.split_once(':').unwrap();
            let event = if phase == "notify" { "task.submitted" } else { "task.before_submit" };
            let data = json!({"phase": phase, "event": event, "event_key": "a", "sequence": 1});
            Call {
                target: String::new(),
                headers: [("idempotency-key".into(), key.into())].into(),
                body: String::new(),
                data,
                at_ms: 0,
            }
        };
        violations(&calls.split(' ').map(call).collect::<Vec<_>>(), |_| true).len()
    }

    #[test]
    fn each_fault_is_found_and_repeats_are_none() {
        assert_eq!(
            wrong("try:a try:a confirm:b confirm:b notify:c notify:c") + wrong("cancel:b try:a"),
            0
        );
        for calls in [
            "try:a",
            "try:a confirm:b",
            "try:a cancel:b notify:c",
            "confirm:b notify:c",
            "try:a confirm:b notify:c cancel:d",
            "try:a confirm:b notify:c notify:d",
        ] {
            assert!(wrong(calls) > 0, "{calls}");
        }
    }
}
