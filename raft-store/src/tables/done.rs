//! What each person has decided or returned. Rows are written together with the facts and never
//! changed, even if the flow goes back later.

use bpmn::ElementIndex;
use engine::{
    ClosedHow, DefinitionRef, Event, Instance, ItemChange, ItemChanged, Key, LocalId, Millis,
    Partition, TaskEvent,
};
use serde::{Deserialize, Serialize};

use super::newest::{self, ListPlace};
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// A work item that a person decided or returned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DoneRow {
    /// Pinned definition of its instance.
    pub definition: DefinitionRef,
    /// The node.
    pub element: ElementIndex,
    /// Name of the node, if the file computes it.
    pub name: Option<String>,
    /// Which visit of the node, from 1.
    pub visit: u32,
    /// Decision. None counts as approval.
    pub decision: Option<String>,
    /// True if the person returned the task.
    pub returned: bool,
}

/// What a person did, as an event says.
struct Fact<'a> {
    item: LocalId,
    person: &'a str,
    decision: Option<&'a str>,
    returned: bool,
    at: Millis,
}

fn fact(event: &Event) -> Option<Fact<'_>> {
    match event {
        Event::Task(TaskEvent::Decided(decided)) if decided.is_vote => Some(Fact {
            item: decided.task,
            person: decided.by.as_deref()?,
            decision: decided.decision.as_deref(),
            returned: false,
            at: decided.at,
        }),
        Event::Task(TaskEvent::ItemChanged(ItemChanged { item, change, by: Some(person), at })) => {
            let (decision, returned) = match change {
                ItemChange::Decided { decision, .. } => (decision.as_deref(), false),
                ItemChange::Closed(ClosedHow::Returned) => (None, true),
                _ => return None,
            };
            Some(Fact { item: *item, person, decision, returned, at: *at })
        }
        _ => None,
    }
}

/// The row for an event. `before` is the instance before the event.
pub(crate) fn row(before: &Instance, event: &Event) -> Option<(RowKey, Vec<u8>)> {
    let fact = fact(event)?;
    let (task, _) = before.item(fact.item)?;
    let activity = before.activity(task)?;
    let row = DoneRow {
        definition: before.definition().clone(),
        element: activity.element,
        name: activity.name.as_deref().map(str::to_owned),
        visit: activity.visit,
        decision: fact.decision.map(str::to_owned),
        returned: fact.returned,
    };
    Some((key(before.key(), event)?, codec::encode(&row)))
}

/// The key of the row for an event of an instance.
pub(crate) fn key(instance: Key, event: &Event) -> Option<RowKey> {
    Some(newest::row(table::DONE, fact(event)?.person, place(instance, event)?))
}

/// The place of that row in the list of its person.
pub(crate) fn place(instance: Key, event: &Event) -> Option<ListPlace> {
    fact(event).map(|it| ListPlace { at: it.at, key: instance.with_local(it.item), number: 0 })
}

/// What a person did, newest first.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    person: &str,
    after: Option<ListPlace>,
    limit: usize,
) -> Result<Vec<(ListPlace, DoneRow)>> {
    let prefix = newest::prefix(partition, table::DONE, person);
    let rows = newest::list(db, &prefix, after, limit)?;
    rows.into_iter().map(|(place, value)| Ok((place, codec::decode(&value)?))).collect()
}
