//! A complex join does not wait for all branches, but their people can still decide. As their refusal counts, so does a
//! word such as `escalate` that would have held the request up behind the join.

use bpmn::ElementKind;
use expr::Value;

use super::call_words::{Said, last_words};
use super::{decision_after, outweighs, unread};
use crate::account::recount::Retry;
use crate::account::weight::{self, Weight};
use crate::account::{Entry, Point, way};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::{Place, Visit};
use crate::key::LocalId;
use crate::{APPROVE, is_refusal};

/// True if any join has such a debt.
pub(in crate::account) fn is_any_missed(ctx: &Ctx<'_>) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    definition.elements.iter().any(|it| matches!(it.kind, ElementKind::ComplexGateway { .. }))
        && way::current(definition, state, None).into_iter().any(|it| missed(ctx, it).is_some())
}

/// The debt of a join that has gone on without such a word, in its last round.
pub(super) fn missed(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, join) = (ctx.state(), spot.visit(ctx.state()).element);
    if !matches!(ctx.element(join).kind, ElementKind::ComplexGateway { .. }) {
        return None;
    }
    let path = &state.branch(spot.branch).path;
    let fork =
        path[..spot.index].last()?.region.filter(|it| state.region(*it).passed.contains(&join))?;
    if path[spot.index + 1..].iter().any(|it| it.element == join) {
        return None;
    }
    let has_come_late = |branch: &LocalId| {
        let own = state.branch(*branch);
        let next = own
            .path
            .last()
            .filter(|it| it.left > 0)
            .map(|it| Point::Out(it.element).next(ctx.model.definition()));
        own.at == Place::Ended && next.is_some_and(|it| it.contains(&Point::In(join)))
    };
    let inside = state.visits_in(vec![fork]);
    let taken = decision_after(ctx, spot.branch, spot.index).unwrap_or(APPROVE);
    // An administrator may have sent the request to the people for whom a word asks.
    let is_heard = |word: &str| {
        let asked = weight::asks_instead(ctx, join, word);
        let has_come = |node: &_| path[spot.index..].iter().any(|it| it.element == *node);
        !asked.is_empty() && asked.iter().all(has_come)
    };
    let is_missed = |(node, word): &Said| {
        !is_refusal(word)
            && inside.iter().any(|it| it.1.element == *node)
            && weight::of_call(ctx, join, word) >= Weight::Asks
            && outweighs(ctx, weight::of_call, join, [word, taken])
            && !is_heard(word)
            && !path[spot.index..].iter().any(|it| has_read(it, &ctx.element(*node).id, word))
    };
    let late = state.branches_in(vec![fork]).into_iter().filter(has_come_late);
    let (node, word) = late.flat_map(|it| last_words(ctx, it, usize::MAX)).find(is_missed)?;
    let [own, node] = [join, node].map(|it| &ctx.element(it).id);
    let told = format!("{node} has said `{word}`, but {own} had gone on without it");
    unread(ctx, spot, vec![word], told, Some(Retry::Impossible))
}

/// True if the lines of a visit have found the word of a node after all: in a variable, or in `decisions`.
fn has_read(visit: &Visit, node: &str, word: &str) -> bool {
    visit.decision.iter().flat_map(|it| it.inputs.values()).any(|read| match read {
        Value::Context(all) => all.get(node) == Some(&word.into()),
        read => *read == word.into(),
    })
}
