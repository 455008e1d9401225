//! Finds free ports on loopback. They are outside the range that the system uses for outgoing
//! connections, because a port must stay free while its node is down.

use std::net::Ipv4Addr;
use std::sync::LazyLock;
use std::sync::atomic::{AtomicUsize, Ordering};

use rand::RngExt as _;
use tokio::net::TcpSocket;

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
    let next = || {
        let next = NEXT.fetch_add(1, Ordering::Relaxed) % usize::from(HIGHEST - LOWEST);
        LOWEST + u16::try_from(next).expect("it is less than a port")
    };
    let tried = std::iter::repeat_with(next).take(TRIES_MAX);
    let found: Vec<u16> = tried.filter(|port| is_free(*port)).take(count).collect();
    assert_eq!(found.len(), count, "no {count} free ports between {LOWEST} and {HIGHEST}");
    found
}

/// True if a server could listen on this port.
///
/// The probe itself does not listen. A process that another test starts at this moment has a copy of the
/// socket for a while, and a copy that listens would keep the server out.
#[must_use]
pub fn is_free(port: u16) -> bool {
    let bound = TcpSocket::new_v4().and_then(|socket| {
        socket.set_reuseaddr(true)?;
        socket.bind((Ipv4Addr::LOCALHOST, port).into())
    });
    bound.is_ok()
}
