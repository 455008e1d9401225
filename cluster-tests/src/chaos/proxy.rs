//! A proxy in front of each peer port. It can delay, hold back or reset what one node sends to another.
//!
//! It reads only the greeting, to learn who calls. It never changes or reorders the bytes of a connection.

use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::time::Duration;

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::tcp::{ReadHalf, WriteHalf};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, watch};
use tokio::time::Instant;

/// Most bytes that are read at once.
const PIECE_BYTES_MAX: usize = 16 * 1024;
/// Most pieces that wait in one direction of a connection.
const PIECES_MAX: usize = 1_024;
/// In a greeting, this byte stands between the name of the cluster and the number of the node.
const NODE_TAG: u8 = 0x10;

/// The sender and the receiver.
pub(super) type Direction = (u64, u64);

/// What is wrong with the links.
#[derive(Debug, Default)]
struct Troubles {
    cut: BTreeSet<Direction>,
    delays: BTreeMap<Direction, Duration>,
    /// How often the connections of each node were reset.
    resets: BTreeMap<u64, u64>,
}

/// The proxies of a cluster. They end with the runtime.
pub(super) struct Proxies {
    host: Ipv4Addr,
    /// How the name of the cluster begins, in every generation.
    mark: Vec<u8>,
    troubles: watch::Sender<Troubles>,
}

impl Proxies {
    pub(super) fn new(host: Ipv4Addr, cluster: &str) -> Self {
        Self { host, mark: cluster.into(), troubles: watch::Sender::default() }
    }

    /// Opens the proxy of a node whose peer port is `target`. Returns the address for its peers.
    pub(super) async fn open(&self, node: u64, target: String) -> SocketAddr {
        let listener = TcpListener::bind((self.host, 0)).await.expect("a port is free");
        let address = listener.local_addr().expect("it listens");
        let (mark, troubles) = (self.mark.clone(), self.troubles.subscribe());
        tokio::spawn(async move {
            while let Ok((caller, _)) = listener.accept().await {
                tokio::spawn(connection(
                    caller,
                    node,
                    target.clone(),
                    mark.clone(),
                    troubles.clone(),
                ));
            }
        });
        address
    }

    /// Holds back everything in these directions, like a network that drops the packets of TCP.
    pub(super) fn cut(&self, directions: impl IntoIterator<Item = Direction>) {
        self.troubles.send_modify(|it| it.cut.extend(directions));
    }

    /// Lets everything in a direction arrive late.
    pub(super) fn delay(&self, direction: Direction, by: Duration) {
        self.troubles.send_modify(|it| it.delays.extend([(direction, by)]));
    }

    /// Ends the connections of a node. What was held back or delayed is lost.
    pub(super) fn reset(&self, node: u64) {
        self.troubles.send_modify(|it| *it.resets.entry(node).or_default() += 1);
    }

    /// Ends all cuts and delays. What was held back arrives now.
    pub(super) fn mend(&self) {
        self.troubles.send_modify(|it| (it.cut, it.delays) = Default::default());
    }
}

/// Carries one connection until either side or a reset ends it.
async fn connection(
    mut caller: TcpStream,
    to: u64,
    target: String,
    mark: Vec<u8>,
    troubles: watch::Receiver<Troubles>,
) -> Option<()> {
    let mut called = TcpStream::connect(target).await.ok()?;
    caller.set_nodelay(true).and(called.set_nodelay(true)).ok()?;
    let mut greeting = Vec::new();
    let from = loop {
        caller.read_buf(&mut greeting).await.ok().filter(|bytes| *bytes > 0)?;
        if let Some(name) = greeting.windows(mark.len()).position(|it| it == mark)
            && let Some(found) = greeting[name..].windows(2).find(|it| it[0] == NODE_TAG)
        {
            break u64::from(found[1]);
        }
    };
    let resets = |it: &Troubles| [from, to].map(|node| it.resets.get(&node).copied());
    let (before, mut changes) = (resets(&troubles.borrow()), troubles.clone());
    let ((calls, to_caller), (answers, to_called)) = (caller.split(), called.split());
    tokio::select! {
        biased;
        _ = changes.wait_for(|it| resets(it) != before) => None,
        ended = carry(calls, to_called, greeting, (from, to), troubles.clone()) => ended,
        ended = carry(answers, to_caller, Vec::new(), (to, from), troubles.clone()) => ended,
    }
}

/// Carries the bytes of one direction, beginning with `first`. The end of the stream travels like them.
async fn carry(
    mut from: ReadHalf<'_>,
    mut to: WriteHalf<'_>,
    first: Vec<u8>,
    direction: Direction,
    mut troubles: watch::Receiver<Troubles>,
) -> Option<()> {
    let (sender, mut under_way) = mpsc::channel(PIECES_MAX);
    let reading = async move {
        let (mut piece, mut buffer) = (first, vec![0; PIECE_BYTES_MAX]);
        while sender.send((Instant::now(), piece)).await.is_ok()
            && let Ok(bytes @ 1..) = from.read(&mut buffer).await
        {
            piece = buffer[..bytes].to_vec();
        }
        drop(sender);
        std::future::pending().await
    };
    let writing = async {
        loop {
            let next = under_way.recv().await;
            let open = troubles.wait_for(|it| !it.cut.contains(&direction));
            let delay = open.await.ok()?.delays.get(&direction).copied();
            let (sent, piece) = next?;
            if let Some(delay) = delay {
                tokio::time::sleep_until(sent + delay).await;
            }
            to.write_all(&piece).await.ok()?;
        }
    };
    tokio::select! {
        never = reading => never,
        ended = writing => ended,
    }
}
