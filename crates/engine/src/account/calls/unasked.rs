//! Guards of a caller that nobody has asked, because the value of the call did not lead to them.

use bpmn::{ElementIndex, ElementKind, Expression};

use super::{handed, leads_to_payment};
use crate::account::choices::{self, LeftOut};
use crate::account::{Point, called};
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::Activity;

/// True if the condition of an event around a paying call holds for a variable, and leads to its guard or to a refusal.
pub(super) fn sets_off_guard(caller: &Ctx<'_>, call: &Activity, name: &str) -> bool {
    let (model, path) = (caller.model, &caller.state().branch(call.branch).path);
    let Some(visit) = path.last().filter(|_| leads_to_payment(caller, call.element)) else {
        return false;
    };
    let boundary = model.around(call.element).flat_map(|it| &caller.element(it).boundary);
    let scopes = model.around(call.element).skip(1).map(Some).chain([None]);
    let interrupts = |it: ElementIndex| match &caller.element(it).kind {
        ElementKind::BoundaryEvent { interrupting, .. } => *interrupting,
        ElementKind::StartEvent(start) => start.interrupting,
        _ => false,
    };
    let holds = |it: &&Expression| {
        model.read_by(it).any(|it| &**it == name)
            && evaluate::value(caller, call.branch, it) == Ok(true.into())
    };
    let is_concerned = |event: ElementIndex| {
        let [own, other] = [Point::Out(call.element), Point::In(event)].map(|it| [it]);
        let left_out = LeftOut::between(caller, visit, &own, &other);
        if interrupts(event) {
            return left_out.is_concerned(caller, name, None);
        }
        // The flow goes on beside this event, so it refuses nothing by missing the work behind the call.
        left_out.near().iter().any(|it| {
            let one = match &caller.element(*it).kind {
                ElementKind::EndEvent(end) if end.rejected => LeftOut::refusal(),
                _ => LeftOut::of(*it),
            };
            one.is_concerned(caller, name, None)
        })
    };
    let mut events = boundary.chain(scopes.flat_map(|it| model.event_starts(it)));
    events.any(|it| model.trigger_of(*it).iter().any(holds) && is_concerned(*it))
}

/// True if a caller guards what it has handed in under a name, whether or not that guard was asked.
pub(in crate::account) fn is_guarded_by_callers(ctx: &Ctx<'_>, name: &str) -> bool {
    let Some(parent) = ctx.state().parent() else { return false };
    let guards = |caller: &Ctx<'_>| {
        let call = caller.state().activity(parent.call)?;
        let mut own = caller.state().variables_seen(call.branch).into_keys();
        Some(own.any(|own| {
            handed(caller.model, call.element, &own).iter().any(|it| it == name)
                && (choices::is_guarded(caller, &own) || is_guarded_by_callers(caller, &own))
        }))
    };
    called::inside(ctx, parent.instance, guards) == Some(Some(true))
}
