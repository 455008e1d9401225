//! Keeps a node useful under too much load: it works on few requests at a time, and the others wait for their
//! turn or are turned away. All this happens before a request is decoded.
//!
//! A request that is forwarded keeps its permit on the node that took it. So a leader gets only what the nodes
//! let in, in their fair order. The work of the partitions themselves and the traffic of Raft never come here.

mod queues;
pub(crate) mod asking;

pub use queues::Class;

use std::hash::{BuildHasher, Hash, RandomState};
use std::net::SocketAddr;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use actors::request::Failure;
use axum::extract::Request;
use proto::http;
use proto::reflect::MethodDescriptor;
use tokio::sync::{Notify, oneshot};
use tokio::time::{sleep, timeout};

use self::queues::{Arrival, Queues, Sender};
use super::error::{Answered, ApiError};

/// Longest wait for a permit.
const WAIT_MAX: Duration = Duration::from_secs(1);
/// Shortest time that a refused caller is told to wait.
const RETRY_AFTER_MIN: Duration = Duration::from_millis(100);
/// So often a request that has a permit looks whether it is stuck: on a slow client, or an election.
const STUCK_PAUSE: Duration = Duration::from_secs(1);
/// A request is stuck if so many others for each permit have ended meanwhile.
const OVERTAKEN_TIMES_MAX: usize = 4;
/// After this time a stream, or a request that can ask to wait, goes on without its permit.
const POLL_HOLD_MAX: Duration = Duration::from_millis(25);
/// How much of a refused request is read, and for how long. HTTP ends a connection with many unread bodies.
const DISCARD_MAX: (usize, Duration) = (1024 * 1024, Duration::from_millis(100));

/// The methods that bring new work. An export can wait like them.
const STARTS: [&str; 8] = [
    "StartInstance",
    "PublishMessage",
    "BroadcastSignal",
    "Deploy",
    "ImportDirectory",
    "PutFile",
    "ImportLines",
    "ExportLines",
];

impl Class {
    /// Its name in the metrics.
    pub fn name(self) -> &'static str {
        match self {
            Self::Completion => "completion",
            Self::Start => "start",
            Self::Read => "read",
        }
    }
}

/// How the requests of one method are treated.
#[derive(Clone, Copy)]
pub(crate) struct Treatment {
    pub(crate) class: Class,
    /// True if such a request may wait for long on purpose.
    polls: bool,
}

impl Treatment {
    pub(crate) fn of(method: &MethodDescriptor) -> Self {
        let method = &http::same_as(method).unwrap_or_else(|| method.clone());
        // An operator must be able to look at a node that is overloaded.
        let class =
            if http::only_reads(method) && method.parent_service().name() != "ClusterService" {
                Class::Read
            } else if STARTS.contains(&method.name()) {
                Class::Start
            } else {
                Class::Completion
            };
        let polls =
            method.is_server_streaming() || method.input().get_field_by_name("wait_ms").is_some();
        Self { class, polls }
    }
}

/// The permits of a node. All tenants share them, as they share its processors.
pub(super) struct Permits {
    queues: Mutex<Queues<oneshot::Sender<()>>>,
    count: usize,
    /// Requests that have ended, without polls.
    ended: AtomicUsize,
    callers: RandomState,
    /// Rings when a request begins to wait.
    queued: Notify,
}

/// Says of a request whose share it uses. A request without one needs no permit.
#[derive(Clone)]
pub(super) struct Share {
    permits: Arc<Permits>,
    caller: u64,
    connection: SocketAddr,
}

impl Permits {
    pub(super) fn new(count: usize) -> Arc<Self> {
        let queues = Mutex::new(Queues::new(count, Instant::now()));
        let (ended, callers, queued) = (AtomicUsize::new(0), RandomState::new(), Notify::new());
        Arc::new(Self { queues, count, ended, callers, queued })
    }

    pub(super) fn share(self: &Arc<Self>, caller: impl Hash, connection: SocketAddr) -> Share {
        Share { permits: self.clone(), caller: self.callers.hash_one(caller), connection }
    }

    /// Ends when a request that begins now seems to be stuck: many others overtake it, or none ends at all.
    /// Time alone says nothing. If a slow node gave its permits back by time, it would take more than it can do.
    async fn stuck(&self) {
        let first = self.ended.load(Ordering::Relaxed);
        let mut before = first;
        loop {
            sleep(STUCK_PAUSE).await;
            let now = self.ended.load(Ordering::Relaxed);
            if now == before || now - first >= OVERTAKEN_TIMES_MAX * self.count {
                return;
            }
            before = now;
        }
    }

    /// Ends when a request waits for a permit.
    async fn wanted(&self) {
        let queued = self.queued.notified();
        if !self.queues().has_waiting() {
            queued.await;
        }
    }

