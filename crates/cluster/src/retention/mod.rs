//! Removes finished instances whose time is over, while this node leads their partition.
//!
//! It takes a few at a time and rests in between, unless it falls behind. An instance is removed only after its export is on
//! disk, and only if it has not changed since. Everything here can be lost: the rows say what is left.

mod export;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

use actors::ports::Clock;
use actors::request::{Ask, Failure};
use engine::{DefinitionRef, Finished, Millis, Retention};
use futures::future::join_all;
use tokio_util::sync::CancellationToken;

use crate::raft::Group;
use crate::router::Router;
use reads::queries::{GetRemoval, ListAccessRows, unreadable};
use reads::request::HOLDS;
use reads::store::GroupStore;

/// Instances that are removed at once while the removal keeps up.
const TURN_INSTANCES_MIN: usize = 64;
/// Most instances that are removed at once.
const TURN_INSTANCES_MAX: usize = 1_024;
/// The walk pauses when this many instances wait for their removal.
const BACKLOG_MAX: usize = 10_000;
/// Shortest pause after a look at all definitions.
const PAUSE: Duration = Duration::from_secs(1);
/// Pause after a failure.
const FAILURE_PAUSE: Duration = Duration::from_secs(5);
/// The pause is this many times as long as the search among instances that have to stay.
const PAUSE_FACTOR: u32 = 100;

/// A walk through the finished instances of one partition.
struct Sweep {
    router: Arc<Router>,
    group: Arc<Group>,
    /// The rules of the versions so far. A version never changes.
    rules: BTreeMap<DefinitionRef, Retention>,
    /// Where the walk goes on. None at its beginning.
    after: Option<Finished>,
    /// Time of this walk in which it found nothing to remove.
    in_vain: Duration,
    /// The instances that it found.
    due: VecDeque<Finished>,
    /// Instances of the next turn.
    pace: usize,
    /// The fewest finished instances that the partition has had since the backlog was last small.
    finished_least: u64,
}

/// Works until `stop`.
pub async fn run(router: Arc<Router>, group: Arc<Group>, stop: CancellationToken) {
    let partition = group.partition.0;
    let mut sweep = Sweep {
        router,
        group,
        rules: BTreeMap::new(),
        after: None,
        in_vain: Duration::ZERO,
        due: VecDeque::new(),
        pace: TURN_INSTANCES_MIN,
        finished_least: u64::MAX,
    };
    let turns = async {
        loop {
            let pause = sweep.turn().await.unwrap_or_else(|failure| {
                tracing::warn!(
                    event = "removal_waits",
                    partition,
                    error = actors::text_of(&failure)
                );
                FAILURE_PAUSE
            });
            tokio::time::sleep(pause).await;
        }
    };
    stop.run_until_cancelled(turns).await;
}

impl Sweep {
    /// Removes the next instances. Returns how long to rest.
    async fn turn(&mut self) -> Result<Duration, Failure> {
        let Some(actors) = self.group.actors() else {
            self.after = None;
            self.due.clear();
            self.group.removal.backlog.store(0, Ordering::Relaxed);
            return Ok(PAUSE);
        };
        let since = Instant::now();
        self.find().await?;
        self.set_pace()?;
        let next = self.due.drain(..self.pace.min(self.due.len())).collect();
        let due = self.without_held(self.not_needed(next)?).await?;
        if !due.is_empty() && !self.router.config.retention.export.as_os_str().is_empty() {
            let (router, group, due) = (self.router.clone(), self.group.clone(), due.clone());
            let exported =
                tokio::task::spawn_blocking(move || export::write(&router, &group.reader, &due));
            exported.await.map_err(unreadable)??;
        }
        for answer in join_all(due.into_iter().map(|it| actors.ask(Ask::Remove(it)))).await {
            match answer {
                Ok(_) => _ = self.group.removal.removed.fetch_add(1, Ordering::Relaxed),
                // The next walk finds the instance again. A long pause would let the backlog grow.
                Err(Failure::Overloaded { .. }) => {}
                Err(failure) => return Err(failure),
            }
        }
        self.group.removal.backlog.store(self.due.len() as u64, Ordering::Relaxed);
        Ok(if self.after.is_none() && self.due.is_empty() {
            PAUSE.max(std::mem::take(&mut self.in_vain) * PAUSE_FACTOR)
        } else if self.pace > TURN_INSTANCES_MIN {
            Duration::ZERO
        } else {
            since.elapsed()
        })
    }

