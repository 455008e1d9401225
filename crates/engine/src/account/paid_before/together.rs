//! Two payments are plainly meant as two if the file never makes one without the other. If it can leave the second out,
//! whatever decides that may stand for "the first has failed".

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Throw, Trigger};

use super::Purpose;
use crate::account::beside::{branches_at, is_fork};
use crate::account::interrupted::throws_of;
use crate::account::{Point, can_reach, reach_until, straight_on, straight_to};
use crate::flow::join::is_join;
use crate::flow::signal::{is_interrupting, triggers};
use crate::model::Model;

/// True if one step always follows another. Side by side, both must always come, and so must the payment in the first
/// if that is a call. Behind a first step with a purpose of its own, it is enough that the second always comes.
pub(crate) fn go_together(
    model: &Model,
    (first, is_certain): (ElementIndex, bool),
    second: ElementIndex,
) -> bool {
    let are_side_by_side = || {
        let [one, other] = [first, second].map(|it| straight_to(model.definition(), it));
        let parts_them = |fork: &ElementIndex| {
            let branches = branches_at(model, *fork);
            branches.iter().any(|it| one.contains(it) && !other.contains(it))
                && branches.iter().any(|it| other.contains(it) && !one.contains(it))
        };
        let mut forks = model.indices().filter(|it| is_fork(model, *it)).filter(parts_them);
        forks.any(|fork| [first, second].iter().all(|it| always_comes(model, Some(fork), *it)))
    };
    let has_purpose = Purpose::of(model, first).is_other_than(&Purpose::of(model, second));
    first != second
        && (always_comes(model, Some(first), second)
            || (has_purpose && always_comes(model, None, second))
            || (is_certain && are_side_by_side()))
}

/// True if the flow comes from an element, or from the start, to a step, unless it comes to a rejected end.
pub(super) fn always_comes(model: &Model, from: Option<ElementIndex>, step: ElementIndex) -> bool {
    let definition = model.definition();
    let is_shared = |scope: &ElementIndex| model.is_inside(from, *scope);
    let mut entered = model.around(step).take_while(|it| !is_shared(it));
    if entered.any(|it| may_be_skipped(model, it)) || may_be_ended_beside(model, step) {
        return false;
    }
    let is_start = |it: &ElementIndex| {
        let element = definition.element(*it);
        element.parent.is_none() && matches!(element.kind, ElementKind::StartEvent(_))
    };
    let starts = model.indices().filter(|it| from.is_none() && is_start(it)).map(Point::In);
    let mut todo = Vec::from_iter(starts.chain(from.map(Point::Out)));
    let (mut seen, ways) = (BTreeSet::new(), straight_to(definition, step));
    if todo.iter().all(|it| !ways.contains(it)) {
        return false;
    }
    todo.extend(events_around(model, from));
    while let Some(point) = todo.pop() {
        let at = point.element();
        let is_refusal =
            matches!(&definition.element(at).kind, ElementKind::EndEvent(end) if end.rejected);
        if !seen.insert(point) || point == Point::In(step) || is_refusal {
            continue;
        }
        let is_round_without = || {
            from.map(Point::In) == Some(point)
                && can_reach(definition, [Point::Out(step)], None).contains(&point)
        };
        if may_wait_for_branch(model, at) || is_round_without() {
            return false;
        }
        let mut next = point.next(definition);
        next.retain(|it| !matches!(it, Point::In(at) if is_aside(model, *at)));
        // The other branches of a fork change nothing.
        if point == Point::Out(at) && ways.contains(&point) && is_fork(model, at) {
            let branches = branches_at(model, at);
            next.retain(|it| ways.contains(it) || !branches.contains(it));
        }
        if next.is_empty() {
            return false;
        }
        todo.extend(next);
    }
    true
}

/// True for an event on the way that the process itself may set off, or not.
fn may_wait_for_branch(model: &Model, at: ElementIndex) -> bool {
    let definition = model.definition();
    let ElementKind::CatchEvent(catch) = &definition.element(at).kind else { return false };
    let mut throws = definition.elements.iter().flat_map(throws_of);
    catch.triggers.iter().any(|it| match it {
        Trigger::Signal { .. } => throws.any(|it| matches!(it, Throw::Signal { .. })),
        _ => matches!(it, Trigger::Condition { .. }),
    })
}

