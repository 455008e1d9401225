//! An interrupting event lets the flow go on without those who have not decided.
//!
//! That silence is for the values at the time of the event. And it is no answer of somebody who has had a say, and
//! is to be asked again: the event did not wait for them anew.

mod cut_appeals;
pub(super) mod cut_steps;
pub(crate) mod left_behind;
mod open_votes;
mod other_way;
pub(super) mod terminated;
mod unreached;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Approval, Element, ElementIndex, ElementKind, Mode, OnReject, Throw, Timer, Trigger};

pub(super) use self::unreached::never_reached;
use super::way::is_decision;
use super::weight::{self, Weight};
use super::words::{is_approval, is_yes};
use super::{
    Entry, Point, called, calls, choices, derived, has_effect, objections, pays, refusals, rests,
    waivers, way,
};
use crate::REJECT;
use crate::approval::lost_refusals::objectors_at;
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::element::event_sub_process;
use crate::event::{DebtKind, Done};
use crate::instance::{Instance, Visit};
use crate::key::LocalId;

/// What an event or a terminate end has ended.
struct Interrupted<'a> {
    /// The activity, or none for the process.
    element: Option<ElementIndex>,
    /// The branch that goes on.
    branch: LocalId,
    /// The region visit of its flow, if it has one.
    region: Option<LocalId>,
    /// From when on the event was waited for, if no visit inside says so.
    since: u64,
    at: u64,
    triggers: &'a [Trigger],
}

/// An instance, whatever has ended it.
const WHOLE: Interrupted<'_> = Interrupted {
    element: None,
    branch: Instance::ROOT_BRANCH,
    region: Some(Instance::ROOT_REGION),
    since: u64::MAX,
    at: u64::MAX,
    triggers: &[],
};

/// The boundary event that has ended a visit.
pub(crate) fn event_behind(ctx: &Ctx<'_>, spot: Spot) -> Option<ElementIndex> {
    let path = &ctx.state().branch(spot.branch).path;
    let event = path.get(spot.index + 1)?.element;
    ctx.element(path[spot.index].element).boundary.contains(&event).then_some(event)
}

/// Reads the visit of an activity with a boundary event or a terminate end, or of an event sub-process.
fn ended<'a>(ctx: &Ctx<'a>, spot: Spot) -> Option<Interrupted<'a>> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let (event, element, region, at) = match event_behind(ctx, spot) {
        Some(event) => (event, Some(visit.element), visit.region, visit.gave),
        None if spot.index == 0 && event_sub_process::stands_in(ctx, spot.branch) => {
            let first =
                state.branch(*state.region(visit.region?).branches.first()?).path.first()?;
            let scope = state.branch(spot.branch).region;
            (first.element, ctx.element(visit.element).parent, Some(scope), first.gave)
        }
        None => {
            let end = terminate_end(ctx, visit)?;
            (end.element, Some(visit.element), visit.region, visit.left)
        }
    };
    let triggers: &[Trigger] = match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } => &catch.triggers,
        ElementKind::StartEvent(start) => &start.triggers,
        _ => &[],
    };
    let is_scope = matches!(ctx.element(visit.element).kind, ElementKind::SubProcess { .. });
    let since = if is_scope && element == Some(visit.element) {
        derived::entered_at(state, spot) + 1
    } else {
        at
    };
    Some(Interrupted { element, branch: spot.branch, region, since, at, triggers })
}

/// The end that has terminated the visit of a sub-process.
fn terminate_end<'c>(ctx: &'c Ctx<'_>, visit: &Visit) -> Option<&'c Visit> {
    let is_over = visit.left > 0 && !ctx.state().forks_at(visit);
    let inside = visits_in(ctx, Some(visit.region.filter(|_| is_over)?), u64::MAX);
    inside.into_iter().find(|it| {
        let end = ctx.element(it.element);
        end.parent == Some(visit.element) && throws_of(end).contains(&Throw::Terminate)
    })
}

/// What an event has ended, unless the flow itself has thrown it.
fn interrupted<'a>(ctx: &Ctx<'a>, spot: Spot) -> Option<Interrupted<'a>> {
    ended(ctx, spot).filter(|it| !is_thrown(ctx, it))
}

