//! The stream that carries a backup.

use bytes::Bytes;
use prost::Message;
use proto::v1;
use proto::v1::backup_part::Part;
use tonic::{Status, Streaming};

use crate::{Client, Error};

/// How long a node may need to find the moment of a backup, in milliseconds.
const CUT_WAIT_MS: u64 = 10_000;

/// A backup, as one node sends it. [`Client::take_backup`] opens it.
#[derive(Debug)]
pub struct BackupStream {
    parts: Streaming<Bytes>,
    /// What the end says, once it has come.
    pub end: v1::BackupEnd,
}

impl Client {
    /// Takes a backup. It contains everything that was acknowledged before this call.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn take_backup(&self) -> Result<(v1::BackupHead, BackupStream), Error> {
        self.take_backup_of(None).await
    }

    /// The same for a server that may have created tenants: an empty text for the server, and then each of
    /// the `created_tenants` in its head.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn take_backup_of(
        &self,
        created_tenant: Option<&str>,
    ) -> Result<(v1::BackupHead, BackupStream), Error> {
        let request = v1::TakeBackupRequest { created_tenant: created_tenant.map(str::to_owned) };
        let patience = self.patience(true, CUT_WAIT_MS);
        let opened = self.nodes.stream(
            proto::TAKE_BACKUP,
            Bytes::from(prost::Message::encode_to_vec(&request)),
            patience,
        );
        let mut stream = BackupStream { parts: opened.await?, end: v1::BackupEnd::default() };
        match stream.part().await? {
            Part::Head(head) => Ok((head, stream)),
            Part::Piece(_) | Part::End(_) => Err(Error::unreadable("the backup has no head")),
        }
    }
}

impl BackupStream {
    /// Waits for the next piece. None at the end of a whole backup.
    ///
    /// # Errors
    /// If the stream broke off. What it has sent is no backup then.
    pub async fn receive(&mut self) -> Result<Option<v1::BackupPiece>, Error> {
        match self.part().await? {
            Part::Head(_) => return Err(Error::unreadable("the backup has two heads")),
            Part::Piece(piece) => return Ok(Some(piece)),
            Part::End(end) => self.end = end,
        }
        Ok(None)
    }

    async fn part(&mut self) -> Result<Part, Error> {
        let message = next_of(&mut self.parts, "the backup").await?;
        let part = v1::BackupPart::decode(message).map_err(Error::unreadable)?.part;
        part.ok_or_else(|| Error::unreadable("the backup has a part of an unknown kind"))
    }
}

/// The next message of a stream that must not end yet. `what` names the stream in an error.
pub(crate) async fn next_of(parts: &mut Streaming<Bytes>, what: &str) -> Result<Bytes, Error> {
    let message = match parts.message().await {
        Ok(Some(message)) => Ok(message),
        Ok(None) => Err(Status::unavailable("it broke off")),
        Err(status) if proto::detail_of(&status).is_some() => Err(status),
        // The connection has failed, whatever it calls that.
        Err(status) => Err(Status::unavailable(status.message())),
    };
    message.map_err(|status| Error::of_status(&status, what))
}
