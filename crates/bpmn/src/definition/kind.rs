//! The kinds of elements, and the data of activities.

use super::{
    Approval, Catch, CopyRule, ElementIndex, EndEvent, Expression, Mapping, MessageTrigger,
    StartEvent, Text, Throw,
};

/// What an element does.
#[derive(Debug, Clone, PartialEq)]
pub enum ElementKind {
    /// Start event. Without a trigger it is the beginning of its process or sub-process. With
    /// triggers, any of them starts an instance or an event sub-process.
    StartEvent(StartEvent),
    /// End event.
    EndEvent(EndEvent),
    /// Intermediate catch event: waits for its triggers.
    CatchEvent(Catch),
    /// Intermediate throw event, or a send task that sends a message. It does all of its throws.
    ThrowEvent(Vec<Throw>),
    /// Boundary event.
    BoundaryEvent {
        /// The activity it is attached to.
        host: ElementIndex,
        /// True if it ends the activity (`cancelActivity`).
        interrupting: bool,
        /// What it waits for.
        catch: Catch,
    },
    /// A task for people.
    UserTask(Box<UserTask>),
    /// A service: a job for a worker, or an expression that the engine evaluates. Send, script and
    /// business rule tasks can be services as well.
    ServiceTask(Box<ServiceTask>),
    /// Waits for a message.
    ReceiveTask {
        /// The message.
        message: MessageTrigger,
        /// True if the message starts an instance here (`instantiate`).
        instantiate: bool,
    },
    /// A decision that the engine evaluates.
    BusinessRuleTask(Box<BusinessRule>),
    /// An undefined or manual task. The token passes through it at once.
    PassThrough {
        /// Copies that are sent when a token passes, in document order.
        copies: Vec<CopyRule>,
    },
    /// Another process, run as a child instance.
    CallActivity(Box<CallActivity>),
    /// Takes the first flow whose condition is true.
    ExclusiveGateway,
    /// Takes every flow. As a join, it waits for one token of each incoming flow.
    ParallelGateway,
    /// Takes every flow whose condition is true. As a join, it waits for all tokens that can still
    /// come.
    InclusiveGateway,
    /// Takes the flow whose event happens first.
    EventBasedGateway {
        /// True if it has no incoming flow: each of its message events starts an instance.
        instantiate: bool,
    },
    /// Joins tokens when its condition is true. Forks like an inclusive gateway.
    ComplexGateway {
        /// The condition. It is evaluated each time a token arrives. `activationCount` is the
        /// number of waiting tokens.
        activation: Expression,
    },
    /// Sub-process in the same instance.
    SubProcess {
        /// Its none start event. Event and ad-hoc sub-processes have none.
        start: Option<ElementIndex>,
        /// How it is entered and left.
        kind: SubProcessKind,
    },
}

/// Kinds of sub-processes.
#[derive(Debug, Clone, PartialEq)]
pub enum SubProcessKind {
    /// Entered by a flow.
    Embedded,
    /// Entered by an event while its scope is open.
    Event,
    /// Entered by a flow. A cancel end event undoes it, and the token leaves by the cancel boundary
    /// event.
    Transaction,
    /// People or a list start its activities, in any order.
    AdHoc(Box<AdHoc>),
}

/// An ad-hoc sub-process.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct AdHoc {
    /// True if only one activity may run at a time.
    pub sequential: bool,
    /// Ends the sub-process. It is evaluated after each activity. `None`: the sub-process ends when
    /// no activity is open.
    pub completion: Option<Expression>,
    /// What happens to open activities when the condition is true: true ends them, false waits for
    /// them.
    pub cancel_remaining: bool,
    /// Ids of the activities that start at once.
    pub active_elements: Option<Text>,
}

/// A task for people.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct UserTask {
    /// Expression for the name of the task, if the file has one.
    pub title: Option<Expression>,
    /// The person who has the task, if the file names one.
    pub assignee: Option<Text>,
    /// Candidate users, each a name or an expression that gives a name or a list of names.
    pub candidate_users: Vec<Text>,
    /// Candidate groups, each a name or an expression that gives a name or a list of names.
    pub candidate_groups: Vec<Text>,
    /// Form key, for the client.
    pub form_key: Option<Text>,
    /// Due date: ISO 8601 date-time or duration, or an expression that gives one.
    pub due: Option<Text>,
    /// Follow-up date: ISO 8601 date-time or duration, or an expression that gives one.
    pub follow_up: Option<Text>,
    /// Priority. `None` means 50.
    pub priority: Option<Text>,
    /// Approval rules. `None` if the file has none.
    pub approval: Option<Box<Approval>>,
    /// The variable that stands for its decision, if the file binds one.
    pub verdict: Option<Box<Verdict>>,
    /// True if it names nobody itself, and has a `create` listener of a Java engine, which has to.
    pub is_left_to_listener: bool,
    /// The rights on fields, if the task has a form of another engine. They include those of its rules.
    pub form: Option<super::Fields>,
}

impl UserTask {
    /// The approval rules, or the defaults if the file has none.
    #[must_use]
    pub fn rules(&self) -> &Approval {
        self.approval.as_deref().unwrap_or(Approval::PLAIN)
    }

    /// What its holder may do with the fields of the form.
    #[must_use]
    pub fn fields(&self) -> &super::Fields {
        self.form.as_ref().unwrap_or(&self.rules().fields)
    }

    /// True if the file names people for this task in any way. Otherwise the task is open to
    /// everybody.
    #[must_use]
    pub fn names_people(&self) -> bool {
        self.assignee.is_some()
            || self.is_left_to_listener
            || !self.candidate_users.is_empty()
            || !self.candidate_groups.is_empty()
            || !self.rules().participants.is_empty()
    }
}

