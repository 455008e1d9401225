//! The work of each command, one file each. Refusals come first. After the first event nothing is
//! refused.

pub(crate) mod ad_hoc;
pub(crate) mod call;
pub(crate) mod claim_task;
pub(crate) mod complete_task;
pub(crate) mod dispatch;
pub(crate) mod event;
pub(crate) mod govern;
pub(crate) mod incident;
pub(crate) mod job;
pub(crate) mod migrate;
pub(crate) mod start;
pub(crate) mod number;
pub(crate) mod repeat;
pub(crate) mod report;
pub(crate) mod throw;
pub(crate) mod timer;
pub(crate) mod variables;
pub(crate) mod work;

use crate::command::{Operator, TaskRef, Variables};
use crate::ctx::Ctx;
use crate::data::data_object::{self, Place};
use crate::data::fields;
use crate::event::{ClosedHow, TaskData};
use crate::instance::{ItemState, Measure, Task, WorkItem};
use crate::key::LocalId;
use crate::people::{Opening, check_active};
use crate::rejection::Rejection;

/// Finds the open work item that a caller names: by its own id, by the id of its task, or by a node
/// with one open task. If the task has several open work items, the operator's is used.
pub(crate) fn find_item(
    ctx: &Ctx<'_>,
    task: &TaskRef,
    operator: Option<&Operator>,
) -> Result<LocalId, Rejection> {
    let state = ctx.state();
    let id = named(ctx, task)?;
    let task = state.task(id);
    // The first work item of a plain task has the id of the task. Others may have been added.
    if let (Some(task), Some(operator)) = (task, operator)
        && let Some(own) = own_item(task, operator)
    {
        return own;
    }
    if let Some((_, item)) = state.item(id) {
        return match &item.state {
            ItemState::Open => Ok(id),
            ItemState::Waiting => Err(Rejection::NotYourTurn(id)),
            ItemState::Decided { .. } | ItemState::Closed(_) => Err(vote_closed(id, item)),
        };
    }
    let task = task.ok_or(Rejection::TaskNotOpen(id))?;
    let open: Vec<LocalId> = task.open_items().map(|(id, _)| id).collect();
    match open.as_slice() {
        [] => Err(Rejection::TaskNotOpen(id)),
        [only] => Ok(*only),
        several => {
            if let Some(operator) = operator {
                let (user, reason) = (operator.user.clone(), "is not a candidate of the task");
                return Err(Rejection::NotAuthorized { user, reason });
            }
            let tasks = several.to_vec();
            let node = state.activity(id).map(|it| ctx.element(it.element).id.clone());
            Err(Rejection::AmbiguousTask { node: node.unwrap_or_default(), tasks })
        }
    }
}

/// The operator's work item in a task. The order is: an item that the operator has, then one to
/// claim, then one that the operator gets back or that another person has claimed, then one that
/// waits or is closed.
fn own_item(task: &Task, operator: &Operator) -> Option<Result<LocalId, Rejection>> {
    let has = |item: &WorkItem| item.data.assignee.as_ref() == Some(&operator.user);
    let is_offered = |item: &WorkItem| is_owed_to(item, operator) || is_named(&item.data, operator);
    let is_free =
        |item: &WorkItem| item.data.assignee.is_none() && is_candidate(&item.data, operator);
    let open = |fits: &dyn Fn(&WorkItem) -> bool| {
        let mut items = task.open_items();
        items.find(|(_, item)| fits(item)).map(|(id, _)| id)
    };
    if let Some(id) = open(&has).or_else(|| open(&is_free)).or_else(|| open(&is_offered)) {
        return Some(Ok(id));
    }
    task.items.iter().find_map(|(id, item)| match &item.state {
        ItemState::Waiting if has(item) => Some(Err(Rejection::NotYourTurn(*id))),
        ItemState::Decided { by, .. } if *by == operator.user => Some(Err(vote_closed(*id, item))),
        ItemState::Closed(_) if has(item) => Some(Err(vote_closed(*id, item))),
        _ => None,
    })
}

