//! Chooses the outgoing flows of an element.

use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, FlowIndex};

use crate::account::{combined, own_lines, refusals};
use crate::back;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::element::{beans, continuation, end_event};
use crate::event::{BranchEnded, IncidentCode, RegionOpened, RouteDecided};
use crate::flow::{join, last_look, region};
use crate::instance::{Region, Stage};
use crate::key::LocalId;
use crate::{NodeSide, approval};

/// The flows that an element chose, or would choose.
#[derive(Debug, Clone)]
pub(crate) struct Choice {
    /// Variables that the conditions read.
    pub(crate) inputs: Variables,
    /// Flows, in document order.
    pub(crate) flows: Vec<FlowIndex>,
}

/// Why an element can't choose.
type CantChoose = (IncidentCode, String);

/// Leaves an element by the flows that it chooses, or by all of them if it has nothing to choose.
pub(crate) fn leave(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    if ctx.state().branch(branch).path.last().is_some_and(|it| it.region.is_some()) {
        combined::verdicts::combine(ctx, branch);
    }
    let stays = approval::open_step(ctx, branch, element, false)
        || last_look::leads_away(ctx, branch, element)
        || (ctx.state().account().went_back_by_itself()
            && back::resume_straight_back(ctx, branch, element))
        || continuation::holds_up(ctx, branch, element, NodeSide::After);
    if !stays {
        depart(ctx, branch, element);
    }
}

/// Goes on with that, once nothing holds the branch up.
pub(crate) fn depart(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    let source = ctx.element(element);
    if let ElementKind::EndEvent(end) = &source.kind {
        return end_event::end(ctx, branch, element, end);
    }
    if beans::ask(ctx, branch, element, beans::Place::Lines) {
        return;
    }
    match choose(ctx, branch, element, &Variables::new()) {
        Ok(None) => fork(ctx, branch, element, &source.outgoing),
        Ok(Some(choice)) => take(ctx, branch, element, choice),
        Err((code, message)) => ctx.stop(branch, element, Stage::Leaving, code, message),
    }
}

/// Leaves an element by the flows of a choice.
pub(crate) fn take(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, choice: Choice) {
    let flows = own_lines::to_take(ctx, branch, element, &choice);
    ctx.emit(RouteDecided { branch, element, inputs: choice.inputs, flows: flows.clone() });
    if !refusals::end_if_lost_by(ctx, branch, &flows) {
        fork(ctx, branch, element, &flows);
    }
}

/// The choice of an element with the variables of a branch. `more` hides variables of the branch.
/// None if there is nothing to choose.
pub(crate) fn choose(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    more: &Variables,
) -> Result<Option<Choice>, CantChoose> {
    let source = ctx.element(element);
    let chooses = match &source.kind {
        ElementKind::EndEvent(_) | ElementKind::ParallelGateway => false,
        ElementKind::ExclusiveGateway if source.outgoing.len() > 1 => true,
        _ => has_conditions(ctx, source),
    };
    if !chooses {
        return Ok(None);
    }
    let mut inputs = Variables::new();
    let flows = lines(ctx, element, |flow| is_open(ctx, branch, flow, more, &mut inputs));
    let flows = flows.map_err(|message| (IncidentCode::ExpressionFailed, message))?;
    if flows.is_empty() {
        return Err((IncidentCode::NoRouteMatched, no_route(source, &inputs)));
    }
    Ok(Some(Choice { inputs, flows }))
}

/// The first open flow of an exclusive gateway, in the order of its lines, or every open flow of another element. A
/// flow without a condition is open, but only in an exclusive gateway does it keep the default flow from being taken.
pub(crate) fn lines(
    ctx: &Ctx<'_>,
    element: ElementIndex,
    mut is_open: impl FnMut(FlowIndex) -> Result<bool, String>,
) -> Result<Vec<FlowIndex>, String> {
    let (source, mut flows) = (ctx.element(element), Vec::new());
    for flow in source.outgoing.iter().copied().filter(|it| Some(*it) != source.default_flow) {
        if is_open(flow)? {
            flows.push(flow);
            if matches!(source.kind, ElementKind::ExclusiveGateway) {
                return Ok(flows);
            }
        }
    }
    if flows.iter().all(|it| ctx.model.definition().flow(*it).condition.is_none()) {
        flows.extend(source.default_flow);
        flows.sort();
    }
    Ok(flows)
}

