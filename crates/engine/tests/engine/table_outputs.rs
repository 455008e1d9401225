//! The outputs of Flowable's decision task count as results, although the process file does not name them.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const TASK: &str =
    "<serviceTask id=\"d\" flowable:type=\"dmn\" flowable:decisionTableReferenceKey=\"t\"/>";
const BUY: &str = "user b who=bob -> pay\njob pay pays=true -> e\nend e";
const TO_CFO: &str = "xor x -> b [= small = true], c default\nuser c who=cfo +guarded=amount -> b";

/// A table of the amount, with one output.
fn table(output: &str, rules: &[(&str, &str)]) -> String {
    let rule = |(cell, value): &(&str, &str)| {
        let cell = cell.replace('<', "&lt;");
        format!(
            "<rule><inputEntry><text>{cell}</text></inputEntry><outputEntry><text>{value}</text></outputEntry></rule>"
        )
    };
    format!(
        "<definitions xmlns=\"https://www.omg.org/spec/DMN/20191111/MODEL/\" id=\"f\" name=\"f\" namespace=\"n\">\
        <decision id=\"t\" name=\"t\"><decisionTable><input><inputExpression><text>amount</text></inputExpression></input>\
        <output name=\"{output}\"/>{}</decisionTable></decision></definitions>",
        String::from_iter(rules.iter().map(rule))
    )
}

/// Ann approves behind the table.
fn approved(table: &str, (rules, behind): (&str, &str), amount: u32) -> Family {
    let process = format!("start s -> d\n{TASK}\nflow d -> a\nuser a {rules}\n{behind}");
    let mut family = Family::of(&process, IDLE);
    family.members[0].may_stop = true;
    family.members[0].library.deploy_decisions(table.as_bytes()).unwrap();
    family.caller(&format!("start by=ines $amount={amount}"));
    family
}

#[test]
fn an_output_is_gone_once_no_rule_gives_it() {
    let small = table("small", &[("<= 1000", "true")]);
    let rework = "user b who=bob -> y\nxor y -> r [= decision = \"reject\"], pay default\nuser r assignee=ines -> d";
    let behind = format!("{TO_CFO}\n{}", BUY.replace("user b who=bob -> pay", rework));
    let returned = "return b user=bob to=initiator";
    for change in [
        "complete b user=bob $amount=9000".to_owned(),
        "complete b user=bob decision=reject; complete r user=ines $amount=9000".to_owned(),
        format!("{returned}; complete s user=ines $amount=9000"),
        format!("{returned} resubmit=straight_back; complete s user=ines $amount=9000"),
    ] {
        let mut family = approved(&small, ("who=ann +guarded=amount -> x", &behind), 100);
        family.caller(&format!("complete a user=ann; {change}; complete a user=ann"));
        assert_eq!(family.state(), "c", "{change}");
    }
}

