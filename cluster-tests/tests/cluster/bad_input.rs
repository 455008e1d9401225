//! Bad input: a coded answer that says what to do, and nothing half done.

use cluster_tests::models::two_steps;
use cluster_tests::{Cluster, Settings, Shared, rest};
use proto::v1;
use quorate_client::{ErrorKind, to_json};
use serde_json::json;

use crate::support::*;

static CLUSTER: Shared = Shared::new(|| Settings::quick(1));

fn cluster() -> &'static Cluster {
    CLUSTER.get()
}

/// Definitions there are, by key.
async fn definitions() -> Vec<String> {
    let client = cluster().client().await;
    let all = v1::ListDefinitionsRequest { page: first(1_000), ..Default::default() };
    let list = client.call(all).await.unwrap();
    list.definitions.into_iter().map(|definition| definition.key).collect()
}

#[tokio::test]
async fn files_that_are_no_models_are_refused_with_findings() {
    let client = cluster().client().await;
    let (name, good) = two_steps("bad-files").file();
    let cut = good[..good.len() / 2].to_vec();
    let bomb =
        br#"<!DOCTYPE a [<!ENTITY x "xxxxxxxxxx"><!ENTITY y "&x;&x;&x;&x;">]><a>&y;</a>"#.to_vec();
    let nothing_to_run =
        br#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"/>"#.to_vec();
    let deep = [b"<a>".repeat(20_000), b"</a>".repeat(20_000)].concat();
    for content in [cut, bomb, nothing_to_run, deep, vec![0xff, 0xfe, 0x00], b"{}".to_vec()] {
        let shown = String::from_utf8_lossy(&content[..content.len().min(40)]).into_owned();
        // The good file beside it is not stored either: all or none.
        let files = vec![(name.clone(), good.clone()), ("bad.bpmn".into(), content)];
        let refused = client.call(deployment(files)).await.expect_err(&shown);
        assert_eq!(
            (refused.code.as_str(), refused.kind),
            ("DEFINITION_INVALID", ErrorKind::Invalid),
            "{shown}"
        );
        let finding = refused.findings.first().unwrap_or_else(|| panic!("{shown}: no finding"));
        assert!(
            !finding.rule.is_empty() && !finding.message.is_empty() && !finding.hint.is_empty()
        );
        assert_eq!(finding.resource, "bad.bpmn");
    }
    assert!(!definitions().await.contains(&"bad-files".to_owned()));
}

#[tokio::test]
async fn a_model_has_a_largest_size() {
    let client = cluster().client().await;
    let (name, mut content) = two_steps("too-large").file();
    // A little more than the limit, so that all is sent before the refusal closes the connection.
    content.extend(vec![b' '; 4 * 1024 * 1024 + 10_000]);
    let refused = client.call(deployment(vec![(name, content.clone())])).await.unwrap_err();
    assert_eq!((refused.code.as_str(), refused.kind), ("TOO_LARGE", ErrorKind::Invalid));
    let url = format!("{}/v1/definitions?resource=a.bpmn", cluster().rest(1));
    let answer = rest::post_bytes(&url, "application/xml", &content).unwrap();
    assert_eq!(
        (answer.status, answer.json["code"].as_str()),
        (413, Some("TOO_LARGE")),
        "{}",
        answer.text
    );
    assert!(!definitions().await.contains(&"too-large".to_owned()));
}