/// The refusal for a closed work item. It says who decided it, or how it was closed.
fn vote_closed(id: LocalId, item: &WorkItem) -> Rejection {
    let how = match &item.state {
        ItemState::Decided { by, carried: Some(carried), .. } if carried.automatic().is_some() => {
            format!("it counts as approved by {by}, who was not asked")
        }
        ItemState::Decided { by, decision, .. } => {
            format!("{by} has decided it: {}", decision.as_deref().unwrap_or(crate::APPROVE))
        }
        ItemState::Closed(ClosedHow::Superseded) => "others have decided the task".to_owned(),
        ItemState::Closed(ClosedHow::Returned) => "its holder has returned it".to_owned(),
        ItemState::Closed(ClosedHow::Terminated) => {
            "another holder has returned the task".to_owned()
        }
        ItemState::Closed(ClosedHow::Removed) => "its approver was removed".to_owned(),
        ItemState::Open | ItemState::Waiting => "it is being decided".to_owned(),
    };
    Rejection::VoteClosed { item: id, how }
}

/// Finds the open task that a caller names: by its own id, by the id of a work item, or by a node
/// with one open task.
pub(crate) fn find_task(ctx: &Ctx<'_>, task: &TaskRef) -> Result<LocalId, Rejection> {
    let id = named(ctx, task)?;
    let task = ctx.state().item(id).map_or(id, |(task, _)| task);
    if ctx.state().task(task).is_some() { Ok(task) } else { Err(Rejection::TaskNotOpen(id)) }
}

/// The activity that a caller names. People see the key of a work item, so that means its task.
pub(crate) fn activity_of(ctx: &Ctx<'_>, id: LocalId) -> LocalId {
    ctx.state().item(id).map_or(id, |(task, _)| task)
}

/// The id of the task or work item that a caller names.
fn named(ctx: &Ctx<'_>, task: &TaskRef) -> Result<LocalId, Rejection> {
    let state = ctx.state();
    match task {
        TaskRef::Task(id) => Ok(*id),
        TaskRef::Node(node) => {
            let element = ctx.model.definition().find(node);
            let tasks: Vec<LocalId> = state
                .activities()
                .iter()
                .filter(|(id, it)| Some(it.element) == element && state.task(**id).is_some())
                .map(|(id, _)| *id)
                .collect();
            match tasks.as_slice() {
                [] => {
                    let known = element.is_some();
                    Err(Rejection::NodeMismatch { node: node.clone(), known })
                }
                [id] => Ok(*id),
                _ => Err(Rejection::AmbiguousTask { node: node.clone(), tasks }),
            }
        }
    }
}

/// True for a person who delegated a work item and gets it back.
pub(crate) fn is_owed_to(item: &WorkItem, operator: &Operator) -> bool {
    item.duties.iter().any(|duty| duty.owner == operator.user)
}

/// The assignee may act on a work item. If it has no assignee, any candidate may.
pub(crate) fn may_act(item: &TaskData, operator: &Operator) -> Result<(), Rejection> {
    let reason = match &item.assignee {
        Some(assignee) if *assignee == operator.user => return Ok(()),
        Some(_) => "is not the assignee of the task",
        None if is_candidate(item, operator) => return Ok(()),
        None => "is not a candidate of the task",
    };
    Err(Rejection::NotAuthorized { user: operator.user.clone(), reason })
}

/// For an unclaimed work item, refuses a candidate who may not have it: a person who already takes
/// part in the task, or the initiator if others have to decide.
pub(crate) fn check_candidate(
    ctx: &Ctx<'_>,
    id: LocalId,
    operator: &Operator,
) -> Result<(), Rejection> {
    let (task, item) = ctx.state().item(id).ok_or(Rejection::TaskNotOpen(id))?;
    let (Some(activity), Some(open)) = (ctx.state().activity(task), ctx.state().task(task)) else {
        return Err(Rejection::TaskNotOpen(id));
    };
    if item.data.assignee.is_some() {
        return Ok(());
    }
    Opening::of(activity.element, open, id).check(ctx, &operator.user)
}

/// True for administrators of all instances, and for those that the process names.
pub(crate) fn is_admin(ctx: &Ctx<'_>, operator: &Operator) -> bool {
    let admins = &ctx.model.definition().policies.admins;
    let key = Some(ctx.model.definition().key.as_str());
    operator.groups.iter().any(|group| {
        group == crate::ADMIN_GROUP
            || group.strip_prefix(crate::ADMIN_OF) == key
            || admins.contains(group)
    })
}

