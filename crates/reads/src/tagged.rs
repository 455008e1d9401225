//! The encoding of requests and answers between nodes: MessagePack with the names of fields and variants.
//!
//! So nodes of two releases understand each other. A missing field gets its default, and an unknown
//! field of an answer is ignored. An unknown field of a request is refused if it says anything, because
//! a filter or a condition that is ignored would give a wrong result. No copies of old types are needed, but the names
//! are part of the protocol.

use actors::request::Failure;
use raft_store::VALUE_BYTES_MAX;
use rmpv::Value;
use serde::{Deserialize, Serialize};

use crate::request::rejected;

/// Most levels of a value that is read as a tree. A variable needs four for each level of its own.
const TREE_DEPTH_MAX: usize = 1_024;

/// Encodes a value.
///
/// # Panics
/// If a type can't be encoded at all, which its first test shows.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(1_024);
    rmp_serde::encode::write_named(&mut bytes, value)
        .expect("our own types are plain data and a Vec takes every write");
    bytes
}

/// Encodes an answer. One that is too large to send becomes a refusal.
pub fn encode_answer<T: Serialize>(answer: &Result<T, Failure>) -> Vec<u8> {
    let bytes = encode(answer);
    if bytes.len() <= VALUE_BYTES_MAX { bytes } else { too_large(bytes.len()) }
}

fn too_large(bytes: usize) -> Vec<u8> {
    let message = format!(
        "the answer has {bytes} bytes, the limit is {VALUE_BYTES_MAX}; ask for a smaller page"
    );
    encode_failure(&rejected("TOO_LARGE", message, false))
}

/// Encodes a refusal. It is an answer to a request of any type.
#[must_use]
pub fn encode_failure(failure: &Failure) -> Vec<u8> {
    encode(&Err::<(), _>(failure))
}

/// Decodes a value, and ignores unknown fields.
///
/// # Errors
/// If the bytes are damaged or of another type.
pub fn decode<'a, T: Deserialize<'a>>(bytes: &'a [u8]) -> Result<T, String> {
    rmp_serde::from_slice(bytes).map_err(|error| error.to_string())
}

/// Decodes a request, all of it or nothing.
///
/// # Errors
/// If it has something that this release does not know.
pub fn decode_request<'a, T: Deserialize<'a> + Serialize>(bytes: &'a [u8]) -> Result<T, Failure> {
    let request = decode(bytes).map_err(|why| not_known(&why))?;
    check_understood(bytes, &encode(&request))?;
    Ok(request)
}

/// Refuses a request that says more than its receiver has understood.
///
/// # Errors
/// If a field with a value was lost.
pub fn check_understood(sent: &[u8], understood: &[u8]) -> Result<(), Failure> {
    if sent == understood {
        return Ok(());
    }
    let tree = |bytes| tree(bytes).map_err(|why| not_known(&why));
    match lost_field(&tree(sent)?, &tree(understood)?) {
        Some(name) => Err(not_known(&format!("the field {name}"))),
        None => Ok(()),
    }
}

/// The refusal of a request that needs a newer release.
#[must_use]
pub fn not_known(what: &str) -> Failure {
    let message = format!(
        "the node that has to answer is of an older release, and does not know all of this request \
         ({what}); nothing was done. Finish the upgrade, then send it again"
    );
    rejected("LEVEL_TOO_LOW", message, false)
}

/// Reads a value without knowing its type.
///
/// # Errors
/// If the bytes are damaged.
pub fn tree(mut bytes: &[u8]) -> Result<Value, String> {
    rmpv::decode::read_value_with_max_depth(&mut bytes, TREE_DEPTH_MAX).map_err(|it| it.to_string())
}

fn lost_field<'a>(sent: &'a Value, understood: &Value) -> Option<&'a Value> {
    match (sent, understood) {
        (Value::Array(sent), Value::Array(understood)) => {
            sent.iter().zip(understood).find_map(|(sent, understood)| lost_field(sent, understood))
        }
        (Value::Map(sent), Value::Map(understood)) => {
            sent.iter().enumerate().find_map(|(at, (name, value))| {
                // The keys of a large map are at the same place on both sides.
                let mut likely = understood.get(at).into_iter().chain(understood);
                match likely.find(|it| it.0 == *name) {
                    Some((_, understood)) => lost_field(value, understood),
                    None => (!says_nothing(value)).then_some(name),
                }
            })
        }
        _ => None,
    }
}

/// True for the value of a field that nobody has set. So an empty value of a new field, also one inside
/// an option, has to mean what the release before it does.
fn says_nothing(value: &Value) -> bool {
    match value {
        Value::Nil | Value::Boolean(false) => true,
        Value::Integer(number) => number.as_u64() == Some(0),
        Value::String(text) => text.as_bytes().is_empty(),
        Value::Binary(bytes) => bytes.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Map(entries) => entries.is_empty(),
        Value::Boolean(true) | Value::F32(_) | Value::F64(_) | Value::Ext(..) => false,
    }
}

#[cfg(test)]
mod tests {
    use proto::v1;

    use super::*;

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Older {
        user: String,
    }

    #[derive(Debug, PartialEq, Serialize, Deserialize)]
    struct Newer {
        urgent_only: Option<bool>,
        user: String,
    }

    fn newer(urgent_only: Option<bool>) -> Vec<Newer> {
        vec![Newer { urgent_only, user: "ann".into() }]
    }

    fn refusal<T: std::fmt::Debug>(outcome: Result<T, Failure>) -> (String, String) {
        match outcome {
            Err(Failure::Rejected { code, message, .. }) => (code, message),
            other => panic!("{other:?} is no refusal"),
        }
    }

    #[test]
    fn a_new_field_needs_no_copy_of_the_old_type() {
        let older = vec![Older { user: "ann".into() }];
        assert_eq!(decode_request(&encode(&older)), Ok(newer(None)));
        assert_eq!(decode_request::<Vec<Older>>(&encode(&newer(None))).as_ref(), Ok(&older));
        assert_eq!(decode(&encode(&newer(Some(true)))), Ok(older));
    }

    #[test]
    fn a_message_of_the_api_gets_defaults_for_missing_fields() {
        let task: v1::Task = decode(&encode(&Older { user: "ann".into() })).unwrap();
        assert_eq!(task, v1::Task::default());
    }

    #[test]
    fn a_request_is_refused_rather_than_half_understood() {
        let (code, message) = refusal(decode_request::<Vec<Older>>(&encode(&newer(Some(true)))));
        assert_eq!(code, "LEVEL_TOO_LOW");
        assert!(message.contains("urgent_only"), "{message}");
    }

    #[test]
    fn an_answer_that_is_too_large_to_travel_becomes_a_refusal() {
        let small: Result<String, Failure> = Ok("7".repeat(100));
        assert_eq!(decode(&encode_answer(&small)), Ok(small));
        let large: Result<String, Failure> = Ok("7".repeat(VALUE_BYTES_MAX));
        assert_eq!(refusal::<String>(decode(&encode_answer(&large)).unwrap()).0, "TOO_LARGE");
    }
}
