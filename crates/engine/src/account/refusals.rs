//! Refusals that stand.
//!
//! A refusal stands until its node is decided anew, it is undone or waived, the file says
//! `onReject="line"`, or a line that was taken has read it. It is never lost: once no token can come
//! to a line that may read it, the instance ends as rejected.
//!
//! A line that leads only to a refusing end, or back to the node, carries the refusal there. If an event
//! takes a token away that could only be refused, the refusal stands again.

mod reading;

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex, OnReject, Throw, Trigger};

use super::versions::had_other_terms;
use super::{
    Entry, Point, called, calls, can_approve, can_reach, concerns_handler, interrupted, tokens, way,
};
use crate::approval::lost_refusals;
use crate::back::{self, Spot, rules_of};
use crate::ctx::Ctx;
use crate::element::compensation;
use crate::event::{Automatic, Cause, DebtKind, IncidentCode, OutcomeClass, TaskDecided};
use crate::flow::{reach, region};
use crate::instance::{ActivityState, Instance, Measure, Place, Visit};
use crate::is_refusal;
use crate::key::LocalId;
use crate::model::readers::{self, Carrier};

pub(super) use reading::Read;
use reading::{first_reading, readings};

/// A refusal that stands.
pub(crate) struct Refusal {
    pub(crate) entry: Entry,
    /// True if a variable was computed from it.
    is_computed: bool,
    /// The way that the file draws for it, while a token carries it there. Otherwise empty.
    way: BTreeSet<ElementIndex>,
    /// True if that way can lead back to its node.
    pub(super) may_be_mended: bool,
}

