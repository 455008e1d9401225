//! Finds the nodes that a token may go back to, and why it may not go to others.
//!
//! The active path of a branch is its own path and, going outward, the paths of the branches that
//! wait for its region visits. Nothing is computed from the history: visits that a return removed
//! are gone, and the branches of a closed fork are not on the path after their join. The flow of an
//! ended sub-process or call is part of the path that has passed it.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{Approval, ElementIndex, ElementKind, ReturnTo};

use crate::event::{Automatic, BackTo, Done, ItemUnit, VotePart};
use crate::instance::{ActivityState, Instance, Place, Task, Visit};
use crate::key::LocalId;
use crate::library::Library;
use crate::model::Model;
use crate::rejection::Rejection;

use super::ended_call::{self, Inside};
use super::refusal::Refusal;
use super::{ended_sub_process, later_rounds, leave, moved, passed_joins};

/// A visit on the path of a branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Spot {
    /// The branch.
    pub(crate) branch: LocalId,
    /// Index of the visit in its path.
    pub(crate) index: usize,
}

impl Spot {
    /// The visit.
    pub(crate) fn visit(self, state: &Instance) -> &Visit {
        &state.branch(self.branch).path[self.index]
    }
}

/// A visited node on the active path that the token can go back to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Candidate {
    /// Its visit.
    pub(crate) spot: Spot,
    /// The node.
    pub(crate) element: ElementIndex,
    /// Which visit of it, from 1.
    pub(crate) visit: u32,
    /// Its kind.
    pub(crate) kind: Kind,
    /// People who handled it.
    pub(crate) handlers: Vec<String>,
    /// True if a person decided it. The target `previous` looks for this.
    pub(crate) by_person: bool,
    /// Set if the node is an ended call, and the target lies in its instance.
    pub(crate) inside: Option<Inside>,
}

impl Candidate {
    /// The id by which people name it.
    pub(crate) fn id<'a>(&'a self, model: &'a Model) -> &'a str {
        self.inside.as_ref().map_or(self.path(model), Inside::id)
    }

    /// Its id, after those of the calls that lead to it.
    pub(super) fn path<'a>(&'a self, model: &'a Model) -> &'a str {
        self.inside.as_ref().map_or(&model.definition().element(self.element).id, |it| &it.path)
    }

    /// Its name, for display.
    pub(super) fn name<'a>(&'a self, model: &'a Model) -> Option<&'a str> {
        let own = &model.definition().element(self.element).name;
        self.inside.as_ref().map_or(own, |it| &it.name).as_deref()
    }
}

/// Kinds of nodes that a token can go back to.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    /// A user task.
    Task,
    /// A sub-process or call activity. It starts again from its beginning.
    Inner,
    /// The start event, which represents the initiator.
    Initiator,
}

/// The nodes that a branch can go back to, nearest first, and the others.
#[derive(Debug, Clone, Default)]
pub(crate) struct Targets {
    /// Allowed targets.
    pub(crate) allowed: Vec<Candidate>,
    /// Visited nodes on the way that are refused, by element.
    refused: BTreeMap<ElementIndex, Refusal>,
    /// The nearest task that a person decided, allowed or not. If it is in an ended sub-process or
    /// call that can't open there, that sub-process or call.
    previous: Option<ElementIndex>,
    /// Its path, if it is in an ended call.
    previous_inside: Option<String>,
    /// The first task that the initiator did, allowed or not. The start event if there is none.
    initiator: Option<ElementIndex>,
}

impl Targets {
    /// The target that a caller asks for.
    ///
    /// # Errors
    /// The refusal, with the allowed targets.
    pub(crate) fn find(
        &self,
        model: &Model,
        state: &Instance,
        to: &BackTo,
    ) -> Result<Candidate, Rejection> {
        let wanted = match to {
            BackTo::Initiator => self.initiator,
            BackTo::Previous => self.previous,
            BackTo::Node(id) => model.definition().find(id),
            BackTo::Signer => None,
        };
        let found = self.allowed.iter().find(|it| match to {
            BackTo::Node(id) => it.id(model) == id || it.path(model) == id,
            BackTo::Previous => self.is_previous(it),
            BackTo::Initiator | BackTo::Signer => Some(it.element) == wanted,
        });
        found.cloned().ok_or_else(|| self.refuse(model, state, to, wanted))
    }

