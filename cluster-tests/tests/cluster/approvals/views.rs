//! How much replies and lists show.

use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

fn names(prefix: &str, count: usize) -> String {
    (0..count).map(|number| format!("{prefix}{number}")).collect::<Vec<_>>().join(",")
}

fn alone(id: &str, node: &str) -> Case {
    Case::start(&Draft::new(id).node(node).end("done").path("start -> a -> done"))
}

/// How many current nodes a reply lists, and how many it counts.
fn shown(reply: &Value) -> (usize, u64) {
    let standing = &reply["standing"];
    (
        each(&standing["current_nodes"], "node").len(),
        standing["current_count"].as_u64().unwrap_or(0),
    )
}

/// The only task of a person in an instance as the inbox has it. The task itself must say the same.
#[track_caller]
fn listed(case: &Case, user: &str) -> Value {
    let business_key = case.standing()["business_key"].clone();
    let inbox = good(get(&format!("/v1/inbox?user={user}&business_key={}", text(&business_key))));
    let mut row = inbox["tasks"][0].clone();
    row["instance_version"] = case.version().into();
    assert_eq!(good(get(&format!("/v1/tasks/{}", text(&row["key"]))))["task"], row);
    row
}

#[test]
fn a_reply_has_the_view_that_was_asked_for() {
    let case = alone("views-many", &people("a", &names("v", 30), r#"mode="all""#, ""));
    let vote = |user, view| case.work("a", user, "complete", json!({ "view": view }));
    assert_eq!(shown(&case.approve("a", "v0")), (29, 29));
    assert_eq!(shown(&good(vote("v1", "brief"))), (10, 28));
    let key = case.key("a", "v2");
    let id = uuid::Uuid::now_v7();
    let once = |view| {
        good(case.work_at(&key, "v2", "complete", json!({ "view": view, "request_id": id })))
    };
    let none = once("none");
    assert_eq!(once("full"), none, "a repeat gets the first reply");
    assert_eq!((&none["standing"], text(&none["instance_key"])), (&Value::Null, &*case.instance));
    let late = case.work_at(&key, "v2", "complete", json!({ "view": "none" }));
    assert_eq!((late.status, shown(&late.json)), (409, (10, 27)), "a refusal can be repaired");
    assert_eq!(refused(&vote("v3", "some")), "INVALID_ARGUMENT");
}

#[test]
fn a_worker_gets_a_brief_standing_unless_it_asks() {
    alone(
        "views-jobs",
        r#"<serviceTask id="a" quorate:jobType="views"><multiInstanceLoopCharacteristics><loopCardinality>30</loopCardinality></multiInstanceLoopCharacteristics></serviceTask>"#,
    );
    assert_eq!(shown(&good(finish(&lease("views", 1)[0], json!({})))), (10, 30));
    let path = format!("/v1/jobs/{}/complete", text(&lease("views", 1)[0]["key"]));
    assert_eq!(shown(&good(post(&path, &json!({ "view": "full" })))), (29, 29));
}

#[test]
fn a_row_of_the_inbox_follows_the_votes_of_others_and_the_instance() {
    let case = alone("views-votes", &people("a", &names("w", 3), r#"mode="all""#, ""));
    assert_eq!(
        listed(&case, "w0")["votes"],
        json!({ "decided": 0, "rejected": 0, "pending": 3, "needed": 3 })
    );
    case.approve("a", "w1");
    assert_eq!(
        listed(&case, "w0")["votes"],
        json!({ "decided": 1, "rejected": 0, "pending": 2, "needed": 3 })
    );
    good(case.govern("root", "suspend", json!({ "reason": "audit" })));
    assert_eq!(listed(&case, "w0")["suspended"], true);
}

#[test]
fn a_task_with_too_many_candidates_for_a_row_is_listed_all_the_same() {
    let node = format!(r#"<userTask id="a" quorate:candidateUsers="{}"/>"#, names("candidate", 90));
    let row = listed(&alone("views-wide", &node), "candidate7");
    assert_eq!(row["candidate_users"].as_array().map(Vec::len), Some(90));
}
