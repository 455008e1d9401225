//! What the other branches of an instance lack.
//!
//! An instance has one account, so work does not go out in one branch past a refusal or a changed
//! value in another. If other tokens are on their way to settle that, the work waits for them. It is
//! parked without an incident, and goes on by itself. Runs of a repeated activity do not concern each
//! other.

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind, OnReject, Trigger};

use super::way::is_decision;
use super::{
    Entry, Point, called, calls, can_approve, can_reach, choices, has_effect, interrupted,
    objections, refusals, rests, still_to_come, tokens, unfinished_calls, waivers, way,
};
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::element::{compensation, waiting};
use crate::event::{BackKind, BranchStopped, DebtKind, TaskOrigin};
use crate::instance::{ActivityState, Instance, Measure, Place, Stage, Visit};
use crate::key::LocalId;
use crate::{approval, is_refusal};

/// The other tokens, as seen from work that is about to go out.
struct Others {
    tokens: Vec<(LocalId, Point)>,
    /// What lies behind the work. Waiting for any of it would never end. A reminder is at its activity,
    /// but a payment is no reminder.
    behind: BTreeSet<ElementIndex>,
    /// The places that they can come to without that.
    reach: BTreeSet<Point>,
}

impl Others {
    fn of(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Self {
        let (state, definition) = (ctx.state(), ctx.model.definition());
        let hosts =
            reminded(ctx, branch).into_iter().filter(|_| !calls::leads_to_payment(ctx, element));
        let hosts = hosts.map(Point::In);
        let mut behind = still_to_come(definition, &[Point::In(element)]);
        // What an event has started beside the flow does not wait for that.
        behind.retain(|it| ctx.model.is_main(*it) || !ctx.model.is_main(element));
        behind.extend(can_reach(definition, hosts, None).into_iter().map(Point::element));
        let mut tokens = tokens(state);
        tokens.retain(|(it, _)| {
            let is_held =
                matches!(state.branch(*it).at, Place::Activity(id) if waiting::waits(state, id));
            *it != branch && !is_held && !state.is_of_another_run(*it, branch)
        });
        let places = tokens.iter().map(|it| it.1);
        // An event may be the answer to this very work.
        let is_wall = |it: Point| behind.contains(&it.element()) || waits_for_event(ctx, it);
        let reach = way::reach_until(definition, places, is_wall);
        Self { tokens, behind, reach }
    }
}

/// The activities that a branch reminds of, because their events have started it. Beside a sub-process, that takes a
/// timer, and holds only until somebody decides in the branch.
pub(super) fn reminded(ctx: &Ctx<'_>, branch: LocalId) -> Vec<ElementIndex> {
    let is_timer = |it: &Visit| {
        matches!(&ctx.element(it.element).kind, ElementKind::BoundaryEvent { catch, .. }
            if super::times::are_timers(&catch.triggers))
    };
    let around = ctx.state().branches_around(branch).map(|it| ctx.state().branch(it));
    let hosts = around.filter_map(|it| {
        let (host, _) = it.beside?;
        let reminds = !matches!(ctx.element(host).kind, ElementKind::SubProcess { .. })
            || (it.path.first().is_some_and(is_timer)
                && it.path.iter().all(|it| it.done.is_none()));
        reminds.then_some(host)
    });
    hosts.collect()
}

/// The open tasks and calls that can only end in a refusal, or would if nobody took back a reject that a change has voided.
fn about_to_refuse(ctx: &Ctx<'_>, branch: LocalId) -> Vec<ElementIndex> {
    let state = ctx.state();
    if !state.account().has_refusal() && state.activities().sum(Measure::Calls) == 0 {
        return Vec::new();
    }
    let activities = state.activities();
    let open = activities.having(Measure::Tasks).chain(activities.having(Measure::Calls));
    let refusing = open.filter(|(id, it)| {
        let refuses = || match &it.state {
            ActivityState::Call(call) => call
                .child
                .is_some_and(|child| called::inside(ctx, child, called::refuses) == Some(true)),
            _ => {
                state.account().has_refusal()
                    && rules_of(ctx, it.element).on_reject != OnReject::Line
                    && is_refusal(&approval::lost_refusals::word_of(ctx, **id))
            }
        };
        !compensation::is_handler(state, it.branch)
            && !state.is_of_another_run(it.branch, branch)
            && refuses()
            && !refusals::was_set_off(ctx, branch, it.revision)
    });
    refusing.map(|it| it.1.element).collect()
}

/// True if a scope has open work that must not be cancelled: a guard is asked again, or a task can only be refused.
pub(crate) fn has_open_debt(ctx: &Ctx<'_>, scope: LocalId) -> bool {
    let region = ctx.state().region(scope);
    let refusing = about_to_refuse(ctx, region.parent.unwrap_or(Instance::ROOT_BRANCH));
    let mut around = asked_again(ctx)
        .chain(refusing.into_iter().filter(|it| ctx.model.is_main(*it)))
        .flat_map(|it| ctx.model.around(it));
    ctx.state().is_alive(scope) && around.any(|it| Some(it) == region.element)
}

/// True while a refusal is not read yet or on its way, or a node has to decide again.
fn is_undecided(ctx: &Ctx<'_>) -> bool {
    let has_lost = |it: (ElementIndex, (u32, u64))| has_not_passed(ctx, it.0, it.1.0);
    let is_ahead = |node| {
        let places = Vec::from_iter(tokens(ctx.state()).into_iter().map(|it| it.1));
        still_to_come(ctx.model.definition(), &places).contains(&node)
    };
    !refusals::unsettled(ctx).is_empty()
        || reworked(ctx).any(is_ahead)
        || asked_again(ctx).next().is_some()
        || ctx.state().lost_says().any(has_lost)
        || !undecided_calls(ctx, None).is_empty()
}

/// True if work in a caller may be waiting for this instance, and need not any more.
pub(crate) fn frees_caller(ctx: &Ctx<'_>) -> bool {
    let waits = |caller: &Ctx<'_>| {
        let mut parked = caller.state().activities().having(Measure::Parked);
        parked.any(|it| waiting::waits(caller.state(), *it.0))
    };
    let account = ctx.state().account();
    (account.may_have_refusal() || account.cut_at() > 0 || ctx.model.has_calls())
        && calls::is_any_caller(ctx, &waits)
        && !is_undecided(ctx)
}

