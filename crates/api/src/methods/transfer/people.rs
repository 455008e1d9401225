//! The directory lines of an import. They only add: an old system knows less of a person than this one
//! may, and a repeat must not undo what was done here since.

use std::sync::Arc;

use actors::request::{Ask, DirectoryAsk};
use engine::{Calendar, Directory, DirectoryEdit};
use proto::v1::{self, ImportState};

use super::import::{Import, Pending, refuse};
use crate::directory::listed;
use crate::error::{Answered, ApiError};
use crate::methods::{aside, change_directory, stored_directory};

pub(super) async fn take(import: &mut Import, lines: Pending<'_, DirectoryEdit>) -> Answered<()> {
    if lines.is_empty() {
        return Ok(());
    }
    let mut here = directory(import).await?;
    for (result, edit) in lines {
        let (edit, kept) = additions(edit, &here);
        if !kept.is_empty() {
            let message = format!("these stay as they are here: {}", listed(&kept));
            result.notices.push(v1::ImportNotice {
                code: "ENTRY_KEPT".into(),
                node: None,
                message,
            });
        }
        let change = actors::decide_directory(&here, edit.clone(), import.api.now()?);
        let done = match change.map_err(ApiError::from) {
            Ok(None) => {
                result.set_state(ImportState::Unchanged);
                continue;
            }
            Ok(Some(change)) if import.is_dry_run => {
                import.people.push(edit);
                Ok(change)
            }
            Ok(Some(change)) => {
                let ask = Ask::Directory(DirectoryAsk::Edit(edit));
                change_directory(import.api.clone(), ask).await.map(|_| change)
            }
            Err(error) => Err(error),
        };
        match done {
            Ok(change) => {
                Arc::make_mut(&mut here).apply(&change);
                result.set_state(ImportState::Imported);
            }
            Err(error) => refuse(result, error)?,
        }
    }
    Ok(())
}

/// The newest directory. In a dry run it has the people of the import too.
pub(super) async fn directory(import: &Import) -> Answered<Arc<Directory>> {
    let (_, mut directory) = stored_directory(&import.api).await?;
    let (edits, now) = (import.people.clone(), import.api.now()?);
    aside(move || {
        for edit in edits {
            let (edit, _) = additions(edit, &directory);
            if let Ok(Some(change)) = directory.change(&edit, now) {
                Arc::make_mut(&mut directory).apply(&change);
            }
        }
        Ok(directory)
    })
    .await
}

/// What is new in an edit, and the ids of the entries that are different here or were removed.
fn additions(mut edit: DirectoryEdit, here: &Directory) -> (DirectoryEdit, Vec<String>) {
    let mut kept = Vec::new();
    edit.people.retain(|(id, new)| {
        let (old, is_removed) = (here.people.get(id), here.removed.get(id).is_some());
        let muted = old.and_then(|it| it.muted.clone()).filter(Vec::is_empty).or(new.muted.clone());
        if is_removed || old.is_some_and(|old| *old != engine::Person { muted, ..new.clone() }) {
            kept.push(id.clone());
        }
        old.is_none() && !is_removed
    });
    edit.departments.retain(|(id, new)| {
        let old = here.departments.get(id);
        kept.extend(old.filter(|old| *old != new).map(|_| id.clone()));
        old.is_none()
    });
    edit.calendar.take_if(|it| *it == here.calendar);
    if here.calendar != Calendar::default() && edit.calendar.take().is_some() {
        kept.push("the calendar".to_owned());
    }
    (edit, kept)
}
