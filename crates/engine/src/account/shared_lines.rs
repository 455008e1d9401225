//! Lines that approvals take too.
//!
//! A refusal can make the line of an approval false, and so come to the line that is meant for other approvals,
//! such as those of small amounts. That line has not read it. To find out, the lines choose again for a request that
//! nobody has refused, with values on each side of their constants.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Expression, FlowIndex};
use expr::{Decimal, Outline, Value};

use super::own_lines::{behind, is_part_of, leads_on};
use super::telling::asks_more;
use super::trail::is_result;
use super::way::{is_decision, reach_until};
use super::{Point, calls, choices};
use crate::approval::verdict;
use crate::back::Spot;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, DECISIONS};
use crate::event::OutcomeClass;
use crate::flow::route;
use crate::instance::{DECISION, Instance, OUTCOME_VARIABLES};
use crate::key::LocalId;
use crate::{APPROVE, is_refusal};

/// Most combinations of values that are tried. With more, a line that does not ask for the refusal counts as shared.
const TRIES_MAX: usize = 2048;

/// True if the lines that a visit has taken can lead to an approval, and were not drawn for the refusal of a node.
/// `reading` has the conditions that read it, and `ends` each way in which a call could have approved.
pub(super) fn has_fallen_through(
    ctx: &Ctx<'_>,
    spot: Spot,
    node: ElementIndex,
    reading: &[&Expression],
    ends: &[Variables],
) -> bool {
    let (definition, visit) = (ctx.model.definition(), spot.visit(ctx.state()));
    let Some(choice) = &visit.decision else { return false };
    let condition = |flow: &FlowIndex| definition.flow(*flow).condition.as_ref();
    let reads = |flow: &FlowIndex| condition(flow).is_some_and(|it| reading.contains(&it));
    let asking = Vec::from_iter(choice.flows.iter().filter(|it| reads(it)).filter_map(condition));
    let mut asked = asking.iter().flat_map(|it| ctx.model.read_by(it));
    if !choice.flows.iter().any(|it| leads_on(definition, *it, node))
        || asked.any(|it| is_result(ctx, it) && !is_mixed(ctx, it))
        || (!asking.is_empty() && asks_more(ctx, visit))
    {
        return false;
    }
    // No constant says where `amount + fee > 1000` turns. Only a line for results alone can rule it out.
    if asking.is_empty()
        && !reading.iter().any(|it| is_of_results(ctx, it))
        && reading.iter().any(|it| is_unclear(ctx, it))
    {
        return true;
    }
    let sources = Sources::of_lines(ctx, visit.element);
    let Some(tries) = sources.tries(ctx, spot.branch, &choice.inputs) else {
        return asking.is_empty();
    };
    let payments = payments_at_once(ctx, visit.element, &choice.flows);
    let is_shared = |flows: &Vec<FlowIndex>| {
        let (same, more): (Vec<_>, Vec<_>) = flows.iter().partition(|it| choice.flows.contains(it));
        (same == choice.flows && (more.is_empty() || is_part_of(ctx, &same, &more, node)))
            || (asking.is_empty() && !behind(definition, &more, Some(node)).is_disjoint(&payments))
    };
    let was_lost = |flow: &FlowIndex| reads(flow) && !choice.flows.contains(flow);
    ends.iter().any(|end| {
        let choose = |values| sources.choose(ctx, (spot.branch, visit.element), values, end);
        let chosen = BTreeSet::from_iter(tries.iter().map(choose));
        chosen.iter().any(is_shared)
            && (!asking.is_empty() || chosen.iter().flatten().any(was_lost))
    })
}

/// True if nothing but decisions and the ends of calls can change the value of an expression.
fn is_of_results(ctx: &Ctx<'_>, expression: &Expression) -> bool {
    let sources = Sources::of(ctx, [expression]);
    sources.plain.is_empty() && !sources.varies
}

/// True if a condition, or a flag that it reads, may turn at a value that none of its constants gives.
fn is_unclear(ctx: &Ctx<'_>, condition: &Expression) -> bool {
    let flags = Sources::of(ctx, [condition]).steps.into_iter().map(|it| it.1);
    let all = flags.filter(|it| !is_of_results(ctx, it)).chain([condition]);
    !all.flat_map(|it| ctx.model.program(it).outlines_of_choice()).all(|it| is_plain(&it))
}

/// True if a condition only compares variables with constants.
fn is_plain(outline: &Outline) -> bool {
    match outline {
        Outline::All(parts) | Outline::Any(parts) => parts.iter().all(is_plain),
        Outline::Not(part) => is_plain(part),
        other => !matches!(other, Outline::Other(_)),
    }
}

/// The lines that an element would take with these inputs, if everybody had approved.
pub(super) fn of_approval(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    inputs: &Variables,
) -> Vec<FlowIndex> {
    let mut values = inputs.clone();
    for name in [DECISION, DECISIONS] {
        values.extend(
            evaluate::read(ctx, branch, name).map(|it| (name.into(), approved(&it, false))),
        );
    }
    let end = ["", OutcomeClass::Completed.as_str()].map(Value::from);
    let end = OUTCOME_VARIABLES.map(Arc::from).into_iter().zip(end).collect();
    Sources::of_lines(ctx, element).choose(ctx, (branch, element), &values, &end)
}

