//! Backups of real clusters under traffic, and what a restore makes of them. `access/backup.rs` has
//! tenants, rights and S3.

pub(crate) mod scheduled;

use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::time::{Duration, Instant};

use cluster_tests::models::{Draft, two_steps};
use cluster_tests::{Cluster, Load, Settings, server_binary, take_turn, within};
use futures::future::{join_all, select_all};
use proto::v1;
use quorate_client::{Client, Options};
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::support::*;
use tokio::io::{AsyncReadExt, copy};
use tokio::net::{TcpListener, TcpStream};
use tokio::process::{Child, Command};

const PATIENCE: Duration = Duration::from_secs(120);
const PARTITIONS: u16 = 4;
/// How late [`delayed`] delivers.
const LAG: Duration = Duration::from_millis(400);
/// Bytes of an answer that [`choked`] lets through.
const CHOKED_BYTES: u64 = 1024 * 1024;

/// A cluster of some generation, whose nodes are not started yet.
fn prepare(nodes: usize, generation: u64) -> Cluster {
    // A read barrier that needs heartbeats fails after one, and the traffic here keeps the nodes busy.
    let settings = Settings::quick(nodes).partitions(PARTITIONS).with("raft", "heartbeat_ms", 250);
    let settings =
        settings.with("raft", "election_min_ms", 750).with("raft", "election_max_ms", 1_200);
    let cluster = Cluster::prepare(settings);
    for node in cluster.ids() {
        configure(&cluster, node, generation);
    }
    cluster
}

fn configure(cluster: &Cluster, node: u64, generation: u64) {
    cluster.write_config(node, "saved");
    let text = std::fs::read_to_string(cluster.config(node)).unwrap();
    let text = text.replace("[cluster]", &format!("[cluster]\ngeneration = {generation}"));
    std::fs::write(cluster.config(node), text).unwrap();
}

async fn run(cluster: &Cluster) -> Client {
    cluster.ids().for_each(|node| cluster.spawn(node));
    cluster.wait_ready();
    let options = Options { call_timeout: PATIENCE, ..Options::default() };
    cluster.client_with(&Vec::from_iter(cluster.ids()), options).await
}

/// Starts `quorate backup`. The words of `more` are separated by blanks.
fn backup(command: &str, place: &Path, more: &str) -> Child {
    let mut program = Command::new(server_binary());
    program.args(["backup", command]).arg(place).args(more.split_whitespace());
    program.stdout(Stdio::piped()).stderr(Stdio::piped()).kill_on_drop(true).spawn().unwrap()
}

/// All that a command has printed, as an error if it has failed.
async fn said(command: Child) -> Result<String, String> {
    let output = command.wait_with_output().await.unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    if output.status.success() { Ok(text) } else { Err(text) }
}

fn create(place: &Path, endpoints: &str) -> Child {
    backup("create", place, &format!("--endpoint {endpoints} --timeout 2m"))
}

async fn restore(place: &Path, cluster: &Cluster, node: u64, more: &str) -> Result<String, String> {
    let config = cluster.config(node);
    said(backup("restore", place, &format!("--config {} {more}", config.display()))).await
}

/// A running cluster that was restored from a backup.
async fn restored(place: &Path, nodes: usize, generation: u64) -> (Cluster, Client) {
    let cluster = prepare(nodes, generation);
    for node in cluster.ids() {
        restore(place, &cluster, node, "").await.unwrap();
    }
    let client = run(&cluster).await;
    (cluster, client)
}

#[track_caller]
fn is_refused(said: Result<String, String>, words: &[&str]) {
    let text = said.expect_err("it must be refused");
    assert!(words.iter().all(|it| text.contains(it)), "{words:?} are not all in: {text}");
}

