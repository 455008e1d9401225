//! Lines may hand a refusal, a timeout, or a word such as `escalate`, to further people. Only these can answer it, so
//! a rule that passes them does not.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use super::answers::is_goal;
use super::inputs::spots_before;
use super::said::{self, Said};
use super::{call_words, unread};
use crate::account::recount::Retry;
use crate::account::{
    Entry, Point, called, calls, can_approve, can_reach, choices, interrupted, objections,
    refusals, tokens, way, weight, words,
};
use crate::approval::lost_refusals::refuses;
use crate::back::{self, Spot};
use crate::ctx::Ctx;
use crate::event::{Automatic, Done, VotePart};
use crate::instance::{Activity, DECISION, Transition, Visit};
use crate::{is_refusal, people};

/// The debt of a task that has passed without asking anybody, if only a refusal has led there, and the flow has come
/// to what an approval is for.
pub(super) fn unheard(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_silent = is_passed_by_deadline(ctx, visit);
    let may_follow_appeal = state.account().has_refusal()
        || ctx.model.has_calls()
        || state.has_had_any_objection()
        || has_found_nobody(ctx, visit);
    if !may_follow_appeal || !(is_silent || is_passed(ctx, visit)) {
        return None;
    }
    let current = way::current(ctx.model.definition(), state, None);
    let mut earlier = spots_before(ctx, spot).into_iter().filter(|it| current.contains(it));
    let (refused, what) = earlier.find_map(|it| {
        let refusal = refusals::lines_that_read(ctx, it).map(|lines| (lines, "refusal"));
        let needs_person = |_: &Spot| !is_silent || has_unanswered_reject(ctx, it);
        let word = || Some((lines_that_escalate(ctx, it, visit).filter(needs_person)?, "word"));
        let event = || Some((event_that_escalates(ctx, it, visit)?, "event"));
        let (lines, what) = refusal.or_else(word).or_else(event)?;
        is_unheard(ctx, it, lines, visit).then_some((it, what))
    })?;
    let [refused, node] = [refused.visit(state), visit].map(|it| &ctx.element(it.element).id);
    let how = if is_silent { "has decided" } else { "was asked" };
    let told = format!("the {what} at {refused} has led to {node}, and nobody {how} there");
    // `autoSkip` leaves out no task that the flow has gone back to.
    let asks_then = (is_silent
        || visit.done.iter().any(|it| it.automatic == Some(Automatic::Skipped)))
        && back::way_back_to(state, spot) == Some(spot);
    unread(ctx, spot, Vec::new(), told, (!asks_then).then_some(Retry::Impossible))
}

/// The debt of an approver's word that plainly asks for somebody higher, if the lines have led it to a payment like a yes.
pub(super) fn turned_away(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let word = visit.done.as_ref()?.decision.as_deref().filter(|it| words::escalates(it))?;
    let later = way::since(ctx.model.definition(), state, visit);
    let is_paying_step = |it: &&Visit| {
        let source = ctx.element(it.element);
        way::pays(source) && !way::is_decision(source)
    };
    // A word that a variable hides has a debt of its own.
    let is_owed = ctx.model.compares_with(word)
        && state.changed_at(DECISION) <= visit.left
        && choices::is_approver(ctx, visit.element)
        && !visit.decided.iter().any(|it| said::is_hers(ctx, it))
        && later.iter().any(is_paying_step)
        && !later.iter().any(|it| choices::is_approver(ctx, it.element))
        && weight::goes_as_approval(ctx, visit.element, word);
    let node = &ctx.element(visit.element).id;
    let told = format!("`{word}` at {node} is no yes, and the lines have led it to nobody else");
    is_owed.then(|| unread(ctx, spot, vec![word.to_owned()], told, None))?
}

