//! The real clients of Zeebe run one scenario. Their workers double `n`, throw an error for 0, and fail below it.

use cluster_tests::{Load, take_turn};

use super::*;

#[test]
fn the_python_client() {
    scenario("python", "client.py");
}

#[test]
fn the_javascript_client() {
    scenario("node", "client.ts");
}

#[test]
fn the_java_client() {
    take_turn(Load::Heavy);
    scenario("java", "Client.java");
}

#[test]
fn the_go_client() {
    take_turn(Load::Heavy);
    scenario("go", "client.go");
}

fn scenario(language: &str, file: &str) {
    if !has_client(language) {
        return;
    }
    let _own = three_nodes(Settings::quick(3));
    let client = &mut Program::start(language, &[file, base().trim_start_matches("http://")]);
    for (line, answer) in [
        ("topology", "3"),
        ("deploy order.bpmn", "2"),
        ("deploy discount.dmn", "1"),
        ("deploy run.sh", "status 3"),
        ("start unknown", "status 5"),
        (r#"decide discount {"n":7}"#, "10"),
        (r#"result quote {"n":21}"#, "42 EUR"),
    ] {
        assert_eq!(client.ask(line), answer, "{line}");
    }
    assert_eq!(start(client, 0).ends(), "dropped");
    an_incident_is_mended(client);

    let mut cases: Vec<_> = (1..=6).map(|n| start(client, n)).collect();
    kill_leader();
    cases.extend((7..=12).map(|n| start(client, n)));
    for (case, n) in cases.iter().zip(1..) {
        assert_eq!(client.ask(&format!(r#"publish o{n} {{"paid":{n}}}"#)), "ok");
        case.reaches("approve");
        case.approve("approve", "ann");
    }
    assert_eq!(client.ask("publish o1"), "status 6");
    wait_for("all are paid", || (list("instances", "node=truck").len() == 12).then_some(()));
    assert_eq!(client.ask("signal ship"), "ok");
    for (case, n) in cases.iter().zip(1..) {
        assert_eq!(case.ends(), "shipped");
        assert_eq!(
            case.variables(),
            json!({"decision": "approve", "n": n, "order": format!("o{n}"), "paid": n, "total": format!("{} EUR", 2 * n)})
        );
    }
    assert_eq!(list("instances", "definition_key=order").len(), 14, "no start counts twice");
    assert_eq!(client.ask(r#"result quote {"n":2}"#), "4 EUR", "the stream outlives the leader");
}

fn start(client: &mut Program, n: i32) -> Case {
    Case { instance: client.ask(&format!(r#"start order {{"n":{n},"order":"o{n}"}}"#)) }
}

fn an_incident_is_mended(client: &mut Program) {
    let case = start(client, -1);
    let (incident, key) = (case.incident(), &case.instance);
    assert!(text(&incident["message"]).contains("negative"), "{incident}");
    assert_eq!(case.trace("job.failed").len(), 2);
    let job = text(&incident["activity_key"]);
    for line in [
        format!(r#"set {key} {{"note":1}}"#),
        format!(r#"set {job} {{"n":4}}"#),
        format!("retries {job}"),
        format!("resolve {}", text(&incident["key"])),
    ] {
        assert_eq!(client.ask(&line), "ok", "{line}");
    }
    case.reaches("approve");
    assert_eq!(
        (&case.variables()["total"], &case.variables()["note"]),
        (&json!("8 EUR"), &json!(1))
    );
    assert_eq!(case.trace("job.retried")[0]["attempts_left"], 1);
    assert_eq!([0, 1].map(|_| client.ask(&format!("cancel {key}"))), ["ok", "status 5"]);
}
