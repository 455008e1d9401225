//! Queries that the APIs send to the router, and their results.
//!
//! These are plain serializable data, because a read may be forwarded to another node. Commands are
//! `actors::Ask` and `actors::Answer`. Nothing here knows gRPC, REST or the store.
//!
//! A query about one instance goes to the partition of its key. Definitions and the directory are
//! in every partition; the router uses partition 0. Lists of people and instances go to every
//! partition, and their pages are merged.

mod access;
mod kept;
mod process_draft;
mod lists;
mod preview;
mod report;
mod search;

use actors::request::Failure;
use engine::{Calendar, Department, Key, Partition, Person, Standing, Variables};
use proto::v1;
use raft_store::ListedItem;
use serde::{Deserialize, Serialize};

pub use self::access::*;
pub use self::kept::*;
pub use self::lists::*;
pub use self::preview::*;
pub use self::process_draft::*;
pub use self::report::*;
pub use self::search::*;

/// A query, and how fresh its answer must be.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Read {
    /// The query.
    pub query: Query,
    /// How fresh the state must be.
    pub freshness: Freshness,
}

/// How fresh the state must be for a read.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Freshness {
    /// Linearizable or stale.
    pub consistency: Consistency,
    /// Positions that the read must include. Positions of partitions that it does not use are
    /// ignored.
    pub at_least: Vec<(Partition, u64)>,
}

/// Consistency of a read.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize)]
pub enum Consistency {
    /// Sees everything that was acknowledged before the read began.
    #[default]
    Linearizable,
    /// Sees what the node that is asked has applied.
    Stale,
}

