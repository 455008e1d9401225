//! What the file adds to an amount, such as a fee or a tax, is added once, however often people send the request back.

use std::cell::LazyCell;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression};
use expr::{Decimal, Value};

use super::{Earlier, before, has_written};
use crate::account::lost_events::is_sent;
use crate::account::{Point, called, calls, levels, reach_until};
use crate::back::straight_back;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::data::evaluate::{self, DECISIONS};
use crate::instance::{
    Change, DECISION, Doer, Holder, Instance, OUTCOME_VARIABLES, Occasion, Visit,
};
use crate::model;

/// A number at which a rate adds more than one.
const FAR: i64 = 1_000_000_000;
/// If a formula makes no more than this of that number, it has a limit.
const NEAR: i64 = 1_000_000;

/// The undone visits that have added to a variable.
struct Sum<'v> {
    steps: Vec<&'v Visit>,
    /// All undone visits up to the last of them.
    way: Vec<&'v Visit>,
}

/// The numbers that these visits have computed from themselves, as they were before the steps that a new walk from a node
/// comes to. They go back only together, and only if it can compute them as the first did.
pub(super) fn of(ctx: &Ctx<'_>, undone: &[&Visit], to: ElementIndex) -> Earlier {
    let (mut values, mut sums) = (Earlier::new(), Vec::new());
    for (variable, first) in before(ctx, undone) {
        let (Some(first @ Value::Number(_)), name) = (first, &variable.1) else { continue };
        let adds = |it: &&Visit| adds(ctx, it, name) || adds_in_call(ctx, it, name, &first);
        let (steps, once): (Vec<_>, Vec<_>) =
            undone.iter().copied().filter(adds).partition(|it| comes_again(ctx, undone, it, to));
        let Some(last) = steps.iter().map(|it| it.gave).max() else { continue };
        let mut again = undone.to_vec();
        again.retain(|it| once.iter().all(|own| !std::ptr::eq(*own, *it)));
        let then = match once.is_empty() {
            true => Some(first),
            false => before(ctx, &again).remove(&variable).flatten(),
        };
        let Some(then) = then else { continue };
        again.retain(|it| it.gave <= last);
        let sum = Sum { steps, way: again };
        let now = ctx.state().held_by(variable.0).and_then(|it| it.get(name));
        if !sum.is_count(ctx, name, &then, now) && !sum.records_work(ctx, name) {
            values.insert(variable, Some(then));
            sums.push(sum);
        }
    }
    if sums.iter().any(|it| it.has_other_inputs(ctx, &values)) {
        values.clear();
    }
    values
}

/// True if later steps have added to what the first visit of a way adds. Then only a walk of that whole way adds each once.
pub(in crate::back) fn lie_on_top(ctx: &Ctx<'_>, way: &[Visit]) -> bool {
    let Some(first) = way.first().filter(|it| has_mapping_that_adds(ctx, it)) else { return false };
    let all = way.iter().flat_map(|it| straight_back::with_runs(ctx.state(), it));
    let own = of(ctx, &[first], first.element);
    let all = of(ctx, &Vec::from_iter(all), first.element);
    all.keys().any(|it| adds(ctx, first, &it.1) && !own.contains_key(it))
}

/// True if a mapping of the node itself adds to a variable that no called instance has changed.
pub(super) fn has_mapping_that_adds(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    model::results(ctx.element(visit.element)).any(|name| {
        let has_changed = |there: &Ctx<'_>| there.state().has_changed_since_start(name);
        adds(ctx, visit, name)
            && visit.called.iter().all(|it| called::inside(ctx, *it, has_changed) == Some(false))
    })
}

/// The formulas with which an element computes a variable from itself, and not from a decision.
fn formulas<'m>(
    ctx: &Ctx<'m>,
    element: ElementIndex,
    name: &str,
) -> impl Iterator<Item = &'m Expression> {
    let is_word = |it: &Arc<str>| {
        [DECISION, DECISIONS].contains(&&**it) || OUTCOME_VARIABLES.contains(&&**it)
    };
    let (model, all) = (ctx.model, ctx.model.building_on(name).into_iter());
    all.filter(move |it| it.0 == element && !model.read_by(it.1).any(is_word)).map(|it| it.1)
}

