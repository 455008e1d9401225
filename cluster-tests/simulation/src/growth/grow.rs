//! Takes the next steps of the layout on the leader of partition 0, as `router/grow.rs` does.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use actors::ports::Peers;
use actors::request::{Ask, Failure, Install};
use engine::{Deploy, GrowthChange, Partition};
use futures::future::join_all;
use raft_store::{PAGE_ROWS_MAX, Payload};
use tokio::time::sleep;

use super::PAUSE;
use super::layout::{Layout, Seats};
use super::plan::Circumstances;
use crate::node::Node;

impl Node {
    pub(super) async fn lay_out(self: Arc<Self>) {
        loop {
            sleep(PAUSE).await;
            if self.first().actors().is_some() && Box::pin(self.next_layout()).await.is_err() {
                sleep(PAUSE * 5).await;
            }
        }
    }

    pub(super) fn circumstances(&self) -> Circumstances {
        let (roster, layout) = (self.roster(), self.layout());
        let working = roster.ids().into_iter().filter(|it| self.votes(*it)).collect();
        self.world.lock().growth.circumstances(&roster, &layout, working)
    }

    async fn next_layout(&self) -> Result<(), Failure> {
        let layout = self.refresh().map_err(unavailable)?;
        // The server has no replicas to spread below this level.
        if self.store.reader(Partition(0)).level().map_err(unavailable)? < GrowthChange::LEVEL {
            return Ok(());
        }
        let arrived = self.arrived(&layout).await;
        let mut next = layout.planned_for(&self.circumstances(), &arrived);
        if next == *layout && layout.planned() > layout.partitions() {
            for partition in (layout.partitions()..layout.planned()).map(Partition) {
                self.fill(partition).await?;
            }
            next.counts.push(layout.planned());
        } else if next == *layout && layout.is_adding() {
            for partition in (0..layout.partitions()).rev().map(Partition) {
                let counts = GrowthChange::Counts(layout.counts.clone());
                self.router.ask(partition, Ask::Growth(counts)).await?;
            }
            next.told = layout.counts.len();
        }
        if next != *layout {
            self.ask(Partition(0), Ask::Growth(next.record())).await?;
            self.refresh().map_err(unavailable)?;
        }
        Ok(())
    }

    /// The partitions whose leaders say that their moves are over.
    async fn arrived(&self, layout: &Layout) -> BTreeSet<Partition> {
        let goal = self.roster().goal();
        let is_over = async |partition, seats: &Seats| {
            let (standing, wanted) = (self.standing(partition).await?, seats.wanted());
            let voters = standing.voters?;
            let is_over = match wanted.is_empty() {
                true => voters == goal,
                false => voters == *wanted && standing.members == voters,
            };
            is_over.then_some(partition)
        };
        let moving = (0..).map(Partition).zip(&layout.seats).filter(|it| it.1.next.is_some());
        let asked = Vec::from_iter(moving.map(|(partition, seats)| is_over(partition, seats)));
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Gives a new partition all definitions and the directory.
    async fn fill(&self, partition: Partition) -> Result<(), Failure> {
        // The layout may be newer than the rows of this node.
        self.layout_here().await?;
        self.router.ask(partition, Ask::Growth(GrowthChange::Counts(Vec::new()))).await?;
        let (reader, mut files) = (self.store.reader(Partition(0)), BTreeMap::<_, Vec<_>>::new());
        for row in reader.definitions(None, PAGE_ROWS_MAX).map_err(unavailable)? {
            files.entry(row.digest).or_default().push(row);
        }
        for (digest, definitions) in files {
            let file = reader.file(digest).map_err(unavailable)?.expect("no file is removed");
            let (now, files) = (definitions[0].deployed_at, [(digest, file)].into());
            let install = Install::Definitions(Deploy { now, files, definitions });
            self.router.ask(partition, Ask::Install(install)).await?;
        }
        for piece in reader.directory_pieces().map_err(unavailable)? {
            self.router.ask(partition, Ask::Growth(piece)).await?;
        }
        Ok(())
    }

    /// Raises the new partitions that this node leads to the level of the others.
    pub(super) async fn raise_levels(self: Arc<Self>) {
        loop {
            sleep(PAUSE * 3).await;
            for group in self.replicas() {
                if group.leader() == Some(self.id) && self.awaits_level(group.partition) {
                    let raising = group.raft.client_write(Payload::raising(engine::LEVEL));
                    // After a failure, the next look or the next leader tries again.
                    let _again = tokio::time::timeout(PAUSE * 10, raising).await;
                }
            }
        }
    }

    /// True for a replica of an added partition that is still at the first level.
    pub(crate) fn awaits_level(&self, partition: Partition) -> bool {
        let is_added = partition.0 >= self.world.lock().partitions;
        is_added && self.store.reader(partition).level().is_ok_and(|it| it < engine::LEVEL)
    }
}

fn unavailable(error: impl ToString) -> Failure {
    Failure::Unavailable { message: error.to_string() }
}
