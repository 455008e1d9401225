//! Tenants that a command creates: their whole life, their sleep, and their backups.

use cluster_tests::{CANARY, rest};

use super::*;

/// A tenant with a timer this far ahead falls asleep before it is due.
const TIMER: &str = "PT25S";

/// The root token of a server, and a folder for it and for backups.
struct Server {
    root: String,
    folder: tempfile::TempDir,
}

impl Server {
    fn new() -> Self {
        let root = format!("{CANARY}-is-the-root-token-of-the-server");
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(folder.path().join("root"), &root).unwrap();
        Self { root, folder }
    }

    fn settings(&self, nodes: usize) -> Settings {
        let file = self.folder.path().join("root");
        settings(nodes, 2).with("access", "root_token_file", format!("{file:?}"))
    }

    /// Runs `tenant create` or `tenant renew`, and returns the new root token of the tenant.
    async fn token(&self, cluster: &Cluster, command: &str) -> String {
        let said =
            quorate(cluster, &self.root, &format!("tenant {command} --get root_token")).await;
        said.trim().to_owned()
    }

    async fn names(&self, cluster: &Cluster) -> Vec<String> {
        let said = quorate(cluster, &self.root, "tenant list --get tenants.*.name").await;
        said.split_whitespace().map(str::to_owned).collect()
    }

    /// Waits until all nodes say this of a tenant. That does not wake it.
    async fn until_awake(&self, cluster: &Cluster, name: &str, awake: bool) {
        within(PATIENCE, &format!("{name} is awake on all nodes: {awake}"), async || {
            for node in cluster.ids() {
                let client = client_as(cluster, &[node], &self.root).await;
                let all = client.call(v1::ListTenantsRequest {}).await.ok()?.tenants;
                all.iter().find(|it| it.name == name && it.awake == awake)?;
            }
            Some(())
        })
        .await;
    }

    /// Saves a cluster, ends it, and restores it into a new one.
    async fn saved_and_restored(&self, old: Cluster, nodes: usize) -> Cluster {
        let backup = self.folder.path().join("backup");
        quorate(&old, &self.root, &format!("backup create {} --timeout 90s", backup.display()))
            .await;
        quorate(&old, OPEN, &format!("backup verify {}", backup.display())).await;
        drop(old);
        restored(&backup, self.settings(nodes), "").await
    }
}

