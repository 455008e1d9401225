//! One runner for the tables of both languages.

use expr::{EvalErrorKind, Fuel, Language, Limits, Value, evaluate, evaluate_with, parse};

/// What a row expects: the JSON of the value with its exact digits, or an error.
pub(crate) enum Expected {
    Json(&'static str),
    /// The value that the standard gives, where a misfit is noted beside it.
    Misfit(&'static str),
    Error(EvalErrorKind),
}

pub(crate) use Expected::{Error, Json, Misfit};

/// Runs rows of source and expected result over one scope and reports every row that differs.
pub(crate) fn check(language: Language, scope: &str, rows: &[(&str, Expected)]) {
    let scope = Value::parse_json(scope).expect("the scope of the table");
    let limits = Limits::default();
    let mut wrong = Vec::new();
    for (source, expected) in rows {
        let found = match parse(language, source, &limits) {
            Err(error) => Err(format!("parse error: {error}")),
            Ok(program) => match evaluate(&program, &scope, &limits) {
                Ok(value) => Ok(value.to_json().to_string()),
                Err(error) if error.kind == EvalErrorKind::Misfit => {
                    let value = evaluate_with(&program, &scope, &limits, &Fuel::new(&limits));
                    Err(format!("Misfit {}: {error}", value.expect(source).to_json()))
                }
                Err(error) => Err(format!("{:?}: {error}", error.kind)),
            },
        };
        let same = match (expected, &found) {
            (Json(json), Ok(found)) => json == found,
            (Misfit(json), Err(message)) => message.starts_with(&format!("Misfit {json}:")),
            (Error(kind), Err(message)) => message.starts_with(&format!("{kind:?}:")),
            _ => false,
        };
        if !same {
            let wanted = match expected {
                Json(json) => json.to_string(),
                Misfit(json) => format!("Misfit {json}"),
                Error(kind) => format!("{kind:?}"),
            };
            wrong.push(format!("{source}\n    expected {wanted}\n    found    {found:?}"));
        }
    }
    assert!(wrong.is_empty(), "{} rows differ:\n{}", wrong.len(), wrong.join("\n"));
}
