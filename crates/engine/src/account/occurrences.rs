//! A non-interrupting event can happen many times. What is decided behind it replaces an earlier time only if the same
//! people decide, and no refusal is on its way to a rejected end.

use bpmn::{Definition, ElementKind};

use super::{Point, can_approve};
use crate::instance::{Instance, Visit};
use crate::is_refusal;
use crate::key::LocalId;

/// Visits of one element replace each other if this is the same.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Occurrence<'s> {
    /// The people who have first decided behind the event. Nobody in the flow itself.
    By(&'s [String]),
    /// The branch that the event has started.
    Refused(LocalId),
}

impl<'s> Occurrence<'s> {
    pub(super) fn of(definition: &Definition, state: &'s Instance, branch: LocalId) -> Self {
        let is_of_event = |id: &LocalId| {
            let (branch, is_sub) = (state.branch(*id), |it: &Visit| {
                definition.element(it.element).is_event_sub_process()
            });
            branch.beside.is_some() || branch.path.first().is_some_and(is_sub)
        };
        let Some(event) = state.branches_around(branch).find(is_of_event) else {
            return Self::By(&[]);
        };
        let own = &state.branch(event).path;
        let inside = state.visits_in(own.iter().filter_map(|it| it.region).collect());
        let visits = own.iter().chain(inside.iter().map(|it| it.1));
        let is_lost = |it: &Visit| {
            !matches!(definition.element(it.element).kind, ElementKind::SubProcess { .. })
                && !can_approve(definition, Point::In(it.element), None)
        };
        if visits.clone().any(|it| state.decision_at(it).is_some_and(is_refusal))
            && visits.clone().any(is_lost)
        {
            return Self::Refused(event);
        }
        let first = visits.filter_map(|it| it.done.as_deref()).min_by_key(|it| it.revision);
        Self::By(first.map_or(&[], |it| &it.handlers))
    }
}
