//! Silence does not overrule a reject, unless the request has changed.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const HOUR: &str = "wait 3600000";
const COUNT: &str = r#"<scriptTask id="k"><extensionElements><zeebe:script expression="= n + 1" resultVariable="n"/></extensionElements></scriptTask>
flow k -> a"#;

fn after(process: &str, called: &str, acts: &str) -> Family {
    let mut family = Family::start(process, called);
    family.members[0].may_stop = true;
    family.caller(acts);
    family
}

#[test]
fn a_line_back_with_the_same_request_needs_a_person() {
    for guard in [
        "user p who=cfo +guarded=amount deadline=PT1H/pass -> x",
        "user p who=cfo +guarded=amount -> x\nboundary t on=p duration=PT1H -> pay",
        "sub p -> x {\nstart ps -> a\nuser a who=cfo +guarded=amount -> pe\nend pe\n}\nboundary t on=p duration=PT1H -> pay",
    ] {
        let node = if guard.starts_with("sub") { "a" } else { "p" };
        for (who, change, is_paid) in [
            ("bob", "", false),
            ("bob", "$amount=5", true),
            ("ines", "", false),
            ("ines", "$note=1", false),
            ("ines", "$amount=5", true),
        ] {
            let process = format!(
                "start s -> p\n{guard}\nxor x -> d [= decision = \"reject\"], pay default
                user d who={who} -> p\njob pay pays=true -> e\nend e"
            );
            let acts = format!(
                "complete {node} user=cfo decision=reject; complete d user={who} {change}; {HOUR}"
            );
            assert_eq!(
                after(&process, IDLE, &acts).state() == "pay",
                is_paid,
                "{guard}, {who} {change}"
            );
        }
    }
}

#[test]
fn the_reject_of_one_item_stops_no_deadline_of_the_next() {
    let process = "start s -> p\nsub p -> e {
        <multiInstanceLoopCharacteristics isSequential=\"true\"><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>
        start ps -> a\nuser a who=cfo deadline=PT1H/pass -> x\nxor x -> pe [= decision = \"reject\"], pay default
        job pay pays=true -> pe\nend pe\n}\nend e";
    let family = after(
        process,
        IDLE,
        &format!("complete a user=cfo decision=reject; {HOUR}; complete-job pay"),
    );
    assert_eq!(family.state(), "completed e");
}

#[test]
fn an_event_drops_no_reject_of_a_guard_even_without_a_payment() {
    for (rules, acts) in [
        ("who=u1,u2,u3 +mode=vote +passAt=2", "complete a user=u1 decision=reject;"),
        ("who=u1 +onReject=d", "complete a user=u1 decision=reject; complete d user=bob;"),
    ] {
        let process = format!(
            "start s -> d\nuser d who=bob -> a\nuser a {rules} +guarded=amount -> e
            boundary t on=a duration=PT1H -> e\nend e"
        );
        for (acts, stops) in [(acts, 1), ("", 0)] {
            let family = after(&process, IDLE, &format!("complete d user=bob; {acts} {HOUR}"));
            assert_eq!(family.members[0].instance.incidents().len(), stops, "{rules}, {acts}");
        }
    }
}

#[test]
fn an_added_approver_stays_if_the_request_was_to_come_straight_back() {
    let process = "start s -> d\nuser d who=ines -> a\nuser a who=ann +guarded=amount -> e\nend e";
    let acts = "complete d user=ines; add a user=ann who=law; return a user=law to=initiator resubmit=straight_back; \
        complete d user=ines $amount=90000; complete a user=law";
    assert_eq!(after(process, IDLE, acts).state(), "a");
}

#[test]
fn a_new_submit_gets_round_whoever_has_rejected_only_with_a_change() {
    for (rules, rejects, approves) in [
        (
            "who=ann",
            "add a user=ann who=law at=parallel; complete a user=law decision=reject",
            "complete a user=ann",
        ),
        (
            "who=ann,al,cy +veto=cy +mode=vote +passAt=2",
            "complete a user=cy decision=reject",
            "complete a user=ann; complete a user=al",
        ),
    ] {
        let process = format!(
            "start s -> d\nuser d who=ines -> a\nuser a {rules} +onReject=d +guarded=amount -> e\nend e"
        );
        for (change, state) in [("", "a"), ("$amount=5", "completed e")] {
            let acts = format!("complete d user=ines; {rejects}; complete d user=ines {change}");
            let mut family = after(&process, IDLE, &acts);
            family.caller(approves);
            assert_eq!(family.state(), state, "{rules}, {change}");
        }
    }
}

