//! Functions as values: of texts, boxed ones, business knowledge models and decision services.

use crate::common::{code, decide, file, json, literal, model, scope};

fn knowledge(name: &str, parameters: &[(&str, &str)], body: &str) -> String {
    let parameters: String = parameters
        .iter()
        .map(|(name, kind)| format!("<formalParameter name=\"{name}\" typeRef=\"{kind}\"/>"))
        .collect();
    format!(
        "<businessKnowledgeModel id=\"k-{name}\" name=\"{name}\"><encapsulatedLogic>{parameters}{body}\
         </encapsulatedLogic></businessKnowledgeModel>"
    )
}

fn decision(id: &str, requires: &[&str], logic: &str) -> String {
    let requires: String = requires
        .iter()
        .map(|id| format!("<informationRequirement><requiredDecision href=\"#{id}\"/></informationRequirement>"))
        .collect();
    format!("<decision id=\"{id}\" name=\"{id}\">{requires}{logic}</decision>")
}

fn boxed(parameter: &str, body: &str) -> String {
    format!(
        "<functionDefinition><formalParameter name=\"{parameter}\"/>{body}</functionDefinition>"
    )
}

#[test]
fn a_decision_may_be_a_function() {
    let text = decision("add", &[], &literal("function(a: number) a + base"));
    let box_ = decision("add", &[], &boxed("a", &literal("a + base")));
    for add in [text, box_] {
        let xml =
            file(&format!("{add}{}", decision("d", &["add"], &literal("[add(2), add(a: 3)]"))));
        assert_eq!(json(&xml, "d", r#"{"base":10}"#), "[12,13]");
        // Nobody outside can call it.
        assert_eq!(json(&xml, "add", r#"{"base":10}"#), "null");
    }
}

#[test]
fn functions_keep_what_they_were_made_with() {
    let inner = boxed("c", &literal("a * b * c"));
    for body in [literal("function(b) function(c) a * b * c"), boxed("b", &inner)] {
        let xml = file(&format!(
            "{}{}",
            knowledge("curry", &[("a", "number")], &body),
            decision("d", &[], &literal("{a: 1000, r: curry(2)(3)(4)}.r"))
        ));
        assert_eq!(json(&xml, "d", "{}"), "24");
    }
}

#[test]
fn functions_of_every_kind_are_arguments() {
    let service = "<decisionService id=\"s\" name=\"tenfold\"><outputDecision href=\"#ten\"/><inputData href=\"#n\"/></decisionService><inputData id=\"n\" name=\"n\"/>";
    let xml = |text: &str| {
        file(&format!(
            "{service}{}{}{}{}",
            decision("ten", &[], &literal("n * 10")),
            knowledge("apply", &[("f", "function"), ("x", "number")], &literal("f(x)")),
            knowledge("before", &[("a", "Any"), ("b", "Any")], &literal("a > b")),
            decision("d", &[], &literal(text)),
        ))
    };
    for (text, value) in [
        ("apply(tenfold, 5)", "50"),
        ("apply(abs, -5)", "5"),
        ("apply(function(x) x + own, 5)", "8"),
        ("sort([1, 3, 2], before)", "[3,2,1]"),
    ] {
        assert_eq!(json(&xml(text), "d", r#"{"own":3}"#), value, "{text}");
    }
    for text in ["apply(before, 5)", "apply(1, 5)"] {
        assert_eq!(code(&xml(text), "d", "{}"), "DMN_EXPRESSION_FAILED", "{text}");
    }
}

#[test]
fn an_argument_that_does_not_fit_is_not_given() {
    let xml = |text: &str| {
        file(&format!(
            "{}{}",
            knowledge("is null", &[("x", "string")], &literal("x = null")),
            decision("d", &[], &literal(text)),
        ))
    };
    assert_eq!(json(&xml("is null(\"a\")"), "d", "{}"), "false");
    assert_eq!(json(&xml("is null(null)"), "d", "{}"), "true");
    assert_eq!(json(&xml("is null([\"a\"])"), "d", "{}"), "false");
    assert_eq!(code(&xml("is null(5)"), "d", "{}"), "DMN_EXPRESSION_FAILED");
}

#[test]
fn parameters_may_have_signs_that_elsewhere_are_operators() {
    let body = literal("Person.Name + \" of \" + string(years-old)");
    let invocation = format!(
        "<invocation>{}<binding><parameter name=\"Person.Name\"/>{}</binding>\
         <binding><parameter name=\"years-old\"/>{}</binding></invocation>",
        literal("Tell"),
        literal("Person.Name"),
        literal("years-old")
    );
    let xml = file(&format!(
        "{}{}",
        knowledge("Tell", &[("Person.Name", "string"), ("years-old", "number")], &body),
        decision("d", &[], &invocation)
    ));
    let variables = r#"{"Person":{"Name":"Ann"},"years":50,"old":8}"#;
    assert_eq!(json(&xml, "d", variables), "\"Ann of 42\"");
}

/// A greeting of a name by a decision that another one is given to.
fn greeting() -> String {
    let data = "<informationRequirement><requiredInput href=\"#i\"/></informationRequirement>";
    format!(
        "<inputData id=\"i\" name=\"person\"><variable name=\"person\" typeRef=\"string\"/></inputData>\
         <decisionService id=\"_s\" name=\"Greet\"><outputDecision href=\"#greeting\"/>\
         <inputDecision href=\"#word\"/><inputData href=\"#i\"/></decisionService>\
         <decisionService id=\"_both\" name=\"Both\"><outputDecision href=\"#greeting\"/>\
         <outputDecision href=\"#word\"/><inputData href=\"#i\"/></decisionService>{}{}",
        decision("word", &[], &literal("\"Hello\"")),
        decision("greeting", &["word"], &format!("{data}{}", literal("word + \" \" + person"))),
    )
}

#[test]
fn a_service_takes_data_and_then_results() {
    let xml =
        |text: &str| file(&format!("{}{}", greeting(), decision("d", &["word"], &literal(text))));
    for (text, value) in [
        ("Greet(\"Ann\", \"Bye\")", "\"Bye Ann\""),
        ("Greet(word: \"Bye\", person: \"Ann\")", "\"Bye Ann\""),
        ("[Greet(\"Ann\", \"Bye\"), word, person]", "[\"Bye Ann\",\"Hello\",\"Bob\"]"),
        ("Both(\"Ann\")", "{\"greeting\":\"Hello Ann\",\"word\":\"Hello\"}"),
    ] {
        assert_eq!(json(&xml(text), "d", r#"{"person":"Bob"}"#), value, "{text}");
    }
    for text in ["Greet(\"Ann\")", "Greet(1, \"Bye\")"] {
        assert_eq!(code(&xml(text), "d", "{}"), "DMN_EXPRESSION_FAILED", "{text}");
    }
}

#[test]
fn a_service_can_be_asked_for_by_id_and_by_name() {
    let xml = file(&greeting());
    let variables = r#"{"person":"Ann","word":"Bye"}"#;
    assert_eq!(json(&xml, "_s", variables), "\"Bye Ann\"");
    assert_eq!(json(&xml, "Greet", variables), "\"Bye Ann\"");
    // What it is to be given is not evaluated.
    assert_eq!(json(&xml, "Greet", r#"{"person":"Ann"}"#), "null");
    let outcome =
        model(&xml).decide("Greet", &scope(r#"{"person":5,"word":"a"}"#), &expr::Limits::default());
    assert_eq!(outcome.unwrap().failures[0].code.as_str(), "DMN_TYPE_MISMATCH");
    let rules = decide(&xml, "greeting", r#"{"person":"Ann","word":"Bye"}"#).unwrap();
    assert_eq!(rules.value, expr::Value::from("Hello Ann"));
}

#[test]
fn a_business_knowledge_model_can_be_asked_for() {
    let xml = file(&knowledge("twice", &[("x", "number")], &literal("x * 2")));
    assert_eq!(json(&xml, "twice", r#"{"x":4}"#), "8");
}
