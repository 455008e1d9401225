//! The names of types in FEEL: `number`, `list<string>`, `context<a: number>`.

use std::sync::Arc;

use crate::error::Parsed;
use crate::types::{self, FunctionType, Type};

use super::Parser;
use super::lex::TokenKind;

impl Parser<'_> {
    /// A type.
    pub(super) fn feel_type(&mut self) -> Parsed<Type> {
        self.nested(|parser| match parser.word_ahead(0) {
            Some("list") => {
                parser.advance();
                Ok(Type::List(Arc::new(parser.feel_inner_type()?.unwrap_or(Type::Any))))
            }
            Some("range") => {
                parser.advance();
                Ok(Type::Range(Arc::new(parser.feel_inner_type()?.unwrap_or(Type::Any))))
            }
            Some("context") => {
                parser.advance();
                parser.feel_context_type()
            }
            Some("function") => {
                parser.advance();
                parser.feel_function_type()
            }
            _ => parser.feel_plain_type(),
        })
    }

    /// A built-in type, or one that the caller knows. The longest name that fits is used.
    fn feel_plain_type(&mut self) -> Parsed<Type> {
        let token = self.token_ahead(0);
        let known = self.known.types_from(&self.source[token.start..token.end]);
        let own = known.iter().filter(|name| self.stands_here(name));
        if let Some(own) = own.max_by_key(|name| name.tokens.len())
            && let Some(kind) = self.known.type_of(&own.name)
        {
            own.tokens.iter().for_each(|_| self.advance());
            return Ok(Type::clone(kind));
        }
        let found = types::PLAIN.iter().find(|(name, _)| {
            name.split(' ').enumerate().all(|(at, word)| self.word_ahead(at) == Some(word))
        });
        let Some((name, kind)) = found else {
            let types = "Any, boolean, number, string, list, context, date, time, date and time, \
                         days and time duration, years and months duration, range or function";
            return Err(self.unexpected(&format!("a type: {types}")));
        };
        name.split(' ').for_each(|_| self.advance());
        Ok(kind.clone())
    }

    /// `<number>`, if it is there.
    fn feel_inner_type(&mut self) -> Parsed<Option<Type>> {
        if !self.take_symbol("<") {
            return Ok(None);
        }
        let inner = self.feel_type()?;
        self.expect_symbol(">")?;
        Ok(Some(inner))
    }

    /// `<a: number, b: string>`, if it is there.
    fn feel_context_type(&mut self) -> Parsed<Type> {
        let mut entries: Vec<(Arc<str>, Type)> = Vec::new();
        if self.take_symbol("<") {
            loop {
                let name = match self.kind() {
                    TokenKind::Text(text) => {
                        let name = Arc::from(text.as_str());
                        self.advance();
                        name
                    }
                    _ => self.feel_declared_name(|parser| parser.at_symbol(":"))?,
                };
                self.expect_symbol(":")?;
                entries.push((name, self.feel_type()?));
                if !self.take_symbol(",") {
                    break;
                }
            }
            self.expect_symbol(">")?;
        }
        Ok(Type::Context(entries.into()))
    }

    /// `<number, string> -> number`, if it is there.
    fn feel_function_type(&mut self) -> Parsed<Type> {
        if !self.take_symbol("<") {
            return Ok(Type::Function(Arc::new(FunctionType { parameters: None, result: None })));
        }
        let mut parameters = Vec::new();
        while !self.at_symbol(">") {
            if !parameters.is_empty() {
                self.expect_symbol(",")?;
            }
            parameters.push(self.feel_type()?);
        }
        self.expect_symbol(">")?;
        self.expect_symbol("->")?;
        let result = Some(self.feel_type()?);
        Ok(Type::Function(Arc::new(FunctionType { parameters: Some(parameters.into()), result })))
    }
}