/// True if a deadline has ended a task in which somebody had rejected the request, in this round or an earlier one.
fn has_unanswered_reject(ctx: &Ctx<'_>, task: Spot) -> bool {
    let visit = task.visit(ctx.state());
    visit.done.iter().any(|it| it.automatic == Some(Automatic::Deadline))
        && (visit.decided.iter().any(|it| refuses(it))
            || objections::needs_person(ctx, task.branch, visit.element))
}

/// The boundary event that has ended the task of an approver, if it has led to a task without people.
fn event_that_escalates(ctx: &Ctx<'_>, task: Spot, to: &Visit) -> Option<Spot> {
    interrupted::event_behind(ctx, task).filter(|_| has_found_nobody(ctx, to))?;
    let node = task.visit(ctx.state()).element;
    let is_owed = choices::is_approver(ctx, node) && !is_heard(ctx, node, to);
    is_owed.then_some(Spot { index: task.index + 1, ..task })
}

/// True for a task that has passed because it had nobody to ask but the initiator, or a call with only such tasks.
fn has_found_nobody(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    if let Some(child) = visit.called.last() {
        return called::inside(ctx, *child, |it| has_only(it, has_found_nobody)) == Some(true);
    }
    let runs = way::runs_of(ctx.state(), visit);
    if !runs.is_empty() {
        return runs.iter().all(|it| has_found_nobody(ctx, it));
    }
    visit
        .done
        .iter()
        .any(|it| matches!(it.automatic, Some(Automatic::Initiator | Automatic::Nobody)))
}

/// The lines that have read a word which leads to a task that an approval would spare.
fn lines_that_escalate(ctx: &Ctx<'_>, said: Spot, to: &Visit) -> Option<Spot> {
    let (state, visit) = (ctx.state(), said.visit(ctx.state()));
    let word = match &visit.done {
        Some(done) => done.decision.clone(),
        None => call_words::word_of_call(ctx, visit),
    };
    let word = word.filter(|it| !words::is_yes(it) && !is_refusal(it))?;
    let reads = |it: &Spot| {
        let lines = it.visit(state);
        lines.decision.is_some() && !ctx.model.readers_at(Point::Out(lines.element)).is_empty()
    };
    let mut later =
        (said.index..state.branch(said.branch).path.len()).map(|index| Spot { index, ..said });
    let asks = weight::asks_instead(ctx, visit.element, &word).contains(&to.element);
    later.find(reads).filter(|_| {
        asks && !is_heard(ctx, visit.element, to)
            && (!to.called.is_empty() || !people::is_submission(ctx, to.element))
    })
}

/// Unlike a refusal, a word or a timeout at a node leaves the request to whoever approves behind the passed task, and
/// guards as much.
fn is_heard(ctx: &Ctx<'_>, node: ElementIndex, passed: &Visit) -> bool {
    let mut later = said::standing(ctx);
    later.retain(|it| {
        it.gave > passed.gave
            && interrupted::has_approved(ctx, it)
            && !way::is_unmarked(ctx.element(it.element))
    });
    let approvers = Vec::from_iter(later.iter().map(|it| it.element));
    !approvers.is_empty() && guard_as_much(ctx, &approvers, node)
}

/// True if some approvers together guard all that a node does, or what is made of it.
pub(in crate::account) fn guard_as_much(
    ctx: &Ctx<'_>,
    approvers: &[ElementIndex],
    node: ElementIndex,
) -> bool {
    let is_covered = |name: &str| {
        let made = ctx.model.made_of(name);
        approvers.iter().any(|at| made.iter().any(|it| choices::concerns(ctx, *at, it, false)))
    };
    ctx.state()
        .variables()
        .keys()
        .all(|it| !choices::concerns(ctx, node, it, false) || is_covered(it))
}

