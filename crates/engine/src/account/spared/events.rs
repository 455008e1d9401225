//! An event chooses the way as a gateway does, by happening or by staying away.

use bpmn::{ElementIndex, ElementKind};

use super::LastWord;
use crate::account::lost_events::is_sent;
use crate::account::{Point, calls, interrupted, way};
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::Visit;

/// True if the event that has ended a visit leads past the node, to what an approval there is for.
pub(super) fn is_led_away(ctx: &Ctx<'_>, word: LastWord, spot: Spot) -> bool {
    let (definition, host) = (ctx.model.definition(), spot.visit(ctx.state()).element);
    let event = match ctx.element(host).kind {
        ElementKind::EventBasedGateway { .. } => {
            // What a gateway has waited for may well be what was missing.
            let next =
                ctx.state().branch(spot.branch).path.get(spot.index + 1).map(|it| it.element);
            next.filter(|it| matches!(&ctx.element(*it).kind, ElementKind::CatchEvent(it) if !is_sent(&it.triggers)))
        }
        _ => interrupted::event_behind(ctx, spot),
    };
    let Some(event) = event else { return false };
    let [usual, taken, behind] = [Point::Out(host), Point::In(event), Point::Out(word.node)]
        .map(|from| way::still_to_come(definition, &[from]));
    // An event that cancels the request may lead to a refund.
    let mut payments = behind.iter().filter(|it| calls::leads_to_payment(ctx, **it)).peekable();
    usual.contains(&word.node)
        && !taken.contains(&word.node)
        && (payments.peek().is_none() || payments.any(|it| taken.contains(it)))
}

/// True for a task whose event has led to the refusal of a manager, if somebody below them has now decided it in time. Whoever
/// had only a deputy may decide anew.
pub(super) fn has_beaten_event(ctx: &Ctx<'_>, word: LastWord, visit: &Visit) -> bool {
    let Some(done) = visit.done.as_ref().filter(|_| visit.number > 1) else { return false };
    let (state, directory) = (ctx.state(), ctx.library.directory());
    let leads_there = |event: &ElementIndex| {
        state.visits(*event) > 0
            && way::straight_on(ctx.model.definition(), Point::In(*event))
                .contains(&Point::In(word.node))
    };
    let has_refused = |person: &str| {
        let mut votes = state.decisions().at(word.node).filter(|it| it.operator == person);
        votes.any(|it| refuses(it) && !is_retracted(it))
    };
    ctx.model.around(visit.element).flat_map(|it| &ctx.element(it).boundary).any(leads_there)
        && done.handlers.iter().all(|it| directory.leaders_above(it).into_iter().any(has_refused))
}
