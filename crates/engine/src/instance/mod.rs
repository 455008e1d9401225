//! The state of one instance: what is open, where its tokens are, and how they got there.
//!
//! Fields are private to this module and its `apply`, so only events change an instance. The
//! structure is made for going back: region visits, their branches, and an active path of visits
//! for each branch.

mod account;
mod apply;
mod decided;
mod decision;
mod effects;
mod measure;
mod read;
mod shared_map;
mod task;
mod variables;

pub use account::ImportOrigin;
pub(crate) use account::{
    AddedApprover, Change, Given, Objection, Occasion, Opening, Reject, Sent, Writer, is_digest,
    kept, stands_for,
};
pub use decided::Decisions;
pub(crate) use decision::{DECISION, OUTCOME_VARIABLES};
pub(crate) use effects::{Doer, EffectRecord, EffectState, JobKey, VisitId};
pub use measure::{Measure, Measured};
pub use read::Status;
pub use shared_map::SharedMap;
pub use task::{Added, Carried, Duty, ItemState, Task, WorkItem};
pub use variables::Holder;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, FlowIndex, Receiver};
use expr::Value;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::command::{DefinitionRef, Variables};
use crate::event::{
    CallerPath, Conclusion, Description, Dispatch, Done, IncidentCode, InsertedStep, LoopPlan,
    NewCopy, NodeSide, Outcome, Parcel, Parent, Purpose, Readmission, SentCard, StraightBack,
    Suspension, UndoneBy, Wait,
};
use crate::key::{Key, LocalId, Millis};

/// One running or finished instance of a definition.
///
/// Large collections are shared with earlier states. So a step copies only what it changes, and not
/// ten thousand runs of a loop.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Instance {
    key: Key,
    definition: DefinitionRef,
    business_key: Option<String>,
    initiator: Option<String>,
    started_at: Millis,
    revision: u64,
    /// Revision of the newest fact that others can see.
    version: u64,
    generation: u32,
    last_id: u32,
    flows_taken: u64,
    outcome: Option<Outcome>,
    last_transition: Option<Transition>,
    regions: SharedMap<LocalId, Arc<Region>>,
    branches: SharedMap<LocalId, Arc<Branch>>,
    activities: SharedMap<LocalId, Arc<Activity>>,
    incidents: BTreeMap<LocalId, Incident>,
    visits: BTreeMap<ElementIndex, u32>,
    visits_on_paths: u32,
    parent: Option<Parent>,
    parcels: BTreeMap<LocalId, Parcel>,
    /// The task of each work item that has its own id.
    items: SharedMap<LocalId, LocalId>,
    conclusion: Option<Conclusion>,
    /// Set while the instance only undoes its work, because its caller went back. It says why the
    /// instance will end.
    ending: Option<Conclusion>,
    past_outcomes: Vec<PastOutcome>,
    suspension: Option<Suspension>,
    copies: Vec<Copy>,
    inserted: BTreeMap<LocalId, InsertedStep>,
    decisions: Decisions,
    /// The last revision that changed a decision which a standing does not show; 0 if there is none.
    decisions_gap: u64,
    acknowledge: Option<Acknowledge>,
    caller_path: Option<CallerPath>,
    root_caller: Option<Key>,
    /// Forks that a token returned out of while other branches stayed, by region visit.
    kept: BTreeMap<LocalId, Kept>,
    /// True once the caller was told that somebody has worked in this instance.
    told_work: bool,
    /// True while the caller of this instance, which is over, stands before the call: nothing holds here.
    is_let_go: bool,
    /// The revision at which a variable of this name last changed, in any scope.
    changed: BTreeMap<Arc<str>, u64>,
    /// Writes of variables, oldest first. They are kept only if a node restores variables.
    writes: Vec<Arc<Write>>,
    /// Number of the newest write.
    writes_made: u32,
    /// Dispatches that are not closed.
    dispatches: BTreeMap<LocalId, Arc<Dispatch>>,
    /// Number of post-events so far, by handler and receiver.
    notified: BTreeMap<(String, Receiver), u32>,
    /// Set while its start is only proposed.
    proposal: Option<Uuid>,
    description: Option<Arc<Description>>,
    /// The versions that it ran before it was migrated, oldest first.
    earlier_versions: Vec<u32>,
    /// The revision of its last migration, or 0.
    migrated_at: u64,
    /// The elements whose activities hold tokens, each with the number of these activities.
    occupied: Vec<(ElementIndex, u32)>,
    account: account::Account,
    effects: effects::Effects,
    /// The cards that are out, by the dispatches that have sent them.
    cards: BTreeMap<LocalId, Arc<SentCard>>,
    /// A digest of the newest comment with its author.
    newest_comment: Option<Uuid>,
}

