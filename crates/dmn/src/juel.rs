//! Turns texts of the Java engines' tables into sources of `${}`. A text is only read in this way if
//! it is no FEEL, or if the file says that it is JUEL.

use expr::{Language, Limits, Program};

use crate::dialect::{Origin, shown};

/// The name by which every cell can read the value of its input.
pub(crate) const INPUT: &str = "cellInput";

/// Parses a source, or says why it cannot be run. A decision does not wait for a worker.
pub(crate) fn parse(source: &str, limits: &Limits) -> Result<Program, String> {
    let program = expr::parse(Language::Uel, source, limits).map_err(|error| error.message)?;
    let call = program.bean_calls().first().map(|call| format!("{} calls Java", shown(call)));
    call.map_or(Ok(program), Err)
}

/// The source of an input expression, an output or a literal expression. `None` if the text does
/// not look like JUEL.
pub(crate) fn expression(text: &str, origin: Origin) -> Option<String> {
    (origin != Origin::Standard || sign(text).is_some()).then(|| braced(text))
}

/// The source of the condition in an input cell. Flowable leaves out the input at its start, and
/// also the operator if that is `==`.
pub(crate) fn cell(text: &str, origin: Origin) -> Option<String> {
    if has_braces(text) {
        Some(text.to_owned())
    } else if lacks_input(text) {
        let is_juel = origin == Origin::Flowable || sign(text).is_some() || text.starts_with('.');
        is_juel.then(|| format!("${{{INPUT} {text}}}"))
    } else {
        (origin == Origin::Flowable).then(|| format!("${{{INPUT} == {text}}}"))
    }
}

/// A text that the file declares as JUEL, in a form that is never FEEL.
pub(crate) fn declared(text: &str) -> String {
    match text {
        "" | "-" => text.to_owned(),
        _ if lacks_input(text) => format!("${{{INPUT} {text}}}"),
        _ => braced(text),
    }
}

/// The sign that shows that a text was written for a Java engine.
pub(crate) fn sign(text: &str) -> Option<&'static str> {
    ["${", "#{", "==", "&&", "||", ".equals("].into_iter().find(|sign| text.contains(sign))
}

fn braced(text: &str) -> String {
    if has_braces(text) { text.to_owned() } else { format!("${{{text}}}") }
}

fn has_braces(text: &str) -> bool {
    text.contains("${") || text.contains("#{")
}

fn lacks_input(text: &str) -> bool {
    ["==", "!=", "<", ">", "."].iter().any(|start| text.starts_with(start))
}
