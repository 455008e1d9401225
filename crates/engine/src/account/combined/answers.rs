//! Lines and loops that have gone on with an answer that may not be meant: another word for yes than they ask for,
//! none at all, or a wish for one more round. Nobody knows the way for that, so the request stops.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FlowIndex, Repeat};
use expr::Value;

use super::call_words::{self, last_words};
use super::inputs::{Answer, Inputs, Skip, before, mapped_values};
use super::{other_lines, unread, verdicts};
use crate::account::recount::Retry;
use crate::account::{
    Entry, Point, called, calls, can_reach, choices, has_effect, interrupted, rests, trail, way,
    weight, words,
};
use crate::back::{Spot, rules_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::element;
use crate::event::Automatic;
use crate::flow::route;
use crate::instance::{DECISION, Decision, Visit};
use crate::key::LocalId;
use crate::model::Role;
use crate::{APPROVE, REJECT, is_refusal};

/// What an answer may have meant.
struct Meaning {
    answer: Answer,
    value: Value,
    /// Its value after a refusal.
    refusal: Value,
}

impl Meaning {
    fn is_missing(&self) -> bool {
        self.answer.value == Value::Null
    }

    /// False if earlier lines that have found it missing would have led a refusal another way.
    fn lets_refusal_come_to(&self, ctx: &Ctx<'_>, spot: Spot) -> bool {
        let path = &ctx.state().branch(spot.branch).path[..spot.index];
        let since_task = path.iter().rev().take_while(|it| !has_people(ctx, it));
        since_task.filter_map(|it| Some((it, it.decision.as_ref()?))).all(|(visit, choice)| {
            let mut values = choice.inputs.clone();
            let read = values.insert(self.answer.name.clone(), self.refusal.clone());
            self.answer.node.is_some()
                || choices::read_at(ctx, visit.element).all(|it| *it != self.answer.name)
                || read.is_some_and(|it| it != Value::Null)
                || choices::would_take(ctx, spot.branch, visit, Some(&values)).is_empty()
        })
    }

    /// The debt of a visit that has left out a guard for it.
    fn debt(&self, ctx: &Ctx<'_>, spot: Spot, what: &str, retry: Option<Retry>) -> Option<Entry> {
        let Answer { name, node, value, .. } = &self.answer;
        let (named, why) = match value {
            Value::String(word) => (
                word,
                format!(
                    "they ask for another word for yes than `{word}` (if the two differ, list both in `words`)"
                ),
            ),
            _ => (name, format!("{} has no answer", node.as_ref().unwrap_or(name))),
        };
        unread(ctx, spot, vec![named.to_string()], format!("{what} only because {why}"), retry)
    }
}

/// The debt of such lines, once the flow has come to work or an end that lies behind the guard.
pub(super) fn misread(ctx: &Ctx<'_>, spot: Spot, then: &Inputs<'_>) -> Option<Entry> {
    let visit = spot.visit(ctx.state());
    let choice = visit.decision.as_ref()?;
    meanings(ctx, then).into_iter().find_map(|meaning| {
        let now = then.by_now(ctx);
        let (inputs, guard) = [then, &now]
            .into_iter()
            .find_map(|it| Some((it, left_out(ctx, (spot, choice), it, &meaning)?)))?;
        let retry = other_lines(ctx, spot, &inputs.with(ctx, &meaning.answer, &meaning.value));
        let [own, guard] = [visit.element, guard].map(|it| &ctx.element(it).id);
        meaning.debt(ctx, spot, &format!("the lines of {own} have left out {guard}"), Some(retry))
    })
}

/// The same for a guard that is skipped, or that has passed without people or runs.
pub(super) fn skipped(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let has_nobody = match &visit.done {
        Some(done) => done.automatic == Some(Automatic::Nobody),
        None => way::had_no_runs(ctx.model.definition(), state, visit),
    };
    let is_guard = || !rules_of(ctx, visit.element).guarded.is_empty();
    let lists = (has_nobody && is_guard()).then(|| ctx.model.asks_at(visit.element));
    let skip = choices::skip_at(ctx, spot.branch, visit).map(Skip::If);
    let mut all = skip.into_iter().chain(lists.into_iter().flatten().map(Skip::IfEmpty));
    all.find_map(|it| skipped_by(ctx, spot, it))
}

fn skipped_by<'a>(ctx: &Ctx<'a>, spot: Spot, skip: Skip<'a>) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let node = visit.element;
    let inputs = Inputs::of_skip(ctx, spot, skip)?.by_now(ctx);
    let later = way::since(ctx.model.definition(), state, visit);
    let holds = |skip: Skip<'_>, values: &Variables| skip.holds(ctx, spot.branch, values);
    let is_left_out = |it: &Meaning| {
        let with = |value| inputs.with(ctx, &it.answer, value);
        let meant = with(&it.value);
        let stands_in = |other: &&Visit| {
            let own = rules_of(ctx, other.element).auto_skip.as_ref();
            let own = own.or(element::skip_of(ctx, spot.branch, other.element));
            own.is_some_and(|it| holds(Skip::If(it), &meant))
                && interrupted::has_approved(ctx, other)
        };
        let is_drawn = || {
            inputs.constants(ctx).any(|it| *it == Value::Null)
                || inputs.needs_another(ctx, &it.answer, |values| !holds(skip, values))
                || later.iter().any(stands_in)
        };
        // A missing answer may be meant to go the way of a refusal.
        let is_refused = it.is_missing()
            && holds(skip, &with(&it.refusal))
            && it.lets_refusal_come_to(ctx, spot);
        let is_passed =
            |it: &&Visit| brings_payment(ctx, it.element) || (!is_refused && is_goal(ctx, it));
        holds(skip, &with(&it.answer.value))
            && !holds(skip, &meant)
            && !(it.is_missing() && is_drawn())
            && later.iter().any(is_passed)
    };
    let meaning = meanings(ctx, &inputs).into_iter().find(is_left_out)?;
    // `autoSkip` leaves out no task that the flow has gone back to.
    let is_auto_skip = visit.done.is_some() && matches!(skip, Skip::If(_));
    let retry = (!is_auto_skip).then_some(Retry::Impossible);
    let what = format!("the rules of {} have skipped it", ctx.element(node).id);
    meaning.debt(ctx, spot, &what, retry).filter(|_| !has_approved_values(ctx, spot.branch, node))
}

