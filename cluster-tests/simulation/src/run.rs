//! The course of one seed: the cluster is founded, clients work during faults, everything heals,
//! and the result is checked.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::{Arc, Mutex};

use engine::Partition;
use raft_store::{NodeId, Peer};
use tokio::task::JoinHandle;

use crate::check::{self, Histories};
use crate::clients::{self, Client};
use crate::machine::{Machine, Timeline};
use crate::node::Node;
use crate::report::{Report, Violation};
use crate::world::World;

/// How long there are faults.
const FAULTS_MS: u64 = 20_000;
/// Time without faults in which a cluster must be founded, and in which everything must heal.
const HEAL_MS_MAX: u64 = 30_000;
/// Time between two comparisons of the replicas.
const COMPARE_MS: u64 = 2_000;
pub(crate) const PEOPLE: usize = 5;

/// What panicked. Actors catch panics, so only the hook sees them all.
static PANICS: Mutex<Vec<String>> = Mutex::new(Vec::new());

pub(crate) struct Cluster {
    pub(crate) world: World,
    pub(crate) machines: BTreeMap<NodeId, Machine>,
    /// Where the clients and the operator run. It has no faults.
    pub(crate) outside: Timeline,
    /// The change of members, once it has begun.
    pub(crate) change: Option<JoinHandle<()>>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Course {
    Purchases,
    /// Purchases, while replicas move and partitions are added.
    Growth,
    Payments,
}

/// Runs a seed. The nodes have their folders in the current one.
pub(crate) fn run(seed: u64, is_verbose: bool, course: Course) -> Report {
    let usual = std::panic::take_hook();
    std::panic::set_hook(Box::new(move |panic| {
        usual(panic);
        PANICS.lock().expect("nothing panics here").push(panic.to_string().replace('\n', " "));
    }));
    let world = World::new(seed, is_verbose, course == Course::Growth);
    let machines = world.lock().nodes.iter().map(|id| (*id, Machine::new(*id))).collect();
    let mut cluster =
        Cluster { world: world.clone(), machines, outside: Timeline::new(0), change: None };
    match course {
        Course::Purchases | Course::Growth => purchases(&mut cluster, seed),
        Course::Payments => crate::payments::run(&mut cluster),
    }
    let mut world = world.lock();
    let seconds = world.now_ms / 1_000;
    world.count("virtual seconds", seconds);
    world.report()
}

/// People take purchases through `purchase.bpmn`. Of three seeds, one has the newest level from the
/// beginning, one gets it during the faults, and one keeps the first level. A cluster that grows needs
/// the newest one.
fn purchases(cluster: &mut Cluster, seed: u64) {
    let world = cluster.world.clone();
    let grows = world.lock().growth.is_on;
    cluster.found();
    if grows || seed % 3 == 1 {
        cluster.raise_level();
    }
    cluster.deploy(clients::FILE);
    if grows {
        cluster.deploy_for_growth();
    }
    let model = clients::model(clients::FILE, "purchase");
    let mut tasks: Vec<_> = (0..PEOPLE)
        .map(|_| cluster.outside.runtime.spawn(Client::new(&world).person(model.clone())))
        .collect();
    if grows {
        tasks.extend(cluster.grow());
    } else if seed % 3 == 2 {
        tasks.push(cluster.raise_level_after(FAULTS_MS / 4..FAULTS_MS * 3 / 4));
    }
    cluster.outside.runtime.spawn(Client::new(&world).worker());
    cluster.suffer(FAULTS_MS, |_| {});
    let histories = cluster.heal(&tasks);
    let mut world = world.lock();
    for (violation, text) in check::all(&world.ledger, &histories, &model) {
        world.violate(violation, text);
    }
}

impl Cluster {
    pub(crate) fn found(&mut self) {
        self.wait("the nodes do not start", |it| it.nodes().count() == it.machines.len());
        let members: BTreeMap<_, _> =
            self.machines.keys().map(|id| (*id, Peer::default())).collect();
        for partition in self.partitions() {
            let founder = &self.machines[&self.world.lock().any_node()];
            let (timeline, node) = founder.life.as_ref().expect("all nodes run");
            let (group, members) = (node.replica(partition), members.clone());
            let group = group.expect("all nodes begin with all partitions");
            timeline.runtime.spawn(async move { group.raft.initialize(members).await });
        }
    }

    pub(crate) fn deploy(&mut self, file: &'static [u8]) {
        let deployment = self.outside.runtime.spawn(Client::new(&self.world).deploy(file));
        self.wait("the model is not deployed", |_| deployment.is_finished());
    }

    /// The time of faults. It ends early at a violation.
    pub(crate) fn suffer(&mut self, span_ms: u64, mut meanwhile: impl FnMut(&Self)) {
        let mut now_ms = self.world.lock().now_ms;
        let end_ms = now_ms + span_ms;
        self.world.lock().faults_end_ms = end_ms;
        // Some seeds have fault upon fault, others let more work through.
        let pause_ms_max = self.world.lock().within(1_500..5_000);
        let (mut fault_ms, mut compare_ms) = (now_ms + 500, now_ms);
        while now_ms < end_ms && !self.world.lock().has_violations() {
            if now_ms >= fault_ms {
                self.strike();
                fault_ms = now_ms + self.world.lock().within(0..pause_ms_max);
            }
            if now_ms >= compare_ms {
                self.compare();
                compare_ms += COMPARE_MS;
            }
            meanwhile(self);
            now_ms = self.step();
        }
    }

