//! A guard on a local variable also holds for what that is made of: the sources of an input mapping,
//! and the collection of a repeated activity.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Repeat, Text};
use expr::Value;

use super::{Entry, Point, calls, can_reach, choices, derived, elsewhere, rests, way};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::instance::{DECISION, Holder, Instance, Visit};
use crate::key::LocalId;
use crate::model::{self, Model};
use crate::rejection::Rejection;

/// The variable for the item of a run, if the collection of an element is made of a variable.
pub(super) fn item_of<'m>(
    model: &'m Model,
    element: ElementIndex,
    name: &str,
) -> Option<&'m String> {
    let Some(Repeat::MultiInstance(rules)) = &model.definition().element(element).extras().repeat
    else {
        return None;
    };
    let is_read = match rules.collection.as_ref()? {
        Text::Literal(collection) => collection == name,
        Text::Expression(collection) => model.read_by(collection).any(|it| &**it == name),
    };
    rules.element_variable.as_ref().filter(|_| is_read)
}

/// The local variables of an element that are made of a variable.
fn made_of(model: &Model, element: ElementIndex, name: &str) -> Vec<String> {
    let mut found = Vec::from_iter(item_of(model, element, name).cloned());
    for mapping in &model.definition().element(element).extras().inputs {
        let mut read = model.read_by_mappings(std::slice::from_ref(mapping));
        if read.any(|it| &**it == name || found.iter().any(|made| **it == **made)) {
            found.extend(mapping.target.first().cloned());
        }
    }
    found
}

/// True if a task guards a local variable of its own that is made of a variable.
pub(super) fn is_guarded_as_local(ctx: &Ctx<'_>, task: ElementIndex, name: &str) -> bool {
    let guarded = &rules_of(ctx, task).guarded;
    !guarded.is_empty() && made_of(ctx.model, task, name).iter().any(|it| guarded.contains(it))
}

/// True if a task in an element guards a variable that the element sees, or what is made of it there.
fn is_guarded_in(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    match &ctx.element(element).kind {
        ElementKind::UserTask(_) => rests::guards(ctx, element, name),
        ElementKind::CallActivity(_) => calls::rests_on(ctx, element, name, false),
        ElementKind::SubProcess { .. } => {
            let all = (0u32..).map(ElementIndex).zip(&ctx.model.definition().elements);
            let mut inside = all.filter(|(_, it)| it.parent == Some(element));
            inside.any(|(it, _)| is_guarded_in(ctx, it, name) || feeds_guard(ctx, it, name))
        }
        _ => false,
    }
}

/// True if a variable is guarded at an element beside the flow, or at one that can follow it there.
pub(super) fn is_guarded_behind(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let behind = can_reach(ctx.model.definition(), [Point::In(element)], None);
    let mut behind = behind.into_iter().map(Point::element).filter(|it| !ctx.model.is_main(*it));
    behind.any(|it| is_guarded_in(ctx, it, name) || feeds_guard(ctx, it, name))
}

pub(super) fn feeds_guard(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    made_of(ctx.model, element, name).iter().any(|it| is_guarded_in(ctx, element, it))
}

/// The variables that have changed since a sub-process or a repeated call made guarded local variables of
/// them. Its own results are no change.
pub(super) fn of_holder(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    waived: u64,
) -> Vec<Arc<str>> {
    let (state, source) = (ctx.state(), ctx.element(visit.element));
    let has_locals = source.extras().repeat.is_some() || !source.extras().inputs.is_empty();
    let is_task = matches!(source.kind, ElementKind::UserTask(_));
    let Some(region) = visit.region.filter(|_| has_locals && !is_task).map(|it| state.region(it))
    else {
        return Vec::new();
    };
    let first = region.branches.first().and_then(|it| state.branch(*it).path.first());
    let began = first.map_or(visit.gave, |it| it.gave.min(visit.gave)).max(waived);
    let ended = if region.open { u64::MAX } else { visit.gave };
    let is_of_others = |name: &str| {
        state.account().was_changed(name, began, ended)
            || (visit.left > 0 && state.account().was_changed(name, visit.left, u64::MAX))
    };
    let changed = rests::changed(state, branch, began, 0).into_iter().map(|it| it.name);
    changed.filter(|name| is_of_others(name) && feeds_guard(ctx, visit.element, name)).collect()
}

