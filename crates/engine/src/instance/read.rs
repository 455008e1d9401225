//! Functions that read an [`Instance`]. Nothing here changes it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::ElementIndex;
use uuid::Uuid;

use super::{
    Acknowledge, Activity, ActivityState, Branch, Copy, Decisions, Incident, Instance, Job, Kept,
    Measure, PastOutcome, Place, Region, SharedMap, Task, Transition, WorkItem, Write,
};
use crate::command::DefinitionRef;
use crate::event::{
    CallerPath, Conclusion, Description, Dispatch, DispatchKind, DispatchState, InsertedStep,
    NodeSide, Outcome, OutcomeClass, Parcel, Parent, Suspension,
};
use crate::key::{Key, LocalId, Millis};

/// Whether an instance runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// Something is open in it.
    Running,
    /// It has an outcome.
    Finished,
}

impl Instance {
    /// Its key.
    #[must_use]
    pub fn key(&self) -> Key {
        self.key
    }

    /// The definition it is pinned to.
    #[must_use]
    pub fn definition(&self) -> &DefinitionRef {
        &self.definition
    }

    /// The caller's key for the business object.
    #[must_use]
    pub fn business_key(&self) -> Option<&str> {
        self.business_key.as_deref()
    }

    /// Who started it.
    #[must_use]
    pub fn initiator(&self) -> Option<&str> {
        self.initiator.as_deref()
    }

    /// What lists show of it, if its definition declares anything.
    #[must_use]
    pub fn description(&self) -> Option<&Arc<Description>> {
        self.description.as_ref()
    }

    /// The versions of its definition that it has run, the present one last.
    pub fn definitions(&self) -> impl Iterator<Item = DefinitionRef> {
        let versions = self.earlier_versions.iter().copied().chain([self.definition.version]);
        versions.map(|version| DefinitionRef { key: self.definition.key.clone(), version })
    }

    /// Elements that hold a token, and the sub-processes around them. This is cheap even with many tokens.
    #[must_use]
    pub fn occupied(&self) -> Vec<ElementIndex> {
        let mut elements: Vec<_> = self.occupied.iter().map(|(element, _)| *element).collect();
        for (_, branch) in self.branches.having(Measure::Waiting) {
            if let Place::Arrived(join, _) = branch.at
                && !elements.contains(&join)
            {
                elements.push(join);
            }
        }
        elements
    }

    /// True while a worker or an endpoint works on an exclusive job.
    pub(crate) fn is_exclusive_busy(&self) -> bool {
        let is_called = |it: &Arc<Dispatch>| {
            matches!(it.progress.state, DispatchState::Calling | DispatchState::Paused)
                && matches!(it.kind, DispatchKind::Call(job) if self.job(job).is_some_and(|job| job.exclusive))
        };
        self.activities.sum(Measure::ExclusiveLeased) > 0 || self.dispatches.values().any(is_called)
    }

    /// When it started.
    #[must_use]
    pub fn started_at(&self) -> Millis {
        self.started_at
    }

    /// Number of facts so far.
    #[must_use]
    pub fn revision(&self) -> u64 {
        self.revision
    }

    /// The version for callers: the revision of the newest fact that others can see.
    #[must_use]
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Number of starts from the initiator, the first included.
    #[must_use]
    pub fn generation(&self) -> u32 {
        self.generation
    }

    /// Number of sequence flows taken so far.
    #[must_use]
    pub fn flows_taken(&self) -> u64 {
        self.flows_taken
    }

    /// The next id that will be given out.
    #[must_use]
    pub fn next_id(&self) -> LocalId {
        LocalId(self.last_id + 1)
    }

    /// True once the caller was told that somebody has worked in this instance.
    #[must_use]
    pub fn has_told_work(&self) -> bool {
        self.told_work
    }

    /// True while the caller of this instance, which is over, stands before the call.
    #[must_use]
    pub fn is_let_go(&self) -> bool {
        self.is_let_go
    }

    /// Its outcome, if it has finished.
    #[must_use]
    pub fn outcome(&self) -> Option<&Outcome> {
        self.outcome.as_ref()
    }

    /// Running or finished.
    #[must_use]
    pub fn status(&self) -> Status {
        if self.outcome.is_some() { Status::Finished } else { Status::Running }
    }

    /// True if it does not run and has nothing left to undo or to deliver.
    #[must_use]
    pub fn is_over(&self) -> bool {
        let rests =
            (self.outcome.is_some() && !self.undoes_after_its_end()) || self.proposal.is_some();
        rests && self.parcels.is_empty() && self.dispatches.is_empty()
    }

