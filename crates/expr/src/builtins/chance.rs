//! Functions whose values look random. Each is a digest of the numbers that the caller draws for
//! the call, so the same input gives the same value on every node.

use sha2::{Digest, Sha256};

use crate::decimal::Decimal;
use crate::value::Value;

/// A UUID in the form of version 4.
pub(super) fn uuid(drawn: &[u64]) -> Value {
    const VERSION_AND_VARIANT: u128 = 0xf << 76 | 0b11 << 62;
    let bits = digest(drawn) & !VERSION_AND_VARIANT | 4 << 76 | 0b10 << 62;
    let digits = format!("{bits:032x}");
    let groups = [0..8, 8..12, 12..16, 16..20, 20..32].map(|group| &digits[group]);
    Value::from(groups.join("-").as_str())
}

/// A number from 0 up to 1, without 1. It has so few digits that a double can hold it.
pub(super) fn fraction(drawn: &[u64]) -> Value {
    const DIGITS: usize = 15;
    let digits = digest(drawn) % 10_u128.pow(DIGITS as u32);
    Value::from(format!("0.{digits:0DIGITS$}").parse::<Decimal>().ok())
}

fn digest(drawn: &[u64]) -> u128 {
    let hasher = drawn.iter().fold(Sha256::new(), |all, it| all.chain_update(it.to_be_bytes()));
    hasher.finalize().iter().take(16).fold(0, |bits, byte| bits << 8 | u128::from(*byte))
}