    /// True if the flow may go back to a node with this id.
    pub(crate) fn allows(&self, model: &Model, id: &str) -> bool {
        self.allowed.iter().any(|it| it.id(model) == id || it.path(model) == id)
    }

    fn is_previous(&self, candidate: &Candidate) -> bool {
        self.previous == Some(candidate.element)
            && self.previous_inside.as_ref() == candidate.inside.as_ref().map(|it| &it.path)
    }

    /// True if the flow may go back to the initiator.
    pub(crate) fn allows_initiator(&self) -> bool {
        self.allowed.iter().any(|it| self.is_initiators(it))
    }

    /// True if the target means the initiator. Going back there begins a new generation.
    pub(crate) fn is_initiators(&self, candidate: &Candidate) -> bool {
        self.initiator == Some(candidate.element)
    }

    /// True if there is an earlier task of a person.
    pub(crate) fn has_previous(&self) -> bool {
        self.previous.is_some()
    }

    /// For each visited node and each user task that is refused, the reason.
    pub(crate) fn refused(
        &self,
        model: &Model,
        state: &Instance,
    ) -> BTreeMap<ElementIndex, Refusal> {
        let mut refused = self.refused.clone();
        for (index, element) in model.definition().indexed() {
            let is_task = matches!(element.kind, ElementKind::UserTask(_));
            if is_task && !self.allowed.iter().any(|it| it.element == index) {
                refused.entry(index).or_insert_with(|| elsewhere(state, index));
            }
        }
        refused
    }

    fn refuse(
        &self,
        model: &Model,
        state: &Instance,
        to: &BackTo,
        wanted: Option<ElementIndex>,
    ) -> Rejection {
        let id = |element: ElementIndex| model.definition().element(element).id.clone();
        let refused = self.refused(model, state);
        let why = wanted.and_then(|wanted| refused.get(&wanted));
        if let Some(Refusal::Repeated { element, count }) = why {
            return Rejection::CrossReturnMultiInstanceForbidden {
                node: id(*element),
                count: *count,
            };
        }
        let target = match to {
            BackTo::Node(id) => id.clone(),
            BackTo::Initiator => wanted.map_or_else(|| "initiator".to_owned(), id),
            BackTo::Previous => wanted.map_or_else(|| "previous".to_owned(), id),
            BackTo::Signer => "signer".to_owned(),
        };
        let refused = refused.iter().map(|(element, why)| why.of(model, *element));
        let own = self.allowed.iter().filter(|it| it.inside.is_none());
        Rejection::ReturnTargetNotAllowed {
            target,
            allowed: own.map(|it| it.id(model).to_owned()).collect(),
            refused: refused.collect(),
        }
    }
}

/// The nodes that the flow can go back to from a branch's last visited node, by the rules of that
/// node.
pub(crate) fn targets(
    library: &dyn Library,
    model: &Model,
    state: &Instance,
    branch: LocalId,
    rules: &Approval,
) -> Targets {
    let from = state.branch(branch).path.last().map(|visit| visit.element);
    let mut walk = Walk::new(library, model, state, from);
    walk.outward(branch, rules.back.out_of_parallel);
    let mut found = walk.found;
    ended_call::shorten_ids(model, state, &mut found.allowed);
    if let Some(list) = &rules.back.returnable_to {
        keep_listed(&mut found, list);
    }
    found
}

/// The nodes that the flow of an instance can go back to from its end.
pub(super) fn along_ended(
    library: &dyn Library,
    model: &Model,
    state: &Instance,
    flow: LocalId,
) -> Targets {
    let mut walk = Walk::new(library, model, state, None);
    walk.along(flow, state.branch(flow).path.len(), false, None);
    walk.found
}

