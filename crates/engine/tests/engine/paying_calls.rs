//! A call that is running pays only what its callers have approved, and nothing while they decide again.

use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const ADMIN: &str = "user=root groups=admin reason=r";

/// Mia has approved. Pat prepares the payment in a called process, beside the task of Zed.
fn beside_call(behind_zed: &str) -> Family {
    let caller = format!(
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> c, z\nCALL\nflow c -> j
        user z who=zed back.outOfParallel=true -> {behind_zed}\nand j -> e\nend e"
    );
    let called = "start s -> p\nuser p who=pat -> pay\njob pay pays=true -> e\nend e";
    let mut family = Family::start(&caller, called);
    family.members[0].may_stop = true;
    family.caller("complete m user=mia");
    family
}

/// Pat is done, and the payment has stopped. Returns the command that mends the incident.
fn stopped(family: &mut Family) -> String {
    says(&family.child("complete p user=pat"), "a calling process has");
    format!("mend #{} {ADMIN}", family.members[1].instance.incidents().keys().next().unwrap())
}

fn pays(printed: &str) -> bool {
    printed.contains("offer jobs pay")
}

#[test]
fn a_payment_goes_out_only_when_the_undone_approval_is_given_again() {
    let mut family = beside_call("j");
    family.caller("return z user=zed to=m siblings=keep");
    let mend = stopped(&mut family);
    let printed = family.child(&mend);
    assert!(!pays(&printed));
    says(&printed, "(test, now at m)");
    family.caller("complete m user=mia; complete z user=zed");
    let incident = *family.members[1].instance.incidents().keys().next().unwrap();
    assert!(pays(&family.child(&format!("mend #{incident} {ADMIN}"))));
}

#[test]
fn an_administrator_can_waive_that() {
    let mut family = beside_call("j");
    family.caller("return z user=zed to=initiator siblings=keep");
    let mend = stopped(&mut family);
    assert!(pays(&family.child(&format!("{mend} skip"))));
}

#[test]
fn a_refusal_that_is_being_mended_stops_the_payment_too() {
    let mut family = beside_call(
        "x\nxor x -> d [= decision = \"reject\"], j default\nuser d assignee=ines -> z",
    );
    family.caller("complete z user=zed decision=reject");
    stopped(&mut family);
}

#[test]
fn a_first_decision_beside_the_call_is_not_waited_for() {
    assert!(pays(&beside_call("j").child("complete p user=pat")));
}

#[test]
fn it_pays_no_first_value_that_an_earlier_call_has_guarded() {
    let caller = "start s -> c\nCALL\nflow c -> i\nflow i -> e\nend e
        <callActivity id='i'><extensionElements><zeebe:calledElement processId='inner'/>\
        </extensionElements></callActivity>";
    let mut family =
        Family::start(caller, "start s -> m\nuser m who=mia +guarded=iban -> e\nend e");
    let paying = model("start s -> p\nuser p who=pat -> pay\njob pay pays=true -> e\nend e");
    family.members[0].library.inner = Some(paying);
    family.caller("deploy inner=1");
    family.child("complete m user=mia");
    says(&family.child("complete p user=pat $iban=B"), "FIELD_NOT_ALLOWED");
    assert!(pays(&family.child("complete p user=pat $note=B")));
}

#[test]
fn a_waiver_does_not_hold_for_a_later_payment() {
    let caller =
        "start s -> m\nuser m who=mia +guarded=amount -> f\nand f -> c, z\nCALL\nflow c -> j
        user z who=zed back.outOfParallel=true -> j\nand j -> e\nend e";
    let called = "start s -> p\nuser p who=pat -> first\njob first pays=true -> f\nand f -> pay, q
        job pay pays=true -> j\nuser q who=pat -> j\nand j -> e\nend e";
    let mut family = Family::start(caller, called);
    family.members[0].may_stop = true;
    family.caller("complete m user=mia; return z user=zed to=m siblings=keep");
    let mend = stopped(&mut family);
    let printed = family.child(&format!("{mend} skip; complete-job first"));
    assert!(!pays(&printed));
    says(&printed, "a calling process has");
}

#[test]
fn a_condition_that_interrupts_comes_before_the_payment() {
    let (call, limit) = ("CALL\nflow c -> z\nend z outcome=z", "condition==amount>1000");
    let guard = "user g who=cfo +guarded=amount -> ge\nend ge outcome=z";
    for process in [
        format!(
            "start s -> b\nuser b who=bob -> c\n{call}\nsub p event {{\nstart t {limit} -> g\n{guard}\n}}"
        ),
        format!("start s -> b\nuser b who=bob -> c\n{call}\nboundary t on=c {limit} -> g\n{guard}"),
        format!(
            "start s -> p\nsub p -> e {{\nstart ps -> b\nuser b who=bob -> c\n{call}\n}}\nend e outcome=z\nboundary t on=p {limit} -> g\n{guard}"
        ),
    ] {
        for (amount, wanted) in [(9000, ("g", 1)), (900, ("c", 2))] {
            let mut family =
                Family::start(&process, "start s -> pay\njob pay pays=true -> e\nend e");
            family.caller(&format!("complete b user=bob $amount={amount}"));
            assert_eq!((family.state().as_str(), family.members.len()), wanted, "{process}");
        }
    }
}

#[test]
fn a_call_that_a_condition_spares_still_sets_off_its_other_events() {
    let process = "start s -> c\nCALL\nflow c -> z\nend z outcome=z
        boundary n on=c condition==amount>10 keep -> a\nuser a who=audit +guarded=amount -> z
        boundary t on=c condition==amount>50 -> g\nuser g who=cfo +guarded=amount -> z";
    let family = Family::start(process, "start s -> pay\njob pay pays=true -> e\nend e");
    assert_eq!((family.state().as_str(), family.members.len()), ("g, a", 1));
}
