//! Settings of a client: time limits, pauses and sizes.

use std::time::Duration;

/// First wait before a call is repeated; it doubles up to [`BACKOFF_MAX`].
pub(crate) const BACKOFF_MIN: Duration = Duration::from_millis(20);
/// Longest wait before a call is repeated, unless the server asks for a longer one.
pub(crate) const BACKOFF_MAX: Duration = Duration::from_millis(500);
/// Largest reply that is read. A BPMN file has at most 4 MiB; a page of variables may be larger.
pub(crate) const REPLY_BYTES_MAX: usize = 64 * 1024 * 1024;
/// Largest refusal that is read. It comes in a header, with the state of the instance or the
/// findings of a check.
pub(crate) const REFUSAL_BYTES_MAX: u32 = 4 * 1024 * 1024;
/// Most endpoints of one client.
pub(crate) const ENDPOINTS_MAX: usize = 64;

/// Time limits of a [`Client`](crate::Client).
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Options {
    /// How long one call may take with all its repeats. If the server waits for something, that
    /// time is added.
    pub call_timeout: Duration,
    /// How long one attempt may take before the next endpoint is tried.
    pub attempt_timeout: Duration,
    /// How long opening a connection may take.
    pub connect_timeout: Duration,
    /// If true, a call that gets `OVERLOADED` is repeated after the time that the server names. A program that
    /// would rather drop such work gets the refusal at once.
    pub waits_when_overloaded: bool,
    /// What the client shows, and whom it trusts.
    pub credentials: crate::Credentials,
}

impl Default for Options {
    fn default() -> Self {
        Self {
            call_timeout: Duration::from_secs(10),
            attempt_timeout: Duration::from_secs(3),
            connect_timeout: Duration::from_secs(2),
            waits_when_overloaded: true,
            credentials: Default::default(),
        }
    }
}
