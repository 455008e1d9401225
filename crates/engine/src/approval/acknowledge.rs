//! The caller has to acknowledge that it knows of an instance which it started. If the answer to a
//! start was lost, no later call about the first node would show that the instance exists.

use crate::back;
use crate::command::{ActOnItem, Command, HearChild, WorkAction};
use crate::ctx::Ctx;
use crate::event::{
    AcknowledgeAwaited, ActivityCancelled, Cause, OutcomeClass, Purpose, StartAcknowledged,
    TimerArmed, TimerFired,
};
use crate::instance::{ActivityState, Instance, Measure};
use crate::key::{LocalId, Millis};
use crate::rejection::Rejection;
use crate::time::schedule;
use bpmn::ElementIndex;

/// Outcome code of an instance whose start was not acknowledged.
const ABANDONED: &str = "abandoned";

/// The time until which the start has to be acknowledged. None if the process does not require it.
pub(crate) fn acknowledge_due(ctx: &Ctx<'_>) -> Result<Option<Millis>, Rejection> {
    let Some(within) = &ctx.model.definition().policies.acknowledge_within else {
        return Ok(None);
    };
    match schedule::after_duration(within, ctx.now) {
        Ok(schedule) => Ok(Some(schedule.due)),
        Err(message) => Err(Rejection::StartNotPossible {
            reason: format!("the time to acknowledge the start in: {message}"),
        }),
    }
}

/// Begins to wait for the acknowledgement of the start.
pub(crate) fn await_acknowledge(ctx: &mut Ctx<'_>, element: ElementIndex, due: Millis) {
    let cancels = ctx.model.definition().policies.cancel_unacknowledged;
    ctx.emit(AcknowledgeAwaited { cancels });
    let (timer, at) = (ctx.next_id(), ctx.now);
    ctx.emit(TimerArmed {
        timer,
        branch: Instance::ROOT_BRANCH,
        element,
        host: Some(Instance::ROOT_REGION),
        due,
        repeats_left: Some(0),
        every: None,
        purpose: Purpose::Acknowledge,
        at,
    });
}

/// Acknowledges the start of a running or finished instance. Anybody who may see the instance can
/// do this, because it is the calling system that knows of the instance, whatever person it names.
pub(crate) fn acknowledge_start(ctx: &mut Ctx<'_>) {
    if ctx.state().acknowledge().is_none() {
        return;
    }
    if let Some(activity) = armed(ctx.state()) {
        ctx.emit(ActivityCancelled { activity });
    }
    ctx.emit(StartAcknowledged { at: ctx.now });
}

/// A calling system that lets a person decide a task knows the instance, so this acknowledges the
/// start too. The same is true for a task of an instance that this one called.
pub(crate) fn acknowledge_by_deciding(ctx: &mut Ctx<'_>, command: &Command) {
    let decides = matches!(
        command,
        Command::CompleteTask(_)
            | Command::Work(ActOnItem { action: WorkAction::Return(_), .. })
            | Command::ChildNews(HearChild { decided: true, .. })
    );
    if decides {
        acknowledge_start(ctx);
    }
}

fn armed(state: &Instance) -> Option<LocalId> {
    let mut activities = state.activities().having(Measure::Timers);
    let is_it = |state: &ActivityState| matches!(state, ActivityState::Timer(timer) if timer.purpose == Purpose::Acknowledge);
    activities.find(|(_, activity)| is_it(&activity.state)).map(|(id, _)| *id)
}

/// The start was not acknowledged in time. If the process says so, the instance ends. Otherwise it
/// goes on, and stays in the list of unacknowledged instances.
pub(crate) fn acknowledge_overdue(ctx: &mut Ctx<'_>, timer: LocalId) {
    ctx.emit(TimerFired { timer, at: ctx.now });
    if ctx.state().acknowledge().is_some_and(|awaited| awaited.cancels) {
        let (class, cause) = (OutcomeClass::Abandoned, Cause::Unacknowledged);
        back::finish_with(ctx, class, ABANDONED, cause, None, None);
    }
}
