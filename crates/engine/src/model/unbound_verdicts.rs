//! Notices for tasks whose reject does not take the way that the file has drawn for it.
//!
//! If the lines behind a task seem to read its verdict from a variable, the notice suggests the binding.
//! The engine itself never acts on such a guess.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, Flow, OnReject, Particulars};
use expr::{Program, Value};

use super::readers::{self, Carrier};
use super::{Model, ModelProblem, results};
use crate::account::words::is_yes;
use crate::command::Variables;
use crate::data::evaluate::is_told_by_instance;
use crate::instance::OUTCOME_VARIABLES;
use crate::limits::Limits;
use crate::{APPROVE, REJECT, is_refusal};

/// A variable is a verdict if its name contains one of these.
const STEMS: [&str; 11] = [
    "pass", "approv", "agree", "accept", "audit", "verdict", "outcome", "result", "同意", "通过",
    "审批",
];
/// Most lines behind one task that are looked at.
const LINES_MAX: usize = 32;

impl ModelProblem {
    /// Rule of the notice for a verdict in a variable that a reject does not set.
    pub const VERDICT: &'static str = "verdict-not-bound";
}

/// A task behind which nothing is drawn for a refusal gets no notice: its reject can only mean the end.
pub(super) fn notices(model: &Model, limits: &Limits) -> Vec<ModelProblem> {
    let (mut found, mut drawn) = (Vec::new(), Vec::new());
    let computed: BTreeSet<&str> = model.definition.elements.iter().flat_map(results).collect();
    for at in model.main.iter().copied() {
        let element = model.definition.element(at);
        let ElementKind::UserTask(task) = &element.kind else { continue };
        if task.rules().on_reject != OnReject::Unsaid {
            continue;
        }
        let lines = lines_behind(model, at);
        let is_bound_elsewhere = |name: &str| model.is_computed_from_result(name);
        let is_free = |name: &str| {
            !OUTCOME_VARIABLES.contains(&name)
                && (!computed.contains(name) || is_bound_elsewhere(name))
        };
        let reads = |it: &Flow| {
            it.condition.iter().flat_map(|it| model.read_by(it)).cloned().collect::<Vec<_>>()
        };
        let names: BTreeSet<_> = lines.iter().copied().flat_map(reads).collect();
        let names = names.iter().filter(|it| is_free(it) && !is_told_by_instance(it));
        let mut bindings = names.filter_map(|it| binding(model, element, &lines, it, limits));
        if readers::may_read(model, at, vec![Carrier::behind(at)]) {
            drawn.push(at);
        } else if let Some(notice) = bindings.next() {
            found.push(notice);
        } else if lines.iter().any(|it| says(model, it) == Some(false)) {
            drawn.push(at);
        }
    }
    found.extend(model.refusals(drawn));
    found
}

/// The variable that one of these notices suggests to bind at a task, with its value after an approval and
/// after a refusal.
pub(super) fn suggested(notices: &[ModelProblem], task: &str) -> Option<[(Arc<str>, Value); 2]> {
    let is_it = |it: &&ModelProblem| {
        it.rule == ModelProblem::VERDICT && it.element.as_deref() == Some(task)
    };
    let [name, approve, reject] = &notices.iter().find(is_it)?.about.names[..] else { return None };
    Some([approve, reject].map(|it| (name.as_str().into(), read(it))))
}

/// The lines of the choices that follow a task before other people have decided.
fn lines_behind(model: &Model, task: ElementIndex) -> Vec<&Flow> {
    let definition = &model.definition;
    let (mut todo, mut seen, mut lines) = (vec![task], BTreeSet::new(), Vec::new());
    while let Some(at) = todo.pop().filter(|_| seen.len() < LINES_MAX) {
        let flows = definition.element(at).outgoing.iter().take(LINES_MAX);
        let flows: Vec<&Flow> = flows.map(|it| definition.flow(*it)).collect();
        let is_choice = flows.iter().any(|it| it.condition.is_some());
        for flow in flows {
            lines.extend(is_choice.then_some(flow));
            let is_person =
                matches!(definition.element(flow.target).kind, ElementKind::UserTask(_));
            todo.extend(Some(flow.target).filter(|it| !is_person && seen.insert(*it)));
        }
    }
    lines
}

/// Whether a line is drawn for an approval or for a refusal, if its name or its end says so.
fn says(model: &Model, line: &Flow) -> Option<bool> {
    let target = &model.definition.element(line.target).kind;
    let refuses = matches!(target, ElementKind::EndEvent(end) if end.rejected);
    line.name.as_deref().and_then(meaning).or(refuses.then_some(false))
}

