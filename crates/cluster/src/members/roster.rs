//! The roster: who the members are, and who joins or leaves. It is plain data.
//!
//! This file says which changes are possible. It must never ask a node or a disk.

use std::collections::{BTreeMap, BTreeSet};

use actors::request::Failure;

use raft_store::{Membership, NodeId, Part, Peer};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use crate::config::{NODES_MAX, PeerConfig};
use reads::request::rejected;

/// The members of a cluster at one time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Roster {
    /// The founder chooses it, and it differs between clusters of one name. None as long
    /// as this node knows only its configuration.
    pub founding: Option<Uuid>,
    /// It is 0 at the founding, and rises with each change.
    pub(crate) revision: u64,
    pub members: BTreeMap<NodeId, Member>,
    /// Numbers that are never given again.
    pub(crate) removed: BTreeSet<NodeId>,
}

/// One node of a roster.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Member {
    /// `host:port` of its peer port.
    pub(crate) address: String,
    pub(crate) part: Part,
}

/// What an operator asks for. With both fields, one node replaces the other.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Change {
    /// The number and the address of a new node.
    pub joins: Option<(NodeId, String)>,
    pub leaves: Option<NodeId>,
}

/// A refusal of a change.
pub fn refused(code: &str, message: String) -> Failure {
    rejected(code, message, false)
}

impl Roster {
    /// The roster that a node assumes until it founds a cluster or hears of one.
    pub(super) fn configured(peers: &[PeerConfig]) -> Self {
        let member = |it: &PeerConfig| Member { address: it.address.clone(), part: Part::Stays };
        let members = peers.iter().map(|it| (it.id, member(it))).collect();
        Self { founding: None, revision: 0, members, removed: BTreeSet::new() }
    }

    /// The roster that the members of a group were copied from.
    pub(super) fn of(founding: Option<Uuid>, group: &Membership) -> Self {
        let member = |it: &Peer| Member { address: it.addr.clone(), part: it.part };
        Self {
            founding,
            revision: revision_of(group),
            members: group.nodes().map(|(node, it)| (*node, member(it))).collect(),
            removed: group.nodes().flat_map(|(_, it)| it.removed.iter().copied()).collect(),
        }
    }

    /// The members in the form that a group keeps.
    pub fn peers(&self) -> BTreeMap<NodeId, Peer> {
        let peer = |it: &Member| Peer {
            addr: it.address.clone(),
            part: it.part,
            revision: self.revision,
            removed: self.removed.clone(),
        };
        self.members.iter().map(|(node, it)| (*node, peer(it))).collect()
    }

    /// All members, also those that join or leave.
    pub fn ids(&self) -> Vec<NodeId> {
        self.members.keys().copied().collect()
    }

    /// The members that neither join nor leave.
    pub fn voters(&self) -> Vec<NodeId> {
        self.with(Part::Stays).collect()
    }

    /// The nodes that vote once the present change is over.
    pub(crate) fn goal(&self) -> BTreeSet<NodeId> {
        self.with(Part::Stays).chain(self.with(Part::Joins)).collect()
    }

    /// None for a node that is no member.
    pub fn part_of(&self, node: NodeId) -> Option<Part> {
        self.members.get(&node).map(|it| it.part)
    }

    /// The refusal of an order that names another node than a member.
    pub fn no_member(&self, node: NodeId) -> Failure {
        let message = format!("node {node} is no member; name one of {:?}", self.ids());
        refused("MEMBER_NOT_FOUND", message)
    }

    /// True while a node joins or leaves.
    pub(crate) fn is_changing(&self) -> bool {
        self.members.values().any(|it| it.part != Part::Stays)
    }

    /// The nodes that vote before the present change.
    pub(crate) fn present(&self) -> BTreeSet<NodeId> {
        self.with(Part::Stays).chain(self.with(Part::Leaves)).collect()
    }

    /// False for a cluster that release 0.1.0 or a restore has founded. Their ids have other versions.
    pub(crate) fn spreads_by_itself(&self) -> bool {
        self.founding.is_some_and(|it| it.get_version() == Some(uuid::Version::SortRand))
    }

    /// The roster with which a change begins. None if the change is under way or done already.
    ///
    /// # Errors
    /// If the change is not possible, whichever nodes run.
    pub(crate) fn begin(&self, change: &Change) -> Result<Option<Self>, Failure> {
        let mut next = self.clone();
        if let Some(node) = change.leaves {
            next.leave(node)?;
        }
        if let Some((node, address)) = &change.joins {
            next.join(*node, address)?;
        }
        if next == *self {
            return Ok(None);
        }
        let is_joining = |node| self.part_of(node) == Some(Part::Joins);
        if change.joins.is_none() && change.leaves.is_some_and(is_joining) {
            // The operator calls a change off. A node that was to be replaced stays.
            for node in self.with(Part::Leaves) {
                next.members.entry(node).and_modify(|it| it.part = Part::Stays);
            }
        } else if self.is_changing() {
            return Err(refused("MEMBERS_CHANGING", self.under_way()));
        } else if let Some((node, _)) = &change.joins
            && self.members.contains_key(node)
        {
            return Err(number_used(*node, "is a member already"));
        }
        match next.goal().len() {
            0 => Err(refused(
                "MAJORITY_AT_RISK",
                "the last voter can't be removed; add another node first".into(),
            )),
            1..=NODES_MAX => Ok(Some(Self { revision: self.revision + 1, ..next })),
            _ => Err(refused(
                "LIMIT_REACHED",
                format!("a cluster has at most {NODES_MAX} nodes; remove or replace one"),
            )),
        }
    }