/// A variable that holds the decision of a task, as the lines of an imported file read it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Verdict {
    /// Its name. The first output mapping of the task sets it.
    pub variable: String,
    /// Its value after an approval.
    pub approve: VerdictValue,
    /// Its value after a refusal.
    pub reject: VerdictValue,
}

/// A value of a [`Verdict`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum VerdictValue {
    /// True or false.
    Flag(bool),
    /// A whole number.
    Number(i64),
    /// A text.
    Word(String),
}

impl Verdict {
    /// True if its values are texts. Then it can hold any other word of a decision too.
    #[must_use]
    pub fn has_words(&self) -> bool {
        matches!((&self.approve, &self.reject), (VerdictValue::Word(_), VerdictValue::Word(_)))
    }
}

/// How a service task is done.
#[derive(Debug, Clone, PartialEq)]
pub enum ServiceTask {
    /// A job that a worker activates, completes or fails.
    Job(JobTask),
    /// An expression that the engine evaluates. If it fails, the caller's command is refused as a
    /// whole. The user task before it stays open.
    Expression {
        /// What to evaluate.
        expression: Expression,
        /// The variable that takes the result.
        result: Option<String>,
    },
}

/// A service task done by a worker.
#[derive(Debug, Clone, PartialEq)]
pub struct JobTask {
    /// The type that workers ask for: type of Camunda 8, external topic, or one for Java code
    /// (`class:…`, `delegate:…`, `expression:…`).
    pub job_type: Text,
    /// How often the job is tried in all. `None` means 3.
    pub attempts_max: Option<Text>,
    /// True if the job never runs at the same time as another exclusive job of its instance. This
    /// is the default for `async`.
    pub exclusive: bool,
    /// True if the call to its endpoint succeeds or fails together with the task before it.
    pub is_synchronous: bool,
    /// Constant headers for the worker, in document order.
    pub headers: Vec<(String, String)>,
    /// The variable that takes the worker's variable `result` (`resultVariable` of the Java
    /// engines).
    pub result: Option<String>,
}

/// A business rule task whose decision the engine evaluates.
#[derive(Debug, Clone, PartialEq)]
pub struct BusinessRule {
    /// Id of the decision.
    pub decision: Text,
    /// Its version.
    pub binding: Binding,
    /// The variable that takes the result.
    pub result: Option<String>,
    /// The form of the result.
    pub mapping: DecisionMapping,
    /// The variables of [`DecisionMapping::Variables`]. Only the decision names them, so an import leaves this empty.
    pub outputs: Vec<String>,
}

impl BusinessRule {
    /// The variables that take its results.
    pub fn results(&self) -> impl Iterator<Item = &str> {
        self.result.iter().chain(&self.outputs).map(String::as_str)
    }
}

/// The form of a decision's result (`mapDecisionResult` of Camunda 7).
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum DecisionMapping {
    /// As FEEL gives it.
    #[default]
    AsIs,
    /// The only value of the only rule.
    SingleEntry,
    /// The values of the only rule, by name.
    SingleResult,
    /// The only value of each rule.
    CollectEntries,
    /// The values of each rule, by name.
    ResultList,
    /// Each value of the only rule becomes a variable with its own name. `result` is not set.
    /// Flowable does this.
    Variables,
}

/// Which version of a definition or decision is called.
#[derive(Debug, Clone, PartialEq, Default)]
pub enum Binding {
    /// The newest version.
    #[default]
    Latest,
    /// The version that was deployed together with this definition.
    Deployment,
    /// The version with this number.
    Version(Text),
    /// The newest version with this tag.
    VersionTag(Text),
}

/// Mappings of a call that are marked `local`. They read and write the variables that only the call
/// has. Its input and output parameters use these variables.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct OwnMappings {
    /// True if the child gets all of the call's own variables: its inputs, and the item of its run.
    pub hands_over: bool,
    /// Variables for the child. They are computed from the call's own variables.
    pub inputs: Vec<Mapping>,
    /// True if all variables of the child become variables of the call.
    pub all_out: bool,
    /// Further variables of the call. They are computed from the child's variables.
    pub outputs: Vec<Mapping>,
}

/// A call activity.
#[derive(Debug, Clone, PartialEq)]
pub struct CallActivity {
    /// Key of the definition that is called.
    pub called: Text,
    /// Its version.
    pub binding: Binding,
    /// Business key of the child.
    pub business_key: Option<Text>,
    /// True if the child gets all variables that the call sees.
    pub all_in: bool,
    /// Further variables for the child.
    pub inputs: Vec<Mapping>,
    /// True if all variables of the child come back.
    pub all_out: bool,
    /// Further variables that come back. They are computed from the child's variables.
    pub outputs: Vec<Mapping>,
    /// Mappings from and to the call's own variables.
    pub own: OwnMappings,
}

/// The tools whose HTTP tasks the engine does itself.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum HttpDialect {
    /// The REST connector of Camunda 8.
    Camunda8,
    /// The `http-connector` of Camunda 7.
    Camunda7,
    /// The HTTP task of Flowable.
    Flowable,
}

impl HttpDialect {
    /// The tool whose HTTP tasks have this job type.
    #[must_use]
    pub fn of(job_type: &str) -> Option<Self> {
        match job_type {
            "io.camunda:http-json:1" => Some(Self::Camunda8),
            "connector:http-connector" => Some(Self::Camunda7),
            "type:http" => Some(Self::Flowable),
            _ => None,
        }
    }
}
