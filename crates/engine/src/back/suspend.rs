//! Suspend and resume: nothing in an instance moves for a while.
//!
//! Meanwhile [`crate::step`] refuses commands, with few exceptions. Timers and leases that become
//! due keep their rows, so each is handled once after the resume, but a deadline that approves starts anew. The
//! instances that it has called get the same suspension, by which they know it from one of their own.

use std::collections::BTreeMap;

use super::end_instance::check_admin;
use crate::back::effects;
use crate::command::Operator;
use crate::ctx::Ctx;
use crate::event::{CallEvent, CallerOrder, Event, InstanceResumed, Parcel, Suspension};
use crate::instance::{ActivityState, Instance, Measure};
use crate::key::Key;
use crate::rejection::Rejection;
use crate::time::deadline;

/// An administrator suspends the instance. If it is suspended already, nothing changes.
pub(crate) fn suspend(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    timers_run: bool,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    check_admin(ctx, operator)?;
    if ctx.state().suspension().is_some() {
        return Ok(());
    }
    let reason = reason.map(str::to_owned);
    let suspension = Suspension { by: operator.user.clone(), reason, timers_run, at: ctx.now };
    ctx.emit(suspension);
    Ok(())
}

/// An administrator resumes the instance. If it is not suspended, nothing changes.
///
/// # Errors
/// Also while its caller is suspended.
pub(crate) fn resume(ctx: &mut Ctx<'_>, operator: &Operator) -> Result<(), Rejection> {
    check_admin(ctx, operator)?;
    if ctx.state().suspension().is_none() {
        return Ok(());
    }
    if let Some(caller) = ctx.state().parent().filter(|_| of_caller(ctx).is_some()) {
        let reason = format!("its caller is suspended; resume instance {}", caller.instance);
        return Err(Rejection::OperationNotPossible { operation: "resume", reason });
    }
    go_on(ctx, &operator.user);
    Ok(())
}

fn go_on(ctx: &mut Ctx<'_>, by: &str) {
    ctx.emit(InstanceResumed { by: by.to_owned(), at: ctx.now });
    deadline::restart::after_suspension(ctx);
}

/// The caller is suspended.
pub(crate) fn hold(ctx: &mut Ctx<'_>, suspension: &Suspension) {
    if ctx.state().outcome().is_none() && ctx.state().suspension().is_none() {
        ctx.emit(suspension.clone());
    }
}

/// A suspension of the caller holds this instance no longer.
pub(crate) fn release(ctx: &mut Ctx<'_>, suspension: &Suspension) {
    if ctx.state().suspension() == Some(suspension) {
        go_on(ctx, &suspension.by);
    }
}

/// An end lifts a suspension. If work goes on after the end, a fact says so, and that work is offered again.
pub(crate) fn resume_after_end(ctx: &mut Ctx<'_>, before: &Instance) {
    let goes_on = ctx.state().outcome().is_some() && !ctx.state().activities().is_empty();
    if let Some(suspension) = before.suspension().filter(|_| goes_on) {
        ctx.emit(InstanceResumed { by: suspension.by.clone(), at: ctx.now });
    }
}

/// Tells the called instances whose hold a step has begun or ended.
pub(crate) fn hold_called(ctx: &mut Ctx<'_>, before: &Instance) {
    // A called instance must not send anything out before its caller has heard of its start.
    if let Some(suspension) = (!before.has_started()).then(|| of_caller(ctx)).flatten() {
        hold(ctx, &suspension);
    }
    let (mut was, now) = (held(before), held(ctx.state()));
    for child in newly_started(ctx).into_iter().filter(|it| !now.contains_key(it)) {
        let found = ctx.library.instance(child);
        let at_start =
            found.and_then(|it| it.suspension().filter(|s| s.at <= it.started_at()).cloned());
        was.extend(at_start.map(|it| (child, it)));
    }
    if was == now || !effects::is_writable(ctx) {
        return;
    }
    for (&child, suspension) in was.iter().filter(|(child, _)| !now.contains_key(*child)) {
        ctx.post(Parcel::ToChild { child, order: CallerOrder::Release(suspension.clone()) });
    }
    for (&child, suspension) in now.iter().filter(|(child, _)| !was.contains_key(*child)) {
        ctx.post(Parcel::ToChild { child, order: CallerOrder::Hold(suspension.clone()) });
    }
}

/// The suspension of a caller that waits for this instance, if the caller will tell of its end.
fn of_caller(ctx: &Ctx<'_>) -> Option<Suspension> {
    let parent = ctx.state().parent()?;
    let caller = ctx.library.instance(parent.instance)?;
    let holds =
        |_: &&Suspension| caller.activity(parent.call).is_some() && effects::is_writable(ctx);
    caller.suspension().filter(holds).cloned()
}

/// The called instances that the suspension of an instance holds.
fn held(state: &Instance) -> BTreeMap<Key, Suspension> {
    let Some(suspension) = state.suspension() else { return BTreeMap::new() };
    let calls = state.activities().having(Measure::Calls);
    let children = calls.filter_map(|(_, it)| match &it.state {
        ActivityState::Call(call) => call.child,
        _ => None,
    });
    children.map(|child| (child, suspension.clone())).collect()
}

/// The called instances of whose start this step has heard.
fn newly_started(ctx: &Ctx<'_>) -> Vec<Key> {
    let started = ctx.events().iter().filter_map(|event| match event {
        Event::Call(CallEvent::ChildStarted(it)) => Some(it.child),
        _ => None,
    });
    started.collect()
}
