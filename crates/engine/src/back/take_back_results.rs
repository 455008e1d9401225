//! When the flow walks a way again, what the process has computed on the undone way is taken back. Otherwise a
//! flag or a count of the first round would decide the second.

mod counts;
mod rewind;
mod spared;
pub(crate) mod sums;

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::restore_variables::GivenBack;
use super::straight_back;
use crate::account::{
    Point, calls, can_approve, can_reach, choices, refusal_results, rests, reused,
};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::event::BackKind;
use crate::instance::{Change, DECISION, Holder, Instance, Occasion, Visit, is_digest, kept};
use crate::model;

pub(super) use spared::skips_itself;
pub(crate) use spared::take_back_outdated;

/// The values that variables get back. None for one that did not exist.
type Earlier = BTreeMap<(Holder, Arc<str>), Option<Value>>;

/// The values from before these visits, of the variables that nobody else has changed since. What people and
/// workers have sent stays, and so do whatever is guarded and the `causes` for which the flow goes back, unless
/// the way would add to them once more.
pub(super) fn of<'v>(
    ctx: &'v Ctx<'_>,
    undone: impl Iterator<Item = &'v Visit>,
    causes: &[String],
) -> GivenBack {
    let undone = straight_back::with_kept_ways(ctx.state(), undone);
    let mut values = before(ctx, &undone);
    values.extend(before_reuse(ctx, &undone));
    // An event beside the flow does not come again.
    let grows = |name: &str| {
        ctx.model.grows(name)
            && undone
                .iter()
                .all(|it| ctx.model.is_main(it.element) || !makes(ctx, it.element, name))
    };
    values.retain(|(_, name), _| !causes.iter().any(|it| **it == **name) || grows(name));
    values.extend(counts::without(ctx, &undone));
    let level = rewind::of_chain(ctx, &undone);
    values.retain(|(_, name), _| level.is_empty() || !rewind::counts_rounds(ctx, &undone, name));
    values.extend(level);
    values.retain(|(_, name), then| !refusal_results::stays(ctx, &undone, name, then.as_ref()));
    // An object also holds what others have entered.
    given_back_with(ctx, values, |name, before| {
        !matches!(before, Some(Value::Context(_))) && ctx.model.grows(name)
    })
}

/// The same when a person goes back to a node. Then results stay, but for the flags, the sums, the counts of approvals,
/// what would spare that node, and what was set for a later stage. A loop goes back as a whole. Unless the node is
/// `begun_anew`, what it has added stays: it is decided already, or is a call that opens again further in. The
/// mappings of such a call do add again.
pub(super) fn flags<'v>(
    ctx: &'v Ctx<'_>,
    undone: impl Iterator<Item = &'v Visit>,
    (kind, to): (BackKind, ElementIndex),
    begun_anew: bool,
) -> GivenBack {
    let undone = straight_back::with_kept_ways(ctx.state(), undone);
    let mut values = before(ctx, &undone);
    values.retain(|(_, name), _| spared::records(ctx, to, name));
    values.extend(before_flags(ctx, &undone, to));
    values.extend(before_reuse(ctx, &undone));
    values.extend(counts::without(ctx, &undone));
    let own = undone.iter().filter(|it| it.element == to && !begun_anew).min_by_key(|it| it.gave);
    let maps_again = |it: &Visit| is_call(ctx, to) && sums::has_mapping_that_adds(ctx, it);
    let own = own.filter(|it| !maps_again(it)).map(|it| it.gave);
    let repeated = Vec::from_iter(undone.iter().copied().filter(|it| Some(it.gave) != own));
    let mut rewound = sums::of(ctx, &repeated, to);
    rewound.extend(rewind::of(ctx, &undone, kind == BackKind::Retract));
    rewound.extend(rewind::grants(ctx, &undone, to));
    values.extend(rewound.clone());
    given_back_with(ctx, values, |name, _| rewound.keys().any(|it| &*it.1 == name))
}

/// What the undone yes of a node has granted, now that the node has refused. That goes back even if it is guarded.
pub(super) fn refused_grants(ctx: &Ctx<'_>, undone: &[&Visit], node: ElementIndex) -> GivenBack {
    given_back_with(ctx, rewind::grants(ctx, undone, node), |_, _| true)
}

/// The move of an administrator keeps all but the sums, and what was set for a later stage.
pub(super) fn of_move<'v>(
    ctx: &'v Ctx<'_>,
    undone: impl Iterator<Item = &'v Visit>,
    to: ElementIndex,
) -> GivenBack {
    let undone = Vec::from_iter(undone);
    with_sums(ctx, before_reuse(ctx, &undone), sums::of(ctx, &undone, to))
}

