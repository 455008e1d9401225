//! The entry to a partition. It admits a request before any mailbox gets it, and proves the
//! leadership before it returns an answer that comes from a read. It decides nothing about
//! instances.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use engine::{Applied, Command, DispatchAction, KeptChange, Key, OrderChange, Partition, Record};
use ractor::{ActorRef, ActorRuntime};
use tokio::sync::{oneshot, watch};

use crate::admission::{Admission, Class, Permit};
use crate::context::{Answered, Context, Outcome, Task, Work};
use crate::effect::job_offers;
use crate::figures::{Counters, Figures};
use crate::messages::{DueMsg, Purpose, SupervisorMsg};
use crate::options::Options;
use crate::ports::Ports;
use crate::request::{Answer, AnswerBody, Ask, Failure, Install, MailAsk, Start};
use crate::supervisor::{Opening, Supervisor};
use crate::{deploy, failure, family, groups, import, mailbox, payload, start};

/// A partition's actors could not be started.
#[derive(Debug, thiserror::Error)]
#[error("start the actors of partition {partition}: {why}")]
pub struct SpawnError {
    partition: Partition,
    why: String,
}

/// The actors of a partition for one leadership. Cloning it is cheap. The actors end with
/// [`PartitionHandle::stop`], not with the last handle.
#[derive(Clone)]
pub struct PartitionHandle {
    inner: Arc<Inner>,
}

struct Inner {
    partition: Partition,
    admission: Arc<Admission>,
    counters: Arc<Counters>,
    supervisor: ActorRef<SupervisorMsg>,
    /// Set once the partition is open.
    ready: watch::Receiver<Option<Arc<Context>>>,
    ready_wait: Duration,
    stopped: AtomicBool,
    polls_max: usize,
}

impl PartitionHandle {
    /// Starts the actors of a partition that this node leads, and returns at once. The actors pass
    /// a barrier before they read; requests that come meanwhile wait. Must be called in a tokio
    /// runtime.
    ///
    /// # Errors
    /// If the supervisor can't be started.
    pub fn spawn(partition: Partition, ports: Ports, options: Options) -> Result<Self, SpawnError> {
        let (opened, ready) = watch::channel(None);
        let counters = Arc::new(Counters::default());
        let admission = Arc::new(Admission::new(
            options.inflight_requests_max,
            options.inflight_bytes_max,
            options.retry_after_ms,
        ));
        let ready_wait = Duration::from_millis(options.ready_wait_ms);
        let polls_max = options.polls_max;
        let opening = Opening { partition, ports, options, counters: counters.clone(), opened };
        // The join handle is not needed, because the status of the actor shows its end.
        let (supervisor, _) = ActorRuntime::spawn_instant(None, Supervisor, opening)
            .map_err(|error| SpawnError { partition, why: error.to_string() })?;
        let inner = Inner {
            partition,
            admission,
            counters,
            supervisor,
            ready,
            ready_wait,
            stopped: AtomicBool::new(false),
            polls_max,
        };
        Ok(Self { inner: Arc::new(inner) })
    }

    /// The partition.
    #[must_use]
    pub fn partition(&self) -> Partition {
        self.inner.partition
    }

    /// Sends a request to the partition and waits for the answer. The request is carried out even
    /// if the returned future is dropped. Only [`Ask::ActivateJobs`] ends then.
    ///
    /// # Errors
    /// See [`Failure`]. The outcome is unknown only after `Unavailable`.
    pub async fn ask(&self, ask: Ask) -> Result<Answer, Failure> {
        // Requests for jobs wait for long, and have permits of their own.
        let permit = match &ask {
            Ask::ActivateJobs { .. } => None,
            other => Some(self.inner.admission.admit(class(other), weight(other))?),
        };
        let context = self.context().await?;
        let outcome = self.carry_out(&context, ask, permit).await;
        self.proven(outcome).await
    }

