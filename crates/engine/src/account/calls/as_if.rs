//! Reads a caller as if the called instance had handed its changes back already.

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
            let copies = sources(ctx, (caller, call), change, is_submit);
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
