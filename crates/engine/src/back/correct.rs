//! Correct and reopen: moves a token to a node, whether a flow leads there or not.
//!
//! A correction ends everything in the smallest part of the instance that contains both a token and
//! the node, and nothing else. One token goes on at the node.

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind};

use super::end_instance::{check_admin, check_not_called, check_not_ending, check_reason};
use super::locate::{self, Part, Site};
use super::target::Spot;
use super::{enter_node, event_branches, leave, undo};
use crate::approval;
use crate::command::{CorrectInstance, Operator, ReopenInstance, Variables};
use crate::ctx::Ctx;
use crate::data::data_object::Place as Holder;
use crate::element::event_sub_process;
use crate::event::{BackKind, BranchEnded, BranchOpened, InstanceReopened, WentBack};
use crate::flow::region;
use crate::instance::{ActivityState, Instance, Place, Status, Visit};
use crate::key::LocalId;
use crate::operation::check_entered;
use crate::rejection::Rejection;

/// Who moves tokens, how, and why.
#[derive(Clone, Copy)]
pub(super) struct Mover<'a> {
    pub(super) kind: BackKind,
    pub(super) operator: &'a Operator,
    pub(super) reason: Option<&'a str>,
    pub(super) variables: &'a Variables,
}

pub(crate) fn correct(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    action: &CorrectInstance,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    let CorrectInstance { to, whole, variables, .. } = action;
    check_admin(ctx, operator)?;
    check_reason(reason)?;
    check_not_ending(ctx, "correct")?;
    let mover = Mover { kind: BackKind::Correct, operator, reason, variables };
    let is_finished = ctx.state().status() == Status::Finished;
    let locate = match (is_finished, *whole) {
        (true, _) => afresh,
        (false, true) => of_all,
        (false, false) => locate::locate,
    };
    let site = Reachable { why_not: why_not_correct, locate }.find(ctx, to)?;
    if is_finished {
        return run_again(ctx, mover, &site);
    }
    check_data(ctx, &site, variables)?;
    if is_there(ctx, &site, *whole) {
        if let (Part::Branch(branch), false) = (site.part, variables.is_empty()) {
            ctx.set_variables_around(branch, variables);
        }
        return Ok(());
    }
    let goes_on = match site.part {
        Part::Branch(branch) => Some(Spot { branch, index: kept(ctx, &site) }),
        Part::Scope(scope) => past(ctx, scope, &site),
    };
    // Branches that a join went on without belong to no token.
    let late = if *whole { leave::left_behind(ctx.state()) } else { Vec::new() };
    let others = match site.part {
        Part::Branch(branch) if !*whole => ctx.state().aside_of(branch).collect(),
        Part::Branch(_) => vec![Instance::ROOT_REGION],
        Part::Scope(scope) => vec![scope],
    };
    let others = late.iter().copied().chain(others);
    let mut others: Vec<LocalId> = others.flat_map(|region| living(ctx.state(), region)).collect();
    others.retain(|other| goes_on.is_none_or(|spot| spot.branch != *other));
    let left = others.iter().flat_map(|other| abandoned(ctx.state(), *other, 0));
    let own = goes_on.map(|spot| abandoned(ctx.state(), spot.branch, spot.index));
    let path = left.chain(own.into_iter().flatten()).collect();
    tell(ctx, mover, &site, path, 0);
    let were_deaf = event_sub_process::deaf(ctx);
    for other in others {
        if ctx.state().branch(other).at.is_over() {
            continue;
        }
        mover.leave(ctx, other, 0, &BTreeSet::new());
        ctx.emit(BranchEnded { branch: other });
    }
    for region in late {
        if ctx.state().region(region).open {
            region::cancel(ctx, region);
        }
    }
    let branch = mover.go_on(ctx, &site, goes_on, &BTreeSet::new());
    event_sub_process::hear_again(ctx, were_deaf);
    ctx.set_variables(branch, variables);
    undo::start_all(ctx);
    enter_node::enter(ctx, branch, &site.inward, mover.kind);
    Ok(())
}

