//! What a page needs beside the commands: votes, actions, plans in words, titles, search and figures.

use super::*;

const DESCRIBED: &str = r#"<extensionElements><quorate:policies title="Order of ${what}" searchable="what, note, pay"/></extensionElements>"#;
const HIDES_PAY: &str = r#"<quorate:field name="pay" access="hidden"/>"#;

/// ann, then a vote of three, then carl.
fn voted(id: &str, rules: &str) -> Draft {
    let vote = r#"mode="vote" passAt="60%" veto="mia" opinionFor="reject""#;
    around(id, &people("m", "bob, mia, leo", vote, rules))
}

fn forgotten(reply: &Value) -> Vec<String> {
    let all = reply["plan"]["forgotten"].as_array().unwrap().iter();
    all.map(|it| format!("{}:{}", text(&it["node"]), text(&it["operator"]))).collect()
}

fn holders(reply: &Value) -> Vec<&str> {
    let all = reply["standing"]["current_nodes"].as_array().unwrap().iter();
    all.map(|it| text(&it["waits_for"]["assignee"])).collect()
}

#[test]
fn a_task_and_the_graph_say_the_rule_the_votes_and_the_actions() {
    let case = Case::start(&voted("shown-votes", ""));
    let task = |key: &str, query: &str| good(get(&format!("/v1/tasks/{key}?{query}")));
    let plain = task(&case.key("n1", "ann"), "");
    assert_eq!([&plain["voting"]["needed"], &plain["actions"]], [&json!(1), &json!([])]);
    case.walk(&["n1"]);
    case.approve("m", "bob");
    let mia = task(&case.key("m", "mia"), "user=mia");
    let voting = &mia["voting"];
    assert_eq!(
        json!([voting["mode"], voting["needed"], voting["approved"]]),
        json!(["vote", 2, 1])
    );
    assert_eq!(each(&voting["voices"], "state"), ["approved", "open", "open"]);
    assert_eq!(
        json!([voting["voices"][1]["has_veto"], mia["opinion_for"]]),
        json!([true, ["reject"]])
    );
    assert_eq!(
        mia["actions"],
        json!(["approve", "reject", "return", "transfer", "delegate", "add_approver"])
    );
    let by_admin = task(&case.key("m", "mia"), "user=root&groups=admin");
    assert_eq!(by_admin["actions"], json!(["remove_approver"]));
    assert_eq!(case.own("tasks")[0]["votes"]["needed"], 2);
    let graph = good(get(&format!("/v1/instances/{}/graph", case.instance)));
    let nodes = graph["nodes"].as_array().unwrap().iter();
    assert_eq!(Vec::from_iter(nodes.flat_map(|it| it["votings"].as_array().unwrap())), [voting]);
}

#[test]
fn the_directory_gives_the_groups_of_who_asks() {
    let _own = own_cluster(Settings::quick(1));
    good(post(
        "/v1/directory",
        &json!({"people": [{"id": "ann", "groups": ["staff"]}, {"id": "bob"}]}),
    ));
    let draft = Draft::new("offered").user("a", "staff").end("done").path("start -> a -> done");
    let key = Case::start(&draft).key("a", "");
    let [ann, bob] = ["ann", "bob"].map(|it| good(get(&format!("/v1/tasks/{key}?user={it}"))));
    assert_eq!([&ann["actions"][0], &bob["actions"]], [&json!("claim"), &json!([])]);
    assert_eq!(ann["voting"]["voices"][0]["candidates"], json!(["staff"]));
}

