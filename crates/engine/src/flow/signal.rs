//! Who hears a signal. One that the file limits to its instance goes to that instance and its callers,
//! and an event that is limited so hears no other.

use bpmn::{ElementIndex, ElementKind, Text, Trigger};

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::{ChildNews, Parcel, Wait};
use crate::flow::catch;
use crate::instance::{ActivityState, Instance};
use crate::key::LocalId;
use crate::model::Model;

/// Where a signal comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// This instance has thrown it, or one that it has called has thrown it for its callers.
    Inside,
    /// It was sent to everybody.
    Broadcast,
}

/// Every open subscription of the instance that hears a signal, oldest first.
pub(crate) fn listeners(
    model: &Model,
    state: &Instance,
    signal: &str,
    origin: Origin,
) -> Vec<LocalId> {
    let waiting = state.activities().iter().filter(|(_, activity)| match &activity.state {
        ActivityState::Subscription(subscription) => match &subscription.wait {
            Wait::Signal { name } => {
                name.as_ref() == signal
                    && (origin == Origin::Inside
                        || hears_broadcast(model, activity.element, signal))
            }
            Wait::Message { .. } | Wait::Condition { .. } => false,
        },
        _ => false,
    });
    waiting.map(|(id, _)| *id).collect()
}

/// True if an event that waits for a signal hears it from outside of the instance too.
pub(crate) fn hears_broadcast(model: &Model, event: ElementIndex, signal: &str) -> bool {
    triggers(&model.definition().element(event).kind).iter().any(|it| match it {
        Trigger::Signal { name: Text::Literal(name), in_instance } => {
            !in_instance && name == signal
        }
        Trigger::Signal { name: Text::Expression(_), in_instance } => !in_instance,
        _ => false,
    })
}

/// True if anything in a file can wait for a signal.
pub(crate) fn is_awaited_in(model: &Model) -> bool {
    let mut all = model.definition().elements.iter().flat_map(|it| triggers(&it.kind));
    all.any(|it| matches!(it, Trigger::Signal { .. }))
}

/// The instance gets a signal: everything that waits for it now goes on.
pub(crate) fn deliver(ctx: &mut Ctx<'_>, name: &str, variables: &Variables, origin: Origin) {
    ctx.in_order(|ctx| {
        for id in listeners(ctx.model, ctx.state(), name, origin) {
            // An earlier subscription may have ended a later one.
            if ctx.state().activity(id).is_some() {
                catch::happened(ctx, id, variables);
            }
        }
    });
}

/// Passes a signal that is limited to the instance on to its caller, if it has one.
pub(crate) fn tell_caller(ctx: &mut Ctx<'_>, name: &str, variables: &Variables) {
    let Some(caller) = ctx.state().parent() else { return };
    if ctx.library.level() >= ChildNews::SIGNAL_LEVEL {
        let news = ChildNews::Signal { name: name.to_owned(), variables: variables.clone() };
        ctx.post(Parcel::ToParent { parent: caller.instance, call: caller.call, news });
    }
}

/// What an event waits for.
pub(crate) fn triggers(kind: &ElementKind) -> &[Trigger] {
    match kind {
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
            &catch.triggers
        }
        ElementKind::StartEvent(start) => &start.triggers,
        _ => &[],
    }
}

/// True for an event that ends its activity or scope.
pub(crate) fn is_interrupting(kind: &ElementKind) -> bool {
    match kind {
        ElementKind::BoundaryEvent { interrupting, catch, .. } => {
            *interrupting && !catch.triggers.contains(&Trigger::Compensation)
        }
        ElementKind::StartEvent(start) => start.interrupting,
        _ => true,
    }
}
