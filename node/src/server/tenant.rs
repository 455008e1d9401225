//! One tenant on this node. It has its own store, groups, links, endpoints and metrics, and shares only the ports.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, RwLock};
use std::time::{Duration, Instant};

use access::Tls;
use bytes::Bytes;
use futures::FutureExt;
use futures::future::join_all;
use prometheus_client::registry::Registry;
use raft_store::{FIRST_LEVEL, FatalHook, NodeId, Store};
use tokio::sync::watch;
use tokio::task::JoinSet;
use tokio_util::sync::CancellationToken;
use uuid::Uuid;

use super::duplicate_id;
use super::ready::Readiness;
use crate::backup::BackupFigures;
use crate::data_folder::{identity, unopened, unwritable};
use crate::metrics::{Metrics, Vitals};
use api::access::{apps, ldap};
use api::{Api, Local, agreement, inbound};
use cluster::config::Config;
use cluster::disk::Disk;
use cluster::exit_error::Coded;
use cluster::healing::{Healing, HealingAttempts};
use cluster::members::Members;
use cluster::outside::NodeOutside;
use cluster::peer::{Greeter, Guests, Hello, Kind, Links, PROTOCOL, PeerService, Serve};
use cluster::raft::{self, Founding, Group, Groups, Memory, Voter};

use crate::actor_ports;
use api::orders;
use cluster::codec;
use cluster::level;
use cluster::retention;
use cluster::router::{Router, Source, follow_roster, sameness};

/// Longest wait until all parts of a stopped node have released its data folder.
const RELEASE_TIMEOUT: Duration = Duration::from_secs(5);

/// Longest wait for connections to other nodes to end.
const PEERS_TIMEOUT: Duration = Duration::from_secs(1);

/// The tasks of some tenants, in the three stages in which they end.
#[derive(Default)]
pub(super) struct Tasks {
    /// Everything that serves clients.
    pub(super) serving: JoinSet<()>,
    pub(super) stop_serving: CancellationToken,
    /// Everything that leads.
    pub(super) leading: JoinSet<()>,
    pub(super) stop_leading: CancellationToken,
    /// Everything that the groups need to hand over leadership: links and the peer port.
    pub(super) peers: JoinSet<()>,
    pub(super) stop_peers: CancellationToken,
}

/// A tenant that greets the other nodes, but has not opened its groups.
pub(super) struct Greeting {
    config: Arc<Config>,
    outside: Arc<NodeOutside>,
    store: Arc<Store>,
    voter: Arc<Voter>,
    links: Arc<Links>,
    memory: Arc<Memory>,
    serving_peers: ServePeers,
    fatal: FatalHook,
    pub(super) peer_service: PeerService,
    pub(super) healing: Arc<Healing>,
    /// True while a created tenant may sleep, as far as this node goes.
    pub(super) is_quiet: Arc<AtomicBool>,
    /// Why no group can run on the store, if it serves only to heal.
    unusable: Option<Coded>,
}

/// A running tenant.
pub(super) struct Running {
    pub(super) router: Arc<Router>,
    pub(super) readiness: Arc<Readiness>,
    pub(super) api: Api,
    pub(super) local: Arc<Local>,
    pub(super) registry: Arc<Registry>,
    /// Only those of the server itself are shown.
    pub(super) backups: BackupFigures,
    outside: Arc<NodeOutside>,
    pub(super) store: Arc<Store>,
    pub(super) healing: Arc<Healing>,
}

