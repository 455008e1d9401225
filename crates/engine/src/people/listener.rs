//! People whom a listener names before its task opens.
//!
//! As in the Java engines, its assignee replaces that of the file, and its candidates are added. The branch
//! keeps them in variables that only this visit of the node sees.

use std::borrow::Cow;

use bpmn::{ElementIndex, ElementKind, Moment, Text, UserTask};
use expr::Value;

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::names_of;
use crate::event::{BackKind, BranchReadmitted, IncidentCode, LocalsSet, Readmission};
use crate::instance::{Job, Stage};
use crate::key::LocalId;
use crate::model::Model;
use crate::rejection::Rejection;

const ASSIGNEE: &str = "assignee";
const USERS: &str = "candidateUsers";
const GROUPS: &str = "candidateGroups";

fn is_before_opening(moment: Moment) -> bool {
    matches!(moment, Moment::Create | Moment::Assignment)
}

/// True for a task whose people a listener may name.
pub(crate) fn may_name(model: &Model, element: ElementIndex) -> bool {
    let source = model.definition().element(element);
    matches!(&source.kind, ElementKind::UserTask(task) if task.rules().participants.is_empty())
        && source.extras().handlers.iter().any(|it| is_before_opening(it.moment))
        && !model.has_free_words()
}

/// The revision at which a listener last changed a variable that says who is asked at a task, if that has listeners.
pub(crate) fn has_set_at(ctx: &Ctx<'_>, element: ElementIndex) -> Option<u64> {
    let mut handlers = ctx.element(element).extras().handlers.iter();
    let listens = handlers.any(|it| it.moment == Moment::Start || is_before_opening(it.moment));
    let asked = ctx.model.asks_at(element).filter(|_| listens && !ctx.model.has_free_words());
    asked
        .flat_map(|it| ctx.model.read_by(it))
        .filter_map(|it| ctx.state().set_by_listener_at(it))
        .max()
}

/// Takes the people out of the answer to a job, and returns the local variables that keep them. They stay
/// in the answer too if the file reads a variable of that name. Refuses what is no name.
pub(crate) fn take(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    handler: Option<u32>,
    answer: &mut Variables,
) -> Result<Variables, Rejection> {
    let (source, mut named) = (ctx.element(element), Variables::new());
    let listener = handler.and_then(|at| source.extras().handlers.get(at as usize));
    let ElementKind::UserTask(task) = &source.kind else { return Ok(named) };
    if !listener.is_some_and(|it| is_before_opening(it.moment)) || !may_name(ctx.model, element) {
        return Ok(named);
    }
    for name in [ASSIGNEE, USERS, GROUPS] {
        let Some(value) = answer.get(name) else { continue };
        // Some workers send back all variables that they got.
        if !task.is_left_to_listener && ctx.state().variable(branch, name) == Some(value) {
            continue;
        }
        let Some(mut people) = names_of(value).ok().filter(|it| name != ASSIGNEE || it.len() <= 1)
        else {
            let wanted = if name == ASSIGNEE { "one name" } else { "a name or a list of names" };
            let reason =
                format!("{name} names people for the task {}, and must be {wanted}", source.id);
            return Err(Rejection::OperationNotPossible { operation: "complete_job", reason });
        };
        people.retain(|it| !it.is_empty());
        if !people.is_empty() {
            people.extend(kept(ctx, branch, name).into_iter().filter(|_| name != ASSIGNEE));
            let people: Vec<Value> = people.iter().map(|it| Value::from(it.as_str())).collect();
            named.insert(variable(name).into(), Value::List(people.into()));
        }
        if !ctx.model.reads(name) {
            answer.remove(name);
        }
    }
    Ok(named)
}

/// True for the job of a listener without which a task has no people.
pub(crate) fn has_to_name(model: &Model, element: ElementIndex, job: &Job) -> bool {
    let source = model.definition().element(element);
    let listener = job.handler.and_then(|at| source.extras().handlers.get(at as usize));
    matches!(&source.kind, ElementKind::UserTask(task) if task.is_left_to_listener)
        && listener.is_some_and(|it| it.moment == Moment::Create)
}

/// Keeps what [`take`] has returned.
pub(crate) fn keep(ctx: &mut Ctx<'_>, branch: LocalId, variables: Variables) {
    if !variables.is_empty() {
        ctx.emit(LocalsSet { branch, variables });
    }
}

fn variable(name: &str) -> String {
    format!("listener:{name}")
}

fn kept(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Vec<String> {
    let locals = &ctx.state().branch(branch).locals;
    let found = (!locals.is_empty()).then(|| locals.get(variable(name).as_str())).flatten();
    found.and_then(|it| names_of(it).ok()).unwrap_or_default()
}

/// A task with the people whom its listeners have named.
pub(crate) fn with_named<'t>(
    ctx: &Ctx<'_>,
    branch: LocalId,
    task: &'t UserTask,
) -> Cow<'t, UserTask> {
    let mut task = Cow::Borrowed(task);
    let named = |name| kept(ctx, branch, name).into_iter().map(Text::Literal);
    named(ASSIGNEE).for_each(|it| task.to_mut().assignee = Some(it));
    named(USERS).for_each(|it| task.to_mut().candidate_users.push(it));
    named(GROUPS).for_each(|it| task.to_mut().candidate_groups.push(it));
    task
}

/// A task that opens again goes to those whom a listener has named now, and not to others who had it before.
/// A retract puts the task back as it was.
pub(crate) fn replace_earlier(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    task: &UserTask,
) {
    let Some(Readmission { kind, vote: Some(vote) }) = &ctx.state().branch(branch).readmission
    else {
        return;
    };
    let entered = ctx.state().branch(branch).path.last().map_or(0, |it| it.gave);
    if *kind != BackKind::Retract
        && (matches!(with_named(ctx, branch, task), Cow::Owned(_))
            || has_set_at(ctx, element) > Some(entered))
        && super::mean_others_than(ctx, (branch, element), task.rules(), vote)
    {
        let readmission = Readmission { kind: *kind, vote: None };
        ctx.emit(BranchReadmitted { branch, readmission });
    }
}

/// Stops a branch whose task gets its people from a listener, if that has named nobody. True if it did.
pub(crate) fn stops(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    task: &UserTask,
) -> bool {
    let has_earlier =
        ctx.state().branch(branch).readmission.as_ref().is_some_and(|it| it.vote.is_some());
    let stops = task.is_left_to_listener
        && !has_earlier
        && task.rules().on_empty.is_empty()
        && matches!(with_named(ctx, branch, task), Cow::Borrowed(_));
    if stops {
        let message = format!(
            "the listener of {} did not answer with {ASSIGNEE}, {USERS} or {GROUPS}, and the file names \
             nobody; it is asked again once this is resolved",
            ctx.element(element).id
        );
        ctx.stop(branch, element, Stage::Entering, IncidentCode::NoParticipant, message);
    }
    stops
}
