//! The list of faults. Each one strikes, lasts a while and is lifted. It may leave nodes down: the
//! round starts them again.
//!
//! Each fault begins on a healthy cluster, and only those of `site.rs` may lose acknowledged commands. No other
//! fault may take the log of more than one node for good: with three replicas, two could be a majority.

use std::time::Duration;

use futures::future::LocalBoxFuture;
use proto::v1;
use quorate_client::ApiRequest;
use rand::RngExt as _;
use rand::seq::IndexedRandom as _;
use rustix::process::Signal;

use super::bits;
use super::disk::Tracer;
use super::machine::{Need, shell};
use super::network;
use super::proxy::Direction;
use super::rig::{Rig, STORAGE_FAILED, Step};
use super::site;
use crate::skip::Lack;

/// Exit code of a node that can't use its data folder.
const FOLDER_REFUSED: i32 = 73;
/// How long a fault of the links lasts: from less than an election timeout to several.
const LINK_MS: std::ops::Range<u64> = 200..2_000;

/// One kind of fault.
#[derive(Debug)]
pub struct Fault {
    /// Its name in plans and reports. The first words name its family.
    pub name: &'static str,
    pub(super) needs: Option<Need>,
    /// It gets the members: first the leader of a partition, then its other nodes, then the rest.
    pub(super) strike: for<'a> fn(&'a mut Rig, &'a [u64]) -> LocalBoxFuture<'a, Step>,
}

macro_rules! faults {
    ($($name:literal $(needs $need:ident)? => |$rig:ident, $nodes:ident| $strike:expr,)+) => {
        &[$(Fault {
            name: $name,
            needs: faults!(@need $($need)?),
            strike: |$rig, $nodes| Box::pin($strike),
        }),+]
    };
    (@need) => { None };
    (@need $need:ident) => { Some(Need::$need) };
}

/// Every fault. docs/inside/reliability.md says what each one does.
pub const FAULTS: &[Fault] = faults![
    "kill-leader" => |rig, nodes| kill(rig, &nodes[..1]),
    "kill-follower" => |rig, nodes| kill(rig, &nodes[1..2]),
    "kill-two" => |rig, nodes| kill(rig, &nodes[..2]),
    "kill-all" => |rig, nodes| kill(rig, nodes),
    "kill-cut-off-leader" => |rig, nodes| kill_cut_off(rig, nodes),
    "kill-while-starting" => |rig, nodes| kill_while_starting(rig, nodes[0]),
    "pause-leader" => |rig, nodes| pause(rig, nodes[0]),
    "pause-follower" => |rig, nodes| pause(rig, nodes[1]),
    "link-delay" => |rig, nodes| delay(rig, nodes),
    "link-reset" => |rig, _nodes| reset(rig),
    "link-one-way" => |rig, nodes| cut(rig, vec![(nodes[0], nodes[1])]),
    "link-mute-leader" => |rig, nodes| cut(rig, outward(nodes)),
    "link-deaf-leader" => |rig, nodes| cut(rig, inward(nodes)),
    "link-bridge" => |rig, nodes| cut(rig, both_ways(&nodes[..2])),
    "drop-one-way" needs Networks => |rig, nodes| drop_packets(rig, outward(&nodes[..2]), 100),
    "drop-to-leader" needs Networks => |rig, nodes| drop_packets(rig, inward(nodes), 100),
    "drop-some" needs Networks => |rig, nodes| drop_packets(rig, both_ways(nodes), 20),
    "power-cut-one" needs Mounts => |rig, nodes| cut_power(rig, &nodes[..1]),
    "power-cut-all" needs Mounts => |rig, nodes| cut_power(rig, nodes),
    "disk-full" needs Mounts => |rig, nodes| fill_disk(rig, nodes[0]),
    "fsync-slow" needs Tracing => |rig, nodes| slow_fsync(rig, nodes[0]),
    "fsync-fails" needs Tracing => |rig, nodes| fail_fsync(rig, nodes[0]),
    "clock-leader" => |rig, nodes| jump_clocks(rig, &nodes[..1]),
    "clock-all" => |rig, nodes| jump_clocks(rig, nodes),
    "folder-wiped" => |rig, nodes| wipe(rig, nodes[0], &nodes[1..]),
    "folder-wiped-witness" => |rig, nodes| wipe_witness(rig, [nodes[0], nodes[1], nodes[2]]),
    "folder-wiped-old-leader" => |rig, nodes| wipe_witness(rig, [nodes[1], nodes[2], nodes[0]]),
    "folder-swapped" => |rig, nodes| swap_folders(rig, nodes[0], nodes[1]),
    "folder-old" => |rig, nodes| put_old_folder_back(rig, nodes[0]),
    "bit-state" => |rig, nodes| bits::turn(rig, &nodes[..1], bits::STATE),
    "bit-state-two" => |rig, nodes| bits::turn(rig, &nodes[..2], bits::STATE),
    "bit-state-and-kill" => |rig, nodes| bits::turn_and_kill(rig, nodes[0]),
    "bit-log" => |rig, nodes| bits::turn(rig, &nodes[..1], bits::LOG),
    "site-lost" => |rig, _nodes| site::lose(rig),
    "site-rewound" => |rig, _nodes| site::rewind(rig),
    "members-replace-dead" => |rig, nodes| replace_dead(rig, nodes),
    "members-replace-and-kill" => |rig, nodes| replace_and_kill(rig, nodes),
    "members-add-remove-and-cut" => |rig, nodes| add_and_remove(rig, nodes),
];

