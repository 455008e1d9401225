//! The one node of these tests, with its handler and its clock. It is only reached as users reach it.

use std::fs;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use cluster_tests::third_party::{PASS, Reaction, ThirdParty};
use cluster_tests::{Clock, Cluster, Settings, server_binary};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use super::{output, read};

/// Records depend on the name of the cluster, its two partitions and the endpoint `erp`.
const CLUSTER: &str = "promises";
const ROOT_TOKEN: &str = "the-root-token-of-the-tests-of-promises";
const PATIENCE: Duration = Duration::from_secs(60);

/// A request over REST.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Request {
    /// The header `Authorization`. None stands for the root token.
    pub(super) proof: Option<String>,
    pub(super) verb: String,
    pub(super) path: String,
    /// A JSON object, or the content of an upload.
    pub(super) body: String,
}

impl Request {
    pub(super) fn get(path: impl Into<String>) -> Self {
        Self { proof: None, verb: "GET".into(), path: path.into(), body: String::new() }
    }
}

pub(super) struct Node {
    pub(super) cluster: Cluster,
    clock: Clock,
    agent: ureq::Agent,
    _handler: ThirdParty,
}

impl Node {
    /// A running node without data, at the true time.
    pub(super) fn empty() -> Self {
        let node = Self::prepare(1);
        node.start();
        node
    }

    /// A node that does not run yet, and has no data folder.
    pub(super) fn prepare(generation: u32) -> Self {
        let handler = handler();
        // The sizes are so small that the folder gets snapshots, as that of a node in use does.
        let settings = Settings::quick(1)
            .with("raft", "snapshot_bytes", 8_192)
            .with("raft", "keep_bytes", 1_024)
            .with("access", "root_token_file", "\"ROOT_TOKEN_FILE\"")
            .endpoint("endpoints.erp", &handler.url());
        let cluster = Cluster::prepare(settings);
        let token = cluster.folder().join("root.token");
        write_secret(&token, ROOT_TOKEN);
        cluster.write_config(1, CLUSTER);
        let config = read(&cluster.config(1))
            .replace("ROOT_TOKEN_FILE", token.to_str().unwrap())
            .replace("[cluster]\n", &format!("[cluster]\ngeneration = {generation}\n"));
        fs::write(cluster.config(1), config).unwrap();
        let clock = Clock::new(&cluster.folder().join("clock"));
        let agent = ureq::Agent::config_builder().http_status_as_error(false).proxy(None);
        let agent = agent.max_idle_connections(0).timeout_global(Some(PATIENCE)).build().into();
        Self { cluster, clock, agent, _handler: handler }
    }

    pub(super) fn start(&self) {
        self.cluster.spawn_with_clock(1, &self.clock);
        self.cluster.wait_ready();
        until("the node answers", || self.wanting(&Request::get("/v1/instances"), None));
    }

    /// Starts the node with its clock at a time, in seconds since 1970.
    pub(super) fn start_at(&self, time_s: i64) {
        self.clock.set_ahead(time_s - jiff::Timestamp::now().as_second());
        self.start();
    }

    pub(super) fn stop(&self) {
        let status = self.cluster.stop(1);
        assert!(status.success(), "the node stopped with {status}");
    }

    /// The command line for this node.
    pub(super) fn client(&self) -> Command {
        let mut command = program();
        command.env("QUORATE_ENDPOINT", self.cluster.rest(1)).env("QUORATE_TOKEN", ROOT_TOKEN);
        command
    }

    pub(super) fn backup(&self, folder: &Path) {
        output(self.client().args(["backup", "create"]).arg(folder));
    }

    pub(super) fn restore(&self, folder: &Path) {
        output(program().args(["backup", "verify"]).arg(folder));
        let config = self.cluster.config(1);
        output(program().args(["backup", "restore"]).arg(folder).arg("--config").arg(config));
    }

    pub(super) fn metrics(&self) -> String {
        let answer = self.send(&self.cluster.admin(1), &Request::get("/metrics"));
        answer["body"].as_str().expect("metrics are text").to_owned()
    }

    /// The `status` and the `body` of the answer. A body that is not JSON is a text.
    pub(super) fn ask(&self, request: &Request) -> Value {
        self.send(&self.cluster.rest(1), request)
    }

    /// The body of the answer if it contains the `wanted` text or, without one, is no refusal.
    pub(super) fn wanting(&self, request: &Request, wanted: Option<&str>) -> Result<Value, String> {
        let mut answer = self.ask(request);
        let is_wanted = |text| answer["body"].to_string().contains(text);
        if wanted.map_or(answer["status"] == 200, is_wanted) {
            return Ok(answer["body"].take());
        }
        let Request { verb, path, .. } = request;
        Err(format!("{verb} {path} must give {}, but gives {answer}", wanted.unwrap_or("200")))
    }

    pub(super) fn get(&self, path: &str) -> Value {
        self.wanting(&Request::get(path), None).unwrap_or_else(|why| panic!("{why}"))
    }

    pub(super) fn post(&self, path: &str, body: &Value) -> Result<Value, String> {
        let request = Request { verb: "POST".into(), body: body.to_string(), ..Request::get(path) };
        self.wanting(&request, None)
    }

    fn send(&self, base: &str, request: &Request) -> Value {
        let is_upload = !request.body.is_empty() && !request.body.starts_with('{');
        let sent = ureq::http::Request::builder()
            .method(request.verb.as_str())
            .uri(format!("{base}{}", request.path))
            .header("authorization", request.proof.clone().unwrap_or_else(root_proof))
            .header("content-type", if is_upload { "text/plain" } else { "application/json" })
            .body(request.body.as_str());
        let answer = self.agent.run(sent.unwrap());
        let mut answer = answer.unwrap_or_else(|error| panic!("{}: {error}", request.path));
        let text = answer.body_mut().read_to_string().unwrap();
        let body = text.parse().unwrap_or(Value::String(text));
        json!({ "status": answer.status().as_u16(), "body": body })
    }
}

pub(super) fn root_proof() -> String {
    format!("Bearer {ROOT_TOKEN}")
}

/// The program under test, without the variables of whoever runs the test.
pub(super) fn program() -> Command {
    let mut command = Command::new(server_binary());
    command.env_clear();
    command
}

pub(super) fn write_secret(file: &Path, secret: &str) {
    use std::os::unix::fs::PermissionsExt;
    fs::write(file, secret).unwrap();
    fs::set_permissions(file, fs::Permissions::from_mode(0o600)).unwrap();
}

/// Tries until it works, and fails with the last reason if that takes too long.
pub(super) fn until<T>(what: &str, mut attempt: impl FnMut() -> Result<T, String>) -> T {
    let deadline = Instant::now() + PATIENCE;
    loop {
        match attempt() {
            Ok(found) => return found,
            Err(why) => assert!(Instant::now() < deadline, "waited until {what}: {why}"),
        }
        std::thread::sleep(Duration::from_millis(25));
    }
}

/// It warns of large amounts, pays, and fails the first time that it is told of the purchase `unheard`.
fn handler() -> ThirdParty {
    let handler = ThirdParty::start();
    handler.on("purchase", |call| match call.text("phase") {
        "try" if call.data["variables"]["amount"].as_f64() > Some(5_000.0) => {
            Reaction::Answer(json!({ "alertMessage": "More than usual", "weakBlock": true }))
        }
        "call" => Reaction::Answer(json!({ "outcome": "paid", "variables": { "receipt": "R-1" } })),
        "notify" if call.text("business_id") == "unheard" && call.data["attempt"] == 1 => {
            Reaction::Status(500, "closed today".into())
        }
        _ => PASS,
    });
    handler
}
