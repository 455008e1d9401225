//! The rules about people (`docs/spec/people.md`) on random processes: what is always true whatever
//! people do, and a reference model of one vote that says who is asked next and how it ends.
//!
//! A case that fails is printed as a golden script. `QUORATE_RANDOM_CASES` sets the number of cases
//! for a longer run. `QUORATE_LAW` looks at one law only (`once`), or at one kind of command that breaks it
//! (`once/transfer`); at the reference model, at what begins a line of its script (`retract a`).

#![allow(clippy::disallowed_methods, reason = "the law to look at comes from the environment")]

mod process;
mod laws;
mod holders;
mod steps;
mod walk;
mod model;
mod race;

use process::{directories, processes};
use proptest::prelude::*;
use race::{Race, plans};
use seeds::config;
use walk::{Walk, deeds};

fn only() -> Option<String> {
    std::env::var("QUORATE_LAW").ok()
}

proptest! {
    #![proptest_config(config(2_000))]

    #[test]
    fn laws_hold_whatever_people_do(
        process in processes(),
        people in directories(),
        deeds in deeds(),
    ) {
        let walked = Walk::new(&process, people, only()).go(&deeds);
        prop_assert!(walked.is_ok(), "{}", walked.unwrap_err());
    }

    #[test]
    fn one_vote_goes_as_the_reference_model_says(plan in plans(), deeds in deeds()) {
        let ran = Race::new(&plan).run(&deeds, only().as_deref());
        prop_assert!(ran.is_ok(), "{}", ran.unwrap_err());
    }
}