/// A walk along the active path, from the newest visit on.
struct Walk<'a> {
    library: &'a dyn Library,
    model: &'a Model,
    state: &'a Instance,
    /// The node where the token is.
    from: Option<ElementIndex>,
    /// If a node has several visits, only the newest counts.
    seen: BTreeSet<ElementIndex>,
    /// The nodes so far that the flow was moved to.
    moved_to: Vec<ElementIndex>,
    found: Targets,
}

impl<'a> Walk<'a> {
    fn new(
        library: &'a dyn Library,
        model: &'a Model,
        state: &'a Instance,
        from: Option<ElementIndex>,
    ) -> Self {
        let (seen, moved_to) = (BTreeSet::new(), Vec::new());
        Self { library, model, state, from, seen, moved_to, found: Targets::default() }
    }

    /// Walks along the path of a branch, and those of the branches around it.
    fn outward(&mut self, branch: LocalId, out_of_parallel: bool) {
        let state = self.state;
        // What separates the token from everything further out.
        let mut outward: Option<Refusal> = None;
        let (mut at, mut end) = (branch, state.branch(branch).path.len());
        loop {
            self.along(at, end, at != branch, outward.as_ref());
            let inside = state.branch(at).region;
            let Some(parent) = state.region(inside).parent else { return };
            if outward.is_none() {
                outward = barrier(state, at, self.from, out_of_parallel);
            }
            // What the outer branch has done after the fork is not on the way to this branch.
            let opened_at = state.passed_before(inside);
            (at, end) = (parent, (opened_at + 1).min(state.branch(parent).path.len()));
        }
    }

    /// Walks along the first visits of a branch. If it `holds` the token further inside, the last of
    /// them belongs to the element around that. The import limits how deeply sub-processes nest.
    fn along(&mut self, branch: LocalId, end: usize, holds: bool, barred: Option<&Refusal>) {
        let (model, state) = (self.model, self.state);
        // A return that keeps so many visits or more would undo a join, but not all that it joined.
        let mut parts_from = usize::MAX;
        for index in (0..end).rev() {
            let spot = Spot { branch, index };
            let element = spot.visit(state).element;
            let why = |kept: usize| {
                let parts = || kept >= parts_from || passed_joins::would_part(state, spot);
                barred.cloned().or_else(|| parts().then_some(Refusal::BeforeJoin))
            };
            if self.seen.insert(element) {
                let is_around = holds && index + 1 == end;
                if !is_around && let Some(flow) = ended_sub_process::flow(model, state, spot) {
                    let end = state.branch(flow).path.len();
                    self.along(flow, end, false, why(index + 1).as_ref());
                }
                let why = if Some(element) == self.from { Some(Refusal::Here) } else { why(index) };
                let past = || moved::led_past(model, element, &self.moved_to);
                let why = why.or_else(|| past().map(Refusal::LeadsPast));
                self.note(spot, is_around, why);
            }
            self.moved_to.extend(moved::target_at(model, state, spot));
            if let Some(from) = passed_joins::others_began(model, state, spot) {
                parts_from = parts_from.min(from);
            }
        }
    }

    /// Adds a visit to the allowed or the refused targets.
    fn note(&mut self, spot: Spot, is_around: bool, why: Option<Refusal>) {
        let (model, state, found) = (self.model, self.state, &mut self.found);
        let Some(mut candidate) = candidate(model, state, spot, is_around) else {
            found.refused.entry(spot.visit(state).element).or_insert(Refusal::NotManual);
            return;
        };
        let element = candidate.element;
        let holder = || later_rounds::holding_back(model, state, spot);
        let why = why.or_else(|| own_refusal(model, state, &candidate));
        let why = why.or_else(|| holder().map(Refusal::EarlierRound));
        if let Some(offered) = ended_call::offered(self.library, model, state, spot) {
            candidate.by_person = offered.has_decision || offered.previous.is_some();
            if why.is_none() {
                if found.previous.is_none() {
                    found.previous_inside = offered.previous;
                }
                found.allowed.extend(offered.targets);
            }
        }
        // What an ended sub-process does not offer hides nothing that comes before it.
        let counts = match &why {
            Some(Refusal::Here | Refusal::LeadsPast(_) | Refusal::EarlierRound(_)) => false,
            Some(_) => state.region(state.scope_of(spot.branch)).open,
            None => true,
        };
        // The walk begins with the newest visit. So the first task comes last, and only the start
        // comes after it.
        if match candidate.kind {
            Kind::Task => counts && is_initiators_own(state, &candidate),
            Kind::Inner => false,
            Kind::Initiator => found.initiator.is_none(),
        } {
            found.initiator = Some(element);
        }
        if counts && candidate.by_person && found.previous.is_none() {
            found.previous = Some(element);
        }
        match why {
            Some(why) => {
                found.refused.entry(element).or_insert(why);
            }
            None => found.allowed.push(candidate),
        }
    }
}

