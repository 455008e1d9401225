//! Reroute: an administrator moves the tokens of some nodes to a task, where they become one token.
//!
//! Other tokens stay where they are. If a moved token leaves some of them behind in a parallel
//! region, the caller says what happens to them. If the task is after the fork, the join does not
//! wait for the branch that left. If the task is before the fork, that branch comes again, as after
//! a return.

use std::collections::BTreeSet;

use bpmn::ElementIndex;

use super::correct::{
    Mover, Reachable, abandoned, check_data, holder, is_under, kept, past, tell, why_not_manual,
};
use super::end_instance::{check_admin, check_not_ending, check_reason};
use super::locate::{self, Part, Site};
use super::target::Spot;
use super::{enter_node, leave, passed_joins, set_aside, undo};
use crate::account::{Point, still_to_come};
use crate::command::{Operator, RerouteTokens};
use crate::ctx::Ctx;
use crate::element::{event_sub_process, repetition};
use crate::event::{BackKind, BranchEnded, BranchExcused, RegionClosed, SiblingPolicy};
use crate::flow::join::{inner_regions, is_below};
use crate::flow::{reach, region};
use crate::instance::{ActivityState, Instance, Place};
use crate::key::LocalId;
use crate::rejection::Rejection;

pub(crate) fn reroute(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    action: &RerouteTokens,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    let RerouteTokens { from, to, siblings, variables } = action;
    check_admin(ctx, operator)?;
    check_reason(reason)?;
    check_not_ending(ctx, "reroute")?;
    let site = Reachable { why_not: why_not_manual, locate: locate::locate }.find(ctx, to)?;
    let moved = tokens(ctx, from)?;
    let site = match moved.as_slice() {
        [only] => own_place(ctx, *only, &site).unwrap_or(site),
        _ => site,
    };
    check_data(ctx, &site, variables)?;
    if is_there(ctx.state(), &site, &moved) {
        let mut new = variables.clone();
        new.retain(|name, value| ctx.state().variable(moved[0], name) != Some(value));
        ctx.set_variables(moved[0], &new);
        return Ok(());
    }
    let plan = plan(ctx, &site, &moved, *siblings)?;
    if *siblings == Some(SiblingPolicy::Keep) {
        check_kept(ctx, &site, &plan)?;
        check_crossed(ctx, &site, &moved)?;
    }
    let mover = Mover { kind: BackKind::Reroute, operator, reason, variables };
    carry_out(ctx, mover, &site, plan);
    Ok(())
}

/// Branches that a return has kept go on only if the flow passes their fork, so a move into it can't keep them.
fn check_kept(ctx: &Ctx<'_>, site: &Site, plan: &Plan) -> Result<(), Rejection> {
    let mut forks = plan.stays.iter().filter_map(|it| ctx.state().region(*it).element);
    let holds = |fork: &_| locate::flow_to(ctx.model.definition(), *fork, site.inward[0]).is_some();
    let Some(fork) = forks.find(holds) else { return Ok(()) };
    let reason = format!(
        "the branches that a return has kept go on only if the flow passes {}; move to a node before it, \
         or end them with siblings=cancel",
        ctx.element(fork).id
    );
    Err(Rejection::OperationNotPossible { operation: "reroute", reason })
}

/// Refuses to keep branches if the token goes to before a join at which they have crossed.
fn check_crossed(ctx: &Ctx<'_>, site: &Site, moved: &[LocalId]) -> Result<(), Rejection> {
    let mut joins = moved.iter().filter_map(|it| passed_joins::crossing(ctx.state(), *it));
    let ahead = || still_to_come(ctx.model.definition(), &[Point::In(site.target())]);
    let Some(join) = joins.find(|it| ahead().contains(it)) else { return Ok(()) };
    let reason = format!(
        "the branches have crossed at {}, so none of them can be kept; use siblings=cancel",
        ctx.element(join).id
    );
    Err(Rejection::OperationNotPossible { operation: "reroute", reason })
}

