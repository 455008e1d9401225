//! Takes what comes back for a dispatch: an answer, a failure, the end of a wait, or an administrator.

use bpmn::Receiver;
use serde_json::Value as Json;

use super::request::{self, Data};
use super::{record, reservation, service, synchronous};
use crate::UpdateJob;
use crate::command::{
    AttemptFailed, Attempted, Command, DispatchAction, FailJob, Operator, Variables,
};
use crate::ctx::Ctx;
use crate::element::job;
use crate::event::{Dispatch, DispatchKind, DispatchState, Progress};
use crate::key::{LocalId, Millis};
use crate::operation::{check_admin, check_operator};
use crate::rejection::Rejection;

/// Most bytes of an answer or message that a dispatch keeps.
const KEPT_BYTES_MAX: usize = 2_000;

/// Pause before the first retry, unless the handler says otherwise.
const PAUSE_MS: u64 = 1_000;

/// The same for a try, for which a person waits.
const TRY_PAUSE_MS: u64 = 100;

/// The pauses as multiples of the first one. The last one is repeated.
const PAUSES: [u64; 16] =
    [1, 2, 4, 8, 15, 30, 60, 120, 300, 900, 1_800, 3_600, 10_800, 28_800, 86_400, 172_800];

/// Longest pause: two days.
const PAUSE_MS_MAX: u64 = 172_800_000;

/// Carries out a command about a dispatch.
pub(crate) fn act(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    action: &DispatchAction,
) -> Result<(), Rejection> {
    match action {
        DispatchAction::Answer(attempt) => {
            let dispatch = ctx.state().calling(id).filter(|it| it.progress.fence == attempt.fence);
            let dispatch = dispatch.ok_or(Rejection::DispatchNotOpen(id))?.clone();
            answered(ctx, id, &dispatch, attempt, None)
        }
        DispatchAction::GiveUp(operator) => {
            check_operator(ctx, operator)?;
            reservation::give_up(ctx, id, operator)
        }
        DispatchAction::Retry(operator)
        | DispatchAction::Skip(operator)
        | DispatchAction::Cancel(operator) => mend(ctx, id, operator, action),
    }
}

/// Carries out a command that knows a dispatch as a job or as a timer. None for every other command.
pub(crate) fn as_job_or_timer(
    ctx: &mut Ctx<'_>,
    command: &Command,
) -> Option<Result<(), Rejection>> {
    let (Command::FireTimer { timer: id, .. }
    | Command::ActivateJob { job: id, .. }
    | Command::CompleteJob { job: id, .. }
    | Command::UpdateJob(UpdateJob { job: id, .. })
    | Command::FailJob(FailJob { job: id, .. })) = *command
    else {
        return None;
    };
    let dispatch = ctx.state().dispatches().get(&id)?.clone();
    Some(match command {
        Command::UpdateJob(command) => update(ctx, &dispatch, command),
        Command::FireTimer { due, .. } => wake(ctx, id, &dispatch, *due),
        _ => work(ctx, id, &dispatch, command),
    })
}

/// A pause, a lease or a reservation has run out.
fn wake(ctx: &mut Ctx<'_>, id: LocalId, dispatch: &Dispatch, due: Millis) -> Result<(), Rejection> {
    let Progress { state, until, .. } = dispatch.progress;
    if until != Some(due) || due > ctx.now {
        return Err(Rejection::NotDue(id));
    }
    if state == DispatchState::Paused || dispatch.reservation().is_none() {
        record::change(ctx, id, DispatchState::Calling, |_| {});
    } else if state.is_under_way() {
        let message =
            format!("no worker for jobs of type {} answered in time", dispatch.receiver.name());
        let failure = AttemptFailed { is_final: true, ..message.into() };
        let attempt = by_worker(ctx, dispatch, Err(failure));
        return answered(ctx, id, dispatch, &attempt, None);
    } else if synchronous::is_call(dispatch) {
        synchronous::expire(ctx, id, dispatch);
    } else {
        reservation::cancel(ctx, &[id], "expired");
    }
    Ok(())
}

