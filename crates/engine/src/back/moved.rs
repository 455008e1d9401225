//! After a move of an administrator, an earlier visit on the path may lie later in the file. To go back there would
//! lead forward, past the node that the flow was moved to.

use bpmn::{ElementIndex, ElementKind};

use super::target::Spot;
use crate::account::{Point, still_to_come};
use crate::instance::Instance;
use crate::model::Model;

/// The node of a visit, if people decide there and the flow has come to it by a move instead of a line.
pub(super) fn target_at(model: &Model, state: &Instance, spot: Spot) -> Option<ElementIndex> {
    let (definition, visit) = (model.definition(), spot.visit(state));
    state.account().came_back_at(visit)?;
    let decides = matches!(
        definition.element(visit.element).kind,
        ElementKind::UserTask(_) | ElementKind::CallActivity(_) | ElementKind::SubProcess { .. }
    );
    let before = spot.index.checked_sub(1).map(|index| Spot { index, ..spot }.visit(state));
    let follows = before.is_some_and(|it| {
        Point::Out(it.element).next(definition).contains(&Point::In(visit.element))
    });
    (decides && !follows).then_some(visit.element)
}

/// One of these nodes that the flow does not come to from an element.
pub(super) fn led_past(
    model: &Model,
    from: ElementIndex,
    nodes: &[ElementIndex],
) -> Option<ElementIndex> {
    nodes.first()?;
    let ahead = still_to_come(model.definition(), &[Point::In(from)]);
    nodes.iter().copied().find(|it| !ahead.contains(it))
}
