//! An unguarded variable outdates nothing alone. But if it chooses who guards another, then a new value of that one is
//! for the people whom it names by then.

use std::sync::Arc;

use bpmn::ElementIndex;
use expr::Value;

use super::{Changed, changed, guards_source_of, of_choice_among};
use crate::account::{Point, by_people, can_reach, levels};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::key::LocalId;
use crate::people;

/// The guarded variables that have changed since the people of a node were chosen, if it would get others for them.
pub(super) fn outdated_by(
    ctx: &Ctx<'_>,
    branch: LocalId,
    node: ElementIndex,
    since: u64,
) -> Vec<Arc<str>> {
    let rules = rules_of(ctx, node);
    if rules.guarded.is_empty() || !people::may_vary(ctx.model, node) {
        return Vec::new();
    }
    let names = changed(ctx.state(), branch, since, 0).into_iter().map(|it| it.name);
    let guarded = Vec::from_iter(names.filter(|it| guards_source_of(ctx, node, it)));
    let is_read_behind = |name: &str| {
        let behind = can_reach(ctx.model.definition(), [Point::Out(node)], None);
        ctx.model.choosing_by(name).iter().any(|it| behind.contains(&Point::In(*it)))
    };
    let counts = |it: &Changed| {
        guarded.iter().any(|name| has_come_by_then(ctx, &it.name, name))
            && handed_on_at(ctx, &it.name).is_none_or(|at| at == node && !is_read_behind(&it.name))
    };
    let names_somebody = |asked| match evaluate::value(ctx, branch, asked) {
        Ok(Value::String(it)) => !it.is_empty(),
        Ok(Value::List(it)) => !it.is_empty(),
        it => !matches!(it, Ok(Value::Null)),
    };
    let mut asked = ctx.model.asks_at(node).filter(|it| Some(*it) != rules.auto_skip.as_ref());
    let has_turned = !of_choice_among(ctx, branch, node, since, false, &counts).is_empty()
        && asked.any(names_somebody);
    if has_turned { guarded } else { Vec::new() }
}

/// True if a person has set a variable, and not later than a guarded one has changed.
pub(in crate::account) fn has_come_by_then(ctx: &Ctx<'_>, name: &str, guarded: &str) -> bool {
    let state = ctx.state();
    state.changed_at(name) <= state.changed_at(guarded) && by_people::have_set(ctx, name)
}

/// The task or call at which a variable was set by the people whom it had chosen. They may have named who comes next.
pub(in crate::account) fn handed_on_at(ctx: &Ctx<'_>, name: &str) -> Option<ElementIndex> {
    let at = by_people::written_at(ctx, ctx.state().writer_of(name)?)?;
    levels::chooses_people(ctx, at, name).then_some(at)
}
