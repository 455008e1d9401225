//! What a business is told is true, and a repeat is told the same.

use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

fn id() -> String {
    uuid::Uuid::now_v7().to_string()
}

#[test]
fn a_command_that_changed_nothing_is_remembered() {
    let case = Case::start(&serial("told-0", &["n1", "n2", "n3"]));
    let body = json!({ "to": "n1", "reason": "as we have it", "request_id": id() });
    let version = case.version();
    let first = good(case.govern("root", "correct", body.clone()));
    assert_eq!(case.version(), version, "it was there already");
    case.walk(&["n1", "n2"]);
    assert_eq!(good(case.govern("root", "correct", body)), first, "where it was true, too");
    assert_eq!(case.nodes(), ["n3"], "both approvals stand");
}

#[test]
fn a_repeat_is_answered_with_the_position_of_the_first_reply() {
    let case = Case::start(&serial("told-1", &["n1", "n2", "n3"]));
    let key = case.key("n1", "ann");
    let body = json!({ "decision": "approve", "request_id": id() });
    let first = good(case.work_at(&key, "ann", "complete", body.clone()));
    case.walk(&["n2"]);
    assert_eq!(good(case.work_at(&key, "ann", "complete", body)), first);
}

#[test]
fn the_same_payload_in_other_clothes_is_the_same() {
    good(deploy(&serial("told-2", &["n1", "n2"])));
    let business_key = id();
    let start = |variables: &str| {
        let text = format!(
            r#"{{"definition_key": "told-2", "business_key": "{business_key}", "variables": {variables}}}"#
        );
        let body: Value = serde_json::from_str(&text).expect("it is JSON");
        post("/v1/instances", &body)
    };
    let first = good(start(r#"{"order": {"price": 1200.50, "note": null}, "list": [null, 1]}"#));
    let again = good(start(r#"{"list": [null, 1.0], "order": {"price": 1200.5}, "more": null}"#));
    assert_eq!(again["standing"]["instance_key"], first["standing"]["instance_key"]);
    assert_eq!((&first["created"], &again["created"]), (&json!(true), &json!(false)));
    let other = start(r#"{"order": {"price": 1200.5}, "list": [1, null]}"#);
    assert_eq!(refused(&other), "IDEMPOTENCY_CONFLICT", "items of a list keep their places");

    let case = Case { instance: text(&first["standing"]["instance_key"]).to_owned() };
    let kept = case.variables()["order"].to_string();
    assert_eq!(kept, r#"{"note":null,"price":1200.50}"#, "as it came first");
    let (key, request) = (case.key("n1", "ann"), id());
    let complete = |groups: Value, variables: Value| {
        let body = json!({ "request_id": request, "decision": "approve", "variables": variables,
                           "operator": { "user": "ann", "groups": groups } });
        post(&format!("/v1/tasks/{key}/complete"), &body)
    };
    let first = good(complete(json!(["a", "b"]), json!({ "sum": 7, "why": null })));
    assert_eq!(good(complete(json!(["b", "a", "b"]), json!({ "sum": 7.0 }))), first);
    assert_eq!(refused(&complete(json!(["a"]), json!({ "sum": 7 }))), "IDEMPOTENCY_CONFLICT");
}

/// A process that ends soon unless somebody knows of it.
fn acknowledged(id: &str, within: &str) -> Draft {
    let policies = format!(
        r#"<extensionElements><quorate:policies acknowledgeWithin="{within}" cancelUnacknowledged="true"/></extensionElements>"#
    );
    Draft::new(id)
        .node(&policies)
        .node(&person("n1", "ann", ""))
        .node(&person("n2", "bob", ""))
        .end("done")
        .path("start -> n1 -> n2 -> done")
}

#[test]
fn a_start_that_nobody_acknowledged_can_start_again_once() {
    good(deploy(&acknowledged("told-3", "PT2S")));
    let body = json!({ "definition_key": "told-3", "business_key": id(), "request_id": id() });
    let start = || {
        let reply = good(post("/v1/instances", &body));
        let instance = text(&reply["standing"]["instance_key"]).to_owned();
        (Case { instance }, reply["created"] == true)
    };
    let (lost, _) = start();
    wait_for("it is abandoned", || (!lost.outcome().is_null()).then_some(()));
    assert_eq!(lost.outcome()["class"], "abandoned");
    let (second, created) = start();
    assert!(created && second.instance != lost.instance);
    good(second.govern("ines", "acknowledge", json!({})));
    let (same, created) = start();
    assert_eq!((same.instance, created), (second.instance, false));
    let again = lost.govern("root", "reopen", json!({ "node": "n1", "reason": "late" }));
    assert_eq!(refused(&again), "OPERATION_NOT_POSSIBLE", "its key has another instance");
}

#[test]
fn whoever_decides_a_task_acknowledges_the_start() {
    let case = Case::start(&acknowledged("told-4", "PT1H"));
    assert_eq!(case.standing()["unacknowledged"], true);
    let reply = case.approve("n1", "ann");
    assert_eq!(reply["standing"]["unacknowledged"], false);
    let returned = Case::of("told-4", json!({}));
    let read = returned.work("n1", "ann", "read", json!({}));
    assert_eq!(good(read)["standing"]["unacknowledged"], true, "that was no decision");
}

#[test]
fn a_reply_says_where_caller_and_child_stand() {
    good(deploy(&serial("told-5-child", &["n1", "n2"])));
    let call = |id: &str| format!(r#"<callActivity id="{id}" calledElement="told-5-child"/>"#);
    let caller = Draft::new("told-5")
        .node(&person("n3", "carl", ""))
        .node(&call("first"))
        .node(&call("second"))
        .end("done")
        .path("start -> n3 -> first -> second -> done");
    let case = Case::start(&caller);
    let reply = case.approve("n3", "carl");
    let [child] = &reply["family"].as_array().expect("a list")[..] else { panic!("{reply:#}") };
    assert_eq!(each(&child["current_nodes"], "node"), ["n1"]);
    assert_eq!(child["parent_key"], *case.instance);
    assert_eq!((&reply["warnings"], &reply["family_truncated"]), (&json!([]), &json!(false)));
    assert_eq!(reply["standing"], case.standing(), "its newest version is told");

    let child = Case { instance: text(&child["instance_key"]).to_owned() };
    child.walk(&["n1"]);
    let key = child.key("n2", "bob");
    let body = json!({ "decision": "approve", "request_id": id() });
    let reply = good(child.work_at(&key, "bob", "complete", body.clone()));
    assert_eq!(reply["standing"]["outcome"]["code"], "done");
    let family = &reply["family"];
    assert_eq!(family[0]["instance_key"], *case.instance, "callers first");
    assert_eq!(each(&family[0]["current_nodes"], "node"), ["second"]);
    assert_eq!(each(&family[1]["current_nodes"], "node"), ["n1"], "and what it called next");
    Case { instance: text(&family[1]["instance_key"]).to_owned() }.walk(&["n1"]);
    assert_eq!(good(child.work_at(&key, "bob", "complete", body)), reply);
}

#[test]
fn a_feed_refuses_a_position_behind_its_end() {
    let case = Case::start(&serial("told-6", &["n1"]));
    let reply = case.approve("n1", "ann");
    let (partition, index) = (&reply["position"]["partition"], &reply["position"]["index"]);
    good(get(&format!("/v1/feed?partition={partition}&after={index}")));
    let beyond = get(&format!("/v1/feed?partition={partition}&after=999999999&wait_ms=30000"));
    assert_eq!(refused(&beyond), "FEED_POSITION_UNKNOWN");
    assert!(text(&beyond.json["detail"]).contains("ends at"), "{}", beyond.text);
}

#[test]
fn decisions_that_are_left_out_are_told_of() {
    let nodes: Vec<String> = (1..=22).map(|number| format!("s{number}n1")).collect();
    let nodes: Vec<&str> = nodes.iter().map(String::as_str).collect();
    let case = Case::start(&serial("told-7", &nodes));
    case.walk(&nodes[..20]);
    let known = case.standing();
    assert_eq!(known["decisions"].as_array().map(Vec::len), Some(20));
    assert_eq!(known["decisions_truncated"], false, "these are all");
    case.walk(&nodes[20..21]);
    assert_eq!(case.standing()["decisions_truncated"], true);
    let body = json!({ "decision": "approve", "known_version": known["version"] });
    let reply = good(case.work(nodes[21], "ann", "complete", body));
    assert_eq!(reply["standing"]["decisions"].as_array().map(Vec::len), Some(2));
    assert_eq!(reply["standing"]["decisions_truncated"], false, "nothing new is left out");
}
