//! The old functions of `Client`. Each makes one of today's requests, so ids, repeats and freshness
//! are those of `call`. This file is two modules: the parent says what `Client`, `Error`,
//! `JobFailure` and `api` mean.

#![allow(missing_docs, clippy::missing_errors_doc, reason = "each request is documented")]
#![allow(clippy::needless_update, reason = "a request may get further fields")]
#![allow(
    clippy::useless_conversion,
    clippy::needless_question_mark,
    reason = "the other parent needs them"
)]

use proto::v1;
use proto::v1::get_definition_request::Which;
use proto::v1::set_variables_request::Of;
use uuid::Uuid;

use super::recast::Recast as _;
use super::{Client, Error, JobFailure, api};
use crate::first_release::types::{
    Activate, By, Comment, Complete, Correct, Correlate, Draft, Handover, InboxSearch, InsertStep,
    Instance, InstanceFilter, Operator, Page, Position, Publish, Reroute, Return, SendCopy, Start,
    TaskRef, Throw, VariablesOf,
};
use crate::{Job, Variables};

/// Replies had the whole standing. Those about jobs now have a brief one unless they are asked.
const FULL: i32 = v1::View::Full as i32;

/// A message of today. Each value is recast to the type of its field.
macro_rules! message {
    (@value $field:ident) => { $field.recast() };
    (@value $field:ident $value:expr) => { $value.recast() };
    ($name:ident { $($field:ident $(: $value:expr)?),* $(,)? }) => {
        v1::$name { $($field: message!(@value $field $($value)?),)* ..Default::default() }
    };
}

/// Each row becomes a public, asynchronous function of `Client` that sends the request in its body.
macro_rules! calls {
    ($(fn $name:ident($($argument:ident: $type:ty),*) -> $reply:ty { $($request:tt)* })*) => {
        #[doc(hidden)]
        impl Client {$(
            pub async fn $name(&self, $($argument: $type),*) -> Result<$reply, Error> {
                Ok(self.call(message!($($request)*)).await?.recast())
            }
        )*}
    };
}

// Definitions and decisions.
calls! {
    fn deploy(files: Vec<(String, Vec<u8>)>) -> api::DeployReply {
        DeployRequest {
            resources: Vec::from_iter(files.into_iter().map(|(name, content)| message!(Resource { name, content })))
        }
    }
    fn list_definitions(definition: Option<String>, page: Page) -> api::ListDefinitionsReply {
        ListDefinitionsRequest { definition_key: definition, page }
    }
    fn get_definition(key: &str, version: Option<u32>) -> api::GetDefinitionReply {
        GetDefinitionRequest { which: Which::DefinitionKey(key.to_owned()), version }
    }
    fn definition_of_instance(instance_key: i64) -> api::GetDefinitionReply {
        GetDefinitionRequest { which: Which::InstanceKey(instance_key) }
    }
    fn definition_lines(definition: &str, version: Option<u32>, node: &str, variables: Option<&Variables>) -> api::NodeLinesReply {
        GetDefinitionNodeLinesRequest { definition_key: definition, version, node, variables_json: variables }
    }
    fn list_decisions(decision: Option<String>, page: Page) -> api::ListDecisionsReply {
        ListDecisionsRequest { decision_id: decision, page }
    }
    fn get_decision(id: &str, version: Option<u32>) -> api::GetDecisionReply {
        GetDecisionRequest { decision_id: id, version }
    }
    fn evaluate_decision(id: &str, version: Option<u32>, variables: &Variables) -> api::EvaluateDecisionReply {
        EvaluateDecisionRequest { decision_id: id, version, variables_json: variables }
    }
}

// Reads of instances, tasks and the cluster.
calls! {
    fn current_nodes(instance_key: i64) -> api::GetCurrentNodesReply {
        GetCurrentNodesRequest { instance_key }
    }
    fn instance_lines(instance_key: i64, node: &str, variables: Option<&Variables>) -> api::NodeLinesReply {
        GetInstanceNodeLinesRequest { instance_key, node, variables_json: variables }
    }
    fn trace(instance_key: i64, after_sequence: u64, page_size: u32) -> api::GetTraceReply {
        GetTraceRequest { instance_key, after_sequence, page_size }
    }
    fn returnable(task_key: i64) -> api::GetReturnableReply {
        GetReturnableRequest { task_key }
    }
    fn check_route(instance_key: i64, variables: &Variables) -> api::CheckRouteReply {
        CheckRouteRequest { instance_key, variables_json: variables }
    }
    fn preview_route(instance_key: i64, node: &str, decision: Option<String>, variables: &Variables) -> api::PreviewRouteReply {
        PreviewRouteRequest { instance_key, node, decision, variables_json: variables }
    }
    fn get_graph(instance_key: i64, ahead: bool) -> api::GetGraphReply {
        GetGraphRequest { instance_key, ahead }
    }
    fn get_form(task_key: i64, user: &str, decision: Option<String>, variables: &Variables) -> api::GetFormReply {
        GetFormRequest { task_key, user, decision, variables_json: variables }
    }
    fn cluster_status() -> api::GetStatusReply {
        GetStatusRequest {}
    }
}