impl Mover<'_> {
    /// Ends the activity of a branch, and its visits from an index on.
    pub(super) fn leave(
        self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        kept: usize,
        stays: &BTreeSet<LocalId>,
    ) {
        let (operator, reason) = (self.operator.user.as_str(), self.reason);
        undo::Left { branch, kept, stays, operator, reason }.leave(ctx);
    }

    /// The branch that takes the token: one that goes on from a visit on its path, otherwise a new
    /// one.
    pub(super) fn go_on(
        self,
        ctx: &mut Ctx<'_>,
        site: &Site,
        from: Option<Spot>,
        stays: &BTreeSet<LocalId>,
    ) -> LocalId {
        match (from, site.part) {
            (Some(Spot { branch, index }), _) => {
                self.leave(ctx, branch, index, stays);
                branch
            }
            (None, Part::Scope(region)) => beside(ctx, region),
            (None, Part::Branch(branch)) => beside(ctx, ctx.state().branch(branch).region),
        }
    }
}

/// Where the flow of an ended scope goes on. It goes on in its first branch, at the newest visit of
/// the element that is entered first. If that was never visited, it goes on where the flow ended,
/// and that visit no longer counts. None if the flow has not ended.
pub(super) fn past(ctx: &Ctx<'_>, scope: LocalId, site: &Site) -> Option<Spot> {
    let state = ctx.state();
    let branch = *state.region(scope).branches.first()?;
    let flow = state.branch(branch);
    let first = enter_node::first(ctx, scope, &site.inward);
    let again = flow.path.iter().rposition(|visit| visit.element == first);
    let is_end =
        |visit: &&Visit| matches!(ctx.element(visit.element).kind, ElementKind::EndEvent(_));
    let end = flow.path.len() - usize::from(flow.path.last().filter(is_end).is_some());
    flow.at.is_over().then_some(Spot { branch, index: again.unwrap_or(end) })
}

/// Branches of a region visit that have a token, newest first. A branch that only undoes earlier
/// work is left out: it has no visits and goes on.
fn living(state: &Instance, region: LocalId) -> Vec<LocalId> {
    let lives = |id: &LocalId| {
        let branch = state.branch(*id);
        !branch.at.is_over() && !branch.path.is_empty()
    };
    state.region(region).branches.iter().rev().copied().filter(lives).collect()
}

pub(crate) fn reopen(
    ctx: &mut Ctx<'_>,
    operator: &Operator,
    action: &ReopenInstance,
    reason: Option<&str>,
) -> Result<(), Rejection> {
    let ReopenInstance { node: to, variables } = action;
    check_admin(ctx, operator)?;
    check_reason(reason)?;
    if ctx.state().status() == Status::Running {
        let reason = "it runs; reroute or correct it".to_owned();
        return Err(Rejection::OperationNotPossible { operation: "reopen", reason });
    }
    let site = Reachable { why_not: why_not_manual, locate: afresh }.find(ctx, to)?;
    run_again(ctx, Mover { kind: BackKind::Reopen, operator, reason, variables }, &site)
}

/// Makes a finished instance run again at a node. Its old outcome stays in its history.
fn run_again(ctx: &mut Ctx<'_>, mover: Mover<'_>, site: &Site) -> Result<(), Rejection> {
    check_not_called(ctx, "reopen")?;
    if ctx.state().is_abandoned() {
        let reason =
            "nobody acknowledged its start, and its business key is free; start another one";
        let reason = reason.to_owned();
        return Err(Rejection::OperationNotPossible { operation: "reopen", reason });
    }
    check_data(ctx, site, mover.variables)?;
    let from = past(ctx, Instance::ROOT_REGION, site);
    let undone = from.map(|from| leave::visits_from(ctx.state(), from.branch, from.index));
    tell(ctx, mover, site, undone.unwrap_or_default(), 1);
    let (generation, by) = (ctx.state().generation(), mover.operator.user.clone());
    ctx.emit(InstanceReopened { generation, by, at: ctx.now });
    // A person who reopens the instance knows of it.
    approval::acknowledge_start(ctx);
    let branch = mover.go_on(ctx, site, from, &BTreeSet::new());
    event_sub_process::arm_all(ctx, Instance::ROOT_REGION);
    ctx.set_variables(branch, mover.variables);
    undo::start_all(ctx);
    enter_node::enter(ctx, branch, &site.inward, mover.kind);
    Ok(())
}

/// Opens one more branch in a region visit.
pub(super) fn beside(ctx: &mut Ctx<'_>, region: LocalId) -> LocalId {
    let branch = ctx.next_id();
    ctx.emit(BranchOpened { region, branch });
    branch
}

