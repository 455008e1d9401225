//! Dispatches with their requests, the lists of those that are open or can be called, and starts that
//! wait for pre-events.

use bpmn::Receiver;
use engine::{Dispatch, DispatchEvent, DispatchLane, Event, Instance, Key, LocalId, Partition};
use uuid::Uuid;

use super::card::Card;
use super::due::{self, DueKind};
use super::{catalogue, get, job_offer, page};
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::{Rows, Then};

fn row(table: u8, key: Key) -> RowKey {
    RowKey::new(key.partition(), table).key(key)
}

fn of_lane(partition: Partition, lane: &DispatchLane) -> RowKey {
    let kind =
        u32::from(lane.is_urgent) + 2 * u32::from(matches!(lane.receiver, Receiver::Host(_)));
    RowKey::new(partition, table::DISPATCH_CALLING).text(lane.receiver.name()).version(kind)
}

/// Writes what a fact makes of a dispatch. `instance` is as it was before the fact.
pub(crate) fn put(db: &mut Rows<'_>, instance: &Instance, event: &Event) {
    let at = |table, id| row(table, instance.key().with_local(id));
    match event {
        Event::Dispatch(DispatchEvent::Opened(it)) => {
            db.put(at(table::DISPATCH, it.id), codec::encode(&it.dispatch));
            db.put(at(table::DISPATCH_REQUEST, it.id), codec::encode(&it.request));
        }
        Event::Dispatch(DispatchEvent::Changed(it)) => {
            let (progress, before) = (it.progress.clone(), instance.dispatches()[&it.id].as_ref());
            db.put(
                at(table::DISPATCH, it.id),
                codec::encode(&Dispatch { progress, ..before.clone() }),
            );
        }
        _ => {}
    }
}

/// Removes the dispatch that a fact has opened.
pub(crate) fn delete(db: &mut Rows<'_>, instance: Key, event: &Event) {
    if let Event::Dispatch(DispatchEvent::Opened(it)) = event {
        db.delete(row(table::DISPATCH, instance.with_local(it.id)));
        db.delete(row(table::DISPATCH_REQUEST, instance.with_local(it.id)));
    }
}

/// The index rows of a dispatch. A closed one has none.
pub(crate) fn index_rows(instance: &Instance, id: LocalId) -> Vec<(RowKey, Vec<u8>)> {
    let Some(dispatch) = instance.dispatches().get(&id) else { return Vec::new() };
    let key = instance.key().with_local(id);
    let mut rows = catalogue::rows(&Card::of_dispatch(instance, key, dispatch));
    rows.extend(dispatch.progress.until.map(|at| due::row(key, at, DueKind::Timer)));
    rows.extend(instance.calling(id).map(Dispatch::lane).map(|lane| match &lane.receiver {
        Receiver::Worker(job_type) => (job_offer::row(key, job_type, 0), Vec::new()),
        _ => (of_lane(key.partition(), &lane).key(key), codec::encode(&lane)),
    }));
    rows
}

/// A dispatch.
pub(crate) fn find(db: &Rows<'_>, key: Key) -> Result<Option<Dispatch>> {
    get(db, &row(table::DISPATCH, key))
}

/// The request of a dispatch.
pub(crate) fn request(db: &Rows<'_>, key: Key) -> Result<Option<String>> {
    get(db, &row(table::DISPATCH_REQUEST, key))
}

/// The cards of all dispatches of an instance, closed ones too.
pub(crate) fn cards(db: &Rows<'_>, instance: &Instance) -> Result<Vec<Card>> {
    let (of, mut cards) = (instance.key(), Vec::new());
    db.scan(
        &RowKey::new(of.partition(), table::DISPATCH),
        row(table::DISPATCH, of).bytes(),
        |key, value| {
            let key = Key(crate::keys::last_number(key, "a dispatch")?);
            if key.instance() != of {
                return Ok(Then::Stop);
            }
            cards.push(Card::of_dispatch(instance, key, &codec::decode(value)?));
            Ok(Then::GoOn)
        },
    )?;
    Ok(cards)
}

/// The first dispatches of every lane that can be called.
pub(crate) fn calling(
    db: &Rows<'_>,
    partition: Partition,
    limit: usize,
) -> Result<Vec<(DispatchLane, Vec<Key>)>> {
    let all = RowKey::new(partition, table::DISPATCH_CALLING);
    let (mut from, mut lanes) = (all.clone(), Vec::new());
    while let Some(lane) =
        super::list(db, &all, &from, 1, |_, lane| Ok(codec::decode(lane)?))?.pop()
    {
        let prefix = of_lane(partition, &lane);
        lanes.push((lane, page(db, &prefix, None, limit)?.keys));
        from = prefix.number(u64::MAX);
    }
    Ok(lanes)
}

/// The row of an instance whose start is only proposed.
pub(crate) fn proposal_row(instance: &Instance) -> Option<(RowKey, Vec<u8>)> {
    let row = RowKey::new(instance.key().partition(), table::PROPOSAL).uuid(instance.proposal()?);
    Some((row, codec::encode(&instance.key())))
}

/// The instance of a proposed start.
pub(crate) fn proposed(db: &Rows<'_>, partition: Partition, proposal: Uuid) -> Result<Option<Key>> {
    get(db, &RowKey::new(partition, table::PROPOSAL).uuid(proposal))
}
