//! Confirms the options of endpoints and the links to other instances, before a command brings them.
//!
//! The engine says what is claimed. This file finds out, and never lets a claim pass without an answer.

use std::collections::BTreeMap;

use actors::request::{Ask, Failure, Start};
use bpmn::OptionSource;
use engine::{
    ActOnInstance, ActOnItem, CLAIMS_MAX, Claimed, Command, CompleteTask, CorrectInstance,
    InstanceAction, Key, ReopenInstance, RerouteTokens, ReturnTask, SetVariables, Variables,
    WorkAction,
};
use futures::future::try_join_all;
use proto::v1;
use serde::Deserialize;
use serde_json::{Value, json};

use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::convert;
use reads::queries::{GetLinkable, IsAnswered, ListClaims};
use reads::request::DefinitionName;

/// Most bytes of the value, and of the label, of an option of an endpoint.
const OPTION_BYTES_MAX: usize = 1024;

/// The variables that a person enters with a request, and that person.
fn entered(ask: &mut Ask) -> Option<(&mut Variables, Option<&str>)> {
    let command: &mut Command = match ask {
        Ask::Start(Start { variables, initiator, .. }) => {
            return Some((variables, initiator.as_deref()));
        }
        Ask::Command { command, .. } => command,
        _ => return None,
    };
    match command {
        Command::CompleteTask(CompleteTask { operator, variables, .. })
        | Command::Work(ActOnItem {
            operator,
            action:
                WorkAction::Resolve { variables, .. } | WorkAction::Return(ReturnTask { variables, .. }),
            ..
        })
        | Command::Govern(ActOnInstance {
            operator,
            action:
                InstanceAction::Correct(CorrectInstance { variables, .. })
                | InstanceAction::Reopen(ReopenInstance { variables, .. })
                | InstanceAction::Reroute(RerouteTokens { variables, .. }),
            ..
        }) => Some((variables, Some(operator.user.as_str()))),
        Command::SetVariables(SetVariables { variables, .. }) => Some((variables, None)),
        _ => None,
    }
}

/// False for nearly all requests, which then need no read.
pub(crate) fn may_have(ask: &mut Ask) -> bool {
    entered(ask).is_some_and(|(variables, _)| engine::may_claim(variables))
}

/// Refuses a request with a claim that is not true, and gives the others their labels. One that may be a repeat
/// goes on and can write nothing; the answer is then its refusal for the case that it is none.
pub(crate) async fn confirm(api: &Api, ask: &mut Ask) -> Answered<Option<ApiError>> {
    let (form, repeat) = match &*ask {
        Ask::Start(it) => {
            (DefinitionName::Key { key: it.definition.clone(), version: it.version }, None)
        }
        Ask::Command { instance, request_id, .. } => {
            let repeat = request_id.map(|id| IsAnswered { instance: *instance, request_id: id });
            (DefinitionName::OfInstance(instance.instance()), repeat)
        }
        _ => return Ok(None),
    };
    let Some((variables, user)) = entered(ask) else { return Ok(None) };
    let confirmed = confirm_in(api, form, user, variables).await;
    let Err(error) = confirmed else { return Ok(None) };
    // A request that is sent again gets its first reply, whatever has changed since.
    let may_be_repeat = match (ask, repeat) {
        (Ask::Start(start), _) => {
            start.is_repeat = true;
            true
        }
        (_, Some(repeat)) => api.unchecked().find(repeat).await?,
        _ => false,
    };
    if may_be_repeat { Ok(Some(error)) } else { Err(error) }
}

/// True if a request that went on without a confirmation has got no first reply. It may differ from the first
/// request only in its labels, so its caller must not hear that the id is taken.
pub(crate) fn was_no_repeat(failure: &Failure) -> bool {
    matches!(failure, Failure::Invalid { .. })
        || ApiError::from(failure.clone()).refusal().code == "IDEMPOTENCY_CONFLICT"
}

