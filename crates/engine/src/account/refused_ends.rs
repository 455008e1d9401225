//! An end of the class `rejected` refuses the request, also where it ends only a branch or a
//! sub-process.
//!
//! Other tokens go on, because a line behind the sub-process may read the decision, or the flow may
//! come to it again. But no work goes out past that end, and the instance does not end as approved.

use bpmn::{ElementIndex, ElementKind, EndEvent, FlowIndex, OnReject, Repeat};

use super::{
    Point, called, calls, can_approve, elsewhere, open_work, refusals, still_to_come, way,
};
use crate::back::{self, Spot};
use crate::ctx::Ctx;
use crate::element::compensation;
use crate::event::{Cause, Event, OutcomeClass, TokenEvent};
use crate::flow::region;
use crate::instance::{ActivityState, Instance, Place};
use crate::is_refusal;
use crate::key::LocalId;
use crate::model::readers::{self, Carrier};

/// Such an end that a branch has come to.
struct Refused<'a> {
    spot: Spot,
    end: &'a EndEvent,
    /// The refusals that lines on its way have read.
    refusals: Vec<Spot>,
    /// False in a branch that an event has started beside the flow.
    is_main: bool,
    /// True if it counts for the outcome: it is in the flow, or a task that speaks for the request has led there.
    is_decisive: bool,
}

fn refusing<'a>(ctx: &Ctx<'a>, element: ElementIndex) -> Option<&'a EndEvent> {
    match &ctx.element(element).kind {
        ElementKind::EndEvent(end) if end.rejected => Some(end),
        _ => None,
    }
}

/// Those that still count.
fn standing<'a>(ctx: &Ctx<'a>) -> Vec<Refused<'a>> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let mut elements = definition.indices();
    if !elements.any(|it| refusing(ctx, it).is_some() && state.visits(it) > 0) {
        return Vec::new();
    }
    let current = way::current(definition, state, None);
    let has_refused = |it: &Spot| {
        let done = it.visit(state).done.as_deref();
        done.is_some_and(|it| it.decision.as_deref().is_some_and(is_refusal))
            || called::refusal(ctx, *it).is_some()
    };
    let refused: Vec<Spot> = current.iter().copied().filter(has_refused).collect();
    let reopened_at = state.past_outcomes().last().map(|it| it.outcome.at);
    let found = current.iter().filter_map(|spot| {
        let (visit, branch) = (spot.visit(state), state.branch(spot.branch));
        let end = refusing(ctx, visit.element).filter(|_| {
            branch.at == Place::Ended
                && spot.index + 1 == branch.path.len()
                && !compensation::is_handler(state, spot.branch)
                && reopened_at.is_none_or(|at| visit.at > at)
                && !was_done_again(ctx, spot.branch)
        })?;
        let is_read_by = |refusal: &Spot, reads: &dyn Fn(Spot) -> bool| {
            refusals::is_read_by(ctx, *refusal, reads)
        };
        let way: Vec<LocalId> = state.branches_around(spot.branch).collect();
        let before = |it: Spot| {
            let is_inside = state.branches_around(it.branch).any(|it| it == spot.branch);
            (way.contains(&it.branch) || is_inside) && it.visit(state).gave <= visit.gave
        };
        let behind = |it: Spot| way.contains(&it.branch) && it.visit(state).gave > visit.gave;
        let refusals: Vec<Spot> =
            refused.iter().copied().filter(|it| is_read_by(it, &before)).collect();
        let is_settled = !refusals.is_empty() && refusals.iter().all(|it| is_read_by(it, &behind));
        let is_main = ctx.model.is_main(visit.element);
        let speaks = |it: &Spot| {
            let node = it.visit(state).element;
            ctx.model.is_decisive_beside(node)
                && back::rules_of(ctx, node).on_reject != OnReject::Line
        };
        let is_decisive = is_main || refusals.iter().any(speaks);
        (!is_settled).then_some(Refused { spot: *spot, end, refusals, is_main, is_decisive })
    });
    found.collect()
}

/// True if a sub-process or fork around a branch was entered once more, or has had another round.
fn was_done_again(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let state = ctx.state();
    state.branches_around(branch).any(|inner| {
        let id = state.branch(inner).region;
        let region = state.region(id);
        let Some((element, parent)) = region.element.zip(region.parent) else { return false };
        let is_round = matches!(ctx.element(element).extras().repeat, Some(Repeat::Loop { .. }))
            && state.branch(inner).path.first().is_some_and(|it| it.element == element);
        let newest = state.branch(parent).path.iter().rfind(|it| it.element == element);
        (is_round && region.branches.last() != Some(&inner))
            || newest.is_some_and(|it| it.region != Some(id))
    })
}

