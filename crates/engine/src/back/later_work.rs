//! Checks whether a person or a worker has worked on what followed a decision.

use bpmn::{Element, ElementKind, ServiceTask, Throw, Trigger};

use super::target::Spot;
use super::{
    event_branches, later_rounds, leave, moved, passed_joins, reopen_around, set_aside,
    straight_back,
};
use crate::NodeSide;
use crate::account::{called, has_effect};
use crate::approval::is_approval;
use crate::ctx::Ctx;
use crate::element::handler::{self, Phase};
use crate::event::{Automatic, Done};
use crate::instance::{Activity, ActivityState, Instance, ItemState, Job, Place, Task};

/// The reason if an event handler has run at a node.
const HANDLED: &str = "an event handler has run";

/// Why the visits after a given one can't simply be closed. None if they can. If its branch has
/// ended, this includes the visits after the activities around it.
pub(super) fn why_not(ctx: &Ctx<'_>, spot: Spot, reading_counts: bool) -> Option<String> {
    let around = reopen_around::around(ctx.state(), spot.branch).unwrap_or_default();
    let followed = around.iter().find_map(|it| {
        let mut followers = it.followers(ctx).into_iter();
        let worked = followers.find_map(|later| worked_at(ctx, later, reading_counts));
        worked.or_else(|| since(ctx, it.at, reading_counts))
    });
    let followed = followed.or_else(|| since(ctx, spot, reading_counts));
    followed.or_else(|| reopen_around::why_not(ctx, &around, spot)).or_else(|| {
        let node = later_rounds::holding_back(ctx.model, ctx.state(), spot)?;
        Some(format!("{} has had the request in a later round", ctx.element(node).id))
    })
}

/// A reason among the later visits of the same branch.
fn since(ctx: &Ctx<'_>, spot: Spot, reading_counts: bool) -> Option<String> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let has_paid = visit.done.as_ref().is_some_and(|it| is_approval(it.decision.as_deref()));
    if has_paid && has_effect(ctx.element(visit.element)) {
        return Some(format!("{} has paid", ctx.element(visit.element).id));
    }
    if handlers_ran_behind(ctx, spot) {
        let own = ctx.element(spot.visit(state).element);
        return Some(format!("an event handler of {} has run since", own.id));
    }
    if let Some((_, step)) = spot.visit(state).steps.iter().find(|(_, step)| !step.before) {
        return Some(format!(
            "a temporary step behind {} was decided since",
            ctx.element(step.element).id
        ));
    }
    if let Some(ActivityState::Task(step)) = open_at(state, spot).map(|open| &open.state)
        && let Some(why) = on_task(step, &ctx.element(spot.visit(state).element).id, reading_counts)
    {
        return Some(why);
    }
    let next = spot.index + 1 + straight_back::passed_over(state, spot);
    let mut visits = leave::visits_from(state, spot.branch, next);
    // Branches that stayed when a fork was passed again do not depend on this visit.
    visits.retain(|later| !set_aside::has_stayed(state, later.branch, spot.branch));
    let passed = visits.iter().find_map(|later| worked_at(ctx, *later, reading_counts));
    let passed = passed.or_else(|| moved_away(ctx, spot, &visits));
    let joined = || joined(ctx, spot, next);
    let happened = || began_beside(ctx, &visits);
    let parts = || {
        let why = "its branch has joined another since";
        passed_joins::would_part(state, spot).then(|| why.to_owned())
    };
    let found = passed.or_else(joined).or_else(parts).or_else(happened);
    found.or_else(|| worked_beside(ctx, spot, reading_counts)).or_else(|| {
        let node = event_branches::lost_by_retract(ctx, spot)?;
        Some(format!("that would undo {}, which an event has led to", ctx.element(node).id))
    })
}

