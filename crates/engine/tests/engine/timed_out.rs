//! Neither an event nor a missing answer takes the place of an approval.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const HOUR: &str = "wait 3600000";
const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";
const BY_VERDICT: &str = "xor x -> pay [= ok = true], no default\nend no outcome=refused rejected";
const LACKS: &str = "lacks the approval";
const REFUSED: &str = "rejected refused";

fn after(process: &str, called: &str, acts: &str) -> Family {
    let mut family = Family::of(process, called);
    family.members[0].may_stop = true;
    family.caller(&format!("start by=ines $amount=100 $people=[\"ann\",\"bob\"]; {acts}"));
    family
}

/// A sequence with a run for each of the people.
fn runs(condition: &str) -> String {
    let condition = match condition {
        "" => String::new(),
        it => format!("<completionCondition>{it}</completionCondition>"),
    };
    format!(
        "<multiInstanceLoopCharacteristics isSequential=\"true\" quorate:collection=\"= people\" \
         quorate:elementVariable=\"who\">{condition}</multiInstanceLoopCharacteristics>"
    )
}

/// A task that binds `ok`.
fn bound(id: &str, user: &str, to: &str) -> String {
    format!(
        "<userTask id=\"{id}\" camunda:assignee=\"{user}\"><extensionElements>\
         <quorate:verdict variable=\"ok\"/><quorate:approval onReject=\"line\"/>\
         </extensionElements></userTask>\nflow {id} -> {to}"
    )
}

fn call(more: &str) -> String {
    format!(
        "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
         </extensionElements>{more}</callActivity>"
    )
}

#[test]
fn a_timer_pays_nothing_that_an_earlier_run_has_rejected() {
    let runs = runs("");
    let task = format!(
        "<userTask id=\"c\" camunda:assignee=\"ann\"><extensionElements>\
         <quorate:approval onReject=\"line\"/></extensionElements>{runs}</userTask>"
    );
    let called = "start s -> c\nuser c assignee=ann -> x
        xor x -> n [= decision = \"reject\"], e default\nend n outcome=n\nend e outcome=e";
    for repeated in [task, call(&runs)] {
        for (word, wanted) in [("reject", "a vote that has a reject"), ("approve", "pay")] {
            let process = format!(
                "start s -> c\n{repeated}\nflow c -> x\nboundary t on=c duration=PT1H -> pay
                xor x -> no [= decision = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
            );
            let mut family = after(&process, called, "wait 1");
            family.child(&format!("complete c user=ann decision={word}"));
            family.caller(HOUR);
            says(&family.state(), wanted);
            assert_eq!(family.state() == "pay", word == "approve");
        }
    }
}

#[test]
fn an_event_drops_no_reject_of_an_approver_who_guards_nothing() {
    let (vote, returns) = ("who=ann,bob,cy +mode=vote +passAt=2", "who=ann +onReject=initiator");
    let rejects = "complete a user=ann decision=reject;";
    let again = format!("{rejects} complete s user=ines");
    for (rules, acts, wanted) in [
        // One reject is no refusal of a vote, and the file has drawn what happens if that expires.
        (vote, rejects.to_owned(), "completed e"),
        (returns, format!("{again};"), LACKS),
        (returns, format!("{again} $amount=5;"), "completed e"),
    ] {
        let process =
            format!("start s -> a\nuser a {rules} -> e\nboundary t on=a duration=PT1H -> e\nend e");
        says(&after(&process, IDLE, &format!("{acts} {HOUR}")).state(), wanted);
    }
}

#[test]
fn a_task_without_rules_still_times_out_after_a_rework() {
    let process = "start s -> a\nuser a assignee=ann -> x\nboundary t on=a duration=PT1H -> e
        xor x -> r [= decision = \"reject\"], e default\nuser r assignee=ines -> a\nend e";
    let acts = format!("complete a user=ann decision=reject; complete r user=ines; {HOUR}");
    assert_eq!(after(process, IDLE, &acts).state(), "completed e");
}

#[test]
fn an_earlier_verdict_does_not_speak_for_a_task_that_lines_would_have_led_to() {
    for (condition, wanted) in
        [("amount > 10", REFUSED), ("ok = true", REFUSED), ("amount > 1000", "pay")]
    {
        let process = format!(
            "start s -> a\n{}\nsub p -> x {{\nstart ps -> k\njob k -> y
            xor y -> b [= {condition}], pe default\n{}\nend pe\n}}
            boundary t on=p duration=PT1H -> x\n{BY_VERDICT}\n{PAY}",
            bound("a", "ann", "p"),
            bound("b", "bob", "pe")
        );
        let acts = format!("complete a user=ann; {HOUR}");
        assert_eq!(after(&process, IDLE, &acts).state(), wanted, "{condition}");
    }
}

#[test]
fn a_run_that_has_timed_out_does_not_count_for_a_completion_condition() {
    let (yes, late) =
        (format!("{HOUR}; complete a user=bob"), format!("complete a user=ann; {HOUR}"));
    for (condition, acts, wanted) in [
        ("= ok = false", late.as_str(), REFUSED),
        ("${nrOfCompletedInstances == 2}", &late, REFUSED),
        ("${nrOfCompletedInstances == 2}", &yes, REFUSED),
        ("= ok = false", "complete a user=ann; complete a user=bob", "pay"),
        ("${nrOfCompletedInstances == 1}", "complete a user=ann", "pay"),
        ("= ok = true", &yes, "pay"),
    ] {
        let process = format!(
            "start s -> p\nsub p -> x {{\n{}\nstart ps -> a\n{}
            boundary t on=a duration=PT1H -> pe\nend pe\n}}\n{BY_VERDICT}\n{PAY}",
            runs(condition),
            bound("a", "${who}", "pe")
        );
        assert_eq!(after(&process, IDLE, acts).state(), wanted, "{condition}: {acts}");
    }
}