/// The kinds of queries. Each names the code of the refusal if there is no such thing.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Query {
    /// An instance, or `INSTANCE_NOT_FOUND`.
    Instance {
        /// Its key.
        instance: Key,
        /// Whether to return its process variables.
        with_variables: bool,
    },
    /// An open task, or `TASK_NOT_FOUND`.
    Task {
        /// Its key.
        task: Key,
        /// The person who asks, and gets their actions. The holder also gets the draft.
        user: Option<engine::Operator>,
    },
    /// The history of an instance, or `INSTANCE_NOT_FOUND`.
    Trace {
        /// The instance.
        instance: Key,
        /// Only facts with a greater sequence number.
        after: u64,
        /// Most entries to return.
        entries_max: u32,
    },
    /// The outgoing lines of a node, or `NODE_NOT_FOUND`.
    NodeLines {
        /// Where the node is.
        of: LinesOf,
        /// Node id.
        node: String,
        /// For a definition: the variables to evaluate the conditions with. Without them, nothing
        /// is evaluated. For an instance: variables that replace its own. Its conditions are always
        /// evaluated.
        variables: Option<Variables>,
    },
    /// A version of a definition, or `DEFINITION_NOT_FOUND`.
    Definition {
        /// The version.
        which: DefinitionName,
        /// Whether to return the file.
        with_file: bool,
    },
    /// Definitions: the newest version of every key by key, or all versions of one, newest first.
    Definitions {
        /// Return all versions of this key. If none, the newest version of every key.
        key: Option<String>,
        /// The last definition of the previous page.
        after: Option<(String, u32)>,
        /// Most definitions to return.
        definitions_max: u32,
    },
    /// A version of a decision, or `DECISION_NOT_FOUND`.
    Decision {
        /// Its id.
        id: String,
        /// Version. None means the newest.
        version: Option<u32>,
    },
    /// Decisions: the newest version of every one, or all versions of one, newest first.
    Decisions {
        /// Return all versions of this decision. If none, the newest version of each.
        id: Option<String>,
        /// The last decision of the previous page.
        after: Option<(String, u32)>,
        /// Most decisions to return.
        decisions_max: u32,
    },
    /// The result of a decision, or `DECISION_NOT_FOUND`.
    Evaluate {
        /// Its id or name.
        id: String,
        /// Version. None means the newest.
        version: Option<u32>,
        /// Variables that it reads.
        variables: Variables,
    },
    /// The way that a new instance would take, or `DEFINITION_NOT_FOUND`.
    Preview(Box<Preview>),
    /// The form that a signature on an open task is bound to, or `TASK_NOT_FOUND`.
    Form {
        /// Its key.
        task: Key,
        /// Person who signs.
        user: String,
        /// The decision.
        decision: Option<String>,
        /// Variables that are set with the decision.
        variables: Variables,
    },
    /// The state of the nodes and lines of an instance, or `INSTANCE_NOT_FOUND`.
    Graph {
        /// The instance.
        instance: Key,
    },
    /// Nodes that an open work item may be returned to, or `TASK_NOT_FOUND`.
    Returnable {
        /// Its key.
        item: Key,
    },
    /// Decisions of an instance that would be different now, or `INSTANCE_NOT_FOUND`.
    RouteCheck {
        /// The instance.
        instance: Key,
        /// Variables that replace its own.
        variables: Variables,
    },
    /// Open tasks of a person.
    Inbox(InboxQuery),
    /// Counts of a person's open work.
    Counts(CountsQuery),
    /// What a person decided or returned, newest first.
    Done(PersonQuery),
    /// Copies that a person got, newest first. If the flag is set, only unread ones.
    Copies(PersonQuery, bool),
    /// Running instances whose start is not acknowledged, oldest first.
    Unacknowledged(Page),
    /// The changes of a partition, in the order of its log.
    Feed(FeedQuery),
    /// Instances, tasks, jobs, incidents or dispatches.
    Search(Box<Search>),
    /// Groups of incidents.
    IncidentGroups(Box<Search>),
    /// Numbers of instances, by version.
    VersionCounts(Box<Search>),
    /// The work of people in these instances of a definition.
    Report(String, Vec<Key>),
    /// An order, or `ORDER_NOT_FOUND`.
    Order(OrderQuery),
    /// All orders.
    Orders,
    /// Those of a page of definitions that a person may start. The page begins after this definition.
    Startable(engine::Operator, Option<(String, u32)>, u32),
    /// Who may start a definition. If the flag is set, the members of groups too.
    Starters(DefinitionName, bool),
    /// A dispatch, or `DISPATCH_NOT_FOUND`.
    Dispatch(Key),
    /// The handlers that the API has set for a definition key. Those for all have the empty key.
    Handlers(String),
    /// Nodes and partitions, as the node that receives the query sees them.
    Status,
    /// People and departments.
    Directory(DirectoryQuery),
    /// Something about access that partition 0 has.
    Access(AccessQuery),
    /// Uploads or preferences, which partition 0 has.
    Kept(KeptQuery),
    /// The drafts of processes, which partition 0 has.
    ProcessDrafts(DraftQuery),
    /// The digests of the uploads that an instance names.
    NamedUploads {
        /// The instance.
        instance: Key,
        /// The person whose drafts count.
        user: String,
        /// What the person sees, if that is not everything.
        limit: Option<Box<Sight>>,
    },
    /// What a person has to do with an instance. Without a person, only what the instance is.
    Sight(Key, Option<engine::Operator>),
    /// Whether an instance may be removed, while these people have a hold.
    Removal(Key, Vec<String>),
    /// The instances in which a person did more than decide.
    Remarks(PersonQuery),
    /// Whether the partition of an instance has the first reply to a request id.
    IsAnswered(Key, uuid::Uuid),
    /// Something about files that are not deployed, or `DEFINITION_NOT_FOUND`.
    Trial(Box<TrialQuery>),
}

/// Queries about the directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DirectoryQuery {
    /// A person, or `PERSON_NOT_FOUND`.
    Person(String),
    /// A department, or `DEPARTMENT_NOT_FOUND`.
    Department(String),
    /// Departments by id, then people by id.
    List {
        /// The last entry of the previous page.
        after: Option<EntryName>,
        /// Most entries to return.
        entries_max: u32,
    },
}

/// Names an entry of the directory.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum EntryName {
    /// A department, by its id.
    Department(String),
    /// A person, by the id.
    Person(String),
}

