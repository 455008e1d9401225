//! A payment that the process itself has released by an event, if the flow has gone back over that since.

use bpmn::{ElementIndex, ElementKind, Throw};

use crate::account::{choices, interrupted, refusals};
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{Occasion, Visit};
use crate::key::LocalId;

/// The event on the way to a branch that the process itself has caused, if the flow has gone back over that.
pub(super) fn undone_throw(ctx: &Ctx<'_>, branch: LocalId) -> Option<ElementIndex> {
    let (state, cut_at) = (ctx.state(), ctx.state().account().cut_at());
    let own = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let mut earlier = own.filter(|it| it.gave < cut_at);
    earlier
        .find(|it| has_lost_throw(ctx, it) || has_lost_value(ctx, branch, it))
        .map(|it| it.element)
}

fn has_lost_throw(ctx: &Ctx<'_>, caught: &Visit) -> bool {
    let until = match ctx.element(caught.element).kind {
        // Such an event catches only once, so a later throw speaks for the same branch.
        ElementKind::CatchEvent(_) => u64::MAX,
        _ if ctx.model.is_main(caught.element) => return false,
        _ if refusals::catches_thrown(ctx, caught.element) => caught.gave,
        _ => return false,
    };
    let throws = |at: ElementIndex| {
        let mut all = interrupted::throws_of(ctx.element(at)).iter();
        all.any(|it| matches!(it, Throw::Signal { .. } | Throw::Escalation { .. }))
            && choices::set_off_by(ctx, at).contains(&caught.element)
    };
    let stands = |it: &Visit| throws(it.element) && it.gave <= until;
    choices::all(ctx).any(|it| ctx.state().visits(it) > 0 && throws(it))
        && !ctx.state().visits_that_stand().iter().any(|it| stands(it.1))
}

/// True for a conditional event that no longer holds since the engine has taken back a value.
fn has_lost_value(ctx: &Ctx<'_>, branch: LocalId, caught: &Visit) -> bool {
    let Some((condition, _)) = ctx.model.condition_of(caught.element, 0) else { return false };
    let changes = ctx.state().account().changes_since(caught.gave);
    let mut taken_back =
        changes.filter(|it| it.occasion == Occasion::Undo).flat_map(|it| &it.before);
    taken_back.any(|it| ctx.model.read_by(condition).any(|name| *name == it.0))
        && evaluate::watched(ctx, branch, condition) != Ok(true)
}