// The lists of a person.
calls! {
    fn search_inbox(operator: &Operator, search: InboxSearch, page: Page) -> api::ListInboxReply {
        ListInboxRequest {
            user: operator.user.clone(), groups: operator.groups.clone(), filter: i32::from(search.filter),
            definition_key: search.definition, node: search.node, business_key: search.business_key,
            initiator: search.initiator, opened_from_ms: search.opened_from_ms, opened_to_ms: search.opened_to_ms,
            due_before_ms: search.due_before_ms, sort: i32::from(search.sort), descending: search.descending,
            page, with_versions: true,
        }
    }
    fn count_inbox(operator: &Operator) -> api::CountInboxReply {
        CountInboxRequest { user: operator.user.clone(), groups: operator.groups.clone() }
    }
    fn done(user: &str, page: Page) -> api::ListDoneReply {
        ListDoneRequest { user, page }
    }
    fn initiated(user: &str, page: Page) -> api::ListInitiatedReply {
        ListInitiatedRequest { user, page }
    }
    fn copies(user: &str, unread: bool, page: Page) -> api::ListCopiesReply {
        ListCopiesRequest { user, unread, page }
    }
    fn unacknowledged(page: Page) -> api::ListUnacknowledgedReply {
        ListUnacknowledgedRequest { page }
    }
}

// Starts, jobs and events.
calls! {
    fn start(start: Start) -> api::CommandReply {
        StartInstanceRequest {
            request_id: start.request_id, definition_key: start.definition, version: start.version,
            business_key: start.business_key, initiator: start.initiator, variables_json: &start.variables,
            start_at: start.at,
        }
    }
    fn complete_job(job_key: i64, attempt: Option<u32>, variables: &Variables) -> api::CommandReply {
        CompleteJobRequest { job_key, attempt, variables_json: variables, view: FULL }
    }
    fn resolve_incident(incident_key: i64, variables: &Variables) -> api::CommandReply {
        ResolveIncidentRequest { incident_key, variables_json: variables, view: FULL }
    }
    fn publish(publish: Publish) -> api::PublishMessageReply {
        PublishMessageRequest {
            request_id: publish.request_id, name: publish.name, correlation_key: publish.correlation_key,
            variables_json: &publish.variables, time_to_live_ms: publish.time_to_live, message_id: publish.message_id,
        }
    }
    fn correlate(correlate: Correlate) -> api::CorrelateMessageReply {
        CorrelateMessageRequest {
            request_id: correlate.request_id, name: correlate.name, correlation_key: correlate.correlation_key,
            variables_json: &correlate.variables, instance_key: correlate.instance_key,
        }
    }
    fn broadcast(name: &str, variables: &Variables) -> api::BroadcastSignalReply {
        BroadcastSignalRequest { name, variables_json: variables }
    }
    fn throw_error(throw: Throw) -> api::CommandReply {
        ThrowErrorRequest {
            activity_key: throw.activity_key, attempt: throw.attempt, code: throw.code, message: throw.message,
            variables_json: &throw.variables, view: FULL,
        }
    }
    fn throw_escalation(throw: Throw) -> api::CommandReply {
        ThrowEscalationRequest {
            activity_key: throw.activity_key, code: throw.code, variables_json: &throw.variables, view: FULL,
        }
    }
    fn set_variables(of: VariablesOf, variables: &Variables, expected_version: Option<u64>) -> api::CommandReply {
        SetVariablesRequest {
            of: match of {
                VariablesOf::Instance(key) => Of::InstanceKey(key),
                VariablesOf::Activity { key, .. } => Of::ActivityKey(key),
            },
            local: matches!(of, VariablesOf::Activity { local: true, .. }),
            variables_json: variables, expected_version, view: FULL,
        }
    }
    fn activate_ad_hoc(activity_key: i64, elements: Vec<String>, variables: &Variables) -> api::CommandReply {
        ActivateAdHocRequest { activity_key, elements, variables_json: variables, view: FULL }
    }
    fn complete_ad_hoc(activity_key: i64, cancel_remaining: bool) -> api::CommandReply {
        CompleteAdHocRequest { activity_key, cancel_remaining, view: FULL }
    }
}

