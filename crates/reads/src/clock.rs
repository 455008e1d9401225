//! The time for decisions of this node's partitions: the time of most nodes, without jumps.
//!
//! Decisions that depend on time can't be undone: timers fire, messages expire. So a clock that is
//! wrong must not change this time. There are two rules:
//!
//! 1. Each node follows its own clock as long as it moves like the time that passes. After a jump,
//!    the node believes the new time only once the clock has kept it for `JUMP_LASTS_MS`.
//! 2. Nodes tell each other this time once a second. The time in the middle counts if a majority is
//!    close to it. Otherwise the time so far goes on.
//!
//! So a real correction takes effect late. To bar a node with a wrong clock from leading would not help a single node.
//!
//! Only on a development node may a test move this time forward.

use std::sync::{Mutex, MutexGuard};
use std::time::{SystemTime, UNIX_EPOCH};

use actors::ports::Clock;
use engine::Millis;
use rustix::time::{ClockId, clock_gettime};
use tokio::sync::watch;

/// Clocks that differ by less than this count as equal.
const DIFFERENCE_MS_MAX: u64 = 5_000;
/// How long a node that starts waits for a majority that agrees.
const START_MS_MAX: i64 = 5_000;
/// How long a clock must keep its time after a jump before the node believes it.
const JUMP_LASTS_MS: i64 = 10 * 60 * 1_000;

/// A clock of the system that nobody sets. It must go on while the machine is suspended.
#[cfg(target_os = "linux")]
const PASSED: ClockId = ClockId::Boottime;
#[cfg(not(target_os = "linux"))]
const PASSED: ClockId = ClockId::Monotonic;

/// Milliseconds that have passed since some moment before this program's start.
pub fn passed_ms() -> i64 {
    let passed = clock_gettime(PASSED);
    passed.tv_sec * 1_000 + passed.tv_nsec / 1_000_000
}

/// The clock of one node.
pub struct ClusterClock {
    rule: Mutex<Rule>,
    /// True once there is a time for decisions.
    is_set: watch::Sender<bool>,
    moved: Mutex<Moved>,
}

/// What a test has done to the time.
#[derive(Default)]
struct Moved {
    skipped_ms: u64,
    /// The time at which it stands still.
    held: Option<Millis>,
}

impl ClusterClock {
    /// Creates the clock of a node in a cluster of `nodes`. `newest` is the newest time that the
    /// partitions have used so far.
    pub fn new(nodes: usize, newest: Millis) -> Self {
        let newest = i64::try_from(newest.0).unwrap_or(i64::MAX);
        let rule = Rule::new(nodes, Moment::now(), newest);
        let is_set = watch::Sender::new(rule.taken.is_some());
        Self { rule: Mutex::new(rule), is_set, moved: Mutex::default() }
    }

    /// Waits until there is a time for decisions. Like leading, this needs a majority of nodes.
    pub async fn set(&self) {
        // The sender exists as long as this clock.
        let _ = self.is_set.subscribe().wait_for(|is_set| *is_set).await;
    }

    /// True once there is a time for decisions.
    pub fn is_set(&self) -> bool {
        *self.is_set.borrow()
    }

    /// This machine's clock without its jumps. This is sent to the other nodes.
    pub fn own_ms(&self) -> i64 {
        self.rule().own + passed_ms()
    }

    /// How far this machine's clock is ahead of the cluster's time; negative if it is behind.
    pub fn ahead_ms(&self) -> i64 {
        self.rule().ahead_ms
    }

    /// Reads this machine's clock and compares it with the others. Each of those is given as its
    /// difference to [`passed_ms`]. The cluster has `nodes` now.
    pub fn look(&self, nodes: usize, others: &[i64]) {
        let mut rule = self.rule();
        rule.nodes = nodes;
        let was_ahead_ms = rule.ahead_ms;
        rule.look(Moment::now(), others);
        let (ahead_ms, is_set) = (rule.ahead_ms, rule.taken.is_some());
        drop(rule);
        self.is_set.send_if_modified(|before| std::mem::replace(before, is_set) != is_set);
        match (is_close(was_ahead_ms, 0), is_close(ahead_ms, 0)) {
            (true, false) => tracing::warn!(
                event = "clock_differs",
                ahead_ms,
                "CLOCK_DIFFERS: this machine's clock is not that of the cluster; it is not followed"
            ),
            (false, true) => tracing::info!(event = "clock_agrees", ahead_ms),
            _ => {}
        }
    }

    /// Moves the time forward. It goes on from there.
    pub fn skip(&self, ms: u64) {
        self.moved().skipped_ms += ms;
    }

    /// How far the time was moved in all.
    pub fn skipped_ms(&self) -> u64 {
        self.moved().skipped_ms
    }

