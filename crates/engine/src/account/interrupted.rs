//! An interrupting event lets the flow go on without those who have not decided.
//!
//! That silence is for the values at the time of the event. And it is no answer of somebody who has had a say, and
//! is to be asked again: the event did not wait for them anew.

pub(crate) mod left_behind;
mod other_way;

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind, Throw, Timer, Trigger};

use super::way::is_decision;
use super::words::{is_approval, is_yes};
use super::{Entry, Point, called, calls, derived, has_effect, pays, refusals, waivers, way};
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::element::event_sub_process;
use crate::event::{DebtKind, Done};
use crate::instance::{Instance, Visit};
use crate::key::LocalId;

/// What an event from outside has ended.
struct Interrupted<'a> {
    /// The activity, or none for the process.
    element: Option<ElementIndex>,
    /// The region visit of its flow, if it has one.
    region: Option<LocalId>,
    /// From when on the event was waited for, if no visit inside says so.
    since: u64,
    at: u64,
    triggers: &'a [Trigger],
}

/// The boundary event that has ended a visit.
pub(super) fn event_behind(ctx: &Ctx<'_>, spot: Spot) -> Option<ElementIndex> {
    let path = &ctx.state().branch(spot.branch).path;
    let event = path.get(spot.index + 1)?.element;
    ctx.element(path[spot.index].element).boundary.contains(&event).then_some(event)
}

/// Reads the visit of an activity with a boundary event, or of an event sub-process.
fn interrupted<'a>(ctx: &Ctx<'a>, spot: Spot) -> Option<Interrupted<'a>> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let (event, element, region, at) = match event_behind(ctx, spot) {
        Some(event) => (event, Some(visit.element), visit.region, visit.gave),
        None if spot.index == 0 && event_sub_process::stands_in(ctx, spot.branch) => {
            let first =
                state.branch(*state.region(visit.region?).branches.first()?).path.first()?;
            let scope = state.branch(spot.branch).region;
            (first.element, ctx.element(visit.element).parent, Some(scope), first.gave)
        }
        None => return None,
    };
    let triggers = match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } => &catch.triggers,
        ElementKind::StartEvent(start) => &start.triggers,
        _ => return None,
    };
    // What the flow itself has thrown is drawn for the way that it has taken.
    let is_thrown =
        |it: &Trigger| matches!(it, Trigger::Error(_) | Trigger::Escalation(_) | Trigger::Cancel);
    let throws_beside = |it: &&Visit| {
        !throws_of(ctx.element(it.element)).is_empty()
            && it.left == 0
            && !ctx.model.is_main(it.element)
    };
    let is_scope = matches!(ctx.element(visit.element).kind, ElementKind::SubProcess { .. });
    let since = if is_scope && element == Some(visit.element) {
        derived::entered_at(state, spot) + 1
    } else {
        at
    };
    (!triggers.iter().all(is_thrown) || visits_in(ctx, region, at).iter().any(throws_beside))
        .then_some(Interrupted { element, region, since, at, triggers })
}

pub(crate) fn throws_of(element: &Element) -> &[Throw] {
    match &element.kind {
        ElementKind::EndEvent(end) => &end.throws,
        ElementKind::ThrowEvent(throws) => throws,
        _ => &[],
    }
}

/// The visits in a region visit, up to a revision.
fn visits_in<'c>(ctx: &'c Ctx<'_>, region: Option<LocalId>, until: u64) -> Vec<&'c Visit> {
    let all = ctx.state().visits_in(Vec::from_iter(region)).into_iter().map(|it| it.1);
    all.filter(|it| it.gave <= until).collect()
}

/// The places that tokens come to if no boundary event happens.
fn without_events(ctx: &Ctx<'_>, from: impl IntoIterator<Item = Point>) -> BTreeSet<Point> {
    let is_event =
        |it: Point| matches!(ctx.element(it.element()).kind, ElementKind::BoundaryEvent { .. });
    way::reach_until(ctx.model.definition(), from, is_event)
}

/// True if one of these elements does what the approval of a node would lead to.
fn stands_for(
    ctx: &Ctx<'_>,
    node: ElementIndex,
    mut elements: impl Iterator<Item = ElementIndex>,
) -> bool {
    let behind = without_events(ctx, [Point::Out(node)]);
    elements.any(|at| {
        let it = ctx.element(at);
        calls::leads_to_payment(ctx, at)
            || ((may_pay(it) || approves(it)) && behind.contains(&Point::In(at)))
    })
}

/// True if an outcome stands for the approval of a node. One that only an event leads to, such as `cancelled`, does
/// not. But a caller goes on with any.
pub(super) fn means_approval(ctx: &Ctx<'_>, node: ElementIndex, outcome: &str) -> bool {
    let has_it = |it: &Point| matches!(&ctx.element(it.element()).kind, ElementKind::EndEvent(end) if end.outcome == outcome);
    ctx.state().parent().is_some()
        || is_yes(outcome)
        || without_events(ctx, [Point::Out(node)]).iter().any(has_it)
}

