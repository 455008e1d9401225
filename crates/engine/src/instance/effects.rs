//! What an instance remembers of the work that it has sent out, and of all else that a handler can undo.
//!
//! It follows from the facts, so an instance of an earlier release gets it from its history. The module
//! [`crate::back::effects`] says what it means.

mod past;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{Definition, ElementIndex};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use self::past::Past;
use super::{Activity, Instance, Place, SharedMap};
use crate::command::Variables;
use crate::event::{EffectEvent, EffectKeyKept, Event, Fate, Renumbering};
use crate::key::{Key, LocalId};

/// Namespace of the idempotency keys of workers' jobs. Never changes.
const JOB_KEYS: Uuid = Uuid::from_u128(0x6b1d_52f4_9c0e_5f6a_8d37_20c4_7be1_93a5);

/// The variable that tells a handler what it undoes.
pub(super) const UNDOES: &str = "undoes";

/// A visit: its element and its number.
pub(crate) type VisitId = (ElementIndex, u32);

/// The effects of an instance.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Effects {
    pub(super) records: SharedMap<VisitId, Arc<EffectRecord>>,
    pub(super) past: Past,
    /// The visit whose answer is being written.
    pub(super) answering: Option<VisitId>,
    /// The visits of the jobs of which only the answer is still wanted.
    pub(super) awaited: BTreeMap<LocalId, VisitId>,
    /// What each open compensation is undoing.
    pub(super) undoing: BTreeMap<LocalId, Undoing>,
    /// The revision at which a job, a call or a compensation was last cancelled.
    pub(super) broken_off_at: u64,
}

/// The work of one visit.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct EffectRecord {
    pub(crate) branch: LocalId,
    /// The visits of the sub-processes and loops around it, innermost first.
    pub(crate) within: Vec<VisitId>,
    pub(crate) work: Doer,
    pub(crate) state: EffectState,
    /// The revision at which it read the variables.
    pub(crate) read_at: u64,
    /// The revision at which it was done or lost, or else began.
    pub(crate) revision: u64,
    /// None once it is clear that no handler will ask for it.
    pub(crate) data: Option<Arc<EffectData>>,
    /// The variables that its answer has set.
    pub(crate) answered: BTreeSet<Arc<str>>,
    /// True if a scope has recorded its completion.
    pub(crate) is_compensable: bool,
    /// For a sub-process: its region visit.
    pub(crate) inner: Option<LocalId>,
    /// What became of it when it was last dropped.
    pub(crate) fate: Option<Fate>,
    /// For the work of a handler: what that undoes.
    pub(crate) undoes: Option<VisitId>,
}

/// Who does the work of a visit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Doer {
    /// A worker or an endpoint.
    Job(LocalId, JobKey),
    /// Called instances. There are several if an incident led to another call.
    Call(LocalId, Vec<Key>),
    /// The instance itself.
    Instance,
}

/// The idempotency key of a job.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum JobKey {
    /// That of its dispatch, or one that a migration or an import has kept.
    Sent(Uuid),
    /// What the key of a worker is made of, besides the ids of the job and of its node.
    Leased { visit: u32, generation: u32 },
}

/// How far the work of a visit has come.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) enum EffectState {
    /// It is under way.
    Open,
    /// It was cancelled before its answer came. A job is kept until its fate is known.
    Lost(Option<Arc<Activity>>),
    /// It is undone once its answer has come.
    Awaited,
    Done,
    /// Its handler runs, or has run.
    Undone,
    /// Its handler had begun, and was cancelled or refused.
    HalfUndone,
}

/// The request and the answer of an effect.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct EffectData {
    /// The variables of the scopes between the process and the node.
    pub(crate) around: Variables,
    /// The variables of the node itself: its inputs, and the item of a run.
    pub(crate) own: Variables,
    /// What it has set.
    pub(crate) answer: Variables,
}

/// A handler that runs.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Undoing {
    pub(crate) of: VisitId,
    /// True once it has sent something out, or has failed.
    pub(super) has_begun: bool,
    /// Its branch, and the variables of the process that this sees with the values of the effect.
    pub(crate) recalled: Option<(LocalId, Variables)>,
}

impl Effects {
    /// The records, by visit.
    pub(crate) fn records(&self) -> &SharedMap<VisitId, Arc<EffectRecord>> {
        &self.records
    }

    pub(crate) fn get(&self, visit: VisitId) -> Option<&EffectRecord> {
        self.records.get(&visit).map(Arc::as_ref)
    }

    /// The jobs of which only the answer is still wanted, with their visits.
    pub(crate) fn awaited(&self) -> &BTreeMap<LocalId, VisitId> {
        &self.awaited
    }

    /// The handlers that run, by their compensation.
    pub(crate) fn undoing(&self) -> &BTreeMap<LocalId, Undoing> {
        &self.undoing
    }

    pub(crate) fn broken_off_at(&self) -> u64 {
        self.broken_off_at
    }

