//! Turns the constraints and the templates of Camunda's forms into FEEL.

use serde_json::Value as Json;

use super::components::text;
use crate::definition::{FieldType, NodeCheck};

const EMAIL: &str = r"^[^@\s]+@[^@\s.]+(\.[^@\s.]+)*$";
const PHONE: &str = r"^(\+|00)[1-9][0-9]{5,22}$";
const TIME: &str = r"([01][0-9]|2[0-3])(:[0-5][0-9]){1,2}(\.[0-9]+)?(Z|[+-][0-9]{2}:[0-9]{2})?$";
/// The day that a date begins with.
const DAY: &str = "date(substring(_value_, 1, 10))";

/// The expression in a text that begins with an equals sign.
pub(super) fn feel_of(text: &str) -> Option<String> {
    text.strip_prefix('=').map(str::trim).filter(|it| !it.is_empty()).map(str::to_owned)
}

fn quoted(text: &str) -> String {
    Json::from(text).to_string()
}

/// An expression in brackets. It may end with a comment.
fn enclosed(source: &str) -> String {
    if source.contains("//") { format!("({source}\n)") } else { format!("({source})") }
}

/// The pieces of a text as a list in FEEL. None for a text that is the same whatever the variables are.
///
/// # Errors
/// Why it can't be shown.
pub(super) fn template(text: &str) -> Result<Option<String>, &'static str> {
    if text.starts_with('=') {
        return Ok(feel_of(text));
    }
    let (mut source, mut rest) = ("[".to_owned(), text);
    while let Some((before, (tag, behind))) =
        rest.split_once("{{").and_then(|(before, open)| Some((before, open.split_once("}}")?)))
    {
        let piece = match tag.trim() {
            "" => String::new(),
            "/if" => "\"\"] else [], ".to_owned(),
            tag if tag.starts_with("#if") => format!("if {} = true then [", enclosed(&tag[3..])),
            tag if tag.starts_with(['#', '/']) => return Err("its template has a loop"),
            tag => format!("{}, ", enclosed(tag.trim_start_matches('='))),
        };
        source.extend([&quoted(before), ", ", &piece]);
        rest = behind;
    }
    Ok((rest.len() < text.len()).then(|| format!("{source}{}]", quoted(rest))))
}

fn check(test: String, words: &str) -> NodeCheck {
    NodeCheck { test, words: quoted(words) }
}

fn matching(pattern: &str, words: &str) -> NodeCheck {
    check(format!("matches(_value_, {})", quoted(pattern)), words)
}

/// A number, or an expression for one.
fn number(value: &Json) -> Option<String> {
    match value {
        Json::Number(it) => Some(it.to_string()),
        Json::String(it) if it.trim().parse::<serde_json::Number>().is_ok() => Some(it.clone()),
        Json::String(it) => feel_of(it.trim()).map(|it| enclosed(&it)),
        _ => None,
    }
}

/// The checks of a component, and the names of its constraints that have no effect.
pub(super) fn checks(component: &Json, kind: FieldType) -> (Vec<NodeCheck>, Vec<&str>) {
    let (mut checks, mut ignored) = (of_kind(component, kind), Vec::new());
    let is_number = kind == FieldType::Number;
    let is_text = matches!(kind, FieldType::Text | FieldType::LongText);
    let rules = &component["validate"];
    for (name, value) in rules.as_object().into_iter().flatten() {
        let bound = |test: &str, before: &str, behind: &str| {
            let limit = number(value)?;
            let words = format!("[{}, {limit}, {}]", quoted(before), quoted(behind));
            Some(NodeCheck { test: format!("{test} {limit}"), words })
        };
        let length = "string length(trim(_value_))";
        let found = match (name.as_str(), value.as_str()) {
            _ if value.is_null() => continue,
            ("required", _) if value.is_boolean() => continue,
            ("patternErrorMessage", _) | (_, Some("")) | ("validationType", Some("custom")) => {
                continue;
            }
            ("min", _) if is_number => bound("_value_ >=", "Enter at least ", ""),
            ("max", _) if is_number => bound("_value_ <=", "Enter at most ", ""),
            ("minLength", _) if is_text => {
                bound(&format!("{length} >="), "Enter at least ", " characters")
            }
            ("maxLength", _) if is_text => {
                bound(&format!("{length} <="), "Enter at most ", " characters")
            }
            ("validationType", Some("email")) if is_text => {
                Some(matching(EMAIL, "Enter an email address"))
            }
            ("validationType", Some("phone")) if is_text => {
                Some(matching(PHONE, "Enter a phone number with + and the code of its country"))
            }
            ("pattern", Some(pattern)) if is_text => {
                let usual = format!("Enter a text that matches {pattern}");
                Some(matching(pattern, text(rules, "patternErrorMessage").unwrap_or(&usual)))
            }
            _ => None,
        };
        match found {
            Some(found) => checks.push(found),
            None => ignored.push(name.as_str()),
        }
    }
    (checks, ignored)
}

/// The checks that follow from the settings of a kind of component.
fn of_kind(component: &Json, kind: FieldType) -> Vec<NodeCheck> {
    let mut checks = Vec::new();
    if kind == FieldType::Number {
        checks.extend(component["decimalDigits"].as_u64().map(|digits| match digits {
            0 => check("_value_ = floor(_value_)".to_owned(), "Enter a whole number"),
            _ => check(
                format!("_value_ = decimal(_value_, {})", digits.min(34)),
                &format!("Enter at most {digits} decimals"),
            ),
        }));
        let step =
            number(&component["increment"]).filter(|it| !it.trim_matches(['0', '.']).is_empty());
        checks.extend(step.map(|step| NodeCheck {
            test: format!("modulo(_value_, {step}) = 0"),
            words: format!("[\"Enter a multiple of \", {step}]"),
        }));
    }
    if kind == FieldType::Time {
        checks.push(matching(&format!("^{TIME}"), "Enter a time such as 09:30"));
    }
    if kind == FieldType::DateTime {
        let shape = matching(
            &format!("^.{{10}}T{TIME}"),
            "Enter a date and a time such as 2027-12-31T09:30Z",
        );
        checks.push(NodeCheck { test: format!("{} and {DAY} != null", shape.test), ..shape });
    }
    if component["disallowPassedDates"] == true
        && matches!(kind, FieldType::Date | FieldType::DateTime)
    {
        // Nobody knows where the person is, so a day has passed once it has passed everywhere.
        let test = format!("{DAY} >= date(now() - duration(\"PT12H\"))");
        checks.push(check(test, "Enter a date that has not passed"));
    }
    checks
}
