//! Reads the drafts of processes, and remembers who has one open.
//!
//! Visits are only in the memory of the leader. A new leader learns them again within seconds.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use proto::v1;
use serde::{Deserialize, Serialize};

use super::query::{Query, Subject, queries};
use super::{Answered, Reading, unreadable};

/// How long a visit counts.
const VISIT: Duration = Duration::from_secs(15);
/// Most visits that are remembered. Further people are not shown to others.
const VISITS_MAX: usize = 10_000;
/// Most publications in a list.
const PUBLICATIONS_MAX: usize = 100;

queries!(ListDrafts, GetDraft, ListDraftVersions, GetDraftContent, ListPublications, VisitDraft);

/// What is kept about a definition key, and what is deployed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct DraftState {
    /// The draft, its rights and its last publication.
    pub draft: engine::ProcessDraft,
    /// The newest deployed version; 0 if there is none.
    pub deployed: u32,
}

/// The state of all drafts.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListDrafts {}

impl Query for ListDrafts {
    type Answer = Vec<DraftState>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let found = on.reader.kept(|kept| {
            let state = |draft: engine::ProcessDraft| {
                kept.deployed_version(&draft.key).map(|deployed| DraftState { draft, deployed })
            };
            kept.process_drafts()?.into_iter().map(state).collect()
        });
        found.map_err(unreadable)
    }
}

/// The state of one draft. It is empty if nothing is kept.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetDraft {
    /// Definition key.
    pub key: String,
}

impl Query for GetDraft {
    type Answer = DraftState;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let found = on.reader.kept(|kept| {
            let draft = kept.process_draft(&self.key)?;
            Ok(DraftState { deployed: kept.deployed_version(&draft.key)?, draft })
        });
        found.map_err(unreadable)
    }
}

/// The versions of a draft that are kept, oldest first.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListDraftVersions {
    /// Definition key.
    pub key: String,
}

impl Query for ListDraftVersions {
    type Answer = Vec<engine::DraftVersion>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.draft_versions(&self.key)).map_err(unreadable)
    }
}

/// The files and cases of a version of a draft.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetDraftContent {
    /// Definition key.
    pub key: String,
    pub version: u32,
}

impl Query for GetDraftContent {
    type Answer = Option<Vec<u8>>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.kept(|kept| kept.draft_content(&self.key, self.version)).map_err(unreadable)
    }
}

/// The publications of a definition.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListPublications {
    /// Definition key.
    pub key: String,
    /// The newest version to return.
    pub from: u32,
}

impl Query for ListPublications {
    type Answer = Vec<engine::Publication>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader
            .kept(|kept| kept.publications(&self.key, self.from, PUBLICATIONS_MAX))
            .map_err(unreadable)
    }
}

/// Who else has a draft open.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct VisitDraft {
    /// Definition key.
    pub key: String,
    /// The person who asks.
    pub user: String,
    /// The element that they have chosen. None if they leave.
    pub element: Option<String>,
}

impl Query for VisitDraft {
    type Answer = Vec<v1::DraftVisitor>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        Ok(on.reads.visits.note(&self.key, &self.user, self.element.as_ref()))
    }
}

/// For each draft and person, when they were seen, and at which element.
#[derive(Default)]
pub(super) struct Visits(Mutex<BTreeMap<(String, String), (Instant, String)>>);

impl Visits {
    /// Notes a visit, or its end. Returns the other people at the draft.
    fn note(&self, key: &str, user: &str, element: Option<&String>) -> Vec<v1::DraftVisitor> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let own = (key.to_owned(), user.to_owned());
        all.retain(|name, (at, _)| at.elapsed() < VISIT && *name != own);
        let others = all.iter().filter(|((of, _), _)| of == key);
        let others = Vec::from_iter(others.map(|((_, user), (_, element))| v1::DraftVisitor {
            user: user.clone(),
            element: element.clone(),
        }));
        if let Some(element) = element.filter(|_| !user.is_empty() && all.len() < VISITS_MAX) {
            all.insert(own, (Instant::now(), element.clone()));
        }
        others
    }
}
