//! Applies the records of one entry. Every replica gets the same rows and the same answer.
//!
//! It reads only rows, and changes them in memory first. Nothing here may depend on the clock, on
//! the options of this node, or on the order of a hash.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

use engine::{
    Applied, Batch, Deploy, DirectoryChange, Event, InstanceEvent, InstanceStarted, Key, Partition,
    Record,
};

use super::cache::InstanceCache;
use super::{import, lock, mailbox, remove};
use crate::error::Result;
use crate::rows::Rows;
use crate::tables::counts::{self, Counts};
use crate::tables::feed::{self, FeedFacts};
use crate::tables::index::{self, Touched};
use crate::tables::instance::{self, Folded};
use crate::tables::request::{self, Remembered};
use crate::tables::{
    access, business_key, definition, directory, dispatch, done, done_since, family, history, meta,
    number, order, remarks, usage,
};

/// The partition that decides the versions of definitions and the changes of the directory.
pub(crate) const DEPLOYING_PARTITION: Partition = Partition(0);

/// Rows of its own that a group's state machine keeps in memory.
pub(super) struct Memory {
    cache: Arc<Mutex<InstanceCache>>,
    /// Instances that records have used since the last write. They are not in the cache meanwhile.
    used: BTreeMap<Key, Folded>,
    /// The steps of the current entry.
    pub(super) feed: Vec<FeedFacts>,
    pub(super) counts: Counts,
    /// Bytes of history that were removed since the last write.
    pub(super) removed_bytes: u64,
    pub(super) next_sequence: u64,
    pub(super) requests: Remembered,
}

impl Memory {
    /// Reads these rows.
    pub(super) fn load(
        db: &Rows<'_>,
        partition: Partition,
        cache: Arc<Mutex<InstanceCache>>,
    ) -> Result<Self> {
        Ok(Self {
            cache,
            used: BTreeMap::new(),
            feed: Vec::new(),
            removed_bytes: 0,
            counts: counts::counts(db, partition)?,
            next_sequence: meta::next_sequence(db, partition)?,
            requests: Remembered::load(db, partition)?,
        })
    }

    /// Takes an instance out of the cache, or reads it. Readers use the stored rows until the next write.
    pub(super) fn take(&mut self, db: &Rows<'_>, key: Key) -> Result<Option<Folded>> {
        if key.sequence() >= self.next_sequence {
            return Ok(None);
        }
        match self.used.remove(&key).or_else(|| lock(&self.cache).take(key)) {
            Some(found) => Ok(Some(found)),
            None if instance::runs(db, key)?.is_none() => Ok(None),
            None => instance::fold(db, key),
        }
    }

    /// The rows are written, so readers may see the instances. Those that are over are not kept.
    pub(super) fn written(&mut self) {
        for used in std::mem::take(&mut self.used).into_values() {
            if !used.instance.is_over() {
                lock(&self.cache).put(used);
            }
        }
    }
}

/// Applies the records of the entry at `index`. Each gets its own answer.
pub(super) fn entry(
    db: &mut Rows<'_>,
    partition: Partition,
    memory: &mut Memory,
    index: u64,
    records: &[Record],
) -> Result<Vec<Applied>> {
    let (counts, next_sequence) = (memory.counts, memory.next_sequence);
    let answers = records.iter().map(|it| record(db, partition, memory, index, it));
    let answers = answers.collect::<Result<_>>()?;
    if !memory.feed.is_empty() {
        feed::put(db, partition, index, &memory.feed);
        for steps in memory.feed.chunk_by(|one, next| one.definition == next.definition) {
            let bytes: u64 = steps.iter().map(|it| it.bytes).sum();
            usage::add(db, partition, &steps[0].definition, (0, bytes.cast_signed()))?;
        }
        memory.feed.clear();
    }
    if memory.counts != counts {
        counts::put(db, partition, &memory.counts);
    }
    if memory.next_sequence != next_sequence {
        meta::put_next_sequence(db, partition, memory.next_sequence);
    }
    memory.requests.end_entry(db, partition, index)?;
    Ok(answers)
}

