//! Follows the layout and the roster from outside, and judges where the replicas are.

use std::collections::BTreeSet;
use std::sync::Arc;

use engine::Partition;
use raft_store::PAGE_ROWS_MAX;

use super::follow_roster::wanted;
use super::layout::{Layout, Nodes};
use super::roster::Roster;
use super::{ADDITIONS, MOVES, SENT_ON};
use crate::report::Violation;
use crate::run::Cluster;
use crate::world::Inner;

impl Inner {
    /// Takes a committed layout, if it is the newest.
    pub(super) fn see_layout(&mut self, told: &Arc<Layout>) {
        let before = self.growth.layout.clone();
        if told.revision <= before.revision {
            return;
        }
        self.note(&format!("{told:?}"));
        let seats = before.seats.iter().zip(&told.seats);
        let moved = seats.filter(|(old, new)| old.next.as_ref() == Some(&new.now));
        self.count(MOVES, moved.count() as u64);
        self.count(ADDITIONS, (told.partitions() - before.partitions()).into());
        self.growth.layout = told.clone();
    }

    /// The same for a roster. New members get a machine, and removed ones are switched off at once.
    pub(super) fn see_roster(&mut self, told: &Roster) {
        if told.revision <= self.growth.roster.revision {
            return;
        }
        self.note(&format!("{told:?}"));
        for node in told.ids() {
            if !self.nodes.contains(&node) {
                self.count("growth: nodes added", 1);
                self.growth.rosters.insert(node, told.clone());
                self.growth.newcomers.insert(node);
            }
        }
        for node in &told.removed - &self.growth.roster.removed {
            self.count("growth: nodes removed", 1);
            let mut groups = self.growth.members.iter();
            if let Some((at, _)) = groups.find(|it| it.1.voter_ids().any(|it| it == node)) {
                let text = format!("node {node} is removed, and still votes in partition {at}");
                self.violate(Violation::Misplaced, text);
            }
        }
        (self.nodes, self.growth.roster) = (told.ids(), told.clone());
    }

    pub(crate) fn see_start_sent_on(&mut self) {
        self.count(SENT_ON, 1);
    }
}

impl Cluster {
    /// True if nothing moves any more, and each node has exactly the replicas that the layout gives it.
    pub(crate) fn is_laid_out(&self) -> bool {
        let world = self.world.lock();
        let (growth, layout, roster) = (&world.growth, &world.growth.layout, &world.growth.roster);
        let now = growth.circumstances(roster, layout, roster.goal());
        let is_placed = |partition| {
            let (nodes, members) =
                (wanted(partition, roster, layout), growth.members.get(&partition));
            let holders = self.nodes().filter(|it| it.holds(partition));
            let has_them = |it: &raft_store::Membership| {
                it.get_joint_config()[..] == [nodes.clone()]
                    && it.non_write_voter_ids().next().is_none()
            };
            layout.of(partition).next.is_none()
                && Nodes::from_iter(holders.map(|it| it.id)) == nodes
                && members.is_some_and(|it| has_them(it.membership()))
        };
        !growth.is_on
            || !roster.is_changing()
                && !layout.is_adding()
                && growth.newcomers.is_disjoint(&roster.goal())
                && layout.planned_for(&now, &BTreeSet::new()).seats == layout.seats
                && (0..layout.planned()).map(Partition).all(is_placed)
    }

    /// Once all is at rest, every replica has the definitions and the directory of partition 0, and
    /// knows all numbers of partitions. The other nodes have no row.
    pub(crate) fn check_replicas(&self) {
        let counts = self.world.lock().growth.layout.counts.clone();
        for node in self.nodes() {
            let shared = |partition| {
                let reader = node.store.reader(partition);
                let told = reader.partition_counts().ok().filter(|it| !it.is_empty());
                let definitions = reader.definitions(None, PAGE_ROWS_MAX).ok();
                (told.unwrap_or(counts[..1].to_vec()), definitions, reader.directory().ok())
            };
            let (_, definitions, directory) = shared(Partition(0));
            let first = (counts.clone(), definitions, directory);
            for partition in (0..node.store.partitions()).map(Partition) {
                let wrong = match node.holds(partition) {
                    true => (shared(partition) != first).then_some("lacks what partition 0 has"),
                    false => {
                        let rows = node.store.all_rows(partition).expect("the state can be read");
                        (!rows.is_empty()).then_some("has left rows behind")
                    }
                };
                if let Some(wrong) = wrong {
                    let text = format!("partition {partition} on node {} {wrong}", node.id);
                    self.world.lock().violate(Violation::Misplaced, text);
                }
            }
        }
    }
}
