//! Leases jobs to workers, and takes their results.

use std::collections::VecDeque;
use std::time::Duration;

use futures::{StreamExt, stream};
use proto::v1;
use serde_json::{Value, json};
use tonic::Status;

use crate::definition::key_of;
use crate::engine::{
    Answered, Engine, NO_VIEW, PAUSE, code_of, is_passing, key, natural, retry_after, translated,
    variables,
};
use crate::{Replies, listener, wire};

/// How long a poll waits, unless the client says. The Python client gives up after twice this time.
const WAIT_MS: u64 = 10_000;
/// The limits of one request for jobs. A client that asks for more just asks again.
const WAIT_MS_MAX: u64 = 60_000;
const JOBS_MAX: u32 = 1_000;
/// A reply ends with the job that brings this many bytes. Clients take 4 MiB.
const REPLY_BYTES: usize = 512 * 1024;
/// Most jobs that a stream has at a time. Its protocol does not say how many the worker wants.
const STREAM_JOBS: usize = 32;
/// The shortest and the longest pause before a full stream looks at its jobs.
const LOOKS: [Duration; 2] = [Duration::from_millis(5), Duration::from_millis(500)];

/// Leased jobs on their way. Those that are dropped before the connection takes them are given back.
pub(crate) struct Unsent {
    engine: Engine,
    request: v1::ActivateJobsRequest,
    /// True if only the gateway wants the variable with the event of a handler.
    hides_event: bool,
    pub(crate) jobs: VecDeque<v1::Job>,
}

impl Drop for Unsent {
    fn drop(&mut self) {
        self.keep(|_| false);
    }
}

impl Unsent {
    /// Gives back the jobs that are not wanted.
    pub(crate) fn keep(&mut self, mut is_wanted: impl FnMut(&v1::Job) -> bool) {
        for job in std::mem::take(&mut self.jobs) {
            if is_wanted(&job) {
                self.jobs.push_back(job);
                continue;
            }
            let engine = self.engine.clone();
            let request = v1::UpdateJobRequest {
                job_key: job.key,
                attempt: Some(job.attempt),
                lease_ms: Some(0),
                ..Default::default()
            };
            tokio::spawn(async move { engine.call(request).await });
        }
    }

    pub(crate) async fn first(engine: Engine, asked: wire::Poll) -> Answered<Self> {
        asked.tenants.iter().try_for_each(|it| engine.check_tenant(it))?;
        if asked.lease_ms < 1 || asked.jobs_max < 1 {
            return Err(Status::invalid_argument(
                "timeout and maxJobsToActivate must be at least 1",
            ));
        }
        let mut request = v1::ActivateJobsRequest {
            job_type: asked.job_type,
            worker: if asked.worker.is_empty() { "zeebe-client".to_owned() } else { asked.worker },
            lease_ms: asked.lease_ms.cast_unsigned(),
            jobs_max: asked.jobs_max.cast_unsigned().min(JOBS_MAX),
            wait_ms: match asked.wait_ms {
                0 => WAIT_MS,
                ms => ms.max(0).cast_unsigned().min(WAIT_MS_MAX),
            },
            // Some clients write an empty name for "all".
            fetch: asked.fetch.into_iter().filter(|it| !it.is_empty()).collect(),
        };
        let hides_event =
            !request.fetch.is_empty() && request.fetch.iter().all(|it| it != listener::EVENT);
        request.fetch.extend(hides_event.then(|| listener::EVENT.to_owned()));
        let mut unsent = Self { engine, request, hides_event, jobs: VecDeque::new() };
        unsent.lease().await?;
        Ok(unsent)
    }

    pub(crate) fn next_reply(&mut self) -> Option<wire::Jobs> {
        let (mut jobs, mut bytes) = (Vec::new(), 0);
        while bytes < REPLY_BYTES
            && let Some(next) = self.jobs.pop_front()
        {
            bytes += prost::Message::encoded_len(&next);
            jobs.push(self.sent(next));
        }
        (!jobs.is_empty()).then_some(wire::Jobs { jobs })
    }

    fn sent(&self, mut it: v1::Job) -> wire::Job {
        let (kind, listener_event) = listener::kind_of(it.listens_to.as_deref());
        let user_task = listener::user_task(&it);
        if self.hides_event {
            listener::hide_event(&mut it.variables_json);
        }
        wire::Job { user_task, kind, listener_event, ..job(&self.engine, it) }
    }

