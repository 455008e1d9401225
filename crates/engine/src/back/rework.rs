//! Lines that are marked as rework. If a token takes one back to a node on its active path, the
//! visits since then are taken off the path.
//!
//! Any other line back is only routing: the node is visited once more, and everything done before
//! stays on the path. A rework line runs no compensation handlers. Only operations that go back do
//! that.

use bpmn::{ElementIndex, FlowIndex};

use super::{leave, take_back_results};
use crate::account::{self, called, interrupted, levels};
use crate::ctx::Ctx;
use crate::instance::Visit;
use crate::is_refusal;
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
        let from = round_before(ctx, path, at).unwrap_or(at);
        let undone = leave::visits_from(ctx.state(), branch, from);
        let undone = Vec::from_iter(undone.iter().map(|it| it.visit(ctx.state())));
        let sums = is_sent_back(ctx, &undone, flow.target)
            .then(|| take_back_results::of_sums(ctx, &undone, flow.target));
        leave::forget(ctx, branch, from);
        if let Some(sums) = sums {
            sums.give(ctx, &[]);
        }
    }
}

/// True if a refusal sends a round back to the initiator's task. Then its line does what a return to her does. Any other
/// loop may add to an amount on purpose.
fn is_sent_back(ctx: &Ctx<'_>, round: &[&Visit], to: ElementIndex) -> bool {
    let is_hers =
        |it: &Visit| it.decided.iter().any(|it| ctx.state().initiator() == Some(&it.operator));
    let is_caught = |it: &Visit| {
        let call = ctx.state().account().broken_off(it).filter(|it| it.is_by_error);
        call.is_some_and(|it| called::inside(ctx, it.child, called::is_rejected) == Some(true))
    };
    let has_refused = |it: &Visit| {
        ctx.state().decision_at(it).is_some_and(is_refusal)
            || interrupted::has_refused(ctx, it)
            || is_caught(it)
    };
    let decided = round.iter().filter(|it| levels::is_decided(it) || is_caught(it));
    decided.max_by_key(|it| it.gave).is_some_and(|it| !is_hers(it) && has_refused(it))
        && round.iter().any(|it| it.element == to && is_hers(it))
}

/// Where the round before a visit began, if the visit lies on a line back and that round stands. Its decisions were
/// made anew, so they must not count again when the newer ones are cut.
fn round_before(ctx: &Ctx<'_>, path: &[Visit], at: usize) -> Option<usize> {
    let (definition, (before, since)) = (ctx.model.definition(), path.split_at(at));
    let source = definition.flow(since[0].flow?).source;
    before.last().filter(|it| it.element == source)?;
    let rows = account::rows(definition);
    let is_earlier = |it: &&Visit| rows[it.element.0 as usize] < rows[since[0].element.0 as usize];
    let mut again = since.iter().filter(is_earlier);
    again.find_map(|visit| before.iter().rposition(|it| it.element == visit.element))
}
