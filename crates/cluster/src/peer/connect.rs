//! Keeps a link connected: connects, sends the greeting, reads answers, and starts again when the
//! connection is lost.

use std::sync::Arc;
use std::time::Duration;

use access::Tls;
use futures::StreamExt;
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_util::either::Either;
use tokio_util::sync::CancellationToken;
use tonic::client::Grpc;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::{Channel, Endpoint};
use tonic_prost::ProstCodec;

use super::frame::{FRAME_BYTES_MAX, Frames, Hello, PROTOCOL_MIN};
use super::link::Link;
use super::listen::PATH;
use super::outbox::Outbox;
use super::{KEEPALIVE_INTERVAL, KEEPALIVE_TIMEOUT, WINDOW_BYTES};
use crate::codec;
use crate::members::Members;

/// First and longest wait before a lost connection is tried again.
const BACKOFF: (Duration, Duration) = (Duration::from_millis(20), Duration::from_millis(200));
/// After this time, the running nodes that know a starting node have called it.
pub const CALLERS_WAIT: Duration = BACKOFF.1.saturating_add(Duration::from_millis(100));
/// Longest time to connect and greet.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(2);

/// The greetings of this node, and what happens with the greetings of others.
#[derive(Clone)]
pub struct Greeter {
    /// The certificates of this node, if it has any.
    pub tls: Option<Arc<Tls>>,
    /// They learn from each greeting.
    pub members: Arc<Members>,
    /// True if the tenant may sleep, so that a lost connection is no news.
    pub may_sleep: bool,
    /// The greeting for the node with this id.
    pub greet: Arc<dyn Fn(u64) -> Hello + Send + Sync>,
    /// Called with a greeting before the new connection carries any call.
    pub greeted: Arc<dyn Fn(Hello) + Send + Sync>,
}

/// Closes a stream when it is dropped.
struct Closing(Outbox);

impl Drop for Closing {
    fn drop(&mut self) {
        self.0.close();
    }
}

impl Link {
    /// Keeps the link connected until `stop`. It runs in a task of its own.
    pub(crate) async fn run(self: Arc<Self>, greeter: Greeter, stop: CancellationToken) {
        let mut wait = BACKOFF.0;
        loop {
            let was_up = tokio::select! {
                biased;
                () = stop.cancelled() => break,
                was_up = self.connection(&greeter) => was_up,
            };
            wait = if was_up { BACKOFF.0 } else { (wait * 2).min(BACKOFF.1) };
            tokio::select! {
                () = stop.cancelled() => break,
                () = tokio::time::sleep(wait) => {}
            }
        }
        self.disconnected("this node is stopping".into());
    }

    /// Runs one connection from its start to its end. True if it was established.
    async fn connection(&self, greeter: &Greeter) -> bool {
        let mut address = self.address();
        let mut greeted = self.greet(greeter).await;
        // The node may not have moved yet, or the new address may be wrong.
        if greeted.is_err()
            && let Some(former) = greeter.members.former_address(self.node(), &address)
            && let Ok(open) = Box::pin(Self::new(self.node(), former.clone()).greet(greeter)).await
        {
            (address, greeted) = (former.clone(), Ok(open));
        }
        let (closing, greeting, mut answers) = match greeted {
            Ok(open) => open,
            Err(reason) => {
                if reason.starts_with("NODE_REMOVED") {
                    greeter.members.refused_as_removed();
                }
                return self.lost(greeter, false, reason);
            }
        };
        let protocol = greeting.protocol;
        (greeter.greeted)(greeting);
        self.connected(closing.0.clone(), protocol);
        if !greeter.may_sleep {
            tracing::info!(event = "peer_connected", peer = self.node(), address);
        }
        loop {
            match answers.next().await {
                Some(Ok(message)) => {
                    for frame in message.frames {
                        self.answered(frame);
                    }
                }
                Some(Err(status)) => return self.lost(greeter, true, status.message().to_owned()),
                None => return self.lost(greeter, true, "the peer closed the connection".into()),
            }
        }
    }

    /// Greets a node that is no member yet, until it answers or `patience` is over.
    ///
    /// # Errors
    /// The reason why the last attempt failed.
    pub(crate) async fn try_out(
        node: u64,
        address: &str,
        greeter: &Greeter,
        patience: Duration,
    ) -> Result<(), String> {
        let link = Self::new(node, address.to_owned());
        let mut reason = "it does not answer".to_owned();
        let attempts = async {
            while let Err(error) = link.greet(greeter).await.map(drop) {
                reason = error;
                tokio::time::sleep(BACKOFF.1).await;
            }
        };
        let answered = tokio::time::timeout(patience, attempts).await;
        answered.map_err(|_| reason)
    }

