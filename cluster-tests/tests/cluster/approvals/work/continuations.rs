//! Nodes that are marked async, and exclusive jobs.

use cluster_tests::third_party::{PASS, Reaction};

use super::*;

const CALL: &str = r#"flowable:async="true" quorate:endpoint="erp""#;

/// A fork with the service tasks `a`, `b` and `c`, which have these attributes.
fn three(id: &str, attributes: [&str; 3]) -> Draft {
    let draft = Draft::new(id)
        .parallel("fork")
        .parallel("join")
        .end("done")
        .path("start -> fork")
        .path("join -> done");
    ["a", "b", "c"].iter().zip(attributes).fold(draft, |draft, (node, attributes)| {
        draft
            .node(&format!(r#"<serviceTask id="{node}" {attributes}/>"#))
            .path(&format!("fork -> {node} -> join"))
    })
}

fn pauses(case: &Case) -> Vec<i64> {
    case.trace("job.failed").iter().map(|it| ms(&it["due_at"]) - ms(&it["at"])).collect()
}

#[test]
fn s3_10_s3_11_s3_25_s3_26_a_failing_async_script_leaves_the_task_completed() {
    let script = r#"<serviceTask id="m" flowable:async="true" flowable:expression="${total * 2}" flowable:resultVariable="sum"/>"#;
    let case = Case::start(&around("s3-10", script));
    assert_eq!(each(&case.approve("n1", "ann")["standing"]["current_nodes"], "node"), ["m"]);
    assert_eq!(case.incident()["code"], "JOB_EXHAUSTED");
    assert_eq!((pauses(&case).len(), &pauses(&case)[..2]), (3, &[1_000, 2_000][..]));
    let job = &case.own("jobs")[0];
    assert_eq!((text(&job["state"]), case.nodes().len()), ("failed", 0));
    assert_eq!(refused(&finish(job, json!({}))), "JOB_NOT_AVAILABLE");
    order("mend-incidents", json!({"definition_key": "s3-10", "variables": {"total": 4}}));
    case.reaches("n3");
    assert_eq!(case.variables()["sum"], 8);
}

#[test]
fn s3_16_all_nine_kinds_wait_before_and_behind() {
    good(deploy(&Draft::new("s3-16-child").end("done").path("start -> done")));
    let decision = std::fs::read(format!("{CLIENTS}/discount.dmn")).unwrap();
    good(
        rest::post_bytes(
            &format!("{}/v1/definitions?resource=d.dmn", base()),
            "application/xml",
            &decision,
        )
        .unwrap(),
    );
    for (tag, attributes, inside) in [
        ("task", "", ""),
        ("serviceTask", r#"flowable:expression="${1}""#, ""),
        ("scriptTask", r#"scriptFormat="feel""#, "<script>1</script>"),
        ("businessRuleTask", r#"camunda:decisionRef="discount" camunda:resultVariable="r""#, ""),
        ("sendTask", r#"quorate:jobType="s3-16""#, ""),
        ("receiveTask", "", ""),
        ("userTask", r#"quorate:assignee="bob""#, ""),
        (
            "subProcess",
            "",
            r#"<startEvent id="in"/><endEvent id="out"/><sequenceFlow sourceRef="in" targetRef="out"/>"#,
        ),
        ("callActivity", r#"calledElement="s3-16-child""#, ""),
    ] {
        let node = format!(
            r#"<{tag} id="m" camunda:asyncBefore="true" camunda:asyncAfter="true" {attributes}>{inside}</{tag}>"#
        );
        let case = Case::start_with(&around(&format!("s3-16-{tag}"), &node), json!({"n": 7}));
        let waits = case.approve("n1", "ann")["standing"]["current_nodes"].take();
        assert_eq!(
            (text(&waits[0]["node"]), text(&waits[0]["waits_for"]["kind"])),
            ("m", "job"),
            "{tag}"
        );
        let message = json!({"name": "m", "instance_key": case.instance});
        match tag {
            "sendTask" => drop(good(finish(&lease("s3-16", 1)[0], json!({})))),
            "receiveTask" => wait_for("it listens", || {
                (post("/v1/messages/correlate", &message).status == 200).then_some(())
            }),
            "userTask" => {
                case.reaches("m");
                case.approve("m", "bob");
            }
            _ => {}
        }
        case.reaches("n3");
        assert_eq!(each(&json!(case.trace("job.completed")), "node"), ["m", "m"], "{tag}");
    }
}

#[test]
fn s3_17_a_failing_listener_follows_the_cycle_and_the_task_does_not_open() {
    let task = r#"<userTask id="m" camunda:asyncBefore="true"><extensionElements><camunda:executionListener event="start" class="s3.Listener"/>
        <camunda:failedJobRetryTimeCycle>${cycle}</camunda:failedJobRetryTimeCycle></extensionElements></userTask>"#;
    for (cycle, wanted) in [("R4/PT0.05S", &[50, 50, 50][..]), ("PT0.01S,PT0.1S", &[10, 100])] {
        let case = Case::start_with(&around("s3-17", task), json!({"cycle": cycle}));
        case.walk(&["n1"]);
        for _ in 0..=wanted.len() {
            good(post(
                &format!("/v1/jobs/{}/fail", text(&lease("class:s3.Listener", 1)[0]["key"])),
                &json!({"message": "no"}),
            ));
        }
        assert_eq!(case.incident()["activity_key"], case.own("jobs")[0]["key"]);
        assert_eq!((&pauses(&case)[..wanted.len()], case.nodes().len()), (wanted, 0));
    }
}

#[test]
fn s3_12_s3_13_callers_are_answered_while_eight_of_a_thousand_jobs_run() {
    let _own = own_cluster(
        Settings::quick(1)
            .endpoint("endpoints.erp", &ERP.url())
            .with("endpoints.erp", "calls_max", 8)
            .with("endpoints.erp", "timeout_ms", 120_000),
    );
    let held = hold(&ERP, "s3-13", "call");
    let node = format!(
        r#"<serviceTask id="m" {CALL} flowable:exclusive="false"><multiInstanceLoopCharacteristics><loopCardinality>100</loopCardinality></multiInstanceLoopCharacteristics></serviceTask>"#
    );
    let cases: Vec<_> = (0..10).map(|_| Case::start(&around("s3-13", &node))).collect();
    cases.iter().for_each(|it| it.walk(&["n1"]));
    wait_for("all jobs are stored", || (list("jobs", "").len() == 1_000).then_some(()));
    assert_eq!(arrived(&ERP, "s3-13", 8).len(), 8);
    drop(held);
    cases.iter().for_each(|it| it.reaches("n3"));
    assert_eq!(ERP.calls("s3-13").len(), 1_000);
}

#[test]
fn s3_19_s3_20_s3_29_workers_of_three_nodes_get_one_job_at_a_time() {
    let _own = own_cluster(Settings::quick(3));
    let case = Case::start(&three("s3-19", [r#"flowable:async="true" quorate:jobType="one""#; 3]));
    assert_eq!(case.own("jobs").len(), 3);
    for _ in 0..3 {
        let asks = [1, 2, 3].map(|node| format!("{}/v1/jobs/activate", cluster().rest(node))).map(|url| std::thread::spawn(move || good(rest::post(&url, &json!({"job_type": "one", "worker": "w", "jobs_max": 3, "wait_ms": 300})).unwrap())));
        let jobs: Vec<_> = asks
            .into_iter()
            .flat_map(|it| it.join().unwrap()["jobs"].as_array().unwrap().clone())
            .collect();
        assert_eq!(jobs.len(), 1);
        good(finish(&jobs[0], json!({})));
    }
    assert_eq!(case.ends(), "done");
}

#[test]
fn s3_18_a_call_a_worker_and_a_script_exclude_each_other() {
    let held = hold(&ERP, "s3-18-mixed", "call");
    let case = Case::start(&three(
        "s3-18-mixed",
        [
            CALL,
            r#"flowable:async="true" quorate:jobType="s3-18-mixed""#,
            r#"flowable:async="true" flowable:expression="${1}""#,
        ],
    ));
    arrived(&ERP, "s3-18-mixed", 1);
    assert_eq!(
        good(post(
            "/v1/jobs/activate",
            &json!({"job_type": "s3-18-mixed", "worker": "w", "wait_ms": 300})
        ))["jobs"],
        json!([])
    );
    assert_eq!(case.own("jobs").len(), 3);
    drop(held);
    good(finish(&lease("s3-18-mixed", 1)[0], json!({})));
    assert_eq!(case.ends(), "done");
}

#[test]
fn s3_30_s3_31_only_the_exclusive_jobs_of_one_instance_wait() {
    let free = format!(r#"{CALL} flowable:exclusive="false""#);
    for (id, attributes, at_once) in [("s3-30", &*free, 30), ("s3-31", CALL, 10)] {
        let held = hold(&ERP, id, "call");
        let cases: Vec<_> = (0..10).map(|_| Case::start(&three(id, [attributes; 3]))).collect();
        arrived(&ERP, id, at_once);
        assert_eq!(
            list("dispatches", &format!("definition_key={id}&state=queued")).len(),
            30 - at_once
        );
        drop(held);
        cases.iter().for_each(|it| assert_eq!(it.ends(), "done"));
    }
}

#[test]
fn s3_14_s3_27_s3_28_s3_32_the_next_leader_does_the_stored_jobs_in_order_under_their_keys() {
    let _own = three_nodes(Settings::quick(3).partitions(1).endpoint("endpoints.erp", &ERP.url()));
    let is_first = std::sync::atomic::AtomicBool::new(true);
    ERP.on("s3-14", move |_| {
        if is_first.swap(false, std::sync::atomic::Ordering::SeqCst) {
            Reaction::Hang
        } else {
            PASS
        }
    });
    let case = Case::start(&three("s3-14", [CALL; 3]));
    arrived(&ERP, "s3-14", 1);
    kill_leader();
    assert_eq!(case.ends(), "done");
    let calls = ERP.calls("s3-14");
    assert_eq!(calls.iter().map(|it| it.text("node_id")).collect::<Vec<_>>(), ["a", "a", "b", "c"]);
    assert_eq!(calls[0].key(), calls[1].key());
    let leader = format!("node {}", good(get("/v1/cluster/status"))["partitions"][0]["leader"]);
    assert_eq!(each(&case.dispatches(), "owner"), [&*leader; 3]);
}

#[test]
fn s3_47_timers_that_are_due_during_a_failover_fire_once_and_soon() {
    let _own = three_nodes(Settings::quick(3).partitions(1));
    for (id, duration) in [("s3-47", "PT0.3S"), ("s3-47-later", "PT2S")] {
        good(deploy(
            &Draft::new(id).timer("wait", duration).end("done").path("start -> wait -> done"),
        ));
    }
    let cases: Vec<_> = (0..20).map(|_| Case::of("s3-47", json!({}))).collect();
    kill_leader();
    // A read is answered once there is a leader again.
    cases[0].standing();
    let later = Case::of("s3-47-later", json!({}));
    later.ends();
    let later_ms = ms(&later.trace("timer.fired")[0]["at"]);
    for case in cases {
        case.ends();
        let fired = case.trace("timer.fired");
        assert!(fired.len() == 1 && ms(&fired[0]["at"]) <= later_ms, "{fired:?}");
    }
}

#[test]
fn s3_09_a_business_system_repeats_its_outbox_and_reads_the_feed() {
    let case = Case::start(&serial("s3-09", &["n1", "n2"]));
    let (task, sent) = (case.key("n1", "ann"), json!({"request_id": uuid::Uuid::now_v7()}));
    let replies = [0, 1].map(|_| good(case.work_at(&task, "ann", "complete", sent.clone())));
    assert_eq!(replies[0], replies[1]);
    let (partition, index) =
        (&replies[0]["position"]["partition"], replies[0]["position"]["index"].as_u64().unwrap());
    let feed = good(get(&format!(
        "/v1/feed?partition={partition}&definition_key=s3-09&after={}",
        index - 1
    )));
    assert_eq!(feed.to_string().matches("task.completed").count(), 1);
}
