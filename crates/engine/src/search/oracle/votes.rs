//! Who sits in a task, and what each of them has said about which values.
//!
//! If a fact says that an earlier vote counts again, the oracle takes the vote that it heard itself,
//! with the values of that time.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::ElementIndex;
use serde::Serialize;

use super::file::refuses;
use super::history::{History, Passing};
use super::{Memory, Moment, Oracle, Visit, Writer};
use crate::command::Variables;
use crate::event::{
    AssignedHow, Automatic, ClosedHow, ItemChange, ItemChanged, ItemUnit, NewItem, TaskDecided,
    TaskOpened, TaskOrigin,
};
use crate::instance::{Carried, ItemState};
use crate::key::LocalId;

/// One opening of a task.
#[derive(Clone, Serialize)]
pub(super) struct Ballot {
    pub(super) node: ElementIndex,
    /// Which visit of the node, from 1.
    visit: u32,
    /// The temporary step that it belongs to.
    pub(super) step: Option<LocalId>,
    pub(super) seats: BTreeMap<LocalId, Seat>,
    /// The seats that share a vote.
    pub(super) units: Vec<Vec<LocalId>>,
    /// The participants whom an administrator has taken out of it. Another task of the node may ask them.
    pub(super) removed: Vec<String>,
}

#[derive(Clone, Serialize)]
pub(super) struct Seat {
    pub(super) owner: String,
    /// The participant who added it.
    pub(super) added_by: Option<String>,
    has_turn: bool,
    pub(super) vote: Option<Vote>,
}

#[derive(Clone, Serialize)]
pub(super) struct Vote {
    pub(super) word: Option<String>,
    /// None if the file lets it count without anybody who looks.
    pub(super) seen: Option<Arc<Variables>>,
    pub(super) is_signed: bool,
}

impl Memory {
    /// `named` are the people whom the file names now. A task that the flow went back to may open for
    /// its earlier people instead.
    pub(super) fn open_task(&mut self, opened: &TaskOpened, named: &[String]) {
        let step = match opened.origin {
            TaskOrigin::Inserted { step } => Some(step),
            TaskOrigin::Flow | TaskOrigin::Back(_) => None,
        };
        let (node, seats, units) = (opened.element, BTreeMap::new(), Vec::new());
        let now = self.values.now.clone();
        let visit = self.node(node).history.visits();
        if step.is_some() {
            self.history_of(node, step).begin(visit, &now);
        } else {
            let seats = || opened.items.iter().filter(|it| it.item.added.is_none());
            let sits = |user: &String| seats().any(|it| it.item.owner() == Some(user));
            let is_back = matches!(opened.origin, TaskOrigin::Back(_));
            let keeps_people = is_back && !named.iter().all(sits);
            self.node(node).history.open((!keeps_people).then_some(now));
        }
        self.tasks
            .insert(opened.task, Ballot { node, visit, step, seats, units, removed: Vec::new() });
        self.add_seats(opened.task, &opened.items, &opened.units);
    }

    pub(super) fn add_seats(&mut self, task: LocalId, items: &[NewItem], units: &[ItemUnit]) {
        let Some(mut ballot) = self.tasks.remove(&task) else { return };
        for NewItem { id, item } in items {
            let owner = item.owner().unwrap_or_default().to_owned();
            let vote = match &item.state {
                ItemState::Decided { by, carried, .. } => {
                    match carried.as_ref().and_then(Carried::automatic) {
                        Some(why) => self.counted_vote(by, why),
                        None => self.node(ballot.node).votes.get(by).cloned(),
                    }
                }
                ItemState::Open | ItemState::Waiting | ItemState::Closed(_) => None,
            };
            let added_by = item.added.as_ref().map(|it| it.by.clone());
            let node = self.node(ballot.node);
            if added_by.is_none() && ballot.step.is_none() {
                node.removed.remove(&owner);
                node.stands_for.extend(item.substituted_from.clone().map(|it| (owner.clone(), it)));
            }
            ballot.seats.insert(*id, Seat { owner, added_by, has_turn: item.is_open(), vote });
        }
        ballot.units = units.iter().map(|unit| unit.items.clone()).collect();
        self.tasks.insert(task, ballot);
    }

