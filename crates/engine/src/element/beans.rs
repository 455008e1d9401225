//! Calls of Java code in `${…}`. Each becomes a job, whose answer is the value of the call.
//!
//! Before an element evaluates the expressions of one of its stages, it tries them. If that needs a call, a
//! job opens, and its answer starts the stage again. So only calls that count are made, in their order.
//! Answers hold for one move, and no variable can take their place. An answer for values that have changed
//! meanwhile is dropped.

use std::cell::RefCell;
use std::sync::Arc;

use bpmn::{ElementIndex, Repeat};
use expr::Value;

use super::handler::Phase;
use super::job::{self, JobFor};
use super::{io_mapping, repetition};
use crate::account::choices;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::event::{IncidentCode, LocalsSet};
use crate::flow::route;
use crate::instance::{DECISION, Holder, Stage};
use crate::key::LocalId;
use crate::model::beans::JOB_PREFIX;
use crate::operation::job::RESULT;

/// The local variable that keeps the earlier answers of a stage while another call is open.
const KEPT: &str = "expression:answers";

/// The job of a call has this number as its handler, plus the index of its place in [`PLACES`].
const FIRST_HANDLER: u32 = 1 << 30;

/// The expressions that are evaluated together.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Place {
    /// Which runs there are, whether the element is skipped, and its input mappings.
    Entry,
    /// Those of its own work, such as its people.
    Work,
    /// Its output mappings.
    Outputs,
    /// The result of a run, and whether the runs are over.
    EndOfRun { has_worked: bool },
    /// The conditions of its lines.
    Lines,
}

/// Stored jobs refer to this order.
const PLACES: [Place; 6] = [
    Place::Entry,
    Place::Work,
    Place::Outputs,
    Place::EndOfRun { has_worked: true },
    Place::EndOfRun { has_worked: false },
    Place::Lines,
];

impl Place {
    /// The place for which a job with this handler asks. None for other jobs.
    pub(crate) fn of(handler: Option<u32>) -> Option<Self> {
        PLACES.get(handler?.checked_sub(FIRST_HANDLER)? as usize).copied()
    }

    fn handler(self) -> usize {
        let at = PLACES.iter().position(|it| *it == self).expect("all places are listed");
        FIRST_HANDLER as usize + at
    }

    /// Whether it comes before or after the work.
    pub(crate) fn phase(self) -> Phase {
        if matches!(self, Self::Entry | Self::Work) { Phase::Before } else { Phase::After }
    }

    fn stage(self) -> Stage {
        match self {
            Self::Entry => Stage::Entering,
            Self::Work => Stage::Working,
            Self::Outputs | Self::EndOfRun { .. } => Stage::Finishing,
            Self::Lines => Stage::Leaving,
        }
    }
}

/// The answers that the present move can use.
#[derive(Default)]
pub(crate) struct Answers {
    known: Variables,
    /// The first call that an expression has needed in vain.
    lacking: RefCell<Option<Arc<str>>>,
}

impl Answers {
    pub(crate) fn is_empty(&self) -> bool {
        self.known.is_empty()
    }

    /// The answer to a call, if there is one.
    pub(crate) fn known(&self, call: &str) -> Option<Value> {
        self.known.get(call).cloned()
    }

    /// Likewise, for an expression that can't do without it.
    pub(crate) fn needed(&self, call: &str) -> Option<Value> {
        self.known(call).or_else(|| {
            self.lacking.borrow_mut().get_or_insert_with(|| call.into());
            None
        })
    }
}

/// Opens the job for the next call that the expressions of a place need. True if the branch waits now.
pub(crate) fn ask(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, place: Place) -> bool {
    if !ctx.model.calls_beans() {
        return false;
    }
    ctx.answers.lacking.take();
    // Other failures come again when the stage evaluates its expressions, and are reported there.
    let _ = try_out(ctx, branch, element, place);
    let Some(call) = ctx.answers.lacking.take() else {
        keep(ctx, branch, Variables::new());
        return false;
    };
    keep(ctx, branch, ctx.answers.known.clone());
    if let Place::EndOfRun { .. } = place {
        tell_counters(ctx, branch);
    }
    let what = JobFor::Question(format!("{JOB_PREFIX}{call}"), place.handler());
    if let Err(message) = job::open(ctx, branch, element, what) {
        ctx.stop(branch, element, place.stage(), IncidentCode::ExpressionFailed, message);
    }
    true
}

/// Evaluates what the stage would evaluate, up to the first failure.
fn try_out(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex, place: Place) -> Option<()> {
    let extras = ctx.element(element).extras();
    let is_run = repetition::is_run(ctx.state(), branch, element);
    let each = |all: Vec<_>| all.into_iter().for_each(|it| drop(evaluate::value(ctx, branch, it)));
    match (place, &extras.repeat) {
        (Place::Entry, Some(repeat)) if !is_run => {
            match repeat {
                Repeat::MultiInstance(rules) => drop(repetition::plan(ctx, branch, rules).ok()?),
                Repeat::Loop { test_before: true, condition: Some(condition), .. } => {
                    evaluate::condition(ctx, branch, condition).ok()?.then_some(())?;
                }
                Repeat::Loop { .. } => {}
            }
            each(ctx.model.evaluated_for_boundary(element));
        }
        (Place::Entry, _) => {
            super::is_skipped(ctx, branch, element).ok().filter(|is_skipped| !is_skipped)?;
            io_mapping::evaluated(ctx, branch, &extras.inputs).ok()?;
        }
        (Place::Work, _) => {
            each(ctx.model.evaluated_at_work(element));
            if !is_run {
                each(ctx.model.evaluated_for_boundary(element));
            }
        }
        (Place::Outputs, _) => drop(io_mapping::evaluated(ctx, branch, &extras.outputs)),
        (Place::EndOfRun { .. }, _) => {
            let (activity, _) = repetition::loop_of(ctx.state(), branch)?;
            repetition::verdict(ctx, activity, branch, element).ok()?;
        }
        (Place::Lines, _) => drop(route::choose(ctx, branch, element, &Variables::new())),
    }
    Some(())
}

