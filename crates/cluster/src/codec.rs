//! Encodes the calls of Raft and what nodes tell each other about themselves. These carry stored types,
//! so they use the encoding of the store. Requests and their answers are [`reads::tagged`].

use bytes::Bytes;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// Encodes a value.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Bytes {
    Bytes::from(raft_store::encode(value))
}

/// Decodes a value. The error is a text for the other node.
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    raft_store::decode(bytes).map_err(|error| format!("PEER_PROTOCOL: {error}"))
}
