//! A worker, a message or a script may set a variable `decision`, which expressions then read. If it stands in the
//! place of a word such as `escalate` that nothing has read yet, nobody knows which is meant.

use expr::Value;

use super::call_words::{Said, last_words};
use super::inputs::before;
use super::{last_results, other_lines, unread, word_at};
use crate::account::recount::{Retry, history::History};
use crate::account::weight::{self, Weight};
use crate::account::{Entry, Point, called, choices, words};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::instance::{DECISION, Visit};
use crate::is_refusal;
use crate::model::readers;

/// The debt of the lines, the script or the end of a called instance that has read such a variable.
pub(super) fn overruled(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_end = super::ends_call(ctx, spot);
    if state.changed_at(DECISION) == 0 || !(is_end || reads(ctx, visit, None)) {
        return None;
    }
    let read = match &visit.decision {
        Some(choice) => choice.inputs.get(DECISION)?.clone(),
        None => History::of(state).value_at(&DECISION.into(), visit.gave),
    };
    if read == Value::Null && visit.decision.is_none() {
        state.variable(spot.branch, DECISION)?;
    }
    let (read, earlier) = (read.to_text(), before(ctx, spot));
    let said = said_by_people(ctx, spot, &earlier);
    if said.iter().any(|it| words::as_read(ctx.model, &it.1) == read) {
        return None;
    }
    let is_hidden = |(node, word): &&Said| {
        let is_named = readers::words_behind(ctx.model, *node).contains(word.as_str());
        let tells = |it: &Visit| reads(ctx, it, is_named.then_some(word.as_str()));
        let own = earlier.iter().filter(|it| it.element == *node && is_by_rules(ctx, it, word));
        let Some(own) = own.max_by_key(|it| it.left) else { return false };
        let weigh = if own.called.is_empty() { weight::of } else { weight::of_call };
        let [meant, taken] = [word, &read].map(|it| weigh(ctx, *node, it));
        meant > Weight::Plain
            && !is_refusal(word)
            && state.account().was_changed(DECISION, own.left, visit.gave.max(visit.left))
            && (meant > taken || weight::passes_over(ctx, [(*node, &read), (*node, word)]))
            && (is_end || tells(visit))
            && !earlier.iter().any(|it| (own.left..visit.gave).contains(&it.gave) && tells(it))
    };
    let (node, word) = said.iter().find(is_hidden).filter(|_| !ctx.model.builds_on(DECISION))?;
    let mut retry = Retry::Impossible;
    if let Some(choice) = &visit.decision {
        let mut inputs = choice.inputs.clone();
        inputs.insert(DECISION.into(), words::as_read(ctx.model, word).into());
        choices::would_take(ctx, spot.branch, visit, Some(&inputs)).first()?;
        retry = other_lines(ctx, spot, &inputs);
    }
    let [own, node] = [visit.element, *node].map(|it| &ctx.element(it).id);
    let told =
        format!("{node} has said `{word}`, but {own} has read a variable `decision` instead");
    unread(ctx, spot, vec![word.clone()], told, Some(retry))
}

/// The last words on the way to a visit. A call in which nobody has decided takes no task's word away.
fn said_by_people(ctx: &Ctx<'_>, spot: Spot, earlier: &[&Visit]) -> Vec<Said> {
    let has_decided =
        |there: &Ctx<'_>| there.state().account().has_decision() || there.model.has_calls();
    let is_of_people = |it: &&&Visit| {
        it.done.is_some()
            || it.called.iter().any(|it| called::inside(ctx, *it, has_decided) == Some(true))
    };
    let mut said = last_words(ctx, spot.branch, spot.index);
    said.retain(|(node, _)| earlier.iter().filter(is_of_people).any(|it| it.element == *node));
    if said.is_empty() {
        let tasks = last_results(ctx, spot.branch, spot.index).into_iter();
        said.extend(tasks.map(|it| (it.element, word_at(it).to_owned())));
    }
    said
}

/// True if people have said a word at a task with rules: at this visit, or in the instance that it has called.
fn is_by_rules(ctx: &Ctx<'_>, visit: &Visit, word: &str) -> bool {
    let in_call = |there: &Ctx<'_>| {
        there.state().visits_that_stand().iter().any(|it| is_by_rules(there, it.1, word))
    };
    (ctx.model.has_approval_rules(visit.element) && word_at(visit) == word)
        || visit.called.iter().any(|it| called::inside(ctx, *it, in_call) == Some(true))
}

/// True if an expression at a visit reads `decision`, and names the word if there is one.
fn reads(ctx: &Ctx<'_>, visit: &Visit, word: Option<&str>) -> bool {
    let places = [Point::In(visit.element), Point::Out(visit.element)];
    places.into_iter().flat_map(|it| ctx.model.readers_at(it)).any(|it| it.reads_word(word))
}