/// One variable that was set, with its value before.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Write {
    /// Its number, from 1.
    pub number: u32,
    /// The branch that set it. None if it was set from outside.
    pub by: Option<LocalId>,
    /// The holder of the variable.
    pub holder: Holder,
    /// Its name.
    pub name: Arc<str>,
    /// Its value before. None if the variable did not exist.
    pub before: Option<Value>,
}

/// A region visit of a fork that a token returned out of while other branches stayed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Kept {
    /// The branch for each flow that the fork took.
    pub lines: BTreeMap<FlowIndex, LocalId>,
    /// Branches that had stayed when the fork was passed again. Empty before that.
    pub stayed: Vec<LocalId>,
    /// Set until the fork is passed again. It says how many visits of the branch that forked come
    /// before the part that is repeated.
    pub aside: Option<u32>,
}

/// A start that has to be acknowledged.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Acknowledge {
    /// True if the instance ends when nobody acknowledges in time.
    pub cancels: bool,
}

/// A copy that a person got.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Copy {
    /// The copy as it was sent.
    pub sent: NewCopy,
    /// Generation of the instance when it was sent.
    pub generation: u32,
    /// When it was first read.
    pub read_at: Option<Millis>,
    /// Opinion of the reader, if one was requested.
    pub opinion: Option<String>,
}

/// A region visit: the process, one passing of a fork, one opening of a sub-process, one opening of
/// a loop whose runs are the branches, or the handlers of one compensation.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Region {
    /// The element that opened it; none for the process.
    pub element: Option<ElementIndex>,
    /// The branch that waits until the region closes; none for the process.
    pub parent: Option<LocalId>,
    /// The activity that holds the token of the waiting branch. None for a fork and for the
    /// process.
    pub activity: Option<LocalId>,
    /// Its branches, in the order they opened.
    pub branches: Vec<LocalId>,
    /// Variables of this scope; empty for a fork.
    pub variables: Variables,
    /// False once nothing is open in it.
    pub open: bool,
    /// Activities completed in this scope that can be undone, in order of completion.
    pub compensable: Vec<Compensable>,
    /// Joins that have gone on while branches of this fork were still open.
    pub passed: BTreeSet<ElementIndex>,
    /// Number of branches that were moved out of it. Its join does not wait for them.
    pub excused: u32,
}

/// A completed activity that can be undone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Compensable {
    /// Its element.
    pub element: ElementIndex,
    /// Which visit of it, from 1.
    pub visit: u32,
    /// For a sub-process: its own region visit, with the activities completed inside and its
    /// variables.
    pub inner: Option<LocalId>,
    /// True if it is to be undone although its visit may still be on a path.
    pub is_due: bool,
}

/// A line of work inside a region visit. A living branch has exactly one token.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Branch {
    /// The region visit it belongs to.
    pub region: LocalId,
    /// Where its token is.
    pub at: Place,
    /// Visits on the active path, oldest first.
    pub path: Vec<Visit>,
    /// Variables that only this branch sees, together with everything inside its activity: inputs
    /// of the activity, or item and counter of a loop's run.
    pub locals: Variables,
    /// How its next task opens, if a token was moved to it.
    pub readmission: Option<Readmission>,
    /// The visit of an activity, by element and number, if a non-interrupting event of that
    /// activity started this branch.
    pub beside: Option<(ElementIndex, u32)>,
}

/// Where the token of a branch is.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Place {
    /// It moves between elements. This is only possible inside a step.
    Moving,
    /// At an activity: a wait state, an open sub-process or a parked branch.
    Activity(LocalId),
    /// In the branches of a fork.
    Forked(LocalId),
    /// At a join, which it reached by this flow.
    Arrived(ElementIndex, FlowIndex),
    /// Nowhere: the branch was joined, and this other branch goes on.
    Merged(LocalId),
    /// Nowhere: the branch has ended.
    Ended,
    /// Nowhere in its region visit: the token went back to before the fork and will come again.
    Away,
}

impl Place {
    /// True if the place holds a token of its own, and not a region visit with further tokens.
    #[must_use]
    pub fn is_leaf(self) -> bool {
        matches!(self, Self::Moving | Self::Activity(_) | Self::Arrived(..))
    }

