//! Orders, and their items in portions.

use engine::{Applied, Millis, Order, OrderChange, OrderItem, PORTION_ITEMS, Partition};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// Most orders that are carried out at a time.
pub const OPEN_ORDERS_MAX: usize = 16;
/// Most orders that are kept. The oldest one that has ended makes room.
const ORDERS_MAX: usize = 200;

/// An order and its progress.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct OrderRow {
    /// Its id.
    pub id: Uuid,
    /// What was ordered.
    pub order: Order,
    /// When it was placed.
    pub at: Millis,
    /// Number of its items.
    pub items: usize,
    /// Number of items that have a result. They are the first ones.
    pub tried: usize,
    /// Number of those that were refused.
    pub refused: usize,
    /// Number of items that will have a result. It is less than `items` if the order was cancelled.
    pub ends_at: usize,
}

impl OrderRow {
    /// True while it is carried out.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.tried < self.ends_at
    }
}

pub(crate) fn prefix(partition: Partition) -> RowKey {
    RowKey::new(partition, table::ORDER)
}

fn portion_key(partition: Partition, id: Uuid, number: usize) -> RowKey {
    RowKey::new(partition, table::ORDER_PORTION).uuid(id).number(number as u64)
}

/// All orders, newest first.
pub(crate) fn list(db: &Rows<'_>, partition: Partition) -> Result<Vec<OrderRow>> {
    let mut all: Vec<OrderRow> = super::all(db, &prefix(partition))?;
    all.sort_by_key(|it| std::cmp::Reverse(it.at));
    Ok(all)
}

/// An order.
pub(crate) fn find(db: &Rows<'_>, partition: Partition, id: Uuid) -> Result<Option<OrderRow>> {
    get(db, &prefix(partition).uuid(id))
}

/// A portion of an order. It is empty behind the last one.
pub(crate) fn portion(
    db: &Rows<'_>,
    partition: Partition,
    id: Uuid,
    number: usize,
) -> Result<Vec<OrderItem>> {
    Ok(get(db, &portion_key(partition, id, number))?.unwrap_or_default())
}

/// Applies a change. One that comes twice changes nothing, nor does an order for which there is no room.
pub(crate) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    id: Uuid,
    change: &OrderChange,
) -> Result<Applied> {
    let row = match (change, find(db, partition, id)?) {
        (OrderChange::Placed(order, at, keys), None) if make_room(db, partition)? => {
            for (number, keys) in keys.chunks(PORTION_ITEMS).enumerate() {
                let items: Vec<_> = keys
                    .iter()
                    .map(|key| OrderItem { key: *key, refusal: None, message: String::new() })
                    .collect();
                db.put(portion_key(partition, id, number), codec::encode(&items));
            }
            OrderRow {
                id,
                order: order.as_ref().clone(),
                at: *at,
                items: keys.len(),
                tried: 0,
                refused: 0,
                ends_at: keys.len(),
            }
        }
        (OrderChange::Done(number, items), Some(row)) if number * PORTION_ITEMS == row.tried => {
            db.put(portion_key(partition, id, *number), codec::encode(items));
            let refused = row.refused + items.iter().filter(|it| it.refusal.is_some()).count();
            OrderRow { tried: row.tried + items.len(), refused, ..row }
        }
        (OrderChange::Cancelled, Some(row)) => {
            OrderRow { ends_at: row.ends_at.min(row.tried + PORTION_ITEMS), ..row }
        }
        _ => return Ok(Applied::Stale { revision: 0 }),
    };
    db.put(prefix(partition).uuid(id), codec::encode(&row));
    Ok(Applied::Done { revision: 0 })
}

/// False if too many orders are open.
fn make_room(db: &mut Rows<'_>, partition: Partition) -> Result<bool> {
    let all = list(db, partition)?;
    if let Some(old) = all.iter().rfind(|it| all.len() >= ORDERS_MAX && !it.is_open()) {
        db.delete(prefix(partition).uuid(old.id));
        (0..old.items.div_ceil(PORTION_ITEMS))
            .for_each(|it| db.delete(portion_key(partition, old.id, it)));
    }
    Ok(all.iter().filter(|it| it.is_open()).count() < OPEN_ORDERS_MAX)
}
