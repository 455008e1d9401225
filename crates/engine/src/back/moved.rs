//! After a move of an administrator, an earlier visit on the path may lie later in the file. To go back there would
//! lead forward, past the node that the flow was moved to.

use bpmn::{ElementIndex, ElementKind};

use super::target::Spot;
use crate::account::{Point, can_approve, still_to_come};
use crate::instance::Instance;
use crate::model::Model;

/// The node of a visit, if people decide there and the flow has come to it by a move instead of a line.
pub(super) fn target_at(model: &Model, state: &Instance, spot: Spot) -> Option<ElementIndex> {
    let (definition, visit) = (model.definition(), spot.visit(state));
    state.account().came_back_at(visit)?;
    let before = spot.index.checked_sub(1).map(|index| Spot { index, ..spot }.visit(state));
    let follows = before.is_some_and(|it| {
        Point::Out(it.element).next(definition).contains(&Point::In(visit.element))
    });
    (decides(model, visit.element) && !follows).then_some(visit.element)
}

fn decides(model: &Model, node: ElementIndex) -> bool {
    matches!(
        model.definition().element(node).kind,
        ElementKind::UserTask(_) | ElementKind::CallActivity(_) | ElementKind::SubProcess { .. }
    )
}

/// The node of a visit, if people decide there, no line has chosen it, and the way from an element can leave it out.
pub(super) fn left_out_from(
    model: &Model,
    state: &Instance,
    from: ElementIndex,
    spot: Spot,
) -> Option<ElementIndex> {
    let (definition, visit) = (model.definition(), spot.visit(state));
    state.account().came_back_at(visit).filter(|_| decides(model, visit.element))?;
    let node = visit.element;
    (!was_chosen(model, state, spot) && can_approve(definition, Point::In(from), Some(node)))
        .then_some(node)
}

/// True if the way so far leads to a visit, even if the flow has come back to it.
fn was_chosen(model: &Model, state: &Instance, spot: Spot) -> bool {
    let (definition, node) = (model.definition(), spot.visit(state).element);
    let region = state.branch(spot.branch).region;
    let before = match (spot.index.checked_sub(1), state.region(region).parent) {
        (Some(index), _) => state.branch(spot.branch).path.get(index),
        (None, Some(parent)) => state.branch(parent).path.get(state.passed_before(region)),
        (None, None) => None,
    };
    before.is_none_or(|before| {
        let source = definition.element(before.element);
        let flows = before.decision.as_ref().map_or(&source.outgoing, |it| &it.flows);
        before.element == node || flows.iter().any(|it| definition.flow(*it).target == node)
    })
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
