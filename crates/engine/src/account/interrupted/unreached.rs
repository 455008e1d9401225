//! What an event has kept the tokens of a scope from.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Interrupted, WHOLE, is_event, tokens_in, visits_in};
use crate::APPROVE;
use crate::account::{Point, choices};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::flow::route;
use crate::instance::{DECISION, Instance, Visit};
use crate::key::LocalId;

/// The elements that the tokens of a sub-process, or else of the instance, were on their way to when they were ended.
/// Nobody knows whether what they wait for would have come.
pub(in crate::account) fn never_reached(ctx: &Ctx<'_>, visit: Option<&Visit>) -> Vec<ElementIndex> {
    let (element, region) = visit.map_or((None, WHOLE.region), |it| (Some(it.element), it.region));
    let is_scope = |it| matches!(ctx.element(it).kind, ElementKind::SubProcess { .. });
    let Some(scope) = region.filter(|_| element.is_none_or(is_scope)) else { return Vec::new() };
    let branch = ctx.state().region(scope).branches.first().copied();
    let is_doubtful = |at: Point| {
        let kind = &ctx.element(at.element()).kind;
        let waits = matches!(kind, ElementKind::CatchEvent(_) | ElementKind::ReceiveTask { .. });
        Some(at.element()) == element || is_event(ctx, at) || (matches!(at, Point::Out(_)) && waits)
    };
    let mut todo = tokens_in(ctx, &Interrupted { element, region, ..WHOLE });
    let mut found = BTreeSet::new();
    while let Some(point) = todo.pop() {
        if !is_doubtful(point) && found.insert(point) {
            todo.extend(next(ctx, branch.unwrap_or(Instance::ROOT_BRANCH), point));
        }
    }
    let inside = visits_in(ctx, region, u64::MAX);
    let found = found.into_iter().map(Point::element);
    found.filter(|at| inside.iter().all(|it| it.element != *at)).collect()
}

/// Where the lines lead with the stored values, if people approve. If they can't choose, they may lead anywhere.
fn next(ctx: &Ctx<'_>, branch: LocalId, from: Point) -> Vec<Point> {
    let (definition, at) = (ctx.model.definition(), from.element());
    if from == Point::In(at) || ctx.element(at).outgoing.len() < 2 || ctx.model.lines_call_beans(at)
    {
        return from.next(definition);
    }
    // A verdict that is read in the ordinary way would ask this very question.
    let stored = |name: &str| ctx.state().variable(branch, name).cloned().unwrap_or(Value::Null);
    let read = choices::read_at(ctx, at).filter(|it| &***it != DECISIONS);
    let mut values = Variables::from_iter(read.map(|it| (it.clone(), stored(it))));
    values.insert(DECISION.into(), APPROVE.into());
    match route::choose(ctx, branch, at, &values) {
        Ok(Some(it)) => it.flows.iter().map(|it| Point::In(definition.flow(*it).target)).collect(),
        _ => from.next(definition),
    }
}
