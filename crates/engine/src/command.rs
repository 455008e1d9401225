//! The commands that an instance can carry out.

mod dispatch;
mod job;
mod order;

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::Value;
use serde::{Deserialize, Serialize};

pub use self::dispatch::*;
pub use self::job::*;
pub use self::order::*;
use crate::event::{Attachment, BackTo, CallerPath, ChildNews, Parent, SiblingPolicy, Signature};
use crate::key::{Key, LocalId, Millis};

/// Process variables by name.
pub type Variables = BTreeMap<Arc<str>, Value>;

/// A person. The engine believes the calling system about the groups.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Operator {
    /// The person.
    pub user: String,
    /// The groups (roles) the person acts in.
    pub groups: Vec<String>,
}

/// The version of a definition that an instance is pinned to.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct DefinitionRef {
    /// Definition key: the id of the process in its file.
    pub key: Arc<str>,
    /// Version, from 1.
    pub version: u32,
}

/// Names a task: by its own id, or by its node if exactly one task is open there.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum TaskRef {
    /// The task.
    Task(LocalId),
    /// The open task of this node (element id).
    Node(String),
}

/// One request to one instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Command {
    /// Creates the instance and runs it to its first wait states.
    Start(StartInstance),
    /// Makes a candidate the assignee of a task.
    ClaimTask {
        /// The task.
        task: TaskRef,
        /// The person.
        operator: Operator,
    },
    /// Gives a claimed task back to its candidates.
    UnclaimTask {
        /// The task.
        task: TaskRef,
        /// The assignee.
        operator: Operator,
    },
    /// Completes a task, and the instance goes on.
    CompleteTask(CompleteTask),
    /// Leases a job to a worker.
    ActivateJob {
        /// The job.
        job: LocalId,
        /// The worker, for display.
        worker: String,
        /// End of the lease.
        deadline: Millis,
        /// See [`crate::Lease::ticket`].
        ticket: u64,
    },
    /// Completes a job, and the instance goes on.
    CompleteJob {
        /// The job.
        job: LocalId,
        /// Attempt number of the lease. Refused if a later attempt was given out.
        attempt: Option<u32>,
        /// Variables to set.
        variables: Variables,
    },
    /// Reports that an attempt failed.
    FailJob(FailJob),
    /// Changes the lease or the attempts of a job.
    UpdateJob(UpdateJob),
    /// The lease or the retry wait of a job has ended, or a continuation is due.
    ReleaseJob {
        /// The job.
        job: LocalId,
        /// The due time that was set.
        due: Millis,
    },
    /// A timer is due.
    FireTimer {
        /// The timer.
        timer: LocalId,
        /// The due time that was set.
        due: Millis,
    },
    /// A message for a subscription.
    CatchMessage {
        /// The subscription.
        subscription: LocalId,
        /// Name of the message.
        name: String,
        /// Its variables.
        variables: Variables,
    },
    /// A signal for every subscription of the instance that waits for it.
    CatchSignal {
        /// Name of the signal.
        name: String,
        /// Its variables.
        variables: Variables,
    },
    /// A parcel was delivered.
    ParcelDelivered {
        /// The parcel.
        parcel: LocalId,
        /// The child that was started, for [`crate::Parcel::StartChild`].
        child: Option<Key>,
    },
    /// News from the called instance of a call activity.
    ChildNews(HearChild),
    /// Ends the instance because its call activity is over.
    Cancel,
    /// Likewise, since the caller went back to before the call: what the instance did is undone first. If it is
    /// over already, what was decided there holds no longer.
    Undo {
        /// The person who went back.
        operator: String,
        /// The reason.
        reason: Option<String>,
    },
    /// What `Undo` took back of an instance that was over holds again: the caller came straight back to
    /// behind the call.
    Redo,
    /// A paused loop starts further runs.
    ContinueLoop {
        /// The loop's activity.
        activity: LocalId,
        /// The due time that was set.
        due: Millis,
    },
    /// Throws a business error from an open job or task.
    ThrowError(ThrowError),
    /// Throws an escalation from an open job or task. The job or task stays open unless the event
    /// that catches the escalation interrupts it.
    ThrowEscalation(ThrowEscalation),
    /// Sets variables.
    SetVariables(SetVariables),
    /// Starts activities of an open ad-hoc sub-process.
    ActivateAdHoc {
        /// The sub-process: its activity.
        activity: LocalId,
        /// Ids of the activities to start.
        elements: Vec<String>,
        /// Variables to set in the sub-process first.
        variables: Variables,
    },
    /// Completes an open ad-hoc sub-process.
    CompleteAdHoc {
        /// The sub-process: its activity.
        activity: LocalId,
        /// Ends activities that are still open in it. Without this they cause a refusal.
        cancel_remaining: bool,
    },
    /// A person does something with a work item, except claiming or completing it.
    Work(ActOnItem),
    /// A person does something with the whole instance, or something that concerns no open work
    /// item.
    Govern(ActOnInstance),
    /// Something happens to the dispatch with this id.
    Dispatch(LocalId, DispatchAction),
    /// Tries again what led to an incident.
    ResolveIncident {
        /// The incident.
        incident: LocalId,
        /// Variables to set first.
        variables: Variables,
    },
    /// The instance, which is over, runs again, because its caller was returned to one of its nodes.
    ReturnInto(Box<crate::event::ReturnInto>),
    /// An order of the instance that has called this one.
    FromCaller(crate::CallerOrder),
}