/// A move among later visits to a node that the flow may not come to again.
fn moved_away(ctx: &Ctx<'_>, spot: Spot, later: &[Spot]) -> Option<String> {
    let (model, state, from) = (ctx.model, ctx.state(), spot.visit(ctx.state()).element);
    let targets = later.iter().filter_map(|it| moved::target_at(model, state, *it));
    let node = moved::led_past(model, from, &Vec::from_iter(targets))
        .or_else(|| later.iter().find_map(|it| moved::left_out_from(model, state, from, *it)))?;
    Some(format!("the flow was moved to {} since", ctx.element(node).id))
}

/// True if an event handler after the work of a visit has run, or is running.
fn handlers_ran_behind(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let element = spot.visit(ctx.state()).element;
    match open_at(ctx.state(), spot).map(|open| &open.state) {
        Some(ActivityState::Job(Job { handler: Some(next), attempt, .. })) => {
            *attempt > 0 || !handler::is_first(ctx, element, *next)
        }
        Some(_) => false,
        None => handler::has(ctx, element, Phase::After),
    }
}

/// The open activity of a visit.
fn open_at(state: &Instance, spot: Spot) -> Option<&Activity> {
    let branch = state.branch(spot.branch);
    match branch.at {
        Place::Activity(activity) if spot.index + 1 == branch.path.len() => {
            // Behind its work, a node counts as passed.
            state.activity(activity).filter(|it| it.state.continues() != Some(NodeSide::After))
        }
        _ => None,
    }
}

/// What somebody did at one later visit.
fn worked_at(ctx: &Ctx<'_>, later: Spot, reading_counts: bool) -> Option<String> {
    let visit = later.visit(ctx.state());
    let element = ctx.element(visit.element);
    if !visit.steps.is_empty() {
        return Some(format!("a temporary step at {} was decided since", element.id));
    }
    // Some people may have voted before the deadline.
    let by_people = |done: &&Done| match done.automatic {
        None => true,
        Some(Automatic::Deadline) => !done.handlers.is_empty(),
        Some(_) => false,
    };
    if let Some(done) = visit.done.as_deref().filter(by_people) {
        let who = done.handlers.first().map_or("somebody", String::as_str);
        return Some(format!("{who} has decided {} since", element.id));
    }
    if let Some(open) = open_at(ctx.state(), later) {
        return worked_on(ctx, open, element, reading_counts);
    }
    let handled = || ctx.element(visit.element).extras().handlers.first().map(|_| HANDLED);
    let what = handled().or_else(|| passed(element, visit.region.is_some()));
    what.map(|what| format!("{what} at {}", element.id))
}

/// Something that happened at a passed element and can't be undone by closing it.
fn passed(element: &Element, held_inner: bool) -> Option<&'static str> {
    let sends = |throws: &[Throw]| throws.iter().any(|it| !matches!(it, Throw::Link { .. }));
    match &element.kind {
        ElementKind::ServiceTask(service) if matches!(**service, ServiceTask::Job(_)) => {
            Some("a job was completed")
        }
        ElementKind::CallActivity(_) if !held_inner => Some("a called instance has finished"),
        ElementKind::CatchEvent(catch) if matches!(catch.triggers[..], [Trigger::Link { .. }]) => {
            None
        }
        ElementKind::CatchEvent(_)
        | ElementKind::BoundaryEvent { .. }
        | ElementKind::ReceiveTask { .. } => Some("something that was waited for has happened"),
        ElementKind::ThrowEvent(throws) if sends(throws) => Some("something was sent"),
        ElementKind::EndEvent(end) if sends(&end.throws) => Some("something was sent"),
        ElementKind::SubProcess { .. } if element.is_event_sub_process() => {
            Some("an event has happened")
        }
        _ => None,
    }
}

