//! A temporary step is owed wherever an event cuts it off, and its people only approve.

use crate::between_rounds::{CALL, HOUR, START, after, family};
use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const TASKS: &str = "user c who=cy -> a\nuser a who=ann +guarded=amount +onReject=initiator";
const INSERT: &str = "insert after=a user=cy who=tom; complete c user=cy";
const DEPUTY: &str = "user d who=dep +guarded=amount";
const SKIP: &str = "skip user=root groups=admin reason=x";

#[track_caller]
fn owes_tom(mut family: Family) {
    says(&family.state(), "the temporary step of tom");
    family.caller(&format!("mend #{} {SKIP}", family.incident()));
    assert!(family.state().contains("pay"), "{}", family.state());
}

#[test]
fn an_event_around_the_task_cuts_it_off() {
    for text in [
        format!(
            "start s -> p\nsub p -> pay {{\nstart ps -> c\n{TASKS} -> pe\nend pe\n}}
            boundary t on=p duration=PT1H -> d\n{DEPUTY} -> pay"
        ),
        format!(
            "start s -> c\n{TASKS} -> pay
            sub v event {{\nstart vs duration=PT1H -> d\n{DEPUTY} -> pay2\njob pay2 pays=true\n}}"
        ),
    ] {
        let before = "insert before=a user=cy who=tom";
        for first in [
            INSERT.into(),
            format!("{INSERT}; complete a user=ann"),
            before.into(),
            format!("{before}; complete c user=cy"),
        ] {
            owes_tom(family(
                &text,
                IDLE,
                &format!("{START}; {first}; {HOUR}; complete d user=dep"),
            ));
        }
    }
}

#[test]
fn an_event_in_or_on_a_call_cuts_it_off() {
    let timer = |host: &str, next: &str| {
        format!("boundary t on={host} duration=PT1H -> d\n{DEPUTY} -> {next}")
    };
    let (text, called) = (
        format!("start s -> k\n{CALL}\nflow k -> pay"),
        format!("start s -> c\n{TASKS} -> e\nend e"),
    );
    let late = format!("{HOUR}; complete d user=dep");

    let mut inside = family(&text, &format!("{called}\n{}", timer("a", "e")), START);
    inside.child(&format!("{INSERT}; {late}"));
    owes_tom(inside);

    let mut around = family(&format!("{text}\n{}", timer("k", "pay")), &called, START);
    around.child(INSERT);
    around.caller(&late);
    owes_tom(around);
}

#[test]
fn so_does_an_event_sub_process_of_the_caller() {
    let text = format!(
        "start s -> k\n{CALL}\nflow k -> pay
        sub v event {{\nstart vs duration=PT1H -> d\n{DEPUTY} -> pay2\njob pay2 pays=true\n}}"
    );
    let mut family = family(&text, &format!("start s -> c\n{TASKS} -> e\nend e"), START);
    family.child(INSERT);
    family.caller(&format!("{HOUR}; complete d user=dep"));
    owes_tom(family);
}

#[test]
fn the_next_instance_of_that_call_takes_it_instead() {
    let text = format!("start s -> k\n{CALL}\nflow k -> pay\nboundary t on=k duration=PT1H -> k");
    let mut family = family(&text, &format!("start s -> c\n{TASKS} -> e\nend e"), START);
    family.child(INSERT);
    family.caller(HOUR);
    family.child("complete c user=cy; complete a user=ann; complete a user=tom");
    assert_eq!(family.state(), "pay");
}

#[test]
fn the_refund_of_a_cancelled_request_needs_no_step_but_a_late_payment_does() {
    for (outcome, state) in [("cancelled", "late"), ("paid_late", "the temporary step of tom")] {
        let text = format!(
            "start s -> p\nsub p -> pay {{\nstart ps -> c\n{TASKS} -> pe\nend pe\n}}
            boundary t on=p duration=PT1H -> late\njob late pays=true -> off\nend off outcome={outcome}
            job pay pays=true -> e\nend e outcome=paid"
        );
        let mut family = Family::of(&text, IDLE);
        family.members[0].may_stop = outcome != "cancelled";
        family.caller(&format!("{START}; {INSERT}; {HOUR}"));
        says(&family.state(), state);
    }
}

#[test]
fn it_lapses_if_it_was_taken_or_the_lines_would_have_led_past_its_node() {
    let text = format!(
        "start s -> p\nsub p -> pay {{\nstart ps -> c\nuser c who=cy -> x\nxor x -> a [= amount > 1000], b default
        user a who=ann -> b\nuser b who=bob -> pe\nend pe\n}}\nboundary t on=p duration=PT1H -> d\n{DEPUTY} -> pay"
    );
    for first in [
        "insert before=a user=cy who=tom",
        "insert before=b user=cy who=tom; complete c user=cy; complete b user=tom",
    ] {
        assert_eq!(after(&text, &format!("{START}; {first}; {HOUR}; complete d user=dep")), "pay");
    }
}

#[test]
fn its_author_does_not_remove_it_after_it_has_approved_less_than_it_rejected() {
    let text = format!("start s -> c\n{TASKS} -> b\nuser b who=bob +onReject=initiator -> pay");
    let round = |word: &str| format!("complete a user=ann; complete a user=tom decision={word}");
    let mut family = family(&text, IDLE, &format!("{START}; {INSERT}; {}", round("reject")));
    family.caller(&format!(
        "complete s user=ines $amount=10; complete c user=cy; {}",
        round("approve")
    ));
    family.caller("complete b user=bob decision=reject; complete s user=ines $amount=100");
    let step = family.members[0].instance.inserted().keys().next().unwrap().0;
    says(&family.caller(&format!("remove-step #{step} user=cy")), "it has rejected");
}

#[test]
fn it_comes_again_for_what_she_corrects_in_a_drawn_rework() {
    let text = "start s -> c\nuser c who=cy -> a\nuser a who=ann -> b\nuser b who=bob -> x
        xor x -> fix [= decision = \"reject\"], pay default\nuser fix who.initiator=true -> c";
    for (change, state) in [("$amount=900", "a"), ("", "b")] {
        let first = format!("{START}; {INSERT}; complete a user=ann; complete a user=tom");
        let back = format!("complete b user=bob decision=reject; complete fix user=ines {change}");
        let acts = format!("{first}; {back}; complete c user=cy; complete a user=ann");
        assert_eq!(after(text, &acts), state);
    }
}

#[test]
fn its_yes_before_a_cashier_is_no_payment() {
    let text =
        "start s -> a\nuser a who=ann +guarded=amount -> k\nuser k who=kim pays=true -> e\nend e";
    let mut family = Family::of(text, IDLE);
    let round = "complete a user=ann; complete k user=tom";
    family.caller(&format!("{START}; insert before=k user=ann who=tom; {round}"));
    family.caller(&format!("return k user=kim to=initiator; complete s user=ines; {round}"));
    family.caller("complete k user=kim");
    assert_eq!(family.state(), "completed e");
}
