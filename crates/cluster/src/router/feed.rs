//! Reads a feed, and waits for new entries.
//!
//! After a first look at the leader, a reader waits for entries that a replica applies: that of this
//! node if it has one.

use std::time::Duration;

use actors::request::Failure;
use engine::Partition;
use tokio::time::Instant;

use super::Router;
use super::holders::ReplicaAsk;

use reads::queries::{Found, Read, ReadAnswer, ReadFeed};
use reads::request::{Consistency, Freshness, rejected};

/// Pause between two looks, so that several new entries come together.
const LOOK_PAUSE: Duration = Duration::from_millis(5);

/// Longest wait between two looks.
const WAIT_SLICE: Duration = Duration::from_secs(5);

impl Router {
    /// Reads steps of a feed. If there are none and the caller wants to wait, it waits for the
    /// first.
    pub(super) async fn read_feed(
        &self,
        mut query: ReadFeed,
        mut freshness: Freshness,
    ) -> Result<ReadAnswer, Failure> {
        let partition = query.partition;
        if partition.0 >= self.partitions()
            && partition.0 >= self.newest_layout().await?.partitions()
        {
            let last = self.partitions().saturating_sub(1);
            let message = format!("there is no partition {partition}; send 0 to {last}");
            return Err(Failure::Invalid { message });
        }
        let wait_ms = query.wait_ms.min(self.config.limits.poll_wait_ms_max);
        let end = Instant::now() + Duration::from_millis(wait_ms);

        self.check_end(&query, &freshness).await?;
        loop {
            let until = Instant::now() + self.config.request_timeout();
            let look = Read::new(query.clone(), freshness.clone());
            let (position, found) = self.read_partition(partition, &look, until).await?;
            let page = found.take::<ReadFeed>();
            let has_news = !page.entries.is_empty() || page.removed_until > query.after;
            if has_news || page.truncated || Instant::now() >= end {
                let found = Found::of::<ReadFeed>(page);
                return Ok(ReadAnswer { positions: vec![(partition, position)], found });
            }
            if self.draining.is_cancelled() {
                let message = "this node is about to stop; go on at another one".into();
                return Err(Failure::Unavailable { message });
            }
            query.after = page.next_after;
            tokio::select! {
                () = self.await_entry(partition, position + 1, end) => {}
                () = self.draining.cancelled() => {}
            }
            // Everything that a replica has applied is committed. Another one may be further behind.
            freshness.consistency = Consistency::Stale;
            if self.groups.steady(partition).is_none() {
                freshness.at_least = vec![(partition, position)];
            }
            tokio::time::sleep(LOOK_PAUSE).await;
        }
    }

    /// Waits until a replica has applied an entry. It may end earlier, because the replica may move away.
    async fn await_entry(&self, partition: Partition, index: u64, end: Instant) {
        let end = end.min(Instant::now() + WAIT_SLICE);
        if let Some(group) = self.groups.steady(partition) {
            group.wait_applied(index, end).await;
        } else {
            let ms = end.saturating_duration_since(Instant::now()).as_millis() as u64;
            // The next look fails too, and says why.
            let _ = self.ask_holder::<bool>(partition, &ReplicaAsk::Applied(index, ms)).await;
        }
    }

    /// Refuses to wait after the end of a partition's log: entries before that index would be
    /// missed, and later ones would look new. If this node is behind, it asks the leader where the
    /// end is. While nobody knows the end, nothing is refused.
    async fn check_end(&self, query: &ReadFeed, freshness: &Freshness) -> Result<(), Failure> {
        let (partition, after) = (query.partition, query.after);
        if self.groups.steady(partition).map_or(0, |it| it.applied_index()) >= after {
            return Ok(());
        }
        let query = ReadFeed { steps_max: 1, ..query.clone() };
        let freshness = Freshness { consistency: Consistency::Linearizable, ..freshness.clone() };
        let until = Instant::now() + self.config.request_timeout();
        let look = Read::new(query, freshness);
        match self.read_partition(partition, &look, until).await {
            Ok((end, _)) if after > end => {
                let message = format!(
                    "the feed of partition {partition} ends at {end} and was asked for what is behind \
                     {after}; go on from a position that this partition gave, or from 0"
                );
                Err(rejected("FEED_POSITION_UNKNOWN", message, false))
            }
            Ok(_) | Err(_) => Ok(()),
        }
    }
}
