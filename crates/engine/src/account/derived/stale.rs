//! The variables whose values are stale at one place of a way, each with what it came from.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use expr::Value;

use crate::command::Variables;
use crate::instance::{Instance, stands_for};
use crate::key::LocalId;

/// The time of a copy that no write replaces.
const OUTLASTS: u64 = u64::MAX - 1;

/// A value that rests on the old value of a variable.
#[derive(Debug, Clone)]
pub(super) struct Stale {
    /// The variables that have changed, each with whether that was in a new submit.
    pub(super) sources: BTreeMap<Arc<str>, bool>,
    /// The variables between those and this value, with its own.
    pub(super) through: BTreeSet<Arc<str>>,
    /// The number of the first step that has to be done again.
    pub(super) first: usize,
    /// The revision at which it was made. Zero for a variable that has changed itself, or was handed in.
    since: u64,
    /// What it would be now. None if nobody knows.
    value: Option<Value>,
    /// False if only a worker or the like may have made it of the sources. Those see all variables, so nobody knows.
    pub(super) is_by_file: bool,
}

impl Stale {
    pub(super) fn is_known(&self) -> bool {
        self.value.is_some()
    }

    /// The variable that a step has made of it at a revision. Nothing that is made of an unknown value is known.
    pub(super) fn makes(&self, name: &Arc<str>, value: Option<Value>, since: u64) -> Made {
        let mut made = Self { value: value.filter(|_| self.is_known()), since, ..self.clone() };
        made.through.insert(name.clone());
        (name.clone(), Some(made))
    }

    /// The same cause, for something that can't be computed again.
    pub(super) fn unknown(&self) -> Self {
        Self { value: None, ..self.clone() }
    }

    /// An activity that is over has got it as a copy. If others have changed a source since that `began`, the process
    /// has their value, whatever was written to the copy.
    pub(super) fn outlast(&mut self, state: &Instance, began: u64) {
        if self.sources.keys().any(|it| state.changed_at(it) > began) {
            self.since = OUTLASTS;
        }
    }

    /// The variable that a worker or the like may have made of it at a revision.
    pub(super) fn may_make(&self, name: &Arc<str>, since: u64) -> Made {
        Self { is_by_file: false, ..self.clone() }.makes(name, None, since)
    }

    fn and(mut self, other: &Self) -> Self {
        for (name, is_by_submit) in &other.sources {
            *self.sources.entry(name.clone()).or_default() |= is_by_submit;
        }
        self.through.extend(other.through.iter().cloned());
        self.first = self.first.min(other.first);
        self.is_by_file |= other.is_by_file;
        self.value = self.value.filter(|_| other.is_known());
        self
    }
}

/// The stale values, by the names of their variables.
#[derive(Debug, Clone, Default)]
pub(super) struct Values(BTreeMap<Arc<str>, Stale>);

/// A variable that a step has set. None if its value is not stale.
pub(super) type Made = (Arc<str>, Option<Stale>);

impl Values {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.0.contains_key(name)
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.0.keys()
    }

    /// The variables that have changed themselves.
    pub(super) fn sources(&self) -> impl Iterator<Item = &Arc<str>> {
        self.0.iter().filter(|it| it.1.through.is_empty()).map(|it| it.0)
    }

    /// Those, and the copies that [`Stale::outlast`] what is written to them.
    pub(super) fn newest(&self) -> Self {
        let mut found = self.clone();
        found.0.retain(|_, it| it.through.is_empty() || it.since == OUTLASTS);
        found
    }

    /// The values that are known.
    pub(super) fn known(&self) -> Variables {
        self.0.iter().filter_map(|(name, it)| Some((name.clone(), it.value.clone()?))).collect()
    }

    /// Those that are unknown, or would not be what a branch has.
    pub(super) fn differing(
        &self,
        state: &Instance,
        branch: LocalId,
    ) -> impl Iterator<Item = (&Arc<str>, &Stale)> {
        self.0.iter().filter(move |(name, it)| {
            !it.is_known() || it.value.as_ref() != state.variable(branch, name)
        })
    }

    /// What these variables rest on together. None if none of them is stale.
    pub(super) fn cause<N: AsRef<str>>(&self, names: impl IntoIterator<Item = N>) -> Option<Stale> {
        let mut found = names.into_iter().filter_map(|name| self.0.get(name.as_ref()));
        let first = found.next()?.clone();
        Some(found.fold(first, Stale::and))
    }

    /// These variables as they are, so that [`Self::set`] can bring them back.
    pub(super) fn of<N: AsRef<str>>(&self, names: impl IntoIterator<Item = N>) -> Vec<Made> {
        let own = |name: N| (name.as_ref().into(), self.0.get(name.as_ref()).cloned());
        names.into_iter().map(own).collect()
    }

    pub(super) fn set(&mut self, made: impl IntoIterator<Item = Made>) {
        for (name, stale) in made {
            match stale {
                Some(stale) => self.0.insert(name, stale),
                None => self.0.remove(&name),
            };
        }
    }

    /// A step has read a variable that has this value now.
    pub(super) fn add_source(&mut self, name: Arc<str>, by_submit: bool, first: usize, now: Value) {
        let (sources, through) = (BTreeMap::from([(name.clone(), by_submit)]), BTreeSet::new());
        let source =
            Stale { sources, through, first, since: 0, value: Some(now), is_by_file: true };
        self.0.entry(name).or_insert(source);
    }

    /// Forgets a value that would hide a change since a revision: it was made later in another branch, or it only may
    /// have been made by a worker.
    pub(super) fn make_way(&mut self, name: &str, than: u64) {
        if self
            .0
            .get(name)
            .is_some_and(|it| !it.is_by_file || (than < it.since && it.since < OUTLASTS))
        {
            self.0.remove(name);
        }
    }

    /// Forgets the values that somebody has replaced before a revision, unless they have come back since.
    pub(super) fn forget_replaced(&mut self, state: &Instance, before: u64) {
        self.0.retain(|name, it| {
            let has_come_back = || {
                let changes = state.account().changes_since(it.since);
                let first = changes.flat_map(|it| &it.before).find(|it| it.0 == *name);
                let now = state.variable(Instance::ROOT_BRANCH, name);
                first.and_then(|it| it.1.as_ref()).zip(now).is_some_and(|it| stands_for(it.0, it.1))
            };
            !state.account().was_changed(name, it.since, before) || has_come_back()
        });
    }

    /// Those that the instance of a call gets.
    pub(super) fn handed_in(mut self, names: &[String], caller: &Instance, began: u64) -> Self {
        self.0.retain(|name, _| names.iter().any(|it| **it == **name));
        for it in self.0.values_mut() {
            it.since = 0;
            it.outlast(caller, began);
        }
        self
    }

    /// Those that a called instance has made, as its caller gets them at a revision.
    pub(super) fn handed_back(&self, at: u64) -> Vec<Made> {
        let made = self.0.iter().filter(|it| ![0, OUTLASTS].contains(&it.1.since));
        made.map(|(name, it)| it.makes(name, it.value.clone(), at)).collect()
    }
}
