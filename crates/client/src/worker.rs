//! A worker: leases jobs of one type, gives them to a handler and reports the results.
//!
//! It never holds more jobs than it may work on at once, so that no lease ends while its job waits.

use std::ops::Deref;
use std::sync::Arc;
use std::time::Duration;

use proto::{ApiRequest, v1};
use tokio::sync::Semaphore;
use tokio::task::JoinSet;
use tokio::time::Instant;
use uuid::Uuid;

use crate::client::Client;
use crate::error::{Error, ErrorKind};
use crate::reconcile::Repair;
use crate::variables::{Variables, from_json, to_json};

/// Pause after a request for jobs that got no answer.
const PAUSE: Duration = Duration::from_secs(1);
/// Most jobs one request may lease.
const LEASED_MAX: usize = 1000;

/// A worker for jobs of one type. [`Client::worker`] creates it.
///
/// The handler may get a job again after its lease ended or an answer was lost. Pass
/// `idempotency_key` to the system that you call, so that it acts only once.
///
/// ```no_run
/// # async fn run(client: quorate_client::Client) -> Result<(), quorate_client::Error> {
/// use quorate_client::{JobFailure, Variables};
///
/// let worker = client.worker("check-receipts").name("receipts-1").parallel(8);
/// worker
///     .run(|job| async move {
///         let Some(amount) = job.variables.get("amount").and_then(|value| value.as_f64()) else {
///             return Err(JobFailure::new("the expense has no amount"));
///         };
///         let mut result = Variables::new();
///         result.insert("receipts_ok".into(), (amount < 5000.0).into());
///         Ok(result)
///     })
///     .await
/// # }
/// ```
#[derive(Debug, Clone)]
pub struct Worker {
    client: Client,
    job_type: String,
    name: String,
    lease: Duration,
    wait: Duration,
    parallel: usize,
    fetch: Vec<String>,
    extends: bool,
}

impl Client {
    /// A worker for jobs of this type.
    #[must_use]
    pub fn worker(&self, job_type: impl Into<String>) -> Worker {
        Worker {
            client: self.clone(),
            job_type: job_type.into(),
            name: format!("worker-{}", std::process::id()),
            lease: Duration::from_secs(30),
            wait: Duration::from_secs(10),
            parallel: 16,
            fetch: Vec::new(),
            extends: false,
        }
    }
}

impl Worker {
    /// Name of the worker, for display.
    #[must_use]
    pub fn name(self, name: impl Into<String>) -> Self {
        Self { name: name.into(), ..self }
    }

    /// How long a handler may take before the job is offered to others; 30 s by default.
    #[must_use]
    pub fn lease(self, lease: Duration) -> Self {
        Self { lease, ..self }
    }

    /// Extends the lease for as long as the handler runs. Then a job is offered to others only if
    /// this worker is lost.
    #[must_use]
    pub fn extending(self) -> Self {
        Self { extends: true, ..self }
    }

    /// How long one request waits for work, at most 60 s; 10 s by default.
    #[must_use]
    pub fn wait(self, wait: Duration) -> Self {
        Self { wait, ..self }
    }

    /// Most jobs worked on at once, 1 to 1000; 16 by default.
    #[must_use]
    pub fn parallel(self, jobs_max: usize) -> Self {
        Self { parallel: jobs_max.clamp(1, LEASED_MAX), ..self }
    }

    /// The variables that the handler gets; all by default.
    #[must_use]
    pub fn fetch(self, names: &[&str]) -> Self {
        Self { fetch: names.iter().map(|&name| name.to_owned()).collect(), ..self }
    }

    /// Works until the server refuses a request for jobs. If nodes or leaders are missing, it waits
    /// for them.
    ///
    /// # Errors
    /// The refusal.
    pub async fn run<H, F>(self, handler: H) -> Result<(), Error>
    where
        H: Fn(Job) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Variables, JobFailure>> + Send + 'static,
    {
        self.run_until(std::future::pending(), handler).await
    }

    /// Works until `stop` is ready, then finishes the jobs it has.
    ///
    /// # Errors
    /// As [`Worker::run`].
    pub async fn run_until<S, H, F>(self, stop: S, handler: H) -> Result<(), Error>
    where
        S: Future<Output = ()>,
        H: Fn(Job) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Variables, JobFailure>> + Send + 'static,
    {
        let handler = Arc::new(handler);
        let mut running = JoinSet::new();
        let result = tokio::select! {
            () = stop => Ok(()),
            refusal = self.lease_and_spawn(&handler, &mut running) => Err(refusal),
        };
        while running.join_next().await.is_some() {}
        result
    }

