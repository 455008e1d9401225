//! Opens a loop again, because somebody took back a decision in one of its runs.

use std::collections::BTreeMap;

use bpmn::{ElementIndex, ElementKind, Repeat};
use expr::Value;

use super::{plan, state_of};
use crate::ctx::Ctx;
use crate::element::boundary_event;
use crate::event::{LoopOpened, LoopPlan, RegionReopened};
use crate::key::LocalId;

/// True for a repeated activity whose runs follow one after the other.
pub(crate) fn is_sequential(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    match &ctx.element(element).extras().repeat {
        Some(Repeat::MultiInstance(rules)) => rules.sequential,
        Some(Repeat::Loop { .. }) => true,
        None => false,
    }
}

/// The plan for a reopened loop that goes on with its earlier runs.
///
/// # Errors
/// Why this is impossible.
pub(crate) fn plan_again(
    ctx: &Ctx<'_>,
    branch: LocalId,
    region: LocalId,
) -> Result<LoopPlan, String> {
    let visit = ctx.state().region(region);
    if let Some(open) = visit.activity.and_then(|id| state_of(ctx.state(), id)) {
        return Ok(open.plan.clone());
    }
    let element = visit.element.map(|element| ctx.element(element)).ok_or("it is no loop")?;
    let Some(Repeat::MultiInstance(rules)) = &element.extras().repeat else {
        return Ok(LoopPlan { total: None, items: None, sequential: true });
    };
    // If the runs are not tasks, nobody knows which of them had ended.
    let ends_early = rules.completion.is_some() && !rules.sequential;
    if ends_early && !matches!(element.kind, ElementKind::UserTask(_)) {
        return Err("some of its runs may have been ended before they were over".to_owned());
    }
    let plan = plan(ctx, branch, rules)?;
    let (total, made) = (plan.total.unwrap_or(0) as usize, visit.branches.len());
    if total == made || (rules.sequential && total > made) {
        return Ok(plan);
    }
    Err(format!("it ran {made} times, and would run {total} times now"))
}

/// Opens a loop as it was before one of its runs ended, without the last `later` runs. Returns the
/// runs that had been cancelled with the loop. They start again.
pub(crate) fn open_again(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    region: LocalId,
    run: LocalId,
    later: usize,
) -> Vec<LocalId> {
    let Ok(plan) = plan_again(ctx, branch, region) else { return Vec::new() };
    let visit = ctx.state().region(region);
    let Some(element) = visit.element else { return Vec::new() };
    let mut runs = visit.branches.clone();
    runs.truncate(runs.len() - later);
    let was_over = !visit.open;
    let count = |count: usize| u32::try_from(count).expect("runs are counted in 32 bits");
    let open = visit.activity.and_then(|id| Some((id, state_of(ctx.state(), id)?)));
    let (activity, done, mut outputs, lost) = match open {
        Some((activity, open)) => {
            let outputs = open.outputs.iter().map(|(run, output)| (*run, output.clone()));
            (activity, open.done - 1, outputs.collect(), Vec::new())
        }
        None => {
            let (activity, at) = (ctx.next_id(), ctx.now);
            let mut lost = ended(ctx, element, &runs);
            lost.retain(|lost| *lost != run);
            let outputs = outputs(ctx, branch, element);
            ctx.emit(LoopOpened { activity, branch, element, plan, at });
            (activity, count(runs.len() - lost.len() - 1), outputs, lost)
        }
    };
    for (index, _) in runs.iter().enumerate().filter(|(_, it)| **it == run || lost.contains(it)) {
        outputs.remove(&count(index));
    }
    let branches = count(runs.len());
    ctx.emit(RegionReopened { region, activity, branches, done, outputs });
    if was_over {
        boundary_event::arm_all(ctx, activity, branch, element);
    }
    lost
}

/// The results of the runs of an ended loop, by run.
fn outputs(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> BTreeMap<u32, Value> {
    let Some(Repeat::MultiInstance(rules)) = &ctx.element(element).extras().repeat else {
        return BTreeMap::new();
    };
    let name = rules.output_collection.as_deref();
    match name.and_then(|name| ctx.state().variable(branch, name)) {
        Some(Value::List(items)) => (0u32..).zip(items.iter().cloned()).collect(),
        _ => BTreeMap::new(),
    }
}

/// Runs that ended with their loop before anybody decided them.
fn ended(ctx: &Ctx<'_>, element: ElementIndex, runs: &[LocalId]) -> Vec<LocalId> {
    let ElementKind::UserTask(_) = ctx.element(element).kind else { return Vec::new() };
    let is_done = |run: &&LocalId| {
        let last = ctx.state().branch(**run).path.last();
        last.is_some_and(|visit| visit.done.is_some())
    };
    runs.iter().filter(|run| !is_done(run)).copied().collect()
}
