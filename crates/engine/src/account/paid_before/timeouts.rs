//! What did not come in time may be the confirmation of a payment, or the approval for which a deputy then pays. So time
//! alone brings no further payment that the file could leave out.

use bpmn::{ElementIndex, ElementKind, Throw, Trigger};
use expr::Value;

use super::{children, is_thrown};
use crate::account::interrupted::throws_of;
use crate::account::{
    Point, by_people, called, can_approve, can_reach, choices, reach_until, rests, way,
};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::event::Automatic;
use crate::flow::join::is_join;
use crate::flow::signal::{is_interrupting, triggers};
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES, Visit};
use crate::key::Key;

/// The visits at which time has run out, if the step of another visit rests on that. Without one, all that a caller may
/// make anything of.
pub(super) fn before(ctx: &Ctx<'_>, to: Option<Spot>) -> Vec<Spot> {
    find(ctx, to, to.is_none())
}

/// `is_missed` is true if a caller's lines lack an answer.
fn find(ctx: &Ctx<'_>, to: Option<Spot>, is_missed: bool) -> Vec<Spot> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut way = way::current(definition, state, to.map(|it| it.branch));
    // An event may have handed a timeout on from another branch.
    let events = way.iter().map(|it| it.visit(state)).filter(|it| is_thrown(ctx, it.element));
    if let Some(until) = events.map(|it| it.gave).max() {
        let mut others = way::current(definition, state, None);
        others.retain(|it| it.visit(state).gave < until && !way.contains(it));
        way.append(&mut others);
    }
    way.retain(|it| to.is_none_or(|to| *it != to && it.visit(state).gave <= to.visit(state).gave));
    let step = to.map(|it| it.visit(state).element);
    let counts = |spot: &Spot| {
        let timeout = spot.visit(state);
        let later = way.iter().filter(|it| {
            let visit = it.visit(state);
            *it != spot
                && visit.gave >= timeout.gave
                && (visit.left == 0 || visit.left > timeout.gave)
                && !way::are_apart(definition, state, spot.branch, it.branch)
        });
        let later = Vec::from_iter(later.map(|it| it.visit(state)));
        let source = ctx.element(timeout.element);
        // A branch beside the wait goes on although that ends, and an event sub-process ends its scope.
        let may_be_answered = match is_interrupting(&source.kind) {
            true => !matches!(source.kind, ElementKind::StartEvent(_)),
            false => {
                to.is_none_or(|to| state.branches_around(to.branch).all(|it| it != spot.branch))
            }
        };
        let lacks_answer = is_missed || later.iter().any(|it| lacks_answer(ctx, it, step));
        ways_in_time(ctx, *spot, &later, lacks_answer).into_iter().any(|from| {
            let is_answered = |it: &&Visit| from == Some(Point::Out(it.element));
            from.is_none_or(|it| may_leave_out(ctx, it, step))
                && !(may_be_answered && (from.is_none() || later.iter().any(is_answered)))
                && (lacks_answer || !is_chosen(ctx, (timeout, from), &later, step))
        })
    };
    way.iter().copied().filter(|it| may_be_one(ctx, it.visit(state)) && counts(it)).collect()
}

/// True for a visit of a timer or a call, and for a task that its deadline has decided.
pub(super) fn may_be_one(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let kind = &ctx.element(visit.element).kind;
    is_timer(kind) || is_by_deadline(visit) || matches!(kind, ElementKind::CallActivity(_))
}

fn is_timer(kind: &ElementKind) -> bool {
    triggers(kind).iter().any(|it| matches!(it, Trigger::Timer(_)))
}

fn is_by_deadline(visit: &Visit) -> bool {
    visit.done.as_deref().is_some_and(|it| it.automatic == Some(Automatic::Deadline))
}

/// True if a timeout has not come before a visit on its own way.
pub(super) fn is_apart_from(ctx: &Ctx<'_>, timeout: Spot, other: Spot) -> bool {
    let state = ctx.state();
    timeout != other
        && (timeout.visit(state).gave > other.visit(state).gave
            || !way::current(ctx.model.definition(), state, Some(other.branch)).contains(&timeout))
}

