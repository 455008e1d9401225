//! Return: the holder of a work item sends the flow back to a task on the active path.
//!
//! [`go_back`] is the move itself. Every other operation that goes back on the active path uses it
//! too.

use std::borrow::Cow;
use std::sync::Arc;

use bpmn::{Approval, ElementIndex, ElementKind, Resubmit, ReturnTo, Siblings};

use crate::approval::{self, ReturnVote};
use crate::command::{Operator, Resubmission, ReturnTask, Variables};
use crate::ctx::{Ctx, Move};
use crate::data::data_object::Place;
use crate::data::fields;
use crate::data::fields::examine::Occasion;
use crate::data::form;
use crate::element::repetition;
use crate::event::{
    BackKind, BackTo, BranchReadmitted, CallerPath, ClosedHow, IncidentCode, ItemChange,
    ItemChanged, ItemUnit, NewItem, NodeEntered, Readmission, SiblingPolicy, StraightBack,
    StraightBackMissed, StraightBackPlanned, TaskData, TaskOpened, TaskOrigin, Undone, WentBack,
};
use crate::instance::{Instance, Stage, Task, WorkItem};
use crate::key::LocalId;
use crate::operation::{check_text, check_variables};
use crate::rejection::Rejection;

use super::ended_sub_process::WayIn;
use super::restore_variables::GivenBack;
use super::set_aside::WayOut;
use super::take_back_results;
use super::target::{Candidate, Kind, Spot, open_task, targets};
use super::{
    earlier_people, event_branches, leave, passed_joins, previous_signer, return_to_caller,
    set_aside, straight_back, undo,
};

/// Code of the warning that a return only counts as a vote so far.
const PENDING: &str = "RETURN_PENDING";
/// Code of the warning that some siblings end although they should be kept.
const SIBLINGS_ENDED: &str = "SIBLINGS_ENDED";
/// Priority of the initiator's task.
const PRIORITY: i32 = 50;

/// A move back to a visit on the active path.
pub(crate) struct GoBack<'a> {
    /// Which operation.
    pub(crate) kind: BackKind,
    /// The person.
    pub(crate) operator: &'a str,
    /// The reason.
    pub(crate) reason: Option<&'a str>,
    /// The work item that the move starts from. It closes as returned, and other items of its task
    /// are terminated.
    pub(crate) item: Option<LocalId>,
    /// The branch whose token moves.
    pub(crate) moved: LocalId,
    /// The target.
    pub(crate) to: &'a Candidate,
    /// True if the initiator starts again with this move.
    pub(crate) starts_anew: bool,
    /// What happens to sibling branches if the move leaves a parallel region.
    pub(crate) siblings: Option<SiblingPolicy>,
    /// True if the flow shall go straight back to the person who returned, once the target is
    /// submitted.
    pub(crate) straight_back: bool,
    /// Variables to set.
    pub(crate) variables: &'a Variables,
}

impl GoBack<'_> {
    pub(super) fn keeps_siblings(&self, ctx: &Ctx<'_>) -> bool {
        self.siblings == Some(SiblingPolicy::Keep) && self.why_none_is_kept(ctx).is_none()
    }

    fn why_none_is_kept(&self, ctx: &Ctx<'_>) -> Option<&'static str> {
        if passed_joins::crossing(ctx.state(), self.moved).is_some() {
            return Some("the branches have crossed");
        }
        set_aside::has_no_line(ctx, self.moved, self.to.spot.branch)
            .then_some("an administrator has moved this branch into its fork")
    }
}

