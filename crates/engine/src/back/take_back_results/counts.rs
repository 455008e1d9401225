//! A count of approvals holds only those that stand. A count of rounds is never taken back here.

use std::collections::BTreeSet;

use bpmn::ElementIndex;
use expr::{Decimal, Value};

use super::{Earlier, has_written};
use crate::account::{Point, can_approve, has_effect};
use crate::approval::is_approval;
use crate::back::{rules_of, straight_back};
use crate::ctx::Ctx;
use crate::data::evaluate::DECISIONS;
use crate::instance::{DECISION, Holder, Visit, is_digest};

/// A change of a count.
struct Write<'a> {
    before: Option<&'a Value>,
    /// The undone visit that has made it.
    by: Option<&'a Visit>,
}

/// The counts of approvals, without what these visits have added. What others have added since stays.
pub(super) fn without(ctx: &Ctx<'_>, undone: &[&Visit]) -> Earlier {
    let (state, mut values) = (ctx.state(), Earlier::new());
    let Some(since) = undone.iter().map(|it| it.gave).min() else { return values };
    let changes = || state.account().changes_at(since);
    let changed = changes().flat_map(|(_, it)| it.before.iter().map(|own| (it.holder, &own.0)));
    let changed: BTreeSet<(Holder, _)> = changed.collect();
    let mut counting = undone.to_vec();
    counting.retain(|it| !straight_back::is_done_again(state, it));
    for (holder, name) in changed.into_iter().filter(|it| ctx.model.builds_on(it.1)) {
        let writes = changes().filter(|it| it.1.holder == holder).filter_map(|change| {
            let before = change.1.before.iter().find(|it| it.0 == *name)?.1.as_ref();
            let by = counting.iter().copied().find(|it| has_written(ctx, it, change, name));
            Some(Write { before, by })
        });
        let writes: Vec<Write<'_>> = writes.skip_while(|it| it.by.is_none()).collect();
        if !writes.iter().filter_map(|it| it.by).any(|it| counts_approval(ctx, undone, it, name)) {
            continue;
        }
        let now = state.held_by(holder).and_then(|it| it.get(name));
        if writes.iter().all(|it| it.by.is_some()) {
            values.insert((holder, name.clone()), writes[0].before.cloned());
        } else if let Some(rest) = now.and_then(|now| rest_of(now, &writes)) {
            values.insert((holder, name.clone()), Some(rest));
        }
    }
    values
}

/// True if a visit has counted the approval before it as one of several, for lines or people that are chosen by the
/// count. Then it has read the decision, or the task guards something. What is counted behind work records that work.
fn counts_approval(ctx: &Ctx<'_>, undone: &[&Visit], step: &Visit, name: &str) -> bool {
    let (model, definition) = (ctx.model, ctx.model.definition());
    let standing = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    let way = Vec::from_iter(standing.chain(undone.iter().copied()));
    let decided = way.iter().filter(|it| it.gave <= step.gave && it.done.is_some());
    let Some(last) = decided.max_by_key(|it| it.gave) else { return false };
    let steps = model.building_on(name);
    let counts = |at: &ElementIndex| steps.iter().any(|it| it.0 == *at);
    let mut around = ctx.model.around(step.element);
    let is_one_of_several = steps.iter().any(|it| it.0 != step.element)
        || around.any(|it| ctx.element(it).extras().repeat.is_some());
    let since = way.iter().filter(|it| (last.gave..=step.gave).contains(&it.gave));
    if !is_one_of_several
        || model.choosing_by(name).iter().all(counts)
        || since.clone().any(|it| has_effect(ctx.element(it.element)))
        || !last.done.as_ref().is_some_and(|it| is_approval(it.decision.as_deref()))
        || !can_approve(definition, Point::Out(step.element), Some(last.element))
    {
        return false;
    }
    let own = steps.iter().filter(|it| it.0 == step.element).flat_map(|it| model.read_by(it.1));
    let between = since.filter(|it| it.gave < step.gave);
    let by_lines = between.flat_map(|it| &it.decision).flat_map(|it| it.inputs.keys());
    by_lines.chain(own).any(|it| [DECISION, DECISIONS].contains(&&**it))
        || !rules_of(ctx, last.element).guarded.is_empty()
}

/// A number or a list without what the undone writes have added. None for any other value.
fn rest_of(now: &Value, writes: &[Write<'_>]) -> Option<Value> {
    let results = writes.iter().skip(1).map(|it| it.before).chain([Some(now)]);
    let mut undone = writes.iter().zip(results).filter(|it| it.0.by.is_some());
    undone.try_fold(now.clone(), |rest, (write, after)| match (rest, after?) {
        (Value::Number(rest), Value::Number(after)) => {
            let before = match write.before {
                Some(Value::Number(before)) => *before,
                _ => Decimal::ZERO,
            };
            rest.checked_sub(after.checked_sub(before).ok()?).ok().map(Value::Number)
        }
        (Value::List(rest), Value::List(after)) if !write.before.is_some_and(is_digest) => {
            let added = match write.before {
                Some(Value::List(before)) => lacking(after, before),
                _ => after.to_vec(),
            };
            Some(Value::List(lacking(&rest, &added).into()))
        }
        _ => None,
    })
}

/// A list from which each of these items is removed once.
fn lacking(list: &[Value], items: &[Value]) -> Vec<Value> {
    let mut rest = list.to_vec();
    for item in items {
        if let Some(at) = rest.iter().position(|it| it == item) {
            rest.remove(at);
        }
    }
    rest
}
