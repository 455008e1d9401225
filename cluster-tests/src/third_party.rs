//! The system that a cluster calls, over HTTP and gRPC on one port. It writes every call into a ledger on
//! disk, and then does what the test has told it.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{Seek, Write};
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::{Arc, Mutex};

use axum::body::Body;
use hyper::body::Incoming;
use hyper::{Request, Response};
use hyper_util::rt::{TokioExecutor, TokioIo};
use hyper_util::server::conn::auto;
use proto::handler::{Answer, Event, HANDLE};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tokio::runtime::{Builder, Runtime};

use crate::ports;

/// One call as it arrived.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Call {
    /// Method, path and query.
    pub target: String,
    /// Its headers.
    pub headers: BTreeMap<String, String>,
    /// Its body; over gRPC the data.
    pub body: String,
    /// The data of the event.
    pub data: Value,
    /// When it arrived.
    pub at_ms: i64,
}

impl Call {
    /// A text of its data.
    #[must_use]
    pub fn text(&self, name: &str) -> &str {
        self.data[name].as_str().unwrap_or_default()
    }

    /// Its idempotency key.
    #[must_use]
    pub fn key(&self) -> &str {
        &self.headers["idempotency-key"]
    }
}

/// What the third party does after it has acted.
#[derive(Debug, Clone)]
pub enum Reaction {
    /// It answers with status 200.
    Answer(Value),
    /// It answers with this status and body.
    Status(u16, String),
    /// It answers with status 429, and asks for a wait of so many seconds.
    Busy(u64),
    /// It closes the connection.
    Reset,
    /// It never answers.
    Hang,
}

/// The answer that lets everything pass.
pub const PASS: Reaction = Reaction::Answer(Value::Null);

type Rule = Arc<dyn Fn(&Call) -> Reaction + Send + Sync>;

#[derive(Default)]
struct Desk {
    /// The ledgers by definition key. Calls that are no events have the empty key.
    ledgers: Mutex<BTreeMap<String, File>>,
    rules: Mutex<BTreeMap<String, Rule>>,
}

/// A running third party.
pub struct ThirdParty {
    address: SocketAddr,
    desk: Arc<Desk>,
    runtime: Mutex<Option<Runtime>>,
}

impl ThirdParty {
    /// Starts one on a free port.
    #[must_use]
    pub fn start() -> Self {
        Self::start_at(Ipv4Addr::LOCALHOST)
    }

    /// The same at another address of this machine.
    pub(crate) fn start_at(host: Ipv4Addr) -> Self {
        let address = (host, ports::free(1)[0]).into();
        let party = Self { address, desk: Arc::default(), runtime: Mutex::default() };
        party.come_up();
        party
    }

    /// `host:port`.
    #[must_use]
    pub fn address(&self) -> String {
        self.address.to_string()
    }

    /// Its URL for HTTP.
    #[must_use]
    pub fn url(&self) -> String {
        format!("http://{}/events", self.address())
    }

    /// Listens again after [`ThirdParty::go_down`].
    pub fn come_up(&self) {
        let runtime =
            Builder::new_multi_thread().worker_threads(1).enable_all().build().expect("a runtime");
        let listener = std::net::TcpListener::bind(self.address()).expect("the port is free");
        listener.set_nonblocking(true).expect("a socket can be told so");
        let desk = self.desk.clone();
        runtime.spawn(async move {
            let listener = tokio::net::TcpListener::from_std(listener).expect("it is in a runtime");
            while let Ok((stream, _)) = listener.accept().await {
                let desk = desk.clone();
                let service =
                    hyper::service::service_fn(move |request| desk.clone().serve(request));
                tokio::spawn(
                    auto::Builder::new(TokioExecutor::new())
                        .serve_connection(TokioIo::new(stream), service)
                        .into_owned(),
                );
            }
        });
        *lock(&self.runtime) = Some(runtime);
    }

    /// Closes its port and all connections.
    pub fn go_down(&self) {
        if let Some(runtime) = lock(&self.runtime).take() {
            runtime.shutdown_background();
            while std::net::TcpStream::connect(self.address()).is_ok() {
                std::thread::yield_now();
            }
        }
    }

