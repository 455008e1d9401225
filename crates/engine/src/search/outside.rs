//! Carries to the third party what leaves the instances of a world, and its answers back.
//!
//! Events and tries arrive and are answered within the act that causes them. A service call or a job
//! arrives in an act of its own, and its answer comes in another one, so anything can happen between.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Definition, ElementIndex, EventName};
use serde::Serialize;
use serde_json::{Value as Json, json};

use super::acts::REASON;
use super::third_party::{Copied, ThirdParty};
use super::world::{Judged, Stage, World};
use super::{Breach, Law};
use crate::command::{
    AttemptFailed, Attempted, Command, DispatchAction, FailJob, ThrowError, Variables,
};
use crate::event::{
    BackEvent, DispatchEvent, DispatchKind, Event, IncidentEvent, InstanceEvent, OutcomeClass,
};
use crate::instance::Instance;
use crate::key::{LocalId, Millis};
use crate::model::Model;
use crate::step::Step;

/// The variable that is paid.
const AMOUNT: &str = "amount";
/// How long a worker keeps a job.
const LEASE_MS: u64 = 60_000;

/// What the third party does with a service call or a job.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Reaction {
    /// It gets the request, or leases the job, and acts on it.
    Takes,
    /// Its answer to that arrives.
    Answers,
    /// It answers with a business error, and does nothing.
    Declines,
    /// The attempt ends without an answer, whether the request has arrived or not.
    IsSilent,
    /// So does every further attempt.
    Fails,
    /// It refuses the request for good, as one that it can't read, and does nothing.
    Refuses,
}

/// The part of a world that is not the engine.
#[derive(Clone, Default, Serialize)]
pub(super) struct Outside {
    pub(super) party: ThirdParty,
    /// The requests of the open dispatches, by the place of their instance and their id.
    letters: BTreeMap<(usize, LocalId), Letter>,
}

#[derive(Clone, Serialize)]
struct Letter {
    #[serde(skip)]
    body: Arc<str>,
    /// True if it has arrived in the present attempt.
    has_arrived: bool,
}

impl Outside {
    /// True if the present attempt at a dispatch has arrived.
    pub(super) fn has_got(&self, member: usize, dispatch: LocalId) -> bool {
        self.letters.get(&(member, dispatch)).is_some_and(|it| it.has_arrived)
    }

    /// Takes what a step sends out, and what it tells people.
    pub(super) fn watch(&mut self, stage: &Stage<'_>, at: (usize, &Model, &Instance), step: &Step) {
        let ((member, model, before), ledger) = (at, &mut self.party.ledger);
        let mut ends = false;
        for fact in &step.events {
            match fact {
                Event::Dispatch(DispatchEvent::Opened(it)) => {
                    let letter = Letter { body: it.request.as_str().into(), has_arrived: false };
                    self.letters.insert((member, it.id), letter);
                }
                Event::Back(BackEvent::WentBack(it)) if it.kind.is_of_administrator() => {
                    ledger.flow_was_moved(&due(stage));
                }
                Event::Incident(IncidentEvent::Mended(it)) if it.skips => {
                    let element = before.incidents()[&it.incident].element;
                    skipped(stage, model, element)
                        .iter()
                        .for_each(|it| ledger.work_was_skipped(it));
                }
                Event::Instance(InstanceEvent::Finished(_)) => ends |= member == 0,
                _ => {}
            }
        }
        for it in &step.warnings {
            ledger.warn(&it.code, it.node.as_deref().unwrap_or_default(), &it.message, ends);
        }
        self.letters
            .retain(|(of, id), _| *of != member || step.after.dispatches().contains_key(id));
    }
}

/// The nodes that pay, in all files.
fn due<'a>(stage: &Stage<'a>) -> Vec<&'a str> {
    let elements = stage.models.iter().flat_map(|it| &it.definition().elements);
    elements.map(|it| it.id.as_str()).filter(|id| id.starts_with("pay")).collect()
}

/// The nodes whose work is left out with an element. For a call, those of the called processes.
fn skipped<'a>(stage: &Stage<'a>, model: &'a Model, element: ElementIndex) -> Vec<&'a str> {
    let source = model.definition().element(element);
    if !matches!(source.kind, bpmn::ElementKind::CallActivity(_)) {
        return vec![&source.id];
    }
    let elements = stage.models[1..].iter().flat_map(|it| &it.definition().elements);
    elements.map(|it| it.id.as_str()).filter(|id| id.starts_with("pay")).collect()
}

