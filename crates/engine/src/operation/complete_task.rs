//! Complete: a person's decision, and everything up to the next wait states, as one unit.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{
    check_bytes, check_candidate, check_operator, check_text, check_variables, check_version,
    find_item, may_act,
};
use crate::approval;
use crate::command::{CompleteTask, Variables};
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::data::fields::examine::Occasion;
use crate::data::{fields, form};
use crate::event::TaskDecided;
use crate::flow::region;
use crate::instance::DECISION;
use crate::rejection::Rejection;

pub(crate) fn complete(ctx: &mut Ctx<'_>, command: &CompleteTask) -> Result<(), Rejection> {
    let CompleteTask {
        task,
        operator,
        decision,
        opinion,
        signature,
        variables,
        expected_version,
        batch,
        dry_run: _,
    } = command;
    check_version(ctx, *expected_version)?;
    check_operator(ctx, operator)?;
    let id = find_item(ctx, task, Some(operator))?;
    let (task, item) = ctx.state().item(id).ok_or(Rejection::TaskNotOpen(id))?;
    may_act(&item.data, operator)?;
    approval::check_owner(item)?;
    let activity = ctx.state().activity(task).ok_or(Rejection::TaskNotOpen(id))?;
    let (branch, element) = (activity.branch, activity.element);
    check_candidate(ctx, id, operator)?;
    if *batch {
        check_batchable(ctx, element)?;
    }
    let decision_bytes = decision.as_ref().map_or(0, String::len);
    check_bytes("the decision", decision_bytes, ctx.limits.id_bytes_max)?;
    check_text(ctx, "the opinion", opinion.as_deref().unwrap_or(""))?;
    form::check_places(ctx, id, variables, *expected_version)?;
    let variables = &form::written(ctx, task, variables)?;
    let place = match approval::step_of(ctx.state(), task) {
        Some(_) => Place::Seen(branch),
        None => ctx.place_of_results(branch, element),
    };
    let (decision, brought) = word_of(ctx, element, decision.as_deref(), variables);
    let word = decision.as_deref();
    if approval::is_approval(word) {
        form::check_seen(ctx, task, &command.variables, variables)?;
    }
    let checked = fields::check_work(ctx, task, Occasion::Change, variables);
    unless_planned(ctx, element, checked)?;
    check_variables(ctx, place, variables)?;
    fields::put_off::check_put_off(ctx, element, word, variables)?;
    let checked = approval::check_decision(ctx, task, word, opinion.as_deref());
    unless_planned(ctx, element, checked)?;
    if approval::step_of(ctx.state(), task).is_none() {
        let checked = form::check_required(ctx, branch, element, word, variables);
        unless_planned(ctx, element, checked)?;
    }
    let signature = signature.as_ref();
    // The form that is signed follows from the rows as they were sent.
    let sent = &command.variables;
    let checked = approval::check_signature(ctx, id, operator, word, sent, signature);
    let signature = unless_planned(ctx, element, checked)?;

    if let Some(signature) = signature.flatten() {
        approval::sign(ctx, id, operator, word, signature);
    }
    if !ctx.state().task(task).is_some_and(|found| approval::is_plain(found, task)) {
        approval::decide(ctx, id, operator, word, opinion.as_deref(), &brought);
        return Ok(());
    }
    let decided = TaskDecided::plain(id, operator.user.clone(), decision.clone(), ctx.now);
    ctx.emit(TaskDecided { opinion: opinion.clone(), ..decided });
    region::close_attached(ctx, id);
    approval::copies_decided(ctx, branch, element, word);
    ctx.bring(branch, element, &brought);
    approval::leave(ctx, branch, element, word, Some(&operator.user), opinion.as_deref());
    Ok(())
}

/// The word of a decision, and the other variables. A variable `decision` is the word if no decision is
/// given, where people approve by rules, or if it says no and no expression reads it. It is not stored
/// beside a word.
fn word_of(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    decision: Option<&str>,
    variables: &Variables,
) -> (Option<String>, Variables) {
    let has_rules = matches!(&ctx.element(element).kind, ElementKind::UserTask(task) if task.approval.is_some());
    let in_variables = || match variables.get(DECISION) {
        Some(Value::String(word))
            if has_rules || (crate::is_refusal(word) && !ctx.model.reads_decision()) =>
        {
            Some(word.to_string())
        }
        _ => None,
    };
    let word = decision.map(str::to_owned).or_else(in_variables);
    let mut brought = variables.clone();
    if word.is_some() {
        brought.remove(DECISION);
    }
    (word, brought)
}

/// Refuses a decision if a person still has to enter something. A plan only reports this and
/// continues.
fn unless_planned<T>(
    ctx: &mut Ctx<'_>,
    element: ElementIndex,
    checked: Result<T, Rejection>,
) -> Result<Option<T>, Rejection> {
    let only_asks = |refusal: &Rejection| match refusal {
        Rejection::FieldInvalid { problems } => fields::only_asks(problems),
        Rejection::OpinionRequired { .. }
        | Rejection::SignatureRequired { .. }
        | Rejection::FieldRequired { .. } => true,
        _ => false,
    };
    match checked {
        Err(refusal) if ctx.dry_run && only_asks(&refusal) => {
            ctx.warn(refusal.code(), Some(element), refusal.to_string());
            Ok(None)
        }
        other => other.map(Some),
    }
}

/// Refuses to decide a task in a batch if the rules of its node require that it is looked at alone.
fn check_batchable(ctx: &Ctx<'_>, element: ElementIndex) -> Result<(), Rejection> {
    let node = ctx.element(element);
    match &node.kind {
        ElementKind::UserTask(task) if !task.rules().batchable => {
            Err(Rejection::OperationNotPossible {
                operation: "batch-complete",
                reason: format!(
                    "tasks of node {} are decided one by one; complete it by itself",
                    node.id
                ),
            })
        }
        _ => Ok(()),
    }
}
