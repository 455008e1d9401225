//! Trials of files that are not deployed: moves, reasons, people today, and cases.

use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

const FORM: &str = r#"<extensionElements><fields xmlns="https://quorate.dev/form">
  <field name="subject" type="text" required="true"/><field name="price" type="number"/>
  <field name="amount" type="number" calculate="= price * 2"/><field name="is_new" type="yesno"/>
  <field name="region" type="text"/><field name="budget" type="number" later="true" check="= budget &gt; 0"/>
</fields></extensionElements>"#;

const TABLE: &str = r#"<definitions xmlns="https://www.omg.org/spec/DMN/20191111/MODEL/" name="limits" namespace="test">
  <decision id="trial-limit" name="Limit"><decisionTable hitPolicy="FIRST">
    <input><inputExpression><text>region</text></inputExpression></input><output/>
    <rule><inputEntry><text>"north"</text></inputEntry><outputEntry><text>10</text></outputEntry></rule>
    <rule><inputEntry><text>-</text></inputEntry><outputEntry><text>20</text></outputEntry></rule>
  </decisionTable></decision></definitions>"#;

fn file(draft: &Draft) -> Value {
    let (name, content) = draft.file();
    json!({ "name": name, "content": String::from_utf8(content).expect("it is text") })
}

/// Law and a table side by side, a vote, the chief or an admission, and a job. `before` stands first.
fn contract(id: &str, before: Option<&str>, voters: &str) -> Value {
    let law = r#"<quorate:approval opinionFor="approve" signatureFor="approve"/>
        <quorate:field name="budget" access="required"/><quorate:field name="region" access="hidden"/>"#;
    let back = r#"<quorate:return to="initiator" reasonRequired="true"/>"#;
    let draft = Draft::new(id)
        .node(FORM)
        .parallel("fork")
        .node(&person("law", "lea", law))
        .node(r#"<businessRuleTask id="table" quorate:decision="trial-limit" quorate:resultVariable="limit"/>"#)
        .parallel("join")
        .node(&people("vote", voters, r#"mode="vote" passAt="2""#, back))
        .choice("x", "seal")
        .node(&person("chief", "dora", ""))
        .node(r#"<callActivity id="admit" calledElement="trial-admission"/>"#)
        .job("seal", id, "")
        .end("signed")
        .path("fork -> law -> join -> vote -> x")
        .path("fork -> table -> join")
        .line_if("x", "chief", "amount > 100")
        .line_if("x", "admit", "is_new = true")
        .path("chief -> seal -> signed")
        .path("admit -> seal");
    let draft = match before {
        Some(node) => draft.node(node).path("start -> new -> fork"),
        None => draft.path("start -> fork"),
    };
    let called = serial("trial-admission", &["n1"]);
    json!([file(&draft), { "name": "limit.dmn", "content": TABLE }, file(&called)])
}

fn trial(files: &Value, variables: &Value, moves: &[Value]) -> Value {
    let body =
        json!({ "resources": files, "initiator": "ines", "variables": variables, "moves": moves });
    good(post("/v1/trials", &body))
}

/// The named members of each entry, as one text for each.
fn lines(list: &Value, names: &[&str]) -> Vec<String> {
    let word =
        |it: &Value| it.as_str().map_or_else(|| it.to_string(), str::to_owned).replace('"', "");
    let line = |it: &Value| {
        Vec::from_iter(names.iter().map(|name| &it[*name]).filter(|it| !it.is_null()).map(word))
            .join(" ")
    };
    list.as_array().expect("a list").iter().map(line).collect()
}

fn reasons(list: &Value) -> Vec<String> {
    lines(list, &["node", "kind", "person", "detail"])
}

fn large() -> Value {
    json!({ "subject": "steel", "price": 60, "is_new": true, "region": "north" })
}

fn by_law() -> Value {
    json!({ "node": "law", "user": "lea", "variables": { "budget": 5 }, "opinion": "fine", "is_signed": true })
}

#[test]
fn a_trial_and_a_real_instance_with_the_same_moves_go_the_same_way() {
    let _own = own_cluster(cluster_tests::Settings::quick(1));
    let files = contract("trial-same", None, "ann, bob, carl");
    let back = json!({ "kind": "return", "node": "vote", "user": "bob", "to": "start", "opinion": "too low" });
    let moves = [
        by_law(),
        json!({ "node": "vote", "user": "ann" }),
        back,
        json!({ "node": "start", "user": "ines", "variables": { "price": 70 } }),
        by_law(),
        json!({ "kind": "reject", "node": "vote", "user": "ann" }),
        json!({ "node": "vote", "user": "bob" }),
        json!({ "node": "vote", "user": "carl" }),
        json!({ "node": "chief", "user": "dora" }),
        json!({ "kind": "result", "node": "seal", "variables": { "number": 7 } }),
    ];
    let trials =
        Vec::from_iter((1..=moves.len()).map(|count| trial(&files, &large(), &moves[..count])));
    assert_eq!(good(get("/v1/definitions"))["definitions"], json!([]), "a trial keeps nothing");

    good(post("/v1/definitions", &json!({ "resources": files })));
    let real = Case::of("trial-same", large());
    for (it, tried) in moves.iter().zip(&trials) {
        let (node, user) = (text(&it["node"]), text(&it["user"]));
        let variables = if it["variables"].is_null() { json!({}) } else { it["variables"].clone() };
        good(match text(&it["kind"]) {
            "result" => finish(&lease("trial-same", 1)[0], variables),
            "return" => real.back_with(node, user, "start", json!({ "reason": it["opinion"] })),
            kind => {
                let decision = if kind.is_empty() { "approve" } else { kind };
                let signature = json!({ "kind": "picture", "reference": "r" });
                let body = json!({ "decision": decision, "variables": variables, "opinion": "fine", "signature": signature });
                real.work(node, user, "complete", body)
            }
        });
        let graph = good(get(&format!("/v1/instances/{}/graph", real.instance)));
        let states =
            |of: &Value| lines(&of["nodes"], &["node", "state", "visits", "operators", "decision"]);
        assert_eq!(tried["refused"], Value::Null, "{it}");
        assert_eq!((states(tried), &tried["lines"]), (states(&graph), &graph["lines"]), "{it}");
        assert_eq!(tried["variables"], real.variables(), "{it}");
        assert_eq!(tried["outcome"]["code"], real.outcome()["code"], "{it}");
        assert_eq!(each(&tried["work"], "node"), real.nodes(), "{it}");
        for work in tried["work"].as_array().expect("a list") {
            let user = text(&work["people"][0]);
            let task = good(get(&format!(
                "/v1/tasks/{}?user={user}",
                real.key(text(&work["node"]), user)
            )));
            for name in ["actions", "variables", "fields", "other_fields", "opinion_for"] {
                assert_eq!(work[name], task[name], "{name} after {it}");
            }
            assert_eq!(work["voting"]["approved"], task["voting"]["approved"]);
        }
    }
    assert_eq!(real.outcome()["code"], "signed");
}

#[test]
fn a_refused_move_is_told_with_its_number_and_the_trial_stands_before_it() {
    let files = contract("trial-refused", None, "ann, bob, carl");
    let changed = |name: &str, value: Value| {
        let mut it = by_law();
        it[name] = value;
        let reply = trial(&files, &large(), &[it, json!({ "kind": "all_approve" })]);
        assert_eq!(
            (&reply["refused"]["number"], each(&reply["work"], "node")),
            (&json!(1), vec!["law".into()])
        );
        text(&reply["refused"]["error"]["code"]).to_owned()
    };
    assert_eq!(changed("variables", json!({})), "FIELD_REQUIRED");
    assert_eq!(changed("variables", json!({ "budget": 0 })), "FIELD_INVALID");
    assert_eq!(changed("variables", json!({ "budget": 1, "region": "x" })), "FIELD_NOT_ALLOWED");
    assert_eq!(changed("opinion", Value::Null), "OPINION_REQUIRED");
    assert_eq!(changed("is_signed", json!(false)), "SIGNATURE_REQUIRED");
    assert_eq!(changed("user", json!("eve")), "NOT_AUTHORIZED");
    assert_eq!(changed("node", json!("chief")), "NODE_MISMATCH");
    let back = json!({ "kind": "return", "node": "vote", "user": "bob", "to": "start" });
    let reply = trial(&files, &large(), &[by_law(), back]);
    assert_eq!(lines(&json!([reply["refused"]["error"]]), &["code"]), ["REASON_REQUIRED"]);
    assert_eq!(
        (&reply["refused"]["number"], each(&reply["work"][0]["return_targets"], "node")),
        (&json!(2), vec!["start".into()])
    );
    let unfit = json!({ "resources": files, "moves": [{ "kind": "reject", "node": "law", "to": "start" }] });
    assert_eq!(refused(&post("/v1/trials", &unfit)), "INVALID_ARGUMENT");
}

#[test]
fn a_trial_tells_true_conditions_that_are_not_taken_and_stops_where_nobody_can_know() {
    let files = contract("trial-ways", None, "ann, bob, carl");
    let begun = trial(&files, &json!({ "price": 60, "is_new": true, "region": "north" }), &[]);
    assert_eq!(lines(&begun["problems"], &["field", "rule"]), ["subject required"]);
    assert_eq!(lines(&begun["tables"], &["node", "result", "is_ahead"]), ["table 10 false"]);
    assert_eq!(each(&begun["way"]["steps"], "node"), ["law", "vote", "chief", "seal"]);
    assert_eq!(
        lines(&begun["reasons"], &["node", "kind", "values", "is_warning", "is_ahead"]),
        ["x taken {amount:120} false true", "x not_taken {is_new:true} true true"]
    );
    assert_eq!(begun["found"]["not_reached"], json!(["admit"]));

    let (small, all) = (json!({ "price": 1, "is_new": true }), json!({ "kind": "all_approve" }));
    let called = trial(&files, &small, std::slice::from_ref(&all));
    assert_eq!(
        lines(&called["played"], &["number", "node", "user"]),
        ["1 law lea", "1 vote ann", "1 vote bob"]
    );
    assert_eq!(
        lines(&called["waits"], &["node", "kind", "name", "outcomes"]),
        ["admit call trial-admission [done,rejected]"]
    );
    let after = |outcome: &str| {
        trial(
            &files,
            &small,
            &[all.clone(), json!({ "kind": "result", "node": "admit", "decision": outcome })],
        )
    };
    assert_eq!(lines(&after("done")["waits"], &["node", "kind"]), ["seal job"]);
    assert_eq!(after("rejected")["outcome"]["class"], "rejected");
    assert_eq!(after("other")["refused"]["error"]["code"], "OPERATION_NOT_POSSIBLE");
}

#[test]
fn a_timer_and_a_deadline_come_when_a_move_says_so_and_a_circle_is_told() {
    let late = r#"<quorate:deadline after="P2D" action="pass"/>"#;
    let draft =
        Draft::new("trial-time").timer("wait", "P1D").node(&person("n1", "ann", late)).end("done");
    let files = json!([file(&draft.path("start -> wait -> n1 -> done"))]);
    let moves = ["wait", "n1"].map(|node| json!({ "kind": "result", "node": node }));
    let waits = |count| {
        lines(&trial(&files, &json!({}), &moves[..count])["waits"], &["node", "is_optional"])
    };
    assert_eq!([waits(0), waits(1)], [["wait false"], ["n1 true"]]);
    assert_eq!(trial(&files, &json!({}), &moves)["outcome"]["code"], "done");

    let draft =
        Draft::new("trial-circle").node(&person("n1", "ann", "")).choice("x", "n1").end("done");
    let files = json!([file(&draft.path("start -> n1 -> x").line_if("x", "done", "ready = true"))]);
    let round = trial(&files, &json!({}), &[json!({ "kind": "all_approve" })]);
    assert!(reasons(&round["reasons"]).contains(&"n1 circle".to_owned()), "{round}");
    assert_eq!(round["played"].as_array().map(Vec::len), Some(50));
}

/// One step for each rule that changes who is asked. The last three are off the way.
fn rules_for_people() -> Value {
    let away = json!([{ "substitute": "tr-sub", "from": "2020-01-01T00:00:00Z", "until": "9000-01-01T00:00:00Z" }]);
    let directory = json!([
        { "id": "tr-me", "leader": "tr-boss", "groups": ["tr-law"] }, { "id": "tr-boss" }, { "id": "tr-sub" },
        { "id": "tr-lea", "groups": ["tr-law"] }, { "id": "tr-away", "absences": away },
    ]);
    good(post("/v1/directory", &json!({ "people": directory })));
    let task = |id: &str, rules: &str, who: &[&str]| {
        let who =
            Vec::from_iter(who.iter().map(|it| format!("<quorate:participant {it}/>"))).concat();
        format!(
            r#"<userTask id="{id}"><extensionElements><quorate:approval {rules}>{who}</quorate:approval></extensionElements></userTask>"#
        )
    };
    let draft = Draft::new("trial-people")
        .node(FORM)
        .user("law", "tr-law")
        .node(&task("away", "", &[r#"users="tr-away""#]))
        .node(&task("own", r#"onSelf="superior""#, &[r#"users="tr-me""#]))
        .node(&task("again", r#"dedupe="all""#, &[r#"leader="1""#]))
        .node(&task("small", r#"autoSkip="= price &lt; 5""#, &[r#"users="tr-boss""#]))
        .node(&task("helped", r#"onEmpty="users(tr-lea)""#, &[r#"groups="tr-none""#]))
        .choice("x", "done")
        .node(&task("empty", "", &[r#"users="tr-boss""#, r#"roles="tr-none""#]))
        .node(&task("later", "", &[r#"users="tr-lea, ${region}""#, r#"handlerOf="law""#, r#"resolver="r""#]))
        .node(r#"<task id="copy"><extensionElements><quorate:copy groups="tr-law" when="passed"/></extensionElements></task>"#)
        .end("done")
        .path("start -> law -> away -> own -> again -> small -> helped -> x")
        .line_if("x", "empty", "price > 100")
        .path("empty -> later -> copy -> done");
    json!([file(&draft)])
}

#[test]
fn a_trial_tells_why_each_step_has_its_people() {
    let _imports = imports_a_directory();
    let files = rules_for_people();
    let run = |price: u32| {
        good(post(
            "/v1/trials",
            &json!({ "resources": files, "initiator": "tr-me", "variables": { "price": price } }),
        ))
    };
    let small = run(1);
    assert_eq!(
        lines(&small["work"], &["node", "people", "groups"]),
        ["law [tr-lea,tr-me] [tr-law]"]
    );
    assert_eq!(
        reasons(&small["reasons"])[..6],
        [
            "law own_request tr-me",
            "away stands_in tr-sub tr-away",
            "own on_self tr-me superior",
            "again repeated tr-boss own",
            "small skipped price < 5",
            "helped on_empty users",
        ]
    );
    assert_eq!(reasons(&run(200)["reasons"]).pop().as_deref(), Some("empty nobody 2"));
}

#[test]
fn a_check_tells_the_people_of_every_step_and_all_findings() {
    let _imports = imports_a_directory();
    let files = rules_for_people();
    let check = |initiator: Value| {
        good(post("/v1/trials/check", &json!({ "resources": files, "initiator": initiator })))
    };
    let (mine, anybodys) = (check(json!("tr-me")), check(Value::Null));
    let deciders = |of: &Value| {
        let all = of["people"].as_array().expect("a list").iter().map(|it| it["deciders"].clone());
        lines(&all.take(8).collect(), &["users", "depends_on", "is_nobody"])
    };
    let (boss, lea) = ("[tr-boss] false", "[tr-lea] false");
    assert_eq!(
        deciders(&mine),
        [
            "[tr-lea,tr-me] false",
            "[tr-sub] false",
            boss,
            boss,
            boss,
            lea,
            "[] true",
            "[tr-lea] form false"
        ]
    );
    assert_eq!(deciders(&anybodys)[2..4], ["[tr-me] false", "[] initiator false"]);
    let step = |at: usize| &mine["people"][at];
    assert_eq!(
        lines(&step(1)["participants"][0]["stand_ins"], &["person", "absent"]),
        ["tr-sub tr-away"]
    );
    assert_eq!(reasons(&step(6)["reasons"]), ["empty nobody 2"]);
    assert_eq!(each(&step(7)["participants"], "depends_on"), ["form", "earlier_step", "worker"]);
    assert_eq!(step(8)["copies"][0]["users"], json!(["tr-lea", "tr-me"]));

    let mut files = contract("trial-check", None, "ann, bob");
    let sound = good(post("/v1/trials/check", &json!({ "resources": files })));
    assert_eq!(sound["deciding_fields"], json!(["price", "is_new", "region"]));
    assert_eq!(sound["form"][0]["name"], "subject");
    assert!(!each(&sound["findings"], "rule").contains(&"reject-ends-instance".to_owned()));
    files[0]["content"] = text(&files[0]["content"])
        .replace(r#"passAt="2""#, "")
        .replace("amount &gt; 100", "amount &gt;")
        .into();
    let wrong = lines(
        &good(post("/v1/trials/check", &json!({ "resources": files })))["findings"],
        &["severity", "element"],
    );
    assert!(
        wrong.contains(&"error vote".to_owned())
            && wrong.iter().any(|it| it.starts_with("error l")),
        "{wrong:?}"
    );
    assert_eq!(refused(&post("/v1/trials", &json!({ "resources": files }))), "DEFINITION_INVALID");
}

fn results(files: &Value, cases: Value) -> Value {
    good(post("/v1/trials/cases", &json!({ "resources": files, "cases": cases })))["results"].take()
}

#[test]
fn a_case_survives_harmless_changes_and_says_what_has_changed() {
    let reject = |user| json!({ "kind": "reject", "node": "vote", "user": user });
    let moves = [by_law(), reject("ann"), reject("bob")];
    let files = contract("trial-kept", None, "ann, bob, carl");
    let found = trial(&files, &large(), &moves)["found"].take();
    let mut case = json!({ "name": "no", "initiator": "ines", "variables": large(), "moves": moves, "expect": found });
    let kept = &results(&files, json!([case]))[0];
    assert_eq!(
        (&kept["holds"], &kept["warnings"], &kept["found"]),
        (&json!(true), &json!([]), &found)
    );

    // A new step asks for a field, ann has left, and the case has a move and a value too many.
    let new = person("new", "eve", r#"<quorate:field name="budget" access="required"/>"#);
    let files = contract("trial-kept", Some(&new), "bob, zed, carl");
    case["expect"] = json!({ "outcome": found["outcome"], "not_reached": ["chief"] });
    case["moves"] = json!([{ "node": "gone" }, { "node": "law", "variables": { "budget": -1 } }, reject("ann"), reject("bob")]);
    let changed = &results(&files, json!([case]))[0];
    assert_eq!(changed["holds"], true, "{changed}");
    assert_eq!(
        reasons(&changed["warnings"]),
        ["gone move_left_out", "law value_left_out budget", "vote other_person zed ann"]
    );
}

#[test]
fn a_case_fails_for_each_thing_that_is_not_as_expected() {
    let case = |variables: Value, moves: Value, expect: Value| json!({ "name": "c", "initiator": "ines", "variables": variables, "moves": moves, "expect": expect });
    let reached = json!([{ "node": "admit" }, { "node": "chief", "people": ["dora", "eve"] }]);
    let all = results(
        &contract("trial-fails", None, "ann, bob, carl"),
        json!([
            case(
                large(),
                json!([]),
                json!({ "outcome": "other", "reached": reached, "not_reached": ["seal"] })
            ),
            case(json!({ "price": 1 }), json!([{ "kind": "reject", "node": "chief" }]), json!({})),
            case(large(), json!([]), json!({ "outcome": "signed" })),
        ]),
    );
    let failures = |of: &Value| lines(&of["failures"], &["kind", "node", "detail"]);
    assert_eq!(
        failures(&all[0]),
        ["outcome signed other", "not_reached admit", "not_asked chief eve", "reached seal"]
    );
    assert_eq!(failures(&all[1]), ["refused chief NODE_MISMATCH"]);
    assert_eq!(lines(&all, &["holds"]), ["false", "false", "true"]);
    assert_eq!(each(&all[2]["warnings"], "kind"), ["not_taken"]);
    let stuck = results(
        &contract("trial-fails", None, "= voters"),
        json!([case(large(), json!([]), json!({}))]),
    );
    assert_eq!(failures(&stuck[0]), ["no_end vote"]);

    let cases = json!([{ "name": "one" }, { "name": "two", "moves": [{ "kind": "reject" }] }]);
    let request = json!({ "resources": contract("trial-fails", None, "ann, bob"), "cases": cases });
    let answer = post("/v1/trials/cases", &request);
    assert!(text(&answer.json["detail"]).starts_with(r#"case 2 "two": "#), "{}", answer.text);
}

#[test]
fn a_step_may_forbid_every_transfer_and_every_return() {
    let rules = r#"transferable="false" mode="all" order="sequential" onReject="n1""#;
    let draft = Draft::new("forbidding")
        .node(&person("n1", "ann", ""))
        .node(&people("n2", "bob, carl", rules, r#"<quorate:return to="none"/>"#))
        .end("done");
    let case = Case::start(&draft.path("start -> n1 -> n2 -> done"));
    let actions = |node, user: &str| {
        let task = good(get(&format!("/v1/tasks/{}?user={user}", case.key(node, user))));
        ["return", "transfer", "delegate"]
            .map(|it| task["actions"].as_array().expect("a list").contains(&json!(it)))
    };
    assert_eq!(actions("n1", "ann"), [true; 3]);
    case.approve("n1", "ann");
    case.approve("n2", "bob");
    assert_eq!((actions("n2", "carl"), case.returnable("n2", "carl")), ([false; 3], vec![]));
    for operation in ["transfer", "delegate"] {
        assert_eq!(
            refused(&case.work("n2", "carl", operation, json!({ "to": "eve" }))),
            "OPERATION_NOT_POSSIBLE"
        );
    }
    for to in ["n1", "previous", "initiator", "signer"] {
        assert_eq!(refused(&case.back("n2", "carl", to)), "RETURN_TARGET_NOT_ALLOWED");
    }
    case.reject("n2", "carl");
    assert_eq!(case.open(), ["n1:ann"], "onReject still goes back");
}

#[test]
fn a_step_that_forbids_returns_does_not_return_to_its_caller() {
    let called = Draft::new("forbidding-called").node(&person(
        "n2",
        "bob",
        r#"<quorate:return to="none"/>"#,
    ));
    good(deploy(&called.end("done").path("start -> n2 -> done")));
    let draft = Draft::new("forbidding-caller")
        .node(&person("n1", "ann", ""))
        .node(r#"<callActivity id="call" calledElement="forbidding-called"/>"#)
        .end("done");
    let caller = Case::start(&draft.path("start -> n1 -> call -> done"));
    caller.approve("n1", "ann");
    let instance = wait_for("the called instance", || {
        caller.standing()["current_nodes"][0]["waits_for"]["instance_key"]
            .as_str()
            .map(str::to_owned)
    });
    let called = Case { instance };
    assert_eq!(called.returnable("n2", "bob"), [""; 0]);
    for to in ["n1", "previous", "initiator"] {
        assert_eq!(refused(&called.back("n2", "bob", to)), "RETURN_TARGET_NOT_ALLOWED");
    }
}
