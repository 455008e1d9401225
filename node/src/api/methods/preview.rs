//! `quorate.v1.PreviewService`: trying a start out. It is a read, so it keeps nothing.

use actors::decisions;
use actors::request::{AnswerBody, Ask};
use engine::{Assumed, TriedStart};
use proto::v1;

use super::route::way;
use super::{Answered, Methods, found, version};
use crate::api::error::ApiError;
use crate::api::{Api, check, reply};
use crate::convert;
use crate::request::{Found, Preview, Query};

/// Most decisions that a preview assumes.
const DECISIONS_MAX: usize = 200;
/// The name under which findings speak of the file of a preview.
const RESOURCE: &str = "preview.bpmn";

pub(super) fn methods(to: &mut Methods) {
    to.method(preview_start);
}

async fn preview_start(
    api: Api,
    request: v1::PreviewStartRequest,
) -> Answered<v1::PreviewStartReply> {
    if !request.decisions.is_empty() {
        check::count("decisions", "entries", request.decisions.len(), DECISIONS_MAX)?;
    }
    let tried = TriedStart {
        initiator: check::optional_id("initiator", request.initiator)?,
        variables: check::variables("variables", &request.variables_json)?,
        decisions: request.decisions.into_iter().map(assumed).collect::<Answered<_>>()?,
    };
    let named = check::optional_id("definition_key", request.definition_key)?;
    let (version, groups) = (version(request.version)?, check::groups("groups", request.groups)?);
    let key = match (&request.xml, version) {
        (None, _) => named.ok_or_else(|| ApiError::invalid("send definition_key or xml"))?,
        (Some(xml), None) => process_of(&api, xml, named).await?,
        (Some(_), Some(_)) => {
            return Err(ApiError::invalid("a file has no version; send one of both"));
        }
    };
    let preview = Preview { key, version, file: request.xml, groups, tried, respects_forms: false };
    let (_, found) = api.read(Query::Preview(Box::new(preview)), None).await?;
    let mut found = *found!(found, Way);
    Ok(v1::PreviewStartReply {
        variables_json: convert::json::text(std::mem::take(&mut found.variables)),
        problems: convert::form::problems(std::mem::take(&mut found.problems)),
        way: Some(way(found)),
    })
}

fn assumed(decision: v1::AssumedDecision) -> Answered<Assumed> {
    Ok(Assumed {
        node: check::id("decisions.node", decision.node)?,
        user: check::id("decisions.user", decision.user)?,
        decision: check::optional_id("decisions.decision", decision.decision)?,
        variables: check::variables("decisions.variables", &decision.variables_json)?,
    })
}

/// Checks a file as a deployment does. Returns the key of the named process, or of the first one.
async fn process_of(api: &Api, xml: &str, named: Option<String>) -> Answered<String> {
    let resources = vec![(RESOURCE.to_owned(), xml.as_bytes().to_vec())];
    let (_, answer) = api.ask(Ask::Deploy { resources, dry_run: true }).await?;
    let AnswerBody::Deployed(all) = answer else { return Err(reply::mismatch()) };
    let mut keys = all.into_iter().map(|it| it.key).filter(|it| decisions::id_of(it).is_none());
    keys.find(|key| named.as_ref().is_none_or(|named| named == key)).ok_or_else(|| {
        let message = "the file has no such process; send the id of one as definition_key";
        ApiError::new("DEFINITION_NOT_FOUND", message)
    })
}
