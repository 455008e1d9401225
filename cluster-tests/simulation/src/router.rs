//! Brings a request to the leader of its partition, for clients and for the actors of other
//! partitions. It stays with a leader as long as that answers, even if another one was elected.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, Weak};
use std::time::Duration;

use actors::ports::{Peers, StoreError};
use actors::request::{Answer, Ask, Failure, Install};
use engine::Partition;
use futures::future::BoxFuture;
use raft_store::NodeId;
use tokio::time::Instant;

use crate::network::{self, Serve, serve};
use crate::node::Node;
use crate::world::World;

/// How long one node may take to answer.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(1);
/// After this time no further node is tried, and the outcome is unknown.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(2);

pub(crate) struct Router {
    pub(crate) world: World,
    from: NodeId,
    /// The node whose actors use it.
    pub(crate) node: Weak<Node>,
    leaders: Mutex<BTreeMap<Partition, NodeId>>,
}

impl Router {
    pub(crate) fn new(world: &World, from: NodeId) -> Self {
        Self { world: world.clone(), from, node: Weak::new(), leaders: Mutex::default() }
    }

    /// Tries one node after the other. It fails with `Unavailable` if none gives a final answer.
    pub(crate) async fn at_leader<T: Send + 'static>(
        &self,
        partition: Partition,
        what: &str,
        serve: Serve<Result<T, Failure>>,
    ) -> Result<T, Failure> {
        let what = format!("partition {partition}: {what}");
        let until = Instant::now() + REQUEST_TIMEOUT;
        while Instant::now() < until {
            let known = self.leaders().get(&partition).copied();
            let to = known.unwrap_or_else(|| self.world.lock().any_node());
            let call = network::call(&self.world, (self.from, to), &what, ATTEMPT_TIMEOUT, &serve);
            match call.await {
                Ok(Err(Failure::NotLeader { leader: Some(leader) })) => {
                    self.leaders().insert(partition, leader);
                }
                Ok(Err(Failure::NotLeader { .. } | Failure::Unavailable { .. })) | Err(_) => {
                    self.leaders().remove(&partition);
                }
                Ok(answer) => {
                    self.leaders().insert(partition, to);
                    return answer;
                }
            }
            self.world.sleep(5..60).await;
        }
        Err(Failure::Unavailable { message: "no leader has answered".into() })
    }

    fn leaders(&self) -> MutexGuard<'_, BTreeMap<Partition, NodeId>> {
        self.leaders.lock().expect("no code panics while it holds the leaders")
    }
}

impl Peers for Router {
    fn partitions(&self) -> u16 {
        self.world.lock().partitions
    }

    fn planned_partitions(&self) -> Result<u16, StoreError> {
        let layout = self.node.upgrade().expect("only the actors of a node ask").refresh();
        layout.map(|it| it.planned()).map_err(|it| StoreError(it.to_string()))
    }

    fn open_partitions(&self) -> BoxFuture<'_, Result<u16, Failure>> {
        let node = self.node.upgrade().expect("only the actors of a node ask");
        Box::pin(async move { Ok(node.newest_layout().await?.partitions()) })
    }

    fn install(&self, partition: Partition, install: Install) -> BoxFuture<'_, Result<(), String>> {
        Box::pin(async move {
            let answer = self.ask(partition, Ask::Install(install)).await;
            answer.map(drop).map_err(|failure| actors::text_of(&failure))
        })
    }

    fn ask(&self, partition: Partition, ask: Ask) -> BoxFuture<'_, Result<Answer, Failure>> {
        let work = serve((partition, ask), |node, (partition, ask)| async move {
            node.ask(partition, ask).await
        });
        Box::pin(self.at_leader(partition, "ask", work))
    }
}