#[test]
fn only_a_guarded_change_answers_the_reject_of_an_added_approver() {
    for (guard, change, is_paid) in [
        ("+guarded=amount", "$note=1", false),
        ("+guarded=amount", "$amount=5", true),
        ("", "", false),
        ("", "$note=1", true),
    ] {
        let process = format!(
            "start s -> d\nuser d assignee=ines -> k\nCOUNT\nuser a who=ann {guard} +onReject=initiator -> pay
            job pay pays=true -> e\nend e"
        )
        .replace("COUNT", COUNT);
        let acts = format!(
            "complete d user=ines $n=0; add a user=ann who=law; complete a user=law decision=reject; \
             complete d user=ines {change}; complete a user=ann"
        );
        assert_eq!(after(&process, IDLE, &acts).state() == "pay", is_paid, "{guard} {change}");
    }
}

#[test]
fn no_deadline_approves_a_refused_value_that_has_come_back() {
    for (amount, is_paid) in [(100, false), (70, true)] {
        let process = "start s -> d\nuser d who=bob -> a
            user a who=cfo +onReject=d +guarded=amount deadline=PT1H/pass -> b
            user b who=carl -> pay\njob pay pays=true -> e\nend e";
        let acts = format!(
            "complete d user=bob; complete a user=cfo decision=reject; complete d user=bob $amount=5; \
             complete a user=cfo; complete b user=carl $amount={amount}; {HOUR}"
        );
        assert_eq!(after(process, IDLE, &acts).state() == "pay", is_paid, "{amount}");
    }
}

#[test]
fn a_line_back_in_a_run_needs_a_person_for_the_same_item() {
    let process = "start s -> p\nsub p -> e {
        <multiInstanceLoopCharacteristics isSequential=\"true\"><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>
        start ps -> a\nuser a who=cfo deadline=PT1H/pass -> x\nxor x -> d [= decision = \"reject\"], pay default
        user d who=bob -> a\njob pay pays=true -> pe\nend pe\n}\nend e";
    let acts = format!("complete a user=cfo decision=reject; complete d user=bob; {HOUR}");
    let mut family = after(process, IDLE, &acts);
    assert_eq!(family.state(), "a");
    family.caller("complete a user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_flag_spares_nobody_who_has_sent_the_same_request_back_before_a_payment() {
    let process =
        "start s -> d\nuser d who=ines -> x\nxor x -> pay [= seen = true], f default\njob f -> a
        user a who=cfo +onReject=d -> pay\njob pay pays=true -> e\nend e";
    let acts = "complete d user=ines; complete-job f $seen=true; complete a user=cfo decision=reject; \
                complete d user=ines";
    says(&after(process, IDLE, acts).state(), "has refused");
}

#[test]
fn an_added_approver_outlasts_a_return_out_of_a_call_that_was_to_come_straight_back() {
    let mut family = after(
        "start s -> d\nuser d assignee=ines -> c\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e",
        "start s -> m\nuser m who=max -> e\nend e",
        "complete d user=ines",
    );
    let told = family.child(
        "add m user=max who=law at=parallel; return m user=law to=initiator resubmit=straight_back",
    );
    says(&told, "STRAIGHT_BACK_NOT_POSSIBLE");
    family.caller("complete d user=ines");
    family.child("complete m user=max");
    assert_eq!(family.state(), "c");
    family.child("complete m user=law");
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_undone_approval_of_a_colleague_answers_no_reject() {
    let process = "start s -> a\nuser a who=cfo,ann +guarded=amount deadline=PT1H/pass -> x
        xor x -> d [= decision = \"reject\"], b default\nuser d who=bob -> a\nuser b who=carl -> pay
        job pay pays=true -> e\nend e";
    let acts = format!(
        "complete a user=cfo decision=reject; complete d user=bob; complete a user=ann; \
         return b user=carl to=a; {HOUR}"
    );
    assert_eq!(after(process, IDLE, &acts).state(), "a");
}

#[test]
fn the_note_of_a_clerk_answers_no_rejected_call_where_there_are_guards() {
    let mut family = after(
        "start s -> g\nuser g who=max +guarded=amount -> c\nCALL\nflow c -> x\nboundary t on=c duration=PT1H -> pay
        xor x -> d [= calledOutcomeClass = \"rejected\"], pay default\nuser d who=bob -> c\njob pay pays=true -> e\nend e",
        "start s -> a\nuser a who=cfo -> e\nend e",
        "complete g user=max",
    );
    family.child("complete a user=cfo decision=reject");
    family.caller(&format!("complete d user=bob $note=1; {HOUR}"));
    says(&family.state(), "c lacks the approval");
}

#[test]
fn a_date_approves_no_guarded_value_that_is_newer_than_the_task() {
    let process = "start s -> f\nand f -> a, k
        user a who=cfo +guarded=amount deadline=2026-01-31T11:00:00Z/pass -> j
        user k assignee=clerk -> j\nand j -> pay\njob pay pays=true -> e\nend e";
    for (change, wanted) in [("$note=x", "pay"), ("$amount=90000", "a, j")] {
        let acts = format!("wait 3599000; complete k user=clerk {change}; wait 1000");
        assert_eq!(after(process, IDLE, &acts).state(), wanted);
    }
}
