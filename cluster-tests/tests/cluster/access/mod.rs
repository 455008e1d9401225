//! Signing in, rights, tenants and TLS, against running servers, a real provider and a real LDAP server.

mod matrix;
mod people;
mod sessions;
mod tenants;
mod wire;
mod forms;
mod writers;
mod ldap;
mod proxy;
mod files;
mod drafts;
mod backup;
mod changes;
mod leaders;
mod transfer;

use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{LazyLock, Mutex};
use std::time::{Duration, Instant};

use cluster_tests::models::Draft;
use cluster_tests::{CANARY, Cluster, Settings, has_client, is_installed, ports, server_binary};
use quorate_client::{Client, Credentials, Error, Options, api as v1};
use serde_json::{Value, json};

const CLIENTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/clients");
static RUNTIME: LazyLock<tokio::runtime::Runtime> =
    LazyLock::new(|| tokio::runtime::Runtime::new().unwrap());

#[track_caller]
fn wait_for(what: &str, mut is_true: impl FnMut() -> bool) {
    let since = Instant::now();
    while !is_true() {
        assert!(since.elapsed() < Duration::from_secs(60), "not in time: {what}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

/// All that a program prints. Its arguments are separated by blanks.
fn run(program: impl AsRef<Path>, arguments: &str) -> String {
    let output = Command::new(program.as_ref())
        .args(arguments.split_whitespace())
        .env("no_proxy", "*")
        .output()
        .unwrap();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}

/// A server that ends with its test.
struct Helper(Child);

impl Helper {
    fn on(port: u16, command: &mut Command) -> Self {
        let helper = Self(command.stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap());
        wait_for("it listens", || std::net::TcpStream::connect(("127.0.0.1", port)).is_ok());
        helper
    }

    fn provider(port: u16) -> Option<Self> {
        has_client("node").then(|| {
            Self::on(
                port,
                Command::new(format!("{CLIENTS}/run.sh")).args([
                    "run",
                    "node",
                    &format!("{CLIENTS}/provider.cjs"),
                    &port.to_string(),
                ]),
            )
        })
    }
}

impl Drop for Helper {
    fn drop(&mut self) {
        self.0.kill().and_then(|()| self.0.wait()).unwrap();
    }
}

/// A server of S3 with the bucket `files`.
struct Bucket {
    _server: Helper,
    folder: tempfile::TempDir,
    port: u16,
    key: String,
    secret: String,
}

impl Bucket {
    fn start() -> Option<Self> {
        has_client("s3").then_some(())?;
        let (port, folder) = (ports::free(1)[0], tempfile::tempdir().unwrap());
        let mut server = Command::new(format!("{CLIENTS}/run.sh"));
        server.args(["run", "s3", &format!("{CLIENTS}/bucket.py"), &port.to_string()]);
        let _server = Helper::on(port, server.arg(folder.path()).env("no_proxy", "*"));
        let files = ["s3-key", "s3-secret"].map(|it| folder.path().join(it));
        wait_for("the bucket is made", || files[0].exists());
        let [key, secret] = files.map(|it| std::fs::read_to_string(it).unwrap());
        Some(Self { _server, folder, port, key, secret })
    }

    /// The section that keeps uploads in a folder of the bucket.
    fn files(&self, folder: &str) -> String {
        let (Self { port, key, .. }, secret_file) = (self, self.folder.path().join("s3-secret"));
        format!(
            "[files]\ns3_url = 'http://127.0.0.1:{port}/files/{folder}'\ns3_key_id = '{key}'\ns3_secret_file = {secret_file:?}\n"
        )
    }

    /// Asks the bucket. `more` follows its address.
    fn curl(&self, more: &str) -> String {
        let Self { port, key, secret, .. } = self;
        let signed = "--aws-sigv4 aws:amz:us-east-1:s3 -H x-amz-content-sha256:UNSIGNED-PAYLOAD";
        run("curl", &format!("-s -m 30 {signed} -u {key}:{secret} 127.0.0.1:{port}/files{more}"))
    }
}

fn forged(port: u16, how: &str) -> String {
    run("curl", &format!("-s 127.0.0.1:{port}/forge?{how}"))
}

fn oidc(port: u16) -> String {
    format!("[oidc]\nissuer = 'http://127.0.0.1:{port}'\naudience = 'quorate'\n")
}

fn root_token(tenant: &str) -> String {
    format!("{CANARY}-is-the-root-token-of-the-tenant-{tenant}")
}

/// A cluster with TLS and a root token. At its end, no secret may stand in a log, a metric or the settings.
struct Site {
    cluster: Cluster,
    secrets: Mutex<Vec<String>>,
}

impl Site {
    /// `more` are sections of the file. In them, `@` is the folder, which has a root token `b` and a `secret`.
    fn start(nodes: usize, more: &str) -> Self {
        let cluster = Cluster::prepare(Settings::quick(nodes).spare(1).with(
            "log",
            "level",
            r#""debug,openraft=error,h2=info,tower=info,rustls=info""#,
        ));
        let site = Self { cluster, secrets: Mutex::new(vec![CANARY.to_owned()]) };
        for (file, secret) in [
            ("root", root_token("")),
            ("b", root_token("b")),
            ("secret", format!("{CANARY}-of-the-console")),
        ] {
            std::fs::write(site.file(file), secret).unwrap();
        }
        site.cert("authority");
        for node in site.cluster.ids() {
            site.cert(&format!("node {node} --cluster secure"));
            site.keep_secret(
                std::fs::read_to_string(site.file(&format!("node-{node}.key")))
                    .unwrap()
                    .lines()
                    .nth(2)
                    .unwrap(),
            );
            site.configure(node, more);
            site.cluster.spawn(node);
        }
        site.cluster.ids().for_each(|node| site.wait_ready(node));
        site
    }

    fn configure(&self, node: u64, more: &str) {
        self.cluster.write_config(node, "secure");
        let more = format!(
            "[tls]\ncertificate = '@/node-{node}.pem'\nkey = '@/node-{node}.key'\nauthority = '@/authority.pem'\n\
             client_authority = '@/authority.pem'\n[access]\nroot_token_file = '@/root'\norganization = 'Acme'\n{more}"
        );
        let file = self.cluster.config(node);
        std::fs::write(&file, std::fs::read_to_string(&file).unwrap() + &self.placed(&more))
            .unwrap();
    }

    fn placed(&self, text: &str) -> String {
        text.replace("@/", &format!("{}/", self.cluster.folder().display()))
    }

    fn file(&self, name: &str) -> PathBuf {
        self.cluster.folder().join(name)
    }

    fn cert(&self, what: &str) {
        let said = run(server_binary(), &self.placed(&format!("cert --dir @/ {what}")));
        assert!(said.starts_with("wrote"), "{said}");
    }

    fn keep_secret(&self, secret: &str) -> String {
        self.secrets.lock().unwrap().push(secret[secret.len() - 40..].to_owned());
        secret.to_owned()
    }

    fn url(&self, node: u64) -> String {
        format!("https://{}", self.cluster.endpoint(node))
    }

    fn curl(&self, arguments: &str) -> String {
        run("curl", &self.placed(&format!("-s -m 30 --cacert @/authority.pem {arguments}")))
    }

    fn admin(&self, node: u64, path: &str, token: &str) -> String {
        self.curl(&format!(
            "--oauth2-bearer {token} {}{path}",
            self.cluster.admin(node).replace("http", "https")
        ))
    }

    fn wait_ready(&self, node: u64) {
        wait_for("it is ready", || self.admin(node, "/health/ready", "-").contains("true"));
    }

    fn with(&self, node: u64, credentials: Credentials) -> Caller {
        let credentials =
            Credentials { authority: Some(self.file("authority.pem")), ..credentials };
        let options =
            Options { credentials, attempt_timeout: Duration::from_secs(10), ..Options::default() };
        Caller(RUNTIME.block_on(Client::connect(vec![self.url(node)], options)).unwrap())
    }

    fn at(&self, node: u64, token: &str) -> Caller {
        self.with(
            node,
            Credentials {
                token: Some(token.to_owned()).filter(|it| !it.is_empty()),
                ..Credentials::default()
            },
        )
    }

    fn root(&self) -> Caller {
        self.at(1, &root_token(""))
    }

    fn token(&self, owner: &str, rights: &str) -> String {
        self.keep_secret(text(
            &self.root().good(
                "CreateToken",
                json!({"owner": owner, "rights": Vec::from_iter(rights.split_whitespace())}),
            )["secret"],
        ))
    }

    fn caller(&self, owner: &str, rights: &str) -> Caller {
        self.at(1, &self.token(owner, rights))
    }

    fn revoke(&self, token: &str) {
        self.root().good("RevokeToken", json!({"token_id": token.split('.').nth(2)}));
    }

    /// User, operation and result of each entry.
    fn audit(&self) -> Vec<String> {
        let entries = self.root().good("ReadAudit", json!({"page_size": 1_000}))["entries"].take();
        assert!(!entries.to_string().contains(CANARY), "{entries}");
        entries
            .as_array()
            .unwrap()
            .iter()
            .map(|it| ["user", "operation", "result"].map(|name| text(&it[name])).join(" "))
            .collect()
    }
}

impl Drop for Site {
    fn drop(&mut self) {
        for node in self.cluster.ids().filter(|_| !std::thread::panicking()) {
            let dump = run(
                server_binary(),
                &format!("config dump --config {}", self.cluster.config(node).display()),
            );
            assert!(dump.contains("root_token_file"), "{dump}");
            let all =
                dump + &self.cluster.printed(node) + &self.admin(node, "/metrics", &root_token(""));
            let secrets = self.secrets.lock().unwrap();
            assert_eq!(
                all.lines()
                    .find(|line| line.contains("panicked")
                        || secrets.iter().any(|it| line.contains(it))),
                None
            );
        }
    }
}

struct Caller(Client);

impl Caller {
    /// No error text may have a secret.
    #[track_caller]
    fn call(&self, method: &str, request: Value) -> Result<Value, Error> {
        let answer = RUNTIME.block_on(self.0.call_json(method, request));
        assert!(
            !answer.as_ref().is_err_and(|it| it.message.contains(CANARY)),
            "{method}: {answer:?}"
        );
        answer
    }

    #[track_caller]
    fn good(&self, method: &str, request: Value) -> Value {
        self.call(method, request).expect(method)
    }

    #[track_caller]
    fn code(&self, method: &str, request: Value) -> String {
        self.call(method, request).map_or_else(|it| it.code.clone(), |_| "OK".to_owned())
    }

    fn deploy(&self, draft: &Draft) -> Result<v1::DeployReply, Error> {
        let (name, content) = draft.file();
        RUNTIME.block_on(self.0.call(v1::DeployRequest {
            resources: vec![v1::Resource { name, content }],
            dry_run: false,
        }))
    }
}

/// ann may not see `pay`; bob, who follows, may.
fn raise(id: &str) -> Draft {
    Draft::new(id).node(r#"<extensionElements><quorate:policies searchable="pay, why" admins="owners"/></extensionElements>
            <userTask id="a" quorate:assignee="ann"><extensionElements><quorate:field name="pay" access="hidden"/></extensionElements></userTask>
            <userTask id="b" quorate:assignee="bob"/>"#).choice("x", "b").end("done").path("start -> a -> x").line_if("x", "done", r#"pay = "none""#).path("b -> done")
}

/// Starts it for ines. Returns the keys of the instance and of its task.
fn ask_for_raise(caller: &Caller, id: &str) -> (Value, Value) {
    let mut reply = caller.good("StartInstance", json!({"definition_key": id, "initiator": "ines", "business_key": "private", "variables": {"pay": CANARY, "why": "merit"}}));
    (reply["instance_key"].take(), reply["standing"]["current_nodes"][0]["key"].take())
}
