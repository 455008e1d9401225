//! The mailbox of a partition. Only this actor writes the partition's messages, signals and
//! schedules.
//!
//! New input waits until the record before it is durable, and is then decided as one record. So a
//! burst of requests costs one commit. Spawned code carries out deliveries, signals and start
//! timers after their record is durable, and their results come back as input. This actor only
//! caches the rows: after any failure it reads everything again.

mod correlate;
mod delivery;
mod decide;
mod schedule;
mod signal;
mod starts;

pub(crate) use correlate::correlate_to;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use engine::mailbox::{Address, Addressee, Delivered, MailFact, ScheduleRow};
use engine::{Applied, Millis, Partition, Record};
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::sync::oneshot;
use uuid::Uuid;

use self::decide::{Desk, Draft, Inputs, Told};
use self::delivery::{Deliveries, DeliveryId};
use self::schedule::Timers;
use self::signal::Signals;
use self::starts::Starts;
use crate::admission::Permit;
use crate::context::{Answered, Context, Outcome};
use crate::failure;
use crate::ports::{Committed, ProposeError, StoreError};
use crate::request::import::MailArrival;
use crate::request::{AnswerBody, Failure, MailAsk, home_of};

pub(crate) enum MailMsg {
    /// A request.
    Ask { ask: MailAsk, caller: Caller },
    /// A record is durable, or the proposal failed.
    Proposed { proposed: Result<Committed, ProposeError>, draft: Box<Draft> },
    /// These versions were proposed here, and may be stored now or later.
    Deployed(Vec<(String, u32)>),
    /// A delivery has succeeded or failed.
    Delivered { id: DeliveryId, receiver: Addressee, outcome: Result<Delivered, String> },
    /// A failed delivery has to be tried again.
    Redeliver(DeliveryId),
    /// A signal has reached every instance, or not all.
    Signalled { number: u64, done: bool },
    /// A signal that did not reach every instance has to be tried again.
    Resignal(u64),
    /// The start of an instance by a timer has succeeded or failed.
    Started { firing: schedule::Firing, done: bool },
    /// Look at deadlines and timers, and check whether the rows have changed.
    Tick,
    /// The same, and say whether nothing is left to decide or to write.
    Look(oneshot::Sender<bool>),
}

/// A caller that waits for an answer, with the permit of its request.
pub(crate) struct Caller {
    reply: oneshot::Sender<Outcome>,
    permit: Option<Permit>,
}

impl Caller {
    fn answer(self, outcome: Outcome) {
        let Self { reply, permit } = self;
        drop(permit);
        // The caller may be gone. What was done stays done.
        let _gone = reply.send(outcome);
    }
}

/// What a mailbox has to decide about.
#[derive(Clone)]
pub(crate) enum Input {
    /// A request.
    Ask(MailAsk),
    /// A delivery is over.
    Delivered {
        at: Address,
        number: u64,
        definition: Arc<str>,
        receiver: Addressee,
        delivered: Delivered,
    },
    /// Deadlines at this address have passed.
    Expire(Address),
    /// Every instance has received this signal.
    SignalDone(u64),
    /// A new version has these start timers.
    Schedule(ScheduleRow),
    /// A start timer has fired.
    Fired { definition: Arc<str>, version: u32, element: String, due: Millis },
}

/// Asks the mailbox and waits for the answer.
pub(crate) async fn ask(context: &Arc<Context>, ask: MailAsk, permit: Option<Permit>) -> Outcome {
    check(context, &ask)?;
    let (reply, answer) = oneshot::channel();
    context.mail.send(MailMsg::Ask { ask, caller: Caller { reply, permit } });
    answer.await.unwrap_or_else(|_| Err(failure::lost()))
}

