//! The messages of release 65b7468. Those in which a field has changed, or which callers build, are
//! declared here; all others have only grown, and are today's.

#![allow(missing_docs, reason = "the fields are documented in the .proto files")]

use proto::v1;
pub use proto::v1::*;

use super::recast::Recast;

/// Which instances to list.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, PartialOrd, Ord, prost::Enumeration)]
#[repr(i32)]
pub enum InstanceStatus {
    Any = 0,
    Running = 1,
    Finished = 2,
}

impl InstanceStatus {
    const NAMES: [&str; 3] =
        ["INSTANCE_STATUS_ANY", "INSTANCE_STATUS_RUNNING", "INSTANCE_STATUS_FINISHED"];

    #[must_use]
    pub fn as_str_name(&self) -> &'static str {
        Self::NAMES[*self as usize]
    }

    #[must_use]
    pub fn from_str_name(name: &str) -> Option<Self> {
        [Self::Any, Self::Running, Self::Finished].into_iter().find(|it| it.as_str_name() == name)
    }
}

/// A message has its further traits, and each field its type, encoding and number. The value is that
/// of today's field of the same name, unless one stands behind `=`.
macro_rules! messages {
    (@value $today:ident $field:ident) => { $today.$field.recast() };
    (@value $today:ident $field:ident $value:expr) => { $value };
    (from $today:ident; $($name:ident: $($derive:ident)* {
        $($field:ident: $type:ty [$($encoding:tt)*] $number:tt $(= $value:expr)?,)*
    })*) => {$(
        #[derive(Clone, PartialEq, $($derive,)* prost::Message)]
        pub struct $name {
            $(#[prost($($encoding)*, tag = $number)] pub $field: $type,)*
        }

        impl Recast<$name> for v1::$name {
            fn recast(self) -> $name {
                let $today = self;
                $name { $($field: messages!(@value $today $field $($value)?),)* }
            }
        }

        impl Recast<Option<$name>> for Option<v1::$name> {
            fn recast(self) -> Option<$name> {
                self.map(Recast::recast)
            }
        }

        impl Recast<Vec<$name>> for Vec<v1::$name> {
            fn recast(self) -> Vec<$name> {
                self.into_iter().map(Recast::recast).collect()
            }
        }
    )*};
}

messages! {
    from today;
    Task: Eq Hash {
        key: i64 [int64] 1,
        instance_key: i64 [int64] 2,
        definition_key: String [string] 3,
        definition_version: u32 [uint32] 4,
        business_key: Option<String> [string, optional] 5,
        initiator: Option<String> [string, optional] 6,
        node: String [string] 7,
        name: Option<String> [string, optional] 8,
        visit: u32 [uint32] 9,
        opened_at_ms: i64 [int64] 10,
        assignee: Option<String> [string, optional] 11,
        candidate_users: Vec<String> [string, repeated] 12,
        candidate_groups: Vec<String> [string, repeated] 13,
        form_key: Option<String> [string, optional] 14,
        due_at_ms: Option<i64> [int64, optional] 15,
        priority: i32 [int32] 16,
        instance_version: u64 [uint64] 17 = today.instance_version.unwrap_or_default(),
        task_key: i64 [int64] 18,
        origin: String [string] 19,
        delegated_by: Option<String> [string, optional] 20,
        substituted_from: Option<String> [string, optional] 21,
        added_by: Option<String> [string, optional] 22,
        has_draft: bool [bool] 23,
        read_at_ms: Option<i64> [int64, optional] 24,
        reminded_at_ms: Option<i64> [int64, optional] 25,
        suspended: bool [bool] 26,
    }
    ListInboxReply: {
        tasks: Vec<Task> [message, repeated] 1,
        truncated: bool [bool] 2,
        next_cursor: Option<String> [string, optional] 3,
        sort_cut: bool [bool] 4,
        positions: Vec<Position> [message, repeated] 15,
    }
    Absence: Eq Hash {
        substitute: String [string] 1,
        from_ms: u64 [uint64] 2 = today.from_ms.try_into().unwrap_or_default(),
        until_ms: u64 [uint64] 3 = today.until_ms.try_into().unwrap_or_default(),
        definition_keys: Vec<String> [string, repeated] 4,
        keeps_access: bool [bool] 5,
    }
    Person: {
        id: String [string] 1,
        name: Option<String> [string, optional] 2,
        disabled: bool [bool] 3,
        groups: Vec<String> [string, repeated] 4,
        roles: Vec<String> [string, repeated] 5,
        posts: Vec<String> [string, repeated] 6,
        department: Option<String> [string, optional] 7,
        leader: Option<String> [string, optional] 8,
        title: Option<String> [string, optional] 9,
        absences: Vec<Absence> [message, repeated] 10,
    }
    GetPersonReply: {
        person: Option<Person> [message, optional] 1,
        revision: u64 [uint64] 2,
        position: Option<Position> [message, optional] 15,
    }
    ListDirectoryReply: {
        revision: u64 [uint64] 1,
        departments: Vec<Department> [message, repeated] 2,
        people: Vec<Person> [message, repeated] 3,
        truncated: bool [bool] 4,
        next_cursor: Option<String> [string, optional] 5,
        calendar: Option<Calendar> [message, optional] 6,
        position: Option<Position> [message, optional] 15,
    }
    NodeStatus: Eq Hash {
        node_id: u64 [uint64] 1,
        peer_addr: String [string] 2,
        reachable: Option<bool> [bool, optional] 3,
    }
    ReplicaStatus: Copy Eq Hash {
        node_id: u64 [uint64] 1,
        voter: bool [bool] 2,
        matched_index: Option<u64> [uint64, optional] 3 = today.applied_index,
        lag_entries: Option<u64> [uint64, optional] 4,
    }
    PartitionStatus: {
        partition: u32 [uint32] 1,
        leader: Option<u64> [uint64, optional] 2,
        term: u64 [uint64] 3,
        last_index: u64 [uint64] 4,
        applied_index: u64 [uint64] 5,
        replicas: Vec<ReplicaStatus> [message, repeated] 6,
    }
    GetStatusReply: {
        node_id: u64 [uint64] 1,
        version: String [string] 2,
        nodes: Vec<NodeStatus> [message, repeated] 3,
        partitions: Vec<PartitionStatus> [message, repeated] 4,
    }
    ItemResult: Eq Hash {
        code: String [string] 1,
        message: String [string] 2,
        retryable: bool [bool] 3,
        position: Option<Position> [message, optional] 4,
        instance_version: Option<u64> [uint64, optional] 5
            = today.position.and(today.standing).map(|it| it.version),
    }
    HandoverItem: Eq Hash {
        instance_key: i64 [int64] 1,
        task_keys: Vec<i64> [int64, repeated] 2,
        result: Option<ItemResult> [message, optional] 3,
    }
    HandoverReply: {
        items: Vec<HandoverItem> [message, repeated] 1,
        finished: bool [bool] 2,
        next_cursor: Option<String> [string, optional] 3,
    }
    BatchResult: Eq Hash {
        task_key: i64 [int64] 1,
        result: Option<ItemResult> [message, optional] 2,
    }
    BatchItem: Eq Hash {
        task_key: i64 [int64] 1,
        request_id: Option<String> [string, optional] 2,
        decision: Option<String> [string, optional] 3,
        opinion: Option<String> [string, optional] 4,
        variables_json: String [string] 5,
    }
}

impl Recast<Vec<v1::Absence>> for Vec<Absence> {
    fn recast(self) -> Vec<v1::Absence> {
        let time = |ms: u64| i64::try_from(ms).unwrap_or(i64::MAX);
        let today = |it: Absence| v1::Absence {
            substitute: it.substitute,
            from_ms: time(it.from_ms),
            until_ms: time(it.until_ms),
            definition_keys: it.definition_keys,
            keeps_access: it.keeps_access,
        };
        self.into_iter().map(today).collect()
    }
}

impl Recast<Vec<v1::BatchItem>> for Vec<BatchItem> {
    fn recast(self) -> Vec<v1::BatchItem> {
        let today = |it: BatchItem| v1::BatchItem {
            task_key: it.task_key,
            request_id: it.request_id,
            decision: it.decision,
            opinion: it.opinion,
            variables_json: it.variables_json,
            ..Default::default()
        };
        self.into_iter().map(today).collect()
    }
}
