//! Messages between the nodes. There is one stream of frames per direction, for all groups and for
//! forwarded requests.
//!
//! A node opens one stream to each peer and sends its calls on it. Answers come back on the same
//! stream. Waiting frames are sent together, so a busy stream needs few wake-ups per frame. Nothing
//! here knows what a call means: `kind` and payload go to a [`Serve`] and back.
//!
//! A gRPC call per message would spend more on headers than on content. Partitions can delay each other on a
//! stream, so snapshots go in chunks.

mod connect;
mod frame;
mod connected_nodes;
mod link;
mod links;
mod listen;
mod outbox;
#[path = "../../../earlier/included/protocol_10/mod.rs"]
mod protocol_10;

pub use connect::{CALLERS_WAIT, Greeter};
pub use connected_nodes::Guests;
pub use frame::{Hello, Kind, PROTOCOL};
pub use link::{CallError, Link, LinkState};
pub use links::Links;
pub use listen::{Call, FindTenant, PeerService, Serve, answer};

use std::time::Duration;

/// How often an idle connection is checked.
pub const KEEPALIVE_INTERVAL: Duration = Duration::from_secs(2);
/// A connection ends if there is no answer to a check for this long.
pub const KEEPALIVE_TIMEOUT: Duration = Duration::from_secs(3);
/// Bytes that a stream may send before the other side has read them.
pub const WINDOW_BYTES: u32 = 16 * 1024 * 1024;
