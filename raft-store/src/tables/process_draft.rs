//! The drafts of processes with their earlier versions, their rights and their publications.
//!
//! Every condition of a change is checked here, where changes come one after the other. So two people never
//! both save on one version, and a publication deploys once.

use engine::{
    Deploy, DraftChange, DraftVersion, PROCESS_DRAFTS_MAX, Partition, ProcessDraft, Publication,
    PublicationEnd, PublicationResult,
};
use uuid::Uuid;

use super::definition;
use super::kept::KeptRows;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

/// Most versions of a draft that are kept.
const VERSIONS_MAX: usize = 50;
/// So many of the newest versions are kept without a gap.
const UNBROKEN_VERSIONS: usize = 20;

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
        let mut guards = self.process_drafts()?;
        guards.retain(|it| it.key != own && it.rights.needs_agreement());
        Ok(deploy.definitions.iter().position(|new| {
            guards.iter().any(|it| it.holds(&new.key, new.version.saturating_sub(1)))
        }))
    }

    fn history(&self, key: &str) -> Result<History> {
        let found = super::get(self.db, &row(self.partition, table::DRAFT_HISTORY, key))?;
        Ok(found.unwrap_or_default())
    }
}

/// The rows of one key while they are changed.
struct Changing<'a, 'db> {
    db: &'a mut Rows<'db>,
    partition: Partition,
    draft: ProcessDraft,
    last_number: u32,
    versions: Vec<DraftVersion>,
}

pub(crate) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    key: &str,
    change: &DraftChange,
) -> Result<()> {
    let is_new = db.get(row(partition, table::PROCESS_DRAFT, key))?.is_none();
    if is_new && (KeptRows { db, partition }).process_drafts()?.len() >= PROCESS_DRAFTS_MAX {
        return Ok(());
    }
    let mut changing = Changing::of(db, partition, key)?;
    changing.apply(change)?;
    changing.write();
    Ok(())
}

/// Takes a person out of all rights, and their name off all versions. Publications keep it, as the audit does.
pub(crate) fn forget(db: &mut Rows<'_>, partition: Partition, user: &str) -> Result<()> {
    for draft in (KeptRows { db, partition }).process_drafts()? {
        let mut changing = Changing::of(db, partition, &draft.key)?;
        let has_saved = changing.versions.iter().any(|it| it.by == user);
        changing.versions.iter_mut().filter(|it| it.by == user).for_each(|it| it.by.clear());
        changing.draft.rights.forget(user);
        if has_saved || changing.draft != draft {
            changing.write();
        }
    }
    Ok(())
}

impl<'a, 'db> Changing<'a, 'db> {
    fn of(db: &'a mut Rows<'db>, partition: Partition, key: &str) -> Result<Self> {
        let kept = KeptRows { db, partition };
        let (draft, (last_number, versions)) = (kept.process_draft(key)?, kept.history(key)?);
        Ok(Self { db, partition, draft, last_number, versions })
    }

    fn row(&self, table: u8) -> RowKey {
        row(self.partition, table, &self.draft.key)
    }

    fn write(mut self) {
        self.draft.newest = self.versions.last().cloned();
        let (draft, own) = (&self.draft, self.row(table::PROCESS_DRAFT));
        if draft.newest.is_none() && draft.rights == Default::default() && draft.brought.is_empty()
        {
            self.db.delete(own);
        } else {
            self.db.put(own, codec::encode(draft));
        }
        if self.last_number > 0 {
            let history = self.row(table::DRAFT_HISTORY);
            self.db.put(history, codec::encode(&(self.last_number, &self.versions)));
        }
    }

