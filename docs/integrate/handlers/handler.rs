//! A complete handler: it keeps a budget of whole amounts. `docs/integrate/events.md` explains it. It needs the
//! crates axum, tokio, serde_json and quorate-client.
//!
//! `example-handler PORT FILE`; with `HANDLER_SECRET` set, it checks signatures.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Write};
use std::sync::{Arc, Mutex};

use axum::extract::State;
use axum::http::{HeaderMap, StatusCode};
use axum::{Json, Router, routing};
use quorate_client::Signatures;
use serde_json::{Value, json};

struct Books {
    /// State and amount, by event key.
    entries: BTreeMap<String, (String, i64)>,
    /// The newest event key of each operation.
    operations: BTreeMap<String, String>,
    /// One line has the key and the booking, so they are stored together. In a database, use one
    /// transaction.
    file: File,
}

impl Books {
    /// A newer call for the same operation replaces the older one.
    fn book(&mut self, (key, entry, operation): (String, (String, i64), String)) {
        if let Some(older) = self.operations.insert(operation, key.clone()) {
            self.entries.insert(older, ("cancelled".to_owned(), 0));
        }
        self.entries.insert(key, entry);
    }
}

fn handle(books: &mut Books, event: &Value) -> io::Result<Value> {
    let [key, phase] = ["event_key", "phase"].map(|name| event[name].as_str().unwrap_or_default());
    let amount = event["variables"]["amount"]
        .as_f64()
        .filter(|_| event["decision"] != "reject")
        .unwrap_or(0.0)
        .ceil() as i64;
    let known = books.entries.get(key).map(|(state, _)| state.as_str());
    let state = match (phase, known) {
        ("try", Some("cancelled")) => {
            return Ok(json!({"alertMessage": "This try was cancelled."}));
        }
        ("try", _) if amount > 10_000 => {
            return Ok(json!({"alertMessage": "There is no budget for this amount."}));
        }
        ("try", None) => Some("reserved"),
        ("confirm", None | Some("reserved")) => Some("booked"),
        ("cancel", None | Some("reserved" | "paid")) => Some("cancelled"),
        ("call", None) if event["variables"]["undoes"].is_object() => Some("refunded"),
        ("call", None) => Some("paid"),
        ("notify", None) => Some("noted"),
        // A known key acts no more.
        _ => None,
    };
    if let Some(state) = state {
        let operation = event["operation_key"].as_str().unwrap_or(key);
        let line = (key.to_owned(), (state.to_owned(), amount), operation.to_owned());
        books.file.write_all(format!("{}\n", json!(line)).as_bytes())?;
        books.file.sync_data()?;
        books.book(line);
    }
    Ok(match phase {
        "try" if amount > 1_000 => {
            json!({"alertMessage": "This is more than usual.", "weakBlock": true})
        }
        "call" => json!({"outcome": "paid", "variables": {"receipt": key}}),
        _ => json!({}),
    })
}

async fn post(
    State(books): State<Arc<Mutex<Books>>>,
    headers: HeaderMap,
    body: String,
) -> Result<Json<Value>, StatusCode> {
    if let Ok(secret) = std::env::var("HANDLER_SECRET")
        && !Signatures::new(&secret).accept(&headers, body.as_bytes())
    {
        return Err(StatusCode::UNAUTHORIZED);
    }
    let event: Value = body.parse().map_err(|_| StatusCode::BAD_REQUEST)?;
    let answer = handle(&mut books.lock().expect("nobody panics with it"), &event["data"]);
    answer.map(Json).map_err(|_| StatusCode::INTERNAL_SERVER_ERROR)
}

async fn sums(State(books): State<Arc<Mutex<Books>>>) -> Json<BTreeMap<String, i64>> {
    let mut sums = BTreeMap::new();
    for (state, amount) in books.lock().expect("nobody panics with it").entries.values() {
        *sums.entry(state.clone()).or_default() += amount;
    }
    sums.remove("cancelled");
    Json(sums)
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let argument = |at| std::env::args().nth(at).ok_or("usage: example-handler PORT FILE");
    let file = File::options().create(true).read(true).append(true).open(argument(2)?)?;
    let lines = io::read_to_string(&file)?;
    let mut books = Books { entries: BTreeMap::new(), operations: BTreeMap::new(), file };
    for line in lines.lines() {
        books.book(serde_json::from_str(line)?);
    }
    let books = Arc::new(Mutex::new(books));
    let listener = tokio::net::TcpListener::bind(format!("127.0.0.1:{}", argument(1)?)).await?;
    Ok(axum::serve(
        listener,
        Router::new().fallback(routing::post(post).get(sums)).with_state(books),
    )
    .await?)
}
