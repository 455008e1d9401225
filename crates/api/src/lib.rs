//! The APIs of a node: gRPC and REST on one port.
//!
//! This module converts and checks, and decides nothing about a process. Every request goes to the router
//! through `Api::ask` or `Api::read`, where its rights are checked.

#![allow(missing_docs, reason = "only the program uses this crate")]

pub mod access;
pub mod backend;
mod check;
mod claims;
pub mod orders;
mod cursor;
mod input;
mod directory;
pub mod error;
mod export;
#[cfg(test)]
mod fixtures;
pub mod inbound;
mod local;
mod methods;
pub mod order_item;
pub mod overload;
pub mod agreement;
mod reply;
mod rest;
mod scim;
mod test_clock;

pub use methods::{HandoverPart, object_name};

pub use local::{CreatedHere, Local};

use std::convert::Infallible;
use std::sync::Arc;
use std::time::Duration;

use actors::request::{Answer, AnswerBody, Ask, Failure, Start};
use axum::BoxError;
use axum::body::{Body, Bytes, HttpBody};
use axum::http::Request;
use axum::response::Response;
use engine::View;
use futures::FutureExt;

use proto::v1;
use tokio::sync::watch;
use tower::{Service, ServiceExt, service_fn};

use crate::backend::Backend;
use crate::error::{Answered, ApiError};
use crate::overload::Class;
use cluster::spans;
use reads::convert;
use reads::queries::{AnyQuery, Query, Read, ReadAnswer};

/// An answer, and the position of the log at which it is true.
type Replied = (Option<v1::Position>, AnswerBody);

