//! The REST APIs of Camunda 8, under `/v2`, and of Camunda 7, under `/engine-rest`.
//!
//! What a request says is obeyed or refused by name. An open outcome never gets the status 429 or 503,
//! because these clients answer both with a repeat, and that would count twice.

mod members;
mod camunda8;
mod camunda7;
mod instead;

use axum::body::Bytes;
use axum::extract::{FromRequest, Multipart, Request};
use axum::http::header::CONTENT_TYPE;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::{IntoResponse, Response};
use futures::future::BoxFuture;
use percent_encoding::percent_decode_str;
use proto::v1;
use serde_json::Value;
use tonic::{Code, Status};

pub use self::instead::instead_of_flowable;
use self::members::Members;
use crate::engine::{Answered, Engine, code_of, key, refusal, translated};
use crate::{Operations, wire};

const CAMUNDA_8: &str = "/v2/";
const CAMUNDA_7: &str = "/engine-rest/";

/// The work on one request.
type Work = BoxFuture<'static, Answered<Response>>;

/// True for a path of either API, also if Quorate lacks it.
#[must_use]
pub fn serves(path: &str) -> bool {
    path.starts_with(CAMUNDA_8) || path.starts_with(CAMUNDA_7)
}

/// True if the body of a request to such a path is a form with the files of a deployment.
#[must_use]
pub fn takes_files(path: &str) -> bool {
    let path = path.trim_end_matches('/');
    path == "/v2/deployments" || path.ends_with("/deployment/create")
}

/// Answers a request to such a path. The caller has read the body within its limits, or says why it could not.
pub async fn answer(operations: Operations, head: Parts, body: Result<Bytes, Status>) -> Response {
    let path = head.uri.path().to_owned();
    match work(operations, head, body).await {
        Ok(response) => response,
        Err(status) if path.starts_with(CAMUNDA_8) => camunda8::problem(&status, &path),
        Err(status) => camunda7::exception(&status),
    }
}

/// One request.
struct Call {
    engine: Engine,
    /// Its parameters, and the members of its JSON or the texts of its form.
    members: Members,
    files: Vec<wire::File>,
    /// True for the Java client of Camunda 7.
    is_java: bool,
}

async fn work(operations: Operations, head: Parts, body: Answered<Bytes>) -> Answered<Response> {
    let (method, path) = (head.method.clone(), head.uri.path().to_owned());
    let parts = path.split('/').filter(|it| !it.is_empty()).skip(1);
    let parts = Vec::from_iter(parts.map(|it| percent_decode_str(it).decode_utf8_lossy()));
    let parts = Vec::from_iter(parts.iter().map(|it| &**it));
    let is_8 = path.starts_with(CAMUNDA_8);
    let parts = match &parts[..] {
        ["engine", "default", rest @ ..] if !is_8 => rest,
        all => all,
    };
    let route = if is_8 { camunda8::route } else { camunda7::route };
    let Some(handler) = route(method.as_str(), parts) else {
        return Err(lacking(&method, &path, instead::of_camunda(is_8, parts)));
    };
    handler(read(operations, head, body.map_err(translated)?).await?).await
}

/// What answers one route. It has the values from the path.
type Handler = Box<dyn FnOnce(Call) -> Work + Send>;

/// The handler of a route without a value in its path.
fn plain<A>(answer: fn(Call) -> A) -> Handler
where
    A: Future<Output = Answered<Response>> + Send + 'static,
{
    Box::new(move |call| Box::pin(answer(call)))
}

/// The handler of a route with a value in its path.
fn with<T, A>(value: T, answer: fn(Call, T) -> A) -> Handler
where
    T: Send + 'static,
    A: Future<Output = Answered<Response>> + Send + 'static,
{
    Box::new(move |call| Box::pin(answer(call, value)))
}

/// The handler of a route with a key in its path.
fn keyed<A>(text: &str, answer: fn(Call, i64) -> A) -> Handler
where
    A: Future<Output = Answered<Response>> + Send + 'static,
{
    let key = key_in(text);
    Box::new(move |call| Box::pin(async move { answer(call, key?).await }))
}

fn key_in(text: &str) -> Answered<i64> {
    text.parse().map_err(|_| Status::not_found(format!("nothing has the key {text}")))
}

fn lacking(method: &Method, path: &str, instead: &str) -> Status {
    let message = format!("Quorate has no {method} {path}; {instead}");
    refusal(Code::NotFound, "ROUTE_NOT_FOUND", message)
}

