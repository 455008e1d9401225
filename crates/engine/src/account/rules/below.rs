//! The rules of called processes hold for their callers too. Otherwise an error, a timer or a payment in the caller
//! would get a request past them.

use std::sync::Arc;

use bpmn::ElementIndex;

use super::condition::Condition;
use super::force::{Binding, of_process};
use crate::account::{called, current, refusals, way};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::event::OutcomeClass;
use crate::key::{Key, LocalId};

/// What is known of the instance that a rule comes from.
pub(super) struct Origin {
    /// What the condition reads there.
    pub(super) values: Variables,
    /// True if that process has all that the condition reads.
    pub(super) is_known: bool,
    /// True if it is still running, or somebody has refused there. Then other work and ends are free.
    pub(super) is_for_payments: bool,
    call: Call,
}

/// The call that leads to such an instance.
#[derive(Clone, Copy)]
struct Call {
    branch: LocalId,
    /// True if it lies in a repeated activity, and somebody has refused its item.
    is_dropped_item: bool,
}

impl Origin {
    /// False for the call of another item, and for that of a refused item once its run is over.
    pub(super) fn concerns(&self, ctx: &Ctx<'_>, branch: Option<LocalId>) -> bool {
        let (state, Call { branch: own, is_dropped_item }) = (ctx.state(), self.call);
        let is_behind = |it| state.branches_around(it).any(|it| it == own);
        branch.is_none_or(|it| !state.is_of_another_run(own, it))
            && (!is_dropped_item || branch.is_some_and(is_behind))
    }
}

/// The rules of all that an instance has called, but for one instance. `height` says which caller it is.
pub(super) fn bindings(ctx: &Ctx<'_>, height: usize, known: Option<Key>) -> Vec<Binding> {
    let mut found = Vec::new();
    for (child, branch, element) in calls(ctx).into_iter().filter(|it| Some(it.0) != known) {
        let is_item = ctx.model.around(element).any(|it| ctx.element(it).extras().repeat.is_some());
        let read = |there: &Ctx<'_>| {
            let is_refused = was_refused(there);
            let is_for_payments = is_refused || there.state().outcome().is_none();
            let call = Call { branch, is_dropped_item: is_item && is_refused };
            let mut all = bindings(there, height, None);
            all.retain(|it| it.origin.as_ref().is_none_or(|it| it.concerns(there, None)));
            all.extend(own(there, height, call));
            // It was checked at its end.
            let has_completed = !is_refused
                && there.state().outcome().is_some_and(|it| it.class == OutcomeClass::Completed);
            all.retain(|it| !has_completed || it.rule.kind.is_about_payments());
            for it in all.iter_mut().filter_map(|it| it.origin.as_mut()) {
                (it.call, it.is_for_payments) = (call, it.is_for_payments || is_for_payments);
            }
            all
        };
        found.extend(called::inside(ctx, child, read).unwrap_or_default());
    }
    found
}

fn own(ctx: &Ctx<'_>, height: usize, call: Call) -> Vec<Binding> {
    let state = ctx.state();
    let bind = |placed: &bpmn::PlacedRule| {
        let condition = Condition::in_file(&placed.rule, ctx.model);
        let value =
            |name: &Arc<str>| (name.clone(), of_process(state, name).cloned().unwrap_or_default());
        let is_known = |name: &str| ctx.model.knows(name) || of_process(state, name).is_some();
        let origin = Origin {
            values: condition.names().map(value).collect(),
            is_known: condition.lacks(&is_known).is_empty(),
            is_for_payments: false,
            call,
        };
        let (rule, file) = (placed.rule.clone(), Some(state.definition().clone()));
        Binding { rule, file, condition, height, is_dormant: false, origin: Some(origin) }
    };
    ctx.model.definition().rules.iter().map(bind).collect()
}

/// The called instances that count. One that was broken off does not once its call has been made again.
fn calls(ctx: &Ctx<'_>) -> Vec<(Key, LocalId, ElementIndex)> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let newest = called::instances(ctx).into_iter().filter(|(_, spot)| {
        let visit = spot.visit(state);
        let is_again =
            |it: &&crate::instance::Visit| it.element == visit.element && it.region.is_none();
        state.account().broken_off(visit).is_none()
            || !way::since(definition, state, visit).iter().any(is_again)
    });
    newest.map(|(child, spot)| (child, spot.branch, spot.visit(state).element)).collect()
}

fn was_refused(ctx: &Ctx<'_>) -> bool {
    let mut way = current(ctx.model.definition(), ctx.state(), None).into_iter();
    called::refuses(ctx) || way.any(|it| refusals::is_refused(ctx, it.visit(ctx.state())))
}
