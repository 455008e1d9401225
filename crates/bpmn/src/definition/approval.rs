//! The approval rules of user tasks and the policies of processes.
//!
//! They are read from elements of `https://quorate.dev/bpmn`. Without such elements the defaults
//! below hold.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{ElementIndex, Expression, Participant, Text, Who};

/// The time for which finished instances are kept if they are never removed.
pub const FOREVER: &str = "forever";

/// Rules for a whole process.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Policies {
    /// How the process is offered to people.
    pub listing: super::Listing,
    /// When the initiator may withdraw an instance.
    pub withdraw: Withdraw,
    /// For how many days after its end an instance may be revoked. `None` forbids it.
    pub revoke_days: Option<u32>,
    /// How long finished instances are kept: an ISO 8601 duration, or [`FOREVER`]. `None` leaves it to
    /// the configuration.
    pub keep_finished: Option<String>,
    /// Groups whose members may administer instances. The cluster's administrators always may.
    pub admins: Vec<String>,
    /// The caller must acknowledge the start of an instance within this ISO 8601 duration.
    pub acknowledge_within: Option<String>,
    /// An instance ends if its start is not acknowledged in time. Its outcome class is `abandoned`.
    pub cancel_unacknowledged: bool,
    /// Copies that are sent when the process ends.
    pub copies: Vec<CopyRule>,
    /// What happens where several tokens come together without a join. `None` if the file does not
    /// say.
    pub merge: Option<Merge>,
    /// The title of an instance in lists and notices.
    pub title: Option<Text>,
    /// The rule that numbers the instances which start without a business key.
    pub number: Option<super::NumberRule>,
    /// Variables that lists show and can search.
    pub searchable: Vec<String>,
    /// Further words with which every task of the process may be decided. `*` means any word.
    pub words: Vec<String>,
    /// The occasions on which compensation handlers undo work, besides the moves that go back.
    pub compensate: Vec<Compensate>,
}

/// An occasion on which a file may want its work undone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Compensate {
    /// The instance ends as rejected.
    Reject,
    /// It is withdrawn.
    Withdraw,
    /// It is terminated, or nobody acknowledges its start.
    Terminate,
    /// It is declared void.
    Void,
    /// It is revoked.
    Revoke,
    /// The process itself breaks off a job or a call.
    Interrupt,
    /// A rework line leads back.
    Rework,
}

impl Compensate {
    /// All occasions in their order, with their words in a file.
    pub const ALL: [(Self, &str); 7] = [
        (Self::Reject, "reject"),
        (Self::Withdraw, "withdraw"),
        (Self::Terminate, "terminate"),
        (Self::Void, "void"),
        (Self::Revoke, "revoke"),
        (Self::Interrupt, "interrupt"),
        (Self::Rework, "rework"),
    ];

    /// Its word in a file.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        Self::ALL[self as usize].1
    }
}

/// When an initiator may withdraw a running instance.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Withdraw {
    /// Never.
    Never,
    /// Until somebody else has decided something.
    BeforeFirstDecision,
    /// As long as the instance runs.
    #[default]
    AnyTime,
}

/// What happens where tokens of a fork come together without a join.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Merge {
    /// There is no such place. Each fork is closed by a join.
    Synchronize,
    /// Each token continues by itself.
    MultiInstance,
    /// The first token continues. Later tokens end where they merge.
    Discriminator,
}

/// The approval rules of a user task.
#[derive(Debug, Clone, PartialEq)]
pub struct Approval {
    /// How the votes of several participants become one decision.
    pub mode: Mode,
    /// True if the participants decide one after the other, false if all decide at the same time.
    pub sequential: bool,
    /// For `Mode::All`: wait for everybody, even if somebody rejected.
    pub wait_all: bool,
    /// Whose reject decides at once.
    pub veto: Veto,
    /// What happens when the task is rejected.
    pub on_reject: OnReject,
    /// Who takes part. If the list is empty, the task's assignee and candidates are its only
    /// participant.
    pub participants: Vec<Participant>,
    /// What happens if nobody takes part. The first entry that works is used. If none works, there
    /// is an incident.
    pub on_empty: Vec<OnEmpty>,
    /// What happens if a participant is the initiator.
    pub on_self: OnSelf,
    /// Who need not approve again.
    pub dedupe: Dedupe,
    /// The task is skipped if this is true.
    pub auto_skip: Option<Expression>,
    /// Further words with which the task may be decided. `*` means any word.
    pub words: Vec<String>,
    /// Decisions that need an opinion. `*` means all.
    pub opinion_for: Vec<String>,
    /// Decisions that need a signature. `*` means all.
    pub signature_for: Vec<String>,
    /// What the holder of the task may do with the fields of its form.
    pub fields: Fields,
    /// True if a list of its fields was split at something other than a comma. Release 0.1.0 read
    /// such a list as one name, so what is wrong with these rights must not refuse a stored file.
    pub has_split_fields: bool,
    /// Rules for going back from this task and to it.
    pub back: ReturnRules,
    /// What happens when the task stays open too long.
    pub deadlines: Vec<Deadline>,
    /// Variables that must exist when the task opens because of a return, a reroute or a
    /// correction.
    pub requires: Vec<String>,
    /// If one of these variables changes, earlier approvals no longer count, and the task does not
    /// go straight back to the person who returned it. `*` means all that people have entered.
    pub guarded: Vec<String>,
    /// The variables that `*` leaves out, such as a note that each approver writes anew.
    pub unguarded: Vec<String>,
    /// True if an administrator may give the task to another person.
    pub reassignable: bool,
    /// True if its holder may transfer or delegate the task.
    pub transferable: bool,
    /// True if the task may be decided in a batch.
    pub batchable: bool,
    /// True if an out-of-office rule may replace a participant by a substitute.
    pub substitutable: bool,
    /// True if a lead may decide before the assistants have finished. Their work then ends.
    pub lead_ends_assist: bool,
    /// Who gets a delegated work item back: true for the person who asked last, false for its first
    /// owner.
    pub resolves_stepwise: bool,
    /// Copies that are sent when the task opens or is decided.
    pub copies: Vec<CopyRule>,
    /// How many levels of added approvers are allowed: an added approver may add another one. 0
    /// forbids it.
    pub add_depth_max: u32,
    /// True if all of these rules were read from the extensions of another application.
    pub is_foreign: bool,
}

