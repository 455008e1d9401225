//! Deployed definitions: their rows, their files, the newest version of each, and the versions that
//! other partitions may not have yet.

use engine::{DefinitionRow, Deploy, Digest, Partition};

use super::get;
use crate::codec;
use crate::error::{ReadError, Result};
use crate::keys::{RowKey, table};
use crate::rows::{Rows, Then};
use crate::state::apply::DEPLOYING_PARTITION;

fn version_key(partition: Partition, table: u8, key: &str, version: u32) -> RowKey {
    RowKey::new(partition, table).text(key).version(version)
}

/// True if the version is deployed.
pub(crate) fn exists(db: &Rows<'_>, partition: Partition, key: &str, version: u32) -> Result<bool> {
    let key = version_key(partition, table::DEFINITION, key, version);
    Ok(db.get(key)?.is_some())
}

/// A version.
pub(crate) fn definition(
    db: &Rows<'_>,
    partition: Partition,
    key: &str,
    version: u32,
) -> Result<Option<DefinitionRow>> {
    get(db, &version_key(partition, table::DEFINITION, key, version))
}

/// The file with this digest.
pub(crate) fn file(db: &Rows<'_>, partition: Partition, digest: Digest) -> Result<Option<Vec<u8>>> {
    db.get(RowKey::new(partition, table::FILE).uuid(digest))
}

/// Newest version of a definition.
pub(crate) fn latest(db: &Rows<'_>, partition: Partition, key: &str) -> Result<Option<u32>> {
    get(db, &RowKey::new(partition, table::LATEST).text(key))
}

/// Newest versions in the order of keys, from the one after key `after`.
pub(crate) fn newest(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<&str>,
    limit: usize,
) -> Result<Vec<DefinitionRow>> {
    let prefix = RowKey::new(partition, table::LATEST);
    let from = after.map_or_else(|| prefix.clone(), |after| prefix.clone().text(after).next());
    super::list(db, &prefix, &from, limit, |row, value| {
        let mut key = RowKey::new(partition, table::DEFINITION).bytes().to_vec();
        key.extend_from_slice(&row[prefix.bytes().len()..]);
        let version: u32 = codec::decode(value)?;
        key.extend_from_slice(&version.to_be_bytes());
        let missing = || ReadError::Damaged("the newest version of a definition is missing".into());
        Ok(codec::decode(&db.get(key)?.ok_or_else(missing)?)?)
    })
}

/// Versions of one definition, newest first.
pub(crate) fn versions(
    db: &Rows<'_>,
    partition: Partition,
    key: &str,
    limit: usize,
) -> Result<Vec<DefinitionRow>> {
    let Some(latest) = latest(db, partition, key)? else { return Ok(Vec::new()) };
    let oldest = latest.saturating_sub(u32::try_from(limit).unwrap_or(u32::MAX));
    let found = (oldest + 1..=latest).rev().map(|version| {
        get::<DefinitionRow>(db, &version_key(partition, table::DEFINITION, key, version))
    });
    found.filter_map(Result::transpose).collect()
}

/// Versions in order of key and version, from the one after `after`.
pub(crate) fn list(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<(&str, u32)>,
    limit: usize,
) -> Result<Vec<DefinitionRow>> {
    let prefix = RowKey::new(partition, table::DEFINITION);
    let from = match after {
        None => prefix.clone(),
        Some((key, version)) => prefix.clone().text(key).version(version.saturating_add(1)),
    };
    super::list(db, &prefix, &from, limit, |_, value| Ok(codec::decode(value)?))
}

/// Stores files and versions. A version that exists already is not changed.
pub(crate) fn put_all(db: &mut Rows<'_>, partition: Partition, deploy: &Deploy) -> Result<()> {
    for (digest, file) in &deploy.files {
        put_file(db, partition, *digest, file);
    }
    for row in &deploy.definitions {
        let key = row.key.as_str();
        if exists(db, partition, key, row.version)? {
            continue;
        }
        let latest = latest(db, partition, key)?;
        put(db, partition, row, latest);
        if partition == DEPLOYING_PARTITION {
            put_undistributed(db, partition, key, row.version);
        }
    }
    Ok(())
}

/// Stores a version. The newest version of a key is the highest one.
pub(crate) fn put(
    db: &mut Rows<'_>,
    partition: Partition,
    row: &DefinitionRow,
    latest: Option<u32>,
) {
    let version = row.version;
    db.put(version_key(partition, table::DEFINITION, &row.key, version), codec::encode(row));
    if latest.is_none_or(|latest| latest < version) {
        let key = RowKey::new(partition, table::LATEST).text(&row.key);
        db.put(key, codec::encode(&version));
    }
}

/// Stores a file. If the digest is already there, so are the same bytes.
pub(crate) fn put_file(db: &mut Rows<'_>, partition: Partition, digest: Digest, file: &[u8]) {
    db.put(RowKey::new(partition, table::FILE).uuid(digest), file);
}

/// Notes that the other partitions may not have this version yet.
pub(crate) fn put_undistributed(db: &mut Rows<'_>, partition: Partition, key: &str, version: u32) {
    let row_key = version_key(partition, table::UNDISTRIBUTED, key, version);
    db.put(row_key, codec::encode(&(key, version)));
}

/// Notes that every partition has this version.
pub(crate) fn delete_undistributed(
    db: &mut Rows<'_>,
    partition: Partition,
    key: &str,
    version: u32,
) {
    db.delete(version_key(partition, table::UNDISTRIBUTED, key, version));
}

/// Versions that other partitions may not have yet. This is the whole list, because somebody who
/// waits for one of them must not miss it.
pub(crate) fn undistributed(db: &Rows<'_>, partition: Partition) -> Result<Vec<(String, u32)>> {
    let prefix = RowKey::new(partition, table::UNDISTRIBUTED);
    let (mut found, mut from) = (Vec::new(), Some(prefix.bytes().to_vec()));
    // Only a new search skips the tombstones behind a row.
    while let Some(start) = from.take() {
        db.scan(&prefix, &start, |key, value| {
            found.push(codec::decode(value)?);
            from = Some([key, &[0]].concat());
            Ok(Then::Stop)
        })?;
    }
    Ok(found)
}
