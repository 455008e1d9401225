//! Returns across a call: from a called instance to a node of its caller.

use bpmn::{Approval, ElementIndex};

use crate::account::calls;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::element::{call_activity, repetition};
use crate::event::{
    BackKind, BackTo, CallerPath, Cause, ChildNews, Conclusion, IncidentCode, OutcomeClass, Parcel,
    WentBack,
};
use crate::key::LocalId;
use crate::operation::call::CANCELLED;
use crate::rejection::Rejection;

use super::end_instance::finish_with;
use super::return_task::{GoBack, go_back};
use super::target::{Targets, targets};
use super::{leave, undo};

/// The name under which a caller refers to the initiator of the root instance.
const INITIATOR: &str = "initiator";
/// Code of the outcome of an instance that was returned to its caller.
const RETURNED: &str = "returned";

/// Nodes of this instance, and of its callers, that a called instance may return to.
pub(crate) fn caller_path(ctx: &Ctx<'_>, branch: LocalId, call: ElementIndex) -> CallerPath {
    path_by(ctx, (branch, call), Approval::PLAIN, ctx.state().caller_path())
}

/// Those that an `onReject` with `outOfParallel` may lead to.
pub(crate) fn path_out_of_forks(ctx: &Ctx<'_>) -> Option<CallerPath> {
    calls::in_caller(ctx, |caller, call| {
        path_by(
            caller,
            (call.branch, call.element),
            &out_of_forks(),
            path_out_of_forks(caller).as_ref(),
        )
    })
}

fn out_of_forks() -> Approval {
    let mut rules = Approval::PLAIN.clone();
    rules.back.out_of_parallel = true;
    rules
}

fn path_by(
    ctx: &Ctx<'_>,
    (branch, call): (LocalId, ElementIndex),
    rules: &Approval,
    above: Option<&CallerPath>,
) -> CallerPath {
    let found = targets(ctx.library, ctx.model, ctx.state(), branch, rules);
    let mut nodes: Vec<String> =
        found.allowed.iter().map(|it| it.id(ctx.model).to_owned()).collect();
    let mut has_initiator = found.allows_initiator();
    if let Some(above) = above.filter(|above| above.runs == 1) {
        let more = above.nodes.iter().filter(|node| !nodes.contains(node));
        nodes = nodes.iter().chain(more).cloned().collect();
        has_initiator |= above.has_initiator;
    }
    CallerPath { call: ctx.element(call).id.clone(), runs: runs(ctx, branch), nodes, has_initiator }
}

/// Number of instances of the call. It is more than one for a repeated call.
fn runs(ctx: &Ctx<'_>, branch: LocalId) -> u32 {
    let Some((activity, _)) = repetition::loop_of(ctx.state(), branch) else { return 1 };
    let made = ctx.state().region(ctx.state().branch(branch).region).branches.len();
    let made = u32::try_from(made).unwrap_or(u32::MAX);
    let total = repetition::state_of(ctx.state(), activity).and_then(|it| it.plan.total);
    total.unwrap_or(made).max(made)
}

/// The requested node, if it belongs to a caller and not to the called instance itself.
///
/// # Errors
/// If the call has several instances, because a single one of them can't be returned.
pub(crate) fn node_of_caller(
    ctx: &Ctx<'_>,
    path: Option<&CallerPath>,
    own: &Targets,
    to: &BackTo,
) -> Result<Option<String>, Rejection> {
    let Some(path) = path else { return Ok(None) };
    let node = match to {
        BackTo::Node(id) if own.allows(ctx.model, id) => None,
        BackTo::Node(id) => path.nodes.iter().find(|node| *node == id).cloned(),
        BackTo::Initiator => path.has_initiator.then(|| INITIATOR.to_owned()),
        BackTo::Previous if own.has_previous() => None,
        BackTo::Previous => path.nodes.first().cloned(),
        BackTo::Signer => None,
    };
    match node {
        Some(_) if path.runs > 1 => Err(Rejection::CrossReturnMultiInstanceForbidden {
            node: path.call.clone(),
            count: path.runs,
        }),
        node => Ok(node),
    }
}

/// The record of a return to the caller. Everything that this instance did is undone.
pub(crate) fn tell_to_caller(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    item: Option<LocalId>,
    operator: &str,
    reason: Option<&str>,
) {
    let from = ctx.state().branch(branch).path.last().map(|visit| visit.element);
    tell(ctx, BackKind::ToCaller, from, item, (operator, reason));
}

