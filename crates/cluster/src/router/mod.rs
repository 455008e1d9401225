//! Brings a request to its partition, to the leader of that partition, and its answer back.
//!
//! Every node accepts every request, and sends it to the leader that it knows. A node that no
//! longer leads says so, and the request goes to the next one until its time is over. A leader that
//! is paused or cut off does not answer; then the request goes on as soon as another node leads. A
//! request that may have been carried out is repeated only if it has an idempotency key.

mod changes;
pub mod cut;
mod created;
mod feed;
mod grow;
mod holders;
mod jobs;
mod lend;
mod lead;
mod members;
mod follow_roster;
mod pause;
mod read;
pub mod sameness;
mod serve;
mod status;
mod storage;

pub use changes::Looks;
pub use created::{CreatedLayouts, CreatedTenants};
pub use cut::{LogCut, Source, cut, cut_of_logs, unavailable};
pub use follow_roster::{CreatedAreDone, follow_roster};
pub use holders::Entries;
pub use lead::LeadAsk;
pub use lend::{Content, View};
pub use pause::{BackupAsk, Pause};

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, OnceLock, Weak};
use std::time::Duration;

use actors::request::{
    Answer, AnswerBody, Ask, DirectoryAsk, Failure, Install, MailAsk, Start, home_of,
};
use actors::{SpanCause, partition_of};
use engine::Partition;
use futures::future::{BoxFuture, try_join_all};
use opentelemetry::trace::SpanKind;
use raft_store::NodeId;
use serde::Serialize;
use serde::de::DeserializeOwned;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use crate::config::Config;
use crate::disk::Disk;
use crate::node_reports::Accounts;
use crate::peer::{CallError, Greeter, Kind, Links};
use crate::raft::{Group, Groups, KnownLeader, Memory};
use crate::spans::Span;
use reads::queries::Reads;
use reads::request::rejected;
use reads::tagged;

/// Pause before a request looks for a leader again, if no change wakes it earlier.
const LOOK_AGAIN: Duration = Duration::from_millis(50);
/// How long an old leader may still answer once a new one is known. If it handed over on purpose,
/// it answers at once.
const LAST_ANSWER: Duration = Duration::from_millis(100);
/// Sends requests to the nodes that serve them.
pub struct Router {
    pub config: Arc<Config>,
    pub groups: Arc<Groups>,
    pub links: Arc<Links>,
    pub accounts: Arc<Accounts>,
    pub disk: Arc<Disk>,
    pub reads: Arc<Reads>,
    /// Ends parked requests for jobs with an empty answer.
    pub draining: CancellationToken,
    /// Those of all tenants, to try out a new node. Only the router of the server itself has them.
    pub greeters: OnceLock<Vec<Greeter>>,
    /// The routers of the other tenants. Only the router of the server itself has them.
    pub tenants: OnceLock<Vec<Weak<Self>>>,
    /// The router of the server itself. Only those of the other tenants have it.
    pub server: OnceLock<Weak<Self>>,
    /// Only the router of the server itself has it.
    pub created_are_done: OnceLock<CreatedAreDone>,
    /// Only the router of the server itself has it.
    pub created_layouts: OnceLock<CreatedLayouts>,
    pub pause: Arc<Pause>,
    loans: Arc<lend::Loans>,
    turn: AtomicUsize,
    lookout: changes::Lookout,
}

/// The result of one attempt at a leader.
enum Attempt<T> {
    /// The final result, good or bad.
    Done(Result<T, Failure>),
    /// Nothing was done. Another node may lead.
    ElseWhere(Option<NodeId>),
    /// The request may have been carried out.
    Unknown(String),
}

/// True for a change of the directory that takes many megabytes.
fn is_bulky(ask: &Ask) -> bool {
    const PEOPLE_MIN: usize = 10_000;
    matches!(ask, Ask::Directory(DirectoryAsk::Edit(it) | DirectoryAsk::EditAt { edit: it, .. }) if it.people.len() >= PEOPLE_MIN)
        || matches!(ask, Ask::Install(Install::Directory(it)) if it.people.len() >= PEOPLE_MIN)
}

