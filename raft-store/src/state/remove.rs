//! Removes a finished instance. Only the row of its business key stays.
//!
//! The first record takes the instance out of every list, together with its oldest steps. A long history
//! needs further records, so that none of them holds up the partition. The instance is listed as finished
//! until its last step is gone: so the next leader finds what is left.

use engine::{Applied, Finished};

use super::apply::Memory;
use crate::error::Result;
use crate::rows::{Rows, Then};
use crate::tables::counts::Counts;
use crate::tables::{
    dispatch, done, done_since, feed, finished, history, index, instance, remarks, usage,
};

/// One record stops removing steps once they have this many bytes.
const STEPS_BYTES_MAX: usize = 16 * 1024;

/// Removes the instance or a further part of it, unless it has changed since it was listed. The answer
/// has the revision that its history is removed up to.
pub(super) fn apply(db: &mut Rows<'_>, memory: &mut Memory, listed: &Finished) -> Result<Applied> {
    let key = listed.instance;
    let (row, value) = finished::row(listed);
    if db.get(&row)?.as_ref() != Some(&value) {
        return Ok(Applied::Stale { revision: 0 });
    }
    if let Some(found) = memory.take(db, key)? {
        index::all_rows(&found.instance).into_keys().for_each(|row| db.delete(row));
        instance::delete_checkpoint(db, key);
        done_since::delete(db, key)?;
        memory.counts = memory.counts.changed(&Counts::of(&found.instance), &Counts::default());
        usage::moved(db, key.partition(), usage::counted_for(&found.instance), None)?;
        memory.feed.retain(|step| step.instance != key);
    }
    let (mut steps, mut bytes) = (Vec::new(), 0);
    history::steps(db, key, 0, |step| {
        bytes += step.bytes;
        steps.push(step);
        if bytes < STEPS_BYTES_MAX { Then::GoOn } else { Then::Stop }
    })?;
    memory.removed_bytes += bytes as u64;
    for step in &steps {
        step.events
            .iter()
            .flat_map(|it| [done::key(key, it), remarks::key(key, it)])
            .flatten()
            .for_each(|row| db.delete(row));
        step.events.iter().for_each(|event| dispatch::delete(db, key, event));
        for gone in feed::remove(db, step.index, key)? {
            usage::add(db, key.partition(), &gone.definition, (0, -gone.bytes.cast_signed()))?;
        }
        history::delete(db, key, step);
    }
    let revision = steps.last().map_or(listed.revision, |it| it.before + it.events.len() as u64);
    if revision < listed.revision {
        db.put(row, value)
    } else {
        db.delete(row)
    }
    Ok(Applied::Done { revision })
}
