//! Makes a spreadsheet of the instances of a definition.
//!
//! `asked.rs` checks the request, `layout.rs` says which cells an instance has, and `file.rs` writes them.
//! The file is made whole on the node's disk before its first byte is sent, so a failure never leaves a
//! shorter file that looks complete. Memory holds the keys and one portion of instances.

mod asked;
mod cell;
mod layout;
mod ranges;
mod file;

pub(crate) use asked::Asked;

use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;

use engine::{Key, Operator};
use proto::v1;
use reads::queries::{Exported, GetDefinition, GetExported};
use reads::request::{DefinitionName, Hit, JsonVariables};
use reads::words::{fields_with, is_own_form};

use self::file::Writer;
use self::layout::Layout;
use crate::Api;
use crate::error::{Answered, ApiError, TOO_LARGE};

/// Media type of an `.xlsx` file.
pub(crate) const WORKBOOK: &str =
    "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet";
/// Most instances of an export.
const INSTANCES_MAX: usize = 1_000_000;
/// Most columns of a sheet.
const COLUMNS_MAX: usize = 2_000;
/// Instances that one query reads.
const PORTION_INSTANCES: usize = 500;

/// An export while it is made.
pub(crate) struct Export<'a> {
    pub(crate) api: &'a Api,
    pub(crate) asked: &'a Asked,
    /// Hears how far it is.
    pub(crate) tell: &'a (dyn Fn(v1::ExportProgress) + Sync),
}

impl Export<'_> {
    /// Makes the file. It has no name on the disk, so it is gone when it is closed or the node ends.
    pub(crate) async fn make(&self) -> Answered<(v1::ExportHead, File)> {
        let (keys, versions) = self.found().await?;
        let layout = Layout::new(self.asked, self.forms(&keys, versions).await?)?;
        let router = self.api.local()?.router.clone();
        let folder = router.config.node.data.clone();
        let mut writer = blocking(move || Writer::new(layout, &folder)).await?;
        let (mut left, found) = (&keys[..], keys.len() as u32);
        while !left.is_empty() {
            let portion = self.portion(&mut left).await?;
            // The disk is that of the log, whose failed write would end the node.
            file::check_room(&router.disk, &writer)?;
            writer = blocking(move || writer.add(&portion).map(|()| writer)).await?;
            (self.tell)(v1::ExportProgress { written: found - left.len() as u32, found });
        }
        blocking(move || writer.finish()).await
    }

    /// The keys of the instances, oldest first, and the versions that they run.
    async fn found(&self) -> Answered<(Vec<Key>, BTreeSet<u32>)> {
        let (mut keys, mut versions) = (Vec::new(), BTreeSet::new());
        let mut search = self.asked.search.clone();
        loop {
            let page = self.api.find(search.clone()).await?;
            for (_, hit) in page.items {
                if let Hit::Instance(it) = hit
                    && self.asked.has_end(it.outcome.as_ref().map(|it| it.finished_at_ms))
                {
                    keys.push(Key(it.key.cast_unsigned()));
                    versions.insert(it.definition_version);
                }
            }
            if keys.len() > INSTANCES_MAX {
                return Err(too_much(&format!("{INSTANCES_MAX} instances")));
            }
            (self.tell)(v1::ExportProgress { written: 0, found: keys.len() as u32 });
            search.behind = page.next;
            if search.behind.is_none() {
                return Ok((keys, versions));
            }
        }
    }

    /// The fields of these versions and of the newest one.
    async fn forms(
        &self,
        keys: &[Key],
        mut versions: BTreeSet<u32>,
    ) -> Answered<BTreeMap<u32, Vec<v1::FormField>>> {
        versions.insert(self.asked.newest.version);
        let mut forms = BTreeMap::new();
        for version in versions {
            let key = self.asked.newest.key.clone();
            let which = DefinitionName::Key { key, version: Some(version) };
            forms.insert(
                version,
                self.api.find(GetDefinition { which, with_file: true }).await?.form,
            );
        }
        // Without a form, only the instances say which variables there are.
        let mut left = if forms.values().all(|it| is_own_form(it)) { &[] } else { keys };
        let mut names = BTreeSet::new();
        while !left.is_empty() {
            for it in self.portion(&mut left).await? {
                if forms.get(&it.version).is_some_and(|form| !is_own_form(form)) {
                    names.extend(variables_of(&it)?.into_iter().map(|(name, _)| name));
                }
            }
            check_columns(names.len())?;
            (self.tell)(v1::ExportProgress { written: 0, found: keys.len() as u32 });
        }
        Ok(forms.into_iter().map(|(version, form)| (version, fields_with(form, &names))).collect())
    }

    /// Reads the first of the instances that are left, and takes them off.
    async fn portion(&self, left: &mut &[Key]) -> Answered<Vec<Exported>> {
        let key = self.asked.newest.key.clone();
        let reader: Option<Operator> = self.api.call.as_ref().and_then(|it| it.limited_in(&key));
        let instances = left[..left.len().min(PORTION_INSTANCES)].to_vec();
        let mut read =
            BTreeMap::from_iter(self.api.find(GetExported { key, instances, reader }).await?);
        let mut portion = Vec::new();
        // A partition may have stopped early. What lies behind that is read again.
        while let Some(exported) = left.first().and_then(|key| read.remove(key)) {
            portion.extend(exported);
            *left = &left[1..];
        }
        Ok(portion)
    }
}

/// Does work that waits for the disk.
pub(crate) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Answered<T> + Send + 'static,
) -> Answered<T> {
    tokio::task::spawn_blocking(work).await.map_err(unwritten)?
}

/// The fault if the file can't be made.
pub(crate) fn unwritten(why: impl std::fmt::Display) -> ApiError {
    ApiError::internal(format!("the export could not be written: {why}"))
}

fn variables_of(instance: &Exported) -> Answered<JsonVariables> {
    serde_json::from_str(&instance.variables_json).map_err(unwritten)
}

fn too_much(limit: &str) -> ApiError {
    ApiError::new(TOO_LARGE, format!("the export has more than {limit}; choose a shorter period"))
}

fn check_columns(count: usize) -> Answered<()> {
    (count <= COLUMNS_MAX).then_some(()).ok_or_else(|| too_much(&format!("{COLUMNS_MAX} columns")))
}
