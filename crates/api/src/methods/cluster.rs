//! `quorate.v1.ClusterService`: changes the members and the partitions, drains a node, and moves a leadership.

use std::time::Duration;

use engine::Partition;
use proto::v1;

use super::Methods;
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use cluster::config::{REPLICAS, host_and_port};
use cluster::members::Change;
use cluster::router::LeadAsk;

/// Longest wait of a request for the end of a change of the members.
const WAIT_MS_MAX: u64 = 10 * 60 * 1_000;

pub(super) fn methods(to: &mut Methods) {
    to.method(async |api: Api, it: v1::DrainNodeRequest| {
        let ask = if it.undo { LeadAsk::Undrain } else { LeadAsk::Drain };
        lead(&api, it.node_id, ask).await
    })
    .method(async |api: Api, _: v1::GetStorageRequest| {
        Ok(api.local()?.router.clone().storage().await?)
    })
    .method(async |api: Api, it: v1::TransferLeaderRequest| {
        let count = api.local()?.router.partitions();
        let partition = u16::try_from(it.partition).ok().filter(|it| *it < count);
        let partition = partition.ok_or_else(|| {
            ApiError::invalid(format!("partition is {}; send 0 to {}", it.partition, count - 1))
        })?;
        lead(&api, it.to, LeadAsk::Take(Partition(partition))).await
    })
    .method(async |api: Api, it: v1::SetReplicasRequest| {
        let count = REPLICAS.into_iter().find(|count| it.count == Some((*count).into()));
        let count = count.ok_or_else(|| ApiError::invalid("count must be 3 or 5, or 0 for all nodes"))?;
        api.local()?.router.set_replicas(count, wait(it.wait_ms)?).await?;
        api.status().await
    })
    .method(async |api: Api, it: v1::AddPartitionsRequest| {
        let count = check::partitions("count", it.count)?;
        api.local()?.router.add_partitions(count, wait(it.wait_ms)?).await?;
        api.status().await
    })
    .method(async |api: Api, it: v1::AddNodeRequest| {
        let joins = Some(new_node(("node_id", it.node_id), it.address)?);
        change(&api, Change { joins, leaves: None }, it.wait_ms).await
    })
    .method(async |api: Api, it: v1::MoveNodeRequest| {
        host_and_port(&it.address).map_err(|error| ApiError::invalid(error.message))?;
        api.local()?.router.move_node(it.node_id, &it.address).await?;
        api.status().await
    })
    .method(async |api: Api, it: v1::RemoveNodeRequest| {
        change(&api, Change { joins: None, leaves: Some(it.node_id) }, it.wait_ms).await
    })
    .method(async |api: Api, it: v1::ReplaceNodeRequest| {
        let joins = Some(new_node(("new_node_id", it.new_node_id), it.address)?);
        if it.new_node_id == it.node_id {
            return Err(ApiError::invalid(
                "new_node_id is node_id; to keep the number, move its data folder aside and start the node with an empty one",
            ));
        }
        change(&api, Change { joins, leaves: Some(it.node_id) }, it.wait_ms).await
    });
}

fn new_node((field, node): (&str, u64), address: String) -> Answered<(u64, String)> {
    if node == 0 {
        return Err(ApiError::invalid(format!("{field} is 0; send the node.id of the new node")));
    }
    host_and_port(&address).map_err(|error| ApiError::invalid(error.message))?;
    Ok((node, address))
}

fn wait(ms: u64) -> Answered<Duration> {
    check::number("wait_ms", ms, 0, WAIT_MS_MAX).map(Duration::from_millis)
}

async fn change(api: &Api, change: Change, wait_ms: u64) -> Answered<v1::GetStatusReply> {
    api.local()?.router.change_members(&change, wait(wait_ms)?).await?;
    api.status().await
}

async fn lead(api: &Api, node: u64, ask: LeadAsk) -> Answered<v1::GetStatusReply> {
    let router = &api.local()?.router;
    let roster = router.links.members.roster();
    if roster.part_of(node).is_none() {
        return Err(roster.no_member(node).into());
    }
    router.lead(node, ask).await?;
    api.status().await
}
