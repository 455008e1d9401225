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

/// Words are looked for in so many forks and sub-processes inside each other.
const DEPTH_MAX: usize = 32;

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
        let said = last_within(ctx, &own.path[..visits.min(own.path.len())], DEPTH_MAX);
        match state.region(own.region).parent.filter(|_| said.is_empty()) {
            Some(parent) => (branch, visits) = (parent, state.passed_before(own.region)),
            None => return said,
        }
    }
}

fn last_within(ctx: &Ctx<'_>, path: &[Visit], depth: usize) -> Vec<Said> {
    let at = |visit: &Visit| {
        let inside = words_inside(ctx, visit, depth);
        if !inside.is_empty() {
            return inside;
        }
        // Without rules and a word, a task leaves the variable as it is.
        let has_rules = ctx.model.has_approval_rules(visit.element);
        let own = visit.done.as_ref().filter(|it| has_rules || it.decision.is_some());
        let own = own.map(|_| word_at(visit).to_owned());
        Vec::from_iter(own.or_else(|| word_of_call(ctx, visit)).map(|it| (visit.element, it)))
    };
    path.iter().rev().map(at).find(|it| !it.is_empty()).unwrap_or_default()
}

/// Those in the branches of a fork or a sub-process, in all runs, or in the last round of a loop.
fn words_inside(ctx: &Ctx<'_>, visit: &Visit, depth: usize) -> Vec<Said> {
    let Some(region) = visit.region.filter(|_| depth > 0) else { return Vec::new() };
    let branches = ctx.state().region(region).branches.iter().rev();
    let is_loop = matches!(ctx.element(visit.element).extras().repeat, Some(Repeat::Loop { .. }));
    let last = branches.take(if is_loop { 1 } else { usize::MAX }).rev();
    last.flat_map(|it| last_within(ctx, &ctx.state().branch(*it).path, depth - 1)).collect()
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
