//! Lines that are marked as rework. If a token takes one back to a node on its active path, the
//! visits since then are taken off the path.
//!
//! Any other line back is only routing: the node is visited once more, and everything done before
//! stays on the path. A rework line runs no compensation handlers. Only operations that go back do
//! that.

use bpmn::FlowIndex;

use super::leave;
use crate::ctx::Ctx;
use crate::key::LocalId;

/// Cuts the active path of a branch that takes such a line, from the newest visit of its target on.
/// If the target is not on the branch's own path, nothing changes.
pub(crate) fn forget(ctx: &mut Ctx<'_>, branch: LocalId, flow: FlowIndex) {
    let flow = ctx.model.definition().flow(flow);
    if !flow.rework {
        return;
    }
    let path = &ctx.state().branch(branch).path;
    if let Some(at) = path.iter().rposition(|visit| visit.element == flow.target) {
        leave::forget(ctx, branch, at);
    }
}