/// True if the last answer of a guard is an approval of the present values.
fn has_approved_values(ctx: &Ctx<'_>, branch: LocalId, guard: ElementIndex) -> bool {
    let state = ctx.state();
    let own = state.branches_around(branch).flat_map(|it| &state.branch(it).path);
    let last =
        own.filter(|it| it.element == guard && !it.decided.is_empty()).max_by_key(|it| it.gave);
    last.is_some_and(|it| {
        let changed = rests::changed(state, branch, it.left, 0);
        interrupted::has_approved(ctx, it)
            && !changed.iter().any(|it| rests::guards(ctx, guard, &it.name))
    })
}

fn meanings(ctx: &Ctx<'_>, inputs: &Inputs<'_>) -> Vec<Meaning> {
    let texts = inputs
        .constants(ctx)
        .filter_map(|it| if let Value::String(text) = it { Some(&**text) } else { None });
    let asked = BTreeSet::from_iter(texts.filter(|it| words::is_yes(it)));
    let mut found = Vec::new();
    for answer in inputs.answers() {
        let Answer { spot, name, node, value } = &answer;
        let instead = |it: &str| [it, REJECT].map(Value::from);
        let mut others = Vec::new();
        match value {
            Value::Null => {
                if node.is_none() {
                    others = of_unanswered(ctx, *spot, name);
                }
                if !asked.is_empty() && was_asked(ctx, *spot, name, node.as_ref()) {
                    others.extend(asked.iter().map(|it| instead(it)));
                }
            }
            Value::String(word)
                if !asked.is_empty()
                    && !asked.contains(&**word)
                    && words::is_yes(word)
                    && is_word(ctx, name) =>
            {
                others.extend(
                    asked.iter().filter(|it| !differ(ctx, [word, it])).map(|it| instead(it)),
                );
            }
            _ => {}
        }
        let meaning =
            |[value, refusal]: [Value; 2]| Meaning { answer: answer.clone(), value, refusal };
        found.extend(others.into_iter().map(meaning));
    }
    found
}

