//! `dedupe` asks again if something was said that the earlier approval can't have answered.

use crate::one_account::Family;
use crate::owed_people::{self, says};

/// Where the request is after the CFO has approved, and a review has followed. That is a task, and then a call.
#[track_caller]
fn comes_to(wanted: &str, review: &str, dedupe: &str, lines: [&str; 2], commands: &str) {
    let caller = |middle: &str, line: &str| {
        let lines = if line.is_empty() { "w".into() } else { format!("w [= {line}], pay default") };
        format!(
            "start s -> y\nuser y who=cfo -> c\n{middle} -> x\nxor x -> {lines}
            user w who=cfo +dedupe={dedupe} -> pay\njob pay -> e\nend e"
        )
    };
    let called = format!("start s -> c\nuser c {review} -> e\nend e");
    for (middle, line) in [format!("user c {review}"), "CALL\nflow c".into()].iter().zip(lines) {
        let mut family = Family::start(&caller(middle, line), &called);
        family.caller("complete y user=cfo");
        family.child(commands);
        assert_eq!(family.state(), wanted, "{middle}, {dedupe}: {commands}");
    }
}

const NO_LINES: [&str; 2] = ["", ""];

#[test]
fn only_a_new_approval_overrules_a_refusal() {
    let lines = ["decision = \"reject\"", "calledOutcomeClass = \"rejected\""];
    for dedupe in ["all", "adjacent", "first_only"] {
        comes_to("w", "who=cfo", dedupe, lines, "complete c user=cfo decision=reject");
        comes_to("w", "who=law", dedupe, lines, "complete c user=law decision=reject");
    }
}

