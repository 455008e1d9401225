//! Requests for jobs. They use all partitions fairly, and never lease more jobs than requested.
//!
//! First every partition is asked for the jobs that it has now. If there are none, the request
//! waits until a partition offers one. Waiting leases nothing, so no job is leased for a caller
//! that is gone.

use std::sync::Arc;
use std::time::Duration;

use actors::request::{Answer, AnswerBody, Ask, Failure, JobWish, LeasedJob};
use bytes::Bytes;
use engine::{Command, Key, Partition, UpdateJob, View, stored_bytes};
use futures::stream::{FuturesUnordered, StreamExt};
use proto::v1;
use raft_store::{CardKind, NodeId};
use tokio::time::Instant;
use uuid::Uuid;

use super::Router;
use crate::codec;
use crate::peer::Kind;
use crate::raft::Group;
use reads::queries::{DRAWERS_MAX, PAGE_BYTES_MAX, Read, unreadable};
use reads::request::{Hit, Search};

/// Longest wait of one call to another node for a job to be offered.
const WAIT_SLICE: Duration = Duration::from_secs(5);
/// Additional time for the answer to arrive.
const ANSWER_EXTRA: Duration = Duration::from_millis(500);
/// Pause after an offered job could not be leased, and how often it may be doubled.
const MISS_PAUSE: Duration = Duration::from_millis(10);
const MISSES_MAX: u32 = 16;
/// Longest wait for the leader of one partition, so that it does not delay the others.
const LEADER_WAIT: Duration = Duration::from_secs(2);
/// Longest wait for a leader that knows the leases of a lost answer.
const LOST_WAIT: Duration = Duration::from_secs(30);
/// Pause before a partition that could not be reached is asked again.
const RETRY_PAUSE: Duration = Duration::from_millis(200);

/// Pause between two looks at whether partitions were added.
const GROWTH_PAUSE: Duration = Duration::from_secs(1);

/// Leased jobs. If nobody takes them out, they are given back.
struct Leased {
    router: Arc<Router>,
    jobs: Vec<LeasedJob>,
    at: Option<(Partition, u64)>,
    /// Set if no partition has answered.
    failure: Option<Failure>,
}

impl Drop for Leased {
    fn drop(&mut self) {
        self.jobs.iter().for_each(|job| self.router.give_back(job.key, job.attempt));
    }
}

impl Router {
    pub(super) async fn activate_jobs(
        self: &Arc<Self>,
        wish: &JobWish,
    ) -> Result<(Partition, Answer), Failure> {
        let until = Instant::now()
            + Duration::from_millis(wish.wait_ms.min(self.config.limits.poll_wait_ms_max));
        let (mut partitions, mut misses) = (self.order(), 0);
        self.reads.workers.note(&wish.job_type);
        loop {
            // This task outlives a caller that goes away, so that its jobs are given back.
            let leasing = tokio::spawn(self.clone().lease(wish.clone(), partitions));
            let mut leased = leasing.await.map_err(unreadable)?;
            if !leased.jobs.is_empty() || Instant::now() >= until || self.draining.is_cancelled() {
                return leased.failure.take().map_or(Ok(leased.into_answer()), Err);
            }
            // Jobs may be offered but impossible to lease, for example exclusive ones. The pause prevents
            // asking for them in a fast loop.
            if misses > 0 {
                tokio::time::sleep(MISS_PAUSE * misses).await;
            }
            misses = (misses * 2).clamp(1, MISSES_MAX);
            let offered = self.await_offer(&wish.job_type, until).await;
            let has_some = |it: &Partition| {
                offered == Some(*it) || !self.offers(*it, &wish.job_type, 1).is_empty()
            };
            partitions = self.order().into_iter().filter(has_some).collect();
        }
    }

