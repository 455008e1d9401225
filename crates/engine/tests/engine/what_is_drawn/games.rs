//! All games that agree with what was seen so far.
//!
//! Where events brought several tokens to one node, or the documents let the flow go on in two ways, only
//! what follows tells which it was.

use proptest::prelude::*;

use super::drawing::{Net, WAYS};
use super::game::{Game, Open};

/// More than these are not followed.
const GAMES_MAX: usize = 32;

/// None once something happened of which the games do not know what it does.
#[derive(Debug, Clone)]
pub(crate) struct Games<'n>(Vec<Game<'n>>);

impl<'n> Games<'n> {
    pub(crate) fn start(net: &'n Net, given: [bool; WAYS]) -> Self {
        Self(vec![Game::start(net, given)])
    }

    pub(crate) fn are_known(&self) -> bool {
        !self.0.is_empty()
    }

    pub(crate) fn forget(&mut self) {
        self.0.clear();
    }

    /// Something happens; gives all that may come of it, and nothing where the game does not know it.
    pub(crate) fn play(&mut self, what: impl Fn(&Game<'n>) -> Vec<Game<'n>>) {
        let next: Vec<Vec<Game<'n>>> = self.0.iter().map(what).collect();
        let is_known = next.iter().all(|games| !games.is_empty());
        self.0 = next.into_iter().flatten().collect();
        if !is_known || self.0.len() > GAMES_MAX {
            self.forget();
        }
    }

    /// A decision is taken back that was made in these games.
    pub(crate) fn take_back(&mut self, mut before: Self, open: &Open) {
        let Some(now) = self.0.first() else { return };
        before.play(|game| now.taken_back(game, open));
        *self = before;
    }

    /// What is open and what is heard.
    pub(crate) fn see(&mut self, works: &[Open], events: &[Open]) -> Result<(), TestCaseError> {
        let Some(first) = self.0.first().cloned() else { return Ok(()) };
        self.0.retain(|game| game.works() == works && game.events() == events);
        if self.0.is_empty() {
            prop_assert_eq!(works, first.works(), "what is open");
            prop_assert_eq!(events, first.events(), "what is heard");
            prop_assert!(false, "no game has both");
        }
        Ok(())
    }

    /// The process is over.
    pub(crate) fn end(&self, is_refused: bool) -> Result<(), TestCaseError> {
        let ends = |game: &Game<'n>| game.is_over() && game.is_refused() == is_refused;
        let is_right = !self.are_known() || self.0.iter().any(ends);
        prop_assert!(is_right, "over; refused: {}", is_refused);
        Ok(())
    }
}
