//! Cursors: the place where the next page of a list begins. Callers send this text back without
//! reading it.
//!
//! A cursor does not contain the query. The caller repeats that.

use engine::{Key, Partition};

use crate::error::{Answered, ApiError};
use reads::request::{EntryName, Rank};

/// Marks the format, so that a later one can be recognised.
const OF_KEYS: &str = "k1-";
const OF_DEFINITION: &str = "d1-";
const OF_DEPARTMENT: &str = "o1-";
const OF_PERSON: &str = "p1-";
const OF_NUMBER: &str = "n1-";
const OF_RANK: &str = "r1-";
const OF_INDEXES: &str = "c1-";

/// The cursor for a page that starts after these keys.
pub(crate) fn of_keys(keys: &[Key]) -> String {
    let keys: Vec<String> = keys.iter().map(|key| format!("{:x}", key.0)).collect();
    format!("{OF_KEYS}{}", keys.join("-"))
}

/// The keys after which the page of a cursor starts. Empty without a cursor.
pub(crate) fn keys(cursor: Option<&str>) -> Answered<Vec<Key>> {
    let count_max = usize::from(Partition::COUNT_MAX);
    let keys = read(cursor, |cursor| {
        let keys = cursor.strip_prefix(OF_KEYS)?.split('-').take(count_max + 1);
        let keys = keys.map(|key| u64::from_str_radix(key, 16).ok().map(Key));
        keys.collect::<Option<Vec<Key>>>().filter(|keys| keys.len() <= count_max)
    });
    Ok(keys?.unwrap_or_default())
}

/// The cursor for a page that starts after a version of a definition.
pub(crate) fn of_definition(key: &str, version: u32) -> String {
    format!("{OF_DEFINITION}{version}-{key}")
}

/// The version of a definition after which the page of a cursor starts. None without a cursor.
pub(crate) fn definition(cursor: Option<&str>) -> Answered<Option<(String, u32)>> {
    read(cursor, |cursor| {
        let (version, key) = cursor.strip_prefix(OF_DEFINITION)?.split_once('-')?;
        Some((key.to_owned(), version.parse().ok()?))
    })
}

/// The cursor for a page that starts after an entry of the directory.
pub(crate) fn of_entry(entry: &EntryName) -> String {
    match entry {
        EntryName::Department(id) => format!("{OF_DEPARTMENT}{id}"),
        EntryName::Person(id) => format!("{OF_PERSON}{id}"),
    }
}

/// The entry of the directory after which the page of a cursor starts. None without a cursor.
pub(crate) fn entry(cursor: Option<&str>) -> Answered<Option<EntryName>> {
    read(cursor, |cursor| match cursor.strip_prefix(OF_DEPARTMENT) {
        Some(id) => Some(EntryName::Department(id.to_owned())),
        None => Some(EntryName::Person(cursor.strip_prefix(OF_PERSON)?.to_owned())),
    })
}

/// The cursor for a page that starts after a position in a list with its own order.
pub(crate) fn of_rank(rank: &Rank) -> String {
    format!("{OF_RANK}{:x}-{:x}-{:x}", rank.value, rank.key.0, rank.number)
}

/// The position after which the page of a cursor starts. None without a cursor.
pub(crate) fn rank(cursor: Option<&str>) -> Answered<Option<Rank>> {
    read(cursor, |cursor| {
        let mut parts = cursor.strip_prefix(OF_RANK)?.split('-');
        let value = u128::from_str_radix(parts.next()?, 16).ok()?;
        let key = Key(u64::from_str_radix(parts.next()?, 16).ok()?);
        let number = u32::from_str_radix(parts.next()?, 16).ok()?;
        parts.next().is_none().then_some(Rank { value, key, number })
    })
}

/// The cursor for a page that starts with the item of this number.
pub(crate) fn of_number(number: usize) -> String {
    format!("{OF_NUMBER}{number}")
}

/// The number of the item with which the page of a cursor starts.
pub(crate) fn number(cursor: Option<&str>) -> Answered<usize> {
    Ok(read(cursor, |cursor| cursor.strip_prefix(OF_NUMBER)?.parse().ok())?.unwrap_or(0))
}

/// The cursor for the changes behind an index in the log of each partition.
pub(crate) fn of_indexes(indexes: &[u64]) -> String {
    let indexes: Vec<String> = indexes.iter().map(|index| format!("{index:x}")).collect();
    format!("{OF_INDEXES}{}", indexes.join("-"))
}

/// The indexes behind which the changes of a cursor begin. None without a cursor.
pub(crate) fn indexes(cursor: Option<&str>) -> Answered<Option<Vec<u64>>> {
    let indexes = read(cursor, |cursor| {
        let indexes = cursor.strip_prefix(OF_INDEXES)?.split('-');
        indexes.map(|index| u64::from_str_radix(index, 16).ok()).collect()
    });
    indexes.map_err(|_| ApiError::invalid("cursor is not of this stream; send that of a message"))
}

/// Reads a cursor, if there is one.
fn read<T>(cursor: Option<&str>, place: impl FnOnce(&str) -> Option<T>) -> Answered<Option<T>> {
    let Some(cursor) = cursor.filter(|cursor| !cursor.is_empty()) else { return Ok(None) };
    let foreign = "cursor is not one of this list; send next_cursor of the page before";
    place(cursor).map(Some).ok_or_else(|| ApiError::invalid(foreign))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cursors_come_back_as_they_went_out() {
        let list = vec![Key::instance_of(Partition(0), 7), Key::instance_of(Partition(255), 1)];
        assert_eq!(keys(Some(&of_keys(&list))).expect("it is ours"), list);
        let place = definition(Some(&of_definition("leave-request", 3))).expect("it is ours");
        assert_eq!(place, Some(("leave-request".to_owned(), 3)));
        assert_eq!(keys(None).expect("none is fine"), []);
        for of in [EntryName::Department("d-1".into()), EntryName::Person("ann".into())] {
            assert_eq!(entry(Some(&of_entry(&of))).expect("it is ours"), Some(of));
        }
        let place = Rank { value: u128::MAX, key: Key(7), number: 2 };
        assert_eq!(rank(Some(&of_rank(&place))).expect("it is ours"), Some(place));
        assert_eq!(rank(None).expect("none is fine"), None);
    }

    #[test]
    fn foreign_cursors_are_refused() {
        assert!(keys(Some("d1-3-leave")).is_err());
        assert!(keys(Some("k1-")).is_err());
        assert!(keys(Some("k1-zz")).is_err());
        assert!(keys(Some(&format!("k1-1{}", "-1".repeat(256)))).is_err());
        assert!(definition(Some("k1-1")).is_err());
        assert!(entry(Some("k1-1")).is_err());
        assert!(rank(Some("k1-1")).is_err());
        assert!(rank(Some("r1-1-2")).is_err());
        assert!(rank(Some("r1-1-2-3-4")).is_err());
        assert!(definition(Some("d1-x-leave")).is_err());
    }
}
