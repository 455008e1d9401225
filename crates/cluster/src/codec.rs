//! Encodes the data that nodes send each other. It uses the encoding of the store, so that there is
//! only one.

use actors::request::Failure;
use bytes::Bytes;
use raft_store::VALUE_BYTES_MAX;
use serde::Serialize;
use serde::de::DeserializeOwned;

use reads::request::rejected;

/// Encodes a value.
pub(crate) fn encode<T: Serialize + ?Sized>(value: &T) -> Bytes {
    Bytes::from(raft_store::encode(value))
}

/// Encodes an answer to a forwarded request. An answer that is too large to send becomes a refusal.
pub(crate) fn encode_answer<T: Serialize>(answer: &Result<T, Failure>) -> Bytes {
    let bytes = encode(answer);
    if bytes.len() <= VALUE_BYTES_MAX {
        return bytes;
    }
    let message = format!(
        "the answer has {} bytes, the limit is {VALUE_BYTES_MAX}; ask for a smaller page",
        bytes.len()
    );
    encode(&Err::<T, _>(rejected("TOO_LARGE", message, false)))
}

/// Decodes a value. The error is a text for the other node.
pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, String> {
    raft_store::decode(bytes).map_err(|error| format!("PEER_PROTOCOL: {error}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_that_is_too_large_to_travel_becomes_a_refusal() {
        let small: Result<Vec<u8>, Failure> = Ok(vec![7; 100]);
        assert_eq!(decode(&encode_answer(&small)), Ok(small));
        let large: Result<Vec<u8>, Failure> = Ok(vec![7; VALUE_BYTES_MAX]);
        let found: Result<Vec<u8>, Failure> = decode(&encode_answer(&large)).unwrap();
        assert!(matches!(found, Err(Failure::Rejected { code, .. }) if code == "TOO_LARGE"));
    }
}
