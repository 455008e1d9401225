//! Drafts, read marks and comments of people. These decide nothing.

use expr::Value;

use super::decide::change_item;
use super::permissions::refused;
use crate::command::{AddComment, Operator, TaskRef};
use crate::ctx::Ctx;
use crate::data::fields;
use crate::data::fields::examine::Occasion;
use crate::data::form::written;
use crate::event::{Attachment, Commented, Draft, ItemChange};
use crate::key::LocalId;
use crate::operation::{check_bytes, check_text, find_item};
use crate::rejection::Rejection;

/// Saves or drops the draft of a work item's holder. Only the holder can see it. It is deleted when
/// the item gets another holder.
pub(crate) fn save_draft(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    draft: Option<&(Option<String>, Option<String>, String)>,
) -> Result<(), Rejection> {
    let (task, found) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    if found.data.assignee.as_deref() != Some(operator.user.as_str()) {
        return Err(refused(operator, "is not the assignee of the task; claim it first"));
    }
    let Some((decision, opinion, variables_json)) = draft else {
        drop_draft(ctx, item, operator);
        return Ok(());
    };
    check_bytes("the decision", length(decision), ctx.limits.id_bytes_max)?;
    check_text(ctx, "the opinion", opinion.as_deref().unwrap_or(""))?;
    check_bytes("the form of the draft", variables_json.len(), ctx.limits.draft_bytes_max)?;
    let Ok(Value::Context(variables)) = Value::parse_json(variables_json) else {
        return Err(Rejection::OperationNotPossible {
            operation: "save_draft",
            reason: "its variables are no JSON object".to_owned(),
        });
    };
    let variables = written(ctx, task, &variables)?;
    fields::check_work(ctx, task, Occasion::Types, &variables)?;
    let draft = Draft {
        decision: decision.clone(),
        opinion: opinion.clone(),
        variables_json: variables_json.clone(),
        at: ctx.now,
    };
    change_item(ctx, item, ItemChange::Drafted(Some(draft)), Some(&operator.user));
    Ok(())
}

/// Drops the draft of a work item, if there is one.
pub(crate) fn drop_draft(ctx: &mut Ctx<'_>, item: LocalId, operator: &Operator) {
    if ctx.state().item(item).is_some_and(|(_, found)| found.draft.is_some()) {
        change_item(ctx, item, ItemChange::Drafted(None), Some(&operator.user));
    }
}

/// Records that the holder or a candidate has read a work item. Only the first time counts.
pub(crate) fn mark_read(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
) -> Result<(), Rejection> {
    let (_, found) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    if found.read_at.is_none() {
        change_item(ctx, item, ItemChange::Read, Some(&operator.user));
    }
    Ok(())
}

/// Adds a comment to the instance or one of its work items, with references to files that are
/// stored elsewhere. Anybody who may see the instance can do this, also after a vote or after the
/// end of the instance, because a comment decides nothing.
pub(crate) fn comment(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    action: &AddComment,
) -> Result<(), Rejection> {
    let AddComment { task, text, attachments } = action;
    check_text(ctx, "the text", text)?;
    check_attachments(ctx, attachments)?;
    if text.trim().is_empty() && attachments.is_empty() {
        return Err(Rejection::OperationNotPossible {
            operation: "comment",
            reason: "it says nothing; send a text or attachments".to_owned(),
        });
    }
    let item = task.as_ref().map(|task| subject(ctx, task)).transpose()?;
    let (by, text, at) = (operator.user.clone(), text.clone(), ctx.now);
    ctx.emit(Commented { by, item, text, attachments: attachments.clone(), at });
    Ok(())
}

fn check_attachments(ctx: &Ctx<'_>, attachments: &[Attachment]) -> Result<(), Rejection> {
    let count_max = ctx.limits.attachments_max;
    if attachments.len() > count_max {
        let count = attachments.len();
        return Err(Rejection::OperationNotPossible {
            operation: "comment",
            reason: format!("it has {count} attachments, the limit is {count_max}"),
        });
    }
    for Attachment { name, reference, digest } in attachments {
        check_bytes("the name of an attachment", name.len(), ctx.limits.id_bytes_max)?;
        check_bytes("the digest of an attachment", length(digest), ctx.limits.id_bytes_max)?;
        let bytes_max = ctx.limits.reference_bytes_max;
        check_bytes("the reference of an attachment", reference.len(), bytes_max)?;
        if name.is_empty() || reference.is_empty() {
            return Err(Rejection::OperationNotPossible {
                operation: "comment",
                reason: "an attachment has no name or no reference".to_owned(),
            });
        }
    }
    Ok(())
}

/// The work item that a comment is about. It may be closed. The state has no data of closed tasks,
/// so any id that was given out is accepted. A node means its newest decision.
fn subject(ctx: &Ctx<'_>, task: &TaskRef) -> Result<LocalId, Rejection> {
    let state = ctx.state();
    match task {
        TaskRef::Task(id) if *id < state.next_id() && id.0 > 0 => Ok(*id),
        TaskRef::Task(id) => Err(Rejection::TaskNotOpen(*id)),
        TaskRef::Node(node) => find_item(ctx, task, None).or_else(|refusal| {
            let element = ctx.model.definition().find(node);
            let newest = state.decisions().iter().rev().find(|it| Some(it.element) == element);
            newest.map(|it| it.task).ok_or(refusal)
        }),
    }
}

fn length(text: &Option<String>) -> usize {
    text.as_ref().map_or(0, String::len)
}
