//! Sends the state of a group to a follower that is too far behind, and receives it there.
//!
//! Chunks are sent one by one, and each is acknowledged. A receiver has one transfer per group. A
//! new transfer replaces an unfinished one.

use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use engine::Partition;
use openraft::errors::{NetworkError, StreamingError, Unreachable};
use openraft::raft::SnapshotResponse;
use raft_store::{
    Damage, Raft, Snapshot, SnapshotChunk, SnapshotChunks, SnapshotMeta, SnapshotReceiver, Store,
    TypeConfig, Vote,
};
use serde::{Deserialize, Serialize};
use uuid::Uuid;

use super::network::{ToPeer, rpc_error};
use crate::codec;
use crate::peer::Kind;

/// The last chunk may take this many times longer than others, because it replaces the state.
const INSTALL_FACTOR: u32 = 12;

/// One chunk, as it is sent.
#[derive(Serialize, Deserialize)]
pub struct Part {
    transfer: Uuid,
    vote: Vote,
    meta: SnapshotMeta,
    number: u64,
    last: bool,
    checksum: u32,
    data: Bytes,
}

type Sent = Result<SnapshotResponse<TypeConfig>, StreamingError<TypeConfig>>;

/// Sends a snapshot completely, or until the follower has seen a higher vote.
pub(super) async fn send(to: &ToPeer, vote: Vote, snapshot: Snapshot, timeout: Duration) -> Sent {
    let transfer = Uuid::new_v4();
    let data = snapshot.snapshot.clone();
    let unreadable = |error| unreadable(&to.damage, &error);
    let mut chunks = on_disk(move || data.chunks()).await.map_err(unreadable)?;
    loop {
        let (rest, chunk) = on_disk(move || next(chunks)).await.map_err(unreadable)?;
        chunks = rest;
        let last = chunk.last;
        let part = Part {
            transfer,
            vote,
            meta: snapshot.meta.clone(),
            number: chunk.number,
            last,
            checksum: chunk.checksum,
            data: chunk.data,
        };
        let timeout = if last { timeout * INSTALL_FACTOR } else { timeout };
        let answer = to.send(Kind::Snapshot, codec::encode(&part), timeout).await;
        let answer = answer.map_err(|error| StreamingError::from(rpc_error(error)))?;
        let response: Option<SnapshotResponse<TypeConfig>> = codec::decode(&answer)
            .map_err(|text| StreamingError::Network(NetworkError::from_string(text)))?;
        match response {
            Some(response) => return Ok(response),
            None if last => {
                let text = "the follower did not finish the snapshot";
                return Err(StreamingError::Unreachable(Unreachable::from_string(text)));
            }
            None => {}
        }
    }
}

fn next(mut chunks: SnapshotChunks) -> std::io::Result<(SnapshotChunks, SnapshotChunk)> {
    match chunks.next() {
        Some(chunk) => chunk.map(|chunk| (chunks, chunk)),
        None => Err(std::io::Error::other("the snapshot has no last chunk")),
    }
}

/// An error of storage would end the group. With this one openraft tries again after a while, and by then
/// a damaged node has given its leadership away.
fn unreadable(damage: &Damage, error: &std::io::Error) -> StreamingError<TypeConfig> {
    if !damage.notice(error) {
        tracing::warn!(event = "snapshot_not_read", error = %error);
    }
    StreamingError::Unreachable(Unreachable::new(error))
}

/// Counts the snapshots that one group is sending.
#[derive(Clone, Default)]
pub(super) struct Outgoing(Arc<AtomicUsize>);

/// One of them. It counts until it is dropped.
pub(super) struct Sending<'a>(&'a AtomicUsize);

impl Outgoing {
    pub(super) fn begin(&self) -> Sending<'_> {
        self.0.fetch_add(1, Ordering::Relaxed);
        Sending(&self.0)
    }

    pub(super) fn is_sending(&self) -> bool {
        self.0.load(Ordering::Relaxed) > 0
    }
}

impl Drop for Sending<'_> {
    fn drop(&mut self) {
        self.0.fetch_sub(1, Ordering::Relaxed);
    }
}

/// The transfer that one group is receiving.
pub struct Incoming {
    store: Arc<Store>,
    partition: Partition,
    current: Mutex<Option<(Uuid, SnapshotReceiver)>>,
}

impl Incoming {
    pub(super) fn new(store: Arc<Store>, partition: Partition) -> Self {
        Self { store, partition, current: Mutex::default() }
    }

    /// Receives one chunk. The last one replaces the state of the group.
    pub(super) async fn take(&self, raft: &Raft, payload: &[u8]) -> Result<Bytes, String> {
        let part: Part = codec::decode(payload)?;
        let (vote, meta, last) = (part.vote, part.meta.clone(), part.last);
        let receiver = self.receiver(&part)?;
        let transfer = part.transfer;
        let receiver = on_disk(move || push(receiver, part)).await.map_err(|e| e.to_string())?;
        if !last {
            *self.lock() = Some((transfer, receiver));
            return Ok(codec::encode(&None::<SnapshotResponse<TypeConfig>>));
        }
        let data = on_disk(move || receiver.finish()).await.map_err(|error| error.to_string())?;
        let index = meta.last_log_id.map_or(0, |id| id.index);
        self.store.note_copy(self.partition, index).map_err(|error| error.to_string())?;
        let snapshot = Snapshot { meta, snapshot: data };
        let response = raft.install_full_snapshot(vote, snapshot).await;
        let response = response.map_err(|error| error.to_string())?;
        tracing::info!(event = "snapshot_received", partition = self.partition.0);
        Ok(codec::encode(&Some(response)))
    }

    /// The receiver of a transfer. The first chunk creates a new one.
    fn receiver(&self, part: &Part) -> Result<SnapshotReceiver, String> {
        let current = self.lock().take();
        if part.number == 0 {
            drop(current);
            return self.store.receive_snapshot(self.partition).map_err(|error| error.to_string());
        }
        match current {
            Some((transfer, receiver)) if transfer == part.transfer => Ok(receiver),
            _ => Err("the transfer was given up; begin again".into()),
        }
    }

    /// Drops an unfinished transfer, which also releases the store.
    pub fn clear(&self) {
        drop(self.lock().take());
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Option<(Uuid, SnapshotReceiver)>> {
        self.current.lock().expect("no code panics while it holds a transfer")
    }
}

fn push(mut receiver: SnapshotReceiver, part: Part) -> std::io::Result<SnapshotReceiver> {
    let Part { number, last, checksum, data, .. } = part;
    receiver.push(&SnapshotChunk { number, last, checksum, data })?;
    Ok(receiver)
}

/// Runs work with files outside the tasks of the node.
pub(crate) async fn on_disk<T: Send + 'static>(
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> std::io::Result<T> {
    tokio::task::spawn_blocking(work).await.map_err(std::io::Error::other)?
}