/// Refuses requests that no mailbox accepts, or that belong to another one.
fn check(context: &Context, ask: &MailAsk) -> Result<(), Failure> {
    let invalid = |message: String| Err(Failure::Invalid { message });
    let (at, text_max) = match ask {
        MailAsk::Publish(publish) => {
            let ttl_max = context.options.mail_ttl_ms_max;
            if publish.time_to_live_ms > ttl_max {
                let found = publish.time_to_live_ms;
                return invalid(format!("the time to live is {found} ms, the limit {ttl_max} ms"));
            }
            (&publish.at, context.options.limits.id_bytes_max)
        }
        MailAsk::Correlate(correlate) => (&correlate.at, context.options.limits.id_bytes_max),
        MailAsk::Subscribe { at, .. } | MailAsk::Unsubscribe { at, .. } => (at, usize::MAX),
        MailAsk::Arrive(_, what) => match what.as_ref() {
            MailArrival::Message(_, it) => (&it.at, context.options.limits.id_bytes_max),
            MailArrival::Timers(..) | MailArrival::Requests { .. } => return Ok(()),
        },
        MailAsk::Signal { .. } | MailAsk::Answered { .. } => return Ok(()),
    };
    if at.name.len() > text_max || at.key.len() > text_max {
        return invalid(format!(
            "the name and the correlation key of a message have at most {text_max} bytes"
        ));
    }
    let home = home_of(at, context.ports.peers.partitions());
    if home != context.partition {
        return invalid(format!("the home of this message is partition {home}"));
    }
    Ok(())
}

pub(crate) struct MailActor;

pub(crate) struct State {
    myself: ActorRef<MailMsg>,
    context: Arc<Context>,
    queue: VecDeque<(Input, Option<Caller>)>,
    /// True while a record is being proposed.
    proposing: bool,
    desk: Desk,
    starts: Starts,
    deliveries: Deliveries,
    signals: Signals,
    timers: Timers,
    /// Callers that wait until their message is taken, by request id.
    askers: BTreeMap<Uuid, Vec<Caller>>,
    /// True while the addresses with passed deadlines are in the queue.
    expiring: bool,
    /// Revision of the mailbox up to which this actor knows all facts.
    followed: u64,
    /// True if everything has to be read again because something failed.
    reread: bool,
}

impl Actor for MailActor {
    type Msg = MailMsg;
    type State = State;
    type Arguments = Arc<Context>;

    async fn pre_start(
        &self,
        myself: ActorRef<MailMsg>,
        context: Arc<Context>,
    ) -> Result<State, ActorProcessingErr> {
        let tick = Duration::from_millis(context.options.mail_tick_ms.max(1));
        myself.send_interval(tick, || MailMsg::Tick);
        let mut state = State {
            myself: myself.clone(),
            queue: VecDeque::new(),
            proposing: false,
            desk: Desk::default(),
            starts: Starts::default(),
            deliveries: Deliveries::new(myself.clone(), context.clone()),
            signals: Signals::new(myself.clone(), context.clone()),
            timers: Timers::new(myself, context.clone()),
            askers: BTreeMap::new(),
            expiring: false,
            followed: 0,
            reread: true,
            context,
        };
        state.tick();
        state.flush();
        Ok(state)
    }

    async fn handle(
        &self,
        _myself: ActorRef<MailMsg>,
        message: MailMsg,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            MailMsg::Ask { ask, caller } => {
                state.queue.push_back((Input::Ask(ask), Some(caller)));
            }
            MailMsg::Proposed { proposed, draft } => state.proposed(proposed, *draft),
            MailMsg::Deployed(versions) => state.deployed(versions),
            MailMsg::Delivered { id, receiver, outcome } => {
                let input = state.deliveries.answered(id, receiver, outcome);
                state.queue.extend(input.map(|input| (input, None)));
            }
            MailMsg::Redeliver(id) => state.deliveries.redeliver(id),
            MailMsg::Signalled { number, done } => {
                if state.signals.passed(number, done) {
                    state.queue.push_back((Input::SignalDone(number), None));
                }
            }
            MailMsg::Resignal(number) => state.signals.again(number, &state.starts),
            MailMsg::Started { firing, done } => {
                let input = state.timers.started(firing, done);
                state.queue.extend(input.map(|input| (input, None)));
            }
            MailMsg::Tick => state.tick(),
            MailMsg::Look(reply) => {
                state.tick();
                let _gone = reply.send(!state.proposing && state.queue.is_empty());
            }
        }
        state.flush();
        Ok(())
    }
}

