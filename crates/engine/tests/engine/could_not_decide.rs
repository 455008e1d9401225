//! Nobody is approved for while a suspension locks them out, or by a substitute whom their task does not allow.

use crate::between_rounds::{CALL, HOUR, START, after, family};
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const SUSPEND: &str = "suspend user=root groups=admin";
const RESUME: &str = "resume user=root groups=admin";

fn task(deadline: &str) -> String {
    format!("start s -> a\nuser a who=ann deadline={deadline}")
}

fn incidents(family: &Family) -> String {
    family.members[0].instance.incidents().values().map(|it| it.message.clone()).collect()
}

#[test]
fn a_deadline_that_approves_starts_anew_after_a_suspension() {
    let text = format!("{} -> pay", task("PT1H/pass"));
    for suspended in ["wait 3599000", "wait 7200000"] {
        let acts = format!("{START}; {SUSPEND}; {suspended}; {RESUME}; wait 3599000");
        assert_eq!(after(&text, &acts), "a");
        assert_eq!(after(&text, &format!("{acts}; wait 1000")), "pay");
    }
    let rejects = format!("{} -> pay", task("PT1H/reject"));
    says(&after(&rejects, &format!("{START}; {SUSPEND}; {HOUR}; {RESUME}; wait 1")), "rejected");
}

#[test]
fn so_it_does_in_a_call() {
    let called = format!("{} -> e\nend e", task("PT1H/pass"));
    let text = format!("start s -> k\n{CALL}\nflow k -> pay");
    let mut family = family(&text, &called, &format!("{START}; {SUSPEND}"));
    family.child(HOUR);
    family.caller(RESUME);
    family.child("wait 3599000");
    assert_eq!(family.state(), "k");
    family.child("wait 1000");
    assert_eq!(family.state(), "pay");
}

#[test]
fn one_that_runs_out_in_a_suspension_leaves_the_task_to_its_people() {
    for (deadline, timers) in [("PT1H/pass", "timers-run"), ("2026-01-31T10:30:00Z/pass", "")] {
        let acts = format!("{START}; {SUSPEND} {timers}; {HOUR}; {RESUME}; {HOUR}");
        let mut family = family(&format!("{} -> pay", task(deadline)), IDLE, &acts);
        says(&incidents(&family), "the instance was suspended");
        family.caller("complete a user=ann");
        assert_eq!((family.state(), incidents(&family)), ("pay".to_owned(), String::new()));
    }
}

#[test]
fn the_handler_of_a_task_is_the_absent_person_where_the_substitute_could_not_stand_in() {
    for (rule, substitute, asked) in [
        ("+substitutable=false", "sam", "ann"),
        ("+onSelf=skip", "ines", "ann"),
        ("+onSelf=skip", "sam", "sam"),
    ] {
        let text =
            format!("start s -> a\nuser a who=ann -> b\nuser b who.handlerOf=a {rule} -> pay");
        let people = format!("person {substitute}; person ann away={substitute}:0:1000");
        let mut family =
            family(&text, IDLE, &format!("{people}; {START}; complete a user={substitute}"));
        assert_eq!(family.state(), "b");
        family.caller(&format!("complete b user={asked}"));
        assert_eq!(family.state(), "pay", "{rule}");
    }
    let text = "start s -> a\nuser a who=ines -> b
        user b who.handlerOf=a +substitutable=false +onSelf=skip -> pay";
    let acts = format!("person sam; person ines away=sam:0:1000; {START}; complete a user=sam");
    assert_eq!(after(text, &acts), "b");
}
