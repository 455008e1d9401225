//! Starts and stops a node.
//!
//! The order at the start is: ports, id, data folder, groups, peers, clients. A stop first hands
//! over leadership and then goes the same way back. Nothing here is global, so one process can run
//! several nodes.

mod admin;
mod port;
mod timed_body;
mod tenant;
mod created;
mod listeners;
mod ready;
mod duplicate_id;
mod healing;

pub use listeners::Listeners;
pub use raft_store::FatalHook;

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use access::{Port, Tls};
use actors::request::{Answer, Ask, Failure};
use engine::Partition;
use futures::FutureExt;

use tokio_util::sync::CancellationToken;

use self::created::Created;
use self::port::Listening;
use self::tenant::{Greeting, Running, Tasks};
use crate::data_folder::RESTORING;
use api::access::{Door, Keeper};
use cluster::config::{Addresses, Config};
use cluster::exit_error::Coded;
use cluster::healing::{HealingAttempts, heal};
use cluster::members::Members;
use cluster::peer::{self};

use cluster::router::Router;

/// Pause between two looks at the files of `[tls]`.
const RELOAD_PAUSE: Duration = Duration::from_secs(1);

/// Pause before a read that has failed is tried again.
const ASK_AGAIN_PAUSE: Duration = Duration::from_millis(200);

/// A node.
pub struct Server;

/// A running node.
pub struct ServerHandle {
    addresses: Addresses,
    /// That of the server itself comes first.
    tenants: Vec<Running>,
    created: Arc<Created>,
    tasks: Tasks,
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
        let (addresses, tls) = (listeners.addresses()?, config.tls()?.map(Arc::new));
        let (mut tasks, mut greeting) = (Tasks::default(), Vec::new());
        check_not_half_restored(&config.node.data)?;
        let members = Arc::new(Members::open(&config, fatal.clone())?);
        let created = Created::new(tls.clone(), fatal.clone());
        let attempts = Arc::new(HealingAttempts::open(&config.node, members.clone()));
        let fatal = attempts.clone().restart_on_damage(fatal);
        let listen = |port, stop: &CancellationToken, answer| {
            Listening::new(port, &config, tls.clone(), stop.clone(), answer)
        };
        let opening = async {
            for tenant in config.all_tenants() {
                let tenant = Config { accepts_loss: config.accepts_loss, ..tenant.clone() };
                let (tls, fatal) = (tls.clone(), fatal.clone());
                greeting
                    .push(Greeting::begin(tenant, tls, &members, &attempts, fatal, &mut tasks)?);
            }
            let services = greeting.iter().map(|it| it.peer_service.clone()).collect();
            tasks.peers.spawn(
                listen(Port::Peer, &tasks.stop_peers, for_peers(services, &created))
                    .serve(listeners.peer),
            );
            let health = listen(Port::Public, &tasks.stop_peers, admin::while_healing());
            healing::open_groups(&greeting, health, &listeners.admin, &fatal).await
        };
        let groups = match opening.await {
            Ok(groups) => groups,
            Err(error) => {
                tasks.stop_peers.cancel();
                tasks.peers.shutdown().await;
                // The stores stay open. Nothing waits to be written, and RocksDB can crash a
                // process that ends while it closes.
                std::mem::forget(greeting);
                return Err(error);
            }
        };
        let greeters = greeting.iter().map(|it| it.peer_service.greeter.clone()).collect();
        let tenants: Vec<_> = greeting
            .into_iter()
            .zip(groups)
            .map(|(it, groups)| it.run(groups.into(), &mut tasks))
            .collect();
        join_tenants(&tenants, greeters, &mut tasks);
        let door = Arc::new(door(&tenants)?);
        created.begin(&tenants[0], &door);
        let admin = created.for_metrics(admin::answer(door.clone(), &tenants));
        tasks.peers.spawn(listen(Port::Public, &tasks.stop_peers, admin).serve(listeners.admin));
        let clients =
            created.for_clients(Box::new(move |visitor, request| door.answer(visitor, request)));
        tasks
            .serving
            .spawn(listen(Port::Public, &tasks.stop_serving, clients).serve(listeners.client));
        if let Some(tls) = tls {
            tasks.serving.spawn(renew(tls, tasks.stop_serving.clone()));
        }
        Ok(ServerHandle { addresses, tenants, created, tasks })
    }
}

fn door(tenants: &[Running]) -> Result<Door, Coded> {
    let keepers = tenants.iter().map(|it| {
        Keeper::new(it.router.config.clone(), it.api.clone(), it.router.accounts.clock.clone())
    });
    let pages = |it: &_, path: &_| {
        crate::reference::answer(it).or_else(|| crate::console::answer(it, path))
    };
    let around = |api| earlier::programs::around(api, tenants[0].router.config.earlier.release);
    Ok(Door::new(keepers.collect::<Result<_, _>>()?, pages, &around))
}

fn check_not_half_restored(data: &Path) -> Result<(), Coded> {
    if !data.join(RESTORING).exists() {
        return Ok(());
    }
    let what = "a restore or `quorate upgrade-data` has not finished; wait for it, or keep the backup or old folder and do it again into an empty folder";
    Err(Coded::data("DATA_FOLDER_HALF_RESTORED", format!("{}: {what}", data.display())))
}

