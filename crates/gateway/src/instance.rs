//! Starts and ends instances, and brings them variables, messages and signals.

use std::time::Duration;

use proto::v1;
use proto::v1::set_variables_request::Of;
use serde_json::Value;
use tonic::{Code, Status};

use crate::definition::{key_of, named_by};
use crate::engine::{
    Answered, Engine, NO_VIEW, PAUSE, code_of, is_passing, key, number_of, object, retry_after,
    translated, variables,
};
use crate::wire;

/// How long a start waits for its result, unless the client says.
const WAIT_MS: u64 = 15_000;
/// So often a message is sent again, each time after a pause, if nothing waits for it.
const SUBSCRIPTION_LOOKS_MAX: u32 = 10;
pub(crate) const NOBODY_WAITS: &str = "NO_MATCHING_SUBSCRIPTION";

pub(crate) async fn start(engine: Engine, asked: wire::Start) -> Answered<wire::Started> {
    engine.check_tenant(&asked.tenant)?;
    if asked.start_instructions.len() + asked.runtime_instructions.len() + asked.tags.len() > 0 {
        return Err(Status::invalid_argument(
            "instructions and tags are not supported; reroute the instance, or use a searchable variable",
        ));
    }
    let (definition_key, version) = match asked.id.is_empty() {
        true => named_by(&engine, asked.definition, true).await?,
        false => (asked.id, u32::try_from(asked.version).ok().filter(|it| *it > 0)),
    };
    let request = v1::StartInstanceRequest {
        definition_key,
        version,
        business_key: Some(asked.business_key),
        initiator: engine.user.clone(),
        variables_json: variables(asked.variables),
        view: v1::View::Brief.into(),
        ack_token: engine.ack_token.clone(),
        ..Default::default()
    };
    let it = engine.call(request).await?.standing.unwrap_or_default();
    Ok(wire::Started {
        definition: key_of(&it.definition_key, it.definition_version),
        id: it.definition_key,
        version: it.definition_version.cast_signed(),
        instance: it.instance_key,
        tenant: engine.tenant().into(),
        business_key: it.business_key,
    })
}

pub(crate) async fn start_and_wait(
    engine: Engine,
    asked: wire::StartAndWait,
) -> Answered<wire::Ended> {
    let wait_ms = u64::try_from(asked.wait_ms).ok().filter(|it| *it > 0).unwrap_or(WAIT_MS);
    let wire::Started { definition, id, version, instance, tenant, business_key } =
        start(engine.clone(), asked.start.unwrap_or_default()).await?;
    let Ok(ended) =
        tokio::time::timeout(Duration::from_millis(wait_ms), result(&engine, instance)).await
    else {
        let code = if engine.repeats_when_late { Code::Aborted } else { Code::DeadlineExceeded };
        return Err(Status::new(
            code,
            format!("instance {instance} runs, and has not ended within {wait_ms} ms"),
        ));
    };
    let mut variables = object(&ended?)?;
    variables.retain(|name, _| asked.fetch.is_empty() || asked.fetch.contains(name));
    Ok(wire::Ended {
        definition,
        id,
        version,
        instance,
        variables: Value::Object(variables).to_string(),
        tenant,
        business_key,
    })
}

/// The variables of an instance, once it has reached an end.
async fn result(engine: &Engine, instance_key: i64) -> Answered<String> {
    let mut pause = Duration::from_millis(2);
    loop {
        match engine.once(&v1::GetInstanceRequest { instance_key, ..Default::default() }).await {
            Ok(reply) => match reply.standing.and_then(|it| it.outcome).map(|it| it.class()) {
                Some(v1::OutcomeClass::Completed | v1::OutcomeClass::Rejected) => {
                    return Ok(reply.variables_json);
                }
                Some(_) => {
                    return Err(Status::aborted(format!(
                        "instance {instance_key} was ended before it had a result"
                    )));
                }
                None => {}
            },
            // After a cut connection, a client would start a second instance.
            Err(status) if code_of(&status) == "NODE_NOT_READY" => {
                return Err(Status::aborted(format!(
                    "instance {instance_key} goes on, but this node can't wait for it"
                )));
            }
            Err(status) if is_passing(&status) => pause = pause.max(retry_after(&status)),
            Err(status) => return Err(translated(status)),
        }
        tokio::time::sleep(pause).await;
        pause = PAUSE.min(pause * 2);
    }
}

