//! The branches that a return has kept are older than the steps that are done again before their fork.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::choices::{self, LeftOut};
use super::words::is_approval;
use super::{Entry, Point, calls, can_reach, has_effect, repeats, rests, waivers, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::event::{Automatic, DebtKind};
use crate::instance::Visit;
use crate::key::LocalId;
use crate::model;

/// True if nothing computes a variable again between a step and the visits that the kept branches had made by a
/// revision, so that its result is meant for those.
pub(super) fn is_last_maker(ctx: &Ctx<'_>, step: Spot, name: &str, until: u64) -> bool {
    let (own, kept) = (step.visit(ctx.state()).element, behind(ctx, step));
    let ahead = |from| way::straight_on(ctx.model.definition(), from);
    let is_between = |other| {
        let behind = ahead(Point::In(other));
        kept.iter().any(|it| it.gave <= until && behind.contains(&Point::In(it.element)))
    };
    let mut others = ahead(Point::Out(own)).into_iter().map(Point::element).filter(|it| *it != own);
    !others.any(|it| calls::computes(ctx, ctx.model, it, name) && is_between(it))
}

/// The visits in the branches that a return has kept, if a step before their fork was done again. The flow may still
/// be on its way to that fork.
pub(super) fn behind<'c>(ctx: &'c Ctx<'_>, step: Spot) -> Vec<&'c Visit> {
    let (state, done_at) = (ctx.state(), step.visit(ctx.state()).gave);
    let later =
        way::outwards(state, step).flat_map(|it| &state.branch(it.branch).path[it.index + 1..]);
    let aside = state.kept().keys().copied().filter(|region| {
        let parent = state.region(*region).parent;
        state.is_aside(*region) && state.branches_around(step.branch).any(|it| Some(it) == parent)
    });
    let inside = state.visits_in(later.filter_map(|it| it.region).chain(aside).collect());
    inside.into_iter().map(|it| it.1).filter(|it| it.gave < done_at).collect()
}

/// True if a revision lies within those visits.
pub(super) fn were_there_at(ctx: &Ctx<'_>, step: Spot, revision: u64) -> bool {
    let kept = behind(ctx, step);
    kept.iter().any(|it| it.gave <= revision)
        && kept.iter().any(|it| revision <= it.gave.max(it.left))
}

/// True if the branches that a return has kept rest on a result that a step before their fork has computed otherwise
/// since, or on an approval whose person has refused since. They begin anew then, unless that would repeat work or an addition, or lose an event, an objection or an
/// added approver.
pub(crate) fn begin_anew(ctx: &Ctx<'_>, branch: LocalId, region: LocalId) -> bool {
    let (state, kept) = (ctx.state(), ctx.state().visits_in(vec![region]));
    let is_computed_again = |name: &str, since: u64| {
        let mut steps =
            state.visits_that_stand().into_iter().map(|it| it.1).filter(|it| it.gave > since);
        steps.any(|it| {
            kept.iter().all(|own| !std::ptr::eq(own.1, it))
                && calls::computes(ctx, ctx.model, it.element, name)
                && state.account().was_changed(name, it.gave.saturating_sub(1), it.left)
        })
    };
    let is_outdated = |visit: &Visit| {
        let (at, since) = (visit.element, visit.gave.max(visit.left));
        rests::changed(state, branch, since, 0).iter().any(|it| {
            let uses = ctx.model.choosing_by(&it.name).contains(&at)
                || calls::computes(ctx, ctx.model, at, &it.name)
                || calls::is_named_by_called(ctx, at, &it.name);
            uses && is_computed_again(&it.name, since)
        })
    };
    let adds_twice = |visit: &Visit| {
        let mut results = model::results(ctx.element(visit.element));
        results.any(|it| ctx.model.builds_on(it) && !is_computed_again(it, visit.gave))
    };
    // These branches may have gone back meanwhile, so their undone visits count too.
    let loses_something = |at: ElementIndex| {
        let source = ctx.element(at);
        let is_event = matches!(
            source.kind,
            ElementKind::CatchEvent(_)
                | ElementKind::ReceiveTask { .. }
                | ElementKind::BoundaryEvent { .. }
        );
        state.visits(at) > 0
            && (is_event
                || has_effect(source)
                || state.has_had_objection(at)
                || state.ever_added_at(at).next().is_some())
    };
    let ahead =
        || can_reach(ctx.model.definition(), kept.iter().map(|it| Point::In(it.1.element)), None);
    calls::has_guards(ctx)
        && !kept.iter().any(|it| adds_twice(it.1))
        && !ahead().into_iter().any(|it| loses_something(it.element()))
        && kept.iter().any(|it| is_outdated(it.1) || !repeats::lapsed(ctx, it.1).is_empty())
}

/// The visits of kept branches that would get other people or results from what was computed before their fork since.
/// The last check finds those that have not begun anew.
pub(super) fn owed(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let state = ctx.state();
    if state.account().cut_at() == 0 || !calls::has_guards(ctx) {
        return Vec::new();
    }
    let debt = |spot: Spot| {
        let (visit, names) = (spot.visit(state), Vec::from_iter(missed_at(ctx, spot)?));
        let reason = format!(
            "a return has kept {}, which still rests on the old {}",
            ctx.element(visit.element).id,
            names.join(", ")
        );
        let names = names.iter().map(ToString::to_string).collect();
        let entry = Entry::new(DebtKind::Value, state, spot, visit.gave);
        Some(Entry { names, reason: Some(reason), ..entry })
    };
    let way = way::current(ctx.model.definition(), state, to).into_iter();
    way.filter_map(|it| debt(it).or_else(|| unasked(ctx, it))).collect()
}

/// The debt of a task that has counted an approval whose person has refused since.
fn unasked(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let done = visit.done.as_ref().filter(|it| is_approval(it.decision.as_deref()))?;
    let people = Vec::from_iter(repeats::lapsed(ctx, visit).into_iter().map(str::to_owned));
    let is_owed = !people.is_empty() && !waivers::covers(ctx, DebtKind::Decision, done.revision);
    is_owed.then(|| Entry { people, ..Entry::new(DebtKind::Decision, state, spot, done.revision) })
}

/// The new results that a visit has missed, if they make a difference to it.
fn missed_at(ctx: &Ctx<'_>, spot: Spot) -> Option<Vec<Arc<str>>> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let (node, account) = (visit.element, state.account());
    let is_task = matches!(ctx.element(node).kind, ElementKind::UserTask(_));
    let began = account.opening(node).filter(|_| is_task).map_or(visit.gave, |it| it.chosen_at);
    let since = began.max(account.waived_at(DebtKind::Value, visit.gave).unwrap_or(0));
    let before = state.branches_around(spot.branch).flat_map(|it| {
        let region = state.branch(it).region;
        let path = state.region(region).parent.map(|parent| &state.branch(parent).path);
        path.map_or(&[][..], |it| &it[..state.passed_before(region)])
    });
    let newer = Vec::from_iter(before.filter(|it| it.gave > since));
    newer.first()?;
    let changed = rests::changed(state, spot.branch, since, 0);
    // A time or the number of a round is made of nothing that has changed.
    let has_new_source = |name: &str| {
        changed.iter().any(|it| *it.name != *name && ctx.model.made_of(&it.name).contains(name))
    };
    let is_new = |it: &rests::Changed| {
        newer.iter().any(|step| {
            let is_result = || {
                has_effect(ctx.element(step.element))
                    || (calls::computes(ctx, ctx.model, step.element, &it.name)
                        && has_new_source(&it.name))
            };
            account.was_changed(&it.name, step.gave.saturating_sub(1), step.left)
                && (is_task || is_result())
        })
    };
    let names = if is_task {
        let done = visit.done.as_deref();
        let was_skipped = done.is_some_and(|it| it.automatic == Some(Automatic::Skipped));
        rests::of_choice_among(ctx, spot.branch, node, since, was_skipped, &is_new)
    } else if !visit.called.is_empty() || visit.decision.is_some() {
        let new = changed.iter().filter(|it| is_new(it)).map(|it| it.name.clone());
        would_ask_others(ctx, spot, new.collect())
    } else {
        let old = changed
            .iter()
            .filter(|it| is_new(it))
            .map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null)));
        let old = Variables::from_iter(old);
        let [then, now] =
            [&old, &Variables::new()].map(|it| computed::anew(ctx, spot.branch, node, it));
        let (then, now) = (then?, now?);
        let differs = then.gives != now.gives;
        old.into_keys().filter(|it| differs && now.read.contains(it)).collect()
    };
    Some(names).filter(|it| !it.is_empty())
}

/// Those of some variables for which the lines or the call of a visit would now refuse, or ask other people.
fn would_ask_others(ctx: &Ctx<'_>, spot: Spot, mut names: Vec<Arc<str>>) -> Vec<Arc<str>> {
    let visit = spot.visit(ctx.state());
    let now = choices::inputs_now(ctx, spot.branch, visit).1;
    let others = choices::would_take(ctx, spot.branch, visit, Some(&now));
    let left_out = LeftOut::by_lines(ctx, visit, &others);
    let is_turned =
        left_out.refuses() || left_out.near().iter().any(|it| choices::is_approver(ctx, *it));
    names.retain(|name| {
        (is_turned && choices::read_at(ctx, visit.element).any(|it| it == name))
            || calls::turns_below(ctx, visit, name, ctx.state().variable(spot.branch, name))
    });
    names
}
