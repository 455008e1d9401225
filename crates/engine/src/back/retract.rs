//! Retract: a person takes back their own last decision, as long as nobody has worked on what
//! followed.
//!
//! If the task is still open, the vote opens again. If the task has ended, it opens again as it was
//! before the decision. Everything that followed closes, and its visits leave the active path.

use std::sync::Arc;

use bpmn::{Approval, ElementIndex, ElementKind};

use super::return_task::{open_for_initiator, rules_of};
use super::target::Spot;
use super::{later_work, leave, reopen_around, set_aside, straight_back, take_back_results, undo};
use crate::account::paid_before;
use crate::approval;
use crate::command::{Operator, TaskRef};
use crate::ctx::{Ctx, Move};
use crate::element::repetition;
use crate::event::{
    BackKind, BranchReadmitted, Done, ItemChange, ItemChanged, NodeEntered, Readmission,
    StraightBackPlanned, WentBack,
};
use crate::instance::{ActivityState, Instance, ItemState, Task};
use crate::key::LocalId;
use crate::people;
use crate::rejection::Rejection;

pub(crate) fn retract(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    task: &TaskRef,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    people::check_active(ctx, &operator.user)?;
    let wanted = Wanted::of(ctx, task)?;
    if let Some((open, item)) = own_vote(ctx.state(), &wanted, operator) {
        return reopen_vote(ctx, operator, open, item);
    }
    let spot = decided(ctx, &wanted, operator)?;
    let visit = spot.visit(ctx.state());
    let element = visit.element;
    let rules = rules_of(ctx, element);
    check_retractable(rules)?;
    if let Some(done) = &visit.done {
        check_closing(done, operator)?;
    }
    if let Some(why) = later_work::why_not(ctx, spot, rules.back.read_blocks_retract) {
        return Err(Rejection::RetractNotPossible { reason: why });
    }
    if set_aside::way_back(ctx.state(), spot.branch).leaves_nobody(ctx.state(), spot.branch) {
        let reason = "the flow has come back to those who stayed in the fork behind it".to_owned();
        return Err(Rejection::RetractNotPossible { reason });
    }
    carry_out(ctx, operator, spot, element, reason);
    repetition::give_item(ctx, spot.branch);
    let scope = ctx.state().scope_of(spot.branch);
    undo::start(ctx, scope);
    Ok(())
}

/// What the caller named: a task, or any task of a node.
struct Wanted {
    task: Option<LocalId>,
    element: Option<ElementIndex>,
}

impl Wanted {
    fn of(ctx: &Ctx<'_>, task: &TaskRef) -> Result<Self, Rejection> {
        match task {
            TaskRef::Node(node) => match ctx.model.definition().find(node) {
                Some(element) => Ok(Self { task: None, element: Some(element) }),
                None => Err(Rejection::NodeMismatch { node: node.clone(), known: false }),
            },
            TaskRef::Task(id) => {
                // The work items of an ended task are only known from its decisions.
                let mut decisions = ctx.state().decisions().iter().rev();
                let element = decisions.find(|it| it.task == *id).map(|it| it.element);
                Ok(Self { task: Some(*id), element })
            }
        }
    }

    /// True for the named work item or task. If no task was named, or if it was a work item, any
    /// task of the node counts.
    fn is_task(&self, id: LocalId) -> bool {
        self.task.is_none_or(|task| task == id)
    }
}

/// The operator's own vote in a task that is still open.
fn own_vote(state: &Instance, wanted: &Wanted, operator: &Operator) -> Option<(LocalId, LocalId)> {
    let is_own = |id: LocalId, task: &Task, named: bool| {
        let votes = task.items.iter().rev().filter(|(item, it)| {
            let is_own = matches!(&it.state, ItemState::Decided { by, .. } if *by == operator.user);
            is_own && (named || wanted.is_task(**item))
        });
        votes.map(|(item, _)| (id, *item)).next()
    };
    state.activities().iter().rev().find_map(|(id, open)| match &open.state {
        ActivityState::Task(task) => {
            let of_node = wanted.task.is_none() && wanted.element == Some(open.element);
            let is_named = of_node || wanted.task == Some(*id);
            (is_named || wanted.task.is_some()).then(|| is_own(*id, task, is_named)).flatten()
        }
        _ => None,
    })
}