    fn apply(&mut self, change: &DraftChange) -> Result<()> {
        let (newest, is_free) = (self.draft.version(), self.draft.waiting().is_none());
        match change {
            DraftChange::Save { expected, version, name, base_version, content } => {
                if *expected == newest {
                    self.draft.name.clone_from(name);
                    self.draft.base_version = self.draft.base_version.max(*base_version);
                    self.save(version, content);
                }
            }
            DraftChange::Discard(expected) => {
                if is_free && *expected == newest {
                    while !self.versions.is_empty() {
                        self.drop_version(0);
                    }
                    (self.draft.base_version, self.draft.publication) = (0, None);
                }
            }
            DraftChange::SetRights(rights) => {
                if is_free {
                    self.draft.rights = rights.clone();
                }
            }
            DraftChange::Ask(asked, rights) => {
                let is_repeat = self.draft.publication.as_ref().is_some_and(|it| it.id == asked.id);
                let fits = asked.draft_version == newest && *rights == self.draft.rights;
                if is_free && fits && !is_repeat {
                    self.draft.publication = Some((**asked).clone());
                }
            }
            DraftChange::Started(id, instance) => {
                if let Some(waiting) = self.waiting(*id) {
                    waiting.instance.get_or_insert(*instance);
                }
            }
            DraftChange::Withdraw(id, user) => {
                if let Some(waiting) = self.waiting(*id) {
                    waiting.withdrawn_by.get_or_insert_with(|| user.clone());
                }
            }
            DraftChange::End(id, end) => self.end(*id, end.clone()),
            DraftChange::Publish { id, agreed_by, deploy } => {
                if let Some(asked) = self.waiting(*id).cloned() {
                    let result = self.publish(&asked, deploy)?;
                    let (at, agreed_by) = (deploy.now, agreed_by.clone());
                    self.end(*id, PublicationEnd { at, agreed_by, result });
                }
            }
        }
        Ok(())
    }

    fn waiting(&mut self, id: Uuid) -> Option<&mut Publication> {
        self.draft.publication.as_mut().filter(|it| it.id == id && it.end.is_none())
    }

    fn save(&mut self, version: &DraftVersion, content: &[u8]) {
        self.last_number += 1;
        self.versions.push(DraftVersion { number: self.last_number, ..version.clone() });
        let row = self.row(table::DRAFT_CONTENT).version(self.last_number);
        self.db.put(row, content);
        let pinned = self.draft.waiting().map(|it| it.draft_version);
        if let Some(place) = least_missed(&self.versions, pinned) {
            self.drop_version(place);
        }
    }

    fn drop_version(&mut self, place: usize) {
        let dropped = self.versions.remove(place);
        if !dropped.is_published {
            let row = self.row(table::DRAFT_CONTENT).version(dropped.number);
            self.db.delete(row);
        }
    }

    /// Stores the versions, unless something that the people have relied on is no longer true.
    fn publish(&mut self, asked: &Publication, deploy: &Deploy) -> Result<PublicationResult> {
        if asked.withdrawn_by.is_some() {
            return Ok(PublicationResult::Withdrawn);
        }
        let kept = KeptRows { db: self.db, partition: self.partition };
        for (key, expected) in &asked.expected {
            if kept.deployed_version(key)? != *expected {
                let why = format!("somebody has deployed {key} meanwhile; publish again");
                return Ok(PublicationResult::Failed(why));
            }
        }
        if let Some(place) = kept.first_guarded(deploy, &self.draft.key)? {
            let key = &deploy.definitions[place].key;
            return Ok(PublicationResult::Failed(format!("{key} needs an agreement of its own")));
        }
        definition::put_all(self.db, self.partition, deploy)?;
        self.draft.brought.extend(deploy.definitions.iter().map(|it| (it.key.clone(), it.version)));
        self.draft.base_version =
            definition::latest(self.db, self.partition, &self.draft.key)?.unwrap_or(0);
        for version in &mut self.versions {
            version.is_published |= version.number == asked.draft_version;
        }
        Ok(PublicationResult::Published(self.draft.base_version))
    }

    fn end(&mut self, id: Uuid, end: PublicationEnd) {
        let (all, result) = (self.row(table::PUBLICATION), end.result.clone());
        let Some(ended) = self.waiting(id) else { return };
        ended.end = Some(end);
        let whole = codec::encode(&*ended);
        // The rows of all drafts are read often, so they stay small.
        ended.changes.clear();
        if let PublicationResult::Published(version) = result {
            let row = all.version(!version).version(!ended.draft_version);
            self.db.put(row, whole);
        }
    }
}

/// The place of the version to drop, if there are too many: the one that leaves the smallest gap for its age.
fn least_missed(versions: &[DraftVersion], pinned: Option<u32>) -> Option<usize> {
    let now = versions.last().filter(|_| versions.len() > VERSIONS_MAX)?.at.0;
    let older = 1..versions.len() - UNBROKEN_VERSIONS;
    older.filter(|place| Some(versions[*place].number) != pinned).min_by_key(|place| {
        let gap = versions[place + 1].at.0.saturating_sub(versions[place - 1].at.0);
        let age = now.saturating_sub(versions[*place].at.0);
        (u128::from(gap) << 32) / (u128::from(age) + 1)
    })
}
