//! Lines lead to a payment again for the next instalment, or because something has gone wrong. This tells which.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, FlowIndex, Throw, Trigger};

use crate::account::{
    Point, called, can_approve, can_reach, choices, elsewhere, interrupted, refusals, way,
};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::flow::{route, signal};
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES, Occasion, Visit};
use crate::key::LocalId;
use crate::{APPROVE, REJECT, is_refusal, model};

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
        taken.iter().any(|it| definition.flow(*it).rework)
            || turns(ctx, payment, &since[at..]).into_iter().any(|it| is_own_way(it, at))
    };
    let mut behind =
        since.iter().enumerate().filter(|it| !before.contains(&Point::Out(it.1.element)));
    let mut around = way::outwards(ctx.state(), paid).skip(1);
    around.any(|it| interrupted::event_behind(ctx, it).is_some()) || behind.any(is_setback)
}

/// Where the ways begin that the flow has taken because the first of these visits was refused or has met an error: at the
/// next choice, at an event around it, and at each later choice that names a refusal or reads a result of its own way. Once
/// the step is tried again, only the first of these counts.
fn turns(ctx: &Ctx<'_>, payment: ElementIndex, visits: &[&Visit]) -> Vec<ElementIndex> {
    let (definition, first) = (ctx.model.definition(), visits[0]);
    let target = |it: &FlowIndex| definition.flow(*it).target;
    let error = Some(first.element).filter(|it| is_error(ctx.element(*it)));
    let mut found = Vec::from_iter(lines_for_refusal(ctx, visits).iter().map(target).chain(error));
    let is_refused = is_refused(ctx, first);
    let is_again = |it: &&Visit| {
        it.element == first.element || ctx.element(it.element).boundary.contains(&first.element)
    };
    let later = &visits[1..];
    if !(is_refused || error.is_some() || in_call(ctx, first, has_ended_by_error))
        || later.iter().any(is_again)
    {
        return found;
    }
    let ordinary = found.first().map(|it| can_reach(definition, [Point::Out(payment)], Some(*it)));
    let is_own =
        |it: &Visit| ordinary.as_ref().is_some_and(|all| !all.contains(&Point::Out(it.element)));
    let tells = |name: &Arc<str>| {
        (!first.called.is_empty() && OUTCOME_VARIABLES.contains(&&**name))
            || later.iter().any(|it| {
                is_own(it) && model::results(ctx.element(it.element)).any(|it| it == &**name)
            })
    };
    let is_for_refusal = |line: &FlowIndex| {
        let condition = definition.flow(*line).condition.as_ref();
        is_refused && condition.is_some_and(|it| ctx.model.program(it).texts().any(is_refusal))
    };
    let is_around = |event: ElementIndex| {
        elsewhere::is_set_off_by_flow(ctx, event)
            && ctx.model.around(first.element).any(|it| ctx.element(it).boundary.contains(&event))
    };
    for visit in later {
        let reads_it = choices::read_at(ctx, visit.element).any(tells);
        let taken = visit.decision.iter().flat_map(|it| &it.flows);
        found.extend(taken.filter(|it| reads_it || is_for_refusal(it)).map(target));
    }
    found.extend(later.iter().map(|it| it.element).filter(|it| is_around(*it)));
    found
}

/// True if only an error leads to an end that an instance has reached.
fn has_ended_by_error(ctx: &Ctx<'_>) -> bool {
    let definition = ctx.model.definition();
    let ordinary = way::reach_until(definition, definition.start.map(Point::In), |it| {
        is_error(ctx.element(it.element()))
    });
    ctx.state().visits_that_stand().iter().any(|(_, it)| {
        let end = ctx.element(it.element);
        matches!(end.kind, ElementKind::EndEvent(_))
            && end.parent.is_none()
            && !ordinary.contains(&Point::In(it.element))
    })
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

/// The event on the way to a branch that the process itself has caused, if the flow has gone back over that.
pub(super) fn undone_throw(ctx: &Ctx<'_>, branch: LocalId) -> Option<ElementIndex> {
    let (state, cut_at) = (ctx.state(), ctx.state().account().cut_at());
    let own = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let mut earlier = own.filter(|it| it.gave < cut_at);
    earlier
        .find(|it| has_lost_throw(ctx, it) || has_lost_value(ctx, branch, it))
        .map(|it| it.element)
}

fn has_lost_throw(ctx: &Ctx<'_>, caught: &Visit) -> bool {
    let until = match ctx.element(caught.element).kind {
        // Such an event catches only once, so a later throw speaks for the same branch.
        ElementKind::CatchEvent(_) => u64::MAX,
        _ if ctx.model.is_main(caught.element) => return false,
        _ if refusals::catches_thrown(ctx, caught.element) => caught.gave,
        _ => return false,
    };
    let throws = |at: ElementIndex| {
        let mut all = interrupted::throws_of(ctx.element(at)).iter();
        all.any(|it| matches!(it, Throw::Signal { .. } | Throw::Escalation { .. }))
            && choices::set_off_by(ctx, at).contains(&caught.element)
    };
    let stands = |it: &Visit| throws(it.element) && it.gave <= until;
    choices::all(ctx).any(|it| ctx.state().visits(it) > 0 && throws(it))
        && !ctx.state().visits_that_stand().iter().any(|it| stands(it.1))
}

/// True for a conditional event that no longer holds since the engine has taken back a value.
fn has_lost_value(ctx: &Ctx<'_>, branch: LocalId, caught: &Visit) -> bool {
    let Some((condition, _)) = ctx.model.condition_of(caught.element, 0) else { return false };
    let changes = ctx.state().account().changes_since(caught.gave);
    let mut taken_back =
        changes.filter(|it| it.occasion == Occasion::Undo).flat_map(|it| &it.before);
    taken_back.any(|it| ctx.model.read_by(condition).any(|name| *name == it.0))
        && evaluate::watched(ctx, branch, condition) != Ok(true)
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
    ctx.state().decision_at(visit).is_some_and(is_refusal) || in_call(ctx, visit, refuses)
}

/// Asks the last instance that a visit has called, even if an event has broken that off.
fn in_call(ctx: &Ctx<'_>, visit: &Visit, ask: impl FnOnce(&Ctx<'_>) -> bool) -> bool {
    let broken_off = ctx.state().account().broken_off(visit).map(|it| it.child);
    let child = broken_off.into_iter().chain(visit.called.last().copied()).next();
    child.and_then(|it| called::inside(ctx, it, ask)) == Some(true)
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
    signal::triggers(&event.kind).iter().any(|it| matches!(it, Trigger::Error(_)))
}