fn meaning(word: &str) -> Option<bool> {
    let approves = is_yes(word) || ["true", "1", "Y", "y", "是"].contains(&word);
    if is_refusal(word) { Some(false) } else { approves.then_some(true) }
}

/// The notice for a variable that these lines seem to read as the verdict of a task.
fn binding(
    model: &Model,
    task: &Element,
    lines: &[&Flow],
    name: &str,
    limits: &Limits,
) -> Option<ModelProblem> {
    let conditions =
        lines.iter().filter_map(|it| Some((*it, model.program(it.condition.as_ref()?))));
    let conditions: Vec<_> = conditions.filter(|(_, it)| it.names().contains(name)).collect();
    let holds = |program: &Program, value: &Value| {
        let known = Variables::from([(name.into(), value.clone())]);
        expr::evaluate(program, &known, &limits.expr).ok() == Some(Value::Bool(true))
    };
    let values = values(conditions.iter().map(|(_, it)| *it), name);
    let by_line = |value: &Value| {
        conditions.iter().filter(|(_, it)| holds(it, value)).find_map(|(it, _)| says(model, it))
    };
    // A flag such as `rejected` is true for a refusal.
    let by_word = |value: &Value| match value {
        Value::Bool(flag) => Some(*flag != is_refusal(name)),
        _ => meaning(&value.to_text()),
    };
    let find =
        |wanted| values.iter().find(|it| by_line(it).or_else(|| by_word(it)) == Some(wanted));
    let is_compared_with_word = |it: &Value| matches!(it, Value::String(word) if is_yes(word) || (word.len() > 1 && &**word != "false" && is_refusal(word)));
    let is_named = is_refusal(name) || STEMS.iter().any(|it| name.to_lowercase().contains(it));
    let is_drawn = lines.iter().any(|it| says(model, it) == Some(false))
        && values.iter().any(|it| by_line(it).is_some());
    if !is_named && !is_drawn && !values.iter().any(is_compared_with_word) {
        return None;
    }
    let (approve, reject) = match (find(true), find(false)) {
        (Some(approve), Some(reject)) => (written(approve), written(reject)),
        (Some(approve), None) => (written(approve), opposite(approve, REJECT)),
        (None, Some(reject)) => (opposite(reject, APPROVE), written(reject)),
        (None, None) => return None,
    };
    Some(ModelProblem {
        rule: ModelProblem::VERDICT,
        element: Some(task.id.clone()),
        position: task.position,
        message: format!(
            "the lines behind this task read {name}, which its decision does not set: a reject ends the \
             instance without taking them, and an approval has to bring the variable"
        ),
        hint: format!(
            "If that is its verdict, add <quorate:verdict variable=\"{name}\" approve=\"{approve}\" \
             reject=\"{reject}\"/> to the extensionElements of the task."
        ),
        about: Box::new(Particulars {
            names: vec![name.to_owned(), approve, reject],
            ..Particulars::default()
        }),
    })
}

/// The constants with which conditions on a variable alone compare it. Without any, it is true or false.
fn values<'a>(conditions: impl Iterator<Item = &'a Program>, name: &str) -> Vec<Value> {
    let mut values = Vec::new();
    for program in conditions.filter(|it| it.names().len() == 1) {
        let texts: Vec<_> = program.texts().filter(|it| *it != name).map(Value::from).collect();
        let words =
            program.source().split(|it: char| !it.is_alphanumeric() && it != '-' && it != '_');
        let numbers = words.filter_map(|it| it.parse::<i64>().ok()).filter(|_| texts.is_empty());
        values.extend(numbers.map(Value::from).chain(texts.iter().cloned()));
    }
    if values.is_empty() { vec![Value::Bool(true), Value::Bool(false)] } else { values }
}

/// A value as `quorate:verdict` writes it.
fn written(value: &Value) -> String {
    let text = value.to_text();
    let is_unclear = text.parse::<bool>().is_ok() || text.parse::<i64>().is_ok();
    if is_unclear && matches!(value, Value::String(_)) { format!("'{text}'") } else { text }
}

/// The value that [`written`] has written.
fn read(written: &str) -> Value {
    let flag = written.parse().map(Value::Bool).ok();
    let number = || written.parse::<i64>().map(Value::from).ok();
    flag.or_else(number).unwrap_or_else(|| Value::from(written.trim_matches('\'')))
}

/// A value for the decision that the lines do not name.
fn opposite(value: &Value, word: &str) -> String {
    let written = written(value);
    let other = match written.trim_matches('\'') {
        "true" => "false",
        "false" => "true",
        "0" => "1",
        number if number.parse::<i64>().is_ok() => "0",
        _ => word,
    };
    written.replace(written.trim_matches('\''), other)
}