    /// True if a region visit can't end before something happens to this branch.
    #[must_use]
    pub fn is_awaited(self) -> bool {
        self.is_leaf() || self == Self::Away
    }

    /// True for a branch that has ended or was joined.
    #[must_use]
    pub fn is_over(self) -> bool {
        matches!(self, Self::Merged(_) | Self::Ended)
    }
}

/// One visit of an element, on the active path of a branch.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Visit {
    /// The element.
    pub element: ElementIndex,
    /// Which visit of this element in the instance, from 1.
    pub number: u32,
    /// The flow it was entered by.
    pub flow: Option<FlowIndex>,
    /// When it happened.
    pub at: Millis,
    /// Its decision, if there was one. It is never evaluated again.
    pub decision: Option<Decision>,
    /// The region visit that opened here.
    pub region: Option<LocalId>,
    /// For a manual node that was passed: its result.
    pub done: Option<Box<Done>>,
    /// Number of the last write before it, if writes are kept.
    pub written: u32,
    /// For a manual node that was left: the values of variables that later nodes guard. They are
    /// kept if a later node skips repeated approvers. For a payment: also what it pays for.
    pub guarded: Option<Arc<Variables>>,
    /// For a task that the flow returned to: the plan for going straight back.
    pub straight_back: Option<Box<StraightBack>>,
    /// Temporary steps that were taken before or after it.
    pub steps: Vec<(LocalId, InsertedStep)>,
    /// Decisions of people at this visit, including those in its temporary steps.
    pub decided: Vec<Arc<Transition>>,
    /// Instances that it called and that are over.
    pub called: Vec<Key>,
    /// Revision from which on variables may be what it gave: it was entered, or what it waited for was over.
    pub gave: u64,
    /// Revision at which the token left it by a flow, or by an event once its work was done; 0 before.
    pub left: u64,
}

/// The decision of a gateway or activity.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Decision {
    /// The variables it read.
    pub inputs: Variables,
    /// The flows it chose.
    pub flows: Vec<FlowIndex>,
}

/// Something that is open in an instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Activity {
    /// Its element.
    pub element: ElementIndex,
    /// Its branch. For a boundary timer, the branch of its host.
    pub branch: LocalId,
    /// Which visit of the element, from 1.
    pub visit: u32,
    /// When it opened.
    pub opened_at: Millis,
    /// Revision of the instance after it opened.
    pub revision: u64,
    /// Its kind, with the data for that.
    pub state: ActivityState,
    /// For a task: when somebody should look at it again. It is shown, and nothing happens then.
    pub follow_up: Option<Millis>,
    /// For a user task whose name the file computes: that name.
    pub name: Option<Box<str>>,
    /// For a task that should have been passed without a person: why it was not.
    pub skip_failed: Option<Box<str>>,
}

impl Activity {
    /// Its name for people: the computed one, or else the name of its element.
    #[must_use]
    pub fn name_or<'a>(&'a self, element: &'a bpmn::Element) -> Option<&'a str> {
        self.name.as_deref().or(element.name.as_deref())
    }
}

/// Kinds of open activities.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum ActivityState {
    /// A task for people.
    Task(Box<Task>),
    /// A job for workers.
    Job(Job),
    /// A timer.
    Timer(TimerState),
    /// An open sub-process.
    SubProcess {
        /// Its region visit. None for a moment while the activity opens.
        region: Option<LocalId>,
    },
    /// A branch that can't go on. Either an incident says why, or earlier work of the element is
    /// still being undone.
    Parked {
        /// The stage where it stopped and goes on.
        stage: Stage,
    },
    /// Waits for a message, a signal or a condition.
    Subscription(Subscription),
    /// An event-based gateway, or an event with several triggers. It waits for the events that
    /// watch it.
    Gate,
    /// A multi-instance activity or a standard loop, with its runs in a region visit.
    Loop(Loop),
    /// A call activity.
    Call(Call),
    /// Waits until completed activities are undone, in a region visit.
    Compensation {
        /// The region visit of the handlers. None for a moment while the activity opens.
        region: Option<LocalId>,
        /// The activity that is being undone.
        of: Option<ElementIndex>,
        /// The region visit of a completed sub-process whose activities are being undone.
        undoing: Option<LocalId>,
        /// True if a transaction is cancelled afterwards.
        cancels: bool,
    },
}

/// Stages of a branch at an element, in order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// Nothing is done yet. Input mappings and handlers follow.
    Entering,
    /// The element's own work.
    Working,
    /// The work is done. Output mappings follow.
    Finishing,
    /// Only the choice of the outgoing flows is missing.
    Leaving,
}