fn tell(
    ctx: &mut Ctx<'_>,
    kind: BackKind,
    from: Option<ElementIndex>,
    item: Option<LocalId>,
    (operator, reason): (&str, Option<&str>),
) {
    let state = ctx.state();
    let start = || ctx.model.definition().start.unwrap_or(ElementIndex(0));
    let went = WentBack {
        kind,
        operator: operator.to_owned(),
        reason: reason.map(str::to_owned),
        item,
        from,
        to: from.unwrap_or_else(start),
        path: leave::all_undone(ctx.model, state),
        generation: state.generation(),
        at: ctx.now,
    };
    ctx.emit(went);
}

/// The caller went back to before the call. This instance ends once its work is undone.
pub(crate) fn undone_by_caller(ctx: &mut Ctx<'_>, operator: &str, reason: Option<&str>) {
    if ctx.state().ending().is_some() {
        return;
    }
    tell(ctx, BackKind::ByCaller, None, None, (operator, reason));
    if !undo::all(ctx, operator, reason) {
        end(ctx);
    }
}

/// Ends this instance once its work is undone. Its caller goes back to one of its own nodes at
/// once.
pub(crate) fn end_returned(ctx: &mut Ctx<'_>, to: &str, operator: &str, reason: Option<&str>) {
    if let Some(caller) = ctx.state().parent() {
        let news = ChildNews::Returned {
            to: to.to_owned(),
            operator: operator.to_owned(),
            reason: reason.map(str::to_owned),
        };
        ctx.post(Parcel::ToParent { parent: caller.instance, call: caller.call, news });
    }
    if !undo::all(ctx, operator, reason) {
        end(ctx);
    }
}

/// The work of the instance is undone, so it ends.
pub(crate) fn end(ctx: &mut Ctx<'_>) {
    let Some(Conclusion { cause, operator, reason }) = ctx.state().ending().cloned() else {
        return;
    };
    let class = OutcomeClass::Terminated;
    let code = if cause == Cause::Return { RETURNED } else { CANCELLED };
    finish_with(ctx, class, code, cause, operator.as_deref(), reason.as_deref());
}

/// A called instance was returned to a node of this instance, or of a caller further up. The flow
/// goes back from the call, like from a task.
pub(crate) fn child_returned(
    ctx: &mut Ctx<'_>,
    call: LocalId,
    to: &str,
    operator: &str,
    reason: Option<&str>,
) {
    let activity = ctx.state().activity(call).expect("the caller has seen that it is open");
    let (branch, element) = (activity.branch, activity.element);
    let wanted = if to == INITIATOR { BackTo::Initiator } else { BackTo::Node(to.to_owned()) };
    let search = |rules: &Approval, path: Option<&CallerPath>| {
        let found = targets(ctx.library, ctx.model, ctx.state(), branch, rules);
        (
            found.find(ctx.model, ctx.state(), &wanted),
            node_of_caller(ctx, path, &found, &wanted),
            found,
        )
    };
    // The called instance has checked whether it may leave a fork.
    let (candidate, above, found) = match search(Approval::PLAIN, ctx.state().caller_path()) {
        (Err(_), Ok(None), _) => search(&out_of_forks(), path_out_of_forks(ctx).as_ref()),
        nearest => nearest,
    };
    if candidate.is_err() && matches!(above, Ok(Some(_))) {
        tell_to_caller(ctx, branch, None, operator, reason);
    }
    call_activity::close(ctx, call);
    match (candidate, above) {
        (Ok(candidate), _) => go_back(
            ctx,
            &GoBack {
                kind: BackKind::Return,
                operator,
                reason,
                item: None,
                moved: branch,
                to: &candidate,
                starts_anew: found.is_initiators(&candidate),
                siblings: None,
                straight_back: false,
                variables: &Variables::new(),
            },
        ),
        (Err(_), Ok(Some(_))) => end_returned(ctx, to, operator, reason),
        (Err(refused), _) => {
            let message = format!("the called instance was returned, but {refused}");
            ctx.park(branch, element, IncidentCode::CallFailed, message);
        }
    }
}

/// True for a called instance that has ended by sending the request back to a caller.
pub(crate) fn has_returned(state: &crate::Instance) -> bool {
    state.outcome().is_some_and(|it| it.code == RETURNED)
}
