//! Several results that come together behind a join or behind runs.
//!
//! The instance ranks them by their words alone. The file says more: which word holds the request back, and which
//! variable stands for a decision.

mod answers;
pub(super) mod appeals;
pub(crate) mod call_words;
mod called_deputies;
mod counts;
mod grounds;
mod hidden_words;
pub(super) mod inputs;
pub(super) mod late_words;
mod outcomes;
mod said;
pub(crate) mod verdicts;

use bpmn::ElementIndex;
use expr::Value;

use self::call_words::{Said, has_call, last_words};
use self::inputs::Inputs;
use super::recount::{self, Retry};
use super::versions::can_be_judged;
use super::weight::Weight;
use super::{Entry, Point, calls, waivers, way, weight, words};
use crate::approval::{verdict, vote};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::repetition;
use crate::event::DebtKind;
use crate::flow::route;
use crate::instance::{DECISION, Instance, Visit};
use crate::key::LocalId;
use crate::{APPROVE, is_refusal};

/// The decision that a branch goes on with after this number of its visits.
pub(crate) fn decision_after<'s>(
    ctx: &'s Ctx<'_>,
    branch: LocalId,
    visits: usize,
) -> Option<&'s str> {
    let word = ctx.state().decision_after(branch, visits)?;
    Some(or_heavier(ctx, word, || last_results(ctx, branch, visits)))
}

/// The variables of the process, with that decision.
pub(crate) fn variables(ctx: &Ctx<'_>) -> Variables {
    let (state, root) = (ctx.state(), Instance::ROOT_BRANCH);
    let mut variables = state.variables();
    let word =
        decision_after(ctx, root, usize::MAX).filter(|it| Some(*it) != state.decision_of(root));
    let word = word.filter(|_| state.variable_decision(root).is_none());
    let word = call_words::read(ctx, root).or(word.map(Value::from));
    variables.extend(word.map(|it| (DECISION.into(), it)));
    variables
}

/// The decision of a node, from the word that the instance has for it. A run of a task with a verdict has its own.
pub(crate) fn of_node<'s>(
    ctx: &'s Ctx<'_>,
    from: Option<LocalId>,
    node: ElementIndex,
    word: &'s str,
) -> &'s str {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let is_bound = || verdict::variable(ctx.element(node), APPROVE).is_some();
    let run = from.filter(|it| repetition::is_run(state, *it, node) && is_bound());
    if let Some(own) =
        run.and_then(|it| state.branch(it).path.last().filter(|it| it.done.is_some()))
    {
        return word_at(own);
    }
    let runs = || {
        let visits = way::current(definition, state, None).into_iter().map(|it| it.visit(state));
        visits
            .filter(|it| it.element == node && ctx.element(node).extras().repeat.is_some())
            .collect()
    };
    or_heavier(ctx, word, runs)
}

/// A heavier word wins, but only a refusal wins over a refusal.
fn or_heavier<'s>(
    ctx: &Ctx<'_>,
    word: &'s str,
    beside: impl FnOnce() -> Vec<&'s Visit>,
) -> &'s str {
    if words::is_yes(word) {
        return word;
    }
    let mut all = beside();
    all.retain(|it| is_refusal(word_at(it)) == is_refusal(word));
    if all.iter().all(|it| word_at(it) == word) {
        return word;
    }
    all.into_iter().max_by_key(|it| (weight_at(ctx, it), word_at(it) == word)).map_or(word, word_at)
}

/// After how many visits of its branch the decision is read at a visit: by its lines, or by those of a caller if the
/// instance ends there. None if nobody reads it.
fn visits_read(ctx: &Ctx<'_>, spot: Spot) -> Option<usize> {
    let visit = spot.visit(ctx.state());
    let has_lines =
        || visit.decision.is_some() && !ctx.model.readers_at(Point::Out(visit.element)).is_empty();
    if ends_call(ctx, spot) { Some(spot.index + 1) } else { has_lines().then_some(spot.index) }
}

/// True for the last visit of a called instance.
fn ends_call(ctx: &Ctx<'_>, spot: Spot) -> bool {
    let state = ctx.state();
    state.parent().is_some()
        && spot.branch == Instance::ROOT_BRANCH
        && spot.index + 1 == state.branch(spot.branch).path.len()
        && !state.is_alive(Instance::ROOT_REGION)
}

/// The word that counts at a visit, and all that it was chosen from. None if there is no doubt.
fn joined_words(ctx: &Ctx<'_>, spot: Spot, visits: usize) -> Option<(String, Vec<Said>)> {
    let state = ctx.state();
    let said =
        if ctx.model.has_calls() { last_words(ctx, spot.branch, visits) } else { Vec::new() };
    if has_call(ctx, &said) {
        let read = match &spot.visit(state).decision {
            Some(choice) if visits == spot.index => choice.inputs.get(DECISION).cloned(),
            _ => evaluate::read(ctx, spot.branch, DECISION),
        };
        return Some((read?.to_text(), said));
    }
    state.decision_after(spot.branch, visits).filter(|it| !words::is_yes(it))?;
    let results = last_results(ctx, spot.branch, visits).into_iter();
    let said = results.map(|it| (it.element, word_at(it).to_owned())).collect();
    Some((decision_after(ctx, spot.branch, visits)?.to_owned(), said))
}