/// What an approval and a refusal would have given a variable that lacks the answer of a task before a visit, here or
/// in a caller that has handed it in.
fn of_unanswered(ctx: &Ctx<'_>, spot: Spot, name: &str) -> Vec<[Value; 2]> {
    let earlier = before(ctx, spot);
    let mut found = verdicts::of_unanswered(ctx, &earlier, name);
    let cut_off = earlier.iter().filter(|it| is_cut_off(ctx, it));
    found.extend(cut_off.filter_map(|it| mapped_values(ctx, spot.branch, it.element, name)));
    found.extend(at_source(ctx, name, of_unanswered).unwrap_or_default());
    found
}

/// Reads the caller at its call, with the variable that it has handed in under a name.
fn at_source<T>(ctx: &Ctx<'_>, name: &str, read: fn(&Ctx<'_>, Spot, &str) -> T) -> Option<T> {
    calls::in_caller(ctx, |caller, call| {
        let name = calls::outer_name(caller.model, call.element, name)?;
        let index = caller.state().branch(call.branch).path.len().checked_sub(1)?;
        Some(read(caller, Spot { branch: call.branch, index }, name))
    })?
}

/// True if a task lists both words, so that people choose between them.
fn differ(ctx: &Ctx<'_>, both: [&str; 2]) -> bool {
    let is_task = |it: &ElementIndex| matches!(ctx.element(*it).kind, ElementKind::UserTask(_));
    let lists = |task, word: &str| words::are_listed(ctx.model, task).any(|it| it == word);
    choices::all(ctx).filter(is_task).any(|task| both.iter().all(|it| lists(task, it)))
}

/// True for a variable that holds the word of a decision, of this instance or of its caller.
fn is_word(ctx: &Ctx<'_>, name: &str) -> bool {
    let is_handed_in = |caller: &Ctx<'_>, call| {
        let used = caller.model.used_names();
        let own = used.iter().map(|it| &**it).filter(|it| is_word(caller, it));
        let mut handed = own.chain([DECISION]).flat_map(|it| calls::handed(caller.model, call, it));
        handed.any(|it| it == name)
    };
    [DECISION, DECISIONS].contains(&name)
        || choices::all(ctx).any(|it| makes_word(ctx, it, name))
        || weight::at_call(ctx, is_handed_in) == Some(true)
}

fn makes_word(ctx: &Ctx<'_>, element: ElementIndex, name: &str) -> bool {
    let own = calls::outputs(ctx, element).filter(|it| it.target == [name]);
    let mut read = own.flat_map(|it| ctx.model.read_by_mappings(std::slice::from_ref(it)));
    let mut readers = ctx.model.readers_at(Point::Out(element)).iter();
    read.any(|it| &**it == DECISION)
        || readers.any(|it| matches!(&it.role, Role::Computes(Some(made)) if **made == *name))
}

/// True if the flow has come to people whose word a variable was to have, or the entry of a node in `decisions`.
fn was_asked(ctx: &Ctx<'_>, spot: Spot, name: &str, node: Option<&Arc<str>>) -> bool {
    let in_caller = || at_source(ctx, name, |it, spot, name| was_asked(it, spot, name, None));
    let is_own = before(ctx, spot).into_iter().any(|visit| {
        let is_source = match node {
            Some(node) => *ctx.element(visit.element).id == **node && is_cut_off(ctx, visit),
            None => name == DECISION || makes_word(ctx, visit.element, name),
        };
        is_source && has_people(ctx, visit)
    });
    is_own || (node.is_none() && in_caller() == Some(true))
}

fn is_cut_off(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    visit.done.is_none()
        && !choices::is_passed_by_skip(ctx, visit)
        && ctx.state().decision_at(visit).is_none()
        && ctx.state().account().opening(visit.element).is_some()
}