    /// Opens a stream, and exchanges greetings on it.
    async fn greet(
        &self,
        greeter: &Greeter,
    ) -> Result<(Closing, Hello, tonic::Streaming<Frames>), String> {
        let hello = (greeter.greet)(self.node());
        // However this future ends, the stream must end too. Otherwise the peer would think that it
        // is alive.
        let closing = Closing(Outbox::new(hello.clone()));
        let open = Box::pin(self.open(greeter.tls.as_deref(), &hello, &closing.0));
        let open = tokio::time::timeout(CONNECT_TIMEOUT, open).await;
        let (greeting, answers) = open.map_err(|_| "connecting took too long")??;
        greeter.members.hear(&codec::decode(&greeting.roster)?)?;
        Ok((closing, greeting, answers))
    }

    /// Logs that the connection is lost, once per reason.
    fn lost(&self, greeter: &Greeter, was_up: bool, reason: String) -> bool {
        if self.disconnected(reason.clone()) && !greeter.may_sleep {
            let (peer, address) = (self.node(), self.address());
            tracing::warn!(event = "peer_disconnected", peer, address, reason);
        }
        was_up
    }

    async fn open(
        &self,
        tls: Option<&Tls>,
        hello: &Hello,
        outbox: &Outbox,
    ) -> Result<(Hello, tonic::Streaming<Frames>), String> {
        let channel = self.channel(tls).await?;
        let mut grpc = Grpc::new(channel)
            .max_decoding_message_size(2 * FRAME_BYTES_MAX)
            .max_encoding_message_size(2 * FRAME_BYTES_MAX);
        grpc.ready().await.map_err(|error| error.to_string())?;
        let codec: ProstCodec<Frames, Frames> = ProstCodec::default();
        let request = tonic::Request::new(outbox.stream());
        let response = grpc
            .streaming(request, PathAndQuery::from_static(PATH), codec)
            .await
            .map_err(|status| status.message().to_owned())?;
        let mut answers = response.into_inner();
        let first = answers.message().await.map_err(|status| status.message().to_owned())?;
        let greeting = first
            .and_then(|message| message.hello)
            .ok_or_else(|| "PEER_PROTOCOL: the peer did not greet".to_owned())?;
        self.check(hello, &greeting)?;
        Ok((greeting, answers))
    }

    async fn channel(&self, tls: Option<&Tls>) -> Result<Channel, String> {
        let endpoint = Endpoint::from_shared(format!("http://{}", self.address()))
            .map_err(|error| error.to_string())?
            .initial_stream_window_size(WINDOW_BYTES)
            .initial_connection_window_size(WINDOW_BYTES)
            .http2_keep_alive_interval(KEEPALIVE_INTERVAL)
            .keep_alive_timeout(KEEPALIVE_TIMEOUT)
            .keep_alive_while_idle(true);
        let target = (self.address(), tls.map(|tls| tls.dial(self.node())));
        let dial = tower::service_fn(move |_| {
            let (address, tls) = target.clone();
            async move {
                let stream = TcpStream::connect(address).await?;
                stream.set_nodelay(true)?;
                std::io::Result::Ok(TokioIo::new(match tls {
                    Some((config, name)) => Either::Left(Box::new(
                        TlsConnector::from(config).connect(name, stream).await?,
                    )),
                    None => Either::Right(stream),
                }))
            }
        });
        endpoint.connect_with_connector(dial).await.map_err(|error| {
            // The outer text is always "transport error", so the inner one is used.
            std::error::Error::source(&error).map_or_else(|| error.to_string(), ToString::to_string)
        })
    }

    /// Checks that the node that answers is the one that was called.
    fn check(&self, own: &Hello, greeting: &Hello) -> Result<(), String> {
        if greeting.cluster != own.cluster {
            return Err(format!(
                "PEER_OF_ANOTHER_CLUSTER: {} is of another cluster; check cluster.peers",
                self.address()
            ));
        }
        greeting.check_partitions(own.partitions)?;
        if greeting.node != self.node() {
            return Err(format!(
                "PEER_OF_ANOTHER_ID: {} is node {}, not node {}; check cluster.peers",
                self.address(),
                greeting.node,
                self.node()
            ));
        }
        if greeting.protocol < PROTOCOL_MIN {
            return Err(format!(
                "PEER_PROTOCOL: the peer speaks protocol {}; upgrade it",
                greeting.protocol
            ));
        }
        Ok(())
    }
}
