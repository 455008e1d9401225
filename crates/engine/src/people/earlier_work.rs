//! What people did on the way to a branch: on its active path, and on the paths of the branches
//! around it.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, OnSelf, Repeat, Who};

use super::Desk;
use crate::account::{beside, current};
use crate::approval::is_approval;
use crate::approval::vote::counting_part;
use crate::back::{Spot, rules_of, visits_left};
use crate::ctx::Ctx;
use crate::event::{Automatic, Done, ItemUnit, VotePart};
use crate::instance::{Carried, Instance, ItemState, Visit};
use crate::key::LocalId;

/// An ended visit of a manual node.
#[derive(Clone, Copy)]
pub(super) struct Passed<'s> {
    pub(super) branch: LocalId,
    pub(super) visit: &'s Visit,
    pub(super) done: &'s Done,
}

/// The decision of a person as an approver at a node.
#[derive(Debug, Clone, Copy)]
pub(super) struct Voice {
    /// True if the person approved and the node was not rejected.
    pub(super) approves: bool,
    /// Revision of the instance after it.
    pub(super) revision: u64,
    /// Set if the person was not asked because an earlier approval counted: the node and visit of
    /// that.
    pub(super) repeats: Option<(ElementIndex, u32)>,
}

impl<'s> Passed<'s> {
    pub(super) fn element(self) -> ElementIndex {
        self.visit.element
    }

    /// True if the node was passed because an earlier approval counted.
    pub(super) fn is_repeat(self) -> bool {
        matches!(self.done.automatic, Some(Automatic::Repeated { .. }))
    }

    /// The decision of a person there as an approver, at the node or in one of its temporary steps.
    /// None if the person did not approve or reject: assistants only give opinions, and the
    /// submission of a request is not an approval.
    pub(super) fn voice_of(self, ctx: &Ctx<'_>, user: &str) -> Option<Voice> {
        let state = ctx.state();
        let is_hers =
            state.initiator() == Some(user) || state.has_done_her_work(self.element(), user);
        if is_hers && self.is_own_request(ctx, user) {
            return None;
        }
        if self.done.handlers.iter().all(|it| it != user) {
            return self.reject_for(user).or_else(|| self.voice_in_step(user));
        }
        if is_submission(ctx, self.element()) {
            return None;
        }
        let (done, passes) = (self.done, is_approval(self.done.decision.as_deref()));
        let Some(vote) = done.vote.as_deref().filter(|_| !done.is_of_step()) else {
            let approves = passes && done.dissenters.iter().all(|it| it != user);
            let repeats = repeated(done.automatic.as_ref())?;
            return Some(Voice { approves, revision: done.revision, repeats });
        };
        let deciding = vote.units.iter().filter(|unit| unit.part != VotePart::Assist);
        let states = |unit: &ItemUnit| {
            Vec::from_iter(unit.items.iter().filter_map(|id| Some(&vote.items.get(id)?.state)))
        };
        let refuses = |it: &&ItemState| matches!(it, ItemState::Decided { decision, .. } if !is_approval(decision.as_deref()));
        let mut all = deciding.flat_map(|unit| states(unit).into_iter().map(move |it| (unit, it)));
        all.find_map(|(unit, state)| match state {
            ItemState::Decided { by, revision, carried, .. } if by == user => {
                // The reject of somebody whom they have added is their vote.
                let approves = passes && !states(unit).iter().any(refuses);
                let repeats = repeated(carried.as_ref().and_then(Carried::automatic))?;
                Some(Voice { approves, revision: *revision, repeats })
            }
            _ => None,
        })
    }

