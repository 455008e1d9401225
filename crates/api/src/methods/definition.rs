//! `quorate.v1.DefinitionService`: deploying files and reading what was deployed.

use std::collections::BTreeSet;

use access::Right;
use actors::request::{AnswerBody, Ask, Deployed};
use engine::folded_name;
use proto::v1;

use super::directory::{aside, stored};
use super::instance::lines;
use super::{Answered, Methods, version};
use crate::access::rows::{self, Role};
use crate::error::ApiError;
use crate::input::models;
use crate::{Api, check, cursor, reply};
use reads::convert;
use reads::queries::{
    DefinitionPage, DefinitionView, GetDefinition, GetStarters, ListDefinitions, ListStartable,
    StartablePage,
};
use reads::request::{DefinitionName, LinesOf};

/// Most people that an answer names as lacking the right to start.
const LACKING_NAMED_MAX: usize = 10;

pub(super) fn methods(to: &mut Methods) {
    to.method(deploy)
        .method(list_definitions)
        .method(get_definition)
        .method(get_node_lines)
        .method(list_startable)
        .method(get_starters)
        .method(async |api, it: v1::SwitchOffRequest| switch(api, it.definition_key, true).await)
        .method(async |api, it: v1::SwitchOnRequest| switch(api, it.definition_key, false).await);
}

async fn deploy(api: Api, request: v1::DeployRequest) -> Answered<v1::DeployReply> {
    let (resources, left_out) = models::unpacked(request.resources)?;
    let (position, body) = api.ask(deployment(v1::DeployRequest { resources, ..request })?).await?;
    let AnswerBody::Deployed(mut deployed) = body else { return Err(reply::mismatch()) };
    if let Some(first) = deployed.first_mut() {
        first.notices.extend(left_out);
    }
    let is_form = |deployed: &Deployed| actors::forms::id_of(&deployed.key).is_some();
    let (forms, deployed): (Vec<_>, Vec<_>) = deployed.into_iter().partition(is_form);
    let is_process = |deployed: &Deployed| actors::forms::is_process(&deployed.key);
    let (processes, decisions): (Vec<_>, Vec<_>) = deployed.into_iter().partition(is_process);
    Ok(v1::DeployReply {
        position,
        definitions: processes.into_iter().map(convert::deployed).collect(),
        decisions: decisions.into_iter().map(convert::deployed_decision).collect(),
        forms: forms.into_iter().map(convert::form::deployed).collect(),
    })
}

pub(super) fn deployment(request: v1::DeployRequest) -> Answered<Ask> {
    let v1::DeployRequest { resources, dry_run } = request;
    let (count, count_max) = (resources.len(), check::RESOURCES_MAX);
    if resources.is_empty() {
        return Err(ApiError::invalid("resources is empty; send at least one file"));
    }
    if count > count_max {
        let message = format!("resources has {count} files, send at most {count_max}");
        return Err(ApiError::invalid(message));
    }
    let bytes = resources.iter().map(|resource| resource.content.len()).sum();
    if bytes > check::MODEL_BYTES_MAX {
        return Err(ApiError::too_large("resources", bytes, check::MODEL_BYTES_MAX));
    }
    models::check(&resources)?;
    let file = |resource: v1::Resource| {
        let name = check::id("resources.name", resource.name)?;
        if resource.content.is_empty() {
            return Err(ApiError::invalid(format!("{name} is empty; send a BPMN or DMN file")));
        }
        Ok((name, resource.content))
    };
    let resources = resources.into_iter().map(file).collect::<Answered<_>>()?;
    Ok(Ask::Deploy { resources, dry_run })
}

async fn list_definitions(
    api: Api,
    request: v1::ListDefinitionsRequest,
) -> Answered<v1::ListDefinitionsReply> {
    let page = request.page.unwrap_or_default();
    let query = ListDefinitions {
        key: check::optional_id("definition_key", request.definition_key)?,
        after: cursor::definition(page.cursor.as_deref())?,
        definitions_max: check::page_size(page.page_size)?,
    };
    let (position, DefinitionPage { definitions: page, more: truncated }) =
        api.read(query, request.freshness).await?;
    Ok(v1::ListDefinitionsReply {
        next_cursor: reply::next_definition(truncated, &page),
        definitions: page,
        truncated,
        position,
    })
}

