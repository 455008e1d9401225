//! Lets tests run side by side without starving each other. All tests of a program take from one budget,
//! which grows with the cores of the machine.
//!
//! The harness gives each test a thread of its own, and a turn lasts as long as that thread. A test gets a
//! turn with its first cluster. So only those that need more have to ask, before they do anything else.

use std::cell::OnceCell;
use std::collections::BTreeSet;
use std::sync::{Condvar, LazyLock, Mutex, MutexGuard, PoisonError};

/// So many tests that mostly wait share one core.
const SHARES_PER_CORE: usize = 3;

static BUDGET: LazyLock<Budget> = LazyLock::new(|| {
    Budget::new(std::thread::available_parallelism().map_or(1, usize::from) * SHARES_PER_CORE)
});

thread_local! {
    static TURN: OnceCell<Turn<'static>> = const { OnceCell::new() };
}

/// How much of the machine a test needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Load {
    /// It mostly waits for one node, or for a cluster that others use too.
    Light,
    /// It has several nodes, whose heartbeats must not be held up.
    Nodes,
    /// It keeps a core busy, or more: with many requests, a compiler or a virtual machine.
    Heavy,
    /// It runs several clusters in processes of their own, which do not know the ports of other tests.
    Alone,
}

/// Waits until the machine has room for this test. Only the first call of a test counts.
pub fn take_turn(load: Load) {
    // Only a test's own thread has its path as a name. A thread that the test has started must not wait for
    // a second turn, because the test would keep the first one meanwhile.
    if std::thread::current().name().is_some_and(|name| name.contains("::")) {
        TURN.with(|turn| {
            turn.get_or_init(|| BUDGET.take(load));
        });
    }
}

struct Budget {
    shares: usize,
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    /// Shares of the tests that run.
    taken: usize,
    /// The number of the test that asked last.
    asked: u64,
    /// The numbers of the tests that wait for the whole machine. No later test may pass them, or they would
    /// never find it free.
    barriers: BTreeSet<u64>,
}

/// Gives its shares back when it is dropped.
struct Turn<'a> {
    budget: &'a Budget,
    shares: usize,
}

impl Budget {
    fn new(shares: usize) -> Self {
        Self { shares, state: Mutex::default(), changed: Condvar::new() }
    }

    fn take(&self, load: Load) -> Turn<'_> {
        let shares = match load {
            Load::Light => 1,
            Load::Nodes => 2,
            Load::Heavy => SHARES_PER_CORE,
            Load::Alone => self.shares,
        };
        let mut state = self.state();
        state.asked += 1;
        let number = state.asked;
        if shares == self.shares {
            state.barriers.insert(number);
        }
        let waits = |state: &mut State| {
            state.taken + shares > self.shares || state.barriers.range(..number).next().is_some()
        };
        state = self.changed.wait_while(state, waits).unwrap_or_else(PoisonError::into_inner);
        state.barriers.remove(&number);
        state.taken += shares;
        Turn { budget: self, shares }
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        self.budget.state().taken -= self.shares;
        self.budget.changed.notify_all();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Lets tests ask one after the other while a heavy one runs. Returns the order in which they ran.
    fn order_behind_a_heavy_one(loads: [Load; 2]) -> Vec<Load> {
        let (budget, order) = (&Budget::new(SHARES_PER_CORE + 1), &Mutex::new(Vec::new()));
        let heavy = budget.take(Load::Heavy);
        std::thread::scope(|scope| {
            for (load, number) in loads.into_iter().zip(2..) {
                let test = scope.spawn(move || {
                    let _turn = budget.take(load);
                    order.lock().unwrap().push(load);
                });
                // It has either run, or it waits.
                let waits = || {
                    let state = budget.state();
                    state.asked == number && state.taken == heavy.shares
                };
                while !test.is_finished() && !waits() {
                    std::thread::yield_now();
                }
            }
            drop(heavy);
        });
        order.lock().unwrap().clone()
    }

    #[test]
    fn a_light_test_passes_a_heavy_one_that_waits() {
        assert_eq!(
            order_behind_a_heavy_one([Load::Heavy, Load::Light]),
            [Load::Light, Load::Heavy]
        );
    }

    #[test]
    fn no_test_passes_one_that_waits_for_the_whole_machine() {
        assert_eq!(
            order_behind_a_heavy_one([Load::Alone, Load::Light]),
            [Load::Alone, Load::Light]
        );
    }

    #[test]
    fn a_turn_is_taken_once_and_ends_with_its_thread() {
        let test = std::thread::Builder::new().name("some::test".into()).spawn(|| {
            take_turn(Load::Alone);
            take_turn(Load::Light);
            std::thread::spawn(|| take_turn(Load::Light)).join().unwrap();
            BUDGET.state().taken
        });
        assert_eq!(test.unwrap().join().unwrap(), BUDGET.shares);
        assert_eq!(BUDGET.state().taken, 0);
    }
}
