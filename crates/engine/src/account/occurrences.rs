//! A non-interrupting event can happen many times. What is decided behind it replaces an earlier time, but not the
//! refusal of another person, nor one that is on its way to a rejected end.

use bpmn::{Definition, ElementKind};

use super::{Point, can_approve};
use crate::instance::{Instance, Visit};
use crate::is_refusal;
use crate::key::LocalId;

/// The branch that such an event has started around a branch, if it has such a refusal.
pub(super) fn refused(
    definition: &Definition,
    state: &Instance,
    branch: LocalId,
) -> Option<LocalId> {
    if !state.account().has_refusal() {
        return None;
    }
    let event = state.branches_around(branch).find(|it| is_of_event(definition, state, *it))?;
    let own = &state.branch(event).path;
    let inside = state.visits_in(own.iter().filter_map(|it| it.region).collect());
    let mut visits = own.iter().chain(inside.iter().map(|it| it.1));
    let refusal = visits.clone().rfind(|it| state.decision_at(it).is_some_and(is_refusal))?;
    let is_lost = |it: &Visit| {
        !matches!(definition.element(it.element).kind, ElementKind::SubProcess { .. })
            && !can_approve(definition, Point::In(it.element), None)
    };
    let answers = |(_, it): &(LocalId, &Visit)| {
        let has_spoken = |person: &String| it.decided.iter().any(|it| it.operator == *person);
        let mut against =
            refusal.decided.iter().filter(|it| it.decision.as_deref().is_some_and(is_refusal));
        it.element == refusal.element
            && it.gave > refusal.gave
            && against.all(|it| has_spoken(&it.operator))
    };
    (visits.any(is_lost) || !state.visits_that_stand().iter().any(answers)).then_some(event)
}

fn is_of_event(definition: &Definition, state: &Instance, branch: LocalId) -> bool {
    let starts_beside = |sub: &Visit| {
        definition.elements.iter().any(|it| {
            it.parent == Some(sub.element)
                && matches!(&it.kind, ElementKind::StartEvent(start) if !start.interrupting)
        })
    };
    let (branch, is_sub) =
        (state.branch(branch), |it: &&Visit| definition.element(it.element).is_event_sub_process());
    branch.beside.is_some() || branch.path.first().filter(is_sub).is_some_and(starts_beside)
}