async fn get_definition(
    api: Api,
    request: v1::GetDefinitionRequest,
) -> Answered<v1::GetDefinitionReply> {
    use v1::get_definition_request::Which;
    let which = match (request.which, request.version) {
        (Some(Which::DefinitionKey(key)), found) => {
            DefinitionName::Key { key: check::id("definition_key", key)?, version: version(found)? }
        }
        (Some(Which::InstanceKey(key)), None) => {
            DefinitionName::OfInstance(check::instance_key("instance_key", key)?)
        }
        (Some(Which::InstanceKey(_)), Some(_)) => {
            let message = "version goes with definition_key; an instance is pinned to its own";
            return Err(ApiError::invalid(message));
        }
        (None, _) => return Err(ApiError::invalid("send definition_key or instance_key")),
    };
    let query = GetDefinition { which, with_file: true };
    let (position, found) = api.read(query, request.freshness).await?;
    let DefinitionView { definition, file, form, print } = found;
    Ok(v1::GetDefinitionReply {
        definition: Some(definition),
        xml: file.unwrap_or_default(),
        form,
        print,
        position,
    })
}

async fn get_node_lines(
    api: Api,
    request: v1::GetDefinitionNodeLinesRequest,
) -> Answered<v1::NodeLinesReply> {
    let key = check::id("definition_key", request.definition_key)?;
    let of = LinesOf::Definition { key, version: version(request.version)? };
    lines(api, of, request.node, request.variables_json, request.freshness).await
}

async fn list_startable(
    api: Api,
    request: v1::ListStartableRequest,
) -> Answered<v1::ListStartableReply> {
    let (user, groups) =
        (check::id("user", request.user)?, check::groups("groups", request.groups)?);
    let page = request.page.unwrap_or_default();
    let query = ListStartable {
        person: engine::Operator { user, groups },
        after: cursor::definition(page.cursor.as_deref())?,
        definitions_max: check::page_size(page.page_size)?,
    };
    let (position, found) = api.read(query, request.freshness).await?;
    let StartablePage { definitions, last } = found;
    Ok(v1::ListStartableReply {
        definitions,
        truncated: last.is_some(),
        next_cursor: reply::next_definition(true, last.as_slice()),
        position,
    })
}

async fn get_starters(api: Api, request: v1::GetStartersRequest) -> Answered<v1::GetStartersReply> {
    let key = check::id("definition_key", request.definition_key)?;
    let which = DefinitionName::Key { key: key.clone(), version: version(request.version)? };
    let (position, found) =
        api.read(GetStarters { which, expand: request.expand }, request.freshness).await?;
    let mut lacking = Vec::new();
    if request.check_rights && api.is_guarded {
        let starters = bpmn::Starters { users: found.users.clone(), groups: found.groups.clone() };
        lacking = Box::pin(without_right(&api.unchecked(), key, starters)).await?;
    }
    let lacking_count = u32::try_from(lacking.len()).unwrap_or(u32::MAX);
    lacking.truncate(LACKING_NAMED_MAX);
    Ok(v1::GetStartersReply { position, lacking_count, lacking, ..found })
}

/// The people of the directory whom a definition lets start it, and no role does.
async fn without_right(api: &Api, key: String, starters: bpmn::Starters) -> Answered<Vec<String>> {
    let mut roles = rows::all::<Role>(api).await?;
    roles.retain(|(_, role)| role.rights.has(Right::Start, Some(&key)));
    let groups: BTreeSet<_> = roles.iter().flat_map(|it| it.1.groups.clone()).collect();
    if groups.contains("*") {
        return Ok(Vec::new());
    }
    let people: BTreeSet<_> =
        roles.iter().flat_map(|it| &it.1.people).map(|it| folded_name(it)).collect();
    let (_, directory) = stored(api).await?;
    aside(move || {
        let lacking = directory.people.iter().filter(|(id, person)| {
            !person.disabled
                && engine::may_start(&starters, &directory, Some(id.as_str()), &[])
                && !person.groups.iter().chain(&person.roles).any(|it| groups.contains(it))
                && !people.contains(&folded_name(id))
        });
        Ok(lacking.map(|(id, _)| id.clone()).collect())
    })
    .await
}

async fn switch(api: Api, key: String, off: bool) -> Answered<v1::SwitchReply> {
    let definition = check::id("definition_key", key)?;
    let (position, body) = api.ask(Ask::Switch { definition, off }).await?;
    let AnswerBody::Deployed(turns) = body else { return Err(reply::mismatch()) };
    Ok(v1::SwitchReply { switched_off: off, changed: turns.iter().any(|it| it.created), position })
}
