//! Lines may lead a refusal, or a word such as `escalate`, to further people, or back to its node. If an event or a
//! terminate end cuts that way off, nobody has answered it.

use bpmn::{ElementIndex, ElementKind};

use super::{Interrupted, WHOLE, has_approved, is_event};
use crate::account::combined::call_words;
use crate::account::weight::{self, Weight};
use crate::account::{Point, called, choices, refusals, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::Visit;
use crate::people;

/// The refusals in an interrupted flow that were on their way to somebody, without whom they lead to no approval.
pub(super) fn of(ctx: &Ctx<'_>, it: &Interrupted<'_>) -> Vec<Spot> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    if !state.account().may_have_refusal()
        && !ctx.model.has_calls()
        && choices::all(ctx).all(|it| !state.has_had_objection(it))
    {
        return Vec::new();
    }
    let (inside, ahead) = (super::visits_in(ctx, it.region, it.at), super::ahead(ctx, it));
    let is_cut_off = |spot: &Spot| {
        let is_inside = inside.iter().any(|it| std::ptr::eq(*it, spot.visit(state)));
        let lines = is_inside.then(|| lines_of(ctx, *spot)).flatten();
        let Some(lines) = lines.map(|it| it.visit(state)) else { return false };
        let flows = lines.decision.iter().flat_map(|it| &it.flows);
        let from = flows.map(|it| Point::In(definition.flow(*it).target));
        // The end of a sub-process on the way is not the end of that way.
        let is_own =
            |at| ctx.element(at).parent.is_none_or(|it| ctx.model.is_inside(lines.element, it));
        let is_last = |at| asks(ctx, at) || (is_end(ctx, at) && is_own(at));
        let is_wall = |at| is_event(ctx, at) || matches!(at, Point::Out(it) if is_last(it));
        let way = way::reach_until(definition, from, is_wall);
        let asked = Vec::from_iter(way.iter().map(|it| it.element()).filter(|it| asks(ctx, *it)));
        let has_answered = |it: &&Visit| {
            it.gave > lines.gave && asked.contains(&it.element) && has_approved(ctx, it)
        };
        asked.iter().any(|it| ahead.contains(it))
            && !way.iter().any(|it| goes_on(ctx, it.element()) && is_own(it.element()))
            && !inside.iter().any(has_answered)
    };
    way::current(definition, state, None).into_iter().filter(is_cut_off).collect()
}

/// The visit whose lines have read the refusal of a visit, or a word such as `escalate` that has led to other people
/// than an approval would, or back.
fn lines_of(ctx: &Ctx<'_>, spot: Spot) -> Option<Spot> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let Some(word) = other_word(ctx, visit) else {
        return refusals::lines_that_read(ctx, spot);
    };
    let (node, definition) = (visit.element, ctx.model.definition());
    let people = weight::asks_instead(ctx, node, &word);
    let has_turned = |it: &Spot| {
        let mut flows = it.visit(state).decision.iter().flat_map(|it| &it.flows);
        let leads_to = |flow, to| way::leads_to(definition, &[flow], to);
        flows.any(|flow| people.iter().chain([&node]).any(|to| leads_to(*flow, *to)))
    };
    let later = way::current(definition, state, None).into_iter();
    let later = later.filter(|it| {
        it.visit(state).gave >= visit.gave && !state.is_of_another_run(it.branch, spot.branch)
    });
    later.filter(has_turned).min_by_key(|it| it.visit(state).gave)
}

fn other_word(ctx: &Ctx<'_>, visit: &Visit) -> Option<String> {
    let (word, weigh) = match &visit.done {
        Some(done) => (done.decision.clone()?, weight::of as fn(&Ctx<'_>, _, &str) -> _),
        None => (call_words::word_of_call(ctx, visit)?, weight::of_call as _),
    };
    let asks = matches!(weigh(ctx, visit.element, &word), Weight::Asks | Weight::GoesBack);
    (asks && !crate::is_refusal(&word)).then_some(word)
}

/// True if a node has such a refusal, or an instance of its call that was broken off.
pub(super) fn is_at(ctx: &Ctx<'_>, it: &Interrupted<'_>, node: ElementIndex) -> bool {
    let mut calls = called::instances(ctx).into_iter();
    of(ctx, it).iter().any(|it| it.visit(ctx.state()).element == node)
        || calls.any(|(child, spot)| {
            let has_one = |there: &Ctx<'_>| choices::all(there).any(|it| is_at(there, &WHOLE, it));
            let visit = spot.visit(ctx.state());
            visit.element == node
                && visit.called.is_empty()
                && called::inside(ctx, child, has_one) == Some(true)
        })
}

/// True for a node at which others than the initiator approve.
fn asks(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let source = ctx.element(node);
    let approves = match source.kind {
        ElementKind::UserTask(_) => !way::is_unmarked(source) && !people::is_submission(ctx, node),
        _ => way::is_decision(source),
    };
    approves && !way::pays(source)
}

fn is_end(ctx: &Ctx<'_>, at: ElementIndex) -> bool {
    matches!(ctx.element(at).kind, ElementKind::EndEvent(_))
}

/// True for an end that is no refusal.
fn goes_on(ctx: &Ctx<'_>, at: ElementIndex) -> bool {
    matches!(&ctx.element(at).kind, ElementKind::EndEvent(end) if !end.rejected)
        && !way::fails(ctx.model.definition(), at)
}

pub(super) fn told(ctx: &Ctx<'_>, node: ElementIndex) -> String {
    let id = &ctx.element(node).id;
    format!(
        "{id} lacks the approval, because its objection was cut off before anybody had answered it"
    )
}