/// Replays a move of another engine, which may lead to any node.
///
/// # Errors
/// Why these tokens can't get there.
pub(crate) fn jump(
    ctx: &mut Ctx<'_>,
    (operator, reason): (&Operator, Option<&str>),
    moved: &[LocalId],
    to: ElementIndex,
    siblings: SiblingPolicy,
) -> Result<(), String> {
    let site = locate::locate(ctx, to)?;
    let plan = plan(ctx, &site, moved, Some(siblings)).map_err(|why| why.to_string())?;
    let variables = &crate::Variables::new();
    carry_out(ctx, Mover { kind: BackKind::Reroute, operator, reason, variables }, &site, plan);
    Ok(())
}

/// What happens to each branch.
struct Plan {
    /// Branches that leave region visits while others stay there. Their joins do not wait for them.
    leave: Vec<LocalId>,
    /// Tokens inside the branch of the target's place that leave others there and come again.
    back: Vec<LocalId>,
    /// True if the branch of the target's place takes the token. Otherwise a new branch next to it
    /// does.
    takes: bool,
    /// Region visits that wait until the branch of the target's place passes their fork again, and
    /// then go on.
    stays: BTreeSet<LocalId>,
}

/// Branches whose tokens move: those at the named nodes, or all.
fn tokens(ctx: &Ctx<'_>, from: &[String]) -> Result<Vec<LocalId>, Rejection> {
    let state = ctx.state();
    if from.is_empty() {
        return Ok(locate::tokens(state));
    }
    let mut moved = Vec::new();
    for name in from {
        let element = ctx.model.definition().find(name);
        let here = element.map(|element| at(state, element)).unwrap_or_default();
        if here.is_empty() {
            let known = element.is_some();
            return Err(Rejection::NodeMismatch { node: name.clone(), known });
        }
        moved.extend(here);
    }
    Ok(moved)
}

/// Branches whose token is at a node. A repeated activity has one token, wherever its runs are.
fn at(state: &Instance, node: ElementIndex) -> Vec<LocalId> {
    let is_here = |id: LocalId| match state.branch(id).at {
        Place::Activity(activity) => {
            let open = state.activity(activity).is_some_and(|open| open.element == node);
            open && !repetition::is_run(state, id, node)
        }
        Place::Arrived(join, _) => join == node,
        _ => false,
    };
    state.branches().keys().copied().filter(|id| is_here(*id)).collect()
}

/// The place of a node in the branch of a fork where a token is, if the flow has left that branch
/// behind. Such a branch waits until the fork is passed again, or a join has gone on without it. So
/// the node must not be looked for where the flow is now.
fn own_place(ctx: &Ctx<'_>, token: LocalId, site: &Site) -> Option<Site> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let node = site.target();
    let mut at = token;
    loop {
        let id = state.branch(at).region;
        let region = state.region(id);
        // A branch that the flow went on with, or that comes again, takes no token from inside it.
        if state.branch(at).at.is_over() || state.branch(at).at == Place::Away {
            return None;
        }
        if let Some(fork) = region.element.filter(|_| is_fork(state, id))
            && (state.is_aside(id) || !region.passed.is_empty())
            && definition.element(fork).parent == definition.element(node).parent
            && let Some(flow) = locate::flow_to(definition, fork, node)
            && locate::flow_of(ctx, id, at) == Some(flow)
        {
            return Some(Site { part: Part::Branch(at), inward: vec![node] });
        }
        at = region.parent?;
    }
}

/// True if the only token to move is already at the task.
fn is_there(state: &Instance, site: &Site, moved: &[LocalId]) -> bool {
    let ([only], Part::Branch(branch), [node]) = (moved, site.part, site.inward.as_slice()) else {
        return false;
    };
    let open = match state.branch(branch).at {
        Place::Activity(id) => state.activity(id),
        _ => None,
    };
    let waits = |state: &ActivityState| {
        !matches!(state, ActivityState::Parked { .. }) && state.continues().is_none()
    };
    branch == *only && open.is_some_and(|open| open.element == *node && waits(&open.state))
}

