//! gRPC for stubs of release 65b7468: renumbers their requests, and gives them replies that they can
//! read. A request is taken for old only if it can't be today's, or makes less sense as today's.

use std::borrow::Cow;
use std::collections::HashMap;
use std::io::Read;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock, OnceLock};

use axum::body::Bytes;
use axum::extract::Request;
use axum::http::header::{CONTENT_TYPE, USER_AGENT};
use axum::http::{HeaderMap, HeaderName, HeaderValue};
use axum::response::Response;
use flate2::read::GzDecoder;
use futures::FutureExt;
use futures::future::BoxFuture;
use prost::Message;
use proto::reflect::{Kind, MessageDescriptor, MethodDescriptor};
use proto::{http, v1};
use tonic::Status;

use super::numbers::{self, OLD, Sent};
use super::{Api, Caller, body};

/// The number of [`v1::View::Full`].
const FULL: Sent<'static> = Sent::Number(3);

/// What methods did without being asked: each with a field of today's request, and its value.
const DEFAULTS: [(&str, &str, Sent<'static>); 5] = [
    ("ListInbox", "with_versions", Sent::Number(1)),
    ("CompleteJob", "view", FULL),
    ("FailJob", "view", FULL),
    ("ThrowError", "view", FULL),
    ("ThrowEscalation", "view", FULL),
];

/// The methods with a reply that [`old_reply`] changes.
const CHANGED_REPLIES: [&str; 3] = ["BatchComplete", "Handover", "GetStatus"];

/// Libraries that pass over a known number with another type, as they do over an unknown one.
const TOLERANT: [&str; 7] =
    ["grpc-python", "grpc-java", "grpc-go", "grpc-c++", "grpc-csharp", "grpc-dotnet", "grpc-ruby"];

/// A method that differs between the releases.
struct Method {
    old: MessageDescriptor,
    today: MethodDescriptor,
    is_renumbered: bool,
    default: Option<(&'static str, Sent<'static>)>,
    /// True once the log has said that a request had two meanings.
    has_warned: AtomicBool,
}

/// These methods by their paths.
static METHODS: LazyLock<HashMap<String, Method>> = LazyLock::new(|| {
    let differing = |today: MethodDescriptor| {
        let service = OLD.get_service_by_name(today.parent_service().full_name())?;
        let old = service.methods().find(|it| it.name() == today.name())?.input();
        let is_renumbered = !numbers::is_kept(&old, &today.input());
        let default = DEFAULTS.iter().find(|it| it.0 == today.name()).map(|it| (it.1, it.2));
        let differs = is_renumbered || default.is_some() || CHANGED_REPLIES.contains(&today.name());
        let (path, has_warned) = (http::path_of(&today), AtomicBool::new(false));
        differs.then_some((path, Method { old, today, is_renumbered, default, has_warned }))
    };
    http::methods().filter_map(differing).collect()
});

/// Whose stubs have written a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Writer {
    Old,
    Today,
    /// Both could have. It is read as today's.
    Either,
}

/// Answers a call of a method.
pub(super) fn answer(api: &Api, request: Request, caller: Caller) -> BoxFuture<'static, Response> {
    let Some(method) = METHODS.get(request.uri().path()) else { return api(request) };
    let has_changed_reply = CHANGED_REPLIES.contains(&method.today.name());
    if caller == Caller::Unknown && !method.is_renumbered && !has_changed_reply {
        return api(request);
    }
    let agent = request.headers().get(USER_AGENT).and_then(|it| it.to_str().ok());
    // Only the results of items have a number with two types.
    let is_tolerant = method.today.name() == "GetStatus"
        || agent.is_some_and(|agent| TOLERANT.iter().any(|it| agent.contains(it)));
    let is_gzip = request.headers().get("grpc-encoding").is_some_and(|it| it == "gzip");
    let writer = Arc::new(OnceLock::new());
    let found = writer.clone();
    let change = move |frame: Bytes| {
        let made = message_in(&frame, is_gzip).and_then(|message| {
            method.request(&message, *found.get_or_init(|| method.writer(&message, caller)), caller)
        });
        made.and_then(|it| framed(&it)).map_or(frame, Bytes::from)
    };
    let answer = api(request.map(|it| body::of_request(it, change)));
    let changed = async move {
        let response = answer.await;
        let writer = writer.get().copied().unwrap_or(Writer::Today);
        if method.today.name() == "ListInstances"
            && (writer == Writer::Old || caller == Caller::Old)
        {
            return empty_if_unknown(response);
        }
        let is_wanted = writer == Writer::Old || (writer == Writer::Either && is_tolerant);
        // A refusal ends with its headers.
        if !has_changed_reply || !is_wanted || response.headers().contains_key("grpc-status") {
            return response;
        }
        let of = method.today.output();
        let change = |it: &[u8]| framed(&old_reply(&of, &message_in(it, false)?, is_tolerant)?);
        body::of_response(response, change).await
    };
    changed.boxed()
}

