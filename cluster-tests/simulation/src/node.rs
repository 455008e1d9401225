//! One life of a node: the real store, a real group for each replica, and the real actors of
//! those that it leads. This file stands in for the wiring of the server, and decides nothing.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use actors::ports::{Committed, Log, Outside, Ports, ProposeError};
use actors::request::{Answer, Ask, Failure};
use actors::{Models, PartitionHandle};
use bpmn::Receiver;
use engine::{Attempted, Dispatch, Instance, Key, Partition, Record};
use futures::future::BoxFuture;
use openraft::async_runtime::WatchReceiver;
use openraft::{Config, ServerState, SnapshotPolicy};
use raft_store::{
    Identity, LeaderId, NodeId, NotCommitted, OpenError, Payload, Proposer, Raft, RaftOptions,
    StateReader, Store, StoredMembership, raft_config,
};
use tokio::sync::Notify;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::barrier::Barrier;
use crate::faults::DISK_FAILS;
use crate::growth::Knowledge;
use crate::ledger::Call;
use crate::machine::TrueClock;
use crate::replication::Links;
use crate::report::Violation;
use crate::router::Router;
use crate::store::GroupStore;
use crate::world::World;

/// The refusal of a call to a group that the node does not have.
pub(crate) const NOT_HERE: &str = "the node does not hold the partition";

pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) world: World,
    pub(crate) store: Store,
    pub(crate) router: Router,
    /// Set when it begins to run.
    clock: OnceLock<TrueClock>,
    models: Arc<Models>,
    groups: Mutex<BTreeMap<Partition, Arc<Group>>>,
    /// True once the groups that it had at its start are open.
    is_open: AtomicBool,
    knowledge: Mutex<Knowledge>,
}

pub(crate) struct Group {
    pub(crate) partition: Partition,
    pub(crate) raft: Raft,
    pub(crate) barrier: Barrier,
    /// When it was opened.
    pub(crate) since: Instant,
    world: World,
    actors: Mutex<Option<PartitionHandle>>,
    /// The task that follows its leadership, and what ends that.
    following: Mutex<Option<JoinHandle<()>>>,
    closes: Notify,
}

impl Group {
    pub(crate) fn actors(&self) -> Option<PartitionHandle> {
        lock(&self.actors).clone()
    }

    pub(crate) fn leader(&self) -> Option<NodeId> {
        self.raft.server_metrics().borrow_watched().current_leader
    }

    pub(crate) fn term(&self) -> u64 {
        self.raft.server_metrics().borrow_watched().vote.leader_id.term
    }

    /// The newest members that this node knows to be committed. The checks see them too.
    pub(crate) fn committed_members(&self) -> Arc<StoredMembership> {
        let members =
            self.raft.server_metrics().borrow_watched().committed_membership_config.clone();
        self.world.lock().growth.see_members(self.partition, &members);
        members
    }

    pub(crate) fn newest_members(&self) -> Arc<StoredMembership> {
        self.raft.server_metrics().borrow_watched().membership_config.clone()
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().expect("no code panics while it holds this")
}

impl Node {
    pub(crate) fn open(world: &World, id: NodeId, folder: &Path) -> Result<Arc<Self>, OpenError> {
        let partitions = world.lock().partitions;
        let identity = Identity { cluster: "simulation".into(), node: id, partitions };
        let told = world.clone();
        let (fatal, disk) =
            (move |why: raft_store::Stop| judge_stop(&told, id, &why.to_string()), world.clone());
        // Small limits, so that entries and instances are also read from the databases.
        let options = raft_store::Options {
            tail_entries_max: 16,
            read_bytes_max: 8 * 1024,
            instance_cache_bytes_max: 16 * 1024,
            fault: Some(Arc::new(move |point| disk.lock().fails(id, point))),
            is_stepped: true,
            ..raft_store::Options::default()
        };
        let store = Store::open(folder, &identity, Arc::new(fatal), &options)?;
        Ok(Arc::new_cyclic(|node| {
            let mut router = Router::new(world, id);
            router.node = node.clone();
            Self {
                id,
                world: world.clone(),
                store,
                router,
                clock: OnceLock::new(),
                models: Arc::new(Models::new(&actors::Options::default())),
                groups: Mutex::default(),
                is_open: AtomicBool::new(false),
                knowledge: Knowledge::new(partitions).into(),
            }
        }))
    }

    /// Opens the groups, and begins all that goes on by itself.
    pub(crate) async fn run(self: Arc<Self>, clock: TrueClock) {
        self.clock.get_or_init(|| clock);
        self.open_replicas().await;
        // A group that does not open has told why.
        self.is_open.store(self.replica(Partition(0)).is_some(), Ordering::Release);
        if self.is_open() && self.world.lock().growth.is_on {
            self.tend();
        }
    }

