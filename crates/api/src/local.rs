//! What some methods need of their own node, beside their backend.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, OnceLock, PoisonError, Weak};
use std::time::Duration;

use actors::ports::Clock;
use tokio::sync::Semaphore;

use super::Api;
use super::access::apps::AppsHere;
use super::access::too_often;
use super::backend::Later;
use super::error::{Answered, ApiError};
use super::test_clock::{Backlog, TestClock};
use cluster::outside::NodeOutside;
use cluster::router::{Router, Source};

/// The tenants that were created by a command, as this node runs them.
pub trait CreatedHere: Send + Sync {
    /// False while the tenant sleeps.
    fn is_awake(&self, name: &str) -> bool;
    /// Wakes a tenant. It stays awake as long as the second value is kept.
    fn wake<'a>(&'a self, name: &'a str) -> Later<'a, (Source, Box<dyn Send + Sync>)>;
}

/// One tenant on this node.
pub struct Local {
    pub(super) router: Arc<Router>,
    pub(super) outside: Arc<NodeOutside>,
    pub(super) streams: Arc<Seats>,
    pub(super) uploads: Arc<Seats>,
    pub(super) backups: Arc<Seats>,
    pub(super) exports: Arc<Seats>,
    pub(super) proofs: Arc<Seats>,
    /// All tenants, for backups. Only the server itself has them.
    pub tenants: OnceLock<Arc<[Source]>>,
    /// Only the server itself has them.
    pub created: OnceLock<Weak<dyn CreatedHere>>,
    /// A node sends one piece of an upload at a time. So a command waits behind few of them.
    pub(super) piece_turn: Semaphore,
    pub(super) test_clock: Option<TestClock>,
    pub apps: Arc<AppsHere>,
}

impl Local {
    pub fn new(router: Arc<Router>, outside: Arc<NodeOutside>) -> Arc<Self> {
        let (streams, uploads, backups, exports, tenants) = Default::default();
        Arc::new(Self {
            test_clock: router.config.has_test_clock.then(|| TestClock::resume(&router)),
            router,
            outside,
            streams,
            uploads,
            backups,
            exports,
            proofs: Arc::default(),
            tenants,
            created: OnceLock::new(),
            apps: Arc::default(),
            piece_turn: Semaphore::new(1),
        })
    }

    pub(super) fn created(&self) -> Answered<Arc<dyn CreatedHere>> {
        self.created.get().and_then(Weak::upgrade).ok_or_else(ApiError::not_ready)
    }

    /// When the replicas on this node have something to do although no request comes. A time in the past
    /// stands for work that is under way, and for rows that can't be read.
    pub fn next_work(&self) -> Option<engine::Millis> {
        let now = self.router.accounts.clock.now();
        let of = |group: Arc<cluster::raft::Group>| {
            let (rows, backlog) = (&group.reader, Backlog::read(&group.reader, now)?);
            let is_busy = !backlog.unsettled().is_empty()
                || !rows.undistributed()?.is_empty()
                || !rows.undistributed_changes()?.is_empty()
                || group.removal.backlog.load(std::sync::atomic::Ordering::Relaxed) > 0;
            Ok::<_, raft_store::ReadError>(if is_busy {
                Some(engine::Millis(0))
            } else {
                backlog.next_due
            })
        };
        self.router
            .groups
            .replicas()
            .into_iter()
            .filter_map(|it| of(it).unwrap_or(Some(engine::Millis(0))))
            .min()
    }
}

impl Api {
    /// Its node, while that serves requests.
    pub(super) fn local(&self) -> Answered<&Local> {
        self.serving()?;
        self.local.as_deref().ok_or_else(ApiError::not_ready)
    }

    /// The time of the cluster.
    pub(super) fn now(&self) -> Answered<engine::Millis> {
        Ok(self.local()?.router.accounts.clock.now())
    }

    /// The API of the node itself, for a method that has checked its caller.
    pub(super) fn unchecked(&self) -> Self {
        Self { call: None, ..self.clone() }
    }
}

/// Counts what each caller has open.
#[derive(Default)]
pub(super) struct Seats(Mutex<HashMap<String, usize>>);

/// It is free again when it is dropped.
pub(super) struct Seat(Arc<Seats>, String);

impl Seats {
    pub(super) fn take(self: &Arc<Self>, caller: &str, what: &str, max: usize) -> Answered<Seat> {
        let mut taken = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let count = taken.entry(caller.to_owned()).or_default();
        if *count >= max {
            let what = format!("{what} of this caller: {max} at a time");
            return Err(too_often(&what, Duration::from_secs(1)));
        }
        *count += 1;
        Ok(Seat(self.clone(), caller.to_owned()))
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        let mut taken = self.0.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((caller, count @ 2..)) = taken.remove_entry(&self.1) {
            taken.insert(caller, count - 1);
        }
    }
}
