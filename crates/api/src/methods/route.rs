//! The part of `quorate.v1.ApprovalService` about the way: where the flow may return to, where it
//! would go now, and what would follow. Previews go to the leader's actor of the instance, so the
//! engine decides them exactly like real commands.

use std::collections::BTreeSet;

use actors::request::{AnswerBody, Ask};
use engine::{Graph, GraphNode, Key, NodeState, Tried, Way, WayReason, WayStep};
use proto::v1;

use super::{Answered, Methods};
use crate::{Api, check, reply};
use reads::convert;
use reads::queries::{CheckRoute, GetGraph, GetReturnable};
use reads::trace::automatic_word;

pub(super) fn methods(to: &mut Methods) {
    to.method(get_returnable).method(check_route).method(preview_route).method(get_graph);
}

async fn get_returnable(
    api: Api,
    request: v1::GetReturnableRequest,
) -> Answered<v1::GetReturnableReply> {
    let query = GetReturnable { item: check::inner_key("task_key", request.task_key)? };
    let (position, found) = api.read(query, request.freshness).await?;
    Ok(v1::GetReturnableReply { position, ..found })
}

async fn check_route(api: Api, request: v1::CheckRouteRequest) -> Answered<v1::CheckRouteReply> {
    let query = CheckRoute {
        instance: check::instance_key("instance_key", request.instance_key)?,
        variables: check::variables("variables", &request.variables_json)?,
    };
    let (position, found) = api.read(query, request.freshness).await?;
    Ok(v1::CheckRouteReply { position, ..found })
}

async fn preview_route(
    api: Api,
    request: v1::PreviewRouteRequest,
) -> Answered<v1::PreviewRouteReply> {
    let tried = Tried {
        node: check::id("node", request.node)?,
        decision: check::optional_id("decision", request.decision)?,
        variables: check::variables("variables", &request.variables_json)?,
        sees_less: false,
    };
    let instance = check::instance_key("instance_key", request.instance_key)?;
    let mut ahead = look_ahead(&api, instance, Some(tried)).await?;
    let (operator, reply) = ahead.tried.take().ok_or_else(reply::mismatch)?;
    let opened: BTreeSet<Key> = reply.opened.into_iter().collect();
    let after = reply.standing;
    let next = after.current.into_iter().filter(|current| opened.contains(&current.key));
    Ok(v1::PreviewRouteReply {
        operator,
        next: next.map(convert::current).collect(),
        outcome: after.outcome.map(convert::outcome),
        version: ahead.version,
        warnings: reply.warnings.into_iter().map(convert::warning).collect(),
        variables_json: convert::json::text(std::mem::take(&mut ahead.variables)),
        problems: convert::form::problems(std::mem::take(&mut ahead.problems)),
        absent: std::mem::take(&mut ahead.absent),
        way: Some(way(ahead)),
    })
}

async fn get_graph(api: Api, request: v1::GetGraphRequest) -> Answered<v1::GetGraphReply> {
    let instance = check::instance_key("instance_key", request.instance_key)?;
    let (position, found) = api.read(GetGraph { instance }, request.freshness).await?;
    let Graph { nodes, lines, version } = found;
    let way = match request.ahead {
        true => Some(way(look_ahead(&api, instance, None).await?)),
        false => None,
    };
    Ok(v1::GetGraphReply {
        nodes: nodes.into_iter().map(node).collect(),
        lines: lines.into_iter().map(line).collect(),
        way,
        version,
        position,
    })
}

async fn look_ahead(api: &Api, instance: Key, tried: Option<Tried>) -> Answered<Way> {
    let ask = Ask::Ahead { instance, tried: tried.map(Box::new) };
    match api.ask(ask).await?.1 {
        AnswerBody::Ahead(way) => Ok(*way),
        _ => Err(reply::mismatch()),
    }
}

pub(super) fn way(mut way: Way) -> v1::Way {
    way.steps.sort_by_key(|step| step.round);
    let stop = |stop: engine::WayStop| v1::WayStop { node: stop.node, reason: stop.reason };
    v1::Way {
        steps: way.steps.into_iter().map(step).collect(),
        lines: way.lines,
        outcome: way.outcome.map(convert::outcome),
        doubt: way.doubt,
        stops: way.stops.into_iter().map(stop).collect(),
    }
}

fn step(step: WayStep) -> v1::WayStep {
    let reason = |WayReason { line, name, condition }| v1::WayReason { line, name, condition };
    let stand_in = |(person, absent)| v1::StandIn { person, absent };
    v1::WayStep {
        because: step.because.into_iter().map(reason).collect(),
        stand_ins: step.stand_ins.into_iter().map(stand_in).collect(),
        needed: step.needed,
        sequential: step.sequential,
        round: step.round,
        passed_by: step.passed_by.map(|why| automatic_word(&why).to_owned()),
        node: step.node,
        name: step.name,
        visit: step.visit,
        kind: convert::trial::way_kind(step.kind).into(),
        people: step.people,
        groups: step.groups,
        certain: step.doubt.is_none(),
        doubt: step.doubt,
    }
}

pub(super) fn line(line: engine::GraphLine) -> v1::GraphLine {
    v1::GraphLine { line: line.line, taken: line.taken, erased: line.is_erased }
}

pub(super) fn node(node: GraphNode) -> v1::GraphNode {
    let state = match node.state {
        NodeState::Current => v1::NodeState::Current,
        NodeState::Done => v1::NodeState::Done,
        NodeState::Skipped => v1::NodeState::Skipped,
        NodeState::Returned => v1::NodeState::Returned,
        NodeState::Erased => v1::NodeState::Erased,
        NodeState::Cancelled => v1::NodeState::Cancelled,
    };
    v1::GraphNode {
        node: node.node,
        name: node.name,
        state: state.into(),
        visits: node.visits,
        visit: node.visit,
        operators: node.operators,
        decision: node.decision,
        at_ms: convert::millis(node.at),
        votings: node.votings.into_iter().map(convert::voting).collect(),
    }
}
