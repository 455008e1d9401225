//! A step that adds a fee runs again behind a line back. Nobody has changed the request by that, so the other amount
//! answers no refusal.

use std::collections::BTreeSet;

use bpmn::ElementIndex;
use expr::Value;

use crate::account::paid_before::rounds::is_key_of_payment;
use crate::account::rests::{self, Changed};
use crate::account::{Point, by_people, calls, can_reach};
use crate::back::sums;
use crate::ctx::Ctx;
use crate::instance::{Activity, Instance};
use crate::key::Key;

/// Those of the changes since a revision that are only such sums, with all that is made of them and of no other change.
pub(super) fn among(
    ctx: &Ctx<'_>,
    (node, since): (ElementIndex, u64),
    changed: &[Changed],
) -> BTreeSet<String> {
    let (mut found, mut others) = (BTreeSet::new(), Vec::new());
    for it in changed {
        match repeated_by(ctx, (node, since), it) {
            Some(names) => found.extend(names),
            None => others.push(it),
        }
    }
    if found.is_empty() {
        return found;
    }
    others.retain(|it| !found.contains(&*it.name) || was_entered(ctx, since, it));
    &found - &others.iter().flat_map(|it| calls::made_of(ctx, &it.name)).collect()
}

fn was_entered(ctx: &Ctx<'_>, since: u64, changed: &Changed) -> bool {
    let mut answers = ctx.state().effects().records().values().filter(|it| it.revision > since);
    changed.is_by_initiator
        || by_people::have_set(ctx, &changed.name)
        || answers.any(|it| it.answered.contains(&changed.name))
}

/// A sum that only steps before the node have changed, with all that is made of it. A step behind the node may be drawn
/// to offer less or to pick the next item, so of that only a sum itself counts that has risen.
fn repeated_by(
    ctx: &Ctx<'_>,
    (node, since): (ElementIndex, u64),
    changed: &Changed,
) -> Option<BTreeSet<String>> {
    let (definition, name) = (ctx.model.definition(), &*changed.name);
    let has_risen = match (changed.old(), ctx.state().variable(Instance::ROOT_BRANCH, name)) {
        (Some(Value::Number(then)), Some(Value::Number(now))) => now > then,
        (Some(Value::List(then)), Some(Value::List(now))) if now.len() > then.len() => true,
        _ => return None,
    };
    let steps = sums::only_writers(ctx, since, name)?;
    if steps.is_empty() || is_key_of_payment(ctx, name) {
        return None;
    }
    let way = can_reach(definition, definition.start.map(Point::In), Some(node));
    match steps.iter().all(|it| *it == node || way.contains(&Point::In(*it))) {
        true => Some(calls::made_of(ctx, name)),
        false => has_risen.then(|| BTreeSet::from([name.to_owned()])),
    }
}

/// The variables of a called instance that differ only in this way from those of an earlier instance of its call.
pub(crate) fn since_call(ctx: &Ctx<'_>, earlier: Key) -> BTreeSet<String> {
    let in_caller = |caller: &Ctx<'_>, call: &Activity| {
        let since = super::calls(caller).into_iter().find(|it| it.child == earlier)?.began_at;
        let changed = rests::changed(caller.state(), call.branch, since, 0);
        Some(among(caller, (call.element, since), &changed))
    };
    let given = calls::in_caller(ctx, in_caller).flatten().unwrap_or_default();
    let mut found = BTreeSet::from_iter(given.iter().flat_map(|it| ctx.model.made_of(it)));
    let changed = rests::changed(ctx.state(), Instance::ROOT_BRANCH, 0, 0);
    found.retain(|name| changed.iter().all(|it| *it.name != **name || !was_entered(ctx, 0, it)));
    found
}