fn is_thrown(ctx: &Ctx<'_>, it: &Interrupted<'_>) -> bool {
    let is_thrown =
        |it: &Trigger| matches!(it, Trigger::Error(_) | Trigger::Escalation(_) | Trigger::Cancel);
    let throws_beside = |it: &&Visit| {
        !throws_of(ctx.element(it.element)).is_empty()
            && it.left == 0
            && !ctx.model.is_main(it.element)
    };
    it.triggers.iter().all(is_thrown) && !visits_in(ctx, it.region, it.at).iter().any(throws_beside)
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
    way::reach_until(ctx.model.definition(), from, |it| is_event(ctx, it))
}

fn is_event(ctx: &Ctx<'_>, at: Point) -> bool {
    matches!(ctx.element(at.element()).kind, ElementKind::BoundaryEvent { .. })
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
/// not. The only end of a process does, unless its name means no. A caller goes on with any.
pub(super) fn means_approval(ctx: &Ctx<'_>, node: ElementIndex, outcome: &str) -> bool {
    let has_it = |it: &Point| matches!(&ctx.element(it.element()).kind, ElementKind::EndEvent(end) if end.outcome == outcome);
    let mut ends = ctx.model.definition().elements.iter().filter(|it| approves(it));
    ctx.state().parent().is_some()
        || is_yes(outcome)
        || (!crate::is_refusal(outcome)
            && without_events(ctx, ctx.model.definition().start.map(Point::In)).iter().any(has_it)
            && ends
                .all(|it| matches!(&it.kind, ElementKind::EndEvent(end) if end.outcome == outcome)))
        || without_events(ctx, [Point::Out(node)]).iter().any(has_it)
}

fn may_pay(element: &Element) -> bool {
    has_effect(element) && element.extras().pays.is_none()
}

fn approves(element: &Element) -> bool {
    matches!(&element.kind, ElementKind::EndEvent(end) if !end.rejected) && element.parent.is_none()
}

fn is_inside(ctx: &Ctx<'_>, element: ElementIndex, around: Option<ElementIndex>) -> bool {
    around.is_none_or(|around| ctx.model.is_inside(element, around))
}

/// True if a person other than the initiator has approved at a visit, or in a process that it has called.
pub(super) fn has_approved(ctx: &Ctx<'_>, visit: &Visit) -> bool {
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
/// is waited for from the beginning. Unless something is paid, only the say of a node that guards counts, and the reject
/// of an approver.
fn unanswered(ctx: &Ctx<'_>, it: &Interrupted<'_>, is_paid: bool) -> Vec<ElementIndex> {
    let (state, own) = (ctx.state(), visits_in(ctx, it.region, it.at));
    let (all, current) =
        (state.visits_that_stand(), way::current(ctx.model.definition(), state, None));
    let is_date = it.triggers.iter().any(|it| matches!(it, Trigger::Timer(Timer::Date(_))));
    let began = if is_date { 0 } else { own.iter().map(|it| it.gave).fold(it.since, u64::min) };
    let appeals = Vec::from_iter(cut_appeals::of(ctx, it).into_iter().map(|it| it.visit(state)));
    let is_owed = |node: &ElementIndex| {
        let visits = all.iter().map(|it| it.1).filter(|it| it.element == *node);
        let decided = visits.filter(|it| it.done.is_some() || !it.called.is_empty());
        let last = decided.max_by_key(|it| it.number);
        let counts = is_paid || guards(ctx, *node);
        let reject_counts = counts || has_final_rejects(ctx, *node);
        let is_meanwhile = |at: u64| (began..=it.at).contains(&at);
        let is_refused = |it: &Visit| has_refused(ctx, it) && is_meanwhile(it.gave);
        let mut runs = current.iter().map(|it| it.visit(state)).filter(|it| it.element == *node);
        last.is_some_and(is_refused)
            || appeals.iter().any(|it| it.element == *node && is_meanwhile(it.gave))
            || (is_paid
                && (runs.any(is_refused) || objections::is_being_reworked(ctx, *node, it.at)))
            || is_owed_in_call(ctx, it, *node, is_paid)
            || open_votes::has_objection(ctx, *node, it.at, counts)
            || (counts && open_votes::has_reject_in_runs(ctx, it, *node))
            || (reject_counts
                && (!objections::unanswered_at(ctx, *node).is_empty()
                    || objections::refusers(ctx, it.branch, *node).is_some()
                    || objections::has_sent_back(ctx, *node)))
            || state.lost_say_at(*node).is_some_and(|(visit, at)| {
                is_meanwhile(at) && last.is_none_or(|last| last.number < visit) && counts
            })
    };
    let decides = |node: &ElementIndex| {
        let source = ctx.element(*node);
        is_decision(source)
            && ctx.model.is_main(*node)
            && !pays(source)
            && is_inside(ctx, *node, it.element)
    };
    let still_counts = |node: &ElementIndex| !is_overruled(ctx, it, *node);
    let mut ahead = ahead(ctx, it);
    ahead.extend(it.element.filter(|node| is_owed_in_call(ctx, it, *node, is_paid)));
    ahead.extend(appeals.iter().map(|it| it.element));
    ahead.into_iter().filter(decides).filter(is_owed).filter(still_counts).collect()
}

/// True for a task with rules of approval whose reject is more than one vote or a word for its lines, or a call of such a task.
fn has_final_rejects(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let is_such = |it: &Element| {
        matches!(&it.kind, ElementKind::UserTask(task) if task.rules().on_reject != OnReject::Line
            && !matches!(task.rules().mode, Mode::Vote { .. }))
            && !is_clerks(it)
    };
    is_such(ctx.element(node)) || calls::has_below(ctx, ctx.model, node, is_such)
}

/// True for a refused task or a rejected call.
pub(crate) fn has_refused(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    refusals::is_refused(ctx, visit)
        || visit
            .called
            .last()
            .is_some_and(|it| called::inside(ctx, *it, called::is_rejected) == Some(true))
}

pub(super) fn guards(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    match ctx.element(node).kind {
        ElementKind::CallActivity(_) => calls::has_guards(ctx),
        _ => !rules_of(ctx, node).guarded.is_empty(),
    }
}

/// True if the event has broken off a call with such a node, however deep that lies.
fn is_owed_in_call(ctx: &Ctx<'_>, it: &Interrupted<'_>, call: ElementIndex, is_paid: bool) -> bool {
    let (state, inside) = (ctx.state(), visits_in(ctx, it.region, u64::MAX));
    let is_broken_off = |spot: &Spot| {
        let visit = spot.visit(state);
        visit.element == call
            && visit.called.is_empty()
            && match it.region {
                Some(_) => inside.iter().any(|it| std::ptr::eq(*it, visit)),
                None => visit.gave == it.at,
            }
    };
    // An error event that catches a rejection is drawn for it.
    let is_owed = |there: &Ctx<'_>| {
        let is_caught =
            it.element == Some(call) && is_thrown(ctx, it) && called::is_rejected(there);
        !is_caught && !unanswered(there, &WHOLE, is_paid).is_empty()
    };
    matches!(ctx.element(call).kind, ElementKind::CallActivity(_))
        && called::instances(ctx).into_iter().any(|(child, spot)| {
            is_broken_off(&spot) && called::inside(ctx, child, is_owed) == Some(true)
        })
}

/// The elements that the tokens could have come to. After a thrown event, the lines around the scope don't count.
fn ahead(ctx: &Ctx<'_>, it: &Interrupted<'_>) -> BTreeSet<ElementIndex> {
    let end = it.element.filter(|_| it.region.is_some() && is_thrown(ctx, it)).map(Point::Out);
    let stops = |at: Point| Some(at) == end || is_event(ctx, at);
    let found = way::reach_until(ctx.model.definition(), tokens_in(ctx, it), stops);
    found.into_iter().filter(|it| matches!(it, Point::In(_))).map(Point::element).collect()
}

/// Where the tokens were, but for one that has thrown the event: the file draws that for the way that it has taken.
fn tokens_in(ctx: &Ctx<'_>, it: &Interrupted<'_>) -> Vec<Point> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let Some(region) = it.region else {
        return Vec::from_iter(it.element.filter(|_| !is_thrown(ctx, it)).map(Point::In));
    };
    let places = |branch: LocalId| {
        let last = Spot { branch, index: state.branch(branch).path.len().checked_sub(1)? };
        let visit = last.visit(state);
        let counts = left_behind::is_last(state, last)
            && visit.gave <= it.at
            && !matches!(ctx.element(visit.element).kind, ElementKind::EndEvent(_))
            && (visit.left > 0 || !has_ended_it(ctx, visit));
        counts.then(|| match visit.decision.as_ref().filter(|_| !state.forks_at(visit)) {
            Some(choice) => {
                choice.flows.iter().map(|it| Point::In(definition.flow(*it).target)).collect()
            }
            None => left_behind::places_at(ctx, last),
        })
    };
    state.branches_in(vec![region]).into_iter().filter_map(places).flatten().collect()
}

