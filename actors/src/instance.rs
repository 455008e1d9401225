//! The actor of one live instance. Only this actor changes the instance, one command at a time.
//!
//! A new actor loads the instance from the store without a barrier of its own. The leadership
//! passed one before the first actor started. Since then, records can only come through this node's
//! log, and they are applied here before a proposal returns.
//!
//! If a proposal is not plainly successful, the actor forgets the state and reads it again for the
//! next command. So it never proposes twice from the same state. If a lost proposal is written
//! after all, the revision in every batch and the request id prevent damage.
//!
//! The actor never waits for a handler. A command that needs a pre-event is parked, and is decided again
//! when the answer is there. If it passes then, the answer and the command share one batch.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use engine::{
    Applied, Batch, Command, Effect, Finished, Instance, Key, LocalId, Millis, Model, Record,
    Reply, Request, Step, Terms, Tried, View,
};
use futures::FutureExt;
use ractor::{Actor, ActorProcessingErr, ActorRef};

use crate::cause::SpanCause;
use crate::context::{Answered, Context, Outcome, Parked, Task, Work, repeated, replied};
use crate::library::Deployed;
use crate::messages::SupervisorMsg;
use crate::ports::{Committed, ProposeError, record_of};
use crate::request::{AnswerBody, Arrears, Failure};
use crate::size::Size;
use crate::{encoding, failure, lease, payload, start};

/// The actor of one instance.
pub(crate) struct InstanceActor;

pub(crate) struct Arguments {
    pub(crate) key: Key,
    pub(crate) context: Arc<Context>,
    /// Work that was sent and is not finished. The supervisor counts up, the actor counts down.
    pub(crate) pending: Arc<AtomicUsize>,
}

pub(crate) struct State {
    key: Key,
    context: Arc<Context>,
    pending: Arc<AtomicUsize>,
    /// The state, if it is known to be the newest one.
    loaded: Option<Box<Loaded>>,
    /// The work of this instance that waits for pre-events, while the actor handles a message.
    parked: Vec<Parked>,
}

/// What became of a task.
enum Ran {
    Answered(Answered),
    /// It needs the answer to this try.
    Awaits(LocalId),
}

#[derive(Clone)]
struct Loaded {
    model: Arc<Model>,
    instance: Instance,
    size: Size,
}

/// What is left to do for a task.
enum Decided<'t> {
    Done(Ran),
    Remove(&'t Finished),
    Propose(Box<Record>, Waiting),
}

/// A step while its record is under way.
struct Waiting {
    before: Box<Loaded>,
    after: Box<Loaded>,
    effects: Vec<Effect>,
    body: AnswerBody,
    awaits: Option<LocalId>,
}

impl Actor for InstanceActor {
    type Msg = Box<Work>;
    type State = State;
    type Arguments = Arguments;

    async fn pre_start(
        &self,
        _myself: ActorRef<Self::Msg>,
        arguments: Arguments,
    ) -> Result<State, ActorProcessingErr> {
        // Nothing is read here, because the supervisor waits for this function.
        let Arguments { key, context, pending } = arguments;
        Ok(State { key, context, pending, loaded: None, parked: Vec::new() })
    }

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        work: Box<Work>,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        state.parked = state.context.parked.take(state.key);
        let (at, work) = (state.parked.len(), Parked { work: *work, awaited: Vec::new() });
        let worked = Box::pin(state.work(&myself, at, work)).await;
        state.pending.fetch_sub(1, Ordering::AcqRel);
        worked?;
        while let Some(at) = state.next_unparked() {
            let work = state.parked.remove(at);
            Box::pin(state.work(&myself, at, work)).await?;
        }
        state.context.parked.put(state.key, std::mem::take(&mut state.parked));
        if state.loaded.take_if(|it| it.instance.is_over()).is_some() {
            // If the supervisor has ended, this actor ends too.
            let _ended = state.context.supervisor.send_message(SupervisorMsg::Over(state.key));
        }
        Ok(())
    }
}

