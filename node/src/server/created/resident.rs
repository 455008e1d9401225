//! One created tenant on this node. While it sleeps, its store is closed and it has only this task.
//!
//! It wakes for a request, for another node that is not quiet, and for its next timer. It also pays a
//! *visit* after the start of the node, after a change of the members, and every few hours. It sleeps
//! when every node that it reaches is quiet. To the groups that is an ordinary stop, so nothing is at risk
//! if the nodes do it at different times: one that still needs the others wakes them again.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use access::Tls;
use actors::ports::Clock;
use actors::request::Failure;
use api::access::{Door, Keeper};
use cluster::config::{Config, CreatedTenant};
use cluster::exit_error::Coded;
use cluster::healing::{HealingAttempts, heal};
use cluster::members::{Layout, Roster};
use cluster::peer::PeerService;
use cluster::raft::Voter;
use cluster::router::{Router, Source, unavailable};
use futures::FutureExt;
use raft_store::FatalHook;
use tokio::sync::{Notify, Semaphore, SemaphorePermit, watch};
use tokio::task::JoinHandle;
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::backup::BackupFigures;
use crate::server::admin;
use crate::server::port::Answer;
use crate::server::tenant::{self, Greeting, Running, Tasks};

/// It stays awake for so long after a request, and before a timer.
const IDLE: Duration = Duration::from_secs(10);
/// After a start and after a step, background work gets so much time to show.
const LINGER: Duration = Duration::from_millis(1_500);
/// It wakes so long before a timer.
const EARLY_MS: u64 = 3_000;
/// Longest sleep. A visit removes finished instances, and checks the files.
const SLEEP_MAX: Duration = Duration::from_secs(6 * 60 * 60);
/// Pause between two looks while it is awake, and while it sleeps.
const PAUSE: (Duration, Duration) = (Duration::from_millis(200), Duration::from_secs(1));
/// Longest wait of a damaged tenant for some progress of its healing.
const HEALING_PATIENCE: Duration = Duration::from_secs(60);
/// Longest pause after a start that has failed.
const RETRY_PAUSE_MAX: Duration = Duration::from_secs(30);

/// What all created tenants of a node share.
pub(super) struct Host {
    pub(super) server: Arc<Router>,
    pub(super) backups: BackupFigures,
    pub(super) door: Arc<Door>,
    pub(super) tls: Option<Arc<Tls>>,
    pub(super) fatal: FatalHook,
    pub(super) visits: Semaphore,
}

pub(super) struct Resident {
    pub(super) tenant: CreatedTenant,
    pub(super) end: CancellationToken,
    host: Arc<Host>,
    /// It has a value while the tenant takes requests.
    awake: watch::Sender<Option<Arc<Awake>>>,
    wanted: Notify,
    /// False until a tenant that the cluster had before this node started has its data here.
    has_data: AtomicBool,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// Requests that wait for the tenant, or are being answered.
    users: usize,
    used_at: Option<Instant>,
    peers: Option<PeerService>,
    /// The members and the number of replicas with which its groups were last in line.
    settled: Option<(Arc<Roster>, u8)>,
    /// Where its partitions lived when it was last awake.
    layout: Option<Arc<Layout>>,
}

/// What serves the clients of a tenant.
pub(super) struct Awake {
    pub(super) clients: Answer,
    pub(super) metrics: Answer,
    pub(super) source: Source,
}

/// Keeps a tenant awake.
pub(super) struct User {
    resident: Arc<Resident>,
    /// True if the tenant stays awake for the next request too.
    pub(super) counts: bool,
}

impl Drop for User {
    fn drop(&mut self) {
        let mut state = self.resident.state();
        state.users -= 1;
        state.used_at = self.counts.then(Instant::now).or(state.used_at);
    }
}

