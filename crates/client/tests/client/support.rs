//! A server that answers from a script and remembers what it was asked.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::Body;
use axum::extract::Request;
use bytes::Bytes;
use prost::Message;
use proto::reflect::{DynamicMessage, Value};
use proto::{ApiRequest as _, http, json, v1};
use tokio::net::TcpListener;
use tonic::server::Grpc;
use tonic::service::Routes;
use tonic::transport::server::TcpIncoming;
use tonic::{Code, Response, Status};
use tower::service_fn;

use crate::encoded_message::Encoded;

/// What the server does with one call.
#[derive(Debug, Clone)]
pub(crate) enum Turn {
    /// Refuses.
    Refuse(Status),
    /// Does not answer within any client's patience.
    Hang,
}

/// What was asked and what is to be answered. An empty script means yes.
#[derive(Debug, Default)]
pub(crate) struct Script {
    turns: Mutex<VecDeque<Turn>>,
    jobs: Mutex<VecDeque<v1::Job>>,
    /// Request ids of commands, in order of arrival.
    pub(crate) request_ids: Mutex<Vec<String>>,
    /// Commands: the name of the method and the request as JSON.
    pub(crate) commands: Mutex<Vec<String>>,
    /// Largest number of jobs that a worker asked for.
    pub(crate) jobs_asked_max: Mutex<u32>,
    /// Reported jobs: key, attempt and outcome.
    pub(crate) reported: Mutex<Vec<(i64, Option<u32>, String)>>,
}

/// Starts a server with this script; gives its address.
pub(crate) async fn serve(turns: Vec<Turn>, jobs: Vec<v1::Job>) -> (String, Arc<Script>) {
    let script = Arc::new(Script {
        turns: Mutex::new(turns.into()),
        jobs: Mutex::new(jobs.into()),
        ..Script::default()
    });
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    let shared = Arc::clone(&script);
    let answer = move |request: Request| {
        let (script, path) = (Arc::clone(&shared), request.uri().path().to_owned());
        async move {
            let answer = service_fn(|request: tonic::Request<Bytes>| {
                let (script, path) = (Arc::clone(&script), path.clone());
                async move { script.answer(&path, request.into_inner()).await.map(Response::new) }
            });
            Grpc::new(Encoded).unary(answer, request).await.map(Body::new)
        }
    };
    let routes = Routes::from(axum::Router::new().fallback(answer));
    let server = tonic::transport::Server::builder().add_routes(routes);
    tokio::spawn(server.serve_with_incoming(TcpIncoming::from(listener)));
    (address, script)
}

/// An address where nobody listens. Its port stays bound, so that no other test gets it.
pub(crate) fn nobody() -> String {
    let socket = Box::leak(Box::new(tokio::net::TcpSocket::new_v4().unwrap()));
    socket.bind("127.0.0.1:0".parse().unwrap()).unwrap();
    format!("http://{}", socket.local_addr().unwrap())
}

/// An address where every connection is closed as soon as something was sent.
pub(crate) async fn hangs_up() -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            stream.readable().await.unwrap();
        }
    });
    address
}

/// A refusal of the service itself.
pub(crate) fn refusal(grpc: Code, code: &str) -> Status {
    let detail = v1::ErrorDetail {
        code: code.to_owned(),
        message: "no".to_owned(),
        standing: Some(v1::Standing { instance_key: 42, ..Default::default() }),
        ..Default::default()
    };
    proto::status_of(grpc, &detail)
}

impl Script {
    async fn answer(&self, path: &str, message: Bytes) -> Result<Bytes, Status> {
        match path {
            v1::GetInstanceRequest::PATH => {
                let request = v1::GetInstanceRequest::decode(message).unwrap();
                self.turn().await?;
                return Ok(at_b(request.instance_key).encode_to_vec().into());
            }
            v1::ActivateJobsRequest::PATH => {
                let request = v1::ActivateJobsRequest::decode(message).unwrap();
                return Ok(self.activate(request).await.encode_to_vec().into());
            }
            v1::CompleteJobRequest::PATH => {
                let done = v1::CompleteJobRequest::decode(message.clone()).unwrap();
                self.report(done.job_key, done.attempt, done.variables_json);
            }
            v1::FailJobRequest::PATH => {
                let failed = v1::FailJobRequest::decode(message.clone()).unwrap();
                let outcome = format!("failed: {}", failed.message);
                self.report(failed.job_key, failed.attempt, outcome);
            }
            _ => {}
        }
        let method = http::methods().find(|it| http::path_of(it) == path).unwrap();
        if http::only_reads(&method) {
            return Ok(Bytes::new());
        }
        let mut request = DynamicMessage::decode(method.input(), message).unwrap();
        // A request may say nothing where an answer has an object.
        if request.get_field_by_name("variables_json").is_some_and(|it| it.as_str() == Some("")) {
            request.set_field_by_name("variables_json", Value::String("{}".into()));
        }
        let id = json::text_at(&request, "request_id").unwrap_or_default();
        self.request_ids.lock().unwrap().push(id);
        let text = serde_json::to_string(&json::Json(&request)).unwrap();
        self.commands.lock().unwrap().push(format!("{} {text}", method.name()));
        self.turn().await?;
        let reply = v1::CommandReply { created: true, ..Default::default() };
        Ok(reply.encode_to_vec().into())
    }

    async fn turn(&self) -> Result<(), Status> {
        let turn = self.turns.lock().unwrap().pop_front();
        match turn {
            None => Ok(()),
            Some(Turn::Refuse(status)) => Err(status),
            Some(Turn::Hang) => {
                tokio::time::sleep(Duration::from_secs(3600)).await;
                Err(Status::internal("hung"))
            }
        }
    }

    async fn activate(&self, request: v1::ActivateJobsRequest) -> v1::ActivateJobsReply {
        {
            let mut asked = self.jobs_asked_max.lock().unwrap();
            *asked = (*asked).max(request.jobs_max);
        }
        let jobs: Vec<v1::Job> = {
            let mut waiting = self.jobs.lock().unwrap();
            let count = waiting.len().min(request.jobs_max as usize);
            waiting.drain(..count).collect()
        };
        if jobs.is_empty() {
            tokio::time::sleep(Duration::from_millis(request.wait_ms)).await;
        }
        v1::ActivateJobsReply { position: None, jobs }
    }

    fn report(&self, job: i64, attempt: Option<u32>, outcome: String) {
        self.reported.lock().unwrap().push((job, attempt, outcome));
    }
}

/// An instance at node b, whose business may believe something else.
fn at_b(instance_key: i64) -> v1::GetInstanceReply {
    let decided = v1::LastTransition {
        node: "a".into(),
        operator: "ann".into(),
        version: 9,
        ..Default::default()
    };
    let standing = v1::Standing {
        instance_key,
        version: 12,
        current_nodes: vec![v1::CurrentNode { node: "b".into(), ..Default::default() }],
        decisions: vec![decided],
        ..Default::default()
    };
    v1::GetInstanceReply { standing: Some(standing), ..Default::default() }
}
