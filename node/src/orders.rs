//! Carries out orders while this node leads partition 0.
//!
//! It does a portion of each open order in turn, and then records the results. The request id of an item
//! follows from the order. So if the next leader does a portion again, nothing happens twice.

use std::sync::Arc;
use std::time::Duration;

use actors::request::{AnswerBody, Ask, Failure};
use engine::{Key, Order, OrderChange, OrderItem, PORTION_ITEMS, Reply, View};
use futures::future::join_all;
use raft_store::OrderRow;
use uuid::Uuid;

use crate::api::error::ApiError;
use crate::reads::unreadable;
use crate::router::Router;

/// Longest pause between two looks at the orders.
const PAUSE: Duration = Duration::from_secs(1);
/// Most bytes of the message of an item.
const MESSAGE_BYTES_MAX: usize = 1_000;

/// Works for ever.
pub(crate) async fn run(router: Arc<Router>) {
    let group = &router.groups[0];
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
    let items = router.groups[0].reader.order_portion(row.id, number).map_err(unreadable)?;
    let results = items.into_iter().map(async |OrderItem { key, .. }| {
        let answer = router.ask(ask(&row.order, Some(row.id), key)).await;
        result(key, answer.map(|(_, it)| it.body).map_err(Failure::into))
    });
    let results = join_all(results).await.into_iter().collect::<Result<_, _>>()?;
    router.ask(Ask::Order(row.id, OrderChange::Done(number, results))).await?;
    Ok(())
}

/// The request for one item. An order without an id is a dry run.
pub(crate) fn ask(order: &Order, id: Option<Uuid>, item: Key) -> Ask {
    Ask::Command {
        instance: item.instance(),
        command: order.command(item, id.is_none()),
        request_id: id.map(|id| Uuid::new_v5(&id, &item.0.to_be_bytes())),
        view: View::Brief,
        ack_token: None,
    }
}

/// The result of an item, or the failure if the item has to be tried again.
pub(crate) fn result(
    key: Key,
    answer: Result<AnswerBody, ApiError>,
) -> Result<OrderItem, ApiError> {
    let (refusal, mut message) = match answer {
        Ok(AnswerBody::Reply(reply)) => (None, words(key, &reply)),
        Ok(_) => return Err(ApiError::internal("a command got no reply")),
        Err(error) if error.is_passing() => return Err(error),
        Err(error) => (Some(error.refusal().code.clone()), error.refusal().message.clone()),
    };
    message.truncate(message.floor_char_boundary(MESSAGE_BYTES_MAX));
    Ok(OrderItem { key, refusal, message })
}

/// Where an instance stands after its item.
fn words(item: Key, Reply { standing, warnings, .. }: &Reply) -> String {
    let stands = match &standing.outcome {
        Some(outcome) => format!("has ended with {}", outcome.code),
        None => format!("stands at {}", standing.nodes().join(", ")),
    };
    let incident = standing
        .incidents
        .last()
        .filter(|it| it.key > item)
        .map(|it| format!("has an incident at {}: {}", it.node, it.message));
    [stands]
        .into_iter()
        .chain(warnings.iter().map(|it| it.message.clone()))
        .chain(incident)
        .collect::<Vec<_>>()
        .join("; ")
}
