//! Applies facts about tokens that move without a sequence flow.

use bpmn::FlowIndex;

use crate::event::{
    BackEvent, BackKind, Cause, Conclusion, DecisionsUndone, InsertedStep, RegionReopened,
    UndoneBy, WentBack,
};
use crate::instance::{ActivityState, Instance, Kept, Place, Visit};
use crate::key::LocalId;

impl Instance {
    pub(super) fn apply_back(&mut self, event: &BackEvent) {
        match event {
            BackEvent::WentBack(went) => self.go_back(went),
            BackEvent::PathCut(cut) => self.cut_path(cut.branch, cut.kept),
            BackEvent::Readmitted(again) => {
                self.branch_mut(again.branch).readmission = Some(again.readmission.clone());
            }
            BackEvent::BranchExcused(excused) => self.region_mut(excused.region).excused += 1,
            BackEvent::SetAside(aside) => self.set_aside(aside.branch, &aside.lines),
            BackEvent::PassedAgain(again) => self.pass_again(again.region, &again.lines),
            BackEvent::RegionReopened(reopened) => self.reopen_region(reopened),
            BackEvent::StraightBackPlanned(planned) => {
                self.visit_mut(planned.branch).straight_back = Some(planned.plan.clone());
            }
            BackEvent::WentStraightBack(went) => self.went_straight_back(went.branch),
            BackEvent::DecisionsUndone(told) => self.undo_decisions(told),
            // Only the account keeps these.
            BackEvent::DebtsWaived(_) | BackEvent::StraightBackMissed(_) => {}
        }
    }

    fn go_back(&mut self, went: &WentBack) {
        self.generation = went.generation;
        let cause = match went.kind {
            BackKind::ToCaller => Cause::Return,
            BackKind::ByCaller => Cause::Caller,
            _ => return,
        };
        let (operator, reason) = (Some(went.operator.clone()), went.reason.clone());
        self.ending = Some(Conclusion { cause, operator, reason });
    }

    fn set_aside(&mut self, branch: LocalId, lines: &[(FlowIndex, LocalId)]) {
        self.end(branch, Place::Away);
        let region = self.branch(branch).region;
        let lines = lines.iter().copied().collect();
        // A branch that goes back later does not send the token further back.
        let aside = self.kept.get(&region).and_then(|kept| kept.aside).or(Some(u32::MAX));
        self.kept.insert(region, Kept { lines, stayed: Vec::new(), aside });
    }

    /// A fork was passed again. Its branches for these flows go on, come back or open.
    fn pass_again(&mut self, region: LocalId, lines: &[(FlowIndex, LocalId)]) {
        let is_here = |branch: &LocalId| self.branch(*branch).at != Place::Away;
        let stayed = self.region(region).branches.iter().copied().filter(is_here).collect();
        for (_, branch) in lines {
            match self.branches.get(branch).map(|branch| branch.at) {
                None => self.open_branch(region, *branch),
                Some(Place::Away) => self.branch_mut(*branch).at = Place::Moving,
                Some(_) => {}
            }
        }
        let lines = lines.iter().copied().collect();
        self.kept.insert(region, Kept { lines, stayed, aside: None });
        let parent = self.region(region).parent.expect("a fork has a branch around it");
        self.visit_mut(parent).region = Some(region);
        self.branch_mut(parent).at = Place::Forked(region);
    }

    /// A region visit goes on again. Its activity no longer counts as completed, so it can't be
    /// undone.
    fn reopen_region(&mut self, reopened: &RegionReopened) {
        let region = self.region_mut(reopened.region);
        region.open = true;
        region.activity = Some(reopened.activity);
        region.branches.truncate(reopened.branches as usize);
        self.holds_region(reopened.activity, reopened.region);
        let activity = self.activity_mut(reopened.activity);
        if let ActivityState::Loop(state) = &mut activity.state {
            state.done = reopened.done;
            state.outputs = reopened.outputs.clone().into();
        }
        let branch = activity.branch;
        let visit = self.visit_mut(branch);
        let (element, number) = (visit.element, visit.number);
        self.take_from_scopes((element, number));
    }

    fn undo_decisions(&mut self, told: &DecisionsUndone) {
        if told.operation == UndoneBy::Back(BackKind::ByCaller) {
            self.is_let_go = told.newest.is_none() && self.outcome.is_some();
        }
        self.mark_decisions(told);
        self.last_transition.clone_from(&told.newest);
    }

    /// Adds the visits that a branch skips on its way straight back.
    fn went_straight_back(&mut self, branch: LocalId) {
        let plan = self.visit_mut(branch).straight_back.clone();
        let between = plan.map(|plan| plan.between).unwrap_or_default();
        // The first is the earlier visit of the task itself, the last that of the person who
        // returned.
        let passed = between.get(1..between.len().saturating_sub(1)).unwrap_or_default();
        self.visits_on_paths += u32::try_from(passed.len()).expect("visits are few");
        for (step, _) in self.steps_at(passed) {
            self.inserted.remove(&step);
        }
        self.branch_mut(branch).path.extend_from_slice(passed);
    }

    /// Takes the last visits off the path of a branch. Their temporary steps will come again.
    fn cut_path(&mut self, id: LocalId, kept: u32) {
        let branch = self.branch_mut(id);
        let undone = branch.path.split_off((kept as usize).min(branch.path.len()));
        branch.at = Place::Moving;
        let again = self.steps_at(&undone);
        self.wait_again(again);
        let popped = u32::try_from(undone.len()).expect("visits are counted in 32 bits");
        self.visits_on_paths = self.visits_on_paths.saturating_sub(popped);
        self.walks_again(id, kept);
    }

    /// These steps were taken at visits that are undone.
    pub(super) fn wait_again(&mut self, steps: Vec<(LocalId, InsertedStep)>) {
        steps.iter().for_each(|(step, it)| self.enter_waiting(*step, it.element));
        self.inserted.extend(steps);
    }

    /// Temporary steps that were taken at these visits, or inside them.
    pub(super) fn steps_at(&self, visits: &[Visit]) -> Vec<(LocalId, InsertedStep)> {
        let mut todo: Vec<LocalId> = Vec::new();
        let mut found: Vec<(LocalId, InsertedStep)> = Vec::new();
        let mut look = |visits: &[Visit], todo: &mut Vec<LocalId>| {
            for visit in visits {
                found.extend(visit.steps.iter().cloned());
                todo.extend(visit.region);
            }
        };
        look(visits, &mut todo);
        while let Some(region) = todo.pop() {
            // Regions that are set aside go on.
            if !self.kept.contains_key(&region) {
                for branch in &self.region(region).branches {
                    look(&self.branch(*branch).path, &mut todo);
                }
            }
        }
        found
    }

    /// A branch keeps this number of visits. Regions that are set aside for it wait from there on.
    fn walks_again(&mut self, branch: LocalId, visits: u32) {
        let regions = &self.regions;
        for (region, kept) in &mut self.kept {
            if regions.get(region).is_some_and(|region| region.parent == Some(branch)) {
                kept.aside = kept.aside.map(|aside| aside.min(visits));
            }
        }
    }
}