pub(crate) fn return_task(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    action: &ReturnTask,
) -> Result<(), Rejection> {
    let ReturnTask { to, reason, siblings, resubmit, variables } = action;
    let (task, _) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    let open = ctx.state().activity(task).ok_or(Rejection::TaskNotOpen(item))?;
    let (branch, element) = (open.branch, open.element);
    let rules = rules_of(ctx, element);
    let reason = reason.as_deref().filter(|reason| !reason.trim().is_empty());
    check_text(ctx, "the reason", reason.unwrap_or(""))?;
    if rules.back.reason_required && reason.is_none() {
        return Err(Rejection::ReasonRequired);
    }
    let variables = &form::written(ctx, task, variables)?;
    fields::check_work(ctx, task, Occasion::Change, variables)?;
    if *to == BackTo::Signer {
        return previous_signer::step_back(ctx, item, operator, reason, variables);
    }
    let siblings = siblings_of(rules).or(*siblings);
    let straight_back = match resubmit {
        Some(resubmit) => *resubmit == Resubmission::StraightBack,
        None => rules.back.resubmit == Resubmit::StraightBack,
    };
    let (candidate, starts_anew) =
        match destination(ctx, branch, rules, to, ctx.state().caller_path())? {
            Destination::Own { candidate, starts_anew } => (candidate, starts_anew),
            Destination::OfCaller(node) => {
                if !is_only_a_vote(ctx, item, operator, reason) {
                    warn_of_values(ctx, branch, variables);
                    let from = (branch, element, Some(item));
                    leave_to_caller(
                        ctx,
                        from,
                        &node,
                        (siblings, straight_back),
                        &operator.user,
                        reason,
                    );
                }
                return Ok(());
            }
        };
    let back = GoBack {
        kind: BackKind::Return,
        operator: &operator.user,
        reason,
        item: Some(item),
        moved: branch,
        to: &candidate,
        starts_anew,
        siblings,
        straight_back,
        variables,
    };
    check(ctx, &back)?;
    if !is_only_a_vote(ctx, item, operator, reason) {
        go_back(ctx, &back);
    }
    Ok(())
}

/// Where the flow goes back to, in the whole family.
enum Destination {
    /// A visit of this instance.
    Own { candidate: Candidate, starts_anew: bool },
    /// A node of a caller.
    OfCaller(String),
}

/// Finds it for a return and for a reject alike.
fn destination(
    ctx: &Ctx<'_>,
    branch: LocalId,
    rules: &Approval,
    to: &BackTo,
    of_callers: Option<&CallerPath>,
) -> Result<Destination, Rejection> {
    let found = targets(ctx.library, ctx.model, ctx.state(), branch, rules);
    if !rules.back.is_forbidden()
        && let Some(node) = return_to_caller::node_of_caller(ctx, of_callers, &found, to)?
    {
        return Ok(Destination::OfCaller(node));
    }
    let candidate = found.find(ctx.model, ctx.state(), to)?;
    Ok(Destination::Own { starts_anew: found.is_initiators(&candidate), candidate })
}

/// Goes back from a branch, and its work item if it has one, to a node of a caller.
fn leave_to_caller(
    ctx: &mut Ctx<'_>,
    (branch, element, item): (LocalId, ElementIndex, Option<LocalId>),
    node: &str,
    (siblings, straight_back): (Option<SiblingPolicy>, bool),
    operator: &str,
    reason: Option<&str>,
) {
    if straight_back {
        straight_back::warn(ctx, element, "the request returns to the caller");
    }
    if siblings == Some(SiblingPolicy::Keep) {
        warn_of_siblings(ctx, branch, Instance::ROOT_BRANCH);
    }
    return_to_caller::tell_to_caller(ctx, branch, item, operator, reason);
    if let Some(item) = item {
        close_items(ctx, item, operator);
    }
    return_to_caller::end_returned(ctx, node, operator, reason);
}

/// The caller goes back with its own values, so the changes that come with a return to it have no effect.
fn warn_of_values(ctx: &mut Ctx<'_>, branch: LocalId, variables: &Variables) {
    let changed = variables.iter().filter(|it| ctx.state().variable(branch, it.0) != Some(it.1));
    let names = Vec::from_iter(changed.map(|it| &**it.0)).join(", ");
    if !names.is_empty() {
        let message = format!("the calling process keeps its own values: change {names} there");
        ctx.warn("VARIABLES_IGNORED", None, message);
    }
}

