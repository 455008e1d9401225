//! Publishes the events of webhooks and brokers as messages.

use axum::extract::{DefaultBodyLimit, Path, Request};
use axum::http::StatusCode;
use endpoints::{CallFailed, InboundMessage, Received};
use futures::FutureExt;
use futures::future::join_all;
use tonic::Status;

use super::check::COMMAND_BYTES_MAX;
use super::error::Answered;
use super::methods::publish_message;
use super::rest::{self, problem::problem};
use super::{Api, ApiError};

/// The route of all webhooks.
pub(super) fn router(api: Api) -> axum::Router {
    let answer = async move |Path(name): Path<String>, request: Request| {
        webhook(api, &name, request)
            .await
            .map_err(|status| problem(&status, format!("/inbound/{name}")))
    };
    axum::Router::new().route(
        "/inbound/{name}",
        axum::routing::post(answer).layer(DefaultBodyLimit::max(COMMAND_BYTES_MAX)),
    )
}

async fn webhook(api: Api, name: &str, request: Request) -> Result<StatusCode, Status> {
    let (headers, body) =
        (request.headers().clone(), rest::bytes(request, COMMAND_BYTES_MAX).await?);
    let signed =
        api.inbound.get(name).and_then(|source| Some((source, source.verify(&headers, &body)?)));
    let hint = "there is no such webhook, or the signature is wrong or older than five minutes; send webhook-id, webhook-timestamp and webhook-signature";
    let (source, id) = signed.ok_or_else(|| ApiError::new("NOT_AUTHORIZED", hint))?;
    let message = source.message(Some(id), &body).map_err(ApiError::invalid)?;
    if publish(api.clone(), message).await? == Received::Conflict {
        source.log_conflict(Some(id));
    }
    Ok(StatusCode::NO_CONTENT)
}

async fn publish(api: Api, message: InboundMessage) -> Answered<Received> {
    let bytes = message.variables_json.len();
    if bytes > COMMAND_BYTES_MAX {
        return Err(ApiError::too_large("the event", bytes, COMMAND_BYTES_MAX));
    }
    match publish_message(api, message).await {
        Err(error) if error.refusal().code == "IDEMPOTENCY_CONFLICT" => Ok(Received::Conflict),
        published => published.map(|_| Received::Published),
    }
}

/// Reads all brokers for ever.
pub async fn consume(mut api: Api) {
    let _stopped = api.ready.wait_for(|is_ready| *is_ready).await.is_err();
    let sources = api.inbound.clone();
    let failed = |error: ApiError| match error.refusal() {
        it if error.is_passing() || it.code == "MAILBOX_FULL" => CallFailed::once(&it.message),
        it => CallFailed::for_good(&it.message),
    };
    let receive =
        move |message| publish(api.clone(), message).map(move |it| it.map_err(failed)).boxed();
    join_all(sources.values().map(|it| it.consume(&receive))).await;
}
