//! Declared types: variables of the caller are read as them, values are made to fit them, and what
//! does not fit is null, with the reason.

use crate::common::{self, decision, file, literal, model, scope};

const TYPES: &str = r#"
<itemDefinition name="tNumbers" isCollection="true"><typeRef>number</typeRef></itemDefinition>
<itemDefinition name="tGrade"><typeRef>string</typeRef><allowedValues><text>"A", "B"</text></allowedValues></itemDefinition>
<itemDefinition name="t Person.1"><itemComponent name="name"><typeRef>string</typeRef></itemComponent>
<itemComponent name="born-on"><typeRef>date</typeRef></itemComponent>
<itemComponent name="friends" isCollection="true"><typeRef>t Person.1</typeRef></itemComponent></itemDefinition>
<itemDefinition name="tRate"><functionItem outputTypeRef="number"><parameters name="n" typeRef="tNumbers"/></functionItem></itemDefinition>"#;

/// The value of a decision of type `type_ref` with that text, and the codes of what failed.
fn typed(type_ref: &str, text: &str) -> (String, Vec<&'static str>) {
    let logic = literal(text);
    let xml = file(&format!(
        "{TYPES}<decision id=\"d\"><variable name=\"d\" typeRef=\"{type_ref}\"/>{logic}</decision>"
    ));
    value_of(&xml, "{}")
}

fn value_of(xml: &str, variables: &str) -> (String, Vec<&'static str>) {
    let outcome = model(xml).decide("d", &scope(variables), &expr::Limits::default()).unwrap();
    let codes = outcome.failures.iter().map(|failure| failure.code.as_str()).collect();
    (outcome.value.to_json().to_string(), codes)
}

#[test]
fn a_result_is_made_to_fit_its_type_or_is_null_with_the_reason() {
    for (type_ref, text, value) in [
        ("string", "\"a\"", "\"a\""),
        ("string", "[\"a\"]", "\"a\""),
        ("tNumbers", "1", "[1]"),
        ("tNumbers", "[1, 2]", "[1,2]"),
        ("tNumbers", "null", "null"),
        ("date and time", "date(\"2024-01-31\")", "\"2024-01-31T00:00:00Z\""),
        ("integer", "5", "5"),
        // Allowed values say nothing about the type.
        ("tGrade", "\"Z\"", "\"Z\""),
        (
            "t Person.1",
            "{name: \"a\", `born-on`: null, friends: [], more: 1}",
            r#"{"born-on":null,"friends":[],"more":1,"name":"a"}"#,
        ),
    ] {
        assert_eq!(typed(type_ref, text), (value.to_owned(), vec![]), "{text} as {type_ref}");
    }
    for (type_ref, text) in [
        ("string", "1"),
        ("string", "[1]"),
        ("string", "[\"a\", \"b\"]"),
        ("tNumbers", "[1, \"a\"]"),
        ("number", "[[1]]"),
        ("t Person.1", "{name: \"a\"}"),
    ] {
        let expected = ("null".to_owned(), vec!["DMN_TYPE_MISMATCH"]);
        assert_eq!(typed(type_ref, text), expected, "{text} as {type_ref}");
    }
}

