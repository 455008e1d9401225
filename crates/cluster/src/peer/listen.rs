//! The peer port: accepts other nodes and serves their calls.
//!
//! The calls of one connection run concurrently in the task of the connection. Only calls that may
//! take long ([`Kind::Read`], [`Kind::Replica`]) get their own task.

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};
use std::time::Duration;

use actors::SpanCause;
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::stream::FuturesUnordered;
use futures::{Stream, StreamExt};
use tokio_util::sync::CancellationToken;
use tonic::server::Grpc;
use tonic::{Request, Response, Status, Streaming};
use tonic_prost::ProstCodec;

use super::connect::Greeter;
use super::connected_nodes::{Guests, Seat};
use super::frame::{FRAME_BYTES_MAX, Frame, Frames, Hello, Kind, Lane, cause_of};
use super::outbox::{Outbox, Outgoing};
use super::protocol_10;

/// Path of the only method.
pub(super) const PATH: &str = "/quorate.peer.v1.Peer/Connect";
/// Longest wait for a greeting.
const GREETING_TIMEOUT: Duration = Duration::from_secs(2);
/// For so long, a node that was just removed may finish the requests of its clients.
const REMOVED_GRACE: Duration = Duration::from_secs(5);
/// Most calls of one connection that are served at a time.
const CALLS_MAX: usize = 16_384;

/// One call of a peer.
pub struct Call {
    /// What kind of call it is.
    pub kind: Kind,
    /// The partition concerned, if there is one.
    pub partition: u16,
    /// How long the peer waits.
    pub timeout: Duration,
    /// The encoded call.
    pub payload: Bytes,
}

/// Serves calls. The error is a text for the caller.
pub type Serve = Arc<dyn Fn(Call) -> BoxFuture<'static, Result<Bytes, String>> + Send + Sync>;

/// Finds the tenant that a greeting means, or else the server itself. None for a tenant that sleeps.
pub type FindTenant = Arc<dyn Fn(&Hello) -> Option<PeerService> + Send + Sync>;

/// Answers a node that connects. With TLS, `names` are those in its certificate.
pub async fn answer(
    tenants: FindTenant,
    names: Vec<String>,
    request: axum::extract::Request,
) -> axum::response::Response {
    if request.uri().path() != PATH {
        return Status::unimplemented("the peer port serves nodes of the cluster only").into_http();
    }
    let mut grpc = Grpc::new(ProstCodec::<Frames, Frames>::default())
        .max_decoding_message_size(2 * FRAME_BYTES_MAX)
        .max_encoding_message_size(2 * FRAME_BYTES_MAX);
    let connect = tower::service_fn(move |calls: Request<Streaming<Frames>>| {
        greet(tenants.clone(), names.clone(), calls.into_inner())
    });
    grpc.streaming(connect, request).await.map(axum::body::Body::new)
}

async fn greet(
    tenants: FindTenant,
    names: Vec<String>,
    mut calls: Streaming<Frames>,
) -> Result<Response<Answers>, Status> {
    let first =
        tokio::time::timeout(GREETING_TIMEOUT, calls.message()).await.unwrap_or(Ok(None))?;
    let hello = first
        .and_then(|message| message.hello)
        .ok_or_else(|| Status::invalid_argument("PEER_PROTOCOL: no greeting came"))?;
    let service =
        tenants(&hello).ok_or_else(|| Status::failed_precondition("the tenant sleeps"))?;
    let wanted = service.greeter.tls.as_ref().map(|tls| tls.name_of(hello.node));
    let root = (service.greeter.greet)(hello.node).root;
    let admitted = match wanted.filter(|it| !names.contains(it)) {
        Some(name) => Err(format!(
            "PEER_CERTIFICATE: the certificate of the other node lacks the name {name}"
        )),
        None if hello.cluster == service.guests.cluster
            && hello.root.is_some() != root.is_some() =>
        {
            Err("PEER_ACCESS: only one of the two nodes has access.root_token_file; give it to all"
                .to_owned())
        }
        None => service.guests.admit(&hello).map(drop),
    };
    if let Err(reason) = admitted {
        service.guests.log_refusal(hello.node, &reason);
        return Err(Status::failed_precondition(reason));
    }
    if hello.root != root {
        tracing::warn!(
            event = "root_tokens_differ",
            peer = hello.node,
            cluster = hello.cluster,
            "unless you are replacing the token, a file is wrong"
        );
    }
    Ok(Response::new(service.connect(hello, calls)))
}

