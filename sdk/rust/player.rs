//! Does the steps of the libraries' scenario with the Rust client. It checks nothing: the driver does.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use axum::body::Bytes;
use axum::extract::State;
use axum::http::{HeaderMap, Response};
use futures::TryStreamExt as _;
use quorate_client::{
    ApplicationError, Client, Credentials, Error, EventPhase, FilePositions, HandlerAnswer,
    HandlerEvent, HandlerKit, Job, JobFailure, Known, MemoryAnswers, Options, Repair, Signatures,
    Variables, api,
};
use serde::Deserialize;
use serde_json::{Value, json};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

type Played<T = Value> = Result<T, ApplicationError>;

/// The members of all steps.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Step {
    r#do: String,
    addresses: Vec<String>,
    token: String,
    secret: String,
    name: String,
    content: String,
    definition: String,
    business_key: Option<String>,
    initiator: Option<String>,
    variables: String,
    user: String,
    groups: Vec<String>,
    page_size: u32,
    task: Option<String>,
    instance: String,
    node: String,
    decision: Option<String>,
    ack_token: Option<String>,
    request_id: Option<String>,
    version: u64,
    nodes: Vec<String>,
    job_type: String,
    file: String,
}

struct Handler {
    kit: HandlerKit<MemoryAnswers>,
    phases: Mutex<Vec<EventPhase>>,
}

impl Handler {
    fn act(&self, event: &HandlerEvent) -> HandlerAnswer {
        self.phases.lock().expect("nobody panics with it").push(event.phase);
        let variables = &event.data["variables"];
        match event.phase {
            EventPhase::Try if variables["unusual"] == true => {
                HandlerAnswer::Warn("unusual".into())
            }
            EventPhase::Call => {
                let booked = ("booked".to_owned(), variables["paid"].clone());
                HandlerAnswer::Done { outcome: None, variables: Variables::from_iter([booked]) }
            }
            _ => HandlerAnswer::Pass,
        }
    }
}

async fn post(
    State(handler): State<Arc<Handler>>,
    headers: HeaderMap,
    body: Bytes,
) -> Response<String> {
    handler.kit.handle(&headers, &body, async |event, _| Ok(handler.act(&event))).await
}

async fn pay(job: Job) -> Result<Variables, JobFailure> {
    if job.variables.get("decline") == Some(&Value::Bool(true)) {
        return Err(JobFailure { error_code: Some("DECLINED".into()), ..JobFailure::default() });
    }
    Ok(job.variables.get("amount").map(|it| ("paid".to_owned(), it.clone())).into_iter().collect())
}

/// A worker stops when its sender is dropped.
type RunningWorker = (oneshot::Sender<()>, JoinHandle<Result<(), Error>>);

struct Player {
    client: Client,
    handler: Arc<Handler>,
    workers: Vec<RunningWorker>,
}

impl Player {
    async fn connect(step: Step) -> Played<(Self, Value)> {
        let credentials = Credentials { token: Some(step.token), ..Credentials::default() };
        let options =
            Options { call_timeout: Duration::from_secs(120), credentials, ..Options::default() };
        let client = Client::connect(step.addresses, options).await?;
        let kit = HandlerKit::new(Signatures::new(&step.secret), MemoryAnswers::default());
        let handler = Arc::new(Handler { kit, phases: Mutex::default() });
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await?;
        let reply = json!({"handler": format!("http://{}/", listener.local_addr()?)});
        let routes = axum::Router::new().fallback(post).with_state(Arc::clone(&handler));
        tokio::spawn(axum::serve(listener, routes).into_future());
        Ok((Self { client, handler, workers: Vec::new() }, reply))
    }

    async fn play(&mut self, step: Step) -> Played {
        let client = &self.client;
        match step.r#do.as_str() {
            "deploy" => {
                let resources =
                    vec![api::Resource { name: step.name, content: step.content.into() }];
                client.call(api::DeployRequest { resources, dry_run: false }).await?;
                Ok(json!({}))
            }
            "start" => start(client, step).await,
            "inbox" => inbox(client, step).await,
            "complete" => complete(client, step).await,
            "get" => get(client, step).await,
            "reconcile" => reconcile(client, step).await,
            "feed" => feed(client, step).await,
            "work" => {
                let (stop, stopped) = oneshot::channel();
                let worker = client.worker(step.job_type).lease(Duration::from_secs(5)).extending();
                let running = worker.run_until(async { stopped.await.unwrap_or_default() }, pay);
                self.workers.push((stop, tokio::spawn(running)));
                Ok(json!({}))
            }
            "stop_work" => {
                for (stop, running) in std::mem::take(&mut self.workers) {
                    drop(stop);
                    running.await??;
                }
                Ok(json!({}))
            }
            "handled" => {
                let mut phases = self.handler.phases.lock().expect("nobody panics with it");
                Ok(json!({"phases": std::mem::take(&mut *phases)}))
            }
            other => Err(format!("there is no step {other}").into()),
        }
    }
}

