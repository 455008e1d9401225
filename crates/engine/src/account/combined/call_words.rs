//! The words that calls hand back.
//!
//! They come as the variable `decision`, which hides the words of tasks. So whoever ended last would win, even a call
//! in which nobody has decided. Behind each call, and wherever ways meet, the variable gets the word that counts.

use bpmn::{ElementIndex, ElementKind, Mapping, Repeat};
use expr::Value;

use super::{variables, word_at};
use crate::account::{called, weight, words};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::{DECISION, Instance, Visit};
use crate::is_refusal;
use crate::key::LocalId;

/// Words are looked for in so many forks and sub-processes inside each other.
const DEPTH_MAX: usize = 32;

/// A word, with the task that has said it or the call that has handed it back.
pub(super) type Said = (ElementIndex, String);

/// A branch goes on from its last visit.
pub(crate) fn settle(ctx: &mut Ctx<'_>, branch: LocalId) {
    if let Some(word) = ctx.model.has_calls().then(|| due_word(ctx, branch)).flatten() {
        ctx.set_variables(branch, &Variables::from([(DECISION.into(), word)]));
    }
}

/// None if lines read the right word already.
fn due_word(ctx: &Ctx<'_>, branch: LocalId) -> Option<Value> {
    let (state, path) = (ctx.state(), &ctx.state().branch(branch).path);
    let last = path.last()?;
    let inside = state.visits_in(last.region.into_iter().collect());
    let mut visits = inside.iter().map(|it| it.1).chain([last]);
    visits.find(|it| hands_back(ctx, it).is_some())?;
    if matches!(hands_back(ctx, last), Some(Handing::Formula(_))) {
        return None;
    }
    let said = last_words(ctx, path);
    let is_set_by_step = |(_, it): &(LocalId, &Visit)| {
        it.called.is_empty()
            && it.region.is_none()
            && (it.gave..it.left).contains(&state.changed_at(DECISION))
    };
    let is_right = match state.variable(branch, DECISION) {
        None => !has_call(ctx, &said),
        Some(_) => said.len() < 2 && state.visits_that_stand().iter().any(is_set_by_step),
    };
    if is_right || state.decision_of(branch).is_some_and(is_refusal) {
        return None;
    }
    let now = evaluate::read(ctx, branch, DECISION).filter(|it| *it != Value::Null);
    let now = now.map(|it| it.to_text());
    let is_now = |word: &str| now.as_deref() == Some(words::as_read(ctx.model, word));
    let (node, word) = said.iter().max_by_key(|(node, word)| {
        let weigh = if is_call(ctx, *node) { weight::of_call } else { weight::of };
        (is_refusal(word), weigh(ctx, *node, word), is_now(word))
    })?;
    // A file of another engine may have a variable of this name, and tasks that say nothing about it.
    let is_plain =
        matches!(&ctx.element(*node).kind, ElementKind::UserTask(it) if it.approval.is_none());
    let gives_way =
        |now: &str| words::is_yes(now) || (!is_plain && said.iter().any(|it| it.1 == now));
    let counts = !words::is_yes(word)
        || (ctx.model.used_names().contains(DECISION) && now.as_deref().is_none_or(gives_way));
    (counts && !is_now(word)).then(|| words::as_read(ctx.model, word).into())
}

/// The last words on each way through these visits.
pub(super) fn last_words(ctx: &Ctx<'_>, path: &[Visit]) -> Vec<Said> {
    last_within(ctx, path, DEPTH_MAX)
}

fn last_within(ctx: &Ctx<'_>, path: &[Visit], depth: usize) -> Vec<Said> {
    let at = |visit: &Visit| {
        let inside = words_inside(ctx, visit, depth);
        if !inside.is_empty() {
            return inside;
        }
        let own = visit.done.as_ref().map(|_| word_at(visit).to_owned());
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

/// None for a copy if nobody has decided in the called instance, and it has not set the variable.
fn word_of_call(ctx: &Ctx<'_>, visit: &Visit) -> Option<String> {
    let handing = hands_back(ctx, visit)?;
    let (said, is_set, mut all) = called::inside(ctx, *visit.called.last()?, |there| {
        let said = there.state().decision_of(Instance::ROOT_BRANCH).map(str::to_owned);
        (said, there.state().has_changed_since_start(DECISION), variables(there))
    })?;
    match handing {
        Handing::Formula(mapping) => {
            all = evaluate::mappings_over(ctx, &all, std::slice::from_ref(mapping)).ok()?;
        }
        Handing::Copy if said.is_none() && !is_set => return None,
        Handing::Copy => {}
    }
    all.get(DECISION).filter(|it| **it != Value::Null).map(Value::to_text).or(said)
}

fn is_call(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    matches!(ctx.element(node).kind, ElementKind::CallActivity(_))
}

pub(super) fn has_call(ctx: &Ctx<'_>, said: &[Said]) -> bool {
    said.iter().any(|it| is_call(ctx, it.0))
}
