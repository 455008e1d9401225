//! What happens next in the past: work ends, somebody votes, an event fires, or tokens jump.
//!
//! The recorded times say it. Among equal times, whatever ends other work comes last.

use bpmn::{ElementIndex, ElementKind, Throw, Trigger};

use super::family::{Hold, Replay, SLACK_MS};
use super::moves::inner_throws;
use super::{ImportNote, PAST_DIFFERS};
use crate::ctx::{Ctx, Move};
use crate::element::{boundary_event, call_activity, event_sub_process, repetition, throw_event};
use crate::flow::signal::{is_interrupting, triggers};
use crate::flow::{catch, region};
use crate::{
    ActivityState, Commented, GatePassed, Incident, IncidentCode, Instance, JobActivated,
    JobCompleted, LocalId, Millis, Variables,
};

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Happening {
    /// What a branch is held by is over, or goes on by one vote.
    Due(LocalId),
    /// An event of an activity, a gate or a scope fires, and has this stay.
    Event { host: LocalId, event: ElementIndex, stay: usize },
    /// Tokens are put at this stay.
    Jump(usize),
    /// The token of a branch was taken away, and the others went on.
    Drop(LocalId),
}

/// The order among happenings of one time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Rank {
    Beside,
    Work,
    Throw,
    Interruption,
    EarlyEnd,
    Jump,
}

/// A happening with what orders it: its time, its rank and its stay.
pub(super) type Ranked = (Millis, Rank, usize, Happening);