impl State {
    /// Does one piece of work. If it has to wait, it gets the place `at` among the parked work.
    async fn work(
        &mut self,
        myself: &ActorRef<Box<Work>>,
        at: usize,
        work: Parked,
    ) -> Result<(), String> {
        match AssertUnwindSafe(SpanCause::within(work.work.cause, self.run(&work)))
            .catch_unwind()
            .await
        {
            Ok(ran) => {
                self.settle(at, work, ran);
                Ok(())
            }
            Err(panic) => {
                let text = text_of(panic.as_ref());
                let panicked = SupervisorMsg::Panicked {
                    key: self.key,
                    actor: myself.get_id(),
                    text: text.clone(),
                    reply: work.work.reply,
                };
                if self.context.supervisor.send_message(panicked).is_err() {
                    tracing::debug!("instance {} panicked after the end", self.key);
                }
                Err(text)
            }
        }
    }

    /// Answers a piece of work, or parks it.
    fn settle(&mut self, at: usize, mut work: Parked, ran: Result<Ran, Failure>) {
        let outcome = match ran {
            Ok(Ran::Awaits(id)) => {
                work.awaited.push(id);
                if let Task::Start { is_proposed, start } = &mut work.work.task {
                    // Its proposal is a row now, and the answer may take long.
                    (*is_proposed, start.newcomer) = (true, Default::default());
                }
                return self.parked.insert(at.min(self.parked.len()), work);
            }
            Ok(Ran::Answered(answered)) => Ok(answered),
            Err(failure) => Err(failure),
        };
        drop(work.work.permit);
        // The caller may be gone. What was done stays done.
        let _gone = work.work.reply.send(outcome);
    }

    /// The oldest parked work whose answer is there, or may be there.
    fn next_unparked(&self) -> Option<usize> {
        let instance = self.loaded.as_ref().map(|it| &it.instance);
        self.parked.iter().position(|work| instance.is_none_or(|it| !still_waits(work, it)))
    }

    async fn run(&mut self, work: &Parked) -> Result<Ran, Failure> {
        let task = &work.work.task;
        let earlier = || match task {
            Task::Command { command, request: Some((_, digest)), .. } => {
                let sent = payload::as_sent(self.key, command, *digest);
                self.context.ports.log.earlier_digest(self.key, &sent)
            }
            _ => None,
        };
        if let Some((id, digest)) = request_of(task)
            && let Some(answer) = self.context.replayed_or(id, digest, earlier)?
        {
            return Ok(Ran::Answered(answer));
        }
        if let Task::Lease { caller, .. } = task
            && caller.strong_count() == 0
        {
            return Err(failure::lost());
        }
        let outcome = self.carry_out(work, None).await;
        match &outcome {
            // The partition sent this command itself, so nobody sees the refusal. The instance gets
            // an incident instead.
            Err(Failure::Rejected { code, message, .. })
                if failure::is_not_written(code) && !has_caller(task) =>
            {
                Box::pin(self.carry_out(work, Some(message))).await
            }
            _ => outcome,
        }
    }

    /// Decides, proposes and waits. An instance has one batch in flight at a time.
    async fn carry_out(&mut self, work: &Parked, held: Option<&str>) -> Result<Ran, Failure> {
        let (record, waiting) = match self.decide(work, held)? {
            Decided::Done(ran) => return Ok(ran),
            Decided::Remove(finished) => return self.remove(finished).await.map(Ran::Answered),
            Decided::Propose(record, waiting) => (record, waiting),
        };
        if let Some(at) =
            self.parked.iter().position(|it| !still_waits(it, &waiting.after.instance))
            && waiting.awaits.is_none()
            && let Record::Batch(first @ Batch { request: None, start_digest: None, .. }) = &*record
            && let Some(position) = Box::pin(self.commit_with_parked(first, &waiting, at)).await
        {
            self.context.hint(waiting.effects);
            return Ok(Ran::Answered(Answered::new(Some(position), waiting.body)));
        }
        self.commit(&work.work.task, *record, waiting).await.map(|(_, ran)| ran)
    }

