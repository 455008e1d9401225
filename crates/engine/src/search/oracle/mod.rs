//! The oracle reads the facts of each instance as an auditor reads a trace, and remembers who said
//! what about which values. `laws.rs` judges by that.
//!
//! It must never look at an [`crate::Instance`], at its account, or at a function of the engine.
//! Otherwise one fault could be in both.

mod laws;
mod history;
mod votes;
mod file;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;
use serde::Serialize;

pub(super) use self::file::File;
use self::history::{History, Passing};
use self::laws::Occasion;
use self::votes::{Ballot, Vote};
use super::world::place_of;
use super::{Breach, Cast, Law};
use crate::APPROVE;
use crate::command::Variables;
use crate::event::{
    ActivityEvent, Automatic, BackEvent, BackKind, CallEvent, DebtKind, Event, IncidentCode,
    IncidentEvent, InsertedStep, InstanceEvent, JobEvent, NodePassed, OutcomeClass, RouteDecided,
    TaskEvent, TokenEvent, VariableEvent, Waived, WentBack,
};
use crate::key::LocalId;

/// The region visit of the process itself.
const PROCESS: LocalId = LocalId(1);

/// What the oracle remembers of one instance.
#[derive(Clone, Default, Serialize)]
pub(super) struct Memory {
    /// Index of its file.
    file: usize,
    /// The place of its caller, and the call there.
    caller: Option<(usize, LocalId)>,
    initiator: String,
    values: Values,
    /// The values that it started with.
    given: Arc<Variables>,
    /// The values that it had when its caller last returned into it.
    given_again: Option<Arc<Variables>>,
    nodes: BTreeMap<ElementIndex, Arc<Node>>,
    /// The temporary steps that were inserted and not removed.
    steps: Vec<Step>,
    /// The open tasks.
    tasks: BTreeMap<LocalId, Ballot>,
    jobs: BTreeMap<LocalId, ElementIndex>,
    /// Jobs that no worker can take. Their result is the late news of an earlier attempt.
    exhausted: BTreeSet<LocalId>,
    /// The open calls, each with the place of its instance once that runs.
    calls: BTreeMap<LocalId, (ElementIndex, Option<usize>)>,
    /// For each visit that the flow may go straight back from, what then holds again.
    put_aside: BTreeMap<Visit, Arc<PutAside>>,
    /// For each branch, the visit that it would go straight back from.
    plans: BTreeMap<LocalId, Visit>,
    /// True if it is called, and an administrator has waived that its values are the caller's.
    has_own_values: bool,
    /// True once a move has split its flow. Each part then visits the nodes by itself.
    is_split: bool,
    /// True once an administrator has moved it.
    was_moved: bool,
    /// Where an administrator has moved it last, and whether it has gone back since.
    moved_to: Option<(ElementIndex, bool)>,
    /// True if it has ended as approved.
    is_approved: bool,
    /// True once a job has gone out.
    has_sent: bool,
    /// True once variables were set after that, and no decision has brought them.
    has_late_change: bool,
}

/// A node, and which of its visits.
type Visit = (ElementIndex, u32);

/// The data of a request.
#[derive(Clone, Default, Serialize)]
struct Values {
    now: Arc<Variables>,
    /// Names whose present value comes from a new submit of the initiator.
    resubmitted: BTreeSet<Arc<str>>,
}

#[derive(Clone, Default, Serialize)]
struct Node {
    history: History,
    /// The newest vote of each person here. A task that opens again may go on with it.
    votes: BTreeMap<String, Vote>,
    /// Who was handed whose work here.
    stands_for: BTreeSet<(String, String)>,
    /// Participants whom an administrator has taken out.
    removed: BTreeSet<String>,
}

/// What a return has undone, if the flow may come straight back. It may walk the way again first,
/// and that may be retracted.
#[derive(Serialize)]
struct PutAside {
    /// The visits that it passes over.
    between: Vec<Visit>,
    /// The votes and the removed participants of their nodes, and of the node that it comes back to.
    people: Vec<(ElementIndex, BTreeMap<String, Vote>, BTreeSet<String>)>,
}

#[derive(Clone, Serialize)]
struct Step {
    /// A step gets another id each time that it is asked again.
    ids: Vec<LocalId>,
    inserted: InsertedStep,
    history: History,
}

/// Who brings the variables that the next fact may set.
enum Writer {
    /// The person who has just decided this work item.
    Person { visit: Visit, step: Option<LocalId>, item: LocalId, by_initiator: bool },
    /// The instance at this place, whose call at this node has just ended.
    Called(ElementIndex, usize),
}

