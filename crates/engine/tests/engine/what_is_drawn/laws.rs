//! What holds on where the game does not know what a command does.

use std::collections::BTreeSet;

use engine::OutcomeClass;
use proptest::prelude::*;

use super::drawing::{Kind, Net};
use super::game::Open;

/// What happened since somebody last went back or moved a token.
#[derive(Debug)]
pub(crate) struct Laws<'n> {
    net: &'n Net,
    /// Work that is done. No drawing has a circle, so none of it comes again.
    done: BTreeSet<Open>,
    /// The flow came to an end that refuses.
    is_refused: bool,
    /// An administrator moved tokens where no flow leads them, so that things may run twice.
    is_moved: bool,
    /// The way back to who returned may lead by the same work again.
    is_bent: bool,
    /// Others stayed while somebody went back. If the flow takes another way then, they are undone.
    others_stay: bool,
}

impl<'n> Laws<'n> {
    pub(crate) fn of(net: &'n Net) -> Self {
        Self {
            net,
            done: BTreeSet::new(),
            is_refused: false,
            is_moved: false,
            is_bent: false,
            others_stay: false,
        }
    }

    /// Somebody went back: what is behind the target comes again.
    pub(crate) fn went_back(&mut self) {
        let (is_moved, is_bent, others_stay) = (self.is_moved, self.is_bent, self.others_stay);
        *self = Self { is_moved, is_bent, others_stay, ..Self::of(self.net) };
    }

    /// As [`Self::went_back`], while others stay.
    pub(crate) fn went_back_alone(&mut self) {
        self.went_back();
        self.others_stay = true;
    }

    /// As [`Self::went_back`], to a task that need not be on the way, or while others stay who are asked
    /// again where a gateway takes other lines.
    pub(crate) fn was_bent(&mut self) {
        self.went_back();
        self.is_bent = true;
    }

    /// A token was moved anywhere.
    pub(crate) fn was_moved(&mut self) {
        *self = Self { is_moved: true, ..Self::of(self.net) };
    }

    pub(crate) fn is_moved(&self) -> bool {
        self.is_moved
    }

    /// A token came to a node.
    pub(crate) fn came_to(&mut self, node: usize) {
        self.is_refused |= self.net.nodes[node].kind == Kind::End { refuses: true };
    }

    /// Work is done, and once only.
    pub(crate) fn was_done(&mut self, open: &Open) -> Result<(), TestCaseError> {
        let is_right = self.is_bent || self.may_be_twice(open.0) || self.done.insert(open.clone());
        prop_assert!(is_right, "{} was done twice", self.net.id(open.0));
        Ok(())
    }

    /// Nothing is open twice.
    pub(crate) fn are_open(&self, works: &[Open]) -> Result<(), TestCaseError> {
        let mut once = BTreeSet::new();
        for open in works {
            let is_right = self.may_be_twice(open.0) || once.insert(open);
            prop_assert!(is_right, "{} is open twice", self.net.id(open.0));
        }
        Ok(())
    }

    /// What was refused is not completed, unless the flow may have taken another way since.
    pub(crate) fn ended(&self, class: OutcomeClass) -> Result<(), TestCaseError> {
        let is_right = !self.is_refused || self.others_stay || class == OutcomeClass::Rejected;
        prop_assert!(is_right, "refused, and yet {class:?}");
        Ok(())
    }

    /// True where an event that goes on beside the flow leads, or once tokens were moved.
    fn may_be_twice(&self, node: usize) -> bool {
        self.is_moved || self.net.nodes[node].is_beside
    }
}
