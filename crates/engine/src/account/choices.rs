//! Choices of lines that would come out differently now, and the people whom they have left out.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use super::{Point, calls, can_approve, rests, way};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::flow::route;
use crate::instance::{DECISION, Visit};
use crate::key::LocalId;

/// The variables because of which the lines of a visit would now lead to people whom they left out.
pub(super) fn outdated_by(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (Some(choice), state) = (&visit.decision, ctx.state()) else { return Vec::new() };
    let is_by_submit = |name: &Arc<str>| {
        let changes = state.account().changes_since(visit.gave);
        let mut submits = changes.filter(|it| it.writer.as_ref().is_some_and(|it| it.is_submit));
        submits.any(|it| it.before.iter().any(|it| it.0 == *name))
    };
    let differs = |name: &&Arc<str>| {
        ![DECISION, DECISIONS].contains(&&***name)
            && state.changed_at(name) > visit.gave.max(visit.left)
            && state.variable(branch, name) != choice.inputs.get(*name)
    };
    let mut names: Vec<Arc<str>> = read_at(ctx, visit.element).filter(differs).cloned().collect();
    if names.is_empty() {
        return names;
    }
    let mut seen = choice.inputs.clone();
    seen.retain(|name, _| !names.contains(name));
    let left_out = left_out(ctx, visit, &would_take(ctx, branch, visit, Some(&seen)));
    names.retain(|name| left_out.iter().any(|it| concerns(ctx, *it, name, is_by_submit(name))));
    names
}

/// The variables that the lines of an element read.
pub(super) fn read_at<'a>(ctx: &Ctx<'a>, at: ElementIndex) -> impl Iterator<Item = &'a Arc<str>> {
    let model = ctx.model;
    let flows = ctx.element(at).outgoing.iter().map(|flow| model.definition().flow(*flow));
    flows.filter_map(|it| it.condition.as_ref()).flat_map(|it| model.read_by(it))
}

/// The flows that a visit has not taken, and would take with these values. If the values are not known, or
/// no line accepts them, it may take any.
pub(super) fn would_take(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    values: Option<&Variables>,
) -> Vec<FlowIndex> {
    let now = values.and_then(|it| route::choose(ctx, branch, visit.element, it).ok().flatten());
    let mut flows = now.map_or_else(|| ctx.element(visit.element).outgoing.clone(), |it| it.flows);
    flows.retain(|flow| visit.decision.as_ref().is_some_and(|it| !it.flows.contains(flow)));
    flows
}

/// The elements behind flows that a visit has not taken, up to where they meet the way that it has taken:
/// at an element that the flow has passed since, or can't avoid.
pub(super) fn left_out(ctx: &Ctx<'_>, visit: &Visit, flows: &[FlowIndex]) -> Vec<ElementIndex> {
    let Some(choice) = visit.decision.as_ref().filter(|_| !flows.is_empty()) else {
        return Vec::new();
    };
    let definition = ctx.model.definition();
    let target = |flow: &FlowIndex| Point::In(definition.flow(*flow).target);
    let later = ctx.state().visits_that_stand().into_iter().filter(|it| it.1.gave > visit.gave);
    let passed: BTreeSet<ElementIndex> = later.map(|it| it.1.element).collect();
    let is_met = |at: Point| {
        let Point::In(element) = at else { return false };
        element == visit.element
            || passed.contains(&element)
            || choice.flows.iter().all(|it| !can_approve(definition, target(it), Some(element)))
    };
    let found = way::reach_until(definition, flows.iter().map(target), is_met).into_iter();
    found.filter(|it| matches!(it, Point::In(_))).map(Point::element).collect()
}

/// True if a change of a variable concerns the people of an element.
pub(super) fn concerns(ctx: &Ctx<'_>, at: ElementIndex, name: &str, is_by_submit: bool) -> bool {
    match &ctx.element(at).kind {
        ElementKind::UserTask(task) => {
            rests::guards_source_of(ctx, at, name) || (is_by_submit && task.names_people())
        }
        ElementKind::CallActivity(_) => calls::rests_on(ctx, at, name, is_by_submit),
        ElementKind::SubProcess { .. } => {
            let all = (0u32..).map(ElementIndex).zip(&ctx.model.definition().elements);
            let mut inside = all.filter(|(_, it)| it.parent == Some(at));
            inside.any(|(it, _)| concerns(ctx, it, name, is_by_submit))
                || super::locals::feeds_guard(ctx, at, name)
        }
        _ => false,
    }
}