/// True if a repeat can't carry out the request twice.
fn is_idempotent(ask: &Ask) -> bool {
    match ask {
        Ask::Start(start) | Ask::StartAt(_, start) => {
            start.business_key.is_some() || start.request_id.is_some()
        }
        Ask::Command { request_id, .. } => request_id.is_some(),
        Ask::Install(_) | Ask::Deploy { .. } | Ask::Directory(_) | Ask::CorrelateTo(_) => true,
        Ask::Mail(MailAsk::Publish(publish)) => publish.request_id.is_some(),
        Ask::Mail(
            MailAsk::Correlate(_)
            | MailAsk::Subscribe { .. }
            | MailAsk::Unsubscribe { .. }
            | MailAsk::Answered { .. }
            | MailAsk::Arrive(..)
            | MailAsk::Signal { .. },
        ) => true,
        Ask::Growth(_) | Ask::Ahead { .. } | Ask::Remove(_) | Ask::Order(..) | Ask::Access(_) => {
            true
        }
        Ask::Kept(_) | Ask::PublishDraft(..) | Ask::Switch { .. } | Ask::Import(_) => true,
        // A repeat only leaves a gap.
        Ask::Number(_) => true,
        Ask::ActivateJobs { .. } => false,
    }
}

impl Router {
    pub fn new(
        config: Arc<Config>,
        groups: Arc<Groups>,
        links: Arc<Links>,
        disk: Arc<Disk>,
        memory: Arc<Memory>,
    ) -> Self {
        let accounts =
            Arc::new(Accounts::new(groups.clone(), links.clone(), memory, disk.clone(), &config));
        Self {
            config,
            reads: Arc::new(Reads::new(accounts.clock.clone())),
            accounts,
            groups,
            links,
            disk,
            draining: CancellationToken::new(),
            greeters: OnceLock::new(),
            tenants: OnceLock::new(),
            server: OnceLock::new(),
            created_are_done: OnceLock::new(),
            created_layouts: OnceLock::new(),
            pause: Arc::default(),
            loans: Arc::default(),
            turn: AtomicUsize::new(0),
            lookout: changes::Lookout::new(),
        }
    }

    /// Number of the partitions that take instances, as far as this node has heard.
    pub fn partitions(&self) -> u16 {
        self.groups.layout().partitions()
    }

    /// False for a new tenant, which has nothing to lose until all nodes have it.
    fn is_founded(&self) -> bool {
        self.groups.replicas().iter().any(|group| group.applied_index() > 0)
            || self.links.members.others_have(&self.config.source.tenant)
    }

    /// The other tenants for which an order of this one's operator holds.
    fn founded_tenants(&self) -> Vec<Arc<Self>> {
        self.tenants
            .get()
            .into_iter()
            .flatten()
            .filter_map(Weak::upgrade)
            .filter(|it| it.is_founded())
            .collect()
    }

    /// A reason, with the name of this tenant.
    fn in_tenant(&self, why: &str) -> String {
        format!("in the tenant `{}`, {why}", self.config.source.tenant)
    }

    /// Carries out a request of a client.
    pub async fn ask(self: &Arc<Self>, ask: Ask) -> Result<(Partition, Answer), Failure> {
        let ask = match ask {
            Ask::Start(start) => return self.start(start).await,
            other => other,
        };
        let founded = self.config.cluster.partitions;
        let partition = match &ask {
            Ask::Command { instance, .. } | Ask::Ahead { instance, .. } => instance.partition(),
            Ask::Deploy { .. } | Ask::Order(..) | Ask::Access(_) | Ask::Directory(_) => {
                Partition(0)
            }
            Ask::Kept(_) | Ask::PublishDraft(..) | Ask::Switch { .. } | Ask::Number(_) => {
                Partition(0)
            }
            Ask::Install(_) | Ask::Growth(_) | Ask::Start(_) | Ask::StartAt(..) => {
                return Err(Failure::Invalid {
                    message: "only partition 0 installs what it decided".into(),
                });
            }
            Ask::ActivateJobs(wish) => return self.activate_jobs(wish).await,
            Ask::Import(asked) => asked.partition(),
            Ask::Remove(finished) => finished.instance.partition(),
            Ask::CorrelateTo(asked) => asked.instance.partition(),
            Ask::Mail(MailAsk::Publish(publish)) => home_of(&publish.at, founded),
            Ask::Mail(MailAsk::Correlate(asked)) => home_of(&asked.at, founded),
            Ask::Mail(MailAsk::Subscribe { .. } | MailAsk::Unsubscribe { .. }) => {
                return Err(Failure::Invalid {
                    message: "only instances subscribe to messages".into(),
                });
            }
            Ask::Mail(MailAsk::Answered { id, .. }) => partition_of("", &id.to_string(), founded),
            Ask::Mail(MailAsk::Arrive(partition, _)) => *partition,
            Ask::Mail(MailAsk::Signal { id, .. }) => {
                return Box::pin(self.broadcast(*id, ask)).await;
            }
        };
        Ok((partition, self.ask_partition(partition, ask).await?))
    }

