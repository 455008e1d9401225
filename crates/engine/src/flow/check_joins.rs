//! Checks the joins once nothing moves any more. Joins that could not fire are checked again,
//! because another token may have ended. Joins that can never fire get an incident. So every
//! waiting instance can be woken by something.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, FlowIndex};

use crate::account::refused_ends;
use crate::back;
use crate::ctx::Ctx;
use crate::element::{complex_gateway, inclusive_gateway, parallel_gateway, waiting};
use crate::event::IncidentCode;
use crate::flow::join_passing::Passings;
use crate::flow::{condition, join, reach, region};
use crate::instance::{Instance, Measure, Place, Status};
use crate::key::LocalId;

/// True if something went on, so that there are moves again.
pub(crate) fn settle(ctx: &mut Ctx<'_>) -> bool {
    if ctx.state().status() == Status::Finished && !ctx.state().undoes_after_its_end() {
        return false;
    }
    if back::give_up_one(ctx) || condition::look(ctx) || waiting::go_on(ctx) || fire_any(ctx) {
        return true;
    }
    raise_all_stuck(ctx);
    give_up_refused(ctx)
}

/// Ends a branch at a parallel join once a rejected end has taken another, and nobody works in their scope any more. Until
/// then it waits, because a return may need it. True if it did.
fn give_up_refused(ctx: &mut Ctx<'_>) -> bool {
    let is_over = |&(element, scope): &(ElementIndex, LocalId)| {
        matches!(ctx.element(element).kind, ElementKind::ParallelGateway)
            && refused_ends::ends_join(ctx, element, scope)
            && working(ctx.state(), scope).into_iter().all(|it| !ctx.model.is_main(it))
            && missing_flow(ctx, element, scope).is_some()
    };
    let Some((element, scope)) = waiting_joins(ctx.state()).into_iter().find(is_over) else {
        return false;
    };
    let (branch, _) = join::waiting_at(ctx.state(), element, scope)[0];
    region::take_in(ctx, branch, element);
    true
}

/// True if a join went on.
pub(crate) fn fire_any(ctx: &mut Ctx<'_>) -> bool {
    let joins: BTreeSet<(ElementIndex, LocalId)> = waiting_joins(ctx.state());
    for (element, scope) in &joins {
        let fired = match ctx.element(*element).kind {
            ElementKind::InclusiveGateway => false,
            ElementKind::ComplexGateway { .. } => complex_gateway::try_fire(ctx, *element, *scope),
            _ => parallel_gateway::try_fire(ctx, *element, *scope),
        };
        if fired {
            return true;
        }
    }
    fire_inclusive(ctx)
}

/// Gives each parallel join that can never fire an incident.
pub(crate) fn raise_all_stuck(ctx: &mut Ctx<'_>) {
    for (element, scope) in waiting_joins(ctx.state()) {
        if let ElementKind::ParallelGateway = ctx.element(element).kind {
            raise_if_stuck(ctx, element, scope);
        }
    }
}

/// True if an inclusive join went on.
pub(crate) fn fire_inclusive(ctx: &mut Ctx<'_>) -> bool {
    let is_inclusive = |(element, _): &(ElementIndex, LocalId)| {
        matches!(ctx.element(*element).kind, ElementKind::InclusiveGateway)
    };
    let joins = Vec::from_iter(waiting_joins(ctx.state()).into_iter().filter(is_inclusive));
    inclusive_gateway::fire_one(ctx, &joins)
}

fn waiting_joins(state: &Instance) -> BTreeSet<(ElementIndex, LocalId)> {
    let mut joins = BTreeSet::new();
    for (id, branch) in state.branches().having(Measure::Waiting) {
        if let Place::Arrived(element, _) = branch.at {
            joins.insert((element, state.scope_of(*id)));
        }
    }
    joins
}

/// Raises an incident if a flow of the join is missing, and no rejected end explains that. Resolves it otherwise.
fn raise_if_stuck(ctx: &mut Ctx<'_>, element: ElementIndex, scope: LocalId) {
    let waiting = join::waiting_at(ctx.state(), element, scope);
    let branches: Vec<LocalId> = waiting.iter().map(|(branch, _)| *branch).collect();
    let missing = missing_flow(ctx, element, scope);
    let trouble = missing.filter(|_| !refused_ends::ends_join(ctx, element, scope)).map(|flow| {
        let message = format!(
            "the join {} waits for flow {}, which nothing can come by any more; mend the model, or \
             end the instance",
            ctx.element(element).id,
            ctx.model.definition().flow(flow).id
        );
        (IncidentCode::StuckJoin, message)
    });
    join::tell(ctx, element, &branches, trouble);
}

/// A flow of a join that has no waiting branch and none on its way.
fn missing_flow(ctx: &Ctx<'_>, element: ElementIndex, scope: LocalId) -> Option<FlowIndex> {
    let (state, definition) = (ctx.state(), ctx.model.definition());
    let waiting = join::waiting_at(state, element, scope);
    let came: BTreeSet<FlowIndex> = waiting.iter().map(|(_, flow)| *flow).collect();
    let can_come = reach::forward(definition, element, working(state, scope));
    let cannot_come = |flow: &FlowIndex| {
        !came.contains(flow) && !can_come[definition.flow(*flow).source.0 as usize]
    };
    let fork = Passings::to(definition, element, scope).widest_fork(state, waiting[0].0);
    // If branches were moved out of the fork, flows may stay empty.
    let is_left = join::excused_at(ctx, fork, element) > 0;
    ctx.element(element).incoming.iter().copied().find(cannot_come).filter(|_| !is_left)
}

/// Elements of a scope with open work. Only these can bring a token.
fn working(state: &Instance, scope: LocalId) -> BTreeSet<ElementIndex> {
    let mut elements = BTreeSet::new();
    for (id, branch) in state.branches().iter() {
        if let Place::Activity(activity) = branch.at
            && state.scope_of(*id) == scope
            && let Some(activity) = state.activity(activity)
        {
            elements.insert(activity.element);
        }
    }
    elements
}
