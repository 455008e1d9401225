//! What goes wrong. Faults overlap, and each one ends with the time of faults at the latest.

use std::collections::BTreeSet;

use engine::Partition;
use openraft::ChangeMembers;
use raft_store::{FaultPoint, NodeId, Peer};

use crate::machine::Machine;
use crate::network::{CLIENTS, serve};
use crate::router::Router;
use crate::run::Cluster;
use crate::world::Inner;

/// The reason of a write that the simulation makes fail.
pub(crate) const DISK_FAILS: &str = "the simulated disk fails";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    Kill,
    KillAll,
    PowerLoss,
    PowerLossOfAll,
    Pause,
    StalledDisk,
    /// One node hears no other one, but is heard.
    Deaf,
    /// One node is heard by no other one, but hears.
    Mute,
    /// Some links are cut, each in one direction.
    OneWayCuts,
    /// Two parts do not reach each other. Clients reach both.
    Split,
    BadNetwork,
    EndpointDown,
    Handover,
    MemberChange,
}

/// Each fault with its name in the report and its weight.
const FAULTS: [(Fault, &str, usize); 14] = [
    (Fault::Kill, "kill of one node", 4),
    (Fault::KillAll, "kill of all nodes", 1),
    (Fault::PowerLoss, "power loss of one node", 3),
    (Fault::PowerLossOfAll, "power loss of all nodes", 1),
    (Fault::Pause, "pause", 3),
    (Fault::StalledDisk, "stalled disk", 2),
    (Fault::Deaf, "node that hears nobody", 2),
    (Fault::Mute, "node that nobody hears", 2),
    (Fault::OneWayCuts, "one-way cuts", 2),
    (Fault::Split, "split", 3),
    (Fault::BadNetwork, "bad network", 2),
    (Fault::EndpointDown, "endpoint down", 1),
    (Fault::Handover, "handover", 2),
    (Fault::MemberChange, "change of members", 2),
];

impl Inner {
    /// Decides whether a write of a node fails. The node then ends in the middle of its work.
    pub(crate) fn fails(&mut self, node: NodeId, point: FaultPoint) -> Option<String> {
        let (name, probability) = match point {
            FaultPoint::LogWrite | FaultPoint::StateWrite => ("failed write", 0.000_1),
            FaultPoint::StateFlush => ("failed flush", 0.01),
            FaultPoint::SnapshotInstall => ("crash inside the installation of a snapshot", 0.25),
        };
        (self.has_faults() && self.chance(probability)).then(|| {
            self.note(&format!("fault: {name}, node {node}"));
            self.count(&format!("fault: {name}"), 1);
            DISK_FAILS.to_owned()
        })
    }
}

impl Cluster {
    /// Begins one fault.
    pub(crate) fn strike(&mut self) {
        // A late copy of the request for one change of members could undo the next one.
        let is_possible =
            |it: &&(Fault, _, _)| it.0 != Fault::MemberChange || self.change.is_none();
        let possible = FAULTS.iter().filter(is_possible);
        let lots: Vec<_> = possible.flat_map(|it| std::iter::repeat_n(*it, it.2)).collect();
        let mut world = self.world.lock();
        let (fault, name, _) = world.pick(&lots).expect("there are faults");
        let node = world.any_node();
        let until_ms = (world.now_ms + world.within(50..3_000)).min(world.faults_end_ms);
        world.note(&format!("fault: {name}, node {node}, until {until_ms}"));
        world.count(&format!("fault: {name}"), 1);
        drop(world);
        self.begin(fault, node, until_ms);
    }

    fn begin(&mut self, fault: Fault, node: NodeId, until_ms: u64) {
        let world = &self.world.clone();
        // A node that has just been added gets its machine with the next step.
        let Some(machine) = self.machines.get_mut(&node) else { return };
        match fault {
            Fault::Kill => machine.kill(world, until_ms),
            Fault::KillAll => self.machines.values_mut().for_each(|it| it.kill(world, until_ms)),
            Fault::PowerLoss => machine.cut_power(world, until_ms),
            Fault::PowerLossOfAll => {
                self.machines.values_mut().for_each(|it| it.cut_power(world, until_ms));
            }
            Fault::Pause => machine.paused_until_ms = until_ms,
            Fault::StalledDisk => machine.stalled_until_ms = until_ms,
            Fault::Deaf => self.cut(until_ms, |_, to| to == node),
            Fault::Mute => self.cut(until_ms, |from, _| from == node),
            Fault::OneWayCuts => self.cut(until_ms, |_, _| world.lock().chance(0.3)),
            Fault::Split => {
                let apart = [node, world.lock().any_node()];
                self.cut(until_ms, |from, to| apart.contains(&from) != apart.contains(&to));
            }
            Fault::BadNetwork => world.lock().network.bad_until_ms = until_ms,
            Fault::EndpointDown => world.lock().endpoint_down_until_ms = until_ms,
            Fault::Handover => self.hand_over(node),
            Fault::MemberChange => self.change_members(node),
        }
    }

    /// Cuts the links between nodes that `is_cut` chooses.
    fn cut(&self, until_ms: u64, is_cut: impl Fn(NodeId, NodeId) -> bool) {
        for from in self.machines.keys() {
            for to in self.machines.keys().filter(|to| *to != from && is_cut(*from, **to)) {
                self.world.lock().network.cut_until_ms.insert((*from, *to), until_ms);
            }
        }
    }

    /// Tells all nodes to give one partition to this one. Only its leader does.
    fn hand_over(&self, to: NodeId) {
        let partition = self.world.lock().any_partition();
        let lives = self.machines.values().filter_map(|it| it.life.as_ref());
        for (timeline, node) in lives.filter(|(_, node)| node.is_open()) {
            let Ok(raft) = node.raft(partition) else { continue };
            timeline.runtime.spawn(async move { raft.trigger().transfer_leader(to).await });
        }
    }

    /// Replaces a node by an empty one. Or three nodes become four, or five become four.
    fn change_members(&mut self, leaving: NodeId) {
        let mut world = self.world.lock();
        let mut voters = BTreeSet::from_iter(world.nodes.iter().copied());
        let (replaces, is_small) = (world.chance(0.5), voters.len() == 3);
        let new = voters.len() as NodeId + 1;
        if replaces || !is_small {
            voters.remove(&leaving);
        }
        if replaces || is_small {
            voters.insert(new);
            world.nodes.push(new);
            self.machines.insert(new, Machine::new(new));
        }
        drop(world);
        let change = make_voters(Router::new(&self.world, CLIENTS), voters);
        self.change = Some(self.outside.runtime.spawn(change));
    }
}

/// Makes these nodes the members of every partition. Then the others are switched off.
async fn make_voters(router: Router, voters: BTreeSet<NodeId>) {
    let partitions = router.world.lock().partitions;
    for partition in (0..partitions).map(Partition) {
        let work = serve((partition, voters.clone()), |node, (partition, voters)| async move {
            let raft = node.raft(partition).map_err(|_| node.elsewhere(partition))?;
            let nodes = voters.iter().map(|id| (*id, Peer::default())).collect();
            for change in [ChangeMembers::AddNodes(nodes), ChangeMembers::ReplaceAllVoters(voters)]
            {
                if raft.change_membership(change, false).await.is_err() {
                    return Err(node.elsewhere(partition));
                }
            }
            Ok(())
        });
        while router.at_leader(partition, "change of members", work.clone()).await.is_err() {}
    }
    let mut world = router.world.lock();
    world.note(&format!("the members are {voters:?}"));
    world.nodes = voters.into_iter().collect();
}
