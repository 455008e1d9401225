//! The backups that a cluster takes by itself, its shipped log, and restores to a point in time.

use cluster_tests::rest;
use rand::{Rng, SeedableRng};

use super::*;

const KEY: &str = "a key with more than thirty-two characters";

fn now_ms() -> i64 {
    jiff::Timestamp::now().as_millisecond()
}

/// Gives all nodes a place. `more` are further settings of `[backup]`.
fn schedule(cluster: &Cluster, place: &Path, more: &str) {
    for node in cluster.ids() {
        configure(cluster, node, 1);
        let text = std::fs::read_to_string(cluster.config(node)).unwrap();
        let text = format!("{text}\n[backup]\nplace = {place:?}\n{more}\n");
        std::fs::write(cluster.config(node), text).unwrap();
    }
}

/// Waits until some node says that a metric has passed the present time.
pub(crate) async fn passes_now(cluster: &Cluster, metric: &str) {
    let (now, start) = (now_ms(), format!("quorate_backup_{metric}_seconds "));
    let of = |node| {
        let all = rest::get(&format!("{}/metrics", cluster.admin(node))).ok()?.text;
        all.lines().find_map(|it| it.strip_prefix(&start)?.parse::<f64>().ok())
    };
    let has_passed = || cluster.ids().filter_map(of).any(|it| it * 1e3 > now as f64 + 1.0);
    within(PATIENCE, metric, async || has_passed().then_some(())).await;
}

async fn logs(cluster: &Cluster, word: &str) {
    within(PATIENCE, word, async || cluster.printed(1).contains(word).then_some(())).await;
}

/// All files below a folder whose path has this part.
fn files(folder: &Path, part: &str) -> BTreeSet<PathBuf> {
    let entries = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|it| it.path());
    let all = entries.flat_map(|it| if it.is_dir() { files(&it, part) } else { [it].into() });
    all.filter(|it| it.to_str().unwrap().contains(part) && it.extension().is_none()).collect()
}

fn bytes(files: &BTreeSet<PathBuf>) -> u64 {
    files.iter().filter_map(|it| it.metadata().ok()).map(|it| it.len()).sum()
}

/// The time that a restore says it has reached.
pub(crate) fn reached(said: &str) -> jiff::Timestamp {
    said.split_once("--until ").unwrap().1.split_whitespace().next().unwrap().parse().unwrap()
}

fn until(ms: i64) -> String {
    format!("--until {}", jiff::Timestamp::from_millisecond(ms).unwrap())
}

#[tokio::test]
async fn a_lost_site_comes_back_with_exactly_what_was_acknowledged_up_to_a_cut() {
    take_turn(Load::Heavy);
    let (old, place) = (prepare(3, 1), tempfile::tempdir().unwrap());
    schedule(&old, place.path(), "log_every_ms = 200");
    let client = run(&old).await;
    deploy_relay(&client).await;
    passes_now(&old, "shipped").await;
    // Each start, with the times at which it was sent and acknowledged.
    let starts = RefCell::new(Vec::new());
    let write = async |_| {
        loop {
            let (order, sent) = (uuid::Uuid::now_v7().to_string(), now_ms());
            let variables_json = json!({ "order": order }).to_string();
            let start = v1::StartInstanceRequest { variables_json, ..start_of("asker", &order) };
            let key = instance(&client.call(start).await.expect("it starts"));
            starts.borrow_mut().push((key, sent, now_ms()));
            let has_ended = async || look(&client, key).await.ok()?.standing.outcome.map(drop);
            within(PATIENCE, "the asker ends", has_ended).await;
        }
    };
    let progress = async || {
        let count = starts.borrow().len() + 16;
        within(PATIENCE, "askers start", async || (starts.borrow().len() > count).then_some(()))
            .await;
        passes_now(&old, "shipped").await;
    };
    let faults = async {
        progress().await;
        let shipper = within(PATIENCE, "a node leads", async || old.leader(0).await).await;
        old.kill(shipper);
        progress().await;
        let earlier = now_ms();
        old.spawn(shipper);
        progress().await;
        let lost = now_ms();
        old.ids().for_each(|node| old.kill(node));
        (earlier, lost)
    };
    let (earlier, lost) = tokio::select! {
        times = faults => times,
        _ = join_all((0..8).map(write)) => unreachable!(),
    };
    let verified = said(backup("verify", place.path(), "")).await.unwrap();
    assert!(verified.contains("whole: 1 backup"), "a new leader needs no new backup: {verified}");

    for (nodes, wish, limit) in
        [(2, "--until latest".to_owned(), lost), (1, until(earlier), earlier)]
    {
        let new = prepare(nodes, 2);
        let at = reached(&restore(place.path(), &new, 1, &wish).await.unwrap());
        for node in new.ids().skip(1) {
            let said = restore(place.path(), &new, node, &format!("--until {at}")).await;
            assert_eq!(reached(&said.unwrap()), at);
        }
        let (client, at, starts) = (run(&new).await, at.as_millisecond(), starts.borrow().clone());
        assert!(at > limit - 10_000 && (at <= earlier) == (limit == earlier));
        // The clock of a cluster differs from this one by its rounding.
        let before = Vec::from_iter(starts.iter().filter(|it| it.2 < at - 5).map(|it| it.0));
        assert!(before.len() > 16);
        check_relay(&client, &before).await;
        let askers = listed(&client, "asker").await.0;
        assert!(starts.iter().all(|it| it.1 <= at + 5 || !askers.contains(&it.0)));
    }
}

