//! What all three ports share: TLS, HTTP/1 and HTTP/2, and limits for those who send too much or nothing.

use std::collections::HashMap;
use std::convert::Infallible;
use std::net::{IpAddr, SocketAddr};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::task::Poll;
use std::time::Duration;

use access::certificate::Certified;
use access::{Chain, Port, Proxies, Tls};
use axum::extract::Request;
use axum::response::Response;
use futures::FutureExt;
use futures::future::{BoxFuture, NeverError};
use hyper::body::Incoming;
use hyper_util::rt::{TokioExecutor, TokioIo, TokioTimer};
use hyper_util::server::conn::auto::Builder;
use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio_rustls::TlsAcceptor;
use tokio_util::either::Either;
use tokio_util::sync::CancellationToken;

use super::timed_body;
use api::access::{Visitor, refuse_other_site};
use cluster::config::Config;
use cluster::peer;

/// Most connections at a time. More wait until they are accepted.
const CONNECTIONS_MAX: usize = 10_000;
/// Most handshakes of one address at a time. Further connections are closed.
const HANDSHAKES_MAX: u64 = 256;
/// Most requests at a time on one HTTP/2 connection.
const STREAMS_MAX: u32 = 1_000;
/// Most bytes of the headers of a request.
const HEADER_BYTES_MAX: u32 = 64 * 1024;
/// How often an idle HTTP/2 connection is checked.
const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(20);
/// Flow-control window of a connection and of one of its streams.
const WINDOW_BYTES: (u32, u32) = (8 * 1024 * 1024, 2 * 1024 * 1024);
/// Longest wait for connections to finish their requests at shutdown.
const DRAIN_TIMEOUT: Duration = Duration::from_secs(5);
/// Pause after a connection could not be accepted, for example because there are too many open
/// files.
const ACCEPT_PAUSE: Duration = Duration::from_millis(50);

/// Takes all the open files that the system allows. A port gets a quarter of them, so the store always has some.
fn connections_max() -> usize {
    let maximum = getrlimit(Resource::Nofile).maximum;
    let _refused = setrlimit(Resource::Nofile, Rlimit { current: maximum, maximum });
    getrlimit(Resource::Nofile)
        .current
        .map_or(CONNECTIONS_MAX, |it| CONNECTIONS_MAX.min(it as usize / 4))
}

/// Answers the requests of a port.
pub(super) type Answer =
    Box<dyn Fn(&Arc<Visitor>, Request) -> BoxFuture<'static, Response> + Send + Sync>;

/// One port.
pub(super) struct Listening {
    port: Port,
    tls: Option<Arc<Tls>>,
    read_timeout: Duration,
    needs_sign_in: bool,
    /// The origin of `console.url`, if nobody signs in.
    open_console: Option<String>,
    proxies: Proxies,
    connections: Seats,
    handshakes: Seats,
    answer: Answer,
    stop: CancellationToken,
}

/// Answers the requests of one connection.
struct Requests {
    port: Arc<Listening>,
    visitor: Arc<Visitor>,
    /// True if the port listens on loopback only.
    is_local: bool,
}

impl hyper::service::Service<Request<Incoming>> for Requests {
    type Response = Response;
    type Error = Infallible;
    type Future = NeverError<BoxFuture<'static, Response>>;

    fn call(&self, request: Request<Incoming>) -> Self::Future {
        if !self.port.needs_sign_in {
            self.visitor.may_stay.store(true, Ordering::Relaxed);
        }
        let timeout = (self.port.port == Port::Public).then_some(self.port.read_timeout);
        let request = timed_body::of(request, timeout);
        let console = self.port.open_console.as_ref().filter(|_| self.is_local);
        if let Some(refusal) = console.and_then(|it| refuse_other_site(it, &request)) {
            return std::future::ready(refusal).boxed().never_error();
        }
        let client = self.behind_proxy(&request);
        (self.port.answer)(client.as_ref().unwrap_or(&self.visitor), request).never_error()
    }
}

