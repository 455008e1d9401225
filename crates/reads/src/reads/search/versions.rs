//! Counts instances by version. Drawers say the version, so no card is read.

use std::collections::{BTreeMap, BTreeSet};

use super::DRAWERS_MAX;
use crate::reads::{Answered, Reading, unreadable};
use crate::request::{Found, Search, VersionCounts};

/// Most places in drawers that a partition looks at.
const PLACES_MAX: usize = 200_000;

impl Reading<'_> {
    pub(in crate::reads) fn version_counts(&self, search: &Search) -> Answered<Found> {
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
            Ok(Found::VersionCounts(VersionCounts {
                by_version: found.into_iter().map(|(it, keys)| (it, keys.len() as u32)).collect(),
                capped: all == DRAWERS_MAX || left == 0,
            }))
        })
    }
}