/// The refusals that stand on the way to a branch, or anywhere. The oldest comes first.
pub(crate) fn standing(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Refusal> {
    standing_since(ctx, to, ctx.state().account().unnamed_moves()[1])
}

/// Those of tasks beside the flow. They stop only their own branches, and payments until the activity of their event
/// is done again.
pub(super) fn of_side_branches(ctx: &Ctx<'_>) -> Vec<Entry> {
    let all = standing_in(ctx, None, ctx.state().account().unnamed_moves()[1], false).into_iter();
    let state = ctx.state();
    let has_new_round = |branch: LocalId| {
        let branch = state.branch(branch);
        let host = branch.beside.and_then(|it| state.visit_beside(branch.region, it));
        host.is_some_and(|(host, index)| {
            let path = &state.branch(host).path;
            path[index + 1..].iter().any(|it| it.element == path[index].element)
        })
    };
    let is_open = |it: &Refusal| {
        (it.way.is_empty() || !it.may_be_mended)
            && !compensation::is_handler(state, it.entry.spot.branch)
            && !state.branches_around(it.entry.spot.branch).any(has_new_round)
    };
    all.filter(is_open).map(|it| it.entry).collect()
}

/// Those in the whole instance and its calls that concern a payment: they are of no other run, and have not started
/// its branch.
pub(super) fn before_payment(ctx: &Ctx<'_>, branch: LocalId) -> Vec<Entry> {
    let mut all = Vec::from_iter(standing(ctx, None).into_iter().map(|it| it.entry));
    all.extend(of_side_branches(ctx));
    if ctx.model.has_calls() {
        let way = way::current(ctx.model.definition(), ctx.state(), None).into_iter();
        all.extend(way.filter_map(|it| called::refused_beside(ctx, it)));
    }
    all.into_iter()
        .filter(|it| {
            !ctx.state().is_of_another_run(it.spot.branch, branch)
                && !was_set_off(ctx, branch, it.id)
        })
        .collect()
}

/// The standing refusals that are newer than a revision.
pub(super) fn standing_since(ctx: &Ctx<'_>, to: Option<LocalId>, since: u64) -> Vec<Refusal> {
    let mut found = standing_in(ctx, to, since, true);
    found.retain(|it| it.way.is_empty());
    found
}

/// The refusals that stand, and those that a token carries.
pub(super) fn unsettled(ctx: &Ctx<'_>) -> Vec<Refusal> {
    standing_in(ctx, None, ctx.state().account().unnamed_moves()[1], true)
}

/// A task beside the flow does not end the instance, but nothing goes out behind its refusal: the
/// branch ends before this element. True if it did.
pub(crate) fn end_beside(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let refusals = standing_in(ctx, Some(branch), ctx.state().account().unnamed_moves()[1], false);
    let here = [(branch, Point::In(element))];
    let is_lost = |it: &Refusal| {
        it.way.is_empty()
            && it.entry.spot.branch != Instance::ROOT_BRANCH
            && !ctx.state().branch(it.entry.spot.branch).at.is_over()
            && !it.may_be_read(ctx, &here)
            && concerns_handler(ctx.state(), branch, &it.entry)
    };
    let Some(lost) = refusals.into_iter().find(is_lost) else { return false };
    let message = format!("{}, so its branch ends here", lost.entry.told(ctx));
    ctx.warn("BRANCH_REFUSED", Some(element), message);
    region::take_in(ctx, branch, element);
    true
}

/// The refusals of tasks that speak for the request, or of the others.
fn standing_in(ctx: &Ctx<'_>, to: Option<LocalId>, since: u64, is_main: bool) -> Vec<Refusal> {
    let state = ctx.state();
    if !state.account().may_have_refusal() {
        return Vec::new();
    }
    let (mut found, mut read) = (Vec::new(), None);
    for spot in way::current(ctx.model.definition(), state, to) {
        let visit = spot.visit(state);
        let id = visit.done.as_ref().map_or(visit.gave, |done| done.revision);
        if id < since
            || ctx.model.speaks_for_request(visit.element) != is_main
            || state.account().waived_at(DebtKind::Refusal, id).is_some()
        {
            continue;
        }
        let mut entry = Entry::new(DebtKind::Refusal, state, spot, id);
        let reading = match visit.done.as_deref() {
            None => called::refusal(ctx, spot),
            Some(done) => is_refused(ctx, visit).then(|| {
                entry.people.extend(done.dissenters.last().or(done.handlers.last()).cloned());
                first_reading(ctx, read.get_or_insert_with(|| readings(ctx)), &entry)
            }),
        };
        match reading {
            Some(Read::Not { is_computed }) => found.push(Refusal::unread(entry, is_computed)),
            Some(Read::At(line)) => found.extend(carried(ctx, line, entry)),
            None => {}
        }
    }
    found.sort_by_key(|it| it.entry.id);
    found
}

/// True if people have refused at a visit, and the file does not say that the flow goes on with that.
pub(crate) fn is_refused(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    visit.done.as_ref().is_some_and(|it| it.decision.as_deref().is_some_and(is_refusal))
        && rules_of(ctx, visit.element).on_reject != OnReject::Line
}

/// True if the choice of one of some visits has read the refusal of a visit.
pub(super) fn is_read_by(ctx: &Ctx<'_>, spot: Spot, counts: &dyn Fn(Spot) -> bool) -> bool {
    if spot.visit(ctx.state()).done.is_none() {
        return matches!(called::refusal(ctx, spot), Some(Read::At(line)) if counts(line));
    }
    let (state, mut readings) = (ctx.state(), readings(ctx));
    readings.retain(|it| it.spot.visit(state).decision.is_none() || counts(it.spot));
    let id = spot.visit(state).done.as_ref().map_or(0, |done| done.revision);
    let entry = Entry::new(DebtKind::Refusal, state, spot, id);
    matches!(first_reading(ctx, &readings, &entry), Read::At(_))
}

/// The visit whose lines have first read the refusal of a visit, if there is one and it is not waived.
pub(super) fn lines_that_read(ctx: &Ctx<'_>, spot: Spot) -> Option<Spot> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let id = visit.done.as_ref().map_or(visit.gave, |done| done.revision);
    let read = match visit.done {
        _ if state.account().waived_at(DebtKind::Refusal, id).is_some() => None,
        None => called::refusal(ctx, spot),
        Some(_) => is_refused(ctx, visit).then(|| {
            first_reading(ctx, &readings(ctx), &Entry::new(DebtKind::Refusal, state, spot, id))
        }),
    };
    if let Some(Read::At(lines)) = read { Some(lines) } else { None }
}

/// A refusal that the lines of a visit have read, until its token has come where they lead. None if they
/// can lead to an approval.
fn carried(ctx: &Ctx<'_>, line: Spot, entry: Entry) -> Option<Refusal> {
    let (state, chosen) = (ctx.state(), line.visit(ctx.state()));
    let source = ctx.element(chosen.element);
    let flows = match (&chosen.decision, &source.kind) {
        _ if had_other_terms(ctx, chosen) => return None,
        (Some(choice), _) => &choice.flows,
        (None, ElementKind::BoundaryEvent { .. }) => &source.outgoing,
        (None, _) => return None,
    };
    let mut way = way::way_of_refusal(ctx.model.definition(), flows, entry.element)?;
    let has_arrived = state.way().into_iter().any(|(branch, index)| {
        let (branch, it) = (state.branch(branch), &state.branch(branch).path[index]);
        let is_end =
            matches!(&ctx.element(it.element).kind, ElementKind::EndEvent(end) if end.rejected)
                || (state.outcome().is_some() && way::fails(ctx.model.definition(), it.element));
        let is_over = index + 1 < branch.path.len() || branch.at.is_over();
        it.gave > chosen.gave
            && way.contains(&it.element)
            && (is_end || (it.element == entry.element && is_over))
    });

    if has_arrived || state.past_outcomes().last().is_some_and(|it| it.outcome.at >= chosen.at) {
        return None;
    }
    let may_be_mended = way.contains(&entry.element);
    way.insert(chosen.element);
    if !tokens(state).iter().any(|(branch, at)| is_on(state, &way, *branch, *at)) {
        way.clear();
    }
    (!(way.is_empty() && may_be_mended)).then_some(Refusal {
        entry,
        is_computed: false,
        way,
        may_be_mended,
    })
}

/// True for a token between a line that has read a refusal and the place where that leads. What it does
/// there is drawn for the refusal.
pub(crate) fn carries_one(ctx: &Ctx<'_>, branch: LocalId, at: Point) -> bool {
    carried_from(ctx, branch, at).next().is_some()
}

/// The nodes whose refusals a token carries.
fn carried_from(ctx: &Ctx<'_>, branch: LocalId, at: Point) -> impl Iterator<Item = ElementIndex> {
    let carries = move |it: &Refusal| {
        at.element() != it.entry.element && is_on(ctx.state(), &it.way, branch, at)
    };
    unsettled(ctx).into_iter().filter(carries).map(|it| it.entry.element)
}

/// True if a token needs no valid decision of a node, because it carries a refusal. A way back is not free
/// where it pays or repeats ordinary work, unless that node is still to come before the one that has refused.
pub(crate) fn is_free_of(ctx: &Ctx<'_>, branch: LocalId, at: Point, node: ElementIndex) -> bool {
    let (definition, source) = (ctx.model.definition(), ctx.element(at.element()));
    let start = ctx.state().branch(Instance::ROOT_BRANCH).path.first();
    let start = start.map(|it| Point::In(it.element));
    let needs_node = |refused: ElementIndex| {
        let ahead = |wall| can_reach(definition, [at], wall);
        let is_ordinary = || can_reach(definition, start, Some(refused)).contains(&at);
        let is_asked_first = || {
            node != at.element()
                && ahead(Some(refused)).contains(&Point::In(node))
                && way::still_to_come(definition, &[at]).contains(&node)
        };
        source.extras().pays.unwrap_or_else(|| way::goes_out(&source.kind) && is_ordinary())
            && ahead(None).contains(&Point::In(refused))
            && !is_asked_first()
    };
    carried_from(ctx, branch, at).any(|refused| !needs_node(refused))
}

/// True for a branch that has caught what the process itself has thrown since a revision.
pub(super) fn was_set_off(ctx: &Ctx<'_>, branch: LocalId, since: u64) -> bool {
    let state = ctx.state();
    let mut visits = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    visits.any(|it| it.gave > since && catches_thrown(ctx, it.element))
}

/// True if what the process has thrown since a revision has started some work. For a payment that has to be certain: an
/// event may have been thrown before, and a signal may come from outside, or lead on to the ordinary way.
pub(super) fn has_set_off(
    ctx: &Ctx<'_>,
    since: u64,
    (branch, work): (LocalId, ElementIndex),
) -> bool {
    let (definition, visits) = (ctx.model.definition(), ctx.state().visits_that_stand());
    let is_ordinary = || {
        let is_catch = |at: Point| catches_thrown(ctx, at.element());
        way::reach_until(definition, definition.start.map(Point::In), is_catch)
            .contains(&Point::In(work))
    };
    let later = visits.iter().filter(|it| it.1.gave >= since);
    let mut thrown = later.flat_map(|it| interrupted::throws_of(ctx.element(it.1.element)));
    was_set_off(ctx, branch, since)
        && (!calls::leads_to_payment(ctx, work)
            || thrown.any(|it| !matches!(it, Throw::Signal { .. }) || !is_ordinary()))
}

/// True for an event that catches what a process throws.
pub(super) fn catches_thrown(ctx: &Ctx<'_>, event: ElementIndex) -> bool {
    let is_thrown = |it: &Trigger| {
        matches!(it, Trigger::Signal { .. } | Trigger::Escalation(_) | Trigger::Error(_))
    };
    match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } => catch.triggers.iter().any(is_thrown),
        ElementKind::StartEvent(start) => start.triggers.iter().any(is_thrown),
        _ => false,
    }
}