/// Waits until every node refuses a token.
async fn until_refused(cluster: &Cluster, token: &str) {
    for node in cluster.ids() {
        let client = client_as(cluster, &[node], token).await;
        let refusal = async || client.call(instances_of("steps")).await.err();
        assert_eq!(within(PATIENCE, "the token is refused", refusal).await.code, "UNAUTHENTICATED");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_root_token_comes_though_a_node_dies_before_the_tenant_is_founded() {
    let server = Server::new();
    let cluster = Cluster::start_with(server.settings(3));
    let root = client_as(&cluster, &[1], &server.root).await;
    let create = root.call(v1::CreateTenantRequest { name: "red".into(), partitions: Some(3) });
    let kill = async {
        let has_begun =
            || cluster.data(1).join("created").read_dir().is_ok_and(|it| it.count() > 0);
        within(PATIENCE, "the tenant has a folder", async || has_begun().then_some(())).await;
        cluster.kill(3);
    };
    let token = tokio::join!(create, kill).0.unwrap().root_token;
    cluster.spawn(3);
    cluster.wait_ready();
    deploy(&client_of_all(&cluster, &token).await, &two_steps("steps")).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_tenant_is_created_renewed_removed_and_restored_apart_from_all_others() {
    let server = Server::new();
    let cluster = Cluster::start_with(server.settings(3));
    let red = server.token(&cluster, "create red").await;
    let blue = server.token(&cluster, "create blue --partitions 2").await;
    assert_eq!(server.names(&cluster).await, ["blue", "red"]);
    let mut started = Vec::new();
    for (token, count, partitions) in [(&server.root, 20, 2), (&red, 5, 1), (&blue, 30, 2)] {
        let client = client_of_all(&cluster, token).await;
        assert_eq!(code(client.call(start_of("steps", "k")).await), "DEFINITION_NOT_FOUND");
        deploy(&client, &two_steps("steps")).await;
        // All use the same names.
        let own = start_names(&client, "steps", 0..count).await;
        assert_eq!(partitions_of(&own).len(), partitions);
        started.push(BTreeSet::from_iter(own));
    }
    only_the_root_of_the_server_manages_tenants(&server, &cluster, &red).await;

    cluster.kill(1);
    let key = *started[1].first().unwrap();
    approve(&client_of_all(&cluster, &red).await, key, "first", "ann").await;
    cluster.spawn(1);
    cluster.wait_ready();
    for (token, own) in [&server.root, &red, &blue].into_iter().zip(&started) {
        let client = client_as(&cluster, &[1], token).await;
        assert_eq!(keys(&client, "steps").await, *own);
        let at = look(&client, key).await.unwrap().standing;
        assert_eq!(waiting(&at), [if *token == red { "second" } else { "first" }]);
    }

    let renewed = server.token(&cluster, "renew blue").await;
    until_refused(&cluster, &blue).await;
    for _a_repeat_changes_nothing in 0..2 {
        quorate(&cluster, &server.root, "tenant remove red").await;
        assert_eq!(server.names(&cluster).await, ["blue"]);
    }
    until_refused(&cluster, &red).await;
    let is_put_aside =
        |node| cluster.data(node).join("removed").read_dir().is_ok_and(|it| it.count() == 1);
    within(PATIENCE, "its data are put aside", async || {
        cluster.ids().all(is_put_aside).then_some(())
    })
    .await;
    let second_red = server.token(&cluster, "create red").await;
    for node in cluster.ids() {
        assert!([&red, &blue, &renewed].iter().all(|it| !cluster.printed(node).contains(*it)));
    }

    let has_survived = async |cluster: &Cluster| {
        assert_eq!(server.names(cluster).await, ["blue", "red"]);
        let empty = client_of_all(cluster, &second_red).await;
        assert_eq!(code(look(&empty, key).await), "INSTANCE_NOT_FOUND");
        for (token, own) in [(&server.root, &started[0]), (&renewed, &started[2])] {
            let client = client_of_all(cluster, token).await;
            let again = start_names(&client, "steps", 0..own.len() as u32).await;
            assert_eq!(BTreeSet::from_iter(again), *own);
            assert_eq!(keys(&client, "steps").await, *own);
        }
        until_refused(cluster, &red).await;
        until_refused(cluster, &blue).await;
    };
    has_survived(&cluster).await;
    has_survived(&server.saved_and_restored(cluster, 1).await).await;
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn the_metrics_of_the_server_show_that_the_backups_of_a_tenant_fail() {
    let server = Server::new();
    let place = server.folder.path().join("place");
    let cluster =
        Cluster::start_with(server.settings(1).with("backup", "place", format!("{place:?}")));
    let failures = async || {
        let all = rest::get_as(&format!("{}/metrics", cluster.admin(1)), &server.root).ok()?.text;
        all.lines()
            .find_map(|it| it.strip_prefix("quorate_backup_failures_total ")?.parse::<u64>().ok())
    };
    let archive = async || Some(place.read_dir().ok()?.next()?.ok()?.path());
    let archive = within(PATIENCE, "the archive begins", archive).await;
    std::fs::write(archive.join("created"), "no folder can be made here").unwrap();
    let before = failures().await.unwrap();

    server.token(&cluster, "create red").await;
    within(PATIENCE, "the alert's count", async || failures().await.filter(|it| *it > before + 3))
        .await;
    let printed = cluster.printed(1);
    assert!(
        printed.lines().any(|it| it.contains("backup_failed") && it.contains(r#""tenant":"red""#))
    );
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_drain_or_removal_takes_the_majority_of_a_sleeping_tenant() {
    take_turn(Load::Nodes);
    let server = Server::new();
    // The server's only partition is on all nodes, so it bears the loss of two.
    let cluster = Cluster::start_with(server.settings(5).partitions(1));
    let red = server.token(&cluster, "create red --partitions 2").await;
    let holders = placed(&cluster, &red, 3).await.remove(1);
    server.until_awake(&cluster, "red", false).await;
    let refusal = async |command: String| {
        let said = try_quorate(&cluster, &server.root, &command).await.unwrap_err();
        assert!(said.contains("in the tenant `red`"), "{command}: {said}");
    };
    let kill = async |node: u64| {
        cluster.kill(node);
        let is_missed = async || {
            for other in cluster.ids().filter(|it| *it == holders[2] || !holders.contains(it)) {
                let client = client_as(&cluster, &[other], &server.root).await;
                let nodes = client.call(v1::GetStatusRequest {}).await.ok()?.nodes;
                nodes.iter().find(|it| it.node_id == node && !it.reachable)?;
            }
            Some(())
        };
        within(PATIENCE, "the others miss it", is_missed).await;
    };

    kill(holders[0]).await;
    refusal(format!("cluster drain {}", holders[2])).await;
    kill(holders[1]).await;
    refusal(format!("cluster remove {}", holders[0])).await;
}

async fn only_the_root_of_the_server_manages_tenants(
    server: &Server,
    cluster: &Cluster,
    red: &str,
) {
    let root = client_of_all(cluster, &server.root).await;
    let operator = root.call_json("CreateToken", json!({"owner": "olga", "rights": ["operate"]}));
    let operator = operator.await.unwrap()["secret"].as_str().unwrap().to_owned();
    for command in ["create green", "list", "renew blue", "remove blue"] {
        for (token, code) in
            [(red, "NOT_AUTHORIZED"), (&*operator, "NOT_AUTHORIZED"), (OPEN, "UNAUTHENTICATED")]
        {
            let refusal =
                try_quorate(cluster, token, &format!("tenant {command}")).await.unwrap_err();
            assert!(refusal.contains(code), "{command}: {refusal}");
        }
    }
    for (command, code) in [
        ("create red", "OPERATION_NOT_POSSIBLE"),
        ("create Green/..", "INVALID_ARGUMENT"),
        ("create green --partitions 0", "INVALID_ARGUMENT"),
        ("create green --partitions 257", "INVALID_ARGUMENT"),
        ("renew green", "OPERATION_NOT_POSSIBLE"),
    ] {
        let refusal =
            try_quorate(cluster, &server.root, &format!("tenant {command}")).await.unwrap_err();
        assert!(refusal.contains(code), "{command}: {refusal}");
    }
    assert_eq!(server.names(cluster).await, ["blue", "red"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
#[ignore = "long run"]
async fn long_a_tenant_sleeps_and_wakes_for_a_request_a_timer_a_new_node_and_a_backup() {
    let server = Server::new();
    let cluster = Cluster::start_with(server.settings(3).spare(1));
    let quiet = server.token(&cluster, "create quiet --partitions 2").await;
    let timed = server.token(&cluster, "create timed").await;
    let clients = [client_of_all(&cluster, &quiet).await, client_of_all(&cluster, &timed).await];
    deploy(&clients[0], &two_steps("steps")).await;
    let names = start_names(&clients[0], "steps", 0..20).await;
    let alarm = Draft::new("alarm").timer("wait", TIMER).end("done");
    deploy(&clients[1], &alarm.path("start -> wait -> done")).await;
    let alarm = instance(&start(&clients[1], "alarm").await);
    for name in ["quiet", "timed"] {
        server.until_awake(&cluster, name, false).await;
    }
    // The nodes must remember the timer of a tenant whose store they do not open.
    cluster.ids().for_each(|node| cluster.kill(node));
    cluster.ids().for_each(|node| cluster.spawn(node));
    cluster.wait_ready();
    approve(&client_as(&cluster, &[2], &quiet).await, names[0], "first", "ann").await;

    let rang_at = jiff::Timestamp::now() + TIMER.parse::<jiff::SignedDuration>().unwrap();
    within(PATIENCE, "the timer is long due", async || {
        (jiff::Timestamp::now() > rang_at).then_some(())
    })
    .await;
    server.until_awake(&cluster, "timed", false).await;
    let asked_at_ms = jiff::Timestamp::now().as_millisecond();
    let facts = trace(&clients[1], alarm).await;
    let fired = facts.iter().find(|it| it.kind == "timer.fired").expect("no request was needed");
    assert!(fired.at_ms < asked_at_ms, "it has only fired for the request");

    // The tenant sleeps while a node joins, and one of those that had its data leaves.
    server.until_awake(&cluster, "quiet", false).await;
    let node = new_node(&cluster).await;
    let add = format!("cluster add {node} --address {}", cluster.peer_address(node));
    quorate(&cluster, &server.root, &add).await;
    assert_eq!(placed(&cluster, &quiet, 3).await.len(), 2);
    cluster.kill(1);
    let client = client_as(&cluster, &[node], &quiet).await;
    assert_eq!(start_names(&client, "steps", 0..20).await, names);
    approve(&client, names[1], "first", "ann").await;
    cluster.spawn(1);
    cluster.wait_ready();

    server.until_awake(&cluster, "quiet", false).await;
    let cluster = server.saved_and_restored(cluster, 3).await;
    let client = client_of_all(&cluster, &quiet).await;
    for key in &names[..2] {
        assert!(standing(&approve(&client, *key, "second", "bob").await).outcome.is_some());
    }
    assert!(
        look(&client_of_all(&cluster, &timed).await, alarm)
            .await
            .unwrap()
            .standing
            .outcome
            .is_some()
    );
}
