//! Pre-events together with older features: no way leads past a handler.

use std::sync::Barrier;
use std::sync::atomic::{AtomicUsize, Ordering};

use super::*;

const FINISH: &str = "process.before_finish";

fn alone(id: &str, node: &str, handlers: &str) -> Draft {
    having(Draft::new(id).node(node).end("done").path("start -> n2 -> done"), handlers)
}

fn calling(called: &str, handlers: &str) -> Case {
    let call = format!(r#"<callActivity id="n2" calledElement="{called}"/>"#);
    Case::start(&alone(&format!("{called}-caller"), &call, handlers))
}

/// The phase and amount of each call that the handler `one` got, but for cancels.
fn amounts(case: &Case) -> Vec<String> {
    let calls = case
        .told()
        .into_iter()
        .filter(|it| it.text("handler") == "one" && it.text("phase") != "cancel");
    calls.map(|it| format!("{} {}", it.text("phase"), it.data["variables"]["amount"])).collect()
}

#[test]
fn a_variable_that_changes_during_the_call_is_asked_about() {
    let case = behind_n1("in-flight", &two_handlers(SUBMIT));
    let gate = hold(&ERP, "in-flight", "try");
    std::thread::scope(|scope| {
        let submit = scope.spawn(|| case.submit(json!({})));
        arrived(&ERP, "in-flight", 1);
        good(post(
            &format!("/v1/instances/{}/variables", case.instance),
            &json!({"variables": {"amount": 9}}),
        ));
        drop(gate);
        good(submit.join().unwrap());
    });
    assert_eq!(amounts(&case), ["try 1", "try 9", "confirm 9"]);
}

#[test]
fn a_variable_that_a_resolve_brings_is_asked_about() {
    ERP.on("brought", two_blocks_once);
    let draft =
        Draft::new("brought").timer("wait", "PT0.1S").end("done").path("start -> wait -> done");
    let case = Case::start(&having(draft, &two_handlers(FINISH)));
    let resolve = format!("/v1/incidents/{}/resolve", text(&case.incident()["key"]));
    good(post(&resolve, &json!({"variables": {"amount": 9}})));
    assert_eq!(amounts(&case), ["try null", "try 9", "confirm 9"]);
}

#[test]
fn a_rejected_call_asks_before_it_ends_its_caller() {
    ERP.on("rejects-caller", |_| strong());
    good(deploy(&alone("rejects", &people("n2", "= []", r#"onEmpty="reject""#, ""), "")));
    assert_eq!(calling("rejects", &handler(FINISH, "")).incident()["code"], "PRE_EVENT_BLOCKED");
}

#[test]
fn a_call_that_was_blocked_keeps_the_answers_that_it_has() {
    ERP.on("called", two_blocks_once);
    good(deploy(&alone("called", &person("n2", "bob", ""), &two_handlers("process.before_start"))));
    calling("called", "").resolve();
    arrived(&ERP, "called", 5);
    assert_eq!(words(&tries("called"), "handler"), ["one", "two", "two"]);
}

#[test]
fn the_vote_of_a_skipped_initiator_is_not_lost_by_a_block() {
    ERP.on("own-vote", two_blocks_once);
    let node = people("n2", "ines, bob", r#"mode="all" onSelf="skip""#, &two_handlers(SUBMIT));
    let case = Case::start(&alone("own-vote", &node, ""));
    assert_eq!(case.incident()["code"], "PRE_EVENT_BLOCKED");
    case.resolve();
    assert_eq!(amounts(&case), ["try null", "confirm null"]);
}

#[test]
fn a_late_repeat_of_any_withdrawn_start_starts_nothing() {
    good(deploy(&alone("late", &person("n2", "bob", ""), "")));
    let start = |number: u8| {
        let id = format!("00000000-0000-4000-8000-00000000160{number}");
        let (is_done, key) = cli(&[
            "start",
            "late",
            "-k",
            "late",
            "--initiator",
            "ines",
            "--request-id",
            &id,
            "--get",
            "instance_key",
        ]);
        assert!(is_done, "{key}");
        key.trim().to_owned()
    };
    let keys = [1, 2].map(|number| {
        let key = start(number);
        good(post(
            &format!("/v1/instances/{key}/withdraw"),
            &json!({"operator": operator("ines")}),
        ));
        key
    });
    assert_ne!(keys[0], keys[1]);
    assert_eq!([1, 2].map(start), keys);
}

#[test]
fn a_handler_that_was_removed_still_gets_its_confirm() {
    ERP.on("removed", |_| weak());
    let case = behind_n1("removed", "");
    let set = |handlers| {
        let request = json!({"definition_key": "removed", "handlers": handlers}).to_string();
        assert!(cli(&["call", "SetHandlers", &request]).0);
    };
    set(json!([{"endpoint": "erp", "events": [SUBMIT], "confirm": true, "cancel": true}]));
    assert_eq!(refused(&case.submit(json!({}))), "WEAK_BLOCKED");
    set(json!([]));
    good(case.submit(json!({})));
    assert_eq!(words(&case.told(), "phase"), ["try", "confirm"]);
}

/// Three runs come to a fork at once. Behind it, `x` is skipped. Their tries are answered together.
fn three_runs(id: &str, answer: Reaction) -> Case {
    let (all, count) = (Barrier::new(3), AtomicUsize::new(0));
    ERP.on(id, move |_| {
        if count.fetch_add(1, Ordering::Relaxed) >= 3 {
            return PASS;
        }
        all.wait();
        answer.clone()
    });
    let skipped = people("x", "bob", r#"autoSkip="= true""#, &handler(SUBMIT, RESERVES));
    let lines = [("s", "t"), ("t", "f"), ("f", "x"), ("f", "y")]
        .map(|(from, to)| {
            format!(r#"<sequenceFlow id="{from}{to}" sourceRef="{from}" targetRef="{to}"/>"#)
        })
        .concat();
    let runs = format!(
        r#"<subProcess id="n2"><multiInstanceLoopCharacteristics><loopCardinality>3</loopCardinality></multiInstanceLoopCharacteristics>
        <startEvent id="s"/><parallelGateway id="f"/><task id="y"/>{lines}{skipped}
        <intermediateCatchEvent id="t"><timerEventDefinition><timeDuration>PT0.1S</timeDuration></timerEventDefinition></intermediateCatchEvent></subProcess>"#
    );
    Case::start(&alone(id, &runs, ""))
}

#[test]
fn each_run_of_a_sub_process_has_a_try_of_its_own_for_a_skip() {
    let case = three_runs("runs", PASS);
    wait_for("the end", || (!case.outcome().is_null()).then_some(()));
    assert_eq!(words(&case.told(), "phase"), [["try"; 3], ["confirm"; 3]].concat());
}

#[test]
fn a_person_takes_over_the_try_of_the_same_run() {
    let case = three_runs("failed-runs", broken());
    wait_for("three tasks", || (case.open().len() == 3).then_some(()));
    for _ in 0..3 {
        case.approve("x", "bob");
    }
    assert_eq!(case.rest(), [["confirmed"; 3], ["delivered"; 3]].concat());
}
