//! Files that are only tried out. They are compiled for one question, and never kept.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::{Model, Pick};

/// The version of everything in such files. Deployed versions count from 1.
pub const UNSTORED_VERSION: u32 = 0;

/// The processes and decisions of files that are not deployed.
#[derive(Default)]
pub struct Unstored {
    pub(crate) processes: BTreeMap<String, Arc<Model>>,
    pub(crate) decisions: Vec<Arc<dmn::DecisionModel>>,
}

impl Unstored {
    /// The process with this key.
    #[must_use]
    pub fn process(&self, key: &str) -> Option<&Arc<Model>> {
        self.processes.get(key)
    }

    /// The file with this decision.
    pub(crate) fn decision(&self, id: &str) -> Option<&Arc<dmn::DecisionModel>> {
        self.decisions.iter().find(|file| file.offers().iter().any(|it| *it.id == *id))
    }
}

/// True if a pick would select a file with this tag, had it been deployed just now.
pub(crate) fn is_picked(pick: &Pick, tag: Option<&String>) -> bool {
    match pick {
        Pick::Latest => true,
        Pick::DeployedWith(definition) => definition.version == UNSTORED_VERSION,
        Pick::Version(_) => false,
        Pick::Tag(wanted) => tag == Some(wanted),
    }
}