    /// Forgets the work of nodes that another version lacks. Nothing could undo it there.
    pub(super) fn renumber(&mut self, new: &Renumbering) {
        let moved = |(element, number): VisitId| Some((new.element(element)?, number));
        let mut records = BTreeMap::new();
        for (visit, record) in std::mem::take(&mut self.records).iter() {
            let mut record = EffectRecord::clone(record);
            record.within = record.within.into_iter().filter_map(moved).collect();
            record.undoes = record.undoes.map(|it| moved(it).unwrap_or(it));
            match moved(*visit) {
                Some(visit) => drop(records.insert(visit, Arc::new(record))),
                None => self.past.forget(record.read_at),
            }
        }
        self.records = records.into();
        self.answering = None;
        let open = self.awaited.values_mut().chain(self.undoing.values_mut().map(|it| &mut it.of));
        open.for_each(|visit| *visit = moved(*visit).unwrap_or(*visit));
    }
}

impl Instance {
    pub(crate) fn effects(&self) -> &Effects {
        &self.effects
    }

    /// The idempotency key of an open job of workers, whose node has this id. Every attempt has the same
    /// one, even if the request was returned to its initiator in between.
    #[must_use]
    pub fn job_key(&self, tenant: Option<&str>, node: &str, job: LocalId) -> Option<Uuid> {
        let generation = match self.effect_of(job).map(|(_, it)| &it.work) {
            Some(Doer::Job(_, JobKey::Leased { generation, .. })) => *generation,
            Some(Doer::Job(_, JobKey::Sent(key))) => return Some(*key),
            _ => self.generation,
        };
        Some(self.leased_key(tenant, node, job, (generation, self.activity(job)?.visit)))
    }

    /// The facts by which the jobs that workers of this tenant have got keep their idempotency keys, whatever
    /// key and tenant the instance has afterwards.
    #[must_use]
    pub fn job_keys_kept(&self, tenant: Option<&str>, definition: &Definition) -> Vec<Event> {
        let mut facts = Vec::new();
        for (&(element, visit), record) in self.effects.records.iter() {
            if let Doer::Job(job, JobKey::Leased { visit: number, generation }) = record.work {
                let node = &definition.element(element).id;
                let key = self.leased_key(tenant, node, job, (generation, number));
                let kept = EffectKeyKept { element, visit, key };
                facts.push(Event::Effect(EffectEvent::KeyKept(kept)));
            }
        }
        facts
    }

    pub(crate) fn leased_key(
        &self,
        tenant: Option<&str>,
        node: &str,
        job: LocalId,
        (generation, visit): (u32, u32),
    ) -> Uuid {
        let parts = (tenant, self.key, generation, node, visit, job);
        let bytes = bincode::serde::encode_to_vec(parts, bincode::config::standard());
        Uuid::new_v5(&JOB_KEYS, &bytes.expect("plain data has an encoding"))
    }

    /// The visit at which an activity is open.
    pub(super) fn visit_of(&self, activity: LocalId) -> Option<VisitId> {
        let last = self.branch(self.activity(activity)?.branch).path.last();
        last.map(|it| (it.element, it.number)).or(self.effects.awaited.get(&activity).copied())
    }

    /// The record of an open job or call.
    pub(crate) fn effect_of(&self, activity: LocalId) -> Option<(VisitId, &EffectRecord)> {
        let visit = self.visit_of(activity)?;
        let record = self.effects.get(visit)?;
        matches!(record.work, Doer::Job(id, _) | Doer::Call(id, _) if id == activity)
            .then_some((visit, record))
    }

    /// True if an attempt of an open job may have acted before the present one.
    pub(crate) fn has_earlier_attempt(&self, job: LocalId) -> bool {
        self.job(job).is_some_and(|job| {
            let dispatch = job.dispatch.and_then(|it| self.dispatches.get(&it));
            job.attempt > 1 || dispatch.is_some_and(|it| it.progress.may_have_acted)
        })
    }

    /// The visit whose answer a branch waits for, if that is all that the branch does.
    pub(crate) fn awaited_by(&self, branch: LocalId) -> Option<VisitId> {
        let Place::Activity(job) = self.branches.get(&branch)?.at else { return None };
        self.effects.awaited.get(&job).copied()
    }

    /// The variables of the process as an effect saw them.
    pub(super) fn process_seen_by(&self, record: &EffectRecord) -> Variables {
        self.effects.past.at(record.read_at, self.region(Self::ROOT_REGION).variables.clone())
    }

    /// All variables as an effect saw them.
    pub(super) fn request_of(&self, visit: VisitId) -> Option<Variables> {
        let record = self.effects.get(visit)?;
        let (data, mut request) = (record.data.as_ref()?, self.process_seen_by(record));
        request.extend(data.around.clone().into_iter().chain(data.own.clone()));
        Some(request)
    }

    /// Bytes of the variables that handlers have only as the data of what they undo. They count against no limit.
    pub(crate) fn recalled_bytes(&self) -> usize {
        let recalled = self.effects.undoing.values().filter_map(|it| it.recalled.as_ref());
        let own = recalled.flat_map(|(branch, recalled)| {
            let own = self.branch(*branch).locals.iter();
            own.filter(|(name, _)| &***name == UNDOES || recalled.contains_key(*name))
        });
        own.map(|(name, value)| name.len() + value.size_bytes()).sum()
    }

    /// True if handlers are still undoing work after the end.
    #[must_use]
    pub fn undoes_after_its_end(&self) -> bool {
        self.outcome.is_some() && self.region(Self::ROOT_REGION).open
    }
}