/// True if the return only counts as a vote, because others still have to decide.
fn is_only_a_vote(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    reason: Option<&str>,
) -> bool {
    let is_kept = approval::return_vote(ctx, item, operator, reason) == ReturnVote::Pending;
    if is_kept {
        let message = "the return is kept as a vote; that of whoever submits last counts";
        ctx.warn(PENDING, None, message.to_owned());
    }
    is_kept
}

/// A task was rejected, and its rules send the flow back. If this is impossible, there is an
/// incident. Resolving it ends the instance as rejected.
pub(crate) fn reject(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    to: ReturnTo,
    by: Option<&str>,
    reason: Option<&str>,
) {
    let rules = rules_of(ctx, element);
    let wanted = match to {
        ReturnTo::Initiator => BackTo::Initiator,
        ReturnTo::Previous => BackTo::Previous,
        ReturnTo::Node(node) => BackTo::Node(ctx.element(node).id.clone()),
    };
    // If people may not return from here, the file itself still may.
    let mut rules = Cow::Borrowed(rules);
    if rules.back.is_forbidden() {
        rules.to_mut().back.returnable_to = None;
    }
    let rules = &*rules;
    let operator = by.unwrap_or_default();
    let siblings = siblings_of(rules).or(Some(SiblingPolicy::Cancel));
    let straight_back = rules.back.resubmit == Resubmit::StraightBack;
    let out_of_forks =
        rules.back.out_of_parallel.then(|| return_to_caller::path_out_of_forks(ctx)).flatten();
    let of_callers = out_of_forks.as_ref().or(ctx.state().caller_path());
    let (candidate, starts_anew) = match destination(ctx, branch, rules, &wanted, of_callers) {
        Ok(Destination::Own { candidate, starts_anew }) => (candidate, starts_anew),
        Ok(Destination::OfCaller(node)) => {
            let from = (branch, element, None);
            return leave_to_caller(ctx, from, &node, (siblings, straight_back), operator, reason);
        }
        Err(refused) => {
            let message = format!(
                "{} was rejected and is to go back, but {refused}; reroute the instance, or resolve \
                 the incident to end it as rejected",
                ctx.element(element).id
            );
            let code = IncidentCode::NoWayBack;
            return ctx.stop(branch, element, Stage::Leaving, code, message);
        }
    };
    let back = GoBack {
        kind: BackKind::Rejected,
        operator,
        reason,
        item: None,
        moved: branch,
        to: &candidate,
        starts_anew,
        siblings,
        straight_back,
        variables: &Variables::new(),
    };
    go_back(ctx, &back);
}

fn siblings_of(rules: &Approval) -> Option<SiblingPolicy> {
    rules.back.siblings.map(|siblings| match siblings {
        Siblings::Cancel => SiblingPolicy::Cancel,
        Siblings::Keep => SiblingPolicy::Keep,
    })
}

/// Refuses a move that leaves siblings behind without saying what happens to them, or whose target
/// would lack variables.
pub(crate) fn check(ctx: &mut Ctx<'_>, back: &GoBack<'_>) -> Result<(), Rejection> {
    let spot = back.to.spot;
    let way_in = WayIn::to(ctx.state(), spot);
    let leaves = leave::parting(ctx.state(), back.moved, way_in.outside.branch);
    if leaves.is_some() && back.siblings.is_none() {
        return Err(Rejection::SiblingPolicyRequired);
    }
    check_variables(ctx, Place::Seen(way_in.outside.branch), back.variables)?;
    let rules = rules_of(ctx, back.to.element);
    let given = GivenBack::by(ctx, back);
    let inputs = way_in.inputs(ctx);
    let has = |name: &&String| {
        let before = given.seen(ctx.state(), spot.branch, name);
        let after = back.variables.get(name.as_str()).or(before);
        inputs.contains(name) || after.is_some_and(|value| *value != expr::Value::Null)
    };
    let missing: Vec<String> = rules.requires.iter().filter(|name| !has(name)).cloned().collect();
    if missing.is_empty() {
        return Ok(());
    }
    if ctx.dry_run {
        ctx.missing.extend(missing);
        return Ok(());
    }
    Err(Rejection::MissingTargetData { node: ctx.element(back.to.element).id.clone(), missing })
}

