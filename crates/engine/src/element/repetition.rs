//! Multi-instance activities and standard loops: activities that run several times. Each run is a
//! branch of the loop's region visit.
//!
//! Boundary events, compensation and the outgoing flows belong to the whole activity; mappings and
//! handlers belong to each run. A loop starts a limited number of runs in one step and then pauses,
//! so that a long loop never holds up its partition.

mod reopen;
pub(super) mod output;
mod counters;
mod completion;

use bpmn::{ElementIndex, Expression, MultiInstance, Repeat};
use expr::Value;

use super::{beans, boundary_event, user_task};
use crate::account::refusals;
use crate::approval;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::data::run_copies;
use crate::event::{
    BranchEnded, BranchOpened, IncidentCode, LocalsSet, LoopCompleted, LoopOpened, LoopPaused,
    LoopPlan, LoopRunDone, RegionOpened, RunAdded,
};
use crate::flow::region;
use crate::instance::{ActivityState, Instance, Loop, SharedMap, Stage};
use crate::key::LocalId;

pub(crate) use counters::{counters, of_runs};
pub(crate) use reopen::{is_sequential, open_again, plan_again};

/// The variable with the number of a run. It starts at 0 or 1, depending on the dialect of the
/// file.
pub(crate) const LOOP_COUNTER: &str = "loopCounter";

/// Code of the warning that a large loop starts its runs in several steps.
const RUNS_FOLLOW: &str = "RUNS_FOLLOW";

/// True if the branch is a run of a repeated activity, and not the branch that waits for the runs.
pub(crate) fn is_run(state: &Instance, branch: LocalId, element: ElementIndex) -> bool {
    loop_of(state, branch).is_some_and(|(_, found)| found == element)
}

/// The activity and element of the loop that a branch is a run of.
pub(crate) fn loop_of(state: &Instance, branch: LocalId) -> Option<(LocalId, ElementIndex)> {
    let region = state.region(state.branch(branch).region);
    let activity = region.activity?;
    let open = state.activity(activity)?;
    matches!(open.state, ActivityState::Loop(_)).then_some((activity, open.element))
}

/// A loop's state.
pub(crate) fn state_of(state: &Instance, activity: LocalId) -> Option<&Loop> {
    match &state.activity(activity)?.state {
        ActivityState::Loop(found) => Some(found),
        _ => None,
    }
}

/// Opens a multi-instance activity.
pub(super) fn open(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &MultiInstance,
) {
    match plan(ctx, branch, rules) {
        Ok(plan) => open_planned(ctx, branch, element, plan),
        Err(message) => {
            let code = IncidentCode::ExpressionFailed;
            ctx.stop(branch, element, Stage::Entering, code, message);
        }
    }
}

/// Opens a standard loop, unless its condition comes first and is not true.
pub(super) fn open_loop(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    test_before: bool,
    condition: Option<&Expression>,
) {
    if let Some(condition) = condition.filter(|_| test_before) {
        match evaluate::condition(ctx, branch, condition) {
            Ok(true) => {}
            Ok(false) => return ctx.push(Move::Route { branch, element }),
            Err(message) => {
                let code = IncidentCode::ExpressionFailed;
                return ctx.stop(branch, element, Stage::Entering, code, message);
            }
        }
    }
    open_planned(ctx, branch, element, LoopPlan { total: None, items: None, sequential: true });
}

pub(crate) fn plan(
    ctx: &Ctx<'_>,
    branch: LocalId,
    rules: &MultiInstance,
) -> Result<LoopPlan, String> {
    let runs_max = ctx.limits.loop_runs_max;
    let sequential = rules.sequential;
    if let Some(collection) = &rules.collection {
        let items = evaluate::collection(ctx, branch, collection)?;
        let Value::List(list) = &items else {
            return Err(format!("the collection is a {}, expected a list", items.type_name()));
        };
        if list.len() > runs_max {
            let count = list.len();
            return Err(format!("the collection has {count} items, the limit is {runs_max}"));
        }
        let total = u32::try_from(list.len()).map_err(|_| "too many items".to_owned())?;
        return Ok(LoopPlan { total: Some(total), items: Some(items), sequential });
    }
    let cardinality = rules.cardinality.as_ref().ok_or("neither a collection nor a number")?;
    let total = evaluate::number(ctx, branch, cardinality)?;
    let total = u32::try_from(total).map_err(|_| format!("{total} is no number of runs"))?;
    if total as usize > runs_max {
        return Err(format!("{total} runs are asked for, the limit is {runs_max}"));
    }
    Ok(LoopPlan { total: Some(total), items: None, sequential })
}

