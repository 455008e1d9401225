//! Routes queries. A linearizable read goes to the leader and passes a barrier there. A stale read
//! uses the state of this node. A list uses all partitions.

use actors::ports::ProposeError;
use actors::request::Failure;
use engine::{Key, Partition};
use futures::future::try_join_all;
use proto::v1;
use raft_store::{CardKind, ListedItem, Scale};
use tokio::time::Instant;

use super::Router;
use reads::convert;
use crate::peer::Kind;
use crate::raft::Group;
use reads::reads::{merge, merge_groups, merge_ranked, unreadable};
use reads::request::{
    Consistency, CountsView, DefinitionName, Found, Freshness, LinesOf, Paged, Query, Ranked, Read,
    ReadAnswer, Report, Search, VersionCounts,
};

/// The result of one partition, with its log position.
pub(super) type PartFound = (u64, Found);

impl Router {
    /// Carries out a read of a client.
    pub(crate) async fn read(&self, read: Read) -> Result<ReadAnswer, Failure> {
        let until = Instant::now() + self.config.request_timeout();
        for (partition, _) in &read.freshness.at_least {
            self.group(*partition)?;
        }
        let partition = match &read.query {
            Query::Status => return Ok(self.status().await),
            Query::Instance { instance, .. }
            | Query::Trace { instance, .. }
            | Query::Graph { instance }
            | Query::Dispatch(instance)
            | Query::Sight(instance, _)
            | Query::IsAnswered(instance, _)
            | Query::Removal(instance, _)
            | Query::NamedUploads { instance, .. }
            | Query::RouteCheck { instance, .. } => instance.partition(),
            Query::Task { task, .. }
            | Query::Form { task, .. }
            | Query::Returnable { item: task } => task.partition(),
            Query::NodeLines { of: LinesOf::Instance(key), .. }
            | Query::Definition { which: DefinitionName::OfInstance(key), .. } => key.partition(),
            Query::NodeLines { .. }
            | Query::Definition { .. }
            | Query::Definitions { .. }
            | Query::Decision { .. }
            | Query::Decisions { .. }
            | Query::Evaluate { .. }
            | Query::Preview(_)
            | Query::Trial(_)
            | Query::Directory(_)
            | Query::Handlers(_)
            | Query::Order(_)
            | Query::Orders
            | Query::Access(_)
            | Query::Kept(_)
            | Query::ProcessDrafts(_)
            | Query::Startable(..)
            | Query::Starters(..) => Partition(0),
            Query::Search(search) => match search.instance {
                Some(instance) => instance.partition(),
                None => return self.search(search.clone(), &read.freshness, until).await,
            },
            Query::Inbox(_)
            | Query::Counts(_)
            | Query::Done(_)
            | Query::Remarks(_)
            | Query::Copies(..)
            | Query::Unacknowledged(_)
            | Query::VersionCounts(_)
            | Query::Report(..)
            | Query::IncidentGroups(_) => return self.read_all(&read, until).await,
            Query::Feed(query) => {
                let query = query.clone();
                return self.read_feed(read, query).await;
            }
        };
        let (position, found) = self.read_partition(partition, &read, until).await?;
        Ok(ReadAnswer { positions: vec![(partition, position)], found })
    }

    /// One page over all partitions.
    async fn read_all(&self, read: &Read, until: Instant) -> Result<ReadAnswer, Failure> {
        // An item that needs its instance is costly.
        let mut small = read.clone();
        if let Some(items_max) = costly_items_max(&mut small.query) {
            let wanted = std::mem::replace(items_max, self.share(*items_max));
            if *items_max < wanted {
                let answer = self.read_parts(&small, &read.query, until).await?;
                if is_whole(&answer.found, wanted as usize) {
                    return Ok(answer);
                }
            }
        }
        self.read_parts(read, &read.query, until).await
    }

    /// What each partition is asked for first. Items are usually spread evenly, so it is a little more than its part.
    fn share(&self, wanted: u32) -> u32 {
        let part = wanted.div_ceil(self.partitions().into());
        wanted.min(part + 2 * part.isqrt())
    }

