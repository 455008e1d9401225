//! Limits how often each of many callers may do something.

use std::collections::HashMap;
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

use tokio::time::Instant;

/// Most callers that are remembered. While there are as many, new ones wait.
const CALLERS_MAX: usize = 100_000;

/// So many acts in a period, for each caller. They may come all at once.
pub struct Rate {
    /// The time that one act uses up.
    cost: Duration,
    period: Duration,
    /// For each caller, when it has all its acts back. And when those were last forgotten who have.
    used: Mutex<(HashMap<String, Instant>, Instant)>,
}

impl Rate {
    /// A rate of `count` in each `period`.
    #[must_use]
    pub fn new(count: u32, period: Duration) -> Self {
        Self {
            cost: period / count.max(1),
            period,
            used: Mutex::new((HashMap::new(), Instant::now())),
        }
    }

    /// Counts one act.
    ///
    /// # Errors
    /// How long the caller has to wait.
    pub fn take(&self, caller: &str) -> Result<(), Duration> {
        let (now, (all, swept)) =
            (Instant::now(), &mut *self.used.lock().unwrap_or_else(PoisonError::into_inner));
        if now > *swept + self.period {
            all.retain(|_, until| *until > now);
            *swept = now;
        }
        let is_full = all.len() >= CALLERS_MAX;
        match all.get_mut(caller) {
            Some(until) if *until + self.cost > now + self.period => return Err(self.cost),
            Some(until) => *until = now.max(*until) + self.cost,
            None if is_full => return Err(self.period),
            None => all.extend([(caller.to_owned(), now + self.cost)]),
        }
        Ok(())
    }

    /// Counts nothing.
    ///
    /// # Errors
    /// How long the caller has to wait.
    pub fn check(&self, caller: &str) -> Result<(), Duration> {
        self.take(caller).map(|()| self.give_back(caller))
    }

    /// Takes one act back that was counted.
    pub fn give_back(&self, caller: &str) {
        let mut used = self.used.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(until) = used.0.get_mut(caller) {
            *until = until.checked_sub(self.cost).unwrap_or(*until);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn each_caller_has_its_own_share_and_gets_it_back() {
        let rate = Rate::new(2, Duration::from_secs(10));
        assert_eq!(["a", "a", "a", "b"].map(|it| rate.take(it).is_ok()), [true, true, false, true]);
        tokio::time::advance(Duration::from_secs(5)).await;
        assert_eq!(["a", "a"].map(|it| rate.take(it).is_ok()), [true, false]);
        rate.give_back("a");
        assert!((0..9).all(|_| rate.check("a").is_ok()));
        assert_eq!([rate.take("a").is_ok(), rate.check("a").is_ok()], [true, false]);
    }
}
