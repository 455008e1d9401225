//! Which visits owe a temporary step.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Account;
use crate::event::{InsertedStep, TaskOrigin};
use crate::instance::{ActivityState, Instance, Measure};
use crate::key::LocalId;

#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Steps {
    /// For a step at a node that had visits when it began to wait, the number of the newest.
    late: BTreeMap<LocalId, u32>,
    /// The parallel runs that a step is about. One of them takes it.
    runs: BTreeMap<LocalId, Vec<LocalId>>,
    /// Those whose last task was refused.
    refused: BTreeSet<LocalId>,
    /// The step of each work item that somebody has decided.
    items: BTreeMap<LocalId, LocalId>,
}

impl Account {
    pub(crate) fn has_step_refused(&self, step: LocalId) -> bool {
        self.seldom.as_ref().is_some_and(|it| it.steps.refused.contains(&step))
    }

    /// The step that a work item was of, once that is decided.
    pub(crate) fn step_of_item(&self, item: LocalId) -> Option<LocalId> {
        self.seldom.as_ref()?.steps.items.get(&item).copied()
    }

    /// The number of visits of its node that a step came too late for.
    pub(crate) fn visits_before(&self, step: LocalId) -> u32 {
        self.seldom.as_ref().and_then(|it| it.steps.late.get(&step).copied()).unwrap_or(0)
    }

    /// False if no temporary step has had a task yet.
    pub(crate) fn may_have_taken_steps(&self) -> bool {
        self.seldom.as_ref().is_some_and(|it| !it.steps.late.is_empty())
    }
}

impl Instance {
    /// True if a step is about the items of other parallel runs than that of a branch.
    pub(crate) fn is_step_of_other_runs(&self, step: LocalId, branch: LocalId) -> bool {
        let runs = self.account.seldom.as_ref().and_then(|it| it.steps.runs.get(&step));
        let is_apart = |run: &LocalId| {
            let region = self.branches.get(run).map(|it| it.region);
            let mut around = self.branches_around(branch);
            around.any(|it| it != *run && Some(self.branch(it).region) == region)
        };
        runs.is_some_and(|it| it.iter().all(is_apart))
    }

    /// A step is about the runs in which its author has work, unless they have passed its node.
    pub(super) fn enter_step(&mut self, step: LocalId, inserted: &InsertedStep) {
        self.enter_waiting(step, inserted.element);
        let is_theirs = |task: LocalId| {
            let mut items = self.task(task).into_iter().flat_map(|it| it.open_items());
            items.any(|(_, it)| {
                it.owner() == Some(&inserted.by) || it.data.candidate_users.contains(&inserted.by)
            })
        };
        let has_passed = |branch: LocalId| {
            let mut way = self.branches_around(branch).flat_map(|it| &self.branch(it).path);
            way.any(|it| it.element == inserted.element)
        };
        let tasks = self.activities.having(Measure::Tasks);
        let own = tasks.filter(|(id, it)| is_theirs(**id) && !has_passed(it.branch));
        let runs = Vec::from_iter(own.filter_map(|(_, it)| self.parallel_run(it.branch)));
        self.bind_step(step, runs);
    }

    pub(super) fn enter_vote_in_step(&mut self, task: LocalId, item: LocalId) {
        if let Some(&TaskOrigin::Inserted { step }) = self.task(task).map(|it| &it.origin) {
            self.account.seldom().steps.items.insert(item, step);
        }
    }

    pub(super) fn enter_word_of_step(&mut self, task: LocalId, word: Option<&str>) {
        if let Some(&TaskOrigin::Inserted { step }) = self.task(task).map(|it| &it.origin) {
            let refused = &mut self.account.seldom().steps.refused;
            match word.is_some_and(crate::is_refusal) {
                true => refused.insert(step),
                false => refused.remove(&step),
            };
        }
    }

    /// The task of a step is about to end. If it comes again, that is for the same run.
    pub(super) fn enter_end_of_step(&mut self, task: LocalId) {
        if let Some(&TaskOrigin::Inserted { step }) = self.task(task).map(|it| &it.origin) {
            let (node, branch) = (self.activities[&task].element, self.activities[&task].branch);
            // Other tokens may have passed the node meanwhile.
            self.enter_waiting(step, node);
            self.bind_step(step, Vec::from_iter(self.parallel_run(branch)));
        }
    }

    /// A step waits for the next token from now on. The visits so far do not owe it.
    pub(in crate::instance) fn enter_waiting(&mut self, step: LocalId, node: ElementIndex) {
        let visits = self.visits_that_stand().into_iter().filter(|(_, it)| it.element == node);
        if let Some(newest) = visits.map(|(_, it)| it.number).max() {
            self.account.seldom().steps.late.insert(step, newest);
        }
    }

    fn bind_step(&mut self, step: LocalId, runs: Vec<LocalId>) {
        if !runs.is_empty() {
            self.account.seldom().steps.runs.insert(step, runs);
        }
    }

    /// The innermost run of a parallel activity that a branch is inside of.
    fn parallel_run(&self, branch: LocalId) -> Option<LocalId> {
        self.branches_around(branch).skip(1).find(|it| {
            let holder = self.region(self.branch(*it).region).activity;
            let open = holder.and_then(|it| self.activity(it)).map(|it| &it.state);
            matches!(open, Some(ActivityState::Loop(it)) if !it.plan.sequential)
        })
    }
}
