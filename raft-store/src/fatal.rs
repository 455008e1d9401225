//! Stops a node that can't write. It must never answer as if it had written.
//!
//! The first failure of a write or sync is kept, and every later write is refused with it. Nothing
//! is tried again, because a failed sync may have dropped the pages it failed on.

use std::io;
use std::sync::{Arc, OnceLock};

use crate::error::OpenError;

/// Called once, with the reason, when the node must stop. The node ends its process in this
/// function. If no write has failed, the reason begins with the code of an [`OpenError`].
pub type FatalHook = Arc<dyn Fn(String) + Send + Sync>;

/// Remembers whether the node must stop, and why.
pub(crate) struct Fatal {
    hook: FatalHook,
    reason: OnceLock<String>,
}

impl Fatal {
    pub(crate) fn new(hook: FatalHook) -> Self {
        Self { hook, reason: OnceLock::new() }
    }

    /// Keeps the reason, calls the hook the first time, and returns the error to answer with.
    pub(crate) fn raise(&self, reason: &str) -> io::Error {
        if self.reason.set(reason.to_owned()).is_ok() {
            tracing::error!(reason, "the node stops");
            (self.hook)(reason.to_owned());
        }
        io::Error::other(reason.to_owned())
    }

    /// Stops the node for a reason for which its folder would not be opened.
    pub(crate) fn refuse(&self, error: &OpenError) -> io::Error {
        self.raise(&format!("{}: {error}", error.code()))
    }

    /// Returns an error if the node must stop.
    pub(crate) fn check(&self) -> io::Result<()> {
        match self.reason.get() {
            None => Ok(()),
            Some(reason) => Err(io::Error::other(format!("the node has stopped: {reason}"))),
        }
    }

    /// True if the node must stop.
    pub(crate) fn is_raised(&self) -> bool {
        self.reason.get().is_some()
    }
}
