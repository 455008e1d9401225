//! Asks a node again whose decision is outdated: the flow goes back to it by itself, and from there
//! straight on to where it was, if nothing in between would be different.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Trigger};

use super::target::Spot;
use super::{
    earlier_people, effects, event_branches, leave, passed_joins, rules_of, straight_back,
    take_back_results, tied_branches, undo,
};
use crate::account::recount::Retry;
use crate::account::{self, Entry, Point, refusals, rests};
use crate::approval;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate::DECISIONS;
use crate::data::node_form;
use crate::element::repetition;
use crate::event::{
    BackEvent, BackKind, BranchReadmitted, CallEvent, DebtKind, Done, Event, NodeEntered,
    Readmission, StraightBackPlanned, WentBack,
};
use crate::flow::{join, merge, route};
use crate::instance::{ActivityState, EffectState, Instance, Measure, Place};
use crate::key::{Key, LocalId};
use crate::rejection::Rejection;

/// Code of the warning that somebody is asked again.
pub(crate) const ASKED_AGAIN: &str = "VOTES_ASKED_AGAIN";

/// The reason of the move begins with this code. The variables follow.
const OUTDATED: &str = "outdated: ";

/// The variables because of which the flow went back by itself, from the reason of that move.
#[must_use]
pub fn changed_names(reason: &str) -> Vec<String> {
    let names = reason.strip_prefix(OUTDATED).into_iter().flat_map(|it| it.split(", "));
    names.map(str::to_owned).collect()
}

/// The last token has ended. True if a node is asked again first.
pub(crate) fn is_asked_again(ctx: &mut Ctx<'_>) -> bool {
    due(ctx).map(|(entry, to)| go_back(ctx, &entry, to)).is_some()
}

/// True if a move has to wait until nothing else moves, because a node is to be asked again.
pub(crate) fn holds_up(ctx: &Ctx<'_>, next: Move) -> bool {
    let is_too_far = match next {
        Move::Prepare { element, .. } | Move::Work { element, .. } => {
            let kind = &ctx.element(element).kind;
            account::elsewhere::may_wait(ctx, element)
                || matches!(kind, ElementKind::UserTask(_) | ElementKind::EndEvent(_))
        }
        // Once a fork is over, all its branches would be asked again.
        Move::Take { flow, .. } => {
            join::is_join(ctx.element(ctx.model.definition().flow(flow).target))
        }
        Move::Route { element, .. } => ctx.element(element).outgoing.is_empty(),
        _ => false,
    };
    is_too_far && is_going_back(ctx)
}

/// True if the flow goes back to a node as soon as nothing moves.
pub(crate) fn is_going_back(ctx: &Ctx<'_>) -> bool {
    due(ctx).is_some()
}

/// Goes back to the oldest node that is due. Returns the branch that went back.
///
/// # Errors
/// If a person has changed the value in this step, and going back would drop or repeat work that
/// has gone out and can't be undone.
pub(crate) fn go_back_if_due(ctx: &mut Ctx<'_>) -> Result<Option<LocalId>, Rejection> {
    let Some((entry, to)) = outdated(ctx) else { return Ok(None) };
    let state = ctx.state();
    let began = state.revision() - ctx.events().len() as u64;
    if ctx.is_by_person && !may_repeat(ctx, &entry, to) && gone_out(ctx, to).is_some() {
        let why = match event_branches::lost_say(ctx, to) {
            Some(_) => {
                "what was decided there rests on it, and asking again would undo a task that an event has led to; a return to that node lets it change"
            }
            None if !account::is_decision(ctx.element(entry.element)) => {
                "what was chosen there rests on it, and work has gone out since, or a call that sends some has started; a return to a task before that node lets it change, and does that work again"
            }
            None => {
                "what was decided there rests on it, and work has gone out since, or a call that sends some has started; a return to that node or an earlier task lets it change, and does that work again"
            }
        };
        let new = entry.names.iter().filter(|name| state.changed_at(name) > began);
        let fields: Vec<_> = new.map(|name| (name.clone(), why)).collect();
        if !fields.is_empty() {
            return Err(Rejection::FieldNotAllowed {
                node: ctx.element(entry.element).id.clone(),
                fields,
            });
        }
    }
    if would_repeat_work(ctx, &entry, to) {
        return Ok(None);
    }
    go_back(ctx, &entry, to);
    Ok(Some(to.branch))
}

