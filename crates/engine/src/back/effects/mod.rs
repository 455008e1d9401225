//! Work that has gone out is never dropped or repeated in silence.
//!
//! From its first attempt, the job of a node is an effect of the instance and of its callers. No move knows
//! of this. A [`Watch`] looks at the state between the moves of every step, and finds the effects that
//! have stopped counting or are about to be repeated ([`causes`]). Each of them is undone by its handler,
//! after its answer has come ([`awaited`]) and with its own data ([`recall`]), or it stays. Either way the
//! reply names it ([`warnings`]), also if it is elsewhere in the [`family`].

mod causes;
mod handlers;
pub(crate) mod awaited;
pub(crate) mod recall;
pub(crate) mod refused_handler;
pub(crate) mod family;
pub(crate) mod migration;
mod warnings;

use std::collections::{BTreeMap, BTreeSet};

use self::causes::{Causes, Wanted};
pub(crate) use self::handlers::{is_undone, would_undo};
use self::warnings::{Told, Why};
use crate::back;
use crate::command::{ActOnInstance, Command, InstanceAction, Variables};
use crate::ctx::Ctx;
use crate::element::compensation::still_to_undo;
use crate::event::{
    AnswerAwaited, CallerOrder, EffectDropped, EffectEvent, Fate, JobCompleted, UndoingQueued,
};
use crate::instance::{ActivityState, Doer, EffectRecord, EffectState, Instance, VisitId};
use crate::key::LocalId;
use crate::rejection::Rejection;
use crate::walk;

/// Follows the effects through one step.
pub(crate) struct Watch<'a> {
    before: &'a Instance,
    command: &'a Command,
    /// Number of the facts that it has looked at.
    seen: usize,
    /// What the caller has ordered, until that is done.
    order: Option<Fate>,
    /// The effects that this step has dropped, and what the reply says of each.
    dropped: BTreeMap<VisitId, Option<Told>>,
    /// The undone effects that an administrator has put a token behind.
    missing: BTreeSet<VisitId>,
}

/// The work whose handlers are to run.
struct Queues {
    /// What earlier steps have left to undo.
    promised: BTreeSet<VisitId>,
    /// What waits for its turn now.
    waiting: BTreeSet<VisitId>,
    /// What has to be added, by the revision of its completion.
    more: BTreeMap<u64, VisitId>,
}

impl Queues {
    /// True if a move has decided that the work of a visit is undone.
    fn is_due(&self, state: &Instance, visit: VisitId) -> bool {
        self.promised.contains(&visit)
            || state.effects().get(visit).is_some_and(|it| it.fate == Some(Fate::Undone))
    }
}

impl<'a> Watch<'a> {
    pub(crate) fn new(before: &'a Instance, command: &'a Command) -> Self {
        let order = match command {
            Command::FromCaller(CallerOrder::Drop(fate)) => Some(*fate),
            _ => None,
        };
        Self { before, command, seen: 0, order, dropped: BTreeMap::new(), missing: BTreeSet::new() }
    }

    /// Settles the effects that the facts since the last look have dropped. True if there was a reason to look.
    pub(crate) fn follow(&mut self, ctx: &mut Ctx<'_>) -> bool {
        let causes = Causes::since(ctx, self.before, self.seen, self.order.take());
        if let Some(causes) = &causes {
            self.settle(ctx, causes);
        }
        self.seen = ctx.events().len();
        causes.is_some()
    }

    /// Nothing moves any more. Tells the person, and the called instances.
    ///
    /// # Errors
    /// As [`walk::run`], if a handler has still to begin.
    pub(crate) fn finish(mut self, ctx: &mut Ctx<'_>) -> Result<(), Rejection> {
        if self.follow(ctx) {
            walk::run(ctx, &mut self)?;
        }
        let told = self.dropped.iter().filter_map(|(visit, told)| Some((*visit, (*told)?)));
        let missing = self.missing.iter().map(|visit| (*visit, Told::Missing));
        warnings::tell(ctx, told.chain(missing).collect());
        warnings::tell_of_people(ctx, self.before);
        if self.command.has_caller() {
            family::foresee(ctx);
        }
        back::resume_after_end(ctx, self.before);
        back::hold_called(ctx, self.before);
        Ok(())
    }