/// The running calls for which [`is_undecided`] holds. A payment waits for them even if one of their events has started it.
fn undecided_calls(ctx: &Ctx<'_>, beside: Option<LocalId>) -> Vec<ElementIndex> {
    let state = ctx.state();
    let open = state.activities().having(Measure::Calls).filter(|(_, it)| {
        let ActivityState::Call(call) = &it.state else { return false };
        ctx.model.is_main(it.element)
            && beside.is_none_or(|own| it.branch != own && !state.is_of_another_run(it.branch, own))
            && call.child.is_some_and(|child| {
                called::inside(ctx, child, is_undecided) == Some(true)
                    || !unfinished_calls::approved_in(ctx, (it.element, child)).is_empty()
            })
    });
    open.map(|it| it.1.element).collect()
}

/// True if a node that speaks for the request has not been passed in this visit or a later one.
fn has_not_passed(ctx: &Ctx<'_>, node: ElementIndex, visit: u32) -> bool {
    let has_passed =
        |it: &Visit| it.element == node && it.number >= visit && (it.done.is_some() || it.left > 0);
    ctx.model.speaks_for_request(node)
        && !ctx.state().visits_that_stand().iter().any(|it| has_passed(it.1))
}

/// True in an event sub-process that a timer starts beside the flow, such as a reminder.
fn is_of_timer(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let around = ctx.model.around(ctx.element(element).parent);
    around.filter_map(|it| ctx.model.start_of_event_sub_process(it)).any(|it| {
        matches!(&ctx.element(it).kind, ElementKind::StartEvent(start)
            if !start.interrupting && super::times::are_timers(&start.triggers))
    })
}

pub(crate) fn waits_for_event(ctx: &Ctx<'_>, at: Point) -> bool {
    let Point::In(element) = at else { return false };
    match &ctx.element(element).kind {
        ElementKind::CatchEvent(catch) => {
            catch.triggers.iter().any(|it| !matches!(it, Trigger::Timer(_) | Trigger::Link { .. }))
        }
        kind => matches!(kind, ElementKind::ReceiveTask { .. }),
    }
}

/// The outdated visits in the whole instance that concern a branch.
fn outdated(ctx: &Ctx<'_>, branch: LocalId) -> Vec<Entry> {
    let mut found = rests::outdated_anywhere(ctx);
    found.retain(|it| !ctx.state().is_of_another_run(it.spot.branch, branch));
    found
}