impl World {
    fn outside(&mut self) -> &mut Outside {
        Arc::make_mut(self.outside.as_mut().expect("only a search with a third party gets here"))
    }

    /// Delivers the events and tries of an instance, each of which passes, until none is left.
    pub(super) fn tell_handlers(&mut self, stage: &Stage<'_>, member: usize) -> Result<(), Breach> {
        loop {
            let state = self.members[member].instance.clone();
            let mut calling =
                state.dispatches().keys().filter_map(|id| Some((id, state.calling(*id)?)));
            let Some((id, _)) = calling.find(|(_, it)| !matches!(it.kind, DispatchKind::Call(_)))
            else {
                return Ok(());
            };
            self.send(member, *id)?;
            let answer = answer(&state, *id, Ok("{}".to_owned()));
            self.step(stage, member, &answer, &[]).expect("the dispatch waits for its answer")?;
        }
    }

    fn send(&mut self, member: usize, id: LocalId) -> Result<(), Breach> {
        let key = self.members[member].instance.dispatches()[&id].key.to_string();
        let Outside { party, letters } = self.outside();
        let letter = letters.get_mut(&(member, id)).expect("each dispatch was opened");
        letter.has_arrived = true;
        party.receive(&key, &letter.body)
    }

    /// The third party reacts to a service call, by the id of its dispatch, or to the job of a worker.
    pub(super) fn react(
        &mut self,
        stage: &Stage<'_>,
        member: usize,
        id: LocalId,
        reaction: Reaction,
    ) -> Judged<()> {
        let state = self.members[member].instance.clone();
        if state.job(id).is_some() {
            return self.work(stage, member, id, reaction);
        }
        let silence = || AttemptFailed::from(REASON.to_owned());
        let said = match reaction {
            Reaction::Takes => return Ok(self.send(member, id)),
            Reaction::Answers => Ok("{}".to_owned()),
            Reaction::Declines => Ok(json!({"error": {"code": REASON}}).to_string()),
            Reaction::IsSilent | Reaction::Fails => Err(silence()),
            Reaction::Refuses => Err(AttemptFailed { is_final: true, ..silence() }),
        };
        self.outside().letters.entry((member, id)).and_modify(|it| it.has_arrived = false);
        let judged = self.carry_out(stage, member, &answer(&state, id, said))?;
        let paused = self.members[member].instance.dispatches().get(&id);
        match paused.and_then(|it| it.progress.until) {
            Some(due) if reaction == Reaction::Fails && judged.is_ok() => {
                self.now = self.now.max(due);
                match self.carry_out(stage, member, &Command::FireTimer { timer: id, due })? {
                    Ok(()) => self.react(stage, member, id, reaction),
                    breach => Ok(breach),
                }
            }
            _ => Ok(judged),
        }
    }

    fn work(
        &mut self,
        stage: &Stage<'_>,
        member: usize,
        job: LocalId,
        reaction: Reaction,
    ) -> Judged<()> {
        let (attempt, variables, message) = (None, Variables::new(), REASON.to_owned());
        if matches!(reaction, Reaction::Takes | Reaction::Declines) {
            let deadline = Millis(self.now.0 + LEASE_MS);
            let lease = Command::ActivateJob { job, worker: message.clone(), deadline, ticket: 0 };
            if let breach @ Err(_) = self.carry_out(stage, member, &lease)? {
                return Ok(breach);
            }
        }
        let command = match reaction {
            Reaction::Takes => {
                let (model, state) = self.member(stage, member);
                let (key, body) = leased(model, state, job);
                return Ok(self.outside().party.receive(&key, &body));
            }
            Reaction::Answers => Command::CompleteJob { job, attempt, variables },
            Reaction::Declines => {
                let code = message.clone();
                Command::ThrowError(ThrowError { activity: job, attempt, code, message, variables })
            }
            Reaction::IsSilent | Reaction::Fails | Reaction::Refuses => {
                let attempts_left = (reaction != Reaction::IsSilent).then_some(0);
                let backoff_ms = 0;
                Command::FailJob(FailJob {
                    job,
                    attempt,
                    attempts_left,
                    backoff_ms,
                    message,
                    variables,
                })
            }
        };
        self.carry_out(stage, member, &command)
    }

