//! A worker, a message or a script may set a variable `decision`, which expressions then read. If it stands in the
//! place of a word such as `escalate` that nothing has read yet, nobody knows which is meant.

use bpmn::Expression;
use expr::Value;

use super::call_words::{Said, last_words};
use super::inputs::before;
use super::{last_results, other_lines, outweighs, unread, word_at};
use crate::account::recount::{Retry, history::History};
use crate::account::{Entry, Point, called, calls, choices, derived, weight, words};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{DECISION, Visit};
use crate::is_refusal;
use crate::model::{Role, readers};

/// The debt of the lines, the script, the mapping or the end of a called instance that has read such a variable.
pub(super) fn overruled(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let is_end = super::ends_call(ctx, spot);
    if state.changed_at(DECISION) == 0 || !(is_end || reads(ctx, visit, None)) {
        return None;
    }
    let lines = visit.decision.as_ref().filter(|it| it.inputs.contains_key(DECISION));
    let mut mappings = calls::inputs(ctx, visit.element).map(std::slice::from_ref);
    let is_on_entry = lines.is_none()
        && mappings.any(|it| ctx.model.read_by_mappings(it).any(|it| &**it == DECISION));
    let [at, until] = match is_on_entry {
        true => [derived::began_at(state, spot); 2],
        false => [visit.gave, visit.gave.max(visit.left)],
    };
    let read = match lines {
        Some(choice) => choice.inputs[DECISION].clone(),
        None => History::of(state).value_at(&DECISION.into(), at),
    };
    // A later decision removes the variable, and the account does not keep its value.
    let is_gone = read == Value::Null
        && lines.is_none()
        && (state.variable(spot.branch, DECISION).is_none() || state.changed_at(DECISION) > until);
    let (read, earlier) = (read.to_text(), before(ctx, spot));
    let said = said_by_people(ctx, spot, &earlier);
    if said.iter().any(|it| words::as_read(ctx.model, &it.1) == read) {
        return None;
    }
    let is_hidden = |(node, word): &&Said| {
        let is_named = readers::words_behind(ctx.model, *node).contains(word.as_str());
        let names = |it: &Visit| reads(ctx, it, is_named.then_some(word.as_str()));
        let is_direct = (is_end || names(visit)) && lines.is_some() == visit.decision.is_some();
        let tells = |it: &Visit| names(it) || (!is_direct && is_copied_for(ctx, it, word));
        let own = earlier.iter().filter(|it| it.element == *node && is_by_rules(ctx, it, word));
        let Some(own) = own.max_by_key(|it| it.left) else { return false };
        let weigh = if own.called.is_empty() { weight::of } else { weight::of_call };
        let is_missed = (is_direct || is_copied_for(ctx, visit, word))
            && outweighs(ctx, weigh, *node, [word, &read]);
        !is_refusal(word)
            && !words::is_yes(word)
            && (is_missed || is_handed_in_for(ctx, visit, word))
            && state.account().was_changed(DECISION, own.left, until)
            && (!is_gone || has_other_copy(ctx, spot, word))
            && !earlier.iter().any(|it| (own.left..at).contains(&it.gave) && tells(it))
    };
    let (node, word) = said.iter().find(is_hidden).filter(|_| !ctx.model.builds_on(DECISION))?;
    let mut retry = Retry::Impossible;
    if let Some(choice) = lines {
        let mut inputs = choice.inputs.clone();
        inputs.insert(DECISION.into(), words::as_read(ctx.model, word).into());
        choices::would_take(ctx, spot.branch, visit, Some(&inputs)).first()?;
        retry = other_lines(ctx, spot, &inputs);
    }
    let [own, node] = [visit.element, *node].map(|it| &ctx.element(it).id);
    let told =
        format!("{node} has said `{word}`, but {own} has read a variable `decision` instead");
    // What is read on entry is owed before the work of the element itself.
    let index = spot.index.saturating_sub(usize::from(is_on_entry));
    unread(ctx, Spot { index, ..spot }, vec![word.clone()], told, Some(retry))
}

/// The variables that a visit makes of `decision`, each with its formula.
fn copies<'a>(ctx: &Ctx<'a>, visit: &Visit) -> impl Iterator<Item = (&'a str, &'a Expression)> {
    let places = [Point::In(visit.element), Point::Out(visit.element)];
    places.into_iter().flat_map(|it| ctx.model.readers_at(it)).filter_map(|it| match &it.role {
        Role::Computes(Some(name)) if it.reads_word(None) => Some((&**name, &it.expression)),
        _ => None,
    })
}

/// True if the file compares one of them with a word.
fn is_copied_for(ctx: &Ctx<'_>, visit: &Visit, word: &str) -> bool {
    copies(ctx, visit).any(|it| ctx.model.asks_for(it.0, word))
}

/// The same for a called process, and what its mappings give it.
fn is_handed_in_for(ctx: &Ctx<'_>, visit: &Visit, word: &str) -> bool {
    let handed = calls::handed(ctx.model, visit.element, DECISION);
    let called = || ctx.library.model(&calls::process_of(ctx, visit.element)?);
    handed.iter().any(|name| name != DECISION && called().is_some_and(|it| it.asks_for(name, word)))
}

/// True if the next lines that have read such a variable have found another value than a word would have given it.
fn has_other_copy(ctx: &Ctx<'_>, spot: Spot, word: &str) -> bool {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let said = Variables::from([(DECISION.into(), word.into())]);
    let inside = state.visits_in(Vec::from_iter(visit.region)).into_iter().map(|it| it.1);
    let behind = Vec::from_iter(inside.chain(&state.branch(spot.branch).path[spot.index..]));
    copies(ctx, visit).any(|(name, formula)| {
        let read = behind.iter().find_map(|it| it.decision.as_ref()?.inputs.get(name));
        let meant = evaluate::value_with(ctx, spot.branch, formula, &said).ok();
        read.zip(meant).is_some_and(|(read, meant)| *read != meant)
    })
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
