//! Reads one partition's part of the lists of instances and incidents.

use std::sync::Arc;

use engine::{Instance, Key, Partition, Standing, Status};
use proto::v1;
use raft_store::ReadError;

use super::{Answered, Reading, unreadable};
use crate::convert;
use crate::request::{Found, IncidentsQuery, InstancesQuery, Page, Paged};

/// Most rows that one page looks at. Then it is returned unfinished.
const ROWS_MAX: usize = 10_000;

impl Reading<'_> {
    /// Instances.
    pub(super) fn instances(&self, query: &InstancesQuery) -> Answered<Found> {
        if let (Some(definition), Some(business_key)) = (&query.definition, &query.business_key) {
            return self.of_business_key(query, definition, business_key);
        }
        let page = filtered(
            self.reader.partition(),
            &query.page,
            |after, count_max| self.reader.instances(query.definition.as_deref(), after, count_max),
            |key| self.summary(key, query.running),
        );
        Ok(Found::Instances(page?))
    }

    /// Open incidents.
    pub(super) fn incidents(&self, query: &IncidentsQuery) -> Answered<Found> {
        // The incidents of one instance come one after the other.
        let mut newest: Option<Standing> = None;
        let view = |key: Key| {
            if newest.as_ref().is_none_or(|standing| standing.instance != key.instance()) {
                let (instance, model) = self.loaded(key.instance())?;
                newest = Some(Standing::of(&model, &instance));
            }
            Ok(newest.as_ref().and_then(|standing| incident(standing, key, query)))
        };
        let rows = |after, count_max| self.reader.incidents(after, count_max);
        Ok(Found::Incidents(filtered(self.reader.partition(), &query.page, rows, view)?))
    }

    fn of_business_key(
        &self,
        query: &InstancesQuery,
        definition: &str,
        business_key: &str,
    ) -> Answered<Found> {
        let row = self.reader.business_key(definition, business_key).map_err(unreadable)?;
        let keys = row.into_iter().flat_map(|row| row.before.into_iter().chain([row.instance]));
        let keys: Vec<Key> = keys.collect();
        let rows = |after: Option<Key>, count_max: usize| {
            let behind = keys.iter().copied().filter(|key| after < Some(*key));
            let keys: Vec<Key> = behind.take(count_max).collect();
            let next = keys.last().copied().filter(|_| keys.len() == count_max);
            Ok(raft_store::Page { keys, next })
        };
        let view = |key| self.summary(key, query.running);
        Ok(Found::Instances(filtered(self.reader.partition(), &query.page, rows, view)?))
    }

    pub(super) fn summary(
        &self,
        key: Key,
        running: Option<bool>,
    ) -> Answered<Option<v1::InstanceSummary>> {
        if running.is_some() && running != self.reader.runs(key).map_err(unreadable)? {
            return Ok(None);
        }
        let instance = self.reader.instance(key).map_err(unreadable)?;
        let is_wanted = |instance: &Arc<Instance>| {
            instance.has_started()
                && running.is_none_or(|running| running == (instance.status() == Status::Running))
        };
        let Some(instance) = instance.filter(is_wanted) else { return Ok(None) };
        let model = self.model(instance.definition())?;
        let standing = Standing::of(&model, &instance);
        let nodes = standing.nodes().into_iter().map(str::to_owned).collect();
        Ok(Some(v1::InstanceSummary {
            key: convert::key(standing.instance),
            definition_key: standing.definition.key.as_ref().to_owned(),
            definition_version: standing.definition.version,
            nodes,
            nodes_truncated: standing.current_count as usize > standing.current.len(),
            incident_count: u32::try_from(standing.incidents.len()).unwrap_or(u32::MAX),
            parent_key: standing.parent.map(convert::key),
            business_key: standing.business_key,
            initiator: standing.initiator,
            started_at_ms: convert::millis(standing.started_at),
            version: standing.version,
            generation: standing.generation,
            outcome: standing.outcome.map(convert::outcome),
        }))
    }
}

/// An incident of an instance, if it passes the filters.
fn incident(
    standing: &Standing,
    key: Key,
    query: &IncidentsQuery,
) -> Option<(i64, v1::IncidentItem)> {
    let is =
        |wanted: &Option<String>, found: &str| wanted.as_ref().is_none_or(|wanted| wanted == found);
    let incident = standing.incidents.iter().find(|incident| incident.key == key)?;
    let is_wanted =
        is(&query.definition, &standing.definition.key) && is(&query.code, &incident.code);
    is_wanted.then(|| {
        let item = v1::IncidentItem {
            incident: Some(convert::incident(incident.clone())),
            instance_key: convert::key(standing.instance),
            definition_key: standing.definition.key.as_ref().to_owned(),
            definition_version: standing.definition.version,
            business_key: standing.business_key.clone(),
        };
        (convert::millis(standing.started_at), item)
    })
}

/// One partition's part of a list: reads rows until there are enough items.
pub(super) fn filtered<T>(
    partition: Partition,
    page: &Page,
    rows: impl Fn(Option<Key>, usize) -> Result<raft_store::Page, ReadError>,
    mut item: impl FnMut(Key) -> Answered<Option<T>>,
) -> Answered<Paged<T>> {
    let count_max = page.items_max as usize;
    let mut after = page.after(partition);
    let mut items = Vec::new();
    let mut looked_at = 0;
    loop {
        let found = rows(after, count_max).map_err(unreadable)?;
        for key in &found.keys {
            looked_at += 1;
            after = Some(*key);
            items.extend(item(*key)?);
            if items.len() == count_max {
                break;
            }
        }
        let is_last = found.next.is_none() && found.keys.last().copied() == after;
        if is_last || found.keys.is_empty() {
            return Ok(Paged { items, next: None });
        }
        if items.len() == count_max || looked_at >= ROWS_MAX {
            return Ok(Paged { items, next: after.map(|key| vec![key]) });
        }
    }
}
