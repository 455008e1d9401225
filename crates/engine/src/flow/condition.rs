//! Conditional events. They are checked once nothing moves, if a variable was set in the step or
//! the event has just begun to wait. Those of a scope are also checked when its last token ends, and
//! interrupting ones before a payment. An event fires when its condition becomes true, not while it stays true.
//! See also [`super::last_look`].

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use crate::account::calls;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::repetition;
use crate::event::{ConditionChanged, IncidentCode, Wait};
use crate::flow::catch;
use crate::instance::{ActivityState, Measure, Place};
use crate::key::LocalId;

/// Checks the conditions that may have changed. True if one fired.
pub(crate) fn look(ctx: &mut Ctx<'_>) -> bool {
    let names = std::mem::take(&mut ctx.changes.names);
    let opened = std::mem::take(&mut ctx.changes.opened);
    if names.is_empty() && opened.is_empty() {
        return false;
    }
    let mut fired = false;
    ctx.in_order(|ctx| {
        for (id, trigger) in waiting(ctx) {
            let is_due = opened.contains(&id) || concerns(ctx, id, trigger, &names);
            // Another one that fired may have ended this one.
            if is_due && ctx.state().activity(id).is_some() {
                fired |= look_at(ctx, id, trigger);
            }
        }
    });
    fired
}

/// Checks the conditions that would end with a scope whose last token has ended: its event
/// sub-processes and its boundary events. True if one has interrupted the scope or given it new work.
pub(crate) fn look_before_end(ctx: &mut Ctx<'_>, scope: LocalId) -> bool {
    let (state, visit) = (ctx.state(), ctx.state().region(scope));
    let own = visit.activity;
    // The boundary events of a repeated sub-process watch all of its runs.
    let run = visit.parent.zip(visit.element).filter(|it| repetition::is_run(state, it.0, it.1));
    let runs = run.and_then(|(branch, _)| state.region(state.branch(branch).region).activity);
    let mut fired = false;
    ctx.in_order(|ctx| {
        for (id, trigger) in waiting(ctx) {
            let host = ctx.state().activity(id).and_then(|it| it.state.host());
            let is_here = host.is_some() && [Some(scope), own, runs].contains(&host);
            fired |= is_here && is_due(ctx, id, trigger) && look_at(ctx, id, trigger);
        }
    });
    let state = ctx.state();
    fired && (state.is_alive(scope) || own.is_some_and(|it| state.activity(it).is_none()))
}

/// Checks the conditions before work goes out that pays, or that a guard may have to approve, if one of them interrupts.
/// True if that has ended the branch of that work.
pub(crate) fn look_before_work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let mut due = waiting(ctx);
    due.retain(|(id, trigger)| is_due(ctx, *id, *trigger));
    if !due.iter().any(|it| interrupts(ctx, it.0))
        || !(calls::leads_to_payment(ctx, element) || calls::has_guards(ctx))
    {
        return false;
    }
    ctx.in_order(|ctx| {
        for (id, trigger) in due {
            look_at(ctx, id, trigger);
        }
    });
    ctx.state().branch(branch).at != Place::Moving
}

fn interrupts(ctx: &Ctx<'_>, id: LocalId) -> bool {
    ctx.state().activity(id).is_some_and(|it| match &ctx.element(it.element).kind {
        ElementKind::BoundaryEvent { interrupting, .. } => *interrupting,
        ElementKind::StartEvent(start) => start.interrupting,
        _ => false,
    })
}

/// True if a condition may have changed since the last [`look`].
fn is_due(ctx: &Ctx<'_>, id: LocalId, trigger: u32) -> bool {
    ctx.changes.opened.contains(&id) || concerns(ctx, id, trigger, &ctx.changes.names)
}

fn waiting(ctx: &Ctx<'_>) -> Vec<(LocalId, u32)> {
    let trigger = |state: &ActivityState| match state {
        ActivityState::Subscription(subscription) => match subscription.wait {
            Wait::Condition { trigger } => Some(trigger),
            Wait::Message { .. } | Wait::Signal { .. } => None,
        },
        _ => None,
    };
    let activities = ctx.state().activities().having(Measure::Subscriptions);
    activities.filter_map(|(id, activity)| Some((*id, trigger(&activity.state)?))).collect()
}

/// True if the condition reads a variable that has changed, or the file names such a variable.
fn concerns(ctx: &Ctx<'_>, id: LocalId, trigger: u32, names: &BTreeSet<Arc<str>>) -> bool {
    let Some(activity) = ctx.state().activity(id) else { return false };
    let Some((condition, filter)) = ctx.model.condition_of(activity.element, trigger) else {
        return false;
    };
    if filter.is_empty() {
        let program = ctx.model.program(condition);
        let mut read = program.names().iter().chain(program.signed_names());
        return read.any(|name| names.contains(name));
    }
    filter.iter().any(|name| names.contains(name.as_str()))
}

fn look_at(ctx: &mut Ctx<'_>, id: LocalId, trigger: u32) -> bool {
    let Some(activity) = ctx.state().activity(id) else { return false };
    let (branch, element) = (activity.branch, activity.element);
    let ActivityState::Subscription(subscription) = &activity.state else { return false };
    let (host, held) = (subscription.host, subscription.holds);
    let Some((condition, _)) = ctx.model.condition_of(element, trigger) else { return false };
    let value = match host.filter(|host| ctx.state().activity(*host).is_none()) {
        Some(scope) => evaluate::watched_in(ctx, scope, condition),
        None => evaluate::watched(ctx, branch, condition),
    };
    let holds = match value {
        Ok(holds) => holds,
        Err(message) => {
            let mut incidents = ctx.state().incidents().values();
            if !incidents.any(|incident| incident.activity == Some(id)) {
                ctx.raise(Some(id), branch, element, IncidentCode::ExpressionFailed, message);
            }
            return false;
        }
    };
    ctx.resolve_incidents(|incident| incident.activity == Some(id));
    if holds != held {
        ctx.emit(ConditionChanged { subscription: id, holds });
    }
    let fires = holds && !held;
    if fires {
        catch::happened(ctx, id, &Variables::new());
    }
    fires
}
