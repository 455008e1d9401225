//! The network between nodes and clients. It delays, reorders, loses and duplicates, and cuts links
//! in one direction. It knows nothing of what it carries.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;
use raft_store::NodeId;
use tokio::sync::mpsc;

use crate::node::Node;
use crate::world::{Inner, World};

/// The address of all clients.
pub(crate) const CLIENTS: NodeId = 0;

#[derive(Default)]
pub(crate) struct Network {
    /// By time of arrival, then by number.
    under_way: BTreeMap<(u64, u64), Packet>,
    sent: u64,
    /// Until when nothing comes through from the first node to the second.
    pub(crate) cut_until_ms: BTreeMap<(NodeId, NodeId), u64>,
    /// Until when all links are bad.
    pub(crate) bad_until_ms: u64,
}

pub(crate) struct Packet {
    from: NodeId,
    pub(crate) to: NodeId,
    what: String,
    /// What happens at its arrival. It gets the node, unless that is down.
    pub(crate) arrive: Box<dyn FnOnce(Option<Arc<Node>>) -> BoxFuture<'static, ()> + Send>,
}

/// Why a call has no answer. It may have been carried out in both cases.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Unanswered {
    Down,
    Silent,
}

/// What a node does for a call. It may do it more than once.
pub(crate) type Serve<T> = Arc<dyn Fn(Arc<Node>) -> BoxFuture<'static, T> + Send + Sync>;

/// Lets the nodes that a call reaches do `work` with a copy of `request`.
pub(crate) fn serve<Q, T, F>(request: Q, work: fn(Arc<Node>, Q) -> F) -> Serve<T>
where
    Q: Clone + Send + Sync + 'static,
    F: Future<Output = T> + Send + 'static,
{
    Arc::new(move |node| work(node, request.clone()).boxed())
}

/// Calls a node, and returns the first answer.
pub(crate) async fn call<T: Send + 'static>(
    world: &World,
    (from, to): (NodeId, NodeId),
    what: &str,
    timeout: Duration,
    serve: &Serve<T>,
) -> Result<T, Unanswered> {
    let (answer, mut answers) = mpsc::unbounded_channel();
    let is_duplicated = world.lock().happens(0.02, 0.2);
    for _ in 0..=u8::from(is_duplicated) {
        let (back, serve, answer) = (world.clone(), serve.clone(), answer.clone());
        let answered = format!("answer to {what}");
        let arrive = Box::new(move |node: Option<Arc<Node>>| {
            async move {
                let found = match node {
                    Some(node) => Ok(serve(node).await),
                    None => Err(Unanswered::Down),
                };
                // The caller may be gone.
                let arrive = Box::new(move |_| async move { drop(answer.send(found)) }.boxed());
                back.lock().send(Packet { from: to, to: from, what: answered, arrive });
            }
            .boxed()
        });
        world.lock().send(Packet { from, to, what: what.to_owned(), arrive });
    }
    // `answer` is still here, so a lost packet is noticed only by the timeout.
    let first = tokio::time::timeout(timeout, answers.recv()).await;
    first.ok().flatten().unwrap_or(Err(Unanswered::Silent))
}

impl Inner {
    /// Decides about a fault of one packet. There are none once the faults have ended.
    fn happens(&mut self, usually: f64, while_bad: f64) -> bool {
        let is_bad = self.now_ms < self.network.bad_until_ms;
        self.has_faults() && self.chance(if is_bad { while_bad } else { usually })
    }

    fn send(&mut self, packet: Packet) {
        let is_local = packet.from == packet.to;
        if !is_local && self.happens(0.002, 0.1) {
            return self.count("packets lost", 1);
        }
        let delay_ms_max = match (self.happens(0.002, 0.02), self.happens(0.02, 0.5)) {
            (true, _) => 3_000,
            (false, true) => 150,
            (false, false) => 3,
        };
        let at_ms = self.now_ms + self.within(0..delay_ms_max);
        self.network.sent += 1;
        self.network.under_way.insert((at_ms, self.network.sent), packet);
    }

    /// The next packet that has arrived.
    pub(crate) fn arrived(&mut self) -> Option<Packet> {
        loop {
            let next = self.network.under_way.first_entry();
            let packet = next.filter(|it| it.key().0 <= self.now_ms)?.remove();
            let Packet { from, to, what, .. } = &packet;
            let cut_until_ms = self.network.cut_until_ms.get(&(*from, *to));
            if cut_until_ms.is_none_or(|until_ms| *until_ms <= self.now_ms) {
                self.note(&format!("{from} > {to} {what}"));
                return Some(packet);
            }
            self.count("packets lost", 1);
        }
    }
}
