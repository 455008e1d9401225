//! Decides what a command does.
//!
//! Refusals come first, on the state before the command. After the first event nothing is refused.
//! There is one exception: if a synchronous service fails inside a caller's command, the whole
//! command is refused, so that the user task before it stays open.
//!
//! Handlers come last: the facts of the step say which events happen. If a pre-event has no answer
//! yet, these facts are dropped, and the step only asks for it. So it is with a synchronous call.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::Receiver;
use uuid::Uuid;

use crate::account::{self, rules};
use crate::approval::valid_decisions;
use crate::back::effects::Watch;
use crate::command::Command;
use crate::ctx::{Ctx, Warning};
use crate::data::{description, divergence};
use crate::element::continuation;
use crate::event::{
    ActivityEvent, CallEvent, DispatchLane, Event, InstanceEvent, JobEvent, JobReleased,
    JobRetried, WaitEvent,
};
use crate::instance::{ActivityState, Instance, Measure, Status};
use crate::key::{Key, LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::operation::dispatch::{self, Answered, Next, Whole};
use crate::operation::{
    ad_hoc, call, claim_task, complete_task, event, govern, incident, job, migrate, repeat, start,
    throw, timer, variables, work,
};
use crate::rejection::Rejection;
use crate::walk;
use crate::{ActOnInstance, InstanceAction, approval};

/// The result of a command: facts to store, hints for work outside, and the state after it.
#[derive(Debug, Clone, PartialEq)]
pub struct Step {
    /// Revision the step was decided on.
    pub base_revision: u64,
    /// First id that the step gave out, if it gave out any.
    pub next_id_before: LocalId,
    /// The facts, in order. Applied to the state before, they give `after`.
    pub events: Vec<Event>,
    /// Their size in bytes, as they are stored.
    pub bytes: usize,
    /// Hints for work outside of the instance, once the facts are durable.
    pub effects: Vec<Effect>,
    /// The state after.
    pub after: Instance,
    /// What else the caller should know.
    pub warnings: Vec<Warning>,
    /// For a plan: variables that the target lacks.
    pub missing: Vec<String>,
    /// Set if the command was not carried out, because it needs the answer to this try. The facts only
    /// ask for that answer. Once it is there, the same command has to be decided again.
    pub awaits: Option<LocalId>,
}

impl Step {
    /// Records who has asked for this step, if it does what was asked.
    pub fn sign(&mut self, made: &crate::RequestMade) {
        if self.awaits.is_none() && !self.events.is_empty() {
            let event = Event::from(made.clone());
            self.after.apply(&event);
            self.bytes += crate::stored_bytes(&event);
            self.events.push(event);
        }
    }
}

/// The circumstances of a command.
#[derive(Debug, Clone, Copy, Default)]
pub struct Terms<'a> {
    /// Why the instance can't go on. The command takes effect, but every branch that would move after
    /// that is parked with an incident that says this.
    pub held: Option<&'a str>,
    /// The tries that the command has waited for so far, in order. Their blocks count; older blocks are
    /// asked again.
    pub awaited: &'a [LocalId],
    /// The token of a weak block that the person has read.
    pub ack_token: Option<&'a str>,
    /// For a start: the id by which another attempt finds it while it waits for pre-events.
    pub proposal: Uuid,
    /// True if the step is only tried out.
    pub calls_nobody: bool,
    /// True if the people of the step are only pretended, so that rules can say nothing about them.
    pub ignores_rules: bool,
    /// Who has signed in, if the command names somebody else.
    pub through: Option<&'a str>,
}

/// A hint for a child actor. Only the durable rows count; if a hint is lost, only time is lost.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Effect {
    /// Jobs of this type can be leased.
    OfferJobs {
        /// The type.
        job_type: Arc<str>,
    },
    /// This dispatch can be called.
    Dispatch(DispatchLane, Key),
    /// The instance has parcels to deliver.
    Post {
        /// The instance.
        instance: Key,
        /// Its family.
        family: Key,
    },
    /// Something is due at this time.
    WakeAt {
        /// The time.
        due: Millis,
    },
}

/// Decides what `command` does to `before`. This is pure: no clock, no randomness, no I/O, and no
/// panic on any input.
///
/// # Errors
/// A [`Rejection`] if the command is not allowed. Nothing changed then.
pub fn step(
    model: &Model,
    library: &dyn Library,
    before: &Instance,
    command: &Command,
    now: Millis,
    limits: &Limits,
) -> Result<Step, Rejection> {
    step_with(model, library, before, command, now, limits, &Terms::default())
}

