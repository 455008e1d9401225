//! Sums up the work of people from the facts of instances.

use std::collections::BTreeMap;

use actors::ports::Clock;
use bpmn::ElementIndex;
use engine::{
    BackEvent, BackKind, ClosedHow, Event, Instance, InstanceEvent, ItemChange, ItemChanged, Key,
    LocalId, Millis, Model, NewItem, REJECT, RETURN, TaskEvent,
};
use serde::{Deserialize, Serialize};

use super::query::{Partitions, Query, Subject, answers, queries};
use super::{Answered, Facts, Reading, unreadable};
use crate::request::{Figures, NodeWork, Report};

/// A partition begins no further instance of a query once it has read this many facts.
const FACTS_MAX: u64 = 200_000;

queries!(GetReport);

/// The work of people in some instances of a definition.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetReport {
    /// Definition key.
    pub key: String,
    pub instances: Vec<Key>,
}

impl Query for GetReport {
    type Answer = Report;

    fn subject(&self) -> Subject<'_> {
        Subject::definition(Some(&self.key))
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|_, parts| answers(parts).fold(Report::default(), Report::and))
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.report(&self.instances)
    }
}

/// A work item, as far as a report needs it.
struct Item {
    node: String,
    /// When its turn came.
    since: Millis,
    due: Option<Millis>,
}

/// Follows the work items of one instance through its facts.
struct Follower<'a> {
    report: &'a mut Report,
    /// The node of each task.
    tasks: BTreeMap<LocalId, String>,
    items: BTreeMap<LocalId, Item>,
}

impl Reading<'_> {
    /// The report on those of these instances that are in this partition.
    fn report(&self, keys: &[Key]) -> Answered<Report> {
        let (mut report, mut facts, now) = (Report::default(), 0, self.reads.clock.now());
        for key in keys.iter().filter(|it| it.partition() == self.reader.partition()) {
            if facts >= FACTS_MAX {
                report.capped = true;
                break;
            }
            // It may have been removed since it was found.
            let Some(instance) = self.reader.instance(*key).map_err(unreadable)? else { continue };
            self.add_past(&mut report, &instance)?;
            add_open(&mut report, &*self.model(instance.definition())?, &instance, now);
            report.instances += 1;
            facts += instance.revision();
        }
        Ok(report)
    }

    fn add_past(&self, report: &mut Report, instance: &Instance) -> Answered<()> {
        let mut versions = instance.definitions();
        let Some(mut definition) = versions.next() else { return Ok(()) };
        let mut model = self.model(&definition)?;
        let mut follower = Follower { report, tasks: BTreeMap::new(), items: BTreeMap::new() };
        let mut facts = Facts::new(self.reader, instance.key());
        for (.., fact) in (&mut facts).take_while(|it| it.0 <= instance.revision()) {
            if matches!(fact, Event::Instance(InstanceEvent::Migrated(_))) {
                definition = versions.next().unwrap_or(definition);
                model = self.model(&definition)?;
            }
            follower.note(&model, definition.version, fact);
        }
        facts.check()
    }
}

impl Follower<'_> {
    fn note(&mut self, model: &Model, version: u32, fact: Event) {
        match fact {
            Event::Task(TaskEvent::Opened(it)) => {
                let node = add_step(self.report, model, version, it.element);
                self.tasks.insert(it.task, node);
                self.open(it.task, &it.items, it.at);
            }
            Event::Task(TaskEvent::ItemsAdded(it)) => self.open(it.task, &it.items, it.at),
            Event::Task(TaskEvent::Decided(it)) if it.is_vote => {
                self.done(it.task, it.by, it.decision.as_deref(), it.at);
            }
            Event::Task(TaskEvent::ItemChanged(ItemChanged { item, change, by, at })) => {
                match change {
                    ItemChange::Opened => {
                        self.items.entry(item).and_modify(|it| it.since = at);
                    }
                    ItemChange::Decided { decision, .. } => {
                        self.done(item, by, decision.as_deref(), at);
                    }
                    ItemChange::Closed(ClosedHow::Returned) => {
                        self.done(item, by, Some(RETURN), at);
                    }
                    _ => {}
                }
            }
            // A return to the previous signer stays in its node, and closes nothing.
            Event::Back(BackEvent::WentBack(it))
                if it.kind == BackKind::Return && it.from == Some(it.to) =>
            {
                if let Some(item) = it.item {
                    self.done(item, Some(it.operator), Some(RETURN), it.at);
                }
            }
            _ => {}
        }
    }

    fn open(&mut self, task: LocalId, items: &[NewItem], since: Millis) {
        let Some(node) = self.tasks.get(&task) else { return };
        let item = |new: &NewItem| Item { node: node.clone(), since, due: new.item.data.due };
        self.items.extend(items.iter().map(|new| (new.id, item(new))));
    }

    fn done(&mut self, item: LocalId, by: Option<String>, decision: Option<&str>, at: Millis) {
        let Some(item) = self.items.get(&item) else { return };
        let took_ms = at.0.saturating_sub(item.since.0);
        let figures = Figures {
            done: 1,
            rejected: (decision == Some(REJECT)).into(),
            returned: (decision == Some(RETURN)).into(),
            late: item.due.is_some_and(|due| due < at).into(),
            total_ms: took_ms,
            longest_ms: took_ms,
            ..Figures::default()
        };
        self.report.count(&item.node, by, &figures);
    }
}

fn add_open(report: &mut Report, model: &Model, instance: &Instance, now: Millis) {
    for (id, activity) in instance.activities().iter() {
        let Some(task) = instance.task(*id) else { continue };
        let node = add_step(report, model, instance.definition().version, activity.element);
        for (_, item) in task.open_items() {
            let overdue = item.data.due.is_some_and(|due| due < now).into();
            let figures = Figures { open: 1, overdue, ..Figures::default() };
            report.count(&node, item.data.assignee.clone(), &figures);
        }
    }
}

/// Makes a line for a node, and returns its id.
fn add_step(report: &mut Report, model: &Model, version: u32, element: ElementIndex) -> String {
    let node = model.definition().element(element);
    let (name, figures) = (node.name.clone(), Figures::default());
    report.add_step(node.id.clone(), NodeWork { version, place: element.0, name, figures });
    node.id.clone()
}