/// A line for rework keeps all but the sums.
pub(super) fn of_sums(ctx: &Ctx<'_>, undone: &[&Visit], to: ElementIndex) -> GivenBack {
    with_sums(ctx, Earlier::new(), sums::of(ctx, undone, to))
}

/// If the flow is to go straight back from a visit, the way behind it stays. So only what the visit
/// itself has counted or added is taken back.
pub(super) fn own_counts(ctx: &Ctx<'_>, visit: &Visit) -> GivenBack {
    let own = straight_back::with_runs(ctx.state(), visit);
    with_sums(ctx, counts::without(ctx, &own), sums::of(ctx, &own, visit.element))
}

/// Sums go back even if they are guarded.
fn with_sums(ctx: &Ctx<'_>, mut values: Earlier, sums: Earlier) -> GivenBack {
    values.extend(sums.clone());
    given_back_with(ctx, values, |name, _| sums.keys().any(|it| &*it.1 == name))
}

/// A flag chooses lines or people behind a step which the new way may pass by, and a called process may pass by any
/// of its steps. A result that is read before its step, or by it, is meant for the next round. There are flags only
/// if the family has guards, or lines on the undone way have read a decision.
fn before_flags(ctx: &Ctx<'_>, undone: &[&Visit], to: ElementIndex) -> Earlier {
    let (model, definition) = (ctx.model, ctx.model.definition());
    let mut read = undone.iter().flat_map(|it| &it.decision).flat_map(|it| it.inputs.keys());
    if !read.any(|it| [DECISION, DECISIONS].contains(&&**it)) && !calls::has_guards(ctx) {
        return Earlier::new();
    }
    let mut undone = undone.to_vec();
    undone.retain(|it| {
        is_call(ctx, it.element)
            || (model::results(ctx.element(it.element)).next().is_some()
                && can_approve(definition, Point::In(to), Some(it.element)))
    });
    let is_flag = |name: &str| {
        let makers = undone.iter().map(|it| it.element).filter(|it| makes(ctx, *it, name));
        let makers = Vec::from_iter(makers);
        let mut behind = can_reach(definition, makers.iter().copied().map(Point::Out), Some(to));
        // What a call gets of its own earlier result is old too.
        behind.extend(makers.iter().copied().filter(|it| is_call(ctx, *it)).map(Point::Out));
        let readers = model.choosing_by(name);
        let is_read_in_family = || {
            behind.iter().any(|it| calls::is_named_by_called(ctx, it.element(), name))
                || calls::is_named_by_callers(ctx, name)
        };
        !makers.is_empty()
            && readers.iter().all(|it| behind.contains(&Point::Out(*it)))
            && (!readers.is_empty() || is_read_in_family())
            && !model.builds_on(name)
            && !makers.iter().any(|it| calls::keeps(ctx, *it, name))
    };
    let mut values = before(ctx, &undone);
    values.retain(|(_, name), _| is_flag(name));
    values
}

/// The values of an earlier stage that something here has chosen by, if the family has guards.
fn before_reuse(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
    let since = undone.iter().map(|it| it.gave).min().filter(|_| calls::has_guards(ctx));
    let Some(since) = since else { return Earlier::new() };
    let is_read = |name: &str| {
        let readers = ctx.model.choosing_by(name);
        let reads =
            |at: ElementIndex| readers.contains(&at) || calls::is_named_by_called(ctx, at, name);
        undone
            .iter()
            .any(|it| reads(it.element) && !ctx.state().account().was_changed(name, since, it.gave))
    };
    let mut values = reused::earlier_values(ctx, Instance::ROOT_BRANCH, since);
    values.retain(|name, _| !ctx.model.builds_on(name) && is_read(name));
    values
        .into_iter()
        .map(|(name, it)| ((Holder::Region(Instance::ROOT_REGION), name), Some(it)))
        .collect()
}

/// The values from before these visits, of their results that nobody else has changed since.
fn before(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
    before_writes(ctx, undone, |visit, change, name| has_written(ctx, visit, change, name))
}

