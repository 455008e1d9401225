//! Closes what was opened: branches that end, scopes that complete, work that is cancelled.

mod ending;

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind};

use crate::account::{last_check, refusals, refused_ends};
use crate::approval;
use crate::back;
use crate::ctx::{Ctx, Move};
use crate::element::{ad_hoc, compensation};
use crate::event::{
    ActivityCancelled, BackEvent, BackKind, BranchEnded, Cause, Event, InstanceFinished, Outcome,
    OutcomeClass, Parcel, RegionClosed, SubProcessCompleted, Wait,
};
use crate::flow::{condition, join};
use crate::instance::{Activity, ActivityState, Instance, Measure, Place};
use crate::key::LocalId;

/// Ends a branch that reaches an element which has already gone on without it.
pub(crate) fn take_in(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.emit(BranchEnded { branch });
    branch_ended(ctx, branch, element);
}

/// Continues after a branch has ended at `element`: closes its region visit if nothing is open in
/// it any more, and then the ones around it.
pub(crate) fn branch_ended(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let element = ending::of_branch(ctx, branch, element);
    let mut region = ctx.state().branch(branch).region;
    loop {
        if let Some(rules) = ad_hoc::rules(ctx, region) {
            return ad_hoc::branch_ended(ctx, region, rules);
        }
        if ctx.state().is_alive(region) {
            return;
        }
        let visit = ctx.state().region(region);
        let (parent, activity) = (visit.parent, visit.activity);
        match (parent, activity) {
            // The branch that forked ends with its branches, unless a complex gateway has gone on
            // with it.
            (Some(parent), None) => {
                ctx.emit(RegionClosed { region });
                if ctx.state().branch(parent).at == Place::Forked(region) {
                    ctx.emit(BranchEnded { branch: parent });
                }
                region = ctx.state().branch(parent).region;
            }
            (_, Some(activity)) if undoes(ctx.state(), activity) => {
                return compensation::advance(ctx, region);
            }
            _ if is_kept_by_condition(ctx, region, element) => return,
            _ => return complete_scope(ctx, region, element),
        }
    }
}

/// True if a conditional event keeps a scope from completing. None does where an operation has ended
/// the instance, or has led the token to this end.
fn is_kept_by_condition(ctx: &mut Ctx<'_>, scope: LocalId, end: ElementIndex) -> bool {
    let state = ctx.state();
    state.activities().having(Measure::Subscriptions).next().is_some()
        && state.ending().is_none()
        && !state.undoes_after_its_end()
        && corrected(ctx, end).is_none()
        && condition::look_before_end(ctx, scope)
}

pub(crate) fn undoes(state: &Instance, activity: LocalId) -> bool {
    let state = state.activity(activity).map(|activity| &activity.state);
    matches!(state, Some(ActivityState::Compensation { .. }))
}

/// Completes a scope without open branches: the process finishes, or the flow leaves the
/// sub-process.
pub(crate) fn complete_scope(ctx: &mut Ctx<'_>, region: LocalId, element: ElementIndex) {
    if region == Instance::ROOT_REGION && ctx.state().undoes_after_its_end() {
        return ctx.emit(RegionClosed { region });
    }
    if region == Instance::ROOT_REGION && !may_finish(ctx, element) {
        return;
    }
    close_attached(ctx, region);
    if ctx.state().region(region).open {
        ctx.emit(RegionClosed { region });
    }
    let visit = ctx.state().region(region);
    match (visit.parent, visit.activity, visit.element) {
        (Some(parent), Some(activity), Some(sub_process)) => {
            ctx.emit(SubProcessCompleted { activity });
            close_attached(ctx, activity);
            ctx.push(Move::Leave { branch: parent, element: sub_process });
        }
        _ => finish(ctx, element),
    }
}

