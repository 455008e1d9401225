//! Uploads with their pieces, and the preferences of people.

use engine::{Applied, KeptChange, PIECE_BYTES, Partition, Upload, UploadRoom};
use uuid::Uuid;

use crate::codec;
use crate::error::Result;
use crate::keys::{RowKey, table};
use crate::rows::{Rows, Then};

/// A smaller upload counts as this much. So the limits in bytes also bound the number of rows.
const COUNTED_BYTES_MIN: u64 = 64 * 1024;

/// The uploads, preferences and drafts of processes of a partition.
pub struct KeptRows<'a> {
    pub(crate) db: &'a Rows<'a>,
    pub(crate) partition: Partition,
}

fn uploads(partition: Partition, digest: &str) -> RowKey {
    RowKey::new(partition, table::UPLOAD).text(digest)
}

fn piece(partition: Partition, id: Uuid, number: u8) -> RowKey {
    RowKey::new(partition, table::UPLOAD_PIECE).uuid(id).raw(&[number])
}

fn owned(partition: Partition, owner: &str) -> RowKey {
    RowKey::new(partition, table::UPLOAD_BY_OWNER).text(owner)
}

fn used(partition: Partition) -> RowKey {
    RowKey::new(partition, table::UPLOADED_BYTES)
}

fn preferences(partition: Partition, user: &str) -> RowKey {
    RowKey::new(partition, table::PREFERENCE).text(user)
}

fn counted(upload: &Upload) -> u64 {
    upload.bytes.max(COUNTED_BYTES_MIN)
}

/// Reads fail if the disk does, or if a row can't be decoded.
impl KeptRows<'_> {
    /// The upload of an owner with a digest, whole or not.
    pub fn upload_of(&self, owner: &str, digest: &str) -> Result<Option<Upload>> {
        match super::get(self.db, &owned(self.partition, owner).raw(digest.as_bytes()))? {
            Some(id) => super::get(self.db, &uploads(self.partition, digest).uuid(id)),
            None => Ok(None),
        }
    }

    /// A page of the uploads of an owner, behind a digest.
    pub fn uploads_of(&self, owner: &str, after: &str) -> Result<Vec<Upload>> {
        let all = owned(self.partition, owner);
        let from = all.clone().raw(after.as_bytes()).next();
        let found = super::list(self.db, &all, &from, usize::MAX, |row, _| {
            self.upload_of(owner, &String::from_utf8_lossy(&row[all.bytes().len()..]))
        })?;
        Ok(found.into_iter().flatten().collect())
    }

    /// Any whole upload with a digest.
    pub fn whole_upload(&self, digest: &str) -> Result<Option<Upload>> {
        let (all, mut found) = (uploads(self.partition, digest), None);
        self.db.scan(&all, all.bytes(), |_, value| {
            found = Some(codec::decode::<Upload>(value)?).filter(|it| it.missing == 0);
            Ok(if found.is_some() { Then::Stop } else { Then::GoOn })
        })?;
        Ok(found)
    }

    /// A piece of an upload.
    pub fn piece(&self, id: Uuid, number: u8) -> Result<Option<Vec<u8>>> {
        self.db.get(piece(self.partition, id, number))
    }

    /// Names and values of the preferences of a person, by name.
    pub fn preferences(&self, user: &str) -> Result<Vec<(String, String)>> {
        let all = preferences(self.partition, user);
        super::list(self.db, &all, &all, usize::MAX, |row, value| {
            let name = String::from_utf8_lossy(&row[all.bytes().len()..]);
            Ok((name.into_owned(), codec::decode(value)?))
        })
    }
}

