//! Forks that a token returns out of while other branches stay.
//!
//! The region visit is set aside: the other branches go on in it, and their joins wait. The token
//! belongs again to the branch that forked, further back on its path. When it passes the fork
//! again, it comes back into the same region visit. The fork then opens the branch that went back,
//! and flows that were not taken before. It does not open branches that stayed, whether they are
//! open or finished. If a flow is not taken any more, its branch ends. All branches end as soon as
//! the token has passed the fork by.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, FlowIndex};

use super::reopen_around::{self, Around};
use super::target::Spot;
use super::{event_branches, leave, undo};
use crate::account::{Point, kept_branches, still_to_come};
use crate::ctx::{Ctx, Move};
use crate::event::{BranchExcused, BranchSetAside, ForkPassedAgain};
use crate::flow::{join, merge, reach, region};
use crate::instance::{Instance, Place, Visit};
use crate::key::LocalId;

/// The reason that a called instance gets if it ends because its branch is no longer needed.
const NOT_TAKEN: &str = "the flow came back and did not take this way again";

/// The way of a token back along the active path.
pub(super) struct WayOut {
    /// Branches that it leaves while others next to them stay, innermost first.
    pub(super) leaves: Vec<LocalId>,
    /// Region visits in which other branches stay.
    pub(super) stays: BTreeSet<LocalId>,
    /// Activities that open again because the way leads back into them.
    again: Vec<Around>,
}

/// The way from a branch out to the branch whose path has the target. If the way leaves a
/// sub-process or loop, that ends with everything inside.
pub(super) fn way_out(state: &Instance, moved: LocalId, target: LocalId, keeps: bool) -> WayOut {
    let around = |branch: &LocalId| state.region(state.branch(*branch).region).parent;
    let way = std::iter::successors(Some(moved), around).take_while(|branch| *branch != target);
    let way: Vec<LocalId> = way.collect();
    let region_of = |branch: &LocalId| state.branch(*branch).region;
    let scope = way.iter().rposition(|branch| state.region(region_of(branch)).activity.is_some());
    let forked = &way[scope.map_or(0, |scope| scope + 1)..];
    let alone = forked.iter().take_while(|branch| !keeps || !leaves_others(state, **branch));
    let leaves: Vec<LocalId> =
        forked[alone.count()..].iter().flat_map(|branch| with_joined(state, *branch)).collect();
    let mut stays: BTreeSet<LocalId> =
        leaves.iter().chain([&target]).flat_map(|branch| state.aside_of(*branch)).collect();
    for branch in &way {
        stays.remove(&region_of(branch));
    }
    stays.extend(leaves.iter().map(region_of));
    WayOut { leaves, stays, again: Vec::new() }
}

/// True if a token would leave a fork into which it was moved beside the branches of its flows. No flow would bring it back.
pub(super) fn has_no_line(ctx: &Ctx<'_>, moved: LocalId, target: LocalId) -> bool {
    let state = ctx.state();
    let leaves = way_out(state, moved, target, true).leaves;
    leaves.into_iter().any(|it| {
        let (branch, own) = (state.branch(it), with_joined(state, holder(state, it)));
        branch.beside.is_none()
            && state.region(branch.region).excused > 0
            && lines(ctx, branch.region).values().all(|line| !own.contains(line))
    })
}

/// The way of a token back to before a fork that it has passed again, as if it had not passed it
/// again. Only what came with the last passing goes back.
pub(super) fn way_back(state: &Instance, branch: LocalId) -> WayOut {
    let again = reopen_around::around(state, branch).unwrap_or_default();
    let mut way = WayOut { leaves: Vec::new(), stays: state.aside_of(branch).collect(), again };
    if let Place::Forked(region) = state.branch(branch).at
        && let Some(kept) = state.kept().get(&region)
    {
        let is_new = |it: &LocalId| !state.branch(*it).at.is_over() && !kept.stayed.contains(it);
        way.leaves = state.region(region).branches.iter().copied().filter(is_new).collect();
        way.stays.insert(region);
    }
    way
}

/// True if a branch below another one belongs to a branch that had stayed when their fork was
/// passed again.
pub(super) fn has_stayed(state: &Instance, branch: LocalId, above: LocalId) -> bool {
    let around = |branch: &LocalId| state.region(state.branch(*branch).region).parent;
    let mut below = std::iter::successors(Some(branch), around).take_while(|it| *it != above);
    below.any(|branch| {
        let kept = state.kept().get(&state.branch(branch).region);
        kept.is_some_and(|kept| kept.stayed.contains(&branch))
    })
}

