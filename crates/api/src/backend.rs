//! What the APIs need of the cluster. The router gives it; tests give fixed answers.

use std::sync::Arc;

use actors::request::{Answer, Ask, Failure};
use cluster::router::Router;
use engine::Partition;
use futures::future::BoxFuture;
use proto::v1;
use raft_store::ListedItem;
use reads::queries::{Read, ReadAnswer};

/// A result that comes later.
pub type Later<'a, T> = BoxFuture<'a, Result<T, Failure>>;

/// Carries out what a caller may do. It checks no rights.
pub trait Backend: Send + Sync {
    /// Carries out a command at the leader of its partition.
    fn ask(&self, ask: Ask) -> Later<'_, (Partition, Answer)>;

    /// Answers a query.
    fn read(&self, read: Read) -> Later<'_, ReadAnswer>;

    /// Turns the rows of an inbox into tasks. They were read at these positions.
    fn tasks<'a>(
        &'a self,
        rows: &'a [ListedItem],
        at: &'a [(Partition, u64)],
        with_versions: bool,
    ) -> Later<'a, Vec<v1::Task>>;

    /// The nodes and partitions, as this node sees them.
    fn status(&self) -> Later<'_, v1::GetStatusReply>;
}

impl Backend for Arc<Router> {
    fn ask(&self, ask: Ask) -> Later<'_, (Partition, Answer)> {
        Box::pin(Router::ask(self, ask))
    }

    fn read(&self, read: Read) -> Later<'_, ReadAnswer> {
        Box::pin(Router::read(self, read))
    }

    fn tasks<'a>(
        &'a self,
        rows: &'a [ListedItem],
        at: &'a [(Partition, u64)],
        with_versions: bool,
    ) -> Later<'a, Vec<v1::Task>> {
        match with_versions {
            true => Box::pin(Router::tasks_with_versions(self, rows, at)),
            false => Box::pin(Router::tasks(self, rows, at)),
        }
    }

    fn status(&self) -> Later<'_, v1::GetStatusReply> {
        Box::pin(async { Ok(Router::status(self).await) })
    }
}