#[test]
fn a_dry_run_says_who_gets_work_and_what_no_longer_counts() {
    let case = Case::start(&voted("in-words", ""));
    case.walk(&["n1"]);
    case.approve("m", "bob");
    let version = case.version();
    let dry = |mut body: Value| {
        (body["dry_run"], body["reason"]) = (json!(true), json!("so"));
        body
    };
    let work = |what, mut body: Value| {
        body["dry_run"] = json!(true);
        good(case.work("m", "mia", what, body))
    };
    let passed = work("complete", json!({"decision": "approve"}));
    assert_eq!((holders(&passed), forgotten(&passed)), (vec!["carl"], vec![]));
    assert_eq!(each(&passed["plan"]["closed"], "holder"), ["mia", "leo"]);
    for what in ["transfer", "delegate"] {
        assert_eq!(holders(&work(what, json!({"to": "zoe"}))), ["zoe", "leo"]);
    }
    let added = work("add-approver", json!({"users": ["zoe"], "position": "before"}));
    assert_eq!(holders(&added), ["leo", "zoe"]);
    let both = ["n1:ann", "m:bob"];
    assert_eq!(forgotten(&work("return", json!({"to": "previous"}))), both);
    assert_eq!(
        forgotten(&good(case.govern("bob", "retract", dry(json!({"node": "m"}))))),
        ["m:bob"]
    );
    for what in ["reroute", "correct"] {
        assert_eq!(forgotten(&good(case.govern("root", what, dry(json!({"to": "n1"}))))), both);
    }
    for (what, class) in [("withdraw", "withdrawn"), ("terminate", "terminated")] {
        let ended = good(case.govern("root", what, dry(json!({}))));
        assert_eq!(forgotten(&ended), both);
        assert_eq!(ended["standing"]["outcome"]["class"], class);
    }
    assert!(
        good(case.govern("root", "suspend", dry(json!({}))))["standing"]["suspension"].is_object()
    );
    assert_eq!(case.version(), version);
    assert_eq!(forgotten(&good(case.back("m", "mia", "n1"))), both);
}

#[test]
fn a_plan_names_all_work_that_is_compensated_and_not_what_is_queued_already() {
    let undoable = |draft: Draft, id: &str| {
        draft.expression(id, "= 1", id).node(&format!(
            r#"<boundaryEvent id="{id}-b" attachedToRef="{id}"><compensateEventDefinition/></boundaryEvent>
            <serviceTask id="{id}-undo" isForCompensation="true" quorate:jobType="planned-undo"/>
            <association id="{id}-a" sourceRef="{id}-b" targetRef="{id}-undo"/>"#
        ))
    };
    let draft = ["x", "y", "z"].into_iter().fold(Draft::new("planned-undo"), undoable);
    let draft =
        ["n1", "n2", "n3"].iter().fold(draft, |all, it| all.node(&person(it, holder(it), "")));
    let case =
        Case::start(&draft.end("done").path("start -> n1 -> x -> n2 -> y -> z -> n3 -> done"));
    case.walk(&["n1", "n2"]);
    let compensated = |answer| good(answer)["plan"]["compensated"].take();
    let planned = case.back_with("n3", "carl", "n1", json!({"dry_run": true}));
    assert_eq!(compensated(planned), json!(["z", "y", "x"]));
    assert_eq!(compensated(case.back("n3", "carl", "n2")), json!(["z", "y"]));
    assert_eq!(compensated(case.back("n2", "bob", "n1")), json!(["x"]));
}

#[test]
fn the_targets_of_a_return_come_with_its_rules_also_in_a_temporary_step() {
    let rules = r#"<quorate:return to="n1" reasonRequired="true" resubmit="straight_back"/>"#;
    let case = Case::start(&around("causes-of-refusal", &person("m", "bob", rules)));
    let returnable = |node| good(get(&format!("/v1/tasks/{}/returnable", case.key(node, ""))));
    let causes = |it: &Value| {
        let all = it["refused"].as_array().unwrap().iter();
        Vec::from_iter(all.map(|it| format!("{}:{}", text(&it["node"]), text(&it["cause"]))))
    };
    good(case.govern("root", "steps", json!({"node": "m", "before": true, "users": ["zoe"]})));
    case.walk(&["n1"]);
    let found = returnable("m");
    assert_eq!([&found["reason_required"], &found["straight_back"]], [true, true]);
    assert_eq!(causes(&found), ["start:not_allowed", "m:other", "n3:not_passed"]);
    assert_eq!(
        causes(&case.back_with("m", "zoe", "start", json!({"reason": "so"})).json),
        causes(&found)
    );
    good(case.back_with("m", "zoe", "n1", json!({"reason": "so"})));
    assert!(causes(&returnable("n1")).contains(&"m:undone".to_owned()));
}

