//! What all actors of one partition share, and types that several of their messages use.
//!
//! Locks here protect plain values for a moment and are never held across an await, but for `reserving`
//! and `homes`.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};

use engine::{
    Digest, Effect, Finished, FirstReply, Key, LocalId, Millis, Parent, Partition, Reply,
    RequestMade, Variables, View,
};
use ractor::{ActorRef, Message};
use tokio::sync::{Semaphore, broadcast, oneshot};
use uuid::Uuid;

use crate::admission::Permit;
use crate::admission::homes::{Homes, Newcomer};
use crate::cause::{Causes, SpanCause};
use crate::encoding;
use crate::failure;
use crate::figures::Counters;
use crate::mailbox::MailMsg;
use crate::messages::{
    DeployMsg, DispatchMsg, DistributeMsg, DueMsg, OfferMsg, PostMsg, SupervisorMsg,
};
use crate::options::Options;
use crate::payload;
use crate::ports::Ports;
use crate::request::{AnswerBody, Arrears, Failure};

/// The answer of an actor. Without a position it comes from a read. The caller gets it only after a
/// barrier has proved that this node still leads.
#[derive(Debug)]
pub(crate) struct Answered {
    pub(crate) position: Option<u64>,
    pub(crate) body: AnswerBody,
    pub(crate) account: Option<Box<Arrears>>,
}

impl Answered {
    pub(crate) fn new(position: Option<u64>, body: AnswerBody) -> Self {
        Self { position, body, account: None }
    }
}

pub(crate) type Outcome = Result<Answered, Failure>;

/// One piece of work for an instance actor. If the actor ends first, the channel closes and the
/// waiter sees that.
pub(crate) struct Work {
    pub(crate) task: Task,
    pub(crate) reply: oneshot::Sender<Outcome>,
    /// The permit of a caller's request. It is given back when the work is done.
    pub(crate) permit: Option<Permit>,
    pub(crate) cause: Option<SpanCause>,
}

impl Work {
    /// It has the cause of the work that makes it.
    pub(crate) fn new(task: Task, reply: oneshot::Sender<Outcome>, permit: Option<Permit>) -> Self {
        Self { task, reply, permit, cause: SpanCause::current() }
    }
}

/// The work that an instance actor can do.
pub(crate) enum Task {
    /// Start the instance. It exists already if an earlier attempt has proposed the start.
    Start { start: Box<Beginning>, is_proposed: bool },
    /// Run a command.
    Command {
        command: Box<engine::Command>,
        request: Option<(Uuid, Digest)>,
        view: View,
        ack_token: Option<String>,
        made: Option<RequestMade>,
    },
    /// Remove the finished instance.
    Remove(Finished),
    /// Find out what would follow, after this completion or after everything that is open.
    Ahead(Option<Box<engine::Tried>>),
    /// Lease a job and return what the worker needs to know.
    Lease {
        job: LocalId,
        wish: Arc<crate::request::JobWish>,
        /// Alive as long as somebody waits for the job.
        caller: std::sync::Weak<()>,
    },
}

/// A start for which neither an instance nor a first reply was found.
pub(crate) struct Beginning {
    pub(crate) definition: engine::DefinitionRef,
    pub(crate) business_key: Option<String>,
    pub(crate) initiator: Option<String>,
    pub(crate) variables: Variables,
    /// Digest of the caller's payload.
    pub(crate) digest: Digest,
    /// Request id, if no business key makes the start idempotent.
    pub(crate) request_id: Option<Uuid>,
    /// Where it starts, if not at the start event without a trigger.
    pub(crate) at: Option<String>,
    /// The instance that calls it. Then other instances may have the same business key.
    pub(crate) parent: Option<Parent>,
    /// Nodes of the calling instance that this one may return to.
    pub(crate) caller_path: Option<engine::CallerPath>,
    /// The root of its family, if another instance calls it.
    pub(crate) root_caller: Option<Key>,
    pub(crate) view: View,
    /// Number of all starts under the business key, this one included.
    pub(crate) generation: u32,
    /// The id that all attempts at this start share.
    pub(crate) proposal: Uuid,
    pub(crate) ack_token: Option<String>,
    pub(crate) made: Option<RequestMade>,
    pub(crate) newcomer: Newcomer,
}