    /// Moves the time to `at` if that is later, and keeps it there until [`ClusterClock::release`].
    pub fn hold_at(&self, at: Millis) {
        let mut moved = self.moved();
        moved.held = Some(at.max(self.time(&moved)));
    }

    /// Lets the time go on from where it is held, or from where it would be by now if that is later.
    pub fn release(&self) {
        let mut moved = self.moved();
        if let Some(held) = moved.held.take() {
            moved.skipped_ms += held.0.saturating_sub(self.time(&moved).0);
        }
    }

    fn time(&self, moved: &Moved) -> Millis {
        moved.held.unwrap_or_else(|| {
            let now = self.rule().now(passed_ms());
            Millis(u64::try_from(now).unwrap_or_default() + moved.skipped_ms)
        })
    }

    fn moved(&self) -> MutexGuard<'_, Moved> {
        self.moved.lock().expect("no code panics while it moves the time")
    }

    fn rule(&self) -> MutexGuard<'_, Rule> {
        self.rule.lock().expect("no code panics while it holds the rule")
    }
}

impl Clock for ClusterClock {
    fn now(&self) -> Millis {
        self.time(&self.moved())
    }
}

/// One moment, measured by two clocks of this machine.
#[derive(Debug, Clone, Copy)]
struct Moment {
    /// See [`passed_ms`].
    passed: i64,
    /// The time of day that the machine reports.
    clock: i64,
}

impl Moment {
    fn now() -> Self {
        let clock = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let clock = i64::try_from(clock.as_millis()).unwrap_or(i64::MAX);
        Self { passed: passed_ms(), clock }
    }
}

/// The two rules, without access to a clock. Clocks are stored as differences to the time that
/// passes, so that they go on by themselves.
#[derive(Debug)]
struct Rule {
    nodes: usize,
    /// When this node started.
    started: i64,
    /// This machine's clock without its jumps.
    own: i64,
    /// The difference after a jump, and when the clock jumped.
    jump: Option<(i64, i64)>,
    /// The difference for the present time. None until a majority of nodes was heard.
    taken: Option<i64>,
    ahead_ms: i64,
    /// The newest time that was returned.
    last: i64,
}

fn is_close(one: i64, other: i64) -> bool {
    one.abs_diff(other) <= DIFFERENCE_MS_MAX
}

impl Rule {
    /// At the start the clock is believed, no matter how long the machine was off. Only if it is
    /// behind `newest`, it has jumped back.
    fn new(nodes: usize, moment: Moment, newest: i64) -> Self {
        let own = moment.clock.max(newest) - moment.passed;
        let started = moment.passed;
        let mut rule = Self { nodes, started, own, jump: None, taken: None, ahead_ms: 0, last: 0 };
        rule.look(moment, &[]);
        rule
    }

    fn look(&mut self, moment: Moment, others: &[i64]) {
        self.follow(moment);
        let mut all = [others, &[self.own]].concat();
        all.sort_unstable();
        // Of two middle values the earlier one counts, because a decision that comes late can be
        // made up for.
        let middle = all[(all.len() - 1) / 2];
        let agreeing = all.iter().filter(|clock| is_close(**clock, middle)).count();
        // Without a majority that agrees, the time so far goes on. At the start there is none, so
        // after a while any majority is enough.
        let must_do = self.taken.is_none() && moment.passed - self.started >= START_MS_MAX;
        let votes = if must_do { all.len() } else { agreeing };
        if votes * 2 > self.nodes {
            self.taken = Some(if is_close(self.own, middle) { self.own } else { middle });
        }
        self.ahead_ms = moment.clock - moment.passed - self.taken.unwrap_or(self.own);
    }

    fn follow(&mut self, moment: Moment) {
        let clock = moment.clock - moment.passed;
        match self.jump {
            _ if is_close(clock, self.own) => (self.own, self.jump) = (clock, None),
            Some((to, since)) if is_close(clock, to) => {
                if moment.passed - since >= JUMP_LASTS_MS {
                    (self.own, self.jump) = (clock, None);
                }
            }
            _ => self.jump = Some((clock, moment.passed)),
        }
    }

