//! Lines and loops that have gone on with an answer that may not be meant: another word for yes than they ask for,
//! none at all, an outdated one, or a wish for one more round. Nobody knows the way for that, so the request stops.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Repeat};
use expr::Value;

use super::call_words::last_words;
use super::{other_lines, unread, verdicts};
use crate::account::{
    Entry, Point, called, calls, can_reach, choices, has_effect, interrupted, way, weight, words,
};
use crate::approval::verdict;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::flow::route;
use crate::instance::{DECISION, Decision, Visit};
use crate::model::Role;
use crate::{APPROVE, REJECT, is_refusal};

/// What a variable may have meant for the lines that have read it.
struct Meaning {
    name: Arc<str>,
    /// The id of the node, if the variable has the answers of all.
    node: Option<Arc<str>>,
    value: Value,
    /// The word for yes that they have read instead. None if they had no answer.
    word: Option<String>,
    /// Its value after a refusal.
    refusal: Value,
}

/// The debt of such lines, once the flow has come to work or an end that lies behind the guard.
pub(super) fn misread(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let visit = spot.visit(ctx.state());
    let choice = visit.decision.as_ref()?;
    let node = &ctx.element(visit.element).id;
    meanings(ctx, spot, choice).into_iter().find_map(|meaning| {
        let guard = &ctx.element(left_out(ctx, spot, choice, &meaning)?).id;
        let name = &meaning.name;
        let why = match &meaning.word {
            Some(word) => format!("they ask for another word for yes than `{word}` (if the two differ, list both in `words`)"),
            None => format!("{} has no answer", meaning.node.as_ref().unwrap_or(name)),
        };
        let told = format!("the lines of {node} have left out {guard} only because {why}");
        let retry = other_lines(ctx, spot, &with(ctx, visit, choice, name, &meaning.value));
        unread(ctx, spot, vec![meaning.word.unwrap_or_else(|| name.to_string())], told, Some(retry))
    })
}

fn meanings(ctx: &Ctx<'_>, spot: Spot, choice: &Decision) -> Vec<Meaning> {
    let (definition, element) = (ctx.model.definition(), spot.visit(ctx.state()).element);
    let conditions = || {
        let flows = ctx.element(element).outgoing.iter();
        flows.filter_map(|it| definition.flow(*it).condition.as_ref())
    };
    let texts = conditions().flat_map(|it| ctx.model.program(it).texts());
    let asked = BTreeSet::from_iter(texts.filter(|it| words::is_yes(it)));
    let mut found = Vec::new();
    for name in BTreeSet::from_iter(choices::read_at(ctx, element)) {
        let read = choice.inputs.get(name).unwrap_or(&Value::Null);
        if *read == Value::Null {
            let bound = verdicts::of_unanswered(ctx, &before(ctx, spot), name);
            found.extend(bound.into_iter().map(|[value, refusal]| Meaning {
                name: name.clone(),
                node: None,
                value,
                word: None,
                refusal,
            }));
        }
        // Each answer, with the id of its node if the variable has those of all nodes.
        let answers = match read {
            Value::Context(all) if &**name == DECISIONS => {
                Vec::from_iter(all.iter().map(|it| (Some(it.0), it.1)))
            }
            _ => vec![(None, read)],
        };
        for (node, answer) in answers.into_iter().filter(|_| !asked.is_empty()) {
            let word = match answer {
                Value::String(word) if !asked.contains(&**word) && words::is_yes(word) => {
                    Some(word.to_string()).filter(|_| is_word(ctx, name))
                }
                _ => None,
            };
            if word.is_none() && !(*answer == Value::Null && was_asked(ctx, spot, name, node)) {
                continue;
            }
            let with = |other: &str| match (read, node) {
                (Value::Context(all), Some(node)) => {
                    let mut all = all.as_ref().clone();
                    all.insert(node.clone(), other.into());
                    Value::Context(all.into())
                }
                _ => other.into(),
            };
            let others = asked
                .iter()
                .filter(|it| !word.as_ref().is_some_and(|word| differ(ctx, [word, it])));
            found.extend(others.map(|other| Meaning {
                name: name.clone(),
                node: node.cloned(),
                value: with(other),
                word: word.clone(),
                refusal: with(REJECT),
            }));
        }
    }
    found
}

/// True if a task lists both words, so that people choose between them.
fn differ(ctx: &Ctx<'_>, both: [&str; 2]) -> bool {
    let is_task = |it: &ElementIndex| matches!(ctx.element(*it).kind, ElementKind::UserTask(_));
    let lists = |task, word: &str| words::are_listed(ctx.model, task).any(|it| it == word);
    choices::all(ctx).filter(is_task).any(|task| both.iter().all(|it| lists(task, it)))
}

/// The visits that stand up to one, without those for other items.
fn before<'c>(ctx: &'c Ctx<'_>, spot: Spot) -> Vec<&'c Visit> {
    let (state, at) = (ctx.state(), spot.visit(ctx.state()).gave);
    let own = state.way().into_iter().filter(|it| !state.is_of_another_item(it.0, spot.branch));
    let visits = own.map(|(branch, index)| Spot { branch, index }.visit(state));
    visits.filter(|it| it.gave <= at).collect()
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
    before(ctx, spot).into_iter().any(|visit| {
        let is_source = match node {
            Some(node) => *ctx.element(visit.element).id == **node && is_cut_off(ctx, visit),
            None => name == DECISION || makes_word(ctx, visit.element, name),
        };
        is_source && has_people(ctx, visit)
    })
}

