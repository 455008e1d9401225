//! The clock of `quorate dev`, which tests move.
//!
//! It goes from due time to due time, and stands still at each until the actors have done what is due
//! there. It fires nothing itself, and never goes back: the data folder keeps how far it is ahead.

mod backlog;

use std::collections::{BTreeMap, VecDeque};
use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actors::ports::Clock;
use cluster::raft::Group;
use cluster::router::Router;
use engine::Millis;
use reads::clock::ClusterClock;
use reads::queries::unreadable;
use tokio::sync::Mutex;
use uuid::Uuid;

pub(crate) use self::backlog::Backlog;
use self::backlog::Work;
use crate::error::{Answered, ApiError};

/// The file in the data folder that says by how many milliseconds the clock is ahead.
const FILE: &str = "clock";
/// Most due times at which one request stops. A timer may repeat every second.
const STOPS_MAX: usize = 2_000;
/// Longest real time of one request, beside its wait for a handler.
const WORK_TIME_MAX: Duration = Duration::from_secs(60);
/// How long the clock waits for a job that a worker has, because a move may end the lease.
const JOB_WAIT_MAX: Duration = Duration::from_secs(1);
/// Shortest wait for one piece of the node's own work, however short that for handlers is.
const OWN_WAIT_MIN: Duration = Duration::from_secs(10);
/// Longest pause between two looks at the work.
const PAUSE_MAX: Duration = Duration::from_millis(20);
/// Most request ids that are remembered.
const REQUESTS_MAX: usize = 10_000;

pub(crate) struct TestClock {
    clock: Arc<ClusterClock>,
    /// A development node has only this partition.
    group: Arc<Group>,
    file: PathBuf,
    /// The newest requests, each with its goal. Whoever holds this lock may move the clock.
    requests: Mutex<VecDeque<(Uuid, Goal, Millis)>>,
}

/// Where a request wants the clock.
#[derive(Clone, PartialEq, Eq)]
pub(crate) enum Goal {
    By(String),
    To(i64),
}

/// What a request has left undone.
pub(crate) struct Moved {
    pub(crate) backlog: Backlog,
    /// Why the clock is not at its goal.
    pub(crate) shortfall: Option<String>,
}

impl TestClock {
    /// Puts the node's clock where it was before a restart. No actor may have read it yet.
    pub(crate) fn resume(router: &Router) -> Self {
        let (clock, group) = (router.accounts.clock.clone(), router.groups.first.clone());
        let file = router.config.node.data.join(FILE);
        let kept = std::fs::read_to_string(&file).ok().and_then(|it| it.trim().parse().ok());
        clock.skip(kept.unwrap_or_default());
        // The file may be lost, or the machine's clock may have gone back.
        clock.hold_at(group.reader.time().unwrap_or_default());
        clock.release();
        Self { clock, group, file, requests: Mutex::default() }
    }

    pub(crate) fn now(&self) -> Millis {
        self.clock.now()
    }

    /// What is under way or planned at this moment.
    pub(crate) fn backlog(&self) -> Answered<Backlog> {
        Ok(Backlog::read(&self.group.reader, self.now()).map_err(unreadable)?)
    }

    /// The calls of a backlog that have failed and will be made again, in words.
    pub(crate) fn failed_calls(&self, backlog: &Backlog) -> Answered<Vec<String>> {
        Ok(backlog.failed(&self.group.reader).map_err(unreadable)?)
    }

    /// Waits until all that is due has happened. `wait` is the longest wait for a handler.
    pub(crate) async fn settle(&self, wait: Duration) -> Answered<Moved> {
        let mut waiting = Waiting::new(self, wait);
        let backlog = waiting.until_idle(false).await?;
        Ok(Moved { backlog, shortfall: waiting.overtime() })
    }

    /// Moves the clock. `time_of` says what time the goal is, given the present one.
    pub(crate) async fn advance(
        &self,
        (request_id, goal): (Option<Uuid>, Goal),
        time_of: fn(&Goal, Millis) -> Answered<Millis>,
        wait: Duration,
    ) -> Answered<Moved> {
        let mut requests = self.requests.lock().await;
        let end = match requests.iter().find(|it| Some(it.0) == request_id) {
            Some((_, first, end)) if *first == goal => *end,
            Some((id, ..)) => {
                let message = format!("request {id} has moved the clock elsewhere; send a new id");
                return Err(ApiError::new("IDEMPOTENCY_CONFLICT", message));
            }
            None => {
                let end = time_of(&goal, self.now())?;
                requests.extend(request_id.map(|id| (id, goal, end)));
                if requests.len() > REQUESTS_MAX {
                    requests.pop_front();
                }
                end
            }
        };
        // If the node ends on the way, it starts again at the goal.
        self.keep(end.0.saturating_sub(self.now().0))?;
        let moved = self.move_to(end, wait).await;
        self.keep(0)?;
        moved
    }

