//! Reads the feeds of all partitions. A position is saved only after its page has been handled.

use std::collections::BTreeMap;

use proto::v1;
use tokio::task::JoinSet;

use crate::client::Client;
use crate::error::{ApplicationError, Error, ErrorKind};
use crate::options::BACKOFF_MAX;
use crate::positions::PositionStore;

/// How long one read waits for new facts.
const WAIT_MS: u64 = 10_000;

/// Why a [`FeedReader`] gave no page. Asking again goes on at the stored positions.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum FeedError {
    /// The server has refused, or has not answered a reader that does not follow.
    #[error(transparent)]
    Call(#[from] Error),
    /// The store has failed.
    #[error("the positions of the feed: {0}")]
    Store(#[source] ApplicationError),
    /// Retention has removed facts that the reader has not seen. Asking again accepts the loss.
    #[error("partition {partition} was read to {after}, but facts up to {removed_until} are gone")]
    Gap {
        /// The partition.
        partition: u32,
        /// How far it was read.
        after: u64,
        /// The newest index whose facts were removed.
        removed_until: u64,
    },
}

/// A place in the feed of a partition.
#[derive(Debug, Clone, Copy)]
struct Place {
    partition: u32,
    after: u64,
}

/// Gives each fact of all partitions at least once. [`Client::feed_reader`] creates it.
///
/// ```no_run
/// # async fn run(client: quorate_client::Client) -> Result<(), quorate_client::FeedError> {
/// let mut reader = client.feed_reader(quorate_client::FilePositions("positions.json".into()));
/// while let Some((_partition, page)) = reader.next().await? {
///     println!("{} facts", page.entries.len());
/// }
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct FeedReader<S> {
    client: Client,
    positions: S,
    definition_key: Option<String>,
    follows: bool,
    reads: JoinSet<(Place, Result<v1::FeedPage, Error>)>,
    /// The end of the last page if that is not saved yet, and whether to read on behind it.
    handled: Option<(Place, bool)>,
    /// The removals of each partition that are no news.
    removed_until: BTreeMap<u32, u64>,
    is_reading: bool,
}

impl Client {
    /// A reader of all partitions that begins at the stored positions.
    #[must_use]
    pub fn feed_reader<S: PositionStore>(&self, positions: S) -> FeedReader<S> {
        FeedReader {
            client: self.clone(),
            positions,
            definition_key: None,
            follows: true,
            reads: JoinSet::new(),
            handled: None,
            removed_until: BTreeMap::new(),
            is_reading: false,
        }
    }
}

impl<S: PositionStore> FeedReader<S> {
    /// Only facts of instances of this definition.
    #[must_use]
    pub fn of_definition(self, definition: impl Into<String>) -> Self {
        Self { definition_key: Some(definition.into()), ..self }
    }

    /// Ends at the present end of the feed. Otherwise it waits for more, also through outages.
    #[must_use]
    pub fn until_the_end(self) -> Self {
        Self { follows: false, ..self }
    }

    /// Saves the position of the last page, and returns the next one that has facts, with its
    /// partition. To count each fact once, write `next_after` in the transaction of your data.
    ///
    /// # Errors
    /// See [`FeedError`].
    pub async fn next(&mut self) -> Result<Option<(u32, v1::FeedPage)>, FeedError> {
        let next = self.next_page().await;
        if !matches!(next, Ok(Some(_))) {
            self.is_reading = false;
        }
        next
    }

    async fn next_page(&mut self) -> Result<Option<(u32, v1::FeedPage)>, FeedError> {
        self.save().await?;
        if !self.is_reading {
            self.begin().await?;
        }
        while let Some(read) = self.reads.join_next().await {
            let (place, page) = read.expect("a read neither panics nor is aborted");
            let (Place { partition, after }, page) = (place, page?);
            let removed_until = page.removed_until;
            // A reader that starts at the beginning has missed nothing.
            let first = if after == 0 { removed_until } else { after };
            let known = self.removed_until.insert(partition, removed_until).unwrap_or(first);
            if removed_until > known.max(after) {
                return Err(FeedError::Gap { partition, after, removed_until });
            }
            let reads_on = self.follows || page.truncated;
            if page.next_after > after {
                self.handled = Some((Place { partition, after: page.next_after }, reads_on));
            } else if reads_on {
                self.read(place);
            }
            if !page.entries.is_empty() {
                return Ok(Some((partition, page)));
            }
            self.save().await?;
        }
        Ok(None)
    }

    async fn save(&mut self) -> Result<(), FeedError> {
        let Some((place, reads_on)) = self.handled else { return Ok(()) };
        self.positions.save(place.partition, place.after).await.map_err(FeedError::Store)?;
        self.handled = None;
        if reads_on {
            self.read(place);
        }
        Ok(())
    }

    async fn begin(&mut self) -> Result<(), FeedError> {
        self.reads = JoinSet::new();
        let status = patiently(&self.client, v1::GetStatusRequest::default(), self.follows).await?;
        for v1::PartitionStatus { partition, .. } in status.partitions {
            let after = self.positions.load(partition).await.map_err(FeedError::Store)?;
            self.read(Place { partition, after });
        }
        self.is_reading = true;
        Ok(())
    }

    fn read(&mut self, place: Place) {
        let (client, follows) = (self.client.clone(), self.follows);
        let request = v1::ReadFeedRequest {
            partition: Some(place.partition),
            after: place.after,
            definition_key: self.definition_key.clone(),
            wait_ms: if follows { WAIT_MS } else { 0 },
            ..Default::default()
        };
        self.reads.spawn(async move { (place, patiently(&client, request, follows).await) });
    }
}

async fn patiently<R: proto::ApiRequest>(
    client: &Client,
    request: R,
    waits_out_outages: bool,
) -> Result<R::Reply, Error> {
    loop {
        match client.call(request.clone()).await {
            Err(error) if waits_out_outages && error.kind == ErrorKind::Unavailable => {}
            answer => return answer,
        }
        tokio::time::sleep(BACKOFF_MAX).await;
    }
}
