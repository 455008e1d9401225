//! Carries out orders while this node leads partition 0.
//!
//! It does a portion of each open order in turn, and then records the results. The request id of an item
//! follows from the order. So if the next leader does a portion again, nothing happens twice.

use std::sync::Arc;
use std::time::Duration;

use actors::request::{Ask, Failure};
use engine::{OrderChange, OrderItem, PORTION_ITEMS};
use futures::future::join_all;
use raft_store::OrderRow;

use crate::error::ApiError;
use crate::order_item::{ask, result};
use cluster::router::Router;
use reads::queries::unreadable;

/// Longest pause between two looks at the orders.
const PAUSE: Duration = Duration::from_secs(1);

/// Works for ever.
pub async fn run(router: Arc<Router>) {
    let group = &router.groups.first;
    loop {
        let changed = group.reader.order_changed();
        let orders = group.actors().and_then(|_| group.reader.orders().ok()).unwrap_or_default();
        for row in orders.iter().filter(|it| it.is_open()) {
            if let Err(error) = next_portion(&router, row).await {
                tracing::warn!(event = "order_waits", order = %row.id, error = error.refusal().message);
            }
        }
        let _looks_again = tokio::time::timeout(PAUSE, changed).await;
    }
}

async fn next_portion(router: &Arc<Router>, row: &OrderRow) -> Result<(), ApiError> {
    let number = row.tried / PORTION_ITEMS;
    let items = router.groups.first.reader.order_portion(row.id, number).map_err(unreadable)?;
    let results = items.into_iter().map(async |OrderItem { key, .. }| {
        let answer = router.ask(ask(&row.order, Some(row.id), key)).await;
        result(key, answer.map(|(_, it)| it.body).map_err(Failure::into))
    });
    let results = join_all(results).await.into_iter().collect::<Result<_, _>>()?;
    router.ask(Ask::Order(row.id, OrderChange::Done(number, results))).await?;
    Ok(())
}