/// True for a task that has asked nobody, or a call with only such tasks.
fn is_passed(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let source = ctx.element(visit.element);
    if let Some(child) = visit.called.last() {
        return called::inside(ctx, *child, |it| has_only(it, is_passed)) == Some(true);
    }
    let runs = way::runs_of(ctx.state(), visit);
    if !runs.is_empty() {
        return visit.left > 0 && runs.iter().all(|it| is_passed(ctx, it));
    }
    let has_no_run = || source.extras().repeat.is_some() && visit.done.is_none();
    matches!(source.kind, ElementKind::UserTask(_))
        && (visit.left > 0 || visit.done.is_some() && source.extras().repeat.is_some())
        && visit.decided.is_empty()
        && (matches!(said::by_task(ctx, visit), None | Some(Said::Skipped)) || has_no_run())
}

/// True if an instance has a task of such a kind, and all others have asked nobody or have only prepared it.
fn has_only(ctx: &Ctx<'_>, is_such: fn(&Ctx<'_>, &Visit) -> bool) -> bool {
    let mut tasks = said::standing(ctx);
    tasks.retain(|it| {
        way::is_decision(ctx.element(it.element))
            && (it.left > 0 || it.done.is_some() || !it.called.is_empty())
    });
    let last = tasks.iter().filter(|it| is_such(ctx, it)).max_by_key(|it| it.gave);
    last.is_some_and(|last| {
        tasks.iter().all(|it| is_such(ctx, it) || is_passed(ctx, it) || prepares(ctx, it, last))
    })
}

/// The initiator appeals, and a task without a word only prepares that, or carries it out if the passed one has rules.
fn prepares(ctx: &Ctx<'_>, visit: &Visit, passed: &Visit) -> bool {
    people::is_submission(ctx, visit.element)
        || ((visit.gave <= passed.gave || !way::is_unmarked(ctx.element(passed.element)))
            && visit.decided.iter().all(|it| it.decision.is_none())
            && way::is_unmarked(ctx.element(visit.element)))
}

/// The debt of a payment in a call to which only a refusal has led, if nobody in that call has decided.
pub(in crate::account) fn unheard_in_call(ctx: &Ctx<'_>) -> Option<Entry> {
    ctx.state()
        .parent()
        .filter(|_| has_only(ctx, is_passed) || has_only(ctx, is_passed_by_deadline))?;
    let refused = |caller: &Ctx<'_>, call: &Activity| {
        let (state, definition) = (caller.state(), caller.model.definition());
        let visit = state.branch(call.branch).path.last()?;
        let mut way = way::current(definition, state, Some(call.branch)).into_iter();
        let found = way.find(|it| {
            refusals::lines_that_read(caller, *it)
                .is_some_and(|lines| is_unheard(caller, *it, lines, visit))
        })?;
        can_approve(definition, Point::In(call.element), None)
            .then(|| caller.element(found.visit(state).element).id.clone())
    };
    let refused = calls::in_caller(ctx, refused).flatten()?;
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let last = way::current(definition, state, None).into_iter().rfind(|it| {
        is_passed(ctx, it.visit(state)) || is_passed_by_deadline(ctx, it.visit(state))
    })?;
    let told =
        format!("the refusal at {refused} has led to this process, and nobody has decided in it");
    unread(ctx, last, Vec::new(), told, Some(Retry::Impossible))
}

/// True for a task that a deadline has approved, and no person but assistants, or a call with only such tasks.
fn is_passed_by_deadline(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    if let Some(child) = visit.called.last() {
        return called::inside(ctx, *child, |it| has_only(it, is_passed_by_deadline)) == Some(true);
    }
    let runs = way::runs_of(ctx.state(), visit);
    if !runs.is_empty() {
        return runs.iter().any(|it| is_passed_by_deadline(ctx, it))
            && runs.iter().all(|it| is_passed_by_deadline(ctx, it) || is_passed(ctx, it));
    }
    let only_assists = |done: &Done| {
        let part = |vote: &Transition| Some(done.vote.as_ref()?.unit_of(vote.task)?.part);
        visit.decided.iter().all(|it| part(it) == Some(VotePart::Assist))
    };
    visit.done.iter().any(|it| it.automatic == Some(Automatic::Deadline) && only_assists(it))
        && words::is_approval(ctx.state().decision_at(visit))
}

