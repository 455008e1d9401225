//! Gives a command that names a person and no groups those of the directory.

use engine::{Command, DispatchAction};

use crate::context::Context;
use crate::request::Failure;
use crate::{failure, payload};

/// This comes after the digest of the command is made. So a repeat is still the same request after the
/// directory has changed.
pub(crate) fn add(context: &Context, command: &mut Command) -> Result<(), Failure> {
    let operator = match command {
        Command::Dispatch(
            _,
            DispatchAction::Retry(by)
            | DispatchAction::Skip(by)
            | DispatchAction::Cancel(by)
            | DispatchAction::GiveUp(by),
        ) => Some(by),
        other => payload::parts(other).0,
    };
    if let Some(operator) = operator.filter(|it| it.groups.is_empty()) {
        let directory = context.ports.store.directory().map_err(failure::unreadable)?;
        operator.groups = engine::acting_groups(directory.groups_of(&operator.user));
    }
    Ok(())
}
