//! A completion condition ends the runs early. Whoever was added has to decide before that, and counts for nobody else.

use std::sync::Arc;

use bpmn::{Expression, MultiInstance};
use expr::Value;

use super::counters::{counters, of_runs};
use super::output::so_far;
use super::state_of;
use crate::account::{choices, is_decision};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{Holder, Measure};
use crate::is_refusal;
use crate::key::LocalId;

/// True if the runs of an activity end with one of them.
pub(super) fn holds(
    ctx: &Ctx<'_>,
    (activity, run): (LocalId, LocalId),
    condition: (&MultiInstance, &Expression),
) -> Result<bool, String> {
    let state = ctx.state();
    let found = state_of(state, activity).ok_or("the loop is over")?;
    let of_all =
        || is_true(ctx, run, condition, counters(state, activity, found.done + 1), usize::MAX);
    if state.decision_of(run).is_some_and(is_refusal) {
        return of_all();
    }
    let added = added_runs(ctx, activity);
    if added == 0 || may_refuse_by_variable(ctx, (activity, run), condition.1) {
        return Ok(of_all()? && !waits_for_added(ctx, run));
    }
    let total = found.plan.total.unwrap_or_default().saturating_sub(added);
    let runs = &state.region(state.branch(run).region).branches;
    let has_ended = |it: &&LocalId| **it == run || state.branch(**it).at.is_over();
    let (named, others) = runs.split_at(runs.len().min(total as usize));
    let [done, added_done] = [named, others].map(|it| it.iter().filter(has_ended).count());
    let counters = of_runs(total, total, u32::try_from(done).unwrap_or(total));
    let have_decided = done > 0 && added_done >= added as usize && !waits_for_added(ctx, run);
    Ok(have_decided && is_true(ctx, run, condition, counters, total as usize)?)
}

/// True if the runs share a variable that may hold a refusal, and that is no verdict. A further run would write over it.
fn may_refuse_by_variable(
    ctx: &Ctx<'_>,
    (activity, run): (LocalId, LocalId),
    condition: &Expression,
) -> bool {
    let state = ctx.state();
    let is_shared = |name: &&Arc<str>| {
        matches!(state.holder_of(run, name), Some(Holder::Region(_)))
            && !ctx.model.verdicts().contains(&***name)
    };
    let is_flag = |name: &Arc<str>| {
        matches!(state.variable(run, name), Some(Value::Bool(_) | Value::String(_)))
    };
    let mut written = state.changed_since(state.activities()[&activity].revision).filter(is_shared);
    ctx.model.read_by(condition).filter(is_shared).any(is_flag)
        || written.any(|name| {
            ctx.model.read_by(condition).any(|it| it == name)
                || ctx.model.made_of(name).iter().any(|it| !ctx.model.choosing_by(it).is_empty())
        })
}

/// How many runs were added to an open activity in which people decide. They are its last.
fn added_runs(ctx: &Ctx<'_>, activity: LocalId) -> u32 {
    let open = &ctx.state().activities()[&activity];
    let added = ctx.state().runs_added_at((open.branch, open.element)).fold(0, |sum, _| sum + 1);
    let is_inside = |at| ctx.model.is_inside(at, open.element);
    let asks_people = || choices::all(ctx).any(|it| is_decision(ctx.element(it)) && is_inside(it));
    if added > 0 && asks_people() { added } else { 0 }
}

/// True if an added approver in another run has yet to decide.
fn waits_for_added(ctx: &Ctx<'_>, run: LocalId) -> bool {
    let state = ctx.state();
    let region = state.branch(run).region;
    let mut tasks = state.activities().having(Measure::Tasks).filter_map(|(id, it)| {
        let is_inside =
            state.branches_around(it.branch).any(|it| state.branch(it).region == region);
        state.task(*id).filter(|_| is_inside)
    });
    tasks.any(|task| task.items.values().any(|it| it.added.is_some() && it.is_pending()))
}

/// Evaluates a completion condition. Some files expect a null for each run that has not ended, and others count the
/// results. So a condition on the collection has to hold with those nulls and without them.
fn is_true(
    ctx: &Ctx<'_>,
    run: LocalId,
    (rules, condition): (&MultiInstance, &Expression),
    mut told: Variables,
    runs_max: usize,
) -> Result<bool, String> {
    let mut names = ctx.model.program(condition).names().iter();
    let Some(name) = names.find(|it| Some(&***it) == rules.output_collection.as_deref()) else {
        return evaluate::condition_with(ctx, run, condition, &told);
    };
    told.extend(so_far(ctx, run));
    if let Some(Value::List(all)) = told.get_mut(name) {
        *all = Vec::from_iter(all.iter().take(runs_max).cloned()).into();
    }
    let holds = evaluate::condition_with(ctx, run, condition, &told)?;
    if let Some(Value::List(all)) = told.get_mut(name) {
        *all = Vec::from_iter(all.iter().filter(|it| **it != Value::Null).cloned()).into();
    }
    Ok(holds && evaluate::condition_with(ctx, run, condition, &told) == Ok(true))
}
