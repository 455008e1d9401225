//! A task: one visit of a manual node. It has a work item for each person or group that takes part.
//!
//! A plain task has one work item with the same id.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde::{Deserialize, Serialize};

use crate::command::Variables;
use crate::event::{
    Assigned, Automatic, ClosedHow, Draft, ItemUnit, NewItem, TaskData, TaskOrigin, VotePart,
};
use crate::key::{LocalId, Millis};

/// An open task.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Task {
    /// Its work items by id, including closed ones. They are shared, because they are large, and a
    /// map reserves space for eleven.
    pub items: BTreeMap<LocalId, Arc<WorkItem>>,
    /// Units that vote, in order. Each is a chain of work items.
    pub units: Vec<ItemUnit>,
    /// Why it opened.
    pub origin: TaskOrigin,
}

/// The part of a task that one person or group has.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct WorkItem {
    /// Its holder, and the data that people see.
    pub data: TaskData,
    /// Open, waiting or done.
    pub state: ItemState,
    /// The people who get it back, newest last. Empty if its owner has it.
    pub duties: Vec<Duty>,
    /// Person who was meant to have it, if an out-of-office rule named a substitute.
    pub substituted_from: Option<String>,
    /// The guarded variables when it was decided.
    pub saw: Option<Arc<Variables>>,
    /// True if its reject decides the task at once. This right stays with it if another person gets
    /// it.
    pub has_veto: bool,
    /// The participant who added it, and how deeply additions are nested.
    pub added: Option<Added>,
    /// The draft of its holder.
    pub draft: Option<Draft>,
    /// When its holder first read it.
    pub read_at: Option<Millis>,
    /// When its holder was last reminded.
    pub reminded_at: Option<Millis>,
}

/// A person who gets a delegated work item back.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Duty {
    /// The person.
    pub owner: String,
    /// When the person asked for help.
    pub since: Millis,
}

/// Person who added an approver.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Added {
    /// The participant.
    pub by: String,
    /// 1 if a participant from the definition added the approver.
    pub depth: u32,
}

/// State of a work item.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum ItemState {
    /// Somebody can act.
    Open,
    /// Another work item comes first: the one before in its unit, or the unit before.
    Waiting,
    /// It was decided.
    Decided {
        /// The person.
        by: String,
        /// Decision. None counts as approval.
        decision: Option<String>,
        /// Opinion.
        opinion: Option<String>,
        /// When it happened.
        at: Millis,
        /// Revision of the instance after it. It shows which of two decisions came first.
        revision: u64,
        /// Set if it is not simply a decision that a person made in this task now.
        carried: Option<Carried>,
    },
    /// It was closed without a decision of its own.
    Closed(ClosedHow),
}

/// Why a decision counts here, if no person made it in this task now.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Carried {
    /// It was made before the task opened again. The reason is set if nobody was asked then.
    Before(Option<Automatic>),
    /// Nobody was asked.
    Automatic(Automatic),
}

impl Carried {
    /// Why nobody was asked. None if somebody was.
    #[must_use]
    pub fn automatic(&self) -> Option<&Automatic> {
        match self {
            Self::Before(why) => why.as_ref(),
            Self::Automatic(why) => Some(why),
        }
    }
}

impl WorkItem {
    /// An open work item.
    #[must_use]
    pub fn of(data: TaskData) -> Self {
        Self {
            data,
            state: ItemState::Open,
            duties: Vec::new(),
            substituted_from: None,
            saw: None,
            has_veto: false,
            added: None,
            draft: None,
            read_at: None,
            reminded_at: None,
        }
    }

    /// The one person that it belongs to, even while others help. None if there are several
    /// candidates.
    #[must_use]
    pub fn owner(&self) -> Option<&str> {
        let owner = self.duties.first().map(|duty| duty.owner.as_str());
        owner.or(self.data.assignee.as_deref())
    }

    /// Who has decided it, or else its owner, or else the absent person whom it is meant for.
    pub(crate) fn person(&self) -> Option<&str> {
        match &self.state {
            ItemState::Decided { by, .. } if !by.is_empty() => Some(by),
            _ => self.owner().or(self.substituted_from.as_deref()),
        }
    }

    /// The absent person whom it was meant for, or else its own.
    pub(crate) fn meant_for(&self) -> Option<&str> {
        self.substituted_from.as_deref().or(self.person())
    }

    /// True if somebody can act on it.
    #[must_use]
    pub fn is_open(&self) -> bool {
        self.state == ItemState::Open
    }

    /// True if it has no decision yet and can still get one.
    #[must_use]
    pub fn is_pending(&self) -> bool {
        matches!(self.state, ItemState::Open | ItemState::Waiting)
    }

    pub(crate) fn assign(&mut self, assigned: &Assigned) {
        self.data.assignee.clone_from(&assigned.assignee);
        self.data.candidate_users.clone_from(&assigned.candidate_users);
        self.data.candidate_groups.clone_from(&assigned.candidate_groups);
        self.duties.clone_from(&assigned.duties);
        if assigned.substituted_from.is_some() {
            self.substituted_from.clone_from(&assigned.substituted_from);
        }
        self.read_at = None;
        // Nobody else may see the draft of the previous holder.
        self.draft = None;
    }
}

impl Task {
    /// Takes a work item out of a task that has not opened yet.
    pub(crate) fn remove(&mut self, item: LocalId) {
        self.items.remove(&item);
        self.units.iter_mut().for_each(|unit| unit.items.retain(|it| *it != item));
        self.units.retain(|unit| !unit.items.is_empty());
    }

    /// This task with further work items, in these units.
    pub(crate) fn with(&self, items: &[NewItem], units: &[ItemUnit]) -> Self {
        let mut task = Self { units: units.to_vec(), ..self.clone() };
        task.items.extend(items.iter().map(|new| (new.id, Arc::new(new.item.clone()))));
        task
    }

    /// This task with one work item in another state.
    pub(crate) fn with_state(&self, item: LocalId, state: ItemState) -> Self {
        let mut task = self.clone();
        task.items.entry(item).and_modify(|it| Arc::make_mut(it).state = state);
        task
    }

    /// Work items on which somebody can act.
    pub fn open_items(&self) -> impl Iterator<Item = (LocalId, &WorkItem)> {
        self.items.iter().filter(|(_, item)| item.is_open()).map(|(id, item)| (*id, item.as_ref()))
    }

    /// The work items of a part that the rules have given, and that nobody has removed.
    pub(crate) fn named_places(
        &self,
        part: VotePart,
    ) -> impl Iterator<Item = (LocalId, &WorkItem)> {
        let ids = self.units.iter().filter(move |it| it.part == part).flat_map(|it| &it.items);
        let items = ids.map(|id| (*id, self.items[id].as_ref()));
        items.filter(|(_, it)| {
            it.added.is_none() && it.state != ItemState::Closed(ClosedHow::Removed)
        })
    }

    /// The unit that a work item belongs to.
    #[must_use]
    pub fn unit_of(&self, item: LocalId) -> Option<&ItemUnit> {
        self.units.iter().find(|unit| unit.items.contains(&item))
    }
}