fn has_ended_it(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let ends = |it: &Throw| {
        matches!(
            it,
            Throw::Error { .. } | Throw::Escalation { .. } | Throw::Cancel | Throw::Terminate
        )
    };
    throws_of(ctx.element(visit.element)).iter().any(ends)
}

/// The paths of the branches that have thrown the event.
fn throwers<'c>(ctx: &'c Ctx<'_>, it: &Interrupted<'_>) -> Vec<&'c [Visit]> {
    let branches = ctx.state().branches_in(Vec::from_iter(it.region)).into_iter();
    let paths = branches.map(|it| &ctx.state().branch(it).path[..]);
    let has_thrown = |path: &&[Visit]| path.last().is_some_and(|it| has_ended_it(ctx, it));
    paths.filter(has_thrown).filter(|_| is_thrown(ctx, it)).collect()
}

/// True if such a branch has the last say of a node, or an approval that guards no less and is newer than its
/// refusal. If the node guards nothing, that is newer than any say of it.
fn is_overruled(ctx: &Ctx<'_>, it: &Interrupted<'_>, node: ElementIndex) -> bool {
    let state = ctx.state();
    let said = visits_in(ctx, it.region, it.at).into_iter();
    let said = said.filter(|it| it.element == node && it.done.is_some()).map(|it| it.gave);
    let lost = state.lost_say_at(node).map(|it| it.1);
    let mut guarded = Vec::from_iter(state.variables_seen(Instance::ROOT_BRANCH).into_keys());
    guarded.retain(|name| choices::concerns(ctx, node, name, false));
    let since = said.chain(lost.filter(|_| guarded.is_empty())).max().unwrap_or(0);
    let stands_in = |visit: &&Visit| {
        let guards = |name: &Arc<str>| choices::concerns(ctx, visit.element, name, false);
        (visit.element == node && visit.gave == since && lost < Some(since))
            || (visit.gave > since && has_approved(ctx, visit) && guarded.iter().all(guards))
    };
    throwers(ctx, it)
        .into_iter()
        .flatten()
        .any(|visit| stands_in(&visit) || visits_in(ctx, visit.region, it.at).iter().any(stands_in))
}