/// The same if one node had said a word instead. `is_last` makes it the `decision` there.
pub(super) fn of_word(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    (node, word): (ElementIndex, &str),
    is_last: bool,
) -> Vec<FlowIndex> {
    let tasks = ctx.model.definition().elements.iter().filter(|it| is_decision(it));
    let mut all =
        Variables::from_iter(tasks.clone().map(|it| (it.id.as_str().into(), APPROVE.into())));
    all.insert(ctx.element(node).id.as_str().into(), word.into());
    let mut said = Variables::from_iter(tasks.filter_map(|it| verdict::after(it, APPROVE)));
    said.extend(verdict::after(ctx.element(node), word));
    said.insert(DECISIONS.into(), Value::Context(all.into()));
    said.insert(DECISION.into(), if is_last { word } else { APPROVE }.into());
    Sources::of_lines(ctx, element).choose(
        ctx,
        (Instance::ROOT_BRANCH, element),
        &Variables::new(),
        &said,
    )
}

/// The payments that some lines of a gateway can lead to before anybody else decides, or a count does to which its other
/// lines add.
fn payments_at_once(
    ctx: &Ctx<'_>,
    gateway: ElementIndex,
    flows: &[FlowIndex],
) -> BTreeSet<ElementIndex> {
    let (definition, pays) = (ctx.model.definition(), |it| calls::leads_to_payment(ctx, it));
    let first = flows.iter().map(|it| Point::In(definition.flow(*it).target));
    let others = ctx.element(gateway).outgoing.iter().filter(|it| !flows.contains(it));
    let steps = Vec::from_iter(others.map(|it| definition.flow(*it).target));
    let is_count =
        |name: &Arc<str>| ctx.model.building_on(name).iter().any(|it| steps.contains(&it.0));
    let decides = |at: Point| {
        let mut read = choices::read_at(ctx, at.element()).peekable();
        let is_gateway = matches!(ctx.element(at.element()).kind, ElementKind::ExclusiveGateway);
        (is_decision(ctx.element(at.element())) && !pays(at.element()))
            || (is_gateway && read.peek().is_some() && read.all(is_count))
    };
    reach_until(definition, first, decides)
        .into_iter()
        .map(Point::element)
        .filter(|it| pays(*it))
        .collect()
}

/// True for a variable that the engine can compute again, and that is made of results and of other values.
fn is_mixed(ctx: &Ctx<'_>, name: &str) -> bool {
    let sources = Sources::of(ctx, formula(ctx, name));
    (sources.varies || !sources.plain.is_empty()) && sources.unknown.is_empty()
}

/// The expression that has made a variable of a result. None if a decision table has.
fn formula<'m>(ctx: &Ctx<'m>, name: &str) -> Option<&'m Expression> {
    let made = ctx.model.computing(name).filter(|it| ctx.state().visits(it.at.element()) > 0);
    let is_table = |at| matches!(ctx.element(at).kind, ElementKind::BusinessRuleTask(_));
    made.last().filter(|it| !is_table(it.at.element())).map(|it| &it.expression)
}

/// What some expressions are made of.
#[derive(Default)]
struct Sources<'m> {
    /// The variables that are computed from results, each behind those that it reads.
    steps: Vec<(&'m Arc<str>, &'m Expression)>,
    /// Those among them that can't be computed again, such as a count.
    unknown: BTreeSet<&'m Arc<str>>,
    /// The variables that have nothing to do with results.
    plain: BTreeSet<&'m Arc<str>>,
    constants: Vec<&'m Value>,
    /// True if one of them reads the clock.
    varies: bool,
}

impl<'m> Sources<'m> {
    fn of(ctx: &Ctx<'m>, expressions: impl IntoIterator<Item = &'m Expression>) -> Self {
        let (mut sources, mut met) = (Self::default(), BTreeSet::new());
        expressions.into_iter().for_each(|it| sources.add(ctx, it, &mut met));
        sources
    }

    fn of_lines(ctx: &Ctx<'m>, element: ElementIndex) -> Self {
        let lines = ctx.element(element).outgoing.iter().map(|it| ctx.model.definition().flow(*it));
        Self::of(ctx, lines.filter_map(|it| it.condition.as_ref()))
    }

    fn add(&mut self, ctx: &Ctx<'m>, source: &'m Expression, met: &mut BTreeSet<&'m Arc<str>>) {
        self.constants.extend(ctx.model.program(source).constants());
        self.varies |= ctx.model.program(source).varies();
        // `a and b` is one name only if there is such a variable.
        let (program, state) = (ctx.model.program(source), ctx.state());
        let signed = program.signed_names().iter();
        for name in program.names().iter().chain(signed.filter(|it| state.changed_at(it) > 0)) {
            if !is_result(ctx, name) {
                self.plain.insert(name);
            } else if let Some(formula) = formula(ctx, name).filter(|_| met.insert(name)) {
                self.add(ctx, formula, met);
                self.steps.push((name, formula));
            } else if ctx.model.is_computed_from_result(name)
                && self.steps.iter().all(|it| it.0 != name)
            {
                self.unknown.insert(name);
            }
        }
    }

