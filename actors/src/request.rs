//! Requests to a partition, and its answers. They are plain serializable data, because a request
//! may be forwarded to another node.

pub(crate) mod import;
mod refusal;

use engine::mailbox::Address;
use engine::{
    Absence, Command, Deploy, Digest, DirectoryChange, DirectoryEdit, Finished, Key, Millis,
    Partition, Reply, RequestMade, Tried, Variables, View, Way,
};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

pub use refusal::{Failure, Finding, Remedy};

/// A request to the leader of a partition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Ask {
    /// Start an instance.
    Start(Start),
    /// A command to an instance.
    Command {
        /// The instance.
        instance: Key,
        /// The command.
        command: Command,
        /// Id of the request, for repeats.
        request_id: Option<Uuid>,
        /// How much of the standing the caller reads.
        view: View,
        /// The token of a weak block that the person has read.
        ack_token: Option<String>,
        /// Who asks, if the command does not say all of that.
        made: Option<RequestMade>,
    },
    /// Remove a finished instance, unless it has changed since.
    Remove(Finished),
    /// Find out what would follow if everybody approved.
    Ahead {
        /// The instance.
        instance: Key,
        /// The completion to begin with. Without one, it begins after everything that is open.
        tried: Option<Box<Tried>>,
    },
    /// Lease jobs. Waits for jobs up to `wait_ms`.
    ActivateJobs(JobWish),
    /// Change the order with this id (partition 0 only).
    Order(Uuid, engine::OrderChange),
    /// Writes rows about access, or an entry of the audit.
    Access(engine::AccessChange),
    /// Changes uploads, preferences or the drafts of processes (partition 0 only).
    Kept(engine::KeptChange),
    /// Deploy files (partition 0 only).
    Deploy {
        /// Files: name and bytes.
        #[serde(with = "whole_files")]
        resources: Vec<(String, Vec<u8>)>,
        /// Only check the files, and store nothing.
        dry_run: bool,
    },
    /// Store a decision of partition 0.
    Install(Install),
    /// A request to the mailbox of the partition.
    Mail(MailAsk),
    /// Give a message to one instance. The instance must wait for it.
    CorrelateTo(CorrelateTo),
    /// Change the directory (partition 0 only).
    Directory(DirectoryAsk),
    /// Deploy the files of a publication that waits, and end it (partition 0 only).
    PublishDraft(Box<Publishing>, #[serde(with = "whole_files")] Vec<(String, Vec<u8>)>),
    /// Switch a process off or on (partition 0 only).
    Switch {
        /// Definition key.
        definition: String,
        /// True to refuse new starts.
        off: bool,
    },
    /// Draw the next request number of a series (partition 0 only).
    Number(engine::NumberSeries),
    /// A part of an import.
    Import(import::ImportAsk),
    /// A start that an earlier home of its name has sent on. The number says which of its homes this is.
    StartAt(usize, Start),
    /// A step in the growth of the cluster. One that comes too late is refused with `VERSION_CONFLICT`.
    Growth(engine::GrowthChange),
}

/// Encodes each file in one piece. Serde would go through it byte by byte.
mod whole_files {
    use serde::{Deserialize as _, Deserializer, Serializer};
    use serde_bytes::{ByteBuf, Bytes};

    type Files<T = Vec<u8>> = Vec<(String, T)>;

    pub(super) fn serialize<S: Serializer>(files: &Files, to: S) -> Result<S::Ok, S::Error> {
        to.collect_seq(files.iter().map(|(name, file)| (name, Bytes::new(file))))
    }

    pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<Files, D::Error> {
        let files = Files::<ByteBuf>::deserialize(from)?;
        Ok(files.into_iter().map(|(name, file)| (name, file.into_vec())).collect())
    }
}

/// A publication whose files may be deployed now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Publishing {
    /// Definition key.
    pub key: String,
    /// Id of the publication.
    pub id: Uuid,
    /// The people who have agreed.
    pub agreed_by: Vec<String>,
}

