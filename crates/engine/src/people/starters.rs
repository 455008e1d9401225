//! Who may start a definition.

use bpmn::Starters;

use crate::Directory;

/// True if a person may start a definition. Beside the groups that the caller names, the groups and roles
/// in the directory count.
#[must_use]
pub fn may_start(
    starters: &Starters,
    directory: &Directory,
    user: Option<&str>,
    groups: &[String],
) -> bool {
    let is_named = |user: &str| {
        let known =
            directory.people.get(user).into_iter().flat_map(|it| it.groups.iter().chain(&it.roles));
        starters.users.iter().any(|it| it == user)
            || known.chain(groups).any(|it| starters.groups.contains(it))
    };
    *starters == Starters::default()
        || user.is_some_and(|user| directory.is_active(user) && is_named(user))
}
