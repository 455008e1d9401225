//! Plays `scenario/script.txt`, which fills a node with data. The head of that file explains its lines.
//!
//! A record keeps its own requests, so the script may grow with each release.

use std::collections::BTreeMap;
use std::path::PathBuf;

use base64::Engine as _;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::node::{Node, Request, until};
use super::{read, root};

/// A request, and what its answer must contain.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(super) struct Step {
    request: Request,
    wanted: Option<String>,
}

impl Step {
    /// Sends it, and returns the answer. A read is repeated until it gives what is wanted.
    pub(super) fn take(&self, node: &Node) -> Value {
        let send = || node.wanting(&self.request, self.wanted.as_deref());
        if self.request.verb == "GET" {
            return until("a read gives what is wanted", send);
        }
        send().unwrap_or_else(|why| panic!("{why}"))
    }
}

/// The parts of the script that are for later, with the keys and tokens of this node in them.
#[derive(Default)]
pub(super) struct Played {
    pub(super) questions: Vec<Request>,
    pub(super) later: Vec<Step>,
}

pub(super) fn play(node: &Node) -> Played {
    let mut player = Player { node, answers: BTreeMap::new() };
    let mut played = Played::default();
    let mut part = "";
    let script = read(&file("script.txt")).replace("\n    ", " ");
    for line in script.lines().filter(|line| !line.is_empty() && !line.starts_with('#')) {
        match (part, line) {
            _ if line.starts_with('[') => part = line,
            ("[store]", "restart") => {
                node.stop();
                node.start();
            }
            ("[store]", _) => player.store(line),
            ("[ask]", _) => played.questions.push(player.step(line).request),
            ("[later]", _) => played.later.push(player.step(line)),
            _ => panic!("this line stands in no known part of the script: {line}"),
        }
    }
    played
}

pub(super) fn file(name: &str) -> PathBuf {
    root().join("cluster-tests/tests/cluster/promises/scenario").join(name)
}

struct Player<'a> {
    node: &'a Node,
    /// The answers that the script has given a name.
    answers: BTreeMap<String, Value>,
}

impl Player<'_> {
    fn store(&mut self, line: &str) {
        let named = line.split_once(" = ").filter(|(name, _)| !name.contains(' '));
        let answer = self.step(named.map_or(line, |(_, rest)| rest)).take(self.node);
        if let Some((name, _)) = named {
            self.answers.insert(name.to_owned(), answer);
        }
    }

    fn step(&self, line: &str) -> Step {
        let (line, wanted) = match line.rsplit_once(" -> ") {
            Some((line, wanted)) => (self.fill(line), Some(self.fill(wanted))),
            None => (self.fill(line), None),
        };
        let (proof, line) = match line.strip_prefix("as ").and_then(|it| it.split_once(' ')) {
            Some((who, line)) => (Some(proof(who)), line),
            None => (None, line.as_str()),
        };
        let mut words = line.splitn(3, ' ').map(str::to_owned);
        let mut word = || words.next().unwrap_or_default();
        Step { request: Request { proof, verb: word(), path: word(), body: word() }, wanted }
    }

    /// Replaces every `${…}`.
    fn fill(&self, text: &str) -> String {
        let mut parts = text.split("${");
        let mut filled = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let (name, rest) = part.split_once('}').expect("a name ends with a brace");
            filled.extend([self.value(name).as_str(), rest]);
        }
        filled
    }

    fn value(&self, name: &str) -> String {
        if let Some(name) = name.strip_prefix("file ") {
            return Value::String(read(&file(name))).to_string();
        }
        if let Some((instance, place)) = name.split_once('@') {
            return self.waiting(&self.value(instance), place);
        }
        let (answer, path) = name.split_once('/').unwrap_or((name, "instance_key"));
        let found = self.answers[answer].pointer(&format!("/{path}"));
        let found = found.unwrap_or_else(|| panic!("no {path} in {}", self.answers[answer]));
        found.as_str().map_or_else(|| found.to_string(), str::to_owned)
    }

    /// The key of what waits at `NODE` or `NODE/ASSIGNEE`.
    fn waiting(&self, instance: &str, place: &str) -> String {
        let (node, assignee) = place.split_once('/').unwrap_or((place, ""));
        until(&format!("something waits at {place}"), || {
            let found = self.node.get(&format!("/v1/instances/{instance}"));
            let nodes = &found["standing"]["current_nodes"];
            let is_it = |it: &&Value| {
                it["node"] == node
                    && (assignee.is_empty() || it["waits_for"]["assignee"] == assignee)
            };
            let key =
                nodes.as_array().unwrap().iter().find(is_it).and_then(|it| it["key"].as_str());
            key.map(str::to_owned).ok_or_else(|| nodes.to_string())
        })
    }
}

/// The header for a token, or for `NAME:PASSWORD`.
fn proof(who: &str) -> String {
    if who.contains(':') {
        return format!("Basic {}", base64::engine::general_purpose::STANDARD.encode(who));
    }
    format!("Bearer {who}")
}
