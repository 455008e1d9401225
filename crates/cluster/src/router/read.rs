//! Routes queries. A linearizable read goes to the leader and passes a barrier there. A stale read
//! uses the state of this node, or of one that holds the partition. A list uses all partitions.

use std::collections::HashMap;
use std::time::Duration;

use actors::ports::ProposeError;
use actors::request::Failure;
use engine::Partition;
use futures::future::try_join_all;
use proto::v1;
use raft_store::{CardKind, ListedItem};
use reads::queries::{
    AnyQuery, Found, ListCopies, ListDone, ListUnacknowledged, Query, Read, ReadAnswer, ReadFeed,
    unreadable,
};
use reads::request::{Consistency, Freshness, Ranked, Search};
use tokio::time::Instant;

use super::holders::ReplicaAsk;
use super::{Router, answered, attempt_here, unavailable};
use crate::peer::Kind;
use crate::raft::Group;

/// What partition 0 says to a node that would leave partitions out of a list. No client sees it.
const PARTITIONS_ADDED: &str = "partitions were added";

/// The result of one partition, with its log position.
pub(super) type PartFound = (u64, Found);

impl Router {
    /// Answers a query.
    pub async fn query<Q: Query>(
        &self,
        query: Q,
        freshness: Freshness,
    ) -> Result<ReadAnswer<Q::Answer>, Failure> {
        Ok(self.read(Read::new(query, freshness)).await?.take::<Q>())
    }

    /// Answers a query of any type.
    pub async fn read(&self, read: Read) -> Result<ReadAnswer, Failure> {
        let until = Instant::now() + self.config.request_timeout();
        for (partition, _) in &read.freshness.at_least {
            self.check_partition(*partition).await?;
        }
        if let Some(feed) = read.query.get::<ReadFeed>() {
            return self.read_feed(feed.clone(), read.freshness).await;
        }
        if let Some(partition) = read.query.partition() {
            let (position, found) = self.read_partition(partition, &read, until).await?;
            return Ok(ReadAnswer { positions: vec![(partition, position)], found });
        }
        if let Some(search) = read.query.get::<Search>() {
            return self.search(search.clone(), &read.freshness, until).await;
        }
        // An item that needs its instance is costly, so each partition first gives only its share.
        let short = if let Some(query) = read.query.get::<ListDone>() {
            self.page_of_shares(
                query,
                |it| &mut it.of.items_max,
                |it| it.next.map(|_| it.items.len()),
                &read,
                until,
            )
            .await?
        } else if let Some(query) = read.query.get::<ListCopies>() {
            self.page_of_shares(
                query,
                |it| &mut it.of.items_max,
                |it| it.next.map(|_| it.items.len()),
                &read,
                until,
            )
            .await?
        } else if let Some(query) = read.query.get::<ListUnacknowledged>() {
            self.page_of_shares(
                query,
                |it| &mut it.page.items_max,
                |it| it.next.as_ref().map(|_| it.items.len()),
                &read,
                until,
            )
            .await?
        } else {
            None
        };
        match short {
            Some(answer) => Ok(answer),
            None => self.read_parts(&read, &*read.query, until).await,
        }
    }

    /// A page that is made of a share of each partition, if that is full or the last one.
    /// `unfinished` gives the length of a page that has a next one.
    async fn page_of_shares<Q: Query>(
        &self,
        query: &Q,
        items_max: fn(&mut Q) -> &mut u32,
        unfinished: fn(&Q::Answer) -> Option<usize>,
        read: &Read,
        until: Instant,
    ) -> Result<Option<ReadAnswer>, Failure> {
        let mut small = query.clone();
        let wanted = *items_max(&mut small);
        if self.share(wanted) == wanted {
            return Ok(None);
        }
        *items_max(&mut small) = self.share(wanted);
        let small = Read::new(small, read.freshness.clone());
        let ReadAnswer { positions, found } =
            self.read_parts(&small, query, until).await?.take::<Q>();
        let is_whole = unfinished(&found).is_none_or(|items| items == wanted as usize);
        Ok(is_whole.then(|| ReadAnswer { positions, found: Found::of::<Q>(found) }))
    }

    /// What each partition is asked for first. Items are usually spread evenly, so it is a little more than its part.
    fn share(&self, wanted: u32) -> u32 {
        let part = wanted.div_ceil(self.partitions().into());
        wanted.min(part + 2 * part.isqrt())
    }

