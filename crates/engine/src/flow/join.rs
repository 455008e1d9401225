//! Functions for all joining gateways: branches that wait, and branches that become one.

use std::collections::BTreeSet;

use bpmn::{Definition, Element, ElementIndex, ElementKind, FlowIndex};

use crate::account::combined;
use crate::ctx::{Ctx, Move};
use crate::element::parallel_gateway;
use crate::event::{
    BranchOpened, BranchesJoined, GatewayPassed, IncidentCode, JoinReached, NodeEntered,
};
use crate::flow::join_passing::Passings;
use crate::flow::{merge, reach, region};
use crate::instance::{Instance, Measure, Place};
use crate::key::LocalId;

/// A branch that waits at a join, and the flow that it took.
pub(crate) type Waiting = (LocalId, FlowIndex);

/// True if the element is a gateway with flows to join.
pub(crate) fn is_join(gateway: &Element) -> bool {
    let joins = matches!(
        gateway.kind,
        ElementKind::ParallelGateway
            | ElementKind::InclusiveGateway
            | ElementKind::ComplexGateway { .. }
    );
    joins && gateway.incoming.len() > 1
}

/// A branch begins to wait at a join. A parallel join may fire now; other joins are checked once
/// nothing moves. If the join has already gone on without the branch, the branch ends here.
pub(crate) fn wait(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, flow: FlowIndex) {
    if has_gone_on(ctx, branch, element) {
        return region::take_in(ctx, branch, element);
    }
    if planted::is(planted::Bug::DoubleJoin) {
        return pass(ctx, branch, element);
    }
    ctx.emit(JoinReached { branch, element, flow });
    if let ElementKind::ParallelGateway = ctx.element(element).kind {
        let scope = ctx.state().scope_of(branch);
        parallel_gateway::try_fire(ctx, element, scope);
    }
}

/// True if a join has gone on with other branches of the same passing.
fn has_gone_on(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let state = ctx.state();
    let scope = state.scope_of(branch);
    let mut passings = Passings::to(ctx.model.definition(), element, scope);
    let is_same = |visit| passings.before(state, visit) == passings.of(state, branch);
    let mut forks = inner_regions(state, branch, scope).into_iter();
    forks.any(|fork| state.region(fork).passed.contains(&element))
        || merge::is_passed(ctx, branch, element, is_same)
}

/// Branches that wait at a join of a scope, with the flow that each took, oldest first.
pub(crate) fn waiting_at(state: &Instance, element: ElementIndex, scope: LocalId) -> Vec<Waiting> {
    let mut waiting = Vec::new();
    for (id, branch) in state.branches().having(Measure::Waiting) {
        match branch.at {
            Place::Arrived(join, flow) if join == element && state.scope_of(*id) == scope => {
                waiting.push((*id, flow));
            }
            _ => {}
        }
    }
    waiting
}

/// The innermost region visit that contains all these branches.
pub(crate) fn around(state: &Instance, branches: &[LocalId], scope: LocalId) -> LocalId {
    let Some((first, others)) = branches.split_first() else { return scope };
    let mut region = state.branch(*first).region;
    while region != scope && !others.iter().all(|branch| is_below(state, *branch, region)) {
        let parent = state.region(region).parent.expect("a region inside a scope has a parent");
        region = state.branch(parent).region;
    }
    region
}

/// True if `branch` belongs to `region` or to a region inside it, in the same scope or below.
pub(crate) fn is_below(state: &Instance, branch: LocalId, region: LocalId) -> bool {
    let mut at = state.branch(branch).region;
    loop {
        if at == region {
            return true;
        }
        match state.region(at).parent {
            Some(parent) => at = state.branch(parent).region,
            None => return false,
        }
    }
}

/// Region visits inside `region` that contain `branch`, innermost first.
pub(crate) fn inner_regions(state: &Instance, branch: LocalId, region: LocalId) -> Vec<LocalId> {
    let mut inner = Vec::new();
    let mut at = state.branch(branch).region;
    while at != region {
        inner.push(at);
        let parent = state.region(at).parent.expect("the branch is below the region");
        at = state.branch(parent).region;
    }
    inner
}