    /// Sends a signal to every partition. Returns the answer of partition 0 once all have it.
    ///
    /// Partition 0 remembers how many there were at the first attempt. To later ones a repeat would be news.
    async fn broadcast(&self, id: Uuid, ask: Ask) -> Result<(Partition, Answer), Failure> {
        let now = self.newest_layout().await?.partitions().to_be_bytes();
        let id = Uuid::new_v5(&id, b"partitions");
        let note = Ask::Mail(MailAsk::Answered { id, digest: id, reply: Some(now.into()) });
        let AnswerBody::Answered(first) = self.ask_partition(Partition(0), note).await?.body else {
            return Err(unavailable("partition 0 has not noted the signal"));
        };
        let count = u16::from_be_bytes(first.and_then(|it| it.try_into().ok()).unwrap_or(now));
        let all = (0..count).map(Partition);
        let answers = try_join_all(all.map(|it| self.ask_partition(it, ask.clone()))).await?;
        Ok((Partition(0), answers.into_iter().next().expect("there is a partition 0")))
    }

    /// Brings a start to the first home of its name, and from there to each later one that it is sent to.
    async fn start(&self, mut start: Start) -> Result<(Partition, Answer), Failure> {
        if !self.config.engine.enforce_starters {
            start.groups = None;
        }
        // A start that goes on after a weak block has its instance already.
        let token = start.ack_token.as_deref().filter(|_| start.business_key.is_none());
        let warned = token.and_then(engine::instance_of_token).map(|it| it.partition());
        let home = warned.or_else(|| start.home(self.config.cluster.partitions));
        let (mut partition, mut ask) =
            (home.unwrap_or_else(|| self.any_partition()), Ask::Start(start));
        let until = Instant::now() + self.config.request_timeout();
        loop {
            let answer = self.ask_until(partition, &ask, until).await?;
            (partition, ask) = match (&answer.body, ask) {
                (
                    AnswerBody::NextHome { partition, home },
                    Ask::Start(start) | Ask::StartAt(_, start),
                ) => (*partition, Ask::StartAt(*home, start)),
                _ => return Ok((partition, answer)),
            };
        }
    }

    /// The partition for a start without a name. One that this node leads is preferred.
    fn any_partition(&self) -> Partition {
        let (turn, count) =
            (self.turn.fetch_add(1, Ordering::Relaxed), usize::from(self.partitions()));
        let mut all = (0..count).map(|step| Partition(((turn + step) % count) as u16));
        let here = all.find(|it| self.groups.led(*it).is_some());
        here.unwrap_or(Partition((turn % count) as u16))
    }

    /// Fails if there is no such partition. It may be so new that this node has to ask.
    async fn check_partition(&self, partition: Partition) -> Result<(), Failure> {
        if partition.0 < self.groups.layout().planned()
            || partition.0 < Box::pin(self.newest_layout()).await?.planned()
        {
            return Ok(());
        }
        Err(Failure::NotFound {
            code: "INSTANCE_NOT_FOUND".into(),
            message: format!(
                "the key or position is not of this cluster: there is no partition {partition}"
            ),
        })
    }

    /// The replica of a partition on this node. Without one, the refusal names the leader.
    fn replica(&self, partition: Partition) -> Result<Arc<Group>, Failure> {
        let elsewhere =
            || Failure::NotLeader { leader: self.groups.told(partition).map(|it| it.0) };
        self.groups.replica(partition).ok_or_else(elsewhere)
    }

    /// Carries out a request at the leader of a partition.
    pub async fn ask_partition(&self, partition: Partition, ask: Ask) -> Result<Answer, Failure> {
        let left = self.config.request_timeout();
        if !is_bulky(&ask) || self.groups.led(partition).is_none() {
            return self.ask_until(partition, &ask, Instant::now() + left).await;
        }
        // A copy for a second attempt would double its memory. The caller can send it again.
        let reason = match attempt_here(left, Box::pin(self.ask_here(partition, ask))).await {
            Attempt::Done(outcome) => return outcome,
            Attempt::ElseWhere(_) => "the leader has changed".to_owned(),
            Attempt::Unknown(reason) => reason,
        };
        Err(Failure::Unavailable { message: timed_out(partition, Some(reason)) })
    }

