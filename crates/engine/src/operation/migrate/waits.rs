//! Keeps the timers, subscriptions and jobs that both versions describe alike, and replaces the others.

use std::collections::BTreeSet;

use bpmn::{Element, ElementIndex, ElementKind, MessageTrigger, Text, Trigger};

use crate::ctx::{Ctx, KeptTimer, Move};
use crate::data::data_object;
use crate::element::{boundary_event, event_sub_process, repetition};
use crate::flow::region;
use crate::people::resolver_of;
use crate::time::{deadline, timer};
use crate::{
    Activity, ActivityState, IncidentCode, Instance, Job, LocalId, Model, Purpose, Renumbering,
    TaskOrigin,
};

/// The two versions of a migration.
pub(super) struct Versions<'a> {
    pub(super) old: &'a Model,
    pub(super) new: &'a Model,
    pub(super) indexes: &'a Renumbering,
}

/// Branches whose own wait was closed, each with its new element.
type Closed = Vec<(LocalId, ElementIndex)>;

impl Versions<'_> {
    /// An old element, and what it becomes.
    pub(super) fn pair(&self, old: ElementIndex) -> Option<(&Element, &Element)> {
        Some((
            self.old.definition().element(old),
            self.new.definition().element(self.indexes.element(old)?),
        ))
    }

    /// True if an old element waits for the same things in the new version.
    fn fits(&self, index: ElementIndex) -> bool {
        let Some((old, new)) = self.pair(index) else { return false };
        let has_its_place = match (&old.kind, &new.kind) {
            (
                ElementKind::BoundaryEvent { host: old, .. },
                ElementKind::BoundaryEvent { host, .. },
            ) => self.indexes.element(*old) == Some(*host),
            (ElementKind::EventBasedGateway { .. }, _) => {
                let events = old.outgoing.iter().map(|it| self.old.definition().flow(*it).target);
                let kept: BTreeSet<_> =
                    events.map(|it| self.indexes.element(it).filter(|_| self.fits(it))).collect();
                kept == new
                    .outgoing
                    .iter()
                    .map(|it| Some(self.new.definition().flow(*it).target))
                    .collect()
            }
            _ => true,
        };
        has_its_place && awaited(self.old, old) == awaited(self.new, new)
    }

    /// True for a new element whose waits are open already.
    fn is_kept(&self, new: ElementIndex) -> bool {
        let mut old = (0..).map(ElementIndex).zip(&self.indexes.elements);
        old.any(|(old, it)| *it == Some(new) && self.fits(old))
    }

    /// True if a job stays. One that is being done, or that is only a part of its node, can't be replaced.
    fn job_fits(&self, index: ElementIndex, job: &Job) -> Result<bool, String> {
        let Some(new) = self.indexes.element(index).filter(|_| job.continues.is_none()) else {
            return Ok(true);
        };
        let work = |model: &Model, index| {
            let element = model.definition().element(index);
            let resolver = job.handler.and_then(|at| resolver_of(element, at));
            // The listeners before it have run.
            let listeners = (0..).zip(&element.extras().handlers);
            let own = job
                .handler
                .and_then(|at| Some((element.extras().handlers.get(at as usize)?.moment, at)));
            let so_far: Vec<_> = listeners
                .filter(|(at, it)| Some((it.moment, *at)) <= own)
                .map(|(_, it)| (it.moment, written(&it.job.job_type).to_owned()))
                .collect();
            (
                model
                    .job_of(index, job.handler)
                    .map(|it| written(&it.job_type))
                    .or(resolver)
                    .map(str::to_owned),
                so_far,
            )
        };
        let is_same = work(self.old, index) == work(self.new, new);
        let is_under_way = job.lease.is_some() || (job.dispatch.is_some() && job.attempts_left > 0);
        if !is_same && (is_under_way || job.handler.is_some()) {
            return Err(format!(
                "the job {} is under way, and the new version has other work there; migrate when it is done",
                job.job_type
            ));
        }
        let id = &self.old.definition().element(index).id;
        if is_same && job.attempt > 0 && *id != self.new.definition().element(new).id {
            return Err(format!(
                "a worker knows the idempotency key of {id}, so that node must keep its id; migrate when its job is done"
            ));
        }
        Ok(is_same)
    }

    /// Closes what does not fit the new version.
    pub(super) fn close(&self, ctx: &mut Ctx<'_>) -> Result<Closed, String> {
        let mut closed = Closed::new();
        for (id, activity) in ctx.state().activities().clone().iter() {
            let Activity { branch, element, ref state, .. } = **activity;
            let fits = match state {
                ActivityState::Timer(timer) if timer.purpose == Purpose::Acknowledge => true,
                ActivityState::Timer(_) | ActivityState::Subscription(_) | ActivityState::Gate => {
                    self.fits(element)
                }
                ActivityState::Job(job) => self.job_fits(element, job)?,
                _ => true,
            };
            // A watcher ends with its host.
            if fits || ctx.state().activity(*id).is_none() {
                continue;
            }
            match (state.host(), self.indexes.element(element)) {
                (None, None) => continue,
                (None, Some(new)) => closed.push((branch, new)),
                (Some(_), _) => {}
            }
            region::cancel_activity(ctx, *id);
            tell(ctx, element, "the old wait ends");
        }
        let is_event = |it| {
            matches!(
                self.old.definition().element(it).kind,
                ElementKind::BoundaryEvent { .. } | ElementKind::StartEvent(_)
            )
        };
        let (state, occupied) = (ctx.state().clone(), ctx.state().occupied());
        ctx.resolve_incidents(|it| {
            let is_of_deadline =
                it.activity.is_some_and(|id| state.task(id).is_some()) && is_of_a_timer(it.code);
            (is_of_deadline || (is_event(it.element) && !occupied.contains(&it.element)))
                && !self.fits(it.element)
        });
        Ok(closed)
    }

    /// The timers that were closed only because a sibling or their host has changed, and spent deadlines.
    pub(super) fn kept_timers(&self, before: &Instance, closed: &Instance) -> Vec<KeptTimer> {
        let mut kept = Vec::new();
        for (id, activity) in before.activities().iter() {
            let Activity { branch, element: old, ref state, .. } = **activity;
            let Some(new) = self.indexes.element(old) else { continue };
            // A timer that is missing has fired, unless it could never be set.
            let all_were_set = before
                .incidents()
                .values()
                .all(|it| it.activity != Some(*id) || !is_of_a_timer(it.code));
            match state {
                ActivityState::Timer(timer) if closed.activity(*id).is_none() && self.fits(old) => {
                    kept.push(KeptTimer {
                        at: (branch, new, timer.purpose),
                        state: Some(timer.clone()),
                    });
                }
                _ if closed.activity(*id).is_none() && does_the_work(state) && all_were_set => {
                    let events = self.old.definition().element(old).boundary.iter().copied();
                    let spent = events.filter(|it| {
                        self.fits(*it)
                            && region::watchers(before, *id).all(|open| open.element != *it)
                    });
                    kept.extend(
                        spent
                            .filter_map(|it| self.indexes.element(it))
                            .map(|it| KeptTimer { at: (branch, it, Purpose::Event), state: None }),
                    );
                }
                ActivityState::Task(_) if !self.fits(old) => {
                    let mut free = deadlines(self.new, self.new.definition().element(new));
                    for (purpose, words) in deadlines(self.old, self.old.definition().element(old))
                    {
                        let Some(same) = free.iter().position(|(_, it)| *it == words) else {
                            continue;
                        };
                        let state = region::watchers(before, *id).find_map(|it| match &it.state {
                            ActivityState::Timer(timer) if timer.purpose == purpose => {
                                Some(timer.clone())
                            }
                            _ => None,
                        });
                        if state.is_some() || all_were_set {
                            kept.push(KeptTimer { at: (branch, new, free.remove(same).0), state });
                        }
                    }
                }
                _ => {}
            }
        }
        kept
    }

    /// Opens what the new version has beyond that.
    pub(super) fn open(&self, ctx: &mut Ctx<'_>, closed: &Closed) {
        let state = ctx.state().clone();
        let sub_processes = state.activities().values().filter_map(|it| match it.state {
            ActivityState::SubProcess { region } => region,
            _ => None,
        });
        for scope in std::iter::once(Instance::ROOT_REGION).chain(sub_processes) {
            let region = state.region(scope);
            data_object::declare(ctx, scope, region.element);
            let is_interrupted =
                region.branches.iter().any(|it| event_sub_process::stands_in(ctx, *it));
            for start in self
                .new
                .event_starts(region.element)
                .iter()
                .filter(|it| !is_interrupted && !self.is_kept(**it))
            {
                event_sub_process::arm(ctx, scope, *start);
                tell(ctx, *start, BEGINS);
            }
        }
        for (id, activity) in state.activities().iter().filter(|(_, it)| does_the_work(&it.state)) {
            let (branch, element, source) =
                (activity.branch, activity.element, ctx.element(activity.element));
            let is_run = repetition::is_run(&state, branch, element);
            for event in source.boundary.iter().filter(|it| !is_run && !self.is_kept(**it)) {
                boundary_event::arm(ctx, *id, branch, *event);
                tell(ctx, *event, BEGINS);
            }
            if let (ElementKind::UserTask(task), Some(_)) = (&source.kind, state.task(*id))
                && !self.is_kept(element)
            {
                deadline::arm(ctx, *id, branch, element, task.rules());
                tell(ctx, element, "new or changed deadlines count from now");
            }
        }
        for (branch, element) in closed.iter().copied().rev() {
            ctx.push(Move::Work { branch, element });
            tell(ctx, element, BEGINS);
        }
    }
}

