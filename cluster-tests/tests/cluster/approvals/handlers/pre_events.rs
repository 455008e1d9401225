//! What the answer to a pre-event does, for each of the seven.

use cluster_tests::ledger::{self, EVENTS};

use super::*;

/// An operation with a pre-event, ready to be sent.
struct Operation {
    id: String,
    path: String,
    body: Value,
}

impl Operation {
    fn of(name: &str, event: &str, handlers: &str) -> Self {
        let id = format!("{name}-{event}");
        good(deploy(&having(serial(&id, &["n1", "n2"]), handlers)));
        let verb = event.split_once("before_").unwrap().1;
        if verb == "start" {
            let body = json!({"definition_key": id, "business_key": "K", "initiator": "ines"});
            return Self { id, path: "/v1/instances".into(), body };
        }
        let case = Case::of(&id, json!({}));
        case.walk(if verb == "submit" { &[] } else { &["n1"] });
        let whole = format!("/v1/instances/{}/{verb}", case.instance);
        let (path, user, mut body) = match verb {
            "submit" => (format!("/v1/tasks/{}/complete", case.key("n1", "")), "ann", json!({})),
            "finish" => (format!("/v1/tasks/{}/complete", case.key("n2", "")), "bob", json!({})),
            "return" => (
                format!("/v1/tasks/{}/return", case.key("n2", "")),
                "bob",
                json!({"to": "previous"}),
            ),
            "retract" => (whole, "ann", json!({"node": "n1"})),
            "withdraw" => (whole, "ines", json!({})),
            _ => (whole, "root", json!({"reason": "over"})),
        };
        body["operator"] = operator(user);
        Self { id, path, body }
    }

    /// All seven, each with one handler.
    fn all(name: &str, options: &str) -> [Self; 7] {
        EVENTS.map(|(event, _)| Self::of(name, event, &handler(event, options)))
    }

    fn send(&self) -> Answer {
        post(&self.path, &self.body)
    }

    /// What others see of its instance.
    fn seen(&self) -> Value {
        good(get(&format!("/v1/instances?definition_key={}", self.id)))["instances"].take()
    }

    fn case(&self) -> Case {
        Case { instance: text(&self.seen()[0]["key"]).to_owned() }
    }
}

fn is_asked_before_and_told_after((pre, post): (&str, &'static str)) {
    let it = Operation::of("pair", pre, &handler(&format!("{pre}, {post}"), r#"pause="PT0.01S""#));
    ERP.on(&it.id, move |call| match (call.data["attempt"] == 1, call.text("event") == post) {
        (true, false) => strong(),
        (true, true) => broken(),
        _ => PASS,
    });
    let before = it.seen();
    assert_eq!(refused(&it.send()), "STRONG_BLOCKED");
    assert_eq!(words(&ERP.calls(&it.id), "event"), [pre]);
    assert_eq!(it.seen(), before, "nothing is committed");
    good(it.send());
    assert_ne!(it.seen(), before);
    let calls = it.case().told();
    assert_eq!(
        words(&calls, "event"),
        [pre, pre, post, post],
        "the refused operation is never told"
    );
    assert_eq!(calls[2].key(), calls[3].key());
}

#[test]
fn s1_01_s1_02_a_start_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[0]);
}

#[test]
fn s1_03_s1_04_a_termination_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[1]);
}

#[test]
fn s1_05_s1_06_the_end_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[2]);
}

#[test]
fn s1_07_s1_08_a_withdrawal_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[3]);
}

#[test]
fn s1_09_s1_10_a_submit_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[4]);
}

#[test]
fn s1_11_s1_12_a_return_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[5]);
}

#[test]
fn s1_13_s1_14_a_retraction_is_asked_before_and_told_after() {
    is_asked_before_and_told_after(EVENTS[6]);
}