/// What somebody did with an open activity.
fn worked_on(
    ctx: &Ctx<'_>,
    open: &Activity,
    element: &Element,
    reading_counts: bool,
) -> Option<String> {
    let id = &element.id;
    let handled = |ran: bool| ran.then(|| format!("{HANDLED} at {id}"));
    let before = || handled(handler::has(ctx, open.element, Phase::Before));
    match &open.state {
        ActivityState::Task(task) => on_task(task, id, reading_counts).or_else(before),
        ActivityState::Job(job)
            if job.continues.is_some()
                && !element.is_event_sub_process()
                && !matches!(element.kind, ElementKind::BoundaryEvent { .. }) =>
        {
            None
        }
        ActivityState::Job(job) if job.continues.is_some() => {
            Some(format!("the event of {id} has happened"))
        }
        ActivityState::Job(job) if job.attempt > 0 => {
            Some(format!("a worker has begun with the job of {id}"))
        }
        ActivityState::Job(Job { handler: Some(next), .. }) => {
            let is_first = handler::is_first(ctx, open.element, *next);
            let worked = || passed(element, false).map(|what| format!("{what} at {id}"));
            let is_behind = handler::phase(ctx, open.element, *next) == Some(Phase::After);
            let done = || if is_behind { before().or_else(worked) } else { None };
            handled(!is_first).or_else(done)
        }
        ActivityState::Call(call)
            if call.worked || call.child.is_some_and(|it| called::has_worked(ctx, it)) =>
        {
            Some(format!("somebody has worked in the process that {id} calls"))
        }
        ActivityState::Compensation { .. } => Some(format!("{id} undoes what was done before")),
        ActivityState::Loop(state) if state.done > 0 => {
            Some(format!("{} runs of {id} are over", state.done))
        }
        // The runs have the handlers.
        ActivityState::Loop(_) => None,
        // A running event sub-process means that its event happened.
        ActivityState::SubProcess { .. } if element.is_event_sub_process() => {
            Some(format!("the event of {id} has happened"))
        }
        ActivityState::Parked { .. }
        | ActivityState::SubProcess { .. }
        | ActivityState::Job(_)
        | ActivityState::Timer(_)
        | ActivityState::Subscription(_)
        | ActivityState::Gate
        | ActivityState::Call(_) => before(),
    }
}

fn on_task(task: &Task, node: &str, reading_counts: bool) -> Option<String> {
    for item in task.items.values() {
        // Votes of a reopened task may be older, and nobody has worked on an automatic one.
        if let ItemState::Decided { by, carried: None, .. } = &item.state {
            return Some(format!("{by} has voted at {node} since"));
        }
        if reading_counts && item.read_at.is_some() {
            let who = item.data.assignee.as_deref().unwrap_or("somebody");
            return Some(format!("{who} has opened the task of {node}"));
        }
    }
    None
}

/// A join after the visit, where other branches were merged with this one. They would be lost.
fn joined(ctx: &Ctx<'_>, spot: Spot, next: usize) -> Option<String> {
    let state = ctx.state();
    let later = next..state.branch(spot.branch).path.len();
    let mut later = later.map(|index| Spot { index, ..spot });
    let join =
        later.find(|later| passed_joins::others_began(ctx.model, state, *later).is_some())?;
    Some(format!("the join {} has fired", ctx.element(join.visit(state).element).id))
}

/// An event that started a branch after the visit.
fn began_beside(ctx: &Ctx<'_>, visits: &[Spot]) -> Option<String> {
    let state = ctx.state();
    let began = event_branches::of(state, visits);
    let event = began.first().and_then(|branch| state.branch(*branch).path.first())?;
    Some(format!("the event {} has happened", ctx.element(event.element).id))
}

/// What somebody did since the decision on a branch that an event of the task itself started. It
/// would be undone together with the task.
fn worked_beside(ctx: &Ctx<'_>, spot: Spot, reading_counts: bool) -> Option<String> {
    let state = ctx.state();
    let since = spot.visit(state).done.as_ref()?.at;
    let is_later = |it: &&Spot| {
        let visit = it.visit(state);
        **it != spot && (visit.at > since || visit.done.as_ref().is_some_and(|it| it.at > since))
    };
    let began = event_branches::with(state, vec![spot]);
    began.iter().filter(is_later).find_map(|later| worked_at(ctx, *later, reading_counts))
}
