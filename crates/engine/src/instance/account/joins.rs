//! Branches that have joined while their fork went on, or that an event had started. No visit of the branch that goes
//! on leads to them, so the account keeps where they came in.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use crate::event::BranchesJoined;
use crate::instance::{Instance, Place};
use crate::key::LocalId;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct EarlyJoin {
    pub(super) element: ElementIndex,
    at: u64,
}

impl Instance {
    /// Those that have become one with a branch at one of its visits.
    pub(in crate::instance) fn joined_early(&self, branch: LocalId, index: usize) -> Vec<LocalId> {
        let path = &self.branch(branch).path;
        let is_here = |(id, join): &(&LocalId, &EarlyJoin)| {
            let is_join =
                |it: &crate::instance::Visit| it.element == join.element && it.gave > join.at;
            is_join(&path[index])
                && !path[..index].iter().rev().take_while(|it| it.gave > join.at).any(is_join)
                && self.branches.get(id).is_some_and(|it| it.at == Place::Merged(branch))
        };
        let all = self.account.seldom.iter().flat_map(|it| &it.early_joins);
        all.filter(is_here).map(|it| *it.0).collect()
    }

    pub(in crate::instance) fn has_joined_early(&self, branch: LocalId) -> bool {
        self.account.seldom.as_ref().is_some_and(|it| it.early_joins.contains_key(&branch))
    }

    pub(super) fn enter_join(&mut self, joined: &BranchesJoined) {
        for &branch in joined.branches.iter().filter(|it| **it != joined.survivor) {
            let region = self.branch(branch).region;
            if !joined.closed.contains(&region)
                && self.region(region).parent != Some(joined.survivor)
            {
                let join = EarlyJoin { element: joined.element, at: self.revision };
                self.account.seldom().early_joins.insert(branch, join);
            } else if self.has_joined_early(branch) {
                self.account.seldom().early_joins.remove(&branch);
            }
        }
    }
}