/// The jobs that a worker asks for.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct JobWish {
    /// Job type.
    pub job_type: String,
    /// Worker, for display.
    pub worker: String,
    /// Length of the lease.
    pub lease_ms: u64,
    /// Most jobs to lease.
    pub jobs_max: u32,
    /// How long to wait for the first job; 0 answers at once.
    pub wait_ms: u64,
    /// Names of the variables that it wants; all if empty.
    pub variables: Vec<String>,
    /// See [`engine::Lease::ticket`].
    pub ticket: u64,
}

/// A decision of partition 0 that every partition gets a copy of.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Install {
    /// Versions of definitions.
    Definitions(Deploy),
    /// A change of the directory. It must follow the change before it.
    Directory(DirectoryChange),
    /// The rules of the company, as a change of the directory.
    Rules(engine::RulesChange),
}

/// A requested change of the directory.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum DirectoryAsk {
    /// Add, change and remove people and departments.
    Edit(DirectoryEdit),
    /// Replace the notices that this person does not want.
    Mute(String, Vec<String>),
    /// Replace all absences of a person.
    SetAbsences {
        /// The person, who must be in the directory.
        person: String,
        /// The times.
        absences: Vec<Absence>,
    },
    /// Give everything that a person would get from now on to another person. If the same request
    /// comes again, nothing changes.
    Replace {
        /// The person, who must be in the directory.
        person: String,
        /// The person who gets it instead.
        by: String,
        /// Only in instances of this definition.
        definition: Option<String>,
    },
    /// Set the rule of the company with this id, or remove it.
    Rule(String, Option<bpmn::RequestRule>),
    /// An edit that was worked out from one revision, with rows about access. If the directory has changed since,
    /// nothing is done and the refusal is [`DirectoryAsk::OUTDATED`]. A repeat under the id of the rows succeeds.
    EditAt {
        /// The revision.
        revision: u64,
        /// The edit. The revision grows even if it is empty.
        edit: DirectoryEdit,
        /// What is written with it.
        rows: engine::AccessChange,
    },
}

impl DirectoryAsk {
    /// The code of an edit that came too late.
    pub const OUTDATED: &str = "VERSION_CONFLICT";
}

/// A request to the mailbox of a partition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum MailAsk {
    /// Accept a message. Goes to the home partition of the address.
    Publish(Publish),
    /// Give a message to exactly one receiver, and name the receiver. Goes to the home partition of
    /// the address.
    Correlate(Correlate),
    /// Add a subscription that waits. Goes to the home partition of the address.
    Subscribe {
        /// The address.
        at: Address,
        /// The subscription.
        subscription: Key,
        /// Key of its instance's definition.
        definition: String,
    },
    /// Remove a subscription. Goes to the home partition of the address.
    Unsubscribe {
        /// The address.
        at: Address,
        /// The subscription.
        subscription: Key,
    },
    /// Read or store the answer to a request for many instances. Goes to the partition of the
    /// request id.
    Answered {
        /// The request.
        id: Uuid,
        /// Digest of the request.
        digest: Digest,
        /// The answer to store, unless one is stored already. None if the stored answer is only
        /// read.
        reply: Option<Vec<u8>>,
    },
    /// Send a signal to the instances of this partition. Goes to every partition.
    Signal {
        /// Id of the signal. It is the same on every partition and for every repeat.
        id: Uuid,
        /// Name of the signal.
        name: String,
        /// Its variables.
        variables: Variables,
        /// The instance that threw it. It does not get the signal again.
        thrower: Option<Key>,
    },
    /// Take in a line of an import. Goes to this partition.
    Arrive(Partition, Box<import::MailArrival>),
}

/// A message for everything that waits for it.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Publish {
    /// The address.
    pub at: Address,
    /// The publisher's id. While this message is kept, another one with the same id is refused.
    pub message_id: Option<String>,
    /// Its variables.
    pub variables: Variables,
    /// How long it waits for receivers; 0 means not at all.
    pub time_to_live_ms: u64,
    /// Id of the request, for repeats.
    pub request_id: Option<Uuid>,
}

/// A message for one receiver, which must already wait.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Correlate {
    /// The address.
    pub at: Address,
    /// Its variables.
    pub variables: Variables,
    /// Id of the request, for repeats.
    pub request_id: Uuid,
}

