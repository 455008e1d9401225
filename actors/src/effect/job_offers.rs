//! Leases jobs: parks the requests of workers and gives them jobs of their type as these come.
//!
//! It owns the parked requests and nothing durable. If the caller of a parked request is gone, the
//! request is dropped and gets no job. If the caller goes while its lease is being written, the
//! job is given back.

use std::collections::{BTreeMap, VecDeque};
use std::panic::AssertUnwindSafe;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use engine::{Command, Key, UpdateJob};
use futures::FutureExt;
use futures::future::join_all;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::context::{Answered, Context, Outcome, Task, Work};
use crate::failure;
use crate::messages::{OfferMsg, Poll};
use crate::ports::JobOffer;
use crate::request::{AnswerBody, Failure, JobWish, LeasedJob};

/// After this many rows, a scan leaves an instance that refuses. So its exclusive jobs hide no others.
const REFUSED_ROWS_MAX: usize = 32;

/// Longest wait for the scans to end. Busy workers may keep them going.
const LOOK_WAIT_MAX: Duration = Duration::from_secs(1);

/// Numbers the parked requests, so that one can be withdrawn. Nobody else sees these numbers.
static POLLS: AtomicU64 = AtomicU64::new(0);

/// The caller's side of a parked request. It withdraws the request when the caller goes.
struct Caller<'a> {
    context: &'a Context,
    job_type: Arc<str>,
    id: u64,
    answered: bool,
    _alive: Arc<()>,
}

pub(crate) struct OfferActor;

pub(crate) struct State {
    myself: ActorRef<OfferMsg>,
    context: Arc<Context>,
    /// Only job types that somebody asks for.
    types: BTreeMap<Arc<str>, Queue>,
    /// Who waits until no scan runs.
    lookers: Vec<oneshot::Sender<()>>,
}

/// Requests for one type, oldest first. One scan per type runs at a time.
#[derive(Default)]
struct Queue {
    polls: VecDeque<Box<Poll>>,
    scanning: bool,
    /// A hint came while the scan ran.
    again: bool,
    /// Where a scan stopped because it saw too many rows that it could not lease.
    cursor: Option<JobOffer>,
}

/// Parks a request for jobs and waits for its answer.
pub(crate) async fn poll(context: &Context, wish: JobWish) -> Outcome {
    let options = &context.options;
    let invalid = |message: &str| Err(Failure::Invalid { message: message.to_owned() });
    if wish.job_type.is_empty() || wish.jobs_max == 0 {
        return invalid("name a job type, and ask for one job at least");
    }
    if wish.lease_ms == 0 || wish.lease_ms > options.lease_ms_max {
        let most = options.lease_ms_max;
        return invalid(&format!("ask for a lease of 1 to {most} ms"));
    }
    let longest = options.limits.id_bytes_max;
    if wish.job_type.len() > longest || wish.worker.len() > longest {
        return invalid(&format!("job type and worker may have {longest} bytes each"));
    }
    let Ok(place) = context.polls.clone().try_acquire_owned() else {
        return Err(Failure::Overloaded { retry_after_ms: options.retry_after_ms });
    };
    let job_type: Arc<str> = wish.job_type.as_str().into();
    let id = POLLS.fetch_add(1, Ordering::Relaxed);
    let alive = Arc::new(());
    let (reply, answer) = oneshot::channel();
    let wait = Duration::from_millis(wish.wait_ms.min(options.poll_wait_ms_max));
    let poll = Poll {
        id,

        jobs_max: wish.jobs_max.min(options.poll_jobs_max) as usize,
        wish: Arc::new(wish),
        until: Instant::now() + wait,
        reply,
        caller: Arc::downgrade(&alive),
        jobs: Vec::new(),
        bytes: 0,
        position: 0,
        scanned: false,
        is_unsure: false,
        timer: None,
        _place: place,
    };
    context.offer.send(OfferMsg::Park { job_type: job_type.clone(), poll: Box::new(poll) });
    let mut caller = Caller { context, job_type, id, answered: false, _alive: alive };
    let outcome = answer.await.unwrap_or_else(|_| Err(failure::lost()));
    caller.answered = true;
    outcome
}

/// Gives the parked requests the jobs that there are. False if leases are still being written.
pub(crate) async fn settle(context: &Context) -> bool {
    let (reply, ended) = oneshot::channel();
    context.offer.send(OfferMsg::Look(reply));
    matches!(tokio::time::timeout(LOOK_WAIT_MAX, ended).await, Ok(Ok(())))
}

impl Drop for Caller<'_> {
    fn drop(&mut self) {
        if !self.answered {
            let job_type = self.job_type.clone();
            self.context.offer.send(OfferMsg::Gone { job_type, id: self.id });
        }
    }
}