/// True for a token on a way, or in an activity there.
fn is_on(state: &Instance, way: &BTreeSet<ElementIndex>, branch: LocalId, at: Point) -> bool {
    let around = state.branches_around(branch).skip(1).filter_map(|it| reach::standing(state, it));
    around.chain([at.element()]).any(|it| way.contains(&it))
}

impl Refusal {
    fn unread(entry: Entry, is_computed: bool) -> Self {
        Self { entry, is_computed, way: BTreeSet::new(), may_be_mended: false }
    }

    pub(super) fn is_carried(&self) -> bool {
        !self.way.is_empty()
    }

    /// True if one of these tokens can come to a choice that may read it.
    pub(crate) fn may_be_read(&self, ctx: &Ctx<'_>, tokens: &[(LocalId, Point)]) -> bool {
        self.may_be_read_at(ctx, tokens, None)
    }

    /// Likewise, if only the choices at some places count.
    pub(super) fn may_be_read_at(
        &self,
        ctx: &Ctx<'_>,
        tokens: &[(LocalId, Point)],
        places: Option<&BTreeSet<Point>>,
    ) -> bool {
        let state = ctx.state();
        let counts = |at| places.is_none_or(|it| it.contains(&at));
        let visit = self.entry.spot.visit(state);
        if !self.way.is_empty() {
            return tokens
                .iter()
                .any(|(branch, at)| counts(*at) && is_on(state, &self.way, *branch, *at));
        }
        if visit.done.is_none() {
            let ahead = can_reach(ctx.model.definition(), tokens.iter().map(|it| it.1), None);
            return ahead.into_iter().any(|at| counts(at) && called::may_read_end(ctx, visit, at));
        }
        // A sub-process or repeated activity that is open goes on with the decisions inside it.
        let holders = state.branches_around(self.entry.spot.branch).skip(1).filter_map(|branch| {
            let Place::Activity(id) = state.branch(branch).at else { return None };
            let open = state.activity(id).filter(|it| {
                matches!(it.state, ActivityState::Loop(_))
                    || state.branch(self.entry.spot.branch).at.is_over()
            })?;
            open.state.region().map(|_| (branch, Point::Out(open.element)))
        });
        let holders: Vec<(LocalId, Point)> = holders.collect();
        let carriers = tokens.iter().chain(&holders).map(|(branch, at)| Carrier {
            at: *at,
            is_last: state.results_before(*branch, usize::MAX).contains(&self.entry.id),
            is_computed: self.is_computed,
        });
        readers::may_read_at(ctx.model, self.entry.element, carriers.collect(), counts)
    }