/// A message for one instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct CorrelateTo {
    /// The instance.
    pub instance: Key,
    /// Name of the message.
    pub name: String,
    /// Correlation key. Without one, any key matches.
    pub key: Option<String>,
    /// Its variables.
    pub variables: Variables,
    /// Id of the request, for repeats.
    pub request_id: Uuid,
}

/// Namespace of the digests that spread addresses over the partitions. Never changes.
const ADDRESSES: Uuid = Uuid::from_u128(0x2b7e_1516_28ae_5d2a_9bf7_1588_09cf_4f3c);

/// The home of an address among the partitions that the cluster was founded with. It never changes.
#[must_use]
pub fn home_of(at: &Address, partitions: u16) -> Partition {
    let mut name = Vec::with_capacity(at.name.len() + at.key.len() + 1);
    name.extend_from_slice(at.name.as_bytes());
    name.push(0);
    name.extend_from_slice(at.key.as_bytes());
    let digest = Uuid::new_v5(&ADDRESSES, &name).as_u128();
    let number = digest % u128::from(partitions.max(1));
    Partition(u16::try_from(number).expect("the number of partitions is a u16"))
}

/// A request to start an instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Start {
    /// Definition key.
    pub definition: String,
    /// Version. None means the latest.
    pub version: Option<u32>,
    /// Business key. The same key and payload always give the same instance. Only an instance that
    /// was withdrawn, or whose start nobody acknowledged, makes room for another.
    pub business_key: Option<String>,
    /// User name of the person who starts it.
    pub initiator: Option<String>,
    /// The groups of that person. None if nobody checks who may start it, as for messages and timers.
    pub groups: Option<Vec<String>>,
    /// Variables to start with.
    pub variables: Variables,
    /// Id of the request, for repeats of starts without a business key.
    pub request_id: Option<Uuid>,
    /// The start event, receive task or event after a gateway to start at. None means the start
    /// event without a trigger.
    pub at: Option<String>,
    /// How much of the standing the caller reads.
    pub view: View,
    /// The token of a weak block that the person has read.
    pub ack_token: Option<String>,
    /// Who asks, if that is not the initiator.
    pub made: Option<RequestMade>,
    /// True if it may get the reply to an earlier start, but must start nothing.
    #[serde(default)]
    pub is_repeat: bool,
}

/// An answer, with the log position at which it is true.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Answer {
    /// Index in the partition's log. A read at this position sees the same.
    pub position: u64,
    /// The answer.
    pub body: AnswerBody,
    /// For a dry run: the account that would follow. A reply is a stored type, and has no place for it.
    #[serde(default)]
    pub account: Option<Box<Arrears>>,
}

impl Answer {
    /// An answer without an account.
    #[must_use]
    pub fn new(position: u64, body: AnswerBody) -> Self {
        Self { position, body, account: None }
    }
}

/// What readers are told about the account of an instance.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct Arrears {
    /// What it lacks before it may end as approved.
    pub owed: Vec<engine::Debt>,
    /// What has changed since approvals that still count.
    pub changes: Vec<engine::LateChange>,
    /// The checks of its rules that stop it, or else the newest.
    #[serde(default)]
    pub checks: Vec<engine::RulesChecked>,
    /// The waivers of its rules.
    #[serde(default)]
    pub waivers: Vec<engine::RuleWaived>,
}

impl Arrears {
    /// Most debts, and most changes, that are told.
    const ENTRIES_MAX: usize = 1_000;

