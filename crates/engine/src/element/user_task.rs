//! User task: waits for a person. Who may act is evaluated once, when the task opens.

use bpmn::{CopyMoment, ElementIndex, ElementKind, Text, UserTask};

use super::boundary_event;
use crate::approval;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, name, names, number, optional, text};
use crate::event::{
    IncidentCode, SkipFailed, TaskData, TaskFollowUp, TaskNamed, TaskOpened, VotePart,
};
use crate::instance::Place;
use crate::key::{LocalId, Millis};
use crate::people::{self, Opening, gaps};
use crate::time::{deadline, timer};

/// Priority of a task if the file does not set it.
pub const PRIORITY_DEFAULT: i32 = 50;

pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, task: &UserTask) {
    if people::ask(ctx, branch, element, task.rules()) {
        return;
    }
    let follow_up = moment(ctx, branch, task.follow_up.as_ref());
    match task_data(ctx, branch, task).and_then(|data| Ok((data, follow_up?))) {
        Ok((task_data, follow_up)) => {
            let not_skipped = people::why_not_skipped(ctx, branch, element, task.rules());
            let is_plain = task.approval.is_none()
                && ctx.state().branch(branch).readmission.is_none()
                && (!task_data.is_open_to_all() || !task.names_people())
                && is_for_these(ctx, element, &task_data);
            let opened = if is_plain {
                let task = ctx.next_id();
                ctx.emit(TaskOpened::plain(task, branch, element, task_data, ctx.now));
                Some(task)
            } else {
                open_by_rules(ctx, branch, element, task, &task_data)
            };
            let Some(opened) = opened else {
                // The node was passed without a task, or the branch was stopped. Then the resolvers
                // are asked again later.
                if let Place::Activity(stopped) = ctx.state().branch(branch).at {
                    people::forget(ctx, branch, task.rules());
                    give_name(ctx, stopped, branch, element);
                }
                return;
            };
            gaps::warn_of_unknown(ctx, opened, element);
            if let Some(follow_up) = follow_up {
                ctx.emit(TaskFollowUp { task: opened, follow_up });
            }
            give_name(ctx, opened, branch, element);
            if let Some(reason) = not_skipped {
                ctx.emit(SkipFailed { task: opened, reason });
            }
            boundary_event::arm_all(ctx, opened, branch, element);
            deadline::arm(ctx, opened, branch, element, task.rules());
            approval::copies_at(ctx, branch, element, CopyMoment::Opened);
        }
        Err((code, message)) => {
            ctx.park(branch, element, code, message);
            if let Place::Activity(stopped) = ctx.state().branch(branch).at {
                give_name(ctx, stopped, branch, element);
            }
        }
    }
}

/// Opens a task by its rules, with a warning if it goes on without somebody whom they mean.
fn open_by_rules(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    task: &UserTask,
    data: &TaskData,
) -> Option<LocalId> {
    let missing = gaps::missing(ctx, branch, element, task.rules());
    let opened = approval::open(ctx, branch, element, task.rules(), data);
    let is_stopped =
        opened.is_none() && matches!(ctx.state().branch(branch).at, Place::Activity(_));
    if let Some(message) = missing.filter(|_| !is_stopped) {
        ctx.warn(gaps::PARTICIPANT_MISSING, Some(element), message);
    }
    opened
}

/// True if the people in the file may have the work, and no substitute is needed.
fn is_for_these(ctx: &Ctx<'_>, element: ElementIndex, data: &TaskData) -> bool {
    let opening = Opening { element, task: None, item: None, part: VotePart::Voter };
    let has_it =
        |user: &String| opening.seat(ctx, user).is_ok_and(|seat| seat.substituted_from.is_none());
    data.assignee.iter().all(has_it)
        && data.candidate_users.iter().all(|user| opening.check(ctx, user).is_ok())
}

fn task_data(
    ctx: &Ctx<'_>,
    branch: LocalId,
    task: &UserTask,
) -> Result<TaskData, (IncidentCode, String)> {
    let failed = |message| (IncidentCode::ExpressionFailed, message);
    let due = moment(ctx, branch, task.due.as_ref())?;
    let priority =
        optional(task.priority.as_ref(), |it| number(ctx, branch, it)).map_err(failed)?;
    Ok(TaskData {
        assignee: optional(task.assignee.as_ref(), |it| name(ctx, branch, it))
            .map_err(failed)?
            .flatten(),
        candidate_users: names(ctx, branch, &task.candidate_users).map_err(failed)?,
        candidate_groups: names(ctx, branch, &task.candidate_groups).map_err(failed)?,
        form_key: optional(task.form_key.as_ref(), |it| text(ctx, branch, it)).map_err(failed)?,
        due,
        priority: priority.unwrap_or(PRIORITY_DEFAULT),
    })
}

/// Sets the name of an open user task, if the file computes it. If it can't be computed, the name
/// is shown without its expressions, and people can still work.
pub(super) fn give_name(ctx: &mut Ctx<'_>, task: LocalId, branch: LocalId, element: ElementIndex) {
    let ElementKind::UserTask(rules) = &ctx.element(element).kind else { return };
    let Some(Ok(name)) = rules.title.as_ref().map(|title| evaluate::value(ctx, branch, title))
    else {
        return;
    };
    let mut name = name.to_text();
    name.truncate(name.floor_char_boundary(ctx.limits.id_bytes_max));
    ctx.emit(TaskNamed { task, name });
}

/// The form key of a node, for an additional task of this node. None if it has none, or if it can't
/// be evaluated.
pub(crate) fn form_key(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Option<String> {
    let ElementKind::UserTask(task) = &ctx.element(element).kind else { return None };
    optional(task.form_key.as_ref(), |it| text(ctx, branch, it)).ok().flatten()
}

/// A date of a task: a date-time, or a duration from now.
fn moment(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: Option<&Text>,
) -> Result<Option<Millis>, (IncidentCode, String)> {
    let failed = |message| (IncidentCode::ExpressionFailed, message);
    let found = optional(source, |date| text(ctx, branch, date)).map_err(failed)?;
    let Some(found) = found.filter(|found| !found.is_empty()) else { return Ok(None) };
    let date = timer::date_or_duration(&found, ctx.now, &ctx.library.directory().calendar);
    date.map(Some).map_err(|message| (IncidentCode::TimerInvalid, message))
}
