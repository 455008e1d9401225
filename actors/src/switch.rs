//! Refuses the starts of a process that is switched off.

use engine::StartSwitch;

use crate::failure;
use crate::ports::{Store, StoreError};
use crate::request::Failure;

/// The switch of a process.
pub(crate) fn of(store: &dyn Store, definition: &str) -> Result<StartSwitch, StoreError> {
    StartSwitch::read(definition, |key| store.latest(key))
}

/// Checks that a process is switched on.
///
/// # Errors
/// `SWITCHED_OFF`.
pub fn check_switch(store: &dyn Store, definition: &str) -> Result<(), Failure> {
    if !of(store, definition).map_err(failure::unreadable)?.is_off() {
        return Ok(());
    }
    let message = format!(
        "{definition} is switched off, so nothing was started; `quorate definition on` allows \
         starts again"
    );
    Err(failure::not_written("SWITCHED_OFF", message))
}