impl Command {
    /// True if a caller waits for the answer. Then a synchronous failure can refuse the whole
    /// command. Nobody waits for timers and leases, so their failures become incidents.
    #[must_use]
    pub fn has_caller(&self) -> bool {
        !matches!(
            self,
            Self::FireTimer { .. }
                | Self::ReleaseJob { .. }
                | Self::CatchMessage { .. }
                | Self::CatchSignal { .. }
                | Self::ParcelDelivered { .. }
                | Self::ChildNews(_)
                | Self::Cancel
                | Self::Undo { .. }
                | Self::Redo
                | Self::ReturnInto(_)
                | Self::FromCaller(_)
                | Self::Dispatch(_, DispatchAction::Answer(_))
                | Self::ContinueLoop { .. }
        )
    }

    /// True if the answer is only a plan, and nothing may be written.
    #[must_use]
    pub fn is_dry_run(&self) -> bool {
        matches!(
            self,
            Self::CompleteTask(CompleteTask { dry_run: true, .. })
                | Self::Work(ActOnItem { dry_run: true, .. })
                | Self::Govern(ActOnInstance { dry_run: true, .. })
        )
    }
}

/// Creates the instance and runs it to its first wait states.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct StartInstance {
    /// The instance's key, allocated by the partition.
    pub key: Key,
    /// The version that it runs.
    pub definition: DefinitionRef,
    /// The caller's key for the business object.
    pub business_key: Option<String>,
    /// User name of the person who starts it.
    pub initiator: Option<String>,
    /// Variables to start with.
    pub variables: Variables,
    /// The start event, receive task or event after a gateway to start at. None means the start
    /// event without a trigger.
    pub at: Option<String>,
    /// The calling instance, if there is one.
    pub parent: Option<Parent>,
    /// Nodes of the calling instance that this one may return to.
    pub caller_path: Option<CallerPath>,
    /// The root of its family, if another instance calls it.
    pub root_caller: Option<Key>,
    /// Number of all starts under the business key, this one included.
    pub generation: u32,
}

/// Completes a task, and the instance goes on.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CompleteTask {
    /// The task.
    pub task: TaskRef,
    /// The assignee, or a candidate of an unclaimed task.
    pub operator: Operator,
    /// Decision. It is kept in the trace and set as variable `decision`.
    pub decision: Option<String>,
    /// Opinion. It is kept in the trace.
    pub opinion: Option<String>,
    /// Signature. It is kept in the trace.
    pub signature: Option<Signature>,
    /// Variables to set.
    pub variables: Variables,
    /// Refused unless the instance still has this version.
    pub expected_version: Option<u64>,
    /// True if it is one of many decisions made at once. Refused if the rules of the node require
    /// that each task is looked at.
    pub batch: bool,
    /// Reports what would happen, and does nothing.
    pub dry_run: bool,
}