const BEGINS: &str = "a new wait begins now";

fn tell(ctx: &mut Ctx<'_>, element: ElementIndex, what: &str) {
    let message = format!("at {} {what}", ctx.element(element).id);
    if ctx.warnings.iter().all(|it| it.message != message) {
        ctx.warn("WAIT_REPLACED", Some(element), message);
    }
}

/// True for the activity that the events of a node watch.
fn does_the_work(state: &ActivityState) -> bool {
    match state {
        ActivityState::Task(task) => !matches!(task.origin, TaskOrigin::Inserted { .. }),
        ActivityState::Job(job) => job.handler.is_none() && job.continues.is_none(),
        ActivityState::Parked { .. } | ActivityState::Compensation { .. } => false,
        other => other.host().is_none(),
    }
}

/// A text as it is written, without its place in the file.
fn written(text: &Text) -> &str {
    match text {
        Text::Literal(text) => text,
        Text::Expression(it) => &it.source,
    }
}

/// A part of a file in words that two versions can compare: without the places of things.
pub(crate) fn words(part: &dyn std::fmt::Debug) -> String {
    let mut text = format!("{part:?}");
    for (opens, closes) in [("SourcePosition {", '}'), ("ElementIndex(", ')')] {
        let mut pieces = text.split(opens);
        let first = pieces.next().into_iter();
        text = first.chain(pieces.map(|it| it.split_once(closes).map_or(it, |it| it.1))).collect();
    }
    text
}