/// The debt of a visit whose result or lines follow one word, if that leads past somebody whom another word asks for.
/// Nobody knows which of the two is meant.
fn disputed(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let visit = spot.visit(ctx.state());
    let joined;
    let (word, all) = match visit.done.as_deref() {
        Some(done) => {
            let (task, rules) = (done.vote.as_deref()?, rules_of(ctx, visit.element));
            let is_late = done.automatic.is_some()
                && !vote::words(rules, task, false).any(|it| it == word_at(visit));
            let said = vote::words(rules, task, false).filter(|_| !is_late);
            (word_at(visit), Vec::from_iter(said.map(|it| (visit.element, it))))
        }
        None => {
            let visits = visits_read(ctx, spot)?;
            joined = joined_words(ctx, spot, visits)?;
            (joined.0.as_str(), Vec::from_iter(joined.1.iter().map(|it| (it.0, it.1.as_str()))))
        }
    };
    let own = *all.iter().find(|it| it.1 == word && !is_refusal(word))?;
    let is_apart = |it: &&(ElementIndex, &str)| {
        it.1 != word
            && !(words::is_yes(word) && words::is_yes(it.1))
            && weight::passes_over(ctx, [own, **it])
    };
    let other = all.iter().find(is_apart)?;
    let names = vec![word.to_owned(), other.1.to_owned()];
    let (said, node) = (names.join("` and `"), &ctx.element(visit.element).id);
    let told = format!("people have said `{said}`, and these lead different ways at {node}");
    unread(ctx, spot, names, told, visit.done.is_none().then_some(Retry::Impossible))
}

/// True if a word has a way of its own behind a node, and the word that was taken in its place does not make up for that.
fn outweighs(
    ctx: &Ctx<'_>,
    weigh: fn(&Ctx<'_>, ElementIndex, &str) -> Weight,
    node: ElementIndex,
    [word, taken]: [&str; 2],
) -> bool {
    let meant = weigh(ctx, node, word);
    meant > Weight::Plain
        && (meant > weigh(ctx, node, taken)
            || weight::passes_over(ctx, [(node, taken), (node, word)]))
}

/// The debt of a visit that has not followed what was said, unless it is waived.
fn unread(
    ctx: &Ctx<'_>,
    spot: Spot,
    names: Vec<String>,
    told: String,
    retry: Option<Retry>,
) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let reason = Some(told);
    (can_be_judged(ctx, spot) && !waivers::covers(ctx, DebtKind::Word, visit.gave)).then(|| Entry {
        names,
        retry,
        reason,
        ..Entry::new(DebtKind::Word, state, spot, visit.gave)
    })
}

/// How a gateway takes the lines for these values, unless work has gone out since it chose.
fn other_lines(ctx: &Ctx<'_>, spot: Spot, inputs: &Variables) -> Retry {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let has_gone_out = |it: &&Visit| it.left > 0 && calls::sends(ctx, it.element);
    let can_go_back = recount::can_choose_again(ctx, spot)
        && !way::since(ctx.model.definition(), state, visit).iter().any(has_gone_out);
    let choice = route::choose(ctx, spot.branch, visit.element, inputs).ok().flatten();
    choice.filter(|_| can_go_back).map_or(Retry::Impossible, Retry::Lines)
}

/// The debt of a visit for the words, verdicts and outcomes that have come to it.
pub(super) fn owed(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let all = [
        disputed,
        hidden_words::overruled,
        late_words::missed,
        outcomes::passed_over,
        outcomes::outlived,
        owed_by_lines,
        answers::skipped,
        grounds::spared,
        appeals::unheard,
        appeals::turned_away,
        answers::wants_more,
    ];
    all.into_iter().find_map(|it| it(ctx, spot))
}

fn owed_by_lines(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let inputs = Inputs::of_lines(ctx, spot, spot.visit(ctx.state()).decision.as_ref()?);
    let all = [answers::misread, answers::kept_back, answers::forgotten, grounds::lacking];
    all.into_iter().find_map(|it| it(ctx, spot, &inputs)).or_else(|| counts::padded(ctx, spot))
}

/// Those on the way to a branch, if nobody has decided yet. Lines may still have left out an approver.
pub(super) fn owed_without_decisions(ctx: &Ctx<'_>, to: Option<LocalId>) -> Vec<Entry> {
    let has_payment = || ctx.model.definition().elements.iter().any(way::pays);
    if ctx.model.guarded().is_empty() && !ctx.model.has_calls() && !has_payment() {
        return Vec::new();
    }
    let way = way::current(ctx.model.definition(), ctx.state(), to);
    way.into_iter().filter_map(|it| owed(ctx, it)).collect()
}

/// The visits whose results make the decision of a branch.
fn last_results<'s>(ctx: &'s Ctx<'_>, branch: LocalId, visits: usize) -> Vec<&'s Visit> {
    let results = ctx.state().results_before(branch, visits);
    let standing = ctx.state().visits_that_stand().into_iter().map(|it| it.1);
    standing.filter(|it| it.done.iter().any(|it| results.contains(&it.revision))).collect()
}

fn word_at(visit: &Visit) -> &str {
    visit.done.as_ref().and_then(|it| it.decision.as_deref()).unwrap_or(APPROVE)
}

fn weight_at(ctx: &Ctx<'_>, visit: &Visit) -> Weight {
    weight::of(ctx, visit.element, word_at(visit))
}
