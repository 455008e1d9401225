//! A step can compute one member of an object from others, such as `order.eur` from `order.amount`. Whoever changes
//! the object sends the old result back with it, and has not set that.

use std::sync::Arc;

use expr::Value;

use crate::account::{choices, rests};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::io_mapping;
use crate::instance::Visit;
use crate::key::LocalId;

/// The guarded objects in which a visit would compute another member, since somebody has changed them.
pub(crate) fn stale(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (state, source) = (ctx.state(), ctx.element(visit.element));
    if visit.left == 0 || crate::model::results(source).next().is_none() {
        return Vec::new();
    }
    let is_stale = |it: &rests::Changed| {
        let Some(now @ Value::Context(members)) = state.variable(branch, &it.name) else {
            return false;
        };
        let again = |value: &Value| computed(ctx, branch, visit, &it.name, value);
        let Some(fresh) = again(now).filter(|fresh| fresh != now) else { return false };
        let is_untouched = |(key, value): (&Arc<str>, &Value)| match it.old() {
            Some(Value::Context(old)) => {
                members.get(key) == Some(value)
                    || members.get(key).is_none_or(|it| Some(it) == old.get(key))
            }
            _ => true,
        };
        matches!(&fresh, Value::Context(all) if all.iter().all(is_untouched))
            && again(&fresh).as_ref() == Some(&fresh)
            && choices::is_guarded(ctx, &it.name)
    };
    let changed = rests::changed(state, branch, visit.left, 0).into_iter();
    changed
        .filter(|it| state.writer_of(&it.name).is_some() && is_stale(it))
        .map(|it| it.name)
        .collect()
}

/// What a visit would make of an object with this value. None if it does not compute that from itself.
fn computed(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    name: &Arc<str>,
    value: &Value,
) -> Option<Value> {
    let (source, seen) =
        (ctx.element(visit.element), Variables::from([(name.clone(), value.clone())]));
    let (_, formula) = ctx.model.building_on(name).into_iter().find(|it| it.0 == visit.element)?;
    let mut outputs = source.extras().outputs.clone();
    outputs.retain(|it| it.target.first().is_some_and(|it| **it == **name));
    if outputs.is_empty() {
        let script = rests::is_script(&source.kind).then_some(formula)?;
        return evaluate::value_with(ctx, branch, script, &seen).ok();
    }
    io_mapping::evaluated_with(ctx, branch, &outputs, &seen).ok()?.remove(name)
}
