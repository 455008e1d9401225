//! Looks for changed instances, once for all streams of this node.
//!
//! Every node applies the log of every partition. So this reads only the own state, and a change of
//! leader does not disturb it. It looks only while a stream listens.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actors::request::Failure;
use raft_store::StateReader;
use tokio::sync::{Semaphore, broadcast};
use tokio::time::{Instant, timeout_at};

use super::Router;
use reads::queries::Changed;

/// Shortest pause between two looks.
const PAUSE: Duration = Duration::from_millis(200);
/// The pause is at least this many times as long as the look. So looks take a fifth of a core at most.
const PAUSE_FACTOR: u32 = 4;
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
        let looks = self
            .lookout
            .sender()
            .get_or_insert_with(|| {
                let from = Changed::nothing(&self.readers(), false).until;
                tokio::spawn(self.clone().look_out(from));
                broadcast::Sender::new(LOOKS_KEPT_MAX)
            })
            .subscribe();
        let resumes = from.is_some();
        let first = self.resume(from).await;
        (first.unwrap_or_else(|| Changed::nothing(&self.readers(), resumes)), looks)
    }

    /// None if this node can't say soon what has changed since.
    async fn resume(&self, from: Option<Vec<u64>>) -> Option<Changed> {
        let from = from.filter(|it| it.len() == self.groups.len())?;
        let until = Instant::now() + RESUME_TIMEOUT;
        for (group, index) in self.groups.iter().zip(&from) {
            group.wait_applied(*index, until).await.then_some(())?;
            // A restore since then has taken changes back, and no fact says which.
            let since = group.applied_index().saturating_sub(*index);
            (since < raft_store::SKIPPED_ENTRIES / 2).then_some(())?;
        }
        let turn = timeout_at(until, self.lookout.resuming.clone().acquire_owned()).await.ok()?;
        let look = self.look(from, RESUME_STEPS_MAX);
        tokio::task::spawn_blocking(move || (look(), turn).0).await.ok()?.ok()
    }

    async fn look_out(self: Arc<Self>, mut from: Vec<u64>) {
        let (mut pause, mut led_at) = (PAUSE, Instant::now());
        loop {
            self.draining.run_until_cancelled(tokio::time::sleep(pause)).await;
            let since = Instant::now();
            if self.groups.iter().all(|it| it.leader_at_work().is_some()) {
                led_at = since;
            }
            let is_over = self.draining.is_cancelled() || since - led_at > LEADERLESS_MAX;
            if self.lookout.sender().take_if(|it| is_over || it.receiver_count() == 0).is_some() {
                return;
            }
            let looked = tokio::task::spawn_blocking(self.look(from.clone(), LOOK_STEPS_MAX)).await;
            // While a snapshot is installed, nothing can be read. The next look begins at the same place.
            if let Ok(Ok(changed)) = looked
                && changed.until != from
            {
                from.clone_from(&changed.until);
                let _nobody = self.lookout.sender().as_ref().map(|it| it.send(changed.into()));
            }
            pause = PAUSE.max(since.elapsed() * PAUSE_FACTOR);
        }
    }

    /// The work of one look, for a thread that may block.
    fn look(
        &self,
        from: Vec<u64>,
        steps_max: usize,
    ) -> impl FnOnce() -> Result<Changed, Failure> + use<> {
        let (reads, readers, with_people) =
            (self.reads.clone(), self.readers(), self.config.has_sign_in());
        move || reads.changes(&readers, &from, steps_max, with_people)
    }

    fn readers(&self) -> Vec<StateReader> {
        self.groups.iter().map(|it| it.reader.clone()).collect()
    }
}
