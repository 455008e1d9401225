//! The standing: the state of an instance with the names of its file. Every reply and every refusal
//! has it.

mod current;
mod plan;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::command::DefinitionRef;
use crate::ctx::Warning;
use crate::event::{
    CallEvent, Cause, Conclusion, Event, Outcome, OutcomeClass, Suspension, TaskData, TaskEvent,
};
use crate::instance::{Instance, Transition, Undoer, WorkItem};
use crate::key::{Key, LocalId, Millis};
use crate::model::Model;
use crate::step::Step;
pub(super) use current::{current, current_count};
use plan::plan;

pub use plan::{Closed, ClosedKind, Forgotten, Plan, PlanVisit};

/// Most waiting places in a standing.
pub const CURRENT_MAX: usize = 1_000;
/// Most waiting places, and most incidents, in a brief standing.
const BRIEF_MAX: usize = 10;

/// How much of a standing somebody reads. Only that much is made.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum View {
    /// No waiting places and no incidents, only their numbers.
    None,
    /// The first few of them.
    Brief,
    /// [`CURRENT_MAX`] waiting places, and all incidents.
    Full,
}

impl View {
    /// Most waiting places, and most incidents.
    fn limits(self) -> (usize, usize) {
        match self {
            Self::None => (0, 0),
            Self::Brief => (BRIEF_MAX, BRIEF_MAX),
            Self::Full => (CURRENT_MAX, usize::MAX),
        }
    }
}

/// The state of an instance as callers see it. It is enough to repair the caller's data.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Standing {
    /// Key of the instance.
    pub instance: Key,
    /// Pinned definition.
    pub definition: DefinitionRef,
    /// Business key.
    pub business_key: Option<String>,
    /// User name of the person who started it.
    pub initiator: Option<String>,
    /// The instance that called it, if one did.
    pub parent: Option<Key>,
    /// When it started.
    pub started_at: Millis,
    /// Version: the revision of the newest fact that others can see.
    pub version: u64,
    /// Number of starts from the initiator.
    pub generation: u32,
    /// How it finished. None while it runs.
    pub outcome: Option<Ending>,
    /// Everything that waits, in order of opening; at most the first [`CURRENT_MAX`].
    pub current: Vec<Current>,
    /// How many things wait in all.
    pub current_count: u32,
    /// The newest decisions of people, oldest first, undone ones included. This is enough for a
    /// caller that has missed some.
    pub decisions: Vec<LastTransition>,
    /// The last version that changed a decision which is not in this list; 0 if there is none.
    pub decisions_gap: u64,
    /// Earlier outcomes, oldest first.
    pub past_outcomes: Vec<Ending>,
    /// Who suspended it and why, if it is suspended.
    pub suspension: Option<Suspension>,
    /// True while its start still has to be acknowledged.
    pub unacknowledged: bool,
    /// Open incidents.
    pub incidents: Vec<Trouble>,
    /// How many incidents are open in all.
    pub incident_count: u32,
    /// The newest decision of a person that still counts.
    pub last_transition: Option<LastTransition>,
}

/// How an instance finished.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Ending {
    /// Class.
    pub class: OutcomeClass,
    /// Code.
    pub code: String,
    /// Id of the end event.
    pub end_node: Option<String>,
    /// When it happened.
    pub at: Millis,
    /// What ended it.
    pub cause: Cause,
    /// Person who ended it, or who made the last decision.
    pub operator: Option<String>,
    /// The reason.
    pub reason: Option<String>,
    /// The newest decision of a person that counted then.
    pub last: Option<LastTransition>,
}

/// Something that waits.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Current {
    /// Its key. For a branch that waits at a join, the key of the instance.
    pub key: Key,
    /// For a work item: its task. The only work item of a plain task has the same key.
    pub task: Option<Key>,
    /// Node id.
    pub node: String,
    /// Node name.
    pub name: Option<String>,
    /// Which visit of the node, from 1.
    pub visit: u32,
    /// When it opened.
    pub opened_at: Millis,
    /// When somebody should look at the task again. It is shown, and nothing happens then.
    pub follow_up: Option<Millis>,
    /// What it waits for.
    pub waits_for: WaitsFor,
    /// For a work item: how its holder got it.
    pub work: Option<WorkFacts>,
}

