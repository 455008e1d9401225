//! Counts instances by version and node. Drawers say both, so no card is read.

use engine::Key;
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
    /// Also counts them at each node.
    #[serde(default)]
    pub by_node: bool,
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
        on.version_counts(&self.search, self.by_node)
    }
}

impl Reading<'_> {
    fn version_counts(&self, search: &Search, by_node: bool) -> Answered<VersionCounts> {
        self.searching(search, |searching| {
            let (drawers, all) = searching.fitting_drawers()?;
            // An instance is in a drawer for each of its nodes.
            let (mut found, mut left) = (BTreeMap::<u32, BTreeSet<u64>>::new(), PLACES_MAX);
            let mut at_nodes = BTreeMap::<(u32, String), BTreeSet<Key>>::new();
            for drawer in drawers {
                let places = searching.catalogue.in_drawer(&drawer, left).map_err(unreadable)?;
                left -= places.len();
                if let Some(element) = drawer.element.filter(|_| by_node) {
                    let model = self.model(&drawer.definition)?;
                    let node = model.definition().element(element).id.clone();
                    let instances = places.iter().map(|[.., key]| Key(*key).instance());
                    at_nodes
                        .entry((drawer.definition.version, node))
                        .or_default()
                        .extend(instances);
                }
                for [.., key] in places {
                    found.entry(drawer.definition.version).or_default().insert(key);
                }
            }
            let mut by_node = BTreeMap::<u32, BTreeMap<String, u32>>::new();
            for ((version, node), keys) in at_nodes {
                let count = u32::try_from(keys.len()).unwrap_or(u32::MAX);
                by_node.entry(version).or_default().insert(node, count);
            }
            Ok(VersionCounts {
                by_node,
                by_version: found.into_iter().map(|(it, keys)| (it, keys.len() as u32)).collect(),
                capped: all == DRAWERS_MAX || left == 0,
            })
        })
    }
}
