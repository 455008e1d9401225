//! Gives a read that names a person and no groups those of the directory. A command gets them at its
//! leader instead, so that a repeat is still the same request after the directory has changed.

use proto::v1;
use reads::queries::GetGroups;

use super::{Asked, Call};
use crate::error::Answered;
use crate::{Api, check};

/// The person of a read, and how fresh it must be, if it has a field for groups and names none.
pub(crate) type Groupless = (String, Option<v1::Freshness>);

pub(super) async fn add(api: &Api, call: Option<&Call>, request: &mut dyn Asked) -> Answered<()> {
    // Whoever has signed in has their groups already.
    if call.is_some_and(|it| it.acts_for.is_none()) {
        return Ok(());
    }
    let Some((user, freshness)) = request.groupless() else { return Ok(()) };
    // The method itself says what is wrong with a name.
    let Ok(user) = check::id("user", user) else { return Ok(()) };
    let (_, listed) = api.read(GetGroups { user }, freshness).await?;
    if let Some((_, Some(groups))) = request.person() {
        *groups = engine::acting_groups(listed);
    }
    Ok(())
}
