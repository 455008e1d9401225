//! Finds out whether somebody has decided about a request, in its instance or in one that it has called.

use crate::ctx::Ctx;
use crate::instance::{ActivityState, Instance, ItemState};
use crate::key::Key;

/// True if another person than the initiator has decided something that was not undone: a task, a vote
/// or a temporary step. Called instances count whether they run or have ended.
pub(crate) fn is_made(ctx: &Ctx<'_>) -> bool {
    let initiator = ctx.state().initiator();
    if is_made_in(ctx.state(), initiator) {
        return true;
    }
    // Calls form a tree, whose depth and width have their own limits.
    let mut todo = calls(ctx.state());
    while let Some(Called { key, has_told_work }) = todo.pop() {
        match key.and_then(|key| ctx.library.instance(key)) {
            Some(called) if is_made_in(&called, initiator) => return true,
            Some(called) => todo.extend(calls(&called)),
            None if has_told_work => return true,
            None => {}
        }
    }
    false
}

fn is_made_in(state: &Instance, initiator: Option<&str>) -> bool {
    let is_other = |user: &String| initiator != Some(user);
    let tasks = state.activities().keys().filter_map(|id| state.task(*id));
    let mut items = tasks.flat_map(|task| task.items.values());
    let visits = state.visits_that_stand();
    let mut decisions = visits.iter().flat_map(|(_, visit)| &visit.decided);
    items.any(|item| matches!(&item.state, ItemState::Decided { by, .. } if is_other(by)))
        || decisions.any(|it| is_other(&it.operator))
}

/// A called instance, as its caller knows it.
struct Called {
    key: Option<Key>,
    /// If the instance can't be read, this stands for a decision.
    has_told_work: bool,
}

/// The calls that are open, and those that have ended and were not undone.
fn calls(state: &Instance) -> Vec<Called> {
    let visits = state.visits_that_stand();
    let ended = visits.iter().flat_map(|(_, visit)| &visit.called);
    let ended = ended.map(|key| Called { key: Some(*key), has_told_work: false });
    let open = state.activities().values().filter_map(|activity| match &activity.state {
        ActivityState::Call(call) => Some(Called { key: call.child, has_told_work: call.worked }),
        _ => None,
    });
    ended.chain(open).collect()
}