impl Poll {
    fn is_gone(&self) -> bool {
        self.caller.strong_count() == 0
    }

    /// How many more jobs it can take.
    fn room(&self, bytes_max: usize) -> usize {
        if self.is_gone() || self.bytes >= bytes_max {
            return 0;
        }
        self.jobs_max - self.jobs.len()
    }

    fn take(&mut self, position: u64, mut job: LeasedJob) {
        job.variables.retain(|name, _| {
            self.wish.variables.is_empty() || self.wish.variables.iter().any(|it| **it == **name)
        });
        self.bytes += engine::stored_bytes(&job);
        self.position = self.position.max(position);
        self.jobs.push(job);
    }

    fn answer(self, context: &Arc<Context>) {
        if let Some(timer) = &self.timer {
            timer.abort();
        }
        if self.is_unsure && !self.is_gone() {
            // The caller finds all of its leases by their ticket, and gives them back.
            let _gone = self.reply.send(Err(failure::lost()));
            return;
        }
        let answered = Answered::new(Some(self.position), AnswerBody::Jobs(self.jobs));
        if let Err(Ok(Answered { body: AnswerBody::Jobs(jobs), .. })) =
            self.reply.send(Ok(answered))
        {
            for job in jobs {
                let context = context.clone();
                // If this fails, the lease ends by itself.
                tokio::spawn(async move {
                    context
                        .command(
                            job.key.instance(),
                            Command::UpdateJob(UpdateJob::give_back(job.key.local(), job.attempt)),
                            None,
                        )
                        .await
                });
            }
        }
    }
}

impl Actor for OfferActor {
    type Msg = OfferMsg;
    type State = State;
    type Arguments = Arc<Context>;

    async fn pre_start(
        &self,
        myself: ActorRef<OfferMsg>,
        context: Arc<Context>,
    ) -> Result<State, ActorProcessingErr> {
        let tick = Duration::from_millis(context.options.offer_tick_ms.max(1));
        myself.send_interval(tick, || OfferMsg::Tick);
        Ok(State { myself, context, types: BTreeMap::new(), lookers: Vec::new() })
    }

    async fn handle(
        &self,
        _myself: ActorRef<OfferMsg>,
        message: OfferMsg,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            OfferMsg::Offered { job_type } => state.scan(&job_type),
            OfferMsg::Park { job_type, poll } => state.park(&job_type, poll),
            OfferMsg::Gone { job_type, id } => drop(state.remove(&job_type, id)),
            OfferMsg::Expire { job_type, id } => state.expire(&job_type, id),
            OfferMsg::Scanned { job_type, left, cursor } => state.scanned(&job_type, left, cursor),
            OfferMsg::Tick => state.scan_all(),
            OfferMsg::Look(reply) => {
                state.scan_all();
                state.lookers.push(reply);
            }
        }
        if !state.lookers.is_empty() && state.types.values().all(|it| !it.scanning) {
            for looker in state.lookers.drain(..) {
                let _gone = looker.send(());
            }
        }
        Ok(())
    }
}

impl State {
    fn park(&mut self, job_type: &Arc<str>, mut poll: Box<Poll>) {
        let wait = poll.until.saturating_duration_since(Instant::now());
        if !wait.is_zero() {
            let (job_type, id) = (job_type.clone(), poll.id);
            poll.timer =
                Some(self.myself.send_after(wait, move || OfferMsg::Expire { job_type, id }));
        }
        self.types.entry(job_type.clone()).or_default().polls.push_back(poll);
        self.scan(job_type);
    }

    fn scan_all(&mut self) {
        let types: Vec<Arc<str>> = self.types.keys().cloned().collect();
        for job_type in types {
            self.scan(&job_type);
        }
    }

    /// Looks for jobs for every parked request of a type. If a scan is running, it notes to look
    /// again.
    fn scan(&mut self, job_type: &Arc<str>) {
        let Some(queue) = self.types.get_mut(job_type) else { return };
        if queue.scanning {
            queue.again = true;
            return;
        }
        queue.polls.retain(|poll| !poll.is_gone());
        if queue.polls.is_empty() {
            self.types.remove(job_type);
            return;
        }
        queue.scanning = true;
        queue.again = false;
        let polls = std::mem::take(&mut queue.polls);
        let after = queue.cursor.take();
        let (context, myself, job_type) =
            (self.context.clone(), self.myself.clone(), job_type.clone());
        tokio::spawn(async move {
            // A panic drops the requests, and their callers see that. The job type itself goes on.
            let dealt = AssertUnwindSafe(deal(&context, &job_type, polls, after)).catch_unwind();
            let (left, cursor) = dealt.await.unwrap_or_default();
            // If this actor has ended, the requests are dropped, and their callers see that.
            let _ended = myself.send_message(OfferMsg::Scanned { job_type, left, cursor });
        });
    }

