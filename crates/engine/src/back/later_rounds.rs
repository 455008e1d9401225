//! Behind a drawn line back, the tasks of the earlier round stay on the way. To go back to one of them erases the
//! later round, with whatever has kept that from coming as far. Nobody needs to know what that was.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::ElementIndex;

use super::target::Spot;
use crate::account::{Point, can_approve, is_decision, straight_on, tokens};
use crate::approval::lost_refusals::is_retracted;
use crate::instance::{ActivityState, Instance, Visit};
use crate::is_yes;
use crate::model::Model;

/// A task or call that is drawn before the node of a visit, and that has held the request back in a later round.
pub(super) fn holding_back(model: &Model, state: &Instance, spot: Spot) -> Option<ElementIndex> {
    let (definition, target) = (model.definition(), spot.visit(state));
    let later = later_visits(state, spot);
    later.keys().find(|it| state.visits(**it) > 1)?;
    let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
    let goes_on_from = |node| {
        let behind = straight_on(definition, Point::Out(node));
        let is_end =
            |it: &Point| it.next(definition).is_empty() && can_approve(definition, *it, None);
        let mut own = places.iter().filter(|it| behind.contains(it));
        places.is_empty() || own.any(|it| straight_on(definition, *it).iter().any(is_end))
    };
    let is_before =
        |node| straight_on(definition, Point::Out(node)).contains(&Point::In(target.element));
    let holds_back = |node: ElementIndex| {
        let lost_at = lost_at(state, node);
        match later.get(&node).map(Vec::as_slice) {
            Some([earlier @ .., last]) if is_open(state, last) => {
                !earlier.is_empty() || lost_at > target.gave || has_begun(state, last)
            }
            Some([.., last]) if last.gave > lost_at => {
                let word = last.done.as_ref().and_then(|it| it.decision.as_deref());
                word.is_some_and(|it| !is_yes(it)) || !goes_on_from(node)
            }
            _ => lost_at > target.gave,
        }
    };
    later.keys().find(|it| is_before(**it))?;
    let nodes = BTreeSet::from_iter(later.keys().copied().chain(state.lost_says().map(|it| it.0)));
    let mut nodes = nodes.into_iter().filter(|it| is_decision(definition.element(*it)));
    nodes.rfind(|it| is_before(*it) && holds_back(*it))
}

/// The visits that the way has passed behind one, by element, but for those of other runs.
fn later_visits(state: &Instance, spot: Spot) -> BTreeMap<ElementIndex, Vec<&Visit>> {
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let mut found: BTreeMap<_, Vec<_>> = BTreeMap::new();
    for later in way.skip_while(|it| *it != spot) {
        let visit = later.visit(state);
        if visit.gave > spot.visit(state).gave
            && !state.is_of_another_run(later.branch, spot.branch)
        {
            found.entry(visit.element).or_default().push(visit);
        }
    }
    found
}

/// When a node last returned the request or had its decision undone. 0 if its people have retracted that themselves.
fn lost_at(state: &Instance, node: ElementIndex) -> u64 {
    let at = state.lost_say_at(node).map_or(0, |it| it.1);
    let last = state.decisions().iter().rfind(|it| it.element == node);
    let undone = last.filter(|it| is_retracted(it)).and_then(|it| it.undone.as_ref());
    if undone.is_some_and(|it| it.revision >= at) { 0 } else { at }
}

fn is_open(state: &Instance, visit: &Visit) -> bool {
    state.activities().values().any(|it| (it.element, it.visit) == (visit.element, visit.number))
}

/// True for an open task or call in which somebody has decided.
fn has_begun(state: &Instance, visit: &Visit) -> bool {
    state.activities().iter().filter(|it| it.1.element == visit.element).any(|(id, open)| {
        matches!(&open.state, ActivityState::Call(call) if call.worked)
            || (state.task(*id).is_some() && !state.votes_of(*id).is_empty())
    })
}
