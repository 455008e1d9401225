//! The supervisor of a partition. It opens the partition, knows which instances are in memory, and
//! restarts child actors. It never reads an instance, decides about one, or waits for one.
//!
//! Only the supervisor sends messages to instance actors, so it alone decides when one leaves
//! memory. It marks the actor as leaving, lets it finish its messages, and holds new work for that
//! instance until the actor has ended. So an instance never has two actors, and no message is lost.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use engine::{Key, Partition};
use ractor::{Actor, ActorId, ActorProcessingErr, ActorRef, MessagingErr, SupervisionEvent};
use tokio::sync::{Semaphore, broadcast, oneshot, watch};
use tokio::time::Instant;

use crate::cause::Causes;
use crate::context::{Context, Outcome, Parking, Slot, Work};
use crate::deploy::Deployer;
use crate::effect::dispatcher::Dispatcher;
use crate::effect::distribute::Distributor;
use crate::effect::due_times::DueActor;
use crate::effect::job_offers::OfferActor;
use crate::effect::outbox::PostActor;
use crate::figures::Counters;
use crate::instance::{Arguments, InstanceActor};
use crate::mailbox::MailActor;
use crate::messages::{Child, SupervisorMsg};
use crate::options::Options;
use crate::ports::Ports;
use crate::quarantine::Quarantine;
use crate::request::Failure;

/// How many of the least recently used instances are searched for an idle one.
const IDLE_SEARCH_MAX: usize = 64;
/// Arrivals of parcels that a waiter has not read yet. If it misses some, it looks at the rows.
const ARRIVALS_MAX: usize = 1_024;

impl Child {
    const ALL: [Self; 7] = [
        Self::Offer,
        Self::Due,
        Self::Deploy,
        Self::Distribute,
        Self::Post,
        Self::Mail,
        Self::Dispatch,
    ];
}

pub(crate) struct Supervisor;

/// What a supervisor needs to open its partition.
pub(crate) struct Opening {
    pub(crate) partition: Partition,
    pub(crate) ports: Ports,
    pub(crate) options: Options,
    pub(crate) counters: Arc<Counters>,
    pub(crate) opened: watch::Sender<Option<Arc<Context>>>,
}

pub(crate) struct State {
    myself: ActorRef<SupervisorMsg>,
    context: Arc<Context>,
    /// Refuses new requests once the supervisor has ended.
    _opened: watch::Sender<Option<Arc<Context>>>,
    live: HashMap<Key, Live>,
    keys: HashMap<ActorId, Key>,
    children: HashMap<ActorId, Child>,
    /// Instances that are not leaving, by last use.
    by_use: BTreeMap<u64, Key>,
    uses: u64,
    leaving: usize,
    /// Work that waits until an instance has left.
    waiting: VecDeque<(Key, Box<Work>)>,
    quarantine: Quarantine,
}

impl Drop for State {
    fn drop(&mut self) {
        self.context.parked.close();
    }
}

struct Live {
    actor: ActorRef<Box<Work>>,
    pending: Arc<AtomicUsize>,
    used: u64,
    used_at: Instant,
    /// New work for the instance. Set once the actor is leaving.
    held: Option<VecDeque<Box<Work>>>,
}

impl Actor for Supervisor {
    type Msg = SupervisorMsg;
    type State = State;
    type Arguments = Opening;

    async fn pre_start(
        &self,
        myself: ActorRef<SupervisorMsg>,
        opening: Opening,
    ) -> Result<State, ActorProcessingErr> {
        pass_barrier(&opening).await;
        let last_sequence = opening.ports.store.last_sequence()?;
        let (context, opened) = context_of(&myself, opening, last_sequence);
        let options = &context.options;
        let quarantine = Quarantine::new(
            options.panics_max,
            Duration::from_millis(options.panics_window_ms),
            options.panicked_instances_max,
        );
        let mut state = State {
            myself: myself.clone(),
            context: context.clone(),
            _opened: opened.clone(),
            live: HashMap::new(),
            keys: HashMap::new(),
            children: HashMap::new(),
            by_use: BTreeMap::new(),
            uses: 0,
            leaving: 0,
            waiting: VecDeque::new(),
            quarantine,
        };
        for child in Child::ALL {
            state.spawn_child(child).await?;
        }
        let sweep = Duration::from_millis((options.idle_ms / 2).max(1));
        myself.send_interval(sweep, || SupervisorMsg::Sweep);
        opened.send_replace(Some(context));
        Ok(state)
    }

