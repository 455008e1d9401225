//! Jobs over REST.

use axum::response::Response;
use proto::v1;
use serde_json::{Value, json};

use super::command::REFERENCE;
use crate::engine::{Answered, key, object};
use crate::job::{self, Unsent};
use crate::listener::{EVENTS, KINDS};
use crate::rest::{Call, json, no_content};
use crate::wire;

pub(super) async fn activate(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    // The credentials have one tenant, so both values mean that one.
    members.pass(&["tenantFilter"]);
    let poll = wire::Poll {
        job_type: members.required("type")?,
        worker: members.or_default("worker")?,
        lease_ms: members.required("timeout")?,
        jobs_max: members.required("maxJobsToActivate")?,
        fetch: members.or_default("fetchVariable")?,
        wait_ms: members.or_default("requestTimeout")?,
        tenants: members.or_default("tenantIds")?,
    };
    members.end()?;
    let mut unsent = Unsent::first(engine, poll).await?;
    let jobs = std::iter::from_fn(|| unsent.next_reply()).flat_map(|it| it.jobs);
    Ok(json(&json!({"jobs": jobs.map(activated).collect::<Answered<Vec<_>>>()?})))
}

fn activated(it: wire::Job) -> Answered<Value> {
    let name = |names: &[&'static str], number| names.get(usize::try_from(number).ok()?).copied();
    let mut job = json!({
        "jobKey": it.key.to_string(), "type": it.job_type,
        "processInstanceKey": it.instance.to_string(), "processDefinitionId": it.id,
        "processDefinitionVersion": it.version, "processDefinitionKey": it.definition.to_string(),
        "elementId": it.node, "elementInstanceKey": it.activity.to_string(),
        "customHeaders": object(&it.headers)?, "variables": object(&it.variables)?,
        "worker": it.worker, "retries": it.attempts_left, "deadline": it.deadline_ms,
        "kind": name(&KINDS, it.kind), "listenerEventType": name(&EVENTS, it.listener_event),
        "tenantId": it.tenant, "tags": [],
    });
    if let Some(task) = it.user_task {
        job["userTask"] = json!({
            "action": task.action.unwrap_or_default(), "assignee": task.assignee,
            "candidateGroups": task.candidate_groups, "candidateUsers": task.candidate_users,
            "changedAttributes": [], "userTaskKey": task.key.map(|it| it.to_string()),
        });
    }
    Ok(job)
}

pub(super) async fn complete(call: Call, job: i64) -> Answered<Response> {
    let Call { engine, mut members, .. } = call;
    let (variables, mut result) = (members.variables()?, members.nested("result")?);
    members.end_completion()?;
    result.pass(&["type"]);
    let verdict = Some(wire::Verdict {
        denied: result.or_default("denied")?,
        reason: result.or_default("deniedReason")?,
        ..Default::default()
    });
    result.nested("corrections")?.end()?;
    result.end()?;
    job::complete(engine, wire::Completion { job, variables, verdict }).await?;
    Ok(no_content())
}

pub(super) async fn fail(call: Call, job: i64) -> Answered<Response> {
    let Call { mut engine, mut members, .. } = call;
    let failure = wire::Failure {
        job,
        attempts_left: members.or_default("retries")?,
        message: members.or_default("errorMessage")?,
        backoff_ms: members.or_default("retryBackOff")?,
        variables: members.variables()?,
    };
    members.end()?;
    // A job stays open after a failure, so only its attempt tells a repeat from the next failure.
    engine.attempt = job::listed(&engine, key(job)?).await?.map(|it| it.attempt);
    job::fail(engine, failure).await?;
    Ok(no_content())
}

pub(super) async fn throw(call: Call, job: i64) -> Answered<Response> {
    let Call { engine, mut members, .. } = call;
    let error = wire::BusinessError {
        job,
        code: members.required("errorCode")?,
        message: members.or_default("errorMessage")?,
        variables: members.variables()?,
    };
    members.end()?;
    job::throw(engine, error).await?;
    Ok(no_content())
}

pub(super) async fn update(call: Call, job: i64) -> Answered<Response> {
    let Call { engine, mut members, .. } = call;
    let mut changes = members.nested("changeset")?;
    let request = v1::UpdateJobRequest {
        job_key: key(job)?,
        lease_ms: changes.optional("timeout")?,
        attempts_left: changes.optional("retries")?,
        ..Default::default()
    };
    for mut it in [members, changes] {
        it.pass(&REFERENCE);
        it.end()?;
    }
    engine.call(request).await?;
    Ok(no_content())
}
