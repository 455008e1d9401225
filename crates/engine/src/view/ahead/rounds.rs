//! Says of each step when it comes, and because of which lines.

use std::collections::BTreeMap;

use bpmn::FlowIndex;

use super::{Walk, Way, WayKind, WayReason, WayStep};
use crate::event::TokenEvent;
use crate::key::LocalId;

/// What the walk knows of a step beside what it tells.
#[derive(Debug, Clone, Copy)]
pub(super) struct Mark {
    /// The activity that waits there, if one does.
    pub(super) activity: Option<LocalId>,
    /// How often everything that was open had to be done before.
    pub(super) wave: u32,
}

/// The lines with a condition that each branch has taken since its last step.
#[derive(Clone, Default)]
pub(super) struct Reasons {
    lines: BTreeMap<LocalId, Vec<FlowIndex>>,
    /// The branch that waits for each region visit.
    parents: BTreeMap<LocalId, LocalId>,
}

impl Reasons {
    fn inherit(&mut self, region: LocalId, branch: LocalId) {
        let lines = self.parents.get(&region).and_then(|parent| self.lines.get(parent));
        self.lines.insert(branch, lines.cloned().unwrap_or_default());
    }
}

impl Walk<'_> {
    /// Follows the lines with a condition through forks and joins.
    pub(super) fn note_reason(&mut self, event: &TokenEvent) {
        let reasons = &mut self.reasons;
        match event {
            TokenEvent::FlowTaken(it)
                if self.model.definition().flow(it.flow).condition.is_some() =>
            {
                reasons.lines.entry(it.branch).or_default().push(it.flow);
            }
            TokenEvent::RegionOpened(it) => {
                reasons.parents.insert(it.region, it.parent);
                it.branches.iter().for_each(|branch| reasons.inherit(it.region, *branch));
            }
            TokenEvent::BranchOpened(it) => reasons.inherit(it.region, it.branch),
            TokenEvent::Joined(it) => {
                let all = it.branches.iter().filter_map(|branch| reasons.lines.remove(branch));
                let lines = all.flatten().collect();
                reasons.lines.insert(it.survivor, lines);
            }
            TokenEvent::RegionClosed(it) => {
                reasons.parents.get(&it.region).and_then(|parent| reasons.lines.remove(parent));
            }
            _ => {}
        }
    }

    /// The reasons for the step that a branch has reached. Each line is told once.
    pub(super) fn take_reasons(&mut self, branch: LocalId) -> Vec<WayReason> {
        let mut because = Vec::new();
        for flow in self.reasons.lines.remove(&branch).unwrap_or_default() {
            let flow = self.model.definition().flow(flow);
            let condition = flow.condition.as_ref().map(|it| it.source.clone()).unwrap_or_default();
            let reason = WayReason { line: flow.id.clone(), name: flow.name.clone(), condition };
            if !because.contains(&reason) {
                because.push(reason);
            }
        }
        because
    }

    /// Begins a new wave if this activity has opened in the present one. The oldest activity is always
    /// done first, so all that were open together have been done by then.
    pub(super) fn reach(&mut self, activity: LocalId) {
        if activity >= self.wave_from {
            (self.wave, self.wave_from) = (self.wave + 1, self.state.next_id());
        }
    }

    /// Drops the steps that are over. Of an open task, it keeps who still has to decide.
    pub(super) fn forget_closed(&mut self) {
        let all =
            std::mem::take(&mut self.way.steps).into_iter().zip(std::mem::take(&mut self.marks));
        for (step, mark) in all {
            if let Some(open) = mark.activity.filter(|id| self.state.activity(*id).is_some()) {
                let step = self.with_people(WayStep { doubt: None, ..step }, open);
                self.way.steps.push(step);
                self.marks.push(mark);
            }
        }
    }

    /// Numbers the rounds. In each wave, the nodes that are passed come first, each in a round of its own.
    pub(super) fn finish(mut self) -> Way {
        let is_passed = |step: &WayStep| step.kind == WayKind::Passed || step.passed_by.is_some();
        let steps = self.way.steps.iter().zip(&self.marks).enumerate();
        let times = steps
            .map(|(at, (step, mark))| (mark.wave, if is_passed(step) { at } else { usize::MAX }));
        let times: Vec<_> = times.collect();
        let mut rounds = times.clone();
        rounds.sort_unstable();
        rounds.dedup();
        for (step, time) in self.way.steps.iter_mut().zip(times) {
            step.round = rounds.partition_point(|it| *it <= time) as u32;
        }
        self.way
    }
}
