//! The drafts of processes with their earlier versions, their rights and their publications.
//!
//! The engine decides what a change does. This file reads the rows for that, and writes the result.

use engine::{
    Around, Deploy, DraftBook, DraftChange, DraftEffect, DraftVersion, Partition, ProcessDraft,
    Publication,
};

use super::definition;
use super::kept::KeptRows;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// The last number that was given, and the versions that are kept, oldest first.
type History = (u32, Vec<DraftVersion>);

fn row(partition: Partition, table: u8, key: &str) -> RowKey {
    RowKey::new(partition, table).text(key)
}

/// Reads fail if the disk does, or if a row can't be decoded.
impl KeptRows<'_> {
    /// All that have a draft, rights or publications.
    pub fn process_drafts(&self) -> Result<Vec<ProcessDraft>> {
        super::all(self.db, &RowKey::new(self.partition, table::PROCESS_DRAFT))
    }

    /// What is kept about a key. It is empty if nothing is.
    pub fn process_draft(&self, key: &str) -> Result<ProcessDraft> {
        let found = super::get(self.db, &row(self.partition, table::PROCESS_DRAFT, key))?;
        Ok(found.unwrap_or_else(|| ProcessDraft { key: key.to_owned(), ..Default::default() }))
    }

    /// The versions of a draft that are kept, oldest first.
    pub fn draft_versions(&self, key: &str) -> Result<Vec<DraftVersion>> {
        Ok(self.history(key)?.1)
    }

    /// The files and cases of a version of a draft.
    pub fn draft_content(&self, key: &str, number: u32) -> Result<Option<Vec<u8>>> {
        self.db.get(row(self.partition, table::DRAFT_CONTENT, key).version(number))
    }

    /// The publications that have deployed something, newest first, from a version of the definition down.
    pub fn publications(&self, key: &str, from: u32, limit: usize) -> Result<Vec<Publication>> {
        let all = row(self.partition, table::PUBLICATION, key);
        let from = all.clone().version(!from);
        super::list(self.db, &all, &from, limit, |_, value| Ok(codec::decode(value)?))
    }

    /// The newest deployed version of a key; 0 if there is none.
    pub fn deployed_version(&self, key: &str) -> Result<u32> {
        Ok(definition::latest(self.db, self.partition, key)?.unwrap_or(0))
    }

    /// The number of the first new version that needs an agreement, other than that of the process `own`.
    pub(crate) fn first_guarded(&self, deploy: &Deploy, own: &str) -> Result<Option<usize>> {
        Ok(deploy.first_guarded(&self.process_drafts()?, own))
    }

    fn history(&self, key: &str) -> Result<History> {
        let found = super::get(self.db, &row(self.partition, table::DRAFT_HISTORY, key))?;
        Ok(found.unwrap_or_default())
    }

    fn book(&self, key: &str) -> Result<DraftBook> {
        let (draft, (last_number, versions)) = (self.process_draft(key)?, self.history(key)?);
        Ok(DraftBook { draft, last_number, versions })
    }

    fn around(&self, draft: &ProcessDraft) -> Result<Around> {
        let expected = draft.waiting().into_iter().flat_map(|it| it.expected.keys());
        let deployed =
            expected.chain([&draft.key]).map(|key| Ok((key.clone(), self.deployed_version(key)?)));
        Ok(Around { deployed: deployed.collect::<Result<_>>()?, drafts: self.process_drafts()? })
    }
}

pub(crate) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    key: &str,
    change: &DraftChange,
) -> Result<()> {
    let is_new = db.get(row(partition, table::PROCESS_DRAFT, key))?.is_none();
    let kept = KeptRows { db, partition };
    if is_new && !DraftBook::has_room(kept.process_drafts()?.len()) {
        return Ok(());
    }
    let mut book = kept.book(key)?;
    let publishes = matches!(change, DraftChange::Publish { .. });
    let around = if publishes { kept.around(&book.draft)? } else { Around::default() };
    let content = |number| row(partition, table::DRAFT_CONTENT, key).version(number);
    for effect in book.apply(change, &around) {
        match effect {
            DraftEffect::Content(number, bytes) => db.put(content(number), bytes),
            DraftEffect::NoContent(number) => db.delete(content(number)),
            DraftEffect::Deploy(deploy) => definition::put_all(db, partition, deploy)?,
            DraftEffect::Published(version, it) => {
                let all = row(partition, table::PUBLICATION, key);
                db.put(all.version(!version).version(!it.draft_version), codec::encode(&*it));
            }
        }
    }
    write(db, partition, &book);
    Ok(())
}

/// Takes a person out of all drafts.
pub(crate) fn forget(db: &mut Rows<'_>, partition: Partition, user: &str) -> Result<()> {
    for draft in (KeptRows { db, partition }).process_drafts()? {
        let mut book = (KeptRows { db, partition }).book(&draft.key)?;
        if book.forget(user) {
            write(db, partition, &book);
        }
    }
    Ok(())
}

fn write(db: &mut Rows<'_>, partition: Partition, book: &DraftBook) {
    let own = row(partition, table::PROCESS_DRAFT, &book.draft.key);
    if book.is_blank() {
        db.delete(own);
    } else {
        db.put(own, codec::encode(&book.draft));
    }
    if book.last_number > 0 {
        let history = row(partition, table::DRAFT_HISTORY, &book.draft.key);
        db.put(history, codec::encode(&(book.last_number, &book.versions)));
    }
}