impl Replay<'_> {
    /// The next happening and its time.
    pub(super) fn next_happening(&self, state: &Instance) -> Option<(Millis, Happening)> {
        let of_holds =
            self.holds.iter().filter_map(|(branch, hold)| self.due(state, *branch, hold));
        let next = of_holds.chain(self.events(state)).chain(self.next_jump(state)).min();
        let next = next.or_else(|| self.next_drop(state)).filter(|_| state.outcome().is_none());
        next.map(|(at, _, _, happening)| match happening {
            Happening::Jump(stay) => (self.past.stays[stay].began, happening),
            _ => (at, happening),
        })
    }

    fn due(&self, state: &Instance, branch: LocalId, hold: &Hold) -> Option<Ranked> {
        let at = self.stay_of.get(&branch).copied();
        let (stay, visit) = (at.map(|it| &self.past.stays[it]), state.branch(branch).path.last());
        let (time, rank) = match hold {
            Hold::Lost(_) => return None,
            Hold::Gate(gate) => return self.event_of_gate(state, branch, *gate),
            Hold::Throw => {
                let throws = inner_throws(&self.model.definition().element(visit?.element).kind);
                let is_quiet = throws.iter().all(|it| matches!(it, Throw::Link { .. }));
                (visit?.at, if is_quiet { Rank::Work } else { Rank::Throw })
            }
            Hold::Activity(_, votes) if !votes.is_empty() => (votes.last()?.at, Rank::Work),
            _ if stay.is_some_and(|it| it.end.is_none()) || self.is_broken_off(state, branch) => {
                return None;
            }
            Hold::Activity(..) => (stay.map_or(visit?.at, |it| it.ended), Rank::Work),
            Hold::Runs(id) => {
                let is_whole = repetition::state_of(state, *id)?.done as usize == stay?.runs.len();
                (stay?.ended, if is_whole { Rank::Work } else { Rank::EarlyEnd })
            }
        };
        Some((time, rank, at.unwrap_or(0), Happening::Due(branch)))
    }

    /// True if the activity of a branch has not gone on by its lines.
    pub(super) fn is_broken_off(&self, state: &Instance, branch: LocalId) -> bool {
        let Some(stay) = self.stay_of.get(&branch).map(|it| &self.past.stays[*it]) else {
            return false;
        };
        let source = self.model.definition().element(stay.element);
        if !stay.is_completed() || stay.is_open {
            return stay.is_broken_off();
        }
        let interrupts =
            |event: &&ElementIndex| is_interrupting(&self.model.definition().element(**event).kind);
        let mut fired = source
            .boundary
            .iter()
            .filter(interrupts)
            .filter_map(|it| self.fired(state, branch, *it));
        if !repetition::is_run(state, branch, stay.element) && fired.next().is_some() {
            return true;
        }
        // Runs are also broken off by their completion condition. Then a step follows.
        stay.step.is_none() && stay.runs.iter().any(|it| self.past.stays[*it].is_broken_off()) && {
            let again = self
                .past
                .free(stay.element, &self.around(state, branch))
                .next()
                .unwrap_or(usize::MAX);
            let mut signs = source.outgoing.iter().filter_map(|it| self.sign(state, branch, *it));
            !source.outgoing.is_empty() && !signs.any(|it| it.stay < again)
        }
    }

    /// The stay of a boundary event that fired at the present activity of a branch.
    fn fired(&self, state: &Instance, branch: LocalId, event: ElementIndex) -> Option<usize> {
        let (at, within) = (*self.stay_of.get(&branch)?, self.around(state, branch));
        let (host, stays) = (&self.past.stays[at], &self.past.stays);
        let found = self.firings(event, &within).find(|it| stays[*it].began >= host.began)?;
        let again = self
            .past
            .free(host.element, &within)
            .find(|it| *it > at && stays[*it].began >= host.ended);
        let is_in_time =
            host.is_broken_off() || stays[found].began.0 <= host.ended.0.saturating_add(SLACK_MS);
        let ends_it = is_interrupting(&self.model.definition().element(event).kind);
        (is_in_time && again.is_none_or(|it| found < it) && !(ends_it && host.is_open))
            .then_some(found)
    }

    /// The free stays of an event. If the line has none at all, those of the node that only it leads to.
    fn firings<'s>(
        &'s self,
        event: ElementIndex,
        within: &'s [usize],
    ) -> impl Iterator<Item = usize> + 's {
        let (definition, source) =
            (self.model.definition(), self.model.definition().element(event));
        let own = source.parent.filter(|_| matches!(source.kind, ElementKind::StartEvent(_)));
        let is_recorded = self.past.has(event) || own.is_some_and(|it| self.past.has(it));
        let next = source.outgoing.first().map(|it| definition.flow(*it).target);
        let next = next.filter(|it| !is_recorded && definition.element(*it).incoming.len() == 1);
        self.past.free(next.unwrap_or(event), within)
    }

    /// The next firings of the boundary events and event sub-processes.
    fn events(&self, state: &Instance) -> Vec<Ranked> {
        let (definition, mut found) = (self.model.definition(), Vec::new());
        let mut add = |host, event: ElementIndex, stay: usize, is_scope: bool| {
            let kind = &definition.element(event).kind;
            // What is thrown inside comes first, and fires its catcher by itself.
            let is_late = is_interrupting(kind)
                || (is_scope
                    && triggers(kind).iter().any(|it| matches!(it, Trigger::Escalation(_))));
            let rank = if is_late { Rank::Interruption } else { Rank::Beside };
            found.push((
                self.past.stays[stay].began,
                rank,
                stay,
                Happening::Event { host, event, stay },
            ));
        };
        let mut scopes = vec![Instance::ROOT_REGION];
        for (id, open) in state.activities().iter().filter(|(_, it)| it.state.host().is_none()) {
            let is_scope = matches!(open.state, ActivityState::SubProcess { .. });
            scopes.extend(open.state.region().filter(|_| is_scope));
            let events = &definition.element(open.element).boundary;
            for event in
                events.iter().filter(|_| !repetition::is_run(state, open.branch, open.element))
            {
                let is_way =
                    !triggers(&definition.element(*event).kind).contains(&Trigger::Compensation);
                if let Some(stay) = self.fired(state, open.branch, *event).filter(|_| is_way) {
                    add(*id, *event, stay, open.state.region().is_some());
                }
            }
        }
        for scope in scopes {
            for start in self.model.event_starts(state.region(scope).element) {
                let within = self.within(state, scope);
                let own = definition
                    .element(*start)
                    .parent
                    .and_then(|it| self.past.free(it, &within).next());
                let first = own.into_iter().chain(self.firings(*start, &within).next()).min();
                let owner = state.region(scope).parent.and_then(|it| self.stay_of.get(&it));
                let again = owner
                    .and_then(|it| self.past.free(self.past.stays[*it].element, &within).next());
                if let Some(stay) = first.filter(|it| again.is_none_or(|again| *it < again)) {
                    add(scope, *start, stay, true);
                }
            }
        }
        found
    }

    fn event_of_gate(&self, state: &Instance, branch: LocalId, gate: LocalId) -> Option<Ranked> {
        let (definition, within) = (self.model.definition(), self.around(state, branch));
        let element = state.activity(gate)?.element;
        let events =
            definition.element(element).outgoing.iter().map(|it| definition.flow(*it).target);
        let is_over = |it: &usize| self.past.stays[*it].is_completed();
        let stay = events.filter_map(|it| self.past.free(it, &within).find(is_over)).min()?;
        let own = self.stay_of.get(&branch).map(|it| &self.past.stays[*it]);
        let again = self.past.free(element, &within).next();
        let (event, at) = (self.past.stays[stay].element, self.past.stays[stay].ended);
        (own.is_none_or(|it| !it.is_open)
            && (own.is_some_and(|it| it.is_completed()) || again.is_none_or(|it| stay < it)))
        .then_some((at, Rank::Work, stay, Happening::Event { host: gate, event, stay }))
    }

    pub(super) fn happen(
        &mut self,
        ctx: &mut Ctx<'_>,
        happening: Happening,
    ) -> Result<(), ImportNote> {
        match happening {
            Happening::Due(branch) => self.go_on(ctx, branch),
            Happening::Event { host, event, stay } => return self.fire(ctx, host, event, stay),
            Happening::Jump(stay) => return self.jump(ctx, stay),
            Happening::Drop(branch) => self.drop_token(ctx, branch),
        }
        Ok(())
    }

    fn fire(
        &mut self,
        ctx: &mut Ctx<'_>,
        host: LocalId,
        event: ElementIndex,
        stay: usize,
    ) -> Result<(), ImportNote> {
        let taken = self.past.taken;
        let gate = ctx
            .state()
            .activity(host)
            .filter(|it| matches!(self.holds.get(&it.branch), Some(Hold::Gate(_))));
        if let Some(branch) = gate.map(|it| it.branch) {
            // Passing a gate ends an instance whose refusal no line reads.
            self.accept_unread(ctx);
            self.past.take(stay);
            self.stay_of.insert(branch, stay);
            self.holds.remove(&branch);
        }
        let watches = |it: &crate::Activity| it.element == event && it.state.host() == Some(host);
        let watchers =
            ctx.state().activities().iter().filter(|(_, it)| watches(it)).map(|(id, _)| *id);
        let count = if needs_all(&ctx.element(event).kind) { usize::MAX } else { 1 };
        let watchers: Vec<LocalId> = watchers.take(count).collect();
        let none = &Variables::new();
        match &ctx.element(event).kind {
            _ if !watchers.is_empty() => {
                watchers.into_iter().for_each(|it| catch::happened(ctx, it, none))
            }
            ElementKind::BoundaryEvent { .. } => boundary_event::happen(ctx, host, event, none),
            ElementKind::StartEvent(_) => event_sub_process::happen(ctx, host, event, none),
            _ => {
                return Err(self.note(
                    PAST_DIFFERS,
                    Some(event),
                    "its gateway can't wait for this event",
                ));
            }
        }
        self.walk(ctx)?;
        if self.past.taken == taken {
            return Err(self.note(
                PAST_DIFFERS,
                Some(event),
                "the event can't have happened there",
            ));
        }
        Ok(())
    }

    fn go_on(&mut self, ctx: &mut Ctx<'_>, branch: LocalId) {
        let Some(element) = ctx.state().branch(branch).path.last().map(|it| it.element) else {
            return;
        };
        match self.holds.remove(&branch) {
            Some(Hold::Throw) => {
                throw_event::work(ctx, branch, element, &inner_throws(&ctx.element(element).kind));
                // Camunda 7 goes on behind an error that nothing catches.
                let stops =
                    |it: &&Incident| it.branch == branch && it.code == IncidentCode::ErrorNotCaught;
                if let Some(stopped) =
                    ctx.state().incidents().values().find(stops).and_then(|it| it.activity)
                {
                    region::cancel_activity(ctx, stopped);
                    ctx.push(Move::Leave { branch, element });
                }
            }
            Some(Hold::Runs(id)) => repetition::complete(ctx, id),
            Some(Hold::Activity(id, mut votes)) => match votes.pop() {
                Some(vote) => {
                    self.cast(ctx, branch, id, &vote, votes.is_empty());
                    self.holds.insert(branch, Hold::Activity(id, votes));
                    if self.is_decided_now(ctx.state(), branch, ctx.now) {
                        self.go_on(ctx, branch);
                    }
                }
                None => self.complete(ctx, branch, element, id),
            },
            Some(Hold::Gate(_) | Hold::Lost(_)) | None => {}
        }
    }

    /// True if the task of a branch has had its last vote, and ends with it.
    fn is_decided_now(&self, state: &Instance, branch: LocalId, now: Millis) -> bool {
        let hold = self
            .holds
            .get(&branch)
            .filter(|it| matches!(it, Hold::Activity(_, votes) if votes.is_empty()));
        hold.and_then(|it| self.due(state, branch, it)).is_some_and(|it| it.0 <= now)
    }

    fn complete(&mut self, ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, id: LocalId) {
        let (at, none) = (ctx.now, &Variables::new());
        match ctx.state().activity(id).map(|it| &it.state) {
            Some(ActivityState::Timer(_) | ActivityState::Subscription(_)) => {
                return catch::happened(ctx, id, none);
            }
            Some(ActivityState::Task(_)) => self.decide(ctx, branch, id),
            Some(ActivityState::Call(_)) => call_activity::close(ctx, id),
            Some(ActivityState::Job(_)) => {
                self.attempt(ctx, id);
                ctx.emit(JobCompleted { job: id, at });
            }
            Some(ActivityState::Gate) => ctx.emit(GatePassed { activity: id, at }),
            _ => region::cancel_activity(ctx, id),
        }
        region::close_attached(ctx, id);
        ctx.push(Move::Leave { branch, element });
    }

    /// Records that the old engine has tried a job, so that a return knows of work that has gone out.
    pub(super) fn attempt(&self, ctx: &mut Ctx<'_>, job: LocalId) {
        let worker = self.family.terms.source.to_owned();
        ctx.emit(JobActivated { job, attempt: 1, worker, deadline: ctx.now, ticket: 0 });
    }

    /// Writes the comments up to the present time, or all. One waits until its task has opened.
    pub(super) fn comment(&mut self, ctx: &mut Ctx<'_>, all: bool) {
        while let Some(next) = self.comments.last().copied() {
            let stay = next.step.as_deref().and_then(|it| self.past.named(it));
            let is_early = next.at.0 > ctx.now
                || (next.at.0 == ctx.now && stay.is_some_and(|it| !self.past.is_taken(it)));
            if is_early && !all {
                return;
            }
            self.comments.pop();
            let item = stay
                .and_then(|it| self.items.get(&it))
                .copied()
                .filter(|it| ctx.state().item(*it).is_some());
            let (by, text) = (next.by.clone().unwrap_or_default(), next.text.clone());
            ctx.emit(Commented { by, item, text, attachments: Vec::new(), at: next.at.0 });
        }
    }
}

/// True for an event that waits for all of several triggers.
pub(super) fn needs_all(kind: &ElementKind) -> bool {
    match kind {
        ElementKind::BoundaryEvent { catch, .. } | ElementKind::CatchEvent(catch) => catch.all,
        _ => false,
    }
}
