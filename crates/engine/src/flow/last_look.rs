//! A conditional boundary event that leads to a guard also sees what its activity is completed with.
//!
//! Other conditions end with their activity, before its results are set. This one would leave out the people who are
//! drawn for just these results, so it is checked once more before the flow leaves the activity. A call that pays
//! gets such a look before it begins.

use bpmn::{ElementIndex, ElementKind, Trigger};
use expr::Value;

use crate::account::{self, Point, calls, rests, weight};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::element::{self, boundary_event};
use crate::event::{IncidentCode, OutcomeClass, RouteDecided};
use crate::instance::{OUTCOME_VARIABLES, Stage};
use crate::is_refusal;
use crate::key::LocalId;

/// Lets those events of a finished activity happen. True if the branch does not take the lines of the activity now.
pub(crate) fn leads_away(ctx: &mut Ctx<'_>, branch: LocalId, host: ElementIndex) -> bool {
    for event in ctx.element(host).boundary.iter().copied() {
        let ElementKind::BoundaryEvent { interrupting, .. } = ctx.element(event).kind else {
            continue;
        };
        let done_at = ctx.state().branch(branch).path.last().map_or(0, |it| it.gave);
        let holds = holds(ctx, branch, event, done_at);
        if holds == Ok(false) || !leads_to_guard(ctx, event, host) || says_no(ctx, branch, host) {
            continue;
        }
        if let Err(message) = holds {
            ctx.stop(branch, host, Stage::Leaving, IncidentCode::ExpressionFailed, message);
            return true;
        }
        if interrupting {
            let (inputs, flows) = (Variables::new(), Vec::new());
            ctx.emit(RouteDecided { branch, element: host, inputs, flows });
            ctx.push(Move::Enter { branch, element: event });
            return true;
        }
        if !boundary_event::has_begun(ctx, branch, event) && !opens_again(ctx, branch) {
            // It is entered at once, so that the next look knows that it has begun.
            let beside = boundary_event::open_beside(ctx, branch);
            element::enter(ctx, beside, event, None);
        }
    }
    false
}

/// Lets an event happen that would end a paying call as soon as that has begun. Its instance could pay before it hears
/// of that. True if one did.
pub(crate) fn spares_call(ctx: &mut Ctx<'_>, branch: LocalId, call: ElementIndex) -> bool {
    let source = ctx.element(call);
    if !matches!(source.kind, ElementKind::CallActivity(_)) || source.extras().repeat.is_some() {
        return false;
    }
    let events = source.boundary.iter().copied();
    let events = Vec::from_iter(events.filter(|it| holds(ctx, branch, *it, 0) == Ok(true)));
    let ends_it = |event: &ElementIndex| {
        matches!(ctx.element(*event).kind, ElementKind::BoundaryEvent { interrupting: true, .. })
    };
    let last = events.iter().position(ends_it).filter(|_| calls::leads_to_payment(ctx, call));
    let Some(last) = last else { return false };
    ctx.in_order(|ctx| {
        for &element in &events[..last] {
            let beside = boundary_event::open_beside(ctx, branch);
            ctx.push(Move::Enter { branch: beside, element });
        }
        ctx.clear_locals(branch);
        ctx.push(Move::Enter { branch, element: events[last] });
    });
    true
}

/// True if a condition alone sets off an event now. Of the variables that it names, one must have changed `since`.
fn holds(ctx: &Ctx<'_>, branch: LocalId, event: ElementIndex, since: u64) -> Result<bool, String> {
    let triggers = match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } if !catch.all || catch.triggers.len() == 1 => {
            &catch.triggers
        }
        _ => return Ok(false),
    };
    let is_new = |name: &String| {
        ctx.changes.names.contains(name.as_str()) || ctx.state().changed_at(name) >= since
    };
    for trigger in triggers {
        if let Trigger::Condition { condition, variables } = trigger
            && (variables.is_empty() || variables.iter().any(is_new))
            && evaluate::watched(ctx, branch, condition)?
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// In a process with guards, a rejected end counts as one.
fn leads_to_guard(ctx: &Ctx<'_>, event: ElementIndex, host: ElementIndex) -> bool {
    let (definition, source) = (ctx.model.definition(), ctx.element(host));
    // What a payment has done is no reason to ask about it, or to make it again.
    let leads_back =
        || account::can_reach(definition, [Point::In(event)], None).contains(&Point::In(host));
    if source.extras().pays.unwrap_or_else(|| account::has_effect(source) && leads_back()) {
        return false;
    }
    if !account::can_approve(definition, Point::In(event), None) {
        return calls::has_guards(ctx);
    }
    let ahead = account::can_reach(definition, [Point::In(event)], Some(host));
    ahead.into_iter().any(|at| match (at, &ctx.element(at.element()).kind) {
        (Point::In(task), ElementKind::UserTask(_)) => !rules_of(ctx, task).guarded.is_empty(),
        (Point::In(_), ElementKind::CallActivity(_)) => calls::has_guards(ctx),
        _ => false,
    })
}

/// True if the activity has refused the request or holds it back. That is for its lines to read.
fn says_no(ctx: &Ctx<'_>, branch: LocalId, host: ElementIndex) -> bool {
    let state = ctx.state();
    let word = state.branch(branch).path.last().and_then(|it| state.decision_at(it));
    let rejected = Value::from(OutcomeClass::Rejected.as_str());
    word.is_some_and(|it| is_refusal(it) || weight::holds_back(ctx, host, it))
        || (matches!(ctx.element(host).kind, ElementKind::CallActivity(_))
            && state.variable(branch, OUTCOME_VARIABLES[1]) == Some(&rejected))
}

/// True for a task that is asked again about its own results. Its events happen when it opens.
fn opens_again(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let path = &ctx.state().branch(branch).path;
    path.last().is_some_and(|it| it.done.is_some())
        && rests::outdated(ctx, Some(branch))
            .iter()
            .any(|it| it.spot.branch == branch && it.spot.index + 1 == path.len())
}