    async fn ask_until(
        &self,
        partition: Partition,
        ask: &Ask,
        until: Instant,
    ) -> Result<Answer, Failure> {
        let attempt = |leader, left| {
            self.at(partition, leader, left, (Kind::Ask, ask), move || {
                self.ask_here(partition, ask.clone())
            })
        };
        self.check_partition(partition).await?;
        self.at_leader(partition, until, is_idempotent(ask), attempt).await
    }

    /// Tries one leader after another until one answers or the time is over.
    async fn at_leader<T, F>(
        &self,
        partition: Partition,
        until: Instant,
        may_repeat: bool,
        attempt: impl Fn(NodeId, Duration) -> F,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Attempt<T>>,
    {
        let mut hint = None;
        let mut unknown: Option<String> = None;
        loop {
            let known = self.groups.known(partition);
            let mut changes = known.changes();
            let left = until.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return Err(Failure::Unavailable { message: timed_out(partition, unknown) });
            }
            // During a handover two nodes name each other. So a second hint is not followed at once.
            let takes_hint = hint.is_none();
            let target = hint.take().or_else(|| known.get()).or_else(|| self.any_holder(partition));
            let tried = match target {
                Some(leader) if may_repeat => {
                    while_leading(&known, leader, attempt(leader, left)).await
                }
                Some(leader) => attempt(leader, left).await,
                None => Attempt::ElseWhere(None),
            };
            self.groups.suppose(
                partition,
                match &tried {
                    Attempt::Done(_) => target,
                    Attempt::ElseWhere(other) => *other,
                    Attempt::Unknown(_) => None,
                },
            );
            match tried {
                // That refusal would say that nothing was done.
                Attempt::Done(Err(Failure::Overloaded { .. })) if unknown.is_some() => {
                    return Err(Failure::Unavailable { message: timed_out(partition, unknown) });
                }
                Attempt::Done(outcome) => return outcome,
                Attempt::ElseWhere(other) => {
                    hint = other.filter(|other| takes_hint && Some(*other) != target)
                }
                Attempt::Unknown(reason) if may_repeat => unknown = Some(reason),
                Attempt::Unknown(reason) => {
                    let message =
                        format!("{reason}; the outcome is unknown, look before you repeat");
                    return Err(Failure::Unavailable { message });
                }
            }
            if hint.is_none() {
                let again = (Instant::now() + LOOK_AGAIN).min(until);
                // The next round looks for a leader, whether there was a change or not.
                let _ = tokio::time::timeout_at(again, changes.changed()).await;
            }
        }
    }

    /// Tries one leader: this node carries the request out as `here`, another one gets `call`.
    fn at<
        's,
        T: DeserializeOwned + Send + 's,
        F: Future<Output = Result<T, Failure>> + Send + 's,
    >(
        &'s self,
        partition: Partition,
        leader: NodeId,
        left: Duration,
        call: (Kind, &impl Serialize),
        here: impl FnOnce() -> F,
    ) -> BoxFuture<'s, Attempt<T>> {
        if leader == self.config.node.id {
            return Box::pin(attempt_here(left, here()));
        }
        let (kind, payload) = (call.0, tagged::encode(call.1).into());
        Box::pin(async move {
            answered(self.forward(leader, kind, partition, payload, left).await, |it| {
                tagged::decode(it)
            })
        })
    }

    /// Carries out a request if this node leads the partition.
    pub(crate) async fn ask_here(&self, partition: Partition, ask: Ask) -> Result<Answer, Failure> {
        let group = self.replica(partition)?;
        if self.disk.is_full() {
            let message = format!(
                "node {} has less than {} bytes free on its data disk and takes no writes; make room",
                self.config.node.id,
                self.disk.free_bytes_min()
            );
            return Err(rejected("DISK_FULL", message, true));
        }
        if let Ask::ActivateJobs(wish) = &ask {
            self.reads.workers.note(&wish.job_type);
        }
        match group.actors() {
            Some(actors) => actors.ask(ask).await,
            None => Err(Failure::NotLeader { leader: group.leader() }),
        }
    }

    async fn forward<T>(
        &self,
        to: NodeId,
        kind: Kind,
        partition: Partition,
        payload: bytes::Bytes,
        left: Duration,
    ) -> Result<bytes::Bytes, Attempt<T>> {
        let link = self.links.get(to).ok_or(Attempt::ElseWhere(None))?;
        let span = Span::child("forward", SpanKind::Client);
        let call = link.request(kind, partition.0, payload, left);
        let answer = SpanCause::within(span.as_ref().and_then(Span::cause), call).await;
        if let Some(mut span) = span {
            span.set("quorate.partition", i64::from(partition.0));
            span.set("quorate.leader", to.cast_signed());
            if answer.is_err() {
                span.fail();
            }
        }
        answer.map_err(|error| match error {
            CallError::Unreachable { .. } | CallError::Refused { .. } => Attempt::ElseWhere(None),
            CallError::Lost { .. } => Attempt::Unknown(error.to_string()),
        })
    }
}

