//! `Prove` of `quorate.v1.PreviewService`: lets a search wait for its turn, and sends what it finds.
//!
//! A search belongs to its stream and keeps nothing. So it ends when its caller goes, and a caller whose node
//! has died asks another one.

mod pinned;
mod search;

use std::sync::Arc;
use std::time::Duration;

use access::Right;
use axum::body::Body;
use cluster::router::unavailable;
use engine::prove::ProofBounds;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use prost::Message;
use proto::v1;
use reads::queries::RunCases;
use tokio::sync::{Semaphore, mpsc, watch};
use tokio::time::{Instant, MissedTickBehavior, interval, timeout_at};
use tonic::{Response, Status};
use tower::service_fn;

use self::search::Search;
use super::{Handler, Methods, check_size, grpc, trial};
use crate::access::{Call, Pass, Rule, too_often};
use crate::error::{Answered, ApiError};
use crate::{Api, check};

/// Most searches that run on a node. All tenants share them, as they share its processors.
const SEARCHES_MAX: usize = 2;
/// Most proofs of a tenant that run or wait on a node.
const PROOFS_MAX: usize = 8;
/// Most of them that one caller has.
const OWN_PROOFS_MAX: usize = 3;
/// The time of a proof if the caller does not set one. A library waits a little longer for an answer.
const PROOF_MS: u64 = 4_000;
/// Longest time of a proof.
const PROOF_MS_MAX: u64 = 600_000;
/// Most memory that a caller may allow a search.
const MEMORY_BYTES_MAX: usize = 512 * 1024 * 1024;
/// Most detours that a caller may ask for.
const DETOURS_MAX: u8 = 3;
/// Time between two messages. They also keep proxies from closing the stream.
const PROGRESS_PAUSE: Duration = Duration::from_millis(250);
/// The answer is dropped if its caller does not take it for this long.
const STALL_TIMEOUT: Duration = Duration::from_secs(30);

static TURNS: Semaphore = Semaphore::const_new(SEARCHES_MAX);

pub(super) fn methods(to: &mut Methods) {
    let api = to.api.clone();
    let handler: Handler = Arc::new(move |request| {
        let api = api.clone();
        let opened = service_fn(move |request: tonic::Request<v1::ProveRequest>| {
            let pass = request.extensions().get().cloned();
            let opened = Box::pin(open(api.clone(), pass, request.into_inner()));
            async move { Ok::<_, Status>(Response::new(opened.await?.map_err(Status::from).boxed())) }
        });
        Box::pin(async move { grpc().server_streaming(opened, request).await.map(Body::new) })
    });
    to.handlers.insert(proto::PROVE.to_owned(), handler);
}

async fn open(
    api: Api,
    pass: Option<Pass>,
    request: v1::ProveRequest,
) -> Answered<impl Stream<Item = Answered<v1::Proof>>> {
    let api = api.for_stream(pass, Rule::of(proto::PROVE), Call::has_right).await?;
    check_size(proto::PROVE, request.encoded_len())?;
    let search = prepare(&api, request).await?;
    let local = api.local()?;
    let take = |caller, max| local.proofs.take(caller, "proofs", max);
    let own = api.call.as_ref().map(|it| take(&it.pass.caller.user, OWN_PROOFS_MAX)).transpose()?;
    let (seats, stops) = ((own, take("", PROOFS_MAX)?), local.router.draining.clone());
    let (messages, mut receiver) = mpsc::channel(1);
    tokio::spawn(async move {
        let (told, latest) = watch::channel(waiting());
        let answer = tokio::select! {
            answer = in_turn(search, told) => answer,
            error = api.revoked() => Err(error),
            () = stops.cancelled() => Err(ApiError::not_ready()),
            () = tell(latest, &messages) => return,
        };
        drop(seats);
        // A caller who does not get this has only messages that say that the search goes on.
        let _ = messages.send_timeout(answer, STALL_TIMEOUT).await;
    });
    Ok(stream::poll_fn(move |context| receiver.poll_recv(context)))
}

/// Refuses what a trial would refuse, and waits until this node knows all that the leader knows.
async fn prepare(api: &Api, request: v1::ProveRequest) -> Answered<Search> {
    let bounds = bounds_of(&request)?;
    let time = check::number("wait_ms", request.wait_ms, PROOF_MS, PROOF_MS_MAX)?;
    let time = Duration::from_millis(time);
    let of = trial::tried(api, request.definition_key, request.resources).await?;
    let (position, _) = api.read(RunCases { of: of.clone(), cases: Vec::new() }, None).await?;
    let router = &api.local()?.router;
    let (group, until) = (&router.groups.first, Instant::now() + router.config.request_timeout());
    if !group.wait_applied(position.unwrap_or_default().index, until).await {
        return Err(unavailable("this node is behind; ask again").into());
    }
    Ok(Search {
        of,
        bounds,
        time,
        until: std::time::Instant::now() + time,
        now: api.now()?,
        reads: router.reads.clone(),
        reader: group.reader.clone(),
        reads_all_tables: api.has_for_all(Right::Deploy),
    })
}

fn bounds_of(request: &v1::ProveRequest) -> Answered<ProofBounds> {
    let usual = ProofBounds::default();
    let detours = request.detours.unwrap_or(usual.detours_max.into());
    let detours = check::number("detours", detours.into(), 0, DETOURS_MAX.into())?;
    let mib = |bytes: usize| (bytes >> 20) as u64;
    let (given, max) = (request.memory_mib.into(), mib(MEMORY_BYTES_MAX));
    let memory = check::number("memory_mib", given, mib(usual.bytes_max), max)?;
    Ok(ProofBounds { detours_max: detours as u8, bytes_max: (memory as usize) << 20 })
}

/// The answer for somebody who cancels before the search has begun.
fn waiting() -> v1::Proof {
    v1::Proof {
        verdict: "not_finished".to_owned(),
        is_searching: true,
        gaps: vec![v1::ProofGap { kind: "cancelled".to_owned(), ..v1::ProofGap::default() }],
        ..v1::Proof::default()
    }
}

/// Runs a search on a thread of its own. It ends soon after nobody listens to `told`.
async fn in_turn(search: Search, told: watch::Sender<v1::Proof>) -> Answered<v1::Proof> {
    let Ok(Ok(turn)) = timeout_at(search.until.into(), TURNS.acquire()).await else {
        return Err(too_often("proofs on this node", Duration::from_secs(1)));
    };
    let (done, answer) = tokio::sync::oneshot::channel();
    let thread = std::thread::Builder::new().name("proof".to_owned()).spawn(move || {
        // The turn is over only when the memory of the search is free again.
        let (answer, _turn) = (search.run(&told), turn);
        let _gone = done.send(answer);
    });
    thread.map_err(|why| unavailable(format!("the search gets no thread: {why}")))?;
    answer.await.map_err(|_| ApiError::internal("the search has failed".to_owned()))?
}

/// Sends the latest answer again and again, until the caller has gone. A slow caller misses some.
async fn tell(latest: watch::Receiver<v1::Proof>, to: &mpsc::Sender<Answered<v1::Proof>>) {
    let mut ticks = interval(PROGRESS_PAUSE);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            _ = ticks.tick() => drop(to.try_send(Ok(latest.borrow().clone()))),
            () = to.closed() => return,
        }
    }
}
