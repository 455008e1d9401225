//! The instances in which a person did more than decide. The export of that person's data needs them.

use engine::{
    BackEvent, Event, InstanceEvent, ItemChange, ItemChanged, Key, Millis, NoteEvent, Partition,
    TaskEvent,
};

use super::newest::{self, ListPlace};
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// The key of the row for an event of an instance. A person has one row for each instance.
pub(crate) fn key(instance: Key, event: &Event) -> Option<RowKey> {
    let person = match event {
        Event::Note(NoteEvent::Commented(it)) => &it.by,
        Event::Note(NoteEvent::CopySent(it)) => it.by.as_ref()?,
        Event::Task(TaskEvent::ItemChanged(ItemChanged {
            change: ItemChange::Assigned(_) | ItemChange::Drafted(_),
            by,
            ..
        })) => by.as_ref()?,
        Event::Back(BackEvent::WentBack(it)) => &it.operator,
        Event::Instance(InstanceEvent::Finished(it)) => {
            it.conclusion.as_ref().filter(|it| it.reason.is_some())?.operator.as_ref()?
        }
        _ => return None,
    };
    Some(newest::row(table::REMARKS, person, ListPlace { at: Millis(0), key: instance, number: 0 }))
}

pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    person: &str,
    after: Option<ListPlace>,
    limit: usize,
) -> Result<Vec<ListPlace>> {
    let prefix = newest::prefix(partition, table::REMARKS, person);
    Ok(newest::list(db, &prefix, after, limit)?.into_iter().map(|it| it.0).collect())
}