fn plan(
    ctx: &Ctx<'_>,
    site: &Site,
    moved: &[LocalId],
    siblings: Option<SiblingPolicy>,
) -> Result<Plan, Rejection> {
    let state = ctx.state();
    let own = match site.part {
        Part::Branch(branch) => Some(branch),
        Part::Scope(_) => None,
    };
    let moves = |id: LocalId| moved.iter().any(|moved| is_under(state, id, *moved));
    let aside: Vec<LocalId> = own.into_iter().flat_map(|own| state.aside_of(own)).collect();
    let waits = |id: LocalId| aside.iter().any(|region| is_below(state, id, *region));
    let tokens = locate::tokens(state);
    let (waiting, stays): (Vec<LocalId>, Vec<LocalId>) =
        tokens.into_iter().filter(|token| !moves(*token)).partition(|token| waits(*token));
    let stays_under = |branch: LocalId| stays.iter().any(|id| is_under(state, *id, branch));
    let is_left =
        |run: LocalId| stays_under(run) || waiting.iter().any(|id| is_under(state, *id, run));
    let stays_inside = own.is_some_and(stays_under);
    let moved = without_holders(state, site.part, moved);
    let inside = |id: LocalId| own.is_some_and(|own| is_under(state, id, own));
    let mut leaves_others = false;
    let mut outside: Vec<LocalId> = Vec::new();
    for token in &moved {
        let top = if inside(*token) { own } else { Some(top_of(state, site.part, *token)) };
        let top = top.expect("what is inside of a branch has one");
        no_run_is_left(ctx, *token, top, &is_left)?;
        let parts = leave::parting(state, *token, top).is_some();
        leaves_others |= parts && stays_under(top);
        if !inside(*token) && !outside.contains(&top) {
            outside.push(top);
        }
    }
    let none_inside = !moved.iter().any(|token| inside(*token));
    leaves_others |= stays_inside && none_inside;
    let keeps = match siblings {
        None if leaves_others => return Err(Rejection::SiblingPolicyRequired),
        Some(SiblingPolicy::Keep) => leaves_others,
        _ => false,
    };
    let back: Vec<LocalId> = match own.filter(|own| keeps && comes_again(ctx, site, *own, &moved)) {
        Some(own) => moved.iter().copied().filter(|id| is_under(state, *id, own)).collect(),
        None => Vec::new(),
    };
    let takes = own.is_some() && !(keeps && stays_inside && back.is_empty());
    // Everything inside a branch that takes the token ends together with the branch's activity.
    let leave = if keeps { moved.clone() } else { outside };
    let leave = leave.into_iter().filter(|token| !(takes && inside(*token))).collect();
    let loses = |region: &LocalId| moved.iter().any(|token| is_below(state, *token, *region));
    let stays = aside.into_iter().filter(|region| !loses(region)).collect();
    Ok(Plan { leave, back, takes, stays })
}

/// True if tokens inside the branch of the target's place move to before the forks that they are
/// in.
fn comes_again(ctx: &Ctx<'_>, site: &Site, own: LocalId, moved: &[LocalId]) -> bool {
    let state = ctx.state();
    let to = site.inward[0];
    let first = state.branch(own).path.first().map_or(to, |visit| visit.element);
    let mut forks = moved.iter().filter(|id| **id != own && is_under(state, **id, own)).peekable();
    forks.peek().is_some()
        && forks.all(|token| {
            let outermost = inner_regions(state, *token, state.branch(own).region).pop();
            let region = outermost.map(|region| state.region(region));
            let fork = region.filter(|it| it.activity.is_none()).and_then(|it| it.element);
            let definition = ctx.model.definition();
            let before = |fork| reach::before(definition, fork, [first, first], |_| false);
            fork.is_some_and(|fork| before(fork)[to.0 as usize])
        })
}

/// The tokens that move. If the holder of the place itself is among them, it represents the tokens
/// inside it.
fn without_holders(state: &Instance, part: Part, moved: &[LocalId]) -> Vec<LocalId> {
    let holders = around(state, region_of(state, part));
    let holders: Vec<LocalId> =
        holders.into_iter().filter_map(|region| state.region(region).parent).collect();
    let (holding, mut others): (Vec<LocalId>, Vec<LocalId>) =
        moved.iter().copied().partition(|token| holders.contains(token));
    let mut inside = locate::tokens(state);
    inside.retain(|token| {
        let is_held =
            holding.iter().any(|holder| holder != token && is_under(state, *token, *holder));
        is_held && !others.contains(token)
    });
    others.extend(inside);
    others
}

fn region_of(state: &Instance, part: Part) -> LocalId {
    match part {
        Part::Branch(branch) => state.branch(branch).region,
        Part::Scope(scope) => scope,
    }
}

