//! Applies facts about tokens: visits, branches and region visits.

use std::sync::Arc;

use bpmn::ElementIndex;

use crate::event::{NodeEntered, TokenEvent};
use crate::instance::{Branch, Decision, Instance, Place, Region, Transition, Visit};
use crate::key::{Key, LocalId};

/// A path with fewer visits gets no spare room, because most instances wait with such a path.
const SHORT_PATH_VISITS: usize = 4;

impl Instance {
    pub(super) fn apply_token(&mut self, event: &TokenEvent) {
        match event {
            TokenEvent::FlowTaken(taken) => {
                self.flows_taken += 1;
                let left = self.revision;
                // The branches of a fork have entered nothing yet.
                if let Some(visit) = self.branch_mut(taken.branch).path.last_mut() {
                    visit.left = left;
                }
            }
            TokenEvent::Entered(entered) => self.enter(entered),
            TokenEvent::Decided(route) if route.flows.is_empty() => {
                self.visit_mut(route.branch).left = self.revision;
            }
            TokenEvent::Decided(route) => {
                let (inputs, flows) = (route.inputs.clone(), route.flows.clone());
                self.visit_mut(route.branch).decision = Some(Decision { inputs, flows });
            }
            TokenEvent::RegionOpened(opened) => {
                let (region, parent) = (opened.region, opened.parent);
                let element = Some(opened.element);
                self.open_region(region, element, Some(parent), opened.activity, &opened.branches);
                self.keep_decided(parent);
                // Compensation branches have no visits.
                if let Some(visit) = self.branch_mut(parent).path.last_mut() {
                    visit.region = Some(region);
                }
                match opened.activity {
                    Some(activity) => self.holds_region(activity, region),
                    None => self.branch_mut(parent).at = Place::Forked(region),
                }
            }
            TokenEvent::BranchOpened(opened) => self.open_branch(opened.region, opened.branch),
            TokenEvent::BeganBeside(began) => {
                self.branch_mut(began.branch).beside = Some((began.element, began.visit));
            }
            TokenEvent::Arrived(reached) => {
                self.branch_mut(reached.branch).at = Place::Arrived(reached.element, reached.flow);
            }
            TokenEvent::Joined(joined) => {
                for branch in &joined.branches {
                    self.end(*branch, Place::Merged(joined.survivor));
                }
                joined.closed.iter().for_each(|region| self.close_region(*region));
                self.branch_mut(joined.survivor).at = Place::Moving;
            }
            TokenEvent::GatewayPassed(passed) => {
                self.region_mut(passed.region).passed.insert(passed.element);
            }
            TokenEvent::BranchEnded(ended) => self.end(ended.branch, Place::Ended),
            TokenEvent::RegionClosed(closed) => self.close_region(closed.region),
        }
    }

    fn enter(&mut self, entered: &NodeEntered) {
        let number = self.count_visit(entered.element);
        let (written, gave) = (self.writes_made, self.revision);
        self.visits_on_paths += 1;
        let path = &mut self.branch_mut(entered.branch).path;
        if path.len() < SHORT_PATH_VISITS {
            path.reserve_exact(1);
        }
        path.push(Visit {
            element: entered.element,
            number,
            flow: entered.flow,
            at: entered.at,
            decision: None,
            region: None,
            done: None,
            written,
            guarded: None,
            straight_back: None,
            steps: Vec::new(),
            decided: Vec::new(),
            called: Vec::new(),
            gave,
            left: 0,
        });
    }

    fn count_visit(&mut self, element: ElementIndex) -> u32 {
        let count = self.visits.entry(element).or_insert(0);
        *count += 1;
        *count
    }

    pub(super) fn open_region(
        &mut self,
        region: LocalId,
        element: Option<ElementIndex>,
        parent: Option<LocalId>,
        activity: Option<LocalId>,
        branches: &[LocalId],
    ) {
        self.take_id(region);
        let state = Region {
            element,
            parent,
            activity,
            branches: Vec::new(),
            variables: Default::default(),
            open: true,
            compensable: Vec::new(),
            passed: Default::default(),
            excused: 0,
        };
        self.regions.insert(region, Arc::new(state));
        for branch in branches {
            self.open_branch(region, *branch);
        }
    }

    fn close_region(&mut self, region: LocalId) {
        self.region_mut(region).open = false;
        if self.kept.remove(&region).is_some_and(|kept| kept.aside.is_some()) {
            // Nobody can come back to what waited there, so it counts as undone.
            let branches = self.region(region).branches.clone();
            let paths = branches.iter().flat_map(|branch| self.branch(*branch).path.clone());
            let again = self.steps_at(&paths.collect::<Vec<Visit>>());
            self.wait_again(again);
        }
    }

    pub(super) fn open_branch(&mut self, region: LocalId, branch: LocalId) {
        self.take_id(branch);
        self.region_mut(region).branches.push(branch);
        let state = Branch {
            region,
            at: Place::Moving,
            path: Vec::new(),
            locals: Default::default(),
            readmission: None,
            beside: None,
        };
        self.branches.insert(branch, Arc::new(state));
    }

    /// A branch holds no token any more, and nobody can see its own variables.
    pub(super) fn end(&mut self, id: LocalId, at: Place) {
        let branch = self.branch_mut(id);
        branch.at = at;
        branch.locals.clear();
    }

    /// The newest visit of a branch is about to hold another region visit: what was decided and called in the one
    /// before stays with the visit itself.
    fn keep_decided(&mut self, branch: LocalId) {
        let visit = self.branch(branch).path.last();
        let Some(before) = visit.and_then(|visit| visit.region) else { return };
        let inside = self.visits_in(vec![before]);
        let decided: Vec<Arc<Transition>> =
            inside.iter().flat_map(|(_, visit)| visit.decided.iter().cloned()).collect();
        let called: Vec<Key> = inside.iter().flat_map(|(_, visit)| visit.called.clone()).collect();
        let visit = self.visit_mut(branch);
        visit.decided.extend(decided);
        visit.called.extend(called);
    }

    pub(super) fn visit_mut(&mut self, branch: LocalId) -> &mut Visit {
        self.branch_mut(branch).path.last_mut().expect("the branch has entered an element")
    }
}
