//! The gateway protocol of Zeebe and the REST APIs of Camunda 8 and 7, so that their clients and workers
//! connect unchanged.
//!
//! Each call becomes public operations of the API. This crate keeps nothing and decides nothing.

mod engine;
mod definition;
mod instance;
mod job;
mod listener;
mod topology;
pub mod rest;

#[allow(unreachable_pub, reason = "generated")]
mod wire {
    include!(concat!(env!("OUT_DIR"), "/gateway_protocol.rs"));
}

use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use futures::future::{BoxFuture, ready};
use futures::stream::BoxStream;
use futures::{Stream, TryFutureExt};
use prost::Message;
use tonic::Status;
use tonic::codec::CompressionEncoding;
use tonic::server::Grpc;
use tonic_prost::ProstCodec;
use tower::service_fn;

use crate::engine::{Answered, Engine};
pub use crate::engine::{Operations, SignedIn};

/// The name of the service. Clients ask the health service for it.
pub const SERVICE: &str = "gateway_protocol.Gateway";

/// Largest message that is decoded. The operations have smaller limits.
const FRAME_BYTES_MAX: usize = 16 * 1024 * 1024;

type Replies<T> = BoxStream<'static, Answered<T>>;

/// The routes of the service.
pub fn router(operations: Operations) -> axum::Router {
    let answer = move |request: Request| {
        let engine = Engine::of(operations, request.headers(), request.extensions());
        answer(Call { engine, request })
    };
    axum::Router::new().route(&format!("/{SERVICE}/{{method}}"), axum::routing::post(answer))
}

fn answer(call: Call) -> BoxFuture<'static, Response> {
    let method = call.request.uri().path().rsplit('/').next().unwrap_or_default().to_owned();
    match method.as_str() {
        "Topology" => call.unary(topology::topology),
        "DeployResource" => call.unary(definition::deploy),
        "EvaluateDecision" => call.unary(definition::evaluate),
        "CreateProcessInstance" => call.unary(instance::start),
        "CreateProcessInstanceWithResult" => call.unary(instance::start_and_wait),
        "CancelProcessInstance" => call.unary(instance::cancel),
        "SetVariables" => call.unary(instance::set_variables),
        "ResolveIncident" => call.unary(instance::resolve),
        "PublishMessage" => call.unary(instance::publish),
        "BroadcastSignal" => call.unary(instance::broadcast),
        "ActivateJobs" => call.streaming(job::poll),
        "StreamActivatedJobs" => call.streaming(job::subscribe),
        "CompleteJob" => call.unary(job::complete),
        "FailJob" => call.unary(job::fail),
        "ThrowError" => call.unary(job::throw),
        "UpdateJobRetries" => call.unary(job::set_retries),
        "UpdateJobTimeout" => call.unary(job::set_lease),
        _ => Box::pin(ready(
            Status::unimplemented(format!(
                "Quorate has no {method}; docs/integrate/workers.md says what to use instead"
            ))
            .into_http(),
        )),
    }
}

struct Call {
    engine: Engine,
    request: Request,
}

impl Call {
    fn unary<Q, R, A>(self, answer: fn(Engine, Q) -> A) -> BoxFuture<'static, Response>
    where
        Q: Message + Default + 'static,
        R: Message + 'static,
        A: Future<Output = Answered<R>> + Send + 'static,
    {
        let Self { engine, request } = self;
        let service = service_fn(move |asked: tonic::Request<Q>| {
            answer(engine.clone(), asked.into_inner()).map_ok(tonic::Response::new)
        });
        Box::pin(async move { grpc().unary(service, request).await.map(Body::new) })
    }

    fn streaming<Q, R, S, A>(self, answer: fn(Engine, Q) -> A) -> BoxFuture<'static, Response>
    where
        Q: Message + Default + 'static,
        R: Message + 'static,
        S: Stream<Item = Answered<R>> + Send + 'static,
        A: Future<Output = Answered<S>> + Send + 'static,
    {
        let Self { engine, request } = self;
        let service = service_fn(move |asked: tonic::Request<Q>| {
            answer(engine.clone(), asked.into_inner()).map_ok(tonic::Response::new)
        });
        Box::pin(async move { grpc().server_streaming(service, request).await.map(Body::new) })
    }
}

/// The JavaScript client compresses every request.
fn grpc<R: Message + 'static, Q: Message + Default + 'static>() -> Grpc<ProstCodec<R, Q>> {
    Grpc::new(ProstCodec::default())
        .accept_compressed(CompressionEncoding::Gzip)
        .max_decoding_message_size(FRAME_BYTES_MAX)
}
