//! Calls to endpoints that succeed or fail together with the task before them.
//!
//! Until the submit is committed, such a call is a try: it has its record, it is not made again after an
//! answer, and it is cancelled if the submit never comes. The submit is then decided anew, and takes the
//! answer where its token reaches the service.

use std::sync::Arc;

use bpmn::{ENDPOINT_JOB, ElementKind, EventName, Handler, HandlerOptions, Receiver, ServiceTask};
use serde_json::Value as Json;

use super::happening::{Happening, Named};
use super::pre_event::Asking;
use super::question::{Again, Question};
use super::request::{self, Data};
use super::{Next, answer, record, reservation};
use crate::command::Attempted;
use crate::ctx::Ctx;
use crate::event::{Dispatch, DispatchKind, DispatchState, Event, JobEvent, Progress};
use crate::key::{LocalId, Millis};
use crate::rejection::Rejection;

/// The event of the call, as for every service task.
const EVENT: &str = "service.call";

/// Most calls that one submit waits for. Further ones are made after its commit.
const CALLS_MAX: usize = 16;

/// Most attempts after the first, because a person waits.
const RETRIES_MAX: u32 = 3;

/// How long a call that has succeeded stays booked for a submit that has stopped. Until then the person hears
/// why, and a repeat takes the same answer.
pub(super) const UNUSED_MS: u64 = 10_000;

/// The same if a person has to act first: to read a warning, or to submit again after a skip.
const ATTENDED_MS: u64 = 60 * 60 * 1_000;

/// A call that has its answer.
pub(crate) struct Answered {
    job: LocalId,
    /// The try that has the answer.
    tried: LocalId,
    request: Data,
}

/// True for the try that stands for such a call.
pub(super) fn is_call(dispatch: &Dispatch) -> bool {
    dispatch.reservation().is_some() && dispatch.event == EVENT
}

/// True if the step has opened the job of a synchronous service.
pub(super) fn is_reached(ctx: &Ctx<'_>) -> bool {
    jobs(ctx).next().is_some()
}

/// These jobs, each with its endpoint and its retries.
fn jobs<'c>(ctx: &'c Ctx<'_>) -> impl Iterator<Item = (LocalId, &'c str, u32)> {
    ctx.events().iter().filter_map(|fact| {
        let Event::Job(JobEvent::Created(it)) = fact else { return None };
        let ElementKind::ServiceTask(service) = &ctx.element(it.element).kind else { return None };
        let ServiceTask::Job(task) = service.as_ref() else { return None };
        let endpoint = it.job_type.strip_prefix(ENDPOINT_JOB)?;
        let retries = task.attempts_max.as_ref().map_or(0, |_| it.attempts_max - 1);
        (task.is_synchronous && it.handler.is_none()).then_some((
            it.job,
            endpoint,
            retries.min(RETRIES_MAX),
        ))
    })
}

/// What the submit `own` needs for the next call that it has reached. None if there is no such call.
///
/// # Errors
/// If that call has failed.
pub(super) fn next(
    ctx: &Ctx<'_>,
    asking: &Asking<'_>,
    own: &Happening,
    answered: &[Answered],
) -> Result<Option<Next>, Rejection> {
    let open = jobs(ctx).find(|(job, ..)| ctx.state().job(*job).is_some());
    let has_room = answered.len() < CALLS_MAX && !ctx.is_full();
    let Some((job, endpoint, retries)) = open.filter(|_| has_room) else { return Ok(None) };
    let options = HandlerOptions { cancel: true, retries: Some(retries), ..Default::default() };
    let receiver = Receiver::Endpoint(endpoint.to_owned());
    let handler = Handler { receiver, events: Vec::new(), options };
    let named = Named { name: endpoint.to_owned(), handler };
    let mut it = Happening::of_job(ctx, own, job).expect("the job is open");
    it.asked.push(named.clone());
    let new = Arc::new(asking.reservation(&it, EventName::BeforeSubmit, 0));
    let mut data = request::of(ctx, &it, &named.handler.options);
    data.insert("phase".into(), "call".into());
    let dispatch = named.dispatch(&it, EventName::BeforeSubmit, DispatchKind::Try(new.clone()));
    let dispatch = Dispatch { event: EVENT.to_owned(), ..dispatch };
    let mut question = Question { dispatch, data, earlier: None };
    let used: Vec<LocalId> = answered.iter().map(|it| it.tried).collect();
    if let Some((id, tried, _)) = asking.earlier(&it, &named, &new, &used) {
        let (is_same, is_awaited) = (question.repeats(ctx, id), asking.has_awaited(id));
        let again = match tried.progress.state {
            state if state.is_under_way() => return Ok(Some(Next::Await(id))),
            _ if !is_same => match asking.time_of(ctx, id, &new) {
                Some(time) => return Ok(Some(Next::ReadClockAt(time))),
                None => Again::Never,
            },
            DispatchState::Failed if is_awaited => return Err(failure(ctx, job, tried)),
            DispatchState::Failed => Again::IfTheSame,
            // After a business error, the next call is a new one.
            DispatchState::StrongBlocked if !is_awaited => Again::Never,
            _ => {
                let (_, request) = record::keyed(ctx, id, question.dispatch, question.data);
                return Ok(Some(Next::Take(Answered { job, tried: id, request })));
            }
        };
        question.earlier = Some((id, again));
    }
    if asking.is_in_vain() {
        let message = "its call was cancelled or replaced; try again".to_owned();
        return Err(refusal(ctx, job, message));
    }
    Ok(Some(Next::Ask(Box::new(question))))
}