/// True if work or an end behind a thrown event may be what a guard is for, although the file marks no payment. The
/// way of a refusal is not, nor one that lines have chosen.
fn may_be_paid(ctx: &Ctx<'_>, it: &Interrupted<'_>, node: ElementIndex, since: &[&Visit]) -> bool {
    let is_refused = |path: &&[Visit]| {
        path.iter().rfind(|it| it.done.is_some()).is_some_and(|it| refusals::is_refused(ctx, it))
    };
    let mut behind = without_events(ctx, [Point::Out(node)]).into_iter();
    guards(ctx, node)
        && !behind.any(|it| calls::leads_to_payment(ctx, it.element()))
        && !throwers(ctx, it).iter().any(is_refused)
        && !since
            .iter()
            .any(|it| it.decision.is_some() && ctx.element(it.element).outgoing.len() > 1)
}

/// The visits behind an event, without those of other runs and the repetition around them. None if the event is waived,
/// or if a person has approved there in the place of all. Another run's approval is none for a payment behind all runs.
fn unapproved_since<'c>(
    ctx: &'c Ctx<'_>,
    (spot, at): (Spot, u64),
    way: &[Spot],
    is_against_refusal: bool,
) -> Option<Vec<&'c Visit>> {
    let state = ctx.state();
    let is_own = |other: &&Spot| {
        let visit = other.visit(state);
        let repeats =
            visit.region.is_some() && ctx.element(visit.element).extras().repeat.is_some();
        let is_around = ctx.model.around(spot.visit(state).element).any(|it| it == visit.element);
        !(way::are_apart(ctx.model.definition(), state, other.branch, spot.branch)
            || (repeats && is_around))
    };
    let since = way.iter().filter(|it| it.visit(state).gave > at);
    let own = Vec::from_iter(since.clone().filter(is_own).map(|it| it.visit(state)));
    let is_paid = own.iter().any(|it| calls::leads_to_payment(ctx, it.element));
    let mut approvers = since.filter(|it| !is_paid || is_own(it));
    let stands_in = |it: &Visit| {
        has_approved(ctx, it) && !is_routine(ctx, spot, it.element, is_against_refusal)
    };
    (!waivers::covers(ctx, DebtKind::Decision, at)
        && !approvers.any(|it| stands_in(it.visit(state))))
    .then_some(own)
}

