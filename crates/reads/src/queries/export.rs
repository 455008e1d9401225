//! Reads what an export says of instances: their values as one reader sees them, and who decided.

use std::collections::BTreeMap;

use bpmn::ElementKind;
use engine::{
    BackEvent, BackKind, ClosedHow, Event, Instance, InstanceEvent, ItemChange, ItemChanged, Key,
    LocalId, Millis, Model, Operator, RETURN, Shown, TaskEvent, TaskOrigin,
};
use serde::{Deserialize, Serialize};

use super::decided::Decided;
use super::query::{Partitions, Query, Subject, answers, queries};
use super::summary::state_of;
use super::{Answered, Facts, PAGE_BYTES_MAX, Reading, unreadable};

/// The decision with which an initiator sends a returned request again.
pub const SUBMIT: &str = "submit";

queries!(GetExported);

/// Some instances of a definition. Each partition reads its own in order, until its answer is large.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetExported {
    /// Definition key.
    pub key: String,
    pub instances: Vec<Key>,
    /// The person from whom forms may hide something. Without one, nothing is hidden.
    pub reader: Option<Operator>,
}

/// An instance in an export.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Exported {
    pub key: Key,
    /// Version of its definition.
    pub version: u32,
    pub business_key: Option<String>,
    pub title: Option<String>,
    pub initiator: Option<String>,
    /// As in a summary.
    pub state: String,
    pub started_at: Millis,
    pub ended_at: Option<Millis>,
    /// The variables that the reader sees, a JSON object.
    pub variables_json: String,
    /// What the reader sees, beside what they wrote themselves.
    pub shown: Shown,
    /// Oldest first.
    pub deeds: Vec<Deed>,
    /// The people who have its open work.
    pub holders: Vec<String>,
}

/// A decision or a return.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Deed {
    /// Name of the node.
    pub step: String,
    pub person: String,
    /// For whom the person acted as a substitute.
    pub absent: Option<String>,
    /// None counts as approval.
    pub decision: Option<String>,
    pub opinion: Option<String>,
    pub at: Millis,
    /// True if it no longer counts.
    pub is_undone: bool,
    /// True if it was made in another engine. Without a decision, its verdict is then unknown.
    #[serde(default)]
    pub is_imported: bool,
}

impl Query for GetExported {
    /// The instances that were read. One that has been removed is none.
    type Answer = Vec<(Key, Option<Exported>)>;

    fn subject(&self) -> Subject<'_> {
        Subject::definition(Some(&self.key))
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::All(|_, parts| answers(parts).flatten().collect())
    }

    fn is_long(&self) -> bool {
        true
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let (mut all, mut bytes) = (Vec::new(), 0);
        for key in self.instances.iter().filter(|it| it.partition() == on.reader.partition()) {
            let exported = on.exported(*key, self.reader.as_ref())?;
            bytes += exported.as_ref().map_or(0, Exported::bytes);
            all.push((*key, exported));
            if bytes >= PAGE_BYTES_MAX {
                break;
            }
        }
        Ok(all)
    }
}

impl Exported {
    fn bytes(&self) -> usize {
        let of_deed = |it: &Deed| size_of::<Deed>() + it.opinion.as_ref().map_or(0, String::len);
        self.variables_json.len() + self.deeds.iter().map(of_deed).sum::<usize>()
    }
}

