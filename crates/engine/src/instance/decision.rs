//! The decisions of people, as the flow uses them.
//!
//! The decision of a branch is that of the last task on its way. It is not stored again but read
//! from the active path. So undone decisions do not count, and parallel branches never see each
//! other's. After a join it is a reject if one of the joined branches was rejected.

use std::cmp::Ordering;
use std::collections::BTreeMap;

use bpmn::ElementIndex;

use super::{Branch, Holder, Instance, Place, Visit};
use crate::data::evaluate::DECISIONS;
use crate::event::{Automatic, Done};
use crate::key::LocalId;
use crate::{APPROVE, REJECT};

/// The name under which expressions read the decision.
pub(crate) const DECISION: &str = "decision";

/// The decision of one task, or of several parallel ones.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Said<'a> {
    /// The task. If there are several, the one that decided for all.
    pub(crate) element: ElementIndex,
    done: &'a Done,
    /// True if a line on the way since then has read it.
    is_read: bool,
}

/// The state of a search through a region visit: its branches, and the visits of one branch, newest
/// first.
struct Look<'a> {
    branches: std::vec::IntoIter<&'a Branch>,
    visits: std::iter::Rev<std::slice::Iter<'a, Visit>>,
    /// True if a line after this place of the branch, or in any branch, has read the decision.
    is_read: bool,
    is_read_anywhere: bool,
    found: Option<Said<'a>>,
}

impl<'a> Look<'a> {
    fn into(state: &'a Instance, region: LocalId) -> Self {
        let branches = state.joined(region).collect::<Vec<_>>().into_iter();
        let visits = [].iter().rev();
        Self { branches, visits, is_read: false, is_read_anywhere: false, found: None }
    }

    fn note(&mut self, is_read: bool) {
        self.is_read |= is_read;
        self.is_read_anywhere |= is_read;
    }

    /// Takes a decision of the present branch. Earlier visits of the branch no longer count.
    fn take(&mut self, said: Said<'a>) {
        let said = Said { is_read: said.is_read || self.is_read, ..said };
        self.found = Some(self.found.map_or(said, |before| before.and(said)));
        self.visits = [].iter().rev();
    }
}

impl Instance {
    /// The decision that a branch goes on with. None if no task was decided on its way. If a task
    /// was completed without a word, that is an approval.
    pub(crate) fn decision_of(&self, branch: LocalId) -> Option<&str> {
        self.said_on_the_way(branch).map(|said| said.word().unwrap_or(APPROVE))
    }

    /// The word that the person gave with that decision, if any.
    pub(crate) fn word_of(&self, branch: LocalId) -> Option<&str> {
        self.said_on_the_way(branch)?.word()
    }

