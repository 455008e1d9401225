//! Whether lines tell a refusal from an approval. They choose again with an approval in its place, and with other
//! results of the other nodes.

use std::mem::discriminant;

use bpmn::FlowIndex;
use expr::Value;

use super::combined::inputs::{Answer, Inputs};
use super::trail::{is_result, value_after};
use super::way::is_decision;
use super::{Point, can_approve};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::flow::route;
use crate::instance::{DECISION, Visit};
use crate::{APPROVE, REJECT, is_refusal};

/// Lines are tried with this many combinations of the other results that they read.
const CASES_MAX: usize = 256;

/// An answer that holds the refusal, with its value after each approval that could be in its place.
pub(super) type Held<'a> = (&'a Answer, Vec<Value>);

/// Another value for the result of another node.
#[derive(Clone)]
struct Other<'a> {
    answer: &'a Answer,
    value: Value,
    /// True if it takes a refusal away.
    lifts: bool,
}

/// True if a refusal changes the choice of a visit, with any results in the other answers. If that needs another refusal
/// out of the way, this one must lead to the same lines by itself.
pub(super) fn tells(
    ctx: &Ctx<'_>,
    (spot, taken): (Spot, &[FlowIndex]),
    inputs: &Inputs<'_>,
    held: &[Held<'_>],
    others: &[&Answer],
) -> bool {
    let Some(approvals) = held.iter().map(|it| it.1.len()).min() else { return false };
    let visit = spot.visit(ctx.state());
    let chosen = |case: &[Other<'_>], approval: Option<usize>| {
        let own = held.iter().filter_map(|it| Some((it.0, it.1[approval?].clone())));
        let values = Vec::from_iter(own.chain(case.iter().map(|it| (it.answer, it.value.clone()))));
        let choice = route::choose(ctx, spot.branch, visit.element, &inputs.with_all(ctx, &values));
        choice.ok().flatten().map(|it| it.flows)
    };
    let is_taken = |flows: &Option<Vec<FlowIndex>>| flows.as_deref() == Some(taken);
    let others = Vec::from_iter(others.iter().map(|it| other_values(ctx, spot, it)));
    // Refusals that cancel each other out have come to the line of approvals.
    if is_taken(&chosen(&with_refusals(&others, 0), Some(0))) && !is_taken(&chosen(&[], Some(0))) {
        return false;
    }
    let counts = (0..=others.len()).map(|count| with_refusals(&others, count));
    combinations(&others).into_iter().chain(counts).any(|case| {
        let refused = if case.is_empty() { Some(taken.to_vec()) } else { chosen(&case, None) };
        let differs = (0..approvals).map(|at| chosen(&case, Some(at)) != refused);
        let unlifted = Vec::from_iter(case.iter().filter(|it| !it.lifts).cloned());
        (unlifted.len() == case.len() || refused == chosen(&unlifted, None))
            && is_told_apart(ctx, visit, differs)
    })
}

/// The same for an answer that holds the refusal, if nobody knows what an approval would have made of it.
pub(super) fn may_tell(
    ctx: &Ctx<'_>,
    lines: (Spot, &[FlowIndex]),
    inputs: &Inputs<'_>,
    unknown: &Answer,
    held: &[Held<'_>],
    others: &[&Answer],
) -> bool {
    let others = Vec::from_iter(others.iter().copied().filter(|it| !std::ptr::eq(*it, unknown)));
    let is_alike = |it: &Value| discriminant(it) == discriminant(&unknown.value);
    let ends = [i64::MIN.into(), i64::MAX.into(), "".into(), true.into(), false.into()];
    let mut values = Vec::from_iter(inputs.constants(ctx).cloned().chain(ends));
    values.retain(|it| *it != unknown.value && (is_alike(it) || unknown.value == Value::Null));
    if values.is_empty() {
        values.push(Value::Null);
    }
    values.into_iter().any(|value| {
        let held = Vec::from_iter(held.iter().cloned().chain([(unknown, vec![value])]));
        tells(ctx, lines, inputs, &held, &others)
    })
}

/// The first has no other value.
fn combinations<'a>(others: &[Vec<Other<'a>>]) -> Vec<Vec<Other<'a>>> {
    let mut found = vec![Vec::new()];
    for values in others {
        let more = found.iter().flat_map(|case: &Vec<Other<'a>>| {
            values.iter().map(move |it| case.iter().chain([it]).cloned().collect())
        });
        let more = Vec::from_iter(more.take(CASES_MAX.saturating_sub(found.len())));
        found.extend(more);
    }
    found
}

