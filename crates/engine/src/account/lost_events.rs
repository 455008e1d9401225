//! Nobody sends a message or a signal a second time. If the engine goes back by itself to before the wait for one, that
//! wait may end in another way, for example by its timer. Whoever the event had led to is still owed. If a person takes
//! the flow back, that holds for the guards who have not approved the present values.

use bpmn::{Element, ElementIndex, ElementKind, Mode, OnReject, Trigger};

use super::combined::appeals::guard_as_much;
use super::dropped::{self, OF_EARLIER_CALL};
use super::recount::Retry;
use super::{
    Entry, Point, called, calls, can_approve, can_reach, choices, interrupted, rests, times,
    waivers, way,
};
use crate::approval::earlier_call::{self, Shared};
use crate::back::{return_to_caller, rules_of};
use crate::ctx::Ctx;
use crate::event::{Cause, DebtKind};
use crate::instance::{Doer, EffectState, Instance};
use crate::is_yes;
use crate::key::LocalId;

/// An undone task or call, and the id of its debt.
type Undone = (ElementIndex, u64);

/// The debts for the tasks and calls behind such an event, before the work of a branch or before the end.
pub(super) fn owed(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let (state, account) = (ctx.state(), ctx.state().account());
    let undone = account.asked_again().filter(|it| !is_settled(ctx, *it)).filter_map(|node| {
        let opened = account.opening(node).map(|it| it.at);
        Some((node, opened.filter(|it| *it > account.submitted_at())?))
    });
    let undone = undone.chain(returned_guards(ctx)).chain(not_reached(ctx)).collect();
    let mut found = behind(ctx, to, undone, |event| state.visits(event) > 0);
    let of_earlier_call = |there: &Ctx<'_>, shared: Shared| {
        let visited = |here: ElementIndex| {
            earlier_call::same_node(ctx, here, there).filter(|it| there.state().visits(*it) > 0)
        };
        let nodes = choices::all(ctx)
            .filter(|it| shared.round && visited(*it).is_some_and(|node| !is_settled(there, node)));
        behind(ctx, to, nodes.map(|it| (it, OF_EARLIER_CALL)).collect(), |it| visited(it).is_some())
    };
    found.extend(earlier_call::replaced(ctx, of_earlier_call).into_iter().flatten());
    if found.is_empty() {
        found = of_undone_calls(ctx, to);
    }
    found
}

/// The debts for the guards that have said otherwise in the undone instances of this call.
fn of_undone_calls(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let has_wait = choices::all(ctx).any(|it| Wait::of(ctx, it).is_some());
    let undone = if has_wait { earlier_call::undone(ctx) } else { Vec::new() };
    // The newest instance that has come to an element.
    let last_at = |node| {
        let has_come = |there: &Ctx<'_>| {
            earlier_call::same_node(ctx, node, there).filter(|it| there.state().visits(*it) > 0)
        };
        undone.iter().find_map(|it| Some((*it, called::inside(ctx, *it, has_come)??)))
    };
    let is_owed = |node: &ElementIndex| {
        let Some((key, own)) = last_at(*node) else { return false };
        let has_stand_in = || {
            let standing = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
            let new = standing
                .filter(|it| interrupted::has_approved(ctx, it) && last_at(it.element).is_none());
            guard_as_much(ctx, &Vec::from_iter(new.map(|it| it.element)), *node)
        };
        let is_outdated =
            || !earlier_call::with_same_request(ctx, *node).contains(&key) && !has_stand_in();
        let differs = |there: &Ctx<'_>| {
            let mut open = there.state().account().objections(|it| it.node == own);
            has_said_otherwise(there, own)
                || (return_to_caller::has_returned(there.state()) && open.next().is_some())
                || (last_say(there, own).is_some() && is_outdated())
        };
        called::inside(ctx, key, differs) == Some(true)
    };
    let guards = choices::all(ctx)
        .filter(|it| !undone.is_empty() && is_final_guard(ctx, *it))
        .filter(is_owed);
    behind(ctx, to, guards.map(|it| (it, OF_EARLIER_CALL)).collect(), |it| last_at(it).is_some())
}

fn is_final_guard(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    choices::is_guard(ctx, node) && rules_of(ctx, node).on_reject != OnReject::Line
}