    async fn carry_out(&self, context: &Arc<Context>, ask: Ask, permit: Option<Permit>) -> Outcome {
        match ask {
            Ask::Start(start) => start_at(context, 0, start, permit).await,
            Ask::StartAt(home, start) => start_at(context, home, start, permit).await,
            Ask::Growth(change) => grow(context, change).await,
            Ask::Command { instance, mut command, request_id, view, ack_token, made } => {
                if let Some(what) = not_for_callers(&command) {
                    return Err(Failure::Invalid {
                        message: format!("{what} is not a caller's command"),
                    });
                }
                // A dry run writes nothing. Its reply is not stored, so the same id can be used for the
                // real request.
                let request_id = request_id.filter(|_| !command.is_dry_run());
                let request =
                    request_id.map(|id| (id, payload::digest_of(instance.instance(), &command)));
                groups::add(context, &mut command)?;
                let has_caller = command.has_caller();
                let task =
                    Task::Command { command: Box::new(command), request, view, ack_token, made };
                let answered = self.deliver(context, instance, task, permit).await?;
                if has_caller {
                    family::told(context, answered, request_id).await
                } else {
                    Ok(answered)
                }
            }
            Ask::Ahead { instance, tried } => {
                self.deliver(context, instance, Task::Ahead(tried), permit).await
            }
            Ask::Remove(finished) => {
                self.deliver(context, finished.instance, Task::Remove(finished), permit).await
            }
            Ask::Deploy { resources, dry_run } => {
                let purpose = if dry_run { Purpose::DryRun } else { Purpose::Deployment };
                deploy::deploy(context, resources, purpose, permit).await
            }
            Ask::PublishDraft(publishing, resources) => {
                deploy::deploy(context, resources, Purpose::Publication(publishing), permit).await
            }
            Ask::Switch { definition, off } => {
                deploy::switch(context, definition, off, permit).await
            }
            Ask::Install(install) => deploy::install(context, install, permit).await,
            Ask::Mail(ask) => mailbox::ask(context, ask, permit).await,
            Ask::CorrelateTo(asked) => mailbox::correlate_to(context, asked, permit).await,
            Ask::Directory(asked) => deploy::directory(context, asked, permit).await,
            Ask::Order(id, change) => change_order(context, id, change).await,
            Ask::Access(change) => note(context, Record::Access(change)).await,
            Ask::Kept(change) => keep(context, change).await,
            Ask::Number(series) => start::number::draw(context, series).await,
            Ask::Import(asked) => Box::pin(import::ask(context, asked, permit)).await,
            Ask::ActivateJobs(wish) => {
                let outcome = job_offers::poll(context, wish).await;
                if matches!(outcome, Err(Failure::Overloaded { .. })) {
                    self.inner.admission.count_refusal();
                    return Err(self.inner.admission.overloaded());
                }
                outcome
            }
        }
    }

    /// Has the actors look at once for what is due, because a test has moved the clock. Returns the
    /// position of the log, or None while a message or a lease is in no row yet.
    ///
    /// # Errors
    /// If this node does not lead the partition.
    pub async fn wake(&self) -> Result<Option<u64>, Failure> {
        let context = self.context().await?;
        context.due.send(DueMsg::WakeAt(context.now()));
        let (reply, is_idle) = oneshot::channel();
        context.mail.send(mailbox::MailMsg::Look(reply));
        let is_idle = is_idle.await == Ok(true) && job_offers::settle(&context).await;
        if is_idle { self.barrier().await.map(Some) } else { Ok(None) }
    }

    /// Sends work to an instance, if the key belongs to this partition.
    async fn deliver(
        &self,
        context: &Arc<Context>,
        instance: Key,
        task: Task,
        permit: Option<Permit>,
    ) -> Outcome {
        let partition = self.inner.partition;
        let instance = instance.instance();
        if instance.partition() != partition || instance.sequence() == 0 {
            let message = format!("{instance} is no key of an instance in partition {partition}");
            return Err(Failure::Invalid { message });
        }
        let (reply, answer) = oneshot::channel();
        context.deliver(instance, Work::new(task, reply, permit));
        answer.await.unwrap_or_else(|_| Err(failure::lost()))
    }

