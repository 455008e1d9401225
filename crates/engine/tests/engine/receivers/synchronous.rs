//! A call to an endpoint that succeeds or fails together with the task before it.

use engine::{Command, DispatchAction, LocalId, Operator};

use super::{Case, PASS, RESERVES, SUBMIT, handler, is_silent, says};

fn service(id: &str, next: &str) -> String {
    format!(
        "<serviceTask id='{id}' quorate:endpoint='erp' quorate:synchronous='true'/>\nflow {id} -> {next}\n"
    )
}

/// `a`, then the service `pay`, then the end.
fn paying(of_process: &str, more: &str) -> Case {
    let nodes = format!("start s -> a\nuser a -> pay\n{}end e\n{more}", service("pay", "e"));
    let mut case = Case::new(of_process, &nodes);
    case.run("start");
    case
}

#[track_caller]
fn failure(case: &mut Case, line: &str) -> String {
    let version = case.instance().version();
    let refusal = case.send(line).expect_err("it is refused");
    assert_eq!((refusal.code(), case.instance().version()), ("SERVICE_FAILED", version));
    assert_eq!(case.driver.nodes(), ["a"]);
    refusal.to_string()
}

#[test]
fn the_submit_goes_on_with_the_whole_answer() {
    let mut case = paying("", "");
    case.rule = |_| says(&format!(r#"{{"variables": {{"receipt": "{}"}}}}"#, "r".repeat(5_000)));
    let after = case.send("complete a $amount=100").unwrap().after;
    assert!(after.outcome().is_some() && after.dispatches().is_empty());
    assert_eq!(after.variables()["receipt"].to_json(), "r".repeat(5_000));
    assert_eq!(case.seen("event phase node_id variables/amount"), ["service.call call pay 100"]);
}

#[test]
fn the_person_hears_the_failure_keeps_the_task_and_repeats_the_same_call() {
    let mut case = paying("", "");
    case.rule = is_silent;
    assert!(failure(&mut case, "complete a $amount=100").contains("no answer in time"));
    case.rule = |_| PASS;
    assert_eq!(case.run("complete a $amount=100").same("event_key"), [0, 0]);
    assert_eq!(case.driver.outcome(), Some("e"));
}

#[test]
fn a_call_whose_submit_never_comes_is_cancelled() {
    for (line, wanted) in [
        ("complete a $amount=90", &["call -", "cancel changed", "call -"][..]),
        ("terminate groups=ADMINS reason=over", &["call -", "cancel closed"]),
        ("", &["call -", "cancel given_up"]),
    ] {
        let mut case = paying("", "");
        case.rule = is_silent;
        failure(&mut case, "complete a $amount=100");
        case.rule = |_| PASS;
        if line.is_empty() {
            let gives_up = DispatchAction::GiveUp(Operator { user: "anna".into(), groups: vec![] });
            case.command(&Command::Dispatch(LocalId(0), gives_up), None).unwrap();
        } else {
            case.run(&line.replace("ADMINS", engine::ADMIN_GROUP));
        }
        assert_eq!(case.seen("phase cause"), wanted);
        assert_eq!(case.same("event_key"), [0, 0, 2][..wanted.len()]);
    }
}

#[test]
fn a_business_error_refuses_the_submit_unless_the_file_catches_it() {
    let no_stock = |_: &_| says(r#"{"error": {"code": "NO_STOCK", "message": "none left"}}"#);
    let mut case = paying("", "");
    case.rule = no_stock;
    assert!(failure(&mut case, "complete a").contains("NO_STOCK: none left"));
    case.rule = |_| PASS;
    assert_eq!(case.run("complete a").same("event_key"), [0, 1]);

    let mut case = paying("", "boundary none on=pay error=NO_STOCK -> b\nuser b -> e");
    case.rule = no_stock;
    assert_eq!(case.run("complete a").driver.nodes(), ["b"]);
    assert_eq!(case.seen("phase"), ["call"]);
}

#[test]
fn the_call_comes_behind_the_checks_of_its_submit_and_is_made_once() {
    let mut case = paying(&handler("task.before_submit, process.before_finish", RESERVES), "");
    case.rule = |_| says(r#"{"alertMessage": "sure?", "weakBlock": true}"#);
    case.send("complete a").expect_err("it warns");
    assert_eq!(case.seen("event"), [SUBMIT]);
    case.rule = |call| match call["event"] == "process.before_finish" {
        true => says(r#"{"alertMessage": "not today"}"#),
        false => PASS,
    };
    assert_eq!(case.send("complete a ack=*").unwrap_err().code(), "STRONG_BLOCKED");
    case.rule = |_| PASS;
    assert_eq!(
        case.run("complete a").seen("phase"),
        ["try", "try", "call", "try", "try", "confirm", "confirm"]
    );
}

#[test]
fn of_two_calls_only_the_one_that_failed_is_made_again() {
    let nodes = [
        "start s -> a\nuser a -> k\nend e\nflow k -> book\n",
        &service("book", "pay"),
        &service("pay", "e"),
    ];
    let stamp =
        "<serviceTask id='k' quorate:expression='= string(now())' quorate:resultVariable='stamp'/>";
    let mut case = Case::new("", &(nodes.concat() + stamp));
    case.run("start").rule = |call| match call["node_id"] == "book" {
        true => says(r#"{"variables": {"booking": 7}}"#),
        false => is_silent(call),
    };
    failure(&mut case, "complete a");
    case.rule = |_| PASS;
    assert_eq!(
        case.run("complete a").seen("node_id variables/booking"),
        ["book -", "pay 7", "pay 7"]
    );
    assert_eq!(case.same("event_key"), [0, 1, 1]);
}

/// `a`, then the services `book` and `pay`.
fn booking_and_paying(of_process: &str) -> Case {
    let nodes =
        ["start s -> a\nuser a -> book\nend e\n", &service("book", "pay"), &service("pay", "e")];
    let mut case = Case::new(of_process, &nodes.concat());
    case.run("start");
    case
}

#[test]
fn of_two_calls_the_first_is_cancelled_soon_after_the_second_has_failed() {
    let mut case = booking_and_paying("");
    case.rule = |call| match call["node_id"] == "pay" && call["phase"] == "call" {
        true => is_silent(call),
        false => PASS,
    };
    failure(&mut case, "complete a");
    assert_eq!(case.wait_for(10_000).seen("phase node_id")[2..], ["cancel pay", "cancel book"]);
    case.rule = |_| PASS;
    assert_eq!(case.run("complete a").same("event_key"), [0, 1, 1, 0, 4, 5]);
    assert_eq!(case.driver.outcome(), Some("e"));
}

#[test]
fn calls_stay_booked_while_a_person_reads_a_warning() {
    let mut case = booking_and_paying(&handler("process.before_finish", ""));
    case.rule = |call| match call["phase"] == "try" {
        true => says(r#"{"alertMessage": "sure?", "weakBlock": true}"#),
        false => PASS,
    };
    case.send("complete a").expect_err("it warns");
    assert_eq!(case.wait_for(600_000).seen("phase"), ["call", "call", "try"]);
    assert_eq!(case.wait().seen("phase")[3..], ["cancel"; 2]);
}

#[test]
fn without_a_person_before_it_the_call_is_an_ordinary_one() {
    let nodes = format!("start s -> t\ntimer t duration=PT1M -> pay\n{}end e", service("pay", "e"));
    let mut case = Case::new("", &nodes);
    case.rule = is_silent;
    assert_eq!(case.run("start").wait().driver.nodes(), ["pay"]);
}

#[test]
fn a_return_undoes_the_call_with_its_key_and_its_data() {
    let refund = "boundary undo on=pay compensate=refund\n\
        <serviceTask id='refund' isForCompensation='true' quorate:endpoint='erp'/>";
    let nodes = format!("start s -> a\nuser a -> pay\n{}user b -> e\nend e\n", service("pay", "b"));
    let mut case = Case::new("", &(nodes + refund));
    case.run("start; complete a $amount=100; return b to=a $amount=900");
    assert_eq!(case.seen("node_id variables/amount"), ["pay 100", "refund 100"]);
    let undoes = case.seen("variables/undoes").remove(1);
    assert!(undoes.contains(&case.seen("event_key")[0]), "{undoes}");
}
