//! One item of an order: its request and its result. A dry run and the order itself share them.

use actors::request::{AnswerBody, Ask};
use engine::{Key, Order, OrderItem, Reply, Standing, Trouble, View};
use proto::v1;
use reads::convert;
use uuid::Uuid;

use super::error::ApiError;

/// Most bytes of the message of an item.
const MESSAGE_BYTES_MAX: usize = 1_000;

/// The request for one item. An order without an id is a dry run.
pub(crate) fn ask(order: &Order, id: Option<Uuid>, item: Key) -> Ask {
    Ask::Command {
        instance: item.instance(),
        command: order.command(item, id.is_none()),
        request_id: id.map(|id| Uuid::new_v5(&id, &item.0.to_be_bytes())),
        view: View::Brief,
        ack_token: None,
        made: order.made.clone(),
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

/// What a dry run says about an item.
pub(crate) fn foreseen(
    key: Key,
    answer: Result<AnswerBody, ApiError>,
) -> Result<v1::OrderResult, ApiError> {
    let mut seen = v1::OrderResult::default();
    if let Ok(AnswerBody::Reply(reply)) = &answer {
        let incident = raised(key, &reply.standing);
        seen.warnings = reply.warnings.iter().cloned().map(convert::warning).collect();
        seen.nodes = reply.standing.nodes().into_iter().map(str::to_owned).collect();
        seen.incident_code = incident.map(|it| it.code.clone());
        seen.incident_node = incident.map(|it| it.node.clone());
    }
    let v1::OrderResult { key, instance_key, state, refusal, message, .. } =
        convert::order_result(result(key, answer)?, "possible");
    Ok(v1::OrderResult { key, instance_key, state, refusal, message, ..seen })
}

/// The incident that an item leads to.
fn raised(item: Key, standing: &Standing) -> Option<&Trouble> {
    standing.incidents.last().filter(|it| it.key > item)
}

/// Where an instance stands after its item.
fn words(item: Key, Reply { standing, warnings, .. }: &Reply) -> String {
    let stands = match &standing.outcome {
        Some(outcome) => format!("has ended with {}", outcome.code),
        None if standing.nodes().is_empty() => "has no open node".to_owned(),
        None => format!("stands at {}", standing.nodes().join(", ")),
    };
    let incident =
        raised(item, standing).map(|it| format!("has an incident at {}: {}", it.node, it.message));
    [stands]
        .into_iter()
        .chain(warnings.iter().map(|it| it.message.clone()))
        .chain(incident)
        .collect::<Vec<_>>()
        .join("; ")
}