    /// Leases what these partitions have now.
    async fn lease(self: Arc<Self>, wish: JobWish, partitions: Vec<Partition>) -> Leased {
        let mut leased = Leased { router: self.clone(), jobs: Vec::new(), at: None, failure: None };
        let (mut emptied, mut has_answer) = (Vec::new(), false);
        let rest = partitions.iter().map(|it| (*it, wish.jobs_max)).collect::<Vec<_>>();
        for (partition, share) in self.shares(&wish, &partitions).into_iter().chain(rest) {
            let jobs_max = share.min(wish.jobs_max - leased.jobs.len() as u32);
            if jobs_max == 0 || stored_bytes(&leased.jobs) >= PAGE_BYTES_MAX {
                break;
            }
            let has_nothing = self.has_nothing(partition, &wish.job_type);
            has_answer |= has_nothing;
            // Leases run, so jobs don't wait for a leader that may have none.
            let is_in_vain = !leased.jobs.is_empty() && !self.is_reachable(partition);
            if has_nothing || is_in_vain || emptied.contains(&partition) {
                continue;
            }
            let part = JobWish {
                jobs_max,
                wait_ms: 0,
                ticket: Uuid::new_v4().as_u64_pair().1,
                ..wish.clone()
            };
            let (ask, before) = (Ask::ActivateJobs(part.clone()), leased.jobs.len());
            match self.ask_until(partition, &ask, Instant::now() + LEADER_WAIT).await {
                Ok(answer) => leased.take(partition, answer),
                Err(failure) => {
                    if matches!(failure, Failure::Unavailable { .. }) {
                        tokio::spawn(self.draining.clone().run_until_cancelled_owned(
                            self.clone().give_back_lost(partition, part),
                        ));
                    }
                    leased.failure = Some(failure);
                }
            }
            emptied.extend((leased.jobs.len() < before + jobs_max as usize).then_some(partition));
        }
        leased.failure.take_if(|_| has_answer || leased.at.is_some());
        leased
    }

    /// A worker whose hands are full asks for nothing, but it still serves its type.
    pub(super) fn note_busy_workers(&self) {
        if !self.reads.workers.is_time_to_look() {
            return;
        }
        let drawers = self.groups.steady_replicas().into_iter().filter_map(|group| {
            group.reader.catalogue(CardKind::Job, |all| all.drawers(None, DRAWERS_MAX)).ok()?.ok()
        });
        drawers
            .flatten()
            .filter(|it| it.state == "leased")
            .for_each(|it| self.reads.workers.note(&it.detail));
    }

    /// If this fails, the lease ends by itself.
    fn give_back(self: &Arc<Self>, job: Key, attempt: u32) {
        let (router, command) =
            (self.clone(), Command::UpdateJob(UpdateJob::give_back(job.local(), attempt)));
        let ask = Ask::Command {
            instance: job.instance(),
            command,
            request_id: Some(Uuid::now_v7()),
            view: View::None,
            ack_token: None,
            made: None,
        };
        tokio::spawn(async move { router.ask_partition(job.partition(), ask).await });
    }

    /// A leader may have leased jobs and died before it answered. The next one knows which.
    async fn give_back_lost(self: Arc<Self>, partition: Partition, wish: JobWish) {
        let filter = v1::Filter {
            job_type: Some(wish.job_type),
            state: Some("leased".into()),
            ..Default::default()
        };
        let mut search = Search {
            kind: CardKind::Job,
            filter,
            ticket: Some(wish.ticket),
            items_max: wish.jobs_max,
            ..Search::default()
        };
        let until = Instant::now() + LOST_WAIT;
        loop {
            let read = Read::new(search.clone(), Default::default());
            let Ok((_, found)) = self.read_partition(partition, &read, until).await else { return };
            let page = found.take::<Search>();
            for (rank, hit) in page.items {
                if let Hit::Job(job) = hit {
                    self.give_back(rank.key, job.attempt);
                }
            }
            let Some(next) = page.next else { return };
            search.behind = Some(next);
        }
    }

    /// How many of the jobs with the highest priorities each partition has, as far as this node knows.
    fn shares(&self, wish: &JobWish, partitions: &[Partition]) -> Vec<(Partition, u32)> {
        let (wanted, mut shares) = (wish.jobs_max as usize, Vec::<(Partition, u32)>::new());
        let mut offers: Vec<_> =
            partitions.iter().flat_map(|it| self.offers(*it, &wish.job_type, wanted)).collect();
        offers.sort_by_key(|(priority, _)| std::cmp::Reverse(*priority));
        for (_, job) in offers.into_iter().take(wanted) {
            match shares.iter_mut().find(|(it, _)| *it == job.partition()) {
                Some((_, share)) => *share += 1,
                None => shares.push((job.partition(), 1)),
            }
        }
        shares
    }

    /// The first offers of a partition that this node has applied, if it holds it.
    fn offers(&self, partition: Partition, job_type: &str, limit: usize) -> Vec<(i64, Key)> {
        let group = self.groups.replica(partition);
        group.and_then(|it| it.reader.offered_jobs(job_type, None, limit).ok()).unwrap_or_default()
    }

    fn is_reachable(&self, partition: Partition) -> bool {
        let leader = self.groups.known(partition).get();
        leader.is_some_and(|node| self.links.get(node).is_none_or(|link| link.is_up()))
    }

    /// True if this node leads the partition and sees no such job. Then it need not be asked.
    fn has_nothing(&self, partition: Partition, job_type: &str) -> bool {
        self.serves(partition) && self.offers(partition, job_type, 1).is_empty()
    }