    /// Commits a step together with the parked work that has waited for it. This saves that work one
    /// commit. Returns the position, or none if each has to go by itself.
    async fn commit_with_parked(
        &mut self,
        first: &Batch,
        waiting: &Waiting,
        at: usize,
    ) -> Option<u64> {
        let work = self.parked.remove(at);
        self.loaded = Some(waiting.after.clone());
        if let Ok(Decided::Propose(record, second)) = self.decide(&work, None)
            && let Record::Batch(mut both) = *record
        {
            both.events.splice(..0, first.events.iter().cloned());
            both.base_revision = first.base_revision;
            match self.commit(&work.work.task, Record::Batch(both), second).await {
                Ok((Some(position), ran)) => {
                    self.settle(at, work, Ok(ran));
                    return Some(position);
                }
                // The work may have been done, so it must not be decided again.
                other => self.settle(at, work, other.map(|(_, ran)| ran)),
            }
        } else {
            self.parked.insert(at, work);
        }
        self.loaded = None;
        None
    }

    /// Proposes a record and waits. There is a position if the record was written.
    async fn commit(
        &mut self,
        task: &Task,
        record: Record,
        waiting: Waiting,
    ) -> Result<(Option<u64>, Ran), Failure> {
        let context = self.context.clone();
        let Waiting { before, after, effects, body, awaits } = waiting;
        let is_asked = request_of(task).is_some() && awaits.is_none();
        if planted::is(planted::Bug::AnswerBeforeCommit) && is_asked {
            tokio::spawn(async move {
                context.ports.log.propose(record).await.map(|_| context.hint(effects))
            });
            self.keep(after);
            return Ok((None, Ran::Answered(Answered::new(None, body))));
        }
        context.causes.note(&record);
        let Committed { applied, position } = match context.ports.log.propose(record).await {
            Ok(committed) => committed,
            Err(error) => {
                if !matches!(error, ProposeError::NotLeader { .. } | ProposeError::Unknown(_)) {
                    self.keep(before);
                } else {
                    context.counters.reloads.add();
                }
                return Err(failure::not_proposed(error));
            }
        };
        let Applied::Done { revision } = applied else {
            context.counters.reloads.add();
            return Ok((None, Ran::Answered(self.not_done(task, applied)?)));
        };
        assert_eq!(revision, after.instance.revision(), "apply and step count alike");
        if let Task::Lease { .. } = task {
            context.counters.leases.add();
        }
        self.keep(after);
        context.hint(effects);
        let position = Some(position);
        Ok((position, awaits.map_or(Ran::Answered(Answered::new(position, body)), Ran::Awaits)))
    }

