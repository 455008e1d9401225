//! Finds free ports on loopback. They are outside the range that the system uses for outgoing
//! connections, because a port must stay free while its node is down.

use std::net::TcpListener;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use rand::Rng as _;

const LOWEST: u16 = 10_000;
const HIGHEST: u16 = 32_000;
const TRIES_MAX: usize = 10_000;

/// Ports are given out in a row, so that a test does not get the port of another test's node that is
/// down. Each process begins at another place.
static NEXT: LazyLock<AtomicUsize> =
    LazyLock::new(|| AtomicUsize::new(rand::rng().random_range(0..usize::from(HIGHEST - LOWEST))));

/// `count` ports that nobody listens on.
///
/// # Panics
/// If there are not so many.
#[must_use]
pub fn free(count: usize) -> Vec<u16> {
    let mut held = Vec::with_capacity(count);
    for _ in 0..TRIES_MAX {
        if held.len() == count {
            break;
        }
        let next = NEXT.fetch_add(1, Ordering::Relaxed) % usize::from(HIGHEST - LOWEST);
        let port = LOWEST + u16::try_from(next).expect("it is less than a port");
        if let Ok(listener) = TcpListener::bind(("127.0.0.1", port)) {
            held.push((port, listener));
        }
    }
    assert_eq!(held.len(), count, "no {count} free ports between {LOWEST} and {HIGHEST}");
    held.into_iter().map(|(port, _)| port).collect()
}