/// Opens a repeated activity with this plan, and begins its runs.
pub(crate) fn open_planned(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    plan: LoopPlan,
) {
    let added = approval::runs_still_owed(ctx, branch, element, &plan);
    let nothing = plan.total == Some(0) && added.is_empty();
    let activity = ctx.next_id();
    ctx.emit(LoopOpened { activity, branch, element, plan, at: ctx.now });
    user_task::give_name(ctx, activity, branch, element);
    let region = ctx.next_id();
    ctx.emit(RegionOpened {
        region,
        element,
        parent: branch,
        activity: Some(activity),
        branches: Vec::new(),
    });
    for run in added {
        ctx.emit(RunAdded { activity, ..run });
    }
    if nothing {
        return complete(ctx, activity);
    }
    boundary_event::arm_all(ctx, activity, branch, element);
    make_runs(ctx, activity);
}

/// Starts the next runs: all runs of a parallel loop, or the next run of a sequential one, but not
/// more than one step may start.
pub(crate) fn make_runs(ctx: &mut Ctx<'_>, activity: LocalId) {
    let Some(state) = state_of(ctx.state(), activity) else { return };
    let (sequential, total) = (state.plan.sequential, state.plan.total);
    let mut moves = Vec::new();
    loop {
        let made = runs_made(ctx.state(), activity);
        if total.is_some_and(|total| made >= total) || (sequential && !moves.is_empty()) {
            break;
        }
        if ctx.loop_runs >= ctx.limits.loop_runs_per_step_max {
            ctx.emit(LoopPaused { activity, due: ctx.now });
            let element = ctx.state().activity(activity).map(|found| found.element);
            let message =
                format!("{made} runs have begun; the others follow without being asked for");
            ctx.warn(RUNS_FOLLOW, element, message);
            break;
        }
        ctx.loop_runs += 1;
        moves.push(make_run(ctx, activity, made));
    }
    moves.into_iter().rev().for_each(|next| ctx.push(next));
}

/// Number of runs made so far.
fn runs_made(state: &Instance, activity: LocalId) -> u32 {
    let region = state_of(state, activity).and_then(|found| found.region);
    let count = region.map_or(0, |region| state.region(region).branches.len());
    u32::try_from(count).expect("runs are counted in 32 bits")
}

fn make_run(ctx: &mut Ctx<'_>, activity: LocalId, index: u32) -> Move {
    let element = ctx.state().activity(activity).expect("the loop is open").element;
    let state = state_of(ctx.state(), activity).expect("the loop is open");
    let region = state.region.expect("the loop's region visit is open");
    let item = item_of(&state.plan, index);
    let variables = run_variables(ctx, activity, element, index, item);
    let branch = ctx.next_id();
    ctx.emit(BranchOpened { region, branch });
    ctx.emit(LocalsSet { branch, variables });
    Move::Enter { branch, element }
}

/// Gives a reopened run its item and counter again, which it had lost at its end.
pub(crate) fn give_item(ctx: &mut Ctx<'_>, run: LocalId) {
    let Some((activity, element)) = loop_of(ctx.state(), run) else { return };
    let region = ctx.state().branch(run).region;
    let place = ctx.state().region(region).branches.iter().position(|it| *it == run);
    let index = u32::try_from(place.unwrap_or(0)).expect("runs are counted in 32 bits");
    let plan = state_of(ctx.state(), activity).map(|open| &open.plan);
    let item = plan.and_then(|plan| item_of(plan, index));
    let variables = run_variables(ctx, activity, element, index, item);
    ctx.emit(LocalsSet { branch: run, variables });
}

fn item_of(plan: &LoopPlan, index: u32) -> Option<Value> {
    match &plan.items {
        Some(Value::List(items)) => items.get(index as usize).cloned(),
        _ => None,
    }
}

/// The variables that a run starts with. Only the run sees them.
fn run_variables(
    ctx: &Ctx<'_>,
    activity: LocalId,
    element: ElementIndex,
    index: u32,
    item: Option<Value>,
) -> Variables {
    let repeat = ctx.element(element).extras().repeat.as_ref();
    let mut variables = match repeat {
        Some(Repeat::MultiInstance(rules)) => output::begun(ctx, activity, element, rules),
        _ => Variables::new(),
    };
    variables.extend(item_variables(repeat, index, item));
    variables
}

/// The item of a run and its number.
pub(crate) fn item_variables(
    repeat: Option<&Repeat>,
    index: u32,
    item: Option<Value>,
) -> Variables {
    let mut variables = Variables::new();
    let mut first_counter = 0;
    if let Some(Repeat::MultiInstance(rules)) = repeat {
        first_counter = rules.first_counter;
        if let (Some(name), Some(item)) = (&rules.element_variable, item) {
            variables.insert(name.as_str().into(), item);
        }
        if let Some(name) = &rules.index_variable {
            variables.insert(name.as_str().into(), Value::from(i64::from(index)));
        }
    }
    let counter = i64::from(index) + i64::from(first_counter);
    variables.insert(LOOP_COUNTER.into(), Value::from(counter));
    variables
}

