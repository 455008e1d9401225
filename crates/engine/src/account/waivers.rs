//! Only an administrator ends a debt without a decision. The plan and the trace name each one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};

use super::{
    Entry, Point, called, calls, can_approve, choices, refusals, rests, still_to_come, tokens, way,
};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::{
    BackEvent, BackKind, DebtKind, DebtsWaived, Event, IncidentCode, IncidentEvent, TokenEvent,
    Waived, WentBack,
};
use crate::instance::{Instance, Place, Visit};
use crate::key::LocalId;
use crate::rejection::Rejection;
use crate::{back, is_refusal};

/// Code of the warning that a debt is waived.
pub(crate) const WAIVED: &str = "WAIVED";

/// An administrator waives what the last check has found.
pub(crate) fn waive(ctx: &mut Ctx<'_>, by: &str, missing: &[Entry]) {
    let debts = missing.iter().map(|it| named(ctx, it)).collect();
    ctx.emit(DebtsWaived { by: by.to_owned(), debts, is_of_move: false, at: ctx.now });
}

/// The nodes that an administrator has passed over, each with what it guards and has changed since a revision, or
/// since that move. The waiver was for the old values.
pub(crate) fn outgrown(ctx: &Ctx<'_>, since: u64) -> Vec<Outgrown> {
    let state = ctx.state();
    outgrown_by(ctx, |_, name| state.changed_at(name) > since && state.was_set_by_person(name))
}

/// A waived node, and the variables that have changed.
type Outgrown = (ElementIndex, Vec<Arc<str>>);

fn outgrown_by(ctx: &Ctx<'_>, counts: impl Fn(ElementIndex, &str) -> bool) -> Vec<Outgrown> {
    let state = ctx.state();
    let found = state.account().passed_over().map(|(node, at)| {
        let since = state.account().waived_at(DebtKind::Value, at).unwrap_or(at);
        let changed = rests::changed(state, Instance::ROOT_BRANCH, since, 0).into_iter();
        let names = changed.filter(rests::Changed::was_set).map(|it| it.name);
        let names = names.filter(|it| counts(node, it) && is_at_stake(ctx, node, it));
        (node, names.collect::<Vec<_>>())
    });
    found.filter(|it| !it.1.is_empty()).collect()
}

/// True if a node guards a variable, or anything that the file makes of it.
fn is_at_stake(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    ctx.model.made_of(name).iter().any(|it| choices::concerns(ctx, node, it, false))
}

/// The debts for what a script, a mapping or a called process has changed behind such a node.
pub(super) fn changed_by_steps(ctx: &Ctx<'_>) -> Vec<Entry> {
    let (state, start) = (ctx.state(), Spot { branch: Instance::ROOT_BRANCH, index: 0 });
    let found = outgrown_by(ctx, |node, name| {
        state.visits_that_stand().into_iter().any(|(_, it)| {
            (it.gave..it.left).contains(&state.changed_at(name))
                && (called::computes(ctx, it, name) || maps_to(ctx, it.element, name))
                && is_behind(ctx, &[Point::Out(it.element)], node)
        })
    });
    let entries = found.into_iter().filter_map(|(element, names)| {
        let (_, at) = state.account().passed_over().find(|it| it.0 == element)?;
        let names = names.iter().map(ToString::to_string).collect();
        Some(Entry { element, names, ..Entry::new(DebtKind::Value, state, start, at) })
    });
    entries.collect()
}

/// True for such a debt. Its node has no visit that the flow could go back to.
pub(crate) fn is_outgrown(ctx: &Ctx<'_>, debt: &Entry) -> bool {
    ctx.state().account().passed_over().any(|it| it == (debt.element, debt.id))
}

/// The debt for a guard to which an administrator has moved the flow against the lines, if a return has undone that
/// and the lines have left it out again.
pub(super) fn dropped_detour(ctx: &Ctx<'_>) -> Option<Entry> {
    let (state, start) = (ctx.state(), Spot { branch: Instance::ROOT_BRANCH, index: 0 });
    let detour = state.detour().filter(|it| !back::rules_of(ctx, it.to).guarded.is_empty())?;
    let places = Vec::from_iter(tokens(state).into_iter().map(|it| it.1));
    let is_dropped = state.account().waived_at(DebtKind::Decision, detour.at).is_none()
        && state.visits_that_stand().iter().all(|it| it.1.element != detour.to)
        && is_behind(ctx, &[Point::In(detour.from)], detour.to)
        && is_behind(ctx, &places, detour.to);
    let entry = || Entry::new(DebtKind::Decision, state, start, detour.at);
    is_dropped.then(|| Entry { element: detour.to, ..entry() })
}

