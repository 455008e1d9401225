//! Stops a node that can't write. It must never answer as if it had written.
//!
//! The first failure of a write or sync is kept, and every later write is refused with it. Nothing
//! is tried again, because a failed sync may have dropped the pages it failed on.

use std::io;
use std::sync::{Arc, Mutex, OnceLock};

use crate::error::OpenError;

/// Called once when the node must stop. The node ends its process in this function.
pub type FatalHook = Arc<dyn Fn(Stop) + Send + Sync>;

/// Why a node must stop.
#[derive(Debug, thiserror::Error)]
pub enum Stop {
    /// A write or sync has failed.
    #[error("{0}")]
    Storage(String),
    /// Its data folder would not be opened again either.
    #[error(transparent)]
    Folder(OpenError),
    /// The program has a fault.
    #[error("{0}")]
    Fault(String),
    /// It has met damage that only a new start can heal.
    #[error("{0}")]
    Restart(String),
}

/// Remembers whether the node must stop, and why.
pub(crate) struct Fatal {
    hook: FatalHook,
    reason: OnceLock<String>,
    /// Held while the hook runs. An error that got ahead of it could end the process with another code.
    stopping: Mutex<()>,
}

impl Fatal {
    pub(crate) fn new(hook: FatalHook) -> Self {
        Self { hook, reason: OnceLock::new(), stopping: Mutex::new(()) }
    }

    /// Stops the node because a write has failed. Returns the error to answer with.
    pub(crate) fn raise(&self, reason: &str) -> io::Error {
        self.stop(Stop::Storage(reason.to_owned()))
    }

    /// Stops the node for a reason for which its folder would not be opened.
    pub(crate) fn refuse(&self, error: OpenError) -> io::Error {
        self.stop(Stop::Folder(error))
    }

    /// Keeps the reason, and calls the hook the first time.
    fn stop(&self, why: Stop) -> io::Error {
        let (reason, _stopping) = (why.to_string(), self.stopping.lock());
        if self.reason.set(reason.clone()).is_ok() {
            tracing::error!(reason, "the node stops");
            (self.hook)(why);
        }
        io::Error::other(reason)
    }

    /// Returns an error if the node must stop.
    pub(crate) fn check(&self) -> io::Result<()> {
        match self.reason.get() {
            None => Ok(()),
            Some(reason) => {
                drop(self.stopping.lock());
                Err(io::Error::other(format!("the node has stopped: {reason}")))
            }
        }
    }

    /// True if the node must stop.
    pub(crate) fn is_raised(&self) -> bool {
        self.check().is_err()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc::channel;
    use std::time::Duration;

    use super::*;

    #[test]
    fn nobody_hears_of_a_stop_before_the_hook_has_run() {
        let (tell, heard) = channel();
        let of_hook = tell.clone();
        let fatal = Fatal::new(Arc::new(move |_| {
            of_hook.send("begun").unwrap();
            std::thread::sleep(Duration::from_millis(100));
            of_hook.send("ended").unwrap();
        }));
        std::thread::scope(|scope| {
            scope.spawn(|| fatal.raise("the disk is gone"));
            assert_eq!(heard.recv(), Ok("begun"));
            scope.spawn(|| fatal.check().map_err(|_| tell.send("refused")));
            scope.spawn(|| (fatal.raise("it is still gone"), tell.send("refused")));
        });
        assert_eq!(Vec::from_iter(heard.try_iter()), ["ended", "refused", "refused"]);
    }
}
