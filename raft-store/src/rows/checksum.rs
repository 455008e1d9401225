//! The running checksum of a replica: a sum over the rows that its entries have written and removed.
//!
//! It must depend on nothing but the entries and the rows that they met: not on how entries were grouped,
//! on caches, on restarts, or on the order of the writes of one entry. Replicas of two releases compare it,
//! so the way it is computed never changes.
//!
//! Raft makes logs equal, not rows. Each replica judges only itself: a leader's checksum in the log would let a
//! faulty leader stop all followers, and a full scan would read everything. A replica that differs is not
//! repaired, so the evidence stays.

use crate::keys::{PREFIX_BYTES, table};

/// What the change of one row adds to the sum of its entry. A removed row has no value.
pub(crate) fn of_row(key: &[u8], value: Option<&[u8]>) -> u64 {
    // A checkpoint only saves work, and each release may write it in its own way.
    if key.get(PREFIX_BYTES - 1) == Some(&table::CHECKPOINT) {
        return 0;
    }
    let value = value.map_or(0, |it| crc32fast::hash(it) ^ 1);
    mixed(u64::from(crc32fast::hash(key)) << 32 | u64::from(value))
}

/// The checksum after an entry whose rows have this sum.
pub(crate) fn after(before: u64, rows: u64) -> u64 {
    mixed(before.wrapping_add(rows))
}

/// Spreads every bit over all others, so that two changes don't cancel each other. No two numbers have
/// the same result, so a difference never goes away.
fn mixed(number: u64) -> u64 {
    let round = |it: u64| (it ^ it >> 32).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    round(round(round(number)))
}