/// An element from a visit on whose work has gone out.
fn gone_out(ctx: &Ctx<'_>, from: Spot) -> Option<ElementIndex> {
    all_gone_out(ctx, from).next()
}

fn all_gone_out(ctx: &Ctx<'_>, from: Spot) -> impl Iterator<Item = ElementIndex> {
    let sent = begun(ctx, from).into_iter().filter(|it| account::calls::sends(ctx, *it));
    sent.chain(received(ctx, from))
}

/// The element of a visit, if it has waited for an event, or a node that an event has led to since. That would not come
/// again.
fn received(ctx: &Ctx<'_>, at: Spot) -> Option<ElementIndex> {
    let element = at.visit(ctx.state()).element;
    let own = account::elsewhere::waits_for_event(ctx, Point::In(element)).then_some(element);
    own.or_else(|| event_branches::lost_say(ctx, at))
}

/// An element whose work has gone out since the oldest node that is to be asked again, and can't be undone.
pub(crate) fn work_left_behind(ctx: &Ctx<'_>) -> Option<ElementIndex> {
    stays(ctx, outdated(ctx)?.1)
}

/// The same since a visit.
fn stays(ctx: &Ctx<'_>, from: Spot) -> Option<ElementIndex> {
    if !effects::is_writable(ctx) {
        return gone_out(ctx, from);
    }
    let sent = begun(ctx, from).into_iter().find(|it| account::calls::sends_for_good(ctx, *it));
    sent.or(received(ctx, from))
}

/// True for a job that was answered with a business error. That says that nothing has happened.
fn was_declined(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let element = spot.visit(ctx.state()).element;
    let next = ctx.state().branch(spot.branch).path.get(spot.index + 1);
    let source = ctx.element(element);
    matches!(source.kind, ElementKind::ServiceTask(_))
        && source.extras().repeat.is_none()
        && next.is_some_and(|next| {
            matches!(&ctx.element(next.element).kind, ElementKind::BoundaryEvent { host, catch, .. }
                if *host == element && catch.triggers.iter().all(|it| matches!(it, Trigger::Error(_))))
        })
}

/// True for a task that nobody has done. A person who pays says so by doing it.
fn is_unpaid(ctx: &Ctx<'_>, visit: &crate::Visit) -> bool {
    let is_done =
        |it: &Done| !it.handlers.is_empty() && approval::is_approval(it.decision.as_deref());
    matches!(ctx.element(visit.element).kind, ElementKind::UserTask(_))
        && !visit.done.as_deref().is_some_and(is_done)
}

/// The elements from a visit on whose work has begun.
fn begun(ctx: &Ctx<'_>, from: Spot) -> Vec<ElementIndex> {
    let visits = leave::visits_from(ctx.state(), from.branch, from.index).into_iter();
    visits.filter(|it| has_begun(ctx, *it)).map(|it| it.visit(ctx.state()).element).collect()
}

fn has_begun(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let (state, branch) = (ctx.state(), ctx.state().branch(spot.branch));
    let is_stopped =
        |id| state.activity(id).is_some_and(|it| matches!(it.state, ActivityState::Parked { .. }));
    let waits =
        branch.at == Place::Moving || matches!(branch.at, Place::Activity(id) if is_stopped(id));
    let is_last = spot.index + 1 == branch.path.len();
    let visit = spot.visit(state);
    let is_to_come = waits && is_last && visit.called.is_empty() && visit.done.is_none();
    !is_to_come && !was_declined(ctx, spot) && !is_unpaid(ctx, visit)
}

/// True if work that has gone out may be done again because of a change. A new submit of the initiator walks
/// the way again, as after every return. So does the change of an approver, if handlers undo all that work.
fn may_repeat(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    let mut writers = entry.names.iter().filter_map(|name| ctx.state().writer_of(name));
    writers.any(|it| it.is_submit) || is_undone_first(ctx, entry, to)
}

/// True if a change has come with a decision, and handlers undo all the work that has gone out since a visit.
fn is_undone_first(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    entry.names.iter().any(|name| ctx.state().writer_of(name).is_some())
        && gone_out(ctx, to).is_some()
        && stays(ctx, to).is_none()
}

