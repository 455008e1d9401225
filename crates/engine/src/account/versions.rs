//! What a node did under an earlier version is still checked, unless the present version draws that node otherwise.

use bpmn::{Definition, Element};

use super::choices;
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::flow::route;
use crate::instance::{Decision, Visit};
use crate::operation::migrate::words;

/// True for a visit that was made under other rules or lines than its node has now.
pub(super) fn had_other_terms(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let (state, node) = (ctx.state(), ctx.element(visit.element));
    if !state.is_of_earlier_version(visit) {
        return false;
    }
    let now = terms(ctx.model.definition(), node);
    let terms_in = |file: &Definition| Some(terms(file, file.element(file.find(&node.id)?)));
    let mut earlier = state.definitions().filter(|it| it != state.definition());
    earlier.any(|it| {
        ctx.library.model(&it).and_then(|it| terms_in(it.definition())).as_ref() != Some(&now)
    })
}

/// True if a worker whose step a migration has dropped may have answered at a revision. The account names no step for
/// such an answer any more.
pub(super) fn may_be_of_dropped_worker(ctx: &Ctx<'_>, at: u64) -> bool {
    let (state, now) = (ctx.state(), ctx.model.definition());
    let is_dropped = |it: &Element| computed::has_worker(it) && now.find(&it.id).is_none();
    let mut versions = state.definitions().filter_map(|it| ctx.library.model(&it));
    at < state.migrated_at() && versions.any(|it| it.definition().elements.iter().any(is_dropped))
}

/// True unless a migration has changed what a visit would choose with the same values.
pub(super) fn can_be_judged(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let visit = spot.visit(ctx.state());
    let chooses_the_same = |choice: &Decision| {
        let now = route::choose(ctx, spot.branch, visit.element, &choice.inputs);
        now.ok().flatten().is_some_and(|it| it.flows == choice.flows)
    };
    !had_other_terms(ctx, visit)
        || visit.decision.as_ref().is_some_and(chooses_the_same)
        || choices::skip_at(ctx, spot.branch, visit).is_some()
}

fn terms(file: &Definition, node: &Element) -> String {
    let lines =
        node.outgoing.iter().map(|it| (&file.flow(*it).condition, node.default_flow == Some(*it)));
    let extras = node.extras();
    words(&(
        &node.kind,
        Vec::from_iter(lines),
        &extras.inputs,
        &extras.outputs,
        &extras.repeat,
        &extras.skip,
    ))
}
