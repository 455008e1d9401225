//! Starts and stops a node.
//!
//! The order at the start is: ports, id, data folder, groups, peers, clients. A stop first hands
//! over leadership and then goes the same way back. Nothing here is global, so one process can run
//! several nodes.

mod admin;
mod client_port;
mod listeners;
mod ready;
mod duplicate_id;

pub use listeners::Listeners;
pub use raft_store::FatalHook;

use std::sync::{Arc, RwLock};
use std::time::{Duration, Instant};

use actors::request::{Answer, Ask, Failure};
use bytes::Bytes;
use engine::Partition;
use futures::FutureExt;
use raft_store::{Identity, NodeId, Store};
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use self::admin::Admin;
use self::ready::Readiness;
use crate::api::{Api, inbound};
use crate::config::{Addresses, Config};
use crate::disk::Disk;
use crate::exit_error::Coded;
use crate::metrics::Metrics;
use crate::outside::NodeOutside;
use crate::peer::{self, Greeter, Guests, Hello, Link, Links, PROTOCOL, Serve};
use crate::raft::{self, Founding, Group, Groups, Memory, Voter, open_groups};
use crate::request::{Read, ReadAnswer};
use crate::router::Router;
use crate::{actor_ports, orders, retention};

/// Longest wait until all parts of a stopped node have released its data folder.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest wait for connections to other nodes to end.
const PEERS_TIMEOUT: Duration = Duration::from_secs(1);

/// A node.
pub struct Server;

/// A running node.
pub struct ServerHandle {
    node: NodeId,
    addresses: Addresses,
    router: Arc<Router>,
    outside: Arc<NodeOutside>,
    store: Arc<Store>,
    memory: Arc<Memory>,
    readiness: Arc<Readiness>,
    /// Ends everything that serves clients or leads.
    stop_serving: CancellationToken,
    /// Ends everything that the groups need to hand over leadership: links and the peer port.
    stop_peers: CancellationToken,
    serving: JoinSet<()>,
    leading: JoinSet<()>,
    peers: JoinSet<()>,
    stop_leading: CancellationToken,
}

impl Server {
    /// Starts a node. `fatal` is called once if something can't be written; it must end the
    /// process. The node gets ready some time after this returns: see [`ServerHandle::ready`].
    ///
    /// # Errors
    /// If the configuration, the ports, the id of the node or the data folder are not usable.
    pub async fn start(
        config: Config,
        listeners: Listeners,
        fatal: FatalHook,
    ) -> Result<ServerHandle, Coded> {
        let (addresses, config) = (listeners.addresses()?, Arc::new(config));
        let outside = Arc::new(NodeOutside::new(config.clone())?);
        let store = Arc::new(open_store(&config, fatal)?);
        let voter = Arc::new(Voter::open(&config.node.data));
        if config.accepts_loss {
            accept_loss(&voter)?;
        }
        let boot = Uuid::new_v4();
        let links = Arc::new(links(&config));
        let memory = Arc::new(Memory::new(&config, store.clone(), voter.clone()));
        let greeter = greeter(&config, boot, &memory);
        let (stop_peers, mut peers) = (CancellationToken::new(), JoinSet::new());
        for link in links.values() {
            peers.spawn(link.clone().run(greeter.clone(), stop_peers.clone()));
        }
        let Listeners { client, peer, admin } = listeners;
        let serving_peers = ServePeers::default();
        let known = links.keys().copied().collect();
        let guests = Guests::new(config.cluster.id.clone(), config.node.id, boot, known);
        peers.spawn(listen(peer, greeter, guests, serving_peers.clone(), stop_peers.clone()));
        // Nodes exchange greetings before anything is opened. So two nodes with one id never both
        // open their groups, and a node that forgot its votes gets them back first.
        let groups = async {
            duplicate_id::id_is_free(&links).await?;
            memory.restore_votes().await.map_err(unwritable)?;
            open_groups(&config, &store, &links).await
        };
        let groups = match groups.await {
            Ok(groups) => Arc::new(groups),
            Err(error) => {
                stop_peers.cancel();
                peers.shutdown().await;
                // The store stays open. Nothing waits to be written, and RocksDB can crash a
                // process that ends while it closes.
                std::mem::forget(store);
                return Err(error);
            }
        };
        memory.groups_opened(groups.clone());
        let disk = Arc::new(Disk::new(config.node.data.clone(), config.limits.disk_free_bytes_min));
        let router = Arc::new(Router::new(
            config.clone(),
            groups.clone(),
            links.clone(),
            disk.clone(),
            memory.clone(),
        ));
        let mut handle = ServerHandle {
            node: config.node.id,
            addresses,
            router,
            outside,
            store,
            memory,
            readiness: Arc::new(Readiness::new(groups, links.clone(), disk, voter.clone())),
            stop_serving: CancellationToken::new(),
            stop_leading: CancellationToken::new(),
            stop_peers,
            serving: JoinSet::new(),
            leading: JoinSet::new(),
            peers,
        };
        handle.run(client, admin, &serving_peers, voter);
        Ok(handle)
    }
}