// Work items.
calls! {
    fn claim(task: impl Into<TaskRef>, operator: &Operator) -> api::CommandReply {
        ClaimTaskRequest { task: task.into(), operator }
    }
    fn unclaim(task: impl Into<TaskRef>, operator: &Operator) -> api::CommandReply {
        UnclaimTaskRequest { task: task.into(), operator }
    }
    fn complete(complete: Complete) -> api::CommandReply {
        CompleteTaskRequest {
            task: complete.task, decision: complete.decision, opinion: complete.opinion,
            signature: complete.signature, variables_json: &complete.variables,
            act: message!(Act {
                request_id: complete.request_id, operator: &complete.operator, dry_run: complete.dry_run,
                expected_version: complete.expected_version, known_version: complete.known_version,
            }),
        }
    }
    fn return_task(task: impl Into<TaskRef>, back: Return, by: &By) -> api::CommandReply {
        ReturnTaskRequest {
            task: task.into(), to: &back.to, node: back.to, reason: back.reason, siblings: back.siblings,
            resubmit: back.resubmit, variables_json: &back.variables, act: by,
        }
    }
    fn transfer_task(task: impl Into<TaskRef>, to: &str, reason: Option<String>, by: &By) -> api::CommandReply {
        TransferTaskRequest { task: task.into(), to, reason, act: by }
    }
    fn delegate_task(task: impl Into<TaskRef>, to: &str, reason: Option<String>, by: &By) -> api::CommandReply {
        DelegateTaskRequest { task: task.into(), to, reason, act: by }
    }
    fn reassign_task(task: impl Into<TaskRef>, to: &str, reason: Option<String>, by: &By) -> api::CommandReply {
        ReassignTaskRequest { task: task.into(), to, reason, act: by }
    }
    fn resolve_task(task: impl Into<TaskRef>, opinion: Option<String>, variables: &Variables, by: &By) -> api::CommandReply {
        ResolveTaskRequest { task: task.into(), opinion, variables_json: variables, act: by }
    }
    fn add_approver(task: impl Into<TaskRef>, users: Vec<String>, position: Position, reason: Option<String>, by: &By) -> api::CommandReply {
        AddApproverRequest { task: task.into(), users, position, reason, act: by }
    }
    fn remove_approver(task: impl Into<TaskRef>, user: &str, by: &By) -> api::CommandReply {
        RemoveApproverRequest { task: task.into(), user, act: by }
    }
    fn mark_read(task: impl Into<TaskRef>, by: &By) -> api::CommandReply {
        MarkReadRequest { task: task.into(), act: by }
    }
    fn handover(id: Uuid, operator: &Operator, handover: &Handover, cursor: Option<String>) -> api::HandoverReply {
        HandoverRequest {
            request_id: id.to_string(), operator, from: handover.from.clone(), to: handover.to.clone(),
            future: handover.future, reason: handover.reason.clone(), definition_key: handover.definition.clone(),
            page: Page { size: handover.page_size, cursor },
        }
    }
}

