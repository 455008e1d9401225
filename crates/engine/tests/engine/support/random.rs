//! How many cases a random test tries, and which ones.

use proptest::test_runner::{Config, RngSeed};

/// Without `QUORATE_RANDOM_CASES` a test tries the same cases each time, so what breaks it is a
/// change. With it, the test searches: it tries so many new cases (`cargo xtask verify --long`).
#[allow(clippy::disallowed_methods, reason = "the number of cases comes from the environment")]
pub fn config(cases: u32) -> Config {
    let (cases, rng_seed) = match std::env::var("QUORATE_RANDOM_CASES") {
        Ok(given) => (given.parse().expect("QUORATE_RANDOM_CASES is a number"), RngSeed::Random),
        Err(_) => (cases, RngSeed::Fixed(1)),
    };
    Config {
        cases,
        rng_seed,
        // Walks that a random model makes pointless are thrown away, the more the longer it runs.
        max_global_rejects: cases.max(1_024),
        failure_persistence: None,
        max_shrink_time: 20_000,
        ..Config::default()
    }
}
