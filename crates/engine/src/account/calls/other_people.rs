//! A copy that is changed in a called instance may choose other people there than the caller's value would.

use std::sync::Arc;

use bpmn::ElementKind;
use expr::Value;

use crate::account::{choices, rests, way};
use crate::ctx::Ctx;
use crate::event::Automatic;
use crate::instance::{Instance, Visit};
use crate::key::LocalId;

/// The variables that people have changed in a called instance, if with their first values a task would have had other people, or lines would
/// have led to another guard.
pub(in crate::account) fn have_chosen_people(ctx: &Ctx<'_>) -> Vec<Arc<str>> {
    let state = ctx.state();
    let mut changed = rests::changed(state, Instance::ROOT_BRANCH, 0, 0);
    changed.retain(|it| it.was_set() && state.was_set_by_person(&it.name));
    if changed.is_empty() {
        return Vec::new();
    }
    let spots = way::current(ctx.model.definition(), state, None);
    let has_chosen = |it: &&rests::Changed| {
        !spots.iter().any(|spot| has_asked_by(ctx, spot.visit(state), &it.name))
            && spots.iter().any(|spot| {
                let visit = spot.visit(state);
                names_people(ctx, spot.branch, visit, &it.name)
                    || spares_guard(ctx, spot.branch, visit, it)
            })
    };
    changed.iter().filter(has_chosen).map(|it| it.name.clone()).collect()
}

/// True if people have decided whom the first value of a variable named. It may then name those of the next stage.
fn has_asked_by(ctx: &Ctx<'_>, visit: &Visit, name: &Arc<str>) -> bool {
    let account = ctx.state().account();
    let mut read = ctx.model.asks_at(visit.element).flat_map(|it| ctx.model.read_by(it));
    !visit.decided.is_empty()
        && read.any(|it| it == name)
        && account
            .opening(visit.element)
            .is_some_and(|it| !account.was_changed(name, 0, it.chosen_at))
}

fn names_people(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, name: &Arc<str>) -> bool {
    let (state, node) = (ctx.state(), visit.element);
    let chosen_at = state.account().opening(node).map_or(0, |it| it.chosen_at);
    let was_skipped =
        visit.done.as_ref().is_some_and(|it| it.automatic == Some(Automatic::Skipped));
    let differs_since = |at| {
        !rests::of_choice_among(ctx, branch, node, at, was_skipped, &|it| it.name == *name)
            .is_empty()
    };
    matches!(ctx.element(node).kind, ElementKind::UserTask(_))
        && differs_since(0)
        && !differs_since(chosen_at)
}

fn spares_guard(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit, change: &rests::Changed) -> bool {
    let choice = visit.decision.as_ref().filter(|it| it.inputs.contains_key(&change.name));
    choice.is_some_and(|choice| {
        let mut inputs = choice.inputs.clone();
        inputs.insert(change.name.clone(), change.old().cloned().unwrap_or(Value::Null));
        !choices::guards_for(ctx, branch, visit, &inputs).is_empty()
    })
}
