//! Kept messages by address, the times at which they expire, and those that are being delivered.

use engine::mailbox::{Address, Mail};
use engine::{Millis, Partition, Variables};

use super::{all, get};
use crate::codec;
use crate::error::{ReadError, Result};
use crate::keys::{self, RowKey, table};
use crate::rows::Rows;

fn prefix(partition: Partition, at: &Address) -> RowKey {
    RowKey::new(partition, table::MAIL).text(&at.name).text(&at.key)
}

fn variables_key(partition: Partition, number: u64) -> RowKey {
    RowKey::new(partition, table::MAIL_VARIABLES).number(number)
}

fn deadline_key(partition: Partition, deadline: Millis, number: u64) -> RowKey {
    RowKey::new(partition, table::MAIL_DEADLINE).number(deadline.0).number(number)
}

fn open_key(partition: Partition, number: u64) -> RowKey {
    RowKey::new(partition, table::MAIL_OPEN).number(number)
}

/// Messages kept at an address, oldest first.
pub(crate) fn list(db: &Rows<'_>, partition: Partition, at: &Address) -> Result<Vec<Mail>> {
    all(db, &prefix(partition, at))
}

/// A kept message.
pub(crate) fn find(
    db: &Rows<'_>,
    partition: Partition,
    at: &Address,
    number: u64,
) -> Result<Option<Mail>> {
    get(db, &prefix(partition, at).number(number))
}

/// The variables of a kept message.
pub(crate) fn variables(
    db: &Rows<'_>,
    partition: Partition,
    number: u64,
) -> Result<Option<Variables>> {
    get(db, &variables_key(partition, number))
}

/// Stores the variables of a kept message.
pub(crate) fn put_variables(
    db: &mut Rows<'_>,
    partition: Partition,
    number: u64,
    variables: &Variables,
) {
    db.put(variables_key(partition, number), codec::encode(variables));
}

/// Stores a message, and updates its other rows.
pub(crate) fn put(db: &mut Rows<'_>, partition: Partition, at: &Address, mail: &Mail) {
    let number = mail.number;
    db.put(prefix(partition, at).number(number), codec::encode(mail));
    if let Some(deadline) = mail.deadline {
        db.put(deadline_key(partition, deadline, number), codec::encode(at));
    }
    if mail.open.is_empty() {
        db.delete(open_key(partition, number));
    } else {
        db.put(open_key(partition, number), codec::encode(at));
    }
}

/// Removes the deadline of a message.
pub(crate) fn delete_deadline(
    db: &mut Rows<'_>,
    partition: Partition,
    deadline: Millis,
    number: u64,
) {
    db.delete(deadline_key(partition, deadline, number));
}

/// Removes a message with all its rows except the deadline.
pub(crate) fn delete(db: &mut Rows<'_>, partition: Partition, at: &Address, number: u64) {
    db.delete(prefix(partition, at).number(number));
    db.delete(variables_key(partition, number));
    db.delete(open_key(partition, number));
}

/// Messages that are being delivered, by number, from the one after `after`.
pub(crate) fn open(
    db: &Rows<'_>,
    partition: Partition,
    after: u64,
    limit: usize,
) -> Result<Vec<(u64, Address)>> {
    let prefix = RowKey::new(partition, table::MAIL_OPEN);
    let from = prefix.clone().number(after.saturating_add(1));
    super::list(db, &prefix, &from, limit, |key, value| {
        Ok((keys::last_number(key, "a row of a message")?, codec::decode(value)?))
    })
}

/// Deadlines in order of time, each with the address of its message.
pub(crate) fn deadlines(
    db: &Rows<'_>,
    partition: Partition,
    limit: usize,
) -> Result<Vec<(Millis, Address)>> {
    let prefix = RowKey::new(partition, table::MAIL_DEADLINE);
    super::list(db, &prefix, &prefix, limit, |key, value| {
        // The number of the message comes after the deadline.
        let at = keys::last_number(
            key.get(..keys::PREFIX_BYTES + 8).unwrap_or_default(),
            "a deadline row",
        )?;
        Ok((Millis(at), codec::decode(value)?))
    })
}

/// A page of all kept messages, by address and number.
pub(crate) fn page(
    db: &Rows<'_>,
    partition: Partition,
    after: Option<&(Address, u64)>,
) -> Result<Vec<(Address, Mail)>> {
    let all = RowKey::new(partition, table::MAIL);
    let from = after.map_or_else(|| all.clone(), |it| prefix(partition, &it.0).number(it.1).next());
    super::list(db, &all, &from, usize::MAX, |key, value| {
        let at = address_in(&key[keys::PREFIX_BYTES..]);
        let at = at.ok_or_else(|| ReadError::Damaged("a message has no address".into()))?;
        Ok((at, codec::decode(value)?))
    })
}

/// The address with which the rest of a key begins.
fn address_in(mut key: &[u8]) -> Option<Address> {
    let mut text = || {
        let length = u32::from_be_bytes(key.split_off(..4)?.try_into().ok()?);
        Some(str::from_utf8(key.split_off(..length as usize)?).ok()?.into())
    };
    Some(Address { name: text()?, key: text()? })
}
