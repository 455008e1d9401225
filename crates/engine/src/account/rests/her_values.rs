//! `onSelf="skip"` counts the place of the initiator as approved, but only for values to which she has agreed.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, FieldAccess, OnSelf};

use super::{Changed, changed, guards_source_of};
use crate::account::words::is_approval;
use crate::account::{called, calls, weight};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::instance::{Change, Instance, Transition};
use crate::key::LocalId;
use crate::people;

/// True if another person has changed what a node guards since she last agreed to it, here or in a caller.
pub(crate) fn has_others(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    is_any_of_others(ctx, branch, &|name| feeds_guard(ctx, node, name))
}

fn feeds_guard(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    ctx.model.made_of(name).iter().any(|it| guards_source_of(ctx, node, it))
}

fn is_any_of_others(ctx: &Ctx<'_>, branch: LocalId, counts: &dyn Fn(&str) -> bool) -> bool {
    let in_caller = |caller: &Ctx<'_>, call| {
        let is_open = |it: &String| counts(it) && agreed_at(ctx, it) == 0;
        let counts = |name: &str| calls::handed(caller.model, call, name).iter().any(is_open);
        is_any_of_others(caller, Instance::ROOT_BRANCH, &counts)
    };
    of_others(ctx, branch).iter().any(|it| counts(&it.name))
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
    let mut found = of_others(ctx, branch);
    found.retain(|it| feeds_guard(ctx, node, &it.name));
    let since = changed(ctx.state(), branch, chosen_at, 0);
    let was_hers = |it: &Changed| {
        let then = since.iter().find(|own| own.name == it.name);
        then.is_some_and(|then| then.old() == it.old())
            || !is_by_others(ctx, &it.name, agreed_at(ctx, &it.name), chosen_at)
    };
    let is_outdated =
        !found.is_empty() && found.iter().all(was_hers) && people::would_skip(ctx, branch, node);
    found.into_iter().filter(|_| is_outdated).map(|it| it.name).collect()
}

/// The variables that differ from what she last agreed to, and that another person has changed since.
fn of_others(ctx: &Ctx<'_>, branch: LocalId) -> Vec<Changed> {
    let state = ctx.state();
    let differing = |name: &Arc<str>| {
        let at = agreed_at(ctx, name);
        let own = changed(state, branch, at, at).into_iter().find(|it| it.name == *name);
        own.filter(|_| is_by_others(ctx, name, at, u64::MAX))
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

/// True if another person has changed a variable between two revisions, also in a call that has handed it back.
fn is_by_others(ctx: &Ctx<'_>, name: &str, after: u64, before: u64) -> bool {
    let state = ctx.state();
    let in_call = |there: &Ctx<'_>| {
        of_others(there, Instance::ROOT_BRANCH).iter().any(|it| *it.name == *name)
    };
    let is_foreign = |change: &Change| match &change.writer {
        Some(it) if !it.person.is_empty() => state.initiator() != Some(&it.person),
        Some(call) if !change.is_by_person() => {
            let visits = state.visits_that_stand().into_iter().filter(|it| it.1.gave == call.vote);
            let mut children = visits.flat_map(|it| &it.1.called);
            children.any(|it| called::inside(ctx, *it, in_call) == Some(true))
        }
        _ => change.is_by_person(),
    };
    let changes = state.account().changes_at(after).take_while(|it| it.0 < before).map(|it| it.1);
    changes.filter(|it| it.before.iter().any(|it| &*it.0 == name)).any(is_foreign)
}
