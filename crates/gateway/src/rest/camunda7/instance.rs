//! Deployments, starts, messages, and instances with their variables.

use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse, Response};
use proto::v1;
use serde_json::{Map, Value, json};
use tonic::{Code, Status};

use super::typed::{self, Shape};
use super::{definition_id, take_tenants, tenant};
use crate::engine::{Answered, Engine, key, object};
use crate::rest::members::Members;
use crate::rest::{Call, json, key_in, no_content, or_empty, read_instance, summary_of};
use crate::{definition, instance, wire};

/// Most rows that one list reads.
const ROWS_MAX: usize = 10_000;
/// Most instances whose variables one list reads.
const LOOKUPS_MAX: usize = 1_000;

pub(super) async fn deploy(Call { engine, mut members, files, .. }: Call) -> Answered<Response> {
    take_tenants(&engine, &mut members)?;
    let [name, source]: [Option<String>; 2] =
        [members.optional("deployment-name")?, members.optional("deployment-source")?];
    // A file that has not changed never gets a new version.
    members.pass(&["enable-duplicate-filtering", "deploy-changed-only"]);
    members.end()?;
    let it =
        definition::deploy(engine.clone(), wire::Files { files, tenant: String::new() }).await?;
    let (mut processes, mut decisions) = (Map::new(), Map::new());
    for it in it.deployed {
        let process = it.process.map(|it| (&mut processes, it.id, it.version, it.file));
        let decision = it.decision.map(|it| (&mut decisions, it.id, it.version, String::new()));
        if let Some((all, key, version, resource)) = process.or(decision) {
            let version = version.cast_unsigned();
            let id = definition_id(&key, version);
            all.insert(
                id,
                definition_of(
                    &engine,
                    &v1::Definition { key, version, resource, ..Default::default() },
                ),
            );
        }
    }
    Ok(json(&json!({
        "id": it.key.to_string(), "name": name, "source": source, "tenantId": tenant(&engine), "links": [],
        "deployedProcessDefinitions": processes, "deployedDecisionDefinitions": decisions,
    })))
}

fn definition_of(engine: &Engine, it: &v1::Definition) -> Value {
    json!({
        "id": definition_id(&it.key, it.version), "key": it.key, "version": it.version, "name": it.name,
        "resource": it.resource, "suspended": it.switched_off, "tenantId": tenant(engine),
    })
}

/// The versions of one process, or the newest version of each.
pub(super) async fn definitions(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    take_tenants(&engine, &mut members)?;
    let definition_key: Option<String> = members.optional("key")?;
    let only_newest: bool = members.or_default("latestVersion")?;
    if definition_key.is_none() && !only_newest {
        return Err(members.wrong("key", "is missing; send it, or latestVersion=true"));
    }
    if !matches!(members.or_default::<String>("sortBy")?.as_str(), "" | "version") {
        return Err(members.wrong("sortBy", "can only be version"));
    }
    let descends = members.or_default::<String>("sortOrder")? == "desc";
    let (first, count) = range(&mut members)?;
    members.end()?;
    let (mut all, mut page) = (Vec::new(), Some(v1::Page::default()));
    while page.is_some() {
        let request = v1::ListDefinitionsRequest {
            definition_key: definition_key.clone(),
            page,
            freshness: None,
        };
        let found = or_empty(engine.call(request).await)?;
        all.extend(found.definitions);
        page = next_page(all.len(), found.next_cursor)?;
    }
    if only_newest {
        all.dedup_by(|one, other| one.key == other.key);
    }
    all.sort_by_key(|it| if descends { u32::MAX - it.version } else { it.version });
    Ok(json(&all.iter().skip(first).take(count).map(|it| definition_of(&engine, it)).collect()))
}

pub(super) async fn start_by_key(call: Call, (id, tenant): (String, String)) -> Answered<Response> {
    start(call, wire::Start { id, tenant, ..Default::default() }).await
}

pub(super) async fn start_by_id(call: Call, id: String) -> Answered<Response> {
    let (key, version) = version_in(&id)?;
    start(call, wire::Start { id: key, version: version.cast_signed(), ..Default::default() }).await
}

/// The key and the version in the id of a definition.
fn version_in(id: &str) -> Answered<(String, u32)> {
    let parts = id.rsplit_once(':').and_then(|it| it.0.rsplit_once(':'));
    let found = parts.and_then(|(key, version)| Some((key.to_owned(), version.parse().ok()?)));
    found
        .filter(|(key, version)| *version > 0 && definition_id(key, *version) == id)
        .ok_or_else(|| Status::not_found(format!("no process definition has the id {id}")))
}

