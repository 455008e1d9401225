//! Tokens that the old engine has put elsewhere, as applications do for a return. Here that is a reroute.

use bpmn::{ElementIndex, ElementKind};

use super::family::{Hold, Replay, SLACK_MS};
use super::happenings::{Happening, Rank, Ranked};
use super::past::{NEVER, Stay, is_on_the_way};
use super::{ImportNote, JUMP_REPLAYED, LineTask, PAST_DIFFERS, StepEnd};
use crate::account::waivers;
use crate::ctx::Ctx;
use crate::element::repetition;
use crate::flow::{join, region};
use crate::{Instance, LocalId, Measure, Millis, Operator, Place, SiblingPolicy, back};

impl Replay<'_> {
    /// The branches whose activities were broken off, with their stays, the first to end first.
    fn broken_off(&self, state: &Instance) -> Vec<(Millis, usize, LocalId)> {
        let held = self.holds.iter().filter(|(_, hold)| match hold {
            Hold::Activity(_, votes) => votes.is_empty(),
            Hold::Runs(_) | Hold::Gate(_) => true,
            Hold::Throw | Hold::Lost(_) => false,
        });
        let found = held.filter_map(|(branch, _)| {
            let stay = *self.stay_of.get(branch)?;
            let it = &self.past.stays[stay];
            (!it.is_open
                && !repetition::is_run(state, *branch, it.element)
                && self.is_broken_off(state, *branch))
            .then_some((it.ended, stay, *branch))
        });
        let mut found: Vec<_> = found.collect();
        found.sort();
        found
    }

    /// The jump to the first step that begins after a token was taken away. It is made only if nothing
    /// else leads there in time.
    pub(super) fn next_jump(&self, state: &Instance) -> Option<Ranked> {
        let (definition, (ended, left, _)) =
            (self.model.definition(), *self.broken_off(state).first()?);
        if self.was_ended() {
            self.unexplained()?;
        }
        let target = self.past.oldest(|at, it| {
            let source = definition.element(it.element);
            let is_event = matches!(source.kind, ElementKind::BoundaryEvent { .. })
                || source.is_event_sub_process();
            at > left
                && it.began != NEVER
                && it.began.0.saturating_add(SLACK_MS) >= ended.0
                && !is_event
                && !join::is_join(source)
        })?;
        let slack = if self.past.stays[left].end == Some(StepEnd::Moved) { 0 } else { SLACK_MS };
        let at = Millis(ended.max(self.past.stays[target].began).0.saturating_add(slack));
        Some((at, Rank::Jump, target, Happening::Jump(target)))
    }

    pub(super) fn jump(&mut self, ctx: &mut Ctx<'_>, stay: usize) -> Result<(), ImportNote> {
        let (before, mut left) = (ctx.state().clone(), self.broken_off(ctx.state()));
        let until = left.first().map_or(ctx.now, |it| it.0.max(ctx.now));
        left.retain(|it| it.0 <= until);
        if self.choose(left.len().min(2)) == 1 {
            left.truncate(1);
        }
        let all: Vec<LocalId> = left.iter().map(|it| it.2).collect();
        let is_inner = |it: &LocalId| {
            all.iter().any(|other| other != it && back::is_under(&before, *it, *other))
        };
        let moved: Vec<LocalId> = all.iter().copied().filter(|it| !is_inner(it)).collect();
        let others_work = self.holds.keys().any(|it| {
            !moved.iter().any(|moved| {
                back::is_under(&before, *it, *moved) || back::is_under(&before, *moved, *it)
            })
        });
        let others_wait = before.branches().having(Measure::Waiting).next().is_some();
        let keeps = others_work || (others_wait && self.choose(2) == 1);
        let siblings = if keeps { SiblingPolicy::Keep } else { SiblingPolicy::Cancel };
        let (operator, reason) = self.mover(left.iter().map(|it| it.1));
        self.decide_before_jump(ctx, &moved);
        let (to, opened) = self.target(ctx, stay);
        let jumped = back::jump(ctx, (&operator, reason.as_deref()), &moved, to, siblings);
        jumped.map_err(|why| {
            self.note(PAST_DIFFERS, Some(to), format!("no token can jump here: {why}"))
        })?;
        waivers::of_move(ctx, &before, &operator.user);
        for stay in opened {
            let element = self.past.stays[stay].element;
            let is_it =
                |it: &crate::Activity| it.element == element && it.revision > before.revision();
            let branch = ctx.state().activities().values().find(|it| is_it(it)).map(|it| it.branch);
            self.past.take(stay);
            self.stay_of.extend(branch.map(|it| (it, stay)));
        }
        for branch in all {
            self.holds.remove(&branch);
        }
        let reason = "a token was put here, which counts as a reroute; what it left is undone";
        self.notice(JUMP_REPLAYED, to, reason);
        Ok(())
    }

    /// Who has moved the tokens of some stays, and why. If nobody is known, it was the old engine.
    fn mover(&self, left: impl Iterator<Item = usize>) -> (Operator, Option<String>) {
        let stays = left.flat_map(|it| self.past.stays[it].runs.iter().copied().chain([it]));
        let tasks = stays
            .map(|it| &self.past.stays[it])
            .filter(|it| it.is_broken_off())
            .filter_map(Stay::task);
        let has_spoken = |it: &&LineTask| it.opinion.is_some() || it.decision.is_some();
        let task = tasks.min_by_key(|it| (it.by.is_none(), !has_spoken(it)));
        let user =
            task.and_then(|it| it.by.clone()).or_else(|| task.filter(has_spoken)?.assignee.clone());
        let user = user.unwrap_or_else(|| self.family.terms.source.to_owned());
        (Operator { user, groups: Vec::new() }, task.and_then(|it| it.opinion.clone()))
    }

    /// A task may have been decided before its token was moved.
    fn decide_before_jump(&self, ctx: &mut Ctx<'_>, moved: &[LocalId]) {
        for branch in moved {
            let task = self.stay_of.get(branch).and_then(|it| self.past.stays[*it].task());
            if let Place::Activity(id) = ctx.state().branch(*branch).at
                && task.is_some_and(|it| it.decision.is_some())
                && ctx.state().task(id).is_some()
            {
                self.decide(ctx, *branch, id);
                region::close_attached(ctx, id);
            }
        }
    }

    /// The node that a jump leads to, and the stays of the sub-processes that it opens on its way.
    fn target(&self, ctx: &Ctx<'_>, mut stay: usize) -> (ElementIndex, Vec<usize>) {
        let (definition, mut opened) = (ctx.model.definition(), Vec::new());
        while let element = self.past.stays[stay].element
            && !self.past.is_sparse
            && let Some(inner) =
                self.past.oldest(|_, it| definition.element(it.element).parent == Some(element))
            && !matches!(
                ctx.element(self.past.stays[inner].element).kind,
                ElementKind::StartEvent(_)
            )
        {
            opened.push(stay);
            stay = inner;
        }
        // A jump to the beginnings of all branches of a fork is one to the fork.
        let (element, began) = (self.past.stays[stay].element, self.past.stays[stay].began);
        let sources = ctx.element(element).incoming.iter().map(|it| definition.flow(*it).source);
        let mut forks = sources.filter(|it| {
            is_on_the_way(ctx.element(*it))
                && !matches!(ctx.element(*it).kind, ElementKind::ExclusiveGateway)
        });
        let has_begun = |node| {
            self.past
                .oldest(|_, it| it.element == node && it.began.0.abs_diff(began.0) <= SLACK_MS)
                .is_some()
        };
        let fork = forks.find(|it| {
            ctx.element(*it)
                .outgoing
                .iter()
                .filter(|it| has_begun(definition.flow(**it).target))
                .count()
                > 1
        });
        (fork.unwrap_or(element), opened)
    }

    /// A token that was taken away from an instance that went on without it.
    pub(super) fn next_drop(&self, state: &Instance) -> Option<Ranked> {
        let left = self.broken_off(state);
        let has_ended = !self.line.open.is_empty()
            || self
                .past
                .oldest(|_, it| {
                    !it.is_open
                        && matches!(
                            self.model.definition().element(it.element).kind,
                            ElementKind::EndEvent(_)
                        )
                })
                .is_some();
        let (at, stay, branch) = *left.first().filter(|_| has_ended && !self.was_ended())?;
        Some((at, Rank::Jump, stay, Happening::Drop(branch)))
    }

    pub(super) fn drop_token(&mut self, ctx: &mut Ctx<'_>, branch: LocalId) {
        self.holds.remove(&branch);
        let Place::Activity(id) = ctx.state().branch(branch).at else { return };
        let element = ctx.state().activities()[&id].element;
        region::cancel_activity(ctx, id);
        let region = ctx.state().branch(branch).region;
        if region != ctx.state().scope_of(branch) {
            ctx.emit(crate::BranchExcused { region });
        }
        region::take_in(ctx, branch, element);
        self.notice(JUMP_REPLAYED, element, "its token was taken away, and its branch has ended");
    }
}
