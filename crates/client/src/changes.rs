//! The stream that says which instances change.

use bytes::Bytes;
use prost::Message;
use proto::v1;
use tonic::{Status, Streaming};

use crate::{Client, Error};

/// The keys of changed instances, from one node. [`Client::watch_changes`] opens it.
#[derive(Debug)]
pub struct ChangeStream(Streaming<Bytes>);

impl Client {
    /// Opens a stream behind a cursor. Without one, it begins now.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn watch_changes(&self, cursor: Option<String>) -> Result<ChangeStream, Error> {
        let request = v1::WatchChangesRequest { cursor }.encode_to_vec().into();
        let opened = self.nodes.stream(proto::WATCH_CHANGES, request, self.patience(false, 0));
        opened.await.map(ChangeStream)
    }
}

impl ChangeStream {
    /// Waits for the next message. The server sends one at once, and at least every 15 s.
    ///
    /// # Errors
    /// If the stream has ended. Open a new one with the last cursor.
    pub async fn receive(&mut self) -> Result<v1::Changes, Error> {
        let message = self.0.message().await;
        let message = message.and_then(|it| it.ok_or_else(|| Status::unavailable("it has ended")));
        Message::decode(message.map_err(|status| Error::of_status(&status, "the stream"))?)
            .map_err(Error::unreadable)
    }
}
