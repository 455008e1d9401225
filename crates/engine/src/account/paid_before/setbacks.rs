//! Lines lead to a payment again for the next instalment, or because something has gone wrong. This tells which.

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind, FlowIndex, Throw, Trigger};

use crate::account::{Point, called, can_approve, can_reach, choices, interrupted, refusals, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::flow::route;
use crate::instance::{DECISION, Instance, Visit};
use crate::key::LocalId;
use crate::{APPROVE, REJECT, is_refusal};

/// True if the flow has come from a payment to its element again by a line for rework, by the way of a refusal or an
/// error, or because an event has broken off a sub-process around it.
pub(super) fn lead_back(ctx: &Ctx<'_>, paid: Spot) -> bool {
    let (definition, payment) = (ctx.model.definition(), paid.visit(ctx.state()).element);
    let before = can_reach(definition, definition.start.map(Point::In), Some(payment));
    let since = since(ctx, paid);
    // A way that joins the ordinary loop again leads to its next round.
    let is_own_way = |first: ElementIndex, from: usize| {
        let ordinary = can_reach(definition, [Point::Out(payment)], Some(first));
        let joins = |it: &&Visit| {
            ordinary.contains(&Point::Out(it.element)) && !before.contains(&Point::Out(it.element))
        };
        let mut later = since[from..].iter().skip_while(|it| it.element != first);
        first == payment
            || !ordinary.contains(&Point::In(payment))
            || !later.any(|it| it.element != payment && joins(it))
    };
    let is_setback = |(at, visit): (usize, &&Visit)| {
        let source = ctx.element(visit.element);
        let taken = visit.decision.as_ref().map_or(&source.outgoing, |it| &it.flows);
        let mut chosen = lines_for_refusal(ctx, &since[at..]).iter();
        taken.iter().any(|it| definition.flow(*it).rework)
            || (is_error(source) && is_own_way(visit.element, at))
            || chosen.any(|it| is_own_way(definition.flow(*it).target, at))
    };
    let mut behind =
        since.iter().enumerate().filter(|it| !before.contains(&Point::Out(it.1.element)));
    let mut around = way::outwards(ctx.state(), paid).skip(1);
    around.any(|it| interrupted::event_behind(ctx, it).is_some()) || behind.any(is_setback)
}

/// True if a refusal or an error since a payment has led to before all its rounds, wherever that has happened.
pub(super) fn begin_anew(ctx: &Ctx<'_>, paid: Spot) -> bool {
    let (payment, since) = (paid.visit(ctx.state()).element, since(ctx, paid));
    let is_around = |visit: &Visit| {
        way::outwards(ctx.state(), paid).any(|it| std::ptr::eq(it.visit(ctx.state()), visit))
    };
    (0..since.len()).any(|at| {
        let chosen = lines_for_refusal(ctx, &since[at..]);
        let later = since.iter().copied().filter(|it| it.gave > since[at].gave && !is_around(it));
        (is_error(ctx.element(since[at].element)) || !chosen.is_empty())
            && leaves_rounds(ctx, payment, chosen, &Vec::from_iter(later))
    })
}

/// The event on the way to a branch that has caught a throw of the process, if the flow has gone back over every such throw.
pub(super) fn undone_throw(ctx: &Ctx<'_>, branch: LocalId) -> Option<ElementIndex> {
    let (state, cut_at) = (ctx.state(), ctx.state().account().cut_at());
    let mut own = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let waits_in_flow = |event: ElementIndex| {
        matches!(&ctx.element(event).kind, ElementKind::CatchEvent(catch)
            if catch.triggers.iter().any(|it| matches!(it, Trigger::Signal { .. })))
    };
    let caught = own.find(|it| {
        it.gave < cut_at
            && (waits_in_flow(it.element)
                || (!ctx.model.is_main(it.element) && refusals::catches_thrown(ctx, it.element)))
    })?;
    // Such an event catches only once, so a later throw speaks for the same branch.
    let until = if waits_in_flow(caught.element) { u64::MAX } else { caught.gave };
    let throws = |at: ElementIndex| {
        let mut all = interrupted::throws_of(ctx.element(at)).iter();
        all.any(|it| matches!(it, Throw::Signal { .. } | Throw::Escalation { .. }))
    };
    let standing = state.visits_that_stand();
    let is_undone = choices::all(ctx).any(|it| throws(it) && state.visits(it) > 0)
        && !standing.iter().any(|it| throws(it.1.element) && it.1.gave <= until);
    is_undone.then_some(caught.element)
}

/// A visit and the newer ones in the order of the flow, without those of other runs.
fn since<'c>(ctx: &'c Ctx<'_>, first: Spot) -> Vec<&'c Visit> {
    let (state, at) = (ctx.state(), first.visit(ctx.state()).gave);
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let newer = way.filter(|it| {
        it.visit(state).gave >= at && !way::are_of_other_runs(state, first.branch, it.branch)
    });
    newer.map(|it| it.visit(state)).collect()
}

/// The lines that the next choice has taken, if the first of these visits was refused.
fn lines_for_refusal<'v>(ctx: &Ctx<'_>, visits: &[&'v Visit]) -> &'v [FlowIndex] {
    let choice = visits.iter().find_map(|it| it.decision.as_ref());
    choice.filter(|_| is_refused(ctx, visits[0])).map_or(&[], |it| &it.flows)
}

fn is_refused(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let refuses = |there: &Ctx<'_>| {
        called::is_rejected(there)
            || there.state().decision_of(Instance::ROOT_BRANCH).is_some_and(is_refusal)
    };
    ctx.state().decision_at(visit).is_some_and(is_refusal)
        || visit.called.last().is_some_and(|it| called::inside(ctx, *it, refuses) == Some(true))
}

/// True if the round of a looped activity that has paid has ended with a refusal.
pub(super) fn has_ended_round(ctx: &Ctx<'_>, paid: Spot) -> bool {
    let mut newest = since(ctx, paid).into_iter().rev();
    newest
        .find(|it| it.done.is_some() || !it.called.is_empty())
        .is_some_and(|it| is_refused(ctx, it))
}

/// True if the lines lead from a task that pays back to it for a word, and not for a plain yes.
pub(super) fn is_word_for_one(ctx: &Ctx<'_>, task: ElementIndex, word: &str) -> bool {
    let definition = ctx.model.definition();
    let target = |it: &FlowIndex| definition.flow(*it).target;
    ctx.element(task).outgoing.iter().map(target).chain([task]).any(|at| {
        let lines = lines_for(ctx, at, word);
        !lines.is_empty()
            && lines != lines_for(ctx, at, APPROVE)
            && lines.iter().all(|it| !can_approve(definition, Point::In(target(it)), Some(task)))
    })
}

fn lines_for(ctx: &Ctx<'_>, at: ElementIndex, word: &str) -> Vec<FlowIndex> {
    let said = Variables::from([(DECISION.into(), word.into())]);
    let choice = route::choose(ctx, Instance::ROOT_BRANCH, at, &said).ok().flatten();
    choice.map_or(Vec::new(), |it| it.flows)
}

/// True if one of the `later` visits is on the first way to a payment, and no ordinary round leads there from the payment.
/// That takes no line for a refusal, such as the `chosen` ones, and meets no error.
fn leaves_rounds(
    ctx: &Ctx<'_>,
    payment: ElementIndex,
    chosen: &[FlowIndex],
    later: &[&Visit],
) -> bool {
    let definition = ctx.model.definition();
    let mut closed = chosen.to_vec();
    for at in ctx.model.choosing_by(DECISION) {
        let ordinary = lines_for(ctx, at, APPROVE);
        closed.extend(lines_for(ctx, at, REJECT).into_iter().filter(|it| !ordinary.contains(it)));
    }
    let is_open = |from: Point, to: Point| {
        let mut lines = closed.iter().map(|it| definition.flow(*it));
        !lines.any(|it| (Point::Out(it.source), Point::In(it.target)) == (from, to))
            && !is_error(ctx.element(to.element()))
    };
    let reach = |from: Option<Point>| {
        let (mut found, mut todo) = (BTreeSet::new(), Vec::from_iter(from));
        while let Some(at) = todo.pop() {
            if found.insert(at) && at != Point::In(payment) {
                todo.extend(at.next(definition).into_iter().filter(|it| is_open(at, *it)));
            }
        }
        found
    };
    let [first, round] = [definition.start.map(Point::In), Some(Point::Out(payment))].map(reach);
    later.iter().map(|it| Point::In(it.element)).any(|it| {
        first.contains(&it)
            && !round.contains(&it)
            && way::straight_on(definition, it).contains(&Point::In(payment))
    })
}

fn is_error(event: &Element) -> bool {
    matches!(&event.kind, ElementKind::BoundaryEvent { catch, .. }
        if catch.triggers.iter().any(|it| matches!(it, Trigger::Error(_))))
}
