//! Which events start instances: those of the newest version of every definition.
//!
//! A cache of the definitions' rows. After a deployment, its versions are read.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::DefinitionRow;
use engine::mailbox::StartRow;

use crate::ports::{Store, StoreError};

/// Rows read at a time.
const PAGE: usize = 256;

/// Something that can be started: definition key, newest version, start event.
pub(crate) type StartOf = (Arc<str>, u32, String);

/// Start events of the newest versions.
#[derive(Default)]
pub(crate) struct Starts {
    messages: BTreeMap<String, Vec<StartOf>>,
    signals: BTreeMap<String, Vec<StartOf>>,
    /// Newest version of every definition, and whether timers start it.
    newest: BTreeMap<Arc<str>, (u32, bool)>,
    /// Versions that were proposed, and were not found yet.
    expected: BTreeMap<String, u32>,
}

impl Starts {
    /// Reads the newest versions.
    pub(crate) fn load(&mut self, store: &dyn Store) -> Result<(), StoreError> {
        let mut after: Option<String> = None;
        loop {
            let page = store.newest(after.as_deref(), PAGE)?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.key.clone());
            page.into_iter().for_each(|row| self.put(row));
        }
    }

    /// Notes versions that [`Starts::follow`] has to look for.
    pub(crate) fn expect(&mut self, versions: Vec<(String, u32)>) {
        self.expected.extend(versions);
    }

    /// Reads the expected versions that are stored by now. True if there was one.
    pub(crate) fn follow(&mut self, store: &dyn Store) -> Result<bool, StoreError> {
        let count = self.expected.len();
        for (key, version) in self.expected.clone() {
            if let Some(row) = store.versions(&key, 1)?.pop() {
                if row.version >= version {
                    self.expected.remove(&key);
                }
                self.put(row);
            }
        }
        Ok(self.expected.len() < count)
    }

    /// Puts a version in the place of an older one. The events of a name stay in the order of the store.
    fn put(&mut self, row: DefinitionRow) {
        let key: Arc<str> = row.key.into();
        if let Some((older, _)) = self.newest.get(&key) {
            if *older >= row.version {
                return;
            }
            for by_name in [&mut self.messages, &mut self.signals] {
                by_name.retain(|_, all| {
                    all.retain(|it| it.0 != key);
                    !all.is_empty()
                });
            }
        }
        let timers = row.starts.iter().any(|it| matches!(it, StartRow::Timer { .. }));
        self.newest.insert(key.clone(), (row.version, timers));
        for start in row.starts {
            let (by_name, element, name) = match start {
                StartRow::Message { element, name } => (&mut self.messages, element, name),
                StartRow::Signal { element, name } => (&mut self.signals, element, name),
                StartRow::Timer { .. } => continue,
            };
            let all = by_name.entry(name).or_default();
            let at = all.partition_point(|it| (it.0.len(), &it.0) <= (key.len(), &key));
            all.insert(at, (key.clone(), row.version, element));
        }
    }

    /// What a message with this name starts. For each definition this is one event, the first in
    /// its file.
    pub(crate) fn of_message(&self, name: &str) -> Vec<StartOf> {
        let mut found = self.messages.get(name).cloned().unwrap_or_default();
        found.dedup_by(|later, first| later.0 == first.0);
        found
    }

    /// What a signal with this name starts. For each definition this is one event, the first in its
    /// file.
    pub(crate) fn of_signal(&self, name: &str) -> Vec<StartOf> {
        let mut found = self.signals.get(name).cloned().unwrap_or_default();
        found.dedup_by(|later, first| later.0 == first.0);
        found
    }

    /// Newest version of every definition, and whether timers start it.
    pub(crate) fn newest(&self) -> &BTreeMap<Arc<str>, (u32, bool)> {
        &self.newest
    }
}
