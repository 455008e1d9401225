//! Provokes known faults of openraft in one real group (`openraft.md`). Time and disk stand still
//! until a test moves them.
//!
//! Some tests also show the fault without its guard. If that part fails after an upgrade, the guard
//! can go.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use actors::ports::ProposeError;
use engine::Partition;
use futures::FutureExt;
use openraft::EntryPayload;
use openraft::raft::{AppendEntriesRequest, VoteRequest};
use openraft::testing::{blank_ent, log_id};
use raft_store::testing::Network;
use raft_store::{
    Entry, Identity, LogId, Membership, NodeId, Options, Peer, Raft, RaftOptions, Store,
    TypeConfig, Vote,
};
use tempfile::TempDir;
use tokio::time::{Instant, sleep, timeout};

use super::append::admit;
use super::barrier::{Barrier, ROUND_TIMEOUT};
use super::group::settings;

const PARTITION: Partition = Partition(0);
/// Time moves only while no task can run, so after this sleep the group has done all that it can.
const MOMENT: Duration = Duration::from_millis(1);

type Append = AppendEntriesRequest<TypeConfig>;

/// Node 1. The tests speak for node 2.
struct Node {
    raft: Raft,
    store: Store,
    _folder: TempDir,
}

impl Node {
    async fn start() -> Self {
        let settings = settings(&RaftOptions::default()).unwrap();
        let folder = tempfile::tempdir().unwrap();
        let identity = Identity { cluster: "guards".into(), node: 1, partitions: 1 };
        let options = Options { is_stepped: true, ..Options::default() };
        let store = Store::open(folder.path(), &identity, Arc::new(|_| {}), &options).unwrap();
        let (log, machine) = store.group(PARTITION);
        let links = Network::default().links(1, PARTITION);
        let raft = Raft::new(1, Arc::new(settings), links, log, machine).await.unwrap();
        Self { raft, store, _folder: folder }
    }

    fn barrier(&self) -> Barrier {
        Barrier::new(self.raft.clone(), Arc::new(|_| unreachable!("it is the only voter")))
    }

    /// Lets the disk work until `work` is done. `None` if that does not happen.
    async fn with_disk<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        let mut work = pin!(work);
        for _ in 0..100 {
            if let Ok(done) = timeout(MOMENT, &mut work).await {
                return Some(done);
            }
            self.store.sync_log();
        }
        None
    }

    /// Gives a request to openraft as it is. Returns the last entry that is applied afterwards.
    async fn follow(&self, request: Append) -> Option<LogId> {
        let answer = self.with_disk(self.raft.append_entries(request)).await;
        assert!(answer.unwrap().unwrap().is_ok());
        sleep(MOMENT).await;
        self.store.reader(PARTITION).applied()
    }

    /// Becomes the leader of term 2, with five entries of term 1 that are not committed. Its own
    /// first entry, number 6, waits for the disk.
    async fn leading_with_a_tail() -> Self {
        let node = Self::start().await;
        let entries = [members(1)].into_iter().chain((1..=5).map(|index| blank(1, index)));
        node.follow(append(1, None, entries, None)).await;
        node.raft.trigger().elect(false).await.unwrap();
        let elected = node.raft.wait(None);
        node.with_disk(elected.current_leader(1, "it leads")).await.unwrap().unwrap();
        node
    }
}

/// The id of an entry that node 2 wrote.
fn id(term: u64, index: u64) -> LogId {
    log_id::<TypeConfig>(term, 2, index)
}

fn blank(term: u64, index: u64) -> Entry {
    blank_ent::<TypeConfig>(term, 2, index)
}

/// The first entry of a group with this voter.
fn members(voter: NodeId) -> Entry {
    let nodes = BTreeMap::from([(voter, Peer::default())]);
    let members = Membership::new(vec![BTreeSet::from([voter])], nodes).unwrap();
    Entry { log_id: id(0, 0), payload: EntryPayload::Membership(members) }
}

