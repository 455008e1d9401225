//! Compiled files. Each is compiled once, however many definitions it has.
//!
//! The number of entries is limited. An entry never gets old, because a digest always names the
//! same file. If somebody else is compiling a file, others that need it wait for that.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use engine::{DefinitionRef, Digest, Model};

use crate::decisions::{bundled, is_dmn};
use crate::failure;
use crate::forms::Linker;
use crate::options::Options;
use crate::ports::Store;
use crate::request::Failure;
use crate::unstored::Unstored;
use crate::words;

/// Compiled definitions and decisions.
pub struct Models {
    limits: engine::Limits,
    import: bpmn::Limits,
    decisions: dmn::Limits,
    /// When a definition is looked for without a version, this many versions are checked, newest
    /// first.
    pub(crate) versions_max: usize,
    processes: Files<Processes>,
    tables: Files<dmn::DecisionModel>,
}

/// The processes of a file by key. The text says why a process can't be compiled.
type Processes = BTreeMap<String, Result<Arc<Model>, String>>;

impl Models {
    /// An empty cache.
    #[must_use]
    pub fn new(options: &Options) -> Self {
        Self {
            limits: options.limits.clone(),
            import: options.import.clone(),
            decisions: options.decisions.clone(),
            versions_max: options.versions_max,
            processes: Files::new(options.models_max),
            tables: Files::new(options.models_max),
        }
    }

    /// The model of a stored definition.
    ///
    /// # Errors
    /// If the definition has not reached this partition yet, or can't be read.
    pub fn get(
        &self,
        store: &dyn Store,
        definition: &DefinitionRef,
    ) -> Result<Arc<Model>, Failure> {
        let file = self
            .processes
            .get(store, definition, |digest, file| self.compile(file, words::are_free(digest)))?;
        match file.get(definition.key.as_ref()) {
            Some(Ok(model)) => Ok(model.clone()),
            Some(Err(why)) => Err(refused(definition, why)),
            None => Err(fault(definition, "is not in its file")),
        }
    }

    /// What finds the forms that these files link.
    pub fn linker<'f>(
        &'f self,
        store: &'f dyn Store,
        files: &'f [(String, Vec<u8>)],
    ) -> Linker<'f> {
        Linker::new(store, (&self.import, self.versions_max), files)
    }

    /// Compiles files that have passed the deployment check, and are not stored.
    ///
    /// # Errors
    /// If one does not compile.
    pub fn unstored(&self, files: Vec<(String, Vec<u8>)>) -> Result<Unstored, Failure> {
        self.unstored_with(files, false)
    }

    /// The same for files that may be of release 0.1.0.
    pub(crate) fn unstored_with(
        &self,
        files: Vec<(String, Vec<u8>)>,
        has_free_words: bool,
    ) -> Result<Unstored, Failure> {
        let (mut all, invalid) = (Unstored::default(), |message| Failure::Invalid { message });
        for (name, file) in bundled(&self.decisions, files) {
            if bpmn::FormFile::is_meant(&name, &file) {
                continue;
            }
            if is_dmn(&name, &file) {
                let import =
                    dmn::import(&file, &self.decisions).map_err(|it| invalid(first(&it)))?;
                all.decisions.push(Arc::new(import.model));
                continue;
            }
            for (key, model) in self.compile(&file, has_free_words).map_err(invalid)?.0 {
                all.processes.insert(key, model.map_err(invalid)?);
            }
        }
        Ok(all)
    }

    /// The file of a stored decision. `definition` has the key under which the decision is stored.
    ///
    /// # Errors
    /// As [`Models::get`].
    pub fn decision(
        &self,
        store: &dyn Store,
        definition: &DefinitionRef,
    ) -> Result<Arc<dmn::DecisionModel>, Failure> {
        self.tables.get(store, definition, |_, file| {
            let import = dmn::import(file, &self.decisions).map_err(|found| first(&found))?;
            Ok((import.model, 1))
        })
    }

    fn compile(&self, file: &[u8], has_free_words: bool) -> Result<(Processes, usize), String> {
        let read = if has_free_words { bpmn::import_of_first_release } else { bpmn::import };
        let import = read(file, &self.import).map_err(|found| first(&found))?;
        let compiled = import.definitions.into_iter().map(|definition| {
            let key = definition.key.clone();
            let freed = |model: Model| if has_free_words { model.with_free_words() } else { model };
            let model =
                Model::new(definition, &self.limits).map(freed).map(Arc::new).map_err(|problems| {
                    problems.first().map(|problem| problem.message.clone()).unwrap_or_default()
                });
            (key, model)
        });
        let compiled: Processes = compiled.collect();
        let count = compiled.len();
        Ok((compiled, count))
    }
}

