//! What fails is null and says why; everything else goes on.

use dmn::{DecisionOutcome, Severity};

use crate::common::{file, literal, model, run, scope, table};

fn outcome(xml: &str, id: &str) -> DecisionOutcome {
    model(xml).decide(id, &scope(r#"{"n":1}"#), &expr::Limits::default()).unwrap()
}

fn told(outcome: &DecisionOutcome) -> Vec<String> {
    outcome.failures.iter().map(ToString::to_string).collect()
}

#[test]
fn one_decision_that_cannot_be_compiled_does_not_refuse_its_file() {
    let xml = file(&format!(
        "<decision id=\"bad\">{}</decision><decision id=\"good\">{}</decision>\
         <decision id=\"user\"><informationRequirement><requiredDecision href=\"#bad\"/></informationRequirement>{}</decision>",
        literal("n +"),
        literal("n + 1"),
        literal("if bad = null then 0 else 1"),
    ));
    let notices = run(&xml).unwrap().notices;
    assert_eq!(notices.len(), 1);
    assert_eq!(
        (notices[0].severity, notices[0].element.as_deref()),
        (Severity::Fault, Some("bad"))
    );
    let good = outcome(&xml, "good");
    assert_eq!((good.value, good.failures.len()), (expr::Value::from(2), 0));
    let bad = outcome(&xml, "bad");
    assert_eq!(bad.value, expr::Value::Null);
    let reason = told(&bad).remove(0);
    assert!(reason.starts_with("decision bad: \"n +\" is not valid FEEL"), "{reason}");
    // Who requires it gets null, and the reason.
    let user = outcome(&xml, "user");
    assert_eq!((user.value.clone(), told(&user)), (expr::Value::from(0), vec![reason]));
}

#[test]
fn a_function_that_cannot_be_compiled_gives_null() {
    let xml = file(&format!(
        "<businessKnowledgeModel id=\"k\" name=\"cos\"><encapsulatedLogic kind=\"Java\"><formalParameter name=\"x\"/></encapsulatedLogic></businessKnowledgeModel>\
         <decision id=\"d\">{}</decision>",
        literal("[n, cos(n)]")
    ));
    let found = outcome(&xml, "d");
    assert_eq!(found.value.to_json().to_string(), "[1,null]");
    assert_eq!(found.failures[0].code.as_str(), "DMN_DECISION_FAULTY");
}

#[test]
fn a_table_that_contradicts_itself_is_null_in_its_place() {
    let rows = table("", &["in n", "out r"], &["> 0 | 1", "< 9 | 2"]);
    let xml = file(&format!(
        "<decision id=\"d\"><context><contextEntry><variable name=\"a\"/>{rows}</contextEntry>\
         <contextEntry><variable name=\"b\"/>{}</contextEntry></context></decision>",
        literal("a = null")
    ));
    let found = outcome(&xml, "d");
    assert_eq!(found.value.to_json().to_string(), r#"{"a":null,"b":true}"#);
    assert_eq!(found.failures[0].code.as_str(), "DMN_UNIQUE_VIOLATED");
    assert_eq!(found.sound().unwrap_err().code.as_str(), "DMN_UNIQUE_VIOLATED");
}

#[test]
fn conditions_that_are_neither_true_nor_false_give_null() {
    let part = |name: &str, text: &str| format!("<{name}>{}</{name}>", literal(text));
    let loops = |kind: &str, last: &str, text: &str| {
        format!(
            "<{kind} iteratorVariable=\"x\">{}{}</{kind}>",
            part("in", "[1, 2]"),
            part(last, text)
        )
    };
    for logic in [
        format!(
            "<conditional>{}{}{}</conditional>",
            part("if", "\"a\""),
            part("then", "1"),
            part("else", "2")
        ),
        format!("<filter>{}{}</filter>", part("in", "[1, 2]"), part("match", "\"a\"")),
        loops("some", "satisfies", "if x = 2 then true else \"a\""),
        loops("every", "satisfies", "if x = 2 then true else \"a\""),
    ] {
        let found = outcome(&file(&format!("<decision id=\"d\">{logic}</decision>")), "d");
        assert_eq!((found.value, found.failures.len()), (expr::Value::Null, 1), "{logic}");
    }
}

#[test]
fn a_decision_without_logic_is_a_variable() {
    let xml = file(&format!(
        "<decision id=\"p\" name=\"Teacher's word\"/><decision id=\"d\">\
         <informationRequirement><requiredDecision href=\"#p\"/></informationRequirement>{}</decision>",
        literal("\"It is \" + Teacher's word")
    ));
    let variables = scope(r#"{"Teacher's word":"good"}"#);
    let found = model(&xml).decide("d", &variables, &expr::Limits::default()).unwrap();
    assert_eq!((found.value, found.failures.len()), (expr::Value::from("It is good"), 0));
    assert_eq!(run(&xml).unwrap().notices[0].rule.as_str(), "dmn-decision-without-logic");
}

#[test]
fn a_number_that_there_is_not_is_null_in_its_place() {
    let xml = file(&format!(
        "<decision id=\"d\">{}</decision>",
        literal("[n / 0, if modulo(n, 0) = null then n else 0]")
    ));
    let found = outcome(&xml, "d");
    assert_eq!(found.value.to_json().to_string(), "[null,1]");
    assert_eq!(told(&found), ["decision d: column 4: a number cannot be divided by zero"]);
    assert_eq!(found.sound().unwrap_err().code.as_str(), "DMN_EXPRESSION_FAILED");
}

#[test]
fn a_decision_without_an_id_goes_by_its_name() {
    let xml = file(&format!("<decision name=\"Total sum\">{}</decision>", literal("n + 1")));
    let found = outcome(&xml, "Total sum");
    assert_eq!((&*found.decision, found.value), ("Total sum", expr::Value::from(2)));
}
