//! Says what a person sees of an instance.
//!
//! Everybody who sees it at all sees the variables that no form hides. Work at a node adds what its form shows.
//! Copies and temporary steps add nothing, because a participant could send them to anybody.

pub(super) mod changes;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Fields};
use engine::{
    CallEvent, Event, Instance, InstanceEvent, ItemChange, Key, LocalId, Model, NewItem, Operator,
    TaskData, TaskEvent, TaskOrigin, VariableEvent, Variables, fields_of,
};
use serde::{Deserialize, Serialize};
use serde_json::Map;

use super::query::{Partitions, Query, Subject, queries};
use super::{Answered, Facts, Reading, unreadable};
use crate::convert::json;
use crate::request::{Shown, Sight};
use crate::trace::trace;

queries!(GetSight);

/// What a person has to do with an instance. None if there is no such instance.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetSight {
    pub instance: Key,
    /// Without one, the answer only says what the instance is.
    pub person: Option<Operator>,
}

impl Query for GetSight {
    type Answer = Option<Sight>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.instance.partition())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.sight(self.instance, self.person.as_ref())
    }
}

/// The work of people in an instance so far.
#[derive(Default)]
struct Work {
    /// What each task and work item shows, and what it lets its holder write.
    forms: BTreeMap<LocalId, Arc<[Shown; 2]>>,
    /// The instances that it has called.
    called: Vec<Key>,
    /// Who has had which work item.
    held: Vec<(String, LocalId)>,
    /// To whom work was offered.
    offers: Vec<TaskData>,
    /// The tasks and work items in which the initiator submits again.
    resubmits: BTreeSet<LocalId>,
    /// The variables of the last draft of each of these, as JSON.
    drafts: BTreeMap<LocalId, String>,
    /// True while the variables that are set are those of the initiator.
    is_submitting: bool,
    submitted: BTreeSet<(String, String)>,
}

impl Work {
    fn add(&mut self, task: LocalId, items: Vec<NewItem>) {
        for NewItem { id, item } in items {
            self.forms.extend(self.forms.get(&task).cloned().map(|form| (id, form)));
            self.held.extend(item.data.assignee.clone().map(|user| (user, id)));
            self.offers.push(item.data);
        }
    }

