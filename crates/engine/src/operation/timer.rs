//! A timer is due.

use crate::approval;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{Purpose, TimerFired};
use crate::flow::catch;
use crate::instance::ActivityState;
use crate::key::{LocalId, Millis};
use crate::rejection::Rejection;
use crate::time::deadline;

/// Fires a timer. `due` is the time that was set. A late or repeated wake-up finds another due
/// time, or no timer, and is refused. So a timer fires once.
pub(crate) fn fire(ctx: &mut Ctx<'_>, id: LocalId, due: Millis) -> Result<(), Rejection> {
    let activity = ctx.state().activity(id).ok_or(Rejection::NotDue(id))?;
    let ActivityState::Timer(state) = &activity.state else { return Err(Rejection::NotDue(id)) };
    let is_early = due > ctx.now && !planted::is(planted::Bug::EarlyTimer);
    if state.due != due || is_early {
        return Err(Rejection::NotDue(id));
    }
    match state.purpose {
        Purpose::Event => catch::happened(ctx, id, &Variables::new()),
        Purpose::Deadline(index) => deadline::passed(ctx, id, index),
        Purpose::Timeout(_) => ctx.emit(TimerFired { timer: id, at: ctx.now }),
        Purpose::Acknowledge => approval::acknowledge_overdue(ctx, id),
    }
    Ok(())
}
