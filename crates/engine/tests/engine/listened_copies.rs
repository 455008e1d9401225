//! No listener and no operator makes a copy of guarded data differ from its source before the work of its element.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const CFO: &str = "user g who=cfo +guarded=amount";
const PAY: &str = "job pay pays=true -> e\nend e";
const LISTENER: &str = "<zeebe:executionListeners><zeebe:executionListener eventType=\"start\" type=\"l\"/>\
    </zeebe:executionListeners>";

/// The element `x`, which has a copy of the amount.
fn copying(tag: &str, attributes: &str, (copy, settings): (&str, &str), inside: &str) -> String {
    format!(
        "<{tag} id=\"x\" {attributes}><extensionElements>{settings}<zeebe:ioMapping>\
        <zeebe:input source=\"= amount\" target=\"{copy}\"/></zeebe:ioMapping></extensionElements>\n{inside}\n</{tag}>"
    )
}

fn call() -> String {
    let called = "<zeebe:calledElement processId=\"child\" propagateAllChildVariables=\"false\"/>";
    copying("callActivity", "", ("amount", &format!("{LISTENER}{called}")), "")
}

fn payment(copy: &str, settings: &str) -> String {
    copying("serviceTask", "quorate:jobType=\"pay\" quorate:pays=\"true\"", (copy, settings), "")
}

fn refuses_only_a_change(family: &mut Family, command: &str, copy: &str) {
    says(&family.caller(&format!("{command} ${copy}=900")), "FIELD_NOT_ALLOWED");
    let printed = family.caller(&format!("{command} ${copy}=100 $note=1"));
    assert!(!printed.starts_with('!'), "{printed}");
}

#[test]
fn a_listener_changes_no_copy_that_is_paid() {
    let inside = "start ps -> pay\njob pay pays=true -> pe\nend pe";
    for (copy, element) in [
        ("amount", payment("amount", LISTENER)),
        ("total", payment("total", LISTENER)),
        ("amount", copying("subProcess", "", ("amount", LISTENER), inside)),
        ("amount", call()),
    ] {
        let process = format!("start s -> g\n{CFO} -> x\n{element}\nflow x -> e\nend e");
        let mut family = Family::start(&process, &format!("start s -> pay\n{PAY}"));
        family.caller("complete g user=cfo");
        refuses_only_a_change(&mut family, "complete-job x", copy);
    }
}

#[test]
fn a_listener_changes_no_copy_that_a_guard_sees() {
    let rules = format!("{LISTENER}<quorate:approval guarded=\"amount\"/>");
    let inside = format!("start ps -> g\n{CFO} -> pe\nend pe");
    for element in [
        copying("userTask", "quorate:assignee=\"cfo\"", ("amount", &rules), ""),
        copying("subProcess", "", ("amount", LISTENER), &inside),
        call(),
    ] {
        let process = format!("start s -> x\n{element}\nflow x -> pay\n{PAY}");
        let mut family = Family::start(&process, &format!("start s -> g\n{CFO} -> e\nend e"));
        refuses_only_a_change(&mut family, "complete-job x", "amount");
    }
}

#[test]
fn a_listener_may_change_the_working_value_of_a_mail() {
    let mail = copying("serviceTask", "quorate:jobType=\"mail\"", ("shown", LISTENER), "");
    let mut family =
        Family::start(&format!("start s -> g\n{CFO} -> x\n{mail}\nflow x -> pay\n{PAY}"), IDLE);
    family.caller("complete g user=cfo; complete-job x $shown=1; complete-job x");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_failed_payment_is_not_tried_again_with_another_copy() {
    let process = format!("start s -> g\n{CFO} -> x\n{}\nflow x -> e\nend e", payment("total", ""));
    let mut family = Family::start(&process, IDLE);
    family.caller("complete g user=cfo; fail-job x left=0");
    let resolve = format!("resolve #{}", family.incident());
    refuses_only_a_change(&mut family, &resolve, "total");
}

#[test]
fn what_a_payment_has_made_of_the_amount_may_change_while_it_keeps_the_amount() {
    for (formula, sent, is_refused) in [
        ("string(amount)", r#""€100""#, false),
        ("{sum: amount, url: 1}", r#"{"sum":100,"url":2}"#, false),
        ("{sum: amount, url: 1}", r#"{"sum":900,"url":1}"#, true),
    ] {
        let pay = payment("order", LISTENER).replace("= amount", &format!("= {formula}"));
        let mut family =
            Family::start(&format!("start s -> g\n{CFO} -> x\n{pay}\nflow x -> e\nend e"), IDLE);
        let printed = family.caller(&format!("complete g user=cfo; complete-job x $order={sent}"));
        assert_eq!(printed.contains("FIELD_NOT_ALLOWED"), is_refused, "{sent}");
    }
}

#[test]
fn a_listener_lowers_no_copy_that_is_only_mapped_elsewhere() {
    let rules = format!("{LISTENER}<quorate:approval guarded=\"amount\"/>");
    let task = copying("userTask", "quorate:assignee=\"cfo\"", ("amount", &rules), "");
    let task = task.replace(
        "</zeebe:ioMapping>",
        "<zeebe:output source=\"= amount\" target=\"saw\"/></zeebe:ioMapping>",
    );
    let mut family = Family::start(&format!("start s -> x\n{task}\nflow x -> pay\n{PAY}"), IDLE);
    refuses_only_a_change(&mut family, "complete-job x", "amount");
}

#[test]
fn a_listener_at_the_end_of_a_sub_process_changes_no_approved_copy() {
    let inside = "start ps -> g\nuser g who=cfo +guarded=sum -> pe\nend pe";
    let sub = copying("subProcess", "", ("sum", &LISTENER.replace("start", "end")), inside);
    let sub = sub.replace(
        "</zeebe:ioMapping>",
        "<zeebe:output source=\"= sum\" target=\"amount\"/></zeebe:ioMapping>",
    );
    let mut family = Family::start(&format!("start s -> x\n{sub}\nflow x -> pay\n{PAY}"), IDLE);
    family.caller("complete g user=cfo");
    refuses_only_a_change(&mut family, "complete-job x", "sum");
    assert_eq!(family.state(), "pay");
}
