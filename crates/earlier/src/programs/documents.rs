//! The members that the JSON documents of the command line had in release 65b7468.

use quorate_client::EarlierScript;
use serde_json::{Map, Value, json};

/// Every `waits_for` had all of these.
const WAITS_FOR: &str = "assignee candidate_users candidate_groups form_key priority job_type \
    attempts_left worker deadline is_handler due_at host_key name correlation_key expression \
    definition_key definition_version instance_key done total startable delegated_by \
    substituted_from added_by is_read";
/// Every fact had all of these, and the lists.
const FACT: &str = "node node_name visit line line_number activity_key incident_key operator \
    decision opinion variables code message branch region attempt attempts_left due_at related_key \
    name correlation_key value caught_by run to signature";
const FACT_LISTS: &str = "lines branches people path";

/// The document of a command with its old members. `fields` of a task and `headers` of a job were
/// objects and are lists, so they are the old ones only if `replaces` says so.
pub(super) fn old(words: &str, today: &Value, replaces: bool) -> Value {
    let mut made = today.clone();
    let it = &mut made;
    match words {
        EarlierScript::FAILURE => each(it, "error", &failure),
        "instance get" => lift(it, standing(&today["standing"])),
        "instance current" => each(it, "current_nodes.*", &current_node),
        "instance preview" => each(it, "next.*", &current_node),
        "instance trace" => each(it, "entries.*", &fact),
        "task get" => task(it, replaces),
        "definition get" => file(it, "definition"),
        "decision show" => file(it, "decision"),
        "directory show" => lift(it, today["person"].clone()),
        "directory department" => lift(it, today["department"].clone()),
        "job activate" if replaces => {
            each(it, "jobs.*.headers", &|headers| *headers = by_name(headers, "value").into());
        }
        "cluster status" | "cluster wait" => each(it, "partitions.*.replicas.*", &|replica| {
            add(replica, "matched_index", replica["applied_index"].clone());
        }),
        // These names are the user's.
        "instance variables" => {}
        _ => match words.split(' ').next().unwrap_or_default() {
            "call" => {}
            "feed" if today.get("entries").is_some() => each(it, "entries.*", &fact),
            "feed" => fact(it),
            "handover" => each(it, "items.*", &|item| {
                for name in ["code", "message"] {
                    add(item, name, item["result"][name].clone());
                }
            }),
            _ if today.get("closed_keys").is_some() => {
                add(it, "instance", standing(&today["standing"]));
                add(it, "opened", today["opened_keys"].clone());
                add(it, "closed", today["closed_keys"].clone());
            }
            _ => {}
        },
    }
    made
}

fn failure(error: &mut Value) {
    add_all(error, "standing instance_key", &Value::Null);
    add_all(error, "findings allowed refused missing", &json!([]));
    each(error, "standing", &|it| *it = standing(it));
}

fn standing(today: &Value) -> Value {
    let mut made = today.clone();
    add(&mut made, "key", today["instance_key"].clone());
    each(&mut made, "current_nodes.*", &current_node);
    made
}

fn current_node(node: &mut Value) {
    add(node, "kind", node["waits_for"]["kind"].as_str().unwrap_or("unknown").into());
    each(node, "waits_for", &|it| add_all(it, WAITS_FOR, &Value::Null));
}

fn fact(entry: &mut Value) {
    add_all(entry, FACT, &Value::Null);
    add_all(entry, FACT_LISTS, &json!([]));
    each(entry, "signature", &|it| add_all(it, "digest form_sha256", &Value::Null));
}

fn task(document: &mut Value, replaces: bool) {
    lift(document, document["task"].clone());
    if replaces {
        let mut fields = by_name(&document["fields"], "access");
        fields.insert("*".to_owned(), document["other_fields"].clone());
        document["fields"] = fields.into();
    }
}

fn file(document: &mut Value, name: &str) {
    lift(document, document[name].clone());
    add(document, "xml_bytes", document["xml"].as_str().map(str::len).into());
}

/// One member of each entry of a list, by the name of the entry.
fn by_name(list: &Value, member: &str) -> Map<String, Value> {
    let named = |it: &Value| Some((it["name"].as_str()?.to_owned(), it[member].clone()));
    list.as_array().into_iter().flatten().filter_map(named).collect()
}

/// Adds the members of one object to another.
fn lift(object: &mut Value, inner: Value) {
    let Value::Object(members) = inner else { return };
    for (name, value) in members {
        add(object, &name, value);
    }
}

fn add_all(object: &mut Value, names: &str, value: &Value) {
    for name in names.split_whitespace() {
        add(object, name, value.clone());
    }
}

/// Adds a member, unless today's has this name.
fn add(object: &mut Value, name: &str, value: Value) {
    if let Some(members) = object.as_object_mut() {
        members.entry(name).or_insert(value);
    }
}

/// Changes the values at a path. `*` means every entry of a list.
fn each(value: &mut Value, path: &str, change: &dyn Fn(&mut Value)) {
    let (step, rest) = path.split_once('.').unwrap_or((path, ""));
    match (step, value) {
        ("", value) => change(value),
        ("*", Value::Array(entries)) => entries.iter_mut().for_each(|it| each(it, rest, change)),
        (_, value) => value.get_mut(step).into_iter().for_each(|it| each(it, rest, change)),
    }
}
