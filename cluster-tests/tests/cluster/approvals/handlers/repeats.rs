//! What a receiver can rely on when it is called again, when it is busy, and when it calls back.

use std::sync::Arc;

use super::*;

/// An instance that has come to a service task with these attributes.
fn paying(id: &str, attributes: &str) -> Case {
    let case = Case::start(&around(id, &format!(r#"<serviceTask id="n2" {attributes}/>"#)));
    case.walk(&["n1"]);
    case
}

#[test]
fn a_repeat_names_its_attempt_in_a_header_and_can_have_the_same_body() {
    let settings = Settings::quick(1)
        .endpoint("endpoints.erp", &ERP.url())
        .endpoint("endpoints.strict", &ERP.url());
    let _own = own_cluster(settings.with("endpoints.strict", "same_body", true));
    for (endpoint, in_body) in [("erp", ["1 1", "2 1"]), ("strict", ["null null"; 2])] {
        let id = format!("repeat-{endpoint}");
        ERP.on(&id, |call| if call.headers["quorate-attempt"] == "1" { broken() } else { PASS });
        let case = paying(&id, &format!(r#"quorate:endpoint="{endpoint}""#));
        case.reaches("n3");
        let calls = case.told();
        assert_eq!(words(&calls, "attempt cluster_generation"), in_body);
        assert!(calls[0].headers["traceparent"].ends_with("-00"), "nothing is recorded");
        assert_eq!(calls[0].body == calls[1].body, endpoint == "strict");
        assert!(calls.iter().all(|it| it.headers["quorate-cluster-generation"] == "1"));
    }
}

#[test]
fn a_busy_receiver_says_when_the_next_attempt_is_due() {
    let _own = own_cluster(Settings::quick(1).endpoint("endpoints.erp", &ERP.url()));
    ERP.on("busy", |_| Reaction::Busy(3_600));
    let case = paying("busy", r#"quorate:endpoint="erp""#);
    let paused = case.dispatch("paused");
    let time = |name: &str| text(&paused[name]).parse::<jiff::Timestamp>().unwrap();
    assert_eq!(time("due_at").duration_since(time("changed_at")).as_secs(), 3_600);
    ERP.on("busy", |_| PASS);
    mend("retry", &paused);
    case.reaches("n3");

    ERP.on("busy-check", |_| Reaction::Busy(3_600));
    let asked = behind_n1("busy-check", &handler(SUBMIT, r#"retries="3""#));
    assert_eq!(refused(&asked.submit(json!({}))), "PRE_EVENT_FAILED");
    assert_eq!(asked.told().len(), 1, "no person waits for an hour");
}

#[test]
fn a_handler_that_calls_back_gets_its_turn() {
    let settings = Settings::quick(3).endpoint("endpoints.erp", &ERP.url());
    let _own = own_cluster(settings.with("limits", "requests_at_once", 4));
    let (answers, base) = (Arc::new(Mutex::new(Vec::new())), base());
    let (noted, api) = (answers.clone(), base.clone());
    ERP.on("calls-back", move |call| {
        let url = format!("{api}/v1/instances/{}", call.text("instance_id"));
        let status = cluster_tests::rest::get(&url).unwrap().status;
        noted.lock().unwrap().push(status);
        PASS
    });
    let cases = [(); 12].map(|()| behind_n1("calls-back", &handler(SUBMIT, "")));
    std::thread::scope(|scope| {
        for case in &cases {
            let url = format!("{base}/v1/instances/{}/nodes/n2/complete", case.instance);
            let body = json!({"operator": {"user": "bob"}});
            scope.spawn(move || cluster_tests::rest::post(&url, &body).unwrap());
        }
    });
    let answers = answers.lock().unwrap();
    assert!(answers.len() > 4 && answers.iter().all(|it| *it == 200), "{answers:?}");
}
