//! Decides what a command does.
//!
//! Refusals come first, on the state before the command. After the first event nothing is refused.
//! There is one exception: if a synchronous service fails inside a caller's command, the whole
//! command is refused, so that the user task before it stays open.

use std::sync::Arc;

use crate::approval;
use crate::approval::valid_decisions;
use crate::command::Command;
use crate::ctx::{Ctx, Warning};
use crate::data::divergence;
use crate::event::{
    ActivityEvent, CallEvent, Event, InstanceEvent, JobEvent, JobReleased, JobRetried, WaitEvent,
};
use crate::instance::{ActivityState, Instance, Measure, Status};
use crate::key::{Key, LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::operation::{
    ad_hoc, call, claim_task, complete_task, event, govern, incident, job, repeat, start, throw,
    timer, variables, work,
};
use crate::rejection::Rejection;
use crate::walk;

/// The result of a command: facts to store, hints for work outside, and the state after it.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// Revision the step was decided on.
    pub base_revision: u64,
    /// First id that the step gave out, if it gave out any.
    pub next_id_before: LocalId,
    /// The facts, in order. Applied to the state before, they give `after`.
    pub events: Vec<Event>,
    /// Their size in bytes, as they are stored.
    pub bytes: usize,
    /// Hints for work outside of the instance, once the facts are durable.
    pub effects: Vec<Effect>,
    /// The state after.
    pub after: Instance,
    /// What else the caller should know.
    pub warnings: Vec<Warning>,
    /// For a plan: variables that the target lacks.
    pub missing: Vec<String>,
}

/// A hint for a child actor. Only the durable rows count; if a hint is lost, only time is lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    /// Jobs of this type can be leased.
    OfferJobs {
        /// The type.
        job_type: Arc<str>,
    },
    /// The instance has parcels to deliver.
    Post {
        /// The instance.
        instance: Key,
        /// Its family.
        family: Key,
    },
    /// Something is due at this time.
    WakeAt {
        /// The time.
        due: Millis,
    },
}

/// Decides what `command` does to `before`. This is pure: no clock, no randomness, no I/O, and no
/// panic on any input.
///
/// # Errors
/// A [`Rejection`] if the command is not allowed. Nothing changed then.
pub fn step(
    model: &Model,
    library: &dyn Library,
    before: &Instance,
    command: &Command,
    now: Millis,
    limits: &Limits,
) -> Result<Step, Rejection> {
    decide(Ctx::new(model, library, before, now, limits, command), before, command)
}

/// Does the same as [`step`] for an instance that can't go on. The command takes effect, but every
/// branch that would move after that is parked with an incident that says `why`.
///
/// # Errors
/// As [`step`].
pub fn step_held(
    model: &Model,
    library: &dyn Library,
    before: &Instance,
    command: &Command,
    now: Millis,
    limits: &Limits,
    why: &str,
) -> Result<Step, Rejection> {
    let mut ctx = Ctx::new(model, library, before, now, limits, command);
    ctx.held = Some(why);
    decide(ctx, before, command)
}

