//! Sends the decisions of partition 0 to every partition until all have them: versions of
//! definitions, and changes of the directory in order. It runs on partition 0 only.
//!
//! The rows say what is not yet everywhere. What this actor remembers only saves sending something
//! twice. Installing something again does no harm.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use engine::{DefinitionRow, Deploy, Digest, Millis, Partition, Record};
use futures::StreamExt;
use futures::stream;
use ractor::{Actor, ActorProcessingErr, ActorRef};
use tokio::sync::oneshot;

use crate::context::Context;
use crate::messages::DistributeMsg;
use crate::ports::{Shared, StoreError};
use crate::request::Install;

/// A change of a larger directory goes to one partition after another, because each holds copies of it.
const PEOPLE_AT_ONCE_MAX: usize = 10_000;
/// Most definitions in one note that every partition has them.
const NOTED_MAX: usize = 1_000;

pub(crate) struct Distributor;

pub(crate) struct State {
    myself: ActorRef<DistributeMsg>,
    context: Arc<Context>,
    /// The partitions that have something which is not yet everywhere.
    installed: BTreeMap<Shared, BTreeSet<Partition>>,
    waiters: Vec<(BTreeSet<Shared>, oneshot::Sender<()>)>,
    /// True if a wake-up is already planned.
    armed: bool,
}

impl Actor for Distributor {
    type Msg = DistributeMsg;
    type State = State;
    type Arguments = Arc<Context>;

    async fn pre_start(
        &self,
        myself: ActorRef<DistributeMsg>,
        context: Arc<Context>,
    ) -> Result<State, ActorProcessingErr> {
        let (installed, waiters) = (BTreeMap::new(), Vec::new());
        let mut state = State { myself, context, installed, waiters, armed: false };
        state.wake_after(Duration::ZERO);
        Ok(state)
    }

    async fn handle(
        &self,
        _myself: ActorRef<DistributeMsg>,
        message: DistributeMsg,
        state: &mut State,
    ) -> Result<(), ActorProcessingErr> {
        match message {
            DistributeMsg::Wake => state.armed = false,
            DistributeMsg::Await { shared, reply } => state.waiters.push((shared, reply)),
        }
        let finished = match state.round().await {
            Ok(finished) => finished,
            Err(error) => {
                tracing::error!("read what is to be distributed: {error}");
                false
            }
        };
        if !finished {
            let pause = Duration::from_millis(state.context.options.distribute_retry_ms);
            state.wake_after(pause);
        }
        Ok(())
    }
}

impl State {
    /// Sends what is missing. True if nothing is left to do.
    async fn round(&mut self) -> Result<bool, StoreError> {
        let pending = self.pending()?;
        if pending.is_empty() {
            return Ok(true);
        }
        self.install(&pending, self.context.ports.peers.planned_partitions()?).await;
        // Partitions may have been added meanwhile.
        let others = usize::from(self.context.ports.peers.planned_partitions()?).saturating_sub(1);
        let everywhere =
            |shared: &Shared| self.installed.get(shared).map_or(0, BTreeSet::len) >= others;
        let mut definitions = Vec::new();
        // Each partition gets the changes of the directory in order, so noting the newest one is
        // enough.
        let mut directory = None;
        for shared in pending.into_iter().filter(everywhere) {
            match shared {
                Shared::Definition { key, version } => definitions.push((key, version)),
                Shared::Directory { revision } => directory = Some(revision),
            }
        }
        for definitions in definitions.chunks(NOTED_MAX) {
            self.note(Record::Distributed { definitions: definitions.to_vec() }).await;
        }
        if let Some(revision) = directory {
            self.note(Record::DirectoryDistributed { revision }).await;
        }
        Ok(self.pending()?.is_empty())
    }

    async fn note(&self, record: Record) {
        if let Err(error) = self.context.ports.log.propose(record).await {
            tracing::info!("note what is distributed: {error}");
        }
    }

    /// Everything that is not yet noted as being everywhere. Answers those who waited for the rest.
    fn pending(&mut self) -> Result<BTreeSet<Shared>, StoreError> {
        let pending: BTreeSet<Shared> =
            self.context.ports.store.undistributed()?.into_iter().collect();
        self.installed.retain(|shared, _| pending.contains(shared));
        for (shared, reply) in std::mem::take(&mut self.waiters) {
            if !shared.is_disjoint(&pending) {
                if !reply.is_closed() {
                    self.waiters.push((shared, reply));
                }
                continue;
            }
            // The waiter may be gone.
            let _gone = reply.send(());
        }
        Ok(pending)
    }

