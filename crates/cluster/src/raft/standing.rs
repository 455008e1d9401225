//! What a leader proves about the members of its group, for nodes that have no replica or give theirs up.

use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use raft_store::LogId;
use reads::tagged;
use serde::{Deserialize, Serialize};

use super::group::Group;
use super::groups::Groups;
use crate::members::Nodes;
use crate::peer::{Kind, Links};

/// Longest wait for the answer.
const TIMEOUT: Duration = Duration::from_secs(2);

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct GroupStanding {
    /// An entry that covers all that was committed when the question came.
    pub(crate) committed: LogId,
    /// Every node that was a member just before that was proved, or just after it.
    pub(crate) members: Nodes,
    /// The voters, unless they are being changed.
    pub(crate) voters: Option<Nodes>,
}

impl GroupStanding {
    /// Only the leader can answer this.
    pub(super) async fn of(group: &Group) -> Result<Self, String> {
        let before = group.committed_members();
        let committed = group.barrier.pass().await.map_err(|it| it.to_string())?;
        let (after, (mut members, newest)) = (group.committed_members(), group.nodes());
        members.extend(
            [&before, &after].into_iter().flat_map(|it| it.membership().nodes().map(|it| *it.0)),
        );
        let newest = Nodes::from_iter(newest);
        let is_settled =
            matches!(&after.membership().get_joint_config()[..], [only] if *only == newest);
        Ok(Self {
            committed,
            members: Nodes::from_iter(members),
            voters: is_settled.then_some(newest),
        })
    }

    /// Asks the node that seems to lead, once.
    pub(crate) async fn ask(
        groups: &Groups,
        links: &Links,
        partition: Partition,
    ) -> Result<Self, String> {
        if let Some(group) = groups.led(partition) {
            return Self::of(&group).await;
        }
        let link = groups.known(partition).get().and_then(|it| links.get(it));
        let link = link.ok_or_else(|| format!("partition {partition} has no leader"))?;
        let answer = link.call(Kind::Standing, partition.0, Bytes::new(), TIMEOUT).await;
        tagged::decode(&answer.map_err(|it| it.to_string())?)
    }
}
