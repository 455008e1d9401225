//! Opens and changes dispatches, and says whose turn it is in each queue.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{EventName, Receiver};
use serde_json::{Value as Json, json};

use super::request::{self, Data};
use crate::Measure;
use crate::ctx::Ctx;
use crate::event::{
    Dispatch, DispatchChanged, DispatchKind, DispatchOpened, DispatchState, Event, Progress,
};
use crate::instance::Instance;
use crate::key::{Key, LocalId, Millis};
use crate::rejection::Rejection;

/// How long a try waits for a worker, unless its handler says otherwise.
const WORKER_TIMEOUT_MS: u64 = 8_000;

/// How long a start that was not committed keeps its tries. Nothing else would ever close them.
const PROPOSAL_EXPIRES_MS: u64 = 24 * 60 * 60 * 1_000;

/// Opens a dispatch under a new key.
pub(super) fn open(ctx: &mut Ctx<'_>, mut dispatch: Dispatch, mut data: Data) -> LocalId {
    let (id, state) = (ctx.next_id(), ctx.state());
    // One work item can have the same event twice, so the key has the id too. Only a start whose handler
    // hears of no cancel keeps its key when it is tried again after a long time.
    let lasting = dispatch
        .reservation()
        .filter(|it| it.event == EventName::BeforeStart && !dispatch.options.cancel);
    let turn = lasting.map_or(json!(id), |it| json!([it.twin]));
    dispatch.key = request::digest(&json!([dispatch.key, state.key(), state.started_at(), turn]));
    dispatch.opened_at = ctx.now;
    if dispatch.kind == DispatchKind::Notify {
        data.insert("sequence".into(), (state.notified(&dispatch) + 1).into());
    }
    write(ctx, id, dispatch, data)
}

/// Makes the call of a dispatch again, under the same key.
pub(super) fn open_again(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    dispatch: Dispatch,
    data: Data,
) -> LocalId {
    let Dispatch { key, opened_at, ref progress, .. } = *ctx.state().dispatches()[&id];
    let progress = Progress { failures: 0, ..progress.clone() };
    write(ctx, id, Dispatch { key, opened_at, progress, ..dispatch }, data)
}

fn write(ctx: &mut Ctx<'_>, id: LocalId, mut dispatch: Dispatch, mut data: Data) -> LocalId {
    if !matches!(dispatch.receiver, Receiver::Host(_)) {
        data.entry("event_key").or_insert_with(|| dispatch.key.to_string().into());
        data.extend(request::object(json!({"event": dispatch.event, "phase": dispatch.phase(), "handler": dispatch.handler})));
    }
    let (state, own) = (ctx.state(), queue(ctx.state(), &dispatch));
    let is_before =
        |it: &Arc<Dispatch>| it.progress.state.is_under_way() && queue(state, it) == own;
    let waits = dispatch.after.is_some()
        || (own.is_some() && own == leased(state))
        || (own.is_some() && state.dispatches().values().rev().any(is_before));
    dispatch.progress = progress(
        ctx,
        &dispatch,
        if waits { DispatchState::Queued } else { DispatchState::Calling },
    );
    ctx.emit(DispatchOpened {
        id,
        dispatch: Arc::new(dispatch),
        request: Json::Object(data).to_string(),
    });
    id
}

/// Gives a dispatch another state. `edit` changes what else is new.
pub(super) fn change(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    state: DispatchState,
    edit: impl FnOnce(&mut Progress),
) {
    let mut progress = progress(ctx, &ctx.state().dispatches()[&id], state);
    edit(&mut progress);
    ctx.emit(DispatchChanged { id, progress });
}

/// The progress of a dispatch that gets this state now.
fn progress(ctx: &Ctx<'_>, dispatch: &Dispatch, state: DispatchState) -> Progress {
    let lasts_ms = match (dispatch.reservation(), &dispatch.receiver) {
        (Some(_), Receiver::Worker(_)) if state == DispatchState::Calling => {
            dispatch.options.timeout_ms.or(Some(WORKER_TIMEOUT_MS))
        }
        (Some(_), _) if !state.is_under_way() && !state.is_closed() => {
            dispatch.options.expires_ms.or(ctx.state().proposal().map(|_| PROPOSAL_EXPIRES_MS))
        }
        _ => None,
    };
    let until = lasts_ms.map(|ms| Millis(ctx.now.0 + ms));
    Progress {
        state,
        until,
        fence: dispatch.progress.fence + 1,
        at: ctx.now,
        ..dispatch.progress.clone()
    }
}

/// Dispatches of an instance that are called one after the other.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Queue<'a> {
    Handler(&'a str, &'a Receiver),
    ExclusiveJobs,
}

fn queue<'a>(state: &Instance, dispatch: &'a Dispatch) -> Option<Queue<'a>> {
    match dispatch.kind {
        DispatchKind::Try(_) => None,
        DispatchKind::Call(job) => state.job(job)?.exclusive.then_some(Queue::ExclusiveJobs),
        _ => Some(Queue::Handler(&dispatch.handler, &dispatch.receiver)),
    }
}

/// The queue that waits for a worker, if a worker has an exclusive job.
fn leased(state: &Instance) -> Option<Queue<'static>> {
    (state.activities().sum(Measure::ExclusiveLeased) > 0).then_some(Queue::ExclusiveJobs)
}

/// Lets every dispatch be called whose turn it is.
pub(super) fn advance_queues(ctx: &mut Ctx<'_>) -> Result<(), Rejection> {
    if !ctx
        .events()
        .iter()
        .any(|fact| matches!(fact, Event::Dispatch(_) | Event::Job(_) | Event::Activity(_)))
    {
        return Ok(());
    }
    if ctx.next_id().0 > Key::LOCAL_MAX {
        let reason = "the instance has used all of its ids".to_owned();
        return Err(Rejection::OperationNotPossible { operation: "a dispatch", reason });
    }
    let state = ctx.state();
    let under_way = || state.dispatches().iter().filter(|(_, it)| it.progress.state.is_under_way());
    let is_queued = |it: &Dispatch| it.progress.state == DispatchState::Queued;
    let heads = || under_way().map(|(_, it)| it).filter(|it| !is_queued(it));
    let mut busy: BTreeSet<_> =
        heads().filter_map(|it| queue(state, it)).chain(leased(state)).collect();
    // Nothing waits for another queue whose receiver fails, or for a worker that may never come.
    let failing: BTreeSet<_> =
        heads().filter(|it| it.progress.failures > 0).filter_map(|it| queue(state, it)).collect();
    let comes_soon = |it: &Arc<Dispatch>| {
        it.progress.state.is_under_way()
            && !matches!(it.receiver, Receiver::Worker(_))
            && queue(state, it).is_none_or(|queue| !failing.contains(&queue))
    };
    let next = under_way().filter(|(_, it)| {
        is_queued(it)
            && queue(state, it).is_none_or(|queue| busy.insert(queue))
            && !it.after.and_then(|id| state.dispatches().get(&id)).is_some_and(comes_soon)
    });
    for id in next.map(|(id, _)| *id).collect::<Vec<_>>() {
        change(ctx, id, DispatchState::Calling, |_| {});
    }
    Ok(())
}