async fn start(client: &Client, step: Step) -> Played {
    let request = api::StartInstanceRequest {
        definition_key: step.definition,
        business_key: step.business_key,
        initiator: step.initiator,
        variables_json: quorate_client::to_json(&quorate_client::from_json(&step.variables)?),
        ..Default::default()
    };
    let reply = client.call(request).await?;
    Ok(json!({
        "instance": reply.instance_key.to_string(),
        "created": reply.created,
        "version": reply.standing.as_ref().map(|it| it.version),
        "nodes": nodes(reply.standing.as_ref()),
    }))
}

async fn inbox(client: &Client, step: Step) -> Played {
    let request = api::ListInboxRequest {
        user: step.user,
        groups: step.groups,
        definition_key: Some(step.definition),
        business_key: step.business_key,
        page: Some(api::Page { page_size: step.page_size, cursor: None }),
        ..Default::default()
    };
    let all: Vec<api::Task> = client.list(request).try_collect().await?;
    let (tasks, instances): (Vec<_>, Vec<_>) =
        all.iter().map(|it| (it.key.to_string(), it.instance_key.to_string())).unzip();
    Ok(json!({"tasks": tasks, "instances": instances}))
}

async fn complete(client: &Client, step: Step) -> Played {
    let task = match step.task {
        Some(key) => api::TaskName::from(key.parse::<i64>()?),
        None => api::TaskName::at(step.instance.parse()?, step.node),
    };
    let act = api::Act {
        operator: Some(api::Operator { user: step.user, groups: step.groups }),
        ack_token: step.ack_token,
        request_id: step.request_id,
        ..Default::default()
    };
    let (task, act, decision) = (Some(task), Some(act), step.decision);
    let request = api::CompleteTaskRequest { task, act, decision, ..Default::default() };
    Ok(json!({"nodes": nodes(client.call(request).await?.standing.as_ref())}))
}

async fn get(client: &Client, step: Step) -> Played {
    let instance_key = step.instance.parse()?;
    let reply = client.call(api::GetInstanceRequest { instance_key, ..Default::default() }).await?;
    let standing = reply.standing.unwrap_or_default();
    Ok(json!({
        "nodes": nodes(Some(&standing)),
        "outcome": standing.outcome.as_ref().map(|it| &it.code),
        "business_key": standing.business_key,
        "variables": quorate_client::to_json(&quorate_client::from_json(&reply.variables_json)?),
    }))
}

async fn reconcile(client: &Client, step: Step) -> Played {
    let (instance_key, version, nodes) = (step.instance.parse()?, step.version, step.nodes);
    let adopt =
        client.reconcile(&Known { instance_key, version, nodes, ..Known::default() }).await?;
    let deciders: Vec<_> = adopt.decisions.iter().map(|it| &it.operator).collect();
    Ok(json!({"agrees": adopt.agrees, "nodes": adopt.nodes, "deciders": deciders}))
}

async fn feed(client: &Client, step: Step) -> Played {
    let reader = client.feed_reader(FilePositions(step.file.into()));
    let (mut reader, mut facts) =
        (reader.of_definition(step.definition).until_the_end(), Vec::new());
    while let Some((_, page)) = reader.next().await? {
        for entry in page.entries {
            facts.push(format!(
                "{}:{}",
                entry.instance_key,
                entry.fact.unwrap_or_default().sequence
            ));
        }
    }
    Ok(json!({"facts": facts}))
}

fn nodes(standing: Option<&api::Standing>) -> Vec<String> {
    standing.iter().flat_map(|it| &it.current_nodes).map(|it| it.node.clone()).collect()
}

fn refusal(error: &Error) -> Value {
    let repair = match error.repair() {
        Repair::Repeat => "repeat",
        Repair::Adopt => "adopt",
        Repair::GiveUp => "give_up",
        Repair::Ask => "ask",
    };
    let nodes = nodes(error.standing.as_ref());
    json!({"refused": error.code, "repair": repair, "nodes": nodes, "ack_token": error.ack_token})
}

#[tokio::main]
async fn main() -> Played<()> {
    // Waiting for a line blocks only this thread; the worker and the handler run on others.
    let mut lines = std::io::stdin().lines();
    let Some(first) = lines.next().transpose()? else { return Ok(()) };
    let (mut player, reply) = Player::connect(serde_json::from_str(&first)?).await?;
    println!("{reply}");
    for line in lines {
        match Box::pin(player.play(serde_json::from_str(&line?)?)).await {
            Ok(reply) => println!("{reply}"),
            Err(error) => match error.downcast_ref::<Error>() {
                Some(refused) => println!("{}", refusal(refused)),
                None => return Err(error),
            },
        }
    }
    Ok(())
}