impl Greeting {
    pub(super) fn begin(
        config: Config,
        tls: Option<Arc<Tls>>,
        members: &Arc<Members>,
        attempts: &Arc<HealingAttempts>,
        fatal: FatalHook,
        tasks: &mut Tasks,
    ) -> Result<Self, Coded> {
        let config = Arc::new(config);
        let outside = Arc::new(NodeOutside::new(config.clone(), members.clone())?);
        // The others can't be trusted to have more than a node that is to accept a loss.
        let may_heal = attempts.may_heal() && !config.accepts_loss;
        let (data, options) = (&config.node.data, raft_store::Options::default());
        let opened = Store::open_to_heal(data, &identity(&config), &fatal, &options, may_heal);
        let (store, unusable) = opened.map_err(|error| unopened(&config, &error))?;
        let (store, unusable) = (Arc::new(store), unusable.map(|it| unopened(&config, &it)));
        if config.source.tenant.is_empty() {
            members.check_folder(store.held().iter().any(|it| it.newest.is_some()))?;
            members.check_not_removed()?;
        }
        if unusable.is_none() {
            level::check_hold(&config, &store)?;
        }
        let voter = Arc::new(Voter::open(store.folder()));
        if config.accepts_loss {
            accept_loss(&voter)?;
        }
        let (boot, is_quiet) = (Uuid::new_v4(), Arc::<AtomicBool>::default());
        let links = Arc::new(Links::new(members.clone()));
        let memory = Arc::new(Memory::new(&config, store.clone(), voter.clone()));
        let greeter =
            greeter(&config, tls, (boot, is_quiet.clone()), &memory, &store, members.clone())?;
        let (serving_peers, stop) = (ServePeers::default(), tasks.stop_peers.clone());
        tasks.peers.spawn(links.clone().run(greeter.clone(), stop.clone()));
        let (name, partitions) = (config.cluster.name(), config.cluster.partitions);
        let guests = Arc::new(Guests::new(name, partitions, boot, members.clone()));
        let healing =
            Healing::new(&config, store.clone(), links.clone(), voter.clone(), attempts.clone());
        let healing = Arc::new(healing);
        let serve = serving_peers.serve(healing.clone());
        let peer_service = PeerService { greeter, guests, serve, stop };
        Ok(Self {
            config,
            outside,
            store,
            voter,
            links,
            memory,
            serving_peers,
            fatal,
            peer_service,
            healing,
            is_quiet,
            unusable,
        })
    }

    /// Nodes exchange greetings before anything is opened. So two nodes with one id never both
    /// open their groups, and a node that forgot its votes gets them back first.
    pub(super) async fn open_groups(&self) -> Result<Groups, Coded> {
        duplicate_id::id_is_free(&self.links).await?;
        if let Some(error) = &self.unusable {
            return Err(error.clone());
        }
        self.store.finish_healing().await.map_err(unwritable)?;
        self.memory.restore_votes().await.map_err(unwritable)?;
        Groups::open(&self.config, &self.store, &self.links).await
    }

