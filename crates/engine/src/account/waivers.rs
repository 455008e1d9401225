//! Only an administrator ends a debt without a decision. The plan and the trace name each one.

mod added;
mod values;
mod steps;

use std::collections::BTreeSet;

use bpmn::ElementIndex;

pub(crate) use self::steps::has_used_results;
use self::values::is_behind;
pub(crate) use self::values::{
    check_writes, covers, frees_of_callers, is_at_stake, is_outdated, outdated, outdated_at,
    resting_on,
};
use super::way::is_decision;
use super::{
    Entry, Point, called, calls, can_approve, choices, paid_before, refusals, rests, still_to_come,
    tokens, way,
};
use crate::command::{Command, InstanceAction, Variables};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::element::compensation::is_handler;
use crate::event::{
    BackEvent, DebtKind, DebtsWaived, Event, IncidentCode, IncidentEvent, TokenEvent, Waived,
    WentBack,
};
use crate::flow::region;
use crate::instance::{ActivityState, Call, DECISION, Instance, Place, Visit};
use crate::key::LocalId;
use crate::{back, is_refusal};

/// Code of the warning that a debt is waived.
pub(crate) const WAIVED: &str = "WAIVED";
const NOT_ASKED: &str = "nobody will be asked at";

/// An administrator waives what the last check has found.
pub(crate) fn waive(ctx: &mut Ctx<'_>, by: &str, missing: &[Entry]) {
    let debts = missing.iter().map(|it| named(ctx, it)).collect();
    ctx.emit(DebtsWaived { by: by.to_owned(), debts, is_of_move: false, at: ctx.now });
}

/// The debt for a guard to which an administrator has moved the flow against the lines, if a return has undone that
/// and the lines have left it out again. If the engine has gone back by itself, any task counts.
pub(super) fn dropped_detour(ctx: &Ctx<'_>) -> Option<Entry> {
    let state = ctx.state();
    let counts = |node| {
        !back::rules_of(ctx, node).guarded.is_empty()
            || (state.account().went_back_by_itself() && is_decision(ctx.element(node)))
    };
    let detour = state.detour().filter(|it| counts(it.to))?;
    let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
    let is_dropped = !covers(ctx, DebtKind::Decision, detour.at)
        && state.visits_that_stand().iter().all(|it| it.1.element != detour.to)
        && is_behind(ctx, &[Point::In(detour.from)], detour.to)
        && is_behind(ctx, &places, detour.to);
    is_dropped.then(|| Entry::without_visit(DebtKind::Decision, state, detour.to, detour.at))
}

/// True for that debt. Its node has no visit either.
pub(crate) fn is_of_detour(ctx: &Ctx<'_>, debt: &Entry) -> bool {
    debt.kind == DebtKind::Decision && ctx.state().detour().is_some_and(|it| it.at == debt.id)
}

fn named(ctx: &mut Ctx<'_>, it: &Entry) -> Waived {
    ctx.warn(WAIVED, Some(it.element), format!("this is waived, although {}", it.told(ctx)));
    Waived { kind: it.kind, element: it.element, id: it.id }
}

/// False for what anybody may do, such as a retract. That can change variables too.
pub(crate) fn may_waive(action: &InstanceAction) -> bool {
    use InstanceAction::{Correct, Mend, Migrate, Reopen, Reroute};
    matches!(action, Reopen(_) | Reroute(_) | Correct(_) | Mend(..) | Migrate(_))
}

/// The variables that come with a move, or with the mending of an incident.
pub(super) fn sent_with_move(command: &Command) -> Option<&Variables> {
    let Command::Govern(act) = command else { return None };
    match &act.action {
        InstanceAction::Reopen(it) => Some(&it.variables),
        InstanceAction::Reroute(it) => Some(&it.variables),
        InstanceAction::Correct(it) => Some(&it.variables),
        InstanceAction::Mend(_, it) => Some(&it.variables),
        _ => None,
    }
}

fn move_of_step<'c>(ctx: &'c Ctx<'_>) -> Option<&'c WentBack> {
    ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(went)) if went.kind.is_of_administrator() => Some(went),
        _ => None,
    })
}