    /// The id of its start, while that waits for pre-events.
    #[must_use]
    pub fn proposal(&self) -> Option<Uuid> {
        self.proposal
    }

    /// True once its start is committed.
    #[must_use]
    pub fn has_started(&self) -> bool {
        self.revision > 0 && self.proposal.is_none()
    }

    /// True if another instance may start under its business key.
    #[must_use]
    pub fn gives_key_back(&self) -> bool {
        self.is_abandoned()
            || self.outcome.as_ref().is_some_and(|it| it.class == OutcomeClass::Withdrawn)
    }

    /// Dispatches that are not closed.
    #[must_use]
    pub fn dispatches(&self) -> &BTreeMap<LocalId, Arc<Dispatch>> {
        &self.dispatches
    }

    /// A dispatch that can be called now. The jobs of a suspended instance wait; its events do not.
    #[must_use]
    pub fn calling(&self, id: LocalId) -> Option<&Dispatch> {
        let dispatch = self.dispatches.get(&id)?;
        let waits = self.suspension.is_some() && matches!(dispatch.kind, DispatchKind::Call(_));
        (dispatch.progress.state == DispatchState::Calling && !waits).then_some(dispatch)
    }

    /// The cards that are out, by the dispatches that have sent them.
    #[must_use]
    pub fn cards(&self) -> &BTreeMap<LocalId, Arc<crate::SentCard>> {
        &self.cards
    }

    /// True if the newest comment is this text by this person.
    pub(crate) fn is_newest_comment(&self, by: &str, text: &str) -> bool {
        self.newest_comment == Some(Self::digest_of_comment(by, text))
    }

    pub(super) fn digest_of_comment(by: &str, text: &str) -> Uuid {
        Uuid::new_v5(&Uuid::nil(), format!("{by}\n{text}").as_bytes())
    }

    /// Number of post-events in the queue of a dispatch so far.
    pub(crate) fn notified(&self, dispatch: &Dispatch) -> u32 {
        let queue = (dispatch.handler.clone(), dispatch.receiver.clone());
        self.notified.get(&queue).copied().unwrap_or(0)
    }

    /// The newest decision of a person that still counts.
    #[must_use]
    pub fn last_transition(&self) -> Option<&Transition> {
        self.last_transition.as_ref()
    }

    /// The calling instance, if there is one.
    #[must_use]
    pub fn parent(&self) -> Option<Parent> {
        self.parent
    }

    /// The root of its family: the instance that nobody called. This may be the instance itself.
    #[must_use]
    pub fn family(&self) -> Key {
        self.root_caller.unwrap_or(self.key)
    }

    /// The parcels that it still has to deliver, by id. They must be delivered in this order.
    #[must_use]
    pub fn parcels(&self) -> &BTreeMap<LocalId, Parcel> {
        &self.parcels
    }

    /// Open activities by id: everything that waits, and everything that holds a region visit.
    #[must_use]
    pub fn activities(&self) -> &SharedMap<LocalId, Arc<Activity>> {
        &self.activities
    }

    /// One open activity.
    #[must_use]
    pub fn activity(&self, id: LocalId) -> Option<&Activity> {
        self.activities.get(&id).map(Arc::as_ref)
    }

    /// Open incidents by id.
    #[must_use]
    pub fn incidents(&self) -> &BTreeMap<LocalId, Incident> {
        &self.incidents
    }

    /// Branches by id, including ended ones.
    #[must_use]
    pub fn branches(&self) -> &SharedMap<LocalId, Arc<Branch>> {
        &self.branches
    }

    /// Region visits by id, including closed ones.
    #[must_use]
    pub fn regions(&self) -> &SharedMap<LocalId, Arc<Region>> {
        &self.regions
    }

    /// How often an element was entered.
    #[must_use]
    pub fn visits(&self, element: ElementIndex) -> u32 {
        self.visits.get(&element).copied().unwrap_or(0)
    }

    /// One branch.
    ///
    /// # Panics
    /// If there is none: the id does not come from this instance.
    #[must_use]
    pub fn branch(&self, id: LocalId) -> &Branch {
        self.branches.get(&id).expect("the branch exists")
    }

    /// One region visit.
    ///
    /// # Panics
    /// If there is none: the id does not come from this instance.
    #[must_use]
    pub fn region(&self, id: LocalId) -> &Region {
        self.regions.get(&id).expect("the region visit exists")
    }

    /// Number of visits on all active paths.
    #[must_use]
    pub fn visits_on_paths(&self) -> usize {
        self.visits_on_paths as usize
    }