    /// All combinations of values, each without a refusal. None if there are too many.
    fn tries(&self, ctx: &Ctx<'_>, branch: LocalId, inputs: &Variables) -> Option<Vec<Variables>> {
        // The inputs also hold what beans have answered.
        let mut names = self.plain.clone();
        names.extend(inputs.keys().filter(|it| !is_result(ctx, it)));
        if !names.is_empty() {
            names.extend(&self.unknown);
        }
        let read = |name: &str| {
            let seen = inputs.get(name).cloned();
            seen.or_else(|| evaluate::read(ctx, branch, name)).unwrap_or(Value::Null)
        };
        let seen = Variables::from_iter(names.into_iter().map(|it| (it.clone(), read(it))));
        let borders = Vec::from_iter(self.constants.iter().copied().chain(seen.values()));
        let mut values: BTreeMap<Arc<str>, Vec<Value>> =
            seen.iter().map(|(name, it)| (name.clone(), others(it, &borders))).collect();
        for name in [DECISION, DECISIONS] {
            let words = [true, false].map(|keeps_words| approved(&read(name), keeps_words));
            values.insert(name.into(), distinct(words));
        }
        values.into_iter().try_fold(vec![inputs.clone()], |all, (name, values)| {
            let with = |(mut known, value): (Variables, &Value)| {
                known.insert(name.clone(), value.clone());
                known
            };
            let pairs = all.iter().flat_map(|known| values.iter().map(|it| (known.clone(), it)));
            (all.len() * values.len() <= TRIES_MAX).then(|| pairs.map(with).collect())
        })
    }

    /// The lines that an element takes with some values. What is `given` is not computed, and a condition that
    /// fails is false.
    fn choose(
        &self,
        ctx: &Ctx<'_>,
        (branch, element): (LocalId, ElementIndex),
        values: &Variables,
        given: &Variables,
    ) -> Vec<FlowIndex> {
        let mut values = values.clone();
        values.extend(given.clone());
        for (name, formula) in self.steps.iter().filter(|it| !given.contains_key(it.0)) {
            let value = evaluate::value_with(ctx, branch, formula, &values);
            values.insert((*name).clone(), value.unwrap_or(Value::Null));
        }
        let is_open = |flow| route::is_open(ctx, branch, flow, &values, &mut Variables::new());
        route::lines(ctx, element, |it| Ok(is_open(it) == Ok(true))).unwrap_or_default()
    }
}

/// A decision, or all of them, with approvals in the place of refusals, or of all words.
fn approved(said: &Value, keeps_words: bool) -> Value {
    match said {
        Value::Context(all) => {
            let each = all.iter().map(|(node, it)| (node.clone(), approved(it, keeps_words)));
            Value::Context(Variables::from_iter(each).into())
        }
        Value::String(word) if is_refusal(word) || !keeps_words => Value::from(APPROVE),
        other => other.clone(),
    }
}

/// A value, and those of its kind that may make a condition choose otherwise. Null stands for any other list, date
/// or context.
fn others(value: &Value, borders: &[&Value]) -> Vec<Value> {
    let numbers = borders.iter().filter_map(|it| match it {
        Value::Number(at) => {
            Some([at.checked_sub(Decimal::ONE), Ok(*at), at.checked_add(Decimal::ONE)])
        }
        _ => None,
    });
    let numbers = numbers.flatten().flatten().map(Value::Number).chain([Value::from(0_i64)]);
    let texts = borders.iter().copied().filter(|it| matches!(it, Value::String(_))).cloned();
    let (texts, flags) = (texts.chain([Value::from("")]), [true, false].map(Value::Bool));
    let mut all = vec![value.clone()];
    match value {
        Value::Number(_) => all.extend(numbers),
        Value::String(_) => all.extend(texts),
        Value::Bool(_) => all.extend(flags),
        Value::Null => all.extend(numbers.chain(texts).chain(flags)),
        Value::Context(entries) => {
            for (key, entry) in entries.iter() {
                all.extend(others(entry, borders).into_iter().map(|it| {
                    let mut entries = entries.as_ref().clone();
                    entries.insert(key.clone(), it);
                    Value::Context(entries.into())
                }));
            }
            all.push(Value::Null);
        }
        _ => all.push(Value::Null),
    }
    all.extend(borders.contains(&&Value::Null).then_some(Value::Null));
    distinct(all)
}

fn distinct(values: impl IntoIterator<Item = Value>) -> Vec<Value> {
    let mut all = Vec::new();
    for value in values {
        if !all.contains(&value) {
            all.push(value);
        }
    }
    all
}
