//! Removes finished instances whose time is over, while this node leads their partition.
//!
//! It takes a few at a time, and rests in between. An instance is removed only after its export is on
//! disk, and only if it has not changed since. Everything here can be lost: the rows say what is left.

mod export;

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use actors::ports::Clock;
use actors::request::{Ask, Failure};
use engine::{DefinitionRef, Finished, Millis, Retention};
use futures::future::try_join_all;
use tokio_util::sync::CancellationToken;

use crate::raft::Group;
use crate::reads::unreadable;
use crate::request::{AccessQuery, Found, HOLDS, Query, Read};
use crate::router::Router;
use crate::store::GroupStore;

/// Most instances that are removed at once.
const TURN_INSTANCES_MAX: usize = 64;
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
}

/// Works until `stop`.
pub(crate) async fn run(router: Arc<Router>, group: Arc<Group>, stop: CancellationToken) {
    let partition = group.partition.0;
    let mut sweep =
        Sweep { router, group, rules: BTreeMap::new(), after: None, in_vain: Duration::ZERO };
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
    /// Removes the next few instances. Returns how long to rest.
    async fn turn(&mut self) -> Result<Duration, Failure> {
        let Some(actors) = self.group.actors() else { return Ok(PAUSE) };
        let since = Instant::now();
        let due = self.next_due()?;
        let due = self.without_held(due).await?;
        if !due.is_empty() && !self.router.config.retention.export.as_os_str().is_empty() {
            let (router, group, due) = (self.router.clone(), self.group.clone(), due.clone());
            let exported =
                tokio::task::spawn_blocking(move || export::write(&router, &group.reader, &due));
            exported.await.map_err(unreadable)??;
        }
        try_join_all(due.into_iter().map(|finished| actors.ask(Ask::Remove(finished)))).await?;
        Ok(match self.after {
            Some(_) => since.elapsed(),
            None => PAUSE.max(std::mem::take(&mut self.in_vain) * PAUSE_FACTOR),
        })
    }

    /// Leaves out the instances in which a person with a hold has taken part.
    async fn without_held(&mut self, mut due: Vec<Finished>) -> Result<Vec<Finished>, Failure> {
        if due.is_empty() {
            return Ok(due);
        }
        let (since, query) = (
            Instant::now(),
            Query::Access(AccessQuery::Rows(HOLDS.into(), String::new(), usize::MAX)),
        );
        let Found::Rows(holds) =
            self.router.read(Read { query, freshness: Default::default() }).await?.found
        else {
            return Ok(Vec::new());
        };
        let held: Vec<String> = holds.into_iter().map(|it| it.0).collect();
        // An instance that is not found was removed in part.
        due.retain(|it| {
            held.is_empty()
                || matches!(
                    self.router
                        .reads
                        .find(&self.group.reader, &Query::Removal(it.instance, held.clone())),
                    Ok(Found::Removal(Ok(_))) | Err(Failure::NotFound { .. })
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
        let rows =
            reader.finished(self.after.take().as_ref(), TURN_INSTANCES_MAX).map_err(unreadable)?;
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
            // A caller that goes back needs the instances that it called.
            // Called instances that still run need their root.
            let is_needed = match row.root {
                Some(root) => reader.runs(root).map_err(unreadable)?.is_some(),
                None => reader.family(row.instance).map_err(unreadable)? > 0,
            };
            if !is_needed {
                due.push(row.clone());
            }
            self.after = Some(row);
        }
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
