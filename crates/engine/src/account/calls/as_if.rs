//! Reads a caller as if the called instance had handed its changes back already.

use bpmn::Mapping;
use expr::Value;

use super::names::{handed, outer_name};
use super::{in_caller, leads_to_payment, own_values};
use crate::account::rests::{self, Changed};
use crate::account::{can_reach, derived, pays, tokens};
use crate::command::{Command, Variables};
use crate::ctx::Ctx;
use crate::data::fields::calculate;
use crate::instance::{Activity, Holder, Instance};

/// True if something holds in the caller after a change alone, or after it and the others. Two changes may pass a
/// threshold that neither does.
pub(in crate::account) fn holds_once_handed_back(
    ctx: &Ctx<'_>,
    (change, all): (&Changed, &[&Changed]),
    holds: impl Fn(&Ctx<'_>, &Activity, &Variables) -> bool,
) -> bool {
    let with = |others| as_if_handed_back(ctx, (change, others), &holds) == Some(true);
    with(&[]) || (all.iter().any(|it| it.name != change.name) && with(all))
}

/// `read` gets the caller after all these changes, its call, and the variables that the first has changed there.
pub(super) fn as_if_handed_back<T>(
    ctx: &Ctx<'_>,
    (change, others): (&Changed, &[&Changed]),
    read: impl FnOnce(&Ctx<'_>, &Activity, &Variables) -> T,
) -> Option<T> {
    ctx.state().variable(Instance::ROOT_BRANCH, &change.name)?;
    in_caller(ctx, |caller, call| {
        let (model, state) = (caller.model, caller.state());
        let mut then = Ctx::new(model, ctx.library, state, ctx.now, ctx.limits, &Command::Cancel);
        // Without a payment, a call can go on to its end, where the caller hears of a new submit and asks again.
        let may_pay = may_still_pay(ctx, caller, call);
        let mut write = |change: &Changed| {
            let is_submit = may_pay && is_added_to_request(ctx, change);
            let mut copies = sources(ctx, (caller, call), change, is_submit);
            if may_pay {
                copies.extend(parts(ctx, (caller, call), change));
            }
            let mut around = copies.clone();
            around.retain(|name, _| {
                own_values::value_around(state, call.branch, name).is_some_and(|it| change.was(it))
            });
            then.suppose_submit(is_submit);
            then.set_variables(call.branch, &copies);
            then.set_variables_around(call.branch, &around);
            // A call pays its own copy of a calculated field, whatever the caller makes of the sources.
            let mut paid = copies.clone();
            paid.retain(|name, _| own_values::is_calculated(caller, name));
            if may_pay && !paid.is_empty() {
                then.write_as_it_is(None, Holder::Region(Instance::ROOT_REGION), paid);
            }
            copies
        };
        for other in others.iter().filter(|it| it.name != change.name) {
            write(other);
        }
        let mut copies = write(change);
        let results = calculate::changed_by(model, [state, then.state()], copies.keys());
        copies.extend(results);
        read(&then, call, &copies)
    })
}

/// True if a called instance is at a payment or can come to one. If only its call has `pays`, any step may be that.
fn may_still_pay(ctx: &Ctx<'_>, caller: &Ctx<'_>, call: &Activity) -> bool {
    let from = tokens(ctx.state()).into_iter().map(|it| it.1);
    let mut ahead = can_reach(ctx.model.definition(), from, None).into_iter();
    pays(caller.element(call.element)) || ahead.any(|it| leads_to_payment(ctx, it.element()))
}

/// True for a change of a new submit, and for what the initiator first sends in a drawn rework.
fn is_added_to_request(ctx: &Ctx<'_>, change: &Changed) -> bool {
    change.is_submitted(ctx) || (!change.was_set() && rests::is_filled_in_rework(ctx, &change.name))
}

/// The variables of a caller that a changed one is a copy of, with its new value.
fn sources(
    ctx: &Ctx<'_>,
    (caller, call): (&Ctx<'_>, &Activity),
    change: &Changed,
    is_submit: bool,
) -> Variables {
    let (model, state) = (caller.model, caller.state());
    let Some(now) = ctx.state().variable(Instance::ROOT_BRANCH, &change.name) else {
        return Variables::new();
    };
    let seen = state.variables_seen(call.branch).into_iter().filter(|(name, value)| {
        change.was(value) && handed(model, call.element, name).iter().any(|it| **it == *change.name)
    });
    let is_empty = |it: Option<&Value>| it.is_none_or(|it| *it == Value::Null);
    let first = outer_name(model, call.element, &change.name).filter(|name| {
        is_empty(change.old())
            && is_empty(state.variable(call.branch, name))
            && (is_submit
                || model.field(name).is_some()
                || derived::is_expected_here(caller, name)
                || super::left_empty_in_calls(caller).iter().any(|it| **it == **name))
    });
    seen.map(|it| it.0).chain(first.map(Into::into)).map(|it| (it, now.clone())).collect()
}

/// The variables that a call has mapped into a changed object, with the new values of those entries.
fn parts(ctx: &Ctx<'_>, (caller, call): (&Ctx<'_>, &Activity), change: &Changed) -> Variables {
    let (model, now) = (caller.model, ctx.state().variable(Instance::ROOT_BRANCH, &change.name));
    let part = |mapping: &Mapping| {
        let (_, path) = mapping.target.split_first().filter(|it| **it.0 == *change.name)?;
        let mut read = model.read_by_mappings(std::slice::from_ref(mapping));
        let source = read.find(|it| !path.is_empty() && model.copies(mapping, it))?;
        // Of a large object the account has only a digest.
        let old = change.old().and_then(|it| entry(it, path));
        let old = old.or_else(|| caller.state().variable(call.branch, source));
        entry(now?, path).filter(|it| Some(*it) != old).map(|it| (source.clone(), it.clone()))
    };
    own_values::inputs(caller, call.element).filter_map(part).collect()
}

fn entry<'v>(object: &'v Value, path: &[String]) -> Option<&'v Value> {
    path.iter().try_fold(object, |value, key| match value {
        Value::Context(entries) => entries.get(key.as_str()),
        _ => None,
    })
}