#[test]
fn an_output_gets_back_the_value_of_the_start() {
    let rules = table("ask", &[("<= 1000", "false")]);
    let process = format!(
        "start s -> d\n{TASK}\nflow d -> x\nxor x -> c [= ask], b default\nuser c who=cfo -> b\n{BUY}"
    );
    let mut family = Family::of(&process, IDLE);
    family.members[0].library.deploy_decisions(rules.as_bytes()).unwrap();
    family.caller("start by=ines $amount=100 $ask=true");
    for (amount, wanted) in [(200, "b"), (9000, "c")] {
        family.caller(&format!(
            "return b user=bob to=initiator; complete s user=ines $amount={amount}"
        ));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_change_that_leaves_the_output_as_it_is_asks_nobody_else() {
    let small = table("small", &[("<= 1000", "true")]);
    let mut family = approved(&small, ("who=ann -> x", &format!("{TO_CFO}\n{BUY}")), 100);
    family.caller("complete a user=ann; complete b user=bob $amount=200");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_output_that_a_person_overwrites_spares_no_guard() {
    let small = table("small", &[("<= 1000", "true"), ("> 1000", "false")]);
    let mut family = approved(&small, ("who=ann -> x", &format!("{TO_CFO}\n{BUY}")), 9000);
    says(&family.caller("complete a user=ann $small=true"), "FIELD_NOT_ALLOWED");
}

#[test]
fn a_guarded_output_follows_its_source() {
    let double = table("payout", &[("-", "amount * 2")]);
    let mut family = approved(&double, ("who=ann +guarded=payout -> b", BUY), 100);
    says(&family.caller("complete a user=ann; complete b user=bob $amount=9000"), "payout=18000");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_table_that_fails_for_a_new_value_keeps_no_old_approver() {
    let overlapping = table("head", &[("> 0", "\"ann\""), ("> 1000", "\"cfo\"")]);
    let mut family = approved(&overlapping, ("who==head +guarded=amount -> b", BUY), 100);
    says(&family.caller("complete a user=ann; complete b user=bob $amount=9000"), "SERVICE_FAILED");
}

#[test]
fn a_version_that_fails_hides_no_change() {
    let small = table("small", &[("<= 1000", "true")]);
    let mut family = approved(&small, ("who=ann -> x", &format!("{TO_CFO}\n{BUY}")), 100);
    family.caller("complete a user=ann");
    let broken = table("small", &[("<= 1000 EUR)", "true")]);
    family.members[0].library.deploy_decisions(broken.as_bytes()).unwrap();
    says(&family.caller("complete b user=bob $amount=9000"), "SERVICE_FAILED");
    assert_eq!(family.state(), "b");
}

#[test]
fn an_output_is_gone_also_if_an_expression_names_the_table() {
    let named = TASK.replace("Key=\"t\"", "Key=\"${which}\"");
    for (amount, wanted) in [(9000, "c"), (200, "pay")] {
        let process = format!("start s -> d\n{named}\nflow d -> x\n{TO_CFO}\n{BUY}");
        let mut family = Family::of(&process, IDLE);
        let small = table("small", &[("<= 1000", "true")]);
        family.members[0].library.deploy_decisions(small.as_bytes()).unwrap();
        family.caller("start by=ines $amount=100 $which=t");
        family.caller(&format!("complete b user=bob $amount={amount}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_new_submit_keeps_no_output_of_a_table_that_an_expression_names() {
    let named = TASK.replace("Key=\"t\"", "Key=\"${which}\"");
    for (amount, wanted) in [(9000, "c"), (200, "b")] {
        let mut family =
            Family::of(&format!("start s -> d\n{named}\nflow d -> x\n{TO_CFO}\n{BUY}"), IDLE);
        let small = table("small", &[("<= 1000", "true")]);
        family.members[0].library.deploy_decisions(small.as_bytes()).unwrap();
        family.caller("start by=ines $amount=100 $which=t; return b user=bob to=initiator");
        family.caller(&format!("complete s user=ines $amount={amount}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_outputs_of_a_decision_service_are_results_too() {
    let service = "<inputData id=\"i\" name=\"amount\"/><decisionService id=\"t\" name=\"small\">\
        <outputDecision href=\"#u\"/><inputData href=\"#i\"/></decisionService><decision id=\"u\" name=\"u\">\
        <informationRequirement><requiredInput href=\"#i\"/></informationRequirement>";
    let small = table("small", &[("<= 1000", "true"), ("> 1000", "false")])
        .replace("<decision id=\"t\" name=\"t\">", service);
    let mut family = approved(&small, ("who=ann -> x", &format!("{TO_CFO}\n{BUY}")), 9000);
    says(&family.caller("complete a user=ann $small=true"), "FIELD_NOT_ALLOWED");
}

#[test]
fn nobody_writes_over_an_output_of_a_table_that_an_expression_names() {
    let named = TASK.replace("Key=\"t\"", "Key=\"${which}\"");
    let process =
        format!("start s -> d\n{named}\nflow d -> a\nuser a who=ann -> x\n{TO_CFO}\n{BUY}");
    let mut family = Family::of(&process, IDLE);
    let small = table("small", &[("<= 1000", "true"), ("> 1000", "false")]);
    family.members[0].library.deploy_decisions(small.as_bytes()).unwrap();
    family.caller("start by=ines $amount=9000 $which=t");
    says(&family.caller("complete a user=ann $small=true"), "FIELD_NOT_ALLOWED");
    family.caller("complete a user=ann $small=false");
    assert_eq!(family.state(), "c");
}
