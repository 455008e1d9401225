//! The decisions of people, as the flow uses them.
//!
//! The decision of a branch is that of the last task on its way. It is not stored again but read
//! from the active path. So undone decisions do not count, and parallel branches never see each
//! other's. After a join it is a reject if one of the joined branches was rejected.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::ElementIndex;

use super::{ActivityState, Branch, Holder, Instance, Place, Visit};

use crate::event::{Automatic, Done, LoopPlan};
use crate::key::LocalId;
use crate::{APPROVE, is_refusal, is_yes};

/// The name under which expressions read the decision.
pub(crate) const DECISION: &str = "decision";

/// Variables by which a file can read how a called process ended: code and class of its outcome.
pub(crate) const OUTCOME_VARIABLES: [&str; 2] = ["calledOutcome", "calledOutcomeClass"];

/// The state of a search through a region visit: its branches, and the visits of one branch, newest
/// first.
struct Look<'a> {
    branches: std::vec::IntoIter<&'a Branch>,
    visits: std::iter::Rev<std::slice::Iter<'a, Visit>>,
    found: Vec<&'a Done>,
}

impl<'a> Look<'a> {
    fn into(state: &'a Instance, region: LocalId) -> Self {
        let branches = Vec::from_iter(state.joined(region).map(|it| state.branch(it))).into_iter();
        Self { branches, visits: [].iter().rev(), found: Vec::new() }
    }

    /// Takes decisions of the present branch. Earlier visits of the branch no longer count.
    fn take(&mut self, said: impl IntoIterator<Item = &'a Done>) {
        self.found.extend(said);
        self.visits = [].iter().rev();
    }
}

impl Instance {
    /// The decision that a branch goes on with. None if no task was decided on its way. If a task
    /// was completed without a word, that is an approval.
    pub(crate) fn decision_of(&self, branch: LocalId) -> Option<&str> {
        self.decision_after(branch, usize::MAX)
    }

    /// The same after this number of its visits.
    pub(crate) fn decision_after(&self, branch: LocalId, visits: usize) -> Option<&str> {
        combined(self.said_before(branch, visits)).map(word)
    }

    /// The word that the person gave with that decision, if any.
    pub(crate) fn word_of(&self, branch: LocalId) -> Option<&str> {
        combined(self.said_on_the_way(branch))?.decision.as_deref()
    }

    /// The revisions of the results that make the decision of a branch, after this number of its visits.
    pub(crate) fn results_before(&self, branch: LocalId, visits: usize) -> BTreeSet<u64> {
        self.said_before(branch, visits).iter().map(|done| done.revision).collect()
    }

    /// The variable that hides the decision of a branch, if there is one. Nothing hides a refusal.
    pub(crate) fn variable_decision(&self, branch: LocalId) -> Option<&expr::Value> {
        self.variable(branch, DECISION)
            .filter(|_| !self.decision_of(branch).is_some_and(is_refusal))
    }

    /// The decision that the flow goes on with after a visit, if there was one.
    pub(crate) fn decision_at<'a>(&'a self, visit: &'a Visit) -> Option<&'a str> {
        combined(self.said_at(visit)).map(word)
    }

    /// True if the token has split at a visit.
    pub(crate) fn forks_at(&self, visit: &Visit) -> bool {
        visit.region.is_some_and(|it| self.region(it).activity.is_none())
    }

    fn said_on_the_way(&self, branch: LocalId) -> Vec<&Done> {
        self.said_before(branch, usize::MAX)
    }

    fn said_before(&self, mut branch: LocalId, mut end: usize) -> Vec<&Done> {
        while let Some(own) = self.branches.get(&branch) {
            let said = self.said_on_path(branch, end);
            if !said.is_empty() {
                return said;
            }
            // The branch around the region visit may have gone on since that opened.
            end = self.passed_before(own.region);
            let Some(parent) = self.region(own.region).parent else { break };
            branch = parent;
        }
        Vec::new()
    }