/// The engine does not repeat by itself what has gone out, nor the step of the file that has made the
/// change, nor its own move. Then the last check stops the instance.
fn would_repeat_work(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    let (state, element) = (ctx.state(), to.visit(ctx.state()).element);
    let is_same_move = |event: &Event| matches!(event, Event::Back(BackEvent::WentBack(it)) if it.to == element && it.operator.is_empty() && it.kind == BackKind::Return);
    let has_made_it = |spot: &Spot| {
        let visit = spot.visit(state);
        let is_open = visit.left == 0 && !state.branch(spot.branch).at.is_over();
        let made = visit.gave..if is_open { u64::MAX } else { visit.left };
        let mut names = entry.names.iter().filter(|name| made.contains(&state.changed_at(name)));
        names.any(|name| account::called::computes(ctx, visit, name))
    };
    let repeats = || {
        gone_out(ctx, to).is_some()
            || leave::visits_from(state, to.branch, to.index).iter().any(has_made_it)
    };
    ctx.events().iter().any(is_same_move)
        || has_come_round(ctx, to)
        || (!may_repeat(ctx, entry, to)
            && if can_go_straight_on(ctx, entry, to) {
                pays_again(ctx, entry, to)
            } else {
                repeats()
            })
}

/// True if the flow has gone back to a visit by itself, and has come here again through calls in which nobody has
/// decided anything. Another round would end in the same way.
fn has_come_round(ctx: &Ctx<'_>, to: Spot) -> bool {
    let (state, account) = (ctx.state(), ctx.state().account());
    let Some(since) = account.came_back_at(to.visit(state)) else { return false };
    let is_idle =
        |child: &Key| ctx.library.instance(*child).is_some_and(|it| it.last_transition().is_none());
    let visits = leave::visits_from(state, to.branch, to.index);
    account.went_back_by_itself()
        && ctx.events().iter().any(|it| matches!(it, Event::Call(CallEvent::Completed(_))))
        && state.last_transition().is_none_or(|it| it.revision < since)
        && visits.iter().flat_map(|it| &it.visit(state).called).all(is_idle)
}

/// True if the flow can come back to where it is now, once a visit is decided again.
fn can_go_straight_on(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    let (branch, source) =
        (ctx.state().branch(to.branch), ctx.element(to.visit(ctx.state()).element));
    let is_open = |it: &crate::Visit| it.done.is_none() && it.left == 0;
    // The lines that have led to that work would not see the new value, or what the node makes of it.
    let outputs = source
        .extras()
        .outputs
        .chunks(1)
        .filter(|it| !entry.names.contains(&it[0].target.join(".")));
    let mut read = outputs.flat_map(|it| ctx.model.read_by_mappings(it));
    let turns = read.any(|it| entry.names.iter().any(|name| **name == **it))
        || account::choices::has_outdated_lines(ctx, to.branch, to.visit(ctx.state()));
    matches!(source.kind, ElementKind::UserTask(_))
        && source.extras().repeat.is_none()
        // The branches that a task has opened are undone with its visit.
        && !ctx.state().forks_at(to.visit(ctx.state()))
        && !matches!(branch.at, Place::Arrived(..) | Place::Merged(_) | Place::Away)
        && to.index + 1 < branch.path.len()
        && branch.path.last().is_some_and(is_open)
        && !branch.path[to.index + 1..].iter().any(|it| {
            let is_next_level = it.element == to.visit(ctx.state()).element && it.done.is_some();
            is_next_level || merge::lets_first_pass(ctx, it.element)
        })
        && !undo::undoes(ctx, to)
        && account::reused::naming_people(ctx, to.branch, to.visit(ctx.state())).is_none()
        && event_branches::lost_say(ctx, to).is_none()
        && !event_branches::has_say_between(ctx, to)
        && !account::interrupted::left_behind::was_left_by_event(ctx, to)
        && !take_back_results::skips_itself(ctx, to.branch, to.visit(ctx.state()).element)
        && !(turns && gone_out(ctx, to).is_some())
}

/// Asks the node of a debt again. False if the flow can't go back there.
pub(crate) fn for_debt(ctx: &mut Ctx<'_>, entry: &Entry) -> bool {
    let to = entry.can_be_asked_again(ctx).then(|| target_for(ctx, entry)).flatten();
    to.map(|to| go_back(ctx, entry, to)).is_some()
}

