//! Groups of incidents. Each group is one drawer, so only its oldest card is read.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use proto::v1;
use serde::{Deserialize, Serialize};

use super::DRAWERS_MAX;
use crate::queries::query::{Partitions, Query, Subject, answers, queries};
use crate::queries::{Answered, Reading, unreadable};
use crate::request::{Hit, Search};

/// Most incidents of a group that a partition counts.
const COUNTED_MAX: usize = 10_000;
/// Most groups of a reply.
const GROUPS_MAX: usize = 1_000;

queries!(GroupIncidents);

/// The incidents that a search finds, in groups.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GroupIncidents {
    pub search: Search,
}

impl Query for GroupIncidents {
    type Answer = v1::GroupIncidentsReply;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|_, parts| merge_groups(answers(parts).collect()))
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.incident_groups(&self.search)
    }
}

impl Reading<'_> {
    fn incident_groups(&self, search: &Search) -> Answered<v1::GroupIncidentsReply> {
        self.searching(search, |searching| {
            let (drawers, all) = searching.fitting_drawers()?;
            let mut reply =
                v1::GroupIncidentsReply { capped: all == DRAWERS_MAX, ..Default::default() };
            for drawer in drawers {
                let places =
                    searching.catalogue.in_drawer(&drawer, COUNTED_MAX).map_err(unreadable)?;
                reply.capped |= places.len() == COUNTED_MAX;
                if let Some(card) =
                    searching.catalogue.cards_at([places[0]]).map_err(unreadable)?.pop()
                    && let Hit::Incident(oldest) = self.hit(card)?
                {
                    reply.groups.push(v1::IncidentGroup {
                        count: places.len() as u32,
                        oldest: Some(*oldest),
                    });
                }
            }
            Ok(reply)
        })
    }
}

/// Adds the groups of all partitions.
fn merge_groups(parts: Vec<v1::GroupIncidentsReply>) -> v1::GroupIncidentsReply {
    let capped = parts.iter().any(|it| it.capped);
    let mut parts: Vec<_> = parts.into_iter().flat_map(|it| it.groups).collect();
    parts.sort_by_key(|it| Some(it.oldest.as_ref()?.incident.as_ref()?.raised_at_ms));
    let mut by_cause: BTreeMap<_, v1::IncidentGroup> = BTreeMap::new();
    for part in parts {
        by_cause
            .entry(part.oldest.as_ref().map(|it| it.cause.clone()))
            .and_modify(|it| it.count += part.count)
            .or_insert(part);
    }
    let mut groups: Vec<_> = by_cause.into_values().collect();
    groups.sort_by_key(|it| Reverse(it.count));
    let capped = capped || groups.len() > GROUPS_MAX;
    groups.truncate(GROUPS_MAX);
    v1::GroupIncidentsReply { groups, capped, positions: Vec::new() }
}