    /// Decides what a task does. `held` is the reason why the instance may not move on, if there is
    /// one.
    fn decide<'t>(&mut self, work: &'t Parked, held: Option<&str>) -> Result<Decided<'t>, Failure> {
        let context = self.context.clone();
        let (now, task) = (context.now(), &work.work.task);
        let command = match task {
            Task::Ahead(tried) => {
                let loaded = self.take(task)?;
                return self
                    .look_ahead(loaded, tried.as_deref())
                    .map(|it| Decided::Done(Ran::Answered(it)));
            }
            Task::Remove(finished) => return Ok(Decided::Remove(finished)),
            Task::Start { start, .. } => &Command::Start(start.command(self.key)),
            Task::Command { command, .. } => command.as_ref(),
            Task::Lease { job, wish, .. } => &Command::ActivateJob {
                job: *job,
                worker: wish.worker.clone(),
                ticket: wish.ticket,
                deadline: Millis(now.0.saturating_add(wish.lease_ms)),
            },
        };
        let loaded = self.take(task)?;
        let (model, before, limits) = (&loaded.model, &loaded.instance, &context.options.limits);
        let library = Deployed::of(&context.ports);
        let full = loaded.size.is_full(limits);
        let terms = Terms { held: held.or(full.as_deref()), ..terms_of(work) };
        let decided = engine::step_with(model, &library, before, command, now, limits, &terms);
        library.outcome()?;
        let step = match decided {
            Ok(step) => step,
            // Another attempt at the same start was faster. The next one finds its instance.
            Err(_) if matches!(task, Task::Start { .. }) && before.has_started() => {
                return Err(failure::overtaken());
            }
            Err(rejection) => {
                context.counters.rejections.add();
                let view = view_of(task).max(View::Brief);
                let on = wants_standing(task).then_some((&*loaded.model, &loaded.instance, view));
                let failure = failure::rejected(&rejection, on);
                self.keep(loaded);
                return Err(failure);
            }
        };
        context.counters.steps.add();
        let dry_run = command.is_dry_run();
        let after = self.model_after(&loaded, &step)?;
        let reply = Reply::of(&after, &loaded.instance, &step, dry_run, view_of(task));
        // The reply to a request id is stored even if nothing happened.
        if dry_run
            || (step.events.is_empty() && (request_of(task).is_none() || step.awaits.is_some()))
        {
            self.keep(loaded);
            let library = Deployed::of(&context.ports);
            let account = dry_run.then(|| Box::new(Arrears::of(&after, &library, &step.after)));
            library.outcome()?;
            let answered = Answered { account, ..replied(None, reply) };
            return Ok(Decided::Done(step.awaits.map_or(Ran::Answered(answered), Ran::Awaits)));
        }
        self.proposal(loaded, task, step, reply, now)
    }

    /// The model of the instance after a step. Only a migration changes it.
    fn model_after(&self, loaded: &Loaded, step: &Step) -> Result<Arc<Model>, Failure> {
        let (ports, definition) = (&self.context.ports, step.after.definition());
        if loaded.instance.has_started() && loaded.instance.definition() != definition {
            return ports.models.get(ports.store.as_ref(), definition);
        }
        Ok(loaded.model.clone())
    }

    /// Removes the finished instance. A long history takes several records.
    async fn remove(&mut self, finished: &Finished) -> Outcome {
        self.loaded = None;
        loop {
            let proposed = self.context.ports.log.propose(Record::Remove(finished.clone())).await;
            let Committed { applied, position } = proposed.map_err(failure::not_proposed)?;
            if !matches!(applied, Applied::Done { revision } if revision < finished.revision) {
                return Ok(Answered::new(Some(position), AnswerBody::RemovalEnded));
            }
        }
    }

    /// Finds out what would follow. Nothing is proposed.
    fn look_ahead(&mut self, loaded: Box<Loaded>, tried: Option<&Tried>) -> Outcome {
        let context = self.context.clone();
        let library = Deployed::of(&context.ports);
        let (model, instance) = (&loaded.model, &loaded.instance);
        let (now, limits) = (context.now(), &context.options.limits);
        let way = engine::ahead(model, &library, instance, tried, now, limits);
        library.outcome()?;
        let outcome = match way {
            Ok(way) => Ok(Answered::new(None, AnswerBody::Ahead(Box::new(way)))),
            Err(rejection) => {
                Err(failure::rejected(&rejection, Some((model, instance, View::Full))))
            }
        };
        self.keep(loaded);
        outcome
    }

    /// The record of a step, and what becomes true with it.
    fn proposal<'t>(
        &mut self,
        loaded: Box<Loaded>,
        task: &Task,
        mut step: Step,
        reply: Reply,
        now: Millis,
    ) -> Result<Decided<'t>, Failure> {
        if let Some(made) = task.made() {
            step.sign(made);
        }
        let size = loaded.size.after(&step, &self.context.options.limits);
        if let Err(failure) = size.check() {
            self.keep(loaded);
            return Err(failure);
        }
        let request =
            request_of(task).filter(|_| step.awaits.is_none()).map(|(id, digest)| Request {
                id,
                digest,
                reply: encoding::encode_reply(&reply),
                kept_ms: self.context.options.request_kept_ms,
            });
        let start_digest = match task {
            Task::Start { start, .. } if start.business_key.is_some() && start.parent.is_none() => {
                Some(start.digest)
            }
            _ => None,
        };
        let request = request.filter(|_| !planted::is(planted::Bug::ForgottenRequestIds));
        let record = record_of(&mut step, now, request, start_digest);
        let body = match task {
            Task::Lease { job, .. } if step.after.dispatches().contains_key(job) => {
                let found = self
                    .context
                    .ports
                    .store
                    .dispatch(self.key.with_local(*job))
                    .map_err(failure::unreadable)?;
                let leased = found
                    .and_then(|(_, request)| lease::leased_dispatch(&step.after, *job, &request));
                AnswerBody::Jobs(leased.into_iter().collect())
            }
            Task::Lease { job, .. } => AnswerBody::Jobs(
                lease::leased_job(
                    self.context.ports.outside.tenant(),
                    &loaded.model,
                    &step.after,
                    *job,
                )
                .into_iter()
                .collect(),
            ),
            _ => AnswerBody::Reply(Box::new(reply)),
        };
        let after = Box::new(Loaded {
            model: self.model_after(&loaded, &step)?,
            instance: step.after,
            size,
        });
        Ok(Decided::Propose(
            Box::new(record),
            Waiting { before: loaded, after, effects: step.effects, body, awaits: step.awaits },
        ))
    }

    /// The log refused the batch, because something else was written first.
    fn not_done(&self, task: &Task, applied: Applied) -> Outcome {
        match (applied, task) {
            (Applied::Repeated(first), _) => match request_of(task) {
                Some((id, asked)) => repeated(id, asked, &first),
                None => Err(failure::lost()),
            },
            (Applied::KeyTaken { instance, digest }, Task::Start { start, .. }) => {
                start::existing(&self.context, instance, digest, start.digest, start.view)
            }
            (Applied::KeyTaken { instance, .. }, _) => Err(failure::replaced(instance)),
            (Applied::Stale { .. }, _) => Err(failure::overtaken()),
            (Applied::Done { .. }, _) => Err(failure::lost()),
        }
    }

    /// Takes the state out, so that the actor has none if anything fails. Reads it if it is not here.
    fn take(&mut self, task: &Task) -> Result<Box<Loaded>, Failure> {
        let context = &self.context;
        let store = context.ports.store.as_ref();
        let instance = match (self.loaded.take(), task) {
            (Some(loaded), _) if loaded.instance.has_started() => return Ok(loaded),
            // Each attempt at a proposed start may name another version.
            (Some(loaded), _) => loaded.instance,
            // The key is new, so there is nothing to read. If it is not, the log refuses the batch.
            (None, Task::Start { is_proposed: false, .. }) => Instance::unborn(self.key),
            (None, _) => store
                .instance(self.key)
                .map_err(failure::unreadable)?
                .ok_or_else(|| failure::no_instance(self.key))?,
        };
        context.counters.loads.add();
        let definition = match task {
            Task::Start { start, .. } if !instance.has_started() => &start.definition,
            _ => instance.definition(),
        };
        let model = context.ports.models.get(store, definition)?;
        let size = Size::of(&instance);
        Ok(Box::new(Loaded { model, instance, size }))
    }

    /// Keeps a state that is known to be the newest one. An instance that was not started has none.
    fn keep(&mut self, loaded: Box<Loaded>) {
        if loaded.instance.revision() > 0 {
            self.loaded = Some(loaded);
        }
    }
}