    /// The present time. After a small correction backwards it stands still. After a large one it
    /// goes back, because it would stand still for too long.
    fn now(&mut self, passed: i64) -> i64 {
        let now = passed + self.taken.unwrap_or(self.own);
        if now > self.last || !is_close(now, self.last) {
            self.last = now;
        }
        self.last
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: i64 = 1_000;
    const DAY: i64 = 24 * 60 * 60 * SECOND;
    /// The time on the clocks when the machine started.
    const START: i64 = 1_000 * DAY;

    /// The moment `passed` after the start of a machine whose clock is ahead of the true time by
    /// `ahead`.
    fn at(passed: i64, ahead: i64) -> Moment {
        Moment { passed, clock: START + passed + ahead }
    }

    /// Reads the clock once a second while it is ahead, and returns how far the resulting time is
    /// ahead.
    fn run(rule: &mut Rule, seconds: std::ops::Range<i64>, ahead: i64, others: &[i64]) -> i64 {
        let others: Vec<i64> = others.iter().map(|ahead| START + ahead).collect();
        let end = seconds.end * SECOND;
        for second in seconds {
            rule.look(at(second * SECOND, ahead), &others);
        }
        rule.now(end) - START - end
    }

    #[test]
    fn a_clock_that_jumps_for_a_moment_moves_nothing() {
        for jump in [DAY, -DAY] {
            let mut rule = Rule::new(1, at(0, 0), 0);
            assert_eq!(run(&mut rule, 0..10, 0, &[]), 0);
            assert_eq!(run(&mut rule, 10..500, jump, &[]), 0);
            assert_eq!(rule.ahead_ms, jump, "and it is told");
            assert_eq!(run(&mut rule, 500..510, 0, &[]), 0);
            assert_eq!(rule.ahead_ms, 0);
            assert_eq!(run(&mut rule, 510..1_100, jump, &[]), 0, "each jump is a new one");
        }
    }

    #[test]
    fn a_clock_that_was_mended_is_followed_after_a_while() {
        for mended in [DAY, -DAY] {
            let mut rule = Rule::new(1, at(0, 0), 0);
            assert_eq!(run(&mut rule, 1..600, mended, &[]), 0);
            assert_eq!(run(&mut rule, 600..602, mended, &[]), mended);
            assert_eq!(rule.ahead_ms, 0);
        }
    }

    #[test]
    fn small_corrections_are_followed_and_never_go_back() {
        let mut rule = Rule::new(1, at(0, 0), 0);
        assert_eq!(run(&mut rule, 0..10, 300, &[]), 300);
        assert_eq!(rule.now(10 * SECOND + 100), START + 10 * SECOND + 400);
        rule.look(at(10 * SECOND + 200, 0), &[]);
        assert_eq!(rule.now(10 * SECOND + 200), START + 10 * SECOND + 400, "it stands still");
        assert_eq!(rule.now(10 * SECOND + 500), START + 10 * SECOND + 500);
    }

    #[test]
    fn a_week_off_has_passed_at_the_next_start() {
        let newest = START - 7 * DAY;
        assert_eq!(Rule::new(1, at(0, 0), newest).now(0), START);
    }

    #[test]
    fn a_machine_that_starts_in_the_past_goes_on_from_the_newest_time() {
        let mut rule = Rule::new(1, at(0, -400 * DAY), START - DAY);
        assert_eq!(rule.now(0), START - DAY);
        assert_eq!(run(&mut rule, 0..100, -400 * DAY, &[]), -DAY, "it does not stand still");
        assert_eq!(run(&mut rule, 100..701, 0, &[]), 0, "the clock was set right");
    }

    #[test]
    fn one_wrong_clock_of_three_does_not_count() {
        for wrong in [DAY, -DAY] {
            let mut rule = Rule::new(3, at(0, wrong), 0);
            assert!(rule.taken.is_none(), "one node alone has no time to decide by");
            assert_eq!(run(&mut rule, 0..2, wrong, &[0, 0]), 0);
            assert_eq!(rule.ahead_ms, wrong);
            assert_eq!(run(&mut rule, 2..2_000, wrong, &[0]), 0, "nor when another node is lost");
            assert_eq!(run(&mut rule, 2_000..4_000, wrong, &[]), 0, "nor when all are");
            let mut right = Rule::new(3, at(0, 0), 0);
            assert_eq!(run(&mut right, 0..2, 0, &[wrong, 10]), 0);
            assert_eq!(run(&mut right, 2..2_000, 0, &[wrong]), 0);
        }
    }

    #[test]
    fn a_machine_that_was_held_learns_the_time_from_the_others() {
        let mut rule = Rule::new(3, at(0, 0), 0);
        assert_eq!(run(&mut rule, 0..10, 0, &[0, 0]), 0);
        // This machine stood still for a day without noticing, so the others seem to be ahead.
        assert_eq!(run(&mut rule, 10..11, 0, &[DAY, DAY]), DAY);
    }

    #[test]
    fn two_nodes_that_start_and_differ_take_the_earlier_time_until_a_third_one_decides() {
        let mut rule = Rule::new(3, at(0, 0), 0);
        run(&mut rule, 0..5, 0, &[-DAY]);
        assert!(rule.taken.is_none(), "it waits for the third one");
        assert_eq!(run(&mut rule, 5..10, 0, &[-DAY]), -DAY);
        assert_eq!(run(&mut rule, 10..11, 0, &[-DAY, 3]), 0);
    }
}
