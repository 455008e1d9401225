//! `quorate.v1.IncidentService`: places where a process cannot go on until a person repairs it.

use actors::request::Ask;
use engine::Command;
use proto::v1;

use super::{Answered, Methods, command_of, inner};
use crate::check;

pub(super) fn methods(to: &mut Methods) {
    to.command(resolve_incident);
}

fn resolve_incident(request: v1::ResolveIncidentRequest) -> Answered<Ask> {
    let (instance, incident) = inner("incident_key", request.incident_key)?;
    let variables = check::variables("variables", &request.variables_json)?;
    let command = Command::ResolveIncident { incident, variables };
    command_of(instance, command, request.request_id.as_deref())
}
