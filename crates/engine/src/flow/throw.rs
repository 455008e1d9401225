//! Business errors and escalations. Finds what catches them, from the inside outward.
//!
//! At each level, an event sub-process of the scope comes before a boundary event of the activity
//! around it. An event that names the code comes before one that catches any. An event sub-process
//! never catches what it throws itself. The others of its scope catch its escalations, but not its
//! errors.

use bpmn::{CodeTrigger, ElementIndex, ElementKind, Trigger};
use expr::Value;

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::element::{boundary_event, event_sub_process, repetition};
use crate::event::{
    ChildNews, ErrorThrown, EscalationThrown, IncidentCode, InstanceFinished, Outcome,
    OutcomeClass, Parcel,
};
use crate::flow::region;
use crate::instance::{Instance, Place};
use crate::key::LocalId;

/// An error or escalation.
#[derive(Debug, Clone)]
pub(crate) struct Thrown {
    pub(crate) kind: Kind,
    pub(crate) code: String,
    pub(crate) message: String,
    pub(crate) variables: Variables,
}

/// An error ends the activity that threw it; an escalation need not.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Kind {
    Error,
    Escalation,
    /// The end of a called process, treated as an error. Only an event that names it catches it.
    Ending,
}

/// What catches an error or escalation.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Catcher {
    /// A boundary event of an open activity.
    Boundary { host: LocalId, event: ElementIndex },
    /// An event sub-process of an open scope, named by its start event.
    SubProcess { scope: LocalId, event: ElementIndex },
    /// The calling instance.
    Caller,
}

impl Catcher {
    fn event(self) -> Option<ElementIndex> {
        match self {
            Self::Boundary { event, .. } | Self::SubProcess { event, .. } => Some(event),
            Self::Caller => None,
        }
    }
}

/// Finds what catches an error or escalation that is thrown where a branch is.
pub(crate) fn catcher(ctx: &Ctx<'_>, branch: LocalId, kind: Kind, code: &str) -> Option<Catcher> {
    let state = ctx.state();
    if state.awaited_by(branch).is_some() {
        return None;
    }
    if let Place::Activity(host) = state.branch(branch).at
        && let Some(found) = at_boundary(ctx, host, kind, code)
    {
        return Some(found);
    }
    let mut region = state.branch(branch).region;
    // The event sub-process of this scope that it comes from.
    let mut thrower = None;
    loop {
        // Nothing starts the flow of a finished instance again.
        if region == Instance::ROOT_REGION && state.outcome().is_some() {
            return None;
        }
        let visit = state.region(region);
        if let Some(event) = in_scope(ctx, region, thrower, kind, code) {
            return Some(Catcher::SubProcess { scope: region, event });
        }
        thrower = visit.element.filter(|it| ctx.element(*it).is_event_sub_process());
        if let Some(host) = visit.activity
            && let Some(found) = at_boundary(ctx, host, kind, code)
        {
            return Some(found);
        }
        match visit.parent {
            Some(parent) => region = state.branch(parent).region,
            None if kind == Kind::Ending => return None,
            None => return state.parent().map(|_| Catcher::Caller),
        }
    }
}

fn at_boundary(ctx: &Ctx<'_>, host: LocalId, kind: Kind, code: &str) -> Option<Catcher> {
    let activity = ctx.state().activity(host)?;
    // Boundary events of a repeated activity belong to all its runs, not to one.
    if repetition::is_run(ctx.state(), activity.branch, activity.element) {
        return None;
    }
    let events = ctx.element(activity.element).boundary.iter().copied();
    let triggers = |event: ElementIndex| match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } => catch.triggers.as_slice(),
        _ => &[],
    };
    let event = best(events.map(|event| (event, triggers(event))), kind, code)?;
    Some(Catcher::Boundary { host, event })
}

fn in_scope(
    ctx: &Ctx<'_>,
    region: LocalId,
    thrower: Option<ElementIndex>,
    kind: Kind,
    code: &str,
) -> Option<ElementIndex> {
    let visit = ctx.state().region(region);
    if !event_sub_process::is_scope(ctx, region) || (thrower.is_some() && kind != Kind::Escalation)
    {
        return None;
    }
    let starts = ctx.model.event_starts(visit.element).iter().copied();
    let starts = starts.filter(|start| ctx.element(*start).parent != thrower);
    let triggers = |event: ElementIndex| match &ctx.element(event).kind {
        ElementKind::StartEvent(start) => start.triggers.as_slice(),
        _ => &[],
    };
    best(starts.map(|event| (event, triggers(event))), kind, code)
}

/// The first event that names the code, or else the first that catches any.
fn best<'a>(
    events: impl Iterator<Item = (ElementIndex, &'a [Trigger])>,
    kind: Kind,
    code: &str,
) -> Option<ElementIndex> {
    let mut any = None;
    for (event, triggers) in events {
        for trigger in triggers.iter().filter_map(|trigger| of_kind(trigger, kind)) {
            match &trigger.code {
                Some(named) if named == code => return Some(event),
                None if kind != Kind::Ending => any = any.or(Some(event)),
                Some(_) | None => {}
            }
        }
    }
    any
}

