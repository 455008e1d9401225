//! Every old request keeps its values, and none of today is taken for an old one.

use proto::json;
use proto::reflect::{DynamicMessage, FieldDescriptor, ReflectMessage, Value};

use super::*;

/// A value that tells a field from all others of its message.
fn sample(field: &FieldDescriptor) -> Value {
    let one = match field.kind() {
        Kind::Message(of) => Value::Message(filled(&of, &|_| true)),
        Kind::String if field.name() == "cursor" => Value::String("k1-20000a-40000b".into()),
        Kind::String => Value::String(field.name().into()),
        Kind::Bytes => Value::Bytes("bytes".into()),
        Kind::Bool => Value::Bool(true),
        Kind::Enum(_) => Value::EnumNumber(1),
        Kind::Int64 => Value::I64(2_097_152 + i64::from(field.number())),
        Kind::Uint64 => Value::U64(field.number().into()),
        Kind::Uint32 => Value::U32(field.number()),
        other => panic!("no request has {other:?}"),
    };
    if field.is_list() { Value::List(vec![one]) } else { one }
}

fn filled(of: &MessageDescriptor, has: &dyn Fn(&FieldDescriptor) -> bool) -> DynamicMessage {
    let mut message = DynamicMessage::new(of.clone());
    for field in of.fields().filter(has) {
        message.set_field(&field, sample(&field));
    }
    message
}

/// The plain values of a message with their names, wherever they stand.
fn values(message: &DynamicMessage) -> Vec<String> {
    let mut found = Vec::new();
    for (field, value) in message.fields() {
        for value in value.as_list().unwrap_or(std::slice::from_ref(value)) {
            match value {
                Value::Message(inner) => found.extend(values(inner)),
                _ if field.name() == "status" => found.push(r#"state String("running")"#.into()),
                _ => found.push(format!("{} {value:?}", field.name())),
            }
        }
    }
    found.sort();
    found
}

#[test]
fn every_old_request_is_told_apart_and_keeps_its_values() {
    let renumbered = Vec::from_iter(METHODS.values().filter(|it| it.is_renumbered));
    assert!(renumbered.len() >= 60, "{}", renumbered.len());
    for method in renumbered {
        // Each of the two ways to name a task.
        for left_out in ["task_key", "task_of_node"] {
            let old = filled(&method.old, &|it| it.name() != left_out);
            let (bytes, today) = (old.encode_to_vec(), method.today.input());
            assert_eq!(method.writer(&bytes, Caller::Unknown), Writer::Old, "{}", today.name());
            let made = numbers::renumbered(&method.old, &today, &bytes)
                .unwrap_or_else(|| panic!("{}", today.name()));
            let made = DynamicMessage::decode(today, &made[..]).unwrap();
            assert_eq!(values(&made), values(&old), "{}", made.descriptor().name());
        }
    }
}

#[test]
fn no_field_of_today_is_read_as_an_old_one() {
    for method in METHODS.values() {
        let today = method.today.input();
        for (first, second) in
            today.fields().flat_map(|a| today.fields().map(move |b| (a.clone(), b)))
        {
            let bytes = filled(&today, &|it| [&first, &second].contains(&it)).encode_to_vec();
            let is_refused = [&first, &second].iter().any(|it| it.name() == "descending");
            let writer = method.writer(&bytes, Caller::Unknown);
            assert!(writer != Writer::Old || is_refused, "{first:?} and {second:?}");
        }
    }
}

/// The fields that crates/earlier/README.md lists. Each is alone in its request.
#[test]
fn only_these_old_fields_have_another_meaning_today() {
    let mut silent = Vec::new();
    for method in METHODS.values() {
        let today = method.today.input();
        // No command works without the thing that it is about, and the person who acts.
        let is_needed = |it: &FieldDescriptor| {
            today.get_field_by_name("act").is_some()
                && (it.number() == 2 || it.name() == "operator")
        };
        for field in method.old.fields() {
            let bytes = filled(&method.old, &|it| *it == field || is_needed(it)).encode_to_vec();
            let is_moved = numbers::renumbered(&method.old, &today, &bytes).unwrap() != bytes;
            if is_moved && method.writer(&bytes, Caller::Unknown) != Writer::Old {
                assert_eq!(method.writer(&bytes, Caller::LikelyOld), Writer::Old, "{field:?}");
                silent.push(format!("{}.{}", method.today.name(), json::name(&field)));
            }
        }
    }
    silent.sort();
    let inbox = ["business_key", "definition_key", "node", "opened_from", "opened_to"];
    let inbox = inbox.map(|it| format!("ListInbox.{it}"));
    assert_eq!(silent, [&["Handover.future".to_owned()][..], &inbox].concat());
}

#[test]
fn a_short_key_is_no_filter() {
    let method = &METHODS["/quorate.v1.InstanceService/ListInstances"];
    for key in ["p1", "x2", "hr", "a"] {
        let mut bytes = Vec::new();
        numbers::append(&mut bytes, 1, Sent::Bytes(key.as_bytes()));
        assert_eq!(method.writer(&bytes, Caller::Unknown), Writer::Old, "{key}");
    }
}

#[test]
fn a_packed_message_is_read_within_the_limit() {
    let packed = |plain: &[u8]| {
        let mut bytes = Vec::new();
        let mut packer = flate2::read::GzEncoder::new(plain, flate2::Compression::fast());
        packer.read_to_end(&mut bytes).unwrap();
        [&[1], &framed(&bytes).unwrap()[1..]].concat()
    };
    assert_eq!(message_in(&packed(b"abc"), true).as_deref(), Some(&b"abc"[..]));
    assert_eq!(message_in(&packed(b"abc"), false), None);
    assert_eq!(message_in(&packed(&vec![0; body::REQUEST_BYTES_MAX]), true), None);
    assert_eq!(message_in(&[0, 0, 0, 0, 2, 7], false), None);
}
