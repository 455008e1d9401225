//! Calls the public operations, and gives their refusals the statuses that clients of Zeebe expect.
//!
//! These clients send no request id, and some give up for good after a few `UNAVAILABLE`. So the gateway
//! repeats a call itself, under one id, while a leader is elected.

use std::error::Error;
use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Bytes;
use axum::http::{Extensions, HeaderMap};
use futures::future::BoxFuture;
use prost::Message;
use proto::{ApiRequest, v1};
use serde_json::{Map, Value};
use tokio::time::Instant;
use tonic::{Code, Status};
use uuid::Uuid;

/// Stands for the tenant of the credentials.
const TENANT: &str = "<default>";
/// How long a call is repeated.
const PATIENCE: Duration = Duration::from_secs(5);
/// Pause before a repeat.
pub(crate) const PAUSE: Duration = Duration::from_millis(100);
/// For commands whose standing nobody reads.
pub(crate) const NO_VIEW: i32 = v1::View::None as i32;

/// The last bits of a key tell apart what is inside one instance.
pub(crate) const INNER_BITS: u32 = 21;

/// Calls the operation at a path with an encoded request, for the caller that the extensions name.
pub type Operations = Arc<
    dyn Fn(&'static str, Vec<u8>, &Extensions) -> BoxFuture<'static, Answered<Bytes>> + Send + Sync,
>;

pub(crate) type Answered<T> = Result<T, Status>;

/// Marks a request whose caller has signed in. It has the name of the tenant, which may be empty.
#[derive(Clone)]
pub struct SignedIn(pub Arc<str>);

/// The engine as one call sees it.
#[derive(Clone)]
pub(crate) struct Engine {
    operations: Operations,
    caller: Arc<Extensions>,
    /// True for the client that sends a request again after `DEADLINE_EXCEEDED`.
    pub(crate) repeats_when_late: bool,
    /// The header `quorate-user`: the initiator of a start, or the person who acts.
    pub(crate) user: Option<String>,
    /// The header `quorate-ack-token`: a weak block that the person has read.
    pub(crate) ack_token: Option<String>,
    /// The attempt of the job that the call reports about, if it is known.
    pub(crate) attempt: Option<u32>,
}

impl Engine {
    pub(crate) fn of(operations: Operations, headers: &HeaderMap, caller: &Extensions) -> Self {
        let header = |name| Some(String::from_utf8_lossy(headers.get(name)?.as_bytes()));
        let repeats_when_late = header("user-agent")
            .is_some_and(|it| it.contains("grpc-node") || it.contains("nodejs"));
        Self {
            operations,
            caller: caller.clone().into(),
            repeats_when_late,
            user: header("quorate-user").map(Into::into),
            ack_token: header("quorate-ack-token").map(Into::into),
            attempt: None,
        }
    }

    pub(crate) fn is_signed_in(&self) -> bool {
        self.caller.get::<SignedIn>().is_some()
    }

    pub(crate) fn tenant(&self) -> &str {
        self.caller.get::<SignedIn>().map(|it| &*it.0).filter(|it| !it.is_empty()).unwrap_or(TENANT)
    }

    /// A request may only repeat the tenant of its credentials.
    pub(crate) fn check_tenant(&self, named: &str) -> Answered<()> {
        let is_own = ["", TENANT, self.tenant()].contains(&named);
        is_own.then_some(()).ok_or_else(|| {
            Status::invalid_argument(format!(
                "the credentials are not of the tenant {named}; leave it out"
            ))
        })
    }

    /// The person of an administrator's act. Without a name it is whoever has signed in.
    pub(crate) fn administrator(&self) -> v1::Operator {
        match self.caller.get::<SignedIn>() {
            Some(_) if self.user.is_none() => v1::Operator::default(),
            _ => v1::Operator::new(self.user.as_deref().unwrap_or("zeebe-client"), &["admin"]),
        }
    }

    /// Makes one attempt. A refusal keeps its details.
    pub(crate) async fn once<R: ApiRequest>(&self, request: &R) -> Answered<R::Reply> {
        let reply = (self.operations)(R::PATH, request.encode_to_vec(), &self.caller).await?;
        Message::decode(reply).map_err(|error| Status::internal(error.to_string()))
    }

    /// Sends the report of a worker. The same report about the same attempt gets the same request id, so it
    /// acts once.
    pub(crate) async fn report<R: ApiRequest>(&self, request: R) -> Answered<R::Reply> {
        let Some(attempt) = self.attempt else { return self.call(request).await };
        let seed = [R::PATH.as_bytes(), &attempt.to_be_bytes(), &request.encode_to_vec()].concat();
        self.call_as(Uuid::new_v5(&Uuid::NAMESPACE_OID, &seed), request).await
    }

    pub(crate) async fn call<R: ApiRequest>(&self, request: R) -> Answered<R::Reply> {
        self.call_as(Uuid::now_v7(), request).await
    }

    async fn call_as<R: ApiRequest>(&self, id: Uuid, mut request: R) -> Answered<R::Reply> {
        let changes = request.request_id().map(|it| *it = Some(id.to_string())).is_some();
        let (until, mut is_unknown) = (Instant::now() + PATIENCE, false);
        loop {
            let status = match self.once(&request).await {
                Err(status) if is_passing(&status) => status,
                answered => return answered.map_err(translated),
            };
            is_unknown |= changes && code_of(&status) == "UNAVAILABLE";
            // To repeat new work here would add to an overload. The client knows how to slow down.
            let is_of_job = R::PATH.contains("JobService");
            let is_too_much = code_of(&status) == "OVERLOADED" && !is_unknown && !is_of_job;
            if is_too_much || Instant::now() >= until {
                // A second result of a job is refused, but a second start or message would count. The word
                // "partition" keeps the JavaScript client from sending it.
                return Err(match is_unknown && !is_of_job {
                    true => {
                        Status::unavailable("a partition has no leader; the outcome is unknown")
                    }
                    false => Status::resource_exhausted(status.message()),
                });
            }
            tokio::time::sleep(PAUSE.max(retry_after(&status))).await;
        }
    }
}

/// True if the cluster can't answer just now.
pub(crate) fn is_passing(status: &Status) -> bool {
    matches!(status.code(), Code::Unavailable | Code::ResourceExhausted)
}

/// How long a refusal asks its caller to wait.
pub(crate) fn retry_after(status: &Status) -> Duration {
    Duration::from_millis(proto::detail_of(status).and_then(|it| it.retry_after_ms).unwrap_or(0))
}

pub(crate) fn code_of(status: &Status) -> String {
    detail_of(status).unwrap_or_default().code
}

/// The details of a refusal, also of a translated one.
pub(crate) fn detail_of(status: &Status) -> Option<v1::ErrorDetail> {
    let kept = status.source().and_then(|it| it.downcast_ref::<Refusal>());
    kept.map(|it| it.0.clone()).or_else(|| proto::detail_of(status))
}

/// What a translated status keeps for REST. It is not sent over gRPC.
#[derive(Debug)]
struct Refusal(v1::ErrorDetail);

impl fmt::Display for Refusal {
    fn fmt(&self, to: &mut fmt::Formatter<'_>) -> fmt::Result {
        to.write_str(&self.0.code)
    }
}

impl Error for Refusal {}

/// A refusal of the gateway itself, with one of the codes of the API.
pub(crate) fn refusal(class: Code, code: &str, message: impl Into<String>) -> Status {
    let detail =
        v1::ErrorDetail { code: code.to_owned(), message: message.into(), ..Default::default() };
    translated(proto::status_of(class, &detail))
}

pub(crate) fn translated(status: Status) -> Status {
    let Some(detail) = proto::detail_of(&status) else { return status };
    let code = match detail.code.as_str() {
        "MESSAGE_ALREADY_PUBLISHED" => Code::AlreadyExists,
        code if code.ends_with("_NOT_OPEN") || code == "INSTANCE_FINISHED" => Code::NotFound,
        _ => status.code(),
    };
    let mut message = format!("{}: {}", detail.code, detail.message);
    for it in detail.findings.iter().filter(|it| it.severity == "error") {
        message +=
            &format!("\n{}:{}:{}: {} {}", it.resource, it.line, it.column, it.message, it.hint);
    }
    // Clients take 8 KiB of headers, and a byte may take three there.
    message.truncate(message.floor_char_boundary(2_000));
    let mut translated = Status::new(code, message);
    translated.set_source(Arc::new(Refusal(detail)));
    translated
}

/// The variables in a reply.
pub(crate) fn object(json: &str) -> Answered<Map<String, Value>> {
    if json.is_empty() {
        return Ok(Map::new());
    }
    serde_json::from_str(json).map_err(|error| Status::internal(error.to_string()))
}

/// A number that must not be negative.
pub(crate) fn natural<N: TryInto<U>, U>(field: &str, number: N) -> Answered<U> {
    number.try_into().map_err(|_| Status::invalid_argument(format!("{field} is negative")))
}

/// Variables as the operations take them. Some clients write `null` for none.
pub(crate) fn variables(json: String) -> String {
    if matches!(json.trim(), "null" | "{}") { String::new() } else { json }
}

/// A key that a client sends. What can't be a key is not found.
pub(crate) fn key(key: i64) -> Answered<i64> {
    /// The first key that any partition gives out.
    const KEY_MIN: i64 = 1 << INNER_BITS;
    if key >= KEY_MIN {
        Ok(key)
    } else {
        Err(Status::not_found(format!("nothing has the key {key}")))
    }
}

/// A number for something that has no key here: its position in its log.
pub(crate) fn number_of(position: Option<v1::Position>) -> i64 {
    position.map_or(0, |it| it.index.cast_signed() << 8 | i64::from(it.partition))
}
