//! `quorate.v1.JobService`: work that workers lease, do and report.

use actors::request::{AnswerBody, Ask, JobWish};
use engine::{Command, FailJob, UpdateJob, View};
use proto::v1;
use uuid::Uuid;

use super::{Answered, Methods, command_of, inner};
use crate::error::ApiError;
use crate::{Api, check, reply};
use reads::convert;

/// Longest lease, in milliseconds: a day.
const LEASE_MS_MAX: u64 = 24 * 60 * 60 * 1000;
/// Length of a lease if the worker does not set one, in milliseconds.
const LEASE_MS: u64 = 30_000;
/// Longest wait for a job, in milliseconds.
pub(super) const WAIT_MS_MAX: u64 = 60_000;
/// Longest wait between attempts, in milliseconds: 30 days.
const BACKOFF_MS_MAX: u64 = 30 * LEASE_MS_MAX;

pub(super) fn methods(to: &mut Methods) {
    to.method(activate_jobs)
        .command(complete_job)
        .command(fail_job)
        .method(update_job)
        .method(report_jobs);
}

pub(super) async fn activate_jobs(
    api: Api,
    request: v1::ActivateJobsRequest,
) -> Answered<v1::ActivateJobsReply> {
    let (position, body) = api.ask(Ask::ActivateJobs(wish(request)?)).await?;
    let AnswerBody::Jobs(jobs) = body else { return Err(reply::mismatch()) };
    Ok(v1::ActivateJobsReply { position, jobs: jobs.into_iter().map(convert::job).collect() })
}

pub(super) fn wish(request: v1::ActivateJobsRequest) -> Answered<JobWish> {
    let jobs_max =
        check::number("jobs_max", request.jobs_max.into(), 1, check::PAGE_ITEMS_MAX.into())?;
    Ok(JobWish {
        ticket: 0,
        variables: check::groups("fetch", request.fetch)?,
        job_type: check::id("job_type", request.job_type)?,
        worker: check::id("worker", request.worker)?,
        lease_ms: check::number("lease_ms", request.lease_ms, LEASE_MS, LEASE_MS_MAX)?,
        jobs_max: u32::try_from(jobs_max).expect("the number is at most PAGE_ITEMS_MAX"),
        wait_ms: check::number("wait_ms", request.wait_ms, 0, WAIT_MS_MAX)?,
    })
}

fn complete_job(request: v1::CompleteJobRequest) -> Answered<Ask> {
    let (instance, job) = inner("job_key", request.job_key)?;
    let variables = check::variables("variables", &request.variables_json)?;
    let command = Command::CompleteJob { job, attempt: request.attempt, variables };
    command_of(instance, command, request.request_id.as_deref())
}

fn fail_job(request: v1::FailJobRequest) -> Answered<Ask> {
    let (instance, job) = inner("job_key", request.job_key)?;
    let message = check::optional_text("message", Some(request.message))?;
    let command = Command::FailJob(FailJob {
        job,
        attempt: request.attempt,
        attempts_left: request.attempts_left,
        backoff_ms: check::number("backoff_ms", request.backoff_ms, 0, BACKOFF_MS_MAX)?,
        message: message.unwrap_or_default(),
        variables: check::variables("variables", &request.variables_json)?,
    });
    command_of(instance, command, request.request_id.as_deref())
}

pub(super) async fn update_job(
    api: Api,
    request: v1::UpdateJobRequest,
) -> Answered<v1::UpdateJobReply> {
    let v1::UpdateJobRequest { request_id, job_key, attempt, lease_ms, attempts_left } = request;
    let (instance, job) = inner("job_key", job_key)?;
    check::number("lease_ms", lease_ms.unwrap_or(0), 0, LEASE_MS_MAX)?;
    if attempts_left == Some(0) || (lease_ms, attempts_left) == (None, None) {
        return Err(ApiError::invalid("send lease_ms, or attempts_left from 1, or both"));
    }
    let command = Command::UpdateJob(UpdateJob { job, attempt, lease_ms, attempts_left });
    Ok(v1::UpdateJobReply {
        position: api.ask(command_of(instance, command, request_id.as_deref())?).await?.0,
    })
}

pub(super) async fn report_jobs(
    api: Api,
    request: v1::ReportJobsRequest,
) -> Answered<v1::ReportJobsReply> {
    check::count("results", "entries", request.results.len(), check::PAGE_ITEMS_MAX as usize)?;
    let (api, id) = (&api, check::request_id(request.request_id.as_deref())?);
    api.serving()?;
    let receipts = request.results.into_iter().map(|result| async move {
        let job_key = result.job_key;
        let taken =
            async { api.command(reported(result, id)?, Some(View::None), None).await }.await;
        let (refusal, message) =
            taken.err().map(|it| (it.refusal().code.clone(), it.refusal().message.clone())).unzip();
        v1::JobReceipt { job_key, refusal, message: message.unwrap_or_default() }
    });
    Ok(v1::ReportJobsReply { receipts: futures::future::join_all(receipts).await })
}

/// The command for one result of the request `id`.
fn reported(result: v1::JobResult, id: Option<Uuid>) -> Answered<Ask> {
    let v1::JobResult {
        job_key,
        attempt,
        variables_json,
        failure,
        error_code,
        attempts_left,
        backoff_ms,
    } = result;
    let (request_id, view) =
        (id.map(|id| Uuid::new_v5(&id, &job_key.to_be_bytes()).to_string()), 0);
    match (failure, error_code, attempts_left, backoff_ms) {
        (None, None, None, 0) => complete_job(v1::CompleteJobRequest {
            request_id,
            job_key,
            attempt,
            variables_json,
            view,
        }),
        (message, Some(code), None, 0) => super::activity::throw_error(v1::ThrowErrorRequest {
            request_id,
            activity_key: job_key,
            attempt,
            code,
            message,
            variables_json,
            view,
        }),
        (Some(message), None, ..) => fail_job(v1::FailJobRequest {
            request_id,
            job_key,
            attempt,
            attempts_left,
            backoff_ms,
            message,
            view,
            variables_json,
        }),
        _ => Err(ApiError::invalid("only a failure has attempts_left or backoff_ms")),
    }
}
