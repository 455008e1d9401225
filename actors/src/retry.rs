//! When the partition repeats its own failed requests, and when it gives up.

use std::time::Duration;

use crate::failure::LEVEL_TOO_LOW;
use crate::request::Failure;

/// Pause after this failure, if there were `failures` before it. It doubles each time, up to the
/// longest.
pub(crate) fn pause(first_ms: u64, longest_ms: u64, failures: u32) -> Duration {
    let factor = 1_u64.checked_shl(failures.min(32)).unwrap_or(u64::MAX);
    Duration::from_millis(first_ms.max(1).saturating_mul(factor).min(longest_ms.max(1)))
}

/// True for failures that a repeat of the same request would always meet again.
pub(crate) fn is_final(failure: &Failure) -> bool {
    match failure {
        // A level rises when the upgrade is finished.
        Failure::Rejected { retryable, code, .. } => !retryable && code != LEVEL_TOO_LOW,
        Failure::NotFound { .. }
        | Failure::IdempotencyConflict { .. }
        | Failure::DefinitionInvalid { .. }
        | Failure::DirectoryInvalid { .. }
        | Failure::Invalid { .. } => true,
        Failure::Overloaded { .. }
        | Failure::NotLeader { .. }
        | Failure::Unavailable { .. }
        | Failure::Quarantined { .. } => false,
    }
}

/// The text of a failure, for the log and for incidents.
#[must_use]
pub fn text_of(failure: &Failure) -> String {
    match failure {
        Failure::Rejected { code, message, .. } | Failure::NotFound { code, message } => {
            format!("{code}: {message}")
        }
        Failure::IdempotencyConflict { message, .. }
        | Failure::Invalid { message }
        | Failure::Unavailable { message }
        | Failure::Quarantined { message } => message.clone(),
        Failure::DefinitionInvalid { findings } | Failure::DirectoryInvalid { findings } => {
            format!("{} findings", findings.len())
        }
        Failure::Overloaded { retry_after_ms } => format!("no room for {retry_after_ms} ms"),
        Failure::NotLeader { leader } => match leader {
            Some(node) => format!("node {node} leads the partition"),
            None => "the partition has no leader".to_owned(),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_longest() {
        let pauses: Vec<u64> =
            [0, 1, 2, 7, 40].map(|failures| pause(100, 10_000, failures).as_millis() as u64).into();
        assert_eq!(pauses, [100, 200, 400, 10_000, 10_000]);
    }
}