    /// True while an incident says that it has no way back.
    fn waits(&self, ctx: &Ctx<'_>) -> bool {
        let mut incidents = ctx.state().incidents().values();
        incidents
            .any(|it| it.code == IncidentCode::NoWayBack && it.branch == self.entry.spot.branch)
    }
}

/// The tokens of the instance, with those of one branch at these places.
fn tokens_with(ctx: &Ctx<'_>, branch: LocalId, places: &[Point]) -> Vec<(LocalId, Point)> {
    let mut all = tokens(ctx.state());
    all.retain(|(it, _)| *it != branch);
    all.extend(places.iter().map(|at| (branch, *at)));
    all
}

/// A node was just refused. True if no choice may read that.
pub(crate) fn is_lost_at_once(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    let own = standing(ctx, Some(branch)).into_iter().rfind(|it| it.entry.element == node);
    !planted::has(planted::Lapse::RefusalLost)
        && own
            .is_some_and(|it| !it.may_be_read(ctx, &tokens_with(ctx, branch, &[Point::Out(node)])))
}

/// A branch goes on to these places. Ends the instance if a refusal stands that no choice may read
/// any more. Ways that can only end in a refusal go on. True if the instance has ended.
pub(crate) fn end_if_lost(ctx: &mut Ctx<'_>, branch: LocalId, places: &[Point]) -> bool {
    let refusals = standing(ctx, None);
    if refusals.is_empty() || compensation::is_handler(ctx.state(), branch) {
        return false;
    }
    let tokens = tokens_with(ctx, branch, places);
    // The runs of one node share their way, so one of them speaks for all.
    let mut nodes = BTreeSet::new();
    let lost = refusals
        .into_iter()
        .filter(|it| nodes.insert(it.entry.element))
        .find(|it| !it.waits(ctx) && !it.may_be_read(ctx, &tokens));
    let approves = |at: &Point| can_approve(ctx.model.definition(), *at, None);
    let lost = lost.filter(|_| places.iter().any(approves));
    end_with(ctx, lost)
}

