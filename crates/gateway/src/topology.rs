//! Nodes and partitions. Zeebe counts nodes from 0 and partitions from 1.

use proto::v1;

use crate::engine::{Answered, Engine};
use crate::wire;

/// The version of the protocol. Clients choose their calls by it.
const PROTOCOL: &str = "8.6.0";
pub(crate) const LEADER: i32 = 0;
const FOLLOWER: i32 = 1;
pub(crate) const HEALTHY: i32 = 0;
const DEAD: i32 = 2;

pub(crate) async fn topology(engine: Engine, _: wire::Nothing) -> Answered<wire::Cluster> {
    let status = engine.call(v1::GetStatusRequest {}).await?;
    let node = |node: &v1::NodeStatus| {
        let (host, port) = node.peer_addr.rsplit_once(':').unwrap_or_default();
        let replica = |it: &v1::PartitionStatus| wire::Replica {
            partition: it.partition.cast_signed() + 1,
            role: if it.leader == Some(node.node_id) { LEADER } else { FOLLOWER },
            health: if node.reachable { HEALTHY } else { DEAD },
        };
        let holds = |partition: &&v1::PartitionStatus| {
            partition.replicas.iter().any(|it| it.node_id == node.node_id)
        };
        wire::Node {
            id: (node.node_id - 1) as i32,
            host: host.to_owned(),
            port: port.parse().unwrap_or_default(),
            replicas: status.partitions.iter().filter(holds).map(replica).collect(),
            version: PROTOCOL.to_owned(),
        }
    };
    let size = status.nodes.len() as i32;
    Ok(wire::Cluster {
        nodes: status.nodes.iter().map(node).collect(),
        size,
        partitions: status.partitions.len() as i32,
        replicas: status.replicas.map_or(size, |it| size.min(it.cast_signed())),
        version: PROTOCOL.to_owned(),
    })
}