impl State {
    /// Decides what is queued, unless a record is being proposed.
    fn flush(&mut self) {
        while !self.proposing && !self.queue.is_empty() {
            let inputs = self.take_queued();
            match self.desk.decide(&self.context, &self.starts, inputs) {
                Ok(draft) if draft.is_empty() => self.done(draft, None),
                Ok(draft) => self.propose(draft),
                Err((error, inputs)) => {
                    self.unreadable(&error);
                    self.lost(inputs, &failure::unreadable(error));
                }
            }
        }
    }

    /// Takes the input for one record from the queue.
    fn take_queued(&mut self) -> Inputs {
        let (mut inputs, mut bytes) = (Vec::new(), 0);
        let options = &self.context.options;
        while inputs.len() < options.mail_batch_max && bytes < options.mail_batch_bytes_max {
            let Some(next) = self.queue.pop_front() else { break };
            if let (Input::Ask(ask), _) = &next {
                bytes += engine::stored_bytes(ask);
            }
            inputs.push(next);
        }
        inputs
    }

    fn propose(&mut self, draft: Draft) {
        self.proposing = true;
        let (context, myself) = (self.context.clone(), self.myself.clone());
        tokio::spawn(async move {
            let record = Record::Mailbox(draft.batch.clone());
            let proposed = context.ports.log.propose(record).await;
            // If this actor has ended, the callers see their closed channels.
            let _ended =
                myself.send_message(MailMsg::Proposed { proposed, draft: Box::new(draft) });
        });
    }

    fn proposed(&mut self, proposed: Result<Committed, ProposeError>, draft: Draft) {
        self.proposing = false;
        match proposed {
            Ok(Committed { applied: Applied::Done { revision }, position }) => {
                self.desk.done(revision, self.context.options.shelf_rows_max);
                // Somebody else has written a record that this actor does not know.
                self.reread |= draft.batch.base_revision != self.followed;
                self.followed = revision;
                self.done(draft, Some(position));
            }
            Ok(Committed { applied: Applied::Stale { .. }, .. }) => {
                // Nothing was written. The same inputs are decided again on the rows.
                self.context.counters.reloads.add();
                self.desk.forget();
                self.reread = true;
                for input in draft.inputs.into_iter().rev() {
                    self.queue.push_front(input);
                }
            }
            other => {
                self.context.counters.reloads.add();
                let failure = match other {
                    Err(error) => failure::not_proposed(error),
                    Ok(_) => failure::lost(),
                };
                self.lost(draft.inputs, &failure);
            }
        }
    }

    /// Nobody knows what happened to these inputs. Once everything has been read again, the mailbox
    /// repeats its own ones. Callers repeat theirs.
    fn lost(&mut self, inputs: Inputs, failure: &Failure) {
        self.desk.forget();
        self.reread = true;
        for (input, caller) in inputs {
            self.release(input);
            if let Some(caller) = caller {
                caller.answer(Err(failure.clone()));
            }
        }
    }

    /// Forgets that something is running.
    fn release(&mut self, input: Input) {
        match input {
            Input::Delivered { number, definition, .. } => {
                self.deliveries.settled(&(number, definition));
            }
            Input::Expire(_) => self.expiring = false,
            Input::SignalDone(number) => self.signals.done(number),
            Input::Fired { definition, element, due, .. } => {
                self.timers.fired(&(definition, element, due));
            }
            Input::Ask(_) | Input::Schedule(_) => {}
        }
    }

    /// A record is durable, or there was nothing to write. Sends the answers, and acts on the
    /// facts.
    fn done(&mut self, draft: Draft, position: Option<u64>) {
        let Draft { inputs, batch, replies, waits, told } = draft;
        let mut callers: BTreeMap<usize, Caller> = BTreeMap::new();
        for (index, (input, caller)) in inputs.into_iter().enumerate() {
            self.release(input);
            callers.extend(caller.map(|caller| (index, caller)));
        }
        for (index, reply) in replies {
            if let Some(caller) = callers.remove(&index) {
                caller.answer(reply.map(|(first, body)| {
                    let position = first.or(position);
                    Answered::new(position, body)
                }));
            }
        }
        for (index, request) in waits {
            let waiting = self.askers.entry(request).or_default();
            waiting.retain(|caller| !caller.reply.is_closed());
            waiting.extend(callers.remove(&index));
        }
        for Told { asker, outcome } in told {
            for caller in self.askers.remove(&asker.request).unwrap_or_default() {
                let body = outcome.clone().map(AnswerBody::Correlated);
                caller.answer(body.map(|body| Answered::new(position, body)));
            }
        }
        self.act_on(batch.facts);
    }

