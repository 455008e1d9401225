//! The form of a called process can calculate or empty a variable as it comes in. Its guards then approve another value
//! than the caller has, although nobody has changed anything.

use bpmn::FormField;
use expr::Value;

use super::{approved, gets_as_it_is};
use crate::account::{Entry, called};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::instance::Instance;

/// The debt of a call that is over for such variables. A change since then calls it again instead.
pub(in crate::account) fn recalculated(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let [child] = visit.called[..] else { return None };
    let differing = |there: &Ctx<'_>| {
        let fields = there.model.definition().form.iter().filter(|it| is_worked_out(it));
        let mut names = Vec::from_iter(fields.map(|it| it.name.clone()));
        names.retain(|name| {
            let inner = there.state().variable(Instance::ROOT_BRANCH, name).unwrap_or(&Value::Null);
            state.variable(spot.branch, name).is_some_and(|own| contradicts(own, inner))
                && (visit.left == 0 || state.changed_at(name) <= visit.left)
                && gets_as_it_is(ctx.model, visit.element, name)
                && approved(there, None, false).contains(name)
        });
        names
    };
    let names = called::inside(ctx, child, differing).filter(|it| !it.is_empty())?;
    let is_waived = state.account().waived_at(DebtKind::Value, visit.gave).is_some();
    (!is_waived).then(|| Entry { names, ..Entry::new(DebtKind::Value, state, spot, visit.gave) })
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
