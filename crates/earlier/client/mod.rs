//! The Rust client of release 65b7468, on top of today's [`call`](crate::Client::call). The client
//! crate includes this folder, because only it can add functions to its `Client`.
//!
//! This module has every name with its old meaning. The root of the crate has them too, as far as
//! they are not taken there; see `beside.rs`. Nothing here may talk to a node by itself.

#![allow(clippy::result_large_err, reason = "the old error has this size")]

pub mod api;
mod types;
mod recast;
mod calls;
pub(crate) mod beside;

use std::ops::Deref;
use std::time::Duration;

use futures::TryFutureExt as _;
use proto::v1;
use uuid::Uuid;

pub use crate::{Adopt, ErrorKind, Job, Known, Variables, cli, to_json};
pub use calls::TaskDetail;
pub use types::*;

/// A client whose errors and replies have the old shapes. Today's functions are reached through it.
#[derive(Debug, Clone)]
pub struct Client(crate::Client);

impl From<crate::Client> for Client {
    /// For a client that needs credentials, which the old options lack.
    fn from(today: crate::Client) -> Self {
        Self(today)
    }
}

impl Deref for Client {
    type Target = crate::Client;

    fn deref(&self) -> &crate::Client {
        &self.0
    }
}

impl Client {
    /// See [`crate::Client::connect`].
    ///
    /// # Errors
    /// `INVALID_ARGUMENT` if there is no address, or one is malformed.
    pub async fn connect(endpoints: Vec<String>, options: Options) -> Result<Self, Error> {
        let Options { call_timeout, attempt_timeout, connect_timeout } = options;
        let options =
            crate::Options { call_timeout, attempt_timeout, connect_timeout, ..Default::default() };
        Ok(Self(crate::Client::connect(endpoints, options).await?))
    }

    /// See [`crate::Client::stale`].
    #[must_use]
    pub fn stale(&self) -> Self {
        Self(self.0.stale())
    }

    /// See [`crate::Client::at_least`].
    #[must_use]
    pub fn at_least(&self, positions: Vec<v1::Position>) -> Self {
        Self(self.0.at_least(positions))
    }

    /// See [`crate::Client::reconcile`].
    ///
    /// # Errors
    /// `INSTANCE_NOT_FOUND`, or no answer.
    pub async fn reconcile(&self, known: &Known) -> Result<Adopt, Error> {
        Ok(self.0.reconcile(known).await?)
    }

    /// See [`crate::Client::feed`].
    #[must_use]
    pub fn feed(&self, partition: u32, after: u64) -> Feed {
        Feed(self.0.feed(partition, after))
    }

    /// See [`crate::Client::worker`].
    #[must_use]
    pub fn worker(&self, job_type: impl Into<String>) -> Worker {
        Worker(self.0.worker(job_type))
    }
}

/// The time limits of [`crate::Options`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[allow(missing_docs, reason = "as in today's options")]
pub struct Options {
    pub call_timeout: Duration,
    pub attempt_timeout: Duration,
    pub connect_timeout: Duration,
}

impl Default for Options {
    fn default() -> Self {
        let crate::Options { call_timeout, attempt_timeout, connect_timeout, .. } =
            crate::Options::default();
        Self { call_timeout, attempt_timeout, connect_timeout }
    }
}

/// [`crate::Error`] with the details as its own fields.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{code}: {message}")]
#[allow(missing_docs, reason = "as in today's error and its detail")]
pub struct Error {
    pub code: String,
    pub message: Box<str>,
    pub kind: ErrorKind,
    pub retryable: bool,
    pub correctable: bool,
    pub standing: Option<Box<v1::Standing>>,
    pub findings: Box<[v1::Finding]>,
    pub retry_after: Option<Duration>,
    pub instance_key: Option<i64>,
    pub remedy: Option<Box<Remedy>>,
    pub request_id: Option<Uuid>,
}

impl From<crate::Error> for Error {
    fn from(today: crate::Error) -> Self {
        let detail = *today.detail;
        Self {
            code: detail.code,
            message: detail.message.into(),
            kind: today.kind,
            retryable: detail.retryable,
            correctable: detail.correctable,
            standing: detail.standing.map(Box::new),
            findings: detail.findings.into(),
            retry_after: today.retry_after,
            instance_key: detail.instance_key,
            remedy: today.remedy,
            request_id: today.request_id.and_then(|id| id.parse().ok()),
        }
    }
}

/// See [`crate::from_json`].
///
/// # Errors
/// `INVALID_ARGUMENT` if the text is not a JSON object.
pub fn from_json(text: &str) -> Result<Variables, Error> {
    Ok(crate::from_json(text)?)
}

/// [`crate::Feed`] with the old error.
#[derive(Debug)]
pub struct Feed(crate::Feed);

impl Feed {
    /// See [`crate::Feed::of_definition`].
    #[must_use]
    pub fn of_definition(self, definition: impl Into<String>) -> Self {
        Self(self.0.of_definition(definition))
    }

    /// See [`crate::Feed::after`].
    #[must_use]
    pub fn after(&self) -> u64 {
        self.0.after()
    }

    /// See [`crate::Feed::next`].
    ///
    /// # Errors
    /// `INVALID_ARGUMENT`, or no answer.
    pub async fn next(&mut self) -> Result<v1::FeedPage, Error> {
        Ok(self.0.next().await?)
    }
}

/// [`crate::Worker`] with the old error and the old report of a failure.
#[derive(Debug, Clone)]
pub struct Worker(crate::Worker);

impl Worker {
    /// See [`crate::Worker::name`].
    #[must_use]
    pub fn name(self, name: impl Into<String>) -> Self {
        Self(self.0.name(name))
    }

    /// See [`crate::Worker::lease`].
    #[must_use]
    pub fn lease(self, lease: Duration) -> Self {
        Self(self.0.lease(lease))
    }

    /// See [`crate::Worker::wait`].
    #[must_use]
    pub fn wait(self, wait: Duration) -> Self {
        Self(self.0.wait(wait))
    }

    /// See [`crate::Worker::parallel`].
    #[must_use]
    pub fn parallel(self, jobs_max: usize) -> Self {
        Self(self.0.parallel(jobs_max))
    }

    /// See [`crate::Worker::run`].
    ///
    /// # Errors
    /// The refusal of a request for jobs.
    pub async fn run<H, F>(self, handler: H) -> Result<(), Error>
    where
        H: Fn(Job) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Variables, JobFailure>> + Send + 'static,
    {
        self.run_until(std::future::pending(), handler).await
    }

    /// See [`crate::Worker::run_until`].
    ///
    /// # Errors
    /// The refusal of a request for jobs.
    pub async fn run_until<S, H, F>(self, stop: S, handler: H) -> Result<(), Error>
    where
        S: Future<Output = ()>,
        H: Fn(Job) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Variables, JobFailure>> + Send + 'static,
    {
        Ok(self.0.run_until(stop, move |job| handler(job).err_into()).await?)
    }
}

/// [`crate::JobFailure`] without a business error.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
#[allow(missing_docs, reason = "as in today's report")]
pub struct JobFailure {
    pub message: String,
    pub attempts_left: Option<u32>,
    pub backoff_ms: u64,
}

impl JobFailure {
    /// See [`crate::JobFailure::new`].
    #[must_use]
    pub fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), ..Self::default() }
    }
}

impl From<JobFailure> for crate::JobFailure {
    fn from(JobFailure { message, attempts_left, backoff_ms }: JobFailure) -> Self {
        Self { attempts_left, backoff_ms, ..Self::new(message) }
    }
}
