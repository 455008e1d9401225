//! Delivers messages and signals to an instance.

use super::check_variables;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::event::Wait;
use crate::flow::catch;
use crate::flow::signal::{self, Origin};
use crate::instance::ActivityState;
use crate::key::LocalId;
use crate::rejection::Rejection;

/// A message for an open subscription. If that was closed meanwhile, the message is refused, so
/// that another subscription can get it.
pub(crate) fn message(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    name: &str,
    variables: &Variables,
) -> Result<(), Rejection> {
    let activity = ctx.state().activity(id).ok_or(Rejection::SubscriptionNotOpen(id))?;
    let waits = match &activity.state {
        ActivityState::Subscription(subscription) => match &subscription.wait {
            Wait::Message { name: wanted, .. } => wanted.as_ref() == name,
            Wait::Signal { .. } | Wait::Condition { .. } => false,
        },
        _ => false,
    };
    if !waits {
        return Err(Rejection::SubscriptionNotOpen(id));
    }
    let place = ctx.place_of_results(activity.branch, activity.element);
    check_variables(ctx, place, variables)?;
    catch::happened(ctx, id, variables);
    Ok(())
}

/// A signal that was sent to everybody, for everything in the instance that waits for it.
pub(crate) fn signal(
    ctx: &mut Ctx<'_>,
    name: &str,
    variables: &Variables,
) -> Result<(), Rejection> {
    if signal::listeners(ctx.model, ctx.state(), name, Origin::Broadcast).is_empty() {
        return Err(Rejection::SignalNotAwaited { name: name.to_owned() });
    }
    check_variables(ctx, Place::PROCESS, variables)?;
    signal::deliver(ctx, name, variables, Origin::Broadcast);
    Ok(())
}