/// Such a call is asked about only for a payment inside it.
fn is_open_call(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    matches!(ctx.element(visit.element).kind, ElementKind::CallActivity(_))
        && visit.left == 0
        && visit.called.is_empty()
}

/// True if the lines that have read a refusal have led to a passed task, and to nobody who decides in its place.
fn is_unheard(ctx: &Ctx<'_>, refused: Spot, lines: Spot, passed: &Visit) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let (node, lines) = (refused.visit(state).element, lines.visit(state));
    let target = |it: &FlowIndex| Point::In(definition.flow(*it).target);
    let behind = |from: Vec<Point>| -> BTreeSet<ElementIndex> {
        can_reach(definition, from, Some(node)).into_iter().map(Point::element).collect()
    };
    let flows = ctx.element(lines.element).outgoing.iter();
    let (taken, mut others): (Vec<_>, Vec<_>) =
        flows.partition(|it| lines.decision.as_ref().is_none_or(|own| own.flows.contains(it)));
    // An error event has caught it.
    if lines.decision.is_none() {
        others = ctx.element(node).outgoing.iter().collect();
    }
    let spares = |task: ElementIndex| {
        let has_way = |flow: &&FlowIndex| can_approve(definition, target(flow), Some(task));
        way::is_decision(ctx.element(task)) && task != node && others.iter().any(has_way)
    };
    let ordinary = behind(others.iter().copied().map(target).collect());
    let mut appeals = behind(taken.into_iter().map(target).collect());
    appeals.retain(|it| spares(*it) && (*it == passed.element || !ordinary.contains(it)));
    let later = way::since(definition, state, lines);
    let ahead = behind(tokens(state).into_iter().map(|it| it.1).collect());
    let has_decided = |it: &&Visit| {
        appeals.contains(&it.element)
            && it.gave != passed.gave
            && !(is_passed(ctx, it) || is_passed_by_deadline(ctx, it) || prepares(ctx, it, passed))
    };
    let may_refuse = |at: ElementIndex| {
        let mut ahead = behind(vec![Point::In(at)]).into_iter().map(|it| &ctx.element(it).kind);
        ahead.any(|it| matches!(it, ElementKind::EndEvent(end) if end.rejected))
    };
    // A payment that only the refusal leads to may be a refund.
    let is_approved = |it: &&Visit| match calls::leads_to_payment(ctx, it.element) {
        true => ordinary.contains(&it.element) || has_found_nobody(ctx, passed),
        false => {
            is_goal(ctx, it)
                && ordinary.contains(&it.element)
                && !may_refuse(it.element)
                && !way::is_unmarked(ctx.element(passed.element))
        }
    };
    // A line back to an earlier task begins a round, which owes what any round does.
    let begins_round = |it: &&Visit| {
        let mut standing = state.visits_that_stand().into_iter().map(|it| it.1);
        it.gave < passed.gave
            && !it.decided.is_empty()
            && it.element != node
            && standing.any(|own| own.element == it.element && own.gave < lines.gave)
    };
    let reads_again = |it: &&Visit| {
        (lines.gave + 1..passed.gave).contains(&it.gave)
            && it.decision.is_some()
            && !ctx.model.readers_at(Point::Out(it.element)).is_empty()
    };
    let is_of_next_round = later.iter().any(begins_round) && !later.iter().any(reads_again);
    passed.gave > lines.gave
        && !(ordinary.contains(&passed.element) && is_of_next_round)
        && appeals.contains(&passed.element)
        && !later.iter().any(has_decided)
        && (is_open_call(ctx, passed)
            || (appeals.is_disjoint(&ahead)
                && later.iter().filter(|it| it.gave > passed.gave).any(is_approved)))
}
