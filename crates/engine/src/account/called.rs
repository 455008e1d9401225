//! Reads the accounts of called instances, however their calls have ended.
//!
//! An instance that ends by itself tells its caller. If an event breaks the call off, nobody does, and a
//! call need not hand its values back. So the caller looks for itself.

use std::collections::BTreeSet;

use bpmn::ElementKind;

use super::{Entry, calls, refusals, rests};
use crate::back::Spot;
use crate::command::Command;
use crate::ctx::Ctx;
use crate::event::{DebtKind, OutcomeClass};
use crate::instance::{ActivityState, Instance, Measure, Visit};
use crate::key::Key;
use crate::{approval, is_refusal};

/// Reads another instance of the family. None if it is not there any more.
pub(super) fn inside<T>(ctx: &Ctx<'_>, key: Key, read: impl FnOnce(&Ctx<'_>) -> T) -> Option<T> {
    let instance = ctx.library.instance(key)?;
    let model = ctx.library.model(instance.definition())?;
    Some(read(&Ctx::new(&model, ctx.library, &instance, ctx.now, ctx.limits, &Command::Cancel)))
}

/// The instances that an instance waits for.
fn running(state: &Instance) -> impl Iterator<Item = Key> {
    state.activities().values().filter_map(|it| match &it.state {
        ActivityState::Call(call) => call.child,
        _ => None,
    })
}

/// True if something was done in a running call that can't be taken back. The news of that may still
/// be on its way.
pub(crate) fn has_worked(ctx: &Ctx<'_>, child: Key) -> bool {
    let has_worked = |there: &Ctx<'_>| {
        let state = there.state();
        state.has_told_work()
            || state.outcome().is_some()
            || running(state).any(|it| has_worked(there, it))
    };
    inside(ctx, child, has_worked) == Some(true)
}

/// True if a call was broken off while a refusal stood in the called instance. An error event that names
/// the rejection has read it.
pub(super) fn was_refused(ctx: &Ctx<'_>, visit: &Visit) -> bool {
    let Some(call) = ctx.state().account().broken_off(visit) else { return false };
    let is_unread = |there: &Ctx<'_>| !(call.is_by_error && is_rejected(there)) && refuses(there);
    inside(ctx, call.child, is_unread) == Some(true)
}

fn is_rejected(ctx: &Ctx<'_>) -> bool {
    ctx.state().outcome().is_some_and(|it| it.class == OutcomeClass::Rejected)
}

/// True if an instance has a refusal that stands, or a task that can only be refused any more.
fn refuses(ctx: &Ctx<'_>) -> bool {
    let state = ctx.state();
    let tasks = state.activities().having(Measure::Tasks);
    let mut tasks = tasks.filter(|(_, it)| ctx.model.is_main(it.element));
    is_rejected(ctx)
        || !refusals::standing(ctx, None).is_empty()
        || tasks.any(|(id, _)| is_refusal(&approval::if_silence_approves(ctx, *id)))
        || running(state).any(|it| inside(ctx, it, refuses) == Some(true))
}

/// True if an approval in the instance of a call that was broken off guards a variable of the caller.
pub(super) fn had_approved(ctx: &Ctx<'_>, visit: &Visit, name: &str) -> bool {
    let approved = ctx
        .state()
        .account()
        .broken_off(visit)
        .and_then(|call| inside(ctx, call.child, |there| calls::approved(there, None)));
    let names = calls::handed(ctx.model, visit.element, name);
    approved.is_some_and(|approved| names.iter().any(|it| approved.contains(it)))
}

/// The variables that were changed and approved in a called instance, and did not come back. The caller
/// has values that nobody there has approved.
pub(super) fn kept_there(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let source = ctx.element(visit.element);
    let ElementKind::CallActivity(call) = &source.kind else { return None };
    let broken_off = state.account().broken_off(visit);
    let has_results = broken_off.is_none_or(|it| it.is_by_error);
    let takes_all = call.own.all_out || (call.all_out && source.extras().outputs.is_empty());
    let opened_at = state.account().opening(visit.element)?.at;
    if (has_results && takes_all)
        || opened_at > visit.gave
        || state.account().waived_at(DebtKind::Value, visit.gave).is_some()
    {
        return None;
    }
    let outputs = [&call.outputs, &call.own.outputs, &source.extras().outputs];
    let came_back = |name: &str| {
        let mut read = outputs.iter().flat_map(|it| ctx.model.read_by_mappings(it));
        has_results && read.any(|it| &**it == name)
    };
    let mut own = state.variables_seen(spot.branch);
    own.retain(|name, _| {
        state.changed_at(name) < opened_at && calls::rests_on(ctx, visit.element, name, false)
    });
    let children = visit.called.iter().copied().chain(broken_off.map(|it| it.child));
    let differing = |there: &Ctx<'_>| {
        let (approved, root) = (calls::approved(there, None), Instance::ROOT_BRANCH);
        let mut changed = rests::changed(there.state(), root, 0, 0);
        changed.retain(|it| approved.contains(&*it.name) && !came_back(&it.name));
        let differs = |(name, value): &(&std::sync::Arc<str>, &expr::Value)| {
            let names = calls::handed(ctx.model, visit.element, name);
            let mut changed =
                changed.iter().filter(|it| names.iter().any(|name| *name == *it.name));
            changed.any(|it| there.state().variable(root, &it.name) != Some(value))
        };
        own.iter().filter(differs).map(|(name, _)| name.to_string()).collect::<Vec<_>>()
    };
    let children = children.filter(|_| !own.is_empty());
    let names: BTreeSet<String> =
        children.filter_map(|child| inside(ctx, child, differing)).flatten().collect();
    (!names.is_empty()).then(|| Entry {
        names: names.into_iter().collect(),
        ..Entry::new(DebtKind::Value, state, spot, visit.gave)
    })
}
