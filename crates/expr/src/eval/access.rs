//! Paths, indexes and filters of FEEL.

use std::sync::Arc;

use super::{Evaluator, Frame};
use crate::ast::{Node, NodeId};
use crate::decimal::Decimal;
use crate::error::Answer;
use crate::program::Language;
use crate::value::Value;
use crate::{builtins, feel_temporal, uel_operators as uel};

impl Evaluator<'_> {
    pub(super) fn path(&mut self, id: NodeId, name: &str) -> Answer<Value> {
        let base = self.eval(id)?;
        if self.language == Language::Uel {
            return uel::path(&base, name);
        }
        match &base {
            Value::Context(entries) => Ok(entries.get(name).cloned().unwrap_or_default()),
            Value::List(items) => {
                self.meter.charge(items.len())?;
                self.meter.list(items.iter().map(|item| part_of(item, name)).collect())
            }
            Value::String(text) if is_part_of_time(text, name) => {
                Err(self.cannot_use(&format!("`.{name}`"), &[(Some(id), &base)]))
            }
            other => Ok(part_of(other, name)),
        }
    }

    /// All entries called `name` in the value and in its parts. Nulls are left out. The result is
    /// always a list, which may be empty.
    pub(super) fn descendants(&mut self, base: NodeId, name: &str) -> Answer<Value> {
        let base = self.eval(base)?;
        let mut found = Vec::new();
        self.descend(&base, name, &mut found)?;
        self.meter.list(found)
    }

    /// Values nest no deeper than `VALUE_DEPTH_MAX`, so neither does this.
    fn descend(&mut self, value: &Value, name: &str, found: &mut Vec<Value>) -> Answer<()> {
        match value {
            Value::List(items) => {
                self.meter.charge(items.len())?;
                items.iter().try_for_each(|item| self.descend(item, name, found))
            }
            Value::Context(entries) => {
                self.meter.charge(entries.len())?;
                entries.iter().try_for_each(|(key, entry)| {
                    if **key == *name && *entry != Value::Null {
                        found.push(entry.clone());
                    }
                    self.descend(entry, name, found)
                })
            }
            _ => Ok(()),
        }
    }

    /// If the condition is a number, it is an index. Otherwise the result are the items for which
    /// it is true. The first item decides which of the two it is.
    pub(super) fn filter(&mut self, base: NodeId, condition: NodeId) -> Answer<Value> {
        let items = match self.eval(base)? {
            Value::List(items) => items,
            Value::Null => return Ok(Value::Null),
            single => Arc::new(vec![single]),
        };
        if let Node::Literal(Value::Number(position)) = self.program.node(condition) {
            self.meter.charge(1)?;
            return Ok(item_at(&items, *position));
        }
        if items.is_empty() {
            // This null only finds out whether the condition is an index.
            let is_strict = std::mem::take(&mut self.is_strict);
            let probed = self.with_item(Value::Null, condition);
            self.is_strict = is_strict;
            return Ok(match probed? {
                Value::Number(_) => Value::Null,
                _ => Value::List(items),
            });
        }
        let mut kept = Vec::new();
        for (at, item) in items.iter().enumerate() {
            match self.with_item(item.clone(), condition)? {
                Value::Number(position) if at == 0 => return Ok(item_at(&items, position)),
                value if self.truth(condition, &value) == Some(true) => kept.push(item.clone()),
                _ => {}
            }
        }
        self.meter.list(kept)
    }

    fn with_item(&mut self, item: Value, condition: NodeId) -> Answer<Value> {
        self.frames.push(Frame::Item(item));
        let result = self.eval(condition);
        self.frames.pop();
        result
    }
}

/// True if a text would have this property, had it been converted to a date, time or duration.
fn is_part_of_time(text: &str, name: &str) -> bool {
    const TIME_BYTES_MAX: usize = 80;
    let time = (text.len() <= TIME_BYTES_MAX).then(|| builtins::temporal_literal(text)).flatten();
    time.is_some_and(|time| feel_temporal::property(&time, name) != Value::Null)
}

/// The entry of a context, or a property of a range or temporal value.
fn part_of(value: &Value, name: &str) -> Value {
    match value {
        Value::Context(entries) => entries.get(name).cloned().unwrap_or_default(),
        other => feel_temporal::property(other, name),
    }
}

/// The item at a FEEL index: from 1 at the start, from -1 at the end.
fn item_at(items: &[Value], position: Decimal) -> Value {
    let found = match position.to_i64() {
        Some(position) if position > 0 => {
            usize::try_from(position - 1).ok().and_then(|at| items.get(at))
        }
        Some(position) if position < 0 => usize::try_from(position.unsigned_abs())
            .ok()
            .and_then(|back| items.len().checked_sub(back))
            .and_then(|at| items.get(at)),
        _ => None,
    };
    found.cloned().unwrap_or_default()
}