fn of_kind(trigger: &Trigger, kind: Kind) -> Option<&CodeTrigger> {
    match (trigger, kind) {
        (Trigger::Error(trigger), Kind::Error | Kind::Ending)
        | (Trigger::Escalation(trigger), Kind::Escalation) => Some(trigger),
        _ => None,
    }
}

/// Throws where a branch is. False if nothing catches it. Then nothing has happened, except an
/// entry in the trace.
pub(crate) fn throw(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    thrown: &Thrown,
) -> bool {
    let found = catcher(ctx, branch, thrown.kind, &thrown.code);
    if found.is_none() && thrown.kind == Kind::Ending {
        return false;
    }
    let caught_by = found.and_then(Catcher::event);
    let (code, at) = (thrown.code.clone(), ctx.now);
    match thrown.kind {
        Kind::Error | Kind::Ending => {
            let message = thrown.message.clone();
            ctx.emit(ErrorThrown { branch, element, code, message, caught_by, at });
        }
        Kind::Escalation => {
            ctx.emit(EscalationThrown { branch, element, code, caught_by, at });
        }
    }
    match found {
        None => return false,
        Some(Catcher::Boundary { host, event }) => {
            let variables = brought(ctx, event, thrown);
            boundary_event::happen(ctx, host, event, &variables);
        }
        Some(Catcher::SubProcess { scope, event }) => {
            let variables = brought(ctx, event, thrown);
            event_sub_process::happen(ctx, scope, event, &variables);
        }
        Some(Catcher::Caller) => to_caller(ctx, element, thrown),
    }
    true
}

/// The variables for the catching event: the thrown ones, and code and message if the event names
/// variables for them.
fn brought(ctx: &Ctx<'_>, event: ElementIndex, thrown: &Thrown) -> Variables {
    let mut variables = thrown.variables.clone();
    let triggers: &[Trigger] = match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } => &catch.triggers,
        ElementKind::StartEvent(start) => &start.triggers,
        _ => &[],
    };
    for trigger in triggers.iter().filter_map(|trigger| of_kind(trigger, thrown.kind)) {
        if let Some(name) = &trigger.code_variable {
            variables.insert(name.as_str().into(), Value::from(thrown.code.as_str()));
        }
        if let Some(name) = &trigger.message_variable {
            let message = Some(thrown.message.as_str()).filter(|it| !it.is_empty());
            variables.insert(name.as_str().into(), message.map_or(Value::Null, Value::from));
        }
    }
    variables
}

/// Tells the caller. An error ends this instance.
fn to_caller(ctx: &mut Ctx<'_>, element: ElementIndex, thrown: &Thrown) {
    let Some(caller) = ctx.state().parent() else { return };
    let (code, variables) = (thrown.code.clone(), thrown.variables.clone());
    let (parent, call) = (caller.instance, caller.call);
    let mut results = ctx.state().variables();
    results.extend(thrown.variables.clone());
    if !results.is_empty() {
        let news = ChildNews::Results { variables: results };
        ctx.post(Parcel::ToParent { parent, call, news });
    }
    match thrown.kind {
        Kind::Escalation => {
            let news = ChildNews::Escalation { code, variables };
            ctx.post(Parcel::ToParent { parent, call, news });
        }
        Kind::Error | Kind::Ending => {
            region::cancel(ctx, Instance::ROOT_REGION);
            let news = ChildNews::Error { code, message: thrown.message.clone(), variables };
            ctx.post(Parcel::ToParent { parent, call, news });
            let outcome = Outcome {
                class: OutcomeClass::Terminated,
                code: thrown.code.clone(),
                end_node: Some(element),
                at: ctx.now,
            };
            ctx.emit(InstanceFinished { outcome, conclusion: None });
        }
    }
}

/// Throws an error from an element that has no other way out. If nothing catches it, there is an
/// incident.
pub(crate) fn throw_or_stop(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    thrown: &Thrown,
) {
    if !throw(ctx, branch, element, thrown) {
        ctx.park(branch, element, IncidentCode::ErrorNotCaught, not_caught(&thrown.code));
    }
}

/// Text of the incident for an error that nothing catches.
pub(crate) fn not_caught(code: &str) -> String {
    format!(
        "nothing catches the error {code}; deploy a version with a boundary event or event \
         sub-process for it, or mend what throws it and resolve the incident"
    )
}

/// Throws an escalation. If nothing catches it, the branch simply goes on.
pub(crate) fn escalate(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    code: String,
    variables: Variables,
) {
    let thrown = Thrown { kind: Kind::Escalation, code, message: String::new(), variables };
    throw(ctx, branch, element, &thrown);
}