/// How the holder of a work item got it.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct WorkFacts {
    /// Person who delegated it and gets it back.
    pub delegated_by: Option<String>,
    /// Person who was meant to have it, if a substitute got it.
    pub substituted_from: Option<String>,
    /// The participant who added it.
    pub added_by: Option<String>,
    /// True if its holder has read it.
    pub is_read: bool,
}

impl WorkFacts {
    fn of(item: &WorkItem) -> Self {
        Self {
            delegated_by: item.duties.last().map(|duty| duty.owner.clone()),
            substituted_from: item.substituted_from.clone(),
            added_by: item.added.as_ref().map(|it| it.by.clone()).filter(|it| !it.is_empty()),
            is_read: item.read_at.is_some(),
        }
    }
}

/// What a waiting place waits for.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum WaitsFor {
    /// A person.
    Person(TaskData),
    /// A worker.
    Worker {
        /// Job type.
        job_type: String,
        /// Attempts left.
        attempts_left: u32,
        /// The worker that has a lease on it.
        worker: Option<String>,
        /// End of that lease.
        deadline: Option<Millis>,
        /// True for an event handler of the node, false for the node's own work.
        is_handler: bool,
    },
    /// A time. If it watches an activity, `host` is the key of that.
    Time {
        /// When it is due.
        due: Millis,
        /// The watched activity.
        host: Option<Key>,
    },
    /// A message.
    Message {
        /// Its name.
        name: String,
        /// Its correlation key.
        correlation_key: String,
        /// The watched activity. For the process, the instance itself.
        host: Option<Key>,
    },
    /// A signal.
    Signal {
        /// Its name.
        name: String,
        /// The watched activity. For the process, the instance itself.
        host: Option<Key>,
    },
    /// A condition that becomes true.
    Condition {
        /// Its source.
        expression: String,
        /// The watched activity. For the process, the instance itself.
        host: Option<Key>,
    },
    /// The first, or all, of several events. These events name this key as their host.
    Events,
    /// Another instance.
    Child {
        /// The called definition.
        definition: DefinitionRef,
        /// The called instance, once it is known to run.
        instance: Option<Key>,
    },
    /// The runs of a loop.
    Runs {
        /// Number of ended runs.
        done: u32,
        /// Number of all runs. None if a condition decides.
        total: Option<u32>,
    },
    /// Somebody who starts activities of an ad-hoc sub-process, or completes it.
    AdHoc {
        /// Ids of the activities that can be started.
        startable: Vec<String>,
    },
    /// Other branches: those of a join, or those that settle a refusal or a changed value.
    Branches,
    /// Handlers that undo what the activity did before. Afterwards the activity opens again.
    Undoing,
    /// Somebody who resolves the incident.
    Repair,
}

/// An open incident.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Trouble {
    /// Its key.
    pub key: Key,
    /// Code.
    pub code: String,
    /// What is wrong and what to do.
    pub message: String,
    /// Node id.
    pub node: String,
    /// Key of the activity concerned.
    pub activity: Option<Key>,
    /// When.
    pub raised_at: Millis,
}

/// A decision of a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct LastTransition {
    /// The task.
    pub task: Key,
    /// Its node.
    pub node: String,
    /// The person.
    pub operator: String,
    /// Decision.
    pub decision: Option<String>,
    /// When it happened.
    pub at: Millis,
    /// Version of the instance that it made.
    pub version: u64,
    /// How it was undone. None while it counts.
    pub undone: Option<Undoer>,
    /// The version that last changed it: the one that made it, undid it, or made it count again.
    pub changed: u64,
}

