//! A file may count refusals, or mark a request that was refused for further approvers. Going back for a new value
//! undoes no refusal, so such a result stays.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::{Decimal, Value};

use super::{Point, calls, can_approve, choices, interrupted, still_to_come, way};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::{computed, evaluate};
use crate::element;
use crate::flow::route;
use crate::instance::{Instance, Visit};

/// True for a variable that one of the visits to be undone has set because of a refusal: a count, unless that only spares
/// people, or a constant that only adds people. Anything else may be an amount that the next refusal computes again.
pub(crate) fn stays(
    ctx: &Ctx<'_>,
    undone: &[&Visit],
    name: &Arc<str>,
    before: Option<&Value>,
) -> bool {
    let (state, root) = (ctx.state(), Instance::ROOT_BRANCH);
    if !state.account().has_refusal() {
        return false;
    }
    let makers = undone.iter().filter(|it| calls::computes(ctx, ctx.model, it.element, name));
    let last = makers.clone().max_by_key(|it| it.gave);
    let Some(last) = last.filter(|it| follows_refusal(ctx, undone, it)) else { return false };
    let then = Variables::from([(name.clone(), before.cloned().unwrap_or(Value::Null))]);
    let (mut spares, mut added) = (false, Vec::new());
    let made = ctx.model.made_of(name);
    // Nobody knows whether a participant's expression or a called process would ask more people or others.
    if choices::all(ctx).any(|at| made.iter().any(|it| calls::is_named_by_called(ctx, at, it))) {
        return false;
    }
    for reader in made.iter().flat_map(|it| ctx.model.choosing_by(it)) {
        match [&then, &Variables::new()].map(|it| hurdles(ctx, reader, it)) {
            [Some(old), Some(new)] => {
                spares |= !old.is_subset(&new);
                added.extend(new.difference(&old).map(|it| it.0));
            }
            _ if way::is_decision(ctx.element(reader)) => return false,
            _ => {}
        }
    }
    let first = if let Some(Value::Number(it)) = before { *it } else { Decimal::ZERO };
    let counted = first.checked_add(makers.count().into()).ok().map(Value::Number);
    if ctx.model.builds_on(name) && state.variable(root, name) == counted.as_ref() {
        return !spares || !added.is_empty();
    }
    let anew = computed::anew(ctx, root, last.element, &Variables::new());
    !spares
        && anew.is_some_and(|it| it.read.is_empty())
        && added.iter().any(|it| way::is_decision(ctx.element(*it)))
}

/// True if lines or an event have led from the last decision before a visit straight to it, and that is a refusal.
fn follows_refusal(ctx: &Ctx<'_>, undone: &[&Visit], step: &Visit) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let standing = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
    let earlier = || standing.iter().chain(undone).filter(|it| it.gave < step.gave);
    let has_chosen = |it: &Visit| {
        it.decision.is_some()
            || matches!(ctx.element(it.element).kind, ElementKind::BoundaryEvent { .. })
    };
    let is_decision = |it: &Visit| {
        interrupted::has_refused(ctx, it)
            || (interrupted::has_approved(ctx, it) && choices::is_approver(ctx, it.element))
    };
    earlier().filter(|it| is_decision(it)).max_by_key(|it| it.gave).is_some_and(|last| {
        interrupted::has_refused(ctx, last)
            && earlier().any(|it| it.gave >= last.gave && has_chosen(it))
            && way::straight_on(definition, Point::Out(last.element))
                .contains(&Point::In(step.element))
    })
}

/// The tasks, calls and rejected ends to which the skip or the lines of an element lead with some other values. Those
/// that no approval gets round are listed once more, with true.
fn hurdles(
    ctx: &Ctx<'_>,
    at: ElementIndex,
    values: &Variables,
) -> Option<BTreeSet<(ElementIndex, bool)>> {
    let (definition, root) = (ctx.model.definition(), Instance::ROOT_BRANCH);
    if let Some(skip) = rules_of(ctx, at).auto_skip.as_ref().or(element::skip_of(ctx, root, at)) {
        let is_skipped = evaluate::condition_with(ctx, root, skip, values).ok()?;
        return Some(BTreeSet::from_iter((!is_skipped).then_some((at, true))));
    }
    let flows = route::choose(ctx, root, at, values).ok()??.flows;
    let targets = Vec::from_iter(flows.iter().map(|it| Point::In(definition.flow(*it).target)));
    let mut found = still_to_come(definition, &targets);
    found.retain(|it| {
        way::is_decision(ctx.element(*it))
            || matches!(&ctx.element(*it).kind, ElementKind::EndEvent(end) if end.rejected)
    });
    let is_needed = |node| targets.iter().any(|it| !can_approve(definition, *it, Some(node)));
    Some(found.into_iter().flat_map(|it| [(it, false), (it, is_needed(it))]).collect())
}
