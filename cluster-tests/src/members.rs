//! Changes the members of a cluster, as an operator does.

use std::time::Duration;

use proto::v1;
use quorate_client::{ApiRequest, Error, Options};

use crate::cluster::Cluster;

/// How long an answer waits for the end of a change.
const WAIT_MS: u64 = 60_000;

impl Cluster {
    /// Adds a node that runs; see [`Cluster::prepare_node`].
    ///
    /// # Errors
    /// If it is refused, or no node answers. Then it may be repeated.
    pub async fn add(&self, node: u64) -> Result<v1::GetStatusReply, Error> {
        let address = self.peer_address(node);
        self.change(v1::AddNodeRequest { node_id: node, address, wait_ms: WAIT_MS }).await
    }

    /// Removes a node. If it runs, it ends by itself. [`Cluster::ids`] leaves it out from now on.
    ///
    /// # Errors
    /// If it is refused, or no node answers. Then it may be repeated.
    pub async fn remove(&self, node: u64) -> Result<v1::GetStatusReply, Error> {
        let status = self.change(v1::RemoveNodeRequest { node_id: node, wait_ms: WAIT_MS }).await?;
        self.forget(node);
        Ok(status)
    }

    /// Adds the node `new`, which runs, and removes the node `old`.
    ///
    /// # Errors
    /// If it is refused, or no node answers. Then it may be repeated.
    pub async fn replace(&self, old: u64, new: u64) -> Result<v1::GetStatusReply, Error> {
        let address = self.peer_address(new);
        let request =
            v1::ReplaceNodeRequest { node_id: old, new_node_id: new, address, wait_ms: WAIT_MS };
        let status = self.change(request).await?;
        self.forget(old);
        Ok(status)
    }

    async fn change<R: ApiRequest>(&self, request: R) -> Result<R::Reply, Error> {
        let options = Options { call_timeout: Duration::from_secs(30), ..Options::default() };
        self.client_with(&Vec::from_iter(self.ids()), options).await.call(request).await
    }
}
