//! The definitions and people that an import decides with. For a dry run, those of its file count as if
//! they were stored.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;
use std::sync::Arc;

use engine::{
    DefinitionRef, DeployedDecision, Digest, Directory, Key, Library, Limits, Millis, Model, Pick,
    RECORD_BYTES_MAX, Warning, stored_bytes,
};

use super::decide::{Parsed, decide};
use super::{ArrivingFamily, ArrivingFile, FamiliesAsk, FamilyArrival, OldVersion};
use crate::decisions;
use crate::library::Deployed;
use crate::request::Failure;
use crate::request::import::told;
use crate::unstored::Unstored;

/// The library of an import, and what else it decides with.
pub struct Surroundings<'a> {
    stored: Deployed<'a>,
    pub(super) asked: &'a FamiliesAsk,
    pub(super) now: Millis,
    pub(super) limits: &'a Limits,
    /// The files of a dry run.
    files: BTreeMap<Digest, ArrivingFile>,
    /// The forms among them, newest first.
    forms: Vec<(String, Vec<u8>)>,
    /// Those that were needed so far.
    compiled: RefCell<BTreeMap<Digest, Option<Rc<Unstored>>>>,
    /// The people of a dry run.
    directory: Option<Arc<Directory>>,
}

impl<'a> Surroundings<'a> {
    /// What is stored.
    #[must_use]
    pub fn new(
        stored: Deployed<'a>,
        asked: &'a FamiliesAsk,
        now: Millis,
        limits: &'a Limits,
    ) -> Self {
        let (files, forms, compiled, directory) = Default::default();
        Self { stored, asked, now, limits, files, forms, compiled, directory }
    }

    /// Says what would become of each family if these files and people had been imported.
    ///
    /// # Errors
    /// If the store can't be read.
    pub fn dry_run(
        mut self,
        files: Vec<ArrivingFile>,
        directory: Arc<Directory>,
    ) -> Result<Vec<FamilyArrival>, Failure> {
        let forms = files.iter().filter(|it| bpmn::FormFile::is_meant(&it.name, &it.content));
        self.forms = forms.rev().map(|it| (it.name.clone(), it.content.clone())).collect();
        self.files = files.into_iter().map(|it| (it.digest(), it)).collect();
        self.directory = Some(directory);
        let tried = |family| self.tried(family).unwrap_or_else(FamilyArrival::Refused);
        let all = self.asked.families.iter().map(tried).collect();
        self.outcome().map(|()| all)
    }

    fn tried(&self, family: &ArrivingFamily) -> Result<FamilyArrival, Warning> {
        let parsed = Parsed::of(family)?;
        let keys = match parsed.old_keys() {
            [] => (1..=parsed.key_count() as u64)
                .map(|it| Key::instance_of(self.asked.partition, it))
                .collect(),
            old => old.to_vec(),
        };
        let decided = decide(self, family, parsed, &keys)?;
        match stored_bytes(&decided.record) {
            bytes @ RECORD_BYTES_MAX.. => Err(super::too_large(bytes, RECORD_BYTES_MAX)),
            _ => Ok(FamilyArrival::Arrived { members: decided.members, notices: decided.notices }),
        }
    }

    /// Whether all reads succeeded.
    pub(super) fn outcome(self) -> Result<(), Failure> {
        self.stored.outcome()
    }

    /// The version here for an old one. A key that the import has no file for means the versions here.
    pub(super) fn version(&self, key: &str, old: u32) -> Result<u32, Warning> {
        let versions = &self.asked.versions;
        let here = match OldVersion::find(versions, key, old).map(|it| &it.here) {
            Some(Ok(here)) => Some(*here),
            Some(Err(why)) => {
                let message = format!(
                    "{key} version {old} can't be deployed: {why}; mend its file line, or deploy a \
                     mended file and choose it with --map"
                );
                return Err(told("DEFINITION_INVALID", message));
            }
            None => versions.iter().all(|it| it.key != key).then_some(old),
        };
        here.filter(|here| self.digest(key, *here).is_some()).ok_or_else(|| {
            let message = format!(
                "there is no file for {key} version {old}; put its line before the instances, or \
                 choose a deployed version with --map"
            );
            told("DEFINITION_NOT_FOUND", message)
        })
    }

    /// Digest of the file of a version here.
    pub(super) fn digest(&self, key: &str, here: u32) -> Option<Digest> {
        let stored = self.stored.row(key, here).map(|it| it.digest);
        stored.or_else(|| self.planned(key).find(|it| it.0 == here).map(|it| it.1))
    }

    /// The versions that the files of a dry run would get, oldest first.
    fn planned(&self, key: &str) -> impl Iterator<Item = (u32, Digest)> {
        let of_key = self.asked.versions.iter().filter(move |it| it.key == key);
        let all = of_key.filter_map(|it| Some((*it.here.as_ref().ok()?, it.digest?)));
        all.filter(|it| self.files.contains_key(&it.1))
    }

    fn compiled(&self, digest: Digest) -> Option<Rc<Unstored>> {
        let compile = || {
            let file = self.files.get(&digest)?;
            let mut own = vec![(file.name.clone(), file.content.clone())];
            let (store, models) = self.stored.parts();
            if !file.is_as_stored {
                own = models.linker(store, &self.forms).bundled(&own).ok()?;
            }
            models.unstored_with(own, file.has_free_words).ok().map(Rc::new)
        };
        self.compiled.borrow_mut().entry(digest).or_insert_with(compile).clone()
    }
}

impl Library for Surroundings<'_> {
    fn definition(&self, key: &str, pick: &Pick) -> Option<u32> {
        let stored = self.stored.definition(key, pick);
        let mut planned = self.planned(key).map(|it| it.0);
        match pick {
            Pick::Version(version) => stored.or_else(|| planned.find(|it| it == version)),
            Pick::Latest | Pick::DeployedWith(_) | Pick::Tag(_) => stored.or_else(|| planned.max()),
        }
    }

    fn decision(&self, id: &str, pick: &Pick) -> Option<DeployedDecision> {
        self.stored.decision(id, pick).or_else(|| {
            let (version, digest) = self.planned(&decisions::key_of(id)).max()?;
            Some(DeployedDecision { version, model: self.compiled(digest)?.decision(id)?.clone() })
        })
    }

    fn directory(&self) -> Arc<Directory> {
        self.directory.clone().unwrap_or_else(|| self.stored.directory())
    }

    fn model(&self, definition: &DefinitionRef) -> Option<Arc<Model>> {
        let DefinitionRef { key, version } = definition;
        match self.planned(key).find(|it| it.0 == *version) {
            Some((_, digest)) if self.stored.row(key, *version).is_none() => {
                self.compiled(digest)?.process(key).cloned()
            }
            _ => self.stored.model(definition),
        }
    }

    fn channels(&self) -> Vec<(String, &'static str)> {
        self.stored.channels()
    }

    fn level(&self) -> u32 {
        self.stored.level()
    }

    fn tenant(&self) -> Option<&str> {
        self.stored.tenant()
    }

    fn has_endpoint(&self, name: &str) -> bool {
        self.stored.has_endpoint(name)
    }
}
