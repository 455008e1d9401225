//! A rejected value that comes back meets its veto, and no timer passes it.

use crate::between_rounds::{CALL, HOUR, START, after, family};
use crate::derived_values::IDLE;
use crate::owed_people::says;

const GUARD: &str = "+guarded=amount +onReject=initiator";
const BOB: &str = "user b who=bob +onReject=initiator -> pay";
const REJECT: &str = "complete a user=al decision=reject";

fn with_timer(rules: &str, next: &str) -> String {
    format!(
        "start s -> a\nuser a {rules} {GUARD} -> {next}\nboundary t on=a duration=PT1H -> {next}"
    )
}

#[test]
fn a_task_that_is_asked_again_keeps_the_place_of_a_veto() {
    let text = format!("start s -> a\nuser a who=ann,al +veto=al {GUARD} -> b\n{BOB}");
    let first = format!("{START}; {REJECT}; complete s user=ines $amount=50; complete a user=ann");
    for (again, state) in [
        ("complete b user=bob $amount=100; complete a user=ann", "a"),
        ("return b user=bob to=a; complete a user=ann $amount=100", "a"),
        ("complete b user=bob $amount=70; complete a user=ann; complete b user=bob", "pay"),
    ] {
        assert_eq!(after(&text, &format!("{first}; {again}")), state, "{again}");
    }
}

#[test]
fn a_veto_that_has_never_spoken_does_not_answer_for_whoever_has_rejected() {
    let text = format!("start s -> a\nuser a who=al,cy +veto=cy {GUARD} -> b\n{BOB}");
    let first = format!("{START}; {REJECT}; complete s user=ines $amount=50; complete a user=al");
    let mut family = family(&text, IDLE, &format!("{first}; complete b user=bob $amount=100"));
    says(&family.caller("complete a user=cy"), "NOT_AUTHORIZED");
}

#[test]
fn a_timer_may_pass_whoever_has_approved_what_they_had_rejected() {
    let text = format!("{}\n{BOB}", with_timer("who=al", "b"));
    let first = format!("{START}; {REJECT}; complete s user=ines; complete a user=al");
    let again = format!("return b user=bob to=initiator; complete s user=ines; {HOUR}");
    assert_eq!(after(&text, &format!("{first}; {again}; complete b user=bob")), "pay");
}

#[test]
fn a_timer_does_not_end_the_wait_for_whoever_has_rejected() {
    for (rules, add) in [("who=ann,al +veto=al", ""), ("who=ann", "add a user=ann who=al; ")] {
        let text = format!("{}\n{BOB}", with_timer(rules, "b"));
        let again =
            format!("complete s user=ines; complete a user=ann; {HOUR}; complete b user=bob");
        says(&after(&text, &format!("{START}; {add}{REJECT}; {again}")), "a lacks the approval");
    }
}

#[test]
fn whoever_lowers_what_they_have_rejected_has_not_approved_it() {
    let text = format!("{}\n{BOB}", with_timer("who=al", "b"));
    let lowered = format!("{START}; {REJECT}; complete s user=ines; complete a user=al $amount=50");
    let again = format!("complete b user=bob $amount=100; {HOUR}; complete b user=bob");
    says(&after(&text, &format!("{lowered}; {again}")), "a lacks the approval");
}

#[test]
fn a_yes_to_less_frees_no_call_for_a_timer() {
    let text = format!("start s -> k\n{CALL}\nflow k -> b\n{BOB}");
    let plain = format!("start s -> a\nuser a who=al {GUARD} -> e\nend e");
    for (text, called, timer) in [
        (format!("{text}\nboundary t on=k duration=PT1H -> b"), plain, 0),
        (text, format!("{}\nend e", with_timer("who=al", "e")), 3),
    ] {
        let mut family = family(&text, &called, START);
        family.child(REJECT);
        family.caller("complete s user=ines $amount=50");
        family.child("complete a user=al");
        family.caller("complete b user=bob $amount=100");
        family.run(timer, HOUR);
        family.caller("complete b user=bob");
        says(&family.state(), "k lacks the approval");
    }
}

#[test]
fn another_item_frees_no_rejected_one_for_a_timer() {
    let text = "start s -> a\n<userTask id='a'><extensionElements><quorate:approval guarded='it' onReject='initiator'>\
        <quorate:participant users='al'/></quorate:approval></extensionElements>\
        <multiInstanceLoopCharacteristics isSequential='true' quorate:collection='= items' quorate:elementVariable='it'/></userTask>
        flow a -> pay\nboundary t on=a duration=PT1H -> pay";
    let played = |items: &str| {
        let first = format!("{START} $items=[1,2]; complete a user=al; {REJECT}");
        family(text, IDLE, &format!("{first}; complete s user=ines $items={items}; {HOUR}")).state()
    };
    says(&played("[7,2]"), "a lacks the approval");
    says(&played("[2]"), "a lacks the approval");
    assert_eq!(played("[1,3]"), "pay");
}

/// ann may call for al, whose reject leads to the initiator and from there to ann again.
fn sent_again(line: &str, last: &str, acts: &str) -> String {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> m\nuser m who=ann -> g\nxor g -> a [= large], b default
        user a who=al +guarded=amount -> x\nxor x -> d [= decision = \"reject\"] {line}, b default\n{last} -> pay"
    );
    let first =
        format!("{START} $large=false; complete d user=ines; complete m user=ann $large=true");
    after(&text, &format!("{first}; {REJECT}; {acts}"))
}

#[test]
fn an_earlier_approver_leads_the_same_request_past_no_reject() {
    for line in ["", "rework"] {
        let acts = "complete d user=ines; complete m user=ann $large=false";
        says(&sent_again(line, "task b", acts), "a has refused");
        says(
            &sent_again(line, "user b who=bob", &format!("{acts}; complete b user=bob")),
            "a has refused",
        );
    }
}

#[test]
fn the_next_approver_may_decide_it_if_they_guard_as_much_or_she_has_mended_it() {
    for (last, change) in [("user b who=bob +guarded=amount", ""), ("user b who=bob", "$receipt=r")]
    {
        let acts = format!("complete d user=ines {change}; complete m user=ann $large=false");
        assert_eq!(sent_again("", last, &format!("{acts}; complete b user=bob")), "pay");
    }
}

#[test]
fn she_may_mend_it_in_the_called_process() {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> k\n{CALL}\nflow k -> x
        xor x -> d [= calledOutcomeClass = \"rejected\"], pay default"
    );
    let called = "start s -> f\nuser f assignee=ines -> g\nxor g -> a [= large], b default
        user a who=al +guarded=amount -> b\nuser b who=bob -> e\nend e";
    let mut family = family(&text, called, &format!("{START} $large=true; complete d user=ines"));
    family.child(&format!("complete f user=ines; {REJECT}"));
    family.caller("complete d user=ines");
    family.child("complete f user=ines $large=false $supplier=other; complete b user=bob");
    assert_eq!(family.state(), "pay");
}
