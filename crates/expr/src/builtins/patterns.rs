//! Rewrites patterns of XPath for Rust's regex crates.
//!
//! The two differ in what a point matches, in classes that exclude other classes, in blocks of
//! characters, in references back to groups, and in ignored blanks.

/// Blocks of Unicode by the names that patterns use, as the ends of a class.
const BLOCKS: &[(&str, &str)] = &[
    ("Arabic", r"\x{600}-\x{6FF}"),
    ("Arrows", r"\x{2190}-\x{21FF}"),
    ("BasicLatin", r"\x{0}-\x{7F}"),
    ("BoxDrawing", r"\x{2500}-\x{257F}"),
    ("CJKSymbolsandPunctuation", r"\x{3000}-\x{303F}"),
    ("CJKUnifiedIdeographs", r"\x{4E00}-\x{9FFF}"),
    ("CurrencySymbols", r"\x{20A0}-\x{20CF}"),
    ("Cyrillic", r"\x{400}-\x{4FF}"),
    ("GeneralPunctuation", r"\x{2000}-\x{206F}"),
    ("Greek", r"\x{370}-\x{3FF}"),
    ("HangulSyllables", r"\x{AC00}-\x{D7AF}"),
    ("Hebrew", r"\x{590}-\x{5FF}"),
    ("Hiragana", r"\x{3040}-\x{309F}"),
    ("Katakana", r"\x{30A0}-\x{30FF}"),
    ("Latin-1Supplement", r"\x{80}-\x{FF}"),
    ("LatinExtended-A", r"\x{100}-\x{17F}"),
    ("LatinExtended-B", r"\x{180}-\x{24F}"),
    ("MathematicalOperators", r"\x{2200}-\x{22FF}"),
    ("Thai", r"\x{E00}-\x{E7F}"),
];

/// Characters that may start an XML name, and those that may follow, as parts of a class.
const NAME_START: &str = r"\p{L}_:";
const NAME_CHARACTER: &str = r"\p{L}\p{M}\p{Nd}\-._:\x{B7}";

/// A pattern that is being rewritten.
struct Rewriter<'p> {
    rest: std::iter::Peekable<std::str::Chars<'p>>,
    /// How many classes are open.
    classes: usize,
    /// The groups so far. True means that the group is closed.
    groups: Vec<bool>,
    /// The open parentheses, each with the index of its group. `None` if it makes no group.
    open: Vec<Option<usize>>,
    refers_back: bool,
    written: String,
}

/// A pattern for Rust's crates.
pub(super) struct Rewritten {
    pub(super) source: String,
    /// Whether it refers back to a group.
    pub(super) refers_back: bool,
}

/// The pattern for Rust's crates. `dot_takes_all` is the flag `s`, `ignores_blanks` the flag `x`. None
/// if it has an escape without a meaning.
pub(super) fn rewrite(
    pattern: &str,
    dot_takes_all: bool,
    ignores_blanks: bool,
) -> Option<Rewritten> {
    let plain = if ignores_blanks { without_blanks(pattern) } else { pattern.to_string() };
    let mut rewriter = Rewriter {
        rest: plain.chars().peekable(),
        classes: 0,
        groups: Vec::new(),
        open: Vec::new(),
        refers_back: false,
        written: String::new(),
    };
    while let Some(character) = rewriter.rest.next() {
        match character {
            '\\' => rewriter.escape()?,
            '[' => {
                rewriter.classes += 1;
                rewriter.written.push('[');
            }
            ']' => {
                rewriter.classes = rewriter.classes.saturating_sub(1);
                rewriter.written.push(']');
            }
            '(' | ')' if rewriter.classes == 0 => rewriter.parenthesis(character),
            '.' if rewriter.classes == 0 && !dot_takes_all => rewriter.written.push_str(r"[^\n\r]"),
            // One class without another: `[a-z-[aeiou]]`.
            '-' if rewriter.classes > 0 && rewriter.rest.peek() == Some(&'[') => {
                let is_double = rewriter.written.ends_with('-');
                rewriter.written.push_str(if is_double { "-" } else { "--" });
            }
            // In the crate, two of these combine classes. In XPath they are plain characters.
            '&' | '~' if rewriter.classes > 0 => {
                rewriter.written.push('\\');
                rewriter.written.push(character);
            }
            _ => rewriter.written.push(character),
        }
    }
    Some(Rewritten { source: rewriter.written, refers_back: rewriter.refers_back })
}

impl Rewriter<'_> {
    /// What follows a backslash.
    fn escape(&mut self) -> Option<()> {
        let letter = self.rest.next()?;
        match letter {
            'i' => self.class(NAME_START, false),
            'I' => self.class(NAME_START, true),
            'c' => self.class(NAME_CHARACTER, false),
            'C' => self.class(NAME_CHARACTER, true),
            'p' | 'P' if self.rest.peek() == Some(&'{') => {
                self.rest.next();
                let name: String = self.rest.by_ref().take_while(|next| *next != '}').collect();
                let block = name.strip_prefix("Is").and_then(|name| {
                    BLOCKS.iter().find(|(known, _)| *known == name).map(|(_, ends)| *ends)
                });
                match block {
                    Some(ends) => self.class(ends, letter == 'P'),
                    // The crate would ignore the blanks in the name.
                    None if name.contains(char::is_whitespace) => return None,
                    None => self.written.push_str(&format!("\\{letter}{{{name}}}")),
                }
            }
            _ if letter.is_ascii_digit() => self.reference(letter)?,
            _ => {
                self.written.push('\\');
                self.written.push(letter);
            }
        }
        Some(())
    }

    fn parenthesis(&mut self, sign: char) {
        if sign == ')' {
            if let Some(Some(group)) = self.open.pop() {
                self.groups[group] = true;
            }
        } else if self.rest.peek() == Some(&'?') {
            self.open.push(None);
        } else {
            self.open.push(Some(self.groups.len()));
            self.groups.push(false);
        }
        self.written.push(sign);
    }

    /// Reads a reference back to a group. The group must be closed. Further digits belong to the
    /// number as long as there is such a group. A group that has matched nothing is an empty text.
    fn reference(&mut self, digit: char) -> Option<()> {
        let mut number = digit.to_digit(10)? as usize;
        while let Some(digit) = self.rest.peek().and_then(|next| next.to_digit(10)) {
            let longer = number * 10 + digit as usize;
            if longer > self.groups.len() {
                break;
            }
            number = longer;
            self.rest.next();
        }
        let is_closed = *self.groups.get(number.checked_sub(1)?)?;
        if !is_closed || self.classes > 0 {
            return None;
        }
        self.refers_back = true;
        self.written.push_str(&format!("(?({number})\\{number})"));
        Some(())
    }

    fn class(&mut self, content: &str, is_negated: bool) {
        let sign = if is_negated { "^" } else { "" };
        self.written.push_str(&format!("[{sign}{content}]"));
    }
}

/// The pattern without blanks outside of classes.
fn without_blanks(pattern: &str) -> String {
    let mut plain = String::new();
    let (mut is_escaped, mut classes) = (false, 0_usize);
    for character in pattern.chars() {
        match character {
            ' ' | '\t' | '\n' | '\r' if classes == 0 => continue,
            '[' if !is_escaped => classes += 1,
            ']' if !is_escaped => classes = classes.saturating_sub(1),
            _ => {}
        }
        is_escaped = character == '\\' && !is_escaped;
        plain.push(character);
    }
    plain
}
