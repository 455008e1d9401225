//! What no real node shows of the functions of release 65b7468: repeats, and a node that is busy.

use std::time::Duration;

use quorate_client::first_release::{self, BackTo, By, Return};
use quorate_client::{Client, JobFailure, Options, api};
use tonic::Code;

use crate::support::{Turn, refusal, serve};

async fn client(address: String) -> Client {
    // They only end a hang. Tests count attempts, so a busy machine must not add one.
    let (call_timeout, attempt_timeout) = (Duration::from_secs(60), Duration::from_secs(20));
    let options = Options {
        call_timeout,
        attempt_timeout,
        waits_when_overloaded: false,
        ..Options::default()
    };
    Client::connect(vec![address], options).await.unwrap()
}

#[tokio::test]
async fn an_old_function_is_repeated_under_the_id_that_its_error_has() {
    let busy = api::ErrorDetail {
        code: "OVERLOADED".into(),
        retry_after_ms: Some(250),
        ..Default::default()
    };
    let turns = [
        refusal(Code::Unavailable, "UNAVAILABLE"),
        proto::status_of(Code::ResourceExhausted, &busy),
    ];
    let (address, script) = serve(turns.map(Turn::Refuse).into(), vec![]).await;
    let client = first_release::Client::from(client(address).await);
    let error =
        client.return_task(7, Return::to(BackTo::Initiator), &By::default()).await.unwrap_err();
    assert_eq!(error.retry_after, Some(Duration::from_millis(250)));
    let id = error.request_id.unwrap().to_string();
    assert_eq!(*script.request_ids.lock().unwrap(), [id.clone(), id]);
}

#[tokio::test]
async fn a_business_error_of_today_is_thrown_by_the_old_function() {
    let (address, script) = serve(vec![], vec![]).await;
    let failure = JobFailure { error_code: Some("NO_STOCK".into()), ..JobFailure::new("empty") };
    client(address).await.fail_job(7, Some(1), failure).await.unwrap();
    let sent = script.commands.lock().unwrap().join("\n");
    assert!(sent.starts_with("ThrowError ") && sent.contains("NO_STOCK"), "{sent}");
}