impl Requests {
    /// The client for whom a proxy asks. The certificate of the proxy says nothing about it.
    fn behind_proxy(&self, request: &Request) -> Option<Arc<Visitor>> {
        let Visitor { address, may_stay, .. } = &*self.visitor;
        let client = self.port.proxies.client(address.ip(), request.headers())?;
        may_stay.store(true, Ordering::Relaxed);
        let address = SocketAddr::new(client, address.port());
        Some(Arc::new(Visitor { address, certified: None, may_stay: AtomicBool::new(true) }))
    }
}

/// Counts what each address has open.
struct Seats {
    taken: Mutex<HashMap<IpAddr, u64>>,
    max: u64,
}

struct Seat<'a>(&'a Seats, IpAddr);

impl Seats {
    /// A proxy has the connections of many people, so it always gets a seat.
    fn take(&self, address: IpAddr, is_proxy: bool) -> Option<Seat<'_>> {
        let mut taken = self.taken.lock().unwrap_or_else(PoisonError::into_inner);
        *Some(taken.entry(address).or_default()).filter(|it| is_proxy || **it < self.max)? += 1;
        Some(Seat(self, address))
    }
}

impl Drop for Seat<'_> {
    fn drop(&mut self) {
        let mut taken = self.0.taken.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(count @ 2..) = taken.remove(&self.1) {
            taken.insert(self.1, count - 1);
        }
    }
}

impl Listening {
    pub(super) fn new(
        port: Port,
        config: &Config,
        tls: Option<Arc<Tls>>,
        stop: CancellationToken,
        answer: Answer,
    ) -> Arc<Self> {
        let [connections, handshakes] = [config.limits.connections_per_address, HANDSHAKES_MAX]
            .map(|max| Seats { taken: Mutex::default(), max });
        let read_timeout = Duration::from_millis(config.limits.read_timeout_ms);
        let needs_sign_in = port == Port::Public && config.has_sign_in();
        Arc::new(Self {
            port,
            tls,
            needs_sign_in,
            open_console: (!config.has_sign_in()).then(|| config.console.origin()),
            read_timeout,
            proxies: config.proxies().expect("the configuration was checked"),
            connections,
            handshakes,
            answer,
            stop,
        })
    }

    /// Serves until the stop, then lets running requests finish for a while.
    pub(super) async fn serve(self: Arc<Self>, listener: TcpListener) {
        let (room, mut connections) = (Arc::new(Semaphore::new(connections_max())), JoinSet::new());
        let is_local = listener.local_addr().is_ok_and(|it| it.ip().is_loopback());
        let next = async || (room.clone().acquire_owned().await, listener.accept().await);
        while let Some((seat, accepted)) = self.stop.run_until_cancelled(next()).await {
            // Removes finished connections from the list.
            while connections.try_join_next().is_some() {}
            match accepted {
                Ok((stream, address)) => {
                    connections.spawn(self.clone().connection(stream, address, is_local).map(
                        move |ended| {
                            drop(seat);
                            if let Err(error) = ended {
                                tracing::debug!(event = "connection_failed", %address, %error);
                            }
                        },
                    ));
                }
                Err(error) => {
                    tracing::warn!(event = "accept_failed", error = %error);
                    tokio::time::sleep(ACCEPT_PAUSE).await;
                }
            }
        }
        drop(listener);
        let drained = tokio::time::timeout(DRAIN_TIMEOUT, async {
            while connections.join_next().await.is_some() {}
        });
        if drained.await.is_err() {
            tracing::warn!(event = "connections_cut", count = connections.len());
            connections.shutdown().await;
        }
    }

