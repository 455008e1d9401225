//! The way that a token would have gone if nothing had come between.
//!
//! It follows the lines that the flow has chosen since, unless what came between may have turned them. Anywhere else
//! it follows all lines.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use crate::account::way::is_decision;
use crate::account::{Point, choices, way};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Visit};
use crate::model;

/// What the flow has done instead.
pub(super) struct Instead<'c> {
    /// When something came between.
    pub(super) at: u64,
    /// Its visits since.
    pub(super) visits: Vec<&'c Visit>,
    /// The places of its tokens.
    pub(super) tokens: Vec<Point>,
}

impl Instead<'_> {
    /// The tasks, calls and sub-processes on the way from these places that the flow has not come to, and will not.
    pub(super) fn misses(&self, ctx: &Ctx<'_>, from: &[Point]) -> Vec<ElementIndex> {
        let definition = ctx.model.definition();
        let [mut ahead, to_come] =
            [from, &self.tokens].map(|it| way::still_to_come(definition, it));
        let ordinary = super::without_events(ctx, from.iter().copied());
        ahead = &ahead & &ordinary.into_iter().map(Point::element).collect();
        let visited = BTreeSet::from_iter(self.visits.iter().map(|it| it.element));
        let mut on_one_way =
            ahead.symmetric_difference(&visited).filter(|it| !to_come.contains(it));
        let results_differ = on_one_way.any(|it| model::results(ctx.element(*it)).next().is_some());
        let (mut found, mut todo) = (BTreeSet::new(), from.to_vec());
        while let Some(point) = todo.pop() {
            let it = ctx.element(point.element());
            let is_beside = it.extras().is_for_compensation
                || (it.is_event_sub_process() && matches!(point, Point::In(_)));
            if ahead.contains(&point.element()) && !is_beside && found.insert(point) {
                todo.extend(self.next(ctx, point, results_differ));
            }
        }
        let entered = found.into_iter().filter(|it| matches!(it, Point::In(_))).map(Point::element);
        // The mappings and runs of a sub-process may feed a guard.
        let may_guard = |it: &ElementIndex| {
            let it = ctx.element(*it);
            is_decision(it) || matches!(it.kind, ElementKind::SubProcess { .. })
        };
        entered
            .filter(may_guard)
            .filter(|it| !visited.contains(it) && !to_come.contains(it))
            .collect()
    }

    fn next(&self, ctx: &Ctx<'_>, point: Point, results_differ: bool) -> Vec<Point> {
        let definition = ctx.model.definition();
        let visits =
            Vec::from_iter(self.visits.iter().filter(|it| Point::Out(it.element) == point));
        let source = ctx.element(point.element());
        // Where another event has come between, that answers for what is behind.
        let is_unfinished = |it: &&Visit| match source.kind {
            ElementKind::EventBasedGateway { .. } => true,
            _ => !source.boundary.is_empty() && it.left == 0 && it.done.is_none(),
        };
        if !visits.is_empty() && visits.iter().all(|it| is_unfinished(it)) {
            return Vec::new();
        }
        let choices = Vec::from_iter(visits.iter().filter_map(|it| it.decision.as_ref()));
        let mut read = choices::read_at(ctx, point.element());
        if choices.is_empty() || read.any(|name| self.may_differ(ctx, name, results_differ)) {
            return point.next(definition);
        }
        let flows = choices.iter().flat_map(|it| &it.flows);
        flows.map(|it| Point::In(definition.flow(*it).target)).collect()
    }

    /// True if a variable might have had another value on the other way. A guarded one is followed by itself.
    fn may_differ(&self, ctx: &Ctx<'_>, name: &str, results_differ: bool) -> bool {
        let mut results = ctx.model.definition().elements.iter().flat_map(model::results);
        if results.any(|it| it == name) {
            return results_differ;
        }
        let is_unset = ctx.state().variable_in(crate::Instance::ROOT_REGION, name).is_none();
        [DECISION, DECISIONS].contains(&name)
            || ((is_unset || ctx.state().changed_at(name) >= self.at)
                && !choices::is_guarded(ctx, name))
    }
}
