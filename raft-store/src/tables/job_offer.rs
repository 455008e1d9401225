//! Jobs that a worker may lease now, by type.

use engine::{Key, Partition};

use crate::keys::{RowKey, table};

/// Jobs of a type.
pub(crate) fn prefix(partition: Partition, job_type: &str) -> RowKey {
    RowKey::new(partition, table::JOB_OFFER).text(job_type)
}

/// The row of an offered job.
pub(crate) fn row(job: Key, job_type: &str, priority: i64) -> RowKey {
    prefix(job.partition(), job_type).raw(&place((priority, job)).to_be_bytes())
}

/// The place of a job among those of its type.
pub(crate) fn place((priority, job): (i64, Key)) -> u128 {
    u128::from(i64::MAX.abs_diff(priority)) << 64 | u128::from(job.0)
}

/// Priority and key of the job at a place.
pub(crate) fn at(place: u128) -> (i64, Key) {
    (i64::MAX.wrapping_sub_unsigned((place >> 64) as u64), Key(place as u64))
}