/// The ids of the elements whose work has gone out, and would be done again if the node of a debt were asked again.
pub(crate) fn repeated_work(ctx: &Ctx<'_>, entry: &Entry) -> Option<String> {
    let to = target_for(ctx, entry).filter(|it| !goes_straight_on(ctx, entry, *it))?;
    let all: BTreeSet<ElementIndex> = all_gone_out(ctx, to).collect();
    let ids = Vec::from_iter(all.into_iter().map(|it| ctx.element(it).id.as_str()));
    (!ids.is_empty()).then(|| ids.join(", "))
}

/// True if that work has a payment that nothing would undo.
pub(crate) fn would_pay_again(ctx: &Ctx<'_>, entry: &Entry) -> bool {
    target_for(ctx, entry).is_some_and(|to| pays_again(ctx, entry, to))
}

/// Going straight on jumps over the way in between, but does the open job, fork, sub-process or call again whole.
fn pays_again(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    let last = ctx.state().branch(to.branch).path.len() - 1;
    let from = if goes_straight_on(ctx, entry, to) { last } else { to.index };
    has_payment(ctx, leave::visits_from(ctx.state(), to.branch, from))
}

/// True if such a payment has begun at one of these visits, or in its calls.
fn has_payment(ctx: &Ctx<'_>, spots: Vec<Spot>) -> bool {
    let is_so_inside = |there: &Ctx<'_>| {
        has_payment(there, account::current(there.model.definition(), there.state(), None))
    };
    let mut calls = account::called::instances(ctx).into_iter().filter(|it| spots.contains(&it.1));
    let is_answered = |spot: &Spot| {
        let visit = spot.visit(ctx.state());
        let record = ctx.state().effects().get((visit.element, visit.number));
        record.is_some_and(|it| it.state == EffectState::Done) && !was_declined(ctx, *spot)
    };
    let pays = |spot: &Spot| {
        let element = spot.visit(ctx.state()).element;
        ctx.element(element).extras().pays == Some(true)
            && account::calls::sends_for_good(ctx, element)
            && (is_answered(spot) || (has_begun(ctx, *spot) && !is_free(ctx, *spot)))
    };
    spots.iter().any(pays)
        || calls.any(|it| account::called::inside(ctx, it.0, is_so_inside) == Some(true))
}

/// True for an open job that no worker has.
fn is_free(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let branch = ctx.state().branch(spot.branch);
    let Place::Activity(id) = branch.at else { return false };
    spot.index + 1 == branch.path.len()
        && ctx.state().job(id).is_some_and(|it| it.lease.is_none() && it.dispatch.is_none())
}

fn goes_straight_on(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    let way = &ctx.state().branch(to.branch).path[to.index..];
    can_go_straight_on(ctx, entry, to)
        && !is_undone_first(ctx, entry, to)
        && !take_back_results::sums::lie_on_top(ctx, way)
}

/// The visit that is to be asked again now, and where to go back.
fn due(ctx: &Ctx<'_>) -> Option<(Entry, Spot)> {
    outdated(ctx).filter(|(entry, to)| !would_repeat_work(ctx, entry, *to))
}

/// The oldest outdated visit that the flow does not come to again by itself, and where to go back.
fn outdated(ctx: &Ctx<'_>) -> Option<(Entry, Spot)> {
    let (state, outdated) = (ctx.state(), rests::outdated(ctx, None));
    // A correction to an end approves nothing, but other tokens may outlast it.
    let ends = |event: &Event| matches!(event, Event::Back(BackEvent::WentBack(went)) if matches!(ctx.element(went.to).kind, ElementKind::EndEvent(_)));
    let goes_on = || {
        let mut places = account::tokens(state).into_iter().map(|it| ctx.element(it.1.element()));
        places.any(|it| !matches!(it.kind, ElementKind::EndEvent(_)))
    };
    if outdated.is_empty()
        || state.outcome().is_some()
        || state.ending().is_some()
        || ctx.held.is_some()
        || (ctx.events().iter().any(ends) && !goes_on())
        || planted::has(planted::Lapse::ChangeUnnoticed)
    {
        return None;
    }
    let tokens = account::tokens(state);
    outdated.into_iter().filter(|it| !is_open_in_later_fork(state, it)).find_map(|entry| {
        let to = target_for(ctx, &entry)?;
        let behind = tokens.iter().filter(|(branch, _)| leave::is_under(state, *branch, to.branch));
        let counts =
            |it: &Point| ctx.model.is_main(it.element()) || !ctx.model.is_main(entry.element);
        let behind: Vec<_> = behind.filter(|(_, at)| counts(at)).collect();
        let own = state.branch(entry.spot.branch);
        let is_open = entry.spot.index + 1 == own.path.len() && !matches!(own.at, Place::Merged(_));
        (is_open
            || behind.is_empty()
            || came_with_payment(ctx, &entry)
            || behind.iter().any(|(branch, at)| needs(ctx, *branch, *at, entry.element)))
        .then_some((entry, to))
    })
}