async fn confirm_in(
    api: &Api,
    form: DefinitionName,
    user: Option<&str>,
    variables: &mut Variables,
) -> Answered<()> {
    let query = ListClaims { form, variables: variables.clone() };
    let (definition, claims) = match api.unchecked().find(query).await {
        // A leader of release 0.1.0 does not know the query, and has no such fields.
        Err(error) if error.refusal().code == "LEVEL_TOO_LOW" => return Ok(()),
        found => found?,
    };
    if claims.is_empty() {
        return Ok(());
    }
    check::count("variables", "new links and options of endpoints", claims.len(), CLAIMS_MAX)?;
    let mut of_fields: BTreeMap<String, Vec<&Claimed>> = BTreeMap::new();
    for claim in &claims {
        of_fields.entry(claim.path()).or_default().push(claim);
    }
    let mut problems = Vec::new();
    for (field, claims) in of_fields {
        let values = Vec::from_iter(claims.iter().map(|it| it.value.clone()));
        let known = match &claims[0].source {
            OptionSource::Endpoint(name) => {
                let data = json!({ "field": field, "user": user, "values": values });
                offered(api, name, &definition, data).await?
            }
            source @ OptionSource::Requests { .. } => {
                linkable(api, source, readable(api, &values).await?).await?
            }
        };
        for claim in claims {
            match known.iter().find(|it| it.value == claim.value) {
                Some(option) => claim.confirm(variables, &option.label),
                None => problems.push(claim.problem()),
            }
        }
    }
    if problems.is_empty() {
        return Ok(());
    }
    Err(actors::rejected(&engine::Rejection::FieldInvalid { problems }, None).into())
}

/// Those of these keys whose instances the caller may read.
async fn readable(api: &Api, values: &[String]) -> Answered<Vec<Key>> {
    let mut keys = Vec::new();
    for value in values {
        let Some(key) = value.parse().ok().and_then(|it| check::instance_key("value", it).ok())
        else {
            continue;
        };
        let may_read = match &api.call {
            Some(call) => call.may_read(key).await,
            None => Ok(true),
        };
        keys.extend(unless_missing(may_read)?.then_some(key));
    }
    Ok(keys)
}

/// A key may name a partition that is not there.
fn unless_missing<T: Default>(answered: Answered<T>) -> Answered<T> {
    match answered {
        Err(error) if error.refusal().code == "INSTANCE_NOT_FOUND" => Ok(T::default()),
        answered => answered,
    }
}

/// Those of these instances that a source offers, in the same order. The caller may read them.
pub(crate) async fn linkable(
    api: &Api,
    source: &OptionSource,
    keys: Vec<Key>,
) -> Answered<Vec<v1::FieldOption>> {
    let (api, mut reads) = (api.unchecked(), Vec::new());
    for instance in keys {
        let (api, query) = (&api, GetLinkable { instance, source: source.clone() });
        reads.push(async move {
            let value = convert::key(instance).to_string();
            let label = unless_missing(api.find(query).await);
            label.map(|it| it.map(|label| v1::FieldOption { value, label }))
        });
    }
    Ok(try_join_all(reads).await?.into_iter().flatten().collect())
}

#[derive(Deserialize)]
struct Offer {
    options: Vec<Offered>,
}

#[derive(Deserialize)]
struct Offered {
    value: Value,
    label: Option<String>,
}

/// The options with which an endpoint answers a question. `data` is an object.
pub(crate) async fn offered(
    api: &Api,
    endpoint: &str,
    definition: &str,
    mut data: Value,
) -> Answered<Vec<v1::FieldOption>> {
    let failed = |why: &str| {
        tracing::warn!(event = "options_failed", endpoint, error = why);
        let message = format!(
            "the endpoint {endpoint} has not listed its options; try again, or ask an administrator"
        );
        ApiError::new("SERVICE_FAILED", message)
    };
    data["definition_key"] = definition.into();
    let answer =
        api.local()?.outside.question(endpoint, ("options.list", definition), data.to_string());
    let answer = answer.await.map_err(|it| failed(&it.message))?;
    let offer: Offer = serde_json::from_str(&answer).map_err(|it| failed(&it.to_string()))?;
    let option = |Offered { value, label }| {
        let value = match value {
            Value::String(text) => text,
            Value::Number(number) => number.to_string(),
            _ => return None,
        };
        let label = label.unwrap_or_else(|| value.clone());
        let fits = (1..=OPTION_BYTES_MAX).contains(&value.len()) && label.len() <= OPTION_BYTES_MAX;
        fits.then_some(v1::FieldOption { value, label })
    };
    let all: Option<Vec<_>> = offer.options.into_iter().map(option).collect();
    all.ok_or_else(|| {
        failed(&format!("a value or label is no text of 1 to {OPTION_BYTES_MAX} bytes"))
    })
}
