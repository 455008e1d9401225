//! `calledOutcome` is stored, so it could outlive its call, and calls beside each other share it.

use bpmn::Repeat;
use expr::Value;

use crate::account::recount::Retry;
use crate::account::{Entry, waivers, way, words};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{DebtKind, OutcomeClass};
use crate::flow::route;
use crate::instance::{OUTCOME_VARIABLES, Visit};
use crate::key::LocalId;

/// True for a variable of the outcome, if the last call on the way to a branch was broken off, or all are undone.
pub(crate) fn is_stale(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> bool {
    let state = ctx.state();
    if !OUTCOME_VARIABLES.contains(&name) || state.account().all_called().next().is_none() {
        return false;
    }
    let way = way::current(ctx.model.definition(), state, Some(branch)).into_iter();
    let calls = way.map(|it| it.visit(state)).filter(|it| is_ended_call(ctx, it));
    calls.max_by_key(|it| it.gave).is_none_or(|it| it.called.is_empty())
}

fn is_ended_call(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    !visit.called.is_empty() || ctx.state().account().broken_off(visit).is_some()
}

/// The debt of lines behind several calls, if the outcome of another than the last has a line that they have not
/// taken. The default line counts only against a yes.
pub(in crate::account) fn passed_over(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit, name) = (ctx.state(), spot.visit(ctx.state()), OUTCOME_VARIABLES[0]);
    let choice = visit.decision.as_ref()?;
    let read = choice.inputs.get(name)?.to_text();
    let own = spot.index + usize::from(!state.forks_at(visit));
    let mut before = state.branch(spot.branch).path[..own].iter().rev();
    let calls = before.find_map(|it| last_calls(ctx, it))?;
    let mut codes = calls.into_iter().filter_map(|call| {
        let Some(child) = call.called.last() else { return Some(Value::Null) };
        let outcome = ctx.library.instance(*child)?.outcome().cloned()?;
        (outcome.class == OutcomeClass::Completed && !words::is_yes(&outcome.code))
            .then(|| Value::from(outcome.code.as_str()))
    });
    let has_own_line = |code: &Value| {
        let mut inputs: Variables = choice.inputs.clone();
        inputs.insert(name.into(), code.clone());
        let other = route::choose(ctx, spot.branch, visit.element, &inputs).ok().flatten();
        other.into_iter().flat_map(|it| it.flows).any(|it| {
            !choice.flows.contains(&it)
                && (words::is_yes(&read) || ctx.model.definition().flow(it).condition.is_some())
        })
    };
    let other = codes.find(has_own_line)?;
    let other = if other == Value::Null { "nothing".to_owned() } else { other.to_text() };
    let (names, retry) = (vec![read, other], Some(Retry::Impossible));
    (!state.is_of_earlier_version(visit) && !waivers::covers(ctx, DebtKind::Word, visit.gave))
        .then(|| Entry { names, retry, ..Entry::new(DebtKind::Word, state, spot, visit.gave) })
}

/// The last call of each branch in a fork or in the runs for items. None if a visit has made no call at all.
fn last_calls<'c>(ctx: &'c Ctx<'_>, visit: &Visit) -> Option<Vec<&'c Visit>> {
    let (state, repeat) = (ctx.state(), &ctx.element(visit.element).extras().repeat);
    let branches = state.branches_in(Vec::from_iter(visit.region)).into_iter();
    let last =
        branches.filter_map(|it| state.branch(it).path.iter().rfind(|it| is_ended_call(ctx, it)));
    let mut last = Vec::from_iter(last);
    let has_calls = is_ended_call(ctx, visit) || !last.is_empty();
    last.retain(|_| state.forks_at(visit) || matches!(repeat, Some(Repeat::MultiInstance(_))));
    has_calls.then_some(last)
}
