//! A time that ends a task without its people rests on the values that it was computed from.

use std::sync::Arc;

use bpmn::{DeadlineAction, ElementIndex, ElementKind, Expression, Text, Trigger};
use expr::Value;

use super::rests;
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::key::LocalId;

/// The guarded variables because of which an open task would get another such time now.
pub(super) fn outdated_by(ctx: &Ctx<'_>, branch: LocalId, node: ElementIndex) -> Vec<Arc<str>> {
    let times = times(ctx, node);
    let opening = ctx.state().account().opening(node).filter(|_| !times.is_empty());
    let Some(opening) = opening else { return Vec::new() };
    let mut changed = rests::changed(ctx.state(), branch, opening.at, 0);
    changed.retain(|it| rests::guards_source_of(ctx, node, &it.name));
    let old = |it: rests::Changed| (it.name.clone(), it.into_old().map_or(Value::Null, |it| it.1));
    let then: Variables = changed.into_iter().map(old).collect();
    let differing = times.into_iter().filter(|time| {
        let with = |more: &Variables| evaluate::value_with(ctx, branch, time, more).ok();
        with(&then) != with(&Variables::new())
    });
    let read = differing.flat_map(|it| ctx.model.read_by(it));
    read.filter(|it| then.contains_key(*it)).cloned().collect()
}

fn times<'a>(ctx: &Ctx<'a>, node: ElementIndex) -> Vec<&'a Expression> {
    let deadlines = rules_of(ctx, node).deadlines.iter();
    let deadlines = deadlines.filter_map(|it| match (&it.action, &it.after) {
        (DeadlineAction::Pass | DeadlineAction::Line(_), Text::Expression(after)) => Some(after),
        _ => None,
    });
    let model = ctx.model;
    let timers = ctx.element(node).boundary.iter().filter(|event| {
        matches!(&ctx.element(**event).kind, ElementKind::BoundaryEvent { interrupting: true, catch, .. }
            if catch.triggers.iter().all(|it| matches!(it, Trigger::Timer(_))))
    });
    deadlines.chain(timers.flat_map(|it| model.trigger_of(*it))).collect()
}
