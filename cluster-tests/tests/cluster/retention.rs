//! Finished instances are exported and removed when their time is over, and nothing else is.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use cluster_tests::models::Draft;
use cluster_tests::{Cluster, Load, Settings, eventually, replicas, take_turn};
use futures::future::join_all;
use proto::v1;
use quorate_client::Client;
use serde_json::Value;

use crate::support::*;

fn removing(nodes: usize, export: &Path) -> Settings {
    let settings = Settings::quick(nodes).with("retention", "keep_finished", r#""PT0S""#);
    settings.with("retention", "export", format!("{export:?}"))
}

fn with_policies(id: &str, policies: &str) -> Draft {
    Draft::new(id)
        .node(&format!("<extensionElements><quorate:policies {policies}/></extensionElements>"))
        .end("done")
}

fn exported(folder: &Path) -> BTreeMap<i64, Value> {
    let mut found = BTreeMap::new();
    for file in std::fs::read_dir(folder).unwrap() {
        let text = std::fs::read_to_string(file.unwrap().path()).unwrap();
        for line in text.split_inclusive('\n').filter(|line| line.ends_with('\n')) {
            let line: Value = serde_json::from_str(line).unwrap();
            found.insert(line["standing"]["instance_key"].as_str().unwrap().parse().unwrap(), line);
        }
    }
    found
}

async fn until_left(client: &Client, definition: &str, count: usize) {
    eventually("the others are removed", async || {
        (replicas::list(client, definition).await.ok()?.len() == count).then_some(())
    })
    .await;
}

#[tokio::test]
async fn every_removed_instance_is_exported_though_leaders_are_killed() {
    take_turn(Load::Heavy);
    let export = tempfile::tempdir().unwrap();
    let cluster = Cluster::start_with(removing(3, export.path()));
    let client = cluster.client().await;
    deploy(&client, &Draft::new("short").user("a", "staff").end("done").path("start -> a -> done"))
        .await;
    let running = instance(&start(&client, "short").await);
    let request = |number: u32| v1::StartInstanceRequest {
        variables_json: amount(7),
        ..start_of("short", &number.to_string())
    };
    let mut finished = BTreeSet::new();
    for round in 0..3 {
        let approvals = (round * 200..(round + 1) * 200).map(async |number| {
            let started = client.call(request(number)).await.unwrap();
            instance(
                &complete(&client, at(standing(&started), "a"), staff("ann"), "approve")
                    .await
                    .unwrap(),
            )
        });
        finished.extend(join_all(approvals).await);
        eventually("the removal begins", async || {
            (exported(export.path()).len() > round as usize * 200).then_some(())
        })
        .await;
        let leader = eventually("a leader", async || cluster.leader(0).await).await;
        cluster.kill(leader);
        cluster.spawn(leader);
        cluster.wait_ready();
    }
    for node in cluster.ids() {
        until_left(&cluster.client_of(node).await.stale(), "short", 1).await;
    }
    let lines = exported(export.path());
    assert!(lines.keys().eq(&finished));
    for line in lines.values() {
        let kinds: Vec<_> =
            line["trace"].as_array().unwrap().iter().map(|it| &it["kind"]).collect();
        assert!(kinds[0] == "process.started" && kinds[kinds.len() - 1] == "process.finished");
        assert_eq!(line["variables"]["amount"], 7);
    }
    assert_eq!(code(look(&client, *finished.first().unwrap()).await), "INSTANCE_NOT_FOUND");
    assert_eq!(code(client.call(request(0)).await), "ALREADY_STARTED", "the business key stays");
    let feed = client
        .call(v1::ReadFeedRequest { partition: Some(0), ..Default::default() })
        .await
        .unwrap();
    assert!(feed.removed_until > 0 && feed.entries.iter().all(|it| it.instance_key == running));
    assert!(feed.next_after >= feed.removed_until, "a caller hears of a loss once");
}

#[tokio::test]
async fn what_is_still_needed_or_not_exported_stays() {
    let folder = tempfile::tempdir().unwrap();
    let export = folder.path().join("export");
    let cluster = Cluster::start_with(removing(1, &export).partitions(1));
    std::fs::write(&export, "a file is in the way").unwrap();
    let client = cluster.client().await;
    let kept = [
        ("ever", r#"keepFinished="forever""#),
        ("year", r#"keepFinished="P1Y""#),
        ("revocable", r#"revokeDays="1""#),
    ];
    for (id, policies) in kept.into_iter().chain([("child", "")]) {
        deploy(&client, &with_policies(id, policies).path("start -> done")).await;
        start(&client, id).await;
    }
    let caller =
        with_policies("caller", "").node(r#"<callActivity id="c" calledElement="child"/>"#);
    deploy(&client, &caller.user("a", "staff").path("start -> c -> a -> done")).await;
    let caller = instance(&start(&client, "caller").await);

    eventually("the export fails", async || cluster.printed(1).find("removal_waits")).await;
    until_left(&client, "child", 2).await;
    std::fs::remove_file(&export).unwrap();
    until_left(&client, "child", 1).await;
    assert!(exported(&export).values().all(|line| line["standing"]["parent_key"].is_null()));

    client.call(completion(v1::TaskName::at(caller, "a"), staff("ann"))).await.unwrap();
    until_left(&client, "child", 0).await;
    assert_eq!(exported(&export).len(), 3);
    for (id, _) in kept {
        assert_eq!(replicas::list(&client, id).await.unwrap().len(), 1, "{id}");
    }
}

#[tokio::test]
async fn a_feed_says_what_it_lacks_while_a_long_history_is_removed() {
    take_turn(Load::Heavy);
    let cluster = Cluster::start_with(Settings::quick(1).partitions(1));
    let client = cluster.client().await;
    deploy(
        &client,
        &with_policies("long", r#"keepFinished="PT0S""#)
            .user("a", "staff")
            .path("start -> a -> done"),
    )
    .await;
    let key = instance(&start(&client, "long").await);
    for number in 0..150 {
        client.call(set(key, format!(r#"{{"text":"{number:020000}"}}"#))).await.unwrap();
    }
    let done = client.call(completion(v1::TaskName::at(key, "a"), staff("ann"))).await.unwrap();
    let after = done.position.unwrap().index - 1;
    let read = v1::ReadFeedRequest { partition: Some(0), after, ..Default::default() };
    let empty = eventually("the last step is gone", async || {
        client.call(read.clone()).await.ok().filter(|page| page.entries.is_empty())
    })
    .await;
    assert!(empty.removed_until > after);
}