    /// Carries out what durable facts require.
    fn act_on(&mut self, facts: Vec<MailFact>) {
        let mut scheduled = false;
        for fact in facts {
            match fact {
                MailFact::Kept { at, mail, .. } | MailFact::Changed { at, mail } => {
                    self.deliveries.follow(&at, &mail);
                }
                MailFact::Dropped { number, .. } => self.deliveries.dropped(number),
                MailFact::SignalCame(row) => self.signals.came(row, &self.starts),
                MailFact::Scheduled(_) => scheduled = true,
                MailFact::Waits { .. }
                | MailFact::WaitEnded { .. }
                | MailFact::SignalDone { .. } => {}
            }
        }
        self.deliveries.launch();
        if scheduled {
            self.fire_timers();
        }
    }

    /// Reads everything again, because somebody else may have written something. What is running
    /// goes on.
    fn reload(&mut self) -> Result<(), StoreError> {
        let store = self.context.ports.store.clone();
        // The revision is read first, so that later records are looked for again.
        self.followed = store.mailbox()?.0;
        self.starts.load(store.as_ref())?;
        self.set_timers()?;
        self.deliveries.load(store.as_ref())?;
        for row in store.signals(self.context.options.signals_max)? {
            self.signals.came(row, &self.starts);
        }
        self.deliveries.launch();
        Ok(())
    }

    fn deployed(&mut self, versions: Vec<(String, u32)>) {
        self.starts.expect(versions);
        if let Err(error) = self.follow_deployments() {
            self.reread = true;
            self.unreadable(&error);
        }
        self.fire_timers();
    }

    /// Reads which events start the new versions.
    fn follow_deployments(&mut self) -> Result<(), StoreError> {
        let has_news = self.starts.follow(self.context.ports.store.as_ref())?;
        if has_news { self.set_timers() } else { Ok(()) }
    }

    fn set_timers(&mut self) -> Result<(), StoreError> {
        if self.context.partition == Partition(0) {
            let known = self.desk.schedules(&self.context)?;
            let rows = schedule::missing(&self.context, &self.starts, known);
            self.queue.extend(rows.into_iter().map(|row| (Input::Schedule(row), None)));
        }
        Ok(())
    }

    fn fire_timers(&mut self) {
        if self.context.partition == Partition(0) {
            match self.desk.schedules(&self.context) {
                Ok(schedules) => self.timers.fire(schedules),
                Err(error) => self.unreadable(&error),
            }
        }
    }

    fn tick(&mut self) {
        if let Err(error) = self.look() {
            self.unreadable(&error);
        }
        self.deployed(Vec::new());
    }

    /// Looks for passed deadlines, and for records that this actor does not know.
    fn look(&mut self) -> Result<(), StoreError> {
        let store = self.context.ports.store.clone();
        for callers in self.askers.values_mut() {
            callers.retain(|caller| !caller.reply.is_closed());
        }
        self.askers.retain(|_, callers| !callers.is_empty());
        if self.reread || (!self.proposing && store.mailbox()?.0 != self.followed) {
            self.reload()?;
            self.reread = false;
        }
        self.deliveries.refill(store.as_ref())?;
        if self.expiring {
            return Ok(());
        }
        let now = self.context.now();
        let mut over: Vec<Address> = Vec::new();
        for (deadline, at) in store.mail_deadlines(self.context.options.mail_expire_max)? {
            if deadline <= now && !over.contains(&at) {
                over.push(at);
            }
        }
        self.expiring = !over.is_empty();
        self.queue.extend(over.into_iter().map(|at| (Input::Expire(at), None)));
        Ok(())
    }

    fn unreadable(&self, error: &StoreError) {
        tracing::error!(partition = %self.context.partition, "mailbox rows: {error}");
    }
}
