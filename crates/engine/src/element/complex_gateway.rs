//! Complex gateway: joins as soon as its condition is true. Later tokens of the same fork end
//! there. It forks like an inclusive gateway.

use bpmn::{ElementIndex, ElementKind, Expression};
use expr::Value;

use super::inclusive_gateway;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::evaluate;
use crate::event::IncidentCode;
use crate::flow::join;
use crate::flow::join_passing::Passings;
use crate::key::LocalId;

/// The name by which the condition reads how many tokens wait.
const ACTIVATION_COUNT: &str = "activationCount";

/// The choice is made when the branch leaves the gateway.
pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.push(Move::Leave { branch, element });
}

/// Fires a join if its condition is true for the tokens of one passing. True if it fired.
pub(crate) fn try_fire(ctx: &mut Ctx<'_>, element: ElementIndex, scope: LocalId) -> bool {
    let groups = inclusive_gateway::groups(ctx, (element, scope));
    groups.into_iter().any(|group| try_fire_for(ctx, element, scope, &group.branches))
}

/// If no more tokens can come and the condition is still false, there is an incident.
fn try_fire_for(
    ctx: &mut Ctx<'_>,
    element: ElementIndex,
    scope: LocalId,
    branches: &[LocalId],
) -> bool {
    let gateway = ctx.element(element);
    let ElementKind::ComplexGateway { activation } = &gateway.kind else { return false };
    let Some(first) = branches.iter().min().copied() else { return false };
    let mut passings = Passings::to(ctx.model.definition(), element, scope);
    // The fork from which tokens can come here.
    let fork = passings.widest_fork(ctx.state(), first);
    let excused = join::excused_at(ctx, fork, element) as usize;
    let nothing_comes =
        |ctx: &Ctx<'_>| inclusive_gateway::blockers(ctx, element, scope, branches).is_empty();
    let count = branches.len();
    let mut active = is_active(ctx, first, activation, count);
    // Branches that were moved out of the fork are counted only when nothing else can come.
    if active == Ok(false) && excused > 0 && nothing_comes(ctx) {
        active = is_active(ctx, first, activation, count + excused);
    }
    let trouble = match active {
        // The token that forked has gone back. It will come again and go on after the gateway.
        Ok(true) if ctx.state().is_aside(fork) => None,
        Ok(true) => {
            join::fire(ctx, element, fork, branches);
            return true;
        }
        Ok(false) if nothing_comes(ctx) => {
            let message = format!(
                "the condition of the gateway {} is false and nothing can come any more; set its \
                 variables and resolve the incident",
                gateway.id
            );
            Some((IncidentCode::StuckJoin, message))
        }
        Ok(false) => None,
        Err(message) => Some((IncidentCode::ExpressionFailed, message)),
    };
    join::tell(ctx, element, branches, trouble);
    false
}

fn is_active(
    ctx: &Ctx<'_>,
    branch: LocalId,
    activation: &Expression,
    count: usize,
) -> Result<bool, String> {
    let count = i64::try_from(count).expect("branches are counted in 32 bits");
    let more = Variables::from([(ACTIVATION_COUNT.into(), Value::from(count))]);
    evaluate::condition_with(ctx, branch, activation, &more)
}
