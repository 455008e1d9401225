//! A chain of approvers may be drawn as a loop: behind each yes, a count, a list that shrinks or a worker chooses the
//! people of the next round. Then a round is a level. It does not replace the approval before it, and what has chosen
//! it goes back with it.

pub(super) mod outdated;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use super::{Point, called, calls, can_reach, choices, reach_until, way};
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Visit};
use crate::is_yes;
use crate::key::Key;

/// True if a step has changed a variable to choose the next level behind some of these visits: their people, or, behind
/// a guard in a request to which nobody has said no, the lines of the loop.
pub(crate) fn is_chosen_by(ctx: &Ctx<'_>, way: &[&Visit], step: &Visit, name: &str) -> bool {
    let mut decided =
        Vec::from_iter(way.iter().filter(|it| it.gave <= step.gave && is_decided(it)));
    decided.sort_by_key(|it| it.gave);
    let is_by_lines = |node: ElementIndex| {
        let mut standing = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
        !rules_of(ctx, node).guarded.is_empty()
            && ctx.model.builds_on(name)
            && !is_rework(ctx, way, step, node)
            && standing.all(|it| it.gave > step.gave || has_said_yes(ctx, it))
    };
    let mut agreed = decided.into_iter().rev().take_while(|it| has_said_yes(ctx, it));
    // What a called process counts itself may be its rounds or its payments.
    agreed.any(|it| {
        (it.gave < step.gave || it.called.is_empty())
            && (chooses_people(ctx, it.element, name) || is_by_lines(it.element))
            && ctx.model.leads_to(step.element, it.element)
            && !is_sent_back_beside(ctx, it.element)
    })
}

/// True if the lines behind a step lead to no other guard than a node, and to that only through the initiator's task.
fn is_rework(ctx: &Ctx<'_>, way: &[&Visit], step: &Visit, node: ElementIndex) -> bool {
    let is_draft = |at: Point| {
        let visits = way.iter().filter(|it| it.element == at.element() && it.element != node);
        let mut people = visits.flat_map(|it| &it.done).flat_map(|it| &it.handlers);
        people.any(|it| ctx.state().initiator() == Some(it))
    };
    let (definition, from) = (ctx.model.definition(), [Point::Out(step.element)]);
    let mut ahead = can_reach(definition, from, None).into_iter().map(Point::element);
    ahead.all(|it| it == node || !choices::is_guard(ctx, it))
        && !reach_until(definition, from, is_draft).contains(&Point::In(node))
}

/// The levels before a visit that counts. A loop over items has none.
pub(super) fn before(ctx: &Ctx<'_>, spot: Spot) -> Vec<Spot> {
    let (state, newest) = (ctx.state(), spot.visit(ctx.state()));
    if newest.number < 2 || !is_decided(newest) || is_sent_back_beside(ctx, newest.element) {
        return Vec::new();
    }
    let way = state.way().into_iter().filter(|it| !state.is_of_another_run(it.0, spot.branch));
    let mut way = Vec::from_iter(way.map(|(branch, index)| Spot { branch, index }));
    way.retain(|it| it.visit(state).gave < newest.gave);
    let mut elements =
        BTreeMap::from_iter(way.iter().map(|it| it.visit(state)).map(|it| (it.element, it)));
    elements.retain(|_, it| ctx.model.leads_to(it.element, newest.element));
    way.retain(|it| elements.contains_key(&it.visit(state).element));
    way.sort_by_key(|it| it.visit(state).gave);
    let (mut found, mut round) = (Vec::new(), Vec::new());
    let mut people = Vec::from_iter(newest.done.iter().flat_map(|it| &it.handlers));
    // True from a step that chooses the next level back to the yes that it follows.
    let mut is_chosen = false;
    for (earlier, visit) in way.into_iter().rev().map(|it| (it, it.visit(state))) {
        is_chosen |= results(ctx, visit).iter().any(|name| {
            (is_job(ctx, visit) || ctx.model.grows(name))
                && chooses_people(ctx, newest.element, name)
        });
        let (is_level, is_yes) = (visit.element == newest.element, has_said_yes(ctx, visit));
        let own = Vec::from_iter(visit.done.iter().flat_map(|it| &it.handlers));
        let comes_again = is_level && !own.is_empty() && own.iter().all(|it| people.contains(it));
        // Behind a no, or once the same people are asked for the second time, the chain has begun anew.
        if pays(ctx, visit) || (is_chosen && (!is_yes || comes_again)) {
            break;
        }
        round.push(visit);
        if !is_yes {
            // What came behind it is a correction.
            round.clear();
        } else if is_chosen && is_level && is_decided(visit) {
            if has_own_item(ctx, &std::mem::take(&mut round), newest.element) {
                break;
            }
            found.push(earlier);
            people.extend(own);
            is_chosen = false;
        }
    }
    found
}

