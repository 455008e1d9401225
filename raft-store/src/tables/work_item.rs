//! Open tasks by the people who may see them: the assignee, or the candidates of an unclaimed task.

use bpmn::ElementIndex;
use bytes::Bytes;
use engine::{
    EqualVoters, Instance, ItemState, Key, LocalId, Millis, Partition, REJECT, Task, TaskData,
    TaskOrigin,
};
use serde::{Deserialize, Serialize};

use super::card::{About, Card};
use super::catalogue;
use crate::codec::{self, CodecError};
use crate::keys::{RowKey, table};

/// Lists show the votes of a task with at most this many work items. Each vote changes the rows of all.
pub(crate) const VOTING_ITEMS_MAX: usize = 20;
/// Most bytes of all rows of one work item. Above this the rows are empty, and a list reads the
/// instance. Otherwise each of a thousand candidates would get the names of all others.
const ROWS_BYTES_MAX: usize = 16 * 1024;

/// What a list shows of an open work item.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct ItemRow {
    /// When its task opened. It stands first, so that lists are merged without decoding the rest.
    pub opened_at: Millis,
    /// Its task.
    pub task: LocalId,
    /// Its instance.
    pub about: About,
    /// The node.
    pub element: ElementIndex,
    /// The name of the node, if the file computes it.
    pub name: Option<String>,
    /// Which visit of the node, from 1.
    pub visit: u32,
    /// Holder, due date and priority.
    pub data: TaskData,
    /// Why its task opened.
    pub origin: TaskOrigin,
    /// Work items of its task that are decided, that of these are rejects, and that are not decided yet.
    pub votes: Option<[u32; 3]>,
    /// The voters of its task, if it shows votes and they are alike.
    pub voters: Option<EqualVoters>,
    /// Person who delegated it.
    pub delegated_by: Option<String>,
    /// Person who was meant to have it.
    pub substituted_from: Option<String>,
    /// Participant who added it.
    pub added_by: Option<String>,
    /// True if its holder saved a draft.
    pub has_draft: bool,
    /// When its holder first read it.
    pub read_at: Option<Millis>,
    /// When its holder was last reminded.
    pub reminded_at: Option<Millis>,
    /// True while its instance is suspended.
    pub suspended: bool,
    /// Why its node was not passed without a person, if it should have been.
    pub skip_failed: Option<String>,
}

impl ItemRow {
    /// The row of a work item. None unless somebody can act on it.
    #[must_use]
    pub fn of(instance: &Instance, item: LocalId) -> Option<Self> {
        let (id, item) = instance.item(item).filter(|(_, item)| item.is_open())?;
        let (activity, task) = (instance.activity(id)?, instance.task(id)?);
        let votes = votes(task);
        Some(Self {
            opened_at: activity.opened_at,
            task: id,
            about: About::of(instance),
            element: activity.element,
            name: activity.name.as_deref().map(str::to_owned),

            visit: activity.visit,
            data: item.data.clone(),
            origin: task.origin.clone(),
            votes,
            voters: votes.and_then(|_| EqualVoters::of(task)),
            delegated_by: item.duties.last().map(|duty| duty.owner.clone()),
            substituted_from: item.substituted_from.clone(),
            added_by: item.added.as_ref().map(|added| added.by.clone()),
            has_draft: item.draft.is_some(),
            read_at: item.read_at,
            reminded_at: item.reminded_at,
            suspended: instance.suspension().is_some(),
            skip_failed: activity.skip_failed.as_deref().map(str::to_owned),
        })
    }
}

fn votes(task: &Task) -> Option<[u32; 3]> {
    if !(2..=VOTING_ITEMS_MAX).contains(&task.items.len()) {
        return None;
    }
    let [mut decided, mut rejected, mut pending] = [0; 3];
    for item in task.items.values() {
        pending += u32::from(item.is_pending());
        if let ItemState::Decided { decision, .. } = &item.state {
            decided += 1;
            rejected += u32::from(decision.as_deref() == Some(REJECT));
        }
    }
    Some([decided, rejected, pending])
}

/// A work item in a list. Its row is decoded only if somebody looks at it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ListedItem {
    /// Its key.
    pub key: Key,
    /// When its task opened.
    pub opened_at: Millis,
    row: Bytes,
}

impl ListedItem {
    pub(crate) fn of(key: Key, row: Bytes) -> Result<Self, CodecError> {
        Ok(Self { key, opened_at: codec::decode_first(&row)?.0, row })
    }

    /// Decodes the row.
    ///
    /// # Errors
    /// If the row is damaged.
    pub fn row(&self) -> Result<ItemRow, CodecError> {
        codec::decode(&self.row)
    }
}

/// The person or group whose tasks to list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TasksOf<'a> {
    /// Tasks assigned to this person.
    Assignee(&'a str),
    /// Unclaimed tasks that this person may claim.
    CandidateUser(&'a str),
    /// Unclaimed tasks that members of this group may claim.
    CandidateGroup(&'a str),
    /// Unclaimed tasks without candidates. Everybody may claim them.
    Everybody,
}

pub(crate) fn prefix(partition: Partition, of: TasksOf<'_>) -> RowKey {
    let (table, name) = match of {
        TasksOf::Assignee(user) => (table::TASK_BY_ASSIGNEE, user),
        TasksOf::CandidateUser(user) => (table::TASK_BY_USER, user),
        TasksOf::CandidateGroup(group) => (table::TASK_BY_GROUP, group),
        TasksOf::Everybody => return RowKey::new(partition, table::TASK_FOR_ALL),
    };
    RowKey::new(partition, table).text(name)
}

/// Index rows of a work item.
pub(crate) fn rows(instance: &Instance, item: LocalId) -> Vec<(RowKey, Vec<u8>)> {
    let Some(row) = ItemRow::of(instance, item) else { return Vec::new() };
    let keys = keys(instance.key().with_local(item), &row.data);
    let mut value = codec::encode(&row);
    if keys.len() * value.len() > ROWS_BYTES_MAX {
        value.clear();
    }
    let card = Card::of_item(instance.key().with_local(item), row);
    keys.into_iter().map(|key| (key, value.clone())).chain(catalogue::rows(&card)).collect()
}

fn keys(task: Key, data: &TaskData) -> Vec<RowKey> {
    let partition = task.partition();
    if let Some(user) = &data.assignee {
        return vec![prefix(partition, TasksOf::Assignee(user)).key(task)];
    }
    if data.is_open_to_all() {
        return vec![prefix(partition, TasksOf::Everybody).key(task)];
    }
    let users = data.candidate_users.iter().map(|user| TasksOf::CandidateUser(user));
    let groups = data.candidate_groups.iter().map(|group| TasksOf::CandidateGroup(group));
    users.chain(groups).map(|of| prefix(partition, of).key(task)).collect()
}
