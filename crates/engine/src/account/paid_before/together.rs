//! Two payments are plainly meant as two if the file never makes one without the other. If it can leave the second out,
//! whatever decides that may stand for "the first has failed".

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Throw, Trigger};

use super::Purpose;
use crate::account::interrupted::throws_of;
use crate::account::{Point, reach_until, straight_on};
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
    let has_both = |fork| [first, second].iter().all(|it| always_comes(model, Some(fork), *it));
    let has_purpose = Purpose::of(model, first).is_other_than(&Purpose::of(model, second));
    first != second
        && (always_comes(model, Some(first), second)
            || (has_purpose && always_comes(model, None, second))
            || (is_certain && model.indices().filter(|it| is_fork(model, *it)).any(has_both)))
}

/// True if every way from an element, or from the start, comes to a step or to a rejected end.
pub(super) fn always_comes(model: &Model, from: Option<ElementIndex>, step: ElementIndex) -> bool {
    let definition = model.definition();
    let is_shared = |scope: &ElementIndex| model.around(from).any(|it| it == *scope);
    let mut entered = model.around(step).take_while(|it| !is_shared(it));
    if entered.any(|it| may_be_skipped(model, it)) || may_be_ended_beside(model, step) {
        return false;
    }
    let is_start = |it: &ElementIndex| {
        let element = definition.element(*it);
        element.parent.is_none() && matches!(element.kind, ElementKind::StartEvent(_))
    };
    let starts = model.indices().filter(|it| from.is_none() && is_start(it)).map(Point::In);
    let mut todo =
        Vec::from_iter(starts.chain(from.map(Point::Out)).chain(events_around(model, from)));
    let mut seen = BTreeSet::new();
    while let Some(point) = todo.pop() {
        let at = point.element();
        let is_refusal =
            matches!(&definition.element(at).kind, ElementKind::EndEvent(end) if end.rejected);
        if point == Point::In(step) || is_refusal || !seen.insert(point) {
            continue;
        }
        let mut next = point.next(definition);
        next.retain(|it| !matches!(it, Point::In(at) if is_aside(model, *at)));
        if point == Point::Out(at) && is_fork(model, at) {
            next.retain(|it| {
                matches!(definition.element(it.element()).kind, ElementKind::BoundaryEvent { .. })
                    || straight_on(definition, *it).contains(&Point::In(step))
            });
            next.extend(next.is_empty().then(|| point.next(definition)).into_iter().flatten());
        }
        if next.is_empty() {
            return false;
        }
        todo.extend(next);
    }
    !seen.is_empty()
}

/// True if something outside of a call can end it early.
pub(super) fn may_be_cut_off(model: &Model, call: ElementIndex) -> bool {
    events_around(model, Some(call)).next().is_some() || may_be_ended_beside(model, call)
}

/// The events from outside that can end what is around an element. Those of a call can come after its payment.
fn events_around(model: &Model, at: Option<ElementIndex>) -> impl Iterator<Item = Point> {
    let element = |it: ElementIndex| model.definition().element(it);
    let scopes = model.around(at).filter(move |it| {
        matches!(element(*it).kind, ElementKind::SubProcess { .. } | ElementKind::CallActivity(_))
    });
    let events =
        scopes.flat_map(move |it| element(it).boundary.iter().chain(model.event_starts(Some(it))));
    let is_from_outside = |it: &Trigger| {
        matches!(
            it,
            Trigger::Message(_)
                | Trigger::Signal { .. }
                | Trigger::Condition { .. }
                | Trigger::Timer(_)
        )
    };
    let events = events.chain(model.event_starts(None)).copied().filter(move |it| {
        let own = &element(*it).kind;
        let has_begun = || model.around(at).any(|scope| element(*it).parent == Some(scope));
        is_interrupting(own)
            && triggers(own).iter().any(is_from_outside)
            && !(matches!(own, ElementKind::StartEvent(_)) && has_begun())
    });
    events.map(Point::In)
}

/// True if another branch can come to an end that ends all, and has not waited for a step.
fn may_be_ended_beside(model: &Model, step: ElementIndex) -> bool {
    let definition = model.definition();
    let cuts_off = |at: ElementIndex| {
        let element = definition.element(at);
        let is_loud =
            |it: &Throw| matches!(it, Throw::Terminate | Throw::Error { .. } | Throw::Cancel);
        throws_of(element).iter().any(is_loud)
            && !matches!(&element.kind, ElementKind::EndEvent(end) if end.rejected)
    };
    if !model.indices().any(cuts_off) {
        return false;
    }
    let branches = model.indices().filter_map(|it| match is_aside(model, it) {
        true => Some(Point::In(it)),
        false => (branches_at(model, it).len() > 1).then_some(Point::Out(it)),
    });
    let behind = straight_on(definition, Point::In(step));
    let has_waited = |it: Point| {
        it == Point::In(step) || (behind.contains(&it) && is_join(definition.element(it.element())))
    };
    let branches = branches.filter(|it| !behind.contains(it));
    reach_until(definition, branches, has_waited).into_iter().any(|it| cuts_off(it.element()))
}

/// The places at which an element can begin branches that run together.
pub(crate) fn branches_at(model: &Model, at: ElementIndex) -> Vec<Point> {
    let (definition, element) = (model.definition(), model.definition().element(at));
    match &element.kind {
        ElementKind::BoundaryEvent { host, interrupting: false, .. } => {
            vec![Point::Out(at), Point::Out(*host)]
        }
        ElementKind::ExclusiveGateway | ElementKind::EventBasedGateway { .. } => Vec::new(),
        _ => {
            let lines = element.outgoing.iter().filter(|it| Some(**it) != element.default_flow);
            lines.map(|it| Point::In(definition.flow(*it).target)).collect()
        }
    }
}

/// True for an element that takes all of its several lines.
fn is_fork(model: &Model, at: ElementIndex) -> bool {
    let (definition, element) = (model.definition(), model.definition().element(at));
    let is_plain = || element.outgoing.iter().all(|it| definition.flow(*it).condition.is_none());
    element.outgoing.len() > 1
        && branches_at(model, at).len() == element.outgoing.len()
        && (element.kind == ElementKind::ParallelGateway || is_plain())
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
