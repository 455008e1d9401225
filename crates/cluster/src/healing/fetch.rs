//! Copies each partition from a replica that can read all of it: the node's own if possible, or else
//! that of another node. It also gives such rows to the others.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use raft_store::{LogId, NodeId, SnapshotChunk, SoundCopy};
use serde::{Deserialize, Serialize};
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep};
use uuid::Uuid;

use super::{HealAsk, Healing, PAUSE, Waits, ask};
use crate::disk::Disk;
use crate::raft::{Group, on_disk};

/// Longest wait for one piece, and for the question for the next one.
const PIECE_TIMEOUT: Duration = Duration::from_secs(30);
/// Longest pause before the replicas are asked again, if none of them has read for long.
const PAUSE_MAX: Duration = Duration::from_secs(5);
/// The pause is at least so many times as long as the reading that was in vain.
const REST_PER_WORK: u32 = 4;

/// Asks for one piece of a partition.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(super) struct RowsAsk {
    node: NodeId,
    /// A new one begins with the first piece, and ends the node's earlier transfer.
    transfer: Uuid,
}

/// A chunk, as it is sent.
#[derive(Serialize, Deserialize)]
pub(super) struct Piece {
    /// The newest entry that the rows have.
    applied: Option<LogId>,
    number: u64,
    last: bool,
    checksum: u32,
    data: Bytes,
}

type Pieces = mpsc::Receiver<Result<Piece, String>>;

/// The transfers that this node is giving, by the node that takes them.
#[derive(Default)]
pub(super) struct Giving(Mutex<BTreeMap<NodeId, (Uuid, Pieces)>>);

impl Giving {
    fn lock(&self) -> MutexGuard<'_, BTreeMap<NodeId, (Uuid, Pieces)>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// What came of asking one replica. With an error instead, the copy is lost.
type Taken = Result<(SoundCopy, Result<(), String>), String>;

impl Healing {
    /// Makes a whole copy, which the next start uses.
    ///
    /// # Errors
    /// If the copy can't be written, or nothing was gained for the time of `patience`.
    pub(super) async fn fetch(&self, patience: Option<Duration>) -> Result<(), String> {
        let (mut waits, mut pause, mut since) = (Waits::default(), PAUSE, Instant::now());
        let mut wait = async |why: String, since: Instant, in_vain: Duration| {
            if patience.is_some_and(|it| since.elapsed() > it) {
                return Err(why);
            }
            waits.say(why);
            sleep(pause.max(in_vain * REST_PER_WORK)).await;
            pause = PAUSE_MAX.min(pause * 2);
            Ok(())
        };
        while let Err(why) = self.check_room(self.store.folder_bytes().state) {
            wait(why, since, Duration::ZERO).await?;
        }
        let store = self.store.clone();
        let mut copy = on_disk(move || store.begin_copy()).await.map_err(unwritten)?;
        let mut own_tried = BTreeSet::new();
        while !copy.missing().is_empty() {
            let (mut reasons, mut in_vain) = (Vec::new(), Duration::ZERO);
            for partition in copy.missing() {
                let own = own_tried.insert(partition).then_some(self.links.members.node);
                for source in own.into_iter().chain(self.sources(partition)) {
                    let began = Instant::now();
                    let outcome;
                    (copy, outcome) = self.take(copy, partition, source).await?;
                    let Err(why) = outcome else {
                        since = Instant::now();
                        break;
                    };
                    in_vain += began.elapsed().min(PIECE_TIMEOUT);
                    reasons.push((partition, why));
                }
            }
            if let Some(first) = copy.missing().first() {
                let told = reasons.into_iter().filter(|it| it.0 == *first).map(|it| it.1);
                let told = Vec::from_iter(told).join("; ");
                wait(format!("no sound copy of partition {first}: {told}"), since, in_vain).await?;
            }
        }
        on_disk(move || copy.finish()).await.map_err(unwritten)
    }

    /// The other members, without those that are known to have other rows. The leader has the most to
    /// do, so it comes last.
    fn sources(&self, partition: Partition) -> Vec<NodeId> {
        let mut nodes = Vec::from_iter(self.links.all().iter().map(|it| it.node()));
        if let Some(layout) = self.groups.get().map(|it| it.layout()) {
            // The rows of a node without a replica are none, which is right only for a node that needs none.
            let holds = |node| layout.of(partition).names(node);
            nodes.retain(|it| holds(*it) || !holds(self.links.members.node));
        }
        if let Some(group) = self.group(partition) {
            nodes.retain(|node| !group.findings.found().differing().any(|it| it == *node));
            let leader = group.leader();
            nodes.sort_by_key(|it| Some(*it) == leader);
        }
        nodes
    }