    pub(crate) async fn open_replica(self: &Arc<Self>, partition: Partition) {
        let (log, machine) = self.store.group(partition);
        let links = Links { world: self.world.clone(), from: self.id, to: 0, partition };
        let vote_of = links.vote_of();
        let raft = match Raft::new(self.id, self.config(), links, log, machine).await {
            Ok(raft) => raft,
            Err(error) => return self.stopped(partition, &error),
        };
        let group = Arc::new(Group {
            partition,
            barrier: Barrier::new(raft.clone(), vote_of),
            raft,
            since: Instant::now(),
            world: self.world.clone(),
            actors: Mutex::default(),
            following: Mutex::default(),
            closes: Notify::new(),
        });
        *lock(&group.following) = Some(tokio::spawn(self.clone().follow(group.clone())));
        lock(&self.groups).insert(partition, group);
    }

    /// Ends the actors of a replica, and then its replication.
    pub(crate) async fn close_replica(&self, group: &Group) {
        lock(&self.groups).remove(&group.partition);
        group.closes.notify_one();
        let following = lock(&group.following).take();
        // A panic there was reported, and so was a group that has stopped.
        let _reported = following.expect("a group is closed once").await;
        let _reported = group.raft.shutdown().await;
    }

    /// The settings of the product, with snapshots and purges after few entries.
    fn config(&self) -> Arc<Config> {
        let usual = raft_config(&RaftOptions::default()).expect("the defaults are valid");
        let mut world = self.world.lock();
        Arc::new(Config {
            snapshot_policy: SnapshotPolicy::LogsSinceLast(world.within(30..200)),
            max_in_snapshot_log_to_keep: world.within(0..20),
            purge_batch_size: 1,
            enable_elect: false,
            ..Config::clone(&usual)
        })
    }

    /// Runs the actors of a partition exactly while this node leads it.
    async fn follow(self: Arc<Self>, group: Arc<Group>) {
        let mut metrics = group.raft.server_metrics();
        let mut serving = None;
        loop {
            let leads = {
                let now = metrics.borrow_and_update();
                let leads = now.state == ServerState::Leader && now.current_leader == Some(self.id);
                leads.then_some(now.vote.leader_id)
            };
            group.committed_members();
            if leads != serving {
                serving = leads;
                let actors = leads.map(|leader| self.lead(&group, leader));
                let before = std::mem::replace(&mut *lock(&group.actors), actors);
                if let Some(before) = before {
                    before.stop().await;
                }
            }
            tokio::select! {
                biased;
                () = group.closes.notified() => break,
                changed = metrics.changed() => if changed.is_err() {
                    let why = format!("{:?}", group.raft.metrics().borrow_watched().running_state);
                    return self.stopped(group.partition, &why);
                }
            }
        }
        let before = lock(&group.actors).take();
        if let Some(before) = before {
            before.stop().await;
        }
    }

    fn lead(self: &Arc<Self>, group: &Group, leader: LeaderId) -> PartitionHandle {
        let partition = group.partition;
        self.world.lock().note(&format!("{leader} leads partition {partition}"));
        self.world.lock().count("leaderships", 1);
        let proposer = Proposer::spawn(group.raft.clone(), leader);
        let mut router = Router::new(&self.world, self.id);
        router.node = Arc::downgrade(self);
        let ports = Ports {
            log: Arc::new(TermLog {
                world: self.world.clone(),
                reader: self.store.reader(partition),
                leader,
                proposer,
                barrier: group.barrier.clone(),
            }),
            store: Arc::new(GroupStore(self.store.reader(partition))),
            clock: Arc::new(*self.clock.get().expect("the node runs")),
            peers: Arc::new(router),
            outside: Arc::new(self.world.clone()),
            models: self.models.clone(),
        };
        // Actors end soon, so that instances are also loaded again without a fault.
        let options = actors::Options { idle_ms: 500, ..actors::Options::default() };
        PartitionHandle::spawn(partition, ports, options).expect("the runtime runs")
    }

    fn stopped(&self, partition: Partition, why: &dyn std::fmt::Display) {
        // A store that has failed has told its reason already.
        if !self.store.has_failed() {
            judge_stop(&self.world, self.id, &format!("partition {partition}: {why}"));
        }
    }

    pub(crate) fn is_open(&self) -> bool {
        self.is_open.load(Ordering::Acquire)
    }

    pub(crate) fn knowledge(&self) -> MutexGuard<'_, Knowledge> {
        lock(&self.knowledge)
    }

    pub(crate) fn replica(&self, partition: Partition) -> Option<Arc<Group>> {
        lock(&self.groups).get(&partition).cloned()
    }

