//! An ad-hoc sub-process does not end over a refusal or a guard.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const BOTH: &str = "[&quot;k&quot;, &quot;l&quot;]";

/// It starts the activities of a list, and is complete once `l` has approved.
fn started(list: &str, rules: &str) -> Family {
    let process = format!(
        "start s -> h\n<adHocSubProcess id=\"h\"><extensionElements>\
         <zeebe:adHoc activeElementsCollection=\"= {list}\"/></extensionElements>
         user k {rules}\nuser l who=lia
         <completionCondition>= decisions.l = \"approve\"</completionCondition></adHocSubProcess>
         flow h -> pay\njob pay pays=true -> e\nend e"
    );
    Family::start(&process, IDLE)
}

#[test]
fn it_waits_for_a_guard_that_is_asked_again() {
    let mut family = started(BOTH, "who=kim +guarded=amount");
    family.caller("complete k user=kim; complete l user=lia $amount=900");
    assert_eq!(family.state(), "k");
    family.caller("complete k user=kim");
    assert_eq!(family.state(), "pay");
}

#[test]
fn it_waits_for_a_task_that_can_only_be_refused() {
    let mut family = started(BOTH, "who=kim,ken +mode=all +waitAll=true");
    family.caller("complete k user=kim decision=reject; complete l user=lia");
    says(&family.caller("complete-ad-hoc h cancel"), "has a reject");
    family.caller("complete k user=ken");
    says(&family.state(), "rejected");
}

#[test]
fn its_list_follows_a_guarded_change() {
    let list = format!("if amount > 500 then {BOTH} else [&quot;l&quot;]");
    for (amount, wanted) in [(200, "pay"), (900, "k, l")] {
        let mut family = started(&list, "who=kim +guarded=amount");
        family.caller(&format!("complete l user=lia $amount={amount}"));
        assert_eq!(family.state(), wanted);
    }
}
