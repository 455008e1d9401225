//! Finds past decisions that would be different with other data. So it shows whether the engine and
//! the business system still agree.
//!
//! A past decision is never changed. The difference is only reported, so that the owner of the data
//! can correct either the data or the instance.
//!
//! Only decisions that still count are checked: the newest of each element, and only if the token
//! followed its choice. If a token reaches an element again, as in a loop, it decides there again
//! anyway.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Definition, ElementIndex, FlowIndex};

use crate::APPROVE;
use crate::approval::verdict;
use crate::command::{Command, CompleteTask, SetVariables, Variables};
use crate::ctx::Ctx;
use crate::data::computed::ByNow;
use crate::data::fields::calculate::add_results;
use crate::event::{Divergence, Event, VariableEvent};
use crate::flow::{join, reach, route};
use crate::instance::{DECISION, Decision, Instance, Place, Visit};
use crate::key::LocalId;
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;

/// Code of the warning.
const ROUTE_DIVERGENCE: &str = "ROUTE_DIVERGENCE";

/// Past decisions that would be different now if the given values replaced those of the instance,
/// in the order of the flow. Results of scripts and DMN decisions are computed again from these
/// values.
#[must_use]
pub fn divergences(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    variables: &Variables,
) -> Vec<Divergence> {
    let limits = Limits::default();
    let command = Command::Cancel;
    let now = instance.started_at();
    // This context only evaluates choices. It carries out nothing.
    let mut ctx = Ctx::new(model, library, instance, now, &limits, &command);
    // Variables that the instance itself has are read from each branch.
    let own = instance.variables();
    let is_news = |(name, value): &(&Arc<str>, &expr::Value)| own.get(*name) != Some(*value);
    let news = variables.iter().filter(is_news);
    let mut news = news.map(|(name, value)| (name.clone(), value.clone())).collect();
    add_results(&ctx, &own, &mut news);
    found(&mut ctx, &news, None)
}

/// Warns if past decisions would be different with the variables that a command has written. This
/// comes after the command.
pub(crate) fn warn(ctx: &mut Ctx<'_>, before: &Instance, command: &Command) {
    let (Command::CompleteTask(CompleteTask { variables, .. })
    | Command::CompleteJob { variables, .. }
    | Command::SetVariables(SetVariables { variables, .. })) = command
    else {
        return;
    };
    // Variables that only a branch sees, or that did not change, do not matter to other elements.
    let is_written = |name: &&Arc<str>| {
        let mut events = ctx.events().iter();
        ctx.state().changed_at(name) > before.revision()
            && events.any(|event| {
                matches!(event, Event::Variable(VariableEvent::Set(set)) if set.variables.contains_key(*name))
            })
    };
    let (fields, order) = (&ctx.model.definition().form, &ctx.model.form().order);
    let calculated: Vec<Arc<str>> =
        order.iter().map(|it| fields[it.0].name.as_str().into()).collect();
    let names = variables.keys().chain(&calculated).filter(|name| name.as_ref() != DECISION);
    let mut written: BTreeSet<Arc<str>> = names.filter(is_written).cloned().collect();
    // Like `decision`, a bound verdict is meant to change with each task.
    if matches!(command, Command::CompleteTask(_)) && !written.is_empty() {
        let elements = ctx.model.definition().elements.iter();
        for (name, _) in elements.filter_map(|it| verdict::variable(it, APPROVE)) {
            written.remove(&name);
        }
    }
    if written.is_empty() {
        return;
    }
    let clock = ctx.clock;
    let found = found(ctx, &Variables::new(), Some(written));
    ctx.clock = clock;
    for divergence in found {
        let element = ctx.element(divergence.element);
        let flows = |flows: &[bpmn::FlowIndex]| {
            let ids = flows.iter().map(|flow| ctx.model.definition().flow(*flow).id.as_str());
            ids.collect::<Vec<_>>().join(", ")
        };
        let message = format!(
            "{} went by {} and would go by {} with these values; it is not decided again: correct \
             the values, or correct the instance",
            element.id,
            flows(&divergence.taken),
            flows(&divergence.would_take)
        );
        ctx.warn(ROUTE_DIVERGENCE, Some(divergence.element), message);
    }
}

