//! Random block-structured processes, walked at random until they end.
//!
//! After every step the driver checks the invariants, replay and encoding. Here is checked what only
//! a whole walk shows: every process comes to its end, at no time does anything wait without a reason
//! to wake, and where nothing is interrupted every join fires as often as its fork was passed.
//!
//! `QUORATE_RANDOM_CASES` sets the number of processes for a longer run.

mod blocks;
mod walk;
mod writer;

use blocks::{blocks, calm_blocks};
use proptest::prelude::*;
use seeds::config;
use walk::{Walk, calm, moved, returning_calmly};

/// One process in so many is walked with tokens that are moved.
const MOVED: u32 = 10;

proptest! {
    #![proptest_config(config(5_000))]

    #[test]
    fn random_processes_come_to_their_end(
        block in blocks(),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..96),
    ) {
        Walk::new(&block, truths, &picks).go_to_the_end()?;
    }

    #[test]
    fn each_passed_fork_joins_once_where_nothing_is_interrupted(
        block in calm_blocks(),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..64),
    ) {
        calm(&block, truths, &picks)?;
    }
}

proptest! {
    // Each of them looks at the whole definition for every move.
    #![proptest_config(config(5_000 / MOVED))]

    #[test]
    fn moved_tokens_come_to_their_end(
        block in blocks(),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..64),
    ) {
        moved(&block, truths, &picks)?;
    }
}

proptest! {
    // Each command is chosen among more, so a walk takes longer.
    #![proptest_config(config(500))]

    #[test]
    fn s2_11_random_processes_come_to_their_end_with_returns(
        block in blocks(),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..96),
    ) {
        Walk::returning(&block, truths, &picks).go_to_the_end()?;
    }

    #[test]
    fn a_migrated_instance_is_one_that_began_on_its_new_version(
        block in blocks(),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..96),
        marks in prop_oneof![Just(0), any::<u64>()],
    ) {
        walk::migrated(&block, truths, &picks, marks)?;
    }

    #[test]
    fn a_migration_is_refused_or_leaves_a_sound_instance(
        both in (blocks(), blocks()),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..96),
    ) {
        walk::migrated_anywhere(&both, truths, &picks)?;
    }

    #[test]
    fn s2_14_nothing_runs_twice_whoever_returns(
        block in calm_blocks(),
        truths in any::<[bool; 3]>(),
        picks in prop::collection::vec(any::<u16>(), 1..96),
    ) {
        returning_calmly(&block, truths, &picks)?;
    }
}

#[test]
fn an_async_terminate_end_ends_the_joins_that_miss_its_token() {
    use blocks::Block::*;
    use blocks::Event::Timer as Time;
    let watched = WatchedSub(Watched(blocks::Host::User, Time, false).into(), Time, false);
    let fork = Parallel(vec![
        Call,
        Parallel(vec![Terminate(1), User]),
        Transaction(0, ThrowSignal(0).into()),
    ]);
    let picks = [
        49264, 29210, 27675, 3901, 31, 14850, 388, 3631, 61, 16910, 52418, 22445, 125, 35320, 9898,
        24748, 206, 30992, 45490, 2965, 47010, 30629, 5445, 14497, 31997, 40389, 1848, 7859, 4912,
        10026, 34442, 55081,
    ];
    walk::migrated(
        &Sequence(vec![watched, fork, Sub(Job.into())]),
        [false; 3],
        &picks,
        3468958645503973376,
    )
    .unwrap();
}
