//! A waiver stands for a vote, so it is for the values of its time. It is outdated by the same changes, whoever makes
//! them and in whichever instance.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FieldAccess, FlowIndex};

use super::steps;
use crate::account::rests::{self, Changed};
use crate::account::{Entry, Point, called, calls, choices, derived, still_to_come, tokens, way};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{BackEvent, BackKind, DebtKind, Event};
use crate::flow::route;
use crate::instance::{Decision, Instance};
use crate::key::LocalId;
use crate::rejection::Rejection;

/// A node that an administrator has passed over, and when.
type Waiver = (ElementIndex, u64);

/// True if a debt was waived, and nothing that is guarded or was submitted has changed since.
pub(crate) fn covers(ctx: &Ctx<'_>, kind: DebtKind, id: u64) -> bool {
    let matters = |it: &Changed| {
        let is_guarded = |name: &String| choices::is_guarded(ctx, name);
        it.is_submitted(ctx) || (it.was_set() && ctx.model.made_of(&it.name).iter().any(is_guarded))
    };
    let waived = ctx.state().account().waived_at(kind, id);
    waived.is_some_and(|at| {
        !rests::changed(ctx.state(), Instance::ROOT_BRANCH, at, 0).iter().any(matters)
    })
}

/// True if a debt towards the callers was waived. That does not hold for a payment to which the flow has come since.
pub(crate) fn frees_of_callers(ctx: &Ctx<'_>, branch: LocalId, kind: DebtKind) -> bool {
    let state = ctx.state();
    let Some(at) = state.account().waived_at(kind, calls::OF_CALLERS) else { return false };
    let path = &state.branch(branch).path;
    let is_here = |it: Spot| it.branch == branch && it.index + 1 == path.len();
    let way = || way::current(ctx.model.definition(), state, Some(branch));
    path.last().is_none_or(|it| !calls::leads_to_payment(ctx, it.element))
        || way().into_iter().all(|it| is_here(it) || it.visit(state).gave < at)
}

/// True if a node is not to come for tokens at these places.
pub(super) fn is_behind(ctx: &Ctx<'_>, places: &[Point], node: ElementIndex) -> bool {
    !still_to_come(ctx.model.definition(), places).contains(&node)
}

/// Where the token of a branch is, or all of them.
fn places_of(state: &Instance, branch: Option<LocalId>) -> Vec<Point> {
    let own = tokens(state).into_iter().filter(|it| branch.is_none_or(|own| own == it.0));
    own.map(|it| it.1).collect()
}

/// The waivers by which the flow has come to a branch, or anywhere. One ends when the flow comes to its node again,
/// or when lines leave that out.
fn in_force(ctx: &Ctx<'_>, to: Option<LocalId>, places: &[Point]) -> Vec<Waiver> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut waivers = Vec::from_iter(state.account().passed_over());
    if waivers.is_empty() {
        return waivers;
    }
    let mut spots = way::current(definition, state, to);
    // The flow may have come to a node in a branch beside, which does not lead here.
    spots.extend(way::current(definition, state, None).into_iter().filter(|spot| {
        let node = spot.visit(state).element;
        let leads_here = |it| way::can_reach(definition, [Point::Out(node)], None).contains(it);
        waivers.iter().any(|it| it.0 == node)
            && to.is_some_and(|own| !state.is_of_another_run(spot.branch, own))
            && !places.iter().any(leads_here)
    }));
    for spot in spots {
        let visit = spot.visit(state);
        waivers.retain(|&(node, at)| {
            let is_left_out = |choice: &Decision| {
                let taken = choice.flows.iter().map(|it| Point::In(definition.flow(*it).target));
                visit.left.max(visit.gave) > at
                    && !is_behind(ctx, &[Point::Out(visit.element)], node)
                    && is_behind(ctx, &Vec::from_iter(taken), node)
            };
            let is_asked = || {
                derived::entered_at(state, spot) >= at
                    || visit.done.as_ref().is_some_and(|it| it.revision > at)
            };
            let has_ended = (node == visit.element && is_asked())
                || visit.decision.as_ref().is_some_and(is_left_out);
            !has_ended
        });
    }
    let ahead = still_to_come(definition, places);
    waivers.retain(|it| !ahead.contains(&it.0));
    waivers
}

