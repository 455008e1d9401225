//! A request and the processes that it calls have one set of rules, and one of approvals.

use super::place;
use crate::one_account::Family;
use crate::support::Driver;

const RULE: &str = "rule id=cfo kind=approval when=amount~>~50 people=fay";
const PAYS: &str = "start s -> b\nuser b assignee=bob -> pay\njob pay -> e\nend e";

fn caller(rule: &str) -> String {
    format!("{rule}\nstart s -> a\nuser a users=fay,ann -> c\nCALL\nflow c -> e\nend e")
}

/// A called instance that has paid under the rule of its caller.
pub(crate) fn paid_by_a_call() -> Driver {
    let mut family = Family::start(&caller(RULE), PAYS);
    family.caller("complete a user=fay");
    family.child("complete b user=bob; complete-job pay");
    assert_eq!(family.state(), "completed e");
    family.members.pop().expect("it was called")
}

#[test]
fn the_rule_of_a_caller_holds_for_the_payment_of_a_call() {
    assert!(paid_by_a_call().instance.outcome().is_some());
    for (first, second) in
        [("user=ann", ""), ("user=fay", " $amount=200"), ("user=ann", " $amount=1")]
    {
        let mut family = Family::start(&caller(RULE), PAYS);
        family.caller(&format!("complete a {first}"));
        family.child(&format!("complete b user=bob{second}"));
        assert_eq!(place(&family.members[1]), "pay: cfo broken", "{first}{second}");
    }
}

#[test]
fn a_waiver_and_an_approval_in_a_call_count_for_its_caller() {
    let mut family = Family::start(&caller(RULE), PAYS);
    family.caller("complete a user=ann");
    family.child("complete b user=bob; waive cfo user=zed reason=so; complete-job pay");
    assert_eq!(family.state(), "completed e");
    for (user, wanted) in [("fay", "completed"), ("bob", "e: cfo broken")] {
        let mut family =
            Family::start(&caller(RULE), "start s -> b\nuser b users=fay,bob -> e\nend e");
        family.caller("complete a user=ann");
        family.child(&format!("complete b user={user}"));
        assert_eq!(place(&family.members[0]), wanted);
    }
}

#[test]
fn a_called_process_ends_without_the_approvals_that_the_company_wants_of_its_caller() {
    let company = RULE.replace("rule", "company");
    let mut family = Family::start(
        "start s -> c\nCALL\nflow c -> e\nend e",
        "start s -> b\nuser b assignee=bob -> e\nend e",
    );
    family.caller(&company);
    family.child(&format!("{company}; complete b user=bob"));
    assert_eq!(Vec::from_iter(family.members.iter().map(place)), ["e: cfo broken", "completed"]);
}

/// The called process has the rule, and Fay or Bob decides there. Its caller pays however it ends.
fn paid_by_the_caller(rule: &str, end: &str, event: &str) -> Family {
    let caller =
        format!("start s -> c\nCALL\nflow c -> pay\n{event}\njob pay pays=true -> e\nend e");
    Family::start(&caller, &format!("{rule}\nstart s -> b\nuser b users=fay,bob -> e\nend e {end}"))
}

#[test]
fn the_rule_of_a_call_holds_however_that_ends() {
    let of_payments = RULE.replace("kind=approval", "kind=approval_before_payment");
    for (rule, end, event) in [
        (RULE, "error=X", "boundary t on=c error=X -> pay"),
        (RULE, "escalation=X", "boundary t on=c escalation=X -> pay"),
        (&of_payments, "", ""),
    ] {
        let mut family = paid_by_the_caller(rule, end, event);
        family.child("complete b user=fay");
        assert_eq!(place(&family.members[0]), "pay", "{end}");

        for way_on in [
            "insert before=pay who=fay user=root groups=admin reason=so; complete pay user=fay",
            "waive cfo user=zed reason=so",
        ] {
            let mut family = paid_by_the_caller(rule, end, event);
            family.child("complete b user=bob");
            assert_eq!(place(&family.members[0]), "pay: cfo broken", "{end}");
            family.caller(&format!("{way_on}; complete-job pay"));
            assert_eq!(family.state(), "completed e", "{end}");
        }
    }
    let mut family = paid_by_the_caller(RULE, "", "boundary t on=c duration=PT1H -> pay");
    family.caller("wait 3600000");
    assert_eq!(place(&family.members[0]), "pay: cfo broken");
}

