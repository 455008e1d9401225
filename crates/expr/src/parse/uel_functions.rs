//! Calls of Flowable's functions on dates and collections in UEL, such as `date:now()`.

use crate::ast::{Node, NodeId};
use crate::builtins::flowable;
use crate::error::Parsed;

use super::Parser;
use super::lex::TokenKind;

impl Parser<'_> {
    /// The call that begins with `word`, which is already read. `None` if it is no such call.
    pub(super) fn uel_function(&mut self, word: &str, offset: usize) -> Parsed<Option<NodeId>> {
        let (name, tokens) = match self.word_ahead(1) {
            Some(name) if self.at_symbol(":") => (format!("{word}:{name}"), 2),
            _ => (word.to_owned(), 0),
        };
        let is_call = *self.kind_ahead(tokens) == TokenKind::Symbol("(");
        let Some(builtin) = flowable::find(&name).filter(|_| is_call) else { return Ok(None) };
        (0..tokens).for_each(|_| self.advance());
        let arguments = self.uel_arguments()?;
        if let Some(wanted) = builtin.refuses_count(arguments.len()) {
            let message = format!("`{name}` takes {wanted}, found {}", arguments.len());
            return Err(self.error_at(offset, message));
        }
        self.add(Node::Call { builtin, arguments: arguments.into() }, offset).map(Some)
    }
}
