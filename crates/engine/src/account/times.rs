//! A time that ends an activity without its people rests on the values that it was computed from.

use std::sync::Arc;

use bpmn::{DeadlineAction, ElementIndex, ElementKind, Expression, Text, Trigger};
use expr::Value;

use super::{choices, rests};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::event::DebtKind;
use crate::instance::{Activity, Place, Visit};
use crate::key::LocalId;

/// The guarded variables because of which an open activity would get another such time now.
pub(super) fn outdated_by(ctx: &Ctx<'_>, branch: LocalId, visit: &Visit) -> Vec<Arc<str>> {
    let (state, node) = (ctx.state(), visit.element);
    let Place::Activity(id) = state.branch(branch).at else { return Vec::new() };
    let times = of(ctx, node);
    let is_open =
        |it: &&Activity| (it.element, it.visit) == (node, visit.number) && !times.is_empty();
    let Some(open) = state.activity(id).filter(is_open) else { return Vec::new() };
    let waived = state.account().waived_at(DebtKind::Value, visit.gave).unwrap_or(0);
    let mut changed = rests::changed(state, branch, open.revision.max(waived), 0);
    changed.retain(|it| choices::concerns(ctx, node, &it.name, false));
    let old = |it: rests::Changed| (it.name.clone(), it.into_old().map_or(Value::Null, |it| it.1));
    let then: Variables = changed.into_iter().map(old).collect();
    let differing = times.into_iter().filter(|time| {
        let with = |more: &Variables| evaluate::value_with(ctx, branch, time, more).ok();
        with(&then) != with(&Variables::new())
    });
    let read = differing.flat_map(|it| ctx.model.read_by(it));
    read.filter(|it| then.contains_key(*it)).cloned().collect()
}

/// The expressions for these times.
pub(super) fn of<'a>(ctx: &Ctx<'a>, node: ElementIndex) -> Vec<&'a Expression> {
    let deadlines = rules_of(ctx, node).deadlines.iter();
    let deadlines = deadlines.filter_map(|it| match (&it.action, &it.after) {
        (DeadlineAction::Pass | DeadlineAction::Line(_), Text::Expression(after)) => Some(after),
        _ => None,
    });
    let model = ctx.model;
    let timers = ctx.element(node).boundary.iter().filter(|event| {
        matches!(&ctx.element(**event).kind, ElementKind::BoundaryEvent { interrupting: true, catch, .. }
            if are_timers(&catch.triggers))
    });
    deadlines.chain(timers.flat_map(|it| model.trigger_of(*it))).collect()
}

/// True if only time sets an event off.
pub(super) fn are_timers(triggers: &[Trigger]) -> bool {
    triggers.iter().all(|it| matches!(it, Trigger::Timer(_)))
}
