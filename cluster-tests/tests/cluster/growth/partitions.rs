//! Partitions are added twice, while requests go on. Old names keep their instances, and the new partitions
//! can do all that the old ones can.

use super::*;
use crate::backup::{check_relay, deploy_relay, under_traffic};

/// Instances that are started with each number of partitions. They are enough to reach all.
const NAMES: u32 = 60;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn added_partitions_take_new_names_and_old_names_keep_their_instances() {
    take_turn(Load::Heavy);
    let cluster = Cluster::start_with(settings(3, 2));
    let client = client_of_all(&cluster, OPEN).await;
    prepare_company(&client).await;
    let mut started = start_names(&client, "steps", 0..NAMES).await;
    let listeners = start_names(&client, "listener", 0..8).await;
    // Its receiver will live in a partition that is not there yet.
    for number in (NAMES..2 * NAMES).step_by(2) {
        client.call(message(number)).await.unwrap();
    }

    for count in [3, 5] {
        // Each start goes to all nodes at once, so it meets the growth on different ways.
        let numbers = started.len() as u32..started.len() as u32 + NAMES;
        let racing = cluster.ids().map(async |node| {
            let (client, mut keys) = (client_as(&cluster, &[node], OPEN).await, Vec::new());
            for number in numbers.clone() {
                keys.extend(start_names(&client, "steps", number..number + 1).await);
            }
            keys
        });
        let order = format!("cluster partitions {count}");
        let (raced, _) = tokio::join!(join_all(racing), quorate(&cluster, OPEN, &order));
        assert!(raced.iter().all(|it| *it == raced[0]), "{raced:?}");
        started.extend(&raced[0]);
        let new = start_names(&client, "steps", numbers.end..numbers.end + NAMES).await;
        for with_key_or_request_id in [&new[..], &new[1..]] {
            assert_eq!(
                partitions_of(with_key_or_request_id.iter().step_by(2)),
                (0..count).collect()
            );
        }
        started.extend(new);
        assert_eq!(start_names(&client, "steps", 0..started.len() as u32).await, started);
    }
    assert_eq!(keys(&client, "steps").await, started.iter().copied().collect());
    assert_eq!(placed(&cluster, OPEN, 0).await.len(), 5);
    wrong_orders_change_nothing(&client).await;
    the_company_is_in_each_partition(&client).await;
    messages_and_signals_reach_each_partition(&client, listeners).await;

    // The files still say that there are two partitions.
    cluster.ids().for_each(|node| cluster.kill(node));
    cluster.wipe(3);
    cluster.ids().for_each(|node| cluster.spawn(node));
    cluster.wait_ready();
    let client = client_as(&cluster, &[3], OPEN).await;
    assert_eq!(start_names(&client, "steps", 0..started.len() as u32).await, started);
    an_export_has_all_and_an_import_makes_each_once(&cluster, started.len()).await;
}

