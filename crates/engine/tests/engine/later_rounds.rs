//! Nobody goes back into an earlier round, past a node that has objected in a later one.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const MIA: &str = "user a who=mia +guarded=amount";
const OBJECTED: &str = "has objected";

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
