//! What has become of the rows in [`super::done`], so that a list of them reads no history.
//!
//! These rows are written from level 2 on. The work of a substitute has none, because only the history says
//! whether they acted for the absent person.

use engine::{BackEvent, DecisionsUndone, Event, Instance, Key, Millis, Undoer};
use serde::{Deserialize, Serialize};

use super::card::Card;
use super::newest::ListPlace;
use super::{catalogue, done, get, meta};
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::level::Level;
use crate::rows::{Rows, Then};

const FROM_LEVEL: Level = 2;

/// The row of a work item that a person decided or returned.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct Since {
    /// When its instance began. This leads to the card.
    started_at: Millis,
    /// The revision of the decision.
    revision: u64,
    undone: Option<Undoer>,
}

fn prefix(instance: Key) -> RowKey {
    RowKey::new(instance.partition(), table::DONE_SINCE).key(instance.instance())
}

fn key(place: ListPlace) -> RowKey {
    prefix(place.key).version(place.key.local().0).number(place.at.0)
}

/// Follows an event. `before` is the instance before it.
pub(crate) fn follow(db: &mut Rows<'_>, before: &Instance, event: &Event) -> Result<()> {
    let revision = before.revision() + 1;
    if let Event::Back(BackEvent::DecisionsUndone(told)) = event {
        return undo(db, before.key(), told, revision);
    }
    if let Some(place) = done::place(before.key(), event)
        && before.item(place.key.local()).is_some_and(|(_, it)| it.substituted_from.is_none())
        && meta::level(db, before.key().partition())? >= FROM_LEVEL
    {
        let row = Since { started_at: before.started_at(), revision, undone: None };
        db.put(key(place), codec::encode(&row));
    }
    Ok(())
}

fn undo(db: &mut Rows<'_>, instance: Key, told: &DecisionsUndone, revision: u64) -> Result<()> {
    for (key, row) in of_instance(db, instance)? {
        let undone = if told.undoes(row.revision) {
            let (operation, operator) = (told.operation, told.operator.clone());
            Some(Undoer { operation, operator, at: told.at, revision })
        } else if told.restores(row.revision) {
            None
        } else {
            continue;
        };
        db.put(key, codec::encode(&Since { undone, ..row }));
    }
    Ok(())
}

fn of_instance(db: &Rows<'_>, instance: Key) -> Result<Vec<(Vec<u8>, Since)>> {
    let (prefix, mut found) = (prefix(instance), Vec::new());
    db.scan(&prefix, prefix.bytes(), |key, value| {
        found.push((key.to_vec(), codec::decode(value)?));
        Ok(Then::GoOn)
    })?;
    Ok(found)
}

/// Removes the rows of an instance.
pub(crate) fn delete(db: &mut Rows<'_>, instance: Key) -> Result<()> {
    for (key, _) in of_instance(db, instance)? {
        db.delete(key);
    }
    Ok(())
}

/// The card of the instance of a place in a person's list, and how the decision was undone.
pub(crate) fn find(db: &Rows<'_>, place: ListPlace) -> Result<Option<(Card, Option<Undoer>)>> {
    let Some(row) = get::<Since>(db, &key(place))? else { return Ok(None) };
    let card = catalogue::of_instance(db, row.started_at, place.key.instance())?;
    Ok(card.map(|card| (card, row.undone)))
}