fn may_pay(element: &Element) -> bool {
    has_effect(element) && element.extras().pays.is_none()
}

fn approves(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::EndEvent(end) if !end.rejected) && element.parent.is_none()
}

fn is_inside(ctx: &Ctx<'_>, element: ElementIndex, around: Option<ElementIndex>) -> bool {
    around.is_none_or(|around| ctx.model.around(element).any(|it| it == around))
}

/// True if a person other than the initiator has approved at a visit, or in a process that it has called.
fn has_approved(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let approves = |done: &Done| {
        done.automatic.is_none()
            && is_approval(done.decision.as_deref())
            && done.handlers.iter().any(|it| Some(it.as_str()) != ctx.state().initiator())
    };
    let has_any = |there: &Ctx<'_>| {
        there.state().visits_that_stand().iter().any(|it| has_approved(there, it.1))
    };
    !pays(ctx.element(visit.element))
        && (visit.done.as_deref().is_some_and(approves)
            || visit.called.iter().any(|it| called::inside(ctx, *it, has_any) == Some(true)))
}

/// The nodes that were still to come, and that had refused or lost their say while the event was waited for. A date
/// is waited for from the beginning. Unless something is paid, only the say of a node that guards counts.
fn unanswered(ctx: &Ctx<'_>, it: &Interrupted<'_>, is_paid: bool) -> Vec<ElementIndex> {
    let (state, own) = (ctx.state(), visits_in(ctx, it.region, it.at));
    let all = state.visits_that_stand();
    let is_date = it.triggers.iter().any(|it| matches!(it, Trigger::Timer(Timer::Date(_))));
    let began = if is_date { 0 } else { own.iter().map(|it| it.gave).fold(it.since, u64::min) };
    let open = own.iter().filter(|it| it.left == 0 && it.done.is_none() && it.region.is_none());
    let open = open.map(|it| it.element).chain(it.element.filter(|_| it.region.is_none()));
    let guards = |node: ElementIndex| match ctx.element(node).kind {
        ElementKind::CallActivity(_) => calls::has_guards(ctx),
        _ => !rules_of(ctx, node).guarded.is_empty(),
    };
    let is_owed = |node: &ElementIndex| {
        let visits = all.iter().map(|it| it.1).filter(|it| it.element == *node);
        let decided = visits.filter(|it| it.done.is_some() || !it.called.is_empty());
        let last = decided.max_by_key(|it| it.number);
        let is_meanwhile = |at: u64| (began..=it.at).contains(&at);
        last.is_some_and(|last| refusals::is_refused(ctx, last) && is_meanwhile(last.gave))
            || state.lost_say_at(*node).is_some_and(|(visit, at)| {
                is_meanwhile(at)
                    && last.is_none_or(|last| last.number < visit)
                    && (is_paid || guards(*node))
            })
    };
    let decides = |node: &ElementIndex| {
        let source = ctx.element(*node);
        is_decision(source)
            && ctx.model.is_main(*node)
            && !pays(source)
            && is_inside(ctx, *node, it.element)
    };
    let ahead: BTreeSet<ElementIndex> =
        without_events(ctx, open.map(Point::In)).into_iter().map(Point::element).collect();
    ahead.into_iter().filter(decides).filter(is_owed).collect()
}

/// The debts for such nodes, once the flow has come to what their approval is for. A person who approves behind
/// the event decides in their place.
pub(super) fn owed(ctx: &Ctx<'_>, spot: Spot, way: &[Spot]) -> Vec<Entry> {
    let state = ctx.state();
    let found =
        interrupted(ctx, spot).filter(|it| !waivers::covers(ctx, DebtKind::Decision, it.at));
    let Some(found) = found else { return Vec::new() };
    let since = way.iter().map(|it| it.visit(state)).filter(|it| it.gave > found.at);
    if since.clone().any(|it| has_approved(ctx, it)) {
        return Vec::new();
    }
    let is_paid = since.clone().any(|it| calls::leads_to_payment(ctx, it.element));
    let mut nodes = unanswered(ctx, &found, is_paid);
    let whole = Interrupted {
        element: None,
        region: Some(Instance::ROOT_REGION),
        since: u64::MAX,
        at: u64::MAX,
        triggers: &[],
    };
    let is_owed_in =
        |call| called::inside(ctx, call, |there| !unanswered(there, &whole, is_paid).is_empty());
    let call = state.account().broken_off(spot.visit(state));
    if nodes.is_empty() && call.and_then(|it| is_owed_in(it.child)) == Some(true) {
        nodes.extend(found.element);
    }
    nodes.retain(|node| stands_for(ctx, *node, since.clone().map(|it| it.element)));
    let entry =
        |element| Entry { element, ..Entry::new(DebtKind::Decision, state, spot, found.at) };
    nodes.into_iter().map(entry).collect()
}
