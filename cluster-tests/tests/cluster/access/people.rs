//! What people and systems see and do, and what is kept of it.

use proto::http;

use super::*;

fn site(more: &str) -> (Site, (Value, Value)) {
    let site = Site::start(1, more);
    for id in ["raise", "other"] {
        site.root().deploy(&raise(id)).unwrap();
    }
    let keys = ask_for_raise(&site.root(), "raise");
    (site, keys)
}

/// The reading methods whose answer has a text.
fn showing(caller: &Caller, keys: &(Value, Value), text: &str) -> Vec<String> {
    http::methods()
        .filter(|it| {
            (http::only_reads(it) || it.name() == "Subscribe")
                && matrix::ask(caller, it, keys).1.contains(text)
        })
        .map(|it| it.name().to_owned())
        .collect()
}

#[test]
fn a_hidden_field_is_in_no_answer_until_a_form_of_ones_work_shows_it() {
    let (site, mut keys) = site("");
    let [ann, bob, ines] = ["ann", "bob", "ines"].map(|it| site.caller(it, ""));
    let reader = site.caller("reader", "see");
    assert_eq!(showing(&bob, &keys, "merit"), [""; 0]);
    for caller in [&ines, &site.caller("boss", "administer:raise")] {
        assert!(showing(caller, &keys, CANARY).len() >= 3);
    }
    ann.good("SendCopy", json!({"instance_key": keys.0, "users": ["ann"]}));
    assert_eq!(
        ann.code(
            "PreviewRoute",
            json!({"instance_key": keys.0, "node": "a", "variables": {"pay": 1}})
        ),
        "NOT_AUTHORIZED"
    );
    ann.good("GetForm", json!({"task_key": keys.1}));
    keys.1 = ann.good("CompleteTask", json!({"task_key": keys.1}))["opened_keys"][0].take();
    for caller in [&ann, &reader] {
        assert_eq!(showing(caller, &keys, CANARY), [""; 0]);
        assert!(showing(caller, &keys, "merit").len() >= 3);
    }
    let found = |condition: &str| {
        reader.good("ListInstances", json!({"definition_key": "raise", "conditions": [condition]}))
            ["instances"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!([found("why=merit"), found("pay>A")], [1, 0]);
    bob.good("CompleteTask", json!({"task_key": keys.1, "variables": {"pay": "lower"}}));
    assert_eq!([&bob, &ines].map(|it| showing(it, &keys, "lower").is_empty()), [false, true]);
}

#[test]
fn only_act_for_names_others_and_only_administer_makes_administrators() {
    let (site, (instance, task)) = site("");
    let (ann, erp) = (site.caller("ann", "start"), site.caller("erp", "act-for"));
    for (caller, operator) in [
        (&ann, json!({"user": "ines"})),
        (&ann, json!({"groups": ["owners"]})),
        (&ann, json!({"groups": ["admin:raise"]})),
        (&erp, json!({"user": "ann", "groups": ["admin"]})),
    ] {
        assert_eq!(
            caller.code(
                "TerminateInstance",
                json!({"instance_key": instance, "reason": "r", "operator": operator})
            ),
            "NOT_AUTHORIZED"
        );
    }
    assert_eq!(
        ann.code("StartInstance", json!({"definition_key": "raise", "initiator": "ines"})),
        "NOT_AUTHORIZED"
    );
    assert_eq!(
        site.caller("worker", "work")
            .code("ThrowError", json!({"activity_key": task, "code": "E"})),
        "NOT_AUTHORIZED"
    );
    erp.good("CompleteTask", json!({"task_key": task, "operator": {"user": "ann"}}));
    let trace = ann.good("GetTrace", json!({"instance_key": instance}));
    let last = trace["entries"].as_array().unwrap().last().unwrap();
    assert_eq!([&last["operator"], &last["through"]], ["ann", "erp"]);

    site.curl(&format!(r#"--oauth2-bearer {} -H content-type:application/json -d {{"people":[{{"id":"olga","groups":["owners"]}}]}} {}/v1/directory"#, root_token(""), site.url(1)));
    site.caller("olga", "").good(
        "Reroute",
        json!({"instance_key": instance, "to": "a", "reason": "r", "variables": {"pay": CANARY}}),
    );
    let audit = site.audit();
    assert_eq!(
        audit.iter().filter(|it| it.ends_with("TerminateInstance NOT_AUTHORIZED")).count(),
        4
    );
    assert_eq!(audit[audit.len() - 2..], ["olga Reroute ASKED", "olga Reroute OK"]);
}

#[test]
fn rights_for_one_definition_reach_no_other() {
    let (site, keys) = site("");
    let caller = site.caller("erp", "start:other act-for:other administer:other deploy:other");
    let own = ask_for_raise(&caller, "other");
    for (method, request) in [
        ("ListInstances", json!({})),
        ("ListDefinitions", json!({"page_size": 1})),
        ("ListInbox", json!({"user": "ann"})),
        ("ListStartable", json!({})),
    ] {
        let answer = caller.good(method, request).to_string();
        assert!(answer.contains("other") && !answer.contains("raise"), "{answer}");
    }
    assert_eq!(
        [&keys, &own].map(|it| caller
            .code("CompleteTask", json!({"task_key": it.1, "operator": {"user": "ann"}}))),
        ["INSTANCE_NOT_FOUND", "OK"]
    );
    assert_eq!(
        [&keys, &own].map(|it| caller.code("SuspendInstance", json!({"instance_key": it.0}))),
        ["INSTANCE_NOT_FOUND", "OK"]
    );
    assert_eq!(["raise", "other"].map(|it| caller.deploy(&raise(it)).is_ok()), [false, true]);
    assert_eq!(caller.code("SetHandlers", json!({})), "NOT_AUTHORIZED");
}

#[test]
fn a_hold_stops_an_erasure_and_retention() {
    let (site, (instance, task)) = site("[retention]\nkeep_finished = 'PT0S'");
    let root = site.root();
    let erase = |person| root.code("ErasePerson", json!({"person_id": person}));
    assert_eq!([erase("ines"), erase("ann")], ["DATA_HELD"; 2]);
    root.good("SetHold", json!({"person_id": "bob", "reason": "case 17"}));
    root.good(
        "CompleteTask",
        json!({"task_key": task, "operator": {"user": "ann"}, "opinion": "deserved"}),
    );
    let later = ask_for_raise(&root, "other").0;
    for key in [&instance, &later] {
        root.good("TerminateInstance", json!({"instance_key": key, "reason": "r"}));
    }
    let is_there = |key| root.call("GetInstance", json!({"instance_key": key})).is_ok();
    wait_for("the one without bob is removed", || !is_there(&later));
    let export = root.good("ExportPerson", json!({"person_id": "ann"})).to_string();
    assert!(export.contains("deserved") && !export.contains(CANARY), "{export}");
    let ann = site.caller("ann", "");
    assert_eq!(
        [erase("ines"), erase("ann"), ann.code("WhoAmI", json!({}))],
        ["DATA_HELD", "OK", "UNAUTHENTICATED"]
    );
    assert!(is_there(&instance));
    root.good("ReleaseHold", json!({"person_id": "bob"}));
    wait_for("it is removed", || !is_there(&instance));
}

#[test]
fn a_step_or_a_return_unlocks_no_field() {
    let site = Site::start(1, "");
    let nodes = r#"<userTask id="b" quorate:assignee="bob"/><userTask id="c" quorate:assignee="bob"/>
        <userTask id="a" quorate:assignee="ann"><extensionElements><quorate:field name="pay" access="hidden"/><quorate:field name="amount" access="read"/></extensionElements></userTask>"#;
    site.root()
        .deploy(&Draft::new("p").node(nodes).end("done").path("start -> b -> a -> c -> done"))
        .unwrap();
    let [ann, bob, ines] = ["ann", "bob", "ines"].map(|it| site.caller(it, "start"));
    let instance = ines.good(
        "StartInstance",
        json!({"definition_key": "p", "variables": {"amount": 1, "pay": null}}),
    )["instance_key"]
        .take();
    let task = |who: &Caller| who.good("ListInbox", json!({}))["tasks"][0]["key"].take();
    let write = |who: &Caller, variables| {
        who.code("CompleteTask", json!({"task_key": task(who), "variables": variables}))
    };
    assert_eq!(write(&bob, json!({"pay": 7})), "OK");
    ann.good("ReturnTask", json!({"task_key": task(&ann), "to": "initiator", "reason": "r"}));
    assert_eq!(write(&ines, json!({"pay": 9})), "FIELD_NOT_ALLOWED");
    let again = json!({"task_key": task(&ines), "variables": {"amount": 5}, "request_id": "01a2acfb-8cff-768f-bca7-5d91db50cd29"});
    ines.good("CompleteTask", again.clone());
    assert_eq!(write(&bob, json!({"amount": 2})), "OK");
    ines.good("CompleteTask", again.clone());
    ann.good(
        "InsertStep",
        json!({"instance_key": instance, "node": "c", "before": true, "users": ["ann"]}),
    );
    assert_eq!(write(&ann, json!({"amount": 2})), "OK");
    assert_eq!(
        [json!({"pay": 7}), json!({"amount": 3})].map(|it| write(&ann, it)),
        ["FIELD_NOT_ALLOWED"; 2]
    );
    let guess = json!({"task_key": task(&ann), "variables": {"pay": 7}, "dry_run": true, "request_id": again["request_id"]});
    assert_eq!(ann.code("CompleteTask", guess), "FIELD_NOT_ALLOWED");
    assert_eq!(write(&ann, json!({"amount": 2, "note": "x"})), "OK");
}

#[test]
fn a_hidden_column_is_in_no_answer_and_nobody_guesses_or_overwrites_it() {
    let site = Site::start(1, "");
    let nodes = r#"<extensionElements><quorate:policies searchable="items"/><fields xmlns="https://quorate.dev/form">
        <field name="items" type="table" columns="item, cost"/></fields></extensionElements>
        <userTask id="b" quorate:assignee="bob"/><userTask id="c" quorate:assignee="carl">
        <extensionElements><quorate:field name="items.cost" access="hidden"/><quorate:field name="*" access="read"/></extensionElements></userTask>
        <userTask id="a" quorate:assignee="ann"><extensionElements><quorate:field name="items.cost" access="hidden"/></extensionElements></userTask>"#;
    let draft = Draft::new("raise").node(nodes).end("done").path("start -> b -> a -> c -> done");
    site.root().deploy(&draft).unwrap();
    let [ann, bob, carl, ines] = ["ann", "bob", "carl", "ines"].map(|it| site.caller(it, "start"));
    let start = json!({"definition_key": "raise", "variables": {"items": [{"item": "desk"}]}});
    let instance = ines.good("StartInstance", start)["instance_key"].take();
    let task = |who: &Caller| who.good("ListInbox", json!({}))["tasks"][0]["key"].take();
    let write = |who: &Caller, rows: Value| {
        who.code("CompleteTask", json!({"task_key": task(who), "variables": {"items": rows}}))
    };
    let secret = json!([{"item": "desk", "cost": CANARY}]);
    assert_eq!(write(&bob, secret.clone()), "OK");
    let keys = (instance.clone(), task(&ann));
    for caller in [&ann, &ines] {
        assert_eq!(showing(caller, &keys, CANARY), [""; 0]);
        assert!(showing(caller, &keys, "desk").len() >= 3);
    }
    let (reader, search) = (site.caller("reader", "see"), json!({"text": CANARY}));
    assert_eq!(reader.good("ListInstances", search)["instances"], json!([]));
    assert_eq!(
        [write(&ann, secret.clone()), write(&ann, json!([{"item": "table"}]))],
        ["FIELD_NOT_ALLOWED", "OK"]
    );
    assert!(
        bob.good("GetInstance", json!({"instance_key": instance})).to_string().contains(CANARY)
    );

    let right = json!([{"item": "table", "cost": CANARY}]);
    for caller in [&carl, &ines] {
        let guess = json!({"instance_key": instance, "node": "c", "variables": {"items": right}});
        assert_eq!(caller.code("PreviewRoute", guess), "NOT_AUTHORIZED");
    }
    assert_eq!(write(&carl, right.clone()), "FIELD_NOT_ALLOWED");
    carl.good("ReturnTask", json!({"task_key": task(&carl), "to": "initiator", "reason": "r"}));
    let guess = json!({"instance_key": instance, "node": "b", "variables": {"items": right}});
    assert_eq!(ines.code("PreviewRoute", guess), "NOT_AUTHORIZED");
    assert_eq!([write(&ines, right), write(&ines, json!([]))], ["FIELD_NOT_ALLOWED"; 2]);
    let as_shown = json!({"task_key": task(&ines), "variables": {"items": [{"item": "table"}]},
        "request_id": "6f1c1f0e-8a57-4d0b-9c55-0d3a4b1e7c21"});
    assert_eq!([as_shown.clone(), as_shown].map(|it| ines.code("CompleteTask", it)), ["OK"; 2]);
    assert!(bob.good("GetTask", json!({"task_key": task(&bob)})).to_string().contains(CANARY));
}

#[test]
fn who_only_passed_work_on_is_exported_and_who_only_administered_is_held() {
    let (site, (instance, task)) = site("");
    let (root, boss) = (site.root(), site.caller("boss", "publish administer"));
    site.caller("ann", "")
        .good("TransferTask", json!({"task_key": task, "to": "carl", "reason": "not mine"}));
    assert!(
        root.good("ExportPerson", json!({"person_id": "ann"})).to_string().contains("not mine")
    );
    boss.good("SetVariables", json!({"instance_key": instance, "variables": {"pay": CANARY}}));
    assert!(site.audit().contains(&"boss SetVariables OK".to_owned()));
    root.good("TerminateInstance", json!({"instance_key": instance, "reason": "r"}));
    root.good("SetHold", json!({"person_id": "boss", "reason": "case 17"}));
    assert_eq!(root.code("ErasePerson", json!({"person_id": "ines"})), "DATA_HELD");
    let padding = Vec::from_iter((0..45).map(|it| format!("{it}{}", "\"".repeat(250))));
    assert_ne!(
        root.code(
            "SetRole",
            json!({"name": "r", "rights": ["see"], "people": padding, "groups": padding})
        ),
        "OK"
    );
}

#[test]
fn no_search_finds_what_an_earlier_version_hid() {
    let (site, _) = site("");
    let nodes = r#"<extensionElements><quorate:policies searchable="pay, why"/></extensionElements><userTask id="a" quorate:assignee="ann"/>"#;
    let root = site.root();
    root.deploy(&Draft::new("raise").node(nodes).end("done").path("start -> a -> done")).unwrap();
    root.good(
        "MigrateInstances",
        json!({"definition_key": "raise", "to_version": 2, "reason": "r"}),
    );
    let found = |who: &Caller| {
        who.good("ListInstances", json!({"definition_key": "raise", "conditions": ["pay>A"]}))["instances"].take()
    };
    wait_for("it is migrated", || found(&root)[0]["definition_version"] == 2);
    assert_eq!(found(&site.caller("reader", "see")), json!([]));
}

#[test]
fn nobody_gives_themselves_a_part() {
    let (site, (instance, task)) = site("");
    let (ann, reader) = (site.caller("ann", "start"), site.caller("reader", "see"));
    for (caller, method, request) in [
        (
            &ann,
            "StartInstance",
            json!({"definition_key": "raise", "variables": {"initiator": "ceo"}}),
        ),
        (&ann, "CompleteTask", json!({"task_key": task, "variables": {"initiator": "ann"}})),
        (&ann, "AddRun", json!({"activity_key": task})),
        (&ann, "AcknowledgeStart", json!({"instance_key": instance})),
        (&reader, "AddComment", json!({"instance_key": instance, "text": "t"})),
    ] {
        assert_eq!(caller.code(method, request), "NOT_AUTHORIZED", "{method}");
    }
    ann.good("CompleteTask", json!({"task_key": task, "variables": {"initiator": "ines"}}));
}

#[test]
fn a_dry_run_is_no_act_and_a_text_finds_nothing_hidden() {
    let (site, (instance, task)) = site("");
    let (boss, reader) =
        (site.caller("boss", "administer:raise"), site.caller("reader", "see:raise"));
    let ann = site.caller("ann", "");
    assert_eq!(ann.good("GetTask", json!({"task_key": task}))["actions"][0], "approve");
    assert_eq!(reader.good("GetTask", json!({"task_key": task}))["actions"], json!([]));
    let found = |caller: &Caller, text: &str| {
        caller.good("ListInstances", json!({"definition_key": "raise", "text": text}))["instances"]
            .as_array()
            .unwrap()
            .len()
    };
    assert_eq!([found(&reader, "MERIT"), found(&reader, CANARY), found(&boss, CANARY)], [1, 0, 1]);
    for method in ["GetReport", "CountInstances"] {
        let code = |key| reader.code(method, json!({"definition_key": key}));
        assert_eq!([code("raise"), code("other")], ["OK", "NOT_AUTHORIZED"]);
    }
    let before = site.audit();
    let tried = json!({"instance_key": instance, "reason": "r", "dry_run": true});
    ann.good("TerminateInstance", tried.clone());
    boss.good("SuspendInstance", tried);
    boss.good("GovernInstances", json!({"text": "merit", "action": "suspend", "dry_run": true}));
    assert_eq!(site.audit(), before);
    boss.good("SuspendInstance", json!({"instance_key": instance}));
    assert_eq!(site.audit().last().unwrap(), "boss SuspendInstance OK");
}
