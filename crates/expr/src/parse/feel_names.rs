//! Names in FEEL. A name may have several words, also with a number (`risk 2.1`) or an apostrophe
//! (`customer's age`). So adjacent words are one name.
//!
//! A sign such as `-` belongs to a name if this name is known. If it is not known, the parser notes
//! it. It counts as a name if there is such a variable when the expression is evaluated.

use std::sync::Arc;

use crate::error::Parsed;
use crate::known_names::Spelled;

use super::feel::RESERVED;
use super::lex::TokenKind;
use super::{Parser, lex, shorten};

/// Signs that are operators, unless a known name contains them.
const OPERATORS_IN_NAMES: &[&str] = &["-", "/", "+", "*", "**"];

/// Keywords that stand between two values. A name may contain them, too: `days in month`.
const KEYWORDS_IN_NAMES: &[&str] = &["in", "and", "or"];

/// How many tokens an unknown name with such signs may have.
const SIGNED_TOKENS_MAX: usize = 16;

impl Parser<'_> {
    /// How many tokens from `ahead` on are one name without operators. The first token may be any
    /// word. The others must not be keywords.
    pub(super) fn words_of_name(&self, ahead: usize) -> usize {
        let mut words = 1;
        loop {
            let token = self.token_ahead(ahead + words);
            let text = &self.source[token.start..token.end];
            let goes_on = match &token.kind {
                TokenKind::Word => !RESERVED.contains(&text),
                TokenKind::Number(_) => {
                    text.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.')
                }
                TokenKind::Symbol("'") => self.is_within_name(ahead + words),
                TokenKind::Text(_)
                | TokenKind::QuotedName(_)
                | TokenKind::Symbol(_)
                | TokenKind::End => false,
            };
            if !goes_on {
                return words;
            }
            words += 1;
        }
    }

    /// True if a sign stands directly between a word and another word or number, without blanks.
    fn is_within_name(&self, ahead: usize) -> bool {
        let (before, sign) = (self.token_ahead(ahead - 1), self.token_ahead(ahead));
        let behind = self.token_ahead(ahead + 1);
        let text = &self.source[behind.start..behind.end];
        before.end == sign.start
            && sign.end == behind.start
            && match behind.kind {
                TokenKind::Word => !RESERVED.contains(&text),
                TokenKind::Number(_) => true,
                _ => false,
            }
    }

    /// True if the token after the first `length` tokens of a name could belong to the name.
    fn may_go_on(&self, length: usize) -> bool {
        match self.kind_ahead(length) {
            TokenKind::Symbol(sign) => {
                OPERATORS_IN_NAMES.contains(sign) && self.is_within_name(length)
            }
            TokenKind::Word => {
                self.word_ahead(length).is_some_and(|word| KEYWORDS_IN_NAMES.contains(&word))
                    && self.word_ahead(length + 1).is_some_and(|word| !RESERVED.contains(&word))
            }
            _ => false,
        }
    }

    /// Notes the names with signs that may start here: `a-b` and `a-b*c` for `a-b*c`.
    fn note_signed_names(&mut self, words: usize) {
        let mut length = words;
        while length < SIGNED_TOKENS_MAX && self.may_go_on(length) {
            length += 1 + self.words_of_name(length + 1);
            self.signed_names.insert(self.written(0, length).into());
        }
    }

    /// The texts of `count` tokens. Where the source has blanks between them, there is one blank.
    pub(super) fn written(&self, ahead: usize, count: usize) -> String {
        let mut name = String::new();
        let mut end_before = self.token_ahead(ahead).start;
        for at in ahead..ahead + count {
            let token = self.token_ahead(at);
            if end_before < token.start {
                name.push(' ');
            }
            name.push_str(&self.source[token.start..token.end]);
            end_before = token.end;
        }
        name
    }

    /// The texts of `count` tokens with single blanks between them.
    pub(super) fn joined(&self, ahead: usize, count: usize) -> String {
        let texts = (ahead..ahead + count).map(|at| {
            let token = self.token_ahead(at);
            &self.source[token.start..token.end]
        });
        texts.collect::<Vec<_>>().join(" ")
    }

    /// Reads a name of plain words. It takes as many words as there are.
    pub(super) fn feel_read_name(&mut self) -> Parsed<Arc<str>> {
        let words = self.words_of_name(0);
        self.check_words(words)?;
        self.note_signed_names(words);
        let name: Arc<str> = self.written(0, words).into();
        (0..words).for_each(|_| self.advance());
        Ok(name)
    }

    /// Takes a name as [`Self::spelled_name`] finds it.
    pub(super) fn take_spelled_name(&mut self) -> Option<Arc<str>> {
        let (name, tokens) = self.spelled_name()?;
        (0..tokens).for_each(|_| self.advance());
        Some(name)
    }

    /// The longest known name with signs or keywords that stands here, such as `a-b` or `days in
    /// month`, and how many tokens it has. Either the expression defines it or the caller knows it.
    pub(super) fn spelled_name(&self) -> Option<(Arc<str>, usize)> {
        let token = self.token_ahead(0);
        let known = self.known.names_from(&self.source[token.start..token.end]);
        let found = self
            .bound
            .iter()
            .chain(&self.entries)
            .chain(known)
            .filter(|name| !name.tokens.is_empty() && self.stands_here(name))
            .max_by_key(|name| name.tokens.len())?;
        Some((found.name.clone(), found.tokens.len()))
    }

    /// Whether the tokens of the name come next.
    pub(super) fn stands_here(&self, name: &Spelled) -> bool {
        name.tokens.iter().enumerate().all(|(at, text)| {
            let token = self.token_ahead(at);
            self.source[token.start..token.end] == **text
        })
    }

    /// Refuses words that look like a misspelt operator. Otherwise they would become a name without
    /// notice.
    fn check_words(&self, words: usize) -> Parsed<()> {
        for ahead in 0..words {
            let token = self.token_ahead(ahead);
            let word = &self.source[token.start..token.end];
            let lower = word.to_lowercase();
            let other_case = word != lower && RESERVED.contains(&lower.as_str());
            let negates = word == "not"
                && (ahead == 0 || matches!(self.word_ahead(words), Some("in" | "between")));
            if words > 1 && (other_case || negates) {
                let hint = match word {
                    "not" => "use not(x), or not(x in y)".to_string(),
                    _ => format!("write `{lower}`; put a name with this word in backticks"),
                };
                let message = format!("`{}` cannot be part of a name", shorten(word));
                return Err(self.error_at(token.start, message).hint(hint));
            }
        }
        Ok(())
    }

    /// The name behind a point.
    pub(super) fn feel_property(&mut self) -> Parsed<Arc<str>> {
        match self.kind() {
            TokenKind::Word => {
                if let Some(name) = self.take_spelled_name() {
                    return Ok(name);
                }
                let words = self.words_of_name(0);
                self.note_signed_names(words);
                let name = self.written(0, words).into();
                (0..words).for_each(|_| self.advance());
                Ok(name)
            }
            _ => self.expect_name(&[]),
        }
    }

    /// A name that is defined here. It ends where `ends` says so. Several blanks become one.
    pub(super) fn feel_declared_name(&mut self, ends: impl Fn(&Self) -> bool) -> Parsed<Arc<str>> {
        if !matches!(self.kind(), TokenKind::Word) {
            return self.expect_name(RESERVED);
        }
        let mut length = 0;
        while !ends(self) {
            let fits = match self.kind() {
                TokenKind::Word | TokenKind::Number(_) => true,
                TokenKind::Symbol(sign) => lex::SIGNS_OF_NAMES.contains(sign),
                TokenKind::Text(_) | TokenKind::QuotedName(_) | TokenKind::End => false,
            };
            if !fits {
                return Err(self.unexpected("a name"));
            }
            length += 1;
            self.advance();
        }
        if length == 0 {
            return Err(self.unexpected("a name"));
        }
        let end = self.position;
        self.position = end - length;
        let name = self.written(0, length).into();
        self.position = end;
        Ok(name)
    }
}