    /// One page of a search. If a share was too small, a second round gets the rest.
    async fn search(
        &self,
        mut search: Box<Search>,
        freshness: &Freshness,
        until: Instant,
    ) -> Result<ReadAnswer, Failure> {
        let (mut items, mut share, mut is_last) = (Vec::new(), self.share(search.items_max), false);
        loop {
            let part = Query::Search(Box::new(Search { items_max: share, ..*search.clone() }));
            let read = Read { query: part, freshness: freshness.clone() };
            let answer = self.read_parts(&read, &Query::Search(search.clone()), until).await?;
            let Found::Hits(page) = answer.found else { return Err(mismatch()) };
            search.items_max -= page.items.len() as u32;
            items.extend(page.items);
            if is_last || search.items_max == 0 || page.next.is_none() {
                return Ok(ReadAnswer { found: Found::Hits(Ranked { items, ..page }), ..answer });
            }
            (search.behind, share, is_last) = (page.next, search.items_max, true);
        }
    }

    /// Sends a read to all partitions, and merges their parts into the page of `query`.
    async fn read_parts(
        &self,
        read: &Read,
        query: &Query,
        until: Instant,
    ) -> Result<ReadAnswer, Failure> {
        let parts = self.groups.iter().map(|group| async move {
            let found = self.read_partition(group.partition, read, until).await?;
            Ok::<_, Failure>((group.partition, found))
        });
        let mut positions = Vec::with_capacity(self.groups.len());
        let mut all = Vec::with_capacity(self.groups.len());
        for (partition, (position, found)) in try_join_all(parts).await? {
            positions.push((partition, position));
            all.push((partition, found));
        }
        let found = match merged(query, all)? {
            Found::InboxRows(Paged { items, next }) => {
                Found::Inbox(Paged { items: self.tasks(&items, &positions, until).await?, next })
            }
            Found::SortedRows(Ranked { items, next, is_cut }) => {
                let (ranks, items): (Vec<_>, Vec<_>) = items.into_iter().unzip();
                let tasks = self.tasks(&items, &positions, until).await?;
                Found::Sorted(Ranked {
                    items: ranks.into_iter().zip(tasks).collect(),
                    next,
                    is_cut,
                })
            }
            other => other,
        };
        Ok(ReadAnswer { positions, found })
    }

    /// Turns the rows of a page into tasks.
    async fn tasks(
        &self,
        items: &[ListedItem],
        positions: &[(Partition, u64)],
        until: Instant,
    ) -> Result<Vec<v1::Task>, Failure> {
        let reader = |key: Key| &self.groups[usize::from(key.partition().0)].reader;
        let tasks = || self.reads.tasks(items.iter().map(|item| (reader(item.key), item)));
        if let Ok(tasks) = tasks() {
            return Ok(tasks);
        }
        // A leader may know a definition that this node has not applied yet.
        for (partition, position) in positions {
            self.group(*partition)?.wait_applied(*position, until).await;
        }
        tasks()
    }

    pub(super) async fn read_partition(
        &self,
        partition: Partition,
        read: &Read,
        until: Instant,
    ) -> Result<PartFound, Failure> {
        if read.freshness.consistency == Consistency::Stale
            || planted::is(planted::Bug::StaleLocalRead)
        {
            return self.read_stale(self.group(partition)?, read, until).await;
        }
        // A read may be repeated without harm.
        let attempt = |group, leader, left| {
            self.at(group, leader, left, (Kind::Read, read), async move || {
                self.read_here(group, read).await
            })
        };
        self.at_leader(partition, until, true, attempt).await
    }

    /// Reads after a barrier. Only the leader can do this.
    pub(super) async fn read_here(&self, group: &Group, read: &Read) -> Result<PartFound, Failure> {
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
        if wanted > reached.index {
            let message = format!(
                "partition {} is at {}, the read wants at least {wanted}",
                group.partition, reached.index
            );
            return Err(Failure::Unavailable { message });
        }
        Ok((reached.index, self.find(group, &read.query).await?))
    }