/// True for a token that can reach an element of this scope only by passing a complex gateway that
/// has already gone on without it. The token will end there.
pub(crate) fn is_taken_in(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    scope: LocalId,
) -> bool {
    let state = ctx.state();
    // A token inside a sub-process comes with the branch that holds the sub-process.
    let around = |inner: &LocalId| state.region(state.scope_of(*inner)).parent;
    let mut holders = std::iter::successors(Some(branch), around);
    let Some(branch) = holders.find(|holder| state.scope_of(*holder) == scope) else {
        return false;
    };
    let forks = inner_regions(state, branch, scope);
    let passed: Vec<ElementIndex> =
        forks.iter().flat_map(|fork| state.region(*fork).passed.iter().copied()).collect();
    if passed.is_empty() {
        return false;
    }
    let incoming = &ctx.element(element).incoming;
    let sources = reach::backward(ctx.model.definition(), element, incoming, &passed);
    reach::standing(state, branch).is_none_or(|at| !sources[at.0 as usize])
}

/// Number of branches that a join does not wait for, because they were moved out of a region visit
/// or of one inside it.
pub(crate) fn excused_at(ctx: &Ctx<'_>, region: LocalId, join: ElementIndex) -> u32 {
    let state = ctx.state();
    let is_inside = |id: LocalId, parent: Option<LocalId>| {
        id == region || parent.is_some_and(|parent| is_below(state, parent, region))
    };
    let excused = state.regions().iter().filter(|(_, visit)| visit.open && visit.excused > 0);
    let inside = excused.filter(|(id, visit)| is_inside(**id, visit.parent));
    inside.map(|(id, _)| excused_of(ctx, *id, join)).sum()
}

/// As [`excused_at`], without the region visits inside it. This only concerns the join where the
/// flows of the fork meet, not a join inside one of its branches.
fn excused_of(ctx: &Ctx<'_>, region: LocalId, join: ElementIndex) -> u32 {
    let visit = ctx.state().region(region);
    match visit.element {
        Some(fork) if visit.excused > 0 && meet_at(ctx.model.definition(), fork, join) => {
            visit.excused
        }
        _ => 0,
    }
}

/// True if flows of a fork meet at a join, and at none before it.
fn meet_at(definition: &Definition, fork: ElementIndex, join: ElementIndex) -> bool {
    let meet = |join: ElementIndex| {
        let leads = |flow: &&FlowIndex| {
            let first = definition.flow(**flow).target;
            first == join || reach::forward(definition, fork, [first])[join.0 as usize]
        };
        definition.element(fork).outgoing.iter().filter(leads).nth(1).is_some()
    };
    let is_before = |other: ElementIndex| {
        other != join
            && other != fork
            && is_join(definition.element(other))
            && reach::leads_through(definition, other, join)
            // In a loop, the flows also come round to the joins that lie before the fork.
            && !reach::forward(definition, other, [fork])[join.0 as usize]
            && meet(other)
    };
    meet(join) && !(0..).zip(&definition.elements).any(|(other, _)| is_before(ElementIndex(other)))
}

/// True if another token than those in `chosen` is in `region` or inside it, or will come back to
/// it.
pub(crate) fn lives_without(state: &Instance, region: LocalId, chosen: &BTreeSet<LocalId>) -> bool {
    state.branches().iter().any(|(id, branch)| {
        branch.at.is_awaited() && !chosen.contains(id) && is_below(state, *id, region)
    })
}

/// True if a join goes on with the branch that forked while others are still open in the fork. A
/// complex gateway does if the fork leads to it, and ends them when they arrive. Another join does if
/// none of them comes to it: a complex gateway before it left them behind, or an event began them
/// beside the flow. `chosen` waited at the join, and `joined` are the branches of the region visit
/// that end there.
fn goes_on_without(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    region: LocalId,
    (chosen, joined): (&[LocalId], &[LocalId]),
) -> bool {
    let state = ctx.state();
    let fork = state.region(region);
    let is_past = |id: &LocalId| {
        let branch = state.branch(*id);
        // What waits for a branch to pass a fork again still has work behind the join.
        let joins = joined.contains(id) && state.aside_of(*id).next().is_none();
        joins || branch.at.is_over() || branch.beside.is_some()
    };
    let is_first = || {
        let scope = state.scope_of(chosen[0]);
        let mut passings = Passings::to(ctx.model.definition(), element, scope);
        matches!(ctx.element(element).kind, ElementKind::ComplexGateway { .. })
            && !chosen.iter().any(|branch| passings.began_in(state, *branch))
    };
    fork.parent.is_some_and(|parent| state.branch(parent).at == Place::Forked(region))
        && (fork.branches.iter().all(is_past) || is_first())
}