    pub(super) fn run(self, groups: Arc<Groups>, tasks: &mut Tasks) -> Running {
        let guests = self.peer_service.guests.clone();
        let tls = self.peer_service.greeter.tls.clone();
        let Self { config, outside, store, voter, links, memory, serving_peers, fatal, .. } = self;
        let healing = self.healing;
        memory.groups_opened(groups.clone());
        healing.groups_opened(groups.clone());
        let disk = Arc::new(Disk::new(config.node.data.clone(), config.limits.disk_free_bytes_min));
        let router = Arc::new(Router::new(
            config.clone(),
            groups.clone(),
            links.clone(),
            disk,
            memory.clone(),
        ));
        router.accounts.is_quiet.get_or_init(|| self.is_quiet);
        let readiness = Arc::new(Readiness::new(&router, voter.clone(), store.damage().clone()));
        let (metrics, clock) = (Arc::new(Metrics::new()), router.accounts.clock.clone());
        let mut registry =
            metrics.registry(groups.clone(), store.clone(), clock, voter.clone(), outside.clone());
        registry.register_collector(Box::new(Vitals {
            node: config.node.id,
            groups: groups.clone(),
            links: links.clone(),
            accounts: router.accounts.clone(),
            store: store.clone(),
            disk: router.disk.clone(),
            healing: healing.clone(),
            tls,
        }));
        let backups = BackupFigures::new(config.backup.clone());
        if config.source.tenant.is_empty() {
            registry.register_collector(Box::new(backups.clone()));
        }
        let registry = Arc::new(registry);
        let mut api = api(&router, &metrics, readiness.serves());
        (api.inbound, api.is_guarded) = (outside.sources.clone(), config.has_sign_in());
        let local = Local::new(router.clone(), outside.clone());
        api.local = Some(local.clone());
        let founding = Arc::new(Founding { config, groups, links, voter, memory });
        let running = Running {
            router: router.clone(),
            readiness,
            api,
            local,
            registry,
            backups,
            outside,
            store,
            healing,
        };
        running.lead(tasks, &metrics, &founding, fatal);
        serving_peers.begin(Serving { router, founding: founding.clone() });
        let vacancies = raft::fill_vacancies(founding.clone(), guests);
        tasks
            .serving
            .spawn(tasks.stop_serving.clone().run_until_cancelled_owned(vacancies).map(drop));
        tasks.serving.spawn(founding.run(tasks.stop_serving.clone()));
        running.serve(&mut tasks.serving, &tasks.stop_serving);
        running
    }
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
fn greeter(
    config: &Config,
    tls: Option<Arc<Tls>>,
    (boot, is_quiet): (Uuid, Arc<AtomicBool>),
    memory: &Arc<Memory>,
    store: &Arc<Store>,
    members: Arc<Members>,
) -> Result<Greeter, Coded> {
    let hello = Hello {
        cluster: config.cluster.name(),
        node: config.node.id,
        protocol: PROTOCOL,
        boot: Bytes::copy_from_slice(boot.as_bytes()),
        address: members.addresses().remove(&config.node.id).unwrap_or(config.listen.peer.clone()),
        remembered: Bytes::new(),
        roster: Bytes::new(),
        root: config.root_token()?.map(|[a, b, ..]| u16::from_be_bytes([a, b]).into()),
        level: FIRST_LEVEL,
        partitions: config.cluster.partitions.into(),
        tenants: Vec::new(),
        is_quiet: false,
    };
    let folder = |it: &Config| (it.source.tenant.clone(), it.node.data.clone());
    let folders = Vec::from_iter(config.tenants.iter().map(folder));
    let of_server = config.source.tenant.is_empty().then(|| members.clone());
    let (of, taken) = (memory.clone(), memory.clone());
    let (own, store) = (store.clone(), store.clone());
    Ok(Greeter {
        tls,
        members: members.clone(),
        may_sleep: config.created.is_some(),
        greet: Arc::new(move |node| {
            let roster = codec::encode(&*members.roster());
            let level = own.level().unwrap_or(hello.level);
            let founded = folders.iter().filter(|(_, data)| Voter::is_in(data));
            let tenants = founded.map(|(name, _)| name.clone()).collect();
            let is_quiet = is_quiet.load(Ordering::Acquire);
            Hello { remembered: of.of(node), roster, level, tenants, is_quiet, ..hello.clone() }
        }),
        greeted: Arc::new(move |hello| {
            store.stop_if_too_old(hello.level);
            taken.greeted(&hello);
            if let Some(members) = &of_server {
                members.hear_tenants(hello.node, hello.tenants);
            }
        }),
    })
}

impl Running {
    fn serve(&self, tasks: &mut JoinSet<()>, stop: &CancellationToken) {
        let router = &self.router;
        let (own, began_empty) =
            (router.clone(), router.groups.replicas().iter().all(|it| it.applied_index() == 0));
        let level = async move { level::settle(&own, began_empty).await };
        tasks.spawn(self.readiness.clone().follow(level, stop.clone()));
        tasks.spawn(router.disk.clone().watch(stop.clone()));
        tasks.spawn(router.accounts.clone().watch(stop.clone()));
        tasks.spawn(raft::make_room(
            router.groups.clone(),
            self.store.clone(),
            router.config.raft.clone(),
            stop.clone(),
        ));
        tasks.spawn(self.outside.clone().reload(stop.clone()));
        let first = router.groups.first.clone();
        let leads = move || first.actors().is_some();
        let ldap = ldap::follow(
            self.api.clone(),
            router.config.ldap.clone(),
            router.accounts.clock.clone(),
            leads.clone(),
        );
        for work in [
            inbound::consume(self.api.clone()).boxed(),
            orders::run(router.clone()).boxed(),
            agreement::run(self.api.clone(), router.clone()).boxed(),
            sameness::run(router.clone()).boxed(),
            level::run(router.clone()).boxed(),
            follow_roster(router.clone()).boxed(),
            router.clone().lay_out().boxed(),
            raft::check_files(self.store.clone()).boxed(),
            ldap.boxed(),
            apps::follow(self.local.clone()).boxed(),
            apps::syncing::run(self.api.clone(), leads).boxed(),
            self.outside.clone().claim_folder().boxed(),
            router.clone().stay_drained().boxed(),
            earlier::programs::ask_resolvers(router.clone()).boxed(),
        ] {
            tasks.spawn(stop.clone().run_until_cancelled_owned(work).map(drop));
        }
    }