#[tokio::test]
async fn unknown_things_are_not_found() {
    let client = cluster().client().await;
    deploy(&client, &two_steps("unknown")).await;
    let known = instance(&start(&client, "unknown").await);
    let next = known + (1 << 21);
    assert_eq!(code(look(&client, next + (1 << 30)).await), "INSTANCE_NOT_FOUND");
    assert_eq!(code(look(&client, -5).await), "INVALID_ARGUMENT");
    assert_eq!(code(client.call(open_task(known + 999)).await), "TASK_NOT_FOUND");
    assert_eq!(code(client.call(start_of("nobody-knows", "k")).await), "DEFINITION_NOT_FOUND");
    let mut old = start_of("unknown", "k9");
    old.version = Some(9);
    assert_eq!(code(client.call(old).await), "DEFINITION_NOT_FOUND");
    assert_eq!(
        code(complete(&client, known + 999, staff("ann"), "approve").await),
        "TASK_NOT_OPEN"
    );
    let job = v1::Job { key: known + 999, attempt: 1, ..Default::default() };
    assert_eq!(code(client.call(job_done(&job, String::new())).await), "JOB_NOT_OPEN");
    let failed = v1::FailJobRequest { job_key: job.key, message: "x".into(), ..Default::default() };
    assert_eq!(code(client.call(failed).await), "JOB_NOT_OPEN");
    assert_eq!(
        code(
            client
                .call(v1::ResolveIncidentRequest {
                    incident_key: known + 999,
                    variables_json: String::new(),
                    request_id: None,
                    ..Default::default()
                })
                .await
        ),
        "INCIDENT_NOT_OPEN"
    );
    let nowhere = v1::GetDefinitionNodeLinesRequest {
        definition_key: "unknown".into(),
        node: "nowhere".into(),
        ..Default::default()
    };
    assert_eq!(code(client.call(nowhere).await), "NODE_NOT_FOUND");
    let far = (200 << 55) | (1 << 21);
    let refused = look(&client, far).await.unwrap_err();
    assert!(matches!(refused.kind, ErrorKind::NotFound | ErrorKind::Invalid), "{refused}");
}

#[tokio::test]
async fn json_of_the_wrong_shape_is_refused_by_name() {
    let client = cluster().client().await;
    deploy(&client, &two_steps("json")).await;
    let url = format!("{}/v1/instances", cluster().rest(1));
    let cases = [
        (json!({ "definition_key": "json", "busines_key": "k" }), "business_key"),
        (json!({ "definition_key": 7 }), "string"),
        (json!({ "definition_key": "json", "variables": "x" }), "variables"),
        (json!({ "definition_key": "json", "version": -1 }), "version"),
        (json!({ "definition_key": "json", "request_id": "not-a-uuid" }), "request_id"),
        (json!({ "definition_key": "x".repeat(300) }), "definition_key"),
        (json!([1]), "JSON"),
    ];
    for (body, named) in cases {
        let answer = rest::post(&url, &body).unwrap();
        assert!(matches!(answer.status, 400 | 413), "{body}: {} {}", answer.status, answer.text);
        assert!(
            matches!(answer.json["code"].as_str(), Some("INVALID_ARGUMENT" | "TOO_LARGE")),
            "{}",
            answer.text
        );
        assert_eq!(answer.media, "application/problem+json");
        let is_named = answer.json["detail"].as_str().is_some_and(|detail| detail.contains(named));
        assert!(
            is_named || named == "version" || named == "string" || named == "JSON",
            "{body}: {}",
            answer.text
        );
    }
    let broken = rest::post_bytes(&url, "application/json", b"{\"definition_key\": ").unwrap();
    assert_eq!((broken.status, broken.json["code"].as_str()), (400, Some("INVALID_ARGUMENT")));
    let text = rest::post_bytes(&url, "text/plain", b"{}").unwrap();
    assert_eq!((text.status, text.json["code"].as_str()), (415, Some("UNSUPPORTED_MEDIA_TYPE")));
    let query = rest::get(&format!("{url}?statuss=running")).unwrap();
    assert_eq!(
        (query.status, query.json["code"].as_str()),
        (400, Some("INVALID_ARGUMENT")),
        "{}",
        query.text
    );
    let nowhere = rest::get(&format!("{}/v1/nowhere", cluster().rest(1))).unwrap();
    assert_eq!((nowhere.status, nowhere.json["code"].as_str()), (404, Some("ROUTE_NOT_FOUND")));
    let filter = instances_of("json");
    assert!(client.call(filter).await.unwrap().instances.is_empty());
}

