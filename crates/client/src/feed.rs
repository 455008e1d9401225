//! Follows the change feed of a partition. It survives lost connections and nodes.

use std::time::Duration;

use bytes::Bytes;
use prost::Message as _;
use proto::v1;
use tonic::Streaming;

use crate::client::Client;
use crate::error::Error;
use crate::options::BACKOFF_MAX;

/// A subscription counts as dead after this silence. The server sends something every 15 s.
const SILENCE_MAX: Duration = Duration::from_secs(45);

/// The facts of a partition, in the order of its log. [`Client::feed`] creates it.
///
/// Store [`Feed::after`] in the same transaction as the data that you write for a page. Use it to
/// create the feed again after a restart; then nothing is missed. Facts that you have already
/// written may come again. The key of the instance and the sequence number identify them.
#[derive(Debug)]
pub struct Feed {
    client: Client,
    request: v1::SubscribeRequest,
    pages: Option<Streaming<Bytes>>,
}

impl Client {
    /// The change feed of a partition after an index of its log; 0 is the beginning.
    #[must_use]
    pub fn feed(&self, partition: u32, after: u64) -> Feed {
        let request = v1::SubscribeRequest { partition, after, definition_key: None };
        Feed { client: self.clone(), request, pages: None }
    }
}

impl Feed {
    /// Only facts of instances of this definition.
    #[must_use]
    pub fn of_definition(mut self, definition: impl Into<String>) -> Self {
        self.request.definition_key = Some(definition.into());
        self
    }

    /// The index to continue after. Everything up to it was returned.
    #[must_use]
    pub fn after(&self) -> u64 {
        self.request.after
    }

    /// The next page. Waits until there is one. It has no entries if nothing happened for a while.
    ///
    /// # Errors
    /// `INVALID_ARGUMENT`, or no node answered within [`crate::Options::call_timeout`]. You can
    /// call this function again.
    pub async fn next(&mut self) -> Result<v1::FeedPage, Error> {
        loop {
            let mut pages = match self.pages.take() {
                Some(pages) => pages,
                None => self.subscribe().await?,
            };
            match tokio::time::timeout(SILENCE_MAX, pages.message()).await {
                Ok(Ok(Some(page))) => {
                    let page = v1::FeedPage::decode(page).map_err(Error::unreadable)?;
                    self.pages = Some(pages);
                    self.request.after = self.request.after.max(page.next_after);
                    return Ok(page);
                }
                // Whatever ended the stream, another node continues at the same place.
                Ok(Ok(None) | Err(_)) | Err(_) => tokio::time::sleep(BACKOFF_MAX).await,
            }
        }
    }

    async fn subscribe(&self) -> Result<Streaming<Bytes>, Error> {
        let (request, patience) = (self.request.encode_to_vec(), self.client.patience(false, 0));
        self.client.nodes.stream(proto::SUBSCRIBE, request.into(), patience).await
    }
}
