//! Functions with regular expressions, which are those of XPath.
//!
//! A search takes time in proportion to the text. Only a pattern that refers back to its groups is
//! tried step by step. It pays for all steps that it may take. A pattern that is wrong or far too
//! large gives null.

use regex::{Regex, RegexBuilder};

use super::patterns::{self, Rewritten};
use crate::error::Answer;
use crate::meter::Meter;
use crate::value::Value;

/// Size classes of compiled patterns, in bytes. The smallest class that fits decides the price.
const SIZES: [usize; 3] = [4 * 1024, 32 * 1024, 128 * 1024];
/// The deepest nesting of groups in a pattern.
const NESTING_MAX: u32 = 32;
/// The memory that a search may use in addition to the pattern, in bytes.
const SEARCH_BYTES_MAX: usize = 256 * 1024;
/// This many bytes of a compiled pattern cost one step.
const STEP_PATTERN_BYTES: usize = 256;
/// Searching this many bytes of text with a pattern of the smallest size costs one step. In the
/// worst case, every byte is compared with the whole pattern.
const STEP_TEXT_BYTES: usize = 16;
/// How often a pattern that refers back may be tried again for each byte of the text.
const TRIES_PER_BYTE: usize = 32;
/// Trying such a pattern on this many bytes of text costs one step. Each try may read the whole
/// text.
const STEP_TRIED_BYTES: usize = 256;

/// A compiled pattern, and what the replacement text means.
struct Pattern {
    search: Search,
    /// Whether replacements are taken as they are.
    is_literal: bool,
}

enum Search {
    Plain(Regex),
    /// For a pattern that refers back to its groups.
    Tried(fancy_regex::Regex),
}

/// The texts of one match: the whole match, then its groups, each with its place in the text.
type Groups<'t> = Vec<Option<(usize, &'t str)>>;

impl Pattern {
    /// The number of groups, with the whole match.
    fn groups(&self) -> usize {
        match &self.search {
            Search::Plain(regex) => regex.captures_len(),
            Search::Tried(regex) => regex.captures_len(),
        }
    }

    fn is_match(&self, meter: &mut Meter<'_>, text: &str) -> Answer<bool> {
        match &self.search {
            Search::Plain(regex) => Ok(regex.is_match(text)),
            Search::Tried(regex) => {
                charge_tries(meter, text)?;
                regex.is_match(text).map_err(|_| meter.exhausted())
            }
        }
    }

    /// Calls `each` with every match, in order.
    fn for_each<'t>(
        &self,
        meter: &mut Meter<'_>,
        text: &'t str,
        mut each: impl FnMut(&mut Meter<'_>, &Groups<'t>) -> Answer<()>,
    ) -> Answer<()> {
        match &self.search {
            Search::Plain(regex) => {
                for found in regex.captures_iter(text) {
                    let groups = found.iter().map(|group| Some((group?.start(), group?.as_str())));
                    each(meter, &groups.collect())?;
                }
            }
            Search::Tried(regex) => {
                charge_tries(meter, text)?;
                for found in regex.captures_iter(text) {
                    let found = found.map_err(|_| meter.exhausted())?;
                    let groups = found.iter().map(|group| Some((group?.start(), group?.as_str())));
                    each(meter, &groups.collect())?;
                    charge_tries(meter, text)?;
                }
            }
        }
        Ok(())
    }
}

/// Pays for one search with a pattern that refers back.
fn charge_tries(meter: &mut Meter<'_>, text: &str) -> Answer<()> {
    meter.charge((text.len() * TRIES_PER_BYTE).saturating_mul(text.len()) / STEP_TRIED_BYTES)
}

/// Compiles a pattern and charges for searching `text` with it. `None` if the pattern is wrong.
fn compile(
    meter: &mut Meter<'_>,
    pattern: &str,
    flags: &str,
    text: &str,
) -> Answer<Option<Pattern>> {
    meter.check_text(pattern.len())?;
    if !flags.chars().all(|flag| "smixq".contains(flag)) {
        return Ok(None);
    }
    let is_literal = flags.contains('q');
    let rewritten = match is_literal {
        true => Some(Rewritten { source: regex::escape(pattern), refers_back: false }),
        false => patterns::rewrite(pattern, flags.contains('s'), flags.contains('x')),
    };
    let Some(Rewritten { source, refers_back }) = rewritten else { return Ok(None) };
    if refers_back {
        return compile_tried(meter, &source, flags, text);
    }
    for size in SIZES {
        meter.charge((size + source.len()) / STEP_PATTERN_BYTES)?;
        let built = RegexBuilder::new(&source)
            .case_insensitive(flags.contains('i'))
            .multi_line(flags.contains('m') && !is_literal)
            .dot_matches_new_line(flags.contains('s'))
            .size_limit(size)
            .dfa_size_limit(SEARCH_BYTES_MAX)
            .nest_limit(NESTING_MAX)
            .build();
        match built {
            Ok(regex) => {
                meter.charge(text.len().saturating_mul(size / SIZES[0]) / STEP_TEXT_BYTES)?;
                return Ok(Some(Pattern { search: Search::Plain(regex), is_literal }));
            }
            Err(regex::Error::CompiledTooBig(_)) => {}
            Err(_) => return Ok(None),
        }
    }
    Ok(None)
}