/// What matters only within the facts of one command.
#[derive(Default)]
struct Moment {
    writer: Option<Writer>,
    /// The visits that the last move has undone.
    undone: Vec<Visit>,
    /// True if a token was moved to a flow of its own, beside the others.
    splits: bool,
    /// True if an administrator leaves failed work out. Its job completes, but nobody does it.
    skips_work: bool,

    /// The work item whose decision was signed.
    signed: Option<LocalId>,
}

pub(super) struct Oracle<'a> {
    pub(super) files: &'a [File<'a>],
    pub(super) cast: &'a Cast,
}

impl Oracle<'_> {
    /// Takes in the facts of one command on the instance at `place`, and judges after each.
    pub(super) fn hear(
        &self,
        family: &mut [Arc<Memory>],
        place: usize,
        facts: &[Event],
    ) -> Result<(), Breach> {
        let file = &self.files[family[place].file];
        let mut moment = Moment::default();
        for fact in facts {
            self.judge(family, place, fact, &moment)?;
            let is_change = matches!(fact, Event::Variable(VariableEvent::Set(_)))
                && !matches!(moment.writer, Some(Writer::Person { .. }));
            if is_change && family.iter().any(|it| it.has_sent) {
                Arc::make_mut(&mut family[place]).has_late_change = true;
            }
            Arc::make_mut(&mut family[place]).note(self, file, fact, &mut moment);
        }
        if facts.iter().any(|it| matches!(it, Event::Instance(InstanceEvent::CalledAgain(_)))) {
            let memory = Arc::make_mut(&mut family[place]);
            memory.given_again = Some(memory.values.now.clone());
        }
        Ok(())
    }

    fn judge(
        &self,
        family: &[Arc<Memory>],
        place: usize,
        fact: &Event,
        moment: &Moment,
    ) -> Result<(), Breach> {
        let memory = &family[place];
        let file = &self.files[memory.file];
        // To ask again after a late change could pay again, and a waived node has no visit to go back to.
        let may_stop = || {
            let is_late = |it: &Arc<Memory>| {
                it.has_late_change || it.has_waiver_for_other(&memory.values.now)
            };
            family.iter().any(is_late) || memory.has_lost_guard(file)
        };
        let breach = |law, node, message| Err(Breach { law, node: file.id(node).into(), message });
        match (fact, &moment.writer) {
            (Event::Job(JobEvent::Created(job)), _) if job.continues.is_none() => {
                laws::judge(self, family, place, Occasion::JobGoesOut(job.element))
            }
            (Event::Job(JobEvent::Completed(done)), _) if !moment.skips_work => {
                match memory.jobs.get(&done.job).filter(|_| !memory.exhausted.contains(&done.job)) {
                    Some(node) => {
                        laws::judge(self, family, place, Occasion::JobIsDone(*node, done.job))
                    }
                    None => Ok(()),
                }
            }
            (Event::Instance(InstanceEvent::Finished(it)), _)
                if it.outcome.class == OutcomeClass::Completed =>
            {
                laws::judge(self, family, place, Occasion::Approved)
            }
            (Event::Incident(IncidentEvent::Raised(it)), _)
                if it.code == IncidentCode::NotEarned && !may_stop() =>
            {
                breach(Law::LastCheckIsSilent, it.element, format!("NOT_EARNED: {}", it.message))
            }
            (Event::Variable(VariableEvent::Set(set)), Some(Writer::Called(node, child))) => {
                let child = &family[*child];
                let given = child.given_again.as_ref().unwrap_or(&child.given);
                let mut names = set.variables.iter().filter(|(name, value)| {
                    ***name != *"decision"
                        && given.get(*name) == Some(value)
                        && memory.values.now.get(*name) != Some(value)
                });
                names.next().map_or(Ok(()), |(name, _)| {
                    let message = format!("{} hands back its old copy of {name}", file.id(*node));
                    breach(Law::CallKeepsValues, *node, message)
                })
            }
            _ => Ok(()),
        }
    }
}

impl Memory {
    pub(super) fn new(file: usize) -> Self {
        Self { file, ..Self::default() }
    }