impl WayOut {
    /// True for a fork that was passed again and opened no new branch. Then nobody would come back
    /// to it.
    pub(super) fn leaves_nobody(&self, state: &Instance, branch: LocalId) -> bool {
        let fork = match state.branch(branch).at {
            Place::Forked(region) => Some(region),
            _ => None,
        };
        self.leaves.is_empty() && fork.is_some_and(|fork| self.stays.contains(&fork))
    }

    /// Takes the token out of the branches that it leaves. Their region visits wait for it.
    pub(super) fn leave(&self, ctx: &mut Ctx<'_>) {
        for around in &self.again {
            around.open(ctx);
        }
        for branch in &self.leaves {
            leave::end_under(ctx, *branch, &self.stays);
            leave::cut(ctx, *branch, 0);
            let region = ctx.state().branch(*branch).region;
            let lines = lines(ctx, region).into_iter().collect();
            ctx.emit(BranchSetAside { branch: *branch, lines });
        }
    }

    /// Visits that are undone by going back to one of them: newest first, from the inside out.
    pub(super) fn undone(&self, state: &Instance, target: Spot) -> Vec<Spot> {
        let own = self.leaves.iter().map(|branch| Spot { branch: *branch, index: 0 });
        let mut undone: Vec<Spot> = self.again.iter().flat_map(|it| it.behind(state)).collect();
        for Spot { branch, index } in own.chain([target]) {
            let ended = state.aside_of(branch).filter(|region| !self.stays.contains(region));
            for inner in ended.flat_map(|region| state.region(region).branches.iter().rev()) {
                undone.extend(leave::visits_from(state, *inner, 0));
            }
            undone.extend(leave::visits_left(state, branch, index, &self.stays));
        }
        event_branches::with(state, undone)
    }
}

/// True if another branch of the same fork stayed, or finished its work.
fn leaves_others(state: &Instance, branch: LocalId) -> bool {
    let region = state.branch(branch).region;
    let stays = |other: &LocalId| match state.branch(*other).at {
        Place::Away => false,
        // A branch that goes on in the same region counts for both.
        Place::Merged(into) => state.branch(into).region != region,
        _ => true,
    };
    state.region(region).branches.iter().any(|other| *other != branch && stays(other))
}

/// The branch for each flow that a fork took.
pub(super) fn lines(ctx: &Ctx<'_>, region: LocalId) -> BTreeMap<FlowIndex, LocalId> {
    let state = ctx.state();
    if let Some(kept) = state.kept().get(&region) {
        return kept.lines.clone();
    }
    let visit = state.region(region);
    let (Some(parent), Some(fork)) = (visit.parent, visit.element) else { return BTreeMap::new() };
    let path = &state.branch(parent).path;
    let passed = path.iter().rev().find(|it| it.region == Some(region));
    let decision = passed.and_then(|passed| passed.decision.as_ref());
    let flows = decision.map_or(&ctx.element(fork).outgoing, |decision| &decision.flows);
    flows.iter().copied().zip(visit.branches.iter().copied()).collect()
}

/// The branch that goes on for a joined branch of the same region visit.
pub(super) fn holder(state: &Instance, mut branch: LocalId) -> LocalId {
    let region = state.branch(branch).region;
    while let Place::Merged(into) = state.branch(branch).at
        && state.branch(into).region == region
    {
        branch = into;
    }
    branch
}

/// A branch with those of the same region visit that became one with it: its token is theirs as well.
pub(crate) fn with_joined(state: &Instance, branch: LocalId) -> Vec<LocalId> {
    let beside = state.region(state.branch(branch).region).branches.iter().copied();
    let joined = beside.filter(|other| *other != branch && holder(state, *other) == branch);
    [branch].into_iter().chain(joined).collect()
}