/// True if a node guards a variable, or anything that the file makes of it. A gateway stands for the guarded values that
/// it reads.
pub(crate) fn is_at_stake(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let is_read = |made: &str| {
        !way::is_decision(ctx.element(node))
            && choices::read_at(ctx, node).any(|it| **it == *made)
            && (choices::is_guarded(ctx, name) || choices::is_guarded(ctx, made))
    };
    ctx.model.made_of(name).iter().any(|it| choices::concerns(ctx, node, it, false) || is_read(it))
}

/// True if a new submit with another value of a variable would outdate the votes of a node that names no variable.
fn would_see(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let rules = rules_of(ctx, node);
    let is_open = matches!(ctx.element(node).kind, ElementKind::CallActivity(_))
        || (rests::names_none(rules) && rules.fields.access(name) != FieldAccess::Hidden);
    is_open && choices::concerns(ctx, node, name, true)
}

/// True for a gateway whose lines refuse nothing with the present values.
fn is_limit_kept(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let passes =
        |it: &FlowIndex| way::can_approve(definition, Point::In(definition.flow(*it).target), None);
    let choice = || route::choose(ctx, Instance::ROOT_BRANCH, node, &Variables::new()).ok()?;
    matches!(ctx.element(node).kind, ElementKind::ExclusiveGateway | ElementKind::InclusiveGateway)
        && choice().is_some_and(|it| it.flows.iter().all(passes))
}

/// The changes that outdate a waiver. A variable that had no value counts only if it belongs to the request.
fn changes(
    ctx: &Ctx<'_>,
    (to, places): (Option<LocalId>, &[Point]),
    (node, at): Waiver,
) -> Vec<Changed> {
    let state = ctx.state();
    if is_limit_kept(ctx, node) {
        return Vec::new();
    }
    let since = state.account().waived_at(DebtKind::Value, at).unwrap_or(at);
    let mut all = rests::changed(state, Instance::ROOT_BRANCH, since, 0);
    if let Some(branch) = to.filter(|_| ctx.element(node).parent.is_some()) {
        let mut local = rests::changed(state, branch, since, 0);
        local.retain(|it| it.was_set() && all.iter().all(|known| known.name != it.name));
        all.append(&mut local);
    }
    all.retain(|it| {
        let is_of_request = it.was_set()
            || rests::is_field_of_start(ctx.model, &it.name)
            || rules_of(ctx, node).guarded.iter().any(|name| **name == *it.name);
        let is_missed = || steps::hides_from_guard(ctx, node, &it.name, places);
        (is_of_request && (is_at_stake(ctx, node, &it.name) || is_missed()))
            || (it.is_submitted(ctx)
                && (would_see(ctx, node, &it.name) || is_at_stake(ctx, node, &it.name)))
    });
    all
}

/// The debts for the waivers on the way to a branch, or anywhere, that are outdated.
pub(crate) fn outdated(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    if ctx.state().account().passed_over().next().is_none() {
        return Vec::new();
    }
    outdated_at(ctx, to, &places_of(ctx.state(), to))
}

/// The same for tokens at these places.
pub(crate) fn outdated_at(ctx: &Ctx<'_>, to: Option<LocalId>, places: &[Point]) -> Vec<Entry> {
    let entries = in_force(ctx, to, places).into_iter().filter_map(|(element, at)| {
        let names =
            changes(ctx, (to, places), (element, at)).into_iter().map(|it| it.name.to_string());
        let names = Vec::from_iter(names);
        (!names.is_empty()).then(|| Entry {
            names,
            ..Entry::without_visit(DebtKind::Value, ctx.state(), element, at)
        })
    });
    entries.collect()
}

/// True for such a debt. Its node has no visit that the flow could go back to.
pub(crate) fn is_outdated(ctx: &Ctx<'_>, debt: &Entry) -> bool {
    ctx.state().account().passed_over().any(|it| it == (debt.element, debt.id))
}

