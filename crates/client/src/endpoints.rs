//! The nodes that a client knows, and the loop that repeats calls. It does not know what a call
//! means.
//!
//! A call is repeated only if its outcome is unknown: the node was not reached, was busy, had no
//! leader, or did not answer in time. A refusal is returned at once.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use bytes::Bytes;
use futures::channel::mpsc::UnboundedSender;
use tokio::time::Instant;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::metadata::AsciiMetadataValue;
use tonic::transport::{Channel, Endpoint};
use tonic::{Code, Request, Response, Status, Streaming};

use crate::Credentials;
use crate::encoded_message::Encoded;
use crate::error::Error;
use crate::options::{
    BACKOFF_MAX, BACKOFF_MIN, ENDPOINTS_MAX, Options, REFUSAL_BYTES_MAX, REPLY_BYTES_MAX,
};

/// Connections to the nodes. The preferred node is the one that answered last.
#[derive(Debug)]
pub(crate) struct Endpoints {
    nodes: Vec<(String, Channel)>,
    preferred: AtomicUsize,
    authorization: Option<AsciiMetadataValue>,
    waits_when_overloaded: bool,
}

/// How long a call may take.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Patience {
    /// Time for one attempt.
    pub(crate) attempt: Duration,
    /// Time for all attempts and the pauses between them.
    pub(crate) total: Duration,
    /// True if the answer is a stream. Then only its beginning must come in time.
    pub(crate) lasting: bool,
}

impl Endpoints {
    /// Accepts `http://host:port` or `host:port`. Opens no connection yet.
    pub(crate) fn new(addresses: &[String], options: &Options) -> Result<Self, Error> {
        if addresses.is_empty() || addresses.len() > ENDPOINTS_MAX {
            return Err(Error::invalid(format!("give between 1 and {ENDPOINTS_MAX} endpoints")));
        }
        let mut nodes = Vec::with_capacity(addresses.len());
        for address in addresses {
            nodes.push((address.clone(), channel(address, options)?));
        }
        Ok(Self {
            nodes,
            preferred: AtomicUsize::new(0),
            authorization: options.credentials.header()?,
            waits_when_overloaded: options.waits_when_overloaded,
        })
    }

    /// Calls the method at `path`. Every attempt sends the same bytes, so a request id in them stays the same.
    pub(crate) async fn call(
        &self,
        path: &str,
        message: Bytes,
        patience: Patience,
    ) -> Result<Bytes, Error> {
        let path: PathAndQuery = path.parse().expect("methods have valid paths");
        let send = |mut grpc: Grpc<Channel>, request| {
            let path = path.clone();
            async move {
                grpc.ready().await.map_err(unreached)?;
                grpc.unary(request, path, Encoded).await
            }
        };
        self.repeat(message, patience, send).await
    }

    /// Calls a method that answers with a stream.
    pub(crate) async fn stream(
        &self,
        path: &'static str,
        message: Bytes,
        patience: Patience,
    ) -> Result<Streaming<Bytes>, Error> {
        let send = |mut grpc: Grpc<Channel>, request| async move {
            grpc.ready().await.map_err(unreached)?;
            grpc.server_streaming(request, PathAndQuery::from_static(path), Encoded).await
        };
        // A time limit in the request would also end the stream.
        self.repeat(message, Patience { lasting: true, ..patience }, send).await
    }

    /// Opens a stream in both directions with its first message. Returns the sender for further ones too.
    pub(crate) async fn duplex(
        &self,
        path: &'static str,
        first: Bytes,
        patience: Patience,
    ) -> Result<(UnboundedSender<Bytes>, Streaming<Bytes>), Error> {
        let send = |mut grpc: Grpc<Channel>, first: Request<Bytes>| async move {
            let (sender, messages) = futures::channel::mpsc::unbounded();
            sender.unbounded_send(first.get_ref().clone()).expect("the receiver is here");
            grpc.ready().await.map_err(unreached)?;
            let opened = grpc
                .streaming(first.map(|_| messages), PathAndQuery::from_static(path), Encoded)
                .await?;
            Ok(opened.map(|replies| (sender, replies)))
        };
        self.repeat(first, Patience { lasting: true, ..patience }, send).await
    }

    /// A message with the headers that every call has.
    fn request(&self, message: Bytes) -> Request<Bytes> {
        let mut request = Request::new(message);
        if let Some(value) = &self.authorization {
            request.metadata_mut().insert("authorization", value.clone());
        }
        // Without it, a server has to find out which release has numbered the fields.
        let release = crate::earlier_script::release().unwrap_or("current");
        request.metadata_mut().insert("quorate-release", AsciiMetadataValue::from_static(release));
        request
    }

