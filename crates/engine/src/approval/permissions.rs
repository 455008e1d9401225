//! Permissions other than deciding a task, and the people who may get work.

use bpmn::Who;

use super::decide::task_and_rules;
use super::vote::counting_part;
use crate::command::Operator;
use crate::ctx::Ctx;
use crate::instance::{Instance, Task};
use crate::key::LocalId;
use crate::operation::{check_bytes, is_admin, may_act};
use crate::rejection::Rejection;
use crate::rights::writes::is_user_task;

/// Refuses everybody except administrators.
pub(super) fn check_admin(ctx: &Ctx<'_>, operator: &Operator) -> Result<(), Rejection> {
    if is_admin(ctx, operator) {
        return Ok(());
    }
    Err(refused(operator, "is not an administrator"))
}

/// Refuses everybody except administrators and people who can decide an open work item of the
/// instance. Assistants and helpers decide nothing about the flow. Neither does the initiator,
/// whatever task they have, nor somebody who has got a task of the initiator.
pub(crate) fn check_holder(ctx: &Ctx<'_>, operator: &Operator) -> Result<(), Rejection> {
    if is_admin(ctx, operator) {
        return Ok(());
    }
    if is_initiator(ctx.state(), operator) && holds_work(ctx.state(), operator) {
        return Err(refused(
            operator,
            "is the initiator; an approver or an administrator can do it",
        ));
    }
    let mut tasks = ctx.state().activities().keys().filter(|it| !is_of_initiator(ctx, **it));
    let decides = |task: &LocalId| {
        let mut open = ctx.state().task(*task).into_iter().flat_map(Task::open_items);
        open.any(|(id, item)| {
            may_act(&item.data, operator).is_ok() && check_decides(ctx, *task, id).is_ok()
        })
    };
    if !tasks.any(decides) {
        return Err(refused(operator, "is neither an administrator nor decides an open task"));
    }
    Ok(())
}

/// True for the task at the start event, and for one that its node gives only to the initiator.
fn is_of_initiator(ctx: &Ctx<'_>, task: LocalId) -> bool {
    let (Some(activity), Some((_, rules))) =
        (ctx.state().activity(task), task_and_rules(ctx, task))
    else {
        return false;
    };
    let named = &rules.participants;
    !is_user_task(ctx.model, activity.element)
        || (!named.is_empty() && named.iter().all(|it| it.who == Who::Initiator))
}

/// Refuses a person who only helps with a work item or assists, because others decide it.
pub(crate) fn check_decides(ctx: &Ctx<'_>, id: LocalId, item: LocalId) -> Result<(), Rejection> {
    let (task, rules) = task_and_rules(ctx, id).ok_or(Rejection::TaskNotOpen(id))?;
    let found = task.items.get(&item).ok_or(Rejection::TaskNotOpen(item))?;
    if let Some(duty) = found.duties.first() {
        return Err(Rejection::TaskDelegated { owner: duty.owner.clone() });
    }
    let counts = counting_part(rules, task);
    if task.unit_of(item).is_some_and(|unit| unit.part != counts) {
        let user = found.data.assignee.clone().unwrap_or_default();
        let reason = "gives an opinion only; whoever decides the task can do it";
        return Err(Rejection::NotAuthorized { user, reason });
    }
    Ok(())
}

/// True for a person who can act on an open work item of the instance.
pub(crate) fn holds_work(state: &Instance, operator: &Operator) -> bool {
    let mut tasks = state.activities().keys().filter_map(|id| state.task(*id));
    tasks.any(|task| task.open_items().any(|(_, item)| may_act(&item.data, operator).is_ok()))
}

/// True for the initiator of the instance.
pub(super) fn is_initiator(state: &Instance, operator: &Operator) -> bool {
    state.initiator() == Some(operator.user.as_str())
}

pub(super) fn refused(operator: &Operator, reason: &'static str) -> Rejection {
    Rejection::NotAuthorized { user: operator.user.clone(), reason }
}

/// Refuses a person who can't get work: an empty name, or a person whom a non-empty directory does
/// not know or has disabled.
pub(crate) fn check_person(ctx: &Ctx<'_>, user: &str) -> Result<(), Rejection> {
    check_bytes("the name of a user", user.len(), ctx.limits.id_bytes_max)?;
    let refuse = |reason| Err(Rejection::AssigneeNotAllowed { user: user.to_owned(), reason });
    if user.is_empty() {
        return refuse("the request names no user");
    }
    let people = &ctx.library.directory().people;
    match people.get(user) {
        None if !people.is_empty() => refuse("the directory does not know this user"),
        Some(person) if person.disabled => refuse("the directory says that this user is disabled"),
        _ => Ok(()),
    }
}
