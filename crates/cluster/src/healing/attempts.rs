//! Counts the attempts of a node to heal, for all its tenants and across restarts. So a disk that damages
//! everything causes longer and longer pauses, and no endless loop.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::SystemTime;

use raft_store::{FatalHook, OpenError, Stop};

use crate::config::NodeConfig;
use crate::members::Members;

/// The file in the data folder that has the time of each attempt, in seconds since 1970.
const FILE: &str = "healings";
/// An attempt counts for so long.
const COUNTED_SECONDS: u64 = 24 * 60 * 60;
/// So many attempts need no pause before them.
const PROMPT_ATTEMPTS_MAX: usize = 4;
/// The first pause. Each further one is four times as long as the one before.
const FIRST_PAUSE_SECONDS: u64 = 60;

/// The recent attempts of this node.
pub struct HealingAttempts {
    path: PathBuf,
    is_wanted: bool,
    members: Arc<Members>,
    times: Mutex<Vec<u64>>,
    has_told_pause: AtomicBool,
    /// True while the node asks whether it may restart, and from then until it does.
    pub(super) is_restarting: AtomicBool,
}

impl HealingAttempts {
    /// Reads the earlier attempts. A line that can't be read counts as one of now.
    pub fn open(node: &NodeConfig, members: Arc<Members>) -> Self {
        let path = node.data.join(FILE);
        let text = std::fs::read(&path).unwrap_or_default();
        let text = String::from_utf8_lossy(&text);
        let times = text.lines().map(|it| it.parse().unwrap_or_else(|_| now())).collect();
        Self {
            path,
            is_wanted: node.heal,
            members,
            times: Mutex::new(times),
            has_told_pause: AtomicBool::new(false),
            is_restarting: AtomicBool::new(false),
        }
    }

    /// False if the settings forbid it, or no other node could have a copy.
    pub fn may_heal(&self) -> bool {
        self.is_wanted && self.members.roster().voters().iter().any(|it| *it != self.members.node)
    }

    /// Number of attempts in the last day.
    pub fn recent(&self) -> usize {
        self.times().len()
    }

    /// True if it is too early for the next attempt. The log says so once.
    pub fn must_pause(&self) -> bool {
        let seconds = pause_seconds(&self.times(), now());
        if !self.has_told_pause.swap(seconds > 0, Ordering::Relaxed) && seconds > 0 {
            tracing::error!(
                event = "healing_pauses",
                attempts = self.recent(),
                seconds,
                "files get damaged again and again; replace the disk or the memory of this machine"
            );
        }
        seconds > 0
    }

    /// Counts an attempt. False if the next start will not know of it.
    pub fn count(&self) -> bool {
        let mut times = self.times();
        times.push(now());
        let lines = Vec::from_iter(times.iter().map(|it| format!("{it}\n")));
        let written = std::fs::write(&self.path, lines.concat());
        if let Err(error) = &written {
            tracing::error!(event = "note_not_written", file = FILE, error = %error);
        }
        written.is_ok()
    }

    /// A hook that restarts the node instead of ending it, if a start can heal what it has met.
    pub fn restart_on_damage(self: Arc<Self>, fatal: FatalHook) -> FatalHook {
        Arc::new(move |why| match &why {
            Stop::Folder(OpenError::StateDamaged(what) | OpenError::LogDamaged(what))
                if self.may_heal() && !self.must_pause() && self.count() =>
            {
                fatal(Stop::Restart(what.clone()));
            }
            _ => fatal(why),
        })
    }

    fn times(&self) -> MutexGuard<'_, Vec<u64>> {
        let (mut times, now) = (self.times.lock().unwrap_or_else(PoisonError::into_inner), now());
        times.retain(|it| it.abs_diff(now) < COUNTED_SECONDS);
        times
    }
}

/// Seconds until the next attempt.
fn pause_seconds(times: &[u64], now: u64) -> u64 {
    let Some(more) = times.len().checked_sub(PROMPT_ATTEMPTS_MAX) else { return 0 };
    let factor = 4_u64.saturating_pow(u32::try_from(more).unwrap_or(u32::MAX));
    let passed = times.last().map_or(0, |last| last.abs_diff(now));
    FIRST_PAUSE_SECONDS.saturating_mul(factor).min(COUNTED_SECONDS).saturating_sub(passed)
}

fn now() -> u64 {
    SystemTime::UNIX_EPOCH.elapsed().map_or(0, |it| it.as_secs())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_pauses_grow_up_to_a_day() {
        let pauses = [0, 3, 4, 5, 6, 100].map(|count| pause_seconds(&vec![1_000; count], 1_010));
        assert_eq!(pauses, [0, 0, 50, 230, 950, COUNTED_SECONDS - 10]);
        assert_eq!(pause_seconds(&[1_000; 4], 1_060), 0);
    }
}
