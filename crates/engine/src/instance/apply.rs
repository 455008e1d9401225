//! Changes an [`Instance`] by facts. No other code changes one. Parts of it are in `apply/`.
//!
//! The effect of a released fact is frozen, because every replica must get the same state from it
//! for ever. An arm reads only the state and the event. Everything that the event names must exist,
//! because the step that emitted it has applied it before. So a missing name is a fault of the
//! program, and panics.

mod instance;
mod variable;
mod token;
mod task;
mod activity;
mod back;
mod dispatch;
pub(super) mod effect;
mod renumber;

use std::sync::Arc;

use bpmn::ElementIndex;

use super::{Activity, ActivityState, Branch, Instance, Place, Region};
use crate::event::Event;
use crate::key::{Key, LocalId, Millis};

impl Instance {
    /// Region visit of the process itself.
    pub const ROOT_REGION: LocalId = LocalId(1);
    /// First branch of the process.
    pub const ROOT_BRANCH: LocalId = LocalId(2);

    /// An instance before its first event. It only has its key.
    #[must_use]
    pub fn unborn(key: Key) -> Self {
        Self {
            key,
            definition: crate::DefinitionRef { key: "".into(), version: 0 },
            business_key: None,
            initiator: None,
            started_at: Millis(0),
            revision: 0,
            version: 0,
            generation: 1,
            last_id: 0,
            flows_taken: 0,
            outcome: None,
            last_transition: None,
            regions: Default::default(),
            branches: Default::default(),
            activities: Default::default(),
            incidents: Default::default(),
            visits: Default::default(),
            visits_on_paths: 0,
            parent: None,
            parcels: Default::default(),
            items: Default::default(),
            conclusion: None,
            ending: None,
            past_outcomes: Vec::new(),
            suspension: None,
            copies: Vec::new(),
            inserted: Default::default(),
            decisions: Default::default(),
            decisions_gap: 0,
            acknowledge: None,
            caller_path: None,
            root_caller: None,
            kept: Default::default(),
            told_work: false,
            is_let_go: false,
            changed: Default::default(),
            writes: Vec::new(),
            writes_made: 0,
            dispatches: Default::default(),
            notified: Default::default(),
            proposal: None,
            description: None,
            earlier_versions: Vec::new(),
            migrated_at: 0,
            occupied: Vec::new(),
            account: Default::default(),
            effects: Default::default(),
            cards: Default::default(),
            newest_comment: None,
        }
    }

    /// Applies one fact and raises the revision by one.
    ///
    /// # Panics
    /// If the event names something that does not exist, because it belongs to another state.
    pub fn apply(&mut self, event: &Event) {
        self.revision += 1;
        if event.is_seen() {
            self.version = self.revision;
        }
        self.enter_in_account(event);
        self.enter_in_effects(event);
        self.enter_giver(event);
        match event {
            Event::Instance(event) => self.apply_instance(event),
            Event::Variable(event) => self.apply_variable(event),
            Event::Token(event) => self.apply_token(event),
            Event::Task(event) => self.apply_task(event),
            Event::Job(event) => self.apply_job(event),
            Event::Wait(event) => self.apply_wait(event),
            Event::Activity(event) => self.apply_activity(event),
            Event::Call(event) => self.apply_call(event),
            Event::Throw(event) => self.apply_throw(event),
            Event::Incident(event) => self.apply_incident(event),
            Event::Back(event) => self.apply_back(event),
            Event::Note(event) => self.apply_note(event),
            Event::Dispatch(event) => self.apply_dispatch(event),
            Event::Effect(event) => self.apply_effect(event),
            Event::Rule(event) => self.apply_rule(event),
        }
    }

    /// Opens an activity. It holds the token of its branch, unless it only watches another
    /// activity.
    fn open(
        &mut self,
        id: LocalId,
        branch: LocalId,
        element: ElementIndex,
        opened_at: Millis,
        state: ActivityState,
    ) {
        self.take_id(id);
        if state.host().is_none() {
            self.occupy(branch, id, element);
        }
        if let ActivityState::Task(_) = &state {
            self.branch_mut(branch).readmission = None;
        }
        let visit = self.visits.get(&element).copied().unwrap_or(0);
        let (revision, follow_up, name) = (self.revision, None, None);
        let activity = Activity {
            element,
            branch,
            visit,
            opened_at,
            revision,
            state,
            follow_up,
            name,
            skip_failed: None,
        };
        self.activities.insert(id, Arc::new(activity));
    }

    /// Puts the token of a branch on an activity.
    fn occupy(&mut self, branch: LocalId, activity: LocalId, element: ElementIndex) {
        self.branch_mut(branch).at = Place::Activity(activity);
        match self.occupied.iter_mut().find(|(it, _)| *it == element) {
            Some((_, count)) => *count += 1,
            None => self.occupied.push((element, 1)),
        }
    }

    /// Closes an activity. If it held a token, that is free to move.
    fn close(&mut self, id: LocalId) {
        let activity = self.activities.remove(&id).expect("the activity is open");
        if let ActivityState::Task(task) = &activity.state {
            for item in task.items.keys() {
                self.items.remove(item);
            }
        }
        if activity.state.host().is_none() {
            self.occupied.retain_mut(|(element, count)| {
                *count -= u32::from(*element == activity.element);
                *count > 0
            });
        }
        // A continuation gives no variables.
        let gave = activity.state.continues().is_none().then_some(self.revision);
        let branch = self.branch_mut(activity.branch);
        if branch.at == Place::Activity(id) {
            branch.at = Place::Moving;
            if let Some((visit, gave)) = branch.path.last_mut().zip(gave) {
                visit.gave = gave;
            }
        }
    }

    fn take_id(&mut self, id: LocalId) {
        assert!(id.0 == self.last_id + 1, "ids are given out in order");
        self.last_id = id.0;
    }

    pub(super) fn region_mut(&mut self, id: LocalId) -> &mut Region {
        Arc::make_mut(self.regions.get_mut(&id).expect("the region visit exists"))
    }

    pub(super) fn branch_mut(&mut self, id: LocalId) -> &mut Branch {
        Arc::make_mut(self.branches.get_mut(&id).expect("the branch exists"))
    }

    fn activity_mut(&mut self, id: LocalId) -> &mut Activity {
        Arc::make_mut(self.activities.get_mut(&id).expect("the activity is open"))
    }
}