    /// Waits until the partition is open.
    async fn context(&self) -> Result<Arc<Context>, Failure> {
        if self.inner.stopped.load(Ordering::Acquire) {
            return Err(Failure::NotLeader { leader: None });
        }
        if let Some(open) = &*self.inner.ready.borrow() {
            return Ok(open.clone());
        }
        let mut ready = self.inner.ready.clone();
        let open = ready.wait_for(Option::is_some);
        match tokio::time::timeout(self.inner.ready_wait, open).await {
            Ok(Ok(context)) => context.clone().ok_or(Failure::NotLeader { leader: None }),
            Ok(Err(_)) => Err(Failure::NotLeader { leader: None }),
            Err(_) => Err(Failure::Unavailable {
                message: "the partition is being opened by a new leader, nothing was done; try \
                          again"
                    .to_owned(),
            }),
        }
    }

    /// Returns an answer that comes from a read only if this node still leads. The position is the
    /// one that the barrier reached: a later read at this position sees the same.
    async fn proven(&self, outcome: Outcome) -> Result<Answer, Failure> {
        match outcome {
            Ok(Answered { position: Some(position), body, account }) => {
                Ok(Answer { position, body, account })
            }
            Ok(Answered { position: None, body, account }) => {
                Ok(Answer { position: self.barrier().await?, body, account })
            }
            Err(failure) => {
                if failure::rests_on_state(&failure) {
                    self.barrier().await?;
                }
                Err(failure)
            }
        }
    }

    async fn barrier(&self) -> Result<u64, Failure> {
        let context = self.context().await?;
        context.ports.log.barrier().await.map_err(failure::not_proposed)
    }

    /// Ends all actors of the partition, because this node no longer leads it. Requests in flight
    /// are answered with `Unavailable`, since their outcome is not known. Later ones are answered
    /// with `NotLeader`.
    pub async fn stop(&self) {
        self.inner.stopped.store(true, Ordering::Release);
        // An error means that the supervisor has already ended.
        let _ended = self.inner.supervisor.kill_and_wait(None).await;
    }

    /// Waits until the actors have ended, by [`PartitionHandle::stop`] or after a fault.
    pub async fn closed(&self) {
        // Without a limit there is no timeout to report.
        let _waited = self.inner.supervisor.wait(None).await;
    }

    /// Counts for metrics.
    #[must_use]
    pub fn figures(&self) -> Figures {
        let inner = &self.inner;
        let (requests, bytes, overloads) = inner.admission.figures();
        let parked =
            inner.ready.borrow().as_ref().map_or(0, |context| {
                inner.polls_max.saturating_sub(context.polls.available_permits())
            });
        let counters = &inner.counters;
        Figures {
            live_instances: counters.live_instances.get(),
            inflight_requests: requests as u64,
            inflight_bytes: bytes as u64,
            parked_polls: parked as u64,
            steps: counters.steps.get(),
            rejections: counters.rejections.get(),
            overloads,
            loads: counters.loads.get(),
            reloads: counters.reloads.get(),
            panics: counters.panics.get(),
            quarantined: counters.quarantined.get(),
            fired: counters.fired.get(),
            leases: counters.leases.get(),
        }
    }
}

async fn start_at(
    context: &Arc<Context>,
    home: usize,
    start: Start,
    permit: Option<Permit>,
) -> Outcome {
    let request_id = start.request_id.filter(|_| start.business_key.is_none());
    let answered = start::at_home(context, home, start, permit).await?;
    family::told(context, answered, request_id).await
}

async fn grow(context: &Context, change: engine::GrowthChange) -> Outcome {
    let proposed = context.ports.log.propose(Record::Growth(change)).await;
    let committed = proposed.map_err(failure::not_proposed)?;
    match committed.applied {
        Applied::Done { .. } => Ok(Answered::new(Some(committed.position), AnswerBody::Noted)),
        _ => Err(failure::not_written("VERSION_CONFLICT", "another change came first".to_owned())),
    }
}

async fn change_order(context: &Context, id: uuid::Uuid, mut change: OrderChange) -> Outcome {
    if let OrderChange::Placed(_, at, _) = &mut change {
        *at = context.now();
    }
    note(context, Record::Order(id, change)).await
}