    /// Tries once to send each partition what it lacks.
    async fn install(&mut self, pending: &BTreeSet<Shared>, partitions: u16) {
        let others = (0..partitions).map(Partition).filter(|p| *p != self.context.partition);
        let installed = &self.installed;
        let has = |partition: &Partition, shared: &Shared| {
            installed.get(shared).is_some_and(|partitions| partitions.contains(partition))
        };
        let tasks: Vec<_> = others
            .map(|partition| {
                let missing: Vec<Shared> =
                    pending.iter().filter(|shared| !has(&partition, shared)).cloned().collect();
                install_missing(self.context.clone(), partition, missing)
            })
            .collect();
        let is_large = pending.iter().any(|it| matches!(it, Shared::Directory { .. }))
            && self
                .context
                .ports
                .store
                .directory()
                .is_ok_and(|it| it.people.len() > PEOPLE_AT_ONCE_MAX);
        let inflight_max =
            if is_large { 1 } else { self.context.options.installs_inflight_max.max(1) };
        let mut done = stream::iter(tasks).buffer_unordered(inflight_max);
        let mut results = Vec::new();
        while let Some((partition, shared)) = done.next().await {
            results.push((partition, shared));
        }
        drop(done);
        for (partition, all) in results {
            for shared in all {
                self.installed.entry(shared).or_default().insert(partition);
            }
        }
    }

    fn wake_after(&mut self, pause: Duration) {
        if !self.armed {
            self.armed = true;
            self.myself.send_after(pause, || DistributeMsg::Wake);
        }
    }
}

/// Sends one partition what it lacks, in order, until something fails: a file with all its
/// definitions, or a change of the directory. Returns what the partition has now.
async fn install_missing(
    context: Arc<Context>,
    partition: Partition,
    missing: Vec<Shared>,
) -> (Partition, Vec<Shared>) {
    let limit = Duration::from_millis(context.options.install_wait_ms);
    let mut done = Vec::new();
    let bundles = match bundles(&context, missing) {
        Ok(bundles) => bundles,
        Err(error) => {
            tracing::error!("read what is to be distributed: {error}");
            return (partition, done);
        }
    };
    for (what, shared) in bundles {
        let install = match read(&context, what) {
            Ok(Some(install)) => install,
            Ok(None) => {
                tracing::error!("{shared:?} is to be distributed, but gone");
                continue;
            }
            Err(error) => {
                tracing::error!("read {shared:?}: {error}");
                break;
            }
        };
        match tokio::time::timeout(limit, context.ports.peers.install(partition, install)).await {
            Ok(Ok(())) => done.extend(shared),
            Ok(Err(why)) => {
                tracing::info!("partition {partition} has no {shared:?} yet: {why}");
                break;
            }
            Err(_) => {
                tracing::info!("partition {partition} did not install {shared:?} in time");
                break;
            }
        }
    }
    (partition, done)
}

/// What is sent in one request.
enum Bundle {
    /// Definitions of one file.
    File(Digest, Vec<DefinitionRow>),
    /// The change of the directory that leads to this revision.
    Directory(u64),
}

/// Groups what is sent in one request. Definitions of one file go together, so that the file is
/// sent once.
fn bundles(
    context: &Context,
    missing: Vec<Shared>,
) -> Result<Vec<(Bundle, Vec<Shared>)>, StoreError> {
    let mut files: BTreeMap<Digest, (Vec<DefinitionRow>, Vec<Shared>)> = BTreeMap::new();
    let mut changes = Vec::new();
    for shared in missing {
        match &shared {
            Shared::Definition { key, version } => {
                let Some(row) = context.ports.store.definition(key, *version)? else {
                    tracing::error!("{shared:?} is to be distributed, but gone");
                    continue;
                };
                let (rows, of_file) = files.entry(row.digest).or_default();
                rows.push(row);
                of_file.push(shared);
            }
            Shared::Directory { revision } => {
                changes.push((Bundle::Directory(*revision), vec![shared]));
            }
        }
    }
    let files = files.into_iter();
    let files = files.map(|(digest, (rows, shared))| (Bundle::File(digest, rows), shared));
    Ok(files.chain(changes).collect())
}

/// Reads what is to be sent. None if its rows are gone.
fn read(context: &Context, bundle: Bundle) -> Result<Option<Install>, StoreError> {
    let store = context.ports.store.as_ref();
    Ok(match bundle {
        Bundle::File(digest, definitions) => store.file(digest)?.map(|file| {
            let now = definitions.first().map_or(Millis(0), |row| row.deployed_at);
            let files = BTreeMap::from([(digest, file)]);
            Install::Definitions(Deploy { now, files, definitions })
        }),
        Bundle::Directory(revision) => match store.directory_change(revision)? {
            // A change without rows is one of the rules. Newer rules may come with it: their change follows.
            Some(change) if change.rows() == 0 && store.level()? >= engine::RuleEvent::LEVEL => {
                let rules = store.directory()?.rules.clone();
                Some(Install::Rules(engine::RulesChange { now: change.now, revision, rules }))
            }
            change => change.map(Install::Directory),
        },
    })
}
