//! Decides what a change does to the draft of a process, its versions and its publication.
//!
//! The store asks this where changes come one after the other. So two people never both save on one version,
//! and a publication deploys once.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::Deploy;
use super::process_draft::{
    DraftChange, DraftVersion, PROCESS_DRAFTS_MAX, ProcessDraft, ProcessRights, Publication,
    PublicationEnd, PublicationResult,
};

/// Most versions of a draft that are kept.
const VERSIONS_MAX: usize = 50;
/// So many of the newest versions are kept without a gap.
const UNBROKEN_VERSIONS: usize = 20;

/// Everything that is kept about one definition key, but its files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct DraftBook {
    /// The draft, its rights and its last publication.
    pub draft: ProcessDraft,
    /// The last number that was given to a version.
    pub last_number: u32,
    /// The versions that are kept, oldest first.
    pub versions: Vec<DraftVersion>,
}

/// What a publication depends on beside its own draft.
#[derive(Debug, Default)]
pub struct Around {
    /// The newest version of the process and of each key that the publication expects; 0 for none.
    pub deployed: BTreeMap<String, u32>,
    /// All drafts.
    pub drafts: Vec<ProcessDraft>,
}

/// What a change stores beside the book.
#[derive(Debug, PartialEq)]
pub enum DraftEffect<'c> {
    /// The version with this number gets these files and cases.
    Content(u32, &'c [u8]),
    /// The files and cases of the version with this number go.
    NoContent(u32),
    /// These versions are deployed.
    Deploy(&'c Deploy),
    /// The publication that has made this version of the definition is kept for ever.
    Published(u32, Box<Publication>),
}

impl DraftBook {
    /// True if one more key may get a book beside so many.
    #[must_use]
    pub fn has_room(books: usize) -> bool {
        books < PROCESS_DRAFTS_MAX
    }

    /// True if there is no draft, and neither rights nor publications are left.
    #[must_use]
    pub fn is_blank(&self) -> bool {
        let ProcessDraft { newest, rights, brought, .. } = &self.draft;
        newest.is_none() && *rights == ProcessRights::default() && brought.is_empty()
    }

    /// Makes a change, if it fits. Returns what else must be stored, in order. Only a publication reads
    /// `around`.
    pub fn apply<'c>(&mut self, change: &'c DraftChange, around: &Around) -> Vec<DraftEffect<'c>> {
        let mut effects = Vec::new();
        let (newest, is_free) = (self.draft.version(), self.draft.waiting().is_none());
        match change {
            DraftChange::Save { expected, version, name, base_version, content } => {
                if *expected == newest {
                    self.draft.name.clone_from(name);
                    self.draft.base_version = self.draft.base_version.max(*base_version);
                    self.save(version, content, &mut effects);
                }
            }
            DraftChange::Discard(expected) => {
                if is_free && *expected == newest {
                    effects.extend(self.versions.drain(..).filter_map(|it| dropped(&it)));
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
            DraftChange::End(id, end) => effects.extend(self.end(*id, end.clone())),
            DraftChange::Publish { id, agreed_by, deploy } => {
                if let Some(asked) = self.waiting(*id).cloned() {
                    let result = self.publish(&asked, deploy, around, &mut effects);
                    let (at, agreed_by) = (deploy.now, agreed_by.clone());
                    effects.extend(self.end(*id, PublicationEnd { at, agreed_by, result }));
                }
            }
        }
        self.draft.newest = self.versions.last().cloned();
        effects
    }

    /// Takes a person out of the rights, and their name off all versions. Publications keep it, as the
    /// audit does. True if anything has changed.
    pub fn forget(&mut self, user: &str) -> bool {
        let before = self.draft.rights.clone();
        let has_saved = self.versions.iter().any(|it| it.by == user);
        self.versions.iter_mut().filter(|it| it.by == user).for_each(|it| it.by.clear());
        self.draft.rights.forget(user);
        self.draft.newest = self.versions.last().cloned();
        has_saved || self.draft.rights != before
    }

    fn waiting(&mut self, id: Uuid) -> Option<&mut Publication> {
        self.draft.publication.as_mut().filter(|it| it.id == id && it.end.is_none())
    }

    fn save<'c>(
        &mut self,
        version: &DraftVersion,
        content: &'c [u8],
        effects: &mut Vec<DraftEffect<'c>>,
    ) {
        self.last_number += 1;
        self.versions.push(DraftVersion { number: self.last_number, ..version.clone() });
        effects.push(DraftEffect::Content(self.last_number, content));
        let pinned = self.draft.waiting().map(|it| it.draft_version);
        if let Some(place) = least_missed(&self.versions, pinned) {
            effects.extend(dropped(&self.versions.remove(place)));
        }
    }

    /// Deploys the versions, unless something that the people have relied on is no longer true.
    fn publish<'c>(
        &mut self,
        asked: &Publication,
        deploy: &'c Deploy,
        around: &Around,
        effects: &mut Vec<DraftEffect<'c>>,
    ) -> PublicationResult {
        if asked.withdrawn_by.is_some() {
            return PublicationResult::Withdrawn;
        }
        let deployed = |key: &str| around.deployed.get(key).copied().unwrap_or(0);
        if let Some((key, _)) = asked.expected.iter().find(|(key, it)| deployed(key) != **it) {
            let why = format!("somebody has deployed {key} meanwhile; publish again");
            return PublicationResult::Failed(why);
        }
        if let Some(place) = deploy.first_guarded(&around.drafts, &self.draft.key) {
            let key = &deploy.definitions[place].key;
            return PublicationResult::Failed(format!("{key} needs an agreement of its own"));
        }
        effects.push(DraftEffect::Deploy(deploy));
        self.draft.brought.extend(deploy.definitions.iter().map(|it| (it.key.clone(), it.version)));
        let own = deploy.definitions.iter().filter(|it| it.key == self.draft.key);
        self.draft.base_version =
            own.map(|it| it.version).fold(deployed(&self.draft.key), u32::max);
        for version in &mut self.versions {
            version.is_published |= version.number == asked.draft_version;
        }
        PublicationResult::Published(self.draft.base_version)
    }

    fn end<'c>(&mut self, id: Uuid, end: PublicationEnd) -> Option<DraftEffect<'c>> {
        let (ended, result) = (self.waiting(id)?, end.result.clone());
        ended.end = Some(end);
        let whole = Box::new(ended.clone());
        // The rows of all drafts are read often, so they stay small.
        ended.changes.clear();
        let PublicationResult::Published(version) = result else { return None };
        Some(DraftEffect::Published(version, whole))
    }
}

impl Deploy {
    /// The number of the first new version that needs an agreement, other than that of the process `own`.
    #[must_use]
    pub fn first_guarded(&self, drafts: &[ProcessDraft], own: &str) -> Option<usize> {
        let guards = || drafts.iter().filter(|it| it.key != own && it.rights.needs_agreement());
        self.definitions
            .iter()
            .position(|new| guards().any(|it| it.holds(&new.key, new.version.saturating_sub(1))))
    }
}

/// The files of a published version stay.
fn dropped<'c>(version: &DraftVersion) -> Option<DraftEffect<'c>> {
    (!version.is_published).then_some(DraftEffect::NoContent(version.number))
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