/// A wait for a message, a signal or a condition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subscription {
    /// The event.
    pub wait: Wait,
    /// The activity or scope (region visit) that it watches. None if a token waits here.
    pub host: Option<LocalId>,
    /// For a condition: its value when it was last checked.
    pub holds: bool,
}

/// An open multi-instance activity or standard loop.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Loop {
    /// How often it runs.
    pub plan: LoopPlan,
    /// The region visit whose branches are the runs, in order. None for a moment while the activity
    /// opens.
    pub region: Option<LocalId>,
    /// Number of ended runs.
    pub done: u32,
    /// The results of the runs, by run.
    pub outputs: SharedMap<u32, Value>,
    /// When it goes on. Set while further runs still have to be made.
    pub paused: Option<Millis>,
}

/// An open call activity.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// The called definition.
    pub definition: DefinitionRef,
    /// The called instance, once it is known to run.
    pub child: Option<Key>,
    /// True once somebody has worked in the called instance.
    pub worked: bool,
}

/// A job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Job {
    /// Type that workers ask for.
    pub job_type: Arc<str>,
    /// Attempts left.
    pub attempts_left: u32,
    /// Attempts in all.
    pub attempts_max: u32,
    /// Number of the newest attempt; 0 before the first. Results must have this number.
    pub attempt: u32,
    /// True if it may not run at the same time as another exclusive job of the instance.
    pub exclusive: bool,
    /// The worker that has it now.
    pub lease: Option<Lease>,
    /// It is not offered before this time.
    pub retry_at: Option<Millis>,
    /// Message of the newest failure.
    pub error: Option<String>,
    /// Index in the element's handlers, if it is one of these and not the element's own work.
    pub handler: Option<u32>,
    /// Jobs with a higher number are offered first.
    pub priority: i64,
    /// Set if the engine does the job itself: it lets the token go on at this side of its node.
    pub continues: Option<NodeSide>,
    /// What failed attempts have left for later ones. Only workers see it, and a mend drops it.
    pub own: Variables,
    /// Failed attempts since it was opened or retried.
    pub failures: u32,
    /// The dispatch that does it. Then no worker gets it.
    pub dispatch: Option<LocalId>,
}

/// The right of a worker to do a job until a certain time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    /// The worker.
    pub worker: String,
    /// End of the lease.
    pub deadline: Millis,
    /// The number of the request that leased it. If its answer is lost, the job is found by this.
    pub ticket: u64,
}

/// An armed timer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct TimerState {
    /// When it fires.
    pub due: Millis,
    /// The activity or scope (region visit) that it watches. None for an intermediate event.
    pub host: Option<LocalId>,
    /// Number of firings after this one. `None` means without end.
    pub repeats_left: Option<u32>,
    /// See [`crate::TimerArmed::every`].
    pub every: Option<String>,
    /// Purpose of the timer.
    pub purpose: Purpose,
}

/// An error in the process that a person can repair.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Incident {
    /// The cause.
    pub code: IncidentCode,
    /// What is wrong and what to do.
    pub message: String,
    /// The element concerned.
    pub element: ElementIndex,
    /// The branch concerned.
    pub branch: LocalId,
    /// The activity concerned. None for a stuck join.
    pub activity: Option<LocalId>,
    /// When it happened.
    pub raised_at: Millis,
}

/// An outcome that no longer counts.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PastOutcome {
    /// How it had finished.
    pub outcome: Outcome,
    /// Who ended it and why, if its flow did not reach an end.
    pub conclusion: Option<Conclusion>,
    /// The newest decision that counted then.
    pub last: Option<Transition>,
}

/// A decision of a person.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transition {
    /// The work item.
    pub task: LocalId,
    /// Its node.
    pub element: ElementIndex,
    /// The person.
    pub operator: String,
    /// Decision.
    pub decision: Option<String>,
    /// When it happened.
    pub at: Millis,
    /// Revision of the instance after that.
    pub revision: u64,
    /// How it was undone. None while it counts.
    pub undone: Option<Undoer>,
    /// The revision that last changed it: the one that made it, undid it, or made it count again.
    pub changed: u64,
}

/// How a decision was undone.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Undoer {
    /// The operation.
    pub operation: UndoneBy,
    /// The person.
    pub operator: Option<String>,
    /// When it happened.
    pub at: Millis,
    /// Revision of the instance after that.
    pub revision: u64,
}