/// A region visit and those around it.
fn around(state: &Instance, region: LocalId) -> Vec<LocalId> {
    let next = |region: &LocalId| Some(state.branch(state.region(*region).parent?).region);
    std::iter::successors(Some(region), next).collect()
}

/// The branch around a token that is in the same region visit as the target's place, or further
/// out.
fn top_of(state: &Instance, part: Part, token: LocalId) -> LocalId {
    let holds_site = around(state, region_of(state, part));
    let mut top = token;
    while !holds_site.contains(&state.branch(top).region)
        && let Some(around) = holder(state, top)
    {
        top = around;
    }
    top
}

/// Refuses to move only some runs of a repeated activity.
fn no_run_is_left(
    ctx: &Ctx<'_>,
    token: LocalId,
    top: LocalId,
    is_left: &impl Fn(LocalId) -> bool,
) -> Result<(), Rejection> {
    let state = ctx.state();
    let mut at = token;
    while at != top {
        let region = state.branch(at).region;
        let visit = state.region(region);
        if let Some((_, element)) = repetition::loop_of(state, at) {
            let runs = &visit.branches;
            if runs.iter().any(|run| is_left(*run)) {
                let node = ctx.element(element).id.clone();
                let count = u32::try_from(runs.len()).unwrap_or(u32::MAX);
                return Err(Rejection::CrossReturnMultiInstanceForbidden { node, count });
            }
        }
        at = visit.parent.expect("the token is below");
    }
    Ok(())
}

fn carry_out(ctx: &mut Ctx<'_>, mover: Mover<'_>, site: &Site, plan: Plan) {
    let goes_on = match site.part {
        Part::Branch(branch) if plan.takes => Some(Spot { branch, index: kept(ctx, site) }),
        Part::Branch(_) => None,
        Part::Scope(scope) => past(ctx, scope, site),
    };
    let path = undone(ctx, site, &plan, goes_on);
    tell(ctx, mover, site, path, 0);
    let were_deaf = event_sub_process::deaf(ctx);
    let left: Vec<LocalId> =
        plan.leave.iter().map(|token| ctx.state().branch(*token).region).collect();
    for token in plan.leave {
        leave(ctx, mover, site, token);
    }
    let mut stays = plan.stays;
    for token in plan.back {
        let top = goes_on.expect("tokens come again in the branch that takes them").branch;
        let way = set_aside::way_out(ctx.state(), token, top, true);
        way.leave(ctx);
        stays = way.stays;
    }
    // The join of a fork would get one more branch than the fork has flows.
    let region = region_of(ctx.state(), site.part);
    if goes_on.is_none() && is_fork(ctx.state(), region) {
        ctx.emit(BranchExcused { region });
    }
    let branch = mover.go_on(ctx, site, goes_on, &stays);
    left.into_iter().for_each(|region| close_empty(ctx, region));
    event_sub_process::hear_again(ctx, were_deaf);
    ctx.set_variables(branch, mover.variables);
    undo::start_all(ctx);
    enter_node::enter(ctx, branch, &site.inward, mover.kind);
}

/// Visits that the move leaves behind.
fn undone(ctx: &Ctx<'_>, site: &Site, plan: &Plan, goes_on: Option<Spot>) -> Vec<Spot> {
    let state = ctx.state();
    let mut path = Vec::new();
    for token in plan.leave.iter().rev() {
        path.extend(abandoned(state, *token, kept_by(ctx, site, *token)));
    }
    let Some(own) = goes_on else { return path };
    if plan.back.is_empty() {
        path.extend(abandoned(state, own.branch, own.index));
    }
    for token in &plan.back {
        let way = set_aside::way_out(state, *token, own.branch, true);
        let undone = way.undone(state, own);
        path.retain(|it| !undone.contains(it));
        path.extend(undone);
    }
    path
}