/// Joins branches below `region` into one, which enters the join and goes on after it.
pub(crate) fn fire(ctx: &mut Ctx<'_>, element: ElementIndex, region: LocalId, chosen: &[LocalId]) {
    let gone: BTreeSet<LocalId> = chosen.iter().copied().collect();
    // Problems of the join are solved for the branches that go on.
    ctx.resolve_incidents(|incident| gone.contains(&incident.branch));
    let state = ctx.state();
    let mut closed: Vec<LocalId> = Vec::new();
    let mut consumed: Vec<LocalId> = chosen.to_vec();
    // Branches of `region` itself that end here. One of them can go on.
    let mut tops: Vec<LocalId> = Vec::new();
    let mut seen: BTreeSet<LocalId> = BTreeSet::new();
    for branch in chosen {
        let mut top = Some(*branch);
        for inner in inner_regions(state, *branch, region) {
            let parent = state.region(inner).parent.expect("an inner region has a parent");
            if seen.insert(inner) && !lives_without(state, inner, &gone) {
                closed.push(inner);
                // A branch that a complex gateway has gone on with may wait here itself.
                if !gone.contains(&parent) {
                    consumed.push(parent);
                }
            }
            top = top.filter(|_| closed.contains(&inner)).map(|_| parent);
        }
        tops.extend(top);
    }
    let fork = state.region(region);
    // A region visit stays if a complex gateway still takes in later branches of it, because the
    // gateway finds them by it. It also stays if branches were moved out of it, until the join that
    // does not wait for them.
    let is_excused = fork.excused > 0 && excused_of(ctx, region, element) == 0;
    let may_close = fork.activity.is_none() && fork.passed.is_empty() && !is_excused;
    let others_live = lives_without(state, region, &gone);
    let leaves_others = others_live && goes_on_without(ctx, element, region, (chosen, &tops));
    let survivor = match (fork.parent, tops.into_iter().min()) {
        (Some(parent), _) if may_close && !others_live => {
            closed.push(region);
            parent
        }
        (Some(parent), _) if leaves_others => parent,
        (_, Some(top)) => top,
        (_, None) => {
            let branch = ctx.next_id();
            ctx.emit(BranchOpened { region, branch });
            branch
        }
    };
    ctx.emit(BranchesJoined { element, branches: consumed, survivor, closed });
    if leaves_others {
        ctx.emit(GatewayPassed { element, region });
    }
    combined::verdicts::combine(ctx, survivor);
    pass(ctx, survivor, element);
}

/// A branch passes a join: it enters the join and does its work.
pub(crate) fn pass(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let at = ctx.now;
    ctx.emit(NodeEntered { branch, element, flow: None, at });
    ctx.push(Move::Prepare { branch, element });
}

/// Reports a problem of a join once, at the first branch that waits there, and resolves it when the
/// problem is gone.
pub(crate) fn tell(
    ctx: &mut Ctx<'_>,
    element: ElementIndex,
    branches: &[LocalId],
    trouble: Option<(IncidentCode, String)>,
) {
    let Some(first) = branches.iter().min().copied() else { return };
    let code = trouble.as_ref().map(|(code, _)| *code);
    ctx.resolve_incidents(|it| branches.contains(&it.branch) && Some(it.code) != code);
    let mut incidents = ctx.state().incidents().values();
    if let Some((code, message)) = trouble
        && !incidents.any(|it| branches.contains(&it.branch))
    {
        ctx.raise(None, first, element, code, message);
    }
}