/// Takes all of `flows`. None ends the branch, one moves it, and several open a region visit with a
/// branch for each. A branch that was sent back from such a region visit comes back into it.
pub(crate) fn fork(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, flows: &[FlowIndex]) {
    match flows {
        [] => {
            ctx.emit(BranchEnded { branch });
            region::branch_ended(ctx, branch, element);
        }
        _ if back::pass_again(ctx, branch, element, flows) => {}
        [flow] => ctx.push(Move::Take { branch, flow: *flow }),
        _ => {
            if let Some(message) = forks_too_often(ctx, branch, element) {
                let code = IncidentCode::TooMuchWork;
                return ctx.stop(branch, element, Stage::Leaving, code, message);
            }
            let region = ctx.next_id();
            let branches: Vec<LocalId> = (region.0 + 1..).take(flows.len()).map(LocalId).collect();
            ctx.emit(RegionOpened {
                region,
                element,
                parent: branch,
                activity: None,
                branches: branches.clone(),
            });
            for (branch, flow) in branches.into_iter().zip(flows).rev() {
                ctx.push(Move::Take { branch, flow: *flow });
            }
        }
    }
}

fn has_conditions(ctx: &Ctx<'_>, element: &Element) -> bool {
    let flow = |flow: &FlowIndex| ctx.model.definition().flow(*flow);
    element.outgoing.iter().any(|index| flow(index).condition.is_some())
}

/// Evaluates the condition of a flow, and notes the variables that it reads.
pub(crate) fn is_open(
    ctx: &Ctx<'_>,
    branch: LocalId,
    flow: FlowIndex,
    more: &Variables,
    inputs: &mut Variables,
) -> Result<bool, String> {
    let Some(condition) = &ctx.model.definition().flow(flow).condition else { return Ok(true) };
    let program = ctx.model.program(condition);
    for name in program.names().iter().chain(program.signed_names()) {
        if let Some(value) = more.get(name).cloned().or_else(|| evaluate::read(ctx, branch, name)) {
            inputs.insert(name.clone(), value);
        }
    }
    for call in program.bean_calls() {
        let answer = more.get(call).cloned().or_else(|| ctx.answers.known(call));
        inputs.extend(answer.map(|answer| (call.clone(), answer)));
    }
    evaluate::condition_with(ctx, branch, condition, more)
}

fn no_route(element: &Element, inputs: &Variables) -> String {
    let read: Vec<&str> = inputs.keys().map(AsRef::as_ref).collect();
    format!(
        "no outgoing flow of {} accepts and it has no default flow (variables read: {}); set the \
         variables and resolve the incident",
        element.id,
        if read.is_empty() { "none".to_owned() } else { read.join(", ") }
    )
}

/// Says so if this step has left too many passings of a fork open where a branch comes to it again, or too many
/// of all forks where it comes to one that it stands in. Joins look at all that waits, time and again, so a cycle
/// ends here long before its moves are used up.
fn forks_too_often(ctx: &Ctx<'_>, branch: LocalId, fork: ElementIndex) -> Option<String> {
    let (state, max) = (ctx.state(), ctx.limits.step_forks_max);
    let scope = state.scope_of(branch);
    let is_here = |parent: LocalId| state.scope_of(parent) == scope;
    let new = state.regions().iter_from(ctx.first_id).map(|(_, region)| region);
    let is_passing = |region: &&Arc<Region>| {
        region.activity.is_none() && region.open && region.parent.is_some_and(is_here)
    };
    let passings: Vec<&Arc<Region>> = new.filter(is_passing).collect();
    let again = passings.iter().filter(|region| region.element == Some(fork)).count();
    let stands_in_it = || {
        let around = join::inner_regions(state, branch, scope);
        let mut new = around.into_iter().filter(|region| *region >= ctx.first_id);
        new.any(|region| state.region(region).element == Some(fork))
    };
    (again >= max || (passings.len() >= max && stands_in_it())).then(|| {
        let fork = &ctx.element(fork).id;
        format!(
            "one command forked {max} times and came to {fork} again; look for a cycle without a wait state"
        )
    })
}