pub(crate) async fn cancel(engine: Engine, asked: wire::Named) -> Answered<wire::Nothing> {
    let act = v1::Act { ack_token: engine.ack_token.clone(), ..engine.administrator().into() };
    let reason = "cancelled through the gateway".to_owned().into();
    engine
        .call(v1::TerminateInstanceRequest {
            instance_key: key(asked.key)?,
            act: Some(act),
            reason,
        })
        .await?;
    Ok(wire::Nothing {})
}

pub(crate) async fn set_variables(engine: Engine, asked: wire::Variables) -> Answered<wire::Named> {
    let read = engine
        .call(v1::GetCurrentNodesRequest { instance_key: key(asked.scope)?, freshness: None })
        .await;
    let (of, local) = match read {
        Ok(_) => (Of::InstanceKey(asked.scope), false),
        // It is the key of something inside an instance.
        Err(status) if status.code() == Code::InvalidArgument => {
            (Of::ActivityKey(asked.scope), asked.local)
        }
        Err(status) => return Err(status),
    };
    let variables_json = variables(asked.variables);
    if variables_json.is_empty() {
        return Ok(wire::Named { key: asked.scope });
    }
    let reply = engine
        .call(v1::SetVariablesRequest {
            of: Some(of),
            local,
            variables_json,
            view: NO_VIEW,
            ..Default::default()
        })
        .await?;
    Ok(wire::Named { key: number_of(reply.position) })
}

pub(crate) async fn resolve(engine: Engine, asked: wire::Named) -> Answered<wire::Nothing> {
    engine
        .call(v1::ResolveIncidentRequest {
            incident_key: key(asked.key)?,
            view: NO_VIEW,
            ..Default::default()
        })
        .await?;
    Ok(wire::Nothing {})
}

pub(crate) async fn publish(engine: Engine, asked: wire::Message) -> Answered<wire::Accepted> {
    engine.check_tenant(&asked.tenant)?;
    let request = v1::PublishMessageRequest {
        request_id: None,
        name: asked.name,
        correlation_key: Some(asked.correlation_key),
        variables_json: variables(asked.variables),
        time_to_live_ms: asked.time_to_live_ms.max(0).cast_unsigned(),
        message_id: Some(asked.id),
    };
    Ok(wire::Accepted {
        key: number_of(engine.call(request).await?.position),
        tenant: engine.tenant().into(),
    })
}

/// Delivers a message to one receiver. Clients of Camunda send it right after the call that makes an
/// instance wait, and that subscription takes a moment to become active.
pub(crate) async fn correlate(
    engine: &Engine,
    request: v1::CorrelateMessageRequest,
) -> Answered<v1::CorrelateMessageReply> {
    for _ in 0..SUBSCRIPTION_LOOKS_MAX {
        match engine.call(request.clone()).await {
            Err(status) if code_of(&status) == NOBODY_WAITS => tokio::time::sleep(PAUSE).await,
            answered => return answered,
        }
    }
    engine.call(request).await
}

pub(crate) async fn broadcast(engine: Engine, asked: wire::Signal) -> Answered<wire::Accepted> {
    engine.check_tenant(&asked.tenant)?;
    let request = v1::BroadcastSignalRequest {
        request_id: None,
        name: asked.name,
        variables_json: variables(asked.variables),
    };
    Ok(wire::Accepted {
        key: number_of(engine.call(request).await?.position),
        tenant: engine.tenant().into(),
    })
}