    fn note(&mut self, model: &Model, fact: Event) {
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
                        .map(|(name, value)| (name.to_string(), json::value_text(value))),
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
                    ItemChange::Closed(engine::ClosedHow::Returned) => it.by,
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

    /// Adds what the holder of these work items may write where no form of a node says it.
    fn allow_writes(
        &self,
        instance: &Instance,
        model: &Model,
        own: &[&LocalId],
        sight: &mut Sight,
    ) {
        sight.with_form = self.forms.keys().copied().collect();
        // A request that is sent again must lose the same tables, although its task is closed.
        if !own.is_empty() {
            add_parts(&seen_and_hidden(instance, Instance::ROOT_BRANCH, sight).1, sight);
        }
        for id in own {
            let task = instance.item(**id).and_then(|it| instance.activity(it.0));
            if let Some(past) = self.forms.get(id) {
                let present = task.map(|it| Shown::writable(fields_of(model, it.element)));
                sight.writes = sight.writes.or(present.as_ref().unwrap_or(&past[1]));
            }
            let Some(task) = task else { continue };
            let (seen, hidden) = seen_and_hidden(instance, task.branch, sight);
            sight.unchanged.extend(seen);
            add_parts(&hidden, sight);
            if self.resubmits.contains(id) {
                sight.writes = sight
                    .writes
                    .or(&Shown::all_but(hidden.keys().map(ToString::to_string).collect()));
                let draft =
                    self.drafts.get(id).and_then(|it| serde_json::from_str::<Map<_, _>>(it).ok());
                sight.own.extend(
                    draft.into_iter().flatten().map(|(name, value)| (name, value.to_string())),
                );
            }
        }
    }

    fn people<'a>(&'a self, instance: &'a Instance) -> impl Iterator<Item = &'a str> {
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

/// The variables of a branch that a person sees whole, and the others.
fn seen_and_hidden(instance: &Instance, branch: LocalId, sight: &Sight) -> (Variables, Variables) {
    instance.variables_seen(branch).into_iter().partition(|(name, value)| {
        sight.shown.has_whole(name)
            || sight.own.contains(&(name.to_string(), json::value_text(value)))
    })
}

/// Lets a person send back the columns that they see of these variables.
fn add_parts(hidden: &Variables, sight: &mut Sight) {
    for (name, value) in hidden {
        let part = sight.shown.part_of(name, value);
        sight.unchanged.extend(part.map(|part| (name.clone(), part)));
    }
}

fn names(offer: &TaskData, person: &Operator) -> bool {
    offer.assignee.is_none()
        && (offer.candidate_users.contains(&person.user)
            || offer.candidate_groups.iter().any(|it| person.groups.contains(it)))
}

impl Reading<'_> {
    fn work_in(&self, instance: &Instance) -> Answered<Work> {
        let models = self.reads.models_of(self.reader, instance)?;
        let (mut work, mut facts, mut version) =
            (Work::default(), Facts::new(self.reader, instance.key()), 0);
        for (.., fact) in (&mut facts).take_while(|it| it.0 <= instance.revision()) {
            version += usize::from(matches!(fact, Event::Instance(InstanceEvent::Migrated(_))));
            work.note(&models[version], fact);
        }
        facts.check().map(|()| work)
    }

    /// Everybody who has taken part or acted in an instance, in its callers, or in what it has called.
    pub(super) fn people_in(&self, key: Key) -> Answered<BTreeSet<String>> {
        let (mut people, mut todo) = (BTreeSet::new(), vec![(key, true, true)]);
        while let Some((key, up, down)) = todo.pop() {
            let Some(instance) = self.reader.instance(key).map_err(unreadable)? else { continue };
            let (work, models) =
                (self.work_in(&instance)?, self.reads.models_of(self.reader, &instance)?);
            let mut facts = Facts::new(self.reader, key);
            let (entries, _) = trace(
                models.iter().map(|it| it.definition()),
                key,
                &mut facts,
                0,
                usize::MAX,
                usize::MAX,
            );
            facts.check()?;
            people.extend(entries.into_iter().filter_map(|it| it.operator));
            people.extend(work.people(&instance).map(str::to_owned));
            todo.extend(instance.parent().filter(|_| up).map(|it| (it.instance, true, false)));
            todo.extend(work.called.into_iter().filter(|_| down).map(|it| (it, false, true)));
        }
        Ok(people)
    }

    /// What every form allows, in all versions of an instance and of its callers. They hand their variables on.
    pub(super) fn open_to_all(
        &self,
        instance: &Arc<Instance>,
        allows: fn(&Fields) -> Shown,
    ) -> Answered<Shown> {
        let (mut shown, mut next) = (Shown::ALL, Some(instance.clone()));
        while let Some(at) = next.take() {
            for model in self.reads.models_of(self.reader, &at)? {
                let nodes = (0..model.definition().elements.len() as u32).map(ElementIndex);
                shown = nodes.fold(shown, |all, it| all.and(&allows(fields_of(&model, it))));
            }
            if let Some(caller) = at.parent() {
                next = self.reader.instance(caller.instance).map_err(unreadable)?;
                if next.is_none() {
                    return Ok(Shown::default());
                }
            }
        }
        Ok(shown)
    }

    fn sight(&self, key: Key, person: Option<&Operator>) -> Answered<Option<Sight>> {
        let Some(instance) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(None);
        };
        let model = self.model(instance.definition())?;
        let mut sight =
            Sight { definition: instance.definition().key.to_string(), ..Sight::default() };
        let tasks = || {
            instance
                .activities()
                .iter()
                .filter_map(|(id, it)| Some((id, it.element, instance.task(*id)?)))
        };
        for (id, element, task) in tasks() {
            sight.forms.extend(
                task.items
                    .keys()
                    .chain([id])
                    .map(|id| (*id, Shown::by(fields_of(&model, element)))),
            );
        }
        let Some(person) = person else { return Ok(Some(sight)) };
        sight.initiator_variable.clone_from(&model.definition().initiator_variable);
        sight.initiator = instance.initiator().map(str::to_owned);
        let work = self.work_in(&instance)?;
        let open = tasks().flat_map(|it| &it.2.items).filter(|(_, it)| it.is_open());
        let offered = open
            .filter(|(_, it)| it.data.is_open_to_all() || names(&it.data, person))
            .map(|it| it.0);
        let own: Vec<_> = work
            .held
            .iter()
            .filter(|it| it.0 == person.user)
            .map(|it| &it.1)
            .chain(offered)
            .collect();
        sight.administers =
            model.definition().policies.admins.iter().any(|it| person.groups.contains(it));
        sight.takes_part = !own.is_empty()
            || work.people(&instance).any(|it| it == person.user)
            || work.offers.iter().any(|it| names(it, person));
        // Open work has the form of the present version.
        let forms = own
            .iter()
            .filter_map(|id| work.forms.get(id).map(|old| sight.forms.get(id).unwrap_or(&old[0])));
        sight.shown = forms.fold(self.open_to_all(&instance, Shown::by)?, |all, it| all.or(it));
        if instance.initiator() == Some(&person.user) {
            sight.own = work.submitted.clone();
        }
        sight.writes = self.open_to_all(&instance, Shown::writable)?;
        work.allow_writes(&instance, &model, &own, &mut sight);
        Ok(Some(sight))
    }
}