/// The tokens. One that an administrator has just moved is at its target.
pub(super) fn tokens_after_move(ctx: &Ctx<'_>) -> Vec<(LocalId, Point)> {
    let mut all = tokens(ctx.state());
    let Some(went) = move_of_step(ctx) else { return all };
    all.retain(|it| !only_undoes(ctx.state(), it.0));
    for (branch, at) in &mut all {
        if ctx.state().branch(*branch).at == Place::Moving {
            *at = Point::In(went.to);
        }
    }
    all
}

/// If the command was the move of an administrator, waives what it passes over. The token that
/// moves has not entered its target yet.
pub(crate) fn of_move(ctx: &mut Ctx<'_>, before: &Instance, by: &str) {
    let Some(went) = move_of_step(ctx).cloned() else { return without_move(ctx, before, by) };
    ctx.resolve_incidents(|it| it.code.is_of_last_check() && it.activity.is_none());
    let after = tokens_after_move(ctx);
    let mut lost = refusals::standing_since(ctx, None, ctx.state().account().unnamed_moves()[0]);
    lost.retain(|it| !it.may_be_read(ctx, &after));
    let mut debts: Vec<Waived> = lost.iter().map(|it| named(ctx, &it.entry)).collect();
    let ahead = Ahead::of(ctx, before, &went, &after);
    let read = read_refusals(ctx, went.to, &ahead);
    debts.extend(read.iter().map(|it| named(ctx, it)));
    tasks_passed_over(ctx, before, &ahead, &mut debts);
    steps_passed_over(ctx, &ahead, &mut debts);
    limits_passed_over(ctx, before, went.to, &ahead, &mut debts);
    added::approvers(ctx, before, &went);
    added::runs(ctx, before, &went, &ahead.after);
    for_new_values(ctx, before, &after, &mut debts);
    // Below its level, a move waives every refusal, as it did in release 0.1.0.
    let matters = !debts.is_empty() || ctx.state().account().may_have_refusal();
    if matters && ctx.library.level() >= DebtsWaived::LEVEL {
        ctx.emit(DebtsWaived { by: went.operator, debts, is_of_move: true, at: ctx.now });
    }
}

/// Gives earlier waivers again for the values that a move brings.
fn for_new_values(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    tokens: &[(LocalId, Point)],
    debts: &mut Vec<Waived>,
) {
    let earlier = outdated_at(ctx, None, &Vec::from_iter(tokens.iter().map(|it| it.1)));
    let mut names = earlier.iter().flat_map(|it| &it.names);
    if names.any(|it| ctx.state().changed_at(it) > before.revision()) {
        debts.extend(earlier.iter().map(|it| named(ctx, it)));
    }
}

/// Names a node that is not done, if people decide there or guards rest on its results.
fn pass_over(ctx: &mut Ctx<'_>, element: ElementIndex, what: &str, debts: &mut Vec<Waived>) {
    let source = ctx.element(element);
    let guards = steps::guards_resting_on(ctx, element).into_iter();
    let guards = Vec::from_iter(guards.map(|it| ctx.element(it).id.as_str())).join(", ");
    let results =
        format!("without the results of {}, the request may get past {guards}", source.id);
    let told = match (is_decision(source), guards.is_empty()) {
        (false, true) => return,
        (false, false) => results,
        (true, true) => format!("{what} {}", source.id),
        (true, false) => format!("{what} {}; {results}", source.id),
    };
    ctx.warn(WAIVED, Some(element), format!("this is waived: {told}"));
    debts.push(Waived { kind: DebtKind::Decision, element, id: 0 });
}

/// Waives failed work that is skipped, and the approvals that are given for other values than those written.
fn without_move(ctx: &mut Ctx<'_>, before: &Instance, by: &str) {
    let mended = ctx.events().iter().find_map(|event| match event {
        Event::Incident(IncidentEvent::Mended(it)) => {
            Some((before.incidents().get(&it.incident)?, it.skips))
        }
        _ => None,
    });
    let mut debts = Vec::new();
    match mended {
        None => for_new_values(ctx, before, &tokens(ctx.state()), &mut debts),
        Some((it, true))
            if it.code == IncidentCode::CallFailed
                || (!it.code.is_of_last_check() && !is_decision(ctx.element(it.element))) =>
        {
            pass_over(ctx, it.element, NOT_ASKED, &mut debts);
        }
        Some(_) => {}
    }
    let skipped = mended.filter(|it| it.1 && !it.0.code.is_of_last_check());
    if let Some(refund) =
        skipped.and_then(|it| paid_before::skipped_refund(ctx, before, it.0.branch))
    {
        let id = &ctx.element(refund.element).id;
        let message =
            format!("this is waived: {id} is not undone, so another payment needs a waiver too");
        ctx.warn(WAIVED, Some(refund.element), message);
        debts.push(refund);
    }
    debts.extend(mended.and_then(|it| set_to_values_of_callers(ctx, before, it.0.element)));
    if !debts.is_empty() && ctx.library.level() >= DebtsWaived::LEVEL {
        ctx.emit(DebtsWaived { by: by.to_owned(), debts, is_of_move: false, at: ctx.now });
    }
}