/// Reopens the operator's vote. The next approver waits again.
fn reopen_vote(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    task: LocalId,
    item: LocalId,
) -> Result<(), Rejection> {
    let activity = ctx.state().activity(task).expect("the task is open");
    let rules = approval::rules_of(ctx.model, activity);
    check_retractable(rules)?;
    if paid_before::has_paid_in(ctx, item) {
        return Err(Rejection::RetractNotPossible {
            reason: "this vote counts as a payment".to_owned(),
        });
    }
    let open = ctx.state().task(task).expect("the activity is a task");
    let own = match &open.items[&item].state {
        ItemState::Decided { revision, .. } => *revision,
        _ => 0,
    };
    for follower in behind(open, item, rules.sequential) {
        let it = &open.items[&follower];
        let why = match &it.state {
            ItemState::Decided { by, revision, .. } if *revision > own => {
                format!("{by} has decided since")
            }
            ItemState::Open if rules.back.read_blocks_retract && it.read_at.is_some() => {
                "whoever comes next has opened the task".to_owned()
            }
            _ => continue,
        };
        return Err(Rejection::RetractNotPossible { reason: why });
    }
    // Somebody who comes earlier may have been asked again, and have ended the shared vote.
    let mut reopened = open.clone();
    Arc::make_mut(reopened.items.get_mut(&item).expect("it is in the task")).state =
        ItemState::Open;
    if approval::vote::moot(rules, &reopened).contains(&item) {
        let reason = "somebody who shares this vote has said no since".to_owned();
        return Err(Rejection::RetractNotPossible { reason });
    }
    let by = Some(operator.user.clone());
    ctx.emit(ItemChanged { item, change: ItemChange::Opened, by, at: ctx.now });
    if approval::has_former_substitute(ctx, task, item) {
        // Its turn comes anew.
        ctx.emit(ItemChanged { item, change: ItemChange::Waits, by: None, at: ctx.now });
    }
    approval::take_turns(ctx, task);
    Ok(())
}

/// Work items whose turn comes after this one: the rest of its unit and, in a sequence, the later
/// units.
fn behind(task: &Task, item: LocalId, sequential: bool) -> Vec<LocalId> {
    let Some(own) = task.units.iter().position(|unit| unit.items.contains(&item)) else {
        return Vec::new();
    };
    let rest = task.units[own].items.iter().skip_while(|it| **it != item).skip(1);
    let units = if sequential { &task.units[own + 1..] } else { &[] };
    rest.chain(units.iter().flat_map(|unit| &unit.items)).copied().collect()
}

/// The newest visit that the caller means and the operator decided. Its branch is active, or can
/// become active again.
fn decided(ctx: &Ctx<'_>, wanted: &Wanted, operator: &Operator) -> Result<Spot, Rejection> {
    let state = ctx.state();
    let visits = state.branches_that_stand().into_iter().flat_map(|branch| {
        (0..state.branch(branch).path.len()).map(move |index| Spot { branch, index })
    });
    let is_meant = |spot: &Spot| {
        let visit = spot.visit(state);
        let Some(done) = &visit.done else { return false };
        // A work item names one run of a repeated activity.
        let is_of_run = |item| {
            visit.decided.iter().any(|it| it.task == item)
                || ctx
                    .model
                    .around(visit.element)
                    .all(|it| ctx.element(it).extras().repeat.is_none())
        };
        let of_node = wanted.element == Some(visit.element) && wanted.task.is_none_or(is_of_run);
        of_node || (wanted.task.is_some() && done.task == wanted.task)
    };
    let newest = |spot: &Spot| {
        let revision = spot.visit(state).done.as_ref().map(|done| done.revision);
        (revision, spot.branch, spot.index)
    };
    let meant: Vec<Spot> = visits.filter(is_meant).collect();
    let can_live = |spot: &Spot| reopen_around::around(state, spot.branch).is_some();
    let is_own = |spot: &&Spot| {
        let done = spot.visit(state).done.as_ref();
        done.is_some_and(|done| done.automatic.is_none() && done.handlers.contains(&operator.user))
    };
    let own = meant.iter().filter(is_own).copied().max_by_key(newest);
    if let Some(own) = own.filter(can_live) {
        return Ok(own);
    }
    if own.is_some() || !meant.iter().any(can_live) {
        let reason = "no decision of it stands on a path that is open: it was not decided, a join \
                      behind it has fired, or what it was part of is over";
        return Err(Rejection::RetractNotPossible { reason: reason.to_owned() });
    }
    let (user, reason) = (operator.user.clone(), "did not decide the task");
    Err(Rejection::NotAuthorized { user, reason })
}