impl Refused<'_> {
    /// True for work that this end concerns. The end of a sub-process concerns what lies behind it. That of a
    /// branch of the process concerns all other branches, if people have refused or have not answered again,
    /// and their payments in any case. That of a branch beside the flow concerns only payments, unless it is decisive.
    fn concerns(&self, ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
        let (state, definition) = (ctx.state(), ctx.model.definition());
        let path = &state.branch(self.spot.branch).path;
        let chose_at = path.iter().rfind(|it| it.decision.is_some()).unwrap_or(&path[0]).gave;
        // A reminder belongs to its task, and what the refusal has started is drawn for it.
        let is_payment = calls::leads_to_payment(ctx, element);
        let is_free = !ctx.model.is_main(element)
            && !is_payment
            && (state.branch(branch).path[0].gave > chose_at
                || !elsewhere::reminded(ctx, branch).is_empty());
        let first = path[0].element;
        !is_free
            && !refusals::has_set_off(ctx, chose_at, (branch, element))
            && !state.is_of_another_run(self.spot.branch, branch)
            && match ctx.element(first).parent {
                _ if !self.is_main => is_payment || self.is_decisive,
                Some(_) => still_to_come(definition, &[Point::Out(first)]).contains(&element),
                None => {
                    is_payment
                        || !self.refusals.is_empty()
                        || elsewhere::asked_again(ctx).next().is_some()
                }
            }
    }

    /// True for work on a way that the file draws for the refusal: behind a line that has read it, to one
    /// that may, back to its node, or to an end that is a refusal.
    fn leads_to(&self, ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
        let (state, definition) = (ctx.state(), ctx.model.definition());
        let (here, results) = (Point::In(element), state.results_before(branch, usize::MAX));
        let way: Vec<LocalId> = state.branches_around(branch).collect();
        let is_read = |it: &Spot| {
            let visit = it.visit(state);
            let is_last = visit.done.iter().any(|it| results.contains(&it.revision));
            let token = Carrier { at: here, is_last, is_computed: false };
            readers::may_read(ctx.model, visit.element, vec![token])
                || refusals::is_read_by(ctx, *it, &|at| way.contains(&at.branch))
        };
        let end = Some(self.spot.visit(state).element);
        let around = ctx.model.around(end).skip(1);
        let mut nodes = self.refusals.iter().map(|it| it.visit(state).element).chain(around);
        self.refusals.iter().any(is_read)
            || nodes.any(|it| !can_approve(definition, here, Some(it)))
    }
}

/// Ends the instance as rejected instead of letting work go out behind such an end. True if it did.
pub(crate) fn end_before(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let stops = |it: &Refused<'_>| {
        it.concerns(ctx, branch, element)
            && !it.leads_to(ctx, branch, element)
            && !compensation::is_handler(ctx.state(), branch)
    };
    let first = standing(ctx).into_iter().find(stops);
    // What the refusal has set off beside the flow is done first. The instance ends with its last branch.
    if first.is_some()
        && ctx.element(element).parent.is_none()
        && has_only_side_branches(ctx, branch)
    {
        region::take_in(ctx, branch, element);
        return true;
    }
    end_with(ctx, first)
}

/// True if a moving branch is all that is left of the flow, and events have started others.
fn has_only_side_branches(ctx: &Ctx<'_>, branch: LocalId) -> bool {
    let branches = ctx.state().branches().iter();
    let mut others = branches.filter(|(id, it)| **id != branch && it.at.is_leaf()).peekable();
    ctx.state().branch(branch).at == Place::Moving
        && others.peek().is_some()
        && others.all(|(_, it)| {
            it.beside.is_some() || it.path.first().is_some_and(|it| !ctx.model.is_main(it.element))
        })
}

/// Does the same for work that has not gone out yet, and for a running call that can still send something.
pub(crate) fn end_open_work(ctx: &mut Ctx<'_>, before: &Instance) {
    let has_ended = |it: &Event| matches!(it, Event::Token(TokenEvent::BranchEnded(_)));
    if !ctx.events().iter().any(has_ended) || standing(ctx).is_empty() {
        return;
    }
    let open = ctx.state().activities().values();
    let calls = open
        .filter(|it| matches!(it.state, ActivityState::Call(_)) && calls::sends(ctx, it.element));
    let offered = open_work::untouched(ctx, before).into_iter().map(|it| (it.1, it.2));
    let work: Vec<_> = calls.map(|it| (it.branch, it.element)).chain(offered).collect();
    let _ = work.into_iter().any(|(branch, element)| end_before(ctx, branch, element));
}

/// Those that count for the outcome.
pub(super) fn counting<'a>(ctx: &Ctx<'a>) -> impl Iterator<Item = &'a EndEvent> + use<'a> {
    standing(ctx).into_iter().filter(|it| it.is_decisive).map(|it| it.end)
}

/// True if one stands in a branch beside the flow.
pub(super) fn has_one_beside(ctx: &Ctx<'_>) -> bool {
    standing(ctx).iter().any(|it| !it.is_main)
}

/// True if one stands in the flow of a scope, so that a join there need not go on. Lines behind a sub-process may overrule
/// it, so there nothing but an end may follow the join.
pub(crate) fn ends_join(ctx: &Ctx<'_>, join: ElementIndex, scope: LocalId) -> bool {
    let (definition, source) = (ctx.model.definition(), ctx.element(join));
    let is_plain_end = |it: &FlowIndex| matches!(&ctx.element(definition.flow(*it).target).kind, ElementKind::EndEvent(end) if end.throws.is_empty());
    (source.parent.is_none() || source.outgoing.iter().all(is_plain_end))
        && standing(ctx)
            .iter()
            .any(|it| it.is_main && ctx.state().scope_of(it.spot.branch) == scope)
}

/// The last token has ended. Does the same instead of an approval.
pub(crate) fn end_if_one_stands(ctx: &mut Ctx<'_>) -> bool {
    let first = standing(ctx).into_iter().find(|it| it.is_decisive);
    end_with(ctx, first)
}

fn end_with(ctx: &mut Ctx<'_>, refused: Option<Refused<'_>>) -> bool {
    let Some(Refused { end, .. }) = refused else { return false };
    back::finish_with(ctx, OutcomeClass::Rejected, &end.outcome, Cause::Reject, None, None);
    true
}