    /// True if what the initiator or her stand-in did there is the request, however the file names its
    /// person: the word was `submit`, the node has no participants, or it is the first task and nobody else's.
    fn is_own_request(self, ctx: &Ctx<'_>, user: &str) -> bool {
        let mut own = self.visit.decided.iter().filter(|it| it.operator == user);
        let units = self.done.vote.iter().flat_map(|vote| &vote.units);
        let is_alone = units.filter(|unit| unit.part != VotePart::Assist).count() < 2;
        own.any(|it| it.decision.as_deref() == Some("submit"))
            || rules_of(ctx, self.element()).participants.is_empty()
            || (is_alone && beside::first_decided(ctx, self.element()) == Some(self.element()))
    }

    /// The reject of somebody whom a person has added before them. They were not asked any more.
    fn reject_for(self, user: &str) -> Option<Voice> {
        let vote = self.done.vote.as_deref()?;
        let items = |unit: &'s ItemUnit| unit.items.iter().filter_map(|id| vote.items.get(id));
        let deciding = vote.units.iter().filter(|unit| unit.part != VotePart::Assist);
        let own = deciding.filter(|unit| items(unit).any(|it| it.meant_for() == Some(user)));
        own.flat_map(items).find_map(|it| match &it.state {
            ItemState::Decided { decision, revision, .. } if !is_approval(decision.as_deref()) => {
                Some(Voice { approves: false, revision: *revision, repeats: None })
            }
            _ => None,
        })
    }

    /// The decision of a person in a temporary step.
    fn voice_in_step(self, user: &str) -> Option<Voice> {
        let mut decided = self.visit.decided.iter().filter(|_| !self.visit.steps.is_empty());
        let own = decided.rfind(|it| it.operator == user && it.undone.is_none())?;
        let words = [&self.done.decision, &own.decision];
        let approves = words.iter().all(|word| is_approval(word.as_deref()));
        Some(Voice { approves, revision: own.revision, repeats: None })
    }
}

/// The earlier approval, if that is why nobody was asked. None if another rule has spoken for the person.
fn repeated(why: Option<&Automatic>) -> Option<Option<(ElementIndex, u32)>> {
    match why {
        Some(Automatic::Repeated { element, visit }) => Some(Some((*element, *visit))),
        Some(_) => None,
        None => Some(None),
    }
}

/// True for a node that belongs to the initiator. What is done there is the request, not an
/// approval.
pub(crate) fn is_submission(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    // This is the start event, opened as a task.
    let ElementKind::UserTask(task) = &ctx.element(element).kind else { return true };
    let participants = &task.rules().participants;
    if !participants.is_empty() {
        return participants.iter().all(|participant| participant.who == Who::Initiator);
    }
    match &task.assignee {
        // An expression may also find somebody else by her name, such as her manager.
        Some(bpmn::Text::Expression(source)) => {
            let variable = ctx.model.definition().initiator_variable.as_deref();
            let was_hers =
                ctx.state().account().request().is_some_and(|it| it.tasks.contains_key(&element));
            let names = ctx.model.program(source).names().iter();
            let mut hers = names.filter(|it| &***it == "initiator" || Some(&***it) == variable);
            hers.any(|name| was_hers || ctx.model.is_only(source, name))
        }
        Some(bpmn::Text::Literal(_)) => false,
        None => task.approval.is_none() && !task.names_people(),
    }
}

/// The visits on the way to a branch, from the last one back: on its active path with everything inside, and on
/// the paths of the branches that wait for it.
pub(super) fn on_the_way(state: &Instance, branch: LocalId) -> Vec<Spot> {
    let mut found = Vec::new();
    let (mut next, mut inside) = (Some(branch), BTreeSet::new());
    while let Some(branch) = next {
        found.extend(visits_left(state, branch, 0, &inside));
        let region = state.branch(branch).region;
        inside = BTreeSet::from([region]);
        next = state.region(region).parent;
    }
    found
}

/// The manual nodes among those. The newest decision comes first.
pub(super) fn passed(state: &Instance, branch: LocalId) -> Vec<Passed<'_>> {
    let way = on_the_way(state, branch).into_iter().map(|it| (it.branch, it.visit(state)));
    let mut found = Vec::from_iter(way.filter_map(|(branch, visit)| {
        Some(Passed { branch, visit, done: visit.done.as_deref()? })
    }));
    // Parallel branches have no order on the path.
    found.sort_by_key(|passed| std::cmp::Reverse(passed.done.revision));
    found
}

