//! Opens and changes dispatches, and says whose turn it is in each queue.
//!
//! A key has one content. It is made from its request, so that holds even after a restore, when ids are
//! given out a second time.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{EventName, Receiver};
use serde_json::{Value as Json, json};
use uuid::Uuid;

use super::request::{self, Data};
use super::synchronous;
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
pub(super) fn open(ctx: &mut Ctx<'_>, dispatch: Dispatch, mut data: Data) -> LocalId {
    if dispatch.kind == DispatchKind::Notify {
        data.insert("sequence".into(), (ctx.state().notified(&dispatch) + 1).into());
    }
    let id = ctx.next_id();
    let (dispatch, data) = keyed(ctx, id, dispatch, data);
    write(ctx, id, Dispatch { opened_at: time(ctx, &dispatch), ..dispatch }, data)
}

/// Gives a dispatch the key for its request. A try or a call also names its operation, which stays the
/// same if it is asked again about other data.
pub(super) fn keyed(
    ctx: &Ctx<'_>,
    id: LocalId,
    dispatch: Dispatch,
    mut data: Data,
) -> (Dispatch, Data) {
    // One work item can have the same event twice, so the key has the id too. Only a start whose handler
    // hears of no cancel keeps its key when it is tried again after a long time.
    let lasting = dispatch
        .reservation()
        .filter(|it| it.event == EventName::BeforeStart && !dispatch.options.cancel);
    let turn = lasting.map_or(json!(id), |it| json!([it.twin]));
    let state = ctx.state();
    let operation = request::digest(&json!([dispatch.key, state.key(), state.started_at(), turn]));
    if dispatch.needs_answer() && !matches!(dispatch.receiver, Receiver::Host(_)) {
        let operation = origin(ctx).map_or(operation, |origin| {
            let Dispatch { node, event, handler, receiver, .. } = &dispatch;
            let place = json!([state.definition().key, node, event, handler, receiver.name()]);
            request::digest(&json!([origin, place, turn]))
        });
        data.insert("operation_key".into(), operation.to_string().into());
    }
    let content = (!planted::has(planted::Lapse::KeyWithoutData)).then_some(&data);
    (Dispatch { key: request::digest(&json!([operation, content])), ..dispatch }, data)
}

/// The calls that lead to a called instance, and the root of its family. A call that is made again after a
/// restore starts an instance with another key, but with the same origin. None if there is no caller.
fn origin(ctx: &Ctx<'_>) -> Option<Json> {
    let (mut parent, mut calls) = (ctx.state().parent()?, Vec::new());
    loop {
        calls.push(parent.call);
        let caller = ctx.library.instance(parent.instance)?;
        let Some(next) = caller.parent() else {
            return Some(json!([ctx.library.tenant(), caller.key(), caller.started_at(), calls]));
        };
        parent = next;
    }
}

/// A try has the time at which its values were computed.
fn time(ctx: &Ctx<'_>, dispatch: &Dispatch) -> Millis {
    if dispatch.reservation().is_some() { ctx.clock } else { ctx.now }
}

/// True if the open dispatch `id` has this very request. The first half of a key says that.
pub(super) fn is_repeat(ctx: &Ctx<'_>, id: LocalId, dispatch: &Dispatch, data: &Data) -> bool {
    let (new, _) = keyed(ctx, id, dispatch.clone(), data.clone());
    new.key.as_u64_pair().0 == ctx.state().dispatches()[&id].key.as_u64_pair().0
}

/// Makes the call of an open dispatch with this request: under its key if it is the same, else under a
/// new one.
pub(super) fn rewrite(ctx: &mut Ctx<'_>, id: LocalId, dispatch: Dispatch, data: Data) -> LocalId {
    let old = ctx.state().dispatches()[&id].clone();
    let (mut dispatch, data) = keyed(ctx, id, dispatch, data);
    let content = dispatch.key.as_u64_pair().0;
    (dispatch.key, dispatch.opened_at) = if content == old.key.as_u64_pair().0 {
        (old.key, old.opened_at)
    } else {
        // Data that come back after others are news to the receiver, so they must not get their first key.
        let after = request::digest(&json!([dispatch.key, old.key])).as_u64_pair().1;
        (Uuid::from_u64_pair(content, after), time(ctx, &dispatch))
    };
    dispatch.progress = Progress { failures: 0, ..old.progress.clone() };
    write(ctx, id, dispatch, data)
}

/// Makes the call of an open dispatch again, with the key and the request that the store has.
pub(super) fn send_again(ctx: &mut Ctx<'_>, id: LocalId) -> LocalId {
    change(ctx, id, DispatchState::Queued, |it| it.failures = 0);
    id
}

/// Makes the call of a job again after an incident. If the receiver may have acted, other data would make
/// it act twice. So they go out only if the command itself brings them.
pub(super) fn open_again(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    dispatch: Dispatch,
    data: Data,
) -> LocalId {
    let (state, old) = (ctx.state(), ctx.state().dispatches()[&id].clone());
    if !old.progress.may_have_acted || is_repeat(ctx, id, &dispatch, &data) {
        return rewrite(ctx, id, dispatch, data);
    }
    let job = match old.kind {
        DispatchKind::Call(job) => state.activity(job),
        _ => None,
    };
    let node = job.map(|it| it.element);
    let has_changed = job.is_some_and(|it| state.changed_since(it.revision).next().is_some());
    let doubt = format!("{} may have carried out the call {}", old.receiver.name(), old.key);
    if ctx.events().iter().any(|fact| matches!(fact, Event::Variable(_))) {
        let message = format!(
            "{doubt}; the new data go out under another key, so check that it does not act twice"
        );
        ctx.warn("CALL_REPLACED", node, message);
        return rewrite(ctx, id, dispatch, data);
    }
    if has_changed {
        let message = format!(
            "{doubt}, so it is sent again as it was, though variables have changed since; only a resolve \
             that brings variables sends the present ones"
        );
        ctx.warn("CALL_UNCHANGED", node, message);
    }
    send_again(ctx, id)
}

/// Stores a dispatch that has its key.
pub(super) fn write(
    ctx: &mut Ctx<'_>,
    id: LocalId,
    mut dispatch: Dispatch,
    mut data: Data,
) -> LocalId {
    if !matches!(dispatch.receiver, Receiver::Host(_)) {
        data.entry("event_key").or_insert_with(|| dispatch.key.to_string().into());
        data.entry("phase").or_insert_with(|| dispatch.phase().into());
        data.extend(request::object(json!({"event": dispatch.event, "handler": dispatch.handler})));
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
        _ if state == DispatchState::Reserved && synchronous::is_call(dispatch) => {
            Some(synchronous::UNUSED_MS)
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
