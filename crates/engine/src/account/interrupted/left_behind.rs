//! The flow can go on without a guard although no value has decided that: an event leads past it, a terminate end
//! or something that is thrown ends its sub-process, or a join or a completion condition does not wait for it. It
//! does not matter which. The guard was left out for the values of that time.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use super::{
    event_behind, has_approved, interrupted, is_inside, stands_for, throws_of, without_events,
};
use crate::account::choices::LeftOut;
use crate::account::way::is_decision;
use crate::account::{Point, calls, choices, derived, rests, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::element::event_sub_process;
use crate::event::DebtKind;
use crate::instance::{DECISION, Instance, Place, Visit};
use crate::key::LocalId;

/// The nodes that the flow has gone on without, from one visit on.
struct LeftBehind {
    nodes: Vec<ElementIndex>,
    /// The first visit with which it went on.
    next: Spot,
    at: u64,
}

/// Such nodes once the flow has come to what they are for.
pub(in crate::account) struct Missed {
    left: LeftBehind,
    /// The nodes behind them at which people have approved since.
    approvers: Vec<ElementIndex>,
}

impl Missed {
    /// Those at and behind a visit.
    pub(in crate::account) fn at(ctx: &Ctx<'_>, spot: Spot) -> Option<Self> {
        let (state, mut left) = (ctx.state(), left_at(ctx, spot)?);
        let mut later = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
        later.retain(|it| it.gave >= left.at && !std::ptr::eq(*it, spot.visit(state)));
        left.nodes.retain(|node| stands_for(ctx, *node, later.iter().map(|it| it.element)));
        let next = [Point::In(left.next.visit(state).element)];
        let behind = way::still_to_come(ctx.model.definition(), &next);
        later.retain(|it| behind.contains(&it.element) && has_approved(ctx, it));
        Some(Self { left, approvers: later.iter().map(|it| it.element).collect() })
    }

    /// One of them that guards a variable, unless another guard has approved in its place.
    pub(in crate::account) fn guard_of(&self, ctx: &Ctx<'_>, name: &str) -> Option<ElementIndex> {
        let guards = |node: &ElementIndex| choices::concerns(ctx, *node, name, false);
        self.left.nodes.iter().copied().find(guards).filter(|_| !self.approvers.iter().any(guards))
    }
}

/// The variables that have changed since the flow went on without the nodes at and behind a visit, and that those
/// guard, if only as a source.
pub(in crate::account) fn changed_since(ctx: &Ctx<'_>, spot: Spot) -> Vec<Arc<str>> {
    let Some(missed) = Missed::at(ctx, spot) else { return Vec::new() };
    let (state, LeftBehind { next, at, nodes }) = (ctx.state(), &missed.left);
    let waived = state.account().waived_at(DebtKind::Value, spot.visit(state).gave).unwrap_or(0);
    let mut changed = rests::changed(state, next.branch, waived.max(*at), 0);
    changed.retain(|it| {
        let is_change = it.was_set()
            || derived::is_expected(ctx, &it.name)
            || nodes.iter().any(|node| calls::expects(ctx, *node, &it.name));
        let is_approved = |node: &ElementIndex| choices::concerns(ctx, *node, &it.name, false);
        is_change
            && !missed.approvers.iter().any(is_approved)
            && ctx.model.made_of(&it.name).iter().any(|it| missed.guard_of(ctx, it).is_some())
    });
    changed.into_iter().map(|it| it.name).collect()
}

/// All nodes that the flow has gone on without.
pub(crate) fn nodes(ctx: &Ctx<'_>) -> BTreeSet<ElementIndex> {
    let way = way::current(ctx.model.definition(), ctx.state(), None);
    way.into_iter().filter_map(|it| left_at(ctx, it)).flat_map(|it| it.nodes).collect()
}

/// Leaves out the nodes that have been waived since, and those of an earlier round.
fn left_at(ctx: &Ctx<'_>, spot: Spot) -> Option<LeftBehind> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let found = by_event(ctx, spot).or_else(|| in_replaced_flow(ctx, spot));
    let mut found = found.or_else(|| with_branch(ctx, spot))?;
    found
        .nodes
        .retain(|node| state.account().passed_over().all(|it| it.0 != *node || it.1 < visit.gave));
    Some(found).filter(|it| !it.nodes.is_empty() && !comes_again(state, spot))
}

/// Those that an event from outside has led past, at an activity or at an event-based gateway.
fn by_event(ctx: &Ctx<'_>, spot: Spot) -> Option<LeftBehind> {
    let (state, definition, visit) = (ctx.state(), ctx.model.definition(), spot.visit(ctx.state()));
    let (node, source) = (visit.element, ctx.element(visit.element));
    let next = state.branch(spot.branch).path.get(spot.index + 1)?;
    let (others, at) = if matches!(source.kind, ElementKind::EventBasedGateway { .. }) {
        let events = source.outgoing.iter().map(|it| definition.flow(*it).target);
        let others = events.filter(|it| *it != next.element).map(Point::In);
        (others.collect(), next.gave.max(next.left))
    } else {
        // An error of a task is thrown by a person.
        let is_task = matches!(source.kind, ElementKind::UserTask(_));
        let is_ended = visit.left == 0 && event_behind(ctx, spot).is_some();
        if !is_ended || (!is_task && interrupted(ctx, spot).is_none()) {
            return None;
        }
        (vec![Point::Out(node)], visit.gave)
    };
    let ordinary = without_events(ctx, others.iter().copied());
    let ahead = way::still_to_come(definition, &others);
    let left_out = LeftOut::between(ctx, visit, &[Point::In(next.element)], &others);
    let behind = left_out.near().iter().copied();
    let behind = behind.filter(|it| ahead.contains(it) && ordinary.contains(&Point::In(*it)));
    let inside = choices::all(ctx).filter(|it| is_inside(ctx, *it, Some(node)));
    let nodes = behind.chain(inside).filter(|it| may_guard(ctx, *it)).collect();
    Some(LeftBehind { nodes, next: Spot { index: spot.index + 1, ..spot }, at })
}

/// Those of a branch that ends with a visit. If values have decided about the branch, that choice is made again
/// instead.
fn with_branch(ctx: &Ctx<'_>, spot: Spot) -> Option<LeftBehind> {
    let (state, whole) = (ctx.state(), gone_on_from(ctx, spot)?);
    let (around, next) = (whole.visit(state), after(state, whole));
    let at = if around.left > 0 && !state.forks_at(around) { around.left } else { next.gave };
    let nodes = not_passed(ctx, spot, whole);
    let inside = || state.visits_in(Vec::from_iter(around.region));
    (!nodes.is_empty() && !inside().iter().any(|it| cuts_off_by_value(ctx, it.1)))
        .then_some(LeftBehind { nodes, next: Spot { index: whole.index + 1, ..whole }, at })
}

/// Those of a flow that an event sub-process has replaced, from its last visit on.
fn in_replaced_flow(ctx: &Ctx<'_>, spot: Spot) -> Option<LeftBehind> {
    let state = ctx.state();
    if !is_last(state, spot) {
        return None;
    }
    let scopes = outwards(state, spot).map(|it| state.region(state.branch(it.branch).region));
    let mut beside = scopes.flat_map(|it| &it.branches).copied();
    let is_own = |id: LocalId| state.branches_around(spot.branch).any(|it| it == id);
    let branch = beside.find(|it| event_sub_process::stands_in(ctx, *it) && !is_own(*it))?;
    let next = Spot { branch, index: 0 };
    let event = interrupted(ctx, next)?;
    let ahead = without_events(ctx, places_at(ctx, spot)).into_iter();
    let nodes = ahead.filter(|it| matches!(it, Point::In(_))).map(Point::element);
    let nodes = nodes.filter(|it| may_guard(ctx, *it) && is_inside(ctx, *it, event.element));
    Some(LeftBehind { nodes: nodes.collect(), next, at: event.at })
}

/// True if a branch has not come beyond a visit.
fn is_last(state: &Instance, spot: Spot) -> bool {
    let branch = state.branch(spot.branch);
    spot.index + 1 == branch.path.len() && !matches!(branch.at, Place::Merged(_) | Place::Away)
}

/// The nodes that were left behind in the fork or sub-process of a choice, or before a join.
pub(in crate::account) fn around(ctx: &Ctx<'_>, choice: &Visit) -> Vec<ElementIndex> {
    let state = ctx.state();
    let spots = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let left = spots.filter_map(|spot| Some((spot, gone_on_from(ctx, spot)?)));
    let left = left.filter(|it| !comes_again(state, it.0));
    let left = left.flat_map(|(spot, whole)| {
        not_passed(ctx, spot, whole).into_iter().map(move |it| (it, whole))
    });
    let own = left.filter(|it| deciding(state, it.1).any(|it| std::ptr::eq(it, choice)));
    own.map(|it| it.0).collect()
}

/// True for an element that has thrown something, which may have ended its sub-process.
pub(in crate::account) fn has_thrown(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    ctx.state().visits(element) > 0 && !throws_of(ctx.element(element)).is_empty()
}

/// True for a choice that reads more than decisions, and without which nothing would have been thrown.
fn cuts_off_by_value(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let (definition, outgoing) = (ctx.model.definition(), &ctx.element(visit.element).outgoing);
    let Some(choice) = &visit.decision else { return false };
    let ahead = |is_taken: bool| {
        let flows = outgoing.iter().filter(|it| choice.flows.contains(it) == is_taken);
        let from = flows.map(|it| Point::In(definition.flow(*it).target));
        way::can_reach(definition, from, Some(visit.element))
    };
    choices::read_at(ctx, visit.element).any(|it| ![DECISION, DECISIONS].contains(&&**it))
        && ahead(true).difference(&ahead(false)).any(|it| has_thrown(ctx, it.element()))
}

fn after(state: &Instance, spot: Spot) -> &Visit {
    Spot { index: spot.index + 1, ..spot }.visit(state)
}

/// The visits inside a fork or sub-process, and its join.
fn deciding(state: &Instance, whole: Spot) -> impl Iterator<Item = &Visit> {
    let inside = state.visits_in(Vec::from_iter(whole.visit(state).region)).into_iter();
    let join = state.forks_at(whole.visit(state)).then(|| after(state, whole));
    inside.map(|it| it.1).chain(join)
}

/// The fork or sub-process behind which the flow has gone on, if a branch in it has not come beyond a visit.
fn gone_on_from(ctx: &Ctx<'_>, spot: Spot) -> Option<Spot> {
    let state = ctx.state();
    if !is_last(state, spot) {
        return None;
    }
    let has_gone_on = |it: &Spot| it.index + 1 < state.branch(it.branch).path.len();
    let whole = outwards(state, spot).find(has_gone_on)?;
    let is_own = event_behind(ctx, whole).and_then(|_| interrupted(ctx, whole)).is_none();
    is_own.then_some(whole)
}

/// True if the flow has come to the element of a visit once more, or to one around it.
fn comes_again(state: &Instance, spot: Spot) -> bool {
    outwards(state, spot).any(|at| {
        let later = &state.branch(at.branch).path[at.index + 1..];
        later.iter().any(|it| it.element == at.visit(state).element)
    })
}

/// A visit and those around it.
fn outwards(state: &Instance, spot: Spot) -> impl Iterator<Item = Spot> {
    std::iter::successors(Some(spot), |it| visit_around(state, *it))
}

/// The visit that has opened the region of another.
fn visit_around(state: &Instance, spot: Spot) -> Option<Spot> {
    let region = state.branch(spot.branch).region;
    let branch = state.region(region).parent?;
    let index = state.branch(branch).path.iter().rposition(|it| it.region == Some(region))?;
    Some(Spot { branch, index })
}

/// The nodes that a token at a visit would still have come to in a fork or sub-process.
fn not_passed(ctx: &Ctx<'_>, spot: Spot, whole: Spot) -> Vec<ElementIndex> {
    let (around, next) = (whole.visit(ctx.state()).element, after(ctx.state(), whole).element);
    let is_wall = |it: Point| {
        [Point::Out(around), Point::In(next)].contains(&it)
            || matches!(ctx.element(it.element()).kind, ElementKind::BoundaryEvent { .. })
    };
    let ahead = way::reach_until(ctx.model.definition(), places_at(ctx, spot), is_wall).into_iter();
    let nodes = ahead.filter(|it| matches!(it, Point::In(_))).map(Point::element);
    nodes.filter(|it| may_guard(ctx, *it)).collect()
}

/// True for a task or a call, and for a sub-process, whose mappings and runs may feed a guard.
fn may_guard(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let it = ctx.element(element);
    is_decision(it) || matches!(it.kind, ElementKind::SubProcess { .. })
}

/// Where the tokens of the last visit of a branch were. Those that have made a visit inside it don't count.
fn places_at(ctx: &Ctx<'_>, spot: Spot) -> Vec<Point> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let branches = visit.region.iter().flat_map(|it| &state.region(*it).branches);
    let begun = Vec::from_iter(branches.filter_map(|it| state.branch(*it).path.first()));
    if state.forks_at(visit) {
        let flows =
            visit.decision.as_ref().map_or(&ctx.element(visit.element).outgoing, |it| &it.flows);
        let targets = flows.iter().map(|it| ctx.model.definition().flow(*it).target);
        return targets
            .filter(|at| begun.iter().all(|it| it.element != *at))
            .map(Point::In)
            .collect();
    }
    let is_over = visit.done.is_some() || visit.left > 0 || !visit.called.is_empty();
    let place = if is_over { Point::Out(visit.element) } else { Point::In(visit.element) };
    Vec::from_iter((is_over || begun.is_empty()).then_some(place))
}
