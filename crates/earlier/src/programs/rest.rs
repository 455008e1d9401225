//! REST for programs of release 65b7468: its names in queries and bodies, and its members in replies.
//! A reply keeps all of today's members, in their order.

use std::collections::BTreeMap;

use axum::body::Bytes;
use axum::extract::Request;
use axum::http::header::CONTENT_TYPE;
use axum::http::{Method, StatusCode, Uri};
use axum::response::{IntoResponse, Response};
use futures::FutureExt;
use futures::future::BoxFuture;
use proto::v1;
use serde_json::Value;
use serde_json::value::RawValue;

use super::{Api, Caller, absences, body};

/// Parameters of reads: the path, how an old parameter begins, and today's for that. An empty one
/// is left out. A text without `=` at its end stands for the whole parameter.
const PARAMETERS: [(&str, &str, &str); 7] = [
    ("/v1/inbox", "group=", "groups="),
    ("/v1/inbox", "order=desc", "descending=true"),
    ("/v1/inbox", "order=asc", ""),
    ("/v1/inbox/count", "group=", "groups="),
    ("/v1/instances", "status=any", ""),
    ("/v1/instances", "status=", "state="),
    ("/v1/process/definition", "key=", "definition_key="),
];

/// The end of an absence without end. It lies behind the last time that today's JSON can write.
const FOR_EVER_MS: i64 = 253_402_300_799_999;

/// The schemas of the objects that get old members.
const WITH_OLD_MEMBERS: [&str; 3] = ["Absence", "ReplicaStatus", "ItemResult"];

/// The old members of an object in a reply, each with a comma before it.
type Members = fn(&str) -> Option<String>;

/// Answers a request.
pub(super) fn answer(api: &Api, request: Request, caller: Caller) -> BoxFuture<'static, Response> {
    let (mut head, mut sent) = request.into_parts();
    let renamed = renamed(&head.uri).filter(|_| head.method == Method::GET);
    let is_old = renamed.is_some() || caller != Caller::Unknown;
    let mut query = renamed;
    let steps = Vec::from_iter(head.uri.path().strip_prefix("/v1/").unwrap_or_default().split('/'));
    if steps == ["openapi.json"] {
        let answer = api(Request::from_parts(head, sent));
        return answer.then(|it| body::of_response(it, with_open_schemas)).boxed();
    }
    let (mut added, mut lists_instances) = (None, false);
    match (head.method.as_str(), &steps[..]) {
        ("GET", ["inbox"]) if is_old => {
            let given = query.get_or_insert_with(|| head.uri.query().unwrap_or_default().into());
            if !given.contains("with_versions=") {
                given.push_str("&with_versions=true");
            }
        }
        ("GET", ["instances"]) => lists_instances = is_old,
        ("POST", ["jobs", _, "complete" | "fail"] | ["activities", _, "error" | "escalation"])
            if is_old && head.uri.query().is_none() =>
        {
            sent = body::of_request(sent, |it| with_full_view(&it).unwrap_or(it));
        }
        ("PUT", ["directory", "people", _, "absences"]) => {
            sent = body::of_request(sent, move |it| with_times(&it, is_old).unwrap_or(it));
        }
        ("GET", ["directory"]) => added = Some(("people.*.absences.*", absence as Members)),
        ("GET", ["directory", "people", _]) => added = Some(("person.absences.*", absence)),
        ("GET", ["cluster", "status"]) => added = Some(("partitions.*.replicas.*", replica)),
        ("POST", ["handover"] | ["tasks", "batch-complete"]) => {
            added = Some(("items.*.result", item_result));
        }
        _ => {}
    }
    if let Some(uri) = query.and_then(|it| format!("{}?{it}", head.uri.path()).parse().ok()) {
        head.uri = uri;
    }
    let answer = api(Request::from_parts(head, sent));
    if added.is_none() && !lists_instances {
        return answer;
    }
    let changed = async move {
        let response = answer.await;
        match (response.status(), added) {
            (StatusCode::OK, Some((path, members))) => {
                body::of_response(response, |it| with_members(it, path, members)).await
            }
            (StatusCode::NOT_FOUND, None) => empty_if_unknown(response).await,
            _ => response,
        }
    };
    changed.boxed()
}

