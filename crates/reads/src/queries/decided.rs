//! Reads what only the history says about the decisions of people: for whom a substitute made one,
//! and what undid one at a node that a migration has dropped.

use std::collections::BTreeMap;

use engine::{BackEvent, Event, Instance, ItemChange, LocalId, Millis, TaskEvent, Undoer};

use super::{Answered, Facts, Reading};
use crate::substitutes::Substitutes;

/// Only so many of the newest facts are read, so that a long history makes no read slow.
const FACTS_MAX: u64 = 4_096;

/// The decisions of an instance.
#[derive(Debug, Default)]
pub(super) struct Decided {
    substitutes: Substitutes,
    /// The revision of each decision, by its work item and time.
    revisions: BTreeMap<(LocalId, Millis), u64>,
    /// By the revision of the decision.
    undone: BTreeMap<u64, Undoer>,
}

impl Decided {
    /// The person for whom `operator` had a work item.
    pub(super) fn absent(&self, item: LocalId, operator: &str) -> Option<String> {
        self.substitutes.absent(item, operator)
    }

    /// How the decision that was made with a work item at this time was undone.
    pub(super) fn undone(&self, item: LocalId, at: Millis) -> Option<&Undoer> {
        self.undone.get(self.revisions.get(&(item, at))?)
    }

    pub(super) fn note(&mut self, revision: u64, event: &Event) {
        self.substitutes.note(event);
        match event {
            Event::Task(TaskEvent::Decided(it)) if it.is_vote => {
                self.revisions.insert((it.task, it.at), revision);
            }
            Event::Task(TaskEvent::ItemChanged(it))
                if matches!(it.change, ItemChange::Decided { .. }) =>
            {
                self.revisions.insert((it.item, it.at), revision);
            }
            Event::Back(BackEvent::DecisionsUndone(it)) => {
                let (operation, operator) = (it.operation, it.operator.clone());
                let undoer = Undoer { operation, operator, at: it.at, revision };
                self.undone.extend(it.undone.iter().map(|made| (*made, undoer.clone())));
                self.undone.retain(|made, _| !it.restores(*made));
            }
            _ => {}
        }
    }
}

impl Reading<'_> {
    pub(super) fn decided(&self, instance: &Instance) -> Answered<Decided> {
        let (mut decided, mut facts) =
            (Decided::default(), Facts::new(self.reader, instance.key()));
        facts.after = instance.revision().saturating_sub(FACTS_MAX);
        for (revision, _, event) in (&mut facts).take_while(|it| it.0 <= instance.revision()) {
            decided.note(revision, &event);
        }
        facts.check()?;
        Ok(decided)
    }
}