    /// The refusal that a branch goes on with, if no line has read it.
    pub(crate) fn unread_refusal(&self, branch: LocalId) -> Option<Said<'_>> {
        self.said_on_the_way(branch).filter(|said| said.is_reject() && !said.is_read)
    }

    /// The decision that the flow goes on with after a visit, if there was one.
    pub(crate) fn decision_at<'a>(&'a self, visit: &'a Visit) -> Option<&'a str> {
        self.said_at(visit).0.map(|said| said.word().unwrap_or(APPROVE))
    }

    fn said_on_the_way(&self, branch: LocalId) -> Option<Said<'_>> {
        let (mut at, mut is_read) = (branch, false);
        let mut end = self.branches.get(&at)?.path.len();
        loop {
            let own = self.branches.get(&at)?;
            for visit in own.path[..end].iter().rev() {
                let (said, was_read) = self.said_at(visit);
                if let Some(said) = said {
                    return Some(Said { is_read: is_read || said.is_read, ..said });
                }
                is_read |= was_read;
            }
            // The branch around the region visit may have gone on since that opened.
            end = self.passed_before(own.region);
            at = self.regions.get(&own.region)?.parent?;
        }
    }

    /// The decision at a visit, from its own task or from those inside it, and whether a line
    /// inside it read the decision before. Forks in a loop may be nested as deep as the loop is
    /// long, so there is no recursion.
    fn said_at<'a>(&'a self, visit: &'a Visit) -> (Option<Said<'a>>, bool) {
        let own = said(visit);
        let Some(region) = visit.region.filter(|_| own.is_none()) else {
            return (own, reads_decision(visit));
        };
        let mut todo = vec![Look::into(self, region)];
        loop {
            let look = todo.last_mut().expect("the last one returns");
            if let Some(visit) = look.visits.next() {
                match (said(visit), visit.region) {
                    (Some(said), _) => look.take(said),
                    (None, Some(region)) => todo.push(Look::into(self, region)),
                    (None, None) => look.note(reads_decision(visit)),
                }
            } else if let Some(branch) = look.branches.next() {
                look.visits = branch.path.iter().rev();
                look.is_read = false;
            } else {
                let Look { found, is_read_anywhere, .. } = todo.pop().expect("it was there");
                match (todo.last_mut(), found) {
                    (None, _) => return (found, is_read_anywhere),
                    (Some(around), Some(said)) => around.take(said),
                    (Some(around), None) => around.note(is_read_anywhere),
                }
            }
        }
    }

    /// The branches of a region visit that were joined after it. If they all ended separately, all
    /// of them.
    fn joined(&self, region: LocalId) -> impl Iterator<Item = &Branch> {
        let branches = self.regions.get(&region).into_iter().flat_map(|it| &it.branches);
        let branches: Vec<&Branch> =
            branches.filter_map(|id| self.branches.get(id)).map(AsRef::as_ref).collect();
        let has_joined = |branch: &&Branch| matches!(branch.at, Place::Merged(_));
        let any = branches.iter().any(has_joined);
        branches.into_iter().filter(move |branch| !any || has_joined(branch))
    }

    /// The newest decision of each decided node that was not undone. For a repeated task it is a
    /// reject if one run was rejected.
    pub(crate) fn decisions_by_node(&self) -> BTreeMap<ElementIndex, &str> {
        let mut newest: BTreeMap<ElementIndex, (u32, &str)> = BTreeMap::new();
        for (region, visit) in self.visits_that_stand() {
            // The visit around the runs has their result.
            if self.has_runs_of(region, visit.element) {
                continue;
            }
            let runs = visit.region.filter(|inner| self.has_runs_of(*inner, visit.element));
            let said = runs.map_or_else(|| said(visit), |_| self.said_at(visit).0);
            let Some(said) = said else { continue };
            let entry = newest.entry(visit.element).or_insert((0, APPROVE));
            if visit.number >= entry.0 {
                *entry = (visit.number, said.word().unwrap_or(APPROVE));
            }
        }
        newest.into_iter().map(|(element, (_, word))| (element, word)).collect()
    }

    /// True for the region visit with the runs of a repeated element.
    fn has_runs_of(&self, region: LocalId, element: ElementIndex) -> bool {
        let region = self.region(region);
        region.activity.is_some() && region.element == Some(element)
    }

    /// Every visit that was not undone, with its region visit.
    pub(crate) fn visits_that_stand(&self) -> Vec<(LocalId, &Visit)> {
        self.visits_of(self.branches_that_stand())
    }

    /// The visits that were not undone, as places on the paths of branches, in the order of the
    /// flow. Visits inside an activity come before its end; visits in a fork come after the fork.
    pub(crate) fn way(&self) -> Vec<(LocalId, usize)> {
        let aside = self.kept.keys().copied().filter(|region| self.is_aside(*region));
        let (mut found, mut todo) = (Vec::new(), Vec::new());
        let open = |region: LocalId, todo: &mut Vec<(LocalId, usize, bool)>| {
            for branch in self.region(region).branches.iter().rev() {
                let visits = 0..self.branch(*branch).path.len();
                todo.extend(visits.rev().map(|index| (*branch, index, false)));
            }
        };
        aside.chain([Self::ROOT_REGION]).for_each(|region| open(region, &mut todo));
        while let Some((branch, index, is_through)) = todo.pop() {
            let inner = self.branch(branch).path[index].region;
            let inner = inner.filter(|region| !is_through && !self.is_aside(*region));
            match inner {
                Some(region) if self.region(region).activity.is_some() => {
                    todo.push((branch, index, true));
                    open(region, &mut todo);
                }
                Some(region) => {
                    found.push((branch, index));
                    open(region, &mut todo);
                }
                None => found.push((branch, index)),
            }
        }
        found
    }

    /// The visits in region visits and everything that opened inside them, each with its region
    /// visit.
    pub(crate) fn visits_in(&self, regions: Vec<LocalId>) -> Vec<(LocalId, &Visit)> {
        self.visits_of(self.branches_in(regions))
    }

    /// Every branch whose visits were not undone.
    pub(crate) fn branches_that_stand(&self) -> Vec<LocalId> {
        let aside = self.kept.keys().copied().filter(|region| self.is_aside(*region));
        self.branches_in(aside.chain([Self::ROOT_REGION]).collect())
    }

    /// The branches of region visits and of everything that opened inside them, except regions that
    /// are set aside.
    fn branches_in(&self, mut todo: Vec<LocalId>) -> Vec<LocalId> {
        let mut found = Vec::new();
        while let Some(region) = todo.pop() {
            for branch in &self.region(region).branches {
                let inner = self.branch(*branch).path.iter().filter_map(|visit| visit.region);
                todo.extend(inner.filter(|region| !self.is_aside(*region)));
                found.push(*branch);
            }
        }
        found
    }

    fn visits_of(&self, branches: Vec<LocalId>) -> Vec<(LocalId, &Visit)> {
        let branches = branches.into_iter().map(|id| self.branch(id));
        branches.flat_map(|it| it.path.iter().map(|visit| (it.region, visit))).collect()
    }

    /// A person gave a new decision. So a variable with that name no longer hides it.
    pub(super) fn forget_variable_decision(&mut self, branch: LocalId) {
        match self.holder_of(branch, DECISION) {
            Some(Holder::Branch(branch)) => {
                self.branch_mut(branch).locals.remove(DECISION);
            }
            Some(Holder::Region(region)) => {
                self.region_mut(region).variables.remove(DECISION);
            }
            None => {}
        }
    }
}

