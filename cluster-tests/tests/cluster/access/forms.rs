//! Forms and previews tell nobody what is hidden, and only starters get a preview.

use super::*;

/// ann sees neither `budget` nor `rest`. bob, who comes first, enters the budget.
fn budget() -> Draft {
    Draft::new("budget")
        .node(r#"<extensionElements><fields xmlns="https://quorate.dev/form">
              <field name="amount" type="number" check="= amount &lt;= budget" message="Too much"/>
              <field name="budget" type="number" later="true"/>
              <field name="rest" type="number" later="true" calculate="= budget - amount"/>
              <field name="note" type="text" check="= string length(note) &lt; 5" message="Shorter"/>
            </fields></extensionElements>
            <userTask id="b" quorate:assignee="bob"/>
            <userTask id="a" quorate:assignee="ann"><extensionElements>
              <quorate:field name="budget, rest" access="hidden"/><quorate:field name="amount" access="read"/>
            </extensionElements></userTask>"#)
        .end("done")
        .path("start -> b -> a -> done")
}

#[test]
fn problems_previews_and_calculations_keep_a_hidden_field_hidden() {
    let site = Site::start(1, "");
    site.root().deploy(&budget()).unwrap();
    let [ines, ann, bob] = ["ines", "ann", "bob"].map(|it| site.caller(it, "start"));
    let mut started =
        ines.good("StartInstance", json!({"definition_key": "budget", "variables": {"amount": 1}}));
    let instance = started["instance_key"].take();
    let complete = |caller: &Caller, node: &str, variables: Value| {
        caller.call(
            "CompleteTask",
            json!({"instance_key": instance, "node": node, "variables": variables}),
        )
    };
    let task = complete(&bob, "b", json!({"budget": 70_707})).unwrap()["opened_keys"][0].take();
    let refusal = complete(&ann, "a", json!({"note": "too long"})).unwrap_err();
    assert_eq!(refusal.problems[0].message, "Shorter");
    ann.good("ReturnTask", json!({"task_key": task, "to": "initiator"}));
    complete(&ines, "start", json!({"amount": 7})).unwrap();
    let guess = json!({"instance_key": instance, "node": "b", "variables": {"amount": 80_000}});
    let guessed = ines.good("PreviewRoute", guess);
    assert_eq!(
        (&guessed["problems"], &guessed["variables"]),
        (&json!([]), &json!({"amount": 80_000}))
    );
    let variables = |caller: &Caller| {
        caller.good("GetInstance", json!({"instance_key": instance}))["variables"].take()
    };
    assert_eq!([&ines, &bob].map(|it| variables(it)["rest"].take()), [Value::Null, json!(70_700)]);
    assert_eq!(complete(&bob, "b", json!({"amount": 80_000})).unwrap_err().code, "FIELD_INVALID");
}

#[test]
fn a_person_previews_only_as_themselves_and_only_what_they_may_start() {
    let site = Site::start(1, "");
    let file = String::from_utf8(budget().file().1).unwrap();
    let file =
        file.replace("isExecutable", r#"quorate:candidateStarterUsers="ines, dev" isExecutable"#);
    let resources = vec![v1::Resource { name: "budget.bpmn".into(), content: file.clone().into() }];
    RUNTIME.block_on(site.root().0.call(v1::DeployRequest { resources, dry_run: false })).unwrap();
    let codes = |owner: &str, rights: &str| {
        let caller = site.caller(owner, rights);
        let requests = [
            ("PreviewStart", json!({"definition_key": "budget"})),
            ("PreviewStart", json!({"definition_key": "budget", "initiator": "ines"})),
            ("RunTrial", json!({"resources": [{"name": "budget.bpmn", "content": file}]})),
        ];
        let codes = requests.map(|(method, it)| caller.code(method, it));
        for method in ["CheckFiles", "RunTrial", "RunCases"] {
            assert_eq!(
                caller.code(method, json!({"definition_key": "budget"})),
                codes[2],
                "{method}"
            );
        }
        codes
    };
    let no = "NOT_AUTHORIZED";
    assert_eq!(codes("ines", "start"), ["OK", "OK", no]);
    assert_eq!(codes("ines", "start:other"), [no; 3]);
    assert_eq!(codes("ines", "start deploy:other"), ["OK", "OK", no]);
    assert_eq!(codes("eve", "start"), ["NOT_AUTHORIZED_TO_START", no, no]);
    assert_eq!(codes("dev", "deploy:budget"), ["OK", no, "OK"]);
    assert_eq!(codes("dev", "deploy act-for"), ["OK"; 3]);
}

#[test]
fn an_initiator_keeps_a_check_until_somebody_else_changes_the_hidden_value_that_it_reads() {
    let site = Site::start(1, "");
    let draft = Draft::new("limit")
        .node(r#"<extensionElements><fields xmlns="https://quorate.dev/form">
              <field name="limit" type="number" default="10"/><field name="price" type="number" check="= price &lt;= limit"/>
              <field name="is_near" type="yesno" calculate="= price + 1 = limit"/>
            </fields></extensionElements>
            <userTask id="b" quorate:assignee="bob"/>
            <userTask id="a" quorate:assignee="ann"><extensionElements>
              <quorate:field name="limit, is_near" access="hidden"/><quorate:field name="*" access="read"/>
            </extensionElements></userTask>"#)
        .end("done")
        .path("start -> b -> a -> done");
    site.root().deploy(&draft).unwrap();
    let [ines, bob] = ["ines", "bob"].map(|it| site.caller(it, "start"));
    for (variables, code) in [(json!({}), "FIELD_INVALID"), (json!({"limit": 50}), "OK")] {
        let started = ines
            .good("StartInstance", json!({"definition_key": "limit", "variables": {"price": 1}}));
        let instance = &started["instance_key"];
        bob.good("ReturnTask", json!({"task_key": started["opened_keys"][0], "to": "initiator", "variables": variables}));
        let guess = json!({"instance_key": instance, "node": "start", "variables": {"price": 99}, "dry_run": true});
        assert_eq!(ines.code("CompleteTask", guess), code);
        assert!(
            ines.good("GetInstance", json!({"instance_key": instance}))["variables"]["is_near"]
                .is_null()
        );
    }
}

#[test]
fn a_preview_runs_no_check_that_reads_what_a_caller_hides() {
    let site = Site::start(1, "");
    let called = Draft::new("bonus")
        .node(r#"<extensionElements><fields xmlns="https://quorate.dev/form">
              <field name="salary" type="number"/><field name="bonus" type="number" check="= bonus &lt;= salary"/>
            </fields></extensionElements><userTask id="b" quorate:assignee="bob"/>"#)
        .end("done")
        .path("start -> b -> done");
    let caller = Draft::new("pay")
        .node(r#"<callActivity id="c"><extensionElements><zeebe:calledElement processId="bonus"/></extensionElements></callActivity>
            <userTask id="a" quorate:assignee="ann"><extensionElements><quorate:field name="salary" access="hidden"/></extensionElements></userTask>"#)
        .end("done")
        .path("start -> c -> a -> done");
    let root = site.root();
    for draft in [called, caller] {
        root.deploy(&draft).unwrap();
    }
    root.good("StartInstance", json!({"definition_key": "pay", "variables": {"salary": 10}}));
    let found = || {
        root.good("ListInstances", json!({"definition_key": "bonus"}))["instances"][0]["key"]
            .clone()
    };
    wait_for("it is called", || found().is_string());
    let key = found();
    let guess = json!({"instance_key": key, "node": "b", "variables": {"bonus": 99}});
    let problems = |caller: &Caller| {
        caller.good("PreviewRoute", guess.clone())["problems"].as_array().unwrap().len()
    };
    assert_eq!([problems(&root), problems(&site.caller("eve", "see:bonus"))], [1, 0]);
}
