//! What people have added to a round does not outlast an administrator's move that begins another. The move says so.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::WAIVED;
use crate::account::way::is_decision;
use crate::account::{Point, can_reach, still_to_come};
use crate::approval::lost_refusals::refuses;
use crate::ctx::Ctx;
use crate::event::WentBack;
use crate::instance::{Instance, Measure};

/// Names the added approvers who have not approved, if the move begins a new round before their task.
pub(super) fn approvers(ctx: &mut Ctx<'_>, before: &Instance, went: &WentBack) {
    let state = ctx.state();
    let closed =
        before.activities().having(Measure::Tasks).filter(|it| state.task(*it.0).is_none());
    let items = closed.flat_map(|it| before.task(*it.0)).flat_map(|it| it.items.keys());
    let open = items.filter_map(|it| before.added_approver(*it));
    let mut owed = BTreeSet::from_iter(
        open.filter(|it| it.1.approved_at.is_none()).map(|it| (it.0.1, it.1.person)),
    );
    let visits = before.visits_that_stand().into_iter().map(|it| it.1);
    let undone = visits.filter(|it| {
        went.path.iter().any(|own| (own.element, own.visit) == (it.element, it.number))
    });
    let rejects = undone.flat_map(|it| &it.decided).filter(|it| {
        refuses(it) && before.ever_added_at(it.element).any(|added| added.person == it.operator)
    });
    owed.extend(rejects.map(|it| (it.element, it.operator.clone())));
    owed.retain(|(node, _)| begins_round(ctx, went.to, *node));
    for (node, person) in owed {
        let id = &ctx.element(node).id;
        let message =
            format!("this is waived: {person} was added at {id}, and is not asked in a new round");
        ctx.warn(WAIVED, Some(node), message);
    }
}

/// Names the added runs of the repeated activities that the move begins anew, among those `ahead`.
pub(super) fn runs(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    went: &WentBack,
    ahead: &BTreeSet<ElementIndex>,
) {
    let mut dropped = BTreeSet::new();
    for (branch, index) in before.way() {
        let node = before.branch(branch).path[index].element;
        let is_open = ctx.state().activities().values().any(|it| it.element == node);
        let is_task = matches!(ctx.element(node).kind, ElementKind::UserTask(_));
        let added = Vec::from_iter(before.runs_added_at((branch, node)));
        let is_anew = || !is_task || begins_round(ctx, went.to, node);
        if !added.is_empty() && !is_open && ahead.contains(&node) && is_anew() {
            dropped.extend(added.into_iter().map(|it| (node, it.0, it.1.by.clone())));
        }
    }
    for (node, _, by) in dropped {
        let id = &ctx.element(node).id;
        let message =
            format!("this is waived: the run that {by} added at {id} is not made in a new round");
        ctx.warn(WAIVED, Some(node), message);
    }
}

/// True if somebody decides between the target of a move and a node.
fn begins_round(ctx: &Ctx<'_>, to: ElementIndex, node: ElementIndex) -> bool {
    let definition = ctx.model.definition();
    let comes_before = |at: Point| {
        is_decision(ctx.element(at.element())) && still_to_come(definition, &[at]).contains(&node)
    };
    can_reach(definition, [Point::In(to)], Some(node)).into_iter().any(comes_before)
}