    /// Sends `message` until there is an answer or a refusal, or the time is over.
    async fn repeat<R, A>(
        &self,
        message: Bytes,
        patience: Patience,
        send: impl Fn(Grpc<Channel>, Request<Bytes>) -> A,
    ) -> Result<R, Error>
    where
        A: Future<Output = Result<Response<R>, Status>>,
    {
        let deadline = Instant::now() + patience.total;
        let mut backoff = BACKOFF_MIN;
        let mut at = self.preferred.load(Ordering::Relaxed);
        // The deadline cuts the last attempt short, so an earlier answer may tell more.
        let mut told = None;
        loop {
            let (address, channel) = &self.nodes[at % self.nodes.len()];
            let left = patience.attempt.min(deadline.saturating_duration_since(Instant::now()));
            let mut request = self.request(message.clone());
            if !patience.lasting {
                request.set_timeout(left);
            }
            let grpc = Grpc::new(channel.clone()).max_decoding_message_size(REPLY_BYTES_MAX);
            let attempt = Box::pin(send(grpc, request));
            let status = match tokio::time::timeout(left, attempt).await {
                Ok(Ok(response)) => {
                    self.preferred.store(at % self.nodes.len(), Ordering::Relaxed);
                    return Ok(response.into_inner());
                }
                Ok(Err(status)) => status,
                Err(_) => Status::deadline_exceeded("no answer in time"),
            };
            let mut error = Error::of_status(&status, address);
            if !error.has_detail && error.message.contains("certificate") {
                error.detail.message +=
                    "; check the host name, and name the authority of the nodes (--authority)";
            } else if !error.has_detail
                && status.code() != Code::Unavailable
                && error.message.contains("error")
                && !address.starts_with("https")
            {
                error.detail.message += "; if the node has TLS, begin the endpoint with https://";
            }
            let gives_way = status.code() == Code::ResourceExhausted && !self.waits_when_overloaded;
            if gives_way || !is_open(&status, &error) {
                self.preferred.store(at % self.nodes.len(), Ordering::Relaxed);
                return Err(error);
            }
            let wait = error.retry_after() + jittered(backoff);
            if Instant::now() + wait >= deadline {
                // The next call does not begin at a node that hangs.
                self.preferred.store((at + 1) % self.nodes.len(), Ordering::Relaxed);
                let error = told.filter(|_| !error.has_detail).unwrap_or(error);
                return Err(error.given_up(patience.total));
            }
            // Only this code leaves open whether a later attempt was carried out.
            if error.has_detail && error.code == "UNAVAILABLE" {
                told = Some(error);
            }
            tokio::time::sleep(wait).await;
            backoff = (backoff * 2).min(BACKOFF_MAX);
            at = at.wrapping_add(1);
        }
    }
}

fn unreached(error: tonic::transport::Error) -> Status {
    Status::unavailable(error.to_string())
}

fn channel(address: &str, options: &Options) -> Result<Channel, Error> {
    let uri =
        if address.contains("://") { address.to_owned() } else { format!("http://{address}") };
    let bad = |reason: &str| {
        Error::invalid(format!("endpoint {address}: {reason}; write it like http://127.0.0.1:7400"))
    };
    let Credentials { authority, certificate, .. } = &options.credentials;
    let connector = match uri.split("://").next() {
        Some("https") => Some(options.credentials.connector()?),
        Some("http") if authority.is_none() && certificate.is_none() => None,
        Some("http") => {
            return Err(Error::invalid(format!(
                "endpoint {address} has no TLS, but an authority or a certificate is given; begin it with https://"
            )));
        }
        _ => return Err(bad("only http:// and https:// are understood")),
    };
    let endpoint = Endpoint::from_shared(uri).map_err(|_| bad("this is not an address"))?;
    let endpoint = endpoint
        .connect_timeout(options.connect_timeout)
        .tcp_nodelay(true)
        .http2_max_header_list_size(REFUSAL_BYTES_MAX)
        .http2_keep_alive_interval(Duration::from_secs(10))
        .keep_alive_timeout(Duration::from_secs(5));
    Ok(connector
        .map_or_else(|| endpoint.connect_lazy(), |it| endpoint.connect_with_connector_lazy(it)))
}

/// True if the outcome of the call is unknown, so that it must be repeated. A status without our
/// error detail comes from the transport, not from the service.
fn is_open(status: &Status, error: &Error) -> bool {
    match status.code() {
        Code::Unavailable | Code::ResourceExhausted | Code::DeadlineExceeded => true,
        Code::Unknown | Code::Internal | Code::Cancelled => !error.has_detail,
        _ => false,
    }
}

/// A random time between half of `wait` and all of it, so that clients of a lost node don't all
/// return at once.
fn jittered(wait: Duration) -> Duration {
    let random = uuid::Uuid::now_v7().as_bytes()[15];
    wait / 2 + wait / 2 * u32::from(random) / 255
}
