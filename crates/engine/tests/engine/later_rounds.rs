//! Nobody goes back into an earlier round, past a node that has held a later one back.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const MIA: &str = "user a who=mia +guarded=amount";
const OBJECTED: &str = "has had the request";

/// Mia has approved, the CFO has rejected, and the draft has come to Mia again.
fn second_round(first_stage: &str) -> Family {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> a\n{first_stage}\nxor x -> d [= decision = \"reject\" or decision = \"redo\"], c default
        user c who=cfo +guarded=amount -> y\nxor y -> d [= decision = \"reject\"], pay default
        job pay pays=true -> e\nend e"
    );
    let mut family = Family::start(&text, IDLE);
    family.caller("complete d user=ines; complete a user=mia; complete c user=cfo decision=reject");
    family.caller("complete d user=ines");
    family
}

#[test]
fn a_return_does_not_lead_past_an_objection() {
    for (rules, objection) in [
        ("", "complete a user=mia decision=reject"),
        ("", "complete a user=mia decision=redo"),
        ("", "return a user=mia to=d"),
        ("+onReject=initiator", "complete a user=mia decision=reject"),
    ] {
        let mut family = second_round(&format!("{MIA} {rules} -> x"));
        family.caller(objection);
        says(&family.caller("return d user=ines to=c"), OBJECTED);
        family.caller("complete d user=ines; complete a user=mia; complete c user=cfo");
        assert_eq!(family.state(), "pay", "{objection}");
    }
}

#[test]
fn an_old_reject_is_not_retracted_over_a_newer_objection() {
    for objection in ["complete a user=mia decision=reject", "return a user=mia to=d"] {
        let mut family = second_round(&format!("{MIA} +onReject=previous -> x"));
        family.caller(objection);
        says(&family.caller("retract c user=cfo"), OBJECTED);
    }
}

#[test]
fn without_an_objection_the_earlier_round_stays_within_reach() {
    let mut family = second_round(&format!("{MIA} -> x"));
    family.caller("return a user=mia to=c; complete c user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_call_that_was_rejected_has_objected() {
    let caller = "start s -> d\nuser d assignee=ines -> c\nCALL\nflow c -> x
        xor x -> d [= calledOutcomeClass = \"rejected\"], b default
        user b who=cfo -> y\nxor y -> d [= decision = \"reject\"], e default\nend e";
    let mut family = Family::start(caller, &format!("start s -> a\n{MIA} -> e\nend e"));
    family.caller("complete d user=ines");
    family.child("complete a user=mia");
    family.caller("complete b user=cfo decision=reject; complete d user=ines");
    family.child("complete a user=mia decision=reject");
    says(&family.caller("return d user=ines to=b"), OBJECTED);
}

#[test]
fn any_answer_that_leads_back_holds_the_request_back() {
    let mut family = Family::start(
        "start s -> d\nuser d assignee=ines -> w\nxor w -> a [= amount > 1000], c default
        user a assignee=mia -> x\nxor x -> f [= ok = false], c default\nuser f assignee=fay -> d
        user c who=cfo -> y\nxor y -> f [= decision = \"reject\"], e default\nend e",
        IDLE,
    );
    family.caller("complete d user=ines; complete c user=cfo decision=reject; complete f user=fay");
    family.caller("complete d user=ines $amount=9000; complete a user=mia $ok=false");
    says(&family.caller("return f user=fay to=c"), OBJECTED);
    family.caller("return f user=fay to=a; complete a user=mia $ok=true");
    assert_eq!(family.state(), "c");
}

#[test]
fn a_branch_returns_to_the_draft_of_its_own_round() {
    let mut family = Family::start(
        "start s -> d\nuser d assignee=ines -> f\nand f -> a, b\nuser a who=mia -> j
        user b who=bob back.outOfParallel=true -> j\nand j -> x
        xor x -> d [= decision = \"reject\"], e default\nend e",
        IDLE,
    );
    let round = "complete d user=ines; complete a user=mia decision=reject";
    family.caller(&format!("{round}; complete b user=bob; {round}"));
    family.caller("return b user=bob to=d siblings=cancel");
    assert_eq!(family.state(), "d");
}

#[test]
fn a_node_does_not_go_back_past_its_own_reject() {
    for rules in ["", "+onReject=initiator"] {
        let mut family = second_round(&format!("{MIA} {rules} -> x"));
        family.caller("complete a user=mia decision=reject; complete d user=ines");
        says(&family.caller("return a user=mia to=c"), OBJECTED);
    }
}

#[test]
fn retracts_lead_back_one_after_the_other() {
    let mut family = second_round(&format!("{MIA} -> x"));
    family.caller("complete a user=mia decision=reject; retract a user=mia; retract d user=ines");
    family.caller("retract c user=cfo; complete c user=cfo");
    assert_eq!(family.state(), "pay");
}

/// Rejects lead to a task of the initiator, and that to Mia again.
fn with_fix_task() -> Family {
    let mut family = Family::start(
        "start s -> d\nuser d assignee=ines -> a\nuser a who=mia +onReject=o -> b\nuser b who=bob -> c
        user c who=cfo -> y\nxor y -> o [= decision = \"reject\"], e default\nuser o assignee=ines -> a\nend e outcome=e
        boundary t on=o duration=PT1H keep -> h\nend h outcome=h",
        IDLE,
    );
    family.caller("complete d user=ines; complete a user=mia; complete b user=bob");
    family.caller("complete c user=cfo decision=reject");
    family
}

#[test]
fn a_task_on_the_way_back_stays_a_target_but_hides_no_return() {
    for objection in
        ["complete a user=mia decision=reject", "complete a user=mia; return b user=bob to=o"]
    {
        let mut family = with_fix_task();
        family.caller(&format!("complete o user=ines; {objection}"));
        assert_eq!(family.state(), "o");
        says(&family.caller("return o user=ines to=c"), OBJECTED);
        says(&family.caller("retract c user=cfo"), OBJECTED);
    }
}

#[test]
fn an_approval_that_the_flow_has_jumped_over_stays_a_target() {
    for (to, again) in [("a", "complete a user=mia"), ("d", "complete d user=ines")] {
        let mut family = with_fix_task();
        family.caller("retract c user=cfo");
        family.caller(&format!("return c user=cfo to={to} resubmit=straight_back; {again}"));
        family.caller("complete c user=cfo decision=reject; return o user=ines to=b");
        assert_eq!(family.state(), "b");
    }
}
