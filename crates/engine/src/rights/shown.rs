//! Sets of variables and columns: what a form shows, or lets its holder write.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, FieldAccess, Fields};
use expr::Value;
use serde::{Deserialize, Serialize};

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
        let inherited = |path: &str| path.split_once('.').map_or(others, |(name, _)| has(name));
        Self { others, named: names.filter(|it| has(it) != inherited(it)).cloned().collect() }
    }

    /// True for a variable of the set, or an entry of one such as `supplier.name` or `items.price`.
    #[must_use]
    pub fn has(&self, path: &str) -> bool {
        let inherited = path.split_once('.').map_or(self.others, |(name, _)| self.has(name));
        inherited != self.named.contains(path)
    }

    /// The columns of a variable of the set that are not in the set.
    pub fn left_out<'s>(&'s self, name: &'s str) -> impl Iterator<Item = &'s str> {
        self.named.iter().filter_map(move |it| it.strip_prefix(name)?.strip_prefix('.'))
    }

    /// True for a variable that is in the set with all its columns.
    #[must_use]
    pub fn has_whole(&self, name: &str) -> bool {
        self.has(name) && self.left_out(name).next().is_none()
    }

    /// The part of a variable that is in the set. None if no part is.
    #[must_use]
    pub fn part_of(&self, name: &str, value: &Value) -> Option<Value> {
        let mut part = self.has(name).then(|| value.clone())?;
        for column in self.left_out(name) {
            let Value::List(rows) = &mut part else { break };
            for row in Arc::make_mut(rows).iter_mut() {
                if let Value::Context(cells) = row {
                    Arc::make_mut(cells).remove(column);
                }
            }
        }
        Some(part)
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
