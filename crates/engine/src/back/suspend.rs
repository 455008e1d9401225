//! Suspend and resume: nothing in an instance moves for a while.
//!
//! Meanwhile [`crate::step`] refuses commands, with few exceptions. Timers and leases that become
//! due keep their rows, so each is handled once after the resume.

use super::end_instance::check_admin;
use crate::command::Operator;
use crate::ctx::Ctx;
use crate::event::{InstanceResumed, Suspension};
use crate::rejection::Rejection;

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
pub(crate) fn resume(ctx: &mut Ctx<'_>, operator: &Operator) -> Result<(), Rejection> {
    check_admin(ctx, operator)?;
    if ctx.state().suspension().is_some() {
        ctx.emit(InstanceResumed { by: operator.user.clone(), at: ctx.now });
    }
    Ok(())
}