/// True if a round of a node has values of its own, as with one invoice after the other. A worker has chosen them, a
/// count has chosen guarded ones, a script has collected them, or a person has entered them for further work.
pub(crate) fn has_own_item(ctx: &Ctx<'_>, round: &[&Visit], node: ElementIndex) -> bool {
    let (model, is_item) = (ctx.model, |name: &str| !chooses_people(ctx, node, name));
    let others =
        round.iter().filter(|it| it.element != node && (is_decided(it) || is_job(ctx, it)));
    let has_work = BTreeSet::from_iter(others.clone().map(|it| it.element)).len() > 1;
    let entered = others.filter(|it| has_work || is_job(ctx, it));
    let made = BTreeSet::from_iter(round.iter().flat_map(|it| results(ctx, it)));
    let is_guarded =
        |name: &str| model.made_of(name).iter().any(|it| choices::concerns(ctx, node, it, false));
    let own = round.iter().filter(|it| it.element == node).flat_map(|it| changed_at(ctx, it));
    let own = Vec::from_iter(own.map(|it| &**it));
    let is_of_round = |name: &str| {
        let mut changed = round.iter().flat_map(|it| changed_at(ctx, it));
        (is_guarded(name) && varies(ctx, node, name))
            || (!own.contains(&name) && changed.any(|it| **it == *name))
    };
    let has_items = |count: &Arc<str>| {
        let mut read = model.building_on(count).into_iter().flat_map(|it| model.read_by(it.1));
        // A log of the levels, their words, their comments and what stays the same collects no item.
        let is_collected = |it: &str| {
            is_item(it) && ![DECISION, DECISIONS, count].contains(&it) && is_of_round(it)
        };
        (is_item(count) && read.any(|it| is_collected(it))) || is_guarded(count)
    };
    // A worker that only names the next level may say more about it, such as an address.
    let only_names = |visit: &Visit| {
        let record = ctx.state().effects().get((visit.element, visit.number));
        let given = record.iter().flat_map(|it| &it.answered).chain(changed_at(ctx, visit));
        is_job(ctx, visit)
            && !has_work
            && choices::is_guard(ctx, node)
            && !given.map(|it| &**it).chain(own.iter().copied()).any(is_guarded)
    };
    entered.filter(|it| !only_names(it)).flat_map(|it| changed_at(ctx, it)).any(|it| is_item(it))
        || made.iter().filter(|it| model.grows(it)).any(has_items)
}

/// True if a variable, or one that it is made of, has changed in any round of the loop around a node.
fn varies(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let behind = can_reach(ctx.model.definition(), [Point::Out(node)], None);
    let standing = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    let mut in_loop = standing.filter(|it| {
        behind.contains(&Point::In(it.element)) && ctx.model.leads_to(it.element, node)
    });
    in_loop.any(|visit| changed_at(ctx, visit).any(|it| ctx.model.made_of(it).contains(name)))
}

/// True if somebody has said anything but yes in a branch of a fork, and not at a node itself. The rounds of that node
/// may then be rounds of rework, although it has said yes in each.
fn is_sent_back_beside(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let state = ctx.state();
    state.visits_that_stand().into_iter().any(|(region, it)| {
        let region = state.region(region);
        region.parent.is_some()
            && region.activity.is_none()
            && it.element != node
            && !has_said_yes(ctx, it)
    })
}

/// The variables that the file or a worker has changed at a visit.
pub(crate) fn results(ctx: &Ctx<'_>, visit: &Visit) -> Vec<Arc<str>> {
    let is_result = |name: &Arc<str>| {
        is_job(ctx, visit) || calls::computes(ctx, ctx.model, visit.element, name)
    };
    changed_at(ctx, visit).filter(|it| is_result(it)).cloned().collect()
}

/// The variables that have changed with the votes of a visit, or on its way out.
pub(super) fn changed_at<'c>(
    ctx: &'c Ctx<'_>,
    visit: &'c Visit,
) -> impl Iterator<Item = &'c Arc<str>> {
    let first = visit.decided.iter().map(|it| it.revision).fold(visit.gave, u64::min);
    let changes = ctx.state().account().changes_at(first).take_while(|it| it.0 < visit.left);
    changes.flat_map(|it| &it.1.before).map(|it| &it.0)
}

/// True for a visit of a step that a worker may answer.
pub(crate) fn is_job(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let kind = &ctx.element(visit.element).kind;
    matches!(kind, ElementKind::ServiceTask(_)) && way::goes_out(kind)
}

pub(crate) fn pays(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    way::pays(ctx.element(visit.element))
        || (!visit.called.is_empty() && calls::sends(ctx, visit.element))
}

pub(crate) fn is_decided(visit: &Visit) -> bool {
    visit.done.is_some() || !visit.called.is_empty()
}

pub(crate) fn has_said_yes(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let is_rejected = |it: &Key| called::inside(ctx, *it, called::is_rejected);
    visit.done.iter().all(|it| it.decision.as_deref().is_none_or(is_yes))
        && visit.called.iter().all(|it| is_rejected(it) == Some(false))
}

/// True if the lines of a visit have read a decision, or what is made of one.
pub(crate) fn has_read_word(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    visit.decision.is_some() && !ctx.model.readers_at(Point::Out(visit.element)).is_empty()
}

/// True if a variable, or what the file makes of it, chooses the people of a task, or is read by a called process.
pub(crate) fn chooses_people(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let (model, made) = (ctx.model, ctx.model.made_of(name));
    match ctx.element(node).kind {
        ElementKind::CallActivity(_) => {
            made.iter().any(|it| calls::is_named_by_called(ctx, node, it))
        }
        _ => model.asks_at(node).flat_map(|it| model.read_by(it)).any(|it| made.contains(&**it)),
    }
}