/// A request of node 2 as the leader of `term`.
fn append(
    term: u64,
    prev_log_id: Option<LogId>,
    entries: impl IntoIterator<Item = Entry>,
    leader_commit: Option<LogId>,
) -> Append {
    let (vote, entries) = (Vote::new_committed(term, 2), Vec::from_iter(entries));
    Append { vote, prev_log_id, entries, leader_commit }
}

fn admitted(mut request: Append) -> Append {
    admit(&mut request).unwrap();
    request
}

#[tokio::test(start_paused = true)]
async fn the_commit_of_a_later_leadership_commits_no_entry_of_an_earlier_one() {
    // Node 2 wrote entry 1 in term 1. A leader of term 2 replaced it, and node 2 leads term 3.
    let stale = || append(1, None, [members(2), blank(1, 1)], Some(id(3, 2)));
    let unguarded = Node::start().await;
    assert_eq!(unguarded.follow(stale()).await, None, "openraft ignores this one too");

    let node = Node::start().await;
    assert_eq!(node.follow(admitted(stale())).await, None);
    let earlier = append(3, Some(id(0, 0)), [blank(2, 1)], Some(id(2, 1)));
    assert_eq!(node.follow(admitted(earlier)).await, Some(id(2, 1)));
    let own = append(3, Some(id(2, 1)), [blank(3, 2)], Some(id(3, 2)));
    assert_eq!(node.follow(admitted(own)).await, Some(id(3, 2)));
}

#[tokio::test(start_paused = true)]
async fn entries_that_do_not_follow_the_named_one_are_refused() {
    // The leader of term 2 has purged its entry 1. This node has another one there.
    let gapped = || append(2, Some(id(0, 0)), [blank(2, 2)], Some(id(2, 2)));
    let unguarded = Node::start().await;
    unguarded.follow(append(1, None, [members(2), blank(1, 1)], None)).await;
    assert_eq!(unguarded.follow(gapped()).await, Some(id(2, 2)), "openraft takes them");

    assert!(admit(&mut gapped()).is_err());
    assert!(admit(&mut append(2, None, [blank(2, 1)], None)).is_err());
    assert!(admit(&mut append(2, Some(id(2, 7)), [], None)).is_ok());
}

#[tokio::test(start_paused = true)]
async fn a_barrier_that_never_becomes_ready_fails_and_the_next_one_is_served() {
    let node = Node::leading_with_a_tail().await;
    let barrier = node.barrier();
    let mut first = pin!(barrier.pass());
    assert!(timeout(ROUND_TIMEOUT / 2, &mut first).await.is_err(), "it waits for the disk");
    let mut second = pin!(barrier.pass());
    assert!((&mut second).now_or_never().is_none());

    let failed = timeout(ROUND_TIMEOUT, first).await.expect("the wait has a limit");
    assert!(matches!(failed, Err(ProposeError::NotLeader { leader: None })), "{failed:?}");
    assert_eq!(node.with_disk(second).await.unwrap().unwrap().index, 6);
}

#[tokio::test(start_paused = true)]
async fn a_barrier_whose_entry_is_replaced_names_the_new_leader_at_once() {
    let node = Node::leading_with_a_tail().await;
    let (barrier, since) = (node.barrier(), Instant::now());
    let mut waiting = pin!(barrier.pass());
    assert!(timeout(MOMENT, &mut waiting).await.is_err(), "it waits for the disk");

    let shorter = append(3, Some(id(0, 0)), [blank(3, 1)], Some(id(3, 1)));
    assert_eq!(node.follow(shorter).await, Some(id(3, 1)));
    let failed = timeout(2 * ROUND_TIMEOUT, waiting).await.expect("the wait has a limit");
    assert!(matches!(failed, Err(ProposeError::NotLeader { leader: Some(2) })), "{failed:?}");
    assert!(since.elapsed() < ROUND_TIMEOUT);
}

#[tokio::test(start_paused = true)]
async fn a_group_goes_on_after_its_disk_stood_still_for_half_an_hour() {
    let node = Node::start().await;
    let mut vote = pin!(node.raft.vote(VoteRequest::new(Vote::new(1, 2), None)));
    assert!(timeout(Duration::from_mins(30), &mut vote).await.is_err());
    assert!(node.with_disk(vote).await.is_some());
}
