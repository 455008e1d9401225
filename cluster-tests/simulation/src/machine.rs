//! The machine of one node: a folder, and a runtime while the node runs.
//!
//! Each node has a runtime of its own, whose time stands still unless the simulation moves it. So a
//! crash is a runtime that is dropped, and a pause is one that is left out for a while.

use std::fs::{self, File};
use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::Clock;
use engine::Millis;
use raft_store::NodeId;
use tokio::runtime::{Builder, Runtime};
use tokio::time::Instant;

use crate::node::{Node, judge_stop};
use crate::world::World;

/// The time of day at which every seed begins.
const BEGIN: Millis = Millis(1_800_000_000_000);

/// A runtime that follows the virtual time.
pub(crate) struct Timeline {
    pub(crate) runtime: Runtime,
    clock: TrueClock,
}

/// The virtual time, as the tasks of one runtime read it.
#[derive(Clone, Copy)]
pub(crate) struct TrueClock {
    born: Instant,
    born_ms: u64,
}

impl Clock for TrueClock {
    fn now(&self) -> Millis {
        Millis(BEGIN.0 + self.born_ms + self.born.elapsed().as_millis() as u64)
    }
}

impl Timeline {
    pub(crate) fn new(born_ms: u64) -> Self {
        let runtime = Builder::new_current_thread().enable_time().start_paused(true).build();
        let runtime = runtime.expect("a runtime without threads needs nothing");
        let born = runtime.block_on(async { Instant::now() });
        Self { runtime, clock: TrueClock { born, born_ms } }
    }

    /// Runs its tasks for this span. If it was left out before, its time jumps first.
    pub(crate) fn run(&self, from_ms: u64, until_ms: u64) {
        let at = |ms: u64| self.clock.born + Duration::from_millis(ms - self.clock.born_ms);
        self.runtime.block_on(async {
            if at(from_ms) > Instant::now() {
                tokio::time::advance(at(from_ms) - Instant::now()).await;
            }
            tokio::time::sleep_until(at(until_ms)).await;
        });
    }
}

pub(crate) struct Machine {
    id: NodeId,
    /// None while the node is down. The tasks end before the node does.
    pub(crate) life: Option<(Timeline, Arc<Node>)>,
    pub(crate) down_until_ms: u64,
    pub(crate) paused_until_ms: u64,
    /// Until when the disk syncs nothing.
    pub(crate) stalled_until_ms: u64,
}

impl Machine {
    pub(crate) fn new(id: NodeId) -> Self {
        Self { id, life: None, down_until_ms: 0, paused_until_ms: 0, stalled_until_ms: 0 }
    }

    pub(crate) fn node(&self) -> Option<&Arc<Node>> {
        self.life.as_ref().map(|(_, node)| node)
    }

    /// Lets the node and its disk work for this span.
    pub(crate) fn run(&mut self, world: &World, from_ms: u64, until_ms: u64) {
        if self.life.is_none() && from_ms >= self.down_until_ms {
            self.start(world, from_ms);
        }
        let life = self.life.as_ref().filter(|_| from_ms >= self.paused_until_ms);
        let Some((timeline, node)) = life else { return };
        if from_ms >= self.stalled_until_ms && world.lock().chance(0.7) {
            node.store.sync_log();
        }
        if world.lock().chance(0.001) {
            // The store reports a failure by itself.
            let _reported = node.store.flush_state();
        }
        timeline.run(from_ms, until_ms);
        if node.store.has_failed() {
            self.kill(world, until_ms);
        }
    }

    fn start(&mut self, world: &World, now_ms: u64) {
        world.lock().note(&format!("node {} starts", self.id));
        match Node::open(world, self.id, &self.folder()) {
            Ok(node) => {
                let timeline = Timeline::new(now_ms);
                timeline.runtime.spawn(node.clone().run(timeline.clock));
                self.life = Some((timeline, node));
            }
            Err(error) => judge_stop(world, self.id, &error.to_string()),
        }
    }

    /// Ends the node at once. Its state is that of the last flush. Writes of the log that wait may
    /// reach the disk, but nobody hears of it.
    pub(crate) fn kill(&mut self, world: &World, until_ms: u64) {
        let Some((timeline, node)) = self.life.take() else { return };
        drop(timeline);
        if world.lock().chance(0.5) {
            node.store.sync_log();
        }
        (self.down_until_ms, self.paused_until_ms) = (until_ms, 0);
    }

    /// Does the same, and the log also loses what it wrote without a sync: see `system.c`.
    pub(crate) fn cut_power(&mut self, world: &World, until_ms: u64) {
        self.kill(world, until_ms);
        self.drop_unsynced().expect("the folder of a node can be written");
    }

    fn drop_unsynced(&self) -> io::Result<()> {
        for file in fs::read_dir(self.folder().join("log"))? {
            let path = file?.path();
            if path.extension().is_some_and(|it| it == "log") {
                let synced = fs::read_to_string(path.with_extension("log.synced"));
                let bytes = synced.map_or(Ok(0), |it| it.parse()).map_err(io::Error::other)?;
                File::options().write(true).open(path)?.set_len(bytes)?;
            }
        }
        Ok(())
    }

    pub(crate) fn folder(&self) -> PathBuf {
        PathBuf::from(format!("node-{}", self.id))
    }
}