impl Method {
    fn writer(&self, message: &[u8], caller: Caller) -> Writer {
        let Some(as_old) = numbers::doubts(&self.old, message) else { return Writer::Today };
        match numbers::doubts(&self.today.input(), message) {
            Some(as_today) if as_today < as_old => Writer::Today,
            Some(as_today) if as_today == as_old && caller == Caller::Unknown => Writer::Either,
            _ => Writer::Old,
        }
    }

    /// The request that the API gets. None if it gets the one that was sent.
    fn request(&self, message: &[u8], writer: Writer, caller: Caller) -> Option<Vec<u8>> {
        let today = self.today.input();
        let renumbered = || numbers::renumbered(&self.old, &today, message);
        if writer == Writer::Either
            && !self.has_warned.load(Ordering::Relaxed)
            && renumbered().is_some_and(|it| it != message)
        {
            self.has_warned.store(true, Ordering::Relaxed);
            let hint = "it is read as today's; for a program of 65b7468, set earlier.release";
            tracing::info!(event = "request_has_two_meanings", method = self.today.name(), hint);
        }
        if writer != Writer::Old && caller != Caller::Old {
            return None;
        }
        let mut made = Vec::new();
        // It comes first, so that a value in the request replaces it.
        if let Some((name, value)) = self.default {
            numbers::put(&mut made, &today, name, value)?;
        }
        made.extend(if writer == Writer::Old { renumbered()? } else { message.to_vec() });
        Some(made)
    }
}

/// A reply with what old stubs read. `keeps_today` leaves a field of today under the same number.
fn old_reply(of: &MessageDescriptor, bytes: &[u8], keeps_today: bool) -> Option<Vec<u8>> {
    let mut made = Vec::with_capacity(bytes.len());
    match of.name() {
        "ItemResult" => {
            let mut result = v1::ItemResult::decode(bytes).ok()?;
            let done = result.standing.as_ref().filter(|_| result.code == "OK");
            let version = done.map(|it| Sent::Number(it.version));
            result.standing.take_if(|_| !keeps_today);
            made = result.encode_to_vec();
            if let Some(version) = version {
                numbers::put(&mut made, &old_message(of)?, "instance_version", version)?;
            }
        }
        // A missing value meant that it is not known.
        "NodeStatus" => {
            numbers::put(&mut made, &old_message(of)?, "reachable", Sent::Number(0))?;
            made.extend_from_slice(bytes);
        }
        _ => {
            for (number, sent) in numbers::fields(bytes)? {
                let inner = match (of.get_field(number)?.kind(), sent) {
                    (Kind::Message(inner), Sent::Bytes(it)) => old_reply(&inner, it, keeps_today),
                    _ => None,
                };
                numbers::append(&mut made, number, inner.as_deref().map_or(sent, Sent::Bytes));
            }
        }
    }
    Some(made)
}

fn old_message(of: &MessageDescriptor) -> Option<MessageDescriptor> {
    OLD.get_message_by_name(of.full_name())
}

/// The instances of an unknown definition were an empty page.
fn empty_if_unknown(response: Response) -> Response {
    let detail = Status::from_header_map(response.headers()).and_then(|it| proto::detail_of(&it));
    if detail.is_none_or(|it| it.code != "DEFINITION_NOT_FOUND") {
        return response;
    }
    let done = (HeaderName::from_static("grpc-status"), HeaderValue::from_static("0"));
    let trailers = Some(HeaderMap::from_iter([done]));
    let mut empty = Response::new(body::with_trailers(Bytes::from_static(&[0; 5]), trailers));
    empty.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("application/grpc"));
    empty
}

/// The message in a body, unpacked. None unless it has exactly one.
fn message_in(frame: &[u8], is_gzip: bool) -> Option<Cow<'_, [u8]>> {
    let ([is_packed, length @ ..], message) = frame.split_first_chunk::<5>()?;
    if u32::try_from(message.len()) != Ok(u32::from_be_bytes(*length)) {
        return None;
    }
    match is_packed {
        0 => Some(message.into()),
        1 if is_gzip => {
            let (mut plain, bytes_max) = (Vec::new(), body::REQUEST_BYTES_MAX);
            GzDecoder::new(message).take(bytes_max as u64).read_to_end(&mut plain).ok()?;
            (plain.len() < bytes_max).then(|| plain.into())
        }
        _ => None,
    }
}

fn framed(message: &[u8]) -> Option<Vec<u8>> {
    Some([&[0], &u32::try_from(message.len()).ok()?.to_be_bytes()[..], message].concat())
}

#[cfg(test)]
mod tests;