fn by_worker(
    ctx: &Ctx<'_>,
    dispatch: &Dispatch,
    answer: Result<String, AttemptFailed>,
) -> Attempted {
    let Progress { fence, ref owner, at, .. } = dispatch.progress;
    Attempted {
        fence,
        owner: owner.clone().unwrap_or_default(),
        took_ms: ctx.now.0.saturating_sub(at.0),
        answer,
    }
}

/// A worker changes its lease.
fn update(ctx: &mut Ctx<'_>, dispatch: &Dispatch, command: &UpdateJob) -> Result<(), Rejection> {
    let Progress { state, attempts: newest, until, .. } = dispatch.progress;
    if let Some(attempt) = command.attempt.filter(|attempt| *attempt != newest) {
        return Err(Rejection::LeaseLost { attempt, newest });
    }
    // A try keeps its own time limit.
    let limit = dispatch.reservation().and(until);
    let (state, until) = match (state, command.lease_ms, command.attempts_left) {
        (DispatchState::Leased, Some(0), None) => (DispatchState::Calling, limit),
        (DispatchState::Leased, Some(ms), None) if limit.is_none() => {
            (state, Some(Millis(ctx.now.0.saturating_add(ms))))
        }
        (DispatchState::Leased, ..) => {
            let reason =
                "a handler sets the attempts of its jobs, and the time for a pre-event".to_owned();
            return Err(Rejection::OperationNotPossible { operation: "the change", reason });
        }
        _ => return Err(Rejection::JobNotAvailable(command.job)),
    };
    record::change(ctx, command.job, state, |it| it.until = until);
    Ok(())
}

/// A worker leases, completes or fails a dispatch.
fn work(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    dispatch: &Dispatch,
    command: &Command,
) -> Result<(), Rejection> {
    let Progress { state, attempts: newest, until, .. } = dispatch.progress;
    if !matches!(
        (&dispatch.receiver, state),
        (Receiver::Worker(_), DispatchState::Calling | DispatchState::Leased)
    ) {
        return Err(Rejection::JobNotOpen(id));
    }
    let (attempt, answer, failed) = match command {
        Command::ActivateJob { worker, deadline, .. } if state == DispatchState::Calling => {
            record::change(ctx, id, DispatchState::Leased, |it| {
                // A try keeps its own time limit.
                (it.attempts, it.owner, it.until) =
                    (newest + 1, Some(worker.clone()), until.or(Some(*deadline)));
            });
            return Ok(());
        }
        Command::CompleteJob { attempt, variables, .. } => {
            if !dispatch.needs_answer() && !variables.is_empty() {
                let message = "the event has happened already, so its job sets no variables and denies nothing";
                ctx.warn("VARIABLES_IGNORED", None, message.to_owned());
            }
            (attempt, Ok(request::variables(variables, &[]).to_string()), None)
        }
        Command::FailJob(failed) => {
            if !failed.variables.is_empty() {
                ctx.warn(
                    "VARIABLES_IGNORED",
                    None,
                    "the job of a handler has no variables of its own".to_owned(),
                );
            }
            (&failed.attempt, Err(failed.message.clone().into()), Some(failed))
        }
        _ => return Err(Rejection::JobNotAvailable(id)),
    };
    // A try that is asked again may be about other data, so an older lease can't answer it.
    let is_asked_again = dispatch.needs_answer() && state != DispatchState::Leased;
    match *attempt {
        Some(attempt) if attempt != newest || is_asked_again => {
            Err(Rejection::LeaseLost { attempt, newest })
        }
        _ => answered(ctx, id, dispatch, &by_worker(ctx, dispatch, answer), failed),
    }
}