    async fn handle(
        &self,
        _myself: ActorRef<SupervisorMsg>,
        message: SupervisorMsg,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            SupervisorMsg::Deliver { key, work } => state.deliver(key, work).await,
            SupervisorMsg::Start { work } => state.start(work).await,
            SupervisorMsg::Panicked { key, actor, text, reply } => {
                state.panicked(key, actor, &text, reply);
            }
            SupervisorMsg::Over(key) => state.leave(key),
            SupervisorMsg::Sweep => state.sweep(),
            SupervisorMsg::Revive(child) => state.spawn_child(child).await?,
        }
        Ok(())
    }

    async fn handle_supervisor_evt(
        &self,
        _myself: ActorRef<SupervisorMsg>,
        event: SupervisionEvent,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match event {
            SupervisionEvent::ActorFailed(actor, error) => {
                tracing::error!(partition = %state.context.partition, "an actor failed: {error}");
                state.ended(actor.get_id()).await;
            }
            SupervisionEvent::ActorTerminated(actor, _, _) => state.ended(actor.get_id()).await,
            SupervisionEvent::ActorStarted(_) | SupervisionEvent::ProcessGroupChanged(_) => {}
        }
        Ok(())
    }
}

/// Waits until the store has everything that earlier leaders acknowledged. Tries again after a
/// failure, as long as this leadership lasts.
async fn pass_barrier(opening: &Opening) {
    while let Err(error) = opening.ports.log.barrier().await {
        tracing::info!(partition = %opening.partition, "the partition can't be opened yet: {error}");
        tokio::time::sleep(Duration::from_millis(opening.options.open_retry_ms)).await;
    }
}

fn context_of(
    myself: &ActorRef<SupervisorMsg>,
    opening: Opening,
    last_sequence: u64,
) -> (Arc<Context>, watch::Sender<Option<Arc<Context>>>) {
    let Opening { partition, ports, options, counters, opened } = opening;
    let context = Context {
        partition,
        counters,
        last_sequence: last_sequence.into(),
        reserving: tokio::sync::Mutex::default(),
        polls: Arc::new(Semaphore::new(options.polls_max)),
        supervisor: myself.clone(),
        due: Slot::default(),
        offer: Slot::default(),
        deploy: Slot::default(),
        distribute: Slot::default(),
        post: Slot::default(),
        mail: Slot::default(),
        dispatch: Slot::default(),
        homes: Default::default(),
        parked: Parking::open(),
        causes: Causes::default(),
        arrived: broadcast::Sender::new(ARRIVALS_MAX),
        ports,
        options,
    };
    (Arc::new(context), opened)
}

impl State {
    async fn start(&mut self, work: Box<Work>) {
        match self.context.new_key() {
            Ok(key) => self.deliver(key, work).await,
            Err(failure) => answer(*work, failure),
        }
    }

    async fn deliver(&mut self, key: Key, work: Box<Work>) {
        if let Some(verdict) = self.quarantine.verdict(key) {
            let failure = quarantined(key, verdict);
            answer(*work, failure);
            return;
        }
        let Some(live) = self.live.get_mut(&key) else {
            if self.live.len() < self.context.options.live_instances_max {
                self.spawn(key, work).await;
            } else {
                self.waiting.push_back((key, work));
                self.make_room();
            }
            return;
        };
        if let Some(held) = &mut live.held {
            held.push_back(work);
            return;
        }
        self.uses += 1;
        self.by_use.remove(&live.used);
        self.by_use.insert(self.uses, key);
        live.used = self.uses;
        live.used_at = Instant::now();
        live.pending.fetch_add(1, Ordering::AcqRel);
        if let Err(MessagingErr::SendErr(work)) = live.actor.send_message(work) {
            // The actor is ending by itself. When the supervisor hears of that, it finds the work
            // here.
            live.pending.fetch_sub(1, Ordering::AcqRel);
            self.leave(key);
            if let Some(held) = self.live.get_mut(&key).and_then(|live| live.held.as_mut()) {
                held.push_back(work);
            }
        }
    }

    async fn spawn(&mut self, key: Key, work: Box<Work>) {
        let pending = Arc::new(AtomicUsize::new(1));
        let context = self.context.clone();
        let arguments = Arguments { key, context, pending: pending.clone() };
        let cell = self.myself.get_cell();
        match Actor::spawn_linked(None, InstanceActor, arguments, cell).await {
            Ok((actor, _)) => {
                if actor.send_message(work).is_err() {
                    tracing::debug!("instance {key} ended before its first work");
                }
                self.uses += 1;
                self.by_use.insert(self.uses, key);
                self.keys.insert(actor.get_id(), key);
                let used_at = Instant::now();
                let live = Live { actor, pending, used: self.uses, used_at, held: None };
                self.live.insert(key, live);
                self.context.counters.live_instances.set(self.live.len());
            }
            // This fails only if the supervisor is ending. The work is dropped, and its waiter sees
            // that.
            Err(error) => tracing::debug!("instance {key} can't be started: {error}"),
        }
    }

    /// Lets an instance leave memory. Its actor gets no further message.
    fn leave(&mut self, key: Key) {
        let Some(live) = self.live.get_mut(&key) else { return };
        if live.held.is_some() {
            return;
        }
        live.held = Some(VecDeque::new());
        self.by_use.remove(&live.used);
        self.leaving += 1;
        if live.actor.drain().is_err() {
            tracing::debug!("instance {key} has ended already");
        }
    }