/// True for a task that the initiator did, and that was meant for nobody beside them. A vote among
/// others is not their request, nor is a node that was passed in their name.
fn is_initiators_own(state: &Instance, task: &Candidate) -> bool {
    let Some(initiator) = state.initiator() else { return false };
    let took_part = |handlers: &[String]| handlers.iter().any(|it| it == initiator);
    let is_for_one = |vote: &Task| {
        let named = |unit: &&ItemUnit| unit.items.iter().any(|it| vote.items[it].added.is_none());
        vote.units.iter().filter(|it| it.part != VotePart::Assist).filter(named).count() <= 1
    };
    let is_own =
        |done: &&Done| took_part(&done.handlers) && done.vote.as_deref().is_none_or(is_for_one);
    task.by_person
        && took_part(&task.handlers)
        && dones(state, task.spot.visit(state)).iter().all(is_own)
        && open_task(state, task.spot).is_none_or(is_for_one)
}

/// Why nobody can go back to a node. A repeated sub-process begins again as a whole, but the
/// instances of a repeated call can't.
fn own_refusal(model: &Model, state: &Instance, candidate: &Candidate) -> Option<Refusal> {
    let visit = candidate.spot.visit(state);
    let source = &model.definition().element(candidate.element).kind;
    if let ElementKind::CallActivity(_) = source {
        let runs = visit.region.map(|region| runs_of(state, region)).unwrap_or(1);
        let element = candidate.element;
        return (runs > 1).then_some(Refusal::Repeated { element, count: runs });
    }
    let automatic = visit.done.as_ref().and_then(|done| done.automatic.as_ref());
    let nobody = automatic.is_some_and(|_| candidate.handlers.is_empty());
    nobody.then_some(Refusal::Automatic)
}

/// How many runs the activity has whose visit opened this region visit. The runs of a loop are
/// branches that begin with the same element.
fn runs_of(state: &Instance, region: LocalId) -> u32 {
    let visit = state.region(region);
    let is_run = |branch: &&LocalId| {
        let first = state.branch(**branch).path.first().map(|visit| visit.element);
        visit.activity.is_some() && first == visit.element
    };
    let runs = visit.branches.iter().filter(is_run).count();
    u32::try_from(runs.max(1)).unwrap_or(u32::MAX)
}

/// A visit as a possible target. None if people do nothing there.
fn candidate(model: &Model, state: &Instance, spot: Spot, is_around: bool) -> Option<Candidate> {
    let visit = spot.visit(state);
    let source = model.definition().element(visit.element);
    let mut handlers = Vec::new();
    let mut by_person = false;
    let kind = match &source.kind {
        ElementKind::UserTask(_) => {
            for done in dones(state, visit) {
                // People may have voted before a deadline decided the task. They took part.
                let is_late = done.automatic == Some(Automatic::Deadline);
                by_person |= done.automatic.is_none() || (is_late && !done.handlers.is_empty());
                add(&mut handlers, &done.handlers);
            }
            // Somebody returned to it before, and it is still open.
            for (_, item) in open_task(state, spot).into_iter().flat_map(Task::open_items) {
                by_person = true;
                add(&mut handlers, item.data.assignee.as_slice());
            }
            Kind::Task
        }
        ElementKind::SubProcess { .. } | ElementKind::CallActivity(_) if !is_around => {
            if source.is_event_sub_process() {
                return None;
            }
            by_person = matches!(source.kind, ElementKind::SubProcess { .. })
                && ended_sub_process::has_decision(state, spot);
            Kind::Inner
        }
        ElementKind::StartEvent(_) if source.parent.is_none() => {
            // A caller started a called instance, not a person.
            let initiator = state.initiator().filter(|_| state.parent().is_none())?;
            handlers.push(initiator.to_owned());
            by_person = true;
            Kind::Initiator
        }
        _ => return None,
    };
    let (element, visit) = (visit.element, visit.number);
    Some(Candidate { spot, element, visit, kind, handlers, by_person, inside: None })
}

