//! Repeats, refusals and the change of endpoints, against servers that answer from a script.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use crate::support::{Script, Turn, hangs_up, nobody, refusal, serve};
use quorate_client::{Client, ErrorKind, JobFailure, Options, api};
use tonic::{Code, Status};
use uuid::Uuid;

async fn client(addresses: Vec<String>) -> Client {
    let options = Options {
        // They only end a hang. Tests count attempts, so a busy machine must not add one.
        call_timeout: Duration::from_secs(60),
        attempt_timeout: Duration::from_secs(20),
        connect_timeout: Duration::from_secs(20),
        ..Options::default()
    };
    Client::connect(addresses, options).await.unwrap()
}

fn resolve() -> api::ResolveIncidentRequest {
    api::ResolveIncidentRequest { incident_key: 1, ..Default::default() }
}

fn ids(script: &Script) -> Vec<Uuid> {
    script.request_ids.lock().unwrap().iter().map(|id| id.parse().unwrap()).collect()
}

#[tokio::test]
async fn a_repeat_keeps_its_request_id() {
    let open = [
        refusal(Code::Unavailable, "UNAVAILABLE"),
        refusal(Code::ResourceExhausted, "OVERLOADED"),
        Status::deadline_exceeded("late"),
        Status::internal("from a proxy"),
        Status::cancelled("from a proxy"),
    ];
    let (address, script) = serve(open.into_iter().map(Turn::Refuse).collect(), vec![]).await;
    let client = client(vec![address]).await;
    assert!(client.call(resolve()).await.unwrap().created);
    let first = ids(&script);
    assert_eq!(first.len(), 6);
    assert!(first.iter().all(|id| *id == first[0]));
    assert_eq!(first[0].get_version_num(), 7);
    client.call(resolve()).await.unwrap();
    assert_ne!(ids(&script)[6], first[0], "another call has another id");
}

#[tokio::test]
async fn a_refusal_is_final() {
    let definite = [
        refusal(Code::FailedPrecondition, "INCIDENT_NOT_OPEN"),
        refusal(Code::Internal, "INSTANCE_QUARANTINED"),
        Status::invalid_argument("no"),
        Status::unimplemented("no"),
    ];
    for status in definite {
        let (address, script) = serve(vec![Turn::Refuse(status.clone())], vec![]).await;
        let error = client(vec![address]).await.call(resolve()).await.unwrap_err();
        let seen = ids(&script);
        assert_eq!(seen.len(), 1, "{status:?}");
        assert_eq!(error.request_id, Some(seen[0].to_string()));
        if let Some(detail) = proto::detail_of(&status) {
            assert_eq!(error.code, detail.code);
            assert_eq!(error.detail.standing.unwrap().instance_key, 42);
        }
    }
}

#[tokio::test]
async fn the_next_endpoint_is_asked_and_then_preferred() {
    let down = Turn::Refuse(refusal(Code::Unavailable, "NODE_NOT_READY"));
    let (weak, weak_script) = serve(vec![down], vec![]).await;
    let (strong, strong_script) = serve(vec![], vec![]).await;
    let client = client(vec![nobody(), hangs_up().await, weak, strong]).await;
    for _ in 0..3 {
        client.call(resolve()).await.unwrap();
    }
    assert_eq!(ids(&weak_script).len(), 1);
    assert_eq!(ids(&strong_script).len(), 3);
    assert_eq!(ids(&weak_script)[0], ids(&strong_script)[0], "the same call, the same id");
}

#[tokio::test]
async fn a_node_that_hangs_costs_one_attempt() {
    let (stuck, stuck_script) = serve(vec![Turn::Hang], vec![]).await;
    let (good, good_script) = serve(vec![], vec![]).await;
    let options = Options { call_timeout: Duration::from_secs(60), ..Options::default() };
    Client::connect(vec![stuck, good], options).await.unwrap().call(resolve()).await.unwrap();
    assert_eq!(ids(&stuck_script), ids(&good_script));
}

#[tokio::test]
async fn the_call_timeout_ends_the_repeats() {
    let options = Options { call_timeout: Duration::from_millis(300), ..Options::default() };
    let client = Client::connect(vec![nobody()], options).await.unwrap();
    let call = tokio::time::timeout(Duration::from_secs(60), client.call(resolve()));
    let error = call.await.expect("the call ends").unwrap_err();
    assert_eq!(error.kind, ErrorKind::Unavailable);
    assert_eq!(error.code, "UNAVAILABLE");
    assert!(error.retryable && error.message.contains("gave up after 0.3 s"), "{error}");
}

