//! Requests that tests and workloads send often, with default values for everything else. Only
//! [`look`] also handles the answer.

use proto::v1;
use quorate_client::{Client, Error, Variables, from_json};

/// Deploys files, each with its name.
#[must_use]
pub fn deployment(files: Vec<(String, Vec<u8>)>) -> v1::DeployRequest {
    let resource = |(name, content)| v1::Resource { name, content };
    v1::DeployRequest { resources: files.into_iter().map(resource).collect(), dry_run: false }
}

/// Starts an instance of `definition` under a business key.
#[must_use]
pub fn start_of(definition: &str, key: &str) -> v1::StartInstanceRequest {
    v1::StartInstanceRequest {
        definition_key: definition.into(),
        business_key: Some(key.into()),
        ..Default::default()
    }
}

/// A request id that is always the same for one name.
#[must_use]
pub fn request_id(name: &str) -> String {
    uuid::Uuid::new_v5(&uuid::Uuid::nil(), name.as_bytes()).to_string()
}

/// Completes a task as `operator`.
#[must_use]
pub fn completion(
    task: impl Into<v1::TaskName>,
    operator: v1::Operator,
) -> v1::CompleteTaskRequest {
    let (task, act) = (Some(task.into()), Some(operator.into()));
    v1::CompleteTaskRequest { task, act, ..Default::default() }
}

/// Claims a task for `operator`.
#[must_use]
pub fn claim(task: i64, operator: v1::Operator) -> v1::ClaimTaskRequest {
    v1::ClaimTaskRequest { task: Some(task.into()), operator: Some(operator), ..Default::default() }
}

/// Completes an attempt of a job. Variables are JSON text.
#[must_use]
pub fn job_done(job: &v1::Job, variables_json: String) -> v1::CompleteJobRequest {
    let (job_key, attempt) = (job.key, Some(job.attempt));
    v1::CompleteJobRequest { job_key, attempt, variables_json, ..Default::default() }
}

/// The first `page_size` entries of a list.
#[must_use]
pub fn first(page_size: u32) -> Option<v1::Page> {
    Some(v1::Page { page_size, cursor: None })
}

/// Lists instances of `definition`.
#[must_use]
pub fn instances_of(definition: &str) -> v1::ListInstancesRequest {
    let filter = v1::Filter { definition_key: Some(definition.into()), ..Default::default() };
    v1::ListInstancesRequest { filter: Some(filter), ..Default::default() }
}

/// Gets a definition with its file; the newest version if none is given.
#[must_use]
pub fn definition(key: &str, version: Option<u32>) -> v1::GetDefinitionRequest {
    let which = Some(v1::get_definition_request::Which::DefinitionKey(key.into()));
    v1::GetDefinitionRequest { which, version, freshness: None }
}

/// Gets the nodes where an instance is.
#[must_use]
pub fn current_nodes(instance_key: i64) -> v1::GetCurrentNodesRequest {
    v1::GetCurrentNodesRequest { instance_key, freshness: None }
}

/// Gets an open task.
#[must_use]
pub fn open_task(task_key: i64) -> v1::GetTaskRequest {
    v1::GetTaskRequest { task_key, ..Default::default() }
}

/// Gets the lines of a node of an instance. The variables, as JSON text, replace its own.
#[must_use]
pub fn own_lines(
    instance_key: i64,
    node: &str,
    variables_json: Option<String>,
) -> v1::GetInstanceNodeLinesRequest {
    let node = node.into();
    v1::GetInstanceNodeLinesRequest { instance_key, node, variables_json, freshness: None }
}

/// Evaluates the newest version of a decision. Variables are JSON text.
#[must_use]
pub fn evaluation(decision: &str, variables_json: String) -> v1::EvaluateDecisionRequest {
    let decision_id = decision.into();
    v1::EvaluateDecisionRequest { decision_id, variables_json, ..Default::default() }
}

/// Sets variables of an instance.
#[must_use]
pub fn set(instance_key: i64, variables_json: String) -> v1::SetVariablesRequest {
    let of = Some(v1::set_variables_request::Of::InstanceKey(instance_key));
    v1::SetVariablesRequest { of, variables_json, ..Default::default() }
}

/// Lists up to `page_size` open tasks of a person.
#[must_use]
pub fn inbox_of(person: v1::Operator, page_size: u32) -> v1::ListInboxRequest {
    let v1::Operator { user, groups } = person;
    v1::ListInboxRequest { user, groups, page: first(page_size), ..Default::default() }
}

/// Gets up to `page_size` facts of an instance after a sequence number.
#[must_use]
pub fn trace_of(instance_key: i64, after_sequence: u64, page_size: u32) -> v1::GetTraceRequest {
    v1::GetTraceRequest { instance_key, after_sequence, page_size, freshness: None }
}

/// An instance, as tests need it.
#[derive(Debug, Clone, PartialEq)]
pub struct Looked {
    /// Its state.
    pub standing: v1::Standing,
    /// Variables of the process.
    pub variables: Variables,
    /// Log position at which the answer is true.
    pub position: Option<v1::Position>,
}

/// Reads an instance.
///
/// # Errors
/// If the node does not answer, or does not know it.
pub async fn look(client: &Client, instance_key: i64) -> Result<Looked, Error> {
    let reply = client.call(v1::GetInstanceRequest { instance_key, ..Default::default() }).await?;
    Ok(Looked {
        standing: reply.standing.unwrap_or_default(),
        variables: from_json(&reply.variables_json)?,
        position: reply.position,
    })
}