#[test]
fn lists_have_titles_and_a_text_finds_nothing_by_what_is_hidden() {
    let draft = Draft::new("titled").node(DESCRIBED).node(&person("a", "tia", HIDES_PAY));
    let draft = draft.node(&person("b", "tom", "")).end("done").path("start -> a -> b -> done");
    let case =
        Case::start_with(&draft, json!({"what": "Äpfel", "note": "紧急采购", "pay": "secret"}));
    Case::of("titled", json!({"what": "pens"}));
    let count = |kind, text: &str| list(kind, &format!("definition_key=titled&text={text}")).len();
    assert_eq!(
        ["ORDER%20OF", "%C3%A4PF", "%E9%87%87", "nothing"].map(|it| count("tasks", it)),
        [2, 1, 1, 0]
    );
    assert_eq!(count("instances", &text(&case.standing()["business_key"])[20..]), 1);
    assert_eq!([count("tasks", "secret"), count("instances", "secret")], [0, 1]);
    assert_eq!(refused(&get("/v1/instances?text=")), "INVALID_ARGUMENT");
    let first = |path: &str, name: &str| {
        let rows = good(get(path))[name].take();
        let own = rows.as_array().unwrap().iter().find(|it| it["title"] == "Order of Äpfel");
        own.unwrap_or_else(|| panic!("{path}: {rows}"))["fields"].clone()
    };
    let shown = json!({"what": "Äpfel", "note": "紧急采购"});
    assert_eq!(first("/v1/inbox?user=tia", "tasks"), shown);
    case.approve("a", "tia");
    good(case.govern("tom", "copies", json!({"users": ["tess"]})));
    assert_eq!(first("/v1/done?user=tia", "items"), shown);
    assert_eq!(first("/v1/copies?user=tess", "copies"), shown);
    assert_eq!(first("/v1/initiated?user=ines&page_size=1000", "instances")["pay"], "secret");
    assert_eq!(good(get(&format!("/v1/instances/{}", case.instance)))["title"], "Order of Äpfel");
}

#[test]
fn an_order_suspends_resumes_and_ends_and_the_counts_follow() {
    let forked = |name: &str| {
        let draft =
            Draft::new("governed").node(DESCRIBED).parallel("f").user("a", name).user("b", "g");
        draft.end("done").path("start -> f -> a -> done").path("f -> b -> done")
    };
    for (group, what) in [("g", "pens"), ("g", "ink"), ("h", "pens")] {
        Case::start_with(&forked(group), json!({"what": what}));
    }
    let counts = || good(get("/v1/definitions/governed/counts"))["versions"].take();
    let govern = |more: &str| {
        let words = format!("instance govern --user root --group admin --action {more}");
        cli(&Vec::from_iter(words.split(' '))).1
    };
    assert!(govern("suspend").contains("the filter is empty"));
    assert!(govern("terminate --definition governed").contains("REASON_REQUIRED"));
    assert_eq!(govern("suspend --definition governed --dry-run").matches("possible").count(), 3);
    assert!(govern("suspend --definition governed --text PENS").contains("2 of 2 done"));
    let of =
        |version: u32, running: u32| json!({"version": version, "running": running, "nodes": []});
    assert_eq!(counts(), json!([of(2, 1), of(1, 2)]));
    assert!(govern("resume --definition governed --version 1").contains("1 of 1 done"));
    assert_eq!(list("instances", "definition_key=governed&state=suspended").len(), 1);
    assert!(
        govern("terminate --definition governed --text pens --reason r").contains("2 of 2 done")
    );
    assert_eq!(counts(), json!([of(1, 1)]));
    assert_eq!(refused(&get("/v1/definitions/unheard-of/counts")), "DEFINITION_NOT_FOUND");
}

