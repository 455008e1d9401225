//! When the flow walks a way again, what the process has computed on the undone way is taken back. Otherwise a
//! flag or a count of the first round would decide the second.

use std::cell::OnceCell;
use std::collections::BTreeMap;

use bpmn::{ElementIndex, ElementKind};

use super::restore_variables::GivenBack;
use crate::account::{Point, can_approve, choices, rests};
use crate::ctx::Ctx;
use crate::instance::{Holder, Visit, is_digest};
use crate::model;

/// The values from before these visits, of the variables that nobody else has changed since. What people and
/// workers have sent stays, and so does whatever is guarded.
pub(super) fn of<'v>(ctx: &Ctx<'_>, undone: impl Iterator<Item = &'v Visit>) -> GivenBack {
    such(ctx, undone, |_| true)
}

/// The same when a person goes back to a node. Then results stay, but for the flags: those that choose lines or
/// people, and whose step the new way may pass by. A step that reads its own result counts the rounds.
pub(super) fn flags<'v>(
    ctx: &Ctx<'_>,
    undone: impl Iterator<Item = &'v Visit>,
    to: ElementIndex,
) -> GivenBack {
    let (model, deciding) = (ctx.model, OnceCell::new());
    let may_be_passed_by = |it: &&Visit| {
        model::results(ctx.element(it.element)).next().is_some()
            && can_approve(model.definition(), Point::In(to), Some(it.element))
    };
    such(ctx, undone.filter(may_be_passed_by), |name| {
        deciding.get_or_init(|| model.deciding_names()).contains(name) && !model.builds_on(name)
    })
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