/// The nodes that an operation can lead to.
pub(super) struct Reachable {
    /// Why the operation can't lead to an element of this kind.
    pub(super) why_not: fn(&Element) -> Option<&'static str>,
    /// Where a node belongs, or why no token can get there.
    pub(super) locate: fn(&Ctx<'_>, ElementIndex) -> Result<Site, String>,
}

impl Reachable {
    /// The place of the node that the caller named.
    ///
    /// # Errors
    /// Why this node is not possible, with all nodes that are.
    pub(super) fn find(&self, ctx: &Ctx<'_>, id: &str) -> Result<Site, Rejection> {
        let found = ctx.model.definition().find(id);
        let found = found.ok_or_else(|| "the definition has no such node".to_owned());
        found.and_then(|node| self.site(ctx, node)).map_err(|why| {
            let all = ctx.model.definition().indexed();
            let reachable = all.filter(|(node, _)| self.site(ctx, *node).is_ok());
            Rejection::ReturnTargetNotAllowed {
                target: id.to_owned(),
                allowed: reachable.map(|(_, it)| it.id.clone()).collect(),
                refused: vec![super::RefusedNode::new(id, "other", why)],
            }
        })
    }

    fn site(&self, ctx: &Ctx<'_>, node: ElementIndex) -> Result<Site, String> {
        match (self.why_not)(ctx.element(node)) {
            None => (self.locate)(ctx, node),
            Some(why) => Err(why.to_owned()),
        }
    }
}

/// Reroute and reopen only lead to nodes where people work.
pub(super) fn why_not_manual(element: &Element) -> Option<&'static str> {
    match element.kind {
        ElementKind::UserTask(_) if element.extras().is_for_compensation => {
            Some("it is a compensation handler")
        }
        ElementKind::UserTask(_) => None,
        _ => Some("it is no task of a person"),
    }
}

/// A correction can lead to every node where a business can be.
pub(crate) fn why_not_correct(element: &Element) -> Option<&'static str> {
    match element.kind {
        _ if element.extras().is_for_compensation => Some("it is a compensation handler"),
        ElementKind::StartEvent(_) | ElementKind::BoundaryEvent { .. } => {
            Some("it is an event that something else has to bring about")
        }
        ElementKind::ExclusiveGateway
        | ElementKind::ParallelGateway
        | ElementKind::InclusiveGateway
        | ElementKind::EventBasedGateway { .. }
        | ElementKind::ComplexGateway { .. } => Some("it is a gateway"),
        ElementKind::SubProcess { .. } if element.is_event_sub_process() => {
            Some("it is an event sub-process")
        }
        _ => None,
    }
}

/// Refuses variables that do not fit, and a target that would lack variables. A plan only lists
/// them.
pub(super) fn check_data(
    ctx: &mut Ctx<'_>,
    site: &Site,
    variables: &Variables,
) -> Result<(), Rejection> {
    let holder = match site.part {
        Part::Branch(branch) => Holder::Around(branch),
        Part::Scope(scope) => Holder::Scope(scope),
    };
    check_entered(ctx, holder, variables)?;
    let target = ctx.element(site.target());
    let ElementKind::UserTask(task) = &target.kind else { return Ok(()) };
    let has = |name: &str| {
        let found = variables.get(name).or_else(|| seen(ctx.state(), site.part, name));
        found.is_some_and(|value| *value != expr::Value::Null)
    };
    let missing: Vec<String> =
        task.rules().requires.iter().filter(|name| !has(name)).cloned().collect();
    if missing.is_empty() || ctx.dry_run {
        ctx.missing.extend(missing);
        return Ok(());
    }
    Err(Rejection::MissingTargetData { node: target.id.clone(), missing })
}

/// A variable as the target will see it. Variables of the branch itself belong to the activity that
/// the token leaves.
fn seen<'a>(state: &'a Instance, part: Part, name: &str) -> Option<&'a expr::Value> {
    use crate::instance::Holder;
    match part {
        Part::Scope(scope) => state.variable_in(scope, name),
        Part::Branch(branch) => match state.holder_around(branch, name)? {
            Holder::Region(region) => state.region(region).variables.get(name),
            Holder::Branch(around) => state.branch(around).locals.get(name),
        },
    }
}

/// The place of a node in an instance without open branches.
fn afresh(ctx: &Ctx<'_>, node: ElementIndex) -> Result<Site, String> {
    let inward = locate::nesting(ctx.model.definition(), node);
    locate::can_be_opened(ctx, &inward)?;
    Ok(Site { part: Part::Scope(Instance::ROOT_REGION), inward })
}