    /// Waits for these tasks and for all instances to end, and returns what is stored then.
    pub(crate) fn heal(&mut self, tasks: &[JoinHandle<()>]) -> Histories {
        let is_whole = self.wait("not all has healed", |cluster| {
            let is_done = tasks.iter().chain(&cluster.change).all(JoinHandle::is_finished);
            is_done && cluster.is_laid_out() && cluster.is_at_rest()
        });
        self.compare();
        if !self.world.lock().has_violations() {
            self.check_replicas();
        }
        self.histories(is_whole)
    }

    /// Runs until something is true or its time is over. False if a violation ends the wait early.
    pub(crate) fn wait(&mut self, otherwise: &str, is_reached: impl Fn(&Self) -> bool) -> bool {
        let until_ms = self.world.lock().now_ms + HEAL_MS_MAX;
        while !self.world.lock().has_violations() {
            if is_reached(self) {
                return true;
            }
            if self.step() > until_ms {
                let text = format!("{otherwise} after {HEAL_MS_MAX} ms without faults");
                self.world.lock().violate(Violation::Stuck, text);
                return true;
            }
        }
        false
    }

    /// Delivers what has arrived, and lets everybody work for a few milliseconds. Returns the new time.
    fn step(&mut self) -> u64 {
        while let Some(packet) = { self.world.lock().arrived() } {
            let life = self.machines.get(&packet.to).and_then(|it| it.life.as_ref());
            match life.filter(|(_, node)| node.is_open()) {
                Some((timeline, node)) => {
                    timeline.runtime.spawn((packet.arrive)(Some(node.clone())))
                }
                None => self.outside.runtime.spawn((packet.arrive)(None)),
            };
        }
        let mut world = self.world.lock();
        self.machines.retain(|id, _| world.nodes.contains(id));
        for id in &world.nodes {
            self.machines.entry(*id).or_insert_with(|| Machine::new(*id));
        }
        let (from_ms, until_ms) = (world.now_ms, world.now_ms + world.within(1..8));
        drop(world);
        self.machines.values_mut().for_each(|it| it.run(&self.world, from_ms, until_ms));
        self.outside.run(from_ms, until_ms);
        let mut world = self.world.lock();
        for panic in PANICS.lock().expect("nothing panics here").drain(..) {
            world.violate(Violation::Panic, panic);
        }
        world.now_ms = until_ms;
        until_ms
    }

    pub(crate) fn partitions(&self) -> impl Iterator<Item = Partition> + use<> {
        (0..self.world.lock().growth.layout.planned()).map(Partition)
    }

    /// The nodes that run.
    pub(crate) fn nodes(&self) -> impl Iterator<Item = &Arc<Node>> {
        self.machines.values().filter_map(Machine::node).filter(|node| node.is_open())
    }

    /// Those of them that have a replica of a partition.
    fn holders(&self, partition: Partition) -> impl Iterator<Item = &Arc<Node>> {
        self.nodes().filter(move |node| node.holds(partition))
    }

    /// True if all replicas have applied the same, and no instance has anything left to do.
    fn is_at_rest(&self) -> bool {
        let rests = |partition| {
            let readers =
                Vec::from_iter(self.holders(partition).map(|it| it.store.reader(partition)));
            self.nodes().count() == self.machines.len()
                && readers.iter().all(|it| it.applied() == readers[0].applied())
                && check::keys(&readers[0]).all(|key| {
                    readers[0].instance(key).is_ok_and(|it| it.is_none_or(|it| it.is_over()))
                })
        };
        self.partitions().all(rests)
    }

    /// Compares the rows of those replicas that have applied the same entry.
    fn compare(&self) {
        for partition in self.partitions() {
            let mut found = BTreeMap::new();
            for node in self.nodes().filter(|it| partition.0 < it.store.partitions()) {
                let applied = node.store.reader(partition).applied().map(|id| id.index);
                let mut digest = DefaultHasher::new();
                node.store.all_rows(partition).expect("the state can be read").hash(&mut digest);
                let (id, digest) = (node.id, digest.finish());
                let at = format!("partition {partition} after entry {applied:?}");
                self.world.lock().note(&format!("node {id} has {digest:x} in {at}"));
                let (other, wanted) = *found.entry(applied).or_insert((id, digest));
                if digest != wanted {
                    let text = format!("nodes {other} and {id} have different rows in {at}");
                    self.world.lock().violate(Violation::Diverged, text);
                }
            }
        }
    }

    /// The history of every instance, from the replicas that have applied most.
    fn histories(&self, is_whole: bool) -> Histories {
        let mut histories = Histories::default();
        histories.is_whole = is_whole;
        for partition in self.partitions() {
            let readers = self.holders(partition).map(|node| node.store.reader(partition));
            let newest = readers.max_by_key(|it| it.applied());
            newest.filter(|it| it.applied().is_some()).inspect(|reader| histories.read(reader));
        }
        histories
    }
}
