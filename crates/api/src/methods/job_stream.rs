//! The stream of jobs. It leases as many as its worker has room for, and gives them back if the worker goes.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use futures::stream::{self, FuturesUnordered};
use futures::{Stream, StreamExt};
use prost::Message;
use proto::{ApiRequest, v1};
use raft_store::CardKind;
use tokio::sync::mpsc;
use tonic::{Response, Status, Streaming};
use tower::service_fn;
use uuid::Uuid;

use super::search::search;
use super::{Handler, Methods, grpc, job};
use crate::Api;
use crate::access::{Call, Pass, Rule};
use crate::error::{Answered, ApiError};
use reads::request::Hit;

/// Most messages with results that are worked on at a time.
const REPORTS_MAX: usize = 256;
/// Pause after no partition could be asked for jobs.
const PAUSE: Duration = Duration::from_millis(200);
/// How often a stream looks for those of its jobs that have ended in another way.
const LOOK: Duration = Duration::from_secs(1);

/// Longest wait for the first message.
const OPEN_TIMEOUT: Duration = Duration::from_secs(10);

type Messages = Streaming<v1::StreamJobsRequest>;
/// The attempts of the jobs in a report, and its answer.
type Reported = (HashMap<i64, u32>, Answered<v1::ReportJobsReply>);
type Sent = Result<v1::StreamJobsReply, Status>;

pub(super) fn methods(to: &mut Methods) {
    let api = to.api.clone();
    let handler: Handler = Arc::new(move |request| {
        let api = api.clone();
        let opened = service_fn(move |request: tonic::Request<Messages>| {
            open(api.clone(), request.extensions().get().cloned(), request.into_inner())
        });
        Box::pin(async move { grpc().streaming(opened, request).await.map(Body::new) })
    });
    to.handlers.insert(proto::STREAM_JOBS.to_owned(), handler);
}

async fn open(
    api: Api,
    pass: Option<Pass>,
    mut messages: Messages,
) -> Result<Response<impl Stream<Item = Sent>>, Status> {
    let api = api.for_stream(pass, Rule::of(proto::STREAM_JOBS), Call::is_plain).await?;
    let Some(v1::StreamJobsRequest {
        open: Some(request @ v1::ActivateJobsRequest { wait_ms: 0, .. }),
        report: None,
    }) = tokio::time::timeout(OPEN_TIMEOUT, messages.message()).await.unwrap_or(Ok(None))?
    else {
        return Err(ApiError::invalid("the first message has only open, without wait_ms").into());
    };
    let wish = job::wish(request.clone())?;
    api.serving()?;
    let request = v1::ActivateJobsRequest {
        jobs_max: wish.jobs_max,
        lease_ms: wish.lease_ms,
        wait_ms: job::WAIT_MS_MAX,
        ..request
    };
    let (out, mut sent) = mpsc::channel(1);
    tokio::spawn(async move {
        let mut session = Session { api, request, out, held: HashMap::new() };
        let ended = session.serve(messages).await;
        session.give_back().await;
        if let Err(error) = ended {
            let _gone = session.out.send(Err(error.into())).await;
        }
    });
    Ok(Response::new(stream::poll_fn(move |context| sent.poll_recv(context))))
}

struct Session {
    api: Api,
    request: v1::ActivateJobsRequest,
    out: mpsc::Sender<Sent>,
    /// The jobs that the worker has not reported, each with its attempt.
    held: HashMap<i64, u32>,
}

impl Session {
    async fn serve(&mut self, mut messages: Messages) -> Answered<()> {
        let (mut leasing, mut reports) = (FuturesUnordered::new(), FuturesUnordered::new());
        let mut listens = true;
        let mut ready = self.api.ready.clone();
        let mut revoked = Box::pin(self.api.clone().revoked());
        let mut looking = Box::pin(ended(self.api.clone(), HashMap::new()));
        while listens || !reports.is_empty() {
            let jobs_max = self.request.jobs_max.saturating_sub(self.held.len() as u32);
            if listens && leasing.is_empty() && jobs_max > 0 {
                leasing.push(next_jobs(
                    self.api.clone(),
                    v1::ActivateJobsRequest { jobs_max, ..self.request.clone() },
                ));
            }
            let mut reply = v1::StreamJobsReply::default();
            tokio::select! {
                () = self.out.closed() => break,
                error = &mut revoked => return Err(error),
                Ok(()) = ready.changed() => self.api.serving()?,
                over = &mut looking => {
                    self.held.retain(|job, attempt| over.get(job) != Some(attempt));
                    looking.set(ended(self.api.clone(), self.held.clone()));
                }
                Some(jobs) = leasing.next(), if listens => reply.jobs = jobs?,
                Some(reported) = reports.next() => reply.receipts = self.settle(reported)?,
                message = messages.message(), if listens && reports.len() < REPORTS_MAX => {
                    match message.ok().flatten() {
                        Some(message) => reports.push(self.report(message)?),
                        None => listens = false,
                    }
                }
            }
            self.held.extend(reply.jobs.iter().map(|it| (it.key, it.attempt)));
            if reply != Default::default() && self.out.send(Ok(reply)).await.is_err() {
                break;
            }
        }
        Ok(())
    }