/// The places from which the flow would have gone on if time had not run out at a visit. Empty if it has not, and None
/// for the process as a whole. A deadline that approves leaves nothing open, unless an answer is missing and nobody has approved since.
fn ways_in_time(
    ctx: &Ctx<'_>,
    spot: Spot,
    later: &[&Visit],
    lacks_answer: bool,
) -> Vec<Option<Point>> {
    let visit = spot.visit(ctx.state());
    let (at, source) = (visit.element, ctx.element(visit.element));
    let is_yes = visit.done.iter().all(|it| it.decision.as_deref().is_none_or(crate::is_yes));
    let is_open =
        || lacks_answer && !deputies(ctx, visit, later).any(|it| is_of_approvers(ctx, it));
    let is_late = is_by_deadline(visit) && (!is_yes || is_open());
    let is_late_there =
        |it| called::inside(ctx, it, |it| find(it, None, is_open()).is_empty()) == Some(false);
    if is_late || last_call(ctx, visit).is_some_and(is_late_there) {
        return vec![Some(Point::Out(at))];
    }
    match (&source.kind, source.parent) {
        _ if !is_timer(&source.kind) => Vec::new(),
        (ElementKind::BoundaryEvent { host, .. }, _) => vec![Some(Point::Out(*host))],
        (ElementKind::StartEvent(_), Some(own)) => vec![ctx.element(own).parent.map(Point::Out)],
        (ElementKind::CatchEvent(_), _) => rivals(ctx, spot, later).into_iter().map(Some).collect(),
        _ => Vec::new(),
    }
}

/// What could have come before a timer on the way: the other events of its gateway. Without a gateway it is only a pause,
/// unless nobody has approved since, and an event of a sub-process or an end beside it could have cut it off.
fn rivals(ctx: &Ctx<'_>, spot: Spot, later: &[&Visit]) -> Vec<Point> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let timer = spot.visit(state).element;
    let kind = |it: ElementIndex| &ctx.element(it).kind;
    let mut sources = ctx.element(timer).incoming.iter().map(|it| definition.flow(*it).source);
    if let Some(race) =
        sources.find(|it| matches!(kind(*it), ElementKind::EventBasedGateway { .. }))
    {
        return vec![Point::Out(race)];
    }
    if deputies(ctx, spot.visit(state), later).any(|it| is_of_approvers(ctx, it)) {
        return Vec::new();
    }
    let scopes = ctx.model.around(timer).skip(1);
    let events = scopes
        .flat_map(|it| ctx.element(it).boundary.iter().chain(ctx.model.event_starts(Some(it))));
    let is_from_outside = |it: &Trigger| {
        matches!(it, Trigger::Message(_) | Trigger::Signal { .. } | Trigger::Condition { .. })
    };
    let events = events.copied().filter(|it| {
        state.visits(*it) == 0
            && is_interrupting(kind(*it))
            && triggers(kind(*it)).iter().any(is_from_outside)
    });
    let regions =
        state.branches_around(spot.branch).map(|it| state.region(state.branch(it).region));
    let forks = regions.filter_map(|it| it.element).filter(|it| !is_around(ctx, *it, timer));
    let beside = reach_until(
        definition,
        forks.map(Point::Out),
        |it| matches!(it, Point::In(at) if at == timer || is_join(ctx.element(at))),
    );
    let cuts_off =
        |it: &Throw| matches!(it, Throw::Terminate | Throw::Error { .. } | Throw::Cancel);
    let ends = beside.into_iter().filter(
        |it| matches!(it, Point::In(at) if throws_of(ctx.element(*at)).iter().any(cuts_off)),
    );
    events.map(Point::In).chain(ends).collect()
}

