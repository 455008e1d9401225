//! The actor of one live instance. Only this actor changes the instance, one command at a time.
//!
//! A new actor loads the instance from the store without a barrier of its own. The leadership
//! passed one before the first actor started. Since then, records can only come through this node's
//! log, and they are applied here before a proposal returns.
//!
//! If a proposal is not plainly successful, the actor forgets the state and reads it again for the
//! next command. So it never proposes twice from the same state. If a lost proposal is written
//! after all, the revision in every batch and the request id prevent damage.

use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use engine::{
    Applied, Command, Effect, Finished, Instance, Key, Millis, Model, Record, Reply, Request,
    StartInstance, Step, Tried, View,
};
use futures::FutureExt;
use ractor::{Actor, ActorProcessingErr, ActorRef};

use crate::context::{Answered, Beginning, Context, Outcome, Task, Work, repeated, replied};
use crate::library::Deployed;
use crate::messages::SupervisorMsg;
use crate::ports::{Committed, ProposeError, record_of};
use crate::request::{AnswerBody, Failure};
use crate::size::Size;
use crate::{encoding, failure, lease, start};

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
}

struct Loaded {
    model: Arc<Model>,
    instance: Instance,
    size: Size,
}

/// What is left to do for a task.
enum Decided<'t> {
    Answer(Answered),
    Remove(&'t Finished),
    Propose(Box<Record>, Waiting),
}

/// A step while its record is under way.
struct Waiting {
    before: Box<Loaded>,
    after: Box<Loaded>,
    effects: Vec<Effect>,
    body: AnswerBody,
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
        Ok(State { key, context, pending, loaded: None })
    }

    async fn handle(
        &self,
        myself: ActorRef<Self::Msg>,
        work: Box<Work>,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        let Work { task, reply, permit } = *work;
        let running = AssertUnwindSafe(Box::pin(state.run(task)));
        match running.catch_unwind().await {
            Ok(outcome) => {
                state.pending.fetch_sub(1, Ordering::AcqRel);
                drop(permit);
                // The caller may be gone. What was done stays done.
                let _gone = reply.send(outcome);
                if state.loaded.take_if(|it| it.instance.is_over()).is_some() {
                    // If the supervisor has ended, this actor ends too.
                    let _ended =
                        state.context.supervisor.send_message(SupervisorMsg::Over(state.key));
                }
                Ok(())
            }
            Err(panic) => {
                let text = text_of(panic.as_ref());
                let panicked = SupervisorMsg::Panicked {
                    key: state.key,
                    actor: myself.get_id(),
                    text: text.clone(),
                    reply,
                };
                if state.context.supervisor.send_message(panicked).is_err() {
                    tracing::debug!("instance {} panicked after the end", state.key);
                }
                Err(text.into())
            }
        }
    }
}

impl State {
    async fn run(&mut self, task: Task) -> Outcome {
        let context = self.context.clone();
        if let Some((id, digest)) = request_of(&task)
            && let Some(answer) = context.replayed(id, digest)?
        {
            return Ok(answer);
        }
        if let Task::Lease { caller, .. } = &task
            && caller.strong_count() == 0
        {
            return Err(failure::lost());
        }
        let outcome = self.carry_out(&task, None).await;
        match &outcome {
            // The partition sent this command itself, so nobody sees the refusal. The instance gets
            // an incident instead.
            Err(Failure::Rejected { code, message, .. })
                if failure::is_not_written(code) && !has_caller(&task) =>
            {
                self.carry_out(&task, Some(message)).await
            }
            _ => outcome,
        }
    }

