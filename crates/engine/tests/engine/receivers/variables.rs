//! A handler gets the variables as the command writes them, and is asked once for what happens once.

use super::{Case, PASS, RESERVES, SUBMIT, handler, says};

const FORM: &str = "<fields xmlns='https://quorate.dev/form'><field name='units' type='number'/>\
    <field name='price' type='number' default='100'/>\
    <field name='amount' type='number' calculate='= units * price'/></fields>";

const STAMPS: &str = "start s -> a\nuser a -> k\nflow k -> e\nend e\n\
    <serviceTask id='k' quorate:expression='= string(now())' quorate:resultVariable='stamp'/>";

#[test]
fn a_start_has_its_defaults_and_its_calculated_fields() {
    let told = handler("process.before_start, process.started", RESERVES);
    let mut case = Case::new(&(FORM.to_owned() + &told), "start s -> a\nuser a -> e\nend e");
    assert_eq!(
        case.run("start $units=3").seen("phase variables/price variables/amount"),
        ["try 100 300", "confirm 100 300", "notify 100 300"]
    );
}

#[test]
fn a_submit_and_a_return_are_asked_about_the_new_sum() {
    let asked = handler("task.before_submit, task.before_return", RESERVES);
    let nodes = "start s -> a\nuser a -> b\nuser b -> e\nend e";
    let mut case = Case::new(&(FORM.to_owned() + &asked), nodes);
    case.run("start $units=1; complete a $units=900; return b $units=2");
    assert_eq!(
        case.seen("phase variables/amount"),
        ["try 90000", "confirm 90000", "try 200", "confirm 200"]
    );
}

#[test]
fn a_value_that_is_ignored_is_not_told() {
    let nodes = "start s -> a\nuser a field=amount:read -> e\nend e";
    let mut case = Case::new(&handler(SUBMIT, RESERVES), nodes);
    case.run("start $amount=100; set $amount=90000; complete a $amount=100");
    assert_eq!(case.seen("phase variables/amount"), ["try 90000", "confirm 90000"]);
}

#[test]
fn a_submit_has_nothing_of_what_the_flow_writes_behind_it() {
    let mut case = Case::new(&handler("task.submitted, process.finished", ""), STAMPS);
    let seen = case.run("start; complete a").seen("variables/stamp");
    assert!(seen[0] == "-" && seen[1].starts_with("2026"), "{seen:?}");
}

#[test]
fn the_time_that_was_asked_about_is_the_one_that_is_written() {
    let both = ["name='one'", "name='two'"].map(|it| format!("{it} {RESERVES}"));
    let both = both.map(|it| handler("process.before_finish", &it)).concat();
    let mut case = Case::new(&both, STAMPS);
    case.run("start; complete a");
    let written = case.instance().variables()["stamp"].to_json();
    assert_eq!(case.seen("variables/stamp"), [written.as_str().unwrap(); 4]);
}

#[test]
fn the_uuid_that_was_asked_about_is_the_one_that_is_written() {
    let both = ["name='one'", "name='two'"].map(|it| format!("{it} {RESERVES}"));
    let both = both.map(|it| handler("process.before_finish", &it)).concat();
    let mut case = Case::new(&both, &STAMPS.replace("string(now())", "uuid()"));
    case.run("start; complete a");
    let written = case.instance().variables()["stamp"].to_json();
    assert_eq!(case.seen("variables/stamp"), [written.as_str().unwrap(); 4]);
}

#[test]
fn an_old_try_does_not_hold_the_clock() {
    let mut case = Case::new(&handler("process.before_finish", RESERVES), STAMPS);
    case.rule = |_| says(r#"{"alertMessage": "sure?", "weakBlock": true}"#);
    case.run("start").send("complete a").expect_err("it warns");
    case.rule = |_| PASS;
    case.wait().run("complete a");
    assert_eq!(case.seen("phase"), ["try", "cancel", "try", "confirm"]);
    assert_eq!(case.same("variables/stamp"), [0, 1, 2, 2]);
}

fn with_deadline(rules: &str, action: &str, handlers: &str) -> Case {
    let task = format!("user a who=ann,bob,cy {rules} deadline=PT1M/{action} -> e");
    let mut case = Case::new(handlers, &format!("start s -> a\n{task}\nend e"));
    case.run("start");
    case
}

#[test]
fn a_deadline_submits_as_often_as_people_would() {
    let handlers = handler("task.before_submit, task.submitted, task.cancelled", RESERVES);
    for (rules, action, submits) in [
        ("+mode=any", "pass", 1),
        ("+mode=vote +passAt=2", "pass", 2),
        ("+mode=all", "pass", 3),
        ("+mode=all", "reject", 1),
    ] {
        let seen = with_deadline(rules, action, &handlers).wait().seen("phase event");
        let count = |what: &str| seen.iter().filter(|it| it.contains(what)).count();
        assert_eq!(
            ["try", "confirm", "task.submitted", "task.cancelled"].map(count),
            [submits, submits, submits, 3 - submits],
            "{rules} {action}"
        );
    }
}

#[test]
fn any_of_the_people_takes_over_the_try_of_a_deadline() {
    let handlers = handler(SUBMIT, "name='one'") + &handler(SUBMIT, "name='two'");
    let mut case = with_deadline("+mode=any", "pass", &handlers);
    case.rule = |call| match call["handler"] == "two" && call["auto"] == true {
        true => says(r#"{"alertMessage": "not without a person"}"#),
        false => PASS,
    };
    case.wait().run("complete a user=cy");
    assert_eq!(case.seen("handler auto"), ["one true", "two true", "two false"]);
}