fn has_people(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let has_any = |there: &Ctx<'_>| {
        there.state().visits_that_stand().iter().any(|it| has_people(there, it.1))
    };
    let broken_off = ctx.state().account().broken_off(visit).map(|it| it.child);
    let mut children = visit.called.iter().copied().chain(broken_off);
    let is_task = matches!(ctx.element(visit.element).kind, ElementKind::UserTask(_));
    (is_task && (!visit.decided.is_empty() || is_cut_off(ctx, visit)))
        || children.any(|it| called::inside(ctx, it, has_any) == Some(true))
}

/// The guard to which the lines lead with that meaning, if the flow has passed it and nobody has stood in for it.
fn left_out(
    ctx: &Ctx<'_>,
    (spot, choice): (Spot, &Decision),
    read: &Inputs<'_>,
    meaning: &Meaning,
) -> Option<ElementIndex> {
    let (definition, visit) = (ctx.model.definition(), spot.visit(ctx.state()));
    let with = |value: &Value| read.with(ctx, &meaning.answer, value);
    let chosen = |inputs: &Variables| {
        route::choose(ctx, spot.branch, visit.element, inputs).ok().flatten().map(|it| it.flows)
    };
    let inputs = with(&meaning.value);
    // A condition that holds only for what was read is drawn for it.
    let is_closed = |it: &FlowIndex| {
        route::is_open(ctx, spot.branch, *it, &inputs, &mut Variables::new()) == Ok(false)
    };
    let is_drawn = match meaning.answer.spot == spot {
        true => choice.flows.iter().any(is_closed),
        false => {
            let turns = |values: &Variables| chosen(values).as_ref() != Some(&choice.flows);
            meaning.is_missing()
                && (read.constants(ctx).any(|it| *it == Value::Null)
                    || read.needs_another(ctx, &meaning.answer, turns))
        }
    };
    let guards = choices::guards_for(ctx, spot.branch, visit, &inputs);
    if guards.is_empty()
        || is_drawn
        || chosen(&with(&meaning.answer.value)).as_ref() != Some(&choice.flows)
    {
        return None;
    }
    // A missing answer may be meant to go the way of a refusal.
    let is_refused = meaning.is_missing()
        && chosen(&with(&meaning.refusal)).as_ref() == Some(&choice.flows)
        && meaning.lets_refusal_come_to(ctx, spot);
    let later = way::since(definition, ctx.state(), visit);
    let taken = choice.flows.iter().map(|it| Point::In(definition.flow(*it).target));
    let ahead = can_reach(definition, taken, Some(visit.element));
    let stands_in = |it: &Visit| {
        meaning.is_missing()
            && ahead.contains(&Point::In(it.element))
            && !way::is_plain_task(ctx.element(it.element))
            && interrupted::has_approved(ctx, it)
    };
    let is_passed = |guard: &ElementIndex| {
        let behind = can_reach(definition, [Point::Out(*guard)], Some(visit.element));
        let is_behind = |it: &Visit| behind.contains(&Point::In(it.element));
        later.iter().any(|it| {
            brings_payment(ctx, it.element) || (!is_refused && is_behind(it) && is_goal(ctx, it))
        }) && !later.iter().any(|it| !is_behind(it) && stands_in(it))
    };
    guards.into_iter().filter(|it| !has_approved_values(ctx, spot.branch, *it)).find(is_passed)
}

/// True for a payment, and for an end behind which a caller pays without reading a result.
fn brings_payment(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let source = ctx.element(element);
    let ends_call = source.parent.is_none()
        && matches!(&source.kind, ElementKind::EndEvent(end) if !end.rejected);
    let pays_behind = |caller: &Ctx<'_>, call: ElementIndex| {
        let reads_result = |at: Point| {
            choices::read_at(caller, at.element()).any(|it| {
                trail::is_result(caller, it) || calls::is_named_by_called(caller, call, it)
            })
        };
        let ahead = way::reach_until(caller.model.definition(), [Point::Out(call)], reads_result);
        ahead.iter().any(|it| it.element() != call && brings_payment(caller, it.element()))
    };
    calls::leads_to_payment(ctx, element)
        || (ends_call && weight::at_call(ctx, pays_behind) == Some(true))
}