    /// The last decisions of a branch itself, and of those that have joined it since.
    fn said_on_path(&self, branch: LocalId, end: usize) -> Vec<&Done> {
        let (mut found, mut todo, mut next) = (Vec::new(), Vec::new(), Some((branch, end)));
        while let Some((own, end)) = next {
            let mut visits = self.branch(own).path.iter().enumerate().take(end).rev();
            let last = visits.find_map(|(index, it)| {
                Some((index, self.said_at(it))).filter(|it| !it.1.is_empty())
            });
            let since = last.as_ref().map_or(0, |it| it.0);
            let joined =
                self.early_joins().filter(|it| it.1.0 == own && (since..end).contains(&it.1.1));
            todo.extend(joined.map(|it| (it.0, usize::MAX)));
            let region = self.branch(own).region;
            match last {
                Some((_, said)) if found.is_empty() => found = said,
                Some((_, said)) => found.extend(said),
                // One that has come from an inner fork brings what was decided before that.
                None if self.branches_around(branch).all(|it| self.branch(it).region != region) => {
                    todo.extend(
                        self.region(region).parent.map(|it| (it, self.passed_before(region))),
                    );
                }
                None => {}
            }
            next = todo.pop();
        }
        found
    }

    /// The decisions at a visit, from its own task or from the last tasks inside it.
    ///
    /// Forks in a loop may be nested as deep as the loop is long, so there is no recursion.
    fn said_at<'a>(&'a self, visit: &'a Visit) -> Vec<&'a Done> {
        let own = said(visit);
        let Some(region) = visit.region.filter(|_| own.is_none()) else {
            return Vec::from_iter(own);
        };
        let mut todo = vec![Look::into(self, region)];
        loop {
            let look = todo.last_mut().expect("the last one returns");
            if let Some(visit) = look.visits.next() {
                match (said(visit), visit.region) {
                    (Some(said), _) => look.take([said]),
                    (None, Some(region)) => todo.push(Look::into(self, region)),
                    (None, None) => {}
                }
            } else if let Some(branch) = look.branches.next() {
                look.visits = branch.path.iter().rev();
            } else {
                let found = todo.pop().expect("it was there").found;
                match todo.last_mut() {
                    None => return found,
                    Some(_) if found.is_empty() => {}
                    Some(around) => around.take(found),
                }
            }
        }
    }

    /// The branches of a region visit that were joined after it. If they all ended separately, all
    /// of them.
    pub(crate) fn joined(&self, region: LocalId) -> impl Iterator<Item = LocalId> {
        let ids = self.regions.get(&region).into_iter().flat_map(|it| &it.branches);
        let branches = ids.filter_map(|id| Some((*id, self.branches.get(id)?.as_ref())));
        let has_joined = |branch: &Branch| matches!(branch.at, Place::Merged(_));
        let any = branches.clone().any(|it| has_joined(it.1) && !self.has_joined_early(it.0));
        let counting =
            branches.filter(move |it| (!any || has_joined(it.1)) && !self.is_overtaken(it.0));
        counting.map(|it| it.0)
    }

    /// True for a branch that has joined early, if somebody has decided behind that join.
    fn is_overtaken(&self, mut branch: LocalId) -> bool {
        while let Some((_, (into, index))) = self.early_joins().find(|it| it.0 == branch) {
            let later = &self.branch(into).path[index..];
            if later.iter().any(|it| !self.said_at(it).is_empty()) {
                return true;
            }
            branch = into;
        }
        false
    }

    /// The newest decision of each decided node that was not undone. For a repeated task it is a
    /// reject if one run was rejected. A branch in a run sees nothing of the runs for other items, and its own
    /// round of a loop first.
    pub(crate) fn decisions_by_node(&self, from: Option<LocalId>) -> BTreeMap<ElementIndex, &str> {
        let mut newest: BTreeMap<ElementIndex, ((bool, u32), &str)> = BTreeMap::new();
        for id in self.branches_that_stand() {
            let is_own = from.is_none_or(|from| !self.is_of_another_run(id, from));
            if !is_own && from.is_some_and(|from| self.is_of_another_item(id, from)) {
                continue;
            }
            let branch = self.branch(id);
            // The visit around the runs has their result.
            for visit in
                branch.path.iter().filter(|it| !self.has_runs_of(branch.region, it.element))
            {
                let runs = visit.region.filter(|inner| self.has_runs_of(*inner, visit.element));
                let said = runs.map_or_else(|| said(visit), |_| combined(self.said_at(visit)));
                let Some(said) = said else { continue };
                let entry = newest.entry(visit.element).or_insert(((false, 0), APPROVE));
                if (is_own, visit.number) >= entry.0 {
                    *entry = ((is_own, visit.number), word(said));
                }
            }
        }
        newest.into_iter().map(|(element, (_, word))| (element, word)).collect()
    }

