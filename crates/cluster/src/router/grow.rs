//! Changes the layout of a tenant: when an operator asks for it, and by itself on the leader of partition 0.
//!
//! The layout says all that is left to do, so the next leader goes on where the last one died. Partitions
//! are added in three steps. The layout names their nodes, which found them. They get the definitions and
//! the directory, and then count as open. At last all partitions are told, and send new names to them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Weak};
use std::time::Duration;

use actors::request::{Ask, Failure, Install};
use engine::{Deploy, GrowthChange, Partition};
use futures::future::join_all;
use raft_store::{NodeId, PAGE_ROWS_MAX};
use reads::queries::unreadable;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{Router, unavailable};
use crate::members::{Circumstances, Layout, Nodes, Roster, refused};
use crate::raft::GroupStanding;

/// Pause between two looks at the layout.
const PAUSE: Duration = Duration::from_millis(100);
/// Pause after a step that has failed.
const FAILURE_PAUSE: Duration = Duration::from_millis(500);
/// Steps fail for a moment in the ordinary course, as while a new tenant rises to its level.
const WARN_AFTER: Duration = Duration::from_secs(3);

fn not_possible(why: String) -> Failure {
    refused("OPERATION_NOT_POSSIBLE", why)
}

/// True for the refusal of a change of a document that came after another one.
pub(super) fn came_late(failure: &Failure) -> bool {
    matches!(failure, Failure::Rejected { code, .. } if code == "VERSION_CONFLICT")
}

impl Router {
    /// Says on how many nodes the partitions of all tenants live. Then waits until they do, or `wait` is over.
    pub async fn set_replicas(&self, count: u8, wait: Duration) -> Result<(), Failure> {
        self.check_is_server()?;
        self.order_layout(|now| Ok(Layout { replicas: Some(count), ..now.clone() }), wait).await
    }

    /// Raises the number of partitions. Then waits until the new ones take instances, or `wait` is over.
    pub async fn add_partitions(&self, count: u16, wait: Duration) -> Result<(), Failure> {
        if self.config.has_test_clock {
            return Err(not_possible(
                "the test clock knows only one partition; use `quorate server`".into(),
            ));
        }
        self.accounts.exchange().await;
        let with_more = |now: &Layout| {
            match now.planned() {
            planned if planned == count => Ok(now.clone()),
            planned if planned > count => Err(not_possible(format!(
                "there are {planned} partitions, and their number never falls; send the number that there shall be in all"
            ))),
            _ if now.is_adding() || self.links.members.roster().is_changing() => Err(not_possible(
                "another change is under way; wait for that with `quorate cluster wait --caught-up`".into(),
            )),
            _ => now.with_partitions(count, &self.circumstances()).ok_or_else(|| {
                not_possible("too few nodes work to hold a new partition; start the others first".into())
            }),
        }
        };
        self.order_layout(with_more, wait).await
    }

    async fn order_layout(
        &self,
        change: impl Fn(&Layout) -> Result<Layout, Failure>,
        wait: Duration,
    ) -> Result<(), Failure> {
        loop {
            let now = self.newest_layout().await?;
            self.check_level()?;
            let next = change(&now)?;
            if next == *now {
                break;
            }
            match self.ask_partition(Partition(0), Ask::Growth(next.record())).await {
                Err(failure) if !came_late(&failure) => return Err(failure),
                _ => {}
            }
        }
        let until = Instant::now() + wait;
        while self.is_any_moving() && Instant::now() < until && !self.draining.is_cancelled() {
            sleep(PAUSE).await;
        }
        Ok(())
    }

    /// Refuses to grow while a node may come back with a release that knows nothing of it.
    pub(super) fn check_level(&self) -> Result<(), Failure> {
        if self.groups.first.reader.level().map_err(unreadable)? >= GrowthChange::LEVEL {
            return Ok(());
        }
        let level = GrowthChange::LEVEL;
        Err(not_possible(format!(
            "this needs level {level}; upgrade all nodes, and take upgrade.level_max away"
        )))
    }

    /// On how many nodes a partition shall live; 0 for all.
    pub fn replicas(&self) -> u8 {
        if let Some(server) = self.server.get().and_then(Weak::upgrade) {
            return server.replicas();
        }
        let by_itself =
            || self.links.members.roster().spreads_by_itself() && self.check_level().is_ok();
        self.groups
            .layout()
            .replicas
            .or_else(|| by_itself().then_some(self.config.cluster.replicas))
            .unwrap_or(0)
    }