/// True if other tokens have a refusal to settle, or are on their way to a node that has to decide again.
pub(crate) fn is_being_settled(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut refusals = refusals::unsettled(ctx);
    refusals.retain(|it| {
        // While a request is being mended, only payments and work behind its node wait.
        let needs_it = || {
            calls::leads_to_payment(ctx, element)
                || (ctx.model.is_main(element)
                    && still_to_come(definition, &[Point::Out(it.entry.element)])
                        .contains(&element))
        };
        let is_free = state.is_of_another_run(it.entry.spot.branch, branch)
            || (it.is_carried() && refusals::has_set_off(ctx, it.entry.id, (branch, element)))
            || (it.may_be_mended && !needs_it());
        !is_free
    });
    let mut nodes: Vec<ElementIndex> = asked_again(ctx).collect();
    nodes.extend(undone(ctx, branch, element));
    nodes.extend(second_walk(ctx, branch, element));
    nodes.extend(reworked(ctx).filter(|_| calls::leads_to_payment(ctx, element)));
    nodes.extend(outdated(ctx, branch).iter().map(|it| it.element));
    let counts = |it: &ElementIndex| {
        ctx.model.speaks_for_request(*it) || calls::leads_to_payment(ctx, element)
    };
    nodes.extend(about_to_refuse(ctx, branch).into_iter().filter(counts));
    // Calls that have begun side by side do not wait for each other.
    let has_begun = || state.activities().having(Measure::Calls).any(|it| it.1.branch == branch);
    if state.activities().sum(Measure::Calls) > 0
        && calls::leads_to_payment(ctx, element)
        && (!has_begun() || refusals::was_set_off(ctx, branch, 0))
    {
        nodes.extend(undecided_calls(ctx, Some(branch)));
    }
    // Another token may have a temporary step at a node that this one has passed, or still bring one there.
    let steps = state.inserted().iter().filter(|(id, _)| state.account().visits_before(**id) > 0);
    let is_behind =
        |node: &ElementIndex| still_to_come(definition, &[Point::Out(*node)]).contains(&element);
    nodes.extend(
        steps
            .map(|(_, it)| it.element)
            .chain(with_open_steps(ctx))
            .chain(reopened(ctx))
            .filter(is_behind),
    );
    // The flow has gone back to before these forks, and this branch has stayed.
    let regions = state.branches_around(branch).map(|it| state.branch(it).region);
    let forks = regions.filter(|it| state.is_aside(*it)).filter_map(|it| state.region(it).element);
    let forks: Vec<ElementIndex> = forks.collect();
    if (refusals.is_empty() && nodes.is_empty() && forks.is_empty())
        || compensation::is_handler(state, branch)
        || !can_approve(definition, Point::In(element), None)
        || refusals::carries_one(ctx, branch, Point::In(element))
        || (is_of_timer(ctx, element) && !calls::leads_to_payment(ctx, element))
    {
        return false;
    }
    let others = Others::of(ctx, branch, element);
    let decides_before_fork = |at: &Point| {
        let Point::In(node) = *at else { return false };
        let is_before = |fork: &ElementIndex| still_to_come(definition, &[*at]).contains(fork);
        // A return to the initiator opens her task at the start.
        (is_decision(ctx.element(node)) || Some(node) == definition.start)
            && forks.iter().any(is_before)
    };
    others.reach.iter().any(|at| nodes.contains(&at.element()) || decides_before_fork(at))
        || refusals.iter().any(|it| it.may_be_read_at(ctx, &others.tokens, Some(&others.reach)))
}

/// The debt of a payment while a call that leads to it would have to wait or stop. Nothing tells this instance when that ends.
pub(super) fn of_callers(ctx: &Ctx<'_>, branch: LocalId) -> Option<Entry> {
    /// The nearest such caller, and where it is.
    fn waiting(ctx: &Ctx<'_>) -> Option<String> {
        calls::in_caller(ctx, |caller, call| {
            // The called instance knows of its own refusals.
            let mut refusals = refusals::before_payment(caller, call.branch).into_iter();
            let is_refused = refusals.any(|it| it.element != call.element)
                && can_approve(caller.model.definition(), Point::In(call.element), None);
            if !is_refused && !is_being_settled(caller, call.branch, call.element) {
                return waiting(caller);
            }
            let mut nodes = caller.state().current_nodes();
            nodes.retain(|it| *it != call.element);
            let ids = Vec::from_iter(nodes.into_iter().map(|it| caller.element(it).id.as_str()));
            let now = if ids.is_empty() { "" } else { ", now at " };
            Some(format!("{}{now}{}", caller.state().definition().key, ids.join(", ")))
        })?
    }
    let state = ctx.state();
    let spot = Spot { branch, index: state.branch(branch).path.len().checked_sub(1)? };
    let caller =
        waiting(ctx).filter(|_| !waivers::frees_of_callers(ctx, branch, DebtKind::Decision))?;
    let reason =
        format!("a calling process has a refusal to settle, or a node to ask again ({caller})");
    let entry = Entry::new(DebtKind::Decision, state, spot, calls::OF_CALLERS);
    Some(Entry { reason: Some(reason), ..entry })
}

