//! Finds the tokens that belong together at a join.
//!
//! Every way to a join passes some elements, such as the start of its scope, and often a fork.
//! Tokens that came through the same newest visit of such an element are on the same passing. A
//! join waits for the tokens of one passing and merges them. It never mixes tokens of two passings.
//!
//! If a token went back out of a fork, the branches that stayed are ahead of it, on a passing that
//! it has not reached yet. So no join makes the token wait for them. They wait until it has passed
//! the fork again.

use std::collections::BTreeMap;

use bpmn::{Definition, ElementIndex};

use crate::back::Spot;
use crate::flow::reach;
use crate::instance::Instance;
use crate::key::LocalId;

/// The passing that a token is on, on its way to a join.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Passing {
    /// Before the first element that every way to the join passes, or if there is no such element.
    First,
    /// After the newest visit of such an element. The number is that of the visit.
    Behind(ElementIndex, u32),
    /// In a region visit that is set aside until its fork is passed again.
    Ahead(LocalId),
}

/// Finds passings for one join.
pub(crate) struct Passings<'a> {
    definition: &'a Definition,
    join: ElementIndex,
    /// The scope of the join.
    scope: LocalId,
    /// For each element that was checked, whether every way to the join passes it.
    known: BTreeMap<ElementIndex, bool>,
}

impl<'a> Passings<'a> {
    pub(crate) fn to(definition: &'a Definition, join: ElementIndex, scope: LocalId) -> Self {
        Self { definition, join, scope, known: BTreeMap::new() }
    }

    /// The passing of a branch of the scope. A branch that an event of an activity started is on
    /// the passing of that activity.
    pub(crate) fn of(&mut self, state: &Instance, branch: LocalId) -> Passing {
        self.find(state, branch, usize::MAX).0
    }

    /// The passing that a branch was on before one of its visits.
    pub(crate) fn before(&mut self, state: &Instance, visit: Spot) -> Passing {
        self.find(state, visit.branch, visit.index).0
    }

    /// The outermost region visit around a branch from which tokens of its passing can come.
    pub(crate) fn widest_fork(&mut self, state: &Instance, branch: LocalId) -> LocalId {
        self.find(state, branch, usize::MAX).1
    }

    /// True if the passing of a branch began on its own way. Then no branch beside it is on the same
    /// passing, except what an event began.
    pub(crate) fn began_in(&mut self, state: &Instance, branch: LocalId) -> bool {
        state.branch(branch).path.iter().any(|visit| self.leads_through(visit.element))
    }

    /// The passing of a branch, as far as the first visits of its path tell, and its widest fork.
    fn find(&mut self, state: &Instance, branch: LocalId, visits: usize) -> (Passing, LocalId) {
        let (mut at, mut end) = (branch, visits.min(state.branch(branch).path.len()));
        let mut fork = state.branch(branch).region;
        loop {
            let own = state.branch(at);
            for visit in own.path[..end].iter().rev() {
                if self.leads_through(visit.element) {
                    return (Passing::Behind(visit.element, visit.number), fork);
                }
            }
            let host = own.beside.and_then(|host| state.visit_beside(own.region, host));
            (at, end) = match host {
                Some((branch, index)) => (branch, index + 1),
                None if own.region == self.scope => return (Passing::First, fork),
                None if state.is_aside(own.region) => {
                    return (Passing::Ahead(own.region), own.region);
                }
                None => {
                    let Some(parent) = state.region(own.region).parent else {
                        return (Passing::First, fork);
                    };
                    fork = own.region;
                    // A token inside a fork has passed the fork.
                    let passed = state.passed_before(own.region) + 1;
                    (parent, passed.min(state.branch(parent).path.len()))
                }
            };
        }
    }

    fn leads_through(&mut self, element: ElementIndex) -> bool {
        let (definition, join) = (self.definition, self.join);
        let look = || reach::leads_through(definition, element, join);
        *self.known.entry(element).or_insert_with(look)
    }
}