impl Fault {
    /// The fault with this name.
    ///
    /// # Panics
    /// If there is none.
    #[must_use]
    pub fn named(name: &str) -> &'static Self {
        let found = FAULTS.iter().find(|fault| fault.name == name);
        found.unwrap_or_else(|| panic!("there is no fault {name}"))
    }

    /// Why this machine does not allow it. None if it does.
    #[must_use]
    pub fn lack(&self) -> Option<&'static Lack> {
        self.needs.and_then(Need::lack)
    }

    /// True if this machine allows it.
    #[must_use]
    pub fn is_possible(&self) -> bool {
        self.lack().is_none()
    }
}

/// From the first node to each other one.
fn outward(nodes: &[u64]) -> Vec<Direction> {
    nodes[1..].iter().map(|other| (nodes[0], *other)).collect()
}

fn inward(nodes: &[u64]) -> Vec<Direction> {
    nodes[1..].iter().map(|other| (*other, nodes[0])).collect()
}

fn both_ways(nodes: &[u64]) -> Vec<Direction> {
    [outward(nodes), inward(nodes)].concat()
}

/// Sends a signal to all of them first, so that none sees what happens to another. One may have left.
fn signal(rig: &Rig, nodes: &[u64], signal: Signal) {
    let running = nodes.iter().filter(|it| rig.leaving != Some(**it) || !rig.has_left.get());
    running.for_each(|node| rig.cluster.signal(*node, signal));
}

async fn kill(rig: &mut Rig, nodes: &[u64]) -> Step {
    signal(rig, nodes, Signal::KILL);
    nodes.iter().for_each(|node| rig.cluster.kill(*node));
    rig.hold(0..800).await;
    Ok(())
}

/// The leader dies with entries that it has sent, and that never arrive.
async fn kill_cut_off(rig: &mut Rig, nodes: &[u64]) -> Step {
    rig.proxies.cut(outward(nodes));
    rig.hold(100..300).await;
    rig.cluster.kill(nodes[0]);
    rig.proxies.reset(nodes[0]);
    rig.proxies.mend();
    rig.serve(1).await
}

async fn kill_while_starting(rig: &mut Rig, node: u64) -> Step {
    rig.cluster.kill(node);
    rig.start(node);
    rig.hold(5..200).await;
    rig.until("the node runs", async || Some(())).await?;
    rig.cluster.kill(node);
    Ok(())
}

async fn pause(rig: &mut Rig, node: u64) -> Step {
    signal(rig, &[node], Signal::STOP);
    rig.hold(150..3_000).await;
    signal(rig, &[node], Signal::CONT);
    Ok(())
}