    /// Says how the calls for a definition are answered from now on. The rule may block.
    pub fn on(&self, definition: &str, rule: impl Fn(&Call) -> Reaction + Send + Sync + 'static) {
        lock(&self.desk.rules).insert(definition.to_owned(), Arc::new(rule));
    }

    /// The calls for a definition, in the order of their arrival.
    #[must_use]
    pub fn calls(&self, definition: &str) -> Vec<Call> {
        let text = lock(&self.desk.ledgers).get_mut(definition).map(|file| {
            file.rewind().and_then(|()| std::io::read_to_string(file)).expect("it can be read")
        });
        text.unwrap_or_default()
            .lines()
            .map(|line| serde_json::from_str(line).expect("a call"))
            .collect()
    }
}

impl Drop for ThirdParty {
    fn drop(&mut self) {
        self.go_down();
    }
}

fn lock<T>(value: &Mutex<T>) -> std::sync::MutexGuard<'_, T> {
    value.lock().expect("nobody panics while holding it")
}

impl Desk {
    async fn serve(
        self: Arc<Self>,
        request: Request<Incoming>,
    ) -> Result<Response<Body>, axum::BoxError> {
        let headers = request
            .headers()
            .iter()
            .map(|(name, value)| (name.to_string(), value.to_str().unwrap_or_default().to_owned()));
        let (target, headers) =
            (format!("{} {}", request.method(), request.uri()), headers.collect());
        let at_ms = jiff::Timestamp::now().as_millisecond();
        let call = Call { target, headers, body: String::new(), data: Value::Null, at_ms };
        if request.uri().path() == HANDLE {
            let service = tower::service_fn(move |event: tonic::Request<Event>| {
                self.clone().over_grpc(call.clone(), event.into_inner())
            });
            return Ok(tonic::server::Grpc::new(tonic_prost::ProstCodec::default())
                .unary(service, request)
                .await
                .map(Body::new));
        }
        let body = axum::body::to_bytes(Body::new(request.into_body()), usize::MAX).await?;
        let (status, body) = match self.act(call, String::from_utf8(body.into())?).await {
            Reaction::Answer(Value::Null) => (200, String::new()),
            Reaction::Answer(answer) => (200, answer.to_string()),
            Reaction::Status(status, body) => (status, body),
            Reaction::Busy(seconds) => {
                let answer = Response::builder().status(429).header("retry-after", seconds);
                return Ok(answer.body(Body::empty())?);
            }
            Reaction::Reset => return Err("reset".into()),
            Reaction::Hang => std::future::pending().await,
        };
        Ok(Response::builder().status(status).header("location", "/elsewhere").body(body.into())?)
    }

    async fn over_grpc(
        self: Arc<Self>,
        call: Call,
        event: Event,
    ) -> Result<tonic::Response<Answer>, tonic::Status> {
        let Reaction::Answer(answer) = self.act(call, event.data_json).await else {
            return Err(tonic::Status::internal("it failed"));
        };
        let text = |value: &Value| value.as_str().map(str::to_owned);
        Ok(tonic::Response::new(Answer {
            alert_message: text(&answer["alertMessage"]),
            weak_block: answer["weakBlock"].as_bool(),
            outcome: text(&answer["outcome"]),
            variables_json: answer.get("variables").map(Value::to_string),
            error_code: text(&answer["error"]["code"]),
            ..Answer::default()
        }))
    }

    async fn act(&self, call: Call, body: String) -> Reaction {
        let json: Value = body.parse().unwrap_or_default();
        let call = Call { data: json.get("data").unwrap_or(&json).clone(), body, ..call };
        let (definition, line) =
            (call.text("definition_key"), serde_json::to_string(&call).expect("it is plain data"));
        let new = || tempfile::tempfile().expect("a file can be made");
        writeln!(lock(&self.ledgers).entry(definition.to_owned()).or_insert_with(new), "{line}")
            .expect("it can be written");
        let Some(rule) = lock(&self.rules).get(definition).cloned() else { return PASS };
        tokio::task::spawn_blocking(move || rule(&call)).await.unwrap_or(Reaction::Reset)
    }
}