    /// Takes results. They are carried out even if the worker goes.
    fn report(
        &mut self,
        message: v1::StreamJobsRequest,
    ) -> Answered<impl Future<Output = Reported> + use<>> {
        let v1::StreamJobsRequest { open: None, report: Some(mut report) } = message else {
            return Err(ApiError::invalid("a later message has only report"));
        };
        super::check_size(v1::ReportJobsRequest::PATH, report.encoded_len())?;
        let mut attempts = HashMap::new();
        for result in &mut report.results {
            if let Some(&attempt) = self.held.get(&result.job_key)
                && *result.attempt.get_or_insert(attempt) == attempt
            {
                self.held.remove(&result.job_key);
                attempts.insert(result.job_key, attempt);
            }
        }
        let task = tokio::spawn(job::report_jobs(self.api.clone(), report));
        Ok(async {
            (
                attempts,
                task.await.unwrap_or_else(|error| Err(ApiError::internal(error.to_string()))),
            )
        })
    }

    /// A job whose result was refused is still the worker's.
    fn settle(&mut self, (mut attempts, reply): Reported) -> Answered<Vec<v1::JobReceipt>> {
        for taken in reply.iter().flat_map(|it| &it.receipts).filter(|it| it.refusal.is_none()) {
            attempts.remove(&taken.job_key);
        }
        for (job, attempt) in attempts {
            self.held.entry(job).or_insert(attempt);
        }

        Ok(reply?.receipts)
    }

    /// Gives back what the worker has. A node that stops can't, and its worker can report to another one.
    async fn give_back(&mut self) {
        let all = self.held.drain().map(|(job_key, attempt)| {
            let request = v1::UpdateJobRequest {
                request_id: Some(Uuid::now_v7().to_string()),
                job_key,
                attempt: Some(attempt),
                lease_ms: Some(0),
                attempts_left: None,
            };
            job::update_job(self.api.clone(), request)
        });
        futures::future::join_all(all).await;
    }
}

/// Waits for jobs, also through an election.
async fn next_jobs(api: Api, request: v1::ActivateJobsRequest) -> Answered<Vec<v1::Job>> {
    api.serving()?;
    match job::activate_jobs(api, request).await {
        Err(error) if error.is_passing() => {
            tokio::time::sleep(PAUSE).await;
            Ok(Vec::new())
        }
        answered => Ok(answered?.jobs),
    }
}

/// Those of these jobs and attempts whose lease is over after a pause.
async fn ended(api: Api, jobs: HashMap<i64, u32>) -> HashMap<i64, u32> {
    tokio::time::sleep(LOOK).await;
    let mut over = HashMap::new();
    for (job, attempt) in jobs {
        if !is_leased(&api, job, attempt).await.unwrap_or_else(|error| error.is_passing()) {
            over.insert(job, attempt);
        }
    }
    over
}

async fn is_leased(api: &Api, job: i64, attempt: u32) -> Answered<bool> {
    // The job of a handler is a dispatch.
    for kind in [CardKind::Job, CardKind::Dispatch] {
        let filter = v1::Filter { key: Some(job), ..Default::default() };
        match api.find(search(kind, Some(filter), None, None)?).await?.items.pop() {
            Some((_, Hit::Job(it))) => return Ok(it.worker.is_some() && it.attempt == attempt),
            Some((_, Hit::Dispatch(it))) => {
                return Ok(it.state == "leased" && it.attempts == attempt);
            }
            _ => {}
        }
    }
    Ok(false)
}
