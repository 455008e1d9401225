//! Three nodes in one process, with real stores and real sockets.

mod acting;
mod clock;
mod dev;
mod lists;
mod program;
mod support;

use engine::{Command, CompleteTask, Operator, Partition, TaskRef, Variables};
use node::server::ServerHandle;
use proto::v1;
use reads::queries::{GetInstance, ListInbox};
use reads::request::{Consistency, Freshness, Inbox, InboxFilter, Page};
use uuid::Uuid;

use actors::request::{AnswerBody, Ask, Failure, Start};
use support::{Cluster, PROCESS};

const MANAGERS: &str = "managers";

fn start(business_key: &str) -> Ask {
    Ask::Start(Start {
        groups: None,
        definition: PROCESS.into(),
        version: None,
        business_key: Some(business_key.into()),
        initiator: Some("ann".into()),
        variables: Variables::new(),
        request_id: Some(Uuid::new_v4()),
        at: None,
        view: engine::View::Full,
        ack_token: None,
        made: None,
        is_repeat: false,
    })
}

/// The first page of the inbox of a manager.
fn inbox_of_bob(items_max: u32) -> ListInbox {
    let inbox = Inbox {
        user: "bob".into(),
        groups: vec![MANAGERS.into()],
        filter: InboxFilter::All,
        narrow: Default::default(),
    };
    ListInbox { inbox, page: Page { items_max, after: Vec::new() } }
}

/// The tasks of a page, and whether it is the last. Every partition must have been read.
async fn tasks_at(
    node: &ServerHandle,
    query: ListInbox,
    freshness: Freshness,
) -> (Vec<v1::Task>, bool) {
    let answer = node.router().query(query, freshness).await.unwrap();
    assert_eq!(answer.positions.len(), 4);
    let tasks = node.router().tasks(&answer.found.items, &answer.positions).await.unwrap();
    (tasks, answer.found.next.is_none())
}

