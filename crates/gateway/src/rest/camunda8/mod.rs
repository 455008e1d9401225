//! The routes of Camunda 8, and its form of a refusal. Keys are texts here.

mod command;
mod job;
mod task;
mod doubt;
mod query;
mod lists;
mod variable;

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use serde_json::json;
use tonic::Status;

use super::{Handler, class_of, keyed, plain};
use crate::engine::detail_of;

/// The handler of a method and the parts of a path behind `/v2`.
pub(super) fn route(method: &str, parts: &[&str]) -> Option<Handler> {
    Some(match (method, parts) {
        ("GET", ["topology"]) => plain(command::topology),
        ("GET", ["status"]) => plain(command::status),
        ("PUT", ["clock"]) => plain(command::move_clock),
        ("POST", ["deployments"]) => plain(command::deploy),
        ("POST", ["decision-definitions", "evaluation"]) => plain(command::evaluate),
        ("POST", ["process-definitions", "search"]) => plain(lists::definitions),
        ("GET", ["process-definitions", key]) => keyed(key, lists::definition),
        ("GET", ["process-definitions", key, "xml"]) => keyed(key, lists::xml),
        ("POST", ["process-instances"]) => plain(command::start),
        ("POST", ["process-instances", "search"]) => plain(lists::instances),
        ("GET", ["process-instances", key]) => keyed(key, lists::instance),
        ("POST", ["process-instances", key, "cancellation"]) => keyed(key, command::cancel),
        ("POST", ["process-instances", key, "incidents", "search"]) => {
            keyed(key, lists::incidents_of_instance)
        }
        ("PUT", ["element-instances", key, "variables"]) => keyed(key, variable::set),
        ("POST", ["variables", "search"]) => plain(variable::search),
        ("GET", ["variables", key]) => keyed(key, variable::get),
        ("POST", ["jobs", "activation"]) => plain(job::activate),
        ("POST", ["jobs", key, "completion"]) => keyed(key, job::complete),
        ("POST", ["jobs", key, "failure"]) => keyed(key, job::fail),
        ("POST", ["jobs", key, "error"]) => keyed(key, job::throw),
        ("PATCH", ["jobs", key]) => keyed(key, job::update),
        ("POST", ["messages", "publication"]) => plain(command::publish),
        ("POST", ["messages", "correlation"]) => plain(command::correlate),
        ("POST", ["signals", "broadcast"]) => plain(command::broadcast),
        ("POST", ["incidents", "search"]) => plain(lists::incidents),
        ("GET", ["incidents", key]) => keyed(key, lists::incident),
        ("POST", ["incidents", key, "resolution"]) => keyed(key, command::resolve),
        ("POST", ["user-tasks", "search"]) => plain(task::search),
        ("GET", ["user-tasks", key]) => keyed(key, task::get),
        ("POST", ["user-tasks", key, "assignment"]) => keyed(key, task::assign),
        ("DELETE", ["user-tasks", key, "assignee"]) => keyed(key, task::unassign),
        ("POST", ["user-tasks", key, "completion"]) => keyed(key, task::complete),
        ("POST", ["user-tasks", key, "variables" | "effective-variables", "search"]) => {
            keyed(key, variable::of_task)
        }
        _ => return None,
    })
}

/// Camunda's problem, with the code and the details that Quorate's own has.
pub(super) fn problem(status: &Status, path: &str) -> Response {
    let (http, title, code) = class_of(status);
    let mut body = detail_of(status).map_or_else(|| json!({}), |it| proto::json::value(&it));
    let members = body.as_object_mut().expect("a message is an object");
    members.remove("message");
    members.extend((!code.is_empty()).then(|| ("code".to_owned(), code.into())));
    let own = [
        ("type", "about:blank"),
        ("title", title),
        ("detail", status.message()),
        ("instance", path),
    ];
    members.extend(own.map(|(name, text)| (name.to_owned(), text.into())));
    members.insert("status".to_owned(), http.as_u16().into());
    (http, [(CONTENT_TYPE, "application/problem+json")], body.to_string()).into_response()
}