    fn serves(&self, partition: Partition) -> bool {
        self.groups.replica(partition).is_some_and(|it| it.actors().is_some())
    }

    /// Partitions in the order in which they are asked. Those that this node leads come first, and
    /// take turns.
    fn order(&self) -> Vec<Partition> {
        let turn = self.turn.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        let count = usize::from(self.partitions());
        let rotated = (0..count).map(|step| Partition(((turn + step) % count) as u16));
        let (here, there): (Vec<_>, Vec<_>) = rotated.partition(|it| self.serves(*it));
        [here, there].concat()
    }

    /// Waits until a partition offers a job, and returns the partition. None if the time is over.
    async fn await_offer(&self, job_type: &str, until: Instant) -> Option<Partition> {
        let all = self.groups.partitions();
        let count = all.clone().count();
        let mut waits: FuturesUnordered<_> =
            all.map(|it| self.await_offer_of(it, job_type, until)).collect();
        let grown = async {
            while usize::from(self.partitions()) == count {
                tokio::time::sleep(GROWTH_PAUSE).await;
            }
        };
        tokio::select! {
            offer = waits.next() => offer.flatten(),
            () = grown => None,
            () = self.draining.cancelled() => None,
            () = tokio::time::sleep_until(until) => None,
        }
    }

    async fn await_offer_of(
        &self,
        partition: Partition,
        job_type: &str,
        until: Instant,
    ) -> Option<Partition> {
        loop {
            let slice = (Instant::now() + WAIT_SLICE).min(until);
            let is_offered = match (self.groups.led(partition), self.groups.known(partition).get())
            {
                (Some(group), _) => offered_here(&group, job_type, slice).await,
                (None, Some(node)) => self.offered_there(partition, node, job_type, slice).await,
                (None, None) => {
                    tokio::time::sleep(RETRY_PAUSE).await;
                    false
                }
            };
            if is_offered {
                return Some(partition);
            }
            if Instant::now() >= until {
                // The time limit of the request ends the wait.
                std::future::pending::<()>().await;
            }
        }
    }

    /// Waits until another node offers a job, as long as that node leads.
    async fn offered_there(
        &self,
        partition: Partition,
        node: NodeId,
        job_type: &str,
        until: Instant,
    ) -> bool {
        let left = until.saturating_duration_since(Instant::now()) + ANSWER_EXTRA;
        let payload = codec::encode(job_type);
        let known = self.groups.known(partition);
        let call = self.forward::<()>(node, Kind::AwaitJob, partition, payload, left);
        let answer = tokio::select! {
            answer = call => answer,
            () = known.succeeded(node) => return false,
        };
        match answer {
            Ok(answer) => codec::decode(&answer).unwrap_or(false),
            Err(_) => {
                tokio::time::sleep(RETRY_PAUSE).await;
                false
            }
        }
    }

    /// Serves [`Kind::AwaitJob`].
    pub(super) async fn serve_await_job(
        &self,
        group: &Group,
        payload: &[u8],
        timeout: Duration,
    ) -> Result<Bytes, String> {
        let job_type: String = codec::decode(payload)?;
        self.reads.workers.note(&job_type);
        let until = Instant::now() + timeout.min(WAIT_SLICE);
        let is_offered = tokio::select! {
            is_offered = offered_here(group, &job_type, until) => is_offered,
            () = self.draining.cancelled() => false,
        };
        Ok(codec::encode(&is_offered))
    }
}

/// Waits until a job is offered in the state of this node. Only a hint: the lease decides.
async fn offered_here(group: &Group, job_type: &str, until: Instant) -> bool {
    loop {
        let offered = group.reader.job_offered(job_type);
        if group.reader.offered_jobs(job_type, None, 1).is_ok_and(|jobs| !jobs.is_empty()) {
            return true;
        }
        if tokio::time::timeout_at(until, offered).await.is_err() {
            return false;
        }
    }
}

impl Leased {
    fn take(&mut self, partition: Partition, answer: Answer) {
        if let AnswerBody::Jobs(jobs) = answer.body {
            if self.at.is_none() || !jobs.is_empty() {
                self.at = Some((partition, answer.position));
            }
            self.jobs.extend(jobs);
        }
    }

    fn into_answer(mut self) -> (Partition, Answer) {
        let (partition, position) = self.at.unwrap_or_default();
        // Each partition keeps to the limit only by itself. What is too much goes back.
        let mut bytes = 0;
        let fitting = self
            .jobs
            .iter()
            .take_while(|job| {
                let is_first = bytes == 0;
                bytes += stored_bytes(job);
                is_first || bytes <= PAGE_BYTES_MAX
            })
            .count();
        (partition, Answer::new(position, AnswerBody::Jobs(self.jobs.drain(..fitting).collect())))
    }
}