/// Does the same as [`step`] under these terms.
///
/// # Errors
/// As [`step`].
pub fn step_with(
    model: &Model,
    library: &dyn Library,
    before: &Instance,
    command: &Command,
    now: Millis,
    limits: &Limits,
    terms: &Terms<'_>,
) -> Result<Step, Rejection> {
    let stepper = Stepper { since: (model, before), library, command, now, limits, terms };
    if let Command::Govern(act @ ActOnInstance { action: InstanceAction::Migrate(to), .. }) =
        command
    {
        let mut ctx = stepper.begin(model, before);
        carry_out(&mut ctx, before, command)?;
        return migrate::step(&stepper, ctx, before, act, to);
    }
    let work = |ctx: &mut Ctx<'_>| {
        dispatch::as_job_or_timer(ctx, command).unwrap_or_else(|| carry_out(ctx, before, command))
    };
    match (stepper.run(model, before, &work), command) {
        (Err(Rejection::ServiceFailed { element, message }), Command::ReleaseJob { job, .. }) => {
            let message = format!("{} failed: {message}", model.definition().element(element).id);
            stepper.run(model, before, &|ctx| {
                job::failed(ctx, *job, None, 0, &message, Default::default())
            })
        }
        (decided, _) => decided,
    }
}

/// The inputs of a step beside its model and its instance.
pub(crate) struct Stepper<'a> {
    /// The instance before the command, and its model.
    since: (&'a Model, &'a Instance),
    library: &'a dyn Library,
    pub(crate) command: &'a Command,
    now: Millis,
    limits: &'a Limits,
    pub(crate) terms: &'a Terms<'a>,
}

