//! Where people were asked and have not approved: they have refused, or the flow has gone back from their open task. That is
//! kept however old it is and whatever is undone, until the node approves or the reject is retracted.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::ElementIndex;
use expr::Value;
use serde::{Deserialize, Serialize};

use super::Account;
use super::rejects::Reject;
use crate::event::{
    BackEvent, BackKind, CallEvent, Event, ItemChange, ItemChanged, OutcomeClass, Renumbering,
    TaskDecided, TaskEvent, TaskOrigin, UndoneBy, WentBack,
};
use crate::instance::{Instance, ItemState, Measure, OUTCOME_VARIABLES};
use crate::is_refusal;
use crate::key::LocalId;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Objections {
    /// Oldest first.
    unanswered: Vec<Objection>,
    /// Work items whose refusal is void because a value has changed, and that are not decided anew.
    voided: BTreeSet<LocalId>,
    pub(super) rejects: Vec<Reject>,
}

/// A task or call that has not approved.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Objection {
    pub(crate) node: ElementIndex,
    /// Its revision.
    pub(crate) at: u64,
    /// False if it was open when the flow went back.
    pub(crate) is_refusal: bool,
}

impl Objections {
    pub(super) fn renumber(&mut self, new: &Renumbering) {
        self.unanswered.retain_mut(|it| new.element(it.node).map(|to| it.node = to).is_some());
        self.rejects.retain_mut(|it| new.element(it.node).map(|to| it.node = to).is_some());
    }
}

impl Account {
    /// Of the unanswered objections that count, the newest refusal of each node, or else the newest of all.
    pub(crate) fn objections(
        &self,
        counts: impl Fn(&Objection) -> bool,
    ) -> impl Iterator<Item = Objection> {
        let all = self.seldom.iter().flat_map(|it| &it.objections.unanswered);
        let mut all = Vec::from_iter(all.copied().filter(counts));
        all.sort_by_key(|it| it.is_refusal);
        BTreeMap::from_iter(all.into_iter().map(|it| (it.node, it))).into_values()
    }

    /// True if the last word at a work item was a refusal, which a change has made void.
    pub(crate) fn has_objected(&self, item: LocalId) -> bool {
        self.seldom.as_ref().is_some_and(|it| it.objections.voided.contains(&item))
    }

    fn forget_objections(&mut self, is_over: impl Fn(&Objection) -> bool) {
        if self.seldom.as_ref().is_some_and(|it| it.objections.unanswered.iter().any(&is_over)) {
            self.seldom().objections.unanswered.retain(|it| !is_over(it));
        }
    }
}

impl Instance {
    pub(super) fn enter_objections(&mut self, event: &Event) {
        match event {
            Event::Task(TaskEvent::ItemChanged(it)) => self.enter_word_of_item(it),
            Event::Task(TaskEvent::Decided(it)) => self.enter_word_of_task(it),
            Event::Call(CallEvent::Completed(it)) => {
                let call = &self.activities[&it.activity];
                let (node, class) =
                    (call.element, self.variable(call.branch, OUTCOME_VARIABLES[1]));
                if class == Some(&Value::from(OutcomeClass::Rejected.as_str())) {
                    self.account.has_refusal = true;
                    self.enter_refusal(node, None);
                } else {
                    self.account.forget_objections(|it| it.node == node);
                }
            }
            Event::Back(BackEvent::WentBack(went)) => self.enter_open_work(went),
            Event::Back(BackEvent::DecisionsUndone(told))
                if told.operation == UndoneBy::Back(BackKind::Retract) =>
            {
                self.account.forget_objections(|it| told.undoes(it.at));
                if self.account.has_refusal {
                    self.account.seldom().objections.rejects.retain(|it| !told.undoes(it.at));
                }
            }
            _ => {}
        }
    }

    fn enter_word_of_item(&mut self, it: &ItemChanged) {
        match &it.change {
            ItemChange::Decided { decision, .. } => {
                if let Some((task, _)) = self.item(it.item).filter(|_| refuses(decision.as_deref()))
                {
                    self.enter_refusal(self.activities[&task].element, it.by.as_deref());
                    self.enter_reject(it.item, it.by.as_deref());
                }
                if self.account.has_objected(it.item) {
                    self.account.seldom().objections.voided.remove(&it.item);
                }
            }
            ItemChange::Waits => {
                let state = self.item(it.item).map(|(_, item)| &item.state);
                if matches!(state, Some(ItemState::Decided { decision, .. }) if refuses(decision.as_deref()))
                {
                    self.account.seldom().objections.voided.insert(it.item);
                }
            }
            _ => {}
        }
    }

    fn enter_word_of_task(&mut self, it: &TaskDecided) {
        let node = self.activities[&it.task].element;
        let is_step = |it: &TaskOrigin| matches!(it, TaskOrigin::Inserted { .. });
        self.enter_hearing(it.task);
        if refuses(it.decision.as_deref()) {
            if it.is_vote {
                self.enter_reject(it.task, it.by.as_deref());
            }
            if it.is_vote || it.automatic.is_some() {
                self.enter_refusal(node, it.by.as_deref());
            }
        } else if it.automatic.is_none()
            && !self.task(it.task).is_some_and(|it| is_step(&it.origin))
        {
            self.account.forget_objections(|it| it.node == node);
        }
    }

    /// The initiator's own reject only gives her request up.
    fn enter_refusal(&mut self, node: ElementIndex, by: Option<&str>) {
        if by.is_none() || by != self.initiator.as_deref() {
            let objection = Objection { node, at: self.revision, is_refusal: true };
            self.account.seldom().objections.unanswered.push(objection);
        }
    }

    fn enter_open_work(&mut self, went: &WentBack) {
        let open = [Measure::Tasks, Measure::Calls].map(|it| self.activities.having(it));
        // A call that has returned the request is closed already.
        let open = open.into_iter().flatten().map(|it| it.1.element).chain(
            went.from.filter(|_| went.kind == BackKind::Return && !went.operator.is_empty()),
        );
        let undone = open.filter(|node| went.path.iter().any(|it| it.element == *node));
        let undone = BTreeSet::from_iter(undone);
        let (at, all) = (self.revision, &mut self.account.seldom().objections.unanswered);
        all.retain(|it| it.is_refusal || !undone.contains(&it.node));
        all.extend(undone.into_iter().map(|node| Objection { node, at, is_refusal: false }));
    }
}

fn refuses(word: Option<&str>) -> bool {
    word.is_some_and(is_refusal)
}