    async fn move_to(&self, end: Millis, wait: Duration) -> Answered<Moved> {
        let _held = Held::new(&self.clock);
        let mut waiting = Waiting::new(self, wait);
        let mut stops = 0;
        loop {
            let is_there = self.now() >= end;
            let backlog = waiting.until_idle(!is_there).await?;
            let shortfall = waiting.overtime().or_else(|| {
                (stops == STOPS_MAX && !is_there).then(|| {
                    format!(
                        "the clock has stopped early, after {STOPS_MAX} due times; advance again"
                    )
                })
            });
            if is_there || shortfall.is_some() {
                return Ok(Moved { backlog, shortfall });
            }
            self.clock.hold_at(backlog.next_due.map_or(end, |due| due.min(end)));
            stops += 1;
        }
    }

    /// Writes how far the clock is ahead, with what it is about to skip.
    fn keep(&self, more_ms: u64) -> Answered<()> {
        let new = self.file.with_extension("new");
        let written = std::fs::write(&new, format!("{}\n", self.clock.skipped_ms() + more_ms));
        written.and_then(|()| std::fs::rename(new, &self.file)).map_err(|error| {
            ApiError::internal(format!("{} can't be written: {error}", self.file.display()))
        })
    }
}

/// The clock stands still until this is dropped, also if the caller goes away. Otherwise each timer
/// that follows from another would be a little late, and miss the goal.
struct Held<'a>(&'a ClusterClock);

impl<'a> Held<'a> {
    fn new(clock: &'a ClusterClock) -> Self {
        clock.hold_at(clock.now());
        Self(clock)
    }
}

impl Drop for Held<'_> {
    fn drop(&mut self) {
        self.0.release();
    }
}

/// The patience of one request.
struct Waiting<'a> {
    of: &'a TestClock,
    wait: Duration,
    until: Instant,
    /// Since when each thing has been under way. What has used up its wait stays, so that a handler that
    /// hangs costs that time only once.
    since: BTreeMap<Work, Instant>,
}

impl<'a> Waiting<'a> {
    fn new(of: &'a TestClock, wait: Duration) -> Self {
        Self { of, wait, until: Instant::now() + WORK_TIME_MAX + wait, since: BTreeMap::new() }
    }

    fn overtime(&self) -> Option<String> {
        let message = "the clock has stopped early, because new work keeps coming; advance again";
        (Instant::now() >= self.until).then(|| message.to_owned())
    }

    /// Returns when nothing is under way that is still worth a wait.
    async fn until_idle(&mut self, waits_for_jobs: bool) -> Answered<Backlog> {
        let mut pause = Duration::from_millis(1);
        loop {
            let actors = self.of.group.actors().ok_or_else(ApiError::not_ready)?;
            let before = actors.wake().await?;
            let backlog = self.of.backlog()?;
            // Work goes from one table to another, so the rows count only if no record came between.
            let is_idle = !self.is_worth_a_wait(&backlog, waits_for_jobs)
                && before.is_some()
                && before == actors.wake().await?;
            if is_idle || self.overtime().is_some() {
                return Ok(backlog);
            }
            tokio::time::sleep(pause).await;
            pause = PAUSE_MAX.min(pause + pause / 4);
        }
    }

    fn is_worth_a_wait(&mut self, backlog: &Backlog, waits_for_jobs: bool) -> bool {
        let (now, wait) = (Instant::now(), self.wait);
        let is_over = |work: &Work, since: Instant| match work {
            Work::Leased(_) => !waits_for_jobs || now >= since + JOB_WAIT_MAX,
            Work::Call(_) => now >= since + wait,
            _ => now >= since + wait.max(OWN_WAIT_MIN),
        };
        self.since.retain(|work, since| backlog.work.contains(work) || is_over(work, *since));
        let awaited = backlog.work.iter().filter(|work| {
            let since = *self.since.entry((*work).clone()).or_insert(now);
            !is_over(work, since)
        });
        awaited.count() > 0
    }
}
