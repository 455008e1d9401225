//! `quorate.v1.TransferService`: exports and imports of whole instances.

use proto::v1;

use super::{Answered, Methods};
use crate::transfer::{export, import};
use crate::{Api, check};
use reads::convert;
use reads::queries::FindOldId;

pub(super) fn methods(to: &mut Methods) {
    to.method(async |api, request| Box::pin(import(api, request)).await)
        .method(async |api, request| Box::pin(export(api, request)).await)
        .method(find_imported);
}

/// The censor leaves out the instances that the caller may not see.
async fn find_imported(
    api: Api,
    request: v1::FindImportedRequest,
) -> Answered<v1::FindImportedReply> {
    let (id, source) =
        (check::id("id", request.id)?, check::optional_id("source", request.source)?);
    let (positions, found) = api.read_all(FindOldId { id, source }, request.freshness).await?;
    let named = |it: engine::OldName| v1::ImportedInstance {
        source: it.source,
        id: it.id,
        instance_key: Some(convert::key(it.instance)),
    };
    Ok(v1::FindImportedReply { instances: found.into_iter().map(named).collect(), positions })
}
