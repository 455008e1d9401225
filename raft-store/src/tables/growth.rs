//! What a cluster needs to grow: documents that its nodes read, the numbers of partitions that it has
//! had, and the directory on its way into a new partition.

use engine::{Applied, GrowthChange, Partition};

use super::{directory, get};
use crate::codec;
use crate::error::{ReadError, Result};
use crate::keys::{self, RowKey, table};
use crate::rows::{Rows, Then};

/// Bytes of rows after which a piece of the directory is closed.
const PIECE_BYTES_MAX: usize = 1024 * 1024;
/// The tables that make up the directory.
const DIRECTORY_TABLES: [u8; 6] = [
    table::DIRECTORY,
    table::PERSON,
    table::DEPARTMENT,
    table::CALENDAR,
    table::PERSON_REMOVED,
    table::HANDLERS,
];

/// Keys without their partition, and values.
type Piece = Vec<(bytes::Bytes, bytes::Bytes)>;

/// The revision of a document; 0 if there is none. It has a row of its own, so that a look costs little.
pub(crate) fn revision(db: &Rows<'_>, partition: Partition, name: &str) -> Result<u64> {
    Ok(get(db, &RowKey::new(partition, table::DOCUMENT).text(name))?.unwrap_or(0))
}

/// The revision and the content of a document.
pub(crate) fn document(
    db: &Rows<'_>,
    partition: Partition,
    name: &str,
) -> Result<Option<(u64, String)>> {
    get(db, &RowKey::new(partition, table::DOCUMENT).text(name).next())
}

/// The numbers of partitions that the cluster has had, as far as this partition was told.
pub(crate) fn counts(db: &Rows<'_>, partition: Partition) -> Result<Vec<u16>> {
    Ok(get(db, &RowKey::new(partition, table::PARTITION_COUNTS))?.unwrap_or_default())
}

pub(crate) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    change: &GrowthChange,
) -> Result<Applied> {
    match change {
        GrowthChange::Document { name, revision: next, json } => {
            let revision = revision(db, partition, name)?;
            if *next != revision + 1 {
                return Ok(Applied::Stale { revision });
            }
            let key = RowKey::new(partition, table::DOCUMENT).text(name);
            db.put(key.clone(), codec::encode(next));
            db.put(key.next(), codec::encode(&(next, json)));
        }
        GrowthChange::Counts(told) => {
            if told.len() > counts(db, partition)?.len() {
                db.put(RowKey::new(partition, table::PARTITION_COUNTS), codec::encode(told));
            }
        }
        // A partition that has some revision gets all later ones as changes.
        GrowthChange::Directory { .. } if directory::revision(db, partition)? > 0 => {
            drop_pieces(db, partition)?;
        }
        GrowthChange::Directory { revision, number, count, rows } => {
            let of_revision = RowKey::new(partition, table::DIRECTORY_PIECE).number(*revision);
            db.put(of_revision.clone().number(*number), rows.as_slice());
            if number + 1 == *count {
                return put_in_place(db, partition, &of_revision, *count);
            }
        }
    }
    Ok(Applied::Done { revision: 0 })
}

/// Makes the pieces the directory, unless one is missing.
fn put_in_place(
    db: &mut Rows<'_>,
    partition: Partition,
    of: &RowKey,
    count: u64,
) -> Result<Applied> {
    let pieces = (0..count).map(|number| db.get(of.clone().number(number)));
    let Some(pieces) = pieces.collect::<Result<Option<Vec<_>>>>()? else {
        return Ok(Applied::Stale { revision: 0 });
    };
    for piece in pieces {
        for (key, value) in codec::decode::<Piece>(&piece)? {
            db.put([&keys::group_prefix(partition), &key[..]].concat(), value);
        }
    }
    drop_pieces(db, partition).map(|()| Applied::Done { revision: 0 })
}

fn drop_pieces(db: &mut Rows<'_>, partition: Partition) -> Result<()> {
    let (all, mut found) = (RowKey::new(partition, table::DIRECTORY_PIECE), Vec::new());
    db.scan(&all, all.bytes(), |key, _| {
        found.push(key.to_vec());
        Ok(Then::GoOn)
    })?;
    found.into_iter().for_each(|key| db.delete(key));
    Ok(())
}

/// The records that give another partition the directory as it is now. There are none while it is empty.
pub(crate) fn directory_pieces(db: &Rows<'_>, partition: Partition) -> Result<Vec<GrowthChange>> {
    let moment = db.stored.snapshot();
    let Some(revision) = moment.get(RowKey::new(partition, table::DIRECTORY))? else {
        return Ok(Vec::new());
    };
    let (revision, own) = (codec::decode(&revision)?, keys::group_prefix(partition).len());
    let (mut pieces, mut piece, mut bytes) = (Vec::new(), Piece::new(), 0);
    for table in DIRECTORY_TABLES {
        let (prefix, mut options) =
            (RowKey::new(partition, table), rocksdb::ReadOptions::default());
        options.set_iterate_range(prefix.bytes().to_vec()..keys::after_prefix(prefix.bytes()));
        for row in moment.iterator_opt(rocksdb::IteratorMode::Start, options) {
            let (key, value) = row.map_err(ReadError::from)?;
            if bytes > PIECE_BYTES_MAX {
                pieces.push(codec::encode(&std::mem::take(&mut piece)));
                bytes = 0;
            }
            bytes += key.len() + value.len();
            piece.push((bytes::Bytes::from(key).slice(own..), value.into()));
        }
    }
    pieces.push(codec::encode(&piece));
    let count = pieces.len() as u64;
    let record = |(number, rows)| GrowthChange::Directory { revision, number, count, rows };
    Ok((0..).zip(pieces).map(record).collect())
}
