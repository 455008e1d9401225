//! Joins on the path of a branch, at which it took over the tokens of others. The path before such a
//! join is only one of the ways that led there, so going back must undo all of them or none.

use bpmn::ElementIndex;

use super::leave;
use super::target::Spot;
use crate::flow::join;
use crate::instance::{Instance, Place, Visit};
use crate::key::LocalId;
use crate::model::Model;

/// For a visit of such a join: how many visits of the path were there when the first of the others
/// began. Who goes back to one of these undoes the others too. None for any other visit.
pub(super) fn others_began(model: &Model, state: &Instance, spot: Spot) -> Option<usize> {
    let visit = spot.visit(state);
    let gateway = model.definition().element(visit.element);
    if !join::is_join(gateway) {
        return None;
    }
    let leads_here = |last: &&Visit| {
        let outgoing = &model.definition().element(last.element).outgoing;
        outgoing.iter().any(|flow| gateway.incoming.contains(flow))
    };
    let merged = state.branches().iter().filter(|(_, it)| it.at == Place::Merged(spot.branch));
    let began = merged.filter_map(|(id, other)| {
        let last = other.path.last().filter(leads_here)?;
        // Branches that this branch itself had forked into are part of its own way.
        if leave::is_under(state, *id, spot.branch) {
            return None;
        }
        let Some(host) = host_on(state, *id, spot.branch) else { return Some(0) };
        // In a cycle, it was joined by the first visit of the join after it had arrived.
        let path = &state.branch(spot.branch).path;
        let joins = |it: &Visit| it.element == visit.element && it.gave >= last.left;
        (path.iter().position(joins) == Some(spot.index)).then_some(host + 1)
    });
    began.min()
}

/// True if a branch has passed such a join since one of its visits.
pub(super) fn has_joined_since(model: &Model, state: &Instance, from: Spot) -> bool {
    let mut later = from.index..state.branch(from.branch).path.len();
    later.any(|index| others_began(model, state, Spot { index, ..from }).is_some())
}

/// True if going back to a visit would undo only one side of a join that some branches of open forks have passed.
pub(super) fn would_part(state: &Instance, to: Spot) -> bool {
    let mut joins = state.early_joins().filter(|it| state.branch(it.0).beside.is_none()).peekable();
    if joins.peek().is_none() {
        return false;
    }
    let undone = leave::visits_from(state, to.branch, to.index);
    joins.any(|(other, (branch, index))| {
        let region = Some(state.branch(other).region);
        let undoes_other =
            other == to.branch || undone.iter().any(|it| it.visit(state).region == region);
        let join = Spot { branch, index };
        undoes_other != undone.contains(&join) && join != to
    })
}

/// A join on the way of a token that has taken in a branch from the inner fork of a sibling. Neither of the two can go
/// back past it while the other stays.
pub(super) fn crossing(state: &Instance, token: LocalId) -> Option<ElementIndex> {
    state.early_joins().find_map(|(other, (branch, index))| {
        let (other, own) = (state.branch(other), state.branch(branch));
        (other.beside.is_none()
            && other.region != own.region
            && leave::is_under(state, token, branch))
        .then(|| own.path[index].element)
    })
}

/// The visit on the path of `own` whose event began another branch, or the branch that it comes from.
fn host_on(state: &Instance, other: LocalId, own: LocalId) -> Option<usize> {
    // Each of these branches is older than the one before, so this ends.
    let mut at = other;
    loop {
        let branch = state.branch(at);
        at = match branch.beside.and_then(|host| state.visit_beside(branch.region, host)) {
            Some((host, index)) if host == own => return Some(index),
            Some((host, _)) => host,
            None => state.region(branch.region).parent?,
        };
    }
}
