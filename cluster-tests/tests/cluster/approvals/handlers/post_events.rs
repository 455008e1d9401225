//! What handlers are told, in which order, and what happens while they are down.

use std::collections::BTreeSet;

use cluster_tests::ledger;

use super::*;

fn distinct(calls: &[Call], names: &str) -> usize {
    BTreeSet::from_iter(words(calls, names)).len()
}

#[test]
fn s1_17_s1_35_s1_36_s1_38_s1_56_an_event_says_where_it_happens() {
    let case = Case::start(&around(
        "s1-17",
        &people(
            "n2",
            "bob, eve",
            r#"mode="all""#,
            &handler("task.before_submit, task.submitted", ""),
        ),
    ));
    case.walk(&["n1"]);
    let items = ["bob", "eve"].map(|user| (user, case.key("n2", user)));
    for (user, item) in &items {
        good(case.work(
            "n2",
            user,
            "complete",
            json!({"decision": "approve", "variables": {"by": user}}),
        ));
        // A handler that was written for schema 1 reads these members. None may change or go.
        let wanted = json!({"schema": 1, "definition_key": "s1-17", "definition_version": 1,
            "business_id": case.standing()["business_key"], "instance_id": case.instance, "generation": 1,
            "node_id": "n2", "visit": 1, "task_id": item, "operator": user, "initiator": "ines", "handler": "erp",
            "decision": "approve", "auto": false, "attempt": 1});
        for call in case.told().iter().rev().take(2) {
            wanted
                .as_object()
                .unwrap()
                .iter()
                .for_each(|(name, value)| assert_eq!(&call.data[name], value, "{name}"));
            assert_eq!(
                (text(&call.data["variables"]["by"]), call.text("event_key")),
                (*user, call.key())
            );
        }
    }
    let calls = case.told();
    assert_eq!(["business_id", "task_id", "event_key"].map(|it| distinct(&calls, it)), [1, 2, 4]);
}

