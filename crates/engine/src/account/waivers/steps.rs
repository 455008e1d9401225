//! A script, a worker or a mapping that an administrator passes over leaves its results as they are. Nothing ties
//! them to their sources any more, so the guards that rest on them may miss a change.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::values::{is_at_stake, is_behind};
use crate::account::{Point, calls, rests, still_to_come};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Instance};
use crate::model;

/// The guarding nodes behind a step, if the file reads or guards a result of that.
pub(super) fn guards_resting_on(ctx: &Ctx<'_>, step: ElementIndex) -> Vec<ElementIndex> {
    if !has_used_results(ctx, step) || !calls::has_guards(ctx) {
        return Vec::new();
    }
    let guards = |it: &ElementIndex| {
        !rules_of(ctx, *it).guarded.is_empty()
            || matches!(ctx.element(*it).kind, ElementKind::CallActivity(_))
    };
    let mut behind = still_to_come(ctx.model.definition(), &[Point::Out(step)]);
    behind.remove(&step);
    behind.into_iter().filter(guards).collect()
}

/// True if the file reads or guards something that a step may set.
pub(crate) fn has_used_results(ctx: &Ctx<'_>, step: ElementIndex) -> bool {
    let results = results_of(ctx, step);
    !results.is_empty() && ctx.model.used_names().iter().any(|it| results.contains(*it))
}

/// All that a step may set, with what is made of that. A worker or a called process may set whatever the request
/// did not begin with.
fn results_of(ctx: &Ctx<'_>, step: ElementIndex) -> BTreeSet<String> {
    let (state, source) = (ctx.state(), ctx.element(step));
    let mut own = Vec::from_iter(model::results(source));
    if computed::has_worker(source) || matches!(source.kind, ElementKind::CallActivity(_)) {
        own.extend(ctx.model.used_names().into_iter().filter(|name| {
            let is_given = state.variable(Instance::ROOT_BRANCH, name).is_some()
                && !state.has_changed_since_start(name);
            !is_given
                && ![DECISION, DECISIONS].contains(name)
                && !ctx.model.guarded().contains(*name)
                && ctx.model.field(name).is_none()
        }));
    }
    own.into_iter().flat_map(|it| ctx.model.made_of(it)).collect()
}

/// True if tokens at these places have got past a guard that a variable concerns, and that would not be asked about
/// its change: it was left out, or it guards only what the step makes of the variable.
pub(super) fn hides_from_guard(
    ctx: &Ctx<'_>,
    step: ElementIndex,
    name: &str,
    places: &[Point],
) -> bool {
    let was_asked = |node: ElementIndex| {
        let mut visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
        visits.any(|it| it.element == node && (!it.decided.is_empty() || !it.called.is_empty()))
    };
    let is_told = |node| rests::guards(ctx, node, name) || calls::rests_on(ctx, node, name, false);
    guards_resting_on(ctx, step).into_iter().any(|node| {
        is_at_stake(ctx, node, name)
            && is_behind(ctx, places, node)
            && !(was_asked(node) && is_told(node))
    })
}
