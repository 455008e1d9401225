//! gRPC: the service `quorate.handler.v1.EventHandler`. Its answer becomes the JSON that HTTP would bring.

use futures::future::BoxFuture;
use hyper::http::uri::PathAndQuery;
use proto::handler::{Answer, Event, HANDLE};
use serde_json::{Value, json};
use tonic::{Code, Request, Status};
use tonic_prost::ProstCodec;

use super::Protocol;
use super::http::Http;
use crate::event::CloudEvent;
use crate::gate::CallFailed;

pub(super) struct Grpc(pub(super) Http);

impl Grpc {
    async fn handle(&self, event: &CloudEvent) -> Result<String, CallFailed> {
        let Http { to, client, uri, .. } = &self.0;
        let mut request = Request::new(Event {
            id: event.id.to_string(),
            r#type: event.kind.clone(),
            source: event.source(),
            subject: event.subject.clone(),
            time: event.time.to_string(),
            data_json: event.data.clone(),
        });
        for (name, value) in self.0.headers(event, &event.data, true) {
            let value =
                value.parse().map_err(|_| CallFailed::for_good(format!("{name} is not ASCII")))?;
            request.metadata_mut().insert(name, value);
        }
        let grpc = tonic::client::Grpc::with_origin(client.clone(), uri.clone());
        let mut grpc = grpc.max_decoding_message_size(to.config.answer_bytes_max as usize);
        let answer = grpc
            .unary(
                request,
                PathAndQuery::from_static(HANDLE),
                ProstCodec::<Event, Answer>::default(),
            )
            .await;
        let answer = answer.map_err(|status| self.failed(&status))?.into_inner();
        let variables =
            answer.variables_json.as_deref().map(serde_json::from_str::<Value>).transpose();
        let mut json = json!({
            "alertMessage": answer.alert_message,
            "weakBlock": answer.weak_block,
            "outcome": answer.outcome,
            "variables": variables.map_err(|error| CallFailed::once(format!("variables_json is no JSON: {error}")))?,
            "error": answer.error_code.map(|code| json!({"code": code, "message": answer.error_message})),
            "participants": event.kind.ends_with("resolver.call").then_some(answer.participants),
        });
        json.as_object_mut().expect("it is an object").retain(|_, value| !value.is_null());
        Ok(self.0.hidden(json.to_string()))
    }

    fn failed(&self, status: &Status) -> CallFailed {
        let message = self.0.hidden(format!(
            "the answer has status {:?}: {}",
            status.code(),
            status.message()
        ));
        let headers = status.metadata().clone().into_headers();
        match status.code() {
            _ if std::error::Error::source(status).is_some() => CallFailed::unreachable(status),
            Code::Unavailable | Code::DeadlineExceeded => {
                CallFailed::down(message).with_wait_of(&headers)
            }
            Code::InvalidArgument
            | Code::NotFound
            | Code::PermissionDenied
            | Code::FailedPrecondition
            | Code::Unimplemented
            | Code::Unauthenticated => CallFailed::for_good(message),
            _ => CallFailed::once(message).with_wait_of(&headers),
        }
    }
}

impl Protocol for Grpc {
    fn send<'a>(&'a self, event: &'a CloudEvent) -> BoxFuture<'a, Result<String, CallFailed>> {
        Box::pin(self.handle(event))
    }
}
