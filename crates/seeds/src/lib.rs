//! Chooses the cases that random tests try. Only tests may depend on this crate.
//!
//! A test tries the same cases in every run, so what breaks it is a change. If the variable
//! `QUORATE_RANDOM_CASES` is set to a number, the test searches instead: it tries new cases.

use std::hash::{BuildHasher as _, RandomState};

use proptest::test_runner::{Config, RngSeed};

/// Settings for a property test with so many cases. A search tries `QUORATE_RANDOM_CASES` cases.
///
/// # Panics
/// If `QUORATE_RANDOM_CASES` is not a number.
#[must_use]
pub fn config(cases: u32) -> Config {
    exactly(cases_to_search().unwrap_or(cases))
}

/// Settings for a property test whose cases are slow. A search tries new cases, but no more of them.
///
/// # Panics
/// If `QUORATE_RANDOM_CASES` is not a number.
#[must_use]
pub fn exactly(cases: u32) -> Config {
    Config {
        cases,
        rng_seed: if cases_to_search().is_some() { RngSeed::Random } else { RngSeed::Fixed(1) },
        // Walks that a random model makes pointless are thrown away, the more the longer it runs.
        max_global_rejects: cases.max(1_024),
        failure_persistence: None,
        max_shrink_time: 20_000,
        ..Config::default()
    }
}

/// The seed for a test that has its own generator: `fixed`, or in a search a new one from 1 to 2^32.
/// A new seed is printed, so that a failure can be repeated with it in place of `fixed`.
///
/// # Panics
/// If `QUORATE_RANDOM_CASES` is not a number.
#[must_use]
pub fn seed(fixed: u64) -> u64 {
    if cases_to_search().is_none() {
        return fixed;
    }
    let new = (RandomState::new().hash_one(fixed) >> 32) + 1;
    println!("seed {new} in place of {fixed}");
    new
}

fn cases_to_search() -> Option<u32> {
    let given = std::env::var("QUORATE_RANDOM_CASES").ok()?;
    Some(given.parse().expect("QUORATE_RANDOM_CASES is a number"))
}