/// Records the end of an attempt. A worker that `failed` may say how it goes on.
pub(super) fn answered(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    dispatch: &Dispatch,
    attempt: &Attempted,
    failed: Option<&FailJob>,
) -> Result<(), Rejection> {
    let delivered = (DispatchState::Delivered, None);
    let result = match (&dispatch.kind, &attempt.answer) {
        (DispatchKind::Call(job), answer) => {
            service::answered(ctx, *job, answer).map(|()| delivered)
        }
        (_, Err(failure)) => Err(failure.clone()),
        (DispatchKind::Try(_), Ok(body)) if synchronous::is_call(dispatch) => {
            synchronous::verdict(body).map_err(AttemptFailed::from)
        }
        (DispatchKind::Try(_), Ok(body)) => verdict(body).map_err(AttemptFailed::from),
        (_, Ok(_)) => Ok(delivered),
    };
    let was_refused = matches!(dispatch.kind, DispatchKind::Call(_))
        && attempt.answer.as_ref().is_err_and(|it| it.is_final);
    // The command that waits for a synchronous call goes on with the whole answer.
    let is_needed = result.is_ok() && synchronous::is_call(dispatch);
    let failures = dispatch.progress.failures + u32::from(result.is_err());
    let asked_ms = result.as_ref().err().map_or(0, |it| it.retry_after_ms.min(PAUSE_MS_MAX));
    let (state, message) = result.unwrap_or_else(|AttemptFailed { message, is_final, .. }| {
        // A receiver that refuses a post-event may only be set up wrongly for a while.
        let may_retry = failures <= dispatch.retries()
            && !(is_final && (dispatch.needs_answer() || dispatch.is_notice()));
        let state = match dispatch.kind {
            _ if failed.and_then(|it| it.attempts_left).map_or(may_retry, |left| left > 0) => {
                DispatchState::Paused
            }
            DispatchKind::Try(_) => DispatchState::Failed,
            _ => DispatchState::Dead,
        };
        (state, Some(message))
    });
    let message = message.as_deref().map(kept);
    let state = match (state, &dispatch.kind) {
        (DispatchState::Dead, DispatchKind::Call(job)) => {
            let has_not_acted = was_refused && !dispatch.progress.may_have_acted;
            service::give_up(ctx, *job, message.clone().unwrap_or_default(), has_not_acted)?
        }
        _ => state,
    };
    let of_file = match dispatch.kind {
        DispatchKind::Call(job) => job::pause_ms(ctx, job, failures),
        _ => None,
    };
    record::change(ctx, id, state, |it| {
        if state == DispatchState::Paused {
            let own = failed.map(|it| it.backoff_ms).filter(|ms| *ms > 0);
            let own = own.unwrap_or_else(|| pause_ms(dispatch, failures)).min(PAUSE_MS_MAX);
            it.until = Some(Millis(it.at.0 + of_file.unwrap_or(own).max(asked_ms)));
        }
        // The attempt of a worker counts from its lease.
        it.attempts += u32::from(!matches!(dispatch.receiver, Receiver::Worker(_)));
        it.may_have_acted |= state != DispatchState::StrongBlocked && !was_refused;
        let body = attempt.answer.as_deref().ok().filter(|body| !body.is_empty());
        it.answer = body.map(if is_needed { str::to_owned } else { kept });
        (it.failures, it.message) = (failures, message);
        (it.owner, it.took_ms) = (Some(attempt.owner.clone()), attempt.took_ms);
    });
    Ok(())
}

fn pause_ms(dispatch: &Dispatch, failures: u32) -> u64 {
    let default = if dispatch.reservation().is_some() { TRY_PAUSE_MS } else { PAUSE_MS };
    dispatch.options.pause_ms.unwrap_or(default) * PAUSES[(failures as usize).min(PAUSES.len()) - 1]
}

fn kept(text: &str) -> String {
    text[..text.floor_char_boundary(KEPT_BYTES_MAX)].to_owned()
}