    /// An open job.
    #[must_use]
    pub fn job(&self, id: LocalId) -> Option<&Job> {
        match &self.activities.get(&id)?.state {
            ActivityState::Job(job) => Some(job),
            _ => None,
        }
    }

    /// An open task.
    #[must_use]
    pub fn task(&self, id: LocalId) -> Option<&Task> {
        match &self.activities.get(&id)?.state {
            ActivityState::Task(task) => Some(task),
            _ => None,
        }
    }

    /// A work item of an open task, and the task. The work item of a plain task has the task's id.
    #[must_use]
    pub fn item(&self, id: LocalId) -> Option<(LocalId, &WorkItem)> {
        let task = self.items.get(&id).copied().unwrap_or(id);
        Some((task, self.task(task)?.items.get(&id)?))
    }

    /// Number of work items that have their own id.
    pub(crate) fn items_with_ids(&self) -> usize {
        self.items.len()
    }

    /// True if a person or a worker can act on it: an open activity, or a work item whose turn it
    /// is.
    #[must_use]
    pub fn is_open(&self, id: LocalId) -> bool {
        match self.item(id) {
            Some((_, item)) => item.is_open(),
            None => self.activities.contains_key(&id),
        }
    }

    /// Who ended it and why, if its flow did not reach an end.
    #[must_use]
    pub fn conclusion(&self) -> Option<&Conclusion> {
        self.conclusion.as_ref()
    }

    /// Why it will end once its work is undone. None unless its caller went back.
    #[must_use]
    pub fn ending(&self) -> Option<&Conclusion> {
        self.ending.as_ref()
    }

    /// Earlier outcomes, from before it ran again or got another outcome, oldest first.
    #[must_use]
    pub fn past_outcomes(&self) -> &[PastOutcome] {
        &self.past_outcomes
    }

    /// True if it ended because nobody acknowledged its start. Its business key is free again, so
    /// the instance itself can never run again.
    #[must_use]
    pub fn is_abandoned(&self) -> bool {
        let past = self.past_outcomes.iter().map(|past| &past.outcome);
        past.chain(&self.outcome).any(|outcome| outcome.class == OutcomeClass::Abandoned)
    }

    /// Who suspended it and why, if it is suspended. A finished instance is never suspended, even
    /// if a called instance ended it during a suspension.
    #[must_use]
    pub fn suspension(&self) -> Option<&Suspension> {
        self.suspension.as_ref().filter(|_| self.outcome.is_none())
    }

    /// Copies sent, oldest first.
    #[must_use]
    pub fn copies(&self) -> &[Copy] {
        &self.copies
    }

    /// Temporary steps that are still to come, by id.
    #[must_use]
    pub fn inserted(&self) -> &BTreeMap<LocalId, InsertedStep> {
        &self.inserted
    }

    /// The decisions of people, undone ones included.
    #[must_use]
    pub fn decisions(&self) -> &Decisions {
        &self.decisions
    }

    /// The last revision that changed a decision which is not among [`Decisions::shown`]; 0 if there
    /// is none.
    #[must_use]
    pub fn decisions_gap(&self) -> u64 {
        self.decisions_gap
    }

    /// Set while its start still has to be acknowledged.
    #[must_use]
    pub fn acknowledge(&self) -> Option<Acknowledge> {
        self.acknowledge
    }

    /// Nodes of the calling instance that this one may return to. None if nobody called it.
    #[must_use]
    pub fn caller_path(&self) -> Option<&CallerPath> {
        self.caller_path.as_ref()
    }

    /// Forks that a token returned out of while other branches stayed, by region visit.
    #[must_use]
    pub fn kept(&self) -> &BTreeMap<LocalId, Kept> {
        &self.kept
    }

    /// Writes of variables, oldest first. They are kept only if a node restores variables.
    #[must_use]
    pub fn writes(&self) -> &[Arc<Write>] {
        &self.writes
    }

    /// True for a region visit that waits until its fork is passed again.
    #[must_use]
    pub fn is_aside(&self, region: LocalId) -> bool {
        self.kept.get(&region).is_some_and(|kept| kept.aside.is_some())
    }

    /// Number of visits on the path of the surrounding branch when this region visit opened. The
    /// branch may have gone on or gone back since.
    pub(crate) fn passed_before(&self, region: LocalId) -> usize {
        let Some(parent) = self.region(region).parent else { return 0 };
        let path = &self.branch(parent).path;
        path.iter().rposition(|visit| visit.region == Some(region)).unwrap_or(path.len())
    }

