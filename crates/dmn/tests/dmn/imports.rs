//! Files that import others, by namespace.

use dmn::{ImportedModel, Limits, bundle, import, own_file};

fn file(namespace: &str, content: &str) -> String {
    format!(
        r#"<!-- a model --><definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" name="{namespace}" namespace="{namespace}">{content}</definitions>"#
    )
}

fn decision(id: &str, requires: &str, text: &str) -> String {
    format!(
        r#"<decision id="{id}" name="{id}">{requires}<literalExpression><text>{text}</text></literalExpression></decision>"#
    )
}

fn requires(kind: &str, href: &str) -> String {
    let outer = if kind == "Knowledge" { "knowledge" } else { "information" };
    format!(r#"<{outer}Requirement><required{kind} href="{href}"/></{outer}Requirement>"#)
}

fn read(xml: &str, others: &[&str]) -> ImportedModel {
    let others: Vec<&[u8]> = others.iter().map(|other| other.as_bytes()).collect();
    let bundle = bundle(xml.as_bytes(), &others, &Limits::default());
    assert_eq!(own_file(&bundle), xml.as_bytes());
    import(&bundle, &Limits::default()).unwrap()
}

fn value(import: &ImportedModel, id: &str, variables: &str) -> String {
    let variables = expr::Value::parse_json(variables).unwrap();
    let outcome = import.model.decide(id, &variables, &expr::Limits::default()).unwrap();
    assert!(outcome.failures.is_empty(), "{:?}", outcome.failures);
    outcome.value.to_json().to_string()
}

/// A greeting with a type, a function, data and a decision.
fn base() -> String {
    let content = r#"<itemDefinition name="tPerson"><itemComponent name="first name"><typeRef>string</typeRef></itemComponent></itemDefinition>
        <inputData id="i" name="person"><variable name="person" typeRef="tPerson"/></inputData>
        <businessKnowledgeModel id="k" name="Say Hello"><encapsulatedLogic><formalParameter name="p" typeRef="tPerson"/>
        <literalExpression><text>"Hello " + p.first name</text></literalExpression></encapsulatedLogic></businessKnowledgeModel>"#;
    let greeting = decision("greeting", &requires("Input", "#i"), "Say Hello(person)");
    file("urn:base", &format!("{content}{greeting}"))
}

const IMPORT: &str = r#"<import namespace="urn:base" name="my base" importType="x"/>"#;
const VARIABLES: &str = r#"{"person":{"first name":"Ann"}}"#;

#[test]
fn what_is_imported_is_seen_behind_the_name_of_the_import() {
    let all = format!(
        "{}{}{}",
        requires("Decision", "urn:base#greeting"),
        requires("Knowledge", "urn:base#k"),
        requires("Input", "urn:base#i")
    );
    for (text, expected) in [
        ("my base.greeting + \"!\"", "\"Hello Ann!\""),
        ("my base.Say Hello({first name: \"Bob\"})", "\"Hello Bob\""),
        ("my base.person.first name", "\"Ann\""),
        ("{first name: \"Bob\"} instance of my base.tPerson", "true"),
    ] {
        let xml = file("urn:top", &format!("{IMPORT}{}", decision("d", &all, text)));
        let import = read(&xml, &[&file("urn:other", ""), &base()]);
        assert!(import.notices.is_empty(), "{:?}", import.notices);
        assert_eq!(value(&import, "d", VARIABLES), expected, "{text}");
        assert_eq!(import.model.offers().len(), 1);
    }
}

#[test]
fn a_bundle_has_what_is_needed_and_no_more() {
    let xml = file("urn:top", IMPORT);
    let (other, base) = (file("urn:other", ""), base());
    let others = [other.as_bytes(), base.as_bytes()];
    let made = bundle(xml.as_bytes(), &others, &Limits::default());
    assert_eq!(made, [xml.as_bytes(), base.as_bytes()].join(&0));
    assert_eq!(bundle(other.as_bytes(), &others, &Limits::default()), other.as_bytes());
}

#[test]
fn an_import_without_a_name_adds_its_names() {
    let xml = file(
        "urn:top",
        &format!(
            "{}{}",
            IMPORT.replace("my base", ""),
            decision(
                "d",
                &requires("Decision", "urn:base#greeting"),
                "[greeting, Say Hello({first name: \"Bob\"})]"
            )
        ),
    );
    assert_eq!(value(&read(&xml, &[&base()]), "d", VARIABLES), "[\"Hello Ann\",\"Hello Bob\"]");
}

#[test]
fn imports_of_imports_and_equal_ids() {
    let middle = |namespace: &str| {
        let text = format!("my base.greeting + \" by {namespace}\"");
        file(
            namespace,
            &format!(
                "{IMPORT}{}",
                decision("same", &requires("Decision", "urn:base#greeting"), &text)
            ),
        )
    };
    let top = file(
        "urn:top",
        &format!(
            r#"<import namespace="urn:a" name="a"/><import namespace="urn:b" name="b"/>{}"#,
            decision(
                "same",
                &format!(
                    "{}{}",
                    requires("Decision", "urn:a#same"),
                    requires("Decision", "urn:b#same")
                ),
                "[a.same, b.same]"
            )
        ),
    );
    let import = read(&top, &[&middle("urn:a"), &base(), &middle("urn:b")]);
    let expected = r#"["Hello Ann by urn:a","Hello Ann by urn:b"]"#;
    assert_eq!(value(&import, "same", VARIABLES), expected);
}

#[test]
fn data_of_an_import_may_be_given_apart() {
    let text = "person + \" and \" + my base.person.first name";
    let content = format!(
        "<inputData id='i' name='person'/>{}",
        decision(
            "d",
            &format!("{}{}", requires("Input", "#i"), requires("Input", "urn:base#i")),
            text
        )
    );
    let import = read(&file("urn:top", &format!("{IMPORT}{content}")), &[&base()]);
    let variables = r#"{"person":"Eve","my base":{"person":{"first name":"Ann"}}}"#;
    assert_eq!(value(&import, "d", variables), "\"Eve and Ann\"");
}

#[test]
fn decisions_of_imports_read_data_that_is_given_apart() {
    let part = |namespace| {
        let greet = decision("greet", &requires("Input", "#i"), "\"Hello \" + person");
        file(namespace, &format!("<inputData id='i' name='person'/>{greet}"))
    };
    let required =
        format!("{}{}", requires("Decision", "urn:a#greet"), requires("Decision", "urn:b#greet"));
    let top = format!(
        r#"<import namespace="urn:a" name="a"/><import namespace="urn:b" name="b"/>{}"#,
        decision("d", &required, "[a.greet, b.greet]")
    );
    let import = read(&file("urn:top", &top), &[&part("urn:a"), &part("urn:b")]);
    for (variables, expected) in [
        (r#"{"a":{"person":"Ann"},"b":{"person":"Bob"}}"#, r#"["Hello Ann","Hello Bob"]"#),
        (r#"{"person":"Eve","b":{"person":"Bob"}}"#, r#"["Hello Eve","Hello Bob"]"#),
    ] {
        assert_eq!(value(&import, "d", variables), expected);
    }
}

#[test]
fn a_missing_import_spoils_only_what_needs_it() {
    let needs = decision("a", &requires("Decision", "urn:base#greeting"), "1");
    let xml = file("urn:top", &format!("{IMPORT}{needs}{}", decision("b", "", "2")));
    let import = read(&xml, &[]);
    let rules: Vec<&str> = import.notices.iter().map(|notice| notice.rule.as_str()).collect();
    assert_eq!(rules, ["dmn-import-missing", "dmn-requirement-unknown"]);
    assert_eq!(value(&import, "b", "{}"), "2");
    let outcome = import.model.decide("a", &(), &expr::Limits::default()).unwrap();
    assert_eq!(outcome.value, expr::Value::Null);
    assert_eq!(outcome.failures[0].code.as_str(), "DMN_DECISION_FAULTY");
}

#[test]
fn files_may_import_each_other() {
    let one = file(
        "urn:one",
        &format!(
            r#"<import namespace="urn:two" name="two"/>{}"#,
            decision("d", &requires("Decision", "urn:two#e"), "two.e")
        ),
    );
    let two = |text: &str, required: &str| {
        file(
            "urn:two",
            &format!(
                r#"<import namespace="urn:one" name="one"/>{}"#,
                decision("e", required, text)
            ),
        )
    };
    assert_eq!(value(&read(&one, &[&two("7", "")]), "d", "{}"), "7");
    let cycle = two("one.d", &requires("Decision", "urn:one#d"));
    let outcome = read(&one, &[&cycle]).model.decide("d", &(), &expr::Limits::default()).unwrap();
    assert_eq!(outcome.failures[0].code.as_str(), "DMN_DECISION_FAULTY");
}