/// The nodes at which a temporary step is open that was not waived.
fn with_open_steps(ctx: &Ctx<'_>) -> Vec<ElementIndex> {
    let state = ctx.state();
    let tasks = state.activities().having(Measure::Tasks).filter(|(task, _)| {
        approval::step_of(state, **task)
            .is_some_and(|it| !waivers::covers(ctx, DebtKind::Step, it.0.into()))
    });
    tasks.map(|it| it.1.element).collect()
}

/// The tasks that an administrator has opened again. A join may have counted an earlier token from there.
fn reopened(ctx: &Ctx<'_>) -> Vec<ElementIndex> {
    let state = ctx.state();
    let tasks = state.activities().having(Measure::Tasks).filter(|(id, it)| {
        let origin = state.task(**id).map(|it| &it.origin);
        it.visit > 1 && matches!(origin, Some(TaskOrigin::Back(kind)) if kind.is_of_administrator())
    });
    tasks.map(|it| it.1.element).collect()
}

/// The nodes that guard something, were asked again, and have not been passed since.
pub(super) fn asked_again(ctx: &Ctx<'_>) -> impl Iterator<Item = ElementIndex> {
    // An event may have opened the same node once more, and somebody else may have passed it there.
    let beside = ctx.state().activities().having(Measure::Tasks).filter(|(id, it)| {
        !ctx.model.is_main(it.element)
            && ctx
                .state()
                .task(**id)
                .is_some_and(|it| it.origin == TaskOrigin::Back(BackKind::Return))
    });
    ctx.state().account().asked_again().chain(beside.map(|it| it.1.element)).filter(|node| {
        !rules_of(ctx, *node).guarded.is_empty()
            || matches!(ctx.element(*node).kind, ElementKind::CallActivity(_))
    })
}

/// The nodes whose say a return or a retract has undone, and that some work waits for. That say may have set the
/// work off. A payment waits for all of them, other work for those whose guarded values have changed since.
fn undone(ctx: &Ctx<'_>, branch: LocalId, work: ElementIndex) -> Vec<ElementIndex> {
    let state = ctx.state();
    let is_awaited = |&(node, (visit, at)): &(ElementIndex, (u32, u64))| {
        let is_guarded = |it: &rests::Changed| choices::concerns(ctx, node, &it.name, false);
        has_not_passed(ctx, node, visit)
            && (calls::leads_to_payment(ctx, work)
                || rests::changed(state, branch, at, 0).iter().any(is_guarded))
    };
    state.lost_says().filter(is_awaited).map(|it| it.0).collect()
}

/// The nodes whose refusal a line for rework has taken off the path, and that have not decided since.
fn reworked(ctx: &Ctx<'_>) -> impl Iterator<Item = ElementIndex> {
    let all = ctx.state().account().has_refusal().then(|| choices::all(ctx));
    all.into_iter().flatten().filter(|it| {
        objections::is_being_reworked(ctx, *it, u64::MAX) && ctx.model.speaks_for_request(*it)
    })
}

