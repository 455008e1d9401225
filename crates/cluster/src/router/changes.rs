//! Looks for changed instances, once for all streams of this node.
//!
//! Any replica will do, so a change of leader does not disturb it. It reads those of this node, and asks
//! other nodes for the rest. It looks only while a stream listens.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actors::request::Failure;
use engine::Partition;
use futures::future::{join, join_all};
use tokio::sync::{Semaphore, broadcast};
use tokio::time::{Instant, timeout_at};

use super::Router;
use super::holders::ReplicaAsk;
use crate::raft::Group;
use reads::queries::{Changed, unreadable};

/// Shortest pause between two looks.
const PAUSE: Duration = Duration::from_millis(200);
/// The pause is at least this many times as long as the look. So looks take a fifth of a core at most.
const PAUSE_FACTOR: u32 = 4;
/// Longest pause, because a look may only have waited for a node that is gone.
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// Most steps of one look. More count as missed.
const LOOK_STEPS_MAX: usize = 20_000;
/// Most steps that a stream catches up on. More count as missed.
const RESUME_STEPS_MAX: usize = 5_000;
/// Longest wait of a stream until it may catch up.
const RESUME_TIMEOUT: Duration = Duration::from_secs(1);
/// Most looks that wait for a slow stream.
const LOOKS_KEPT_MAX: usize = 32;
/// The streams end when a partition has no leader for this long. Another node may know more.
const LEADERLESS_MAX: Duration = Duration::from_secs(10);

/// The looks that follow.
pub type Looks = broadcast::Receiver<Arc<Changed>>;

/// What the streams of a node share.
pub(super) struct Lookout {
    /// It is there while a task looks.
    sender: Mutex<Option<broadcast::Sender<Arc<Changed>>>>,
    /// One stream catches up at a time, because all browsers come at once when another node dies.
    resuming: Arc<Semaphore>,
}

impl Lookout {
    pub(super) fn new() -> Self {
        Self { sender: Mutex::default(), resuming: Arc::new(Semaphore::new(1)) }
    }

