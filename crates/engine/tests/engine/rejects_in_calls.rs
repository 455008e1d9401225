//! A reject in a called process holds in the next instance that gets the same request.

use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";
const CALLED: &str = "start s -> q\nuser q who=cal -> a
    user a who=mia +guarded=amount +onReject=initiator -> e\nend e";
const ADMIN: &str = "user=root groups=admin reason=r";

/// The second call, after Law was brought in and has rejected.
fn after_law(bring_in: &str) -> Family {
    let mut family = Family::start(&format!("start s -> c\nCALL\nflow c -> pay\n{PAY}"), CALLED);
    family.child(&format!("{bring_in}; complete a user=mia; complete a user=law decision=reject"));
    family.caller("complete s user=ines");
    family
}

#[test]
fn only_an_administrator_removes_an_added_approver_who_has_rejected() {
    let mut family = after_law("complete q user=cal; add a user=mia who=law");
    says(&family.child("complete q user=cal; remove a user=mia who=law"), "SIGN_NOT_REMOVABLE");
    says(&family.child(&format!("remove a who=law {ADMIN}")), "WAIVED");
    family.child("complete a user=mia");
    assert_eq!(family.state(), "pay");
}

#[test]
fn only_an_administrator_removes_a_temporary_step_that_has_rejected() {
    let mut family = after_law("insert after=a who=law user=cal; complete q user=cal");
    let step = family.members[2].instance.inserted().keys().next().unwrap().0;
    says(&family.child(&format!("remove-step #{step} user=cal")), "only an administrator");
    family.child(&format!("remove-step #{step} {ADMIN}; complete q user=cal; complete a user=mia"));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_reject_that_was_overruled_holds_up_no_other_call_activity() {
    let caller = "start s -> c\nCALL\nflow c -> x\nxor x -> r [= calledOutcomeClass = \"rejected\"], d default
        user r who=boss -> d\nflow d -> e\nend e
        <callActivity id='d'><extensionElements><zeebe:calledElement processId='child'/></extensionElements></callActivity>";
    let called = "start s -> m\nuser m who=mia deadline=PT1H/pass -> e\nend e";
    let mut family = Family::start(caller, called);
    family.child("complete m user=mia decision=reject");
    family.caller("complete r user=boss");
    family.child("wait 3600000");
    assert_eq!(family.state(), "completed e");
}