    fn scanned(
        &mut self,
        job_type: &Arc<str>,
        left: VecDeque<Box<Poll>>,
        cursor: Option<JobOffer>,
    ) {
        let Some(queue) = self.types.get_mut(job_type) else { return };
        queue.scanning = false;
        queue.cursor = cursor;
        let now = Instant::now();
        for mut poll in left.into_iter().rev() {
            if poll.until <= now {
                poll.answer(&self.context);
            } else if !poll.is_gone() {
                poll.scanned = true;
                queue.polls.push_front(poll);
            }
        }
        if queue.polls.is_empty() {
            self.types.remove(job_type);
        } else if queue.again {
            self.scan(job_type);
        }
    }

    fn expire(&mut self, job_type: &Arc<str>, id: u64) {
        let looked = self
            .types
            .get(job_type)
            .and_then(|queue| queue.polls.iter().find(|poll| poll.id == id))
            .is_some_and(|poll| poll.scanned);
        // If no scan has looked for this request yet, it waits for the running scan.
        if looked && let Some(poll) = self.remove(job_type, id) {
            poll.answer(&self.context);
        }
    }

    fn remove(&mut self, job_type: &Arc<str>, id: u64) -> Option<Box<Poll>> {
        let queue = self.types.get_mut(job_type)?;
        let at = queue.polls.iter().position(|poll| poll.id == id)?;
        queue.polls.remove(at)
    }
}

/// Leases offered jobs for parked requests, both in order. Answers the requests that got a job and
/// returns the others, with the row to continue from if it stopped early.
async fn deal(
    context: &Arc<Context>,
    job_type: &Arc<str>,
    mut polls: VecDeque<Box<Poll>>,
    mut after: Option<JobOffer>,
) -> (VecDeque<Box<Poll>>, Option<JobOffer>) {
    let options = &context.options;
    let mut rows = 0;
    loop {
        let room: usize = polls.iter().map(|poll| poll.room(options.poll_bytes_max)).sum();
        let count_max = room.min(options.leases_inflight_max);
        if count_max == 0 {
            break;
        }
        if rows >= options.offer_rows_max {
            return (answer_served(context, polls), after);
        }
        let page = match context.ports.store.offered(job_type, after, count_max) {
            Ok(page) => page,
            Err(error) => {
                tracing::error!(partition = %context.partition, "offered jobs: {error}");
                break;
            }
        };
        let Some(last) = page.last() else { break };
        after = Some(*last);
        rows += page.len();
        let takers = polls.iter().enumerate().flat_map(|(index, poll)| {
            std::iter::repeat_n(index, poll.room(options.poll_bytes_max))
        });
        let leases: Vec<_> = page
            .into_iter()
            .zip(takers)
            .map(|((_, key), index)| {
                let leased = lease(context, key, &polls[index]);
                async move { (index, leased.await) }
            })
            .collect();
        let leases = join_all(leases).await;
        if rows > REFUSED_ROWS_MAX && leases.iter().all(|(_, leased)| leased.is_err()) {
            after = after
                .map(|(priority, key)| (priority, key.with_local(engine::LocalId(Key::LOCAL_MAX))));
        }
        for (index, leased) in leases {
            match leased {
                Ok((position, job)) => polls[index].take(position, job),
                Err(failure) => {
                    polls[index].is_unsure |=
                        matches!(failure, Failure::Unavailable { .. } | Failure::NotLeader { .. })
                }
            }
        }
    }
    (answer_served(context, polls), None)
}

fn answer_served(context: &Arc<Context>, polls: VecDeque<Box<Poll>>) -> VecDeque<Box<Poll>> {
    let mut left = VecDeque::new();
    for poll in polls {
        if poll.jobs.is_empty() {
            left.push_back(poll);
        } else {
            poll.answer(context);
        }
    }
    left
}

/// Leases one job for a request. The instance may refuse, for instance because another
/// exclusive job is being done.
fn lease(
    context: &Arc<Context>,
    key: Key,
    poll: &Poll,
) -> impl Future<Output = Result<(u64, LeasedJob), Failure>> + use<> {
    let (reply, answer) = oneshot::channel();
    let task =
        Task::Lease { job: key.local(), wish: poll.wish.clone(), caller: poll.caller.clone() };
    context.deliver(key.instance(), Work::new(task, reply, None));
    async move {
        let answered = answer.await.map_err(|_| failure::lost())??;
        match answered {
            Answered { position: Some(position), body: AnswerBody::Jobs(jobs), .. } => {
                jobs.into_iter().next().map(|job| (position, job)).ok_or_else(failure::lost)
            }
            _ => Err(failure::lost()),
        }
    }
}
