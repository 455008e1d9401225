//! Reads deployed definitions.

use actors::request::Failure;
use actors::{decisions, forms};
use engine::{DefinitionRef, DefinitionRow, StartSwitch};
use proto::v1;
use raft_store::StateReader;
use serde::{Deserialize, Serialize};

use super::query::{Query, Subject, queries};
use super::{Answered, Reading, unreadable};
use crate::convert;
use crate::request::DefinitionName;

/// Definitions read at a time when searching for a name.
const NAMES_PAGE: usize = 1_000;

/// Most versions of one key that are listed.
const VERSIONS_MAX: usize = 10_000;

queries!(GetDefinition, ListDefinitions);

/// A definition or decision. A decision has its id as the key.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DefinitionView {
    pub definition: v1::Definition,
    /// Its file, if that was requested.
    pub file: Option<Vec<u8>>,
    /// The fields of its form, if the file was requested.
    pub form: Vec<v1::FormField>,
    /// How it is printed, if the file was asked for and says so.
    #[serde(default)]
    pub print: Option<v1::PrintTemplate>,
}

/// A version of a definition, or `DEFINITION_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetDefinition {
    pub which: DefinitionName,
    pub with_file: bool,
}

impl Query for GetDefinition {
    type Answer = DefinitionView;

    fn subject(&self) -> Subject<'_> {
        match &self.which {
            DefinitionName::Key { key, .. } => Subject::definition(Some(key)),
            DefinitionName::OfInstance(key) => Subject::Instance(*key),
        }
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.definition(&self.which, self.with_file)
    }
}

/// A page of definitions or decisions.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct DefinitionPage {
    pub definitions: Vec<v1::Definition>,
    /// True if there are more.
    pub more: bool,
}

/// The newest version of every definition by key, or all versions of one, newest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListDefinitions {
    /// Return all versions of this key.
    pub key: Option<String>,
    /// The key and version of the last one of the previous page.
    pub after: Option<(String, u32)>,
    pub definitions_max: u32,
}

impl Query for ListDefinitions {
    type Answer = DefinitionPage;

    fn subject(&self) -> Subject<'_> {
        Subject::definition(self.key.as_deref())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let (key, count_max) = (self.key.as_deref(), self.definitions_max as usize);
        list(on.reader, Kind::Process, key, self.after.as_ref(), count_max)
    }
}

/// The requested version, or the newest if none is requested.
pub(super) fn resolve(
    reader: &StateReader,
    key: &str,
    version: Option<u32>,
) -> Answered<DefinitionRef> {
    let version = match version {
        _ if !forms::is_process(key) => None,
        Some(version) => Some(version),
        None => reader.latest(key).map_err(unreadable)?,
    };
    let version = version.ok_or_else(|| missing(key, None))?;
    Ok(DefinitionRef { key: key.into(), version })
}

fn missing(key: &str, version: Option<u32>) -> Failure {
    let message = match version {
        Some(version) => format!("there is no version {version} of definition `{key}`"),
        None => format!("there is no definition `{key}`"),
    };
    Failure::NotFound { code: "DEFINITION_NOT_FOUND".into(), message }
}

/// The row of a version.
pub(super) fn row(reader: &StateReader, definition: &DefinitionRef) -> Answered<DefinitionRow> {
    let (key, version) = (&definition.key, definition.version);
    let row = reader.definition(key, version).map_err(unreadable)?;
    row.ok_or_else(|| missing(key, Some(version)))
}

impl Reading<'_> {
    /// One version, with its file and its form if requested.
    fn definition(&self, which: &DefinitionName, with_file: bool) -> Answered<DefinitionView> {
        let definition = self.name(which)?;
        let row = row(self.reader, &definition)?;
        if !with_file {
            let definition = view(self.reader, row)?;
            return Ok(DefinitionView { definition, file: None, form: Vec::new(), print: None });
        }
        let (form, print) = match self.model(&definition) {
            Ok(model) => (convert::form::of_process(&model), convert::form::print(&model)),
            // The file of a version that no longer compiles can still be read.
            Err(Failure::Quarantined { .. }) => (Vec::new(), None),
            Err(failure) => return Err(failure),
        };
        let file = bpmn::own_file(&file(self.reader, &row)?).to_vec();
        Ok(DefinitionView { definition: view(self.reader, row)?, file: Some(file), form, print })
    }
}

