//! The form of a called process can calculate or empty a variable as it comes in. Its guards then approve another value
//! than the caller has, although nobody has changed anything. The same happens if somebody there writes over a field
//! that the caller calculates, because that value never comes back.

use std::collections::BTreeSet;

use bpmn::FormField;
use expr::Value;

use super::{
    approved, computes, gets_as_it_is, in_caller, is_any_caller, is_guarded_or_ruled,
    leads_to_payment,
};
use crate::account::{Entry, called, choices, rests};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::data::fields::borrowed;
use crate::event::DebtKind;
use crate::instance::Instance;

/// The debt of a call that is over for such variables. A change since then calls it again instead.
pub(in crate::account) fn recalculated(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let [child] = visit.called[..] else { return None };
    let differing = |there: &Ctx<'_>| {
        // A call that pays has paid the value that its own lines and guards had.
        let is_replaced = |name: &str| {
            ctx.model.field(name).is_some_and(|it| it.calculate.is_some())
                && there.state().has_changed_since_start(name)
                && is_guarded_or_ruled(there, name)
                && !computes(ctx, ctx.model, visit.element, name)
                && !leads_to_payment(ctx, visit.element)
        };
        let is_approved = |name: &str| {
            there.model.field(name).is_some_and(is_worked_out)
                && approved(there, None, false).contains(name)
        };
        let fields = ctx.model.definition().form.iter().chain(&there.model.definition().form);
        let mut names =
            BTreeSet::from_iter(fields.filter(|it| is_worked_out(it)).map(|it| it.name.clone()));
        names.retain(|name| {
            let inner = there.state().variable(Instance::ROOT_BRANCH, name).unwrap_or(&Value::Null);
            state.variable(spot.branch, name).is_some_and(|own| contradicts(own, inner))
                && (visit.left == 0 || state.changed_at(name) <= visit.left)
                && gets_as_it_is(ctx.model, visit.element, name)
                && (is_replaced(name) || is_approved(name))
        });
        Vec::from_iter(names)
    };
    let names = called::inside(ctx, child, differing).filter(|it| !it.is_empty())?;
    let is_waived = state.account().waived_at(DebtKind::Value, visit.gave).is_some();
    (!is_waived).then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
}

/// True if a call that pays has another value than a caller calculates, and that guards it or a source of it. The guard
/// may have been left out.
pub(super) fn is_written_over(ctx: &Ctx<'_>, name: &str) -> bool {
    let guards =
        |it: &Ctx<'_>| choices::all(it).any(|node| rests::guards_source_of(it, node, name));
    borrowed::is_written_over(ctx, name)
        && is_any_caller(ctx, &guards)
        && in_caller(ctx, |caller, call| leads_to_payment(caller, call.element)) == Some(true)
}

fn is_worked_out(field: &FormField) -> bool {
    field.calculate.is_some() || field.show.is_some() || field.columns.iter().any(is_worked_out)
}

/// False if the called process has only added to a value, such as a column.
fn contradicts(own: &Value, inner: &Value) -> bool {
    match (own, inner) {
        (Value::Null, _) => false,
        (Value::List(own), Value::List(inner)) if own.len() == inner.len() => {
            own.iter().zip(inner.iter()).any(|(own, inner)| contradicts(own, inner))
        }
        (Value::Context(own), Value::Context(inner)) => {
            own.iter().any(|(name, own)| contradicts(own, inner.get(name).unwrap_or(&Value::Null)))
        }
        _ => own != inner,
    }
}