/// Completes the job with its answer. From here on the call has the record of every other service call.
///
/// # Errors
/// If the job can't go on with the answer.
pub(crate) fn take(ctx: &mut Ctx<'_>, call: &Answered) -> Result<(), Rejection> {
    let tried = ctx.state().dispatches()[&call.tried].clone();
    let Progress { state, ref owner, ref answer, took_ms, .. } = tried.progress;
    let body = answer.clone().filter(|_| state != DispatchState::Waived).unwrap_or_default();
    record::change(ctx, call.tried, DispatchState::Confirmed, |it| it.answer = None);
    let made = Dispatch {
        kind: DispatchKind::Call(call.job),
        options: HandlerOptions { cancel: false, ..tried.options.clone() },
        after: None,
        progress: Progress::default(),
        ..Dispatch::clone(&tried)
    };
    let id = record::write(ctx, ctx.next_id(), made, call.request.clone());
    let made = ctx.state().dispatches()[&id].clone();
    let (fence, owner) = (made.progress.fence, owner.clone().unwrap_or_default());
    answer::answered(ctx, id, &made, &Attempted { fence, owner, took_ms, answer: Ok(body) }, None)?;
    if ctx.state().job(call.job).is_none() {
        return Ok(());
    }
    // The job has refused the answer, or nothing catches its error.
    Err(failure(ctx, call.job, ctx.state().dispatches().get(&id).unwrap_or(&tried)))
}

/// No submit has taken the answer of a call in time. Unless that submit is still at work, all its calls are
/// cancelled, because they succeed or fail together.
pub(super) fn expire(ctx: &mut Ctx<'_>, id: LocalId, call: &Dispatch) {
    let intent = |it: &Dispatch| it.reservation().map(|asked| asked.intent);
    let all = ctx.state().dispatches().iter().filter(|(_, it)| intent(it) == intent(call));
    let tries: Vec<_> = all.map(|(id, it)| (*id, it.clone())).collect();
    let newest = tries.iter().map(|(_, it)| &it.progress);
    let newest = newest.max_by_key(|it| (it.state.is_under_way(), it.at)).unwrap_or(&call.progress);
    let until = Millis(match newest.state {
        state if state.is_under_way() => ctx.now.0 + UNUSED_MS,
        DispatchState::WeakBlocked | DispatchState::Waived => newest.at.0 + ATTENDED_MS,
        _ => newest.at.0 + UNUSED_MS,
    });
    if until > ctx.now {
        let Progress { state, at, .. } = call.progress;
        return record::change(ctx, id, state, |it| (it.until, it.at) = (Some(until), at));
    }
    let calls: Vec<_> = tries.iter().filter(|(_, it)| is_call(it)).map(|(id, _)| *id).collect();
    reservation::cancel(ctx, &calls, "expired");
}

/// The state and message that the answer to a call means. With a business error the receiver has not acted.
///
/// # Errors
/// If the answer is not as agreed.
pub(super) fn verdict(body: &str) -> Result<(DispatchState, Option<String>), String> {
    let members = answer::members(body, &["outcome", "variables", "error"])?;
    let is_agreed = |(name, value): &(&String, &Json)| match name.as_str() {
        "outcome" => value.is_string(),
        "variables" => value.is_object(),
        _ => value["code"].is_string(),
    };
    if let Some((name, _)) = members.iter().find(|it| !is_agreed(it)) {
        return Err(format!("`{name}` of the answer is not as agreed"));
    }
    Ok(members.get("error").map_or((DispatchState::Reserved, None), |error| {
        let words: Vec<_> =
            ["code", "message"].iter().filter_map(|it| error[it].as_str()).collect();
        (DispatchState::StrongBlocked, Some(words.join(": ")))
    }))
}

fn failure(ctx: &Ctx<'_>, job: LocalId, call: &Dispatch) -> Rejection {
    refusal(ctx, job, call.progress.message.clone().unwrap_or_default())
}

fn refusal(ctx: &Ctx<'_>, job: LocalId, message: String) -> Rejection {
    let element = ctx.state().activity(job).expect("the job is open").element;
    Rejection::ServiceFailed { element, message }
}
