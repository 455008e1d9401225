//! Encodes replies and digests. No other module of this crate knows the codec.
//!
//! Stored replies begin with a version byte, so that a later layout can be recognised.

use engine::{Digest, Key, Reply};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::request::import::ArrivingFile;
use crate::request::{AnswerBody, Correlated};

/// Namespace of the ids of requests that deliver parcels. Never changes.
const PARCELS: Uuid = Uuid::from_u128(0x8f3a_61c0_d5b2_5e47_a9d4_4c1b_06e7_2f95);

const REPLY_VERSION: u8 = 1;

/// Namespace of the digests, which are UUIDs of version 5. Never changes.
const DIGEST_NAMESPACE: Uuid = Uuid::from_u128(0x6b1d_52f4_9c0e_5f6a_8d37_20c4_7be1_93a5);

/// Most bytes that a stored reply may claim, checked before memory is allocated. A reply is part of
/// a record, and a number takes at least one byte and claims at most 16.
const CLAIMED_BYTES_MAX: usize = 16 * engine::RECORD_BYTES_MAX;

fn layout() -> bincode::config::Configuration {
    bincode::config::standard()
}

/// The form in which a reply is stored with its request id.
pub(crate) fn encode_reply(reply: &Reply) -> Vec<u8> {
    canonical(&(REPLY_VERSION, reply))
}

/// Decodes a stored reply. The error says what is wrong with the bytes.
pub(crate) fn decode_reply(bytes: &[u8]) -> Result<Reply, String> {
    decode_stored(bytes)
}

fn decode_stored<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    match bytes.split_first() {
        Some((&REPLY_VERSION, body)) => {
            bincode::serde::decode_from_slice(body, layout().with_limit::<CLAIMED_BYTES_MAX>())
                .map(|(reply, _)| reply)
                .map_err(|error| format!("the stored reply can't be read: {error}"))
        }
        Some((version, _)) => Err(format!(
            "the stored reply has layout {version}, this program knows {REPLY_VERSION}"
        )),
        None => Err("the stored reply is empty".to_owned()),
    }
}

/// The answer of a mailbox, as it is stored with a request id.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum MailReply {
    /// The request was accepted.
    Noted,
    /// An instance took the message.
    Correlated(Correlated),
    /// The request was for many instances.
    Answered(Vec<u8>),
}

impl MailReply {
    /// The answer for the caller.
    pub(crate) fn into_body(self) -> AnswerBody {
        match self {
            Self::Noted => AnswerBody::Noted,
            Self::Correlated(correlated) => AnswerBody::Correlated(correlated),
            Self::Answered(reply) => AnswerBody::Answered(Some(reply)),
        }
    }
}

/// The form in which an answer of a mailbox is stored with its request id.
pub(crate) fn encode_mail_reply(reply: &MailReply) -> Vec<u8> {
    canonical(&(REPLY_VERSION, reply))
}

/// Decodes a stored answer of a mailbox. The error says what is wrong with the bytes.
pub(crate) fn decode_mail_reply(bytes: &[u8]) -> Result<MailReply, String> {
    decode_stored(bytes)
}

/// Digest of a value. Equal values give equal digests on every node.
pub(crate) fn digest_of(value: &impl Serialize) -> Digest {
    digest_of_bytes(&canonical(value))
}

/// Digest of bytes.
pub(crate) fn digest_of_bytes(bytes: &[u8]) -> Digest {
    Uuid::new_v5(&DIGEST_NAMESPACE, bytes)
}

impl ArrivingFile {
    /// Digest of its bytes.
    #[must_use]
    pub fn digest(&self) -> Digest {
        digest_of_bytes(&self.content)
    }
}

fn canonical(value: &impl Serialize) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(512);
    bincode::serde::encode_into_std_write(value, &mut bytes, layout())
        .expect("plain data has an encoding");
    bytes
}

/// The id of the request that delivers a parcel. It is the same for every attempt.
#[must_use]
pub fn request_id(parcel: Key) -> Uuid {
    Uuid::new_v5(&PARCELS, &parcel.0.to_be_bytes())
}

/// False for a request that a partition may have sent itself. Its id is made of keys and numbers, which
/// mean something else in another cluster.
#[must_use]
pub fn is_of_caller(id: Uuid, reply: &[u8]) -> bool {
    id.get_version() != Some(uuid::Version::Sha1)
        || decode_reply(reply).is_ok_and(|it| it.view != engine::View::None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn digests_tell_values_apart() {
        assert_eq!(digest_of(&("a", 1_u32)), digest_of(&("a", 1_u32)));
        assert_ne!(digest_of(&("a", 1_u32)), digest_of(&("a", 2_u32)));
    }

    #[test]
    fn a_reply_of_an_unknown_layout_is_refused() {
        assert!(decode_reply(&[9, 0, 0]).unwrap_err().contains("layout 9"));
        assert!(decode_reply(&[]).is_err());
        assert!(decode_reply(&[REPLY_VERSION, 0xff]).is_err());
    }
}
