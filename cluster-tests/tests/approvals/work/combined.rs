//! Continuations, skips and migrations where they meet older features.

use cluster_tests::third_party::{PASS, Reaction};

use super::*;

const BOTH: &str = r#"camunda:asyncBefore="true" camunda:asyncAfter="true""#;
/// A script that fails for good, unless `total` is set.
const FAILS: &str = r#"<serviceTask id="m" camunda:asyncBefore="true" camunda:expression="${total}"><extensionElements>
    <camunda:failedJobRetryTimeCycle>R1/PT1S</camunda:failedJobRetryTimeCycle></extensionElements></serviceTask>"#;

fn marked(task: &str) -> String {
    task.replace("<userTask ", &format!("<userTask {BOTH} "))
}

#[track_caller]
fn migrate(case: &Case, to: &Draft, mapping: &[&str]) {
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
fn stays(case: &Case, to: &Draft, mapping: &[&str], why: &str) {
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