/// Keeps these answers in the place of earlier ones.
fn keep(ctx: &mut Ctx<'_>, branch: LocalId, answers: Variables) {
    let locals = &ctx.state().branch(branch).locals;
    let has_kept = locals.get(KEPT).is_some_and(|it| *it != Value::Null);
    if answers.is_empty() && has_kept && locals.len() == 1 {
        ctx.clear_locals(branch);
    } else if has_kept || !answers.is_empty() {
        let kept = if answers.is_empty() { Value::Null } else { Value::Context(answers.into()) };
        ctx.emit(LocalsSet { branch, variables: Variables::from([(KEPT.into(), kept)]) });
    }
}

/// Shows the worker the numbers and results of the runs. Runs that only wait for such an answer count as completed.
fn tell_counters(ctx: &mut Ctx<'_>, run: LocalId) {
    if let Some(mut variables) = counters(ctx, run) {
        variables.extend(repetition::output::so_far(ctx, run));
        ctx.emit(LocalsSet { branch: run, variables });
    }
}

fn counters(ctx: &Ctx<'_>, run: LocalId) -> Option<Variables> {
    let state = ctx.state();
    let (activity, _) = repetition::loop_of(state, run)?;
    let is_ending = |branch: &&LocalId| {
        let crate::instance::Place::Activity(open) = state.branch(**branch).at else {
            return false;
        };
        matches!(state.job(open).and_then(|it| Place::of(it.handler)), Some(Place::EndOfRun { .. }))
    };
    let ending = state.region(state.branch(run).region).branches.iter().filter(is_ending);
    let done = repetition::state_of(state, activity).map_or(0, |it| it.done);
    Some(repetition::counters(state, activity, ending.fold(done + 1, |sum, _| sum + 1)))
}

/// True if the worker was told of more completed runs than there are now, as after a retract.
fn has_lost_run(ctx: &Ctx<'_>, run: LocalId) -> bool {
    const COMPLETED: &str = "nrOfCompletedInstances";
    let now = counters(ctx, run).and_then(|mut it| it.remove(COMPLETED));
    let told = ctx.state().branch(run).locals.get(COMPLETED);
    matches!((told, &now), (Some(Value::Number(told)), Some(Value::Number(now))) if told > now)
}

/// True if a variable that the answer to these calls may rest on has changed after a revision. A worker gets
/// all variables, so in a process with guards each of them counts.
pub(crate) fn is_outdated(ctx: &Ctx<'_>, branch: LocalId, since: u64, calls: &[&str]) -> bool {
    let state = ctx.state();
    let read = ctx.model.read_with_calls(calls);
    let is_named = |name: &str| read.contains(name) || read.contains("execution");
    state.variables_seen(branch).keys().any(|name| {
        state.changed_at(name) > since
            && &**name != DECISION
            && !matches!(state.holder_of(branch, name), Some(Holder::Branch(_)))
            && (!ctx.model.guarded().is_empty() || is_named(name))
    })
}

/// The job of a call, which opened at the revision `since`, is completed. Its `result` is the answer, and its other variables are set, as Java
/// code could have done.
pub(crate) fn answered(
    ctx: &mut Ctx<'_>,
    (branch, element, place): (LocalId, ElementIndex, Place),
    (job_type, since): (&str, u64),
    mut variables: Variables,
) {
    let call = job_type.strip_prefix(JOB_PREFIX).unwrap_or(job_type);
    let Some(answer) = variables.remove(RESULT) else {
        let message = format!(
            "the worker did not give the value of {call} in its variable {RESULT}; it is asked again \
             once this is resolved"
        );
        return ctx.stop(branch, element, place.stage(), IncidentCode::ExpressionFailed, message);
    };
    let mut known = match ctx.state().branch(branch).locals.get(KEPT) {
        Some(Value::Context(kept)) => kept.as_ref().clone(),
        _ => Variables::new(),
    };
    known.insert(call.into(), answer);
    let calls: Vec<&str> = known.keys().map(|it| &**it).collect();
    if is_outdated(ctx, branch, since, &calls)
        || (matches!(place, Place::EndOfRun { .. }) && has_lost_run(ctx, branch))
    {
        known.clear();
    } else {
        let changes_guarded = variables.iter().any(|(name, value)| {
            ctx.state().variable(branch, name) != Some(value) && choices::is_guarded(ctx, name)
        });
        // Only this worker knows the new value.
        known.retain(|it, _| !changes_guarded || &**it == call);
        ctx.set_variables(branch, &variables);
    }
    ctx.answers.known = known;
    ctx.push(match place {
        Place::Entry => Move::Begin { branch, element },
        Place::Work => Move::Work { branch, element },
        Place::Outputs => Move::Finish { branch, element },
        Place::EndOfRun { has_worked } => Move::EndRun { branch, element, has_worked },
        Place::Lines => Move::Depart { branch, element },
    });
}
