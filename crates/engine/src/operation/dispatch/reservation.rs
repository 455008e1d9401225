//! Ends tries. Each is confirmed or cancelled in the step that closes it, so it is never both.

use bpmn::{EventName, HandlerOptions};

use super::happening::{Happening, branches_around};
use super::record;
use super::request::{self, Data};
use crate::command::Operator;
use crate::ctx::Ctx;
use crate::event::{
    AssignedHow, BackEvent, Dispatch, DispatchKind, DispatchState, Event, ItemChange, ItemChanged,
    Progress, Reservation, TaskEvent, TokenEvent,
};
use crate::instance::{Instance, Status};
use crate::key::LocalId;
use crate::operation::{is_admin, may_act};
use crate::rejection::Rejection;

/// The ids that a try was sent with.
pub(super) fn identity(reservation: &Reservation) -> Data {
    serde_json::from_str(&reservation.identity).expect("it was written from such an object")
}

/// The operation of a try is committed with this step.
pub(super) fn confirm(ctx: &mut Ctx<'_>, id: LocalId, happening: &Happening) {
    let tried = ctx.state().dispatches()[&id].clone();
    record::change(ctx, id, DispatchState::Confirmed, |_| {});
    if tried.options.confirm {
        let data = request::of(ctx, happening, &tried.options);
        tell(ctx, &tried, DispatchKind::Confirm, data, None);
    }
}

/// Confirms what was reserved for an event by handlers that have been removed since.
pub(super) fn confirm_removed(ctx: &mut Ctx<'_>, happening: &Happening) {
    let event = (happening.event.pre_event(), happening.visit);
    let removed = tries(ctx.state(), |tried, it| {
        matches!(tried.progress.state, DispatchState::Reserved | DispatchState::WeakBlocked)
            && (Some(it.event), it.visit) == event
            && (it.item.is_none() || it.item == happening.item)
            && happening.asked.iter().all(|named| named.name != tried.handler)
    });
    removed.into_iter().for_each(|id| confirm(ctx, id, happening));
}

/// True if the handler of a try wants a cancel, and may have something to give back.
pub(super) fn is_owed_a_cancel(tried: &Dispatch) -> bool {
    tried.options.cancel && (tried.progress.may_have_acted || tried.progress.state.is_under_way())
}

/// Cancels tries, the newest first. Returns the last cancel that is sent.
pub(super) fn cancel(ctx: &mut Ctx<'_>, ids: &[LocalId], cause: &str) -> Option<LocalId> {
    let mut last = None;
    for id in ids.iter().rev() {
        let tried = ctx.state().dispatches()[id].clone();
        record::change(ctx, *id, DispatchState::Cancelled, |it| {
            it.message = Some(cause.to_owned())
        });
        if let Some(reservation) = tried.reservation().filter(|_| is_owed_a_cancel(&tried)) {
            let mut data = identity(reservation);
            data.insert("cause".into(), cause.into());
            last = Some(tell(ctx, &tried, DispatchKind::Cancel, data, last));
        }
    }
    last
}

/// Opens the confirm or the cancel of a try. Nobody waits for it, so it has the retries of a post-event.
fn tell(
    ctx: &mut Ctx<'_>,
    tried: &Dispatch,
    kind: DispatchKind,
    mut data: Data,
    after: Option<LocalId>,
) -> LocalId {
    data.insert("event_key".into(), tried.key.to_string().into());
    let options = HandlerOptions { retries: None, ..tried.options.clone() };
    record::open(
        ctx,
        Dispatch { kind, after, options, progress: Progress::default(), ..tried.clone() },
        data,
    )
}

fn tries(state: &Instance, is_wanted: impl Fn(&Dispatch, &Reservation) -> bool) -> Vec<LocalId> {
    let found = state
        .dispatches()
        .iter()
        .filter(|(_, it)| it.reservation().is_some_and(|asked| is_wanted(it, asked)));
    found.map(|(id, _)| *id).collect()
}

