//! Recounts a called instance as if its call were made for the first time, with the request as it is now.
//!
//! What was written between the first call and the line back is left over from earlier rounds, and each caller
//! forgets it. Steps on the way to the call then count as they would for a new request.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use super::history::PROCESS;
use super::{Cause, Count, Recount, began_at};
use crate::account::{called, calls, choices, handed_in, way};
use crate::approval::earlier_call;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{Activity, Change, DECISION, is_digest};

/// How a first call would have differed.
#[derive(Default)]
pub(in crate::account) struct FirstRound {
    /// The elements that it may have come to, or would have entered otherwise.
    pub(in crate::account) elements: BTreeSet<ElementIndex>,
    pub(in crate::account) has_other_process: bool,
}

/// The values that some variables get back at a revision.
pub(super) struct Forgotten {
    pub(super) at: u64,
    values: Variables,
}

/// `guarded` are the variables that keep their new values, with all that they are made of.
pub(in crate::account) fn first_round(ctx: &Ctx<'_>, guarded: &BTreeSet<String>) -> FirstRound {
    let (count, has_other_process) = from_callers(ctx, guarded);
    let mut recount = Recount::new(ctx, count);
    recount.run(None);
    FirstRound { elements: recount.turned, has_other_process }
}

fn from_callers(ctx: &Ctx<'_>, guarded: &BTreeSet<String>) -> (Count, bool) {
    let read = |caller: &Ctx<'_>| {
        let state = caller.state();
        let call = state.activity(ctx.state().parent()?.call)?;
        let index = state.branch(call.branch).path.len().checked_sub(1)?;
        let (spot, kept) = (Spot { branch: call.branch, index }, sources(caller, call, guarded));
        let mut recount = Recount::new(caller, from_callers(caller, &kept).0);
        recount.forgotten = left_over(caller, call, &kept);
        recount.run(Some(spot));
        Some((recount.handed_in(spot, ctx.state()), recount.calls_another_process(spot)))
    };
    let parent = ctx.state().parent();
    parent.and_then(|it| called::inside(ctx, it.instance, read)?).unwrap_or_default()
}

/// The variables of a caller that are guarded by name, or go into these of the called instance. A yes or no goes into
/// nothing else.
fn sources(caller: &Ctx<'_>, call: &Activity, guarded: &BTreeSet<String>) -> BTreeSet<String> {
    let is_guarded = |name: &str| {
        calls::handed(caller.model, call.element, name).iter().any(|it| guarded.contains(it))
    };
    let seen = caller.state().variables_seen(call.branch).into_iter();
    let found = seen.filter(|(name, value)| match value {
        Value::Bool(_) => guarded.contains(&**name) && is_guarded(name),
        _ => caller.model.made_of(name).iter().any(|it| is_guarded(it)),
    });
    found.map(|it| it.0.to_string()).chain(caller.model.guarded().iter().cloned()).collect()
}

/// None for the first visit of a call.
fn left_over(ctx: &Ctx<'_>, call: &Activity, kept: &BTreeSet<String>) -> Option<Forgotten> {
    let (state, began) = (ctx.state(), earlier_call::began_at(ctx, call));
    let at = came_back_at(ctx, call, *began.first()?);
    let mut values = BTreeMap::new();
    let changes = state.account().changes_at(*began.last()?).take_while(|it| it.0 <= at);
    for (_, change) in changes.filter(|it| it.1.holder == PROCESS) {
        for (name, before) in &change.before {
            if kept.contains(&**name) || is_of_request(ctx, change, name) {
                values.remove(name);
            } else {
                values.entry(name.clone()).or_insert_with(|| before.clone().unwrap_or(Value::Null));
            }
        }
    }
    values.retain(|name: &Arc<str>, value| &**name != DECISION && !is_digest(value));
    Some(Forgotten { at, values })
}

/// True for what the initiator has changed, what a form calculates, and a person's change that a task guards.
fn is_of_request(ctx: &Ctx<'_>, change: &Change, name: &str) -> bool {
    let is_hers = change.writer.as_ref().is_some_and(|it| match &*it.person {
        "" => called::was_submitted_in(ctx, it.vote, name),
        person => it.is_submit || Some(person) == ctx.state().initiator(),
    });
    is_hers
        || ctx.model.field(name).is_some_and(|it| it.calculate.is_some())
        || (change.is_by_person() && choices::is_guarded(ctx, name))
}

/// When the flow last came from behind a call to before it. The visit before this one began at `previous`.
fn came_back_at(ctx: &Ctx<'_>, call: &Activity, previous: u64) -> u64 {
    let (state, rows) = (ctx.state(), way::rows(ctx.model.definition()));
    let paths = || state.branches_around(call.branch).map(|it| &state.branch(it).path);
    let is_behind = |element: ElementIndex| {
        ctx.model.around(call.element).any(|it| {
            ctx.element(it).parent == ctx.element(element).parent
                && rows[it.0 as usize] <= rows[element.0 as usize]
        })
    };
    let passed = paths().filter_map(|it| it.split_last()).flat_map(|it| it.1);
    let by_line = passed.filter(|it| is_behind(it.element)).map(|it| it.gave.max(it.left)).max();
    // Visits that were undone are on no path.
    let first = paths().flatten().map(|it| it.gave).filter(|it| *it > previous).min();
    by_line.unwrap_or(0).max(state.account().cut_at().min(first.unwrap_or(u64::MAX)))
}

impl Recount<'_, '_> {
    pub(super) fn forget(&mut self) {
        for (name, value) in self.forgotten.take().into_iter().flat_map(|it| it.values) {
            self.count.set(&name, value, Cause::default());
        }
    }

    fn calls_another_process(&self, spot: Spot) -> bool {
        let (ctx, element) = (self.ctx, spot.visit(self.ctx.state()).element);
        let ElementKind::CallActivity(call) = &ctx.element(element).kind else { return false };
        let Text::Expression(which) = &call.called else { return false };
        let then = self.history.values_at(began_at(ctx, spot));
        let [first, own] = [self.count.over(&then), then].map(|values| {
            let given = handed_in::given(ctx, (spot.branch, element), values);
            evaluate::value_with(ctx, spot.branch, which, &given).ok()
        });
        first != own
    }
}
