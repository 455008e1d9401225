//! Values that FEEL cannot use: where they are a failure, where they are none, and what is said.

use std::cell::Cell;
use std::collections::BTreeSet;

use expr::{Language, Limits, Program, Scope, Value, evaluate, parse};

use crate::common::{Expected, Json, Misfit, check};

const VARIABLES: &str = r#"{"amount": "9000", "n": 7, "day": "2026-01-05", "paid": "true",
    "nothing": null, "order": {"total": null}, "rows": [{"price": 1}, {"price": "2"}, {}]}"#;

fn feel(rows: &[(&str, Expected)]) {
    check(Language::Feel, VARIABLES, rows);
}

fn program(source: &str) -> Program {
    parse(Language::Feel, source, &Limits::default()).expect(source)
}

#[test]
fn no_choice_is_made_on_a_value_that_could_not_be_used() {
    feel(&[
        (r#"upper case(n) = "X""#, Misfit("false")),
        (r#"number("9,000") = 9000"#, Misfit("false")),
        (r#"date("2026-13-01") != date(day)"#, Misfit("true")),
        (r#"upper case(["tax"][item = "fee"])"#, Misfit("null")),
        ("sum(rows.price)", Misfit("null")),
        ("if amount > 5000 then 1 else 2", Misfit("2")),
        ("if amount = 9000 then 1 else 2", Misfit("2")),
        ("if paid then 1 else 2", Misfit("2")),
        ("if paid = true then 1 else 2", Misfit("2")),
        ("if amount between 1 and 9999 then 1 else 2", Misfit("2")),
        ("amount in (9000, 1)", Misfit("false")),
        ("amount in [9000, 1]", Misfit("false")),
        ("day.year = 2026", Misfit("false")),
        (r#""Order " + n = "Order 7""#, Misfit("false")),
        ("count(rows[price > 1])", Misfit("0")),
        ("get or else(if amount > 1 then 1 else 2, 0)", Misfit("2")),
        (r#"upper case(n) = "X" and n > 1"#, Misfit("false")),
        ("(function(x: number) x)(amount)", Misfit("null")),
    ]);
}

#[test]
fn what_is_missing_or_dealt_with_is_no_failure() {
    feel(&[
        (r#"upper case(nothing) = "X""#, Json("false")),
        ("if absent > 1 then 1 else 2", Json("2")),
        ("max(n, nothing)", Json("null")),
        ("sum([])", Json("null")),
        (r#"get value(order, "tax")"#, Json("null")),
        (r#"get or else(number("many"), 0)"#, Json("0")),
        (r#"number("many") = null"#, Json("true")),
        ("is defined(date(amount))", Json("false")),
        ("date(amount) instance of date", Json("false")),
        ("amount instance of number and amount > 1", Json("false")),
        ("amount > 1 and n > 9", Json("false")),
        (r#"upper case(n) = "X" and n > 9"#, Json("false")),
        ("amount > 1 or n > 1", Json("true")),
        (r#"if n = "" then 0 else n"#, Json("7")),
        (r#"n in ("7", 7)"#, Json("true")),
    ]);
}

#[test]
fn values_of_the_standard_and_of_camunda_8() {
    feel(&[
        (r#"upper case(["tax", "fee"][item = "tax"])"#, Json(r#""TAX""#)),
        (r#"substring(["tax"], [2])"#, Json(r#""ax""#)),
        (r#"substring("", 1, 3) + substring("tax", 4)"#, Json(r#""""#)),
        (r#"number("2.750", ".")"#, Json("2750")),
        (r#"time("T08:30:00")"#, Json(r#""08:30:00""#)),
        ("time(date(day))", Json(r#""00:00:00Z""#)),
        (
            r#"is(@"2026-01-05T08:00:00@Europe/Paris", @"2026-01-05T08:00:00@Europe/Rome")"#,
            Json("false"),
        ),
        (r#"is(@"08:00:00@Europe/Paris", @"08:00:00+01:00")"#, Json("false")),
        (r#"is(@"08:00:00Z", @"08:00:00+00:00")"#, Json("true")),
        (r#"@"08:30:00.0004" = @"08:30:00.0007""#, Json("true")),
        (r#"@"2026-01-05T08:30:00.0009" < @"2026-01-05T08:30:00.001""#, Json("true")),
        (
            "[(=5) = [5..5], (=5) = (=5), (!=5) = (!=5), (!=5) = (=5)]",
            Json("[false,true,true,false]"),
        ),
        ("{r: (!=5), found: [4 in r, 5 in r, string(r)]}.found", Json(r#"[true,false,"(!=5)"]"#)),
        ("(!=5)", Json("null")),
        ("for i in [3..1] return i", Misfit("null")),
        ("for i in 3..1 return i", Json("[3,2,1]")),
        ("get value({a: 1}, [])", Misfit("null")),
        (r#"context put(context: {}, key: ["a", "b"], value: 1)"#, Misfit("null")),
        (
            "[and([true]), and(true, false), or([false, true]) and (n > 1)]",
            Json("[true,false,true]"),
        ),
        (r#"put all(put({a: 1}, "b", 2), {a: 3})"#, Json(r#"{"a":3,"b":2}"#)),
        (r#"to base64("发票 1")"#, Json(r#""5Y+R56WoIDE=""#)),
        (r#"from base64("5Y+R56WoIDE=")"#, Json(r#""发票 1""#)),
        (r#"from base64("/w==")"#, Misfit("null")),
        ("uuid()", Misfit("null")),
        ("{id: uuid}.id = null", Json("true")),
    ]);
}

#[test]
fn a_misfit_names_the_variable_and_its_type() {
    let scope = Value::parse_json(VARIABLES).unwrap();
    for (source, message) in [
        ("amount > 5000", r#"a comparison cannot use amount (the string "9000") with a number"#),
        ("upper case(n)", "`upper case` cannot use n (a number)"),
        (r#""No. " + n"#, r#"`+` cannot use the string "No. " with n (a number)"#),
        ("sum(rows.price)", "`sum` cannot use rows.price (a list of null and number and string)"),
    ] {
        assert_eq!(
            evaluate(&program(source), &scope, &Limits::default()).unwrap_err().message,
            message
        );
    }
    let lacking = program("absent > order.total or count(rows[price > 1]) > n.x + absent");
    let expected = ["absent is missing", "order.total is null", "n is a number"];
    assert_eq!(lacking.lacking(&scope, &Limits::default()), expected);
}

struct Counted(Cell<u64>);

impl Scope for Counted {
    fn get(&self, _: &str) -> Option<Value> {
        None
    }

    fn draw(&self) -> Option<Vec<u64>> {
        Some(vec![self.0.replace(self.0.get() + 1)])
    }
}

#[test]
fn random_values_follow_from_what_the_caller_draws() {
    let run = |source: &str| {
        evaluate(&program(source), &Counted(Cell::new(0)), &Limits::default()).expect(source)
    };
    let ids = run("for i in 1..50 return uuid()");
    assert_eq!(ids, run("for i in 1..50 return uuid()"));
    let Value::List(ids) = ids else { panic!("no list") };
    assert_eq!(ids.iter().map(Value::to_text).collect::<BTreeSet<_>>().len(), 50);
    for source in [
        r#"every i in 1..9 satisfies matches(uuid(), "^[0-9a-f]{8}-.{4}-4.{3}-[89ab].{3}-.{12}$")"#,
        "every i in 1..200 satisfies random number() in [0..1)",
        "mean(for i in 1..200 return random number()) in [0.4..0.6]",
    ] {
        assert_eq!(run(source), Value::Bool(true), "{source}");
    }
}
