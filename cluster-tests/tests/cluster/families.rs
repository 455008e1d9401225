//! A process that calls itself, on a real server: the others are served beside it, also after a
//! restart; it comes to a limit, and ends with its root.

use std::time::Duration;

use cluster_tests::models::Draft;
use cluster_tests::{Cluster, Load, Settings, eventually, rest, take_turn, within};
use futures::future::join_all;
use proto::v1;
use quorate_client::Client;

use crate::support::*;

/// How many called instances of a family run at once; `ARCHITECTURE.md` lists it.
const FAMILY_MAX: u64 = 10_000;

fn call(id: &str, called: &str) -> String {
    format!(r#"<callActivity id="{id}" calledElement="{called}"/>"#)
}

/// Calls itself twice, side by side.
fn twice() -> Draft {
    Draft::new("twice")
        .parallel("fork")
        .node(&call("a", "twice"))
        .node(&call("b", "twice"))
        .end("done")
        .path("start -> fork -> a -> done")
        .path("fork -> b -> done")
}

/// A number that the server tells of its only partition.
fn gauge(cluster: &Cluster, name: &str) -> Option<u64> {
    let page = rest::get(&format!("{}/metrics", cluster.admin(1))).ok()?;
    let line = page.text.lines().find(|line| line.starts_with(&format!("quorate_{name}{{")))?;
    line.rsplit(' ').next()?.parse().ok()
}

/// Waits for the numbers of running instances and of open parcels, as long as these still change.
async fn until(cluster: &Cluster, what: &str, is_there: impl Fn(u64, u64) -> bool) {
    let mut seen = None;
    while !seen.is_some_and(|(running, left)| is_there(running, left)) {
        tokio::time::sleep(Duration::from_millis(500)).await;
        let changed = within(Duration::from_secs(120), what, async || {
            let now = gauge(cluster, "instances_running").zip(gauge(cluster, "parcels_open"));
            now.filter(|_| now != seen)
        });
        seen = Some(changed.await);
    }
}

/// Ten callers go through, each with a child of its own.
async fn others_are_served(client: &Client) {
    let callers = join_all((0..10).map(|_| start(client, "caller"))).await;
    for caller in &callers {
        eventually("another process goes on", async || {
            look(client, instance(caller)).await.ok()?.standing.outcome
        })
        .await;
    }
}

/// The oldest instance of a definition that has an incident.
async fn with_an_incident(client: &Client, definition: &str) -> i64 {
    let mut cursor = None;
    loop {
        let page = Some(v1::Page { page_size: 1_000, cursor });
        let list = v1::ListInstancesRequest { page, ..instances_of(definition) };
        let page = client.call(list).await;
        let page = page.expect("they are listed");
        if let Some(found) = page.instances.iter().find(|instance| instance.incident_count > 0) {
            return found.key;
        }
        cursor = Some(page.next_cursor.expect("some instance has an incident"));
    }
}

fn termination(instance_key: i64) -> v1::TerminateInstanceRequest {
    let (reason, act) = (Some("it calls itself".into()), Some(person("root", &["admin"]).into()));
    v1::TerminateInstanceRequest { instance_key, reason, act }
}

#[tokio::test]
async fn a_family_can_be_ended_while_it_grows() {
    take_turn(Load::Heavy);
    let cluster = Cluster::start_with(Settings::quick(1).partitions(1));
    let client = cluster.client().await;
    deploy(&client, &twice()).await;
    let root = instance(&start(&client, "twice").await);
    eventually("the family grows", async || {
        gauge(&cluster, "instances_running").filter(|running| *running > 500)
    })
    .await;
    client.call(termination(root)).await.expect("an administrator may");
    within(Duration::from_secs(60), "the whole family ends", async || {
        gauge(&cluster, "instances_running").filter(|running| *running == 0)
    })
    .await;
}

#[tokio::test]
async fn a_process_that_calls_itself_starves_nobody_and_can_be_ended() {
    take_turn(Load::Heavy);
    let cluster = Cluster::start_with(Settings::quick(1).partitions(1));
    let client = cluster.client().await;
    let child = Draft::new("child").end("done").path("start -> done");
    let caller = Draft::new("caller").node(&call("a", "child")).end("done");
    let caller = caller.path("start -> a -> done");
    for draft in [&twice(), &child, &caller] {
        deploy(&client, draft).await;
    }
    let root = instance(&start(&client, "twice").await);
    eventually("the family grows", async || {
        gauge(&cluster, "instances_running").filter(|running| *running > FAMILY_MAX / 10)
    })
    .await;
    others_are_served(&client).await;
    let running = gauge(&cluster, "instances_running").expect("the node answers");
    assert!(running < FAMILY_MAX, "the others had to wait until the family was complete");

    cluster.kill(1);
    cluster.spawn(1);
    cluster.wait_ready();
    let client = cluster.client().await;
    others_are_served(&client).await;

    until(&cluster, "the family is as large as it may be", |running, left| {
        running > FAMILY_MAX && left == 0
    })
    .await;
    let leaf = with_an_incident(&client, "twice").await;
    let standing = look(&client, leaf).await.expect("it is there").standing;
    let incident = standing.incidents.first().expect("it has one");
    assert_eq!(incident.code, "CALL_FAILED");
    // Whichever limit the call met: how many run at once, or how many stand above.
    let limits = ["10000 called instances", "32 calls stand above"];
    assert!(limits.iter().any(|it| incident.message.contains(it)), "{}", incident.message);
    for said in [root.to_string().as_str(), "terminate"] {
        assert!(incident.message.contains(said), "{}", incident.message);
    }

    client.call(termination(root)).await.expect("an administrator may");
    until(&cluster, "the whole family ends", |running, _| running == 0).await;
    assert_eq!(gauge(&cluster, "incidents_open"), Some(0));
}
