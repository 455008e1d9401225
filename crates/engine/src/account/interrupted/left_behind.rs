//! The flow can go on without a guard although no value has decided that: an event or a deadline leads past it, a
//! terminate end or something that is thrown ends its sub-process, or a join or a completion condition does not wait
//! for it. It does not matter which. The guards on the [other way](super::other_way) were left out for the values of
//! that time.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use super::other_way::Instead;
use super::{
    approves, event_behind, has_approved, interrupted, may_pay, means_approval, stands_for,
    throws_of,
};
use crate::account::way::outwards;
use crate::account::words::is_yes;
use crate::account::{Point, called, calls, choices, derived, rests, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::element::event_sub_process;
use crate::event::{Automatic, DebtKind};
use crate::instance::{DECISION, Instance, Place, Visit};
use crate::key::LocalId;

/// Something has come between a token and its way.
struct Cut {
    /// Where the token would have gone on.
    from: Vec<Point>,
    /// The branch that went on instead, and where.
    branch: LocalId,
    next: Point,
    at: u64,
}

impl Cut {
    fn at(ctx: &Ctx<'_>, spot: Spot) -> Option<Self> {
        by_event(ctx, spot).or_else(|| in_replaced_flow(ctx, spot)).or_else(|| by_race(ctx, spot))
    }
}

/// The nodes that the flow has gone on without, from one visit on.
pub(in crate::account) struct LeftBehind<'c> {
    cut: Cut,
    instead: Instead<'c>,
    nodes: Vec<ElementIndex>,
}

impl<'c> LeftBehind<'c> {
    /// Leaves out the nodes that have been waived since, and the visits of an earlier round.
    pub(in crate::account) fn at(ctx: &'c Ctx<'_>, spot: Spot) -> Option<Self> {
        Self::of(ctx, spot, Cut::at(ctx, spot)?)
    }

    fn of(ctx: &'c Ctx<'_>, spot: Spot, cut: Cut) -> Option<Self> {
        let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
        if comes_again(state, spot) {
            return None;
        }
        let is_own_run = |branch: LocalId| !state.is_of_another_run(branch, spot.branch);
        let is_around =
            |visit| outwards(state, spot).any(|it| std::ptr::eq(it.visit(state), visit));
        let way = state.way().into_iter().filter(|it| is_own_run(it.0));
        let visits = way.map(|(branch, index)| Spot { branch, index }.visit(state));
        let goes_on = |branch: LocalId| {
            let last = state.branch(branch).path.len().checked_sub(1);
            last.is_none_or(|index| gone_on_from(state, Spot { branch, index }).is_none())
        };
        let tokens = way::tokens(state).into_iter().filter(|it| is_own_run(it.0) && goes_on(it.0));
        let instead = Instead {
            at: cut.at,
            visits: visits.filter(|it| it.gave >= cut.at && !is_around(*it)).collect(),
            tokens: tokens.map(|it| it.1).collect(),
        };
        let mut nodes = instead.misses(ctx, &cut.from);
        nodes.retain(|node| !state.account().is_passed_over_since(*node, visit.gave));
        Some(Self { cut, instead, nodes })
    }

    /// One of them that guards a variable, once the flow has come to what that is for.
    pub(in crate::account) fn guard_of(&self, ctx: &Ctx<'_>, name: &str) -> Option<ElementIndex> {
        let guards = |node: &ElementIndex| choices::concerns(ctx, *node, name, false);
        let since = || self.instead.visits.iter().map(|it| it.element);
        let is_due = |node: &ElementIndex| {
            stands_for(ctx, *node, since()) || self.approves_otherwise(ctx, *node, guards)
        };
        let found = self.nodes.iter().copied().filter(guards).find(is_due);
        found.filter(|_| !self.is_approved(ctx, name))
    }

    /// True if the flow has come to work or to its end on a way of its own, which leads to what the approval of a
    /// node means, and to no other guard.
    fn approves_otherwise(
        &self,
        ctx: &Ctx<'_>,
        node: ElementIndex,
        guards: impl Fn(&ElementIndex) -> bool,
    ) -> bool {
        let tokens = self.instead.tokens.iter().copied();
        let ahead = way::can_reach(ctx.model.definition(), tokens, None);
        let since = self.instead.visits.iter().map(|it| it.element);
        let is_approval = |at: ElementIndex| {
            matches!(&ctx.element(at).kind,
                ElementKind::EndEvent(end) if !end.rejected && means_approval(ctx, node, &end.outcome))
        };
        let is_there =
            since.clone().map(|it| ctx.element(it)).any(|it| may_pay(it) || approves(it))
                || way::tokens(ctx.state()).is_empty();
        is_there
            && !ahead.iter().any(|it| matches!(it, Point::In(node) if guards(node)))
            && ahead.iter().map(|it| it.element()).chain(since).any(is_approval)
    }

