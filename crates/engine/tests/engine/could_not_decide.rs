//! No deadline approves for those who could not decide, and `handlerOf` names all who have the say.

use crate::between_rounds::{CALL, HOUR, START, after, back_to, family};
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
fn whoever_gets_their_turn_late_has_the_whole_time() {
    let late = "wait 3599000";
    for (people, act) in [
        ("ann,bob +mode=all +order=sequential", format!("{late}; complete a user=ann")),
        ("ann", format!("add a user=ann who=law at=before; {late}; complete a user=law")),
        ("ann", format!("{late}; add a user=ann who=law at=after; complete a user=ann")),
        ("ann", format!("{late}; transfer a user=ann to=bob")),
        ("ann", format!("{late}; reassign a user=root groups=admin reason=x to=bob")),
        ("ann", format!("{late}; handover user=root groups=admin reason=x from=ann to=bob")),
        ("ann,bob +mode=all", format!("complete a user=ann; {late}; retract a user=ann")),
    ] {
        let text = format!("start s -> a\nuser a who={people} deadline=PT1H/pass -> pay");
        assert_eq!(after(&text, &format!("{START}; {act}; {late}")), "a", "{act}");
        assert_eq!(after(&text, &format!("{START}; {act}; {HOUR}")), "pay", "{act}");
    }
    let helped = format!("{START}; {late}; delegate a user=ann to=sam; give-back a user=sam");
    let text = format!("{} -> pay", task("PT1H/pass"));
    assert_eq!(after(&text, &format!("{helped}; wait 1000")), "pay");
}

#[test]
fn an_escalation_leaves_the_time_that_the_file_has_planned_unless_there_is_none() {
    let text = format!("{} deadline=PT2H/pass -> pay", task("PT1H/escalate"));
    let start = format!("person max; person ann leader=max; {START}");
    assert_eq!(after(&text, &format!("{start}; {HOUR}; {HOUR}")), "pay");
    assert_eq!(after(&text, &format!("{start}; wait 7200000")), "a");
    assert_eq!(after(&text, &format!("{start}; wait 7200000; wait 7200000")), "pay");
}

#[test]
fn a_date_that_is_over_when_the_task_first_opens_approves_nothing() {
    let played = |deadline: &str, wait: &str| {
        let text = format!(
            "start s -> c\nuser c who=cy -> a\nuser a who=ann deadline={deadline}/pass -> pay"
        );
        family(&text, IDLE, &format!("{START}; wait {wait}; complete c user=cy; {HOUR}"))
    };
    for wait in ["1800000", "7200000"] {
        says(&incidents(&played("2026-01-31T10:30:00Z", wait)), "over before the task was opened");
    }
    assert_eq!(played("2026-01-31T10:30:00Z", "1000").state(), "pay");
    assert_eq!(played("PT0S", "1000").state(), "pay");
}

#[test]
fn a_deadline_whose_variable_is_gone_approves_for_nobody_who_had_no_time() {
    let text = format!("{} -> pay", task("=time/pass"));
    for (time, act) in [("PT1H", "transfer a user=ann to=bob"), ("2026-01-01T00:00:00Z", "wait 0")]
    {
        let acts = format!("{START} $time=\"{time}\"; set $time=null; {act}; {HOUR}");
        let family = family(&text, IDLE, &acts);
        assert!(family.state() == "a" && !incidents(&family).is_empty(), "{time}");
    }
}

#[test]
fn the_handlers_of_a_repeated_task_are_those_of_all_its_runs() {
    for (order, first) in [("true", "a"), ("false", "#7")] {
        let text = format!(
            "start s -> a\n<userTask id='a'><extensionElements><zeebe:assignmentDefinition assignee='=it'/></extensionElements>\
            <multiInstanceLoopCharacteristics isSequential='{order}'><extensionElements>\
            <zeebe:loopCharacteristics inputCollection='=all' inputElement='it'/></extensionElements>\
            </multiInstanceLoopCharacteristics></userTask>\nflow a -> b\nuser b who.handlerOf=a +mode=all +onEmpty=pass -> x\n{}",
            back_to("a")
        );
        let acts = format!(
            "{START} $all=[\"ann\",\"bob\"]; complete {first} user=ann; complete a user=bob; complete b user=bob"
        );
        assert_eq!(after(&text, &acts), "b");
        assert_eq!(after(&text, &format!("{acts}; complete b user=ann")), "pay");
        let no_runs = "complete b user=ann decision=reject; complete fix user=ines $all=[]";
        assert_eq!(after(&text, &format!("{acts}; {no_runs}")), "b");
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
