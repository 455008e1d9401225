//! Finds where a node belongs in an instance: the smallest part that contains the node and a token.
//!
//! A token in a fork is in a branch for one of the fork's flows. A node belongs to that branch if
//! every way to the node passes the fork, and leaves it by this flow only. A node that several
//! flows lead to is after their join.

use bpmn::{Definition, ElementIndex, ElementKind, FlowIndex};

use super::{set_aside, undo};
use crate::ctx::Ctx;
use crate::flow::reach::{self, entries, leads_through};
use crate::instance::{ActivityState, Instance, Place};
use crate::key::LocalId;

/// The part of an instance that a node belongs to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Part {
    /// Everything below this branch.
    Branch(LocalId),
    /// A scope in which no branch leads to the node. A new branch will.
    Scope(LocalId),
}

/// A part, and the elements to enter there, from the outside in: sub-processes that are not open
/// yet, then the node itself.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Site {
    pub(super) part: Part,
    pub(super) inward: Vec<ElementIndex>,
}

impl Site {
    /// The node itself.
    pub(super) fn target(&self) -> ElementIndex {
        *self.inward.last().expect("a site leads to its node")
    }
}

/// A node and the sub-processes around it, outermost first.
pub(super) fn nesting(definition: &Definition, node: ElementIndex) -> Vec<ElementIndex> {
    let around = |element: &ElementIndex| definition.element(*element).parent;
    let mut nesting: Vec<ElementIndex> = std::iter::successors(Some(node), around).collect();
    nesting.reverse();
    nesting
}

/// Finds where a node belongs in a running instance.
///
/// # Errors
/// Why a token can't be moved there.
pub(super) fn locate(ctx: &Ctx<'_>, node: ElementIndex) -> Result<Site, String> {
    let nesting = nesting(ctx.model.definition(), node);
    let mut scope = Instance::ROOT_REGION;
    for (level, element) in nesting.iter().enumerate() {
        let part = narrowest(ctx, scope, *element)?;
        let is_target = level + 1 == nesting.len();
        let inner = match part {
            Part::Branch(branch) if !is_target => open_inside(ctx, branch, *element)?,
            _ => None,
        };
        let Some(inner) = inner else {
            let inward = nesting[level..].to_vec();
            can_be_opened(ctx, &inward)?;
            return Ok(Site { part, inward });
        };
        scope = inner;
    }
    unreachable!("the last level is the node itself")
}

/// Branches with a token of their own. If a branch holds a region visit, the tokens are inside
/// that. Branches that undo earlier work are left out, because they go on whatever happens to the
/// others.
pub(super) fn tokens(state: &Instance) -> Vec<LocalId> {
    let holds = |activity: LocalId| {
        let inner = state.activity(activity).and_then(|activity| activity.state.region());
        inner.is_some_and(|region| state.is_alive(region))
    };
    let is_token = |place: Place| match place {
        Place::Activity(activity) => !holds(activity),
        other => other.is_leaf(),
    };
    let tokens = state.branches().iter().filter(|(_, it)| is_token(it.at)).map(|(id, _)| *id);
    tokens.filter(|id| !undo::is_part(state, *id)).collect()
}

/// Refuses to open an element that only its event can open, or that has several runs.
pub(super) fn can_be_opened(ctx: &Ctx<'_>, inward: &[ElementIndex]) -> Result<(), String> {
    let Some((_, around)) = inward.split_last() else { return Ok(()) };
    for element in around {
        let it = ctx.element(*element);
        if it.is_event_sub_process() {
            return Err(format!("it is inside {}, whose event did not happen", it.id));
        }
        if it.extras().repeat.is_some() {
            return Err(format!("it is inside {}, which runs several times", it.id));
        }
    }
    Ok(())
}

/// The smallest part of a scope that contains a node which is directly in the scope.
fn narrowest(ctx: &Ctx<'_>, scope: LocalId, node: ElementIndex) -> Result<Part, String> {
    let state = ctx.state();
    let runs_event = |branch: LocalId| {
        let first = state.branch(branch).path.first().map(|visit| visit.element);
        first.filter(|first| ctx.element(*first).is_event_sub_process())
    };
    let living = living(state, scope);
    if ctx.element(node).is_event_sub_process() {
        let run = living.iter().find(|branch| runs_event(**branch) == Some(node));
        let id = &ctx.element(node).id;
        return match run {
            Some(branch) => Ok(Part::Branch(*branch)),
            None => Err(format!("it is inside {id}, whose event did not happen")),
        };
    }
    let flow: Vec<LocalId> =
        living.into_iter().filter(|branch| runs_event(*branch).is_none()).collect();
    let Some(mut branch) = of_scope(ctx, &flow, node) else { return Ok(Part::Scope(scope)) };
    while let Place::Forked(fork) = state.branch(branch).at
        && let Some(inner) = of_fork(ctx, fork, node)
    {
        branch = inner;
    }
    Ok(Part::Branch(branch))
}

fn living(state: &Instance, region: LocalId) -> Vec<LocalId> {
    let branches = state.region(region).branches.iter().copied();
    let lives = |id: &LocalId| !state.branch(*id).at.is_over() && !undo::is_part(state, *id);
    branches.filter(lives).collect()
}