/// True for that debt. Its node has no visit either.
pub(crate) fn is_of_detour(ctx: &Ctx<'_>, debt: &Entry) -> bool {
    debt.kind == DebtKind::Decision && ctx.state().detour().is_some_and(|it| it.at == debt.id)
}

/// True if an output mapping of a task or a call makes a variable of another.
fn maps_to(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let source = ctx.element(element);
    let own = match &source.kind {
        ElementKind::UserTask(_) => &[],
        ElementKind::CallActivity(call) => call.outputs.as_slice(),
        _ => return false,
    };
    let mut all = own.iter().chain(&source.extras().outputs);
    all.any(|it| it.target == [name] && !ctx.model.copies(it, name))
}

/// The variables of a called instance that waived nodes of its callers guard, each with the id of such a node.
fn guarded_in_callers(ctx: &Ctx<'_>) -> BTreeMap<String, String> {
    let Some(parent) = ctx.state().parent() else { return BTreeMap::new() };
    let found = called::inside(ctx, parent.instance, |caller| {
        let (call, mut all) = (caller.state().activity(parent.call)?, guarded_in_callers(caller));
        for (node, _) in caller.state().account().passed_over() {
            if is_behind(caller, &[Point::In(call.element)], node) {
                let names = caller.state().variables_seen(call.branch).into_keys();
                let names = names.filter(|it| is_at_stake(caller, node, it));
                all.extend(names.map(|it| (it.to_string(), caller.element(node).id.clone())));
            }
        }
        let handed = all.iter().flat_map(|(name, node)| {
            let names = calls::handed(caller.model, call.element, name).into_iter();
            names.map(|it| (it, node.clone()))
        });
        Some(handed.collect())
    });
    found.flatten().unwrap_or_default()
}

fn is_behind(ctx: &Ctx<'_>, places: &[Point], node: ElementIndex) -> bool {
    !still_to_come(ctx.model.definition(), places).contains(&node)
}

/// Refuses what a person has just changed behind such a node, also one of a caller.
pub(crate) fn check_writes(ctx: &Ctx<'_>, before: &Instance) -> Result<(), Rejection> {
    let found = written_here(ctx, before).or_else(|| written_in_call(ctx, before));
    found.map_or(Ok(()), |(node, names)| {
        let why = "an administrator has waived this node for the old value; return to before it, or ask an administrator to change the value";
        let fields = names.iter().map(|it| (it.to_string(), why)).collect();
        Err(Rejection::FieldNotAllowed { node, fields })
    })
}

fn written_in_call(ctx: &Ctx<'_>, before: &Instance) -> Option<(String, Vec<Arc<str>>)> {
    let state = ctx.state();
    state.parent()?;
    let changed = rests::changed(state, Instance::ROOT_BRANCH, before.revision(), 0).into_iter();
    let names = changed.filter(rests::Changed::was_set).map(|it| it.name);
    let mut names: Vec<_> =
        names.filter(|it| state.writer_of(it).is_some_and(|it| !it.person.is_empty())).collect();
    let guarded = (!names.is_empty()).then(|| guarded_in_callers(ctx))?;
    names.retain(|it| guarded.contains_key(&**it));
    Some((guarded[&**names.first()?].clone(), names))
}

fn written_here(ctx: &Ctx<'_>, before: &Instance) -> Option<(String, Vec<Arc<str>>)> {
    ctx.state().account().passed_over().next()?;
    let returned_to = ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(it)) if it.kind == BackKind::Return && ctx.is_by_person => {
            Some(it.to)
        }
        _ => None,
    });
    let places = tokens(before).into_iter().map(|it| it.1).chain(returned_to.map(Point::In));
    let places: Vec<Point> = places.collect();
    let found = match returned_to {
        Some(_) => outgrown_by(ctx, |_, name| ctx.state().changed_at(name) > before.revision()),
        None => outgrown(ctx, before.revision()),
    };
    let (node, names) = found.into_iter().find(|it| is_behind(ctx, &places, it.0))?;
    Some((ctx.element(node).id.clone(), names))
}

fn named(ctx: &mut Ctx<'_>, it: &Entry) -> Waived {
    ctx.warn(WAIVED, Some(it.element), format!("this is waived, although {}", it.told(ctx)));
    Waived { kind: it.kind, element: it.element, id: it.id }
}

