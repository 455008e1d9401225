//! Temporary steps before or after a node that was not reached yet.
//!
//! A step waits in the state of the instance. The first branch that reaches the node takes the
//! steps before it, one after the other in the order in which they were inserted. It does the same
//! with the steps after the node when it leaves. Each step is a task with one work item, which one
//! of its people takes. The branch waits meanwhile, so every join counts it. Among parallel runs, a step
//! waits for one in which its author had work.
//!
//! A step is part of its node: a reject in it is a reject of the node. If a step ends with its
//! scope or because the flow goes back, it was not taken and waits for the next branch. If it was
//! taken, it comes again when the visit of its node is undone, and when a line leads back to its
//! node with values that outdate its approval.

use bpmn::{ElementIndex, ElementKind, Mapping};

use super::decide;
use super::lost_refusals::{is_retracted, refuses};
use super::permissions::{check_holder, check_person, refused};
use crate::REJECT;
use crate::account::rules;
use crate::account::{self, Point, refusals, rests};
use crate::command::{InsertStep, Operator};
use crate::ctx::{Ctx, Move};
use crate::data::evaluate::DECISIONS;
use crate::element::{io_mapping, repetition, user_task};
use crate::event::{
    IncidentCode, InsertedStep, ItemUnit, NewItem, StepInserted, StepRemoved, StepTaken, TaskData,
    TaskOpened, TaskOrigin, VotePart,
};
use crate::instance::DECISION;
use crate::instance::{ActivityState, Instance, Stage, Transition, Visit, WorkItem};
use crate::key::LocalId;
use crate::operation::is_admin;
use crate::people::{Opening, Seat};
use crate::rejection::Rejection;

/// Inserts a temporary step before or after a node where no token is, or before one where a rule has stopped the
/// request.
pub(crate) fn insert_step(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    action: &InsertStep,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    let InsertStep { node, before, users } = action;
    check_holder(ctx, operator)?;
    let stop = if *before { rules::stop_at(ctx, node)? } else { None };
    let element = stop.as_ref().map_or_else(|| future_node(ctx, node), |it| Ok(it.element))?;
    check_users(ctx, users)?;
    let steps_max = ctx.limits.steps_max;
    if ctx.state().inserted().len() >= steps_max {
        return refuse(format!("{steps_max} temporary steps are still to come; remove some"));
    }
    let inserted = InsertedStep {
        element,
        before: *before,
        users: users.clone(),
        by: operator.user.clone(),
        reason: reason.map(str::to_owned),
        at: ctx.now,
    };
    let step = ctx.next_id();
    ctx.emit(StepInserted { step, inserted });
    if let Some(stop) = stop {
        rules::ask(ctx, stop);
    } else if ctx.state().account().visits_before(step) > 0 {
        let message =
            format!("{node} has been passed; the step is only taken if the flow comes there again");
        ctx.warn("STEP_COMES_LATE", Some(element), message);
    }
    Ok(())
}

fn refuse<T>(reason: String) -> Result<T, Rejection> {
    Err(Rejection::OperationNotPossible { operation: "insert_step", reason })
}

/// The manual node with this id, if no token is there.
fn future_node(ctx: &Ctx<'_>, node: &str) -> Result<ElementIndex, Rejection> {
    let Some(element) = ctx.model.definition().find(node) else {
        return refuse(format!("the definition has no node {node}"));
    };
    if !matches!(ctx.element(element).kind, ElementKind::UserTask(_)) {
        return refuse(format!("{node} is no task for people"));
    }
    let mut open = ctx.state().activities().values();
    if open.any(|activity| activity.element == element) {
        return refuse(format!("{node} has been reached; add an approver to its task instead"));
    }
    if !is_still_to_come(ctx, element) {
        return refuse(format!(
            "{node} has been passed; insert the step at a node that is still to come"
        ));
    }
    Ok(element)
}

/// False for a node that the flow has left behind, even if a line could lead back to it.
fn is_still_to_come(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let mut tokens = account::tokens(ctx.state());
    for (branch, at) in &mut tokens {
        *at = jumps_over(ctx, *branch, *at, node).unwrap_or(*at);
    }
    // Events can lead to other nodes at any time.
    let of_flow = account::can_reach(definition, definition.start.map(Point::In), None);
    !of_flow.contains(&Point::In(node)) || crate::back::ahead_of(ctx, &tokens).contains(&node)
}

/// Where a token goes straight back to, if that leaves out a node.
fn jumps_over(ctx: &Ctx<'_>, branch: LocalId, at: Point, node: ElementIndex) -> Option<Point> {
    let between = &ctx.state().branch(branch).path.last()?.straight_back.as_ref()?.between;
    let inner = ctx.state().visits_in(between.iter().filter_map(|it| it.region).collect());
    let was_visited =
        between.iter().chain(inner.iter().map(|it| it.1)).any(|it| it.element == node);
    let can_be_avoided = account::can_approve(ctx.model.definition(), at, Some(node));
    // A flow that has gone back by itself does not walk again past work that has gone out.
    let mut passed = between.iter().rev().skip(1).chain(inner.iter().map(|it| it.1));
    let is_certain = ctx.state().account().went_back_by_itself()
        && passed.any(|it| account::calls::sends(ctx, it.element));
    between
        .last()
        .filter(|_| is_certain || (!was_visited && !can_be_avoided))
        .map(|it| Point::In(it.element))
}

