//! Reads orders and their results.

use actors::request::Failure;
use engine::PORTION_ITEMS;
use proto::v1;
use raft_store::{OrderRow, StateReader};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::query::{Query, Subject, queries};
use super::{Answered, Reading, unreadable};
use crate::convert;

queries!(GetOrder, ListOrders);

/// An order with a page of its items.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct OrderPage {
    pub reply: v1::OrderReply,
    /// The digest of its request.
    pub digest: engine::Digest,
    /// The number of the item after the page.
    pub next: Option<usize>,
}

/// An order with a page of its items, or `ORDER_NOT_FOUND`.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct GetOrder {
    /// Its id.
    pub id: Uuid,
    /// Leaves out items that were not refused.
    pub only_refused: bool,
    /// Number of the first item.
    pub from: usize,
    /// Most items.
    pub items_max: usize,
}

impl Query for GetOrder {
    type Answer = OrderPage;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        one(on.reader, self)
    }
}

/// All orders.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListOrders {}

impl Query for ListOrders {
    type Answer = Vec<v1::Order>;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        Ok(on.reader.orders().map_err(unreadable)?.iter().map(view).collect())
    }
}

fn one(reader: &StateReader, query: &GetOrder) -> Answered<OrderPage> {
    let row = reader.order(query.id).map_err(unreadable)?.ok_or_else(|| Failure::NotFound {
        code: "ORDER_NOT_FOUND".into(),
        message: format!("there is no order {}; take an id from the list of orders", query.id),
    })?;
    let (mut results, mut at) = (Vec::new(), query.from);
    for number in query.from / PORTION_ITEMS..row.items.div_ceil(PORTION_ITEMS) {
        if results.len() == query.items_max {
            break;
        }
        for item in reader
            .order_portion(row.id, number)
            .map_err(unreadable)?
            .into_iter()
            .skip(at % PORTION_ITEMS)
        {
            if results.len() == query.items_max {
                break;
            }
            let state = match at {
                _ if at < row.tried => "done",
                _ if at < row.ends_at => "waiting",
                _ => "left_out",
            };
            results.extend(
                Some(convert::order_result(item, state))
                    .filter(|it| !query.only_refused || it.refusal.is_some()),
            );
            at += 1;
        }
    }
    let reply = v1::OrderReply { order: Some(view(&row)), results, ..Default::default() };
    Ok(OrderPage { reply, digest: row.order.digest, next: (at < row.items).then_some(at) })
}

fn view(row: &OrderRow) -> v1::Order {
    let state = match row {
        _ if row.is_open() => "running",
        _ if row.ends_at < row.items => "cancelled",
        _ => "done",
    };
    v1::Order {
        id: Some(row.id.to_string()),
        placed_at_ms: Some(convert::millis(row.at)),
        done: (row.tried - row.refused) as u32,
        refused: row.refused as u32,
        ..convert::order(&row.order, state, row.items)
    }
}
