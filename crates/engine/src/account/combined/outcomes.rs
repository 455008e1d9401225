//! Only the lines directly behind one call get its `calledOutcome`. Any others read nothing, or the outcome of
//! another call, and may so lead past what the file has drawn for it.

use bpmn::{ElementKind, FlowIndex, Repeat};
use expr::Value;

use super::{other_lines, unread};
use crate::account::{Entry, called, calls, choices, words};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::OutcomeClass;
use crate::flow::route;
use crate::instance::{OUTCOME_VARIABLES, Visit};

/// The debt of such lines, if the outcome of the last call, or of one beside it, has a line that they have not taken.
pub(super) fn passed_over(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit, name) = (ctx.state(), spot.visit(ctx.state()), OUTCOME_VARIABLES[0]);
    let choice = visit.decision.as_ref()?;
    choices::read_at(ctx, visit.element).find(|it| &***it == name)?;
    let read = choice.inputs.get(name).filter(|it| **it != Value::Null).map(Value::to_text);
    let behind = &state.branch(spot.branch).path[spot.index + 1..];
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
            .then(|| (outcome.code.clone(), inputs))
    };
    let calls = calls_before(ctx, spot);
    let (code, inputs) =
        calls.iter().find_map(|it| called::inside(ctx, *it.called.last()?, lost)?)?;
    let node = &ctx.element(visit.element).id;
    let told = format!(
        "a call has ended as `{code}`, and the lines of {node} have not read that (for new requests, map calledOutcome at the call)"
    );
    unread(ctx, spot, vec![code], told, Some(other_lines(ctx, spot, &inputs)))
}

/// The debt of lines that an outcome has led on, although the call that it is from is undone, or was made again and
/// broken off.
pub(super) fn outlived(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let choice = visit.decision.as_ref()?;
    let read = OUTCOME_VARIABLES.iter().find_map(|it| choice.inputs.get_key_value(*it))?;
    let (name, code) = (read.0, read.1.to_text());
    let mut mappings = choices::all(ctx).flat_map(|it| calls::outputs(ctx, it));
    let mut last = calls_before(ctx, spot);
    last.retain(|it| ctx.model.reads_behind(it.element, true, &OUTCOME_VARIABLES));
    if last.is_empty() {
        last.extend(state.visits_that_stand().into_iter().map(|it| it.1));
    }
    if *read.1 == Value::Null
        || !ctx.model.has_calls()
        || last.iter().any(|it| !it.called.is_empty())
        || mappings.any(|it| it.target == [&**name])
    {
        return None;
    }
    let mut inputs = choice.inputs.clone();
    inputs.extend(OUTCOME_VARIABLES.map(|it| (it.into(), Value::Null)));
    let node = &ctx.element(visit.element).id;
    let told =
        format!("the lines of {node} have read `{code}`, which is the outcome of an earlier call");
    let is_turned = !choices::would_take(ctx, spot.branch, visit, Some(&inputs)).is_empty();
    is_turned.then(|| unread(ctx, spot, vec![code], told, Some(other_lines(ctx, spot, &inputs))))?
}

/// The last calls on the path to the lines of a visit.
fn calls_before<'c>(ctx: &'c Ctx<'_>, spot: Spot) -> Vec<&'c Visit> {
    let (state, path) = (ctx.state(), &ctx.state().branch(spot.branch).path);
    let before = &path[..spot.index + usize::from(!state.forks_at(spot.visit(state)))];
    before.iter().rev().map(|it| last_calls(ctx, it)).find(|it| !it.is_empty()).unwrap_or_default()
}

/// True for a call that has ended or was broken off, and not for the visit around its runs.
fn is_call(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    visit.region.is_none()
        && (!visit.called.is_empty() || ctx.state().account().broken_off(visit).is_some())
}

fn has_end(ctx: &Ctx<'_>, outcome: &str) -> bool {
    let mut all = ctx.model.definition().elements.iter();
    all.any(|it| matches!(&it.kind, ElementKind::EndEvent(end) if end.outcome == outcome))
}

/// The call of a visit, or the last call of each branch in it. Of a loop, that is the last round.
fn last_calls<'c>(ctx: &'c Ctx<'_>, visit: &'c Visit) -> Vec<&'c Visit> {
    let state = ctx.state();
    let is_call = |it: &&Visit| is_call(ctx, it);
    let branches = state.branches_in(Vec::from_iter(visit.region)).into_iter();
    let inside = branches.filter_map(|it| state.branch(it).path.iter().rfind(is_call));
    let all = inside.chain(Some(visit).filter(is_call));
    match ctx.element(visit.element).extras().repeat {
        Some(Repeat::Loop { .. }) => Vec::from_iter(all.max_by_key(|it| it.gave)),
        _ => all.collect(),
    }
}