#[test]
fn parts_of_boxed_expressions_have_types_too() {
    let xml = decision(&format!(
        "<context><contextEntry><variable name=\"a\" typeRef=\"number\"/>{}</contextEntry>\
         <contextEntry><variable name=\"b\"/>{}</contextEntry></context>",
        literal("[7]"),
        literal("\"x\"").replacen('>', " typeRef=\"number\">", 1),
    ));
    assert_eq!(value_of(&xml, "{}"), (r#"{"a":7,"b":null}"#.to_owned(), vec!["DMN_TYPE_MISMATCH"]));
}

#[test]
fn a_list_of_results_may_have_the_type_of_one() {
    let rows = common::table("hitPolicy=\"COLLECT\"", &["in n", "out r"], &["> 0 | 1", "> 1 | 2"]);
    let xml = decision(&format!("<variable name=\"r\" typeRef=\"number\"/>{rows}"));
    assert_eq!(value_of(&xml, r#"{"n":2}"#), ("[1,2]".to_owned(), vec![]));
    assert_eq!(value_of(&xml, r#"{"n":1}"#), ("[1]".to_owned(), vec![]));
}

/// A decision that requires data of a type.
fn with_data(type_ref: &str, text: &str) -> String {
    file(&format!(
        "{TYPES}<inputData id=\"i\" name=\"given\"><variable name=\"given\" typeRef=\"{type_ref}\"/></inputData>\
         <decision id=\"d\"><informationRequirement><requiredInput href=\"#i\"/></informationRequirement>{}</decision>",
        literal(text)
    ))
}

#[test]
fn variables_are_read_as_the_data_they_are() {
    for (type_ref, text, variables, value) in [
        ("date", "given.year", r#"{"given":"2024-01-31"}"#, "2024"),
        ("time", "given.hour", r#"{"given":"10:30:00"}"#, "10"),
        ("dateTime", "given.month", r#"{"given":"2024-01-31T10:00:00Z"}"#, "1"),
        ("days and time duration", "given.days", r#"{"given":"P3D"}"#, "3"),
        ("yearMonthDuration", "given.years", r#"{"given":"P1Y2M"}"#, "1"),
        ("tNumbers", "given", r#"{"given":5}"#, "[5]"),
        ("number", "given", r#"{"given":[5]}"#, "5"),
        ("t Person.1", "given.born-on.year", r#"{"given":{"born-on":"2000-01-31"}}"#, "2000"),
        ("t Person.1", "given.friends[1].name", r#"{"given":{"friends":{"name":"Bo"}}}"#, "\"Bo\""),
        ("number", "given = null", "{}", "true"),
        ("Any", "day of week(given + @\"P1D\")", r#"{"given":"2021-01-11"}"#, "\"Tuesday\""),
        ("Any", "day of year(given)", r#"{"given":"2021-01-11T10:10:10"}"#, "11"),
        ("Any", "given", r#"{"given":"soon"}"#, "\"soon\""),
    ] {
        let found = value_of(&with_data(type_ref, text), variables);
        assert_eq!(found, (value.to_owned(), vec![]), "{text} of {variables}");
    }
    let found = value_of(&with_data("number", "given"), r#"{"given":"5"}"#);
    assert_eq!(found, ("null".to_owned(), vec!["DMN_TYPE_MISMATCH"]));
}

#[test]
fn what_is_of_another_type_is_told_with_its_name_and_the_type() {
    let told = |xml: &str, variables: &str| {
        let outcome = model(xml).decide("d", &scope(variables), &expr::Limits::default()).unwrap();
        let told = outcome.failures.iter().map(|failure| failure.message.clone()).collect();
        let sound = outcome.clone().sound().map_err(|error| error.code.as_str());
        (outcome.value.to_json().to_string(), told, sound.err())
    };
    for (type_ref, given, message) in [
        ("number", "\"5\"", "the variable given is a string, but its declared type is number"),
        (
            "tNumbers",
            "true",
            "the variable given is a boolean, but its declared type is list<number>",
        ),
        (
            "t Person.1",
            "1",
            "the variable given is a number, but its declared type is context<name, born-on, friends>",
        ),
    ] {
        let found = told(&with_data(type_ref, "given"), &format!("{{\"given\":{given}}}"));
        let expected = ("null".to_owned(), vec![message.to_owned()], Some("DMN_TYPE_MISMATCH"));
        assert_eq!(found, expected);
    }
    // An input of a table keeps its value. It is a failure only if no cell tests values of its type.
    let columns = ["in day : date", "out r"];
    let xml = decision(&common::table("", &columns, &["date(\"2024-01-31\") | 1", "5 | 2"]));
    let message = |kind| vec![format!("input 1: day is {kind}, but its declared type is date")];
    let found = told(&xml, r#"{"day":"tomorrow"}"#);
    assert_eq!(found, ("null".to_owned(), message("a string"), Some("DMN_INPUT_MISMATCH")));
    assert_eq!(told(&xml, r#"{"day":5}"#), ("2".to_owned(), vec![], None));
    assert_eq!(told(&xml, r#"{"day":"2024-01-31"}"#), ("1".to_owned(), vec![], None));
    assert_eq!(told(&xml, "{}"), ("null".to_owned(), vec![], None));
}

#[test]
fn texts_know_the_types_of_the_file() {
    for (text, value) in [
        ("[1, 2] instance of tNumbers", "true"),
        ("\"Z\" instance of tGrade", "true"),
        ("{name: \"a\"} instance of t Person.1", "false"),
        ("(function(n: list<number>) 1) instance of tRate", "true"),
        ("(function(n: list<number>) \"a\") instance of tRate", "false"),
    ] {
        let xml = file(&format!("{TYPES}<decision id=\"d\">{}</decision>", literal(text)));
        assert_eq!(value_of(&xml, "{}"), (value.to_owned(), vec![]), "{text}");
    }
}