/// Finds such decisions. If `written` names variables, only differences that they cause count.
fn found(
    ctx: &mut Ctx<'_>,
    given: &Variables,
    written: Option<BTreeSet<Arc<str>>>,
) -> Vec<Divergence> {
    let mut found = Vec::new();
    let way = ctx.state().way();
    let only_written = written.is_some();
    let touched = written.unwrap_or_else(|| given.keys().cloned().collect());
    let mut values = ByNow::new(ctx, &way, given, touched);
    for (branch, index) in way {
        let visit = &ctx.state().branch(branch).path[index];
        values.pass(ctx, branch, visit);
        let Some(decision) = &visit.decision else { continue };
        if only_written && !values.touches(decision.inputs.keys()) {
            continue;
        }
        let (element, at, decision) = (visit.element, visit.at, decision.clone());
        let now = decision
            .inputs
            .iter()
            .map(|(name, then)| (name.clone(), values.read(ctx, branch, name, then)));
        let now: Variables = now.collect();
        if now == decision.inputs || !holds(ctx, branch, index) {
            continue;
        }
        let mut seen = values.values();
        seen.extend(now);
        // A condition that reads the time gets the time of the past decision.
        ctx.clock = at;
        if let Ok(Some(choice)) = route::choose(ctx, branch, element, &seen)
            && choice.flows != decision.flows
        {
            let divergence = Divergence {
                element,
                taken: decision.flows,
                inputs: decision.inputs,
                would_take: choice.flows,
            };
            // Several runs of one element may have the same result.
            if !found.contains(&divergence) {
                found.push(divergence);
            }
        }
    }
    found
}

/// True for a decision that the flow followed, and that is not repeated, now or later.
fn holds(ctx: &Ctx<'_>, branch: LocalId, index: usize) -> bool {
    let state = ctx.state();
    let element = state.branch(branch).path[index].element;
    went_on(ctx.model.definition(), state, branch, index)
        && !came_again(state, branch, index)
        && !comes_again(ctx, branch, element)
}

/// True if the flow has reached the element of a visit again after it.
fn came_again(state: &Instance, branch: LocalId, index: usize) -> bool {
    let visit = &state.branch(branch).path[index];
    let mut inside: Vec<LocalId> = visit.region.into_iter().collect();
    let is_it = |later: &Visit| later.element == visit.element && later.decision.is_some();
    let (mut at, mut next) = (branch, index + 1);
    loop {
        for later in state.branch(at).path.iter().skip(next) {
            if is_it(later) {
                return true;
            }
            inside.extend(later.region);
        }
        let region = state.branch(at).region;
        let Some(around) = state.region(region).parent else { break };
        (at, next) = (around, state.passed_before(region) + 1);
    }
    while let Some(region) = inside.pop() {
        for branch in &state.region(region).branches {
            for later in &state.branch(*branch).path {
                if is_it(later) {
                    return true;
                }
                inside.extend(later.region);
            }
        }
    }
    false
}

/// True if the token followed the choice of a visit. After a correction, it did not.
fn went_on(definition: &Definition, state: &Instance, branch: LocalId, index: usize) -> bool {
    let branch = state.branch(branch);
    let visit: &Visit = &branch.path[index];
    let Some(Decision { flows, .. }) = &visit.decision else { return false };
    match (branch.path.get(index + 1), branch.at) {
        (Some(next), _) => {
            let leads = |flow: &FlowIndex| definition.flow(*flow).target == next.element;
            join::is_join(definition.element(next.element)) || flows.iter().any(leads)
        }
        (None, Place::Arrived(_, flow)) => flows.contains(&flow),
        (None, Place::Forked(region)) => visit.region == Some(region),
        (None, Place::Merged(_)) => true,
        (None, Place::Ended) => visit.region.is_some(),
        (None, Place::Moving | Place::Activity(_) | Place::Away) => false,
    }
}

/// True if a token below the branch, or after its end, can still reach the element.
fn comes_again(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let state = ctx.state();
    let around = |id: &LocalId| state.region(state.branch(*id).region).parent;
    let goes_on = |id: &LocalId| !state.branch(*id).at.is_over();
    let Some(branch) = std::iter::successors(Some(branch), around).find(goes_on) else {
        return false;
    };
    let is_under = |id: LocalId| std::iter::successors(Some(id), around).any(|id| id == branch);
    let tokens = state.branches().iter().filter(|(id, it)| it.at.is_leaf() && is_under(**id));
    let at: BTreeSet<ElementIndex> =
        tokens.filter_map(|(id, _)| reach::standing(state, *id)).collect();
    // To reach an element, a token first reaches the sub-process around it.
    ctx.model.around(element).any(|element| {
        let incoming = &ctx.element(element).incoming;
        let leads = reach::backward(ctx.model.definition(), element, incoming, &[]);
        at.iter().any(|at| leads[at.0 as usize])
    })
}
