//! A called process has chosen its approvers by the values of its time. Before a payment, a guarded change chooses
//! again, as it does at the caller's own gateways.

use expr::Value;

use super::{handed, has_payment_behind, outer_name};
use crate::account::choices::{self, LeftOut};
use crate::account::rests::Changed;
use crate::account::{called, way};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::{computed, evaluate};
use crate::instance::Visit;
use crate::key::LocalId;

/// True if the ended instances of a call may have asked other approvers with a value that a new submit has
/// changed, or with a guarded one before a payment.
pub(in crate::account) fn would_ask_others(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    changed: &Changed,
) -> bool {
    let name = &*changed.name;
    let now = ctx.state().variable(branch, name).unwrap_or(&Value::Null);
    !visit.called.is_empty()
        && (changed.is_submitted(ctx)
            || (has_payment_behind(ctx, visit.element)
                && choices::is_guarded_here_or_above(ctx, name)))
        && turns_below(ctx, visit, name, Some(now))
}

/// True if they may with a value of a variable. That is None if nobody knows what a mapping would make of it.
pub(in crate::account) fn turns_below(
    ctx: &Ctx<'_>,
    visit: &Visit,
    name: &str,
    value: Option<&Value>,
) -> bool {
    let turns = |there: &Ctx<'_>, own: &String| {
        let value = value.filter(|_| outer_name(ctx.model, visit.element, own) == Some(name));
        turns_in(there, own, value)
    };
    let names = handed(ctx.model, visit.element, name);
    let read = |there: &Ctx<'_>| names.iter().any(|it| turns(there, it));
    visit.called.iter().any(|it| called::inside(ctx, *it, read) == Some(true))
}

/// Follows a new value along the way of an instance, through its scripts and tables.
fn turns_in(ctx: &Ctx<'_>, name: &str, value: Option<&Value>) -> bool {
    let (state, made) = (ctx.state(), ctx.model.made_of(name));
    let mut known = Variables::from_iter(value.map(|it| (name.into(), it.clone())));
    let mut way = way::current(ctx.model.definition(), state, None);
    way.sort_by_key(|it| (it.visit(state).gave, it.branch, it.index));
    way.into_iter().any(|spot| {
        let (visit, element) = (spot.visit(state), spot.visit(state).element);
        if let Some(anew) = computed::anew(ctx, spot.branch, element, &known)
            && made.iter().all(|it| !anew.read.contains(&**it) || known.contains_key(&**it))
        {
            known.extend(anew.gives.into_iter().flatten().filter(|it| made.contains(&*it.0)));
        }
        let read =
            Vec::from_iter(made.iter().filter(|it| ctx.model.choosing_by(it).contains(&element)));
        let is_known = read.iter().all(|it| known.contains_key(&***it));
        made.iter().any(|it| turns_below(ctx, visit, it, known.get(&**it)))
            || (!read.is_empty() && would_ask(ctx, spot, is_known.then_some(&known)))
    })
}

/// True if the lines, the skip or the rules of a visit would bring in other people with these values, or with unknown ones.
fn would_ask(ctx: &Ctx<'_>, spot: Spot, new: Option<&Variables>) -> bool {
    let visit = spot.visit(ctx.state());
    let inputs = visit.decision.as_ref().zip(new).map(|(choice, new)| {
        Variables::from_iter(choice.inputs.clone().into_iter().chain(new.clone()))
    });
    let flows = choices::would_take(ctx, spot.branch, visit, inputs.as_ref());
    let left_out = LeftOut::by_lines(ctx, visit, &flows);
    let skips = [
        rules_of(ctx, visit.element).auto_skip.as_ref(),
        ctx.element(visit.element).extras().skip.as_ref(),
    ];
    let brings_others = |asked| {
        let with = |values: &Variables| evaluate::value_with(ctx, spot.branch, asked, values).ok();
        let (now, then) = (new.and_then(with), with(&Variables::new()));
        let is_spared = skips.contains(&Some(asked)) && now == Some(Value::Bool(true));
        now.is_none() || (now != then && !is_spared)
    };
    left_out.chosen(ctx).into_iter().any(|it| choices::asks_people(ctx, it))
        || (choices::asks_people(ctx, visit.element)
            && ctx.model.asks_at(visit.element).any(brings_others))
}
