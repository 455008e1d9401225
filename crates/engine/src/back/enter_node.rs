//! Brings a token to a node that no flow led it to. It opens the forks and sub-processes around the
//! node, so that joins and scopes after it find what they wait for.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use super::{leave, locate, set_aside};
use crate::ctx::{Ctx, Move};
use crate::element::{io_mapping, sub_process};
use crate::event::{
    BackKind, BranchExcused, BranchReadmitted, IncidentCode, NodeEntered, Readmission,
    RegionOpened, RouteDecided,
};
use crate::flow::{join, reach};
use crate::instance::{Instance, Stage};
use crate::key::LocalId;

/// What a branch enters first on its way to a node: a fork or sub-process around it, or the node
/// itself.
pub(super) fn first(ctx: &Ctx<'_>, region: LocalId, inward: &[ElementIndex]) -> ElementIndex {
    let next = *inward.first().expect("a way leads somewhere");
    missing_forks(ctx, region, next).first().map_or(next, |(fork, _)| *fork)
}

/// Brings a branch with a free token to a node.
pub(super) fn enter(
    ctx: &mut Ctx<'_>,
    mut branch: LocalId,
    inward: &[ElementIndex],
    kind: BackKind,
) {
    let Some((target, around)) = inward.split_last() else { return };
    for element in around {
        branch = through_forks(ctx, branch, *element);
        excuse(ctx, branch, *element);
        let Some(inner) = into_sub_process(ctx, branch, *element) else { return };
        branch = inner;
    }
    branch = through_forks(ctx, branch, *target);
    excuse(ctx, branch, *target);
    let is_task = matches!(ctx.element(*target).kind, ElementKind::UserTask(_));
    // The runs of a repeated task have branches of their own.
    if is_task && ctx.element(*target).extras().repeat.is_none() {
        let readmission = Readmission { kind, vote: None };
        ctx.emit(BranchReadmitted { branch, readmission });
    }
    ctx.push(Move::Enter { branch, element: *target });
}

/// Tells the joins that the token can no longer reach that they must not wait for it.
fn excuse(ctx: &mut Ctx<'_>, branch: LocalId, target: ElementIndex) {
    let mut at = branch;
    loop {
        let region = ctx.state().branch(at).region;
        let visit = ctx.state().region(region);
        let (Some(parent), Some(fork), None) = (visit.parent, visit.element, visit.activity) else {
            return;
        };
        let flow = locate::flow_of(ctx, region, at);
        if flow.is_some_and(|flow| loses_a_join(ctx, fork, flow, target)) {
            ctx.emit(BranchExcused { region });
        }
        let beside = ctx.state().region(region).branches.iter();
        let ahead = reach::forward(ctx.model.definition(), fork, [target]);
        let has_gone_on = |other: &&LocalId| {
            set_aside::holder(ctx.state(), **other) != at
                && set_aside::has_passed(ctx, **other, &ahead)
        };
        let joined = beside
            .filter(|it| has_joined(ctx, region, **it, at, target) || has_gone_on(it))
            .count();
        for _ in 0..joined {
            ctx.emit(BranchExcused { region });
        }
        at = parent;
    }
}

/// True if a branch became one with the branch that moves, at a join to which the target leads again. No
/// second token comes from there.
fn has_joined(
    ctx: &Ctx<'_>,
    region: LocalId,
    other: LocalId,
    moved: LocalId,
    target: ElementIndex,
) -> bool {
    let state = ctx.state();
    if other == moved || set_aside::holder(state, other) != moved {
        return false;
    }
    let definition = ctx.model.definition();
    let last = state.branch(other).path.last();
    let flows = match last {
        Some(visit) => definition.element(visit.element).outgoing.clone(),
        None => locate::flow_of(ctx, region, other).into_iter().collect(),
    };
    let Some(fork) = state.region(region).element else { return false };
    let ahead = reach::forward(definition, fork, [target]);
    flows
        .iter()
        .map(|flow| definition.flow(*flow).target)
        .any(|next| join::is_join(definition.element(next)) && ahead[next.0 as usize])
}

/// True if the target leads to no join at which a flow of this fork meets the others.
fn loses_a_join(ctx: &Ctx<'_>, fork: ElementIndex, flow: FlowIndex, target: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let first = |flow: FlowIndex| definition.flow(flow).target;
    let others = definition.element(fork).outgoing.iter().copied().filter(|other| *other != flow);
    let led = reach::forward(definition, fork, [first(flow)]);
    let met = reach::forward(definition, fork, others.map(first));
    let left = reach::forward(definition, fork, [target]);
    let elements = definition.elements.iter().enumerate();
    let mut joins = elements.filter(|(_, element)| join::is_join(element)).map(|(index, _)| index);
    joins.any(|join| led[join] && met[join] && !left[join])
}

/// Forks around a node that a branch of this region visit is not in, outermost first. Only forks
/// inside the last fork that it is in count. A fork outside of that was passed with a single flow,
/// which opens no region visit.
fn missing_forks(
    ctx: &Ctx<'_>,
    region: LocalId,
    node: ElementIndex,
) -> Vec<(ElementIndex, FlowIndex)> {
    let passed = forks_of(ctx.state(), region);
    let mut around = locate::forks_around(ctx.model.definition(), node);
    let last = around.iter().rposition(|(fork, _)| passed.contains(fork));
    around.split_off(last.map_or(0, |last| last + 1))
}

/// The forks that a region visit is in, within its scope.
fn forks_of(state: &Instance, mut region: LocalId) -> Vec<ElementIndex> {
    let mut forks = Vec::new();
    loop {
        let visit = state.region(region);
        let (Some(parent), Some(element), None) = (visit.parent, visit.element, visit.activity)
        else {
            return forks;
        };
        forks.push(element);
        region = state.branch(parent).region;
    }
}

/// Opens the forks around a node, each with the one branch that leads to the node. Their joins do
/// not wait for other branches.
fn through_forks(ctx: &mut Ctx<'_>, mut branch: LocalId, node: ElementIndex) -> LocalId {
    let region = ctx.state().branch(branch).region;
    for (element, flow) in missing_forks(ctx, region, node) {
        // Otherwise branches that wait for this fork would be joined with this one way only.
        leave::end_aside(ctx, branch, &BTreeSet::new());
        ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
        let (inputs, flows) = (Default::default(), vec![flow]);
        ctx.emit(RouteDecided { branch, element, inputs, flows });
        let region = ctx.next_id();
        let inner = LocalId(region.0 + 1);
        ctx.emit(RegionOpened {
            region,
            element,
            parent: branch,
            activity: None,
            branches: vec![inner],
        });
        for _ in 1..ctx.element(element).outgoing.len() {
            ctx.emit(BranchExcused { region });
        }
        branch = inner;
    }
    branch
}

/// Opens a sub-process and returns the branch inside it. None if its mappings fail, which stops the
/// branch before it.
fn into_sub_process(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> Option<LocalId> {
    ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
    if let Err(message) = io_mapping::take_in(ctx, branch, element) {
        ctx.stop(branch, element, Stage::Entering, IncidentCode::ExpressionFailed, message);
        return None;
    }
    Some(sub_process::open_for(ctx, branch, element))
}
