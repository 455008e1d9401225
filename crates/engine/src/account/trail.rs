//! Follows a refusal through the variables that are computed from it.
//!
//! Each is computed once more with an approval in its place. Lines that would choose the same with those
//! values have not read the refusal. Where the engine can't compute a variable again, as for a decision
//! table, a line that reads it has, unless it is a default line that can lead to an approval.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, Expression, FlowIndex};
use expr::Value;

use super::way::is_decision;
use super::{Point, can_approve, rests};
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::flow::route;
use crate::instance::{DECISION, Decision, OUTCOME_VARIABLES, Visit, is_digest};
use crate::model::Role;
use crate::model::readers::Reader;
use crate::{APPROVE, REJECT, is_refusal};

/// Lines are tried with this many combinations of the other results that they read.
const CASES_MAX: usize = 256;

/// The variables that were computed from one refusal, and not changed since. A verdict variable is kept after a change,
/// because it gets the refusal back behind a join or in its own run.
#[derive(Default)]
pub(super) struct Trail(BTreeMap<Arc<str>, Computed>);

struct Computed {
    since: u64,
    /// Its value after the refusal, then after each other result. Empty if they are not known.
    values: Vec<Value>,
    has_changed: bool,
}

impl Trail {
    pub(super) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The flow has come to a visit.
    pub(super) fn forget_changed(&mut self, ctx: &Ctx<'_>, spot: Spot) {
        let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
        self.0.retain(|name, it| {
            let at = state.changed_at(name);
            let is_replaced = it.since < at
                && at < visit.gave
                && state.variable(spot.branch, name) != it.values.first();
            it.has_changed |=
                is_replaced || state.account().was_changed(name, it.since, visit.gave);
            !it.has_changed || ctx.model.verdicts().contains(&**name)
        });
    }

    pub(super) fn forget(&mut self, name: &str) {
        self.0.remove(name);
    }

    pub(super) fn feeds(&self, reader: &Reader) -> bool {
        reader.computed.iter().any(|name| self.0.get(name).is_some_and(|it| !it.has_changed))
    }

    /// The conditions among some readers that read the refusal, in these variables or as `reads` says.
    pub(super) fn conditions<'m>(
        &self,
        readers: &'m [Reader],
        reads: impl Fn(&Reader) -> bool,
    ) -> Vec<&'m Expression> {
        let lines = readers.iter().filter(|it| it.role == Role::Line);
        lines.filter(|it| self.feeds(it) || reads(it)).map(|it| &it.expression).collect()
    }

    /// A visit has computed a variable. `results` has the refusal as it could read it there, and then each
    /// other result.
    pub(super) fn add(
        &mut self,
        ctx: &Ctx<'_>,
        spot: Spot,
        (name, source): (&Arc<str>, &Expression),
        results: &[Variables],
    ) {
        let visit = spot.visit(ctx.state());
        let mut has_others = false;
        let value = |(at, result): (usize, &Variables)| {
            let mut seen = result.clone();
            for read in ctx.model.read_by(source).filter(|it| !result.contains_key(*it)) {
                if let Some(it) = self.0.get(read).filter(|it| !it.has_changed) {
                    seen.insert(read.clone(), it.values.get(at)?.clone());
                } else if is_result(ctx, read) {
                    seen.insert(read.clone(), value_after(ctx, spot, read, APPROVE)?);
                    has_others = true;
                } else if ctx.state().changed_at(read) > visit.gave {
                    let changed = rests::changed(ctx.state(), spot.branch, visit.gave, 0);
                    let then = changed.iter().find(|it| it.name == *read && read != name)?.old();
                    seen.insert(read.clone(), then.filter(|it| !is_digest(it))?.clone());
                }
            }
            evaluate::value_with(ctx, spot.branch, source, &seen).ok()
        };
        let values = results.iter().enumerate().map(value).collect::<Option<Vec<_>>>();
        // With approvals in the place of other results, it is known only if this refusal by itself turns a flag.
        let values = values.filter(|it| {
            !has_others || matches!(it[..], [Value::Bool(one), Value::Bool(other)] if one != other)
        });
        let since = if visit.left > 0 { visit.left } else { u64::MAX };
        self.0.insert(
            name.clone(),
            Computed { since, values: values.unwrap_or_default(), has_changed: false },
        );
    }

    /// True if the lines of a visit have read the refusal of a node in these variables.
    pub(super) fn is_read(&self, ctx: &Ctx<'_>, spot: Spot, node: ElementIndex) -> bool {
        let visit = spot.visit(ctx.state());
        let Some(choice) = &visit.decision else { return false };
        let has_refusal = |(name, it): &(&Arc<str>, &Computed)| {
            let seen = choice.inputs.get(*name);
            seen.is_some_and(|seen| {
                it.values.first() == Some(seen) || (!it.has_changed && !it.values.contains(seen))
            })
        };
        let read: Vec<_> = self.0.iter().filter(has_refusal).collect();
        if read.is_empty() {
            return false;
        }
        if read.iter().any(|it| it.1.values.is_empty()) {
            return !takes_default_on(ctx, visit.element, choice, node);
        }
        let is_other = |name: &&Arc<str>| match self.0.get(*name) {
            Some(it) => it.values.first() != choice.inputs.get(*name),
            None => is_result(ctx, name),
        };
        let others = Vec::from_iter(choice.inputs.keys().filter(is_other));
        let cases = cases(ctx, spot, choice, &others);
        let chosen = |inputs: &Variables| {
            route::choose(ctx, spot.branch, visit.element, inputs).ok().flatten().map(|it| it.flows)
        };
        cases.into_iter().enumerate().any(|(number, [inputs, with_refusals])| {
            let refused = if number == 0 { Some(choice.flows.clone()) } else { chosen(&inputs) };
            let chooses_otherwise = |at: usize| {
                let mut inputs = inputs.clone();
                inputs
                    .extend(read.iter().map(|(name, it)| ((*name).clone(), it.values[at].clone())));
                chosen(&inputs) != refused
            };
            // If another refusal has to be out of the way, this one must lead to the same lines by itself.
            (inputs == with_refusals || refused == chosen(&with_refusals))
                && is_told_apart(ctx, visit, (1..read[0].1.values.len()).map(chooses_otherwise))
        })
    }
}