/// Goes back. This never refuses; see [`check`].
pub(crate) fn go_back(ctx: &mut Ctx<'_>, back: &GoBack<'_>) {
    let way_in = WayIn::to(ctx.state(), back.to.spot);
    let Spot { branch, index } = way_in.outside;
    let vote = earlier_people::for_move(ctx, back.to.spot, back.variables);
    let given = GivenBack::by(ctx, back);
    let keeps = back.keeps_siblings(ctx);
    let way = set_aside::way_out(ctx.state(), back.moved, branch, keeps);
    tell(ctx, back, &way, &way_in);
    if keeps {
        warn_of_siblings(ctx, back.moved, way.leaves.first().copied().unwrap_or(branch));
    } else if back.siblings == Some(SiblingPolicy::Keep)
        && back.moved != branch
        && let Some(reason) = back.why_none_is_kept(ctx)
    {
        ctx.warn(SIBLINGS_ENDED, None, format!("{reason}, so no branch can be kept"));
    }
    let plan = plan_straight_back(ctx, back, &given);
    let undone =
        way.undone(ctx.state(), way_in.outside).into_iter().chain(way_in.undone(ctx.state()));
    // A flow that goes straight back keeps the way, with its flags.
    let flags = match plan {
        Some(_) => take_back_results::own_counts(ctx, back.to.spot.visit(ctx.state())),
        None => {
            let undone = undone.map(|it| it.visit(ctx.state()));
            let to = (BackKind::Return, back.to.element);
            take_back_results::flags(ctx, undone, to, back.to.inside.is_none())
        }
    };
    if let Some(item) = back.item {
        close_items(ctx, item, back.operator);
    }
    let stays = &way.stays;
    let left = way.leaves.iter().copied().chain([branch]);
    let mut ended = Vec::new();
    for left in left.clone() {
        let spared =
            leave::spared(ctx.state(), left, if left == branch { index } else { 0 }, stays);
        undo::calls(ctx, left, &spared, back.operator, back.reason);
        ended.extend(undo::open_scopes(ctx.state(), left, &spared));
    }
    way.leave(ctx);
    // Somebody who returned earlier may already have sent the token there.
    let is_there = back.moved != branch && open_task(ctx.state(), back.to.spot).is_some();
    if is_there {
        leave::end_aside(ctx, branch, stays);
    } else {
        leave::end_under(ctx, branch, stays);
        leave::cut(ctx, branch, index);
    }
    let scope = ctx.state().scope_of(branch);
    undo::hand_over(ctx, scope, ended);
    let again = way_in.scopes(ctx.state());
    if !is_there {
        flags.give(ctx, &again);
        given.give(ctx, &again);
    }
    // The input mappings of sub-processes that open again read what the return brings.
    ctx.set_variables(branch, back.variables);
    way_in.open(ctx);
    for scope in [scope].into_iter().chain(again) {
        undo::start(ctx, scope);
    }
    if !is_there && !planted::is(planted::Bug::TokenLostOnReturn) {
        open(ctx, back.to.spot.branch, back, vote);
    }
    if back.straight_back {
        promise(ctx, branch, plan);
    }
}

/// Records that a branch is to come straight back, with the plan if that is possible.
fn promise(ctx: &mut Ctx<'_>, branch: LocalId, plan: Option<StraightBack>) {
    if let Some(plan) = plan {
        ctx.emit(StraightBackPlanned { branch, plan: Box::new(plan) });
    } else if ctx.library.level() >= StraightBackMissed::LEVEL {
        ctx.emit(StraightBackMissed { branch });
    }
}

/// Warns if siblings end that should be kept. If a token leaves a sub-process on its way out, that
/// is not entered again as it was.
fn warn_of_siblings(ctx: &mut Ctx<'_>, moved: LocalId, outermost: LocalId) {
    if leave::parting(ctx.state(), moved, outermost).is_some() {
        let message = "a sub-process or called process that the return leads out of ends with all that \
                       is in it; only branches beside it are kept";
        ctx.warn(SIBLINGS_ENDED, None, message.to_owned());
    }
}

