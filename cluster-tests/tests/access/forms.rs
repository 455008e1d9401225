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
            json!({"definition_key": "budget"}),
            json!({"definition_key": "budget", "initiator": "ines"}),
            json!({"xml": file}),
        ];
        requests.map(|it| caller.code("PreviewStart", it))
    };
    let no = "NOT_AUTHORIZED";
    assert_eq!(codes("ines", "start"), ["OK", "OK", no]);
    assert_eq!(codes("ines", "start:other"), [no; 3]);
    assert_eq!(codes("ines", "start deploy:other"), ["OK", "OK", no]);
    assert_eq!(codes("eve", "start"), ["NOT_AUTHORIZED_TO_START", no, no]);
    assert_eq!(codes("dev", "deploy:budget"), ["OK", no, "OK"]);
    assert_eq!(codes("dev", "deploy act-for"), ["OK"; 3]);
}