    /// True if another guard of a variable has approved in their place.
    fn is_approved(&self, ctx: &Ctx<'_>, name: &str) -> bool {
        let behind = way::still_to_come(ctx.model.definition(), &[self.cut.next]);
        self.instead.visits.iter().any(|it| {
            behind.contains(&it.element)
                && choices::concerns(ctx, it.element, name, false)
                && has_approved(ctx, it)
        })
    }
}

/// The variables that have changed since the flow went on without the nodes at and behind a visit, and that those
/// guard, if only as a source.
pub(in crate::account) fn changed_since(ctx: &Ctx<'_>, spot: Spot) -> Vec<Arc<str>> {
    let Some(cut) = Cut::at(ctx, spot) else { return Vec::new() };
    let state = ctx.state();
    let waived = state.account().waived_at(DebtKind::Value, spot.visit(state).gave).unwrap_or(0);
    let mut changed = rests::changed(state, cut.branch, waived.max(cut.at), 0);
    // Finding the nodes takes far longer than this.
    changed.retain(|it| ctx.model.made_of(&it.name).iter().any(|it| choices::is_guarded(ctx, it)));
    let left = if changed.is_empty() { None } else { LeftBehind::of(ctx, spot, cut) };
    let Some(left) = left else { return Vec::new() };
    changed.retain(|it| {
        let is_change = it.was_set()
            || derived::is_expected(ctx, &it.name)
            || left.nodes.iter().any(|node| calls::expects(ctx, *node, &it.name));
        is_change
            && ctx.model.made_of(&it.name).iter().any(|it| left.guard_of(ctx, it).is_some())
            && !left.is_approved(ctx, &it.name)
    });
    changed.into_iter().map(|it| it.name).collect()
}

/// All nodes that the flow has gone on without.
pub(crate) fn nodes(ctx: &Ctx<'_>) -> BTreeSet<ElementIndex> {
    let way = way::current(ctx.model.definition(), ctx.state(), None);
    way.into_iter().filter_map(|it| LeftBehind::at(ctx, it)).flat_map(|it| it.nodes).collect()
}

/// True if an event or a deadline has chosen the way behind a visit. That is not the way of a decision.
pub(crate) fn was_left_by_event(ctx: &Ctx<'_>, spot: Spot) -> bool {
    by_event(ctx, spot).is_some()
}

/// An event from outside has ended an activity or an event-based gateway, or a deadline has given a word of its own.
fn by_event(ctx: &Ctx<'_>, spot: Spot) -> Option<Cut> {
    let (state, definition, visit) = (ctx.state(), ctx.model.definition(), spot.visit(ctx.state()));
    let (node, source, branch) = (visit.element, ctx.element(visit.element), spot.branch);
    if let Some(done) = visit.done.as_deref().filter(|it| it.automatic == Some(Automatic::Deadline))
    {
        let next = Point::Out(node);
        let cut = || Cut { from: vec![next], branch, next, at: visit.gave };
        return done.decision.as_deref().is_some_and(|word| !is_yes(word)).then(cut);
    }
    let event = state.branch(branch).path.get(spot.index + 1)?;
    let next = Point::In(event.element);
    if matches!(source.kind, ElementKind::EventBasedGateway { .. }) {
        let events = source.outgoing.iter().map(|it| Point::In(definition.flow(*it).target));
        let from = events.filter(|it| *it != next).collect();
        return Some(Cut { from, branch, next, at: event.gave.max(event.left) });
    }
    // The error of a task comes from a person or a worker. The lines that have led a called process to its own are
    // not on this way.
    let is_from_outside = || match source.kind {
        ElementKind::SubProcess { .. } => false,
        ElementKind::CallActivity(_) => called::was_ended_by_value(ctx, spot),
        _ => true,
    };
    let is_ended = visit.left == 0 && event_behind(ctx, spot).is_some();
    (is_ended && (is_from_outside() || interrupted(ctx, spot).is_some())).then(|| Cut {
        from: vec![Point::In(node)],
        branch,
        next,
        at: visit.gave,
    })
}

