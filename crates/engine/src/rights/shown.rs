//! Sets of variables and columns: what a form shows, or lets its holder write.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, FieldAccess, Fields};
use expr::Value;
use serde::{Deserialize, Serialize};

use crate::command::Variables;
use crate::data::form::fields_of;
use crate::model::Model;

/// A set of variables and columns of tables: all but some, or only some.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Shown {
    others: bool,
    /// The variables for which the opposite of `others` holds, and the columns that differ from their table.
    named: BTreeSet<String>,
}

impl Shown {
    /// Every variable.
    pub const ALL: Self = Self { others: true, named: BTreeSet::new() };

    /// What a form shows.
    #[must_use]
    pub fn by(form: &Fields) -> Self {
        Self::those(form, |it| it != FieldAccess::Hidden)
    }

    /// The variables that a form lets its holder write.
    #[must_use]
    pub fn writable(form: &Fields) -> Self {
        Self::those(form, FieldAccess::may_write)
    }

    /// What every form of a process allows.
    #[must_use]
    pub fn in_all_forms(model: &Model, allows: fn(&Fields) -> Self) -> Self {
        let nodes = (0..model.definition().elements.len() as u32).map(ElementIndex);
        nodes.fold(Self::ALL, |all, it| all.and(&allows(fields_of(model, it))))
    }

    pub(super) fn all_but(named: BTreeSet<String>) -> Self {
        Self { others: true, named }
    }

    fn those(form: &Fields, counts: fn(FieldAccess) -> bool) -> Self {
        Self::of(counts(form.others), form.named.keys(), |name| counts(form.access(name)))
    }

    /// The set that agrees with `has` for these names.
    fn of<'n>(
        others: bool,
        names: impl Iterator<Item = &'n String>,
        has: impl Fn(&str) -> bool,
    ) -> Self {
        let inherited = |path: &str| path.rsplit_once('.').map_or(others, |(name, _)| has(name));
        Self { others, named: names.filter(|it| has(it) != inherited(it)).cloned().collect() }
    }

    /// True for a variable of the set, or an entry of one such as `supplier.name` or `items.price`.
    #[must_use]
    pub fn has(&self, path: &str) -> bool {
        let inherited = path.rsplit_once('.').map_or(self.others, |(name, _)| self.has(name));
        inherited != self.named.contains(path)
    }

    /// True if the set has some members or columns of a path, and lacks others.
    #[must_use]
    pub fn splits(&self, path: &str) -> bool {
        self.named.iter().any(|it| it.strip_prefix(path).is_some_and(|it| it.starts_with('.')))
    }

    /// True for a variable that is in the set with all its members and columns.
    #[must_use]
    pub fn has_whole(&self, name: &str) -> bool {
        self.has(name) && !self.splits(name)
    }

    /// The part of a variable, or of the value at a path, that is in the set. None if no part is.
    #[must_use]
    pub fn part_of(&self, path: &str, value: &Value) -> Option<Value> {
        match value {
            Value::Context(members) if self.splits(path) => {
                let part = |(name, it): (&Arc<str>, &Value)| {
                    Some((name.clone(), self.part_of(&format!("{path}.{name}"), it)?))
                };
                let parts: Variables = members.iter().filter_map(part).collect();
                (self.has(path) || !parts.is_empty()).then(|| Value::Context(Arc::new(parts)))
            }
            Value::List(rows) if self.splits(path) && self.has(path) => Some(Value::List(
                Arc::new(rows.iter().filter_map(|it| self.part_of(path, it)).collect()),
            )),
            _ => self.has(path).then(|| value.clone()),
        }
    }

    fn combined(&self, other: &Self, rule: fn(bool, bool) -> bool) -> Self {
        let has = |name: &str| rule(self.has(name), other.has(name));
        Self::of(rule(self.others, other.others), self.named.union(&other.named), has)
    }

    /// What is in one of the two.
    #[must_use]
    pub fn or(&self, other: &Self) -> Self {
        self.combined(other, |one, other| one || other)
    }

    /// What is in both.
    #[must_use]
    pub fn and(&self, other: &Self) -> Self {
        self.combined(other, |one, other| one && other)
    }
}