/// An incident in a call may be mended with values that callers have approved, whatever the mappings had made of them.
fn set_to_values_of_callers(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    element: ElementIndex,
) -> Option<Waived> {
    let (state, root) = (ctx.state(), Instance::ROOT_BRANCH);
    let mut names = calls::changed_against_callers(ctx, root);
    names.retain(|it| state.changed_at(it) > before.revision());
    let is_approved = |it: &String| calls::is_approved_by_caller(ctx, it, state.variable(root, it));
    if names.is_empty() || !names.iter().all(is_approved) {
        return None;
    }
    let message =
        format!("this is waived: {} is not what the call has handed in", names.join(", "));
    ctx.warn(WAIVED, Some(element), message);
    Some(Waived { kind: DebtKind::Value, element, id: calls::OF_CALLERS })
}

/// The elements that are still to come.
struct Ahead {
    before: BTreeSet<ElementIndex>,
    /// After the move, for any token.
    after: BTreeSet<ElementIndex>,
    /// Those of them that the flow waits for. If the move has split the flow, each part goes on
    /// without the other. Then these are the elements that both come to.
    awaited: BTreeSet<ElementIndex>,
    is_split: bool,
}

impl Ahead {
    fn of(ctx: &Ctx<'_>, before: &Instance, went: &WentBack, after: &[(LocalId, Point)]) -> Self {
        let (state, definition) = (ctx.state(), ctx.model.definition());
        let alone = ctx.events().iter().find_map(|event| match event {
            Event::Token(TokenEvent::BranchOpened(it))
                if is_scope(state, it.region) && !only_undoes(state, it.branch) =>
            {
                Some(it.branch)
            }
            _ => None,
        });
        let is_moved = |token: LocalId| alone.is_some_and(|it| back::is_under(state, token, it));
        let ahead_of = |has: &dyn Fn(LocalId) -> bool| {
            let places = after.iter().filter(|it| has(it.0)).map(|it| it.1);
            still_to_come(definition, &Vec::from_iter(places))
        };
        let mut others = after.to_vec();
        others.retain(|(token, at)| !is_moved(*token) && ctx.model.is_main(at.element()));
        let is_split = alone.is_some() && !others.is_empty();
        let apart = if is_split { BTreeSet::new() } else { split_off(ctx, after) };
        let awaited = match is_split {
            true => &back::ahead_of(ctx, &others) & &ahead_of(&is_moved),
            false => ahead_of(&|it| !apart.contains(&it)),
        };
        let before = still_to_come(definition, &places_before(ctx, before, went, &apart));
        Self { before, after: ahead_of(&|_| true), awaited, is_split }
    }

    fn passes_over(&self, node: ElementIndex) -> bool {
        self.before.contains(&node) && !self.awaited.contains(&node)
    }
}

/// True for a branch that a move has opened for a compensation handler. It is no part of the flow.
fn only_undoes(state: &Instance, id: LocalId) -> bool {
    let branch = state.branch(id);
    is_handler(state, id)
        || (branch.path.is_empty()
            && matches!(branch.at, Place::Activity(it) if region::undoes(state, it)))
}

/// True for a process or an activity. Unlike those of a fork, its branches never join.
fn is_scope(state: &Instance, region: LocalId) -> bool {
    let region = state.region(region);
    region.parent.is_none() || region.activity.is_some()
}