/// A branch passes a fork. True if it comes back into a region visit that was set aside for it.
pub(crate) fn pass_again(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    fork: ElementIndex,
    flows: &[FlowIndex],
) -> bool {
    let state = ctx.state();
    let waits = |region: &&LocalId| {
        let visit = state.region(**region);
        let around = visit.parent.is_some_and(|parent| leave::is_under(state, branch, parent));
        state.is_aside(**region) && visit.element == Some(fork) && around
    };
    let Some(region) = state.kept().keys().find(waits).copied() else { return false };
    // If the token has forked on the way here, only one of the branches could come back.
    if state.region(region).parent != Some(branch) || kept_branches::begin_anew(ctx, branch, region)
    {
        give_up(ctx, region);
        return false;
    }
    let before = &state.kept()[&region].lines;
    let held: BTreeSet<LocalId> = before.values().map(|line| holder(state, *line)).collect();
    let are_moved = are_moved(state, region, flows);
    let (mut lines, mut moving) = (Vec::new(), Vec::new());
    let mut next = ctx.next_id();
    for flow in flows {
        let known = before.get(flow).filter(|_| !are_moved);
        let known = known.map(|line| (*line, holder(state, *line)));
        let line = match known {
            Some((line, holder)) if state.branch(holder).at != Place::Away => line,
            known => {
                let comes_back = known.filter(|(line, holder)| line == holder);
                let line = comes_back.map_or(next, |(line, _)| line);
                next = LocalId(next.0 + u32::from(line == next));
                moving.push(Move::Take { branch: line, flow: *flow });
                line
            }
        };
        lines.push((*flow, line));
    }
    ctx.emit(ForkPassedAgain { region, lines: lines.clone() });
    let ahead = reach::forward(ctx.model.definition(), fork, starts(ctx, &moving));
    let have_passed = lines.iter().filter(|(_, line)| has_passed(ctx, *line, &ahead)).count();
    for _ in 0..have_passed {
        ctx.emit(BranchExcused { region });
    }
    let state = ctx.state();
    let wanted: BTreeSet<LocalId> = lines.iter().map(|(_, line)| holder(state, *line)).collect();
    // The branch of an event is not on a flow of the fork, so it has nothing to come back to.
    let own = state.region(region).branches.iter().copied();
    let gone = own.filter(|branch| state.branch(*branch).at == Place::Away);
    let unwanted: BTreeSet<LocalId> = held.difference(&wanted).copied().chain(gone).collect();
    end(ctx, unwanted.into_iter().collect());
    if !ctx.state().is_alive(region) {
        region::branch_ended(ctx, lines[0].1, fork);
    }
    moving.into_iter().rev().for_each(|next| ctx.push(next));
    true
}

/// True if an administrator has moved the branches of all these flows elsewhere. The flow then goes on with new ones.
fn are_moved(state: &Instance, region: LocalId, flows: &[FlowIndex]) -> bool {
    let has_ended = |line: &LocalId| state.branch(holder(state, *line)).at == Place::Ended;
    state.region(region).excused > 0
        && flows.iter().all(|flow| state.kept()[&region].lines.get(flow).is_some_and(has_ended))
}

/// The elements that are still to come for some tokens. A fork that is passed again does not open the branches that
/// have stayed or ended, so what lies in those does not come for the token that passes it.
pub(crate) fn ahead_of(ctx: &Ctx<'_>, tokens: &[(LocalId, Point)]) -> BTreeSet<ElementIndex> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let behind = |flows: &[FlowIndex]| {
        let starts = flows.iter().map(|it| Point::In(definition.flow(*it).target));
        still_to_come(definition, &Vec::from_iter(starts))
    };
    let but = |left_out: &[LocalId]| {
        let places = tokens.iter().filter(|it| !left_out.contains(&it.0)).map(|it| it.1);
        still_to_come(definition, &Vec::from_iter(places))
    };
    let (mut ahead, awaited) = (but(&[]), awaited(ctx));
    for region in state.kept().keys().copied().filter(|it| state.is_aside(*it)) {
        let Some(fork) = state.region(region).element.map(|it| ctx.element(it)) else { continue };
        if are_moved(state, region, &fork.outgoing) {
            continue;
        }
        let (again, stayed): (Vec<FlowIndex>, Vec<FlowIndex>) =
            fork.outgoing.iter().partition(|flow| awaited.contains(&(region, **flow)));
        let closed = &(&behind(&stayed) - &behind(&again)) - &but(&who_comes_back(state, region));
        ahead.retain(|it| !closed.contains(it));
    }
    ahead
}

/// Where the tokens of a fork begin that come again.
fn starts(ctx: &Ctx<'_>, moving: &[Move]) -> Vec<ElementIndex> {
    let first = |next: &Move| match next {
        Move::Take { flow, .. } => Some(ctx.model.definition().flow(*flow).target),
        _ => None,
    };
    moving.iter().filter_map(first).collect()
}

/// True if a branch that stayed has already passed a join to which others come again. An administrator
/// had moved them away, so it did not wait for them.
pub(super) fn has_passed(ctx: &Ctx<'_>, line: LocalId, ahead: &[bool]) -> bool {
    let state = ctx.state();
    let path = &state.branch(holder(state, line)).path;
    path.iter()
        .map(|visit| visit.element)
        .any(|passed| join::is_join(ctx.element(passed)) && ahead[passed.0 as usize])
}

/// Ends branches that are no longer needed, as if they had been returned too: what they did is
/// undone.
fn end(ctx: &mut Ctx<'_>, branches: Vec<LocalId>) {
    let Some(first) = branches.first().copied() else { return };
    let scope = ctx.state().scope_of(first);
    for branch in branches {
        undo::end_branch(ctx, branch, NOT_TAKEN);
    }
    undo::start(ctx, scope);
}

/// A branch reaches an element. If it has passed a fork by, everything that waits for it there
/// ends.
pub(crate) fn pass_by(ctx: &mut Ctx<'_>, branch: LocalId, at: ElementIndex) {
    while let Some(region) = passed_by(ctx, Some((branch, at))) {
        give_up(ctx, region);
    }
}

