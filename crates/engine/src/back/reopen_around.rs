//! Takes a decision back in an activity that has ended, or in a run of a repeated activity. The
//! activities around the decision open again as they were, and everything after them closes.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::leave;
use super::target::Spot;
use crate::ctx::{Ctx, Move};
use crate::data::run_copies;
use crate::element::{repetition, sub_process};
use crate::event::{BranchEnded, LocalsSet};
use crate::instance::{Instance, Place};
use crate::key::LocalId;

/// An activity around an ended branch.
#[derive(Debug, Clone, Copy)]
pub(super) struct Around {
    /// Its visit.
    pub(super) at: Spot,
    /// Its region visit.
    region: LocalId,
    /// The branch inside it that becomes active again.
    inner: LocalId,
}

/// The activities around an ended branch, outermost first, up to one with a living branch. None if
/// they can't open again, because a branch was joined with others or was in a fork.
pub(super) fn around(state: &Instance, branch: LocalId) -> Option<Vec<Around>> {
    let (mut around, mut inner) = (Vec::new(), branch);
    while state.branch(inner).at.is_over() {
        let region = state.branch(inner).region;
        let visit = state.region(region);
        let branch = visit.parent?;
        let index = state.branch(branch).path.iter().rposition(|it| it.region == Some(region))?;
        let is_run = visit.activity.is_some_and(|id| repetition::state_of(state, id).is_some());
        if visit.activity.is_none()
            || state.branch(inner).at != Place::Ended
            || visit.open != is_run
        {
            return None;
        }
        around.push(Around { at: Spot { branch, index }, region, inner });
        inner = branch;
    }
    around.reverse();
    Some(around)
}

/// Why the branch of a past decision can't become active again. None if it can.
pub(super) fn why_not(ctx: &Ctx<'_>, around: &[Around], decision: Spot) -> Option<String> {
    around.iter().find_map(|it| {
        let element = it.element(ctx.state());
        let source = ctx.element(element);
        if !it.holds_runs(ctx) {
            let is_scope = matches!(source.kind, ElementKind::SubProcess { .. });
            return (!is_scope).then(|| format!("{} undoes what was done before", source.id));
        }
        let why = repetition::plan_again(ctx, it.at.branch, it.region).err();
        let why = why.map(|why| format!("{} cannot open again: {why}", source.id));
        why.or_else(|| it.closed_by_another(ctx, decision))
    })
}

impl Around {
    /// True for a repeated activity, rather than one of its runs.
    fn holds_runs(&self, ctx: &Ctx<'_>) -> bool {
        let state = ctx.state();
        let element = self.at.visit(state).element;
        let first = state.branch(self.inner).path.first().map(|visit| visit.element);
        ctx.element(element).extras().repeat.is_some() && first == Some(element)
    }

    /// If several people decided in the runs of an activity, only the last of them can open it
    /// again.
    fn closed_by_another(&self, ctx: &Ctx<'_>, decision: Spot) -> Option<String> {
        let state = ctx.state();
        let around = |element: &ElementIndex| ctx.element(*element).parent;
        let is_inside = |element: ElementIndex| {
            std::iter::successors(Some(element), around).any(|it| it == self.element(state))
        };
        let mut decisions = state.decisions().iter().rev().filter(|it| it.undone.is_none());
        let last = decisions.find(|it| is_inside(it.element))?;
        let own = decision.visit(state).done.as_ref()?;
        let is_own = state.region(self.region).open || own.handlers.contains(&last.operator);
        let node = &ctx.element(last.element).id;
        (!is_own).then(|| format!("{} has decided {node} since", last.operator))
    }

    /// Runs that only followed this one, because runs are made one after the other.
    fn later_runs(&self, ctx: &Ctx<'_>) -> Vec<LocalId> {
        let follow =
            self.holds_runs(ctx) && repetition::is_sequential(ctx, self.element(ctx.state()));
        if follow { self.beyond(ctx.state()) } else { Vec::new() }
    }

    fn element(&self, state: &Instance) -> ElementIndex {
        self.at.visit(state).element
    }

    fn beyond(&self, state: &Instance) -> Vec<LocalId> {
        let branches = state.region(self.region).branches.iter().copied();
        branches.skip_while(|branch| *branch != self.inner).skip(1).collect()
    }

    /// Visits in these runs, newest first.
    pub(super) fn followers(&self, ctx: &Ctx<'_>) -> Vec<Spot> {
        let runs = self.later_runs(ctx).into_iter().rev();
        runs.flat_map(|run| leave::visits_from(ctx.state(), run, 0)).collect()
    }

    /// Visits that close when the activity opens again.
    pub(super) fn behind(&self, state: &Instance) -> Vec<Spot> {
        let visit = state.region(self.region);
        let open = visit.activity.and_then(|id| repetition::state_of(state, id));
        match open {
            Some(open) if open.plan.sequential => {
                let runs = self.beyond(state).into_iter().rev();
                runs.flat_map(|run| leave::visits_from(state, run, 0)).collect()
            }
            Some(_) => Vec::new(),
            None => leave::visits_from(state, self.at.branch, self.at.index + 1),
        }
    }

    /// Opens the activity again.
    pub(super) fn open(&self, ctx: &mut Ctx<'_>) {
        let (branch, element, nothing) =
            (self.at.branch, self.element(ctx.state()), BTreeSet::new());
        if !ctx.state().region(self.region).open {
            let variables = run_copies::of(ctx, branch);
            leave::end_under(ctx, branch, &nothing);
            leave::cut(ctx, branch, self.at.index + 1);
            repetition::give_item(ctx, branch);
            if !variables.is_empty() {
                ctx.emit(LocalsSet { branch, variables });
            }
        }
        if !self.holds_runs(ctx) {
            return sub_process::open_again(ctx, branch, element, (self.region, self.inner));
        }
        let later = self.later_runs(ctx);
        for run in &later {
            leave::end_under(ctx, *run, &nothing);
            ctx.emit(BranchEnded { branch: *run });
        }
        for run in repetition::open_again(ctx, branch, self.region, self.inner, later.len()) {
            leave::cut(ctx, run, 0);
            repetition::give_item(ctx, run);
            ctx.push(Move::Enter { branch: run, element });
        }
    }
}
