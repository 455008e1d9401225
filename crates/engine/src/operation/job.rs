//! Jobs: leasing them to a worker, completing them, recording failures, and offering them again.
//!
//! A result with an older attempt number is refused. So a worker that was given up can't overwrite
//! the result of the next one.

use bpmn::ElementIndex;

use super::{check_bytes, check_text, check_variables};
use crate::account::{calls, locals, rules};
use crate::back::effects::awaited;
use crate::command::{FailJob, Variables};
use crate::ctx::{Ctx, Move, OnFailure};
use crate::data::data_object::Place;
use crate::element::{beans, continuation, handler, job};
use crate::event::{IncidentCode, JobActivated, JobCompleted, JobFailed, JobReleased};
use crate::flow::region;
use crate::instance::Job;
use crate::key::{LocalId, Millis};
use crate::rejection::Rejection;
use crate::{JobUpdated, UpdateJob, people};

pub(crate) fn activate(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    worker: &str,
    deadline: Millis,
    ticket: u64,
) -> Result<(), Rejection> {
    let job = of_workers(ctx, id)?;
    let waits = job.retry_at.is_some_and(|retry_at| retry_at > ctx.now);
    if job.attempts_left == 0 || job.lease.is_some() || job.dispatch.is_some() || waits {
        return Err(Rejection::JobNotAvailable(id));
    }
    if job.exclusive && ctx.state().is_exclusive_busy() {
        return Err(Rejection::ExclusiveBusy(id));
    }
    check_bytes("the worker's name", worker.len(), ctx.limits.id_bytes_max)?;

    let attempt = job.attempt + 1;
    ctx.emit(JobActivated { job: id, attempt, worker: worker.to_owned(), deadline, ticket });
    Ok(())
}

pub(crate) fn complete(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    attempt: Option<u32>,
    variables: &Variables,
) -> Result<(), Rejection> {
    let job = of_workers(ctx, id)?;
    check_attempt(job, attempt)?;
    let (handler, job_type) = (job.handler, job.job_type.clone());
    let activity = ctx.state().activity(id).ok_or(Rejection::JobNotOpen(id))?;
    let (branch, element, since) = (activity.branch, activity.element, activity.revision);
    let mut variables = renamed(ctx, element, handler, variables);
    check_variables(ctx, ctx.place_of_results(branch, element), &variables)?;
    match handler.and_then(|it| handler::phase(ctx, element, it)) {
        Some(handler::Phase::Before) => locals::check_before_work(ctx, branch, &variables)?,
        Some(handler::Phase::After) => locals::check_after_work(ctx, branch, element, &variables)?,
        None => {}
    }
    let named = people::listener::take(ctx, branch, element, handler, &mut variables)?;

    if awaited::complete(ctx, id, &variables) {
        return Ok(());
    }
    ctx.emit(JobCompleted { job: id, at: ctx.now });
    region::close_attached(ctx, id);
    if let Some(place) = beans::Place::of(handler) {
        beans::answered(ctx, (branch, element, place), (&job_type, since), variables);
        return Ok(());
    }
    if !named.is_empty()
        && beans::is_outdated(ctx, branch, since, &[])
        && let Some(handler) = handler
    {
        handler::again(ctx, branch, element, handler);
        return Ok(());
    }
    people::listener::keep(ctx, branch, named);
    if let Some(handler) = handler
        && people::answered(ctx, branch, element, (handler, since), &variables)
    {
        return Ok(());
    }
    ctx.bring(branch, element, &variables);
    match handler {
        Some(handler) => handler::done(ctx, branch, element, handler),
        None => ctx.push(Move::Leave { branch, element }),
    }
    Ok(())
}

/// The variable in which a worker returns the single result of work that a Java engine would have
/// evaluated.
pub(crate) const RESULT: &str = "result";

/// The variables of a worker, with its result under the name that the file uses.
fn renamed(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    handler: Option<u32>,
    variables: &Variables,
) -> Variables {
    let job = ctx.model.job_of(element, handler);
    let mut variables = variables.clone();
    if let Some(name) = job.and_then(|job| job.result.as_deref())
        && let Some(value) = variables.remove(RESULT)
    {
        variables.insert(name.into(), value);
    }
    variables
}

pub(crate) fn fail(ctx: &mut Ctx<'_>, command: &FailJob) -> Result<(), Rejection> {
    let FailJob { job: id, attempt, attempts_left, backoff_ms, message, variables } = command;
    let id = *id;
    let job = of_workers(ctx, id)?;
    check_attempt(job, *attempt)?;
    // A job that rests has no attempt that could fail.
    if job.attempts_left == 0 || job.retry_at.is_some() {
        return Err(Rejection::JobNotAvailable(id));
    }
    check_text(ctx, "the message", message)?;
    if !variables.is_empty() {
        let all = job.own.clone().into_iter().chain(variables.clone()).collect();
        check_variables(ctx, Place::Own(ctx.state().activities()[&id].branch), &all)?;
    }
    let variables = without_approved(ctx, id, variables);
    failed(ctx, id, *attempts_left, *backoff_ms, message, variables)
}

