//! The routes of Camunda 7, and its form of a refusal.

mod choice;
mod external_task;
mod instance;
mod typed;

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use serde_json::{Value, json};
use tonic::Status;

use super::members::Members;
use super::{Handler, class_of, json, keyed, plain, time, with};
use crate::definition::key_of;
use crate::engine::{Answered, Engine};

/// The handler of a method and the parts of a path behind `/engine-rest`.
pub(super) fn route(method: &str, parts: &[&str]) -> Option<Handler> {
    let text = |it: &&str| (*it).to_owned();
    Some(match (method, parts) {
        ("POST", ["external-task", "fetchAndLock"]) => plain(external_task::fetch),
        ("POST", ["external-task", id, "complete"]) => with(text(id), external_task::complete),
        ("POST", ["external-task", id, "failure"]) => with(text(id), external_task::fail),
        ("POST", ["external-task", id, "bpmnError"]) => with(text(id), external_task::throw),
        ("POST", ["external-task", id, "lock"]) => with(text(id), external_task::lock),
        ("POST", ["external-task", id, "extendLock"]) => with(text(id), external_task::extend),
        ("POST", ["external-task", id, "unlock"]) => with(text(id), external_task::unlock),
        ("POST", ["deployment", "create"]) => plain(instance::deploy),
        ("GET", ["process-definition"]) => plain(instance::definitions),
        ("POST", ["process-definition", "key", key, "start"]) => {
            with((text(key), String::new()), instance::start_by_key)
        }
        ("POST", ["process-definition", "key", key, "tenant-id", tenant, "start"]) => {
            with((text(key), text(tenant)), instance::start_by_key)
        }
        ("POST", ["process-definition", id, "start"]) => with(text(id), instance::start_by_id),
        ("POST", ["message"]) => plain(instance::message),
        ("POST", ["signal"]) => plain(instance::signal),
        ("GET", ["process-instance"]) => plain(instance::list),
        ("GET", ["process-instance", id]) => keyed(id, instance::get),
        ("DELETE", ["process-instance", id]) => keyed(id, instance::cancel),
        ("GET", ["process-instance", id, "variables"]) => keyed(id, instance::variables),
        ("POST", ["process-instance", id, "variables"]) => keyed(id, instance::set_variables),
        ("GET", ["process-instance", id, "variables", name]) => {
            with((text(id), text(name)), instance::variable)
        }
        ("PUT", ["process-instance", id, "variables", name]) => {
            with((text(id), text(name)), instance::set_variable)
        }
        ("GET", ["process-instance", id, "variables", name, "data"]) => {
            with((text(id), text(name)), instance::content)
        }
        _ => return None,
    })
}

/// Its `type` is Quorate's code. Camunda 7 has no status 409, and its Java client does not know that one.
pub(super) fn exception(status: &Status) -> Response {
    let (http, title, code) = class_of(status);
    let http = if http == StatusCode::CONFLICT { StatusCode::BAD_REQUEST } else { http };
    let code = if code.is_empty() { title } else { &code };
    (http, json(&json!({"type": code, "message": status.message(), "code": null}))).into_response()
}

/// The id of a version.
fn definition_id(key: &str, version: u32) -> String {
    format!("{key}:{version}:{}", key_of(key, version))
}

fn date(ms: i64) -> String {
    time(ms, "+0000")
}

/// Camunda 7 has no name for the default tenant.
fn tenant(engine: &Engine) -> Option<&str> {
    Some(engine.tenant()).filter(|it| !it.starts_with('<'))
}

/// Takes the members that name tenants. They may only repeat that of the credentials.
fn take_tenants(engine: &Engine, members: &mut Members) -> Answered<()> {
    // The Python client sends it whenever its caller names no tenant.
    members.pass(&["withoutTenantId"]);
    let mut named = Vec::new();
    for name in ["tenantId", "tenant-id", "tenantIdIn"] {
        match members.optional(name)? {
            Some(Value::Array(all)) => named.extend(all),
            one => named.extend(one),
        }
    }
    let text = |it: &Value| it.as_str().map_or_else(|| it.to_string(), str::to_owned);
    named.iter().try_for_each(|it| engine.check_tenant(&text(it)))
}
