//! What the file adds to an amount, such as a fee or a tax, is added once, however often people send the request back.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Earlier, before};
use crate::account::{called, calls, levels};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::{DECISION, Holder, Instance, OUTCOME_VARIABLES, Visit};
use crate::model;

/// The numbers that these visits have computed from themselves, as they were before. They go back only together, and only
/// if the new walk can compute them as the first did.
pub(super) fn of(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
    let mut values = before(ctx, undone);
    let mut ways = Vec::new();
    values.retain(|(_, name), then| {
        let Some(then @ Value::Number(_)) = then else { return false };
        let steps =
            undone.iter().filter(|it| adds(ctx, it, name) || adds_in_call(ctx, it, name, then));
        let Some(last) = steps.map(|it| it.gave).max() else { return false };
        let way = Vec::from_iter(undone.iter().copied().filter(|it| it.gave <= last));
        let goes_back = !records_past(ctx, &way, name);
        ways.extend(goes_back.then_some(way));
        goes_back
    });
    if ways.iter().any(|way| has_other_inputs(ctx, way, &values)) {
        values.clear();
    }
    values
}

/// True if the file computes a variable from itself at a visit, and does more than count decisions, or up or down by one.
fn adds(ctx: &Ctx<'_>, visit: &Visit, name: &Arc<str>) -> bool {
    let is_count = |formula| {
        let two = Variables::from([(name.clone(), Value::from(2_i64))]);
        let next = evaluate::value_with(ctx, Instance::ROOT_BRANCH, formula, &two);
        ctx.model
            .read_by(formula)
            .any(|it| [DECISION, DECISIONS].contains(&&**it) || OUTCOME_VARIABLES.contains(&&**it))
            || (ctx.model.read_by(formula).all(|it| it == name)
                && next.is_ok_and(|it| [1_i64, 3].map(Value::from).contains(&it)))
    };
    ctx.model.building_on(name).into_iter().any(|it| it.0 == visit.element && !is_count(it.1))
}

/// True if all that a called instance has done to a variable would go back there, to the value that it had before.
fn adds_in_call(ctx: &Ctx<'_>, visit: &Visit, name: &Arc<str>, then: &Value) -> bool {
    let goes_back = |there: &Ctx<'_>| {
        let all = Vec::from_iter(there.state().visits_that_stand().into_iter().map(|it| it.1));
        of(there, &all).remove(&(Holder::Region(Instance::ROOT_REGION), name.clone())).flatten()
    };
    visit.called.last().and_then(|it| called::inside(ctx, *it, goes_back)?).as_ref() == Some(then)
}

/// True if something on the way to a sum will not happen again: a no, an event or a payment. What is added up behind other
/// work records that work, unless a guard names it.
fn records_past(ctx: &Ctx<'_>, way: &[&Visit], name: &str) -> bool {
    let is_event = |at: ElementIndex| {
        !ctx.model.is_main(at) || matches!(ctx.element(at).kind, ElementKind::BoundaryEvent { .. })
    };
    let is_recorded = |it: &Visit| {
        calls::leads_to_payment(ctx, it.element)
            || (calls::sends(ctx, it.element) && !calls::is_guarded_by_name(ctx, name))
    };
    way.iter().any(|it| {
        !levels::has_said_yes(ctx, it) || is_event(it.element) || (it.left > 0 && is_recorded(it))
    })
}

/// True if a step of a way has read something that the new walk will find otherwise, such as the index of a loop, or a flag
/// which says that the fee is in.
fn has_other_inputs(ctx: &Ctx<'_>, way: &[&Visit], sums: &Earlier) -> bool {
    let (state, since) = (ctx.state(), way.iter().map(|it| it.gave).min().unwrap_or(u64::MAX));
    let is_set_anew = |name: &str| {
        name == DECISION
            || sums.keys().any(|it| &*it.1 == name)
            || way.iter().any(|it| model::locals(ctx.element(it.element)).any(|it| it == name))
    };
    let mut changed = state.changed_since(since).filter(|it| !is_set_anew(it));
    changed.any(|name| {
        let (mut readers, own) = (ctx.model.choosing_by(name), ctx.model.building_on(name));
        readers.retain(|it| own.iter().all(|step| step.0 != *it));
        let grows = ctx.model.grows(name);
        let mut reading = way.iter().filter(|it| readers.contains(&it.element));
        reading.any(|it| grows || state.changed_at(name) >= it.left.max(it.gave))
    })
}