async fn start(
    Call { engine, mut members, is_java, .. }: Call,
    of: wire::Start,
) -> Answered<Response> {
    members.refuse(&["startInstructions"], "reroute the instance")?;
    let (variables, business_key) =
        (typed::take(&mut members, "variables")?, members.or_default("businessKey")?);
    let with_variables: bool = members.or_default("withVariablesInReturn")?;
    members.end()?;
    let started =
        instance::start(engine.clone(), wire::Start { variables, business_key, ..of }).await?;
    let mut summary = v1::InstanceSummary {
        key: started.instance,
        definition_key: started.id,
        definition_version: started.version.cast_unsigned(),
        business_key: started.business_key,
        ..Default::default()
    };
    // The start has happened, so nothing may fail now. A caller with only that right can't read the instance.
    let found = read_instance(&engine, started.instance).await.unwrap_or_default();
    summary.outcome = found.standing.and_then(|it| it.outcome);
    let mut body = instance_of(&engine, &summary);
    if with_variables {
        body["variables"] = typed::all(&found.variables_json, Shape::of(is_java, false))?.into();
    }
    Ok(json(&body))
}

fn instance_of(engine: &Engine, it: &v1::InstanceSummary) -> Value {
    json!({
        "id": it.key.to_string(), "definitionId": definition_id(&it.definition_key, it.definition_version),
        "definitionKey": it.definition_key, "businessKey": it.business_key, "caseInstanceId": null,
        "ended": it.outcome.is_some(), "suspended": it.suspended, "tenantId": tenant(engine), "links": [],
    })
}

pub(super) async fn message(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    members.refuse(
        &["correlationKeys", "localCorrelationKeys"],
        "send businessKey or processInstanceId",
    )?;
    members.refuse(&["all"], "a message has one receiver; send a signal to reach all")?;
    take_tenants(&engine, &mut members)?;
    let request = v1::CorrelateMessageRequest {
        request_id: None,
        name: members.required("messageName")?,
        correlation_key: members.optional("businessKey")?,
        variables_json: typed::take(&mut members, "processVariables")?,
        instance_key: members.optional("processInstanceId")?.map(key).transpose()?,
    };
    let has_result: bool = members.or_default("resultEnabled")?;
    let with_variables: bool = members.or_default("variablesInResultEnabled")?;
    members.end()?;
    let reply = instance::correlate(&engine, request).await?;
    if !has_result {
        return Ok(no_content());
    }
    // The message has arrived, so nothing may fail now.
    let found = read_instance(&engine, reply.instance_key).await.unwrap_or_default();
    let id = reply.instance_key.to_string();
    let mut result = if reply.started {
        let instance = found
            .standing
            .map_or_else(|| json!({"id": id}), |it| instance_of(&engine, &summary_of(it)));
        json!({"resultType": "ProcessDefinition", "processInstance": instance, "execution": null})
    } else {
        let ended = found.standing.is_some_and(|it| it.outcome.is_some());
        let execution =
            json!({"id": id, "processInstanceId": id, "ended": ended, "tenantId": tenant(&engine)});
        json!({"resultType": "Execution", "processInstance": null, "execution": execution})
    };
    if with_variables {
        result["variables"] = typed::all(&found.variables_json, Shape::Json)?.into();
    }
    Ok(json(&json!([result])))
}

pub(super) async fn signal(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    take_tenants(&engine, &mut members)?;
    let (name, variables) = (members.required("name")?, typed::take(&mut members, "variables")?);
    members.end()?;
    instance::broadcast(engine, wire::Signal { name, variables, tenant: String::new() }).await?;
    Ok(no_content())
}

/// The instances that run.
pub(super) async fn list(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    take_tenants(&engine, &mut members)?;
    let mut filter = v1::Filter {
        state: Some("running".to_owned()),
        definition_key: members.optional("processDefinitionKey")?,
        business_key: members.optional("businessKey")?,
        ..Default::default()
    };
    if let Some(id) = members.optional::<String>("processDefinitionId")? {
        let (key, version) = version_in(&id)?;
        if filter.definition_key.as_ref().is_some_and(|it| *it != key) {
            return Ok(json(&json!([])));
        }
        (filter.definition_key, filter.version) = (Some(key), Some(version));
    }
    let conditions: String = members.or_default("variables")?;
    let conditions =
        conditions.split(',').filter(|it| !it.is_empty()).map(|it| it.split_once("_eq_"));
    let conditions: Vec<_> = conditions
        .collect::<Option<_>>()
        .ok_or_else(|| members.wrong("variables", "can only say NAME_eq_VALUE"))?;
    let (first, count) = range(&mut members)?;
    members.end()?;
    let (mut all, mut rows, mut page) = (Vec::new(), 0, Some(v1::Page::default()));
    while page.is_some() && all.len() < first.saturating_add(count) {
        let request =
            v1::ListInstancesRequest { filter: Some(filter.clone()), page, ..Default::default() };
        let found = or_empty(engine.call(request).await)?;
        rows += found.instances.len();
        if !conditions.is_empty() && rows > LOOKUPS_MAX {
            let message =
                format!("variables looks into at most {LOOKUPS_MAX} instances; add other filters");
            return Err(Status::invalid_argument(message));
        }
        for it in &found.instances {
            if conditions.is_empty() || has_values(&engine, it.key, &conditions).await? {
                all.push(instance_of(&engine, it));
            }
        }
        page = next_page(rows, found.next_cursor)?;
    }
    Ok(json(&all.into_iter().skip(first).take(count).collect()))
}