fn check_retractable(rules: &Approval) -> Result<(), Rejection> {
    if rules.back.retractable {
        return Ok(());
    }
    let reason = "the rules of the node do not allow it".to_owned();
    Err(Rejection::RetractNotPossible { reason })
}

/// If several people decided together, only the one whose vote closed the task can open it again.
fn check_closing(done: &Done, operator: &Operator) -> Result<(), Rejection> {
    if done.handlers.last() == Some(&operator.user) {
        return Ok(());
    }
    let reason = "others voted after you; only the vote that closed the task can be taken back";
    Err(Rejection::RetractNotPossible { reason: reason.to_owned() })
}

/// True if a move has led the flow behind a visit to a node that its plan would jump over.
fn was_moved_since(state: &Instance, spot: Spot) -> bool {
    let decided = spot.visit(state).done.as_ref().map_or(0, |it| it.revision);
    state.detour().is_some_and(|it| it.at > decided)
        || (state.account().cut_at() > decided && straight_back::passed_over(state, spot) == 0)
}

fn carry_out(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    spot: Spot,
    element: ElementIndex,
    reason: Option<&str>,
) {
    let visit = spot.visit(ctx.state());
    let own = visit.done.as_deref().filter(|done| !done.is_of_step());
    let vote = own.map(|done| approval::before(done, &operator.user));
    let way = set_aside::way_back(ctx.state(), spot.branch);
    let undone = way.undone(ctx.state(), spot);
    // Once the way was walked again and has computed anything, the plan has the results of an older round.
    let has_computed = |it: &Spot| {
        let behind = it.visit(ctx.state());
        *it != spot
            && behind.left > 0
            && crate::model::results(ctx.element(behind.element)).next().is_some()
    };
    let plan = visit.straight_back.clone().filter(|_| {
        !was_moved_since(ctx.state(), spot)
            && (straight_back::passed_over(ctx.state(), spot) > 0
                || !undone.iter().any(has_computed))
    });
    let path = leave::undone(ctx.model, ctx.state(), &undone, Some(spot));
    let visits = undone.iter().map(|it| it.visit(ctx.state()));
    let flags = match plan {
        Some(_) => take_back_results::own_counts(ctx, visit),
        None => take_back_results::flags(ctx, visits, (BackKind::Retract, element), true),
    };
    let went = WentBack {
        kind: BackKind::Retract,
        operator: operator.user.clone(),
        reason: reason.map(str::to_owned),
        item: None,
        from: ctx.state().branch(spot.branch).path.last().map(|visit| visit.element),
        to: element,
        path,
        generation: ctx.state().generation(),
        at: ctx.now,
    };
    ctx.emit(went);
    way.leave(ctx);
    leave::end_under(ctx, spot.branch, &way.stays);
    leave::cut(ctx, spot.branch, spot.index);
    flags.give(ctx, &[]);
    let branch = spot.branch;
    let is_task = matches!(ctx.element(element).kind, ElementKind::UserTask(_));
    if is_task {
        let readmission = Readmission { kind: BackKind::Retract, vote };
        ctx.emit(BranchReadmitted { branch, readmission });
    }
    ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
    if let Some(plan) = plan {
        ctx.emit(StraightBackPlanned { branch, plan });
    }
    if is_task {
        ctx.push(Move::Prepare { branch, element });
    } else {
        // The start event, where the initiator submitted again.
        open_for_initiator(ctx, branch, element, BackKind::Retract);
    }
}