/// How much of its path a branch keeps when its token leaves. If the flow leads from its last visit
/// to the target, it keeps all ended visits, because the token only skips nodes. Otherwise it keeps
/// nothing.
fn kept_by(ctx: &Ctx<'_>, site: &Site, branch: LocalId) -> usize {
    let state = ctx.state();
    if let Some(host) = host_of(state, site.part, branch) {
        return host + 1;
    }
    let fork = Some(state.branch(branch).region).filter(|region| is_fork(state, *region));
    let fork = fork.and_then(|region| state.region(region).element);
    let path = &state.branch(branch).path;
    let (Some(fork), Some(last)) = (fork, path.last()) else { return 0 };
    let ahead = reach::forward(ctx.model.definition(), fork, [last.element]);
    let is_open = matches!(state.branch(branch).at, Place::Activity(_));
    if ahead[site.inward[0].0 as usize] { path.len() - usize::from(is_open) } else { 0 }
}

/// The visit on a branch's path whose event started the branch that contains the target's place. It
/// stays, together with that branch.
fn host_of(state: &Instance, part: Part, branch: LocalId) -> Option<usize> {
    let own = match part {
        Part::Branch(own) => own,
        Part::Scope(scope) => state.region(scope).parent?,
    };
    let around = |id: &LocalId| state.region(state.branch(*id).region).parent;
    std::iter::successors(Some(own), around).find_map(|id| {
        let (host, index) = began_beside(state, id)?;
        (host == branch).then_some(index)
    })
}

fn is_fork(state: &Instance, region: LocalId) -> bool {
    let visit = state.region(region);
    visit.element.is_some() && visit.activity.is_none()
}

/// Ends a token and everything around it that has no other token, up to the holder of the target's
/// place.
fn leave(ctx: &mut Ctx<'_>, mover: Mover<'_>, site: &Site, token: LocalId) {
    let (state, part) = (ctx.state(), site.part);
    if !state.branches().contains_key(&token) || state.branch(token).at.is_over() {
        return;
    }
    let top = match part {
        Part::Branch(branch) if is_under(state, token, branch) => branch,
        _ => top_of(state, part, token),
    };
    let leaving = alone_with(ctx, site, token, top);
    let region = state.branch(leaving).region;
    let kept = kept_by(ctx, site, leaving);
    mover.leave(ctx, leaving, kept, &BTreeSet::new());
    ctx.emit(BranchEnded { branch: leaving });
    if is_fork(ctx.state(), region) {
        ctx.emit(BranchExcused { region });
    }
}

/// Closes forks without open branches, from a region visit outwards. Branches that an event started
/// next to a token end with it.
fn close_empty(ctx: &mut Ctx<'_>, mut region: LocalId) {
    while !ctx.state().is_alive(region)
        && let visit = ctx.state().region(region)
        && let (Some(parent), Some(fork)) = (visit.parent, visit.element)
    {
        match (visit.open, visit.activity) {
            // Its own flow has ended, and it waited only for branches that a join went on without.
            (true, Some(_)) => return region::complete_scope(ctx, region, fork),
            (true, None) => ctx.emit(RegionClosed { region }),
            (false, _) => {}
        }
        if ctx.state().branch(parent).at == Place::Forked(region) {
            ctx.emit(BranchEnded { branch: parent });
        }
        region = ctx.state().branch(parent).region;
    }
}

/// The outermost branch, up to `top`, that contains only one living token. In a sub-process,
/// branches that events started next to what the token leaves end with it.
fn alone_with(ctx: &Ctx<'_>, site: &Site, token: LocalId, top: LocalId) -> LocalId {
    let state = ctx.state();
    let tokens = locate::tokens(state);
    let mut at = token;
    while at != top {
        let parent = state.region(state.branch(at).region).parent.expect("the token is below");
        let kept = kept_by(ctx, site, at);
        let is_scope = !is_fork(state, state.branch(at).region);
        let ends_too = |id: LocalId| {
            let around =
                |id: &LocalId| began_beside(state, *id).map(|it| it.0).or(holder(state, *id));
            let mut chain = std::iter::successors(Some(id), around);
            chain.any(|id| {
                began_beside(state, id).is_some_and(|(host, index)| host == at && index >= kept)
            })
        };
        let beside = |id: &LocalId| {
            is_under(state, *id, parent)
                && !is_under(state, *id, at)
                && !(is_scope && ends_too(*id))
        };
        if tokens.iter().any(beside) {
            return at;
        }
        at = parent;
    }
    top
}

/// The visit next to which an event started a branch.
fn began_beside(state: &Instance, branch: LocalId) -> Option<(LocalId, usize)> {
    let began = state.branch(branch);
    state.visit_beside(began.region, began.beside?)
}