impl<'a> Stepper<'a> {
    fn begin(&self, model: &'a Model, before: &Instance) -> Ctx<'a> {
        Ctx::new(model, self.library, before, self.now, self.limits, self.command)
    }

    /// Decides the step that begins with `work`.
    pub(crate) fn run(
        &self,
        model: &'a Model,
        before: &Instance,
        work: &dyn Fn(&mut Ctx<'_>) -> Result<(), Rejection>,
    ) -> Result<Step, Rejection> {
        let Self { since, command, terms, now, .. } = *self;
        let begin = |clock| {
            let mut ctx = self.begin(model, before);
            ctx.clock = clock;
            ctx
        };
        let (mut stopped, mut clock, mut answered) = (BTreeMap::new(), now, Vec::new());
        // Each round stops one more automatism or takes one more answer, and a step has only so many. The
        // clock is set back at most once.
        let (ctx, awaits) = loop {
            let mut ctx = begin(clock);
            (ctx.held, ctx.is_preview) = (terms.held, terms.calls_nobody);
            (ctx.ignores_rules, ctx.through) = (terms.ignores_rules, terms.through);
            ctx.stopped.clone_from(&stopped);
            work(&mut ctx)?;
            go_on(&mut ctx, before, command, &answered)?;
            let whole = Whole { since, answered: &answered };
            match dispatch::follow(&mut ctx, before, command, terms, Some(whole))? {
                Next::Commit => {
                    continuation::schedule(&mut ctx);
                    break (ctx, None);
                }
                Next::Stop(automatism, why) => {
                    stopped.insert(automatism, why);
                    answered.clear();
                }
                Next::ReadClockAt(time) => {
                    clock = time;
                    answered.clear();
                }
                Next::Take(call) => answered.push(call),
                Next::Await(id) => break (begin(now), Some(id)),
                Next::Ask(question) => {
                    let mut ctx = begin(clock);
                    let id = question.ask(&mut ctx, command, terms)?;
                    break (ctx, Some(id));
                }
            }
        };
        let effects = effects(ctx.events(), ctx.state(), now);
        Ok(Step { awaits, ..ctx.into_step(before, effects) })
    }
}

/// Moves the tokens, and tells what others have to know.
fn go_on(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    command: &Command,
    answered: &[Answered],
) -> Result<(), Rejection> {
    // Most answers move nothing.
    let is_dispatch = |event: &Event| matches!(event, Event::Dispatch(_));
    if !ctx.state().has_started()
        || (!ctx.events().is_empty() && ctx.events().iter().all(is_dispatch))
    {
        return Ok(());
    }
    if let Command::Govern(act) = command
        && account::waivers::may_waive(&act.action)
    {
        account::waivers::of_move(ctx, before, &act.operator.user);
    }
    account::calls::check_writes(ctx, before, command)?;
    account::locals::check_writes(ctx, before)?;
    account::waivers::check_writes(ctx, before)?;
    let mut effects = Watch::new(before, command);
    settle(ctx, (before, command), &mut effects)?;
    for call in answered {
        let waiting = ctx.state().clone();
        dispatch::take(ctx, call)?;
        settle(ctx, (&waiting, command), &mut effects)?;
    }
    effects.finish(ctx)?;
    approval::ask_all_again(ctx);
    crate::time::deadline::restart::for_new_turns(ctx);
    approval::end_writes(ctx);
    approval::acknowledge_by_deciding(ctx, command);
    call::tell_work(ctx);
    valid_decisions::tell(ctx, before);
    call::tell_of_moves(ctx, before);
    divergence::warn(ctx, before, command);
    description::follow(ctx, before);
    Ok(())
}

/// Moves the tokens, and stops the open work that may not go out after that.
fn settle(
    ctx: &mut Ctx<'_>,
    (before, command): (&Instance, &Command),
    effects: &mut Watch<'_>,
) -> Result<(), Rejection> {
    // Each round resolves an incident that is older than the step.
    loop {
        walk::run(ctx, effects)?;
        account::open_work::take_back(ctx, before);
        account::refused_ends::end_open_work(ctx, before);
        account::last_check::stop_open_work(ctx, before);
        if !rules::watch(ctx, before, matches!(command, Command::Govern(_))) {
            return Ok(());
        }
    }
}

/// Checks a command and records what it does. No token has moved yet afterwards.
pub(crate) fn carry_out(
    ctx: &mut Ctx<'_>,
    before: &Instance,
    command: &Command,
) -> Result<(), Rejection> {
    if before.proposal().is_some() && !matches!(command, Command::Start(_) | Command::Dispatch(..))
    {
        let reason = "the instance has not started, because a pre-event has not passed".to_owned();
        return Err(Rejection::OperationNotPossible { operation: "the command", reason });
    }
    // A finished instance still accepts confirmations for its parcels.
    if let (Status::Finished, Some(outcome)) = (before.status(), before.outcome())
        && !govern::may_follow_the_end(before, command)
    {
        return Err(Rejection::InstanceFinished(Box::new(outcome.clone())));
    }
    if let Some(suspension) = before.suspension()
        && !govern::may_run_suspended(command, suspension)
    {
        return Err(Rejection::InstanceSuspended { by: suspension.by.clone() });
    }
    crate::operation::report::check(before, command)?;
    match command {
        Command::Start(command) => start::start(ctx, command)?,
        Command::ClaimTask { task, operator } => claim_task::claim(ctx, task, operator)?,
        Command::UnclaimTask { task, operator } => claim_task::unclaim(ctx, task, operator)?,
        Command::CompleteTask(command) => complete_task::complete(ctx, command)?,
        Command::ActivateJob { job, worker, deadline, ticket } => {
            if !rules::stops_lease(ctx, *job) {
                job::activate(ctx, *job, worker, *deadline, *ticket)?;
            }
        }
        Command::CompleteJob { job, attempt, variables } => {
            job::complete(ctx, *job, *attempt, variables)?;
        }
        Command::FailJob(command) => job::fail(ctx, command)?,
        Command::UpdateJob(command) => job::update(ctx, command)?,
        Command::ReleaseJob { job, due } => job::release(ctx, *job, *due)?,
        Command::FireTimer { timer, due } => timer::fire(ctx, *timer, *due)?,
        Command::ResolveIncident { incident, variables } => {
            incident::resolve(ctx, *incident, variables)?;
        }
        Command::CatchMessage { subscription, name, variables } => {
            event::message(ctx, *subscription, name, variables)?;
        }
        Command::CatchSignal { name, variables } => event::signal(ctx, name, variables)?,
        Command::ParcelDelivered { parcel, child } => call::delivered(ctx, *parcel, *child)?,
        Command::ChildNews(command) => call::news(ctx, command)?,
        Command::Cancel => call::cancel(ctx),
        Command::Undo { operator, reason } => call::undo(ctx, operator, reason.as_deref()),
        Command::Redo => call::redo(ctx),
        Command::ReturnInto(back) => crate::back::returned_into(ctx, back),
        Command::FromCaller(order) => call::obey(ctx, order),
        Command::ContinueLoop { activity, due } => repeat::go_on(ctx, *activity, *due)?,
        Command::ThrowError(command) => throw::error(ctx, command)?,
        Command::ThrowEscalation(command) => throw::escalation(ctx, command)?,
        Command::SetVariables(command) => variables::set(ctx, command)?,
        Command::ActivateAdHoc { activity, elements, variables } => {
            ad_hoc::activate(ctx, *activity, elements, variables)?;
        }
        Command::CompleteAdHoc { activity, cancel_remaining } => {
            ad_hoc::complete(ctx, *activity, *cancel_remaining)?;
        }
        Command::Dispatch(id, action) => dispatch::act(ctx, *id, action)?,
        Command::Work(command) => work::work(ctx, command)?,
        Command::Govern(command) => govern::govern(ctx, command)?,
    }
    Ok(())
}

/// The hints for the facts of a step, each once.
pub(crate) fn effects(events: &[Event], after: &Instance, now: Millis) -> Vec<Effect> {
    let mut effects = Vec::new();
    let mut hint = |effect: Effect| {
        if !effects.contains(&effect) {
            effects.push(effect);
        }
    };
    for event in events {
        match event {
            Event::Dispatch(_) => {
                event.touches().into_iter().for_each(|id| of_dispatch(id, after, &mut hint))
            }
            Event::Job(event) => of_job(event, after, now, &mut hint),
            Event::Wait(WaitEvent::TimerArmed(armed)) => hint(Effect::WakeAt { due: armed.due }),
            Event::Activity(ActivityEvent::LoopPaused(pause)) => {
                hint(Effect::WakeAt { due: pause.due });
            }
            Event::Instance(InstanceEvent::Resumed(_)) => hint(Effect::WakeAt { due: now }),
            Event::Call(CallEvent::ParcelQueued(_)) => {
                hint(Effect::Post { instance: after.key(), family: after.family() });
            }
            _ => {}
        }
    }
    effects
}

fn of_dispatch(id: LocalId, after: &Instance, mut hint: impl FnMut(Effect)) {
    if let Some(due) = after.dispatches().get(&id).and_then(|it| it.progress.until) {
        hint(Effect::WakeAt { due });
    }
    if let Some(dispatch) = after.calling(id) {
        hint(match &dispatch.receiver {
            Receiver::Worker(job_type) => Effect::OfferJobs { job_type: job_type.as_str().into() },
            _ => Effect::Dispatch(dispatch.lane(), after.key().with_local(id)),
        });
    }
}

fn of_job(event: &JobEvent, after: &Instance, now: Millis, mut hint: impl FnMut(Effect)) {
    match event {
        JobEvent::Created(job) => hint(Effect::OfferJobs { job_type: job.job_type.clone() }),
        JobEvent::Released(JobReleased { job }) | JobEvent::Retried(JobRetried { job, .. }) => {
            if let Some(job) = after.job(*job) {
                hint(Effect::OfferJobs { job_type: job.job_type.clone() });
            }
        }
        JobEvent::Scheduled(it) => hint(Effect::WakeAt { due: it.due }),
        JobEvent::Updated(it) => {
            it.deadline.into_iter().for_each(|due| hint(Effect::WakeAt { due }))
        }
        JobEvent::Activated(lease) => hint(Effect::WakeAt { due: lease.deadline }),
        JobEvent::Failed(failed) => {
            if failed.retry_at > now {
                hint(Effect::WakeAt { due: failed.retry_at });
            }
            waiting_exclusive(after).for_each(hint);
        }
        JobEvent::Completed(_) => waiting_exclusive(after).for_each(hint),
    }
}

/// When an exclusive job has ended, the instance's other exclusive jobs can be leased.
fn waiting_exclusive(after: &Instance) -> impl Iterator<Item = Effect> {
    let waiting = after.activities().having(Measure::ExclusiveWaiting);
    waiting.filter_map(|(_, activity)| match &activity.state {
        ActivityState::Job(job) => Some(Effect::OfferJobs { job_type: job.job_type.clone() }),
        _ => None,
    })
}