impl Default for Approval {
    fn default() -> Self {
        Self::PLAIN.clone()
    }
}

impl Approval {
    /// The rules of a task without approval rules in the file.
    pub const PLAIN: &'static Self = &Self {
        mode: Mode::Any,
        sequential: false,
        wait_all: false,
        veto: Veto::Nobody,
        on_reject: OnReject::Unsaid,
        participants: Vec::new(),
        on_empty: Vec::new(),
        on_self: OnSelf::Approve,
        dedupe: Dedupe::None,
        auto_skip: None,
        words: Vec::new(),
        opinion_for: Vec::new(),
        signature_for: Vec::new(),
        fields: Fields { named: BTreeMap::new(), others: FieldAccess::Write },
        has_split_fields: false,
        back: ReturnRules {
            returnable_to: None,
            to_signer: true,
            strategy: ReturnStrategy::AnyOne,
            participant: ReturnParticipant::Original,
            resubmit: Resubmit::Replay,
            out_of_parallel: false,
            siblings: None,
            reason_required: false,
            restore: false,
            only_dissenters: false,
            retractable: true,
            read_blocks_retract: false,
        },
        deadlines: Vec::new(),
        requires: Vec::new(),
        guarded: Vec::new(),
        unguarded: Vec::new(),
        reassignable: true,
        transferable: true,
        batchable: true,
        substitutable: true,
        lead_ends_assist: true,
        resolves_stepwise: false,
        copies: Vec::new(),
        add_depth_max: 1,
        is_foreign: false,
    };
}

/// How the votes of participants become one decision.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mode {
    /// The first participant decides.
    Any,
    /// All must approve.
    All,
    /// Thresholds decide, as soon as no further vote can change the result.
    Vote {
        /// How many approvals are enough.
        pass_at: Threshold,
        /// How many rejects are enough. `None`: the task is rejected as soon as `pass_at` is out of
        /// reach.
        reject_at: Option<Threshold>,
    },
}

/// How many votes are enough. All comparisons use integers: `votes * 10_000 >= ratio * all`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Threshold {
    /// This many participants.
    Count(u32),
    /// This part of the participants, in hundredths of a percent: 66.67 % is 6667.
    Ratio(u32),
    /// Participants who together have this weight.
    Weight(u32),
}

/// Whose reject decides at once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Veto {
    /// Nobody's.
    Nobody,
    /// Everybody's.
    Everybody,
    /// These people's.
    Users(Vec<String>),
}

/// What happens when a task is rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OnReject {
    /// The file does not say. If a line behind the task reads the decision, the lines decide.
    /// Otherwise the instance finishes as rejected.
    Unsaid,
    /// The token continues on the lines behind the task, with the decision `reject`.
    Line,
    /// The instance finishes as rejected.
    Finish,
    /// The token goes back to this node.
    Return(ReturnTo),
}

/// The target of a return.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ReturnTo {
    /// The first task that the initiator did. If there is none, the start becomes a task.
    Initiator,
    /// The nearest task on the active path that a person did.
    Previous,
    /// This node.
    Node(ElementIndex),
}

/// What happens if a task has no participant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OnEmpty {
    /// These people take part.
    Users(Vec<String>),
    /// The administrators of the process take part.
    Admins,
    /// The leader of the initiator takes part.
    Superior,
    /// The task counts as approved.
    Pass,
    /// The task counts as rejected.
    Reject,
    /// There is an incident.
    Incident,
}

/// What happens if a participant is the initiator.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum OnSelf {
    /// The initiator decides like everybody.
    #[default]
    Approve,
    /// The initiator's vote counts as an approval.
    Skip,
    /// The initiator's leader decides instead.
    Superior,
}