/// The last token has ended. False if that would be an approval which is not earned: then the instance
/// has ended as rejected, asks a node again, or has an incident.
fn may_finish(ctx: &mut Ctx<'_>, element: ElementIndex) -> bool {
    ctx.resolve_incidents(|it| it.code.is_of_last_check() && it.activity.is_none());
    let outcome = outcome(ctx, element);
    let approves = ctx.state().ending().is_none()
        && corrected(ctx, element).is_none()
        && outcome.class == OutcomeClass::Completed;
    !(approves
        && (refusals::end_if_one_stands(ctx)
            || refused_ends::end_if_one_stands(ctx)
            || back::is_asked_again(ctx)
            || last_check::stops_end(ctx, element)
            || crate::account::rules::stops_end(ctx, element)))
}

/// The person and the reason, if a correction has led to this end.
fn corrected(ctx: &Ctx<'_>, element: ElementIndex) -> Option<(String, Option<String>)> {
    ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(went))
            if went.kind == BackKind::Correct && went.to == element =>
        {
            Some((went.operator.clone(), went.reason.clone()))
        }
        _ => None,
    })
}

/// The process has ended, and its caller is told. If a correction led here, that is the cause of the end.
fn finish(ctx: &mut Ctx<'_>, element: ElementIndex) {
    if ctx.state().ending().is_some() {
        return back::end_undone(ctx);
    }
    let outcome = outcome(ctx, element);
    let Some((operator, reason)) = corrected(ctx, element) else {
        approval::copies_at_end(ctx, &outcome);
        back::tell_caller(ctx, &outcome);
        return ctx.emit(InstanceFinished { outcome, conclusion: None });
    };
    let outcome = Outcome { class: OutcomeClass::Terminated, ..outcome };
    approval::copies_at_end(ctx, &outcome);
    back::tell_caller(ctx, &outcome);
    back::conclude(ctx, outcome, Cause::Correction, Some(&operator), reason.as_deref());
}

/// The outcome of a process that ended at an element.
pub(crate) fn outcome(ctx: &Ctx<'_>, element: ElementIndex) -> Outcome {
    let element = ending::of_process(ctx, element);
    let last = ctx.element(element);
    let (class, code, end_node) = match &last.kind {
        ElementKind::EndEvent(end) if end.rejected => {
            (OutcomeClass::Rejected, end.outcome.clone(), Some(element))
        }
        ElementKind::EndEvent(end) => (OutcomeClass::Completed, end.outcome.clone(), Some(element)),
        _ => (OutcomeClass::Completed, last.id.clone(), None),
    };
    Outcome { class, code, end_node, at: ctx.now }
}

/// Cancels the events that watch a closed activity or scope, and resolves its incidents.
pub(crate) fn close_attached(ctx: &mut Ctx<'_>, host: LocalId) {
    let watchers: Vec<LocalId> = ids_of_watchers(ctx.state(), host);
    for watcher in watchers {
        abandon(ctx, watcher);
    }
    ctx.resolve_incidents(|incident| incident.activity == Some(host));
}

/// The timers and subscriptions that watch an activity or scope.
pub(crate) fn watchers(state: &Instance, host: LocalId) -> impl Iterator<Item = &Activity> {
    let activities = state.activities().having(Measure::Watchers).map(|(_, it)| it.as_ref());
    activities.filter(move |activity: &&Activity| activity.state.host() == Some(host))
}

pub(crate) fn ids_of_watchers(state: &Instance, host: LocalId) -> Vec<LocalId> {
    let activities = state.activities().having(Measure::Watchers);
    activities.filter(|(_, it)| it.state.host() == Some(host)).map(|(id, _)| *id).collect()
}

/// Ends an open activity from outside, with everything inside and attached to it. The token of its
/// branch is then free to move.
pub(crate) fn cancel_activity(ctx: &mut Ctx<'_>, id: LocalId) {
    let inner = ctx.state().activity(id).and_then(|activity| activity.state.region());
    if let Some(region) = inner {
        cancel(ctx, region);
    }
    abandon(ctx, id);
    close_attached(ctx, id);
}

/// Ends an open call from outside. The called instance undoes its work. The token of the branch is
/// then free to move.
pub(crate) fn undo_call(ctx: &mut Ctx<'_>, id: LocalId, operator: &str, reason: Option<&str>) {
    let child = match ctx.state().activity(id).map(|activity| &activity.state) {
        Some(ActivityState::Call(call)) => call.child,
        _ => return,
    };
    let (operator, reason) = (operator.to_owned(), reason.map(str::to_owned));
    close(ctx, id, child.map(|child| Parcel::UndoChild { child, operator, reason }));
    close_attached(ctx, id);
}