/// News from the called instance of a call activity.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct HearChild {
    /// The call activity.
    pub call: LocalId,
    /// The called instance. None if it never ran.
    pub child: Option<Key>,
    /// What happened.
    pub news: ChildNews,
    /// True if a person has decided a task of the called instance.
    pub decided: bool,
}

/// Throws a business error from an open job or task.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ThrowError {
    /// The job or task.
    pub activity: LocalId,
    /// Attempt number of a job's lease, as in `CompleteJob`.
    pub attempt: Option<u32>,
    /// Error code.
    pub code: String,
    /// Description of the error.
    pub message: String,
    /// Variables for the event that catches it.
    pub variables: Variables,
}

/// Throws an escalation from an open job or task. The job or task stays open unless the event that
/// catches the escalation interrupts it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ThrowEscalation {
    /// The job or task.
    pub activity: LocalId,
    /// Escalation code.
    pub code: String,
    /// Variables for the event that catches it.
    pub variables: Variables,
}

/// Sets variables.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SetVariables {
    /// The activity that sees the variables. None means the process.
    pub activity: Option<LocalId>,
    /// Sets the variables as the activity's own, instead of where the activity sees them.
    pub local: bool,
    /// Values by name.
    pub variables: Variables,
    /// Refused unless the instance still has this version.
    pub expected_version: Option<u64>,
}

/// A person does something with a work item, except claiming or completing it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ActOnItem {
    /// The work item, or its task if the operator has only one item of it.
    pub task: TaskRef,
    /// The person.
    pub operator: Operator,
    /// What the person does.
    pub action: WorkAction,
    /// Refused unless the instance still has this version.
    pub expected_version: Option<u64>,
    /// Reports what would happen, and does nothing.
    pub dry_run: bool,
}

/// A person does something with the whole instance, or something that concerns no open work item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ActOnInstance {
    /// The person.
    pub operator: Operator,
    /// What the person does.
    pub action: InstanceAction,
    /// The reason.
    pub reason: Option<String>,
    /// Refused unless the instance still has this version.
    pub expected_version: Option<u64>,
    /// Reports what would happen, and does nothing.
    pub dry_run: bool,
}

/// What a person can do with an open work item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum WorkAction {
    /// Returns the flow to an earlier node.
    Return(ReturnTask),
    /// Gives it to another person, who keeps it.
    Transfer {
        /// The person.
        to: String,
        /// The reason.
        note: Option<String>,
    },
    /// Asks another person to help. The helper gives it back afterwards.
    Delegate {
        /// The helper.
        to: String,
        /// The reason.
        note: Option<String>,
    },
    /// Gives a delegated item back to its owner.
    Resolve {
        /// Opinion of the helper.
        opinion: Option<String>,
        /// Variables to set.
        variables: Variables,
    },
    /// Adds approvers to the task.
    AddApprover {
        /// User names of the new approvers.
        users: Vec<String>,
        /// When they act.
        position: Position,
        /// The reason.
        note: Option<String>,
    },
    /// Removes a pending approver from the task.
    RemoveApprover {
        /// User name of the approver.
        user: String,
    },
    /// Saves a decision that is not submitted yet, or drops it.
    SaveDraft {
        /// Decision, opinion, and variables as JSON text. None drops what was saved.
        draft: Option<(Option<String>, Option<String>, String)>,
    },
    /// Records that its holder has read it.
    MarkRead,
}

/// Returns the flow to an earlier node.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReturnTask {
    /// The target.
    pub to: BackTo,
    /// The reason.
    pub reason: Option<String>,
    /// What happens to sibling branches if the return leaves a parallel region.
    pub siblings: Option<SiblingPolicy>,
    /// How the flow goes on after the next submit. If none, the rules of the node decide.
    pub resubmit: Option<Resubmission>,
    /// Variables to set.
    pub variables: Variables,
}

/// When an added approver acts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Position {
    /// Before the person who adds the approver.
    Before,
    /// After the person who adds the approver.
    After,
    /// At the same time as the person who adds the approver, as one more vote.
    Parallel,
}

/// How the flow goes on once a returned task is submitted again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Resubmission {
    /// The flow passes all nodes on the way again.
    Replay,
    /// The flow goes straight back to the person who returned it, unless the way would differ now.
    StraightBack,
}

