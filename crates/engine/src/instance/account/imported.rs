//! What an instance remembers of its import.

use serde::{Deserialize, Serialize};

use crate::{Instance, InstanceImported, Millis, Waived};

/// Where an imported instance comes from.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportOrigin {
    /// The name of that system.
    pub source: String,
    /// Its id there.
    pub id: String,
    /// When it was imported.
    pub at: Millis,
    /// The facts up to this revision were replayed.
    pub revision: u64,
}

impl Instance {
    /// Where it comes from, if its past was replayed.
    #[must_use]
    pub fn imported(&self) -> Option<&ImportOrigin> {
        self.account.seldom.as_ref()?.imported.as_ref()
    }

    /// True if the fact of this revision was replayed. Such a decision without a word has no known verdict.
    #[must_use]
    pub fn is_imported(&self, revision: u64) -> bool {
        self.imported().is_some_and(|it| revision <= it.revision)
    }

    pub(in crate::instance) fn enter_import(&mut self, imported: &InstanceImported) {
        let InstanceImported { source, id, at, .. } = imported.clone();
        self.account.seldom().imported =
            Some(ImportOrigin { source, id, at, revision: self.revision });
    }

    pub(in crate::instance) fn enter_accepted(&mut self, debts: &[Waived]) {
        let revision = self.revision;
        self.account.rested_at = revision;
        self.account.seldom().waived.extend(debts.iter().map(|it| ((it.kind, it.id), revision)));
    }
}
