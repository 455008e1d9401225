//! Reads the drafts of processes, and remembers who has one open.
//!
//! Visits are only in the memory of the leader. A new leader learns them again within seconds.

use std::collections::BTreeMap;
use std::sync::{Mutex, PoisonError};
use std::time::{Duration, Instant};

use proto::v1;

use super::{Answered, Reading, unreadable};
use crate::request::{DraftQuery, DraftState, Found};

/// How long a visit counts.
const VISIT: Duration = Duration::from_secs(15);
/// Most visits that are remembered. Further people are not shown to others.
const VISITS_MAX: usize = 10_000;
/// Most publications in a list.
const PUBLICATIONS_MAX: usize = 100;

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

impl Reading<'_> {
    pub(super) fn process_drafts(&self, query: &DraftQuery) -> Answered<Found> {
        let found = self.reader.kept(|kept| {
            let state = |draft: engine::ProcessDraft| {
                kept.deployed_version(&draft.key).map(|deployed| DraftState { draft, deployed })
            };
            Ok(match query {
                DraftQuery::All => {
                    let all = kept.process_drafts()?.into_iter().map(state);
                    Found::ProcessDrafts(all.collect::<Result<_, _>>()?)
                }
                DraftQuery::One(key) => {
                    Found::ProcessDraft(Box::new(state(kept.process_draft(key)?)?))
                }
                DraftQuery::Versions(key) => Found::DraftVersions(kept.draft_versions(key)?),
                DraftQuery::Content(key, number) => {
                    Found::DraftContent(kept.draft_content(key, *number)?)
                }
                DraftQuery::Publications(key, from) => {
                    Found::Publications(kept.publications(key, *from, PUBLICATIONS_MAX)?)
                }
                DraftQuery::Visit { key, user, element } => {
                    Found::DraftVisitors(self.reads.visits.note(key, user, element.as_ref()))
                }
            })
        });
        found.map_err(unreadable)
    }
}
