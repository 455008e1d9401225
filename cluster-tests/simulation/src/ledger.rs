//! What the clients and the endpoint asked, heard and saw. It is plain data: `check.rs` judges it.

use std::collections::BTreeMap;

use actors::request::Start;
use bpmn::ElementIndex;
use engine::{Key, Warning};
use uuid::Uuid;

#[derive(Default)]
pub(crate) struct Ledger {
    /// Number of the starts that were sent, without their repeats.
    pub(crate) starts: u64,
    /// Each acknowledged start or repeat, with the instance that its answer named.
    pub(crate) answered: Vec<(Start, Key)>,
    /// The purchases whose start was acknowledged.
    pub(crate) purchases: Vec<Purchase>,
    pub(crate) operations: Vec<Operation>,
    /// What reads showed: instance, revision and the nodes that waited.
    pub(crate) seen: Vec<(Key, u64, Vec<ElementIndex>)>,
    /// The highest version of each instance that any client has heard of.
    versions: BTreeMap<Key, u64>,
    pub(crate) calls: Vec<Call>,
    pub(crate) warnings: Vec<Warned>,
}

/// A request that the endpoint got, or a job that a worker has paid for.
pub(crate) struct Call {
    /// Its dispatch or job.
    pub(crate) origin: Key,
    pub(crate) is_job: bool,
    /// Its idempotency key.
    pub(crate) key: Uuid,
    pub(crate) body: String,
    /// True if the cluster was restored since, from a backup that does not know of it.
    pub(crate) is_forgotten: bool,
}

/// A warning in the reply to a request.
pub(crate) struct Warned {
    pub(crate) instance: Key,
    pub(crate) request: Uuid,
    pub(crate) warning: Warning,
}

impl Ledger {
    /// The places of the purchases whose end no client has seen.
    pub(crate) fn open(&self) -> Vec<usize> {
        let purchases = self.purchases.iter().enumerate();
        purchases.filter(|(_, it)| !it.is_finished).map(|(at, _)| at).collect()
    }

    /// Forgets how far the instances have come, because a restore has set them back.
    pub(crate) fn rewind(&mut self) {
        self.purchases.iter_mut().for_each(|it| it.is_finished = false);
        self.versions.clear();
        self.seen.clear();
    }

    pub(crate) fn known(&self, instance: Key) -> u64 {
        self.versions.get(&instance).copied().unwrap_or(0)
    }

    pub(crate) fn hear(&mut self, instance: Key, version: u64) {
        self.versions.insert(instance, version.max(self.known(instance)));
    }
}

/// An instance that a client has started.
#[derive(Clone)]
pub(crate) struct Purchase {
    /// The correlation key of its messages.
    pub(crate) name: String,
    pub(crate) instance: Key,
    /// Whether its payment was sent, and what became of that.
    pub(crate) payment: Option<Outcome>,
    /// True once a client has seen its end.
    pub(crate) is_finished: bool,
}

/// A command to an instance. Its facts carry a mark that no other command has.
pub(crate) struct Operation {
    pub(crate) kind: Kind,
    pub(crate) instance: Key,
    pub(crate) mark: String,
    /// The version of the instance that was known before the command was first sent.
    pub(crate) after: u64,
    pub(crate) outcome: Outcome,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Outcome {
    /// It may have happened or not, also later.
    Unknown,
    /// It was refused for good.
    Refused,
    /// It was acknowledged with this version of its instance. A message has none.
    Done(u64),
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Start,
    Decision,
    Vote,
    Return,
    Reroute,
    Comment,
    Job,
    Message,
    Read,
    Repeat,
}

impl Kind {
    pub(crate) const ALL: [Self; 10] = [
        Self::Start,
        Self::Decision,
        Self::Vote,
        Self::Return,
        Self::Reroute,
        Self::Comment,
        Self::Job,
        Self::Message,
        Self::Read,
        Self::Repeat,
    ];

    /// The name under which its acknowledged operations are counted.
    pub(crate) fn counted_as(self) -> String {
        format!("acknowledged: {self:?}").to_lowercase()
    }
}