    /// Copies one partition from one replica.
    async fn take(&self, mut copy: SoundCopy, partition: Partition, source: NodeId) -> Taken {
        let wish = RowsAsk { node: self.links.members.node, transfer: Uuid::new_v4() };
        let mut expected = 0;
        loop {
            let piece = self.piece(partition, source, wish).await.and_then(|piece| {
                match piece.number == expected {
                    true => Ok(piece),
                    false => Err(format!("node {source} has given the transfer up")),
                }
            });
            let Piece { applied, number, last, checksum, data } = match piece {
                Ok(piece) => piece,
                Err(why) => return Ok((copy, Err(why))),
            };
            if number == 0 && !self.store.can_go_on_from(partition, applied).map_err(unwritten)? {
                let why = format!("the log can't go on from the rows of node {source}");
                return Ok((copy, Err(why)));
            }
            self.check_room(0)?;
            let chunk = SnapshotChunk { number, last, checksum, data };
            let put = move || copy.put(partition, &chunk).map(|()| copy);
            copy = on_disk(put).await.map_err(unwritten)?;
            if last {
                if let Some(id) = applied.filter(|_| source != wish.node) {
                    self.store.note_copy(partition, id.index).map_err(unwritten)?;
                }
                tracing::info!(event = "healing_copied", partition = partition.0, from = source);
                return Ok((copy, Ok(())));
            }
            expected += 1;
        }
    }

    async fn piece(
        &self,
        partition: Partition,
        source: NodeId,
        wish: RowsAsk,
    ) -> Result<Piece, String> {
        if source == wish.node {
            return self.give(partition.0, wish).await;
        }
        let link = self.links.get(source).ok_or_else(|| format!("node {source} is no member"))?;
        if link.is_of_first_release() {
            return Err(format!("node {source} gives no copy until it is upgraded"));
        }
        ask(&link, partition.0, &HealAsk::Rows(wish), PIECE_TIMEOUT).await
    }

    /// The next piece of a transfer.
    pub(super) async fn give(&self, partition: u16, wish: RowsAsk) -> Result<Piece, String> {
        if partition >= self.store.partitions() {
            return Err(format!("PEER_PROTOCOL: there is no partition {partition}"));
        }
        let is_in_doubt = |it: Arc<Group>| {
            it.findings.found().is_disputed || it.findings.is_stopping.load(Ordering::SeqCst)
        };
        let partition = Partition(partition);
        if wish.node != self.links.members.node && self.group(partition).is_some_and(is_in_doubt) {
            return Err("its rows differ from those of others".into());
        }
        let begun = self.giving.lock().remove(&wish.node).filter(|it| it.0 == wish.transfer);
        let mut pieces = begun.map_or_else(|| self.read(partition), |it| it.1);
        let piece = pieces.recv().await.ok_or("it has given the transfer up")??;
        if !piece.last {
            self.giving.lock().insert(wish.node, (wish.transfer, pieces));
        }
        Ok(piece)
    }

    /// Reads on a thread of its own, one piece ahead. That ends when nobody takes the pieces.
    fn read(&self, partition: Partition) -> Pieces {
        let (store, (sender, pieces)) = (self.store.clone(), mpsc::channel(1));
        tokio::task::spawn_blocking(move || {
            let send = |it| Handle::current().block_on(sender.send_timeout(it, PIECE_TIMEOUT));
            let read = store.read_replica(partition, |applied, chunk| {
                let SnapshotChunk { number, last, checksum, data } = chunk;
                send(Ok(Piece { applied, number, last, checksum, data })).is_ok()
            });
            if let Err(error) = read {
                // The other node may be gone.
                let _ = send(Err(error.to_string()));
            }
        });
        pieces
    }

    /// A copy must not fill the disk, because a failed write of the log would end the node.
    fn check_room(&self, bytes: u64) -> Result<(), String> {
        let needed = bytes.saturating_add(self.disk_free_bytes_min);
        match Disk::space_of(&self.data) {
            Some(space) if space.free_bytes < needed => {
                Err("the disk has no room for a second copy of the state".into())
            }
            _ => Ok(()),
        }
    }

    fn group(&self, partition: Partition) -> Option<Arc<Group>> {
        self.groups.get()?.replica(partition)
    }
}

#[expect(clippy::needless_pass_by_value, reason = "it is given to map_err")]
fn unwritten(error: std::io::Error) -> String {
    format!("the copy can't be made: {error}")
}