type CountFn = dyn Fn(&'static str, Class, &str, Duration) + Send + Sync;

/// A command with the token of a weak block that the person has read.
fn with_ack_token(mut ask: Ask, token: Option<String>) -> Answered<Ask> {
    if let Ask::Command { ack_token, .. } | Ask::Start(Start { ack_token, .. }) = &mut ask {
        *ack_token = check::optional_id("ack_token", token)?;
    }
    Ok(ask)
}

/// The base of both APIs: the router, and whether the node serves requests.
#[derive(Clone)]
pub struct Api {
    backend: Arc<dyn Backend>,
    ready: watch::Receiver<bool>,
    count: Arc<CountFn>,
    /// The sources of events, for the webhooks among them.
    pub inbound: Arc<endpoints::Sources>,
    /// Its own node. A test with fixed answers has none.
    pub local: Option<Arc<Local>>,
    /// True if callers must sign in.
    pub is_guarded: bool,
    /// The call that it serves. Without one, it serves the node itself, which may do everything.
    call: Option<Arc<access::Call>>,
}

impl Api {
    /// Creates the APIs over a router. While `ready` is false, everything except the status of the
    /// cluster is refused with `NODE_NOT_READY`.
    pub fn new(backend: Arc<dyn Backend>, ready: watch::Receiver<bool>) -> Self {
        Self {
            backend,
            ready,
            count: Arc::new(|_, _, _, _| ()),
            inbound: Arc::default(),
            local: None,
            is_guarded: false,
            call: None,
        }
    }

    /// Also calls `count` with the name, class, code and duration of every answered call.
    #[must_use]
    pub fn counted(
        self,
        count: impl Fn(&'static str, Class, &str, Duration) + Send + Sync + 'static,
    ) -> Self {
        Self { count: Arc::new(count), ..self }
    }

    /// Both APIs as one service. Must be called inside the runtime, because it spawns a task for
    /// the gRPC health service.
    pub fn into_service<B>(
        self,
    ) -> impl Service<Request<B>, Response = Response, Error = Infallible, Future: Send + 'static>
    + Clone
    + Send
    + Sync
    + 'static
    where
        B: HttpBody<Data = Bytes, Error: Into<BoxError>> + Send + 'static,
    {
        let standard = methods::standard_services(&self).merge(inbound::router(self.clone()));
        let services = Arc::new(methods::Services::of(self.clone()));
        let public = services.clone();
        let operations: gateway::Operations = Arc::new(move |path, request, caller| {
            rest::call_encoded(&public, path, &request, caller.clone()).boxed()
        });
        let others = standard
            .merge(gateway::router(operations.clone()))
            .merge(rest::router(&services))
            .merge(scim::router(self, services.clone()))
            .fallback(move |request: Request<Body>| rest::fallback(operations, request))
            .with_state(());
        service_fn(move |request: Request<B>| {
            let mut request = request.map(Body::new);
            spans::note_parent(&mut request);
            if services.serve(&request) {
                services.answer(request).map(Ok).left_future()
            } else {
                Box::pin(others.clone().oneshot(request)).right_future()
            }
        })
    }

    /// Sends a request.
    async fn ask(&self, ask: Ask) -> Answered<Replied> {
        let (partition, answer) = self.answer(ask, None).await?;
        Ok((Some(convert::position((partition, answer.position))), answer.body))
    }

    /// Sends a command. Its reply has the view that the caller asks for, or else the one in `ask`.
    async fn command(
        &self,
        mut ask: Ask,
        asked: Option<View>,
        known: Option<u64>,
    ) -> Answered<v1::CommandReply> {
        let (Ask::Command { view, .. } | Ask::Start(Start { view, .. })) = &mut ask else {
            return Err(reply::mismatch());
        };
        *view = asked.unwrap_or(*view);
        let view = *view;
        let (partition, Answer { position, body, account }) = self.answer(ask, known).await?;
        let position = Some(convert::position((partition, position)));
        let mut reply = reply::command_reply((position, body), view)?;
        if let Some((standing, account)) = reply.standing.as_mut().zip(account) {
            (standing.rules, standing.waivers) = convert::rule::of_account(&account);
            (standing.owed, standing.changed_after_approval) = convert::account(*account);
        }
        Ok(reply)
    }

    /// Sends a request. Leaves out decisions of the standing that a caller who knows this version
    /// has seen.
    async fn answer(
        &self,
        mut ask: Ask,
        known: Option<u64>,
    ) -> Answered<(engine::Partition, Answer)> {
        self.serving()?;
        if let Some(call) = &self.call {
            Box::pin(call.check_ask(&mut ask)).await?;
            Box::pin(call.check_references(&ask)).await?;
        }
        let mut unconfirmed = None;
        if claims::may_have(&mut ask) {
            unconfirmed = Box::pin(claims::confirm(self, &mut ask)).await?;
        }
        let changes_people = self.call.is_some() && matches!(ask, Ask::Directory(_));
        let mut answered = overload::asking::ask(&*self.backend, ask).await;
        if let Some(error) = unconfirmed
            && answered.as_ref().is_err_and(claims::was_no_repeat)
        {
            return Err(error);
        }
        if changes_people {
            access::settle().await;
        }
        let standing = match &mut answered {
            Ok((_, Answer { body: AnswerBody::Reply(reply), .. })) => Some(&mut reply.standing),
            Err(Failure::Rejected { standing, .. }) => standing.as_deref_mut(),
            _ => None,
        };
        if let Some(standing) = standing {
            error::since(standing, known);
        }
        Ok(answered?)
    }

    /// Reads one partition. Returns its log position too.
    async fn read<Q: Query>(
        &self,
        query: Q,
        freshness: Option<v1::Freshness>,
    ) -> Answered<(Option<v1::Position>, Q::Answer)> {
        let ReadAnswer { positions, found } = self.read_any(Box::new(query), freshness).await?;
        Ok((positions.into_iter().next().map(convert::position), found.take::<Q>()))
    }

    /// Reads all partitions. Returns their log positions too.
    async fn read_all<Q: Query>(
        &self,
        query: Q,
        freshness: Option<v1::Freshness>,
    ) -> Answered<(Vec<v1::Position>, Q::Answer)> {
        let ReadAnswer { positions, found } = self.read_any(Box::new(query), freshness).await?;
        Ok((positions.into_iter().map(convert::position).collect(), found.take::<Q>()))
    }

    /// Reads the newest state, where no position is needed.
    async fn find<Q: Query>(&self, query: Q) -> Answered<Q::Answer> {
        Ok(self.read_any(Box::new(query), None).await?.found.take::<Q>())
    }

    async fn read_any(
        &self,
        query: Box<dyn AnyQuery>,
        freshness: Option<v1::Freshness>,
    ) -> Answered<ReadAnswer> {
        let read = Read { query, freshness: check::freshness(freshness)? };
        self.serving()?;
        match &self.call {
            Some(call) => Box::pin(call.read(read)).await,
            None => Ok(self.backend.read(read).await?),
        }
    }

    /// The state of the cluster as this node sees it. This works even while the node does not serve
    /// requests.
    async fn status(&self) -> Answered<v1::GetStatusReply> {
        Ok(self.backend.status().await?)
    }

    fn serving(&self) -> Answered<()> {
        if *self.ready.borrow() { Ok(()) } else { Err(ApiError::not_ready()) }
    }
}
