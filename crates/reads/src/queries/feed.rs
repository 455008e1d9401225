//! Reads the changes of a partition: the facts of its steps, in the order of the log.

use std::collections::BTreeMap;

use engine::{Key, Partition};
use proto::v1;
use raft_store::{FeedFacts, FeedRow, StateReader};
use serde::{Deserialize, Serialize};

use super::query::{Partitions, Query, Subject, queries};
use super::{Answered, Facts, PAGE_BYTES_MAX, Reading, unreadable};
use crate::convert;
use crate::trace::trace;

/// After this many facts, a page ends with the current step.
const FACTS_MAX: u64 = 1_000;
/// Most steps that one page looks at. Then it is returned unfinished.
const ROWS_MAX: usize = 10_000;
/// Entries that are read at a time.
const ENTRIES_PAGE: usize = 32;
/// The kind of the one entry that an imported instance gets for its past.
const IMPORTED: &str = "instance.imported";

queries!(ReadFeed);

/// The changes of a partition, in the order of its log.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReadFeed {
    /// The partition.
    pub partition: Partition,
    /// Only steps after this index of its log.
    pub after: u64,
    /// Most steps to return, at least 1. Each step comes with all its facts.
    pub steps_max: u32,
    /// Only instances of this definition.
    pub definition: Option<String>,
    /// How long to wait for the first step, in milliseconds.
    pub wait_ms: u64,
}

impl Query for ReadFeed {
    type Answer = v1::FeedPage;

    fn subject(&self) -> Subject<'_> {
        self.definition.as_deref().map_or(Subject::Tenant, Subject::Definition)
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.partition)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.feed(self)
    }
}

/// The steps of a page.
struct Steps {
    rows: Vec<FeedRow>,
    next_after: u64,
    more: bool,
}

/// What is known of an instance in the page.
struct Known {
    business_key: Option<String>,
    /// Its facts in the page, oldest first.
    facts: std::vec::IntoIter<v1::TraceEntry>,
}

impl Reading<'_> {
    /// The steps after an index of the log.
    fn feed(&self, query: &ReadFeed) -> Answered<v1::FeedPage> {
        let Steps { rows, next_after, more } = steps(self.reader, query)?;
        // The facts of one instance have no gaps, so its history is read once for the whole page.
        let mut spans: BTreeMap<Key, (u64, u64)> = BTreeMap::new();
        for facts in rows.iter().flat_map(|row| &row.steps) {
            let first = facts.first.min(facts.last);
            spans.entry(facts.instance).or_insert((first, facts.last)).1 = facts.last;
        }
        let mut known = BTreeMap::new();
        for (key, (first, last)) in spans {
            known.extend(self.facts_of(key, first, last)?.map(|facts| (key, facts)));
        }
        let mut entries = Vec::new();
        // The last steps of an instance are still listed while it is being removed.
        let mut left_out = 0;
        let steps = rows.into_iter().flat_map(|row| std::iter::repeat(row.index).zip(row.steps));
        for (index, step) in steps {
            let is_import = step.is_import();
            let FeedFacts { instance, definition, first, last, .. } = step;
            let Some(known) = known.get_mut(&instance) else {
                left_out = index;
                continue;
            };
            for _ in first.min(last)..=last {
                let Some(mut fact) = known.facts.next() else { break };
                // Stored facts have no fact for their import, and their last one is no news.
                if is_import && fact.kind != IMPORTED {
                    let (sequence, at_ms, kind) = (fact.sequence, fact.at_ms, IMPORTED.to_owned());
                    fact = v1::TraceEntry { sequence, at_ms, kind, ..Default::default() };
                }
                entries.push(v1::FeedEntry {
                    instance_key: convert::key(instance),
                    definition_key: definition.clone(),
                    business_key: known.business_key.clone(),
                    position: Some(convert::position((self.reader.partition(), index))),
                    fact: Some(fact),
                });
            }
        }
        let removed_until = self.reader.feed_removed_until().map_err(unreadable)?.max(left_out);
        Ok(v1::FeedPage { removed_until, entries, next_after, truncated: more, position: None })
    }

    /// None if the instance is being removed.
    fn facts_of(&self, key: Key, first: u64, last: u64) -> Answered<Option<Known>> {
        let Some(instance) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(None);
        };
        let models = self.reads.models_of(self.reader, &instance)?;
        let count = usize::try_from(last - first + 1).unwrap_or(usize::MAX);
        let mut facts = Facts::new(self.reader, key);
        let (entries, _) = trace(
            models.iter().map(|it| it.definition()),
            key,
            &mut facts,
            first - 1,
            count,
            usize::MAX,
        );
        facts.check()?;
        let business_key = instance.business_key().map(str::to_owned);
        let is_whole = entries.len() == count && entries[0].sequence == first;
        Ok(is_whole.then(|| Known { business_key, facts: entries.into_iter() }))
    }
}

/// Selects the steps of a page. It has at least one step, if there is any. The steps of one entry stay
/// together, because a caller can only go on after an entry.
fn steps(reader: &StateReader, query: &ReadFeed) -> Answered<Steps> {
    let is_wanted = |step: &FeedFacts| {
        query.definition.as_ref().is_none_or(|wanted| *wanted == step.definition)
    };
    let mut found = Steps { rows: Vec::new(), next_after: query.after, more: true };
    let (mut steps, mut facts, mut bytes, mut looked_at) = (0, 0, 0, 0);
    // This is read first, so that no step before it can still come.
    let removed_until = reader.feed_removed_until().map_err(unreadable)?;
    while looked_at < ROWS_MAX {
        let page = reader.feed(found.next_after, ENTRIES_PAGE).map_err(unreadable)?;
        if page.is_empty() {
            found.next_after = found.next_after.max(removed_until);
            found.more = false;
            return Ok(found);
        }
        for mut row in page {
            looked_at += row.steps.len();
            row.steps.retain(is_wanted);
            for step in &row.steps {
                steps += 1;
                facts += step.last.saturating_sub(step.first) + 1;
                bytes += step.bytes;
            }
            let is_full =
                steps > query.steps_max || facts > FACTS_MAX || bytes > PAGE_BYTES_MAX as u64;
            if is_full && !row.steps.is_empty() && !found.rows.is_empty() {
                return Ok(found);
            }
            found.next_after = row.index;
            if !row.steps.is_empty() {
                found.rows.push(row);
            }
        }
    }
    Ok(found)
}
