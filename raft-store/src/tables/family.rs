//! How many called instances run in each family. This limits a process that calls itself.

use engine::{Instance, Key, Status};

use super::get;
use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::Rows;

fn row(root: Key) -> RowKey {
    RowKey::new(root.partition(), table::FAMILY).key(root)
}

/// Called instances that run in the family of `root`.
pub(crate) fn running(db: &Rows<'_>, root: Key) -> Result<u32> {
    Ok(get(db, &row(root))?.unwrap_or(0))
}

/// True if the instance is counted in its family.
pub(crate) fn counts(instance: &Instance) -> bool {
    instance.parent().is_some() && instance.status() == Status::Running
}

/// Changes the count when a called instance begins to run or stops running.
pub(crate) fn put(db: &mut Rows<'_>, instance: &Instance, counted_before: bool) -> Result<()> {
    let counts = counts(instance);
    if counts == counted_before {
        return Ok(());
    }
    let before = running(db, instance.family())?;
    match if counts { before + 1 } else { before.saturating_sub(1) } {
        0 => db.delete(row(instance.family())),
        running => db.put(row(instance.family()), codec::encode(&running)),
    }
    Ok(())
}