    pub(crate) fn replicas(&self) -> Vec<Arc<Group>> {
        lock(&self.groups).values().cloned().collect()
    }

    pub(crate) fn first(&self) -> Arc<Group> {
        self.replica(Partition(0)).expect("every open node has partition 0")
    }

    /// True while it has a group or any entry of a partition.
    pub(crate) fn holds(&self, partition: Partition) -> bool {
        let is_on_disk =
            || partition.0 < self.store.partitions() && self.store.has_replica(partition);
        self.replica(partition).is_some() || is_on_disk()
    }

    pub(crate) fn raft(&self, partition: Partition) -> Result<Raft, &'static str> {
        self.replica(partition).map(|it| it.raft.clone()).ok_or(NOT_HERE)
    }

    /// False while a replica lacks entries that this node had before it gave the partition up.
    pub(crate) fn may_stand(&self, group: &Group) -> bool {
        self.store.may_support(group.partition, group.raft.data_metrics().borrow_watched().last_log)
    }

    /// The answer of a node that does not lead.
    pub(crate) fn elsewhere(&self, partition: Partition) -> Failure {
        Failure::NotLeader { leader: self.leader_of(partition) }
    }

    pub(crate) async fn ask(&self, partition: Partition, ask: Ask) -> Result<Answer, Failure> {
        let actors = self.replica(partition).and_then(|it| it.actors());
        let actors = actors.ok_or_else(|| self.elsewhere(partition))?;
        if matches!(ask, Ask::Growth(_) | Ask::Install(_)) && self.awaits_level(partition) {
            return Err(Failure::Unavailable { message: "the level has not risen yet".into() });
        }
        actors.ask(ask).await
    }

    /// Reads an instance behind a barrier.
    pub(crate) async fn read(&self, key: Key) -> Result<Option<Arc<Instance>>, Failure> {
        let partition = key.partition();
        let group = self.replica(partition).ok_or_else(|| self.elsewhere(partition))?;
        group.barrier.pass().await.map_err(|_| self.elsewhere(partition))?;
        let found = self.store.reader(partition).instance(key);
        found.map_err(|error| Failure::Unavailable { message: error.to_string() })
    }
}

/// A node may stop only because the simulation made a write fail.
pub(crate) fn judge_stop(world: &World, id: NodeId, why: &str) {
    if !why.contains(DISK_FAILS) {
        world.lock().violate(Violation::NodeStopped, format!("node {id}: {why}"));
    }
}

/// The log of one group during one leadership.
struct TermLog {
    world: World,
    reader: StateReader,
    leader: LeaderId,
    proposer: Proposer,
    barrier: Barrier,
}

impl Log for TermLog {
    fn propose(&self, record: Record) -> BoxFuture<'_, Result<Committed, ProposeError>> {
        let payload = Payload::of(&record).expect("the records of these models are small");
        crate::level::judge(&self.world, &self.reader, &record);
        Box::pin(async move {
            match self.proposer.propose(payload).await {
                Ok((position, applied)) => Ok(Committed { applied, position }),
                Err(NotCommitted::NotLeader(leader)) => Err(ProposeError::NotLeader { leader }),
                Err(NotCommitted::Unknown(why)) => Err(ProposeError::Unknown(why)),
            }
        })
    }

    fn barrier(&self) -> BoxFuture<'_, Result<u64, ProposeError>> {
        Box::pin(async move {
            let reached = self.barrier.pass().await?;
            if reached.leader_id != self.leader {
                return Err(ProposeError::NotLeader { leader: Some(reached.leader_id.node_id) });
            }
            Ok(reached.index)
        })
    }
}

/// The endpoint `erp`. It notes every call, also those that it answers with a failure.
impl Outside for World {
    fn endpoints(&self) -> BTreeMap<String, bool> {
        BTreeMap::from([("erp".to_owned(), true)])
    }

    fn calls_max(&self, _: &Receiver) -> usize {
        4
    }

    fn call<'a>(
        &'a self,
        key: Key,
        dispatch: &'a Dispatch,
        body: String,
    ) -> BoxFuture<'a, Attempted> {
        Box::pin(async move {
            let call =
                Call { origin: key, is_job: false, key: dispatch.key, body, is_forgotten: false };
            self.lock().ledger.calls.push(call);
            self.sleep(1..200).await;
            let mut world = self.lock();
            world.note(&format!("handler call {key} under {}", dispatch.key));
            world.count("calls of handlers", 1);
            let is_down = world.now_ms < world.endpoint_down_until_ms;
            let answer = if is_down { Err("down".to_owned().into()) } else { Ok(String::new()) };
            Attempted { fence: dispatch.progress.fence, owner: String::new(), took_ms: 0, answer }
        })
    }
}