/// Those of these variables that waivers on the way to a branch rest on, each with a waived node.
pub(crate) fn resting_on(
    ctx: &Ctx<'_>,
    to: Option<LocalId>,
    names: &BTreeSet<Arc<str>>,
    is_by_submit: bool,
) -> Vec<(String, ElementIndex)> {
    if ctx.state().account().passed_over().next().is_none() {
        return Vec::new();
    }
    let nodes = in_force(ctx, to, &places_of(ctx.state(), to)).into_iter().map(|it| it.0);
    let all = nodes.flat_map(|node| names.iter().map(move |name| (name, node)));
    let found = all.filter(|(name, node)| {
        is_at_stake(ctx, *node, name) || (is_by_submit && would_see(ctx, *node, name))
    });
    found.map(|(name, node)| (name.to_string(), node)).collect()
}

/// Refuses what a person has just changed behind a waived node that guards it, also one of a caller. The last check
/// would stop the request, and only an administrator could help.
pub(crate) fn check_writes(ctx: &Ctx<'_>, before: &Instance) -> Result<(), Rejection> {
    let found = written_here(ctx, before).or_else(|| written_in_call(ctx, before));
    found.map_or(Ok(()), |(node, names)| {
        let why = "an administrator has waived this node for the old value; return to before it, or ask an administrator to reroute the request with the new value";
        let fields = names.into_iter().map(|it| (it, why)).collect();
        Err(Rejection::FieldNotAllowed { node, fields })
    })
}

fn is_just_entered(ctx: &Ctx<'_>, before: &Instance, name: &str) -> bool {
    ctx.is_by_person
        && ctx.state().changed_at(name) > before.revision()
        && ctx.state().was_set_by_person(name)
}

fn written_here(ctx: &Ctx<'_>, before: &Instance) -> Option<(String, Vec<String>)> {
    ctx.state().account().passed_over().next()?;
    let returned_to = ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(it)) if it.kind == BackKind::Return => Some(it.to),
        _ => None,
    });
    let mut places = places_of(before, None);
    places.extend(returned_to.map(Point::In));
    outdated_at(ctx, None, &places).into_iter().find_map(|Entry { element, mut names, .. }| {
        names.retain(|it| is_just_entered(ctx, before, it) && is_at_stake(ctx, element, it));
        (!names.is_empty()).then(|| (ctx.element(element).id.clone(), names))
    })
}

fn written_in_call(ctx: &Ctx<'_>, before: &Instance) -> Option<(String, Vec<String>)> {
    ctx.state().parent().filter(|_| ctx.is_by_person)?;
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, before.revision(), 0);
    let changed =
        changed.iter().filter(|it| it.was_set() && is_just_entered(ctx, before, &it.name));
    let mut names = Vec::from_iter(changed.map(|it| it.name.to_string()));
    let guarded = (!names.is_empty()).then(|| guarded_in_callers(ctx))?;
    names.retain(|it| guarded.contains_key(it));
    Some((guarded[names.first()?].clone(), names))
}

/// The variables of a called instance that waived nodes of its callers guard, each with the id of such a node.
fn guarded_in_callers(ctx: &Ctx<'_>) -> BTreeMap<String, String> {
    let Some(parent) = ctx.state().parent() else { return BTreeMap::new() };
    let found = called::inside(ctx, parent.instance, |caller| {
        let (call, mut all) = (caller.state().activity(parent.call)?, guarded_in_callers(caller));
        let seen = caller.state().variables_seen(call.branch).into_keys().collect();
        let own = resting_on(caller, Some(call.branch), &seen, false).into_iter();
        all.extend(own.map(|(name, node)| (name, caller.element(node).id.clone())));
        let handed = all.iter().flat_map(|(name, node)| {
            let names = calls::handed(caller.model, call.element, name).into_iter();
            names.map(|it| (it, node.clone()))
        });
        Some(handed.collect())
    });
    found.flatten().unwrap_or_default()
}
