//! A terminate end of the request goes on without those who have not decided. Like any other event, it is no answer of
//! somebody who has had a say. A caller judges the end of a call.

use bpmn::{ElementIndex, Throw};

use super::{WHOLE, cut_appeals, is_overruled, means_approval, throws_of, unanswered};
use crate::account::{Entry, waivers, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::DebtKind;

/// The debts for them, if such an end is about to approve the request.
pub(in crate::account) fn owed(ctx: &Ctx<'_>, end: ElementIndex, outcome: &str) -> Vec<Entry> {
    let state = ctx.state();
    if state.parent().is_some() || !throws_of(ctx.element(end)).contains(&Throw::Terminate) {
        return Vec::new();
    }
    let appeals = cut_appeals::of(ctx, &WHOLE).into_iter().map(|spot| {
        let reason = cut_appeals::told(ctx, spot.visit(state).element);
        let entry = Entry::new(DebtKind::Refusal, state, spot, spot.visit(state).gave);
        Entry { reason: Some(reason), ..entry }
    });
    let mut found = Vec::from_iter(appeals.filter(|it| !is_overruled(ctx, &WHOLE, it.element)));
    let mut guards = unanswered(ctx, &WHOLE, false);
    guards.retain(|node| found.iter().all(|it| it.element != *node));
    found.extend(guards.into_iter().filter_map(|it| of_guard(ctx, it, end)));
    found.retain(|it| {
        ctx.model.is_main(it.element)
            && means_approval(ctx, it.element, outcome)
            && !state.account().is_passed_over_since(it.element, it.id)
            && !waivers::covers(ctx, it.kind, it.id)
    });
    found
}

/// The debt for a node whose say was undone. To ask it again, the flow goes back to where the end has cut it off.
fn of_guard(ctx: &Ctx<'_>, node: ElementIndex, end: ElementIndex) -> Option<Entry> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let (_, undone_at) = state.lost_say_at(node)?;
    let mut visits = way::current(definition, state, None);
    visits.sort_by_key(|it| it.visit(state).gave);
    let is_at = |at| move |it: &&Spot| it.visit(state).element == at;
    let spot = *visits
        .iter()
        .rfind(is_at(node))
        .or(visits.iter().rfind(|it| state.forks_at(it.visit(state))))?;
    let [id, end] = [node, end].map(|it| &ctx.element(it).id);
    let reason =
        Some(format!("{id} was to be asked again, and {end} has ended the request before that"));
    Some(Entry { element: node, reason, ..Entry::new(DebtKind::Decision, state, spot, undone_at) })
}