/// True if a deputy has led to a step, or to the end, to which the flow could have come in time: by an approval, or by
/// something that lines have read.
fn is_chosen(
    ctx: &Ctx<'_>,
    (timeout, in_time): (&Visit, Option<Point>),
    later: &[&Visit],
    step: Option<ElementIndex>,
) -> bool {
    let definition = ctx.model.definition();
    let deputies = Vec::from_iter(deputies(ctx, timeout, later));
    if deputies.is_empty() {
        return false;
    }
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, timeout.gave, 0).into_iter();
    let theirs = changed.filter(|it| by_people::have_set(ctx, &it.name));
    let mut said = Vec::from_iter(theirs.flat_map(|it| ctx.model.made_of(&it.name)));
    said.extend([DECISION, DECISIONS].into_iter().chain(OUTCOME_VARIABLES).map(str::to_owned));
    let is_their_choice = |it: &&Visit| {
        it.decision.is_some()
            && choices::read_at(ctx, it.element).any(|name| said.iter().any(|it| **it == **name))
            && may_leave_out(ctx, Point::Out(it.element), step)
    };
    // An approver stands in for people, or has a choice. A missing confirmation is not theirs to approve.
    let has_people = |wait: Point| {
        choices::all(ctx)
            .any(|it| is_around(ctx, wait.element(), it) && choices::asks_people(ctx, it))
    };
    let has_approved = deputies.iter().any(|it| {
        is_of_approvers(ctx, it)
            && (in_time.is_some_and(has_people) || may_leave_out(ctx, Point::Out(it.element), step))
    });
    let outcome = |at: ElementIndex| match &ctx.element(at).kind {
        ElementKind::EndEvent(end) => Some(&end.outcome),
        _ => None,
    };
    let end = later.iter().filter(|it| outcome(it.element).is_some()).max_by_key(|it| it.gave);
    let is_goal = |at: ElementIndex| match step {
        Some(step) => at == step,
        None => end.is_none_or(|it| {
            it.element == at || (has_approved && outcome(it.element) == outcome(at))
        }),
    };
    let is_event = |it: Point| {
        it == Point::In(timeout.element)
            || matches!(ctx.element(it.element()).kind, ElementKind::BoundaryEvent { .. })
    };
    (step.is_none() || has_approved || later.iter().any(is_their_choice))
        && reach_until(definition, in_time, is_event).into_iter().any(|it| is_goal(it.element()))
}

/// True if a visit could have left a step out, and has taken its default line while a variable that its lines read had no
/// value, and they read no decision.
fn lacks_answer(ctx: &Ctx<'_>, visit: &Visit, step: Option<ElementIndex>) -> bool {
    let Some(choice) = &visit.decision else { return false };
    let read = || choices::read_at(ctx, visit.element);
    choice.flows.iter().all(|it| ctx.model.definition().flow(*it).condition.is_none())
        && read().all(|it| ![DECISION, DECISIONS].contains(&&**it))
        && read().any(|it| choice.inputs.get(it).is_none_or(|it| *it == Value::Null))
        && may_leave_out(ctx, Point::Out(visit.element), step)
}

fn may_leave_out(ctx: &Ctx<'_>, from: Point, step: Option<ElementIndex>) -> bool {
    step.is_none() || can_approve(ctx.model.definition(), from, step)
}

/// Those of the later visits to which the way of a timeout has led, and at which people have done more than pay.
fn deputies<'v>(
    ctx: &Ctx<'_>,
    timeout: &Visit,
    later: &[&'v Visit],
) -> impl Iterator<Item = &'v Visit> {
    let behind = can_reach(ctx.model.definition(), [Point::Out(timeout.element)], None);
    let is_asking = |ctx: &Ctx<'_>, at| choices::is_asking(ctx.element(at));
    later.iter().copied().filter(move |it| {
        behind.contains(&Point::In(it.element)) && has_decided(ctx, it, is_asking)
    })
}

fn is_of_approvers(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    has_decided(ctx, visit, choices::is_approver)
}

/// True if people have decided such a task at a visit, or in its call.
fn has_decided(ctx: &Ctx<'_>, visit: &Visit, is_such: fn(&Ctx<'_>, ElementIndex) -> bool) -> bool {
    let in_call = |there: &Ctx<'_>| {
        there.state().visits_that_stand().iter().any(|it| has_decided(there, it.1, is_such))
    };
    (!visit.decided.is_empty() && is_such(ctx, visit.element))
        || visit.called.iter().any(|it| called::inside(ctx, *it, in_call) == Some(true))
}

/// The newest instance that a visit has called, even if that still runs or has failed.
fn last_call(ctx: &Ctx<'_>, visit: &Visit) -> Option<Key> {
    children(ctx.state().effects().get((visit.element, visit.number))?).last().copied()
}

fn is_around(ctx: &Ctx<'_>, scope: ElementIndex, element: ElementIndex) -> bool {
    ctx.model.around(element).any(|it| it == scope)
}
