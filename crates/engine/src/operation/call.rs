//! Messages between a caller and its called instances.

use std::collections::BTreeSet;

use bpmn::{ENDPOINT_JOB, HttpDialect};

use crate::account::elsewhere;
use crate::approval::valid_decisions;
use crate::command::HearChild;
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::element::{call_activity, compensation};
use crate::event::{
    BackEvent, CallEvent, CallerOrder, Cause, ChildNews, ChildStarted, Event, ItemChange, JobEvent,
    OutcomeClass, Parcel, ParcelDelivered, Parent, TaskEvent,
};
use crate::flow::signal::{self, Origin};
use crate::instance::{ActivityState, Call, Doer, Instance};
use crate::key::{Key, LocalId};
use crate::rejection::Rejection;
use crate::{account, back};

/// A parcel was delivered. If it started a called instance whose call has ended meanwhile, that
/// instance is ended again.
pub(crate) fn delivered(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    child: Option<Key>,
) -> Result<(), Rejection> {
    let content = ctx.state().parcels().get(&id).ok_or(Rejection::ParcelNotOpen(id))?;
    let call = match content {
        Parcel::StartChild { call, .. } => Some(*call),
        _ => None,
    };
    ctx.emit(ParcelDelivered { parcel: id });
    let (Some(call), Some(child)) = (call, child) else { return Ok(()) };
    match open_call(ctx, call) {
        Some(open) if open.child.is_none() => {
            ctx.emit(ChildStarted { activity: call, child });
        }
        Some(_) => {}
        None => cancel_late(ctx, call, child),
    }
    Ok(())
}

/// The instance may have paid and finished already, and then a cancel does nothing. So it also hears what
/// becomes of its effects, which nobody could tell it when its call ended.
fn cancel_late(ctx: &mut Ctx<'_>, call: LocalId, child: Key) {
    ctx.post(Parcel::CancelChild { child });
    let is_of_call = |work: &Doer| matches!(work, Doer::Call(id, _) if *id == call);
    let record = ctx.state().effects().records().values().find(|it| is_of_call(&it.work));
    if let Some(fate) = record.and_then(|it| it.fate) {
        ctx.post(Parcel::ToChild { child, order: CallerOrder::Drop(fate) });
    }
}

/// News from the called instance of a call activity. The instance may even have finished before its
/// start was confirmed.
pub(crate) fn news(ctx: &mut Ctx<'_>, command: &HearChild) -> Result<(), Rejection> {
    let HearChild { call, child, news, decided: _ } = command;
    let open = open_call(ctx, *call).ok_or(Rejection::CallNotOpen(*call))?;
    if let ChildNews::Signal { name, variables } = news
        && !signal::listeners(ctx.model, ctx.state(), name, Origin::Inside).is_empty()
    {
        super::check_variables(ctx, Place::PROCESS, variables)?;
    }
    match (open.child, child) {
        (Some(known), Some(child)) if known != *child => return Err(Rejection::CallNotOpen(*call)),
        (None, Some(child)) => ctx.emit(ChildStarted { activity: *call, child: *child }),
        _ => {}
    }
    call_activity::news(ctx, *call, &open, news);
    Ok(())
}

/// Tells the caller that somebody has worked in this instance. Decisions before the call
/// can't be taken back after that. If the instance has ended, its outcome tells the same. The news comes again
/// to wake a payment that has waited for this instance.
pub(crate) fn tell_work(ctx: &mut Ctx<'_>) {
    let state = ctx.state();
    let Some(Parent { instance: parent, call, .. }) = state.parent() else { return };
    let has_worked = ctx.events().iter().any(is_work);
    let has_moved = has_worked || ctx.events().iter().any(|it| matches!(it, Event::Token(_)));
    let is_news =
        if state.has_told_work() { has_moved && elsewhere::frees_caller(ctx) } else { has_worked };
    if is_news && state.outcome().is_none() {
        ctx.post(Parcel::ToParent { parent, call, news: ChildNews::Worked });
    }
}

/// True for an event after which an earlier decision can't be taken back.
fn is_work(event: &Event) -> bool {
    match event {
        Event::Task(TaskEvent::Decided(decided)) => decided.is_vote,
        Event::Task(TaskEvent::ItemChanged(changed)) => {
            matches!(changed.change, ItemChange::Decided { .. })
        }
        Event::Job(JobEvent::Activated(_)) | Event::Call(CallEvent::ChildWorked(_)) => true,
        // The engine does these jobs itself, at once.
        Event::Job(JobEvent::Created(job)) => {
            job.job_type.starts_with(ENDPOINT_JOB) || HttpDialect::of(&job.job_type).is_some()
        }
        Event::Call(CallEvent::ParcelQueued(queued)) => {
            matches!(queued.content, Parcel::Message { .. } | Parcel::Signal { .. })
        }
        _ => false,
    }
}

fn open_call(ctx: &Ctx<'_>, id: LocalId) -> Option<Call> {
    open_call_of(ctx.state(), id).cloned()
}