/// The record of the move.
fn tell(ctx: &mut Ctx<'_>, back: &GoBack<'_>, way: &WayOut, way_in: &WayIn) {
    let state = ctx.state();
    let spot = back.to.spot;
    let mut visits = way.undone(state, way_in.outside);
    visits.extend(way_in.undone(state));
    let mut path = leave::undone(ctx.model, state, &visits, Some(spot));
    let last = state.branch(back.moved).path.last();
    let last = last.map(|visit| (back.moved, visit.element, visit.number));
    let is_own = |it: &&mut Undone| Some((it.branch, it.element, it.visit)) == last;
    if let Some(own) = path.iter_mut().find(is_own).filter(|own| own.operators.is_empty()) {
        own.operators.push(back.operator.to_owned());
    }
    let starts_anew = u32::from(back.starts_anew);
    let went = WentBack {
        kind: back.kind,
        operator: back.operator.to_owned(),
        reason: back.reason.map(str::to_owned),
        item: back.item,
        from: last.map(|(_, element, _)| element),
        to: back.to.element,
        path,
        generation: state.generation() + starts_anew,
        at: ctx.now,
    };
    ctx.emit(went);
}

/// Closes the work items of a returned task. If people sign in the runs of a repeated task, the
/// other runs close too.
fn close_items(ctx: &mut Ctx<'_>, item: LocalId, operator: &str) {
    let Some((own, _)) = ctx.state().item(item) else { return };
    let mut closed = vec![(item, ClosedHow::Returned)];
    for task in tasks_beside(ctx.state(), own) {
        let items = ctx.state().task(task).into_iter().flat_map(|task| &task.items);
        let pending = items.filter(|(id, it)| **id != item && it.is_pending());
        closed.extend(pending.map(|(id, _)| (*id, ClosedHow::Terminated)));
    }
    for (item, how) in closed {
        let (change, by) = (ItemChange::Closed(how), Some(operator.to_owned()));
        ctx.emit(ItemChanged { item, change, by, at: ctx.now });
    }
}

/// A task. If it is a run of a repeated one, also the tasks of the other runs.
fn tasks_beside(state: &Instance, task: LocalId) -> Vec<LocalId> {
    let Some(open) = state.activity(task) else { return Vec::new() };
    if !repetition::is_run(state, open.branch, open.element) {
        return vec![task];
    }
    let region = state.branch(open.branch).region;
    let beside = state
        .activities()
        .iter()
        .filter(|(id, it)| state.branch(it.branch).region == region && state.task(**id).is_some());
    beside.map(|(id, _)| *id).collect()
}