    pub(super) fn change_seat(
        &mut self,
        oracle: &Oracle<'_>,
        it: &ItemChanged,
        moment: &mut Moment,
    ) {
        let task = self.tasks.iter().find(|(_, ballot)| ballot.seats.contains_key(&it.item));
        let Some((task, ballot)) = task else { return };
        let (task, node, mut seat) = (*task, ballot.node, ballot.seats[&it.item].clone());
        let is_named = seat.added_by.is_none() && ballot.step.is_none();
        let by = it.by.as_deref().unwrap_or_default();
        match &it.change {
            ItemChange::Opened | ItemChange::Waits => {
                seat.has_turn = it.change == ItemChange::Opened;
                if seat.vote.take().is_some() {
                    self.node(node).votes.remove(&seat.owner);
                }
            }
            ItemChange::Assigned(to) if to.how != AssignedHow::Delegated => {
                let owner = to.duties.first().map(|it| &it.owner).or(to.assignee.as_ref());
                let before = std::mem::replace(&mut seat.owner, owner.cloned().unwrap_or_default());
                if is_named && before != seat.owner {
                    let known = &mut self.node(node).stands_for;
                    let earlier = known.iter().filter(|(who, _)| *who == before).map(|it| &it.1);
                    let whom: Vec<String> = earlier.chain([&before]).cloned().collect();
                    known.extend(whom.into_iter().map(|whom| (seat.owner.clone(), whom)));
                }
            }
            ItemChange::Signed { .. } => moment.signed = Some(it.item),
            ItemChange::Decided { decision, .. } => {
                return self.cast_vote(task, it.item, by, decision.as_deref(), moment);
            }
            ItemChange::Passed(why) => seat.vote = self.counted_vote(by, why),
            // If anybody else takes a seat out, it is still owed.
            ItemChange::Closed(ClosedHow::Removed)
                if by == oracle.cast.administrator || seat.added_by.as_deref() == Some(by) =>
            {
                let node = self.node(node);
                let whom = node.stands_for.iter().filter(|(who, _)| *who == seat.owner);
                let whom = whom.map(|it| &it.1).chain([&seat.owner]).filter(|_| is_named);
                let whom = Vec::from_iter(whom.cloned());
                node.removed.extend(whom.clone());
                self.tasks.entry(task).and_modify(|ballot| {
                    ballot.seats.remove(&it.item);
                    ballot.removed.extend(whom);
                });
                return;
            }
            _ => {}
        }
        self.tasks.entry(task).and_modify(|ballot| drop(ballot.seats.insert(it.item, seat)));
    }

    fn cast_vote(
        &mut self,
        task: LocalId,
        item: LocalId,
        by: &str,
        word: Option<&str>,
        moment: &mut Moment,
    ) {
        let Some(ballot) = self.tasks.get_mut(&task) else { return };
        let Some(seat) = ballot.seats.get_mut(&item) else { return };
        let vote = Vote {
            word: word.map(str::to_owned),
            seen: Some(self.values.now.clone()),
            is_signed: moment.signed == Some(item),
        };
        (seat.owner, seat.vote) = (by.to_owned(), Some(vote.clone()));
        let node = ballot.node;
        let by_initiator = by == self.initiator;
        moment.writer = Some(Writer::Person {
            visit: (node, ballot.visit),
            step: ballot.step,
            item,
            by_initiator,
        });
        if ballot.step.is_none() {
            self.node(node).votes.insert(by.to_owned(), vote);
        }
    }

    /// The vote that was just cast in a seat is about the present values.
    pub(super) fn has_seen(&mut self, (node, visit): Visit, step: Option<LocalId>, item: LocalId) {
        let now = self.values.now.clone();
        let renew = |ballot: &mut Ballot| {
            let seat = ballot.seats.get_mut(&item)?;
            let vote = seat.vote.as_mut()?;
            vote.seen = Some(now.clone());
            Some((seat.owner.clone(), vote.clone()))
        };
        let renewed = self.tasks.values_mut().find_map(renew).or_else(|| {
            match self.history_of(node, step).passing_mut(visit)? {
                Passing::Decided(_, ballot) => renew(ballot),
                Passing::Skipped | Passing::Called(_) | Passing::Interrupted(_) => None,
            }
        });
        self.node(node).votes.extend(renewed.filter(|_| step.is_none()));
    }