fn complete(task: i64, user: &str) -> Ask {
    let task = engine::Key(task.cast_unsigned());
    Ask::Command {
        instance: task.instance(),
        command: Command::CompleteTask(CompleteTask {
            task: TaskRef::Task(task.local()),
            operator: Operator { user: user.into(), groups: vec![MANAGERS.into()] },
            decision: Some("approve".into()),
            opinion: None,
            variables: Variables::new(),
            expected_version: None,
            signature: None,
            batch: false,
            dry_run: false,
        }),
        request_id: Some(Uuid::new_v4()),
        view: engine::View::Full,
        ack_token: None,
        made: None,
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_node_takes_every_request_and_a_restarted_one_comes_back() {
    let mut cluster = Cluster::new(3);
    cluster.start_all().await;
    let (partition, deployed) = cluster.node(0).ask(support::deployment()).await.unwrap();
    assert_eq!(partition, Partition(0));
    assert!(matches!(deployed.body, AnswerBody::Deployed(list) if list[0].created));

    // Starts are spread over the partitions by their keys, whichever node takes them.
    let mut partitions = std::collections::BTreeSet::new();
    for number in 0..12 {
        let key = format!("claim-{number}");
        let (partition, _) = cluster.node(number % 3).ask(start(&key)).await.unwrap();
        partitions.insert(partition);
    }
    assert!(partitions.len() > 1, "{partitions:?}");

    // The list is whole at once on every node, and every task in it can be completed anywhere.
    let mut tasks = Vec::new();
    for number in 0..3 {
        let is_last;
        (tasks, is_last) =
            tasks_at(cluster.node(number), inbox_of_bob(100), Freshness::default()).await;
        assert_eq!((tasks.len(), is_last), (12, true));
    }
    assert!(tasks.is_sorted_by_key(|task| task.opened_at_ms));
    for (number, task) in tasks.iter().take(6).enumerate() {
        let (_, answer) = cluster.node(number % 3).ask(complete(task.key, "bob")).await.unwrap();
        let AnswerBody::Reply(reply) = answer.body else { panic!("not a reply") };
        assert!(reply.standing.outcome.is_some());
    }

    // One node goes and comes back while the others go on.
    cluster.stop(1).await;
    for (number, task) in tasks.iter().skip(6).take(3).enumerate() {
        cluster.node((number % 2) * 2).ask(complete(task.key, "bob")).await.unwrap();
    }
    cluster.start(1).await;
    cluster.node(1).ready().await;
    let (left, _) = tasks_at(cluster.node(1), inbox_of_bob(100), Freshness::default()).await;
    assert_eq!(left.len(), 3);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_business_key_starts_one_instance_whoever_is_asked() {
    let mut cluster = Cluster::new(3);
    cluster.start_all().await;
    cluster.node(0).ask(support::deployment()).await.unwrap();
    let asks = (0..9).map(|number| cluster.node(number % 3).ask(start("one")));
    let mut instances = std::collections::BTreeSet::new();
    for answer in futures::future::join_all(asks).await {
        let AnswerBody::Reply(reply) = answer.unwrap().1.body else { panic!("not a reply") };
        instances.insert(reply.standing.instance);
    }
    assert_eq!(instances.len(), 1);
    let instance = engine::Key::instance_of(Partition(3), 999);
    let query = GetInstance { instance, with_variables: false };
    let missing = cluster.node(2).router().query(query, Freshness::default()).await.unwrap_err();
    assert!(matches!(missing, Failure::NotFound { code, .. } if code == "INSTANCE_NOT_FOUND"));
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_lost_its_disk_catches_up_before_it_votes() {
    lose_a_disk(Cluster::new(3), 4, false).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_node_that_lost_its_disk_gets_a_snapshot_where_the_log_is_gone() {
    let mut cluster = Cluster::new(3);
    (cluster.raft.snapshot_bytes, cluster.raft.keep_bytes) = (5_000, 1_000);
    lose_a_disk(cluster, 200, true).await;
}

async fn lose_a_disk(mut cluster: Cluster, starts: usize, by_snapshot: bool) {
    cluster.start_all().await;
    cluster.node(0).ask(support::deployment()).await.unwrap();
    for number in 0..starts {
        cluster.node(0).ask(start(&format!("claim-{number}"))).await.unwrap();
    }
    for at in (0..2).filter(|_| by_snapshot) {
        cluster.until_purged(at).await;
    }
    cluster.stop_all().await;
    cluster.wipe(2);
    // Alone it has nobody to catch up with, however long it runs.
    cluster.start(2).await;
    assert!(!cluster.may_vote(2), "an empty disk does not vote");
    cluster.start(0).await;
    cluster.start(1).await;
    cluster.node(2).ready().await;
    assert!(cluster.may_vote(2));
    assert_eq!(cluster.has_received_snapshot(2), by_snapshot);
    // It holds everything itself: a stale read asks nobody.
    let stale = Freshness { consistency: Consistency::Stale, ..Freshness::default() };
    let (found, _) = tasks_at(cluster.node(2), inbox_of_bob(1_000), stale).await;
    assert_eq!(found.len(), starts);
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_second_node_with_the_same_id_does_not_start() {
    let mut cluster = Cluster::new(3);
    cluster.start_all().await;
    let error = cluster.start_impostor(1).await.err().expect("the id is in use");
    assert_eq!(error.code, "NODE_ID_IN_USE");
    cluster.stop_all().await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn jobs_of_all_partitions_are_found_and_never_more_than_asked_for() {
    let mut cluster = Cluster::new(3);
    cluster.start_all().await;
    cluster.node(0).ask(support::job_deployment()).await.unwrap();
    let activate = |jobs_max, wait_ms| {
        Ask::ActivateJobs(actors::request::JobWish {
            ticket: 0,
            job_type: "book".into(),
            worker: "worker".into(),
            lease_ms: 60_000,
            jobs_max,
            wait_ms,
            variables: Vec::new(),
        })
    };
    let count = |answer: actors::request::Answer| match answer.body {
        AnswerBody::Jobs(jobs) => jobs.len(),
        _ => panic!("not jobs"),
    };
    let (_, none) = cluster.node(0).ask(activate(5, 0)).await.unwrap();
    assert_eq!(count(none), 0);

    // A parked request gets the job that turns up later, on whichever partition.
    let later = async {
        tokio::time::sleep(std::time::Duration::from_millis(100)).await;
        for number in 0..8 {
            let Ask::Start(mut start) = start(&format!("job-{number}")) else { unreachable!() };
            start.definition = support::JOB_PROCESS.into();
            cluster.node(number % 3).ask(Ask::Start(start)).await.unwrap();
        }
    };
    let (parked, ()) = tokio::join!(cluster.node(1).ask(activate(1, 20_000)), later);
    assert_eq!(count(parked.unwrap().1), 1);
    let mut leased = 1;
    while leased < 8 {
        let (_, answer) = cluster.node(2).ask(activate(3, 5_000)).await.unwrap();
        let jobs = count(answer);
        assert!(jobs > 0 && jobs <= 3, "{jobs}");
        leased += jobs;
    }
    assert_eq!(leased, 8);
    cluster.stop_all().await;
}

/// A file of almost 4 MB; five of them are more than the log takes at once.
fn large_file(key: &str) -> (String, Vec<u8>) {
    let Ask::Deploy { resources, .. } = support::deployment() else { panic!("it is a deployment") };
    let text = String::from_utf8(resources[0].1.clone()).unwrap().replace(PROCESS, key);
    let comment = format!("<!-- {} -->", "x".repeat(60_000));
    (format!("{key}.bpmn"), (text + &comment.repeat(65)).into_bytes())
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_could_not_be_read_back_is_refused_and_every_node_goes_on() {
    let mut cluster = Cluster::new(3);
    cluster.start_all().await;
    let resources: Vec<(String, Vec<u8>)> =
        (0..5).map(|number| large_file(&format!("large-{number}"))).collect();
    let bytes: usize = resources.iter().map(|(_, file)| file.len()).sum();
    assert!(bytes > engine::RECORD_BYTES_MAX);
    for node in 0..3 {
        let refused = cluster
            .node(node)
            .ask(Ask::Deploy { resources: resources.clone(), dry_run: false })
            .await;
        let Err(Failure::Rejected { code, message, .. }) = refused else { panic!("{refused:?}") };
        assert_eq!(code, "TOO_LARGE");
        assert!(message.contains("16777216"), "{message}");
    }
    let some = resources[..4].to_vec();
    cluster.node(1).ask(Ask::Deploy { resources: some, dry_run: false }).await.unwrap();
    cluster.node(2).ask(support::deployment()).await.unwrap();
    cluster.node(0).ask(start("after")).await.unwrap();
    cluster.stop_all().await;
    cluster.start_all().await;
    cluster.node(1).ask(start("later")).await.unwrap();
    cluster.stop_all().await;
}
