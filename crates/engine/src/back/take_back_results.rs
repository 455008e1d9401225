//! When the flow walks a way again, what the process has computed on the undone way is taken back. Otherwise a
//! flag or a count of the first round would decide the second.

use std::collections::BTreeMap;

use bpmn::{ElementIndex, ElementKind};

use super::restore_variables::GivenBack;
use crate::account::{Point, can_approve, can_reach, choices, rests};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Holder, Visit, is_digest};
use crate::model;

/// The values from before these visits, of the variables that nobody else has changed since. What people and
/// workers have sent stays, and so does whatever is guarded.
pub(super) fn of<'v>(ctx: &Ctx<'_>, undone: impl Iterator<Item = &'v Visit>) -> GivenBack {
    such(ctx, undone, |_| true)
}

/// The same when a person goes back to a node, if the process has guards, or lines on that way have read a
/// decision. Then results stay, but for the flags: those that choose lines or people behind a step which the new
/// way may pass by. A result that is read before its step, or by it, is meant for the next round.
pub(super) fn flags<'v>(
    ctx: &Ctx<'_>,
    undone: impl Iterator<Item = &'v Visit>,
    to: ElementIndex,
) -> GivenBack {
    let (model, definition) = (ctx.model, ctx.model.definition());
    let mut undone: Vec<&Visit> = undone.collect();
    let mut read = undone.iter().flat_map(|it| &it.decision).flat_map(|it| it.inputs.keys());
    if model.guarded().is_empty() && !read.any(|it| [DECISION, DECISIONS].contains(&&**it)) {
        return GivenBack::default();
    }
    undone.retain(|it| {
        model::results(ctx.element(it.element)).next().is_some()
            && can_approve(definition, Point::In(to), Some(it.element))
    });
    let is_flag = |name: &str| {
        let makers = undone.iter().map(|it| it.element);
        let makers = makers.filter(|it| model::results(ctx.element(*it)).any(|it| it == name));
        let behind = can_reach(definition, makers.map(Point::Out), Some(to));
        let readers = model.choosing_by(name);
        !readers.is_empty()
            && readers.iter().all(|it| behind.contains(&Point::Out(*it)))
            && !model.builds_on(name)
    };
    such(ctx, undone.iter().copied(), is_flag)
}

fn such<'v>(
    ctx: &Ctx<'_>,
    undone: impl Iterator<Item = &'v Visit>,
    counts: impl Fn(&str) -> bool,
) -> GivenBack {
    let undone: Vec<&Visit> = undone.filter(|it| it.left > 0).collect();
    let Some(since) = undone.iter().map(|it| it.gave).min() else { return GivenBack::default() };
    let is_result = |at: u64, name: &str, is_of_call: bool| {
        undone.iter().filter(|it| (it.gave..it.left).contains(&at)).any(|it| {
            let source = ctx.element(it.element);
            let mut mapped = source.extras().outputs.iter().filter_map(|it| it.target.first());
            match source.kind {
                _ if rests::is_script(&source.kind) => true,
                ElementKind::CallActivity(_) => is_of_call,
                _ => mapped.any(|it| it == name),
            }
        })
    };
    let mut values: BTreeMap<Holder, BTreeMap<_, _>> = BTreeMap::new();
    for (at, change) in ctx.state().account().changes_at(since) {
        let held = values.entry(change.holder).or_default();
        for (name, before) in &change.before {
            // A call also hands back what its people have changed.
            if is_result(at, name, before.is_none()) {
                held.entry(name.clone()).or_insert_with(|| before.clone());
            } else {
                held.remove(name);
            }
        }
    }
    for held in values.values_mut() {
        held.retain(|name, before| {
            counts(name)
                && !before.as_ref().is_some_and(is_digest)
                && !choices::is_guarded(ctx, name)
        });
    }
    values.retain(|holder, held| matches!(holder, Holder::Region(_)) && !held.is_empty());
    GivenBack::only(values)
}
