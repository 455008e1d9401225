//! Tests of the methods over gRPC, with a router that answers with fixed data.

use std::collections::BTreeSet;

use tonic::codegen::http::uri::PathAndQuery;
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;
use tonic_prost::ProstCodec;

use super::*;
use crate::fixtures::{INSTANCE, api};

fn key() -> i64 {
    INSTANCE.0.cast_signed()
}

/// Calls a method on a node that is ready.
async fn call<R: ApiRequest>(request: R) -> Result<R::Reply, Status> {
    call_at(R::PATH, true, request).await
}

async fn call_at<R: ApiRequest>(
    path: &'static str,
    ready: bool,
    request: R,
) -> Result<R::Reply, Status> {
    let codec = ProstCodec::<R, R::Reply>::default();
    let (path, request) = (PathAndQuery::from_static(path), tonic::Request::new(request));
    Ok(client(ready).await.unary(request, path, codec).await?.into_inner())
}

async fn client(ready: bool) -> tonic::client::Grpc<axum::Router> {
    let mut client =
        tonic::client::Grpc::new(axum::Router::new().fallback_service(api(ready).into_service()));
    client.ready().await.expect("a router is always ready");
    client
}

fn ann() -> v1::Operator {
    v1::Operator::new("ann", &[])
}

fn code(status: &Status) -> String {
    proto::detail_of(status).expect("every refusal carries its detail").code
}

#[tokio::test]
async fn every_method_has_a_handler() {
    let handled: BTreeSet<String> = handlers(api(true)).into_keys().collect();
    let described: BTreeSet<String> = http::methods().map(|it| http::path_of(&it)).collect();
    assert_eq!(handled, described);
}

#[tokio::test]
async fn a_start_is_answered_with_all_the_caller_needs() {
    let request = v1::StartInstanceRequest {
        definition_key: "leave".into(),
        variables_json: r#"{"days": 3}"#.into(),
        ..Default::default()
    };
    let reply = call(request).await.expect("it starts");
    assert!(reply.created);
    assert_eq!(reply.position, Some(v1::Position { partition: 0, index: 7 }));
    let standing = reply.standing.expect("every reply has one");
    assert_eq!(standing.instance_key, key());
    assert_eq!((standing.definition_key.as_str(), standing.definition_version), ("leave", 2));
    assert_eq!((standing.version, standing.generation), (9, 1));
    assert_eq!(standing.started_at_ms, 1_700_000_000_123);
    let current = &standing.current_nodes[0];
    assert_eq!((current.key, current.node.as_str(), current.visit), (key() + 3, "ask", 2));
    let Some(v1::current_node::WaitsFor::Task(task)) = &current.waits_for else {
        panic!("it waits for a person");
    };
    assert_eq!(task.candidate_groups, ["boss"]);
    assert_eq!(task.due_at_ms, Some(1_800_000_000_000));
    let last = standing.last_transition.expect("there is one");
    assert_eq!((last.task_key, last.operator.as_str()), (key() + 2, "bob"));
}

#[tokio::test]
async fn a_refusal_carries_its_code_and_where_the_instance_stands() {
    let request = v1::CompleteTaskRequest {
        task: Some((key() + 3).into()),
        act: Some(ann().into()),
        ..Default::default()
    };
    let status = call(request).await.expect_err("the task is taken");
    assert_eq!(status.code(), Code::FailedPrecondition);
    let detail = proto::detail_of(&status).expect("every refusal carries its detail");
    assert_eq!(detail.code, "TASK_NOT_OPEN");
    assert_eq!(detail.standing.expect("the instance is known").version, 9);
}

