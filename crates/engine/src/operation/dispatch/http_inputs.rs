//! The URL and the body of an HTTP task. A value that the model puts between its own text is encoded for
//! that place, so nothing that a person has typed becomes syntax.
//!
//! An input that is one value as a whole stays as it is: the model has left its syntax to that value.

use std::fmt::Write as _;

use bpmn::{ElementIndex, HttpDialect, Mapping, MappingSource, Text};
use expr::{Piece, Value};
use serde_json::Value as Json;

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::io_mapping;
use crate::key::LocalId;

/// The inputs of an element, with those of an HTTP task encoded. The error is the text of an incident: a
/// value does not fit its place.
pub(crate) fn encoded(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    mut inputs: Variables,
) -> Result<Variables, String> {
    let job_type = ctx.model.job_of(element, None).map(|job| &job.job_type);
    let job_type = job_type.and_then(|it| evaluate::any_with(ctx, branch, it, &inputs).ok());
    let [url, body, headers] = match job_type.and_then(|it| HttpDialect::of(&it.to_text())) {
        Some(HttpDialect::Camunda8) => ["url", "body", "headers"],
        Some(HttpDialect::Camunda7) => ["url", "payload", "headers"],
        Some(HttpDialect::Flowable) => ["requestUrl", "requestBody", "requestHeaders"],
        None => return Ok(inputs),
    };
    let media_type = inputs.get(headers).and_then(media_type).unwrap_or_default();
    for name in [url, body] {
        if !matches!(inputs.get(name), Some(Value::String(_))) {
            continue;
        }
        let pieces = pieces(ctx, branch, &ctx.element(element).extras().inputs, name)?;
        let is_blank = |it: &&Piece| it.value.is_none() && it.text.trim().is_empty();
        if pieces.iter().filter(|it| !is_blank(it)).count() < 2 {
            continue;
        }
        let text = if name == url { of_url(&pieces) } else { of_body(&pieces, &media_type) };
        let text =
            text.map_err(|why| format!("a value does not fit into the input {name}: {why}"))?;
        let value = Value::from(text.as_str());
        let weight = value.weight_within(ctx.limits.variable_bytes_max);
        weight.map_err(|error| format!("variable {name}: {}", error.message))?;
        inputs.insert(name.into(), value);
    }
    Ok(inputs)
}

/// The pieces of an input. It sees the inputs before it, and may be one of them under another name.
fn pieces(
    ctx: &Ctx<'_>,
    branch: LocalId,
    inputs: &[Mapping],
    name: &str,
) -> Result<Vec<Piece>, String> {
    let Some(at) = inputs.iter().rposition(|it| it.target == [name]) else { return Ok(Vec::new()) };
    let MappingSource::Text(Text::Expression(source)) = &inputs[at].source else {
        return Ok(Vec::new());
    };
    let (program, before) = (ctx.model.program(source), &inputs[..at]);
    let seen = io_mapping::evaluated(ctx, branch, before)?;
    let own = expr::pieces(program, &evaluate::scope_with(ctx, branch, &seen), &ctx.limits.expr);
    let own = own.map_err(|error| format!("expression `{}`: {error}", source.source))?;
    let is_it = |other: &&str| own.len() == 1 && seen.get(*other) == own[0].value.as_ref();
    match program.hands_on().into_iter().find(is_it) {
        Some(other) => pieces(ctx, branch, before, other),
        None => Ok(own),
    }
}

/// The header `Content-Type` in small letters. Headers are a context, or lines.
fn media_type(headers: &Value) -> Option<String> {
    let is_it = |name: &str| name.trim().eq_ignore_ascii_case("content-type");
    let found = match headers {
        Value::Context(all) => all.iter().find(|it| is_it(it.0))?.1.to_text(),
        Value::String(lines) => {
            lines.lines().filter_map(|it| it.split_once(':')).find(|it| is_it(it.0))?.1.to_owned()
        }
        _ => return None,
    };
    Some(found.to_lowercase())
}

fn of_url(pieces: &[Piece]) -> Result<String, &'static str> {
    let (mut url, mut has_written_path) = (String::new(), false);
    // The places in the path at which a value begins.
    let mut starts = Vec::new();
    for (at, Piece { text, value }) in pieces.iter().enumerate() {
        let behind_scheme = url.split_once("://").map_or(url.as_str(), |it| it.1);
        let (is_first, has_host) = (url.trim().is_empty(), !behind_scheme.is_empty());
        let opens_path =
            text.starts_with('/') && has_host && !has_written_path && !url.ends_with('/');
        let is_in_path = behind_scheme.contains('/');
        if value.is_none() {
            has_written_path |= text.split_once("://").map_or(&**text, |it| it.1).contains('/');
            url += text;
        } else if url.contains(['?', '#']) {
            url += &percent_encoded(text);
        } else if is_first || opens_path {
            check_base(text, &pieces[at + 1..])?;
            url += text;
        } else if is_in_path {
            starts.push(url.len());
            url += &percent_encoded(text);
        } else if text.chars().all(|it| it.is_alphanumeric() || "-._:[]".contains(it)) {
            url += text;
        } else {
            return Err("it stands in the host, and is no name of a host");
        }
    }
    // Servers read these as steps through the path, however they are encoded.
    let is_step = |start: usize| {
        let from = url[..start].rfind('/').map_or(0, |it| it + 1);
        let segment = url[from..].split(['/', '?', '#']).next().unwrap_or_default();
        ["", ".", ".."].contains(&segment.trim())
    };
    if starts.into_iter().any(is_step) {
        return Err("it is a segment of the path, and is empty, `.` or `..`");
    }
    Ok(url)
}

