//! Complete: a person's decision, and everything up to the next wait states, as one unit.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{
    check_bytes, check_candidate, check_operator, check_text, check_variables, check_version,
    find_item, may_act,
};
use crate::account::rules;
use crate::approval::{self, verdict};
use crate::command::{CompleteTask, Variables};
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::data::fields::examine::Occasion;
use crate::data::{fields, form};
use crate::event::TaskDecided;
use crate::flow::region;
use crate::instance::DECISION;
use crate::key::LocalId;
use crate::rejection::Rejection;

pub(crate) fn complete(ctx: &mut Ctx<'_>, command: &CompleteTask) -> Result<(), Rejection> {
    let CompleteTask { task, operator, expected_version, batch, .. } = command;
    check_version(ctx, *expected_version)?;
    check_operator(ctx, operator)?;
    let id = find_item(ctx, task, Some(operator))?;
    let (task, item) = ctx.state().item(id).ok_or(Rejection::TaskNotOpen(id))?;
    may_act(&item.data, operator)?;
    approval::check_owner(item)?;
    let activity = ctx.state().activity(task).ok_or(Rejection::TaskNotOpen(id))?;
    check_candidate(ctx, id, operator)?;
    if *batch {
        check_batchable(ctx, activity.element)?;
    }
    let bound = verdict::as_decision(ctx, task, command)?;
    let voter = rules::Voter::of(ctx, id, operator);
    decide(ctx, task, id, bound.as_ref().unwrap_or(command))?;
    rules::decided(ctx, &voter)
}

/// Decides a work item of a task. The operator may do that.
fn decide(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    id: LocalId,
    command: &CompleteTask,
) -> Result<(), Rejection> {
    let CompleteTask {
        operator, decision, opinion, signature, variables, expected_version, ..
    } = command;
    let activity = &ctx.state().activities()[&task];
    let (branch, element) = (activity.branch, activity.element);
    let decision_bytes = decision.as_ref().map_or(0, String::len);
    check_bytes("the decision", decision_bytes, ctx.limits.id_bytes_max)?;
    check_text(ctx, "the opinion", opinion.as_deref().unwrap_or(""))?;
    form::check_places(ctx, id, variables, *expected_version)?;
    let (entered, variables) = &entered(ctx, task, decision.as_deref(), variables)?;
    let place = match approval::step_of(ctx.state(), task) {
        Some(_) => Place::Seen(branch),
        None => ctx.place_of_results(branch, element),
    };
    let (decision, brought) = word_of(ctx, (branch, element), decision.as_deref(), variables);
    let word = decision.as_deref();
    if approval::is_approval(word) {
        form::check_seen(ctx, task, &command.variables, variables)?;
    }
    let checked = fields::check_work(ctx, task, Occasion::Change, entered);
    unless_planned(ctx, element, checked)?;
    check_variables(ctx, place, variables)?;
    fields::put_off::check_put_off(ctx, element, word, variables)?;
    let checked = approval::check_decision(ctx, task, word, opinion.as_deref());
    unless_planned(ctx, element, checked)?;
    if approval::step_of(ctx.state(), task).is_none() {
        let mut filled = variables.clone();
        filled.extend(verdict::variable(ctx.element(element), word.unwrap_or(crate::APPROVE)));
        let checked = form::check_required(ctx, branch, element, word, &filled);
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

/// What the form of a task judges, and what is written. The two differ if the form of the node asks for the variable
/// that is bound to the decision: its conditions read that, but only the mapping sets it.
fn entered(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    decision: Option<&str>,
    sent: &Variables,
) -> Result<(Variables, Variables), Rejection> {
    let element = ctx.state().activities()[&task].element;
    let is_asked = |name: &str| {
        approval::step_of(ctx.state(), task).is_none()
            && ctx.model.node_form(element).iter().any(|it| it.field.name == name)
            && form::fields_of(ctx.model, element).access(name).may_write()
    };
    let bound = verdict::variable(ctx.element(element), decision.unwrap_or(crate::APPROVE));
    let (bound, mut sent) = (bound.filter(|it| is_asked(&it.0)), sent.clone());
    sent.extend(bound.clone());
    let judged = form::written(ctx, task, &sent)?;
    let mut written = judged.clone();
    written.retain(|name, _| bound.as_ref().is_none_or(|it| it.0 != *name));
    Ok((judged, written))
}

/// The word of a decision, and the other variables. A variable `decision` is the word if no decision is
/// given, where people approve by rules, or if it says no and no expression reads it. It is not stored
/// beside a word. An older one does not speak for people who approve by rules.
fn word_of(
    ctx: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    decision: Option<&str>,
    variables: &Variables,
) -> (Option<String>, Variables) {
    let has_rules = ctx.model.has_approval_rules(element);
    let in_variables = || match variables.get(DECISION) {
        Some(Value::String(word))
            if has_rules || (crate::is_refusal(word) && !ctx.model.reads_decision()) =>
        {
            Some(word.to_string())
        }
        _ => None,
    };
    let is_hidden = || {
        matches!(ctx.state().variable(branch, DECISION), Some(Value::String(_)))
            && !variables.contains_key(DECISION)
            && (ctx.model.reads_decision() || ctx.state().parent().is_some())
    };
    let unspoken = || (has_rules && is_hidden()).then(|| crate::APPROVE.to_owned());
    let word = decision.map(str::to_owned).or_else(in_variables).or_else(unspoken);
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