async fn read(operations: Operations, head: Parts, body: Bytes) -> Answered<Call> {
    let header = |name: &str| {
        head.headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default().to_lowercase()
    };
    let (media_type, agent) = (header("content-type"), header("user-agent"));
    let mut call = Call {
        engine: Engine::of(operations, &head.headers, &head.extensions),
        members: Members::of_query(&head.uri)?,
        files: Vec::new(),
        is_java: agent.starts_with("camunda external task client"),
    };
    let wanted =
        if takes_files(head.uri.path()) { "multipart/form-data" } else { "application/json" };
    if body.is_empty() {
        return Ok(call);
    }
    if !media_type.starts_with(wanted) {
        let message = format!("send the body with Content-Type: {wanted}");
        return Err(refusal(Code::InvalidArgument, "UNSUPPORTED_MEDIA_TYPE", message));
    }
    if takes_files(head.uri.path()) {
        read_form(&mut call, Request::from_parts(head, body.into())).await?;
    } else {
        call.members.add_json(&body)?;
    }
    Ok(call)
}

async fn read_form(call: &mut Call, request: Request) -> Answered<()> {
    fn broken(error: impl std::fmt::Display) -> Status {
        Status::invalid_argument(format!("the form could not be read: {error}"))
    }
    let mut form = Multipart::from_request(request, &()).await.map_err(broken)?;
    while let Some(part) = form.next_field().await.map_err(broken)? {
        if let Some(name) = part.file_name().map(str::to_owned) {
            call.files
                .push(wire::File { name, content: part.bytes().await.map_err(broken)?.into() });
        } else {
            let name = part.name().unwrap_or_default().to_owned();
            call.members.add(name, part.text().await.map_err(broken)?.into())?;
        }
    }
    Ok(())
}

/// The JavaScript client of Camunda 7 wants exactly this media type.
fn json(body: &Value) -> Response {
    ([(CONTENT_TYPE, "application/json")], body.to_string()).into_response()
}

fn no_content() -> Response {
    StatusCode::NO_CONTENT.into_response()
}

/// The HTTP status of a refusal, its title in Camunda 8, and its code in Quorate.
fn class_of(status: &Status) -> (StatusCode, &'static str, String) {
    let (http, title, plain_code) = match status.code() {
        Code::InvalidArgument => (StatusCode::BAD_REQUEST, "INVALID_ARGUMENT", "INVALID_ARGUMENT"),
        Code::Unauthenticated => (StatusCode::UNAUTHORIZED, "UNAUTHORIZED", "UNAUTHENTICATED"),
        Code::PermissionDenied => (StatusCode::FORBIDDEN, "FORBIDDEN", "NOT_AUTHORIZED"),
        Code::NotFound => (StatusCode::NOT_FOUND, "NOT_FOUND", ""),
        Code::AlreadyExists => (StatusCode::CONFLICT, "ALREADY_EXISTS", ""),
        Code::FailedPrecondition | Code::Aborted => (StatusCode::CONFLICT, "INVALID_STATE", ""),
        Code::ResourceExhausted => {
            (StatusCode::TOO_MANY_REQUESTS, "RESOURCE_EXHAUSTED", "OVERLOADED")
        }
        Code::Unavailable => (StatusCode::GATEWAY_TIMEOUT, "UNAVAILABLE", "UNAVAILABLE"),
        Code::DeadlineExceeded => (StatusCode::GATEWAY_TIMEOUT, "DEADLINE_EXCEEDED", ""),
        _ => (StatusCode::INTERNAL_SERVER_ERROR, "INTERNAL", "INTERNAL"),
    };
    let code = code_of(status);
    match code.as_str() {
        "TOO_LARGE" => (StatusCode::PAYLOAD_TOO_LARGE, title, code),
        "UNSUPPORTED_MEDIA_TYPE" => (StatusCode::UNSUPPORTED_MEDIA_TYPE, title, code),
        "" => (http, title, plain_code.to_owned()),
        _ => (http, title, code),
    }
}

/// The reply of a list. A filter that names something unknown finds nothing.
fn or_empty<T: Default>(answered: Answered<T>) -> Answered<T> {
    match answered {
        Err(status) if code_of(&status).ends_with("_NOT_FOUND") => Ok(T::default()),
        answered => answered,
    }
}

/// A standing as a list has it.
fn summary_of(it: v1::Standing) -> v1::InstanceSummary {
    v1::InstanceSummary {
        key: it.instance_key,
        definition_key: it.definition_key,
        definition_version: it.definition_version,
        business_key: it.business_key,
        started_at_ms: it.started_at_ms,
        outcome: it.outcome,
        incident_count: it.incident_count,
        parent_key: it.parent_key,
        suspended: it.suspension.is_some(),
        ..Default::default()
    }
}

async fn read_instance(engine: &Engine, instance: i64) -> Answered<v1::GetInstanceReply> {
    engine.call(v1::GetInstanceRequest { instance_key: key(instance)?, ..Default::default() }).await
}

/// A time with milliseconds, in UTC. Such texts sort as their times do.
fn time(ms: i64, zone: &str) -> String {
    let at = jiff::Timestamp::from_millisecond(ms).unwrap_or(jiff::Timestamp::MAX);
    format!("{at:.3}").replace('Z', zone)
}

/// The milliseconds of a time with an offset.
fn millis(text: &str) -> Option<i64> {
    text.parse::<jiff::Timestamp>().ok().map(jiff::Timestamp::as_millisecond)
}