/// An attempt at this node.
async fn attempt_here<T>(
    left: Duration,
    work: impl Future<Output = Result<T, Failure>>,
) -> Attempt<T> {
    match tokio::time::timeout(left, work).await {
        Ok(outcome) => outcome_of(outcome),
        Err(_) => Attempt::Unknown("no answer in time".into()),
    }
}

/// What has come of an attempt at another node.
fn answered<T>(
    forwarded: Result<bytes::Bytes, Attempt<T>>,
    decode: impl FnOnce(&[u8]) -> Result<Result<T, Failure>, String>,
) -> Attempt<T> {
    match forwarded.map(|bytes| decode(&bytes)) {
        Ok(Ok(outcome)) => outcome_of(outcome),
        Ok(Err(why)) => Attempt::Unknown(format!("PEER_PROTOCOL: {why}")),
        Err(attempt) => attempt,
    }
}

/// Runs an attempt at a leader. It is given up once another node leads.
async fn while_leading<T>(
    known: &KnownLeader,
    leader: NodeId,
    attempt: impl Future<Output = Attempt<T>>,
) -> Attempt<T> {
    let succeeded = async {
        known.succeeded(leader).await;
        tokio::time::sleep(LAST_ANSWER).await;
    };
    tokio::select! {
        biased;
        tried = attempt => tried,
        () = succeeded => Attempt::Unknown(format!("node {leader} leads no more and did not answer")),
    }
}

fn outcome_of<T>(outcome: Result<T, Failure>) -> Attempt<T> {
    match outcome {
        Err(Failure::NotLeader { leader }) => Attempt::ElseWhere(leader),
        Err(Failure::Unavailable { message }) => Attempt::Unknown(message),
        done => Attempt::Done(done),
    }
}

fn timed_out(partition: Partition, unknown: Option<String>) -> String {
    match unknown {
        Some(reason) => {
            format!("{reason}; the outcome is unknown, repeat with the same request id")
        }
        None => {
            format!("partition {partition} has no leader that can be reached; nothing was done")
        }
    }
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::*;

    #[test]
    fn a_business_key_always_leads_to_the_same_partition() {
        // If any of these changes, existing clusters lose "exactly one instance per key".
        let places: Vec<u16> = ["a", "b", "order-1", "order-2", "报销-7"]
            .map(|key| partition_of("expense", key, 4).0)
            .to_vec();
        assert_eq!(places, [2, 1, 0, 1, 0]);
        assert_ne!(
            (0..64).map(|n| partition_of("a", &n.to_string(), 64).0).collect::<Vec<_>>(),
            (0..64).map(|n| partition_of("b", &n.to_string(), 64).0).collect::<Vec<_>>(),
            "the definition is part of the key"
        );
    }

    #[test]
    fn business_keys_are_spread_evenly() {
        let mut counts = [0_u32; 4];
        for number in 0..4_000 {
            counts[usize::from(partition_of("expense", &number.to_string(), 4).0)] += 1;
        }
        assert!(counts.iter().all(|count| (900..1_100).contains(count)), "{counts:?}");
    }

    #[test]
    fn only_what_carries_a_key_is_repeated() {
        let start = |business_key: Option<&str>, request_id| {
            Ask::Start(actors::request::Start {
                groups: None,
                definition: "expense".into(),
                version: None,
                business_key: business_key.map(str::to_owned),
                initiator: None,
                variables: engine::Variables::new(),
                request_id,
                at: None,
                view: engine::View::Full,
                ack_token: None,
                made: None,
                is_repeat: false,
            })
        };
        assert!(!is_idempotent(&start(None, None)));
        assert!(is_idempotent(&start(Some("a"), None)));
        assert!(is_idempotent(&start(None, Some(Uuid::from_u128(1)))));
    }
}
