//! Inputs of another type than their cells test, and cells that mean something else than they seem to.

use crate::common::{decide, decision, json, run, table};

/// A table whose first rules have these cells, and whose last one takes everything else.
fn with_cells(input: &str, cells: &[&str]) -> String {
    let rules: Vec<String> = cells.iter().map(|cell| format!("{cell} | true")).collect();
    let rules: Vec<&str> = rules.iter().map(String::as_str).chain(["- | false"]).collect();
    decision(&table("hitPolicy=\"FIRST\"", &[&format!("in {input}"), "out r"], &rules))
}

#[test]
fn an_input_is_converted_to_what_its_cells_test() {
    for (input, cells, given, matches) in [
        ("x : double", &["> 5000"][..], r#""9000""#, true),
        ("x : double", &["> 5000"], r#"" 900.50 ""#, false),
        ("x : number", &["> limit"], r#""9000""#, true),
        ("x", &["[5000..9999]"], r#""9000""#, true),
        ("x : string", &["> 5000"], "9000", true),
        ("x : string", &["> limit"], "9000", true),
        ("x : string", &["\"1\", \"2\""], "2.0", true),
        ("x : boolean", &["true"], r#""False""#, false),
        ("x : boolean", &["true"], "null", false),
        ("x", &["> date(\"2026-01-01\")"], r#""2026-01-05""#, true),
        ("x", &["\"tax\""], r#"["tax"]"#, true),
        ("x : string", &["list contains(?, \"a\")"], r#"["b"]"#, false),
        ("x", &["> 5", "\"none\""], r#""none""#, true),
        ("x", &["\"none\"", "> 5"], "3", false),
        ("x : number", &["> 5"], "null", false),
    ] {
        let found = json(&with_cells(input, cells), "d", &format!(r#"{{"x":{given},"limit":5}}"#));
        assert_eq!(found, matches.to_string(), "{input}: {cells:?} with {given}");
    }
}

#[test]
fn an_input_that_no_cell_can_test_does_not_fall_to_the_last_rule() {
    for (input, cell, given, message) in [
        ("x : double", "> 5000", r#""9,000""#, "x is a string, but its declared type is number"),
        ("x : double", "5000", r#""""#, "x is a string, but its declared type is number"),
        ("x", "> 5000", "true", "x is a boolean, but rule 1 tests > 5000"),
        ("x", "true", r#""no""#, "x is a string, but rule 1 tests true"),
        ("x", "not(\"a\")", r#"["a","b"]"#, "x is a list, but rule 1 tests not(\"a\")"),
        ("x", "starts with(?, \"1\")", "12", "`starts with` cannot use ? (a number)"),
        ("number(x)", "> 5000", r#""many""#, "`number` cannot use x (the string \"many\")"),
    ] {
        let found = decide(&with_cells(input, &[cell]), "d", &format!(r#"{{"x":{given}}}"#));
        let found = found.expect_err(cell).message;
        assert!(found.contains(message), "{found}");
    }
    let other =
        table("hitPolicy=\"FIRST\"", &["in x", "in y", "out r"], &["> 5 | 1 | 1", "- | - | 2"]);
    assert_eq!(json(&decision(&other), "d", r#"{"x":"many","y":2}"#), "2");
}

#[test]
fn a_cell_that_is_hardly_meant_gets_a_notice() {
    let notices = |xml: &str| -> Vec<String> {
        run(xml).unwrap().notices.iter().map(|it| format!("{} {}", it.rule, it.message)).collect()
    };
    let of_output =
        |text: &str| decision(&table("", &["in x", "out r"], &[&format!("- | {text}")]));
    for (cells, says) in [
        (&["> 5,000", "<= 20,000", "1,500", "<= 0,5", "100,000", "[5,000, 9,999]"][..], "comma"),
        (&["5000-9999", "[5000 - 9999]"], "subtraction"),
        (&["2026-01-31", "> 2026/1/31"], "calculation"),
        (&["[5000,9999]", "[1, 10]"], "list of two"),
        (&[">= 5000, < 10000", "< 10, > 1"], "every number"),
        (&["[10..5]"], "ends before"),
        (&["> 5.000", "[1.500..4.999]", "<= -12.250", "? > 100.000"], "thousands"),
        (&["!= \"a\", != \"b\"", "? != 1, ? != 2", "!= null, != \"\""], "every value"),
        (&["差旅", "travel, \"fee\"", "not(team-lead)", "TRUE", "sick leave"], "no quotes"),
    ] {
        for cell in cells {
            let found = notices(&with_cells("x", &[cell, cell]));
            assert!(matches!(&found[..], [one] if one.contains(says)), "{cell}: {found:?}");
        }
    }
    for cell in
        ["100,200", "1,2,3", "< 5, > 10", "[1,2]", "> -5", "\"5,000\"", "> limit", "x", "? > 1"]
    {
        assert_eq!(notices(&with_cells("x", &[cell])), [""; 0], "{cell}");
    }
    assert_eq!(notices(&with_cells("x : number", &["limit"])), [""; 0]);
    for (output, count) in
        [("chief", 1), ("N/A", 1), ("2026-01-31", 1), ("x", 0), ("a.b", 0), ("a - b", 0)]
    {
        assert_eq!(notices(&of_output(output)).len(), count, "{output}");
    }
}

#[test]
fn a_cell_that_does_not_fit_its_column_gets_a_notice() {
    let count = |xml: &str, says: &str| {
        let notices = run(xml).unwrap().notices;
        assert!(notices.iter().all(|it| it.message.contains(says)), "{notices:?}");
        notices.len()
    };
    for (cells, says, expected) in [
        (&["\"a,b\"", "\"a\""][..], "one text", 1),
        (&["not(\"差旅、餐费\")", "\"x\", \"餐费\""], "one text", 1),
        (&["\"Smith, John\"", "\"Miller, John\"", "\"a,\"", "\"\""], "", 0),
        (&["> 1.250", "> 0.125", "> 3.141", "> 1000.000", "[1..500]"], "", 0),
        (&["> 5.000", "> 0.5"], "thousands", 1),
        (&["!= \"a\"", "not(\"a\", \"b\")", "!= 1, != 1", "!= 1, 2"], "", 0),
    ] {
        assert_eq!(count(&with_cells("x", cells), says), expected, "{cells:?}");
    }
    for (kind, outputs, says, expected) in [
        ("Any", ["\"5\"", "-3"], "of numbers", 1),
        ("number", ["\"5\"", "\"5,000\""], "of numbers", 2),
        ("Any", ["\"false\"", "true"], "of booleans", 1),
        ("number", ["5.000", "1"], "thousands", 1),
        ("Any", ["\"5\"", "\"6\""], "", 0),
        ("Any", ["\"none\"", "6"], "", 0),
        ("string", ["\"5\"", "6"], "", 0),
        ("string", ["\"anna,ben\"", "\"anna\""], "", 0),
    ] {
        let rules = outputs.map(|it| format!("- | {it}"));
        let xml = decision(&table("", &["in x", "out r"], &[&rules[0], &rules[1]]));
        let xml = xml.replace("<output ", &format!("<output typeRef=\"{kind}\" "));
        assert_eq!(count(&xml, says), expected, "{kind}: {outputs:?}");
    }
}

#[test]
fn an_input_without_an_expression_tests_its_variable() {
    let emptied = |cell: &str| with_cells("x", &[cell]).replace("<text>x</text>", "<text/>");
    let named = emptied("\"review\"").replace("<input>", "<input camunda:inputVariable=\"step\">");
    assert_eq!(json(&named, "d", r#"{"step":"review"}"#), "true");
    assert_eq!(json(&named, "d", r#"{"step":"sign"}"#), "false");
    assert_eq!(json(&emptied(""), "d", "{}"), "true");
    assert_eq!(json(&emptied("n > 1"), "d", r#"{"n":2}"#), "true");
    assert_eq!(json(&emptied("n > 1"), "d", r#"{"n":1}"#), "false");
}