/// What a person can do with a whole instance, or what concerns no open work item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum InstanceAction {
    /// Takes back the person's own last decision.
    Retract {
        /// The task that was decided, or its node.
        task: TaskRef,
    },
    /// The initiator ends the instance.
    Withdraw,
    /// An administrator or the holder of one of its tasks ends the instance.
    Terminate,
    /// Declares the instance void, running or finished. Its data are kept.
    Void,
    /// Undoes the effect of a finished instance.
    Revoke,
    /// Makes a finished instance run again.
    Reopen(ReopenInstance),
    /// An administrator moves tokens.
    Reroute(RerouteTokens),
    /// Moves the instance to the node where the business already is.
    Correct(CorrectInstance),
    /// Suspends the instance.
    Suspend {
        /// Lets timers fire meanwhile. Otherwise they fire after the resume.
        timers_run: bool,
    },
    /// Resumes the instance.
    Resume,
    /// An administrator gives a work item to another person.
    Reassign {
        /// The work item.
        task: TaskRef,
        /// The person.
        to: String,
    },
    /// Gives all open work of one person to another.
    Handover {
        /// The person who has the work.
        from: String,
        /// The person who gets it.
        to: String,
    },
    /// Reminds the holders of open work items.
    Remind {
        /// Reminds only the holder of this one.
        task: Option<TaskRef>,
    },
    /// Sends copies.
    SendCopy(SendCopies),
    /// A receiver confirms having read the copies.
    ReadCopy {
        /// Opinion of the receiver.
        opinion: Option<String>,
    },
    /// Adds a comment, with references to files that are stored elsewhere.
    Comment(AddComment),
    /// Inserts a temporary step before or after a node that was not reached yet.
    InsertStep(InsertStep),
    /// Removes a temporary step that was not reached.
    RemoveStep {
        /// The step.
        step: LocalId,
    },
    /// Adds a run to an open parallel multi-instance activity.
    AddRun {
        /// Its activity.
        activity: LocalId,
        /// Its item, if it runs over a collection.
        item: Option<Value>,
    },
    /// Acknowledges that the instance was started.
    AcknowledgeStart,
    /// An administrator mends the incident with this id.
    Mend(LocalId, Mending),
    /// An administrator moves the instance to another version.
    Migrate(crate::Migration),
    /// An order mends the dispatch with this id.
    Dispatch(LocalId, DispatchAction),
    /// Waives the rule with this id where it stops the instance.
    WaiveRule(String),
}

/// Makes a finished instance run again.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReopenInstance {
    /// The node to open.
    pub node: String,
    /// Variables to set.
    pub variables: Variables,
}

/// An administrator moves tokens.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct RerouteTokens {
    /// Nodes whose tokens move; all tokens if empty.
    pub from: Vec<String>,
    /// The node to open.
    pub to: String,
    /// What happens to sibling branches if a token leaves a parallel region.
    pub siblings: Option<SiblingPolicy>,
    /// Variables to set.
    pub variables: Variables,
}

/// Moves the instance to the node where the business already is.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CorrectInstance {
    /// The node where the business is.
    pub to: String,
    /// Ends all other tokens, not only those in the smallest region that contains both nodes.
    pub whole: bool,
    /// Also allowed if the instance is finished.
    pub reopen: bool,
    /// Variables to set.
    pub variables: Variables,
}

/// Sends copies.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SendCopies {
    /// User names of the receivers.
    pub users: Vec<String>,
    /// The node that the copies are about.
    pub node: Option<String>,
    /// Asks the receivers to confirm reading, or for an opinion.
    pub circulate: bool,
    /// Message of the sender.
    pub text: Option<String>,
}

/// Adds a comment, with references to files that are stored elsewhere.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct AddComment {
    /// The work item that the comment is about.
    pub task: Option<TaskRef>,
    /// Text of the comment.
    pub text: String,
    /// References to files.
    pub attachments: Vec<Attachment>,
}

/// Inserts a temporary step before or after a node that was not reached yet.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InsertStep {
    /// The node.
    pub node: String,
    /// True for a step before the node, false for one after it.
    pub before: bool,
    /// User names of the people who get the step.
    pub users: Vec<String>,
}