    /// Starts the tasks that attend each replica, and balance the leaderships.
    fn lead(
        &self,
        tasks: &mut Tasks,
        metrics: &Arc<Metrics>,
        founding: &Arc<Founding>,
        fatal: FatalHook,
    ) {
        let Router { config, reads, .. } = &*self.router;
        self.outside.reads.get_or_init(|| Arc::downgrade(reads));
        let (router, metrics) = (self.router.clone(), metrics.clone());
        let (outside, apps) = (self.outside.clone(), self.local.apps.clone());
        let spawn = Arc::new(move |group: &Arc<Group>| {
            actor_ports::spawn_actors(
                group,
                &router,
                &metrics,
                &router.config,
                outside.clone(),
                apps.clone(),
            )
        });
        let (router, ends) = (self.router.clone(), fatal.clone());
        let attend: raft::Attend = Box::new(move |group, stop| {
            let (router, spawn, fatal) = (router.clone(), spawn.clone(), ends.clone());
            Box::pin(async move {
                let follows = async {
                    // A node that can lead can also learn the time, because both need a majority.
                    if stop.run_until_cancelled(router.accounts.clock.set()).await.is_some() {
                        raft::follow(router.config.node.id, group.clone(), spawn, stop.clone())
                            .await;
                    }
                };
                let removes = Box::pin(retention::run(router.clone(), group.clone(), stop.clone()));
                tokio::join!(
                    follows,
                    removes,
                    stop.run_until_cancelled(group.clone().end_node_if_stopped(fatal))
                );
            })
        });
        tasks.leading.spawn(raft::keep_replicas(
            founding.clone(),
            attend,
            fatal,
            tasks.stop_leading.clone(),
        ));
        if config.raft.balance_ms > 0 {
            let (stop, balance) = (tasks.stop_serving.clone(), self.router.clone().balance());
            tasks.serving.spawn(stop.run_until_cancelled_owned(balance).map(drop));
        }
    }

    /// Makes the orders of the server's operator hold for this tenant too.
    pub(super) fn obey(&self, server: &Arc<Router>) {
        self.router.accounts.placement.obey(&server.accounts.placement);
        self.router.server.get_or_init(|| Arc::downgrade(server));
    }

    /// What a backup needs of it.
    pub(super) fn source(&self) -> Source {
        let Self { router, store, outside, .. } = self;
        Source { router: router.clone(), store: store.clone(), outside: outside.clone() }
    }

    async fn hand_over(&self) {
        let links = self.router.links.all().into_iter();
        let others: Vec<NodeId> =
            links.filter(|link| link.is_up()).map(|link| link.node()).collect();
        // A drained node leads only if no other one can.
        let undrained = Some(self.router.accounts.undrained()).filter(|it| *it != others);
        for others in undrained.into_iter().chain([others]) {
            raft::hand_over(self.router.config.node.id, &self.router.groups.replicas(), &others)
                .await;
        }
    }

    async fn stop_groups(&self) {
        for group in self.router.groups.replicas() {
            group.close().await;
        }
        // After this the peers know exactly what the folder has.
        self.router.accounts.exchange().await;
    }

    fn close(self) -> impl Future<Output = ()> {
        close(self.store)
    }
}

/// Stops tenants and their tasks: lets requests finish, and brings everything to disk. Unless all nodes are
/// about to do the same, it `hands_over` its leaderships first.
pub(super) async fn stop(tenants: Vec<Running>, mut tasks: Tasks, hands_over: bool) {
    for tenant in &tenants {
        tenant.readiness.stop();
        tenant.router.draining.cancel();
    }
    tasks.stop_serving.cancel();
    join_all(tenants.iter().filter(|_| hands_over).map(Running::hand_over)).await;
    while tasks.serving.join_next().await.is_some() {}

    tasks.stop_leading.cancel();
    while tasks.leading.join_next().await.is_some() {}
    join_all(tenants.iter().map(Running::stop_groups)).await;

    tasks.stop_peers.cancel();
    let peers_end = async { while tasks.peers.join_next().await.is_some() {} };
    if tokio::time::timeout(PEERS_TIMEOUT, peers_end).await.is_err() {
        tracing::warn!(event = "peers_cut", "connections to other nodes did not end in time");
    }
    tasks.peers.shutdown().await;
    join_all(tenants.into_iter().map(Running::close)).await;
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

    fn serve(&self, healing: Arc<Healing>) -> Serve {
        let slot = self.0.clone();
        Arc::new(move |call| {
            if call.kind == Kind::Heal {
                let healing = healing.clone();
                return Box::pin(async move { healing.serve(&call).await });
            }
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

/// Both APIs over the router, with metrics.
fn api(router: &Arc<Router>, metrics: &Arc<Metrics>, serves: watch::Receiver<bool>) -> Api {
    let (metrics, release) = (metrics.clone(), router.config.earlier.release);
    let count = move |name, class, code: &str, took| {
        metrics.request(earlier::programs::operation(release, name), class, code, took);
    };
    Api::new(Arc::new(router.clone()), serves).counted(count)
}
