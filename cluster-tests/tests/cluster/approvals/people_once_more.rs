//! Rules about people: what a return gives back, and what becomes of a refusal. Each test has the number of its
//! row in `docs/spec/people.md`.

use cluster_tests::models::Draft;
use serde_json::json;

use super::case::*;
use super::people_rules::play;
use super::returning::{child_of, parent};

#[test]
fn p_36_the_other_branch_keeps_what_it_wrote() {
    let draft = Draft::new("p-36")
        .parallel("fork")
        .node(&person("a1", "ann", r#"<quorate:return restore="true"/>"#))
        .node(&person("a2", "bob", ""))
        .node(&person("b1", "carl", ""))
        .node(&person("b2", "dora", ""))
        .parallel("join")
        .end("done")
        .path("start -> fork -> a1 -> a2 -> join -> done")
        .path("fork -> b1 -> b2 -> join");
    let case = Case::start_with(&draft, json!({ "x": 0, "y": 0 }));
    play(&case, "ann a1 - x=1\n carl b1 - y=2\n bob a2 return a1\n = a1:ann b2:dora");
    let variables = case.variables();
    assert_eq!((&variables["x"], &variables["y"]), (&json!(0), &json!(2)));
}

#[test]
fn p_45_a_decision_in_a_repeated_task_can_be_taken_back() {
    let repeated = r#"<userTask id="a" quorate:assignee="= who"><multiInstanceLoopCharacteristics quorate:collection="= [&quot;u1&quot;,&quot;u2&quot;]" quorate:elementVariable="who"/></userTask>"#;
    let draft = Draft::new("p-45")
        .node(repeated)
        .node(&person("b", "bob", ""))
        .end("done")
        .path("start -> a -> b -> done");
    play(&Case::start(&draft), "u1 a -\n = a:u2\n u1 a retract\n = a:u1 a:u2");
}

#[test]
fn p_46_a_repeated_sub_process_is_returned_to_as_a_whole() {
    let repeated = r#"<subProcess id="p"><multiInstanceLoopCharacteristics><loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics><startEvent id="ps"/><sequenceFlow id="p1" sourceRef="ps" targetRef="a"/><userTask id="a" quorate:assignee="ann"/><sequenceFlow id="p2" sourceRef="a" targetRef="pe"/><endEvent id="pe"/></subProcess>"#;
    let draft = Draft::new("p-46")
        .node(repeated)
        .node(&person("b", "bob", ""))
        .end("done")
        .path("start -> p -> b -> done");
    play(&Case::start(&draft), "ann a -\n ann a -\n bob b return p\n = a:ann a:ann");
}

#[test]
fn p_56_an_end_that_refuses_counts_before_others() {
    let gate = |draft: Draft, gate: &str, node: &str| {
        let draft = draft.choice(gate, "signed");
        draft.line_if(gate, "refused", &format!("decisions.{node} = \"reject\""))
    };
    let draft = Draft::new("p-56")
        .parallel("fork")
        .node(&person("a", "ann", ""))
        .node(&person("b", "bob", ""))
        .end("signed")
        .node(
            r#"<endEvent id="refused" quorate:outcome="refused" quorate:outcomeClass="rejected"/>"#,
        )
        .path("start -> fork -> a -> ga")
        .path("fork -> b -> gb");
    let case = Case::start(&gate(gate(draft, "ga", "a"), "gb", "b"));
    play(&case, "ann a reject\n bob b approve");
    let outcome = case.outcome();
    assert_eq!((text(&outcome["code"]), text(&outcome["class"])), ("refused", "rejected"));
}

#[test]
fn p_57_a_word_that_is_meant_as_reject_is_no_approval() {
    play(
        &Case::start(&serial("p-57", &["a1", "a2"])),
        "ann a1 Rejected OPERATION_NOT_POSSIBLE
         ann a1 no OPERATION_NOT_POSSIBLE
         ann a1 ok
         = a2:bob",
    );
}

#[test]
fn p_58_what_is_suspended_only_administrators_end() {
    let case = Case::start(&serial("p-58", &["a1", "a2"]));
    good(case.govern("root", "suspend", json!({ "reason": "an audit" })));
    assert_eq!(refused(&case.govern("ines", "withdraw", json!({}))), "INSTANCE_SUSPENDED");
    play(&case, "ann a1 terminate INSTANCE_SUSPENDED");
    good(case.govern("root", "terminate", json!({ "reason": "a fraud" })));
}

/// ines drafts, a job reserves what its handler gives back, and ann pays.
fn reserving(id: &str) -> Draft {
    Draft::new(id)
        .node(&person("draft", "ines", ""))
        .node(&format!(r#"<serviceTask id="reserve" quorate:jobType="{id}-reserve"/>"#))
        .node(r#"<boundaryEvent id="undone" attachedToRef="reserve"><compensateEventDefinition/></boundaryEvent>"#)
        .node(r#"<association id="undoes" sourceRef="undone" targetRef="release"/>"#)
        .node(&format!(
            r#"<serviceTask id="release" isForCompensation="true" quorate:jobType="{id}-release"/>"#
        ))
        .node(&person("pay", "ann", ""))
        .end("done")
        .path("start -> draft -> reserve -> pay -> done")
}

fn do_job(job_type: &str) {
    let job = wait_for("the job is offered", || lease(job_type, 1).into_iter().next());
    good(finish(&job, json!({})));
}

#[test]
fn p_39_nothing_is_reserved_again_before_its_release_is_through() {
    let case = Case::start(&reserving("p-39"));
    play(&case, "ines draft -");
    do_job("p-39-reserve");
    play(&case, "ann pay return draft\n ines draft -");
    let ask = json!({ "job_type": "p-39-reserve", "worker": "w", "lease_ms": 1_000,
                      "jobs_max": 1, "wait_ms": 300 });
    assert_eq!(good(post("/v1/jobs/activate", &ask))["jobs"], json!([]), "it waits");
    do_job("p-39-release");
    do_job("p-39-reserve");
    play(&case, "= pay:ann");
}

#[test]
fn p_42_what_a_timer_began_ends_with_the_step_it_watched() {
    let draft = Draft::new("p-42")
        .node(&person("a", "ann", ""))
        .node(&person("b", "bob", ""))
        .node(r#"<boundaryEvent id="late" attachedToRef="b" cancelActivity="false"><timerEventDefinition><timeDuration>PT0.2S</timeDuration></timerEventDefinition></boundaryEvent>"#)
        .node(&person("boss", "bo", ""))
        .end("told")
        .end("done")
        .path("start -> a -> b -> done")
        .path("late -> boss -> told");
    let case = Case::start(&draft);
    play(&case, "ann a -");
    let escalated = || (case.open() == ["b:bob", "boss:bo"]).then_some(());
    wait_for("the boss is asked", escalated);
    play(&case, "bob b return a\n = a:ann\n ann a -");
    wait_for("the boss is asked once", escalated);
}

#[test]
fn p_43_an_event_is_heard_again_behind_a_correction() {
    let draft = Draft::new("p-43")
        .node(&person("a", "ann", ""))
        .node(r#"<subProcess id="broken" triggeredByEvent="true"><startEvent id="es"><timerEventDefinition><timeDuration>PT0.3S</timeDuration></timerEventDefinition></startEvent><sequenceFlow id="e1" sourceRef="es" targetRef="mend"/><userTask id="mend" quorate:assignee="max"/><sequenceFlow id="e2" sourceRef="mend" targetRef="ee"/><endEvent id="ee" quorate:outcome="mended"/></subProcess>"#)
        .end("done")
        .path("start -> a -> done");
    let case = Case::start(&draft);
    let is_mended = || (case.open() == ["mend:max"]).then_some(());
    wait_for("the event comes", is_mended);
    good(case.govern("root", "correct", json!({ "to": "a", "reason": "mended" })));
    wait_for("it comes again", is_mended);
}

#[test]
fn p_44_a_reroute_undoes_what_it_leaves_behind() {
    let case = Case::start(&reserving("p-44"));
    play(&case, "ines draft -");
    do_job("p-44-reserve");
    let body = json!({ "to": "draft", "reason": "again", "siblings": "cancel" });
    good(case.govern("root", "reroute", body));
    do_job("p-44-release");
    play(&case, "ines draft -");
    do_job("p-44-reserve");
    play(&case, "= pay:ann");
}

#[test]
fn p_47_every_target_that_is_offered_is_accepted() {
    let inner = r#"<subProcess id="p"><startEvent id="ps"/><sequenceFlow id="p1" sourceRef="ps" targetRef="i"/><userTask id="i" quorate:assignee="ann"/><sequenceFlow id="p2" sourceRef="i" targetRef="pe"/><endEvent id="pe"/></subProcess>"#;
    let draft = Draft::new("p-47")
        .node(&person("a", "ann", ""))
        .node(inner)
        .node(&person("b", "bob", ""))
        .end("done")
        .path("start -> a -> p -> b -> done");
    let case = Case::start(&draft);
    play(&case, "ann a -\n ann i -");
    let offered = case.returnable("b", "bob");
    assert_eq!(offered, ["a", "i", "p", "start"]);
    for target in offered {
        let body = to_of(json!({ "reason": "why", "dry_run": true }), &target);
        good(case.work("b", "bob", "return", body));
    }
    play(&case, "bob b return done RETURN_TARGET_NOT_ALLOWED");
}

#[test]
fn p_28_a_caller_does_not_go_on_as_approved_behind_a_refusal() {
    good(deploy(&serial("p-28-child", &["n2"])));
    let case = Case::start(&parent("p-28", "p-28-child", ""));
    case.walk(&["n1"]);
    good(child_of(&case).work("n2", "bob", "complete", json!({ "decision": "reject" })));
    wait_for("the caller is rejected too", || {
        (case.outcome()["class"] == "rejected").then_some(())
    });
    // Who reads how the call ended decides by lines.
    let reads = Draft::new("p-28-reads")
        .node(r#"<callActivity id="call" calledElement="p-28-child"/>"#)
        .node(&person("mend", "carl", ""))
        .end("done")
        .choice("gate", "done")
        .path("start -> call -> gate")
        .line_if("gate", "mend", r#"calledOutcomeClass = "rejected""#)
        .path("mend -> done");
    let case = Case::start(&reads);
    good(child_of(&case).work("n2", "bob", "complete", json!({ "decision": "reject" })));
    wait_for("the line is taken", || (case.open() == ["mend:carl"]).then_some(()));
}