/// True for a task that follows a visit anyway, or lies in another branch. It overrules no refusal, and without rules of approval it does not stand
/// in for a guard.
fn is_routine(ctx: &Ctx<'_>, behind: Spot, task: ElementIndex, is_against_refusal: bool) -> bool {
    let from = Point::Out(behind.visit(ctx.state()).element);
    let is_behind = || {
        let own = [Point::In(from.element())];
        way::can_reach(ctx.model.definition(), own, None).contains(&Point::In(task))
    };
    (is_against_refusal || (is_clerks(ctx.element(task)) && calls::has_guards(ctx)))
        && (without_events(ctx, [from]).contains(&Point::In(task))
            || (is_against_refusal && !is_behind()))
}

/// True if a node guards a value that has changed, and nobody who has approved at these visits does.
pub(super) fn misses_change(ctx: &Ctx<'_>, node: ElementIndex, since: &[&Visit]) -> bool {
    let approvers = Vec::from_iter(since.iter().filter(|it| has_approved(ctx, it)));
    let votes = ctx.state().decisions().at(node).map(|it| it.revision);
    let calls =
        objections::calls(ctx).into_iter().filter(|it| it.call == node).map(|it| it.began_at);
    let said = votes.max().or(calls.min());
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, said.unwrap_or(0), 0);
    changed.iter().filter(|it| said.is_some() || it.was_set()).any(|it| {
        let guards = |at| choices::concerns(ctx, at, &it.name, false);
        guards(node) && !approvers.iter().any(|it| guards(it.element))
    })
}

/// True for a task whose file says nothing about approving. Field rights, deadlines, copies and returns do not.
fn is_clerks(task: &Element) -> bool {
    let ElementKind::UserTask(own) = &task.kind else { return false };
    let (rules, plain) = (own.rules(), Approval::PLAIN);
    let Approval { fields, has_split_fields, back, deadlines, copies, .. } = plain.clone();
    way::is_plain_task(task)
        || (rules != plain
            && Approval { fields, has_split_fields, back, deadlines, copies, ..rules.clone() }
                == *plain)
}

/// True if a refusal at a node is undone and unanswered, and nobody could have overruled it.
fn has_lost_final_refusal(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    objections::has_sent_back(ctx, node)
        || (rules_of(ctx, node).on_reject != OnReject::Line
            && weight::of(ctx, node, REJECT) == Weight::Ends
            && (!objections::unanswered_at(ctx, node).is_empty()
                || !objectors_at(ctx, node).is_empty()
                || objections::is_still_refused(ctx, node)))
}

/// How a called instance has come to its end without such a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Lack {
    Answer,
    /// Before a payment, an approver who follows anyway does not make up for this.
    Overruling,
}

