//! `quorate.v1.PreviewService`: trying a start out. It is a read, so it keeps nothing.

use proto::v1;

use super::route::way;
use super::trial::start_of;
use super::{Answered, Methods, version};
use crate::{Api, check};
use reads::convert;
use reads::queries::Preview;

pub(super) fn methods(to: &mut Methods) {
    to.method(preview_start);
}

async fn preview_start(
    api: Api,
    request: v1::PreviewStartRequest,
) -> Answered<v1::PreviewStartReply> {
    let preview = Preview {
        key: check::id("definition_key", request.definition_key)?,
        version: version(request.version)?,
        groups: check::groups("groups", request.groups)?,
        tried: start_of(request.initiator, &request.variables_json)?,
        respects_forms: false,
    };
    let mut found = api.find(preview).await?;
    Ok(v1::PreviewStartReply {
        variables_json: convert::json::text(std::mem::take(&mut found.variables)),
        problems: convert::form::problems(std::mem::take(&mut found.problems)),
        absent: std::mem::take(&mut found.absent),
        fields: convert::form::of_node(std::mem::take(&mut found.fields)),
        way: Some(way(found)),
    })
}