#[tokio::test]
async fn backups_are_encrypted_and_incremental_and_only_some_are_kept() {
    let (old, folder) = (prepare(1, 1), tempfile::tempdir().unwrap());
    let [place, key, other] = ["place", "key", "other"].map(|it| folder.path().join(it));
    std::fs::write(&key, KEY).unwrap();
    std::fs::write(&other, KEY.to_uppercase()).unwrap();
    let [with_key, with_other] = [&key, &other].map(|it| format!("--key-file {}", it.display()));
    let settings = format!("every_seconds = 1\nkeep = 2\nlog_every_ms = 0\nkey_file = {key:?}");
    schedule(&old, &place, &settings);
    let (client, mut content) = (run(&old).await, vec![0; 6 << 20]);
    rand::rngs::StdRng::seed_from_u64(1).fill_bytes(&mut content[..5 << 20]);
    let file = client.call(v1::PutFileRequest { content: content.clone() }).await.unwrap();
    client
        .call(v1::PutFileRequest { content: content.iter().map(|it| !it).collect() })
        .await
        .unwrap();
    passes_now(&old, "newest").await;
    let first = files(&place, "/pieces/");
    deploy(&client, &two_steps("steps")).await;
    let key = instance(&start(&client, "steps").await);
    passes_now(&old, "newest").await;
    let added = bytes(&(&files(&place, "/pieces/") - &first));
    assert!((1..9 << 20).contains(&added), "{added}");
    passes_now(&old, "newest").await;
    let is_tidy = || files(&place, "/backups/").len() == 2 && files(&place, "/claims/").len() == 1;
    within(PATIENCE, "old ones are removed", async || is_tidy().then_some(())).await;
    old.kill(1);
    let pieces = files(&place, "/pieces/");
    assert!(bytes(&pieces) < 12 << 20 && !first.is_subset(&pieces));
    let is_plain = |it| std::fs::read(it).unwrap()[..].windows(16).any(|it| *it == content[..16]);
    assert!(!pieces.iter().any(is_plain) && files(&place, "/log/").is_empty());

    let listed = said(backup("list", &place, &with_key)).await.unwrap();
    assert_eq!(listed.matches("\n  backup ").count(), 2, "{listed}");
    let new = prepare(1, 2);
    is_refused(restore(&place, &new, 1, "").await, &["BACKUP_KEY_WRONG", "--key-file"]);
    is_refused(restore(&place, &new, 1, &with_other).await, &["BACKUP_KEY_WRONG", "another key"]);
    let early = format!("{with_key} {}", until(1));
    is_refused(restore(&place, &new, 1, &early).await, &["BACKUP_NOT_FOUND", "a later time"]);
    restore(&place, &new, 1, &with_key).await.unwrap();
    let client = run(&new).await;
    look(&client, key).await.expect("the backup has it");
    let get = v1::GetFileRequest { digest: file.digest, ..Default::default() };
    assert!(client.call(get).await.unwrap().content == content);

    a_place_in_disorder_gets_a_whole_backup(&old, &place, &with_key).await;
}

/// A piece is missing, a node was killed in the middle of a backup, and a file can't be removed.
async fn a_place_in_disorder_gets_a_whole_backup(old: &Cluster, place: &Path, with_key: &str) {
    let pieces = files(place, "/pieces/");
    let largest = pieces.iter().max_by_key(|it| it.metadata().unwrap().len()).unwrap();
    std::fs::remove_file(largest).unwrap();
    is_refused(said(backup("verify", place, with_key)).await, &["BACKUP_DAMAGED", "is missing"]);
    let archive = largest.ancestors().nth(2).unwrap();
    let half = ["claims/0000009999-00000000", "pieces/0000009999-00000000-half"]
        .map(|it| archive.join(it));
    half.iter().for_each(|it| std::fs::write(it, "").unwrap());
    std::fs::create_dir(archive.join("pieces/0000000000-00000000-locked")).unwrap();
    old.spawn(1);
    logs(old, "backup_not_removed").await;
    old.kill(1);
    assert!(!half.iter().any(|it| it.exists()));
    restore(place, &prepare(1, 2), 1, with_key).await.unwrap();
}