/// As in Camunda 7, the values in a query string are texts.
async fn has_values(engine: &Engine, instance: i64, conditions: &[(&str, &str)]) -> Answered<bool> {
    let variables = object(&or_empty(read_instance(engine, instance).await)?.variables_json)?;
    Ok(conditions.iter().all(|(name, text)| variables.get(*name).is_some_and(|it| it == text)))
}

/// The first row that a list wants, and how many.
fn range(members: &mut Members) -> Answered<(usize, usize)> {
    Ok((members.or_default("firstResult")?, members.optional("maxResults")?.unwrap_or(usize::MAX)))
}

fn next_page(rows: usize, cursor: Option<String>) -> Answered<Option<v1::Page>> {
    if cursor.is_some() && rows > ROWS_MAX {
        return Err(Status::invalid_argument(format!(
            "the list has more than {ROWS_MAX} rows; add filters"
        )));
    }
    Ok(cursor.is_some().then_some(v1::Page { page_size: 0, cursor }))
}

pub(super) async fn get(Call { engine, members, .. }: Call, id: i64) -> Answered<Response> {
    members.end()?;
    // Programs for Camunda 7 learn of the end by this status.
    let running = read_instance(&engine, id).await?.standing.filter(|it| it.outcome.is_none());
    let ended = || {
        Status::not_found(format!("the instance {id} has ended; GET /v1/instances/{id} says how"))
    };
    Ok(json(&instance_of(&engine, &summary_of(running.ok_or_else(ended)?))))
}

pub(super) async fn cancel(Call { engine, mut members, .. }: Call, key: i64) -> Answered<Response> {
    let must_exist = members.optional("failIfNotExists")?.unwrap_or(true);
    members.end()?;
    match instance::cancel(engine, wire::Named { key }).await {
        Err(status) if must_exist || status.code() != Code::NotFound => Err(status),
        _ => Ok(no_content()),
    }
}

pub(super) async fn variables(
    Call { engine, mut members, is_java, .. }: Call,
    id: i64,
) -> Answered<Response> {
    let shape = Shape::of(is_java, members.optional("deserializeValues")?.unwrap_or(true));
    members.end()?;
    Ok(json(&typed::all(&read_instance(&engine, id).await?.variables_json, shape)?.into()))
}

async fn value_of(engine: &Engine, (id, name): (String, String)) -> Answered<Value> {
    let value = object(&read_instance(engine, key_in(&id)?).await?.variables_json)?.remove(&name);
    value.ok_or_else(|| Status::not_found(format!("the instance {id} has no variable {name}")))
}

pub(super) async fn variable(call: Call, which: (String, String)) -> Answered<Response> {
    let Call { engine, mut members, is_java, .. } = call;
    let shape = Shape::of(is_java, members.optional("deserializeValue")?.unwrap_or(true));
    members.end()?;
    Ok(json(&typed::one(value_of(&engine, which).await?, shape)))
}

/// The Python client asks for this with every variable.
pub(super) async fn content(call: Call, which: (String, String)) -> Answered<Response> {
    call.members.end()?;
    let text = match value_of(&call.engine, which).await? {
        Value::String(text) => text,
        other => other.to_string(),
    };
    Ok(([(CONTENT_TYPE, "application/octet-stream")], text).into_response())
}

pub(super) async fn set_variables(
    Call { engine, mut members, .. }: Call,
    scope: i64,
) -> Answered<Response> {
    members.refuse(&["deletions"], "set these variables to null")?;
    // The Java client sends it with every request.
    members.pass(&["workerId"]);
    let variables = typed::take(&mut members, "modifications")?;
    members.end()?;
    instance::set_variables(engine, wire::Variables { scope, variables, local: false }).await?;
    Ok(no_content())
}

pub(super) async fn set_variable(call: Call, (id, name): (String, String)) -> Answered<Response> {
    let value = typed::plain(&name, call.members.into_value())?;
    let variables = json!({name: value}).to_string();
    instance::set_variables(
        call.engine,
        wire::Variables { scope: key_in(&id)?, variables, local: false },
    )
    .await?;
    Ok(no_content())
}