/// The next attempt sees what a failed one leaves. That may not hide a value which an approval guards, or which a
/// rule has read.
fn without_approved(ctx: &mut Ctx<'_>, job: LocalId, variables: &Variables) -> Variables {
    let (open, mut kept) = (ctx.state().activities()[&job].clone(), variables.clone());
    if variables.is_empty() {
        return kept;
    }
    for name in &calls::approved_in_family(ctx, open.branch) | &rules::names_read(ctx) {
        let own = kept.remove(name.as_str());
        if own.is_some_and(|it| Some(&it) != ctx.state().variable(open.branch, &name)) {
            let message = format!("{name} was approved, so the next attempt gets it unchanged");
            ctx.warn("VARIABLES_IGNORED", Some(open.element), message);
        }
    }
    kept
}

/// Records a failed attempt. Without a pause of the worker, that of the file follows.
pub(crate) fn failed(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    attempts_left: Option<u32>,
    backoff_ms: u64,
    message: &str,
    variables: Variables,
) -> Result<(), Rejection> {
    let job = open_job(ctx, id)?;
    let attempts_left = attempts_left.unwrap_or(job.attempts_left - 1);
    let pause_ms = match backoff_ms {
        0 => job::pause_ms(ctx, id, job.failures + 1).unwrap_or(0),
        own => own,
    };
    let activity = ctx.state().activity(id).ok_or(Rejection::JobNotOpen(id))?;
    let (branch, element) = (activity.branch, activity.element);
    let retry_at = Millis(ctx.now.0.saturating_add(pause_ms));
    ctx.emit(JobFailed {
        job: id,
        attempts_left,
        retry_at,
        message: message.to_owned(),
        variables,
    });
    if attempts_left == 0 {
        let text = format!("all attempts of the job are used up: {message}");
        ctx.raise(Some(id), branch, element, IncidentCode::JobExhausted, text);
    } else if pause_ms == 0 {
        ctx.emit(JobReleased { job: id });
    }
    Ok(())
}

pub(crate) fn update(ctx: &mut Ctx<'_>, command: &UpdateJob) -> Result<(), Rejection> {
    let UpdateJob { job: id, attempt, lease_ms, attempts_left } = *command;
    let job = open_job(ctx, id)?;
    check_attempt(job, attempt)?;
    let is_called = job.dispatch.is_some() && job.attempts_left > 0;
    if is_called || attempts_left == Some(0) || (lease_ms.is_some() && job.lease.is_none()) {
        return Err(Rejection::JobNotAvailable(id));
    }
    let deadline = lease_ms.map(|ms| Millis(ctx.now.0.saturating_add(ms)));
    ctx.emit(JobUpdated { job: id, deadline, attempts_left });
    if lease_ms == Some(0) {
        ctx.emit(JobReleased { job: id });
    }
    Ok(())
}

/// A lease or retry wait has ended. `due` is the time that was set.
pub(crate) fn release(ctx: &mut Ctx<'_>, id: LocalId, due: Millis) -> Result<(), Rejection> {
    let job = open_job(ctx, id)?;
    let leased = job.lease.as_ref().is_some_and(|lease| lease.deadline == due);
    let waits = job.retry_at == Some(due) && job.attempts_left > 0;
    if due > ctx.now || !(leased || waits) {
        return Err(Rejection::NotDue(id));
    }
    if continuation::may_run(ctx, id) {
        ctx.on_failure = OnFailure::Refuse;
        continuation::run(ctx, id);
    } else {
        ctx.emit(JobReleased { job: id });
    }
    Ok(())
}

/// An open job that is not the engine's own.
fn of_workers<'a>(ctx: &'a Ctx<'_>, id: LocalId) -> Result<&'a Job, Rejection> {
    Some(open_job(ctx, id)?)
        .filter(|job| job.continues.is_none())
        .ok_or(Rejection::JobNotAvailable(id))
}

fn open_job<'a>(ctx: &'a Ctx<'_>, id: LocalId) -> Result<&'a Job, Rejection> {
    ctx.state().job(id).ok_or(Rejection::JobNotOpen(id))
}

pub(super) fn check_attempt(job: &Job, attempt: Option<u32>) -> Result<(), Rejection> {
    match attempt {
        Some(attempt) if attempt != job.attempt => {
            Err(Rejection::LeaseLost { attempt, newest: job.attempt })
        }
        _ => Ok(()),
    }
}
