//! Behind a drawn line back, the tasks of the earlier round stay on the way. To go back to one of them erases the
//! later round, with whatever has kept that from coming as far. Nobody needs to know what that was.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Definition, ElementIndex, ElementKind};

use super::moved;
use super::target::Spot;
use crate::account::{Point, can_approve, can_reach, straight_on, tokens};
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::instance::{ActivityState, Instance, Transition, Visit};
use crate::is_yes;
use crate::model::Model;

/// A task or call that the flow would not pass from a visit on, and that has held the request back in a later round.
pub(super) fn holding_back(model: &Model, state: &Instance, spot: Spot) -> Option<ElementIndex> {
    let (definition, target) = (model.definition(), spot.visit(state).element);
    // Most requests never come to a node twice, and each list of targets asks this.
    definition.indices().find(|it| state.visits(*it) > 1)?;
    let (since, later) = later_visits(model, state, spot);
    let lost = state.lost_says().map(|it| it.0).filter(|it| has_lost_say(state, *it, since));
    let lost = BTreeSet::from_iter(lost);
    let again = later.keys().copied().filter(|it| state.visits(*it) > 1);
    again.chain(lost.iter().copied()).next()?;

    let places = tokens(state).into_iter().map(|it| it.1);
    let places = Vec::from_iter(places.filter(|it| model.is_main(it.element())));
    let on_main_way = Vec::from_iter(places.iter().filter(|it| leads_to_end(model, **it)));
    let is_before = |node| straight_on(definition, Point::Out(node)).contains(&Point::In(target));
    if on_main_way.len() == places.len() && !later.keys().any(|it| is_before(*it)) {
        return None;
    }
    let holds_back = |node: ElementIndex| match later.get(&node).map(Vec::as_slice) {
        Some([earlier @ .., last]) if is_open(state, last) => {
            let has_refused =
                lost.contains(&node) && last_decision(state, node).is_some_and(refuses);
            !earlier.is_empty() || has_refused || has_begun(state, last)
        }
        Some([.., last]) if !lost.contains(&node) => {
            let word = last.done.as_ref().and_then(|it| it.decision.as_deref());
            let behind = straight_on(definition, Point::Out(node));
            let has_gone_on = places.is_empty() || on_main_way.iter().any(|it| behind.contains(it));
            word.is_some_and(|it| !is_yes(it)) || !has_gone_on
        }
        _ => lost.contains(&node),
    };
    let ahead = next_round(model, Point::In(target));
    let in_circle = can_reach(definition, [Point::In(target)], None);
    let nodes = BTreeSet::from_iter(later.keys().chain(&lost).copied());
    nodes.into_iter().rfind(|it| {
        has_voice(definition, state, *it)
            && in_circle.contains(&Point::In(*it))
            && !ahead.contains(&Point::In(*it))
            && is_before(*it)
            && holds_back(*it)
    })
}

/// False for a task that is for everybody, unless somebody has refused there.
fn has_voice(definition: &Definition, state: &Instance, node: ElementIndex) -> bool {
    match &definition.element(node).kind {
        ElementKind::UserTask(task) => {
            task.names_people() || last_decision(state, node).is_some_and(refuses)
        }
        kind => matches!(kind, ElementKind::CallActivity(_)),
    }
}

/// True if a place leads to an approval without a line back. The end of a reminder is none.
fn leads_to_end(model: &Model, from: Point) -> bool {
    let definition = model.definition();
    let approves = |it: &Point| {
        model.is_main(it.element())
            && it.next(definition).is_empty()
            && can_approve(definition, Point::In(it.element()), None)
    };
    straight_on(definition, from).iter().any(approves)
}

/// All that the flow can pass from a place on. On a way back, as at a task that corrects, that includes the next round.
fn next_round(model: &Model, from: Point) -> BTreeSet<Point> {
    let definition = model.definition();
    let own = straight_on(definition, from);
    if leads_to_end(model, from) {
        return own;
    }
    let back = own.iter().flat_map(|it| it.next(definition)).filter(|it| !own.contains(it));
    back.flat_map(|it| straight_on(definition, it)).chain(own.iter().copied()).collect()
}

/// The visits that the way has passed behind one, by element, and the revision from which they count. Those of other
/// runs don't, nor those before the move of an administrator.
fn later_visits<'s>(
    model: &Model,
    state: &'s Instance,
    spot: Spot,
) -> (u64, BTreeMap<ElementIndex, Vec<&'s Visit>>) {
    let way = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
    let (mut since, mut found) = (spot.visit(state).gave, BTreeMap::<_, Vec<_>>::new());
    for later in way.skip_while(|it| *it != spot) {
        let visit = later.visit(state);
        if visit.gave <= since || state.is_of_another_run(later.branch, spot.branch) {
            continue;
        }
        if moved::target_at(model, state, later).is_some() {
            (since, found) = (visit.gave, BTreeMap::new());
        }
        found.entry(visit.element).or_default().push(visit);
    }
    (since, found)
}

/// True if a node has returned the request since a revision, or others have undone its decision, and it has not
/// decided again.
fn has_lost_say(state: &Instance, node: ElementIndex, since: u64) -> bool {
    let Some((number, at)) = state.lost_say_at(node).filter(|it| it.1 > since) else {
        return false;
    };
    let retracted = last_decision(state, node).filter(|it| is_retracted(it));
    let stands = |it: &Visit| it.element == node && it.number >= number && !is_open(state, it);
    retracted.and_then(|it| it.undone.as_ref()).is_none_or(|it| it.revision < at)
        && !state.visits_that_stand().iter().any(|it| stands(it.1))
}

fn last_decision(state: &Instance, node: ElementIndex) -> Option<&Transition> {
    state.decisions().at(node).next_back()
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