/// The case in which only this many of the other answers are refusals.
fn with_refusals<'a>(others: &[Vec<Other<'a>>], count: usize) -> Vec<Other<'a>> {
    let turned = |(at, values): (usize, &Vec<Other<'a>>)| match at < count {
        true => values.last().filter(|it| !it.lifts).cloned(),
        false => values.first().filter(|it| it.lifts).cloned(),
    };
    others.iter().enumerate().filter_map(turned).collect()
}

/// The values that an answer would have after other decisions. That of an approval comes first.
fn other_values<'a>(ctx: &Ctx<'_>, lines: Spot, answer: &'a Answer) -> Vec<Other<'a>> {
    let Answer { spot, name, node, value: read } = answer;
    let after = |word| value_after(ctx, *spot, name, word);
    let (values, lifts) = match (after(APPROVE).zip(after(REJECT)), read) {
        _ if *read == Value::Null || !is_result(ctx, name) => return Vec::new(),
        _ if node.is_some() || &**name == DECISION => {
            (vec![APPROVE.into(), REJECT.into()], is_refusal(&read.to_text()))
        }
        (Some((yes, no)), _) => (vec![yes, no.clone()], no == *read),
        (None, Value::Bool(flag)) => (vec![Value::Bool(!flag)], false),
        (None, _) if *spot == lines => (compared_with(ctx, lines, name), false),
        (None, _) => return Vec::new(),
    };
    values.into_iter().filter(|it| it != read).map(|value| Other { answer, value, lifts }).collect()
}

/// The values that the lines of a visit may compare a number or a text with, and one on each side of these.
fn compared_with(ctx: &Ctx<'_>, spot: Spot, name: &str) -> Vec<Value> {
    let readers = ctx.model.readers_at(Point::Out(spot.visit(ctx.state()).element)).iter();
    let own = readers.filter(|it| it.computed.iter().any(|it| &**it == name));
    let constants = own.flat_map(|it| ctx.model.program(&it.expression).constants()).cloned();
    constants.chain([Value::from(""), Value::from(i64::MIN), Value::from(i64::MAX)]).collect()
}

/// Whether lines tell a refusal from an approval. `differs` says for each approval in its place whether they would
/// choose otherwise: first for one without a name, then for each approving end of a called process.
fn is_told_apart(ctx: &Ctx<'_>, visit: &Visit, differs: impl Iterator<Item = bool>) -> bool {
    matches!(differs.collect::<Vec<_>>().as_slice(), [first, named @ ..]
        if *first || (named.contains(&true) && (!named.contains(&false) || asks_more(ctx, visit))))
}

/// True if the lines that a visit has taken lead to people whom another line would spare. They can overrule.
pub(super) fn asks_more(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let (definition, flows) = (ctx.model.definition(), ctx.element(visit.element).outgoing.iter());
    let is_taken = |flow: &&FlowIndex| visit.decision.iter().any(|it| it.flows.contains(flow));
    let (taken, others): (Vec<_>, Vec<_>) = flows.partition(is_taken);
    let avoids = |flows: &[&FlowIndex], node| {
        flows
            .iter()
            .any(|it| can_approve(definition, Point::In(definition.flow(**it).target), Some(node)))
    };
    let all = definition.indexed();
    let mut nodes = all.filter(|it| is_decision(it.1));
    nodes.any(|(node, _)| !avoids(&taken, node) && avoids(&others, node))
}