fn record(
    db: &mut Rows<'_>,
    partition: Partition,
    memory: &mut Memory,
    index: u64,
    record: &Record,
) -> Result<Applied> {
    match record {
        Record::Batch(step) => apply_step(db, partition, memory, index, step),
        Record::Deploy(deploy) => apply_deploy(db, partition, deploy),
        Record::Distributed { definitions } => {
            for (key, version) in definitions {
                definition::delete_undistributed(db, partition, key, *version);
            }
            Ok(Applied::Done { revision: 0 })
        }
        Record::Mailbox(mailed) => mailbox::apply(db, partition, memory, index, mailed),
        Record::Directory(change) => apply_directory(db, partition, change),
        Record::Rules(change) => {
            let applied = apply_directory(db, partition, &change.as_change())?;
            if matches!(applied, Applied::Done { .. }) {
                directory::put_rules(db, partition, change);
            }
            Ok(applied)
        }
        // The first time has told the revision.
        Record::DirectoryWithRows(_, rows) if access::is_repeat(db, partition, rows)? => {
            Ok(Applied::Done { revision: 0 })
        }
        Record::DirectoryWithRows(change, rows) => {
            let applied = apply_directory(db, partition, change)?;
            if matches!(applied, Applied::Done { .. }) {
                access::apply(db, partition, rows)?;
            }
            Ok(applied)
        }
        Record::DirectoryDistributed { revision } => {
            directory::delete_undistributed(db, partition, *revision)?;
            Ok(Applied::Done { revision: 0 })
        }
        Record::Access(change) => access::apply(db, partition, change),
        Record::Kept(change) => crate::tables::kept::apply(db, partition, change),
        Record::Order(id, change) => order::apply(db, partition, *id, change),
        Record::Growth(change) => crate::tables::growth::apply(db, partition, change),
        Record::Number(series) => number::draw(db, partition, series),
        Record::Import(change) => import::apply(db, partition, memory, index, change),
        Record::Remove(finished) => remove::apply(db, memory, finished),
        Record::Replied(replied) => {
            let first = request::complete(db, partition, index, replied)?;
            Ok(first.map_or(Applied::Done { revision: 0 }, Applied::Repeated))
        }
    }
}

/// Applies changes of the directory. A change that does not follow the current revision is left
/// out.
fn apply_directory(
    db: &mut Rows<'_>,
    partition: Partition,
    change: &DirectoryChange,
) -> Result<Applied> {
    let revision = directory::revision(db, partition)?;
    if change.revision != revision + 1 {
        return Ok(Applied::Stale { revision });
    }
    directory::put(db, partition, change)?;
    if partition == DEPLOYING_PARTITION {
        directory::put_undistributed(db, partition, change);
    }
    Ok(Applied::Done { revision: change.revision })
}

/// If a new version needs an agreement, nothing is stored. The answer is `Stale` with its place then.
fn apply_deploy(db: &mut Rows<'_>, partition: Partition, deploy: &Deploy) -> Result<Applied> {
    if let Some(place) = (crate::KeptRows { db, partition }).first_guarded(deploy, "")? {
        return Ok(Applied::Stale { revision: place as u64 });
    }
    definition::put_all(db, partition, deploy)?;
    Ok(Applied::Done { revision: 0 })
}

fn apply_step(
    db: &mut Rows<'_>,
    partition: Partition,
    memory: &mut Memory,
    index: u64,
    step: &Batch,
) -> Result<Applied> {
    if step.instance.partition() != partition {
        // The record was sent to the wrong group: no instance with that key can be here.
        return Ok(Applied::Stale { revision: 0 });
    }
    if let Some(asked) = &step.request
        && let Some(first) = request::find(db, partition, asked.id)?
    {
        return Ok(Applied::Repeated(first));
    }
    let unique = unique_key(step);
    let holder = match unique {
        Some((definition, key)) => business_key::find(db, partition, definition, key)?,
        None => None,
    };
    if let Some(row) = holder.as_ref().filter(|row| row.freed.is_none()) {
        return Ok(Applied::KeyTaken { instance: row.instance, digest: row.digest });
    }
    let key = step.instance;
    let before = memory.take(db, key)?;
    if let Some(refusal) = has_a_rival(db, step, before.as_ref())? {
        memory.used.extend(before.map(|before| (key, before)));
        return Ok(refusal);
    }
    let found = before.as_ref().map_or(0, |before| before.instance.revision());
    // If nothing happened in a step, only its reply is remembered.
    let writes = found == step.base_revision && !step.events.is_empty();
    let after = if writes { Some(write_step(db, memory, index, step, before)?) } else { before };
    memory.used.extend(after.map(|after| (key, after)));
    if found != step.base_revision {
        return Ok(Applied::Stale { revision: found });
    }
    if let Some((definition, business_key)) = unique {
        let given = (key, step.start_digest.unwrap_or_default());
        business_key::give(db, definition, business_key, given, holder);
    }
    memory.requests.note(db, partition, (index, step.now), step.request.as_slice());
    Ok(Applied::Done { revision: found + step.events.len() as u64 })
}

