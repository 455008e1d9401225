//! The flow can also go on without a branch by itself: a terminate end or something that is thrown ends its
//! sub-process, or a join does not wait for it. It does not matter which. The guards that the branch has not passed
//! were left out for the values of that time.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, Repeat};

use super::{event_behind, has_approved, interrupted, stands_for, throws_of};
use crate::account::way::is_decision;
use crate::account::{Point, choices, rests, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::element::complex_gateway::ACTIVATION_COUNT;
use crate::event::DebtKind;
use crate::instance::{DECISION, Instance, Place, Visit};

/// The guarded variables that have changed since the flow went on without the branch that ends with a visit, once
/// it has come to what those guards are for. Another guard may approve in their place. If values have decided
/// about the branch, that choice is made again instead.
pub(in crate::account) fn changed_since(ctx: &Ctx<'_>, spot: Spot) -> Vec<Arc<str>> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let Some(whole) = gone_on_from(ctx, spot) else { return Vec::new() };
    let (around, next) = (whole.visit(state), after(state, whole));
    let mut nodes = not_passed(ctx, spot, whole);
    if nodes.is_empty()
        || deciding(state, whole).any(|it| reads_values(ctx, it) && cuts_off(ctx, it))
    {
        return Vec::new();
    }
    let at = if around.left > 0 && !state.forks_at(around) { around.left } else { next.gave };
    let standing = state.visits_that_stand();
    let later = standing.iter().map(|it| it.1).filter(|it| it.gave >= at);
    nodes.retain(|node| {
        state.account().passed_over().all(|it| it.0 != *node || it.1 < visit.gave)
            && stands_for(ctx, *node, later.clone().map(|it| it.element))
    });
    let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
    let mut changed = rests::changed(state, whole.branch, at.max(waived), 0);
    changed.retain(|it| {
        let guards = |node: ElementIndex| choices::concerns(ctx, node, &it.name, false);
        it.was_set()
            && nodes.iter().any(|it| guards(*it))
            && !later.clone().any(|it| guards(it.element) && has_approved(ctx, it))
    });
    changed.into_iter().map(|it| it.name).collect()
}

/// The tasks and calls that were left behind in the fork or sub-process of a choice, or before a join.
pub(in crate::account) fn around(ctx: &Ctx<'_>, choice: &Visit) -> Vec<ElementIndex> {
    let state = ctx.state();
    let spots = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let left = spots.filter_map(|spot| Some((spot, gone_on_from(ctx, spot)?)));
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

/// True for a join, and for a choice without which nothing would have been thrown.
fn cuts_off(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let (definition, outgoing) = (ctx.model.definition(), &ctx.element(visit.element).outgoing);
    let Some(choice) = visit.decision.as_ref().filter(|_| condition_of(ctx, visit).is_none())
    else {
        return true;
    };
    let ahead = |is_taken: bool| {
        let flows = outgoing.iter().filter(|it| choice.flows.contains(it) == is_taken);
        let from = flows.map(|it| Point::In(definition.flow(*it).target));
        way::can_reach(definition, from, Some(visit.element))
    };
    ahead(true).difference(&ahead(false)).any(|it| has_thrown(ctx, it.element()))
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
    let (state, branch) = (ctx.state(), ctx.state().branch(spot.branch));
    if spot.index + 1 < branch.path.len() || matches!(branch.at, Place::Merged(_) | Place::Away) {
        return None;
    }
    let later = |it: &Spot| &state.branch(it.branch).path[it.index + 1..];
    let outer = |it: &Spot| visit_around(state, *it);
    let mut all = std::iter::successors(outer(&spot), outer).skip_while(|it| later(it).is_empty());
    let whole = all.next()?;
    let comes_again = |it: Spot| later(&it).iter().any(|v| v.element == it.visit(state).element);
    // The condition that ends the runs of an activity is followed as a choice.
    let ends_early = matches!(&ctx.element(whole.visit(state).element).extras().repeat,
        Some(Repeat::MultiInstance(runs)) if runs.completion.is_some());
    let is_own = match event_behind(ctx, whole) {
        Some(_) => interrupted(ctx, whole).is_none(),
        None => !ends_early,
    };
    (is_own && !comes_again(whole) && !all.any(comes_again)).then_some(whole)
}

/// The visit that has opened the region of another.
fn visit_around(state: &Instance, spot: Spot) -> Option<Spot> {
    let region = state.branch(spot.branch).region;
    let branch = state.region(region).parent?;
    let index = state.branch(branch).path.iter().rposition(|it| it.region == Some(region))?;
    Some(Spot { branch, index })
}

fn condition_of<'a>(ctx: &Ctx<'a>, join: &Visit) -> Option<&'a Expression> {
    match &ctx.element(join.element).kind {
        ElementKind::ComplexGateway { activation } => Some(activation),
        _ => None,
    }
}

/// True for a choice of lines, or a join, that reads more than decisions.
fn reads_values(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let lines = visit.decision.iter().flat_map(|_| choices::read_at(ctx, visit.element));
    let mut read =
        lines.chain(condition_of(ctx, visit).into_iter().flat_map(|it| ctx.model.read_by(it)));
    read.any(|it| ![DECISION, DECISIONS, ACTIVATION_COUNT].contains(&&**it))
}

/// The tasks and calls that a token at a visit would still have come to in a fork or sub-process.
fn not_passed(ctx: &Ctx<'_>, spot: Spot, whole: Spot) -> Vec<ElementIndex> {
    let (around, next) = (whole.visit(ctx.state()).element, after(ctx.state(), whole).element);
    let is_wall = |it: Point| {
        [Point::Out(around), Point::In(next)].contains(&it)
            || matches!(ctx.element(it.element()).kind, ElementKind::BoundaryEvent { .. })
    };
    let ahead = way::reach_until(ctx.model.definition(), places_at(ctx, spot), is_wall).into_iter();
    let nodes = ahead.filter(|it| matches!(it, Point::In(_))).map(Point::element);
    nodes.filter(|it| is_decision(ctx.element(*it))).collect()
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
