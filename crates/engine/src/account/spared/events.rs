//! An event chooses the way as a gateway does, by happening or by staying away.

use bpmn::{ElementIndex, ElementKind};

use super::refused_request::binds;
use super::{LastWord, objections_of, spots};
use crate::account::lost_events::is_sent;
use crate::account::{Point, called, calls, interrupted, objections, refusals, way};
use crate::approval::earlier_call;
use crate::approval::lost_refusals::{is_retracted, refuses};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::{Instance, Visit};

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

/// True for a task whose event has led to a refusal, if somebody has now decided it in time whom the directory does not rank with whoever refused.
pub(super) fn has_beaten_event(ctx: &Ctx<'_>, word: LastWord, visit: &Visit) -> bool {
    let Some(done) = visit.done.as_ref().filter(|it| !it.handlers.is_empty()) else { return false };
    let in_earlier = |there: &Ctx<'_>| {
        let [task, node] =
            [visit.element, word.node].map(|it| earlier_call::same_node(ctx, it, there));
        Some(refusers_behind_event(there, task?, node?))
    };
    let refusers = match word.earlier {
        Some(key) => called::inside(ctx, key, in_earlier).flatten().unwrap_or_default(),
        None if visit.number > 1 => refusers_behind_event(ctx, visit.element, word.node),
        None => Vec::new(),
    };
    let directory = ctx.library.directory();
    refusers.iter().any(|refuser| !done.handlers.iter().any(|it| directory.ranks_with(it, refuser)))
}

/// Who has refused at a node, or in its call, if an event of a task has led there.
fn refusers_behind_event(ctx: &Ctx<'_>, task: ElementIndex, node: ElementIndex) -> Vec<String> {
    let leads_there = |event: &ElementIndex| {
        ctx.state().visits(*event) > 0
            && way::straight_on(ctx.model.definition(), Point::In(*event))
                .contains(&Point::In(node))
    };
    if !ctx.model.around(task).flat_map(|it| &ctx.element(it).boundary).any(leads_there) {
        return Vec::new();
    }
    let own = ctx.state().decisions().at(node).filter(|it| refuses(it) && !is_retracted(it));
    let calls = objections::calls(ctx).into_iter().filter(|it| it.call == node);
    let below = calls.flat_map(|it| objections::refusals_in(ctx, it.child, |_, _| true));
    own.map(|it| it.operator.clone()).chain(below.flat_map(|it| it.people)).collect()
}

/// The calls whose last instance has refused the present request, if an error event has caught that.
/// The account has no refusal for them.
pub(super) fn caught_refusals(ctx: &Ctx<'_>) -> Vec<LastWord> {
    let (state, account) = (ctx.state(), ctx.state().account());
    let has_refused = |there: &Ctx<'_>| objections_of(there).any(|it| it.is_refusal);
    let last_word = |node: ElementIndex| {
        let (number, child) = account.all_broken_off(node).next_back()?;
        let is_caught =
            ctx.element(node).boundary.iter().any(|it| refusals::catches_thrown(ctx, *it));
        if number != state.visits(node) || !is_caught || !called::inside(ctx, child, has_refused)? {
            return None;
        }
        let mut own = spots(state).map(|it| it.visit(state));
        let own = own.find(|it| (it.element, it.number) == (node, number));
        let at = own.map(|it| it.gave).max(Some(state.effects().get((node, number))?.revision))?;
        Some(LastWord { node, at, spot: None, earlier: None, is_refusal: true })
    };
    account
        .calls()
        .filter_map(last_word)
        .filter(|it| binds(ctx, *it, Instance::ROOT_BRANCH))
        .collect()
}