impl Reading<'_> {
    fn exported(&self, key: Key, reader: Option<&Operator>) -> Answered<Option<Exported>> {
        let Some(instance) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(None);
        };
        let (variables, shown) = self.seen_by(&instance, reader)?;
        let exported = Exported {
            key,
            version: instance.definition().version,
            business_key: instance.business_key().map(str::to_owned),
            title: instance.description().and_then(|it| it.title.clone()),
            initiator: instance.initiator().map(str::to_owned),
            state: state_of(&*self.model(instance.definition())?, &instance).to_owned(),
            started_at: instance.started_at(),
            ended_at: instance.outcome().map(|it| it.at),
            variables_json: serde_json::Value::Object(variables).to_string(),
            shown,
            deeds: self.deeds(&instance)?,
            holders: super::summary::holders(&instance).map(str::to_owned).collect(),
        };
        // The instance may have been removed while its facts were read.
        Ok(self.reader.runs(key).map_err(unreadable)?.map(|_| exported))
    }

    fn deeds(&self, instance: &Instance) -> Answered<Vec<Deed>> {
        let models = self.reads.models_of(self.reader, instance)?;
        let (mut follower, mut decided, mut version) = (Follower::default(), Decided::default(), 0);
        let mut facts = Facts::new(self.reader, instance.key());
        for (revision, _, fact) in (&mut facts).take_while(|it| it.0 <= instance.revision()) {
            version += usize::from(matches!(fact, Event::Instance(InstanceEvent::Migrated(_))));
            decided.note(revision, &fact);
            follower.note(&models[version], fact);
        }
        facts.check()?;
        let whole = |(item, deed): (LocalId, Deed)| Deed {
            absent: decided.absent(item, &deed.person),
            is_imported: instance.imported().is_some_and(|it| deed.at <= it.at),
            is_undone: deed.decision.as_deref() != Some(RETURN)
                && decided.undone(item, deed.at).is_some(),
            ..deed
        };
        Ok(follower.deeds.into_iter().map(whole).collect())
    }
}

/// Collects what people decided from the facts of an instance.
#[derive(Default)]
struct Follower {
    /// For each task and work item: the name of its node, and whether the initiator submits again in it.
    steps: BTreeMap<LocalId, (String, bool)>,
    /// Each with its work item.
    deeds: Vec<(LocalId, Deed)>,
}

impl Follower {
    fn note(&mut self, model: &Model, fact: Event) {
        match fact {
            Event::Task(TaskEvent::Opened(it)) => {
                let node = model.definition().element(it.element);
                let submits = !matches!(node.kind, ElementKind::UserTask(_))
                    && !matches!(it.origin, TaskOrigin::Inserted { .. });
                let step = (node.name.clone().unwrap_or_else(|| node.id.clone()), submits);
                let ids = it.items.iter().map(|new| new.id).chain([it.task]);
                self.steps.extend(ids.map(|id| (id, step.clone())));
            }
            Event::Task(TaskEvent::ItemsAdded(it)) => {
                let Some(step) = self.steps.get(&it.task).cloned() else { return };
                self.steps.extend(it.items.iter().map(|new| (new.id, step.clone())));
            }
            Event::Task(TaskEvent::Decided(it)) if it.is_vote => {
                self.add(it.task, it.by, [it.decision, it.opinion], it.at);
            }
            Event::Task(TaskEvent::ItemChanged(ItemChanged { item, change, by, at })) => {
                if let ItemChange::Decided { decision, opinion } = change {
                    self.add(item, by, [decision, opinion], at);
                } else if change == ItemChange::Closed(ClosedHow::Returned) {
                    self.add_return(item, by, None, at);
                }
            }
            Event::Back(BackEvent::WentBack(it)) if it.kind == BackKind::Return => {
                let Some(item) = it.item else { return };
                self.add_return(item, Some(it.operator), it.reason, it.at);
            }
            _ => {}
        }
    }

    /// One return may stand in two facts, of which one has the reason.
    fn add_return(&mut self, item: LocalId, by: Option<String>, why: Option<String>, at: Millis) {
        match self.deeds.last_mut().filter(|last| last.0 == item && last.1.at == at) {
            Some((_, last)) => last.opinion = last.opinion.take().or(why),
            None => self.add(item, by, [Some(RETURN.to_owned()), why], at),
        }
    }

    fn add(&mut self, item: LocalId, by: Option<String>, said: [Option<String>; 2], at: Millis) {
        let (Some(person), Some((step, submits))) = (by, self.steps.get(&item)) else { return };
        let [decision, opinion] = said;
        let (step, decision) = (step.clone(), submits.then(|| SUBMIT.to_owned()).or(decision));
        let deed = Deed {
            step,
            person,
            absent: None,
            decision,
            opinion,
            at,
            is_undone: false,
            is_imported: false,
        };
        self.deeds.push((item, deed));
    }
}
