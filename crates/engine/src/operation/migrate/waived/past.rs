//! The account follows a change along the way that the instance has walked. Where that is no way of the new version,
//! it can't, so the migration waives what lies there. A later change is then refused, or stops the request.

use bpmn::{Definition, ElementIndex, ElementKind};

use super::{Nodes, is_guard, is_task, not_taken, reached};
use crate::account::{Point, can_approve, choices};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::flow::reach;
use crate::instance::DECISION;
use crate::operation::migrate::waits::Versions;
use crate::{Instance, Model, model};

impl Versions<'_> {
    /// The nodes of the new version that going back could miss, because it has the visited ones in another order.
    pub(super) fn on_another_way(&self, state: &Instance) -> Nodes {
        if !self.is_reordered(state) {
            return Nodes::new();
        }
        let (new, visits) = (self.new.definition(), state.visits_that_stand());
        let visited = visits.iter().filter_map(|it| self.indexes.element(it.1.element));
        let moved = visited.filter(|it| is_task(new, *it));
        let guards = new.indices().filter(|it| is_guard(new, *it));
        moved.chain(guards).filter(|it| self.new.is_main(*it)).collect()
    }

    /// The visited nodes that compute a variable in the new version which they have not set.
    pub(super) fn with_new_results(&self, state: &Instance) -> Nodes {
        let has_new = |node: &ElementIndex| {
            self.pair(*node).is_some_and(|(old, new)| {
                let mut results =
                    model::results(new).filter(|it| self.new.used_names().contains(it));
                results.any(|it| model::results(old).all(|known| known != it))
            })
        };
        let left = state.visits_that_stand().into_iter().filter(|it| it.1.left > 0);
        left.map(|it| it.1.element)
            .filter(has_new)
            .filter_map(|it| self.indexes.element(it))
            .collect()
    }

    /// True if a visited node has led to another, and in the new version does not, or only through a third.
    fn is_reordered(&self, state: &Instance) -> bool {
        let (old, new) = (self.old.definition(), self.new.definition());
        let visits = state.visits_that_stand().into_iter().map(|it| it.1);
        let kept = visits.filter_map(|it| Some((it, self.indexes.element(it.element)?)));
        let kept = Vec::from_iter(kept);
        let (in_old, in_new): (Nodes, Nodes) = kept.iter().map(|it| (it.0.element, it.1)).unzip();
        kept.iter().filter(|it| it.0.left > 0 || it.0.region.is_some()).any(|(visit, node)| {
            let closed =
                Vec::from_iter(not_taken(old, visit).iter().map(|it| old.flow(*it).target));
            let first = reach::successors(old, visit.element).filter(|it| !closed.contains(it));
            let led_to = next_among(old, first, &in_old);
            let leads_to = next_among(new, reach::successors(new, *node), &in_new);
            led_to
                .iter()
                .filter_map(|it| self.indexes.element(*it))
                .any(|it| !leads_to.contains(&it))
        })
    }
}

/// The first of the visited nodes on each way from some nodes. An event that has not happened is no way.
fn next_among(
    file: &Definition,
    first: impl Iterator<Item = ElementIndex>,
    visited: &Nodes,
) -> Nodes {
    let first = Vec::from_iter(first);
    let is_event = |it| matches!(file.element(it).kind, ElementKind::BoundaryEvent { .. });
    let between = reached(file, first.clone(), |it| visited.contains(&it) || is_event(it));
    let next = between.into_iter().flat_map(|it| reach::successors(file, it));
    next.chain(first).filter(|it| visited.contains(it)).collect()
}

/// True for a node whose result the file reads or guards.
pub(super) fn computes(model: &Model, node: ElementIndex) -> bool {
    model::results(model.definition().element(node)).any(|it| model.used_names().contains(it))
}

/// True for a node whose lines can refuse a request for its values.
pub(super) fn is_limit(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let file = ctx.model.definition();
    let mut targets = file.element(node).outgoing.iter().map(|it| Point::In(file.flow(*it).target));
    choices::read_at(ctx, node).any(|it| ![DECISION, DECISIONS].contains(&&**it))
        && targets.any(|it| !can_approve(file, it, None))
}