/// Where the node is whose lines are returned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum LinesOf {
    /// In a version of a definition. Without a version, the newest.
    Definition {
        /// Definition key.
        key: String,
        /// Version.
        version: Option<u32>,
    },
    /// In the version that an instance is pinned to.
    Instance(Key),
}

/// How a version of a definition is named.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum DefinitionName {
    /// By its key. Without a version, the newest.
    Key {
        /// Definition key.
        key: String,
        /// Version.
        version: Option<u32>,
    },
    /// The version that an instance is pinned to, or `INSTANCE_NOT_FOUND`.
    OfInstance(Key),
}

/// A page of a list that is spread over partitions. Each partition lists its items in the order of
/// their keys, which is the order in which the instances were created. The pages of the partitions
/// are merged by creation time, oldest first.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Page {
    /// Most items to return, at least 1.
    pub items_max: u32,
    /// Keys to continue after, at most one per partition. Each key belongs to its own partition.
    pub after: Vec<Key>,
}

impl Page {
    /// The key after which a partition continues.
    #[must_use]
    pub fn after(&self, partition: Partition) -> Option<Key> {
        self.after.iter().copied().find(|key| key.partition() == partition)
    }
}

/// A refusal that is not about an instance.
pub(crate) fn rejected(code: &str, message: String, retryable: bool) -> Failure {
    let (code, correctable, standing, remedy) = (code.to_owned(), false, None, None);
    Failure::Rejected { code, message, retryable, correctable, standing, remedy }
}

/// The answer to a query.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ReadAnswer {
    /// The log positions at which it is true, one per partition that was read. None for the status
    /// of the cluster.
    pub positions: Vec<(Partition, u64)>,
    /// The result.
    pub found: Found,
}