/// Cancels the tries whose operation can't come any more after this step.
pub(super) fn cancel_outdated(ctx: &mut Ctx<'_>, before: &Instance) {
    if ctx.state().dispatches().is_empty() || !ctx.events().iter().any(Event::is_seen) {
        return;
    }
    let closed = tries(ctx.state(), |tried, it| !can_come(ctx, before, tried, it));
    cancel(ctx, &closed, "closed");
    let given_away = |item| ctx.events().iter().any(|fact| gives_away(fact) == Some(item));
    let moved =
        tries(ctx.state(), |tried, it| tried.options.cancel && it.asked_at.is_some_and(given_away));
    cancel(ctx, &moved, "transferred");
}

/// The open visits that the try of a skip may have been for: those of its node, within its branch.
pub(super) fn open_visits(state: &Instance, it: &Reservation) -> Vec<u32> {
    let open = state.activities().values().filter(|open| {
        it.visit.is_some_and(|(element, _)| element == open.element)
            && branches_around(state, open.branch).any(|id| id == it.branch)
    });
    open.map(|open| open.visit).collect()
}

/// The work item that a fact takes from its holder for good.
fn gives_away(fact: &Event) -> Option<LocalId> {
    match fact {
        Event::Task(TaskEvent::Unclaimed(it)) => Some(it.task),
        Event::Task(TaskEvent::ItemChanged(ItemChanged {
            item,
            change: ItemChange::Assigned(new),
            ..
        })) => {
            (!matches!(new.how, AssignedHow::Delegated | AssignedHow::Resolved)).then_some(*item)
        }
        _ => None,
    }
}

/// True if the operation of a try is still expected. In doubt, a try stays if its handler can't give
/// anything back, because that handler would act again under a new key.
fn can_come(ctx: &Ctx<'_>, before: &Instance, tried: &Dispatch, it: &Reservation) -> bool {
    let state = ctx.state();
    let is_pending = |item| state.item(item).is_some_and(|(_, it)| it.is_pending());
    let went_back =
        || ctx.events().iter().any(|fact| matches!(fact, Event::Back(BackEvent::WentBack(_))));
    match (it.event, it.visit, it.item) {
        _ if state.status() == Status::Finished => false,
        (EventName::BeforeStart, ..) => false,
        (EventName::BeforeTerminate | EventName::BeforeWithdraw, ..) => {
            identity(it)["generation"] == state.generation()
        }
        (EventName::BeforeRetract, ..) => {
            let went_on =
                ctx.events().iter().any(|fact| matches!(fact, Event::Task(TaskEvent::Decided(_))));
            !went_back()
                && (!went_on || !tried.options.cancel || tried.progress.state.is_under_way())
        }
        (_, _, Some(item)) => is_pending(item),
        // A skip failed, and the node waits for a person. Or another branch has made that visit.
        (_, Some((element, visit)), None) if state.visits(element) >= visit => {
            let moves = |fact: &Event| matches!(fact, Event::Token(TokenEvent::FlowTaken(taken)) if taken.branch == it.branch);
            let is_alive = state.branches().get(&it.branch).is_some_and(|it| !it.at.is_over());
            !open_visits(state, it).is_empty()
                || (open_visits(before, it).is_empty()
                    && is_alive
                    && !went_back()
                    && !ctx.events().iter().any(moves))
        }
        _ => it.asked_at.filter(|_| tried.options.cancel).map_or_else(|| !went_back(), is_pending),
    }
}

/// A person will not repeat a blocked command: for one work item, or with id 0 for the whole instance.
pub(super) fn give_up(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    operator: &Operator,
) -> Result<(), Rejection> {
    let (state, is_admin) = (ctx.state(), is_admin(ctx, operator));
    let ids = if id == LocalId(0) {
        tries(state, |tried, it| {
            tried.options.cancel && (is_admin || it.asked_by.as_ref() == Some(&operator.user))
        })
    } else {
        let (task, item) = state.item(id).ok_or(Rejection::TaskNotOpen(id))?;
        if !is_admin {
            may_act(&item.data, operator)?;
        }
        let visit = state.activity(task).map(|task| (task.element, task.visit));
        tries(state, |tried, it| {
            tried.options.cancel
                && (it.asked_at == Some(id) || (it.item.is_none() && it.visit == visit))
        })
    };
    if ids.is_empty() {
        ctx.warn(
            "NOTHING_RESERVED",
            None,
            format!("no handler with cancel holds a reservation for {}", operator.user),
        );
    }
    cancel(ctx, &ids, "given_up");
    Ok(())
}
