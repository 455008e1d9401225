//! Checks that the votes of a line mean here what the line says, and that none is missing.

use std::collections::BTreeSet;

use bpmn::{Approval, Mode};

use super::family::Replay;
use super::tasks::{data, part, word};
use super::{
    INSTANCE_INVALID, ImportNote, LineVote, PAST_ACCEPTED, PRESENT_DIFFERS, VERDICT_UNKNOWN,
    VoteState,
};
use crate::account::words;
use crate::ctx::Ctx;
use crate::{LocalId, VotePart, is_refusal, is_yes, people};

impl Replay<'_> {
    /// The work items of a task that has several, unless a decision would be lost or misread, or an open
    /// vote could pass with fewer people than it needs.
    pub(super) fn checked_votes(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        at: usize,
        rules: &Approval,
    ) -> Result<Vec<(LineVote, Option<usize>)>, ImportNote> {
        let votes = self.votes(ctx, branch, at, rules)?;
        let stay = &self.past.stays[at];
        let (element, is_open) = (stay.element, stay.end.is_none());
        let is_lost = |(vote, run): &(LineVote, Option<usize>)| {
            (is_open || run.is_none())
                && vote.state != VoteState::Decided
                && word(&vote.task).is_some()
        };
        if votes.iter().any(is_lost) || (is_open && stay.task().and_then(word).is_some()) {
            let reason =
                "a `decision` needs a step that is completed, or a vote whose `state` is `decided`";
            return Err(self.note(INSTANCE_INVALID, Some(element), reason));
        }
        let is_misread = |it: &LineVote| {
            !it.task.votes.is_empty()
                || (it.task.automatic.is_some() && word(&it.task).is_some_and(|it| !is_yes(&it)))
        };
        if votes.iter().any(|it| is_misread(&it.0)) {
            let reason =
                "a vote has no `votes` of its own, and one that is `automatic` can only approve";
            return Err(self.note(INSTANCE_INVALID, Some(element), reason));
        }
        if !is_open && !stay.is_completed() {
            return Ok(votes);
        }
        let mut said = votes.iter().filter_map(|it| word(&it.0.task));
        if let Some(said) = said
            .find(|it| is_open && !is_refusal(it) && !words::is_taken(ctx.model, element, it, true))
        {
            let reason = words::why_not(ctx.model, element, &said, true);
            return Err(self.note(VERDICT_UNKNOWN, Some(element), reason));
        }
        // An open task that has nobody goes to the people that the file names.
        let has_nobody = votes.is_empty() && stay.task().is_none_or(|it| data(it).is_open_to_all());
        if !(is_open && has_nobody) {
            self.check_voters(ctx, branch, at, rules, &votes)?;
        }
        Ok(votes)
    }

    /// Compares the voters of a task with those whom its rules ask.
    fn check_voters(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        at: usize,
        rules: &Approval,
        votes: &[(LineVote, Option<usize>)],
    ) -> Result<(), ImportNote> {
        let stay = &self.past.stays[at];
        let (element, is_open) = (stay.element, stay.end.is_none());
        let found = people::participants(ctx, branch, element, rules);
        let units = found.map(|it| it.units).unwrap_or_default();
        // The file says how much a vote counts, whatever the line says or leaves out.
        let of_file = units.iter().map(|it| (it.weight, it.part.into()));
        let of_line = votes.iter().map(|it| &it.0).filter(|it| !it.follows);
        let of_line = of_line.map(|it| (it.weight.unwrap_or(1), part(it)));
        if is_open && units.len().max(votes.len()) > 1 && seats(of_file) != seats(of_line) {
            let reason = "its people do not count the same; give each in `votes` the `weight` and `part` of the file";
            return Err(self.note(PRESENT_DIFFERS, Some(element), reason));
        }
        if matches!(rules.mode, Mode::Any) {
            return Ok(());
        }
        // The old engine knows best how many runs it has made.
        let (given, needed) = match self.past.runs_in_all(at).filter(|_| !stay.runs.is_empty()) {
            Some(told) => (votes.len(), told),
            None => (named(votes), units.len()),
        };
        if is_open && given < needed {
            let reason = format!(
                "its vote is among {needed}, but the line has {given}; list them all in `votes`, with the \
                 `state` `removed` for those who are not asked"
            );
            return Err(self.note(PRESENT_DIFFERS, Some(element), reason));
        }
        let (given, needed) = (named(votes), units.len());
        if given < needed {
            let reason = format!(
                "its rules ask {needed}, but the line has {given}; that holds nothing up here"
            );
            self.notice(PAST_ACCEPTED, element, reason);
        }
        Ok(())
    }
}

/// How many different participants a task has, without those who were added.
fn named(votes: &[(LineVote, Option<usize>)]) -> usize {
    if votes.is_empty() {
        return 1;
    }
    let mut seen = BTreeSet::new();
    let tasks = votes.iter().filter(|it| it.0.added_by.is_none()).map(|it| &it.0.task);
    tasks
        .map(|it| it.meant_for.as_ref().or(it.owner.as_ref()).or(it.assignee.as_ref()))
        .filter(|person| person.is_none_or(|it| seen.insert(it)))
        .count()
}

/// The weights and parts of the votes that count differently from a plain one, in order.
fn seats(all: impl Iterator<Item = (u32, VotePart)>) -> Vec<(u32, u8)> {
    let special = all.filter(|it| *it != (1, VotePart::Voter));
    let mut seats = Vec::from_iter(special.map(|(weight, part)| (weight, part as u8)));
    seats.sort_unstable();
    seats
}
