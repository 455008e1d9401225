//! `quorate.v1.ClusterService`: changes the members, drains a node, and moves a leadership.

use std::time::Duration;

use engine::Partition;
use proto::v1;

use super::Methods;
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use cluster::config::host_and_port;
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

async fn change(api: &Api, change: Change, wait_ms: u64) -> Answered<v1::GetStatusReply> {
    let wait = Duration::from_millis(check::number("wait_ms", wait_ms, 0, WAIT_MS_MAX)?);
    api.local()?.router.change_members(&change, wait).await?;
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