    fn settle(&mut self, ctx: &mut Ctx<'_>, causes: &Causes) {
        let mut queues = Queues {
            promised: handlers::promised(ctx.model, self.before),
            waiting: still_to_undo(ctx.model, ctx.state()).into_iter().collect(),
            more: BTreeMap::new(),
        };
        let records = ctx.state().effects().records().clone();
        for (visit, record) in records.iter().filter(|(_, it)| it.undoes.is_some()) {
            // A refund that is under way is not made again under another key.
            let is_due = |it: VisitId| queues.is_due(ctx.state(), it);
            if record.undoes.is_some_and(is_due)
                && ctx.element(visit.0).extras().is_for_compensation
                && self.may_go_on(ctx)
            {
                await_answer(ctx, *visit, record);
            }
        }
        for (&visit, record) in records.iter().filter(|(_, it)| it.undoes.is_none()) {
            if record.state == EffectState::Undone && self.was_undone(visit) {
                continue;
            }
            let wanted = causes.of(ctx, self.before, visit, self.dropped.contains_key(&visit));
            let by = handlers::undone_with(ctx.model, ctx.state(), visit);
            let told = match by {
                Some(by) => self.undo(ctx, by, (wanted, causes.has_moved), &mut queues),
                None if wanted == Some(Wanted::Stays(Why::Outdated)) => {
                    Some(Told::Stays(Why::Outdated))
                }
                None => wanted.map(|_| Told::Stays(Why::without_handler(record))),
            };
            let Some(told) = told else { continue };
            if let (Doer::Call(..), Told::Stays(_)) = (&record.work, told) {
                let is_left_to_it = by.is_none() && wanted == Some(Wanted::Undone);
                family::drop_call(
                    ctx,
                    visit,
                    if is_left_to_it { Fate::Undone } else { Fate::Stays },
                );
            }
            self.name(ctx, (visit, record), told, by.is_some());
        }
        self.missing.extend(causes.missing(ctx));
        for &(element, visit) in queues.more.values() {
            ctx.emit(UndoingQueued { element, visit, answer: Variables::new() });
        }
        if !queues.more.is_empty() {
            back::start_undoing(ctx, Instance::ROOT_REGION);
        }
    }

    /// Decides whether the handler of a visit runs. None if there is nothing new to say of it.
    fn undo(
        &self,
        ctx: &mut Ctx<'_>,
        by: VisitId,
        (wanted, has_moved): (Option<Wanted>, bool),
        queues: &mut Queues,
    ) -> Option<Told> {
        let record = ctx.state().effects().records()[&by].clone();
        let is_news = !queues.promised.contains(&by);
        let undone = |waits| is_news.then_some(Told::Undone { by, waits });
        // The moves that cut a path begin by themselves with what was completed on it.
        let has_begun = matches!(record.state, EffectState::Undone | EffectState::Awaited);
        if has_begun || queues.waiting.contains(&by) {
            let is_of_move = !has_begun || has_moved || wanted.is_some();
            return undone(record.state == EffectState::Awaited)
                .filter(|_| is_of_move && !(has_begun && self.was_undone(by)));
        }
        // What was promised goes on over every later move.
        match wanted {
            _ if queues.is_due(ctx.state(), by) && !self.may_go_on(ctx) => {
                return Some(Told::Stays(Why::BrokenOff));
            }
            _ if queues.is_due(ctx.state(), by) => {}
            None => return None,
            Some(Wanted::Stays(why)) => return Some(Told::Stays(why)),
            Some(Wanted::Undone) if !is_writable(ctx) => return Some(Told::Stays(Why::Level)),
            Some(Wanted::Undone) => {}
        }
        match record.state {
            EffectState::Done => {
                queues.waiting.insert(by);
                queues.more.insert(record.revision, by);
                undone(false)
            }
            EffectState::HalfUndone => Some(Told::Stays(Why::BrokenOff)),
            _ if planted::has(planted::Lapse::AnswerNotAwaited) => undone(true),
            _ if await_answer(ctx, by, &record) => undone(true),
            _ => Some(Told::Stays(Why::NoAnswer)),
        }
    }

