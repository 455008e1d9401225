//! The words that calls hand back.
//!
//! They come as the variable `decision`, which all branches share, and which the next task removes. So lines don't read
//! that variable. They read the word of each call from its instance, on their own way, as they do for tasks.

use bpmn::{ElementIndex, ElementKind, Mapping, Repeat};
use expr::Value;

use super::{decision_after, variables, word_at};
use crate::account::{called, weight, words};
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{DECISION, Instance, Visit};
use crate::is_refusal;
use crate::key::LocalId;

/// A word, with the task that has said it or the call that has handed it back.
pub(super) type Said = (ElementIndex, String);

/// The decision that a branch reads. None if calls change nothing about it.
pub(crate) fn read(ctx: &Ctx<'_>, branch: LocalId) -> Option<Value> {
    let state = ctx.state();
    if !ctx.model.has_calls() || state.decision_of(branch).is_some_and(is_refusal) {
        return None;
    }
    let variable = state.variable(branch, DECISION).map(Value::to_text);
    if variable.as_ref().is_some_and(|it| !is_of_call(ctx, it)) {
        return None;
    }
    let (said, of_tasks) =
        (last_words(ctx, branch, usize::MAX), decision_after(ctx, branch, usize::MAX));
    let word = match &said[..] {
        [] => return None,
        _ if !has_call(ctx, &said) => variable.as_ref().and(of_tasks)?,
        // A call that has handed back no word does not overrule one.
        [(_, word)] if variable.is_none() && words::is_yes(word) => {
            of_tasks.filter(|it| !words::is_yes(it)).unwrap_or(word)
        }
        [(_, word)] => word,
        _ => {
            let weighed = |(node, word): &&Said| {
                let weigh = if is_call(ctx, *node) { weight::of_call } else { weight::of };
                (is_refusal(word), weigh(ctx, *node, word), variable.as_ref() == Some(word))
            };
            &said.iter().max_by_key(weighed)?.1
        }
    };
    let word = words::as_read(ctx.model, word);
    // The variable may be no text.
    let own = state.variable(branch, DECISION).filter(|_| variable.as_deref() == Some(word));
    Some(own.cloned().unwrap_or_else(|| word.into()))
}

/// True if a call has given the variable this value, and its instance can still tell what was said.
fn is_of_call(ctx: &Ctx<'_>, value: &str) -> bool {
    let at = ctx.state().changed_at(DECISION);
    let mut visits = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    visits.any(|visit| {
        let is_then = visit.gave <= at && (visit.left == 0 || at < visit.left);
        is_then
            && match hands_back(ctx, visit) {
                Some(Handing::Copy) => {
                    visit.called.iter().all(|it| called::inside(ctx, *it, |_| ()).is_some())
                }
                _ => word_of_call(ctx, visit).is_some_and(|it| it == value),
            }
    })
}

/// The last words on each way to a branch, after this number of its visits.
pub(super) fn last_words(ctx: &Ctx<'_>, mut branch: LocalId, mut visits: usize) -> Vec<Said> {
    let state = ctx.state();
    loop {
        let own = state.branch(branch);
        let said = last_within(ctx, &own.path[..visits.min(own.path.len())]);
        match state.region(own.region).parent.filter(|_| said.is_empty()) {
            Some(parent) => (branch, visits) = (parent, state.passed_before(own.region)),
            None => return said,
        }
    }
}

/// Those on a path. A fork or a sub-process speaks with the words inside it, if there are any. Forks can lie inside
/// each other without limit, so this keeps its own stack.
fn last_within(ctx: &Ctx<'_>, path: &[Visit]) -> Vec<Said> {
    // With the number of words that were found before the inside of its last visit was read.
    let (mut said, mut todo) = (Vec::new(), vec![(path, None)]);
    while let Some((path, found_before)) = todo.pop() {
        let Some((visit, earlier)) = path.split_last() else { continue };
        match found_before {
            None => {
                todo.push((path, Some(said.len())));
                todo.extend(paths_inside(ctx, visit).map(|it| (it, None)));
            }
            Some(found) if found < said.len() => {}
            Some(_) => match own_word(ctx, visit) {
                Some(word) => said.push((visit.element, word)),
                None => todo.push((earlier, None)),
            },
        }
    }
    said
}

/// Without rules and a word, a task leaves the variable as it is.
fn own_word(ctx: &Ctx<'_>, visit: &Visit) -> Option<String> {
    let has_rules = ctx.model.has_approval_rules(visit.element);
    let own = visit.done.as_ref().filter(|it| has_rules || it.decision.is_some());
    own.map(|_| word_at(visit).to_owned()).or_else(|| word_of_call(ctx, visit))
}

/// Those of the branches of a fork or a sub-process, of all runs, or of the last round of a loop. The last comes first.
fn paths_inside<'s>(ctx: &'s Ctx<'_>, visit: &Visit) -> impl Iterator<Item = &'s [Visit]> {
    let state = ctx.state();
    let branches = visit.region.into_iter().flat_map(|it| state.region(it).branches.iter().rev());
    let is_loop = matches!(ctx.element(visit.element).extras().repeat, Some(Repeat::Loop { .. }));
    branches.take(if is_loop { 1 } else { usize::MAX }).map(|it| &state.branch(*it).path[..])
}

/// How a call that is over sets `decision`.
enum Handing<'m> {
    /// To that of its instance, by name or with all variables.
    Copy,
    Formula(&'m Mapping),
}

fn hands_back<'m>(ctx: &Ctx<'m>, visit: &Visit) -> Option<Handing<'m>> {
    let source = ctx.element(visit.element);
    let ElementKind::CallActivity(call) = &source.kind else { return None };
    visit.called.last()?;
    let mut outputs = call.outputs.iter().chain(&call.own.outputs).chain(&source.extras().outputs);
    match outputs.rfind(|it| it.target == [DECISION]) {
        Some(it) if !ctx.model.copies(it, DECISION) => Some(Handing::Formula(it)),
        Some(_) => Some(Handing::Copy),
        None => called::takes_all(source, call).then_some(Handing::Copy),
    }
}

pub(super) fn is_handed_back(ctx: &Ctx<'_>, call: &Visit) -> bool {
    hands_back(ctx, call).is_some()
}

/// None for a copy if nobody has decided in the called instance, and it has not set the variable.
pub(in crate::account) fn word_of_call(ctx: &Ctx<'_>, visit: &Visit) -> Option<String> {
    let handing = hands_back(ctx, visit)?;
    let (said, mut all) = called::inside(ctx, *visit.called.last()?, |there| {
        let said = there.state().decision_of(Instance::ROOT_BRANCH).map(str::to_owned);
        // To read both the words and the variables would double the work with each call below.
        let is_silent = matches!(handing, Handing::Copy)
            && said.is_none()
            && !there.state().has_changed_since_start(DECISION)
            && !has_call(there, &last_words(there, Instance::ROOT_BRANCH, usize::MAX));
        (!is_silent).then(|| (said, variables(there)))
    })??;
    if let Handing::Formula(mapping) = handing {
        all = evaluate::mappings_over(ctx, &all, std::slice::from_ref(mapping)).ok()?;
    }
    all.get(DECISION).filter(|it| **it != Value::Null).map(Value::to_text).or(said)
}

fn is_call(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    matches!(ctx.element(node).kind, ElementKind::CallActivity(_))
}

pub(super) fn has_call(ctx: &Ctx<'_>, said: &[Said]) -> bool {
    said.iter().any(|it| is_call(ctx, it.0))
}
