//! `quorate.v1.InstanceService`: starting instances and reading their state.

use actors::request::{Ask, Start};
use proto::v1;

use super::{Answered, Methods, version};
use crate::error::since;
use crate::{Api, check};
use reads::convert;
use reads::queries::{GetInstance, GetNodeLines, GetTrace};
use reads::request::LinesOf;

pub(super) fn methods(to: &mut Methods) {
    to.command(start_instance)
        .method(get_instance)
        .method(get_current_nodes)
        .method(get_node_lines)
        .method(get_trace);
}

pub(super) fn start_instance(request: v1::StartInstanceRequest) -> Answered<Ask> {
    Ok(Ask::Start(Start {
        definition: check::id("definition_key", request.definition_key)?,
        version: version(request.version)?,
        business_key: check::optional_id("business_key", request.business_key)?,
        initiator: check::optional_id("initiator", request.initiator)?,
        variables: check::variables("variables", &request.variables_json)?,
        request_id: check::request_id(request.request_id.as_deref())?,
        at: check::optional_id("start_at", request.start_at)?,
        view: engine::View::Full,
        ack_token: None,
        made: None,
        groups: Some(check::groups("groups", request.groups)?),
        is_repeat: false,
    }))
}

async fn get_instance(api: Api, request: v1::GetInstanceRequest) -> Answered<v1::GetInstanceReply> {
    let instance = check::instance_key("instance_key", request.instance_key)?;
    let query = GetInstance { instance, with_variables: true };
    let (position, mut view) = api.read(query, request.freshness).await?;
    since(&mut view.standing, request.known_version);
    Ok(v1::GetInstanceReply {
        standing: Some(convert::read_standing(&view)),
        title: view.title,
        imported: view.imported.map(|it| it.0),
        variables_json: convert::json::text(view.variables.unwrap_or_default()),
        position,
    })
}

async fn get_current_nodes(
    api: Api,
    request: v1::GetCurrentNodesRequest,
) -> Answered<v1::GetCurrentNodesReply> {
    let instance = check::instance_key("instance_key", request.instance_key)?;
    let query = GetInstance { instance, with_variables: false };
    let (position, found) = api.read(query, request.freshness).await?;
    let standing = found.standing;
    Ok(v1::GetCurrentNodesReply {
        nodes: standing.nodes().into_iter().map(str::to_owned).collect(),
        current_count: standing.current_count,
        current_nodes: standing.current.into_iter().map(convert::current).collect(),
        version: standing.version,
        generation: standing.generation,
        outcome: standing.outcome.map(convert::outcome),
        last_transition: standing.last_transition.map(convert::last_transition),
        position,
    })
}

async fn get_node_lines(
    api: Api,
    request: v1::GetInstanceNodeLinesRequest,
) -> Answered<v1::NodeLinesReply> {
    let of = LinesOf::Instance(check::instance_key("instance_key", request.instance_key)?);
    lines(api, of, request.node, request.variables_json, request.freshness).await
}

/// The lines of a node.
pub(super) async fn lines(
    api: Api,
    of: LinesOf,
    node: String,
    variables_json: Option<String>,
    freshness: Option<v1::Freshness>,
) -> Answered<v1::NodeLinesReply> {
    let variables = variables_json.map(|json| check::variables("variables", &json)).transpose()?;
    let query = GetNodeLines { of, node: check::id("node", node)?, variables };
    let (position, found) = api.read(query, freshness).await?;
    Ok(v1::NodeLinesReply { position, ..found })
}

async fn get_trace(api: Api, request: v1::GetTraceRequest) -> Answered<v1::GetTraceReply> {
    let query = GetTrace {
        instance: check::instance_key("instance_key", request.instance_key)?,
        after: request.after_sequence,
        entries_max: check::page_size(request.page_size)?,
    };
    let (position, found) = api.read(query, request.freshness).await?;

    Ok(v1::GetTraceReply { entries: found.entries, truncated: found.more, position })
}
