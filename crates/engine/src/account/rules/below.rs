//! The rules of called processes hold for their callers too. Otherwise an error, a timer, a move or a payment in the
//! caller would get a request past them.

use std::sync::Arc;

use bpmn::ElementIndex;

use super::condition::Condition;
use super::force::{Binding, of_process};
use super::reach::Stake;
use crate::account::calls::handed;
use crate::account::{called, current, handed_in, refusals, rests, way};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::OutcomeClass;
use crate::instance::{Instance, Visit};
use crate::key::{Key, LocalId};

/// What is known of the instance that a rule comes from.
pub(super) struct Origin {
    /// What the condition reads there.
    pub(super) values: Variables,
    /// True if that process has all that the condition reads.
    pub(super) is_known: bool,
    /// The least that waits for the rule. An end counts as [`Stake::Unsaid`].
    pub(super) stake: Stake,
    pub(super) call: Call,
}

/// The call that leads to such an instance.
#[derive(Clone, Copy)]
pub(super) struct Call {
    branch: LocalId,
    element: ElementIndex,
    /// When its visit last gave something.
    pub(super) at: u64,
    /// True if it lies in a repeated activity.
    pub(super) is_of_item: bool,
    is_broken_off: bool,
    is_refused: bool,
}

impl Origin {
    /// The least that waits for the rule in a branch, or at the end. Nothing does for another item. An item whose call
    /// was broken off may be left out behind its run, and one that was refused is.
    pub(super) fn stake_in(&self, ctx: &Ctx<'_>, branch: Option<LocalId>) -> Option<Stake> {
        let (state, call) = (ctx.state(), self.call);
        let is_in_run = |it| state.branches_around(it).any(|it| it == call.branch);
        let is_behind_run = call.is_of_item && !branch.is_some_and(is_in_run);
        let is_apart = branch.is_some_and(|it| state.is_of_another_run(call.branch, it));
        let stake = if is_behind_run && call.is_broken_off { Stake::Payment } else { self.stake };
        (!(is_apart || (is_behind_run && call.is_refused))).then_some(stake)
    }
}

/// The rules of all that an instance has called, but for one instance. `height` says which caller it is.
pub(super) fn bindings(ctx: &Ctx<'_>, height: usize, known: Option<Key>) -> Vec<Binding> {
    let mut found = Vec::new();
    for (child, call) in calls(ctx).into_iter().filter(|it| Some(it.0) != known) {
        let read = |there: &Ctx<'_>| {
            let (call, outcome) =
                (Call { is_refused: was_refused(there), ..call }, there.state().outcome());
            let mut all = seen_from(there, bindings(there, height, None), None);
            all.extend(own(there, height, call, &given(ctx, call)));
            // The others were checked at its end.
            let has_completed = !call.is_broken_off
                && outcome.is_some_and(|it| it.class == OutcomeClass::Completed);
            all.retain(|it| !has_completed || call.is_refused || it.rule.kind.is_about_payments());
            let is_running = outcome.is_none() && !call.is_broken_off;
            for it in all.iter_mut().filter_map(|it| it.origin.as_mut()) {
                it.call = call;
                it.stake = if call.is_refused || is_running { Stake::Payment } else { it.stake };
            }
            all
        };
        found.extend(called::inside(ctx, child, read).unwrap_or_default());
    }
    found
}

/// Those of them that hold in a branch, or at the end, as they do there.
pub(super) fn seen_from(
    ctx: &Ctx<'_>,
    mut all: Vec<Binding>,
    branch: Option<LocalId>,
) -> Vec<Binding> {
    all.retain_mut(|it| {
        let origin = it.origin.as_mut();
        origin.is_none_or(|it| it.stake_in(ctx, branch).map(|stake| it.stake = stake).is_some())
    });
    all
}

/// What a call that was broken off would hand in of the variables that have changed since. After an error, nothing
/// makes it again for them.
fn given(ctx: &Ctx<'_>, call: Call) -> Variables {
    if !call.is_broken_off || call.is_of_item {
        return Variables::new();
    }
    let changed = rests::changed(ctx.state(), call.branch, call.at, 0);
    let names =
        Vec::from_iter(changed.iter().flat_map(|it| handed(ctx.model, call.element, &it.name)));
    let mut all = handed_in::given(ctx, (call.branch, call.element), Variables::new());
    all.retain(|name, _| names.iter().any(|it| **it == **name));
    all
}

fn own(ctx: &Ctx<'_>, height: usize, call: Call, given: &Variables) -> Vec<Binding> {
    let state = ctx.state();
    let value_of = |name: &str| given.get(name).or(of_process(state, name));
    let bind = |placed: &bpmn::PlacedRule| {
        let condition = Condition::in_file(&placed.rule, ctx.model);
        let value = |name: &Arc<str>| (name.clone(), value_of(name).cloned().unwrap_or_default());
        let is_known = |name: &str| ctx.model.knows(name) || value_of(name).is_some();
        let origin = Origin {
            values: condition.names().map(value).collect(),
            is_known: condition.lacks(&is_known).is_empty(),
            stake: Stake::Unsaid,
            call,
        };
        let (rule, file) = (placed.rule.clone(), Some(state.definition().clone()));
        Binding { rule, file, condition, height, is_dormant: false, origin: Some(origin) }
    };
    ctx.model.definition().rules.iter().map(bind).collect()
}

/// The called instances that count, with those that an administrator has moved the request away from. One that was
/// broken off does not count once its call has been made again.
fn calls(ctx: &Ctx<'_>) -> Vec<(Key, Call)> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let call = |branch, element: ElementIndex, at, is_broken_off| {
        let is_of_item =
            ctx.model.around(element).any(|it| ctx.element(it).extras().repeat.is_some());
        Call { branch, element, at, is_of_item, is_broken_off, is_refused: false }
    };
    let mut found =
        Vec::from_iter(called::instances(ctx).into_iter().filter_map(|(child, spot)| {
            let visit = spot.visit(state);
            let is_again = |it: &&Visit| it.element == visit.element && it.region.is_none();
            let is_broken_off = state.account().broken_off(visit).is_some();
            (!is_broken_off || !way::since(definition, state, visit).iter().any(is_again))
                .then(|| (child, call(spot.branch, visit.element, visit.gave, is_broken_off)))
        }));
    for (element, at) in state.account().passed_over() {
        let last = state
            .account()
            .all_broken_off(element)
            .next_back()
            .filter(|it| it.0 == state.visits(element));
        let child = last.map(|it| it.1).filter(|child| found.iter().all(|it| it.0 != *child));
        found.extend(child.map(|it| (it, call(Instance::ROOT_BRANCH, element, at, true))));
    }
    found
}

fn was_refused(ctx: &Ctx<'_>) -> bool {
    let mut way = current(ctx.model.definition(), ctx.state(), None).into_iter();
    called::refuses(ctx) || way.any(|it| refusals::is_refused(ctx, it.visit(ctx.state())))
}