/// Each direction gets a delay of its own.
async fn delay(rig: &mut Rig, nodes: &[u64]) -> Step {
    for direction in both_ways(nodes) {
        let ms = [0, 10, 40, 100, 400].choose(&mut rig.random).expect("there are some");
        rig.proxies.delay(direction, Duration::from_millis(*ms));
    }
    rig.hold(1_000..2_500).await;
    rig.proxies.mend();
    Ok(())
}

async fn reset(rig: &mut Rig) -> Step {
    for node in rig.members().iter().cycle().take(8) {
        rig.proxies.reset(*node);
        rig.hold(20..250).await;
    }
    Ok(())
}

async fn cut(rig: &mut Rig, directions: Vec<Direction>) -> Step {
    rig.proxies.cut(directions);
    rig.hold(LINK_MS).await;
    rig.proxies.mend();
    Ok(())
}

async fn drop_packets(rig: &mut Rig, directions: Vec<Direction>, percent: u8) -> Step {
    let with_port = |node: u64| (node, rig.seats[&node].proxy.port());
    for (from, to) in directions {
        network::drop_packets(with_port(from), with_port(to), percent);
    }
    rig.hold(LINK_MS).await;
    rig.until("a packet is dropped", async || network::has_dropped().then_some(())).await?;
    network::mend();
    Ok(())
}

/// The processes stand still first, because without power they would not see their disks fail.
async fn cut_power(rig: &mut Rig, nodes: &[u64]) -> Step {
    signal(rig, nodes, Signal::STOP);
    nodes.iter().for_each(|node| rig.disk(*node).cut_power());
    kill(rig, nodes).await?;
    nodes.iter().for_each(|node| rig.disk(*node).give_power());
    Ok(())
}

/// The node notices that in time, or a write fails and it ends.
async fn fill_disk(rig: &mut Rig, node: u64) -> Step {
    rig.excused = Some(node);
    let _filler = rig.disk(node).fill();
    let has_noticed = async || (!rig.cluster.is_ready(node)).then_some(());
    rig.until("the node notices its full disk", has_noticed).await?;
    rig.hold(200..1_000).await;
    Ok(())
}

fn trace(rig: &Rig, node: u64, change: &str) -> Tracer {
    let process = rig.cluster.slot(node).as_ref().expect("the node runs").pid();
    Tracer::attach(process, change, rig.cluster.folder())
}

async fn slow_fsync(rig: &mut Rig, node: u64) -> Step {
    let delay = format!("delay_enter={}ms", rig.random.random_range(50..800));
    let tracer = trace(rig, node, &delay);
    rig.until("syncs are slow", async || (tracer.changed() >= 3).then_some(())).await
}

async fn fail_fsync(rig: &mut Rig, node: u64) -> Step {
    let _tracer = trace(rig, node, "error=EIO");
    rig.must_end(node, STORAGE_FAILED).await
}

/// The nodes look at their clocks once a second.
async fn jump_clocks(rig: &mut Rig, nodes: &[u64]) -> Step {
    let seconds =
        *[-86_400, -3_600, 3_600, 86_400].choose(&mut rig.random).expect("there are some");
    nodes.iter().for_each(|node| rig.seats[node].clock.set_ahead(seconds));
    rig.hold(1_500..2_500).await;
    nodes.iter().for_each(|node| rig.seats[node].clock.set_ahead(0));
    Ok(())
}

/// Waits until the others have purged the beginning of a log, so that the node needs a snapshot.
async fn wipe(rig: &mut Rig, node: u64, others: &[u64]) -> Step {
    for other in others {
        let first_index =
            async || Some(rig.cluster.status(*other).await?.partitions[0].first_index);
        rig.until("a log is purged", async || first_index().await.filter(|it| *it > 1)).await?;
    }
    rig.cluster.kill(node);
    rig.cluster.wipe(node);
    Ok(())
}