impl Beginning {
    /// The command that starts the instance with this key.
    pub(crate) fn command(&self, key: Key) -> engine::StartInstance {
        engine::StartInstance {
            key,
            definition: self.definition.clone(),
            business_key: self.business_key.clone(),
            initiator: self.initiator.clone(),
            variables: self.variables.clone(),
            at: self.at.clone(),
            parent: self.parent,
            caller_path: self.caller_path.clone(),
            root_caller: self.root_caller,
            generation: self.generation,
        }
    }
}

/// Shared by all actors of a partition as long as this node leads it.
pub(crate) struct Context {
    pub(crate) partition: Partition,
    pub(crate) ports: Ports,
    pub(crate) options: Options,
    pub(crate) counters: Arc<Counters>,
    /// The highest sequence number that was given out.
    pub(crate) last_sequence: AtomicU64,
    /// Held by an import until the keys that it sets aside are in the log.
    pub(crate) reserving: tokio::sync::Mutex<()>,
    /// Permits for parked requests for jobs.
    pub(crate) polls: Arc<Semaphore>,
    pub(crate) supervisor: ActorRef<SupervisorMsg>,
    pub(crate) due: Slot<DueMsg>,
    pub(crate) offer: Slot<OfferMsg>,
    pub(crate) deploy: Slot<DeployMsg>,
    pub(crate) distribute: Slot<DistributeMsg>,
    pub(crate) post: Slot<PostMsg>,
    pub(crate) mail: Slot<MailMsg>,
    pub(crate) dispatch: Slot<DispatchMsg>,
    pub(crate) homes: Homes,
    pub(crate) parked: Parking,
    pub(crate) causes: Causes,
    /// Keys of parcels whose delivery was confirmed. Only a hint.
    pub(crate) arrived: broadcast::Sender<Key>,
}

impl Context {
    /// The partition's time. All its decisions use it.
    pub(crate) fn now(&self) -> Millis {
        self.ports.clock.now()
    }

    /// A key that no instance has had.
    pub(crate) fn new_key(&self) -> Result<Key, Failure> {
        let sequence = self.last_sequence.fetch_add(1, Ordering::AcqRel) + 1;
        if sequence > Key::SEQUENCE_MAX {
            let message = "the partition has used up its instance keys; start with another \
                           business key, or in a new cluster";
            return Err(Failure::Unavailable { message: message.to_owned() });
        }
        Ok(Key::instance_of(self.partition, sequence))
    }

    /// Sends work to an instance. If the partition has ended, the work is dropped, and its waiter
    /// sees that.
    pub(crate) fn deliver(&self, key: Key, work: Work) {
        let message = SupervisorMsg::Deliver { key, work: Box::new(work) };
        if self.supervisor.send_message(message).is_err() {
            tracing::debug!(partition = %self.partition, "work for {key} came after the end");
        }
    }

    /// Tells child actors what a step may have made possible. If a hint is lost, only time is lost.
    pub(crate) fn hint(&self, effects: Vec<Effect>) {
        for effect in effects {
            match effect {
                Effect::OfferJobs { job_type } => self.offer.send(OfferMsg::Offered { job_type }),
                Effect::Dispatch(lane, key) => self.dispatch.send(DispatchMsg::Calling(lane, key)),
                Effect::WakeAt { due } => self.due.send(DueMsg::WakeAt(due)),
                Effect::Post { instance, family } => {
                    self.post.send(PostMsg::Posted { instance, family });
                }
            }
        }
    }

    /// Sends an instance a command of the partition itself, and waits for the outcome.
    pub(crate) async fn command(
        &self,
        instance: Key,
        command: engine::Command,
        request_id: Option<Uuid>,
    ) -> Outcome {
        let request = request_id.map(|id| (id, payload::digest_of(instance, &command)));
        let (reply, answer) = oneshot::channel();
        let task = Task::Command {
            command: Box::new(command),
            request,
            view: View::None,
            ack_token: None,
            made: None,
        };
        self.deliver(instance, Work::new(task, reply, None));
        answer.await.unwrap_or_else(|_| Err(failure::lost()))
    }

