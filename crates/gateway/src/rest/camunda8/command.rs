//! The calls that gRPC has too, apart from those for jobs; and correlation and the clock.

use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use proto::v1;
use serde_json::{Value, json};
use tonic::{Code, Status};

use crate::engine::{Answered, detail_of, number_of, object, refusal, variables};
use crate::rest::{Call, json, no_content};
use crate::topology::{HEALTHY, LEADER};
use crate::{definition, instance, wire};

/// The version of the REST API that is spoken.
const VERSION: &str = "8.8.0";
/// Zeebe copies it into its own log, and does nothing else with it.
pub(super) const REFERENCE: [&str; 1] = ["operationReference"];

pub(super) async fn topology(call: Call) -> Answered<Response> {
    call.members.end()?;
    let it = crate::topology::topology(call.engine, wire::Nothing {}).await?;
    let replica = |it: &wire::Replica| {
        json!({
            "partitionId": it.partition,
            "role": if it.role == LEADER { "leader" } else { "follower" },
            "health": if it.health == HEALTHY { "healthy" } else { "dead" },
        })
    };
    let node = |it: &wire::Node| {
        let partitions = Vec::from_iter(it.replicas.iter().map(replica));
        json!({"nodeId": it.id, "host": it.host, "port": it.port, "partitions": partitions, "version": VERSION})
    };
    Ok(json(&json!({
        "brokers": Vec::from_iter(it.nodes.iter().map(node)),
        "clusterSize": it.size,
        "partitionsCount": it.partitions,
        "replicationFactor": it.replicas,
        "gatewayVersion": VERSION,
        "lastCompletedChangeId": "0",
    })))
}

/// Clients ask this to learn whether any partition works.
pub(super) async fn status(call: Call) -> Answered<Response> {
    call.members.end()?;
    let status = call.engine.call(v1::GetStatusRequest {}).await?;
    let is_up = status.partitions.iter().any(|it| it.leader.is_some());
    Ok(if is_up { no_content() } else { StatusCode::SERVICE_UNAVAILABLE.into_response() })
}

pub(super) async fn move_clock(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    let to_ms = Some(members.required("timestamp")?);
    members.end()?;
    engine.call(v1::AdvanceClockRequest { to_ms, ..Default::default() }).await?;
    Ok(no_content())
}

pub(super) async fn deploy(Call { engine, mut members, files, .. }: Call) -> Answered<Response> {
    let tenant = members.or_default("tenantId")?;
    members.end()?;
    let it = definition::deploy(engine, wire::Files { files, tenant }).await?;
    let deployed = |it: wire::Deployed| {
        let process = it.process.map(|it| {
            json!({"processDefinition": {
                "processDefinitionId": it.id, "processDefinitionVersion": it.version,
                "processDefinitionKey": it.key.to_string(), "resourceName": it.file, "tenantId": it.tenant,
            }})
        });
        // A decision is its own graph of requirements here.
        let decision = it.decision.map(|it| {
            json!({"decisionDefinition": {
                "decisionDefinitionId": it.id, "version": it.version, "name": it.name,
                "decisionDefinitionKey": it.key.to_string(), "tenantId": it.tenant,
                "decisionRequirementsId": it.id, "decisionRequirementsKey": it.key.to_string(),
            }})
        });
        let form = it.form.map(|it| {
            json!({"form": {
                "formId": it.id, "version": it.version, "formKey": it.key.to_string(),
                "resourceName": it.file, "tenantId": it.tenant,
            }})
        });
        process.or(decision).or(form)
    };
    Ok(json(&json!({
        "deploymentKey": it.key.to_string(),
        "tenantId": it.tenant,
        "deployments": Vec::from_iter(it.deployed.into_iter().filter_map(deployed)),
    })))
}

pub(super) async fn evaluate(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    let question = wire::Question {
        decision: members.or_default("decisionDefinitionKey")?,
        id: members.or_default("decisionDefinitionId")?,
        variables: members.variables()?,
        tenant: members.or_default("tenantId")?,
    };
    members.end()?;
    let it = definition::evaluate(engine, question).await?;
    let key = it.decision.to_string();
    let evaluated = |part: &wire::Evaluated| {
        let rule =
            |it: &wire::Rule| json!({"ruleId": "", "ruleIndex": it.number, "evaluatedOutputs": []});
        let is_asked = part.id == it.id;
        json!({
            "decisionDefinitionId": part.id, "output": part.result, "tenantId": part.tenant,
            "decisionDefinitionKey": if is_asked { key.as_str() } else { "0" },
            "decisionDefinitionVersion": if is_asked { it.version } else { 0 },
            "matchedRules": Vec::from_iter(part.rules.iter().map(rule)), "evaluatedInputs": [],
        })
    };
    // An evaluation is not stored, so it has no key.
    Ok(json(&json!({
        "decisionDefinitionId": it.id, "decisionDefinitionName": it.name,
        "decisionDefinitionVersion": it.version, "decisionDefinitionKey": key,
        "decisionRequirementsId": it.id, "decisionRequirementsKey": key,
        "decisionInstanceKey": "0", "decisionEvaluationKey": "0",
        "output": it.result, "failedDecisionDefinitionId": it.failed_id, "failureMessage": it.failure,
        "tenantId": it.tenant, "evaluatedDecisions": Vec::from_iter(it.evaluated.iter().map(evaluated)),
    })))
}