    /// True if this roster has more nodes than a partition needs.
    pub(super) fn is_spread(&self, roster: &Roster) -> bool {
        let nodes = roster.goal().len();
        // No count of replicas is lower, so small clusters need not look it up.
        nodes > 3 && (1..nodes).contains(&self.replicas().into())
    }

    /// True while replicas move or partitions are added, or the next move is about to begin.
    pub fn is_moving(&self) -> bool {
        let layout = self.groups.layout();
        let keeps =
            |it: &Arc<crate::raft::Group>| layout.of(it.partition).names(self.config.node.id);
        layout.is_adding()
            || layout.seats.iter().any(|it| it.next.is_some())
            || self.planned(&layout, &BTreeSet::new()).seats != layout.seats
            || !self.groups.replicas().iter().all(keeps)
    }

    /// The same for the other tenants too, if this is the server itself.
    pub(super) fn is_any_moving(&self) -> bool {
        self.is_moving()
            || self.founded_tenants().iter().any(|it| it.is_moving())
            || self
                .created_are_done
                .get()
                .is_some_and(|are_done| !are_done(&self.links.members.roster()))
    }

    /// A number by which tenants prefer different nodes. That of the server itself is 0.
    pub(super) fn offset(&self) -> usize {
        let (name, server) =
            (&self.config.source.tenant, self.server.get().and_then(Weak::upgrade));
        let configured =
            server.and_then(|it| it.config.tenants.iter().position(|it| it.source.tenant == *name));
        match configured {
            Some(at) => at + 1,
            None if name.is_empty() => 0,
            None => usize::from(Uuid::new_v5(&Uuid::nil(), name.as_bytes()).as_u128() as u16),
        }
    }

    fn circumstances(&self) -> Circumstances {
        let roster = self.links.members.roster();
        let zone = |node: NodeId| match node == self.config.node.id {
            true => Some((node, self.config.node.zone.clone())),
            false => Some((node, self.accounts.heard_from(node)?.account.more.zone.clone())),
        };
        Circumstances {
            replicas: self.replicas(),
            present: roster.present(),
            goal: roster.goal(),
            working: roster.ids().into_iter().filter(|it| self.accounts.votes(*it)).collect(),
            zones: roster.ids().into_iter().filter_map(zone).collect(),
            offset: self.offset(),
        }
    }

    fn planned(&self, layout: &Layout, arrived: &BTreeSet<Partition>) -> Layout {
        if layout.revision == 0 && !self.is_spread(&self.links.members.roster()) {
            return layout.clone();
        }
        let now = self.circumstances();
        let mut next = layout.planned_for(&now, arrived);
        // From here on, the settings of single nodes no longer count.
        if now.is_spread() && self.server.get().is_none() {
            next.replicas = Some(now.replicas);
        }
        next
    }

    /// Takes the next steps of the layout while this node leads partition 0. It never ends.
    pub async fn lay_out(self: Arc<Self>) {
        let (mut said, mut well_at) = (String::new(), Instant::now());
        loop {
            sleep(PAUSE).await;
            if self.groups.first.actors().is_some()
                && let Err(failure) = Box::pin(self.next_layout()).await
            {
                let why = actors::text_of(&failure);
                if why != said && well_at.elapsed() > WARN_AFTER && !came_late(&failure) {
                    tracing::warn!(event = "layout_waits", tenant = self.config.source.tenant, why);
                    said = why;
                }
                sleep(FAILURE_PAUSE).await;
            } else {
                well_at = Instant::now();
            }
        }
    }