/// Commits a change of uploads, preferences or drafts. It is refused if the store finds one of its limits reached.
async fn keep(context: &Context, change: KeptChange) -> Outcome {
    let room = if let KeptChange::Begin(.., room) = &change { Some(*room) } else { None };
    let committed =
        context.ports.log.propose(Record::Kept(change)).await.map_err(failure::not_proposed)?;
    let Applied::Stale { revision: limit } = committed.applied else {
        return Ok(Answered::new(Some(committed.position), AnswerBody::Noted));
    };
    let message = match room {
        Some(room) if room.day_bytes_max == limit => format!(
            "one caller may upload {limit} bytes in a day; try again tomorrow, or ask the operator to raise files.day_bytes_max"
        ),
        Some(_) => format!(
            "all files together may have {limit} bytes; ask the operator to raise files.bytes_max"
        ),
        None => format!("a person may have {limit} preferences; remove one first"),
    };
    Err(failure::not_written("LIMIT_REACHED", message))
}

/// Commits a record that needs no decision.
async fn note(context: &Context, record: Record) -> Outcome {
    let committed = context.ports.log.propose(record).await.map_err(failure::not_proposed)?;
    Ok(Answered::new(Some(committed.position), AnswerBody::Noted))
}

fn class(ask: &Ask) -> Class {
    match ask {
        Ask::Start(_)
        | Ask::StartAt(..)
        | Ask::Remove(_)
        | Ask::Kept(_)
        | Ask::Deploy { .. }
        | Ask::PublishDraft(..)
        | Ask::Switch { .. }
        | Ask::Directory(_)
        | Ask::Import(_)
        | Ask::Mail(MailAsk::Publish(_)) => Class::Begin,
        Ask::Install(_)
        | Ask::Number(_)
        | Ask::Growth(_)
        | Ask::Mail(MailAsk::Subscribe { .. } | MailAsk::Unsubscribe { .. })
        | Ask::Command {
            command:
                Command::CatchMessage { .. }
                | Command::CatchSignal { .. }
                | Command::ChildNews(_)
                | Command::Cancel
                | Command::Undo { .. }
                | Command::Redo
                | Command::ReturnInto(_)
                | Command::FromCaller(_),
            ..
        } => Class::Own,
        Ask::Command { .. }
        | Ask::Ahead { .. }
        | Ask::ActivateJobs { .. }
        | Ask::Order(..)
        | Ask::Access(_)
        | Ask::Mail(_)
        | Ask::CorrelateTo(_) => Class::Progress,
    }
}

/// Roughly the bytes that a request holds while it is in flight.
fn weight(ask: &Ask) -> usize {
    match ask {
        Ask::Deploy { resources, .. } | Ask::PublishDraft(_, resources) => {
            resources.iter().map(|(name, xml)| name.len() + xml.len()).sum()
        }
        Ask::Install(Install::Definitions(deploy)) => deploy.files.values().map(Vec::len).sum(),
        small => engine::stored_bytes(small),
    }
}

/// The name of a command that only the partition's own actors may send. Callers can't make one:
/// requests of the APIs become commands in one place, which makes none of these.
fn not_for_callers(command: &Command) -> Option<&'static str> {
    match command {
        Command::Start(_) => Some("Start"),
        Command::ActivateJob { .. } => Some("ActivateJob"),
        Command::ReleaseJob { .. } => Some("ReleaseJob"),
        Command::FireTimer { .. } => Some("FireTimer"),
        Command::ParcelDelivered { .. } => Some("ParcelDelivered"),
        Command::ContinueLoop { .. } => Some("ContinueLoop"),
        Command::Dispatch(_, DispatchAction::Answer(_)) => Some("Answer"),
        // Actors of other partitions send these.
        Command::CatchMessage { .. }
        | Command::CatchSignal { .. }
        | Command::ChildNews(_)
        | Command::Cancel
        | Command::Undo { .. }
        | Command::Redo
        | Command::ReturnInto(_)
        | Command::FromCaller(_) => None,
        Command::ClaimTask { .. }
        | Command::UnclaimTask { .. }
        | Command::CompleteTask(_)
        | Command::CompleteJob { .. }
        | Command::FailJob(_)
        | Command::UpdateJob(_)
        | Command::ThrowError(_)
        | Command::ThrowEscalation(_)
        | Command::SetVariables(_)
        | Command::ActivateAdHoc { .. }
        | Command::CompleteAdHoc { .. }
        | Command::Work(_)
        | Command::Dispatch(..)
        | Command::Govern(_)
        | Command::ResolveIncident { .. } => None,
    }
}
