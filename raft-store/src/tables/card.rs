//! Cards: what lists show of an instance, a work item, a job, an incident or a dispatch.

use std::borrow::Cow;
use std::sync::Arc;

use bpmn::ElementIndex;
use engine::{
    DefinitionRef, Description, Dispatch, Incident, Instance, Job, Key, LocalId, Millis,
    PRIORITY_DEFAULT, PastOutcome,
};
use serde::{Deserialize, Serialize};

use super::work_item::ItemRow;
use crate::codec;

/// Most bytes of a message or reason on a card.
const TEXT_BYTES_MAX: usize = 2_000;

/// The kinds of things that have cards.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum CardKind {
    /// Instances, running or finished.
    #[default]
    Instance,
    /// Open work items.
    Task,
    /// Open jobs.
    Job,
    /// Open incidents.
    Incident,
    /// Dispatches that are not closed.
    Dispatch,
}

/// One line of a list.
#[derive(Debug, Clone, PartialEq)]
pub struct Card {
    /// When the thing began.
    pub at: Millis,
    /// Its key.
    pub key: Key,
    /// The rest.
    pub thing: Thing,
}

/// What every card says of its instance.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct About {
    /// Its definition.
    pub definition: DefinitionRef,
    /// Its business key.
    pub business_key: Option<String>,
    /// Who started it.
    pub initiator: Option<String>,
    /// Its title and searchable variables.
    pub description: Option<Arc<Description>>,
}

/// The content of a card.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Thing {
    /// An instance.
    Instance(About, InstanceCard),
    /// A work item.
    Task(ItemRow),
    /// A job, with its element and its state.
    Job(About, ElementIndex, Cow<'static, str>, Job),
    /// An incident.
    Incident(About, Incident),
    /// A dispatch.
    Dispatch(About, Arc<Dispatch>),
}

/// Where an instance stands.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct InstanceCard {
    /// Its version.
    pub version: u64,
    /// Its generation.
    pub generation: u32,
    /// Elements with tokens.
    pub nodes: Vec<ElementIndex>,
    /// How it finished.
    pub end: Option<Box<PastOutcome>>,
    /// True while it is suspended.
    pub suspended: bool,
    /// Number of its incidents.
    pub incidents: usize,
    /// Their codes, each once.
    pub codes: Vec<String>,
    /// The instance that called it.
    pub parent: Option<Key>,
}

/// What many cards have in common. A search opens only the drawers that fit. An instance is in a drawer for
/// each of its nodes and error codes; everything else is in one.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Drawer {
    /// Their kind. It stands first, and the definition second, so that both are a prefix of the rows.
    pub kind: CardKind,
    /// Their definition.
    pub definition: DefinitionRef,
    /// Their state.
    pub state: Cow<'static, str>,
    /// Their node.
    pub element: Option<ElementIndex>,
    /// Their error code, job type or receiver.
    pub detail: String,
    /// For incidents, a digest of their cause.
    pub cause: u32,
    /// For each [`Scale`], whether they have a place of their own on it.
    pub on_scale: [bool; 2],
}

/// What cards are sorted by, beside their time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scale {
    /// The earliest due date comes first.
    Due,
    /// The highest priority comes first.
    Priority,
}

impl Scale {
    /// All of them.
    pub(super) const ALL: [Self; 2] = [Self::Due, Self::Priority];

    /// The place of cards without a due date, or with the default priority. They need no row for it.
    #[must_use]
    pub fn usual(self, kind: CardKind) -> u64 {
        match (self, kind) {
            (Self::Due, _) => u64::MAX,
            (Self::Priority, CardKind::Task) => i64::MAX.abs_diff(PRIORITY_DEFAULT.into()),
            (Self::Priority, _) => i64::MAX.abs_diff(0),
        }
    }
}

impl About {
    pub(super) fn of(instance: &Instance) -> Self {
        Self {
            definition: instance.definition().clone(),
            business_key: instance.business_key().map(str::to_owned),
            initiator: instance.initiator().map(str::to_owned),
            description: instance.description().cloned(),
        }
    }
}

fn cut(text: &mut String) {
    text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
}

impl Card {
    /// The cards of one kind that an instance has.
    #[must_use]
    pub fn all_of(instance: &Instance, kind: CardKind) -> Vec<Self> {
        let (key, ids) =
            (|id| instance.key().with_local(id), instance.activities().keys().copied());
        match kind {
            CardKind::Instance => Self::of_instance(instance).into_iter().collect(),
            CardKind::Task => {
                let items =
                    ids.filter_map(|id| instance.task(id)).flat_map(|task| task.items.keys());
                items
                    .filter_map(|id| Some(Self::of_item(key(*id), ItemRow::of(instance, *id)?)))
                    .collect()
            }
            CardKind::Job => ids.filter_map(|id| Self::of_job(instance, id)).collect(),
            CardKind::Incident => instance
                .incidents()
                .keys()
                .filter_map(|id| Self::of_incident(instance, *id))
                .collect(),
            CardKind::Dispatch => instance
                .dispatches()
                .iter()
                .map(|(id, it)| Self::of_dispatch(instance, key(*id), it))
                .collect(),
        }
    }

