//! Remembers that a file of the data folder does not match its checksums. It repairs and removes nothing.
//!
//! A damaged node still has most rows, and its vote. If an entry can't be applied, the state *halts*: it
//! stays as it is and answers no read, while the log goes on. So the others keep their majority, and
//! the state together with the log still has everything.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use serde::{Deserialize, Serialize};

use crate::error::{ReadError, Result};
use crate::identity;

/// This file is in a data folder while it counts as damaged. It says why.
pub(crate) const FILE: &str = "damaged";

/// How badly a data folder is damaged, from the least to the worst.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Harm {
    /// No damage is known.
    #[default]
    Sound,
    /// Some rows can't be read.
    Damaged,
    /// The state applies no entries and answers no reads, until the next start.
    Halted,
}

/// What is known of the damage in one data folder.
pub struct Damage {
    folder: PathBuf,
    found: Mutex<Found>,
    is_halted: AtomicBool,
    is_in_log: AtomicBool,
}

#[derive(Default)]
struct Found {
    /// The first error.
    why: Option<String>,
    /// How often damage was met since the start.
    times: u64,
}

impl Damage {
    /// Reads what an earlier run has found.
    pub(crate) fn open(data: &Path) -> io::Result<Self> {
        let why = identity::read_note(data, FILE)?;
        if let Some(why) = &why {
            log(data, why);
        }
        let found = Mutex::new(Found { why, times: 0 });
        let (is_halted, is_in_log) = Default::default();
        Ok(Self { folder: data.to_owned(), found, is_halted, is_in_log })
    }

    /// How bad it is now.
    #[must_use]
    pub fn harm(&self) -> Harm {
        match self.found().why {
            _ if self.is_halted() => Harm::Halted,
            Some(_) => Harm::Damaged,
            None => Harm::Sound,
        }
    }

    /// Notes an error of reading a file, if it shows damage. False for any other.
    pub fn notice(&self, error: &io::Error) -> bool {
        let shows_damage = is_damage(error);
        if shows_damage {
            self.note(&error.to_string());
        }
        shows_damage
    }

    /// True if the log was found damaged since the start. A copy of the state does not heal that.
    #[must_use]
    pub fn is_in_log(&self) -> bool {
        self.is_in_log.load(Ordering::SeqCst)
    }

    /// Notes damage in the log.
    pub(crate) fn note_in_log(&self, why: &str) {
        self.is_in_log.store(true, Ordering::SeqCst);
        self.note(why);
    }

    /// Notes the damage that a read has met, and returns its result.
    pub(crate) fn seen<T>(&self, read: Result<T, impl Into<ReadError>>) -> Result<T> {
        let read = read.map_err(Into::into);
        if let Err(ReadError::Corrupt(why)) = &read {
            self.note(why);
        }
        read
    }

    /// Halts the state. Reads are refused when this returns.
    pub(crate) fn halt(&self, why: &str) {
        self.note(why);
        if !self.is_halted.swap(true, Ordering::SeqCst) {
            tracing::error!(
                event = "state_halted",
                folder = %self.folder.display(),
                why,
                "the node applies no more entries and answers no reads; it still votes and keeps its log"
            );
        }
    }

    pub(crate) fn is_halted(&self) -> bool {
        self.is_halted.load(Ordering::SeqCst)
    }

    /// The first error. It is empty for a sound folder.
    pub(crate) fn why(&self) -> String {
        self.found().why.clone().unwrap_or_default()
    }

    /// How often damage was met since the start.
    pub(crate) fn times(&self) -> u64 {
        self.found().times
    }

    /// Ends the damage after a check has read all files, unless more was met since it began at `times`.
    pub(crate) fn clear(&self, times: u64) -> io::Result<()> {
        let mut found = self.found();
        if found.why.is_some() && found.times == times && !self.is_halted() {
            match std::fs::remove_file(self.folder.join(FILE)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => found.why = None,
            }
            self.is_in_log.store(false, Ordering::SeqCst);
            tracing::info!(event = "damage_gone", folder = %self.folder.display());
        }
        Ok(())
    }

    fn note(&self, why: &str) {
        let mut found = self.found();
        found.times += 1;
        if found.why.is_none() {
            found.why = Some(why.to_owned());
            log(&self.folder, why);
            identity::write_note(&self.folder, FILE, why);
        }
    }

    fn found(&self) -> MutexGuard<'_, Found> {
        self.found.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// True if a file is not as it was written. Other errors, such as too many open files, may pass.
pub(crate) fn is_damage(error: &io::Error) -> bool {
    match error.get_ref().and_then(|it| it.downcast_ref::<rocksdb::Error>()) {
        Some(error) => error.kind() == rocksdb::ErrorKind::Corruption,
        None => error.kind() == io::ErrorKind::InvalidData,
    }
}

fn log(folder: &Path, why: &str) {
    tracing::error!(
        event = "damage_found",
        code = "DATA_FOLDER_DAMAGED",
        folder = %folder.display(),
        why,
        "the node gives its leaderships away, and heals if another one has a sound copy. Keep this data folder, because it may have the only copy of some commands; see docs/operate/repair.md"
    );
}