#[test]
fn s1_26_s1_28_a_new_visit_is_a_new_event_and_a_repeated_request_is_none() {
    let case = behind_n1("s1-26", &handler(SUBMIT, r#"retries="1""#));
    let (key, body) = (case.key("n2", ""), json!({"request_id": uuid::Uuid::now_v7()}));
    for _ in 0..5 {
        good(case.work_at(&key, "bob", "complete", body.clone()));
    }
    assert_eq!(case.told().len(), 1);
    good(case.back("n3", "carl", "n2"));
    ERP.on("s1-26", |call| if call.data["attempt"] == 1 { broken() } else { PASS });
    good(case.submit(json!({})));
    let calls = case.told();
    assert_eq!(words(&calls, "visit attempt"), ["1 1", "2 1", "2 2"]);
    assert!(calls[0].key() != calls[1].key() && calls[1].key() == calls[2].key());
}

#[test]
fn s1_37_a_start_after_a_withdrawal_is_a_new_instance_of_the_next_generation() {
    good(deploy(&having(serial("s1-37", &["n1", "n2"]), &handler(SUBMIT, ""))));
    let start = |id: u128| {
        let body = json!({"definition_key": "s1-37", "business_key": "K", "initiator": "ines", "request_id": uuid::Uuid::from_u128(id)});
        Case { instance: text(&good(post("/v1/instances", &body))["instance_key"]).to_owned() }
    };
    let (first, reopen) = (start(1), json!({"node": "n2", "reason": "again"}));
    first.walk(&["n1"]);
    good(first.govern("ines", "withdraw", json!({})));
    assert_eq!(start(1).instance, first.instance, "a late repeat starts nothing");
    let second = start(2);
    second.walk(&["n1"]);
    let calls = second.told();
    assert_eq!(words(&calls, "business_id node_id generation"), ["K n1 1", "K n1 2"]);
    assert_eq!([distinct(&calls, "instance_id"), distinct(&calls, "event_key")], [2, 2]);
    assert_eq!(refused(&first.govern("root", "reopen", reopen.clone())), "OPERATION_NOT_POSSIBLE");
    good(second.govern("ines", "withdraw", json!({})));
    good(second.govern("root", "reopen", reopen));
    assert_eq!(start(3).instance, second.instance, "it has its key again");
}

#[test]
fn s1_55_s1_57_a_return_to_the_initiator_names_what_it_undoes_and_begins_a_generation() {
    let case = Case::start(&having(
        serial("s1-57", &["n1", "n2"]),
        &handler("task.before_submit, task.before_return, task.returned", ""),
    ));
    case.walk(&["n1"]);
    let plan = good(case.back("n2", "bob", "initiator"));
    let undone: Vec<_> =
        case.told()[1..].iter().map(|it| each(&it.data["undone"], "node_id")).collect();
    assert!(
        undone == [path_of(&plan), path_of(&plan)]
            && undone[0].starts_with(&["n2".into(), "n1".into()]),
        "{undone:?}"
    );
    case.approve("start", "ines");
    case.walk(&["n1"]);
    let calls: Vec<Call> =
        case.told().into_iter().filter(|it| it.text("node_id") == "n1").collect();
    assert_eq!(words(&calls, "generation"), ["1", "2"]);
    assert_eq!(
        [distinct(&calls, "business_id instance_id node_id"), distinct(&calls, "event_key")],
        [1, 2]
    );
}

#[test]
fn s1_32_s1_33_a_failing_handler_is_retried_and_the_record_shows_it() {
    ERP.on("s1-33", |call| {
        std::thread::sleep(std::time::Duration::from_millis(20));
        if call.data["attempt"] == 4 { Reaction::Answer(json!("thanks")) } else { broken() }
    });
    let case = behind_n1("s1-33", &handler("task.assigned", r#"pause="PT0.05S""#));
    let record = case.dispatch("delivered");
    assert_eq!(
        [&record["event"], &record["idempotency_key"], &record["answer"]],
        ["task.assigned", case.told()[0].key(), "\"thanks\""]
    );
    assert!(record["attempts"] == 4 && record["took_ms"].as_u64() >= Some(20), "{record}");
    let ms = |time: &Value| text(time).parse::<jiff::Timestamp>().unwrap().as_millisecond();
    let failures = case.trace("dispatch.paused");
    assert_eq!(
        failures.iter().map(|it| ms(&it["due_at"]) - ms(&it["at"])).collect::<Vec<_>>(),
        [50, 100, 200]
    );
    assert!(text(&failures[0]["message"]).contains("500"));
    assert!(cli(&["dispatch", "get", text(&record["key"])]).1.contains(r#""assignee": "bob""#));
}

#[test]
fn s0_14_s0_31_a_dead_letter_lets_its_queue_go_on_and_can_be_sent_again() {
    ERP.on("dead", |call| if call.text("event") == "process.started" { broken() } else { PASS });
    let case = Case::start(&having(
        serial("dead", &["n1"]),
        &handler("process.started, process.finished", r#"retries="3" pause="PT0.02S""#),
    ));
    case.walk(&["n1"]);
    assert_eq!(case.rest(), ["dead", "delivered"]);
    assert!(cli(&["dispatch", "list", "--state", "dead"]).1.contains(&case.instance));
    ERP.on("dead", |_| PASS);
    mend("retry", &case.dispatch("dead"));
    assert_eq!(words(&case.told(), "sequence"), ["1", "1", "1", "1", "2", "1"]);
    assert_eq!(
        (case.rest(), ledger::effects(&case.told()).len()),
        (vec!["delivered".to_owned(); 2], 2)
    );
}

#[test]
fn s1_39_a_receiver_that_is_down_holds_up_its_own_queue_and_gets_all_once_in_order() {
    let crm = ThirdParty::start();
    let settings = Settings::quick(1)
        .endpoint("endpoints.erp", &ERP.url())
        .endpoint("endpoints.crm", &crm.url());
    let _own = own_cluster(settings.with("retention", "keep_finished", r#""PT0.001S""#));
    crm.go_down();
    let to_erp = handler("process.started, task.submitted, process.finished", r#"pause="PT0.05S""#);
    let both =
        format!("<extensionElements>{}{to_erp}</extensionElements>", to_erp.replace("erp", "crm"));
    let case = Case::start(&serial("s1-39", &["n1"]).node(&both));
    case.walk(&["n1"]);
    arrived(&ERP, "s1-39", 3);
    let metrics =
        || cluster_tests::rest::get(&format!("{}/metrics", cluster().admin(1))).unwrap().text;
    wait_for("the breaker opens", || {
        metrics().contains(r#"endpoint_breaker_open{endpoint="crm"} 1"#).then_some(())
    });
    cluster().kill(1);
    cluster().spawn(1);
    cluster().wait_ready();
    let waiting = case.dispatch("queued");
    crm.come_up();
    wait_for("the instance is removed with its dispatches", || {
        (get(&format!("/v1/dispatches/{}", text(&waiting["key"]))).status == 404).then_some(())
    });
    assert_eq!(
        words(&crm.calls("s1-39"), "sequence event"),
        ["1 process.started", "2 task.submitted", "3 process.finished"]
    );
}

#[test]
fn s1_41_a_post_event_that_hangs_delays_nobody_and_can_be_skipped() {
    let _gate = hold(&ERP, "s1-41", "notify");
    let case = Case::start(&having(
        serial("s1-41", &["n1", "n2"]),
        &handler("task.submitted", r#"timeout="PT1M""#),
    ));
    case.walk(&["n1", "n2"]);
    assert_eq!(each(&case.dispatches(), "state"), ["calling", "queued"]);
    mend("skip", &case.dispatch("calling"));
    mend("cancel", &case.dispatch("calling"));
    assert_eq!(case.rest(), ["skipped", "cancelled"]);
}

#[test]
fn every_post_event_comes() {
    let all = bpmn::EventName::ALL
        .iter()
        .filter(|it| !it.is_pre_event())
        .map(|it| it.as_str().to_owned());
    let all: BTreeSet<String> = all.collect();
    let late = person("n3", "= last", r#"<quorate:deadline after="PT0.1S" action="pass"/>"#);
    let draft = Draft::new("every")
        .node(&person("n1", "ann", ""))
        .node(&people("n2", "bob", r#"mode="all""#, ""))
        .node(&late)
        .end("done");
    let case = Case::start(&having(
        draft.path("start -> n1 -> n2 -> n3 -> done"),
        &handler(&Vec::from_iter(all.clone()).join(","), ""),
    ));
    let admin = |how, mut body: Value| {
        body["reason"] = json!("a test");
        good(case.govern("root", how, body));
    };
    case.walk(&["n1"]);
    good(case.govern("ann", "retract", json!({"node": "n1"})));
    case.walk(&["n1"]);
    good(case.back_with("n2", "bob", "initiator", json!({"resubmit": "straight_back"})));
    case.approve("start", "ines");
    good(case.back("n2", "bob", "n1"));
    admin("reroute", json!({"to": "n2"}));
    good(case.govern("ines", "remind", json!({})));
    good(case.work("n2", "bob", "add-approver", json!({"users": ["eve"], "position": "parallel"})));
    good(case.work("n2", "bob", "remove-approver", json!({"user": "eve"})));
    good(case.work("n2", "bob", "transfer", json!({"to": "dora"})));
    good(case.work("n2", "dora", "delegate", json!({"to": "zoe"})));
    for how in ["withdraw", "terminate"] {
        admin(how, json!({}));
        admin("reopen", json!({"node": "n2"}));
    }
    case.walk(&["n2"]);
    admin("correct", json!({"to": "n2", "variables": {"last": "carl"}}));
    case.walk(&["n2"]);
    wait_for("the deadline passes", || case.outcome().as_object().map(drop));
    admin("revoke", json!({}));
    assert_eq!(BTreeSet::from_iter(words(&case.told(), "event")), all);
}

#[test]
fn s1_27_the_check_finds_what_a_handler_does_wrong() {
    // It books at every call, and answers "already done" to a business object that it knows.
    let (party, booked) = (ThirdParty::start(), std::sync::Arc::new(Mutex::new(Vec::new())));
    let books = booked.clone();
    party.on("", move |_| Reaction::Answer(json!(books.lock().unwrap().len())));
    party.on("handler-check", move |call| {
        let (mut booked, this) =
            (booked.lock().unwrap(), words(std::slice::from_ref(call), "business_id phase"));
        let is_known = booked.contains(&this);
        booked.push(this);
        if is_known { strong() } else { PASS }
    });
    let (has_passed, said) = cli(&["handler", "check", &party.url()]);
    for wrong in
        ["the answer changed", "taken for a repeat", "the try after the cancel was accepted"]
    {
        assert!(!has_passed && said.contains(wrong), "{wrong}: {said}");
    }
    let (_, said) = cli(&["handler", "check", &party.url(), "--state", &party.url()]);
    assert!(said.contains("it acted again") && said.matches("WRONG").count() == 7, "{said}");
    assert!(said.contains("NOTE   a newer call comes with the same operation_key"), "{said}");
}
