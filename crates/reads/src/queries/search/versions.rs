//! Counts instances by version. Drawers say the version, so no card is read.

use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

use super::DRAWERS_MAX;
use crate::queries::query::{Partitions, Query, Subject, answers, queries};
use crate::queries::{Answered, Reading, unreadable};
use crate::request::{Search, VersionCounts};

/// Most places in drawers that a partition looks at.
const PLACES_MAX: usize = 200_000;

queries!(CountVersions);

/// The numbers of instances that a search finds, by version.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct CountVersions {
    pub search: Search,
}

impl Query for CountVersions {
    type Answer = VersionCounts;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|_, parts| {
            answers(parts).fold(VersionCounts::default(), VersionCounts::and)
        })
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.version_counts(&self.search)
    }
}

impl Reading<'_> {
    fn version_counts(&self, search: &Search) -> Answered<VersionCounts> {
        self.searching(search, |searching| {
            let (drawers, all) = searching.fitting_drawers()?;
            // An instance is in a drawer for each of its nodes.
            let (mut found, mut left) = (BTreeMap::<u32, BTreeSet<u64>>::new(), PLACES_MAX);
            for drawer in drawers {
                let places = searching.catalogue.in_drawer(&drawer, left).map_err(unreadable)?;
                left -= places.len();
                for [.., key] in places {
                    found.entry(drawer.definition.version).or_default().insert(key);
                }
            }
            Ok(VersionCounts {
                by_version: found.into_iter().map(|(it, keys)| (it, keys.len() as u32)).collect(),
                capped: all == DRAWERS_MAX || left == 0,
            })
        })
    }
}
