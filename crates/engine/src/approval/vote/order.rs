//! Whoever is asked first and can stop a task is not overtaken: neither by an approval that a rule gives, nor by one that
//! has stayed when a change has voided theirs.

use bpmn::{Approval, Mode};

use super::{Stand, is_vacant, is_veto, pending, stand};
use crate::event::{ItemUnit, VotePart};
use crate::instance::Task;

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