#[tokio::test]
async fn reads_answer_with_variables_and_position() {
    let request = v1::GetInstanceRequest { instance_key: key(), ..Default::default() };
    let reply = call(request).await.expect("it is there");
    assert_eq!(reply.variables_json, r#"{"amount":12345678901234567890.10}"#);
    assert_eq!(reply.position, Some(v1::Position { partition: 0, index: 7 }));
    let request = v1::GetCurrentNodesRequest { instance_key: key(), ..Default::default() };
    let reply = call(request).await.expect("it is there");
    assert_eq!(reply.nodes, ["ask"]);
}

#[tokio::test]
async fn malformed_and_large_requests_are_refused_with_a_code() {
    let status = call(v1::GetInstanceRequest::default()).await.expect_err("no key");
    assert_eq!(
        (status.code(), code(&status).as_str()),
        (Code::InvalidArgument, "INVALID_ARGUMENT")
    );
    let request = v1::StartInstanceRequest {
        definition_key: "leave".into(),
        variables_json: format!("{{\"a\": \"{}\"}}", "x".repeat(check::COMMAND_BYTES_MAX)),
        ..Default::default()
    };
    let status = call(request).await.expect_err("it is too large");
    assert_eq!((status.code(), code(&status).as_str()), (Code::InvalidArgument, "TOO_LARGE"));
}

#[tokio::test]
async fn a_node_that_is_not_ready_says_so() {
    let request = v1::GetInstanceRequest { instance_key: key(), ..Default::default() };
    let status = call_at(v1::GetInstanceRequest::PATH, false, request).await;
    let status = status.expect_err("the node is not ready");
    assert_eq!((status.code(), code(&status).as_str()), (Code::Unavailable, "NODE_NOT_READY"));
    let status = call_at(v1::GetStatusRequest::PATH, false, v1::GetStatusRequest {}).await;
    let status = status.expect_err("no fixture");
    assert_eq!(code(&status), "UNAVAILABLE", "the status is asked for all the same");
}

#[tokio::test]
async fn health_follows_readiness() {
    for (ready, expected) in [(true, ServingStatus::Serving), (false, ServingStatus::NotServing)] {
        let router = api(ready).into_service();
        for service in health_names() {
            // Another task sets the statuses.
            tokio::task::yield_now().await;
            let request = HealthCheckRequest { service: service.clone() };
            let reply = HealthClient::new(router.clone()).check(request).await;
            let status = reply.expect("the service is known").into_inner().status;
            assert_eq!(status, expected as i32, "{service}");
        }
    }
}

/// Names of the services that a version of reflection lists.
macro_rules! services_of {
    ($version:ident) => {{
        use reflection::server_reflection_client::ServerReflectionClient;
        use reflection::server_reflection_request::MessageRequest;
        use reflection::server_reflection_response::MessageResponse;
        use tonic_reflection::pb::$version as reflection;
        let mut client = ServerReflectionClient::new(api(true).into_service());
        let request = reflection::ServerReflectionRequest {
            host: String::new(),
            message_request: Some(MessageRequest::ListServices(String::new())),
        };
        let stream = client.server_reflection_info(futures::stream::iter([request])).await;
        let mut stream = stream.expect("reflection is served").into_inner();
        let reply = stream.message().await.expect("it answers").expect("one answer");
        let Some(MessageResponse::ListServicesResponse(list)) = reply.message_response else {
            panic!("it lists services");
        };
        list.service.into_iter().map(|service| service.name).collect::<Vec<String>>()
    }};
}

#[tokio::test]
async fn both_versions_of_reflection_name_the_services() {
    for names in [services_of!(v1), services_of!(v1alpha)] {
        for name in health_names().iter().filter(|name| name.starts_with("quorate.")) {
            assert!(names.iter().any(|found| found == name), "{name} is missing in {names:?}");
        }
    }
}

fn returned(dry_run: bool) -> v1::ReturnTaskRequest {
    v1::ReturnTaskRequest {
        task: Some((key() + 3).into()),
        to: v1::ReturnTo::Previous.into(),
        act: Some(v1::Act { known_version: Some(6), dry_run, ..ann().into() }),
        ..Default::default()
    }
}

#[tokio::test]
async fn a_return_is_planned_or_refused_with_what_is_allowed() {
    let reply = call(returned(true)).await.expect("a plan");
    let plan = reply.plan.expect("a dry run has a plan");
    assert!(plan.dry_run);
    assert_eq!(plan.closed[0].kind(), v1::ClosedKind::Task);
    assert_eq!(reply.warnings[0].code, "ROUTE_DIVERGENCE");
    let decisions = reply.standing.expect("every reply has one").decisions;
    assert_eq!(decisions.iter().map(|it| it.version).collect::<Vec<_>>(), [7]);
    let status = call(returned(false)).await.expect_err("it is refused");
    let detail = proto::detail_of(&status).expect("every refusal carries its detail");
    assert_eq!(detail.allowed, ["b", "a"]);
    assert_eq!(detail.refused[0].node, "c");
}

#[tokio::test]
async fn s0_08_the_short_names_answer_as_the_long_ones() {
    let request = v1::GetCurrentNodesRequest { instance_key: key(), ..Default::default() };
    let path = "/quorate.v1.ProcessService/GetCurrentNode";
    let reply = call_at(path, true, request).await.expect("it is there");
    assert_eq!(reply.nodes, ["ask"]);
}

async fn subscribe(
    request: v1::SubscribeRequest,
) -> Result<tonic::Streaming<v1::FeedPage>, Status> {
    let codec = ProstCodec::<v1::SubscribeRequest, v1::FeedPage>::default();
    let path = PathAndQuery::from_static(proto::SUBSCRIBE);
    let request = tonic::Request::new(request);
    Ok(client(true).await.server_streaming(request, path, codec).await?.into_inner())
}

#[tokio::test]
async fn s0_32_a_subscriber_gets_page_after_page_and_resumes_where_it_was() {
    let request =
        v1::SubscribeRequest { partition: 0, after: 47, definition_key: Some("leave".into()) };
    let mut pages = subscribe(request).await.expect("it is served");
    for expected in 48..=50 {
        let page = pages.message().await.expect("no error").expect("a page");
        assert_eq!((page.next_after, page.entries.len(), page.truncated), (expected, 2, false));
        let entry = &page.entries[0];
        assert_eq!((entry.instance_key, entry.definition_key.as_str()), (key(), "leave"));
        assert_eq!(entry.position, Some(v1::Position { partition: 0, index: expected }));
        assert_eq!(entry.fact.as_ref().map(|fact| fact.sequence), Some(4));
    }
    pages.message().await.expect_err("the stream ends with why");

    let refused = v1::SubscribeRequest { partition: 300, after: 0, definition_key: None };
    let status = subscribe(refused).await.expect_err("there is no such partition");
    assert_eq!(code(&status), "INVALID_ARGUMENT");
}

#[tokio::test]
async fn f_62_the_lists_of_a_person_are_pages() {
    let request = v1::ListDoneRequest { user: "ann".into(), ..Default::default() };
    let page = call(request.clone()).await.expect("a page");
    assert!(page.truncated && page.next_cursor.is_some());
    let item = &page.items[0];
    assert_eq!((item.key, item.instance_key, item.returned), (key() + 3, key(), false));
    assert_eq!(item.outcome_class(), v1::OutcomeClass::Withdrawn);
    let next = Some(v1::Page { page_size: 0, cursor: page.next_cursor });
    let next = v1::ListDoneRequest { page: next, ..request };
    call(next).await.expect("the cursor is taken back");
    let counts = v1::CountInboxRequest { user: "ann".into(), ..Default::default() };
    let counts = call(counts).await.expect("the counts");
    assert_eq!((counts.assigned, counts.unread_copies, counts.capped), (3, 2, true));
}
