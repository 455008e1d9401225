//! Collects from the facts of an instance who has had which work, and what the initiator has written.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::ElementKind;

use super::Shown;
use crate::event::{
    CallEvent, ClosedHow, Event, InstanceEvent, ItemChange, NewItem, TaskData, TaskEvent,
    TaskOrigin, VariableEvent,
};
use crate::instance::Instance;
use crate::key::{Key, LocalId};
use crate::model::Model;

/// The work of people in an instance so far.
#[derive(Debug, Default)]
pub struct Work {
    /// What each task and work item shows, and what it lets its holder write.
    pub(super) forms: BTreeMap<LocalId, Arc<[Shown; 2]>>,
    /// The instances that it has called.
    called: Vec<Key>,
    /// Who has had which work item.
    pub(super) held: Vec<(String, LocalId)>,
    /// To whom work was offered.
    pub(super) offers: Vec<TaskData>,
    /// The tasks and work items in which the initiator submits again.
    pub(super) resubmits: BTreeSet<LocalId>,
    /// The variables of the last draft of each of these, as JSON.
    pub(super) drafts: BTreeMap<LocalId, String>,
    /// True while the variables that are set are those of the initiator.
    is_submitting: bool,
    pub(super) submitted: BTreeSet<(String, String)>,
}

impl Work {
    fn add(&mut self, task: LocalId, items: Vec<NewItem>) {
        for NewItem { id, item } in items {
            self.forms.extend(self.forms.get(&task).cloned().map(|form| (id, form)));
            self.held.extend(item.data.assignee.clone().map(|user| (user, id)));
            self.offers.push(item.data);
        }
    }

    /// Takes the next fact of the instance, with the version that the instance ran then.
    pub fn note(&mut self, model: &Model, fact: Event) {
        match fact {
            Event::Instance(InstanceEvent::Started(it)) => self.is_submitting = it.parent.is_none(),
            Event::Call(CallEvent::ChildStarted(it)) => self.called.push(it.child),
            Event::Token(_) => self.is_submitting = false,
            Event::Variable(VariableEvent::Set(it)) if std::mem::take(&mut self.is_submitting) => {
                // After the start, a field may be calculated from what others have entered.
                let is_start = self.resubmits.is_empty();
                // Nobody has written a calculated field, and previews could guess at what it reads.
                let form = &model.definition().form;
                let is_entered =
                    |name: &str| !form.iter().any(|it| it.name == name && it.calculate.is_some());
                self.submitted.extend(
                    it.variables
                        .iter()
                        .filter(|(name, _)| is_entered(name))
                        .filter(|(name, _)| is_start || model.follows_from(name, &it.variables))
                        .map(|(name, value)| (name.to_string(), value.to_json().to_string())),
                );
            }
            Event::Task(TaskEvent::Opened(it)) => {
                match (&it.origin, &model.definition().element(it.element).kind) {
                    (TaskOrigin::Inserted { .. }, _) => {}
                    (_, ElementKind::UserTask(task)) => self.forms.extend([(
                        it.task,
                        [Shown::by, Shown::writable].map(|by| by(task.fields())).into(),
                    )]),
                    _ => self.resubmits.extend(it.items.iter().map(|it| it.id)),
                }
                self.add(it.task, it.items);
            }
            Event::Task(TaskEvent::ItemsAdded(it)) => self.add(it.task, it.items),
            Event::Task(TaskEvent::Claimed(it)) => self.held.push((it.user, it.task)),
            Event::Task(TaskEvent::Decided(it)) if it.is_vote => {
                self.held.extend(it.by.map(|user| (user, it.task)))
            }
            Event::Task(TaskEvent::ItemChanged(it)) => {
                let user = match it.change {
                    ItemChange::Drafted(Some(draft)) if self.resubmits.contains(&it.item) => {
                        self.drafts.insert(it.item, draft.variables_json);
                        None
                    }
                    ItemChange::Assigned(to) => to.assignee,
                    ItemChange::Closed(ClosedHow::Returned) => it.by,
                    ItemChange::Decided { .. } => {
                        self.is_submitting = self.resubmits.contains(&it.item);
                        it.by
                    }
                    _ => None,
                };
                self.held.extend(user.map(|user| (user, it.item)));
            }
            _ => {}
        }
    }

    /// The instances that it has called.
    #[must_use]
    pub fn called(&self) -> &[Key] {
        &self.called
    }

    /// To whom work was offered, oldest first.
    #[must_use]
    pub fn offers(&self) -> &[TaskData] {
        &self.offers
    }

    /// The initiator, and everybody who has had work or got a copy.
    pub fn people<'a>(&'a self, instance: &'a Instance) -> impl Iterator<Item = &'a str> {
        let copied = instance.copies().iter().map(|it| &it.sent.to);
        // A start that waits for its pre-event has no initiator yet.
        let askers = instance
            .dispatches()
            .values()
            .filter(|_| !instance.has_started())
            .filter_map(|it| it.reservation()?.asked_by.as_ref());
        self.held
            .iter()
            .map(|it| &it.0)
            .chain(copied)
            .chain(askers)
            .map(String::as_str)
            .chain(instance.initiator())
    }
}
