//! Guards also hold where a stand-in, a skip expression, a listener or the form of a node has had a hand.

use crate::derived_values::{BUY, IDLE, THRESHOLD, after_change};
use crate::one_account::Family;
use crate::owed_people::{after, says};

const DRAFT: &str = "start s -> d\nuser d assignee=ines -> e\nend e";
const ALL: &str = "user a who=cfo +guarded=* -> b";
const BOB_RAISES: &str = "complete a user=cfo; complete b user=bob $price=90000";

#[test]
fn a_draft_is_the_request_whoever_fills_it_in() {
    let process = format!("start s -> d\nuser d assignee=ines -> a\n{ALL}\n{BUY}");
    for acts in [
        "start by=ines; transfer d user=ines to=sam; complete d user=sam $price=1",
        "start by=ines; delegate d user=ines to=sam; give-back d user=sam $price=1; complete d user=ines",
        "person sam; person cfo; person bob; person ines away=sam:0:9999999999999; start by=ines; \
         complete d user=sam $price=1",
    ] {
        says(&after(&process, &format!("{acts}; {BOB_RAISES}")), "= a");
    }
    let by_clerk = process.replace("ines", "sam");
    let acts = format!("start by=ines; complete d user=sam $price=1; {BOB_RAISES}");
    says(&after(&by_clerk, &acts), "= a");
}

#[test]
fn a_draft_in_a_called_process_is_the_request() {
    let mut family =
        Family::start(&format!("start s -> c\nCALL\nflow c -> a\n{ALL}\n{BUY}"), DRAFT);
    family.child("complete d user=ines $price=1");
    family.caller(BOB_RAISES);
    assert_eq!(family.state(), "a");
}

#[test]
fn a_skip_expression_holds_only_while_it_is_true() {
    let process = format!(
        "start s -> a\n<userTask id='a' flowable:assignee='cfo' flowable:skipExpression='${{amount &lt; 1000}}'>\
         <extensionElements><quorate:approval guarded='amount'/></extensionElements></userTask>\nflow a -> b\n{BUY}"
    );
    let start = "start $amount=100 $_FLOWABLE_SKIP_EXPRESSION_ENABLED=true; complete b user=bob";
    says(&after(&process, &format!("{start} $amount=200")), "= pay");
    says(&after(&process, &format!("{start} $amount=90000")), "= a");
}

#[test]
fn a_listener_names_other_people_for_another_amount() {
    for assignee in ["", "flowable:assignee='clerk'"] {
        let process = format!(
            "start s -> a\n<userTask id='a' {assignee}><extensionElements><quorate:approval guarded='amount'/>\
             <flowable:taskListener event='create' class='Find'/></extensionElements></userTask>\nflow a -> b\n{BUY}"
        );
        let acts = "start $amount=1; complete-job a $assignee=clerk; complete a user=clerk; \
            complete b user=bob $amount=90000; complete-job a $assignee=boss";
        assert!(after(&process, &format!("{acts}; complete a user=clerk")).starts_with('!'));
        says(&after(&process, &format!("{acts}; complete a user=boss")), "= pay");
    }
}

const FORM: &str = r#"<extensionElements><zeebe:userTaskForm id="f"><![CDATA[{"components": [{"type": "number", "key": "amount"}, {"type": "expression", "key": "big", "expression": "=amount > 1000"}]}]]></zeebe:userTaskForm></extensionElements>"#;
const HAS_FORM: &str =
    "<extensionElements><zeebe:formDefinition formKey='camunda-forms:bpmn:f'/></extensionElements>";

#[test]
fn an_expression_field_of_a_task_is_worked_out_again() {
    let process = format!(
        "{FORM}\nstart s -> z\n<userTask id='z'>{HAS_FORM}</userTask>\nflow z -> g\n{THRESHOLD}\n{BUY}"
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "z")] {
        let mut family = Family::start(&process, IDLE);
        family.caller("complete z");
        assert_eq!(after_change(&mut family, amount), wanted);
        if wanted == "z" {
            family.caller("complete z");
            assert_eq!(family.state(), "ceo");
        }
    }
}

#[test]
fn an_expression_field_of_the_start_is_worked_out_again() {
    let process = format!(
        "{FORM}\n<startEvent id='s'>{HAS_FORM}</startEvent>\nflow s -> g\n{THRESHOLD}\n{BUY}"
    );
    for (amount, wanted) in [(200, "pay"), (90_000, "ceo")] {
        assert_eq!(after_change(&mut Family::start(&process, IDLE), amount), wanted);
    }
}
