//! Groups of incidents, and orders that mend them.

use super::*;

/// Each instance has this many incidents.
fn hanging(id: &str, runs: usize) -> Draft {
    let task = format!(
        r#"<userTask id="n1" quorate:assignee="${{clerk}}"><multiInstanceLoopCharacteristics><loopCardinality>{runs}</loopCardinality></multiInstanceLoopCharacteristics></userTask>"#
    );
    Draft::new(id).node(&task).end("done").path("start -> n1 -> done")
}

#[test]
fn eighteen_failures_of_one_cause_are_one_line_and_are_skipped_together() {
    let cases: Vec<_> = (0..20)
        .map(|_| {
            Case::start(
                &Draft::new("causes")
                    .job("book", "causes", "")
                    .end("done")
                    .path("start -> book -> done"),
            )
        })
        .collect();
    for (n, job) in lease("causes", 20).iter().enumerate() {
        let message =
            if n < 18 { format!("account A-{n} is locked") } else { "no route to host".to_owned() };
        good(post(
            &format!("/v1/jobs/{}/fail", text(&job["key"])),
            &json!({"message": message, "attempts_left": 0}),
        ));
    }
    let groups = good(get("/v1/incident-groups?definition_key=causes"))["groups"].take();
    assert_eq!([&groups[0]["count"], &groups[1]["count"]], [18, 2]);
    let mend = |more: &[&str]| {
        cli(&[
            &["incident", "mend", "--cause", text(&groups[0]["cause"]), "--skip", "--user", "root"],
            more,
        ]
        .concat())
        .1
    };
    assert_eq!(mend(&[]).matches("NOT_AUTHORIZED").count(), 18);
    assert_eq!(mend(&["--group", "admin", "--dry-run"]).matches("possible").count(), 18);
    assert!(mend(&["--group", "admin"]).contains("18 of 18 done"));
    assert_eq!(
        cases
            .iter()
            .flat_map(|it| it.trace("incident.skipped"))
            .filter(|it| it["operator"] == "root")
            .count(),
        18
    );
    assert_eq!(list("instances", "definition_key=causes&state=running").len(), 2);
}

#[test]
fn no_person_is_skipped_and_no_order_is_for_everything() {
    let case = Case::start(&hanging("not-skipped", 1));
    assert_eq!(
        order("mend-incidents", json!({"key": case.incident()["key"], "skip": true}))["results"][0]
            ["refusal"],
        "OPERATION_NOT_POSSIBLE"
    );
    for body in
        [json!({"operator": operator("root")}), json!({"operator": operator("root"), "node": ""})]
    {
        assert_eq!(refused(&post("/v1/orders/mend-incidents", &body)), "INVALID_ARGUMENT");
    }
}

#[test]
fn an_order_goes_on_after_a_failover_and_does_each_item_once() {
    let _own = three_nodes(Settings::quick(3));
    (0..30).for_each(|_| drop(Case::start(&hanging("many", 100))));
    let id = uuid::Uuid::now_v7();
    let ask = |wait_ms: u64| {
        order("mend-incidents", json!({"definition_key": "many", "variables": {"clerk": "ann"}, "request_id": id, "wait_ms": wait_ms}))["order"].take()
    };
    let before = wait_for("it has begun", || Some(ask(0)).filter(|it| it["done"] != 0));
    kill_leader();
    assert_eq!(before["state"], "running");
    // A slow machine needs long for all items, but the order must never stand still.
    let mut after = before;
    while after["state"] != "done" {
        after = wait_for("it goes on", || Some(ask(1_000)).filter(|it| *it != after));
    }
    assert_eq!([&after["items"], &after["done"], &after["refused"]], [3_000, 3_000, 0]);
    assert_eq!(
        [list("tasks", "holder=ann").len(), list("incidents", "").len(), list("orders", "").len()],
        [3_000, 0, 1]
    );
}

#[test]
fn a_cancelled_order_says_what_it_has_done() {
    let _own = own_cluster(Settings::quick(1));
    (0..30).for_each(|_| drop(Case::start(&hanging("cancelled", 100))));
    let placed = order(
        "mend-incidents",
        json!({"definition_key": "cancelled", "variables": {"clerk": "ann"}, "wait_ms": 0}),
    );
    let path = format!("/v1/orders/{}", text(&placed["order"]["id"]));
    assert_eq!(
        refused(&post(&format!("{path}/cancel"), &json!({"operator": operator("eve")}))),
        "NOT_AUTHORIZED"
    );
    good(post(&format!("{path}/cancel"), &json!({"operator": operator("root")})));
    let ended = good(get(&format!("{path}?wait_ms=9000")))["order"].take();
    assert_eq!(
        (text(&ended["state"]), &ended["done"]),
        ("cancelled", &json!(list("tasks", "").len()))
    );
}
