//! Gives the timers, subscriptions and jobs of a replayed instance the state that its line has.

use std::collections::BTreeSet;

use bpmn::{Timer, Trigger};

use super::family::Replay;
use super::happenings::needs_all;
use super::present::shortened;
use super::{
    INCIDENT_DIFFERS, ImportNote, LineEventKind, LineStep, LineTimer, PRESENT_DIFFERS, WAIT_DIFFERS,
};
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::element::continuation;
use crate::flow::signal::is_interrupting;
use crate::flow::{check_joins, region, signal};
use crate::operation::{dispatch, job};
use crate::{
    Activity, ActivityCancelled, ActivityState, ConditionChanged, Instance, JobUpdated, LocalId,
    Measure, Purpose, TimerArmed, TimerState, Variables, Wait,
};

impl<'a> Replay<'a> {
    pub(super) fn set_waits(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        self.set_timers(ctx)?;
        self.check_subscriptions(ctx)?;
        self.watch_conditions(ctx);
        check_joins::raise_all_stuck(ctx);
        self.set_jobs(ctx)
    }

    /// The step where a branch is.
    fn step_of(&self, branch: LocalId) -> Option<&'a LineStep> {
        self.past.stays[*self.stay_of.get(&branch)?].step
    }

    /// True if an activity is at a step, or inside it.
    fn is_at(&self, state: &Instance, open: &Activity, step: Option<&str>) -> bool {
        state
            .branches_around(open.branch)
            .filter_map(|it| self.step_of(it))
            .any(|it| Some(it.id.as_str()) == step)
    }

    fn set_timers(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        let all = ctx.state().activities().iter().filter_map(|(id, it)| match &it.state {
            ActivityState::Timer(timer) => Some((*id, Activity::clone(it), timer.clone())),
            _ => None,
        });
        let mut own: Vec<(LocalId, Activity, TimerState)> = all.collect();
        for told in &self.line.timers {
            let element = ctx.model.definition().find(&told.node);
            // A boundary event of the file may be a deadline here.
            let fits = own.iter().enumerate().filter(|(_, (_, open, timer))| match element {
                Some(element) => open.element == element,
                None => timer.purpose != Purpose::Event,
            });
            let best = fits.min_by_key(|(_, (_, open, timer))| {
                (
                    !self.is_at(ctx.state(), open, told.step.as_deref()),
                    timer.due.0.abs_diff(told.due.0.0),
                )
            });
            let Some(at) = best.map(|it| it.0) else {
                self.set_failed_timer(ctx, told)?;
                continue;
            };
            let (activity, Activity { branch, element, .. }, timer) = own.swap_remove(at);
            let TimerState { host, every, purpose, .. } = timer.clone();
            let repeats_left =
                told.repeats_left.filter(|_| timer.repeats_left != Some(0)).or(timer.repeats_left);
            if (timer.due, timer.repeats_left) != (told.due.0, repeats_left) {
                ctx.emit(ActivityCancelled { activity });
                let (timer, due, at) = (ctx.next_id(), told.due.0, ctx.now);
                ctx.emit(TimerArmed {
                    timer,
                    branch,
                    element,
                    host,
                    due,
                    repeats_left,
                    every,
                    purpose,
                    at,
                });
            }
        }
        for (activity, open, timer) in own {
            let is_spent = !is_interrupting(&ctx.element(open.element).kind)
                && ctx.state().visits(open.element) > 0;
            match timer.purpose {
                Purpose::Event if !is_spent => {
                    return Err(self.note(
                        PRESENT_DIFFERS,
                        Some(open.element),
                        "its timer runs here, but `timers` has none for it",
                    ));
                }
                Purpose::Event => {}
                _ if self.line.timers.iter().any(|it| it.node == ctx.element(open.element).id) => {}
                _ if timer.due > ctx.now => continue,
                _ => self.notice(
                    WAIT_DIFFERS,
                    open.element,
                    "a deadline of the task is over, and does nothing",
                ),
            }
            ctx.emit(ActivityCancelled { activity });
        }
        Ok(())
    }

    /// Sets a timer whose time can't be computed any more, in the place of the incident that says so.
    fn set_failed_timer(&self, ctx: &mut Ctx<'_>, told: &LineTimer) -> Result<(), ImportNote> {
        let element = super::past::node(ctx.model.definition(), self.line, &told.node)?;
        let is_once =
            |it: &Trigger| matches!(it, Trigger::Timer(Timer::Date(_) | Timer::Duration(_)));
        let has_timer = signal::triggers(&ctx.element(element).kind).iter().any(is_once);
        let failed =
            ctx.state().incidents().iter().find(|(_, it)| it.element == element && has_timer);
        let Some((incident, branch, Some(host))) =
            failed.map(|(id, it)| (*id, it.branch, it.activity))
        else {
            return Err(self.note(
                PRESENT_DIFFERS,
                Some(element),
                "`timers` has a timer for it, but none runs here",
            ));
        };
        ctx.emit(crate::IncidentResolved { incident });
        let holds_token = ctx.state().activity(host).is_some_and(|it| it.element == element);
        if holds_token {
            region::cancel_activity(ctx, host);
        }
        let (timer, host, due, at) =
            (ctx.next_id(), (!holds_token).then_some(host), told.due.0, ctx.now);
        ctx.emit(TimerArmed {
            timer,
            branch,
            element,
            host,
            due,
            repeats_left: Some(0),
            every: None,
            purpose: Purpose::Event,
            at,
        });
        Ok(())
    }

    fn check_subscriptions(&mut self, ctx: &Ctx<'_>) -> Result<(), ImportNote> {
        let open = ctx.state().activities().having(Measure::Subscriptions).filter_map(|(_, it)| {
            let ActivityState::Subscription(subscription) = &it.state else { return None };
            match &subscription.wait {
                Wait::Message { name, .. } => Some((it.element, LineEventKind::Message, name)),
                Wait::Signal { name } => Some((it.element, LineEventKind::Signal, name)),
                Wait::Condition { .. } => None,
            }
        });
        let mut own: Vec<_> = open.collect();
        for told in &self.line.subscriptions {
            let element = super::past::node(ctx.model.definition(), self.line, &told.node)?;
            let Some(at) = own
                .iter()
                .position(|it| (it.0, it.1, &**it.2) == (element, told.kind, told.name.as_str()))
            else {
                return Err(self.note(
                    PRESENT_DIFFERS,
                    Some(element),
                    format!("the line waits for {}, but the instance here does not", told.name),
                ));
            };
            own.swap_remove(at);
        }
        for (element, _, name) in own {
            if needs_all(&ctx.element(element).kind) {
                let reason =
                    format!("it needs several events, and no step says that {name} has come");
                return Err(self.note(PRESENT_DIFFERS, Some(element), reason));
            }
            self.notice(
                WAIT_DIFFERS,
                element,
                format!("it waits here for {name}, which the line does not name"),
            );
        }
        Ok(())
    }

    /// A condition that is true already does not fire with the import.
    fn watch_conditions(&mut self, ctx: &mut Ctx<'_>) {
        let open = ctx.state().activities().having(Measure::Subscriptions);
        let holding = open.filter(|(_, it)| {
            let ActivityState::Subscription(crate::Subscription {
                wait: Wait::Condition { trigger },
                host,
                ..
            }) = it.state
            else {
                return false;
            };
            let holds =
                ctx.model.condition_of(it.element, trigger).map(|(condition, _)| {
                    match host.filter(|it| ctx.state().activity(*it).is_none()) {
                        Some(scope) => evaluate::watched_in(ctx, scope, condition),
                        None => evaluate::watched(ctx, it.branch, condition),
                    }
                });
            holds == Some(Ok(true))
        });
        for (subscription, element) in holding.map(|(id, it)| (*id, it.element)).collect::<Vec<_>>()
        {
            if !is_interrupting(&ctx.element(element).kind) && ctx.state().visits(element) > 0 {
                ctx.emit(ConditionChanged { subscription, holds: true });
            } else {
                let reason =
                    "its condition is true already, and fires when one of its variables is set";
                self.notice(WAIT_DIFFERS, element, reason);
            }
        }
    }

    /// Gives open jobs their attempts and incidents, and says where incidents differ.
    fn set_jobs(&mut self, ctx: &mut Ctx<'_>) -> Result<(), ImportNote> {
        let mut expected = BTreeSet::new();
        let open = ctx.state().activities().iter().filter(|(_, it)| it.state.host().is_none());
        for (id, branch, element) in
            open.map(|(id, it)| (*id, it.branch, it.element)).collect::<Vec<_>>()
        {
            let Some(step) = self.step_of(branch) else { continue };
            let (retries, told) =
                (step.job.as_ref().and_then(|it| it.retries), step.incident.as_ref());
            expected.extend((told.is_some() || retries == Some(0)).then_some(id));
            let Some(own) = ctx.state().job(id).cloned() else {
                if told.is_some()
                    && !ctx.state().incidents().values().any(|it| it.activity == Some(id))
                {
                    self.notice(
                        INCIDENT_DIFFERS,
                        element,
                        "its incident is not carried over: what failed is tried again",
                    );
                }
                continue;
            };
            if !expected.contains(&id) {
                if retries.is_some_and(|it| it != own.attempts_left) {
                    ctx.emit(JobUpdated { job: id, deadline: None, attempts_left: retries });
                }
                if let Some(why) = crate::account::rules::objection_to_call(ctx, id) {
                    return Err(self.note(PRESENT_DIFFERS, Some(element), why));
                }
                dispatch::call_for_job(ctx, id)
                    .map_err(|why| self.note(PRESENT_DIFFERS, Some(element), why.to_string()))?;
                continue;
            }
            if own.continues.is_none() {
                self.attempt(ctx, id);
            }
            let message = shortened(
                told.map_or("it failed in the old engine", |it| &it.message),
                ctx.limits.text_bytes_max,
            );
            let failed = job::failed(ctx, id, Some(0), 0, &message, Variables::new());
            failed.map_err(|why| self.note(PRESENT_DIFFERS, Some(element), why.to_string()))?;
        }
        continuation::schedule(ctx);
        for incident in ctx
            .state()
            .incidents()
            .values()
            .filter(|it| it.activity.is_none_or(|id| !expected.contains(&id)))
        {
            let reason =
                format!("it gets the incident {}: {}", incident.code.as_str(), incident.message);
            self.notice(INCIDENT_DIFFERS, incident.element, reason);
        }
        Ok(())
    }
}
