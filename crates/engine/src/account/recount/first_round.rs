//! Recounts a called instance as if its call were made for the first time, with the request as it is now.
//!
//! What the file has computed in earlier rounds, and what was written behind the call, is left over. Each caller
//! forgets it. Steps on the way to the call then count as they would for a new request.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use super::history::PROCESS;
use super::{Cause, Count, Recount, began_at};
use crate::account::{called, calls, choices, handed_in, way, words};
use crate::approval::earlier_call;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::{Activity, Change, DECISION, Visit, is_digest};
use crate::model;

/// How a first call would have differed.
#[derive(Default)]
pub(in crate::account) struct FirstRound {
    /// The elements that it may have come to, or would have entered otherwise.
    pub(in crate::account) elements: BTreeSet<ElementIndex>,
    /// The process that it would have started, if that is another.
    pub(in crate::account) process: Option<String>,
}

/// The values that some variables get back at a revision.
pub(super) struct Forgotten {
    pub(super) at: u64,
    values: Variables,
}

/// `guarded` are the variables that keep their new values, with all that they are made of. Workers may set
/// those that are `answered` anew.
pub(in crate::account) fn first_round(
    ctx: &Ctx<'_>,
    guarded: &BTreeSet<String>,
    answered: &BTreeSet<String>,
) -> FirstRound {
    let (mut count, process) = from_callers(ctx, guarded);
    for (name, (_, cause)) in &mut count.other {
        cause.yields_to_answer = answered.contains(&**name);
    }
    let mut recount = Recount::new(ctx, count);
    recount.run(None);
    FirstRound { elements: recount.turned, process }
}