/// The results, one kind for each [`Query`]. Most are replies of the API, whose position is not set
/// yet.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Found {
    /// An instance.
    Instance(Box<InstanceView>),
    /// An open task with its form.
    Task(Box<v1::GetTaskReply>),
    /// The form that a signature is bound to.
    Form(v1::GetFormReply),
    /// Entries of a trace, oldest first, and whether there are more.
    Trace(Vec<v1::TraceEntry>, bool),
    /// Lines.
    NodeLines(v1::NodeLinesReply),
    /// A definition or decision, with its file and the fields of its form if requested.
    Definition(v1::Definition, Option<Vec<u8>>, Vec<v1::FormField>),
    /// The way of a start.
    Way(Box<engine::Way>),
    /// Definitions or decisions, and whether there are more. A decision has its id as the key.
    Definitions(Vec<v1::Definition>, bool),
    /// The result of a decision.
    Evaluated(v1::EvaluateDecisionReply),
    /// An instance on its diagram.
    Graph(engine::Graph),
    /// Nodes that a work item may be returned to.
    Returnable(v1::GetReturnableReply),
    /// Decisions that would be different now.
    RouteCheck(v1::CheckRouteReply),
    /// One partition's part of [`Found::Inbox`]. Only the rows that come into the page are decoded.
    InboxRows(Paged<ListedItem>),
    /// One partition's part of [`Found::Sorted`].
    SortedRows(Ranked<ListedItem>),
    /// Tasks in the order of creation.
    Inbox(Paged<v1::Task>),
    /// Tasks in another order.
    Sorted(Ranked<v1::Task>),
    /// Counts of a person's open work.
    Counts(CountsView),
    /// Work items that a person decided or returned.
    Done(Ranked<v1::DoneItem>),
    /// Copies.
    Copies(Ranked<v1::CopyItem>),
    /// Changes of a partition.
    Feed(v1::FeedPage),
    /// What a search has found.
    Hits(Ranked<Hit>),
    /// Groups of incidents.
    IncidentGroups(v1::GroupIncidentsReply),
    /// Numbers of instances.
    VersionCounts(VersionCounts),
    /// The work of people.
    Report(Report),
    /// An order, the digest of its request, and the number of the item after its page.
    Order(Box<v1::OrderReply>, engine::Digest, Option<usize>),
    /// Orders.
    Orders(Vec<v1::Order>),
    /// Definitions that a person may start, and the last one that was looked at if there are more.
    Startable(Vec<v1::Startable>, Option<v1::Definition>),
    /// Who may start a definition.
    Starters(v1::GetStartersReply),
    /// Instances.
    Instances(Paged<v1::InstanceSummary>),
    /// A dispatch with its request.
    Dispatch(Box<v1::GetDispatchReply>),
    /// Handlers.
    Handlers(Vec<bpmn::Handler>),
    /// The cluster.
    Status(v1::GetStatusReply),
    /// Entries of the directory.
    Directory(Box<DirectoryView>),
    /// For [`AccessQuery::Revision`].
    Revision(u64),
    /// For [`AccessQuery::Rows`].
    Rows(Vec<(String, Vec<u8>)>),
    /// For [`AccessQuery::Audit`].
    Audit(Vec<v1::AuditEntry>),
    /// An upload, if there is one.
    Upload(Option<engine::Upload>),
    /// Uploads.
    Uploads(Vec<engine::Upload>),
    /// Digests of uploads.
    Digests(std::collections::BTreeSet<String>),
    /// The bytes of a piece of an upload.
    Piece(Option<Vec<u8>>),
    /// Names and values of preferences.
    Preferences(Vec<(String, String)>),
    /// For [`DraftQuery::All`].
    ProcessDrafts(Vec<DraftState>),
    /// For [`DraftQuery::One`].
    ProcessDraft(Box<DraftState>),
    /// For [`DraftQuery::Versions`], oldest first.
    DraftVersions(Vec<engine::DraftVersion>),
    /// For [`DraftQuery::Content`].
    DraftContent(Option<Vec<u8>>),
    /// For [`DraftQuery::Publications`].
    Publications(Vec<engine::Publication>),
    /// For [`DraftQuery::Visit`].
    DraftVisitors(Vec<v1::DraftVisitor>),
    /// For [`AccessQuery::Groups`]. None for a person who is disabled or was removed.
    Groups(Option<Vec<String>>),
    /// For [`Query::Sight`]. None if there is no such instance.
    Sight(Option<Box<Sight>>),
    /// For [`Query::Removal`]: what to remove, or why it has to stay.
    Removal(Result<engine::Finished, String>),
    /// For [`Query::Remarks`].
    Remarks(Ranked<()>),
    /// For [`Query::IsAnswered`].
    IsAnswered(bool),
    /// For [`AccessQuery::Effect`]: the removed people who come back, and JSON for the audit.
    Effect((std::collections::BTreeSet<String>, String)),
    /// For [`Question::People`].
    Checked(Box<v1::CheckFilesReply>),
    /// For [`Question::Trial`], with the number and the refusal of a move that was refused.
    Trial(Box<engine::Trial>, Option<Box<(u32, Failure)>>),
    /// For [`Question::Cases`].
    Cases(Vec<engine::CaseResult>),
}

/// Entries of the directory.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct DirectoryView {
    /// Revision of the directory.
    pub revision: u64,
    /// Departments by id.
    pub departments: Vec<(String, Department)>,
    /// People by id.
    pub people: Vec<(String, Person)>,
    /// The working days. Only lists have them.
    pub calendar: Option<Calendar>,
    /// Whether there are more.
    pub more: bool,
}

impl DirectoryView {
    /// The last entry. The next page starts after it.
    #[must_use]
    pub fn last(&self) -> Option<EntryName> {
        let person = self.people.last().map(|(id, _)| EntryName::Person(id.clone()));
        let department =
            || self.departments.last().map(|(id, _)| EntryName::Department(id.clone()));
        person.or_else(department)
    }
}

/// A page of a list that is spread over partitions.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Paged<T> {
    /// The items.
    pub items: Vec<T>,
    /// The `after` of the next page, if there are more items. In the part of one partition, this is
    /// the last key that was looked at, even if it gave no item.
    pub next: Option<Vec<Key>>,
}

/// An instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceView {
    /// Its state.
    pub standing: Standing,
    /// Its title.
    pub title: Option<String>,
    /// Process variables, if requested.
    pub variables: Option<Variables>,
}
