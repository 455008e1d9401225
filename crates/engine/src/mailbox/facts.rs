//! The stored data of a mailbox, and the facts that change it. New variants are added at the end.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::command::Variables;
use crate::key::{Key, Millis};
use crate::record::{Digest, Request};

/// The name and key that a message and its subscriptions have in common.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Address {
    /// Name of the message.
    pub name: Arc<str>,
    /// Correlation key.
    pub key: Arc<str>,
}

/// A subscription that waits at an address.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Waiting {
    /// Its number among everything that ever came to the partition. A smaller number is older.
    pub number: u64,
    /// The subscription: an activity of the instance that waits.
    pub subscription: Key,
    /// Key of the instance's definition.
    pub definition: Arc<str>,
    /// The message that is being delivered to it.
    pub busy: Option<u64>,
}

/// A kept message, without its variables.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mail {
    /// Its number among everything that ever came to the partition.
    pub number: u64,
    /// The publisher's id. While this message is kept, another one with the same id is refused.
    pub message_id: Option<String>,
    /// End of its time to live. None after that, or if it never had one.
    pub deadline: Option<Millis>,
    /// Set if a caller waits to hear who took it. Then only one receiver gets it.
    pub asker: Option<Asker>,
    /// Definitions that have already had it.
    pub taken: BTreeSet<Arc<str>>,
    /// Running deliveries, by definition.
    pub open: BTreeMap<Arc<str>, Addressee>,
}

/// A caller that waits to hear who took a message.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct Asker {
    /// Its request id.
    pub request: Uuid,
    /// Digest of its request.
    pub digest: Digest,
}

/// The receiver of a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Addressee {
    /// A subscription of an instance.
    Subscription(Key),
    /// A new instance.
    Start {
        /// Version of the definition.
        version: u32,
        /// Id of the start event.
        element: String,
    },
}

/// A signal that this partition still has to deliver to its instances.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SignalRow {
    /// Its number among everything that ever came to the partition.
    pub number: u64,
    /// Id of the signal. It is the same on every partition.
    pub id: Uuid,
    /// Name.
    pub name: Arc<str>,
    /// Its variables.
    pub variables: Variables,
    /// When it came. Subscriptions that open later do not get it.
    pub at: Millis,
    /// The instance that threw it. It already has the signal.
    pub thrower: Option<Key>,
}

/// The next firings of the timer start events of a definition's newest version. Partition 0 only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduleRow {
    /// Definition key.
    pub definition: Arc<str>,
    /// The version.
    pub version: u32,
    /// Its timers that will still fire.
    pub timers: Vec<StartTimer>,
}

/// A timer start event that will still fire.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct StartTimer {
    /// Id of the start event.
    pub element: String,
    /// When it fires.
    pub due: Millis,
    /// Number of firings after this one. None means without end.
    pub repeats_left: Option<u32>,
    /// See [`crate::TimerArmed::every`].
    pub every: Option<String>,
}

/// An event that starts instances of a definition, as it is stored with the definition.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum StartRow {
    /// A message of this name.
    Message {
        /// Id of the start event.
        element: String,
        /// Name of the message.
        name: String,
    },
    /// A signal of this name.
    Signal {
        /// Id of the start event.
        element: String,
        /// Name of the signal.
        name: String,
    },
    /// A time.
    Timer {
        /// Id of the start event.
        element: String,
    },
}

/// A change in the mailbox of a partition.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum MailFact {
    /// A subscription waits, is busy, or is free again.
    Waits {
        /// The address.
        at: Address,
        /// The subscription.
        waiting: Waiting,
    },
    /// A subscription no longer waits.
    WaitEnded {
        /// The address.
        at: Address,
        /// Its number.
        number: u64,
    },
    /// A message is kept.
    Kept {
        /// The address.
        at: Address,
        /// The message.
        mail: Mail,
        /// Its variables.
        variables: Variables,
    },
    /// A message changed: a delivery began, succeeded or was refused, or its time to live ended.
    Changed {
        /// The address.
        at: Address,
        /// The message.
        mail: Mail,
    },
    /// A message is no longer kept.
    Dropped {
        /// The address.
        at: Address,
        /// Its number.
        number: u64,
    },
    /// A signal came.
    SignalCame(SignalRow),
    /// A signal was delivered to every instance that waited for it.
    SignalDone {
        /// Its number.
        number: u64,
    },
    /// The timer start events of a definition were set, or one has fired.
    Scheduled(ScheduleRow),
}

/// Facts of a mailbox. They are only written if the mailbox has not changed since they were
/// decided.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct MailboxBatch {
    /// Revision of the mailbox that they were decided on.
    pub base_revision: u64,
    /// Time of the decision, from the leader.
    pub now: Millis,
    /// The last number that was given out, including these facts.
    pub last_number: u64,
    /// The facts, in order.
    pub facts: Vec<MailFact>,
    /// Requests that they answer. They are stored so that a repeat gets the first reply.
    pub requests: Vec<Request>,
}
