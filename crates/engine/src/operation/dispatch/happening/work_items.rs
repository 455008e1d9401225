//! The events of work items. Each is compared before and after every fact that touches it, as the rows of
//! the inbox are. So none becomes open, changes hands or stops being open without an event.

use std::collections::BTreeSet;

use bpmn::EventName;
use serde_json::json;

use super::{Happening, Reader};
use crate::approval::{self, vote};
use crate::ctx::Ctx;
use crate::event::{AssignedHow, Automatic, ClosedHow, Event, ItemChange, TaskEvent};
use crate::instance::{Carried, Instance, ItemState};
use crate::key::LocalId;
use crate::operation::dispatch::request;
use crate::{APPROVE, REJECT};

/// The decision of a deadline.
pub(super) struct Timeout<'a> {
    decision: Option<&'a str>,
    /// The work items that it submits. The others close as if people had decided.
    items: Vec<LocalId>,
    is_for_anybody: bool,
}

/// Finds the task that a deadline ends in this step.
pub(super) fn timeout<'a>(ctx: &'a Ctx<'_>, before: &Instance) -> Option<Timeout<'a>> {
    let decided = ctx.events().iter().find_map(|fact| match fact {
        Event::Task(TaskEvent::Decided(it)) if it.automatic == Some(Automatic::Deadline) => {
            Some(it)
        }
        _ => None,
    })?;
    let (task, decision) = (before.task(decided.task)?, decided.decision.as_deref());
    let rules = approval::rules_of(ctx.model, before.activity(decided.task)?);
    let word = if approval::is_approval(decision) { APPROVE } else { REJECT };
    let tries = before.dispatches().values().filter_map(|it| it.reservation());
    let tried: BTreeSet<LocalId> =
        tries.filter(|it| it.event == EventName::BeforeSubmit).filter_map(|it| it.item).collect();
    let items = vote::stands_in_for(rules, task, word, |item| tried.contains(&item));
    let is_for_anybody =
        matches!(items[..], [only] if !tried.contains(&only)) && task.open_items().nth(1).is_some();
    Some(Timeout { decision, items, is_for_anybody })
}

/// The person who acts in a fact about work.
fn person(fact: &Event) -> Option<&String> {
    match fact {
        Event::Task(TaskEvent::ItemsAdded(it)) => Some(&it.by),
        Event::Task(TaskEvent::Claimed(it)) => Some(&it.user),
        Event::Task(TaskEvent::Unclaimed(it)) => Some(&it.user),
        Event::Task(TaskEvent::ItemChanged(it)) => it.by.as_ref(),
        Event::Task(TaskEvent::Decided(it)) => it.by.as_ref(),
        _ => None,
    }
}

fn change(fact: &Event, item: LocalId) -> Option<&ItemChange> {
    match fact {
        Event::Task(TaskEvent::ItemChanged(it)) if it.item == item => Some(&it.change),
        _ => None,
    }
}

impl Reader<'_> {
    /// Tells what a fact changes in work items.
    pub(super) fn compare_items(&mut self, fact: &Event) {
        let Some(id) = fact.touches() else { return };
        let tasks = [&self.state, &self.next].into_iter().filter_map(|state| state.task(id));
        let items: BTreeSet<LocalId> =
            tasks.flat_map(|task| task.items.keys().copied()).chain([id]).collect();
        for &item in &items {
            let is_new = self.state.item(item).is_none() && self.next.item(item).is_some();
            if is_new && self.state.task(id).is_some() {
                self.add(self.held(EventName::ApproverAdded, item).by(person(fact)));
            }
        }
        for item in items {
            self.compare_holders(item, fact);
            self.compare_states(item, fact);
            if change(fact, item) == Some(&ItemChange::Reminded) {
                self.add(self.held(EventName::Reminded, item).by(person(fact)));
            }
        }
    }

    fn compare_holders(&mut self, item: LocalId, fact: &Event) {
        let (Some((_, was)), Some((_, is))) = (self.state.item(item), self.next.item(item)) else {
            return;
        };
        let given = match change(fact, item) {
            Some(ItemChange::Assigned(it)) => Some(it),
            _ => None,
        };
        if given.is_none() && was.data == is.data {
            return;
        }
        let mut it = self.held(EventName::Updated, item).by(person(fact));
        it = it.with(json!({"from": was.data.assignee}));
        if let Some(given) = given {
            it = it.with(json!({"reason": given.note}));
        }
        let how = given.and_then(|given| match given.how {
            AssignedHow::Delegated => Some(EventName::Delegated),
            AssignedHow::Resolved => None,
            _ => Some(EventName::Transferred),
        });
        for event in how.into_iter().chain([EventName::HolderChanged, EventName::Updated]) {
            self.add(Happening { event, ..it.clone() });
        }
    }

    fn compare_states(&mut self, item: LocalId, fact: &Event) {
        let [was, is] =
            [&self.state, &self.next].map(|it| it.item(item).map(|(_, it)| it.state.clone()));
        if was == is || self.tell_vote(item, fact) {
            return;
        }
        let at = |event| self.at_item(event, item).by(person(fact));
        let held = |event| self.held(event, item).by(person(fact));
        match (was, is) {
            (Some(_), Some(ItemState::Decided { carried: Some(Carried::Automatic(why)), .. })) => {
                self.passed(at(EventName::Submitted), &why, Some(APPROVE));
            }
            (Some(_), Some(ItemState::Closed(ClosedHow::Removed))) => {
                self.add(held(EventName::ApproverRemoved));
            }
            (was, Some(ItemState::Open)) => {
                let assigned = held(EventName::Assigned);
                if was.is_some() && matches!(self.own, Some((EventName::Retracted, _))) {
                    self.add(at(EventName::Retracted).with(json!({"undone": []})));
                }
                self.add(assigned);
            }
            (Some(ItemState::Open), _) if self.returned == Some(item) => self.returned = None,
            (Some(ItemState::Open), is) => match &self.timeout {
                Some(timeout) if timeout.items.contains(&item) => {
                    let (decision, is_for_anybody) = (timeout.decision, timeout.is_for_anybody);
                    let it = Happening { is_for_anybody, ..at(EventName::Submitted) };
                    self.passed(it, &Automatic::Deadline, decision);
                }
                _ => {
                    let cause = if is == Some(ItemState::Waiting) { "waiting" } else { "closed" };
                    self.add(held(EventName::Cancelled).with(json!({"cause": cause})));
                }
            },
            _ => {}
        }
    }

    /// Tells the decision that a person makes at a work item with this fact. False if there is none.
    fn tell_vote(&mut self, item: LocalId, fact: &Event) -> bool {
        let newest = self.next.decisions().last();
        let is_it =
            |it: &&crate::Transition| (it.revision, it.task) == (self.next.revision(), item);
        let Some(made) = newest.filter(is_it).cloned() else { return false };
        let opinion = match (fact, change(fact, item)) {
            (Event::Task(TaskEvent::Decided(it)), _) => it.opinion.as_ref(),
            (_, Some(ItemChange::Decided { opinion, .. })) => opinion.as_ref(),
            _ => None,
        };
        // A return that is only kept as a vote undoes nothing.
        let (event, details) = match self.own {
            Some((EventName::Returned, _)) => {
                (EventName::Returned, json!({"to": null, "reason": opinion, "undone": []}))
            }
            _ => (EventName::Submitted, json!({"opinion": opinion})),
        };
        let it = self.at_item(event, item).by(person(fact));
        self.add(it.with(details).with(request::decision(&made)));
        self.decided.insert(made.revision, made.into());
        true
    }
}
