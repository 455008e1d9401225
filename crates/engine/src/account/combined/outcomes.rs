//! Only the lines directly behind one call get its `calledOutcome`. Any others read nothing, or the outcome of
//! another call, and may so lead past what the file has drawn for it.

use bpmn::{ElementKind, FlowIndex, Repeat};
use expr::Value;

use crate::account::recount::Retry;
use crate::account::{Entry, called, choices, waivers, words};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::{DebtKind, OutcomeClass};
use crate::flow::route;
use crate::instance::{OUTCOME_VARIABLES, Visit};

/// The debt of such lines, if the outcome of the last call, or of one beside it, has a line that they have not taken.
pub(in crate::account) fn passed_over(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit, name) = (ctx.state(), spot.visit(ctx.state()), OUTCOME_VARIABLES[0]);
    let choice = visit.decision.as_ref()?;
    choices::read_at(ctx, visit.element).find(|it| &***it == name)?;
    let read = choice.inputs.get(name).filter(|it| **it != Value::Null).map(Value::to_text);
    let path = &state.branch(spot.branch).path;
    let (before, behind) = path.split_at(spot.index + usize::from(!state.forks_at(visit)));
    let lost = |there: &Ctx<'_>| {
        let outcome = there.state().outcome().filter(|it| it.class == OutcomeClass::Completed)?;
        let mut inputs = choice.inputs.clone();
        let words = [outcome.code.as_str(), outcome.class.as_str()].map(Value::from);
        inputs.extend(OUTCOME_VARIABLES.map(Into::into).into_iter().zip(words));
        let other = route::choose(ctx, spot.branch, visit.element, &inputs).ok()??;
        // The default line counts if the call could have ended with the yes that was read.
        let is_drawn = |it: &FlowIndex| {
            ctx.model.definition().flow(*it).condition.is_some()
                || read.as_deref().is_some_and(|it| words::is_yes(it) && has_end(there, it))
        };
        // A yes gives way to any other outcome, and to people who have decided instead.
        let gives_way = words::is_yes(&outcome.code)
            && (read.is_some() || behind.iter().any(|it| !it.decided.is_empty()));
        let mut missed = other.flows.iter().filter(|it| !choice.flows.contains(it));
        (!gives_way && read.as_ref() != Some(&outcome.code) && missed.any(is_drawn))
            .then(|| outcome.code.clone())
    };
    let calls = before.iter().rev().map(|it| last_calls(ctx, it)).find(|it| !it.is_empty())?;
    let code = calls.iter().find_map(|it| called::inside(ctx, *it.called.last()?, lost)?)?;
    let (names, retry) = (vec![code], Some(Retry::Impossible));
    (!state.is_of_earlier_version(visit) && !waivers::covers(ctx, DebtKind::Word, visit.gave))
        .then(|| Entry { names, retry, ..Entry::new(DebtKind::Word, state, spot, visit.gave) })
}

fn has_end(ctx: &Ctx<'_>, outcome: &str) -> bool {
    let mut all = ctx.model.definition().elements.iter();
    all.any(|it| matches!(&it.kind, ElementKind::EndEvent(end) if end.outcome == outcome))
}

/// The call of a visit, or the last call of each branch in it. Of a loop, that is the last round.
fn last_calls<'c>(ctx: &'c Ctx<'_>, visit: &'c Visit) -> Vec<&'c Visit> {
    let state = ctx.state();
    let is_call = |it: &&Visit| {
        it.region.is_none() && (!it.called.is_empty() || state.account().broken_off(it).is_some())
    };
    let branches = state.branches_in(Vec::from_iter(visit.region)).into_iter();
    let inside = branches.filter_map(|it| state.branch(it).path.iter().rfind(is_call));
    let all = inside.chain(Some(visit).filter(is_call));
    match ctx.element(visit.element).extras().repeat {
        Some(Repeat::Loop { .. }) => Vec::from_iter(all.max_by_key(|it| it.gave)),
        _ => all.collect(),
    }
}