/// The tokens that the moving one will never wait for, because an earlier move has split the flow.
fn split_off(ctx: &Ctx<'_>, tokens: &[(LocalId, Point)]) -> BTreeSet<LocalId> {
    let state = ctx.state();
    let moving = tokens.iter().map(|it| it.0).find(|it| state.branch(*it).at == Place::Moving);
    let own = moving.into_iter().flat_map(|it| state.branches_around(it));
    let parts = own.filter(|it| is_scope(state, state.branch(*it).region)).flat_map(|own| {
        let all = &state.region(state.branch(own).region).branches;
        all.iter().copied().filter(move |it| *it != own)
    });
    let parts: Vec<LocalId> = parts.collect();
    let main = tokens.iter().filter(|it| ctx.model.is_main(it.1.element())).map(|it| it.0);
    main.filter(|token| parts.iter().any(|it| back::is_under(state, *token, *it))).collect()
}

/// The refusals that no longer stand because the file has a way for them, if the move leads to an
/// approval without their nodes.
fn read_refusals(ctx: &Ctx<'_>, to: ElementIndex, ahead: &Ahead) -> Vec<Entry> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    if !state.account().has_refusal() || !can_approve(definition, Point::In(to), None) {
        return Vec::new();
    }
    let standing = refusals::standing_since(ctx, None, state.account().unnamed_moves()[0]);
    let read = way::current(definition, state, None).into_iter().filter_map(|spot| {
        let (node, done) = (spot.visit(state).element, spot.visit(state).done.as_deref()?);
        let people = done.handlers.last().cloned().into_iter().collect();
        let is_passed_over = done.decision.as_deref().is_some_and(is_refusal)
            && ctx.model.is_main(node)
            && !ahead.awaited.contains(&node)
            && state.account().waived_at(DebtKind::Refusal, done.revision).is_none()
            && standing.iter().all(|it| it.entry.id != done.revision);
        is_passed_over
            .then(|| Entry { people, ..Entry::new(DebtKind::Refusal, state, spot, done.revision) })
    });
    read.collect()
}

fn tasks_passed_over(ctx: &mut Ctx<'_>, before: &Instance, ahead: &Ahead, debts: &mut Vec<Waived>) {
    // What was open when the instance ended is still owed, even if an earlier round has passed it.
    let broken_off = last_visits(before).filter(|it| it.done.is_none() && it.left == 0);
    let open = tokens(before).into_iter().map(|it| it.1);
    let open: Vec<Point> = open.chain(broken_off.map(|it| Point::In(it.element))).collect();
    let visits = ctx.state().visits_that_stand().into_iter().map(|(_, visit)| visit);
    // An earlier round does not count for a node that has opened again since.
    let is_newest = |it: &Visit| it.number == ctx.state().visits(it.element);
    let passed = visits.filter(|it| (it.done.is_some() || it.left > 0) && is_newest(it));
    let passed: BTreeSet<ElementIndex> = passed.map(|it| it.element).collect();
    let is_named = |node| {
        let is_owed = !passed.contains(&node) || open.contains(&Point::In(node));
        // What one part of a split flow has passed may be asked again, and the other does not wait.
        let is_left = ahead.is_split && passed.contains(&node) && !ahead.awaited.contains(&node);
        is_left || (is_owed && ahead.passes_over(node))
    };
    for element in choices::all(ctx) {
        if !ctx.model.is_main(element) || !is_named(element) {
            continue;
        }
        if ahead.after.contains(&element) || (ahead.is_split && passed.contains(&element)) {
            pass_over(ctx, element, "a part of the flow goes on without waiting for", debts);
        } else if has_refusal_at(ctx, before, element) {
            pass_over(ctx, element, &format!("after its refusal, {NOT_ASKED}"), debts);
        } else {
            pass_over(ctx, element, NOT_ASKED, debts);
        }
    }
}