impl LastTransition {
    fn of(model: &Model, instance: Key, it: &Transition) -> Self {
        Self {
            task: instance.with_local(it.task),
            node: model.definition().element(it.element).id.clone(),
            operator: it.operator.clone(),
            decision: it.decision.clone(),
            at: it.at,
            version: it.revision,
            undone: it.undone.clone(),
            changed: it.changed,
        }
    }
}

/// Reply to a command that was carried out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Reply {
    /// True if the command created the instance.
    pub created: bool,
    /// Keys of the activities that the command closed.
    pub closed: Vec<Key>,
    /// Keys of the activities that the command opened, or of the temporary step that it inserted.
    pub opened: Vec<Key>,
    /// The state of the instance now. For a plan, the state that would follow.
    pub standing: Standing,
    /// What else the caller should know.
    pub warnings: Vec<Warning>,
    /// What the command did, or would do, if it moved tokens without following the flow.
    pub plan: Option<Box<Plan>>,
    /// Keys of the parcels that it sent to instances of its family. Empty once `family` has the
    /// state of these instances.
    pub posted: Vec<Key>,
    /// The state of the other instances in its family that it reached, callers first.
    pub family: Vec<Standing>,
    /// True if it reached more instances than `family` has.
    pub family_truncated: bool,
    /// How much its standings have.
    pub view: View,
}

impl Reply {
    /// The reply for a step that was decided on `before`.
    #[must_use]
    pub fn of(model: &Model, before: &Instance, step: &Step, dry_run: bool, view: View) -> Self {
        let key = step.after.key();
        let mut closed: Vec<LocalId> = Vec::new();
        let mut opened: Vec<LocalId> = Vec::new();
        let mut touched: BTreeSet<LocalId> = BTreeSet::new();
        let mut note = |id: LocalId| {
            if !touched.insert(id) {
                return;
            }
            match (before.is_open(id), step.after.is_open(id)) {
                (true, false) => closed.push(id),
                (false, true) => opened.push(id),
                _ => {}
            }
        };
        for event in &step.events {
            let Some(id) = event.touches() else { continue };
            // The work items of a task open and close with it.
            let items = |state: &Instance| -> Vec<LocalId> {
                state.task(id).map(|task| task.items.keys().copied().collect()).unwrap_or_default()
            };
            let (old, new) = (items(before), items(&step.after));
            let has_items = old.iter().chain(&new).any(|item| *item != id);
            old.into_iter().chain(new).for_each(&mut note);
            if !has_items {
                note(id);
            }
        }
        // Other commands insert a step only in the place of one that they have removed or taken.
        if let Some(Event::Task(TaskEvent::StepInserted(it))) =
            step.events.iter().find(|event| matches!(event, Event::Task(_)))
        {
            opened.push(it.step);
        }
        // After a migration, the model does not fit the state before.
        let is_migrated = before.has_started() && before.definition() != step.after.definition();
        let plan = if is_migrated { None } else { plan(model, before, step, &closed, dry_run) };
        let posted = step.events.iter().filter_map(|event| match event {
            Event::Call(CallEvent::ParcelQueued(queued)) if queued.content.stays_in_family() => {
                Some(key.with_local(queued.parcel))
            }
            _ => None,
        });
        Self {
            created: !before.has_started() && step.after.has_started(),
            closed: closed.into_iter().map(|id| key.with_local(id)).collect(),
            opened: opened.into_iter().map(|id| key.with_local(id)).collect(),
            standing: Standing::in_view(model, &step.after, view),
            warnings: step.warnings.clone(),
            plan: plan.map(Box::new),
            posted: if dry_run { Vec::new() } else { posted.collect() },
            family: Vec::new(),
            family_truncated: false,
            view,
        }
    }
}

impl Standing {
    /// The full standing of `instance`.
    #[must_use]
    pub fn of(model: &Model, instance: &Instance) -> Self {
        Self::in_view(model, instance, View::Full)
    }

    /// Leaves out what a view does not have.
    pub fn cut(&mut self, view: View) {
        let (current_max, incidents_max) = view.limits();
        self.current.truncate(current_max);
        self.incidents.truncate(incidents_max);
    }

