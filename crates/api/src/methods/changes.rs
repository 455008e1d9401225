//! The stream that says which instances change. It picks its part from the looks that all streams share.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use actors::request::Failure;
use axum::body::Body;
use engine::Key;
use futures::{Stream, StreamExt, TryStreamExt, stream};
use proto::v1;
use tokio::sync::broadcast::error::{RecvError, TryRecvError};
use tokio::time::{Instant, timeout_at};
use tonic::{Response, Status};
use tower::service_fn;

use super::{Handler, Methods, grpc};
use crate::access::{Listener, Pass};
use crate::error::{Answered, ApiError};
use crate::local::Seat;
use crate::{Api, cursor};
use cluster::router::Looks;
use reads::convert;
use reads::queries::Changed;

/// A stream sends a message without instances after this silence.
const HEARTBEAT: Duration = Duration::from_secs(15);
/// How often a silent stream checks its credentials. It also does before each message.
const CREDENTIALS_PAUSE: Duration = Duration::from_secs(5);
/// Most streams of one caller on one node.
const STREAMS_MAX: usize = 32;
/// Most streams of a node where nobody signs in.
const OPEN_STREAMS_MAX: usize = 4_096;
/// Most instances of a message. Beyond it, the message only says that it has missed some.
const INSTANCES_MAX: usize = 500;

pub(super) fn methods(to: &mut Methods) {
    let api = to.api.clone();
    let handler: Handler = Arc::new(move |request| {
        let api = api.clone();
        let opened = service_fn(move |request: tonic::Request<v1::WatchChangesRequest>| {
            let opened =
                open(api.clone(), request.extensions().get().cloned(), request.into_inner());
            async move { Ok::<_, Status>(Response::new(opened.await?.map_err(Status::from).boxed())) }
        });
        Box::pin(async move { grpc().server_streaming(opened, request).await.map(Body::new) })
    });
    to.handlers.insert(proto::WATCH_CHANGES.to_owned(), handler);
}

async fn open(
    api: Api,
    pass: Option<Pass>,
    request: v1::WatchChangesRequest,
) -> Answered<impl Stream<Item = Answered<v1::Changes>>> {
    let (listener, local) = (Listener::of(&api, pass)?, api.local()?);
    let from = cursor::indexes(request.cursor.as_deref())?;
    let (caller, max) =
        listener.pass.as_ref().map_or(("", OPEN_STREAMS_MAX), |it| (&it.caller.user, STREAMS_MAX));
    let _seat = local.streams.take(caller, "streams of changes", max)?;
    let (first, looks) = local.router.watch_changes(from).await;
    let (until, instances) = (first.until.clone(), BTreeSet::new());
    let mut watch = Watch { listener, looks, until, instances, missed: false, _seat };
    watch.listener.renew().await?;
    watch.add(&first);
    let first = watch.message();
    let rest = stream::try_unfold((watch, api.ready), async |(mut watch, mut ready)| {
        let message = tokio::select! {
            message = watch.next() => message?,
            _ = ready.wait_for(|serves| !serves) => return Err(ApiError::not_ready()),
        };
        Ok(Some((message, (watch, ready))))
    });
    Ok(stream::iter([Ok(first)]).chain(rest))
}

/// An open stream, with what its next message says.
struct Watch {
    listener: Listener,
    looks: Looks,
    until: Vec<u64>,
    instances: BTreeSet<Key>,
    missed: bool,
    _seat: Seat,
}

impl Watch {
    async fn next(&mut self) -> Answered<v1::Changes> {
        let heartbeat = Instant::now() + HEARTBEAT;
        while !self.has_news() && Instant::now() < heartbeat {
            let check = heartbeat.min(Instant::now() + CREDENTIALS_PAUSE);
            timeout_at(check, self.wait_for_news()).await.unwrap_or(Ok(()))?;
            // With other rights, the caller sees other instances.
            self.missed |= self.listener.renew().await?;
        }
        Ok(self.message())
    }

    async fn wait_for_news(&mut self) -> Answered<()> {
        while !self.has_news() {
            match self.looks.recv().await {
                Ok(changed) => self.add(&changed),
                Err(RecvError::Lagged(_)) => self.missed = true,
                Err(RecvError::Closed) => {
                    let message = "this node stops or hears no leader; go on at another one".into();
                    return Err(Failure::Unavailable { message }.into());
                }
            }
        }
        // What has waited for a slow caller goes into the same message.
        loop {
            match self.looks.try_recv() {
                Ok(changed) => self.add(&changed),
                Err(TryRecvError::Lagged(_)) => self.missed = true,
                Err(TryRecvError::Empty | TryRecvError::Closed) => return Ok(()),
            }
        }
    }

    fn has_news(&self) -> bool {
        self.missed || !self.instances.is_empty()
    }

    fn add(&mut self, changed: &Changed) {
        // The first look may end before the place where this stream began.
        self.until.resize(self.until.len().max(changed.until.len()), 0);
        self.until.iter_mut().zip(&changed.until).for_each(|(own, new)| *own = *new.max(own));
        self.missed |= changed.missed;
        for keys in self.listener.audiences.iter().filter_map(|it| changed.instances.get(it)) {
            self.missed |= keys.len().max(self.instances.len()) > INSTANCES_MAX;
            if !self.missed {
                self.instances.extend(keys);
            }
        }
    }

    fn message(&mut self) -> v1::Changes {
        let instances = std::mem::take(&mut self.instances);
        let missed = std::mem::take(&mut self.missed) || instances.len() > INSTANCES_MAX;
        v1::Changes {
            instance_keys: instances.into_iter().filter(|_| !missed).map(convert::key).collect(),
            cursor: cursor::of_indexes(&self.until),
            missed,
        }
    }
}
