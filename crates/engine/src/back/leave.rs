//! Takes tokens away from where they are: ends everything below a branch, and cuts its path.

use std::collections::BTreeSet;

use bpmn::ElementKind;

use crate::ctx::Ctx;
use crate::event::{PathCut, Undone};
use crate::flow::region;
use crate::instance::{Instance, Place};
use crate::key::LocalId;
use crate::model::Model;

use super::event_branches;
use super::target::{Spot, dones};

/// Ends everything that a branch holds: its activity with everything inside, or the branches of its
/// fork, and everything that waits for it to pass a fork again. Region visits in `stays` are left
/// alone, and so is the branch itself.
pub(crate) fn end_under(ctx: &mut Ctx<'_>, branch: LocalId, stays: &BTreeSet<LocalId>) {
    match ctx.state().branch(branch).at {
        Place::Activity(activity) => region::cancel_activity(ctx, activity),
        Place::Forked(fork) if !stays.contains(&fork) => region::cancel(ctx, fork),
        Place::Arrived(..) => ctx.resolve_incidents(|incident| incident.branch == branch),
        Place::Forked(_) | Place::Moving | Place::Merged(_) | Place::Ended | Place::Away => {}
    }
    end_aside(ctx, branch, stays);
}

/// Ends everything that waits for a branch to pass a fork again, except region visits in `stays`.
pub(super) fn end_aside(ctx: &mut Ctx<'_>, branch: LocalId, stays: &BTreeSet<LocalId>) {
    let aside = ctx.state().aside_of(branch).filter(|region| !stays.contains(region));
    for region in aside.collect::<Vec<LocalId>>() {
        region::cancel(ctx, region);
    }
}

/// Undoes the visits of a branch from an index on. Nothing may be open below the branch. Its active
/// path is cut, and branches that its events started end.
pub(crate) fn cut(ctx: &mut Ctx<'_>, branch: LocalId, kept: usize) {
    let visits = visits_from(ctx.state(), branch, kept);
    let began = event_branches::of(ctx.state(), &visits);
    forget(ctx, branch, kept);
    event_branches::end(ctx, began);
}

/// Cuts the active path of a branch below which nothing is open. Its token is free to move, and its
/// own variables are removed. If a fork is cut off, branches that a join went on without end too.
pub(super) fn forget(ctx: &mut Ctx<'_>, branch: LocalId, kept: usize) {
    let path = &ctx.state().branch(branch).path;
    let cut: BTreeSet<LocalId> = path.iter().skip(kept).filter_map(|visit| visit.region).collect();
    for region in left_behind(ctx.state()).into_iter().filter(|region| cut.contains(region)) {
        region::cancel(ctx, region);
    }
    let kept = u32::try_from(kept).expect("visits are counted in 32 bits");
    ctx.emit(PathCut { branch, kept });
    ctx.clear_locals(branch);
}

/// Region visits with open branches that a join went on without, newest first.
pub(super) fn left_behind(state: &Instance) -> Vec<LocalId> {
    let regions = state.regions().iter().rev();
    regions.filter(|(_, it)| it.open && !it.passed.is_empty()).map(|(id, _)| *id).collect()
}

/// Region visits that stay if a branch keeps this part of its path: the given ones, and those that a
/// join went on without.
pub(super) fn spared(
    state: &Instance,
    branch: LocalId,
    kept: usize,
    stays: &BTreeSet<LocalId>,
) -> BTreeSet<LocalId> {
    let path = &state.branch(branch).path;
    let held: BTreeSet<LocalId> = path.iter().take(kept).filter_map(|visit| visit.region).collect();
    let late = left_behind(state).into_iter().filter(|region| held.contains(region));
    late.chain(stays.iter().copied()).collect()
}

/// The branch in which a token leaves other open branches of a parallel region, on its way from
/// `moved` out to `target`. None if it leaves none.
pub(crate) fn parting(state: &Instance, moved: LocalId, target: LocalId) -> Option<LocalId> {
    let mut leaving = moved;
    while leaving != target {
        let region = state.branch(leaving).region;
        let visit = state.region(region);
        let parent = visit.parent?;
        if visit.activity.is_none() {
            let below = state.regions_below(region);
            let stays = |id: &LocalId| {
                let branch = state.branch(*id);
                branch.at.is_leaf()
                    && below.contains(&branch.region)
                    && !is_under(state, *id, leaving)
            };
            if state.branches().keys().any(stays) {
                return Some(leaving);
            }
        }
        leaving = parent;
    }
    None
}

/// True if a branch is `above`, or is below it.
pub(crate) fn is_under(state: &Instance, branch: LocalId, above: LocalId) -> bool {
    is_left_under(state, branch, above, &BTreeSet::new())
}