/// Names the gateways that have rejected the request for its values, if the flow goes on behind them.
fn limits_passed_over(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    to: ElementIndex,
    ahead: &Ahead,
    debts: &mut Vec<Waived>,
) {
    let definition = ctx.model.definition();
    let can_pass = |at| can_approve(definition, Point::In(at), None);
    let reads_values = |at| {
        choices::read_at(ctx, at).any(|it| {
            ![DECISION, DECISIONS].contains(&&**it) && !ctx.model.stands_for_decisions(it)
        })
    };
    let refuses = |it: &Visit| {
        let mut flows = it.decision.iter().flat_map(|it| &it.flows);
        flows.all(|it| !can_pass(definition.flow(*it).target)) && it.decision.is_some()
    };
    let visits = way::current(definition, before, None).into_iter().map(|it| it.visit(before));
    let mut found = Vec::from_iter(visits.filter(|it| refuses(it)).map(|it| it.element));
    found.retain(|it| {
        can_pass(to)
            && can_pass(*it)
            && reads_values(*it)
            && !is_decision(ctx.element(*it))
            && !ahead.awaited.contains(it)
    });
    for element in found.into_iter().filter(|_| !before.account().may_have_refusal()) {
        let message =
            format!("this is waived: the lines of {} refuse the request", ctx.element(element).id);
        ctx.warn(WAIVED, Some(element), message);
        debts.push(Waived { kind: DebtKind::Decision, element, id: 0 });
    }
}

/// True if somebody has refused at a node, even if its task or call is still open.
fn has_refusal_at(ctx: &Ctx<'_>, state: &Instance, node: ElementIndex) -> bool {
    let refuses = |word: Option<&str>| word.is_some_and(is_refusal);
    let mut open = state.activities().iter().filter(|it| it.1.element == node);
    state
        .visits_that_stand()
        .iter()
        .any(|it| it.1.element == node && refuses(state.decision_at(it.1)))
        || open.any(|(id, it)| match it.state {
            ActivityState::Call(Call { child: Some(child), .. }) => {
                called::inside(ctx, child, called::refuses) == Some(true)
            }
            _ => state.votes_of(*id).iter().any(|it| refuses(it.decision.as_deref())),
        })
}

fn steps_passed_over(ctx: &mut Ctx<'_>, ahead: &Ahead, debts: &mut Vec<Waived>) {
    let state = ctx.state();
    // A step that has approved other values would come again with its node.
    let is_outdated = |visit: &&Visit| {
        let Some(vote) = visit.decided.iter().map(|it| it.revision).min() else { return false };
        let changed = rests::changed(state, Instance::ROOT_BRANCH, vote, vote);
        changed.iter().any(|it| rests::guards(ctx, visit.element, &it.name))
    };
    let visits = state.visits_that_stand().into_iter().map(|(_, visit)| visit);
    let taken = visits.filter(|it| !it.steps.is_empty()).filter(is_outdated);
    let mut steps = state.inserted().clone();
    steps.extend(taken.flat_map(|it| it.steps.iter().cloned()));
    for (id, step) in steps {
        if ahead.passes_over(step.element) {
            let (people, node) = (step.users.join(", "), &ctx.element(step.element).id);
            let message = format!("this is waived: the temporary step of {people} at {node}");
            ctx.warn(WAIVED, Some(step.element), message);
            debts.push(Waived { kind: DebtKind::Step, element: step.element, id: id.0.into() });
        }
    }
}

/// Where the flow was before a move, with what the move has undone and the forks that it has opened.
/// The tokens in `apart` do not count.
fn places_before(
    ctx: &Ctx<'_>,
    before: &Instance,
    went: &WentBack,
    apart: &BTreeSet<LocalId>,
) -> Vec<Point> {
    let own = tokens(before).into_iter().filter(|it| !apart.contains(&it.0));
    let mut from: Vec<Point> = own.map(|it| it.1).collect();
    from.extend(last_visits(before).map(|it| Point::In(it.element)));
    from.extend(went.path.iter().map(|it| Point::In(it.element)));
    // A fork around the target opens only the branch that leads to it.
    from.extend(ctx.events().iter().filter_map(|event| match event {
        Event::Token(TokenEvent::RegionOpened(it)) if it.activity.is_none() => {
            Some(Point::Out(it.element))
        }
        _ => None,
    }));
    from
}

/// Where the branches of a finished instance have ended. Nothing if it runs.
fn last_visits(state: &Instance) -> impl Iterator<Item = &Visit> {
    let branches = state.outcome().into_iter().flat_map(|_| state.branches_that_stand());
    let ended = branches.map(|it| state.branch(it)).filter(|it| it.at == Place::Ended);
    ended.filter_map(|it| it.path.last()).filter(|it| it.region.is_none())
}