/// Only two nodes have the newest commands. The keeper dies, and the witness loses its disk. The
/// witness must help the third node neither to lead nor to commit.
async fn wipe_witness(rig: &mut Rig, [keeper, witness, behind]: [u64; 3]) -> Step {
    let mut all = Vec::from_iter(rig.seats.keys().copied());
    all.sort_by_key(|it| *it != behind);
    rig.proxies.cut(both_ways(&all));
    rig.serve(15).await?;
    kill(rig, &[keeper, witness]).await?;
    rig.proxies.reset(behind);
    rig.proxies.mend();
    rig.cluster.wipe(witness);
    rig.start(witness);
    let is_up = async || rig.cluster.status(witness).await.map(drop);
    rig.until("the wiped node answers", is_up).await?;
    // Without the keeper nothing may happen, so only time can end this wait.
    rig.hold(3_000..3_500).await;
    Ok(())
}

async fn swap_folders(rig: &mut Rig, one: u64, other: u64) -> Step {
    kill(rig, &[one, other]).await?;
    rig.start_in(one, &rig.cluster.data(other));
    rig.start_in(other, &rig.cluster.data(one));
    rig.must_end(one, FOLDER_REFUSED).await?;
    rig.must_end(other, FOLDER_REFUSED).await
}

async fn put_old_folder_back(rig: &mut Rig, node: u64) -> Step {
    rig.cluster.kill(node);
    let copy = rig.cluster.copy_data(node);
    rig.heal().await?;
    rig.serve(30).await?;
    rig.cluster.kill(node);
    rig.cluster.put_back(node, &copy);
    // A later power cut must not hit the copy itself.
    shell(&format!("find {:?} -exec sync {{}} +", rig.cluster.data(node)));
    Ok(())
}

async fn replace_dead(rig: &mut Rig, nodes: &[u64]) -> Step {
    rig.cluster.kill(nodes[0]);
    let _old = rig.seats.remove(&nodes[0]);
    let order = replacement(rig, nodes[0]).await;
    change(rig, order, reset).await
}

/// A node that stays is killed while the leader is replaced.
async fn replace_and_kill(rig: &mut Rig, nodes: &[u64]) -> Step {
    let order = replacement(rig, nodes[0]).await;
    let _old = rig.seats.remove(&nodes[0]);
    let changed = change(rig, order, async |rig| kill(rig, &nodes[1..2]).await).await;
    rig.cluster.kill(nodes[0]);
    changed
}

/// Links are cut one way while one more node joins, and while the leader leaves.
async fn add_and_remove(rig: &mut Rig, nodes: &[u64]) -> Step {
    let (node_id, address) = rig.new_node().await;
    let add = v1::AddNodeRequest { node_id, address, wait_ms: 0 };
    change(rig, add, async |rig| cut(rig, outward(nodes)).await).await?;
    let _old = rig.seats.remove(&nodes[0]);
    let remove = v1::RemoveNodeRequest { node_id: nodes[0], wait_ms: 0 };
    let changed = change(rig, remove, async |rig| cut(rig, inward(&nodes[1..])).await).await;
    rig.cluster.kill(nodes[0]);
    changed
}

async fn replacement(rig: &mut Rig, old: u64) -> v1::ReplaceNodeRequest {
    let (new_node_id, address) = rig.new_node().await;
    v1::ReplaceNodeRequest { node_id: old, new_node_id, address, wait_ms: 0 }
}

/// Gives an order once, and lets another fault strike while the cluster carries it out. In the end,
/// the members must be the nodes that have a seat.
async fn change<R: ApiRequest + Clone>(
    rig: &mut Rig,
    order: R,
    meanwhile: impl AsyncFnOnce(&mut Rig) -> Step,
) -> Step {
    let members = rig.members();
    let client = rig.cluster.client_with(&members[..2], Default::default()).await;
    rig.until("the order is taken", async || client.call(order.clone()).await.ok()).await?;
    rig.hold(0..300).await;
    meanwhile(rig).await?;
    rig.heal().await?;
    rig.until("the members have changed", async || {
        for node in &members {
            let nodes = rig.cluster.status(*node).await?.nodes;
            let stay = nodes.iter().map(|it| (!it.joining && !it.leaving).then_some(it.node_id));
            stay.eq(members.iter().copied().map(Some)).then_some(())?;
        }
        Some(())
    })
    .await
}
