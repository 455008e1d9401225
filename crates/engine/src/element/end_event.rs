//! End events: throw their events, then end their branch. A terminate event ends everything in the
//! scope. An error or a cancellation leaves the scope in another way.

use bpmn::{ElementIndex, EndEvent, Throw};

use super::compensation;
use crate::account::refusals;
use crate::ctx::Ctx;
use crate::event::BranchEnded;
use crate::flow::region;
use crate::key::LocalId;

/// Ends the branch of an end event after its work.
pub(crate) fn end(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, end: &EndEvent) {
    if end.throws.iter().any(|throw| matches!(throw, Throw::Terminate)) {
        let scope = ctx.state().scope_of(branch);
        refusals::keep_in(ctx, Some(scope), None);
        region::empty(ctx, scope);
        return region::complete_scope(ctx, scope, element);
    }
    if end.throws.iter().any(|throw| matches!(throw, Throw::Cancel)) {
        refusals::keep_in(ctx, Some(ctx.state().scope_of(branch)), None);
        return compensation::cancel_transaction(ctx, branch, element);
    }
    ctx.emit(BranchEnded { branch });
    region::branch_ended(ctx, branch, element);
}
