//! What the last check counts again follows from the stored facts, so it holds whichever nodes are killed.

use cluster_tests::Settings;
use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

/// Kills all nodes at once, and waits until they serve the instance again.
fn kill_all(case: &Case) {
    cluster().ids().for_each(|node| cluster().kill(node));
    cluster().ids().for_each(|node| cluster().spawn(node));
    cluster().wait_ready();
    let path = format!("/v1/instances/{}", case.instance);
    until("the instance is read again", || (get(&path).status == 200).then_some(()));
}

fn incident(case: &Case) -> Value {
    let incident = case.standing()["incidents"][0].take();
    assert_eq!(incident["code"], "NOT_EARNED", "{:#}", case.standing());
    incident
}

#[test]
fn an_undone_approval_is_not_counted_after_all_nodes_were_killed() {
    let _own = own_cluster(Settings::quick(3));
    let draft = Draft::new("counted")
        .node(&person("a", "ann", ""))
        .node(&people("b", "bob", r#"guarded="amount""#, ""))
        .choice("agreed", "c")
        .expression("count", "= yes + 1", "yes")
        .node(&person("c", "cy", ""))
        .choice("enough", "no")
        .node(r#"<endEvent id="no" quorate:outcome="no" quorate:outcomeClass="rejected"/>"#)
        .end("done")
        .path("start -> a -> b -> agreed")
        .line_if("agreed", "count", "agrees")
        .path("count -> c -> enough")
        .line_if("enough", "done", "yes >= 1");
    let case = Case::start_with(&draft, json!({"amount": 100, "yes": 0}));
    let complete = |node: &str, user: &str, variables: Value| {
        good(case.work(node, user, "complete", json!({"variables": variables})));
    };
    complete("a", "ann", json!({}));
    complete("b", "bob", json!({"agrees": true}));
    good(case.back("c", "cy", "a"));
    complete("a", "ann", json!({"amount": 9000}));
    complete("b", "bob", json!({"agrees": false}));
    kill_all(&case);
    complete("c", "cy", json!({}));
    let before = incident(&case);
    kill_all(&case);
    assert_eq!(incident(&case), before);
    good(post(&format!("/v1/incidents/{}/resolve", text(&before["key"])), &json!({})));
    assert_eq!(case.outcome()["class"], "rejected");
}