pub(super) async fn start(Call { mut engine, mut members, .. }: Call) -> Answered<Response> {
    members.refuse(&["startInstructions", "runtimeInstructions"], "reroute the instance")?;
    members.refuse(&["tags"], "use a searchable variable")?;
    members.pass(&REFERENCE);
    let start = wire::Start {
        definition: members.or_default("processDefinitionKey")?,
        id: members.or_default("processDefinitionId")?,
        version: members.or_default("processDefinitionVersion")?,
        variables: members.variables()?,
        tenant: members.or_default("tenantId")?,
        business_key: members.or_default("businessId")?,
        ..Default::default()
    };
    if start.id.is_empty() == (start.definition <= 0) {
        let message = "send processDefinitionId or processDefinitionKey, one of them";
        return Err(Status::invalid_argument(message));
    }
    let waits: bool = members.or_default("awaitCompletion")?;
    let (wait_ms, fetch) =
        (members.or_default("requestTimeout")?, members.or_default("fetchVariables")?);
    members.end()?;
    // Only the gRPC client of JavaScript does that.
    engine.repeats_when_late = false;
    let it = if waits {
        instance::start_and_wait(engine, wire::StartAndWait { start: Some(start), wait_ms, fetch })
            .await?
    } else {
        let wire::Started { definition, id, version, instance, tenant, business_key } =
            instance::start(engine, start).await?;
        wire::Ended {
            definition,
            id,
            version,
            instance,
            variables: String::new(),
            tenant,
            business_key,
        }
    };
    let mut body = json!({
        "processDefinitionId": it.id, "processDefinitionVersion": it.version,
        "processDefinitionKey": it.definition.to_string(), "processInstanceKey": it.instance.to_string(),
        "variables": object(&it.variables)?, "tenantId": it.tenant, "tags": [],
    });
    if let Some(business_key) = it.business_key {
        body["businessId"] = business_key.into();
    }
    Ok(json(&body))
}

pub(super) async fn cancel(mut call: Call, key: i64) -> Answered<Response> {
    call.members.pass(&REFERENCE);
    call.members.end()?;
    instance::cancel(call.engine, wire::Named { key }).await?;
    Ok(no_content())
}

pub(super) async fn resolve(mut call: Call, key: i64) -> Answered<Response> {
    call.members.pass(&REFERENCE);
    call.members.end()?;
    instance::resolve(call.engine, wire::Named { key }).await?;
    Ok(no_content())
}

pub(super) async fn publish(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    let message = wire::Message {
        name: members.required("name")?,
        correlation_key: members.or_default("correlationKey")?,
        time_to_live_ms: members.or_default("timeToLive")?,
        id: members.or_default("messageId")?,
        variables: members.variables()?,
        tenant: members.or_default("tenantId")?,
    };
    members.end()?;
    Ok(json(&accepted("messageKey", &instance::publish(engine, message).await?)))
}

pub(super) async fn correlate(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    engine.check_tenant(&members.or_default::<String>("tenantId")?)?;
    let request = v1::CorrelateMessageRequest {
        name: members.required("name")?,
        correlation_key: members.optional("correlationKey")?,
        variables_json: variables(members.variables()?),
        ..Default::default()
    };
    members.end()?;
    let reply =
        instance::correlate(&engine, request).await.map_err(|status| match detail_of(&status) {
            Some(it) if it.code == instance::NOBODY_WAITS => {
                refusal(Code::NotFound, &it.code, it.message)
            }
            _ => status,
        })?;
    let message = wire::Accepted { key: number_of(reply.position), tenant: engine.tenant().into() };
    let mut body = accepted("messageKey", &message);
    body["processInstanceKey"] = reply.instance_key.to_string().into();
    Ok(json(&body))
}

pub(super) async fn broadcast(Call { engine, mut members, .. }: Call) -> Answered<Response> {
    let signal = wire::Signal {
        name: members.required("signalName")?,
        variables: members.variables()?,
        tenant: members.or_default("tenantId")?,
    };
    members.end()?;
    Ok(json(&accepted("signalKey", &instance::broadcast(engine, signal).await?)))
}

fn accepted(name: &str, it: &wire::Accepted) -> Value {
    json!({name: it.key.to_string(), "tenantId": it.tenant})
}