    fn note(&mut self, oracle: &Oracle<'_>, file: &File<'_>, fact: &Event, moment: &mut Moment) {
        match fact {
            Event::Instance(InstanceEvent::Started(it)) => {
                self.caller = it.parent.map(|parent| (place_of(parent.instance), parent.call));
                self.initiator = it.initiator.clone().unwrap_or_default();
            }
            Event::Instance(InstanceEvent::Finished(it)) => {
                self.is_approved = it.outcome.class == OutcomeClass::Completed;
            }
            Event::Instance(InstanceEvent::CalledAgain(it)) => {
                self.caller = self.caller.map(|(place, _)| (place, it.call));
            }
            Event::Instance(InstanceEvent::Reopened(_)) => self.is_approved = false,
            Event::Variable(VariableEvent::Set(it)) => {
                self.write(file, &it.variables, moment.writer.take());
            }
            Event::Variable(VariableEvent::Replaced(it)) => {
                self.values.now = Arc::default();
                self.write(file, &it.variables, None);
            }
            Event::Token(fact) => {
                moment.writer = None;
                moment.splits |=
                    matches!(fact, TokenEvent::BranchOpened(it) if it.region == PROCESS);
                self.is_split |= moment.splits;
                self.note_token(oracle, file, fact);
            }
            Event::Task(fact) => self.note_task(oracle, file, fact, moment),
            Event::Job(JobEvent::Created(it)) if it.continues.is_none() => {
                self.jobs.insert(it.job, it.element);
                self.has_sent = true;
            }
            Event::Job(JobEvent::Failed(it)) if it.attempts_left == 0 => {
                self.exhausted.insert(it.job);
            }
            Event::Job(JobEvent::Retried(it)) => {
                self.exhausted.remove(&it.job);
            }
            Event::Job(JobEvent::Completed(it)) => self.close(it.job),
            Event::Activity(ActivityEvent::Cancelled(it)) => self.close(it.activity),
            Event::Call(fact) => self.note_call(fact, moment),
            Event::Incident(IncidentEvent::Mended(it)) => moment.skips_work = it.skips,
            Event::Back(fact) => self.note_back(fact, moment),
            _ => {}
        }
    }

    /// In a split flow, a waiver holds for one part although the other has come to its node.
    fn has_waiver_for_other(&self, values: &Variables) -> bool {
        let all = self.nodes.values().map(|it| &it.history);
        let mut holding = all.filter(|it| self.is_split || it.is_waived());
        let differs = |then: &Arc<Variables>| **then != *values || *then != self.values.now;
        holding.any(|it| it.waived_for().last().is_some_and(differs))
    }

    fn node(&mut self, node: ElementIndex) -> &mut Node {
        Arc::make_mut(self.nodes.entry(node).or_default())
    }

    fn close(&mut self, activity: LocalId) {
        self.tasks.remove(&activity);
        self.jobs.remove(&activity);
        self.exhausted.remove(&activity);
        self.calls.remove(&activity);
    }

    /// People have seen what they write with their decision.
    fn write(&mut self, file: &File<'_>, new: &Variables, by: Option<Writer>) {
        let is_submit = matches!(&by, Some(Writer::Person { visit: (node, _), step: None, by_initiator: true, .. })
            if file.is_draft(*node));
        for (name, value) in new {
            if self.values.now.get(name) == Some(value) {
                continue;
            }
            Arc::make_mut(&mut self.values.now).insert(name.clone(), value.clone());
            if is_submit {
                self.values.resubmitted.insert(name.clone());
            } else {
                self.values.resubmitted.remove(name);
            }
        }
        if let Some(Writer::Person { visit, step, item, .. }) = by {
            self.has_seen(visit, step, item);
        }
    }

    fn note_token(&mut self, oracle: &Oracle<'_>, file: &File<'_>, fact: &TokenEvent) {
        match fact {
            TokenEvent::Entered(it) => {
                if self.nodes.is_empty() {
                    self.given = self.values.now.clone();
                }
                let now = self.values.now.clone();
                let history = &mut self.node(it.element).history;
                history.begin(history.visits() + 1, &now);
                if let ElementKind::BoundaryEvent { host, .. } =
                    file.definition.element(it.element).kind
                {
                    self.node(host).history.pass(Passing::Interrupted(it.element));
                }
            }
            TokenEvent::Decided(it) => {
                self.read_refusals(oracle, file, it);
                let now = self.values.now.clone();
                if let Some(record) = self.node(it.element).history.present_mut() {
                    record.lines = Some((it.flows.clone(), now));
                }
            }
            _ => {}
        }
    }

