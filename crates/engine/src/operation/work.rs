//! Operations on a work item, except claiming and completing: who may do them, and which module
//! carries them out.

use super::{activity_of, check_operator, check_version, find_item, is_owed_to, may_act};
use crate::account::rules;
use crate::command::{ActOnItem, Operator, TaskRef, WorkAction};
use crate::ctx::Ctx;
use crate::data::form::check_places;
use crate::key::LocalId;
use crate::rejection::Rejection;
use crate::{approval, back};

pub(crate) fn work(ctx: &mut Ctx<'_>, command: &ActOnItem) -> Result<(), Rejection> {
    let ActOnItem { task, operator, action, expected_version, .. } = command;
    check_version(ctx, *expected_version)?;
    check_operator(ctx, operator)?;
    let own = |ctx: &Ctx<'_>| own_item(ctx, task, operator, false);
    // Whoever does this with an offered work item gets it afterwards, as if by a claim.
    let taken = |ctx: &Ctx<'_>| {
        let item = own(ctx)?;
        if ctx.state().item(item).is_some_and(|it| it.1.data.assignee.is_none()) {
            rules::check_payer(ctx, item, operator)?;
        }
        Ok::<_, Rejection>(item)
    };
    match action {
        WorkAction::Return(action) => {
            let item = taken(ctx)?;
            approval::check_decides(ctx, activity_of(ctx, item), item)?;
            check_places(ctx, item, &action.variables, *expected_version)?;
            back::return_task(ctx, item, operator, action)
        }
        WorkAction::Transfer { to, note } => {
            approval::transfer(ctx, own(ctx)?, operator, to, note.as_deref())
        }
        WorkAction::Delegate { to, note } => {
            approval::delegate(ctx, own(ctx)?, operator, to, note.as_deref())
        }
        WorkAction::Resolve { opinion, variables } => {
            let item = own_item(ctx, task, operator, true)?;
            check_places(ctx, item, variables, *expected_version)?;
            approval::resolve(ctx, item, operator, opinion.as_deref(), variables)
        }
        WorkAction::AddApprover { users, position, note } => {
            approval::add_approver(ctx, taken(ctx)?, operator, users, *position, note.as_deref())
        }
        // The person who added an approver may still wait, or may have decided already.
        WorkAction::RemoveApprover { user } => approval::remove_approver(ctx, task, operator, user),
        WorkAction::SaveDraft { draft } => {
            approval::save_draft(ctx, own(ctx)?, operator, draft.as_ref())
        }
        WorkAction::MarkRead => approval::mark_read(ctx, own(ctx)?, operator),
    }
}

/// The open work item that the operator may act on. With `also_owed`, also one that the operator
/// gets back.
fn own_item(
    ctx: &Ctx<'_>,
    task: &TaskRef,
    operator: &Operator,
    also_owed: bool,
) -> Result<LocalId, Rejection> {
    let item = find_item(ctx, task, Some(operator))?;
    let (_, found) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    if !(also_owed && is_owed_to(found, operator)) {
        may_act(&found.data, operator)?;
    }
    Ok(item)
}
