//! The variables whose values are stale at one place of a way, each with what it came from.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::Value;

use crate::command::Variables;
use crate::instance::Instance;
use crate::key::LocalId;

/// A value that rests on the old value of a variable.
#[derive(Debug, Clone)]
pub(super) struct Stale {
    /// The variables that have changed, each with whether that was in a new submit.
    sources: BTreeMap<Arc<str>, bool>,
    /// The number of the first step that has read an old value.
    first: usize,
    /// The revision at which it was made. Zero for a variable that has changed itself, or was handed in.
    since: u64,
    /// What it would be now. None if nobody knows.
    value: Option<Value>,
}

impl Stale {
    pub(super) fn sources(&self) -> impl Iterator<Item = (&Arc<str>, bool)> {
        self.sources.iter().map(|(name, is_by_submit)| (name, *is_by_submit))
    }

    pub(super) fn first(&self) -> usize {
        self.first
    }

    pub(super) fn is_known(&self) -> bool {
        self.value.is_some()
    }

    /// What a step has made of it at a revision. Nothing that is made of an unknown value is known.
    pub(super) fn with(self, value: Option<Value>, since: u64) -> Self {
        Self { value: self.value.and(value), since, ..self }
    }

    fn and(mut self, other: &Self) -> Self {
        for (name, is_by_submit) in other.sources() {
            *self.sources.entry(name.clone()).or_default() |= is_by_submit;
        }
        self.first = self.first.min(other.first);
        self.value = self.value.filter(|_| other.is_known());
        self
    }
}

/// The stale values, by the names of their variables.
#[derive(Debug, Clone, Default)]
pub(super) struct Values {
    made: BTreeMap<Arc<str>, Stale>,
    /// Variables that would have been made on another way. They stay unknown, whichever step makes them.
    in_doubt: BTreeMap<Arc<str>, Stale>,
}

/// A variable that a step has set. None if its value is not stale.
pub(super) type Made = (Arc<str>, Option<Stale>);

impl Values {
    pub(super) fn is_empty(&self) -> bool {
        self.made.is_empty() && self.in_doubt.is_empty()
    }

    fn get(&self, name: &str) -> Option<&Stale> {
        self.in_doubt.get(name).or_else(|| self.made.get(name))
    }

    fn all(&self) -> impl Iterator<Item = (&Arc<str>, &Stale)> {
        self.made.iter().filter(|it| !self.in_doubt.contains_key(it.0)).chain(&self.in_doubt)
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.get(name).is_some()
    }

    pub(super) fn names(&self) -> impl Iterator<Item = &Arc<str>> {
        self.all().map(|it| it.0)
    }

    /// The variables that have changed themselves.
    pub(super) fn sources(&self) -> impl Iterator<Item = &Arc<str>> {
        self.all()
            .filter(|(name, it)| it.since == 0 && it.sources.contains_key(*name))
            .map(|it| it.0)
    }

    /// The values that are known.
    pub(super) fn known(&self) -> Variables {
        self.all().filter_map(|(name, it)| Some((name.clone(), it.value.clone()?))).collect()
    }

    /// Those that are unknown, or would not be what a branch has.
    pub(super) fn differing(
        &self,
        state: &Instance,
        branch: LocalId,
    ) -> impl Iterator<Item = (&Arc<str>, &Stale)> {
        self.all().filter(move |(name, it)| {
            !it.is_known() || it.value.as_ref() != state.variable(branch, name)
        })
    }

    /// What these variables rest on together. None if none of them is stale.
    pub(super) fn cause<N: AsRef<str>>(&self, names: impl IntoIterator<Item = N>) -> Option<Stale> {
        let mut found = names.into_iter().filter_map(|name| self.get(name.as_ref()));
        let first = found.next()?.clone();
        Some(found.fold(first, Stale::and))
    }

    /// These variables as they are, so that [`Self::set`] can bring them back.
    pub(super) fn of<'n>(&self, names: impl Iterator<Item = &'n String>) -> Vec<Made> {
        names.map(|name| (name.as_str().into(), self.made.get(name.as_str()).cloned())).collect()
    }

    pub(super) fn into_entries(self) -> impl Iterator<Item = Made> {
        self.made.into_iter().map(|(name, it)| (name, Some(it)))
    }

    pub(super) fn set(&mut self, made: impl IntoIterator<Item = Made>) {
        for (name, stale) in made {
            match stale {
                Some(stale) => self.made.insert(name, stale),
                None => self.made.remove(&name),
            };
        }
    }

    /// A step has read a variable that has this value now.
    pub(super) fn add_source(&mut self, name: Arc<str>, by_submit: bool, step: usize, now: Value) {
        let sources = BTreeMap::from([(name.clone(), by_submit)]);
        self.made.entry(name).or_insert(Stale { sources, first: step, since: 0, value: Some(now) });
    }

    /// Another way would have made a variable.
    pub(super) fn doubt(&mut self, name: Arc<str>, cause: Stale) {
        if !cause.sources.contains_key(&name) {
            self.in_doubt.entry(name).or_insert(cause);
        }
    }

    /// Forgets the values that somebody has replaced before a revision.
    pub(super) fn forget_replaced(&mut self, state: &Instance, before: u64) {
        self.made.retain(|name, it| !state.account().was_changed(name, it.since, before));
    }

    /// Those that a called instance gets.
    pub(super) fn handed_in(&self, names: &[String]) -> Self {
        let given = self.all().filter(|it| names.iter().any(|name| **name == **it.0));
        let made = given.map(|(name, it)| (name.clone(), Stale { since: 0, ..it.clone() }));
        Self { made: made.collect(), ..Self::default() }
    }

    /// Those that a called instance has made, and all that it has, as its caller gets them at a revision.
    pub(super) fn handed_back(&self, at: u64) -> (Vec<Made>, Self) {
        let back =
            |(name, it): (&Arc<str>, &Stale)| (name.clone(), Stale { since: at, ..it.clone() });
        let made = self.all().filter(|it| it.1.since > 0).map(back).map(|it| (it.0, Some(it.1)));
        (made.collect(), Self { made: self.all().map(back).collect(), ..Self::default() })
    }
}
