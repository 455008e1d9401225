//! Variables. They have no keys of their own here, so a key follows from the instance and the name.

use axum::response::Response;
use serde_json::{Value, json};
use tonic::Status;
use uuid::Uuid;

use super::command::REFERENCE;
use super::query::{Kind, Query};
use crate::engine::{Answered, Engine, INNER_BITS, key, object};
use crate::rest::members::Members;
use crate::rest::{Call, json, key_in, no_content, or_empty, read_instance};
use crate::{instance, wire};

const VARIABLES: Kind = Kind {
    key: "variableKey",
    time: "",
    fields: "name value scopeKey processInstanceKey isTruncated tenantId",
    filters: "",
    variables: "",
    closed: &[],
};

/// The instance that a key belongs to.
pub(super) fn instance_of(key: i64) -> i64 {
    key >> INNER_BITS << INNER_BITS
}

pub(super) async fn set(Call { engine, mut members, .. }: Call, scope: i64) -> Answered<Response> {
    members.pass(&REFERENCE);
    let asked = wire::Variables {
        scope,
        variables: members.variables()?,
        local: members.or_default("local")?,
    };
    members.end()?;
    instance::set_variables(engine, asked).await?;
    Ok(no_content())
}

pub(super) async fn search(Call { engine, members, .. }: Call) -> Answered<Response> {
    let mut query = query_of(members)?;
    let named =
        ["processInstanceKey", "scopeKey", "variableKey"].iter().find_map(|it| query.equal(it));
    let named = named.ok_or_else(|| {
        Status::invalid_argument(
            "variables are found in one instance; filter by its processInstanceKey",
        )
    })?;
    if let Some(scope) = query.equal("scopeKey").and_then(|it| it.parse().ok())
        && instance_of(scope) != scope
    {
        return Err(Status::invalid_argument(
            "the filter scopeKey only takes an instance; a job has its variables, and a user task its own search",
        ));
    }
    if let Ok(key) = key_in(&named).and_then(key) {
        query.offer(or_empty(of_instance(&engine, instance_of(key)).await)?);
    }
    Ok(query.reply())
}

pub(super) async fn get(Call { engine, members, .. }: Call, number: i64) -> Answered<Response> {
    members.end()?;
    let mut rows = of_instance(&engine, instance_of(key(number)?)).await?;
    let wanted = number.to_string();
    rows.retain(|it| it["variableKey"] == wanted);
    match &rows[..] {
        [one] => Ok(json(one)),
        [] => Err(Status::not_found(format!("no variable has the key {number}"))),
        _ => Err(Status::failed_precondition("two variables have this key; search by name")),
    }
}

/// The variables that the form of a task shows.
pub(super) async fn of_task(Call { engine, members, .. }: Call, task: i64) -> Answered<Response> {
    let mut query = query_of(members)?;
    let found = super::task::read(&engine, task).await?;
    query.offer(rows(&engine, instance_of(task), &found.variables_json)?);
    Ok(query.reply())
}

fn query_of(mut members: Members) -> Answered<Query> {
    // It allows to cut long values. They come whole.
    members.pass(&["truncateValues"]);
    Query::of(&VARIABLES, members)
}

async fn of_instance(engine: &Engine, instance_key: i64) -> Answered<Vec<Value>> {
    let found = read_instance(engine, instance_key).await?;
    rows(engine, instance_key, &found.variables_json)
}

fn rows(engine: &Engine, instance: i64, variables_json: &str) -> Answered<Vec<Value>> {
    let row = |(name, value): (String, Value)| {
        let digest = Uuid::new_v5(&Uuid::NAMESPACE_OID, name.as_bytes()).as_u64_pair().0;
        let key = instance | (digest >> (u64::BITS - INNER_BITS)).cast_signed();
        json!({
            "variableKey": key.to_string(), "name": name, "value": value.to_string(), "isTruncated": false,
            "scopeKey": instance.to_string(), "processInstanceKey": instance.to_string(),
            "tenantId": engine.tenant(),
        })
    };
    Ok(object(variables_json)?.into_iter().map(row).collect())
}
