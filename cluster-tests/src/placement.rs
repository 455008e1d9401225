//! Where the partitions of a tenant live, once all its nodes say the same. It must only read.

use proto::v1;
use quorate_client::Client;

/// The nodes of each partition, by its number.
pub type Holders = Vec<Vec<u64>>;

/// The placement, if it is at rest. `members` are all nodes in their order, each with a client that knows only
/// that node. `replicas` is the number of nodes that each partition but the first must have; 0 for all.
///
/// # Errors
/// What is not at rest: a node joins or leaves, a partition moves or has the wrong number of voters, two
/// nodes disagree, or a node keeps other partitions than those in which it votes.
pub async fn at_rest(members: &[(u64, Client)], replicas: usize) -> Result<Holders, String> {
    let (nodes, mut agreed) = (Vec::from_iter(members.iter().map(|it| it.0)), None);
    for (node, client) in members {
        let at_node = |why: String| format!("node {node}: {why}");
        let status = client.call(v1::GetStatusRequest {}).await;
        let status = status.map_err(|why| at_node(why.to_string()))?;
        let holders = holders(&status, &nodes, replicas).map_err(at_node)?;
        let storage = client.call(v1::GetStorageRequest {}).await;
        let kept = storage.map_err(|why| at_node(why.to_string()))?.partitions;
        let kept = Vec::from_iter(kept.iter().map(|it| it.partition));
        if kept != held_by(&holders, *node) {
            return Err(at_node(format!("it keeps the partitions {kept:?} of {holders:?}")));
        }
        if *agreed.get_or_insert_with(|| holders.clone()) != holders {
            return Err(at_node(format!("it names {holders:?}, and others {agreed:?}")));
        }
    }
    agreed.ok_or_else(|| "there is no node".to_owned())
}

/// The partitions that live on a node.
#[must_use]
pub fn held_by(holders: &Holders, node: u64) -> Vec<u32> {
    (0..).zip(holders).filter(|it| it.1.contains(&node)).map(|it| it.0).collect()
}

/// The partition of an instance, or of something in it.
#[must_use]
pub fn partition_of(key: i64) -> u32 {
    engine::Key(key.cast_unsigned()).partition().0.into()
}

fn holders(status: &v1::GetStatusReply, nodes: &[u64], replicas: usize) -> Result<Holders, String> {
    let members =
        Vec::from_iter(status.nodes.iter().map(|it| (it.node_id, it.joining || it.leaving)));
    if !members.iter().copied().eq(nodes.iter().map(|it| (*it, false))) {
        return Err(format!("the members, and whether they join or leave, are {members:?}"));
    }
    let of_partition = |it: &v1::PartitionStatus| {
        let is_everywhere = it.partition == 0 || replicas == 0;
        let wanted = if is_everywhere { nodes.len() } else { replicas.min(nodes.len()) };
        let voters = it.replicas.iter().filter(|it| it.voter && nodes.contains(&it.node_id));
        let voters = Vec::from_iter(voters.map(|it| it.node_id));
        let rests = it.moves_to.is_empty() && it.leader.is_some() && it.replicas.len() == wanted;
        match rests && voters.len() == wanted {
            true => Ok(voters),
            false => Err(format!("{wanted} nodes shall hold {it:?}")),
        }
    };
    let holders = status.partitions.iter().map(of_partition).collect::<Result<_, _>>()?;
    match status.moving || status.adding_up_to.is_some() {
        true => Err(format!("it says that {holders:?} still changes")),
        false => Ok(holders),
    }
}