#[tokio::test]
async fn a_place_whose_mount_was_away_gets_all_that_it_has_missed() {
    let (old, folder) = (prepare(1, 1), tempfile::tempdir().unwrap());
    let [link, place, below] = ["link", "place", "below"].map(|it| folder.path().join(it));
    let mut keys = Vec::new();
    for target in [&place, &below, &place] {
        std::fs::create_dir_all(target).unwrap();
        mount(target, &link);
        if keys.is_empty() {
            schedule(&old, &link, "log_every_ms = 100");
            deploy(&run(&old).await, &two_steps("steps")).await;
        }
        // One round may have begun before the mount changed.
        passes_now(&old, "shipped").await;
        keys.push(instance(&start(&old.client().await, "steps").await));
        passes_now(&old, "shipped").await;
    }
    old.kill(1);
    assert!(old.printed(1).contains("check that the place is mounted"));
    let new = prepare(1, 2);
    restore(&place, &new, 1, "").await.unwrap();
    let restored = listed(&run(&new).await, "steps").await.0;
    assert!(keys.iter().all(|it| restored.contains(it)), "{restored:?}");
}

/// The link is never missing, or the node would make a folder of its name.
fn mount(target: impl AsRef<Path>, link: &Path) {
    std::os::unix::fs::symlink(target, link.with_extension("new")).unwrap();
    std::fs::rename(link.with_extension("new"), link).unwrap();
}

#[tokio::test]
async fn the_log_outlasts_an_absent_place_and_a_gap_is_never_bridged() {
    let (old, folder) = (prepare(1, 1), tempfile::tempdir().unwrap());
    let [link, place] = ["link", "place"].map(|it| folder.path().join(it));
    let mount = |target: &str| mount(target, &link);
    let configure = |is_on: bool| {
        schedule(&old, if is_on { &link } else { Path::new("") }, "log_every_ms = 100");
        let text = std::fs::read_to_string(old.config(1)).unwrap();
        let text = text.replace("[raft]", "[raft]\nsnapshot_bytes = 1\nkeep_bytes = 0");
        std::fs::write(old.config(1), text).unwrap();
    };
    let starts = async |client: &Client| {
        let key = instance(&start(client, "steps").await);
        passes_now(&old, "shipped").await;
        key
    };
    std::fs::create_dir(&place).unwrap();
    mount("place");
    configure(true);
    let client = run(&old).await;
    deploy(&client, &two_steps("steps")).await;
    starts(&client).await;
    within(PATIENCE, "an idle cluster writes nothing", async || {
        let before = files(&place, "");
        passes_now(&old, "shipped").await;
        (files(&place, "") == before).then_some(())
    })
    .await;

    mount("nowhere");
    let waited = instance(&start(&client, "steps").await);
    logs(&old, "BACKUP_PLACE_FAILED").await;
    mount("place");
    passes_now(&old, "shipped").await;
    starts(&client).await;
    assert_eq!(files(&place, "/backups/").len(), 1);

    old.kill(1);
    configure(false);
    let (missed, in_gap) = (instance(&start(&run(&old).await, "steps").await), now_ms());
    let url = format!("{}/metrics", old.admin(1));
    let is_empty = |it: &&str| it.starts_with("quorate_partition_log_bytes") && it.ends_with(" 0");
    let are_purged = || rest::get(&url).unwrap().text.lines().filter(is_empty).count() == 4;
    within(PATIENCE, "the logs are purged", async || are_purged().then_some(())).await;
    old.stop(1);
    configure(true);
    let client = run(&old).await;
    passes_now(&old, "shipped").await;
    logs(&old, "BACKUP_GAP").await;
    let last = starts(&client).await;
    old.kill(1);

    let new = prepare(1, 2);
    let text = restore(&place, &new, 1, &until(in_gap)).await.unwrap();
    assert!(text.contains("warning: the log has a gap"), "{text}");
    let keys = listed(&run(&new).await, "steps").await.0;
    assert!(keys.len() == 3 && keys.contains(&waited) && !keys.contains(&missed));
    let new = prepare(1, 2);
    assert!(!restore(&place, &new, 1, "").await.unwrap().contains("warning"));
    let keys = listed(&run(&new).await, "steps").await.0;
    assert!(keys.len() == 5 && keys.contains(&missed) && keys.contains(&last));
    a_missing_segment_and_a_second_cluster_are_refused(&place, in_gap).await;
}

/// The first chain of the place ends before `in_gap`, and has at least two segments behind its backup.
async fn a_missing_segment_and_a_second_cluster_are_refused(place: &Path, in_gap: i64) {
    let first = files(place, "/log/0000000001-");
    std::fs::remove_file(first.iter().nth_back(1).unwrap()).unwrap();
    let (words, new) = (["BACKUP_DAMAGED", "is whole up to"], prepare(1, 2));
    is_refused(said(backup("verify", place, "")).await, &words);
    is_refused(restore(place, &new, 1, &until(in_gap)).await, &words);
    assert!(!new.data(1).exists());

    let archive = std::fs::read_dir(place).unwrap().next().unwrap().unwrap().path();
    let second = place.join("generation-1-0/backups");
    std::fs::create_dir_all(&second).unwrap();
    std::fs::write(second.join("0000000001-00000000"), "").unwrap();
    is_refused(restore(place, &new, 1, "").await, &["BACKUP_AMBIGUOUS", "generation-1-0"]);
    restore(&archive, &new, 1, "").await.unwrap();
}
