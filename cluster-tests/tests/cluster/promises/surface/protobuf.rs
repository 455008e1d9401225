//! The methods, fields and enum values of the `.proto` files, and the methods that a node serves.
//!
//! The files are read as text. With `protox` in a test, `prost-reflect` would get other features, and
//! the whole server would be compiled a second time.

use std::path::Path;
use std::time::Duration;

use tonic::transport::Endpoint;

use super::Lines;
use crate::promises::node::{Node, root_proof};
use crate::promises::{crate_in, read, root};

/// The lines of the API, of the handler and of the Zeebe gateway.
pub(super) fn of_tree(tree: &Path) -> [Lines; 3] {
    let proto = crate_in(tree, "proto");
    [proto.join("quorate/v1"), proto.join("quorate/handler/v1"), crate_in(tree, "gateway")].map(
        |folder| {
            let files = std::fs::read_dir(folder).unwrap().map(|it| it.unwrap().path());
            let files = files.filter(|it| it.extension().is_some_and(|it| it == "proto"));
            files.flat_map(|file| lines(&read(&file))).collect()
        },
    )
}

/// The paths of the methods of the API and the gateway that the node does not call unimplemented.
pub(super) fn served(node: &Node, tree: &Path) -> Lines {
    let [api, _, zeebe] = of_tree(tree);
    let paths = api.iter().chain(&zeebe).filter_map(|it| it.strip_prefix("rpc ")?.split_once('('));
    let unknown = ["/quorate.v1.TaskService/Unknown", "/gateway_protocol.Gateway/Unknown"];
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(async {
        let endpoint =
            Endpoint::new(node.cluster.rest(1)).unwrap().timeout(Duration::from_secs(30));
        let mut grpc = tonic::client::Grpc::new(endpoint.connect().await.unwrap());
        let mut served = Lines::new();
        for path in paths.map(|it| it.0).chain(unknown) {
            // The call has no message, so no method acts.
            let mut request = tonic::Request::new(futures::stream::empty::<()>());
            request.metadata_mut().insert("authorization", root_proof().parse().unwrap());
            grpc.ready().await.unwrap();
            let codec = tonic_prost::ProstCodec::<(), ()>::default();
            let answer = grpc.streaming(request, path.parse().unwrap(), codec).await;
            if !answer.is_err_and(|status| status.code() == tonic::Code::Unimplemented) {
                served.insert(path.to_owned());
            }
        }
        assert!(!unknown.iter().any(|it| served.contains(*it)), "an unknown method seems served");
        served
    })
}

fn lines(file: &str) -> Lines {
    let mut lines = Lines::new();
    let mut package = String::new();
    // The kind and the name of each block that is open.
    let mut blocks: Vec<(String, String)> = Vec::new();
    for (statement, end) in statements(file) {
        let words = Vec::from_iter(statement.split_whitespace());
        let outer =
            blocks.iter().filter(|(kind, _)| kind != "oneof").map(|(_, name)| name.as_str());
        let outer = Vec::from_iter([package.as_str()].into_iter().chain(outer)).join(".");
        let (inside, block) = blocks.last().map_or(("", ""), |it| (it.0.as_str(), it.1.as_str()));
        match (inside, words.as_slice()) {
            (_, [] | ["option" | "reserved" | "syntax" | "import", ..]) => {}
            ("", ["package", name]) => package = (*name).to_owned(),
            ("" | "message", [kind @ ("message" | "enum" | "service"), name]) => {
                lines.insert(format!("{outer}.{name}: {kind}"));
            }
            ("service", ["rpc", name, rest @ ..]) => {
                let types = rest.join(" ").replace("( ", "(").replace(" )", ")");
                lines.insert(format!("rpc /{outer}/{name}{types}"));
            }
            ("enum", [name, "=", number]) => {
                lines.insert(format!("{outer}.{name} = {number}"));
            }
            ("message" | "oneof", [kind @ .., name, "=", number]) => {
                let choice = if inside == "oneof" { format!(" in {block}") } else { String::new() };
                lines.insert(format!("{outer}.{name} = {number}: {}{choice}", kind.join(" ")));
            }
            ("message", ["oneof", _]) | ("", ["extend", _]) | ("option" | "extend", _) => {}
            _ => panic!("this test does not understand `{statement}` in {outer}"),
        }
        match end {
            '{' if inside == "option" => blocks.push(("option".to_owned(), String::new())),
            '{' => blocks.push((words[0].to_owned(), words[1].to_owned())),
            '}' => drop(blocks.pop()),
            _ => {}
        }
    }
    lines
}

/// The text before each `;`, `{` and `}`, without comments, quoted texts and the options of fields.
fn statements(file: &str) -> Vec<(String, char)> {
    let mut statements = Vec::new();
    let mut statement = String::new();
    let mut letters = file.chars();
    while let Some(letter) = letters.next() {
        let mut skip_to = |end| letters.by_ref().take_while(|it| *it != end).for_each(drop);
        match letter {
            '/' => skip_to('\n'),
            '"' => skip_to('"'),
            '[' => skip_to(']'),
            ';' | '{' | '}' => statements.push((std::mem::take(&mut statement), letter)),
            '(' | ')' | '=' => statement.extend([' ', letter, ' ']),
            _ => statement.push(letter),
        }
    }
    statements
}

#[test]
fn the_text_of_the_api_is_read_as_its_compiler_reads_it() {
    let mut compiled = Lines::new();
    for message in proto::http::POOL.all_messages() {
        compiled.extend(message.fields().map(|it| format!("{} = {}", it.full_name(), it.number())));
    }
    for of in proto::http::POOL.all_enums() {
        let name = of.full_name();
        compiled.extend(of.values().map(|it| format!("{name}.{} = {}", it.name(), it.number())));
    }
    for service in proto::http::POOL.services() {
        let name = service.full_name();
        compiled.extend(service.methods().map(|it| format!("rpc /{name}/{}", it.name())));
    }
    compiled.retain(|line| !line.starts_with("google."));
    let [api, ..] = of_tree(root());
    let api = api.iter().filter(|line| line.contains(" = ") || line.starts_with("rpc "));
    let read =
        Lines::from_iter(api.filter_map(|it| it.split([':', '(']).next().map(str::to_owned)));
    let different = Vec::from_iter(read.symmetric_difference(&compiled));
    assert!(different.is_empty(), "{different:?}");
}
