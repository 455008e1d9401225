//! What the tests of every file need: short words for starting and completing.

use cluster_tests::models::Draft;
pub(crate) use cluster_tests::requests::*;
use proto::v1;
use proto::v1::current_node::WaitsFor;
use quorate_client::{Client, Error};
use serde_json::json;

/// A person in groups.
pub(crate) fn person(user: &str, groups: &[&str]) -> v1::Operator {
    v1::Operator::new(user, groups)
}

/// A person of the group that does most tasks.
pub(crate) fn staff(user: &str) -> v1::Operator {
    person(user, &["staff"])
}

/// Deploys a draft.
pub(crate) async fn deploy(client: &Client, draft: &Draft) -> v1::DeployReply {
    client.call(deployment(vec![draft.file()])).await.expect("the model is valid")
}

/// Starts an instance under a key of its own.
pub(crate) async fn start(client: &Client, definition: &str) -> v1::CommandReply {
    let key = format!("{definition}-{}", uuid::Uuid::now_v7());
    client.call(start_of(definition, &key)).await.expect("the instance starts")
}

/// Completes a task with a decision.
pub(crate) async fn complete(
    client: &Client,
    task: i64,
    operator: v1::Operator,
    decision: &str,
) -> Result<v1::CommandReply, Error> {
    let mut complete = completion(task, operator);
    complete.decision = Some(decision.into());
    client.call(complete).await
}

/// Where the reply says the instance stands.
pub(crate) fn standing(reply: &v1::CommandReply) -> &v1::Standing {
    reply.standing.as_ref().expect("every reply has a standing")
}

/// Key of the instance of a reply.
pub(crate) fn instance(reply: &v1::CommandReply) -> i64 {
    standing(reply).instance_key
}

/// Nodes that wait, sorted.
pub(crate) fn waiting(standing: &v1::Standing) -> Vec<&str> {
    let mut nodes: Vec<&str> =
        standing.current_nodes.iter().map(|node| node.node.as_str()).collect();
    nodes.sort_unstable();
    nodes
}

/// Key of what waits at a node.
pub(crate) fn at(standing: &v1::Standing, node: &str) -> i64 {
    standing
        .current_nodes
        .iter()
        .find(|current| current.node == node)
        .expect("something waits there")
        .key
}

/// The task that waits at a node.
pub(crate) fn task_at<'a>(standing: &'a v1::Standing, node: &str) -> &'a v1::TaskWait {
    let current = standing.current_nodes.iter().find(|current| current.node == node);
    match current.and_then(|current| current.waits_for.as_ref()) {
        Some(WaitsFor::Task(task)) => task,
        other => panic!("no task waits at {node} but {other:?}"),
    }
}

/// Kinds of facts and their nodes, in order.
pub(crate) async fn trace(client: &Client, instance: i64) -> Vec<v1::TraceEntry> {
    let reply = client.call(trace_of(instance, 0, 1_000)).await.expect("the instance has a trace");
    assert!(!reply.truncated, "the trace of a test is short");
    reply.entries
}

/// Nodes of the facts of one kind, in order.
pub(crate) fn nodes_of<'a>(trace: &'a [v1::TraceEntry], kind: &str) -> Vec<&'a str> {
    trace
        .iter()
        .filter(|entry| entry.kind == kind)
        .map(|entry| entry.node.as_deref().unwrap_or(""))
        .collect()
}

/// Leases up to `jobs_max` jobs, waiting a moment for the first.
pub(crate) async fn lease(client: &Client, job_type: &str, jobs_max: u32) -> Vec<v1::Job> {
    lease_for(client, job_type, jobs_max, 2_000).await
}

/// Leases up to `jobs_max` jobs, waiting up to `wait_ms` for the first.
pub(crate) async fn lease_for(
    client: &Client,
    job_type: &str,
    jobs_max: u32,
    wait_ms: u64,
) -> Vec<v1::Job> {
    let activate = v1::ActivateJobsRequest {
        fetch: Vec::new(),
        job_type: job_type.into(),
        worker: "tester".into(),
        lease_ms: 30_000,
        jobs_max,
        wait_ms,
    };
    client.call(activate).await.expect("jobs can be leased").jobs
}

/// The code of a refusal.
pub(crate) fn code<T: std::fmt::Debug>(result: Result<T, Error>) -> String {
    result.expect_err("this must be refused").detail.code
}

/// A JSON object with an amount.
pub(crate) fn amount(amount: i64) -> String {
    json!({ "amount": amount }).to_string()
}