    fn queues(&self) -> MutexGuard<'_, Queues<oneshot::Sender<()>>> {
        self.queues.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Works on a request when it is its turn.
///
/// # Errors
/// `OVERLOADED` if it is turned away. Nothing was done then.
pub(super) async fn in_turn<F: Future>(
    treatment: Treatment,
    mut request: Request,
    work: impl FnOnce(Request) -> F,
) -> Answered<F::Output> {
    let Some(share) = request.extensions_mut().remove::<Share>() else {
        return Ok(work(request).await);
    };
    let permits = share.permits.clone();
    let permit = match Ticket::permit(share, treatment.class).await {
        Ok(permit) => permit,
        Err(waited) => {
            let body = axum::body::to_bytes(request.into_body(), DISCARD_MAX.0);
            let _discarded = timeout(DISCARD_MAX.1, body).await;
            let retry_after_ms = waited.clamp(RETRY_AFTER_MIN, WAIT_MAX).as_millis() as u64;
            return Err(ApiError::from(Failure::Overloaded { retry_after_ms }));
        }
    };
    let held = Arc::new(asking::Held { permits: permits.clone(), asks: Notify::new() });
    let hold = async {
        tokio::select! {
            biased;
            () = held.asks.notified() => {}
            () = sleep(POLL_HOLD_MAX), if treatment.polls => {}
            () = permits.stuck(), if !treatment.polls => {}
        }
        drop(permit);
        std::future::pending().await
    };
    let done = tokio::select! {
        biased;
        done = asking::HELD.scope(held.clone(), work(request)) => done,
        never = hold => never,
    };
    permits.ended.fetch_add(usize::from(!treatment.polls), Ordering::Relaxed);
    Ok(done)
}

/// A request that waits or works. When it is dropped, it leaves its queue or passes its permit on.
struct Ticket {
    permits: Arc<Permits>,
    from: Sender,
    number: Option<u64>,
}

impl Ticket {
    /// Waits for a permit. The error says how long requests of this sender wait now.
    async fn permit(share: Share, class: Class) -> Result<Self, Duration> {
        let Share { permits, caller, connection } = share;
        let (from, (waker, woken)) = (Sender { class, caller, connection }, oneshot::channel());
        let arrival = permits.queues().arrive(from, Instant::now(), waker);
        match arrival {
            Arrival::Works => Ok(Self { permits, from, number: None }),
            Arrival::Waits(number) => {
                permits.queued.notify_waiters();
                let ticket = Self { permits, from, number: Some(number) };
                timeout(WAIT_MAX, woken).await.map(|_| ticket).map_err(|_| WAIT_MAX)
            }
            Arrival::TurnedAway(waited) => Err(waited),
        }
    }
}

impl Drop for Ticket {
    fn drop(&mut self) {
        let next = self.permits.queues().leave(self.from, self.number, Instant::now());
        // If that request has just given up, its own ticket passes the permit on.
        let _gone = next.map(|waker| waker.send(()));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_method_has_its_class_and_polls_give_their_permit_back() {
        let of = |name: &str| Treatment::of(&http::find(name).unwrap());
        for name in STARTS.into_iter().chain(["CreateProcess"]) {
            assert_eq!(of(name).class, Class::Start, "{name}");
        }
        for name in ["CompleteTask", "CompleteJob", "ActivateJobs", "GetStatus"] {
            assert_eq!(of(name).class, Class::Completion, "{name}");
        }
        assert_eq!(of("ListInbox").class, Class::Read);
        for name in ["ActivateJobs", "ReadFeed", "StreamJobs", "WatchChanges"] {
            assert!(of(name).polls, "{name}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_permit_is_wanted_only_while_a_request_waits() {
        let permits = Permits::new(1);
        let arrive = || Ticket::permit(permits.share(0, ([127, 0, 0, 1], 1).into()), Class::Start);
        let is_wanted = async || timeout(WAIT_MAX / 4, permits.wanted()).await.is_ok();
        let _works = arrive().await.unwrap();
        assert!(!is_wanted().await);
        let (before, second, after) = tokio::join!(biased; is_wanted(), arrive(), is_wanted());
        assert!(before && after && second.is_err());
        assert!(!is_wanted().await);
    }

    /// Seconds until a request counts as stuck, on a node with ten permits where so many others end in a second.
    async fn stuck_after(ended_per_s: usize) -> u64 {
        let (permits, since) = (Permits::new(10), tokio::time::Instant::now());
        let others = async {
            sleep(STUCK_PAUSE / 2).await;
            loop {
                permits.ended.fetch_add(ended_per_s, Ordering::Relaxed);
                sleep(STUCK_PAUSE).await;
            }
        };
        tokio::select! {
            () = permits.stuck() => since.elapsed().as_secs(),
            never = others => never,
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_slow_node_keeps_its_permits_but_a_stuck_request_does_not() {
        assert_eq!(stuck_after(2).await, 20, "all requests are slow");
        assert_eq!(stuck_after(100).await, 1, "only this one is");
        assert_eq!(stuck_after(0).await, 1, "nothing moves");
    }
}
