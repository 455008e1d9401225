//! External tasks, which are jobs. A report of Camunda 7 has no attempt, so the id of a task is the key of
//! its job and the attempt. A late report is then refused, and a repeated one acts once.

use std::time::Duration;

use axum::response::Response;
use futures::FutureExt;
use futures::future::{select_all, try_join_all};
use proto::v1;
use proto::v1::set_variables_request::Of;
use serde_json::{Map, Value, json};
use tokio::time::Instant;
use tonic::{Code, Status};
use uuid::Uuid;

use super::choice::Choice;
use super::typed::{self, Shape};
use super::{date, definition_id, take_tenants, tenant};
use crate::engine::{Answered, Engine, NO_VIEW, key, refusal};
use crate::job::{self, Unsent};
use crate::rest::members::Members;
use crate::rest::{Call, json, no_content};
use crate::wire;

/// Most topics of one poll. Each is a poll of its own.
const TOPICS_MAX: usize = 256;
/// Longest wait of a poll, as in Camunda 7.
const WAIT_MS_MAX: u64 = 1_800_000;
/// Most jobs that one poll looks up at a time.
const READS_MAX: usize = 16;
/// Most offered jobs among which `lock` looks for its own.
const LOCK_JOBS_MAX: i32 = 100;
/// The list of jobs has nothing of these.
const FILTERS: [&str; 3] = ["processDefinitionVersionTag", "processVariables", "localVariables"];

struct Topic {
    poll: wire::Poll,
    choice: Option<Choice>,
    /// The variables to send; all if there is no list.
    wanted: Option<Vec<String>>,
    shape: Shape,
}

pub(super) async fn fetch(Call { engine, mut members, is_java, .. }: Call) -> Answered<Response> {
    let worker: String = members.required("workerId")?;
    let tasks_max: u16 = members.required("maxTasks")?;
    let wait_ms = members.or_default::<u64>("asyncResponseTimeout")?.min(WAIT_MS_MAX);
    // Jobs always come by priority, and then in the order of their age.
    members.pass(&["usePriority"]);
    let topic = |it| topic(&engine, it, &worker, is_java);
    let mut topics =
        members.list("topics")?.into_iter().map(topic).collect::<Answered<Vec<_>>>()?;
    if topics.len() > TOPICS_MAX {
        return Err(
            members.wrong("topics", &format!("has more than {TOPICS_MAX}; use several workers"))
        );
    }
    members.end()?;
    if topics.is_empty() || tasks_max == 0 {
        return Ok(json(&json!([])));
    }
    // A busy topic must not starve those behind it.
    let first = usize::from(Uuid::new_v4().as_bytes()[0]) % topics.len();
    topics.rotate_left(first);
    let mut leased = lease(&engine, &topics, tasks_max, Duration::from_millis(wait_ms)).await?;
    let mut tasks = Vec::new();
    for (at, unsent) in &leased {
        for jobs in Vec::from_iter(&unsent.jobs).chunks(READS_MAX) {
            let reads = Vec::from_iter(jobs.iter().map(|it| task(&engine, &topics[*at], it)));
            tasks.extend(try_join_all(reads).await?);
        }
    }
    // Until here, a failure or a worker that goes away gives the jobs back.
    for (_, unsent) in &mut leased {
        unsent.jobs.clear();
    }
    Ok(json(&tasks.into()))
}

fn topic(engine: &Engine, mut members: Members, worker: &str, is_java: bool) -> Answered<Topic> {
    members.refuse(&FILTERS, "give these tasks a topic of their own")?;
    members.pass(&["includeExtensionProperties"]);
    take_tenants(engine, &mut members)?;
    let wanted: Option<Vec<String>> = members.optional("variables")?;
    let poll = wire::Poll {
        job_type: members.required("topicName")?,
        worker: worker.to_owned(),
        lease_ms: members.required("lockDuration")?,
        fetch: wanted.clone().unwrap_or_default(),
        ..Default::default()
    };
    let shape = Shape::of(is_java, members.or_default("deserializeValues")?);
    let choice = Choice::take(&mut members)?;
    members.end()?;
    Ok(Topic { poll, choice, wanted, shape })
}

