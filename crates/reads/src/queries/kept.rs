//! Reads uploads and preferences, and says which uploads an instance names.

use std::collections::BTreeSet;

use engine::{Event, ItemChange, ItemChanged, Key, NoteEvent, TaskEvent, Upload, VariableEvent};
use expr::Value;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::query::{Partitions, Query, Subject, queries};
use super::{Answered, Facts, Reading, unreadable};
use crate::convert::json;
use crate::request::{REFERENCE, Sight, digests_in, is_digest};

queries!(
    GetOwnUpload,
    ListUploads,
    GetWholeUpload,
    FindForeignUploads,
    GetPiece,
    ListPreferences,
    ListNamedUploads
);

/// The upload of an owner with a digest, whole or not.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetOwnUpload {
    pub owner: String,
    pub digest: String,
}

impl Query for GetOwnUpload {
    type Answer = Option<Upload>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.upload_of(&self.owner, &self.digest)).map_err(unreadable)
    }
}

/// A page of the uploads of an owner.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListUploads {
    pub owner: String,
    /// The last digest of the previous page.
    pub after: String,
}

impl Query for ListUploads {
    type Answer = Vec<Upload>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.uploads_of(&self.owner, &self.after)).map_err(unreadable)
    }
}

/// Any whole upload with a digest.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetWholeUpload {
    pub digest: String,
}

impl Query for GetWholeUpload {
    type Answer = Option<Upload>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.whole_upload(&self.digest)).map_err(unreadable)
    }
}

/// Those of these digests of which an owner has no whole upload.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FindForeignUploads {
    pub owner: String,
    pub digests: BTreeSet<String>,
}

impl Query for FindForeignUploads {
    type Answer = BTreeSet<String>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let found = on.reader.kept(|kept| {
            let mut foreign = BTreeSet::new();
            for digest in &self.digests {
                if kept.upload_of(&self.owner, digest)?.is_none_or(|it| it.missing > 0) {
                    foreign.insert(digest.clone());
                }
            }
            Ok(foreign)
        });
        found.map_err(unreadable)
    }
}

/// The bytes of a piece of an upload.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetPiece {
    pub upload: Uuid,
    pub number: u8,
}

impl Query for GetPiece {
    type Answer = Option<Vec<u8>>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.piece(self.upload, self.number)).map_err(unreadable)
    }
}

/// The names and values of the preferences of a person.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListPreferences {
    pub user: String,
}

impl Query for ListPreferences {
    type Answer = Vec<(String, String)>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.preferences(&self.user)).map_err(unreadable)
    }
}

/// The digests of the uploads that an instance names.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListNamedUploads {
    pub instance: Key,
    /// The person whose drafts count.
    pub user: String,
    /// What the person sees, if that is not everything.
    pub limit: Option<Box<Sight>>,
}

impl Query for ListNamedUploads {
    type Answer = BTreeSet<String>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.instance.partition())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.named_uploads(self.instance, &self.user, self.limit.as_deref())
    }
}

/// The digest of an upload, if this text is its reference.
fn digest_of(reference: &str) -> Option<String> {
    reference.strip_prefix(REFERENCE).filter(|it| is_digest(it.as_bytes())).map(str::to_owned)
}

/// Only a member `reference` names an upload. An expression could join any other text from two harmless ones.
fn collect(value: &Value, digests: &mut BTreeSet<String>) {
    match value {
        Value::List(all) => all.iter().for_each(|it| collect(it, digests)),
        Value::Context(all) => {
            if let Some(Value::String(reference)) = all.get("reference") {
                digests.extend(digest_of(reference));
            }
            all.values().for_each(|it| collect(it, digests));
        }
        _ => {}
    }
}

impl Reading<'_> {
    /// The digests in the attachments of comments, in signatures, in the drafts of `user`, and in present and past
    /// values of the variables that `limit` shows.
    fn named_uploads(
        &self,
        key: Key,
        user: &str,
        limit: Option<&Sight>,
    ) -> Answered<BTreeSet<String>> {
        let mut digests = BTreeSet::new();
        let Some(instance) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(digests);
        };
        let shown = |name: &str, value: &Value| match limit {
            Some(it) if !it.own.contains(&(name.to_owned(), json::value_text(value))) => {
                it.shown.part_of(name, value)
            }
            _ => Some(value.clone()),
        };
        let mut facts = Facts::new(self.reader, key);
        for (.., fact) in &mut facts {
            let variables = match fact {
                Event::Variable(VariableEvent::Set(it)) => it.variables,
                Event::Variable(VariableEvent::Replaced(it)) => it.variables,
                Event::Variable(VariableEvent::LocalsSet(it)) => it.variables,
                Event::Note(NoteEvent::Commented(it)) => {
                    digests.extend(it.attachments.iter().filter_map(|it| digest_of(&it.reference)));
                    continue;
                }
                Event::Task(TaskEvent::ItemChanged(ItemChanged {
                    change: ItemChange::Signed { signature, .. },
                    ..
                })) => {
                    digests.extend(digest_of(&signature.reference));
                    continue;
                }
                _ => continue,
            };
            for value in variables.iter().filter_map(|(name, value)| shown(name, value)) {
                collect(&value, &mut digests);
            }
        }
        let tasks = instance.activities().iter().filter_map(|(id, _)| instance.task(*id));
        let own = tasks
            .flat_map(|it| &it.items)
            .filter(|(_, it)| it.data.assignee.as_deref() == Some(user));
        // A draft is read as it was sent. Its JSON could spell a reference that no check has seen.
        for draft in own.filter_map(|(_, it)| it.draft.as_ref()) {
            digests.extend(digests_in(draft.variables_json.as_bytes()));
        }
        facts.check().map(|()| digests)
    }
}