/// What lines have read, and then the same with each other combination of the results in some variables. Each comes
/// once more with the refusals that it has taken away.
fn cases(
    ctx: &Ctx<'_>,
    spot: Spot,
    choice: &Decision,
    results: &[&Arc<str>],
) -> Vec<[Variables; 2]> {
    let mut found = vec![[choice.inputs.clone(), choice.inputs.clone()]];
    for name in results {
        let others = other_values(ctx, spot, name, &choice.inputs[*name]);
        let more = found.iter().flat_map(|case| {
            others.iter().map(move |(value, lifts)| {
                let mut case = case.clone();
                for inputs in &mut case[..if *lifts { 1 } else { 2 }] {
                    inputs.insert((*name).clone(), value.clone());
                }
                case
            })
        });
        let more = Vec::from_iter(more.take(CASES_MAX.saturating_sub(found.len())));
        found.extend(more);
    }
    found
}

/// The values that a result would have after other decisions, each with true if it takes a refusal away.
fn other_values(ctx: &Ctx<'_>, spot: Spot, name: &str, read: &Value) -> Vec<(Value, bool)> {
    let instead_of = |read: &Value, both: [Value; 2], is_refused: bool| {
        Vec::from_iter(both.into_iter().filter(|it| it != read).map(|it| (it, is_refused)))
    };
    let words = |read: &Value| {
        instead_of(read, [APPROVE, REJECT].map(Value::from), is_refusal(&read.to_text()))
    };
    if let (DECISIONS, Value::Context(all)) = (name, read) {
        let each = all.iter().filter(|it| *it.1 != Value::Null).flat_map(|(node, word)| {
            words(word).into_iter().map(|(word, lifts)| {
                let mut all = all.as_ref().clone();
                all.insert(node.clone(), word);
                (Value::Context(all.into()), lifts)
            })
        });
        return each.collect();
    }
    if name == DECISION {
        return words(read);
    }
    let after = |word| value_after(ctx, spot, name, word);
    match (after(APPROVE).zip(after(REJECT)), read) {
        (Some(both), _) => instead_of(read, both.clone().into(), both.1 == *read),
        (None, Value::Bool(flag)) => vec![(Value::Bool(!flag), false)],
        (None, _) => compared_with(ctx, spot, name).into_iter().map(|it| (it, false)).collect(),
    }
}

/// The values that the lines of a visit may compare a number or a text with, and one on each side of these.
fn compared_with(ctx: &Ctx<'_>, spot: Spot, name: &str) -> Vec<Value> {
    let readers = ctx.model.readers_at(Point::Out(spot.visit(ctx.state()).element)).iter();
    let own = readers.filter(|it| it.computed.iter().any(|it| &**it == name));
    let constants = own.flat_map(|it| ctx.model.program(&it.expression).constants()).cloned();
    constants.chain([Value::from(""), Value::from(i64::MIN), Value::from(i64::MAX)]).collect()
}

/// What a variable that is made of one task's decision alone is after a word.
fn value_after(ctx: &Ctx<'_>, spot: Spot, name: &str, word: &str) -> Option<Value> {
    let source = ctx.model.computing(name).next()?;
    let task = ctx.element(source.at.element());
    let is_alone = source.names_only(task) && ctx.model.stands_for_decisions(name);
    evaluate::value_with(ctx, spot.branch, &source.expression, &as_said(task, word))
        .ok()
        .filter(|_| is_alone)
}

/// The decisions that an expression reads if only one task has answered.
pub(super) fn as_said(task: &Element, word: &str) -> Variables {
    let all = Variables::from([(task.id.as_str().into(), word.into())]);
    [(DECISION.into(), word.into()), (DECISIONS.into(), Value::Context(all.into()))].into()
}

/// Whether lines tell a refusal from an approval. `differs` says for each approval in its place whether they would
/// choose otherwise: first for one without a name, then for each approving end of a called process.
pub(super) fn is_told_apart(
    ctx: &Ctx<'_>,
    visit: &Visit,
    differs: impl Iterator<Item = bool>,
) -> bool {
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
    let all = (0u32..).map(ElementIndex).zip(&definition.elements);
    let mut nodes = all.filter(|it| is_decision(it.1));
    nodes.any(|(node, _)| !avoids(&taken, node) && avoids(&others, node))
}

/// True for a variable that holds a decision or the end of a call, or is computed from one.
pub(super) fn is_result(ctx: &Ctx<'_>, name: &str) -> bool {
    [DECISION, DECISIONS].contains(&name)
        || OUTCOME_VARIABLES.contains(&name)
        || ctx.model.is_computed_from_result(name)
}

/// True if a choice is the default line, and that can lead to an approval without passing a node.
fn takes_default_on(
    ctx: &Ctx<'_>,
    at: ElementIndex,
    choice: &Decision,
    node: ElementIndex,
) -> bool {
    let definition = ctx.model.definition();
    let default = ctx.element(at).default_flow.filter(|it| choice.flows == [*it]);
    default.is_some_and(|it| {
        can_approve(definition, Point::In(definition.flow(it).target), Some(node))
    })
}
