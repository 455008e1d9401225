//! The stream that carries an export.

use bytes::Bytes;
use prost::Message;
use proto::v1;
use proto::v1::export_part::Part;
use tonic::Streaming;

use crate::{Client, Error};

/// The file of an export, as one node sends it. [`Client::export`] opens it.
#[derive(Debug)]
pub struct ExportStream {
    parts: Streaming<Bytes>,
    /// Bytes of the file that have not come yet.
    bytes_left: u64,
}

impl Client {
    /// Exports instances as a spreadsheet. `progress` hears how far the node is, until the file is made.
    ///
    /// # Errors
    /// As [`Client::call`].
    pub async fn export(
        &self,
        request: v1::ExportInstancesRequest,
        mut progress: impl FnMut(v1::ExportProgress),
    ) -> Result<(v1::ExportHead, ExportStream), Error> {
        let (request, patience) = (request.encode_to_vec().into(), self.patience(false, 0));
        let mut parts = self.nodes.stream(proto::EXPORT_INSTANCES, request, patience).await?;
        loop {
            match part(&mut parts).await? {
                Part::Progress(it) => progress(it),
                Part::Head(head) => {
                    let bytes_left = head.size;
                    return Ok((head, ExportStream { parts, bytes_left }));
                }
                Part::Content(_) => return Err(Error::unreadable("the export has no head")),
            }
        }
    }
}

impl ExportStream {
    /// Waits for the next bytes. None at the end of a whole file.
    ///
    /// # Errors
    /// If the stream broke off. What it has sent is no export then.
    pub async fn receive(&mut self) -> Result<Option<Vec<u8>>, Error> {
        if self.bytes_left == 0 {
            return Ok(None);
        }
        let Part::Content(bytes) = part(&mut self.parts).await? else {
            return Err(Error::unreadable("the export has something else amid its file"));
        };
        self.bytes_left = self.bytes_left.saturating_sub(bytes.len() as u64);
        Ok(Some(bytes))
    }
}

async fn part(parts: &mut Streaming<Bytes>) -> Result<Part, Error> {
    let message = crate::backup::next_of(parts, "the export").await?;
    let part = v1::ExportPart::decode(message).map_err(Error::unreadable)?.part;
    part.ok_or_else(|| Error::unreadable("the export has a part of an unknown kind"))
}
