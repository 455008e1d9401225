//! Decides which request works next, and which one is turned away. It reads no clock and never waits.
//!
//! The class comes first. In a class the callers take turns, and so do the connections of one caller. So a
//! client that sends too much only makes its own queue long.

use std::collections::{BTreeMap, VecDeque};
use std::net::SocketAddr;
use std::ops::Bound;
use std::time::{Duration, Instant};

/// Turns of a class in a row while lower ones wait. Then they get one, so that no class starves.
const TURNS_MAX: u32 = 8;
/// A class that has had no turn for so long gets the next one. On a slow node, nine turns take too long.
const TURN_PAUSE_MAX: Duration = Duration::from_millis(100);
/// A queue with so many requests takes no further ones, unless it is only a burst.
const QUEUE_REQUESTS_MAX: usize = 256;
/// A queue is a burst until its first request has waited so long.
const BURST_TIME_MAX: Duration = Duration::from_millis(100);
/// If so many requests wait on the node, only short queues take further ones.
const WAITING_REQUESTS_MAX: usize = 4_096;
/// Most requests of such a short queue.
const SHORT_QUEUE_REQUESTS_MAX: usize = 4;

/// How urgent a request is. The most urgent class comes first.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Class {
    /// Moves existing work on, or operates the cluster.
    Completion,
    /// Brings new work.
    Start,
    /// Changes nothing.
    Read,
}

/// Names one queue.
#[derive(Debug, Clone, Copy)]
pub(super) struct Sender {
    pub(super) class: Class,
    pub(super) caller: u64,
    pub(super) connection: SocketAddr,
}

/// What happens to a request that arrives.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Arrival {
    /// It has a permit.
    Works,
    /// It waits under this number.
    Waits(u64),
    /// It is turned away. The first request of its queue has waited so long.
    TurnedAway(Duration),
}

/// The requests of one class, by caller and then by connection.
type Callers<W> = Round<u64, Round<SocketAddr, VecDeque<Waiting<W>>>>;

/// The permits of a node, and the requests that wait for one. `W` wakes such a request.
pub(super) struct Queues<W> {
    permits_free: usize,
    waiting: usize,
    last_number: u64,
    classes: [Callers<W>; 3],
    /// Turns of each class since a lower one had its last.
    turns: [u32; 3],
    /// When each class had its last turn.
    turned_at: [Instant; 3],
}

struct Waiting<W> {
    number: u64,
    since: Instant,
    waker: W,
}

impl<W> Queues<W> {
    pub(super) fn new(permits: usize, now: Instant) -> Self {
        let (classes, turns, turned_at) = (Default::default(), [0; 3], [now; 3]);
        Self { permits_free: permits, waiting: 0, last_number: 0, classes, turns, turned_at }
    }

    pub(super) fn has_waiting(&self) -> bool {
        self.waiting > 0
    }

    /// Takes a request. Unless it is turned away, [`Self::leave`] must follow.
    pub(super) fn arrive(&mut self, from: Sender, now: Instant, waker: W) -> Arrival {
        if self.permits_free > 0 {
            self.permits_free -= 1;
            return Arrival::Works;
        }
        let caller = self.classes[from.class as usize].members.entry(from.caller).or_default();
        let queue = caller.members.entry(from.connection).or_default();
        let waited = queue.front().map_or(Duration::ZERO, |first| now - first.since);
        if (queue.len() >= QUEUE_REQUESTS_MAX && waited > BURST_TIME_MAX)
            || (queue.len() >= SHORT_QUEUE_REQUESTS_MAX && self.waiting >= WAITING_REQUESTS_MAX)
        {
            return Arrival::TurnedAway(waited);
        }
        self.waiting += 1;
        self.last_number += 1;
        queue.push_back(Waiting { number: self.last_number, since: now, waker });
        Arrival::Waits(self.last_number)
    }

    /// A request is done, or gives up. It names its number if it has ever waited. Returns the request that
    /// gets its permit.
    pub(super) fn leave(&mut self, from: Sender, number: Option<u64>, now: Instant) -> Option<W> {
        if number.is_some_and(|number| self.remove(from, Some(number)).is_some()) {
            return None;
        }
        let next = self.next_sender(now).and_then(|from| self.remove(from, None));
        self.permits_free += usize::from(next.is_none());
        next
    }

    /// The queue whose turn it is.
    fn next_sender(&mut self, now: Instant) -> Option<Sender> {
        let class = self.next_class(now)?;
        self.turned_at[class as usize] = now;
        let (caller, connections) = self.classes[class as usize].next()?;
        Some(Sender { class, caller, connection: connections.next()?.0 })
    }

    fn next_class(&mut self, now: Instant) -> Option<Class> {
        let mut waiting = [Class::Completion, Class::Start, Class::Read]
            .into_iter()
            .filter(|class| !self.classes[*class as usize].members.is_empty());
        let longest = waiting.clone().min_by_key(|class| self.turned_at[*class as usize])?;
        if now - self.turned_at[longest as usize] > TURN_PAUSE_MAX {
            return Some(longest);
        }
        let mut class = waiting.next()?;
        for lower in waiting {
            let turns = &mut self.turns[class as usize];
            if *turns < TURNS_MAX {
                *turns += 1;
                break;
            }
            (*turns, class) = (0, lower);
        }
        Some(class)
    }

    /// Takes the request with this number out of its queue, or else the first one. No empty queue stays.
    fn remove(&mut self, from: Sender, number: Option<u64>) -> Option<W> {
        let callers = &mut self.classes[from.class as usize].members;
        let connections = &mut callers.get_mut(&from.caller)?.members;
        let queue = connections.get_mut(&from.connection)?;
        let at = number.map_or(Ok(0), |it| queue.binary_search_by_key(&it, |one| one.number));
        let removed = queue.remove(at.ok()?)?;
        self.waiting -= 1;
        if queue.is_empty() {
            connections.remove(&from.connection);
        }
        if connections.is_empty() {
            callers.remove(&from.caller);
        }
        Some(removed.waker)
    }
}

