//! How long finished instances are kept.

use bpmn::{FOREVER, Policies};

use super::{iso, schedule};
use crate::key::Millis;

/// Every instance stays this long, so that a caller who waits for its end can read it.
const KEEP_MIN: &str = "PT1S";

/// How long the finished instances of one definition are kept.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Retention {
    /// An ISO 8601 duration, or `forever`.
    keep: String,
    revoke_days: u32,
}

impl Retention {
    /// What a process says, or else `default`.
    #[must_use]
    pub fn of(policies: &Policies, default: &str) -> Self {
        let keep = policies.keep_finished.as_deref().unwrap_or(default).to_owned();
        Self { keep, revoke_days: policies.revoke_days.unwrap_or(0) }
    }

    /// True if a text says how long instances are kept.
    #[must_use]
    pub fn is_valid(text: &str) -> bool {
        text == FOREVER || (text.starts_with('P') && iso::span(text).is_ok())
    }

    /// True if an instance may be removed now. It stays at least as long as it can be revoked.
    #[must_use]
    pub fn is_over(&self, finished_at: Millis, now: Millis) -> bool {
        let has_passed =
            |time: &str| schedule::after_duration(time, finished_at).is_ok_and(|end| end.due < now);
        self.keep != FOREVER
            && has_passed(&self.keep)
            && has_passed(KEEP_MIN)
            && has_passed(&format!("P{}D", self.revoke_days))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_process_counts_before_the_default_and_what_can_be_revoked_stays() {
        for (said, revoke_days, default, first_day) in [
            (None, None, "forever", None),
            (None, None, "P3D", Some(4)),
            (Some("P1M"), None, "P3D", Some(32)),
            (Some("forever"), None, "P3D", None),
            (Some("PT0S"), Some(7), "forever", Some(8)),
        ] {
            let keep_finished = said.map(str::to_owned);
            let retention = Retention::of(
                &Policies { keep_finished, revoke_days, ..Policies::default() },
                default,
            );
            let found = (0..99).find(|day| retention.is_over(Millis(0), Millis(day * 86_400_000)));
            assert_eq!(found, first_day, "{retention:?}");
        }
        assert!(["", "90", "-P1D", "3 days", "P"].iter().all(|text| !Retention::is_valid(text)));
    }
}
