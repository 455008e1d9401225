//! Makes a branch wait before an element whose earlier work is still being undone.
//!
//! The branch is parked like a stopped one, but without an incident: nobody has to repair anything,
//! and the branch goes on by itself.

use bpmn::ElementIndex;

use super::compensation;
use crate::ctx::{Ctx, Move};
use crate::event::{BranchStopped, BranchUnparked};
use crate::instance::{ActivityState, Instance, Measure, Stage};
use crate::key::LocalId;

/// Makes a branch wait if the last completion of an element is still being undone, or will be. True
/// if it waits.
pub(super) fn holds_up(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let is_undone = compensation::is_being_undone(ctx, element);
    if is_undone {
        let (activity, stage, at) = (ctx.next_id(), Stage::Entering, ctx.now);
        ctx.emit(BranchStopped { activity, branch, element, stage, at });
    }
    is_undone
}

/// Lets a branch go on when its element is undone. True if there was one.
pub(crate) fn go_on(ctx: &mut Ctx<'_>) -> bool {
    let state = ctx.state();
    let is_free = |element| !compensation::is_being_undone(ctx, element);
    let Some((id, open)) = state
        .activities()
        .having(Measure::Parked)
        .find(|(id, it)| waits(state, **id) && is_free(it.element))
    else {
        return false;
    };
    let (activity, branch, element) = (*id, open.branch, open.element);
    ctx.emit(BranchUnparked { activity });
    ctx.push(Move::at(Stage::Entering, branch, element));
    true
}

/// True for an activity of a branch that waits until its element is undone.
pub(crate) fn waits(state: &Instance, activity: LocalId) -> bool {
    let stopped = ActivityState::Parked { stage: Stage::Entering };
    state.activity(activity).is_some_and(|it| it.state == stopped)
        && !state.incidents().values().any(|it| it.activity == Some(activity))
}
