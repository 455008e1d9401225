//! Texts that may be expressions. This file finds their language and splits lists of them.
//!
//! It finds where an expression begins and ends. The expression parser checks what is inside.

use xml::{RuleId, SourcePosition};

use crate::definition::{Expression, ExpressionLanguage, Text};
use crate::dialect::{Context, Found, Spot, shown};
use crate::separators::split_keeping_commas;
use crate::uel::{closing, has_uel};

/// Reads `found` as an expression if it has a mark: `=`, `${…}` or `#{…}`.
pub(crate) fn expression(found: Found<'_>) -> Option<Expression> {
    let Found { value, position, feel } = found;
    if let Some(source) = value.strip_prefix('=').filter(|_| feel) {
        return Some(Expression {
            language: ExpressionLanguage::Feel,
            source: source.trim().to_owned(),
            position,
        });
    }
    has_uel(value).then(|| Expression {
        language: ExpressionLanguage::Uel,
        source: value.to_owned(),
        position,
    })
}

/// Reads `found` as an expression if it has a mark, and as plain text otherwise.
pub(crate) fn text(found: Found<'_>) -> Text {
    expression(found).map_or_else(|| Text::Literal(found.value.to_owned()), Text::Expression)
}

/// Reads `found` like [`text`], but a literal must be valid. Another one is reported, with `None`.
/// `problem` has the rule, the beginning of the message, and the hint.
pub(crate) fn valid_text(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    found: Found<'_>,
    is_valid: impl Fn(&str) -> bool,
    problem: (RuleId, &str, &str),
) -> Option<Text> {
    let text = text(found);
    if let Text::Literal(literal) = &text
        && !is_valid(literal)
    {
        let (rule, begin, hint) = problem;
        let message = format!("{begin} {}.", shown(literal));
        context.report(rule, spot.at(found.position), message, hint);
        return None;
    }
    Some(text)
}

/// A text that names a person. Flowable's modeler writes `$INITIATOR` for the initiator.
pub(crate) fn person(text: Text, position: SourcePosition) -> Text {
    if !matches!(&text, Text::Literal(name) if name == "$INITIATOR") {
        return text;
    }
    initiator(position)
}

/// The text that names the initiator.
pub(crate) fn initiator(position: SourcePosition) -> Text {
    let (language, source) = (ExpressionLanguage::Feel, "initiator".to_owned());
    Text::Expression(Expression { language, source, position })
}

/// Reads a list. Nothing separates inside an expression.
pub(crate) fn list(found: Found<'_>) -> Vec<Text> {
    if found.feel && found.value.starts_with('=') {
        return vec![text(found)];
    }
    split(found.value).map(|value| text(Found { value, ..found })).collect()
}

/// Splits at commas and the other separators, outside `${…}`, `#{…}` and round brackets. Empty
/// entries are left out.
pub(crate) fn split(value: &str) -> impl Iterator<Item = &str> {
    split_at_commas(value).flat_map(split_keeping_commas)
}

/// Does the same as [`split`] for a list whose entries may contain the other separators.
pub(crate) fn split_at_commas(value: &str) -> impl Iterator<Item = &str> {
    let mut pieces = Vec::new();
    let (mut start, mut at, mut brackets) = (0, 0, 0_usize);
    let bytes = value.as_bytes();
    while at < bytes.len() {
        match bytes[at] {
            b'$' | b'#' if bytes.get(at + 1) == Some(&b'{') => {
                at = closing(value, at + 2).unwrap_or(bytes.len())
            }
            b'(' => brackets += 1,
            b')' => brackets = brackets.saturating_sub(1),
            b',' if brackets == 0 => {
                pieces.push(&value[start..at]);
                start = at + 1;
            }
            _ => {}
        }
        at += 1;
    }
    pieces.push(&value[start..]);
    pieces.into_iter().map(str::trim).filter(|piece| !piece.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(value: &str, feel: bool) -> Found<'_> {
        Found { value, position: SourcePosition::default(), feel }
    }

    #[test]
    fn the_marker_decides_the_language() {
        let language = |value, feel| expression(found(value, feel)).map(|e| (e.language, e.source));
        assert_eq!(language("= a > 1", true), Some((ExpressionLanguage::Feel, "a > 1".into())));
        assert_eq!(language("= a > 1", false), None);
        assert_eq!(language("x ${a}", false), Some((ExpressionLanguage::Uel, "x ${a}".into())));
        assert_eq!(language("#{a}", true), Some((ExpressionLanguage::Uel, "#{a}".into())));
        assert_eq!(language("a", true), None);
        assert_eq!(text(found("a", true)), Text::Literal("a".into()));
    }

    #[test]
    fn lists_split_outside_expressions_only() {
        let split = |value| split(value).collect::<Vec<_>>();
        assert_eq!(split("a, b,,c "), ["a", "b", "c"]);
        assert_eq!(split("${x ? 'a}, b' : c}, d"), ["${x ? 'a}, b' : c}", "d"]);
        assert_eq!(split("user(a), group(b, c), d"), ["user(a)", "group(b, c)", "d"]);
        assert_eq!(split("${open, a"), ["${open, a"]);
        assert_eq!(split(" , "), [""; 0]);
        assert_eq!(list(found("= [a, b]", true)).len(), 1);
        assert_eq!(list(found("= [a, b]", false)).len(), 2);
    }
}