    /// Leases jobs, as many as there is room for, in an endless loop. Returns the error that ends
    /// it.
    async fn lease_and_spawn<H, F>(&self, handler: &Arc<H>, running: &mut JoinSet<()>) -> Error
    where
        H: Fn(Job) -> F + Send + Sync + 'static,
        F: Future<Output = Result<Variables, JobFailure>> + Send + 'static,
    {
        let room = Arc::new(Semaphore::new(self.parallel));
        loop {
            let first = room.clone().acquire_owned().await.expect("the semaphore is never closed");
            while running.try_join_next().is_some() {}
            // This loop already has one permit. The request may also use all others that are free.
            let jobs_max = room.available_permits() + 1;
            let activate = v1::ActivateJobsRequest {
                job_type: self.job_type.clone(),
                worker: self.name.clone(),
                lease_ms: millis(self.lease),
                jobs_max: u32::try_from(jobs_max).unwrap_or(u32::MAX),
                wait_ms: millis(self.wait),
                fetch: self.fetch.clone(),
            };
            let jobs = match self.client.call(activate).await {
                Ok(reply) => reply.jobs,
                Err(error) if error.kind == ErrorKind::Unavailable => {
                    tokio::time::sleep(PAUSE).await;
                    continue;
                }
                Err(error) => return error,
            };
            drop(first);
            for job in jobs {
                let permit =
                    room.clone().acquire_owned().await.expect("the semaphore is never closed");
                let (client, handler) = (self.client.clone(), Arc::clone(handler));
                let (lease, renewed) = (self.lease, self.extends.then_some(self.lease));
                running.spawn(async move {
                    let extending = Box::pin(extend(&client, job.key, job.attempt, renewed));
                    tokio::select! {
                        () = Box::pin(work(&client, job, handler.as_ref(), lease)) => {}
                        () = extending => {}
                    }
                    drop(permit);
                });
            }
        }
    }
}

fn millis(duration: Duration) -> u64 {
    u64::try_from(duration.as_millis()).unwrap_or(u64::MAX)
}

/// Renews a lease, if there is one to renew, until the server refuses that. It never returns.
async fn extend(client: &Client, job_key: i64, attempt: u32, lease: Option<Duration>) {
    if let Some(lease) = lease.filter(|it| !it.is_zero()) {
        let (attempt, lease_ms) = (Some(attempt), Some(millis(lease)));
        let update = v1::UpdateJobRequest { job_key, attempt, lease_ms, ..Default::default() };
        loop {
            tokio::time::sleep(lease / 3).await;
            if client.call(update.clone()).await.is_err_and(|it| it.kind != ErrorKind::Unavailable)
            {
                break;
            }
        }
    }
    std::future::pending().await
}

/// Does one job. A result that the engine will never take fails the attempt, so that it comes to an
/// incident. Any other report that gets nowhere is dropped: the lease ends and the job is offered again.
async fn work<H, F>(client: &Client, job: v1::Job, handler: &H, lease: Duration)
where
    H: Fn(Job) -> F,
    F: Future<Output = Result<Variables, JobFailure>> + Send + 'static,
{
    let (job_key, attempt) = (job.key, Some(job.attempt));
    let outcome = match from_json(&job.variables_json) {
        // The handler runs in its own task, so that a panic fails only this job.
        Ok(variables) => tokio::spawn(handler(Job { detail: job, variables }))
            .await
            .unwrap_or_else(|_| Err(JobFailure::new("the handler panicked"))),
        Err(error) => Err(JobFailure::new(error.to_string())),
    };
    let (view, new_id) = (v1::View::None.into(), || Some(Uuid::now_v7().to_string()));
    let refused = |error: Option<Error>| {
        error.filter(|it| it.repair() == Repair::Ask).map(|it| JobFailure::new(it.to_string()))
    };
    let failure = match outcome {
        Ok(variables) => {
            let (variables_json, request_id) = (to_json(&variables), new_id());
            let done =
                v1::CompleteJobRequest { job_key, attempt, variables_json, request_id, view };
            refused(report(client, done, lease).await)
        }
        Err(JobFailure { message, error_code: Some(code), .. }) => {
            let thrown = v1::ThrowErrorRequest {
                request_id: new_id(),
                activity_key: job_key,
                attempt,
                code,
                message: Some(message),
                view,
                ..Default::default()
            };
            refused(report(client, thrown, lease).await)
        }
        Err(failure) => Some(failure),
    };
    if let Some(JobFailure { message, attempts_left, backoff_ms, .. }) = failure {
        let failed = v1::FailJobRequest {
            request_id: new_id(),
            job_key,
            attempt,
            attempts_left,
            backoff_ms,
            message,
            view,
            variables_json: String::new(),
        };
        let _dropped = report(client, failed, lease).await;
    }
}

/// Repeats a report for as long as a lease lasts, and returns its last error.
async fn report(client: &Client, request: impl ApiRequest, lease: Duration) -> Option<Error> {
    let began = Instant::now();
    loop {
        let error = client.call(request.clone()).await.err()?;
        if error.kind != ErrorKind::Unavailable || began.elapsed() >= lease {
            return Some(error);
        }
        tokio::time::sleep(PAUSE).await;
    }
}

/// A leased job with its variables.
#[derive(Debug, Clone, PartialEq)]
pub struct Job {
    /// Key, attempt, node, headers and the rest.
    pub detail: v1::Job,
    /// Variables as the job sees them.
    pub variables: Variables,
}

impl Deref for Job {
    type Target = v1::Job;

    fn deref(&self) -> &v1::Job {
        &self.detail
    }
}

/// The report of a failed job.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct JobFailure {
    /// The reason.
    pub message: String,
    /// Attempts left, if the worker wants to set the number. Otherwise one less than before.
    pub attempts_left: Option<u32>,
    /// Wait before the job is offered again, in milliseconds.
    pub backoff_ms: u64,
    /// Set for a business error, which the process catches. The job is not tried again then.
    pub error_code: Option<String>,
}

impl JobFailure {
    /// A failure that uses up one attempt. The file decides the pause.
    #[must_use]
    pub fn new(message: impl Into<String>) -> Self {
        Self { message: message.into(), ..Self::default() }
    }
}