fn open_call_of(state: &Instance, id: LocalId) -> Option<&Call> {
    match &state.activity(id)?.state {
        ActivityState::Call(call) => Some(call),
        _ => None,
    }
}

/// Code of the outcome of an instance whose call has ended.
pub(crate) const CANCELLED: &str = "cancelled";

/// Ends the instance because its call has ended.
pub(crate) fn cancel(ctx: &mut Ctx<'_>) {
    back::finish_with(ctx, OutcomeClass::Terminated, CANCELLED, Cause::Caller, None, None);
}

/// Ends the instance because its caller went back to before the call: what it did is undone first. Of one that
/// is over, and of those that it called, nothing holds any more that was decided there.
pub(crate) fn undo(ctx: &mut Ctx<'_>, operator: &str, reason: Option<&str>) {
    if ctx.state().outcome().is_none() {
        return back::undone_by_caller(ctx, operator, reason);
    }
    if ctx.state().is_let_go() {
        return;
    }
    valid_decisions::let_go(ctx, operator);
    for child in called(ctx.state()) {
        let (operator, reason) = (operator.to_owned(), reason.map(str::to_owned));
        ctx.post(Parcel::UndoChild { child, operator, reason });
    }
}

/// Ends the instance instead of letting work go out, if a caller has ended or undone the call and the news of that is
/// still on its way. True if it did.
pub(crate) fn end_if_called_off(ctx: &mut Ctx<'_>, branch: LocalId) -> bool {
    let state = ctx.state();
    if state.outcome().is_some()
        || state.ending().is_some()
        || compensation::is_handler(state, branch)
    {
        return false;
    }
    match order_on_its_way(ctx) {
        Some(Parcel::CancelChild { .. }) => cancel(ctx),
        Some(Parcel::UndoChild { operator, reason, .. }) => undo(ctx, &operator, reason.as_deref()),
        _ => return false,
    }
    true
}

/// The newest parcel that ends or reopens this instance, or else one of its callers.
fn order_on_its_way(ctx: &Ctx<'_>) -> Option<Parcel> {
    let own = ctx.state().key();
    let concerns = |it: &&Parcel| {
        it.returns_into(own)
            || matches!(it, Parcel::CancelChild { child } | Parcel::UndoChild { child, .. } if *child == own)
    };
    account::called::inside(ctx, ctx.state().parent()?.instance, |caller| {
        let newest = caller.state().parcels().values().rev().find(concerns);
        newest.cloned().or_else(|| order_on_its_way(caller))
    })?
}

/// The caller came straight back to behind the call: what was decided here holds again.
pub(crate) fn redo(ctx: &mut Ctx<'_>) {
    valid_decisions::hold_again(ctx);
    for child in called(ctx.state()) {
        ctx.post(Parcel::RedoChild { child });
    }
}

/// Follows an order of the caller. Effects are dropped by the rule that every step passes.
pub(crate) fn obey(ctx: &mut Ctx<'_>, order: &CallerOrder) {
    match order {
        CallerOrder::Hold(suspension) => back::hold(ctx, suspension),
        CallerOrder::Release(suspension) => back::release(ctx, suspension),
        CallerOrder::Drop(_) => {}
    }
}

/// Tells called instances that are over if the flow went back to before their calls, or came straight back to
/// behind them.
pub(crate) fn tell_of_moves(ctx: &mut Ctx<'_>, before: &Instance) {
    if !ctx.events().iter().any(|event| valid_decisions::may_undo(before, event)) {
        return;
    }
    let went = ctx.events().iter().find_map(|event| match event {
        Event::Back(BackEvent::WentBack(went)) => {
            Some((went.operator.clone(), went.reason.clone()))
        }
        _ => None,
    });
    let (mut was, holds) = (called(before), called(ctx.state()));
    if went.is_none() {
        // The flow may come back by itself as soon as a child is over. One that sent it back knows that.
        was.extend(ctx.events().iter().filter_map(|event| match event {
            Event::Call(CallEvent::Completed(done)) => open_call_of(before, done.activity)?.child,
            _ => None,
        }));
    }
    let (operator, reason) = went.unwrap_or_default();
    was.retain(|child| !ctx.state().parcels().values().any(|it| it.returns_into(*child)));
    for child in was.difference(&holds).copied() {
        let (operator, reason) = (operator.clone(), reason.clone());
        ctx.post(Parcel::UndoChild { child, operator, reason });
    }
    let is_back = |event: &Event| matches!(event, Event::Back(BackEvent::WentStraightBack(_)));
    if ctx.events().iter().any(is_back) {
        for child in holds.difference(&was).copied() {
            ctx.post(Parcel::RedoChild { child });
        }
    }
}

/// Instances that visits that stand have called, and that are over.
fn called(state: &Instance) -> BTreeSet<Key> {
    state.visits_that_stand().into_iter().flat_map(|(_, visit)| visit.called.clone()).collect()
}