/// Models, a directory and a rule of the company.
async fn prepare_company(client: &Client) {
    deploy(client, &two_steps("steps")).await;
    let spend = Draft::new("spend").user("check", "staff").end("approved");
    // The second version must reach new partitions beside the first.
    deploy(client, &spend.clone().path("start -> check -> approved")).await;
    deploy(client, &spend.user("more", "staff").path("start -> check -> more -> approved")).await;
    let catch = |id: &str, inside: &str| {
        format!(r#"<intermediateCatchEvent id="{id}">{inside}</intermediateCatchEvent>"#)
    };
    let listener = Draft::new("listener")
        .node(&catch("signal", r#"<signalEventDefinition signalRef="go"/>"#))
        .node(&catch("message", r#"<messageEventDefinition messageRef="paid"/>"#))
        .end("done");
    let (name, file) = listener.path("start -> signal -> message -> done").file();
    let names = r#"<signal id="go" name="go"/><message id="paid" name="paid"/><process "#;
    let file = String::from_utf8(file).unwrap().replace("<process ", names);
    client.call(deployment(vec![(name, file.into())])).await.unwrap();
    client.call(early_signal()).await.unwrap();
    let people = json!({"people": [{"id": "ann"}, {"id": "cleo", "roles": ["CFO"]}]});
    let content = people.to_string().into();
    client.call(v1::ImportDirectoryRequest { content, ..Default::default() }).await.unwrap();
    let rule = json!({"id": "cfo", "kind": "approval", "roles": ["CFO"], "processes": ["spend"]});
    client.call_json("SetRule", rule).await.unwrap();
}

/// It is sent before any instance listens.
fn early_signal() -> v1::BroadcastSignalRequest {
    let (name, variables_json) = ("go".into(), r#"{"early":true}"#.into());
    v1::BroadcastSignalRequest { request_id: Some(request_id("early")), name, variables_json }
}

fn message(number: u32) -> v1::PublishMessageRequest {
    v1::PublishMessageRequest {
        name: "paid".into(),
        correlation_key: Some(format!("listener-{number}")),
        message_id: Some(number.to_string()),
        time_to_live_ms: 600_000,
        ..Default::default()
    }
}

async fn wrong_orders_change_nothing(client: &Client) {
    let order = |count| client.call(v1::AddPartitionsRequest { count, wait_ms: 0 });
    assert_eq!(code(order(4).await), "OPERATION_NOT_POSSIBLE");
    for count in [0, 257, 65_541] {
        assert_eq!(code(order(count).await), "INVALID_ARGUMENT", "{count}");
    }
    for count in [None, Some(1), Some(4)] {
        let replicas = client.call(v1::SetReplicasRequest { count, wait_ms: 0 });
        assert_eq!(code(replicas.await), "INVALID_ARGUMENT", "{count:?}");
    }
    let repeated = order(5).await.unwrap();
    assert_eq!(
        (repeated.partitions.len(), repeated.moving, repeated.adding_up_to),
        (5, false, None)
    );
}

/// Only with the rule is ann's approval too little, and only with the directory is cleo's enough.
async fn the_company_is_in_each_partition(client: &Client) {
    for (user, incidents) in [("ann", &["RULE_BROKEN"][..]), ("cleo", &[])] {
        let (mut seen, mut numbers) = (BTreeSet::new(), 0..NAMES);
        while seen.len() < 5 {
            let name = format!("{user}-{}", numbers.next().expect("keys reach each partition"));
            let start = v1::StartInstanceRequest { version: Some(1), ..start_of("spend", &name) };
            let key = client.call(start).await.unwrap().instance_key;
            if seen.insert(partition_of(key)) {
                let reply = approve(client, key, "check", user).await;
                let found = Vec::from_iter(standing(&reply).incidents.iter().map(|it| &it.code));
                assert_eq!(found, incidents, "partition {}", partition_of(key));
                assert_eq!(standing(&reply).outcome.is_some(), incidents.is_empty());
            }
        }
    }
    deploy(client, &two_steps("later")).await;
    assert_eq!(partitions_of(&start_names(client, "later", 0..NAMES).await).len(), 5);
}

/// The listeners with a business key end. `old` were started before the growth.
async fn messages_and_signals_reach_each_partition(client: &Client, old: Vec<i64>) {
    let new = start_names(client, "listener", NAMES..2 * NAMES).await;
    assert_eq!(partitions_of(new.iter().step_by(2)).len(), 5);
    let named = Vec::from_iter(old.iter().step_by(2).chain(new.iter().step_by(2)));
    for number in (0..old.len() as u32).step_by(2) {
        client.call(message(number)).await.unwrap();
    }
    client.call(early_signal()).await.unwrap();
    // A signal is lost on an instance that has not subscribed yet.
    within(PATIENCE, "each listener gets its signal and its message", async || {
        client
            .call(v1::BroadcastSignalRequest { name: "go".into(), ..Default::default() })
            .await
            .ok()?;
        for key in &named {
            look(client, **key).await.ok()?.standing.outcome?;
        }
        Some(())
    })
    .await;
    for key in new.iter().step_by(2) {
        let has_it = look(client, *key).await.unwrap().variables.contains_key("early");
        assert!(!has_it, "a repeat has reached partition {}", partition_of(*key));
    }
}

async fn an_export_has_all_and_an_import_makes_each_once(old: &Cluster, count: usize) {
    let file = old.folder().join("export.jsonl");
    let file = file.display();
    quorate(old, OPEN, &format!("export {file} --definition steps")).await;
    let import = async |into: &Cluster, state: &str| {
        let said = quorate(into, OPEN, &format!("import {file} -o json --timeout 90s")).await;
        let last =
            serde_json::Deserializer::from_str(&said).into_iter::<serde_json::Value>().last();
        assert_eq!(last.unwrap().unwrap()[state], count, "{state}");
    };
    import(old, "unchanged").await;
    let new = Cluster::start_with(settings(1, 2));
    let client = client_of_all(&new, OPEN).await;
    quorate(&new, OPEN, "cluster partitions 3").await;
    import(&new, "imported").await;
    quorate(&new, OPEN, "cluster partitions 4").await;
    import(&new, "unchanged").await;
    let imported = keys(&client, "steps").await;
    assert_eq!(imported.len(), count);
    for number in (0..NAMES).step_by(2) {
        // The answer names the imported instance, or refuses the other payload. It makes no second one.
        let _either = client.call(start_of("steps", &format!("steps-{number}"))).await;
    }
    assert_eq!(keys(&client, "steps").await, imported);
}

/// Instances start each other by messages, signals and calls. None of these may be lost or taken twice.
#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_instances_send_each_other_arrives_once_while_partitions_are_added() {
    take_turn(Load::Heavy);
    let cluster = Cluster::start_with(settings(1, 2));
    let client = client_of_all(&cluster, OPEN).await;
    deploy_relay(&client).await;
    let acknowledged = under_traffic(&client, async |acknowledged| {
        for count in [3, 6] {
            quorate(&cluster, OPEN, &format!("cluster partitions {count}")).await;
            let has_all =
                async || (partitions_of(&*acknowledged.borrow()).len() == count).then_some(());
            within(PATIENCE, "askers start in each partition", has_all).await;
        }
        acknowledged.borrow().clone()
    })
    .await;
    check_relay(&client, &acknowledged).await;
}
