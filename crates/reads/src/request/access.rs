//! What a person sees of an instance.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{FieldAccess, Fields};
use engine::LocalId;
use expr::Value;
use serde::{Deserialize, Serialize};

/// The names of the rows of holds begin with this.
pub const HOLDS: &str = "hold/";

/// It stands in the place of a text that may quote a hidden variable.
pub const HIDDEN: &str = "(only administrators see this text)";

/// A set of variables and columns of tables: all but some, or only some.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Shown {
    others: bool,
    /// The variables for which the opposite of `others` holds, and the columns that differ from their table.
    named: BTreeSet<String>,
}

impl Shown {
    pub const ALL: Self = Self { others: true, named: BTreeSet::new() };

    /// What a form shows.
    pub(crate) fn by(form: &Fields) -> Self {
        Self::those(form, |it| it != FieldAccess::Hidden)
    }

    /// The variables that a form lets its holder write.
    pub(crate) fn writable(form: &Fields) -> Self {
        Self::those(form, FieldAccess::may_write)
    }

    pub(crate) fn all_but(named: BTreeSet<String>) -> Self {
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
    pub fn has(&self, path: &str) -> bool {
        let inherited = path.split_once('.').map_or(self.others, |(name, _)| self.has(name));
        inherited != self.named.contains(path)
    }

    /// The columns of a variable of the set that are not in the set.
    pub fn left_out<'s>(&'s self, name: &'s str) -> impl Iterator<Item = &'s str> {
        self.named.iter().filter_map(move |it| it.strip_prefix(name)?.strip_prefix('.'))
    }

    /// True for a variable that is in the set with all its columns.
    pub fn has_whole(&self, name: &str) -> bool {
        self.has(name) && self.left_out(name).next().is_none()
    }

    /// The part of a variable that is in the set. None if no part is.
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

    pub fn or(&self, other: &Self) -> Self {
        self.combined(other, |one, other| one || other)
    }

    pub(crate) fn and(&self, other: &Self) -> Self {
        self.combined(other, |one, other| one && other)
    }
}

/// What one person has to do with one instance.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Sight {
    /// The key of its definition.
    pub definition: String,
    /// Its open work items and their tasks, each with what its form shows.
    pub forms: BTreeMap<LocalId, Shown>,
    /// True if the file names a group of the person as administrators.
    pub administers: bool,
    /// True if the person started it, has or had work in it, or got a copy.
    pub takes_part: bool,
    /// What no form hides, and what the forms of the person's work show.
    pub shown: Shown,
    /// The values that the initiator has written, as JSON.
    pub own: BTreeSet<(String, String)>,
    /// The tasks and work items, also past ones, whose form alone says what their holder may write.
    pub with_form: BTreeSet<LocalId>,
    /// What the person may write in any other: in a temporary step, or when they submit again.
    pub writes: Shown,
    /// What they may send back there without a change. A table has only the columns that they see.
    pub unchanged: engine::Variables,
    /// Who has started it.
    pub initiator: Option<String>,
    /// The variable in which its file keeps that name.
    pub initiator_variable: Option<String>,
}
