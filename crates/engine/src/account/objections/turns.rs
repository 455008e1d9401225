//! In runs, or in a loop that the file draws, one walk can ask other people at each visit of a node. The decision of such a
//! visit answers only those whose place it had.

use std::sync::Arc;

use bpmn::ElementIndex;

use crate::account::choices::is_asking;
use crate::account::{Point, called, levels, reach_until};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::instance::Visit;
use crate::people;

/// True for a node whose people can differ from one visit of a walk to the next.
pub(crate) fn has_turns(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let (model, skip) = (ctx.model, rules_of(ctx, node).auto_skip.as_ref());
    let may_differ =
        model.asks_at(node).any(|it| Some(it) != skip) || people::are_named_by_worker(model, node);
    // A loop through another task is a rework, unless the file chooses the next people.
    let is_other_task = |it: Point| it.element() != node && is_asking(ctx.element(it.element()));
    may_differ
        && (model.around(node).any(|it| ctx.element(it).extras().repeat.is_some())
            || reach_until(model.definition(), [Point::Out(node)], is_other_task)
                .contains(&Point::In(node))
            || is_counted(ctx, node))
}

/// True if a count, a shrinking list or a worker chooses the people of a task or call, here or in a caller.
fn is_counted(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    // The call may be over.
    let in_caller = |caller: &Ctx<'_>| {
        super::calls(caller)
            .iter()
            .any(|it| it.child == ctx.state().key() && is_counted(caller, it.call))
    };
    let mut names = ctx.state().variables().into_keys();
    let is_answer = |name: &Arc<str>| {
        ctx.state().effects().records().values().any(|it| it.answered.contains(name))
    };
    names.any(|it| {
        levels::chooses_people(ctx, node, &it) && (ctx.model.grows(&it) || is_answer(&it))
    }) || ctx
        .state()
        .parent()
        .is_some_and(|it| called::inside(ctx, it.instance, in_caller) == Some(true))
}

/// True if the decision of a visit answers what a person has said at its node before.
pub(super) fn answers(ctx: &Ctx<'_>, visit: &Visit, person: &str) -> bool {
    let (state, node) = (ctx.state(), visit.element);
    let has_place_of = |one, other| state.in_same_place(node, one).any(|it| it == other);
    let mut voters = visit.decided.iter().map(|it| it.operator.as_str());
    voters.any(|it| has_place_of(it, person) || has_place_of(person, it))
        || state.account().rejects_at(node).any(|it| it.person == person && it.was_heard_at(visit))
        || !has_turns(ctx, node)
}