/// What an instance that a visit has called lacks, or one below it, with the id of that node.
fn lack_in_call(ctx: &Ctx<'_>, visit: &Visit, is_paid: bool) -> Option<(Lack, String)> {
    let read = |there: &Ctx<'_>| {
        let state = there.state();
        let way = way::current(there.model.definition(), state, None);
        let lack = |node| match is_paid && has_lost_final_refusal(there, node) {
            true => (Lack::Overruling, there.element(node).id.clone()),
            false => (Lack::Answer, there.element(node).id.clone()),
        };
        let lack_at =
            |it: &Interrupted<'_>| unanswered(there, it, is_paid).into_iter().map(lack).max();
        let left = |spot: &Spot| {
            let visit = spot.visit(state);
            let source = there.element(visit.element);
            let terminates =
                source.parent.is_none() && throws_of(source).contains(&Throw::Terminate);
            let stays = |at, it: &(Lack, String)| {
                unapproved_since(there, (*spot, at), &way, it.0 == Lack::Overruling).is_some()
            };
            let by_event =
                ended(there, *spot).and_then(|it| lack_at(&it).filter(|own| stays(it.at, own)));
            let below = lack_in_call(there, visit, is_paid).filter(|it| stays(visit.gave, it));
            by_event.max(below).max(terminates.then(|| lack_at(&WHOLE)).flatten())
        };
        if called::is_rejected(there) { None } else { way.iter().filter_map(left).max() }
    };
    called::inside(ctx, *visit.called.last()?, read)?
}

/// The debts for such nodes, once the flow has come to what their approval is for. The end of a call counts like
/// an event that the flow has thrown.
pub(super) fn owed(ctx: &Ctx<'_>, spot: Spot, way: &[Spot]) -> Vec<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let element = Some(visit.element);
    let call = Interrupted { element, branch: spot.branch, region: None, at: visit.gave, ..WHOLE };
    // Few calls end early, and the way behind each of many runs is long. A payment would ask for the most.
    let found = ended(ctx, spot).or_else(|| lack_in_call(ctx, visit, true).map(|_| call));
    let Some(found) = found else { return Vec::new() };
    let unapproved =
        |is_against_refusal| unapproved_since(ctx, (spot, found.at), way, is_against_refusal);
    let account = state.account();
    let may_be_owed = account.may_have_refusal() || account.has_changes() || account.cut_at() > 0;
    let refused = || unapproved(true).filter(|_| may_be_owed);
    let Some((since, is_approved)) =
        unapproved(false).map(|it| (it, false)).or_else(|| Some((refused()?, true)))
    else {
        return Vec::new();
    };
    let elements = || since.iter().map(|it| it.element);
    let is_paid = elements().any(|it| calls::leads_to_payment(ctx, it));
    let mut nodes = unanswered(ctx, &found, is_paid);
    let lack = lack_in_call(ctx, visit, is_paid);
    if nodes.is_empty() && lack.is_some() {
        nodes.push(visit.element);
    }
    // A reject in an unfinished vote was not final, so any approver may decide instead.
    let has_approver =
        || since.iter().any(|it| has_approved(ctx, it) && !is_clerks(ctx.element(it.element)));
    let is_appealed = |node| cut_appeals::is_at(ctx, &found, node);
    let is_refused = |node| {
        has_lost_final_refusal(ctx, node)
            || (node == visit.element && lack.as_ref().is_some_and(|it| it.0 == Lack::Overruling))
            || is_appealed(node)
            || objections::is_being_reworked(ctx, node, found.at)
            || (open_votes::has_objection(ctx, node, found.at, true) && !has_approver())
    };
    nodes.retain(|node| {
        (!is_approved || (is_paid && is_refused(*node)) || misses_change(ctx, *node, &since))
            && stands_for(ctx, *node, elements())
            && (is_paid || !is_thrown(ctx, &found) || may_be_paid(ctx, &found, *node, &since))
    });
    let entry = |element| {
        let is_vote = open_votes::has_objection(ctx, element, found.at, true)
            || open_votes::has_reject_in_runs(ctx, &found, element);
        let reason = is_vote.then(|| {
            let id = &ctx.element(element).id;
            format!("{id} lacks the approval, because an event has ended a vote that has a reject, or a word that holds back")
        });
        let reason =
            reason.or_else(|| is_appealed(element).then(|| cut_appeals::told(ctx, element)));
        let reason = reason.or_else(|| {
            let (id, (_, task)) = (&ctx.element(element).id, lack.as_ref().filter(|_| element == visit.element)?);
            Some(format!("{id} lacks the approval, because its process has ended without {task}, which had refused or was to be asked again"))
        });
        Entry { element, reason, ..Entry::new(DebtKind::Decision, state, spot, found.at) }
    };
    nodes.into_iter().map(entry).collect()
}
