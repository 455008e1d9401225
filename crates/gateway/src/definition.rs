//! Deployments and decisions. Zeebe names a version by a number, which here follows from its id.

use proto::v1;
use tonic::Status;
use uuid::Uuid;

use crate::engine::{Answered, Engine, number_of, variables};
use crate::wire;

/// The last bits of such a number are the version.
const VERSION_BITS: u32 = 20;

/// The number of a version.
pub(crate) fn key_of(id: &str, version: u32) -> i64 {
    let digest = Uuid::new_v5(&Uuid::NAMESPACE_OID, id.as_bytes()).as_u64_pair().0;
    (digest >> (VERSION_BITS + 1) << VERSION_BITS | u64::from(version)).cast_signed()
}

/// The id and version of the process, or else of the decision, that has a number.
pub(crate) async fn named_by(
    engine: &Engine,
    key: i64,
    is_process: bool,
) -> Answered<(String, Option<u32>)> {
    let (version, mut cursor) = ((key & ((1 << VERSION_BITS) - 1)) as u32, None);
    loop {
        let page = Some(v1::Page { page_size: 0, cursor });
        let (ids, next): (Vec<_>, _) = if is_process {
            let found =
                engine.call(v1::ListDefinitionsRequest { page, ..Default::default() }).await?;
            (found.definitions.into_iter().map(|it| it.key).collect(), found.next_cursor)
        } else {
            let found =
                engine.call(v1::ListDecisionsRequest { page, ..Default::default() }).await?;
            (found.decisions.into_iter().map(|it| it.id).collect(), found.next_cursor)
        };
        if let Some(id) = ids.into_iter().find(|id| key_of(id, version) == key) {
            return Ok((id, Some(version)));
        }
        cursor =
            Some(next.ok_or_else(|| {
                Status::not_found(format!("nothing is deployed with the key {key}"))
            })?);
    }
}

pub(crate) async fn deploy(engine: Engine, asked: wire::Files) -> Answered<wire::Deployment> {
    engine.check_tenant(&asked.tenant)?;
    let resources = asked
        .files
        .into_iter()
        .map(|it| v1::Resource { name: it.name, content: it.content })
        .collect();
    let reply = engine.call(v1::DeployRequest { resources, dry_run: false }).await?;
    let processes = reply.definitions.into_iter().map(|it| wire::Process {
        key: key_of(&it.key, it.version),
        id: it.key,
        version: it.version.cast_signed(),
        file: it.resource,
        tenant: engine.tenant().into(),
    });
    let decisions = reply.decisions.into_iter().map(|it| wire::Decision {
        key: key_of(&it.id, it.version),
        id: it.id,
        version: it.version.cast_signed(),
        name: it.name.unwrap_or_default(),
        tenant: engine.tenant().into(),
    });
    let forms = reply.forms.into_iter().map(|it| wire::Form {
        key: key_of(&it.id, it.version),
        id: it.id,
        version: it.version.cast_signed(),
        file: it.resource,
        tenant: engine.tenant().into(),
    });
    let none = wire::Deployed::default;
    let processes = processes.map(|it| wire::Deployed { process: Some(it), ..none() });
    let decisions = decisions.map(|it| wire::Deployed { decision: Some(it), ..none() });
    let forms = forms.map(|it| wire::Deployed { form: Some(it), ..none() });
    Ok(wire::Deployment {
        key: number_of(reply.position),
        deployed: processes.chain(decisions).chain(forms).collect(),
        tenant: engine.tenant().into(),
    })
}

pub(crate) async fn evaluate(engine: Engine, asked: wire::Question) -> Answered<wire::Answer> {
    engine.check_tenant(&asked.tenant)?;
    let (decision_id, version) = if asked.id.is_empty() {
        named_by(&engine, asked.decision, false).await?
    } else {
        (asked.id, None)
    };
    let found = engine
        .call(v1::GetDecisionRequest { decision_id, version, freshness: None })
        .await?
        .decision
        .unwrap_or_default();
    let request = v1::EvaluateDecisionRequest {
        decision_id: found.id.clone(),
        version: Some(found.version),
        variables_json: variables(asked.variables),
        freshness: None,
    };
    let reply = engine.call(request).await?;
    let evaluated = reply.matched.into_iter().map(|it| wire::Evaluated {
        result: if it.decision_id == found.id { &reply.result_json } else { "null" }.to_owned(),
        id: it.decision_id,
        rules: it.rules.into_iter().map(|it| wire::Rule { number: it.cast_signed() }).collect(),
        tenant: engine.tenant().into(),
    });
    let failure = reply.failures.into_iter().next().unwrap_or_default();
    Ok(wire::Answer {
        evaluated: evaluated.collect(),
        decision: key_of(&found.id, found.version),
        id: found.id,
        name: found.name.unwrap_or_default(),
        version: found.version.cast_signed(),
        result: reply.result_json,
        failed_id: failure.decision_id,
        failure: failure.message,
        tenant: engine.tenant().into(),
    })
}
