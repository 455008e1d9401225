//! Finds the earlier calls that a run stands for when a repeated activity is done again for another list.

use std::collections::BTreeMap;

use bpmn::{Repeat, Text};
use expr::Value;

use super::{is_first_walk, places_around, runs_around};
use crate::account::rests;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{Activity, Doer, is_digest};
use crate::key::{Key, LocalId};

/// The instances that were called for the items of a call, by the runs that they were in. None if no list has changed.
pub(super) fn calls(caller: &Ctx<'_>, call: &Activity) -> Option<BTreeMap<Vec<usize>, Vec<Key>>> {
    let (state, runs) = (caller.state(), Vec::from_iter(places_around(caller, call.branch)));
    let (mut found, mut has_changed) = (BTreeMap::<_, Vec<_>>::new(), false);
    if runs.is_empty() || is_first_walk(state) {
        return None;
    }
    for number in 1..call.visit {
        let Some(record) = state.effects().get((call.element, number)) else { continue };
        let Doer::Call(_, children) = &record.work else { continue };
        let then = runs_around(caller, record.branch);
        let is_heir = |((run, place), earlier): (&(LocalId, usize), &usize)| {
            let Some(items) = other_list(caller, *run, record.read_at) else {
                return place == earlier;
            };
            has_changed = true;
            state.heirs_beside(*run, *earlier, items.as_ref()).contains(place)
        };
        if then.len() == runs.len() && runs.iter().zip(&then).all(is_heir) {
            found.entry(then).or_default().extend(children);
        }
    }
    has_changed.then_some(found)
}

/// None unless what the runs beside one are made of has changed between a revision and their start. Then their list of
/// that time, if the account still has it.
fn other_list(ctx: &Ctx<'_>, run: LocalId, at: u64) -> Option<Option<Value>> {
    let region = ctx.state().region(ctx.state().branch(run).region);
    let (branch, element) = (region.parent?, region.element?);
    let Some(Repeat::MultiInstance(rules)) = &ctx.element(element).extras().repeat else {
        return None;
    };
    let read = ctx.model.read_by_runs(element);
    if at > ctx.state().branch(branch).path.last()?.gave
        || read.iter().all(|it| ctx.state().changed_at(it) <= at)
    {
        return None;
    }
    let mut changed = rests::changed(ctx.state(), branch, at, 0);
    changed.retain(|it| read.iter().any(|read| *it.name == **read));
    let old = changed.iter().map(|it| (it.name.clone(), it.old().cloned().unwrap_or(Value::Null)));
    let old = Variables::from_iter(old);
    let known = rules.collection.as_ref().filter(|_| !old.values().any(is_digest));
    (!old.is_empty()).then(|| match known? {
        Text::Literal(name) => old.get(name.as_str()).cloned(),
        Text::Expression(source) => evaluate::value_with(ctx, branch, source, &old).ok(),
    })
}