/// The approvers whom an event was sure to lead to, if its own change has sent the flow back before they were asked.
fn not_reached(ctx: &Ctx<'_>) -> Vec<Undone> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let account = state.account();
    if !account.went_back_by_itself() {
        return Vec::new();
    }
    let events =
        choices::all(ctx).filter(|it| state.visits(*it) > 0 && Wait::of(ctx, *it).is_some());
    let events = Vec::from_iter(events);
    let nodes = choices::all(ctx).filter(|node| {
        let source = ctx.element(*node);
        way::is_decision(source)
            && !way::is_unmarked(source)
            && account.opening(*node).is_none()
            && events.iter().any(|it| {
                !can_approve(definition, Point::Out(*it), Some(*node))
                    && can_approve(definition, Point::Out(*it), None)
            })
    });
    nodes.map(|it| (it, account.cut_at())).collect()
}

/// The guards that people have undone, unless their yes holds, or a new submit has come before they said anything.
fn returned_guards(ctx: &Ctx<'_>) -> Vec<Undone> {
    let account = ctx.state().account();
    if account.cut_at() == 0 {
        return Vec::new();
    }
    let guards = choices::all(ctx)
        .filter(|it| is_final_guard(ctx, *it) && account.asked_again().all(|again| again != *it));
    let owed = guards.filter_map(|node| {
        let opened = account.opening(node)?.at;
        let is_open = opened > account.submitted_at() && last_say(ctx, node).is_none();
        (is_open || has_said_otherwise(ctx, node)).then_some((node, opened))
    });
    owed.collect()
}

/// The revision of the last decision at a node since it opened, or of the end of its call, and whether that was a yes.
fn last_say(ctx: &Ctx<'_>, node: ElementIndex) -> Option<(u64, bool)> {
    let (state, opened) = (ctx.state(), ctx.state().account().opening(node)?.at);
    if let Some(call) = state.effects().get((node, state.visits(node)))
        && let Doer::Call(_, children) = &call.work
    {
        let objects = |there: &Ctx<'_>| {
            called::is_rejected(there)
                || there.state().conclusion().is_some_and(|it| it.cause == Cause::Return)
        };
        let is_yes = !called::inside(ctx, *children.last()?, objects)?;
        return (call.state == EffectState::Done).then_some((call.revision, is_yes));
    }
    let last = state.decisions().at(node).next_back().filter(|it| it.revision > opened)?;
    Some((last.revision, last.decision.as_deref().is_none_or(is_yes)))
}

/// True for a guard that has objected, returned the request, or approved another value. Only somebody who is asked
/// for the first time stands in for it.
fn has_said_otherwise(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let (state, opened) = (ctx.state(), ctx.state().account().opening(node).map(|it| it.at));
    let is_outdated = |at: u64| {
        let standing = state.visits_that_stand().into_iter().map(|it| it.1);
        let others = standing
            .filter(|it| it.number == 1 && it.gave > at && interrupted::has_approved(ctx, it));
        let others = Vec::from_iter(others);
        rests::changed(state, Instance::ROOT_BRANCH, at, at).iter().any(|it| {
            let guards = |node| choices::concerns(ctx, node, &it.name, false);
            guards(node) && !others.iter().any(|it| guards(it.element))
        })
    };
    choices::is_guard(ctx, node)
        && match last_say(ctx, node) {
            Some((at, is_yes)) => !is_yes || is_outdated(at),
            None => state.lost_say_at(node).map(|it| it.1) > opened,
        }
}

/// True for an approval beside the flow, and for no clerk's task. Its reject would stop a payment.
pub(crate) fn may_stop_payment(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let approves = |it: &Element| {
        matches!(&it.kind, ElementKind::UserTask(task)
            if task.approval.is_some() && task.rules().on_reject != OnReject::Line)
    };
    approves(ctx.element(node)) || calls::has_below(ctx, ctx.model, node, approves)
}

/// True for a task that guards nothing and needs one yes, if that was the last answer since it opened. Likewise for a
/// call beside the flow.
fn is_settled(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let is_task = matches!(ctx.element(node).kind, ElementKind::UserTask(_));
    !choices::is_guard(ctx, node)
        && rules_of(ctx, node).mode == Mode::Any
        && ctx.state().ever_added_at(node).next().is_none()
        && (is_task || !ctx.model.speaks_for_request(node))
        && last_say(ctx, node).is_some_and(|it| it.1)
}