/// Compiles a pattern that refers back to its groups. `None` if it is wrong or too large.
fn compile_tried(
    meter: &mut Meter<'_>,
    source: &str,
    flags: &str,
    text: &str,
) -> Answer<Option<Pattern>> {
    let [size, ..] = SIZES;
    meter.charge((size + source.len()) / STEP_PATTERN_BYTES)?;
    let built = fancy_regex::RegexBuilder::new(source)
        .case_insensitive(flags.contains('i'))
        .multi_line(flags.contains('m'))
        .dot_matches_new_line(flags.contains('s'))
        .max_prog_size(size)
        .delegate_size_limit(size)
        .delegate_dfa_size_limit(SEARCH_BYTES_MAX)
        .backtrack_limit((text.len() + 1) * TRIES_PER_BYTE)
        .build();
    Ok(built.ok().map(|regex| Pattern { search: Search::Tried(regex), is_literal: false }))
}

/// The text of an optional argument. `None` if it is no text.
fn optional_text(argument: Option<&Value>) -> Option<&str> {
    match argument {
        None | Some(Value::Null) => Some(""),
        Some(Value::String(text)) => Some(text),
        Some(_) => None,
    }
}

/// Whether a part of the text fits the pattern.
pub(super) fn matches(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::String(text), Value::String(pattern), flags @ ..] = arguments else {
        return Ok(Value::Null);
    };
    let Some(flags) = optional_text(flags.first()) else { return Ok(Value::Null) };
    match compile(meter, pattern, flags, text)? {
        Some(pattern) => pattern.is_match(meter, text).map(Value::Bool),
        None => Ok(Value::Null),
    }
}

/// Replaces every match. `$1` in the replacement is the text of the first group. The result is null
/// if the pattern matches the empty text, or if the replacement has an unknown escape.
pub(super) fn replace(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::String(text), Value::String(pattern), Value::String(by), flags @ ..] = arguments
    else {
        return Ok(Value::Null);
    };
    let Some(flags) = optional_text(flags.first()) else { return Ok(Value::Null) };
    let Some(pattern) = compile(meter, pattern, flags, text)? else { return Ok(Value::Null) };
    let Some(parts) = replacement(by, &pattern) else { return Ok(Value::Null) };
    if pattern.is_match(meter, "")? {
        return Ok(Value::Null);
    }
    let mut replaced = String::new();
    let mut end_before = 0;
    pattern.for_each(meter, text, |meter, groups| {
        meter.charge(1)?;
        let Some(Some((start, found))) = groups.first() else { return Ok(()) };
        replaced.push_str(&text[end_before..*start]);
        parts.iter().for_each(|part| part.write(groups, &mut replaced));
        end_before = start + found.len();
        meter.check_text_bytes(replaced.len())
    })?;
    replaced.push_str(&text[end_before..]);
    meter.text(replaced)
}

/// A part of a replacement.
enum ReplacementPart {
    Text(String),
    Group(usize),
}

impl ReplacementPart {
    fn write(&self, groups: &Groups<'_>, text: &mut String) {
        match self {
            ReplacementPart::Text(own) => text.push_str(own),
            ReplacementPart::Group(number) => {
                let group = groups.get(*number).copied().flatten();
                text.push_str(group.map_or("", |(_, found)| found));
            }
        }
    }
}

/// The parts of a replacement. `None` if it has an escape or `$` without a meaning.
fn replacement(by: &str, pattern: &Pattern) -> Option<Vec<ReplacementPart>> {
    if pattern.is_literal {
        return Some(vec![ReplacementPart::Text(by.to_string())]);
    }
    let mut parts = Vec::new();
    let mut text = String::new();
    let mut rest = by.chars().peekable();
    while let Some(character) = rest.next() {
        match character {
            '\\' => text.push(rest.next().filter(|next| matches!(next, '\\' | '$'))?),
            '$' => {
                let mut number = rest.next()?.to_digit(10)? as usize;
                // More digits belong to the number as long as there is such a group.
                while let Some(digit) = rest.peek().and_then(|next| next.to_digit(10)) {
                    let longer = number * 10 + digit as usize;
                    if longer >= pattern.groups() {
                        break;
                    }
                    number = longer;
                    rest.next();
                }
                parts.push(ReplacementPart::Text(std::mem::take(&mut text)));
                parts.push(ReplacementPart::Group(number));
            }
            _ => text.push(character),
        }
    }
    parts.push(ReplacementPart::Text(text));
    Some(parts)
}

/// Splits a text where the pattern matches. The result is null if the pattern matches the empty
/// text.
pub(super) fn split(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::String(text), Value::String(delimiter)] = arguments else {
        return Ok(Value::Null);
    };
    let Some(pattern) = compile(meter, delimiter, "", text)? else { return Ok(Value::Null) };
    if pattern.is_match(meter, "")? {
        return Ok(Value::Null);
    }
    let mut parts = Vec::new();
    let mut end_before = 0;
    pattern.for_each(meter, text, |meter, groups| {
        let Some(Some((start, found))) = groups.first() else { return Ok(()) };
        meter.check_items(parts.len() + 1)?;
        parts.push(meter.text(&text[end_before..*start])?);
        end_before = start + found.len();
        Ok(())
    })?;
    parts.push(meter.text(&text[end_before..])?);
    meter.list(parts)
}

/// All matches as a list.
pub(super) fn extract(meter: &mut Meter<'_>, arguments: &[Value]) -> Answer<Value> {
    let [Value::String(text), Value::String(pattern)] = arguments else {
        return Ok(Value::Null);
    };
    let Some(pattern) = compile(meter, pattern, "", text)? else { return Ok(Value::Null) };
    let mut found = Vec::new();
    pattern.for_each(meter, text, |meter, groups| {
        let Some(Some((_, whole))) = groups.first() else { return Ok(()) };
        meter.check_items(found.len() + 1)?;
        found.push(meter.text(whole)?);
        Ok(())
    })?;
    meter.list(found)
}