impl Resident {
    pub(super) fn new(
        tenant: &CreatedTenant,
        host: &Arc<Host>,
        is_old: bool,
        end: CancellationToken,
    ) -> Arc<Self> {
        let has_data = AtomicBool::new(
            !is_old || Voter::is_in(&host.server.config.of_created(tenant).node.data),
        );
        let (awake, wanted, state) = Default::default();
        Arc::new(Self {
            tenant: tenant.clone(),
            end,
            host: host.clone(),
            awake,
            wanted,
            has_data,
            state,
        })
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn is_awake(&self) -> bool {
        self.state().peers.is_some()
    }

    pub(super) fn has_data(&self) -> bool {
        self.has_data.load(Ordering::Acquire)
    }

    /// True if the configuration has got a tenant of the same name since. That one gets the requests.
    pub(super) fn is_shadowed(&self) -> bool {
        self.host.server.config.tenants.iter().any(|it| it.source.tenant == self.tenant.name)
    }

    pub(super) fn is_settled(&self, roster: &Roster, replicas: u8) -> bool {
        self.state().settled.as_ref().is_some_and(|it| *it.0 == *roster && it.1 == replicas)
    }

    pub(super) fn layout(&self) -> Option<Arc<Layout>> {
        self.state().layout.clone()
    }

    pub(super) fn peers(&self, is_quiet: bool) -> Option<PeerService> {
        let peers = self.state().peers.clone();
        if peers.is_none() && !is_quiet {
            self.wanted.notify_waiters();
        }
        peers
    }

    /// Wakes the tenant, and waits until it takes requests.
    pub(super) async fn enter(self: Arc<Self>) -> Result<(Arc<Awake>, User), Failure> {
        self.state().users += 1;
        let (user, mut awake) =
            (User { resident: self.clone(), counts: false }, self.awake.subscribe());
        self.wanted.notify_waiters();
        let woken = async { awake.wait_for(Option::is_some).await.ok()?.clone() };
        let woken =
            timeout(self.host.server.config.request_timeout(), self.end.run_until_cancelled(woken))
                .await;
        let late = || unavailable("the tenant has not woken in time; nothing was done");
        Ok((woken.ok().flatten().flatten().ok_or_else(late)?, user))
    }

    /// Wakes and sleeps until its end.
    pub(super) async fn live(self: Arc<Self>, before: Option<JoinHandle<()>>) {
        futures::future::join_all(before).await;
        let (mut alarms, mut retry) = ((None, Instant::now()), PAUSE.0);
        while let Some(visit) = self.end.run_until_cancelled(self.reason_to_wake(alarms)).await {
            match Box::pin(self.stay_awake(visit)).await {
                Ok(next_work) => {
                    (alarms, retry) = ((next_work, Instant::now() + self.sleep_max()), PAUSE.0)
                }
                Err(Coded { code, message, .. }) => {
                    tracing::error!(
                        event = "tenant_not_started",
                        tenant = self.tenant.name,
                        code,
                        why = message
                    );
                    self.end.run_until_cancelled(sleep(retry)).await;
                    retry = RETRY_PAUSE_MAX.min(retry * 2);
                }
            }
        }
    }

    fn sleep_max(&self) -> Duration {
        let backup = &self.host.server.config.backup;
        let between_backups =
            (!backup.place.is_empty()).then(|| Duration::from_secs(backup.every_seconds));
        between_backups.map_or(SLEEP_MAX, |it| it.min(SLEEP_MAX))
    }

    /// Waits for one. A visit takes its turn with those of the other tenants.
    async fn reason_to_wake(
        &self,
        (next_work, visit_at): (Option<u64>, Instant),
    ) -> Option<SemaphorePermit<'_>> {
        let (server, wanted) = (&self.host.server, self.wanted.notified());
        let visit = async {
            while Instant::now() < visit_at
                && self.is_settled(&server.links.members.roster(), server.replicas())
            {
                sleep(PAUSE.1).await;
            }
            self.host.visits.acquire().await.ok()
        };
        let is_due = async {
            let Some(at) = next_work else { return std::future::pending().await };
            while server.accounts.clock.now().0 + EARLY_MS < at {
                sleep(PAUSE.1).await;
            }
        };
        if self.state().users > 0 {
            return None;
        }
        tokio::select! {
            permit = visit => permit,
            () = wanted => None,
            () = is_due => None,
        }
    }

    /// Runs the tenant until it may sleep, or has to start again. Returns the time of its next work.
    async fn stay_awake(&self, visit: Option<SemaphorePermit<'_>>) -> Result<Option<u64>, Coded> {
        let (running, tasks, is_quiet) = self.start().await?;
        tracing::debug!(event = "tenant_wakes", tenant = self.tenant.name);
        let healing = [running.healing.clone()];
        let served = tokio::select! {
            served = self.serve(&running, &is_quiet, visit) => served.map(|()| true),
            () = Box::pin(heal(&healing)) => Ok(false),
            () = self.end.cancelled() => Ok(false),
        };
        self.awake.send_replace(None);
        self.state().peers = None;
        let (is_quiet, local) = (served == Ok(true), running.local.clone());
        let next_work = if is_quiet { local.next_work().map(|it| it.0) } else { Some(0) };
        drop((local, healing));
        tenant::stop(vec![running], tasks, !is_quiet).await;
        tracing::debug!(event = "tenant_sleeps", tenant = self.tenant.name);
        served.map(|_| next_work)
    }