/// Takes what there is, or else waits for the first topic that has something. Each result has the place of its topic.
async fn lease(
    engine: &Engine,
    topics: &[Topic],
    tasks_max: u16,
    wait: Duration,
) -> Answered<Vec<(usize, Unsent)>> {
    let poll = |at: usize, jobs_max: i32, wait_ms: i64| async move {
        let asked = wire::Poll { jobs_max, wait_ms, ..topics[at].poll.clone() };
        match &topics[at].choice {
            Some(choice) => choice.lease(engine, asked).await,
            None => Unsent::first(engine.clone(), asked).await.map(Some),
        }
    };
    let (until, mut room, mut leased) = (Instant::now() + wait, i32::from(tasks_max), Vec::new());
    for at in 0..topics.len() {
        if room > 0
            && let Some(unsent) = poll(at, room, -1).await?
        {
            room -= i32::try_from(unsent.jobs.len()).unwrap_or(room);
            leased.push((at, unsent));
        }
    }
    while leased.iter().all(|it| it.1.jobs.is_empty()) {
        let left_ms = until.saturating_duration_since(Instant::now()).as_millis();
        let Some(left_ms) = i64::try_from(left_ms).ok().filter(|it| *it > 0) else { break };
        let mut polls = Vec::from_iter(
            (0..topics.len()).map(|at| poll(at, room, left_ms).map(move |it| (at, it)).boxed()),
        );
        // A poll that ends empty leaves the others waiting. Those that are dropped give their jobs back.
        while !polls.is_empty() {
            let ((at, unsent), _, others) = select_all(polls).await;
            if let Some(unsent) = unsent?.filter(|it| !it.jobs.is_empty()) {
                return Ok(vec![(at, unsent)]);
            }
            polls = others;
        }
    }
    Ok(leased)
}

async fn task(engine: &Engine, topic: &Topic, it: &v1::Job) -> Answered<Value> {
    let listed = job::listed(engine, it.key).await?;
    let priority = listed.as_ref().map_or(0, |it| it.priority);
    // Workers know a first attempt by the lack of retries, and then set their own number.
    let has_failed = listed.as_ref().map_or(it.attempt > 1, |it| it.message.is_some());
    let mut variables = typed::all(&it.variables_json, topic.shape)?;
    variables.retain(|name, _| topic.wanted.as_ref().is_none_or(|it| it.contains(name)));
    let headers =
        Map::from_iter(it.headers.iter().map(|it| (it.name.clone(), it.value.as_str().into())));
    Ok(json!({
        "id": format!("{}-{}", it.key, it.attempt), "topicName": it.job_type, "workerId": it.worker,
        "activityId": it.node, "activityInstanceId": format!("{}:{}", it.node, it.key),
        "executionId": it.key.to_string(), "processInstanceId": it.instance_key.to_string(),
        "processDefinitionId": definition_id(&it.definition_key, it.definition_version),
        "processDefinitionKey": it.definition_key, "businessKey": it.business_key, "tenantId": tenant(engine),
        "lockExpirationTime": date(it.deadline_ms), "retries": has_failed.then_some(it.attempts_left),
        "errorMessage": listed.and_then(|it| it.message), "errorDetails": null,
        "priority": priority, "suspended": false, "variables": variables, "extensionProperties": headers,
    }))
}

/// The job that an id names, for one call of a worker.
struct Locked {
    /// It knows the attempt.
    engine: Engine,
    job: i64,
    listed: Option<v1::JobItem>,
}

/// The name under which `lock` leases a job again. It says that the id of an earlier attempt still counts.
fn relocker(worker: &str, attempt: u32) -> String {
    format!("{worker} (locked again after attempt {attempt})")
}

async fn locked(mut engine: Engine, id: &str, worker: Option<&str>) -> Answered<Locked> {
    let parsed = id
        .split_once('-')
        .and_then(|(job, attempt)| job.parse().ok().zip(attempt.parse::<u32>().ok()));
    let (job, attempt) =
        parsed.ok_or_else(|| Status::not_found(format!("no external task has the id {id}")))?;
    let listed = job::listed(&engine, key(job)?).await?;
    engine.attempt = Some(attempt);
    if let Some((item, holder)) = listed.as_ref().and_then(|it| Some((it, it.worker.as_deref()?))) {
        let relocked = holder.strip_suffix(&relocker("", attempt));
        if worker.is_some_and(|it| it != relocked.unwrap_or(holder)) {
            let message =
                format!("the task {id} is locked by the worker {holder}; drop the result");
            return Err(refusal(Code::FailedPrecondition, "LEASE_LOST", message));
        }
        engine.attempt = Some(if relocked.is_some() { item.attempt } else { attempt });
    }
    Ok(Locked { engine, job, listed })
}

impl Locked {
    /// Sets variables beside a report. That is an operation of its own, with its own right.
    async fn set(&self, variables_json: String, local: bool) -> Answered<()> {
        let is_own = self.listed.as_ref().is_some_and(|it| Some(it.attempt) == self.engine.attempt);
        // Otherwise the report is a repeat, or is refused.
        if is_own && !variables_json.is_empty() {
            let of = Some(Of::ActivityKey(self.job));
            let request = v1::SetVariablesRequest {
                of,
                local,
                variables_json,
                view: NO_VIEW,
                ..Default::default()
            };
            self.engine.report(request).await?;
        }
        Ok(())
    }
}