#[tokio::test]
async fn the_wrong_person_and_a_stale_version_change_nothing() {
    let client = cluster().client().await;
    deploy(&client, &two_steps("wrong")).await;
    let started = start(&client, "wrong").await;
    let task = at(standing(&started), "first");
    let unclaim = |operator| v1::UnclaimTaskRequest {
        request_id: None,
        task: Some(task.into()),
        operator: Some(operator),
        ..Default::default()
    };
    assert_eq!(code(client.call(claim(task, person("eve", &["guests"]))).await), "NOT_AUTHORIZED");
    assert_eq!(code(client.call(unclaim(staff("ann"))).await), "NOT_AUTHORIZED");
    let old = v1::Act { expected_version: Some(1), ..staff("ann").into() };
    let stale = v1::CompleteTaskRequest { act: Some(old), ..completion(task, staff("ann")) };
    assert_eq!(code(client.call(stale).await), "VERSION_CONFLICT");
    let nobody = completion(task, person("", &["staff"]));
    assert_eq!(code(client.call(nobody).await), "INVALID_ARGUMENT");
    assert_eq!(look(&client, instance(&started)).await.unwrap().standing, *standing(&started));
    client.call(claim(task, staff("ann"))).await.unwrap();
    assert_eq!(code(client.call(claim(task, staff("bob"))).await), "ALREADY_CLAIMED");
    assert_eq!(code(complete(&client, task, staff("bob"), "approve").await), "NOT_AUTHORIZED");
    assert_eq!(code(client.call(unclaim(staff("bob"))).await), "NOT_AUTHORIZED");
    complete(&client, task, staff("ann"), "approve").await.unwrap();
    let place = v1::TaskName::at(instance(&started), "second");
    client.call(completion(place.clone(), staff("ann"))).await.unwrap();
    assert_eq!(code(client.call(completion(place, staff("ann"))).await), "INSTANCE_FINISHED");
}

#[tokio::test]
async fn commands_and_pages_have_a_largest_size() {
    let client = cluster().client().await;
    deploy(&client, &two_steps("sizes")).await;
    let mut large = start_of("sizes", "k");
    let variable = |number| (format!("v{number}"), "x".repeat(200 * 1024).into());
    large.variables_json = to_json(&(0..8).map(variable).collect());
    let refused = client.call(large).await.unwrap_err();
    assert_eq!(refused.kind, ErrorKind::Invalid, "{refused}");
    let body = json!({ "definition_key": "sizes", "variables": { "x": "y".repeat(1024 * 1024 + 10_000) } });
    let answer = rest::post(&format!("{}/v1/instances", cluster().rest(1)), &body).unwrap();
    assert_eq!(
        (answer.status, answer.json["code"].as_str()),
        (413, Some("TOO_LARGE")),
        "{}",
        answer.text
    );
    let nonsense = v1::Page { page_size: 5, cursor: Some("not a cursor".into()) };
    for page in [first(5_000), Some(nonsense)] {
        let list = v1::ListInstancesRequest { page, ..Default::default() };
        assert_eq!(code(client.call(list).await), "INVALID_ARGUMENT");
    }
    let filter = instances_of("sizes");
    assert!(client.call(filter).await.unwrap().instances.is_empty());
}

#[tokio::test]
async fn bytes_that_are_no_request_end_their_connection_only() {
    use std::io::{Read as _, Write as _};
    let client = cluster().client().await;
    deploy(&client, &two_steps("noise")).await;
    for noise in [
        vec![0u8; 4_096],
        b"PRI * HTTP/2.0\r\n\r\nXX\r\n\r\n".to_vec(),
        vec![0xff; 70_000],
        b"GET / HTTP/1.1\r\n".repeat(9_000),
    ] {
        for port in [cluster().endpoint(1), format!("127.0.0.1:{}", cluster().peer_port(1))] {
            let mut stream = std::net::TcpStream::connect(port).unwrap();
            stream.set_read_timeout(Some(std::time::Duration::from_millis(300))).unwrap();
            // The node may close before everything is sent, which is its right.
            let _sent = stream.write_all(&noise);
            let _answer = stream.read(&mut [0; 1_024]);
        }
    }
    assert!(start(&client, "noise").await.created, "others are served");
}
