//! What the file adds to an amount, such as a fee or a tax, is added once, however often people send the request back.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::{Decimal, Value};

use super::{Earlier, before};
use crate::account::lost_events::is_sent;
use crate::account::{Point, called, calls, levels, reach_until};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Holder, Instance, OUTCOME_VARIABLES, Visit};
use crate::model;

/// The undone visits that have added to a variable.
struct Sum<'v> {
    steps: Vec<&'v Visit>,
    /// All undone visits up to the last of them.
    way: Vec<&'v Visit>,
}

/// The numbers that these visits have computed from themselves, as they were before. They go back only together, and only
/// if a new walk from a node can compute them as the first did.
pub(super) fn of(ctx: &Ctx<'_>, undone: &[&Visit], to: ElementIndex) -> Earlier {
    let (mut values, mut sums) = (before(ctx, undone), Vec::new());
    values.retain(|(holder, name), then| {
        let Some(then @ Value::Number(_)) = then else { return false };
        let adds = |it: &&Visit| adds(ctx, it, name) || adds_in_call(ctx, it, name, then);
        let steps = Vec::from_iter(undone.iter().copied().filter(adds));
        let Some(last) = steps.iter().map(|it| it.gave).max() else { return false };
        let now = ctx.state().held_by(*holder).and_then(|it| it.get(name));
        let is_count = has_counted(then, now, steps.len()) && !may_add_ones(ctx, name);
        let sum = Sum { steps, way: undone.iter().copied().filter(|it| it.gave <= last).collect() };
        let goes_back = !is_count && sum.comes_again(ctx, to) && !sum.records_work(ctx, name);
        sums.extend(goes_back.then_some(sum));
        goes_back
    });
    if sums.iter().any(|it| it.has_other_inputs(ctx, &values)) {
        values.clear();
    }
    values
}

/// True if the file computes a variable from itself at a visit, and not from a decision.
fn adds(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let is_word = |it: &Arc<str>| {
        [DECISION, DECISIONS].contains(&&**it) || OUTCOME_VARIABLES.contains(&&**it)
    };
    let mut formulas = ctx.model.building_on(name).into_iter();
    formulas.any(|it| it.0 == visit.element && !ctx.model.read_by(it.1).any(is_word))
}

/// True if all that a called instance has done to a variable would go back there, to the value that it had before.
fn adds_in_call(ctx: &Ctx<'_>, visit: &Visit, name: &Arc<str>, then: &Value) -> bool {
    let goes_back = |there: &Ctx<'_>| {
        let all = Vec::from_iter(there.state().visits_that_stand().into_iter().map(|it| it.1));
        let mut sums = of(there, &all, there.model.definition().start?);
        sums.remove(&(Holder::Region(Instance::ROOT_REGION), name.clone())).flatten()
    };
    visit.called.last().and_then(|it| called::inside(ctx, *it, goes_back)?).as_ref() == Some(then)
}

/// True if some steps have moved a number by at most one each.
fn has_counted(then: &Value, now: Option<&Value>, steps: usize) -> bool {
    let (Value::Number(then), Some(Value::Number(now))) = (then, now) else { return false };
    let moves = [now.checked_sub(*then), then.checked_sub(*now)].map(Result::ok);
    (1..=steps).any(|it| moves.contains(&Some(Decimal::from(it))))
}

/// True if the formulas of a variable read another that may have given them a 1, such as the item of a run.
fn may_add_ones(ctx: &Ctx<'_>, name: &str) -> bool {
    let read = ctx.model.building_on(name).into_iter().flat_map(|it| ctx.model.read_by(it.1));
    read.filter(|it| &***it != name).any(|it| {
        let value = ctx.state().variable(Instance::ROOT_BRANCH, it);
        value.is_none_or(|it| matches!(it, Value::List(_)) || *it == Value::from(1_i64))
    })
}

impl Sum<'_> {
    /// False if the walk from a node does not lead to a step, or only by a no or an event that has happened once.
    fn comes_again(&self, ctx: &Ctx<'_>, to: ElementIndex) -> bool {
        let is_event = |at: Point| match &ctx.element(at.element()).kind {
            ElementKind::CatchEvent(catch) => is_sent(&catch.triggers),
            ElementKind::BoundaryEvent { .. }
            | ElementKind::ReceiveTask { .. }
            | ElementKind::EventBasedGateway { .. } => true,
            _ => ctx.model.start_of_event_sub_process(at.element()).is_some(),
        };
        let ahead = reach_until(ctx.model.definition(), [Point::In(to)], is_event);
        let follows_yes = |step: &&Visit| {
            let decided =
                self.way.iter().filter(|it| it.gave <= step.gave && levels::is_decided(it));
            decided.max_by_key(|it| it.gave).is_none_or(|it| levels::has_said_yes(ctx, it))
        };
        self.steps.iter().all(|it| ahead.contains(&Point::In(it.element)) && follows_yes(it))
    }

    /// What is added up behind a payment records that. So it does behind other work, unless a guard names it.
    fn records_work(&self, ctx: &Ctx<'_>, name: &str) -> bool {
        self.way.iter().filter(|it| it.left > 0).any(|it| {
            calls::leads_to_payment(ctx, it.element)
                || (calls::sends(ctx, it.element) && !calls::is_guarded_by_name(ctx, name))
        })
    }

    /// True if its way has read something that the new walk will find otherwise, such as the index of a loop, or a flag
    /// which says that the fee is in.
    fn has_other_inputs(&self, ctx: &Ctx<'_>, going_back: &Earlier) -> bool {
        let (state, since) = (ctx.state(), self.way.iter().map(|it| it.gave).min());
        let is_set_anew = |name: &str| {
            name == DECISION
                || going_back.keys().any(|it| &*it.1 == name)
                || self
                    .way
                    .iter()
                    .any(|it| model::locals(ctx.element(it.element)).any(|it| it == name))
        };
        let mut changed =
            state.changed_since(since.unwrap_or(u64::MAX)).filter(|it| !is_set_anew(it));
        changed.any(|name| {
            let (mut readers, own) = (ctx.model.choosing_by(name), ctx.model.building_on(name));
            readers.retain(|it| own.iter().all(|step| step.0 != *it));
            let (grows, at) = (ctx.model.grows(name), state.changed_at(name));
            let sets_it =
                |it: &&Visit| model::results(ctx.element(it.element)).any(|it| *it == **name);
            let reads = |it: &&&Visit| {
                readers.contains(&it.element) || calls::is_named_by_called(ctx, it.element, name)
            };
            self.way.iter().filter(reads).any(|it| grows || at >= it.left.max(it.gave))
                || self.steps.iter().filter(reads).any(sets_it)
        })
    }
}
