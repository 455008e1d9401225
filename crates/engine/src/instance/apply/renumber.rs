//! Gives an instance the indexes of another version.
//!
//! A visit of a node that the new version lacks is forgotten; the history keeps it. What is open can't be
//! forgotten, nor can a visit that other state rests on.

use std::collections::BTreeSet;
use std::mem::take;
use std::sync::Arc;

use bpmn::{ElementIndex, FlowIndex};

use crate::{
    ActivityState, Automatic, Branch, Carried, DispatchKind, Instance, InstanceMigrated, ItemState,
    Place, Renumbering, Task, Transition, Visit,
};

/// One pass over an instance.
struct Pass<'a> {
    new: &'a Renumbering,
    /// False while a fork is set aside, because that counts the visits of a path.
    may_forget: bool,
    lacks_elements: BTreeSet<ElementIndex>,
    lacks_flows: BTreeSet<FlowIndex>,
}

impl Instance {
    pub(super) fn migrate(&mut self, migrated: &InstanceMigrated) {
        self.renumber(&migrated.indexes);
        self.earlier_versions.push(self.definition.version);
        self.definition.version = migrated.version;
        self.migrated_at = self.revision;
    }

    pub(crate) fn was_migrated(&self) -> bool {
        !self.earlier_versions.is_empty()
    }

    /// The revision of the last migration, or zero.
    pub(crate) fn migrated_at(&self) -> u64 {
        self.migrated_at
    }

    /// True for a visit whose work was done under an earlier version.
    pub(crate) fn is_of_earlier_version(&self, visit: &Visit) -> bool {
        visit.gave < self.migrated_at
    }

    /// The elements and flows that this instance needs, and that have no new index.
    pub(crate) fn would_lack(
        &self,
        new: &Renumbering,
    ) -> (BTreeSet<ElementIndex>, BTreeSet<FlowIndex>) {
        let pass = self.clone().renumber(new);
        (pass.lacks_elements, pass.lacks_flows)
    }

    fn renumber<'a>(&mut self, new: &'a Renumbering) -> Pass<'a> {
        let may_forget = self.kept.values().all(|kept| kept.aside.is_none());
        let mut pass =
            Pass { new, may_forget, lacks_elements: BTreeSet::new(), lacks_flows: BTreeSet::new() };
        self.renumber_open(&mut pass);
        self.account.renumber(new);
        self.effects.renumber(new);
        for id in self.regions.keys().copied().collect::<Vec<_>>() {
            let region = self.region_mut(id);
            region.element.iter_mut().for_each(|it| pass.need(it));
            region.compensable.iter_mut().for_each(|it| pass.need(&mut it.element));
            region.passed = region.passed.iter().filter_map(|it| new.element(*it)).collect();
        }
        for id in self.branches.keys().copied().collect::<Vec<_>>() {
            let forgotten = pass.branch(self.branch_mut(id));
            self.visits_on_paths = self.visits_on_paths.saturating_sub(forgotten);
        }
        self.visits = self
            .visits
            .iter()
            .filter_map(|(it, count)| Some((new.element(*it)?, *count)))
            .collect();
        for copy in &mut self.copies {
            copy.sent.element = copy.sent.element.and_then(|it| new.element(it));
        }
        for past in &mut self.past_outcomes {
            past.outcome.end_node = past.outcome.end_node.and_then(|it| new.element(it));
            past.last = past.last.take().and_then(|it| pass.decision(it));
        }
        let mut kept = Vec::new();
        for old in take(&mut self.decisions).iter() {
            match pass.decision(old.clone()) {
                Some(decision) => kept.push(decision),
                None => {
                    self.decisions_gap = self.decisions_gap.max(old.changed);
                    self.enter_dropped_decision(old);
                }
            }
        }
        self.decisions = kept.into_iter().collect();
        let newest = || self.decisions.iter().rfind(|it| it.undone.is_none()).cloned();
        self.last_transition =
            self.last_transition.take().and_then(|it| pass.decision(it).or_else(newest));
        pass
    }

    fn renumber_open(&mut self, pass: &mut Pass<'_>) {
        for id in self.activities.keys().copied().collect::<Vec<_>>() {
            let activity = self.activity_mut(id);
            pass.need(&mut activity.element);
            match &mut activity.state {
                ActivityState::Task(task) => pass.task(task),
                ActivityState::Compensation { of: Some(of), .. } => pass.need(of),
                _ => {}
            }
        }
        self.occupied.iter_mut().for_each(|(element, _)| pass.need(element));
        self.incidents.values_mut().for_each(|it| pass.need(&mut it.element));
        self.inserted.values_mut().for_each(|it| pass.need(&mut it.element));
        for kept in self.kept.values_mut() {
            kept.lines =
                kept.lines.iter().map(|(flow, branch)| (pass.flow(*flow), *branch)).collect();
        }
        for dispatch in self.dispatches.values_mut() {
            if let DispatchKind::Try(asked) = &mut Arc::make_mut(dispatch).kind
                && let Some((element, _)) = &mut Arc::make_mut(asked).visit
            {
                pass.need(element);
            }
        }
    }
}

