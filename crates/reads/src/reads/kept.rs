//! Reads uploads and preferences, and says which uploads an instance names.

use std::collections::BTreeSet;

use engine::{Event, ItemChange, ItemChanged, Key, NoteEvent, TaskEvent, VariableEvent};
use expr::Value;
use raft_store::StateReader;

use super::{Answered, Facts, Reading, unreadable};
use crate::convert::json;
use crate::request::{Found, KeptQuery, REFERENCE, Sight, digests_in, is_digest};

pub(super) fn find(reader: &StateReader, query: &KeptQuery) -> Answered<Found> {
    let found = reader.kept(|kept| {
        Ok(match query {
            KeptQuery::UploadOf(owner, digest) => Found::Upload(kept.upload_of(owner, digest)?),
            KeptQuery::UploadsOf(owner, after) => Found::Uploads(kept.uploads_of(owner, after)?),
            KeptQuery::WholeUpload(digest) => Found::Upload(kept.whole_upload(digest)?),
            KeptQuery::Foreign(owner, digests) => {
                let mut foreign = BTreeSet::new();
                for digest in digests {
                    if kept.upload_of(owner, digest)?.is_none_or(|it| it.missing > 0) {
                        foreign.insert(digest.clone());
                    }
                }
                Found::Digests(foreign)
            }
            KeptQuery::Piece(id, number) => Found::Piece(kept.piece(*id, *number)?),
            KeptQuery::Preferences(user) => Found::Preferences(kept.preferences(user)?),
        })
    });
    found.map_err(unreadable)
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
    pub(super) fn named_uploads(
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
