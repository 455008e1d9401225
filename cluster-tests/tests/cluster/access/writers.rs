//! What an initiator who has signed in may bring and learn, and that a person who has left does nothing.

use super::*;

/// `vip` is no field, and skips bob. He sees no `score`.
fn scored() -> Draft {
    Draft::new("scored")
        .node(r#"<extensionElements><fields xmlns="https://quorate.dev/form">
              <field name="amount" type="number"/><field name="cleared" type="yesno" later="true"/>
              <field name="score" type="number" calculate="= amount * 7771"/><field name="pay" type="number"/>
            </fields></extensionElements>
            <userTask id="a" quorate:assignee="ann"/>
            <userTask id="b" quorate:assignee="bob"><extensionElements>
              <quorate:approval autoSkip="= vip = true"/><quorate:field name="score, pay" access="hidden"/>
            </extensionElements></userTask>"#)
        .end("done")
        .path("start -> a -> b -> done")
}

fn import(site: &Site, people: &Value) {
    let content = json!({ "people": people }).to_string().into();
    let request =
        v1::ImportDirectoryRequest { resource: "p.json".into(), content, ..Default::default() };
    RUNTIME.block_on(site.root().0.call(request)).unwrap();
}

fn site() -> Site {
    let site = Site::start(1, "");
    import(&site, &json!([{"id": "ines"}, {"id": "ann"}, {"id": "bob"}]));
    site.root().deploy(&scored()).unwrap();
    site
}

fn for_ines(variables: &Value) -> Value {
    json!({"definition_key": "scored", "initiator": "ines", "variables": variables})
}

#[test]
fn only_a_system_brings_a_deciding_variable_that_the_form_lacks() {
    let site = site();
    let (ines, erp) = (site.caller("ines", "start"), site.caller("erp", "start act-for"));
    for (variables, codes) in [
        (json!({"amount": 1, "document": 7}), ["OK", "OK"]),
        (json!({"vip": true}), ["FIELD_INVALID", "OK"]),
        (json!({"cleared": true}), ["FIELD_INVALID"; 2]),
    ] {
        assert_eq!([&ines, &erp].map(|it| it.code("StartInstance", for_ines(&variables))), codes);
    }
    let own = json!({"definition_key": "scored", "variables": {"vip": true}});
    assert_eq!(site.caller("shop", "start").code("StartInstance", own), "OK");
    let preview = ines.good("PreviewStart", for_ines(&json!({"vip": true, "cleared": true})));
    let problems = preview["problems"].as_array().unwrap().iter();
    let problems = Vec::from_iter(problems.map(|it| (text(&it["field"]), text(&it["rule"]))));
    assert_eq!(problems, [("cleared", "reserved"), ("vip", "reserved")]);
    assert_eq!(preview["way"]["steps"][1]["people"], json!(["bob"]));
}

#[test]
fn a_preview_tells_the_initiator_nothing_that_the_instance_hides() {
    let site = site();
    let (ines, erp) = (site.caller("ines", "start"), site.caller("erp", "start act-for"));
    let start = for_ines(&json!({"amount": 2, "pay": 1}));
    let score = |it: &Caller| it.good("PreviewStart", start.clone())["variables"]["score"].take();
    assert_eq!([&ines, &erp].map(score), [Value::Null, json!(15_542)]);

    let instance = ines.good("StartInstance", start.clone())["instance_key"].take();
    let guess = json!({"instance_key": instance, "node": "a", "variables": {"pay": 9}});
    assert_eq!(ines.code("PreviewRoute", guess.clone()), "OK");
    site.root().good("SetVariables", json!({"instance_key": instance, "variables": {"pay": 9}}));
    assert_eq!(ines.code("PreviewRoute", guess), "NOT_AUTHORIZED");
}

#[test]
fn no_system_acts_for_a_person_who_has_left() {
    let site = site();
    let erp = site.caller("erp", "start act-for");
    let task = || erp.good("StartInstance", for_ines(&json!({})))["opened_keys"][0].take();
    let approval = |task: Value| json!({"task_key": task, "operator": {"user": "ann"}});
    let (mut first, second) = (approval(task()), approval(task()));
    first["request_id"] = json!("6f1c1f0e-8a57-4d0b-9c55-0d3a4b1e7c22");
    erp.good("CompleteTask", first.clone());

    import(&site, &json!([{"id": "ann", "disabled": true}]));
    site.root().good("RemovePerson", json!({"person_id": "ines"}));
    assert_eq!(erp.code("CompleteTask", second.clone()), "NOT_AUTHORIZED");
    assert_eq!(erp.code("StartInstance", for_ines(&json!({}))), "NOT_AUTHORIZED");
    assert_eq!(erp.code("CompleteTask", first), "OK", "a repeat gets its first reply");

    import(&site, &json!([{"id": "ann"}]));
    assert_eq!(erp.code("CompleteTask", second), "OK");
}

#[test]
fn to_enable_a_person_again_revives_no_token_and_no_session() {
    let site = site();
    let password = format!("{CANARY}-of-ann");
    site.root().good("SetPassword", json!({"person_id": "ann", "password": password}));
    let basic = site.with(
        1,
        Credentials { password: Some(("ann".into(), password)), ..Credentials::default() },
    );
    let sign_in =
        || site.at(1, &site.keep_secret(text(&basic.good("SignIn", json!({}))["secret"])));
    let callers = [site.caller("ann", "see"), sign_in(), site.caller("bob", "see")];
    let codes = || callers.each_ref().map(|it| it.code("WhoAmI", json!({})));
    import(&site, &json!([{"id": "ann", "name": "Ann"}]));
    assert_eq!(codes(), ["OK"; 3]);

    import(&site, &json!([{"id": "ann", "disabled": true}]));
    import(&site, &json!([{"id": "ann"}, {"id": "bob"}]));
    assert_eq!(codes(), ["UNAUTHENTICATED", "UNAUTHENTICATED", "OK"]);
    assert_eq!(sign_in().code("WhoAmI", json!({})), "OK");
}

#[test]
fn a_worker_neither_reads_nor_reports_a_call_of_the_engine() {
    let erp = cluster_tests::third_party::ThirdParty::start();
    erp.on("pay", |_| cluster_tests::third_party::Reaction::Hang);
    let endpoint = format!("[endpoints.erp]\nurl = '{}'\n", erp.url());
    let site = Site::start(1, &format!("[outbound]\nallow_networks = ['127.0.0.1']\n{endpoint}"));
    let (root, worker) = (site.root(), site.caller("desk", "work"));
    let call = r#"<serviceTask id="c" quorate:endpoint="erp"/>"#;
    root.deploy(&Draft::new("pay").node(call).end("done").path("start -> c -> done")).unwrap();
    let started = root.good("StartInstance", json!({"definition_key": "pay"}));
    let job = json!({"job_key": started["standing"]["current_nodes"][0]["key"]});
    assert_eq!(worker.code("CompleteJob", job), "JOB_NOT_AVAILABLE");
    let listed = worker.good("ListDispatches", json!({"instance_key": started["instance_key"]}));
    let dispatch = json!({"dispatch_key": listed["dispatches"][0]["key"]});
    let has_request =
        |who: &Caller| who.good("GetDispatch", dispatch.clone()).to_string().contains("event_key");
    assert_eq!([&root, &worker].map(has_request), [true, false]);
}

#[test]
fn a_worker_does_not_read_the_answer_of_a_service() {
    let erp = cluster_tests::third_party::ThirdParty::start();
    // An answer that is not as agreed keeps the dispatch in the list.
    erp.on("pay", |_| cluster_tests::third_party::Reaction::Answer(json!({"iban": "DE89"})));
    let endpoint = format!("[endpoints.erp]\nurl = '{}'\n", erp.url());
    let site = Site::start(1, &format!("[outbound]\nallow_networks = ['127.0.0.1']\n{endpoint}"));
    let (root, worker) = (site.root(), site.caller("desk", "work"));
    let call = r#"<serviceTask id="c" quorate:endpoint="erp"/>"#;
    root.deploy(&Draft::new("pay").node(call).end("done").path("start -> c -> done")).unwrap();
    let started = root.good("StartInstance", json!({"definition_key": "pay"}));
    let list = json!({"instance_key": started["instance_key"]});
    let listed = || root.good("ListDispatches", list.clone())["dispatches"][0].clone();
    wait_for("the answer is kept", || listed()["answer"].is_string());
    let key = listed()["key"].clone();
    for (method, asked) in [("ListDispatches", list), ("GetDispatch", json!({"dispatch_key": key}))]
    {
        let [all, part] = [&root, &worker].map(|it| it.good(method, asked.clone()).to_string());
        assert!(all.contains("DE89") && part.contains("service.call"), "{all} {part}");
        assert!(!part.contains("DE89"), "{part}");
    }
}
