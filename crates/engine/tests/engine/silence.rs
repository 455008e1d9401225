//! Silence does not overrule a reject, unless the request has changed or has been with the initiator.

use crate::derived_values::IDLE;
use crate::one_account::Family;

const HOUR: &str = "wait 3600000";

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
        for (who, change, is_paid) in
            [("bob", "", false), ("bob", "$amount=5", true), ("ines", "", true)]
        {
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