impl Pass<'_> {
    fn need(&mut self, element: &mut ElementIndex) {
        match self.new.element(*element) {
            Some(new) => *element = new,
            None => self.lacks_elements.extend([*element]),
        }
    }

    fn flow(&mut self, flow: FlowIndex) -> FlowIndex {
        self.new.flow(flow).unwrap_or_else(|| {
            self.lacks_flows.insert(flow);
            flow
        })
    }

    fn decision(&self, old: Transition) -> Option<Transition> {
        Some(Transition { element: self.new.element(old.element)?, ..old })
    }

    /// Returns the number of forgotten visits.
    fn branch(&mut self, branch: &mut Branch) -> u32 {
        if let Place::Arrived(join, flow) = &mut branch.at {
            self.need(join);
            *flow = self.flow(*flow);
        }
        branch.beside.iter_mut().for_each(|(element, _)| self.need(element));
        branch.readmission.iter_mut().for_each(|it| self.vote(&mut it.vote));
        let before = branch.path.len();
        // The event that began a branch is needed to go back to it.
        let began = branch.path.first().filter(|it| it.flow.is_none()).map(|it| it.element);
        let is_lost = |it: &Visit| {
            self.may_forget
                && Some(it.element) != began
                && it.region.is_none()
                && it.called.is_empty()
                && self.new.element(it.element).is_none()
        };
        // A path never becomes empty: its visits say where its branch belongs.
        if !branch.path.iter().all(is_lost) {
            branch.path.retain(|it| !is_lost(it));
        }
        branch.path.iter_mut().for_each(|visit| self.visit(visit));
        (before - branch.path.len()) as u32
    }

    fn visit(&mut self, visit: &mut Visit) {
        let new = self.new;
        self.need(&mut visit.element);
        visit.flow = visit.flow.and_then(|it| new.flow(it));
        if let Some(decision) = &mut visit.decision {
            decision.flows = decision.flows.iter().filter_map(|it| new.flow(*it)).collect();
        }
        if let Some(done) = &mut visit.done {
            done.automatic.iter_mut().for_each(|it| self.automatic(it));
            self.vote(&mut done.vote);
        }
        // Without its plan, the flow passes all nodes again, the new ones too.
        visit
            .straight_back
            .take_if(|plan| plan.between.iter().any(|it| new.element(it.element).is_none()));
        if let Some(plan) = &mut visit.straight_back {
            plan.between.iter_mut().for_each(|it| self.visit(it));
            self.vote(&mut plan.vote);
        }
        visit.steps.iter_mut().for_each(|(_, step)| self.need(&mut step.element));
        let decided = take(&mut visit.decided).into_iter().map(Arc::unwrap_or_clone);
        visit.decided = decided.filter_map(|it| self.decision(it)).map(Arc::new).collect();
    }

    fn vote(&mut self, vote: &mut Option<Arc<Task>>) {
        vote.iter_mut().for_each(|task| self.task(Arc::make_mut(task)));
    }

    fn task(&mut self, task: &mut Task) {
        for item in task.items.values_mut() {
            if let ItemState::Decided { carried, .. } = &mut Arc::make_mut(item).state
                && let Some(Carried::Before(Some(why)) | Carried::Automatic(why)) = carried
            {
                self.automatic(why);
            }
        }
    }

    fn automatic(&mut self, why: &mut Automatic) {
        if let Automatic::Repeated { element, .. } = why {
            self.need(element);
        }
    }
}
