//! Parses the texts of a file, which are FEEL or else JUEL, and reports those that are not valid.

use std::borrow::Cow;
use std::collections::BTreeMap;

use expr::{KnownNames, Language, Limits, ParseError, Program};
use roxmltree::Node;
use xml::SourcePosition;

use crate::cell::Cell;
use crate::dialect::{At, Context, Origin, Spot, attribute, camunda, child, shown, text_of};
use crate::{doubts, juel, rules};

/// The names that texts know at one place, and the texts that were parsed there. Tables repeat
/// their texts, so equal texts share one program.
pub(crate) struct Texts {
    known: KnownNames,
    programs: BTreeMap<String, Program>,
    cells: BTreeMap<String, Cell>,
}

/// How to parse one kind of text, and how to get its program.
struct TextKind<T> {
    parse: fn(&str, &KnownNames, &Limits) -> Result<T, ParseError>,
    program: fn(&T) -> Option<&Program>,
    /// The source in JUEL of a text that is no FEEL, and what its program becomes.
    juel: fn(&str, Origin) -> Option<String>,
    of_juel: fn(Program) -> T,
}

const FEEL: TextKind<Program> = TextKind {
    parse: |text, known, limits| expr::parse_with(Language::Feel, text, known, limits),
    program: |program| Some(program),
    juel: juel::expression,
    of_juel: |program| program,
};

const CELL: TextKind<Cell> = TextKind {
    parse: Cell::parse,
    program: Cell::program,
    juel: juel::cell,
    of_juel: Cell::Condition,
};

impl Texts {
    pub(crate) fn new(known: KnownNames) -> Self {
        Self { known, programs: BTreeMap::new(), cells: BTreeMap::new() }
    }

    /// Adds names that are known from here on. Returns the texts of the place before, for
    /// [`Texts::leave`]. Names of one plain word change nothing: they are known everywhere in a
    /// file.
    pub(crate) fn enter<'n>(&mut self, names: impl Iterator<Item = &'n str>) -> Option<Self> {
        let mut names = names.filter(|name| !is_plain(name)).peekable();
        names.peek()?;
        let mut known = self.known.clone();
        names.for_each(|name| known.add_name(name));
        Some(std::mem::replace(self, Self::new(known)))
    }

    /// Goes back to the place before [`Texts::enter`].
    pub(crate) fn leave(&mut self, outside: Option<Self>) {
        if let Some(outside) = outside {
            *self = outside;
        }
    }

    /// The FEEL expression in the `text` of `node`. An empty text is null. `None` after a problem.
    pub(crate) fn expression<'a>(
        &mut self,
        context: &mut Context<'a>,
        at: At<'a>,
    ) -> Option<Program> {
        let (text, place) = declared(context, at)?;
        let text = if text.is_empty() { "null" } else { &text };
        parsed((&mut self.programs, &self.known), context, place, text, FEEL)
    }

    /// Parses `text` as a FEEL expression. It was made from the text of `node`. `None` after a
    /// problem.
    pub(crate) fn part<'a>(
        &mut self,
        context: &mut Context<'a>,
        at: At<'a>,
        text: &str,
    ) -> Option<Program> {
        let (_, place) = source(context, at)?;
        let place = TextPlace { is_plain: false, ..place };
        parsed((&mut self.programs, &self.known), context, place, text, FEEL)
    }

    /// The list of values in the `text` of `node`, as an expression. `None` if there are no values,
    /// or after a problem.
    pub(crate) fn values<'a>(&mut self, context: &mut Context<'a>, at: At<'a>) -> Option<Program> {
        let (text, _) = source(context, at)?;
        if text.is_empty() || text == "-" {
            return None;
        }
        self.part(context, at, &format!("[{text}]"))
    }

    /// The unary tests in the `text` of `node`. `None` after a problem.
    pub(crate) fn cell<'a>(&mut self, context: &mut Context<'a>, at: At<'a>) -> Option<Cell> {
        let (text, place) = declared(context, at)?;
        parsed((&mut self.cells, &self.known), context, place, &text, CELL)
    }
}

fn parsed<T: Clone>(
    (parsed, known): (&mut BTreeMap<String, T>, &KnownNames),
    context: &mut Context<'_>,
    at: TextPlace<'_>,
    text: &str,
    kind: TextKind<T>,
) -> Option<T> {
    if let Some(found) = parsed.get(text) {
        return Some(found.clone());
    }
    let limits = &context.limits.expressions;
    let made = match (kind.parse)(text, known, limits) {
        Ok(made) => made,
        Err(error) => {
            let source = (kind.juel)(text, context.origin);
            match source.map(|source| juel::parse(&source, limits)) {
                Some(Ok(program)) => (kind.of_juel)(program),
                Some(Err(why)) if juel::sign(text).is_some() || text.starts_with('.') => {
                    report_juel(context, at, text, &why);
                    return None;
                }
                Some(Err(_)) | None => {
                    report(context, at, text, &error);
                    return None;
                }
            }
        }
    };
    if let Some(program) = (kind.program)(&made) {
        doubts::report(context, at.spot, text, program);
    }
    parsed.insert(text.to_owned(), made.clone());
    Some(made)
}

