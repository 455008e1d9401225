//! Service tasks that the engine calls itself.

use super::*;
use crate::approvals::agreeing::both_modes;

#[test]
fn s0_01_s0_05_the_engine_calls_a_service_between_two_people_and_takes_its_line() {
    let case =
        Case::start_with(&both_modes("calls", r#"quorate:endpoint="erp""#), json!({"amount": 5}));
    ERP.on("calls", |call| {
        Reaction::Answer(
            json!({"outcome": "approve", "variables": {"seen": call.data["variables"]["amount"]}}),
        )
    });
    assert_eq!(
        each(&case.approve("n1", "ann")["standing"]["current_nodes"], "node"),
        ["check"],
        "the person is answered first"
    );
    case.reaches("n2");
    assert_eq!(
        (words(&case.told(), "event node_id"), &case.variables()["seen"]),
        (vec!["service.call check".to_owned()], &json!(5))
    );
    ERP.on("calls", |_| PASS);
    good(case.back("n2", "bob", "n1"));
    case.walk(&["n1"]);
    case.reaches("n3");
}

#[test]
fn s0_02_http_and_grpc_give_the_same_route_and_history() {
    let [http, grpc] = ["erp", "rpc"].map(|endpoint| {
        let id = format!("s0-02-{endpoint}");
        ERP.on(&id, |call| match (call.text("phase"), call.data["attempt"] == 1) {
            ("try", _) => weak(),
            (_, true) => broken(),
            _ => Reaction::Answer(json!({"outcome": "approve", "variables": {"receipt": 17}})),
        });
        let case = Case::start(&having(
            both_modes(&id, &format!(r#"quorate:endpoint="{endpoint}""#)),
            &handler(SUBMIT, "").replace("erp", endpoint),
        ));
        good(case.work("n1", "ann", "complete", json!({"ack_token": "*"})));
        case.reaches("n2");
        assert!(case.told().iter().all(|it| (it.headers["content-type"]
                == "application/grpc")
                == (endpoint == "rpc")));
        let trace = good(get(&format!("/v1/instances/{}/trace", case.instance)))["entries"].take();
        (each(&trace, "kind"), each(&trace, "node"), case.variables())
    });
    assert_eq!(http, grpc);
}

/// A service `n2` whose business error leads to `n4`.
fn service(id: &str, attributes: &str, inside: &str) -> Case {
    let task = format!(
        r#"<serviceTask id="n2" {attributes}><extensionElements>{inside}</extensionElements></serviceTask>"#
    );
    let draft = around(id, &task).node(
        r#"<boundaryEvent id="error" attachedToRef="n2"><errorEventDefinition/></boundaryEvent>"#,
    );
    let case = Case::start_with(
        &draft.node(&person("n4", "dora", "")).path("error -> n4 -> done"),
        json!({"amount": 5}),
    );
    case.walk(&["n1"]);
    case
}

#[test]
fn a_call_without_attempts_left_is_an_incident_and_keeps_its_key() {
    ERP.on("incident", |_| Reaction::Answer(json!({"result": "not agreed"})));
    let [retried, skipped] =
        [(); 2].map(|()| service("incident", r#"quorate:endpoint="erp" quorate:attempts="1""#, ""));
    assert!(text(&retried.incident()["message"]).contains("`result`"));
    mend("skip", &skipped.dispatch("dead"));
    assert!(skipped.nodes() == ["n3"] && skipped.standing()["incident_count"] == 0);
    retried.resolve();
    let dead = retried.dispatch("dead");
    ERP.on("incident", |_| Reaction::Answer(json!({"error": {"code": "NO_STOCK"}})));
    mend("retry", &dead);
    retried.reaches("n4");
    assert_eq!(retried.told().iter().filter(|it| dead["idempotency_key"] == it.key()).count(), 3);
}

#[test]
fn the_http_tasks_of_three_tools_run_as_they_are() {
    let (host, secrets) = (ThirdParty::start(), tempfile::tempdir().unwrap());
    std::fs::write(secrets.path().join("KEY"), "top-secret").unwrap();
    let settings = Settings::quick(1).endpoint("endpoints.erp", &host.url()).with(
        "outbound",
        "http_task_hosts",
        json!([host.address()]),
    );
    let _own = own_cluster(settings.with("outbound", "http_task_secrets", json!(secrets.path())));
    host.on("", |call| match call.target.contains("gone") {
        true => Reaction::Status(404, String::new()),
        false => Reaction::Answer(json!({"price": 7})),
    });
    let zeebe = r#"<zeebe:taskDefinition type="io.camunda:http-json:1"/><zeebe:ioMapping>
        <zeebe:input source="POST" target="method"/><zeebe:input source="URL" target="url"/>
        <zeebe:input source="bearer" target="authentication.type"/><zeebe:input source="{{secrets.KEY}}" target="authentication.token"/>
        <zeebe:input source="={a: amount}" target="queryParameters"/><zeebe:input source="={a: amount}" target="body"/></zeebe:ioMapping>
        <zeebe:taskHeaders><zeebe:header key="resultExpression" value="={found: response.body.price}"/>
        <zeebe:header key="errorExpression" value='=if error.code = "404" then bpmnError("GONE", "it is gone") else null'/></zeebe:taskHeaders>"#;
    let camunda = r#"<camunda:connector><camunda:connectorId>http-connector</camunda:connectorId><camunda:inputOutput>
        <camunda:inputParameter name="url">URL</camunda:inputParameter><camunda:inputParameter name="method">PUT</camunda:inputParameter>
        <camunda:inputParameter name="payload">a=${amount}</camunda:inputParameter>
        <camunda:outputParameter name="found">${statusCode} ${response}</camunda:outputParameter></camunda:inputOutput></camunda:connector>"#;
    let flowable = r#"<flowable:field name="requestMethod" stringValue="GET"/><flowable:field name="requestUrl" expression="URL/${amount}"/>
        <flowable:field name="responseVariableName" stringValue="found"/><flowable:field name="saveResponseVariableAsJson" stringValue="true"/>
        <flowable:field name="handleStatusCodes" stringValue="4XX"/>"#;
    for (attributes, inside, sent, found, after_404) in [
        ("", zeebe, r#"POST /events?a=5 {"a":5}"#, json!(7), "n4"),
        ("", camunda, "PUT /events a=5", json!(r#"200 {"price":7}"#), "n3"),
        (r#"flowable:type="http""#, flowable, "GET /events/5 ", json!({"price": 7}), "n4"),
    ] {
        let at = |url: &str| service("http", attributes, &inside.replace("URL", url));
        let case = at(&host.url());
        case.reaches("n3");
        let call = host.calls("").pop().unwrap();
        assert_eq!(
            (format!("{} {}", call.target, call.body).as_str(), &case.variables()["found"]),
            (sent, &found)
        );
        assert!(
            !cli(&["dispatch", "get", text(&case.dispatch("delivered")["key"])])
                .1
                .contains("top-secret")
        );
        at(&(host.url() + "/gone")).reaches(after_404);
        assert!(text(&at(&ERP.url()).incident()["message"]).contains("outbound.http_task_hosts"));
    }
    assert_eq!(host.calls("")[0].headers["authorization"], "Bearer top-secret");

    let noting = |model: &str| {
        let smuggled = r#"={note: &quot;{{sec&quot; + &quot;rets.KEY}}&quot;}"#;
        service("http", "", &model.replace("URL", &host.url()).replace("={a: amount}", smuggled))
    };
    assert!(text(&noting(zeebe).incident()["message"]).contains("only the model may"));
    noting(&zeebe.replace("{{secrets.KEY}}", "plain")).reaches("n3");
    assert_eq!(host.calls("").pop().unwrap().body, r#"{"note":"{{secrets.KEY}}"}"#);

    let case = service("http", "", zeebe);
    let resolve = format!("/v1/incidents/{}/resolve", text(&case.incident()["key"]));
    good(post(&resolve, &json!({"variables": {"url": host.url()}})));
    case.reaches("n3");
}
