//! Continuations, skips and migrations where they meet older features.

use cluster_tests::third_party::{PASS, Reaction};

use super::*;

const BOTH: &str = r#"camunda:asyncBefore="true" camunda:asyncAfter="true""#;
/// A script that fails for good, unless `total` is set.
pub(super) const FAILS: &str = r#"<serviceTask id="m" camunda:asyncBefore="true" camunda:expression="${total}"><extensionElements>
    <camunda:failedJobRetryTimeCycle>R1/PT1S</camunda:failedJobRetryTimeCycle></extensionElements></serviceTask>"#;

fn marked(task: &str) -> String {
    task.replace("<userTask ", &format!("<userTask {BOTH} "))
}

#[track_caller]
pub(super) fn migrate(case: &Case, to: &Draft, mapping: &[&str]) {
    let result = super::migration::migrate(case, to, mapping);
    assert_eq!(result["state"], "done", "{result}");
}

#[test]
fn an_async_vote_is_retracted_returned_to_and_rejected() {
    let case =
        Case::start(&around("async-vote", &marked(&people("m", "bob,dora", r#"mode="all""#, ""))));
    case.walk(&["n1"]);
    wait_for("the vote opens", || (case.nodes().len() == 2).then_some(()));
    case.approve("m", "bob");

    case.approve("m", "dora");
    case.reaches("n3");
    good(case.govern("dora", "retract", json!({"node": "m"})));
    assert_eq!(case.open(), ["m:dora"]);
    case.approve("m", "dora");
    case.reaches("n3");
    good(case.back("n3", "carl", "m"));
    case.reject("m", "bob");
    case.ends();
    assert_eq!(case.outcome()["class"], "rejected");
}

#[test]
fn a_line_behind_continuations_reads_the_reject() {
    let draft = Draft::new("async-reject")
        .node(&marked(&person("n1", "ann", "")))
        .node(&format!(r#"<task id="m" {BOTH}/>"#))
        .choice("x", "yes")
        .end("yes")
        .end("no")
        .path("start -> n1 -> m -> x")
        .line_if("x", "no", r#"decision = "reject""#);
    let case = Case::start(&draft);
    case.reaches("n1");
    case.reject("n1", "ann");
    assert_eq!(case.ends(), "no");
}

#[test]
fn a_failed_continuation_is_retracted_rerouted_skipped_or_replaced() {
    let cases = [0; 4].map(|_| Case::start(&around("async-failed", FAILS)));

    for case in &cases {
        case.walk(&["n1"]);
        case.incident();
    }
    good(cases[0].govern("ann", "retract", json!({"node": "n1"})));
    good(cases[1].govern("root", "reroute", json!({"to": "n3", "reason": "stuck"})));
    order("mend-incidents", json!({"instance_key": cases[2].instance, "skip": true}));
    good(cases[3].govern("root", "suspend", json!({})));
    migrate(&cases[3], &around("async-failed", &FAILS.replace("total", "1")), &[]);
    good(cases[3].govern("root", "resume", json!({})));
    cases[3].resolve();
    cases.iter().zip(["n1", "n3", "n3", "n3"]).for_each(|(case, node)| case.reaches(node));
    assert_eq!(
        ["jobs", "incidents"].map(|kind| list(kind, "definition_key=async-failed").len()),
        [0, 0]
    );
}

#[test]
fn a_pre_event_stops_a_continuation_and_can_not_be_skipped() {
    ERP.on("async-blocked", |_| Reaction::Answer(json!({"alertMessage": "no"})));
    let handler = r#"<extensionElements><quorate:handler endpoint="erp" events="process.before_finish"/></extensionElements>"#;
    let case = Case::start(
        &Draft::new("async-blocked")
            .node(handler)
            .node(&format!(r#"<endEvent id="done" {BOTH}/>"#))
            .path("start -> done"),
    );
    assert_eq!(case.incident()["code"], "PRE_EVENT_BLOCKED");
    assert_eq!(
        order("mend-incidents", json!({"instance_key": case.instance, "skip": true}))["order"]["refused"],
        1
    );
    ERP.on("async-blocked", |_| PASS);
    case.resolve();
    assert_eq!(case.ends(), "done");
}

#[test]
fn links_and_event_gateways_are_async_too() {
    let nodes = r#"<eventBasedGateway id="gate" camunda:asyncAfter="true"/>
        <intermediateThrowEvent id="out" camunda:asyncAfter="true"><linkEventDefinition name="l"/></intermediateThrowEvent>
        <intermediateCatchEvent id="in"><linkEventDefinition name="l"/></intermediateCatchEvent>"#;
    let case = Case::start(
        &Draft::new("async-events")
            .node(nodes)
            .timer("soon", "PT0.01S")
            .timer("late", "P1D")
            .end("done")
            .path("start -> gate -> soon -> out")
            .path("gate -> late -> done")
            .path("in -> done"),
    );
    case.ends();
    assert_eq!(each(&json!(case.trace("job.completed")), "node"), ["soon", "out"]);
}

#[test]
fn a_failed_call_to_an_endpoint_is_skipped_or_moved_to_a_worker() {
    ERP.on("call-failed", |_| Reaction::Status(400, "no".into()));
    let cases = [0; 2].map(|_| {
        Case::start(&around("call-failed", r#"<serviceTask id="m" quorate:endpoint="erp"/>"#))
    });
    for case in &cases {
        case.walk(&["n1"]);
        case.incident();
    }
    order("mend-incidents", json!({"instance_key": cases[0].instance, "skip": true}));
    let job = r#"<serviceTask id="m" quorate:jobType="call-failed"><extensionElements><zeebe:ioMapping><zeebe:input source="= 7" target="new"/></zeebe:ioMapping></extensionElements></serviceTask>"#;
    migrate(&cases[1], &around("call-failed", job), &[]);
    let job = &lease("call-failed", 1)[0];
    assert_eq!(job["variables"]["new"], 7);
    good(finish(job, json!({})));
    cases.iter().for_each(|case| case.reaches("n3"));
    assert_eq!(
        ["dispatches", "incidents"].map(|kind| list(kind, "definition_key=call-failed").len()),
        [0, 0]
    );
}

#[test]
fn straight_back_passes_no_task_that_a_migration_has_added() {
    let case = Case::start(&serial("added", &["n1", "n2", "n3"]));
    case.walk(&["n1", "n2"]);
    good(case.back_with("n3", "carl", "n1", json!({"resubmit": "straight_back"})));
    migrate(&case, &serial("added", &["n1", "n4", "n2", "n3"]), &[]);
    case.walk(&["n1"]);
    assert_eq!(case.open(), ["n4:dora"]);
}

#[test]
fn a_called_instance_returns_to_a_caller_that_was_migrated() {
    good(deploy(&serial("moved-child", &["n2"])));
    let caller = |first: &str| {
        Draft::new("moved-caller")
            .node(&person(first, "ann", ""))
            .node(r#"<callActivity id="m" calledElement="moved-child"/>"#)
            .end("done")
            .path(&format!("start -> {first} -> m -> done"))
    };
    let case = Case::start(&caller("n1"));
    case.walk(&["n1"]);
    let child = Case {
        instance: wait_for("it is called", || {
            each(&json!(list("instances", "definition_key=moved-child")), "key").pop()
        }),
    };
    assert!(
        text(&super::migration::migrate(&case, &caller("first"), &["n1=first"])["message"])
            .contains("may return to n1")
    );
    migrate(&case, &caller("n1"), &[]);
    good(child.back("n2", "bob", "n1"));
    case.reaches("n1");
}

#[test]
fn a_migrated_instance_is_read_after_a_kill_and_removed_from_every_list() {
    let _own = own_cluster(Settings::quick(1).with("retention", "keep_finished", r#""PT1S""#));
    let policies = r#"<extensionElements><quorate:policies title="New" searchable="n, pay"/></extensionElements>"#;
    let hides = r#"<quorate:field name="pay" access="hidden"/>"#;
    let case = Case::start_with(&serial("kept", &["n1"]), json!({"n": "七", "pay": 9}));
    migrate(
        &case,
        &Draft::new("kept")
            .node(policies)
            .end("done")
            .node(&person("n1", "ann", hides))
            .path("start -> n1 -> done"),
        &[],
    );
    cluster().kill(1);
    cluster().spawn(1);
    cluster().wait_ready();
    let seven = "definition_key=kept&conditions=n=%E4%B8%83";
    assert_eq!(list("tasks", seven)[0]["fields"], json!({"n": "七"}));
    case.walk(&["n1"]);
    wait_for("it is removed", || {
        ["", seven, "state=finished", "initiator=ines"]
            .iter()
            .all(|it| list("instances", it).is_empty())
            .then_some(())
    });
}

#[track_caller]
pub(super) fn stays(case: &Case, to: &Draft, mapping: &[&str], why: &str) {
    let result = super::migration::migrate(case, to, mapping);
    assert!(result["state"] == "refused" && text(&result["message"]).contains(why), "{result}");
}

#[test]
fn neither_a_migration_nor_a_skip_loses_a_reject() {
    let draft = || {
        Draft::new("lost-reject")
            .node(&person("n1", "ann", ""))
            .node(FAILS)
            .end("yes")
            .path("start -> n1 -> m")
    };
    let case = Case::start(&draft().choice("x", "yes").end("no").path("m -> x").line_if(
        "x",
        "no",
        r#"decision = "reject""#,
    ));
    case.reject("n1", "ann");
    case.incident();
    stays(&case, &draft().path("m -> yes"), &[], "n1 was rejected");
    let mut skip = json!({"instance_key": case.instance, "skip": true});
    assert_eq!(order("mend-incidents", skip.clone())["order"]["refused"], 1);
    skip["variables"] = json!({"sum": 1});
    order("mend-incidents", skip);
    assert_eq!(case.ends(), "no");
}

#[test]
fn an_open_vote_gets_no_rules_that_its_people_do_not_fit() {
    let vote = |users, rules| around("new-rules", &people("m", users, rules, ""));
    let case = Case::start(&vote("bob,dora", r#"mode="all""#));
    case.walk(&["n1"]);
    stays(&case, &vote("bob,dora,carl,eve", r#"mode="vote" passAt="3""#), &[], "do not fit");
    stays(&case, &vote("bob,dora", r#"mode="vote" passAt="1" veto="bob""#), &[], "do not fit");
}

#[test]
fn a_migration_keeps_a_suspension_and_an_idempotency_key() {
    let draft = |id: &str, work: &str| {
        Draft::new("kept-job")
            .node(&format!(r#"<serviceTask id="{id}" {work}/>"#))
            .end("done")
            .path(&format!("start -> {id} -> done"))
    };
    let job = r#"quorate:jobType="kept-job""#;
    let case = Case::start(&draft("m", job));
    good(case.govern("root", "suspend", json!({})));
    stays(&case, &draft("m", r#"camunda:expression="${1}""#), &[], "resume it first");
    good(case.govern("root", "resume", json!({})));
    assert_eq!(lease("kept-job", 1).len(), 1);
    stays(&case, &draft("pay", job), &["m=pay"], "idempotency key");
}

#[test]
fn an_old_version_does_not_get_round_the_starters() {
    let draft = || serial("old-starters", &["n1"]);
    good(deploy(&draft()));
    good(deploy(&draft().node("<extensionElements><camunda:potentialStarter><resourceAssignmentExpression><formalExpression>user(ann)</formalExpression></resourceAssignmentExpression></camunda:potentialStarter></extensionElements>")));
    let start = |user| {
        post(
            "/v1/instances",
            &json!({"definition_key": "old-starters", "version": 1, "initiator": user}),
        )
    };
    good(start("ann"));
    assert_eq!(start("eve").json["code"], "NOT_AUTHORIZED_TO_START");
}

#[test]
fn straight_back_passes_no_task_whose_guarded_variable_has_changed() {
    let case = Case::start_with(
        &around("guard-between", &people("m", "bob", r#"guarded="n""#, "")),
        json!({"n": 1}),
    );
    case.walk(&["n1"]);
    case.approve("m", "bob");
    good(case.back_with("n3", "carl", "n1", json!({"resubmit": "straight_back"})));
    good(case.work_at(&case.key("n1", "ann"), "ann", "complete", json!({"variables": {"n": 9}})));
    assert_eq!(case.open(), ["m:bob"]);
}

#[test]
fn a_return_after_a_migration_passes_the_new_task_once() {
    let case = Case::start(&serial("added-first", &["n1", "n3"]));
    case.walk(&["n1"]);
    migrate(&case, &serial("added-first", &["n1", "n2", "n3"]), &[]);
    for way in [&["n1", "n2"][..], &["n1"]] {
        good(case.back_with("n3", "carl", "n1", json!({"resubmit": "straight_back"})));
        case.walk(way);
        assert_eq!(case.open(), ["n3:carl"]);
    }
}

fn fail_for_good(job_type: &str) {
    good(post(
        &format!("/v1/jobs/{}/fail", text(&lease(job_type, 1)[0]["key"])),
        &json!({"attempts_left": 0}),
    ));
}

#[test]
fn skipped_work_gives_no_output_and_is_not_undone() {
    let undo = r#"<boundaryEvent id="b" attachedToRef="m"><compensateEventDefinition/></boundaryEvent>
        <serviceTask id="undo" isForCompensation="true" quorate:jobType="never"/><association sourceRef="b" targetRef="undo"/>"#;
    let job = r#"<serviceTask id="m" quorate:jobType="not-done"><extensionElements><camunda:inputOutput>
        <camunda:outputParameter name="out">${missing}</camunda:outputParameter></camunda:inputOutput></extensionElements></serviceTask>"#;
    for work in [FAILS, job] {
        let case = Case::start(&around("not-done", work).node(undo));
        case.walk(&["n1"]);
        if work == job {
            fail_for_good("not-done");
        }
        case.incident();
        order("mend-incidents", json!({"instance_key": case.instance, "skip": true}));
        good(case.back("n3", "carl", "n1"));
        assert_eq!(case.open(), ["n1:ann"]);
    }
}

#[test]
fn a_migration_restarts_only_the_deadlines_that_have_changed() {
    let draft = |deadlines: &[(&str, &str)]| {
        let all = deadlines.iter().map(|(after, action)| {
            format!(r#"<quorate:deadline after="{after}" action="{action}"/>"#)
        });
        around("deadlines", &person("m", "bob", &all.collect::<String>()))
    };
    let case = Case::start(&draft(&[("PT0.01S", "remind"), ("P1D", "reject"), ("P2D", "remind")]));
    case.walk(&["n1"]);
    wait_for("the first is spent", || case.trace("timer.fired").pop());
    migrate(&case, &draft(&[("P2D", "pass"), ("PT0.01S", "remind"), ("P1D", "reject")]), &[]);
    let due: Vec<_> = case.trace("deadline.armed").iter().map(|it| ms(&it["due_at"])).collect();
    assert!(due.len() == 5 && due[3] > due[2] && due[4] == due[1], "{due:?}");
}

#[test]
fn a_replaced_job_keeps_its_timer_and_a_failed_one_gets_new_inputs() {
    let draft = |job_type: &str, input: &str| {
        around("renewed", &format!(r#"<serviceTask id="m" quorate:jobType="{job_type}"><extensionElements><zeebe:ioMapping>
                <zeebe:input source="= {input}" target="n"/></zeebe:ioMapping></extensionElements></serviceTask>
                <boundaryEvent id="b" attachedToRef="m"><timerEventDefinition><timeDuration>P1D</timeDuration></timerEventDefinition></boundaryEvent>"#)).path("b -> n3")
    };
    let case = Case::start_with(&draft("never", "n + 1"), json!({"n": 1}));
    case.walk(&["n1"]);
    migrate(&case, &draft("renewed", "n + 1"), &[]);
    let timers = case.trace("timer.armed");
    assert_eq!(ms(&timers[0]["due_at"]), ms(&timers[1]["due_at"]));
    fail_for_good("renewed");
    migrate(&case, &draft("renewed", "n + 10"), &[]);
    case.resolve();
    assert_eq!(lease("renewed", 1)[0]["variables"]["n"], 11);
}

#[test]
fn listeners_that_have_run_keep_their_order() {
    let draft = |types: [u8; 3]| {
        let all = types
            .map(|it| format!(r#"<zeebe:executionListener eventType="start" type="order-{it}"/>"#))
            .concat();
        around(
            "reordered",
            &person(
                "m",
                "bob",
                &format!("<zeebe:executionListeners>{all}</zeebe:executionListeners>"),
            ),
        )
    };
    let case = Case::start(&draft([1, 2, 3]));
    case.walk(&["n1"]);
    good(finish(&lease("order-1", 1)[0], json!({})));
    stays(&case, &draft([3, 2, 1]), &[], "under way");
    migrate(&case, &draft([1, 2, 4]), &[]);
}

#[test]
fn each_run_of_a_marked_loop_fails_by_itself() {
    let runs = r#"<serviceTask id="m" camunda:expression="${loopCounter == 1 ? missing : 0}"><multiInstanceLoopCharacteristics camunda:asyncBefore="true">
        <extensionElements><camunda:failedJobRetryTimeCycle>R12/PT0S</camunda:failedJobRetryTimeCycle></extensionElements>
        <loopCardinality>3</loopCardinality></multiInstanceLoopCharacteristics></serviceTask>"#;
    let (case, since) = (Case::start(&around("async-runs", runs)), Instant::now());
    case.walk(&["n1"]);
    case.incident();
    assert!(since.elapsed() > Duration::from_millis(900), "the eleventh failure has a pause");
    assert_eq!([case.trace("job.completed").len(), case.trace("job.failed").len()], [2, 12]);
    order("mend-incidents", json!({"instance_key": case.instance, "skip": true}));
    assert_eq!(case.open(), ["n3:carl"]);
}

#[test]
fn a_list_refuses_what_it_would_get_wrong_and_keeps_hidden_fields() {
    let draft =
        around("strict", &person("m", "bob", r#"<quorate:field name="pay" access="hidden"/>"#))
            .node(r#"<extensionElements><quorate:policies searchable="pay"/></extensionElements>"#);
    [0; 2].map(|_| Case::start_with(&draft, json!({"pay": 9})))[0].walk(&["n1"]);
    assert_eq!(
        each(&json!(list("tasks", "definition_key=strict&conditions=pay=9")), "node"),
        ["n1"]
    );
    let ask = |more: &str| get(&format!("/v1/tasks?definition_key=strict&{more}"));
    let cursor = good(ask("page_size=1"))["next_cursor"].take();
    for wrong in [&format!("sort=due&cursor={}", text(&cursor)), "conditions=pay%3E1,000"] {
        assert_eq!(refused(&ask(wrong)), "INVALID_ARGUMENT");
    }
    assert_eq!(refused(&ask("version=7")), "DEFINITION_NOT_FOUND");
}

#[test]
fn a_starter_is_no_expression() {
    let starter = "<extensionElements><camunda:potentialStarter><resourceAssignmentExpression><formalExpression>user(${who})</formalExpression></resourceAssignmentExpression></camunda:potentialStarter></extensionElements>";
    assert!(
        deploy(&serial("computed-starter", &["n1"]).node(starter))
            .json
            .to_string()
            .contains("name-not-constant")
    );
}
