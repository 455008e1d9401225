//! Dispatches: which handlers are called for a step, and what their answers do.
//!
//! They are facts of their instance, so a confirm is committed with its submit, and a cancel with whatever closes the
//! task. The price: a pre-event costs one more commit, and a try whose leader died does not count.
//!
//! No element and no operation knows of handlers, so none can forget them. `happening.rs` finds the events of a step.
//! `pre_event.rs` and `synchronous.rs` decide whether the step may be committed, and `reservation.rs`
//! confirms or cancels the tries. `record.rs` keeps the queues, and `answer.rs` takes what comes back.

mod happening;
mod request;
mod pre_event;
mod synchronous;
mod question;
mod reservation;
mod service;
pub(crate) mod http_inputs;
mod http_task;
mod notice;
mod record;
mod answer;

pub use answer::verdict;
pub(crate) use answer::{act, as_job_or_timer};
pub use notice::{CardPress, PressVerdict, request_for_app};
pub use pre_event::{ACK_ALL, instance_of_token};
pub(crate) use service::skip as skip_job;
pub(crate) use synchronous::{Answered, take};

use bpmn::EventName;

use self::pre_event::{Asking, Verdict};
use self::question::Question;
use crate::command::Command;
use crate::ctx::{Automatism, Ctx};
use crate::event::DispatchKind;
use crate::instance::Instance;
use crate::key::{LocalId, Millis};
use crate::model::Model;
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
    /// It has to be decided again, and its expressions read this time, as they did for a try.
    ReadClockAt(Millis),
    /// It has to be decided again, and goes on with the answer to this call.
    Take(Answered),
}

/// What the last step of a command knows of the whole command. Only a migration has two steps.
#[derive(Clone, Copy)]
pub(crate) struct Whole<'a> {
    /// The instance before the command, and its model.
    pub(crate) since: (&'a Model, &'a Instance),
    /// The synchronous calls whose answers it has taken.
    pub(crate) answered: &'a [Answered],
}

/// Checks the pre-events of a decided step. If they all pass, adds the dispatches that follow from it.
pub(crate) fn follow(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    command: &Command,
    terms: &Terms<'_>,
    whole: Option<Whole<'_>>,
) -> Result<Next, Rejection> {
    if let Some(stop) = pre_event::skip_without_a_way(ctx) {
        return Ok(stop);
    }
    if ctx.dry_run || terms.calls_nobody {
        return Ok(Next::Commit);
    }
    let happenings = happening::of(ctx, before, command, whole.map(|it| it.since));
    let passed = match pre_event::check(ctx, before, command, terms, &happenings)? {
        Verdict::Passed(passed) => passed,
        Verdict::NotYet(next) => return Ok(next),
    };
    let submit = happenings.iter().find(|it| it.is_own && it.event == EventName::Submitted);
    if let Some((submit, whole)) = submit.zip(whole).filter(|_| synchronous::is_reached(ctx)) {
        let asking = Asking::new(before, command, terms, Some(submit));
        if let Some(next) = synchronous::next(ctx, &asking, submit, whole.answered)? {
            return Ok(next);
        }
    }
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
    notice::send(ctx, before, whole);
    record::advance_queues(ctx)?;
    Ok(Next::Commit)
}

/// Opens the call of an imported job that is not for workers. No handler hears of it.
pub(crate) fn call_for_job(ctx: &mut Ctx<'_>, job: crate::LocalId) -> Result<(), Rejection> {
    service::open(ctx, job).map_or(Ok(()), |_| record::advance_queues(ctx))
}