/// True if whoever has paid in this step has changed the value. That needs the node, wherever the flow leads next.
fn came_with_payment(ctx: &Ctx<'_>, entry: &Entry) -> bool {
    let state = ctx.state();
    let began = state.revision() - ctx.events().len() as u64;
    let is_payment = |vote: u64| {
        let made = state.decisions().get(vote).filter(|it| it.element != entry.element);
        vote > began && made.is_some_and(|it| account::paid_before::has_paid(ctx, it))
    };
    entry.names.iter().filter_map(|it| state.writer_of(it)).any(|it| is_payment(it.vote))
}

/// True for a task in a fork that is over, if a later round of that fork has opened it again.
fn is_open_in_later_fork(state: &Instance, entry: &Entry) -> bool {
    let region_of = |branch: LocalId| state.region(state.branch(branch).region);
    let own = region_of(entry.spot.branch);
    let mut open = state.activities().having(Measure::Tasks).map(|it| it.1);
    !own.open
        && own.activity.is_none()
        && open.any(|it| {
            let fork = region_of(it.branch);
            it.element == entry.element && (fork.element, fork.parent) == (own.element, own.parent)
        })
}

/// True if a token here needs a valid decision of a node. It does not on its way to a refusal or
/// back to that node. After a refusal, people may mend the request first.
fn needs(ctx: &Ctx<'_>, branch: LocalId, at: Point, node: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let may_mend = || {
        ctx.state().account().has_refusal()
            && !account::has_effect(ctx.element(at.element()))
            && account::can_reach(definition, [at], None).contains(&Point::In(node))
    };
    account::can_approve(definition, at, Some(node))
        && !may_mend()
        && !refusals::is_free_of(ctx, branch, at, node)
}

/// Where the flow goes back to for a debt.
fn target_for(ctx: &Ctx<'_>, entry: &Entry) -> Option<Spot> {
    let own = target(ctx.state(), entry.spot)?;
    let is_walked = !can_go_straight_on(ctx, entry, own);
    let fork =
        (entry.kind == DebtKind::Value).then(|| tied_branches::fork_around(ctx, own, is_walked));
    fork.flatten().map_or(Some(own), |it| target(ctx.state(), it))
}

/// The visit that the flow can go back to for a visit: that one, or else the fork, sub-process or
/// repeated activity around it that is over. A join that has not waited for all is done again with its fork.
pub(crate) fn target(state: &Instance, mut spot: Spot) -> Option<Spot> {
    let before = spot.index.checked_sub(1).map(|index| Spot { index, ..spot });
    let fork = before.and_then(|it| it.visit(state).region).map(|it| state.region(it));
    if fork.is_some_and(|it| it.passed.contains(&spot.visit(state).element)) {
        spot.index -= 1;
    }
    loop {
        let branch = state.branch(spot.branch);
        let region = state.region(branch.region);
        let is_run = repetition::loop_of(state, spot.branch)
            .is_some_and(|(_, it)| Some(it) == region.element)
            && region.activity.is_some();
        let is_over = !region.open
            || matches!(branch.at, Place::Merged(_))
            || !region.passed.is_empty()
            || passed_joins::would_part(state, spot);
        let Some(parent) = region.parent.filter(|_| is_over || is_run) else { return Some(spot) };
        let index =
            state.branch(parent).path.iter().rposition(|it| it.region == Some(branch.region))?;
        spot = Spot { branch: parent, index };
    }
}