fn first(problems: &[impl ToString]) -> String {
    problems.first().map(ToString::to_string).unwrap_or_default()
}

/// The deployment accepted this file, so a failure is a fault of the program.
fn fault(definition: &DefinitionRef, what: &str) -> Failure {
    let DefinitionRef { key, version } = definition;
    Failure::Quarantined { message: format!("{key} version {version} {what}; report this") }
}

fn refused(definition: &DefinitionRef, why: &str) -> Failure {
    fault(definition, &format!("was accepted before and is refused now: {why}"))
}

/// Compiled files of one kind.
struct Files<T> {
    models_max: usize,
    cache: Mutex<Cache<T>>,
}

struct Cache<T> {
    uses: u64,
    /// The file of each version.
    versions: BTreeMap<DefinitionRef, Digest>,
    files: BTreeMap<Digest, Entry<T>>,
}

/// Empty until the file is compiled. Locked during that time.
type Compiled<T> = Arc<Mutex<Option<Arc<T>>>>;

struct Entry<T> {
    file: Compiled<T>,
    /// Number of models in the file.
    models: usize,
    used: u64,
}

impl<T> Files<T> {
    fn new(models_max: usize) -> Self {
        let cache = Cache { uses: 0, versions: BTreeMap::new(), files: BTreeMap::new() };
        Self { models_max, cache: Mutex::new(cache) }
    }

    /// The file of a version. `compile` returns it with the number of its models.
    fn get(
        &self,
        store: &dyn Store,
        definition: &DefinitionRef,
        compile: impl FnOnce(Digest, &[u8]) -> Result<(T, usize), String>,
    ) -> Result<Arc<T>, Failure> {
        let (digest, file) = self.entry(store, definition)?;
        let mut file = lock(&file);
        if let Some(compiled) = &*file {
            return Ok(compiled.clone());
        }
        let stored = store.file(digest).map_err(failure::unreadable)?;
        let stored = stored.ok_or_else(|| fault(definition, "has lost its file"))?;
        let (compiled, models) =
            compile(digest, &stored).map_err(|why| refused(definition, &why))?;
        let compiled = Arc::new(compiled);
        *file = Some(compiled.clone());
        drop(file);
        lock(&self.cache).weigh(digest, models, self.models_max);
        Ok(compiled)
    }

    fn entry(
        &self,
        store: &dyn Store,
        definition: &DefinitionRef,
    ) -> Result<(Digest, Compiled<T>), Failure> {
        let known = lock(&self.cache).versions.get(definition).copied();
        let digest = match known {
            Some(digest) => digest,
            None => {
                let DefinitionRef { key, version } = definition;
                let row = store.definition(key, *version).map_err(failure::unreadable)?;
                let row = row.ok_or_else(|| Failure::Unavailable {
                    message: format!("{key} version {version} has not reached this partition yet"),
                })?;
                row.digest
            }
        };
        Ok((digest, lock(&self.cache).touch(definition, digest)))
    }
}

impl<T> Cache<T> {
    fn touch(&mut self, definition: &DefinitionRef, digest: Digest) -> Compiled<T> {
        self.uses += 1;
        if !self.versions.contains_key(definition) {
            self.versions.insert(definition.clone(), digest);
        }
        let new = || Entry { file: Arc::default(), models: 1, used: 0 };
        let entry = self.files.entry(digest).or_insert_with(new);
        entry.used = self.uses;
        entry.file.clone()
    }

    /// Notes how many models a file has. If there are too many, it drops the files that were not
    /// used for the longest time, but never the newest one.
    fn weigh(&mut self, digest: Digest, models: usize, models_max: usize) {
        if let Some(entry) = self.files.get_mut(&digest) {
            entry.models = models;
        }
        let mut held: usize = self.files.values().map(|entry| entry.models).sum();
        while held > models_max && self.files.len() > 1 {
            let oldest = self.files.iter().min_by_key(|(_, entry)| entry.used);
            let Some(oldest) = oldest.map(|(digest, _)| *digest) else { return };
            held -= self.files.remove(&oldest).map_or(0, |entry| entry.models);
        }
        let files = &self.files;
        self.versions.retain(|_, digest| files.contains_key(digest));
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    // An entry is complete even after a panic: if it is not compiled, it is empty.
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
