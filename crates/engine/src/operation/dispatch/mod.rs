//! Dispatches: which handlers are called for a step, and what their answers do.
//!
//! No element and no operation knows of handlers. `happening.rs` reads the events from the facts of a
//! step. `pre_event.rs` decides whether the step may be committed, and `reservation.rs` confirms or
//! cancels the tries. `record.rs` keeps the queues, and `answer.rs` takes what comes back.

mod happening;
mod request;
mod pre_event;
mod reservation;
mod service;
mod http_task;
mod notice;
mod record;
mod answer;

pub use answer::verdict;
pub(crate) use answer::{act, as_job_or_timer};
pub use pre_event::{ACK_ALL, instance_of_token};
pub(crate) use service::skip as skip_job;

use self::pre_event::{Question, Verdict};
use crate::command::Command;
use crate::ctx::{Automatism, Ctx};
use crate::event::DispatchKind;
use crate::instance::Instance;
use crate::key::LocalId;
use crate::rejection::Rejection;
use crate::step::Terms;

/// What becomes of a step that was decided without its handlers.
pub(crate) enum Next {
    /// It has its dispatches now, and can be committed.
    Commit,
    /// It has to be decided again without this automatism, for this reason.
    Stop(Automatism, String),
    /// It needs the answer to a try that is under way.
    Await(LocalId),
    /// It needs the answer to this question.
    Ask(Box<Question>),
}

/// Checks the pre-events of a decided step. If they all pass, adds the dispatches that follow from it.
pub(crate) fn follow(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    command: &Command,
    terms: &Terms<'_>,
) -> Result<Next, Rejection> {
    if let Some(stop) = pre_event::skip_without_a_way(ctx) {
        return Ok(stop);
    }
    if ctx.dry_run || terms.calls_nobody {
        return Ok(Next::Commit);
    }
    let happenings = happening::of(ctx, before, command);
    let passed = match pre_event::check(ctx, before, command, terms, &happenings)? {
        Verdict::Passed(passed) => passed,
        Verdict::NotYet(next) => return Ok(next),
    };
    for (id, happening) in passed {
        reservation::confirm(ctx, id, happening);
    }
    happenings.iter().for_each(|it| reservation::confirm_removed(ctx, it));
    reservation::cancel_outdated(ctx, before);
    for happening in &happenings {
        for handler in &happening.told {
            let dispatch = handler.dispatch(happening, happening.event, DispatchKind::Notify);
            let data = request::of(ctx, happening, &dispatch.options);
            record::open(ctx, dispatch, data);
        }
    }
    service::follow_jobs(ctx);
    notice::send(ctx, before);
    record::advance_queues(ctx)?;
    Ok(Next::Commit)
}