#[test]
fn the_rule_of_a_rejected_call_leaves_the_way_of_its_refusal_free() {
    let caller = "start s -> c\nCALL\nflow c -> e\nboundary t on=c error=rejected -> mail\n\
                  job mail -> e\nend e";
    let mut family = Family::start(caller, &format!("{RULE}\n{PAYS}"));
    family.child("complete b user=bob decision=reject");
    family.caller("complete-job mail");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn the_rule_of_a_call_outlasts_a_timer_and_a_move() {
    let caller = "start s -> c\nCALL\nflow c -> d\nboundary t on=c duration=PT1H -> d\n\
                  user d users=dora,fay -> pay\njob pay -> e\nend e";
    for away in ["wait 3600000", "reroute to=d user=root groups=admin reason=so"] {
        for (user, wanted) in [("fay", "pay"), ("dora", "pay: cfo broken")] {
            let mut family = Family::start(caller, &format!("{RULE}\n{PAYS}"));
            family.caller(&format!("{away}; complete d user={user}"));
            assert_eq!(place(&family.members[0]), wanted, "{away}");
        }
    }
}

const CALL: &str = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\" \
                    propagateAllChildVariables=\"false\"/></extensionElements></callActivity>";

#[test]
fn the_rule_of_a_call_for_one_item_is_met_behind_all_and_lapses_with_its_item() {
    let caller = |end: &str| {
        format!(
            "start s -> p\nsub p -> {end} {{\n<multiInstanceLoopCharacteristics isSequential=\"true\" \
             quorate:collection=\"= items\" quorate:elementVariable=\"amount\"/>\nstart ps -> c\n{CALL}\n\
             flow c -> pe\nboundary t on=c duration=PT1H -> pe\nend pe\n}}\njob pay pays=true -> e\nend e"
        )
    };
    let of_payments = RULE.replace("kind=approval", "kind=approval_before_payment");
    let task = "start s -> b\nuser b assignee=bob -> e\nend e";
    let start = "start by=ines $items=[900,10]";

    let mut family = Family::of(&caller("pay"), &format!("{of_payments}\n{task}"));
    family.caller(start);
    (0..2).for_each(|_| drop(family.child("complete b user=bob")));
    assert!(place(&family.members[0]).starts_with("pay: cfo broken"));
    family.caller(
        "insert before=pay who=fay user=root groups=admin reason=so; complete pay user=fay",
    );
    assert_eq!(place(&family.members[0]), "pay");

    let mut family = Family::of(&caller("e"), &format!("{RULE}\n{task}"));
    family.caller(&format!("{start}; wait 3600000"));
    family.child("complete b user=bob");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_second_call_does_not_pay_on_the_approvals_of_the_first() {
    let second = CALL.replace("id=\"c\"", "id=\"d\"");
    let mut family = Family::start(
        &format!("start s -> c\nCALL\nflow c -> d\n{second}\nflow d -> e\nend e"),
        &format!("{RULE}\n{}", PAYS.replace("assignee=bob", "users=fay,bob")),
    );
    family.child("complete b user=fay; complete-job pay");
    family.child("complete b user=bob");
    assert_eq!(place(&family.members[2]), "pay: cfo broken");
}

#[test]
fn the_approver_of_a_rule_may_lower_what_a_call_pays() {
    let mut family = Family::start(&caller(RULE), &PAYS.replace("bob", "fay"));
    family.caller("complete a user=ann");
    family.child("complete b user=fay $amount=80; complete-job pay");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn the_rule_of_a_call_reads_a_value_that_changes_behind_its_error() {
    for end in ["error=X", "escalation=X"] {
        let caller = format!(
            "start s -> c\nCALL\nflow c -> z\nboundary t on=c {end} -> z\nuser z users=zed,fay -> pay\n\
             job pay pays=true -> e\nend e"
        );
        let called = format!(
            "{}\nstart s -> b\nuser b assignee=bob -> e\nend e {end}",
            RULE.replace("50", "500")
        );
        for (act, wanted) in [
            ("user=zed $amount=200", "pay"),
            ("user=zed $amount=900", "pay: cfo broken"),
            ("user=fay $amount=900", "pay"),
        ] {
            let mut family = Family::start(&caller, &called);
            family.child("complete b user=bob");
            family.caller(&format!("complete z {act}"));
            assert_eq!(place(&family.members[0]), wanted, "{end}: {act}");
        }
    }
}