    /// Lets one instance leave for each piece of waiting work: the least recently used idle one, or
    /// else the least recently used one.
    fn make_room(&mut self) {
        while self.leaving < self.waiting.len() {
            let is_idle = |key: &&Key| {
                self.live.get(*key).is_some_and(|live| live.pending.load(Ordering::Acquire) == 0)
            };
            let oldest = self.by_use.values().take(IDLE_SEARCH_MAX).find(is_idle);
            let Some(key) = oldest.or_else(|| self.by_use.values().next()).copied() else { return };
            self.leave(key);
        }
    }

    fn sweep(&mut self) {
        let idle = Duration::from_millis(self.context.options.idle_ms);
        let now = Instant::now();
        let mut keys = Vec::new();
        for key in self.by_use.values() {
            let Some(live) = self.live.get(key) else { continue };
            if now.duration_since(live.used_at) < idle {
                break;
            }
            if live.pending.load(Ordering::Acquire) == 0 {
                keys.push(*key);
            }
        }
        for key in keys {
            self.leave(key);
        }
    }

    fn panicked(&mut self, key: Key, actor: ActorId, text: &str, reply: oneshot::Sender<Outcome>) {
        // The actor ends after this message. Later work is for its successor.
        if self.keys.get(&actor) == Some(&key) {
            self.leave(key);
        }
        let counters = &self.context.counters;
        counters.panics.add();
        let failure = if self.quarantine.panicked(key, text, Instant::now()) {
            counters.quarantined.set(self.quarantine.count());
            tracing::error!("instance {key} is quarantined: {text}");
            quarantined(key, text)
        } else {
            Failure::Unavailable {
                message: format!(
                    "instance {key} failed with a fault of ours and was read again; the outcome \
                     is unknown, repeat with the same request id: {text}"
                ),
            }
        };
        // The caller may be gone.
        let _gone = reply.send(Err(failure));
    }

    /// A child actor has ended: an instance that left, an instance that failed, or another child
    /// that failed.
    async fn ended(&mut self, actor: ActorId) {
        if let Some(child) = self.children.remove(&actor) {
            self.clear_slot(child);
            let pause = Duration::from_millis(self.context.options.child_restart_ms);
            self.myself.send_after(pause, move || SupervisorMsg::Revive(child));
            return;
        }
        let Some(key) = self.keys.remove(&actor) else { return };
        // An actor that ended by itself is handled like one that was told to leave.
        self.leave(key);
        let Some(live) = self.live.remove(&key) else { return };
        self.leaving -= 1;
        self.context.counters.live_instances.set(self.live.len());
        for work in live.held.unwrap_or_default() {
            self.deliver(key, work).await;
        }
        // If the instance is in memory by now, its work needs no further room.
        let mut turns = self.waiting.len();
        while turns > 0 && self.live.len() < self.context.options.live_instances_max {
            turns -= 1;
            let Some((key, work)) = self.waiting.pop_front() else { break };
            self.deliver(key, work).await;
        }
        self.make_room();
    }

    async fn spawn_child(&mut self, child: Child) -> Result<(), ActorProcessingErr> {
        let context = &self.context;
        let id = match child {
            Child::Due => self.fill(&context.due, DueActor).await?,
            Child::Offer => self.fill(&context.offer, OfferActor).await?,
            Child::Deploy => self.fill(&context.deploy, Deployer).await?,
            // Partition 0 decides versions and distributes them.
            Child::Distribute if context.partition != Partition(0) => return Ok(()),
            Child::Distribute => self.fill(&context.distribute, Distributor).await?,
            Child::Post => self.fill(&context.post, PostActor).await?,
            Child::Mail => self.fill(&context.mail, MailActor).await?,
            Child::Dispatch => self.fill(&context.dispatch, Dispatcher).await?,
        };
        self.children.insert(id, child);
        Ok(())
    }

    /// Starts a child actor, and puts its address into its slot.
    async fn fill<A: Actor<Arguments = Arc<Context>>>(
        &self,
        slot: &Slot<A::Msg>,
        child: A,
    ) -> Result<ActorId, ActorProcessingErr> {
        let (actor, _) =
            Actor::spawn_linked(None, child, self.context.clone(), self.myself.get_cell()).await?;
        slot.set(Some(actor.clone()));
        Ok(actor.get_id())
    }

    fn clear_slot(&self, child: Child) {
        match child {
            Child::Due => self.context.due.set(None),
            Child::Offer => self.context.offer.set(None),
            Child::Deploy => self.context.deploy.set(None),
            Child::Distribute => self.context.distribute.set(None),
            Child::Post => self.context.post.set(None),
            Child::Mail => self.context.mail.set(None),
            Child::Dispatch => self.context.dispatch.set(None),
        }
    }
}

fn quarantined(key: Key, verdict: &str) -> Failure {
    Failure::Quarantined {
        message: format!(
            "instance {key} failed several times with a fault of ours and runs no more until the \
             partition changes its leader; the others run on: {verdict}"
        ),
    }
}

fn answer(work: Work, failure: Failure) {
    let Work { reply, permit, .. } = work;
    drop(permit);
    // The caller may be gone.
    let _gone = reply.send(Err(failure));
}
