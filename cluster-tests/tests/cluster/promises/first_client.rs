//! Programs that were written against the Rust client of 65b7468 compile, and run on today's node.

use std::time::Duration;

use cluster_tests::Cluster;
use quorate_client::api::InstanceStatus;
use quorate_client::{Client, InstanceFilter, Options, Page};

mod examples {
    include!("../../../releases/65b7468/client/examples.rs.txt");
}

mod every_function {
    include!("../../../releases/65b7468/client/every_function.rs.txt");
}

#[expect(clippy::result_large_err, reason = "the program is frozen")]
mod old_shapes {
    use ::quorate_client::first_release as quorate_client;

    include!("../../../releases/65b7468/client/old_shapes.rs.txt");
}

/// The programs wait for conditions without a deadline of their own.
async fn in_time<T>(program: impl Future<Output = T>) -> T {
    tokio::time::timeout(Duration::from_secs(600), program).await.expect("the program ends")
}

#[tokio::test]
async fn every_old_function_works_without_a_change() {
    let cluster = Cluster::start(1);
    in_time(Box::pin(every_function::run(cluster.endpoint(1)))).await.unwrap();
}

#[tokio::test]
async fn one_import_gives_errors_and_replies_their_old_shapes() {
    let cluster = Cluster::start(1);
    in_time(Box::pin(old_shapes::run(cluster.endpoint(1)))).await.unwrap();
}

#[tokio::test]
async fn the_examples_of_the_old_documentation_finish_an_expense() {
    let cluster = Cluster::start(1);
    let client = Client::connect(vec![cluster.endpoint(1)], Options::default()).await.unwrap();
    let models = include_bytes!("../../../releases/65b7468/client/models.bpmn");
    client.deploy(vec![("models.bpmn".into(), models.to_vec())]).await.unwrap();
    Box::pin(examples::client(vec![cluster.endpoint(1)])).await.unwrap();
    let worker = tokio::spawn(examples::worker(client.clone()));
    let finished = InstanceFilter { status: InstanceStatus::Finished, ..Default::default() };
    let found = in_time(Box::pin(async {
        loop {
            let mut page = client.list_instances(finished.clone(), Page::default()).await.unwrap();
            match page.instances.pop() {
                Some(found) => return found,
                None => tokio::time::sleep(Duration::from_millis(20)).await,
            }
        }
    }))
    .await;
    worker.abort();
    assert_eq!(found.business_key(), "trip-17");
    assert_eq!(client.get_instance(found.key).await.unwrap().variables["receipts_ok"], true);
}
