//! Lists of people and the feed, read at every node.

use std::collections::BTreeMap;
use std::time::Duration;

use actors::request::AnswerBody;
use engine::{Key, Partition};
use proto::v1;
use reads::queries::{CountInbox, ListDone, Query, ReadFeed, SortInbox};
use reads::request::{Consistency, Freshness, InboxSort, InboxSortBy, PersonQuery, Rank, Search};

use crate::support::{self, Cluster, PROCESS};
use crate::{MANAGERS, complete, inbox_of_bob, start, tasks_at};

async fn read<Q: Query>(cluster: &Cluster, node: usize, query: Q) -> Q::Answer {
    cluster.node(node).router().query(query, Freshness::default()).await.unwrap().found
}

fn person(user: &str, items_max: u32, behind: Option<Rank>) -> PersonQuery {
    PersonQuery { user: user.into(), items_max, behind, narrow: None }
}

async fn started(nodes: usize, starts: usize) -> Cluster {
    let mut cluster = Cluster::new(nodes);
    cluster.start_all().await;
    cluster.node(0).ask(support::deployment()).await.unwrap();
    for number in 0..starts {
        cluster.node(number % nodes).ask(start(&format!("claim-{number}"))).await.unwrap();
    }
    cluster
}

async fn tasks_of_bob(cluster: &Cluster) -> Vec<v1::Task> {
    tasks_at(cluster.node(0), inbox_of_bob(100), Freshness::default()).await.0
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn f_62_a_list_shows_what_a_reply_did_at_every_node() {
    let mut cluster = started(3, 6).await;
    let tasks = tasks_of_bob(&cluster).await;
    assert_eq!(tasks.len(), 6);
    for (number, task) in tasks.iter().enumerate() {
        let answered = cluster.node(number % 3).ask(complete(task.key, "bob")).await.unwrap();
        let at_least = vec![(answered.0, answered.1.position)];
        let freshness = Freshness { consistency: Consistency::Stale, at_least, partitions: None };
        let other = cluster.node((number + 1) % 3);
        let query = ListDone { of: person("bob", 100, None) };
        let done = other.router().query(query, freshness.clone()).await.unwrap().found;
        let item = done.items.iter().map(|(_, item)| item).find(|item| item.key == task.key);
        let item = item.expect("it is listed at once");
        assert_eq!((item.node.as_str(), item.decision.as_deref()), ("work", Some("approve")));
        assert!(item.outcome_code.is_some(), "its instance has finished");
        let (open, _) = tasks_at(other, inbox_of_bob(100), freshness).await;
        assert!(open.iter().all(|open| open.key != task.key), "it is not in both");
    }

    // Pages over all partitions: every item once, the newest first.
    for size in [1, 4, 6] {
        let (mut behind, mut seen) = (None, Vec::new());
        loop {
            let page = read(&cluster, 2, ListDone { of: person("bob", size, behind) }).await;
            seen.extend(page.items.iter().map(|(_, item)| (item.at_ms, item.key)));
            behind = page.next;
            if behind.is_none() {
                break;
            }
        }
        assert_eq!(seen.len(), 6, "pages of {size}");
        assert!(seen.is_sorted_by(|a, b| a.0 > b.0 || (a.0 == b.0 && a.1 < b.1)), "{seen:?}");
    }
    let filter = proto::v1::Filter { initiator: Some("ann".into()), ..Default::default() };
    let page = read(&cluster, 1, Search { filter, items_max: 4, ..Default::default() }).await;
    assert_eq!((page.items.len(), page.next.is_some()), (4, true));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn f_62_numbers_and_orders_of_an_inbox_are_those_of_its_tasks() {
    let mut cluster = started(1, 5).await;
    let counted =
        read(&cluster, 0, CountInbox { user: "bob".into(), groups: vec![MANAGERS.into()] }).await;
    assert_eq!((counted.assigned, counted.offered, counted.unread_copies), (0, 5, 0));

    let whole = inbox_of_bob(2);
    let (mut behind, mut seen) = (None, Vec::new());
    loop {
        let sort = InboxSort { by: InboxSortBy::Opened, descending: true };
        let query =
            SortInbox { inbox: whole.inbox.clone(), sort, page: whole.page.clone(), behind };
        let page = read(&cluster, 0, query).await;
        assert!(!page.is_cut && page.items.len() <= 2);
        seen.extend(page.items.iter().map(|(_, task)| task.opened_at));
        behind = page.next;
        if behind.is_none() {
            break;
        }
    }
    assert_eq!(seen.len(), 5);
    assert!(seen.is_sorted_by(|a, b| a >= b), "{seen:?}");

    let mut narrowed = whole.clone();
    narrowed.inbox.narrow.business_key = Some("claim-3".into());
    let (tasks, _) = tasks_at(cluster.node(0), narrowed, Freshness::default()).await;
    let keys: Vec<_> = tasks.iter().map(|task| task.business_key.as_deref()).collect();
    assert_eq!(keys, [Some("claim-3")]);
    let mut nowhere = whole;
    nowhere.inbox.narrow.node = Some("elsewhere".into());
    assert_eq!(tasks_at(cluster.node(0), nowhere, Freshness::default()).await, (Vec::new(), true));
    cluster.stop_all().await;
}

fn feed(partition: Partition, after: u64, wait_ms: u64) -> ReadFeed {
    let definition = Some(PROCESS.to_owned());
    ReadFeed { partition, after, steps_max: 2, definition, wait_ms }
}

fn fact(entry: &v1::FeedEntry) -> &v1::TraceEntry {
    entry.fact.as_ref().expect("an entry has its fact")
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn s0_32_a_feed_has_no_gaps_and_waits_for_what_comes() {
    let mut cluster = started(3, 6).await;
    let mut known: BTreeMap<i64, u64> = BTreeMap::new();
    let mut learn = |entries: &[v1::FeedEntry]| {
        for entry in entries {
            let before = known.insert(entry.instance_key, fact(entry).sequence).unwrap_or(0);
            assert_eq!(fact(entry).sequence, before + 1, "no gap");
        }
        known.len()
    };
    let mut cursors = BTreeMap::new();
    let mut instances = 0;
    for number in 0..4 {
        let partition = Partition(number);
        let mut after = 0;
        loop {
            let page = read(&cluster, usize::from(number) % 3, feed(partition, after, 0)).await;
            instances = instances.max(learn(&page.entries));
            after = page.next_after;
            if !page.truncated {
                break;
            }
        }
        cursors.insert(partition, after);
    }
    assert_eq!(instances, 6);

    // Somebody waits at one node; what comes is decided at another.
    let task = tasks_of_bob(&cluster).await[0].key;
    let partition = Key(task.cast_unsigned()).partition();
    let waiting = read(&cluster, 2, feed(partition, cursors[&partition], 20_000));
    let later = async {
        tokio::time::sleep(Duration::from_millis(100)).await;
        let (_, answer) = cluster.node(0).ask(complete(task, "bob")).await.unwrap();
        assert!(matches!(answer.body, AnswerBody::Reply(_)));
        answer.position
    };
    let (came, position) = tokio::join!(waiting, later);
    assert_eq!(came.next_after, position);
    assert!(came.entries.iter().all(|entry| entry.position.is_some_and(|at| at.index == position)));
    let kinds: Vec<_> = came.entries.iter().map(|entry| fact(entry).kind.as_str()).collect();
    assert!(kinds.contains(&"task.completed") && kinds.contains(&"process.finished"), "{kinds:?}");
    learn(&came.entries);
    cluster.stop_all().await;
}
