//! Limits the requests in flight, because the mailboxes of actors have no limit.
//!
//! It counts requests in flight and their bytes. It never waits: a request gets a permit now or is
//! refused. Timers and leases that the partition starts itself need no permit; their own actors
//! limit them.
//!
//! Short queues keep timers and heartbeats on time. The limit is fixed: an adaptive one would need no setting, but the
//! costs of requests differ a thousandfold. A stuck request returns its permit.

pub(crate) mod homes;

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::request::Failure;

/// How much of the room a request may use. Requests that finish work may use more than requests
/// that begin it, so that a full partition gets empty again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// Begins work: starts and deployments. May use three quarters of the room.
    Begin,
    /// Continues work: all other requests of callers. May use all the room.
    Progress,
    /// Comes from the actors of a partition. Has a quarter more, so callers can't shut it out.
    Own,
}

/// Counts the requests in flight of one partition.
#[derive(Debug)]
pub(crate) struct Admission {
    requests_max: usize,
    bytes_max: usize,
    retry_after_ms: u64,
    used: Mutex<Used>,
}

#[derive(Debug, Default, Clone, Copy)]
struct Used {
    requests: usize,
    bytes: usize,
    refused: u64,
}

/// The share of one request. It is given back on drop.
#[derive(Debug)]
pub(crate) struct Permit {
    admission: Arc<Admission>,
    bytes: usize,
}

impl Admission {
    pub(crate) fn new(requests_max: usize, bytes_max: usize, retry_after_ms: u64) -> Self {
        Self { requests_max, bytes_max, retry_after_ms, used: Mutex::default() }
    }

    /// Gives a permit, or says when to try again. A request that is larger than all the room is
    /// admitted when nothing else is in flight. Otherwise it could never pass.
    pub(crate) fn admit(self: &Arc<Self>, class: Class, bytes: usize) -> Result<Permit, Failure> {
        let share = |room: usize| match class {
            Class::Begin => room - room / 4,
            Class::Progress => room,
            Class::Own => room.saturating_add(room.div_ceil(4)),
        };
        let mut used = self.used();
        let full = used.requests >= share(self.requests_max)
            || (used.requests > 0 && used.bytes.saturating_add(bytes) > share(self.bytes_max));
        if full {
            used.refused += 1;
            return Err(self.overloaded());
        }
        used.requests += 1;
        used.bytes += bytes;
        Ok(Permit { admission: self.clone(), bytes })
    }

    /// The answer to a request that finds no room.
    pub(crate) fn overloaded(&self) -> Failure {
        Failure::Overloaded { retry_after_ms: self.retry_after_ms }
    }

    /// Counts a request that was refused because another limit was reached.
    pub(crate) fn count_refusal(&self) {
        self.used().refused += 1;
    }

    /// Requests and bytes in flight, and the number of requests refused so far.
    pub(crate) fn figures(&self) -> (usize, usize, u64) {
        let used = self.used();
        (used.requests, used.bytes, used.refused)
    }

    fn used(&self) -> MutexGuard<'_, Used> {
        // Nothing panics while the lock is held, so the counts are correct even if the lock is
        // poisoned.
        self.used.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        let mut used = self.admission.used();
        used.requests -= 1;
        used.bytes -= self.bytes;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn completions_are_let_in_longer_than_starts_and_places_come_back() {
        let admission = Arc::new(Admission::new(4, 1_000, 7));
        let held: Vec<Permit> =
            (0..3).map(|_| admission.admit(Class::Begin, 10).unwrap()).collect();
        let refused = admission.admit(Class::Begin, 10).unwrap_err();
        assert_eq!(refused, Failure::Overloaded { retry_after_ms: 7 });
        let last = admission.admit(Class::Progress, 10).unwrap();
        assert!(admission.admit(Class::Progress, 10).is_err());
        let own = admission.admit(Class::Own, 10).unwrap();
        assert!(admission.admit(Class::Own, 10).is_err());
        drop((held, last, own));
        assert_eq!(admission.figures(), (0, 0, 3));
    }

    #[test]
    fn bytes_are_bounded_but_a_lone_giant_passes() {
        let admission = Arc::new(Admission::new(100, 1_000, 7));
        let giant = admission.admit(Class::Progress, 5_000).unwrap();
        assert!(admission.admit(Class::Progress, 1).is_err());
        drop(giant);
        let _held = admission.admit(Class::Progress, 700).unwrap();
        assert!(admission.admit(Class::Begin, 100).is_err(), "starts get three quarters");
        assert!(admission.admit(Class::Progress, 300).is_ok());
    }
}
