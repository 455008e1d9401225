//! The stream from this node to one other node. Callers send a call and wait for its answer.
//!
//! A call never waits longer than its deadline, whatever happens to the connection.

use std::collections::HashMap;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use actors::SpanCause;
use bytes::Bytes;
use tokio::sync::{oneshot, watch};

use super::frame::{FRAME_BYTES_MAX, Frame, Kind, cause_bytes};
use super::outbox::{Outbox, PushError};
use super::protocol_10;

/// Most calls on one stream that wait for an answer.
const CALLS_MAX: usize = 65_536;

/// Why a call has no answer.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CallError {
    /// The call was not sent.
    #[error("node {node} can't be reached: {reason}")]
    Unreachable {
        /// The peer.
        node: u64,
        /// The reason.
        reason: String,
    },
    /// The outcome is unknown: the call may have been served, or not.
    #[error("no answer from node {node}: {reason}")]
    Lost {
        /// The peer.
        node: u64,
        /// The reason.
        reason: &'static str,
    },
    /// The peer did not serve the call.
    #[error("node {node} refused: {reason}")]
    Refused {
        /// The peer.
        node: u64,
        /// The answer of the peer.
        reason: String,
    },
}

/// The state of a link.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum LinkState {
    /// Not tried yet.
    New,
    /// Connected.
    Up,
    /// Not connected. It will be tried again.
    Down {
        /// The reason, with a code if the peer refused.
        reason: String,
    },
}

/// This node's stream to one peer.
pub struct Link {
    node: u64,
    address: Mutex<String>,
    next_id: AtomicU64,
    /// The protocol of its last greeting.
    protocol: AtomicU32,
    wire: Mutex<Wire>,
    state: watch::Sender<LinkState>,
}

#[derive(Default)]
struct Wire {
    outbox: Option<Outbox>,
    /// True if the last attempt to connect has failed.
    has_failed: bool,
    waiting: HashMap<u64, oneshot::Sender<Result<Bytes, CallError>>>,
}

/// Removes a call whose caller is gone.
struct Forget<'a> {
    link: &'a Link,
    id: u64,
}

impl Drop for Forget<'_> {
    fn drop(&mut self) {
        self.link.lock().waiting.remove(&self.id);
    }
}

impl Link {
    /// A link that is not connected yet.
    pub(crate) fn new(node: u64, address: String) -> Self {
        Self {
            node,
            address: Mutex::new(address),
            next_id: AtomicU64::new(1),
            protocol: AtomicU32::new(0),
            wire: Mutex::default(),
            state: watch::Sender::new(LinkState::New),
        }
    }

    /// The peer's id.
    pub fn node(&self) -> u64 {
        self.node
    }