impl<'a> Said<'a> {
    fn word(self) -> Option<&'a str> {
        self.done.decision.as_deref()
    }

    fn is_reject(&self) -> bool {
        self.word() == Some(REJECT)
    }

    /// The person who decided last.
    pub(crate) fn by(self) -> Option<&'a str> {
        self.done.handlers.last().map(String::as_str)
    }

    /// Combines the decisions of parallel tasks. A reject wins, and first one that no line has
    /// read. Otherwise the newest wins.
    fn and(self, other: Self) -> Self {
        let rank = |said: &Self| (said.is_reject(), said.is_reject() && !said.is_read);
        match rank(&self).cmp(&rank(&other)) {
            Ordering::Greater => self,
            Ordering::Less => other,
            Ordering::Equal if other.done.at >= self.done.at => other,
            Ordering::Equal => self,
        }
    }
}

/// The result of a visit's task. None if the node was skipped without a decision.
fn said(visit: &Visit) -> Option<Said<'_>> {
    let done = visit.done.as_deref()?;
    let is_skipped = done.automatic == Some(Automatic::Skipped);
    let counts = !is_skipped || done.decision.is_some();
    counts.then_some(Said { element: visit.element, done, is_read: reads_decision(visit) })
}

/// True if the lines after an element read a decision.
fn reads_decision(visit: &Visit) -> bool {
    let names = [DECISION, DECISIONS];
    let inputs = visit.decision.as_ref().map(|decision| &decision.inputs);
    inputs.is_some_and(|inputs| names.iter().any(|name| inputs.contains_key(*name)))
}
