//! `onSelf="skip"` counts the place of the initiator as approved, but only for values to which she has agreed.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, FieldAccess, OnSelf};
use expr::Value;

use super::{Changed, changed, guards_source_of};
use crate::account::words::is_approval;
use crate::account::{Point, called, calls, can_approve, can_reach, weight};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::data::computed;
use crate::instance::{Change, Doer, Instance, Occasion, Transition, kept};
use crate::key::LocalId;
use crate::people;

/// Tells the steps that come before her place. Their workers prepare her request.
type IsEarly<'e> = &'e dyn Fn(ElementIndex) -> bool;

/// True if others have changed what a node guards since she last agreed to it, here or in a caller.
pub(crate) fn has_others(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    is_any_of_others(ctx, (branch, node), &|name| feeds_guard(ctx, node, name))
}

fn feeds_guard(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    ctx.model.made_of(name).iter().any(|it| guards_source_of(ctx, node, it))
}

fn is_any_of_others(
    ctx: &Ctx<'_>,
    (branch, node): (LocalId, ElementIndex),
    counts: &dyn Fn(&str) -> bool,
) -> bool {
    let in_caller = |caller: &Ctx<'_>, call| {
        let is_open = |it: &String| counts(it) && agreed_at(ctx, it) == 0;
        let counts = |name: &str| calls::handed(caller.model, call, name).iter().any(is_open);
        is_any_of_others(caller, (Instance::ROOT_BRANCH, call), &counts)
    };
    of_others(ctx, branch, &before(ctx, node)).iter().any(|it| counts(&it.name))
        || weight::at_call(ctx, in_caller) == Some(true)
}

/// Such variables, if her place was skipped when the people of a node were chosen at a revision.
pub(super) fn outdated_by(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    chosen_at: u64,
) -> Vec<Arc<str>> {
    if rules_of(ctx, node).on_self != OnSelf::Skip {
        return Vec::new();
    }
    let is_early: IsEarly<'_> = &before(ctx, node);
    let mut found = of_others(ctx, branch, is_early);
    found.retain(|it| feeds_guard(ctx, node, &it.name));
    let since = changed(ctx.state(), branch, chosen_at, 0);
    let was_hers = |it: &Changed| {
        let then = since.iter().find(|then| then.name == it.name);
        then.is_some_and(|then| then.old().map(kept) == it.old().map(kept))
            || !is_by_others(ctx, is_early, &it.name, agreed_at(ctx, &it.name), chosen_at)
    };
    let is_outdated =
        !found.is_empty() && found.iter().all(was_hers) && people::would_skip(ctx, branch, node);
    found.into_iter().filter(|_| is_outdated).map(|it| it.name).collect()
}

/// The variables that differ from what she last agreed to, and that others have changed since.
fn of_others(ctx: &Ctx<'_>, branch: LocalId, is_early: IsEarly<'_>) -> Vec<Changed> {
    let state = ctx.state();
    let differing = |name: &Arc<str>| {
        let at = agreed_at(ctx, name);
        let found = changed(state, branch, at, at).into_iter().find(|it| it.name == *name);
        found.filter(|_| is_by_others(ctx, is_early, name, at, u64::MAX))
    };
    let names = state.account().changes_since(0).flat_map(|it| &it.before).map(|it| &it.0);
    BTreeSet::from_iter(names).into_iter().filter_map(differing).collect()
}

/// When she last went on with her request in a task that showed her a variable. 0 stands for the start.
fn agreed_at(ctx: &Ctx<'_>, name: &str) -> u64 {
    let agrees = |it: &&Transition| {
        ctx.state().initiator() == Some(&it.operator)
            && it.undone.is_none()
            && is_approval(it.decision.as_deref())
            && rules_of(ctx, it.element).fields.access(name) != FieldAccess::Hidden
    };
    ctx.state().decisions().iter().rfind(agrees).map_or(0, |it| it.revision)
}

/// True if others have changed a variable between two revisions, also in a call that has handed it back.
fn is_by_others(ctx: &Ctx<'_>, is_early: IsEarly<'_>, name: &str, after: u64, before: u64) -> bool {
    let state = ctx.state();
    let is_foreign = |at: u64, change: &Change, old: &Option<Value>| match &change.writer {
        Some(it) if !it.person.is_empty() => state.initiator() != Some(&it.person),
        Some(call) if !change.is_by_person() => {
            is_by_others_in_call(ctx, is_early, name, call.vote)
        }
        _ if change.occasion == Occasion::Other && old.is_some() => {
            is_from_outside(ctx, is_early, name, at)
        }
        _ => change.is_by_person(),
    };
    let mut changes = state.account().changes_at(after).take_while(|it| it.0 < before);
    changes.any(|(at, change)| {
        change.before.iter().any(|it| &*it.0 == name && is_foreign(at, change, &it.1))
    })
}

/// The same for the call that has ended at a revision, even if that is undone.
fn is_by_others_in_call(ctx: &Ctx<'_>, is_early: IsEarly<'_>, name: &str, ended_at: u64) -> bool {
    let mut calls = ctx.state().effects().records().iter().filter(|it| it.1.revision == ended_at);
    calls.any(|(&(call, _), record)| {
        let Doer::Call(_, children) = &record.work else { return false };
        let is_handed_back =
            |inner: &str| inner == name || calls::outer_name(ctx.model, call, inner) == Some(name);
        let in_call = |there: &Ctx<'_>| {
            let changed = of_others(there, Instance::ROOT_BRANCH, &|_| is_early(call));
            changed
                .iter()
                .any(|it| there.model.made_of(&it.name).iter().any(|it| is_handed_back(it)))
        };
        children.iter().any(|it| called::inside(ctx, *it, in_call) == Some(true))
    })
}

/// True if a change came from an operator, a message, or a worker that does not prepare her request.
fn is_from_outside(ctx: &Ctx<'_>, is_early: IsEarly<'_>, name: &str, at: u64) -> bool {
    let mut writes = ctx.state().account().given().get(name).into_iter().flatten();
    let Some(by) = writes.find(|it| it.at == at).and_then(|it| it.by) else {
        return at == ctx.state().changed_at(name);
    };
    let source = ctx.element(by.0);
    match ctx.state().effects().get(by).map(|it| &it.work) {
        Some(Doer::Job(..)) => !is_early(by.0),
        _ => !matches!(source.kind, ElementKind::SubProcess { .. }) && !computed::gives(source),
    }
}

/// The elements that a request can come to before a node, and those that it has to leave for that.
fn before(ctx: &Ctx<'_>, node: ElementIndex) -> impl Fn(ElementIndex) -> bool {
    let definition = ctx.model.definition();
    move |it| {
        can_reach(definition, definition.start.map(Point::In), Some(node)).contains(&Point::In(it))
            || !can_approve(definition, Point::Out(it), Some(node))
    }
}
