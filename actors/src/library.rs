//! The deployed definitions, as a step sees them: the engine's library on top of the store.
//!
//! It only reads. If a read fails, the step must not be used; [`Deployed::outcome`] says so.

use std::cell::{OnceCell, RefCell};
use std::collections::VecDeque;
use std::sync::Arc;

use engine::{
    DefinitionRef, DefinitionRow, DeployedDecision, Directory, Instance, Key, Library, Pick,
};

use crate::failure;
use crate::models::Models;
use crate::ports::{Outside, Ports, Store, StoreError};
use crate::request::Failure;
use crate::unstored::{UNSTORED_VERSION, Unstored, is_picked};

/// A step reads all callers of its instance several times, and the store may have to replay each.
const INSTANCES_KEPT: usize = 64;

/// The library for one step, or for one question about an instance.
pub struct Deployed<'a> {
    store: &'a dyn Store,
    models: &'a Models,
    outside: Option<&'a dyn Outside>,
    unstored: Option<&'a Unstored>,
    /// Read once, so that all rules of a step see the same people.
    directory: OnceCell<Arc<Directory>>,
    /// The versions that were picked. A step asks for those of its calls many times.
    picked: RefCell<Vec<(String, Pick, Option<u32>)>>,
    /// The instances that were read last, newest first.
    instances: RefCell<VecDeque<Instance>>,
    failed: RefCell<Option<Failure>>,
}

impl<'a> Deployed<'a> {
    /// The library of a partition.
    #[must_use]
    pub fn new(store: &'a dyn Store, models: &'a Models) -> Self {
        let (directory, picked, instances, failed) = Default::default();
        Self { store, models, outside: None, unstored: None, directory, picked, instances, failed }
    }

    /// The library as it would be if these files had just been deployed.
    #[must_use]
    pub fn with(self, files: &'a Unstored) -> Self {
        Self { unstored: Some(files), ..self }
    }

    /// The library for a step, which also knows the endpoints.
    pub(crate) fn of(ports: &'a Ports) -> Self {
        Self::new(ports.store.as_ref(), &ports.models).beside(ports.outside.as_ref())
    }

    /// Whether all reads succeeded.
    ///
    /// # Errors
    /// The failure of a read. What was decided then must not be used.
    pub fn outcome(self) -> Result<(), Failure> {
        self.failed.into_inner().map_or(Ok(()), Err)
    }

    /// The library that also knows the endpoints of a node.
    #[must_use]
    pub fn beside(self, outside: &'a dyn Outside) -> Self {
        Self { outside: Some(outside), ..self }
    }

    pub(crate) fn parts(&self) -> (&'a dyn Store, &'a Models) {
        (self.store, self.models)
    }

    /// A stored version.
    pub(crate) fn row(&self, key: &str, version: u32) -> Option<DefinitionRow> {
        self.read(self.store.definition(key, version))?
    }

    /// The version of the definition `key` that `pick` selects.
    fn pick(&self, key: &str, pick: &Pick) -> Option<u32> {
        let mut picked = self.picked.borrow_mut();
        if let Some(known) = picked.iter().find(|it| it.0 == key && it.1 == *pick) {
            return known.2;
        }
        let version = self.read(self.find(key, pick))?;
        picked.push((key.to_owned(), pick.clone(), version));
        version
    }

    /// The result of a read. A failure is kept for [`Deployed::outcome`].
    fn read<T>(&self, found: Result<T, StoreError>) -> Option<T> {
        found.map_err(|error| self.failed.replace(Some(failure::unreadable(error)))).ok()
    }

    fn find(&self, key: &str, pick: &Pick) -> Result<Option<u32>, StoreError> {
        let store = self.store;
        let newest_where = |is: &dyn Fn(&DefinitionRow) -> bool| {
            let versions = store.versions(key, self.models.versions_max)?;
            Ok(versions.into_iter().find(|row| is(row)).map(|row| row.version))
        };
        match pick {
            Pick::Latest => store.latest(key),
            Pick::Version(version) => Ok(store.definition(key, *version)?.map(|row| row.version)),
            Pick::Tag(tag) => newest_where(&|row| row.version_tag.as_ref() == Some(tag)),
            Pick::DeployedWith(it) if it.version == UNSTORED_VERSION => store.latest(key),
            Pick::DeployedWith(definition) => {
                match store.definition(&definition.key, definition.version)? {
                    Some(with) => newest_where(&|row| row.deployed_at <= with.deployed_at),
                    None => Ok(None),
                }
            }
        }
    }
}

impl Library for Deployed<'_> {
    fn definition(&self, key: &str, pick: &Pick) -> Option<u32> {
        match self.unstored.and_then(|files| files.process(key)) {
            Some(own) if is_picked(pick, own.definition().version_tag.as_ref()) => {
                Some(UNSTORED_VERSION)
            }
            _ => self.pick(key, pick),
        }
    }

    fn decision(&self, id: &str, pick: &Pick) -> Option<DeployedDecision> {
        if let Some(own) = self.unstored.and_then(|files| files.decision(id))
            && is_picked(pick, None)
        {
            return Some(DeployedDecision { version: UNSTORED_VERSION, model: own.clone() });
        }
        let key = crate::decisions::key_of(id);
        let version = self.pick(&key, pick)?;
        let definition = DefinitionRef { key: key.into(), version };
        match self.models.decision(self.store, &definition) {
            Ok(model) => Some(DeployedDecision { version, model }),
            Err(failure) => {
                self.failed.replace(Some(failure));
                None
            }
        }
    }

    fn model(&self, definition: &DefinitionRef) -> Option<Arc<engine::Model>> {
        if let Some(files) = self.unstored.filter(|_| definition.version == UNSTORED_VERSION) {
            return files.process(&definition.key).cloned();
        }
        self.models
            .get(self.store, definition)
            .map_err(|failure| self.failed.replace(Some(failure)))
            .ok()
    }

    fn instance(&self, key: Key) -> Option<Instance> {
        let mut kept = self.instances.borrow_mut();
        if let Some(found) = kept.iter().find(|it| it.key() == key) {
            return Some(found.clone());
        }
        let found = self.read(self.store.instance(key))??;
        kept.truncate(INSTANCES_KEPT - 1);
        kept.push_front(found.clone());
        Some(found)
    }

    fn level(&self) -> u32 {
        self.read(self.store.level()).unwrap_or_default()
    }

    fn channels(&self) -> Vec<(String, &'static str)> {
        self.outside.map(Outside::channels).unwrap_or_default()
    }

    fn tenant(&self) -> Option<&str> {
        self.outside?.tenant()
    }

    fn leaves_to_workers(&self, job_type: &str) -> bool {
        self.outside.is_some_and(|it| it.leaves_to_workers(job_type))
    }

    fn has_endpoint(&self, name: &str) -> bool {
        self.outside.is_some_and(|it| it.endpoints().contains_key(name))
    }

    fn directory(&self) -> Arc<Directory> {
        self.directory.get_or_init(|| self.read(self.store.directory()).unwrap_or_default()).clone()
    }
}