    /// Cards that lie far apart cost a block each. Such a search gets a thread, so that partitions are
    /// searched side by side. So does a query that may read very many rows. For others the thread would
    /// cost more than it saves.
    async fn find(&self, group: &Group, query: &Query) -> Result<Found, Failure> {
        let is_long = match query {
            Query::Search(search) => {
                if search.kind == CardKind::Job {
                    self.note_busy_workers();
                }
                let filter = &search.filter;
                filter.initiator.is_some()
                    || filter.text.is_some()
                    || search.scale == Some(Scale::Priority)
            }
            other => {
                matches!(
                    other,
                    Query::Report(..)
                        | Query::VersionCounts(_)
                        | Query::Preview(_)
                        | Query::Trial(_)
                )
            }
        };
        if !is_long {
            return self.reads.find(&group.reader, query);
        }
        let (reads, reader, query) = (self.reads.clone(), group.reader.clone(), query.clone());
        tokio::task::spawn_blocking(move || reads.find(&reader, &query))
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
        Ok((position, self.find(group, &read.query).await?))
    }
}

/// The size of the page, if its items are costly.
fn costly_items_max(query: &mut Query) -> Option<&mut u32> {
    match query {
        Query::Unacknowledged(page) => Some(&mut page.items_max),

        Query::Done(query) | Query::Copies(query, _) => Some(&mut query.items_max),
        _ => None,
    }
}

/// True if such a page is full, or the last one.
fn is_whole(found: &Found, wanted: usize) -> bool {
    match found {
        Found::Instances(page) => page.items.len() == wanted || page.next.is_none(),
        Found::Done(page) => page.items.len() == wanted || page.next.is_none(),
        Found::Copies(page) => page.items.len() == wanted || page.next.is_none(),
        _ => false,
    }
}

/// Merges the results of the partitions into one page.
fn merged(query: &Query, all: Vec<(Partition, Found)>) -> Result<Found, Failure> {
    /// The results, each of the requested kind.
    macro_rules! parts {
        ($kind:ident) => {
            all.into_iter()
                .map(|(partition, found)| match found {
                    Found::$kind(part) => Ok((partition, part)),
                    _ => Err(mismatch()),
                })
                .collect::<Result<Vec<_>, _>>()?
        };
    }
    /// The pages of a list with its own order.
    macro_rules! ranked {
        ($kind:ident, $items_max:expr) => {{
            let parts = parts!($kind).into_iter().map(|(_, part)| part).collect();
            Found::$kind(merge_ranked($items_max, parts))
        }};
    }
    let key = |key: i64| Key(key.cast_unsigned());
    Ok(match query {
        Query::Inbox(query) if query.sort.is_some() => ranked!(SortedRows, query.page.items_max),
        Query::Inbox(query) => {
            let opened = |it: &ListedItem| (convert::millis(it.opened_at), it.key);
            Found::InboxRows(merge(&query.page, parts!(InboxRows), opened))
        }
        Query::Unacknowledged(page) => {
            let started = |it: &v1::InstanceSummary| (it.started_at_ms, key(it.key));
            Found::Instances(merge(page, parts!(Instances), started))
        }
        Query::IncidentGroups(_) => Found::IncidentGroups(merge_groups(
            parts!(IncidentGroups).into_iter().map(|(_, part)| part).collect(),
        )),
        Query::VersionCounts(_) => Found::VersionCounts(
            parts!(VersionCounts)
                .into_iter()
                .fold(VersionCounts::default(), |all, it| all.and(it.1)),
        ),
        Query::Report(..) => Found::Report(
            parts!(Report).into_iter().fold(Report::default(), |all, it| all.and(it.1)),
        ),
        Query::Done(query) => ranked!(Done, query.items_max),
        Query::Remarks(query) => ranked!(Remarks, query.items_max),
        Query::Search(query) => ranked!(Hits, query.items_max),
        Query::Copies(query, _) => ranked!(Copies, query.items_max),
        Query::Counts(_) => {
            Found::Counts(CountsView::of(parts!(Counts).into_iter().map(|(_, part)| part)))
        }
        _ => return Err(mismatch()),
    })
}

fn at_least(freshness: &Freshness, partition: Partition) -> u64 {
    let of_partition = freshness.at_least.iter().filter(|(of, _)| *of == partition);
    of_partition.map(|(_, position)| *position).max().unwrap_or(0)
}

pub(super) fn mismatch() -> Failure {
    Failure::Unavailable { message: "a partition answered another question".into() }
}