/// An event sub-process has replaced the flow that ends with a visit.
fn in_replaced_flow(ctx: &Ctx<'_>, spot: Spot) -> Option<Cut> {
    let state = ctx.state();
    if !is_last(state, spot) {
        return None;
    }
    let scopes = outwards(state, spot).map(|it| state.region(state.branch(it.branch).region));
    let mut beside = scopes.flat_map(|it| &it.branches).copied();
    let is_own = |id: LocalId| state.branches_around(spot.branch).any(|it| it == id);
    let branch = beside.find(|it| event_sub_process::stands_in(ctx, *it) && !is_own(*it))?;
    let event = Spot { branch, index: 0 };
    let (at, next) = (interrupted(ctx, event)?.at, Point::In(event.visit(state).element));
    Some(Cut { from: places_at(ctx, spot), branch, next, at })
}

/// Another branch has ended the one that ends with a visit. If values have decided that, their choice is made again
/// instead.
fn by_race(ctx: &Ctx<'_>, spot: Spot) -> Option<Cut> {
    let (whole, cut) = cut_off(ctx, spot)?;
    let inside = ctx.state().visits_in(Vec::from_iter(whole.visit(ctx.state()).region));
    (!inside.iter().any(|it| cuts_off_by_value(ctx, it.1))).then_some(cut)
}

/// The fork or sub-process behind which the flow has gone on by itself, if a token in it had not come to its end.
fn cut_off(ctx: &Ctx<'_>, spot: Spot) -> Option<(Spot, Cut)> {
    let state = ctx.state();
    let branch = state.branch(spot.branch);
    let last = ctx.element(spot.visit(state).element);
    let has_ended = matches!(&last.kind, ElementKind::EndEvent(end) if end.throws.is_empty())
        && branch.at.is_over();
    // Nobody waits for a reminder.
    if !is_last(state, spot) || has_ended || (branch.beside.is_some() && !branch.at.is_over()) {
        return None;
    }
    let whole = gone_on_from(state, spot)?;
    let (around, after, from) = (whole.visit(state), after(state, whole), places_at(ctx, spot));
    let next = Point::In(after.element);
    let is_end = |it: Point| {
        [Point::Out(around.element), next].contains(&it)
            || matches!(ctx.element(it.element()).kind, ElementKind::BoundaryEvent { .. })
    };
    let rest = way::reach_until(ctx.model.definition(), from.iter().copied(), is_end);
    let is_own = event_behind(ctx, whole).and_then(|_| interrupted(ctx, whole)).is_none();
    let at = if around.left > 0 && !state.forks_at(around) { around.left } else { after.gave };
    (is_own && rest.iter().any(|it| matches!(it, Point::In(_))))
        .then_some((whole, Cut { from, branch: whole.branch, next, at }))
}

/// The visit around the last one of a branch behind which the flow has gone on.
fn gone_on_from(state: &Instance, last: Spot) -> Option<Spot> {
    outwards(state, last).find(|it| it.index + 1 < state.branch(it.branch).path.len())
}

/// True if a branch has not come beyond a visit.
pub(super) fn is_last(state: &Instance, spot: Spot) -> bool {
    let branch = state.branch(spot.branch);
    spot.index + 1 == branch.path.len() && !matches!(branch.at, Place::Merged(_) | Place::Away)
}

/// The nodes that were left behind in the fork or sub-process of a choice, or before a join.
pub(in crate::account) fn around(ctx: &Ctx<'_>, choice: &Visit) -> Vec<ElementIndex> {
    let state = ctx.state();
    let spots = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let left = spots.filter_map(|spot| {
        let (whole, cut) = cut_off(ctx, spot)?;
        deciding(state, whole).find(|it| std::ptr::eq(*it, choice))?;
        LeftBehind::of(ctx, spot, cut)
    });
    left.flat_map(|it| it.nodes).collect()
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

/// True if the flow has come to the element of a visit once more, or to one around it.
fn comes_again(state: &Instance, spot: Spot) -> bool {
    outwards(state, spot).any(|at| {
        let later = &state.branch(at.branch).path[at.index + 1..];
        later.iter().any(|it| it.element == at.visit(state).element)
    })
}

/// Where the tokens of the last visit of a branch were. Those that have made a visit inside it don't count.
pub(super) fn places_at(ctx: &Ctx<'_>, spot: Spot) -> Vec<Point> {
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
