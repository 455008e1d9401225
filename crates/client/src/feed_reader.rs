//! Reads the feeds of all partitions. A position is saved only after its page has been handled.

use std::collections::BTreeMap;
use std::time::Duration;

use proto::v1;
use tokio::task::JoinSet;

use crate::client::Client;
use crate::error::{ApplicationError, Error, ErrorKind};
use crate::options::BACKOFF_MAX;
use crate::positions::PositionStore;

/// How long one read waits for new facts.
const WAIT_MS: u64 = 10_000;
/// Pause between two looks for added partitions.
const LOOK_PAUSE: Duration = Duration::from_secs(3);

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

/// What the server has answered to a reader.
#[derive(Debug)]
enum Arrival {
    Page(Place, v1::FeedPage),
    /// How many partitions there are.
    Partitions(u32),
}

/// Gives each fact of all partitions at least once, also of those that are added while it follows.
/// [`Client::feed_reader`] creates it.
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
    reads: JoinSet<Result<Arrival, Error>>,
    /// How many partitions are being read.
    partitions: u32,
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
            partitions: 0,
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
            (self.reads, self.partitions, self.is_reading) = (JoinSet::new(), 0, true);
            self.count_partitions(Duration::ZERO);
        }
        while let Some(read) = self.reads.join_next().await {
            let (place, page) = match read.expect("a read neither panics nor is aborted")? {
                Arrival::Page(place, page) => (place, page),
                Arrival::Partitions(count) => {
                    self.read_added(count).await?;
                    continue;
                }
            };
            let (Place { partition, after }, removed_until) = (place, page.removed_until);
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

    async fn read_added(&mut self, count: u32) -> Result<(), FeedError> {
        // If the caller drops this future at the store, the next call begins again.
        self.is_reading = false;
        for partition in self.partitions..count {
            let after = self.positions.load(partition).await.map_err(FeedError::Store)?;
            self.read(Place { partition, after });
            self.partitions = partition + 1;
        }
        if self.follows {
            self.count_partitions(LOOK_PAUSE);
        }
        self.is_reading = true;
        Ok(())
    }

    fn count_partitions(&mut self, pause: Duration) {
        let (client, follows) = (self.client.clone(), self.follows);
        self.reads.spawn(async move {
            tokio::time::sleep(pause).await;
            let status = patiently(&client, v1::GetStatusRequest::default(), follows).await?;
            Ok(Arrival::Partitions(status.partitions.last().map_or(0, |it| it.partition + 1)))
        });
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
        self.reads.spawn(async move {
            Ok(Arrival::Page(place, patiently(&client, request, follows).await?))
        });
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
