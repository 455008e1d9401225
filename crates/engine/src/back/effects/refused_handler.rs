//! A compensation handler that ends with a refusal has not undone its work.

use bpmn::ElementKind;

use super::warnings::{self, Told, Why};
use super::write_fate;
use crate::ctx::Ctx;
use crate::event::{Fate, OutcomeClass};
use crate::instance::{Doer, Visit};
use crate::is_refusal;
use crate::key::LocalId;

/// The newest handler in the region visit of a compensation has ended. Names the effects that stay, if it was
/// refused.
pub(crate) fn name(ctx: &mut Ctx<'_>, compensation: LocalId, region: LocalId) {
    let (state, effects) = (ctx.state(), ctx.state().effects());
    let Some(of) = effects.undoing().get(&compensation).map(|it| it.of) else { return };
    let handler = state.region(region).branches.last();
    if effects.get(of).is_none() || handler.and_then(|it| last_word(ctx, *it)) != Some(Word::No) {
        return;
    }
    let staying = effects.records().iter().filter(|(visit, it)| {
        (**visit == of || it.within.contains(&of))
            && it.work != Doer::Instance
            && it.undoes.is_none()
    });
    let told = staying.map(|(visit, _)| (*visit, Told::Stays(Why::Refused))).collect();
    warnings::tell(ctx, told);
    write_fate(ctx, of, Fate::Stays);
}

/// Of parallel branches, the greatest counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Word {
    Yes,
    No,
}

/// A refusal stands unless a choice has led from it to somebody who approved, and on to an end event. None if
/// nothing was decided.
fn last_word(ctx: &Ctx<'_>, branch: LocalId) -> Option<Word> {
    let path = &ctx.state().branch(branch).path;
    let is_through = matches!(ctx.element(path.last()?.element).kind, ElementKind::EndEvent(_));
    let (mut found, mut has_chosen) = (None, false);
    for visit in path {
        if let Some(word) = word_of(ctx, visit) {
            found = if has_chosen { Some(word) } else { found.max(Some(word)) };
            has_chosen = false;
        }
        has_chosen |= is_through && visit.decision.is_some();
    }
    found
}

fn word_of(ctx: &Ctx<'_>, visit: &Visit) -> Option<Word> {
    let word = |refuses| if refuses { Word::No } else { Word::Yes };
    if let ElementKind::EndEvent(end) = &ctx.element(visit.element).kind {
        return end.rejected.then_some(Word::No);
    }
    if let Some(done) = &visit.done {
        return Some(word(done.decision.as_deref().is_some_and(is_refusal)));
    }
    if let Some(called) = visit.called.last().and_then(|it| ctx.library.instance(*it)) {
        return Some(word(called.outcome()?.class == OutcomeClass::Rejected));
    }
    ctx.state().region(visit.region?).branches.iter().filter_map(|it| last_word(ctx, *it)).max()
}
