//! Compares an upgraded instance with the state that the old program has stored of it.

use std::collections::BTreeMap;

use bpmn::ElementIndex;
use engine::Instance;
use serde_json::{Value, json};

use super::Reason;
use super::facts::{rename_parcel, walked};
use super::schema::{list, text, variant};

/// Members that are maps. Nothing may be added to them, as it may to a struct.
const MAPS: [&str; 8] =
    ["regions", "branches", "activities", "incidents", "parcels", "inserted", "items", "outputs"];
/// Members that hold variables.
const VARIABLES: [&str; 4] = ["variables", "locals", "inputs", "guarded"];
/// Lists of people that were sorted by time, and are sorted by revision today.
const UNORDERED: [&str; 2] = ["handlers", "dissenters"];

/// Fails with the first place where `new` is not what `old` says.
pub(super) fn compare(mut old: Value, new: &Instance) -> Result<(), Reason> {
    old["parcels"].as_object_mut().into_iter().flatten().for_each(|(_, it)| rename_parcel(it));
    // Today the end of an instance ends its suspension.
    if new.outcome().is_some() && new.suspension().is_none() {
        old["suspension"] = Value::Null;
    }
    let elements = old["visits"].as_object().into_iter().flatten();
    let elements = elements.filter_map(|(it, _)| it.parse().ok());
    let visits = BTreeMap::from_iter(elements.map(|it: u32| (it, new.visits(ElementIndex(it)))));
    let mut branches = BTreeMap::new();
    for (id, branch) in new.branches().iter() {
        let path = walked(&branch.path).into_iter().map(|at| branch.path[at].clone()).collect();
        branches.insert(id, engine::Branch { path, ..branch.as_ref().clone() });
    }
    let new = json!({
        "key": new.key(), "definition": new.definition(), "business_key": new.business_key(),
        "initiator": new.initiator(), "started_at": new.started_at(), "generation": new.generation(),
        "last_id": new.next_id().0 - 1, "flows_taken": new.flows_taken(), "outcome": new.outcome(),
        "regions": new.regions(), "branches": branches, "visits": visits,
        "activities": new.activities(), "incidents": new.incidents(),
        "parent": new.parent(), "parcels": new.parcels(), "conclusion": new.conclusion(),
        "ending": new.ending(), "past_outcomes": new.past_outcomes(), "suspension": new.suspension(),
        "copies": new.copies(), "inserted": new.inserted(), "decisions": new.decisions().shown(),
        "acknowledge": new.acknowledge(), "caller_path": new.caller_path(),
    });
    match difference("", &old, &new) {
        None => Ok(()),
        Some(place) => Err(format!("it would differ from its stored state at {place}")),
    }
}

/// The path to the first difference within a member. It names no values, which may be secret.
fn difference(member: &str, old: &Value, new: &Value) -> Option<String> {
    let within = |name: &str, old, new| Some(format!("/{name}{}", difference(name, old, new)?));
    let is_same = match (old, new) {
        (Value::Object(old), Value::Object(new)) if VARIABLES.contains(&member) => {
            // Today the decision is read from the path, and a new one removes the variable.
            let is_kept = |name: &&String| *name != "decision" || new.contains_key(*name);
            old.keys().chain(new.keys()).filter(is_kept).all(|it| old.get(it) == new.get(it))
        }
        (Value::Object(old), Value::Object(all))
            if !MAPS.contains(&member) || old.len() == all.len() =>
        {
            let mut used = old.iter().filter(|(name, _)| !name.starts_with('_'));
            return used.find_map(|(name, it)| within(name, it, &new[name]));
        }
        (Value::Array(_), Value::Array(_)) if UNORDERED.contains(&member) => {
            let [mut old, mut new] = [old, new].map(|it| Vec::from_iter(list(it).iter().map(text)));
            old.sort_unstable();
            new.sort_unstable();
            old == new
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            let mut pairs = old.iter().zip(new).enumerate();
            return pairs.find_map(|(at, (old, new))| within(&at.to_string(), old, new));
        }
        // Today a joined branch also names the one that goes on.
        _ if old == "Merged" => variant(new).0 == "Merged",
        _ => old == new,
    };
    (!is_same).then(String::new)
}
