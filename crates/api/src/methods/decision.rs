//! `quorate.v1.DecisionService`: reading and evaluating decisions.

use proto::v1;

use super::{Answered, Methods, version};
use crate::{Api, check, cursor, reply};
use reads::convert;
use reads::queries::{DefinitionPage, EvaluateDecision, GetDecision, ListDecisions};

pub(super) fn methods(to: &mut Methods) {
    to.method(list_decisions).method(get_decision).method(evaluate_decision);
}

async fn list_decisions(
    api: Api,
    request: v1::ListDecisionsRequest,
) -> Answered<v1::ListDecisionsReply> {
    let page = request.page.unwrap_or_default();
    let query = ListDecisions {
        id: check::optional_id("decision_id", request.decision_id)?,
        after: cursor::definition(page.cursor.as_deref())?,
        decisions_max: check::page_size(page.page_size)?,
    };
    let (position, DefinitionPage { definitions: page, more: truncated }) =
        api.read(query, request.freshness).await?;
    Ok(v1::ListDecisionsReply {
        next_cursor: reply::next_definition(truncated, &page),
        decisions: page.into_iter().map(convert::decision).collect(),
        truncated,
        position,
    })
}

async fn get_decision(api: Api, request: v1::GetDecisionRequest) -> Answered<v1::GetDecisionReply> {
    let id = check::id("decision_id", request.decision_id)?;
    let query = GetDecision { id, version: version(request.version)? };
    let (position, found) = api.read(query, request.freshness).await?;

    let (decision, xml) =
        (Some(convert::decision(found.definition)), found.file.unwrap_or_default());
    Ok(v1::GetDecisionReply { decision, xml, position })
}

async fn evaluate_decision(
    api: Api,
    request: v1::EvaluateDecisionRequest,
) -> Answered<v1::EvaluateDecisionReply> {
    let query = EvaluateDecision {
        id: check::id("decision_id", request.decision_id)?,
        version: version(request.version)?,
        variables: check::variables("variables", &request.variables_json)?,
    };
    let (position, found) = api.read(query, request.freshness).await?;
    Ok(v1::EvaluateDecisionReply { position, ..found })
}
