//! What a system need not know to act for a person: their groups, and the keys of tasks and steps.

use serde_json::{Value, json};
use uuid::Uuid;

use crate::dev::{Dev, END, START, text};

const OF_MANAGERS: &str = r#"<userTask ID quorate:candidateGroups="managers"/>"#;

fn put_mia(dev: &Dev, groups: &[&str]) {
    let people = json!([{"id": "ann"}, {"id": "max"}, {"id": "mia", "groups": groups}]);
    dev.post("directory", &json!({"people": people}));
}

fn by(user: &str) -> Value {
    json!({"operator": {"user": user}})
}

#[test]
fn a_person_without_groups_has_those_of_the_directory() {
    let folder = tempfile::tempdir().unwrap();
    let dev = Dev::start(folder.path(), "");
    put_mia(&dev, &["managers", "admin"]);
    dev.deploy(&[START, ("first", OF_MANAGERS), ("second", OF_MANAGERS), END]);
    let instance = dev.start_instance();
    let inbox = |query: &str| dev.get(&format!("inbox?{query}"))["tasks"].clone();
    assert_eq!(inbox("user=max"), json!([]));
    assert_eq!(inbox("user=mia&groups=clerks"), json!([]), "groups that are named count alone");
    assert_eq!(inbox("user=mia&consistency=stale&sort=due"), inbox("user=mia"));
    assert_eq!(dev.get("inbox/count?user=mia")["offered"], 1);

    let task = format!("tasks/{}", text(&inbox("user=mia")[0]["key"]));
    assert!(dev.get(&format!("{task}?user=mia"))["actions"].to_string().contains("approve"));
    let (claim, complete) = (format!("{task}/claim"), format!("{task}/complete"));
    assert_eq!(dev.refusal(&claim, &by("max")), "NOT_AUTHORIZED");
    let clerk = json!({"operator": {"user": "mia", "groups": ["clerks"]}});
    assert_eq!(dev.refusal(&complete, &clerk), "NOT_AUTHORIZED");
    let suspend = json!({"operator": {"user": "mia"}, "reason": "audit"});
    assert_eq!(dev.refusal(&format!("{instance}/suspend"), &suspend), "NOT_AUTHORIZED");
    dev.post(&claim, &by("mia"));
    dev.post(&format!("{task}/unclaim"), &by("mia"));

    let approve = json!({"operator": {"user": "mia"}, "request_id": Uuid::new_v4().to_string()});
    let first = dev.post(&complete, &approve);
    put_mia(&dev, &["managers", "auditors"]);
    assert_eq!(dev.post(&complete, &approve)["position"], first["position"], "it is a repeat");

    let items = json!([{"task_key": first["opened_keys"][0], "decision": "approve"}]);
    dev.post("tasks/batch-complete", &json!({"operator": {"user": "mia"}, "items": items}));
    assert_eq!(dev.get(&instance)["standing"]["outcome"]["class"], "completed");
}

#[test]
fn an_inserted_step_has_its_key_in_the_reply_and_a_return_works_by_node() {
    let folder = tempfile::tempdir().unwrap();
    let dev = Dev::start(folder.path(), "");
    let of_mia = r#"<userTask ID quorate:assignee="mia"/>"#;
    dev.deploy(&[START, ("first", of_mia), ("second", of_mia), END]);
    let instance = dev.start_instance();
    let step = json!({"operator": {"user": "mia"}, "node": "second", "users": ["max"]});
    let inserted = dev.post(&format!("{instance}/steps"), &step);
    dev.post(&format!("{instance}/steps/{}/remove", text(&inserted["opened_keys"][0])), &by("mia"));

    let back = json!({"operator": {"user": "mia"}, "node": "first", "reason": "look again"});
    let path = format!("{instance}/nodes/second/return");
    assert_eq!(dev.refusal(&path, &back), "NODE_MISMATCH");
    dev.post(&format!("{instance}/nodes/first/complete"), &by("mia"));
    assert_eq!(dev.post(&path, &back)["standing"]["current_nodes"][0]["node"], "first");
}
