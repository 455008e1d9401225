//! Applies the records of an import. The steps of the past lead to the same rows as live ones, but
//! the feed has only one entry for them.

use engine::{
    Applied, Batch, Digest, FamilyRecord, ImportChange, Instance, MemberFacts, Partition,
};

use super::apply::{Memory, write_step};
use crate::error::Result;
use crate::rows::Rows;
use crate::tables::feed::FeedFacts;
use crate::tables::instance::{self, Folded};
use crate::tables::{business_key, imported, number};

pub(super) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    memory: &mut Memory,
    index: u64,
    change: &ImportChange,
) -> Result<Applied> {
    match change {
        ImportChange::Reserve { source, after, until } => {
            imported::reserve(db, partition, source, (*after, *until));
            memory.next_sequence = memory.next_sequence.max(until.saturating_add(1));
        }
        ImportChange::Family(family) => {
            if let Some(refusal) = refusal(db, partition, family)? {
                return Ok(refusal);
            }
            write_family(db, partition, memory, index, family)?;
        }
        ImportChange::Counters(counters) => {
            for (beginning, count) in counters {
                number::raise(db, partition, beginning, *count)?;
            }
        }
    }
    Ok(Applied::Done { revision: 0 })
}

/// The answer if one of the instances was imported before, or one of their keys is not free.
fn refusal(db: &Rows<'_>, partition: Partition, family: &FamilyRecord) -> Result<Option<Applied>> {
    for name in &family.names {
        if let Some(first) = imported::find(db, partition, &name.source, &name.id)? {
            return Ok(Some(Applied::KeyTaken { instance: first.instance, digest: first.digest }));
        }
    }
    for MemberFacts { key, .. } in &family.members {
        let is_of_instance = key.partition() == partition && key.instance() == *key;
        if !is_of_instance || key.sequence() == 0 || instance::runs(db, *key)?.is_some() {
            return Ok(Some(Applied::Stale { revision: 0 }));
        }
    }
    Ok(None)
}

fn write_family(
    db: &mut Rows<'_>,
    partition: Partition,
    memory: &mut Memory,
    index: u64,
    family: &FamilyRecord,
) -> Result<()> {
    let mut start_digest = family.start_digest;
    for member in &family.members {
        let written = write_member(db, memory, index, member)?;
        if let Some((digest, root)) = start_digest.take().zip(written) {
            claim_business_key(db, &root.instance, digest)?;
        }
    }
    family.names.iter().for_each(|name| imported::put(db, partition, name));
    memory.next_sequence = memory.next_sequence.max(family.last_sequence.saturating_add(1));
    Ok(())
}

fn write_member(
    db: &mut Rows<'_>,
    memory: &mut Memory,
    index: u64,
    member: &MemberFacts,
) -> Result<Option<Folded>> {
    let (mut folded, earlier) = (None::<Folded>, memory.feed.len());
    for (now, events) in member.steps.iter().filter(|it| !it.1.is_empty()) {
        let step = Batch {
            instance: member.key,
            base_revision: folded.as_ref().map_or(0, |it| it.instance.revision()),
            now: *now,
            events: events.clone(),
            request: None,
            start_digest: None,
        };
        folded = Some(write_step(db, memory, index, &step, folded)?);
    }
    // A reader of the feed that acts on facts must not act on the past again.
    let mut past = memory.feed.split_off(earlier);
    let bytes = past.iter().map(|it| it.bytes).sum();
    memory.feed.extend(past.pop().map(|it| FeedFacts { first: it.last + 1, bytes, ..it }));
    Ok(folded)
}

/// Other systems allow a business key twice. It stays with the first instance, unless that is a finished
/// one from such a system and the new one runs.
fn claim_business_key(db: &mut Rows<'_>, root: &Instance, digest: Digest) -> Result<()> {
    let Some(key) = root.business_key() else { return Ok(()) };
    let definition = &root.definition().key;
    let holder = business_key::find(db, root.key().partition(), definition, key)?;
    if let Some(holder) = holder.as_ref().filter(|it| it.freed.is_none()) {
        let gives_way = holder.digest.is_nil()
            && root.outcome().is_none()
            && instance::runs(db, holder.instance)? != Some(true);
        if !gives_way {
            return Ok(());
        }
    }
    business_key::give(db, definition, key, (root.key(), digest), holder);
    if root.gives_key_back() { business_key::set_free(db, root, true) } else { Ok(()) }
}
