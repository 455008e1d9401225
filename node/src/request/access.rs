//! Queries about access, and what a person sees of an instance.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{FieldAccess, Fields};
use engine::LocalId;
use serde::{Deserialize, Serialize};

/// The names of the rows of holds begin with this.
pub(crate) const HOLDS: &str = "hold/";

/// It stands in the place of a text that may quote a hidden variable.
pub(crate) const HIDDEN: &str = "(only administrators see this text)";

/// A query about access.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum AccessQuery {
    /// A number that grows whenever credentials, roles or people change.
    Revision,
    /// Rows with a prefix: from a name on, and at most so many.
    Rows(String, String, usize),
    /// Entries of the audit: behind a number, and at most so many.
    Audit(u64, usize),
    /// The groups and roles that the directory gives a person.
    Groups(String),
    /// What an edit of the directory would change.
    Effect {
        /// Its people, with their groups and roles.
        groups: BTreeMap<String, BTreeSet<String>>,
        /// True if all others leave.
        replace: bool,
    },
}

/// A set of variables: all but some, or only some.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct Shown {
    others: bool,
    /// The names for which the opposite of `others` holds.
    named: BTreeSet<String>,
}

impl Shown {
    pub(crate) const ALL: Self = Self { others: true, named: BTreeSet::new() };

    /// What a form shows.
    pub(crate) fn by(form: &Fields) -> Self {
        Self::those(form, |it| it != FieldAccess::Hidden)
    }

    /// The variables that a form lets its holder write.
    pub(crate) fn writable(form: &Fields) -> Self {
        Self::those(form, |it| matches!(it, FieldAccess::Write | FieldAccess::Required))
    }

    pub(crate) fn all_but(named: BTreeSet<String>) -> Self {
        Self { others: true, named }
    }

    fn those(form: &Fields, counts: fn(FieldAccess) -> bool) -> Self {
        let others = counts(form.others);
        let named = form.named.iter().filter(|(_, it)| counts(**it) != others);
        Self { others, named: named.map(|(name, _)| name.clone()).collect() }
    }

    /// True for a variable of the set, or an entry of one such as `supplier.name`.
    pub(crate) fn has(&self, path: &str) -> bool {
        let is_named = self.named.contains(path)
            || path.split_once('.').is_some_and(|(name, _)| self.named.contains(name));
        self.others != is_named
    }

    fn combined(&self, other: &Self, rule: fn(bool, bool) -> bool) -> Self {
        let others = rule(self.others, other.others);
        let named =
            self.named.union(&other.named).filter(|it| rule(self.has(it), other.has(it)) != others);
        Self { others, named: named.cloned().collect() }
    }

    pub(crate) fn or(&self, other: &Self) -> Self {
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
    /// What they may send back there without a change.
    pub unchanged: engine::Variables,
    /// Who has started it.
    pub initiator: Option<String>,
    /// The variable in which its file keeps that name.
    pub initiator_variable: Option<String>,
}