// Instances as a whole.
calls! {
    fn withdraw_instance(instance_key: i64, reason: Option<String>, by: &By) -> api::CommandReply {
        WithdrawInstanceRequest { instance_key, reason, act: whole(by) }
    }
    fn terminate_instance(instance_key: i64, reason: Option<String>, by: &By) -> api::CommandReply {
        TerminateInstanceRequest { instance_key, reason, act: whole(by) }
    }
    fn void_instance(instance_key: i64, reason: Option<String>, by: &By) -> api::CommandReply {
        VoidInstanceRequest { instance_key, reason, act: whole(by) }
    }
    fn revoke_instance(instance_key: i64, reason: Option<String>, by: &By) -> api::CommandReply {
        RevokeInstanceRequest { instance_key, reason, act: whole(by) }
    }
    fn reopen_instance(instance_key: i64, node: &str, reason: Option<String>, variables: &Variables, by: &By) -> api::CommandReply {
        ReopenInstanceRequest { instance_key, node, reason, variables_json: variables, act: whole(by) }
    }
    fn reroute(instance_key: i64, reroute: Reroute, by: &By) -> api::CommandReply {
        RerouteRequest {
            instance_key, from: reroute.from, to: reroute.to, reason: reroute.reason, siblings: reroute.siblings,
            variables_json: &reroute.variables, act: whole(by),
        }
    }
    fn correct(instance_key: i64, correct: Correct, by: &By) -> api::CommandReply {
        CorrectRequest {
            instance_key, to: correct.to, whole: correct.whole, reopen: correct.reopen, reason: correct.reason,
            variables_json: &correct.variables, act: whole(by),
        }
    }
    fn suspend_instance(instance_key: i64, timers_run: bool, reason: Option<String>, by: &By) -> api::CommandReply {
        SuspendInstanceRequest { instance_key, timers_run, reason, act: whole(by) }
    }
    fn resume_instance(instance_key: i64, reason: Option<String>, by: &By) -> api::CommandReply {
        ResumeInstanceRequest { instance_key, reason, act: whole(by) }
    }
    fn handover_instance(instance_key: i64, from: &str, to: &str, reason: Option<String>, by: &By) -> api::CommandReply {
        HandoverInstanceRequest { instance_key, from, to, reason, act: whole(by) }
    }
    fn remind(instance_key: i64, task_key: Option<i64>, by: &By) -> api::CommandReply {
        RemindRequest { instance_key, task_key, act: whole(by) }
    }
    fn send_copy(instance_key: i64, copy: SendCopy, by: &By) -> api::CommandReply {
        SendCopyRequest {
            instance_key, users: copy.users, node: copy.node, circulate: copy.circulate, text: copy.text, act: whole(by),
        }
    }
    fn read_copy(instance_key: i64, opinion: Option<String>, by: &By) -> api::CommandReply {
        ReadCopyRequest { instance_key, opinion, act: whole(by) }
    }
    fn add_comment(instance_key: i64, comment: Comment, by: &By) -> api::CommandReply {
        AddCommentRequest {
            instance_key, text: comment.text, task_key: comment.task_key, attachments: comment.attachments, act: whole(by),
        }
    }
    fn insert_step(instance_key: i64, step: InsertStep, by: &By) -> api::CommandReply {
        InsertStepRequest {
            instance_key, node: step.node, before: step.before, users: step.users, reason: step.reason, act: whole(by),
        }
    }
    fn remove_step(step_key: i64, reason: Option<String>, by: &By) -> api::CommandReply {
        RemoveStepRequest { step_key, reason, act: whole(by) }
    }
    fn acknowledge_start(instance_key: i64, by: &By) -> api::CommandReply {
        AcknowledgeStartRequest { instance_key, act: whole(by) }
    }
    fn add_run(activity_key: i64, item: Option<&serde_json::Value>, reason: Option<String>, by: &By) -> api::CommandReply {
        AddRunRequest { activity_key, item_json: item.map(ToString::to_string), reason, act: whole(by) }
    }
}

// The directory. `replace` had no limit.
calls! {
    fn import_directory(resource: &str, content: Vec<u8>, format: api::DirectoryFormat, replace: bool) -> api::ChangeDirectoryReply {
        ImportDirectoryRequest {
            resource, content, format: i32::from(format), replace, removes_max: if replace { u32::MAX } else { 0 },
        }
    }
    fn list_directory(page: Page) -> api::ListDirectoryReply {
        ListDirectoryRequest { page }
    }
    fn get_person(id: &str) -> api::GetPersonReply {
        GetPersonRequest { person_id: id }
    }
    fn get_department(id: &str) -> api::GetDepartmentReply {
        GetDepartmentRequest { department_id: id }
    }
    fn remove_person(id: &str) -> api::ChangeDirectoryReply {
        RemovePersonRequest { person_id: id }
    }
    fn remove_department(id: &str) -> api::ChangeDirectoryReply {
        RemoveDepartmentRequest { department_id: id }
    }
    fn set_absences(id: &str, absences: Vec<api::Absence>) -> api::ChangeDirectoryReply {
        SetAbsencesRequest { person_id: id, absences }
    }
}

/// A task with the variables that it sees.
#[derive(Debug, Clone, PartialEq)]
pub struct TaskDetail {
    pub task: api::Task,
    pub variables: Variables,
    pub fields: Vec<api::Field>,
    pub other_fields: api::FieldAccess,
    pub position: Option<api::Position>,
}

// Functions that do more than a row can say.
#[doc(hidden)]
impl Client {
    pub async fn get_instance(&self, instance_key: i64) -> Result<Instance, Error> {
        let reply = self.call(message!(GetInstanceRequest { instance_key })).await?;
        let (standing, position) = (reply.standing.unwrap_or_default(), reply.position);
        Ok(Instance { standing, variables: received(&reply.variables_json)?, position })
    }

