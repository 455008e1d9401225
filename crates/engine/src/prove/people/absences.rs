//! The days on which planned absences make the company another than today.

use std::collections::{BTreeMap, BTreeSet};

use super::super::stage::Ground;
use super::{Cast, roles_of};
use crate::key::Millis;

/// How far ahead absences are looked at.
const YEAR_MS: u64 = 366 * 24 * 60 * 60 * 1000;

/// The times at which somebody leaves or comes back, unless a person of that kind is in the same situation
/// earlier. Each has its person, and the earliest is the last.
pub(in crate::prove) fn other_days(ground: &Ground<'_>, cast: &Cast) -> Vec<(Millis, String)> {
    let (directory, now) = (&*ground.directory, ground.now);
    let mut changes: BTreeMap<Millis, Vec<&String>> = BTreeMap::new();
    for (id, person) in directory.people.iter().filter(|it| !it.1.disabled) {
        let times = person.absences.iter().flat_map(|it| [it.from, it.until]);
        for time in times.filter(|it| *it > now && it.0 - now.0 <= YEAR_MS) {
            changes.entry(time).or_default().push(id);
        }
    }
    if changes.is_empty() {
        return Vec::new();
    }
    let leaders =
        BTreeSet::from_iter(directory.people.keys().filter_map(|it| directory.leader_of(it)));
    let sort = |id: &str| {
        let roles = directory.people.get(id).map(|it| roles_of(ground, id, &it.roles, &it.groups));
        (roles, &cast.profile(id).labels, leaders.contains(id))
    };
    let situation = |id: &str, time| {
        let stand_in = directory.substitute_of(id, &ground.definition.key, time).map(|it| {
            let leads = |one: &str, other: &str| directory.leader_of(other) == Some(one);
            (sort(&it.user), it.keeps_access, leads(id, &it.user), leads(&it.user, id))
        });
        (sort(id), stand_in)
    };
    let present = directory.people.iter().filter(|it| !it.1.disabled);
    let mut known = BTreeSet::from_iter(present.map(|it| situation(it.0, now)));
    let mut days = Vec::new();
    for (time, ids) in changes {
        let new = Vec::from_iter(ids.into_iter().filter(|id| known.insert(situation(id, time))));
        days.extend(new.first().map(|id| (time, (*id).clone())));
    }
    days.reverse();
    days
}
