//! Calls beside each other share `calledOutcome`, so a line behind them reads that of the last.

use expr::Value;

use crate::account::recount::Retry;
use crate::account::{Entry, waivers, words};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{DebtKind, OutcomeClass};
use crate::flow::route;
use crate::instance::{OUTCOME_VARIABLES, Visit};

/// The debt of such lines, if the outcome of another call has a line of its own that they have not taken.
pub(in crate::account) fn passed_over(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit, name) = (ctx.state(), spot.visit(ctx.state()), OUTCOME_VARIABLES[0]);
    let choice = visit.decision.as_ref()?;
    let read = choice.inputs.get(name)?.to_text();
    let inside = |it: &Visit| state.visits_in(Vec::from_iter(it.region));
    let has_calls =
        |it: &&Visit| !it.called.is_empty() || inside(it).iter().any(|it| !it.1.called.is_empty());
    let own = spot.index + usize::from(!state.forks_at(visit));
    let last = state.branch(spot.branch).path[..own].iter().rfind(has_calls)?;
    let calls = inside(last).into_iter().map(|it| it.1).filter(|it| is_beside(ctx, last, it));
    let ended = calls.filter_map(|it| ctx.library.instance(*it.called.last()?)?.outcome().cloned());
    let mut codes = ended.filter(|it| it.class == OutcomeClass::Completed).map(|it| it.code);
    let has_own_line = |code: &String| {
        let mut inputs: Variables = choice.inputs.clone();
        inputs.insert(name.into(), Value::from(code.as_str()));
        let other = route::choose(ctx, spot.branch, visit.element, &inputs).ok().flatten();
        other.into_iter().flat_map(|it| it.flows).any(|it| {
            !choice.flows.contains(&it) && ctx.model.definition().flow(it).condition.is_some()
        })
    };
    let other = codes.find(|it| !words::is_yes(it) && has_own_line(it))?;
    let (names, retry) = (vec![read, other], Some(Retry::Impossible));
    (!state.is_of_earlier_version(visit) && !waivers::covers(ctx, DebtKind::Word, visit.gave))
        .then(|| Entry { names, retry, ..Entry::new(DebtKind::Word, state, spot, visit.gave) })
}

/// True for a visit in a fork or in the runs for items, if no later call on its branch has replaced its outcome.
fn is_beside(ctx: &Ctx<'_>, around: &Visit, visit: &Visit) -> bool {
    let state = ctx.state();
    let has_items =
        matches!(ctx.element(around.element).extras().repeat, Some(bpmn::Repeat::MultiInstance(_)));
    let branches = state.branches_in(Vec::from_iter(around.region)).into_iter();
    let mut last =
        branches.filter_map(|it| state.branch(it).path.iter().rfind(|it| !it.called.is_empty()));
    (has_items || state.forks_at(around)) && last.any(|it| std::ptr::eq(it, visit))
}