    /// The first reply to this request, if it was carried out before.
    pub(crate) fn replayed(&self, id: Uuid, digest: Digest) -> Result<Option<Answered>, Failure> {
        self.replayed_or(id, digest, || None)
    }

    /// The same for a request that an earlier release may have stored with another digest.
    pub(crate) fn replayed_or(
        &self,
        id: Uuid,
        digest: Digest,
        earlier: impl FnOnce() -> Option<Digest>,
    ) -> Result<Option<Answered>, Failure> {
        let first = self.ports.store.request(id).map_err(failure::unreadable)?;
        first.map(|it| repeated(id, payload::either(it.digest, digest, earlier), &it)).transpose()
    }
}

/// The stored reply of a request, at the position where it was true. Fails if the command was
/// another one.
pub(crate) fn repeated(id: Uuid, digest: Digest, first: &FirstReply) -> Outcome {
    let reply = encoding::decode_reply(&first.reply)
        .map_err(|message| Failure::Quarantined { message: format!("request {id}: {message}") })?;
    if first.digest != digest {
        return Err(failure::request_conflict(id, Some(reply.standing.instance)));
    }
    Ok(replied(Some(first.index), reply))
}

/// Makes an answer of a reply.
pub(crate) fn replied(position: Option<u64>, reply: Reply) -> Answered {
    Answered::new(position, AnswerBody::Reply(Box::new(reply)))
}

/// The address of a child actor. It is empty while the child is restarted.
pub(crate) struct Slot<M>(Mutex<Option<ActorRef<M>>>);

impl<M> Default for Slot<M> {
    fn default() -> Self {
        Self(Mutex::new(None))
    }
}

impl<M: Message> Slot<M> {
    pub(crate) fn set(&self, actor: Option<ActorRef<M>>) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = actor;
    }

    /// Sends a message, or drops it if there is no actor. Hints may be lost, and a caller that
    /// waits for an answer sees the closed channel.
    pub(crate) fn send(&self, message: M) {
        let actor = self.0.lock().unwrap_or_else(PoisonError::into_inner).clone();
        if let Some(actor) = actor
            && actor.send_message(message).is_err()
        {
            tracing::debug!("a message came for a child actor that is ending");
        }
    }
}

/// Work, and the tries whose answers it has waited for. It waits for the last one.
pub(crate) struct Parked {
    pub(crate) work: Work,
    pub(crate) awaited: Vec<LocalId>,
}

/// The work that waits for pre-events, by instance and oldest first. It is not with the actor of the
/// instance, so that this takes other work meanwhile, and may leave memory.
pub(crate) struct Parking(Mutex<Option<HashMap<Key, Vec<Parked>>>>);

impl Parking {
    pub(crate) fn open() -> Self {
        Self(Mutex::new(Some(HashMap::new())))
    }

    /// Drops all work, now and later. Its waiters see that.
    pub(crate) fn close(&self) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }

    pub(crate) fn take(&self, instance: Key) -> Vec<Parked> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        all.as_mut().and_then(|all| all.remove(&instance)).unwrap_or_default()
    }

    pub(crate) fn put(&self, instance: Key, parked: Vec<Parked>) {
        if !parked.is_empty()
            && let Some(all) = &mut *self.0.lock().unwrap_or_else(PoisonError::into_inner)
        {
            all.insert(instance, parked);
        }
    }
}

impl Task {
    /// Who has asked for it, if the trace shall say so.
    pub(crate) fn made(&self) -> Option<&RequestMade> {
        match self {
            Self::Start { start, .. } => start.made.as_ref(),
            Self::Command { made, .. } => made.as_ref(),
            Self::Lease { .. } | Self::Ahead(_) | Self::Remove(_) => None,
        }
    }
}
