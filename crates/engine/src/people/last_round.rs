//! Compares the people of a task's last round with those whom its rules mean now.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Approval, ElementIndex, OnSelf};

use super::{Desk, gaps, named_people, reasons};
use crate::ctx::Ctx;
use crate::event::{IncidentCode, VotePart};
use crate::instance::Task;
use crate::key::LocalId;

/// A place in a vote, with the people who can fill it.
type Place = (VotePart, BTreeSet<String>);

enum Meant {
    /// With the number of people who are missing and can't be passed over.
    Places(Vec<Place>, usize),
    /// A place that is needed has nobody.
    Vacant,
    Unknown,
}

/// True unless each person with a named place in a task could fill one of their own now. A substitute can't, nor
/// somebody who got the work from another, or who has moved. If everybody counts, a new place is a difference too.
pub(crate) fn mean_others_than(
    ctx: &Ctx<'_>,
    site: (LocalId, ElementIndex),
    rules: &Approval,
    task: &Task,
) -> bool {
    let (places, missing) = match meant(ctx, site, rules) {
        Meant::Places(places, missing) if !places.is_empty() => (places, missing),
        other => return matches!(other, Meant::Vacant),
    };
    let named = task.items.iter().filter(|it| it.1.added.is_none());
    let part = |id| task.unit_of(id).map_or(VotePart::Voter, |it| it.part);
    let holders =
        named.clone().filter_map(|(id, it)| Some((part(*id), it.data.assignee.as_deref()?)));
    let mut seating = Seating { places: &places, seated: BTreeMap::new() };
    let strangers = holders.filter(|it| !seating.seat(*it, &mut BTreeSet::new())).count();
    let initiator = ctx.state().initiator().filter(|_| rules.on_self == OnSelf::Skip);
    let voters = places.iter().filter(|(part, people)| {
        *part == VotePart::Voter && people.iter().any(|it| Some(it.as_str()) != initiator)
    });
    let voters = BTreeSet::from_iter(voters.map(|it| &it.1));
    let has_lead = places.iter().any(|it| it.0 == VotePart::Lead);
    let held = named.filter(|it| part(*it.0) == VotePart::Voter).count();
    strangers > missing || (gaps::counts_everybody(rules) && !has_lead && voters.len() > held)
}

/// True if they find somebody who has no named place in a task, and shares none.
pub(crate) fn mean_more_than(
    ctx: &Ctx<'_>,
    site: (LocalId, ElementIndex),
    rules: &Approval,
    task: &Task,
) -> bool {
    let Meant::Places(places, _) = meant(ctx, site, rules) else { return false };
    let named = task.items.values().filter(|it| it.added.is_none());
    let held = BTreeSet::from_iter(named.filter_map(|it| it.data.assignee.clone()));
    places.iter().any(|it| !it.1.is_empty() && it.1.is_disjoint(&held))
}

/// Gives each person a place of their own.
struct Seating<'a> {
    places: &'a [Place],
    seated: BTreeMap<usize, (VotePart, &'a str)>,
}

impl<'a> Seating<'a> {
    /// Others move to another of their places to make room. False if that does not help.
    fn seat(&mut self, person: (VotePart, &'a str), tried: &mut BTreeSet<usize>) -> bool {
        let fits =
            |at: &usize| self.places[*at].0 == person.0 && self.places[*at].1.contains(person.1);
        let own = Vec::from_iter((0..self.places.len()).filter(fits));
        let free = own.iter().copied().find(|at| !self.seated.contains_key(at));
        let mut makes_room = |at: &usize| tried.insert(*at) && self.seat(self.seated[at], tried);
        let found = free.or_else(|| own.into_iter().find(&mut makes_room));
        self.seated.extend(found.map(|at| (at, person)));
        found.is_some()
    }
}

fn meant(ctx: &Ctx<'_>, (branch, element): (LocalId, ElementIndex), rules: &Approval) -> Meant {
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    let named = match named_people::units(&desk, rules) {
        Ok(named) => named,
        Err((IncidentCode::NoParticipant, _)) => return Meant::Vacant,
        Err(_) => return Meant::Unknown,
    };
    let mut places = Vec::new();
    for unit in &named.units {
        let members = BTreeSet::from_iter(reasons::members(&desk.directory, &unit.groups));
        // Groups may also come with the caller's token.
        if unit.is_everybody() || (members.is_empty() && !unit.groups.is_empty()) {
            return Meant::Unknown;
        }
        places.push((unit.part.into(), unit.users.iter().cloned().chain(members).collect()));
    }
    Meant::Places(places, named.gaps.iter().filter(|it| it.forbids_pass()).count())
}