    /// The account of an instance.
    #[must_use]
    pub fn of(
        model: &engine::Model,
        library: &dyn engine::Library,
        instance: &engine::Instance,
    ) -> Self {
        let mut owed = engine::owed(model, library, instance);
        let mut changes = engine::changes_after_approval(model, instance);
        owed.truncate(Self::ENTRIES_MAX);
        changes.truncate(Self::ENTRIES_MAX);
        let stops =
            instance.incidents().values().filter(|it| it.code == engine::IncidentCode::RuleBroken);
        let stops: Vec<&String> =
            stops.map(|it| &model.definition().element(it.element).id).collect();
        let mut checks: Vec<_> =
            instance.rule_checks().filter(|it| stops.contains(&&it.node)).cloned().collect();
        if stops.is_empty() {
            let has_passed =
                |it: &&engine::RulesChecked| !it.results.iter().any(|it| it.verdict.stops());
            checks.extend(instance.rule_checks().next_back().filter(has_passed).cloned());
        }
        let waivers = instance.rule_waivers().take(Self::ENTRIES_MAX).cloned().collect();
        Self { owed, changes, checks, waivers }
    }
}

/// The kinds of answers.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum AnswerBody {
    /// To a start or another command.
    Reply(Box<Reply>),
    /// To a request for what would follow.
    Ahead(Box<Way>),
    /// To a request for jobs. Empty if none came in time.
    Jobs(Vec<LeasedJob>),
    /// To a deployment: keys and versions, and whether each version is new.
    Deployed(Vec<Deployed>),
    /// To a removal: the instance is gone, or it has changed and stays.
    RemovalEnded,
    /// To an installation.
    Installed,
    /// To a request that the mailbox accepted and will carry out, and to the change of an order.
    Noted,
    /// To a message for exactly one receiver.
    Correlated(Correlated),
    /// To a request for many instances: the stored answer, if there is one.
    Answered(Option<Vec<u8>>),
    /// To a change of the directory, once every partition has it.
    Directory(DirectoryChanged),
    /// The request number that was drawn.
    Number(String),
    /// To the files of an import, in their order.
    Files(Vec<import::FileArrival>),
    /// To the families of an import, in their order.
    Families(Vec<import::FamilyArrival>),
    /// To what an import has brought to a mailbox.
    MailArrived {
        /// How many of its rows were not here before.
        new: u32,
        /// How many have no place here.
        left_out: u32,
    },
    /// To a start whose name is not known here, and belongs to a later home.
    NextHome {
        /// That partition.
        partition: Partition,
        /// The number for [`Ask::StartAt`].
        home: usize,
    },
}

/// The result of a change of the directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectoryChanged {
    /// Revision of the directory.
    pub revision: u64,
    /// Number of people and departments that are new or changed.
    pub written: u32,
    /// Number of people and departments that were removed.
    pub removed: u32,
    /// Number of people in the directory.
    pub people: u32,
    /// Number of departments in the directory.
    pub departments: u32,
    /// References to people and departments that are not in the directory, in words.
    pub notices: Vec<String>,
}

/// The receiver of a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Correlated {
    /// The instance.
    pub instance: Key,
    /// True if the message started it.
    pub started: bool,
}

/// A leased job.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct LeasedJob {
    /// Its key.
    pub key: Key,
    /// Type.
    pub job_type: String,
    /// Number of this attempt: send it back with the result.
    pub attempt: u32,
    /// Attempts left, this one included.
    pub attempts_left: u32,
    /// Worker that has it.
    pub worker: String,
    /// End of the lease.
    pub deadline: Millis,
    /// Variables as the job sees them.
    pub variables: Variables,
    /// Constant headers of the node.
    pub headers: Vec<(String, String)>,
    /// Node id.
    pub node: String,
    /// Definition key.
    pub definition: String,
    /// Definition version.
    pub version: u32,
    /// Business key of the instance.
    pub business_key: Option<String>,
    /// Same for every attempt of this visit. The worker passes it to the system that it calls.
    pub idempotency_key: Uuid,
    /// The moment of a listener, or the event of a handler. None for the node's own work.
    #[serde(default)]
    pub listens_to: Option<String>,
}

/// A deployed definition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Deployed {
    /// Definition key.
    pub key: String,
    /// Version.
    pub version: u32,
    /// Name.
    pub name: Option<String>,
    /// Name of the file that it was deployed in.
    pub resource: String,
    /// False if the same file was deployed before.
    pub created: bool,
    /// Findings that the deployer should know. Findings about a whole file are with its first
    /// definition.
    pub notices: Vec<Finding>,
}