    pub(super) fn decide_task(&mut self, decided: &TaskDecided, moment: &mut Moment) {
        let (task, word) = (decided.task, decided.decision.as_deref());
        if decided.is_vote {
            self.cast_vote(task, task, decided.by.as_deref().unwrap_or_default(), word, moment);
        }
        let Some(mut ballot) = self.tasks.remove(&task) else { return };
        // A deadline speaks for those who have let it pass.
        if decided.automatic == Some(Automatic::Deadline) {
            for seat in ballot.seats.values_mut().filter(|it| it.has_turn && it.vote.is_none()) {
                let (word, seen) = (decided.decision.clone(), Some(self.values.now.clone()));
                seat.vote = Some(Vote { word, seen, is_signed: false });
            }
        }
        let Ballot { node, visit, step, .. } = ballot;
        let passing = Passing::Decided(decided.decision.clone(), ballot);
        // The reject of a step is that of its node.
        if refuses(word) {
            self.node(node).history.end(visit, passing.clone());
        }
        self.history_of(node, step).end(visit, passing);
    }

    /// The ballot of a node that was passed without a task.
    pub(super) fn without_asking(
        &self,
        node: ElementIndex,
        people: Vec<String>,
        why: &Automatic,
    ) -> Ballot {
        let seat = |owner: String| {
            let vote = self.counted_vote(&owner, why);
            Seat { owner, added_by: None, has_turn: true, vote }
        };
        let seats: BTreeMap<_, _> = (1..).map(LocalId).zip(people.into_iter().map(seat)).collect();
        let units = seats.keys().map(|id| vec![*id]).collect();
        Ballot {
            node,
            visit: self.nodes[&node].history.visits(),
            step: None,
            seats,
            units,
            removed: Vec::new(),
        }
    }

    /// The vote that a rule of the file counts for a person who is not asked.
    fn counted_vote(&self, user: &str, why: &Automatic) -> Option<Vote> {
        let unsigned = |seen| Vote { word: None, seen, is_signed: false };
        match why {
            Automatic::Repeated { element, .. } => {
                let named = self.nodes.get(element).into_iter();
                let standing = self.nodes.values().filter(|it| it.history.standing().is_some());
                let newest = || named.chain(standing).find_map(|it| it.votes.get(user));
                let earlier = self.standing_vote(*element, user).or_else(newest)?;
                (!refuses(earlier.word.as_deref())).then(|| unsigned(earlier.seen.clone()))
            }
            Automatic::Initiator => (user == self.initiator).then(|| unsigned(None)),
            Automatic::Deadline => Some(unsigned(Some(self.values.now.clone()))),
            Automatic::Nobody | Automatic::Skipped => None,
        }
    }

    /// The last vote of a person in the present visit of a node. Its temporary steps are part of it.
    fn standing_vote(&self, node: ElementIndex, user: &str) -> Option<&Vote> {
        let steps = |before: bool| {
            let steps = self.steps.iter().rev().filter(move |it| it.inserted.element == node);
            steps.filter(move |it| it.inserted.before == before).map(|it| &it.history)
        };
        let own = self.nodes.get(&node).map(|it| &it.history);
        steps(false).chain(own).chain(steps(true)).find_map(|history| {
            let Passing::Decided(_, ballot) = history.standing()? else { return None };
            ballot.seats.values().filter(|it| it.owner == user).find_map(|it| it.vote.as_ref())
        })
    }

    fn history_of(&mut self, node: ElementIndex, step: Option<LocalId>) -> &mut History {
        match step.and_then(|id| self.steps.iter_mut().find(|it| it.ids.contains(&id))) {
            Some(step) => &mut step.history,
            None => &mut Arc::make_mut(self.nodes.entry(node).or_default()).history,
        }
    }
}
