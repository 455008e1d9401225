//! Inclusive gateway: takes every flow whose condition is true. As a join, it waits for every token
//! that can still come.
//!
//! A join waits until no token of the same passing can reach it any more, by any flow, and merges
//! all tokens that came. It is checked whenever nothing moves. So it goes on when a token that it
//! waited for has ended or moved away. If a branch was moved out of a region visit, the join waits
//! only for tokens that are still in that region.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, FlowIndex};

use crate::back;
use crate::ctx::{Ctx, Move};
use crate::flow::join::{self, Waiting};
use crate::flow::join_passing::{Passing, Passings};
use crate::flow::reach;
use crate::instance::Place;
use crate::key::LocalId;

/// The choice is made when the branch leaves the gateway.
pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.push(Move::Leave { branch, element });
}

/// A join and its scope.
pub(crate) type Join = (ElementIndex, LocalId);

/// The branches that a join will merge: those of one passing, in the order of their flows.
#[derive(Clone)]
pub(crate) struct Group {
    join: Join,
    pub(crate) branches: Vec<LocalId>,
}

/// Merges the first group that is ready. True if there was one. If groups wait only for each other,
/// the first of them goes on, because otherwise they would wait for ever.
pub(crate) fn fire_one(ctx: &mut Ctx<'_>, joins: &[Join]) -> bool {
    let mut blocked: Vec<(Group, Blockers)> = Vec::new();
    for group in joins.iter().flat_map(|join| groups(ctx, *join)).collect::<Vec<Group>>() {
        let (element, scope) = group.join;
        let blockers = blockers(ctx, element, scope, &group.branches);
        if blockers.is_empty() {
            fire(ctx, &group);
            return true;
        }
        blocked.push((group, blockers));
    }
    let Some(group) = in_a_circle(blocked) else { return false };
    fire(ctx, &group);
    true
}

/// Merges the first group that is ready at a parallel join, if branches were moved out of its fork.
/// True if there was one.
pub(crate) fn fire_without_moved(ctx: &mut Ctx<'_>, join: Join) -> bool {
    let (element, scope) = join;
    let ready = |group: Group| {
        let mut passings = Passings::to(ctx.model.definition(), element, scope);
        let fork = passings.widest_fork(ctx.state(), group.branches[0]);
        let is_ready = join::excused_at(ctx, fork, element) > 0
            && blockers(ctx, element, scope, &group.branches).is_empty();
        is_ready.then_some((fork, group.branches))
    };
    let Some((fork, branches)) = groups(ctx, join).into_iter().find_map(ready) else {
        return false;
    };
    join::fire(ctx, element, fork, &branches);
    true
}

/// The groups that wait at a join, one for each passing, oldest first.
pub(crate) fn groups(ctx: &Ctx<'_>, join: Join) -> Vec<Group> {
    let (element, scope) = join;
    let mut waiting: Vec<Waiting> = join::waiting_at(ctx.state(), element, scope);
    let incoming = &ctx.element(element).incoming;
    waiting.sort_by_key(|(branch, by)| (incoming.iter().position(|flow| flow == by), *branch));
    let mut passings = Passings::to(ctx.model.definition(), element, scope);
    let mut found: Vec<(Passing, Group)> = Vec::new();
    for (branch, _) in waiting {
        let passing = passings.of(ctx.state(), branch);
        match found.iter_mut().find(|(known, _)| *known == passing) {
            Some((_, group)) => group.branches.push(branch),
            None => found.push((passing, Group { join, branches: vec![branch] })),
        }
    }
    found.sort_by_key(|(_, group)| group.branches.iter().min().copied());
    found.into_iter().map(|(_, group)| group).collect()
}

/// The first group whose blockers all wait at joins that, in the end, block each other.
fn in_a_circle(mut blocked: Vec<(Group, Blockers)>) -> Option<Group> {
    loop {
        let waiting: BTreeSet<LocalId> =
            blocked.iter().flat_map(|(group, _)| group.branches.iter().copied()).collect();
        let before = blocked.len();
        blocked.retain(|(_, by)| by.tokens.iter().all(|token| waiting.contains(token)));
        if blocked.len() == before {
            return blocked.into_iter().find(|(_, by)| !by.must_come).map(|(group, _)| group);
        }
    }
}

/// The tokens that a join waits for.
#[derive(Clone, Default)]
pub(crate) struct Blockers {
    /// Branches whose token can still come.
    tokens: Vec<LocalId>,
    /// True if one of them was sent back. It will come again, whatever it waits for until then.
    must_come: bool,
}

impl Blockers {
    /// True if no more tokens can come.
    pub(crate) fn is_empty(&self) -> bool {
        self.tokens.is_empty() && !self.must_come
    }
}

/// The tokens of the same passing that can still reach a join where these branches wait.
pub(crate) fn blockers(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    scope: LocalId,
    waiting: &[LocalId],
) -> Blockers {
    let Some(first) = waiting.first() else { return Blockers::default() };
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let incoming = &ctx.element(element).incoming;
    let mut passings = Passings::to(definition, element, scope);
    let passing = passings.of(state, *first);
    // A token that enters that element again is on the next passing.
    let gate = match passing {
        Passing::Behind(element, _) => vec![element],
        Passing::First | Passing::Ahead(_) => Vec::new(),
    };
    let sources = reach::backward(definition, element, incoming, &gate);
    // If a branch was moved out of the fork, tokens outside of it reach the join separately.
    let fork = passings.widest_fork(state, *first);
    let is_left = join::excused_at(ctx, fork, element) > 0;
    let below = state.regions_below(if is_left { fork } else { scope });
    let mut tokens: Vec<LocalId> = Vec::new();
    for (id, branch) in state.branches().iter() {
        let waits_here = matches!(branch.at, Place::Arrived(join, _) if join == element);
        let can_come = branch.at.is_leaf()
            && !waits_here
            && below.contains(&branch.region)
            && reach::standing(state, *id).is_some_and(|at| sources[at.0 as usize])
            && !join::is_taken_in(ctx, *id, element, scope);
        if can_come && passings.of(state, *id) == passing {
            tokens.push(*id);
        }
    }
    let comes_back = |(region, flow): &(LocalId, FlowIndex)| {
        below.contains(region)
            && reach::leads(definition, *flow, incoming, &sources)
            && passing == Passing::Ahead(*region)
    };
    let awaited: BTreeSet<LocalId> =
        back::awaited(ctx).iter().filter(|it| comes_back(it)).map(|(region, _)| *region).collect();
    tokens.extend(awaited.iter().flat_map(|region| back::who_comes_back(state, *region)));
    Blockers { tokens, must_come: !awaited.is_empty() }
}

/// True if other tokens of the passing of a branch wait at a join, or can still come to it.
pub(crate) fn others_come(ctx: &Ctx<'_>, element: ElementIndex, branch: LocalId) -> bool {
    let state = ctx.state();
    let scope = state.scope_of(branch);
    let mut passings = Passings::to(ctx.model.definition(), element, scope);
    let passing = passings.of(state, branch);
    let blockers = blockers(ctx, element, scope, &[branch]);
    let mut waiting = join::waiting_at(state, element, scope).into_iter();
    blockers.must_come
        || blockers.tokens.iter().any(|other| *other != branch)
        || waiting.any(|(other, _)| passings.of(state, other) == passing)
}

/// All branches of a group go on as one.
fn fire(ctx: &mut Ctx<'_>, group: &Group) {
    let (element, scope) = group.join;
    let region = join::around(ctx.state(), &group.branches, scope);
    join::fire(ctx, element, region, &group.branches);
}