/// Members that take turns.
struct Round<K, V> {
    members: BTreeMap<K, V>,
    last: Option<K>,
}

impl<K, V> Default for Round<K, V> {
    fn default() -> Self {
        Self { members: BTreeMap::new(), last: None }
    }
}

impl<K: Ord + Copy, V> Round<K, V> {
    fn next(&mut self) -> Option<(K, &mut V)> {
        let behind = (self.last.map_or(Bound::Unbounded, Bound::Excluded), Bound::Unbounded);
        let key = *self.members.range(behind).next().or(self.members.first_key_value())?.0;
        self.last = Some(key);
        Some((key, self.members.get_mut(&key)?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from(class: Class, caller: u64, port: u16) -> Sender {
        Sender { class, caller, connection: ([127, 0, 0, 1], port).into() }
    }

    /// One permit, which is taken, and so many waiting requests of each sender.
    fn busy(senders: &[(char, Sender, usize)], now: Instant) -> Queues<char> {
        let mut queues = Queues::new(1, now);
        assert_eq!(queues.arrive(from(Class::Read, 0, 0), now, '-'), Arrival::Works);
        for (name, sender, count) in senders {
            for _ in 0..*count {
                assert!(matches!(queues.arrive(*sender, now, *name), Arrival::Waits(_)));
            }
        }
        queues
    }

    /// The order in which they work.
    fn order(senders: &[(char, Sender, usize)]) -> String {
        let now = Instant::now();
        let mut queues = busy(senders, now);
        std::iter::from_fn(|| queues.leave(from(Class::Read, 0, 0), None, now)).collect()
    }

    #[test]
    fn completions_go_before_starts_and_starts_before_reads() {
        let [c, s, r] = [Class::Completion, Class::Start, Class::Read].map(|it| from(it, 1, 1));
        assert_eq!(order(&[('r', r, 2), ('s', s, 2), ('c', c, 2)]), "ccssrr");
    }

    #[test]
    fn no_class_starves() {
        let [c, s, r] = [Class::Completion, Class::Start, Class::Read].map(|it| from(it, 1, 1));
        assert_eq!(order(&[('r', r, 2), ('s', s, 10)]), "ssssssssrssr");
        let first = &order(&[('r', r, 100), ('s', s, 100), ('c', c, 100)])[..81];
        assert_eq!(['c', 's', 'r'].map(|it| first.matches(it).count()), [72, 8, 1]);
    }

    #[test]
    fn on_a_slow_node_a_lower_class_does_not_wait_for_nine_turns() {
        let ([s, r], now) = ([Class::Start, Class::Read].map(|it| from(it, 1, 1)), Instant::now());
        let mut queues = busy(&[('r', r, 2), ('s', s, 5)], now);
        let times = (1..=7).map(|turn| now + TURN_PAUSE_MAX * 2 / 5 * turn);
        assert_eq!(String::from_iter(times.filter_map(|at| queues.leave(s, None, at))), "ssrssrs");
    }

    #[test]
    fn callers_take_turns_however_many_connections_they_have() {
        let [a, b, m] = [(1, 1), (1, 2), (2, 3)].map(|it| from(Class::Start, it.0, it.1));
        assert_eq!(order(&[('a', a, 4), ('b', b, 2), ('m', m, 3)]), "ambmambaa");
    }

    #[test]
    fn a_burst_waits_but_a_long_queue_that_stands_is_closed() {
        let (greedy, now) = (from(Class::Start, 1, 1), Instant::now());
        let mut queues = busy(&[('g', greedy, 2 * QUEUE_REQUESTS_MAX)], now);
        let later = now + 2 * BURST_TIME_MAX;
        assert_eq!(queues.arrive(greedy, later, 'g'), Arrival::TurnedAway(2 * BURST_TIME_MAX));
        for other in [from(Class::Start, 1, 2), from(Class::Completion, 1, 1)] {
            assert!(matches!(queues.arrive(other, later, 'm'), Arrival::Waits(_)));
        }
    }

    #[test]
    fn a_full_node_keeps_room_for_short_queues() {
        let [greedy, modest] = [1, 2].map(|it| from(Class::Start, it, 1));
        let now = Instant::now();
        let senders =
            [('g', greedy, WAITING_REQUESTS_MAX), ('m', modest, SHORT_QUEUE_REQUESTS_MAX)];
        let mut queues = busy(&senders, now);
        assert_eq!(queues.arrive(greedy, now, 'g'), Arrival::TurnedAway(Duration::ZERO));
        assert_eq!(queues.arrive(modest, now, 'm'), Arrival::TurnedAway(Duration::ZERO));
    }

    #[test]
    fn a_request_that_gives_up_frees_a_permit_only_if_it_has_one() {
        let (one, now) = (from(Class::Read, 1, 1), Instant::now());
        let mut queues = busy(&[('a', one, 1), ('b', one, 1), ('c', one, 1)], now);
        assert_eq!(queues.leave(one, Some(2), now), None, "b still waited");
        assert_eq!(queues.leave(one, None, now), Some('a'));
        assert_eq!(queues.leave(one, Some(1), now), Some('c'), "a had the permit");
        assert_eq!(queues.leave(one, Some(3), now), None);
        assert_eq!((queues.permits_free, queues.waiting), (1, 0));
        assert!(queues.classes.iter().all(|class| class.members.is_empty()));
    }
}