/// A run has ended. Its result is kept, and the loop goes on or ends.
pub(crate) fn run_done(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    has_worked: bool,
) {
    let Some((activity, _)) = loop_of(ctx.state(), branch) else { return };
    if beans::ask(ctx, branch, element, beans::Place::EndOfRun { has_worked }) {
        return;
    }
    match verdict(ctx, activity, branch, element) {
        Ok((output, is_over)) => {
            let can_be_undone = has_worked && super::compensation::remember(ctx, branch, element);
            // A handler that undoes the run needs its item.
            let variables = match can_be_undone {
                true => ctx.state().branch(branch).locals.clone(),
                false => run_copies::at_the_end(ctx, branch),
            };
            let region = ctx.state().branch(branch).region;
            let branches = &ctx.state().region(region).branches;
            let index = branches.binary_search(&branch).unwrap_or(0);
            let index = u32::try_from(index).expect("runs are counted in 32 bits");
            ctx.emit(BranchEnded { branch });
            if can_be_undone || !variables.is_empty() {
                ctx.emit(LocalsSet { branch, variables });
            }
            ctx.emit(LoopRunDone { activity, index, output });
            if is_over {
                complete(ctx, activity);
            } else if state_of(ctx.state(), activity).is_some_and(|it| it.plan.sequential) {
                make_runs(ctx, activity);
            }
        }
        Err(message) => {
            let code = IncidentCode::ExpressionFailed;
            ctx.stop(branch, element, Stage::Finishing, code, message);
        }
    }
}

/// The result of a run, and whether the loop ends with it.
pub(super) fn verdict(
    ctx: &Ctx<'_>,
    activity: LocalId,
    branch: LocalId,
    element: ElementIndex,
) -> Result<(Option<Value>, bool), String> {
    let state = state_of(ctx.state(), activity).ok_or("the loop is over")?;
    let done = state.done + 1;
    match &ctx.element(element).extras().repeat {
        Some(Repeat::MultiInstance(rules)) => {
            let output = match (&rules.output_collection, &rules.output_element) {
                (None, _) => None,
                (Some(_), None) => Some(Value::Null),
                (Some(_), Some(source)) => Some(evaluate::value(ctx, branch, source)?),
            };
            let mut is_over = state.plan.total.is_some_and(|total| done >= total);
            if let Some(condition) = &rules.completion {
                is_over |= completion::holds(ctx, (activity, branch), (rules, condition))?;
            }
            if is_over {
                check_results(ctx, &state.outputs, output.as_ref())?;
            }
            Ok((output, is_over))
        }
        Some(Repeat::Loop { condition, maximum, .. }) => {
            let mut is_over = maximum.is_some_and(|maximum| done >= maximum);
            if let Some(condition) = condition.as_ref().filter(|_| !is_over) {
                is_over = !evaluate::condition(ctx, branch, condition)?;
            }
            Ok((None, is_over))
        }
        None => Ok((None, true)),
    }
}

/// Refuses results that are too large for one variable.
fn check_results(
    ctx: &Ctx<'_>,
    outputs: &SharedMap<u32, Value>,
    last: Option<&Value>,
) -> Result<(), String> {
    let all: Vec<Value> = outputs.values().chain(last).cloned().collect();
    let weight = Value::List(all.into()).weight_within(ctx.limits.variables_bytes_max);
    weight.map(drop).map_err(|error| format!("the results of all runs: {}", error.message))
}

/// Ends a loop: cancels runs that are still open, sets the results, and leaves the activity.
pub(crate) fn complete(ctx: &mut Ctx<'_>, activity: LocalId) {
    let Some(state) = state_of(ctx.state(), activity) else { return };
    let (region, outputs) = (state.region, state.outputs.clone());
    let open = ctx.state().activity(activity).expect("the loop is open");
    let (branch, element) = (open.branch, open.element);
    if let Some(region) = region {
        refusals::keep_in(ctx, Some(region), None);
        region::cancel(ctx, region);
    }
    ctx.emit(LoopCompleted { activity });
    region::close_attached(ctx, activity);
    if let Some(Repeat::MultiInstance(rules)) = &ctx.element(element).extras().repeat
        && let Some(name) = &rules.output_collection
    {
        let made = region.map_or(0, |region| ctx.state().region(region).branches.len());
        let made = u32::try_from(made).expect("runs are counted in 32 bits");
        ctx.set_variables(branch, &output::collected(name, made, &outputs));
    }
    ctx.push(Move::Route { branch, element });
}
