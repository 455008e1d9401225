//! Which visit has given a variable of the process its value, even if that was the value from before.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Account;
use crate::command::Variables;
use crate::event::{Event, Renumbering, TokenEvent, VariableEvent, WaitEvent};
use crate::instance::apply::effect::may_belong_to_an_answer;
use crate::instance::{Instance, SharedMap, VisitId};

/// One write of a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Given {
    pub(crate) at: u64,
    /// None for an operator.
    pub(crate) by: Option<VisitId>,
    /// False if the variable had this value already.
    pub(crate) is_new: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Givers {
    /// Of the writes between two moves back: the last change, and the first write of each other element since.
    writes: SharedMap<Arc<str>, Vec<Given>>,
    /// The visit that has just begun, got what it waited for, or had a vote.
    pub(super) acting: Option<VisitId>,
    /// True from an event until a token moves. Its variables can come before its visit.
    is_catching: bool,
}

impl Givers {
    pub(super) fn renumber(&mut self, new: &Renumbering) {
        self.acting = None;
        for (name, all) in self.writes.clone().iter() {
            let moved = |(element, number): VisitId| Some((new.element(element)?, number));
            let all = all.iter().map(|it| Given { by: it.by.and_then(moved), ..*it });
            self.writes.insert(name.clone(), all.collect());
        }
    }
}

impl Account {
    /// The variables that a visit has set, each with its writes since then, oldest first.
    pub(crate) fn given(&self) -> &SharedMap<Arc<str>, Vec<Given>> {
        &self.givers.writes
    }
}

impl Instance {
    /// When a variable of the process got its value, if no start, person, step or event gave it. Then a listener did, or
    /// an operator.
    pub(crate) fn set_by_listener_at(&self, name: &str) -> Option<u64> {
        let (at, first) = (self.changed_at(name), self.branch(Self::ROOT_BRANCH).path.first()?);
        let mut writes = self.account.given().get(name).into_iter().flatten();
        (at > first.gave.max(first.left)
            && self.variable_in(Self::ROOT_REGION, name).is_some()
            && self.writer_of(name).is_none()
            && writes.all(|it| it.at != at || it.by.is_none()))
        .then_some(at)
    }

    /// Enters a fact. This comes before the fact changes anything else.
    pub(in crate::instance) fn enter_giver(&mut self, event: &Event) {
        let next = |element| (element, self.visits(element) + 1);
        let (acting, is_catching) = match event {
            Event::Variable(VariableEvent::Set(it)) if it.region == Self::ROOT_REGION => {
                return self.enter_given(&it.variables);
            }
            Event::Token(TokenEvent::Entered(it)) => (Some(next(it.element)), false),
            Event::Token(TokenEvent::FlowTaken(_)) => (None, false),
            Event::Wait(WaitEvent::SubscriptionFired(it)) => {
                let Some(wait) = self.activity(it.subscription) else { return };
                let own = self.last_visit(wait.branch).filter(|it| it.0 == wait.element);
                (Some(own.unwrap_or_else(|| next(wait.element))), true)
            }
            _ if self.account.givers.is_catching
                || self.account.is_writing()
                || may_belong_to_an_answer(event) =>
            {
                return;
            }
            _ => (None, false),
        };
        (self.account.givers.acting, self.account.givers.is_catching) = (acting, is_catching);
    }

    fn enter_given(&mut self, variables: &Variables) {
        let by = self.effects.answering.or(self.account.givers.acting);
        let element = |by: Option<VisitId>| by.map(|it| it.0);
        let is_vote = self.account.writer.as_ref().is_some_and(|it| !it.person.is_empty());
        for (name, value) in variables {
            let is_new = self.variable_in(Self::ROOT_REGION, name) != Some(value);
            let known = self.account.given().get(name).map_or(&[][..], Vec::as_slice);
            let (older, newer) =
                known.split_at(known.partition_point(|it| it.at < self.account.cut_at()));
            // What a called instance began with may be an undone answer of its caller.
            let may_be_left = self.parent.is_some() && self.account.began_at > 0;
            let kept = if is_new {
                (!known.is_empty() || (by.is_some() && !is_vote)).then_some(older)
            } else {
                let is_first = newer.iter().all(|it| element(it.by) != element(by));
                (is_first && (!older.is_empty() || may_be_left)).then_some(known)
            };
            if let Some(kept) = kept {
                let all = [kept, &[Given { at: self.revision, by, is_new }]].concat();
                self.account.givers.writes.insert(name.clone(), all);
            }
        }
    }
}