/// The branch of a scope that a node belongs to: one that began at an event which leads to the
/// node, otherwise the one that began with the scope, or the only one. What an event began beside
/// the flow does not become the flow.
fn of_scope(ctx: &Ctx<'_>, living: &[LocalId], node: ElementIndex) -> Option<LocalId> {
    let state = ctx.state();
    let definition = ctx.model.definition();
    let is_entry = |branch: &LocalId| {
        let first = state.branch(*branch).path.first().map(|visit| visit.element);
        first.is_some_and(|first| entries(definition, first).contains(&first))
    };
    let (main, beside): (Vec<LocalId>, Vec<LocalId>) = living.iter().copied().partition(is_entry);
    let visited = living.iter().find(|branch| visits(state, **branch, node));
    let led = || beside.iter().find(|branch| begins_before(ctx, **branch, node));
    let begun = || main.iter().find(|branch| begins_before(ctx, **branch, node));
    let is_flow = |branch: &&LocalId| living.len() == 1 && state.branch(**branch).beside.is_none();
    let only = || living.first().filter(is_flow);
    visited.or_else(led).or_else(begun).or_else(|| main.first()).or_else(only).copied()
}

/// The branch of an open fork that a node belongs to.
fn of_fork(ctx: &Ctx<'_>, fork: LocalId, node: ElementIndex) -> Option<LocalId> {
    let state = ctx.state();
    let element = state.region(fork).element?;
    let flow = flow_to(ctx.model.definition(), element, node);
    let living = living(state, fork);
    let visited = living.iter().find(|branch| visits(state, **branch, node));
    let leads = |branch: &&LocalId| match flow_of(ctx, fork, **branch) {
        Some(own) => Some(own) == flow,
        None => begins_before(ctx, **branch, node),
    };
    visited.or_else(|| living.iter().find(leads)).copied()
}

fn visits(state: &Instance, branch: LocalId, node: ElementIndex) -> bool {
    state.branch(branch).path.iter().any(|visit| visit.element == node)
}

/// True if a branch began at an element that every way to the node passes.
fn begins_before(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    let path = &ctx.state().branch(branch).path;
    path.first().is_some_and(|first| leads_through(ctx.model.definition(), first.element, node))
}

/// The flow of the fork that a branch was opened for. None if the branch was added later.
pub(super) fn flow_of(ctx: &Ctx<'_>, fork: LocalId, branch: LocalId) -> Option<FlowIndex> {
    let lines = set_aside::lines(ctx, fork);
    lines.into_iter().find(|(_, line)| *line == branch).map(|(flow, _)| flow)
}

/// The open scope of the sub-process that a branch is at. None if the branch is elsewhere.
fn open_inside(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
) -> Result<Option<LocalId>, String> {
    let state = ctx.state();
    let Place::Activity(id) = state.branch(branch).at else { return Ok(None) };
    let Some(activity) = state.activity(id).filter(|it| it.element == element) else {
        return Ok(None);
    };
    match &activity.state {
        ActivityState::SubProcess { region } => Ok(*region),
        ActivityState::Loop(found) => {
            let runs = found.region.map(|runs| living(state, runs)).unwrap_or_default();
            match runs.as_slice() {
                [only] => open_inside(ctx, *only, element),
                _ => {
                    let (id, count) = (&ctx.element(element).id, runs.len());
                    Err(format!("it is inside {id}, of which {count} runs are open"))
                }
            }
        }
        _ => Ok(None),
    }
}

/// Forks that a node is inside of, each with the flow that leads to it, outermost first.
pub(super) fn forks_around(
    definition: &Definition,
    node: ElementIndex,
) -> Vec<(ElementIndex, FlowIndex)> {
    let scope = definition.element(node).parent;
    let all = definition.indexed();
    let forks = all.filter(|(_, it)| it.parent == scope && it.outgoing.len() > 1);
    let mut found: Vec<(ElementIndex, FlowIndex)> = forks
        .filter(|(_, it)| {
            let chooses_one = matches!(
                it.kind,
                ElementKind::ExclusiveGateway | ElementKind::EventBasedGateway { .. }
            );
            !chooses_one
        })
        .filter_map(|(fork, _)| Some((fork, flow_to(definition, fork, node)?)))
        .collect();
    // Forks on every way to a node are in a fixed order: each is on every way to the next.
    let before = |fork: ElementIndex| {
        let others = found.iter().filter(|(other, _)| *other != fork);
        others.filter(|(other, _)| leads_through(definition, *other, fork)).count()
    };
    let ranks: Vec<usize> = found.iter().map(|(fork, _)| before(*fork)).collect();
    let mut ranked: Vec<(usize, (ElementIndex, FlowIndex))> =
        ranks.into_iter().zip(found.drain(..)).collect();
    ranked.sort_by_key(|(rank, (fork, _))| (*rank, *fork));
    ranked.into_iter().map(|(_, fork)| fork).collect()
}

/// The one flow of a fork that leads to a node inside it. None if the node is not inside.
pub(super) fn flow_to(
    definition: &Definition,
    fork: ElementIndex,
    node: ElementIndex,
) -> Option<FlowIndex> {
    if fork == node || !leads_through(definition, fork, node) {
        return None;
    }
    let leads = |flow: &&FlowIndex| {
        let first = definition.flow(**flow).target;
        reach::forward(definition, fork, [first])[node.0 as usize]
    };
    let mut flows = definition.element(fork).outgoing.iter().filter(leads);
    let flow = flows.next()?;
    flows.next().is_none().then_some(*flow)
}