/// True if something outside of a call can end it early. An error comes from inside.
pub(super) fn may_be_cut_off(model: &Model, call: ElementIndex) -> bool {
    let is_outside = |it: Point| !is_error(model, it.element());
    events_around(model, Some(call)).any(is_outside) || may_be_ended_beside(model, call)
}

fn is_error(model: &Model, event: ElementIndex) -> bool {
    let kind = &model.definition().element(event).kind;
    triggers(kind).iter().all(|it| matches!(it, Trigger::Error(_)))
}

/// The events that can end what is around an element. Those of a call can come after its payment, but its error says
/// that it has failed.
fn events_around(model: &Model, at: Option<ElementIndex>) -> impl Iterator<Item = Point> {
    let element = |it: ElementIndex| model.definition().element(it);
    let of_scopes = model.around(at).flat_map(move |scope| {
        let counts = move |event: &&ElementIndex| match element(scope).kind {
            ElementKind::SubProcess { .. } => true,
            ElementKind::CallActivity(_) => !is_error(model, **event),
            _ => false,
        };
        element(scope).boundary.iter().filter(counts).chain(model.event_starts(Some(scope)))
    });
    let events = of_scopes.chain(model.event_starts(None)).copied().filter(move |it| {
        let own = &element(*it).kind;
        let has_begun = || model.around(at).any(|scope| element(*it).parent == Some(scope));
        is_interrupting(own)
            && !triggers(own).contains(&Trigger::Compensation)
            && !(matches!(own, ElementKind::StartEvent(_)) && has_begun())
    });
    events.map(Point::In)
}

/// True if another branch can end what is around a step while the flow is on its way there.
fn may_be_ended_beside(model: &Model, step: ElementIndex) -> bool {
    let definition = model.definition();
    let is_around = |scope: ElementIndex| model.is_inside(step, scope);
    let cuts_off = |at: ElementIndex| {
        let element = definition.element(at);
        let is_loud = |it: &Throw| match it {
            Throw::Terminate => element.parent.is_none_or(is_around),
            _ => matches!(it, Throw::Error { .. } | Throw::Escalation { .. } | Throw::Cancel),
        };
        throws_of(element).iter().any(is_loud)
            && !matches!(&element.kind, ElementKind::EndEvent(end) if end.rejected)
    };
    if !model.indices().any(cuts_off) {
        return false;
    }
    let (before, behind) =
        (straight_to(definition, step), straight_on(definition, Point::In(step)));
    let branches = model.indices().filter_map(|it| match is_aside(model, it) {
        true => Some(Point::In(it)),
        false => (branches_at(model, it).len() > 1).then_some(Point::Out(it)),
    });
    // Branches become one again at a join that waits for all, and at the end of their sub-process.
    let is_one_again = |it: Point| {
        let element = definition.element(it.element());
        let waits = match (it, &element.kind) {
            (Point::Out(_), ElementKind::SubProcess { .. }) => true,
            (Point::In(_), ElementKind::ParallelGateway | ElementKind::InclusiveGateway) => {
                is_join(element)
            }
            _ => false,
        };
        waits && (before.contains(&it) || behind.contains(&it))
    };
    let branches = branches.filter(|it| !behind.contains(it));
    let beside = reach_until(definition, branches, |it| it == Point::In(step) || is_one_again(it));
    beside.into_iter().any(|it| cuts_off(it.element()))
}

/// True for an element that begins a branch beside the flow, or undoes work.
fn is_aside(model: &Model, at: ElementIndex) -> bool {
    let element = model.definition().element(at);
    let start = || model.start_of_event_sub_process(at);
    matches!(element.kind, ElementKind::BoundaryEvent { interrupting: false, .. })
        || element.extras().is_for_compensation
        || (element.is_event_sub_process()
            && start().is_some_and(|it| !is_interrupting(&model.definition().element(it).kind)))
}

/// True for an activity that the flow can pass without any work.
fn may_be_skipped(model: &Model, at: ElementIndex) -> bool {
    let element = model.definition().element(at);
    element.extras().skip.is_some()
        || element.extras().repeat.is_some()
        || matches!(&element.kind, ElementKind::UserTask(task) if task.rules().auto_skip.is_some())
}