/// A value may be the beginning of a URL or of its path. It may not undo what stands before or behind it.
fn check_base(text: &str, behind: &[Piece]) -> Result<(), &'static str> {
    let goes_on_in_path = behind.iter().any(|it| it.value.is_none() && it.text.starts_with('/'));
    if text.contains('#') || (text.contains('?') && goes_on_in_path) {
        return Err("its `?` or `#` would cut off the rest of the URL");
    }
    // Tabs and line breaks count for nothing in a URL.
    let path = text.split('?').next().unwrap_or_default().replace(char::is_control, "");
    if path.to_lowercase().replace("%2e", ".").split(['/', '\\']).any(|it| it.trim() == "..") {
        return Err("its `..` would leave the path");
    }
    Ok(())
}

/// Keeps only the characters that mean nothing anywhere in a URL (RFC 3986, 2.3).
fn percent_encoded(text: &str) -> String {
    let mut encoded = String::new();
    for byte in text.bytes() {
        if byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
            encoded.push(byte.into());
        } else {
            // A string takes any text.
            let _ = write!(encoded, "%{byte:02X}");
        }
    }
    encoded
}

/// Many models name no media type, so the written text tells the format too. Plain text has no syntax.
fn of_body(pieces: &[Piece], media_type: &str) -> Result<String, &'static str> {
    let outline = joined(pieces, |_, _| Ok("1".to_owned()))?;
    let begins_with = |signs: &[char]| outline.trim_start().starts_with(signs);
    let is_json = media_type.contains("json")
        || (media_type.is_empty() && begins_with(&['{']))
        || (begins_with(&['{', '[']) && outline.parse::<Json>().is_ok());
    if is_json {
        of_json(pieces)
    } else if media_type.contains("xml") || begins_with(&['<']) {
        joined(pieces, in_xml)
    } else if media_type.contains("x-www-form-urlencoded") {
        joined(pieces, |_, text| Ok(percent_encoded(text)))
    } else {
        joined(pieces, |_, text| Ok(text.to_owned()))
    }
}

/// Joins pieces. `encode` gets the text so far, and that of a value.
fn joined(
    pieces: &[Piece],
    encode: impl Fn(&str, &str) -> Result<String, &'static str>,
) -> Result<String, &'static str> {
    pieces.iter().try_fold(String::new(), |all, Piece { text, value }| {
        let text = if value.is_some() { encode(&all, text)? } else { text.clone() };
        Ok(all + &text)
    })
}

fn of_json(pieces: &[Piece]) -> Result<String, &'static str> {
    // The sign that has opened the present text. Some readers take single quotes too.
    let (mut body, mut quote, mut is_escaped) = (String::new(), None, false);
    for Piece { text, value } in pieces {
        match (value, quote) {
            (None, _) => {
                for sign in text.chars() {
                    match (std::mem::take(&mut is_escaped), quote, sign) {
                        (false, Some(_), '\\') => is_escaped = true,
                        (false, Some(open), _) if open == sign => quote = None,
                        (false, None, '"' | '\'') => quote = Some(sign),
                        _ => {}
                    }
                }
                body += text;
            }
            (Some(_), Some(_)) if is_escaped => return Err("it stands behind a backslash"),
            (Some(_), Some(open)) => {
                let quoted = Json::from(text.as_str()).to_string();
                let inside = &quoted[1..quoted.len() - 1];
                body +=
                    &if open == '"' { inside.to_owned() } else { inside.replace('\'', "\\u0027") };
            }
            (Some(Value::Null), None) => body += "null",
            (Some(_), None) if text.parse::<Json>().is_ok() => body += text,
            (Some(_), None) => return Err("it stands outside of quotes, and is no JSON value"),
        }
    }
    Ok(body)
}

fn in_xml(before: &str, text: &str) -> Result<String, &'static str> {
    // XML 1.0, 2.2: not even a reference may stand for these.
    let is_foreign =
        |it: char| matches!(it, ..' ' | '\u{fffe}' | '\u{ffff}') && !"\t\n\r".contains(it);
    if text.contains(is_foreign) {
        return Err("it has a control character that XML does not allow");
    }
    if before.rfind("<![CDATA[") > before.rfind("]]>") {
        // A `>` could end the section, so each one begins a new section.
        return Ok(text.replace('>', "]]><![CDATA[>").replace('\r', "]]>&#13;<![CDATA["));
    }
    // A reader changes line ends, and in an attribute all white space.
    let spaces = [('\t', "&#9;"), ('\n', "&#10;"), ('\r', "&#13;")];
    let signs = [('&', "&amp;"), ('<', "&lt;"), ('>', "&gt;"), ('"', "&quot;"), ('\'', "&apos;")];
    Ok(signs
        .into_iter()
        .chain(spaces)
        .fold(text.to_owned(), |text, (sign, name)| text.replace(sign, name)))
}
