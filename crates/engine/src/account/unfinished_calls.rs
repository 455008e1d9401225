//! A call that is still running, or that an event has broken off, has handed nothing back. What its guards have
//! approved counts for the payments of its caller all the same.

use std::sync::Arc;

use bpmn::ElementIndex;
use expr::Value;

use super::{Entry, called, calls, choices, rests, waivers};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::instance::{ActivityState, Instance, Measure};
use crate::key::{Key, LocalId};

/// The variables of an instance for which a guard in such a call, however deep, has approved another value.
pub(super) fn approved_otherwise(ctx: &Ctx<'_>) -> Vec<(Arc<str>, Value)> {
    let visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    let broken_off =
        visits.filter_map(|it| Some((it.element, ctx.state().account().broken_off(it)?.child)));
    called::running(ctx.state()).chain(broken_off).flat_map(|it| approved_in(ctx, it)).collect()
}

/// Those of one call.
pub(super) fn approved_in(
    ctx: &Ctx<'_>,
    (call, child): (ElementIndex, Key),
) -> Vec<(Arc<str>, Value)> {
    let approved = called::inside(ctx, child, called::changed_under_guard).into_iter().flatten();
    let outer = approved.filter_map(|(name, value)| {
        let name = calls::outer_name(ctx.model, call, &name)?;
        let own = ctx.state().variable(Instance::ROOT_BRANCH, name)?;
        (*own != value).then(|| (name.into(), value))
    });
    outer.collect()
}

/// The variables of a called instance for which a guard in a call beside it has approved another value, and none here.
pub(super) fn approved_beside(ctx: &Ctx<'_>, branch: LocalId) -> Vec<String> {
    let state = ctx.state();
    let found = calls::in_caller(ctx, |caller, own| {
        let there = caller.state();
        let others = there.activities().having(Measure::Calls).filter_map(|(_, it)| {
            let ActivityState::Call(call) = &it.state else { return None };
            let is_beside =
                it.element != own.element && !there.is_of_another_run(it.branch, own.branch);
            Some((it.element, call.child.filter(|_| is_beside)?))
        });
        let mut found = Vec::new();
        for (call, child) in others {
            for (name, value) in called::inside(ctx, child, approved_values).into_iter().flatten() {
                let outer = calls::outer_name(caller.model, call, &name).into_iter();
                let outer = outer.filter(|it| there.variable(own.branch, it).is_some());
                let mut names = outer.flat_map(|it| calls::handed(caller.model, own.element, it));
                found.extend(names.find(|it| {
                    calls::outer_name(caller.model, own.element, it).is_some()
                        && state.variable(branch, it).is_some_and(|own| *own != value)
                }));
            }
        }
        found
    });
    let mut found = found.unwrap_or_default();
    found.retain(|it| {
        !waivers::frees_of_callers(ctx, branch, DebtKind::Value)
            && !calls::approved(ctx, None, false).contains(it)
            && !is_computed(ctx, it)
    });
    found
}

/// True for a variable that means what the process makes of it, whatever it was given.
fn is_computed(ctx: &Ctx<'_>, name: &str) -> bool {
    choices::all(ctx).any(|it| calls::computes(ctx, ctx.model, it, name))
}

/// What the guards of an instance have approved, without its own results.
fn approved_values(ctx: &Ctx<'_>) -> Vec<(String, Value)> {
    let value = |name: &str| ctx.state().variable(Instance::ROOT_BRANCH, name).cloned();
    let names = calls::approved(ctx, None, false).into_iter().filter(|it| !is_computed(ctx, it));
    names.filter_map(|it| Some((value(&it)?, it))).map(|it| (it.1, it.0)).collect()
}

/// The debts of the calls in a flow that an event sub-process has replaced.
pub(super) fn in_replaced_flow(ctx: &Ctx<'_>) -> Vec<Entry> {
    let state = ctx.state();
    let way = if ctx.model.has_calls() { state.way() } else { Vec::new() };
    let is_replaced = |spot: &Spot| {
        let visit = spot.visit(state);
        state.account().broken_off(visit).is_some() && rests::is_replaced(ctx, visit.element)
    };
    let spots = way.into_iter().map(|(branch, index)| Spot { branch, index });
    spots.filter(is_replaced).filter_map(|it| called::kept_there(ctx, it)).collect()
}

/// True for the debt of such a call if the variables have got the values that it has approved.
pub(super) fn is_met(ctx: &Ctx<'_>, debt: &Entry) -> bool {
    let call = ctx.state().account().broken_off(debt.spot.visit(ctx.state()));
    let Some(call) =
        call.filter(|_| debt.kind == DebtKind::Value && rests::is_replaced(ctx, debt.element))
    else {
        return false;
    };
    let approved = called::inside(ctx, call.child, called::changed_under_guard).unwrap_or_default();
    let is_approved = |name: &String| {
        let own = ctx.state().variable(Instance::ROOT_BRANCH, name);
        approved.iter().any(|it| {
            calls::outer_name(ctx.model, debt.element, &it.0) == Some(name) && own == Some(&it.1)
        })
    };
    !debt.names.is_empty() && debt.names.iter().all(is_approved)
}