#[test]
fn s1_15_handlers_are_asked_from_the_node_outwards() {
    let _own = own_cluster(Settings::quick(1).endpoint("endpoints.erp", &ERP.url()));
    let node = person("n2", "bob", &handler(SUBMIT, r#"name="node""#));
    let case = Case::start(&having(
        around("s1-15", &node),
        &handler("task.before_submit, process.before_withdraw", ""),
    ));
    case.walk(&["n1"]);
    let set = |key: Value, endpoint| {
        cli(&["call", "SetHandlers", &json!({"definition_key": key, "handlers": [{"endpoint": endpoint, "events": [SUBMIT]}]}).to_string()])
    };
    assert!(set(Value::Null, "erp").0 && set(json!("s1-15"), "erp").0);
    assert!(
        set(json!("s1-15"), "crm").1.contains("There is no endpoint crm")
            && set(json!("other"), "erp").1.contains("DEFINITION_NOT_FOUND")
    );
    case.walk(&["n2"]);
    good(case.govern("ines", "withdraw", json!({})));
    assert_eq!(
        words(&case.told(), "node_id handler"),
        ["n1 erp", "n2 node", "n2 erp", "n2 definition/erp", "n2 all/erp", "null erp"]
    );
}

#[test]
fn s1_16_a_start_is_known_again_by_its_business_key_or_its_token() {
    let mut it = Operation::of("s1-16", EVENTS[0].0, &two_handlers(EVENTS[0].0));
    ERP.on(&it.id, two_blocks_once);
    let blocked = it.send().json;
    assert_eq!(
        refused(&get(&format!("/v1/instances/{}", text(&blocked["instance_key"])))),
        "INSTANCE_NOT_FOUND"
    );
    assert_eq!([&good(it.send())["created"], &good(it.send())["created"]], [true, false]);
    assert_eq!(
        words(&tries(&it.id), "handler business_id instance_id"),
        ["one K null", "two K null", "two K null"]
    );
    ERP.on(&it.id, |_| weak());
    it.body["business_key"] = Value::Null;
    it.body["ack_token"] = it.send().json["ack_token"].take();
    good(it.send());
    assert_eq!(tries(&it.id).len(), 5);
}

#[test]
fn s1_19_s1_31_s1_54_a_success_is_not_asked_again_when_another_handler_has_blocked() {
    for (pre, post) in EVENTS {
        let it = Operation::of("s1-54", pre, &two_handlers(&format!("{pre}, {post}")));
        ERP.on(&it.id, two_blocks_once);
        assert_eq!(refused(&it.send()), "STRONG_BLOCKED");
        good(it.send());
        assert_eq!(words(&tries(&it.id), "handler"), ["one", "two", "two"], "{pre}");
        assert_eq!(ledger::violations(&it.case().told(), |_| true), [""; 0]);
    }
}

#[test]
fn s1_29_operations_at_the_same_time_share_one_call() {
    for it in Operation::all("s1-29", "") {
        ERP.on(&it.id, |_| {
            std::thread::sleep(std::time::Duration::from_millis(200));
            PASS
        });
        let answers = std::thread::scope(|scope| {
            [(); 4].map(|()| scope.spawn(|| it.send())).map(|it| it.join().unwrap())
        });
        let acted = answers.iter().filter(|answer| {
            answer.status < 300 && (answer.json["created"] == true || it.path != "/v1/instances")
        });
        assert_eq!((acted.count(), tries(&it.id).len()), (1, 1), "{answers:#?}");
    }
}

#[test]
fn s1_40_a_submit_waits_for_its_handler_and_nobody_else_does() {
    let case = behind_n1("s1-40", &handler(SUBMIT, r#"timeout="PT1M""#));
    let gate = hold(&ERP, "s1-40", "try");
    std::thread::scope(|scope| {
        let submit = scope.spawn(|| case.submit(json!({})));
        arrived(&ERP, "s1-40", 1);
        Case::of("s1-40", json!({})).walk(&["n1"]);
        good(case.govern("ines", "remind", json!({})));
        assert!(!submit.is_finished() && case.nodes() == ["n2"]);
        drop(gate);
        good(submit.join().unwrap());
    });
}

#[test]
fn s1_42_s1_45_s1_46_an_answer_without_a_message_passes() {
    let answers = [
        Value::Null,
        json!({}),
        json!({"alertMessage": "", "weakBlock": false}),
        json!({"alertMessage": "", "weakBlock": true}),
    ];
    for answer in answers {
        let is_noted = answer["weakBlock"] == true;
        ERP.on("s1-42", move |_| Reaction::Answer(answer.clone()));
        let case = behind_n1("s1-42", &handler(SUBMIT, ""));
        good(case.submit(json!({"expected_version": case.version()})));
        assert_eq!(case.dispatch("confirmed")["message"].is_string(), is_noted);
    }
}

#[test]
fn s1_43_a_weak_block_gives_a_token_to_go_on() {
    for mut it in Operation::all("s1-43", r#"repeatable="true""#) {
        ERP.on(&it.id, |_| weak());
        it.body["ack_token"] = json!("1-guessed");
        let mut warned = it.send();
        assert!(refused(&warned) == "WEAK_BLOCKED" && warned.text.contains("little stock"));
        it.body["ack_token"] = warned.json["ack_token"].take();
        assert_eq!(each(&good(it.send())["warnings"], "code"), ["WEAK_BLOCK_PASSED"]);
        assert_eq!(tries(&it.id).len(), 1, "{}", it.id);
    }
}

#[test]
fn s1_44_s1_49_no_token_passes_a_strong_block_and_it_is_asked_again() {
    for mut it in Operation::all("s1-44", "") {
        ERP.on(&it.id, |_| strong());
        it.body["ack_token"] = json!("*");
        let before = it.seen();
        assert_eq!([refused(&it.send()), refused(&it.send())], ["STRONG_BLOCKED"; 2]);
        assert_eq!(it.seen(), before);
        ERP.on(&it.id, |_| PASS);
        good(it.send());
        assert_eq!((tries(&it.id).len(), ledger::effects(&tries(&it.id)).len()), (3, 1));
    }
}

#[test]
fn s1_48_a_handler_that_fails_refuses_unless_it_fails_open() {
    for it in Operation::all("s1-48", "") {
        ERP.on(&it.id, |_| broken());
        let before = it.seen();
        assert_eq!((refused(&it.send()).as_str(), it.seen()), ("PRE_EVENT_FAILED", before));
    }
    for it in Operation::all("s1-48-open", r#"failOpen="true" retries="1""#) {
        ERP.on(&it.id, |_| broken());
        assert_eq!(each(&good(it.send())["warnings"], "code"), ["PRE_EVENT_FAILED"]);
        assert_eq!((tries(&it.id).len(), it.case().trace("dispatch.failed").len()), (2, 1));
    }
}

#[test]
fn s1_53_a_repeatable_handler_is_asked_at_every_attempt() {
    let case = behind_n1(
        "s1-53",
        &(handler(SUBMIT, r#"repeatable="true""#) + &handler(SUBMIT, r#"name="two""#)),
    );
    ERP.on("s1-53", two_blocks_once);
    refused(&case.submit(json!({})));
    good(case.submit(json!({})));
    assert_eq!(words(&case.told(), "handler attempt"), ["erp 1", "two 1", "erp 2", "two 2"]);
}

#[test]
fn s1_52_no_call_comes_before_its_record_or_for_a_command_that_is_refused() {
    let case = behind_n1("s1-52", &handler("task.before_submit, task.submitted", RESERVES));
    let (seen, found) = mpsc::channel();
    ERP.on("s1-52", move |call| {
        let records = Case { instance: call.text("instance_id").to_owned() }.dispatches();
        seen.send(each(&records, "idempotency_key").contains(&call.key().to_owned())).unwrap();
        PASS
    });
    assert_eq!(
        refused(&case.work_at(&case.key("n2", ""), "eve", "complete", json!({}))),
        "NOT_AUTHORIZED"
    );
    good(case.submit(json!({"dry_run": true})));
    assert!(case.told().is_empty());
    good(case.submit(json!({})));
    case.rest();
    assert_eq!(found.try_iter().collect::<Vec<_>>(), [true; 3]);
}

#[test]
fn an_administrator_lets_an_operation_pass_a_handler_that_is_broken() {
    let case = behind_n1("waived", &handler(SUBMIT, ""));
    ERP.on("waived", |_| broken());
    refused(&case.submit(json!({})));
    let path = format!("/v1/dispatches/{}/skip", text(&case.dispatch("failed")["key"]));
    assert_eq!(refused(&post(&path, &json!({"operator": operator("bob")}))), "NOT_AUTHORIZED");
    mend("skip", &case.dispatch("failed"));
    good(case.submit(json!({})));
}