/// The nearest earlier task that people have handled, or the newest visit of a node. Of a repeated one, all runs.
fn handled<'s>(desk: &Desk<'s, '_>, node: Option<ElementIndex>) -> Vec<Passed<'s>> {
    let (state, model) = (desk.ctx.state(), desk.ctx.model);
    let mut all = passed(state, desk.branch);
    let newest = all.iter().copied().find(|it| match node {
        Some(node) => it.element() == node,
        None => !it.done.handlers.is_empty(),
    });
    let Some(node) = newest.map(|it| it.element()) else { return Vec::new() };
    let has_runs = |it| {
        matches!(desk.ctx.element(it).extras().repeat, Some(Repeat::MultiInstance(_)))
            && model.around(desk.element).all(|own| own != it)
    };
    if !model.around(node).any(has_runs) {
        return Vec::from_iter(newest);
    }
    let way = current(model.definition(), state, Some(desk.branch));
    let counts = |it: &Passed<'_>| way.iter().any(|spot| std::ptr::eq(spot.visit(state), it.visit));
    all.retain(|it| it.element() == node && counts(it));
    all.reverse();
    // The newest round may have had no run.
    if all.is_empty() { Vec::from_iter(newest) } else { all }
}

/// Its people.
pub(super) fn handlers(desk: &Desk<'_, '_>, node: Option<ElementIndex>) -> Vec<String> {
    let mut handlers = Vec::new();
    for passed in handled(desk, node) {
        for handler in passed.done.handlers.iter().map(|it| meant_by(desk, passed, it)) {
            if !handlers.contains(&handler) {
                handlers.push(handler);
            }
        }
    }
    handlers
}

/// A substitute who could not stand in at the later task leaves it to the person who was away, unless it is their request.
fn meant_by(desk: &Desk<'_, '_>, passed: Passed<'_>, handler: &str) -> String {
    let (state, rules) = (desk.ctx.state(), rules_of(desk.ctx, desk.element));
    let is_own_request = state.initiator() == Some(handler) && rules.on_self != OnSelf::Approve;
    let absent = state.covered_by((passed.branch, passed.element()), handler);
    let takes_over =
        |it: &&str| (!rules.substitutable || is_own_request) && state.initiator() != Some(it);
    absent.filter(takes_over).unwrap_or(handler).to_owned()
}

/// Keeps those of them whose named place had the say, if one of these has decided. An assistant or an added approver
/// could not pass that task alone, and so can't pass a later one in their place.
pub(super) fn keep_deciders(
    desk: &Desk<'_, '_>,
    node: Option<ElementIndex>,
    handlers: &mut Vec<String>,
) {
    let of_run = |passed: Passed<'_>| {
        let named = deciders(desk.ctx, passed);
        let all = if named.is_empty() { &passed.done.handlers } else { &named };
        Vec::from_iter(all.iter().map(|it| meant_by(desk, passed, it)))
    };
    let deciders = Vec::from_iter(handled(desk, node).into_iter().flat_map(of_run));
    handlers.retain(|it| deciders.contains(it));
}

fn deciders(ctx: &Ctx<'_>, passed: Passed<'_>) -> Vec<String> {
    let Some(vote) = passed.done.vote.as_deref().filter(|_| !passed.done.is_of_step()) else {
        return Vec::new();
    };
    let counts = counting_part(rules_of(ctx, passed.element()), vote);
    let ids = vote.units.iter().filter(|it| it.part == counts).flat_map(|it| &it.items);
    let named = ids.filter_map(|id| vote.items.get(id)).filter(|it| it.added.is_none());
    Vec::from_iter(named.filter_map(|it| match &it.state {
        ItemState::Decided { by, .. } => Some(by.clone()),
        _ => None,
    }))
}
