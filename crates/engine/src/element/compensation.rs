//! Compensation: undoes completed activities with their handlers, newest first, one after the
//! other, and each once.
//!
//! The scope in which an activity completed remembers it. A completed sub-process without a handler
//! represents the activities that completed inside it. Going back undoes activities in the same
//! way, but only those that are no longer on any active path, or that [`crate::back::effects`] has queued. In
//! that case, the element of the compensation activity is the first handler.

use bpmn::{ElementIndex, ElementKind, Trigger};

use super::throw_event::After;
use crate::back::Held;
use crate::back::effects::{recall, refused_handler};
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::event::{
    ActivityCompensable, BranchEnded, BranchOpened, Compensating, CompensationCompleted,
    CompensationOpened, LocalsSet, RegionClosed, RegionOpened, VariablesSet,
};
use crate::flow::region;
use crate::instance::{ActivityState, Compensable, Instance, VisitId};
use crate::key::LocalId;
use crate::model::Model;

/// Remembers a completed activity if there is something to undo. Handlers themselves are not
/// undone. True if the activity has a handler of its own.
pub(crate) fn remember(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    recall::hand_back(ctx, branch, element);
    let source = ctx.element(element);
    let is_sub_process =
        matches!(source.kind, ElementKind::SubProcess { .. }) && !source.is_event_sub_process();
    let extras = source.extras();
    if extras.is_for_compensation || (extras.compensated_by.is_none() && !is_sub_process) {
        return false;
    }
    let Some(visit) = ctx.state().branch(branch).path.last() else { return false };
    let (number, inner) = (visit.number, visit.region.filter(|_| is_sub_process));
    let inner = inner.filter(|inner| {
        let undone = !ctx.state().region(*inner).compensable.is_empty();
        undone || handler_inside(ctx.model, element).is_some()
    });
    if extras.compensated_by.is_none() && inner.is_none() {
        return false;
    }
    if let Some(region) = inner {
        keep_own(ctx, branch, region);
    }
    let scope = scope_around_runs(ctx, branch, element);
    ctx.emit(ActivityCompensable { scope, element, visit: number, inner });
    extras.compensated_by.is_some()
}

/// A sub-process' own variables stay in its scope, so that its handlers can see them.
fn keep_own(ctx: &mut Ctx<'_>, branch: LocalId, region: LocalId) {
    let held = &ctx.state().region(region).variables;
    let own = ctx.state().branch(branch).locals.iter();
    let own = own.filter(|(name, _)| !held.contains_key(*name));
    let variables: Variables = own.map(|(name, value)| (name.clone(), value.clone())).collect();
    if !variables.is_empty() {
        ctx.emit(VariablesSet { region, variables });
    }
}