pub(super) async fn complete(
    Call { engine, mut members, .. }: Call,
    id: String,
) -> Answered<Response> {
    let worker: String = members.required("workerId")?;
    let (variables, local) =
        (typed::take(&mut members, "variables")?, typed::take(&mut members, "localVariables")?);
    members.end_completion()?;
    let it = locked(engine, &id, Some(&worker)).await?;
    it.set(local, true).await?;
    job::complete(it.engine, wire::Completion { job: it.job, variables, verdict: None }).await?;
    Ok(no_content())
}

pub(super) async fn fail(Call { engine, mut members, .. }: Call, id: String) -> Answered<Response> {
    let worker: String = members.required("workerId")?;
    let texts: [String; 2] =
        [members.or_default("errorMessage")?, members.or_default("errorDetails")?];
    let (attempts_left, backoff_ms) =
        (members.or_default("retries")?, members.or_default("retryTimeout")?);
    let (shared, variables) =
        (typed::take(&mut members, "variables")?, typed::take(&mut members, "localVariables")?);
    members.end()?;
    let it = locked(engine, &id, Some(&worker)).await?;
    it.set(shared, false).await?;
    let message = texts.join("\n").trim().to_owned();
    job::fail(
        it.engine,
        wire::Failure { job: it.job, attempts_left, message, backoff_ms, variables },
    )
    .await?;
    Ok(no_content())
}

pub(super) async fn throw(
    Call { engine, mut members, .. }: Call,
    id: String,
) -> Answered<Response> {
    let worker: String = members.required("workerId")?;
    let (code, message) = (members.required("errorCode")?, members.or_default("errorMessage")?);
    let variables = typed::take(&mut members, "variables")?;
    members.end()?;
    let it = locked(engine, &id, Some(&worker)).await?;
    job::throw(it.engine, wire::BusinessError { job: it.job, code, message, variables }).await?;
    Ok(no_content())
}

pub(super) async fn extend(
    Call { engine, mut members, .. }: Call,
    id: String,
) -> Answered<Response> {
    let (worker, lease_ms): (String, _) =
        (members.required("workerId")?, duration(&mut members, "newDuration")?);
    members.end()?;
    let it = locked(engine, &id, Some(&worker)).await?;
    job::set_lease(it.engine, wire::Lease { job: it.job, lease_ms }).await?;
    Ok(no_content())
}

pub(super) async fn unlock(Call { engine, members, .. }: Call, id: String) -> Answered<Response> {
    members.end()?;
    let it = locked(engine, &id, None).await?;
    if it.listed.is_none_or(|it| it.worker.is_some()) {
        job::set_lease(it.engine, wire::Lease { job: it.job, lease_ms: 0 }).await?;
    }
    Ok(no_content())
}

/// No operation leases one job by its key. So this leases those of its type, and gives the others back.
pub(super) async fn lock(Call { engine, mut members, .. }: Call, id: String) -> Answered<Response> {
    let (worker, lease_ms): (String, _) =
        (members.required("workerId")?, duration(&mut members, "lockDuration")?);
    members.end()?;
    let Locked { engine, job, listed } = locked(engine, &id, Some(&worker)).await?;
    let Some((item, attempt)) = listed.filter(|it| it.worker.is_none()).zip(engine.attempt) else {
        job::set_lease(engine, wire::Lease { job, lease_ms }).await?;
        return Ok(no_content());
    };
    let worker = relocker(&worker, attempt);
    let poll =
        wire::Poll { job_type: item.job_type, worker, lease_ms, wait_ms: -1, ..Default::default() };
    let mut others = Vec::new();
    for jobs_max in [1, LOCK_JOBS_MAX - 1] {
        let mut unsent =
            Unsent::first(engine.clone(), wire::Poll { jobs_max, ..poll.clone() }).await?;
        if let Some(at) = unsent.jobs.iter().position(|it| it.key == job) {
            unsent.jobs.remove(at);
            return Ok(no_content());
        }
        others.push(unsent);
    }
    let message = format!(
        "the task {id} is not among the next {LOCK_JOBS_MAX} of its topic; use fetchAndLock"
    );
    Err(refusal(Code::FailedPrecondition, "JOB_NOT_AVAILABLE", message))
}

fn duration(members: &mut Members, name: &str) -> Answered<i64> {
    Some(members.required(name)?)
        .filter(|it| *it > 0)
        .ok_or_else(|| members.wrong(name, "must be at least 1"))
}