    async fn next_layout(&self) -> Result<(), Failure> {
        let layout = self.groups.refresh().map_err(unreadable)?;
        let arrived = self.arrived(&layout).await;
        let mut next = self.planned(&layout, &arrived);
        if next != *layout {
            // This node may have an old number of replicas.
            if let Some(server) = self.server.get().and_then(Weak::upgrade) {
                server.newest_layout().await?;
                next = self.planned(&layout, &arrived);
            }
        } else if layout.planned() > layout.partitions() {
            // One after the other, because each needs the whole directory in memory.
            for partition in (layout.partitions()..layout.planned()).map(Partition) {
                self.fill(partition).await?;
            }
            next.counts.push(layout.planned());
        } else if layout.is_adding() {
            for partition in (0..layout.partitions()).rev().map(Partition) {
                self.ask_partition(
                    partition,
                    Ask::Growth(GrowthChange::Counts(layout.counts.clone())),
                )
                .await?;
            }
            next.told = layout.counts.len();
            tracing::info!(event = "partitions_added", partitions = layout.partitions());
        }
        if next != *layout {
            self.ask_here(Partition(0), Ask::Growth(next.record())).await?;
            log_moves(&layout, &*self.groups.refresh().map_err(unreadable)?);
        }
        Ok(())
    }

    /// The partitions whose leaders say that their moves are over.
    async fn arrived(&self, layout: &Layout) -> BTreeSet<Partition> {
        let roster = self.links.members.roster();
        let moving = (0..).map(Partition).zip(&layout.seats).filter(|it| it.1.next.is_some());
        let asked = Vec::from_iter(moving.map(|(partition, seats)| {
            let (wanted, is_placed, goal) =
                (seats.wanted(), !seats.wanted().is_empty(), roster.goal());
            async move {
                let standing =
                    GroupStanding::ask(&self.groups, &self.links, partition).await.ok()?;
                let voters = standing.voters?;
                let is_over = if is_placed {
                    voters == *wanted && standing.members == voters
                } else {
                    voters == goal
                };
                is_over.then_some(partition)
            }
        }));
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Gives a new partition all definitions and the directory. What comes later is distributed to it as to all.
    async fn fill(&self, partition: Partition) -> Result<(), Failure> {
        let (reader, until) =
            (self.groups.first.reader.clone(), Instant::now() + self.config.request_timeout());
        // A deposed leader, or a new one that is behind, would send less than has been distributed.
        self.groups.first.barrier.pass().await.map_err(unavailable)?;
        // It rises to the level of the others by itself, and then takes this record.
        while let Err(failure) =
            self.ask_partition(partition, Ask::Growth(GrowthChange::Counts(Vec::new()))).await
        {
            if Instant::now() > until {
                let (layout, why) = (self.groups.layout(), actors::text_of(&failure));
                let nodes = &layout.of(partition).now;
                return Err(unavailable(format!(
                    "partition {partition} on the nodes {nodes:?}: {why}"
                )));
            }
            sleep(PAUSE).await;
        }
        let mut page = reader.definitions(None, PAGE_ROWS_MAX).map_err(unreadable)?;
        while let Some(last) = page.last().map(|it| (it.key.clone(), it.version)) {
            let mut files = BTreeMap::<_, Vec<_>>::new();
            page.into_iter().for_each(|row| files.entry(row.digest).or_default().push(row));
            for (digest, definitions) in files {
                let file = reader
                    .file(digest)
                    .map_err(unreadable)?
                    .ok_or_else(|| unavailable("a file is missing"))?;
                let deploy = Deploy {
                    now: definitions[0].deployed_at,
                    files: [(digest, file)].into(),
                    definitions,
                };
                self.ask_partition(partition, Ask::Install(Install::Definitions(deploy))).await?;
            }
            page =
                reader.definitions(Some((&last.0, last.1)), PAGE_ROWS_MAX).map_err(unreadable)?;
        }
        let pieces = tokio::task::spawn_blocking(move || reader.directory_pieces()).await;
        for piece in pieces.map_err(unreadable)?.map_err(unreadable)? {
            self.ask_partition(partition, Ask::Growth(piece)).await?;
        }
        Ok(())
    }
}

fn log_moves(before: &Layout, after: &Layout) {
    for (partition, (old, new)) in before.seats.iter().zip(&after.seats).enumerate() {
        let named = |it: &Nodes| if it.is_empty() { "all".to_owned() } else { format!("{it:?}") };
        if old.next.as_ref() == Some(&new.now) {
            tracing::info!(event = "partition_moved", partition, nodes = named(&new.now));
        }
        if let Some(to) = new.next.as_ref().filter(|_| old.next != new.next) {
            tracing::info!(
                event = "partition_moves",
                partition,
                from = named(&new.now),
                to = named(to)
            );
        }
    }
}
