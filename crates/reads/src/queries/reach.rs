//! Finds the deployed processes that files would newly reach.

use engine::{DefinitionRef, Limits, Model, Reach, Reaching};
use serde::{Deserialize, Serialize};

use super::definitions::{self, Kind};
use super::query::{Query, Subject, queries};
use super::{Answered, Reading};

/// Definitions that are listed at a time.
const DEFINITIONS_PAGE: usize = 1_000;
/// The newest versions of a process that are looked at. Instances of older ones than the last may still wait.
const VERSIONS_MAX: usize = 20;

queries!(ListReached);

/// The processes that those of these files would reach, each in its newest version. What the newest version of a
/// process of the files does already is left out.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListReached {
    pub files: Vec<Vec<u8>>,
}

/// A process that would be reached.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ReachedProcess {
    pub definition: DefinitionRef,
    pub way: Reaching,
    /// The name by which it is reached.
    pub name: String,
}

impl Query for ListReached {
    type Answer = Vec<ReachedProcess>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let (new, mut reached, mut after) = (self.new_places(on), Vec::new(), None);
        while !new.is_empty() {
            let page = definitions::newest(on.reader, Kind::Process, after, DEFINITIONS_PAGE)?;
            let Some(last) = page.last() else { break };
            after = Some(last.key.clone());
            for it in page {
                let definition = DefinitionRef { key: it.key.as_str().into(), version: it.version };
                let others = places(on, &definition)?;
                reached.extend(new.iter().filter(|own| own.meets(&it.key, &others)).map(|own| {
                    let (definition, name) = (definition.clone(), own.name().to_owned());
                    ReachedProcess { definition, way: own.way, name }
                }));
            }
        }
        Ok(reached)
    }
}

/// Where the last versions of a process reach others.
fn places(on: &Reading<'_>, newest: &DefinitionRef) -> Answered<Vec<Reach>> {
    let mut found = Vec::new();
    for version in (1..=newest.version).rev().take(VERSIONS_MAX) {
        match on.model(&DefinitionRef { version, ..newest.clone() }) {
            // A version that no longer compiles takes and sends nothing.
            Err(actors::request::Failure::Quarantined { .. }) => {}
            model => found.extend(model?.reach()),
        }
    }
    Ok(found)
}

impl ListReached {
    /// The files have passed the check of a deployment, so only those with decisions are no BPMN.
    fn new_places(&self, on: &Reading<'_>) -> Vec<Reach> {
        let read =
            self.files.iter().filter_map(|it| bpmn::import(it, &bpmn::Limits::default()).ok());
        let models =
            read.flat_map(|it| it.definitions).map(|it| Model::new(it, &Limits::default()));
        let mut new = Vec::new();
        for model in models.flatten() {
            let deployed = definitions::resolve(on.reader, &model.definition().key, None);
            let had =
                deployed.and_then(|it| on.model(&it)).map(|it| it.reach()).unwrap_or_default();
            new.extend(model.reach().into_iter().filter(|it| !had.contains(it)));
        }
        new
    }
}
