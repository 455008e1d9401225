//! Jobs that the engine does itself: service tasks with an endpoint, resolvers and HTTP tasks. The job
//! holds the token as every job does. Its dispatch takes the place of the worker.

use bpmn::{ENDPOINT_JOB, HandlerOptions, HttpDialect, Receiver};
use expr::Value;
use serde_json::Value as Json;

use super::{answer, http_task, record, request};
use crate::back::effects::{self, awaited};
use crate::command::{AttemptFailed, FailJob, ThrowError, Variables};
use crate::ctx::Ctx;
use crate::event::{DispatchKind, DispatchState, Event, JobCreated, JobEvent, JobRetried};
use crate::flow::region;
use crate::key::LocalId;
use crate::operation::{incident, job, throw};
use crate::people::resolver_in;
use crate::rejection::Rejection;
use crate::{Activity, element};

/// The variable that takes the outcome of a call.
const OUTCOME: &str = "outcome";

/// The code that the history has for a call that its receiver has refused.
const REFUSED: &str = "CALL_REFUSED";

/// What an answer means for its job.
#[derive(Default)]
pub(super) struct Served {
    pub(super) variables: Variables,
    /// Code and message of a business error.
    pub(super) error: Option<(String, String)>,
}

/// Ends the calls of jobs that have ended, and opens those of new jobs.
pub(super) fn follow_jobs(ctx: &mut Ctx<'_>) {
    let state = ctx.state();
    let ended = state.dispatches().iter().filter_map(|(id, it)| match it.kind {
        DispatchKind::Call(job) => match state.job(job) {
            None => Some((*id, DispatchState::Cancelled)),
            Some(job) => (job.attempts_left == 0 && it.progress.state.is_under_way())
                .then_some((*id, DispatchState::Dead)),
        },
        _ => None,
    });
    for (id, state) in ended.collect::<Vec<_>>() {
        record::change(ctx, id, state, |it| {
            it.message = Some("its job was ended from outside".to_owned())
        });
    }
    let new = ctx.events().iter().filter_map(|fact| match fact {
        Event::Job(
            JobEvent::Created(JobCreated { job, .. }) | JobEvent::Retried(JobRetried { job, .. }),
        ) => Some(*job),
        _ => None,
    });
    for job in new.collect::<Vec<_>>() {
        open(ctx, job);
    }
}

/// Opens the call of a job, unless the job is for workers.
pub(super) fn open(ctx: &mut Ctx<'_>, id: LocalId) -> Option<LocalId> {
    let state = ctx.state();
    let (activity, job) = (state.activity(id)?, state.job(id)?);
    let is_known = |name: &&str| job.dispatch.is_some() || ctx.library.has_endpoint(name);
    let resolver = resolver_in(&job.job_type).filter(is_known);
    let endpoint = resolver.or(job.job_type.strip_prefix(ENDPOINT_JOB));
    let http = HttpDialect::of(&job.job_type)
        .filter(|_| job.dispatch.is_some() || !ctx.library.leaves_to_workers(&job.job_type));
    if endpoint.is_none() && http.is_none() {
        return None;
    }
    let identity =
        request::identity(ctx, state, Some((activity.element, activity.visit)), Some(id));
    let mut options =
        HandlerOptions { retries: Some(job.attempts_max - 1), ..HandlerOptions::default() };
    let (receiver, data) = match http {
        Some(dialect) => {
            let written = &ctx.element(activity.element).extras().inputs;
            http_task::request(
                dialect,
                written,
                &state.branch(activity.branch).locals,
                &state.variables_seen(activity.branch),
                &mut options,
            )
        }
        None => {
            let mut data = identity.clone();
            data.insert(
                "variables".into(),
                request::variables(&state.variables_seen(activity.branch), &[]),
            );
            (Receiver::Endpoint(endpoint?.to_owned()), data)
        }
    };
    let event = if resolver.is_some() { "resolver.call" } else { "service.call" };
    let dispatch = request::dispatch(
        event,
        &identity,
        receiver.name().to_owned(),
        receiver,
        options,
        DispatchKind::Call(id),
    );
    // A call that got no answer keeps its key, because the receiver may have acted.
    Some(match job.dispatch.filter(|earlier| state.dispatches().contains_key(earlier)) {
        Some(earlier) => record::open_again(ctx, earlier, dispatch, data),
        None => record::open(ctx, dispatch, data),
    })
}

/// Completes a job as its answer says. An answer that the job refuses is a failed attempt.
pub(super) fn answered(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    answer: &Result<String, AttemptFailed>,
) -> Result<(), AttemptFailed> {
    let job_type = ctx.state().job(id).expect("a call ends with its job").job_type.clone();
    let served = match HttpDialect::of(&job_type) {
        Some(dialect) => http_task::answered(ctx, dialect, id, answer)?,
        None if resolver_in(&job_type).is_some() => participants(&answer.clone()?)?,
        None => agreed(ctx, id, &answer.clone()?)?,
    };
    let Served { variables, error } = served;
    let done = match error {
        Some((code, message)) => {
            throw::error(ctx, &ThrowError { activity: id, attempt: None, code, message, variables })
        }
        None => job::complete(ctx, id, None, &variables),
    };
    done.map_err(|refusal| format!("the answer was refused: {refusal}").into())
}