    fn builder(&self) -> Builder<TokioExecutor> {
        let mut builder = Builder::new(TokioExecutor::new());
        builder
            .http1()
            .timer(TokioTimer::new())
            .header_read_timeout(self.read_timeout)
            .max_buf_size(HEADER_BYTES_MAX as usize);
        let (interval, timeout, window) = match self.port {
            Port::Public => (KEEPALIVE_INTERVAL, KEEPALIVE_INTERVAL, WINDOW_BYTES),
            Port::Peer => (
                peer::KEEPALIVE_INTERVAL,
                peer::KEEPALIVE_TIMEOUT,
                (peer::WINDOW_BYTES, peer::WINDOW_BYTES),
            ),
        };
        builder
            .http2()
            .timer(TokioTimer::new())
            .keep_alive_interval(interval)
            .keep_alive_timeout(timeout)
            .max_concurrent_streams(STREAMS_MAX)
            .max_header_list_size(HEADER_BYTES_MAX)
            .initial_connection_window_size(window.0)
            .initial_stream_window_size(window.1);
        builder
    }

    async fn connection(
        self: Arc<Self>,
        stream: TcpStream,
        address: SocketAddr,
        is_local: bool,
    ) -> Result<(), axum::BoxError> {
        let is_proxy = self.proxies.has(address.ip());
        let _seat =
            self.connections.take(address.ip(), is_proxy).ok_or("its address has too many")?;
        // Otherwise small answers wait for an acknowledgement of the other side.
        stream.set_nodelay(true)?;
        let (chain, stream) = match &self.tls {
            None => (None, Either::Left(stream)),
            Some(tls) => {
                let _seat = self
                    .handshakes
                    .take(address.ip(), is_proxy)
                    .ok_or("its address has too many handshakes")?;
                let handshake = Box::pin(tokio::time::timeout(
                    self.read_timeout,
                    TlsAcceptor::from(tls.server(self.port)).accept(stream),
                ));
                let stream =
                    self.stop.run_until_cancelled(handshake).await.ok_or("the node stops")???;
                (
                    stream.get_ref().1.peer_certificates().map(<[_]>::to_vec),
                    Either::Right(Box::new(stream)),
                )
            }
        };
        // A resumed session has not shown its certificate again.
        self.check(chain.as_ref())?;
        let certified = chain.iter().flatten().next().map(|it| Certified::by(it));
        let visitor = Arc::new(Visitor { address, certified, may_stay: AtomicBool::new(false) });
        let service = Requests { port: self.clone(), visitor: visitor.clone(), is_local };
        let builder = self.builder();
        let mut connection = Box::pin(builder.serve_connection(TokioIo::new(stream), service));
        loop {
            let running = match self.port {
                Port::Public => after_others(connection.as_mut()).left_future(),
                Port::Peer => connection.as_mut().right_future(),
            };
            match self
                .stop
                .run_until_cancelled(tokio::time::timeout(self.read_timeout, running))
                .await
            {
                Some(Ok(ended)) => return ended,
                Some(Err(_)) if visitor.may_stay.load(Ordering::Relaxed) => {
                    self.check(chain.as_ref())?
                }
                _ => break,
            }
        }
        connection.as_mut().graceful_shutdown();
        tokio::time::timeout(DRAIN_TIMEOUT, connection).await?
    }

    fn check(&self, chain: Option<&Chain>) -> Result<(), &'static str> {
        let is_valid =
            self.tls.as_ref().zip(chain).is_none_or(|(tls, chain)| tls.trusts(self.port, chain));
        is_valid.then_some(()).ok_or("its certificate is no longer valid")
    }
}

/// Runs a connection. Each time that it is woken, the other tasks that are ready run first. So replies
/// that are ready together go out in one write. Nothing waits for a task that is not ready.
async fn after_others<F: Future + Unpin>(mut connection: F) -> F::Output {
    loop {
        if let Poll::Ready(ended) = futures::poll!(&mut connection) {
            return ended;
        }
        futures::pending!();
        tokio::task::yield_now().await;
    }
}