/// The scope in which an activity completed. For a run of a repeated activity, this is the scope
/// around all its runs.
fn scope_around_runs(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> LocalId {
    let state = ctx.state();
    let scope = state.scope_of(branch);
    let visit = state.region(scope);
    match visit.parent {
        Some(parent) if visit.element == Some(element) => state.scope_of(parent),
        _ => scope,
    }
}

/// The event sub-process that undoes a sub-process from inside.
fn handler_inside(model: &Model, element: ElementIndex) -> Option<ElementIndex> {
    let undoes = |start: &&ElementIndex| match &model.definition().element(**start).kind {
        ElementKind::StartEvent(event) => event.triggers.contains(&Trigger::Compensation),
        _ => false,
    };
    let start = model.event_starts(Some(element)).iter().find(undoes)?;
    model.definition().element(*start).parent
}

/// True for a branch that runs a compensation handler, is inside one, or waits for the answer that one needs.
pub(crate) fn is_handler(state: &Instance, branch: LocalId) -> bool {
    if state.awaited_by(branch).is_some() {
        return true;
    }
    let mut region = state.region(state.branch(branch).region);
    loop {
        if region.activity.is_some_and(|holder| region::undoes(state, holder)) {
            return true;
        }
        let Some(parent) = region.parent else { return false };
        region = state.region(state.branch(parent).region);
    }
}

/// Throws compensation. The branch waits until everything is undone.
pub(super) fn throw(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    activity: Option<ElementIndex>,
) -> After {
    if next_target(ctx, branch, activity).is_none() {
        return After::GoOn;
    }
    open(ctx, branch, element, false);
    After::Waits
}

/// The scopes whose completed activities a branch undoes: its own scope and, for an event
/// sub-process, also the scope that it belongs to.
fn scopes(ctx: &Ctx<'_>, branch: LocalId) -> Vec<LocalId> {
    let state = ctx.state();
    let mut scopes = vec![state.scope_of(branch)];
    while let Some(scope) = scopes.last() {
        let visit = state.region(*scope);
        let is_part = visit.element.is_some_and(|it| ctx.element(it).is_event_sub_process());
        let Some(parent) = visit.parent.filter(|_| is_part) else { break };
        let around = state.scope_of(parent);
        // If it undoes a completed sub-process from inside, it belongs to that sub-process.
        let holder = state.region(around).activity.and_then(|id| state.activity(id));
        scopes.push(match holder.map(|it| &it.state) {
            Some(ActivityState::Compensation { undoing: Some(undoing), .. }) => *undoing,
            _ => around,
        });
    }
    scopes
}

/// A cancel end event: ends everything that still runs in the transaction, undoes what was
/// completed in it, and leaves by its cancel boundary event.
pub(super) fn cancel_transaction(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let scope = ctx.state().scope_of(branch);
    region::empty_but(ctx, scope, Some(branch));
    if next_target(ctx, branch, None).is_none() {
        return leave_cancelled(ctx, scope);
    }
    open(ctx, branch, element, true);
}

/// Opens the region visit of the handlers. The branch waits until they have finished.
pub(crate) fn open(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, cancels: bool) {
    let activity = ctx.next_id();
    ctx.emit(CompensationOpened { activity, branch, element, cancels, at: ctx.now });
    let region = ctx.next_id();
    ctx.emit(RegionOpened {
        region,
        element,
        parent: branch,
        activity: Some(activity),
        branches: Vec::new(),
    });
    advance(ctx, region);
}

/// The previous handler has ended, or there was none. Starts the next handler, or lets the branch
/// go on.
pub(crate) fn advance(ctx: &mut Ctx<'_>, region: LocalId) {
    let visit = ctx.state().region(region);
    let (Some(branch), Some(activity), Some(element)) =
        (visit.parent, visit.activity, visit.element)
    else {
        return;
    };
    refused_handler::name(ctx, activity, region);
    let target = if is_going_back(ctx.model, element) {
        undone_target(ctx, ctx.state().scope_of(branch))
    } else {
        next_target(ctx, branch, only_activity(ctx, element))
    };
    match target {
        Some(Target { found_in, done, handler, sees }) => {
            ctx.emit(Compensating {
                activity,
                scope: found_in,
                element: done.element,
                visit: done.visit,
                inner: done.inner,
            });
            let inner = ctx.next_id();
            ctx.emit(BranchOpened { region, branch: inner });
            let mut variables = left_behind(ctx.state(), sees);
            variables.extend(own_of_run(ctx.state(), &done));
            if !variables.is_empty() {
                ctx.emit(LocalsSet { branch: inner, variables });
            }
            recall::for_handler(ctx, (activity, inner), (done.element, done.visit), handler);
            ctx.push(Move::Enter { branch: inner, element: handler });
        }
        None => complete(ctx, region, activity, branch, element),
    }
}

/// The variables of ended scopes, from one of them outward. A handler sees them as its own.
fn left_behind(state: &Instance, scope: LocalId) -> Variables {
    let mut found = Variables::new();
    let mut next = Some(scope);
    while let Some(visit) = next.map(|id| state.region(id)).filter(|visit| !visit.open) {
        for (name, value) in &visit.variables {
            found.entry(name.clone()).or_insert_with(|| value.clone());
        }
        next = visit.parent.map(|parent| state.branch(parent).region);
    }
    found
}

/// The own variables of a run of a repeated activity.
fn own_of_run(state: &Instance, done: &Compensable) -> Variables {
    let mut runs = state
        .regions()
        .values()
        .filter(|region| region.activity.is_some() && region.element == Some(done.element));
    let is_it = |branch: &LocalId| {
        let visit = state.branch(*branch).path.last();
        visit.is_some_and(|it| it.element == done.element && it.number == done.visit)
    };
    let run = runs.find_map(|region| region.branches.iter().copied().find(is_it));
    run.map(|run| state.branch(run).locals.clone()).unwrap_or_default()
}

fn only_activity(ctx: &Ctx<'_>, element: ElementIndex) -> Option<ElementIndex> {
    let throws: &[bpmn::Throw] = match &ctx.element(element).kind {
        ElementKind::ThrowEvent(throws) => throws,
        ElementKind::EndEvent(end) => &end.throws,
        _ => &[],
    };
    throws.iter().find_map(|throw| match throw {
        bpmn::Throw::Compensation { activity } => *activity,
        _ => None,
    })
}

/// An activity to undo.
struct Target {
    /// The scope that remembers it.
    found_in: LocalId,
    done: Compensable,
    handler: ElementIndex,
    /// The scope whose variables the handler sees.
    sees: LocalId,
}

/// The newest activity that a branch has to undo. Its own scope comes first.
fn next_target(ctx: &Ctx<'_>, branch: LocalId, only: Option<ElementIndex>) -> Option<Target> {
    let wanted = |done: &Compensable| only.is_none_or(|only| done.element == only);
    scopes(ctx, branch).into_iter().find_map(|scope| target_in(ctx, scope, wanted, None))
}

/// The newest activity of a scope that a return has left behind.
fn undone_target(ctx: &Ctx<'_>, scope: LocalId) -> Option<Target> {
    if ctx.state().region(scope).compensable.is_empty() {
        return None;
    }
    let held = Held::of(ctx.model, ctx.state());
    target_in(ctx, scope, |done| !held.holds(done), None)
}

/// True if a handler is undoing the last completion of an activity, or will do so because the
/// activity was left behind.
pub(super) fn is_being_undone(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    let state = ctx.state();
    let open = || {
        state.activities().values().filter_map(|open| match open.state {
            ActivityState::Compensation { of, .. } => Some((open, of)),
            _ => None,
        })
    };
    if !has_handler(ctx, element) {
        return false;
    }
    let effects = state.effects();
    let awaited = |visit: &VisitId| effects.get(*visit).and_then(|it| it.undoes).unwrap_or(*visit);
    if effects.awaited().values().any(|it| awaited(it).0 == element) {
        return true;
    }
    if open().next().is_none() {
        return false;
    }
    let held = Held::of(ctx.model, state);
    open().any(|(open, of)| {
        let is_next = || {
            let scope = state.scope_of(open.branch);
            target_in(ctx, scope, |done| !held.holds(done), Some(element)).is_some()
        };
        of == Some(element) || (is_going_back(ctx.model, open.element) && is_next())
    })
}

/// The completions that returns have left behind and whose handlers have not begun, each as its
/// element and its visit, in the order in which they are undone.
pub(crate) fn still_to_undo(model: &Model, state: &Instance) -> Vec<(ElementIndex, u32)> {
    let undoing = state.activities().values().filter(|it| {
        matches!(it.state, ActivityState::Compensation { .. }) && is_going_back(model, it.element)
    });
    let mut todo: Vec<&Compensable> =
        undoing.flat_map(|it| &state.region(state.scope_of(it.branch)).compensable).collect();
    if !todo.is_empty() {
        let held = Held::of(model, state);
        todo.retain(|done| !held.holds(done));
    }
    let mut found = Vec::new();
    while let Some(done) = todo.pop() {
        match done.inner {
            Some(inner) if !has_own_handler(model, done.element) => {
                todo.extend(&state.region(inner).compensable);
            }
            _ => found.push((done.element, done.visit)),
        }
    }
    found
}

/// The handler for the newest activity that a return has left behind in a scope.
pub(crate) fn undone_handler(ctx: &Ctx<'_>, scope: LocalId) -> Option<ElementIndex> {
    undone_target(ctx, scope).map(|target| target.handler)
}

/// True for an activity with a handler of its own, attached to it or inside it.
pub(crate) fn has_handler(ctx: &Ctx<'_>, element: ElementIndex) -> bool {
    has_own_handler(ctx.model, element)
}

/// The same for a model.
pub(crate) fn has_own_handler(model: &Model, element: ElementIndex) -> bool {
    model.definition().element(element).extras().compensated_by.is_some()
        || handler_inside(model, element).is_some()
}

/// True for an element that is only used to undo an activity.
pub(crate) fn is_only_for_it(model: &Model, element: ElementIndex) -> bool {
    let source = model.definition().element(element);
    source.extras().is_for_compensation
        || source.parent.and_then(|around| handler_inside(model, around)) == Some(element)
}

/// True if a return causes the compensation, and not an event of the process at `element`.
fn is_going_back(model: &Model, element: ElementIndex) -> bool {
    !matches!(
        model.definition().element(element).kind,
        ElementKind::ThrowEvent(_) | ElementKind::EndEvent(_)
    )
}

/// The newest activity to undo in a scope, of any element or of a given one. If a sub-process has
/// no handler, its own activities are searched. The import limits how deeply a file can nest them.
fn target_in(
    ctx: &Ctx<'_>,
    scope: LocalId,
    wanted: impl Fn(&Compensable) -> bool,
    of: Option<ElementIndex>,
) -> Option<Target> {
    let list = ctx.state().region(scope).compensable.iter();
    for done in list.rev().filter(|done| wanted(done)) {
        let target = |handler, sees| Target { found_in: scope, done: done.clone(), handler, sees };
        let is_meant = of.is_none_or(|of| of == done.element);
        if let Some(handler) = ctx.element(done.element).extras().compensated_by {
            if is_meant {
                return Some(target(handler, scope));
            }
            continue;
        }
        let Some(inner) = done.inner else { continue };
        if let Some(handler) = handler_inside(ctx.model, done.element) {
            if is_meant {
                return Some(target(handler, inner));
            }
            continue;
        }
        let inside = target_in(ctx, inner, anything as fn(&Compensable) -> bool, of);
        if inside.is_some() {
            return inside;
        }
    }
    None
}

fn anything(_: &Compensable) -> bool {
    true
}

fn complete(
    ctx: &mut Ctx<'_>,
    region: LocalId,
    activity: LocalId,
    branch: LocalId,
    element: ElementIndex,
) {
    let cancels = match ctx.state().activity(activity).map(|it| &it.state) {
        Some(ActivityState::Compensation { cancels, .. }) => *cancels,
        _ => false,
    };
    ctx.emit(RegionClosed { region });
    ctx.emit(CompensationCompleted { activity, at: ctx.now });
    if is_going_back(ctx.model, element) {
        ctx.emit(BranchEnded { branch });
        region::branch_ended(ctx, branch, element);
    } else if cancels {
        let scope = ctx.state().scope_of(branch);
        leave_cancelled(ctx, scope);
    } else {
        ctx.push(Move::Leave { branch, element });
    }
}

/// Leaves a transaction by its cancel boundary event.
fn leave_cancelled(ctx: &mut Ctx<'_>, scope: LocalId) {
    let visit = ctx.state().region(scope);
    let (Some(activity), Some(element)) = (visit.activity, visit.element) else { return };
    let is_cancel = |event: &&ElementIndex| match &ctx.element(**event).kind {
        ElementKind::BoundaryEvent { catch, .. } => catch.triggers.contains(&Trigger::Cancel),
        _ => false,
    };
    let event = ctx.element(element).boundary.iter().find(is_cancel).copied();
    match event {
        Some(event) => {
            super::boundary_event::happen(ctx, activity, event, &Default::default());
        }
        // The import requires such an event. Without it the transaction simply ends.
        None => {
            region::cancel(ctx, scope);
            region::complete_scope(ctx, scope, element);
        }
    }
}
