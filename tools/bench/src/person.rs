//! Compares the approval of a person over REST with that of a system over gRPC, on one node with sign-in.
//!
//! The system has a token with `act-for`. Each person has a session, a connection of HTTP/1.1, and no right but
//! `start`, so the server checks what they may see of each reply.

use std::error::Error;
use std::sync::Arc;

use quorate_client::{Client, Credentials, api as v1};
use serde_json::{Value, json};
use tokio::io::{AsyncBufReadExt as _, AsyncReadExt as _, AsyncWriteExt as _, BufReader};
use tokio::net::TcpStream;
use tokio::sync::Mutex;
use uuid::Uuid;

use crate::Options;
use crate::approval::{self, ANSWER_MAX, INBOX_TASKS, Sample, for_time};
use crate::server::Servers;

type Done<T> = Result<T, Box<dyn Error>>;

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let mut turns = Vec::new();
    for _ in 0..options.runs {
        let turn = async |is_person| turn(is_person, options).await.map_err(|it| it.to_string());
        turns.push([turn(false).await?, turn(true).await?]);
    }
    Sample::compare("person", ["system", "person"], &turns);
    Ok(())
}

async fn turn(is_person: bool, options: &Options) -> Done<Sample> {
    let mut servers = Servers::start_with_sign_in(1, options).await?;
    approval::deploy(&servers).await?;
    let root = &approval::connections(&servers, 1).await?[0];
    let users = Vec::from_iter((0..options.clients).map(|it| format!("user-{it}")));
    let person = |id| json!({ "id": id, "groups": ["managers", "finance"] });
    let content = json!({ "people": Vec::from_iter(users.iter().map(person)) }).to_string().into();
    root.call(v1::ImportDirectoryRequest { content, ..Default::default() }).await?;
    if !is_person {
        let rights = vec!["start".into(), "act-for".into()];
        let token = v1::CreateTokenRequest { owner: "erp".into(), rights, lasts_ms: None };
        servers.token = Some(root.call(token).await?.secret);
        approval::closed_loop(&servers, options, options.warmup()).await?;
        return Ok(approval::closed_loop(&servers, options, options.window()).await?);
    }
    let (rights, groups) = (vec!["start".into()], vec!["*".into()]);
    root.call(v1::SetRoleRequest { name: "staff".into(), rights, groups, people: Vec::new() })
        .await?;
    let (endpoint, mut sessions, mut people) = (&servers.endpoints[0], Vec::new(), Vec::new());
    for user in &users {
        sessions.push(sign_in(endpoint, root, user).await?);
    }
    // Only now, because the server closes a connection that stays idle while the others sign in.
    for (user, session) in users.into_iter().zip(sessions) {
        let connection = TcpStream::connect(endpoint.trim_start_matches("http://")).await?;
        connection.set_nodelay(true)?;
        people.push(Person { user, session, connection: BufReader::new(connection) });
    }
    let idle = Arc::new(Mutex::new(people));
    let approve = |_| {
        let idle = idle.clone();
        async move {
            let mut person = idle.lock().await.pop().expect("each client has a person");
            person.approve().await.map_err(|error| error.to_string())?;
            idle.lock().await.push(person);
            Ok(())
        }
    };
    approval::timed(&servers, for_time(options.warmup()), options.clients, approve).await?;
    Ok(approval::timed(&servers, for_time(options.window()), options.clients, approve).await?)
}

/// Gives somebody a password, and returns a session.
async fn sign_in(endpoint: &str, root: &Client, user: &str) -> Done<String> {
    let password = Uuid::new_v4().to_string();
    let (person_id, known) = (user.to_owned(), Some((user.to_owned(), password.clone())));
    root.call(v1::SetPasswordRequest { person_id, password, old_password: None }).await?;
    let credentials = Credentials { password: known, ..Default::default() };
    let options = quorate_client::Options { credentials, ..Default::default() };
    let client = Client::connect(vec![endpoint.to_owned()], options).await?;
    Ok(client.call(v1::SignInRequest {}).await?.secret)
}

/// Somebody who has signed in.
struct Person {
    user: String,
    session: String,
    connection: BufReader<TcpStream>,
}

impl Person {
    /// The same five calls as [`approval::approve`].
    async fn approve(&mut self) -> Done<()> {
        let start = approval::start_request();
        let variables: Value = serde_json::from_str(&start.variables_json)?;
        let (definition, key) = (start.definition_key, start.business_key);
        let start =
            json!({ "definition_key": definition, "business_key": key, "variables": variables });
        let started = self.post("instances", start).await?;
        let task = started["standing"]["current_nodes"][0]["key"].as_str().ok_or("no task")?;
        self.call(&format!("GET /v1/inbox?user={}&page_size={INBOX_TASKS}", self.user), "").await?;
        self.post(&format!("tasks/{task}/claim"), json!({})).await?;
        let approve = || json!({ "decision": "approve" });
        let done = self.post(&format!("tasks/{task}/complete"), approve()).await?;
        let task = done["opened_keys"][0].as_str().ok_or("the first approval opened no task")?;
        let done = self.post(&format!("tasks/{task}/complete"), approve()).await?;
        match done["standing"]["outcome"] {
            Value::Null => Err("the second approval did not end the instance".into()),
            _ => Ok(()),
        }
    }

    async fn post(&mut self, path: &str, mut body: Value) -> Done<Value> {
        body["request_id"] = Uuid::now_v7().to_string().into();
        let reply = self.call(&format!("POST /v1/{path}"), &body.to_string()).await?;
        Ok(serde_json::from_slice(&reply)?)
    }

    async fn call(&mut self, line: &str, body: &str) -> Done<Vec<u8>> {
        let request = format!(
            "{line} HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer {}\r\n\
             Content-Type: application/json\r\nContent-Length: {}\r\n\r\n{body}",
            self.session,
            body.len()
        );
        self.connection.write_all(request.as_bytes()).await?;
        let mut head = String::new();
        while tokio::time::timeout(ANSWER_MAX, self.connection.read_line(&mut head)).await?? > 2 {}
        let length = head.lines().find_map(|it| it.strip_prefix("content-length: "));
        let length = length.ok_or_else(|| format!("{line}: a reply without a length: {head}"))?;
        let mut reply = vec![0; length.parse()?];
        self.connection.read_exact(&mut reply).await?;
        if !head.starts_with("HTTP/1.1 2") {
            return Err(format!("{line}: {}", String::from_utf8_lossy(&reply)).into());
        }
        Ok(reply)
    }
}
