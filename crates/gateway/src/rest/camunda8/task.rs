//! User tasks. Each is an open work item, and the engine judges every act as it does on its own routes.
//!
//! Camunda's calls name no person and no decision. The person is the one in the header `quorate-user`, or
//! else the assignee, or else whoever has signed in. The decision is the `action`.

use axum::response::Response;
use proto::v1;
use serde_json::{Value, json};
use tonic::{Code, Status};

use super::doubt;
use super::query::{Kind, Query, date, row};
use crate::definition::key_of;
use crate::engine::{Answered, Engine, NO_VIEW, code_of, key, object, refusal, variables};
use crate::rest::{Call, json, no_content, or_empty};

const TASKS: Kind = Kind {
    key: "userTaskKey",
    time: "creationDate",
    fields: "state assignee priority name dueDate elementId elementInstanceKey \
             processDefinitionId processDefinitionKey processInstanceKey tenantId",
    filters: "candidateGroup candidateUser",
    variables: "processInstanceVariables",
    closed: &["COMPLETED", "CANCELED"],
};
/// The tasks that one person has completed.
const DONE: Kind = Kind {
    key: "userTaskKey",
    time: "completionDate",
    fields: "state assignee name elementId processDefinitionId processDefinitionKey \
             processInstanceKey tenantId",
    filters: "",
    variables: "",
    closed: &[],
};
/// The variable that is the opinion, where a node asks for one.
const OPINION: &str = "opinion";

pub(super) async fn search(Call { engine, members, .. }: Call) -> Answered<Response> {
    let state = members.peek("filter").map_or(&Value::Null, |it| &it["state"]);
    if [state, &state["$eq"]].into_iter().any(|it| it == "COMPLETED")
        || state["$in"] == json!(["COMPLETED"])
    {
        return search_done(&engine, Query::of(&DONE, members)?).await;
    }
    let mut query = Query::of(&TASKS, members)?;
    let (holder, node) = (query.equal("assignee"), query.equal("elementId"));
    let filter = match query.filter(&engine).await {
        // Who may not list definitions still has an inbox.
        Err(status) if status.code() == Code::PermissionDenied => Some(v1::Filter::default()),
        found => found?.map(|it| v1::Filter { holder, node, ..it }),
    };
    let (mut page, mut sees_all) = (filter.is_some().then(Query::first_page), true);
    while let Some(asked) = page {
        let (tasks, cursor) = if sees_all {
            let (filter, sorting) = (filter.clone(), Some(query.sorting()));
            let request = v1::ListTasksRequest {
                filter,
                sorting,
                page: Some(asked.clone()),
                freshness: None,
            };
            match or_empty(engine.call(request).await) {
                Err(status)
                    if status.code() == Code::PermissionDenied && asked.cursor.is_none() =>
                {
                    (page, sees_all) = (Some(asked), false);
                    continue;
                }
                found => found.map(|it| (it.tasks, it.next_cursor))?,
            }
        } else {
            let user = engine.user.clone().unwrap_or_default();
            let found = engine
                .call(v1::ListInboxRequest { user, page: Some(asked), ..Default::default() })
                .await?;
            (found.tasks, found.next_cursor)
        };
        for task in &tasks {
            offer(&engine, &mut query, task).await?;
        }
        page = query.next_page(tasks.len(), cursor, sees_all)?;
    }
    Ok(query.reply())
}

async fn search_done(engine: &Engine, mut query: Query) -> Answered<Response> {
    let user = query.equal("assignee").ok_or_else(|| {
        Status::invalid_argument("COMPLETED tasks are found for one person; filter by assignee")
    })?;
    let (since_ms, before_ms) = query.span();
    let definition_key = query.equal("processDefinitionId");
    let filter = v1::OwnFilter { definition_key, since_ms, before_ms, ..Default::default() };
    let mut page = Some(Query::first_page());
    while page.is_some() {
        let filter = Some(filter.clone());
        let request = v1::ListDoneRequest { user: user.clone(), page, filter, freshness: None };
        let found = or_empty(engine.call(request).await)?;
        query.offer(found.items.iter().map(|it| done_row(engine, &user, it)));
        // That list has the newest first.
        page = query.next_page(found.items.len(), found.next_cursor, query.sorting().descending)?;
    }
    Ok(query.reply())
}

fn done_row(engine: &Engine, user: &str, it: &v1::DoneItem) -> Value {
    row(json!({
        "userTaskKey": it.key.to_string(), "name": it.name, "elementId": it.node, "state": "COMPLETED",
        "assignee": user, "candidateGroups": [], "candidateUsers": [],
        "processInstanceKey": it.instance_key.to_string(), "processDefinitionId": it.definition_key,
        "processDefinitionVersion": it.definition_version,
        "processDefinitionKey": key_of(&it.definition_key, it.definition_version).to_string(),
        "completionDate": date(it.at_ms), "customHeaders": {}, "tenantId": engine.tenant(), "tags": [],
    }))
}

async fn offer(engine: &Engine, query: &mut Query, task: &v1::Task) -> Answered<()> {
    let row = task_row(engine, task);
    // The filters have these names in the singular.
    let mut named = row.clone();
    named["candidateGroup"] = row["candidateGroups"].clone();
    named["candidateUser"] = row["candidateUsers"].clone();
    if !query.fits(&named) {
        return Ok(());
    }
    if query.needs_variables()? {
        let found = or_empty(read(engine, task.key).await)?;
        if !query.fits_variables(&object(&found.variables_json)?) {
            return Ok(());
        }
    }
    query.keep(row);
    Ok(())
}

