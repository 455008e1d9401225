//! The worker for `[resolvers.NAME]`. It does the jobs of the type `resolver:NAME`, and asks the
//! service with the flat body of release 65b7468. It calls only addresses of the configuration.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use actors::request::{AnswerBody, Ask, JobWish, LeasedJob};
use axum::body::{Body, Bytes};
use axum::http::header::{ACCEPT, CONTENT_TYPE, HOST};
use axum::http::{Request, Uri};
use cluster::config::EarlierResolver;
use cluster::router::Router;
use engine::{Command, FailJob, Variables, View};
use futures::future::join_all;
use hyper::client::conn::http1;
use hyper_util::rt::TokioIo;
use reads::queries::{GetInstance, Read};
use reads::request::Freshness;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use uuid::Uuid;

/// Most jobs of one resolver that a node does at once.
const JOBS_MAX: u32 = 8;
/// Longest wait for a job.
const WAIT_MS: u64 = 20_000;
/// Pause after the cluster could not be asked for jobs.
const PAUSE: Duration = Duration::from_secs(1);
/// The part of a lease that is left for asking the cluster.
const LEASE_SPARE_MS: u64 = 30_000;
/// The first pause between two attempts, which is doubled each time, and the longest one.
const BACKOFF_MS: (u64, u64) = (2_000, 60_000);
/// Largest answer of a service.
const ANSWER_BYTES_MAX: usize = 1024 * 1024;
/// Most people in an answer.
const PEOPLE_MAX: usize = 1_000;
/// Most characters that are kept of a failure.
const MESSAGE_CHARS_MAX: usize = 250;

type Why = Box<dyn Error + Send + Sync>;

/// Does the jobs of all resolvers of the server, until it is dropped. Tenants have none.
pub async fn ask_resolvers(router: Arc<Router>) {
    if router.config.source.tenant.is_empty() {
        let resolvers = router.config.earlier.resolvers.iter();
        join_all(resolvers.map(|(name, resolver)| work(&router, name, resolver))).await;
    }
}

async fn work(router: &Arc<Router>, name: &str, resolver: &EarlierResolver) {
    let wish = JobWish {
        job_type: format!("resolver:{name}"),
        worker: format!("node {}", router.config.node.id),
        lease_ms: resolver.timeout_ms + LEASE_SPARE_MS,
        jobs_max: JOBS_MAX,
        wait_ms: WAIT_MS.min(router.config.limits.poll_wait_ms_max),
        variables: Vec::new(),
        ticket: 0,
    };
    loop {
        match Box::pin(router.ask(Ask::ActivateJobs(wish.clone()))).await.map(|it| it.1.body) {
            Ok(AnswerBody::Jobs(jobs)) if !jobs.is_empty() => {
                join_all(jobs.iter().map(|job| answer(router, resolver, job))).await;
            }
            Ok(_) if wish.wait_ms > 0 && !router.draining.is_cancelled() => {}
            _ => tokio::time::sleep(PAUSE).await,
        }
    }
}

/// Asks the service, and reports what it said. If the report is lost, the lease runs out.
async fn answer(router: &Arc<Router>, resolver: &EarlierResolver, job: &LeasedJob) {
    let (id, attempt) = (job.key.local(), Some(job.attempt));
    let command = match Box::pin(participants(router, resolver, job)).await {
        Ok(people) => {
            let variables = Variables::from([("participants".into(), people)]);
            Command::CompleteJob { job: id, attempt, variables }
        }
        Err(why) => {
            tracing::warn!(event = "resolver_failed", job_type = job.job_type, job = %job.key, %why);
            let doubled = BACKOFF_MS.0 << job.attempt.saturating_sub(1).min(16);
            Command::FailJob(FailJob {
                job: id,
                attempt,
                attempts_left: None,
                backoff_ms: doubled.min(BACKOFF_MS.1),
                message: why.to_string().chars().take(MESSAGE_CHARS_MAX).collect(),
                variables: Variables::new(),
            })
        }
    };
    let name = [job.key.0.to_be_bytes().as_slice(), &job.attempt.to_be_bytes()].concat();
    let ask = Ask::Command {
        instance: job.key.instance(),
        command,
        request_id: Some(Uuid::new_v5(&job.idempotency_key, &name)),
        view: View::None,
        ack_token: None,
        made: None,
    };
    if let Err(failure) = Box::pin(router.ask(ask)).await {
        tracing::info!(event = "resolver_not_heard", job_type = job.job_type, ?failure);
    }
}

/// The list of people that the service answers.
async fn participants(
    router: &Router,
    resolver: &EarlierResolver,
    job: &LeasedJob,
) -> Result<expr::Value, Why> {
    let query = Box::new(GetInstance { instance: job.key.instance(), with_variables: false });
    let read = router.read(Read { query, freshness: Freshness::default() }).await;
    let view = read.map_err(|failure| format!("{failure:?}"))?.found.take::<GetInstance>();
    let variables = job.variables.iter().map(|(name, value)| (name.to_string(), value.to_json()));
    let question = json!({
        "instance_key": job.key.instance().to_string(),
        "definition_key": job.definition,
        "definition_version": job.version,
        "business_key": job.business_key,
        "node": job.node,
        "initiator": view.standing.initiator,
        "variables": Value::from_iter(variables),
        "idempotency_key": job.idempotency_key.to_string(),
    });
    let posted = post(resolver.url.parse()?, question.to_string(), job.idempotency_key);
    let answered = tokio::time::timeout(Duration::from_millis(resolver.timeout_ms), posted).await;
    let bytes = answered.map_err(|_| format!("no answer within {} ms", resolver.timeout_ms))??;
    let answer = serde_json::from_slice::<Value>(&bytes).unwrap_or_default();
    let bytes_max = engine::DIRECTORY_TEXT_BYTES_MAX;
    let is_name = |it: &Value| it.as_str().is_some_and(|it| (1..=bytes_max).contains(&it.len()));
    let people = &answer["participants"];
    if !people.as_array().is_some_and(|it| it.len() <= PEOPLE_MAX && it.iter().all(is_name)) {
        let limits = format!("with at most {PEOPLE_MAX} names of 1 to {bytes_max} bytes");
        return Err(format!("the answer is not {{\"participants\": [\"…\"]}} {limits}").into());
    }
    Ok(expr::Value::from_json(people)?)
}

/// Posts JSON over a connection of its own, and returns the body of the answer.
async fn post(url: Uri, question: String, key: Uuid) -> Result<Bytes, Why> {
    let authority = url.authority().ok_or("the url has no host")?;
    let address = format!("{}:{}", authority.host(), authority.port_u16().unwrap_or(80));
    let stream = TcpStream::connect(&address).await.map_err(|it| format!("{address}: {it}"))?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await?;
    let request = Request::post(url.path_and_query().map_or("/", |it| it.as_str()))
        .header(HOST, authority.as_str())
        .header(CONTENT_TYPE, "application/json")
        .header(ACCEPT, "application/json")
        .header("idempotency-key", key.to_string())
        .body(Body::from(question))?;
    let exchange = async move {
        let response = sender.send_request(request).await?;
        if !response.status().is_success() {
            return Err(format!("the service answered with status {}", response.status()).into());
        }
        Ok::<_, Why>(axum::body::to_bytes(Body::new(response.into_body()), ANSWER_BYTES_MAX).await?)
    };
    // The connection has to be driven. If it fails, so does the exchange.
    let drive = async {
        let _ended = connection.await;
        std::future::pending().await
    };
    tokio::select! {
        answered = exchange => answered,
        never = drive => never,
    }
}
