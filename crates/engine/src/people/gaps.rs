//! People whom a rule means and who are not there. Nobody is left out without a word: a gap gives
//! a warning, or it keeps the task from opening.

use bpmn::{Approval, ElementIndex, Mode, Threshold};

use super::{Desk, named_people, skip_rule};
use crate::ctx::Ctx;
use crate::key::LocalId;

/// Code of the warning that a task goes without somebody whom its rules mean.
pub(crate) const PARTICIPANT_MISSING: &str = "PARTICIPANT_MISSING";
/// Code of the warning that work is for a name which the directory does not have.
const UNKNOWN_PERSON: &str = "UNKNOWN_PERSON";
/// Most gaps or names in one message.
const LISTED_MAX: usize = 10;

/// Somebody who is missing.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Gap {
    pub(super) kind: GapKind,
    /// Who is missing and why, as a sentence.
    words: String,
}

/// Why somebody is missing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum GapKind {
    /// A person who is named has left.
    Left,
    /// Somebody is meant and can't be found: all leaders or members have left, or the directory does
    /// not know the person whose leader is meant.
    Lost,
    /// A variable is not set, or a group has no members.
    Empty,
    /// An expression gives a blank text, or no group. That stops only a task that needs this participant.
    Blank,
    /// Nothing is owed: the next leader decides, there is no leader so far up, or nobody had a task.
    Settled,
}

impl Gap {
    pub(super) fn new(kind: GapKind, words: String) -> Self {
        Self { kind, words }
    }

    pub(super) fn left(user: &str) -> Self {
        Self::new(GapKind::Left, format!("{user} has left"))
    }

    pub(super) fn unknown_department(department: &str) -> Self {
        Self::new(GapKind::Lost, format!("the directory does not know the department {department}"))
    }

    /// True if a place has no person, not even one who has left.
    pub(super) fn is_unfilled(&self) -> bool {
        matches!(self.kind, GapKind::Lost | GapKind::Empty | GapKind::Blank)
    }

    /// True if somebody should have been asked. Then no rule approves for want of a person.
    pub(super) fn forbids_pass(&self) -> bool {
        matches!(self.kind, GapKind::Left | GapKind::Lost)
    }
}

/// True if the task would pass more easily without one of its voters.
pub(crate) fn counts_everybody(rules: &Approval) -> bool {
    matches!(rules.mode, Mode::All | Mode::Vote { pass_at: Threshold::Ratio(_), .. })
}

/// The words of these gaps, for a message.
pub(super) fn listed<'g>(gaps: impl IntoIterator<Item = &'g Gap>) -> String {
    joined(gaps.into_iter().map(|gap| gap.words.as_str()), "; ")
}

pub(super) fn joined<'w>(mut words: impl Iterator<Item = &'w str>, between: &str) -> String {
    let first = words.by_ref().take(LISTED_MAX).collect::<Vec<_>>().join(between);
    match words.count() {
        0 => first,
        more => format!("{first}{between}and {more} more"),
    }
}

/// The text of the warning about those whom a task misses if it opens now. None if it misses
/// nobody.
pub(crate) fn missing(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
) -> Option<String> {
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    let gaps = named_people::units(&desk, rules).ok()?.gaps;
    (!gaps.is_empty() && !skip_rule::skips(&desk, rules).ok()?).then(|| listed(&gaps))
}

/// Warns if a task that has just opened is for names that the directory does not have. They may be
/// people whom only the calling system knows, so the task stays theirs.
pub(crate) fn warn_of_unknown(ctx: &mut Ctx<'_>, task: LocalId, element: ElementIndex) {
    let directory = ctx.library.directory();
    let Some(open) = ctx.state().task(task).filter(|_| !directory.people.is_empty()) else {
        return;
    };
    let data = open.items.values().map(|item| &item.data);
    let named = data.flat_map(|data| data.assignee.iter().chain(&data.candidate_users));
    let unknown = named.map(String::as_str).filter(|user| directory.is_stranger(user));
    let names = joined(unknown, ", ");
    if !names.is_empty() {
        let message = format!(
            "the directory does not know {names}; reassign the work if nobody has this name"
        );
        ctx.warn(UNKNOWN_PERSON, Some(element), message);
    }
}
