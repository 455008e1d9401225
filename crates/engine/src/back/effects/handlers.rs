//! Finds the compensation handler that undoes an effect.

use std::collections::BTreeSet;

use super::{family, is_writable};
use crate::back::Held;
use crate::ctx::Ctx;
use crate::element::compensation::{has_own_handler, still_to_undo};
use crate::event::DebtKind;
use crate::instance::{Doer, EffectRecord, EffectState, Instance, VisitId};
use crate::model::Model;

/// The visit whose handler undoes the work of a visit: the outermost completed sub-process around it that has
/// one, or else the visit itself. None if there is no such handler.
pub(super) fn undone_with(model: &Model, state: &Instance, visit: VisitId) -> Option<VisitId> {
    let can_be_undone = |visit: &VisitId| {
        // A job may be undone before its token has left the node.
        let is_known = |it: &EffectRecord| {
            it.is_compensable || (matches!(it.work, Doer::Job(..)) && it.data.is_some())
        };
        state.effects().get(*visit).is_some_and(is_known) && has_own_handler(model, visit.0)
    };
    let around = state.effects().get(visit)?.within.iter().rev().copied();
    around.chain([visit]).find(can_be_undone)
}

/// True if a handler has undone the work of a visit or of a sub-process around it, and has finished without a skip.
pub(crate) fn is_undone(ctx: &Ctx<'_>, visit: VisitId) -> bool {
    let effects = ctx.state().effects();
    let around = effects.get(visit).into_iter().flat_map(|it| it.within.iter().copied());
    around.chain([visit]).any(|visit| {
        let is_skipped = |at| ctx.state().account().waived_at(DebtKind::Payment, at).is_some();
        effects
            .get(visit)
            .is_some_and(|it| it.state == EffectState::Undone && !is_skipped(it.read_at))
            && effects.undoing().values().all(|it| it.of != visit)
    })
}

/// The work that moves have left to undo, and whose handlers have not finished.
pub(super) fn promised(model: &Model, state: &Instance) -> BTreeSet<VisitId> {
    let effects = state.effects();
    // A compensation that an event throws has that event on its path.
    let is_of_move =
        |id| state.activity(id).is_some_and(|it| state.branch(it.branch).path.is_empty());
    let running = effects.undoing().iter().filter(|(id, _)| is_of_move(**id)).map(|(_, it)| it.of);
    let awaited = effects
        .awaited()
        .values()
        .map(|it| effects.get(*it).and_then(|record| record.undoes).unwrap_or(*it));
    still_to_undo(model, state).into_iter().chain(running).chain(awaited).collect()
}

/// True if a handler would undo the completed work of a visit that is dropped, here or in a called instance.
pub(crate) fn would_undo(ctx: &Ctx<'_>, visit: VisitId) -> bool {
    let is_done = ctx.state().effects().get(visit).is_some_and(|it| it.state == EffectState::Done);
    is_done && is_writable(ctx) && can_be_undone(ctx, (ctx.model, ctx.state()), visit)
}

fn can_be_undone(ctx: &Ctx<'_>, (model, state): (&Model, &Instance), visit: VisitId) -> bool {
    let effects = state.effects();
    if let Some(by) = undone_with(model, state, visit) {
        return effects.get(by).is_some_and(|it| it.state == EffectState::Done);
    }
    effects.get(visit).into_iter().flat_map(|it| family::called(ctx, it)).any(|(model, child)| {
        let held = Held::of(&model, &child);
        let mut records = child.effects().records().iter().filter(|(_, it)| it.undoes.is_none());
        records.any(|(it, _)| held.counts(&child, *it) && can_be_undone(ctx, (&model, &child), *it))
    })
}
