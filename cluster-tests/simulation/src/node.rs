//! One life of a node: the real store, a real group for each partition, and the real actors of
//! those that it leads. This file stands in for the wiring of the server, and decides nothing.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock};

use actors::ports::{Committed, Log, Outside, Ports, ProposeError};
use actors::request::{Answer, Ask, Failure};
use actors::{Models, PartitionHandle};
use bpmn::Receiver;
use engine::{Attempted, Dispatch, Instance, Key, Partition, Record};
use futures::future::{BoxFuture, join_all};
use openraft::async_runtime::WatchReceiver;
use openraft::{Config, ServerState, SnapshotPolicy};
use raft_store::{
    Identity, LeaderId, NodeId, NotCommitted, OpenError, Payload, Proposer, Raft, RaftOptions,
    StateReader, Store, raft_config,
};

use crate::barrier::Barrier;
use crate::faults::DISK_FAILS;
use crate::ledger::Call;
use crate::machine::TrueClock;
use crate::replication::Links;
use crate::report::Violation;
use crate::router::Router;
use crate::store::GroupStore;
use crate::world::World;

pub(crate) struct Node {
    pub(crate) id: NodeId,
    pub(crate) world: World,
    pub(crate) store: Store,
    /// Set once all groups are open.
    groups: OnceLock<Vec<Group>>,
}

struct Group {
    partition: Partition,
    raft: Raft,
    barrier: Barrier,
    actors: Mutex<Option<PartitionHandle>>,
}

impl Group {
    fn actors(&self) -> MutexGuard<'_, Option<PartitionHandle>> {
        self.actors.lock().expect("no code panics while it holds the handle")
    }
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
        Ok(Arc::new(Self { id, world: world.clone(), store, groups: OnceLock::new() }))
    }

    /// Opens the groups, and follows their leaderships.
    pub(crate) async fn run(self: Arc<Self>, clock: TrueClock) {
        let mut groups = Vec::new();
        for partition in (0..self.store.partitions()).map(Partition) {
            let (log, machine) = self.store.group(partition);
            let links = Links { world: self.world.clone(), from: self.id, to: 0, partition };
            match Raft::new(self.id, self.config(), links, log, machine).await {
                Ok(raft) => {
                    let barrier = Barrier::new(raft.clone());
                    groups.push(Group { partition, raft, barrier, actors: Mutex::default() });
                }
                Err(error) => return self.stopped(partition, &error),
            }
        }
        let models = Arc::new(Models::new(&actors::Options::default()));
        let groups = self.groups.get_or_init(|| groups);
        join_all(groups.iter().map(|group| self.follow(group, clock, &models))).await;
    }

    /// The settings of the product, with snapshots and purges after few entries.
    fn config(&self) -> Arc<Config> {
        let usual = raft_config(&RaftOptions::default()).expect("the defaults are valid");
        let mut world = self.world.lock();
        Arc::new(Config {
            snapshot_policy: SnapshotPolicy::LogsSinceLast(world.within(30..200)),
            max_in_snapshot_log_to_keep: world.within(0..20),
            purge_batch_size: 1,
            ..Config::clone(&usual)
        })
    }

    /// Runs the actors of a partition exactly while this node leads it.
    async fn follow(&self, group: &Group, clock: TrueClock, models: &Arc<Models>) {
        let mut metrics = group.raft.server_metrics();
        let mut serving = None;
        loop {
            let leads = {
                let now = metrics.borrow_and_update();
                let leads = now.state == ServerState::Leader && now.current_leader == Some(self.id);
                leads.then_some(now.vote.leader_id)
            };
            if leads != serving {
                serving = leads;
                let actors = leads.map(|leader| self.lead(group, leader, clock, models));
                let before = std::mem::replace(&mut *group.actors(), actors);
                if let Some(before) = before {
                    before.stop().await;
                }
            }
            if metrics.changed().await.is_err() {
                let why = format!("{:?}", group.raft.metrics().borrow_watched().running_state);
                return self.stopped(group.partition, &why);
            }
        }
    }

    fn lead(
        &self,
        group: &Group,
        leader: LeaderId,
        clock: TrueClock,
        models: &Arc<Models>,
    ) -> PartitionHandle {
        let partition = group.partition;
        self.world.lock().note(&format!("{leader} leads partition {partition}"));
        self.world.lock().count("leaderships", 1);
        let proposer = Proposer::spawn(group.raft.clone(), leader);
        let ports = Ports {
            log: Arc::new(TermLog {
                world: self.world.clone(),
                reader: self.store.reader(partition),
                leader,
                proposer,
                barrier: group.barrier.clone(),
            }),
            store: Arc::new(GroupStore(self.store.reader(partition))),
            clock: Arc::new(clock),
            peers: Arc::new(Router::new(&self.world, self.id)),
            outside: Arc::new(self.world.clone()),
            models: models.clone(),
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
        self.groups.get().is_some()
    }

    fn group(&self, partition: Partition) -> &Group {
        &self.groups.get().expect("only open nodes get calls")[usize::from(partition.0)]
    }

    pub(crate) fn raft(&self, partition: Partition) -> &Raft {
        &self.group(partition).raft
    }

    /// The answer of a node that does not lead.
    pub(crate) fn elsewhere(&self, partition: Partition) -> Failure {
        let leader = self.raft(partition).server_metrics().borrow_watched().current_leader;
        Failure::NotLeader { leader }
    }

    pub(crate) async fn ask(&self, partition: Partition, ask: Ask) -> Result<Answer, Failure> {
        let actors = self.group(partition).actors().clone();
        actors.ok_or_else(|| self.elsewhere(partition))?.ask(ask).await
    }

    /// Reads an instance behind a barrier.
    pub(crate) async fn read(&self, key: Key) -> Result<Option<Arc<Instance>>, Failure> {
        let partition = key.partition();
        self.group(partition).barrier.pass().await.map_err(|_| self.elsewhere(partition))?;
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