/// The plan for the next submit, if the flow shall go straight back and this is possible.
fn plan_straight_back(
    ctx: &mut Ctx<'_>,
    back: &GoBack<'_>,
    given: &GivenBack,
) -> Option<StraightBack> {
    if !back.straight_back {
        return None;
    }
    let spot = back.to.spot;
    let path = &ctx.state().branch(spot.branch).path;
    let from = path.last().map_or(back.to.element, |visit| visit.element);
    let repeats = ctx.element(back.to.element).extras().repeat.is_some();
    let why = if !ctx.state().region(ctx.state().scope_of(spot.branch)).open {
        Some("the return leads into a sub-process that has ended")
    } else if back.moved != spot.branch {
        Some("the return leaves the region that the returner stands in")
    } else if repeats || back.to.kind == Kind::Inner {
        Some("the node that is returned to runs several tasks")
    } else if ctx.state().forks_at(spot.visit(ctx.state())) {
        Some("several lines have left the node that is returned to")
    } else if undo::undoes(ctx, spot) {
        Some("what was done between the two nodes is undone")
    } else if passed_joins::has_joined_since(ctx.model, ctx.state(), spot) {
        Some("a branch that an event began was joined between the two nodes")
    } else if event_branches::has_say_between(ctx, spot) {
        Some("an event between the two nodes has led to another approver")
    } else if crate::account::reused::naming_people(ctx, spot.branch, spot.visit(ctx.state()))
        .is_some()
    {
        Some("a variable that names the people of the node has a value for a later one")
    } else if take_back_results::sums::lie_on_top(ctx, &path[spot.index..]) {
        Some("the node that is returned to adds to an amount, and so has a later step")
    } else {
        None
    };
    // A rejected task has ended, and asks everybody again.
    let task = back.item.and_then(|item| Some((ctx.state().item(item)?.0, item)));
    let keeps_votes = task.is_some_and(|it| !ctx.state().votes_of(it.0).is_empty());
    let last = path.last().filter(|_| !keeps_votes).map_or(u32::MAX, |it| it.written);
    let lost = || given.lost_behind(ctx.state(), spot, last);
    let lost = || lost().map(|it| format!("{it} is restored, and a later step had set it"));
    if let Some(why) = why.map(str::to_owned).or_else(lost) {
        straight_back::warn(ctx, from, &why);
        return None;
    }
    let vote = task.and_then(|(id, item)| {
        Some(approval::interrupted(ctx.state().task(id)?, item, back.operator))
    });
    Some(straight_back::plan(ctx, spot, vote))
}

/// Enters the target.
fn open(ctx: &mut Ctx<'_>, branch: LocalId, back: &GoBack<'_>, vote: Option<Arc<Task>>) {
    let element = back.to.element;
    let repeats = ctx.element(element).extras().repeat.is_some();
    // Elements that open branches of their own find their people themselves.
    if back.to.kind != Kind::Inner && !repeats {
        let readmission = Readmission { kind: back.kind, vote };
        ctx.emit(BranchReadmitted { branch, readmission });
    }
    set_aside::pass_by(ctx, branch, element);
    ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
    let missing = missing_for(ctx, branch, rules_of(ctx, element));
    if !missing.is_empty() && !ctx.dry_run {
        let message = format!(
            "{} was gone back to and needs variables {}; set them and resolve the incident",
            ctx.element(element).id,
            missing.join(", ")
        );
        return ctx.stop(
            branch,
            element,
            Stage::Entering,
            IncidentCode::TargetDataMissing,
            message,
        );
    }
    if let Some(inside) = &back.to.inside {
        return super::ended_call::open_again(ctx, branch, back, inside);
    }
    if back.to.kind != Kind::Initiator {
        return ctx.push(Move::Prepare { branch, element });
    }
    open_for_initiator(ctx, branch, element, back.kind);
}

/// Variables that a node needs but a branch does not see.
fn missing_for(ctx: &Ctx<'_>, branch: LocalId, rules: &Approval) -> Vec<String> {
    let is_null = |name: &&String| {
        let value = ctx.state().variable(branch, name);
        value.is_none_or(|value| *value == expr::Value::Null)
    };
    rules.requires.iter().filter(is_null).cloned().collect()
}

/// Opens the task of the initiator at the start event. Completing it submits again.
pub(super) fn open_for_initiator(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    kind: BackKind,
) {
    let task = ctx.next_id();
    let id = LocalId(task.0 + 1);
    let assignee = ctx.state().initiator().map(str::to_owned);
    let data = TaskData { assignee, priority: PRIORITY, ..TaskData::default() };
    let item = NewItem { id, item: WorkItem::of(data) };
    ctx.emit(TaskOpened {
        task,
        branch,
        element,
        items: vec![item],
        units: vec![ItemUnit::of(id)],
        origin: TaskOrigin::Back(kind),
        directory: 0,
        at: ctx.now,
    });
}

/// The rules of a node.
pub(crate) fn rules_of<'a>(ctx: &Ctx<'a>, element: ElementIndex) -> &'a Approval {
    match &ctx.element(element).kind {
        ElementKind::UserTask(task) => task.rules(),
        _ => Approval::PLAIN,
    }
}
