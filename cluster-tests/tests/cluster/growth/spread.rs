//! Three nodes become five, which hold less each and still take every request, and then three again.

use quorate_client::ChangeStream;

use super::*;

const PARTITIONS: u16 = 6;
/// Node 3 is alone in its zone, so it must keep every partition.
const ZONES: [&str; 5] = ["a", "b", "c", "a", "b"];

fn zone(node: u64) -> &'static str {
    ZONES[node as usize - 1]
}

fn spawn_in_zone(cluster: &Cluster, node: u64) {
    let text = std::fs::read_to_string(cluster.config(node)).unwrap();
    let text = text.replace("[node]", &format!("[node]\nzone = {:?}", zone(node)));
    std::fs::write(cluster.config(node), text).unwrap();
    cluster.spawn(node);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn five_nodes_share_the_partitions_by_zones_and_each_takes_every_request() {
    take_turn(Load::Heavy);
    // Replicas move as snapshots.
    let settings = settings(3, PARTITIONS).spare(2).with("raft", "snapshot_bytes", 20_000);
    let cluster = Cluster::prepare(settings.with("raft", "keep_bytes", 5_000));
    cluster.ids().for_each(|node| spawn_in_zone(&cluster, node));
    cluster.wait_ready();
    let load = crate::members::Load::begin(&cluster, 5).await;
    for _ in 0..2 {
        let node = cluster.prepare_node();
        spawn_in_zone(&cluster, node);
        let status = within(PATIENCE, "it is added", async || cluster.add(node).await.ok()).await;
        assert!(!status.moving && status.replicas == Some(3), "{status:?}");
    }
    let holders = placed(&cluster, OPEN, 3).await;
    for nodes in &holders[1..] {
        assert_eq!(BTreeSet::from_iter(nodes.iter().map(|it| zone(*it))).len(), 3, "{holders:?}");
    }
    for node in [1, 2, 4, 5] {
        assert!((3..=4).contains(&held_by(&holders, node).len()), "{holders:?}");
    }
    assert!(cluster.printed(1).contains("replica_dropped"));

    let outsider = Outsider::at(&cluster, &holders, 1).await;
    outsider.commands_and_reads().await;
    outsider.lists().await;
    outsider.waits().await;
    outsider.status_and_drain(&cluster, &holders).await;

    cluster.kill(4);
    cluster.wipe(4);
    load.goes_on().await;
    cluster.spawn(4);
    cluster.wait_ready();
    assert_eq!(placed(&cluster, OPEN, 3).await, holders, "it gets what it had, and no more");

    // Two of the first nodes go, so what the new ones have copied is what counts.
    for node in [1, 3] {
        assert!(!cluster.remove(node).await.unwrap().moving);
        assert_eq!(cluster.wait_end(node, PATIENCE).code(), Some(78));
    }
    assert_eq!(placed(&cluster, OPEN, 3).await, vec![vec![2, 4, 5]; PARTITIONS.into()]);
    load.check(&cluster).await;
}

/// A node that lacks a partition, and instances in all partitions.
struct Outsider {
    node: u64,
    client: Client,
    /// A client of the other nodes.
    others: Client,
    partition: u32,
    all: Vec<i64>,
    /// Three of them, in the partition that the node lacks.
    afar: [i64; 3],
}

impl Outsider {
    async fn at(cluster: &Cluster, holders: &Holders, node: u64) -> Self {
        let partition = holders.iter().position(|it| !it.contains(&node)).unwrap();
        let others = client_as(cluster, &holders[partition], OPEN).await;
        let (client, partition) = (client_as(cluster, &[node], OPEN).await, partition as u32);
        let draft = Draft::new("far").user("ask", "far").job("pay", "far", "").end("done");
        deploy(&client, &draft.path("start -> ask -> pay -> done")).await;
        let all = start_names(&client, "far", 0..60).await;
        assert_eq!(partitions_of(&all).len(), usize::from(PARTITIONS));
        let mut afar = all.iter().copied().filter(|it| partition_of(*it) == partition);
        let afar = [(); 3].map(|()| afar.next().expect("each partition gets its share"));
        Self { node, client, others, partition, all, afar }
    }

    async fn task(&self, key: i64) -> i64 {
        at(&look(&self.client, key).await.unwrap().standing, "ask")
    }

    async fn commands_and_reads(&self) {
        assert_eq!(start_names(&self.client, "far", 0..60).await, self.all);
        let (key, fay) = (self.afar[0], person("fay", &["far"]));
        let claimed = self.others.call(claim(self.task(key).await, fay)).await.unwrap();
        let stale = self.client.stale().at_least(Vec::from_iter(claimed.position));
        for reader in [&self.client, &stale] {
            let found = look(reader, key).await.unwrap();
            assert_eq!(task_at(&found.standing, "ask").assignee.as_deref(), Some("fay"));
            assert_eq!(found.position.unwrap().partition, self.partition);
            assert_eq!(trace(reader, key).await, trace(&self.others, key).await);
            assert_eq!(code(look(reader, key + (1 << 40)).await), "INSTANCE_NOT_FOUND");
        }
        let late = claim(self.task(key).await, person("bob", &["far"]));
        assert_eq!(code(self.client.call(late).await), "ALREADY_CLAIMED");
    }

    async fn lists(&self) {
        let all = BTreeSet::from_iter(self.all.iter().copied());
        let positions = self.client.call(instances_of("far")).await.unwrap().positions;
        assert_eq!(positions.len(), usize::from(PARTITIONS));
        for reader in [self.client.clone(), self.client.stale().at_least(positions)] {
            assert_eq!(keys(&reader, "far").await, all);
            let mut inbox = inbox_of(person("fay", &["far"]), 25);
            let mut tasks = Vec::new();
            inbox.with_versions = true;
            loop {
                let page = reader.call(inbox.clone()).await.unwrap();
                tasks.extend(page.tasks);
                let Some(cursor) = page.next_cursor else { break };
                inbox.page.get_or_insert_default().cursor = Some(cursor);
            }
            assert_eq!(tasks.len(), all.len());
            assert_eq!(BTreeSet::from_iter(tasks.iter().map(|it| it.instance_key)), all);
            for task in tasks.iter().filter(|it| self.afar.contains(&it.instance_key)) {
                let version = look(&self.others, task.instance_key).await.unwrap().standing.version;
                assert_eq!(task.instance_version, Some(version));
            }
        }
    }

    /// A feed, a poll for jobs and the stream of changes wait here for a command that other nodes get.
    async fn waits(&self) {
        let (key, partition) = (self.afar[1], Some(self.partition));
        let feed = |after, wait_ms| {
            let definition_key = Some("far".into());
            self.client.call(v1::ReadFeedRequest {
                partition,
                after,
                definition_key,
                wait_ms,
                ..Default::default()
            })
        };
        let (mut past, mut told) =
            (v1::FeedPage { truncated: true, ..Default::default() }, Vec::new());
        while past.truncated {
            past = feed(past.next_after, 0).await.unwrap();
            told.extend(past.entries.iter().map(|it| it.instance_key));
        }
        assert!(self.afar.iter().all(|it| told.contains(it)));
        let mut changes = self.client.watch_changes(None).await.unwrap();
        changes.receive().await.unwrap();
        let next_facts = async {
            // Other definitions write to the partition too, which may end a wait.
            while past.entries.iter().all(|it| it.fact.as_ref().unwrap().kind != "task.completed") {
                past = feed(past.next_after, 20_000).await.unwrap();
            }
            past.entries[0].instance_key
        };
        let command = async {
            // If the others do not wait yet, the test shows less but still passes.
            tokio::time::sleep(Duration::from_millis(300)).await;
            let fay = person("fay", &["far"]);
            complete(&self.others, self.task(key).await, fay, "approve").await.unwrap();
        };
        let all = async {
            tokio::join!(
                next_facts,
                lease_for(&self.client, "far", 5, 20_000),
                hears(&mut changes, key),
                command
            )
        };
        let (fed, jobs, cursor, ()) = tokio::time::timeout(PATIENCE, all).await.unwrap();
        assert_eq!((fed, Vec::from_iter(jobs.iter().map(|it| it.instance_key))), (key, vec![key]));

        // A stream goes on from its cursor.
        drop(changes);
        let done = self.client.call(job_done(&jobs[0], String::new())).await.unwrap();
        assert!(standing(&done).outcome.is_some());
        let mut changes = self.client.watch_changes(Some(cursor)).await.unwrap();
        tokio::time::timeout(PATIENCE, hears(&mut changes, key)).await.unwrap();
    }

    async fn status_and_drain(&self, cluster: &Cluster, holders: &Holders) {
        let (at, nodes) = (self.partition as usize, &holders[self.partition as usize]);
        let position = look(&self.client, self.afar[2]).await.unwrap().position.unwrap();
        let knows = |it: &v1::GetStatusReply| {
            let seen = &it.partitions[at];
            seen.leader.is_some_and(|it| nodes.contains(&it))
                && seen.level == it.partitions[0].level
                && seen.replicas.iter().all(|it| it.applied_index >= Some(position.index))
        };
        let status = async || cluster.status(self.node).await.filter(knows);
        let status = within(PATIENCE, "it knows how far the partition is", status).await;
        assert!(status.nodes.iter().all(|it| it.zone.as_deref() == Some(zone(it.node_id))));
        quorate(cluster, OPEN, "cluster wait --caught-up --timeout 60s").await;

        let transfer =
            |to| self.client.call(v1::TransferLeaderRequest { partition: self.partition, to });
        assert_eq!(code(transfer(self.node).await), "OPERATION_NOT_POSSIBLE");
        within(PATIENCE, "another holder leads", async || transfer(nodes[0]).await.ok()).await;
        let drain = |undo| self.client.call(v1::DrainNodeRequest { node_id: nodes[0], undo });
        let drained = drain(false).await.unwrap();
        assert!(drained.partitions.iter().all(|it| it.leader != Some(nodes[0])), "{drained:?}");
        let fay = person("fay", &["far"]);
        complete(&self.client, self.task(self.afar[2]).await, fay, "approve").await.unwrap();
        drain(true).await.unwrap();
    }
}

/// Reads until an instance is announced. Returns the cursor behind that.
async fn hears(changes: &mut ChangeStream, key: i64) -> String {
    loop {
        let next = changes.receive().await.unwrap();
        assert!(!next.missed);
        if next.instance_keys.contains(&key) {
            return next.cursor;
        }
    }
}