/// True if a new request would skip a node, and lines may then ask somebody else in its place.
fn is_skipped_now(ctx: &Ctx<'_>, entry: &Entry, to: Spot) -> bool {
    let visit = to.visit(ctx.state());
    entry.kind == DebtKind::Value
        && !visit.decided.is_empty()
        && !ctx.model.choosing_by(DECISIONS).is_empty()
        && account::skipped::holds_for_new_request(ctx, to.branch, visit)
}

fn go_back(ctx: &mut Ctx<'_>, entry: &Entry, to: Spot) {
    let (state, branch) = (ctx.state(), to.branch);
    let (element, path) = (to.visit(state).element, &state.branch(branch).path);
    let source = ctx.element(element);
    let is_task = matches!(source.kind, ElementKind::UserTask(_))
        && source.extras().repeat.is_none()
        && !is_skipped_now(ctx, entry, to);
    let open = match state.branch(branch).at {
        Place::Activity(id) => state.task(id),
        _ => None,
    };

    let plan = goes_straight_on(ctx, entry, to)
        .then(|| straight_back::plan(ctx, to, open.map(approval::put_aside)));
    let repeated = repeated_work(ctx, entry);
    let vote = match entry.kind {
        DebtKind::Value if entry.retry.is_some() => None,
        DebtKind::Value => earlier_people::for_new_value(ctx, to, rules_of(ctx, element)),
        // The votes stay, and those who were left out are asked.
        DebtKind::Decision => to
            .visit(state)
            .done
            .as_ref()
            .and_then(|done| done.vote.as_deref())
            .map(approval::put_aside),
        _ => None,
    };
    let visits = event_branches::with(state, leave::visits_from(state, branch, to.index));
    let is_outdated = entry.kind == DebtKind::Value;
    let causes = if is_outdated && entry.retry.is_none() { &entry.names[..] } else { &[] };
    let results = match plan {
        Some(_) => take_back_results::own_counts(ctx, to.visit(state)),
        None => take_back_results::of(ctx, visits.iter().map(|it| it.visit(state)), causes),
    };
    let (told, recounted) = (entry.told(ctx), account::recount::values_for(ctx, entry, to));
    let reason =
        if is_outdated { format!("{OUTDATED}{}", entry.names.join(", ")) } else { told.clone() };
    let went = WentBack {
        kind: BackKind::Return,
        operator: String::new(),
        reason: Some(reason.clone()),
        item: None,
        from: path.last().map(|visit| visit.element),
        to: element,
        path: leave::undone(ctx.model, state, &visits, Some(to)),
        generation: state.generation(),
        at: ctx.now,
    };
    ctx.emit(went);
    let more = repeated.map(|it| format!(", and does the work of {it} again")).unwrap_or_default();
    ctx.warn(ASKED_AGAIN, Some(entry.element), format!("{told}: the flow goes back there{more}"));
    let stays = &BTreeSet::new();
    undo::Left { branch, kept: to.index, stays, operator: "", reason: Some(&reason) }.leave(ctx);
    results.give(ctx, &[]);
    ctx.set_variables_around(Instance::ROOT_BRANCH, &recounted);
    undo::start_all(ctx);
    if is_task {
        ctx.emit(BranchReadmitted {
            branch,
            readmission: Readmission { kind: BackKind::Return, vote },
        });
    }
    let Some(plan) = plan else { return enter(ctx, branch, element, entry) };
    ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
    ctx.emit(StraightBackPlanned { branch, plan: Box::new(plan) });
    ctx.push(Move::Prepare { branch, element });
}

fn enter(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, entry: &Entry) {
    if let Some(Retry::Lines(choice)) = &entry.retry {
        ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
        return route::take(ctx, branch, element, choice.clone());
    }
    let is_outdated = entry.kind == DebtKind::Value;
    let is_start = matches!(ctx.element(element).kind, ElementKind::StartEvent(_));
    if is_outdated && is_start {
        // Nobody fills in the form of the start again. What a person has set since stays.
        let mut results = node_form::calculated(ctx, branch, element, Variables::new());
        results.retain(|name, value| {
            ctx.state().writer_of(name).is_none()
                && ctx.state().variable(branch, name) != Some(value)
        });
        ctx.set_variables(branch, &results);
    }
    if is_outdated || !is_start {
        return ctx.push(Move::Enter { branch, element });
    }
    // The initiator has decided here.
    ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
    super::return_task::open_for_initiator(ctx, branch, element, BackKind::Return);
}