/// The place of a node if everything else ends.
fn of_all(ctx: &Ctx<'_>, node: ElementIndex) -> Result<Site, String> {
    let site = afresh(ctx, node)?;
    // If the flow of the process is still open, it goes on, and not a branch that an event started.
    let flow = living(ctx.state(), Instance::ROOT_REGION);
    let flow = flow.into_iter().find(|branch| *branch == Instance::ROOT_BRANCH);
    Ok(Site { part: flow.map_or(site.part, Part::Branch), ..site })
}

/// True if the token is already at the node. For the whole instance, nothing else may be open.
fn is_there(ctx: &Ctx<'_>, site: &Site, whole: bool) -> bool {
    let state = ctx.state();
    // If the part is the whole instance, the token may be deeper inside.
    let Ok(narrow) = locate::locate(ctx, site.target()) else { return false };
    let (Part::Branch(branch), [node]) = (narrow.part, narrow.inward.as_slice()) else {
        return false;
    };
    let Place::Activity(id) = state.branch(branch).at else { return false };
    let open = state.activity(id).filter(|open| open.element == *node);
    let waits = open.is_some_and(|open| {
        !matches!(open.state, ActivityState::Parked { .. }) && open.state.continues().is_none()
    });
    let alone = || locate::tokens(state).into_iter().all(|token| is_under(state, token, branch));
    waits && (!whole || alone())
}

/// True if a branch is `above`, or is in a region visit below it.
pub(super) fn is_under(state: &Instance, branch: LocalId, above: LocalId) -> bool {
    std::iter::successors(Some(branch), |id| holder(state, *id)).any(|id| id == above)
}

/// The branch that holds the region visit of another branch. None if it has gone on after a complex
/// gateway, or has gone back.
pub(super) fn holder(state: &Instance, branch: LocalId) -> Option<LocalId> {
    let region = state.branch(branch).region;
    let visit = state.region(region);
    visit.parent.filter(|_| visit.passed.is_empty() && !state.is_aside(region))
}

/// How much of its path the branch of a place keeps: everything before the visit that is entered
/// again. If there is none, everything except the visit that has not ended. The start of the process
/// always stays, because returns to the initiator lead there.
pub(super) fn kept(ctx: &Ctx<'_>, site: &Site) -> usize {
    let Part::Branch(id) = site.part else { return 0 };
    let branch = ctx.state().branch(id);
    let first = enter_node::first(ctx, branch.region, &site.inward);
    let again = branch.path.iter().rposition(|visit| visit.element == first);
    let is_start = |visit: &Visit| {
        let element = ctx.element(visit.element);
        matches!(element.kind, ElementKind::StartEvent(_)) && element.parent.is_none()
    };
    let ends = matches!(branch.at, Place::Activity(_)) && !branch.path.last().is_some_and(is_start);
    again.unwrap_or(branch.path.len() - usize::from(ends))
}

/// Visits that end if a branch keeps this part of its path, newest first. If it keeps a fork, these
/// are the elements where the branches of the fork are.
pub(super) fn abandoned(state: &Instance, branch: LocalId, kept: usize) -> Vec<Spot> {
    let own = &state.branch(branch).path;
    if kept < own.len() {
        return leave::visits_from(state, branch, kept);
    }
    let inside =
        state.branches().iter().rev().filter(|(id, it)| {
            matches!(it.at, Place::Activity(_)) && is_under(state, **id, branch)
        });
    let last = |(id, it): (&LocalId, &std::sync::Arc<crate::instance::Branch>)| {
        Some(Spot { branch: *id, index: it.path.len().checked_sub(1)? })
    };
    inside.filter_map(last).collect()
}

/// The record of the move.
pub(super) fn tell(
    ctx: &mut Ctx<'_>,
    mover: Mover<'_>,
    site: &Site,
    visits: Vec<Spot>,
    new_generations: u32,
) {
    let state = ctx.state();
    let to = site.target();
    let last = visits.last().copied();
    let target = last.filter(|spot| spot.visit(state).element == to);
    let reused =
        super::take_back_results::of_move(ctx, visits.iter().map(|it| it.visit(state)), to);
    let path = leave::undone(ctx.model, state, &event_branches::with(state, visits), target);
    let mut nodes = state.current_nodes().into_iter();
    let from = nodes.next().filter(|_| nodes.next().is_none());
    let went = WentBack {
        kind: mover.kind,
        operator: mover.operator.user.clone(),
        reason: mover.reason.map(str::to_owned),
        item: None,
        from,
        to,
        path,
        generation: state.generation() + new_generations,
        at: ctx.now,
    };
    ctx.emit(went);
    // A finished instance is about to open again.
    reused.give(ctx, &[Instance::ROOT_REGION]);
}