fn reopens(step: &Batch) -> bool {
    step.events.iter().any(|event| matches!(event, Event::Instance(InstanceEvent::Reopened(_))))
}

/// The refusal of a step if another instance has proposed the same start, or has taken the business key
/// of an instance that wants to run again.
fn has_a_rival(db: &Rows<'_>, step: &Batch, before: Option<&Folded>) -> Result<Option<Applied>> {
    let partition = step.instance.partition();
    if let Some(Event::Instance(InstanceEvent::Proposed(it))) = step.events.first() {
        return Ok(
            dispatch::proposed(db, partition, it.proposal)?.map(|_| Applied::Stale { revision: 0 })
        );
    }
    let reopened =
        before.map(|it| &it.instance).filter(|it| it.outcome().is_some() && reopens(step));
    // The business key of a called instance belongs to its caller.
    let reopened = reopened.filter(|it| it.parent().is_none());
    let Some((instance, key)) = reopened.and_then(|it| Some((it, it.business_key()?))) else {
        return Ok(None);
    };
    let row = business_key::find(db, partition, &instance.definition().key, key)?;
    Ok(row
        .filter(|row| row.instance != step.instance)
        .map(|row| Applied::KeyTaken { instance: row.instance, digest: row.digest }))
}

/// Definition and business key of a start, if no other instance may have both. A called instance may
/// have the business key of others, because the key belongs to its caller.
fn unique_key(step: &Batch) -> Option<(&str, &str)> {
    let first = step.events.iter().find(|event| !matches!(event, Event::Dispatch(_)))?;
    let Event::Instance(InstanceEvent::Started(started)) = first else { return None };
    let InstanceStarted { definition, business_key, parent, .. } = started;
    Some((&definition.key, business_key.as_deref().filter(|_| parent.is_none())?))
}

/// Writes the facts of a step: history, indexes, feed and counts. Returns the instance after it.
pub(super) fn write_step(
    db: &mut Rows<'_>,
    memory: &mut Memory,
    index: u64,
    step: &Batch,
    before: Option<Folded>,
) -> Result<Folded> {
    let key = step.instance;
    let mut folded = before.unwrap_or_else(|| Folded::unborn(key));
    let instance = Arc::make_mut(&mut folded.instance);
    let touched = Touched::by(&step.events, instance);
    let (rows_before, counted_before) = match step.base_revision {
        0 => Default::default(),
        _ => (touched.rows(instance), Counts::of(instance)),
    };
    let (in_family, counted_for) = (family::counts(instance), usage::counted_for(instance));
    for event in &step.events {
        if let Some((row, value)) = done::row(instance, event) {
            db.put(row, value);
        }
        if let Some(row) = remarks::key(instance.key(), event) {
            db.put(row, Vec::new());
        }
        done_since::follow(db, instance, event)?;
        dispatch::put(db, instance, event);
        instance.apply(event);
    }
    index::write(db, rows_before, touched.rows(instance));
    family::put(db, instance, in_family)?;
    usage::moved(db, key.partition(), counted_for, usage::counted_for(instance))?;
    if instance.gives_key_back() || reopens(step) {
        business_key::set_free(db, instance, instance.gives_key_back())?;
    }
    let bytes = history::put(db, index, step);
    memory.counts = memory.counts.changed(&counted_before, &Counts::of(instance));
    memory.next_sequence = memory.next_sequence.max(key.sequence() + 1);
    memory.feed.extend(instance.has_started().then(|| FeedFacts {
        instance: key,
        definition: instance.definition().key.as_ref().to_owned(),
        first: step.base_revision + 1,
        last: instance.revision(),
        bytes: bytes as u64,
    }));
    folded.grow(db, bytes);
    Ok(folded)
}

#[cfg(test)]
mod tests;