/// Does the same for a branch that takes these flows.
pub(crate) fn end_if_lost_by(ctx: &mut Ctx<'_>, branch: LocalId, flows: &[FlowIndex]) -> bool {
    let places = flows.iter().map(|flow| Point::In(ctx.model.definition().flow(*flow).target));
    ctx.state().account().may_have_refusal()
        && end_if_lost(ctx, branch, &places.collect::<Vec<_>>())
}

/// An event is about to end the work in a region visit, or one activity. A task there that can only
/// be refused any more ends as refused, so that the refusal stands.
pub(crate) fn keep_in(ctx: &mut Ctx<'_>, region: Option<LocalId>, activity: Option<LocalId>) {
    let state = ctx.state();
    if !state.account().has_refusal() && state.parent().is_none() {
        return;
    }
    let below = region.map(|it| state.regions_below(it)).unwrap_or_default();
    let ended = state.activities().having(Measure::Tasks).filter(|(id, it)| {
        Some(**id) == activity || below.contains(&state.branch(it.branch).region)
    });
    for task in ended.map(|(id, _)| *id).collect::<Vec<_>>() {
        let word = lost_refusals::word_of(ctx, task);
        if is_refusal(&word) {
            let (decision, automatic) = (Some(word), Some(Automatic::Deadline));
            let (opinion, by, is_vote, at) = (None, None, false, ctx.now);
            ctx.emit(TaskDecided { task, decision, opinion, by, is_vote, automatic, at });
            region::close_attached(ctx, task);
        }
    }
}

/// The last token has ended. Ends the instance as rejected if a refusal stands. True if it did.
pub(crate) fn end_if_one_stands(ctx: &mut Ctx<'_>) -> bool {
    let first = standing(ctx, None).into_iter().next();
    end_with(ctx, first)
}

fn end_with(ctx: &mut Ctx<'_>, refusal: Option<Refusal>) -> bool {
    let refusal = refusal.filter(|_| !planted::has(planted::Lapse::RefusalLost));
    let Some(Refusal { entry, .. }) = refusal else { return false };
    end_rejected(ctx, entry.element, entry.people.first().map(String::as_str), None);
    true
}

/// Ends the instance because a task was rejected. The code of the outcome names that task.
pub(crate) fn end_rejected(
    ctx: &mut Ctx<'_>,
    task: ElementIndex,
    by: Option<&str>,
    opinion: Option<&str>,
) {
    let code = &ctx.element(task).id;
    back::finish_with(ctx, OutcomeClass::Rejected, code, Cause::Reject, by, opinion);
}