fn from_callers(ctx: &Ctx<'_>, guarded: &BTreeSet<String>) -> (Count, Option<String>) {
    let read = |caller: &Ctx<'_>| {
        let state = caller.state();
        let call = state.activity(ctx.state().parent()?.call)?;
        let index = state.branch(call.branch).path.len().checked_sub(1)?;
        let (spot, kept) = (Spot { branch: call.branch, index }, sources(caller, call, guarded));
        let mut recount = Recount::new(caller, from_callers(caller, &kept).0);
        let rounds = Rounds { ctx: caller, call, rows: way::rows(caller.model.definition()) };
        recount.forgotten = rounds.left_over(&kept);
        recount.run(Some(spot));
        Some((recount.handed_in(spot, ctx.state()), recount.other_process(spot)))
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

/// The earlier rounds of a call that is open.
struct Rounds<'c, 'a> {
    ctx: &'c Ctx<'a>,
    call: &'c Activity,
    rows: Vec<usize>,
}

impl Rounds<'_, '_> {
    /// None for the first visit of a call.
    fn left_over(&self, kept: &BTreeSet<String>) -> Option<Forgotten> {
        let (ctx, began) = (self.ctx, earlier_call::began_at(self.ctx, self.call));
        let (at, first_call) = (self.came_back_at(*began.first()?), *began.last()?);
        let results = ctx.model.definition().elements.iter().flat_map(model::results);
        let results = BTreeSet::from_iter(results);
        let mut values = self.first_results(first_call);
        values.retain(|name, _| !kept.contains(&**name));
        let changes = ctx.state().account().changes_at(self.entered_at(at).min(first_call));
        for (when, change) in changes.take_while(|it| it.0 <= at) {
            let is_next = self.begins_next_request(when, change, kept);
            for (name, before) in change.before.iter().filter(|it| self.sees(change, &it.0, at)) {
                if is_next || kept.contains(&**name) || self.is_of_request(change, name) {
                    values.remove(name);
                } else if when >= first_call || results.contains(&**name) {
                    values.entry(name.clone()).or_insert(before.clone().unwrap_or(Value::Null));
                }
            }
        }
        values.retain(|_, value| !is_digest(value));
        values.extend(self.words_before());
        Some(Forgotten { at, values })
    }

    /// True if a change is of the process, or of a local variable around the call. The recount follows no write of
    /// those, so it must be as it was when the flow came back.
    fn sees(&self, change: &Change, name: &str, back_at: u64) -> bool {
        let state = self.ctx.state();
        change.holder == PROCESS
            || (state.holder_around(self.call.branch, name) == Some(change.holder)
                && state.changed_at(name) <= back_at)
    }

    /// The results that had no value before the first round. The account has no change for them, because nothing
    /// rested on them yet.
    fn first_results(&self, first_call: u64) -> Variables {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let repeated = choices::all(ctx).filter(|it| state.visits(*it) > 1 && !self.is_behind(*it));
        let names = repeated.flat_map(|it| model::results(ctx.element(it)));
        let first = names.filter(|it| !state.account().was_changed(it, 0, first_call));
        first.map(|it| (it.into(), Value::Null)).collect()
    }

    /// True if somebody brings a new guarded value, and more with it, once a round has been paid.
    fn begins_next_request(&self, at: u64, change: &Change, kept: &BTreeSet<String>) -> bool {
        let has_paid = |it: &Visit| {
            (1..at).contains(&it.left) && calls::leads_to_payment(self.ctx, it.element)
        };
        change.writer.as_ref().is_none_or(|it| !it.person.is_empty())
            && change.before.iter().any(|it| kept.contains(&*it.0))
            && self.way().any(has_paid)
    }

    /// The decisions without those behind the call.
    fn words_before(&self) -> Variables {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let before = self.way().filter(|it| !self.is_behind(it.element));
        let last = before.filter(|it| it.done.is_some()).max_by_key(|it| it.gave);
        let word =
            last.and_then(|it| state.decision_at(it)).map(|it| words::as_read(ctx.model, it));
        let mut found = Variables::from([(DECISION.into(), word.map_or(Value::Null, Value::from))]);
        if let Some(Value::Context(all)) = evaluate::read(ctx, self.call.branch, DECISIONS) {
            let mut all = BTreeMap::clone(&all);
            all.retain(|id, _| {
                ctx.model.definition().find(id).is_none_or(|it| !self.is_behind(it))
            });
            found.insert(DECISIONS.into(), Value::Context(all.into()));
        }
        found
    }

    /// True for what a form calculates, and what the initiator has changed. So is another person's change before the
    /// call.
    fn is_of_request(&self, change: &Change, name: &str) -> bool {
        let (ctx, state) = (self.ctx, self.ctx.state());
        let is_before =
            |vote: u64| state.decisions().get(vote).is_some_and(|it| !self.is_behind(it.element));
        let counts = change.writer.as_ref().is_some_and(|it| match &*it.person {
            "" => called::was_submitted_in(ctx, it.vote, name),
            person => it.is_submit || Some(person) == state.initiator() || is_before(it.vote),
        });
        counts || ctx.model.field(name).is_some_and(|it| it.calculate.is_some())
    }

    /// True for the call itself too, and for the sub-processes around it.
    fn is_behind(&self, element: ElementIndex) -> bool {
        let ctx = self.ctx;
        let mut pairs = ctx
            .model
            .around(element)
            .flat_map(|own| ctx.model.around(self.call.element).map(move |call| (own, call)));
        let beside = pairs.find(|it| ctx.element(it.0).parent == ctx.element(it.1).parent);
        beside.is_some_and(|(own, call)| self.rows[call.0 as usize] <= self.rows[own.0 as usize])
    }

    fn paths(&self) -> impl Iterator<Item = &[Visit]> {
        let state = self.ctx.state();
        state.branches_around(self.call.branch).map(|it| &state.branch(it).path[..])
    }

    fn way(&self) -> impl Iterator<Item = &Visit> {
        self.paths().flatten()
    }

    /// When the flow last came from behind the call to before it. The visit before this one began at `previous`.
    fn came_back_at(&self, previous: u64) -> u64 {
        let passed = self.paths().filter_map(<[Visit]>::split_last).flat_map(|it| it.1);
        let behind = passed.filter(|it| self.is_behind(it.element));
        let by_line = behind.map(|it| it.gave.max(it.left)).max().unwrap_or(0);
        // Visits that were undone are on no path.
        let first = self.way().map(|it| it.gave).filter(|it| *it > previous).min();
        by_line.max(self.ctx.state().account().cut_at().min(first.unwrap_or(u64::MAX)))
    }

    /// When the flow first came to the node at which it has gone on after a revision.
    fn entered_at(&self, back_at: u64) -> u64 {
        let target = self.way().filter(|it| it.gave >= back_at).min_by_key(|it| it.gave);
        let first = self.paths().find_map(|path| {
            let index =
                path.iter().position(|it| Some(it.element) == target.map(|it| it.element))?;
            path[..index].last().map(|it| it.gave.max(it.left))
        });
        first.unwrap_or(u64::MAX)
    }
}

impl Recount<'_, '_> {
    pub(super) fn forget(&mut self) {
        for (name, value) in self.forgotten.take().into_iter().flat_map(|it| it.values) {
            self.count.set(&name, value, Cause { yields_to_answer: true, ..Cause::default() });
        }
    }

    /// The process that a call would start, if that is another. A number that is no count keeps its new value, because
    /// the process that was called before need not have guarded it.
    fn other_process(&self, spot: Spot) -> Option<String> {
        let (ctx, element) = (self.ctx, spot.visit(self.ctx.state()).element);
        let ElementKind::CallActivity(call) = &ctx.element(element).kind else { return None };
        let Text::Expression(which) = &call.called else { return None };
        let (then, mut count) = (self.history.values_at(began_at(ctx, spot)), self.count.clone());
        count.other.retain(|name, it| !matches!(it.0, Value::Number(_)) || is_of_file(ctx, name));
        let [first, own] = [count.over(&then), then].map(|values| {
            let given = handed_in::given(ctx, (spot.branch, element), values);
            evaluate::value_with(ctx, spot.branch, which, &given).ok()
        });
        first.filter(|it| Some(it) != own.as_ref()).map(|it| it.to_text())
    }
}

/// True for a result that is made of no other variable, such as a flag, a status or a count.
pub(in crate::account) fn is_of_file(ctx: &Ctx<'_>, name: &str) -> bool {
    let mut others = ctx.state().variables().into_keys().filter(|it| &**it != name);
    ctx.model.definition().elements.iter().flat_map(model::results).any(|it| it == name)
        && !others.any(|it| ctx.model.made_of(&it).contains(name))
}
