//! Finds ends that count as completed although the line for a reject leads to them. A caller of the
//! process would go on as if it were approved.
//!
//! The line for a reject is found by evaluating the conditions, once after a reject of the task and
//! once after an approval.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, FlowIndex, OnReject, Throw};
use expr::Value;

use super::{Model, ModelProblem, unbound_verdicts};
use crate::approval::verdict;
use crate::command::Variables;
use crate::data::evaluate::DECISIONS;
use crate::instance::DECISION;
use crate::limits::Limits;
use crate::{APPROVE, REJECT};

/// Most elements that the walks of one process look at. Tasks beyond this get no notice.
const WALK_STEPS_MAX: usize = 200_000;

impl ModelProblem {
    /// Rule of the notice for an end that counts as completed after a reject.
    pub const REJECT_COMPLETES: &'static str = "reject-ends-completed";
}

/// A token that follows the reject of one task.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Token {
    at: ElementIndex,
    /// True once it has taken a line that it would not take after an approval.
    is_on_reject_line: bool,
    /// True once people have approved another task, so that `decision` is theirs.
    is_past_people: bool,
}

/// One notice for each such end. A verdict that `unbound` suggests to bind counts as bound.
pub(super) fn notices(
    model: &Model,
    unbound: &[ModelProblem],
    limits: &Limits,
) -> Vec<ModelProblem> {
    let definition = &model.definition;
    let (mut ends, mut steps_left) = (BTreeMap::new(), WALK_STEPS_MAX);
    let goes_on = |it: &Element| {
        matches!(&it.kind, ElementKind::UserTask(task)
            if matches!(task.rules().on_reject, OnReject::Line | OnReject::Unsaid))
    };
    for (task, element) in definition.indexed() {
        if goes_on(element) && steps_left > 0 {
            let bound = [APPROVE, REJECT].map(|word| verdict::variable(element, word));
            let verdict = unbound_verdicts::suggested(unbound, &element.id);
            let verdict = verdict.map_or(bound, |it| it.map(Some));
            for end in ends_after_reject(model, task, &verdict, limits, &mut steps_left) {
                ends.entry(end).or_insert(&element.id);
            }
        }
    }
    let notice = |(end, task): (ElementIndex, &String)| ModelProblem {
        rule: ModelProblem::REJECT_COMPLETES,
        element: Some(definition.element(end).id.clone()),
        position: definition.element(end).position,
        message: format!(
            "the line for a reject of {task} leads to this end, which counts as completed; a process \
             that calls this one would go on"
        ),
        hint: "Let the line end at an end event with quorate:outcomeClass=\"rejected\".".to_owned(),
        about: Box::new(bpmn::Particulars {
            elements: vec![task.clone()],
            ..bpmn::Particulars::default()
        }),
    };
    ends.into_iter().map(notice).collect()
}

fn ends_after_reject(
    model: &Model,
    task: ElementIndex,
    verdict: &[Option<(Arc<str>, Value)>; 2],
    limits: &Limits,
    steps_left: &mut usize,
) -> Vec<ElementIndex> {
    let definition = &model.definition;
    let first = Token { at: task, is_on_reject_line: false, is_past_people: false };
    let (mut open, mut seen, mut ends) = (vec![first], BTreeSet::new(), Vec::new());
    let seen_by = [APPROVE, REJECT].map(|word| decisions(model, task, word));
    *steps_left = steps_left.saturating_sub(definition.elements.len() / 16);
    while let Some(token) = open.pop().filter(|_| *steps_left > 0) {
        *steps_left -= 1;
        let element = definition.element(token.at);
        if let ElementKind::EndEvent(end) = &element.kind {
            let throws = |it: &Throw| matches!(it, Throw::Error { .. } | Throw::Escalation { .. });
            match element.parent {
                _ if end.rejected || end.throws.iter().any(throws) => {}
                Some(at) => open.extend(Some(Token { at, ..token }).filter(|it| seen.insert(*it))),
                None => ends.extend(token.is_on_reject_line.then_some(token.at)),
            }
            continue;
        }
        let [approved, rejected] = [0, 1].map(|word| {
            let last = if token.is_past_people { APPROVE } else { [APPROVE, REJECT][word] };
            let known = [(DECISION, Value::from(last)), (DECISIONS, seen_by[word].clone())];
            let mut known = Variables::from(known.map(|(name, value)| (name.into(), value)));
            if !token.is_past_people {
                known.extend(verdict[word].clone());
            }
            possible(model, element, &known, limits)
        });
        for flow in rejected {
            let at = definition.flow(flow).target;
            let is_on_reject_line = token.is_on_reject_line || !approved.contains(&flow);
            let is_person = matches!(definition.element(at).kind, ElementKind::UserTask(_));
            // People on the line for a reject may amend the request, or overrule the reject.
            if at == task || (is_person && is_on_reject_line) {
                continue;
            }
            let is_past_people = token.is_past_people || is_person;
            let next = Token { at, is_on_reject_line, is_past_people };
            open.extend(Some(next).filter(|it| seen.insert(*it)));
        }
    }
    ends
}

/// The value of `decisions` if one task has this word and all others are approved.
fn decisions(model: &Model, task: ElementIndex, word: &str) -> Value {
    let elements = model.definition.indexed();
    let tasks = elements.filter(|(_, it)| matches!(it.kind, ElementKind::UserTask(_)));
    let entries = tasks.map(|(at, it)| {
        (Arc::from(it.id.as_str()), Value::from(if at == task { word } else { APPROVE }))
    });
    Value::Context(entries.collect::<BTreeMap<Arc<str>, Value>>().into())
}

/// The lines that a token may take if only the decisions are known.
fn possible(model: &Model, from: &Element, known: &Variables, limits: &Limits) -> Vec<FlowIndex> {
    let holds = |flow: FlowIndex| {
        let Some(condition) = &model.definition.flow(flow).condition else { return Some(true) };
        let program = model.program(condition);
        let is_known = |name: &Arc<str>| known.contains_key(name);
        if !program.names().iter().any(is_known) {
            return None;
        }
        match expr::evaluate(program, known, &limits.expr) {
            Ok(Value::Bool(holds)) => Some(holds),
            _ => None,
        }
    };
    let (mut flows, mut is_one_sure) = (Vec::new(), false);
    for flow in from.outgoing.iter().copied().filter(|it| Some(*it) != from.default_flow) {
        let holds = holds(flow);
        flows.extend((holds != Some(false)).then_some(flow));
        is_one_sure |= holds == Some(true);
        if is_one_sure && matches!(from.kind, ElementKind::ExclusiveGateway) {
            break;
        }
    }
    flows.extend(from.default_flow.filter(|_| !is_one_sure));
    flows
}