/// Ann's verdict says whether `c` asks a guard.
fn behind_verdict(step: &str) -> String {
    format!(
        "start s -> a\n{}\nboundary t on=a duration=PT1H -> c\n{step}\nflow c -> pay\n{PAY}",
        bound("a", "ann", "c")
    )
}

#[test]
fn a_missing_answer_of_the_caller_leaves_out_no_guard() {
    let guard = "user g who=cfo +guarded=amount";
    for called in [
        format!("start s -> g\n{guard} +autoSkip==ok~!=~true -> e\nend e"),
        format!("start s -> x\nxor x -> g [= ok = true], e default\n{guard} -> e\nend e"),
    ] {
        let process = behind_verdict(&call(""));
        let family = after(&process, &called, HOUR);
        let stop = family.members[1].instance.incidents().values().next().expect("it has stopped");
        says(&stop.message, "ok has no answer");
        assert_eq!(family.state(), "c");
        let read_later = process.replace("flow c -> pay", &format!("flow c -> x\n{BY_VERDICT}"));
        assert_eq!(after(&read_later, &called, HOUR).state(), REFUSED);
        assert_eq!(after(&process, &called, "complete a user=ann").members[1].nodes(), ["g"]);
        assert_eq!(after(&process, &called, "complete a user=ann decision=reject").state(), "pay");
    }
}

#[test]
fn a_missing_answer_leaves_no_guard_without_people() {
    let list = "= if ok = true then people else []";
    let guard = |users: &str, more: &str| {
        format!(
            "<userTask id=\"c\"><extensionElements><quorate:approval guarded=\"amount\" onEmpty=\"pass\">\
             <quorate:participant users=\"{users}\"/></quorate:approval></extensionElements>{more}</userTask>"
        )
    };
    for task in [guard(list, ""), guard("= who", &runs("").replace("= people", list))] {
        let process = behind_verdict(&task);
        says(&after(&process, IDLE, HOUR).state(), "ok has no answer");
        assert!(after(&process, IDLE, "complete a user=ann").state().starts_with('c'));
        assert_eq!(after(&process, IDLE, "complete a user=ann decision=reject").state(), "pay");
    }
}

#[test]
fn a_late_word_takes_back_the_job_behind_a_complex_join() {
    let process = "start s -> f\nand f -> a, b\nuser a who=ann -> j\nuser b who=bob +words=escalate -> j
        complex j after=activationCount~>=~1 -> x\nxor x -> v [= decision = \"escalate\"], pay default
        user v who=vp -> pay\njob pay -> e\nend e";
    for (word, stops) in [("escalate", true), ("approve", false)] {
        let acts = format!("complete a user=ann; complete b user=bob decision={word}");
        let state = after(process, IDLE, &acts).state();
        assert_eq!(state.contains("b has said `escalate`"), stops, "{state}");
        assert_eq!(state == "pay", !stops, "{state}");
    }
}