/// The same for what counts as their writes. A change that the engine has taken back since is none.
fn before_writes(
    ctx: &Ctx<'_>,
    undone: &[&Visit],
    is_own: impl Fn(&Visit, (u64, &Change), &str) -> bool,
) -> Earlier {
    let (state, since) = (ctx.state(), undone.iter().map(|it| it.gave).min());
    // For a variable that others have changed: what it was before, and whether their last change took one back.
    let (mut values, mut left) = (Earlier::new(), BTreeMap::new());
    let settle =
        |values: &mut Earlier, variable, other: (Option<Value>, bool), now: Option<&Value>| {
            if !other.1 || other.0.as_ref().map(kept) != now.map(kept) {
                values.remove(&variable);
            }
        };
    for (at, change) in state.account().changes_at(since.unwrap_or(u64::MAX)) {
        for (name, before) in &change.before {
            let variable = (change.holder, name.clone());
            if !undone.iter().any(|it| is_own(it, (at, change), name)) {
                let other = left.entry(variable).or_insert_with(|| (before.clone(), false));
                other.1 = change.occasion == Occasion::Undo;
                continue;
            }
            if let Some(other) = left.remove(&variable) {
                settle(&mut values, variable.clone(), other, before.as_ref());
            }
            values.entry(variable).or_insert_with(|| before.clone());
        }
    }
    for (variable, other) in left {
        let now = state.held_by(variable.0).and_then(|it| it.get(&variable.1));
        settle(&mut values, variable, other, now);
    }
    values.retain(|(holder, name), _| !was_set_beside(ctx, undone, *holder, name));
    values
}

/// True if a step of another branch, or a task that was asked again, has computed a variable after these visits. To set the same value again is no
/// change, but that step needs it too.
fn was_set_beside(ctx: &Ctx<'_>, undone: &[&Visit], holder: Holder, name: &str) -> bool {
    let (state, Holder::Region(region)) = (ctx.state(), holder) else { return false };
    let last = undone.iter().filter(|it| makes(ctx, it.element, name)).map(|it| it.gave).max();
    state.visits_in(vec![region]).into_iter().any(|(_, it)| {
        last.is_some_and(|last| it.gave > last)
            && (it.done.is_some()
                || (it.left > 0 && rests::is_script(&ctx.element(it.element).kind)))
            && makes(ctx, it.element, name)
    })
}

/// True if the change of a variable is a result of a visit.
fn has_written(ctx: &Ctx<'_>, visit: &Visit, (at, change): (u64, &Change), name: &str) -> bool {
    let (element, is_script) = (visit.element, rests::is_script(&ctx.element(visit.element).kind));
    // A run takes no flow, so nothing says where its writes end.
    let is_then = match &change.writer {
        _ if visit.left > 0 => (visit.gave..visit.left).contains(&at),
        Some(it) => {
            it.vote == visit.gave || visit.decided.iter().any(|own| own.revision == it.vote)
        }
        None => {
            is_script
                && at > visit.gave
                && makes(ctx, element, name)
                && !ctx.state().account().was_changed(name, visit.gave, at)
        }
    };
    // A call also hands back what its people have changed.
    let is_new = || change.before.iter().any(|it| &*it.0 == name && it.1.is_none());
    is_then && (is_script || (is_call(ctx, element) && is_new()) || makes(ctx, element, name))
}

/// True if the file computes a variable at an element, or in the process that this calls.
fn makes(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    calls::computes(ctx, ctx.model, element, name)
}

fn is_call(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    matches!(ctx.element(element).kind, ElementKind::CallActivity(_))
}

fn given_back(ctx: &Ctx<'_>, values: Earlier) -> GivenBack {
    given_back_with(ctx, values, |_, _| false)
}

/// Of the guarded variables, and the sources of guarded fields, only those go back that `must`.
fn given_back_with(
    ctx: &Ctx<'_>,
    values: Earlier,
    must: impl Fn(&str, Option<&Value>) -> bool,
) -> GivenBack {
    let calculated = ctx.model.definition().form.iter().filter(|it| it.calculate.is_some());
    let guarded = calculated.map(|it| it.name.clone()).filter(|it| choices::is_guarded(ctx, it));
    let sources = ctx.model.entered_behind(&guarded.collect());
    let stays = |name: &str| choices::is_guarded(ctx, name) || sources.iter().any(|it| it == name);
    let mut held: BTreeMap<Holder, BTreeMap<_, _>> = BTreeMap::new();
    for ((holder, name), before) in values {
        if matches!(holder, Holder::Region(_))
            && !before.as_ref().is_some_and(is_digest)
            && (must(&name, before.as_ref()) || !stays(&name))
        {
            held.entry(holder).or_default().insert(name, before);
        }
    }
    GivenBack::only(held)
}
