//! The end of a replay. The instance must stand as its line says, and gets the values of today.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind};

use super::family::{Hold, Replay};
use super::past::{NEVER, is_on_the_way};
use super::{
    INSTANCE_INVALID, ImportNote, PAST_ACCEPTED, PAST_DIFFERS, PEOPLE_DIFFER, PRESENT_DIFFERS,
    REFUSAL_STANDS, VERDICT_UNKNOWN,
};
use crate::account::{self, Entry, Point, last_check, refusals};
use crate::ctx::Ctx;
use crate::model::readers::{self, Carrier};
use crate::people::gaps;
use crate::{
    ActivityState, Cause, DebtKind, Instance, InstanceImported, LocalId, Measure, Outcome,
    OutcomeClass, PastAccepted, Place, Suspension, VariablesReplaced, Waived, back,
};

/// The classes of outcomes, each with what ends an instance so.
const CLASSES: [(OutcomeClass, Cause); 8] = [
    (OutcomeClass::Completed, Cause::Flow),
    (OutcomeClass::Rejected, Cause::Reject),
    (OutcomeClass::Terminated, Cause::Terminate),
    (OutcomeClass::Withdrawn, Cause::Withdraw),
    (OutcomeClass::Revoked, Cause::Revoke),
    (OutcomeClass::Voided, Cause::Void),
    (OutcomeClass::TimedOut, Cause::Deadline),
    (OutcomeClass::Abandoned, Cause::Unacknowledged),
];

