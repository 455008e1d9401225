//! A called process has chosen its approvers by the values of its time. Before a payment, a guarded change chooses
//! again, as it does at the caller's own gateways.

use bpmn::ElementIndex;
use expr::Value;

use super::{gets_as_it_is, handed, has_payment_behind};
use crate::account::{Point, called, can_reach, choices, rests, way};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::Visit;
use crate::key::LocalId;

/// True if the ended instances of a call may have asked other approvers with the present value of a guarded variable.
pub(in crate::account) fn would_ask_others(
    ctx: &Ctx<'_>,
    branch: LocalId,
    visit: &Visit,
    name: &str,
) -> bool {
    let now = ctx.state().variable(branch, name).unwrap_or(&Value::Null);
    !visit.called.is_empty()
        && has_payment_behind(ctx, visit.element)
        && choices::is_guarded_here_or_above(ctx, name)
        && turns_below(ctx, visit, name, Some(now))
}

/// `value` is None if nobody knows what a mapping or a script would make of it.
fn turns_below(ctx: &Ctx<'_>, visit: &Visit, name: &str, value: Option<&Value>) -> bool {
    let turns = |there: &Ctx<'_>, own: &String| {
        let value = value.filter(|_| own == name && gets_as_it_is(ctx.model, visit.element, name));
        let made = there.model.made_of(own);
        made.iter().any(|it| turns_in(there, it, value.filter(|_| it == own)))
    };
    let names = handed(ctx.model, visit.element, name);
    let read = |there: &Ctx<'_>| names.iter().any(|it| turns(there, it));
    visit.called.iter().any(|it| called::inside(ctx, *it, read) == Some(true))
}

fn turns_in(ctx: &Ctx<'_>, name: &str, value: Option<&Value>) -> bool {
    let (state, choosers) = (ctx.state(), ctx.model.choosing_by(name));
    way::current(ctx.model.definition(), state, None).into_iter().any(|spot| {
        let visit = spot.visit(state);
        turns_below(ctx, visit, name, value)
            || (choosers.contains(&visit.element)
                && !rests::is_script(&ctx.element(visit.element).kind)
                && has_people_from(ctx, visit.element)
                && value.is_none_or(|it| {
                    would_turn(ctx, spot, &Variables::from([(name.into(), it.clone())]))
                }))
    })
}

/// True if the lines or the people of a visit would differ with these values.
fn would_turn(ctx: &Ctx<'_>, spot: Spot, new: &Variables) -> bool {
    let visit = spot.visit(ctx.state());
    let has_other_lines = visit.decision.iter().any(|it| {
        let inputs = Variables::from_iter(it.inputs.clone().into_iter().chain(new.clone()));
        !choices::would_take(ctx, spot.branch, visit, Some(&inputs)).is_empty()
    });
    has_other_lines
        || ctx.model.asks_at(visit.element).any(|it| {
            let with = |values| evaluate::value_with(ctx, spot.branch, it, values).ok();
            with(new) != with(&Variables::new())
        })
}

fn has_people_from(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let ahead = can_reach(ctx.model.definition(), [Point::In(element)], None);
    ahead.into_iter().any(|it| choices::asks_people(ctx, it.element()))
}