pub(super) fn is_goal(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let source = ctx.element(visit.element);
    (has_effect(source) && source.extras().pays != Some(false))
        || matches!(&source.kind, ElementKind::EndEvent(end) if !end.rejected)
}

/// The debt of lines before a payment that have found a verdict unset, if the last answer was a refusal, and they
/// would have turned that away.
pub(super) fn forgotten(ctx: &Ctx<'_>, spot: Spot, inputs: &Inputs<'_>) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let mut unset =
        inputs.answers().into_iter().filter(|it| it.value == Value::Null && it.node.is_none());
    let (name, inputs) = unset.find_map(|answer| {
        let refusal = verdicts::last_refusal(ctx, &before(ctx, answer.spot), &answer.name)?;
        let inputs = inputs.with(ctx, &answer, &refusal);
        let other = choices::would_take(ctx, spot.branch, visit, Some(&inputs));
        (!other.is_empty()).then_some((answer.name, inputs))
    })?;
    let later = way::since(ctx.model.definition(), state, visit);
    let node = &ctx.element(visit.element).id;
    let told = format!(
        "{name} has had no answer since a refusal, so the lines of {node} have not read that"
    );
    (later.iter().any(|it| calls::leads_to_payment(ctx, it.element))
        && !later.iter().any(|it| interrupted::has_approved(ctx, it)))
    .then(|| {
        unread(ctx, spot, vec![name.to_string()], told, Some(other_lines(ctx, spot, &inputs)))
    })?
}

/// The debt of lines that ask for a word which a call before them has ended with, and has not handed back.
pub(super) fn kept_back(ctx: &Ctx<'_>, spot: Spot, inputs: &Inputs<'_>) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let answers = ctx.model.has_calls().then(|| inputs.answers())?;
    let answer = answers.into_iter().find(|it| &*it.name == DECISION)?;
    let path = &state.branch(answer.spot.branch).path[..=answer.spot.index];
    let call = path.iter().rfind(|it| !it.called.is_empty() || state.decision_at(it).is_some())?;
    let said = |there: &Ctx<'_>| super::variables(there).get(DECISION).map(Value::to_text);
    let word = called::inside(ctx, *call.called.last()?, said)??;
    let is_named = inputs.constants(ctx).any(|it| *it == Value::from(word.as_str()));
    if !is_named
        || words::is_yes(&word)
        || is_refusal(&word)
        || call_words::is_handed_back(ctx, call)
    {
        return None;
    }
    let inputs = inputs.with(ctx, &answer, &word.as_str().into());
    choices::would_take(ctx, spot.branch, visit, Some(&inputs)).first()?;
    let [call, own] = [call, visit].map(|it| &ctx.element(it.element).id);
    let told = format!(
        "{call} has not handed back `{word}`, which the lines of {own} ask for (for new requests, map decision at the call)"
    );
    unread(ctx, spot, vec![word], told, Some(other_lines(ctx, spot, &inputs)))
}

/// The debt of a loop that has reached its maximum with a word that asks for one more round, and that no line reads.
pub(super) fn wants_more(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let source = ctx.element(visit.element);
    let Some(Repeat::Loop { condition: Some(condition), maximum: Some(maximum), .. }) =
        &source.extras().repeat
    else {
        return None;
    };
    let rounds = state.region(visit.region?);
    if rounds.open || rounds.branches.len() < *maximum as usize {
        return None;
    }
    let goes_on = |node: ElementIndex, word: &str| {
        evaluate::condition_with(
            ctx,
            spot.branch,
            condition,
            &trail::as_said(ctx.element(node), word),
        )
        .ok()
    };
    let (node, word) =
        last_words(ctx, spot.branch, spot.index + 1).into_iter().find(|(node, word)| {
            !is_refusal(word)
                && !words::is_yes(word)
                && goes_on(*node, word) == Some(true)
                && goes_on(*node, APPROVE) == Some(false)
                && weight::goes_as_approval(ctx, *node, word)
        })?;
    let (node, id) = (&ctx.element(node).id, &source.id);
    let told =
        format!("`{word}` at {node} asks for another round, but {id} has reached its maximum");
    unread(ctx, spot, vec![word], told, None)
}
