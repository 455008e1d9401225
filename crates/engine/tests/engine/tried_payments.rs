//! A payment that has gone out is not made again by the resolve of an incident. One that has failed keeps its key, and
//! waits like a new one.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::paid_before::{OTHER_AMOUNT, PAID};

const REJECTS: &str = "complete b user=bob decision=reject";

/// Bob's reject leads to `r`, beside a payment that a worker has taken.
fn beside_bob(behind: &str) -> Family {
    let process = format!(
        "start s -> f\nand f -> b, pay\njob pay pays=true -> e\nend e outcome=e\nend pe outcome=e
        user b who=bob +guarded=amount -> x\nxor x -> r [= decision = \"reject\"], pe default\n{behind}"
    );
    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    family.caller("activate pay");
    family
}

#[test]
fn a_payment_is_tried_again_only_once_a_refusal_is_settled() {
    for failure in ["fail-job pay backoff=5000", "fail-job pay", "fail-job pay left=0"] {
        let mut family = beside_bob("user r who.initiator=true -> b");
        family.caller(&format!("{failure}; {REJECTS}; wait 6000"));
        let again = family.caller(&format!("resolve #{}", family.incident()));
        says(&again, "NOT_EARNED: the payment waits while");
        says(&family.caller("activate pay"), "JOB_NOT_AVAILABLE");
        family.caller("complete r user=ines; complete b user=bob");
        says(&family.caller("activate pay"), "attempt 2");
    }
}

#[test]
fn a_rejected_request_tries_no_payment_again() {
    let mut family = beside_bob("job r -> no\nend no outcome=no rejected");
    family.caller(&format!("fail-job pay; {REJECTS}; complete-job r"));
    assert_eq!(family.state(), "rejected no");
}

#[test]
fn a_skip_waives_the_refusal_and_not_the_payment() {
    let side = "user r who=ceo -> pe\nboundary t on=pay duration=PT1S keep -> m\nuser m who=mia -> me\nend me outcome=e";
    let mut family = beside_bob(side);
    family.caller(
        "complete b user=bob; fail-job pay; wait 1000; complete m user=mia decision=reject",
    );
    says(&family.state(), "the refusal of mia at m stands");
    family.caller(&format!("mend #{} skip user=root groups=admin", family.incident()));
    says(&family.caller("activate pay"), "attempt 2");
}

#[test]
fn no_resolve_repeats_a_payment() {
    let process = "start s -> p\nsub p -> e {\nstart ps -> pay\njob pay pays=true -> b\nend pe
        user b who=bob -> x\nxor x -> r [= decision = \"reject\"], pe default\nuser r who=ceo -> pe\n}
        boundary t on=p duration=PT1H -> e\nend e";
    let mut family = Family::start(process, IDLE);
    family.members[0].may_stop = true;
    family.caller(&format!("complete-job pay; {REJECTS}; wait 3600000"));
    let printed = family.caller(&format!("resolve #{}", family.incident()));
    assert!(!printed.contains("offer jobs"), "{printed}");
    says(&family.state(), "to ask again would pay again");
}

#[test]
fn a_payment_that_waits_gets_a_new_key_for_a_new_amount() {
    let mut family = beside_bob("user r who.initiator=true -> b");
    family.caller(&format!("fail-job pay; {REJECTS}"));
    says(&family.caller("complete r user=ines $amount=900"), "EFFECT_STAYS");
    family.caller("complete b user=bob");
    says(&family.caller("activate pay"), "attempt 1");
}

#[test]
fn no_resolve_repeats_the_payment_of_a_call() {
    let process = "start s -> p\nsub p -> e {\nstart ps -> c\nCALL\nflow c -> b\nend pe
        user b who=bob -> x\nxor x -> r [= decision = \"reject\"], pe default\nuser r who=ceo -> pe\n}
        boundary t on=p duration=PT1H -> e\nend e";
    let mut family = Family::start(process, "start s -> pay\njob pay pays=true -> e\nend e");
    family.members[0].may_stop = true;
    family.child("complete-job pay");
    family.caller(&format!("{REJECTS}; wait 3600000"));
    family.caller(&format!("resolve #{}", family.incident()));
    assert_eq!(family.members.len(), 2);
}

#[test]
fn the_change_of_a_worker_repeats_no_payment_in_the_open_fork() {
    let process = "start s -> a\nuser a who=max +guarded=amount -> f\nand f -> pay, erp
        job pay pays=true -> j\njob erp -> j\nand j -> e\nend e";
    for (acts, wanted) in [
        ("complete-job pay; complete-job erp $amount=6", OTHER_AMOUNT),
        ("activate pay; complete-job erp $amount=6; complete-job pay", OTHER_AMOUNT),
        ("complete-job erp $amount=6", "pay, erp"),
    ] {
        let mut family = Family::start(process, IDLE);
        family.members[0].may_stop = true;
        family.caller(&format!("complete a user=max; {acts}"));
        family.caller("complete a user=max");
        says(&family.state(), wanted);
    }
}

#[test]
fn a_change_waits_for_the_answer_of_the_worker_that_holds_the_payment() {
    let process =
        "start s -> a\nuser a who=max +guarded=amount -> pay\njob pay pays=true -> e\nend e outcome=e
        sub amend event {\nstart n message=amend keep -> ne\nend ne outcome=e\n}";
    for (answer, wanted) in [("complete-job pay", OTHER_AMOUNT), ("fail-job pay", PAID)] {
        let mut family = Family::start(process, IDLE);
        family.members[0].may_stop = true;
        family.caller("complete a user=max; activate pay; message n name=amend $amount=120");
        says(&family.caller(answer), "VOTES_ASKED_AGAIN");
        family.caller("complete a user=max");
        says(&family.state(), wanted);
    }
}

#[test]
fn the_skip_of_a_payment_that_only_waits_is_refused() {
    let mut family = beside_bob("user r who.initiator=true -> b");
    family.caller(&format!("fail-job pay; {REJECTS}"));
    let skip = format!("mend #{} skip user=root groups=admin", family.incident());
    says(&family.caller(&skip), "nothing to waive");
}
