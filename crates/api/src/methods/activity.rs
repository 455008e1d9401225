//! `quorate.v1.ActivityService`: what can be done with anything open in an instance.

use actors::request::Ask;
use engine::{Command, SetVariables, ThrowError, ThrowEscalation};
use proto::v1;

use super::{Answered, Methods, command_of, inner};
use crate::check;
use crate::error::ApiError;

/// Most activities of an ad-hoc sub-process that are started at once.
const AD_HOC_ELEMENTS_MAX: usize = 1_000;

pub(super) fn methods(to: &mut Methods) {
    to.command(throw_error)
        .command(throw_escalation)
        .command(set_variables)
        .command(activate_ad_hoc)
        .command(complete_ad_hoc);
}

pub(super) fn throw_error(request: v1::ThrowErrorRequest) -> Answered<Ask> {
    let (instance, activity) = inner("activity_key", request.activity_key)?;
    let command = Command::ThrowError(ThrowError {
        activity,
        attempt: request.attempt,
        code: check::id("code", request.code)?,
        message: check::optional_text("message", request.message)?.unwrap_or_default(),
        variables: check::variables("variables", &request.variables_json)?,
    });
    command_of(instance, command, request.request_id.as_deref())
}

fn throw_escalation(request: v1::ThrowEscalationRequest) -> Answered<Ask> {
    let (instance, activity) = inner("activity_key", request.activity_key)?;
    let command = Command::ThrowEscalation(ThrowEscalation {
        activity,
        code: check::id("code", request.code)?,
        variables: check::variables("variables", &request.variables_json)?,
    });
    command_of(instance, command, request.request_id.as_deref())
}

fn set_variables(request: v1::SetVariablesRequest) -> Answered<Ask> {
    use v1::set_variables_request::Of;
    let (instance, activity) = match request.of {
        Some(Of::InstanceKey(key)) => (check::instance_key("instance_key", key)?, None),
        Some(Of::ActivityKey(key)) => {
            let (instance, activity) = inner("activity_key", key)?;
            (instance, Some(activity))
        }
        None => return Err(ApiError::invalid("send instance_key or activity_key")),
    };
    let variables = check::variables("variables", &request.variables_json)?;
    if variables.is_empty() {
        return Err(ApiError::invalid("variables is empty; send at least one"));
    }
    let (local, expected_version) = (request.local, request.expected_version);
    let command =
        Command::SetVariables(SetVariables { activity, local, variables, expected_version });
    command_of(instance, command, request.request_id.as_deref())
}

fn activate_ad_hoc(request: v1::ActivateAdHocRequest) -> Answered<Ask> {
    let (instance, activity) = inner("activity_key", request.activity_key)?;
    check::count("elements", "ids", request.elements.len(), AD_HOC_ELEMENTS_MAX)?;
    let elements = request.elements.into_iter().map(|id| check::id("elements", id));
    let elements = elements.collect::<Answered<_>>()?;
    let variables = check::variables("variables", &request.variables_json)?;
    let command = Command::ActivateAdHoc { activity, elements, variables };
    command_of(instance, command, request.request_id.as_deref())
}

fn complete_ad_hoc(request: v1::CompleteAdHocRequest) -> Answered<Ask> {
    let (instance, activity) = inner("activity_key", request.activity_key)?;
    let command = Command::CompleteAdHoc { activity, cancel_remaining: request.cancel_remaining };
    command_of(instance, command, request.request_id.as_deref())
}
