//! The seed of tests that make random choices.

/// The same seed in every run, so that what breaks a test is a change. With `QUORATE_RANDOM_CASES` it is a
/// new one, which a test that fails shows in its output.
#[must_use]
pub fn seed() -> u64 {
    let is_search = std::env::var_os("QUORATE_RANDOM_CASES").is_some();
    let seed = if is_search { rand::random::<u32>().into() } else { 1 };
    println!("the seed is {seed}");
    seed
}