    /// A branch, and those that wait for it from the inside outward.
    pub(crate) fn branches_around(&self, branch: LocalId) -> impl Iterator<Item = LocalId> {
        std::iter::successors(Some(branch), |it| self.region(self.branch(*it).region).parent)
    }

    /// True if two branches are in different runs of one open repeated activity.
    pub(crate) fn is_of_another_run(&self, other: LocalId, branch: LocalId) -> bool {
        self.are_apart(other, branch, |_| true)
    }

    /// The same, unless they are only in different rounds of a loop that a condition ends.
    pub(crate) fn is_of_another_item(&self, other: LocalId, branch: LocalId) -> bool {
        self.are_apart(other, branch, |it| it.total.is_some())
    }

    fn are_apart(&self, other: LocalId, branch: LocalId, counts: fn(&LoopPlan) -> bool) -> bool {
        let is_run = |it: &LocalId| {
            let holder =
                self.region(self.branch(*it).region).activity.and_then(|it| self.activity(it));
            holder
                .is_some_and(|it| matches!(&it.state, ActivityState::Loop(it) if counts(&it.plan)))
        };
        self.branches_around(branch).filter(is_run).any(|run| {
            let mut others = self.branches_around(other);
            others.any(|it| it != run && self.branch(it).region == self.branch(run).region)
        })
    }

    /// True for the region visit with the runs of a repeated element.
    pub(crate) fn has_runs_of(&self, region: LocalId, element: ElementIndex) -> bool {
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
        let left = self.passages().into_iter().filter(|it| it.2);
        left.map(|(branch, index, _)| (branch, index)).collect()
    }

    /// The same with each visit twice: with false where it is entered, and with true where it is left.
    pub(crate) fn passages(&self) -> Vec<(LocalId, usize, bool)> {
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
            found.extend((!is_through).then_some((branch, index, false)));
            match inner {
                Some(region) if self.region(region).activity.is_some() => {
                    todo.push((branch, index, true));
                    open(region, &mut todo);
                }
                Some(region) => {
                    found.push((branch, index, true));
                    open(region, &mut todo);
                }
                None => found.push((branch, index, true)),
            }
        }
        found
    }

    /// The visits in region visits and everything that opened inside them, each with its region
    /// visit.
    pub(crate) fn visits_in(&self, regions: Vec<LocalId>) -> Vec<(LocalId, &Visit)> {
        self.visits_of(self.branches_in(regions))
    }

    /// Every branch whose visits were not undone. There is none before the start.
    pub(crate) fn branches_that_stand(&self) -> Vec<LocalId> {
        let aside = self.kept.keys().copied().filter(|region| self.is_aside(*region));
        let root = self.regions.contains_key(&Self::ROOT_REGION).then_some(Self::ROOT_REGION);
        self.branches_in(aside.chain(root).collect())
    }

    /// The branches of region visits and of everything that opened inside them, except regions that
    /// are set aside.
    pub(crate) fn branches_in(&self, mut todo: Vec<LocalId>) -> Vec<LocalId> {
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

fn word(done: &Done) -> &str {
    done.decision.as_deref().unwrap_or(APPROVE)
}

/// Combines the decisions of parallel tasks. A refusal wins, and first `reject`. Then comes a word that is
/// no plain yes, because a line may wait for it. Otherwise the newest wins.
fn combined(said: Vec<&Done>) -> Option<&Done> {
    if said.len() < 2 {
        return said.first().copied();
    }
    said.into_iter().max_by_key(|it| {
        (word(it) == crate::REJECT, is_refusal(word(it)), !is_yes(word(it)), it.at)
    })
}

/// The result of a visit's task. None if the node was skipped without a decision.
fn said(visit: &Visit) -> Option<&Done> {
    let done = visit.done.as_deref()?;
    (done.automatic != Some(Automatic::Skipped) || done.decision.is_some()).then_some(done)
}
