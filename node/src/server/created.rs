//! The tenants that were created by a command. This follows their list, and brings requests and other
//! nodes to them. `resident.rs` wakes each one, and lets it sleep.

mod resident;

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError, RwLock, RwLockReadGuard, Weak};
use std::time::Duration;

use access::Tls;
use api::CreatedHere;
use api::access::Door;
use api::backend::Later;
use axum::extract::Request;
use axum::http::StatusCode;
use cluster::config::{CREATED, CreatedTenant};
use cluster::members::Layout;
use cluster::peer::PeerService;
use cluster::router::{CreatedTenants, Source, unavailable};
use futures::FutureExt;
use raft_store::{FatalHook, ReadError, Stop};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;

use self::resident::{Awake, Host, Resident};
use super::port::Answer;
use super::tenant::Running;

/// Pause between two looks at the list. It is shorter than the time that a change waits before it is answered.
const PAUSE: Duration = Duration::from_millis(100);
/// Tenants that one node wakes at a time for its own reasons.
const VISITS_MAX: usize = 4;
/// The folder into which the data of removed tenants moves.
const REMOVED: &str = "removed";

pub(super) struct Created {
    tls: Option<Arc<Tls>>,
    fatal: FatalHook,
    host: OnceLock<Arc<Host>>,
    residents: RwLock<BTreeMap<String, Arc<Resident>>>,
    stop: CancellationToken,
    task: Mutex<Option<JoinHandle<()>>>,
}

impl Created {
    pub(super) fn new(tls: Option<Arc<Tls>>, fatal: FatalHook) -> Arc<Self> {
        let (host, residents, stop, task) = Default::default();
        Arc::new(Self { tls, fatal, host, residents, stop, task })
    }

    /// Begins to follow the list of the server.
    pub(super) fn begin(self: &Arc<Self>, server: &Running, door: &Arc<Door>) {
        let host = self.host.get_or_init(|| {
            let (tls, fatal, visits) =
                (self.tls.clone(), self.fatal.clone(), Semaphore::new(VISITS_MAX));
            let (server, backups) = (server.router.clone(), server.backups.clone());
            Arc::new(Host { server, backups, door: door.clone(), tls, fatal, visits })
        });
        let own = Arc::downgrade(self);
        server.local.created.get_or_init(|| own.clone() as Weak<dyn CreatedHere>);
        let listed = own.clone();
        server.router.created_layouts.get_or_init(|| {
            Box::new(move || listed.upgrade().map(|it| it.layouts()).unwrap_or_default())
        });
        let all = move |is: &dyn Fn(&Resident) -> bool| {
            own.upgrade().is_some_and(|it| it.residents().values().all(|it| is(it)))
        };
        let (has_all, router) = (all.clone(), Arc::downgrade(&server.router));
        server
            .readiness
            .lacks_created
            .get_or_init(|| Box::new(move || !has_all(&Resident::has_data)));
        server.router.created_are_done.get_or_init(|| {
            Box::new(move |roster| {
                let replicas = router.upgrade().map_or(0, |it| it.replicas());
                all(&|it| it.is_settled(roster, replicas))
            })
        });
        let serves = server.readiness.serves();
        *self.task() =
            Some(tokio::spawn(self.clone().follow(host.clone(), move || *serves.borrow())));
    }

    /// Ends all of them.
    pub(super) async fn stop(&self) {
        self.stop.cancel();
        let task = self.task().take();
        if let Some(task) = task {
            // A panic there was reported.
            let _ = task.await;
        }
    }

    async fn follow(self: Arc<Self>, host: Arc<Host>, serves: impl Fn() -> bool) {
        let (mut revision, mut tasks) = (0, BTreeMap::<String, JoinHandle<()>>::new());
        let mut has_served = false;
        loop {
            // Up to the first look after the node serves, a tenant is one that the cluster had without it.
            let is_old = !std::mem::replace(&mut has_served, serves());
            let read = CreatedTenants::read(&host.server.groups.first.reader, revision);
            // A removed tenant must not be served on. After other errors, a snapshot or the healing brings the list.
            if let Err(ReadError::Damaged(why)) = &read {
                (self.fatal)(Stop::Fault(format!("the list of tenants can't be read: {why}")));
            }
            if let Ok(Some(list)) = read {
                revision = list.revision;
                let has_changed =
                    |it: &Resident| list.by_name.get(&it.tenant.name) != Some(&it.tenant);
                let ended =
                    Vec::from_iter(self.residents().values().filter(|it| has_changed(it)).cloned());
                ended.iter().for_each(|it| it.end.cancel());
                let mut residents = self.residents.write().unwrap_or_else(PoisonError::into_inner);
                residents.retain(|_, it| !has_changed(it));
                for tenant in list.by_name.values() {
                    if !residents.contains_key(&tenant.name) {
                        let resident =
                            Resident::new(tenant, &host, is_old, self.stop.child_token());
                        // With a new root token it is the same data, so the old one has to end first.
                        let before = tasks.remove(&tenant.folder());
                        tasks.insert(tenant.folder(), tokio::spawn(resident.clone().live(before)));
                        residents.insert(tenant.name.clone(), resident);
                    }
                }
                self.put_aside(&host, &list, &mut tasks);
            }
            if self.stop.run_until_cancelled(tokio::time::sleep(PAUSE)).await.is_none() {
                futures::future::join_all(tasks.into_values()).await;
                return;
            }
        }
    }