    /// The roster in which a member has another address. None if it has that address already.
    ///
    /// # Errors
    /// If it is no member, another member has the address, or a node joins or leaves.
    pub(crate) fn moved(&self, node: NodeId, address: &str) -> Result<Option<Self>, Failure> {
        let mut next = Self { revision: self.revision + 1, ..self.clone() };
        next.members.get_mut(&node).ok_or_else(|| self.no_member(node))?.address = address.into();
        if next.members == self.members {
            return Ok(None);
        }
        if let Some((other, _)) = self.members.iter().find(|(_, it)| it.address == address) {
            let message = format!("node {other} has the address {address}; move that one first");
            return Err(refused("OPERATION_NOT_POSSIBLE", message));
        }
        if self.is_changing() {
            return Err(refused("MEMBERS_CHANGING", self.under_way()));
        }
        Ok(Some(next))
    }

    /// The roster after the present change.
    pub(crate) fn finished(&self) -> Self {
        let mut next = Self { revision: self.revision + 1, ..self.clone() };
        next.removed.extend(self.with(Part::Leaves));
        next.members.retain(|_, it| std::mem::take(&mut it.part) != Part::Leaves);
        next
    }

    fn join(&mut self, node: NodeId, address: &str) -> Result<(), Failure> {
        if self.removed.contains(&node) {
            return Err(number_used(node, "was removed"));
        }
        match self.members.get(&node) {
            Some(it) if it.part == Part::Leaves => return Err(number_used(node, "is leaving")),
            Some(it) if it.address == address => {}
            Some(it) => return Err(number_used(node, &format!("is a member at {}", it.address))),
            None => {
                self.members.insert(node, Member { address: address.into(), part: Part::Joins });
            }
        }
        Ok(())
    }

    fn leave(&mut self, node: NodeId) -> Result<(), Failure> {
        match self.members.get_mut(&node) {
            Some(member) => member.part = Part::Leaves,
            None if self.removed.contains(&node) => {}
            None => return Err(self.no_member(node)),
        }
        Ok(())
    }

    fn under_way(&self) -> String {
        let wait = "wait for that with `quorate cluster wait --caught-up`";
        match (self.with(Part::Joins).next(), self.with(Part::Leaves).next()) {
            (Some(node), _) => format!(
                "node {node} is joining; {wait}, or call it off with `quorate cluster remove {node}`"
            ),
            (None, node) => format!("node {} is leaving; {wait}", node.unwrap_or_default()),
        }
    }

    fn with(&self, part: Part) -> impl Iterator<Item = NodeId> {
        self.members.iter().filter(move |(_, it)| it.part == part).map(|(node, _)| *node)
    }
}

/// The revision of the roster that the members of a group were copied from.
pub fn revision_of(group: &Membership) -> u64 {
    group.nodes().map(|(_, it)| it.revision).max().unwrap_or_default()
}

fn number_used(node: NodeId, why: &str) -> Failure {
    let message = format!("node {node} {why}; give the new node a number that no node has had");
    refused("NODE_ID_USED", message)
}

#[cfg(test)]
mod tests {
    use super::super::layout::Layout;
    use super::*;

    fn roster(nodes: u64) -> Roster {
        let peer = |id| PeerConfig { id, address: format!("n{id}:1") };
        Roster::configured(&Vec::from_iter((1..=nodes).map(peer)))
    }

    fn change(joins: Option<u64>, leaves: Option<u64>) -> Change {
        Change { joins: joins.map(|it| (it, format!("n{it}:1"))), leaves }
    }

    fn code(roster: &Roster, joins: Option<u64>, leaves: Option<u64>) -> String {
        match roster.begin(&change(joins, leaves)) {
            Err(Failure::Rejected { code, .. }) => code,
            other => format!("{other:?}"),
        }
    }

    #[test]
    fn a_change_can_be_repeated_and_no_other_comes_between() {
        let replace = change(Some(4), Some(1));
        let begun = roster(3).begin(&replace).unwrap().unwrap();
        assert_eq!(begun.goal(), BTreeSet::from([2, 3, 4]));
        assert_eq!(begun.begin(&replace), Ok(None));
        assert_eq!(code(&begun, Some(5), None), "MEMBERS_CHANGING");
        assert_eq!(code(&begun, None, Some(2)), "MEMBERS_CHANGING");
        let done = begun.finished();
        assert_eq!((done.voters(), done.revision), (vec![2, 3, 4], 2));
        assert_eq!(done.begin(&replace), Ok(None));
        assert_eq!(code(&done, Some(1), None), "NODE_ID_USED");
        assert_eq!(code(&done, Some(4), Some(2)), "NODE_ID_USED");
        let group = Membership::new(vec![done.goal()], done.peers()).unwrap();
        assert_eq!(Roster::of(None, &group), done);
    }

    #[test]
    fn a_node_stays_if_its_replacement_is_called_off() {
        let begun = roster(1).begin(&change(Some(2), Some(1))).unwrap().unwrap();
        let done = begun.begin(&change(None, Some(2))).unwrap().unwrap().finished();
        assert_eq!((done.voters(), done.removed), (vec![1], BTreeSet::from([2])));
    }

    #[test]
    fn a_cluster_has_one_to_nine_nodes() {
        assert_eq!(code(&roster(1), None, Some(1)), "MAJORITY_AT_RISK");
        assert_eq!(code(&roster(9), Some(10), None), "LIMIT_REACHED");
        assert!(roster(9).begin(&change(Some(10), Some(1))).is_ok());
    }

    #[test]
    fn preferred_leaders_take_turns() {
        let leaders = |offset| Layout::founded(4, 1).preferred_leaders(&roster(3).voters(), offset);
        assert_eq!(leaders(0), [1, 2, 3, 1].map(Some));
        assert_eq!(leaders(1), [2, 3, 1, 2].map(Some));
    }
}
