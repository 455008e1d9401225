//! Behind a drawn line back, the tasks of the earlier round stay on the way. To go back to one of them would erase
//! the later round, and an approval of the earlier one would speak for a node that has objected since.

use std::collections::BTreeSet;

use bpmn::ElementIndex;

use super::target::Spot;
use crate::account::{Point, can_approve};
use crate::approval::lost_refusals::is_retracted;
use crate::instance::{Instance, Visit};
use crate::is_yes;
use crate::library::Library;
use crate::model::Model;

/// A node that was passed before a visit, has objected since, and need not be passed again from there.
pub(super) fn objector(
    library: &dyn Library,
    model: &Model,
    state: &Instance,
    spot: Spot,
) -> Option<ElementIndex> {
    let target = spot.visit(state);
    let mut visits = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
    visits
        .retain(|it| state.visits(it.element) > 1 && (it.done.is_some() || !it.called.is_empty()));
    let has_objected = |node: ElementIndex| {
        let newest = visits.iter().filter(|it| it.element == node).max_by_key(|it| it.gave);
        let newest = newest.filter(|it| it.gave > target.gave);
        let lost = state.lost_say_at(node).map(|it| it.1);
        match lost.filter(|at| *at > newest.map_or(target.gave, |it| it.gave)) {
            Some(at) => !has_lost_no_objection(state, node, at),
            None => newest.is_some_and(|it| objects(library, it)),
        }
    };
    let is_open = |node| state.activities().values().any(|it| it.element == node);
    let earlier = visits.iter().filter(|it| it.left > 0 && it.left <= target.gave);
    BTreeSet::from_iter(earlier.map(|it| it.element)).into_iter().find(|node| {
        *node != target.element
            && has_objected(*node)
            && !is_open(*node)
            && can_approve(model.definition(), Point::In(target.element), Some(*node))
    })
}

/// True for another word than yes, and for a call in which somebody has refused.
fn objects(library: &dyn Library, visit: &Visit) -> bool {
    let word = visit.done.as_ref().and_then(|it| it.decision.as_deref());
    let mut called = visit.called.iter().filter_map(|it| library.instance(*it));
    word.is_some_and(|it| !is_yes(it)) || called.any(|it| it.account().has_refusal())
}

/// True if a revision has undone only approvals of a node, or what their people have retracted.
fn has_lost_no_objection(state: &Instance, node: ElementIndex, at: u64) -> bool {
    let mut undone = state
        .decisions()
        .iter()
        .filter(|it| it.element == node && it.undone.as_ref().is_some_and(|it| it.revision >= at))
        .peekable();
    undone.peek().is_some()
        && undone.all(|it| is_retracted(it) || it.decision.as_deref().is_none_or(is_yes))
}