    pub async fn get_task(&self, task_key: i64) -> Result<TaskDetail, Error> {
        let reply = self.call(message!(GetTaskRequest { task_key })).await?;
        Ok(TaskDetail {
            other_fields: reply.other_fields(),
            task: reply.task.unwrap_or_default().recast(),
            variables: received(&reply.variables_json)?,
            fields: reply.fields,
            position: reply.position,
        })
    }

    /// A definition that is not deployed has no instances; today's request calls that an error.
    pub async fn list_instances(
        &self,
        filter: InstanceFilter,
        page: Page,
    ) -> Result<api::ListInstancesReply, Error> {
        let InstanceFilter { definition: definition_key, business_key, status: state } = filter;
        let filter = message!(Filter { definition_key, business_key, state });
        match self.call(message!(ListInstancesRequest { filter, page })).await {
            Err(error) if error.code == "DEFINITION_NOT_FOUND" => Ok(Default::default()),
            reply => Ok(reply?),
        }
    }

    pub async fn inbox(
        &self,
        operator: &Operator,
        filter: api::InboxFilter,
        page: Page,
    ) -> Result<api::ListInboxReply, Error> {
        self.search_inbox(operator, InboxSearch { filter, ..Default::default() }, page).await
    }

    pub async fn activate_jobs(&self, activate: &Activate) -> Result<Vec<Job>, Error> {
        let Activate { job_type, worker, lease: lease_ms, jobs_max, wait: wait_ms } =
            activate.clone();
        let request =
            message!(ActivateJobsRequest { job_type, worker, lease_ms, jobs_max, wait_ms });
        let job =
            |detail: v1::Job| Ok(Job { variables: received(&detail.variables_json)?, detail });
        self.call(request).await?.jobs.into_iter().map(job).collect()
    }

    /// Today's failure may be a business error. It is thrown, as a worker does.
    pub async fn fail_job(
        &self,
        job_key: i64,
        attempt: Option<u32>,
        failure: JobFailure,
    ) -> Result<api::CommandReply, Error> {
        let crate::JobFailure { message, attempts_left, backoff_ms, error_code } = failure.into();
        if let Some(code) = error_code {
            let throw =
                Throw { activity_key: job_key, attempt, code, message, ..Default::default() };
            return self.throw_error(throw).await;
        }
        let request = message!(FailJobRequest {
            job_key,
            attempt,
            attempts_left,
            backoff_ms,
            message,
            view: FULL
        });
        Ok(self.call(request).await?)
    }

    pub async fn save_draft(
        &self,
        task: impl Into<TaskRef>,
        draft: Option<Draft>,
        by: &By,
    ) -> Result<api::CommandReply, Error> {
        let (task, drop) = (task.into(), draft.is_none());
        let Draft { decision, opinion, variables } = draft.unwrap_or_default();
        let request = message!(SaveDraftRequest {
            task,
            decision,
            opinion,
            variables_json: &variables,
            drop,
            act: by
        });
        Ok(self.call(request).await?)
    }

    pub async fn retract_task(
        &self,
        task: impl Into<TaskRef>,
        reason: Option<String>,
        by: &By,
    ) -> Result<api::CommandReply, Error> {
        let request = match task.into() {
            TaskRef::Key(task_key) => message!(RetractTaskRequest { task_key, reason, act: by }),
            TaskRef::Node { instance_key, node } => {
                message!(RetractTaskRequest { instance_key, node, reason, act: by })
            }
        };
        Ok(self.call(request).await?)
    }

    pub async fn batch_complete(
        &self,
        operator: &Operator,
        items: Vec<api::BatchItem>,
    ) -> Result<Vec<api::BatchResult>, Error> {
        let mut request = message!(BatchCompleteRequest { operator, items });
        // Under the id of the batch, a second item for the same task would count as a repeat of the first.
        for item in &mut request.items {
            item.request_id.get_or_insert_with(|| Uuid::now_v7().to_string());
        }
        Ok(self.call(request).await?.items.recast())
    }
}

/// Only calls about work items sent the known version.
fn whole(by: &By) -> Option<v1::Act> {
    (&By { known_version: None, ..by.clone() }).recast()
}

/// Variables as the server sent them.
fn received(text: &str) -> Result<Variables, crate::Error> {
    crate::from_json(text).map_err(|error| crate::Error::unreadable(&error.message))
}