    async fn start(&self) -> Result<(Running, Tasks, Arc<AtomicBool>), Coded> {
        let (host, config) = (self.host.clone(), self.host.server.config.of_created(&self.tenant));
        let begun = tokio::task::spawn_blocking(move || host.begin(config)).await;
        let (greeting, mut tasks) =
            begun.map_err(|it| Coded::unavailable("FAULT", it.to_string()))??;
        self.state().peers = Some(greeting.peer_service.clone());
        let groups = match greeting.open_groups().await {
            Ok(groups) => groups,
            Err(error) => {
                let healing = &greeting.healing;
                if healing.is_needed()
                    && healing.attempts.may_heal()
                    && !healing.attempts.must_pause()
                {
                    // The next start takes the copy, or fails again.
                    let healed = self
                        .end
                        .run_until_cancelled(Box::pin(healing.before_groups(HEALING_PATIENCE)))
                        .await;
                    let _counted = healed == Some(Ok(())) && healing.attempts.count();
                }
                self.state().peers = None;
                tasks.stop_peers.cancel();
                tasks.peers.shutdown().await;
                return Err(error);
            }
        };
        let is_quiet = greeting.is_quiet.clone();
        let running = greeting.run(groups.into(), &mut tasks);
        running.obey(&self.host.server);
        let (serves, accounts) = (running.readiness.serves(), &running.router.accounts);
        accounts.is_ready.get_or_init(|| Box::new(move || *serves.borrow()));
        accounts.damages.get_or_init(|| vec![running.store.damage().clone()]);
        let figures = running.backups.of_created(&self.tenant.name, &self.host.backups);
        let backups = crate::backup::run([running.source()].into(), figures);
        tasks
            .serving
            .spawn(tasks.stop_serving.clone().run_until_cancelled_owned(backups).map(drop));
        Ok((running, tasks, is_quiet))
    }

    /// Lets clients in, and returns when all nodes are quiet.
    async fn serve(
        &self,
        running: &Running,
        is_quiet: &AtomicBool,
        mut visit: Option<SemaphorePermit<'_>>,
    ) -> Result<(), Coded> {
        let (router, awake) = (&running.router, Arc::new(self.host.awake(running)?));
        // The sender exists as long as the tenant runs.
        let _ = running.readiness.serves().wait_for(|serves| *serves).await;
        self.awake.send_replace(Some(awake));
        self.has_data.store(true, Ordering::Release);
        let (since, accounts) = (Instant::now(), &router.accounts);
        let mut busy_at = accounts.clock.now().0;
        loop {
            sleep(PAUSE.0).await;
            self.state().layout = Some(router.groups.layout());
            let (roster, replicas) = (router.links.members.roster(), router.replicas());
            if router.follows(&roster) && !router.is_moving() {
                self.state().settled = Some((roster.clone(), replicas));
                drop(visit.take());
            }
            let is_idle = since.elapsed() > LINGER
                && self.is_settled(&roster, replicas)
                && self.is_idle(running);
            if is_idle {
                accounts.exchange().await;
            }
            let is_busy = |node| {
                accounts.reaches(node)
                    && accounts.heard_from(node).is_some_and(|it| !it.account.more.is_quiet)
            };
            let are_others_quiet = !roster.ids().into_iter().any(is_busy);
            let now = accounts.clock.now().0;
            if !is_idle || !are_others_quiet {
                busy_at = now;
            }
            let owes_backup =
                router.groups.first.actors().is_some() && running.backups.owes(busy_at, now);
            is_quiet.store(is_idle && !owes_backup, Ordering::Release);
            let state = self.state();
            if is_idle && !owes_backup && are_others_quiet && state.users == 0 {
                // Under the lock, so that the next request finds it asleep.
                self.awake.send_replace(None);
                return Ok(());
            }
        }
    }

    /// That a group has no leader does not count, because the other nodes may have gone to sleep first.
    fn is_idle(&self, running: &Running) -> bool {
        let (router, ms) = (&running.router, |it: Duration| it.as_millis() as u64);
        let is_unused = {
            let state = self.state();
            state.users == 0 && state.used_at.is_none_or(|it| it.elapsed() > IDLE)
        };
        let now = router.accounts.clock.now().0;
        let has_rested = |it: &Arc<cluster::raft::Group>| {
            it.reader.time().is_ok_and(|it| it.0.abs_diff(now) > ms(LINGER))
        };
        is_unused
            && running.readiness.votes()
            && !router.groups.layout().is_adding()
            && router.groups.replicas().iter().all(has_rested)
            && running.local.next_work().is_none_or(|it| it.0 > now + ms(IDLE))
    }
}

impl Host {
    /// Opens the store, which blocks.
    fn begin(&self, config: Config) -> Result<(Greeting, Tasks), Coded> {
        let (members, mut tasks) = (&self.server.links.members, Tasks::default());
        let attempts = Arc::new(HealingAttempts::open(&config.node, members.clone()));
        let greeting = Greeting::begin(
            config,
            self.tls.clone(),
            members,
            &attempts,
            self.fatal.clone(),
            &mut tasks,
        )?;
        Ok((greeting, tasks))
    }

    fn awake(&self, running: &Running) -> Result<Awake, Coded> {
        let Router { config, accounts, .. } = &*running.router;
        let keeper = Keeper::new(config.clone(), running.api.clone(), accounts.clock.clone())?;
        let door = Arc::new(
            self.door.beside(keeper, &|api| earlier::programs::around(api, config.earlier.release)),
        );
        Ok(Awake {
            metrics: admin::answer(door.clone(), std::slice::from_ref(running)),
            clients: Box::new(move |visitor, request| door.answer(visitor, request)),
            source: running.source(),
        })
    }
}