fn task_row(engine: &Engine, it: &v1::Task) -> Value {
    row(json!({
        "userTaskKey": it.key.to_string(), "elementInstanceKey": it.task_key.to_string(),
        "name": it.name, "elementId": it.node, "state": "CREATED", "assignee": it.assignee,
        "candidateGroups": it.candidate_groups, "candidateUsers": it.candidate_users,
        "processInstanceKey": it.instance_key.to_string(), "processDefinitionId": it.definition_key,
        "processDefinitionVersion": it.definition_version,
        "processDefinitionKey": key_of(&it.definition_key, it.definition_version).to_string(),
        "creationDate": date(it.opened_at_ms), "dueDate": it.due_at_ms.map(date), "priority": it.priority,
        "externalFormReference": it.form_key, "customHeaders": {}, "tenantId": engine.tenant(), "tags": [],
    }))
}

pub(super) async fn read(engine: &Engine, task: i64) -> Answered<v1::GetTaskReply> {
    engine.call(v1::GetTaskRequest { task_key: key(task)?, ..Default::default() }).await
}

pub(super) async fn get(Call { engine, members, .. }: Call, task: i64) -> Answered<Response> {
    members.end()?;
    Ok(json(&task_row(&engine, &read(&engine, task).await?.task.unwrap_or_default())))
}

/// A claim if that is possible. Otherwise the holder transfers the task, or an administrator reassigns it.
pub(super) async fn assign(
    Call { engine, mut members, .. }: Call,
    task: i64,
) -> Answered<Response> {
    let to: String = members.required("assignee")?;
    let may_override = members.optional("allowOverride")?.unwrap_or(true);
    let reason = members.optional("action")?.or_else(|| Some("assign".to_owned()));
    if to.is_empty() {
        return Err(members.wrong("assignee", "is empty; name a person"));
    }
    members.end()?;
    let holder = read(&engine, task).await?.task.and_then(|it| it.assignee);
    if holder.as_ref() == Some(&to) {
        return Ok(no_content());
    }
    let task = Some(v1::TaskName::from(task));
    if holder.is_none() || !may_override {
        let operator = Some(v1::Operator::new(&to, &[]));
        let claim =
            v1::ClaimTaskRequest { request_id: None, task: task.clone(), operator, view: NO_VIEW };
        match engine.call(claim).await {
            Err(status) if may_override && code_of(&status) == "NOT_AUTHORIZED" => {}
            claimed => return claimed.map(|_| no_content()),
        }
    }
    let caller = match &engine.user {
        None if engine.is_signed_in() => Some(engine.call(v1::WhoAmIRequest {}).await?.user),
        named => named.clone(),
    };
    match holder.filter(|it| Some(it) == caller.as_ref()) {
        Some(holder) => {
            let act = Some(act(&engine, v1::Operator::new(holder, &[])));
            engine.call(v1::TransferTaskRequest { task, to, reason, act }).await?
        }
        None => {
            let act = Some(act(&engine, engine.administrator()));
            engine.call(v1::ReassignTaskRequest { task, to, reason, act }).await?
        }
    };
    Ok(no_content())
}

pub(super) async fn unassign(Call { engine, members, .. }: Call, task: i64) -> Answered<Response> {
    members.end()?;
    if let Some(holder) = read(&engine, task).await?.task.and_then(|it| it.assignee) {
        let (task, operator) = (Some(task.into()), Some(person(&engine, Some(holder))?));
        engine
            .call(v1::UnclaimTaskRequest { request_id: None, task, operator, view: NO_VIEW })
            .await?;
    }
    Ok(no_content())
}

pub(super) async fn complete(
    Call { engine, mut members, .. }: Call,
    task: i64,
) -> Answered<Response> {
    let mut sent = members.object("variables")?;
    // This is what clients send if their caller says nothing.
    let decision =
        members.optional::<String>("action")?.filter(|it| !matches!(it.as_str(), "" | "complete"));
    members.end_completion()?;
    let found = read(&engine, task).await?;
    let opinion =
        sent.get(OPINION).and_then(Value::as_str).filter(|_| !found.opinion_for.is_empty());
    let opinion = opinion.map(str::to_owned);
    if opinion.is_some() && found.fields.iter().all(|it| it.name != OPINION) {
        sent.remove(OPINION);
    }
    let sent = Value::Object(sent);
    let request = v1::CompleteTaskRequest {
        task: Some(task.into()),
        decision,
        opinion,
        variables_json: variables(sent.to_string()),
        signature: None,
        act: Some(act(&engine, person(&engine, found.task.and_then(|it| it.assignee))?)),
    };
    doubt::check(&engine, &request, &sent).await?;
    engine.call(request).await?;
    Ok(no_content())
}

/// Who acts on a task. The API then checks that the caller is that person, or may act for them.
fn person(engine: &Engine, assignee: Option<String>) -> Answered<v1::Operator> {
    match engine.user.clone().or(assignee) {
        Some(user) => Ok(v1::Operator::new(user, &[])),
        None if engine.is_signed_in() => Ok(v1::Operator::default()),
        None => Err(refusal(
            Code::FailedPrecondition,
            "OPERATION_NOT_POSSIBLE",
            "nobody would have decided; assign the task first, or name the person in the header quorate-user",
        )),
    }
}

fn act(engine: &Engine, operator: v1::Operator) -> v1::Act {
    v1::Act { ack_token: engine.ack_token.clone(), view: NO_VIEW, ..operator.into() }
}