/// Ends one open activity, and tells the places outside of the instance that know of it.
fn abandon(ctx: &mut Ctx<'_>, id: LocalId) {
    let Some(activity) = ctx.state().activity(id) else { return };
    let parcel = match &activity.state {
        ActivityState::Call(call) => call.child.map(|child| Parcel::CancelChild { child }),
        ActivityState::Subscription(subscription) => match &subscription.wait {
            Wait::Message { name, correlation_key } => Some(Parcel::Unsubscribe {
                subscription: id,
                name: name.clone(),
                correlation_key: correlation_key.clone(),
            }),
            Wait::Signal { .. } | Wait::Condition { .. } => None,
        },
        _ => None,
    };
    close(ctx, id, parcel);
}

fn close(ctx: &mut Ctx<'_>, id: LocalId, parcel: Option<Parcel>) {
    ctx.emit(ActivityCancelled { activity: id });
    if let Some(parcel) = parcel {
        ctx.post(parcel);
    }
    ctx.resolve_incidents(|incident| incident.activity == Some(id));
}

/// Ends everything in a region visit and in those inside it, and closes it. The calling code
/// decides what follows.
pub(crate) fn cancel(ctx: &mut Ctx<'_>, region: LocalId) {
    empty(ctx, region);
    close_attached(ctx, region);
    if ctx.state().region(region).open {
        ctx.emit(RegionClosed { region });
    }
}

/// Ends everything in a region visit, and the events that watch its activities. The region visit
/// stays open.
pub(crate) fn empty(ctx: &mut Ctx<'_>, region: LocalId) {
    empty_but(ctx, region, None);
}

/// Ends everything in a region visit except one branch, and the forks that this branch is in.
pub(crate) fn empty_but(ctx: &mut Ctx<'_>, region: LocalId, spared: Option<LocalId>) {
    let state = ctx.state();
    let forks: BTreeSet<LocalId> =
        spared.into_iter().flat_map(|branch| join::inner_regions(state, branch, region)).collect();
    let forked = forks.iter().filter_map(|fork| state.region(*fork).parent);
    let kept: BTreeSet<LocalId> = spared.into_iter().chain(forked).collect();
    let below = state.regions_below(region);
    let branches: BTreeSet<LocalId> = state
        .branches()
        .iter()
        .filter(|(id, branch)| below.contains(&branch.region) && !kept.contains(id))
        .map(|(id, _)| *id)
        .collect();
    // Looked up only once, because ten thousand runs of a loop may end here.
    let watchers = watchers_by_host(ctx.state());
    // Innermost first: a branch that opened later never contains one that opened before it.
    for branch in branches.iter().rev() {
        if let Place::Activity(activity) = ctx.state().branch(*branch).at {
            abandon(ctx, activity);
            abandon_all(ctx, watchers.get(&activity));
        }
        if !ctx.state().branch(*branch).at.is_over() {
            ctx.emit(BranchEnded { branch: *branch });
        }
    }
    ctx.resolve_incidents(|incident| branches.contains(&incident.branch));
    let closed = below.into_iter().filter(|inner| *inner != region && !forks.contains(inner));
    for inner in closed.rev() {
        abandon_all(ctx, watchers.get(&inner));
        ctx.resolve_incidents(|incident| incident.activity == Some(inner));
        ctx.emit(RegionClosed { region: inner });
    }
}

fn watchers_by_host(state: &Instance) -> BTreeMap<LocalId, Vec<LocalId>> {
    let mut found: BTreeMap<LocalId, Vec<LocalId>> = BTreeMap::new();
    for (id, activity) in state.activities().iter() {
        if let Some(host) = activity.state.host() {
            found.entry(host).or_default().push(*id);
        }
    }
    found
}

fn abandon_all(ctx: &mut Ctx<'_>, ids: Option<&Vec<LocalId>>) {
    for id in ids.into_iter().flatten() {
        abandon(ctx, *id);
    }
}
