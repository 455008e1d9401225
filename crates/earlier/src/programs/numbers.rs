//! The field numbers of release 65b7468, from its descriptors: tells an old message from one of
//! today, and renumbers it. Fields are matched by name, and no value is changed.

use std::sync::LazyLock;

use prost::encoding::{decode_varint, encode_varint};
use proto::reflect::{DescriptorPool, FieldDescriptor, Kind, MessageDescriptor};

/// The `.proto` files of that release, compiled without comments. They never change.
pub(super) static OLD: LazyLock<DescriptorPool> = LazyLock::new(|| {
    DescriptorPool::decode(&include_bytes!("descriptors.bin")[..]).expect("a test reads them")
});

/// The fields of today's requests into which old fields have moved.
const HOLDERS: [&str; 5] = ["task", "act", "page", "freshness", "filter"];

/// The value of a field on the wire. The API has no numbers of fixed length.
#[derive(Debug, Clone, Copy)]
pub(super) enum Sent<'a> {
    Number(u64),
    Bytes(&'a [u8]),
}

/// The fields of a message with their numbers. None if the bytes are no message.
pub(super) fn fields(mut bytes: &[u8]) -> Option<Vec<(u32, Sent<'_>)>> {
    let mut found = Vec::new();
    while !bytes.is_empty() {
        let (tag, value) = (decode_varint(&mut bytes).ok()?, decode_varint(&mut bytes).ok()?);
        let sent = match tag & 7 {
            0 => Sent::Number(value),
            2 => Sent::Bytes(bytes.split_off(..usize::try_from(value).ok()?)?),
            _ => return None,
        };
        found.push((u32::try_from(tag >> 3).ok()?, sent));
    }
    Some(found)
}

/// Appends a field to a message.
pub(super) fn append(message: &mut Vec<u8>, number: u32, sent: Sent<'_>) {
    let (wire_type, value, rest) = match sent {
        Sent::Number(value) => (0, value, &[][..]),
        Sent::Bytes(bytes) => (2, bytes.len() as u64, bytes),
    };
    encode_varint((u64::from(number) << 3) | wire_type, message);
    encode_varint(value, message);
    message.extend_from_slice(rest);
}

/// How many values would be senseless if the bytes were such a message. None if they can't be one,
/// because a number is unknown or a field has another type.
pub(super) fn doubts(of: &MessageDescriptor, bytes: &[u8]) -> Option<u32> {
    let (sent, mut count) = (fields(bytes)?, 0);
    let lacks = |name| {
        of.get_field_by_name(name).is_some_and(|field| sent.iter().all(|it| it.0 != field.number()))
    };
    for (number, value) in &sent {
        let field = of.get_field(*number)?;
        count += match (field.kind(), *value) {
            (Kind::Message(inner), Sent::Bytes(bytes)) => doubts(&inner, bytes)?,
            (Kind::String, Sent::Bytes(bytes)) => {
                is_odd_text(field.name(), str::from_utf8(bytes).ok()?).into()
            }
            (Kind::Bytes, Sent::Bytes(_)) => 0,
            (Kind::Message(_) | Kind::String | Kind::Bytes, _) | (_, Sent::Bytes(_)) => {
                return None;
            }
            // Both releases refuse an order without a sort.
            (Kind::Bool, Sent::Number(1)) if field.name() == "descending" => lacks("sort").into(),
            (_, Sent::Number(number)) => is_odd_number(&field, number).into(),
        };
    }
    Some(count)
}

/// A message that is taken for a text has control characters.
fn is_odd_text(name: &str, text: &str) -> bool {
    let place = text.strip_prefix("k1-").or_else(|| text.strip_prefix("r1-"));
    let is_place =
        |it: &str| it.len() >= 6 && it.bytes().all(|it| it.is_ascii_hexdigit() || it == b'-');
    match name {
        "cursor" => !text.is_empty() && text.get(1..3) != Some("1-"),
        _ => text.contains(char::is_control) || place.is_some_and(is_place),
    }
}

/// A letter or a word of an enum that is taken for a time lies in the first second of 1970.
fn is_odd_number(field: &FieldDescriptor, number: u64) -> bool {
    match field.kind() {
        Kind::Bool => number > 1,
        Kind::Enum(of) => i32::try_from(number).ok().and_then(|it| of.get_value(it)).is_none(),
        Kind::Int64 => field.name().ends_with("_ms") && (1..1_000).contains(&number),
        _ => false,
    }
}

/// Today's message for an old one. None if the bytes are no old message.
pub(super) fn renumbered(
    old: &MessageDescriptor,
    today: &MessageDescriptor,
    bytes: &[u8],
) -> Option<Vec<u8>> {
    let mut made = Vec::with_capacity(bytes.len() + 16);
    for (number, sent) in fields(bytes)? {
        let field = old.get_field(number)?;
        match (field.name(), field.kind(), sent) {
            ("task_of_node", Kind::Message(inner), Sent::Bytes(bytes)) => {
                // A return has a `node` of its own, so the task's must not be looked for by name.
                let task = today.get_field_by_name("task");
                let kind = task.as_ref().map(FieldDescriptor::kind);
                let holder = kind.as_ref().and_then(Kind::as_message).unwrap_or(today);
                let named = renumbered(&inner, holder, bytes)?;
                match task {
                    Some(task) => append(&mut made, task.number(), Sent::Bytes(&named)),
                    None => made.extend(named),
                }
            }
            ("status", _, Sent::Number(0)) => {}
            ("status", _, Sent::Number(status)) => {
                let state = match status {
                    1 => "running".to_owned(),
                    2 => "finished".to_owned(),
                    refused => refused.to_string(),
                };
                put(&mut made, today, "state", Sent::Bytes(state.as_bytes()))?;
            }
            (name, ..) => put(&mut made, today, name, sent)?,
        }
    }
    Some(made)
}

/// Appends the field of this name, in its holder if it has one. Readers merge the parts of a holder.
pub(super) fn put(
    message: &mut Vec<u8>,
    of: &MessageDescriptor,
    name: &str,
    sent: Sent<'_>,
) -> Option<()> {
    if let Some(field) = of.get_field_by_name(name) {
        append(message, field.number(), sent);
        return Some(());
    }
    HOLDERS.iter().filter_map(|it| of.get_field_by_name(it)).find_map(|holder| {
        let mut inner = Vec::new();
        append(&mut inner, holder.kind().as_message()?.get_field_by_name(name)?.number(), sent);
        append(message, holder.number(), Sent::Bytes(&inner));
        Some(())
    })
}

/// True if every field of the old message has the same number in today's.
pub(super) fn is_kept(old: &MessageDescriptor, today: &MessageDescriptor) -> bool {
    old.fields()
        .all(|field| today.get_field(field.number()).is_some_and(|it| it.name() == field.name()))
}