    /// Moves the folders of removed tenants away, each once its tenant has ended.
    fn put_aside(
        &self,
        host: &Host,
        list: &CreatedTenants,
        tasks: &mut BTreeMap<String, JoinHandle<()>>,
    ) {
        let data = &host.server.config.node.data;
        let folders = std::fs::read_dir(data.join(CREATED)).into_iter().flatten().flatten();
        for folder in folders.filter_map(|it| it.file_name().into_string().ok()) {
            let Some((name, id)) = CreatedTenant::of_folder(&folder) else { continue };
            // This node may not have applied the creation again yet.
            if id > list.revision || list.by_name.get(name).is_some_and(|it| it.id == id) {
                continue;
            }
            let (before, from, to) =
                (tasks.remove(&folder), data.join(CREATED).join(&folder), data.join(REMOVED));
            let name = folder.clone();
            let moves = async move {
                futures::future::join_all(before).await;
                match std::fs::create_dir_all(&to)
                    .and_then(|()| std::fs::rename(&from, to.join(&name)))
                {
                    Ok(()) => {
                        tracing::info!(event = "tenant_removed", folder = %to.join(name).display())
                    }
                    Err(error) if from.exists() => {
                        tracing::warn!(event = "tenant_not_moved", folder = name, %error)
                    }
                    Err(_) => {}
                }
            };
            tasks.insert(folder, tokio::spawn(moves));
        }
    }

    fn layouts(&self) -> Vec<(String, Option<Arc<Layout>>)> {
        self.residents().iter().map(|(name, it)| (name.clone(), it.layout())).collect()
    }

    fn residents(&self) -> RwLockReadGuard<'_, BTreeMap<String, Arc<Resident>>> {
        self.residents.read().unwrap_or_else(PoisonError::into_inner)
    }

    fn task(&self) -> MutexGuard<'_, Option<JoinHandle<()>>> {
        self.task.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The folder of the created tenant that the name of a cluster means, if it is the name of one.
    pub(super) fn folder_in(cluster: &str) -> Option<&str> {
        cluster.rsplit_once(&format!("/{CREATED}/"))?.1.split(' ').next()
    }

    /// What serves other nodes in a tenant. One that sleeps is woken, unless the other node `is_quiet`.
    pub(super) fn peers(&self, folder: &str, is_quiet: bool) -> Option<PeerService> {
        let (name, id) = CreatedTenant::of_folder(folder)?;
        self.residents().get(name).filter(|it| it.tenant.id == id)?.peers(is_quiet)
    }

    /// Brings the requests of created tenants to their doors, and the others to `rest`.
    pub(super) fn for_clients(self: &Arc<Self>, rest: Answer) -> Answer {
        self.around(rest, |_| true, |it| &it.clients)
    }

    /// The same for their metrics.
    pub(super) fn for_metrics(self: &Arc<Self>, rest: Answer) -> Answer {
        self.around(rest, |path| path == "/metrics", |it| &it.metrics)
    }

    fn around(
        self: &Arc<Self>,
        rest: Answer,
        is_wanted: fn(&str) -> bool,
        port: fn(&Awake) -> &Answer,
    ) -> Answer {
        let own = Arc::downgrade(self);
        Box::new(move |visitor, request| {
            let Some(own) = own
                .upgrade()
                .filter(|it| !it.residents().is_empty() && is_wanted(request.uri().path()))
            else {
                return rest(visitor, request);
            };
            let (head, body) = request.into_parts();
            let named =
                Door::tenant_named_in(&head).and_then(|it| own.residents().get(&it).cloned());
            let Some(resident) = named.filter(|it| !it.is_shadowed()) else {
                return rest(visitor, Request::from_parts(head, body));
            };
            let visitor = visitor.clone();
            async move {
                let (awake, mut user) = match resident.enter().await {
                    Ok(entered) => entered,
                    Err(failure) => return Door::not_awake(failure, &head),
                };
                let answer = port(&awake)(&visitor, Request::from_parts(head, body)).await;
                let is_stranger = answer.status() == StatusCode::UNAUTHORIZED
                    || answer.headers().get("grpc-status").is_some_and(|it| it == "16");
                user.counts = !is_stranger;
                Door::holding(answer, user)
            }
            .boxed()
        })
    }
}

impl CreatedHere for Created {
    fn is_awake(&self, name: &str) -> bool {
        self.residents().get(name).is_some_and(|it| it.is_awake())
    }

    fn wake<'a>(&'a self, name: &'a str) -> Later<'a, (Source, Box<dyn Send + Sync>)> {
        Box::pin(async move {
            // It may be so new that this node has not looked at the list since.
            if !self.residents().contains_key(name) {
                tokio::time::sleep(3 * PAUSE).await;
            }
            let resident = self.residents().get(name).cloned();
            let (awake, user) = resident
                .ok_or_else(|| unavailable("this node does not know the tenant yet"))?
                .enter()
                .await?;
            Ok((awake.source.clone(), Box::new(user) as Box<dyn Send + Sync>))
        })
    }
}
