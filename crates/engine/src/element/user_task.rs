//! User task: waits for a person. Who may act is evaluated once, when the task opens.

use bpmn::{CopyMoment, ElementIndex, ElementKind, Text, UserTask};

use super::boundary_event;
use crate::approval;
use crate::ctx::Ctx;
use crate::data::clock;
use crate::data::evaluate::{self, name, names, number, optional, text};
use crate::event::{
    IncidentCode, SkipFailed, TaskData, TaskFollowUp, TaskNamed, TaskOpened, TaskZoneUsed, VotePart,
};
use crate::instance::Place;
use crate::key::LocalId;
use crate::people::{self, Opening, gaps, listener};
use crate::time::schedule::Schedule;
use crate::time::{deadline, timer};

/// Priority of a task if the file does not set it.
pub const PRIORITY_DEFAULT: i32 = 50;

pub(crate) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, task: &UserTask) {
    if people::ask(ctx, branch, element, task.rules())
        || listener::stops(ctx, branch, element, task)
    {
        return;
    }
    listener::replace_earlier(ctx, branch, element, task);
    let task = &*listener::with_named(ctx, branch, task);
    let dates = Dates::of(ctx, branch, task);
    match dates.and_then(|dates| Ok((task_data(ctx, branch, task, &dates)?, dates))) {
        Ok((task_data, dates)) => {
            let not_skipped = people::why_not_skipped(ctx, branch, element, task.rules());
            let is_plain = task.approval.is_none()
                && ctx.state().branch(branch).readmission.is_none()
                && approval::still_owed(ctx, branch, element).is_empty()
                && approval::lost_refusals::objectors_at(ctx, element).is_empty()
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
            dates.record(ctx, opened);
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
    dates: &Dates,
) -> Result<TaskData, (IncidentCode, String)> {
    let failed = |message| (IncidentCode::ExpressionFailed, message);
    let due = dates.due.as_ref().map(|it| it.due);
    let priority = evaluate::text_unless_null(ctx, branch, task.priority.as_ref());
    let priority = priority.map_err(failed)?.map(Text::Literal);
    let priority = optional(priority.as_ref(), |it| number(ctx, branch, it)).map_err(failed)?;
    Ok(TaskData {
        assignee: optional(task.assignee.as_ref(), |it| name(ctx, branch, it))
            .map_err(failed)?
            .flatten(),
        candidate_users: names(ctx, branch, &task.candidate_users).map_err(failed)?,
        candidate_groups: names(ctx, branch, &task.candidate_groups).map_err(failed)?,
        form_key: evaluate::text_unless_null(ctx, branch, task.form_key.as_ref())
            .map_err(failed)?,
        due,
        priority: priority.unwrap_or(PRIORITY_DEFAULT),
    })
}

/// Sets the name of an open user task, if the file computes it. If it can't be computed, the name
/// is shown as written, and people can still work. A loop or a stopped branch then gets no name of its own.
pub(crate) fn give_name(ctx: &mut Ctx<'_>, task: LocalId, branch: LocalId, element: ElementIndex) {
    let ElementKind::UserTask(rules) = &ctx.element(element).kind else { return };
    let Some(title) = &rules.title else { return };
    let mut name = match evaluate::value(ctx, branch, title) {
        Ok(name) => name.to_text(),
        Err(_) if ctx.state().task(task).is_some() => title.source.clone(),
        Err(_) => return,
    };
    name.truncate(name.floor_char_boundary(ctx.limits.id_bytes_max));
    ctx.emit(TaskNamed { task, name });
}

/// The form key of a node, for an additional task of this node. None if it has none, or if it can't
/// be evaluated.
pub(crate) fn form_key(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> Option<String> {
    let ElementKind::UserTask(task) = &ctx.element(element).kind else { return None };
    optional(task.form_key.as_ref(), |it| text(ctx, branch, it)).ok().flatten()
}

/// The dates of a task.
struct Dates {
    due: Option<Schedule>,
    follow_up: Option<Schedule>,
}

impl Dates {
    fn of(ctx: &Ctx<'_>, branch: LocalId, task: &UserTask) -> Result<Self, (IncidentCode, String)> {
        let due = moment(ctx, branch, task.due.as_ref())?;
        Ok(Self { due, follow_up: moment(ctx, branch, task.follow_up.as_ref())? })
    }

    /// Records what the fact that opens a task does not say.
    fn record(&self, ctx: &mut Ctx<'_>, task: LocalId) {
        if let Some(follow_up) = &self.follow_up {
            ctx.emit(TaskFollowUp { task, follow_up: follow_up.due });
        }
        let zone = self.due.as_ref().or(self.follow_up.as_ref()).and_then(Schedule::zone);
        if let Some(zone) =
            zone.filter(|it| *it != "UTC" && ctx.library.level() >= TaskZoneUsed::LEVEL)
        {
            ctx.emit(TaskZoneUsed { task, zone: zone.to_owned() });
        }
    }
}

/// A date of a task: a date-time, or a duration from now.
fn moment(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: Option<&Text>,
) -> Result<Option<Schedule>, (IncidentCode, String)> {
    let failed = |message| (IncidentCode::ExpressionFailed, message);
    let found = clock::time_unless_null(ctx, branch, source).map_err(failed)?;
    let Some(found) = found.filter(|found| !found.is_empty()) else { return Ok(None) };
    timer::read(ctx, |present| present.once(&found)).map(Some)
}
