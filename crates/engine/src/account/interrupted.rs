//! An interrupting event lets the flow go on without those who have not decided.
//!
//! That silence is for the values at the time of the event. And it is no answer of somebody who has had a say, and
//! is to be asked again: the event did not wait for them anew.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Timer, Trigger};

use super::words::is_approval;
use super::{Entry, Point, called, choices, has_effect, pays, refusals, rests, still_to_come, way};
use crate::REJECT;
use crate::approval::{self, vote};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::element::event_sub_process;
use crate::event::DebtKind;
use crate::instance::{Instance, ItemState, Visit};
use crate::key::LocalId;

/// What an event from outside has ended.
struct Interrupted<'a> {
    /// The activity, or none for the process.
    element: Option<ElementIndex>,
    /// The region visit of its flow, if it has one.
    region: Option<LocalId>,
    at: u64,
    triggers: &'a [Trigger],
}

/// The boundary event that has ended a visit.
fn event_behind(ctx: &Ctx<'_>, spot: Spot) -> Option<ElementIndex> {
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
    // The flow itself has led to the others.
    let is_from_outside =
        |it: &Trigger| !matches!(it, Trigger::Error(_) | Trigger::Escalation(_) | Trigger::Cancel);
    triggers.iter().any(is_from_outside).then_some(Interrupted { element, region, at, triggers })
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
        let approves =
            matches!(&it.kind, ElementKind::EndEvent(end) if !end.rejected) && it.parent.is_none();
        pays(it) || ((has_effect(it) || approves) && behind.contains(&Point::In(at)))
    })
}

/// The word of an open task if silence approves. Whoever has rejected other values, and has not answered since, still
/// rejects.
pub(super) fn word_of(ctx: &Ctx<'_>, id: LocalId) -> String {
    let state = ctx.state();
    let mut task = state.task(id).expect("the task is open").clone();
    for (id, item) in &mut task.items {
        if item.is_pending() && state.account().has_objected(*id) {
            let (by, decision) =
                (item.owner().unwrap_or_default().to_owned(), Some(REJECT.to_owned()));
            let (opinion, at, revision, carried) = (None, ctx.now, state.revision(), None);
            Arc::make_mut(item).state =
                ItemState::Decided { by, decision, opinion, at, revision, carried };
        }
    }
    vote::if_silence_approves(approval::rules_of(ctx.model, &state.activities()[&id]), &task)
}

fn is_inside(ctx: &Ctx<'_>, element: ElementIndex, around: Option<ElementIndex>) -> bool {
    std::iter::successors(Some(Some(element)), |it| it.map(|it| ctx.element(it).parent))
        .any(|it| it == around)
}

/// The guarded variables that have changed since a boundary event ended a visit, and that nobody behind the event
/// guards.
pub(super) fn changed_since(ctx: &Ctx<'_>, spot: Spot) -> Vec<Arc<str>> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let (node, later) = (visit.element, &state.branch(spot.branch).path[spot.index + 1..]);
    let event = event_behind(ctx, spot)
        .filter(|_| interrupted(ctx, spot).is_some() && later.iter().all(|it| it.element != node));
    let Some(event) = event else { return Vec::new() };
    let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
    let mut changed = rests::changed(state, spot.branch, visit.gave.max(waived), 0);
    changed.retain(|it| it.was_set() && choices::concerns(ctx, node, &it.name, false));
    if changed.is_empty() {
        return Vec::new();
    }
    let mut ahead = still_to_come(ctx.model.definition(), &[Point::Out(event)]);
    ahead.retain(|it| !is_inside(ctx, *it, Some(node)) && !is_inside(ctx, node, Some(*it)));
    changed.retain(|it| !ahead.iter().any(|at| choices::concerns(ctx, *at, &it.name, false)));
    let names = changed.into_iter().map(|it| it.name);
    names.filter(|_| stands_for(ctx, node, ahead.iter().copied())).collect()
}

/// The nodes that were still to come, and that had refused or were undone while the event was waited for. A date
/// is waited for from the beginning.
fn unanswered(ctx: &Ctx<'_>, it: &Interrupted<'_>) -> Vec<ElementIndex> {
    let (state, all) = (ctx.state(), ctx.state().visits_that_stand());
    let is_date = it.triggers.iter().any(|it| matches!(it, Trigger::Timer(Timer::Date(_))));
    let below = it.region.map(|it| state.regions_below(it)).unwrap_or_default();
    let own = all.iter().filter(|(region, visit)| below.contains(region) && visit.gave <= it.at);
    let own: Vec<&Visit> = own.map(|it| it.1).collect();
    let went_back = own.iter().any(|it| state.account().came_back_at(it).is_some());
    let open = own.iter().filter(|it| it.left == 0 && it.done.is_none() && it.region.is_none());
    let open = open.map(|it| it.element).chain(it.element.filter(|_| it.region.is_none()));
    let is_owed = |node: &ElementIndex| {
        let visits = all.iter().map(|it| it.1).filter(|it| it.element == *node);
        let decided = visits.clone().filter(|it| it.done.is_some() || !it.called.is_empty());
        let last = decided.max_by_key(|it| it.number);
        let number = last.map_or(0, |it| it.number);
        let was_undone = (number + 1..=state.visits(*node)).count()
            > visits.filter(|it| it.number > number).count();
        let has_refused = last.is_some_and(|last| {
            refusals::is_refused(ctx, last)
                && last.gave <= it.at
                && (is_date || own.iter().any(|it| std::ptr::eq(*it, last)))
        });
        has_refused || (was_undone && (is_date || went_back))
    };
    let decides = |node: &ElementIndex| {
        let source = ctx.element(*node);
        matches!(source.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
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
    let found = interrupted(ctx, spot)
        .filter(|it| state.account().waived_at(DebtKind::Decision, it.at).is_none());
    let Some(found) = found else { return Vec::new() };
    let since = way.iter().map(|it| it.visit(state)).filter(|it| it.gave > found.at);
    let has_approved = |it: &Visit| {
        it.done.as_deref().is_some_and(|done| {
            done.automatic.is_none()
                && is_approval(done.decision.as_deref())
                && done.handlers.iter().any(|it| Some(it.as_str()) != state.initiator())
        }) && !pays(ctx.element(it.element))
    };
    if since.clone().any(has_approved) {
        return Vec::new();
    }
    let mut nodes = unanswered(ctx, &found);
    let whole = Interrupted {
        element: None,
        region: Some(Instance::ROOT_REGION),
        at: u64::MAX,
        triggers: &[],
    };
    let is_owed_in =
        |call| called::inside(ctx, call, |there| !unanswered(there, &whole).is_empty());
    if state.account().broken_off(spot.visit(state)).and_then(|it| is_owed_in(it.child))
        == Some(true)
    {
        nodes.extend(found.element.filter(|_| nodes.is_empty()));
    }
    nodes.retain(|node| stands_for(ctx, *node, since.clone().map(|it| it.element)));
    let entry =
        |element| Entry { element, ..Entry::new(DebtKind::Decision, state, spot, found.at) };
    nodes.into_iter().map(entry).collect()
}
