//! What people are shown about an approval: who really made it, whether it still counts, and what a
//! check says before a process is published.

use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

fn import(people: Value) {
    good(post("/v1/directory", &json!({ "people": people })));
}

fn two_steps(id: &str, first: &str, second: &str) -> Draft {
    Draft::new(id).node(first).node(second).end("done").path("start -> a -> b -> done")
}

fn newest_done(user: &str) -> Value {
    good(get(&format!("/v1/done?user={user}")))["items"][0].take()
}

#[test]
fn a_substitute_decides_for_the_absent_person_but_a_transfer_ends_that() {
    let _imports = imports_a_directory();
    let away = json!([{ "substitute": "sh-sub", "from": "2020-01-01T00:00:00Z", "until": "9000-01-01T00:00:00Z" }]);
    import(
        json!([{ "id": "sh-away", "absences": away }, { "id": "sh-sub" }, { "id": "sh-third" }]),
    );
    let vote = people("a", "sh-third, sh-away", r#"mode="all""#, "");
    let case = Case::start(&two_steps("shown-for", &vote, &person("b", "sh-away", "")));
    let task = good(get(&format!("/v1/tasks/{}", case.key("a", "sh-sub"))));
    assert_eq!(task["voting"]["voices"][1]["substituted_from"], "sh-away");
    case.approve("a", "sh-third");
    case.approve("a", "sh-sub");
    good(case.work("b", "sh-sub", "transfer", json!({ "to": "sh-third" })));
    case.approve("b", "sh-third");

    let for_whom =
        |all: &[Value]| json!(Vec::from_iter(all.iter().map(|it| &it["substituted_from"])));
    let decisions = case.standing()["decisions"].take();
    assert_eq!(for_whom(decisions.as_array().unwrap()), json!([null, "sh-away", null]));
    assert_eq!(for_whom(&case.trace("task.decided")[..2]), json!([null, "sh-away"]));
    assert_eq!(for_whom(&case.trace("task.completed")), json!(["sh-away", null]));
    let done = [newest_done("sh-sub"), newest_done("sh-third")];
    assert_eq!(for_whom(&done), json!(["sh-away", null]));
}

#[test]
fn the_done_list_marks_a_decision_that_was_taken_back() {
    let (first, second) = (person("a", "sh-ann", ""), person("b", "sh-bob", ""));
    let case = Case::start(&two_steps("shown-undone", &first, &second));
    case.approve("a", "sh-ann");
    assert_eq!(newest_done("sh-ann")["undone"], Value::Null);
    good(case.govern("sh-ann", "retract", json!({ "node": "a" })));
    assert_eq!(newest_done("sh-ann")["undone"]["operation"], "retract");

    // The instance keeps only its newest decisions, but the list still knows.
    for _ in 0..25 {
        case.approve("a", "sh-ann");
        good(case.back("b", "sh-bob", "a"));
    }
    case.approve("a", "sh-ann");
    let done = good(get("/v1/done?user=sh-ann"))["items"].take();
    let undone = Vec::from_iter(done.as_array().unwrap().iter().map(|it| &it["undone"]));
    assert_eq!((undone.len(), undone[0]), (27, &Value::Null));
    assert!(undone[1..26].iter().all(|it| it["operator"] == "sh-bob"), "{undone:?}");
    assert_eq!(undone[26]["operation"], "retract");
}

#[test]
fn a_batch_approves_only_what_its_person_saw() {
    let draft = two_steps("shown-batch", &person("a", "sh-cfo", ""), &person("b", "bob", ""));
    let changed = Case::start_with(&draft, json!({ "amount": 100 }));
    let same = Case::of("shown-batch", json!({ "amount": 100 }));
    let rows = good(get("/v1/inbox?user=sh-cfo&with_versions=true"))["tasks"].take();
    good(super::fields::set(&changed, json!({ "amount": 90_000 })));
    let item = |row: &Value| json!({ "task_key": row["key"], "expected_version": row["instance_version"] });
    let items = Vec::from_iter(rows.as_array().unwrap().iter().map(item));
    let body = json!({ "operator": operator("sh-cfo"), "items": items });
    let results = good(post("/v1/tasks/batch-complete", &body))["items"].take();
    let codes = results.as_array().unwrap().iter().map(|it| text(&it["result"]["code"]));
    assert_eq!(codes.filter(|it| *it == "OK").count(), 1, "{results}");
    assert_eq!([changed.open(), same.open()], [["a:sh-cfo"], ["b:bob"]]);
}

fn debts(of: &Value) -> Vec<String> {
    let debt = |it: &Value| format!("{} {} {}", text(&it["kind"]), text(&it["node"]), it["people"]);
    of["owed"].as_array().expect("a list").iter().map(debt).collect()
}

#[test]
fn the_instance_the_task_and_a_dry_run_show_what_is_owed_and_what_has_changed() {
    let hides = r#"<quorate:field name="salary" access="hidden"/>"#;
    let draft = two_steps(
        "shown-owed",
        &person("a", "ann", ""),
        &people("b", "bob, carl, dora", r#"mode="all" order="sequential""#, hides),
    );
    let case = Case::start_with(&draft, json!({ "amount": 100, "salary": 1 }));
    let plan = good(case.work("a", "ann", "complete", json!({ "dry_run": true })));
    assert_eq!(debts(&plan["standing"]), [r#"decision b ["carl","dora"]"#]);
    case.approve("a", "ann");
    good(super::fields::set(&case, json!({ "amount": 200, "salary": 2 })));
    case.approve("b", "bob");

    let (standing, task) =
        (case.standing(), good(get(&format!("/v1/tasks/{}", case.key("b", "carl")))));
    assert_eq!([debts(&standing), debts(&task)], [[r#"decision b ["dora"]"#]; 2]);
    assert_eq!(each(&standing["changed_after_approval"], "name"), ["amount", "salary"]);
    let change = json!({ "name": "amount", "node": "a", "approver": "ann", "by": null });
    assert_eq!(task["changed_after_approval"], json!([change]), "the form hides the salary");
}

#[test]
fn the_trace_says_why_somebody_is_asked_again() {
    let guards = people("a", "ann", r#"guarded="amount""#, "");
    let draft = two_steps("shown-again", &guards, &person("b", "bob", ""));
    let case = Case::start_with(&draft, json!({ "amount": 100 }));
    case.approve("a", "ann");
    good(super::fields::set(&case, json!({ "amount": 90_000 })));
    assert_eq!(case.open(), ["a:ann"]);
    let went = &case.trace("task.returned")[0];
    let said = json!([went["code"], went["names"], went["to"], went["operator"]]);
    assert_eq!(said, json!(["outdated", ["amount"], "a", null]));
}

#[test]
fn a_new_cluster_records_a_waiver_from_its_first_request_on() {
    let _own = own_cluster(cluster_tests::Settings::quick(3));
    let levels = good(get("/v1/cluster/status"))["partitions"].take();
    assert!(levels.as_array().unwrap().iter().all(|it| it["level"] == engine::LEVEL), "{levels}");
    let case = Case::start(&serial("shown-waived", &["n1", "n2", "n3"]));
    case.approve("n1", "ann");
    let moved = good(case.govern("root", "reroute", json!({ "to": "n3", "reason": "urgent" })));
    assert!(each(&moved["warnings"], "code").contains(&"WAIVED".to_owned()), "{moved}");
    let waived = &case.trace("debt.waived")[0];
    assert_eq!(json!([waived["operator"], waived["nodes"]]), json!(["root", ["n2"]]));
}

#[test]
fn work_of_somebody_who_has_left_is_held_by_nobody_and_handovers_form_no_circle() {
    let _imports = imports_a_directory();
    import(json!([{ "id": "sh-leaver" }, { "id": "sh-one" }, { "id": "sh-other" }]));
    Case::start(&two_steps(
        "shown-left",
        &person("a", "sh-leaver", ""),
        &person("b", "sh-one", ""),
    ));
    let unheld =
        || good(get("/v1/tasks?definition_key=shown-left&state=unassigned"))["tasks"].take();
    assert_eq!(unheld(), json!([]));
    import(json!([{ "id": "sh-leaver", "disabled": true }]));
    assert_eq!(each(&unheld(), "assignee"), ["sh-leaver"]);

    let hand_over = |from: &str, to: &str| {
        let (id, operator) = (uuid::Uuid::now_v7(), operator("root"));
        post(
            "/v1/handover",
            &json!({ "request_id": id, "operator": operator, "from": from, "to": to, "future": true }),
        )
    };
    good(hand_over("sh-one", "sh-other"));
    assert_eq!(refused(&hand_over("sh-other", "sh-one")), "INVALID_ARGUMENT");
}

#[test]
fn a_check_counts_the_votes_and_names_who_has_no_leader() {
    let _own = own_cluster(cluster_tests::Settings::quick(1));
    import(
        json!([{ "id": "ann", "leader": "boss" }, { "id": "boss" }, { "id": "gone", "disabled": true }]),
    );
    let chain = |rules: &str| {
        format!(
            r#"<userTask id="a"><extensionElements><quorate:approval {rules}><quorate:participant leadersUpTo="3"/></quorate:approval></extensionElements></userTask>"#
        )
    };
    let check = |chain: &str, pass_at: &str| {
        let vote = people("b", "ann, boss", &format!(r#"mode="vote" passAt="{pass_at}""#), "");
        let (name, content) = two_steps("shown-check", chain, &vote).file();
        let file = json!({ "name": name, "content": String::from_utf8(content).unwrap() });
        good(post("/v1/trials/check", &json!({ "resources": [file] })))
    };
    let bad = check(&chain(r#"onEmpty="pass""#), "3");
    let advice = &bad["advice"];
    let rules = ["people-without-leader", "leaders-not-in-order", "vote-cannot-pass"];
    assert_eq!(each(advice, "rule"), rules);
    assert_eq!(each(advice, "element"), ["a", "a", "b"]);
    assert_eq!((&advice[0]["people"], &advice[0]["detail"]), (&json!(["boss"]), &json!("pass")));
    assert_eq!((&advice[2]["count"], &advice[2]["needed"]), (&json!(2), &json!(3)));
    assert_eq!(advice[2]["resource"], "shown-check.bpmn");

    import(json!([{ "id": "boss", "leader": "owner" }, { "id": "owner" }]));
    let better = check(&chain(r#"mode="all" order="sequential""#), "51%");
    assert_eq!(each(&better["advice"], "rule"), ["people-without-leader"]);
    assert_eq!(better["advice"][0]["people"], json!(["owner"]));
    let vote = &better["people"][1];
    assert_eq!((&vote["votes"], &vote["needed"]), (&json!(2), &json!(2)));
}
