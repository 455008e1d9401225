//! `quorate.v1.ClusterService`: drains a node, and moves a leadership.

use engine::Partition;
use proto::v1;

use super::Methods;
use crate::api::Api;
use crate::api::error::{Answered, ApiError};
use crate::router::LeadAsk;

pub(super) fn methods(to: &mut Methods) {
    to.method(async |api: Api, it: v1::DrainNodeRequest| {
        let ask = if it.undo { LeadAsk::Undrain } else { LeadAsk::Drain };
        lead(&api, ("node_id", it.node_id), ask).await
    })
    .method(async |api: Api, it: v1::TransferLeaderRequest| {
        let count = api.local()?.router.partitions();
        let partition = u16::try_from(it.partition).ok().filter(|it| *it < count);
        let partition = partition.ok_or_else(|| {
            ApiError::invalid(format!("partition is {}; send 0 to {}", it.partition, count - 1))
        })?;
        lead(&api, ("to", it.to), LeadAsk::Take(Partition(partition))).await
    });
}

async fn lead(api: &Api, (field, node): (&str, u64), ask: LeadAsk) -> Answered<v1::GetStatusReply> {
    let router = &api.local()?.router;
    let nodes = Vec::from_iter(router.config.cluster.peers.iter().map(|it| it.id));
    if !nodes.contains(&node) {
        return Err(ApiError::invalid(format!("{field} is {node}; send one of {nodes:?}")));
    }
    router.lead(node, ask).await?;
    api.status().await
}