#[test]
fn a_report_counts_decisions_returns_and_late_work_through_a_migration() {
    let draft = |first: &str| {
        let late = format!(
            r#"<userTask id="{first}" quorate:assignee="ann" quorate:dueDate="2020-01-01T00:00:00Z"/>"#
        );
        let board = people("m", "bob, mia", r#"mode="all" order="sequential""#, "");
        Draft::new("reported")
            .node(&late)
            .node(&board)
            .end("done")
            .path(&format!("start -> {first} -> m -> done"))
    };
    let [one, two, _waits] = [(); 3].map(|()| Case::start(&draft("n1")));
    for case in [&one, &two] {
        case.walk(&["n1"]);
        case.approve("m", "bob");
    }
    good(one.back("m", "mia", "signer"));
    good(one.back("m", "bob", "n1"));
    two.reject("m", "mia");
    good(deploy(&draft("k1")));
    order(
        "migrate",
        json!({"instance_key": one.instance, "definition_key": "reported", "mapping": ["n1=k1"]}),
    );
    one.walk(&["k1"]);
    good(one.back("m", "bob", "k1"));
    one.walk(&["k1"]);
    let report = good(get("/v1/definitions/reported/report"));
    let lines = |name: &str| {
        let line = |it: &Value| {
            let figures = ["done", "rejected", "returned", "late", "open", "overdue"];
            format!("{} {}", text(&it["id"]), figures.map(|name| it[name].to_string()).join(" "))
        };
        Vec::from_iter(report[name].as_array().unwrap().iter().map(line))
    };
    assert_eq!(lines("steps"), ["k1 1 0 0 1 0 0", "n1 3 0 0 3 1 1", "m 6 1 3 0 1 0"]);
    assert_eq!(lines("people"), ["ann 4 0 0 4 1 1", "bob 4 0 2 0 1 0", "mia 2 1 1 0 0 0"]);
    let [first, decided] =
        [&two.standing()["started_at"], &two.standing()["decisions"][0]["at"]].map(ms);
    assert!(report["steps"][1]["longest_ms"].as_i64().unwrap() >= decided - first);
    assert_eq!(
        good(get("/v1/definitions/reported/report?before=2020-01-01T00:00:00Z"))["instances"],
        0
    );
    assert!(cli(&["definition", "report", "reported"]).1.contains("instances: 3"));
}

#[test]
fn a_report_goes_on_over_portions() {
    let _own = own_cluster(Settings::quick(1));
    good(deploy(&serial("portions", &["n1"])));
    (0..260).for_each(|_| drop(Case::of("portions", json!({}))));
    let report = good(get("/v1/definitions/portions/report"));
    assert_eq!(
        json!([report["instances"], report["steps"][0]["open"], report["capped"]]),
        json!([260, 260, false])
    );
}

#[test]
fn a_check_of_a_file_finds_everything_at_once() {
    let faulty = |threshold: &str| {
        let vote = format!(r#"mode="vote" passAt="{threshold}" autoSkip="= 1 +""#);
        let draft = Draft::new("all-at-once").node(&people("m", "bob, mia", &vote, ""));
        let draft = draft.node(r#"<userTask id="slip" quorate:candidateGroup="finance"/>"#);
        let draft = draft.job("call", "endpoint:nowhere", "").expression("sum", "= 2 +", "sum");
        let (name, content) =
            draft.end("done").path("start -> m -> slip -> call -> sum -> done").file();
        let url = format!("{}/v1/definitions?resource={name}&dry_run=true", base());
        let answer = rest::post_bytes(&url, "application/xml", &content).unwrap();
        let findings = answer.json["findings"].as_array().unwrap();
        assert!(findings.windows(2).all(|it| it[0] != it[1]), "{findings:#?}");
        let mut elements = each(&answer.json["findings"], "element");
        elements.sort();
        elements
    };
    assert_eq!(faulty("1"), ["call", "m", "slip", "slip", "sum"]);
    assert_eq!(faulty("many"), ["call", "m", "m", "slip", "slip", "sum"]);
}