/// The nodes of a second walk that a payment waits for too, if the first has set it off by an event. The second may take
/// another way: to the guard of a new value, or to whoever a refusal leads to.
fn second_walk(ctx: &Ctx<'_>, branch: LocalId, work: ElementIndex) -> Vec<ElementIndex> {
    let state = ctx.state();
    if !has_gone_back(state) || !calls::leads_to_payment(ctx, work) {
        return Vec::new();
    }
    let mut way = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let Some(event) = way.find(|it| is_set_off_by_flow(ctx, it.element)) else { return Vec::new() };
    let undone = state.lost_says().filter(|it| it.1.1 > event.gave).map(|it| Point::In(it.0));
    // The flow may have gone back over nothing but a choice.
    let again = tokens(state).into_iter().filter(|_| state.account().cut_at() > event.gave);
    let changed = rests::changed(state, branch, event.gave, 0);
    let is_refused = state
        .visits_that_stand()
        .iter()
        .any(|it| it.1.gave > event.gave && refusals::is_refused(ctx, it.1));
    let is_awaited = |node: &ElementIndex| {
        is_decision(ctx.element(*node))
            && ctx.model.speaks_for_request(*node)
            && (is_refused
                || changed.iter().any(|it| choices::concerns(ctx, *node, &it.name, false)))
    };
    let behind = can_reach(ctx.model.definition(), undone.chain(again.map(|it| it.1)), None);
    behind.into_iter().map(Point::element).filter(is_awaited).collect()
}

fn has_gone_back(state: &Instance) -> bool {
    state.account().cut_at() > 0 || state.lost_says().next().is_some()
}

/// True for an event that another part of the flow can cause.
pub(super) fn is_set_off_by_flow(ctx: &Ctx<'_>, event: ElementIndex) -> bool {
    let triggers = crate::flow::signal::triggers(&ctx.element(event).kind);
    triggers.iter().any(|it| !matches!(it, Trigger::Timer(_) | Trigger::Link { .. }))
}

/// The debts of a payment for the guards beside it that were asked about a new value, and that an event has cut off.
pub(super) fn cut_off(ctx: &Ctx<'_>, branch: LocalId) -> Vec<Entry> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    if state.lost_says().next().is_none() {
        return Vec::new();
    }
    let own = way::current(definition, state, Some(branch));
    let is_owed = |spot: &Spot| {
        let visit = spot.visit(state);
        let since = || way::since(definition, state, visit);
        state.lost_say_at(visit.element).is_some()
            && visit.done.is_none()
            && interrupted::event_behind(ctx, *spot).is_some()
            && !own.contains(spot)
            && !state.is_of_another_run(spot.branch, branch)
            && !waivers::covers(ctx, DebtKind::Decision, visit.gave)
            && interrupted::misses_change(ctx, visit.element, &since())
    };
    let all = way::current(definition, state, None).into_iter().filter(is_owed);
    all.map(|it| Entry::new(DebtKind::Decision, state, it, it.visit(state).gave)).collect()
}

/// The approvals of other values that no token is on its way to renew.
pub(super) fn unsettled(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Vec<Entry> {
    let mut found = outdated(ctx, branch);
    if !found.is_empty() {
        let Others { behind, reach, .. } = Others::of(ctx, branch, element);
        found.retain(|it| !behind.contains(&it.element) && !reach.contains(&Point::In(it.element)));
    }
    found
}

/// True for an element that sends or pays something, or takes its own copy of variables for what is inside it.
pub(crate) fn may_wait(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let source = ctx.element(element);
    let has_copies = source.extras().repeat.is_some() || !source.extras().inputs.is_empty();
    let is_inside = |it: &Element| {
        let around = ctx.model.around(it.parent);
        around.into_iter().any(|it| it == element)
    };
    let mut all = ctx.model.definition().elements.iter();
    has_effect(source)
        || (has_copies
            && matches!(source.kind, ElementKind::SubProcess { .. })
            && all.any(|it| has_effect(it) && is_inside(it)))
}

/// Makes a branch wait while other tokens settle something. True if it waits.
pub(crate) fn holds_up(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    stage: Stage,
) -> bool {
    let must_wait = may_wait(ctx, element) && is_being_settled(ctx, branch, element);
    if must_wait {
        let (activity, at) = (ctx.next_id(), ctx.now);
        ctx.emit(BranchStopped { activity, branch, element, stage, at });
    }
    must_wait
}

/// False if nothing anywhere makes work wait.
pub(super) fn may_hold_up(ctx: &Ctx<'_>) -> bool {
    let has_refusal = || {
        !refusals::unsettled(ctx).is_empty()
            || !about_to_refuse(ctx, Instance::ROOT_BRANCH).is_empty()
    };
    asked_again(ctx).next().is_some()
        || has_gone_back(ctx.state())
        || reworked(ctx).next().is_some()
        || !ctx.state().kept().is_empty()
        || (ctx.state().account().may_have_refusal() && has_refusal())
}