    /// The peer's address.
    pub(crate) fn address(&self) -> String {
        self.address.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Sets the address for the next connection. The present one stays, because the peer may not have
    /// moved yet.
    pub(super) fn move_to(&self, address: String) {
        *self.address.lock().unwrap_or_else(PoisonError::into_inner) = address;
    }

    /// The state of the link and its changes.
    pub fn state(&self) -> watch::Receiver<LinkState> {
        self.state.subscribe()
    }

    /// True if it is connected.
    pub fn is_up(&self) -> bool {
        *self.state.borrow() == LinkState::Up
    }

    /// True if the peer ran release 0.1.0 when it last greeted.
    pub(crate) fn is_of_first_release(&self) -> bool {
        self.protocol.load(Ordering::Relaxed) == protocol_10::PROTOCOL
    }

    /// True if the connection is not only lost: a new one has failed too.
    pub(crate) fn fails_to_connect(&self) -> bool {
        self.lock().has_failed
    }

    /// Like [`Self::call`], in the encoding that the peer speaks. If the peer has just been replaced by an
    /// older program, it refuses the call.
    ///
    /// # Errors
    /// The same.
    pub(crate) async fn request(
        &self,
        kind: Kind,
        partition: u16,
        payload: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        if self.is_of_first_release() {
            return Box::pin(protocol_10::call(self, kind, partition, payload, timeout)).await;
        }
        self.call(kind, partition, payload, timeout).await
    }

    /// Sends a call and waits for its answer, but not longer than `timeout`.
    ///
    /// # Errors
    /// [`CallError::Unreachable`] if nothing was sent, [`CallError::Refused`] if the peer refused.
    /// Otherwise the outcome is unknown.
    pub(crate) async fn call(
        &self,
        kind: Kind,
        partition: u16,
        payload: Bytes,
        timeout: Duration,
    ) -> Result<Bytes, CallError> {
        if payload.len() > FRAME_BYTES_MAX {
            let reason = format!("{} bytes are more than a frame holds", payload.len());
            return Err(CallError::Unreachable { node: self.node, reason });
        }
        let id = self.next_id.fetch_add(1, Ordering::Relaxed);
        let (sender, receiver) = oneshot::channel();
        let outbox = self.enlist(id, sender)?;
        let _forget = Forget { link: self, id };
        let timeout_ms = u32::try_from(timeout.as_millis()).unwrap_or(u32::MAX);
        let cause = SpanCause::current().map(cause_bytes).unwrap_or_default();
        let frame = Frame {
            id,
            kind: kind as u32,
            partition: u32::from(partition),
            timeout_ms,
            payload,
            cause,
        };
        outbox.push(frame, kind.lane()).map_err(|error| {
            self.unreachable(match error {
                PushError::Closed => "the connection was lost",
                PushError::Full => "too much is waiting to be sent",
            })
        })?;
        match tokio::time::timeout(timeout, receiver).await {
            Ok(Ok(answer)) => answer,
            Ok(Err(_)) => {
                Err(CallError::Lost { node: self.node, reason: "the connection was lost" })
            }
            Err(_) => Err(CallError::Lost { node: self.node, reason: "the time is up" }),
        }
    }

    fn enlist(
        &self,
        id: u64,
        sender: oneshot::Sender<Result<Bytes, CallError>>,
    ) -> Result<Outbox, CallError> {
        let mut wire = self.lock();
        let Some(outbox) = wire.outbox.clone() else {
            drop(wire);
            let reason = match &*self.state.borrow() {
                LinkState::Down { reason } => reason.clone(),
                _ => "not connected yet".to_owned(),
            };
            return Err(CallError::Unreachable { node: self.node, reason });
        };
        if wire.waiting.len() >= CALLS_MAX {
            return Err(self.unreachable("too many calls are waiting"));
        }
        wire.waiting.insert(id, sender);
        Ok(outbox)
    }

    /// The stream is open. Calls go to `outbox` from now on.
    pub(super) fn connected(&self, outbox: Outbox, protocol: u32) {
        self.protocol.store(protocol, Ordering::Relaxed);
        *self.lock() = Wire { outbox: Some(outbox), ..Wire::default() };
        self.state.send_replace(LinkState::Up);
    }

    /// The stream is closed, so every waiting call is lost. True if this reason is new.
    pub(super) fn disconnected(&self, reason: String) -> bool {
        let wire = {
            let mut wire = self.lock();
            let has_failed = wire.outbox.is_none();
            std::mem::replace(&mut *wire, Wire { has_failed, ..Wire::default() })
        };
        if let Some(outbox) = wire.outbox {
            outbox.close();
        }
        drop(wire.waiting);
        let state = LinkState::Down { reason };
        self.state.send_replace(state.clone()) != state
    }

    /// An answer came.
    pub(super) fn answered(&self, frame: Frame) {
        let Some(sender) = self.lock().waiting.remove(&frame.id) else { return };
        let answer = if frame.kind == Kind::Answer as u32 {
            Ok(frame.payload)
        } else {
            let reason = String::from_utf8_lossy(&frame.payload).into_owned();
            Err(CallError::Refused { node: self.node, reason })
        };
        // The caller may be gone.
        let _ = sender.send(answer);
    }

    fn unreachable(&self, reason: &str) -> CallError {
        CallError::Unreachable { node: self.node, reason: reason.to_owned() }
    }

    fn lock(&self) -> MutexGuard<'_, Wire> {
        self.wire.lock().expect("no code panics while it holds a link")
    }
}