    /// Compares the copies with their instances, and the ledger with the outcome if all is over.
    pub(super) fn judge_outside(&self, stage: &Stage<'_>) -> Result<(), Breach> {
        let Some(Outside { party, .. }) = self.outside.as_deref() else { return Ok(()) };
        for member in 0..self.members.len() {
            let (model, state) = self.member(stage, member);
            let mut handlers = model.definition().handlers.iter();
            if state.has_started()
                && handlers.any(|it| it.handler.events.contains(&EventName::Assigned))
            {
                party.compare(&state.key().to_string(), &copy_of(model, state))?;
            }
        }
        let request = &self.members[0].instance;
        match request.outcome().filter(|_| self.is_over()) {
            Some(outcome) => {
                let approved = (outcome.class == OutcomeClass::Completed).then(|| amount(request));
                party.audit(approved.as_ref(), &due(stage))
            }
            None => Ok(()),
        }
    }

    /// True if every instance has ended, and has nothing left to do.
    pub(super) fn is_over(&self) -> bool {
        self.members.iter().map(|it| &it.instance).all(|it| {
            it.outcome().is_some()
                && it.activities().is_empty()
                && it.parcels().is_empty()
                && it.dispatches().values().all(|it| !it.progress.state.is_under_way())
        })
    }

    /// The breach of a world that is not over, and in which nobody can do anything ordinary.
    pub(super) fn stands_still(&self, stage: &Stage<'_>) -> Breach {
        let node = self.waits_at(stage).join(", ");
        let message = format!("nothing goes on, and the request waits at [{node}]");
        Breach { law: Law::ComesToAnEnd, node, message }
    }
}

fn answer(state: &Instance, id: LocalId, answer: Result<String, AttemptFailed>) -> Command {
    let fence = state.dispatches()[&id].progress.fence;
    let attempt = Attempted { fence, owner: REASON.to_owned(), took_ms: 0, answer };
    Command::Dispatch(id, DispatchAction::Answer(attempt))
}

/// The key of a job for workers.
pub(super) fn key_of_job(definition: &Definition, state: &Instance, job: LocalId) -> String {
    let node = state.activity(job).map(|it| &definition.element(it.element).id);
    node.and_then(|node| state.job_key(None, node, job)).expect("the job is open").to_string()
}

/// The key of a leased job, and what a worker that pays reads of it.
fn leased(model: &Model, state: &Instance, job: LocalId) -> (String, String) {
    let activity = state.activity(job).expect("it was just leased");
    let seen = state.variables_seen(activity.branch);
    let read = |name: &str| seen.get(name).map(expr::Value::to_json);
    let node = &model.definition().element(activity.element).id;
    let body =
        json!({"node_id": node, "variables": {AMOUNT: read(AMOUNT), "undoes": read("undoes")}});
    (key_of_job(model.definition(), state, job), body.to_string())
}

fn amount(state: &Instance) -> Json {
    state.variable_in(Instance::ROOT_REGION, AMOUNT).map_or(Json::Null, expr::Value::to_json)
}

/// What the copy of an instance must say, as people see it in its standing.
#[must_use]
pub fn copy_of(model: &Model, state: &Instance) -> Copied {
    let tasks = state.activities().keys().filter_map(|id| state.task(*id));
    let work = tasks.flat_map(|task| task.open_items()).map(|(id, item)| {
        let holder =
            json!([item.data.assignee, item.data.candidate_users, item.data.candidate_groups]);
        (state.key().with_local(id).to_string(), holder)
    });
    let decisions = state.decisions().iter().filter(|it| it.undone.is_none()).map(|it| {
        let node = &model.definition().element(it.element).id;
        (it.revision.to_string(), json!([node, it.operator, it.decision]))
    });
    Copied {
        work: work.collect(),
        decisions: decisions.collect(),
        amount: amount(state),
        outcome: json!(state.outcome().map(|it| it.class.as_str())),
        events: 0,
    }
}