#[tokio::test]
async fn addresses_are_checked() {
    for addresses in
        [vec![], vec!["ftp://a:1".to_owned()], vec!["http://".to_owned()], vec!["a b".to_owned()]]
    {
        let error = Client::connect(addresses.clone(), Options::default()).await.unwrap_err();
        assert_eq!(error.kind, ErrorKind::Invalid, "{addresses:?}");
    }
    assert!(Client::connect(vec!["127.0.0.1:7400".to_owned()], Options::default()).await.is_ok());
}

fn job(key: i64) -> proto::v1::Job {
    let variables_json = format!("{{\"n\":{key}}}");
    proto::v1::Job { key, attempt: key as u32 + 10, variables_json, ..proto::v1::Job::default() }
}

#[tokio::test]
async fn a_worker_reports_every_job_with_its_attempt() {
    let (address, script) = serve(vec![], (1..=9).map(job).collect()).await;
    let at_once = Arc::new(AtomicUsize::new(0));
    let at_once_max = Arc::new(AtomicUsize::new(0));
    let (now, most) = (Arc::clone(&at_once), Arc::clone(&at_once_max));
    let handler = move |job: quorate_client::Job| {
        let (now, most) = (Arc::clone(&now), Arc::clone(&most));
        async move {
            most.fetch_max(now.fetch_add(1, Ordering::SeqCst) + 1, Ordering::SeqCst);
            tokio::time::sleep(Duration::from_millis(5)).await;
            now.fetch_sub(1, Ordering::SeqCst);
            match job.key {
                3 => Err(JobFailure::new("no stock")),
                4 => panic!("a bug of the handler"),
                _ => Ok(job.variables),
            }
        }
    };
    let all_reported = {
        let script = Arc::clone(&script);
        async move {
            while script.reported.lock().unwrap().len() < 9 {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
    };
    let worker =
        client(vec![address]).await.worker("pack").parallel(3).wait(Duration::from_millis(50));
    tokio::time::timeout(Duration::from_secs(20), worker.run_until(all_reported, handler))
        .await
        .unwrap()
        .unwrap();
    let mut reported = script.reported.lock().unwrap().clone();
    reported.sort();
    let expected = (1..=9i64).map(|key| {
        let outcome = match key {
            3 => "failed: no stock".to_owned(),
            4 => "failed: the handler panicked".to_owned(),
            _ => format!("{{\"n\":{key}}}"),
        };
        (key, Some(key as u32 + 10), outcome)
    });
    assert_eq!(reported, expected.collect::<Vec<_>>());
    assert!(at_once_max.load(Ordering::SeqCst) <= 3);
    assert_eq!(*script.jobs_asked_max.lock().unwrap(), 3);
}

#[tokio::test]
async fn a_result_that_is_refused_fails_the_attempt() {
    let turns = vec![Turn::Refuse(refusal(Code::InvalidArgument, "INVALID_ARGUMENT"))];
    let (address, script) = serve(turns, vec![job(1)]).await;
    let both_reported = async {
        while script.reported.lock().unwrap().len() < 2 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    let worker = client(vec![address]).await.worker("pack");
    let work = worker.run_until(both_reported, |job| async { Ok(job.variables) });
    tokio::time::timeout(Duration::from_secs(60), work).await.unwrap().unwrap();
    assert_eq!(script.reported.lock().unwrap()[1].2, "failed: INVALID_ARGUMENT: no");
}

#[tokio::test]
async fn an_extending_worker_renews_the_lease_of_a_running_job() {
    let (address, script) = serve(vec![], vec![job(1)]).await;
    let until_sent = |method: &'static str| {
        let script = Arc::clone(&script);
        async move {
            while !script.commands.lock().unwrap().iter().any(|it| it.starts_with(method)) {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
    };
    let renewed = futures::FutureExt::shared(until_sent("UpdateJob"));
    let handler = move |job: quorate_client::Job| {
        let renewed = renewed.clone();
        async move {
            renewed.await;
            Ok(job.variables)
        }
    };
    let worker = client(vec![address]).await.worker("pack").lease(Duration::from_millis(30));
    let working = worker.extending().run_until(until_sent("CompleteJob"), handler);
    tokio::time::timeout(Duration::from_secs(60), working).await.unwrap().unwrap();
    let first = script.commands.lock().unwrap()[0].clone();
    assert!(first.contains("\"attempt\":11") && first.contains("\"lease_ms\":30"), "{first}");
}