/// What an element waits for, in words that two versions can compare.
fn awaited(model: &Model, element: &Element) -> Vec<String> {
    let message = |it: &MessageTrigger| {
        format!("message {} {}", written(&it.name), it.correlation_key.as_ref().map_or("", written))
    };
    let time = |it| written(timer::source_of(it));
    let triggers = match &element.kind {
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
            &catch.triggers
        }
        ElementKind::StartEvent(start) => &start.triggers,
        ElementKind::ReceiveTask { message: it, .. } => return vec![message(it)],
        ElementKind::UserTask(_) => return vec![format!("{:?}", deadlines(model, element))],
        _ => return Vec::new(),
    };
    let words = triggers.iter().map(|trigger| match trigger {
        Trigger::Message(it) => message(it),
        Trigger::Timer(it @ bpmn::Timer::BusinessTime(_)) => format!("business time {}", time(it)),
        Trigger::Timer(it) => format!("time {}", time(it)),
        Trigger::Signal { name, .. } => format!("signal {}", written(name)),
        Trigger::Condition { condition, .. } => format!("condition {}", condition.source),
        _ => String::new(),
    });
    words.collect()
}

/// The deadlines and timeout listeners of a task, each with words that two versions can compare.
fn deadlines(model: &Model, element: &Element) -> Vec<(Purpose, String)> {
    let ElementKind::UserTask(task) = &element.kind else { return Vec::new() };
    let deadlines = (0..).zip(&task.rules().deadlines).map(|(at, it)| {
        let action = std::mem::discriminant(&it.action);
        (Purpose::Deadline(at), format!("{} {} {action:?}", written(&it.after), it.business_time))
    });
    let timeouts = model.definition().handlers.iter().enumerate().filter_map(|(at, it)| {
        let time = it.timer.as_ref().filter(|_| it.owner == Some(element.position))?;
        Some((Purpose::Timeout(at), written(timer::source_of(time)).to_owned()))
    });
    deadlines.chain(timeouts).collect()
}

/// True for the codes of a timer that could not be set.
fn is_of_a_timer(code: IncidentCode) -> bool {
    matches!(code, IncidentCode::ExpressionFailed | IncidentCode::TimerInvalid)
}
