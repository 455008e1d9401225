//! The program `quorate dev`, asked over REST.

use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::Path;
use std::process::{Child, Command, Stdio};

use serde_json::{Value, json};

/// Is killed when it is dropped.
pub(crate) struct Dev {
    process: Child,
    pub(crate) address: String,
}

impl Dev {
    /// Starts a node with its data and its settings in a folder.
    pub(crate) fn start(folder: &Path, settings: &str) -> Self {
        let file = folder.join("quorate.toml");
        std::fs::write(&file, settings).unwrap();
        let mut command = Command::new(env!("CARGO_BIN_EXE_quorate"));
        command.args(["dev", "--empty", "--port", "0", "--data"]).arg(folder.join("data"));
        let process = command.arg("--config").arg(file).stdout(Stdio::piped()).spawn().unwrap();
        let mut dev = Self { process, address: String::new() };
        let mut lines = BufReader::new(dev.process.stdout.as_mut().unwrap()).lines();
        let rest = lines.find_map(|it| it.ok().filter(|it| it.starts_with("REST")));
        let rest = rest.expect("it greets");
        rest.split('/').nth(2).unwrap().clone_into(&mut dev.address);
        dev
    }

    pub(crate) fn get(&self, path: &str) -> Value {
        accepted(send(&self.address, "GET", path, &Value::Null))
    }

    pub(crate) fn post(&self, path: &str, body: &Value) -> Value {
        accepted(send(&self.address, "POST", path, body))
    }

    /// The code of a request that must be refused.
    pub(crate) fn refusal(&self, path: &str, body: &Value) -> String {
        let answer = send(&self.address, "POST", path, body);
        answer["code"].as_str().unwrap_or_else(|| panic!("accepted: {answer}")).to_owned()
    }

    /// Deploys the process `test`. Its nodes, which are given with their ids, follow each other.
    pub(crate) fn deploy(&self, nodes: &[(&str, &str)]) {
        let flows = nodes.windows(2).map(|pair| {
            let (from, to) = (pair[0].0, pair[1].0);
            format!(r#"<sequenceFlow id="to-{to}" sourceRef="{from}" targetRef="{to}"/>"#)
        });
        let nodes = nodes.iter().map(|(id, xml)| xml.replacen("ID", &format!(r#"id="{id}""#), 1));
        let body = String::from_iter(nodes.chain(flows));
        let content = format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
                 xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="test">
               <process id="test" isExecutable="true">{body}</process></definitions>"#
        );
        self.post(
            "definitions",
            &json!({"resources": [{"name": "test.bpmn", "content": content}]}),
        );
    }

    /// Starts an instance of it, and returns its path.
    pub(crate) fn start_instance(&self) -> String {
        let started =
            self.post("instances", &json!({"definition_key": "test", "initiator": "ann"}));
        format!("instances/{}", text(&started["instance_key"]))
    }
}

impl Drop for Dev {
    fn drop(&mut self) {
        let _gone = self.process.kill().and_then(|()| self.process.wait());
    }
}

pub(crate) const START: (&str, &str) = ("start", "<startEvent ID/>");
pub(crate) const END: (&str, &str) = ("end", "<endEvent ID/>");

pub(crate) fn send(address: &str, verb: &str, path: &str, body: &Value) -> Value {
    let (mut stream, body) = (TcpStream::connect(address).unwrap(), body.to_string());
    let head = format!("content-type: application/json\r\ncontent-length: {}", body.len());
    let request = format!("{verb} /v1/{path} HTTP/1.0\r\n{head}\r\n\r\n{body}");
    stream.write_all(request.as_bytes()).unwrap();
    let mut answer = String::new();
    stream.read_to_string(&mut answer).unwrap();
    serde_json::from_str(answer.split_once("\r\n\r\n").unwrap().1).unwrap()
}

fn accepted(answer: Value) -> Value {
    assert!(answer["code"].is_null(), "refused: {answer}");
    answer
}

pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_else(|| panic!("{value} is no text"))
}
