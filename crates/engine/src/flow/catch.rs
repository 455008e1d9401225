//! Waiting for events: messages, times, signals and conditions, at whatever element, and what
//! follows when they happen.
//!
//! A waiting event is an activity. Either it holds the token of its branch, or it watches a host. A
//! host is an activity (for boundary events and gates) or the region visit of a scope (for event
//! sub-processes).

use bpmn::{ElementIndex, ElementKind, MessageTrigger, Timer, Trigger};

use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::element::{boundary_event, event_sub_process};
use crate::event::{
    FlowTaken, GatePassed, IncidentCode, NodeEntered, Parcel, Purpose, SubscriptionFired,
    SubscriptionOpened, TimerArmed, TimerFired, Wait,
};
use crate::flow::region;
use crate::instance::ActivityState;
use crate::key::LocalId;
use crate::time::schedule::Schedule;
use crate::time::timer;

/// True for an event that only happens at a time, and only once.
pub(crate) fn happens_once(triggers: &[Trigger]) -> bool {
    let once = |it: &Trigger| {
        matches!(it, Trigger::Timer(Timer::Date(_) | Timer::Duration(_) | Timer::BusinessTime(_)))
    };
    triggers.iter().all(once)
}

/// An event to wait for, with evaluated expressions.
#[derive(Debug)]
pub(crate) enum Watch {
    Time(Schedule),
    Event(Wait),
}

/// Why it is impossible to wait for an event.
pub(crate) type CantWait = (IncidentCode, String);

/// Evaluates the events of triggers. Triggers that need no waiting are left out.
pub(crate) fn watch_all(
    ctx: &Ctx<'_>,
    branch: LocalId,
    triggers: &[Trigger],
) -> Result<Vec<Watch>, CantWait> {
    let mut watches = Vec::new();
    for (index, trigger) in (0u32..).zip(triggers) {
        watches.push(match trigger {
            Trigger::Message(trigger) => message(ctx, branch, trigger)?,
            Trigger::Timer(timer) => Watch::Time(timer::schedule_of(ctx, branch, timer)?),
            Trigger::Signal { name, .. } => {
                let name = evaluate::text(ctx, branch, name).map_err(failed)?;
                Watch::Event(Wait::Signal { name: name.into() })
            }
            Trigger::Condition { .. } => Watch::Event(Wait::Condition { trigger: index }),
            Trigger::Error(_)
            | Trigger::Escalation(_)
            | Trigger::Compensation
            | Trigger::Cancel
            | Trigger::Link { .. } => continue,
        });
    }
    Ok(watches)
}

/// Evaluates the name and key of a message to wait for.
pub(crate) fn message(
    ctx: &Ctx<'_>,
    branch: LocalId,
    trigger: &MessageTrigger,
) -> Result<Watch, CantWait> {
    let name = evaluate::text(ctx, branch, &trigger.name).map_err(failed)?;
    let key = trigger.correlation_key.as_ref();
    let correlation_key = evaluate::optional(key, |key| evaluate::key(ctx, branch, key));
    let correlation_key = correlation_key.map_err(failed)?.unwrap_or_else(|| own_key(ctx));
    let bytes = name.len().max(correlation_key.len());
    if bytes > ctx.limits.id_bytes_max {
        let bytes_max = ctx.limits.id_bytes_max;
        return Err(failed(format!(
            "the name or key of the message has {bytes} bytes, the limit is {bytes_max}"
        )));
    }
    Ok(Watch::Event(Wait::Message { name: name.into(), correlation_key: correlation_key.into() }))
}

/// The correlation key of an instance's messages if the file has none.
pub(crate) fn own_key(ctx: &Ctx<'_>) -> String {
    let state = ctx.state();
    state.business_key().map_or_else(|| state.key().to_string(), str::to_owned)
}

fn failed(message: String) -> CantWait {
    (IncidentCode::ExpressionFailed, message)
}