/// True if a name is one plain word.
pub(crate) fn is_plain(name: &str) -> bool {
    name.chars().all(|character| character.is_alphanumeric() || character == '_')
}

/// The place of a text.
#[derive(Clone, Copy)]
struct TextPlace<'a> {
    spot: Spot<'a>,
    /// True if the file has exactly this text. Then a column in the text is a column of the file.
    is_plain: bool,
}

/// Like [`source`]. A text that is declared as JUEL gets its braces.
fn declared<'a>(context: &mut Context<'a>, at: At<'a>) -> Option<(Cow<'a, str>, TextPlace<'a>)> {
    let (text, place) = source(context, at)?;
    Some(match language(context, at.0).is_some_and(is_juel) {
        true => (juel::declared(&text).into(), TextPlace { is_plain: false, ..place }),
        false => (text, place),
    })
}

/// The `expressionLanguage` of `node`, or else of its file.
fn language<'a>(context: &Context<'a>, node: Node<'a, 'a>) -> Option<&'a str> {
    let own = attribute(node, "expressionLanguage").or(camunda(node, "expressionLanguage"));
    own.or(context.language)
}

fn is_juel(language: &str) -> bool {
    language.eq_ignore_ascii_case("juel")
}

/// The text of `node`, trimmed, and its place. `None` if its language is neither FEEL nor JUEL.
fn source<'a>(
    context: &mut Context<'a>,
    (node, owner): At<'a>,
) -> Option<(Cow<'a, str>, TextPlace<'a>)> {
    let spot = context.spot(node).or(owner);
    if let Some(language) = language(context, node).filter(|it| !is_feel(it) && !is_juel(it)) {
        let message = format!("The text is written in {}.", shown(language));
        let hint = "Write it in FEEL, and remove expressionLanguage or set it to feel.";
        context.report(rules::LANGUAGE_NOT_EXECUTED, spot, message, hint);
        return None;
    }
    let Some(holder) = child(node, "text") else {
        return Some((Cow::Borrowed(""), TextPlace { spot, is_plain: false }));
    };
    let text = text_of(holder);
    let (position, is_plain) = place(context, holder, &text);
    Some((text, TextPlace { spot: spot.at(position), is_plain }))
}

/// Where `text` starts in the file, and whether the file has exactly this text.
fn place<'a>(context: &Context<'a>, holder: Node<'a, 'a>, text: &str) -> (SourcePosition, bool) {
    const OPENING: &str = "<![CDATA[";
    let first = holder.children().find(Node::is_text).unwrap_or(holder);
    let range = first.range();
    let mut start = range.start;
    let mut raw = holder.document().input_text().get(range).unwrap_or_default();
    if let Some(inner) = raw.strip_prefix(OPENING) {
        raw = inner.strip_suffix("]]>").unwrap_or(inner);
        start += OPENING.len();
    }
    start += raw.len() - raw.trim_start().len();
    (context.lines.position(start), raw.trim() == text)
}

/// True if an `expressionLanguage` is FEEL. Files write the name, or the address of any version.
fn is_feel(language: &str) -> bool {
    let last = language.trim_end_matches('/').rsplit('/').next().unwrap_or_default();
    let is_address = language.contains("omg.org/spec/") && language.contains("/FEEL");
    is_address || last.eq_ignore_ascii_case("feel")
}

fn report_juel(context: &mut Context<'_>, at: TextPlace<'_>, text: &str, why: &str) {
    let message = format!("{} is JUEL that cannot be run: {why}.", shown(text));
    let hint = "Write it in FEEL: a plain value means equality, not(…) excludes, variables stand \
                without ${}. Pass what Java computes as a variable.";
    context.report(rules::JUEL_NOT_EXECUTED, at.spot, message, hint);
}

fn report(context: &mut Context<'_>, at: TextPlace<'_>, text: &str, error: &ParseError) {
    let message = format!("{} is not valid FEEL: {error}.", shown(text));
    let position = match at.is_plain && !text.contains('\n') {
        true => inside(at.spot.position, text, error.offset),
        false => at.spot.position,
    };
    let hint = error.hint.clone().unwrap_or_else(|| "Mend the text at this place.".to_owned());
    context.report(rules::EXPRESSION_INVALID, at.spot.at(position), message, hint);
}

/// The position `offset` bytes behind the start of `text`, which is on one line.
fn inside(start: SourcePosition, text: &str, offset: usize) -> SourcePosition {
    let before = text.get(..offset).map_or(0, |before| before.chars().count());
    SourcePosition {
        column: start.column.saturating_add(u32::try_from(before).unwrap_or(0)),
        ..start
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn feel_is_known_by_name_and_by_address() {
        for name in [
            "feel",
            "FEEL",
            "http://www.omg.org/spec/FEEL/20140401",
            "http://www.omg.org/spec/DMN/20180521/FEEL/",
            "https://www.omg.org/spec/DMN/20230324/FEEL/",
        ] {
            assert!(is_feel(name), "{name}");
        }
        for name in ["juel", "javascript", "groovy", "http://www.w3.org/1999/XPath"] {
            assert!(!is_feel(name), "{name}");
        }
    }
}