fn decide(mut ctx: Ctx<'_>, before: &Instance, command: &Command) -> Result<Step, Rejection> {
    // A finished instance still accepts confirmations for its parcels.
    if let (Status::Finished, Some(outcome)) = (before.status(), before.outcome())
        && !govern::may_follow_the_end(command)
    {
        return Err(Rejection::InstanceFinished(Box::new(outcome.clone())));
    }
    if let Some(suspension) = before.suspension()
        && !govern::may_run_suspended(command, suspension)
    {
        return Err(Rejection::InstanceSuspended { by: suspension.by.clone() });
    }
    match command {
        Command::Start(command) => start::start(&mut ctx, command)?,
        Command::ClaimTask { task, operator } => claim_task::claim(&mut ctx, task, operator)?,
        Command::UnclaimTask { task, operator } => claim_task::unclaim(&mut ctx, task, operator)?,
        Command::CompleteTask(command) => complete_task::complete(&mut ctx, command)?,
        Command::ActivateJob { job, worker, deadline } => {
            job::activate(&mut ctx, *job, worker, *deadline)?;
        }
        Command::CompleteJob { job, attempt, variables } => {
            job::complete(&mut ctx, *job, *attempt, variables)?;
        }
        Command::FailJob(command) => job::fail(&mut ctx, command)?,
        Command::ReleaseJob { job, due } => job::release(&mut ctx, *job, *due)?,
        Command::FireTimer { timer, due } => timer::fire(&mut ctx, *timer, *due)?,
        Command::ResolveIncident { incident, variables } => {
            incident::resolve(&mut ctx, *incident, variables)?;
        }
        Command::CatchMessage { subscription, name, variables } => {
            event::message(&mut ctx, *subscription, name, variables)?;
        }
        Command::CatchSignal { name, variables } => event::signal(&mut ctx, name, variables)?,
        Command::ParcelDelivered { parcel, child } => call::delivered(&mut ctx, *parcel, *child)?,
        Command::ChildNews(command) => call::news(&mut ctx, command)?,
        Command::Cancel => call::cancel(&mut ctx),
        Command::Undo { operator, reason } => call::undo(&mut ctx, operator, reason.as_deref()),
        Command::Redo => call::redo(&mut ctx),
        Command::ContinueLoop { activity, due } => repeat::go_on(&mut ctx, *activity, *due)?,
        Command::ThrowError(command) => throw::error(&mut ctx, command)?,
        Command::ThrowEscalation(command) => throw::escalation(&mut ctx, command)?,
        Command::SetVariables(command) => variables::set(&mut ctx, command)?,
        Command::ActivateAdHoc { activity, elements, variables } => {
            ad_hoc::activate(&mut ctx, *activity, elements, variables)?;
        }
        Command::CompleteAdHoc { activity, cancel_remaining } => {
            ad_hoc::complete(&mut ctx, *activity, *cancel_remaining)?;
        }
        Command::Work(command) => work::work(&mut ctx, command)?,
        Command::Govern(command) => govern::govern(&mut ctx, command)?,
    }
    walk::run(&mut ctx)?;
    approval::ask_all_again(&mut ctx);
    approval::acknowledge_by_deciding(&mut ctx, command);
    call::tell_work(&mut ctx);
    valid_decisions::tell(&mut ctx, before);
    call::tell_of_moves(&mut ctx, before);
    divergence::warn(&mut ctx, before, command);
    let effects = effects(ctx.events(), ctx.state(), ctx.now);
    Ok(ctx.into_step(before, effects))
}

/// The hints for the facts of a step, each once.
fn effects(events: &[Event], after: &Instance, now: Millis) -> Vec<Effect> {
    let mut effects = Vec::new();
    let mut hint = |effect: Effect| {
        if !effects.contains(&effect) {
            effects.push(effect);
        }
    };
    for event in events {
        match event {
            Event::Job(event) => of_job(event, after, now, &mut hint),
            Event::Wait(WaitEvent::TimerArmed(armed)) => hint(Effect::WakeAt { due: armed.due }),
            Event::Activity(ActivityEvent::LoopPaused(pause)) => {
                hint(Effect::WakeAt { due: pause.due });
            }
            Event::Instance(InstanceEvent::Resumed(_)) => hint(Effect::WakeAt { due: now }),
            Event::Call(CallEvent::ParcelQueued(_)) => {
                hint(Effect::Post { instance: after.key(), family: after.family() });
            }
            _ => {}
        }
    }
    effects
}

fn of_job(event: &JobEvent, after: &Instance, now: Millis, mut hint: impl FnMut(Effect)) {
    match event {
        JobEvent::Created(job) => hint(Effect::OfferJobs { job_type: job.job_type.clone() }),
        JobEvent::Released(JobReleased { job }) | JobEvent::Retried(JobRetried { job, .. }) => {
            if let Some(job) = after.job(*job) {
                hint(Effect::OfferJobs { job_type: job.job_type.clone() });
            }
        }
        JobEvent::Activated(lease) => hint(Effect::WakeAt { due: lease.deadline }),
        JobEvent::Failed(failed) => {
            if failed.retry_at > now {
                hint(Effect::WakeAt { due: failed.retry_at });
            }
            waiting_exclusive(after).for_each(hint);
        }
        JobEvent::Completed(_) => waiting_exclusive(after).for_each(hint),
    }
}

/// When an exclusive job has ended, the instance's other exclusive jobs can be leased.
fn waiting_exclusive(after: &Instance) -> impl Iterator<Item = Effect> {
    let waiting = after.activities().having(Measure::ExclusiveWaiting);
    waiting.filter_map(|(_, activity)| match &activity.state {
        ActivityState::Job(job) => Some(Effect::OfferJobs { job_type: job.job_type.clone() }),
        _ => None,
    })
}
