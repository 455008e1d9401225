//! Parallel gateway: a join of its incoming flows, then a fork into its outgoing ones.
//!
//! A join waits for the branches of its region visit, and never counts tokens. It fires when one
//! branch waits at each incoming flow, all of them in one region visit, and nothing else in the
//! regions that they come from can still reach it. If several region visits fulfil this, the
//! innermost is used, so that tokens of two passings of a fork are never mixed.
//!
//! If a branch was moved out of a region visit, or into it, flows may stay empty, and several branches
//! may come by one flow. The join then works like an inclusive one.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, FlowIndex};

use crate::back;
use crate::ctx::{Ctx, Move};
use crate::element::inclusive_gateway::{self, Join};
use crate::flow::join::{self, Waiting, inner_regions, is_below};
use crate::flow::reach;
use crate::instance::{Instance, Place};
use crate::key::LocalId;

/// A branch that has entered the gateway goes on by every outgoing flow.
pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.push(Move::Leave { branch, element });
}

/// Fires a join if it is ready. True if it fired.
pub(crate) fn try_fire(ctx: &mut Ctx<'_>, element: ElementIndex, scope: LocalId) -> bool {
    if may_do_without(ctx.state()) && inclusive_gateway::fire_without_moved(ctx, (element, scope)) {
        return true;
    }
    // Counting is cheap, and already rules out most arrivals at a join with many flows.
    let arrived = |place: Place| matches!(place, Place::Arrived(join, _) if join == element);
    let count = ctx.state().branches().values().filter(|branch| arrived(branch.at)).count();
    let are_too_few = |came| came < ctx.element(element).incoming.len();
    if are_too_few(count) {
        return false;
    }
    let waiting = join::waiting_at(ctx.state(), element, scope);
    // In a cycle, many tokens may come by one flow.
    let flows: BTreeSet<FlowIndex> = waiting.iter().map(|(_, flow)| *flow).collect();
    if are_too_few(flows.len()) {
        return false;
    }
    for region in levels(ctx.state(), &waiting, scope) {
        if let Some(chosen) = choose(ctx, (element, scope), region, &waiting) {
            join::fire(ctx, element, region, &chosen);
            return true;
        }
    }
    false
}

/// True if a branch was moved out of an open region visit.
fn may_do_without(state: &Instance) -> bool {
    state.regions().values().any(|region| region.open && region.excused > 0)
}

/// The region visits around a branch, from its own outward to its scope.
fn chain(state: &Instance, branch: LocalId, scope: LocalId) -> Vec<LocalId> {
    let mut regions = Vec::new();
    let mut region = state.branch(branch).region;
    loop {
        regions.push(region);
        if region == scope {
            return regions;
        }
        let parent = state.region(region).parent.expect("a region inside a scope has a parent");
        region = state.branch(parent).region;
    }
}

/// Region visits that contain waiting branches, innermost first.
fn levels(state: &Instance, waiting: &[Waiting], scope: LocalId) -> Vec<LocalId> {
    let mut depths: BTreeMap<LocalId, usize> = BTreeMap::new();
    for (branch, _) in waiting {
        let own = state.branch(*branch).region;
        if depths.contains_key(&own) {
            continue;
        }
        let chain = chain(state, *branch, scope);
        for (steps, region) in chain.iter().rev().enumerate() {
            depths.insert(*region, steps);
        }
    }
    let mut levels: Vec<(usize, LocalId)> =
        depths.into_iter().map(|(region, depth)| (depth, region)).collect();
    levels.sort_by_key(|(depth, region)| (std::cmp::Reverse(*depth), *region));
    levels.into_iter().map(|(_, region)| region).collect()
}

/// One waiting branch in `region` for each incoming flow. None if a flow has no branch, or if
/// something else in the regions that they come from can still reach the join.
fn choose(ctx: &Ctx<'_>, join: Join, region: LocalId, waiting: &[Waiting]) -> Option<Vec<LocalId>> {
    let (state, (element, _)) = (ctx.state(), join);
    let mut by_flow: BTreeMap<FlowIndex, LocalId> = BTreeMap::new();
    for (branch, flow) in waiting {
        if is_below(state, *branch, region) {
            by_flow.entry(*flow).or_insert(*branch);
        }
    }
    let incoming = &ctx.element(element).incoming;
    let chosen: Option<Vec<LocalId>> =
        incoming.iter().map(|flow| by_flow.get(flow).copied()).collect();
    let chosen = chosen?;
    let inner: BTreeSet<LocalId> =
        chosen.iter().flat_map(|branch| inner_regions(state, *branch, region)).collect();
    (inner.is_empty() || !may_come(ctx, join, &inner)).then_some(chosen)
}

/// True if a token in one of these region visits, or inside them, can still reach the join.
fn may_come(ctx: &Ctx<'_>, join: Join, regions: &BTreeSet<LocalId>) -> bool {
    let (state, (element, scope)) = (ctx.state(), join);
    let incoming = &ctx.element(element).incoming;
    let definition = ctx.model.definition();
    let sources = reach::backward(definition, element, incoming, &[]);
    let is_inside = |id: LocalId| regions.iter().any(|region| is_below(state, id, *region));
    let comes_back = |(region, flow): &(LocalId, FlowIndex)| {
        let mut branches = state.region(*region).branches.iter();
        branches.any(|branch| is_inside(*branch))
            && reach::leads(definition, *flow, incoming, &sources)
    };
    back::awaited(ctx).iter().any(comes_back)
        || state.branches().iter().any(|(id, branch)| {
            let waits_here = matches!(branch.at, Place::Arrived(join, _) if join == element);
            branch.at.is_leaf()
                && !waits_here
                && is_inside(*id)
                && reach::standing(state, *id).is_some_and(|at| sources[at.0 as usize])
                && !join::is_taken_in(ctx, *id, element, scope)
        })
}
