//! Several call activities may start the same process. An added approver or a temporary step that has rejected in one
//! of them is owed in the next, if that puts the same request to the same people. After any reject, so are the vetoes.

use bpmn::{ElementIndex, OnReject};

use super::{calls_in, has_same_values, insert, is_first_walk, runs_around, same_node};
use crate::account::{called, calls, choices, objections};
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::InsertedStep;
use crate::instance::Instance;
use crate::key::Key;

/// What the other call activities of the caller have started in its runs, and what those beside the caller have.
fn all(ctx: &Ctx<'_>) -> Vec<Key> {
    let found = calls::in_caller(ctx, |caller, call| {
        let runs = runs_around(caller, call.branch);
        let of = |there: &Ctx<'_>, own: Option<ElementIndex>| {
            let nodes = there.state().account().calls().filter(|it| Some(*it) != own);
            let visits = nodes.flat_map(|it| calls_in(there, it, &runs, there.state().visits(it)));
            Vec::from_iter(visits.filter_map(|it| it.1))
        };
        let own = (!is_first_walk(caller.state())).then(|| of(caller, Some(call.element)));
        let beside = all(caller).into_iter();
        let beside = beside.filter_map(|it| called::inside(caller, it, |there| of(there, None)));
        own.into_iter().chain(beside).flatten().collect()
    });
    found.unwrap_or_default()
}

/// Those of these instances in which a node had the request and the people that it has now.
pub(super) fn with_same_request(ctx: &Ctx<'_>, node: ElementIndex) -> Vec<Key> {
    let counts = |name: &str| {
        let mut read = ctx.model.asks_at(node).flat_map(|it| ctx.model.read_by(it));
        read.any(|it| **it == *name)
            || match choices::is_guard(ctx, node) {
                true => objections::could_answer(ctx, node, name),
                false => !objections::is_bookkeeping(ctx, Instance::ROOT_BRANCH, name),
            }
    };
    let mut found = all(ctx);
    found.retain(|it| {
        called::inside(ctx, *it, |there| same_node(ctx, node, there)).flatten().is_some()
            && has_same_values(ctx, node, *it, counts)
    });
    found
}

/// True if the last word of a node in them is a refusal.
pub(in crate::approval) fn has_refused(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    let mut found = None;
    for key in super::all_with_same_request(ctx, node) {
        called::inside(ctx, key, |there| objections::refusers_in(ctx, node, there, &mut found));
    }
    found.is_some() && rules_of(ctx, node).on_reject != OnReject::Line
}

/// A called instance has got its variables. It gets the steps that have rejected in the last one with its request.
pub(crate) fn take_over_refused_steps(ctx: &mut Ctx<'_>) {
    let of = |there: &Ctx<'_>| {
        let (state, steps) = (there.state(), there.state().inserted().iter());
        let refused = steps.filter(|it| state.account().has_step_refused(*it.0));
        Vec::from_iter(refused.filter_map(|(_, step)| {
            let element = same_node(there, step.element, ctx)?;
            let last = super::all_with_same_request(ctx, element).pop()?;
            (last == state.key()).then(|| InsertedStep { element, ..step.clone() })
        }))
    };
    let steps = all(ctx).into_iter().filter_map(|it| called::inside(ctx, it, of));
    let steps = steps.flatten().collect();
    insert(ctx, steps);
}
