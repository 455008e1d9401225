//! A variable that the file binds to the decision of a task.
//!
//! An output mapping sets it, so nobody else does. A caller may send it in the place of a decision, but it
//! never turns a refusal into an approval.

use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, FieldAccess, Verdict, VerdictValue};
use expr::Value;

use crate::account::words::is_yes;
use crate::command::CompleteTask;
use crate::ctx::Ctx;
use crate::data::form;
use crate::element::{handler, io_mapping};
use crate::key::LocalId;
use crate::model::readers;
use crate::rejection::Rejection;
use crate::{APPROVE, REJECT, is_refusal};

fn of(element: &Element) -> Option<&Verdict> {
    let ElementKind::UserTask(task) = &element.kind else { return None };
    task.verdict.as_deref()
}

pub(crate) fn name(element: &Element) -> Option<&str> {
    of(element).map(|it| it.variable.as_str())
}

fn value(bound: &VerdictValue) -> Value {
    match bound {
        VerdictValue::Flag(flag) => Value::Bool(*flag),
        VerdictValue::Number(number) => Value::from(*number),
        VerdictValue::Word(word) => Value::from(word.as_str()),
    }
}

/// The bound variable of a task, with its value after this decision.
pub(crate) fn variable(element: &Element, word: &str) -> Option<(Arc<str>, Value)> {
    let verdict = of(element)?;
    let bound = if is_refusal(word) { &verdict.reject } else { &verdict.approve };
    Some((verdict.variable.as_str().into(), value(bound)))
}

/// The same as the mapping sets it: a text variable takes a word of its own as it is.
pub(crate) fn after(element: &Element, word: &str) -> Option<(Arc<str>, Value)> {
    let (name, bound) = variable(element, word)?;
    let is_own = of(element)?.has_words() && word != REJECT && !is_yes(word);
    Some((name, if is_own { Value::from(word) } else { bound }))
}

/// A completion of a task with a bound variable, or of its temporary step, with that variable turned into its
/// decision. None for other tasks. Refuses a value that is no decision, and an approval with the value of a refusal.
pub(crate) fn as_decision(
    ctx: &Ctx<'_>,
    task: LocalId,
    command: &CompleteTask,
) -> Result<Option<CompleteTask>, Rejection> {
    let element = ctx.state().activities()[&task].element;
    let is_step = super::step_of(ctx.state(), task).is_some();
    let Some(verdict) = of(ctx.element(element)) else { return Ok(None) };
    let [approve, reject] = [&verdict.approve, &verdict.reject].map(|it| value(it).to_text());
    let name = verdict.variable.as_str();
    let refuse = |why: String| {
        let reason = format!(
            "{why}; {name} stands for the decision of this node: {approve} approves, and {reject} rejects"
        );
        Rejection::OperationNotPossible { operation: "complete_task", reason }
    };
    let has_own_line = |word: &str| {
        verdict.has_words() && readers::words_behind(ctx.model, element).contains(word)
    };
    let plain = |word: String| match word {
        _ if word == approve => Ok(APPROVE.to_owned()),
        _ if word == reject => Ok(REJECT.to_owned()),
        _ if is_yes(&word) && !has_own_line(&word) => Ok(APPROVE.to_owned()),
        _ if verdict.has_words() || is_refusal(&word) => Ok(word),
        _ => Err(refuse(format!("`{word}` is no decision"))),
    };
    let mut command = command.clone();
    let has_field = form::fields_of(ctx.model, element).access(name) == FieldAccess::Required
        || ctx.model.node_form(element).iter().any(|it| it.field.name == name);
    let is_asked = command.variables.contains_key(name) || (has_field && !is_step);
    let sent = command.variables.remove(name).filter(|it| *it != Value::Null);
    let sent = sent.map(|it| it.to_text()).filter(|it| !it.is_empty());
    let said = command.decision.take().map(plain).transpose()?;
    command.decision = match (said, sent) {
        (Some(said), _) if is_refusal(&said) => Some(said),
        (Some(said), Some(sent)) if plain(sent.clone())? != said => {
            return Err(refuse(format!("the decision is `{said}`, but {name} is {sent}")));
        }
        (None, Some(sent)) => Some(plain(sent)?),
        (None, None) if is_asked && !ctx.is_preview => {
            return Err(refuse(format!("there is no decision, and {name} is empty")));
        }
        (said, _) => said,
    };
    Ok(Some(command))
}

/// True if the variable was set before listeners, and stays as they have left it. They can't lift a refusal.
pub(crate) fn is_left_to_listeners(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    of(ctx.element(element)).is_some()
        && handler::has(ctx, element, handler::Phase::After)
        && ctx.state().branch(branch).path.last().is_some_and(|it| it.done.is_some())
        && !ctx.state().decision_of(branch).is_some_and(is_refusal)
}

/// Sets the bound variable for the listeners that come before the output mappings.
pub(crate) fn set(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let source = ctx.element(element);
    let mapping = of(source).and(source.extras().outputs.get(..1));
    if let Some(Ok(variables)) = mapping.map(|it| io_mapping::evaluated(ctx, branch, it)) {
        ctx.set_variables_around(branch, &variables);
    }
}