    /// Decides, proposes and waits. An instance has one batch in flight at a time.
    async fn carry_out(&mut self, task: &Task, held: Option<&str>) -> Outcome {
        let context = self.context.clone();
        let (proposed, waiting) = match self.decide(task, held)? {
            Decided::Answer(answer) => return Ok(answer),
            Decided::Remove(finished) => return self.remove(finished).await,
            Decided::Propose(record, waiting) => (context.ports.log.propose(*record), waiting),
        };
        let Waiting { before, after, effects, body } = waiting;
        let Committed { applied, position } = match proposed.await {
            Ok(committed) => committed,
            Err(error) => {
                if matches!(error, ProposeError::TooLarge { .. } | ProposeError::NotStorable(_)) {
                    self.keep(before);
                } else {
                    context.counters.reloads.add();
                }
                return Err(failure::not_proposed(error));
            }
        };
        let Applied::Done { revision } = applied else {
            context.counters.reloads.add();
            return self.not_done(task, applied);
        };

        assert_eq!(revision, after.instance.revision(), "apply and step count alike");
        if let Task::Lease { .. } = task {
            context.counters.leases.add();
        }
        self.keep(after);
        context.hint(effects);
        Ok(Answered { position: Some(position), body })
    }

    /// Decides what a task does. `held` is the reason why the instance may not move on, if there is
    /// one.
    fn decide<'t>(&mut self, task: &'t Task, held: Option<&str>) -> Result<Decided<'t>, Failure> {
        let context = self.context.clone();
        let now = context.now();
        let command = match task {
            Task::Ahead(tried) => {
                let loaded = self.take(task)?;
                return self.look_ahead(loaded, tried.as_deref()).map(Decided::Answer);
            }
            Task::Remove(finished) => return Ok(Decided::Remove(finished)),
            Task::Start(start) => &Command::Start(start_of(start, self.key)),
            Task::Command { command, .. } => command.as_ref(),
            Task::Lease { job, worker, lease_ms, .. } => &Command::ActivateJob {
                job: *job,
                worker: worker.clone(),
                deadline: Millis(now.0.saturating_add(*lease_ms)),
            },
        };
        let loaded = self.take(task)?;
        let (model, before, limits) = (&loaded.model, &loaded.instance, &context.options.limits);
        let library = Deployed::new(context.ports.store.as_ref(), &context.ports.models);
        let full = loaded.size.is_full(limits);
        let decided = match held.or(full.as_deref()) {
            None => engine::step(model, &library, before, command, now, limits),
            Some(why) => engine::step_held(model, &library, before, command, now, limits, why),
        };
        library.outcome()?;
        let step = match decided {
            Ok(step) => step,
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
        let reply = Reply::of(&loaded.model, &loaded.instance, &step, dry_run, view_of(task));
        // The reply to a request id is stored even if nothing happened.
        if dry_run || (step.events.is_empty() && request_of(task).is_none()) {
            self.keep(loaded);
            return Ok(Decided::Answer(replied(None, reply)));
        }
        self.proposal(loaded, task, step, reply, now)
    }

    /// Removes the finished instance. A long history takes several records.
    async fn remove(&mut self, finished: &Finished) -> Outcome {
        self.loaded = None;
        loop {
            let proposed = self.context.ports.log.propose(Record::Remove(finished.clone())).await;
            let Committed { applied, position } = proposed.map_err(failure::not_proposed)?;
            if !matches!(applied, Applied::Done { revision } if revision < finished.revision) {
                return Ok(Answered { position: Some(position), body: AnswerBody::RemovalEnded });
            }
        }
    }

    /// Finds out what would follow. Nothing is proposed.
    fn look_ahead(&mut self, loaded: Box<Loaded>, tried: Option<&Tried>) -> Outcome {
        let context = self.context.clone();
        let library = Deployed::new(context.ports.store.as_ref(), &context.ports.models);
        let (model, instance) = (&loaded.model, &loaded.instance);
        let (now, limits) = (context.now(), &context.options.limits);
        let way = engine::ahead(model, &library, instance, tried, now, limits);
        library.outcome()?;
        let outcome = match way {
            Ok(way) => Ok(Answered { position: None, body: AnswerBody::Ahead(Box::new(way)) }),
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
        let size = loaded.size.after(&step, &self.context.options.limits);
        if let Err(failure) = size.check() {
            self.keep(loaded);
            return Err(failure);
        }
        let request = request_of(task).map(|(id, digest)| Request {
            id,
            digest,
            reply: encoding::encode_reply(&reply),
            kept_ms: self.context.options.request_kept_ms,
        });
        let start_digest = match task {
            Task::Start(start) if start.business_key.is_some() && start.parent.is_none() => {
                Some(start.digest)
            }
            _ => None,
        };
        let record = record_of(&mut step, now, request, start_digest);
        let body = match task {
            Task::Lease { job, .. } => AnswerBody::Jobs(
                lease::leased_job(&loaded.model, &step.after, *job).into_iter().collect(),
            ),
            _ => AnswerBody::Reply(Box::new(reply)),
        };
        let after = Box::new(Loaded { model: loaded.model.clone(), instance: step.after, size });
        Ok(Decided::Propose(
            Box::new(record),
            Waiting { before: loaded, after, effects: step.effects, body },
        ))
    }

    /// The log refused the batch, because something else was written first.
    fn not_done(&self, task: &Task, applied: Applied) -> Outcome {
        match (applied, task) {
            (Applied::Repeated(first), _) => match request_of(task) {
                Some((id, asked)) => repeated(id, asked, &first),
                None => Err(failure::lost()),
            },
            (Applied::KeyTaken { instance, digest }, Task::Start(start)) => {
                start::existing(&self.context, instance, digest, start.digest, start.view)
            }
            (Applied::Stale { .. }, _) => Err(Failure::Unavailable {
                message: "the instance changed under an earlier leader's decision, nothing was \
                          done; try again"
                    .to_owned(),
            }),
            (Applied::KeyTaken { .. } | Applied::Done { .. }, _) => Err(failure::lost()),
        }
    }

    /// Takes the state out, so that the actor has none if anything fails. Reads it if it is not here.
    fn take(&mut self, task: &Task) -> Result<Box<Loaded>, Failure> {
        if let Some(loaded) = self.loaded.take() {
            return Ok(loaded);
        }
        let context = &self.context;
        let store = context.ports.store.as_ref();
        context.counters.loads.add();
        let instance = match task {
            // The key is new, so there is nothing to read. If it is not, the log refuses the batch.
            Task::Start(_) => Instance::unborn(self.key),
            Task::Command { .. } | Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => store
                .instance(self.key)
                .map_err(failure::unreadable)?
                .ok_or_else(|| failure::no_instance(self.key))?,
        };
        let definition = match task {
            Task::Start(start) => &start.definition,
            Task::Command { .. } | Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => {
                instance.definition()
            }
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

fn request_of(task: &Task) -> Option<(uuid::Uuid, engine::Digest)> {
    match task {
        Task::Start(start) => start.request_id.map(|id| (id, start.digest)),
        Task::Command { request, .. } => *request,
        Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => None,
    }
}

fn view_of(task: &Task) -> View {
    match task {
        Task::Start(start) => start.view,
        Task::Command { view, .. } => *view,
        Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => View::None,
    }
}

fn has_caller(task: &Task) -> bool {
    match task {
        Task::Start(_) | Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => true,
        Task::Command { command, .. } => command.has_caller(),
    }
}

/// Nobody reads the state of the instance if a timer or a lease is refused.
fn wants_standing(task: &Task) -> bool {
    match task {
        Task::Start(_) | Task::Lease { .. } | Task::Ahead(_) | Task::Remove(_) => false,
        Task::Command { command, .. } => command.has_caller(),
    }
}

fn start_of(start: &Beginning, key: Key) -> StartInstance {
    StartInstance {
        key,
        definition: start.definition.clone(),
        business_key: start.business_key.clone(),
        initiator: start.initiator.clone(),
        variables: start.variables.clone(),
        at: start.at.clone(),
        parent: start.parent,
        caller_path: start.caller_path.clone(),
        root_caller: start.root_caller,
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