/// True if a branch is `above`, or is below it and not in a region visit that stays.
pub(super) fn is_left_under(
    state: &Instance,
    branch: LocalId,
    above: LocalId,
    stays: &BTreeSet<LocalId>,
) -> bool {
    let mut next = Some(branch);
    while let Some(at) = next {
        if at == above {
            return true;
        }
        let region = state.branch(at).region;
        next = state.region(region).parent.filter(|_| !stays.contains(&region));
    }
    false
}

/// The visits on a branch's path from an index on, with everything that opened inside of them:
/// newest first, and inner visits before the visits around them. Region visits that are set aside
/// are not included.
pub(crate) fn visits_from(state: &Instance, branch: LocalId, index: usize) -> Vec<Spot> {
    visits_left(state, branch, index, &BTreeSet::new())
}

/// Like [`visits_from`], without region visits that stay.
pub(crate) fn visits_left(
    state: &Instance,
    branch: LocalId,
    index: usize,
    stays: &BTreeSet<LocalId>,
) -> Vec<Spot> {
    enum Todo {
        Path { branch: LocalId, from: usize, end: usize },
        Visit(Spot),
    }
    let whole =
        |branch: LocalId| Todo::Path { branch, from: 0, end: state.branch(branch).path.len() };
    let mut todo = vec![Todo::Path { branch, from: index, end: state.branch(branch).path.len() }];
    let mut found = Vec::new();
    // A list instead of recursion, because forks in a loop may be nested as deep as the loop is
    // long.
    while let Some(next) = todo.pop() {
        match next {
            Todo::Visit(spot) => found.push(spot),
            Todo::Path { from, end, .. } if from >= end => {}
            Todo::Path { branch, from, end } => {
                let spot = Spot { branch, index: end - 1 };
                todo.push(Todo::Path { branch, from, end: end - 1 });
                todo.push(Todo::Visit(spot));
                let inner = spot.visit(state).region;
                if let Some(inner) = inner.filter(|it| !stays.contains(it) && !state.is_aside(*it))
                {
                    todo.extend(state.region(inner).branches.iter().copied().map(whole));
                }
            }
        }
    }
    found
}

/// All visits on the paths of an instance, including regions that are set aside.
pub(super) fn held(state: &Instance) -> Vec<Spot> {
    let aside = state.kept().keys().copied().filter(|region| state.is_aside(*region));
    let regions = aside.chain([Instance::ROOT_REGION]);
    let branches = regions.flat_map(|region| &state.region(region).branches);
    branches.flat_map(|branch| visits_from(state, *branch, 0)).collect()
}

/// The record of everything on the active paths of an instance, newest first within each path.
pub(crate) fn all_undone(model: &Model, state: &Instance) -> Vec<Undone> {
    let branches = state.region(Instance::ROOT_REGION).branches.iter().rev();
    let visits: Vec<Spot> = branches.flat_map(|branch| visits_from(state, *branch, 0)).collect();
    undone(model, state, &visits, None)
}

/// The record of undone visits. Gateways and events are left out, because nobody did anything
/// there. The target is always included.
pub(crate) fn undone(
    model: &Model,
    state: &Instance,
    visits: &[Spot],
    target: Option<Spot>,
) -> Vec<Undone> {
    let kept = visits.iter().copied().filter(|spot| {
        let element = model.definition().element(spot.visit(state).element);
        Some(*spot) != target && is_activity(&element.kind)
    });
    kept.chain(target)
        .map(|spot| {
            let visit = spot.visit(state);
            let mut operators: Vec<String> = Vec::new();
            let dones = dones(state, visit);
            for name in dones.iter().flat_map(|done| &done.handlers) {
                if !operators.contains(name) {
                    operators.push(name.clone());
                }
            }
            Undone {
                branch: spot.branch,
                element: visit.element,
                visit: visit.number,
                operators,
                decision: dones.last().and_then(|done| done.decision.clone()),
                is_target: Some(spot) == target,
            }
        })
        .collect()
}

fn is_activity(kind: &ElementKind) -> bool {
    match kind {
        ElementKind::UserTask(_)
        | ElementKind::ServiceTask(_)
        | ElementKind::ReceiveTask { .. }
        | ElementKind::BusinessRuleTask(_)
        | ElementKind::PassThrough { .. }
        | ElementKind::CallActivity(_)
        | ElementKind::SubProcess { .. } => true,
        ElementKind::StartEvent(_)
        | ElementKind::EndEvent(_)
        | ElementKind::CatchEvent(_)
        | ElementKind::ThrowEvent(_)
        | ElementKind::BoundaryEvent { .. }
        | ElementKind::ExclusiveGateway
        | ElementKind::ParallelGateway
        | ElementKind::InclusiveGateway
        | ElementKind::EventBasedGateway { .. }
        | ElementKind::ComplexGateway { .. } => false,
    }
}
