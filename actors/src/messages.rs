//! What the actors of a partition tell each other. The messages to the mailbox are in its own module.

use std::collections::{BTreeSet, VecDeque};
use std::sync::{Arc, Weak};

use engine::{DispatchLane, Key, Millis};
use ractor::{ActorId, MessagingErr};
use tokio::sync::{OwnedSemaphorePermit, oneshot};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::admission::Permit;
use crate::context::{Outcome, Work};
use crate::ports::{Due, Shared};
use crate::request::{DirectoryAsk, Install, LeasedJob};

/// To the supervisor.
pub(crate) enum SupervisorMsg {
    /// Work for an instance.
    Deliver { key: Key, work: Box<Work> },
    /// Work for a new instance, which gets its key now.
    Start { work: Box<Work> },
    /// An instance actor panicked and is ending. Its caller has no answer yet.
    Panicked { key: Key, actor: ActorId, text: String, reply: oneshot::Sender<Outcome> },
    /// An instance is over, so its actor can make room for another.
    Over(Key),
    /// Look for idle instances.
    Sweep,
    /// Restart a child actor.
    Revive(Child),
}

/// The child actors of a partition that are not instances.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Child {
    Due,
    Offer,
    Deploy,
    Distribute,
    Post,
    Mail,
    Dispatch,
}

/// Why files are checked.
#[derive(PartialEq)]
pub(crate) enum Purpose {
    DryRun,
    Deployment,
    /// The store decides whether they are deployed, and notes that in the publication.
    Publication(Box<crate::request::Publishing>),
}

/// To the actor that deploys.
pub(crate) enum DeployMsg {
    /// Check files and store the new ones, unless this is a dry run.
    Deploy {
        resources: Vec<(String, Vec<u8>)>,
        purpose: Purpose,
        reply: oneshot::Sender<Outcome>,
        permit: Option<Permit>,
    },
    /// Deploy the files of an import.
    Import {
        asked: crate::request::import::FilesAsk,
        reply: oneshot::Sender<Outcome>,
        permit: Option<Permit>,
    },
    /// Switch a process off or on.
    Switch {
        definition: String,
        off: bool,
        reply: oneshot::Sender<Outcome>,
        permit: Option<Permit>,
    },
    /// Change the directory.
    Directory { asked: DirectoryAsk, reply: oneshot::Sender<Outcome>, permit: Option<Permit> },
    /// Store a decision of partition 0.
    Install { install: Install, reply: oneshot::Sender<Outcome>, permit: Option<Permit> },
}

/// To the actor that sends the decisions of partition 0 to the others.
pub(crate) enum DistributeMsg {
    /// Look for something to send.
    Wake,
    /// Answer when every partition has these.
    Await { shared: BTreeSet<Shared>, reply: oneshot::Sender<()> },
}

/// To the outbox.
pub(crate) enum PostMsg {
    /// An instance has parcels. Only a hint.
    Posted { instance: Key, family: Key },
    /// Look for parcels without a hint.
    Tick,
    /// The deliveries of an instance have ended: it has no parcels left, or one failed.
    Settled { instance: Key, family: Key, done: bool },
}

/// To the dispatcher.
pub(crate) enum DispatchMsg {
    /// A dispatch can be called. Only a hint.
    Calling(DispatchLane, Key),
    /// Look for dispatches without a hint.
    Tick,
}

/// To the actor that wakes what is due.
pub(crate) enum DueMsg {
    /// Something will be due at this time. Only a hint.
    WakeAt(Millis),
    /// The planned sleep has ended.
    Wake,
    /// An instance has answered, or not in time.
    Settled { due: Due, fired: bool },
}

/// To the actor that leases jobs.
pub(crate) enum OfferMsg {
    /// Jobs of a type can be leased. Only a hint.
    Offered { job_type: Arc<str> },
    /// A worker asks for jobs.
    Park { job_type: Arc<str>, poll: Box<Poll> },
    /// The caller of a parked request is gone.
    Gone { job_type: Arc<str>, id: u64 },
    /// A parked request has waited long enough.
    Expire { job_type: Arc<str>, id: u64 },
    /// A scan has ended, and these requests have no job yet. `cursor` is the place where it stopped
    /// early.
    Scanned {
        job_type: Arc<str>,
        left: VecDeque<Box<Poll>>,
        cursor: Option<crate::ports::JobOffer>,
    },
    /// Look for jobs without a hint.
    Tick,
    /// The same, and say when no scan runs any more.
    Look(oneshot::Sender<()>),
}

/// A parked request.
pub(crate) struct Poll {
    pub(crate) id: u64,
    pub(crate) wish: Arc<crate::request::JobWish>,
    pub(crate) jobs_max: usize,
    pub(crate) until: Instant,
    pub(crate) reply: oneshot::Sender<Outcome>,
    /// Alive as long as the caller waits.
    pub(crate) caller: Weak<()>,
    pub(crate) jobs: Vec<LeasedJob>,
    pub(crate) bytes: usize,
    pub(crate) position: u64,
    /// True once a scan has looked for jobs for it.
    pub(crate) scanned: bool,
    /// True if a lease may have been written that is not among its jobs.
    pub(crate) is_unsure: bool,
    pub(crate) timer: Option<JoinHandle<Result<(), MessagingErr<OfferMsg>>>>,
    pub(crate) _place: OwnedSemaphorePermit,
}
