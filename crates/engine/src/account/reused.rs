//! A file may use one variable for several stages, such as `limit` or `assignee`. What it has computed for a later
//! stage says nothing about an earlier one, so that is judged and done again with the value that it had.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use super::{Point, called, calls, can_reach, choices, has_effect, rests, still_to_come};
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
        let mut spots = state.way().into_iter().map(|(branch, index)| Spot { branch, index });
        spots.any(|spot| {
            let visit = spot.visit(state);
            has_written(visit)
                && is_for_next_stage(ctx, visit.element, name)
                && !(has_one_maker(ctx, name) && is_before_kept(ctx, spot, since))
        })
    };
    let changed = rests::changed(state, branch, since, 0).into_iter();
    changed
        .filter_map(rests::Changed::into_old)
        .filter(|it| !is_digest(&it.1) && is_reused(&it.0))
        .collect()
}

pub(super) fn has_one_maker(ctx: &Ctx<'_>, name: &str) -> bool {
    choices::all(ctx).filter(|it| calls::computes(ctx, ctx.model, *it, name)).count() == 1
}

/// The visits in the branches that a return has kept, if a step before their fork was done again.
pub(super) fn kept_behind<'c>(ctx: &'c Ctx<'_>, step: Spot) -> Vec<&'c Visit> {
    let (state, done_at) = (ctx.state(), step.visit(ctx.state()).gave);
    let behind = &state.branch(step.branch).path[step.index + 1..];
    let inside = state.visits_in(behind.iter().filter_map(|it| it.region).collect());
    inside.into_iter().map(|it| it.1).filter(|it| it.gave < done_at).collect()
}

/// True if a revision is one of those. The step is newer than they are, but no later stage.
fn is_before_kept(ctx: &Ctx<'_>, step: Spot, revision: u64) -> bool {
    let kept = kept_behind(ctx, step);
    kept.iter().any(|it| it.gave <= revision)
        && kept.iter().any(|it| revision <= it.gave.max(it.left))
}

/// True if the branches that a return has kept rest on a result that a step before their fork has computed otherwise
/// since. They begin anew then, unless that would repeat work or an addition, or lose an event, an objection or an
/// added approver.
pub(crate) fn outdates_kept(ctx: &Ctx<'_>, branch: LocalId, region: LocalId) -> bool {
    let (state, kept) = (ctx.state(), ctx.state().visits_in(vec![region]));
    let is_computed_again = |name: &str, since: u64| {
        let mut steps =
            state.visits_that_stand().into_iter().map(|it| it.1).filter(|it| it.gave > since);
        steps.any(|it| {
            kept.iter().all(|own| !std::ptr::eq(own.1, it))
                && calls::computes(ctx, ctx.model, it.element, name)
                && state.account().was_changed(name, it.gave.saturating_sub(1), it.left)
        })
    };
    let is_outdated = |visit: &Visit| {
        let (at, since) = (visit.element, visit.gave.max(visit.left));
        rests::changed(state, branch, since, 0).iter().any(|it| {
            let uses = ctx.model.choosing_by(&it.name).contains(&at)
                || calls::computes(ctx, ctx.model, at, &it.name)
                || calls::is_named_by_called(ctx, at, &it.name);
            uses && is_computed_again(&it.name, since)
        })
    };
    let adds_twice = |visit: &Visit| {
        let mut results = model::results(ctx.element(visit.element));
        results.any(|it| ctx.model.builds_on(it) && !is_computed_again(it, visit.gave))
    };
    // These branches may have gone back meanwhile, so their undone visits count too.
    let loses_something = |at: ElementIndex| {
        let source = ctx.element(at);
        let is_event = matches!(
            source.kind,
            ElementKind::CatchEvent(_)
                | ElementKind::ReceiveTask { .. }
                | ElementKind::BoundaryEvent { .. }
        );
        state.visits(at) > 0
            && (is_event
                || has_effect(source)
                || state.has_had_objection(at)
                || state.ever_added_at(at).next().is_some())
    };
    let ahead =
        || can_reach(ctx.model.definition(), kept.iter().map(|it| Point::In(it.1.element)), None);
    calls::has_guards(ctx)
        && !kept.iter().any(|it| adds_twice(it.1))
        && !ahead().into_iter().any(|it| loses_something(it.element()))
        && kept.iter().any(|it| is_outdated(it.1))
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
