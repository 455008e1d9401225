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
    /// Each of them, with the branch that has gone on and the place of the join on its path.
    pub(crate) fn early_joins(&self) -> impl Iterator<Item = (LocalId, (LocalId, usize))> {
        let all = self.account.seldom.iter().flat_map(|it| &it.early_joins);
        all.filter_map(|(id, join)| {
            let Place::Merged(into) = self.branches.get(id)?.at else { return None };
            let path = &self.branches.get(&into)?.path;
            let index =
                path.iter().position(|it| it.element == join.element && it.gave > join.at)?;
            Some((*id, (into, index)))
        })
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
