//! What did not come in time may be the confirmation of a payment, or the approval for which a deputy then pays. So time
//! alone brings no further payment that the file could leave out.

use bpmn::{Element, ElementIndex, ElementKind, Throw, Trigger};

use crate::account::interrupted::throws_of;
use crate::account::{Point, called, can_approve, can_reach, choices, reach_until, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::event::Automatic;
use crate::flow::join::is_join;
use crate::flow::signal::{is_interrupting, triggers};
use crate::instance::{DECISION, Visit};
use crate::key::LocalId;

/// The revision of the last timeout that the step of a branch rests on. Without a branch, that of the end, behind which
/// a caller may do anything.
pub(super) fn newest(ctx: &Ctx<'_>, to: Option<LocalId>) -> Option<u64> {
    let state = ctx.state();
    let step = to.and_then(|it| state.branch(it).path.last()).map(|it| it.element);
    let way = way::current(ctx.model.definition(), state, to);
    let counts = |spot: &&Spot| {
        let timeout = spot.visit(state);
        let later = way.iter().map(|it| it.visit(state)).filter(|it| {
            !std::ptr::eq(*it, timeout)
                && it.gave >= timeout.gave
                && (it.left == 0 || it.left > timeout.gave)
        });
        let later = Vec::from_iter(later);
        // The end of an event sub-process is also that of its scope, so nobody has waited again.
        let is_start = matches!(ctx.element(timeout.element).kind, ElementKind::StartEvent(_));
        ways_in_time(ctx, **spot, step).into_iter().any(|from| {
            let is_awaited_again =
                !is_start && later.iter().any(|it| from == Some(Point::Out(it.element)));
            from.is_none_or(|it| may_leave_out(ctx, it, step))
                && !is_awaited_again
                && !is_chosen(ctx, (timeout, from), &later, step)
        })
    };
    way.iter().filter(counts).map(|it| it.visit(state).gave).max()
}

/// True if one of two payments is a deputy's, to whom a timer has led beside the way to the other.
pub(super) fn has_deputy(ctx: &Ctx<'_>, one: Spot, other: Spot) -> bool {
    let state = ctx.state();
    let way = |to: Spot| {
        Vec::from_iter(state.branches_around(to.branch).flat_map(|it| &state.branch(it).path))
    };
    let is_of_deputy = |own: Spot, other: Spot| {
        let (visits, paid) = (way(own), other.visit(state));
        let is_beside = |timer: &Visit| match ctx.element(timer.element).kind {
            ElementKind::BoundaryEvent { host, .. } => {
                can_reach(ctx.model.definition(), [Point::In(host)], Some(timer.element))
                    .contains(&Point::In(paid.element))
            }
            _ => true,
        };
        visits.iter().any(|timer| {
            is_timer(ctx.element(timer.element))
                && !is_interrupting(&ctx.element(timer.element).kind)
                && paid.gave > timer.gave
                && way(other).iter().all(|it| !std::ptr::eq(*it, *timer))
                && visits.iter().any(|it| it.gave > timer.gave && is_of_people(ctx, it))
                && is_beside(timer)
        })
    };
    is_of_deputy(one, other) || is_of_deputy(other, one)
}

/// The places from which the flow would have gone on if time had not run out at a visit. Empty if it has not, and None
/// for the process as a whole.
fn ways_in_time(ctx: &Ctx<'_>, spot: Spot, step: Option<ElementIndex>) -> Vec<Option<Point>> {
    let visit = spot.visit(ctx.state());
    let (at, source) = (visit.element, ctx.element(visit.element));
    let is_late = visit.done.as_deref().is_some_and(|it| {
        it.automatic == Some(Automatic::Deadline)
            && !it.decision.as_deref().is_none_or(crate::is_yes)
    });
    let is_late_there = |it| called::inside(ctx, it, |it| newest(it, None)).flatten().is_some();
    if is_late || visit.called.last().copied().is_some_and(is_late_there) {
        return vec![Some(Point::Out(at))];
    }
    match (&source.kind, source.parent) {
        _ if !is_timer(source) => Vec::new(),
        (ElementKind::BoundaryEvent { host, .. }, _) => vec![Some(Point::Out(*host))],
        (ElementKind::StartEvent(_), Some(own)) => {
            let is_inside = step.is_some_and(|it| ctx.model.around(it).any(|it| it == own));
            let scope = ctx.element(own).parent.map(Point::Out);
            Vec::from_iter((is_interrupting(&source.kind) || is_inside).then_some(scope))
        }
        (ElementKind::CatchEvent(_), _) => rivals(ctx, spot).into_iter().map(Some).collect(),
        _ => Vec::new(),
    }
}

/// What could have come before a timer on the way: the other events of its gateway, an event that ends something around
/// it, and a terminate end beside it. Without these, it is only a pause.
fn rivals(ctx: &Ctx<'_>, spot: Spot) -> Vec<Point> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let timer = spot.visit(state).element;
    let kind = |it: ElementIndex| &ctx.element(it).kind;
    let sources = ctx.element(timer).incoming.iter().map(|it| definition.flow(*it).source);
    let races = sources.filter(|it| matches!(kind(*it), ElementKind::EventBasedGateway { .. }));
    let around = Vec::from_iter(ctx.model.around(timer));
    let starts = around.iter().flat_map(|it| ctx.model.event_starts(ctx.element(*it).parent));
    let starts =
        starts.filter(|it| ctx.element(**it).parent.is_none_or(|it| !around.contains(&it)));
    let is_from_outside = |it: &Trigger| {
        matches!(it, Trigger::Message(_) | Trigger::Signal { .. } | Trigger::Condition { .. })
    };
    let events = around.iter().flat_map(|it| &ctx.element(*it).boundary).chain(starts).copied();
    let events = events
        .filter(|it| is_interrupting(kind(*it)) && triggers(kind(*it)).iter().any(is_from_outside));
    let regions =
        state.branches_around(spot.branch).map(|it| state.region(state.branch(it).region));
    let forks = regions.filter_map(|it| it.element).filter(|it| !around.contains(it));
    let beside = reach_until(
        definition,
        forks.map(Point::Out),
        |it| matches!(it, Point::In(at) if at == timer || is_join(ctx.element(at))),
    );
    let ends = beside.into_iter().filter(
        |it| matches!(it, Point::In(at) if throws_of(ctx.element(*at)).contains(&Throw::Terminate)),
    );
    races.map(Point::Out).chain(events.map(Point::In)).chain(ends).collect()
}

/// True if a deputy has led to a step to which the flow could have come in time: by an approval or a choice, and no line
/// has read only what was there before.
fn is_chosen(
    ctx: &Ctx<'_>,
    (timeout, in_time): (&Visit, Option<Point>),
    later: &[&Visit],
    step: Option<ElementIndex>,
) -> bool {
    let has_choice = |it: &Visit| may_leave_out(ctx, Point::Out(it.element), step);
    let is_deputy = |it: &&Visit| {
        is_of_people(ctx, it) && (choices::is_approver(ctx, it.element) || has_choice(it))
    };
    let is_old = |name: &str| {
        ![DECISION, DECISIONS].contains(&name) && ctx.state().changed_at(name) <= timeout.gave
    };
    let lacks_answer = |it: &&Visit| {
        let mut read = choices::read_at(ctx, it.element).peekable();
        it.decision.is_some()
            && read.peek().is_some()
            && read.all(|it| is_old(it))
            && has_choice(it)
    };
    let comes_in_time = |step| {
        let is_event = |it: Point| {
            it == Point::In(timeout.element)
                || matches!(ctx.element(it.element()).kind, ElementKind::BoundaryEvent { .. })
        };
        reach_until(ctx.model.definition(), in_time, is_event).contains(&Point::In(step))
    };
    later.iter().any(is_deputy) && !later.iter().any(lacks_answer) && step.is_none_or(comes_in_time)
}

fn may_leave_out(ctx: &Ctx<'_>, from: Point, step: Option<ElementIndex>) -> bool {
    step.is_none() || can_approve(ctx.model.definition(), from, step)
}

/// True if people have decided at a visit, or may have in its call.
fn is_of_people(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    (!visit.decided.is_empty() || !visit.called.is_empty())
        && choices::asks_people(ctx, visit.element)
}

fn is_timer(event: &Element) -> bool {
    triggers(&event.kind).iter().any(|it| matches!(it, Trigger::Timer(_)))
}