    /// Records the fate of an effect, and keeps it for the reply.
    fn name(
        &mut self,
        ctx: &mut Ctx<'_>,
        (visit, record): (VisitId, &EffectRecord),
        told: Told,
        has_handler: bool,
    ) {
        let is_job = matches!(record.work, Doer::Job(..));
        let is_named = match told {
            Told::Undone { by, .. } => {
                write_fate(ctx, by, Fate::Undone);
                record.work != Doer::Instance
            }
            _ if is_job || (has_handler && record.fate.is_some()) => {
                write_fate(ctx, visit, Fate::Stays);
                record.work != Doer::Instance
            }
            _ => false,
        };
        self.dropped.insert(visit, is_named.then_some(told));
    }

    fn was_undone(&self, visit: VisitId) -> bool {
        self.before.effects().get(visit).is_some_and(|it| it.state == EffectState::Undone)
    }

    /// True if undoing that was broken off begins again. An administrator stops it by terminating an instance
    /// that does nothing else any more.
    fn may_go_on(&self, ctx: &Ctx<'_>) -> bool {
        let only_undoes = self.before.outcome().is_some() || self.before.ending().is_some();
        let terminates = matches!(
            self.command,
            Command::Govern(ActOnInstance { action: InstanceAction::Terminate, .. })
        );
        !(only_undoes && terminates) && is_writable(ctx)
    }
}

/// True if the level allows the facts about effects. Below it, effects are only named.
pub(crate) fn is_writable(ctx: &Ctx<'_>) -> bool {
    ctx.library.level() >= EffectEvent::LEVEL
}

/// Closes a job that is skipped. Nobody knows that its work was done, so no handler will undo it.
pub(crate) fn close_unanswered(ctx: &mut Ctx<'_>, job: LocalId) {
    let visit = ctx.state().effect_of(job).map(|(visit, _)| visit);
    ctx.emit(JobCompleted { job, at: ctx.now });
    if let Some((element, visit)) = visit.filter(|_| is_writable(ctx)) {
        ctx.emit(EffectDropped { element, visit, fate: Fate::Stays });
    }
}

/// A job is about to throw a business error. That speaks only for its own attempt, so an earlier one of a payment stays.
pub(crate) fn keep_earlier_attempt(ctx: &mut Ctx<'_>, job: LocalId) {
    if let Some((visit, record)) = ctx.state().effect_of(job)
        && record.undoes.is_none()
        && ctx.element(visit.0).extras().pays == Some(true)
        && ctx.state().has_earlier_attempt(job)
    {
        write_fate(ctx, visit, Fate::Stays);
    }
}

fn write_fate(ctx: &mut Ctx<'_>, (element, visit): VisitId, fate: Fate) {
    let was = ctx.state().effects().get((element, visit)).and_then(|it| it.fate);
    if was != Some(fate) && is_writable(ctx) {
        ctx.emit(EffectDropped { element, visit, fate });
    }
}

/// Opens a job again that this step has cancelled. False if no answer can come any more.
fn await_answer(ctx: &mut Ctx<'_>, (element, visit): VisitId, record: &EffectRecord) -> bool {
    let (EffectState::Lost(Some(open)), Doer::Job(job, _)) = (&record.state, &record.work) else {
        return false;
    };
    let is_new = record.revision > ctx.state().revision() - ctx.events().len() as u64;
    let can_come = is_new && matches!(&open.state, ActivityState::Job(it) if it.attempts_left > 0);
    if can_come {
        ctx.emit(AnswerAwaited { job: *job, branch: ctx.next_id(), element, visit });
    }
    can_come
}
