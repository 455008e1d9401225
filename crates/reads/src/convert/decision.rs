//! Decisions: deployed and evaluated.

use actors::decisions;
use actors::request::Deployed;
use proto::v1;

use super::finding;

/// A decision that was deployed.
pub fn deployed_decision(deployed: Deployed) -> v1::DeployedDecision {
    v1::DeployedDecision {
        id: decisions::id_of(&deployed.key).unwrap_or(&deployed.key).to_owned(),
        version: deployed.version,
        name: deployed.name,
        resource: deployed.resource,
        created: deployed.created,
        notices: deployed.notices.into_iter().map(finding).collect(),
    }
}

/// A version of a decision. It is found like a definition, with the id of the decision as the key.
pub fn decision(found: v1::Definition) -> v1::Decision {
    let v1::Definition { key, version, name, resource, deployed_at_ms, .. } = found;
    v1::Decision { id: key, version, name, resource, deployed_at_ms }
}