fn open_store(config: &Config, fatal: FatalHook) -> Result<Store, Coded> {
    let identity = Identity {
        cluster: config.cluster.id.clone(),
        node: config.node.id,
        partitions: config.cluster.partitions,
    };
    let options = raft_store::Options::default();
    Store::open(&config.node.data, &identity, fatal, &options).map_err(|error| {
        Coded::data(error.code(), format!("{}: {error}", config.node.data.display()))
    })
}

fn unwritable(error: std::io::Error) -> Coded {
    Coded::data("DATA_FOLDER_UNREADABLE", format!("the data folder can't be written: {error}"))
}

/// Lets the node vote even if it lacks data, because the operator allowed it.
fn accept_loss(voter: &Voter) -> Result<(), Coded> {
    tracing::warn!(
        event = "loss_accepted",
        "this node votes with what it holds; start it without --accept-loss from now on"
    );
    voter.allow().map_err(unwritable)
}

/// Greets each node with what this one remembers of it, and stores what others remember of this
/// one.
fn greeter(config: &Config, boot: Uuid, memory: &Arc<Memory>) -> Greeter {
    let own = config.cluster.peers.iter().find(|peer| peer.id == config.node.id);
    let hello = Hello {
        cluster: config.cluster.id.clone(),
        node: config.node.id,
        protocol: PROTOCOL,
        boot: Bytes::copy_from_slice(boot.as_bytes()),
        address: own.map(|peer| peer.address.clone()).unwrap_or_default(),
        remembered: Bytes::new(),
    };
    let (of, taken) = (memory.clone(), memory.clone());
    Greeter {
        greet: Arc::new(move |node| Hello { remembered: of.of(node), ..hello.clone() }),
        greeted: Arc::new(move |hello| {
            let memory = taken.clone();
            Box::pin(async move { memory.greeted(&hello).await })
        }),
    }
}

fn links(config: &Config) -> Links {
    let others = config.cluster.peers.iter().filter(|peer| peer.id != config.node.id);
    others.map(|peer| (peer.id, Arc::new(Link::new(peer.id, peer.address.clone())))).collect()
}

impl ServerHandle {
    fn run(
        &mut self,
        client: TcpListener,
        admin: TcpListener,
        serving_peers: &ServePeers,
        voter: Arc<Voter>,
    ) {
        let config = self.router.config.clone();
        let groups = self.router.groups.clone();
        let metrics = Arc::new(Metrics::new());
        let founding = Arc::new(Founding {
            config: config.clone(),
            groups: groups.clone(),
            links: self.router.links.clone(),
            voter: voter.clone(),
            memory: self.memory.clone(),
        });
        self.lead(&config, &groups, &metrics);
        serving_peers.begin(Serving { router: self.router.clone(), founding: founding.clone() });
        let stop = self.stop_serving.clone();
        self.serving.spawn(founding.run(stop.clone()));
        self.serving.spawn(self.readiness.clone().follow(stop.clone()));
        self.serving.spawn(self.router.disk.clone().watch(stop.clone()));
        self.serving.spawn(self.router.accounts.clone().watch(stop.clone()));
        self.serving.spawn(raft::make_room(groups.clone(), self.store.clone(), stop.clone()));
        for group in groups.iter() {
            self.serving.spawn(retention::run(self.router.clone(), group.clone(), stop.clone()));
        }
        self.serving.spawn(self.outside.clone().reload(stop.clone()));
        let mut api = api(&self.router, &metrics, self.readiness.serves());
        api.inbound = self.outside.sources.clone();
        for work in
            [inbound::consume(api.clone()).boxed(), orders::run(self.router.clone()).boxed()]
        {
            self.serving.spawn(stop.clone().run_until_cancelled_owned(work).map(drop));
        }
        self.serving.spawn(client_port::serve(client, api, stop.clone()));
        let clock = self.router.accounts.clock.clone();
        let registry = Arc::new(metrics.registry(
            groups,
            self.store.clone(),
            clock,
            voter,
            self.outside.clone(),
        ));
        let routes = admin::router(Admin { readiness: self.readiness.clone(), registry });
        let stop = self.stop_peers.clone();
        self.peers.spawn(async move {
            let served = axum::serve(admin, routes)
                .with_graceful_shutdown(async move { stop.cancelled().await });
            if let Err(error) = served.await {
                tracing::error!(event = "admin_port_failed", error = %error);
            }
        });
    }

    /// Starts the tasks that follow the leadership of all groups and balance it.
    fn lead(&mut self, config: &Arc<Config>, groups: &Arc<Groups>, metrics: &Arc<Metrics>) {
        for group in groups.iter() {
            let (router, metrics, config) = (self.router.clone(), metrics.clone(), config.clone());
            let outside = self.outside.clone();
            let spawn = Arc::new(move |group: &Arc<Group>| {
                actor_ports::spawn_actors(group, &router, &metrics, &config, outside.clone())
            });
            let stop = self.stop_leading.clone();
            let (node, group) = (self.node, group.clone());
            let clock = self.router.accounts.clock.clone();
            self.leading.spawn(async move {
                // A node that can lead can also learn the time, because both need a majority.
                if stop.run_until_cancelled(clock.set()).await.is_some() {
                    raft::follow(node, group, spawn, stop).await;
                }
            });
        }
        if config.raft.balance_ms > 0 && config.cluster.peers.len() > 1 {
            let preferred = (0..config.cluster.partitions)
                .map(|number| config.preferred_leader(number))
                .collect();
            let pause = Duration::from_millis(config.raft.balance_ms);
            let stop = self.stop_serving.clone();
            self.serving.spawn(raft::balance(self.node, groups.clone(), preferred, pause, stop));
        }
    }

