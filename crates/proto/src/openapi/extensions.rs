//! The `x-` members of an operation: what a library must know of it, and OpenAPI has no word for.

use prost_reflect::MethodDescriptor;
use serde_json::Value;

use crate::http::{self, Route};
use crate::json;

/// Adds the name, and those of the other members that hold.
pub(super) fn add(route: &Route, operation: &mut Value) {
    let method = &route.method;
    operation["x-name"] = name(route).into();
    if let Some(first) = http::same_as(method) {
        operation["x-same-as"] = method_name(&first).into();
    }
    let flags = [
        ("x-read-only", http::only_reads(method)),
        ("x-request-id", takes(method, "request_id")),
        ("x-slow", http::is_slow(method)),
        ("x-stream", method.is_server_streaming()),
    ];
    for (flag, _) in flags.into_iter().filter(|(_, holds)| *holds) {
        operation[flag] = true.into();
    }
    let reply = method.output();
    if http::only_reads(method) && reply.get_field_by_name("next_cursor").is_some() {
        let lists = reply.fields().filter(|it| it.is_list() && it.name() != "positions");
        operation["x-paged"] = lists.map(|it| json::name(&it).to_owned()).collect();
    }
}

/// A name that no other route has. A second route is named after the last field of its path, as in
/// `complete_task_by_node`.
pub(super) fn name(route: &Route) -> String {
    let name = method_name(&route.method);
    match route.fields().last().filter(|_| route.number > 0) {
        Some(field) => {
            format!("{name}_by_{}", field.trim_start_matches("task.").trim_end_matches("_key"))
        }
        None => name,
    }
}

/// Where several services have a method of this name, the service stands before it. A method need
/// not give way to a second name.
fn method_name(method: &MethodDescriptor) -> String {
    if http::find(method.name()).is_ok_and(|found| found == *method) {
        return http::name_of(method.name());
    }
    let service = method.parent_service();
    http::name_of(&format!("{}{}", service.name().trim_end_matches("Service"), method.name()))
}

fn takes(method: &MethodDescriptor, name: &str) -> bool {
    json::fields(&method.input()).iter().any(|it| it.field.name() == name)
}
