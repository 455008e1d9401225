//! Somebody who has objected keeps their place after they have left, so that no colleague answers instead.

use bpmn::{Approval, ElementIndex, ElementKind, Participant, ParticipantPart, Who};

use super::named_people::{Names, add, meant, names_groups};
use super::{Desk, Found, UnitSpec, next_leader};
use crate::approval::lost_refusals;
use crate::ctx::Ctx;
use crate::key::LocalId;

/// Gives them the unit or the share of one that the rules would give them, unless a leader or a fallback has taken
/// over.
pub(crate) fn add_places_of_leavers(
    ctx: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    rules: &Approval,
    found: &mut Found,
) {
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    let mut leavers = lost_refusals::indispensable(ctx, element);
    leavers.retain(|it| !desk.directory.is_active(it));
    if found.fallback.is_some() || leavers.is_empty() {
        return;
    }
    let (state, units) = (ctx.state(), &mut found.units);
    let mut all = Vec::from_iter(participants(&desk, rules).into_iter().filter_map(|it| {
        let names = meant(&desk, &it.who, false).ok()?;
        Some((it, names))
    }));
    all.retain(|it| units.iter().any(|unit| unit.part == it.0.part));
    all.sort_by_key(|it| (it.0.as_one, it.0.part == ParticipantPart::Assist));
    let naming = |person: &str| all.iter().find(|it| has(&it.1, person));
    // Whoever had the same place by a transfer answers for it, if the rules name them.
    let answers = |person: &str| desk.directory.is_active(person) && naming(person).is_some();
    for leaver in leavers.iter().filter(|it| !state.transferred_with(element, it).any(answers)) {
        let is_seated = |person: &str| units.iter().flat_map(|it| &it.users).any(|it| it == person);
        // The directory may have lost their groups with them.
        let has_no_other_reason = || {
            state.in_same_place(element, leaver).all(|it| naming(it).is_none() && !is_seated(it))
                && state.ever_added_at(element).all(|it| it.person != *leaver)
                && next_leader(ctx, (branch, element), rules, leaver).is_none()
        };
        let group = || all.iter().find(|it| names_groups(&it.0.who) && has_no_other_reason());
        let Some((own, names)) = naming(leaver).or_else(group).filter(|_| !is_seated(leaver))
        else {
            continue;
        };
        let is_shared = |unit: &&mut UnitSpec| {
            own.as_one && unit.part == own.part && is_of(&desk, own, names, unit)
        };
        match units.iter_mut().find(is_shared) {
            Some(unit) => unit.users.push(leaver.clone()),
            None => add(units, own, Names { users: vec![leaver.clone()], ..Names::default() }),
        }
    }
}

/// The participants of a task. If it has none, its candidates share one place.
fn participants(desk: &Desk<'_, '_>, rules: &Approval) -> Vec<Participant> {
    match &desk.ctx.element(desk.element).kind {
        ElementKind::UserTask(task) if rules.participants.is_empty() => {
            let task = super::listener::with_named(desk.ctx, desk.branch, task);
            let mut all = vec![
                Who::Users(task.candidate_users.clone()),
                Who::Groups(task.candidate_groups.clone()),
            ];
            all.retain(|it| task.assignee.is_none() && !it.texts().is_empty());
            let part = ParticipantPart::Voter;
            all.into_iter().map(|who| Participant { who, as_one: true, weight: 1, part }).collect()
        }
        _ => rules.participants.clone(),
    }
}

fn has(names: &Names, person: &str) -> bool {
    names.users.iter().any(|it| it == person)
        || names.replaced.iter().any(|it| it.0 == person && it.1.is_none())
}

/// True for the unit that the people of a participant share.
fn is_of(desk: &Desk<'_, '_>, participant: &Participant, names: &Names, unit: &UnitSpec) -> bool {
    let groups = super::named_people::evaluated(desk, participant.who.texts()).unwrap_or_default();
    crate::back::rules_of(desk.ctx, desk.element).participants.is_empty()
        || unit.groups.iter().any(|it| groups.contains(it))
        || (unit.groups.is_empty() && unit.users.iter().all(|it| has(names, it)))
}
