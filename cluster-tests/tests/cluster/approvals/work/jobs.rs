//! Leases, priorities, results in bulk, and workers that go away.

use cluster_tests::eventually;
use proto::v1;

use super::*;

/// Instances with one job of the type `id`, one for each priority.
fn jobs(id: &str, priorities: &[i64]) -> Vec<Case> {
    let caught =
        r#"<boundaryEvent id="caught" attachedToRef="job"><errorEventDefinition/></boundaryEvent>"#;
    good(deploy(
        &Draft::new(id)
            .job("job", id, r#"camunda:jobPriority="${p}""#)
            .node(caught)
            .end("done")
            .end("other")
            .path("start -> job -> done")
            .path("caught -> other"),
    ));
    priorities.iter().map(|p| Case::of(id, json!({"p": p, "large": "unwanted"}))).collect()
}

fn update(job: &Value, lease_ms: u64) -> rest::Answer {
    post(
        &format!("/v1/jobs/{}/update", text(&job["key"])),
        &json!({"attempt": job["attempt"], "lease_ms": lease_ms}),
    )
}

#[test]
fn higher_priorities_come_first_from_all_partitions_with_the_wanted_variables() {
    let mut priorities = [0, 5, -3, 5_000_000_000, 1, 0, 9, -8, 2, 7];
    jobs("priorities", &priorities);
    assert_eq!(list("jobs", "job_type=priorities&state=unserved").len(), 10);
    priorities.sort_by_key(|it| -it);
    assert_eq!(
        list("jobs", "job_type=priorities&sort=priority&descending=true")
            .iter()
            .map(|it| it["priority"].clone())
            .collect::<Vec<_>>(),
        priorities
    );
    for p in priorities {
        let leased = good(post(
            "/v1/jobs/activate",
            &json!({"job_type": "priorities", "worker": "w", "fetch": ["p"]}),
        ));
        assert_eq!(leased["jobs"][0]["variables"], json!({"p": p}));
        assert_eq!(list("jobs", "job_type=priorities&state=unserved").len(), 0);
    }
}

#[test]
fn a_lease_is_extended_shortened_and_given_back() {
    let case = &jobs("leases", &[0])[0];
    let first = &lease("leases", 1)[0];
    good(update(first, 3_600_000));
    assert!(ms(&case.own("jobs")[0]["until"]) > ms(&first["deadline"]) + 3_000_000);
    good(update(first, 20));
    let second = &lease("leases", 1)[0];
    assert_eq!(refused(&update(first, 0)), "LEASE_LOST");
    good(update(second, 0));
    assert_eq!(lease("leases", 1)[0]["attempts_left"], 3);
}

#[test]
fn each_of_many_results_counts_once_and_by_itself() {
    let cases = jobs("report", &[0; 3]);
    lease("report", 3);
    let key = |at: usize| cases[at].own("jobs")[0]["key"].clone();
    let results = [
        json!({"job_key": key(0)}),
        json!({"job_key": "7"}),
        json!({"job_key": key(1), "error_code": "E"}),
        json!({"job_key": key(2), "failure": "later", "backoff_ms": 60_000}),
    ];
    let report = json!({"request_id": uuid::Uuid::now_v7(), "results": results});
    for _ in 0..2 {
        assert_eq!(
            each(&good(post("/v1/jobs/report", &report))["receipts"], "refusal"),
            ["", "INVALID_ARGUMENT", "", ""]
        );
    }
    assert_eq!([cases[0].ends(), cases[1].ends()], ["done", "other"]);
    let job = &cases[2].own("jobs")[0];
    assert_eq!((text(&job["state"]), &job["attempts_left"]), ("paused", &json!(2)));
}

fn wanted(job_type: &str, jobs_max: u32) -> v1::ActivateJobsRequest {
    v1::ActivateJobsRequest {
        job_type: job_type.into(),
        worker: "w".into(),
        lease_ms: 3_600_000,
        jobs_max,
        ..Default::default()
    }
}

async fn next(stream: &mut quorate_client::JobStream) -> v1::StreamJobsReply {
    let reply = tokio::time::timeout(Duration::from_secs(30), stream.receive()).await;
    reply.expect("the stream says something").unwrap()
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_stream_has_no_more_than_it_wants_and_takes_nothing_along() {
    jobs("stream", &[0; 5]);
    let mut stream = cluster().client().await.stream_jobs(wanted("stream", 2)).await.unwrap();
    let first = next(&mut stream).await.jobs;
    stream.report(vec![v1::JobResult { job_key: first[0].key, ..Default::default() }]);
    let replies = [next(&mut stream).await, next(&mut stream).await];
    assert_eq!((first.len(), replies.iter().map(|it| it.jobs.len()).sum()), (2, 1));
    assert_eq!(list("jobs", "job_type=stream&state=leased").len(), 2);
    drop(stream);
    wait_for("all are offered again", || {
        (list("jobs", "job_type=stream&state=offered").len() == 4).then_some(())
    });
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_poll_that_ends_while_its_lease_is_written_gives_the_job_back() {
    use rustix::process::Signal;
    let settings = Settings::quick(3)
        .partitions(1)
        .with("raft", "election_min_ms", 2_000)
        .with("raft", "election_max_ms", 3_000)
        .with("raft", "balance_ms", 0);
    let _own = own_cluster(settings);
    let case = &jobs("gone", &[0])[0];
    let leader = eventually("a node leads", async || cluster().leader(0).await).await;
    let followers = |signal| {
        cluster().ids().filter(|it| *it != leader).for_each(|it| cluster().signal(it, signal))
    };
    let client = cluster().client_of(leader).await;
    followers(Signal::STOP);
    assert!(
        tokio::time::timeout(Duration::from_millis(500), client.call(wanted("gone", 1)))
            .await
            .is_err()
    );
    // This follows the cancellation on its connection.
    client.stale().call(v1::ListJobsRequest::default()).await.unwrap();
    followers(Signal::CONT);
    wait_for("it is given back", || case.trace("job.released").pop());
    assert_eq!(lease("gone", 1)[0]["attempt"], 2);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn s3_15_a_waiting_worker_has_a_new_job_at_once() {
    jobs("s3-15", &[]);
    let client = cluster().client().await;
    let (mut stream, mut waits) =
        (client.stream_jobs(wanted("s3-15", 9)).await.unwrap(), Vec::new());
    // The wait is counted in commands, which a slow machine slows down too. If the job waited until its
    // partition looks for work by itself, once a second, hundreds of them would be answered first.
    for _ in 0..9 {
        Case::of("s3-15", json!({"p": 0}));
        let mut answered = 0;
        let commands = async {
            loop {
                let (user, name, value_json) =
                    ("s3-15".into(), "count".into(), Some(answered.to_string()));
                client.call(v1::SetPreferenceRequest { user, name, value_json }).await.unwrap();
                answered += 1;
            }
        };
        tokio::select! {
            reply = next(&mut stream) => assert_eq!(reply.jobs.len(), 1),
            () = commands => {}
        }
        waits.push(answered);
    }
    waits.sort_unstable();
    assert!(waits[4] < 50, "{waits:?}");
}

#[test]
fn leases_whose_leader_dies_before_its_answer_are_given_back() {
    let _own = three_nodes(Settings::quick(3).partitions(1));
    let runs = r#"<serviceTask id="job" quorate:jobType="lost"><multiInstanceLoopCharacteristics><loopCardinality>1000</loopCardinality></multiInstanceLoopCharacteristics></serviceTask>"#;
    Case::start(&Draft::new("lost").node(runs).end("done").path("start -> job -> done"));
    wait_for("all are offered", || (list("jobs", "page_size=1000").len() == 1_000).then_some(()));
    // One instance writes its leases one after the other, so this takes a while.
    let url = format!("{}/v1/jobs/activate", base());
    let poll = std::thread::spawn(move || {
        rest::post(
            &url,
            &json!({"job_type": "lost", "worker": "w", "jobs_max": 1_000, "lease_ms": 3_600_000}),
        )
    });
    wait_for("a lease is written", || {
        good(get("/v1/jobs?state=leased&page_size=1"))["jobs"].get(0).cloned()
    });
    kill_leader();
    let delivered = poll.join().unwrap().unwrap().json["jobs"].as_array().map_or(0, Vec::len);
    wait_for("only what the worker has is leased", || {
        (list("jobs", "state=leased").len() == delivered).then_some(())
    });
}

#[test]
fn a_repeated_failure_or_error_changes_nothing() {
    let case = Case::start(
        &Draft::new("twice").job("job", "twice", "").end("done").path("start -> job -> done"),
    );
    let key = lease("twice", 1)[0]["key"].take();
    let fail = |n: u64| {
        post(
            &format!("/v1/jobs/{}/fail", text(&key)),
            &json!({"backoff_ms": 60_000, "variables": {"n": n}}),
        )
    };
    let throw =
        || post(&format!("/v1/activities/{}/error", text(&key)), &json!({"code": "unknown"}));
    good(fail(1));
    assert_eq!(refused(&fail(2)), "JOB_NOT_AVAILABLE");
    good(throw());
    assert_eq!(refused(&throw()), "JOB_NOT_AVAILABLE");
    assert_eq!(case.own("incidents").len(), 1);
}

#[test]
fn the_variables_of_a_failure_reach_the_next_attempt_and_hide_no_result() {
    let case = &jobs("own", &[0])[0];
    good(post(
        &format!("/v1/jobs/{}/fail", text(&lease("own", 1)[0]["key"])),
        &json!({"variables": {"p": 1}}),
    ));
    let second = &lease("own", 1)[0];
    assert_eq!([&second["variables"]["p"], &case.variables()["p"]], [1, 0]);
    good(finish(second, json!({"p": 2})));
    assert_eq!(case.variables()["p"], 2);
}

#[test]
fn a_reply_keeps_to_its_limit_over_all_partitions() {
    jobs("large", &[]);
    for _ in 0..12 {
        Case::of("large", json!({"p": 0, "text": "x".repeat(250_000)}));
    }
    assert_eq!(lease("large", 99).len(), 8);
    wait_for("the others are offered", || {
        (list("jobs", "job_type=large&state=offered").len() == 4).then_some(())
    });
}

#[test]
fn a_type_is_served_while_a_worker_holds_one_of_its_jobs() {
    let _own = own_cluster(Settings::quick(1));
    jobs("busy", &[0; 5]);
    lease("busy", 1);
    cluster().kill(1);
    cluster().spawn(1);
    cluster().wait_ready();
    assert_eq!(list("jobs", "state=unserved").len(), 0);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_job_that_ends_elsewhere_makes_room_in_its_stream() {
    jobs("elsewhere", &[0; 2]);
    let mut stream = cluster().client().await.stream_jobs(wanted("elsewhere", 1)).await.unwrap();
    let key = next(&mut stream).await.jobs[0].key;
    good(post(&format!("/v1/jobs/{key}/complete"), &json!({})));
    assert_eq!(next(&mut stream).await.jobs.len(), 1);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn a_stream_of_zeebe_that_nobody_reads_leaves_jobs_for_others() {
    jobs("unread", &[0; 40]);
    let mut grpc = tonic::client::Grpc::new(
        tonic::transport::Endpoint::new(base()).unwrap().connect().await.unwrap(),
    );
    grpc.ready().await.unwrap();
    // Type, worker and lease have the same numbers in both protocols.
    let (request, path) =
        (tonic::Request::new(wanted("unread", 0)), "/gateway_protocol.Gateway/StreamActivatedJobs");
    let _stream = grpc
        .server_streaming::<_, (), _>(
            request,
            path.parse().unwrap(),
            tonic_prost::ProstCodec::default(),
        )
        .await
        .unwrap();
    for offered in [8, 7, 6] {
        wait_for("the stream is full", || {
            (list("jobs", "job_type=unread&state=offered").len() == offered).then_some(())
        });
        good(finish(&list("jobs", "job_type=unread&state=leased")[0], json!({})));
    }
}
