//! Running instances move to another version.

use super::*;

/// Deploys a version and migrates an instance. Returns its result.
#[track_caller]
pub(super) fn migrate(case: &Case, to: &Draft, mapping: &[&str]) -> Value {
    good(deploy(to));
    let before = case.standing();
    let ask = |dry_run| {
        order("migrate", json!({"definition_key": before["definition_key"], "version": before["definition_version"], "instance_key": case.instance, "mapping": mapping, "dry_run": dry_run}))["results"][0].take()
    };
    let planned = ask(true);
    assert_eq!(case.standing(), before);
    let result = ask(false);
    assert_eq!(planned["message"], result["message"]);
    result
}

#[test]
fn votes_stay_and_the_flow_goes_back_and_on_in_the_new_version() {
    let vote = |id| people(id, "bob,dora", r#"mode="all""#, "");
    let case = Case::start(&around("moved", &vote("m")));
    case.walk(&["n1"]);
    case.approve("m", "bob");
    let (item, history) = (case.key("m", "dora"), case.trace("node.entered"));
    let second = Draft::new("moved")
        .end("done")
        .node(&person("n4", "dora", ""))
        .node(&vote("board"))
        .node(&person("n1", "ann", ""))
        .path("start -> n1 -> board -> n4 -> done");
    assert!(text(&migrate(&case, &second, &[])["message"]).contains("m=NEW_ID"));
    assert_eq!(migrate(&case, &second, &["m=board"])["state"], "done");
    assert_eq!(
        (case.key("board", "dora"), case.trace("node.entered"), history.len()),
        (item, history, 3)
    );
    assert_eq!(case.trace("process.migrated")[0]["operator"], "root");
    assert_eq!(
        list("tasks", "definition_key=moved&version=2&node=board")[0]["votes"]["decided"],
        1
    );
    assert_eq!(list("instances", "definition_key=moved&version=1").len(), 0);
    case.approve("board", "dora");
    assert_eq!(
        each(&good(get(&format!("/v1/instances/{}/graph", case.instance)))["nodes"], "node"),
        ["start", "n4", "board", "n1"]
    );
    good(case.back("n4", "dora", "n1"));
    assert_eq!(case.open(), ["n1:ann"]);
}

#[test]
fn timers_stay_where_they_fit() {
    let draft = |timers: &[(&str, &str)]| {
        timers.iter().fold(serial("timers-move", &["n1"]), |draft, (id, time)| {
draft.node(&format!(r#"<boundaryEvent id="{id}" attachedToRef="n1"><timerEventDefinition><timeDuration>{time}</timeDuration></timerEventDefinition></boundaryEvent>"#)).path(&format!("{id} -> done"))
})
    };
    let case = Case::start(&draft(&[("same", "P1D"), ("changed", "P2D"), ("gone", "P3D")]));
    let before = case.standing()["current_nodes"].take();
    migrate(&case, &draft(&[("new", "P4D"), ("changed", "P5D"), ("same", "P1D")]), &[]);
    let after = case.standing()["current_nodes"].take();
    assert_eq!(each(&after, "node"), ["n1", "same", "new", "changed"]);
    assert_eq!(after[1], before[1]);
    migrate(&case, &draft(&[("same", "PT0.01S")]), &[]);
    assert_eq!(case.ends(), "done");
}

#[test]
fn a_job_of_a_wrong_type_is_replaced_unless_a_worker_has_it() {
    let draft = |job_type| {
        Draft::new("retyped").job("job", job_type, "").end("done").path("start -> job -> done")
    };
    let case = Case::start(&draft("misspelt"));
    migrate(&case, &draft("retyped"), &[]);
    assert_eq!(lease("retyped", 1).len(), 1);
    assert_eq!(migrate(&case, &draft("third"), &[])["state"], "refused");
}

#[test]
fn a_passed_task_may_go_but_no_join_may_hang() {
    let case = Case::start(&serial("reshaped", &["n1", "n2"]));
    case.walk(&["n1"]);
    let forked = Draft::new("reshaped")
        .parallel("fork")
        .parallel("join")
        .node(&person("n2", "bob", ""))
        .node(&person("n3", "carl", ""))
        .end("done")
        .path("start -> fork -> n2 -> join -> done")
        .path("fork -> n3 -> join");
    assert!(text(&migrate(&case, &forked, &[])["message"]).contains("would hang at join"));
    assert_eq!(migrate(&case, &serial("reshaped", &["n2"]), &[])["state"], "done");
    case.walk(&["n2"]);
    assert_eq!(each(&json!(case.trace("task.completed")), "node"), ["n1", "n2"]);
}
