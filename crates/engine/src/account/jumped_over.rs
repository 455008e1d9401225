//! After a guard has been asked again, the flow jumps over work that has gone out, and over the scripts between. What
//! those have made of the old value is not paid as if it were of the new one.

use std::collections::BTreeSet;

use super::recount::Retry;
use super::{Entry, choices, rests, waivers, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::event::DebtKind;
use crate::key::LocalId;

/// The debts for such results on the way to a branch, or anywhere, at scripts that have no other.
pub(super) fn owed(ctx: &Ctx<'_>, to: Option<LocalId>, others: &[Entry]) -> Vec<Entry> {
    let state = ctx.state();
    if state.account().cut_at() == 0 {
        return Vec::new();
    }
    let way = way::current(ctx.model.definition(), state, to).into_iter();
    let found = way.filter(|it| is_jumped_over(ctx, *it)).filter_map(|it| stale(ctx, it));
    let is_new = |debt: &Entry| others.iter().all(|it| it.element != debt.element);
    found.filter(|it| is_new(it) && !waivers::covers(ctx, it.kind, it.id)).collect()
}

pub(super) fn is_debt(ctx: &Ctx<'_>, debt: &Entry) -> bool {
    is_jumped_over(ctx, debt.spot) && stale(ctx, debt.spot).is_some_and(|it| it.names == debt.names)
}

/// True for a visit that is older than a decision before it on its way.
fn is_jumped_over(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let mut before =
        way::outwards(state, spot).flat_map(|it| &state.branch(it.branch).path[..it.index]);
    before.any(|it| it.straight_back.is_some() && it.gave > visit.gave)
}

fn stale(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let anew = computed::anew(ctx, spot.branch, visit.element, &Variables::new())?;
    let changed = rests::changed(state, spot.branch, visit.left, 0).into_iter().map(|it| it.name);
    let changed = Vec::from_iter(changed);
    let guarded = changed.iter().filter(|it| choices::is_guarded(ctx, it));
    let made = BTreeSet::from_iter(guarded.flat_map(|it| ctx.model.made_of(it)));
    let source = changed.iter().find(|it| anew.read.contains(*it) && made.contains(&***it))?;
    let (name, _) = anew.gives.ok()?.into_iter().find(|(name, value)| {
        !anew.read.contains(name)
            && state.changed_at(name) <= visit.left
            && state.variable(spot.branch, name).is_some_and(|it| it != value)
    })?;
    let node = &ctx.element(visit.element).id;
    let reason = format!("{node} has made {name} of an earlier value of {source}");
    let entry = Entry::new(DebtKind::Value, state, spot, state.changed_at(source));
    let (names, reason, retry) = (vec![name.to_string()], Some(reason), Some(Retry::Impossible));
    Some(Entry { names, reason, retry, ..entry })
}
