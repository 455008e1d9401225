//! Every decision that people have made at the nodes of an instance, undone ones included. So no rule depends on how many
//! have followed one.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::{Instance, SharedMap, Transition, Undoer};
use crate::event::DecisionsUndone;

/// Number of decisions that a standing shows, for callers that have missed some.
const SHOWN_MAX: usize = 20;

/// Decisions by their revisions. They are stored as a list.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Decisions(SharedMap<u64, Arc<Transition>, ()>);

impl Decisions {
    /// All of them, oldest first.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Transition> + Clone {
        self.0.values().map(AsRef::as_ref)
    }

    /// Those that a standing shows, oldest first.
    #[must_use]
    pub fn shown(&self) -> Vec<&Transition> {
        let mut newest = Vec::from_iter(self.iter().rev().take(SHOWN_MAX));
        newest.reverse();
        newest
    }

    /// The newest.
    #[must_use]
    pub fn last(&self) -> Option<&Transition> {
        self.iter().next_back()
    }

    /// The one that was made at a revision.
    pub(crate) fn get(&self, revision: u64) -> Option<&Transition> {
        self.0.get(&revision).map(AsRef::as_ref)
    }

    /// Those at a node, oldest first.
    pub(crate) fn at(
        &self,
        node: ElementIndex,
    ) -> impl DoubleEndedIterator<Item = &Transition> + Clone {
        self.iter().filter(move |it| it.element == node)
    }

    /// Those that were made after a revision, oldest first.
    pub(crate) fn after(&self, revision: u64) -> impl Iterator<Item = &Transition> {
        self.0.iter_from(revision.saturating_add(1)).map(|it| it.1.as_ref())
    }

    /// Those that were made before a revision, newest first.
    pub(crate) fn before(&self, revision: u64) -> impl Iterator<Item = &Transition> {
        self.0.iter_before(revision).map(|it| it.1.as_ref())
    }

    /// The newest that a standing does not show.
    fn newest_hidden(&self) -> Option<&Transition> {
        self.iter().nth_back(SHOWN_MAX)
    }
}

impl FromIterator<Transition> for Decisions {
    fn from_iter<I: IntoIterator<Item = Transition>>(all: I) -> Self {
        Self(all.into_iter().map(|it| (it.revision, Arc::new(it))).collect())
    }
}

impl Serialize for Decisions {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        Vec::from_iter(self.iter()).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Decisions {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Vec::deserialize(deserializer).map(Self::from_iter)
    }
}

impl Instance {
    pub(super) fn keep_decision(&mut self, decision: Transition) {
        self.decisions.0.insert(decision.revision, Arc::new(decision));
        let hidden = self.decisions.newest_hidden().map_or(0, |it| it.changed);
        self.decisions_gap = self.decisions_gap.max(hidden);
    }

    /// Marks decisions that no longer count, and those that count again.
    pub(super) fn mark_decisions(&mut self, told: &DecisionsUndone) {
        let mut counts = BTreeMap::new();
        if told.is_older {
            let held = self.held_decisions(|_| true);
            let holds = |it: &Transition| !self.is_let_go && held.contains_key(&it.revision);
            let unmarked = self.decisions.iter().filter(|it| holds(it) == it.undone.is_some());
            counts.extend(unmarked.map(|it| (it.revision, holds(it))));
        }
        counts.extend(told.again.iter().map(|it| (*it, true)));
        counts.extend(told.undone.iter().map(|it| (*it, false)));
        let hidden = self.decisions.newest_hidden().map_or(0, |it| it.revision);
        if told.is_older || counts.keys().next().is_some_and(|it| *it <= hidden) {
            self.decisions_gap = self.revision;
        }
        let (operation, at, revision) = (told.operation, told.at, self.revision);
        for (made, counts) in counts {
            let Some(decision) = self.decisions.0.get_mut(&made).map(Arc::make_mut) else {
                continue;
            };
            let undoer = || Undoer { operation, operator: told.operator.clone(), at, revision };
            (decision.undone, decision.changed) = ((!counts).then(undoer), revision);
        }
    }

    /// The decisions of the visits that stand, and of open tasks. Compensation handlers are on no path, but decisions in
    /// them count too.
    pub(crate) fn held_decisions(
        &self,
        is_handler: impl Fn(ElementIndex) -> bool,
    ) -> BTreeMap<u64, Arc<Transition>> {
        let undoing = self.regions().iter().filter(|(_, visit)| {
            let is_alone = visit.parent.is_some_and(|parent| self.branch(parent).path.is_empty());
            is_alone && visit.element.is_some_and(&is_handler)
        });
        let undoing = self.visits_in(undoing.map(|(id, _)| *id).collect());
        let visits = self.visits_that_stand().into_iter().chain(undoing);
        let passed = visits.flat_map(|(_, visit)| visit.decided.iter().cloned());
        let open = self.activities().keys().flat_map(|id| self.votes_of(*id));
        passed.chain(open).map(|decision| (decision.revision, decision)).collect()
    }
}