    /// The branch of a region visit that has this visit of an activity on its path, and the index
    /// of the visit.
    pub(crate) fn visit_beside(
        &self,
        region: LocalId,
        (element, number): (ElementIndex, u32),
    ) -> Option<(LocalId, usize)> {
        self.region(region).branches.iter().find_map(|branch| {
            let path = &self.branch(*branch).path;
            let index = path.iter().rposition(|it| (it.element, it.number) == (element, number));
            Some((*branch, index?))
        })
    }

    /// Region visits that wait until this branch passes their fork again.
    pub fn aside_of(&self, branch: LocalId) -> impl Iterator<Item = LocalId> + '_ {
        let aside = self.kept.iter().filter(|(_, kept)| kept.aside.is_some()).map(|(id, _)| *id);
        aside.filter(move |region| self.region(*region).parent == Some(branch))
    }

    /// A region visit and all open ones inside it.
    ///
    /// Ids only rise, so a region always comes after the one around it. There is no recursion,
    /// because forks in a loop may be nested as deep as the loop is long.
    #[must_use]
    pub fn regions_below(&self, region: LocalId) -> BTreeSet<LocalId> {
        let mut below = BTreeSet::from([region]);
        for (id, visit) in self.regions.iter_from(LocalId(region.0 + 1)) {
            let parent = visit.parent.and_then(|parent| self.branches.get(&parent));
            if visit.open && parent.is_some_and(|parent| below.contains(&parent.region)) {
                below.insert(*id);
            }
        }
        below
    }

    /// True if a region visit, or one inside it, has a token or will get one back.
    #[must_use]
    pub fn is_alive(&self, region: LocalId) -> bool {
        let own = &self.region(region).branches;
        if own.iter().any(|branch| self.branch(*branch).at.is_awaited()) {
            return true;
        }
        let below = self.regions_below(region);
        let mut branches = self.branches.values();
        branches.any(|branch| branch.at.is_awaited() && below.contains(&branch.region))
    }

    /// The scope of a branch: the region visit of the process, of a sub-process, of a loop's runs
    /// or of a compensation.
    #[must_use]
    pub fn scope_of(&self, branch: LocalId) -> LocalId {
        let mut region = self.branch(branch).region;
        loop {
            let visit = self.region(region);
            match visit.parent {
                Some(parent) if visit.activity.is_none() => region = self.branch(parent).region,
                _ => return region,
            }
        }
    }

    /// True for an open sub-process, loop or compensation with tokens in its region visit.
    fn holds_tokens(&self, activity: &Activity) -> bool {
        activity.state.region().is_some_and(|region| self.is_alive(region))
    }

    /// Elements where tokens are, each once.
    #[must_use]
    pub fn current_nodes(&self) -> Vec<ElementIndex> {
        let mut nodes: Vec<ElementIndex> = Vec::new();
        for branch in self.branches.values() {
            let node = match branch.at {
                Place::Activity(id) => match self.activities.get(&id) {
                    // If an activity holds a region visit, its tokens are inside that.
                    Some(activity) if self.holds_tokens(activity) => continue,
                    Some(activity) => activity.element,
                    None => continue,
                },
                Place::Arrived(join, _) => join,
                Place::Moving
                | Place::Forked(_)
                | Place::Merged(_)
                | Place::Ended
                | Place::Away => continue,
            };
            if !nodes.contains(&node) {
                nodes.push(node);
            }
        }
        nodes
    }
}

impl ActivityState {
    /// The side of its node, if it is a continuation.
    #[must_use]
    pub fn continues(&self) -> Option<NodeSide> {
        if let Self::Job(job) = self { job.continues } else { None }
    }

    /// The activity or scope that it watches. None if it holds a token.
    #[must_use]
    pub fn host(&self) -> Option<LocalId> {
        match self {
            Self::Timer(timer) => timer.host,
            Self::Subscription(subscription) => subscription.host,
            Self::Task(_)
            | Self::Job(_)
            | Self::SubProcess { .. }
            | Self::Parked { .. }
            | Self::Gate
            | Self::Loop(_)
            | Self::Call(_)
            | Self::Compensation { .. } => None,
        }
    }

    /// Its region visit, once that has opened.
    #[must_use]
    pub fn region(&self) -> Option<LocalId> {
        match self {
            Self::SubProcess { region } | Self::Compensation { region, .. } => *region,
            Self::Loop(state) => state.region,
            Self::Task(_)
            | Self::Job(_)
            | Self::Timer(_)
            | Self::Parked { .. }
            | Self::Subscription(_)
            | Self::Gate
            | Self::Call(_) => None,
        }
    }
}