#[derive(Clone)]
pub struct PeerService {
    pub greeter: Greeter,
    pub guests: Arc<Guests>,
    pub serve: Serve,
    pub stop: CancellationToken,
}

/// The answers to a node.
struct Answers(Outgoing);

impl Stream for Answers {
    type Item = Result<Frames, Status>;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        Pin::new(&mut self.0).poll_next(context).map(|next| next.map(Ok))
    }
}

impl PeerService {
    fn connect(self, hello: Hello, calls: Streaming<Frames>) -> Answers {
        let outbox = Outbox::new((self.greeter.greet)(hello.node));
        let answers = Answers(outbox.stream());
        tokio::spawn(async move {
            let guests = self.guests.clone();
            if let Ok(seat) = guests.admit(&hello) {
                (self.greeter.greeted)(hello);
                self.converse(&seat, calls, &outbox).await;
            }
            outbox.close();
        });
        answers
    }

    /// Serves one connection to its end. Calls that are not finished by then are dropped.
    async fn converse(&self, seat: &Seat<'_>, mut calls: Streaming<Frames>, outbox: &Outbox) {
        let mut running = FuturesUnordered::new();
        let mut removed = std::pin::pin!(async {
            self.greeter.members.removal_of(seat.node).await;
            tokio::time::sleep(REMOVED_GRACE).await;
        });
        loop {
            tokio::select! {
                biased;
                Some((answer, lane)) = running.next(), if !running.is_empty() => {
                    if outbox.push(answer, lane).is_err() {
                        return;
                    }
                }
                message = calls.message(), if running.len() < CALLS_MAX => match message {
                    Ok(Some(message)) => {
                        running.extend(message.frames.into_iter().map(|frame| self.start(frame)));
                    }
                    Ok(None) | Err(_) => return,
                },
                () = self.stop.cancelled() => return,
                () = &mut removed => return,
            }
        }
    }

    fn start(&self, frame: Frame) -> impl Future<Output = (Frame, Lane)> + Send + use<> {
        let (id, cause) = (frame.id, cause_of(&frame.cause));
        let kind = Kind::try_from(frame.kind.cast_signed()).ok();
        let lane = kind.map_or(Lane::Requests, Kind::lane);
        let call = kind.zip(u16::try_from(frame.partition).ok()).map(|(kind, partition)| Call {
            kind,
            partition,
            timeout: Duration::from_millis(u64::from(frame.timeout_ms)),
            payload: frame.payload,
        });
        let served = call.map(|call| {
            let is_long = matches!(call.kind, Kind::Read | Kind::Replica);
            let served = protocol_10::serve(&self.serve, call);
            if is_long { in_own_task(served) } else { served }
        });
        async move {
            let answer = match served {
                Some(served) => SpanCause::within(cause, served).await,
                None => Err("PEER_PROTOCOL: unknown call".to_owned()),
            };
            let (kind, payload) = match answer {
                Ok(payload) => (Kind::Answer, payload),
                Err(reason) => (Kind::Refused, Bytes::from(reason)),
            };
            (Frame { id, kind: kind as u32, payload, ..Frame::default() }, lane)
        }
    }
}

/// Runs a call in a task of its own, which ends with the connection.
fn in_own_task(
    served: BoxFuture<'static, Result<Bytes, String>>,
) -> BoxFuture<'static, Result<Bytes, String>> {
    Box::pin(async move {
        let mut task = Owned(tokio::spawn(served));
        (&mut task.0).await.unwrap_or_else(|_| Err("the call failed".to_owned()))
    })
}

/// A task that ends when its owner is dropped.
struct Owned<T>(tokio::task::JoinHandle<T>);

impl<T> Drop for Owned<T> {
    fn drop(&mut self) {
        self.0.abort();
    }
}