#[test]
fn a_refusal_counts_even_if_no_line_reads_it() {
    let review = "who=law +onReject=line deadline=PT1H/reject";
    for commands in ["complete c user=law decision=reject", "wait 3600000"] {
        comes_to("w", review, "all", NO_LINES, commands);
    }
    let caller = "start s -> y\nuser y who=cfo -> c\nCALL\nflow c -> w
        user w who=cfo +dedupe=all -> pay\njob pay -> e\nend e";
    let overruled = "start s -> a\nuser a who=law +onReject=line -> b\nuser b who=bob -> e\nend e";
    let again = "start s -> a\nuser a who=law -> x\nxor x -> b [= decision = \"reject\"], e default
        user b who=bob -> a\nend e";
    for (called, last, wanted) in [(overruled, "", "w"), (again, "; complete a user=law", "pay")] {
        let mut family = Family::start(caller, called);
        family.caller("complete y user=cfo");
        family.child(&format!("complete a user=law decision=reject; complete b user=bob{last}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_word_that_asks_for_a_person_gets_them() {
    for user in ["cfo", "law"] {
        let (review, lines) =
            (format!("who={user} +words=escalate"), ["decision = \"escalate\""; 2]);
        comes_to("w", &review, "all", lines, &format!("complete c user={user} decision=escalate"));
    }
}

#[test]
fn somebody_who_was_outvoted_is_asked() {
    let vote = "who=cfo,bob,cy +mode=vote +passAt=2";
    let acts = |cfo: &str, cy: &str| {
        format!(
            "complete c user=cy decision={cy}; complete c user=cfo decision={cfo}; complete c user=bob"
        )
    };
    comes_to("w", vote, "all", NO_LINES, &acts("reject", "approve"));
    comes_to("pay", vote, "all", NO_LINES, &acts("approve", "reject"));
}

#[test]
fn the_approval_of_another_comes_between_two_tasks() {
    comes_to("w", "who=law", "adjacent", NO_LINES, "complete c user=law");
    comes_to("pay", "who=law", "all", NO_LINES, "complete c user=law");
    comes_to("pay", "who=cfo", "adjacent", NO_LINES, "complete c user=cfo");
}

/// Where a request without calls is after these commands.
fn after(process: &str, commands: &str) -> String {
    let mut family =
        Family::start(&format!("{process}\njob pay -> e\nend e"), "start s -> e\nend e");
    family.caller(commands);
    family.state()
}

#[test]
fn an_approval_beside_a_refusal_is_no_answer_to_it() {
    let process =
        "start s -> f\nand f -> a, b\nuser a who=ann -> j\nuser b who=bob -> j\nand j -> x
        xor x -> d [= decisions.b = \"reject\"], pay default
        user d who=ann +dedupe=all -> again\nuser again who=ann +dedupe=all -> pay";
    let (ann, bob) = ("complete a user=ann", "complete b user=bob decision=reject");
    for commands in [format!("{ann}; {bob}"), format!("{bob}; {ann}")] {
        assert_eq!(after(process, &commands), "d");
        assert_eq!(after(process, &format!("{commands}; complete d user=ann")), "pay");
    }
}

#[test]
fn an_earlier_approval_does_not_replace_a_word_on_its_way_to_a_line() {
    let process = "start s -> a\nuser a who=ann -> b\nuser b who=bob +words=escalate -> d
        user d who=ann +dedupe=all -> x\nxor x -> g [= decision = \"escalate\"], pay default
        user g who=ceo -> pay";
    assert_eq!(after(process, "complete a user=ann; complete b user=bob decision=escalate"), "d");
    assert_eq!(after(process, "complete a user=ann; complete b user=bob"), "pay");
}

#[test]
fn a_deadline_that_passed_a_turn_is_no_approval_of_that_person() {
    let process = |dedupe: &str| {
        format!(
            "start s -> a\nuser a who=ann,bob +mode=all +order=sequential deadline=PT1H/pass -> b
            user b who=ann +dedupe={dedupe} -> pay"
        )
    };
    for process in ["adjacent", "all"].map(process) {
        assert_eq!(after(&process, "wait 3600000; complete a user=bob"), "b");
        assert_eq!(after(&process, "wait 3600000; wait 3600000"), "b");
        assert_eq!(after(&process, "complete a user=ann; wait 3600000"), "pay");
    }
}

#[test]
fn whoever_can_stop_a_sequence_gets_their_turn() {
    for (rules, wanted) in [
        ("who=cy,ann,bob +veto=cy", "d"),
        ("who=cy,ann,bob +rejectAt=1", "d"),
        ("who=ann,bob,cy +veto=cy", "pay"),
        ("who=cy,ann,bob", "pay"),
    ] {
        let process = format!(
            "start s -> a\nuser a who=ann,bob +mode=all -> d
            user d {rules} +mode=vote +passAt=2 +order=sequential +dedupe=all -> pay"
        );
        assert_eq!(after(&process, "complete a user=ann; complete a user=bob"), wanted, "{rules}");
    }
}

#[test]
fn a_refusal_that_is_decided_anew_outdates_nothing() {
    let process = "start s -> y\nuser y who=cfo +dedupe=all -> c\nuser c who=law -> x
        xor x -> fix [= decision = \"reject\"], w default\njob fix -> y
        user w who=cfo +dedupe=all -> pay";
    let round =
        "complete y user=cfo; complete c user=law decision=reject; activate fix; complete-job fix";
    assert_eq!(after(process, round), "c");
    assert_eq!(after(process, &format!("{round}; complete c user=law")), "pay");
}

#[test]
fn a_task_that_was_rejected_needs_a_new_answer_itself() {
    for (line, act) in [
        ("", "complete b user=cfo decision=reject"),
        ("rework", "complete b user=cfo decision=reject"),
        ("", "wait 3600000"),
    ] {
        let process = format!(
            "start s -> a\nuser a who=tom -> b
            user b who=tom,cfo +dedupe=all field=account:required deadline=PT1H/reject -> x
            xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=ines -> b {line}
            job pay -> e\nend e"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller(&format!("complete a user=tom; {act}; complete fix user=ines $account=7"));
        assert_eq!(family.state(), "b", "{line}: {act}");
    }
}

#[test]
fn an_approval_beside_an_own_reject_does_not_answer_it() {
    let process = "start s -> f\nand f -> a, b\nuser a who=bob,cy,cfo +mode=vote +passAt=2 -> j
        user b who=cfo -> j\nand j -> w\nuser w who=cfo +dedupe=all -> e\nend e";
    let mut family = Family::start(process, "start s -> e\nend e");
    family.caller("complete a user=cfo decision=reject; complete b user=cfo");
    family.caller("complete a user=bob; complete a user=cy");
    assert_eq!(family.state(), "w");
}

const TOM_TWICE: &str = "start s -> a\nuser a who=tom -> b\nuser b who=cfo -> w
    user w who=tom,ceo +mode=all +dedupe=all -> e\nend e";

#[test]
fn an_approval_does_not_count_again_once_its_person_has_left() {
    let mut family = Family::start(TOM_TWICE, "start s -> e\nend e");
    family.caller("person cfo; person ceo; complete a user=tom; person tom off");
    family.caller("complete b user=cfo; complete w user=ceo");
    let codes = family.members[0].instance.incidents().values().map(|it| it.code);
    assert_eq!(Vec::from_iter(codes), [engine::IncidentCode::NoParticipant]);
}

#[test]
fn an_approval_that_counts_again_is_no_work_that_forbids_a_retract() {
    let mut family = Family::start(TOM_TWICE, "start s -> e\nend e");
    family.caller("complete a user=tom; complete b user=cfo; retract b user=cfo");
    assert_eq!(family.state(), "b");
}

#[test]
fn a_temporary_step_does_not_count_for_what_its_author_has_hidden() {
    for (access, wanted) in [("hidden", "b"), ("read", "pay")] {
        let process = format!(
            "start s -> m\nuser m who=max field=amount:{access} -> a\nuser a who=al -> b
            user b who=ann +guarded=amount +dedupe=all -> pay\njob pay -> e\nend e"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller("insert after=a who=ann user=max; complete m user=max; complete a user=al");
        family.caller("complete #8 user=ann");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn whoever_has_terminated_a_request_is_asked_again() {
    let process = "start s -> a\nuser a who=ann -> b\nuser b who=bob,ann -> c
        user c who=ann +dedupe=all -> e\nend e";
    for (who, reopened, wanted) in [
        ("ann", "b; complete b user=bob", "= c"),
        ("bob", "b; complete b user=bob", "finished Completed"),
        ("ann", "a; complete a user=ann; complete b user=bob", "finished Completed"),
    ] {
        let reopened = reopened.replacen(';', " user=root groups=admin reason=yes;", 1);
        let acts = format!(
            "start; complete a user=ann; terminate user={who} reason=no; reopen {reopened}"
        );
        says(&owed_people::after(process, &acts), wanted);
    }
}