/// The open task of a visit, if it has one.
pub(super) fn open_task(state: &Instance, spot: Spot) -> Option<&Task> {
    let branch = state.branch(spot.branch);
    match branch.at {
        Place::Activity(id) if spot.index + 1 == branch.path.len() => state.task(id),
        _ => None,
    }
}

/// The results of a visit of a manual node. A repeated node has one per run.
pub(crate) fn dones<'a>(state: &'a Instance, visit: &'a Visit) -> Vec<&'a Done> {
    if let Some(done) = &visit.done {
        return vec![done];
    }
    let Some(region) = visit.region else { return Vec::new() };
    let runs = state.region(region).branches.iter().map(|branch| state.branch(*branch));
    let last = runs.filter_map(|run| run.path.last()).filter(|it| it.element == visit.element);
    last.filter_map(|it| it.done.as_deref()).collect()
}

fn add(names: &mut Vec<String>, more: &[String]) {
    for name in more {
        if !names.contains(name) {
            names.push(name.clone());
        }
    }
}

/// What separates a branch from the branch that waits for its region visit.
fn barrier(
    state: &Instance,
    branch: LocalId,
    from: Option<ElementIndex>,
    out_of_parallel: bool,
) -> Option<Refusal> {
    let region = state.region(state.branch(branch).region);
    if let Some(gateway) = region.passed.first() {
        return Some(Refusal::GoneOn(*gateway));
    }
    let Some(activity) = region.activity else {
        return (!out_of_parallel).then_some(Refusal::BeforeFork);
    };
    let open = state.activity(activity)?;
    match &open.state {
        ActivityState::Loop(found) => {
            let made = u32::try_from(region.branches.len()).unwrap_or(u32::MAX);
            let count = found.plan.total.unwrap_or(made).max(made);
            // If the returning task is itself a run, it takes the other runs with it: together they
            // are one vote.
            let is_itself = from == Some(open.element);
            (count > 1 && !is_itself).then_some(Refusal::Repeated { element: open.element, count })
        }
        ActivityState::Compensation { .. } => Some(Refusal::OutsideHandler),
        _ => None,
    }
}

/// Removes targets that the node's list does not have.
fn keep_listed(found: &mut Targets, list: &[ReturnTo]) {
    let all = std::mem::take(&mut found.allowed);
    let is_listed = |target: &Candidate| {
        list.iter().any(|it| match it {
            ReturnTo::Initiator => found.is_initiators(target),
            ReturnTo::Previous => found.is_previous(target),
            ReturnTo::Node(node) => *node == target.element,
        })
    };
    let (kept, gone): (Vec<Candidate>, Vec<Candidate>) = all.into_iter().partition(is_listed);
    found.allowed = kept;
    for candidate in gone {
        found.refused.insert(candidate.element, Refusal::NotListed);
    }
}

/// Why the flow can't go back to a task that is not on the active path.
fn elsewhere(state: &Instance, element: ElementIndex) -> Refusal {
    if state.visits(element) == 0 {
        return Refusal::NeverVisited;
    }
    let held = leave::held(state);
    let branches = || {
        let visits = held.iter().filter(|spot| spot.visit(state).element == element);
        visits.map(|spot| spot.branch)
    };
    if branches().any(|branch| !state.branch(branch).at.is_over()) {
        return Refusal::OtherBranch;
    }
    let Some(branch) = branches().next() else { return Refusal::Erased };
    let scope = state.region(state.scope_of(branch));
    Refusal::Over(scope.element.filter(|_| !scope.open))
}