/// If the command was the move of an administrator, waives what it passes over. The token that
/// moves has not entered its target yet.
pub(crate) fn of_move(ctx: &mut Ctx<'_>, before: &Instance, by: &str) {
    let went = ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(went)) if went.kind.is_of_administrator() => Some(went),
        _ => None,
    });
    let Some(went) = went.cloned() else { return without_move(ctx, before, by) };
    ctx.resolve_incidents(|it| it.code.is_of_last_check() && it.activity.is_none());
    let mut after = tokens(ctx.state());
    for (branch, at) in &mut after {
        if ctx.state().branch(*branch).at == Place::Moving {
            *at = Point::In(went.to);
        }
    }
    let mut lost = refusals::standing_since(ctx, None, ctx.state().account().unnamed_moves()[0]);
    lost.retain(|it| !it.may_be_read(ctx, &after));
    let mut debts: Vec<Waived> = lost.iter().map(|it| named(ctx, &it.entry)).collect();
    let ahead = Ahead::of(ctx, before, &went, &after);
    let read = read_refusals(ctx, went.to, &ahead);
    debts.extend(read.iter().map(|it| named(ctx, it)));
    tasks_passed_over(ctx, before, &ahead, &mut debts);
    steps_passed_over(ctx, &ahead, &mut debts);
    values_of_callers(ctx, before, went.to, &mut debts);
    // Below its level, a move waives every refusal, as it did in release 0.1.0.
    let matters = !debts.is_empty() || ctx.state().account().may_have_refusal();
    if matters && ctx.library.level() >= DebtsWaived::LEVEL {
        ctx.emit(DebtsWaived { by: went.operator, debts, is_of_move: true, at: ctx.now });
    }
}

/// Waives the approvals of a called process whose failed call is skipped, and those of the callers
/// for what is written.
fn without_move(ctx: &mut Ctx<'_>, before: &Instance, by: &str) {
    let skipped = ctx.events().iter().find_map(|event| match event {
        Event::Incident(IncidentEvent::Mended(it)) if it.skips => {
            before.incidents().get(&it.incident)
        }
        _ => None,
    });
    let mut debts = Vec::new();
    if let Some(element) =
        skipped.filter(|it| it.code == IncidentCode::CallFailed).map(|it| it.element)
    {
        let message =
            format!("this is waived: nobody will be asked at {}", ctx.element(element).id);
        ctx.warn(WAIVED, Some(element), message);
        debts.push(Waived { kind: DebtKind::Decision, element, id: 0 });
    }
    if let Some((_, at)) = tokens(before).first() {
        values_of_callers(ctx, before, at.element(), &mut debts);
    }
    if !debts.is_empty() && ctx.library.level() >= DebtsWaived::LEVEL {
        ctx.emit(DebtsWaived { by: by.to_owned(), debts, is_of_move: false, at: ctx.now });
    }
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
            Event::Token(TokenEvent::BranchOpened(it)) if is_scope(state, it.region) => {
                Some(it.branch)
            }
            _ => None,
        });
        let is_moved = |token: LocalId| alone.is_some_and(|it| back::is_under(state, token, it));
        let ahead_of = |has: &dyn Fn(LocalId, Point) -> bool| {
            let places = after.iter().filter(|(token, at)| has(*token, *at)).map(|it| it.1);
            still_to_come(definition, &Vec::from_iter(places))
        };
        let others = ahead_of(&|token, at| !is_moved(token) && ctx.model.is_main(at.element()));
        let is_split = alone.is_some() && !others.is_empty();
        let apart = if is_split { BTreeSet::new() } else { split_off(ctx, after) };
        let awaited = match is_split {
            true => &others & &ahead_of(&|it, _| is_moved(it)),
            false => ahead_of(&|it, _| !apart.contains(&it)),
        };
        let before = still_to_come(definition, &places_before(ctx, before, went, &apart));
        Self { before, after: ahead_of(&|_, _| true), awaited, is_split }
    }

    fn passes_over(&self, node: ElementIndex) -> bool {
        self.before.contains(&node) && !self.awaited.contains(&node)
    }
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
    for (element, it) in (0u32..).map(ElementIndex).zip(&ctx.model.definition().elements) {
        if matches!(it.kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_))
            && ctx.model.is_main(element)
            && is_named(element)
        {
            let what = if ahead.after.contains(&element)
                || (ahead.is_split && passed.contains(&element))
            {
                "a part of the flow goes on without waiting for"
            } else {
                "nobody will be asked at"
            };
            ctx.warn(WAIVED, Some(element), format!("this is waived: {what} {}", it.id));
            debts.push(Waived { kind: DebtKind::Decision, element, id: 0 });
        }
    }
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

/// A called instance can't ask the approvers of its callers again about what the move writes.
fn values_of_callers(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    to: ElementIndex,
    debts: &mut Vec<Waived>,
) {
    let mut names = calls::changed_against_callers(ctx, Instance::ROOT_BRANCH);
    names.retain(|name| ctx.state().changed_at(name) > before.revision());
    if !names.is_empty() {
        let names = names.join(", ");
        let message =
            format!("this is waived: {names} has changed since a calling process approved it");
        ctx.warn(WAIVED, Some(to), message);
        debts.push(Waived { kind: DebtKind::Value, element: to, id: calls::OF_CALLERS });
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