/// Ends a region visit that no token can come back to. True if there was one.
pub(crate) fn give_up_one(ctx: &mut Ctx<'_>) -> bool {
    let Some(region) = passed_by(ctx, None) else { return false };
    let visit = ctx.state().region(region);
    let (parent, fork) = (visit.parent, visit.element);
    give_up(ctx, region);
    // It may have been the last living part of the region that the branch belongs to.
    if let (Some(parent), Some(fork)) = (parent, fork)
        && ctx.state().branch(parent).at.is_over()
        && ctx.state().region(ctx.state().branch(parent).region).open
    {
        region::branch_ended(ctx, parent, fork);
    }
    true
}

/// A region visit that is set aside, if no token can come back to it without first reaching
/// something after its fork. One branch may be on its way to an element.
fn passed_by(ctx: &Ctx<'_>, moving: Option<(LocalId, ElementIndex)>) -> Option<LocalId> {
    let state = ctx.state();
    let aside: BTreeSet<LocalId> =
        state.kept().keys().copied().filter(|region| state.is_aside(*region)).collect();
    let standing = |id: LocalId| match moving {
        Some((branch, at)) if branch == id => Some(at),
        _ => reach::standing(state, id),
    };
    aside.iter().copied().find(|region| {
        let visit = state.region(*region);
        let (Some(parent), Some(fork)) = (visit.parent, visit.element) else { return false };
        let branch = state.branch(parent);
        let since = state.kept()[region].aside.and_then(|since| branch.path.get(since as usize));
        let at = standing(parent).or_else(|| way_in(ctx, parent));
        let first = |visit: Option<&Visit>| visit.map(|it| it.element).or(at).unwrap_or(fork);
        let from = [first(branch.path.first()), first(since)];
        let is_closed = |element| merge::is_closed(ctx, parent, element);
        let before = reach::before(ctx.model.definition(), fork, from, is_closed);
        if branch.at == Place::Away {
            return at.is_none_or(|at| !before[at.0 as usize]);
        }
        let scope = state.scope_of(parent);
        let comes = |id: &LocalId| {
            let is_here = state.branch(*id).at.is_leaf() && state.scope_of(*id) == scope;
            is_here
                && leave::is_left_under(state, *id, parent, &aside)
                && standing(*id).is_some_and(|at| before[at.0 as usize])
                && !join::is_taken_in(ctx, *id, fork, scope)
        };
        !state.branches().keys().any(comes)
    })
}

/// The element where a branch continues after its token went back.
fn way_in(ctx: &Ctx<'_>, away: LocalId) -> Option<ElementIndex> {
    let region = ctx.state().branch(away).region;
    let kept = ctx.state().kept().get(&region)?;
    let (flow, _) = kept.lines.iter().find(|(_, line)| **line == away)?;
    Some(ctx.model.definition().flow(*flow).target)
}

/// Ends everything that stayed in a region visit.
fn give_up(ctx: &mut Ctx<'_>, region: LocalId) {
    let branches = ctx.state().region(region).branches.clone();
    end(ctx, branches);
    region::cancel(ctx, region);
}

/// Flows by which a token that went back can still enter region visits that wait for it.
pub(crate) fn awaited(ctx: &Ctx<'_>) -> Vec<(LocalId, FlowIndex)> {
    let state = ctx.state();
    let is_away = |line: &LocalId| state.branch(holder(state, *line)).at == Place::Away;
    let aside = state.kept().iter().filter(|(_, kept)| kept.aside.is_some());
    let flows = aside.flat_map(|(region, kept)| {
        let fork = state.region(*region).element;
        let outgoing = fork.map(|fork| &ctx.element(fork).outgoing).into_iter().flatten();
        let comes = move |flow: &&FlowIndex| kept.lines.get(*flow).is_none_or(is_away);
        outgoing.filter(comes).map(|flow| (*region, *flow))
    });
    flows.collect()
}

/// The tokens that may come back into a region visit that is set aside. One of them will.
pub(crate) fn who_comes_back(state: &Instance, region: LocalId) -> Vec<LocalId> {
    let mut parent = state.region(region).parent;
    while let Some(away) = parent.filter(|parent| state.branch(*parent).at == Place::Away) {
        parent = state.region(state.branch(away).region).parent;
    }
    let Some(parent) = parent else { return Vec::new() };
    let aside = state.kept().keys().copied().filter(|region| state.is_aside(*region)).collect();
    let tokens = state.branches().iter().filter(|(_, branch)| branch.at.is_leaf());
    let ids = tokens.map(|(id, _)| *id);
    ids.filter(|id| leave::is_left_under(state, *id, parent, &aside)).collect()
}