/// If a change is beyond one of its limits, the answer is `Stale` with that limit.
pub(crate) fn apply(
    db: &mut Rows<'_>,
    partition: Partition,
    change: &KeptChange,
) -> Result<Applied> {
    let mut reached = None;
    match change {
        KeptChange::Begin(owner, upload, room) => {
            reached = begin(db, partition, owner, upload, room)?;
        }
        KeptChange::Piece { of: (digest, id), number, content } => {
            let (row, bit) = (uploads(partition, digest).uuid(*id), 1 << number);
            if let Some(upload) = super::get::<Upload>(db, &row)?.filter(|it| it.missing & bit > 0)
            {
                db.put(piece(partition, *id, *number), content.clone());
                db.put(row, codec::encode(&Upload { missing: upload.missing & !bit, ..upload }));
            }
        }
        KeptChange::Remove(owner, digest) => remove(db, partition, owner, digest)?,
        KeptChange::Forget(user) => {
            for all in [preferences(partition, user), owned(partition, user)] {
                keys_of(db, &all)?.into_iter().for_each(|row| db.delete(row));
            }
            db.delete(used(partition).text(user));
            super::process_draft::forget(db, partition, user)?;
        }
        KeptChange::Draft(key, change) => super::process_draft::apply(db, partition, key, change)?,
        KeptChange::Prefer { user, name, value, count_max } => {
            let all = preferences(partition, user);
            let row = all.clone().raw(name.as_bytes());
            let others = keys_of(db, &all)?.iter().filter(|it| *it != row.bytes()).count();
            match value {
                None => db.delete(row),
                Some(_) if others as u64 >= *count_max => reached = Some(*count_max),
                Some(value) => db.put(row, codec::encode(value)),
            }
        }
    }
    Ok(reached.map_or(Applied::Done { revision: 0 }, |revision| Applied::Stale { revision }))
}

/// Returns the limit that has no room for the upload, if there is one.
fn begin(
    db: &mut Rows<'_>,
    partition: Partition,
    owner: &str,
    upload: &Upload,
    room: &UploadRoom,
) -> Result<Option<u64>> {
    let row = owned(partition, owner).raw(upload.digest.as_bytes());
    if db.get(&row)?.is_some() {
        return Ok(None);
    }
    let last: Option<(u64, u64)> = super::get(db, &used(partition).text(owner))?;
    let (day, before) = last.filter(|it| it.0 >= room.day).unwrap_or((room.day, 0));
    if before + counted(upload) > room.day_bytes_max {
        return Ok(Some(room.day_bytes_max));
    }
    if !upload.in_bucket {
        let all = super::get::<u64>(db, &used(partition))?.unwrap_or(0) + counted(upload);
        if all > room.bytes_max {
            return Ok(Some(room.bytes_max));
        }
        db.put(used(partition), codec::encode(&all));
    }
    db.put(used(partition).text(owner), codec::encode(&(day, before + counted(upload))));
    db.put(row, codec::encode(&upload.id));
    db.put(uploads(partition, &upload.digest).uuid(upload.id), codec::encode(upload));
    Ok(None)
}

fn remove(db: &mut Rows<'_>, partition: Partition, owner: &str, digest: &str) -> Result<()> {
    let Some(upload) = (KeptRows { db, partition }).upload_of(owner, digest)? else {
        return Ok(());
    };
    for number in 0..=upload.bytes / PIECE_BYTES as u64 {
        db.delete(piece(partition, upload.id, number as u8));
    }
    if !upload.in_bucket {
        let all = super::get::<u64>(db, &used(partition))?.unwrap_or(0);
        db.put(used(partition), codec::encode(&all.saturating_sub(counted(&upload))));
    }
    db.delete(owned(partition, owner).raw(digest.as_bytes()));
    db.delete(uploads(partition, digest).uuid(upload.id));
    Ok(())
}

fn keys_of(db: &Rows<'_>, prefix: &RowKey) -> Result<Vec<Vec<u8>>> {
    let mut found = Vec::new();
    db.scan(prefix, prefix.bytes(), |row, _| {
        found.push(row.to_vec());
        Ok(Then::GoOn)
    })?;
    Ok(found)
}
