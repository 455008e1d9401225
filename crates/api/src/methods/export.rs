//! `quorate.v1.ExportService`: sends the progress of an export, and then its file.

use std::io::Read;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use cluster::router::unavailable;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use proto::v1;
use proto::v1::export_part::Part;
use raft_store::CardKind;
use tokio::sync::mpsc;
use tonic::{Response, Status};
use tower::service_fn;

use super::{Handler, Methods, grpc};
use crate::Api;
use crate::access::{Call, Pass, Rule};
use crate::error::{Answered, ApiError};
use crate::export::{Asked, Export, blocking, unwritten};

/// Most exports of one caller on one node.
const OWN_EXPORTS_MAX: usize = 2;
/// Most exports of a tenant on one node.
const EXPORTS_MAX: usize = 4;
/// An export ends if its caller takes nothing for this long, because it holds room on the disk.
const STALL_TIMEOUT: Duration = Duration::from_secs(120);
/// Most bytes of one message.
const PIECE_BYTES: u64 = 256 * 1024;

type Parts = mpsc::Sender<Answered<v1::ExportPart>>;

pub(super) fn methods(to: &mut Methods) {
    let api = to.api.clone();
    let handler: Handler = Arc::new(move |request| {
        let api = api.clone();
        let opened = service_fn(move |request: tonic::Request<v1::ExportInstancesRequest>| {
            let pass = request.extensions().get().cloned();
            let opened = Box::pin(open(api.clone(), pass, request.into_inner()));
            async move { Ok::<_, Status>(Response::new(opened.await?.map_err(Status::from).boxed())) }
        });
        Box::pin(async move { grpc().server_streaming(opened, request).await.map(Body::new) })
    });
    to.handlers.insert(proto::EXPORT_INSTANCES.to_owned(), handler);
}

async fn open(
    api: Api,
    pass: Option<Pass>,
    request: v1::ExportInstancesRequest,
) -> Answered<impl Stream<Item = Answered<v1::ExportPart>>> {
    let api = api.for_stream(pass, Rule::of(proto::EXPORT_INSTANCES), Call::has_right).await?;
    let search = |filter| super::search::search(CardKind::Instance, Some(filter), None, None);
    let asked = Asked::of(&api, request, search).await?;
    let local = api.local()?;
    let take = |caller, max| local.exports.take(caller, "exports", max);
    let own =
        api.call.as_ref().map(|it| take(&it.pass.caller.user, OWN_EXPORTS_MAX)).transpose()?;
    let (seats, stops) = ((own, take("", EXPORTS_MAX)?), local.router.draining.clone());
    let (parts, mut receiver) = mpsc::channel(2);
    tokio::spawn(async move {
        let sent = tokio::select! {
            sent = Box::pin(send_all(&api, &asked, &parts)) => sent,
            error = api.clone().revoked() => Err(error),
            () = stops.cancelled() => Err(ApiError::not_ready()),
            () = parts.closed() => Ok(()),
        };
        drop(seats);
        if let Err(error) = sent {
            // A caller who does not get this has fewer bytes than the head says, or no head.
            let _ = parts.send_timeout(Err(error), STALL_TIMEOUT).await;
        }
    });
    Ok(stream::poll_fn(move |context| receiver.poll_recv(context)))
}

async fn send_all(api: &Api, asked: &Asked, parts: &Parts) -> Answered<()> {
    // A slow caller misses some of the progress.
    let tell = |it| drop(parts.try_send(Ok(v1::ExportPart { part: Some(Part::Progress(it)) })));
    let (head, file) = Export { api, asked, tell: &tell }.make().await?;
    send(parts, Part::Head(head)).await?;
    let file = Arc::new(file);
    loop {
        let (file, mut piece) = (file.clone(), Vec::new());
        let read = move || file.take(PIECE_BYTES).read_to_end(&mut piece).map(|_| piece);
        match blocking(|| read().map_err(unwritten)).await? {
            piece if piece.is_empty() => return Ok(()),
            piece => send(parts, Part::Content(piece)).await?,
        }
    }
}

async fn send(parts: &Parts, part: Part) -> Answered<()> {
    let sent = parts.send_timeout(Ok(v1::ExportPart { part: Some(part) }), STALL_TIMEOUT).await;
    sent.map_err(|_| unavailable("the caller no longer reads the export").into())
}
