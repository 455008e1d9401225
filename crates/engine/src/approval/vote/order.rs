//! Whose turn it is. Whoever is asked first and can stop a task is not overtaken: neither by an approval that a rule
//! gives, nor by one that has stayed when a change has voided theirs.

use std::sync::Arc;

use bpmn::{Approval, Element, Mode};

use super::{
    Stand, counting_part, is_vacant, is_veto, one_is_enough, pending, stand, wants_return,
};
use crate::event::{ItemUnit, VotePart};
use crate::instance::{ItemState, Task, WorkItem};
use crate::key::LocalId;

/// True if such a person has not decided yet.
pub(super) fn has_overtaken(rules: &Approval, task: &Task) -> bool {
    let approves = |unit: &ItemUnit| matches!(stand(rules, task, unit), Stand::Approved(_));
    let waits_for_help = || {
        !rules.lead_ends_assist
            && task.units.iter().any(|it| it.part == VotePart::Lead && approves(it))
    };
    task.units.iter().enumerate().any(|(place, unit)| {
        let is_first = match unit.part {
            VotePart::Assist => waits_for_help(),
            _ => {
                let mut later = task.units[place + 1..].iter();
                rules.sequential && later.any(|it| it.part != VotePart::Assist && approves(it))
            }
        };
        let may_count = unit.part == VotePart::Voter
            && matches!(rules.mode, Mode::Vote { reject_at: Some(_), .. })
            && task.units.iter().all(|it| it.part != VotePart::Lead);
        let mut items = pending(task, unit).map(|id| task.items[&id].as_ref());
        is_first && items.any(|it| !is_vacant(it) && (may_count || is_veto(rules, unit, it)))
    })
}

/// For each pending work item, whether it is its turn. It is if the item is the first of its unit.
/// In a sequence, its unit must also be the first. Assistants are not part of the sequence. A lead
/// waits for them if `leadEndsAssist` is false. A vacant place comes last.
pub(crate) fn turns(node: &Element, rules: &Approval, task: &Task) -> Vec<(LocalId, bool)> {
    let counts = counting_part(rules, task);
    let is_pending = |unit: &&ItemUnit| stand(rules, task, unit) == Stand::Pending;
    let assists = |unit: &ItemUnit| unit.part == VotePart::Assist && counts != VotePart::Assist;
    let mut open_assists = task.units.iter().filter(is_pending);
    let is_assisted = open_assists.any(assists);
    let is_put_off = |unit: &ItemUnit| {
        let first = pending(task, unit).next().map(|id| &task.items[&id]);
        first.is_some_and(|item| !item.is_open() && is_vacant(item))
    };
    let is_another_asked =
        || task.units.iter().filter(is_pending).any(|it| it.part == counts && !is_put_off(it));
    let is_paid = is_paid(node, rules, task);
    let mut is_first = true;
    let mut turns = Vec::new();
    for unit in task.units.iter().filter(is_pending) {
        let may_open = if assists(unit) {
            true
        } else if is_put_off(unit) && is_another_asked() {
            false
        } else {
            let is_next = is_first || !rules.sequential;
            is_first = false;
            let waits_for_help = unit.part == VotePart::Lead && !rules.lead_ends_assist;
            is_next && !(waits_for_help && is_assisted)
        };
        let first = pending(task, unit).find(|it| !is_paid || task.items[it].added.is_some());
        turns.extend(pending(task, unit).map(|item| (item, may_open && first == Some(item))));
    }
    turns
}

/// True if a cashier has paid, and their task waits for added approvers. If one is enough, no other cashier has a turn.
fn is_paid(node: &Element, rules: &Approval, task: &Task) -> bool {
    let is_awaited = |it: &Arc<WorkItem>| it.added.is_some() && it.is_pending();
    if node.extras().pays != Some(true)
        || !task.items.values().any(is_awaited)
        || !one_is_enough(rules, task)
    {
        return false;
    }
    let has_paid = |id: &LocalId| {
        let item = &task.items[id];
        item.added.is_none()
            && matches!(item.state, ItemState::Decided { .. })
            && !wants_return(rules, item)
    };
    let counts = counting_part(rules, task);
    task.units.iter().any(|it| it.part == counts && it.items.iter().any(has_paid))
}
