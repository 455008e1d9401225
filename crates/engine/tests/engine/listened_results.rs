//! What a listener has found out for one value does not hold for another, even within its own element.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";

/// The element `u`, with a listener at its start.
fn listened(tag: &str, attributes: &str, settings: &str, inside: &str) -> String {
    format!(
        "start s -> u\n<{tag} id=\"u\" {attributes}><extensionElements>{settings}\
        <camunda:executionListener event=\"start\" class=\"l\"/></extensionElements>\n{inside}\n</{tag}>"
    )
}

#[test]
fn the_approver_whom_a_listener_has_set_is_chosen_again() {
    let rules = "<quorate:approval guarded=\"amount\"/>";
    let task = listened("userTask", "quorate:assignee=\"${approver}\"", rules, "");
    for change in ["set $amount=9000", "complete u user=mia; complete b user=bob $amount=9000"] {
        let process = format!("{task}\nflow u -> b\nuser b who=bob -> pay\n{PAY}");
        let mut family = Family::start(&process, IDLE);
        family.caller(&format!(
            "complete-job u $approver=mia; {change}; complete-job u $approver=cfo"
        ));
        says(&family.caller("complete u user=mia"), "NOT_AUTHORIZED");
        assert!(!family.caller("complete u user=cfo").starts_with('!'), "{change}");
    }
}

#[test]
fn a_change_inside_an_element_asks_its_listener_again() {
    let inside = "start ps -> m\nuser m who=mia -> pe\nend pe";
    for (element, task) in [
        (listened("userTask", "quorate:assignee=\"mia\"", "", ""), "u"),
        (listened("subProcess", "", "", inside), "m"),
    ] {
        for (sent, wanted) in [("$amount=9000", "c"), ("$note=1", "pay")] {
            let process = format!(
                "{element}\nflow u -> x\nxor x -> c [= big], pay default\nuser c who=cfo +guarded=amount -> pay\n{PAY}"
            );
            let mut family = Family::start(&process, IDLE);
            family.caller(&format!("complete-job u $big=false; complete {task} user=mia {sent}"));
            if wanted == "c" {
                family.caller(&format!("complete-job u $big=true; complete {task} user=mia"));
            }
            assert_eq!(family.state(), wanted, "{element}");
        }
    }
}

#[test]
fn a_listener_that_has_set_nothing_has_nobody_asked_again() {
    let rules = "<quorate:approval guarded=\"amount\"/>";
    let task = listened("userTask", "quorate:assignee=\"${boss}\"", rules, "");
    let process = format!(
        "{task}\nflow u -> x\nxor x -> c [= audit], pay default\nuser c who=cfo +guarded=amount -> pay\n{PAY}"
    );
    let mut family = Family::of(&process, IDLE);
    family.caller("start by=ines $amount=100 $boss=mia; complete-job u; set $audit=false");
    family.caller("complete u user=mia $amount=80");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_listener_behind_a_script_leaves_no_flag_of_the_old_value() {
    let process = format!(
        "start s -> u\n<scriptTask id=\"u\"><extensionElements><zeebe:script expression=\"= amount &gt; 1000\" \
        resultVariable=\"big\"/><camunda:executionListener event=\"end\" class=\"l\"/></extensionElements></scriptTask>
        flow u -> x\nxor x -> c [= big], pay default\nuser c who=cfo +guarded=amount -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete-job u $amount=100 $note=1");
    assert_eq!(family.state(), "pay");

    let mut family = Family::start(&process, IDLE);
    family.members[0].may_stop = true;
    says(&family.caller("complete-job u $amount=9000"), "amount has changed since u");
    family.caller(&format!("resolve #{}; complete-job u $amount=9000", family.incident()));
    assert_eq!(family.state(), "c");
}
