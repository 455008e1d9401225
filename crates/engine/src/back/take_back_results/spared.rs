//! A result can record an approval, so that the file spares its people a second round. It says nothing about
//! other values than they have approved.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{Earlier, given_back, has_written, is_call, makes};
use crate::account::{
    Point, calls, can_approve, choices, has_effect, reach_until, rests, still_to_come,
};
use crate::back::rules_of;
use crate::ctx::{Ctx, Move};
use crate::data::computed;
use crate::element;
use crate::instance::{Holder, Instance, Visit};
use crate::key::LocalId;
use crate::model;

const PROCESS: Holder = Holder::Region(Instance::ROOT_REGION);

/// True if a guarding node or a script behind it sets a variable by which the node can be left out.
pub(super) fn records(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let (model, definition) = (ctx.model, ctx.model.definition());
    if (rules_of(ctx, node).guarded.is_empty() && !is_call(ctx, node)) || model.builds_on(name) {
        return false;
    }
    if calls::records_work(model, name) && !is_set_before_work(ctx, node, name) {
        return false;
    }
    let computes = |at: &ElementIndex| computed::gives(ctx.element(*at));
    let scripts = model.choosing_by(name).into_iter().filter(computes);
    let mut names = Vec::from_iter(scripts.flat_map(|it| model::results(ctx.element(it))));
    names.push(name);
    let is_name = |it: &Arc<str>| names.contains(&&**it);
    let behind = still_to_come(definition, &[Point::In(node)]);
    let is_skipped = |at: &ElementIndex| {
        let skips = ctx.element(*at).extras().skip.iter().chain(&rules_of(ctx, *at).auto_skip);
        skips.flat_map(|it| model.read_by(it)).any(is_name)
    };
    let leads_past = |at: &ElementIndex| {
        choices::read_at(ctx, *at).any(is_name)
            && !behind.contains(at)
            && can_approve(definition, Point::Out(*at), Some(node))
            && still_to_come(definition, &[Point::Out(*at)]).contains(&node)
    };
    // What is set on a line back records no approval.
    let is_set_behind = |reader: ElementIndex| {
        let mut makers = behind.iter().filter(|it| **it == node || computes(it));
        makers.any(|it| {
            makes(ctx, *it, name) && can_approve(definition, Point::Out(*it), Some(reader))
        })
    };
    let around = ctx.model.around(node);
    around.filter(is_skipped).chain(choices::all(ctx).filter(leads_past)).any(is_set_behind)
}

/// True if a node, or a step that comes behind it before any work goes out, sets a variable.
fn is_set_before_work(ctx: &Ctx<'_>, node: ElementIndex, name: &str) -> bool {
    let is_work = |it: Point| it.element() != node && has_effect(ctx.element(it.element()));
    let before = reach_until(ctx.model.definition(), [Point::In(node)], is_work);
    before.iter().any(|it| makes(ctx, it.element(), name))
}

/// True if a node would be skipped because of its own earlier approval.
pub(in crate::back) fn skips_itself(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> bool {
    let skip = element::skip_of(ctx, branch, node).into_iter();
    skip.flat_map(|it| ctx.model.read_by(it)).any(|name| records(ctx, node, name))
}

/// Takes back what records an undone approval, once a value that it guards has changed. This is due before a
/// move that reads lines or does work, and when nothing moves.
pub(crate) fn take_back_outdated(ctx: &mut Ctx<'_>, next: Option<Move>) {
    let is_due = next.is_none_or(|next| match next {
        // Whatever is written during a script counts as its result.
        Move::Route { element, .. } | Move::Work { element, .. } => {
            !rests::is_script(&ctx.element(element).kind)
        }
        _ => false,
    });
    if is_due && ctx.state().outcome().is_none() && rests::may_be_outdated(ctx) {
        given_back(ctx, outdated(ctx)).give(ctx, &[]);
    }
}

fn outdated(ctx: &Ctx<'_>) -> Earlier {
    let (state, account, mut values) = (ctx.state(), ctx.state().account(), Earlier::new());
    let standing = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
    // The way is not undone as long as the flow may go straight back.
    let may_go_straight = |it: &&Visit| {
        it.straight_back.is_some()
            && it.left == 0
            && (it.done.is_none() || account.went_back_by_itself())
    };
    if standing.iter().all(|it| account.came_back_at(it).is_none())
        || standing.iter().any(may_go_straight)
    {
        return values;
    }
    let is_undone = |node: &ElementIndex| {
        let mut own = standing.iter().filter(|it| it.element == *node);
        (is_call(ctx, *node) || !rules_of(ctx, *node).guarded.is_empty())
            && state.visits(*node) > 0
            && own.all(|it| it.decided.is_empty() && it.called.is_empty())
    };
    let changes = account.changes_since(0).filter(|it| it.holder == PROCESS);
    let names: BTreeSet<&Arc<str>> = changes.flat_map(|it| &it.before).map(|it| &it.0).collect();
    for node in choices::all(ctx).filter(is_undone) {
        for name in names.iter().copied() {
            let since = rests::changed(state, Instance::ROOT_BRANCH, state.changed_at(name), 0);
            if since.iter().any(|it| choices::concerns(ctx, node, &it.name, false))
                && records(ctx, node, name)
                && let Some(before) = before_undone_writes(ctx, &standing, node, name)
                && before.as_ref() != state.variable_in(Instance::ROOT_REGION, name)
            {
                values.insert((PROCESS, name.clone()), before);
            }
        }
    }
    values
}

/// The value of a variable before the newest writes that an undone node or script may have made, if there are any.
#[expect(clippy::option_option, reason = "the variable may not have existed")]
fn before_undone_writes(
    ctx: &Ctx<'_>,
    standing: &[&Visit],
    node: ElementIndex,
    name: &str,
) -> Option<Option<Value>> {
    let (mut found, mut last) = (None, 0);
    for (at, change) in ctx.state().account().changes_at(0).filter(|it| it.1.holder == PROCESS) {
        let Some((_, before)) = change.before.iter().find(|it| &*it.0 == name) else { continue };
        let is_task = matches!(ctx.element(node).kind, ElementKind::UserTask(_));
        let may_be_result = change.writer.as_ref().is_none_or(|it| {
            let is_request = it.is_submit || Some(&*it.person) == ctx.state().initiator();
            !is_request && it.person.is_empty() != is_task && makes(ctx, node, name)
        });
        let is_undone =
            may_be_result && !standing.iter().any(|it| has_written(ctx, it, (at, change), name));
        found = is_undone.then(|| found.unwrap_or_else(|| before.clone()));
        last = at;
    }
    // Another task that gives the same value again makes no change.
    let has_given_it =
        |it: &&Visit| it.gave > last && it.done.is_some() && makes(ctx, it.element, name);
    found.filter(|_| !standing.iter().any(has_given_it))
}
