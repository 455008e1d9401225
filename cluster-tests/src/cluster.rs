//! A cluster of server processes on loopback, in a temporary folder.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::{Child, Command};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use proto::v1;
use quorate_client::{Client, Options};
use rustix::process::Signal;

use crate::clock::Clock;
use crate::ports;
use crate::process::{Server, reaper};
use crate::rest;
use crate::settings::{Ports, Settings, file};
use crate::turn::{Load, take_turn};

/// How long all nodes of a cluster may take until they serve requests.
const READY_PATIENCE: Duration = Duration::from_secs(60);
/// If this environment variable is set, the folder of each cluster is kept and its path printed.
const KEEP: &str = "QUORATE_KEEP";
/// Lines of each node's log that are printed when a test fails.
const TAIL_LINES: usize = 25;

/// A cluster. Nodes are named by their numbers, from 1. Dropping the cluster ends every process.
#[derive(Debug)]
pub struct Cluster {
    folder: PathBuf,
    settings: Settings,
    id: String,
    ports: Vec<Ports>,
    servers: Vec<Mutex<Option<Server>>>,
    /// The nodes that have a configuration. False for those that were removed.
    prepared: Mutex<BTreeMap<u64, bool>>,
    reaper: Child,
    keep: bool,
}

impl Cluster {
    /// Starts `nodes` nodes and waits until each of them serves requests.
    #[must_use]
    pub fn start(nodes: usize) -> Self {
        Self::start_with(Settings::quick(nodes))
    }

    /// Starts a cluster with these settings and waits until each node serves requests.
    #[must_use]
    pub fn start_with(settings: Settings) -> Self {
        let cluster = Self::prepare(settings);
        for id in cluster.ids() {
            cluster.spawn(id);
        }
        cluster.wait_ready();
        cluster
    }

    /// Waits for the turn of the test, writes the configuration files and starts nothing.
    ///
    /// # Panics
    /// If the temporary folder can't be written.
    #[must_use]
    pub fn prepare(settings: Settings) -> Self {
        take_turn(if settings.nodes > 1 { Load::Nodes } else { Load::Light });
        let folder = tempfile::Builder::new()
            .prefix("quorate-")
            .tempdir()
            .expect("a folder can be made")
            .keep();
        let keep = std::env::var_os(KEEP).is_some();
        std::fs::create_dir(folder.join("pids")).expect("the folder can be written");
        let free = ports::free((settings.nodes + settings.spare) * 3);
        let ports =
            free.chunks(3).map(|p| Ports { client: p[0], peer: p[1], admin: p[2] }).collect();
        let servers = free.chunks(3).map(|_| Mutex::new(None)).collect();
        let prepared = Mutex::new((1..=settings.nodes as u64).map(|it| (it, true)).collect());
        let id =
            settings.id.map_or_else(|| format!("test-{}", uuid::Uuid::now_v7()), str::to_owned);
        let reaper = reaper(&folder, keep);
        if keep {
            eprintln!("cluster {id} in {}", folder.display());
        }
        let cluster = Self { folder, settings, id, ports, servers, prepared, reaper, keep };
        for node in cluster.ids() {
            cluster.write_config(node, &cluster.id);
        }
        cluster
    }

    /// Writes the configuration file of a node, as part of the cluster with the id `cluster`.
    ///
    /// # Panics
    /// If it can't be written.
    pub fn write_config(&self, node: u64, cluster: &str) {
        let text = file(&self.settings, cluster, node, &self.data(node), &self.ports);
        std::fs::write(self.config(node), text).expect("the folder of a test can be written");
    }

    /// Writes the configuration of one more node, and returns its number. Start it, then add it.
    ///
    /// # Panics
    /// If [`Settings::spare`] has no room for it.
    #[must_use]
    pub fn prepare_node(&self) -> u64 {
        let mut prepared = self.prepared();
        let node = prepared.len() as u64 + 1;
        self.write_config(node, &self.id);
        prepared.insert(node, true);
        node
    }

    /// Numbers of the nodes, without those that were removed.
    pub fn ids(&self) -> impl Iterator<Item = u64> + use<> {
        self.prepared().clone().into_iter().filter(|(_, stays)| *stays).map(|(node, _)| node)
    }

    pub(crate) fn forget(&self, node: u64) {
        self.prepared().entry(node).and_modify(|stays| *stays = false);
    }

    fn prepared(&self) -> std::sync::MutexGuard<'_, BTreeMap<u64, bool>> {
        self.prepared.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    /// Number of partitions with which it was founded.
    #[must_use]
    pub fn partitions(&self) -> u16 {
        self.settings.partitions
    }

    /// The folder of the cluster.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// The configuration file of a node.
    #[must_use]
    pub fn config(&self, node: u64) -> PathBuf {
        self.folder.join(format!("node-{node}.toml"))
    }