/// Refuses what a person has just written to a local copy of guarded data, if the copy and its source would
/// then disagree: the copy can go out although only its source is guarded, or the person approves a value that
/// never leaves their task.
pub(crate) fn check_writes(ctx: &Ctx<'_>, before: &Instance) -> Result<(), Rejection> {
    if !ctx.is_by_person {
        return Ok(());
    }
    for change in ctx.state().account().changes_since(before.revision()) {
        let Holder::Branch(branch) = change.holder else { continue };
        let Some(visit) = before.branches().get(&branch).and_then(|it| it.path.last()) else {
            continue;
        };
        let (element, source) = (visit.element, ctx.element(visit.element));
        let is_copy = |name: &str| model::locals(source).any(|it| it == name);
        let copies = change.before.iter().filter(|it| it.1.is_some() && is_copy(&it.0));
        let why = |name: &str| match source.kind {
            ElementKind::UserTask(_) => (rests::guards(ctx, element, name)
                && !comes_back(ctx, element, name))
            .then_some(
                "it is a copy that stays with this task, so the process would keep the old value",
            ),
            _ => is_guarded_outside(ctx, branch, element, name).then_some(
                "it is a copy of guarded data, and would go out here; change that data instead",
            ),
        };
        let fields: Vec<_> =
            copies.filter_map(|it| Some((it.0.to_string(), why(&it.0)?))).collect();
        if !fields.is_empty() {
            return Err(Rejection::FieldNotAllowed { node: source.id.clone(), fields });
        }
    }
    derived::overwritten::check_writes(ctx, before)
}

/// True if an element hands on what it has in a local variable.
fn comes_back(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let extras = ctx.element(element).extras();
    let collected = match &extras.repeat {
        Some(Repeat::MultiInstance(rules)) => rules.output_element.as_ref(),
        _ => None,
    };
    let collected = collected.into_iter().flat_map(|it| ctx.model.read_by(it));
    ctx.model.read_by_mappings(&extras.outputs).chain(collected).any(|it| &**it == name)
}

/// True for a local variable of a sub-process that can go out there unapproved: it is made of what is guarded
/// outside, and nobody inside guards it.
fn is_guarded_outside(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex, name: &str) -> bool {
    let approved = calls::approved_in_family(ctx, branch);
    let is_source = |it: &str| made_of(ctx.model, element, it).iter().any(|it| it == name);
    let is_guarded = |it: &str| approved.contains(it) || choices::is_guarded(ctx, it);
    elsewhere::may_wait(ctx, element)
        && !is_guarded_in(ctx, element, name)
        && ctx.state().variables_seen(branch).keys().any(|it| is_source(it) && is_guarded(it))
}

/// The approvals on the way to work whose variables a local one hides there, which the file does not draw.
pub(super) fn hidden(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Vec<Entry> {
    let state = ctx.state();
    if ctx.model.guarded().is_empty() || state.scope_of(branch) == Instance::ROOT_REGION {
        return Vec::new();
    }
    let around = ctx.model.around(element);
    let drawn: Vec<&String> = around.flat_map(|it| model::locals(ctx.element(it))).collect();
    let mut seen = state.variables_seen(branch);
    seen.retain(|name, _| &**name != DECISION && !drawn.iter().any(|it| **it == **name));
    let spots = way::current(ctx.model.definition(), state, Some(branch)).into_iter();
    let found = spots.filter_map(|spot| {
        let (visit, scope) = (spot.visit(state), state.scope_of(spot.branch));
        let is_over = visit.left > 0 && (visit.done.is_some() || !visit.called.is_empty());
        let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
        let hides = |(name, value): &(&Arc<str>, &Value)| {
            state.variable_in(scope, name).is_some_and(|it| it != *value)
                && state.changed_at(name) > waived
                && is_guarded_in(ctx, visit.element, name)
        };
        let names = seen.iter().filter(|it| is_over && hides(it)).map(|it| it.0.to_string());
        let names: Vec<String> = names.collect();
        (!names.is_empty())
            .then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
    });
    found.collect()
}