    /// One page of a search. If a share was too small, a second round gets the rest.
    async fn search(
        &self,
        mut search: Search,
        freshness: &Freshness,
        until: Instant,
    ) -> Result<ReadAnswer, Failure> {
        let (mut items, mut share, mut is_last) = (Vec::new(), self.share(search.items_max), false);
        loop {
            let read = Read::new(Search { items_max: share, ..search.clone() }, freshness.clone());
            let ReadAnswer { positions, found: page } =
                self.read_parts(&read, &search, until).await?.take::<Search>();
            search.items_max -= page.items.len() as u32;
            items.extend(page.items);
            if is_last || search.items_max == 0 || page.next.is_none() {
                return Ok(ReadAnswer {
                    positions,
                    found: Found::of::<Search>(Ranked { items, ..page }),
                });
            }
            (search.behind, share, is_last) = (page.next, search.items_max, true);
        }
    }

    /// Sends a read to all partitions, and merges their parts into the page of `query`.
    async fn read_parts(
        &self,
        read: &Read,
        query: &dyn AnyQuery,
        until: Instant,
    ) -> Result<ReadAnswer, Failure> {
        loop {
            let count = self.partitions();
            let partitions = (!self.links.has_first_release()).then_some(count);
            let freshness = Freshness { partitions, ..read.freshness.clone() };
            let first = &Read { query: read.query.boxed(), freshness };
            let parts = (0..count).map(Partition).map(|partition| async move {
                let read = if partition.0 == 0 { first } else { read };
                let (position, found) = self.read_partition(partition, read, until).await?;
                Ok::<_, Failure>(((partition, position), (partition, found)))
            });
            match try_join_all(parts).await {
                Err(Failure::Invalid { message }) if message == PARTITIONS_ADDED => {
                    Box::pin(self.newest_layout()).await?;
                }
                parts => {
                    let (positions, all) = parts?.into_iter().unzip();
                    return Ok(ReadAnswer { positions, found: query.merge(all) });
                }
            }
        }
    }

    /// Turns the rows of a page into tasks. That takes only the definitions, and partition 0 has all of them.
    pub async fn tasks(
        &self,
        items: &[ListedItem],
        positions: &[(Partition, u64)],
    ) -> Result<Vec<v1::Task>, Failure> {
        let first = &self.groups.first;
        let tasks = || self.reads.tasks(items.iter().map(|item| (&first.reader, item)));
        if let Ok(tasks) = tasks() {
            return Ok(tasks);
        }
        // A leader may know a definition that this node has not applied yet.
        let until = Instant::now() + self.config.request_timeout();
        let listed = positions.iter().find(|it| it.0 == first.partition).map_or(0, |it| it.1);
        if first.wait_applied(listed, until).await
            && let Ok(tasks) = tasks()
        {
            return Ok(tasks);
        }
        first.wait_applied(self.committed(first.partition, until).await?, until).await;
        tasks()
    }

    /// The same, each with the version of its instance. Rows have none, so the instances are read.
    pub async fn tasks_with_versions(
        &self,
        items: &[ListedItem],
        positions: &[(Partition, u64)],
    ) -> Result<Vec<v1::Task>, Failure> {
        let until = Instant::now() + self.config.request_timeout();
        let of_partition = |(partition, position): (Partition, u64)| async move {
            let own = Vec::from_iter(items.iter().filter(|it| it.key.partition() == partition));
            match self.groups.steady(partition) {
                _ if own.is_empty() => Ok(Vec::new()),
                Some(group) if group.wait_applied(position, until).await => {
                    self.reads.tasks_with_versions(own.into_iter().map(|it| (&group.reader, it)))
                }
                Some(_) => Err(unavailable(format!(
                    "this node is behind in partition {partition}; try again"
                ))),
                None => Ok(self
                    .ask_holder(
                        partition,
                        &ReplicaAsk::Tasks(own.into_iter().cloned().collect(), position),
                    )
                    .await?
                    .1),
            }
        };
        let found =
            try_join_all(Vec::from_iter(positions.iter().copied().map(of_partition))).await?;
        let mut found =
            HashMap::<_, _>::from_iter(found.into_iter().flatten().map(|it| (it.key, it)));
        Ok(items.iter().filter_map(|it| found.remove(&reads::convert::key(it.key))).collect())
    }