fn check_users(ctx: &Ctx<'_>, users: &[String]) -> Result<(), Rejection> {
    if users.is_empty() {
        return refuse("say who takes the step".to_owned());
    }
    let users_max = ctx.limits.step_users_max;
    if users.len() > users_max {
        return refuse(format!("it names {} people, the limit is {users_max}", users.len()));
    }
    for (at, user) in users.iter().enumerate() {
        check_person(ctx, user)?;
        if users[..at].contains(user) {
            return refuse(format!("{user} is named twice"));
        }
    }
    Ok(())
}

/// Removes a temporary step that no branch has reached yet. Only the person who inserted it, or an
/// administrator, may do this.
pub(crate) fn remove_step(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    step: LocalId,
) -> Result<(), Rejection> {
    let inserted = ctx.state().inserted().get(&step);
    let Some(inserted) = inserted else {
        return check_holder(ctx, operator).and(Err(Rejection::StepNotOpen(step)));
    };
    if inserted.by != operator.user && !is_admin(ctx, operator) {
        return Err(refused(operator, "has not inserted the step, and is not an administrator"));
    }
    let is_own = |it: &Transition| ctx.state().account().step_of_item(it.task) == Some(step);
    let has_refused = ctx.state().account().has_step_refused(step)
        || ctx.state().decisions().iter().any(|it| is_own(it) && refuses(it) && !is_retracted(it))
        || super::earlier_call::has_step_refused(ctx, inserted);
    if has_refused && !is_admin(ctx, operator) {
        let reason = "it has rejected, so only an administrator removes it".to_owned();
        return Err(Rejection::OperationNotPossible { operation: "remove_step", reason });
    }
    if is_taken(ctx.state(), step) {
        return Err(Rejection::OperationNotPossible {
            operation: "remove_step",
            reason: "it has been reached; its task is open".to_owned(),
        });
    }
    ctx.emit(StepRemoved { step, by: operator.user.clone() });
    Ok(())
}

/// Opens the next temporary step before or after the node of a branch. False if there is none. The
/// steps of a repeated activity belong to the whole activity, not to its runs.
pub(crate) fn open_step(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    before: bool,
) -> bool {
    for inserted in outdated_steps(ctx, branch, element, before) {
        let step = ctx.next_id();
        ctx.emit(StepInserted { step, inserted });
    }
    let Some((step, users)) = next_step(ctx.state(), branch, element, before) else { return false };
    let Some(seat) = seat_of(ctx, element, &users) else {
        let stage = if before { Stage::Entering } else { Stage::Leaving };
        let message = format!(
            "nobody of {} may take the temporary step; remove it or hand it over, and resolve this \
             incident",
            users.join(", ")
        );
        ctx.stop(branch, element, stage, IncidentCode::NoParticipant, message);
        return true;
    };
    let task = ctx.next_id();
    let substituted_from = seat.substituted_from.clone();
    let data = task_data(ctx, branch, element, seat);
    let item = WorkItem { substituted_from, ..WorkItem::of(data) };
    let item = NewItem { id: LocalId(task.0 + 1), item };
    ctx.emit(TaskOpened {
        task,
        branch,
        element,
        units: vec![ItemUnit::of(item.id)],
        items: vec![item],
        origin: TaskOrigin::Inserted { step },
        directory: 0,
        at: ctx.now,
    });
    true
}

/// True if a temporary step is taken before a branch leaves its node.
pub(crate) fn has_step_behind(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    next_step(ctx.state(), branch, node, false).is_some()
        || !outdated_steps(ctx, branch, node, false).is_empty()
}

/// The steps that were taken at an earlier visit of a node, about other values.
fn outdated_steps(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    before: bool,
) -> Vec<InsertedStep> {
    let state = ctx.state();
    let Some(visit) = state.branch(branch).path.last().filter(|it| it.element == node) else {
        return Vec::new();
    };
    let is_outdated = |vote: u64| {
        rests::changed(state, branch, vote, vote).iter().any(|it| {
            let is_hers =
                it.is_by_initiator || state.writer_of(&it.name).is_some_and(|it| it.is_hers);
            rests::outdates(ctx, node, it) || (is_hers && rests::saw(ctx, node, it))
        })
    };
    let steps = earlier_steps(state, branch, visit).into_iter();
    let outdated = steps.filter(|(it, vote)| it.before == before && is_outdated(*vote));
    let mut outdated = Vec::from_iter(outdated.map(|it| it.0.clone()));
    outdated.dedup();
    outdated
}

