//! Participants that an endpoint finds, against a service that fails before it answers.

use cluster_tests::models::Draft;
use cluster_tests::third_party::Reaction;
use serde_json::json;

use super::case::*;

fn process(id: &str, resolver: &str) -> Draft {
    let review = format!(
        r#"<userTask id="review"><extensionElements><quorate:approval mode="all"><quorate:participant resolver="{resolver}"/></quorate:approval></extensionElements></userTask>"#
    );
    Draft::new(id).node(&review).end("done").path("start -> review -> done")
}

#[test]
fn f_54_a_service_outside_finds_participants_and_its_answer_is_recorded() {
    ERP.on("f-54-found", |call| match call.data["attempt"].as_u64() {
        Some(1) => Reaction::Status(503, "busy".to_owned()),
        _ => Reaction::Answer(json!({ "participants": ["ann", "bob"] })),
    });
    ERP.on("f-54-broken", |_| Reaction::Status(200, "no json".to_owned()));
    let [found, broken] = ["f-54-found", "f-54-broken"]
        .map(|id| Case::start_with(&process(id, "erp"), json!({ "site": "north" })));
    assert_eq!(
        wait_for("the task opens", || Some(found.open()).filter(|it| !it.is_empty())),
        ["review:ann", "review:bob"]
    );
    let asked = ERP.calls("f-54-found");
    assert_eq!(asked.len(), 2, "once more after the 503, and never again");
    assert_eq!([asked[1].key(), asked[0].text("event_key")], [asked[0].key(); 2]);
    assert_eq!(
        ["event", "initiator", "node_id"].map(|it| asked[0].text(it)),
        ["resolver.call", "ines", "review"]
    );
    assert_eq!(asked[0].data["variables"]["site"], "north");
    for kind in ["dispatch.paused", "job.completed", "task.opened"] {
        assert_eq!(found.trace(kind).len(), 1, "{kind}");
    }
    let trace = get(&format!("/v1/instances/{}/trace", found.instance)).text;
    assert!(trace.contains(r#""resolver:erp":["ann","bob"]"#), "the answer is a fact: {trace}");

    let incident = broken.incident();
    assert_eq!(
        [&incident["code"], &incident["node"]],
        ["JOB_EXHAUSTED", "review"],
        "the node waits; no task is lost"
    );
    let failed = ERP.calls("f-54-broken");
    assert!(failed.len() == 3 && failed.iter().all(|it| it.key() == failed[0].key()), "{failed:?}");
}
