//! Takes the rows of all partitions, and later makes a new cluster of them, with the real functions of
//! the store. No order reaches into another partition, so the partitions fit together at any moments.

use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::pin::pin;

use engine::{DispatchEvent, Event, JobEvent, Key, Partition};
use futures::FutureExt;
use raft_store::{NodeId, Peer, Store};

use super::{ORDER, RESTORES};
use crate::check::Histories;
use crate::ledger::{Ledger, Warned};
use crate::machine::Machine;
use crate::network::Network;
use crate::node::Node;
use crate::run::Cluster;

pub(super) struct Backup {
    pieces: Vec<Vec<u8>>,
}

impl Backup {
    /// None if some partition has no replica that can give its rows now.
    pub(super) fn take(cluster: &Cluster) -> Option<Self> {
        let mut pieces = Vec::new();
        for partition in cluster.partitions() {
            let node = cluster.nodes().max_by_key(|it| it.store.reader(partition).applied())?;
            let rows = node.store.freeze();
            rows.applied_index(partition).ok()?;
            // A node that was killed may be behind the deployment, which follows the level.
            node.store.reader(partition).definition(ORDER, 1).ok()??;
            pieces.extend(rows.pieces(partition).map(|it| it.expect("the rows can be read")));
        }
        cluster.world.lock().note("a backup is taken");
        Some(Self { pieces })
    }

    /// Replaces all nodes by new ones with these rows.
    pub(super) fn restore(self, cluster: &mut Cluster) {
        let world = cluster.world.clone();
        let members: BTreeMap<NodeId, Peer> =
            world.lock().nodes.iter().map(|id| (*id, Peer::default())).collect();
        cluster.machines = members.keys().map(|id| (*id, Machine::new(*id))).collect();
        world.lock().network = Network::default();
        let _runtime = cluster.outside.runtime.enter();
        for (at, (id, machine)) in cluster.machines.iter().enumerate() {
            std::fs::remove_dir_all(machine.folder()).expect("the folder can be removed");
            let node = Node::open(&world, *id, &machine.folder()).expect("a new folder opens");
            self.fill(&node.store, &members).expect("the disks have no faults now");
            if at == 0 {
                reconcile(&mut world.lock().ledger, &node.store);
            }
        }
        let mut world = world.lock();
        world.note("the backup is restored");
        world.count(RESTORES, 1);
    }

    fn fill(&self, store: &Store, members: &BTreeMap<NodeId, Peer>) -> io::Result<()> {
        self.pieces.iter().try_for_each(|piece| store.restore_piece(piece))?;
        for partition in (0..store.partitions()).map(Partition) {
            let mut begun = pin!(store.begin_restored(partition, members.clone(), 1));
            // The log of a simulated node writes only when it is told to.
            loop {
                store.sync_log();
                if let Some(result) = begun.as_mut().now_or_never() {
                    break result?;
                }
            }
        }
        store.sync_log();
        Ok(())
    }
}

/// Does what the manual asks of the business after a restore: it writes off the orders, calls and
/// warnings that the restored cluster does not know.
fn reconcile(ledger: &mut Ledger, store: &Store) {
    let mut histories = Histories::default();
    for partition in (0..store.partitions()).map(Partition) {
        histories.read(&store.reader(partition));
    }
    let (mut sent, mut leased) = (BTreeSet::new(), BTreeSet::<Key>::new());
    for (instance, fact) in histories.facts() {
        match fact {
            Event::Dispatch(DispatchEvent::Opened(it)) => drop(sent.insert(it.dispatch.key)),
            Event::Job(JobEvent::Activated(it)) => drop(leased.insert(instance.with_local(it.job))),
            _ => {}
        }
    }
    for call in &mut ledger.calls {
        let is_known =
            if call.is_job { leased.contains(&call.origin) } else { sent.contains(&call.key) };
        call.is_forgotten = !is_known;
    }
    ledger.purchases.retain(|it| !histories.of(it.instance).is_empty());
    ledger.warnings.retain(|Warned { instance, request, .. }| {
        let reply = store.reader(instance.partition()).request(*request);
        reply.expect("the state can be read").is_some()
    });
    ledger.rewind();
}