/// The debts for those of some nodes that are left out because an event has not come again.
fn behind(
    ctx: &Ctx<'_>,
    to: Option<LocalId>,
    mut undone: Vec<Undone>,
    had_come: impl Fn(ElementIndex) -> bool,
) -> Vec<Entry> {
    let state = ctx.state();
    let work = to.and_then(|it| state.branch(it).path.last());
    let is_payment = work.is_some_and(|it| calls::leads_to_payment(ctx, it.element));
    undone.retain(|it| {
        way::is_decision(ctx.element(it.0))
            && (ctx.model.speaks_for_request(it.0)
                || choices::is_guard(ctx, it.0)
                || (is_payment && may_stop_payment(ctx, it.0)))
    });
    if undone.is_empty() {
        return Vec::new();
    }
    let mut found = Vec::new();
    for event in choices::all(ctx).filter(|it| had_come(*it)) {
        let Some(wait) = Wait::of(ctx, event).filter(|it| it.is_in_vain(ctx, to)) else { continue };
        let owed = undone.iter().filter(|(node, id)| {
            wait.leads_to(ctx, *node)
                && (!wait.is_timer || has_said_otherwise(ctx, *node))
                && dropped::is_not_asked(ctx, *node)
                && !state.account().is_passed_over_since(*node, *id)
                && !waivers::covers(ctx, DebtKind::Decision, *id)
        });
        found.extend(owed.map(|&(node, id)| {
            let (name, event) = (&ctx.element(node).id, &ctx.element(event).id);
            let reason = format!(
                "{name} was to be asked again, and the event {event} that led there has not come again"
            );
            let entry = Entry::without_visit(DebtKind::Decision, state, node, id);
            Entry { reason: Some(reason), retry: Some(Retry::Impossible), ..entry }
        }));
    }
    found
}

/// The wait for an event that can end without it.
struct Wait {
    event: ElementIndex,
    /// The activity or event-based gateway that waits. None for the process itself.
    at: Option<ElementIndex>,
    /// True for a timer that does not interrupt. It starts anew, so it owes only what a guard has said.
    is_timer: bool,
}

impl Wait {
    fn of(ctx: &Ctx<'_>, event: ElementIndex) -> Option<Self> {
        let (definition, element) = (ctx.model.definition(), ctx.element(event));
        let gateway = || {
            let mut before = element.incoming.iter().map(|it| definition.flow(*it).source);
            before.find(|it| matches!(ctx.element(*it).kind, ElementKind::EventBasedGateway { .. }))
        };
        let is_timer = match &element.kind {
            ElementKind::BoundaryEvent { interrupting: false, catch, .. } => {
                times::are_timers(&catch.triggers)
            }
            ElementKind::StartEvent(it) => {
                !it.interrupting && !it.triggers.is_empty() && times::are_timers(&it.triggers)
            }
            _ => false,
        };
        let at = match &element.kind {
            ElementKind::BoundaryEvent { host, catch, .. }
                if is_timer || is_sent(&catch.triggers) =>
            {
                Some(*host)
            }
            ElementKind::StartEvent(start) if is_timer || is_sent(&start.triggers) => {
                ctx.element(element.parent?).parent
            }
            ElementKind::CatchEvent(catch) if is_sent(&catch.triggers) => Some(gateway()?),
            ElementKind::ReceiveTask { .. } => Some(gateway()?),
            _ => return None,
        };
        Some(Self { event, at, is_timer })
    }

    /// True if it has begun again without the event. While it lasts, that holds up only payments and the end.
    fn is_in_vain(&self, ctx: &Ctx<'_>, to: Option<LocalId>) -> bool {
        let (state, standing) = (ctx.state(), ctx.state().visits_that_stand());
        let work = to.and_then(|it| state.branch(it).path.last());
        let is_final = work.is_none_or(|it| calls::leads_to_payment(ctx, it.element));
        let mut waits = standing.iter().filter(|it| Some(it.1.element) == self.at);
        standing.iter().all(|it| it.1.element != self.event)
            && (waits.any(|it| is_final || it.1.left > 0) || (is_final && self.at.is_none()))
    }

    /// True for a node on the way of the event. Lines may leave out one that lies on the other ways too.
    fn leads_to(&self, ctx: &Ctx<'_>, node: ElementIndex) -> bool {
        let (definition, event) = (ctx.model.definition(), Point::Out(self.event));
        let reaches = |from, wall| can_reach(definition, [from], wall).contains(&Point::In(node));
        let own = ctx.element(self.event);
        if matches!(own.kind, ElementKind::StartEvent(_)) {
            return ctx.model.around(node).any(|it| Some(it) == own.parent);
        }
        let is_shared = self.at.is_some_and(|it| reaches(Point::In(it), Some(self.event)));
        reaches(event, self.at) && !(is_shared && can_approve(definition, event, Some(node)))
    }
}

/// True for an event that somebody has to send.
pub(crate) fn is_sent(triggers: &[Trigger]) -> bool {
    triggers.iter().any(|it| matches!(it, Trigger::Message { .. } | Trigger::Signal { .. }))
}
