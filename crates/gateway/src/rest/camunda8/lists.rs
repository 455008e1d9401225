//! Finds and reads definitions, instances and incidents.

use std::collections::BTreeMap;

use axum::http::header::{CONTENT_SECURITY_POLICY, CONTENT_TYPE};
use axum::response::{IntoResponse, Response};
use proto::v1;
use serde_json::{Value, json};
use tonic::Status;

use super::query::{Kind, Query, date, reply, row};
use crate::definition::{key_of, named_by};
use crate::engine::{Answered, Engine, is_passing, key, object};
use crate::rest::{Call, json, or_empty, read_instance, summary_of};

const DEFINITIONS: Kind = Kind {
    key: "processDefinitionKey",
    time: "",
    fields: "processDefinitionId name resourceName version tenantId",
    filters: "isLatestVersion",
    variables: "",
    closed: &[],
};
const INSTANCES: Kind = Kind {
    key: "processInstanceKey",
    time: "startDate",
    fields: "processDefinitionId processDefinitionKey processDefinitionVersion state hasIncident endDate \
             parentProcessInstanceKey businessId tenantId",
    filters: "",
    variables: "variables",
    closed: &[],
};
const INCIDENTS: Kind = Kind {
    key: "incidentKey",
    time: "creationTime",
    fields: "processDefinitionId processDefinitionKey processInstanceKey errorType errorMessage elementId \
             elementInstanceKey jobKey state tenantId",
    filters: "",
    variables: "",
    closed: &["RESOLVED"],
};

pub(super) async fn definitions(Call { engine, members, .. }: Call) -> Answered<Response> {
    let mut query = Query::of(&DEFINITIONS, members)?;
    let (only_newest, named) =
        (query.take_flag("isLatestVersion"), query.equal("processDefinitionId"));
    // None stands for the list of the newest versions, which tells who has more.
    let mut lists = vec![named];
    while let Some(definition_key) = lists.pop() {
        let mut page = Some(Query::first_page());
        while page.is_some() {
            let request = v1::ListDefinitionsRequest {
                definition_key: definition_key.clone(),
                page,
                freshness: None,
            };
            let mut found = or_empty(engine.call(request).await)?;
            if only_newest && definition_key.is_some() {
                found.definitions.truncate(1);
                found.next_cursor = None;
            }
            page = query.next_page(found.definitions.len(), found.next_cursor, false)?;
            for it in found.definitions {
                if definition_key.is_none() && !only_newest && it.version > 1 {
                    lists.push(Some(it.key));
                } else {
                    query.offer([definition_row(&engine, &it)]);
                }
            }
        }
    }
    Ok(query.reply())
}

fn definition_row(engine: &Engine, it: &v1::Definition) -> Value {
    row(json!({
        "processDefinitionKey": key_of(&it.key, it.version).to_string(), "processDefinitionId": it.key,
        "name": it.name, "resourceName": it.resource, "version": it.version, "tenantId": engine.tenant(),
    }))
}

async fn version(
    engine: &Engine,
    id: String,
    version: Option<u32>,
) -> Answered<v1::GetDefinitionReply> {
    let which = Some(v1::get_definition_request::Which::DefinitionKey(id));
    engine.call(v1::GetDefinitionRequest { which, version, freshness: None }).await
}

async fn numbered(engine: &Engine, number: i64) -> Answered<v1::GetDefinitionReply> {
    let (id, named) = named_by(engine, number, true).await?;
    version(engine, id, named).await
}

pub(super) async fn definition(
    Call { engine, members, .. }: Call,
    number: i64,
) -> Answered<Response> {
    members.end()?;
    let found = numbered(&engine, number).await?;
    Ok(json(&definition_row(&engine, &found.definition.unwrap_or_default())))
}

pub(super) async fn xml(Call { engine, members, .. }: Call, number: i64) -> Answered<Response> {
    members.end()?;
    // A deployed file must not run as a page of this site.
    let headers = [(CONTENT_TYPE, "text/xml"), (CONTENT_SECURITY_POLICY, "sandbox")];
    Ok((headers, numbered(&engine, number).await?.xml).into_response())
}

pub(super) async fn instances(Call { engine, members, .. }: Call) -> Answered<Response> {
    let mut query = Query::of(&INSTANCES, members)?;
    let state = match (query.equal("hasIncident").as_deref(), query.equal("state").as_deref()) {
        (Some("true"), _) => Some("incident".to_owned()),
        (_, Some("ACTIVE")) => Some("running".to_owned()),
        (_, Some(_)) => Some("finished".to_owned()),
        _ => None,
    };
    let business_key = query.equal("businessId");
    let filter = query.filter(&engine).await?.map(|it| v1::Filter { state, business_key, ..it });
    let mut page = filter.is_some().then(Query::first_page);
    while page.is_some() {
        let (filter, sorting) = (filter.clone(), Some(query.sorting()));
        let request = v1::ListInstancesRequest { filter, sorting, page, freshness: None };
        let found = or_empty(engine.call(request).await)?;
        for it in &found.instances {
            let row = instance_row(&engine, it);
            if !query.fits(&row) {
                continue;
            }
            if query.needs_variables()? {
                let found = or_empty(read_instance(&engine, it.key).await)?;
                if !query.fits_variables(&object(&found.variables_json)?) {
                    continue;
                }
            }
            query.keep(row);
        }
        page = query.next_page(found.instances.len(), found.next_cursor, true)?;
    }
    let (mut rows, page) = query.page();
    add_names(&engine, &mut rows).await?;
    Ok(reply(&rows, &page))
}