    /// The addresses that the node listens on.
    #[must_use]
    pub fn addresses(&self) -> Addresses {
        self.addresses
    }

    /// Waits until the node accepts requests.
    pub async fn ready(&self) {
        // The sender exists as long as this handle.
        let _ = self.readiness.serves().wait_for(|serves| *serves).await;
    }

    /// Carries out a request, as if a client had sent it to this node.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn ask(&self, ask: Ask) -> Result<(Partition, Answer), Failure> {
        self.router.ask(ask).await
    }

    /// Carries out a read, as if a client had sent it to this node.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn read(&self, read: Read) -> Result<ReadAnswer, Failure> {
        self.router.read(read).await
    }

    /// Stops the node: hands over leadership, lets requests finish, and brings everything to disk.
    pub async fn stop(mut self) {
        self.readiness.stop();
        let groups = self.router.groups.clone();
        self.router.draining.cancel();
        let links = self.router.links.values();
        let others: Vec<NodeId> =
            links.filter(|link| link.is_up()).map(|link| link.node()).collect();
        self.stop_serving.cancel();
        if !others.is_empty() {
            raft::hand_over(self.node, &groups, &others).await;
        }
        while self.serving.join_next().await.is_some() {}
        self.stop_leading.cancel();
        while self.leading.join_next().await.is_some() {}
        for group in groups.iter() {
            // If the group has stopped already, that is fine.
            let _ = group.raft.shutdown().await;
            group.incoming.clear();
        }
        // After this the peers know exactly what the folder has.
        self.router.accounts.exchange().await;
        self.stop_peers.cancel();
        let peers_end = async { while self.peers.join_next().await.is_some() {} };
        if tokio::time::timeout(PEERS_TIMEOUT, peers_end).await.is_err() {
            tracing::warn!(event = "peers_cut", "connections to other nodes did not end in time");
        }
        self.peers.shutdown().await;
        let Self { router, store, memory, readiness, .. } = self;
        drop((groups, router, memory, readiness));
        close(store).await;
    }
}

/// Closes the store once nobody uses it any more.
async fn close(mut store: Arc<Store>) {
    let since = Instant::now();
    let store = loop {
        match Arc::try_unwrap(store) {
            Ok(store) => break store,
            Err(held) if since.elapsed() < RELEASE_TIMEOUT => store = held,
            Err(_) => {
                tracing::warn!(event = "store_held", "the data folder is left to the next start");
                return;
            }
        }
        tokio::time::sleep(Duration::from_millis(5)).await;
    };
    match tokio::task::spawn_blocking(move || store.close()).await {
        Ok(Ok(())) => {}
        Ok(Err(error)) => tracing::error!(event = "store_not_closed", error = %error),
        Err(error) => tracing::error!(event = "store_not_closed", error = %error),
    }
}

/// Serves the calls of other nodes, once the groups are open.
#[derive(Clone, Default)]
struct ServePeers(Arc<RwLock<Option<Arc<Serving>>>>);

struct Serving {
    router: Arc<Router>,
    founding: Arc<Founding>,
}

impl ServePeers {
    fn begin(&self, serving: Serving) {
        *self.0.write().expect("no code panics while it holds this") = Some(Arc::new(serving));
    }

    fn serve(&self) -> Serve {
        let slot = self.0.clone();
        Arc::new(move |call| {
            let serving = slot.read().expect("no code panics while it holds this").clone();
            Box::pin(async move {
                match serving {
                    Some(now) => now.router.serve(&now.founding, call).await,
                    None => {
                        Err("NODE_NOT_READY: the node has not opened its groups yet".to_owned())
                    }
                }
            })
        })
    }
}

async fn listen(
    listener: TcpListener,
    greeter: Greeter,
    guests: Guests,
    serving: ServePeers,
    stop: CancellationToken,
) {
    let served = peer::listen(listener, greeter, Arc::new(guests), serving.serve(), stop).await;
    if let Err(error) = served {
        tracing::error!(event = "peer_port_failed", error = %error);
    }
}

/// Both APIs over the router, with metrics.
fn api(router: &Arc<Router>, metrics: &Arc<Metrics>, serves: watch::Receiver<bool>) -> Api {
    let (asks, reads, metrics) = (router.clone(), router.clone(), metrics.clone());
    let ask = move |ask: Ask| {
        let router = asks.clone();
        async move { router.ask(ask).await }
    };
    let read = move |read: Read| {
        let router = reads.clone();
        async move { router.read(read).await }
    };
    let count = move |name, code: &str, took| metrics.request(name, code, took);
    Api::new(ask, read, serves).counted(count)
}
