//! Lists what a person can choose in a field whose options are not in the file.

use bpmn::OptionSource;
use engine::{Key, Operator};
use proto::v1;
use serde_json::json;

use super::lists::{list_copies, list_done};
use super::search::list_initiated;
use super::{Answered, Methods, version};
use crate::error::ApiError;
use crate::{Api, check, claims};
use reads::queries::GetOptionSource;
use reads::request::DefinitionName;

/// Most options of an endpoint in one reply.
const LISTED_OPTIONS_MAX: usize = 1_000;
/// Most requests from each of a person's lists in one reply.
const LISTED_REQUESTS_MAX: u32 = 20;

pub(super) fn methods(to: &mut Methods) {
    to.method(list_field_options);
}

async fn list_field_options(
    api: Api,
    request: v1::ListFieldOptionsRequest,
) -> Answered<v1::ListFieldOptionsReply> {
    let form = match (request.definition_key, request.instance_key, request.version) {
        (Some(key), None, number) => DefinitionName::Key {
            key: check::id("definition_key", key)?,
            version: version(number)?,
        },
        (None, Some(key), None) => {
            DefinitionName::OfInstance(check::instance_key("instance_key", key)?)
        }
        _ => return Err(ApiError::invalid("send either definition_key or instance_key")),
    };
    let (user, path) = (check::id("user", request.user)?, check::id("field", request.field)?);
    let text = check::optional_id("text", request.text)?;
    let person = Operator { user: user.clone(), groups: check::groups("groups", request.groups)? };
    let found = api.find(GetOptionSource { form, path: path.clone(), person }).await?;
    let (definition, source) = found.ok_or_else(|| {
        ApiError::invalid(format!("the form shows no field {path} of the type lookup or request"))
    })?;
    match &source {
        OptionSource::Endpoint(name) => {
            let data = json!({ "field": path, "user": user, "text": text });
            let mut options = claims::offered(&api, name, &definition, data).await?;
            let truncated = options.len() > LISTED_OPTIONS_MAX;
            options.truncate(LISTED_OPTIONS_MAX);
            Ok(v1::ListFieldOptionsReply { options, truncated })
        }
        OptionSource::Requests { process, approved } => {
            api.call.iter().try_for_each(|it| it.check_own_filter(process.as_deref()))?;
            let state = approved.then(|| "completed".to_owned());
            let filter = v1::OwnFilter {
                definition_key: process.clone(),
                state,
                text,
                ..Default::default()
            };
            let (keys, truncated) = Box::pin(own_requests(&api.unchecked(), user, filter)).await?;
            let options = claims::linkable(&api, &source, keys).await?;
            Ok(v1::ListFieldOptionsReply { options, truncated })
        }
    }
}

/// The newest instances that a person has started, decided or got a copy of, and whether there are more.
async fn own_requests(
    api: &Api,
    user: String,
    filter: v1::OwnFilter,
) -> Answered<(Vec<Key>, bool)> {
    let page = Some(v1::Page { page_size: LISTED_REQUESTS_MAX, cursor: None });
    let asked = v1::ListDoneRequest { user, page, filter: Some(filter), freshness: None };
    let v1::ListDoneRequest { user, page, filter, .. } = asked.clone();
    let started = v1::ListInitiatedRequest { user, page, filter, freshness: None };
    let v1::ListDoneRequest { user, page, filter, .. } = asked.clone();
    let copied = v1::ListCopiesRequest { user, page, filter, ..Default::default() };
    let started = list_initiated(api.clone(), started).await?;
    let decided = list_done(api.clone(), asked).await?;
    let copied = list_copies(api.clone(), copied).await?;
    let all = started.instances.iter().map(|it| it.key);
    let all = all.chain(decided.items.iter().map(|it| it.instance_key));
    let mut keys = Vec::new();
    for key in all.chain(copied.copies.iter().map(|it| it.instance_key)) {
        let key = Key(key.cast_unsigned());
        if !keys.contains(&key) {
            keys.push(key);
        }
    }
    Ok((keys, started.truncated || decided.truncated || copied.truncated))
}