/// Each `asker` sends a message that starts an `echo`, waits for its answer, calls a `child`, and sends a
/// signal that starts a `hearer`. Most of these go to another partition.
pub(crate) async fn deploy_relay(client: &Client) {
    let message = |element: &str, name: &str, more: &str, inside: &str| {
        format!(
            r#"<{element} id="{name}"><messageEventDefinition messageRef="m-{name}" {more}>{inside}</messageEventDefinition></{element}>"#
        )
    };
    let key = r#"quorate:correlationKey="=order""#;
    let order =
        r#"<extensionElements><camunda:in source="order" target="order"/></extensionElements>"#;
    let kept = format!(r#"{key} quorate:timeToLive="PT1H""#);
    let send = |name| message("intermediateThrowEvent", name, &kept, order);
    let signal = |element: &str| {
        format!(r#"<{element} id="shout"><signalEventDefinition signalRef="g"/></{element}>"#)
    };
    let asker = Draft::new("asker")
        .node(&send("ping"))
        .node(&message("intermediateCatchEvent", "pong", key, ""))
        .node(r#"<callActivity id="call" calledElement="child"/>"#)
        .node(&signal("intermediateThrowEvent"))
        .path("start -> ping -> pong -> call -> shout -> done");
    let echo = Draft::new("echo").node(&message("startEvent", "ping", "", "")).node(&send("pong"));
    let drafts = [
        Draft::new("child").path("start -> done"),
        Draft::new("hearer")
            .node(&signal("startEvent"))
            .path("shout -> done")
            .path("start -> done"),
        echo.path("ping -> pong -> done").path("start -> done"),
        asker,
    ];
    let names = r#"<message id="m-ping" name="ping"/><message id="m-pong" name="pong"/><signal id="g" name="g"/><process "#;
    let files = drafts.map(|draft| {
        let (name, content) = draft.end("done").file();
        (name, String::from_utf8(content).unwrap().replace("<process ", names).into_bytes())
    });
    client.call(deployment(files.into())).await.expect("the models are valid");
}

/// Starts askers until `work` is done. `work` gets those that were acknowledged so far.
pub(crate) async fn under_traffic<T>(
    client: &Client,
    work: impl AsyncFnOnce(&RefCell<Vec<i64>>) -> T,
) -> T {
    let (acknowledged, is_done) = (RefCell::new(Vec::new()), Cell::new(false));
    let ask = async |_| {
        while !is_done.get() {
            let order = uuid::Uuid::now_v7().to_string();
            let variables_json = json!({ "order": order }).to_string();
            let start = v1::StartInstanceRequest { variables_json, ..start_of("asker", &order) };
            let key = instance(&client.call(start).await.expect("it starts"));
            acknowledged.borrow_mut().push(key);
            // Askers must not come faster than they end.
            within(PATIENCE, "the asker ends", async || {
                let has_ended = look(client, key).await.ok()?.standing.outcome.is_some();
                (has_ended || is_done.get()).then_some(())
            })
            .await;
        }
    };
    let working = async {
        let is_busy = async || (acknowledged.borrow().len() > 40).then_some(());
        within(PATIENCE, "askers end and new ones start", is_busy).await;
        let result = work(&acknowledged).await;
        is_done.set(true);
        result
    };
    tokio::join!(join_all((0..24).map(ask)), working).1
}

/// The keys of all instances of a definition, and how many of them have not finished.
pub(crate) async fn listed(client: &Client, definition: &str) -> (BTreeSet<i64>, usize) {
    let (mut all, mut cursor) = (Vec::new(), None);
    loop {
        let page = Some(v1::Page { page_size: 1_000, cursor });
        let list = v1::ListInstancesRequest { page, ..instances_of(definition) };
        let reply = client.call(list).await.expect("they are listed");
        all.extend(reply.instances);
        cursor = reply.next_cursor;
        if cursor.is_none() {
            let running = all.iter().filter(|it| it.outcome.is_none()).count();
            return (all.iter().map(|it| it.key).collect(), running);
        }
    }
}

/// Every acknowledged asker is there, all askers end, and each has caused one of everything.
pub(crate) async fn check_relay(client: &Client, acknowledged: &[i64]) {
    let askers = listed(client, "asker").await.0;
    assert!(acknowledged.iter().all(|key| askers.contains(key)), "an acknowledged start is lost");
    for definition in ["asker", "echo", "child", "hearer"] {
        let what = format!("each of {} askers has its {definition}, which ends", askers.len());
        let found = within(PATIENCE, &what, async || {
            let (keys, running) = listed(client, definition).await;
            (keys.len() >= askers.len() && running == 0).then_some(keys.len())
        });
        assert_eq!(found.await, askers.len(), "{what}");
    }
}

/// Passes on what a node sends to this port, [`LAG`] later. Returns the port that does so.
fn delayed(port: u16) -> u16 {
    use std::io::{Read, Write};
    use std::net::{TcpListener, TcpStream};
    use std::thread::{sleep, spawn};

    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let own = listener.local_addr().unwrap().port();
    let join = move |mut near: TcpStream| {
        let mut far = TcpStream::connect(("127.0.0.1", port))?;
        let (mut back, mut answers) = (near.try_clone()?, far.try_clone()?);
        let (waiting, due) = std::sync::mpsc::channel::<(Instant, Vec<u8>)>();
        spawn(move || std::io::copy(&mut answers, &mut back));
        spawn(move || {
            let mut bytes = vec![0; 64 * 1024];
            while let Ok(count @ 1..) = near.read(&mut bytes)
                && waiting.send((Instant::now() + LAG, bytes[..count].to_vec())).is_ok()
            {
            }
        });
        for (at, bytes) in due {
            sleep(at.saturating_duration_since(Instant::now()));
            far.write_all(&bytes)?;
        }
        far.shutdown(std::net::Shutdown::Both)
    };
    spawn(move || listener.incoming().flatten().for_each(|near| drop(spawn(move || join(near)))));
    own
}

/// Node 3 hears node 1 late. So at any moment it has messages in some partitions whose sending it lacks
/// in others, and its rows alone are no backup.
#[tokio::test]
async fn backups_under_traffic_go_on_in_clusters_of_other_sizes() {
    take_turn(Load::Heavy);
    let (old, folder) = (prepare(3, 1), tempfile::tempdir().unwrap());
    let (direct, late) = (old.peer_port(3), delayed(old.peer_port(3)));
    let text = std::fs::read_to_string(old.config(1)).unwrap();
    let text = text.replace(&format!(":{direct}\""), &format!(":{late}\""));
    std::fs::write(old.config(1), text).unwrap();
    let client = run(&old).await;
    deploy_relay(&client).await;
    let are_spread =
        async || (old.leader(0).await? == 1 && old.leader(1).await? == 2).then_some(());
    within(PATIENCE, "nodes 1 and 2 lead", are_spread).await;
    let backups = under_traffic(&client, async |acknowledged| {
        let mut backups = Vec::new();
        for name in ["first", "second", "third"] {
            let (place, before) = (folder.path().join(name), acknowledged.borrow().clone());
            said(create(&place, &old.endpoint(3))).await.unwrap();
            backups.push((place, before));
        }
        backups
    })
    .await;
    drop(old);
    for ((place, acknowledged), nodes) in backups.iter().zip([1, 2, 4]) {
        let (_cluster, client) = restored(place, nodes, 2).await;
        check_relay(&client, acknowledged).await;
    }
}

/// Begins a backup through proxies, and returns when a node has sent [`CHOKED_BYTES`] of it. That
/// connection stands still until it is dropped. Later attempts reach the nodes directly.
async fn choked(place: &Path, cluster: &Cluster) -> (Child, u64, [TcpStream; 2]) {
    let (mut endpoints, mut proxies) = (Vec::new(), Vec::new());
    for node in cluster.ids() {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        endpoints.push(listener.local_addr().unwrap().to_string());
        proxies.push(Box::pin(async move {
            let mut near = listener.accept().await.unwrap().0;
            let mut far = TcpStream::connect(cluster.endpoint(node)).await.unwrap();
            let ((mut asked, mut back), (answer, mut on)) = (near.split(), far.split());
            let mut answer = answer.take(CHOKED_BYTES);
            tokio::select! {
                // If the command gives this node up, it goes on through the next proxy.
                _ = copy(&mut asked, &mut on) => std::future::pending().await,
                copied = copy(&mut answer, &mut back) => assert_eq!(copied.unwrap(), CHOKED_BYTES),
            }
            (node, [near, far])
        }));
    }
    endpoints.extend(cluster.ids().map(|node| cluster.endpoint(node)));
    let mut command = create(place, &endpoints.join(","));
    tokio::select! {
        ((node, connection), ..) = select_all(proxies) => (command, node, connection),
        _ = command.wait() => panic!("the command has ended: {:?}", said(command).await),
    }
}

#[tokio::test]
async fn a_backup_outlives_its_node_and_an_interrupted_one_never_counts() {
    take_turn(Load::Heavy);
    let (old, folder) = (prepare(3, 1), tempfile::tempdir().unwrap());
    let client = run(&old).await;
    deploy_relay(&client).await;
    // More than one piece, so that the backup has several files for partition 0.
    let content = Vec::from_iter((0..5 * CHOKED_BYTES).map(|it| (it % 251) as u8));
    let file = client.call(v1::PutFileRequest { content: content.clone() }).await.unwrap();

    let half = folder.path().join("half");
    let (mut command, _, connection) = choked(&half, &old).await;
    within(PATIENCE, "it has begun", async || half.join("begun").exists().then_some(())).await;
    command.kill().await.unwrap();
    drop(connection);
    is_refused(said(backup("verify", &half, "")).await, &["BACKUP_INCOMPLETE"]);
    is_refused(restore(&half, &prepare(1, 2), 1, "").await, &["BACKUP_INCOMPLETE"]);
    is_refused(said(create(&half, &old.endpoint(1))).await, &["BACKUP_TARGET_NOT_EMPTY"]);

    let whole = folder.path().join("whole");
    let acknowledged = under_traffic(&client, async |acknowledged| {
        // The node that sends the backup also leads some partitions.
        let (command, doomed, connection) = choked(&whole, &old).await;
        old.kill(doomed);
        let before = acknowledged.borrow().clone();
        drop(connection);
        let text = said(command).await.unwrap();
        assert!(text.contains("beginning again"), "{text}");
        before
    })
    .await;
    drop(old);
    let (_cluster, client) = restored(&whole, 1, 2).await;
    check_relay(&client, &acknowledged).await;
    let get = v1::GetFileRequest { digest: file.digest, ..Default::default() };
    assert!(client.call(get).await.unwrap().content == content);
}

/// A backup of one node, and the client of that node. Before the backup, `before` is carried out.
async fn saved(before: impl AsyncFnOnce(&Client)) -> (Cluster, Client, PathBuf) {
    let old = prepare(1, 1);
    let (client, place) = (run(&old).await, old.folder().join("backup"));
    deploy(&client, &two_steps("steps")).await;
    before(&client).await;
    said(create(&place, &old.endpoint(1))).await.unwrap();
    (old, client, place)
}

#[tokio::test]
async fn the_folder_of_a_killed_node_gives_a_backup_and_still_starts() {
    let (old, client, _) = saved(async |_| ()).await;
    let (key, place) = (instance(&start(&client, "steps").await), old.folder().join("stopped"));
    let of = |cluster: &Cluster| {
        said(backup("create", &place, &format!("--stopped-node {}", cluster.config(1).display())))
    };
    is_refused(of(&old).await, &["DATA_FOLDER_IN_USE"]);
    is_refused(of(&prepare(1, 1)).await, &["holds no data"]);
    old.kill(1);
    let text = of(&old).await.unwrap();
    assert!(text.contains("stopped node 1") && text.contains("without 0 later"), "{text}");
    look(&restored(&place, 1, 2).await.1, key).await.expect("the backup has it");
    look(&run(&old).await, key).await.expect("the old folder has it");
}

#[tokio::test]
async fn keys_and_positions_go_on_behind_all_that_was_lost_and_requests_are_remembered() {
    let request_id = Some(uuid::Uuid::now_v7().to_string());
    let early =
        v1::StartInstanceRequest { business_key: None, request_id, ..start_of("steps", "") };
    let mut first = 0;
    let (_old, client, place) =
        saved(async |client| first = instance(&client.call(early.clone()).await.unwrap())).await;
    let mut lost = client.call(start_of("steps", "late")).await.unwrap();
    let first_message = async |client: &Client, cursor| {
        client.watch_changes(cursor).await.unwrap().receive().await.unwrap()
    };
    let cursor = first_message(&client, None).await.cursor;
    // The second round restores the same backup again, and loses what the first one has done.
    for generation in [2, 3] {
        let (_cluster, client) = restored(&place, 1, generation).await;
        assert_eq!(instance(&client.call(early.clone()).await.unwrap()), first);
        assert_eq!(code(look(&client, instance(&lost)).await), "INSTANCE_NOT_FOUND");
        assert!(first_message(&client, Some(cursor.clone())).await.missed);
        let again = client.call(start_of("steps", "late")).await.unwrap();
        assert!(again.created && instance(&again) > instance(&lost));
        let v1::Position { partition, index: after } = lost.position.unwrap();
        let feed = v1::ReadFeedRequest { partition: Some(partition), after, ..Default::default() };
        assert_eq!(client.call(feed).await.unwrap().entries[0].instance_key, instance(&again));
        lost = again;
    }
}

#[tokio::test]
async fn only_nodes_of_the_same_restore_and_empty_ones_join_a_restored_cluster() {
    let (old, client, earlier) = saved(async |_| ()).await;
    let (key, place) = (instance(&start(&client, "steps").await), old.folder().join("later"));
    said(create(&place, &old.endpoint(1))).await.unwrap();
    old.kill(1);
    let new = prepare(3, 2);
    for node in [2, 3] {
        restore(&place, &new, node, "").await.unwrap();
        new.spawn(node);
    }
    let logs = async |node, code| {
        within(PATIENCE, code, async || new.printed(node).contains(code).then_some(())).await;
    };
    new.put_back(1, &old.data(1));
    new.spawn(1);
    assert_eq!(new.wait_end(1, PATIENCE).code(), Some(73));
    logs(1, "DATA_FOLDER_OF_ANOTHER_CLUSTER").await;
    configure(&new, 1, 1);
    new.spawn(1);
    logs(2, "PEER_OF_ANOTHER_CLUSTER").await;

    new.kill(1);
    new.wipe(1);
    configure(&new, 1, 2);
    restore(&earlier, &new, 1, "").await.unwrap();
    new.spawn(1);
    logs(2, "two clusters with one name").await;

    new.kill(1);
    std::fs::write(new.data(1).join("restoring"), "").unwrap();
    new.spawn(1);
    logs(1, "DATA_FOLDER_HALF_RESTORED").await;

    new.kill(1);
    new.wipe(1);
    new.spawn(1);
    new.wait_ready();
    look(&new.client_of(1).await.stale(), key).await.expect("the empty node has got it");
}

#[tokio::test]
async fn what_does_not_fit_is_refused_before_anything_changes() {
    let (old, _client, place) = saved(async |_| ()).await;
    let new = prepare(1, 2);
    let refuses = async |more: &str, words: &[&str]| {
        is_refused(restore(&place, &new, 1, more).await, words);
        assert!(!new.data(1).exists(), "{words:?}");
    };
    refuses("--set cluster.id=other", &["BACKUP_FOREIGN", "`saved`"]).await;
    refuses("--set cluster.generation=1", &["BACKUP_GENERATION"]).await;
    refuses("--set cluster.partitions=3", &["BACKUP_OF_OTHER_PARTITIONS", "= 4"]).await;
    refuses("--set node.id=2", &["CONFIG_PEERS"]).await;
    let used = format!("--set node.data={}", old.data(1).display());
    refuses(&used, &["BACKUP_TARGET_NOT_EMPTY"]).await;
    let with = async |name: &str, change: &dyn Fn(Vec<u8>) -> Option<Vec<u8>>, words: &[&str]| {
        let (file, whole) = (place.join(name), std::fs::read(place.join(name)).unwrap());
        std::fs::remove_file(&file).unwrap();
        change(whole.clone()).into_iter().for_each(|it| std::fs::write(&file, it).unwrap());
        is_refused(said(backup("verify", &place, "")).await, words);
        refuses("", words).await;
        std::fs::write(file, whole).unwrap();
    };
    let flipped = |mut bytes: Vec<u8>| {
        *bytes.last_mut()? ^= 1;
        Some(bytes)
    };
    with("000004.piece", &flipped, &["BACKUP_DAMAGED", "000004.piece"]).await;
    with("000002.piece", &|_| None, &["BACKUP_DAMAGED", "000002.piece is missing"]).await;
    let edited = |edit: fn(&mut Value)| {
        move |bytes: Vec<u8>| {
            let mut all = serde_json::from_slice(&bytes).unwrap();
            edit(&mut all);
            Some(all.to_string().into_bytes())
        }
    };
    let shorter = edited(|all| drop(all["content"]["files"].as_array_mut().unwrap().pop()));
    with("backup.json", &shorter, &["BACKUP_DAMAGED", "backup.json"]).await;
    with("backup.json", &edited(|all| *all = json!({})), &["BACKUP_FOREIGN"]).await;
    with("backup.json", &edited(|all| all["quorate_backup"] = json!(2)), &["BACKUP_TOO_NEW"]).await;
    for field in ["store_format", "level"] {
        let newer = |bytes: Vec<u8>| {
            let mut all: Value = serde_json::from_slice(&bytes).unwrap();
            all["content"][field] = json!(1_000);
            let digest = Sha256::digest(all["content"].to_string());
            all["sha256"] = json!(String::from_iter(digest.iter().map(|it| format!("{it:02x}"))));
            Some(all.to_string().into_bytes())
        };
        with("backup.json", &newer, &["BACKUP_TOO_NEW", "1000"]).await;
    }
    is_refused(said(backup("verify", new.folder(), "")).await, &["BACKUP_NOT_FOUND"]);
    is_refused(said(backup("verify", "gs://a/b".as_ref(), "")).await, &["BACKUP_PLACE_INVALID"]);
    restore(&place, &new, 1, "").await.expect("the backup is as it was");
}
