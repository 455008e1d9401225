//! Merges that only the first token of a fork passes. Later tokens end there.
//!
//! Nothing is stored for this. A merge counts as passed as long as another token has a visit of it
//! on its active path. So going back to before the merge opens it again, and a fork that is passed
//! again begins again.

use bpmn::{ElementIndex, ElementKind, Merge};

use crate::back::{Spot, is_under, visits_from};
use crate::ctx::Ctx;
use crate::element::ad_hoc;
use crate::flow::join::{self, inner_regions};
use crate::flow::region;
use crate::instance::Instance;
use crate::key::LocalId;

/// Ends a branch at a merge if another branch of the same fork has passed it, and the policies of
/// the process say so. True if it did.
pub(crate) fn takes_in(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let is_closed = is_closed(ctx, branch, element);
    if is_closed {
        region::take_in(ctx, branch, element);
    }
    is_closed
}

/// True if a branch would end at an element because another branch has passed it.
pub(crate) fn is_closed(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    lets_first_pass(ctx, element) && is_passed(ctx, branch, element, |_| true)
}

/// True for an element that only the first of several branches passes.
pub(crate) fn lets_first_pass(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let is_first_wins = ctx.model.definition().policies.merge == Some(Merge::Discriminator);
    let merge = ctx.element(element);
    let is_end = matches!(merge.kind, ElementKind::EndEvent(_));
    is_first_wins && !is_end && merge.incoming.len() > 1 && !join::is_join(merge)
}

/// True if another token, in a fork around `branch` or in its scope, has the element on its active
/// path, with a visit that counts. Activities that were started separately in an ad-hoc sub-process
/// do not concern each other.
pub(crate) fn is_passed(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    mut counts: impl FnMut(Spot) -> bool,
) -> bool {
    let state = ctx.state();
    let scope = state.scope_of(branch);
    let forks = inner_regions(state, branch, scope);
    let around = forks.into_iter().chain(ad_hoc::rules(ctx, scope).is_none().then_some(scope));
    let mut own = branch;
    for fork in around {
        let beside = &state.region(fork).branches;
        if beside
            .iter()
            .any(|other| *other != own && has_visited(state, *other, element, &mut counts))
        {
            return true;
        }
        own = state.region(fork).parent.unwrap_or(own);
    }
    false
}

/// True if the element is on the path of a branch, of a region that opened on this path, or of a
/// region below it that waits for a fork to be passed again.
fn has_visited(
    state: &Instance,
    branch: LocalId,
    element: ElementIndex,
    counts: &mut impl FnMut(Spot) -> bool,
) -> bool {
    let is_inside = |region: &&LocalId| {
        let parent = state.region(**region).parent;
        state.is_aside(**region) && parent.is_some_and(|parent| is_under(state, parent, branch))
    };
    let aside = state.kept().keys().filter(is_inside);
    let inner = aside.flat_map(|region| state.region(*region).branches.iter().copied());
    [branch].into_iter().chain(inner).any(|from| {
        let mut visits = visits_from(state, from, 0).into_iter();
        visits.any(|spot| spot.visit(state).element == element && counts(spot))
    })
}
