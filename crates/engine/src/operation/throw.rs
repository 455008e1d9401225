//! Business errors and escalations that a worker or a person throws from a job or task.

use super::job::check_attempt;
use super::{activity_of, check_bytes, check_text, check_variables};
use crate::back::effects;
use crate::command::{ThrowError, ThrowEscalation};
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::event::{IncidentCode, JobFailed};
use crate::flow::throw::{self, Kind, Thrown};
use crate::instance::ActivityState;
use crate::rejection::Rejection;

/// Throws a business error. If nothing catches it, a task refuses it. For a job there is an
/// incident, because its worker can do nothing else.
pub(crate) fn error(ctx: &mut Ctx<'_>, command: &ThrowError) -> Result<(), Rejection> {
    let ThrowError { activity: id, attempt, code, message, variables } = command;
    let id = activity_of(ctx, *id);
    check_bytes("the error code", code.len(), ctx.limits.id_bytes_max)?;
    check_text(ctx, "the message", message)?;
    check_variables(ctx, Place::PROCESS, variables)?;
    let activity = ctx.state().activity(id).ok_or(Rejection::ActivityNotOpen(id))?;
    let (branch, element) = (activity.branch, activity.element);
    let is_job = match &activity.state {
        ActivityState::Job(job) if job.continues.is_none() => {
            check_attempt(job, *attempt)?;
            true
        }
        ActivityState::Task(_) => false,
        _ => return Err(Rejection::ActivityNotOpen(id)),
    };
    if effects::awaited::refuse(ctx, id, code, message) {
        return Ok(());
    }
    if !is_job && throw::catcher(ctx, branch, Kind::Error, code).is_none() {
        return Err(Rejection::ErrorNotCaught { code: code.clone() });
    }
    let has_incident = ctx.state().job(id).is_some_and(|it| it.attempts_left == 0);
    if has_incident && throw::catcher(ctx, branch, Kind::Error, code).is_none() {
        return Err(Rejection::JobNotAvailable(id));
    }
    let thrown = Thrown {
        kind: Kind::Error,
        code: code.clone(),
        message: message.clone(),
        variables: variables.clone(),
    };
    effects::keep_earlier_attempt(ctx, id);
    if !throw::throw(ctx, branch, element, &thrown) {
        let text = throw::not_caught(code);
        let message = if message.is_empty() { text.clone() } else { message.clone() };
        ctx.emit(JobFailed {
            job: id,
            attempts_left: 0,
            retry_at: ctx.now,
            message,
            variables: Default::default(),
        });
        ctx.raise(Some(id), branch, element, IncidentCode::ErrorNotCaught, text);
    }
    Ok(())
}

/// Throws an escalation. The job or task stays open unless an interrupting event catches it.
pub(crate) fn escalation(ctx: &mut Ctx<'_>, command: &ThrowEscalation) -> Result<(), Rejection> {
    let ThrowEscalation { activity: id, code, variables } = command;
    let id = activity_of(ctx, *id);
    check_bytes("the escalation code", code.len(), ctx.limits.id_bytes_max)?;
    check_variables(ctx, Place::PROCESS, variables)?;
    let activity = ctx.state().activity(id).ok_or(Rejection::ActivityNotOpen(id))?;
    let (branch, element) = (activity.branch, activity.element);
    if !matches!(activity.state, ActivityState::Job(_) | ActivityState::Task(_)) {
        return Err(Rejection::ActivityNotOpen(id));
    }
    throw::escalate(ctx, branch, element, code.clone(), variables.clone());
    Ok(())
}