/// The file of a version.
pub(super) fn file(reader: &StateReader, row: &DefinitionRow) -> Answered<Vec<u8>> {
    let file = reader.file(row.digest).map_err(unreadable)?;
    file.ok_or_else(|| Failure::Quarantined {
        message: format!("{} version {} has lost its file; report this", row.key, row.version),
    })
}

/// The newest version of every key, or every version of one key, newest first. For decisions, the
/// result has the id as its key.
pub(super) fn list(
    reader: &StateReader,
    kind: Kind,
    key: Option<&str>,
    after: Option<&(String, u32)>,
    count_max: usize,
) -> Answered<DefinitionPage> {
    let mut found = match key {
        Some(key) if kind.owns(&kind.stored(key)) => {
            versions(reader, &kind.stored(key), after.map(|(_, version)| *version), count_max + 1)?
        }
        Some(_) => Vec::new(),
        None => {
            let after = after.map(|(key, _)| kind.stored(key));
            newest(reader, kind, after, count_max + 1)?
        }
    };
    let more = found.len() > count_max;
    found.truncate(count_max);
    Ok(DefinitionPage { definitions: found, more })
}

/// Kinds of things that are stored like definitions.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    /// Processes.
    Process,
    /// Decisions.
    Decision,
}

impl Kind {
    /// The key under which something of this kind is stored.
    fn stored(self, name: &str) -> String {
        match self {
            Self::Process => name.to_owned(),
            Self::Decision => decisions::key_of(name),
        }
    }

    /// True if `key` belongs to something of this kind.
    fn owns(self, key: &str) -> bool {
        match self {
            Self::Process => forms::is_process(key),
            Self::Decision => decisions::id_of(key).is_some(),
        }
    }
}

fn versions(
    reader: &StateReader,
    key: &str,
    before: Option<u32>,
    count_max: usize,
) -> Answered<Vec<v1::Definition>> {
    let rows = reader.versions(key, VERSIONS_MAX).map_err(unreadable)?;
    let older = |row: &DefinitionRow| before.is_none_or(|before| row.version < before);
    rows.into_iter().filter(older).take(count_max).map(|row| view(reader, row)).collect()
}

/// The newest versions of everything with this name. Searches all entries of the kind.
pub(super) fn named(reader: &StateReader, kind: Kind, name: &str) -> Answered<Vec<v1::Definition>> {
    let mut named = Vec::new();
    let mut after = None;
    loop {
        let page = reader.newest(after.as_deref(), NAMES_PAGE).map_err(unreadable)?;
        let Some(last) = page.last() else { return Ok(named) };
        after = Some(last.key.clone());
        let fits = |row: &DefinitionRow| kind.owns(&row.key) && row.name.as_deref() == Some(name);
        for row in page.into_iter().filter(fits) {
            named.push(view(reader, row)?);
        }
    }
}

pub(super) fn newest(
    reader: &StateReader,
    kind: Kind,
    mut after: Option<String>,
    count_max: usize,
) -> Answered<Vec<v1::Definition>> {
    let mut found: Vec<v1::Definition> = Vec::new();
    while found.len() < count_max {
        let page = reader.newest(after.as_deref(), count_max).map_err(unreadable)?;
        let Some(last) = page.last() else { break };
        after = Some(last.key.clone());
        for row in page.into_iter().filter(|row| kind.owns(&row.key)) {
            found.push(view(reader, row)?);
        }
    }
    found.truncate(count_max);
    Ok(found)
}

fn view(reader: &StateReader, row: DefinitionRow) -> Answered<v1::Definition> {
    let switch = StartSwitch::read(&row.key, |key| reader.latest(key)).map_err(unreadable)?;
    Ok(v1::Definition {
        key: decisions::id_of(&row.key).unwrap_or(&row.key).to_owned(),
        version: row.version,
        name: row.name,
        resource: row.resource,
        deployed_at_ms: convert::millis(row.deployed_at),
        switched_off: switch.is_off(),
    })
}
