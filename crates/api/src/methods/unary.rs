//! The one gRPC handler of all methods with a single request and a single reply.
//!
//! It works on bytes, so tonic's code and the check of rights are compiled once. Each method only adds
//! the code that decodes its request, calls its function and encodes the reply.

use std::sync::Arc;

use axum::body::Body;
use bytes::{Buf, BufMut, Bytes};
use futures::FutureExt;
use futures::future::BoxFuture;
use prost::Message;
use proto::{ApiRequest, NamedPerson};
use tonic::Status;
use tonic::codec::{BufferSettings, Codec, DecodeBuf, Decoder, EncodeBuf, Encoder};
use tower::service_fn;

use super::{BUFFER_BYTES, Handler, check_size, grpc_with};
use crate::Api;
use crate::access::{self, Asked, Groupless, Pass, Rule};
use crate::error::Answered;

/// Decodes the request of one method.
pub(super) type Decode = Box<dyn Fn(Bytes) -> Result<Box<dyn Asked>, Status> + Send + Sync>;

/// The decoder of the method that `answer` serves.
pub(super) fn decoder<R, F, A>(answer: F) -> Decode
where
    R: ApiRequest,
    F: Fn(Api, R) -> A + Clone + Send + Sync + 'static,
    A: Future<Output = Answered<R::Reply>> + Send + 'static,
{
    Box::new(move |bytes| {
        let request = R::decode(bytes).map_err(|error| Status::internal(error.to_string()))?;
        check_size(R::PATH, request.encoded_len())?;
        Ok(asked(request, answer.clone()))
    })
}

/// A request with the function that answers it.
pub(super) fn asked<R, F, A>(request: R, answer: F) -> Box<dyn Asked>
where
    R: ApiRequest,
    F: FnOnce(Api, R) -> A + Send + 'static,
    A: Future<Output = Answered<R::Reply>> + Send + 'static,
{
    Box::new(Typed { request, answer })
}

/// The handler of the method at `path`.
pub(super) fn handler(api: Api, path: &str, decode: Decode) -> Handler {
    let method = Arc::new((api, Rule::of(path), decode));
    Arc::new(move |mut request| {
        let (method, mut pass) = (method.clone(), request.extensions_mut().remove::<Pass>());
        let answered = service_fn(move |request: tonic::Request<Bytes>| {
            let (api, rule, decode) = &*method;
            let answer = decode(request.into_inner())
                .map(|asked| Box::pin(access::guarded(api.clone(), pass.take(), rule, asked)));
            async move { Ok::<_, Status>(tonic::Response::new(answer?.await?)) }
        });
        Box::pin(async move { grpc_with(Encoded).unary(answered, request).await.map(Body::new) })
    })
}

struct Typed<R, F> {
    request: R,
    answer: F,
}

impl<R, F, A> Asked for Typed<R, F>
where
    R: ApiRequest,
    F: FnOnce(Api, R) -> A + Send,
    A: Future<Output = Answered<R::Reply>> + Send + 'static,
{
    fn person(&mut self) -> Option<NamedPerson<'_>> {
        self.request.person()
    }

    fn groupless(&self) -> Option<Groupless> {
        // To ask for its person would give the request an empty one.
        let mut copy = self.request.clone();
        let (user, groups) = copy.person()?;
        let user = groups?.is_empty().then(|| std::mem::take(user))?;
        Some((user, copy.freshness().cloned()))
    }

    fn is_dry_run(&self) -> bool {
        self.request.is_dry_run()
    }

    fn waits(&self) -> bool {
        self.request.wait_ms() > 0
    }

    fn encode(&self) -> Vec<u8> {
        self.request.encode_to_vec()
    }

    fn answer(self: Box<Self>, api: Api) -> BoxFuture<'static, Answered<Vec<u8>>> {
        (self.answer)(api, self.request).map(encoded).boxed()
    }
}

fn encoded(reply: Answered<impl Message>) -> Answered<Vec<u8>> {
    reply.map(|it| it.encode_to_vec())
}

/// Passes messages on as they are.
struct Encoded;

impl Codec for Encoded {
    type Encode = Vec<u8>;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Encoded {
    type Item = Vec<u8>;
    type Error = Status;

    fn encode(&mut self, item: Vec<u8>, into: &mut EncodeBuf<'_>) -> Result<(), Status> {
        into.put_slice(&item);
        Ok(())
    }

    fn buffer_settings(&self) -> BufferSettings {
        BufferSettings::new(BUFFER_BYTES.0, BUFFER_BYTES.1)
    }
}

impl Decoder for Encoded {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, from: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(from.copy_to_bytes(from.remaining())))
    }

    fn buffer_settings(&self) -> BufferSettings {
        BufferSettings::new(BUFFER_BYTES.0, BUFFER_BYTES.1)
    }
}
