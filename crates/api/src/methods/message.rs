//! `quorate.v1.MessageService`: messages and signals from outside.

use actors::request::{AnswerBody, Ask, Correlate, CorrelateTo, Correlated, MailAsk, Publish};
use engine::mailbox::Address;
use proto::v1;
use uuid::Uuid;

use super::{Answered, Methods};
use crate::{Api, check, reply};
use reads::convert;

/// Longest time to live of a message, in milliseconds: 30 days.
const TIME_TO_LIVE_MS_MAX: u64 = 30 * 24 * 60 * 60 * 1_000;

pub(super) fn methods(to: &mut Methods) {
    to.method(publish_message).method(correlate_message).method(broadcast_signal);
}

pub(crate) async fn publish_message(
    api: Api,
    request: v1::PublishMessageRequest,
) -> Answered<v1::PublishMessageReply> {
    let (field, found) = ("time_to_live_ms", request.time_to_live_ms);
    let ask = Ask::Mail(MailAsk::Publish(Publish {
        at: address(request.name, request.correlation_key)?,
        message_id: check::optional_id("message_id", request.message_id)?,
        variables: check::variables("variables", &request.variables_json)?,
        time_to_live_ms: check::number(field, found, 0, TIME_TO_LIVE_MS_MAX)?,
        request_id: check::request_id(request.request_id.as_deref())?,
    }));
    Ok(v1::PublishMessageReply { position: api.ask(ask).await?.0 })
}

async fn correlate_message(
    api: Api,
    request: v1::CorrelateMessageRequest,
) -> Answered<v1::CorrelateMessageReply> {
    let request_id = request_id(request.request_id.as_deref())?;
    let variables = check::variables("variables", &request.variables_json)?;
    let ask = match request.instance_key {
        Some(key) => Ask::CorrelateTo(CorrelateTo {
            instance: check::instance_key("instance_key", key)?,
            name: check::id("name", request.name)?,
            key: check::optional_text("correlation_key", request.correlation_key)?,
            variables,
            request_id,
        }),
        None => {
            let at = address(request.name, request.correlation_key)?;
            Ask::Mail(MailAsk::Correlate(Correlate { at, variables, request_id }))
        }
    };
    let (position, body) = api.ask(ask).await?;
    let Correlated { instance, started } = match body {
        AnswerBody::Correlated(correlated) => correlated,
        AnswerBody::Reply(reply) => {
            Correlated { instance: reply.standing.instance, started: false }
        }
        _ => return Err(reply::mismatch()),
    };
    Ok(v1::CorrelateMessageReply { position, instance_key: convert::key(instance), started })
}

async fn broadcast_signal(
    api: Api,
    request: v1::BroadcastSignalRequest,
) -> Answered<v1::BroadcastSignalReply> {
    let id = request_id(request.request_id.as_deref())?;
    let name = check::id("name", request.name)?;
    let variables = check::variables("variables", &request.variables_json)?;
    let ask = Ask::Mail(MailAsk::Signal { id, name, variables, thrower: None });
    Ok(v1::BroadcastSignalReply { position: api.ask(ask).await?.0 })
}

fn address(name: String, key: Option<String>) -> Answered<Address> {
    let name = check::id("name", name)?.into();
    let key = check::optional_id("correlation_key", key)?.unwrap_or_default().into();
    Ok(Address { name, key })
}

/// The id of the request. If the caller has none it gets a new one, so that repeats on the way to
/// the leader have an effect only once.
fn request_id(text: Option<&str>) -> Answered<Uuid> {
    Ok(check::request_id(text)?.unwrap_or_else(Uuid::now_v7))
}
