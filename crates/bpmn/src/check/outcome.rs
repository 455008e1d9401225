//! Outcomes. If people decide in a process with several ends, each end needs a name from its
//! author. The id that a tool made up says nothing about what was decided.

use crate::definition::{ElementKind, SubProcessKind};
use crate::dialect::Context;
use crate::read::ElementDraft;
use crate::rules;

use super::scope_of;

/// Reports ends without an outcome, and outcomes that nobody reads. Files without our extensions need
/// no outcomes: theirs is the id of the end event.
pub(super) fn check(context: &mut Context<'_>, elements: &[ElementDraft<'_>], has_policies: bool) {
    let is_ours = has_policies
        || elements.iter().any(|draft| match &draft.element.kind {
            ElementKind::UserTask(task) => task.approval.as_ref().is_some_and(|it| !it.is_foreign),
            ElementKind::EndEvent(_) => draft.has_outcome,
            _ => false,
        });
    let all =
        elements.iter().filter(|draft| matches!(draft.element.kind, ElementKind::EndEvent(_)));
    let (ends, inner): (Vec<_>, Vec<_>) =
        all.filter(|draft| !draft.refused).partition(|draft| ends_process(draft, elements));
    for draft in inner.into_iter().filter(|draft| names_outcome(draft)) {
        let message =
            "This end ends a sub-process and not the process, so nobody reads its outcome.";
        let hint = "Set a variable before this end, and let a gateway behind the sub-process read it. Name the outcome at the end of the process.";
        context.report(rules::OUTCOME_NOT_READ, draft.spot(), message, hint);
    }
    if !is_ours || ends.len() < 2 {
        return;
    }
    for draft in ends.into_iter().filter(|draft| !draft.has_outcome) {
        let message = "The process has several ends, and this one does not name its outcome.";
        let hint = "Add quorate:outcome to the end event, such as quorate:outcome=\"rejected-by-law\", and quorate:outcomeClass=\"rejected\" if it is a refusal.";
        context.report(rules::OUTCOME_MISSING, draft.spot(), message, hint);
    }
}

fn names_outcome(draft: &ElementDraft<'_>) -> bool {
    draft.has_outcome || matches!(&draft.element.kind, ElementKind::EndEvent(end) if end.rejected)
}

/// True if an instance can end at this end event, because it belongs to the process itself, or to an
/// event sub-process of it.
fn ends_process(draft: &ElementDraft<'_>, elements: &[ElementDraft<'_>]) -> bool {
    let mut around = draft;
    while let Some(parent) = around.element.parent {
        if scope_of(around, elements) != Some(&SubProcessKind::Event) {
            return false;
        }
        around = &elements[parent.0 as usize];
    }
    true
}
