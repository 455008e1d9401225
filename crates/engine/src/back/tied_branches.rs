//! The branches of a fork can set off each other's events, by signals and by conditions. Then one of them can't be
//! done again alone: nobody would hear it, or nobody would tell it.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Trigger};

use super::leave;
use super::target::Spot;
use crate::account::{self, Point, choices, still_to_come};
use crate::ctx::Ctx;
use crate::instance::Visit;
use crate::model;

/// The outermost fork around a visit that has to be done again with it. `is_walked` is false if the flow can jump over
/// what lies behind the visit.
pub(super) fn fork_around(ctx: &Ctx<'_>, spot: Spot, is_walked: bool) -> Option<Spot> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let is_tied = |own| {
        let id = state.branch(own).region;
        let region = state.region(id);
        let branch = region.parent.filter(|_| region.activity.is_none())?;
        let others = region.branches.iter().copied().filter(|it| *it != own);
        let firsts = others.clone().filter_map(|it| state.branch(it).path.first());
        let shared =
            still_to_come(definition, &Vec::from_iter(firsts.map(|it| Point::In(it.element))));
        let again = &still_to_come(definition, &[Point::In(spot.visit(state).element)]) - &shared;
        let visits = others.flat_map(|it| leave::visits_from(state, it, 0));
        let mut over = visits.filter(|it| account::is_over(state, *it)).map(|it| it.visit(state));
        let tells =
            |it: &Visit| choices::set_off_by(ctx, it.element).iter().any(|it| again.contains(it));
        over.any(|it| would_hear(ctx, it, &again) || (is_walked && tells(it))).then_some(())?;
        Some(Spot {
            branch,
            index: state.branch(branch).path.iter().rposition(|it| it.region == Some(id))?,
        })
    };
    state.branches_around(spot.branch).filter_map(is_tied).last()
}

/// True if these steps can set off an event that a visit has waited for, and that leads to other people or to a refusal.
fn would_hear(ctx: &Ctx<'_>, visit: &Visit, steps: &BTreeSet<ElementIndex>) -> bool {
    let (definition, source) = (ctx.model.definition(), ctx.element(visit.element));
    let is_gate = matches!(source.kind, ElementKind::EventBasedGateway { .. });
    let behind = source.outgoing.iter().filter(|_| is_gate).map(|it| definition.flow(*it).target);
    let inside = choices::all(ctx).filter(|it| {
        ctx.element(*it).parent.is_some_and(|it| {
            ctx.element(it).is_event_sub_process() && ctx.element(it).parent == Some(visit.element)
        })
    });
    let mut events = source.boundary.iter().copied().chain(behind).chain(inside);
    events.any(|event| {
        steps.iter().any(|it| sets_off(ctx, *it, event)) && leads_elsewhere(ctx, event)
    })
}

fn sets_off(ctx: &Ctx<'_>, step: ElementIndex, event: ElementIndex) -> bool {
    let triggers = match &ctx.element(event).kind {
        ElementKind::BoundaryEvent { catch, .. } | ElementKind::CatchEvent(catch) => {
            &catch.triggers
        }
        ElementKind::StartEvent(start) => &start.triggers,
        _ => return false,
    };
    let reads_result = |trigger: &Trigger| {
        let Trigger::Condition { condition, .. } = trigger else { return false };
        let mut made = model::results(ctx.element(step)).flat_map(|it| ctx.model.made_of(it));
        made.any(|name| ctx.model.read_by(condition).any(|it| **it == *name))
    };
    triggers.iter().any(reads_result) || choices::set_off_by(ctx, step).contains(&event)
}

fn leads_elsewhere(ctx: &Ctx<'_>, event: ElementIndex) -> bool {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let tokens = Vec::from_iter(account::tokens(state).into_iter().map(|it| it.1));
    let mut met = still_to_come(definition, &tokens);
    met.extend(state.visits_that_stand().into_iter().map(|it| it.1.element));
    still_to_come(definition, &[Point::In(event)]).difference(&met).any(|it| {
        match &ctx.element(*it).kind {
            ElementKind::EndEvent(end) => end.rejected,
            kind => matches!(kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_)),
        }
    })
}