/// Opens activities for these events. With a host, they watch it. Without one, there is only one
/// event, and it holds the token.
pub(crate) fn arm_all(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    host: Option<LocalId>,
    watches: Vec<Watch>,
) {
    for watch in watches {
        let id = ctx.next_id();
        let at = ctx.now;
        match watch {
            Watch::Time(schedule) => timer::arm(
                ctx,
                TimerArmed {
                    timer: id,
                    branch,
                    element,
                    host,
                    due: schedule.due,
                    repeats_left: schedule.repeats_left,
                    every: schedule.every,
                    purpose: Purpose::Event,
                    at,
                },
            ),
            Watch::Event(wait) => {
                let asked = wait.clone();
                ctx.emit(SubscriptionOpened { subscription: id, branch, element, host, wait, at });
                if let Wait::Message { name, correlation_key } = asked {
                    ctx.post(Parcel::Subscribe { subscription: id, name, correlation_key });
                }
            }
        }
    }
}

/// The event of an open timer or subscription has happened. The caller has checked that it is open.
pub(crate) fn happened(ctx: &mut Ctx<'_>, id: LocalId, variables: &Variables) {
    let Some(activity) = ctx.state().activity(id) else { return };
    let (branch, element, host) = (activity.branch, activity.element, activity.state.host());
    let stays = stays_open(ctx, id);
    close(ctx, id, stays);
    let Some(host) = host else {
        region::close_attached(ctx, id);
        ctx.bring(branch, element, variables);
        return ctx.push(Move::Leave { branch, element });
    };
    if ctx.state().activity(host).is_none() {
        return event_sub_process::happen(ctx, host, element, variables);
    }
    let waits_for_all = match &ctx.element(element).kind {
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => catch.all,
        _ => false,
    };
    if waits_for_all && region::watchers(ctx.state(), host).any(|it| it.element == element) {
        return ctx.bring(branch, element, variables);
    }
    if let ElementKind::BoundaryEvent { .. } = ctx.element(element).kind {
        return boundary_event::happen(ctx, host, element, variables);
    }
    pass_gate(ctx, host, element, variables);
}

/// True for an event that does not end its host, so that it may happen again.
fn stays_open(ctx: &Ctx<'_>, id: LocalId) -> bool {
    let Some(activity) = ctx.state().activity(id) else { return false };
    if !matches!(activity.state, ActivityState::Subscription(_)) {
        return false;
    }
    match &ctx.element(activity.element).kind {
        ElementKind::BoundaryEvent { interrupting, catch, .. } => !*interrupting && !catch.all,
        ElementKind::StartEvent(start) => !start.interrupting,
        _ => false,
    }
}

fn close(ctx: &mut Ctx<'_>, id: LocalId, stays: bool) {
    let at = ctx.now;
    let Some(activity) = ctx.state().activity(id) else { return };
    match &activity.state {
        ActivityState::Timer(state) => {
            let (branch, element, state) = (activity.branch, activity.element, state.clone());
            ctx.emit(TimerFired { timer: id, at });
            timer::rearm(ctx, branch, element, &state);
        }
        _ => ctx.emit(SubscriptionFired { subscription: id, stays, at }),
    }
}

/// The token of a gate goes on at the event that happened.
fn pass_gate(ctx: &mut Ctx<'_>, gate: LocalId, element: ElementIndex, variables: &Variables) {
    let (branch, at) = {
        let activity = ctx.state().activity(gate).expect("the gate is open");
        (activity.branch, activity.element)
    };
    ctx.emit(GatePassed { activity: gate, at: ctx.now });
    region::close_attached(ctx, gate);
    if at != element {
        let definition = ctx.model.definition();
        let mut ways = ctx.element(at).outgoing.iter().copied();
        let way = ways.find(|flow| definition.flow(*flow).target == element);
        if let Some(flow) = way {
            if crate::account::refusals::end_if_lost_by(ctx, branch, &[flow]) {
                return;
            }
            ctx.emit(FlowTaken { branch, flow });
        }
        ctx.emit(NodeEntered { branch, element, flow: way, at: ctx.now });
    }
    ctx.bring(branch, element, variables);
    ctx.push(Move::Leave { branch, element });
}