pub(super) fn value(json: &Json) -> Result<Value, String> {
    Value::from_json(json).map_err(|error| format!("the answer can't be read: {error}"))
}

/// Reads `{outcome, variables, error}`.
fn agreed(ctx: &Ctx<'_>, job: LocalId, body: &str) -> Result<Served, String> {
    let mut served = Served { variables: without_outcome(ctx, job), error: None };
    for (name, json) in answer::members(body, &[OUTCOME, "variables", "error"])? {
        match (name.as_str(), value(&json)?, json["code"].as_str()) {
            (OUTCOME, outcome @ Value::String(_), _) => {
                served.variables.extend([(OUTCOME.into(), outcome)])
            }
            ("variables", Value::Context(variables), _) => {
                served.variables.extend(variables.as_ref().clone())
            }
            ("error", _, Some(code)) => {
                served.error =
                    Some((code.to_owned(), json["message"].as_str().unwrap_or_default().to_owned()))
            }
            _ => {
                let agreed = "outcome is a text, variables an object, and error an object with code and message";
                return Err(format!("`{name}` of the answer is not as agreed: {agreed}"));
            }
        }
    }
    Ok(served)
}

/// The outcome of an earlier call must not choose the line behind this one.
fn without_outcome(ctx: &Ctx<'_>, job: LocalId) -> Variables {
    let calls_endpoint =
        ctx.state().job(job).is_some_and(|it| it.job_type.starts_with(ENDPOINT_JOB));
    let earlier = ctx.state().activity(job).and_then(|it| ctx.state().variable(it.branch, OUTCOME));
    earlier.filter(|_| calls_endpoint).map(|_| (OUTCOME.into(), Value::Null)).into_iter().collect()
}

/// Reads the answer of a resolver.
fn participants(body: &str) -> Result<Served, String> {
    const NAME: &str = "participants";
    let found = answer::members(body, &[NAME])?.remove(NAME).unwrap_or_default();
    let bytes_max = crate::DIRECTORY_TEXT_BYTES_MAX;
    let is_name = |name: &Json| {
        name.is_u64() || name.as_str().is_some_and(|it| (1..=bytes_max).contains(&it.len()))
    };
    if !found.as_array().is_some_and(|names| names.iter().all(is_name)) {
        return Err(format!(
            "`{NAME}` of the answer is no list of names of 1 to {bytes_max} bytes"
        ));
    }
    Ok(Served { variables: Variables::from([(NAME.into(), value(&found)?)]), error: None })
}

/// The last attempt of a call has failed. Returns its new state. If the call was only awaited to be undone,
/// a refusal is as good as a business error.
pub(super) fn give_up(
    ctx: &mut Ctx<'_>,
    job: LocalId,
    message: String,
    has_not_acted: bool,
) -> Result<DispatchState, Rejection> {
    if has_not_acted && awaited::refuse(ctx, job, REFUSED, &message) {
        return Ok(DispatchState::Cancelled);
    }
    fail(ctx, job, message).map(|()| DispatchState::Dead)
}

/// The call has no attempts left, so its job gets an incident.
pub(super) fn fail(ctx: &mut Ctx<'_>, job: LocalId, message: String) -> Result<(), Rejection> {
    job::fail(
        ctx,
        &FailJob {
            job,
            attempt: None,
            attempts_left: Some(0),
            backoff_ms: 0,
            message,
            variables: Variables::new(),
        },
    )
}

/// Resolves that incident.
pub(super) fn retry(ctx: &mut Ctx<'_>, job: LocalId) -> Result<(), Rejection> {
    let found = ctx.state().incidents().iter().rev().find(|(_, it)| it.activity == Some(job));
    incident::resolve(ctx, *found.ok_or(Rejection::IncidentNotOpen(job))?.0, &Variables::new())
}

/// Ends a job without its work. An administrator has `given` these variables in its place.
pub(crate) fn skip(ctx: &mut Ctx<'_>, id: LocalId, given: &Variables) -> Result<(), Rejection> {
    if awaited::skip(ctx, id) {
        return Ok(());
    }
    if ctx.state().job(id).is_none_or(|it| it.handler.is_some()) {
        return job::complete(ctx, id, None, &Variables::new());
    }
    let Activity { branch, element, .. } = *ctx.state().activities()[&id];
    if !given.contains_key(OUTCOME) {
        ctx.set_variables(branch, &without_outcome(ctx, id));
    }
    effects::close_unanswered(ctx, id);
    region::close_attached(ctx, id);
    element::pass_over(ctx, branch, element, false);
    Ok(())
}