/// The steps that a visit relies on, because they were taken at an earlier visit of its node and not since. Each
/// comes once for each vote of its visit, because any of them may be its own.
pub(crate) fn earlier_steps<'s>(
    state: &'s Instance,
    branch: LocalId,
    present: &Visit,
) -> Vec<(&'s InsertedStep, u64)> {
    let node = present.element;
    if present.number < 2
        || !state.account().has_changes()
        || !state.account().may_have_taken_steps()
        || repetition::is_run(state, branch, node)
    {
        return Vec::new();
    }
    let visits = state.visits_that_stand().into_iter().map(|(_, it)| it);
    let mut visits: Vec<&Visit> =
        visits.filter(|it| it.element == node && !it.steps.is_empty()).collect();
    visits.sort_by_key(|it| std::cmp::Reverse(it.number));
    let (mut known, mut found) = (Vec::from_iter(state.inserted().values()), Vec::new());
    for visit in visits {
        for (_, step) in &visit.steps {
            if visit.number < present.number && !known.contains(&step) {
                found.extend(visit.decided.iter().map(|vote| (step, vote.revision)));
            }
            known.push(step);
        }
    }
    found
}

fn next_step(
    state: &Instance,
    branch: LocalId,
    element: ElementIndex,
    before: bool,
) -> Option<(LocalId, Vec<String>)> {
    let done = state.branch(branch).path.last().and_then(|visit| visit.done.as_ref());
    if done.is_some_and(|done| done.is_of_step()) {
        return None;
    }
    let here = |it: &InsertedStep| it.element == element && it.before == before;
    let mut steps = state.inserted().iter();
    let (step, inserted) = steps.find(|(step, it)| {
        here(it) && !is_taken(state, **step) && !state.is_step_of_other_runs(**step, branch)
    })?;
    (!repetition::is_run(state, branch, element)).then(|| (*step, inserted.users.clone()))
}

/// True while the task of a step is open.
pub(super) fn is_taken(state: &Instance, step: LocalId) -> bool {
    state.activities().keys().any(|task| step_of(state, *task) == Some(step))
}

/// The holder for a step with these people. If there are several, one of them claims it. None if
/// none of them may.
fn seat_of(ctx: &Ctx<'_>, element: ElementIndex, users: &[String]) -> Option<Seat> {
    let opening = Opening { element, task: None, item: None, part: VotePart::Voter };
    Seat::one_of(users.iter().filter_map(|user| opening.seat(ctx, user).ok()).collect())
}

fn task_data(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex, seat: Seat) -> TaskData {
    TaskData {
        assignee: seat.assignee,
        candidate_users: seat.candidate_users,
        candidate_groups: Vec::new(),
        form_key: user_task::form_key(ctx, branch, element),
        due: None,
        priority: user_task::PRIORITY_DEFAULT,
    }
}

/// The temporary step that an open task belongs to, if there is one.
pub(crate) fn step_of(state: &Instance, task: LocalId) -> Option<LocalId> {
    match &state.activity(task)?.state {
        ActivityState::Task(task) => match task.origin {
            TaskOrigin::Inserted { step } => Some(step),
            TaskOrigin::Flow | TaskOrigin::Back(_) => None,
        },
        _ => None,
    }
}

/// Sets what the output mappings of a node make of its decision, so that its lines read the refusal of a step as they
/// would its own. False if that fails.
fn maps_decision(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let reads_it = |it: &&Mapping| {
        let mut read = ctx.model.read_by_mappings(std::slice::from_ref(*it));
        read.any(|name| [DECISION, DECISIONS].contains(&&**name))
    };
    let mappings =
        Vec::from_iter(ctx.element(element).extras().outputs.iter().filter(reads_it).cloned());
    let Ok(variables) = io_mapping::evaluated(ctx, branch, &mappings) else { return false };
    if !variables.is_empty() {
        ctx.set_variables_around(branch, &variables);
    }
    true
}

/// A temporary step was decided. Its branch goes on where it came from, unless the step was
/// rejected.
pub(super) fn taken(
    ctx: &mut Ctx<'_>,
    step: LocalId,
    branch: LocalId,
    element: ElementIndex,
    decision: Option<&str>,
    by: Option<&str>,
    opinion: Option<&str>,
) {
    let before = ctx.state().inserted().get(&step).is_some_and(|inserted| inserted.before);
    let is_refused = decision == Some(REJECT);
    // A step that has refused is still owed, so it comes again with its node.
    if !is_refused {
        ctx.emit(StepTaken { step, branch });
    }
    if is_refused && decide::refuse(ctx, branch, element, REJECT, by, opinion) {
        return;
    }
    if is_refused && !maps_decision(ctx, branch, element) {
        return refusals::end_rejected(ctx, element, by, opinion);
    }
    ctx.push(if before && !is_refused {
        Move::Prepare { branch, element }
    } else {
        Move::Route { branch, element }
    });
}