/// Generated clients refuse a member that the description lacks, unless it allows further ones.
fn with_open_schemas(description: &[u8]) -> Option<Vec<u8>> {
    let open: Members = |_| Some(r#","additionalProperties":true"#.to_owned());
    WITH_OLD_MEMBERS.iter().try_fold(description.to_vec(), |text, name| {
        with_members(&text, &format!("components.schemas.{name}"), open)
    })
}

/// The query with today's parameters. None if it has no old one.
fn renamed(uri: &Uri) -> Option<String> {
    let today = |parameter: &str| {
        PARAMETERS.iter().filter(|it| it.0 == uri.path()).find_map(|(_, old, new)| {
            let value = parameter.strip_prefix(old)?;
            (old.ends_with('=') || value.is_empty()).then(|| format!("{new}{value}"))
        })
    };
    let parameters = uri.query()?.split('&');
    parameters.clone().find_map(today)?;
    Some(Vec::from_iter(parameters.map(|it| today(it).unwrap_or_else(|| it.to_owned()))).join("&"))
}

/// The reply to a job's result had the whole standing.
fn with_full_view(body: &[u8]) -> Option<Bytes> {
    let mut members: BTreeMap<String, &RawValue> = serde_json::from_slice(body).ok()?;
    members.entry("view".to_owned()).or_insert(serde_json::from_str("\"full\"").ok()?);
    serde_json::to_vec(&members).ok().map(Bytes::from)
}

fn with_times(body: &[u8], is_old: bool) -> Option<Bytes> {
    let person = serde_json::from_slice(proto::text::unmarked(body)).ok()?;
    Some(absences::as_today(person, is_old).to_string().into())
}

/// The instances of an unknown definition were an empty page.
async fn empty_if_unknown(response: Response) -> Response {
    let mut is_unknown = false;
    let look = |problem: &[u8]| {
        is_unknown =
            serde_json::from_slice::<Value>(problem).ok()?["code"] == "DEFINITION_NOT_FOUND";
        None
    };
    let response = body::of_response(response, look).await;
    if !is_unknown {
        return response;
    }
    let page = proto::json::value(&v1::ListInstancesReply::default()).to_string();
    ([(CONTENT_TYPE, "application/json")], page).into_response()
}

/// A reply in which the objects at a path have their old members too.
fn with_members(reply: &[u8], path: &str, members: Members) -> Option<Vec<u8>> {
    let text = str::from_utf8(reply).ok()?;
    let objects = path.split('.').fold(vec![text], |found, step| {
        found.into_iter().flat_map(|it| inside(it, step).unwrap_or_default()).collect()
    });
    let (mut made, mut copied) = (String::with_capacity(text.len()), 0);
    for object in objects {
        let Some(members) = members(object) else { continue };
        let brace = object.as_ptr().addr() - text.as_ptr().addr() + object.len() - 1;
        made.extend([&text[copied..brace], &members]);
        copied = brace;
    }
    made.push_str(&text[copied..]);
    Some(made.into())
}

/// The text of a member, or with `*` those of all entries of a list.
fn inside<'a>(text: &'a str, step: &str) -> Option<Vec<&'a str>> {
    if step != "*" {
        return Some(vec![member(text, step)?]);
    }
    Some(
        serde_json::from_str::<Vec<&RawValue>>(text).ok()?.into_iter().map(RawValue::get).collect(),
    )
}

fn member<'a>(object: &'a str, name: &str) -> Option<&'a str> {
    serde_json::from_str::<BTreeMap<&str, &RawValue>>(object).ok()?.remove(name).map(RawValue::get)
}

fn absence(object: &str) -> Option<String> {
    let millis = |name| {
        let time = member(object, name)?.trim_matches('"').parse::<jiff::Timestamp>();
        let last = jiff::Timestamp::MAX.as_millisecond();
        time.ok()
            .map(jiff::Timestamp::as_millisecond)
            .map(|it| if it < last { it } else { FOR_EVER_MS })
    };
    Some(format!(r#","from_ms":{},"until_ms":{}"#, millis("from")?, millis("until")?))
}

fn replica(object: &str) -> Option<String> {
    Some(format!(r#","matched_index":{}"#, member(object, "applied_index")?))
}

fn item_result(object: &str) -> Option<String> {
    let standing = member(object, "standing").filter(|_| member(object, "code") == Some("\"OK\""));
    let version = standing.and_then(|it| member(it, "version"));
    object.ends_with('}').then(|| format!(r#","instance_version":{}"#, version.unwrap_or("null")))
}