fn adds(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    formulas(ctx, visit.element, name).next().is_some()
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

/// The scripts and calls that have added to an amount or table since a revision. None if anything else has changed it.
pub(crate) fn only_writers(ctx: &Ctx<'_>, since: u64, name: &str) -> Option<Vec<ElementIndex>> {
    let state = ctx.state();
    let is_table = matches!(state.variable(Instance::ROOT_BRANCH, name), Some(Value::List(_)));
    let adds_at = |at| formulas(ctx, at, name).any(|it| is_table || !may_count(ctx, name, it));
    let is_adding_script = |at| computed::gives(ctx.element(at)) && adds_at(at);
    let adding_call = |change: &Change| {
        let ended_at = change.writer.as_ref()?.vote;
        let (visit, record) =
            state.effects().records().iter().find(|it| it.1.revision == ended_at)?;
        let Doer::Call(_, children) = &record.work else { return None };
        let inside = called::inside(ctx, *children.last()?, |there| only_writers(there, 0, name))??;
        (adds_at(visit.0) || !inside.is_empty()).then_some(visit.0)
    };
    let visits = LazyCell::new(|| state.visits_that_stand());
    let writer = |(at, change): (u64, &Change)| {
        // The visits of a round that was undone are gone.
        let mut given = state.account().given().get(name).into_iter().flatten();
        let given = given.find(|it| it.at == at).and_then(|it| Some(it.by?.0));
        given.filter(|it| is_adding_script(*it)).or_else(|| adding_call(change)).or_else(|| {
            let mut own = visits.iter().map(|it| it.1).filter(|it| is_adding_script(it.element));
            Some(own.find(|it| has_written(ctx, it, (at, change), name))?.element)
        })
    };
    let changes =
        state.account().changes_at(since + 1).filter(|it| it.1.occasion != Occasion::Undo);
    changes.filter(|it| it.1.before.iter().any(|it| &*it.0 == name)).map(writer).collect()
}

/// True if two numbers differ by a whole number, up to a limit.
fn has_moved(one: &Value, other: &Value, limit: usize) -> bool {
    let (Value::Number(one), Value::Number(other)) = (one, other) else { return false };
    let moves = [other.checked_sub(*one), one.checked_sub(*other)].map(Result::ok);
    (1..=limit).any(|it| moves.contains(&Some(Decimal::from(it))))
}

/// True if the formula of a variable has its step in it, and is not known to move a large number by more than one.
fn may_count(ctx: &Ctx<'_>, name: &str, formula: &Expression) -> bool {
    let moves_further = |sign: i64| {
        let (from, near) = (Value::from(sign * FAR), Decimal::from(sign * NEAR));
        let values = Variables::from([(name.into(), from.clone())]);
        let made = evaluate::value_with(ctx, Instance::ROOT_BRANCH, formula, &values);
        let Ok(made @ Value::Number(number)) = &made else { return false };
        number.cmp(&near) == sign.cmp(&0) && *made != from && !has_moved(&from, made, 1)
    };
    (ctx.model.read_by(formula).all(|it| &**it == name)
        || ctx.model.program(formula).constants().any(|it| *it == Value::from(1_i64)))
        && ![1, -1].into_iter().any(moves_further)
}

/// The amounts that an element computes from themselves.
pub(crate) fn amounts_at<'m>(
    ctx: &Ctx<'m>,
    element: ElementIndex,
) -> impl Iterator<Item = &'m str> {
    model::results(ctx.element(element)).filter(move |name| {
        matches!(ctx.state().variable(Instance::ROOT_BRANCH, name), Some(Value::Number(_)))
            && formulas(ctx, element, name).any(|it| !may_count(ctx, name, it))
    })
}

/// False if the walk from a node does not lead to a step, or only by a no or an event that has happened once.
fn comes_again(ctx: &Ctx<'_>, undone: &[&Visit], step: &Visit, to: ElementIndex) -> bool {
    let is_event = |at: Point| match &ctx.element(at.element()).kind {
        ElementKind::CatchEvent(catch) => is_sent(&catch.triggers),
        ElementKind::BoundaryEvent { .. }
        | ElementKind::ReceiveTask { .. }
        | ElementKind::EventBasedGateway { .. } => true,
        _ => ctx.model.start_of_event_sub_process(at.element()).is_some(),
    };
    let decided = undone.iter().filter(|it| it.gave <= step.gave && levels::is_decided(it));
    decided.max_by_key(|it| it.gave).is_none_or(|it| levels::has_said_yes(ctx, it))
        && reach_until(ctx.model.definition(), [Point::In(to)], is_event)
            .contains(&Point::In(step.element))
}

impl Sum<'_> {
    /// True if each step has moved a number by at most one, as a formula says.
    fn is_count(&self, ctx: &Ctx<'_>, name: &str, then: &Value, now: Option<&Value>) -> bool {
        now.is_some_and(|now| has_moved(then, now, self.steps.len()))
            && ctx.model.building_on(name).iter().any(|it| may_count(ctx, name, it.1))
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