fn is_cut_off(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    visit.done.is_none()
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
    spot: Spot,
    choice: &Decision,
    meaning: &Meaning,
) -> Option<ElementIndex> {
    let (definition, visit) = (ctx.model.definition(), spot.visit(ctx.state()));
    let with = |value: &Value| with(ctx, visit, choice, &meaning.name, value);
    let chosen = |inputs: &Variables| {
        route::choose(ctx, spot.branch, visit.element, inputs).ok().flatten().map(|it| it.flows)
    };
    let inputs = with(&meaning.value);
    // A condition that holds only for what was read is drawn for it.
    let is_drawn = choice.flows.iter().any(|it| {
        route::is_open(ctx, spot.branch, *it, &inputs, &mut Variables::new()) == Ok(false)
    });
    let guards = choices::guards_for(ctx, spot.branch, visit, &inputs);
    if guards.is_empty() || is_drawn {
        return None;
    }
    // A missing answer may be meant to go the way of a refusal.
    let is_refused =
        meaning.word.is_none() && chosen(&with(&meaning.refusal)).as_ref() == Some(&choice.flows);
    let later = way::since(definition, ctx.state(), visit);
    let taken = choice.flows.iter().map(|it| Point::In(definition.flow(*it).target));
    let ahead = can_reach(definition, taken, Some(visit.element));
    let stands_in = |it: &Visit| {
        meaning.word.is_none()
            && ahead.contains(&Point::In(it.element))
            && !way::is_plain_task(ctx.element(it.element))
            && interrupted::has_approved(ctx, it)
    };
    let is_passed = |guard: &ElementIndex| {
        let behind = can_reach(definition, [Point::Out(*guard)], Some(visit.element));
        let is_behind = |it: &Visit| behind.contains(&Point::In(it.element));
        let is_goal = |it: &Visit| {
            let source = ctx.element(it.element);
            (has_effect(source) && source.extras().pays != Some(false))
                || matches!(&source.kind, ElementKind::EndEvent(end) if !end.rejected)
        };
        later.iter().any(|it| {
            calls::leads_to_payment(ctx, it.element)
                || (!is_refused && is_behind(it) && is_goal(it))
        }) && !later.iter().any(|it| !is_behind(it) && stands_in(it))
    };
    guards.into_iter().find(is_passed)
}

/// All that lines have read, with another value for one variable.
fn with(
    ctx: &Ctx<'_>,
    visit: &Visit,
    choice: &Decision,
    name: &Arc<str>,
    value: &Value,
) -> Variables {
    let mut inputs = choice.inputs.clone();
    // What has a value only since then was not there to read.
    for it in choices::read_at(ctx, visit.element) {
        if ctx.state().changed_at(it) > visit.gave.max(visit.left) {
            inputs.entry(it.clone()).or_insert(Value::Null);
        }
    }
    inputs.insert(name.clone(), value.clone());
    inputs
}

/// The debt of lines before a payment that have found a verdict unset, if the last answer was a refusal, and they
/// would have turned that away.
pub(super) fn forgotten(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let choice = visit.decision.as_ref()?;
    let mut unset = choices::read_at(ctx, visit.element)
        .filter(|it| choice.inputs.get(*it).is_none_or(|it| *it == Value::Null));
    let (name, inputs) = unset.find_map(|name| {
        let refusal = verdicts::last_refusal(ctx, &before(ctx, spot), name)?;
        let inputs = with(ctx, visit, choice, name, &refusal);
        let other = choices::would_take(ctx, spot.branch, visit, Some(&inputs));
        (!other.is_empty()).then_some((name, inputs))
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

/// The debt of lines at which an approval outvotes a refusal, although it was for other values and its task was left
/// out since.
pub(super) fn lapsed(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let choice = visit.decision.as_ref().filter(|_| state.account().has_refusal())?;
    choice.inputs.keys().find(|it| ctx.model.verdicts().contains(&***it))?;
    let earlier = before(ctx, spot);
    let last_of = |name: &str| {
        let binds = |it: &&&Visit| verdict::name(ctx.element(it.element)) == Some(name);
        earlier.iter().filter(binds).max_by_key(|it| it.gave)
    };
    let is_refused = |name: &Arc<str>| {
        last_of(name).is_some_and(|it| state.decision_at(it).is_some_and(is_refusal))
    };
    choice.inputs.keys().find(|it| is_refused(it))?;
    choices::lapsed(ctx, Some(spot.branch)).into_iter().find_map(|node| {
        let (name, refusal) = verdict::variable(ctx.element(node), REJECT)?;
        last_of(&name).filter(|it| it.element == node && choice.inputs.contains_key(&name))?;
        let inputs = with(ctx, visit, choice, &name, &refusal);
        choices::would_take(ctx, spot.branch, visit, Some(&inputs)).first()?;
        let [node, own] = [node, visit.element].map(|it| &ctx.element(it).id);
        let told =
            format!("the approval of {node} was for other values, and outvotes a refusal at {own}");
        unread(ctx, spot, vec![name.to_string()], told, Some(other_lines(ctx, spot, &inputs)))
    })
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
        let all = Variables::from([(ctx.element(node).id.as_str().into(), Value::from(word))]);
        let said = [(DECISION.into(), word.into()), (DECISIONS.into(), Value::Context(all.into()))];
        evaluate::condition_with(ctx, spot.branch, condition, &said.into()).ok()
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