    fn note_back(&mut self, fact: &BackEvent, moment: &mut Moment) {
        match fact {
            // A return to the signer before stays within its visit.
            BackEvent::WentBack(went)
                if went.kind == BackKind::Return
                    && went.from == Some(went.to)
                    && went.path.len() == 1 => {}
            BackEvent::WentBack(went) => {
                moment.writer = None;
                moment.undone = went.path.iter().map(|it| (it.element, it.visit)).collect();
                self.set_undone(&moment.undone, true);
                self.go_back(went);
            }
            BackEvent::StraightBackPlanned(planned) => {
                let ends = [planned.plan.between.first(), planned.plan.between.last()];
                let [Some(from), Some(to)] = ends.map(|it| it.map(|it| (it.element, it.number)))
                else {
                    return;
                };
                // A retract brings an earlier plan back.
                if !self.put_aside.contains_key(&from) {
                    let aside = self.aside_between(from, to, &moment.undone);
                    self.put_aside.insert(from, Arc::new(aside));
                }
                self.plans.insert(planned.branch, from);
            }
            BackEvent::WentStraightBack(went) => {
                let Some(from) = self.plans.get(&went.branch) else { return };
                let aside = self.put_aside[from].clone();
                self.set_undone(&aside.between, false);
                for (node, votes, removed) in aside.people.iter().cloned() {
                    self.node(node).votes.extend(votes);
                    self.node(node).removed.extend(removed);
                }
            }
            BackEvent::DebtsWaived(waived) => {
                waived.debts.iter().for_each(|it| self.waive(it, moment.splits))
            }
            _ => {}
        }
    }

    fn aside_between(&self, from: Visit, to: Visit, undone: &[Visit]) -> PutAside {
        let between = Vec::from_iter(undone.iter().copied().filter(|it| *it != from && *it != to));
        let people = between.iter().chain([&to]).filter_map(|(node, _)| {
            let it = self.nodes.get(node)?;
            Some((*node, it.votes.clone(), it.removed.clone()))
        });
        let people = people.collect();
        PutAside { between, people }
    }

    /// A waiver counts for the node or step that it names. That of a branch names none of its tasks.
    fn waive(&mut self, debt: &Waived, splits: bool) {
        self.has_own_values |= debt.kind == DebtKind::Value && self.caller.is_some();
        let now = self.values.now.clone();
        match debt.kind {
            DebtKind::Step => {
                let named = self.steps.iter_mut();
                let named =
                    named.filter(|step| step.ids.iter().any(|id| u64::from(id.0) == debt.id));
                named.for_each(|step| step.history.waive(splits, &now));
            }
            DebtKind::Branch | DebtKind::Payment => {}
            DebtKind::Refusal
            | DebtKind::Word
            | DebtKind::Value
            | DebtKind::Decision
            | DebtKind::Signature
            | DebtKind::Check => self.node(debt.element).history.waive(splits, &now),
        }
    }

    /// A step is undone with the visit of its node.
    fn set_undone(&mut self, visits: &[Visit], is_undone: bool) {
        for (node, visit) in visits.iter().copied() {
            self.node(node).history.set_undone(visit, is_undone);
            for step in self.steps.iter_mut().filter(|step| step.inserted.element == node) {
                step.history.set_undone(visit, is_undone);
            }
        }
    }

    fn go_back(&mut self, went: &WentBack) {
        match went.kind {
            BackKind::Retract => {
                self.node(went.to).votes.remove(&went.operator);
            }
            BackKind::Reroute | BackKind::Correct | BackKind::Reopen => {
                self.was_moved |= !went.operator.is_empty();
                self.moved_to = Some((went.to, false));
            }
            BackKind::Return | BackKind::Rejected | BackKind::ToCaller | BackKind::ByCaller => {
                self.moved_to = self.moved_to.map(|(node, _)| (node, true));
            }
        }
    }

    /// True if an administrator has sent it to a guard, a return has undone that, and the guard has not decided
    /// since. The lines may never lead there again.
    fn has_lost_guard(&self, file: &File<'_>) -> bool {
        self.moved_to.is_some_and(|(node, has_gone_back)| {
            has_gone_back
                && file.has_guards(node)
                && self.nodes.get(&node).is_none_or(|it| it.history.word().is_none())
        })
    }