    pub(super) fn of_instance(instance: &Instance) -> Option<Self> {
        let end = instance.outcome().map(|outcome| {
            let mut conclusion = instance.conclusion().cloned();
            conclusion.iter_mut().flat_map(|it| &mut it.reason).for_each(cut);
            Box::new(PastOutcome {
                outcome: outcome.clone(),
                conclusion,
                last: instance.last_transition().cloned(),
            })
        });
        let codes: std::collections::BTreeSet<_> =
            instance.incidents().values().map(|it| it.code.as_str()).collect();
        let card = InstanceCard {
            version: instance.version(),
            generation: instance.generation(),
            nodes: instance.occupied(),
            end,
            suspended: instance.suspension().is_some(),
            incidents: instance.incidents().len(),
            codes: codes.into_iter().map(str::to_owned).collect(),
            parent: instance.parent().map(|it| it.instance),
        };
        let thing = Thing::Instance(About::of(instance), card);
        instance.has_started().then_some(Self {
            at: instance.started_at(),
            key: instance.key(),
            thing,
        })
    }

    /// The card of a work item.
    #[must_use]
    pub fn of_item(key: Key, row: ItemRow) -> Self {
        Self { at: row.opened_at, key, thing: Thing::Task(row) }
    }

    pub(super) fn of_job(instance: &Instance, id: LocalId) -> Option<Self> {
        let (activity, mut job) = (instance.activity(id)?, instance.job(id)?.clone());
        job.own.clear();
        job.error.iter_mut().for_each(cut);
        let state = match job {
            Job { attempts_left: 0, .. } => "failed",
            _ if instance.suspension().is_some() => "suspended",
            Job { lease: Some(_), .. } => "leased",
            Job { retry_at: Some(_), failures: 1.., .. } => "paused",
            Job { dispatch: None, continues: None, .. } => "offered",
            _ => "internal",
        };
        let thing = Thing::Job(About::of(instance), activity.element, state.into(), job);
        Some(Self { at: activity.opened_at, key: instance.key().with_local(id), thing })
    }

    pub(super) fn of_incident(instance: &Instance, id: LocalId) -> Option<Self> {
        let mut incident = instance.incidents().get(&id)?.clone();
        cut(&mut incident.message);
        Some(Self {
            at: incident.raised_at,
            key: instance.key().with_local(id),
            thing: Thing::Incident(About::of(instance), incident),
        })
    }

    pub(super) fn of_dispatch(instance: &Instance, key: Key, it: &Arc<Dispatch>) -> Self {
        let thing = Thing::Dispatch(About::of(instance), it.clone());
        Self { at: it.opened_at, key, thing }
    }

    /// Its kind, and its instance.
    #[must_use]
    pub fn head(&self) -> (CardKind, &About) {
        match &self.thing {
            Thing::Instance(about, _) => (CardKind::Instance, about),
            Thing::Task(row) => (CardKind::Task, &row.about),
            Thing::Job(about, ..) => (CardKind::Job, about),
            Thing::Incident(about, _) => (CardKind::Incident, about),
            Thing::Dispatch(about, ..) => (CardKind::Dispatch, about),
        }
    }

    /// Its place on a scale, unless that is the usual one.
    #[must_use]
    pub fn place_on(&self, scale: Scale) -> Option<u64> {
        let place = match (scale, &self.thing) {
            (Scale::Due, Thing::Task(row)) => row.data.due?.0,
            (Scale::Priority, Thing::Task(row)) => i64::MAX.abs_diff(row.data.priority.into()),
            (Scale::Priority, Thing::Job(.., job)) => i64::MAX.abs_diff(job.priority),
            _ => return None,
        };
        (place != scale.usual(self.head().0)).then_some(place)
    }

    /// The drawers that it is in. There is at least one.
    #[must_use]
    pub fn drawers(&self) -> Vec<Drawer> {
        let (kind, about) = self.head();
        let on_scale = Scale::ALL.map(|scale| self.place_on(scale).is_some());
        let drawer = |state: &'static str, element, detail: &str| Drawer {
            kind,
            definition: about.definition.clone(),
            state: state.into(),
            element,
            detail: detail.to_owned(),
            cause: 0,
            on_scale,
        };
        vec![match &self.thing {
            Thing::Instance(_, InstanceCard { end: Some(end), .. }) => {
                drawer(end.outcome.class.as_str(), None, "")
            }
            Thing::Instance(_, it) => {
                let state = if it.suspended { "suspended" } else { "running" };
                let codes =
                    || it.codes.iter().map(String::as_str).chain(it.codes.is_empty().then_some(""));
                let nodes =
                    it.nodes.iter().copied().map(Some).chain(it.nodes.is_empty().then_some(None));
                return nodes
                    .flat_map(|node| codes().map(move |code| drawer(state, node, code)))
                    .collect();
            }
            Thing::Task(row) if row.data.assignee.is_some() => {
                drawer("assigned", Some(row.element), "")
            }
            Thing::Task(row) => drawer("unassigned", Some(row.element), ""),
            Thing::Job(_, element, state, job) => {
                Drawer { state: state.clone(), ..drawer("", Some(*element), &job.job_type) }
            }
            Thing::Incident(_, it) => {
                Drawer { cause: cause(about, it), ..drawer("", Some(it.element), it.code.as_str()) }
            }
            Thing::Dispatch(_, it) => drawer(it.progress.state.as_str(), None, it.receiver.name()),
        }]
    }
}

/// Incidents at one node have one cause if their messages differ only in numbers and ids.
fn cause(about: &About, incident: &Incident) -> u32 {
    let words =
        incident.message.split(|it: char| !it.is_ascii_alphanumeric() && !"-_".contains(it));
    let words: String =
        words.filter(|word| !word.contains(|it: char| it.is_ascii_digit())).collect();
    let others: String = incident.message.chars().filter(|it| !it.is_ascii()).collect();
    crc32fast::hash(&codec::encode(&(
        &about.definition,
        incident.element,
        incident.code,
        words,
        others,
    )))
}
