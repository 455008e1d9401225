//! Finds the variable that a name means for a branch.
//!
//! The order is from the inside outward: variables of the branch itself, of its region visit, of
//! the branch that waits for that region visit, and so on up to the process.

use std::sync::Arc;

use expr::Value;
use serde::{Deserialize, Serialize};

use super::{DECISION, Instance};
use crate::command::Variables;
use crate::key::LocalId;

/// Where variables can be held.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Holder {
    /// A branch: variables of its own.
    Branch(LocalId),
    /// A region visit: a scope's variables.
    Region(LocalId),
}

impl Instance {
    /// Variables of the process scope, with the word of the last decision as `decision`.
    #[must_use]
    pub fn variables(&self) -> Variables {
        let root = self.regions.get(&Self::ROOT_REGION);
        let mut variables = root.map(|root| root.variables.clone()).unwrap_or_default();
        self.add_decision(Self::ROOT_BRANCH, &mut variables);
        variables
    }

    /// Adds the last decision on a branch's way, unless a variable hides it.
    fn add_decision(&self, branch: LocalId, variables: &mut Variables) {
        if let Some(word) = self.word_of(branch)
            && (crate::is_refusal(word) || !variables.contains_key(DECISION))
        {
            variables.insert(DECISION.into(), Value::from(word));
        }
    }

    /// The innermost holder, as seen from inside a branch, that has a variable of this name.
    #[must_use]
    pub fn holder_of(&self, branch: LocalId, name: &str) -> Option<Holder> {
        if self.branches.get(&branch)?.locals.contains_key(name) {
            return Some(Holder::Branch(branch));
        }
        self.holder_around(branch, name)
    }

    /// The innermost holder that has a variable of this name, except the branch itself.
    #[must_use]
    pub fn holder_around(&self, branch: LocalId, name: &str) -> Option<Holder> {
        let mut region = self.branches.get(&branch)?.region;
        loop {
            let scope = self.regions.get(&region)?;
            if scope.variables.contains_key(name) {
                return Some(Holder::Region(region));
            }
            let parent = scope.parent?;
            let branch = self.branches.get(&parent)?;
            if branch.locals.contains_key(name) {
                return Some(Holder::Branch(parent));
            }
            region = branch.region;
        }
    }

    /// The variables of a holder.
    #[must_use]
    pub fn held_by(&self, holder: Holder) -> Option<&Variables> {
        match holder {
            Holder::Branch(branch) => self.branches.get(&branch).map(|branch| &branch.locals),
            Holder::Region(region) => self.regions.get(&region).map(|region| &region.variables),
        }
    }

    /// A variable as a branch sees it.
    #[must_use]
    pub fn variable(&self, branch: LocalId, name: &str) -> Option<&Value> {
        self.held_by(self.holder_of(branch, name)?)?.get(name)
    }

    /// A variable as a scope's own elements see it.
    #[must_use]
    pub fn variable_in(&self, scope: LocalId, name: &str) -> Option<&Value> {
        let region = self.regions.get(&scope)?;
        match region.variables.get(name) {
            Some(value) => Some(value),
            None => self.variable(region.parent?, name),
        }
    }

    /// Names of variables that have changed since a revision, in any scope.
    pub fn changed_since(&self, revision: u64) -> impl Iterator<Item = &Arc<str>> {
        self.changed.iter().filter(move |(_, changed)| **changed > revision).map(|(name, _)| name)
    }

    /// The revision at which a variable of this name last changed, in any scope.
    pub(crate) fn changed_at(&self, name: &str) -> u64 {
        self.changed.get(name).copied().unwrap_or(0)
    }

    /// The latest revision up to this one at which a variable got its present value.
    pub(crate) fn last_change_until(&self, revision: u64) -> u64 {
        self.changed.values().copied().filter(|at| *at <= revision).max().unwrap_or(0)
    }

    /// All variables as a branch sees them: inner ones hide outer ones. A job of which only the answer is
    /// still wanted keeps those of its request.
    #[must_use]
    pub fn variables_seen(&self, branch: LocalId) -> Variables {
        if let Some(request) = self.awaited_by(branch).and_then(|it| self.request_of(it)) {
            return request;
        }
        let mut seen = Variables::new();
        let mut next = self.branches.get(&branch);
        while let Some(around) = next {
            let region = self.regions.get(&around.region);
            let inner = around.locals.iter();
            for (name, value) in inner.chain(region.iter().flat_map(|region| &region.variables)) {
                seen.entry(name.clone()).or_insert_with(|| value.clone());
            }
            next = region.and_then(|region| region.parent).and_then(|it| self.branches.get(&it));
        }
        self.add_decision(branch, &mut seen);
        seen
    }
}
