//! Skips a node if its file says so.

use std::collections::BTreeSet;

use bpmn::{Approval, ElementIndex, ElementKind, UserTask};

use super::named_people::{self, failed};
use super::{CantFind, Desk};
use crate::account::objections;
use crate::approval::still_owed;
use crate::data::evaluate;

/// Whether the node is skipped. It is not if somebody came back to it, if a person has to fill in a
/// required field, or if a person has to choose who acts at the next node.
pub(super) fn skips(desk: &Desk<'_, '_>, rules: &Approval) -> Result<bool, CantFind> {
    Ok(is_wanted(desk, rules)? && !desk.must_open() && !needs_choice(desk))
}

/// Whether the file wants the node to be skipped now. It says nothing about an approver whom somebody has added.
pub(super) fn is_wanted(desk: &Desk<'_, '_>, rules: &Approval) -> Result<bool, CantFind> {
    let Some(condition) = &rules.auto_skip else { return Ok(false) };
    let is_owed = || still_owed(desk.ctx, desk.branch, desk.element).iter().any(|it| !it.is_waived);
    if desk.ctx.state().branch(desk.branch).readmission.is_some() || is_owed() {
        return Ok(false);
    }
    let is_wanted = evaluate::condition(desk.ctx, desk.branch, condition).map_err(failed)?;
    if is_wanted {
        evaluate::check_no_guess(desk.ctx, desk.branch, condition).map_err(failed)?;
    }
    Ok(is_wanted && !has_refuser(desk, rules))
}

/// True for a run or level of somebody who has refused this very request. The others would approve the node without them.
fn has_refuser(desk: &Desk<'_, '_>, rules: &Approval) -> bool {
    let (ctx, node) = (desk.ctx, desk.element);
    let refusers =
        objections::has_turns(ctx, node).then(|| objections::refusers(ctx, desk.branch, node));
    let Some(mut refusers) = refusers.flatten() else { return false };
    refusers.retain(|person| {
        let mut own =
            ctx.state().account().rejects_at(node).filter(|it| it.person == *person).peekable();
        own.peek().is_none()
            || own.any(|it| !it.is_of_run() || it.is_for_items_of(ctx.state(), desk.branch))
    });
    let units = named_people::units(desk, rules).map(|it| it.units).unwrap_or_default();
    refusers.iter().flat_map(|it| ctx.state().in_same_place(node, it)).any(|person| {
        let groups = desk.directory.groups_of(person).unwrap_or_default();
        units.iter().any(|unit| {
            unit.users.iter().any(|it| it == person)
                || unit.groups.iter().any(|it| groups.contains(it))
        })
    })
}

/// True if a following task has no participant yet. Then somebody has to choose one here.
fn needs_choice(desk: &Desk<'_, '_>) -> bool {
    let definition = desk.ctx.model.definition();
    let mut seen: BTreeSet<ElementIndex> = BTreeSet::new();
    let mut open = vec![desk.element];
    while let Some(at) = open.pop() {
        let element = desk.ctx.element(at);
        for flow in &element.outgoing {
            let target = definition.flow(*flow).target;
            if !seen.insert(target) {
                continue;
            }
            match &desk.ctx.element(target).kind {
                ElementKind::UserTask(task) if lacks_people(desk, target, task) => return true,
                ElementKind::ExclusiveGateway
                | ElementKind::ParallelGateway
                | ElementKind::InclusiveGateway => open.push(target),
                _ => {}
            }
        }
    }
    false
}

fn lacks_people(desk: &Desk<'_, '_>, element: ElementIndex, task: &UserTask) -> bool {
    let rules = task.rules();
    if !rules.on_empty.is_empty() {
        return false;
    }
    let next = Desk { element, directory: desk.directory.clone(), ..*desk };
    let units = named_people::units(&next, rules).map(|named| named.units);
    units.unwrap_or_default().iter().all(|unit| unit.is_vacant(&desk.directory))
}