    /// Walks on until enough instances wait. A new walk begins only when none does, so none waits twice.
    async fn find(&mut self) -> Result<(), Failure> {
        if self.after.is_none() && !self.due.is_empty() {
            return Ok(());
        }
        while self.due.len() < BACKLOG_MAX {
            let due = self.next_due()?;
            self.due.extend(due);
            if self.after.is_none() {
                break;
            }
            tokio::task::yield_now().await;
        }
        if self.due.len() <= TURN_INSTANCES_MIN {
            self.finished_least = u64::MAX;
        }
        self.group.removal.backlog.store(self.due.len() as u64, Ordering::Relaxed);
        Ok(())
    }

    /// Takes more at once until all lost ground is won back, and fewer otherwise. So a backlog never keeps
    /// growing, and an old one is worked off gently.
    fn set_pace(&mut self) -> Result<(), Failure> {
        let finished = self.group.reader.counts().map_err(unreadable)?.finished;
        self.finished_least = self.finished_least.min(finished);
        let pace = if finished > self.finished_least { self.pace * 2 } else { self.pace / 2 };
        self.pace = pace.clamp(TURN_INSTANCES_MIN, TURN_INSTANCES_MAX);
        Ok(())
    }

    /// Leaves out what a family still needs. A caller that goes back needs the instances that it called, and
    /// called instances that still run need their root.
    fn not_needed(&self, all: Vec<Finished>) -> Result<Vec<Finished>, Failure> {
        let (reader, mut free) = (&self.group.reader, Vec::new());
        for it in all {
            let is_needed = match it.root {
                Some(root) => reader.runs(root).map_err(unreadable)?.is_some(),
                None => reader.family(it.instance).map_err(unreadable)? > 0,
            };
            free.extend((!is_needed).then_some(it));
        }
        Ok(free)
    }

    /// Leaves out the instances in which a person with a hold has taken part.
    async fn without_held(&mut self, mut due: Vec<Finished>) -> Result<Vec<Finished>, Failure> {
        if due.is_empty() {
            return Ok(due);
        }
        let (since, query) = (
            Instant::now(),
            ListAccessRows { prefix: HOLDS.into(), from: String::new(), rows_max: usize::MAX },
        );
        let holds = self.router.query(query, Default::default()).await?.found;
        let held: Vec<String> = holds.into_iter().map(|it| it.0).collect();
        // An instance that is not found was removed in part.
        due.retain(|it| {
            held.is_empty()
                || matches!(
                    self.router.reads.find(
                        &self.group.reader,
                        &GetRemoval { instance: it.instance, held: held.clone() }
                    ),
                    Ok(Ok(_)) | Err(Failure::NotFound { .. })
                )
        });
        if due.is_empty() {
            self.in_vain += since.elapsed();
        }
        Ok(due)
    }

    /// The next instances of one version that may be removed.
    fn next_due(&mut self) -> Result<Vec<Finished>, Failure> {
        let reader = self.group.reader.clone();
        let since = Instant::now();
        // Mostly not even the oldest instance of a version is due, so that one is read alone.
        let goes_on = self.after.as_ref().is_some_and(|it| it.at != Millis(u64::MAX));
        let count = if goes_on { TURN_INSTANCES_MIN } else { 1 };
        let rows = reader.finished(self.after.take().as_ref(), count).map_err(unreadable)?;
        let searched = since.elapsed();
        let Some(first) = rows.first().cloned() else { return Ok(Vec::new()) };
        let next_version = Finished { at: Millis(u64::MAX), ..first.clone() };
        // A version that can't be read must not hold up the others.
        self.after = Some(next_version.clone());
        let (rule, now) = (self.rule(&first.definition)?, self.router.accounts.clock.now());
        let mut due = Vec::new();
        for row in rows {
            if !rule.is_over(row.at, now) {
                self.after = Some(next_version);
                break;
            }
            due.push(row.clone());
            self.after = Some(row);
        }
        let due = self.not_needed(due)?;
        if due.is_empty() {
            self.in_vain += searched;
        }
        Ok(due)
    }

    fn rule(&mut self, definition: &DefinitionRef) -> Result<Retention, Failure> {
        if let Some(rule) = self.rules.get(definition) {
            return Ok(rule.clone());
        }
        let model =
            self.router.reads.models.get(&GroupStore(self.group.reader.clone()), definition)?;
        let default = &self.router.config.retention.keep_finished;
        let rule = Retention::of(&model.definition().policies, default);
        self.rules.insert(definition.clone(), rule.clone());
        Ok(rule)
    }
}