    /// A missing leader is no error: there are no jobs then. False if the node does not serve.
    async fn lease(&mut self) -> Answered<bool> {
        match self.engine.once(&self.request).await {
            Ok(reply) => self.jobs.extend(reply.jobs),
            Err(status) if is_passing(&status) => {
                tokio::time::sleep(PAUSE.max(retry_after(&status))).await;
                return Ok(code_of(&status) != "NODE_NOT_READY");
            }
            Err(status) => return Err(translated(status)),
        }
        Ok(true)
    }
}

pub(crate) async fn poll(engine: Engine, asked: wire::Poll) -> Answered<Replies<wire::Jobs>> {
    let mut unsent = Unsent::first(engine, asked).await?;
    Ok(stream::iter(std::iter::from_fn(move || unsent.next_reply()).map(Ok)).boxed())
}

/// Leases further jobs whenever the worker has ended earlier ones.
pub(crate) async fn subscribe(
    engine: Engine,
    asked: wire::Subscription,
) -> Answered<Replies<wire::Job>> {
    let wire::Subscription { job_type, worker, lease_ms, fetch, tenants } = asked;
    let mut unsent = Unsent::first(
        engine,
        wire::Poll {
            job_type,
            worker,
            lease_ms,
            jobs_max: STREAM_JOBS as i32,
            fetch,
            wait_ms: -1,
            tenants,
        },
    )
    .await?;
    unsent.request.wait_ms = WAIT_MS_MAX;
    let next = |(mut unsent, mut sent): (Unsent, Vec<(i64, u32)>)| async move {
        while unsent.jobs.is_empty() {
            await_room(&unsent.engine, &mut sent).await;
            unsent.request.jobs_max = (STREAM_JOBS - sent.len()) as u32;
            if !unsent.lease().await? {
                break;
            }
        }
        sent.extend(unsent.jobs.front().map(|it| (it.key, it.attempt)));
        Ok(unsent.jobs.pop_front().map(|it| (unsent.sent(it), (unsent, sent))))
    };
    Ok(stream::try_unfold((unsent, Vec::new()), next).boxed())
}

/// Waits until a stream is not full. `sent` has the keys and attempts of its jobs.
async fn await_room(engine: &Engine, sent: &mut Vec<(i64, u32)>) {
    let mut pause = LOOKS[0];
    while sent.len() >= STREAM_JOBS {
        tokio::time::sleep(pause).await;
        pause = LOOKS[1].min(pause * 2);
        let looks = sent.iter().map(|it| async { is_leased(engine, *it).await.then_some(*it) });
        *sent = futures::future::join_all(looks).await.into_iter().flatten().collect();
    }
}

async fn is_leased(engine: &Engine, (key, attempt): (i64, u32)) -> bool {
    let filter = Some(v1::Filter { key: Some(key), ..Default::default() });
    match engine.once(&v1::ListJobsRequest { filter: filter.clone(), ..Default::default() }).await {
        // The job of a handler is a dispatch.
        Ok(reply) if reply.jobs.is_empty() => engine
            .once(&v1::ListDispatchesRequest { filter, ..Default::default() })
            .await
            .is_ok_and(|reply| {
                reply.dispatches.iter().any(|it| it.state == "leased" && it.attempts == attempt)
            }),
        Ok(reply) => reply.jobs[0].worker.is_some() && reply.jobs[0].attempt == attempt,
        Err(status) => is_passing(&status) && code_of(&status) != "NODE_NOT_READY",
    }
}

fn job(engine: &Engine, it: v1::Job) -> wire::Job {
    wire::Job {
        key: it.key,
        job_type: it.job_type,
        instance: it.instance_key,
        definition: key_of(&it.definition_key, it.definition_version),
        id: it.definition_key,
        version: it.definition_version.cast_signed(),
        node: it.node,
        activity: it.key,
        headers: it
            .headers
            .into_iter()
            .map(|it| (it.name, it.value))
            .collect::<Value>()
            .to_string(),
        worker: it.worker,
        attempts_left: it.attempts_left.try_into().unwrap_or(i32::MAX),
        deadline_ms: it.deadline_ms,
        variables: it.variables_json,
        tenant: engine.tenant().into(),
        ..Default::default()
    }
}