    /// The data folder of a node.
    #[must_use]
    pub fn data(&self, node: u64) -> PathBuf {
        self.folder.join(format!("node-{node}"))
    }

    /// The file that holds everything a node has printed.
    #[must_use]
    pub fn log(&self, node: u64) -> PathBuf {
        self.folder.join(format!("node-{node}.log"))
    }

    /// Everything a node has printed so far.
    #[must_use]
    pub fn printed(&self, node: u64) -> String {
        std::fs::read(self.log(node))
            .map_or_else(|_| String::new(), |bytes| String::from_utf8_lossy(&bytes).into_owned())
    }

    fn at(&self, node: u64) -> usize {
        usize::try_from(node - 1).expect("a node's number is small")
    }

    /// Starts a node.
    ///
    /// # Panics
    /// If it runs already.
    pub fn spawn(&self, node: u64) {
        let mut slot = self.slot(node);
        assert!(slot.is_none(), "node {node} runs already");
        *slot = Some(self.second_process(node));
    }

    /// Starts a node that uses a clock of the test.
    ///
    /// # Panics
    /// If it runs already.
    pub fn spawn_with_clock(&self, node: u64, clock: &Clock) {
        let (config, log, notes) = (self.config(node), self.log(node), self.folder.join("pids"));
        let mut slot = self.slot(node);
        assert!(slot.is_none(), "node {node} runs already");
        *slot = Some(Server::spawn_with_clock(&config, clock, &log, &notes));
    }

    /// Starts a node by a command of the test.
    ///
    /// # Panics
    /// If it runs already.
    pub fn spawn_as(&self, node: u64, command: Command) {
        let mut slot = self.slot(node);
        assert!(slot.is_none(), "node {node} runs already");
        *slot = Some(Server::spawn_program(command, &self.log(node), &self.folder.join("pids")));
    }

    /// Starts a second process with the configuration of a node.
    #[must_use]
    pub fn second_process(&self, node: u64) -> Server {
        let config = self.config(node);
        let arguments =
            ["server", "--config", config.to_str().expect("the folder has a plain name")];
        Server::spawn(&arguments, &self.log(node), &self.folder.join("pids"))
    }

