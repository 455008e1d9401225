//! `quorate.v1.PreferenceService`: what the console remembers for a person.

use actors::request::Ask;
use engine::KeptChange;
use proto::v1;

use super::Methods;
use crate::error::{Answered, ApiError};
use crate::{Api, check};
use reads::queries::ListPreferences;

/// Most preferences of a person.
const PREFERENCES_MAX: u64 = 100;
/// Most bytes of a value as JSON.
const VALUE_BYTES_MAX: usize = 16 * 1024;

pub(super) fn methods(to: &mut Methods) {
    to.method(set).method(async |api: Api, it: v1::ListPreferencesRequest| {
        let preferences = of(&api, person(&api, it.user)?, it.freshness).await?;
        Ok(v1::ListPreferencesReply { preferences })
    });
}

fn person(api: &Api, user: String) -> Answered<String> {
    api.call.iter().try_for_each(|it| it.check_own_preferences())?;
    check::id("user", user)
}

/// The preferences of a person. The caller was checked.
pub(super) async fn of(
    api: &Api,
    user: String,
    freshness: Option<v1::Freshness>,
) -> Answered<Vec<v1::Preference>> {
    let query = ListPreferences { user };
    let all = api.unchecked().read(query, freshness).await?.1;
    Ok(all.into_iter().map(|(name, value_json)| v1::Preference { name, value_json }).collect())
}

async fn set(api: Api, it: v1::SetPreferenceRequest) -> Answered<v1::SetPreferenceReply> {
    let (user, name, value) = (person(&api, it.user)?, check::id("name", it.name)?, it.value_json);
    if let Some(json) = &value {
        if json.len() > VALUE_BYTES_MAX {
            return Err(ApiError::too_large("value", json.len(), VALUE_BYTES_MAX));
        }
        serde_json::from_str::<serde_json::Value>(json)
            .map_err(|error| ApiError::invalid(format!("value is not JSON: {error}")))?;
    }
    let change = KeptChange::Prefer { user, name, value, count_max: PREFERENCES_MAX };
    api.unchecked().ask(Ask::Kept(change)).await?;
    Ok(v1::SetPreferenceReply {})
}