    /// As much of the standing as a view has.
    #[must_use]
    pub fn in_view(model: &Model, instance: &Instance, view: View) -> Self {
        let transition = |it: &Transition| LastTransition::of(model, instance.key(), it);
        let last = instance.last_transition();
        let (current_max, incidents_max) = view.limits();
        let count = |count: usize| u32::try_from(count).unwrap_or(u32::MAX);
        Self {
            instance: instance.key(),
            definition: instance.definition().clone(),
            business_key: instance.business_key().map(str::to_owned),
            initiator: instance.initiator().map(str::to_owned),
            parent: instance.parent().map(|parent| parent.instance),
            started_at: instance.started_at(),
            version: instance.version(),
            generation: instance.generation(),
            outcome: instance.outcome().map(|outcome| {
                let last = last.map(transition);
                ending(model, outcome, instance.conclusion(), last)
            }),
            past_outcomes: instance
                .past_outcomes()
                .iter()
                .map(|past| Ending::of(model, instance.key(), past))
                .collect(),
            suspension: instance.suspension().cloned(),
            unacknowledged: instance.acknowledge().is_some(),
            decisions: instance.decisions().shown().into_iter().map(transition).collect(),
            decisions_gap: instance.decisions_gap(),
            current: current(model, instance, current_max),
            current_count: count(current_count(model, instance)),
            incidents: incidents(model, instance, incidents_max),
            incident_count: count(instance.incidents().len()),
            last_transition: last.map(transition),
        }
    }

    /// Ids of the nodes where tokens are, each once.
    #[must_use]
    pub fn nodes(&self) -> Vec<&str> {
        let mut nodes: Vec<&str> = Vec::new();
        for current in &self.current {
            let watches = current.waits_for.host().is_some();
            if !watches && !nodes.contains(&current.node.as_str()) {
                nodes.push(&current.node);
            }
        }
        nodes
    }
}

fn ending(
    model: &Model,
    outcome: &Outcome,
    conclusion: Option<&Conclusion>,
    last: Option<LastTransition>,
) -> Ending {
    let decided = || last.as_ref().map(|it| it.operator.clone());
    Ending {
        class: outcome.class,
        code: outcome.code.clone(),
        end_node: outcome.end_node.map(|node| model.definition().element(node).id.clone()),
        at: outcome.at,
        cause: conclusion.map_or(Cause::Flow, |it| it.cause),
        operator: conclusion.map_or_else(decided, |it| it.operator.clone()),
        reason: conclusion.and_then(|it| it.reason.clone()),
        last,
    }
}

fn incidents(model: &Model, instance: &Instance, count_max: usize) -> Vec<Trouble> {
    let key = instance.key();
    let trouble = |(id, incident): (&LocalId, &crate::Incident)| Trouble {
        key: key.with_local(*id),
        code: incident.code.as_str().to_owned(),
        message: incident.message.clone(),
        node: model.definition().element(incident.element).id.clone(),
        activity: incident.activity.map(|activity| key.with_local(activity)),
        raised_at: incident.raised_at,
    };
    instance.incidents().iter().take(count_max).map(trouble).collect()
}

impl WaitsFor {
    /// The key of the activity that it watches. None if it holds a token.
    #[must_use]
    pub fn host(&self) -> Option<Key> {
        match self {
            Self::Time { host, .. }
            | Self::Message { host, .. }
            | Self::Signal { host, .. }
            | Self::Condition { host, .. } => *host,
            Self::Person(_)
            | Self::Worker { .. }
            | Self::Events
            | Self::Child { .. }
            | Self::Runs { .. }
            | Self::AdHoc { .. }
            | Self::Branches
            | Self::Undoing
            | Self::Repair => None,
        }
    }
}

impl Ending {
    /// An outcome of an instance, with the names of its file.
    #[must_use]
    pub fn of(model: &Model, instance: Key, it: &crate::PastOutcome) -> Self {
        let last = it.last.as_ref().map(|last| LastTransition::of(model, instance, last));
        ending(model, &it.outcome, it.conclusion.as_ref(), last)
    }
}
