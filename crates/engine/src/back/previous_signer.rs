//! Returns a task to the previous signer. In a task where people act one after the other, the
//! person whose turn it is sends it back to the person who decided before. The token stays where it
//! is.

use bpmn::Approval;

use super::RefusedNode;
use super::target::targets;
use crate::account::paid_before;
use crate::approval;
use crate::command::{Operator, Variables};
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::event::{BackKind, ItemChange, ItemChanged, ItemUnit, Undone, VotePart, WentBack};
use crate::instance::{Carried, ItemState, Task};
use crate::key::LocalId;
use crate::operation::check_variables;
use crate::people::check_active;
use crate::rejection::Rejection;

/// The name of this target in refusals.
const SIGNER: &str = "signer";

/// The previous decided work item of the same task, and the person who decided it.
///
/// # Errors
/// Why there is none.
pub(super) fn before<'t>(
    ctx: &Ctx<'_>,
    rules: &Approval,
    task: &'t Task,
    item: LocalId,
) -> Result<(LocalId, &'t str), &'static str> {
    if !rules.back.to_signer {
        return Err("the returnable list of the node does not name it");
    }
    let own = task.unit_of(item).ok_or("the work item is no part of a vote")?;
    let is_assist = |unit: &ItemUnit| unit.part == VotePart::Assist;
    // Assistants are not part of the sequence.
    let is_before = |unit: &&ItemUnit| {
        *unit == own || (rules.sequential && !is_assist(unit) && !is_assist(own))
    };
    let in_order = task.units.iter().filter(is_before);
    let mut earlier: Vec<LocalId> =
        in_order.flat_map(|unit| &unit.items).copied().take_while(|it| *it != item).collect();
    earlier.reverse();
    let decided = |id: LocalId| match &task.items.get(&id)?.state {
        // A person who was not asked has nothing to check again.
        ItemState::Decided { by, carried, .. }
            if carried.as_ref().and_then(Carried::automatic).is_none() =>
        {
            Some((id, by.as_str()))
        }
        _ => None,
    };
    match earlier.into_iter().find_map(decided) {
        None => Err("nobody has decided before in the task"),
        Some((id, _)) if paid_before::has_paid_in(ctx, id) => {
            Err("the vote before counts as a payment")
        }
        Some(found) => Ok(found),
    }
}

fn refused(ctx: &Ctx<'_>, branch: LocalId, rules: &Approval, why: &str) -> Rejection {
    let found = targets(ctx.library, ctx.model, ctx.state(), branch, rules);
    let cause = if rules.back.to_signer { "not_passed" } else { "not_allowed" };
    Rejection::ReturnTargetNotAllowed {
        target: SIGNER.to_owned(),
        allowed: found.allowed.iter().map(|it| it.id(ctx.model).to_owned()).collect(),
        refused: vec![RefusedNode::new(SIGNER, cause, why.to_owned())],
    }
}

/// Opens the previous work item again. The operator's item waits for it.
pub(super) fn step_back(
    ctx: &mut Ctx<'_>,
    item: LocalId,
    operator: &Operator,
    reason: Option<&str>,
    variables: &Variables,
) -> Result<(), Rejection> {
    let (id, _) = ctx.state().item(item).ok_or(Rejection::TaskNotOpen(item))?;
    let activity = ctx.state().activity(id).ok_or(Rejection::TaskNotOpen(item))?;
    let (branch, element, visit) = (activity.branch, activity.element, activity.visit);
    let rules = approval::rules_of(ctx.model, activity);
    let task = ctx.state().task(id).ok_or(Rejection::TaskNotOpen(item))?;
    let (to, by) =
        before(ctx, rules, task, item).map_err(|why| refused(ctx, branch, rules, why))?;
    check_active(ctx, by)?;
    check_variables(ctx, Place::Seen(branch), variables)?;
    let decision = match &task.items[&to].state {
        ItemState::Decided { decision, .. } => decision.clone(),
        _ => None,
    };
    let operators = vec![by.to_owned()];
    let undone = Undone { branch, element, visit, operators, decision, is_target: true };
    let went = WentBack {
        kind: BackKind::Return,
        operator: operator.user.clone(),
        reason: reason.map(str::to_owned),
        item: Some(item),
        from: Some(element),
        to: element,
        path: vec![undone],
        generation: ctx.state().generation(),
        at: ctx.now,
    };
    ctx.emit(went);
    ctx.set_variables(branch, variables);
    let by = Some(operator.user.clone());
    ctx.emit(ItemChanged { item: to, change: ItemChange::Opened, by, at: ctx.now });
    approval::turn_comes(ctx, id, to);
    approval::take_turns(ctx, id);
    Ok(())
}
