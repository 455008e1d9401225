//! A file may use one variable for several stages, such as `limit` or `assignee`. What it has computed for a later
//! stage says nothing about an earlier one, so that is judged and done again with the value that it had.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use super::{Point, called, calls, choices, kept_branches, rests, still_to_come};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::instance::{Visit, is_digest};
use crate::key::LocalId;
use crate::model;

/// True if an element gives a variable a value for the stage behind it: something there chooses by it, and it is
/// neither made of a decision nor a record of work. A call hands back the inputs that it has made.
fn is_for_next_stage(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let (model, source) = (ctx.model, ctx.element(element));
    let is_input = matches!(&source.kind, ElementKind::CallActivity(call) if called::takes_all(source, call))
        && calls::inputs(ctx, element).any(|it| it.target == [name] && !model.copies(it, name));
    let is_read_behind = || {
        let (behind, readers) =
            (still_to_come(model.definition(), &[Point::Out(element)]), model.choosing_by(name));
        behind.iter().any(|it| {
            *it != element && (readers.contains(it) || calls::is_named_by_called(ctx, *it, name))
        })
    };
    (is_input || (model::results(source).any(|it| it == name) && is_read_behind()))
        && !model.is_computed_from_result(name)
        && !calls::records_work(model, name)
        && !choices::is_guarded(ctx, name)
}

/// The values that such variables had at a revision, if a later stage has others.
pub(crate) fn earlier_values(ctx: &Ctx<'_>, branch: LocalId, since: u64) -> Variables {
    let state = ctx.state();
    let is_reused = |name: &str| {
        let has_written =
            |it: &Visit| it.gave >= since && state.account().was_changed(name, it.gave, it.left);
        let spots = || state.way().into_iter().map(|(branch, index)| Spot { branch, index });
        let is_for_kept = |spot: Spot| {
            let at = spot.visit(state).element;
            calls::computes(ctx, ctx.model, at, name)
                && kept_branches::were_there_at(ctx, spot, since)
                && kept_branches::is_last_maker(ctx, spot, name, since)
        };
        let mut visits = spots().map(|it| it.visit(state));
        visits.any(|it| has_written(it) && is_for_next_stage(ctx, it.element, name))
            && !spots().any(is_for_kept)
    };
    let changed = rests::changed(state, branch, since, 0).into_iter();
    changed
        .filter_map(rests::Changed::into_old)
        .filter(|it| !is_digest(&it.1) && is_reused(&it.0))
        .collect()
}

/// A variable that chooses something, that a step of a way had set, and that a person before the way has changed since
/// a revision. A jump over that way would put the earlier stage in the place of the later.
pub(crate) fn overwritten(
    ctx: &Ctx<'_>,
    branch: LocalId,
    way: &[&Visit],
    since: u64,
) -> Option<Arc<str>> {
    let state = ctx.state();
    let has_set = |visit: &Visit, name: &str| {
        (visit.left > 0 && model::results(ctx.element(visit.element)).any(|it| it == name))
            || (!visit.decided.is_empty()
                && state.account().was_changed(name, visit.gave.saturating_sub(1), visit.left))
    };
    rests::changed(state, branch, since, 0).into_iter().map(|it| it.name).find(|name| {
        state.was_set_by_person(name)
            && way.iter().any(|it| has_set(it, name))
            && !ctx.model.choosing_by(name).is_empty()
            && !ctx.model.builds_on(name)
            && !choices::is_guarded(ctx, name)
    })
}

/// One that names the people of a guard. Only a second walk from there gives it its value back.
pub(crate) fn naming_people(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Option<Arc<str>> {
    let (model, node) = (ctx.model, visit.element);
    let mut read = model.asks_at(node).flat_map(|it| model.read_by(it)).peekable();
    read.peek().filter(|_| !rules_of(ctx, node).guarded.is_empty())?;
    let earlier = earlier_values(ctx, branch, visit.gave);
    read.chain(model.read_by_mappings(&ctx.element(node).extras().inputs))
        .find(|it| earlier.contains_key(*it))
        .cloned()
}
