//! Random drawings that mix what has met badly before, walked at random, against what the drawing says.
//!
//! After each command the open work, the runs that it belongs to and the events that are heard must be
//! those of a token game over the drawing (`game.rs`). Where a command does something that the game does
//! not know, weaker laws hold on (`laws.rs`). From wherever a walk has come to, the instance comes to
//! its end in a bounded number of steps, and a refused one is not completed.
//!
//! `QUORATE_RANDOM_CASES` sets the number of drawings for a longer run.

mod drawing;
mod game;
mod games;
mod laws;
mod walk;

use std::cell::Cell;

use drawing::blocks;
use proptest::test_runner::TestRunner;
use seeds::config;
use walk::{Walk, deeds};

/// Walks at random; gives how many walks there were, and in how many the game knew all along what is open.
fn walk(all: bool) -> (u32, u32) {
    let (walks, known) = (Cell::new(0), Cell::new(0));
    let walked = TestRunner::new(config(2_000)).run(&(blocks(), deeds(all)), |(row, deeds)| {
        let is_known = Walk::of(&row, &deeds)?;
        walks.set(walks.get() + 1);
        known.set(known.get() + u32::from(is_known));
        Ok(())
    });
    if let Err(failure) = walked {
        panic!("{failure}");
    }
    println!("{} walks, {} of them known", walks.get(), known.get());
    (walks.get(), known.get())
}

#[test]
fn what_is_open_is_what_is_drawn() {
    let (walks, known) = walk(false);
    assert!(known * 10 >= walks * 9, "the game knows {known} of {walks} only");
}

#[test]
fn whatever_is_moved_comes_to_its_end() {
    walk(true);
}