impl Replay<'_> {
    /// True if the line says that something else than an approving end has finished the instance.
    pub(super) fn was_ended(&self) -> bool {
        self.line.outcome.as_ref().is_some_and(|it| it.class != OutcomeClass::Completed.as_str())
    }

    /// The oldest stay that needs a token, and has had none.
    pub(super) fn unexplained(&self) -> Option<usize> {
        self.past.oldest(|_, it| {
            let source = self.model.definition().element(it.element);
            let is_mark =
                crate::flow::signal::triggers(&source.kind).contains(&bpmn::Trigger::Compensation);
            it.began != NEVER && !is_mark && (it.is_open || !is_on_the_way(source))
        })
    }

    /// Checks that every step has had its token, and ends an instance that its flow has not ended.
    pub(super) fn conclude(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        self.comment(ctx, true);
        let lost = self
            .holds
            .values()
            .find_map(|it| if let Hold::Lost(at) = it { Some(*at) } else { None });
        if let Some(node) = lost.filter(|_| !self.was_ended()) {
            return Err(self.note(
                PAST_DIFFERS,
                Some(node),
                "a token comes here, and no step says how it went on",
            ));
        }
        let runs = self.past.stays.iter().flat_map(|it| &it.runs).copied();
        let mut forgotten =
            runs.filter(|it| !self.past.is_taken(*it) && !self.past.stays[*it].is_broken_off());
        if let Some(stay) =
            self.unexplained().or_else(|| forgotten.next()).map(|it| &self.past.stays[it])
        {
            let id = stay.step.map(|it| format!(" {}", it.id)).unwrap_or_default();
            return Err(self.note(
                PAST_DIFFERS,
                Some(stay.element),
                format!("no token comes to the step{id}"),
            ));
        }
        let is_called = |id: &String| self.made.members.iter().any(|it| it.id == *id);
        if let Some(called) = self.line.called.iter().find(|it| !is_called(&it.id)) {
            return Err(self.note(
                INSTANCE_INVALID,
                None,
                format!("the `step` of the called instance {} is no call of its own", called.id),
            ));
        }
        self.end_as_told(ctx)
    }

    fn end_as_told(&self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        let told = self.line.outcome.as_ref();
        let class = told.map(|told| CLASSES.into_iter().find(|it| it.0.as_str() == told.class));
        if class == Some(None) || (told.is_some() && self.line.ended_at.is_none()) {
            let classes = CLASSES.map(|it| it.0.as_str()).join(", ");
            return Err(self.note(
                INSTANCE_INVALID,
                None,
                format!("an outcome needs `ended_at`, and one of the classes {classes}"),
            ));
        }
        let Some((told, (class, cause))) = told.zip(class.flatten()).filter(|_| self.was_ended())
        else {
            return Ok(());
        };
        let (by, reason) = (told.by.as_deref(), told.reason.as_deref());
        let code = told.code.as_deref().unwrap_or(class.as_str());
        match ctx.state().outcome() {
            None => back::finish_with(ctx, class, code, cause, by, reason),
            Some(own) if own.class == class || class == OutcomeClass::Terminated => {}
            Some(_) => back::conclude(
                ctx,
                Outcome { class, code: code.to_owned(), end_node: None, at: ctx.now },
                cause,
                by,
                reason,
            ),
        }
        Ok(())
    }

    /// The instance comes to the time of the import.
    pub(super) fn arrive(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        self.check_end(ctx.state())?;
        self.check_tokens(ctx.state())?;
        let (region, variables) = (Instance::ROOT_REGION, &self.line.variables.0);
        if ctx.state().region(region).variables != *variables {
            ctx.emit(VariablesReplaced { region, variables: variables.clone() });
        }
        if let Some(own) = ctx.state().outcome() {
            let told = self
                .line
                .outcome
                .as_ref()
                .and_then(|it| Some((it.class.as_str(), it.code.as_deref()?)));
            if told.is_some_and(|it| it != (own.class.as_str(), own.code.as_str())) {
                let reason = format!(
                    "its past finishes it here as {} with the code {}",
                    own.class.as_str(),
                    own.code
                );
                return Err(self.note(PRESENT_DIFFERS, own.end_node, reason));
            }
            return Ok(());
        }
        let held = ctx.state().activities().values().filter(|it| it.state.host().is_none());
        for (branch, element) in held.map(|it| (it.branch, it.element)).collect::<Vec<_>>() {
            self.keep_own(ctx, branch, element);
        }
        self.check_verdicts(ctx)?;
        self.set_waits(ctx)?;
        self.accept_unread(ctx);
        for refusal in refusals::standing(ctx, None) {
            let reason = format!(
                "{}, and only a line ahead that reads it can lead to an approval",
                refusal.entry.told(ctx)
            );
            self.notice(REFUSAL_STANDS, refusal.entry.element, reason);
        }
        let tasks =
            ctx.state().activities().having(Measure::Tasks).map(|(id, it)| (*id, it.element));
        for (task, element) in tasks.collect::<Vec<_>>() {
            gaps::warn_of_unknown(ctx, task, element);
            for warning in std::mem::take(&mut ctx.warnings) {
                self.notice(PEOPLE_DIFFER, element, warning.message);
            }
        }
        if self.line.suspended {
            ctx.emit(Suspension {
                by: self.family.terms.by.to_owned(),
                reason: None,
                timers_run: false,
                at: ctx.now,
            });
        }
        Ok(())
    }

    /// Marks all facts so far as imported, once the instance is as every instance must be.
    pub(super) fn mark(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        if let Some(wrong) = crate::check(ctx.model, ctx.state()).into_iter().next() {
            let node = ctx.state().current_nodes().first().copied();
            return Err(self.note(
                PRESENT_DIFFERS,
                node,
                format!("no instance can stand so here: {wrong}"),
            ));
        }
        let (terms, id) = (self.family.terms, self.line.id.clone());
        ctx.emit(InstanceImported {
            source: terms.source.to_owned(),
            id,
            by: terms.by.to_owned(),
            at: ctx.now,
        });
        Ok(())
    }

    /// Checks that the instance is over exactly if its line says so.
    fn check_end(&self, state: &Instance) -> Result<(), ImportNote> {
        let (node, reason) = match (state.outcome(), self.line.ended_at) {
            (Some(own), None) => (own.end_node, "its past finishes it, but it has no `ended_at`"),
            (None, Some(_)) => (
                state.current_nodes().first().copied(),
                "it has ended with a token here; if it was deleted, say so in `outcome`",
            ),
            _ => return Ok(()),
        };
        Err(self.note(PRESENT_DIFFERS, node, reason))
    }

    /// Checks that the tokens are at the open steps and joins of the line, and nowhere else.
    fn check_tokens(&self, state: &Instance) -> Result<(), ImportNote> {
        let differs = |node, reason: &str| Err(self.note(PRESENT_DIFFERS, node, reason));
        let mut open: BTreeSet<usize> =
            (0..self.past.stays.len()).filter(|it| self.past.stays[*it].is_open).collect();
        // Of several tokens at a join, those whose lines are known are looked for first.
        let mut joins: Vec<usize> =
            open.iter().copied().filter(|it| self.past.stays[*it].began == NEVER).collect();
        joins.sort_by_key(|it| {
            (self.past.stays[*it].came_by.is_none(), self.past.stays[*it].scope.is_none())
        });
        for (id, branch) in state.branches().iter() {
            let own = self.stay_of.get(id).copied();
            match branch.at {
                Place::Activity(activity) => {
                    let activity = &state.activities()[&activity];
                    let is_gate = matches!(self.holds.get(id), Some(Hold::Gate(_)))
                        && !self.is_broken_off(state, *id);
                    let is_around =
                        own.is_none() && matches!(activity.state, ActivityState::SubProcess { .. });
                    if !own.is_some_and(|it| open.remove(&it)) && !is_gate && !is_around {
                        return differs(
                            Some(activity.element),
                            "a token waits here, but the line has no open step for it",
                        );
                    }
                    if let Some(whole) =
                        own.filter(|_| matches!(activity.state, ActivityState::Task(_)))
                    {
                        open.retain(|it| !self.past.stays[whole].runs.contains(it));
                    }
                }
                Place::Arrived(join, flow) => {
                    let within = self.around(state, *id);
                    let fits = |it: &usize| {
                        let stay = &self.past.stays[*it];
                        stay.element == join
                            && stay.came_by.is_none_or(|it| it == flow)
                            && stay.scope.is_none_or(|it| within.contains(&it))
                    };
                    if !joins.iter().filter(|it| fits(it)).any(|it| open.remove(it)) {
                        return differs(
                            Some(join),
                            "a token waits at this join, but `joins` has none for it",
                        );
                    }
                }
                _ => {}
            }
        }
        // A spare whole has neither a step nor runs.
        let mut missing = open
            .iter()
            .map(|it| &self.past.stays[*it])
            .filter(|it| it.step.is_some() || it.began == NEVER);
        missing.next().map_or(Ok(()), |it| {
            differs(Some(it.element), "the line has a token here, but its past leaves none")
        })
    }

    /// Refuses an instance in which a line ahead would read a verdict that is not known as an approval.
    fn check_verdicts(&self, ctx: &Ctx<'_>) -> Result<(), ImportNote> {
        let (state, tokens) = (ctx.state(), account::tokens(ctx.state()));
        for spot in account::current(ctx.model.definition(), state, None) {
            let visit = spot.visit(state);
            let Some(done) =
                visit.done.as_deref().filter(|it| it.decision.is_none() && it.automatic.is_none())
            else {
                continue;
            };
            let carriers = tokens.iter().map(|(branch, at)| {
                let is_beside =
                    at.element() == visit.element && state.is_of_another_run(spot.branch, *branch);
                let is_last =
                    is_beside || state.results_before(*branch, usize::MAX).contains(&done.revision);
                Carrier {
                    at: if is_beside { Point::Out(visit.element) } else { *at },
                    is_last,
                    is_computed: false,
                }
            });
            if readers::may_read(ctx.model, visit.element, carriers.collect()) {
                let reason = "a line ahead reads its verdict, which is not known; say in the mapping where it is";
                return Err(self.note(VERDICT_UNKNOWN, Some(visit.element), reason));
            }
        }
        Ok(())
    }

    /// The old engine has finished the instance at an end that approves, whatever its account lacks.
    pub(super) fn accept_before_end(&mut self, ctx: &mut Ctx<'_>, end: ElementIndex) {
        let source = ctx.element(end);
        let refuses = matches!(&source.kind, ElementKind::EndEvent(end) if end.rejected)
            || self
                .line
                .outcome
                .as_ref()
                .is_some_and(|it| it.class == OutcomeClass::Rejected.as_str());
        if self.line.ended_at.is_some() && source.parent.is_none() && !refuses {
            let missing = last_check::missing(ctx, None);
            self.accept(ctx, &missing);
        }
    }

    /// Accepts what the old engine has gone on from. A refusal stands while it can be read, or can only
    /// lead to a rejection.
    pub(super) fn accept_unread(&mut self, ctx: &mut Ctx<'_>) {
        let (mut missing, tokens) = (last_check::missing(ctx, None), account::tokens(ctx.state()));
        if missing.is_empty() {
            return;
        }
        let approves =
            tokens.iter().any(|it| account::can_approve(ctx.model.definition(), it.1, None));
        let mut standing = refusals::standing(ctx, None);
        standing.retain(|it| !approves || it.may_be_read(ctx, &tokens));
        missing.retain(|it| {
            it.kind != DebtKind::Refusal || standing.iter().all(|refusal| refusal.entry.id != it.id)
        });
        self.accept(ctx, &missing);
    }

    fn accept(&mut self, ctx: &mut Ctx<'_>, missing: &[Entry]) {
        for debt in missing {
            let reason = format!(
                "the old engine went on although {}; that holds nothing up here",
                debt.told(ctx)
            );
            self.notice(PAST_ACCEPTED, debt.element, reason);
        }
        record_accepted(ctx, missing);
    }
}

/// A branch comes to a node again. What its earlier round lacks must not count once more after a return.
pub(super) fn accept_earlier_round(ctx: &mut Ctx<'_>, branch: LocalId, node: ElementIndex) {
    let mut missing = last_check::missing(ctx, None);
    missing.retain(|debt| {
        let mut around = ctx.model.around(debt.element);
        around.any(|it| it == node) && !ctx.state().is_of_another_run(debt.spot.branch, branch)
    });
    record_accepted(ctx, &missing);
}

fn record_accepted(ctx: &mut Ctx<'_>, missing: &[Entry]) {
    let debts = missing.iter().map(|it| Waived { kind: it.kind, element: it.element, id: it.id });
    if !missing.is_empty() {
        ctx.emit(PastAccepted { debts: debts.collect() });
    }
}

/// The beginning of a text that is only shown.
pub(super) fn shortened(text: &str, bytes_max: usize) -> String {
    text[..text.floor_char_boundary(bytes_max)].to_owned()
}
