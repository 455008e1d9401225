//! Opens the jobs of a node, with the attempts, pauses and priority that its file gives them.

use bpmn::{Continuation, ElementIndex, JobTask};

use crate::ctx::Ctx;
use crate::data::evaluate::{number, optional, text};
use crate::time::schedule;
use crate::{JobCreated, LocalId, NodeSide};

/// The job type of continuations. No worker gets them.
pub const CONTINUATION: &str = "quorate:async";
/// Number of attempts of a job if the file does not set it.
const ATTEMPTS_DEFAULT: u32 = 3;
/// The first pause at an async node without a retry cycle. Each further pause is twice as long.
const PAUSE_MS: u64 = 1_000;
/// How often that pause doubles: to about an hour.
const DOUBLINGS_MAX: u32 = 12;
/// After this many failures, no pause of a retry cycle is shorter than [`PAUSE_MS`].
const QUICK_FAILURES_MAX: u32 = 10;

/// What a job does.
pub(crate) enum JobFor<'a> {
    /// The node's own work.
    Node(&'a JobTask),
    /// The listener with this number.
    Listener(&'a JobTask, usize),
    /// A resolver or a call of Java code, with its job type and number.
    Question(String, usize),
    /// It lets the token go on.
    Continuation(NodeSide),
}

/// Opens a job, or says which of its expressions fails.
pub(crate) fn open(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    what: JobFor<'_>,
) -> Result<LocalId, String> {
    let created = planned(ctx, branch, element, what)?;
    let job = created.job;
    ctx.emit(created);
    Ok(job)
}

/// The job that would open.
pub(super) fn planned(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    what: JobFor<'_>,
) -> Result<JobCreated, String> {
    let (job_type, task, handler, continues) = match what {
        JobFor::Node(task) => (text(ctx, branch, &task.job_type)?, Some(task), None, None),
        JobFor::Listener(task, at) => {
            (text(ctx, branch, &task.job_type)?, Some(task), Some(at), None)
        }
        JobFor::Question(job_type, at) => (job_type, None, Some(at), None),
        JobFor::Continuation(side) => (CONTINUATION.to_owned(), None, None, Some(side)),
    };
    if job_type.is_empty() {
        return Err("the job type is empty".to_owned());
    }
    let marks = &ctx.element(element).extras().continuation;
    let of_cycle = cycle(ctx, branch, marks)?.map(|(attempts, _)| attempts);
    let own = optional(task.and_then(|it| it.attempts_max.as_ref()), |it| {
        match number(ctx, branch, it)? {
            attempts @ 1.. => Ok(attempts.cast_unsigned()),
            attempts => Err(format!("attempts must be at least 1, found {attempts}")),
        }
    })?;
    let priority = optional(marks.priority.as_ref(), |it| {
        let found = text(ctx, branch, it)?;
        found.parse().map_err(|_| format!("the priority must be a whole number, found {found}"))
    })?;
    Ok(JobCreated {
        job: ctx.next_id(),
        branch,
        element,
        job_type: job_type.into(),
        attempts_max: own.or(of_cycle).unwrap_or(ATTEMPTS_DEFAULT),
        exclusive: task.is_some_and(|it| it.exclusive)
            || (marks.is_async() && !marks.not_exclusive),
        handler: handler.map(|at| u32::try_from(at).expect("handlers are few")),
        priority: priority.unwrap_or(0),
        continues,
        at: ctx.now,
    })
}

/// The attempts and pauses of a node's retry cycle, if it has one.
fn cycle(
    ctx: &Ctx<'_>,
    branch: LocalId,
    marks: &Continuation,
) -> Result<Option<(u32, Vec<u64>)>, String> {
    optional(marks.retry_cycle.as_ref(), |it| {
        let found = text(ctx, branch, it)?;
        let wrong =
            || format!("the retry cycle must be like R5/PT5M or PT10M,PT20M, found {found}");
        let (attempts, pauses) = Continuation::retries(&found).ok_or_else(wrong)?;
        let in_ms = |pause| {
            schedule::after_duration(pause, ctx.now).map(|it| it.due.0.saturating_sub(ctx.now.0))
        };
        Ok((attempts, pauses.into_iter().map(in_ms).collect::<Result<_, _>>()?))
    })
}

/// The pause of a job after this many failures, if its node asks for one.
pub(crate) fn pause_ms(ctx: &Ctx<'_>, job: LocalId, failures: u32) -> Option<u64> {
    let (activity, earlier) = (ctx.state().activity(job)?, failures.checked_sub(1)?);
    let marks = &ctx.element(activity.element).extras().continuation;
    match cycle(ctx, activity.branch, marks) {
        Ok(Some((_, pauses))) => {
            let least_ms = if failures > QUICK_FAILURES_MAX { PAUSE_MS } else { 0 };
            pauses.get(earlier as usize).or(pauses.last()).map(|ms| least_ms.max(*ms))
        }
        Ok(None) if !marks.is_async() => None,
        _ => Some(PAUSE_MS << earlier.min(DOUBLINGS_MAX)),
    }
}