/// Starts what holds for all tenants: the drain of the server, its readiness, its members, and backups.
fn join_tenants(tenants: &[Running], greeters: Vec<peer::Greeter>, tasks: &mut Tasks) {
    let server = &tenants[0].router;
    for tenant in &tenants[1..] {
        tenant.obey(server);
    }
    for tenant in tenants {
        let all = Vec::from_iter(tenants.iter().map(|it| it.readiness.clone()));
        tenant.router.accounts.is_ready.get_or_init(|| Box::new(move || ready::report(&all).ready));
        let damages = || tenants.iter().map(|it| it.store.damage().clone()).collect();
        tenant.router.accounts.damages.get_or_init(damages);
    }
    server.greeters.get_or_init(|| greeters);
    server
        .tenants
        .get_or_init(|| tenants[1..].iter().map(|it| Arc::downgrade(&it.router)).collect());
    let sources: Arc<[_]> = tenants.iter().map(Running::source).collect();
    if let Some(local) = &tenants[0].api.local {
        local.tenants.get_or_init(|| sources.clone());
    }
    let backups = crate::backup::run(sources, tenants[0].backups.clone());
    tasks.serving.spawn(tasks.stop_serving.clone().run_until_cancelled_owned(backups).map(drop));
}

fn for_peers(services: Vec<peer::PeerService>, created: &Arc<Created>) -> port::Answer {
    let created = Arc::downgrade(created);
    let services: peer::FindTenant = Arc::new(move |hello| {
        let own = services.iter().find(|it| it.guests.cluster == hello.cluster);
        match Created::folder_in(&hello.cluster).filter(|_| own.is_none()) {
            Some(folder) => created.upgrade()?.peers(folder, hello.is_quiet),
            None => Some(own.unwrap_or(&services[0]).clone()),
        }
    });
    Box::new(move |visitor, request| {
        let names = visitor.certified.iter().flat_map(|it| it.hosts.clone()).collect();
        peer::answer(services.clone(), names, request).boxed()
    })
}

/// For so long before a certificate expires, the log warns once an hour.
const EXPIRY_WARNING_HOURS: u64 = 21 * 24;

/// Takes new certificates until `stop`. Wrong ones change nothing.
async fn renew(tls: Arc<Tls>, stop: CancellationToken) {
    let (mut last, mut warned) = (Ok(false), None);
    while stop.run_until_cancelled(tokio::time::sleep(RELOAD_PAUSE)).await.is_some() {
        let hours_left = tls.hours_left();
        if hours_left < EXPIRY_WARNING_HOURS && warned.replace(hours_left) != Some(hours_left) {
            tracing::warn!(event = "certificate_expires", hours_left, "replace the files of [tls]");
        }
        let tls = tls.clone();
        let Ok(taken) = tokio::task::spawn_blocking(move || tls.reload()).await else { return };
        match &taken {
            Ok(true) => tracing::info!(event = "certificates_reloaded"),
            Err(error) if taken != last => {
                tracing::error!(event = "certificates_not_reloaded", error, "the old ones stay")
            }
            _ => {}
        }
        last = taken;
    }
}

impl ServerHandle {
    /// The addresses that the node listens on.
    #[must_use]
    pub fn addresses(&self) -> Addresses {
        self.addresses
    }

    /// Waits until the node accepts requests.
    pub async fn ready(&self) {
        // The sender exists as long as this handle.
        let _ = self.tenants[0].readiness.serves().wait_for(|serves| *serves).await;
    }

    /// False while the first administrator can be made. It waits until the node can tell.
    pub(crate) async fn is_set_up(&self) -> bool {
        loop {
            match self.tenants[0].api.is_set_up().await {
                Some(is_set_up) => return is_set_up,
                None => tokio::time::sleep(ASK_AGAIN_PAUSE).await,
            }
        }
    }

    /// Waits until the node learns that it was removed from its cluster. It must be stopped then.
    ///
    /// # Errors
    /// `NODE_REMOVED`, always.
    pub async fn removed(&self) -> Result<(), Coded> {
        let members = &self.tenants[0].router.links.members;
        members.removal_of(members.node).await;
        members.check_not_removed()
    }

    /// Heals damaged files for as long as it is awaited. When it returns, the node must be stopped and
    /// started again.
    pub async fn healed(&self) {
        heal(&Vec::from_iter(self.tenants.iter().map(|it| it.healing.clone()))).await;
    }

    /// Carries out a request, as if a client had sent it to this node.
    ///
    /// # Errors
    /// See [`Failure`].
    pub async fn ask(&self, ask: Ask) -> Result<(Partition, Answer), Failure> {
        self.tenants[0].router.ask(ask).await
    }

    /// The router of this node, for reads that come from no client.
    #[must_use]
    pub fn router(&self) -> &Router {
        &self.tenants[0].router
    }

    /// Stops the node: hands over leadership, lets requests finish, and brings everything to disk.
    pub async fn stop(self) {
        let Self { tenants, tasks, created, .. } = self;
        created.stop().await;
        drop(created);
        tenant::stop(tenants, tasks, true).await;
    }
}