pub(crate) async fn complete(engine: Engine, asked: wire::Completion) -> Answered<wire::Nothing> {
    let (verdict, job_key) = (asked.verdict.unwrap_or_default(), key(asked.job)?);
    if !verdict.corrections.is_empty() || !verdict.activations.is_empty() {
        return Err(Status::invalid_argument(
            "the result of a job can't correct a task or activate elements",
        ));
    }
    check_not_failed(&engine, job_key).await?;
    let mut variables_json = variables(asked.variables);
    if verdict.denied {
        let found =
            engine.call(v1::GetDispatchRequest { dispatch_key: job_key, freshness: None }).await;
        let is_try = match found {
            Err(status) if is_passing(&status) => return Err(status),
            found => found.is_ok_and(|it| it.dispatch.is_some_and(|it| it.phase == "try")),
        };
        if !is_try {
            return Err(Status::invalid_argument("only a completing listener can deny"));
        }
        variables_json = json!({"denied": true, "deniedReason": verdict.reason}).to_string();
    }
    engine
        .report(v1::CompleteJobRequest {
            job_key,
            attempt: engine.attempt,
            variables_json,
            view: NO_VIEW,
            ..Default::default()
        })
        .await?;
    Ok(wire::Nothing {})
}

/// Zeebe takes no result for a job that has used up its attempts, though the operation of the API does.
async fn check_not_failed(engine: &Engine, job_key: i64) -> Answered<()> {
    if listed(engine, job_key).await?.is_some_and(|it| it.state == "failed") {
        return Err(Status::failed_precondition(format!(
            "the job {job_key} has failed; update its retries and resolve its incident first"
        )));
    }
    Ok(())
}

/// An open job, unless it is that of a handler.
pub(crate) async fn listed(engine: &Engine, job_key: i64) -> Answered<Option<v1::JobItem>> {
    let filter = Some(v1::Filter { key: Some(job_key), ..Default::default() });
    match engine.call(v1::ListJobsRequest { filter, ..Default::default() }).await {
        Ok(mut reply) => Ok(reply.jobs.pop()),
        Err(status) if is_passing(&status) => Err(status),
        // The command that follows says best what else is wrong.
        Err(_) => Ok(None),
    }
}

pub(crate) async fn fail(engine: Engine, asked: wire::Failure) -> Answered<wire::Nothing> {
    /// Clients send whole stack traces.
    const MESSAGE_BYTES_MAX: usize = 10_000;
    let request = v1::FailJobRequest {
        job_key: key(asked.job)?,
        attempt: engine.attempt,
        attempts_left: Some(asked.attempts_left.max(0).cast_unsigned()),
        backoff_ms: natural("retryBackOff", asked.backoff_ms)?,
        message: asked.message[..asked.message.floor_char_boundary(MESSAGE_BYTES_MAX)].to_owned(),
        variables_json: variables(asked.variables),
        view: NO_VIEW,
        ..Default::default()
    };
    engine.report(request).await?;
    Ok(wire::Nothing {})
}

pub(crate) async fn throw(engine: Engine, asked: wire::BusinessError) -> Answered<wire::Nothing> {
    let request = v1::ThrowErrorRequest {
        activity_key: key(asked.job)?,
        attempt: engine.attempt,
        code: asked.code,
        message: Some(asked.message),
        variables_json: variables(asked.variables),
        view: NO_VIEW,
        ..Default::default()
    };
    engine.report(request).await?;
    Ok(wire::Nothing {})
}

pub(crate) async fn set_retries(engine: Engine, asked: wire::Retries) -> Answered<wire::Nothing> {
    let attempts_left = Some(natural("retries", asked.attempts_left)?);
    engine
        .call(v1::UpdateJobRequest {
            job_key: key(asked.job)?,
            attempts_left,
            ..Default::default()
        })
        .await?;
    Ok(wire::Nothing {})
}

pub(crate) async fn set_lease(engine: Engine, asked: wire::Lease) -> Answered<wire::Nothing> {
    let lease_ms = Some(natural("timeout", asked.lease_ms)?);
    let (job_key, attempt) = (key(asked.job)?, engine.attempt);
    engine.call(v1::UpdateJobRequest { job_key, attempt, lease_ms, ..Default::default() }).await?;
    Ok(wire::Nothing {})
}