/// Who need not approve again. This concerns people whose approval is still on the active path.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Dedupe {
    /// Everybody approves again.
    #[default]
    None,
    /// People who approved the task directly before need not approve again, but not twice in a row.
    FirstOnly,
    /// People who approved the task directly before need not approve again.
    Adjacent,
    /// Nobody who approved has to approve again.
    All,
}

/// What the holder of a task may do with the fields of its form. Fields are the variables that the
/// task shows.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fields {
    /// Fields that the file names.
    pub named: BTreeMap<String, FieldAccess>,
    /// All other fields.
    pub others: FieldAccess,
}

impl Fields {
    /// What may be done with a field. A column, such as `items.price`, follows its table unless it is named,
    /// and a member follows its object.
    #[must_use]
    pub fn access(&self, name: &str) -> FieldAccess {
        let inherited = || match name.rsplit_once('.').map(|(table, _)| self.access(table)) {
            Some(FieldAccess::Required) => FieldAccess::Write,
            of_table => of_table.unwrap_or(self.others),
        };
        self.named.get(name).copied().unwrap_or_else(inherited)
    }
}

impl FieldAccess {
    /// True if the field can be changed.
    #[must_use]
    pub fn may_write(self) -> bool {
        matches!(self, Self::Write | Self::Required)
    }
}

/// What may be done with a field.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum FieldAccess {
    /// The field is shown and cannot be changed.
    Read,
    /// The field is shown and can be changed.
    Write,
    /// The field is not shown and cannot be changed.
    Hidden,
    /// The field is shown and can be changed. It must have a value when the task is approved.
    Required,
}

/// Rules for going back from a task and to it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ReturnRules {
    /// Nodes that this task may return to. `None` allows every node on the active path.
    pub returnable_to: Option<Vec<ReturnTo>>,
    /// True if a participant may send the task back to the person who decided before in it.
    pub to_signer: bool,
    /// Whose return counts if the task has several participants.
    pub strategy: ReturnStrategy,
    /// Who gets this task when it is returned to.
    pub participant: ReturnParticipant,
    /// What happens after the task that this one returned to is done again.
    pub resubmit: Resubmit,
    /// True if a return may leave a parallel region. The region then ends with all of its branches.
    pub out_of_parallel: bool,
    /// What happens to the other branches of that region. `None`: the caller has to say it.
    pub siblings: Option<Siblings>,
    /// True if a return needs a reason.
    pub reason_required: bool,
    /// True if a return to this task restores the variables as they were when it opened.
    pub restore: bool,
    /// True if, after a return to this task, only those who did not approve get it again.
    pub only_dissenters: bool,
    /// True if the person who decided may take the decision back.
    pub retractable: bool,
    /// True if a decision cannot be taken back once somebody has read the next task.
    pub read_blocks_retract: bool,
}

impl ReturnRules {
    /// True if nobody may return from the task.
    #[must_use]
    pub fn is_forbidden(&self) -> bool {
        !self.to_signer && self.returnable_to.as_ref().is_some_and(Vec::is_empty)
    }
}

/// Whose return counts if a task has several participants.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ReturnStrategy {
    /// The first return of any participant counts at once.
    #[default]
    AnyOne,
    /// Only a return by the last participant who submits counts.
    LastSubmitter,
}

/// Who gets a task that is returned to.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum ReturnParticipant {
    /// The people who handled it.
    #[default]
    Original,
    /// Everybody who could have handled it.
    Compete,
}

/// What happens after a returned task is submitted again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Resubmit {
    /// All tasks in between are done again.
    #[default]
    Replay,
    /// The token goes straight back to the person who returned it, unless a guarded variable has
    /// changed.
    StraightBack,
}

/// What happens to the other branches when one branch is moved out of a parallel region.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Siblings {
    /// They end.
    Cancel,
    /// They continue. They do not start again when the token passes the fork again.
    Keep,
}

/// What happens when a task stays open too long.
#[derive(Debug, Clone, PartialEq)]
pub struct Deadline {
    /// When it passes: an ISO 8601 duration or date-time, or an expression that gives one.
    pub after: Text,
    /// What happens then.
    pub action: DeadlineAction,
    /// True if only working time of the calendar counts.
    pub business_time: bool,
}

/// What a deadline does.
#[derive(Debug, Clone, PartialEq)]
pub enum DeadlineAction {
    /// Reminds the holders.
    Remind,
    /// The task counts as approved.
    Pass,
    /// The task counts as rejected.
    Reject,
    /// Gives the task to the leaders of the holders.
    Escalate,
    /// Gives the task to this person.
    Transfer(Text),
    /// Ends the task with this decision. The lines behind the task read it.
    Line(String),
}

/// Copies inform people who have nothing to do in a task.
#[derive(Debug, Clone, PartialEq)]
pub struct CopyRule {
    /// Who gets the copy.
    pub to: Who,
    /// When it is sent.
    pub moment: CopyMoment,
    /// The copy is sent only if this is true.
    pub condition: Option<Expression>,
}

/// When a copy is sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CopyMoment {
    /// When the task opens.
    Opened,
    /// When the task is approved or rejected.
    Decided,
    /// When the task is rejected.
    Rejected,
    /// When a token passes a task without a holder.
    Passed,
    /// When the process ends.
    Ended,
}