    fn sender(&self) -> MutexGuard<'_, Option<broadcast::Sender<Arc<Changed>>>> {
        self.sender.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Router {
    /// What has changed behind `from`, and the looks that follow. No change falls between the two.
    pub async fn watch_changes(self: &Arc<Self>, from: Option<Vec<u64>>) -> (Changed, Looks) {
        let now = self.look(None, 0).await.0.until;
        let looks = self
            .lookout
            .sender()
            .get_or_insert_with(|| {
                tokio::spawn(self.clone().look_out(now));
                broadcast::Sender::new(LOOKS_KEPT_MAX)
            })
            .subscribe();
        let missed = from.is_some();
        match self.resume(from).await {
            Some(first) => (first, looks),
            None => (Changed { missed, ..self.look(None, 0).await.0 }, looks),
        }
    }

    /// None if this node can't say soon what has changed since.
    async fn resume(self: &Arc<Self>, from: Option<Vec<u64>>) -> Option<Changed> {
        let from = from.filter(|it| it.len() == usize::from(self.partitions()))?;
        let until = Instant::now() + RESUME_TIMEOUT;
        for group in self.groups.steady_replicas() {
            let index = *from.get(usize::from(group.partition.0))?;
            (group.wait_applied(index, until).await && !was_restored(&group, index))
                .then_some(())?;
        }
        let turn = timeout_at(until, self.lookout.resuming.clone().acquire_owned()).await.ok()?;
        let router = self.clone();
        // The turn lasts until the work is done, even if the caller goes away.
        let look =
            tokio::spawn(async move { (router.look(Some(&from), RESUME_STEPS_MAX).await, turn).0 });
        let (changed, is_whole) = look.await.ok()?;
        is_whole.then_some(changed)
    }

    async fn look_out(self: Arc<Self>, mut from: Vec<u64>) {
        let (mut pause, mut led_at) = (PAUSE, Instant::now());
        loop {
            self.draining.run_until_cancelled(tokio::time::sleep(pause)).await;
            let since = Instant::now();
            if self.groups.partitions().all(|it| self.groups.leader_at_work(it).is_some()) {
                led_at = since;
            }
            let is_over = self.draining.is_cancelled() || since - led_at > LEADERLESS_MAX;
            if self.lookout.sender().take_if(|it| is_over || it.receiver_count() == 0).is_some() {
                return;
            }
            let (changed, _) = self.look(Some(&from), LOOK_STEPS_MAX).await;
            if changed.until != from {
                from.clone_from(&changed.until);
                let _nobody = self.lookout.sender().as_ref().map(|it| it.send(changed.into()));
            }
            pause = PAUSE.max(since.elapsed() * PAUSE_FACTOR).min(PAUSE_MAX);
        }
    }

    /// What has changed behind some indexes, or only where the partitions stand. A partition that can't be
    /// read keeps its index, so the next look begins at the same place. False if there was one.
    async fn look(&self, from: Option<&[u64]>, steps_max: usize) -> (Changed, bool) {
        let (all, own) = (Vec::from_iter(self.groups.partitions()), self.groups.steady_replicas());
        let index =
            |it: Partition| from.map(|all| all.get(usize::from(it.0)).copied().unwrap_or(0));
        let here = Vec::from_iter(own.iter().map(|it| it.partition));
        let of_here =
            self.read_changes(&own, here.iter().map(|it| index(*it)).collect(), steps_max);
        let there =
            Vec::from_iter(all.iter().filter(|it| !here.contains(it)).map(|it| async move {
                let answer =
                    self.ask_holder(*it, &ReplicaAsk::Changes(index(*it), steps_max)).await;
                (vec![*it], answer.map(|it| it.1))
            }));
        let (of_here, of_others) = join(of_here, join_all(there)).await;
        let until = all.iter().map(|it| index(*it).unwrap_or(0)).collect();
        let (mut changed, mut is_whole) = (Changed { until, ..Changed::default() }, true);
        for (partitions, part) in of_others.into_iter().chain([(here, of_here)]) {
            is_whole &= part.is_ok();
            let Ok(Changed { until, missed, instances }) = part else { continue };
            for (partition, until) in partitions.into_iter().zip(until) {
                changed
                    .until
                    .get_mut(usize::from(partition.0))
                    .into_iter()
                    .for_each(|it| *it = until.max(*it));
            }
            changed.missed |= missed;
            for (audience, keys) in instances {
                changed.instances.entry(audience).or_default().extend(keys);
            }
        }
        (changed, is_whole)
    }

    /// One partition of a look of another node.
    pub(super) async fn changes_here(
        &self,
        partition: Partition,
        from: Option<u64>,
        steps_max: usize,
    ) -> Result<Changed, Failure> {
        let group = self.reached(partition, from.unwrap_or(0)).await?;
        if from.is_some_and(|it| was_restored(&group, it)) {
            return Ok(Changed::nothing(std::slice::from_ref(&group.reader), true));
        }
        self.read_changes(&[group], from.map(|it| vec![it]), steps_max).await
    }

    /// It reads on a thread that may block, unless there is nothing to read.
    async fn read_changes(
        &self,
        groups: &[Arc<Group>],
        from: Option<Vec<u64>>,
        steps_max: usize,
    ) -> Result<Changed, Failure> {
        let readers = Vec::from_iter(groups.iter().map(|it| it.reader.clone()));
        let (now, reads, with_people) =
            (Changed::nothing(&readers, false), self.reads.clone(), self.config.has_sign_in());
        let Some(from) = from.filter(|it| *it != now.until) else { return Ok(now) };
        let look = move || reads.changes(&readers, &from, steps_max, with_people);
        tokio::task::spawn_blocking(look).await.map_err(unreadable)?
    }
}

/// True if a restore since this index has taken changes back. No fact says which.
fn was_restored(group: &Group, index: u64) -> bool {
    group.applied_index().saturating_sub(index) >= raft_store::SKIPPED_ENTRIES / 2
}