    /// A refusal is read if the lines would have been chosen differently after an approval.
    fn read_refusals(&mut self, oracle: &Oracle<'_>, file: &File<'_>, taken: &RouteDecided) {
        let refused = self.nodes.iter().filter(|(_, it)| file::refuses(it.history.word()));
        for node in refused.map(|(node, _)| *node).collect::<Vec<_>>() {
            let is_between = |it: &ElementIndex| {
                let is_on_the_way = *it == taken.element || file.comes_before(*it, taken.element);
                file.comes_before(node, *it) && is_on_the_way
            };
            let is_last = (node == taken.element || file.comes_before(node, taken.element))
                && !self.nodes.iter().any(|(at, it)| is_between(at) && it.history.word().is_some());
            let if_approved = |name: &str| match name {
                "decision" if is_last => Some(Value::from(APPROVE)),
                "decision" => taken.inputs.get(name).cloned(),
                "decisions" => Some(self.decisions(file, |it| it == node)),
                _ => oracle.value(&self.values, name),
            };
            let differs = file.lines(taken.element, &if_approved) != taken.flows;
            if let Some(record) = self.node(node).history.present_mut() {
                record.is_read |= differs && !taken.inputs.is_empty();
            }
        }
    }

    /// The word of each node, as if some of them had approved.
    fn decisions(&self, file: &File<'_>, approves: impl Fn(ElementIndex) -> bool) -> Value {
        let words = self.nodes.iter().filter_map(|(node, it)| {
            let word = if approves(*node) { APPROVE } else { it.history.word()? };
            Some((Arc::from(file.id(*node)), Value::from(word)))
        });
        Value::Context(Arc::new(words.collect()))
    }

    fn note_call(&mut self, fact: &CallEvent, moment: &mut Moment) {
        match fact {
            CallEvent::Opened(it) => {
                self.calls.insert(it.activity, (it.element, None));
            }
            CallEvent::ChildStarted(it) => {
                let child = Some(place_of(it.child));
                self.calls.entry(it.activity).and_modify(|call| call.1 = child);
            }
            CallEvent::Completed(it) => {
                if let Some((node, Some(child))) = self.calls.remove(&it.activity) {
                    self.node(node).history.pass(Passing::Called(child));
                    moment.writer = Some(Writer::Called(node, child));
                }
            }
            CallEvent::ChildWorked(_)
            | CallEvent::ParcelQueued(_)
            | CallEvent::ParcelDelivered(_) => {}
        }
    }

    fn note_task(
        &mut self,
        oracle: &Oracle<'_>,
        file: &File<'_>,
        fact: &TaskEvent,
        moment: &mut Moment,
    ) {
        match fact {
            TaskEvent::Opened(it) => self.open_task(it, &self.named(oracle, file, it.element)),
            TaskEvent::ItemsAdded(it) => self.add_seats(it.task, &it.items, &it.units),
            TaskEvent::ItemChanged(it) => self.change_seat(oracle, it, moment),
            TaskEvent::Decided(it) => self.decide_task(it, moment),
            TaskEvent::NodePassed(it) => self.pass_node(oracle, file, it),
            TaskEvent::StepInserted(it) => {
                match self.steps.iter_mut().find(|step| step.inserted == it.inserted) {
                    Some(step) => step.ids.push(it.step),
                    None => {
                        let (ids, inserted) = (vec![it.step], it.inserted.clone());
                        self.steps.push(Step { ids, inserted, history: History::default() });
                    }
                }
            }
            // If anybody else removes a step, it is still owed.
            TaskEvent::StepRemoved(it) => self.steps.retain(|step| {
                let may = it.by == step.inserted.by || it.by == oracle.cast.administrator;
                !(may && step.ids.contains(&it.step))
            }),
            _ => {}
        }
    }

    fn named(&self, oracle: &Oracle<'_>, file: &File<'_>, node: ElementIndex) -> Vec<String> {
        file.people(node, &|name: &str| oracle.value(&self.values, name))
    }

    fn pass_node(&mut self, oracle: &Oracle<'_>, file: &File<'_>, passed: &NodePassed) {
        let passing = match (&passed.automatic, passed.decision.as_deref()) {
            (Automatic::Skipped | Automatic::Nobody, None | Some(APPROVE)) => Passing::Skipped,
            (why, _) => {
                let people = self.named(oracle, file, passed.element);
                let ballot = self.without_asking(passed.element, people, why);
                Passing::Decided(passed.decision.clone(), ballot)
            }
        };
        self.node(passed.element).history.pass(passing);
    }
}

impl Oracle<'_> {
    /// A name as an expression reads it. No variable stands for a decision.
    fn value(&self, values: &Values, name: &str) -> Option<Value> {
        match name {
            "initiator" => Some(Value::from(self.cast.initiator.as_str())),
            "decision" | "decisions" => None,
            _ => values.now.get(name).cloned(),
        }
    }
}