/// The members of an answer that are not null. It may have no others than `agreed`, because a misspelt
/// block must not pass.
pub(super) fn members(body: &str, agreed: &[&str]) -> Result<Data, String> {
    let body = if body.trim().is_empty() { "null" } else { body };
    let found = serde_json::from_str::<Option<Data>>(body);
    let mut found = found
        .map_err(|error| format!("the answer is no JSON object: {error}"))?
        .unwrap_or_default();
    found.retain(|_, value| !value.is_null());
    match found.keys().find(|name| !agreed.contains(&name.as_str())) {
        Some(name) => {
            Err(format!("the answer has `{name}`; it may only have {}", agreed.join(", ")))
        }
        None => Ok(found),
    }
}

/// The state and message that the answer to a try means.
///
/// # Errors
/// If the answer is not as agreed.
pub fn verdict(body: &str) -> Result<(DispatchState, Option<String>), String> {
    let (mut message, mut is_weak, mut is_denied) = (None, false, false);
    for (name, value) in members(body, &["alertMessage", "weakBlock", "denied", "deniedReason"])? {
        match (name.as_str(), value) {
            ("alertMessage", Json::String(text)) => {
                message = Some(text).filter(|it| !it.is_empty())
            }
            ("weakBlock", Json::Bool(flag)) => is_weak = flag,
            ("denied", Json::Bool(flag)) => is_denied = flag,
            // Members come in the order of their names, so `denied` is known here.
            ("deniedReason", Json::String(text)) => {
                message = message.or(Some(text).filter(|it| is_denied && !it.is_empty()))
            }
            (_, value) => {
                return Err(format!("`{name}` of the answer is {value}, which has the wrong type"));
            }
        }
    }
    Ok(match message {
        _ if is_denied => (
            DispatchState::StrongBlocked,
            message.or_else(|| Some("a listener denied it".to_owned())),
        ),
        Some(_) if is_weak => (DispatchState::WeakBlocked, message),
        Some(_) => (DispatchState::StrongBlocked, message),
        None => (
            DispatchState::Reserved,
            is_weak.then(|| "a weak block without a message passes".to_owned()),
        ),
    })
}

/// An administrator retries, skips or cancels a dispatch.
fn mend(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    operator: &Operator,
    action: &DispatchAction,
) -> Result<(), Rejection> {
    use DispatchAction::{Retry, Skip};
    use DispatchState::{Calling, Cancelled, Dead, Paused, Queued, Skipped, Waived};
    check_operator(ctx, operator)?;
    check_admin(ctx, operator)?;
    let dispatch = ctx.state().dispatches().get(&id).ok_or(Rejection::DispatchNotOpen(id))?.clone();
    if let (DispatchKind::Call(_), Some(suspension)) = (&dispatch.kind, ctx.state().suspension()) {
        return Err(Rejection::InstanceSuspended { by: suspension.by.clone() });
    }
    let state = match (action, &dispatch.kind, dispatch.progress.state) {
        (Retry(_), _, Paused) => Calling,
        (Retry(_), DispatchKind::Call(job), Dead) => return service::retry(ctx, *job),
        (Retry(_), _, Dead) => Queued,
        (Retry(_), _, state) => {
            let reason = format!(
                "the dispatch is {}; only a paused or dead one is sent again",
                state.as_str()
            );
            return Err(Rejection::OperationNotPossible { operation: "retry", reason });
        }
        (Skip(_), DispatchKind::Try(_), _) => Waived,
        (Skip(_), DispatchKind::Call(job), _) => {
            service::skip(ctx, *job, &Variables::new()).map(|()| Skipped)?
        }
        (Skip(_), ..) => Skipped,
        (_, DispatchKind::Try(_), _) => {
            reservation::cancel(ctx, &[id], "administrator");
            return Ok(());
        }
        (_, DispatchKind::Call(_), Dead) => Dead,
        (_, DispatchKind::Call(job), _) => {
            service::fail(ctx, *job, format!("{} cancelled its call", operator.user))
                .map(|()| Dead)?
        }
        _ => Cancelled,
    };
    record::change(ctx, id, state, |it| {
        it.owner = Some(operator.user.clone());
        it.may_have_acted |= dispatch.progress.state.is_under_way();
        if state == Queued {
            it.failures = 0;
        }
    });
    Ok(())
}