    /// The process of a node, if it was started and not killed.
    ///
    /// # Panics
    /// If another thread panicked while it had the process.
    pub fn slot(&self, node: u64) -> std::sync::MutexGuard<'_, Option<Server>> {
        self.servers[self.at(node)].lock().expect("nobody panics while holding a process")
    }

    /// Kills a node with SIGKILL.
    pub fn kill(&self, node: u64) {
        drop(self.slot(node).take());
    }

    /// Asks a node to stop and waits until it has.
    ///
    /// # Panics
    /// If it is not running, or does not stop within 20 s.
    pub fn stop(&self, node: u64) -> std::process::ExitStatus {
        let mut server = self.slot(node).take().expect("the node runs");
        server.signal(Signal::TERM);
        server.wait_end(Duration::from_secs(20))
    }

    /// Sends a signal to a node, such as STOP and CONT.
    ///
    /// # Panics
    /// If it is not running.
    pub fn signal(&self, node: u64, signal: Signal) {
        self.slot(node).as_ref().expect("the node runs").signal(signal);
    }

    /// Waits until a node that should end has ended, and returns its exit status.
    ///
    /// # Panics
    /// If it is not running, or does not end in time.
    pub fn wait_end(&self, node: u64, patience: Duration) -> std::process::ExitStatus {
        self.slot(node).take().expect("the node runs").wait_end(patience)
    }

    /// Removes the data of a node that is down.
    ///
    /// # Panics
    /// If it runs.
    pub fn wipe(&self, node: u64) {
        assert!(self.slot(node).is_none(), "node {node} runs; kill it first");
        let _was_there = std::fs::remove_dir_all(self.data(node));
    }

    /// Copies the data of a node that is down, and returns the path of the copy.
    ///
    /// # Panics
    /// If it runs, or can't be copied.
    #[must_use]
    pub fn copy_data(&self, node: u64) -> PathBuf {
        assert!(self.slot(node).is_none(), "node {node} runs; stop it first");
        let copy = self.folder.join(format!("copy-{}", uuid::Uuid::now_v7()));
        copy_folder(&self.data(node), &copy);
        copy
    }

    /// Replaces the data of a node that is down by a copy.
    ///
    /// # Panics
    /// If it runs, or the copy can't be read.
    pub fn put_back(&self, node: u64, copy: &Path) {
        self.wipe(node);
        copy_folder(copy, &self.data(node));
    }

    /// True if a node answers that it is ready.
    #[must_use]
    pub fn is_ready(&self, node: u64) -> bool {
        rest::get(&format!("{}/health/ready", self.admin(node)))
            .is_ok_and(|answer| answer.status == 200)
    }

    /// Waits until every node is ready.
    pub fn wait_ready(&self) {
        for node in self.ids() {
            self.wait_node_ready(node);
        }
    }

    /// Waits until a node is ready.
    ///
    /// # Panics
    /// If it ends, or is not ready within a minute.
    pub fn wait_node_ready(&self, node: u64) {
        let deadline = Instant::now() + READY_PATIENCE;
        while !self.is_ready(node) {
            let ended = self.slot(node).as_mut().and_then(Server::ended);
            let late = Instant::now() > deadline;
            if ended.is_some() || late {
                self.print_logs();
            }
            assert!(ended.is_none(), "node {node} ended with {ended:?} before it was ready");
            assert!(!late, "node {node} was not ready within {READY_PATIENCE:?}");
            std::thread::sleep(Duration::from_millis(25));
        }
    }

    /// `host:port` where clients reach a node.
    #[must_use]
    pub fn endpoint(&self, node: u64) -> String {
        format!("{}:{}", (self.settings.host)(node), self.ports[self.at(node)].client)
    }

    /// Base of the REST addresses of a node.
    #[must_use]
    pub fn rest(&self, node: u64) -> String {
        format!("http://{}", self.endpoint(node))
    }

    /// Base of the addresses of a node's admin port.
    #[must_use]
    pub fn admin(&self, node: u64) -> String {
        format!("http://{}:{}", (self.settings.host)(node), self.ports[self.at(node)].admin)
    }

    /// The peer port of a node.
    #[must_use]
    pub fn peer_port(&self, node: u64) -> u16 {
        self.ports[self.at(node)].peer
    }

    /// `host:port` where the other nodes reach a node.
    #[must_use]
    pub fn peer_address(&self, node: u64) -> String {
        format!("{}:{}", (self.settings.host)(node), self.peer_port(node))
    }

    /// A client that knows every node.
    pub async fn client(&self) -> Client {
        connect(self.ids().map(|node| self.endpoint(node)).collect(), Options::default()).await
    }

    /// A client that knows one node only.
    pub async fn client_of(&self, node: u64) -> Client {
        connect(vec![self.endpoint(node)], Options::default()).await
    }

    /// A client of these nodes, in this order, with these time limits.
    pub async fn client_with(&self, nodes: &[u64], options: Options) -> Client {
        connect(nodes.iter().map(|node| self.endpoint(*node)).collect(), options).await
    }

    /// The cluster as a node sees it. None if the node does not answer quickly.
    pub async fn status(&self, node: u64) -> Option<v1::GetStatusReply> {
        let quick = Options {
            call_timeout: Duration::from_millis(800),
            attempt_timeout: Duration::from_millis(800),
            connect_timeout: Duration::from_millis(300),
            ..Options::default()
        };
        self.client_with(&[node], quick).await.call(v1::GetStatusRequest {}).await.ok()
    }

    /// The node that leads a partition and knows that it does. None if there is no such node at the
    /// moment.
    pub async fn leader(&self, partition: u16) -> Option<u64> {
        let mut newest: Option<(u64, u64)> = None;
        for node in self.ids() {
            let Some(status) = self.status(node).await else { continue };
            for seen in status.partitions {
                let leads = seen.partition == u32::from(partition) && seen.leader == Some(node);
                if leads && newest.is_none_or(|(term, _)| seen.term > term) {
                    newest = Some((seen.term, node));
                }
            }
        }
        newest.map(|(_, node)| node)
    }

    /// Prints the end of every node's log.
    pub fn print_logs(&self) {
        for node in self.ids() {
            let printed = self.printed(node);
            let lines: Vec<&str> = printed.lines().collect();
            let tail = &lines[lines.len().saturating_sub(TAIL_LINES)..];
            eprintln!("--- end of the log of node {node}\n{}", tail.join("\n"));
        }
    }
}

impl Drop for Cluster {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.print_logs();
        }
        self.servers.clear();
        let has_leaked = self.ids().any(|node| self.printed(node).contains(crate::CANARY));
        // The cleaning process notices the end of its input, and removes the folder.
        drop(self.reaper.stdin.take());
        if !self.keep {
            let _status = self.reaper.wait();
        }
        assert!(!has_leaked || std::thread::panicking(), "a secret stands in the log of a node");
    }
}

fn copy_folder(from: &Path, to: &Path) {
    let copied = Command::new("cp").arg("-rT").arg(from).arg(to).status();
    assert!(copied.is_ok_and(|status| status.success()), "{} can't be copied", from.display());
}

async fn connect(endpoints: Vec<String>, options: Options) -> Client {
    Client::connect(endpoints, options).await.expect("the addresses are well formed")
}