    pub(super) async fn read_partition(
        &self,
        partition: Partition,
        read: &Read,
        until: Instant,
    ) -> Result<PartFound, Failure> {
        self.check_partition(partition).await?;
        let there = |node, left| async move {
            let payload = read.query.encode(&read.freshness).into();
            let forwarded = self.forward(node, Kind::Read, partition, payload, left).await;
            answered(forwarded, |bytes| read.query.decode_answer(bytes))
        };
        if read.freshness.consistency == Consistency::Stale
            || planted::is(planted::Bug::StaleLocalRead)
        {
            if let Some(group) = self.groups.steady(partition) {
                return self.read_stale(&group, read, until).await;
            }
            let at_holder = |node| there(node, until.saturating_duration_since(Instant::now()));
            return Ok(Box::pin(self.at_holder(partition, at_holder)).await?.1);
        }
        // A read may be repeated without harm.
        let attempt = |leader, left| async move {
            if leader == self.config.node.id {
                return attempt_here(left, Box::pin(self.read_here(partition, read))).await;
            }
            there(leader, left).await
        };
        self.at_leader(partition, until, true, attempt).await
    }

    /// Answers the read of another node.
    pub(super) async fn serve_read(
        &self,
        partition: Partition,
        read: &Read,
        left: Duration,
    ) -> Result<PartFound, Failure> {
        if read.freshness.consistency == Consistency::Linearizable {
            return self.read_here(partition, read).await;
        }
        let group = self.groups.steady(partition).ok_or(Failure::NotLeader { leader: None })?;
        // Another holder may have the position, so some time is left for it.
        self.read_stale(&group, read, Instant::now() + left / 2).await
    }

    /// Reads after a barrier. Only the leader can do this.
    async fn read_here(&self, partition: Partition, read: &Read) -> Result<PartFound, Failure> {
        let group = &self.replica(partition)?;
        let reached = group.barrier.pass().await.map_err(|error| match error {
            ProposeError::NotLeader { leader } => Failure::NotLeader { leader },
            ProposeError::Unknown(message) => Failure::Unavailable { message },
            written @ (ProposeError::TooLarge { .. }
            | ProposeError::NotStorable(_)
            | ProposeError::LevelTooLow { .. }) => {
                Failure::Unavailable { message: written.to_string() }
            }
        })?;
        let wanted = at_least(&read.freshness, group.partition);
        if let Some(known) = read.freshness.partitions
            && known < self.groups.refresh().map_err(unavailable)?.partitions()
        {
            return Err(Failure::Invalid { message: PARTITIONS_ADDED.into() });
        }
        if wanted > reached.index {
            let message = format!(
                "partition {} is at {}, the read wants at least {wanted}",
                group.partition, reached.index
            );
            return Err(Failure::Unavailable { message });
        }
        Ok((reached.index, self.find(group, &*read.query).await?))
    }

    /// A long query gets a thread. For others the thread would cost more than it saves.
    async fn find(&self, group: &Group, query: &dyn AnyQuery) -> Result<Found, Failure> {
        if query.get::<Search>().is_some_and(|it| it.kind == CardKind::Job) {
            self.note_busy_workers();
        }
        if !query.needs_thread() {
            return self.reads.find_any(&group.reader, query);
        }
        let (reads, reader, query) = (self.reads.clone(), group.reader.clone(), query.boxed());
        tokio::task::spawn_blocking(move || reads.find_any(&reader, &*query))
            .await
            .map_err(unreadable)?
    }

    /// Reads what this node has applied, once that includes the positions that the caller asks for.
    async fn read_stale(
        &self,
        group: &Group,
        read: &Read,
        until: Instant,
    ) -> Result<PartFound, Failure> {
        let wanted = at_least(&read.freshness, group.partition);
        if !group.wait_applied(wanted, until).await {
            let message = format!(
                "this node has not come to position {wanted} of partition {} in time",
                group.partition
            );
            return Err(Failure::Unavailable { message });
        }
        let position = group.applied_index();
        Ok((position, self.find(group, &*read.query).await?))
    }
}

fn at_least(freshness: &Freshness, partition: Partition) -> u64 {
    let of_partition = freshness.at_least.iter().filter(|(of, _)| *of == partition);
    of_partition.map(|(_, position)| *position).max().unwrap_or(0)
}