pub(super) async fn instance(
    Call { engine, members, .. }: Call,
    number: i64,
) -> Answered<Response> {
    members.end()?;
    let summary = summary_of(read_instance(&engine, number).await?.standing.unwrap_or_default());
    let mut rows = [instance_row(&engine, &summary)];
    add_names(&engine, &mut rows).await?;
    Ok(json(&rows[0]))
}

fn instance_row(engine: &Engine, it: &v1::InstanceSummary) -> Value {
    // Camunda knows no rejection. One that the file has not drawn must not look like its ordinary end.
    let state = match it.outcome.as_ref().map(|it| (it.class(), it.end_node.is_some())) {
        None => "ACTIVE",
        Some((v1::OutcomeClass::Completed, _) | (v1::OutcomeClass::Rejected, true)) => "COMPLETED",
        Some(_) => "TERMINATED",
    };
    row(json!({
        "processInstanceKey": it.key.to_string(), "processDefinitionId": it.definition_key,
        "processDefinitionVersion": it.definition_version,
        "processDefinitionKey": key_of(&it.definition_key, it.definition_version).to_string(),
        "startDate": date(it.started_at_ms), "endDate": it.outcome.as_ref().map(|it| date(it.finished_at_ms)),
        "state": state, "hasIncident": it.incident_count > 0, "businessId": it.business_key,
        "parentProcessInstanceKey": it.parent_key.map(|it| it.to_string()),
        "tenantId": engine.tenant(), "tags": [],
    }))
}

/// Gives instances the name of their process. The id stands in if there is none that the caller may read.
async fn add_names(engine: &Engine, rows: &mut [Value]) -> Answered<()> {
    let mut names: BTreeMap<(String, Option<u32>), String> = BTreeMap::new();
    for row in rows {
        let id = row["processDefinitionId"].as_str().unwrap_or_default().to_owned();
        let of = (id, row["processDefinitionVersion"].as_u64().and_then(|it| it.try_into().ok()));
        if !names.contains_key(&of) {
            let name = match version(engine, of.0.clone(), of.1).await {
                Err(status) if is_passing(&status) => return Err(status),
                found => found.ok().and_then(|it| it.definition?.name),
            };
            names.insert(of.clone(), name.unwrap_or_else(|| of.0.clone()));
        }
        row["processDefinitionName"] = names[&of].as_str().into();
    }
    Ok(())
}

pub(super) async fn incidents(call: Call) -> Answered<Response> {
    find_incidents(call, None).await
}

pub(super) async fn incidents_of_instance(call: Call, instance: i64) -> Answered<Response> {
    find_incidents(call, Some(key(instance)?)).await
}

async fn find_incidents(Call { engine, members, .. }: Call, of: Option<i64>) -> Answered<Response> {
    let mut query = Query::of(&INCIDENTS, members)?;
    let filter = query.filter(&engine).await?;
    let filter = filter.map(|it| v1::Filter { instance_key: of.or(it.instance_key), ..it });
    let mut page = filter.is_some().then(Query::first_page);
    while page.is_some() {
        let (filter, sorting) = (filter.clone(), Some(query.sorting()));
        let request = v1::ListIncidentsRequest { filter, sorting, page, freshness: None };
        let found = or_empty(engine.call(request).await)?;
        query.offer(found.incidents.iter().map(|it| incident_row(&engine, it)));
        page = query.next_page(found.incidents.len(), found.next_cursor, true)?;
    }
    Ok(query.reply())
}

pub(super) async fn incident(
    Call { engine, members, .. }: Call,
    number: i64,
) -> Answered<Response> {
    members.end()?;
    let filter = Some(v1::Filter { key: Some(key(number)?), ..Default::default() });
    let found = engine.call(v1::ListIncidentsRequest { filter, ..Default::default() }).await?;
    let missing = || Status::not_found(format!("no open incident has the key {number}"));
    Ok(json(&incident_row(&engine, found.incidents.first().ok_or_else(missing)?)))
}

fn incident_row(engine: &Engine, of: &v1::IncidentItem) -> Value {
    let it = of.incident.clone().unwrap_or_default();
    let error_type = match it.code.as_str() {
        "JOB_EXHAUSTED" => "JOB_NO_RETRIES",
        "NO_ROUTE_MATCHED" => "CONDITION_ERROR",
        "EXPRESSION_FAILED" | "TIMER_INVALID" => "EXTRACT_VALUE_ERROR",
        "ERROR_NOT_CAUGHT" => "UNHANDLED_ERROR_EVENT",
        "CALL_FAILED" => "CALLED_ELEMENT_ERROR",
        "DECISION_FAILED" => "DECISION_EVALUATION_ERROR",
        _ => "UNKNOWN",
    };
    let activity = it.activity_key.unwrap_or(of.instance_key).to_string();
    row(json!({
        "incidentKey": it.key.to_string(), "processInstanceKey": of.instance_key.to_string(),
        "processDefinitionId": of.definition_key,
        "processDefinitionKey": key_of(&of.definition_key, of.definition_version).to_string(),
        "errorType": error_type, "errorMessage": it.message, "elementId": it.node,
        "elementInstanceKey": activity, "jobKey": (it.code == "JOB_EXHAUSTED").then_some(&activity),
        "creationTime": date(it.raised_at_ms), "state": "ACTIVE", "tenantId": engine.tenant(),
    }))
}