fn still_waits(work: &Parked, instance: &Instance) -> bool {
    let awaited = work.awaited.last().and_then(|id| instance.dispatches().get(id));
    awaited.is_some_and(|it| it.progress.state.is_under_way())
}

fn terms_of(work: &Parked) -> Terms<'_> {
    let through = work.work.task.made().and_then(|it| it.through.as_deref());
    let terms = Terms { awaited: &work.awaited, through, ..Terms::default() };
    match &work.work.task {
        Task::Start { start, .. } => {
            Terms { ack_token: start.ack_token.as_deref(), proposal: start.proposal, ..terms }
        }
        Task::Command { ack_token, .. } => Terms { ack_token: ack_token.as_deref(), ..terms },
        Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => terms,
    }
}

fn request_of(task: &Task) -> Option<(uuid::Uuid, engine::Digest)> {
    match task {
        Task::Start { start, .. } => start.request_id.map(|id| (id, start.digest)),
        Task::Command { request, .. } => *request,
        Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => None,
    }
}

fn view_of(task: &Task) -> View {
    match task {
        Task::Start { start, .. } => start.view,
        Task::Command { view, .. } => *view,
        Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => View::None,
    }
}

fn has_caller(task: &Task) -> bool {
    match task {
        Task::Start { .. } | Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => true,
        Task::Command { command, .. } => command.has_caller(),
    }
}

/// Nobody reads the state of the instance if a timer or a lease is refused.
fn wants_standing(task: &Task) -> bool {
    match task {
        Task::Start { .. } => true,
        Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => false,
        Task::Command { command, .. } => command.has_caller(),
    }
}

fn text_of(panic: &(dyn std::any::Any + Send)) -> String {
    if let Some(text) = panic.downcast_ref::<&str>() {
        (*text).to_owned()
    } else if let Some(text) = panic.downcast_ref::<String>() {
        text.clone()
    } else {
        "a panic without a text".to_owned()
    }
}
