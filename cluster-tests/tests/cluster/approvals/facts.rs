//! What a business reads of an instance is true: decisions that were taken back, versions, whose vote is in,
//! business keys of called processes.

use cluster_tests::models::Draft;
use quorate_client::{Known, Repair};
use serde_json::{Value, json};

use super::case::*;
use super::returning::child_of;

/// Decisions of a standing as `node:operator`, with what undid them: `n2:bob retract by bob`.
fn decisions(standing: &Value) -> Vec<String> {
    let list = standing["decisions"].as_array().expect("the decisions").clone();
    let told = list.iter().map(|it| {
        let own = format!("{}:{}", text(&it["node"]), text(&it["operator"]));
        match &it["undone"] {
            Value::Null => own,
            undone => {
                assert!(undone["version"].as_u64() > it["version"].as_u64(), "{it}");
                assert!(undone["version"].as_u64() <= standing["version"].as_u64(), "{standing}");
                format!("{own} {} by {}", text(&undone["operation"]), text(&undone["operator"]))
            }
        }
    });
    told.collect()
}

/// The newest decision that holds, as `node:operator`.
fn newest(decision: &Value) -> String {
    format!("{}:{}", text(&decision["node"]), text(&decision["operator"]))
}

#[test]
fn x_01_a_decision_that_was_taken_back_is_told_as_undone_whatever_took_it_back() {
    good(deploy(&serial("x-01-undone", &["n1", "n2", "n3"])));
    let why = |to: &str| json!({ "to": to, "reason": "why" });
    type Move<'a> = &'a dyn Fn(&Case);
    let table: [(Move<'_>, &str); 4] = [
        (
            &|case| drop(good(case.govern("bob", "retract", json!({ "node": "n2" })))),
            "retract by bob",
        ),
        (&|case| drop(good(case.back("n3", "carl", "n2"))), "return by carl"),
        (&|case| drop(good(case.govern("root", "correct", why("n2")))), "correct by root"),
        (&|case| drop(good(case.govern("root", "reroute", why("n2")))), "reroute by root"),
    ];
    for (go_back, undone) in table {
        let case = Case::of("x-01-undone", json!({}));
        case.walk(&["n1", "n2"]);
        assert_eq!(newest(&case.standing()["last_transition"]), "n2:bob");
        go_back(&case);
        let standing = case.standing();
        assert_eq!(decisions(&standing), ["n1:ann".to_owned(), format!("n2:bob {undone}")]);
        assert_eq!(newest(&standing["last_transition"]), "n1:ann", "{undone}");
        case.walk(&["n2", "n3"]);
        assert_eq!(newest(&case.outcome()["last"]), "n3:carl");
    }
    let case = Case::of("x-01-undone", json!({}));
    case.walk(&["n1", "n2", "n3"]);
    good(case.govern("root", "reopen", json!({ "node": "n2", "reason": "why" })));
    let standing = case.standing();
    let told = ["n1:ann", "n2:bob reopen by root", "n3:carl reopen by root"];
    assert_eq!(decisions(&standing), told);
    assert_eq!(newest(&standing["past_outcomes"][0]["last"]), "n3:carl", "it held then");
}

#[test]
fn x_01_a_vote_that_its_task_does_not_come_to_holds_no_longer() {
    let order = r#"mode="all" order="sequential""#;
    let back = r#"<quorate:return to="signer,previous"/>"#;
    let draft = Draft::new("x-01-votes")
        .node(&person("n1", "ann", ""))
        .node(&people("n2", "bob,carl", order, back))
        .end("done")
        .path("start -> n1 -> n2 -> done");
    let case = Case::start(&draft);
    case.walk(&["n1"]);
    case.approve("n2", "bob");
    good(case.back("n2", "carl", "signer"));
    assert_eq!(decisions(&case.standing()), ["n1:ann", "n2:bob return by carl"]);
    case.approve("n2", "bob");
    good(case.govern("root", "terminate", json!({ "reason": "why" })));
    let standing = case.standing();
    assert_eq!(decisions(&standing)[2], "n2:bob terminate by root");
    assert_eq!(newest(&standing["outcome"]["last"]), "n1:ann");
}

#[test]
fn x_01_a_deadline_that_ends_an_instance_names_no_decision_that_was_withdrawn() {
    let rules =
        r#"<quorate:approval onReject="finish"/><quorate:deadline after="PT1S" action="reject"/>"#;
    let draft = Draft::new("x-01-late")
        .node(&person("n1", "ann", ""))
        .node(&person("n2", "bob", rules))
        .node(&person("n3", "carl", ""))
        .end("done")
        .path("start -> n1 -> n2 -> n3 -> done");
    let case = Case::start(&draft);
    case.walk(&["n1", "n2"]);
    good(case.govern("bob", "retract", json!({ "node": "n2" })));
    let outcome = wait_for("its deadline ends it", || {
        let outcome = case.outcome();
        (!outcome.is_null()).then_some(outcome)
    });
    assert_eq!(newest(&outcome["last"]), "n1:ann");
    assert_ne!(outcome["operator"], "bob");
}

#[test]
fn s0_22_what_was_decided_anew_or_corrected_is_no_difference() {
    let draft = Draft::new("s0-22-anew")
        .node(&person("n1", "ann", ""))
        .node(&person("n2", "bob", ""))
        .choice("gate", "n3")
        .node(&person("n3", "carl", ""))
        .node(&person("n4", "dora", ""))
        .end("done")
        .path("start -> n1 -> n2 -> gate")
        .line_if("gate", "n1", r#"decision = "reject""#)
        .line_if("gate", "n4", "amount > 100")
        .path("n3 -> done")
        .path("n4 -> done");
    let case = Case::start_with(&draft, json!({ "amount": 50 }));
    case.walk(&["n1"]);
    case.reject("n2", "bob");
    case.walk(&["n1", "n2"]);
    let check = |case: &Case| {
        let path = format!("/v1/instances/{}/route-check", case.instance);
        let found = good(post(&path, &json!({ "variables": case.variables() })));
        found["divergences"].as_array().expect("a list").len()
    };
    assert_eq!(case.variables()["decision"], "approve");
    assert_eq!(check(&case), 0, "these are the engine's own values");
    let body = json!({ "variables": { "amount": 500 } });
    let path = format!("/v1/instances/{}/variables", case.instance);
    assert_eq!(each(&good(post(&path, &body))["warnings"], "code"), ["ROUTE_DIVERGENCE"]);
    good(case.govern("root", "correct", json!({ "to": "n4", "reason": "it is a large one" })));
    assert_eq!(check(&case), 0, "it went where the warning asked for");
    let reply = good(case.work("n4", "dora", "complete", json!({ "variables": case.variables() })));
    assert_eq!(reply["warnings"], json!([]));
}

#[test]
fn who_reads_or_drafts_makes_no_new_version_for_others() {
    let case = Case::start(&serial("x-02-version", &["n1", "n2"]));
    let version = case.version();
    let key = case.key("n1", "ann");
    good(case.work_at(&key, "ann", "read", json!({})));
    good(case.work_at(&key, "ann", "draft", json!({ "opinion": "so far" })));
    assert_eq!(case.version(), version);
    let newest = case.trace("task.draft_saved")[0]["sequence"].as_u64().expect("a number");
    assert!(newest > version, "the facts are there");
    let body = json!({ "decision": "approve", "expected_version": version });
    good(case.work("n1", "ann", "complete", body.clone()));
    assert_eq!(refused(&case.work("n2", "bob", "complete", body)), "VERSION_CONFLICT");
}

#[test]
fn a_vote_that_is_closed_says_whose_it_was() {
    let draft = Draft::new("x-03-closed")
        .node(&people("n1", "ann,bob", r#"mode="all""#, ""))
        .end("done")
        .path("start -> n1 -> done");
    let case = Case::start(&draft);
    let key = case.key("n1", "ann");
    case.approve("n1", "ann");
    let again = case.work_at(&key, "ann", "complete", json!({ "decision": "reject" }));
    assert_eq!(refused(&again), "VOTE_CLOSED");
    assert!(
        again.json["detail"].as_str().is_some_and(|it| it.contains("ann has decided it: approve")),
        "{}",
        again.text
    );
    assert_eq!(again.json["correctable"], true);
    assert_eq!(decisions(&again.json["standing"]), ["n1:ann"]);
}

#[test]
fn tasks_of_called_processes_carry_the_business_key_of_the_root() {
    let inner = serial("x-04-inner", &["n1"]);
    let call = |id: &str, called: &str, more: &str| {
        Draft::new(id)
            .node(&format!(
                r#"<callActivity id="call" calledElement="{called}">{more}</callActivity>"#
            ))
            .end("done")
            .path("start -> call -> done")
    };
    good(deploy(&inner));
    good(deploy(&call("x-04-middle", "x-04-inner", "")));
    let root = Case::start(&call("x-04-root", "x-04-middle", ""));
    let key = root.standing()["business_key"].clone();
    let middle = wait_for("the called process calls", || {
        let current = root.standing()["current_nodes"].clone();
        let child = current[0]["waits_for"]["instance_key"].as_str()?.to_owned();
        Some(Case { instance: child })
    });
    let inner = child_of(&middle);
    assert_eq!(
        (&middle.standing()["business_key"], &inner.standing()["business_key"]),
        (&key, &key)
    );
    let inbox = good(get(&format!("/v1/inbox?user=ann&business_key={}", text(&key))));
    assert_eq!(each(&inbox["tasks"], "instance_key"), [&*inner.instance]);

    // The key finds a called instance too, but is not taken by it.
    let list = |definition: &str| {
        let url = format!("/v1/instances?definition_key={definition}&business_key={}", text(&key));
        each(&good(get(&url))["instances"], "key")
    };
    assert_eq!([list("x-04-root"), list("x-04-inner")], [[&*root.instance], [&*inner.instance]]);
    let body = json!({ "definition_key": "x-04-inner", "business_key": key, "initiator": "ines" });
    assert_eq!(good(post("/v1/instances", &body))["created"], true);

    let named = r#"<extensionElements><camunda:in xmlns:camunda="http://camunda.org/schema/1.0/bpmn" businessKey="own"/></extensionElements>"#;
    let other = child_of(&Case::start(&call("x-04-named", "x-04-inner", named)));
    assert_eq!(other.standing()["business_key"], "own", "the file names it");
}

#[tokio::test]
async fn s0_18_a_refusal_says_how_the_business_is_repaired() {
    let case = Case::start(&serial("s0-18-repair", &["n1", "n2", "n3"]));
    let key: i64 = case.key("n1", "ann").parse().expect("a key");
    case.walk(&["n1", "n2"]);
    let version = case.version();
    good(case.back("n3", "carl", "n2"));
    let client = cluster().client().await;
    let ann = proto::v1::Operator::new("ann", &[]);
    let late = client.call(cluster_tests::requests::claim(key, ann)).await.expect_err("it is done");
    assert_eq!((late.code.as_str(), late.repair()), ("TASK_NOT_OPEN", Repair::Adopt));
    let known = Known {
        instance_key: case.instance.parse().expect("a key"),
        version,
        nodes: vec!["n3".into()],
        ..Known::default()
    };
    let adopt = client.reconcile(&known).await.expect("it answers");
    assert!(!adopt.agrees);
    assert_eq!(adopt.nodes, ["n2"]);
    let [undone] = adopt.decisions.as_slice() else { panic!("one was undone since: {adopt:?}") };
    assert_eq!(undone.undone.as_ref().map(|it| it.operation.as_str()), Some("return"));
}