/// Refuses everybody but those administrators.
pub(crate) fn check_admin(ctx: &Ctx<'_>, operator: &Operator) -> Result<(), Rejection> {
    let (user, reason) = (operator.user.clone(), "is not an administrator of the process");
    is_admin(ctx, operator).then_some(()).ok_or(Rejection::NotAuthorized { user, reason })
}

/// True if the operator, or one of the operator's groups, is a candidate of a task. If a task has
/// no candidates at all, everybody is.
pub(crate) fn is_candidate(task: &TaskData, operator: &Operator) -> bool {
    task.is_open_to_all() || is_named(task, operator)
}

/// True if the task names the operator, or one of the operator's groups, as a candidate.
fn is_named(task: &TaskData, operator: &Operator) -> bool {
    task.candidate_users.contains(&operator.user)
        || operator.groups.iter().any(|group| task.candidate_groups.contains(group))
}

/// Refuses a request without a user. A person who has left does nothing, by whatever command.
pub(crate) fn check_operator(ctx: &Ctx<'_>, operator: &Operator) -> Result<(), Rejection> {
    if operator.user.is_empty() {
        return Err(Rejection::NotAuthorized {
            user: String::new(),
            reason: "the request names no user",
        });
    }
    let longest = operator.groups.iter().map(String::len).max().unwrap_or(0);
    let bytes = operator.user.len().max(longest);
    check_bytes("the name of a user or group", bytes, ctx.limits.id_bytes_max)?;
    check_active(ctx, &operator.user)
}

pub(crate) fn check_text(ctx: &Ctx<'_>, what: &str, text: &str) -> Result<(), Rejection> {
    check_bytes(what, text.len(), ctx.limits.text_bytes_max)
}

/// Refuses variables whose type differs from their declaration, or that would make the instance too
/// large.
pub(crate) fn check_variables(
    ctx: &Ctx<'_>,
    place: Place,
    variables: &Variables,
) -> Result<(), Rejection> {
    if variables.is_empty() {
        return Ok(());
    }
    data_object::check(ctx, place, variables)?;
    fields::check_types(ctx, place, variables)?;
    let limits = ctx.limits;
    let mut added = 0;
    for (name, value) in variables {
        check_bytes("the name of a variable", name.len(), limits.id_bytes_max)?;
        let bytes = value.size_bytes();
        check_bytes(&format!("variable {name}"), bytes, limits.variable_bytes_max)?;
        added += name.len() + bytes;
    }
    let (state, bytes) = (ctx.state(), Measure::VariableBytes);
    let bytes_max = limits.variables_bytes_max + state.recalled_bytes();
    if state.regions().sum(bytes) + state.branches().sum(bytes) + added <= bytes_max {
        return Ok(());
    }
    // They may still fit, because they replace others.
    let scopes = ctx.state().regions().values().map(|scope| &scope.variables);
    let own = ctx.state().branches().values().map(|branch| &branch.locals);
    let kept: usize = scopes
        .chain(own)
        .flatten()
        .filter(|(name, _)| !variables.contains_key(*name))
        .map(|(name, value)| name.len() + value.size_bytes())
        .sum();
    check_bytes("all variables of the instance", kept + added, bytes_max)
}

/// Does the same as [`check_variables`] for an administrator, who must keep all rules of the form.
pub(crate) fn check_entered(
    ctx: &Ctx<'_>,
    place: Place,
    variables: &Variables,
) -> Result<(), Rejection> {
    fields::check_set(ctx, place, variables)?;
    check_variables(ctx, place, variables)
}

/// Refuses unless the instance still has the version that the caller expects, if it expects one. A
/// number between the version and the present revision is accepted too.
pub(crate) fn check_version(ctx: &Ctx<'_>, expected: Option<u64>) -> Result<(), Rejection> {
    let (found, revision) = (ctx.state().version(), ctx.state().revision());
    match expected {
        Some(expected) if !(found..=revision).contains(&expected) => {
            Err(Rejection::VersionConflict { expected, found })
        }
        _ => Ok(()),
    }
}

pub(crate) fn check_bytes(what: &str, bytes: usize, bytes_max: usize) -> Result<(), Rejection> {
    if bytes > bytes_max {
        return Err(Rejection::TooLarge { what: what.to_owned(), bytes, bytes_max });
    }
    Ok(())
}
